// SPDX-License-Identifier: GPL-2.0-or-later
// Tests which of several replicas gets in sync, and when it is replaced.
#include "agents/mysql/protocol/replica_ranking.hpp"

#include <fmt/format.h>

#include "agents/mysql/policy/requests.hpp"
#include "cib/xml/cib_xml.hpp"
#include "tests/unit/agents/mysql/sync_story.hpp"

namespace systole::mysql::test {
namespace {

Report replica_with(const std::string& words) {
  return parse_report("replica 3.1 streams preference=0 " + words).value();
}

TEST(Advantage, is_the_first_clear_difference) {
  const auto of = [](const char* one, const char* other) {
    return advantage_of(replica_with(one), replica_with(other));
  };
  EXPECT_EQ(of("failover=60", "preference=-1"), Advantage::preference);
  EXPECT_EQ(of("preference=-1", "failover=60"), Advantage::none);
  EXPECT_EQ(of("failover=1 answer-ms=90", "failover=20 answer-ms=5"), Advantage::backlog);
  EXPECT_EQ(of("answer-ms=5", "answer-ms=90"), Advantage::distance);
  EXPECT_EQ(of("cpu=8000", "cpu=2000"), Advantage::capacity);
  EXPECT_EQ(of("failover=1 answer-ms=5 cpu=3000", "failover=4 answer-ms=20 cpu=2000"), Advantage::none);
  EXPECT_EQ(of("cpu=8000", "answer-ms=90"), Advantage::none) << "unknown values";
}

TEST(Advantage, counts_the_constraints_that_name_the_node) {
  const auto score = [](const std::string& constraints) {
    const auto found = cib::query(
        fmt::format(R"(<cib><configuration><resources><clone id="c"><primitive id="db"/></clone></resources>)"
                    "<constraints>{}</constraints></configuration></cib>",
                    constraints),
        "", preference_xpath("db", "n2"), false);
    return found ? preference_in(*found) : 0;
  };
  const auto rule = [](const char* more) {
    return fmt::format(R"(<rsc_location rsc="c"><rule role="Promoted" score="7">)"
                       R"(<expression attribute="#uname" operation="eq" value="n2"/>{}</rule></rsc_location>)",
                       more);
  };
  EXPECT_EQ(score(R"(<rsc_location rsc="c" node="n2" score="-50"/>)" + rule("")), -43);
  EXPECT_EQ(score(rule(R"(<expression attribute="master-db" operation="gte" value="100"/>)")), 7);
  EXPECT_EQ(score(rule(R"(<date_expression operation="lt" end="2020-01-01"/>)")), 0);
  for (const char* const other : {R"(rsc="c" node="n3")", R"(rsc="x" node="n2")", R"(rsc="c" node="n2" role="Slave")"})
    EXPECT_EQ(score(fmt::format(R"(<rsc_location {} score="5"/>)", other)), 0);
}

/// The helper has begun when there were only two instances.
class Choice : public Story {
 protected:
  void lead(const char* record, const char* n2, const char* n3) {
    begin(record);
    cluster_.members.emplace_back("n3");
    cluster_.reports = {{"n1", {}}, {"n2", replica_with(n2)}, {"n3", replica_with(n3)}};
    make_primary();
    if (!own_.in_sync.empty()) connect();
  }
  void connect() {
    server_.clients = 1;
    server_.readers = {{.id = 1, .from_node = true}};
  }
  /// Returns what the primary has published after that time.
  const Report& after(Duration span) {
    for (const Time end = now_ + span; now_ < end;)
      for (const SyncEffect& effect : look())
        if (const auto* const sent = std::get_if<Publish>(&effect)) cluster_.reports["n1"] = sent->report;
    return cluster_.reports["n1"];
  }
};

TEST_F(Choice, invites_the_best_replica_and_then_each_in_turn) {
  lead("e=3 q=1 p=n1 s=-", "", "preference=5");
  EXPECT_EQ(after(8s).invites, "n3");
  EXPECT_EQ(after(8s).invites, "n2");
  EXPECT_EQ(after(8s).invites, "n3");
}

TEST_F(Choice, awaits_old_permissions_when_a_pair_has_grown) {
  lead("e=3 q=1 p=n1 s=-", "", "");
  connect();
  EXPECT_EQ(find<CommitBarrier>(look()), nullptr);
  EXPECT_NE(find<CommitBarrier>(look(1s)), nullptr);
}

TEST_F(Choice, needs_a_lasting_advantage_and_invites_no_second_replica) {
  lead("e=3 q=1 p=n1 s=n2", "failover=20", "");
  EXPECT_EQ(after(50s).prefers, "");
  cluster_.reports["n3"].disk_nearly_full = true;
  after(2s);
  cluster_.reports["n3"].disk_nearly_full = false;
  EXPECT_EQ(after(50s).prefers, "");
  EXPECT_EQ(after(15s).prefers, "n3");
  EXPECT_EQ(after(1s).invites, "n2");
  server_.tasks.request = AdminRequest{.kind = AdminRequest::Kind::restart};
  EXPECT_EQ(after(1s).prefers, "");
}

TEST_F(Choice, keeps_a_replica_whose_preference_is_unknown) {
  lead("e=3 q=1 p=n1 s=n2", "failover=20 preference=?", "preference=5");
  EXPECT_EQ(after(100s).prefers, "");
}

TEST_F(Choice, rarely_retries_a_replica_that_never_gets_in_sync) {
  lead("e=3 q=1 p=n1 s=n2", "failover=20", "");
  SyncView view{.rules = {.self = "n1"}, .own = own_, .cluster = cluster_, .publish_first = {}};
  Succession succession(view);
  const auto changes_in_an_hour = [&] {
    int changes = 0;
    Effects out;
    for (const Time end = now_ + 1h; now_ < end; now_ += 1s) {
      succession.review(now_, out);
      if (!succession.preferred().empty() && succession.take(now_) == "n3") ++changes;
    }
    return changes;
  };
  EXPECT_EQ(changes_in_an_hour(), 5);
  view.server.tasks.request = AdminRequest{.stage = AdminRequest::Stage::syncing, .by = "root@n1:1", .node = "n3"};
  EXPECT_EQ(changes_in_an_hour(), 1);
}

TEST_F(Choice, a_replica_stays_in_sync_if_the_primary_is_silent) {
  begin("e=3 q=1 p=n2 s=n1");
  cluster_.members.emplace_back("n3");
  cluster_.reports = {{"n2", parse_report("primary 3.1 prefers=n3").value()}, {"n3", replica_with("")}};
  make_replica(false);
  EXPECT_EQ(find<WriteRecord>(look()), nullptr);
  make_replica();
  EXPECT_NE(find<WriteRecord>(look()), nullptr);
}

TEST_F(Choice, a_switchover_needs_a_healthy_replica) {
  const auto accepts = [](const char* n3) {
    const DatabaseFacts facts{
        parse_record("e=3 q=1 p=n1 s=n2").value(),
        {{"n1", parse_report("primary 3.1").value()}, {"n2", replica_with("")}, {"n3", replica_with(n3)}}};
    return eventual_target(facts, "db", "n3").has_value();
  };
  EXPECT_TRUE(accepts("preference=-5"));
  for (const char* const n3 : {"behind=10", "fault=disk~full", "copy"}) EXPECT_FALSE(accepts(n3)) << n3;
}

}  // namespace
}  // namespace systole::mysql::test
