// SPDX-License-Identifier: GPL-2.0-or-later
// Gathers the facts for `systole mysql upgrade` and performs its steps; see upgrade.hpp.
#include "tools/mysql/upgrade.hpp"

#include <fmt/format.h>
#include <unistd.h>

#include "agents/kit/attributes.hpp"
#include "agents/mysql/policy/upgrade_plan.hpp"
#include "agents/mysql/server/checks.hpp"
#include "agents/mysql/server/data_version.hpp"
#include "agents/mysql/server/paths.hpp"
#include "agents/mysql/server/variables.hpp"
#include "common/base/exit_codes.hpp"
#include "common/base/text.hpp"
#include "common/client/manager.hpp"
#include "common/os/child.hpp"
#include "common/os/clock.hpp"
#include "common/os/interrupt.hpp"
#include "common/os/subprocess.hpp"
#include "services/control/commands.hpp"
#include "tools/mysql/datadir.hpp"
#include "tools/mysql/request.hpp"
#include "tools/mysql/setup.hpp"
#include "tools/mysql/steps.hpp"
#include "tools/mysql/switch.hpp"
#include "tools/mysql/versions.hpp"

namespace systole::tools {
namespace {

using mysql::UpgradeFacts, mysql::UpgradeStep;

constexpr Duration standby_timeout = 10min;

/// Returns why programs or libraries may be missing on this machine now; "" if no reason is known.
std::string why_packages_are_busy() {
  const auto is_running = mysql::is_package_manager_running();
  if (!is_running) return is_running.error().what;
  if (*is_running) return "the package manager is running: wait until it has finished, and run this again";
  const auto listed = run_tool({"dpkg-query", "--show", "--showformat", "${db:Status-Status} ${Package}\n"});
  if (!listed) return listed.error().code == Errc::not_found ? "" : listed.error().what;
  for (const std::string& line : split(*listed, '\n'))
    if (line.starts_with("half-") || line.starts_with("unpacked "))
      return fmt::format("the package {} is not completely installed: run 'apt --fix-broken install', then this again",
                         words(line).back());
  return {};
}

/// Returns which of the primary's accounts could not log in to the newer series that is installed here; "" if all can.
/// Such a server would be in sync, and turn the clients away after a switchover that cannot be undone.
std::string why_accounts_forbid_upgrade(const MysqlView& view, const OwnServer& server) {
  const std::string& primary = view.record.primary;
  const auto is_behind = [&](const mysql::Report& report) {
    return mysql::is_older(report.release, {.running = server.release});
  };
  const std::string_view question = server.dialect[mysql::Phrase::native_accounts];
  if (question.empty() || !is_primary(view) || !view.says(primary, is_behind)) return {};
  const auto help = mysql::ask_help(server.settings, server.settings.additional, Deadline::in(tool_timeout));
  if (!help) return help.error().what;
  const auto option = help->values.find("mysql_native_password");
  const bool has_plugin = option != help->values.end();
  if (has_plugin && option->second != "OFF") return {};
  const auto login =
      primary == view.self ? control_login(server) : replication_login_at(primary, {view.resource}, server);
  const auto rows = login ? MysqlClient(*login).ask(question, tool_timeout) : login.error();
  if (!rows) return fmt::format("cannot check the accounts on {}: {}", primary, rows.error().what);
  std::vector<std::string> accounts;
  for (const auto& row : *rows) accounts.push_back(without_controls(row.front()));
  if (accounts.empty()) return {};
  return fmt::format(
      "these accounts use mysql_native_password, and could not log in to {}: {}. On {}, run ALTER USER ... IDENTIFIED "
      "WITH caching_sha2_password BY ... for each of them{}",
      server.version, mysql::named(accounts), primary,
      has_plugin ? ", or add mysql_native_password=ON to the configuration of each upgraded server" : "");
}

class Upgrade {
 public:
  Upgrade(ToolContext& context, const MysqlOptions& options, const ViewReader& read_view)
      : context_(context), options_(options), read_view_(read_view) {}

