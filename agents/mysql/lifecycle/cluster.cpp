// SPDX-License-Identifier: GPL-2.0-or-later
// If a tool of the cluster fails, this is usually only logged, and the next monitor tries again: the operation of a
// healthy server must not fail because an attribute could not be set.
#include "agents/mysql/lifecycle/cluster.hpp"
#include <fmt/format.h>
#include <string>
#include "agents/kit/attributes.hpp"
#include "agents/mysql/jobs/runner.hpp"
#include "agents/mysql/server/variables.hpp"
#include "agents/mysql/store/cluster_manager.hpp"
#include "agents/mysql/store/own_copy.hpp"
#include "common/base/handles.hpp"
#include "common/base/text.hpp"
#include "common/net/source_filter.hpp"
#include "common/os/child.hpp"
#include "common/os/clock.hpp"
#include "common/os/files.hpp"

namespace systole::mysql {
namespace {

constexpr std::int64_t repeat_after_s = 300;

}  // namespace

std::int64_t boot_seconds() {
  return std::chrono::duration_cast<std::chrono::seconds>(boot_time().time_since_epoch()).count();
}

Cluster::Cluster(agents::Call& call, const Settings& settings)
    : call_(call),
      settings_(settings),
      attributes_(call.environment()),
      resource_(call.meta().resource()),
      last_known_(state_file(call).read_or_empty().last_known) {}

void Cluster::remember(const std::function<void(LastKnown&)>& change) {
  change(last_known_);  // for this process, even if it cannot be saved
  change_state(call_, [&](State& state) {
    change(state.last_known);
    last_known_ = state.last_known;
  });
}

namespace {

std::string identity_of(const ServerProcess& process) {
  const auto id = identify(process.pid());
  return id ? std::string(trim(to_text(*id))) : std::string{};
}

}  // namespace

void Cluster::note_role(const ServerProcess& process, bool promoted) {
  const std::string writable = promoted ? identity_of(process) : std::string{};
  if (writable == last_known_.writable) return;
  remember([&](LastKnown& last_known) { last_known.writable = writable; });
}

bool Cluster::was_promoted(const ServerProcess& process) const {
  return !last_known_.writable.empty() && last_known_.writable == identity_of(process);
}

Time Cluster::tool_deadline() const {
  return Deadline(call_.deadline()).within(5s).at();
}

bool Cluster::is_time_to_repeat() const {
  return last_known_.sent_s == 0 || boot_seconds() - last_known_.sent_s > repeat_after_s;
}

void Cluster::note_primary(const std::string& node, const std::string& host) {
  remember([&](LastKnown& last_known) {
    last_known.primary = node;
    last_known.primary_host = host;
    last_known.published.clear();
  });
}

void Cluster::publish_readable(bool may_read, bool insist) {
  const bool again = insist || is_time_to_repeat();
  const std::string readable = may_read ? "1" : "0";
  if (readable == last_known_.readable && !again) return;
  if (const auto sent = attributes_.set_transient(settings_.reader_attribute, readable, {}, tool_deadline()); sent) {
    remember([&](LastKnown& last_known) { last_known.readable = readable; });
  } else {
    call_.log().warning("{} could not be set: {}", settings_.reader_attribute, sent.error().what);
  }
}

void Cluster::publish_primary() {
  if (!last_known_.published.empty()) return;
  const auto address = address_of(self());
  if (!address) return call_.log().warning("{}", address.error().what);
  const std::string name = primary_property(resource_);
  if (const auto sent = attributes_.set_property(name, *address, std::string(replication_properties), tool_deadline());
      sent) {
    remember([&](LastKnown& last_known) { last_known.published = *address; });
  } else {
    call_.log().warning("{} could not be set: {}", name, sent.error().what);
  }
}

void Cluster::publish_options() {
  if (last_known_.options.empty()) return;
  if (const auto sent = attributes_.set_private(options_attribute(resource_), last_known_.options, {}, tool_deadline());
      !sent)
    call_.log().warning("a server that joins would lack the options {}: {}", last_known_.options, sent.error().what);
}

void Cluster::withdraw() {
  if (!last_known_.options.empty())
    if (const auto gone = attributes_.delete_transient(options_attribute(resource_), {}, tool_deadline()); !gone)
      call_.log().info("{}", gone.error().what);
  if (last_known_.readable == "1") publish_readable(false);
  remember([](LastKnown& last_known) { last_known = {.copies = last_known.copies}; });  // each copy stops the server
}

Result<void> Cluster::publish_tls(const TlsOffer& offer) {
  const auto sent = attributes_.set_private(settings_.peers.attribute(), to_text(offer), {}, tool_deadline());
  if (sent) remember([](LastKnown& last_known) { last_known.sent_s = boot_seconds(); });
  return sent;
}

Result<void> Cluster::learn_tls(const std::string& host) {
  const auto learned = settings_.peers.learn(attributes_, tool_deadline());
  if (settings_.tls.is_used() || settings_.peers.knows(host)) return {};
  return Error{Errc::not_connected, fmt::format("the server at {} has not published its certificate yet{}", host,
                                                learned ? "" : ": " + learned.error().what)};
}

const std::string& Cluster::self() {
  if (self_.empty()) self_ = attributes_.local_node(tool_deadline());
  return self_;
}

Result<Record> Cluster::own_copy() const {
  return OwnCopy(call_.paths(), resource_).read();
}

std::vector<std::string> Cluster::live_others() {
  std::vector<std::string> nodes;
  const agents::Meta& meta = call_.meta();
  for (const std::string_view what : {"active", "promoted", "unpromoted"})
    for (const std::string& node : meta.notify_nodes(what))
      if (!has(nodes, node)) nodes.push_back(node);
  if (nodes.empty()) return nodes;
  const std::vector<std::string> stopping = meta.notify_nodes("stop");
  std::erase_if(nodes, [&](const std::string& node) { return node == self() || has(stopping, node); });
  return nodes;
}

Result<std::string> Cluster::address_of(const std::string& node) {
  const auto address = attributes_.permanent(resource_ + "_mysql_master_IP", node, tool_deadline());
  if (address || address.error().code == Errc::not_found)
    addresses_[node] = address && !address->empty() ? *address : node;
  if (addresses_.contains(node)) return addresses_[node];
  return Error{Errc::not_connected, fmt::format("the address of {} is unknown: {}", node, address.error().what)};
}

Result<PrimaryAddress> Cluster::server_of(const std::string& node) {
  const auto host = address_of(node);
  if (const auto known = host ? learn_tls(*host) : host.error(); !known) return known.error();
  return PrimaryAddress{.host = *host, .port = settings_.peer_port()};
}

Result<std::string> Cluster::own_address() {
  return addresses_.contains(self()) ? addresses_[self()] : address_of(self());
}

bool Cluster::has_lost_address() {
  // Ask the cluster only if the known address is not on this machine. An administrator may have corrected the
  // attribute.
  if (const auto known = addresses_.find(self()); known != addresses_.end() && !net::is_foreign_address(known->second))
    return false;
  const auto address = address_of(self());
  return address && net::is_foreign_address(*address);
}

void Cluster::renew_address(const std::vector<std::string>& others) {
  const std::string name = resource_ + "_mysql_master_IP";
  const auto before = address_of(self());
  if (!before) return;
  for (const std::string& node : others) {
    if (node == self()) continue;
    const auto other = address_of(node);
    const std::string now = other ? net::address_towards(*other) : std::string{};
    if (now.empty() || now == *before) continue;
    const auto set = attributes_.set_permanent(name, now, self(), tool_deadline());
    if (!set) return call_.log().warning("{} could not be set: {}", name, set.error().what);
    call_.log().notice("this machine no longer has the address {}: from now on, its database is reached at {}", *before,
                       now);
    addresses_[self()] = now;
    return;
  }
}

Result<std::string> Cluster::published_primary() {
  auto value = attributes_.property(primary_property(resource_), std::string(replication_properties), tool_deadline());
  if (!value) return value.error().code == Errc::not_found ? Result<std::string>(std::string{}) : value;
  return value->substr(0, value->find('|'));  // the shell agent appends |file|position
}

Result<bool> Cluster::kept_events(bool configured) {
  const auto kept =
      attributes_.property(events_property(resource_), std::string(replication_properties), tool_deadline());
  if (!kept && kept.error().code != Errc::not_found) return kept.error();
  return kept && !kept->empty() ? *kept == "on" : configured;
}

Result<void> Cluster::keep_events(bool run) {
  return attributes_.set_property(events_property(resource_), run ? "on" : "off", std::string(replication_properties),
                                  tool_deadline());
}

}  // namespace systole::mysql
