// SPDX-License-Identifier: GPL-2.0-or-later
#include "agents/mysql/server/definitions.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <cstdint>
#include <utility>

#include "agents/mysql/policy/comparison.hpp"
#include "agents/mysql/policy/unproven.hpp"
#include "agents/mysql/sql/process_list.hpp"
#include "common/base/text.hpp"

namespace systole::mysql {
namespace {

using ObjectKind = DefinedObject::Kind;

/// Rows of a catalog that belong to the definitions of objects.
struct Catalog {
  ObjectKind kind;
  std::string_view from;
  std::string_view owner, name;  // the columns with the schema and the name, or with the user and the host
  std::string cells;             // expressions, separated by blanks
  std::string condition = "TRUE";
  std::string_view engine = "''";
};

std::string sums_question(const std::vector<Catalog>& catalogs, std::string_view local_users = {}) {
  std::vector<std::string> parts;
  for (const Catalog& each : catalogs) {
    std::vector<std::string> cells;
    for (const std::string& cell : words(each.cells)) cells.push_back(fmt::format("IFNULL(CRC32({}),'')", cell));
    const bool is_account = each.kind == ObjectKind::account;
    const std::string is_compared = is_account ? fmt::format("NOT ({} = 'localhost' AND CAST({} AS BINARY) IN ({}))",
                                                             each.name, each.owner, local_users)
                                               : fmt::format("{} NOT IN {}", each.owner, system_schemas);
    parts.push_back(fmt::format(
        "SELECT {} AS kind, CAST({} AS BINARY) AS owner, CAST({} AS BINARY) AS name, CAST({} AS BINARY) AS e, "
        "CRC32(CONCAT_WS(',', {})) AS part FROM {}{} WHERE {} AND {}",
        static_cast<int>(each.kind), each.owner, each.name, each.engine, join(cells, ","),
        each.from.starts_with("mysql.") ? "" : "information_schema.", each.from, is_compared, each.condition));
  }
  return fmt::format(
      "SELECT kind, owner, name, SUM(part) AS sum, MAX(e) AS engine FROM ({}) AS parts GROUP BY kind, owner, name",
      join(parts, " UNION ALL "));
}

std::string privilege_columns(std::string_view more) {
  return join(words(
                  fmt::format("Select Insert Update Delete Create Drop Grant References Index Alter Create_tmp_table "
                              "Lock_tables Create_view Show_view Create_routine Alter_routine Execute Event Trigger {}",
                              more)),
              "_priv ") +
         "_priv";
}

std::vector<Catalog> catalogs_of_mariadb() {
  // A replica revokes SUPER and READ_ONLY ADMIN from clients that write to it (ADR 74). For an account that got ALL
  // from an older release, that also spells out the newer privileges. So they do not count beside SHUTDOWN.
  constexpr std::uint64_t shutdown = 1U << 7, older = (1U << 29) - 1, revocable = 1ULL << 15 | 1ULL << 33;
  std::string account = fmt::format("{0}&IF({0}&{1},{2},{3})", "CONVERT(JSON_VALUE(Priv,'$.access'),UNSIGNED)",
                                    shutdown, older & ~revocable, ~revocable);
  for (const std::string& key : words("plugin account_locked default_role is_role ssl_type ssl_cipher x509_issuer "
                                      "x509_subject password_lifetime max_questions max_updates max_connections "
                                      "max_user_connections max_statement_time"))
    account += fmt::format(" JSON_VALUE(Priv,'$.{}')", key);
  // With these plugins, each server draws its own salt.
  account += " IF(REGEXP_INSTR(Priv,'parsec|caching_sha2'),'',JSON_EXTRACT(Priv,'$**.authentication_string'))";
  return {{ObjectKind::routine, "mysql.proc", "db", "name",
           "type param_list returns body definer security_type is_deterministic sql_data_access sql_mode"},
          {ObjectKind::account, "mysql.global_priv", "User", "Host", account},
          {ObjectKind::account, "mysql.roles_mapping", "User", "Host", "Role Admin_option"}};
}

std::vector<Catalog> catalogs_of_mysql() {
  return {{ObjectKind::routine, "ROUTINES", "ROUTINE_SCHEMA", "ROUTINE_NAME",
           "ROUTINE_TYPE ROUTINE_DEFINITION DEFINER SECURITY_TYPE IS_DETERMINISTIC SQL_DATA_ACCESS SQL_MODE"},
          {ObjectKind::routine, "PARAMETERS", "SPECIFIC_SCHEMA", "SPECIFIC_NAME",
           "ORDINAL_POSITION PARAMETER_MODE PARAMETER_NAME DTD_IDENTIFIER COLLATION_NAME"},
          {ObjectKind::account, "mysql.user", "User", "Host",
           "plugin authentication_string account_locked password_expired password_lifetime ssl_type ssl_cipher "
           "x509_issuer x509_subject max_questions max_updates max_connections max_user_connections "
           "JSON_EXTRACT(User_attributes,'$.Restrictions') " +
               privilege_columns("Reload Shutdown Process File Show_db Super Repl_slave Repl_client Create_user "
                                 "Create_tablespace Create_role Drop_role")},
          {ObjectKind::account, "mysql.global_grants", "USER", "HOST", "PRIV WITH_GRANT_OPTION"},
          {ObjectKind::account, "mysql.role_edges", "TO_USER", "TO_HOST", "FROM_USER FROM_HOST WITH_ADMIN_OPTION"},
          {ObjectKind::account, "mysql.default_roles", "USER", "HOST", "DEFAULT_ROLE_USER DEFAULT_ROLE_HOST"}};
}

}  // namespace

std::string definitions_question(Product product, const std::vector<std::string>& local_users) {
  const bool is_mysql = product == Product::mysql;
  std::vector<Catalog> all = is_mysql ? catalogs_of_mysql() : catalogs_of_mariadb();
  all.insert(
      all.end(),
      {{ObjectKind::database, "SCHEMATA", "SCHEMA_NAME", "''", "DEFAULT_COLLATION_NAME"},
       {ObjectKind::table, "TABLES", "TABLE_SCHEMA", "TABLE_NAME", "TABLE_TYPE TABLE_COLLATION", "TABLE_TYPE <> 'VIEW'",
        "ENGINE"},
       // The types of a view's columns depend on the server's settings.
       {ObjectKind::table, "COLUMNS", "TABLE_SCHEMA", "TABLE_NAME",
        "ORDINAL_POSITION COLUMN_NAME COLUMN_TYPE COLLATION_NAME IS_NULLABLE COLUMN_DEFAULT EXTRA "
        "GENERATION_EXPRESSION",
        "(TABLE_SCHEMA, TABLE_NAME) NOT IN (SELECT TABLE_SCHEMA, TABLE_NAME FROM information_schema.TABLES WHERE "
        "TABLE_TYPE = 'VIEW')"},
       {ObjectKind::table, "PARTITIONS", "TABLE_SCHEMA", "TABLE_NAME",
        "PARTITION_NAME SUBPARTITION_NAME PARTITION_METHOD PARTITION_EXPRESSION PARTITION_DESCRIPTION",
        "PARTITION_METHOD <> 'SYSTEM_TIME'"},  // each server adds those by itself
       {ObjectKind::indexes, "STATISTICS", "TABLE_SCHEMA", "TABLE_NAME",
        fmt::format("INDEX_NAME SEQ_IN_INDEX COLUMN_NAME NON_UNIQUE SUB_PART INDEX_TYPE COLLATION {}",
                    is_mysql ? "EXPRESSION IS_VISIBLE" : "CONCAT(''/*M!100600,IGNORED*/)")},
       {ObjectKind::account, "mysql.db", "User", "Host", "Db " + privilege_columns("")},
       {ObjectKind::account, "mysql.tables_priv", "User", "Host", "Db Table_name Table_priv", "Table_priv <> ''"},
       {ObjectKind::account, "mysql.columns_priv", "User", "Host", "Db Table_name Column_name Column_priv"},
       {ObjectKind::account, "mysql.proxies_priv", "User", "Host", "Proxied_user Proxied_host With_grant",
        "User <> 'root'"},
       // The primary grants a new routine to its creator, and a replica to its definer (automatic_sp_privileges).
       {ObjectKind::account, "mysql.procs_priv", "User", "Host", "Db Routine_name Routine_type Proc_priv",
        fmt::format("Proc_priv NOT LIKE '%Alter%' AND CAST(CONCAT(User, '@', Host) AS BINARY) NOT IN (SELECT "
                    "CAST(DEFINER AS BINARY) FROM {})",
                    is_mysql ? "information_schema.ROUTINES" : "mysql.proc")}});
  std::vector<std::string> users;
  for (const std::string& user : local_users) users.push_back(name_literal(user));
  return sums_question(all, join(users, ", "));
}

std::string guarded_definitions_question(Product product) {
  const bool is_mysql = product == Product::mysql;
  const std::string question = sums_question(
      {{ObjectKind::view, "VIEWS", "TABLE_SCHEMA", "TABLE_NAME", "VIEW_DEFINITION CHECK_OPTION DEFINER SECURITY_TYPE"},
       {ObjectKind::trigger, "TRIGGERS", "TRIGGER_SCHEMA", "TRIGGER_NAME",
        "EVENT_OBJECT_TABLE EVENT_MANIPULATION ACTION_TIMING ACTION_ORDER ACTION_STATEMENT DEFINER SQL_MODE"},
       // A server that starts drops the events that have expired.
       {ObjectKind::event, "EVENTS", "EVENT_SCHEMA", "EVENT_NAME",
        "EVENT_DEFINITION DEFINER EXECUTE_AT INTERVAL_VALUE INTERVAL_FIELD STARTS ENDS ON_COMPLETION",
        "(ON_COMPLETION = 'PRESERVE' OR IFNULL(EXECUTE_AT, ENDS) IS NULL)"},
       // Whether a rule is called RESTRICT or NO ACTION depends on the algorithm that has added it.
       {ObjectKind::foreign_keys, "REFERENTIAL_CONSTRAINTS", "CONSTRAINT_SCHEMA", "TABLE_NAME",
        "CONSTRAINT_NAME UPDATE_RULE='CASCADE' DELETE_RULE='CASCADE' LOCATE('SET',UPDATE_RULE) "
        "LOCATE('SET',DELETE_RULE)"},
       {ObjectKind::foreign_keys, "KEY_COLUMN_USAGE", "TABLE_SCHEMA", "TABLE_NAME",
        "CONSTRAINT_NAME ORDINAL_POSITION COLUMN_NAME REFERENCED_TABLE_NAME REFERENCED_COLUMN_NAME",
        "REFERENCED_TABLE_NAME IS NOT NULL"},
       {is_mysql ? ObjectKind::check : ObjectKind::checks, "CHECK_CONSTRAINTS", "CONSTRAINT_SCHEMA",
        is_mysql ? "CONSTRAINT_NAME" : "TABLE_NAME", "CONSTRAINT_NAME CHECK_CLAUSE"}});
  return fmt::format("{} UNION ALL SELECT {}, '', '', {}, ''", question, static_cast<int>(ObjectKind::question),
                     text_fingerprint(question));
}

std::string redefining_question() {
  return fmt::format(
      "SELECT LEFT(INFO, 4000) AS redefining FROM {} WHERE LOWER(INFO) NOT RLIKE "
      "'^[[:space:]]*(select|insert|update|delete|replace)' AND LOWER(LEFT(INFO, 4000)) RLIKE "
      "'(create|alter|drop|rename|grant|revoke|truncate|optimize|repair|password|role)[^a-z_]'",
      process_list);
}

bool may_redefine(std::string_view statement) {
  const std::string verb = opening_of(statement, "").verb;
  if (verb != "set")
    return has({"create", "alter", "drop", "rename", "grant", "revoke", "truncate", "optimize", "repair"}, verb);
  take_sql_token(statement);
  return has({"password", "default"}, lower(take_sql_token(statement)));
}

std::string indirect_question() {
  return "SELECT CAST(TABLE_SCHEMA AS BINARY) AS s, CAST(TABLE_NAME AS BINARY) AS t FROM information_schema.TABLES "
         "WHERE "
         "TABLE_TYPE = 'VIEW' OR ENGINE = 'MRG_MyISAM' UNION SELECT EVENT_OBJECT_SCHEMA, EVENT_OBJECT_TABLE FROM "
         "information_schema.TRIGGERS UNION SELECT ROUTINE_SCHEMA, ROUTINE_NAME FROM information_schema.ROUTINES WHERE "
         "ROUTINE_TYPE <> 'PROCEDURE'";
}

std::string DefinitionDifference::words() const {
  constexpr std::array<std::string_view, 12> kinds{
      "question", "database", "table",   "the indexes of", "the foreign keys of", "the checks of", "check", "view",
      "trigger",  "event",    "routine", "account"};
  const char* const separator = object.kind == ObjectKind::database  ? ""
                                : object.kind == ObjectKind::account ? "@"
                                                                     : ".";
  const std::string name = without_controls(object.owner + separator + object.name);
  if (is_only_safer_engine()) return fmt::format("the engine of {} (convert it to InnoDB on the primary)", name);
  const auto kind = static_cast<std::size_t>(object.kind);
  return fmt::format("{} {}", kind < kinds.size() ? kinds[kind] : "object", name);
}

DefinitionCheck::Differences DefinitionCheck::between(const Definitions& here, const Definitions& there,
                                                      Product product) {
  Differences all;
  const auto both_of = [&](const DefinedObject& object) {
    const auto in = [&](const Definitions& side) { return side.contains(object) ? side.at(object) : Definition{}; };
    return DefinitionDifference{object, in(here), in(there)};
  };
  for (const Definitions* const side : {&here, &there})
    for (const auto& [object, definition] : *side) {
      const DefinitionDifference both = both_of(object);
      if (both.here == both.there) continue;
      // MariaDB lists every folder in its datadir as a database.
      if (product == Product::mariadb && object.kind == ObjectKind::database &&
          (both.here.sum.empty() || both.there.sum.empty()))
        continue;
      // Each engine has its own types of indexes.
      const DefinitionDifference table = both_of({ObjectKind::table, object.owner, object.name});
      if (object.kind != ObjectKind::indexes || table.here.engine == table.there.engine) all.insert(both);
    }
  return all;
}

std::optional<DefinitionCheck::Differences> DefinitionCheck::judge(const Differences& found) {
  std::erase_if(suspected_, [&](const auto& each) { return !found.contains(each); });
  times_ = suspected_.empty() ? 1 : times_ + 1;
  if (times_ == 1) suspected_ = found;
  if (!found.empty() && times_ < suspicions) return std::nullopt;
  return std::exchange(suspected_, {});
}

}  // namespace systole::mysql