  Result<UpgradeFacts> gather() {
    auto view = read_view_();
    if (!view) return view.error();
    UpgradeFacts facts{.view = std::move(*view), .begin = options_.begin};
    names_ = {facts.view.resource};
    self_ = facts.view.self;
    std::set<std::string> nodes{self_};
    for (const auto& [node, report] : facts.view.reports) nodes.insert(node);
    for (const std::string& node : nodes) {
      const auto on = is_switched_on(attributes_.permanent("standby", node, boot_time() + tool_timeout));
      if (!on) return on.error();
      if (*on) facts.standby.insert(node);
    }
    const auto maintenance = is_in_maintenance(env_, boot_time() + tool_timeout);
    if (!maintenance) return maintenance.error();
    facts.view.maintenance = *maintenance;
    facts.obstacle = why_packages_are_busy();
    server_ = server_of(names_.resource);
    if (server_.settings.binary.empty() || (server_.release && !server_.layout_known))
      return Error{Errc::io, server_.faults.front()};
    facts.installed = server_.release;
    const auto data = facts.installed ? mysql::read_data_version(server_.settings) : mysql::DataVersion{};
    if (!data) return data.error();
    if (const auto why = facts.installed ? data->why_too_new_for(*facts.installed) : ""; !why.empty())
      facts.obstacle = why + (facts.standby.contains(self_) ? ". For a copy, first run 'systole standby --off'" : "");
    if (facts.obstacle.empty()) facts.obstacle = why_accounts_forbid_upgrade(facts.view, server_);
    return facts;
  }

  Result<void> perform(UpgradeStep step) {
    switch (step) {
      case UpgradeStep::switch_over:
        return hand_over();
      case UpgradeStep::enter_standby:
        return enter_standby();
      case UpgradeStep::leave_standby:
        return leave_standby();
      case UpgradeStep::request:
        return request();
    }
    return {};
  }

 private:
  Result<void> request() {
    const auto facts = gather();
    return facts ? restart_in_turn(facts->view, upgrade_request(*facts), read_view_) : facts.error();
  }

  Result<void> hand_over() {
    MysqlOptions checked = options_;
    checked.yes = false;  // it would skip the checks of the switchover
    const auto view = read_view_();
    if (!view) return view.error();
    const int code = switch_over(context_, checked, *view, read_view_);
    say(std::exchange(context_.out, ""));
    complain(std::exchange(context_.err, ""));
    return code == exit_code::ok ? Result<void>() : Error{Errc::refused, "the switchover is not complete"};
  }

  /// crmd refuses a standby that would end a service.
  Result<void> set_standby(bool on) const {
    if (crmd_)
      return run_command(
          [&](ToolContext& context) { return control::standby(context, {.node = self_, .off = !on}, {}); });
    return attributes_.set_permanent("standby", on ? "on" : "off", self_, boot_time() + tool_timeout);
  }

  /// The scripts of MariaDB's packages restart its service if that is enabled or active, and a new package may have
  /// enabled it. The cluster's server does not run now, so stopping a service cannot affect it.
  Result<void> retire_services() const {
    const OwnServer stock = check_server("");
    // A service whose configuration cannot be read might start on the cluster's data once that is corrected.
    if (stock.layout_known && mysql::real_path(stock.settings.datadir) != mysql::real_path(server_.settings.datadir))
      return {};  // it is another server
    const auto services = find_services();
    if (!services) return services.error();
    for (const OwnService& each : *services) {
      if (!each.enabled && !each.active) continue;
      if (auto done = set_at_boot(each, false); !done) return done;
      if (auto done = set_running(each, false); !done) return done;
      say(fmt::format("    {}: stopped and disabled, because the cluster starts the server\n", each.name));
    }
    return {};
  }

  Result<void> enter_standby() const {
    if (auto set = set_standby(true); !set) return set;
    const auto has_stopped = [&](const MysqlView& view) {
      return !view.says(view.self, mysql::has_server) &&
             is_absent(mysql::ServerProcess::find(server_.settings.place()));
    };
    if (auto stopped = await_cluster(names_, standby_timeout, read_view_, has_stopped); !stopped) return stopped;
    if (auto idle = control::wait_until_idle(crmd_, standby_timeout); !idle) return idle;  // the node's other resources
    return retire_services();
  }

