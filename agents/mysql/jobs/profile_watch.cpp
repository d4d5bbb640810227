// SPDX-License-Identifier: GPL-2.0-or-later
#include "agents/mysql/jobs/profile_watch.hpp"

#include <utility>

#include "agents/mysql/server/profile.hpp"
#include "agents/mysql/server/server.hpp"
#include "common/os/clock.hpp"
#include "common/wire/codec.hpp"

namespace systole::mysql {
namespace {

constexpr Duration profiles_every = 15s, difference_confirmed_after = 1s, profiles_timeout = 10s;
constexpr int failures_tolerated = 4;

struct ComparedProfiles {
  std::string differing = {}, failure = {};

  void fields(auto& archive) { archive(differing)(failure); }
};

Result<std::string> differences_from_primary(const Settings& settings, Deadline deadline) {
  auto server = LocalServer::connect(settings, deadline, false);
  if (!server) return server.error();
  const auto replication = server->replication(deadline);
  if (!replication) return replication.error();
  if (!*replication) return Error{Errc::not_connected, "this server follows no primary"};
  auto primary =
      sql::Connection::open(settings.peer((*replication)->host, (*replication)->port), settings.replication, deadline);
  const auto dialect = primary ? dialect_of(*primary, deadline) : primary.error();
  if (!dialect) return dialect.error();
  // Each series has other defaults, and the status already asks to complete the upgrade.
  if (dialect->version().series() != server->dialect().version().series()) return std::string{};
  const auto there = read_profile(checked_server(*primary, *dialect, deadline));
  const auto here = there ? read_profile(checked_server(*server, settings, deadline)) : there;
  if (!here) return here.error();
  for (const Finding& each : compare_profiles(*here, *there, ""))
    if (each.severity == Severity::serious) return words_for_report(named(each.subjects));
  return std::string{};
}

}  // namespace

void ProfileWatch::step(SeenServer& seen) {
  if (const auto answer = worker_.answer()) collect(*answer);
  if (seen.writable) return;
  if (seen.streams && !worker_.is_busy() && boot_time() >= next_)
    worker_.run([this] {
      const auto names = differences_from_primary(settings_, Deadline::in(profiles_timeout));
      return wire::encode(names ? ComparedProfiles{.differing = *names}
                                : ComparedProfiles{.failure = names.error().what});
    });
  seen.checks.other_settings = confirmed_;
  if (failures_ > failures_tolerated && seen.checks.unchecked.empty()) seen.checks.unchecked = failure_;
}

/// An administrator changes two servers one after the other, and the agent raises max_connections for a moment.
void ProfileWatch::collect(const Result<std::string>& answer) {
  const auto outcome = wire::decode<ComparedProfiles>(answer ? *answer : "")
                           .value_or(ComparedProfiles{.failure = "its process has failed"});
  next_ = boot_time() + profiles_every;
  failures_ = outcome.failure.empty() ? 0 : failures_ + 1;
  if (failures_ > 0)
    failure_ = words_for_report(could_not_check(Check::settings, outcome.failure).text);
  else if (std::exchange(found_, outcome.differing).empty() && !found_.empty())
    next_ = boot_time() + difference_confirmed_after;
  else
    confirmed_ = found_;
}

}  // namespace systole::mysql
