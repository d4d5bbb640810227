// SPDX-License-Identifier: GPL-2.0-or-later
#include "agents/mysql/binlog/history.hpp"

namespace systole::mysql {
namespace {

std::optional<std::string> name_of(const std::optional<Gtid>& gtid, const GtidSet& set) {
  if (gtid) return to_string(*gtid);
  return set.empty() ? std::nullopt : std::optional(to_string(set));
}

}  // namespace

std::optional<History> parse_history(std::string_view text) {
  if (auto list = parse_gtids(text)) return std::move(*list);
  auto set = GtidSet::parse(text);
  return set && !set->empty() ? std::optional<History>(std::move(*set)) : std::nullopt;
}

std::string to_string(const History& history) {
  return to_string(history.list) + to_string(history.set);
}

History position_of(const History& history) {
  return {position_of(history.list), history.set};
}

History merged(const History& one, const History& other) {
  return {merged(one.list, other.list), one.set.with(other.set)};
}

void add_to_state(History& state, const History& gtid) {
  for (const Gtid& each : gtid.list) {
    std::erase_if(state.list, [&](const Gtid& old) { return old.domain == each.domain && old.server == each.server; });
    state.list.push_back(each);
  }
  state.set = state.set.with(gtid.set);
}

bool contains(const History& have, const History& wanted) {
  return contains(have.list, wanted.list) && have.set.contains(wanted.set);
}

std::uint64_t missing(const History& have, const History& wanted) {
  return missing(have.list, wanted.list) + wanted.set.without(have.set).count();
}

std::optional<std::string> diverged(const History& position, const History& primary) {
  return name_of(diverged(position.list, primary.list), position.set.without(primary.set));
}

std::optional<std::string> first_lost(const History& before, const History& now) {
  return name_of(first_lost(before.list, now.list), before.set.without(now.set));
}

}  // namespace systole::mysql
