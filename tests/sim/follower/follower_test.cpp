// SPDX-License-Identifier: GPL-2.0-or-later
// Runs the shipped Follower and Cutover against a model of both servers. Each call of a port can fail or end its
// process, before or after its effect. Meanwhile the source's clients write, and cutovers are begun and cancelled.
#include "agents/mysql/follower/follower.hpp"

#include <gtest/gtest.h>

#include "agents/mysql/protocol/errors.hpp"
#include "common/base/coverage_marks.hpp"
#include "common/base/dice.hpp"

namespace systole::mysql {
namespace {

enum class Sabotage { none, forgets_gtids, source_stays_open, ignores_serial, hides_accounts };
struct Killed {};

class World : FollowStore, FollowerPort {
 public:
  World(std::uint64_t seed, Sabotage sabotage) : dice_(seed), sabotage_(sabotage) {
    disk_.state = {.delay_s = dice_.chance(1, 3) ? 5 : 0, .source_is_cluster = dice_.chance(1, 2)};
  }

  /// Returns the first promise that was broken, or "".
  std::string run() {
    for (int turn = 0; turn < 60; ++turn) {
      poll();
      if (turn > 20 && dice_.chance(1, 6)) command(dice_.chance(3, 4));
      // An administrator reopens the old server by hand.
      if (disk_.state.stage == FollowStage::draining && !disk_.state.source_is_cluster && dice_.chance(1, 2))
        is_closed_ = false;
      if (turn < 20 && disk_.state.delay_s == 0 && dice_.chance(1, 20)) purged_ = log_.size();
    }
    has_faults_ = false;
    const bool was_decided = disk_.state.stage >= FollowStage::draining;
    now_ += 1h;
    for (int turn = 0; turn < 100 && disk_.state.stage != FollowStage::done; ++turn) {
      now_ += 1min;
      poll();
      if (turn == 10 && disk_.state.source_is_cluster) {
        expect(was_decided || !is_open_, "a cutover continues long after its command");
        expect(is_open_ || told_ < FollowStage::closing, "both sides stay closed");
      }
      if (turn > 10) command(true);
    }
    expect(disk_.state.stage == FollowStage::done, "no cutover succeeds after the last fault");
    return broken_;
  }

  /// Returns the defect that is reported after this time without faults.
  std::string defect_after(Duration time, bool can_compare) {
    has_faults_ = false;
    can_compare_ = can_compare;
    disk_.state.delay_s = 0;
    disk_.state.source_is_cluster = true;
    for (const Duration end = now_ + time; now_ < end; now_ += 20s) poll();
    return report_of(disk_.state).defect;
  }

 private:
  using Kind = ReplayStep::Kind;
  struct Database {
    FollowState state = {};
    std::string data = {};  // the texts of all steps that have run
    ReplaySteps queue = {};
  };
  struct Transaction {
    ReplaySteps steps;
    Duration time;
    std::size_t data_after;
  };

  void expect(bool holds, const char* otherwise) {
    if (!holds && broken_.empty()) broken_ = otherwise;
  }
  std::string data_at(std::size_t position) const {
    return data_.substr(0, position == 0 ? 0 : log_[position - 1].data_after);
  }

  void check() {
    const FollowProgress& progress = disk_.state.progress;
    expect(!is_open_ || is_closed_, "both sides accept writes");
    expect(!is_open_ || disk_.data == data_, "a write is lost");
    expect(!is_open_ || copied_accounts_ == accounts_, "a change of an account is lost");
    expect(!is_open_ || compared_ >= computed_, "the result of a definition was not compared");
    if (progress.position.empty()) return;
    expect(data_.starts_with(disk_.data), "a step has run twice, or not at all");
    const std::size_t next = std::stoul(progress.position);
    expect(next == log_.size() || log_[next].time >= progress.as_of_s * 1s, "it lacks a write that it claims to have");
  }

