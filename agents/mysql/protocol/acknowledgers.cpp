// SPDX-License-Identifier: GPL-2.0-or-later
// The server does not read the count and the connections at the same instant. So a reader counts as silent only after
// two samples, and a count that contradicts what is known makes all readers suspects again.
#include "agents/mysql/protocol/acknowledgers.hpp"

#include <algorithm>
#include <utility>

#include "common/base/text.hpp"

namespace systole::mysql {

Acknowledgers::Verdict Acknowledgers::sample(unsigned clients, const std::vector<Reader>& readers) {
  const std::vector<Reader> before = std::exchange(readers_, readers);
  const auto is_gone = [&](std::uint64_t id) { return std::ranges::count(readers, id, &Reader::id) == 0; };
  std::erase_if(silent_, is_gone);
  if (clients > readers.size() - silent_.size()) silent_.clear();
  if (clients == 0 || std::ranges::any_of(ours_, is_gone)) ours_.clear();
  if (clients <= (ours_.empty() ? 0U : 1U)) {
    for (const Reader& reader : before)
      if (!is_gone(reader.id) && !ours_.contains(reader.id)) silent_.insert(reader.id);
    return {};
  }
  unsigned of_nodes = 0;
  std::vector<std::string> outsiders;
  for (const Reader& reader : readers) {
    if (silent_.contains(reader.id)) continue;
    if (reader.from_node) ++of_nodes;
    if (!reader.from_node && !has(outsiders, reader.host)) outsiders.push_back(reader.host);
  }
  if (clients == 1 && outsiders.empty()) {
    vouch();
    return {};
  }
  return {.proven = false, .outsiders = clients > of_nodes ? outsiders : std::vector<std::string>{}};
}

void Acknowledgers::vouch() {
  ours_.clear();
  // The replica can look like an outsider, for example behind address translation.
  for (const bool from_node : {true, false}) {
    for (const Reader& reader : readers_)
      if (reader.from_node == from_node && !silent_.contains(reader.id)) ours_.insert(reader.id);
    if (!ours_.empty()) return;
  }
}

}  // namespace systole::mysql
