// SPDX-License-Identifier: GPL-2.0-or-later
// Tests the warnings of `systole verify` about a valid CIB.
#include <gtest/gtest.h>
#include <unistd.h>

#include <filesystem>

#include "services/control/commands.hpp"
#include "tests/golden/facts.hpp"
#include "tests/places/places.hpp"
#include "tests/unit/common/client/fake_daemon.hpp"
#include "tools/status/commands.hpp"

namespace systole::tools {
namespace {

using tests::has_facts;

using test::FakeDaemon;

std::string op(const std::string& id, const std::string& attributes) {
  return "<op id=\"" + id + "\" name=\"monitor\" " + attributes + "/>";
}

/// Returns the warnings about the monitors of a database with these operations.
std::string warnings(const std::string& operations, bool promotable = true) {
  FakeDaemon daemon;
  daemon.change(
      R"(<resources><clone id="db-clone"><meta_attributes id="m"><nvpair id="m-p" name="promotable" value=")" +
          std::string(promotable ? "true" : "false") +
          R"("/></meta_attributes><primitive id="db" class="ocf" provider="systole" type="mysql"><operations>)" +
          operations + "</operations></primitive></clone></resources>",
      "resources");
  ToolContext context;
  context.daemon = &daemon;
  verify(context, {"/nonexistent/cluster.conf", "", ""});
  std::string found;
  for (std::size_t at = 0, end = 0; (end = context.out.find('\n', at)) != std::string::npos; at = end + 1)
    if (const std::string line = context.out.substr(at, end - at); line.find("monitor") != std::string::npos)
      found += line + "\n";
  return found;
}

const std::string unpromoted = op("slow", R"(interval="20s")");

TEST(Verify, warns_of_an_unmonitored_promoted_instance) {
  const std::string role = R"(role="Promoted")";
  EXPECT_NE(warnings(""), "");
  EXPECT_EQ(warnings("").find(role), std::string::npos) << "no instance is monitored";
  for (const std::string& more :
       {std::string(), op("fast", R"(interval="10s" role="Slave")"), op("once", R"(interval="0" role="Promoted")"),
        op("off", R"(interval="10s" role="Promoted" enabled="false")")})
    EXPECT_TRUE(has_facts(warnings(unpromoted + more), {"db", role})) << more;
}

TEST(Verify, accepts_a_monitor_for_role_promoted_or_master) {
  EXPECT_EQ(warnings(unpromoted + op("fast", R"(interval="10s" role="Promoted")")), "");
  EXPECT_EQ(warnings(unpromoted + op("fast", R"(interval="10s" role="Master")")), "");
}

TEST(Verify, names_the_package_of_a_missing_tool) {
  FakeDaemon daemon;
  daemon.change(R"(<resources><primitive id="cache" class="ocf" provider="heartbeat" type="redis"/></resources>)",
                "resources");
  for (const std::string tools : {"/usr/sbin", "/nonexistent"}) {
    ToolContext context;
    context.daemon = &daemon;
    verify(context, {.config = "/nonexistent/cluster.conf", .node = "", .cib_file = "", .pacemaker_tools = tools});
    EXPECT_EQ(context.out.find("pacemaker-cli-utils") != std::string::npos, tools != "/usr/sbin") << context.out;
  }
}

TEST(Verify, needs_no_promoted_monitor_for_a_plain_clone) {
  EXPECT_EQ(warnings(unpromoted, false), "");
}

TEST(Verify, warns_of_a_unit_that_the_boot_starts_as_well) {
  const std::filesystem::path units = std::filesystem::temp_directory_path() / ("verify-" + std::to_string(::getpid()));
  std::filesystem::create_directories(units / "multi-user.target.wants");
  std::filesystem::create_symlink("/lib/nginx.service", units / "multi-user.target.wants/nginx.service");
  FakeDaemon daemon;
  daemon.change(R"(<resources><primitive id="web" class="systemd" type="nginx"/>
                   <primitive id="other" class="systemd" type="haproxy"/></resources>)",
                "resources");
  ToolContext context;
  context.daemon = &daemon;
  verify(context, {"/nonexistent/cluster.conf", "", "", units});
  std::filesystem::remove_all(units);
  EXPECT_TRUE(has_facts(context.out, {"web", "systemctl disable nginx.service"}));
  EXPECT_EQ(context.out.find("haproxy.service"), std::string::npos);
}

TEST(Verify, warns_of_two_monitors_with_one_interval_whatever_their_roles) {
  EXPECT_TRUE(has_facts(warnings(op("a", R"(interval="10s")") + op("b", R"(interval="10000ms" role="Promoted")")),
                        {"'a'", "'b'", "interval 10s"}));
  EXPECT_EQ(warnings(unpromoted + op("a", R"(interval="0")") + op("b", R"(interval="0")"), false), "");
}

TEST(Verify, names_properties_without_effect) {
  FakeDaemon daemon;
  daemon.change(R"(<crm_config><cluster_property_set id="b"><nvpair id="s" name="stonith-enabled" value="false"/>
                   <nvpair id="p" name="remove-after-stop" value="true"/>
                   <nvpair id="q" name="no-quorum-polcy" value="ignore"/></cluster_property_set></crm_config>)",
                "crm_config");
  ToolContext context;
  context.daemon = &daemon;
  verify(context, {"/nonexistent/cluster.conf", "", ""});
  EXPECT_TRUE(has_facts(context.out, {"remove-after-stop=true", "no-quorum-polcy=ignore", "no-quorum-policy?"}));
}

TEST(Verify, finds_nothing_wrong_with_the_examples_that_users_copy) {
  for (const auto& [name, resources] :
       {std::pair("database-and-address.xml", 2), std::pair("readers.xml", 4), std::pair("watched.xml", 4)}) {
    ToolContext context;
    verify(context, {"/nonexistent/cluster.conf", "", tests::source_folder() + "/docs/examples/" + name});
    EXPECT_NE(context.out.find(name + (": " + std::to_string(resources)) + " resource(s), 2 node(s)"),
              std::string::npos)
        << context.out;
    EXPECT_EQ(context.out.find("warning"), std::string::npos) << context.out;
  }
}

}  // namespace
}  // namespace systole::tools
