// SPDX-License-Identifier: GPL-2.0-or-later
// Two nodes with a database and its address, as the CIB and the helpers show them: n1 is the primary, n2 is in sync.
#pragma once

#include <fmt/format.h>
#include <gtest/gtest.h>
#include <stdlib.h>

#include "agents/mysql/policy/requests.hpp"
#include "health/status.hpp"
#include "services/control/commands.hpp"
#include "tests/unit/common/client/fake_daemon.hpp"

namespace systole::tools::test {

using namespace control;
using namespace health;
struct Shop {
  Shop() {
    ::setenv("TZ", "UTC0", 1);  // times of failures are shown in local time
    daemon.change(R"(<resources>
      <clone id="db-clone"><meta_attributes id="m"><nvpair id="m-p" name="promotable" value="true"/></meta_attributes>
        <primitive id="db" class="ocf" provider="systole" type="mysql"/></clone>
      <primitive id="vip" class="ocf" provider="systole" type="IPaddr"/></resources>)",
                  "resources");
    daemon.cluster.mode = "none";
    daemon.cluster.guarantee = "for tests";
    set_properties("");
    daemon.change(R"(<constraints><rsc_colocation id="vip-with-db" rsc="vip" with-rsc="db-clone"
      with-rsc-role="Promoted" score="INFINITY"/></constraints>)",
                  "constraints");
    for (const char* const name : {"n1", "n2"}) {
      cib::NodeState& state = daemon.status.nodes[NodeName{name}];
      state.id = name[1] == '1' ? "1" : "2";
      state.uname = NodeName{name};
      state.member = state.online = true;
      state.join = state.expected = "member";
    }
    done("n1", "db", "start");
    done("n1", "db", "promote");
    done("n2", "db", "start");
    done("n1", "vip", "start");
    score("n1") = "1000";
    score("n2") = "100";
    context.daemon = &daemon;
    daemon.on_attribute = [this] { take_request(); };
  }

  /// As the helper on n1, but without waiting for an obstacle to disappear.
  void take_request() {
    auto request = mysql::parse_admin_request(std::exchange(daemon.attributes[{"n1", "db-inbox"}], ""));
    if (!request) return;
    mysql::RequestFacts facts{"n1", gather_situation(daemon).value().databases.at("db"), request->since_s, ""};
    for (int step = 0; step < 3; ++step, facts.now_s += 11) request = next_step(*request, facts);
    daemon.attributes[{"n1", "db-request"}] = to_string(*request);
  }

  std::string& score(const std::string& node) { return daemon.status.nodes[NodeName{node}].transient["master-db"]; }

  void done(const std::string& node, const std::string& resource, const std::string& operation, int rc = 0,
            const std::string& reason = "", Duration interval = {}) {
    cib::OperationResult result;
    result.resource = ResourceId{resource};
    result.operation = operation;
    result.interval = interval;
    result.call_id = ++calls;
    result.rc = rc;
    result.exit_reason = reason;
    result.last_rc_change = noon_s;
    result.transition_key = "1:1:0:00000000-0000-0000-0000-000000000000";
    cib::ResourceHistory& history = daemon.status.nodes[NodeName{node}].history[ResourceId{resource}];
    history.standard = "ocf";
    history.provider = "systole";
    history.type = resource == "db" ? "mysql" : "IPaddr";
    cib::record(history, result);
  }

  /// The agent fails to start the resource, and is not tried again.
  void cannot_start(const std::string& node, const std::string& resource, const std::string& reason) {
    cannot("start", 1, node, resource, reason);
  }
  void cannot(const std::string& operation, int rc, const std::string& node, const std::string& resource,
              const std::string& reason) {
    done(node, resource, operation, rc, reason);
    done(node, resource, "stop");
    daemon.status.nodes[NodeName{node}].transient[cib::fail_count_name(ResourceId{resource}, operation, {})] =
        "INFINITY";
  }

  /// The failure counts, but does not keep the cluster from starting the resource again.
  void fails(const std::string& node, const std::string& resource, const std::string& reason) {
    done(node, resource, "monitor", 7, reason, 2s);
    count(node, resource, "monitor", "1");
  }
  /// Sets the fail count. The last failure was 30 s before view().
  void count(const std::string& node, const std::string& resource, const std::string& operation,
             const std::string& count) {
    const Duration interval = operation == "monitor" ? Duration(2s) : Duration{};
    cib::Pairs& transient = daemon.status.nodes[NodeName{node}].transient;
    transient[cib::fail_count_name(ResourceId{resource}, operation, interval)] = count;
    transient[cib::last_failure_name(ResourceId{resource}, operation, interval)] = std::to_string(noon_s + 30);
  }
  /// As 'systole mysql create' configures it.
  void forgets_failures() {
    daemon.change(R"(<meta_attributes id="m"><nvpair id="m-p" name="promotable" value="true"/>)"
                  R"(<nvpair id="m-t" name="migration-threshold" value="3"/>)"
                  R"(<nvpair id="m-f" name="failure-timeout" value="60s"/></meta_attributes>)",
                  "");
  }

  void lose(const std::string& node) {
    cib::NodeState& state = daemon.status.nodes[NodeName{node}];
    state.member = state.online = false;
    state.join = "down";
    for (wire::ipc::NodeInfo& info : daemon.cluster.nodes)
      if (info.name == node) info.up = info.joined = false;
    std::erase_if(daemon.attributes, [&](const auto& each) { return each.first.first == node; });
  }

  /// Sets the primary record of the database and the helpers' notices.
  void record(const std::string& in_sync) {
    set_properties(fmt::format(R"(<cluster_property_set id="systole-records"><nvpair id="l" name="db" )"
                               R"(value="e=3 q=7 p=n1 s={}"/></cluster_property_set>)",
                               in_sync));
    notify("n1", "primary 3.7");
    notify("n2", "replica 3.7 streams");
    score("n2") = in_sync == "n2" ? "100" : "-INFINITY";
  }
  void begin_maintenance() {
    set_properties(R"(<cluster_property_set id="systole-records"><nvpair id="l" name="db" value="e=3 q=7 p=n1 s=n2"/>)"
                   R"(</cluster_property_set><cluster_property_set id="mm"><nvpair id="mm-on" name="maintenance-mode" )"
                   R"(value="true"/></cluster_property_set>)");
    notify("n1", "primary 3.7");
    notify("n2", "replica 3.7 streams");
  }
  void set_properties(const std::string& more) {
    daemon.change(R"(<crm_config><cluster_property_set id="b"><nvpair id="s" name="stonith-enabled" value="false"/>)"
                  "</cluster_property_set>" +
                      more + "</crm_config>",
                  "crm_config");
  }
  void notify(const std::string& node, const std::string& notice) { daemon.attributes[{node, "db-report"}] = notice; }
  void canary(mysql::CanaryReport::State state) {
    mysql::Report report = mysql::parse_report(daemon.attributes[{"n2", "db-report"}]).value();
    report.canary.state = state;
    notify("n2", to_string(report));
  }
  void add_to_notice(const std::string& node, const std::string& word) {
    daemon.attributes[{node, "db-report"}] += " " + word;
  }
  /// `fault` is its kind and its text, which must have no character that a notice encodes.
  void report_fault(const std::string& node, std::string fault) {
    std::ranges::replace(fault, ' ', '~');
    add_to_notice(node, "fault=" + fault);
  }

  StatusView view() {
    auto situation = gather_situation(daemon);
    EXPECT_TRUE(situation) << situation.error().what;
    if (!situation) return {};
    situation->now_s = noon_s + 60;
    return make_status(*situation);
  }

  static constexpr std::int64_t noon_s = 1'767'268'800;  // 2026-01-01 12:00:00 UTC
  FakeDaemon daemon;
  ToolContext context;
  int calls = 0;
};

}  // namespace systole::tools::test
