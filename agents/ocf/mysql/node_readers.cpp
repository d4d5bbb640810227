// SPDX-License-Identifier: GPL-2.0-or-later
// Both the server and the cluster may know a machine by a name or by an address.
#include "agents/ocf/mysql/node_readers.hpp"

#include <algorithm>

#include "agents/mysql/sql/connection.hpp"
#include "common/base/text.hpp"

namespace systole::mysql {

void NodeReaders::check(std::vector<Reader>& readers, const std::vector<std::string>& members,
                        const std::string& in_sync) {
  std::vector<std::string> nodes = members;
  if (!in_sync.empty() && !has(nodes, in_sync)) nodes.push_back(in_sync);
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

bool NodeReaders::is_node(const std::string& host, std::vector<std::string> nodes) {
  constexpr Duration resolver_timeout = 500ms;
  std::erase(nodes, cluster_.self());
  const auto addresses = sql::resolve(host, Deadline::in(resolver_timeout));
  return addresses && std::ranges::any_of(nodes, [&](const std::string& node) {
           const auto known = sql::resolve(cluster_.address_of(node), Deadline::in(resolver_timeout));
           return known && std::ranges::find_first_of(*known, *addresses) != known->end();
         });
}

}  // namespace systole::mysql
