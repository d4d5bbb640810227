// SPDX-License-Identifier: GPL-2.0-or-later
#include "agents/mysql/policy/restore.hpp"

#include <gtest/gtest.h>

namespace systole::mysql {
namespace {

class RestoreRequest : public testing::Test {
 protected:
  /// Returns the record that n2 may write, or "".
  std::string decision(const char* n1, const char* n2 = "replica 3.1 answers=me") {
    cluster.reports = {{"n2", parse_report(n2).value()}};
    cluster.reports["n2"].tasks.request = request;
    if (const auto report = parse_report(n1)) cluster.reports["n1"] = *report;
    const auto record = restored_record(cluster, request, order);
    return record ? to_string(*record) : "";
  }

  static constexpr const char* decided = "e=4 q=0 p=n2 s=- i=new r=2";
  ClusterView cluster{.shared = parse_record("e=3 q=1 p=n1 s=n2 r=1"), .members = {"n1", "n2"}};
  AdminRequest request{.kind = AdminRequest::Kind::restore,
                       .stage = AdminRequest::Stage::closing,
                       .by = "me",
                       .since_s = 1000,
                       .node = "n2"};
  RestoreOrder order{.identity = "new", .epoch = "2"};
};

TEST_F(RestoreRequest, carries_any_names_through_a_report) {
  order = {.from = "/my backups/~;%41", .table = "`it's`.`\"ä\"`", .answer = "a\n<b>"};
  request.subject = to_string(order);
  EXPECT_EQ(request.subject.find_first_of("'\"<"), std::string::npos);
  const auto report = parse_report(to_string(Report{.tasks = {.request = request}}));
  EXPECT_EQ(parse_restore_order(report.value().tasks.request.value().subject), order);
  EXPECT_FALSE(parse_restore_order("a;b;"));
}

TEST_F(RestoreRequest, hides_no_earlier_forced_promotion) {
  cluster.shared->forced = 1;
  EXPECT_EQ(decision("replica 3.1 answers=me"), std::string(decided) + " f=1");
}

TEST_F(RestoreRequest, is_decided_only_when_no_server_can_become_writable) {
  for (const char* const n1 : {"", "primary 3.1 answers=me", "replica 3.1", "replica 2.5 answers=me", "down 4.0"})
    EXPECT_EQ(decision(n1), "") << n1;
  EXPECT_EQ(decision("replica 3.1 answers=me"), decided);
  EXPECT_EQ(decision("down 3.1", "down 2.0"), decided);
  cluster.shared.reset();
  EXPECT_EQ(decision("down 3.1"), "");
}

TEST_F(RestoreRequest, needs_evidence_against_a_silent_node) {
  cluster.members = {"n2"};
  cluster.seen = {"n1"};
  EXPECT_EQ(decision("down 3.1"), "");
  cluster.fenced = {"n1"};
  EXPECT_EQ(decision(""), decided);
  cluster.fenced.clear();
  cluster.majority = true;
  EXPECT_EQ(decision(""), decided);
}

TEST_F(RestoreRequest, gives_up_a_node_only_while_it_is_offline) {
  order.given_up = "n1";
  EXPECT_EQ(decision("primary 3.1"), "");
  cluster.members = {"n2"};
  cluster.seen = {"n1"};
  EXPECT_EQ(decision(""), decided);
}

TEST_F(RestoreRequest, continues_the_epochs_of_other_machines) {
  order.epoch = "70";
  EXPECT_EQ(decision("down 3.1"), "e=71 q=0 p=n2 s=- i=new r=2");
}

TEST_F(RestoreRequest, closes_the_primary_last_and_not_for_ever) {
  decision("primary 3.1", "replica 3.1");
  EXPECT_EQ(closing_restore(cluster.reports, false, 1000), "me");
  EXPECT_EQ(closing_restore(cluster.reports, true, 1000), "");
  decision("primary 3.1");
  EXPECT_EQ(closing_restore(cluster.reports, true, 1000), "me");
  EXPECT_EQ(closing_restore(cluster.reports, false, 1301), "");
  request.stage = AdminRequest::Stage::rebuilding;
  decision("primary 3.1");
  EXPECT_EQ(closing_restore(cluster.reports, false, 1000), "");
}

}  // namespace
}  // namespace systole::mysql