  void let_time_pass() {
    now_ += 1ms * dice_.below(60);
    if (disk_.state.source_is_cluster && dice_.chance(1, 3)) is_closed_ = told_ >= FollowStage::closing;
    if ((is_closed_ && sabotage_ != Sabotage::source_stays_open) || !dice_.chance(1, 12)) return;
    if (log_.size() > next_ + 4 || disk_.queue.size() > 20) return;  // the follower must be able to catch up
    ReplaySteps steps;
    for (auto count = dice_.below(4); count > 0; --count) {
      steps.push_back({dice_.chance(1, 3) ? Kind::definition : Kind::change, std::to_string(++ids_) + " ",
                       std::to_string(log_.size() / 5)});
      const bool is_definition = steps.back().kind == Kind::definition;
      const bool computes = has_faults_ && is_definition && dice_.chance(1, 4);
      if (is_definition)
        steps.back().text =
            (computes ? "ALTER TABLE t ADD c TEXT DEFAULT (UUID()) -- " : "DROP TABLE t") + steps.back().text;
      data_ += steps.back().text;
      if (computes) computed_ = data_.size();
    }
    if (dice_.chance(1, 8)) {
      ++accounts_;
      if (sabotage_ != Sabotage::hides_accounts) steps.push_back({Kind::accounts});
    }
    steps.push_back({Kind::end, std::to_string(log_.size() + 1)});
    log_.push_back({steps, now_, data_.size()});
  }

  template <class Effect>
  std::invoke_result_t<Effect> call(Effect effect) {
    const auto fails = [&] {
      let_time_pass();
      check();
      if (has_faults_ && dice_.chance(1, 150)) throw Killed{};
      return has_faults_ && dice_.chance(1, 150);
    };
    // The other process takes a turn in between.
    const bool is_decisive = disk_.state.stage == FollowStage::draining;
    if (has_faults_ && is_commanding_ != is_following_ && dice_.chance(1, is_decisive ? 4 : 10))
      is_commanding_ ? poll() : command(false);
    if (fails()) return Error{Errc::io, "before"};
    const auto result = effect();
    if (fails()) return Error{Errc::io, "after"};
    return result;
  }
  Result<void> act(const std::function<void()>& effect) {
    return call([&] { return effect(), Result<void>(); });
  }
  template <class Effect>
  auto ask(Effect effect) {
    return call([&] { return Result<std::invoke_result_t<Effect>>(effect()); });
  }

  void poll() {
    is_following_ = true;
    now_ += 200ms;
    if (!follower_) follower_.emplace(static_cast<FollowStore&>(*this), static_cast<FollowerPort&>(*this), true);
    try {
      if (!follower_->poll()) throw Killed{};
      expect(!uncommitted_, "a transaction stays open");
    } catch (const Killed&) {
      follower_.reset();
      reset();
    }
    is_following_ = false;
  }

  void command(bool cuts_over) {
    is_commanding_ = true;
    int patience = has_faults_ ? static_cast<int>(dice_.below(8)) : 100;
    const auto wait = [&](const FollowState& state) -> Result<void> {
      if (has_faults_ && state.stage >= FollowStage::closing && dice_.chance(1, 4))
        throw Killed{};  // leaves it to others
      if (--patience < 0) return Error{Errc::timeout, "interrupted"};
      poll();
      return {};
    };
    Cutover cutover(*this, {[&] { return act([&] { is_closed_ = true; }); },
                            [&] { return act([&] { is_closed_ = false; }); }, wait});
    try {
      if (cuts_over && cutover.run()) expect(is_open_, "the command succeeds too early");
      if (!cuts_over && cutover.cancel())
        expect(!is_closed_ || disk_.state.source_is_cluster, "the source stays closed");
    } catch (const Killed&) {
      cover("the command is killed");
    }
    is_commanding_ = false;
  }

  Database& transaction() { return uncommitted_ ? *uncommitted_ : uncommitted_.emplace(disk_); }
  Result<void> if_current(const FollowState& state, const std::function<void()>& effect) {
    return call([&]() -> Result<void> {
      if (state.serial != disk_.state.serial && sabotage_ != Sabotage::ignores_serial) return Error{errc::conflict, ""};
      effect();
      return {};
    });
  }

