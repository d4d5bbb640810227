// SPDX-License-Identifier: GPL-2.0-or-later
// Names that become part of a statement or of a command line may contain only certain characters.
#include "agents/ocf/mysql-replication/settings.hpp"

#include <fmt/format.h>
#include <sys/un.h>
#include <unistd.h>

#include <algorithm>

#include "agents/mysql/server/credentials.hpp"
#include "common/base/text.hpp"

namespace systole::mysql_replication {

namespace {

constexpr std::size_t user_bytes_max = 128;

std::string found_socket(const std::string& given) {
  if (!given.empty()) return given;
  for (const char* const path :
       {"/run/mysqld/mysqld.sock", "/var/lib/mysql/mysql.sock", "/var/run/mysql/mysql.sock", "/tmp/mysql.sock"})
    if (::access(path, F_OK) == 0) return path;
  return "/run/mysqld/mysqld.sock";
}

bool is_word_character(char c) {
  return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '_';
}

bool is_name(std::string_view text, std::string_view further) {
  return !text.empty() && text.size() <= 200 && text.front() != '-' && std::ranges::all_of(text, [&](char c) {
    return is_word_character(c) || further.find(c) != std::string_view::npos;
  });
}

bool is_table(std::string_view text) {
  const std::size_t dot = text.find('.');
  if (dot == std::string_view::npos) return false;
  const std::string_view database = text.substr(0, dot), table = text.substr(dot + 1);
  return database.size() <= 64 && table.size() <= 64 && is_name(database, "$") && is_name(table, "$");
}

bool has_control_character(std::string_view text) {
  return std::ranges::any_of(text, [](char c) { return static_cast<unsigned char>(c) < 0x20 || c == 0x7f; });
}

OcfCode fault_code_from(std::string_view word) {
  if (word == "ok") return OcfCode::ok;
  return word == "failed" ? OcfCode::error : OcfCode::degraded;
}

void take_account(const agents::Values& values, mysql::Settings& server, bool& has_account) {
  server.control = {.user = values.text("user"), .password = values.text("password")};
  server.replication = {.user = values.text("replication_user"), .password = values.text("replication_passwd")};
  has_account = values.given("replication_user");
  if (values.given("credentials")) {
    const auto found = mysql::load_credentials(values.text("credentials"));
    if (!found) {
      server.credentials_fault = found.error();
    } else {
      server.control.user = found->control.user.value_or(server.control.user);
      server.control.password = found->control.password.value_or(server.control.password);
      server.replication.user = found->replication.user.value_or(server.replication.user);
      server.replication.password = found->replication.password.value_or(server.replication.password);
      has_account = has_account || found->replication.user.has_value();
    }
  }
  // The replication account is also tried if the first one is refused, so it must have a name.
  if (!has_account) server.replication = server.control;
}

mysql::Settings server_from(const agents::Values& values, bool& has_account) {
  mysql::Settings server;
  server.socket = found_socket(values.text("socket"));
  take_account(values, server, has_account);
  server.tls = {.required = values.flag("replication_require_ssl"),
                .ca = values.text("replication_master_ssl_ca"),
                .cert = values.text("replication_master_ssl_cert"),
                .key = values.text("replication_master_ssl_key")};
  server.sql_timeout = std::max<Duration>(values.time("sql_timeout"), 100ms);
  return server;
}

}  // namespace

Settings settings_of(const agents::Call& call) {
  const agents::Values& values = call.params();
  Settings settings;
  settings.server = server_from(values, settings.has_account);
  settings.state = values.given("state") ? values.text("state")
                                         : fmt::format("{}/systole-mysql-replication-{}.state", call.paths().state,
                                                       call.meta().resource());
  settings.reader_attribute = values.text("reader_attribute");
  settings.writer_attribute = values.text("writer_attribute");
  settings.reader_failcount = static_cast<int>(values.number("reader_failcount"));
  const std::string& type = values.text("cluster_type");
  settings.type = type == "pxc"         ? ClusterType::galera
                  : type == "read-only" ? ClusterType::read_only
                                        : ClusterType::replication;
  settings.max_lag = values.time("max_slave_lag");
  settings.return_lag = values.given("return_slave_lag") ? values.time("return_slave_lag") : settings.max_lag * 4 / 5;
  settings.dwell = values.time("dwell");
  settings.heartbeat = values.flag("heartbeat");
  settings.heartbeat_interval = values.time("heartbeat_interval");
  settings.heartbeat_table = values.text("heartbeat_table");
  settings.read_delayed = values.flag("read_delayed");
  settings.promote_delayed = values.flag("promote_delayed");
  settings.score_of = values.text("promotion_score_of");
  settings.semi_sync_expected = values.text("semi_sync") == "expected";
  settings.fault_code = fault_code_from(values.text("fault_code"));
  return settings;
}

std::vector<std::string> value_faults(const Settings& settings) {
  std::vector<std::string> all;
  const mysql::Settings& server = settings.server;
  if (!server.socket.starts_with('/') || has_control_character(server.socket) ||
      server.socket.size() >= sizeof(sockaddr_un::sun_path))
    all.push_back(fmt::format("parameter 'socket' must be an absolute path of at most {} bytes",
                              sizeof(sockaddr_un::sun_path) - 1));
  if (!settings.state.starts_with('/') || has_control_character(settings.state))
    all.emplace_back("parameter 'state' must be an absolute path");
  for (const auto& [name, account] :
       {std::pair{"user", &server.control}, std::pair{"replication_user", &server.replication}})
    if (account->user.size() > user_bytes_max || has_control_character(account->user))
      all.push_back(fmt::format("parameter '{}' is not a valid user name of at most {} bytes", name, user_bytes_max));
  for (const auto& [name, value] : {std::pair{"reader_attribute", &settings.reader_attribute},
                                    std::pair{"writer_attribute", &settings.writer_attribute}})
    if (!is_name(*value, "-.:$"))
      all.push_back(fmt::format("parameter '{}' must be a name: letters, digits and - _ . :", name));
  if (settings.reader_attribute == settings.writer_attribute)
    all.emplace_back("parameters 'reader_attribute' and 'writer_attribute' must differ");
  if (!settings.score_of.empty() && !is_name(settings.score_of, "-.:"))
    all.emplace_back("parameter 'promotion_score_of' must be the name of a resource");
  if (!is_table(settings.heartbeat_table))
    all.emplace_back("parameter 'heartbeat_table' must name a database and a table, as in systole.heartbeat");
  if (settings.return_lag > settings.max_lag)
    all.emplace_back("parameter 'return_slave_lag' must not be greater than max_slave_lag");
  if (settings.heartbeat && settings.heartbeat_interval < 100ms)
    all.emplace_back("parameter 'heartbeat_interval' must be at least 100ms");
  if (settings.heartbeat && settings.max_lag < 2 * settings.heartbeat_interval)
    all.emplace_back("parameter 'max_slave_lag' must be at least twice heartbeat_interval");
  if (!settings.heartbeat && settings.max_lag < 1s)
    all.emplace_back("parameter 'max_slave_lag' below a second needs heartbeat=true");
  return all;
}

}  // namespace systole::mysql_replication
