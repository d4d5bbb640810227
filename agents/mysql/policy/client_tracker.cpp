// SPDX-License-Identifier: GPL-2.0-or-later
#include "agents/mysql/policy/client_tracker.hpp"

#include <fnmatch.h>

#include <algorithm>
#include <utility>

#include "common/base/text.hpp"

namespace systole::mysql {
namespace {

constexpr Duration write_remembered = 1h, cured_after = 3s, doubted_after = 10s;

ClientSample::Activity activity_in(const ClientSample& sample, const ClientAccount& account) {
  const auto found = sample.accounts.find(account);
  return found == sample.accounts.end() ? ClientSample::Activity{} : found->second;
}

bool is_node_address(const std::string& address, const ClientRules& rules) {
  return !address.empty() && !has(rules.managed, address);
}

bool must_use_address(const ClientAccount& account, const ClientRules& rules) {
  const std::string name = account.user + "@" + account.host;
  return !rules.address.empty() && std::ranges::none_of(rules.direct, [&](const std::string& pattern) {
    return ::fnmatch(pattern.c_str(), name.c_str(), 0) == 0;
  });
}

}  // namespace

ClientTracker::ClientTracker(Time now, const std::vector<Client>& known) {
  for (const Client& each : known)
    if (each.use == Client::Use::bypasses) routes_[{each.user, each.host}][each.address] = {now, now};
}

std::vector<ClientAccount> ClientTracker::add(ClientSample sample, const ClientRules& rules) {
  before_ = std::exchange(present_, std::exchange(next_, std::move(sample)));
  if (!present_) return {};
  for (const auto& [account, activity] : present_->accounts) note_activity(account, rules);
  forget_old();
  std::vector<ClientAccount> writers;
  for (const auto& [account, activity] : next_->accounts)
    if (activity.writes > activity_in(*present_, account).writes) writers.push_back(account);
  return writers;
}

/// Returns the addresses through which the host has made enough connections to explain those of one account.
std::set<std::string> ClientTracker::addresses_of_ended(const std::string& host, std::uint64_t count) const {
  if (host == local_client) return {host};
  std::map<std::string, std::uint64_t> sums;
  for (const ClientSample* const sample : {&*before_, &*present_, &*next_}) {
    if (!sample->closed) return {};
    if (const auto found = sample->closed->find(host); found != sample->closed->end())
      for (const auto& [address, closed] : found->second) sums[address] += closed;
  }
  std::set<std::string> possible;
  for (const auto& [address, sum] : sums)
    if (sum >= count) possible.insert(address);
  return possible;
}

void ClientTracker::note_activity(const ClientAccount& account, const ClientRules& rules) {
  const ClientSample::Activity now = activity_in(*present_, account),
                               before = before_ ? activity_in(*before_, account) : now;
  const auto is_managed = [&](const std::string& address) { return has(rules.managed, address); };
  auto& routes = routes_[account];
  std::set<std::string> used = now.addresses;
  bool may_be_right = false;
  if (now.ended > before.ended) {
    used.insert(before.addresses.begin(), before.addresses.end());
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
  // An application may write through the cluster's address, and read through those of the nodes.
  const bool wrote = present_->writable && now.writes > before.writes, is_right = std::ranges::any_of(used, is_managed);
  for (const std::string& address : used) {
    Route& route = routes[address];
    route.used = present_->at;
    if (wrote && is_managed(address) == is_right)
      route = {present_->at, present_->at, may_be_right, std::min(route.first_written, present_->at)};
  }
  if (wrote && is_right) note_cure(account, rules);
  if (!wrote || !may_be_right || !used.contains("")) return;
  // Its host has begun to use the right address, and the connections to the wrong one may be those of a monitor.
  for (auto& [address, route] : routes)
    if (route.written && !route.host_used_both && present_->at - *route.written >= doubted_after) route.written.reset();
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
    for (auto& [address, route] : routes)
      if (is_node_address(address, rules) && route.written && present_->at - *route.written >= cured_after &&
          *route.written - cured_after < right_since)
        route.written.reset();
  }
}

/// A client that a former primary has kept cannot write any more, which does not make it a reader.
void ClientTracker::forget_old() {
  const Time now = present_->at;
  for (auto& [account, routes] : routes_) {
    std::erase_if(routes, [&](const auto& each) { return now - each.second.used >= client_remembered; });
    if (routes.size() > 1) routes.erase("");
    for (auto& [address, route] : routes)
      if (present_->writable && route.written && now - *route.written >= write_remembered) route.written.reset();
  }
  std::erase_if(routes_, [](const auto& each) { return each.second.empty(); });
}

std::vector<Client> ClientTracker::clients(const ClientRules& rules) const {
  using enum Client::Use;
  std::vector<Client> all;
  for (const auto& [account, routes] : routes_)
    for (const auto& [address, route] : routes) {
      const bool is_wrong = is_node_address(address, rules) && must_use_address(account, rules);
      all.push_back({account.user, account.host, address, !route.written ? connects : is_wrong ? bypasses : writes});
    }
  std::ranges::stable_sort(all, std::ranges::greater{}, &Client::use);
  return all;
}

}  // namespace systole::mysql
