// SPDX-License-Identifier: GPL-2.0-or-later
#include "agents/mysql/follower_sql/accounts.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "agents/mysql/policy/unproven.hpp"
#include "agents/mysql/server/checks.hpp"
#include "agents/mysql/sql/literal.hpp"
#include "agents/mysql/sql/process_list.hpp"
#include "common/base/text.hpp"
#include "common/config/key_file.hpp"

namespace systole::mysql {
namespace {

bool is_of_systole(const std::string& user, const Settings& settings) {
  return user.starts_with("systole_") || (user == settings.replication.user && user != "root");
}

bool is_of_server(const std::string& user, const std::string& host, const Settings& settings) {
  return host == "localhost" && (has(own_users(settings), user) || user.starts_with("mysql."));
}

struct ListedAccount {
  std::string name, plain;  // with and without quotes
  bool is_role = false, is_in_use = false;
  std::string definition = {};
};

/// Leaves out what the server has not loaded, such as host names with skip_name_resolve.
std::vector<ListedAccount> list_accounts(Dialogue& server, const Settings& settings) {
  constexpr unsigned no_such_account = 1133;
  const sql::Table all =
      server.ask("SELECT User u, Host h, CURRENT_USER() own /*M! , is_role */ FROM mysql.user ORDER BY 1, 2");
  std::vector<ListedAccount> accounts;
  for (std::size_t i = 0; i < all.rows.size(); ++i) {
    const std::string user = all.text(i, "u"), host = all.text(i, "h");
    const bool is_role = all.text(i, "is_role") == "Y";
    if (is_of_systole(user, settings) || is_of_server(user, host, settings)) continue;
    const std::string name = sql_identifier(user) + (is_role ? "" : "@" + sql_identifier(host));
    const auto shown = is_role ? sql::Table() : server.attempt("SHOW CREATE USER " + name);
    if (!shown && shown.error().number != no_such_account) server.error.note(shown.error());
    if (shown)
      accounts.push_back({name, user + "@" + host, is_role, all.text(i, "own") == user + "@" + host,
                          is_role ? "CREATE ROLE " + name : shown->value()});
  }
  return accounts;
}

/// MySQL has no statement that shows or sets the hash of a retained password. The keys are USER@HOST.
std::map<std::string, std::string> second_passwords(Dialogue& source) {
  const sql::Table all = source.ask(
      "SELECT CONCAT(User, '@', Host) name, COALESCE(NULL /*!80014 , User_attributes->'$.additional_password' */) hash "
      "FROM mysql.user HAVING hash IS NOT NULL");
  std::map<std::string, std::string> statements;
  for (std::size_t i = 0; i < all.rows.size(); ++i)
    statements[all.text(i, "name")] = fmt::format(
        "UPDATE mysql.user SET User_attributes = JSON_SET(IFNULL(User_attributes, JSON_OBJECT()), "
        "'$.additional_password', "
        "CAST({} AS JSON)) WHERE CONCAT(User, '@', Host) = {}",
        sql_literal(all.text(i, "hash")), sql_literal(all.text(i, "name")));
  return statements;
}

bool is_locked(std::string_view definition) {
  for (std::string_view token; !(token = take_sql_token(definition)).empty();)
    if (token == "LOCK") return true;
  return false;
}

/// Debian's former account for maintenance is the definer of whatever was loaded with debian.cnf. A new server may lack
/// it, and then gets it without a login. The triggers of a cluster are hidden, but there it is locked if it is needed.
std::optional<ListedAccount> former_maintainer(Dialogue& source) {
  const std::string name = "`debian-sys-maint`@`localhost`", plain = "debian-sys-maint@localhost";
  if (source.ask("SELECT 1 FROM mysql.user WHERE CONCAT(User, '@', Host) = " + sql_literal(plain)).rows.empty())
    return std::nullopt;
  const auto defines = [&](const char* kind) {
    const std::string question = fmt::format("SELECT 1 FROM information_schema.{} WHERE DEFINER = '{}'", kind, plain);
    return !source.ask(question, 1h).rows.empty();
  };
  if (!is_locked(source.ask("SHOW CREATE USER " + name).value()) &&
      std::ranges::none_of(std::array{"VIEWS", "ROUTINES", "TRIGGERS", "EVENTS"}, defines))
    return std::nullopt;
  return ListedAccount{.name = name, .plain = plain, .definition = "CREATE USER " + name + " ACCOUNT LOCK"};
}

/// In the order of the closure. On MariaDB, only the default for transactions applies to root.
constexpr std::array<std::pair<std::string_view, bool>, 4> closed_values{
    {{"event_scheduler", false}, {"read_only", true}, {"super_read_only", true}, {"tx_read_only", true}}};

std::string script_of(const Closure& closure, bool closes) {
  std::vector<std::string> names, statements{"DO 0"};
  for (const std::string& account : closure.accounts)
    if (const std::size_t at = account.rfind('@'); at != account.npos)
      names.push_back(sql_identifier(account.substr(0, at)) + "@" + sql_identifier(account.substr(at + 1)));
  if (!names.empty())
    statements.push_back(
        fmt::format("ALTER USER IF EXISTS {} ACCOUNT {}", join(names, ", "), closes ? "LOCK" : "UNLOCK"));
  for (const auto& [name, value] : closed_values)
    if (has(closure.variables, name))
      statements.push_back(fmt::format("SET GLOBAL {} = {}", name, value == closes ? "ON" : "OFF"));
  if (!closes) std::ranges::reverse(statements);
  return join(statements, "; ");
}

}  // namespace

bool has_comment_in_column(std::string_view line) {
  for (bool has_columns = false; !line.empty();) {
    const char* const begin = line.data();
    const char* const end = begin + line.size();
    const std::string_view token = take_sql_token(line);
    if (has_columns && !trim(std::string_view(begin, token.empty() ? end : token.data())).empty()) return true;
    if (token.empty()) break;
    has_columns |= token == "(";
  }
  return false;
}

std::vector<std::string> grants_by_column(const std::string& line) {
  std::string_view rest = line;
  if (take_sql_token(rest) != "GRANT") return {line};
  std::vector<std::string> grants;
  std::string privilege;  // whose columns are being read
  bool has_columns = false;
  const char* begin = rest.data();
  for (std::string_view token; !(token = take_sql_token(rest)).empty();) {
    if (privilege.empty() ? !has({"(", ",", "ON"}, token) : !has({",", ")"}, token)) continue;
    const std::string_view part = trim(std::string_view(std::exchange(begin, rest.data()), token.data()));
    if (token == "(") {
      privilege = part;
      has_columns = true;
    } else if (!part.empty()) {
      grants.push_back(privilege.empty() ? std::string(part) : fmt::format("{} ({})", privilege, part));
    }
    if (token == ")") privilege.clear();
    if (token != "ON") continue;
    if (!has_columns) break;
    for (std::string& each : grants) each = fmt::format("GRANT {} ON{}", each, rest);
    return grants;
  }
  return {line};
}

std::string reading_grant(const std::string& line, const std::string& kept) {
  if (line.starts_with("SET DEFAULT ROLE ")) return line;
  // The account's name ends before the first keyword. What follows can be a password, or the right to grant.
  std::string_view rest = line;
  std::string privilege, target;
  for (std::string_view token; !(token = take_sql_token(rest)).empty();) {
    if (!target.empty() && has({"IDENTIFIED", "REQUIRE", "WITH"}, token)) break;
    if (token == "ON" || !target.empty())
      target += fmt::format("{}{}", token == "@" || target.ends_with('@') ? "" : " ", token);
    if (target.empty() && has({"ALL", kept}, token)) privilege = kept;
    if (target.empty() && token == kept && rest.starts_with(" ("))
      while (!rest.empty() && token != ")") privilege += token = take_sql_token(rest);
  }
  if (!line.starts_with("GRANT ")) return {};
  if (target.empty()) return line;  // of a role
  return privilege.empty() ? "" : "GRANT " + privilege + target;
}

AccountSteps account_steps(Dialogue& source, const Settings& settings) {
  using enum ReplayStep::Kind;
  source.ask("SET @unused = 0 /*!80017 , print_identified_with_as_hex = ON */");
  AccountSteps steps;
  std::string everything;
  std::vector<std::size_t> with_default_role;
  std::vector<std::string> definers;  // their views cannot be opened unless they may call functions
  for (const auto& row : source.ask("SELECT DISTINCT DEFINER FROM information_schema.VIEWS", 1h).rows)
    definers.push_back(row.front().value_or(""));
  const auto retained = second_passwords(source);
  std::vector<ListedAccount> listed = list_accounts(source, settings);
  const auto maintainer = former_maintainer(source);
  if (maintainer) listed.push_back(*maintainer);
  for (const ListedAccount& account : listed) {
    const bool is_public = account.name == "`PUBLIC`";
    std::string all = account.definition;
    if (const std::size_t name_at = sizeof "CREATE USER"; !is_public && all.size() > name_at)
      steps.creation.push_back({definition, all.insert(name_at, "IF NOT EXISTS ")});
    if (const auto found = retained.find(account.plain); found != retained.end()) {
      steps.creation.insert(steps.creation.end(), {{definition, found->second}, {definition, "FLUSH PRIVILEGES"}});
      all += found->second;
    }
    const sql::Table grants = source.ask("SHOW GRANTS FOR " + account.name);
    const bool has_exceptions = std::ranges::any_of(
        grants.rows, [](const auto& row) { return row.front().value_or("").starts_with("REVOKE"); });
    std::vector<std::string> lines;
    for (const auto& row : grants.rows) {
      const std::string line = row.front().value_or("");
      if (has_comment_in_column(line))
        source.error.note({Errc::invalid, fmt::format("{} has a privilege on a column whose name the source prints "
                                                      "like an SQL comment: revoke it there",
                                                      without_controls(account.name))});
      std::ranges::move(grants_by_column(line), std::back_inserter(lines));
    }
    const bool is_maintainer = maintainer && account.name == maintainer->name;  // this server may have its own
    for (std::string& line : lines) {
      if (const std::size_t login = line.find(" IDENTIFIED "); is_maintainer && login != line.npos)
        line = line.substr(0, login) + (line.contains(" WITH GRANT OPTION") ? " WITH GRANT OPTION" : "");
      all += line;
      for (const std::string& kept : words(has(definers, account.plain) ? "SELECT EXECUTE" : "SELECT"))
        if (const std::string part = reading_grant(line, kept); !part.empty() && !has_exceptions)
          steps.creation.push_back({attempt, part});
      if (!line.starts_with("GRANT USAGE ") || line.contains(" GRANT OPTION"))
        steps.opening.push_back({definition, std::move(line)});
    }
    if (is_maintainer) continue;
    const char* const verb = is_public         ? "REVOKE ALL PRIVILEGES, GRANT OPTION FROM"
                             : account.is_role ? "DROP ROLE IF EXISTS"
                                               : "DROP USER IF EXISTS";
    if (all.contains("DEFAULT ROLE")) with_default_role.push_back(steps.removal.size());
    steps.removal.push_back(
        {is_public ? attempt : definition, fmt::format("{} {} -- {}", verb, account.name, text_fingerprint(all))});
    everything += all;
  }
  // They lose it whenever that role is made again.
  for (const std::size_t each : with_default_role)
    steps.removal[each].text += fmt::format(" {}", text_fingerprint(everything));
  return steps;
}

Result<std::string> new_password() {
  const auto key = config::random_key();
  if (!key) return key.error();
  return fmt::format("Sy-{:02x}", fmt::join(std::span(*key).first(16), ""));
}

void provide_reader(Dialogue& source, const Version& version, const sql::Account& account, bool requires_tls) {
  const std::string name = sql_literal(account.user) + "@'%'";
  // MariaDB logs the password of CREATE USER as it is.
  const auto interim = new_password();
  if (!interim) return source.error.note(interim.error());
  source.ask("DROP USER IF EXISTS " + name);
  source.ask(
      fmt::format("CREATE USER {} IDENTIFIED BY {} {} /*M!100403 PASSWORD EXPIRE NEVER */ /*!50706 PASSWORD EXPIRE "
                  "NEVER */ /*!80013 PASSWORD REQUIRE CURRENT OPTIONAL */",
                  name, sql_literal(*interim), requires_tls ? "REQUIRE SSL" : ""));
  source.ask(fmt::format("SET PASSWORD FOR {} = /*M! PASSWORD( */ {} /*M! ) */", name, sql_literal(account.password)));
  const char* const for_snapshots = traits_of(version.product).locates_snapshots ? ""
                                    : version < Version{8, 0, 23}                ? ", PROCESS, RELOAD"
                                                                                 : ", PROCESS, FLUSH_TABLES";
  source.ask(
      fmt::format("GRANT SELECT, SHOW VIEW, LOCK TABLES, REPLICATION SLAVE, REPLICATION CLIENT{} "
                  "ON *.* TO {}",
                  for_snapshots, name));
}

void end_sessions_of(Dialogue& server, const std::string& user, Duration least) {
  const std::string question = fmt::format(
      "SELECT ID FROM {} WHERE ID <> CONNECTION_ID() AND ABS(TIME) >= {} AND USER = ", process_list, least / 1s);
  for (const auto& row : server.ask(question + sql_literal(user)).rows)
    static_cast<void>(server.attempt("KILL CONNECTION " + row.front().value_or("")));
}

void end_client_sessions(Dialogue& server, const Settings& settings, bool is_cluster) {
  // See client_threads() for the order. On MySQL, the threads of replication can have the user who has started them.
  const sql::Table all =
      server.ask(fmt::format("SELECT ID, USER, HOST FROM {} WHERE ID <> CONNECTION_ID() AND USER <> 'system user' "
                             "AND COMMAND NOT IN ('Daemon', 'Binlog Dump', 'Binlog Dump GTID') /*!80022 AND ID NOT IN "
                             "(SELECT IFNULL(PROCESSLIST_ID, 0) FROM performance_schema.threads WHERE NAME RLIKE "
                             "'^thread/sql/(replica|slave)') */ ORDER BY STATE LIKE '%semi-sync%'",
                             process_list));
  std::string ids = "0";
  for (std::size_t i = 0; i < all.rows.size(); ++i) {
    const std::string user = all.text(i, "USER");
    if (is_of_systole(user, settings) || (is_cluster && is_of_server(user, all.text(i, "HOST"), settings))) continue;
    ids += fmt::format(", {}", parse_int<std::uint64_t>(all.text(i, "ID")).value_or(0));
  }
  // Galera refuses to end a session while it commits.
  for (const Deadline deadline = Deadline::in(short_statement);;) {
    const sql::Table left = server.ask(
        fmt::format("SELECT ID FROM {1} WHERE ID > 0 AND ID IN ({0}) ORDER BY FIELD(ID, {0})", ids, process_list));
    if (left.rows.empty()) return;
    for (const auto& row : left.rows) static_cast<void>(server.attempt("KILL CONNECTION " + row.front().value_or("")));
    if (!pause_for(10ms, deadline.at()))
      server.error.note({Errc::timeout, fmt::format("the session {} does not end", left.value())});
  }
}

std::string Closure::closing() const {
  return script_of(*this, true);
}

std::string Closure::reopening() const {
  return script_of(*this, false);
}

void reopen_server(Dialogue& server, const Closure& closure, const Settings& settings) {
  server.script(closure.reopening());
  if (has(closure.variables, "tx_read_only")) end_client_sessions(server, settings, false);
}

Closure plan_closure(Dialogue& server, const Settings& settings, bool is_cluster) {
  Closure closure;
  server.ask("SET @unused = 0 /*!80017 , print_identified_with_as_hex = ON */");
  if (server.ask("SELECT 0 /*M!100402 + 1 */ /*!50706 + 1 */").value() == "1")
    for (const ListedAccount& each : list_accounts(server, settings))
      if (!each.is_role && !each.is_in_use && !is_locked(each.definition)) closure.accounts.push_back(each.plain);
  // A cluster would take read_only for a failure.
  const sql::Table all = server.ask(fmt::format(
      "SHOW GLOBAL VARIABLES WHERE (Variable_name = 'event_scheduler' AND Value = 'ON') OR ({:d} AND Value = 'OFF' AND "
      "Variable_name IN ('read_only', 'super_read_only' /*M! , 'tx_read_only' */))",
      !is_cluster));
  for (const auto& row : all.rows) closure.variables.push_back(row.front().value_or(""));
  return closure;
}

}  // namespace systole::mysql
