// SPDX-License-Identifier: GPL-2.0-or-later
// `systole init --from`. The token of a remote copy is NAME/HOST:PORT,…/FINGERPRINT,…
#include "tools/mysql/source_setup.hpp"

#include <fmt/format.h>
#include <unistd.h>

#include <iostream>

#include "agents/mysql/follower_sql/accounts.hpp"
#include "agents/mysql/server/profile.hpp"
#include "cib/xml/cib_xml.hpp"
#include "common/base/text.hpp"
#include "common/client/manager.hpp"
#include "tools/mysql/setup.hpp"
#include "tools/mysql/source.hpp"
#include "tools/mysql/versions.hpp"

namespace systole::tools {
namespace {

using mysql::ServerVariables;

std::string parameter_xpath(const std::string& resource, const std::string& name) {
  return fmt::format("//primitive[@id='{}']/instance_attributes/nvpair[@name='{}']", resource, name);
}

/// No password is on the command line, where local users could see it.
Result<mysql::SourceAccess> access_from(const SourceOptions& options) {
  mysql::SourceAccess access{.is_cluster = options.has_token(), .ca = options.ca == "none" ? "" : options.ca};
  if (!access.ca.empty() && (!access.ca.starts_with('/') || access.ca.contains(';')))
    return Error{Errc::invalid, "--from-ca needs an absolute path without a semicolon, or 'none'"};
  const std::vector<std::string> parts = split(options.from, '/');
  const std::size_t at = options.from.rfind('@');
  if ((access.is_cluster ? parts.size() != 3 : at == 0) || options.from.contains(';'))
    return Error{Errc::invalid,
                 "--from needs USER@HOST, where USER is an administrator of that server, or the token that "
                 "'systole node add --remote' prints"};
  if (access.is_cluster) {
    if (parts[2].empty() && access.ca.empty())
      return Error{Errc::invalid, "that cluster has certificates of its own: name their authority with --from-ca"};
    access.account.user = std::string(mysql::follower_prefix) + parts[0];
    access.hosts = split(parts[1], ',');
    if (access.ca.empty()) access.fingerprints = split(parts[2], ',');
  } else {
    const auto hosts = with_ports({options.from.substr(at + 1)});
    if (!hosts) return hosts.error();
    if (options.ca.empty())
      return Error{Errc::invalid,
                   "a machine that poses as that server could take over both databases. Add --from-ca FILE, with its "
                   "certificate or "
                   "that of its authority, or --from-ca none if you trust the network"};
    access.hosts = *hosts;
    access.account.user = access.administrator = options.from.substr(0, at);
  }
  access.account.password = ask_password(access.account.user, access.hosts[0]);
  return access;
}

/// A file with an old server's own certificate is pinned, because those that MySQL generates name no host.
Result<void> choose_tls(mysql::SourceAccess& access, mysql::Product product) {
  if (access.is_cluster) return {};
  mysql::SourceAccess tried = access;
  if (!access.ca.empty()) {
    const auto fingerprint = sql::fingerprint_of(std::exchange(tried.ca, ""));
    if (!fingerprint) return fingerprint.error();
    tried.fingerprints = {*fingerprint};
  }
  const auto opened = connect_to_source(tried, access.hosts[0], product);
  if (opened || opened.error().code == Errc::permission)
    access = tried;
  else if (access.ca.empty() && opened.error().code == Errc::protocol)
    access.encrypts = false;
  return {};
}

/// A database that `follows` already only gets a new login. It sees in the log whether XA is still in use.
std::vector<std::string> faults_of_source(mysql::SourceServer& source, ServerVariables its, const OwnServer& server,
                                          mysql::Dialogue& own, bool follows) {
  const std::string release = fmt::format("{} {}", product_of(source.version), to_string(source.version));
  if (source.version < server.traits().oldest_source)
    return {fmt::format("{} is too old to be followed: load a dump of it, or upgrade it to {}", release,
                        to_string(server.traits().oldest_source))};
  if (source.version.series() > server.release->series())
    return {fmt::format("it runs {}, but this machine has only {}", release, server.version)};
  std::vector<std::string> faults, needed;
  const mysql::Dialect dialect = mysql::Dialect::nearest(source.version);
  const sql::Table log = source.session.ask(std::string(dialect[mysql::Phrase::show_log]));
  if (its["log_bin"] != "ON") needed = {"log_bin", "binlog_format=ROW"};
  if (its["server_id"] == "0") needed.emplace_back("server_id=1");
  if ((its["wsrep_on"] == "ON" || is_replicating(source.session)) && its["log_slave_updates"] == "OFF")
    needed.emplace_back("log_slave_updates");
  if (!needed.empty()) faults.push_back(fmt::format("add {} to its configuration, and restart it", join(needed, ", ")));
  if (!(log.text(0, "Binlog_Do_DB") + log.text(0, "Binlog_Ignore_DB")).empty())
    faults.emplace_back("remove binlog_do_db and binlog_ignore_db from its configuration, and restart it");
  for (const auto& [name, value] :
       {std::pair("binlog_format", "ROW"), {"log_bin_compress", "OFF"}, {"binlog_transaction_compression", "OFF"}})
    if (its["log_bin"] == "ON" && its.contains(name) && its[name] != value)
      faults.push_back(
          fmt::format("run SET GLOBAL {} = {} there, add that to its configuration, and let its clients "
                      "reconnect",
                      name, value));
  if (!follows && source.session.ask("SHOW GLOBAL STATUS LIKE 'Com_xa_prepare'").text(0, "Value") != "0")
    faults.emplace_back("its clients use XA transactions: load a dump of it, or restart it if they no longer do");
  const sql::Table versioned = source.session.ask(
      "SELECT CONCAT(TABLE_SCHEMA, '.', TABLE_NAME) FROM information_schema.COLUMNS "
      "WHERE GENERATION_EXPRESSION = 'ROW START' AND DATA_TYPE = 'bigint'",
      1h);
  if (!versioned.rows.empty())
    faults.push_back(versioned.value() + " has a history by transaction id: drop its system versioning");
  if (const std::string& wanted = its["lower_case_table_names"];
      own.ask("SELECT @@lower_case_table_names").value() != wanted)
    faults.push_back(
        fmt::format("it has lower_case_table_names={}: set this machine's server up with the same", wanted));
  for (const auto& row : source.session
                             .ask("SELECT plugin, MIN(User) FROM mysql.user WHERE plugin <> '' AND NOT (Host = "
                                  "'localhost' AND User RLIKE '^(root|mysql|debian)') GROUP BY 1")
                             .rows)
    if (own.ask("SELECT PLUGIN_STATUS FROM information_schema.PLUGINS WHERE PLUGIN_NAME = " +
                sql_literal(row.front().value_or("")))
            .value() != "ACTIVE")
      faults.push_back(
          fmt::format("its account '{}' needs the plugin {}: enable that in this machine's configuration, and "
                      "restart the server",
                      row.back().value_or(""), row.front().value_or("")));
  return faults;
}

void note_what_is_left_behind(mysql::Dialogue& source) {
  const auto note = [&](std::string_view what, const std::string& question) {
    std::vector<std::string> names;
    for (const auto& row : source.ask(question + " LIMIT 20", 1h).rows) names.push_back(row.front().value_or(""));
    if (!names.empty()) say(fmt::format("Note: {} are NOT COPIED: {}.\n", what, without_controls(join(names, ", "))));
  };
  // The vendors' schema sys has the table sys_config.
  note(
      "these objects in the server's own schemas",
      "SELECT CONCAT(s, '.', n) FROM (SELECT EVENT_SCHEMA s, EVENT_NAME n, 1 e FROM information_schema.EVENTS UNION "
      "SELECT ROUTINE_SCHEMA, ROUTINE_NAME, ROUTINE_SCHEMA = 'mysql' FROM information_schema.ROUTINES WHERE "
      "ROUTINE_NAME NOT LIKE '%GeometryColumn' UNION SELECT TABLE_SCHEMA, TABLE_NAME, 0 FROM information_schema.TABLES "
      "WHERE TABLE_SCHEMA = 'sys') o WHERE s IN ('mysql', 'sys') AND (e OR NOT EXISTS (SELECT 1 FROM "
      "information_schema.TABLES WHERE TABLE_SCHEMA = 'sys' AND TABLE_NAME = 'sys_config'))");
  note("the privileges of these names, which no account has exactly,",
       "SELECT CONCAT(User, '@', Host) FROM (SELECT User, Host FROM mysql.db WHERE Db NOT LIKE 'test%' UNION SELECT "
       "User, Host FROM mysql.tables_priv UNION SELECT User, Host FROM mysql.procs_priv) g WHERE "
       "(User, Host) NOT IN (SELECT User, Host FROM mysql.user)");
}

/// `systole mysql create` writes what was set at run time to the configuration.
void take_settings_over(ServerVariables its, mysql::Dialogue& own, mysql::Product product) {
  own.ask("SET GLOBAL log_bin_trust_function_creators = ON");
  for (const auto& [name, value] : missing_settings(its, variables_of(own), product))  // the note names what is refused
    static_cast<void>(own.attempt(
        fmt::format("SET GLOBAL {} = {}", name, parse_int<std::uint64_t>(value) ? value : sql_literal(value))));
  ServerVariables ours = variables_of(own);
  std::vector<std::string> others;
  for (const auto& [name, value] : ours)
    if (its.contains(name) && its[name] != value && name.find("log") == name.find("login") &&
        mysql::kind_of_variable(name) == mysql::VariableKind::behaviour)
      others.push_back(name);
  if (!others.empty())
    say(fmt::format("Note: these settings differ from the source's, and are not taken over: {}.\n",
                    join(others, ", ")));
  if (its["time_zone"] == "SYSTEM" && its["system_time_zone"] != ours["system_time_zone"])
    say(fmt::format("Note: the source's machine has the time zone {}, and this one {}, so NOW() will differ.\n",
                    without_controls(its["system_time_zone"]), ours["system_time_zone"]));
}

/// Neither the administrator's password nor that of the token is stored.
Result<int> begin_following(OwnPrimary& own, const std::string& resource, mysql::SourceAccess access,
                            std::int64_t delay_s) {
  const std::string way = to_string(access);
  const auto password = mysql::new_password();
  const auto secret = password ? mysql::new_password() : password;
  auto source =
      secret ? mysql::SourceServer::connect(access, own.server.settings.product, own.session.error) : secret.error();
  if (!source) return source.error();
  access.account.password = *password + *secret;
  if (access.is_cluster) {
    source->session.ask(
        fmt::format("SET PASSWORD = /*M! PASSWORD( */ {} /*M! ) */", sql_literal(access.account.password)));
  } else {
    access.account.user = std::string(mysql::follower_prefix) + time_for_names();
    provide_reader(source->session, source->version, access.account, access.encrypts);
    source->session.ask("GRANT TRIGGER, EVENT ON *.* TO " + sql_literal(access.account.user));
  }
  const std::string name = access.hosts[0].substr(0, access.hosts[0].rfind(':'));
  auto set = own.session.error.result();
  if (set) set = set_parameter(resource, "source_access", way);
  if (set) set = set_parameter(resource, "source_secret", *secret);
  if (set) set = set_parameter(resource, "source", name);
  if (!set) return set.error();
  access.account.password = *password;
  own.tables.create(access, delay_s);
  return own.session.error.result(0);
}

}  // namespace

Result<int> on_primary(const std::string& resource, const std::function<Result<int>(OwnPrimary&)>& work) {
  const auto lock = lock_command("source", "command for a source or a remote copy");
  if (!lock) return lock.error();
  const OwnServer server = server_of(resource);
  if (!server.release) return Error{Errc::not_found, join(server.faults, "; ")};
  auto connection = connect_to_primary(server.settings);
  if (!connection) return Error{Errc::refused, connection.error().what + ": run this command on the primary's node"};
  mysql::FirstError error;
  mysql::Dialogue session{std::move(*connection), error, 1min};
  OwnPrimary own{server, session};
  const auto code = work(own);
  return code ? error.result(*code) : code;
}

int conclude_command(const Result<int>& result) {
  return result ? *result
                : fail(Console{say, complain}, {result.error().code, without_controls(result.error().what, "\n")});
}

Result<std::string> parameter_of(const std::string& resource, const std::string& name) {
  const auto found = query_cib(parameter_xpath(resource, name));
  if (!found && found.error().code != Errc::not_found) return found;
  return found ? cib::select_first(*found, "//nvpair", "value").value_or("") : "";
}

Result<void> set_parameter(const std::string& resource, const std::string& name, const std::string& value) {
  if (!value.empty())
    return modify_cib(
        fmt::format(R"(<primitive id="{0}"><instance_attributes id="{0}-params">)"
                    R"(<nvpair id="{0}-params-{1}" name="{1}" value="{2}"/></instance_attributes></primitive>)",
                    resource, name, escape_xml(value)));
  const auto removed = delete_from_cib(parameter_xpath(resource, name));
  return removed || removed.error().code == Errc::not_found ? Result<void>() : removed;
}

std::string ask_password(const std::string& user, const std::string& host) {
  std::string line;
  if (::isatty(STDIN_FILENO) == 0)
    std::getline(std::cin, line);
  else if (const char* const typed = ::getpass(fmt::format("Password of {} on {}: ", user, host).c_str()))
    line = typed;
  return line;
}

Result<std::vector<std::string>> with_ports(const std::vector<std::string>& hosts, unsigned usual) {
  std::vector<std::string> all;
  for (const std::string& text : hosts) {
    const bool has_port = std::ranges::count(text, ':') == 1 || text.contains("]:");
    std::string host = text.substr(0, has_port ? text.rfind(':') : text.npos);
    const auto port = parse_int<std::uint16_t>(has_port ? text.substr(host.size() + 1) : "0");
    host = between(host, "[", "]").value_or(host);
    if (!port || !mysql::is_host(host)) return Error{Errc::invalid, fmt::format("'{}' is not HOST or HOST:PORT", text)};
    all.push_back(fmt::format("{}:{}", host, *port == 0 ? usual : *port));
  }
  return all;
}

Result<std::int64_t> parse_delay(const std::string& text) {
  if (const auto delay = parse_duration(text.empty() ? "0" : text)) return std::int64_t{*delay / 1s};
  return Error{Errc::invalid, "--delay needs a time such as 30min or 6h"};
}

Result<std::function<Result<void>()>> prepare_following(const std::string& resource, const SourceOptions& options) {
  const OwnServer server = check_server(SetupNames{resource}.credentials_file());
  if (!server.release) return Error{Errc::not_found, join(server.faults, "; ")};
  const auto delay_s = parse_delay(options.delay);
  auto access = delay_s ? access_from(options) : delay_s.error();
  auto connection = access ? connect_to_primary(server.settings) : access.error();
  if (!connection) return connection.error();
  mysql::FirstError error;
  mysql::Dialogue own{std::move(*connection), error};
  const auto state = mysql::SourceTables(own).load();
  if (!state && state.error().code != Errc::not_found) return state.error();
  const std::string used = own.ask(fmt::format("SELECT TABLE_SCHEMA FROM information_schema.TABLES WHERE TABLE_SCHEMA "
                                               "NOT IN {0} UNION SELECT ROUTINE_SCHEMA FROM "
                                               "information_schema.ROUTINES WHERE ROUTINE_SCHEMA NOT IN {0}",
                                               mysql::system_schemas),
                                   1h)
                               .value();
  if (state ? state->stage > mysql::FollowStage::following : !used.empty())
    return Error{Errc::exists,
                 fmt::format("--from needs an empty server, but this one has data, as in the schema '{}'", used)};
  if (state && (state->source_is_cluster != access->is_cluster || state->delay_s != *delay_s))
    return Error{Errc::exists, "this database follows another source already, or with another delay"};

  const mysql::Product product = server.settings.product;
  const auto connect = [&](mysql::SourceAccess how) { return mysql::SourceServer::connect(how, product, error); };
  if (const auto chosen = choose_tls(*access, product); !chosen) return chosen.error();
  if (const auto settings = state ? server_of(resource).settings : server.settings;
      state && settings.source_access == to_string(*access))
    if (connect(mysql::SourceTables(own).access(settings))) return std::function<Result<void>()>();
  auto source = connect(*access);
  if (!source && source.error().code == Errc::protocol && !access->is_cluster && !access->ca.empty())
    return Error{
        Errc::protocol,
        source.error().what + ". If its certificate does not name that host, give --from-ca the certificate itself"};
  if (!source) return source.error();
  const ServerVariables variables = variables_of(source->session);
  const std::vector<std::string> faults = faults_of_source(*source, variables, server, own, state.has_value());
  const auto locked = std::ranges::count(list_tables(source->session), true, &mysql::DumpedTable::needs_lock);
  if (!faults.empty()) error.note({Errc::refused, "the source cannot be followed yet:\n" + numbered(faults)});
  if (error.is_set()) return error.result().error();
  if (!access->encrypts) say("Note: the source offers no usable TLS, so its data crosses the network unencrypted.\n");
  if (const auto flushes = variables.find("sync_binlog"); flushes != variables.end() && flushes->second != "1")
    say("Note: without sync_binlog=1, a power loss of the source takes writes out of its log. The copy would then "
        "be made again, without them.\n");
  if (locked > 0)
    say(
        fmt::format("Note: all tables become InnoDB tables here, whose full-text search has other rules. On the "
                    "source, writes to its {} of other engines wait "
                    "during the copy and the comparisons.\n",
                    plural(static_cast<std::uint64_t>(locked), "table")));
  if (source->session.attempt("DO MD5('')") && !own.attempt("DO MD5('')"))
    say("Note: this server lacks MD5() and SHA1(). If applications, triggers or routines use them, run INSTALL "
        "COMPONENT 'file://component_classic_hashing' here before the second node joins.\n");
  if (!access->is_cluster) note_what_is_left_behind(source->session);
  if (!state) copy_time_zones(source->session, own);
  if (!state) take_settings_over(variables, own, product);
  return error.result(std::function([=]() -> Result<void> {
    const auto begun = on_primary(
        resource, [&](OwnPrimary& primary) { return begin_following(primary, resource, *access, *delay_s); });
    return begun ? Result<void>() : begun.error();
  }));
}

}  // namespace systole::tools
