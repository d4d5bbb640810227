// SPDX-License-Identifier: GPL-2.0-or-later
#include "agents/mysql/server/account.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <sha1.h>
#include <sodium.h>

#include <algorithm>
#include <array>

#include "agents/mysql/server/definitions.hpp"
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

std::string sha256_of(std::string_view text) {
  std::array<unsigned char, crypto_hash_sha256_BYTES> digest{};
  crypto_hash_sha256(digest.data(), reinterpret_cast<const unsigned char*>(text.data()), text.size());
  return {digest.begin(), digest.end()};
}

std::string repeated_to(std::size_t size, std::string_view text) {
  std::string all;
  while (all.size() < size) all += text.substr(0, size - all.size());
  return all;
}

std::vector<std::string> identifying(const WantedAccount& account, const std::string& method) {
  const std::string rest =
      fmt::format("{} IDENTIFIED {}{}", account.name(), method, account.requires_tls ? " REQUIRE SSL" : "");
  if (!account.may_be_missing) return {"ALTER USER " + rest};
  return {"CREATE USER IF NOT EXISTS " + rest, "ALTER USER " + rest};
}

Result<std::vector<std::string>> password_statements_of_mysql(const WantedAccount& account) {
  std::vector<std::string> methods;
  for (const std::string& password : account.passwords) {
    const auto random = config::random_key();
    if (!random) return random.error();
    std::string salt;
    for (std::size_t i = 0; i < 10; ++i) salt += fmt::format("{:02x}", random->data()[i]);
    methods.push_back("WITH caching_sha2_password AS " + sql_literal(sha2_password_hash(password, salt)));
  }
  std::vector<std::string> all = identifying(account, methods.front());
  if (methods.size() > 1)
    all.push_back(fmt::format("ALTER USER {} IDENTIFIED {} RETAIN CURRENT PASSWORD", account.name(), methods.back()));
  return all;
}

/// Has the effect of identifying(), by MariaDB's table of accounts. In auth_or, {} stands for the account's main
/// method.
std::vector<std::string> storing_hashes(const WantedAccount& account, const std::vector<std::string>& hashes) {
  const auto method = [](const std::string& hash) {
    return "'plugin', 'mysql_native_password', 'authentication_string', " + hash;
  };
  const std::string patch = fmt::format(
      "JSON_OBJECT({}, 'password_last_changed', UNIX_TIMESTAMP(), 'auth_or', {}{})", method(hashes.front()),
      hashes.size() > 1 ? fmt::format("JSON_ARRAY(JSON_OBJECT(), JSON_OBJECT({}))", method(hashes.back())) : "NULL",
      account.requires_tls ? ", 'ssl_type', 1" : "");
  return {
      fmt::format("INSERT INTO mysql.global_priv (Host, User, Priv) VALUES ({0}, {1}, JSON_MERGE_PATCH('{{}}', {2})) "
                  "ON DUPLICATE KEY UPDATE Priv = JSON_MERGE_PATCH(Priv, {2})",
                  sql_literal(lower(account.host)), sql_literal(account.user), patch),
      "FLUSH PRIVILEGES"};
}

}  // namespace

std::string native_password_hash(std::string_view password) {
  const auto sha1_of = [](const auto& bytes) {
    std::array<std::uint8_t, SHA1_DIGEST_LENGTH> digest{};
    SHA1_CTX context;
    SHA1Init(&context);
    SHA1Update(&context, reinterpret_cast<const std::uint8_t*>(bytes.data()), bytes.size());
    SHA1Final(digest.data(), &context);
    return digest;
  };
  return fmt::format("*{:02X}", fmt::join(sha1_of(sha1_of(password)), ""));
}

