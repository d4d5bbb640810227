// SPDX-License-Identifier: GPL-2.0-or-later
#include "agents/kit/resident.hpp"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <array>

#include "agents/kit/logging.hpp"
#include "agents/kit/manager.hpp"
#include "common/base/handles.hpp"
#include "common/base/text.hpp"
#include "common/os/files.hpp"

namespace systole::agents {

namespace {

/// Reports whether a variable describes a single action. All other CRM_meta_* variables describe the resource.
bool belongs_to_action(std::string_view name) {
  constexpr std::string_view meta = "OCF_RESKEY_CRM_meta_";
  constexpr std::array<std::string_view, 7> of_action{"timeout",   "interval",   "name",        "start_delay",
                                                      "op_digest", "op_no_wait", "op_target_rc"};
  if (name == "OCF_CHECK_LEVEL" || name == "SYSTOLE_MODE") return true;  // the cluster's mode can change
  if (!name.starts_with(meta)) return false;
  name.remove_prefix(meta.size());
  return name.starts_with("notify_") || std::ranges::find(of_action, name) != of_action.end();
}

/// Detaches the child from the manager's pipes and process group, and from settings of an administrator's shell.
void detach() {
  ::setsid();
  static_cast<void>(::chdir("/") == 0);
  ::umask(022);
  ::setpriority(PRIO_PROCESS, 0, 0);
  const int null = ::open("/dev/null", O_RDWR);
  for (const int fd : {STDIN_FILENO, STDOUT_FILENO, STDERR_FILENO}) ::dup2(null, fd);
  ::syscall(SYS_close_range, 3U, ~0U, 0);
}

int work_in(const Call& starter, const std::string& task, const std::function<int(Call&)>& work) {
  Environment env = starter.environment();
  std::erase_if(env, [](const auto& entry) { return belongs_to_action(entry.first); });
  Call own = Call::without_end(starter.about(), env, task);
  open_log(own.log(), env, starter.agent_name(), {.stderr_is_terminal = false});
  return work(own);
}

}  // namespace

bool has_other_manager(const Call& call, const std::string& pid_file) {
  const std::string_view manager = manager_of(call.environment());
  const auto text = read_file(pid_file);
  if (manager.empty() || !text) return false;  // the agent is run by hand
  const auto parts = words(*text);
  return parts.size() < 3 || parts[2] != manager;
}

bool may_be_running(const std::string& pid_file) {
  const auto text = read_file(pid_file);
  if (!text) return text.error().code != Errc::not_found;
  const auto process = parse_process_id(*text);
  return process && is_alive(*process);
}

Result<ProcessId> launch_resident(const Call& starter, const std::string& task, const std::string& pid_file,
                                  const std::function<int(Call&)>& work) {
  std::array<int, 2> ends{};  // the child waits until its pid file exists, so that stop always finds it
  if (::pipe2(ends.data(), O_CLOEXEC) != 0) return errno_error("create a pipe");
  const Fd reader(ends[0]);
  Fd writer(ends[1]);
  const pid_t pid = ::fork();
  if (pid < 0) return errno_error("fork a background process");
  if (pid == 0) {
    writer.reset();
    char go = 0;
    const bool may = ::read(reader.get(), &go, 1) == 1;
    detach();
    ::_exit(may ? work_in(starter, task, work) : 0);
  }
  const auto child = identify(pid);
  const std::string_view manager = manager_of(starter.environment());
  const Result<void> written =
      child ? write_file(pid_file, fmt::format("{}{}{}\n", trim(to_text(*child)), manager.empty() ? "" : " ", manager))
            : errno_error(fmt::format("read /proc/{}/stat", pid));
  if (!written) return written.error();  // closing the pipe makes the child exit
  if (::write(writer.get(), "g", 1) != 1) return errno_error("let the background process begin");
  return *child;
}

}  // namespace systole::agents
