// SPDX-License-Identifier: GPL-2.0-or-later
#include "agents/mysql/workers/profile_watch.hpp"

#include <fcntl.h>
#include <fmt/format.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/stat.h>

#include <utility>

#include "agents/mysql/policy/unproven.hpp"
#include "agents/mysql/protocol/unit_summary.hpp"
#include "agents/mysql/server/dependency_check.hpp"
#include "agents/mysql/server/flavor.hpp"
#include "agents/mysql/server/profile.hpp"
#include "agents/mysql/server/replication.hpp"
#include "agents/mysql/server/server.hpp"
#include "common/base/text.hpp"
#include "common/os/clock.hpp"
#include "common/os/files.hpp"
#include "common/wire/codec.hpp"

namespace systole::mysql {
namespace {

constexpr Duration profiles_every = 15s, difference_confirmed_after = 1s, profiles_timeout = 10s;
constexpr int failures_tolerated = 4;

struct ComparedProfiles {
  std::string differing = {}, failure = {}, dependencies = {};

  void fields(auto& archive) { archive(differing)(failure)(dependencies); }
};

Result<ComparedProfiles> compare_with_primary(LocalServer& server, const Profile& here, const Settings& settings,
                                              Deadline deadline) {
  const auto replication = server.replication(deadline);
  if (!replication) return replication.error();
  if (!*replication) return Error{Errc::not_connected, "this server follows no primary"};
  auto primary =
      sql::Connection::open(settings.peer((*replication)->host, (*replication)->port), settings.replication, deadline);
  const auto dialect = primary ? dialect_of(*primary, deadline) : primary.error();
  if (!dialect) return dialect.error();
  // Each series has other defaults, and the status already asks to complete the upgrade.
  if (dialect->version().series() != server.dialect().version().series()) return ComparedProfiles{};
  const auto there = read_profile(checked_server(*primary, *dialect, deadline));
  if (!there) return there.error();
  std::string paths;  // see ProfileWatch::hear()
  for (const auto& [name, path] : files_in(*there)) paths += name + path;
  ComparedProfiles outcome{.dependencies = std::to_string(text_fingerprint(paths))};
  for (const Finding& each : compare_profiles(here, *there, ""))
    if (each.severity == Severity::serious) outcome.differing = words_for_report(named(each.subjects));
  return outcome;
}

/// The server's unit may have given it further groups.
Result<void> take_rights_of_server(const Settings& settings, pid_t pid) {
  auto user = unprivileged_user(settings);
  if (!user) return {};
  const auto status = read_file(fmt::format("/proc/{}/status", pid));
  if (!status) return status.error();
  for (const char* const line : {"\nGid:", "\nGroups:"})
    for (const std::string& word : words(without_controls(between(*status, line, "\n").value_or(""))))
      user->groups.push_back(parse_int<gid_t>(word).value_or(user->group));
  if (!become_user(*user)) return errno_error("changing to the user " + settings.user);
  ::prctl(PR_SET_PDEATHSIG, SIGKILL);  // the change has cancelled it
  return {};
}

Result<ComparedProfiles> examine_server(const Settings& settings, const ServerView& seen, Deadline deadline) {
  auto server = LocalServer::connect(settings, deadline, false);
  if (!server) return server.error();
  if (const auto removed = flavor_of(*server).remove_foreign_positions(*server, deadline); !removed)
    return removed.error();
  const CheckedServer checked = checked_server(*server, settings, deadline);
  const auto here = read_profile(checked);
  if (!here) return here.error();
  auto outcome = seen.writable ? ComparedProfiles{} : compare_with_primary(*server, *here, settings, deadline);
  if (!outcome) return outcome;
  const auto channels = seen.writable ? server->channels(deadline) : std::vector<Replication>();
  if (!channels) return channels.error();
  const auto pid = static_cast<pid_t>(seen.pid);
  const auto needs = read_needs(checked, *here, settings, pid, parse_summary(seen.checks.unit)["$LD_PRELOAD"]);
  const auto confined = needs ? take_rights_of_server(settings, pid) : needs.error();
  auto dependencies = confined ? examine_needs(*needs) : confined.error();
  if (!dependencies) return dependencies.error();
  if (!channels->empty())
    (*dependencies)[outside_replication] = {join(channel_removal(*server, channels->front().name), "; ")};
  outcome->dependencies += dependencies_text(*dependencies);
  return outcome;
}

/// Takes a path on each line. The answer changes whenever one of the files does.
std::string times_of_files(const std::string& paths) {
  std::string times;
  for (const std::string& path : split(paths, '\n')) {
    struct statx file {};
    ::statx(AT_FDCWD, path.c_str(), 0, STATX_CTIME, &file);  // a failure is a sign, too
    times += fmt::format(" {}.{}", file.stx_ctime.tv_sec, file.stx_ctime.tv_nsec);
  }
  return std::to_string(text_fingerprint(times));
}

}  // namespace

void ProfileWatch::step(ServerView& seen) {
  if (const auto answer = worker_.answer()) collect(*answer);
  if (!worker_.is_busy() && (seen.writable ? seen.answers && has_signs_of_change(static_cast<pid_t>(seen.pid))
                                           : seen.streams && boot_time() >= next_))
    worker_.run([this, seen] {
      const auto outcome = examine_server(settings_, seen, Deadline::in(profiles_timeout));
      return wire::encode(outcome ? *outcome : ComparedProfiles{.failure = outcome.error().what});
    });
  if (!seen.writable) seen.checks.other_settings = confirmed_;
  seen.checks.dependencies = dependencies_;
  if (failures_ > failures_tolerated && seen.checks.unchecked.empty()) seen.checks.unchecked = failure_;
}

void ProfileWatch::hear(const std::map<std::string, Report>& reports) {
  std::string all;
  for (const auto& [node, report] : reports)
    if (report.kind == Report::Kind::replica) all += report.checks.dependencies;
  if (!all.empty() && std::exchange(heard_, all) != all) has_news_ = true;
}

bool ProfileWatch::has_signs_of_change(pid_t server) {
  const auto times = file_times_.answer();
  if (!times) {
    if (boot_time() < next_ && (!has_news_ || file_times_.is_busy())) return false;
    next_ = boot_time() + profiles_every;
    std::string paths;
    for (const auto& [name, each] : parse_dependencies(dependencies_))
      if (!each.path.empty()) paths += each.path + "\n";
    if (file_times_.is_busy())
      note_failure("the file system hangs for one of " + paths);
    else if (!paths.empty())
      file_times_.ask(paths, [this, server](const std::string& question) {
        return take_rights_of_server(settings_, server) ? times_of_files(question) : "";
      });
    if (file_times_.is_busy()) return false;
  }
  has_news_ = false;
  if (times && (!*times || (*times)->empty())) return true;
  // Nothing shows that a statement has created an unreplicated object, so each new minute counts as a sign.
  const std::string signs =
      fmt::format("{} {} {}", heard_, times ? **times : "", boot_time().time_since_epoch() / 1min);
  return std::exchange(signs_, signs) != signs || dependencies_.empty() || failures_ > 0;
}

void ProfileWatch::note_failure(const std::string& why) {
  ++failures_;
  failure_ = words_for_report(could_not_check(Check::settings, why).text);
}

/// An administrator changes two servers one after the other, and the agent raises max_connections for a moment.
void ProfileWatch::collect(const Result<std::string>& answer) {
  const auto outcome = wire::decode<ComparedProfiles>(answer ? *answer : "")
                           .value_or(ComparedProfiles{.failure = "its process has failed"});
  next_ = boot_time() + profiles_every;
  if (!outcome.failure.empty()) return note_failure(outcome.failure);
  failures_ = 0;
  dependencies_ = outcome.dependencies;
  if (std::exchange(found_, outcome.differing).empty() && !found_.empty())
    next_ = boot_time() + difference_confirmed_after;
  else
    confirmed_ = found_;
}

}  // namespace systole::mysql
