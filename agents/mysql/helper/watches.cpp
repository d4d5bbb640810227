// SPDX-License-Identifier: GPL-2.0-or-later
#include "agents/mysql/helper/watches.hpp"

#include <fmt/format.h>
#include <sys/stat.h>

#include <algorithm>
#include <utility>

#include "agents/kit/manager.hpp"
#include "agents/mysql/copy/copy_stream.hpp"
#include "agents/mysql/lifecycle/server_tls.hpp"
#include "agents/mysql/lifecycle/upgrade.hpp"
#include "agents/mysql/protocol/exit_reasons.hpp"
#include "agents/mysql/server/account.hpp"
#include "agents/mysql/server/account_change.hpp"
#include "agents/mysql/server/credentials.hpp"
#include "agents/mysql/server/log_place.hpp"
#include "agents/mysql/server/manifest.hpp"
#include "agents/mysql/server/replication.hpp"
#include "agents/mysql/server/unsafe_settings.hpp"
#include "agents/mysql/workers/preflight.hpp"
#include "common/base/text.hpp"
#include "common/net/local_network.hpp"
#include "common/os/files.hpp"
#include "common/os/staged_files.hpp"

namespace systole::mysql {

void HelperLog::say(Level level, const std::string& text) {
  call_.log().line(level, text);
  if (level == Level::error) state.complaint = text;
}

void HelperLog::report_undone(const std::string& text) {
  say(Level::warning, text);
  agents::report_event(call_, text, true);
  state.undone = fmt::format("{}: {}", local_timestamp(), text);
}

void HelperLog::store(const SyncCoordinator& sync) {
  state.durability = sync.promotion_facts().durability;
  if (state.state != sync.state()) state.complaint.clear();
  if (state.state != sync.state() || state.record != sync.record() || state.since.empty())
    state.since = local_timestamp();
  state.state = sync.state();
  state.record = sync.record();
  if (reread_.is_due())  // the file may have been removed or damaged
    if (const auto found = state_file(call_).read()) {
      stored_ = found->helper;
      comparison_ = found->comparison;
    }
  if (stored_ != state && state_file(call_).change([&](State& all) { all.helper = state; })) stored_ = state;
}

void NodeReaders::check(std::vector<Reader>& readers, const std::vector<std::string>& members,
                        const std::string& in_sync) {
  std::vector<std::string> nodes = members;
  if (!in_sync.empty() && !has(nodes, in_sync)) nodes.push_back(in_sync);
  if (lookup_.is_due()) outsiders_.clear();  // a lookup may have failed
  std::erase_if(outsiders_, [&](const auto& each) {
    return each.second < nodes.size() || std::ranges::count(readers, each.first, &Reader::id) == 0;
  });
  for (Reader& reader : readers) {
    if (!reader.from_node || has(hosts_, reader.host)) continue;
    reader.from_node = !outsiders_.contains(reader.id) && is_node(reader.host, nodes);
    if (reader.from_node)
      hosts_.push_back(reader.host);
    else
      outsiders_.try_emplace(reader.id, nodes.size());
  }
}

/// Both the server and the cluster may know a machine by a name or by an address.
bool NodeReaders::is_node(const std::string& host, std::vector<std::string> nodes) {
  constexpr Duration resolver_timeout = 500ms;
  std::erase(nodes, cluster_.self());
  const auto addresses = sql::resolve(host, Deadline::in(resolver_timeout));
  return addresses && std::ranges::any_of(nodes, [&](const std::string& node) {
           const auto address = cluster_.address_of(node);
           const auto known = sql::resolve(address ? *address : node, Deadline::in(resolver_timeout));
           return known && std::ranges::find_first_of(*known, *addresses) != known->end();
         });
}

bool ServerGuard::close_if_opened(const ServerView& seen) {
  const Record& record = sync_.record();
  const bool suspicious = seen.answers && seen.writable && !seen.source_on;
  if (!suspicious || !record.exists() || record.primary == instance_.cluster.self()) return false;
  const auto closed = sampler_.close_opened(instance_.settings.ack_timeout);
  if (!closed) log_.say(Level::warning, "a writable replica cannot be made read-only: " + closed.error().what);
  if (!closed || !*closed) return false;
  log_.report_undone(std::string(opened_replica_closed));
  return true;
}

void ServerGuard::restore_server(const ServerView& seen) {
  if (sampler_.changes().empty())
    were_settings_right_ = true;
  else if (const auto lock = lock_for("restore its settings"))  // a repair changes some of them on purpose
    restore_settings(*lock);
  // While commits wait, the helper would wait with them.
  if (seen.longest_wait >= 100ms || !logs_.is_due()) return;
  reopen_rotated_logs();
  if (seen.writable && record_.is_due()) restore_record();
  // A log must be missing twice, because the server may just have purged it.
  const auto before = std::exchange(deleted_logs_, sampler_.deleted_logs());
  if (!deleted_logs_) is_deletion_reported_ = false;
  if (!deleted_logs_ || deleted_logs_ != before) return;
  if (const auto lock = lock_for("forget a deleted binary log")) forget_deleted_logs(*lock);
}

/// A dump of all databases brings the row of another time or cluster. Backups and starts would take this database for
/// another one. A missing table ends the archive. But a load may be about to fill an empty one.
void ServerGuard::restore_record() {
  constexpr Duration without_table_max = 3s, without_row_max = 1h;
  const Time missing_since = std::exchange(record_missing_since_, never);
  const auto is_outdated = [&](const Record& own) {
    const Deadline deadline = Deadline::in(instance_.settings.ack_timeout / 2);
    const auto server = sampler_.spare(deadline);
    if (!server) return false;
    const auto own_state = (*server)->variables(deadline);
    if (!own_state || own_state->read_only) return false;
    const auto row = (*server)->ask("SELECT record FROM systole.record WHERE id = 1", deadline);
    if (!row && !row.error().is_missing_table()) return false;
    if (!row || row->rows.empty()) {
      record_missing_since_ = std::min(missing_since, boot_time());
      return boot_time() - record_missing_since_ >= (row ? without_row_max : without_table_max);
    }
    const Record stored = parse_record(row->value()).value_or(Record{});
    return stored.epoch != own.epoch || stored.primary_id != own.primary_id;
  };
  if (!is_outdated(sync_.record())) return;
  const auto lock = lock_for("restore its record");  // so that the server cannot be demoted meanwhile
  const auto own = instance_.ports().state.read();
  const auto identity = instance_.ports().manifest.identity();
  if (!lock || !own || !identity || own->primary != instance_.cluster.self() || own->primary_id != *identity ||
      !is_outdated(*own) || !record_write_.is_due())
    return;
  const auto written = instance_.server.commit_barrier(*own, boot_time() + instance_.settings.ack_timeout);
  if (written) return log_.say(Level::notice, "systole.record lacked the present record, which is restored");
  log_.say(Level::warning, "the row in systole.record cannot be restored: " + written.error().what);
}

/// The logrotate rule of Debian's MySQL notifies the server only if its own unit is active. The server would continue
/// to write to deleted files.
void ServerGuard::reopen_rotated_logs() {
  struct stat file {};
  if (::stat(instance_.settings.log.c_str(), &file) != 0) return;
  if (std::exchange(error_log_, file.st_ino).value_or(file.st_ino) == file.st_ino) return;
  const auto done = sampler_.run("FLUSH LOCAL ERROR LOGS, SLOW LOGS, GENERAL LOGS", instance_.settings.ack_timeout);
  if (!done) log_.say(Level::warning, "the server cannot reopen its logs after their rotation: " + done.error().what);
}

Result<Lock> ServerGuard::lock_for(std::string_view purpose) {
  auto lock = instance_.jobs.try_lock();
  if (!lock && lock.error().code != errc::locked && complaint_.is_due())
    log_.say(Level::error, fmt::format("the server cannot be made to {}: {}", purpose, lock.error().what));
  return lock;
}

/// Failures are logged only now and then, because every sample tries again. A setting that was never right was not
/// changed at run time: another program has started the server.
void ServerGuard::restore_settings(const Lock&) {
  std::vector<std::string> adapted;
  for (const Change& change : sampler_.changes()) {
    const auto undone = sampler_.run(undoing(change), instance_.settings.ack_timeout);
    const std::string what = fmt::format("{} {} '{}' while the server runs", change.variable,
                                         were_settings_right_ ? "was set to" : "is", change.found);
    if (undone && !were_settings_right_)
      adapted.push_back(fmt::format("{}={}", change.variable, change.wanted));
    else if (undone)
      log_.report_undone(fmt::format("{}, and is '{}' again: {}", what, change.wanted, change.why));
    else if (complaint_.is_due())
      log_.say(Level::error, fmt::format("{}: {}. It cannot be set back to '{}': {}", what, change.why, change.wanted,
                                         undone.error().what));
  }
  if (!adapted.empty())
    log_.say(Level::notice,
             "the server was started with settings that are not safe for the cluster; changed: " + join(adapted, ", "));
}

/// A replica that needs a deleted log then gets an error, and so a new copy.
void ServerGuard::forget_deleted_logs(const Lock&) {
  const auto forgotten = sampler_.forget(*deleted_logs_, instance_.settings.ack_timeout);
  if (std::exchange(is_deletion_reported_, true)) return;
  log_.report_undone(
      fmt::format("the binary log '{}' was deleted while the server runs; use PURGE BINARY LOGS instead. {}",
                  deleted_logs_->path, forgotten ? "The server continues without it" : forgotten.error().what));
}

/// The report must name the identity that a promotion will find. If the manifest has lost it, it has lost its marks,
/// too. A primary and a replica in sync have none that matters; any other replica needs a new copy.
void ServerGuard::restore_manifest(const ServerProcess& server, const ServerView& seen) {
  if (!manifest_.is_due()) return;
  const bool is_incomplete = sync_.state() == SyncState::replica || !seen.why_incomplete.empty();
  const auto restored = restore_identity(instance_.settings, server, sync_.promotion_facts().identity, is_incomplete);
  manifest_error_ = restored ? std::string{} : restored.error().what;
  if (restored && *restored)
    log_.report_undone("the manifest in the data directory was removed or replaced, and is written again");
  if (!restored || (is_log_noted_ && !*restored) || server.ended_by(Deadline::in(0s))) return;
  const auto noted = note_log_place(instance_.settings, sampler_.log(), sampler_.log_index());
  is_log_noted_ = noted.has_value();
  if (!noted && complaint_.is_due()) instance_.ports().warn_unless(noted, "the place of the binary log was not noted");
}

std::optional<Fault> ReplicationProbe::step(const ServerView& seen, const RepairProgress& repair) {
  constexpr Duration reconnect_timeout = 7s;
  const Settings& settings = instance_.settings;
  ask_primary(seen, repair.is_under_way());
  if (driver_.sync().state() == SyncState::sync) driver_.forget_question();
  if (driver_.sync().leads()) return driver_.not_asked();

  std::optional<Fault> fault = instance_.server.sampler().fault();
  if (!fault) fault = driver_.not_asked();
  if (!fault && settings.credentials_fault)
    fault = settings.awaits_join ? Fault{.kind = Fault::Kind::awaits_join, .text = std::string(not_joined)}
                                 : Fault{.kind = Fault::Kind::login, .text = settings.credentials_fault->what};
  const bool is_specific = fault && fault->kind != Fault::Kind::applier;
  if (!is_specific && !repair.obstacle.empty()) return Fault{.kind = Fault::Kind::rejoin, .text = repair.obstacle};
  if (!fault && stalled_since_ && boot_time() - *stalled_since_ >= reconnect_timeout)
    return Fault{.kind = Fault::Kind::stalled, .text = "the primary answers, but nothing arrives from it"};
  return fault;
}

void ReplicationProbe::ask_primary(const ServerView& seen, bool is_rejoining) {
  // The in-sync replica can take over regardless of the reason, and must not lose time then.
  constexpr Duration unheard_before_question = 500ms, unheard_in_sync = 5s, question_again = 2s, login_again = 5s;
  constexpr Duration login_valid = 15s;
  const SyncCoordinator& sync = driver_.sync();
  const std::string& primary = sync.record().primary;
  const bool follows = seen.answers && !seen.writable && !primary.empty() && primary != instance_.cluster.self();
  if (!follows || seen.streams) unheard_since_ = stalled_since_ = std::nullopt;
  if (sync.leads()) return;
  if (!follows) return driver_.forget_question();
  const Time now = boot_time();
  if (seen.streams) {
    // Only a primary that was alive a moment ago is asked, so that this does not delay a takeover.
    if (now >= next_login_ && instance_.server.sampler().has_just_heard()) {
      const Duration pause = driver_.ask(primary) ? login_valid : login_again;
      next_login_ = boot_time() + pause;
    }
    const auto& fault = driver_.not_asked();
    if (fault && fault->kind != Fault::Kind::login) driver_.forget_question();
    return;
  }
  if (!unheard_since_) unheard_since_ = now;
  const Duration timeout = sync.state() == SyncState::in_sync ? unheard_in_sync : unheard_before_question;
  if (now - *unheard_since_ < timeout || now < next_question_) return;
  const bool answers = driver_.ask(primary).has_value();
  stalled_since_ = answers && !is_rejoining ? std::optional(stalled_since_.value_or(now)) : std::nullopt;
  next_question_ = boot_time() + question_again;
}

std::optional<std::string> LocalRequestPort::poll_check(const AdminRequest& request) {
  if (!worker_.is_busy() && request.kind == AdminRequest::Kind::reseed) {
    worker_.run([this] {
      const auto obstacle = obstacle_to_copy(instance_.settings);
      return obstacle ? *obstacle : "the primary's datadir was not checked: " + obstacle.error().what;
    });
  } else if (!worker_.is_busy()) {
    const auto server = instance_.cluster.server_of(request.node);
    if (!server) return server.error().what;
    worker_.run([this, server] {
      const Deadline deadline = Deadline::in(30s);
      const auto clients = instance_.manager.clients_address(deadline.within(tool_timeout).at());
      return objection_to_switchover(instance_.settings, server->host, clients ? *clients : "", deadline);
    });
  }
  const auto answer = worker_.answer();
  if (!answer) return std::nullopt;
  if (!*answer && request.kind == AdminRequest::Kind::reseed) return "";  // with many tables, only the copy can tell
  return *answer ? **answer : "the servers were not checked: " + answer->error().what;
}

Result<void> LocalRequestPort::start_upgrade(const std::string& by) {
  const auto child =
      instance_.jobs.start(Job::upgrade, instance_.settings, [by](agents::Call& own, Settings& settings) {
        const auto done = upgrade_all_tables(own, settings, Deadline::in(spec_of(Job::upgrade).timeout));
        if (done) return 0;
        own.log().warning("the tables were not upgraded: {}", done.error().what);
        change_state(own, [&](State& state) {
          state.repairs.request.by = by;
          state.repairs.request.refusal = done.error().what;
        });
        return 1;
      });
  return child ? Result<void>() : child.error();
}

Result<void> LocalRequestPort::clear_moves(Time deadline) {
  agents::Call& call = instance_.call;
  return ClusterManager(call.environment(), call.log(), call.meta().resource()).clear_moves(deadline);
}

Result<void> LocalRequestPort::confirm(const Record& record, const std::string& identity) {
  return OwnCopy(instance_.call.paths(), instance_.call.meta().resource()).set_override(record, identity);
}

/// The cluster's key may have changed since the own password was derived.
Result<std::string> LocalPasswordPort::password_of(const PasswordRound& round) const {
  const agents::Call& call = instance_.call;
  if (!call.params().given("credentials")) return Error{Errc::refused, "the resource has no parameter credentials"};
  if (settings_.credentials_fault) return *settings_.credentials_fault;
  if (const std::string& user = settings_.replication.user; user == "root" || user == settings_.control.user)
    return Error{Errc::refused, fmt::format("replication has no account of its own, and '{}' is not changed", user)};
  if (round == settings_.password_round) return settings_.replication.password;
  const auto all =
      possible_passwords(call.meta().resource(), round, agents::crmd_called(call.environment()), settings_.product);
  return all ? Result<std::string>(all->front()) : all.error();
}

Result<void> LocalPasswordPort::adopt(const PasswordRound& round) {
  const auto password = password_of(round);
  if (!password) return password.error();
  const std::string& path = instance_.call.params().text("credentials");
  const auto text = read_file(path);
  if (!text) return text.error();
  StagedFiles files;
  const auto staged =
      files.replace(path, with_replication_account(*text, {settings_.replication.user, *password}, round));
  if (const auto written = staged ? files.put() : staged; !written) return written;
  refresh_accounts(settings_, instance_.call.params());
  instance_.call.log().notice("this node uses a new replication password");
  return {};
}

Result<void> LocalPasswordPort::log_in(const std::string& node, const PasswordRound& round, Time deadline) {
  const auto password = password_of(round);
  if (!password) return password.error();
  Settings changed = settings_;
  changed.replication.password = *password;
  const auto server = instance_.cluster.server_of(node);
  if (!server) return server.error();
  const auto peer = ask_peer(changed, *server, Deadline(deadline));
  return peer ? Result<void>() : peer.error();
}

Result<AccountState> LocalPasswordPort::account(Time deadline) {
  auto server = LocalServer::connect(settings_, Deadline(deadline));
  return server ? read_account_state(*server, Deadline(deadline)) : server.error();
}

Result<void> LocalPasswordPort::set_account(const AccountState& state, Time deadline) {
  const auto password = password_of(state.round);
  if (!password) return password.error();
  const auto address = instance_.cluster.own_address();
  if (!address) return address.error();
  const auto network = network_of(addresses_with_networks(), *address);
  const AccountChange change{state, *password, network ? account_pattern(*network) : "",
                             settings_.tls_towards(*address).encrypts()};
  auto server = LocalServer::connect(settings_, Deadline(deadline));
  return server ? change_account(*server, settings_, change, Deadline(deadline)) : server.error();
}

void AddressWatch::step(const std::vector<std::string>& members) {
  constexpr Duration address_timeout = 30s;
  Cluster& cluster = instance_.cluster;
  if (!check_.is_due()) return;
  if (!cluster.has_lost_address()) return lost_at_.reset();
  if (!lost_at_) lost_at_ = boot_time();
  if (boot_time() - *lost_at_ < address_timeout) return;
  cluster.renew_address(members);
  const Deadline deadline = Deadline::in(tool_timeout);
  auto own = LocalServer::connect(instance_.settings, deadline);
  instance_.ports().warn_unless(own ? announce_tls(instance_.settings, *own, cluster, deadline) : own.error(),
                                "the server's certificate");
}

}  // namespace systole::mysql
