// SPDX-License-Identifier: GPL-2.0-or-later
#include "agents/mysql/copy/clone.hpp"

#include <fmt/format.h>

#include "agents/mysql/copy/copy_places.hpp"
#include "agents/mysql/server/options.hpp"
#include "agents/mysql/server/paths.hpp"
#include "agents/mysql/server/private_server.hpp"
#include "agents/mysql/server/server.hpp"
#include "agents/mysql/sql/process_list.hpp"
#include "common/base/text.hpp"
#include "common/os/files.hpp"

namespace systole::mysql {
namespace {

constexpr Duration recipient_timeout = 10min, progress_every = 1s, donor_silence_max = 30s;
constexpr unsigned first_clone_mismatch = 3864, last_clone_mismatch = 3872;  // version, system, plugins, settings

constexpr unsigned donor_error = 3862;

struct DonorServer {
  sql::Connection connection;
  std::uint64_t bytes = 0;
  std::string plugins;               // their libraries, separated by semicolons
  std::vector<std::string> options;  // which a recipient must have, too
};

/// A clone has the definitions of all tables, but only InnoDB's rows.
Result<DonorServer> ask_donor(const Settings& settings, const CopySource& from, Deadline deadline) {
  auto donor =
      sql::Connection::open(settings.peer(from.primary.host, from.primary.port), settings.replication, deadline);
  if (!donor) return donor.error();
  const auto facts = donor->query(
      "SELECT @@global.character_set_server AS `character-set-server`, @@global.collation_server AS "
      "`collation-server`, "
      "@@global.character_set_filesystem AS `character-set-filesystem`, "
      "(SELECT COUNT(*) FROM information_schema.USER_PRIVILEGES WHERE PRIVILEGE_TYPE IN "
      "('SELECT', 'BACKUP_ADMIN') AND REPLACE(GRANTEE, \"'\", '') = CURRENT_USER()) AS rights, "
      "(SELECT SUM(DATA_LENGTH + INDEX_LENGTH) FROM information_schema.TABLES) AS bytes, "
      "(SELECT GROUP_CONCAT(DISTINCT PLUGIN_LIBRARY SEPARATOR ';') FROM information_schema.PLUGINS "
      "WHERE PLUGIN_STATUS = 'ACTIVE') AS libraries, "
      "(SELECT GROUP_CONCAT(TABLE_SCHEMA, '.', TABLE_NAME SEPARATOR ', ') FROM information_schema.TABLES "
      "WHERE TABLE_TYPE = 'BASE TABLE' AND ENGINE NOT IN ('InnoDB', 'MEMORY', 'BLACKHOLE', 'FEDERATED') "
      "AND TABLE_SCHEMA NOT IN ('mysql', 'performance_schema')) AS others",
      deadline);
  if (!facts) return facts.error();
  if (facts->text(0, "rights") != "2")
    return Error{Errc::refused, fmt::format("for a copy, user '{}' needs SELECT and BACKUP_ADMIN ON *.* on {}",
                                            settings.replication.user, from.donor)};
  if (const std::string others = facts->text(0, "others"); !others.empty() && !from.may_lack_rows)
    return Error{
        Errc::refused,
        fmt::format(
            "MySQL copies only InnoDB tables, so these would be empty: {}. Use ALTER TABLE … ENGINE=InnoDB on {}",
            others, from.donor)};
  const auto dialect = dialect_of(*donor, deadline);
  const auto outside =
      dialect ? donor->query(std::string((*dialect)[Phrase::outside_tables]), deadline) : sql::Failure(dialect.error());
  if (!outside && outside.error().code != Errc::permission) return outside.error();  // else the clone fails later
  if (outside && !outside->rows.empty())
    return Error{
        Errc::refused,
        fmt::format("move {} into the datadir: copy its rows to a new table without DATA DIRECTORY", outside->value())};
  std::vector<std::string> options;
  for (const std::string_view name : {"character-set-server", "collation-server", "character-set-filesystem"})
    options.push_back(fmt::format("--{}={}", name, facts->text(0, name)));
  return DonorServer{.connection = std::move(*donor),
                     .bytes = parse_int<std::uint64_t>(facts->text(0, "bytes")).value_or(0),
                     .plugins = facts->text(0, "libraries"),
                     .options = std::move(options)};
}

Result<sql::Connection> log_in(const Settings& settings, const std::string& socket, Deadline deadline) {
  return sql::Connection::open(settings.local_at(socket), {.user = "root", .password = {}},
                               deadline.within(settings.sql_timeout));
}

/// The recipient must have the donor's plugins and settings, but neither its memory nor the files of this node's
/// server. Its root has no password, because only the server's user can reach its socket.
Result<PrivateServer> start_recipient(const std::string& home, const Settings& settings, const DonorServer& donor,
                                      Deadline deadline) {
  std::vector<std::string> options{"--skip-log-bin",     "--innodb-buffer-pool-size=128M",
                                   "--relay-log=relay",  "--relay-log-index=relay.index",
                                   "--skip-general-log", "--skip-slow-query-log"};
  for (std::string& option : flat_layout_options()) options.push_back(std::move(option));
  options.insert(options.end(),
                 {"--innodb-directories=", "--loose-innodb-redo-log-capacity=100M", "--max-allowed-packet=64M"});
  options.emplace_back("--default-time-zone=SYSTEM");  // a new database knows no names of zones
  options.insert(options.end(), donor.options.begin(), donor.options.end());
  for (std::string& option : storage_options(settings)) options.push_back(std::move(option));
  if (const auto made = install_database(settings, home + "/data", options, deadline); !made) return made.error();
  for (std::string& option : loading_options(donor.plugins)) options.push_back(std::move(option));
  const auto answers = [&](const std::string& socket) {
    const auto opened = log_in(settings, socket, deadline);
    return opened ? Result<void>() : opened.error();
  };
  return PrivateServer::start(
      settings,
      {.folder = home, .datadir = home + "/data", .options = options, .answers = answers, .timeout = deadline.left()});
}

Result<void> run_clone(const std::string& folder, const Settings& settings, const CopySource& from, DonorServer& donor,
                       Deadline deadline) {
  from.notify("initializing a temporary server, which receives the copy");
  auto recipient = start_recipient(folder_of(folder), settings, donor, deadline.within(recipient_timeout));
  if (!recipient) return recipient.error();
  auto server = log_in(settings, recipient->socket(), deadline);
  auto watcher = log_in(settings, recipient->socket(), deadline);
  if (!server || !watcher) return (server ? watcher : server).error();
  const sql::Tls tls = settings.tls_towards(from.primary.host);
  std::vector<std::string> wanted{"GLOBAL clone_valid_donor_list=" +
                                  server->quoted(fmt::format("{}:{}", from.primary.host, from.primary.port))};
  for (const auto& [name, file] : {std::pair{"ca", &tls.ca}, std::pair{"cert", &tls.cert}, std::pair{"key", &tls.key}})
    if (!file->empty()) wanted.push_back(fmt::format("GLOBAL clone_ssl_{}={}", name, server->quoted(*file)));
  if (const auto set = server->query("SET " + join(wanted, ", "), deadline); !set) return set.error();
  std::optional<Error> donor_lost;
  const auto report = [&] {
    // The recipient would wait for minutes, although a donor that has restarted cannot resume.
    if (const auto lives = donor.connection.query("SELECT 1", Deadline::in(donor_silence_max)); !lives) {
      if (!donor_lost) donor_lost = lives.error();
      return recipient->kill();
    }
    const auto done = watcher->query("SELECT SUM(DATA), SUM(ESTIMATE) AS total FROM performance_schema.clone_progress",
                                     Deadline::in(settings.sql_timeout));
    if (!done) return;
    const auto size = [](const std::string& text) { return size_in_words(parse_int<std::uint64_t>(text).value_or(0)); };
    from.notify(
        fmt::format("copying from {}: {} of about {}", from.donor, size(done->value()), size(done->text(0, "total"))));
  };
  const auto attempt = [&] {
    return server->query(fmt::format("CLONE INSTANCE FROM {}@{}:{} IDENTIFIED BY {} DATA DIRECTORY = {}{}",
                                     server->quoted(settings.replication.user), server->quoted(from.primary.host),
                                     from.primary.port, server->quoted(settings.replication.password),
                                     server->quoted(folder), tls.encrypts() ? " REQUIRE SSL" : ""),
                         deadline, progress_every, report);
  };
  from.notify(fmt::format("asking {} for a copy", from.donor));
  auto cloned = attempt();
  // A donor makes one clone at a time, and its answer has no number of its own for that.
  for (bool was_busy = true; !cloned && cloned.error().number == donor_error && !donor_lost; cloned = attempt()) {
    const auto others =
        donor.connection.query(fmt::format("SELECT 1 FROM {} WHERE COMMAND = 'clone' AND TIME > 0", process_list),
                               deadline.within(donor_silence_max));
    const bool is_busy = others && !others->rows.empty();  // one that has just begun shows only at the next attempt
    if (!(std::exchange(was_busy, is_busy) || is_busy) || !pause_for(2s, deadline.at())) break;
    from.notify(fmt::format("waiting until {} has ended another copy or a backup", from.donor));
  }
  if (donor_lost) return *donor_lost;
  if (cloned) return {};
  const bool is_lasting = cloned.error().number >= first_clone_mismatch && cloned.error().number <= last_clone_mismatch;
  return Error{is_lasting ? Errc::refused : cloned.error().code, cloned.error().what};
}

}  // namespace

Result<void> clone_into(const std::string& folder, const Settings& settings, const CopySource& from,
                        Deadline deadline) {
  from.notify(fmt::format("checking that {} can send a copy", from.donor));
  auto donor = ask_donor(settings, from, deadline.within(recipient_timeout));
  if (!donor) return donor.error();
  if (const auto fits = check_room(donor->bytes, folder_of(folder)); !fits) return fits.error();
  from.begins();
  return run_clone(folder, settings, from, *donor, deadline);
}

}  // namespace systole::mysql
