// SPDX-License-Identifier: GPL-2.0-or-later
// Compares what two servers have besides rows: the definitions of databases, tables and programs, and the accounts.
// Each server returns a checksum for each object, without the properties that differ on a sound replica. Pure.
#pragma once

#include <compare>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "agents/mysql/sql/dialect.hpp"

namespace systole::mysql {

struct DefinedObject {
  /// The numbers are part of the procedure's text. The row of the kind `question` identifies its query.
  enum class Kind {
    question,
    database,
    table,
    indexes,
    foreign_keys,
    checks,
    check,
    view,
    trigger,
    event,
    routine,
    account
  };
  Kind kind = Kind::question;
  std::string owner = {}, name = {};  // the schema and the name, or the user and the host
  auto operator<=>(const DefinedObject&) const = default;
};
struct Definition {
  std::string sum = {};     // "": the object does not exist
  std::string engine = {};  // of a table; "" if the server cannot read its definition
  auto operator<=>(const Definition&) const = default;
};
using Definitions = std::map<DefinedObject, Definition>;

struct DefinitionDifference {
  DefinedObject object;
  Definition here, there;
  auto operator<=>(const DefinitionDifference&) const = default;
  /// The log does not have a session's default_storage_engine. A copy would only make the replica's table less safe.
  bool is_only_safer_engine() const {
    return here.sum == there.sum && here.engine == "InnoDB" && !there.engine.empty();
  }
  bool is_unreadable_there() const {
    return object.kind == DefinedObject::Kind::table && !there.sum.empty() && there.engine.empty();
  }
  std::string words() const;  // "view shop.sales"
};

/// Returns columns kind, owner, name, sum and engine for what the privilege SELECT shows. Each node may have its own
/// accounts of `local_users` for localhost.
std::string definitions_question(Product product, const std::vector<std::string>& local_users);
/// The same for views, triggers, events and constraints. The privileges that show these also allow changing them, so
/// the replication account calls a procedure that runs this query.
std::string guarded_definitions_question(Product product);
inline constexpr std::string_view definitions_procedure = "systole.definitions";

/// Selects the running statements that mention a change of a definition. That can be visible before it is logged.
std::string redefining_question();
/// Returns whether one of them is such a change. Any account can have the words in a comment or a text.
bool may_redefine(std::string_view statement);
/// Returns columns s and t for the views, the functions and the tables with triggers.
std::string indirect_question();

class DefinitionCheck {
 public:
  using Differences = std::set<DefinitionDifference>;
  static Differences between(const Definitions& here, const Definitions& there, Product product);

  /// Takes what differed while no definition was being changed. Returns the objects that have differed in
  /// the same way several times in a row, or none if all are equal; nullopt: the comparison must be repeated.
  std::optional<Differences> judge(const Differences& found);
  bool has_suspicion() const { return !suspected_.empty(); }

 private:
  Differences suspected_;
  unsigned times_ = 0;
};

}  // namespace systole::mysql
