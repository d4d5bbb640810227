// SPDX-License-Identifier: GPL-2.0-or-later
// The command line of mariadbd or mysqld, from the cluster's needs and the user's options; and the options in the
// server's own configuration, as it prints them. Pure.
#pragma once

#include <cstdint>
#include <limits>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "agents/mysql/sql/dialect.hpp"
#include "common/base/ip.hpp"

namespace systole::mysql {

/// The value of rpl_semi_sync_master_timeout. The helper decides how long a commit waits, not the server.
inline constexpr std::int64_t commit_wait_ms = std::numeric_limits<std::int64_t>::max();

// --init-rpl-role: whether crash recovery keeps or removes unacknowledged transactions.
enum class Role { primary, replica };

struct ServerOptions {
  std::string binary, config, datadir, user, log, pid, socket;
  std::vector<std::string> additional = {};      // the words of the parameter additional_parameters
  std::vector<std::string> hidden_folders = {};  // folders in datadir that are not databases
  Role role = Role::primary;
  bool log_bin_configured = false;  // in the configuration file or `additional`; or not needed
  bool replicates = false;          // as a primary or a replica, see unsafe_settings.hpp
  std::string relay_log = {};       // "": the configuration names it
  bool acknowledges = true;         // as a replica, acknowledges what it receives
  unsigned extra_port = 0;          // 0: none
  bool extra_connections_configured = false;
  std::optional<bool> instrumented = {};  // performance_schema in the configuration; nullopt: it is not set
  bool sync_relay_log = false;            // flush the relay log before acknowledging
  Product product = Product::mariadb;
  std::string certificate = {};              // file with the server's certificate and key; "": as configured
  std::vector<std::string> init_files = {};  // the last one runs, and those before it show what it was made from
};

/// The init_file that the agent writes for one start, in the datadir.
inline constexpr std::string_view start_script_file = "systole_start.sql";

/// Returns the words of the command line, the binary first.
std::vector<std::string> command_line(const ServerOptions& options);

/// Returns one option for each library in "a.so;b.so". The server skips the rest of a list after a library that its
/// configuration has loaded already.
std::vector<std::string> loading_options(std::string_view libraries);
/// With the semi-sync plugins of MySQL 5.7 beside them, neither pair works.
inline constexpr std::string_view old_plugins_advice =
    "run UNINSTALL PLUGIN for rpl_semi_sync_master and rpl_semi_sync_slave, and remove their options from my.cnf";
/// Returns the part of MySQL's command line that the cluster depends on.
std::vector<std::string> fixed_options_of_mysql(const ServerOptions& options);
/// MySQL reads what SET PERSIST has written after its command line. This removes the variables that `options` set from
/// `persisted`, the text of mysqld-auto.cnf, and returns their names. If the server `replicates`, it also removes the
/// unsafe_options(): they cannot be refused, because RESET PERSIST needs a running server.
Result<std::vector<std::string>> remove_persisted(std::string& persisted, const std::vector<std::string>& options,
                                                  bool replicates = false);

/// Whether the server's configuration turns the event scheduler on.
bool wants_events(const std::vector<std::string>& options, Product product = Product::mariadb);

/// `name` may have "-" or "_"; the option may have a value or not.
bool sets_option(const std::vector<std::string>& options, std::string_view name);

// The functions below take options as words, "--name=value" or "--name". They follow the server's rules: the last of
// equal options counts, "_" is the same as "-", "--loose-name" the same as "--name", and a name's case is ignored.

/// Returns the options in the output of `mariadbd --print-defaults`. A value may contain spaces. Abbreviated names of
/// the server's places are spelled out.
std::vector<std::string> printed_options(std::string_view output);
/// Returns the option with the prefix that makes a server ignore it if it is unknown.
std::string as_loose(const std::string& option);
/// Returns nullopt if the option is not set, has no value, or is cleared by an empty one.
std::optional<std::string> option_value(const std::vector<std::string>& options, std::string_view name);
/// Returns whether the option is off: by --skip-NAME, --disable-NAME, or the value 0, OFF or FALSE.
bool is_switched_off(const std::vector<std::string>& options, std::string_view name);

bool is_loopback_host(std::string_view host);
/// Returns the bind-address if it admits only clients on this machine, or else "".
std::string loopback_address_in(const std::vector<std::string>& options);
/// Returns false if a server with this value certainly does not listen at `own`. For MariaDB, :: is only IPv6.
bool listens_at(std::string_view bind_address, const Ip& own, Product product);

/// Returns whether the administrator has configured certificates or turned TLS off.
bool configures_tls(const std::vector<std::string>& options);

/// Returns whether the option is on: by --NAME alone, or the value 1, ON or TRUE.
bool is_switched_on(const std::vector<std::string>& options, std::string_view name);

/// Returns one sentence for each option that is unsafe on a primary with replicas, however it is abbreviated.
std::vector<std::string> unsafe_options(const std::vector<std::string>& options);
/// The same for a variable of a running server; "" if it is safe. It leaves out the guarded_settings().
std::string why_variable_is_unsafe(const std::string& name, const std::string& value);

/// Returns whether it is mysqld_safe (mariadbd-safe, safe_mysqld), which restarts a dead server without the cluster's
/// knowledge.
bool is_safe_wrapper(std::string_view binary);

}  // namespace systole::mysql
