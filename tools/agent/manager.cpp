// SPDX-License-Identifier: GPL-2.0-or-later
// See manager.hpp.
#include "tools/agent/manager.hpp"

#include <fmt/format.h>
#include <unistd.h>

#include <cstdlib>

#include "agents/kit/agent.hpp"
#include "agents/kit/process.hpp"
#include "common/base/exit_codes.hpp"
#include "common/base/text.hpp"
#include "common/clock/clock.hpp"
#include "tools/agent/verbs.hpp"
#include "tools/child/child.hpp"
#include "tools/commands.hpp"
#include "tools/daemon_link.hpp"

namespace systole::tools {
namespace {

constexpr Duration patience = 20s;

}  // namespace

void put_own_tools_into_path() {
  const std::string own = own_tools_folder();
  const char* const set = std::getenv("PATH");
  std::vector<std::string> folders = split(set == nullptr ? "/usr/sbin:/usr/bin:/sbin:/bin" : set, ':');
  if (own.empty()) return;
  std::erase(folders, own);
  const std::string path = join(folders, ":");
  const bool crmd = ::access((SocketLink::default_run_directory() + "/crmd.sock").c_str(), F_OK) == 0;
  ::setenv("PATH", (crmd ? own + ":" + path : path + ":" + own).c_str(), 1);
}

Result<std::string> run_tool(const std::vector<std::string>& argv, Duration limit) {
  const auto ran = run_child(argv, agents::process_environment(), boot_time() + limit);
  if (!ran) return ran.error();
  if (ran->code == 0) return ran->out;
  return Error{ran->code == exit_code::no_such ? Errc::not_found : Errc::io,
               fmt::format("'{}' exited with code {}: {}", agents::shown(argv), ran->code,
                           trim(ran->err.empty() ? ran->out : ran->err))};
}

Result<void> add_to_cib(const std::string& section, const std::string& xml) {
  const auto done = run_tool({"cibadmin", "--modify", "--allow-create", "--scope", section, "--xml-text", xml});
  return done ? Result<void>() : done.error();
}

Result<void> run_command(const std::function<int(ToolContext& here)>& command, int code_max) {
  SocketLink daemon;
  daemon.set_patience(patience);
  ToolContext here;
  here.environment = own_environment;
  here.daemon = &daemon;
  const int code = command(here);
  if (code <= code_max) return {};
  return Error{code == exit_code::no_such ? Errc::not_found : Errc::io,
               std::string(trim(here.err.empty() ? here.out : here.err))};
}

Result<void> wait_until_idle(bool crmd, Duration limit) {
  constexpr int out_of_service = 2;  // the exit code if the cluster is idle, but a resource does not run
  const auto pause = [](Duration duration) { agents::pause_for(duration, boot_time() + duration); };
  if (crmd) return run_command([&](ToolContext& here) { return wait_until_ready(here, limit, pause); }, out_of_service);
  const std::string seconds = std::to_string(to_ms(limit) / 1000);
  const auto waited = run_tool({"crm_resource", "--wait", "--timeout", seconds + "s"}, limit + patience);
  return waited ? Result<void>() : waited.error();
}

bool crmd_answers() {
  SocketLink daemon;
  daemon.set_patience(patience);
  const auto reply = daemon.ask(wire::ipc::QueryCluster{});
  return reply && reply->cluster;
}

}  // namespace systole::tools
