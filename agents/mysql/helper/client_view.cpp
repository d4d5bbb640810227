// SPDX-License-Identifier: GPL-2.0-or-later
#include "agents/mysql/helper/client_view.hpp"

#include <unistd.h>

#include "agents/kit/manager.hpp"
#include "agents/mysql/jobs/runner.hpp"
#include "agents/mysql/server/owner.hpp"
#include "common/base/text.hpp"

namespace systole::mysql {
namespace {

constexpr Duration address_valid = 60s, address_valid_after_failure = 2s, replica_checked_every = 3s;
constexpr Duration open_port_valid = 15s;  // a login with TLS costs as much as a second of all other work
constexpr Duration served_resolution = 200ms;
constexpr unsigned failures_of_closed_port = 2, overflow_id = 65534;
constexpr std::size_t unreported_max = 100;

bool is_replica(const std::pair<const std::string, Report>& reported) {
  return reported.second.kind == Report::Kind::replica;
}

std::optional<ProcessUser> probing_user(const Settings& settings) {
  if (::geteuid() != 0) return std::nullopt;
  const auto user = Owner(settings).user();
  return user ? *user : ProcessUser{.user = overflow_id, .group = overflow_id, .groups = {}};
}

}  // namespace

ClientView::ClientView(LocalInstance& local)
    : instance_(local),
      client_(probing_user(local.settings)),
      own_is_closed_(local.settings.canary && state_file(local.call).read_or_empty().port_is_closed) {
  if (local.settings.canary) return;
  unreported_.push_back({.works = true, .at = boot_time()});  // it may have been turned off because it failed
  next_report_ = boot_time() + 1s;
}

void ClientView::hear(std::map<std::string, Report> reports) {
  reports.erase(instance_.cluster.self());
  others_ = std::move(reports);
  has_heard_ = true;
  if (std::ranges::any_of(others_, [](const auto& each) { return each.second.kind != Report::Kind::down; }))
    note_own(instance_.settings.canary && is_closed_to_clients({.reports = others_}, instance_.cluster.self()));
}

void ClientView::step(const ServerView& seen, const Record& record, std::optional<Time> disk_fails_since) {
  if (!instance_.settings.canary || !has_heard_ || !record.exists()) return report_changes();
  if (instance_.server.sampler().has_clients()) note_own(false);
  const bool leads = record.primary == instance_.cluster.self();
  // Two canaries could contradict each other.
  const auto other = std::ranges::find_if(others_, is_replica);
  const bool has_better_replica = other != others_.end() && record.in_sync != instance_.cluster.self() &&
                                  (other->first < instance_.cluster.self() ||
                                   (others_.contains(record.in_sync) && is_replica(*others_.find(record.in_sync))));
  const bool observes = leads ? other == others_.end() : seen.alive && !has_better_replica;
  if (canary_.has_value() != observes || epoch_ != record.epoch) {
    client_.end();
    canary_.reset();
    failures_.clear();
    cut_off_at_.reset();
    is_control_ = was_deserted_ = false;
    if (std::exchange(epoch_, record.epoch) != record.epoch) report_last_served();
    next_check_ = boot_time() + 1s;
    if (observes) canary_.emplace(boot_time());
  }
  if (observes) run_canary(seen, record, disk_fails_since);
  if (leads && !observes) {
    watch_writes(seen);
    check_ports(record);
  }
  report_changes();
}

void ClientView::run_canary(const ServerView& seen, const Record& record, std::optional<Time> disk_fails_since) {
  const Time now = boot_time();
  Canary::Seen known = evidence(seen, record, disk_fails_since);
  const bool fails = known.result && known.result->kind > AttemptResult::Kind::served;
  if (fails) next_address_ = std::min(next_address_, now + address_valid_after_failure);
  Canary::Effects effects = canary_->step(now, known);
  const Time arrived_at = std::min(now, std::exchange(sampled_at_, now) + served_resolution);
  if (known.is_in_sync && known.writes_arrive && canary_->is_served()) note_served(arrived_at);
  unreported_.insert(unreported_.end(), effects.changes.begin(), effects.changes.end());
  // Beginnings and ends alternate, so this joins two outages.
  if (unreported_.size() > unreported_max) unreported_.erase(unreported_.begin() + 1, unreported_.begin() + 3);
  if (!effects.attempt) return;
  if (now >= next_address_) {
    hosts_.clear();
    const auto address = instance_.manager.clients_address(now + 1s);
    next_address_ = now + (address ? address_valid : tool_timeout);
    if (address && std::exchange(address_, *address) != *address) effects.attempt->logs_in = true;
  }
  if (address_) begin_attempt(*effects.attempt, record.primary, *address_);
}

Canary::Seen ClientView::evidence(const ServerView& seen, const Record& record, std::optional<Time> disk_fails_since) {
  const Time now = boot_time();
  Canary::Seen known{.result = client_.is_busy()
                                   ? client_.result()
                                   : AttemptResult{.why = "the address or the certificate of the primary is unknown"}};
  if (record.primary == instance_.cluster.self()) {
    known.has_contact = true;
    known.is_crowded = seen.at_max_connections;
    if (seen.answers) known.writes_arrive = std::exchange(received_, seen.logged) != seen.logged;
    known.blocked_since = disk_fails_since;
    if (seen.longest_wait >= instance_.settings.ack_timeout)
      known.blocked_since = std::min(disk_fails_since.value_or(now), now - seen.longest_wait);
    return known;
  }
  known.is_in_sync = seen.answers && seen.streams && seen.acknowledges && record.in_sync == instance_.cluster.self();
  known.has_contact = seen.answers && seen.streams && instance_.server.sampler().has_just_heard();
  if (seen.answers) known.writes_arrive = std::exchange(received_, seen.received) != seen.received;
  if (const auto primary = others_.find(record.primary); primary != others_.end()) {
    // Without replication, only the primary knows whether other clients reach it.
    const bool is_deserted = primary->second.is_deserted;
    if (std::exchange(was_deserted_, is_deserted) && !is_deserted) known.writes_arrive = true;
    known.has_contact = known.has_contact || is_deserted || primary->second.kind == Report::Kind::down;
    known.is_crowded = primary->second.at_max_connections;
    const std::optional<Fault>& fault = primary->second.fault;
    if (primary->second.stalled || (fault && fault->kind == Fault::Kind::disk)) known.blocked_since = now;
    known.sees_writes = seen.streams || is_deserted || known.blocked_since;
  }
  return known;
}

/// The server at the address must prove its identity as it does for replication.
void ClientView::begin_attempt(const Attempt& attempt, const std::string& node, const std::string& address) {
  const Settings& settings = instance_.settings;
  std::string& host = hosts_[node];
  if (host.empty()) {
    const auto server = instance_.cluster.server_of(node);
    if (!server) return;
    host = server->host;
  }
  if (!settings.peers.knows(host) && !instance_.cluster.learn_tls(host)) return;
  sql::Endpoint endpoint = settings.peer(host, is_control_ ? settings.peer_port() : settings.replication_port);
  if (!address.empty()) endpoint.host = address;
  endpoint.tls.is_pinned = !address.empty() && !settings.tls.is_used() && endpoint.tls.verifies_host;
  client_.begin(attempt, endpoint, settings.replication, canary_.has_value());
}

void ClientView::report_changes() {
  using enum agents::ServiceChange::Kind;
  while (!unreported_.empty() && boot_time() >= next_report_) {
    const Canary::Change& change = unreported_.front();
    const std::string text = change.works ? "seen from here, clients can write again"
                                          : "seen from here, clients cannot write: " + change.why;
    if (!change.works) instance_.call.log().warning("{}", text);
    if (agents::report_service(instance_.call,
                               {"canary", change.works ? outage_ended : outage_began, boot_time() - change.at, text}))
      unreported_.pop_front();
    else
      next_report_ = boot_time() + tool_timeout;
  }
}

void ClientView::note_served(Time at) {
  if (at - served_at_ < served_resolution) return;
  served_at_ = at;
  change_state(instance_.call, [&](State& state) {
    state.served_ms = to_ms(at - Time{});
    state.served_epoch = epoch_;
  });
}

void ClientView::report_last_served() {
  const State known = state_file(instance_.call).read_or_empty();
  if (known.served_epoch == 0 || known.served_epoch == epoch_) return;
  const Duration ago = boot_time() - (Time{} + 1ms * known.served_ms);
  if (agents::report_service(instance_.call, {"canary", agents::ServiceChange::Kind::last_served, ago}))
    change_state(instance_.call, [](State& state) { state.served_epoch = 0; });
}

void ClientView::watch_writes(const ServerView& seen) {
  const Time now = boot_time();
  if (seen.answers && std::exchange(received_, seen.logged) != seen.logged) writes_.note_write(now);
  if (std::ranges::any_of(others_, [](const auto& each) { return each.second.streams; })) return cut_off_at_.reset();
  if (cut_off_at_) return;
  cut_off_at_ = now;
  next_check_ = std::min(next_check_, now + 1s);
  own_probe_fails_ = false;
}

bool ClientView::is_deserted() const {
  const Time now = boot_time();
  return cut_off_at_ && !writes_.is_recent(now) && (own_probe_fails_ || writes_.has_ceased(now, *cut_off_at_));
}

/// A replica's port counts as closed only if its server and the network work: it answers at the port for replication,
/// or, if there is none, it acknowledges writes. A primary that is cut off from its replicas also probes its own port.
void ClientView::check_ports(const Record& record) {
  using enum AttemptResult::Kind;
  const std::string self = instance_.cluster.self();
  if (const auto result = client_.result(); result && probed_ == self) {
    own_probe_fails_ = result->kind == no_connection;
  } else if (result) {
    const bool was_control = std::exchange(is_control_, false), fails = result->kind == no_connection;
    if (fails && !was_control && instance_.settings.peer_port() != instance_.settings.replication_port) {
      is_control_ = true;
      return begin_attempt({}, probed_, "");
    }
    const bool acknowledges = record.in_sync == probed_ && !cut_off_at_ && writes_.is_recent(boot_time());
    const bool is_closed = was_control ? result->kind == served : fails && acknowledges;
    failures_[probed_] = is_closed ? failures_[probed_] + 1 : 0;
    if (was_control || fails) hosts_.clear();
    const auto is_open = [&](const auto& each) {
      return !is_replica(each) || (failures_.contains(each.first) && failures_.at(each.first) == 0);
    };
    if (result->kind == served && !cut_off_at_ && std::ranges::all_of(others_, is_open))
      next_check_ = boot_time() + open_port_valid;
  }
  std::erase_if(failures_, [&](const auto& each) {
    const auto reported = others_.find(each.first);
    return reported == others_.end() || !is_replica(*reported);
  });
  if (client_.is_busy() || boot_time() < next_check_) return;
  next_check_ = boot_time() + replica_checked_every;
  auto next = std::find_if(others_.upper_bound(probed_), others_.end(), is_replica);
  if (next == others_.end()) next = std::ranges::find_if(others_, is_replica);
  is_control_ = false;
  if (cut_off_at_ && probed_ != self) return begin_attempt({}, probed_ = self, "");
  if (next != others_.end()) begin_attempt({}, probed_ = next->first, "");
}

void ClientView::note_own(bool closed) {
  if (std::exchange(own_is_closed_, closed) != closed)
    change_state(instance_.call, [&](State& state) { state.port_is_closed = closed; });
}

std::string ClientView::closed_ports() const {
  std::vector<std::string> all;
  for (const auto& [node, count] : failures_)
    if (count >= failures_of_closed_port) all.push_back(node);
  if (own_is_closed_) all.push_back(instance_.cluster.self());
  return join(all, ",");
}

}  // namespace systole::mysql
