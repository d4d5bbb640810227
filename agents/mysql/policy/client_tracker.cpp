// SPDX-License-Identifier: GPL-2.0-or-later
#include "agents/mysql/policy/client_tracker.hpp"

#include <fnmatch.h>

#include <algorithm>
#include <utility>

#include "common/base/text.hpp"

namespace systole::mysql {
namespace {

constexpr Duration write_remembered = 1h, cured_after = 3s, doubted_after = 10s;

constexpr std::size_t samples_kept = 5;

/// Returns an empty value for a missing key.
template <class Key, class Value>
const Value& entry_of(const std::map<Key, Value>& all, const Key& key) {
  static const Value none{};
  const auto found = all.find(key);
  return found == all.end() ? none : found->second;
}

bool is_node_address(const std::string& address, const ClientRules& rules) {
  return !address.empty() && !has(rules.managed, address);
}

}  // namespace

bool ClientRules::forbids_writes(const ClientAccount& account, const std::string& through) const {
  const std::string name = account.user + "@" + account.host;
  const auto matches = [&](const std::string& pattern) {
    return pattern == account.host || ::fnmatch(pattern.c_str(), name.c_str(), 0) == 0;
  };
  return !address.empty() && is_node_address(through, *this) && std::ranges::none_of(direct, matches);
}

ClientTracker::ClientTracker(Time now, const std::vector<Client>& known) {
  for (const Client& each : known)
    if (each.has_wrong_address())
      routes_[{each.user, each.host}][each.address] = {.used = now,
                                                       .written = now,
                                                       .is_mixed = each.use == Client::Use::mixes,
                                                       .write_expires = now + write_remembered};
}

void ClientTracker::add(ClientSample sample, const ClientRules& rules) {
  samples_.push_front(std::move(sample));
  if (samples_.size() > samples_kept) samples_.pop_back();
  if (samples_.size() < 2) return;
  for (const auto& [account, activity] : present().accounts) note_activity(account, rules);
  forget_old();
}

std::vector<ClientAccount> ClientTracker::active_on_replica(std::uint64_t ClientSample::Activity::*counter) const {
  if (samples_.size() < 2 || samples_.front().writable || present().writable) return {};
  const ClientSample& first = previous().writable ? present() : previous();
  std::vector<ClientAccount> all;
  for (const auto& [account, activity] : samples_.front().accounts)
    if (activity.*counter > entry_of(first.accounts, account).*counter) all.push_back(account);
  return all;
}

/// Returns the addresses through which the host has made enough connections to explain those of one account.
std::set<std::string> ClientTracker::addresses_of_ended(const std::string& host, std::uint64_t count) const {
  if (host == local_client) return {host};
  std::map<std::string, std::uint64_t> sums;
  for (const ClientSample* const sample : {&previous(), &present(), &samples_.front()}) {
    if (!sample->closed) return {};
    if (const auto found = sample->closed->find(host); found != sample->closed->end())
      for (const auto& [address, closed] : found->second) sums[address] += closed;
  }
  std::set<std::string> possible;
  for (const auto& [address, sum] : sums)
    if (sum >= count) possible.insert(address);
  return possible;
}

/// Returns the addresses to which the account has certainly made a short connection just now. What it has done there is
/// unknown. `count` is the number of its sessions that have ended.
std::set<std::string> ClientTracker::proven_addresses(const ClientAccount& account, std::uint64_t count) const {
  if (samples_.size() < samples_kept || !present().closed) return {};
  const auto open_in = [&](std::size_t age) -> const auto& {
    return entry_of(samples_[age].accounts, account).open;
  };
  std::multiset<std::string> long_sessions;  // the addresses of those that have ended
  for (std::size_t age = 1; age + 1 < samples_kept; ++age)
    for (const auto& [id, session] : open_in(age))
      if (open_in(age + 1).contains(id) && !open_in(age - 1).contains(id)) long_sessions.insert(session.address);
  const auto ended_by_others = [&](const ClientSample& sample) {
    return entry_of(sample.ended, account.host) - entry_of(sample.accounts, account).ended + sample.aborted;
  };
  const std::uint64_t first = ended_by_others(samples_[3]), last = ended_by_others(samples_.front());
  if (last < first) return {};  // FLUSH STATUS
  // Either no other address can explain its sessions, or no other session can explain the connections to an address.
  std::set<std::string> proven = addresses_of_ended(account.host, count);
  if (proven.size() > 1 || count <= long_sessions.size()) proven.clear();
  for (const auto& [address, closed] : entry_of(*present().closed, account.host))
    if (closed > last - first + long_sessions.count(address) + long_sessions.count("")) proven.insert(address);
  return proven;
}

void ClientTracker::note_activity(const ClientAccount& account, const ClientRules& rules) {
  const auto &now = entry_of(present().accounts, account), &before = entry_of(previous().accounts, account);
  const bool wrote = present().writable && now.writes() > before.writes();
  const auto is_managed = [&](const std::string& address) { return has(rules.managed, address); };
  auto& routes = routes_[account];
  std::set<std::string> used, written, briefly_used;
  for (const auto& [id, session] : now.open) {
    used.insert(session.address);
    if (session.writes > entry_of(before.open, id).writes) written.insert(session.address);
  }
  bool may_be_right = false;
  if (now.ended > before.ended) {
    for (const auto& [id, session] : before.open) used.insert(session.address);
    briefly_used = proven_addresses(account, now.ended - before.ended);
    used.insert(briefly_used.begin(), briefly_used.end());
    const std::set<std::string> possible = addresses_of_ended(account.host, now.ended - before.ended);
    may_be_right = std::ranges::any_of(possible, is_managed);
    used.insert(possible.size() == 1 ? *possible.begin() : "");
  }
  // In doubt, an account that is known to use the right address still does so.
  if (used.erase("") > 0) {
    for (const auto& [address, route] : routes)
      if (is_managed(address) && (used.empty() || route.written)) used.insert(address);
    if (used.empty()) used.insert("");
  }
  // An application may write through the cluster's address, and keep sessions for reading at those of the nodes.
  const bool is_right = std::ranges::any_of(used, is_managed);
  for (const std::string& address : used) {
    Route& route = routes[address];
    route.used = present().at;
    const bool is_certain = written.contains(address) || (wrote && is_managed(address) == is_right);
    if (!is_certain && !(wrote && briefly_used.contains(address))) continue;
    route.write_expires =
        std::max(route.write_expires, route.used + (is_certain ? write_remembered : client_remembered));
    // The last session of a client that has just been changed shows together with its first ones at the right address.
    const bool was_only_way = route.written && !route.host_used_both && route.used - *route.written < doubted_after;
    route.written = route.used;
    route.first_written = std::min(route.first_written, route.used);
    route.host_used_both = may_be_right && !was_only_way;
  }
  if (wrote && is_right) note_cure(account, rules);
  if (!wrote || !may_be_right || !used.contains("")) return;
  // Its host has begun to use the right address, and the connections to the wrong one may be those of a monitor.
  for (auto& [address, route] : routes)
    if (route.written && !route.host_used_both && present().at - *route.written >= doubted_after) route.written.reset();
}

/// A client on this machine has another host when it no longer uses the socket. Writes through the cluster's address
/// prove no cure if they began earlier, because they are those of another program with the same account.
void ClientTracker::note_cure(const ClientAccount& account, const ClientRules& rules) {
  Time right_since = never;
  for (const auto& [address, route] : routes_[account])
    if (has(rules.managed, address)) right_since = std::min(right_since, route.first_written);
  std::vector<std::string> hosts{account.host};
  if (has(rules.own_hosts, account.host)) hosts.emplace_back(local_client);
  for (const std::string& host : hosts) {
    auto& routes = routes_[{account.user, host}];
    for (auto& [address, route] : routes) {
      if (!is_node_address(address, rules) || !route.written) continue;
      route.is_mixed = *route.written - cured_after >= right_since;
      if (!route.is_mixed && present().at - *route.written >= cured_after) route.written.reset();
    }
  }
}

/// A client that a former primary has kept cannot write any more, which does not make it a reader.
void ClientTracker::forget_old() {
  const Time now = present().at;
  for (auto& [account, routes] : routes_) {
    std::erase_if(routes, [&](const auto& each) { return now - each.second.used >= client_remembered; });
    if (routes.size() > 1) routes.erase("");
    for (auto& [address, route] : routes)
      if (present().writable && now >= route.write_expires) route.written.reset();
  }
  std::erase_if(routes_, [](const auto& each) { return each.second.empty(); });
}

std::vector<Client> ClientTracker::clients(const ClientRules& rules) const {
  using enum Client::Use;
  std::vector<Client> all;
  for (const auto& [account, routes] : routes_)
    for (const auto& [address, route] : routes) {
      const bool is_wrong = rules.forbids_writes(account, address);
      all.push_back({account.user, account.host, address,
                     !route.written   ? connects
                     : !is_wrong      ? writes
                     : route.is_mixed ? mixes
                                      : bypasses});
    }
  std::ranges::stable_sort(all, std::ranges::greater{}, &Client::use);
  return all;
}

}  // namespace systole::mysql
