// SPDX-License-Identifier: GPL-2.0-or-later
// Compares what two servers have besides rows: the definitions of databases, tables and programs, and the accounts.
// Each server returns a checksum for each object, without the properties that differ on a sound replica. Pure.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <tuple>
#include <vector>

#include "agents/mysql/server/dialect.hpp"

namespace systole::mysql {

/// Checksums by name, such as "view shop.sales".
using Definitions = std::map<std::string, std::string>;

/// Returns columns name and sum for what the privilege SELECT shows. Each node may have its own accounts of
/// `local_users` for localhost.
std::string definitions_question(Product product, const std::vector<std::string>& local_users);
/// The same for views, triggers, events and constraints. The privileges that show these also allow changing them, so
/// the replication account calls a procedure that runs this query. The row `question_row` identifies the query.
std::string guarded_definitions_question(Product product);
inline constexpr std::string_view definitions_procedure = "systole.definitions";
inline constexpr const char* question_row = "question";

/// Returns the number of other sessions that may be changing a definition. That can be visible before it is logged.
std::string redefining_question();
/// Returns columns s and t for the views, the functions and the tables with triggers.
std::string indirect_question();

class DefinitionCheck {
 public:
  /// The name, and its checksums here and there.
  using Differences = std::set<std::tuple<std::string, std::string, std::string>>;
  static Differences between(const Definitions& here, const Definitions& there, Product product);

  /// Takes what differed while no definition was being changed. Returns the names of the objects that have differed in
  /// the same way several times in a row, or none if all are equal; nullopt: the comparison must be repeated.
  std::optional<std::vector<std::string>> judge(const Differences& found);
  bool has_suspicion() const { return !suspected_.empty(); }

 private:
  Differences suspected_;
  unsigned times_ = 0;
};

}  // namespace systole::mysql
