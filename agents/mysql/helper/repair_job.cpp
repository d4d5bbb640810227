// SPDX-License-Identifier: GPL-2.0-or-later
#include "agents/mysql/helper/repair_job.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "agents/kit/manager.hpp"
#include "agents/mysql/copy/copy_stream.hpp"
#include "agents/mysql/lifecycle/upgrade.hpp"
#include "agents/mysql/server/flavor.hpp"
#include "agents/mysql/server/manifest.hpp"
#include "agents/mysql/server/replication.hpp"
#include "common/os/clock.hpp"
#include "common/os/files.hpp"

namespace systole::mysql {

namespace {

constexpr Duration step_timeout = 24h, record_timeout = 30s;

}  // namespace

Result<void> LocalRepairPort::start_job(RepairCause cause) {
  const Job job = cause == RepairCause::failed_start ? Job::replacement : Job::repair;
  const auto child = instance_.jobs.start(job, settings_, [cause](agents::Call& own, Settings& settings) {
    LocalInstance instance(own, settings);
    LocalRepairPort port(instance, settings);
    repair(instance.ports(), port, cause);
    return 0;
  });
  return child ? Result<void>() : child.error();
}

Facts LocalRepairPort::facts(const std::string& primary, Time deadline) {
  refresh_accounts(settings_, instance_.call.params());  // a new password may be the reason for this repair
  const auto host = primary.empty() ? std::string{} : instance_.cluster.address_of(primary);
  if (!host) return {{.failure = host.error()}};
  return {gather(settings_, Deadline(deadline)), {}, *host, settings_.peer_port()};
}

Result<std::string> LocalRepairPort::roll_back(const Lock&, const std::string& primary, const Progress& progress) {
  refresh_accounts(settings_, instance_.call.params());
  const auto address = instance_.cluster.server_of(primary);
  if (!address) return address.error();
  const auto outcome = flavor_of(settings_.product)
                           .rejoin(settings_, *address, {.place = instance_.cluster.archives(), .notify = progress},
                                   Deadline::in(step_timeout), instance_.call.log());
  return outcome ? Result<std::string>(outcome->needs_copy) : outcome.error();
}

CopyFacts LocalRepairPort::copy_facts() {
  return {.series = instance_.cluster.last_known().copies,
          .now_s = boot_seconds(),
          .set_aside = CopyPlaces(settings_).count_set_aside(),
          .policy = settings_.reseed,
          .is_undecided = UndecidedMark(settings_).may_be_set()};
}

Result<void> LocalRepairPort::check_room() {
  return check_room_for_copy(settings_);
}

Result<void> LocalRepairPort::fetch_copy(const std::string& donor, const Progress& progress,
                                         const std::function<void()>& begins) {
  agents::Call& call = instance_.call;
  refresh_accounts(settings_, call.params());
  const std::string self = instance_.cluster.self();
  const auto primary = instance_.cluster.server_of(donor);
  if (!primary) return primary.error();
  const auto address = instance_.cluster.address_of(self);
  if (!address) return address.error();
  if (std::string why =
          why_versions_forbid_copy(call, settings_, self, donor, settings_.peer(primary->host, primary->port));
      !why.empty())
    return Error{Errc::refused, std::move(why)};
  // A clone needs no helper on the donor, which may still run the database that a restore replaces.
  if (settings_.traits().clones)
    if (const auto serves = ask_primary(settings_, *primary, Deadline::in(settings_.sql_timeout)); !serves)
      return serves.error();
  CopySource source = source_in_cluster(call, settings_, donor, *primary, *address, progress);
  source.begins = begins;
  return reseed_.emplace(settings_, source, instance_.cluster.archives(), call.log()).fetch(Deadline::in(step_timeout));
}

Result<void> LocalRepairPort::adopt_copy(const Lock& lock, const Record& own, bool disposable) {
  // A failure here discards the copy, which may have taken hours.
  const Time end = boot_time() + record_timeout;
  auto shared = instance_.manager.record(boot_time() + tool_timeout);
  while (!shared && pause_for(1s, end)) shared = instance_.manager.record(boot_time() + tool_timeout);
  if (!shared) return shared.error();
  const Record& record = newer(*shared, own);
  const auto stored = instance_.server.stored_record(boot_time() + settings_.sql_timeout);
  // A node that stores a rewind which its database has missed marks it as incomplete.
  const auto lacks = instance_.ports().manifest.why_incomplete();
  const Record seen = last_seen_by_database(stored, lacks && lacks->empty() ? own : Record{}, record);
  const auto ready = reseed_.value().make_ready(lock, record, seen, disposable, Deadline::in(step_timeout));
  if (ready && !reseed_->warning().empty()) agents::report_event(instance_.call, reseed_->warning(), true);
  return ready;
}

}  // namespace systole::mysql
