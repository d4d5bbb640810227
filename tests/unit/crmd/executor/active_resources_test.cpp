// SPDX-License-Identifier: GPL-2.0-or-later
// Tests which resources count as active: everything that may have been started and was not found to be stopped.
#include "crmd/executor/active_resources.hpp"

#include <gtest/gtest.h>

#include "crmd/executor/executor.hpp"

namespace systole::executor {
namespace {

Request request_of(std::string operation, std::string resource = "vip", std::string ip = "192.0.2.9") {
  Request request;
  request.resource = ResourceId{std::move(resource)};
  request.operation = std::move(operation);
  request.type = "IPaddr2";
  if (!ip.empty()) request.parameters = {{"ip", std::move(ip)}};
  return request;
}

Outcome ended(int rc, cib::OpStatus status = cib::OpStatus::done) {
  return {rc, status, {}, 10ms};
}

constexpr int not_running = 7;

TEST(ActiveResources, include_a_resource_and_its_address_before_its_start_runs) {
  ActiveResources active;
  active.begins(request_of("start"));
  EXPECT_TRUE(active.take_changed());
  EXPECT_EQ(active.list(),
            (std::vector<ActiveResource>{{ResourceId{"vip"}, {"192.0.2.9"}, {"::IPaddr2", {"ip=192.0.2.9"}}}}));
  EXPECT_FALSE(active.take_changed());
}

TEST(ActiveResources, a_failed_start_or_stop_leaves_the_resource_active) {
  ActiveResources active;
  active.begins(request_of("start"));
  active.ended(request_of("start"), ended(1));
  active.ended(request_of("stop"), ended(1));
  active.ended(request_of("stop"), ended(1, cib::OpStatus::timed_out));
  EXPECT_FALSE(active.empty());
}

TEST(ActiveResources, a_successful_stop_or_negative_probe_removes_the_resource) {
  ActiveResources active;
  active.begins(request_of("start"));
  active.ended(request_of("stop"), ended(0));
  EXPECT_TRUE(active.empty());
  active.begins(request_of("start"));
  active.ended(request_of("monitor"), ended(not_running));
  EXPECT_TRUE(active.empty());
  EXPECT_TRUE(active.take_changed());
}

/// While its link is down, the agent of an address reports "not running", but the address works again as soon as the
/// link is up.
TEST(ActiveResources, a_failed_recurring_monitor_leaves_the_resource_active) {
  ActiveResources active;
  active.begins(request_of("start"));
  Request monitor = request_of("monitor");
  monitor.interval = 1s;
  active.ended(monitor, ended(not_running));
  EXPECT_FALSE(active.empty());
  active.ended(request_of("stop"), ended(0));
  EXPECT_TRUE(active.empty());
}

TEST(ActiveResources, a_positive_or_inconclusive_probe_adds_the_resource) {
  ActiveResources active;
  active.ended(request_of("monitor", "a"), ended(0));
  active.ended(request_of("monitor", "b"), ended(1, cib::OpStatus::timed_out));
  active.ended(request_of("monitor", "c"), ended(not_running));
  active.ended(request_of("monitor", "d"), ended(5, cib::OpStatus::not_installed));
  EXPECT_EQ(active.list().size(), 2U);
}

TEST(ActiveResources, a_cancelled_monitor_adds_no_resource) {
  ActiveResources active;
  active.ended(request_of("monitor"), ended(1, cib::OpStatus::cancelled));
  EXPECT_TRUE(active.empty());
}

TEST(ActiveResources, a_changed_address_is_kept_beside_the_new_one) {
  ActiveResources active;
  active.begins(request_of("start", "vip", "192.0.2.9"));
  active.begins(request_of("start", "vip", "192.0.2.10/24"));
  EXPECT_EQ(active.list().front().addresses, (std::vector<std::string>{"192.0.2.10", "192.0.2.9"}));
}

TEST(ActiveResources, a_monitor_does_not_change_the_start_parameters) {
  ActiveResources active;
  active.begins(request_of("start", "db", ""));
  active.take_changed();
  active.ended(request_of("monitor", "db", "192.0.2.9"), ended(0));
  EXPECT_EQ(active.list().front().as.parameters, std::vector<std::string>{});
  active.begins(request_of("start", "db", "192.0.2.9"));
  EXPECT_EQ(active.list().front().as.parameters, std::vector<std::string>{"ip=192.0.2.9"});
  EXPECT_TRUE(active.take_changed());
}

TEST(ActiveResources, an_inherited_resource_is_active_until_found_stopped) {
  ActiveResources active;
  active.inherit({{ResourceId{"vip"}, {"192.0.2.9"}}});
  EXPECT_FALSE(active.empty());
  active.ended(request_of("monitor"), ended(not_running));
  EXPECT_TRUE(active.empty());
}

}  // namespace
}  // namespace systole::executor
