// SPDX-License-Identifier: GPL-2.0-or-later
// The core's part in the chronicle: what this node itself sees, and the exchange of entries between the nodes.
// Witnesses take no part in the exchange, because entries name resources.
#include <fmt/format.h>

#include <algorithm>

#include "common/base/exit_codes.hpp"
#include "common/base/message_ids.hpp"
#include "common/base/names.hpp"
#include "crmd/controller/core_impl.hpp"

namespace systole::controller {

/// Without a time, the entry is about the present.
void Core::Impl::tell(Now now, wire::ChronicleEntry entry) {
  if (entry.at_ms == 0) entry.at_ms = now.epoch_ms;
  past.write(std::move(entry));
}

void Core::Impl::tell_lost(Now now, const membership::PeerLost& lost) {
  last_heard[lost.peer] = lost.heard;
  in_their.erase(lost.peer);
  const auto node = std::ranges::find(config.membership.nodes, lost.peer, &membership::Member::id);
  if (node == config.membership.nodes.end()) return;
  const std::string text =
      fmt::format("{} {} is lost: {}", node->witness ? "witness" : "node", node->name, lost.reason);
  note(membership::Note::Level::warning, text, node->witness ? std::string_view{} : message_id::node_lost);
  tell(now,
       {.what = wire::Happened::lost, .node = node->name, .why = lost.reason, .lasted_ms = to_ms(now.at - lost.heard)});
}

void Core::Impl::greet(NodeId peer) {
  in_their.erase(peer);
  if (!is_witness(peer) && !is_witness(config.membership.self))
    send(peer, ChronicleExtent{wire::numbers_of(past.entries())});
}

void Core::Impl::add_to_chronicle(NodeId from, const ChronicleEntries& news) {
  if (const auto theirs = in_their.find(from); theirs != in_their.end())
    for (const wire::ChronicleEntry& entry : news.entries) {
      std::uint32_t& newest = theirs->second[entry.life];
      newest = std::max(newest, entry.number);
    }
  past.add(news.entries);
}

/// theirs: what the chronicle of that node has.
void Core::Impl::send_missing(NodeId to, const wire::EntryNumbers& theirs) {
  std::vector<wire::ChronicleEntry> missing = wire::beyond(theirs, past.entries());
  in_their[to] = wire::numbers_of(past.entries());
  if (!missing.empty()) send(to, ChronicleEntries{std::move(missing)});
}

void Core::Impl::share_chronicle(Now now) {
  if (past.version() == shared) return;
  shared = past.version();
  out.push_back(KeepChronicle{});
  for (const auto& [node, extent] : std::map(in_their)) send_missing(node, extent);
  settle(now);
}

void Core::Impl::tell_chronicle(std::uint64_t client, const wire::ipc::QueryChronicle& query) {
  wire::ipc::ChronicleReply answer{.mark = past.mark(), .entries = {}};
  if (answer.mark != query.known) answer.entries = past.entries();
  reply(client, exit_code::ok, wire::encode(answer));
}

void Core::Impl::write_chronicle(Now now, std::uint64_t client, wire::ChronicleEntry entry) {
  if (entry.what != wire::Happened::told)
    return reply(client, exit_code::usage, "only the cluster itself writes what happened");
  tell(now, std::move(entry));
  reply(client, exit_code::ok, "");
}

/// Returns false for an ordinary attribute.
bool Core::Impl::tell_for_agent(Now now, std::uint64_t client, const wire::ipc::SetAttribute& wanted) {
  const bool warns = wanted.name.starts_with(warning_attribute_prefix);
  if (!wanted.is_private || !wanted.value || !(warns || wanted.name.starts_with(event_attribute_prefix))) return false;
  const std::string_view prefix = warns ? warning_attribute_prefix : event_attribute_prefix;
  tell_news(now, warns, *wanted.value, wanted.name.substr(prefix.size()));
  reply(client, exit_code::ok, "");
  return true;
}

/// Writes a sentence about this node, or about one of its resources.
void Core::Impl::tell_news(Now now, bool warns, std::string text, std::string resource) {
  tell(now, {.what = warns ? wire::Happened::warned : wire::Happened::noted,
             .node = self_name().value,
             .resource = std::move(resource),
             .why = std::move(text)});
}

}  // namespace systole::controller
