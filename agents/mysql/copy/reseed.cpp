// SPDX-License-Identifier: GPL-2.0-or-later
#include "agents/mysql/copy/reseed.hpp"

#include <fmt/format.h>

#include <cctype>

#include "agents/mysql/copy/copy_stream.hpp"
#include "agents/mysql/policy/unproven.hpp"
#include "agents/mysql/server/flavor.hpp"
#include "agents/mysql/server/lost_tables.hpp"
#include "agents/mysql/server/manifest.hpp"
#include "agents/mysql/server/paths.hpp"
#include "agents/mysql/server/replication.hpp"
#include "agents/mysql/server/revocations.hpp"
#include "agents/mysql/server/server.hpp"
#include "agents/mysql/server/server_config.hpp"
#include "agents/mysql/server/sessions.hpp"
#include "common/base/text.hpp"
#include "common/os/clock.hpp"
#include "common/os/files.hpp"
#include "common/os/process.hpp"

namespace systole::mysql {

namespace {

constexpr Duration lock_timeout = 60s;

/// This is right only for ASCII. Another name matches no file, so that the old database is kept.
std::string name_on_disk(std::string_view name) {
  std::string encoded;
  for (const unsigned char c : name)
    encoded += std::isalnum(c) != 0 || c == '_' ? std::string(1, static_cast<char>(c)) : fmt::format("@{:04x}", c);
  return encoded;
}

/// Returns "shop/orders"; "" unless the statement proves that the table is new.
std::string table_created_by(std::string_view statement, std::string_view default_schema) {
  const Opening opening = opening_of(statement, default_schema);
  const bool is_new = opening.verb == "create" && opening.object == "table" && !opening.replaces &&
                      !opening.is_temporary && !opening.is_conditional;
  return is_new ? name_on_disk(opening.schema) + "/" + name_on_disk(opening.name) : "";
}

}  // namespace

Result<std::vector<std::string>> options_for_copy(const Settings& settings, const Environment& env, Deadline deadline) {
  auto options = configured_options(settings, env, deadline);
  if (!options) return options;
  options->insert(options->end(), settings.additional.begin(), settings.additional.end());
  const auto contained = check_self_contained(settings.datadir, *options);
  return contained ? options : contained.error();
}

Result<void> check_room_for_copy(const Settings& settings) {
  if (auto possible = CopyPlaces(settings).check_replaceable(); !possible) return possible;
  if (!is_folder(settings.datadir))
    return Error{Errc::not_found, fmt::format("'{}' does not exist: mount it, or create it for the user {}",
                                              settings.datadir, settings.user)};
  const auto bytes = size_of_database(settings);
  return bytes ? check_room(*bytes, settings.datadir) : bytes.error();
}

/// read_only does not stop accounts with all privileges, but a global read lock does.
Result<void> Reseed::shut_writers_out(const Lock&, Deadline deadline) {
  auto server = LocalServer::connect(settings_, deadline.within(settings_.sql_timeout));
  if (!server) return server.error();
  {
    SessionGuard guard(settings_, log_, "the change to the new copy");
    const BlockerKiller precedence(*server, settings_, guard, rejoin_grace);
    // What arrives after the primary was asked would count as errant.
    if (auto stopped = server->stop_receiver(deadline); !stopped) return stopped;
    if (auto stopped = flavor_of(*server).stop_replication(*server, settings_, deadline, log_); !stopped)
      return stopped;
    if (auto locked = server->run("FLUSH TABLES WITH READ LOCK", deadline); !locked) return locked;
  }
  locker_.emplace(std::move(*server));
  return {};
}

/// Archives what this database has and the primary does not have. Returns the folders of the archives, one per line.
Result<std::string> Reseed::archive_errant(const Lock& lock, Deadline deadline) {
  if (auto shut = shut_writers_out(lock, deadline.within(lock_timeout)); !shut) return shut.error();
  std::optional<LocalServer>& server = locker_;
  const auto asked = ask_peer(settings_, from_.primary, deadline.within(settings_.sql_timeout));
  if (!asked) return asked.error();
  const PeerHistory& peer = *asked;
  const auto logs = map_binary_logs(*server, settings_, deadline);
  if (!logs) return logs.error();
  const auto errant = flavor_of(*server).errant_in(logs->files, peer.state, false);
  if (!errant) return errant.error();
  PeerHistory saved = peer;
  for (const ErrantTransaction& each : errant->transactions)
    if (each.is_whole)
      add_to_state(saved.state, each.mysql_gtid.empty() ? History(GtidList{each.gtid}) : each.mysql_gtid);
  const auto own = server->variables(deadline);
  if (!own) return own.error();
  if (const GtidSet missing = own->position().set.without(peer.state.set).without(errant->gtids); !missing.empty())
    return Error{Errc::not_found, fmt::format("no binary log has the transactions {}", to_string(missing))};
  std::string kept;
  if (errant->begin && !errant->is_only_maintenance()) {
    if (const auto noted = note_read_only_id(*server, settings_, deadline); !noted) return noted.error();
    const auto folder = archive_errant_once(archives_,
                                            {.settings = settings_,
                                             .errant = *errant,
                                             .files = logs->files,
                                             .primary = from_.primary.host,
                                             .fate = Fate::replaced},
                                            deadline);
    if (!folder) return folder.error();
    kept += *folder + "\n";
    for (const ErrantTransaction& each : errant->transactions)
      for (const std::string& statement : each.sql) archived_tables_.insert(table_created_by(statement, each.schema));
  }
  // The relay log may still have what was applied.
  const auto received = keep_received(*server, settings_, saved, from_.primary.host, archives_, deadline);
  if (!received) return received.error();
  if (*received) kept += **received + "\n";
  if (!kept.empty())
    log_.notice("archived the transactions that the primary {} does not have: {}", from_.primary.host, trim(kept));
  for (const Gtid& last : own->history())
    if (!has_transaction(saved.state.list, last))
      return Error{Errc::not_found, fmt::format("no binary log has all of transaction {}", to_string(last))};
  // The lock has lasted only if its session has.
  if (const auto alive = server->ask("SELECT 1", deadline.within(settings_.sql_timeout)); !alive) return alive.error();
  return kept;
}

/// The primary may have dropped a table, or lost its files, and its logs may be too short to tell.
Result<void> Reseed::check_copy_has_all_tables() const {
  auto missing = table_files_missing_in(settings_, database_in(places_.incoming()));
  if (!missing) return missing.error();
  std::erase_if(*missing,
                [&](const std::string& file) { return archived_tables_.contains(std::string(table_of_file(file))); });
  return missing->empty() ? Result<void>()
                          : Error{Errc::refused, "the copy lacks " + without_controls(named(*missing))};
}

Result<void> Reseed::make_ready(const Lock& lock, const Record& record, const Record& seen, bool disposable,
                                Deadline deadline) {
  // If two databases differ without a trace in the logs, only a person can say which one is right.
  const auto differs = disposable ? std::string{} : IncompleteMark(settings_).reason();
  const bool is_complete = differs && differs->empty();
  // The archive also reports a loss, so it is made even if it may not be the whole difference.
  auto kept = is_complete || shows_lost_writes(record, seen) ? archive_errant(lock, deadline) : std::string{};
  if (!kept) {
    log_.warning(
        "keeping the old database beside the copy, because the transactions that the primary does not have could not "
        "be archived: {}",
        kept.error().what);
  } else if (!is_complete) {
    kept = differs ? Error{Errc::refused, *differs} : differs.error();
    log_.warning("keeping the old database beside the copy, because it may have more than its logs show: {}",
                 kept.error().what);
  }
  if (!kept && (seen.rewinds < record.forced || archives_.was_primary_alone())) {
    const auto old = places_.free_name();
    if (const auto saved = old ? archive_possible_loss(archives_, *old, kept.error().what) : old; !saved) {
      locker_.reset();
      return saved.error();
    }
  }
  const bool is_expected = !kept && seen.rewinds < record.rewinds;  // as after a restore, which names the old databases
  if (const auto whole = is_expected ? Result<void>() : check_copy_has_all_tables(); !whole) {
    kept = whole.error();
    warning_ = fmt::format(
        "the replaced database is kept as {}.systole-old*, because it may have the only copy of a table: {}. Unless "
        "that was dropped on purpose, the primary lacks it",
        settings_.datadir, kept.error().what);
    log_.warning("{}", warning_);
  }
  if (kept && disposable)
    log_.notice("the old database will be removed: it is itself a copy of this primary, and an earlier one is kept");
  const auto revoked = Revocations(settings_).whole_text();
  const auto passed = revoked ? Revocations(settings_, database_in(places_.incoming())).set(*revoked) : revoked.error();
  if (!passed && passed.error().code != Errc::not_found)
    log_.warning("clients that were shut out may write to the copy: {}", passed.error().what);
  auto ready = places_.make_ready(lock, database_in(places_.incoming()), kept ? std::optional(*kept) : std::nullopt);
  if (!ready) locker_.reset();
  if (const auto gone = places_.remove_incoming(); !gone) log_.warning("{}", gone.error().what);
  return ready;
}

/// Reads the series of the program that will use the copy, and checks that it keeps all of its data in the datadir,
/// because a copy replaces only that.
Result<void> Reseed::check_program(Deadline deadline) {
  const auto program = ask_program(settings_, process_environment(), deadline.within(settings_.sql_timeout));
  if (!program) return program.error();
  series_ = series_of(program->version());
  auto options = options_for_copy(settings_, process_environment(), deadline.within(settings_.sql_timeout));
  if (!options) return options.error();
  options_ = std::move(*options);
  return {};
}

Result<void> Reseed::fetch(Deadline deadline) {
  if (auto good = check_program(deadline); !good) return good;
  if (auto possible = places_.check_replaceable(); !possible) return possible;
  if (auto copied = Joiner(settings_, from_, series_, log_).fetch(places_.incoming(), deadline); !copied) return copied;
  if (auto arranged = arrange_copy(settings_, options_, database_in(places_.incoming())); !arranged) return arranged;
  return keep_persisted(settings_, database_in(places_.incoming()),
                        [&](const std::string& text) { log_.warning("{}", text); });
}

}  // namespace systole::mysql
