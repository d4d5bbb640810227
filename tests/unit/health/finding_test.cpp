// SPDX-License-Identifier: GPL-2.0-or-later
#include "health/finding.hpp"

#include <gtest/gtest.h>

#include "tests/unit/health/scenarios.hpp"

namespace systole::tools {
namespace {

using namespace health;
TEST(Findings, the_worst_one_decides) {
  Findings findings;
  findings.add({.kind = Kind::operation_failed});
  EXPECT_EQ(findings.verdict(), Health::well);
  findings.add({.kind = Kind::web_failed});
  EXPECT_EQ(std::pair(findings.verdict(), findings.exit_code()), std::pair(Health::problems, 0));
  findings.add({.kind = Kind::no_failover});
  EXPECT_EQ(std::pair(findings.verdict(), findings.exit_code()), std::pair(Health::no_redundancy, 1));
  findings.add({.kind = Kind::primary_unusable});
  findings.add({.kind = Kind::election});
  EXPECT_EQ(std::pair(findings.verdict(), findings.exit_code()), std::pair(Health::out_of_service, 2));
}

TEST(Findings, what_is_unknown_counts_as_an_outage) {
  for (const Kind kind : {Kind::starting, Kind::joining, Kind::cut_off, Kind::leaderless, Kind::primary_unconfirmed})
    EXPECT_EQ(Finding{kind}.severity(), Health::out_of_service) << name_of(kind);
}

TEST(Findings, json_has_kind_node_and_resource) {
  test::Shop shop;
  shop.daemon.cluster.nodes[1].up = false;
  const Json first = Json::parse(status_json(shop.view()))["findings"][0];
  EXPECT_EQ(first["kind"], "node_offline");
  EXPECT_EQ(first["severity"], "no redundancy");
  EXPECT_EQ(first["node"], "n2");
}

TEST(Findings, no_status_shows_scores) {
  for (const test::Scenario& scenario : test::scenarios_of_replication()) {
    test::Shop shop;
    scenario.happens(shop);
    const std::string text = status_text(shop.view(), false);
    for (const char* const jargon : {"INFINITY", "score", "failed: ok"})
      EXPECT_EQ(text.find(jargon), std::string::npos) << text;
  }
}

}  // namespace
}  // namespace systole::tools
