// SPDX-License-Identifier: GPL-2.0-or-later
// Tests which replicas stop serving readers if several want to: the rules, and a simulated cluster in which nodes see
// each other with a delay.
#include "agents/ocf/mysql-replication/readers.hpp"

#include <gtest/gtest.h>

#include <algorithm>
#include <functional>
#include <map>
#include <random>

namespace systole::mysql_replication {
namespace {

using Views = std::vector<ReaderView>;

TEST(Readers, leave_only_if_another_node_stays_readable) {
  EXPECT_FALSE(may_leave("n1", 10, {}));
  EXPECT_FALSE(may_leave("n1", 10, {{.node = "n2", .reads = false}}));
  EXPECT_FALSE(may_leave("n1", 10, {{.node = "n2", .reads = false, .mark_ms = 5}}));
  EXPECT_TRUE(may_leave("n1", 10, {{.node = "n2", .reads = true}}));
  EXPECT_FALSE(may_leave("n1", 10, {{.node = "n1", .reads = true}}));  // only itself
}

TEST(Readers, leave_in_order_of_greatest_lag_then_name) {
  EXPECT_TRUE(may_leave("n1", 10, {{.node = "n2", .reads = true, .mark_ms = 9}}));
  EXPECT_FALSE(may_leave("n1", 10, {{.node = "n2", .reads = true, .mark_ms = 11}}));
  EXPECT_TRUE(may_leave("n1", 10, {{.node = "n2", .reads = true, .mark_ms = 10}}));
  EXPECT_FALSE(may_leave("n2", 10, {{.node = "n1", .reads = true, .mark_ms = 10}}));
  EXPECT_TRUE(
      may_leave("n2", 10, {{.node = "n1", .reads = true, .mark_ms = 20}, {.node = "n3", .reads = true, .mark_ms = 5}}));
}

TEST(Readers, leave_immediately_on_errors_but_not_on_lag) {
  const ReaderLimits limits;
  const ReaderState reading{.value = 1, .changed_ms = 0};
  EXPECT_EQ(next_step(reading, ReaderVerdict::leave, limits, 1), ReaderStep::go);
  EXPECT_EQ(next_step(reading, ReaderVerdict::late, limits, 9'999), ReaderStep::keep);
  EXPECT_EQ(next_step(reading, ReaderVerdict::late, limits, 10'000), ReaderStep::mark);
  const ReaderState marked = after(reading, ReaderStep::mark, limits, 10'000, 77);
  EXPECT_EQ(next_step(marked, ReaderVerdict::late, limits, 11'999), ReaderStep::keep);
  EXPECT_EQ(next_step(marked, ReaderVerdict::late, limits, 12'000), ReaderStep::ask_to_leave);
  EXPECT_EQ(next_step(marked, ReaderVerdict::read, limits, 12'000), ReaderStep::unmark);
}

TEST(Readers, return_after_the_dwell_or_if_no_node_is_readable) {
  const ReaderLimits limits;
  const ReaderState gone{.value = 0, .changed_ms = 100};
  EXPECT_EQ(next_step(gone, ReaderVerdict::read, limits, 10'099), ReaderStep::keep);
  EXPECT_EQ(next_step(gone, ReaderVerdict::read, limits, 10'100), ReaderStep::come);
  EXPECT_EQ(next_step(gone, ReaderVerdict::late, limits, 101), ReaderStep::ask_to_return);
  EXPECT_FALSE(anybody_reads({{.node = "n2"}}));
}

TEST(Readers, with_a_failcount_fall_step_by_step) {
  const ReaderLimits limits{.full = 3};
  ReaderState state = after({}, ReaderStep::come, limits, 0, 0);
  EXPECT_EQ(state.value, 3);
  for (const int value : {2, 1, 0}) {
    EXPECT_EQ(next_step(state, ReaderVerdict::leave, limits, 5), ReaderStep::go);
    state = after(state, ReaderStep::go, limits, 5, 0);
    EXPECT_EQ(state.value, value);
  }
  EXPECT_EQ(next_step(state, ReaderVerdict::leave, limits, 6), ReaderStep::keep);
}

TEST(Readers, are_decided_immediately_on_the_first_monitor) {
  EXPECT_EQ(next_step({}, ReaderVerdict::read, {}, 0), ReaderStep::come);
  EXPECT_EQ(next_step({}, ReaderVerdict::late, {}, 0), ReaderStep::go);
  EXPECT_EQ(next_step({}, ReaderVerdict::as_it_was, {}, 0), ReaderStep::go);
}

// ---- a simulated cluster: the nodes' lag rises and falls, and they see each other with a delay

struct Published {
  bool reads = false;
  std::optional<std::int64_t> mark;
};

class World {
 public:
  struct Options {
    std::size_t nodes = 2;
    std::int64_t staleness_ms = 0;  // maximum age of what nodes know about each other
    std::int64_t monitor_ms = 1000;
    bool with_protocol = true;  // false: a node that lags and sees another reader stops at once
  };
  World(Options options, unsigned seed) : options_(options), dice_(seed), nodes_(options.nodes) {
    for (Node& node : nodes_) {
      node.state = {.value = 1, .changed_ms = -1};
      node.next_ms = draw(options.monitor_ms);
      node.history.push_back({-1'000'000, {.reads = true, .mark = {}}});
    }
  }

  /// lag: returns the lag of a node at a time. watch: is called after each monitor.
  void run(std::int64_t until_ms, const std::function<std::int64_t(std::size_t, std::int64_t)>& lag,
           const std::function<ReaderVerdict(std::size_t, std::int64_t, std::int64_t)>& reader_verdict,
           const std::function<void(std::int64_t)>& watch) {
    for (std::int64_t now = 0; now < until_ms; now += 10)
      for (std::size_t i = 0; i < nodes_.size(); ++i) {
        if (nodes_[i].next_ms > now) continue;
        nodes_[i].next_ms = now + options_.monitor_ms / 2 + draw(options_.monitor_ms);
        look(i, reader_verdict(i, now, lag(i, now)), lag(i, now), now);
        watch(now);
      }
  }

  std::size_t readers() const {
    return static_cast<std::size_t>(std::ranges::count_if(nodes_, [](const Node& n) { return n.state.value > 0; }));
  }
  const std::vector<std::int64_t>& changes(std::size_t node) const { return nodes_[node].changes; }

 private:
  struct Node {
    ReaderState state;
    std::int64_t next_ms = 0;
    std::vector<std::pair<std::int64_t, Published>> history;
    std::vector<std::int64_t> changes;
    std::map<std::size_t, std::int64_t> seen_at;
  };

  std::int64_t draw(std::int64_t below) {
    return below <= 0 ? 0 : std::uniform_int_distribution<std::int64_t>(0, below - 1)(dice_);
  }

  /// Returns the other nodes' states, each as it was at some time in the recent past.
  Views views(std::size_t self, std::int64_t now) {
    Views all;
    for (std::size_t i = 0; i < nodes_.size(); ++i) {
      if (i == self) continue;
      std::int64_t& seen_at = nodes_[self].seen_at[i];  // the known state never gets older
      seen_at = std::max(seen_at, now - draw(options_.staleness_ms + 1));
      Published seen;
      for (const auto& [at, published] : nodes_[i].history)
        if (at <= seen_at) seen = published;
      all.push_back({.node = name(i), .reads = seen.reads, .mark_ms = seen.mark});
    }
    return all;
  }
  static std::string name(std::size_t i) { return "n" + std::to_string(i + 1); }

  void look(std::size_t i, ReaderVerdict reader_verdict, std::int64_t lag, std::int64_t now) {
    Node& node = nodes_[i];
    const ReaderLimits limits;
    const int before = node.state.value;
    for (int steps = 0; steps < 3; ++steps) {
      ReaderStep step = next_step(node.state, reader_verdict, limits, now);
      if (!options_.with_protocol && step == ReaderStep::mark)
        step = anybody_reads(views(i, now)) ? ReaderStep::go : ReaderStep::keep;
      node.state = after(node.state, step, limits, now, lag);
      if (step == ReaderStep::ask_to_leave && may_leave(name(i), node.state.mark_lag_ms, views(i, now)))
        node.state = after(node.state, ReaderStep::go, limits, now, lag);
      if (step == ReaderStep::ask_to_return && !anybody_reads(views(i, now)))
        node.state = after(node.state, ReaderStep::come, limits, now, lag);
      if (step != ReaderStep::unmark) break;
    }
    if (node.state.value != before) node.changes.push_back(now);
    Published now_published{.reads = node.state.value > 0, .mark = {}};
    if (node.state.marked_ms >= 0) now_published.mark = node.state.mark_lag_ms;
    node.history.push_back({now, now_published});
  }

  Options options_;
  std::mt19937 dice_;
  std::vector<Node> nodes_;
};

/// Applies two limits, 1000 and 800 ms, as the monitor does.
class Late {
 public:
  explicit Late(std::size_t nodes) : late_(nodes) {}
  ReaderVerdict operator()(std::size_t node, std::int64_t, std::int64_t lag) {
    late_[node] = lag > (late_[node] ? 800 : 1000);
    return late_[node] ? ReaderVerdict::late : ReaderVerdict::read;
  }

 private:
  std::vector<bool> late_;
};

/// Returns a lag that rises and falls around the limits like a sawtooth. Each node has its own period and phase.
std::int64_t sawtooth(unsigned seed, std::size_t node, std::int64_t now) {
  const std::int64_t period = 1'000 + (seed * 7'919 + std::int64_t(node) * 3'541) % 40'000;
  return 500 + (now + std::int64_t(node) * 777 * std::int64_t(seed)) % period * 1000 / period;
}

struct Count {
  int without_reader = 0, fast_changes = 0, changes = 0;
};

Count play(World::Options options, unsigned seed) {
  World world(options, seed);
  Count count;
  world.run(
      300'000, [&](std::size_t node, std::int64_t now) { return sawtooth(seed, node, now); }, Late(options.nodes),
      [&](std::int64_t) { count.without_reader += world.readers() == 0 ? 1 : 0; });
  for (std::size_t node = 0; node < options.nodes; ++node) {
    const auto& at = world.changes(node);
    count.changes += static_cast<int>(at.size());
    for (std::size_t i = 1; i < at.size(); ++i) count.fast_changes += at[i] - at[i - 1] < 10'000 ? 1 : 0;
  }
  return count;
}

TEST(Readers, neither_all_leave_nor_flap_under_oscillating_lag) {
  int changes = 0;
  for (const std::size_t nodes : {2U, 3U, 5U})
    for (unsigned seed = 1; seed <= 60; ++seed) {
      const Count count =
          play({.nodes = nodes, .staleness_ms = 2000 / static_cast<std::int64_t>(nodes) - 10, .monitor_ms = 700}, seed);
      ASSERT_EQ(count.without_reader, 0) << nodes << " nodes, seed " << seed;
      ASSERT_EQ(count.fast_changes, 0) << nodes << " nodes, seed " << seed;
      changes += count.changes;
    }
  EXPECT_GT(changes, 1000);  // otherwise, nothing was tested
}

TEST(Readers, would_all_leave_without_the_marks) {
  int without = 0;
  for (unsigned seed = 1; seed <= 60; ++seed)
    without += play({.nodes = 2, .staleness_ms = 990, .monitor_ms = 700, .with_protocol = false}, seed).without_reader;
  EXPECT_GT(without, 0);
}

TEST(Readers, come_back_when_the_one_that_stayed_fails) {
  World world({.nodes = 2, .staleness_ms = 500, .monitor_ms = 1000}, 7);
  std::int64_t without_since = -1, longest = 0;
  world.run(
      120'000, [](std::size_t, std::int64_t) { return 5000; },
      [](std::size_t node, std::int64_t now, std::int64_t) {
        return node == 1 ? (now < 60'000 ? ReaderVerdict::read : ReaderVerdict::leave) : ReaderVerdict::late;
      },
      [&](std::int64_t now) {
        if (world.readers() > 0) without_since = -1;
        if (world.readers() == 0 && without_since < 0) without_since = now;
        if (without_since >= 0) longest = std::max(longest, now - without_since);
      });
  EXPECT_EQ(world.readers(), 1U);
  EXPECT_GT(longest, 0);
  EXPECT_LT(longest, 6000);
}

}  // namespace
}  // namespace systole::mysql_replication
