// SPDX-License-Identifier: GPL-2.0-or-later
// systole-migrate, which `systole import` and `systole grow` run. The same executable has Heartbeat's commands.
#include <CLI/CLI.hpp>
#include <array>

#include "common/client/daemon_link.hpp"
#include "common/multicall/multicall.hpp"
#include "compat/heartbeat/commands.hpp"
#include "compat/pacemaker/grow/grow.hpp"
#include "tools/help/command_line.hpp"
#include "tools/migrate/import.hpp"

namespace {

using namespace systole;
using namespace systole::tools;

void describe_import(CLI::App& app, ImportOptions& options) {
  auto* const import = app.add_subcommand("import", "convert a Heartbeat configuration to Systole");
  import->add_option("folder", options.folder, "where ha.cf and haresources are")->capture_default_str();
  import
      ->add_option("--address", options.addresses,
                   "NODE=ADDRESS: the address of a node, if it is not in the files (several links: separate by commas)")
      ->allow_extra_args(false);
  import->add_option("--deadtime", options.deadtime_ms,
                     "milliseconds after which a silent node is lost (default: as in ha.cf)");
  import->add_flag("--without-fencing", options.without_fencing,
                   "fail over without fencing, although the files have stonith or shared storage");
  import->add_flag("--yes", options.yes, "do it; otherwise the command only says what it would do");
  import->add_option("--config", options.paths.config, "the cluster's configuration")->capture_default_str();
}

void describe_grow(CLI::App& app, GrowOptions& options) {
  auto* const grow = app.add_subcommand(
      "grow", "move the running cluster to Pacemaker, or back to Systole, without stopping a resource");
  grow->add_option("--to", options.to, "the cluster manager that takes over")
      ->required()
      ->check(CLI::IsMember({"pacemaker", "systole"}));
  grow->add_option("--package", options.package,
                   "for --to systole: the file of the package systole (default: apt-get finds the package)")
      ->check(CLI::ExistingFile);
  grow->add_flag("--yes", options.yes, "do it; otherwise the command only says what it would do");
}

int run_migration(int argc, char** argv) {
  CLI::App app("move a cluster from or to another manager", "systole");
  ImportOptions importing;
  GrowOptions growing;
  app.require_subcommand(1);
  describe_import(app, importing);
  describe_grow(app, growing);
  if (const auto code = parse_command_line(app, expanded_arguments(argc, argv))) return *code;
  const Console console = own_console();
  if (const auto live = check_no_sandbox(); !live) return documented_exit_code(fail(console, live.error()));
  SocketLink daemon;
  ToolContext context;
  context.daemon = &daemon;
  const int code = app.got_subcommand("grow") ? grow(console, growing) : import_heartbeat(context, importing);
  console.out(context.out);
  console.err(context.err);
  return documented_exit_code(code);
}

}  // namespace

int main(int argc, char** argv) {
  constexpr std::array<Applet, 5> applets{{{"systole-migrate", run_migration},
                                           {"cl_status", run_as<cl_status>},
                                           {"hb_standby", run_as<hb_standby>},
                                           {"hb_takeover", run_as<hb_takeover>},
                                           {"ha_log", run_as<ha_log>}}};
  return run_applet(applets, argc, argv);
}