/// libcrypt would cut the salt to 16 bytes.
std::string sha2_password_hash(std::string_view password, std::string_view salt) {
  const std::size_t size = password.size();
  const std::string alternate = sha256_of(fmt::format("{0}{1}{0}", password, salt));
  std::string first = fmt::format("{}{}{}", password, salt, repeated_to(size, alternate));
  for (std::size_t bits = size; bits > 0; bits /= 2) first += bits % 2 == 1 ? std::string_view(alternate) : password;
  std::string digest = sha256_of(first);
  const auto byte = [&](std::size_t at) -> unsigned { return static_cast<unsigned char>(digest[at]); };
  const std::string of_password = repeated_to(size, sha256_of(repeated_to(size * size, password))),
                    of_salt = repeated_to(salt.size(), sha256_of(repeated_to((16 + byte(0)) * salt.size(), salt)));
  for (int round = 0; round < 5000; ++round)
    digest = sha256_of((round % 2 == 1 ? of_password : digest) + (round % 3 == 0 ? "" : of_salt) +
                       (round % 7 == 0 ? "" : of_password) + (round % 2 == 1 ? digest : of_password));

  std::string hash = fmt::format("$A$005${}", salt);
  const auto encode = [&](unsigned bits, int digits) {
    for (; digits > 0; --digits, bits /= 64)
      hash += "./0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz"[bits % 64];
  };
  for (std::size_t at = 0; at < 210; at += 21)
    encode(byte(at % 30) << 16 | byte((at + 10) % 30) << 8 | byte((at + 20) % 30), 4);
  encode(byte(31) << 8 | byte(30), 3);
  return hash;
}

Result<std::vector<std::string>> password_statements(const WantedAccount& account, const Dialect& dialect,
                                                     const RowReader& read_row) {
  if (dialect.is_mysql()) return password_statements_of_mysql(account);
  std::vector<std::string> hashes;
  for (const std::string& password : account.passwords) hashes.push_back(sql_literal(native_password_hash(password)));
  const auto policies = read_row(
      "SELECT (SELECT COUNT(*) FROM information_schema.PLUGINS WHERE PLUGIN_TYPE = 'PASSWORD VALIDATION' AND "
      "@@global.strict_password_validation) AS policies");
  if (!policies) return policies.error();
  if (policies->size() != 1) return Error{Errc::invalid, "the server did not say whether it validates passwords"};
  if (policies->front() != "0") return storing_hashes(account, hashes);
  return identifying(account, "VIA mysql_native_password USING " + join(hashes, " OR mysql_native_password USING "));
}

Result<std::vector<std::string>> possible_passwords(const std::string& resource, const PasswordRound& round, bool crmd,
                                                    Product product) {
  const bool is_derived = round.file.empty();
  const std::string purpose =
      fmt::format("systole mysql replication {}{}{}", resource, round.number == 0 ? "" : " ", to_string(round));
  auto all = is_derived ? derived_passwords(purpose, crmd) : password_in(round.file);
  if (!all || product != Product::mysql) return all;
  // MySQL's replication allows no longer one.
  constexpr std::size_t bytes_max = 32;
  if (!is_derived && all->front().size() > bytes_max)
    return Error{
        Errc::invalid,
        fmt::format("the password in '{}' has more than {} characters, which MySQL does not allow for replication",
                    round.file, bytes_max)};
  if (is_derived)
    for (std::string& password : *all) password.resize(bytes_max);
  return all;
}

std::vector<std::string> replication_rights(std::string_view account, const Dialect& dialect) {
  // SELECT is for comparing the databases; an account that reads the binary log sees all writes anyway.
  return {
      fmt::format("GRANT SELECT, PROCESS, REPLICATION SLAVE, {} ON *.* TO {}", dialect[Phrase::replica_rights],
                  account),
      "CREATE DATABASE IF NOT EXISTS systole",
      "CREATE TABLE IF NOT EXISTS systole.canary (id INT PRIMARY KEY, written DATETIME(6)) ENGINE=InnoDB "
      "COMMENT='Systole checks with it that clients can write'",
      "INSERT IGNORE INTO systole.canary (id) VALUES (1)",
      fmt::format("DROP PROCEDURE IF EXISTS {}", definitions_procedure),
      fmt::format(
          "CREATE PROCEDURE {}() READS SQL DATA SQL SECURITY DEFINER COMMENT 'Systole compares replicas with it' {}",
          definitions_procedure, guarded_definitions_question(dialect.product())),
      fmt::format("GRANT EXECUTE ON systole.* TO {}", account),
      fmt::format("GRANT SELECT, UPDATE (written) ON systole.canary TO {}", account)};
}

Result<std::string> account_script(const WantedAccount& account, const Dialect& dialect, const RowReader& read_row) {
  const auto statements = password_statements(account, dialect, read_row);
  if (!statements) return statements.error();
  return fmt::format("{};\nALTER USER {} {};\n{};\nDROP TABLE IF EXISTS {}", join(*statements, ";\n"), account.name(),
                     dialect[Phrase::lasting_password], join(replication_rights(account.name(), dialect), ";\n"),
                     password_table);
}

}  // namespace systole::mysql
