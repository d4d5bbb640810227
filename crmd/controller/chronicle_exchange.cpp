// SPDX-License-Identifier: GPL-2.0-or-later
#include "crmd/controller/chronicle_exchange.hpp"

#include <algorithm>

namespace systole::controller {

void ChronicleExchange::on(Now now, wire::ChronicleEntry entry) {
  if (entry.at_ms == 0) entry.at_ms = now.epoch_ms;
  chronicle_.write(std::move(entry));
}

void ChronicleExchange::on(Now /*now*/, const membership::PeerUp& up) {
  theirs_.erase(up.peer);
  if (!config_.is_witness(up.peer) && !config_.is_witness(config_.membership.self))
    out_.send(up.peer, ChronicleExtent{wire::numbers_of(chronicle_.entries())});
}

void ChronicleExchange::on(Now /*now*/, const ExtentFrom& theirs) {
  std::vector<wire::ChronicleEntry> missing = wire::beyond(theirs.extent, chronicle_.entries());
  theirs_[theirs.node] = wire::numbers_of(chronicle_.entries());
  if (!missing.empty()) out_.send(theirs.node, ChronicleEntries{std::move(missing)});
}

void ChronicleExchange::on(Now /*now*/, const EntriesFrom& news) {
  if (const auto extent = theirs_.find(news.node); extent != theirs_.end())
    for (const wire::ChronicleEntry& entry : news.entries) {
      std::uint32_t& newest = extent->second[entry.life];
      newest = std::max(newest, entry.number);
    }
  chronicle_.add(news.entries);
}

void ChronicleExchange::on(Now now, Flush /*flush*/) {
  if (std::exchange(flushed_, chronicle_.version()) == chronicle_.version()) return;
  out_.add(KeepChronicle{});
  for (const auto& [node, extent] : theirs_) on(now, ExtentFrom{node, extent});
}

}  // namespace systole::controller