  Result<FollowState> load() override {
    return ask([&] { return disk_.state; });
  }
  Result<void> change_stage(const FollowState& from, FollowStage to) override {
    return if_current(from, [&] {
      disk_.state.stage = to;
      ++disk_.state.serial;
      if (to == FollowStage::copying) disk_.state.progress = {};
    });
  }
  Duration time() override { return now_; }
  void reset() override { uncommitted_.reset(); }
  Result<std::string> copy() override {
    return ask([&] {
      disk_ = {disk_.state, data_};
      return std::to_string(log_.size());
    });
  }
  Result<bool> copy_accounts() override {
    return ask([&] {
      expect(!is_closed_ || disk_.state.source_is_cluster, "locked accounts are copied");
      if (!is_closed_) copied_accounts_ = accounts_;
      return !is_closed_;
    });
  }
  Result<Checksums> begin_round(const std::string& position, bool) override {
    next_ = std::stoul(position);
    return ask([&] { return Checksums{{"all", data_at(end_ = log_.size())}}; });
  }
  Result<ReplaySteps> receive() override {
    if (next_ < purged_) return Error{errc::archive_ended, "purged"};
    return ask([&] { return next_ < end_ ? log_[next_++].steps : ReplaySteps(); });
  }
  Result<bool> report(const FollowState& state) override {
    return ask([&] { return told_ = state.stage, is_closed_; });
  }
  Result<void> change(const ReplayStep& step) override {
    return act([&] { transaction().data += step.text; });
  }
  Result<void> enqueue(const ReplayStep& step) override {
    return act([&] { transaction().queue.emplace_back(step).id = ++ids_; });
  }
  Result<ReplaySteps> queued(std::uint64_t after) override {
    ReplaySteps some;
    for (const ReplayStep& step : disk_.queue)
      if (step.id > after && some.size() < 3) some.push_back(step);
    return ask([&] { return some; });
  }
  Result<void> commit(const FollowState& state, std::uint64_t dequeued) override {
    return if_current(state, [&] {
      std::erase_if(transaction().queue, [&](const ReplayStep& step) { return step.id <= dequeued; });
      disk_ = {disk_.state, uncommitted_->data, uncommitted_->queue};
      disk_.state.progress = state.progress;
      reset();
    });
  }
  Result<std::string> unused_gtid() override {
    return ask([&] { return std::to_string(++ids_); });
  }
  Result<void> define(const ReplayStep& step, const std::string& gtid) override {
    expect(!uncommitted_, "a definition commits rows without their position");
    return act([&] { disk_.data += step.text, last_gtid_ = gtid; });
  }
  Result<bool> exists(const std::string& gtid) override {
    return ask([&] { return gtid == last_gtid_ && sabotage_ != Sabotage::forgets_gtids; });
  }
  Result<Checksums> checksums() override {
    if (!can_compare_) return Error{Errc::io, "a damaged table"};
    return ask([&] { return compared_ = disk_.data.size(), Checksums{{"all", disk_.data}}; });
  }
  Result<std::string> open() override {
    return ask([&] { return is_open_ = true, std::string(); });
  }

  Dice dice_;
  const Sabotage sabotage_;
  Duration now_ = 1000h;
  std::uint64_t ids_ = 0, accounts_ = 0, copied_accounts_ = 0;
  bool has_faults_ = true, can_compare_ = true, is_following_ = false, is_commanding_ = false;
  std::string broken_;
  // The source.
  std::vector<Transaction> log_;
  std::string data_;
  std::size_t purged_ = 0, next_ = 0, end_ = 0;
  std::size_t computed_ = 0, compared_ = 0;  // sizes of the data: after such a definition, and at the last comparison
  FollowStage told_ = FollowStage::copying;
  bool is_closed_ = false;
  // The copy.
  Database disk_;
  std::optional<Database> uncommitted_;
  std::string last_gtid_;
  bool is_open_ = false;
  std::optional<Follower> follower_;
};

std::string first_broken_promise(Sabotage sabotage) {
  for (std::uint64_t seed = 1; seed <= 300; ++seed)
    if (const std::string broken = World(seed, sabotage).run(); !broken.empty())
      return "seed " + std::to_string(seed) + ": " + broken;
  return {};
}

TEST(SimulatedFollower, applies_each_step_once_and_cuts_over_without_loss) {
  CoverCounts counts;
  const CountCovers counting(counts);
  EXPECT_EQ(first_broken_promise(Sabotage::none), "");
  EXPECT_EQ(counts.size(), 4U) << "a rare branch was not taken: " << testing::PrintToString(counts);
}

TEST(SimulatedFollower, reports_a_comparison_that_keeps_failing) {
  World world(1, Sabotage::none);
  EXPECT_EQ(world.defect_after(10min, true), "");
  EXPECT_EQ(world.defect_after(24h + 20min, false), "");
  EXPECT_TRUE(world.defect_after(2h, false).ends_with("a damaged table"));
  EXPECT_EQ(world.defect_after(1h, true), "");
}

TEST(SimulatedFollower, is_caught_if_a_port_is_sabotaged) {
  for (const Sabotage each :
       {Sabotage::forgets_gtids, Sabotage::source_stays_open, Sabotage::ignores_serial, Sabotage::hides_accounts})
    EXPECT_NE(first_broken_promise(each), "") << static_cast<int>(each);
}

}  // namespace
}  // namespace systole::mysql
