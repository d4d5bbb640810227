// SPDX-License-Identifier: GPL-2.0-or-later
// After a failed start, the manager waits for failure-timeout, or for ever. This process watches what a start depends
// on: the checks of validate-all, the server's options, and its disk. When one of them has changed for the better, it
// cleans the failure up. It does so once, so a start that fails for another reason is not repeated more often.
#include <sys/stat.h>
#include <sys/statvfs.h>

#include "agents/kit/manager.hpp"
#include "agents/mysql/helper/repair_job.hpp"
#include "agents/mysql/helper/restore_job.hpp"
#include "agents/mysql/jobs/runner.hpp"
#include "agents/mysql/server/log_stamp.hpp"
#include "agents/mysql/server/paths.hpp"
#include "agents/mysql/workers/disk_check.hpp"
#include "agents/ocf/mysql/mysql_agent.hpp"
#include "common/os/files.hpp"
#include "common/os/process.hpp"

namespace systole::mysql {
namespace {

constexpr Duration repair_checked_every = 2s, repair_awaited_for = 15min, quick_disk = 1s;
constexpr std::uint64_t room_that_helps = 64 << 20;

struct Preconditions {
  bool are_met = false;
  std::vector<std::string> options = {};
  std::tuple<dev_t, ino_t, uid_t, mode_t> datadir = {};
  std::uint64_t free_bytes = 0;
  std::optional<std::string> missing_disk = {};  // its path; "": none; nullopt: unknown

  bool improve_on(const Preconditions& before) const {
    // If another disk is still missing, the next start names it.
    if (!before.missing_disk.value_or("").empty() && missing_disk && missing_disk != before.missing_disk) return true;
    return are_met && (!before.are_met || options != before.options || datadir != before.datadir ||
                       free_bytes > 2 * before.free_bytes + room_that_helps);
  }
};

/// A check that hangs is continued at the next call, so that only one process waits for the disk.
bool can_write(std::optional<DiskCheck>& disk, const Settings& settings, const std::vector<std::string>& options) {
  if (!disk) disk.emplace(settings.datadir, unprivileged_user(settings)).add_log(binary_log_of(settings, options));
  const Time deadline = boot_time() + quick_disk;
  const auto has_ended = [&] { return disk->has_answer() && !disk->hangs(); };
  do {
    disk->step(boot_time());
  } while (!has_ended() && pause_for(10ms, deadline));
  if (!has_ended()) return false;
  const bool writes = !disk->fault();
  disk.reset();
  return writes;
}

}  // namespace

int MysqlAgent::await_repair(agents::Call& call, bool disk_hung) {
  std::optional<Preconditions> first;
  if (disk_hung) first.emplace();  // it may answer again before the first check
  std::optional<DiskCheck> disk;
  const Time end = boot_time() + repair_awaited_for;
  do {
    MysqlAgent agent;
    agents::Call check(agent.about(), call.environment(), "validate-all", boot_time());  // it has no log
    const bool is_valid = agents::run_call(agent, check) == OcfCode::ok;
    const Settings settings = settings_of(check);
    if (LocalInstance local(call, settings); settings.promotable) admit_restore(local);
    const auto missing = find_missing_disk(settings.datadir, agent.program_.options);
    Preconditions now{
        .are_met = missing && missing->path.empty() && can_write(disk, settings, agent.program_.options) && is_valid,
        .options = agent.program_.options};
    if (missing) now.missing_disk = missing->path;
    if (struct stat folder{}; now.are_met && ::stat(settings.datadir.c_str(), &folder) == 0)
      now.datadir = {folder.st_dev, folder.st_ino, folder.st_uid, folder.st_mode};
    if (struct statvfs room{}; now.are_met && ::statvfs(settings.datadir.c_str(), &room) == 0)
      now.free_bytes = std::uint64_t{room.f_bavail} * room.f_frsize;
    if (!first) first = now;
    if (!now.improve_on(*first)) continue;
    call.log().notice("the cause of the failed start may be gone: having the cluster try again");
    const Time deadline = boot_time() + 20s;
    const std::string self = agents::Attributes(call.environment()).local_node(deadline);
    if (const auto cleaned = agents::clean_up(call.environment(), call.meta().resource(), self, deadline); !cleaned)
      call.log().warning("{}", cleaned.error().what);
    break;
  } while (pause_for(repair_checked_every, end));
  return 0;
}

void MysqlAgent::start_failed(agents::Call& call) {
  if (agents::manager_of(call.environment()).empty() || !check_kernel()) return;
  Settings settings = settings_of(call);
  LocalInstance local(call, settings, program_);
  if (LocalRepairPort port(local, settings); settings.promotable) replace_if_requested(local.ports(), port);
  const auto child = local.jobs.start(Job::start_watch, settings, [hung = disk_hung_](agents::Call& own, Settings&) {
    return await_repair(own, hung);
  });
  if (!child) call.log().warning("a repair will not be noticed: {}", child.error().what);
}

}  // namespace systole::mysql
