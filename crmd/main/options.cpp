// SPDX-License-Identifier: GPL-2.0-or-later
// See options.hpp.
#include "crmd/main/options.hpp"

#include <fmt/format.h>

#include <CLI/CLI.hpp>
#include <cstdio>
#include <filesystem>

#include "common/base/exit_codes.hpp"

namespace systole {

std::optional<Options> read_options(int argc, char** argv, int* exit_code) {
  Options options;
  CLI::App app(
      "crmd: the daemon of a Systole cluster. Runs in the foreground until SIGTERM, then leaves the cluster in an "
      "orderly way.",
      "crmd");
  app.set_version_flag("--version", std::string("crmd ") + SYSTOLE_VERSION);
  app.add_option("--config", options.config, "configuration file of the cluster")->capture_default_str();
  app.add_option("--node", options.node, "name of this node (default: by host name, then by address)");
  app.add_option("--state-dir", options.state_directory, "where the CIB and the vote are stored")
      ->capture_default_str();
  app.add_option("--run-dir", options.run_directory, "directory of the socket and the pid file")
      ->envname("SYSTOLE_RUNDIR")
      ->capture_default_str();
  app.add_option("--ocf-root", options.ocf_root, "directory whose subdirectory resource.d contains the OCF agents")
      ->envname("OCF_ROOT")
      ->capture_default_str();
  app.add_option("--first-cib", options.first_cib,
                 "initial CIB, used only if none is stored yet (default: first-cib.xml beside the configuration file, "
                 "if it exists)");
  app.add_flag("--foreground", options.foreground,
               "ignored, because crmd always stays in the foreground; accepted for compatibility");
  app.add_flag("--witness", options.witness,
               "start only if the configuration says 'witness: yes' for this node, which then votes and stores the CIB "
               "but runs no resources");
  app.add_flag("--check", options.check, "check the configuration, print a summary, and exit");
  app.add_flag("--accept-loss", options.accept_loss,
               "after damage to the state directory, or its loss: let this node vote and lead with the newest "
               "configuration that is "
               "left, even if newer changes are lost, and exit. Use this only if no undamaged node can be started");
  app.footer(
      "Exit codes: 0 success, 64 usage, 65 invalid CIB, 66 file missing, 69 port or address unavailable,\n74 directory "
      "unusable, 77 key file or privileges, 78 cluster.conf, 108 already running.");
  try {
    app.parse(argc, argv);
  } catch (const CLI::ParseError& problem) {
    *exit_code = app.exit(problem) == 0 ? exit_code::ok : exit_code::usage;
    return {};
  }
  std::error_code code;
  const auto program = std::filesystem::read_symlink("/proc/self/exe", code);
  options.command_line.push_back(code ? std::string(argv[0]) : program.string());
  options.command_line.insert(options.command_line.end(), argv + 1, argv + argc);
  return options;
}

}  // namespace systole
