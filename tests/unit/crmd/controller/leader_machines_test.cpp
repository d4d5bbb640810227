// SPDX-License-Identifier: GPL-2.0-or-later
// Tests each of the leader's state machines alone, on a state that the test sets.
#include <fmt/format.h>
#include <gtest/gtest.h>

#include "common/base/exit_codes.hpp"
#include "common/base/limits.hpp"
#include "crmd/controller/change_queue.hpp"
#include "crmd/controller/disk_watch.hpp"
#include "crmd/controller/fencing.hpp"
#include "crmd/controller/transition_runner.hpp"
#include "tests/unit/crmd/controller/effects.hpp"

namespace systole::controller {
namespace {

/// n1 leads, and n2 has joined. Both have stored the first document of the term.
struct LeaderMachine : testing::Test {
  static constexpr NodeId n1{1}, n2{2};

  LeaderMachine() {
    config.membership.self = n1;
    config.membership.nodes = {{n1, "n1", 1, false}, {n2, "n2", 1, false}};
    for (const NodeId id : {n1, n2}) state.peers[id].joined = true;
    state.configure("old", {});
    documents.lead(state.term, {n1, n2});
    store_everywhere();
  }
  std::vector<cib_sync::Effect> store_everywhere() {
    documents.stored(documents.head().stamp);
    return documents.message(n2, cib_sync::Replicated{state.term, documents.head().stamp});
  }
  static scheduler::Action action(int id, std::string operation, std::string node, std::vector<int> after = {}) {
    scheduler::Action made;
    made.id = id;
    made.kind = operation == "reboot" ? scheduler::ActionKind::fence : scheduler::ActionKind::operation;
    made.resource = ResourceId{"db"};
    made.operation = std::move(operation);
    made.node = NodeName{std::move(node)};
    made.timeout = 20s;
    made.after = std::move(after);
    return made;
  }

