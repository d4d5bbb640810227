// SPDX-License-Identifier: GPL-2.0-or-later
#include "tests/sim/agent/machine.hpp"

#include <fmt/format.h>
#include <grp.h>
#include <pwd.h>
#include <unistd.h>

#include <filesystem>

#include "agents/mysql/server/account.hpp"
#include "agents/mysql/server/credentials.hpp"
#include "agents/mysql/server/manifest.hpp"
#include "agents/mysql/store/own_copy.hpp"
#include "common/base/text.hpp"
#include "common/os/files.hpp"
#include "tests/sim/agent/world.hpp"

namespace systole::sim_database {
namespace {

constexpr const char* first_password = "first-password";

void put(const std::string& path, std::string_view text, unsigned mode = 0600) {
  const RunningAs simulator(nullptr);
  ensure(make_folder(folder_of(path)) && write_file(path, text, false, mode));
}

/// Only the version at offset 51 is read.
std::string table_definition(const mysql::Version& version) {
  std::string bytes = "\xfe\x01" + std::string(49, '\0');
  const unsigned number = version.major * 10000 + version.minor * 100 + version.patch;
  for (unsigned shift = 0; shift < 32; shift += 8) bytes += static_cast<char>(number >> shift);
  return bytes;
}

}  // namespace

mysql::PasswordRound as_hashed_password(const std::string& hash) {
  return {.file = hash == mysql::native_password_hash(first_password) ? "" : hash};
}

mysql::PasswordRound as_password(const std::string& text) {
  return as_hashed_password(mysql::native_password_hash(text));
}

Machine::Machine(Node& node, std::string root, bool has_myisam)
    : node_(node), root_(std::move(root)), has_myisam_(has_myisam) {
  settings_.datadir = root_ + "/data";
  settings_.user = ::getpwuid(::geteuid())->pw_name;
  settings_.group = ::getgrgid(::getegid())->gr_name;
  paths_ = agents::paths_from(environment());
  put(root_ + "/etc/my.cnf", "");
  put(root_ + "/etc/systole/authkey", "the key of the simulated cluster", 0400);
  put(root_ + "/etc/credentials", mysql::with_replication_account("", {"replica", first_password}, {}));
  ensure(make_folder(paths_.state).has_value());
}

Environment Machine::environment() const {
  return {{"HA_RSCTMP", root_ + "/run"},
          {"SYSTOLE_STATEDIR", root_ + "/lib"},
          {"OCF_RESKEY_binary", root_ + "/mariadbd"},
          {"OCF_RESKEY_config", root_ + "/etc/my.cnf"},
          {"OCF_RESKEY_credentials", root_ + "/etc/credentials"},
          {"OCF_RESKEY_datadir", datadir()},
          {"OCF_RESKEY_log", root_ + "/error.log"},
          {"OCF_RESKEY_pid", root_ + "/run/mysqld.pid"},
          {"OCF_RESKEY_socket", root_ + "/run/mysqld.sock"},
          {"OCF_RESKEY_user", settings_.user},
          {"OCF_RESKEY_group", settings_.group}};
}

void Machine::write_changes() {
  const Server& database = node_.server;
  if (identity_ != database.identity) create_database();
  if (own_ != node_.own) {  // it was lost
    own_ = node_.own;
    std::filesystem::remove_all(paths_.state_dir + "/records");
  }
  if (confirmed_ != node_.operator_confirmed) {
    confirmed_ = node_.operator_confirmed;
    const mysql::OwnCopy copy(paths_, resource);
    copy.clear_override();
    if (confirmed_) ensure(copy.set_override(*confirmed_, database.identity).has_value());
  }
  if (std::exchange(installed_, node_.installed) != node_.installed) put(root_ + "/mariadbd", "", 0755);
  if (const bool in_use = database.alive || database.has_crashed; std::exchange(is_in_use_, in_use) != in_use)
    in_use ? put(datadir() + "/ibtmp1", "") : void(std::filesystem::remove(datadir() + "/ibtmp1"));
}

void Machine::read_changes() {
  if (!std::exchange(has_new_files, false)) return;
  Server& database = node_.server;
  const mysql::OwnCopy copy(paths_, resource);
  const auto identity = mysql::identity_mark(settings_).text();
  identity_ = database.identity = identity ? *identity : std::string(mysql::no_database);
  own_ = node_.own = copy.read().value();
  confirmed_ = node_.operator_confirmed = copy.operator_confirmed(database.identity);
  node_.repairs = copy.repairs().value();
  node_.password = as_password(mysql::load_credentials(root_ + "/etc/credentials")->replication.password.value());
  database.why_incomplete = mysql::IncompleteMark(settings_).reason().value();
  database.must_follow = mysql::MustFollow(settings_).is_set();
  database.is_unused = mysql::copied_at(settings_).value().has_value();
  database.needs_copy = !database.why_incomplete.empty();
}

void Machine::lose_power() {
  std::filesystem::remove_all(paths_.state);
  ensure(make_folder(paths_.state).has_value());
}

void Machine::create_database() {
  for (const auto& entry : std::filesystem::directory_iterator(root_))
    if (entry.path().string().starts_with(datadir())) std::filesystem::remove_all(entry);
  data = {};
  write_database(datadir(), 0, node_.server.tables);
  identity_ = node_.server.identity;
  ensure(mysql::identity_mark(settings_).set(*identity_).has_value());
}

void Machine::write_database(const std::string& folder, int number, const mysql::Version& tables) const {
  put(folder + "/ibdata1", std::to_string(number));
  put(folder + "/mysql/proc.frm", table_definition(tables));
  put(folder + "/mysql_upgrade_info", to_string(tables) + "-MariaDB");
  for (const char* const log : {"mysql-bin", "mysql-relay-bin"})
    put(fmt::format("{}/{}.index", folder, log), fmt::format("./{}.000001\n", log));
  put(folder + "/mysql-bin.000001", "");  // its contents are written when it is opened
  if (has_myisam_) put(folder + "/shop/visits.MYD", "");
}

bool Machine::open_database() {
  const RunningAs simulator(nullptr);
  const int number = parse_int<int>(read_file(datadir() + "/ibdata1").value()).value();
  if (number == data.number) return false;
  const Copy& copy = copies.at(number);
  Server& database = node_.server;
  Server fresh;
  fresh.log = copy.log;
  fresh.log_begin = fresh.committed = copy.log.size();
  fresh.tables = copy.tables;
  std::tie(fresh.identity, fresh.life) = std::tie(database.identity, database.life);
  database = std::move(fresh);
  data = {.number = number, .first_logged = copy.log_begin};
  is_in_use_ = false;
  return has_new_files = true;
}

void Machine::upgrade_tables(bool only_system_tables) {
  Server& database = node_.server;
  put(datadir() + "/mysql/proc.frm", table_definition(database.version));
  put(datadir() + "/mysql_upgrade_info", to_string(database.version) + "-MariaDB");
  if (!only_system_tables) database.tables = database.version;
}

}  // namespace systole::sim_database
