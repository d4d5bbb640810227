// SPDX-License-Identifier: GPL-2.0-or-later
// How a node's daemon answers the tools that the helper and the agent run: it reads and changes the cluster's record. A
// leading daemon shows a change immediately, even before other nodes have stored it. A restarted daemon shows what is
// on its disk, and never answers earlier requests.
#include <fmt/format.h>

#include <utility>

#include "tests/sim/database/world.hpp"

namespace systole::sim_database {

/// Without quorum, returns the last known record, or a change that no other node has, or nothing.
std::optional<Record> World::read_cib(int n) {
  const Node& here = node(n);
  if (now_ < here.daemon.answers_at) return std::nullopt;
  if (here.daemon.unstored && !available(n)) {
    count("read: a change that is not stored");
    return here.daemon.unstored;
  }
  if (plan_.mode != Mode::majority) return here.cib;
  if (quorate(n)) return register_;
  count("read without quorum");
  return dice_.chance(1, 2) ? std::optional(here.cib) : std::nullopt;
}

bool World::available(int n) const {
  const Node& here = node(n);
  return here.up && now_ >= here.daemon.knows_at && (plan_.mode == Mode::majority ? quorate(n) : decided(n));
}

/// Returns whether n's daemon reports the other node as a member.
bool World::shows_member(int n, int other) const {
  return n == other || (now_ >= node(n).daemon.knows_at && member(n, other));
}

/// The daemon was killed or re-execs. Everything else on the node keeps running while the lease is valid.
void World::restart_daemon(int n) {
  Node& here = node(n);
  if (!here.up) return;
  say(fmt::format("{}: daemon restarted", here.name));
  count("daemon restarted");
  here.daemon.life += 1;
  here.daemon.answers_at = now_ + ms(5, 300);
  here.daemon.knows_at = here.daemon.answers_at + ms(20, 1500);
  here.notices.clear();
  after(here.daemon.knows_at - now_, [this, n, power = here.power] {
    Node& later = node(n);
    if (!later.up || later.power != power) return;
    for (int other = 0; other < databases_; ++other)
      if (other != n && member(n, other) && node(other).notice) later.notices[other] = *node(other).notice;
  });
}

Outcome World::apply_write(int n, const Record& from, const Record& wanted) {
  Record& active = plan_.mode == Mode::majority ? register_ : node(n).cib;
  if (active != from) return Outcome::refused;
  active = wanted;
  if (plan_.mode != Mode::majority && together_) node(1 - n).cib = wanted;
  if (plan_.mode == Mode::fencing && plan_.keeps_changes() && node(n).version < version_)
    fail("a change of the record replaces an acknowledged one", false);
  ++version_;
  if (plan_.mode != Mode::majority) followers_ = {n, together_ ? 1 - n : n};
  store_on_followers();
  say(fmt::format("{} writes the cluster's record: {}", node(n).name, to_string(wanted)));
  return Outcome::done;
}

struct World::Ask {
  int n;
  std::uint64_t power, life;
  Record from, wanted;
  std::function<void(Outcome)> answer;
  Time begun, ends;
  bool leads = false;  // this node's daemon is the leader, so it has the change before the others
  bool answered = false, loses_answer = false;

  void end(Outcome outcome) {
    if (std::exchange(answered, true)) return;
    answer(outcome);
  }
};

void World::request(int n, const Record& from, const Record& wanted, std::function<void(Outcome)> answer) {
  const Node& here = node(n);
  const auto ask = std::make_shared<Ask>(
      Ask{n, here.power, here.daemon.life, from, wanted, std::move(answer), now_, now_ + 2s, dice_.chance(1, 2)});
  Duration begins = ms(3, 40);
  const std::uint64_t fate = storming_ ? dice_.below(100) : 0;
  if (fate >= 90) {
    count(fate >= 96 ? "unknown write: it comes late" : fate >= 93 ? "unknown write: done" : "unknown write: lost");
    ask->loses_answer = true;
    after(ms(20, 1500), [ask] { ask->end(Outcome::unknown); });
    if (fate < 93) return;
    if (fate >= 96) begins = ms(1000, 7000);
    ask->ends = now_ + begins + 2s;
  }
  after(begins, [this, ask] { try_request(ask); });
}

void World::try_request(const std::shared_ptr<Ask>& ask) {
  if (plan_.mode != Mode::majority && node(ask->n).power != ask->power) return;
  // A message may arrive after its sender has lost power.
  const bool same_boot = node(ask->n).power == ask->power;
  const bool reached =
      same_boot ? available(ask->n) && (!plan_.keeps_changes() || acts(ask->n)) : leader_ >= 0 && leader_lost_ == never;
  if (!reached) {
    if (same_boot) hold_unstored(*ask);
    if (now_ < ask->ends) {
      after(100ms, [this, ask] { try_request(ask); });
    } else if (!ask->answered) {
      count("unknown write: no quorum");
      ask->end(Outcome::unknown);
    }
    return;
  }
  const Outcome outcome = apply_write(ask->n, ask->from, ask->wanted);
  if (outcome == Outcome::refused) count("write refused");
  if (ask->loses_answer || ask->answered) return;
  after(ms(1, 20), [this, ask, outcome, power = node(ask->n).power] {
    if (node(ask->n).power == power) ask->end(outcome);
  });
}

/// A leading daemon has the change on its own disk, and waits until others have stored it or until it is restarted.
void World::hold_unstored(Ask& ask) {
  Daemon& daemon = node(ask.n).daemon;
  if (daemon.life != ask.life) {
    if (!ask.answered) count("unknown write: the daemon was restarted");
    return ask.end(Outcome::unknown);
  }
  const Record& active = daemon.unstored ? *daemon.unstored : node(ask.n).cib;
  if (ask.leads && active == ask.from && now_ >= daemon.answers_at) daemon.unstored = ask.wanted;
}

}  // namespace systole::sim_database
