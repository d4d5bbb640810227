// SPDX-License-Identifier: GPL-2.0-or-later
// The transactions of a server, in the form of either product. The controller compares only these, so it does not know
// which product it runs. gtid.hpp and gtid_set.hpp define each operation for its form.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "agents/mysql/binlog/gtid.hpp"
#include "agents/mysql/binlog/gtid_set.hpp"

namespace systole::mysql {

struct History {
  History() = default;
  History(GtidList its_list, GtidSet its_set = {}) : list(std::move(its_list)), set(std::move(its_set)) {}
  History(GtidSet its_set) : set(std::move(its_set)) {}

  bool empty() const { return list.empty() && set.empty(); }
  bool operator==(const History&) const = default;

  GtidList list;  // MariaDB: a position or a state
  GtidSet set;    // MySQL
};

/// nullopt: the text has neither form.
std::optional<History> parse_history(std::string_view text);
std::string to_string(const History& history);

History position_of(const History& history);
History merged(const History& one, const History& other);
/// Adds the next transaction to a state.
void add_to_state(History& state, const History& gtid);
bool contains(const History& have, const History& wanted);
/// Returns how many transactions of `wanted` are not in `have`.
std::uint64_t missing(const History& have, const History& wanted);
/// Names transactions of `position` that the primary never had; nullopt: there are none.
std::optional<std::string> diverged(const History& position, const History& primary);
/// Names transactions that a binary log had before, and no longer has; nullopt: there are none.
std::optional<std::string> first_lost(const History& before, const History& now);

}  // namespace systole::mysql
