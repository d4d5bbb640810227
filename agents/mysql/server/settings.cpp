// SPDX-License-Identifier: GPL-2.0-or-later
// The texts of the parameter table are the manual, so they say what a value costs.
#include "agents/mysql/server/settings.hpp"

#include <fmt/format.h>
#include <glob.h>
#include <sys/un.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <climits>
#include <filesystem>

#include "agents/mysql/server/backup_settings.hpp"
#include "agents/mysql/server/credentials.hpp"
#include "agents/mysql/server/options.hpp"
#include "agents/mysql/server/owner.hpp"
#include "common/base/glob.hpp"
#include "common/base/text.hpp"
#include "common/net/source_filter.hpp"
#include "common/os/files.hpp"
#include "common/os/folders.hpp"

namespace systole::mysql {

namespace {

using agents::About;
using agents::Action;
using agents::Param;
using agents::ParamType;

std::vector<Param> server_params() {
  return {
      {.name = "binary",
       .brief = "Server binary",
       .about = "The server program, mariadbd or mysqld, by path or name. Default: the first that exists of "
                "/usr/sbin/mariadbd, /usr/sbin/mysqld, /usr/libexec/mariadbd and /usr/libexec/mysqld. If this is "
                "mysqld_safe, the agent starts the server itself instead and logs a warning, because mysqld_safe would "
                "restart a failed server without the cluster."},
      {.name = "client_binary",
       .fallback = "mysql",
       .brief = "No effect: the agent needs no client program",
       .about = "Accepted so that configurations of ocf:heartbeat:mysql and ocf:heartbeat:mariadb can be used "
                "unchanged. It has no effect, because the agent connects to the server itself."},
      {.name = "config",
       .fallback = "/etc/my.cnf",
       .brief = "Configuration file",
       .about = "The server's configuration file (--defaults-file). When the default does not exist, "
                "/etc/mysql/my.cnf is used."},
      {.name = "datadir",
       .fallback = "/var/lib/mysql",
       .unique = true,
       .brief = "Directory of the databases",
       .about = "Directory of the databases. If this parameter, user, log, pid, socket or replication_port is not "
                "given, the agent uses the value from the configuration file (datadir, user, log-error, pid-file, "
                "socket, port), and the default shown here only if that file does not set it either."},
      {.name = "user", .fallback = "mysql", .brief = "User that the server runs as"},
      {.name = "group", .fallback = "mysql", .brief = "Group that owns the directories made for the server"},
      {.name = "log", .fallback = "/var/log/mysqld.log", .brief = "The server's error log"},
      {.name = "pid", .fallback = "/var/run/mysql/mysqld.pid", .unique = true, .brief = "The server's pid file"},
      {.name = "socket", .fallback = "/var/lib/mysql/mysql.sock", .unique = true, .brief = "The server's unix socket"},
      {.name = "enable_creation",
       .type = ParamType::boolean,
       .fallback = "false",
       .brief = "Create a database if there is none",
       .about = "start creates a database if datadir contains none, and creates datadir if it is missing. "
                "A directory that contains a part of a database is not changed. If the cluster had a primary before, "
                "the new database is not promoted until it has followed one, because an unmounted disk also looks like "
                "an empty database."},
      {.name = "additional_parameters",
       .brief = "Additional options of the server",
       .about = "Words that are added to the server's command line. They cannot override the options that protect the "
                "data (read-only at start, skip-slave-start, gtid-strict-mode, log-slave-updates, sync-binlog, the "
                "semi-sync options). After a change of this parameter or of log, the servers are restarted one after "
                "the other."},
      {.name = "server_variables",
       .brief = "Variables of all servers",
       .about = "NAME=VALUE, separated by semicolons. They override the configuration file and additional_parameters. "
                "A change is made by SET GLOBAL or, if that fails, by restarting one server after the other. Variables "
                "that belong to a machine or to the agent are ignored. 'systole config set RESOURCE.server.NAME=VALUE' "
                "changes one of them, and has the server check it first."},
  };
}

std::vector<Param> control_params() {
  return {
      {.name = "test_user",
       .fallback = "root",
       .brief = "User of local statements",
       .about = "User with which the agent connects to its own server over the unix socket. It needs the same "
                "privileges as root; with the authentication plugin unix_socket it needs no password. If the server "
                "refuses it, the agent tries replication_user."},
      {.name = "test_passwd",
       .brief = "Password of test_user",
       .about = "Password of test_user. Everyone who can read the cluster's configuration can read it. test_user=root "
                "with the plugin unix_socket needs no password, and the parameter credentials keeps it on the node."},
      {.name = "unit",
       .brief = "systemd unit whose settings the server gets",
       .about = "For example mariadb.service. The agent starts the server itself, but with the environment, the limits "
                "and the file system sandbox of this unit and its drop-ins."},
      {.name = "credentials",
       .brief = "File with users and passwords",
       .about = "Option file on this node with the sections [systole-control] (replaces test_user and test_passwd) and "
                "[systole-replication] (replaces replication_user and replication_passwd), each with user= and "
                "password=, so that the passwords are not in the cluster's configuration. Its values take precedence "
                "over those parameters. It must belong to root, and no other user may have access to it (chmod 600).",
       .example = "/etc/mysql/systole.cnf"},
      {.name = "test_table",
       .fallback = "mysql.user",
       .brief = "Table to read in a deep monitor",
       .about = "A monitor with OCF_CHECK_LEVEL 10 or more reads one row of this table and fails if it cannot."},
      {.name = "sql_timeout",
       .type = ParamType::time,
       .fallback = "5s",
       .brief = "Longest wait for one answer",
       .about = "How long the agent waits for one answer of the server. A monitor fails if the server does not answer "
                "in this time."},
  };
}

std::vector<Param> replication_params() {
  return {
      {.name = "replication_user",
       .fallback = "root",
       .brief = "Replication user",
       .about =
           "User with which a replica connects to the primary. It must exist, with the same password and REPLICATION "
           "SLAVE, for connections from every node."},
      {.name = "replication_passwd", .brief = "Password of replication_user"},
      {.name = "replication_port",
       .type = ParamType::integer,
       .fallback = "3306",
       .brief = "TCP port of the primary",
       .least = 1,
       .greatest = 65535},
      {.name = "extra_port",
       .type = ParamType::integer,
       .fallback = "0",
       .brief = "A second TCP port, for replicas only",
       .about = "An additional port of the server, beside replication_port, on which replicas can connect even if "
                "clients use all connections, as happens when commits wait. It must be the same on all nodes and open "
                "between them. Default: extra-port of the server's own configuration; 0: none.",
       .least = 0,
       .greatest = 65535},
      {.name = "max_slave_lag",
       .type = ParamType::integer,
       .fallback = "3600",
       .brief = "Seconds a replica may be behind",
       .about = "A replica that is further behind than this many seconds loses its reader attribute.",
       .least = 0,
       .greatest = 31'536'000},
      {.name = "evict_outdated_slaves",
       .type = ParamType::boolean,
       .fallback = "false",
       .brief = "Ban replicas that are too far behind",
       .about = "If a replica is further behind than max_slave_lag, or its lag is unknown because replication has "
                "stopped, its monitor returns 5. The cluster then stops it and bans it from the node until its "
                "failures are cleaned up. A replica that finds no primary is not banned, because it may be needed as "
                "the next primary. Without this parameter, such a replica only loses its readers."},
      {.name = "node_list",
       .brief = "No effect: the nodes are known from the cluster",
       .about = "Accepted so that configurations of ocf:heartbeat:mariadb can be used unchanged. It has no effect, "
                "because the agent gets the nodes from the cluster."},
      {.name = "reader_attribute",
       .fallback = "readable",
       .unique = true,
       .brief = "Node attribute that says whether clients may read on this node",
       .about = "1 on the primary and on replicas that follow it closely, otherwise 0; for location rules of the "
                "addresses of readers."},
  };
}

std::vector<Param> durability_params() {
  return {
      {.name = "durability",
       .fallback = "auto",
       .brief = "lossless, crash-safe or auto",
       .about = "lossless: an acknowledged write is never lost; if the primary loses its replica, commits wait until "
                "it is proven that the replica is out of service. crash-safe: the same for each single crash or power "
                "failure, but a silent node counts as out of service, so that a failure of all links can lose writes. "
                "auto: lossless if a majority of three or more votes stores the primary record (Systole's modes "
                "majority and witness) or if Pacemaker fences lost nodes (stonith-enabled), otherwise crash-safe.",
       .choices = {"auto", "lossless", "crash-safe"}},
      {.name = "ack_timeout",
       .type = ParamType::time,
       .fallback = "1s",
       .brief = "How long a commit waits before the primary checks its replica",
       .about =
           "If a commit waits longer than this for the replica, the primary looks for proof that the replica is out of "
           "service, and continues without it if there is proof."},
      {.name = "apply_lag_max",
       .type = ParamType::time,
       .fallback = "10s",
       .brief = "How much a replica may still have to apply",
       .about = "Before a replica is promoted, it applies everything that it has received, which makes a failover take "
                "longer. A replica that is further behind than this is not brought in sync. 0: no limit."},
      {.name = "max_failover_time",
       .type = ParamType::time,
       .fallback = "30s",
       .brief = "How long a failover may take",
       .about =
           "The status warns if a failover would take longer than this. If the in-sync replica falls behind under a "
           "steady load, commits are delayed, by at most a quarter of ack_timeout, so that it stays within this time. "
           "0: no warning and no delay."},
      {.name = "canary",
       .type = ParamType::boolean,
       .fallback = "true",
       .brief = "Check from the replica's node that clients can write",
       .about = "Once a second, the replica's node logs in as replication_user through the clients' address and port, "
                "and updates the row in systole.canary if it has the right to. The status and the times of outages "
                "depend on the result; a failover does not. Turn it off if the nodes must not reach that port."},
      {.name = "direct_clients",
       .brief = "Clients that may write through the address of a node",
       .about = "USER@HOST of clients that find the primary by themselves, such as a load balancer, separated by "
                "blanks. * matches any text. If an address follows the primary, any other client that writes without "
                "it is a finding, and a switchover is refused."},
      {.name = "watch_report",
       .fallback = "fail",
       .brief = "Report the server's exit to Pacemaker at once",
       .about = "fail: if the server exits by itself, the resident helper runs crm_resource --fail once, unless the "
                "resource is unmanaged or in maintenance, so that recovery starts at once instead of at the next "
                "monitor. none: it does not. Systole's own cluster manager does not need this.",
       .choices = {"fail", "none"}},
      {.name = "sync_relay_log",
       .fallback = "auto",
       .brief = "Replicas flush writes to disk before they acknowledge them: on or auto",
       .about =
           "on: a replica flushes its relay log before it acknowledges a write, so that acknowledged writes "
           "survive even if all nodes lose power at once; each group of commits then also waits for a flush of "
           "the replica's disk. auto: only with durability lossless; otherwise they survive that only if the primary's "
           "own disk is still usable. A replica flushes only while it acknowledges, not while it is catching up.",
       .choices = {"auto", "on"}},
  };
}

/// Parameters for a server that returns and must become equal to the primary again.
std::vector<Param> return_params() {
  return {
      {.name = "rejoin",
       .fallback = "auto",
       .brief = "Roll back errant transactions of a former primary: auto or never",
       .about =
           "A server that rejoins may have transactions that the primary never received. They were not acknowledged, "
           "except where the durability setting allows such losses. auto: they are archived below "
           "/var/lib/systole/rejoin, as binary log, as text and with a summary ('systole mysql archives'), and rolled "
           "back, and the server follows the primary again; in the meantime its monitor returns 190. Transactions that "
           "cannot be rolled back row by row, such as CREATE TABLE, are not touched, and the monitor reports that the "
           "node needs a new copy. never: start and monitor fail, and an administrator must decide.",
       .choices = {"auto", "never"}},
      {.name = "reseed",
       .fallback = "auto",
       .brief = "Make a new copy if a database cannot follow the primary: auto, ask or never",
       .about =
           "A server with errant transactions that cannot be rolled back needs a new copy of the primary's database. "
           "auto: the agent fetches it from the primary's node while the server is running (MariaDB: mariadb-backup on "
           "both "
           "nodes, TLS, a new key for each copy; MySQL: CLONE), and the copy replaces the datadir when the server is "
           "restarted. The "
           "errant transactions of the old database are archived, and the old datadir (DATADIR.systole-old) is removed "
           "when the copy follows the primary, or kept if they could not be archived. ask: only after 'systole mysql "
           "reseed' was run on the node. never: the monitor reports it, and an administrator makes the copy.",
       .choices = {"auto", "ask", "never"}},
      {.name = "copy_port",
       .type = ParamType::integer,
       .fallback = "5409",
       .brief = "TCP port on which a node receives a copy",
       .about = "While a copy is made, the node that needs it listens on this port of its replication address, and the "
                "primary's node connects to it. A firewall between the nodes must allow it. Several databases on a "
                "node can use the same port. 0: any free port. MySQL does not use it.",
       .least = 0,
       .greatest = 65535},
      {.name = "admitted_networks",
       .brief = "Who else may connect to extra_port and copy_port",
       .about =
           "Only the cluster's nodes reach these ports. This adds addresses or networks, separated by blanks, such "
           "as those of a NAT gateway between the nodes. '0.0.0.0/0 ::/0' admits all."},
      {.name = "backup_to",
       .brief = "Directory for backups",
       .about = "Each node keeps a daily backup and an archive of all transactions there, and tests them. 'none' says "
                "that no backups are wanted."},
      {.name = "backup_at",
       .fallback = "03:00",
       .brief = "Time of the daily backup",
       .about = "HH:MM, in each node's local time."},
      {.name = "backup_keep",
       .fallback = "7",
       .brief = "Days for which backups are kept",
       .about = "Any moment of this many days can be restored. With an invalid value, no backup expires."},
      {.name = "source",
       .brief = "Name of the server or cluster that this database follows",
       .about = "'systole init --from' sets it. It stays after the cutover, because a restore can undo that."},
      {.name = "source_access",
       .brief = "Addresses of the source, its administrator, and how it is verified",
       .about = "'systole init --from' sets it."},
      {.name = "source_secret",
       .brief = "One half of the password for the source",
       .about = "The other half is in the database. 'systole init --from' sets both, and the cutover removes them."},
      {.name = "remote_copies",
       .brief = "Names of the copies at other sites",
       .about = "'systole node add --remote' and 'systole node remove' change it."},
  };
}

std::vector<Action> actions() {
  return {
      {.name = "start", .timeout = "120s"},
      {.name = "stop", .timeout = "120s"},
      {.name = "status", .timeout = "60s"},
      {.name = "monitor", .timeout = "30s", .interval = "20s"},
      {.name = "monitor", .timeout = "30s", .interval = "10s", .role = "Promoted"},
      {.name = "monitor", .timeout = "30s", .interval = "11s", .role = "Unpromoted"},
      {.name = "promote", .timeout = "120s"},
      {.name = "demote", .timeout = "120s"},
      {.name = "notify", .timeout = "90s"},
      {.name = "reload-agent", .timeout = "60s"},
      {.name = "watch", .timeout = "20s"},
      {.name = "copy", .timeout = "24h"},
      {.name = "upgrade", .timeout = "24h"},
      {.name = "validate-all", .timeout = "5s"},
      {.name = "meta-data", .timeout = "5s"},
  };
}

About make_about() {
  About about{
      .name = "mysql",
      .version = "0.1",
      .brief = "MariaDB or MySQL server, alone or as primary and replicas",
      .about =
          "Runs one MariaDB server (10.5 or later) or MySQL server (8.0.30 or later). As a promotable clone with "
          "notify=true, it runs one primary and its replicas: the agent sets up replication by GTID, a replica applies "
          "everything that it has received before it is promoted, and a former primary rejoins as a "
          "replica if its history allows it. The replication address of a node is its permanent node attribute "
          "<resource>_mysql_master_IP or, by default, the node's name. The agent gives its server a new server_id at "
          "each start and promotion. The parameter durability determines what an acknowledged write survives. After "
          "the loss of a replica, new commits exist on one machine only until a replica is back.",
      .params = server_params(),
      .actions = actions()};
  for (auto* const more : {control_params, replication_params, tls_params, durability_params, return_params})
    for (Param& param : more()) about.params.push_back(std::move(param));
  // These say which server is meant, or must change on all nodes at the same moment.
  for (Param& param : about.params)
    param.reloadable = !has({"binary", "config", "datadir", "user", "group", "pid", "socket", "replication_port",
                             "extra_port", "reader_attribute"},
                            param.name);
  return about;
}

/// Finds a program that is given without a path, which the shell agents allow.
std::string found_binary(const std::string& name) {
  if (name.contains('/')) return name;
  for (const char* const folder : {"/usr/local/sbin", "/usr/local/bin", "/usr/sbin", "/usr/bin", "/usr/libexec"})
    if (const std::string path = fmt::format("{}/{}", folder, name); ::access(path.c_str(), X_OK) == 0) return path;
  return name;
}

std::string default_binary() {
  for (const char* const path :
       {"/usr/sbin/mariadbd", "/usr/sbin/mysqld", "/usr/libexec/mariadbd", "/usr/libexec/mysqld"})
    if (::access(path, X_OK) == 0) return path;
  return "/usr/sbin/mariadbd";
}

constexpr AccountParams test_account{"test_user", "test_passwd"};
constexpr std::size_t user_bytes_max = 128;

bool has_control_character(std::string_view text) {
  return std::ranges::any_of(text, [](char c) { return static_cast<unsigned char>(c) < 0x20 || c == 0x7f; });
}

void check_text(std::string_view parameter, std::string_view text, std::vector<std::string>& faults) {
  if (has_control_character(text))
    faults.push_back(fmt::format("parameter '{}' contains a line break or another control character", parameter));
}

bool is_word_character(char c) {
  return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '_' || c == '$' ||
         static_cast<unsigned char>(c) >= 0x80;
}

void take_accounts(const agents::Values& values, const AccountParams& control, Settings& settings) {
  settings.control = {.user = values.text(control.user), .password = values.text(control.password)};
  settings.replication = {.user = values.text("replication_user"), .password = values.text("replication_passwd")};
  if (!values.given("credentials")) return;
  const auto found = load_credentials(values.text("credentials"));
  if (!found) {
    settings.credentials_fault = found.error();
    settings.awaits_join = shows_new_machine(values.text("credentials"), found.error());
    return;
  }
  for (const auto& [from, into] :
       {std::pair{&found->control, &settings.control}, std::pair{&found->replication, &settings.replication}}) {
    if (from->user) into->user = *from->user;
    if (from->password) into->password = *from->password;
  }
  settings.password_round = parse_password_round(found->replication.round.value_or("")).value_or(PasswordRound{});
}

}  // namespace

std::vector<Param> tls_params() {
  std::vector<Param> all{
      {.name = "replication_require_ssl",
       .type = ParamType::boolean,
       .fallback = "false",
       .brief = "Replication connections must be encrypted"},
      {.name = "replication_master_ssl_ca", .brief = "File of the authority that signed the primary's certificate"},
      {.name = "replication_master_ssl_cert", .brief = "File of the replica's certificate"},
      {.name = "replication_master_ssl_key", .brief = "File of the replica's private key"},
  };
  for (Param& param : all) param.reloadable = true;
  return all;
}

sql::Endpoint Settings::local_at(const std::string& path) const {
  sql::Endpoint endpoint{.socket = path, .host = {}, .port = 0, .tls = {}};
  if (user.empty()) return endpoint;
  if (const auto owner = Owner(*this).user()) endpoint.server_user = owner->user;
  return endpoint;
}

Settings connection_from(const agents::Values& values, const AccountParams& control) {
  Settings settings;
  settings.state_folder = agents::paths_from(process_environment()).state;
  settings.socket = values.text("socket");
  take_accounts(values, control, settings);
  settings.tls = {.required = values.flag("replication_require_ssl"),
                  .ca = values.text("replication_master_ssl_ca"),
                  .cert = values.text("replication_master_ssl_cert"),
                  .key = values.text("replication_master_ssl_key")};
  settings.sql_timeout = std::max<Duration>(values.time("sql_timeout"), 100ms);
  return settings;
}

std::vector<std::string> connection_faults(const Settings& settings, const AccountParams& control) {
  std::vector<std::string> all;
  check_path("socket", settings.socket, all);
  if (settings.socket.size() >= sizeof(sockaddr_un::sun_path))
    all.push_back(fmt::format("parameter 'socket' has {} bytes, and the path of a socket can have at most {}",
                              settings.socket.size(), sizeof(sockaddr_un::sun_path) - 1));
  for (const auto& [name, user] :
       {std::pair{control.user, settings.control.user}, {"replication_user", settings.replication.user}}) {
    check_text(name, user, all);
    if (user.size() > user_bytes_max)
      all.push_back(fmt::format("parameter '{}' has {} bytes, and the name of a database user can have at most {}",
                                name, user.size(), user_bytes_max));
  }
  check_text("replication_master_ssl_ca", settings.tls.ca, all);
  check_text("replication_master_ssl_cert", settings.tls.cert, all);
  check_text("replication_master_ssl_key", settings.tls.key, all);
  return all;
}

OcfCode code_of_credentials(const Settings& settings) {
  if (!settings.credentials_fault) return OcfCode::ok;
  const Errc code = settings.credentials_fault->code;
  if (code == Errc::permission) return ::geteuid() == 0 ? OcfCode::permission : OcfCode::ok;
  return code == Errc::not_found ? OcfCode::not_installed : OcfCode::bad_arguments;
}

void check_path(std::string_view parameter, std::string_view path, std::vector<std::string>& faults) {
  if (!path.starts_with('/') || has_control_character(path) || path.size() >= PATH_MAX)
    faults.push_back(
        fmt::format("parameter '{}' must be an absolute path of at most {} bytes", parameter, PATH_MAX - 1));
}

void check_name(std::string_view parameter, std::string_view name, std::vector<std::string>& faults) {
  const auto is_allowed = [](char c) { return is_word_character(c) || c == '-' || c == '.' || c == ':'; };
  if (name.empty() || name.size() > 255 || name.front() == '-' || !std::ranges::all_of(name, is_allowed))
    faults.push_back(fmt::format("parameter '{}' must be a name: letters, digits and - _ . :", parameter));
}

bool is_table_name(std::string_view text) {
  const auto part = [](std::string_view name) {
    const bool quoted = name.size() > 2 && name.front() == '`' && name.back() == '`';
    if (quoted) return std::ranges::count(name, '`') == 2 && !has_control_character(name);
    return !name.empty() && std::ranges::all_of(name, is_word_character);
  };
  const std::size_t dot = text.find('.');
  if (text.size() > 300) return false;
  return dot == std::string_view::npos ? part(text) : part(text.substr(0, dot)) && part(text.substr(dot + 1));
}

const About& about_mysql() {
  static const About about = make_about();
  return about;
}

std::string Settings::replication_login() const {
  const std::string flags = fmt::format("{} {}", tls.required, tls.verifies_host);
  return std::to_string(
      std::hash<std::string>{}(join({replication.user, replication.password, tls.ca, tls.cert, tls.key, flags}, "\n")));
}

sql::Tls Settings::tls_towards(const std::string& host) const {
  return tls.is_used() ? tls : peers.towards(host);
}

bool may_configure_server(std::string_view option_file) {
  return std::ranges::any_of(split(option_file, '\n'), [](const std::string& line) {
    const std::string start = lower(trim(line)), group = start.substr(0, start.find(']'));
    return start.starts_with("!include") ||
           (group.starts_with('[') &&
            matches_one_of("mysqld mysqld-* server client-server mariadb mariadb-1* mariadbd*", group.substr(1)));
  });
}

std::string main_option_file(const std::string& first, const std::string& second) {
  if (!may_exist(first)) return second;
  if (!may_exist(second)) return first;
  const auto text = read_file(first);  // if that fails, a start names the file and fails, too
  if (!text || text->contains("!include " + second)) return first;
  glob_t drop_ins{};
  const bool is_set_up = ::glob((folder_of(second) + "/*/*systole.cnf").c_str(), 0, nullptr, &drop_ins) == 0;
  ::globfree(&drop_ins);
  return is_set_up || !may_configure_server(*text) ? second : first;
}

Settings settings_from(const agents::Values& values) {
  Settings settings = connection_from(values, test_account);
  settings.binary = values.given("binary") ? found_binary(values.text("binary")) : default_binary();
  if (is_safe_wrapper(settings.binary)) {
    settings.binary_was_wrapper = true;
    settings.binary = default_binary();
  }
  std::error_code missing;
  if (std::filesystem::canonical(settings.binary, missing).filename().string().starts_with("mysqld"))
    settings.product = Product::mysql;
  settings.config = values.text("config");
  if (!values.given("config")) settings.config = main_option_file(settings.config);
  const std::array<std::pair<std::string_view, std::string*>, 7> texts{
      {{"datadir", &settings.datadir},
       {"user", &settings.user},
       {"group", &settings.group},
       {"log", &settings.log},
       {"pid", &settings.pid},
       {"test_table", &settings.test_table},
       {"reader_attribute", &settings.reader_attribute}}};
  for (const auto& [name, target] : texts) *target = values.text(name);
  // The server adds this extension to a name without one.
  if (settings.log.find('.', settings.log.rfind('/') + 1) == std::string::npos) settings.log += ".err";
  settings.unit = values.text("unit");
  settings.additional = words(values.text("additional_parameters"));
  settings.variables = values.text("server_variables");
  std::vector<std::string> launch;
  for (const char* const name : launch_parameter_names) launch.push_back(join(words(values.text(name)), " "));
  settings.launch_parameters = std::to_string(std::hash<std::string>{}(join(launch, " ")));
  settings.replication_port = static_cast<unsigned>(values.number("replication_port"));
  settings.extra_port = static_cast<unsigned>(values.number("extra_port"));
  settings.max_slave_lag_s = static_cast<long>(values.number("max_slave_lag"));
  settings.durability = parse_durability(values.text("durability"));
  settings.sync_relay_log = values.text("sync_relay_log") == "on";
  settings.ack_timeout = std::max<Duration>(values.time("ack_timeout"), 100ms);
  settings.rejoin = values.text("rejoin") != "never";
  const std::string& reseed = values.text("reseed");
  settings.reseed = reseed == "auto"  ? CopyPolicy::automatic
                    : reseed == "ask" ? CopyPolicy::asked_for
                                      : CopyPolicy::never;
  settings.copy_port = static_cast<unsigned>(values.number("copy_port"));
  settings.report_faults = values.text("watch_report") != "none";
  settings.canary = values.flag("canary");
  settings.direct_clients = words(values.text("direct_clients"));
  settings.apply_lag_max = values.time("apply_lag_max");
  settings.failover_time_max = values.time("max_failover_time");
  settings.enable_creation = values.flag("enable_creation");
  settings.evict_outdated = values.flag("evict_outdated_slaves");
  settings.backup = backup_settings_from(values);
  settings.source_access = values.text("source_access");
  settings.source_secret = values.text("source_secret");
  return settings;
}

Settings settings_of(const agents::Call& call) {
  Settings settings = settings_from(call.params());
  settings.promotable = call.meta().is_promotable();
  settings.state_folder = call.paths().state;
  settings.peers = PeerTls(call.paths(), call.meta().resource());
  return settings;
}

void refresh_accounts(Settings& settings, const agents::Values& values) {
  Settings now;
  take_accounts(values, test_account, now);
  if (now.credentials_fault) return;
  settings.control = std::move(now.control);
  settings.replication = std::move(now.replication);
  settings.password_round = std::move(now.password_round);
  settings.credentials_fault.reset();
  settings.awaits_join = false;
}

std::vector<std::string> value_faults(const Settings& settings, const agents::Values& values) {
  std::vector<std::string> all = connection_faults(settings, test_account);
  check_path("config", settings.config, all);
  check_path("datadir", settings.datadir, all);
  check_path("log", settings.log, all);
  check_path("pid", settings.pid, all);
  for (const std::string_view name : {"binary", "user", "group", "credentials", "additional_parameters"})
    check_text(name, values.text(name), all);
  if (!settings.unit.empty() && (!settings.unit.ends_with(".service") || last_part(settings.unit) != settings.unit))
    all.emplace_back("parameter 'unit' must name a service, as in mariadb.service");
  if (settings.extra_port == settings.replication_port)
    all.emplace_back("parameter 'extra_port' must differ from replication_port");
  for (const std::string& word : words(values.text("admitted_networks")))
    if (!net::parse_network(word))
      all.push_back(fmt::format("parameter 'admitted_networks': '{}' is not a valid address or network", word));
  if (!is_table_name(settings.test_table))
    all.emplace_back("parameter 'test_table' must name a table, as in mysql.user");
  check_name("reader_attribute", settings.reader_attribute, all);
  return all;
}

}  // namespace systole::mysql
