// SPDX-License-Identifier: GPL-2.0-or-later
// The actions start, promote, demote and stop, in the same steps as the agent's. Between any two steps the node may
// lose power, the agent may be killed, and all other processes continue.
#include <fmt/format.h>

#include <utility>

#include "tests/sim/database/world.hpp"

namespace systole::sim_database {

using namespace mysql;

void World::begin(int n, std::string name, std::vector<std::function<Go()>> steps) {
  Node& here = node(n);
  here.action = std::make_unique<Action>();
  here.action->name = std::move(name);
  here.action->id = ++last_action_;
  here.action->begun = now_;
  here.action->steps = std::move(steps);
  say(fmt::format("{}: {}", here.name, here.action->name));
  after(ms(1, 20), [this, n, id = last_action_] { step_action(n, id); });
}

void World::step_action(int n, std::uint64_t id) {
  Action* const action = node(n).action.get();
  if (action == nullptr || action->id != id) return;
  const Go go = action->steps[action->at]();
  if (go == Go::next) action->at += 1;
  if (go == Go::failed || go == Go::done || action->at == action->steps.size()) {
    const bool changes_role = action->name == "promote" || action->name == "demote";
    if (changes_role && node(n).server.alive) start_helper(n);
    return end_action(n, go != Go::failed);
  }
  const Duration pause = go == Go::again ? 20ms : dice_.chance(1, 10) ? ms(5, 200) : us(200, 8000);
  after(pause, [this, n, id] { step_action(n, id); });
}

void World::end_action(int n, bool done) {
  Node& here = node(n);
  const std::string name = here.action->name;
  here.action.reset();
  say(fmt::format("{}: {} {}", here.name, name, done ? "done" : "failed"));
  if (name == "start") here.rsc = done ? Rsc::started : Rsc::failed;
  if (name == "stop") here.rsc = done ? Rsc::stopped : Rsc::failed;
  if (name == "start" || name == "stop") here.was_promoted = here.was_promoted && !done;
  if (name == "demote" || (name == "promote" && !done)) here.was_promoted = !done;
  if (name == "demote") here.rsc = done ? Rsc::started : Rsc::failed;
  if (name == "promote") {
    if (done) here.rsc = Rsc::promoted;
    if (done && !dice_.chance(1, 10))  // else the agent was killed before it let the others return
      for (int each = 0; each < databases_; ++each) node(each).aside_until = {};
    here.next_promote = now_ + 1s;
    const bool half_done = here.server.alive && !here.server.read_only;
    if (!done && (half_done || dice_.chance(1, 4))) here.rsc = Rsc::failed;
    if (!done && here.rsc != Rsc::failed) here.was_promoted = false;
  }
  if (name == "stop") here.next_start = now_ + ms(0, 1500);
  here.noticed_at = never;
}

/// The helper is off while the role changes: it would act by the earlier one.
Go World::without_helper(int n) {
  kill_helper(n);
  return Go::next;
}

PromotionFacts World::fresh_promotion_facts(int n) {
  const Node& here = node(n);
  PromotionFacts promotion_facts{.self = here.name,
                                 .identity = here.server.identity,
                                 .durability = plan_.mode == Mode::pair ? Durability::crash_safe : Durability::lossless,
                                 .shared = read_cib(n),
                                 .own = here.own,
                                 .must_follow = here.must_follow,
                                 .majority = plan_.mode == Mode::majority,
                                 .wanted = static_cast<unsigned>(databases_)};
  const int other = index_of(other_node(promotion_facts));
  if (other >= 0) {
    const Node& there = node(other);
    const auto reported = here.notices.find(other);
    promotion_facts.other = {
        .member = shows_member(n, other),
        .promoted = member(n, other) && (there.rsc == Rsc::promoted || there.was_promoted),
        .agrees = reported != here.notices.end() && agrees_with(reported->second, record_of(promotion_facts)),
        .fenced = (here.fenced.contains(other) && was_agreed_with(n, other)) || here.rejoined.contains(other),
        .seen = was_agreed_with(n, other)};
  }
  for (int each = 0; each < databases_; ++each)
    promotion_facts.present += member(n, each) && (node(each).rsc == Rsc::started || node(each).rsc == Rsc::promoted);
  promotion_facts.operator_confirmed =
      here.operator_confirmed && *here.operator_confirmed == record_of(promotion_facts);
  return promotion_facts;
}

void World::start_action(int n) {
  const auto choose_role = [this, n] {
    Node& here = node(n);
    PromotionFacts& promotion_facts = here.action->promotion_facts;
    promotion_facts = fresh_promotion_facts(n);
    if (promotion_facts.shared && here.own != *promotion_facts.shared) count("start: both copies of the record differ");
    const Record& record = record_of(promotion_facts);
    const bool follower = record.exists() && record.primary != here.name && here.own.primary == here.name;
    if (!follower) return Go::next;
    here.must_follow = true;
    here.follow_aim = 0;
    return Go::next;
  };
  const auto run = [this, n] {
    const Record& record = record_of(node(n).action->promotion_facts);
    launch(n, record.exists() && record.primary != node(n).name && node(n).own.primary == node(n).name);
    return Go::next;
  };
  const auto drain = [this, n] {
    Node& here = node(n);
    Server& server = here.server;
    const PromotionFacts& promotion_facts = here.action->promotion_facts;
    const Record record = record_of(promotion_facts);
    if (!server.alive) return Go::failed;
    if (server.relay.empty() && !server.relay_damaged) return Go::next;
    if (promotion_facts.shared && record.in_sync != here.name) return Go::next;
    if (!server.relay_damaged) {
      count("drain from files at start");
      apply_all(n);
      return Go::next;
    }
    count("drain impossible: relay log damaged");
    server.relay_damaged = false;
    server.relay.clear();
    if (record.in_sync != here.name) return Go::next;
    keep_own(n, with_in_sync(record, ""));
    if (promotion_facts.shared) request(n, *promotion_facts.shared, with_in_sync(record, ""), [](Outcome) {});
    return Go::next;
  };
  const auto follow = [this, n] {
    if (!node(n).server.alive) return Go::failed;
    follow_primary(n);
    start_helper(n);
    return Go::next;
  };
  begin(n, "start", {choose_role, run, drain, follow});
}

void World::promote_action(int n) {
  const auto stop_receiving = [this, n] {
    if (!node(n).server.alive || node(n).server.frozen) return Go::failed;
    stop_receiver(n);
    return Go::next;
  };
  const auto drain = [this, n] {
    Server& server = node(n).server;
    if (!server.alive || server.frozen || server.applier_failed || server.relay_damaged) return Go::failed;
    if (server.relay.empty()) return Go::next;
    if (server.applier) return now_ - node(n).action->begun < 20s ? Go::again : Go::failed;
    count("drain from files at promotion");
    apply_all(n);
    return Go::next;
  };
  const auto decide = [this, n] {
    Action& action = *node(n).action;
    action.promotion_facts = fresh_promotion_facts(n);
    action.permission = may_promote(action.promotion_facts);
    if (action.permission.granted()) return Go::next;
    say(fmt::format("{}: refused: {}", node(n).name, action.permission.why));
    count("promotion refused");
    return Go::failed;
  };
  const auto write = [this, n] {
    Action& action = *node(n).action;
    request(n, *action.promotion_facts.shared, action.permission.next, [this, n, id = action.id](Outcome outcome) {
      if (node(n).action && node(n).action->id == id) node(n).action->outcome = outcome;
    });
    return Go::next;
  };
  const auto ask_again = [this, n] {
    const Action& action = *node(n).action;
    const PromotionFacts promotion_facts = fresh_promotion_facts(n);
    if (promotion_facts.shared == action.permission.next && may_promote(promotion_facts).granted()) return Go::next;
    count("promotion given up after the record was written");
    return Go::failed;
  };
  const auto keep = [this, n] {
    keep_own(n, node(n).action->permission.next);
    return Go::next;
  };
  const auto notify = [this, n] {
    const Record& next = node(n).action->permission.next;
    publish(n, {.kind = Notice::Kind::replica,
                .epoch = next.epoch,
                .sequence = next.sequence,
                .identity = node(n).server.identity,
                .doubts = !next.in_sync.empty() && node(n).notice && inherits_doubt(*node(n).notice, node(n).own)});
    return Go::next;
  };
  const auto take_id = [this, n] {
    if (!node(n).server.alive || node(n).server.frozen) return Go::failed;
    node(n).server.id = ++last_server_id_;
    return Go::next;
  };
  const auto source = [this, n] {
    set_source(n, !node(n).action->permission.next.in_sync.empty());
    return Go::next;
  };
  begin(n, "promote",
        {[this, n] { return without_helper(n); }, stop_receiving, drain, decide, write,
         [this, n] { return record_written(n); }, ask_again, notify, keep, take_id,
         [this, n] { return wait_for_replica(n); }, source, [this, n] { return become_writable(n); },
         [] { return Go::done; }});
}

/// If no answer came, the record may have been written all the same, so it is written once more.
Go World::record_written(int n) {
  Action& action = *node(n).action;
  if (!action.outcome) return Go::again;
  if (*action.outcome != Outcome::unknown || std::exchange(action.asked_twice, true))
    return *action.outcome == Outcome::done ? Go::next : Go::failed;
  count("promotion: the record is written once more");
  action.outcome.reset();
  request(n, action.permission.next, action.permission.next, [this, n, id = action.id](Outcome outcome) {
    if (node(n).action && node(n).action->id == id) node(n).action->outcome = outcome;
  });
  return Go::again;
}

/// Transactions that were committed at the start but never acknowledged must be on the replica before clients see them.
Go World::wait_for_replica(int n) {
  Action& action = *node(n).action;
  const Server& server = node(n).server;
  const int other = index_of(action.permission.next.in_sync);
  if (other < 0 || server.log.empty()) return Go::next;
  if (!server.alive || server.frozen) return Go::failed;
  const Server& replica = node(other).server;
  const bool answers = replica.alive && !replica.frozen && replicates(n, other) && replicates(other, n);
  if (answers && has_trx(other, server.log.back().id, false)) return Go::next;
  if (action.timeout == Time{}) action.timeout = now_ + 2 * plan_.ack_timeout;
  if (now_ < action.timeout) return Go::again;
  count("promotion: the replica lacks what is here");
  if (plan_.mode == Mode::majority) return write_out_replica(n);
  node(n).server.unsure = true;
  return Go::next;
}

Go World::write_out_replica(int n) {
  Action& action = *node(n).action;
  if (!action.writes_out) {
    action.writes_out = true;
    action.outcome.reset();
    request(n, action.permission.next, with_in_sync(action.permission.next, ""), [this, n, id = action.id](Outcome o) {
      if (node(n).action && node(n).action->id == id) node(n).action->outcome = o;
    });
  }
  if (!action.outcome) return Go::again;
  if (*action.outcome != Outcome::done) return Go::failed;
  action.permission.next = with_in_sync(action.permission.next, "");
  keep_own(n, action.permission.next);
  return Go::next;
}

Go World::become_writable(int n) {
  Node& here = node(n);
  Server& server = here.server;
  const Permission& permission = here.action->permission;
  if (!server.alive || server.frozen) return Go::failed;
  if (!permission.next.in_sync.empty() && !server.source_on) return Go::failed;
  server.receiver = {};
  server.relay.clear();
  server.applier = server.applier_failed = false;
  server.read_only = false;
  server.epoch = permission.next.epoch;
  report_.promotions += 1;
  count(fmt::format("promotion: {}", to_string(permission.by)));
  say(fmt::format("{}: writable, {} ({})", here.name, to_string(permission.next), to_string(permission.by)));
  check_history(n, "promoted");
  return Go::next;
}

void World::demote_action(int n) {
  const auto close = [this, n] {
    Server& server = node(n).server;
    if (!server.alive || server.frozen) return Go::failed;
    server.read_only = true;
    node(n).action->wait_until = now_ + plan_.ack_timeout;
    return Go::next;
  };
  const auto wait = [this, n] {
    Server& server = node(n).server;
    if (!server.alive || server.frozen) return Go::failed;
    if (server.waiters.empty()) return Go::next;
    if (now_ < node(n).action->wait_until) return Go::again;
    count("demote: killed while commits waited");
    kill_server(n);
    return Go::failed;
  };
  const auto off = [this, n] {
    set_source(n, false);
    return Go::done;
  };
  begin(n, "demote", {[this, n] { return without_helper(n); }, close, wait, off});
}

void World::give_up_place(int n, const Record& shared, std::function<void(Outcome)> answer) {
  const Record without = with_in_sync(newer(shared, node(n).own), "");
  keep_own(n, without);
  report_own_version(n);
  request(n, shared, without, std::move(answer));
}

/// Returns the notice of the record's primary while it is a member and serves.
std::optional<Notice> World::serving_primary(int n, const Record& record) const {
  const int primary = index_of(record.primary);
  const auto reported = node(n).notices.find(primary);
  if (primary == n || reported == node(n).notices.end() || !shows_member(n, primary)) return std::nullopt;
  return reported->second.kind == Notice::Kind::primary ? std::optional(reported->second) : std::nullopt;
}

void World::stop_action(int n) {
  const auto leave = [this, n] {
    Action& action = *node(n).action;
    const std::optional<Record> record = read_cib(n);
    action.wait_until = now_ + 3s;
    if (!record || record->in_sync != node(n).name || !serving_primary(n, *record)) {
      action.outcome = Outcome::done;
      return Go::next;
    }
    count("renounced at stop");
    give_up_place(n, *record, [this, n, id = action.id](Outcome outcome) {
      if (node(n).action && node(n).action->id == id) node(n).action->outcome = outcome;
    });
    return Go::next;
  };
  const auto left = [this, n] {
    const Action& action = *node(n).action;
    return action.outcome || now_ >= action.wait_until ? Go::next : Go::again;
  };
  const auto end = [this, n] {
    Server& server = node(n).server;
    if (server.frozen || !server.waiters.empty()) kill_server(n);
    end_server(n);
    report_own_version(n);
    node(n).score = 0;
    return Go::done;
  };
  begin(n, "stop", {[this, n] { return without_helper(n); }, leave, left, end});
}

/// What the monitor action does where no server runs.
void World::probe_stopped(int n) {
  const Node& here = node(n);
  if (!here.up || here.helper.alive || here.server.alive || here.action) return;
  report_own_version(n);
  const std::optional<Record> record = read_cib(n);
  const auto primary = record && record->in_sync == here.name ? serving_primary(n, *record) : std::nullopt;
  if (!primary || !primary->stalled) return;
  count("renounced by a probe");
  give_up_place(n, *record, [](Outcome) {});
}

}  // namespace systole::sim_database
