// SPDX-License-Identifier: GPL-2.0-or-later
// systole-pacemaker-ipc lets Pacemaker's own tools, crmsh and pcs control a cluster of crmd. It speaks the protocol
// that Pacemaker's daemons speak on one machine, and passes the requests on to crmd. It needs no rights but those of
// user hacluster. If it ends, only these tools stop working.
#include <fmt/format.h>

#include <CLI/CLI.hpp>
#include <boost/asio/signal_set.hpp>
#include <csignal>

#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>
#include <cstdio>
#include <fstream>
#include <sstream>
#include <string>
#include "common/base/exit_codes.hpp"
#include "common/base/time.hpp"
#include "common/log/log.hpp"
#include "compat/pacemaker/server/qb_server.hpp"
#include "crmd/io/service_manager.hpp"

namespace systole::pacemaker {
namespace {

constexpr Duration conf_check_interval = 2s;
constexpr std::string_view notice =
    "# A copy of {}, which Systole keeps for pcs and crmsh.\n"
    "# Changes here are lost. Edit the original, and run 'systole reload'.\n";

/// Keeps a copy of cluster.conf where pcs and crmsh look for corosync.conf, whose syntax it has. They read the names of
/// the nodes there. It is a copy, so that `pcs` cannot change the cluster's own file.
class ShownConf {
 public:
  ShownConf(boost::asio::io_context& context, std::string from, std::string to, Log& log)
      : next_check_(context), from_(std::move(from)), to_(std::move(to)), log_(log) {}

  /// Copies the file now, and later whenever it has changed.
  void keep() {
    std::ostringstream text;
    text << std::ifstream(from_).rdbuf();
    if (!text.view().empty() && text.view() != copied_) {
      copied_ = text.str();
      const std::string fresh = to_ + ".new";
      std::ofstream out(fresh);
      out << fmt::format(notice, from_) << copied_;
      out.close();
      if (!out || std::rename(fresh.c_str(), to_.c_str()) != 0) log_.warning("cannot write '{}'", to_);
    }
    next_check_.expires_after(conf_check_interval);
    next_check_.async_wait([this](const boost::system::error_code& stopped) {
      if (!stopped) keep();
    });
  }

 private:
  boost::asio::steady_timer next_check_;
  const std::string from_, to_;
  Log& log_;
  std::string copied_;
};

}  // namespace
}  // namespace systole::pacemaker

int main(int argc, char** argv) {
  using namespace systole;
  std::string run_directory = "/run/systole", conf = "/etc/systole/cluster.conf", shown_conf;
  CLI::App app("systole-pacemaker-ipc: lets Pacemaker's tools control a cluster of Systole", "systole-pacemaker-ipc");
  app.set_version_flag("--version", std::string("systole-pacemaker-ipc ") + SYSTOLE_VERSION);
  app.add_option("--run-dir", run_directory, "directory of crmd's socket")
      ->envname("SYSTOLE_RUNDIR")
      ->capture_default_str();
  app.add_option("--config", conf, "the cluster's configuration file")->capture_default_str();
  app.add_option("--show-config", shown_conf, "keep a copy of that file here, for programs that read corosync.conf");
  try {
    app.parse(argc, argv);
  } catch (const CLI::ParseError& problem) {
    return app.exit(problem) == 0 ? exit_code::ok : exit_code::usage;
  }
  Log log;
  log.add(make_stderr_sink("systole-pacemaker-ipc"));
  boost::asio::io_context context;
  pacemaker::QbServer server(context, run_directory + "/crmd.sock", log);
  if (const auto opened = server.open(io::KeptSockets::from_environment()); !opened) {
    log.error("{}", opened.error().what);
    return exit_code_of(opened.error());
  }
  boost::asio::signal_set signals(context, SIGTERM, SIGINT);
  signals.async_wait([&](const boost::system::error_code&, int) { context.stop(); });
  pacemaker::ShownConf shown(context, conf, shown_conf, log);
  if (!shown_conf.empty()) shown.keep();
  io::notify_service_manager("READY=1");
  context.run();
  return exit_code::ok;
}
