// SPDX-License-Identifier: GPL-2.0-or-later
#include "agents/mysql/policy/event_reporter.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace systole::mysql {
namespace {

/// A problem that returns within this time is still the same one.
constexpr Duration problem_over_after = 3s;
/// A new helper may need this long to find a problem again.
constexpr Duration inherited_over_after = 30s;
constexpr Duration noticeable_wait = 500ms;

std::string in_seconds(Duration time) {
  return fmt::format("{:.1f} s", static_cast<double>(to_ms(time)) / 1000);
}

/// The sentences for the beginning and for the end of a problem.
using Sentences = std::pair<std::string, std::string>;

Sentences sentences_for(const Fault& fault) {
  switch (fault.kind) {
    case Fault::Kind::applier:
      return {"replication stopped: " + fault.text, "the replication error is gone"};
    case Fault::Kind::login:
    case Fault::Kind::awaits_join:
      return {"cannot log in to the other database: " + fault.text, "the login no longer fails"};
    case Fault::Kind::network:
    case Fault::Kind::full:
      return {"cannot connect to the other database: " + fault.text, "the connection no longer fails"};
    case Fault::Kind::disk:
    case Fault::Kind::folder:
      return {"cannot write to its disk: " + fault.text, "it can write to its disk again"};
    case Fault::Kind::manifest:
      return {"cannot read its manifest: " + fault.text, "it can read its manifest again"};
    case Fault::Kind::sample:
      return {"cannot be monitored: " + fault.text, "it can be monitored again"};
    case Fault::Kind::stalled:
    case Fault::Kind::rejoin:
    case Fault::Kind::other:
      break;
  }
  return {"cannot replicate: " + fault.text, "the obstacle to replication is gone"};
}

std::vector<Sentences> problems_in(const EventReporter::Seen& seen) {
  const ServerView& server = seen.server;
  std::vector<Sentences> all;
  if (seen.fault) all.push_back(sentences_for(*seen.fault));
  if (server.disk_nearly_full) all.emplace_back("its disk is nearly full", "the warning about disk space has ended");
  if (server.at_max_connections)
    all.emplace_back("it refuses clients, because max_connections are open", "it accepts clients again");
  if (server.locked)
    all.emplace_back("writes wait for a lock of all tables, such as that of a backup",
                     "writes no longer wait for the lock");
  if (server.blocked && server.writable)
    all.emplace_back("statements have been waiting for a table for seconds", "statements no longer wait for a table");
  if (!server.closed_ports.empty())
    all.emplace_back(fmt::format("the port for clients seems to be closed on {}", server.closed_ports),
                     "the port for clients is open again");
  if (!server.why_incomplete.empty())
    all.emplace_back("it is not a complete copy: " + server.why_incomplete, "it is a complete copy again");
  if (!server.held_up_by.empty())
    all.emplace_back(server.held_up_by + " keeps it from applying writes", "it applies writes again");
  if (server.archives == Archives::lost)
    all.emplace_back("ACKNOWLEDGED WRITES ARE LOST: the primary lacks them; see 'systole mysql archives'",
                     "the lost writes were reviewed");
  if (server.archives == Archives::unknown)
    all.emplace_back("ACKNOWLEDGED WRITES MAY BE LOST: see 'systole mysql archives'", "the possible loss was reviewed");
  if (server.archives == Archives::errant)
    all.emplace_back("writes that the primary never had were removed and saved; see 'systole mysql archives'",
                     "the removed writes were reviewed");
  const BackupReport& backups = server.checks.backups;
  if (!backups.archive_fault.empty())
    all.emplace_back("it does not archive new transactions: " + backups.archive_fault,
                     "it archives transactions again");
  if (!backups.backup_fault.empty())
    all.emplace_back("its backup has failed: " + backups.backup_fault, "its backup no longer fails");
  if (!backups.damage.empty())
    all.emplace_back("its backups have a defect: " + backups.damage, "its backups no longer have a defect");
  return all;
}

}  // namespace

EventReporter::EventReporter(Time now, const OpenProblems& inherited) {
  for (const auto& [ends, began_ms] : inherited)
    problems_[ends] = {Time{} + 1ms * std::clamp<std::int64_t>(began_ms, 0, to_ms(now.time_since_epoch())), now, true};
}

EventReporter::OpenProblems EventReporter::open_problems() const {
  OpenProblems all;
  for (const auto& [ends, problem] : problems_) all[ends] = to_ms(problem.began.time_since_epoch());
  return all;
}

std::vector<EventReporter::Event> EventReporter::step(Time now, const Seen& seen) {
  std::vector<Event> out;
  if (!seen.server.answers) return out;
  for (auto& [begins, ends] : problems_in(seen)) {
    const auto [problem, is_new] = problems_.try_emplace(std::move(ends), Problem{now, now});
    problem->second.last_seen = now;
    // An inherited one may have another cause now, or its warning may have been lost.
    if (std::exchange(problem->second.is_inherited, false) || is_new) out.push_back({std::move(begins), true});
  }
  std::erase_if(problems_, [&](const auto& each) {
    const Problem& problem = each.second;
    if (now - problem.last_seen < (problem.is_inherited ? inherited_over_after : problem_over_after)) return false;
    const std::string lasted = fmt::format(" (after {})", in_seconds(problem.last_seen - problem.began));
    out.push_back({each.first + (problem.is_inherited ? "" : lasted)});
    return true;
  });
  follow_replica(seen, out);
  return out;
}

void EventReporter::follow_replica(const Seen& seen, std::vector<Event>& out) {
  const Duration wait = seen.server.longest_wait;
  if (wait >= noticeable_wait) {
    waited_ = std::max(waited_, wait);
    return;
  }
  if (const Duration waited = std::exchange(waited_, {}); waited > Duration{})
    out.push_back(
        {fmt::format("clients could not write for {}, because commits waited for the replica", in_seconds(waited)),
         false, waited});
  if (!seen.server.writable) return in_sync_.reset();
  if (std::exchange(in_sync_, seen.in_sync) == seen.in_sync) return;
  out.push_back({seen.in_sync.empty() ? "no replica is in sync, so new writes are stored only here"
                                      : fmt::format("{} is in sync and has every acknowledged write", seen.in_sync)});
}

}  // namespace systole::mysql
