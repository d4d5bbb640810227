// SPDX-License-Identifier: GPL-2.0-or-later
#include "agents/mysql/server/account.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "common/base/text.hpp"
#include "common/config/cluster_conf.hpp"
#include "common/config/key_file.hpp"
#include "common/os/files.hpp"

namespace systole::mysql {
namespace {

constexpr const char* corosync_key = "/etc/corosync/authkey";

Result<std::vector<std::string>> password_in(const std::string& path) {
  const auto text = read_file(path, 4096);
  if (!text)
    return Error{text.error().code, fmt::format("cannot read the password file '{}': {}", path, text.error().what)};
  const std::string password(trim(text->substr(0, text->find('\n'))));
  const bool printable = std::ranges::all_of(password, [](char c) { return c > ' ' && c < 0x7f; });
  if (password.size() < 8 || password.size() > 256 || !printable)
    return Error{
        Errc::invalid,
        fmt::format("the first line of '{}' is not a valid password: it must have 8 to 256 characters, without spaces",
                    path)};
  return std::vector{password};
}

Result<std::vector<std::string>> derived_passwords(const std::string& purpose, bool crmd) {
  constexpr std::string_view otherwise =
      "; or use the same password on each node with --password-file FILE (chmod 600, one line)";
  if (!crmd) {
    const auto key = config::read_foreign_key(corosync_key);
    if (key) return std::vector{config::derived_secret(*key, purpose)};
    return Error{key.error().code, fmt::format("{}: create one with corosync-keygen{}", key.error().what, otherwise)};
  }
  const auto conf = config::read_cluster_conf(std::string(config::default_cluster_conf));
  const auto keys = config::read_key_file(conf ? conf->key_file : std::string("/etc/systole/authkey"));
  if (!keys) return Error{keys.error().code, fmt::format("{}{}", keys.error().what, otherwise)};
  std::vector<std::string> all;
  for (const config::Key& key : *keys)
    all.push_back(config::derived_secret({reinterpret_cast<const char*>(key.data()), key.size()}, purpose));
  return all;
}

}  // namespace

Result<std::vector<std::string>> possible_passwords(const std::string& resource, const PasswordRound& round, bool crmd,
                                                    Product product) {
  const bool is_derived = round.file.empty();
  const std::string purpose =
      fmt::format("systole mysql replication {}{}{}", resource, round.number == 0 ? "" : " ", to_string(round));
  auto all = is_derived ? derived_passwords(purpose, crmd) : password_in(round.file);
  if (!all || product != Product::mysql) return all;
  // MySQL's replication allows no longer one, and its default policy wants all kinds of characters.
  constexpr std::size_t bytes_max = 32;
  if (!is_derived && all->front().size() > bytes_max)
    return Error{
        Errc::invalid,
        fmt::format("the password in '{}' has more than {} characters, which MySQL does not allow for replication",
                    round.file, bytes_max)};
  if (is_derived)
    for (std::string& password : *all) password = ("Sy5-" + password).substr(0, bytes_max);
  return all;
}

std::vector<std::string> replication_rights(std::string_view account, const Dialect& dialect) {
  // SELECT is for comparing the databases; an account that reads the binary log sees all writes anyway.
  return {fmt::format("GRANT SELECT, PROCESS, REPLICATION SLAVE, {} ON *.* TO {}", dialect[Phrase::replica_rights],
                      account),
          "CREATE DATABASE IF NOT EXISTS systole",
          "CREATE TABLE IF NOT EXISTS systole.canary (id INT PRIMARY KEY, written DATETIME(6)) ENGINE=InnoDB "
          "COMMENT='Systole checks with it that clients can write'",
          "INSERT IGNORE INTO systole.canary (id) VALUES (1)",
          fmt::format("GRANT SELECT, UPDATE (written) ON systole.canary TO {}", account)};
}

}  // namespace systole::mysql