  Config config{.membership = {}, .run_directory = {}, .agent_environment = {}};
  DocumentRules rules{};
  Known known;
  LeaderState state{config, rules, known, Term{7, n1}};
  cib_sync::CibSync documents{n1, 2, membership::Mode::none, {{}, "old", {}}};
  Dice dice{1};
  Now now{Time{} + 1h, 0};
};

struct RunningTransition : LeaderMachine {
  /// Begins to move the database from n2 to n1, and returns the order to stop it.
  executor::Request begin() {
    scheduler::Transition move;
    move.actions = {action(0, "stop", "n2"), action(1, "start", "n1", {0})};
    runner.step(now, TransitionRunner::Begin{move, "a test"});
    return dispatch().at(0);
  }
  /// Begins to start instances of a resource on n2, and returns the orders.
  std::vector<executor::Request> begin_starts(const char* resource, int instances) {
    scheduler::Transition starts;
    for (int id = 0; id < instances; ++id)
      starts.actions.emplace_back(action(id, "start", "n2")).resource = ResourceId{fmt::format("{}:{}", resource, id)};
    runner.step(now, TransitionRunner::Begin{starts, "a test"});
    return dispatch();
  }
  std::vector<executor::Request> dispatch() {
    std::vector<executor::Request> orders;
    for (const SendTo& sent : only<SendTo>(runner.step(now, TransitionRunner::Dispatch{})))
      orders.push_back(std::get<RunOperation>(sent.message).request);
    return orders;
  }
  std::vector<Reschedule> answer(const executor::Request& order, int rc) {
    executor::Report report;
    report.request = order.id;
    report.result.rc = rc;
    return only<Reschedule>(runner.step(now, report));
  }
  TransitionRunner runner{state, dice};
};

TEST_F(RunningTransition, orders_the_next_action_after_a_success) {
  const executor::Request stop = begin();
  EXPECT_GT(stop.id, state.first_number());
  EXPECT_TRUE(dispatch().empty());
  EXPECT_TRUE(answer(stop, 0).empty());
  const executor::Request start = dispatch().at(0);
  EXPECT_TRUE(runner.is_activating(NodeName{"n1"}, ResourceId{"db"}));
  answer(start, 0);
  EXPECT_EQ(only<TransitionRunner::Finished>(runner.step(now, TransitionRunner::Dispatch{})).size(), 1U);
  EXPECT_FALSE(runner.is_running());
}

TEST_F(RunningTransition, starts_nothing_after_a_failed_stop) {
  EXPECT_EQ(answer(begin(), 1).size(), 1U);
  EXPECT_TRUE(dispatch().empty());
  EXPECT_FALSE(runner.is_running());
}

TEST_F(RunningTransition, waits_for_running_actions_after_an_abort) {
  const executor::Request stop = begin();
  runner.step(now, TransitionRunner::Abort{"news"});
  dispatch();
  EXPECT_TRUE(runner.is_running());
  answer(stop, 0);
  EXPECT_TRUE(dispatch().empty());
}

TEST_F(RunningTransition, forgets_the_orders_of_a_lost_node) {
  const executor::Request stop = begin();
  runner.step(now, TransitionRunner::NodeLost{NodeName{"n2"}});
  EXPECT_EQ(runner.action_of(stop.id), nullptr);
  EXPECT_TRUE(dispatch().empty());
}

TEST_F(RunningTransition, counts_a_missing_result_as_a_failure) {
  const executor::Request stop = begin();
  now.at = runner.next_deadline();
  EXPECT_EQ(only<Reschedule>(runner.step(now, membership::Tick{})).size(), 1U);
  EXPECT_EQ(runner.action_of(stop.id), nullptr);
  EXPECT_TRUE(dispatch().empty());
}

TEST_F(RunningTransition, times_out_an_action_of_an_earlier_transition) {
  const executor::Request stop = begin();
  const Time overdue = runner.next_deadline();
  now.at += 10s;
  const executor::Request later = begin_starts("app", 1).at(0);
  EXPECT_TRUE(later.transition_key.starts_with("0:2:"));
  EXPECT_EQ(runner.under_way(now.at).size(), 2U);
  EXPECT_EQ(runner.next_deadline(), overdue);
  now.at = overdue;
  EXPECT_EQ(only<Reschedule>(runner.step(now, membership::Tick{})).size(), 1U);
  EXPECT_EQ(runner.action_of(stop.id), nullptr);
  EXPECT_NE(runner.action_of(later.id), nullptr);
}

TEST_F(RunningTransition, reports_a_finished_resource_while_another_is_busy) {
  begin();
  answer(begin_starts("app", 1).at(0), 0);
  dispatch();
  now.at = runner.next_deadline();
  EXPECT_EQ(only<TransitionRunner::Finished>(runner.step(now, membership::Tick{})).size(), 1U);
  EXPECT_TRUE(runner.busy().contains(ResourceId{"db:1"}));
  EXPECT_FALSE(runner.busy().contains(ResourceId{"app"}));
}

TEST_F(RunningTransition, shares_the_limit_of_a_node_with_earlier_ones) {
  const std::vector<executor::Request> earlier = begin_starts("many", limits::actions_at_once_max);
  EXPECT_TRUE(begin_starts("app", 1).empty());
  answer(earlier.at(0), 0);
  EXPECT_EQ(dispatch().size(), 1U);
}

struct QueuedChanges : LeaderMachine {
  std::vector<AnswerTo> submit(std::uint64_t id, const std::string& user) {
    return only<AnswerTo>(queue.step(now, ChangeQueue::Submit{{n2, id, user}, {.user = user}}));
  }
  std::vector<CheckChange> check_next() { return only<CheckChange>(queue.step(now, ChangeQueue::CheckNext{})); }
  std::vector<AnswerTo> accept(const CheckChange& check) {
    return only<AnswerTo>(queue.step(now, ChangeChecked{check.number, cib::ChangeResult{"new", true, {}, {}}, {}, {}}));
  }
  ChangeQueue queue{state, documents};
};

TEST_F(QueuedChanges, answers_only_after_the_commit) {
  submit(1, "root");
  EXPECT_TRUE(accept(check_next().at(0)).empty());
  EXPECT_TRUE(queue.awaits_commit());
  const auto answers = only<AnswerTo>(queue.step(now, only<cib_sync::Committed>(store_everywhere()).at(0)));
  EXPECT_EQ(answers.at(0).reply.exit_code, exit_code::ok);
}

/// The document of an earlier term may have a change that this node's disk has refused.
TEST_F(QueuedChanges, a_change_without_effect_waits_for_a_commit) {
  documents = {n1, 2, membership::Mode::none, {{Term{6, n1}, 3}, "old", {}}, true};
  documents.lead(state.term, {n1});
  documents.set_other_down(true);
  submit(1, "root");
  const ChangeChecked unchanged{check_next().at(0).number, cib::ChangeResult{"old", false, {}, {}}, {}, {}};
  EXPECT_TRUE(only<AnswerTo>(queue.step(now, unchanged)).empty());
  const auto commit = only<cib_sync::Committed>(documents.stored(documents.head().stamp)).at(0);
  EXPECT_EQ(only<AnswerTo>(queue.step(now, commit)).at(0).reply.exit_code, exit_code::ok);
}

TEST_F(QueuedChanges, checks_each_against_the_result_of_the_last) {
  submit(1, "root");
  submit(2, "root");
  const CheckChange first = check_next().at(0);
  EXPECT_TRUE(check_next().empty());
  accept(first);
  EXPECT_EQ(check_next().at(0).snapshot.document, "new");
}

TEST_F(QueuedChanges, root_overtakes_and_the_outdated_check_is_ignored) {
  submit(1, "ann");
  const CheckChange outdated = check_next().at(0);
  submit(2, "root");
  EXPECT_EQ(check_next().at(0).request.user, "root");
  accept(outdated);
  EXPECT_EQ(documents.head().document, "old");
}

TEST_F(QueuedChanges, is_in_doubt_when_the_lead_is_lost) {
  submit(1, "root");
  accept(check_next().at(0));
  EXPECT_EQ(only<AnswerTo>(queue.step(now, cib_sync::Dropped{0})).at(0).reply.exit_code, exit_code::timeout);
}

TEST_F(QueuedChanges, refuses_changes_when_it_is_full) {
  for (std::uint64_t id = 0; id < limits::queued_writes_max; ++id) ASSERT_TRUE(submit(id, "ann").empty());
  EXPECT_EQ(submit(0, "ann").at(0).reply.exit_code, exit_code::no_quorum);
}

struct WatchedDisks : LeaderMachine {
  std::vector<DiskWatch::Effect> at_deadline() {
    disks.step(now, membership::Tick{});
    now.at = disks.next_deadline();
    return disks.step(now, membership::Tick{});
  }
  DiskWatch disks{state, documents};
};

TEST_F(WatchedDisks, a_member_that_does_not_store_is_expelled) {
  documents.propose("new");
  documents.stored(documents.head().stamp);
  EXPECT_TRUE(only<DiskWatch::Expel>(at_deadline()).empty()) << "the leader checks its own disk";
  EXPECT_EQ(only<DiskWatch::Expel>(at_deadline()).at(0).node, n2);
  EXPECT_TRUE(disks.has_failed(n2));
  store_everywhere();
  disks.step(now, membership::Tick{});
  EXPECT_FALSE(disks.has_failed(n2));
}

TEST_F(WatchedDisks, a_leader_that_does_not_store_resigns) {
  documents.propose("new");
  EXPECT_EQ(only<Resign>(at_deadline()).size(), 1U);
}

TEST_F(WatchedDisks, an_idle_disk_is_checked_without_an_expulsion) {
  at_deadline();
  ASSERT_TRUE(documents.in_doubt(n2));
  const auto effects = at_deadline();
  EXPECT_FALSE(only<DiskWatch::DiskChecked>(effects).at(1).works);
  EXPECT_TRUE(only<DiskWatch::Expel>(effects).empty());
}

/// Such a node is lost last: after twice the deadtime.
TEST_F(WatchedDisks, a_deaf_node_is_lost_before_its_disk_is_blamed) {
  config.membership.deadtime = 8s;
  config.membership.takeover_delay = 2s;
  const auto blames_within = [&](Duration time) {
    bool blames = false;
    for (const Time end = now.at + time; now.at <= end; now.at += 100ms)
      for (const auto& checked : only<DiskWatch::DiskChecked>(disks.step(now, membership::Tick{})))
        blames = blames || (!checked.works && checked.node == NodeName{"n2"});
    return blames;
  };
  at_deadline();
  documents.stored(documents.head().stamp);
  EXPECT_FALSE(blames_within(20s)) << "when it is idle";
  EXPECT_TRUE(blames_within(10s));
  documents.propose("new");
  documents.stored(documents.head().stamp);
  EXPECT_FALSE(blames_within(20s)) << "when it must store a change";
  EXPECT_TRUE(blames_within(10s));
}

struct LeaderFencing : LeaderMachine {
  LeaderFencing() {
    cib::Configuration configuration;
    configuration.resources = {cib::Primitive{
        ResourceId{"power"}, "stonith", "", "fence_test", {}, {{"", {}, {}, {{"pcmk_host_list", "n1 n2"}}}}, {}}};
    state.configure("fenced", configuration);
    state.peers.erase(n2);
    takeover.actions = {action(0, "reboot", "n2"), action(1, "start", "n1", {0})};
    fencing.step(now, Fencing::MembersChanged{});
  }
  /// Lets each call of the device end with this code, until fencing has ended.
  std::vector<Fencing::Effect> fence_n2(int code) {
    auto effects = fencing.step(now, Fencing::Scheduled{&takeover});
    EXPECT_TRUE(fencing.delays_decisions());
    for (int steps = 0; steps < 100 && only<Reschedule>(effects).empty(); ++steps) {
      const auto calls = only<SendTo>(effects);
      if (calls.empty()) now.at = std::max(now.at, fencing.next_deadline());
      effects = calls.empty()
                    ? fencing.step(now, membership::Tick{})
                    : fencing.step(now, fencer::CallEnded{std::get<CallDevice>(calls[0].message).call.id, code});
    }
    return effects;
  }
  std::vector<Fencing::Effect> confirm_n2() {
    return fencing.step(now, Fencing::ToolRequest{{n1, 1, "root"}, {"confirm", "n2"}});
  }
  Fencing fencing{state, dice};
  scheduler::Transition takeover;
};

TEST_F(LeaderFencing, a_success_proves_that_the_node_is_down) {
  EXPECT_EQ(only<Fencing::NodeDown>(fence_n2(0)).at(0).node.value, "n2");
  EXPECT_FALSE(fencing.delays_decisions());
}

TEST_F(LeaderFencing, a_failure_blocks_the_takeover_and_is_retried) {
  EXPECT_TRUE(only<Fencing::NodeDown>(fence_n2(1)).empty());
  EXPECT_FALSE(fencing.delays_decisions());
  fencing.leave_out_blocked(takeover);
  EXPECT_TRUE(takeover.actions.empty());
  Progress progress;
  fencing.add_to(progress);
  EXPECT_EQ(progress.to_fence, std::vector<std::string>{"n2"});
  now.at = fencing.next_deadline();
  EXPECT_EQ(only<Reschedule>(fencing.step(now, membership::Tick{})).size(), 1U);
}

TEST_F(LeaderFencing, only_a_silent_node_can_be_confirmed_off) {
  state.peers[n2];
  EXPECT_EQ(only<AnswerTo>(confirm_n2()).at(0).reply.exit_code, exit_code::error);
  state.peers.erase(n2);
  EXPECT_EQ(only<Fencing::NodeDown>(confirm_n2()).size(), 1U);
}

TEST_F(LeaderFencing, the_leader_resigns_instead_of_fencing_itself) {
  state.peers[n2].joined = true;
  takeover.actions = {action(0, "reboot", "n1")};
  const auto effects = fencing.step(now, Fencing::Scheduled{&takeover});
  EXPECT_EQ(only<Resign>(effects).size(), 1U);
  EXPECT_TRUE(only<SendTo>(effects).empty());
}

}  // namespace
}  // namespace systole::controller
