// SPDX-License-Identifier: GPL-2.0-or-later
#include "agents/mysql/jobs/runner.hpp"

#include <fmt/format.h>
#include <linux/capability.h>
#include <unistd.h>

#include <sys/wait.h>
#include <cerrno>
#include <vector>

#include "agents/kit/resident.hpp"
#include "agents/mysql/server/owner.hpp"
#include "common/os/capabilities.hpp"
#include "common/os/files.hpp"

namespace systole::mysql {

namespace {

void drop_capabilities(agents::Call& call, const Settings& settings) {
  // Jobs end the server, use its files and run its tools as its user, and make the directory for a copy.
  std::vector<int> kept{CAP_KILL,   CAP_SETUID, CAP_SETGID,       CAP_CHOWN,
                        CAP_FOWNER, CAP_FSETID, CAP_DAC_OVERRIDE, CAP_DAC_READ_SEARCH};
  kept.push_back(CAP_SYS_PTRACE);        // to recognize its process, and to end the connection of a receiver that hangs
  kept.push_back(CAP_NET_BIND_SERVICE);  // for the proxy; and copy_port may be any port
  if (settings.traits().has_extra_port) kept.push_back(CAP_NET_ADMIN);  // see port_filter.hpp
  if (labels_need_admin(settings.datadir)) kept.push_back(CAP_SYS_ADMIN);
  if (const auto dropped = keep_capabilities(kept, true); !dropped) call.log().warning("{}", dropped.error().what);
}

/// Collects the jobs that this process has started and that have exited, and remembers `child` unless it is 0.
void reap(pid_t child = 0) {
  static std::vector<pid_t> children;
  std::erase_if(children, [](pid_t each) { return ::waitpid(each, nullptr, WNOHANG) != 0; });
  if (child != 0) children.push_back(child);
}

Result<void> provide_folder(const std::string& folder) {
  return is_folder(folder) ? Result<void>() : make_folder(folder);
}

}  // namespace

void change_state(agents::Call& call, const std::function<void(State&)>& change) {
  if (const auto changed = state_file(call).change(change); !changed) call.log().warning("{}", changed.error().what);
}

std::string JobRunner::pid_file(Job job) const {
  return state_file(call_).beside(fmt::format("{}.pid", spec_of(job).name));
}

Result<ProcessId> JobRunner::start(Job job, const Settings& settings, const Work& work) const {
  if (const auto made = provide_folder(call_.paths().state); !made) return made.error();
  if (const auto killed = kill(job); !killed) return killed.error();
  const JobSpec& spec = spec_of(job);
  const auto child = agents::launch_resident(call_, std::string(spec.name), pid_file(job),
                                             [&spec, copy = settings, work](agents::Call& own) mutable {
                                               if (!spec.keeps_capabilities) drop_capabilities(own, copy);
                                               return work(own, copy);
                                             });
  if (child) reap(child->pid);
  return child;
}

Result<void> JobRunner::kill(Job job) const {
  return end_background(pid_file(job));
}

Result<void> JobRunner::forget(Job job) const {
  return remove_file(pid_file(job));
}

Result<JobStatus> JobRunner::status(Job job) const {
  reap();
  const auto text = read_file(pid_file(job));
  if (!text) return text.error().code == Errc::not_found ? Result<JobStatus>(JobStatus{}) : text.error();
  const auto process = parse_process_id(*text);
  using enum JobStatus::Kind;
  if (!process || !is_alive(*process)) return JobStatus{.kind = exited};
  return JobStatus{.kind = is_suspended(*process) ? frozen : runs, .pid = process->pid};
}

bool JobRunner::may_be_alive(Job job) const {
  return agents::may_be_running(pid_file(job));
}

bool JobRunner::has_other_manager(Job job) const {
  return agents::has_other_manager(call_, pid_file(job));
}

Result<Lock> JobRunner::try_lock() const {
  return state_file(call_).lock_instance();
}

}  // namespace systole::mysql
