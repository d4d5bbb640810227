// SPDX-License-Identifier: GPL-2.0-or-later
// Tests how a transition runs: the order of its actions, failures, lost nodes, and the news about completed actions.
#include "crmd/controller/action_graph.hpp"

#include <gtest/gtest.h>

#include "common/base/limits.hpp"

namespace systole::controller {
namespace {

scheduler::Action action(int id, std::string operation, std::vector<int> after = {}, std::vector<int> after_any = {}) {
  scheduler::Action a;
  a.id = id;
  a.resource = ResourceId{"r" + std::to_string(id)};
  a.operation = std::move(operation);
  a.node = NodeName{"n1"};
  a.timeout = 20s;
  a.after = std::move(after);
  a.after_any = std::move(after_any);
  return a;
}

scheduler::Transition transition(std::vector<scheduler::Action> actions) {
  scheduler::Transition t;
  t.actions = std::move(actions);
  return t;
}

std::vector<int> ids(const std::vector<const scheduler::Action*>& actions) {
  std::vector<int> found;
  for (const auto* a : actions) found.push_back(a->id);
  return found;
}

TEST(ActionGraph, an_action_begins_when_all_before_it_have_succeeded) {
  controller::ActionGraph run(transition({action(0, "stop"), action(1, "stop"), action(2, "start", {0, 1})}));
  EXPECT_EQ(ids(run.next(Time{})), (std::vector{0, 1}));
  run.ended(0, true);
  EXPECT_TRUE(run.next(Time{}).empty());
  run.ended(1, true);
  EXPECT_EQ(ids(run.next(Time{})), std::vector{2});
  run.ended(2, true);
  EXPECT_TRUE(run.done());
  EXPECT_FALSE(run.failed());
}

TEST(ActionGraph, a_failure_skips_dependent_actions_but_not_merely_ordered_ones) {
  controller::ActionGraph run(transition({action(0, "stop"), action(1, "start", {0}), action(2, "start", {}, {1})}));
  static_cast<void>(run.next(Time{}));
  run.ended(0, false);
  EXPECT_EQ(ids(run.next(Time{})), std::vector{2});
  run.ended(2, true);
  EXPECT_TRUE(run.done());
  EXPECT_TRUE(run.failed());
}

TEST(ActionGraph, pseudo_actions_complete_automatically) {
  scheduler::Action pseudo = action(1, "group_started", {0});
  pseudo.kind = scheduler::ActionKind::pseudo;
  controller::ActionGraph run(transition({action(0, "start"), pseudo, action(2, "start", {1})}));
  static_cast<void>(run.next(Time{}));
  run.ended(0, true);
  EXPECT_EQ(ids(run.next(Time{})), std::vector{2});
}

TEST(ActionGraph, after_an_abort_only_post_notifications_begin) {
  scheduler::Action announce = action(1, "notify", {0});
  announce.meta["notify_type"] = "post";
  controller::ActionGraph run(transition({action(0, "promote"), announce, action(2, "start", {0})}));
  static_cast<void>(run.next(Time{}));
  run.abort("the world changed");
  EXPECT_FALSE(run.done()) << "the promotion still runs";
  run.ended(0, true);
  EXPECT_EQ(ids(run.next(Time{})), std::vector{1});
  run.ended(1, true);
  EXPECT_TRUE(run.done());
}

TEST(ActionGraph, an_abort_leaves_only_running_and_notified_resources_busy) {
  scheduler::Action announce = action(2, "notify", {0}), never_sent = action(3, "notify", {}, {1});
  announce.meta["notify_type"] = never_sent.meta["notify_type"] = "post";
  controller::ActionGraph run(transition({action(0, "promote"), action(1, "start", {0}), announce, never_sent}));
  const auto busy = [&] {
    static_cast<void>(run.next(Time{}));
    std::string names;
    for (const ResourceId& id : run.busy()) names += id.value;
    return names;
  };
  EXPECT_EQ(busy(), "r0r1r2r3");
  run.abort("the world changed");
  EXPECT_EQ(busy(), "r0r2");
}

TEST(ActionGraph, leaving_out_an_action_keeps_the_order_of_the_others) {
  auto plan = transition({action(0, "stop"), action(1, "start", {}, {0}), action(2, "stop"), action(3, "start", {2})});
  leave_out(plan, [](const scheduler::Action& each) { return each.id == 0; });
  ASSERT_EQ(plan.actions.size(), 2U);
  EXPECT_EQ(plan.actions[1].resource.value, "r3");
  EXPECT_EQ(plan.actions[1].id, 1);
  EXPECT_EQ(plan.actions[1].after, std::vector{0});
}

TEST(ActionGraph, a_node_runs_a_limited_number_of_actions_at_once) {
  constexpr int many = 300;
  std::vector<scheduler::Action> actions;
  for (int id = 0; id < many; ++id) actions.push_back(action(id, "monitor"));
  actions.push_back(action(many, "promote"));
  actions.push_back(action(many + 1, "monitor"));
  actions.back().node = NodeName{"n2"};
  controller::ActionGraph run(transition(std::move(actions)));
  const auto first = ids(run.next(Time{}));
  ASSERT_EQ(first.size(), limits::monitors_at_once_max + 2);
  EXPECT_EQ(first[first.size() - 2], many) << "a promotion does not wait for monitors";
  EXPECT_EQ(first.back(), many + 1) << "each node has its own limit";
  EXPECT_TRUE(run.next(Time{}).empty());
  std::size_t ended = 0;
  for (std::vector<int> running = first; !running.empty(); running = ids(run.next(Time{})))
    for (const int id : running) {
      run.ended(id, true);
      ++ended;
    }
  EXPECT_EQ(ended, many + 2);
  EXPECT_TRUE(run.done());
}

TEST(ActionGraph, an_action_is_overdue_after_its_timeout_plus_cluster_delay) {
  controller::ActionGraph run(transition({action(0, "start")}));
  static_cast<void>(run.next(Time{}));
  EXPECT_TRUE(run.overdue(Time{} + 79s).empty());
  EXPECT_EQ(run.overdue(Time{} + 80s), std::vector{0});
  EXPECT_EQ(run.next_deadline(), Time{} + 80s);
}

}  // namespace
}  // namespace systole::controller
