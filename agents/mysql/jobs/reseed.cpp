// SPDX-License-Identifier: GPL-2.0-or-later
#include "agents/mysql/jobs/reseed.hpp"

#include <fmt/format.h>
#include <sys/stat.h>
#include <unistd.h>

#include <filesystem>

#include "agents/mysql/server/datadir_mark.hpp"
#include "agents/mysql/server/flavor.hpp"
#include "agents/mysql/server/owner.hpp"
#include "agents/mysql/server/replication.hpp"
#include "agents/mysql/server/server.hpp"
#include "agents/mysql/server/sessions.hpp"
#include "common/base/text.hpp"
#include "common/os/child.hpp"
#include "common/os/clock.hpp"

namespace systole::mysql {

namespace {

namespace fs = std::filesystem;

constexpr Duration donor_timeout = 30s, lock_timeout = 60s;
/// How long a session of the primary may hold up a copy. Writers wait behind the copy meanwhile.
constexpr Duration copy_grace = 5s;

/// Relative names are below the datadir, as for the server.
bool is_within(const std::string& folder, const std::string& datadir) {
  if (!folder.starts_with('/')) return !folder.starts_with("..");
  const std::string inside = fs::path(folder + "/").lexically_normal().string();
  return inside.starts_with(fs::path(datadir + "/").lexically_normal().string());
}

}  // namespace

/// read_only does not stop accounts with all privileges, but a global read lock does.
Result<void> Reseed::shut_writers_out(const Lock&, Deadline deadline) {
  auto server = LocalServer::connect(settings_, deadline.within(settings_.sql_timeout));
  if (!server) return server.error();
  {
    SessionGuard guard(settings_, log_, "the change to the new copy");
    const Precedence precedence(*server, settings_, guard, rejoin_grace);
    // What arrives after the primary was asked would count as errant.
    if (auto stopped = server->stop_receiver(deadline); !stopped) return stopped;
    if (auto stopped = flavor_of(*server).stop_replication(*server, deadline); !stopped) return stopped;
    if (auto locked = server->run("FLUSH TABLES WITH READ LOCK", deadline); !locked) return locked;
  }
  locker_.emplace(std::move(*server));
  return {};
}

/// Saves what this database has and the primary does not have in receipts, then sets the mark that says so.
Result<void> Reseed::keep_surplus(const Lock& lock, Deadline deadline) {
  if (auto shut = shut_writers_out(lock, deadline.within(lock_timeout)); !shut) return shut;
  std::optional<LocalServer>& server = locker_;
  const auto asked = ask_peer(settings_, from_.primary, deadline.within(settings_.sql_timeout));
  if (!asked) return asked.error();
  const PeerHistory& peer = *asked;
  const auto logs = map_binary_logs(*server, settings_, deadline);
  if (!logs) return logs.error();
  const auto errant = flavor_of(*server).errant_in(logs->files, peer.state, false);
  if (!errant) return errant.error();
  const auto own = server->applied(deadline);
  if (!own) return own.error();
  if (const GtidSet missing = own->set.without(peer.state.set).without(errant->gtids); !missing.empty())
    return Error{Errc::not_found, fmt::format("no binary log has the transactions {}", to_string(missing))};
  std::string kept;
  if (errant->begin) {
    const auto folder = archive_errant_once(receipts_,
                                            {.settings = settings_,
                                             .errant = *errant,
                                             .files = logs->files,
                                             .primary = from_.primary.host,
                                             .fate = Fate::replaced},
                                            deadline);
    if (!folder) return folder.error();
    kept += *folder + "\n";
  }
  const auto received = keep_received(*server, settings_, peer, from_.primary.host, receipts_, deadline);
  if (!received) return received.error();
  if (*received) kept += **received + "\n";
  if (!kept.empty())
    log_.notice("archived the transactions that the primary {} does not have: {}", from_.primary.host, trim(kept));
  // The lock has lasted only if its session has.
  if (const auto alive = server->ask("SELECT 1", deadline.within(settings_.sql_timeout)); !alive) return alive.error();
  return places_.mark_as_kept(kept);
}

Result<void> Reseed::make_ready(const Lock& lock, bool disposable, Deadline deadline) {
  // If two databases differ without a trace in the logs, only a person can say which one is right.
  const auto differs = disposable ? std::string{} : IncompleteMark(settings_).reason();
  const Result<void> kept = !differs            ? differs.error()
                            : !differs->empty() ? Result<void>(Error{Errc::refused, *differs})
                                                : keep_surplus(lock, deadline);
  if (!kept)
    log_.warning(
        "keeping the old database beside the copy, because the transactions that the primary does not have could not "
        "be archived: {}",
        kept.error().what);
  if (kept && disposable)
    log_.notice("the old database will be removed: it is itself a copy of this primary, and an earlier one is kept");
  const auto named = places_.make_ready();
  if (!named) locker_.reset();
  return named;
}

/// Sets the marks and the mode that the copy needs as a datadir.
Result<void> Reseed::prepare(const GtidList& position, Deadline deadline) const {
  const std::string folder = places_.incoming();
  struct stat present {};
  if (::stat(places_.datadir().c_str(), &present) != 0) return errno_error("looking at the datadir");
  const auto peer = ask_peer(settings_, from_.primary, deadline.within(settings_.sql_timeout));
  const std::optional<GtidList> known = peer ? std::optional(peer->state.list) : std::nullopt;
  if (auto marked = mark_copy(settings_, folder, position, known); !marked) return marked;
  if (auto given = Owner(settings_).provide_folder(folder, present.st_mode & 07777U); !given) return given;
  return flush_file_system(folder);
}

/// Reads the server's series, and checks that all of its data is in the datadir, because a copy replaces only that.
Result<void> Reseed::check_server(Deadline deadline) {
  auto server = LocalServer::connect(settings_, deadline.within(settings_.sql_timeout));
  if (!server) return server.error();
  const auto reported = server->ask(
      "SELECT COALESCE(@@global.innodb_data_home_dir, '') AS innodb_data_home_dir, "
      "COALESCE(@@global.innodb_log_group_home_dir, '') AS innodb_log_group_home_dir, "
      "COALESCE(@@global.innodb_undo_directory, '') AS innodb_undo_directory",
      deadline.within(settings_.sql_timeout));
  if (!reported) return reported.error();
  const auto version = running_version(server->connection(), deadline.within(settings_.sql_timeout));
  if (!version) return version.error();
  series_ = series_of(*version);
  for (const char* const name : {"innodb_data_home_dir", "innodb_log_group_home_dir", "innodb_undo_directory"}) {
    const std::string folder = reported->text(0, name);
    if (!is_within(folder, settings_.datadir))
      return Error{
          Errc::refused,
          fmt::format("the server's {} is '{}', outside of its datadir, so a copy cannot replace it", name, folder)};
  }
  return {};
}

Result<void> Reseed::fetch(Deadline deadline) {
  if (auto good = check_server(deadline); !good) return good;
  const Time begin = boot_time();
  if (auto begun = places_.begin_incoming(); !begun) return begun;
  if (auto unmarked = places_.unmark_as_kept(); !unmarked) return unmarked;  // left by an attempt that did not finish
  const auto copied = CopyTaker(settings_, from_, series_, log_).take_into(places_.incoming(), deadline);
  if (!copied) {
    if (const auto gone = places_.remove_incoming(); !gone) log_.warning("{}", gone.error().what);
    return copied.error();
  }
  if (auto ready = prepare(copied->position, deadline); !ready) return ready;
  log_.notice("a copy of {} is ready after {:.1f} s", size_in_words(copied->bytes),
              std::chrono::duration<double>(boot_time() - begin).count());
  return {};
}

Result<void> answer_copy_request(const Settings& settings, const CopyRequest& request, const std::string& scratch,
                                 const std::function<Result<void>(const std::string&)>& publish, Log& log) {
  auto server = LocalServer::connect(settings, Deadline::in(settings.sql_timeout));
  if (!server) return server.error();
  const auto version = running_version(server->connection(), Deadline::in(settings.sql_timeout));
  if (!version) return version.error();
  const auto half = KeyHalf::draw();
  if (!half) return half.error();
  const auto key = half->with(request.half, settings.replication.password);
  if (!key) return key.error();
  if (auto published = publish(answer_text(request.half, half->shown())); !published) return published;
  auto channel = connect_for_copy(request.host, request.port, *key, Deadline::in(donor_timeout));
  if (!channel) return channel.error();
  const CopyHead head{.bytes = size_of_database(settings), .series = series_of(*version)};
  const SessionId first_session = server->session_id();  // those of the tool come later
  SessionGuard guard(settings, log, "the copy for another node");
  return give_copy(*channel, settings, head, scratch, [&] {
    const Deadline deadline = Deadline::in(settings.sql_timeout);
    auto seen = server ? guard.read(*server, deadline) : server.error();
    if (!seen) {
      server = LocalServer::connect(settings, deadline);
      return;
    }
    for (Session& session : seen->all)
      session.works = session.user == settings.control.user && session.id > first_session;
    guard.enforce(*server, *seen, copy_grace, deadline);
  });
}

}  // namespace systole::mysql
