// SPDX-License-Identifier: GPL-2.0-or-later
// Tests which results mean that a resource works for its users.
#include "crmd/chronicle/services.hpp"

#include <fmt/format.h>
#include <gtest/gtest.h>

#include <string>

namespace systole::chronicle {
namespace {

/// Two nodes with an address and a promotable database.
class ServicesTest : public testing::Test {
 protected:
  ServicesTest() {
    cib::Configuration configuration;
    configuration.resources.emplace_back(primitive("vip"));
    cib::Clone clone;
    clone.id = ResourceId{"db-clone"};
    clone.meta.push_back({"m", {}, {}, {{"promotable", "true"}}});
    clone.child = primitive("db");
    configuration.resources.emplace_back(clone);
    services_.configure(configuration);
    for (const char* const node : {"n1", "n2"}) status_.nodes[NodeName{node}].online = true;
  }

  static cib::Primitive primitive(const std::string& id) {
    cib::Primitive made;
    made.id = ResourceId{id};
    return made;
  }

  /// Returns what changed: "+db n1" works on n1 now, "-db n1" works nowhere any more.
  std::string after(const std::string& node, const std::string& resource, const std::string& operation, int rc = 0,
                    int expected_rc = 0) {
    cib::OperationResult result;
    result.resource = ResourceId{resource};
    result.operation = operation;
    result.interval = operation == "monitor" ? Duration(10s) : Duration{};
    result.call_id = ++calls_;
    result.rc = rc;
    result.expected_rc = expected_rc;
    cib::record(status_.nodes[NodeName{node}].history[result.resource], result);
    return in_short(services_.observe(status_, result.resource));
  }

  static std::string in_short(const std::vector<Services::Change>& changes) {
    std::string text;
    for (const Services::Change& change : changes)
      text += fmt::format("{}{} {} ", change.works ? "+" : "-", change.resource.value, change.node.value);
    return text;
  }

  Services services_;
  cib::Status status_;
  int calls_ = 0;
};

TEST_F(ServicesTest, a_database_works_where_it_is_promoted) {
  EXPECT_EQ(after("n1", "db", "start"), "");
  EXPECT_EQ(after("n2", "db", "start"), "");
  EXPECT_EQ(after("n1", "db", "promote"), "+db n1 ");
  EXPECT_EQ(after("n1", "db", "monitor", 8, 8), "");
  EXPECT_EQ(after("n2", "db", "monitor", 0, 0), "") << "a replica";
  EXPECT_EQ(after("n1", "db", "monitor", 190 + 1, 8), "") << "degraded, but promoted";
  EXPECT_EQ(after("n1", "db", "monitor", 7, 8), "-db n1 ");
  EXPECT_EQ(after("n2", "db", "promote"), "+db n2 ");
  EXPECT_EQ(after("n2", "db", "demote"), "-db n2 ");
}

TEST_F(ServicesTest, an_address_works_where_it_is_started) {
  EXPECT_EQ(after("n1", "vip", "start", 1), "");
  EXPECT_EQ(after("n1", "vip", "stop"), "");
  EXPECT_EQ(after("n2", "vip", "start"), "+vip n2 ");
  EXPECT_EQ(after("n2", "vip", "monitor"), "");
  EXPECT_EQ(after("n2", "vip", "stop"), "-vip n2 ");
}

TEST_F(ServicesTest, a_lost_node_takes_its_services_along) {
  after("n1", "db", "promote");
  after("n1", "vip", "start");
  EXPECT_EQ(in_short(services_.lose(NodeName{"n2"})), "");
  EXPECT_EQ(in_short(services_.lose(NodeName{"n1"})), "-db n1 -vip n1 ");
  EXPECT_EQ(in_short(services_.lose(NodeName{"n1"})), "");
}

/// `crm_resource --refresh` clears it, although the resource keeps running.
TEST_F(ServicesTest, a_cleared_history_is_not_an_outage) {
  after("n1", "vip", "start");
  status_.nodes[NodeName{"n1"}].history.clear();
  EXPECT_EQ(in_short(services_.observe(status_)), "");
  EXPECT_EQ(after("n1", "vip", "monitor", 7), "-vip n1 ");
}

TEST_F(ServicesTest, a_node_not_yet_joined_is_not_an_outage) {
  after("n1", "vip", "start");
  status_.nodes[NodeName{"n1"}].online = false;
  EXPECT_EQ(in_short(services_.observe(status_)), "");
}

}  // namespace
}  // namespace systole::chronicle
