// SPDX-License-Identifier: GPL-2.0-or-later
// Reads passwords from a file on this node. They are safer there than in parameters, which everyone can read who can
// read the cluster's configuration. The file has the format of the database clients' option files:
//
//   [systole-control]         the agent on its own server (test_user, test_passwd)
//   user=root
//   password="se#cret"
//   [systole-replication]     a replica on its primary (replication_user, replication_passwd)
//   password=...
//
// Other sections are ignored, so that an existing file can be used. Error messages never quote the file, because any
// misplaced text may be a password.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>
#include "agents/mysql/server/settings.hpp"
#include "agents/mysql/sql/connection.hpp"
#include "common/base/result.hpp"

namespace systole::mysql {

/// What a section sets. The parameters apply to the rest.
struct Credential {
  std::optional<std::string> user = {}, password = {};
  std::optional<std::string> round = {};  // of the replication password, see PasswordRound
  bool operator==(const Credential&) const = default;
};

struct Credentials {
  Credential control = {}, replication = {};
  bool operator==(const Credentials&) const = default;
};

Result<Credentials> parse_credentials(std::string_view text);

/// Errc::permission: users other than the owner have access to the file, or the owner is neither root nor this user.
/// not_found, io: it cannot be read. invalid, too_big: its contents are not valid.
Result<Credentials> load_credentials(const std::string& path);
/// Returns whether `systole mysql create` and `join` name their credentials file so.
bool is_of_setup(std::string_view path);

/// Returns the text of such a file with another section [systole-replication].
std::string with_replication_account(std::string_view text, const sql::Account& account, const PasswordRound& round);

/// Returns whether load_credentials() failed because `systole mysql join` has not written the file on this machine yet.
bool shows_new_machine(const std::string& path, const Error& fault);

// Option files for the server's programs. They are passed as SecretText, because other users can read a password in
// command-line arguments.

/// Puts the text in quotes and escapes it, so that each character stands for itself.
std::string quoted_option(std::string_view text);

/// Returns a [mysqld] section with these options, each of which begins with "--".
std::string server_section(const std::vector<std::string>& options);

/// Returns a [client] section with the local server's socket and the account.
std::string client_options(const std::string& socket, const sql::Account& account);

}  // namespace systole::mysql
