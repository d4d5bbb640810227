// SPDX-License-Identifier: GPL-2.0-or-later
#include "common/client/manager.hpp"
#include <fmt/format.h>
#include <sys/socket.h>
#include <unistd.h>
#include <cerrno>
#include <cstdlib>
#include <filesystem>
#include "common/base/exit_codes.hpp"
#include "common/base/handles.hpp"
#include "common/base/text.hpp"
#include "common/client/daemon_link.hpp"
#include "common/os/child.hpp"
#include "common/os/clock.hpp"
#include "common/os/subprocess.hpp"

namespace systole {
namespace {

constexpr Duration timeout = 20s;

/// Returns false only if it is certain that no crmd listens: there is no socket, or only one that a killed crmd has
/// left. After any other error, the request goes to crmd and fails with the real reason.
bool has_crmd() {
  const std::string path = SocketLink::default_run_directory() + "/crmd.sock";
  if (::access(path.c_str(), F_OK) != 0) return errno != ENOENT && errno != ENOTDIR;
  return connect_socket(Fd(::socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0)), path) != ECONNREFUSED;
}

/// Converts the exit code of a tool, a command or a reply.
Errc errc_of(int code) {
  for (const Errc each : {Errc::not_found, Errc::timeout, Errc::not_connected})
    if (exit_code_of({each, {}}) == code) return each;
  return Errc::io;
}

Result<std::string> tool_output(const std::vector<std::string>& argv, const Result<Ran>& ran) {
  if (!ran) return ran.error();
  if (ran->code == 0) return ran->out;
  return Error{errc_of(ran->code), fmt::format("'{}' exited with code {}: {}", shown(argv), ran->code,
                                               trim(ran->err.empty() ? ran->out : ran->err))};
}

/// `for_pacemaker` is the command line with the same meaning.
Result<std::string> ask(const wire::ipc::Request& request, const std::vector<std::string>& for_pacemaker) {
  if (!has_crmd()) {
    const auto ran = run_child(for_pacemaker, process_environment(), boot_time() + timeout);
    // A missing tool does not mean that the object is missing.
    if (!ran && ran.error().code == Errc::not_found) return Error{Errc::not_connected, ran.error().what};
    return tool_output(for_pacemaker, ran);
  }
  SocketLink daemon;
  daemon.set_timeout(timeout);
  const auto reply = daemon.ask(request);
  if (!reply) return reply.error();
  if (reply->exit_code == exit_code::ok) return reply->cluster ? reply->cluster->self : reply->text;
  return Error{errc_of(reply->exit_code), reply->text};
}

Result<void> change(cib::Change request, const std::vector<std::string>& for_pacemaker) {
  request.client = "systole";
  const auto done = ask(wire::ipc::ChangeCib{std::move(request)}, for_pacemaker);
  return done ? Result<void>() : done.error();
}

}  // namespace

void put_own_tools_into_path() {
  const std::string own = own_tools_folder();
  const char* const set = std::getenv("PATH");
  std::vector<std::string> folders = split(set == nullptr ? "/usr/sbin:/usr/bin:/sbin:/bin" : set, ':');
  if (own.empty()) return;
  std::erase(folders, own);
  const std::string path = join(folders, ":");
  ::setenv("PATH", (has_crmd() ? own + ":" + path : path + ":" + own).c_str(), 1);
}

Result<std::string> run_tool(const std::vector<std::string>& argv, Duration limit) {
  return tool_output(argv, run_child(argv, process_environment(), boot_time() + limit));
}

Result<std::string> query_cib(const std::string& xpath) {
  return ask(wire::ipc::QueryCib{.scope = {}, .xpath = xpath}, {"cibadmin", "--query", "--xpath", xpath});
}

Result<void> delete_from_cib(const std::string& xpath) {
  return change({.kind = cib::ChangeKind::erase, .xpath = xpath, .force = true, .all_matches = true},
                {"cibadmin", "--delete-all", "--force", "--xpath", xpath});
}

Result<void> modify_cib(const std::string& xml) {
  return change({.scope = "configuration", .xml = xml},
                {"cibadmin", "--modify", "--scope", "configuration", "--xml-text", xml});
}

Result<void> add_to_cib(const std::string& section, const std::string& xml) {
  return change({.scope = section, .xml = xml, .allow_create = true},
                {"cibadmin", "--modify", "--allow-create", "--scope", section, "--xml-text", xml});
}

Result<std::string> own_node_name() {
  const auto name = ask(wire::ipc::QueryCluster{}, {"crm_node", "-n"});
  return name ? Result<std::string>(std::string(trim(*name))) : name;
}

Result<void> run_command(const std::function<int(ToolContext& context)>& command, int code_max) {
  SocketLink daemon;
  daemon.set_timeout(timeout);
  ToolContext context;
  context.environment = own_environment;
  context.daemon = &daemon;
  const int code = command(context);
  if (code <= code_max) return {};
  return Error{errc_of(code), std::string(trim(context.err.empty() ? context.out : context.err))};
}

bool crmd_answers() {
  SocketLink daemon;
  daemon.set_timeout(timeout);
  const auto reply = daemon.ask(wire::ipc::QueryCluster{});
  return reply && reply->cluster;
}

std::string own_tools_folder() {
  namespace fs = std::filesystem;
  std::error_code ignored;
  const fs::path own = fs::read_symlink("/proc/self/exe", ignored).parent_path();
  for (const char* const way : {"../lib/systole/bin", "bin"})  // from sbin, or from lib/systole
    if (fs::exists(own / way / "crm_attribute", ignored)) return fs::canonical(own / way, ignored);
  return "";
}

}  // namespace systole