  Result<void> leave_standby() const {
    if (auto retired = retire_services(); !retired) return retired;
    if (auto forgotten = forget_failures(names_, crmd_, self_); !forgotten) return forgotten;
    if (auto set = set_standby(false); !set) return set;
    const auto runs = [](const MysqlView& view) {
      return view.says(view.self, [](const mysql::Report& own) { return own.release.running.has_value(); });
    };
    const auto started = await_cluster(names_, standby_timeout, read_view_, runs, "start");
    // Without a primary, waiting helps only if this node can become that.
    const auto is_decided = [](const MysqlView& view) {
      return is_primary(view) || !has(holders(facts_of(view)), view.self);
    };
    if (started) return await_cluster(names_, standby_timeout, read_view_, is_decided);
    if (InterruptMark::is_set()) return started;
    return Error{started.error().code,
                 fmt::format("the server does not start ({}). Correct the cause, such as an option in my.cnf that "
                             "the new release no longer has",
                             started.error().what)};
  }

  ToolContext& context_;
  const MysqlOptions& options_;
  const ViewReader& read_view_;
  const Environment env_ = process_environment();
  const agents::Attributes attributes_{env_};
  const bool crmd_ = crmd_answers();
  SetupNames names_;
  std::string self_;
  OwnServer server_;
};

std::string request_in_words(const UpgradeFacts& facts) {
  const std::vector<std::string> unchanged = upgrade_request(facts).restarted;
  const std::string& primary = facts.view.record.primary;
  std::string text;
  for (const auto& [node, report] : facts.view.reports)
    if (!has(unchanged, node) && node != primary) text += fmt::format("restart the server on {}; ", node);
  if (is_primary(facts.view) && !has(unchanged, primary))
    text += fmt::format("switch over, which interrupts the clients for a moment; restart the server on {}; ", primary);
  return text + "upgrade any tables of an older series, which locks them; wait until the replicas have caught up";
}

std::string step_in_words(UpgradeStep step, const UpgradeFacts& facts) {
  const std::string& self = facts.view.self;
  switch (step) {
    case UpgradeStep::switch_over:
      return fmt::format("make {} the primary, which interrupts the clients for a moment", facts.view.record.in_sync);
    case UpgradeStep::enter_standby:
      return fmt::format(
          "put {} into standby: its server stops, and it cannot take over until it returns; disable the server's own "
          "service if it has this data",
          self);
    case UpgradeStep::leave_standby:
      return fmt::format("let {} run resources again, and start {} {} there", self, product_of(*facts.installed),
                         to_string(*facts.installed));
    case UpgradeStep::request:
      return request_in_words(facts);
  }
  return {};
}

}  // namespace

int mysql_upgrade(ToolContext& context, const MysqlOptions& options, const ViewReader& read_view) {
  if (::geteuid() != 0) return refuse("upgrade", {"this command needs root"});
  const auto lock = lock_setup();
  if (!lock) return refuse("upgrade", {lock.error().what});
  Upgrade upgrade(context, options, read_view);
  auto facts = upgrade.gather();
  const auto plan = facts ? plan_upgrade(*facts) : facts.error();
  if (!plan) return refuse("upgrade", {plan.error().what});
  std::vector<std::string> steps;
  for (const UpgradeStep step : plan->steps) steps.push_back(step_in_words(step, *facts));
  if (!steps.empty() && !options.yes) {
    say(fmt::format("The next steps of the upgrade of {}:\n{}", facts->view.resource, numbered(steps)));
    return end_dry_run("upgrade");
  }
  const InterruptMark mark;
  const TerminalMayGo terminal;
  Result<void> done;
  for (std::size_t i = 0; done && i < steps.size(); ++i) {
    say(fmt::format("  - {}\n", steps[i]));
    done = not_interrupted();
    if (done) done = upgrade.perform(plan->steps[i]);
  }
  if (done && !steps.empty()) facts = upgrade.gather();
  if (done && facts) {
    say(fmt::format("{}{}", steps.empty() ? "" : "\n", after_upgrade_steps(*facts, *plan)));
    return exit_code::ok;
  }
  complain(fmt::format("systole mysql upgrade: {}\nTo continue, run the same command again.\n",
                       done ? facts.error().what : done.error().what));
  return InterruptMark::is_set() ? interrupted_exit_code : exit_code::error;
}

}  // namespace systole::tools
