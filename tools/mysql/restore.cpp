// SPDX-License-Identifier: GPL-2.0-or-later
// `systole mysql restore`. The database is rebuilt beside the datadir while clients still work. Then a constraint stops
// all servers, the datadir is exchanged, and a new primary record names the restored database. Its rewind makes the
// other nodes fetch a new copy and keep their former database. The constraint is removed last.
#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <optional>

#include "agents/kit/attributes.hpp"
#include "agents/kit/values.hpp"
#include "agents/mysql/jobs/copy_places.hpp"
#include "agents/mysql/protocol/records.hpp"
#include "agents/mysql/server/datadir_mark.hpp"
#include "agents/mysql/server/paths.hpp"
#include "agents/mysql/store/cluster_manager.hpp"
#include "agents/mysql/store/own_copy.hpp"
#include "agents/mysql/store/state_file.hpp"
#include "common/base/exit_codes.hpp"
#include "common/base/text.hpp"
#include "common/client/manager.hpp"
#include "common/os/clock.hpp"
#include "common/os/files.hpp"
#include "common/os/interrupt.hpp"
#include "services/control/commands.hpp"
#include "tools/mysql/backup.hpp"
#include "tools/mysql/datadir.hpp"
#include "tools/mysql/steps.hpp"
#include "tools/mysql/versions.hpp"

namespace systole::tools {
namespace {

constexpr Duration servers_stop_timeout = 10min, restored_start_timeout = 10min, new_copy_timeout = 3min;

/// Exists from the moment at which all servers are stopped until the command ends, so that it can be continued.
struct RestoreJournal {
  std::string from, until;
  std::string identity;                  // of the restored database
  std::uint64_t epoch = 0, rewinds = 0;  // of its primary record
};

class RestoreRun {
 public:
  RestoreRun(const MysqlOptions& options, const std::string& resource, const ViewReader& read_view, Log& log)
      : options_(options), read_view_(read_view), view_{.resource = resource}, shared_(env_, log, view_.resource) {}

  int run() {
    if (!server_.faults.empty()) return refuse("restore", server_.faults);
    const auto alone = lock_setup();
    if (!alone) return refuse("restore", {alone.error().what});
    if (const auto known = renew_view(); !known) return refuse("restore", {known.error().what});
    if (const auto fit = check_cluster_state(); !fit) return refuse("restore", {fit.error().what});
    const auto continues = find_interrupted();
    if (!continues) return refuse("restore", {continues.error().what});
    if (*continues) {
      say("This restore was interrupted, and continues where it was.\n");
    } else {
      if (const auto planned = plan(); !planned) return refuse("restore", {planned.error().what});
      show_steps();
    }
    if (!options_.yes) return end_dry_run("restore");
    const InterruptMark mark;
    const TerminalMayGo terminal;
    if (const auto ready = *continues ? Result<void>() : prepare(); !ready) return give_up(ready.error());
    const auto done = replace();
    if (done) return exit_code::ok;
    complain(
        fmt::format("systole mysql restore: {}\nThe restore is not complete. Fix the cause, then run this command "
                    "again: it continues where it was.\n",
                    done.error().what));
    return InterruptMark::is_set() ? interrupted_exit_code : exit_code::error;
  }

 private:
  // --- before anything changes

  Result<void> renew_view() {
    auto view = read_view_();
    if (view) view_ = std::move(*view);
    return view ? Result<void>() : view.error();
  }

  /// Each server that may have acknowledged writes must be known to have stopped.
  Result<void> check_members(const MysqlView& view) const {
    if (view.cut_off) return Error{Errc::refused, view.self + " is cut off from the cluster"};
    const auto members = shared_.members(boot_time() + tool_timeout);
    if (!members) return members.error();
    for (const std::string& node : {view.record.primary, view.record.in_sync})
      if (!node.empty() && !has(*members, node))
        return Error{Errc::refused, fmt::format("{} is offline, and its server may still be running: switch it on, or "
                                                "run 'systole mysql force' here if it is gone for good",
                                                node)};
    return {};
  }

  Result<void> check_cluster_state() {
    if (auto known = check_members(view_); !known) return known;
    const auto cib = query_cib("/cib/configuration");
    if (!cib) return cib.error();
    const CibFacts facts = read_cib(*cib, names_);
    nodes_ = facts.databases;
    if (!facts.resource || !has(nodes_, view_.self) || !view_.record.exists())
      return Error{Errc::refused, fmt::format("{} has no database '{}' that 'systole mysql create' or 'join' has set "
                                              "up: do that first, or use --beside",
                                              view_.self, view_.resource)};
    const Time deadline = boot_time() + tool_timeout;
    for (const auto& on :
         {is_in_maintenance(env_, deadline), is_switched_on(attributes_.permanent("standby", view_.self, deadline))})
      if (!on || *on)
        return on ? Error{Errc::refused, "the cluster is in maintenance, or this node is in standby: end that first"}
                  : on.error();
    for (const std::string& node : facts.nodes) {
      const auto ban = query_cib(ban_path(node));
      if (!ban && ban.error().code != Errc::not_found) return ban.error();
      if (ban && node != view_.self)
        return Error{Errc::refused, fmt::format("a restore on {} is not complete: run it there again. If that node is "
                                                "gone for good, run: cibadmin --delete --xpath \"{}\"",
                                                node, ban_path(node))};
      is_banned_ = is_banned_ || ban;
    }
    return {};
  }

  /// Returns whether this command continues an earlier one.
  Result<bool> find_interrupted() {
    const auto text = read_file(journal_path_);
    if (!text) return text.error().code == Errc::not_found ? Result<bool>(false) : text.error();
    const std::vector<std::string> lines = split(*text, '\n');
    const auto number = [&](std::size_t line) {
      return parse_int<std::uint64_t>(line < lines.size() ? lines[line] : "");
    };
    if (!number(3) || !number(4)) return Error{Errc::corrupt, fmt::format("'{}' is damaged: remove it", journal_path_)};
    journal_ = {.from = lines[0], .until = lines[1], .identity = lines[2], .epoch = *number(3), .rewinds = *number(4)};
    const bool is_same = journal_.from == from_ && journal_.until == options_.backup.until;
    const auto is_in_place = has_restored(places_.datadir());
    if (!is_in_place) return is_in_place;
    if (!is_banned_) return is_same && *is_in_place && view_.record.rewinds == journal_.rewinds;
    if (!*is_in_place && !places_.is_pending()) return is_same ? has_restored(rebuilt_) : false;
    if (is_same) return true;
    return Error{Errc::refused,
                 fmt::format("an interrupted restore must be completed first: systole mysql restore --from {}{} --yes",
                             journal_.from, journal_.until.empty() ? "" : " --until '" + journal_.until + "'")};
  }

  Result<void> plan() {
    const auto planned =
        backups_ ? show_plan(*backups_, options_.backup, view_.resource, !options_.yes) : backups_.error();
    if (planned) plan_ = *planned;
    return planned ? Result<void>() : planned.error();
  }

  void show_steps() const {
    say("Steps:\n" +
        numbered(
            {"the database is rebuilt beside the present one, while clients still work",
             fmt::format("the servers on {} are stopped", join(nodes_, " and ")),
             fmt::format("{} becomes the primary with the restored database: clients no longer see any later write",
                         view_.self),
             "each other node gets a new copy; the present databases are kept as DATADIR.systole-old"}));
  }

  // --- rebuilding; the cluster can still continue as it was

  Result<void> prepare() {
    if (const auto name = places_.free_name(); !name) return name.error();
    if (auto built = build(); !built) return built;
    if (auto allowed = not_interrupted(); !allowed) return allowed;
    const auto now = read_view_();
    if (auto known = now ? check_members(*now) : now.error(); !known) return known;
    if (auto gone = forget_journal(); !gone) return gone;
    say(fmt::format("  - stopping the servers on {}\n", join(nodes_, " and ")));
    has_banned_ = true;
    const std::string ban = fmt::format(
        R"(<rsc_location id="{0}" rsc="{1}"><rule id="{0}-rule" score="-INFINITY"><expression id="{0}-all" )"
        R"(attribute="#uname" operation="defined"/></rule></rsc_location>)",
        ban_id(view_.self), names_.clone());
    if (auto added = add_to_cib("constraints", ban); !added) return added;
    is_banned_ = true;
    if (auto stopped = await_stopped(); !stopped) return stopped;
    journal_.from = from_;
    journal_.until = options_.backup.until;
    journal_.epoch = std::max(journal_.epoch, view_.record.epoch) + 1;
    journal_.rewinds = view_.record.rewinds + 1;
    if (auto made = make_folder(folder_of(journal_path_)); !made) return made;
    return write_file(journal_path_,
                      fmt::format("{}\n{}\n{}\n{}\n{}\n", journal_.from, journal_.until, journal_.identity,
                                  journal_.epoch, journal_.rewinds),
                      true, 0600);
  }

  Result<void> build() {
    if (auto possible = places_.check_replaceable(); !possible) return possible;
    mysql::Settings restored = server_.settings;
    restored.datadir = rebuilt_;
    auto side = backups_->rebuild(*plan_, places_.restoring(), "restore");
    if (!side) return side.error();
    Login login = control_login(server_);
    login.socket = side->process.socket();
    const MysqlClient client(login);
    if (auto adapted = adapt_accounts(client); !adapted) return adapted;
    // On new machines, the database has seen higher epochs than the cluster. MySQL marks each epoch with a GTID.
    const auto row = client.value("SELECT record FROM systole.record WHERE id = 1", tool_timeout);
    if (!row) return row.error();
    const auto record = mysql::parse_record(*row);
    if (!record) return Error{Errc::corrupt, "the table systole.record of the backup has an invalid primary record"};
    journal_.epoch = record->epoch;
    if (auto stopped = side->stop(); !stopped) return stopped;
    const auto warn = [&](const std::string& text) { say(fmt::format("Warning: {}.\n", text)); };
    if (auto kept = mysql::keep_persisted(server_.settings, rebuilt_, warn); !kept) return kept;
    std::vector<std::string> options = server_.options;
    options.insert(options.end(), server_.settings.additional.begin(), server_.settings.additional.end());
    if (auto arranged = mysql::arrange_copy(server_.settings, options, rebuilt_); !arranged) return arranged;
    if (auto marked = mysql::mark_as_copied(restored, restored.datadir, plan_->state.list); !marked) return marked;
    // Before the identity says that the database is complete.
    if (auto flushed = mysql::flush_file_system(restored.datadir); !flushed) return flushed;
    const auto identity = mysql::give_identity(restored);
    if (!identity) return identity.error();
    journal_.identity = *identity;
    if (const auto branched = backups_->branch(*plan_, *identity); !branched) warn(branched.error().what);
    if (*identity != mysql::no_database) return {};
    return Error{Errc::io, fmt::format("cannot write to '{}'", restored.datadir)};
  }

  /// The replicas must be able to log in from today's network, and with today's password.
  Result<void> adapt_accounts(const MysqlClient& restored) const {
    const sql::Account& account = server_.settings.replication;
    if (account.password.empty())
      return Error{Errc::not_found, fmt::format("'{}' has no replication password", names_.credentials_file())};
    const std::string question = fmt::format("SELECT Host FROM {} WHERE User = {}",
                                             server_.dialect[mysql::Phrase::accounts], sql_literal(account.user));
    auto hosts = restored.ask(question, tool_timeout);
    auto present = MysqlClient(control_login(server_)).ask(question, tool_timeout);
    if (!present && (present.error().code == Errc::not_connected || present.error().code == Errc::io))
      present = Rows{};  // the server may be damaged
    if (!hosts || !present) return (hosts ? present : hosts).error();
    hosts->insert(hosts->end(), present->begin(), present->end());
    for (const auto& row : *hosts)
      if (auto done = provide_account(restored, server_, account, row.front()); !done) return done;
    return {};
  }

  Result<void> await_stopped() {
    const auto are_down = [&](const MysqlView& view) {
      const auto is_down = [](const auto& each) { return each.second.kind == mysql::Report::Kind::down; };
      return std::ranges::all_of(view.reports, is_down);
    };
    if (auto down = await_cluster(names_, servers_stop_timeout, read_view_, are_down, "stop"); !down) return down;
    if (auto idle = control::wait_until_idle(crmd_answers(), servers_stop_timeout); !idle) return idle;
    if (auto known = renew_view(); !known) return known;
    if (auto known = check_members(view_); !known) return known;
    const auto process = mysql::ServerProcess::find(server_.settings.place());
    if (is_absent(process) && are_down(view_)) return {};
    return Error{Errc::refused, "the cluster has not stopped all servers: see 'systole status'"};
  }

  int give_up(const Error& why) {
    complain(fmt::format("systole mysql restore: {}\n", why.what));
    auto undone = has_banned_ ? lift_ban() : Result<void>();
    if (undone) undone = mysql::remove_tree(places_.restoring());
    if (!undone) complain(fmt::format("systole mysql restore: {}\n", undone.error().what));
    complain("No database was changed.\n");
    if (is_banned_)
      complain(
          fmt::format("The servers stay stopped until a restore succeeds, or until you run: cibadmin --delete "
                      "--xpath \"{}\"\n",
                      ban_path(view_.self)));
    return InterruptMark::is_set() ? interrupted_exit_code : exit_code::error;
  }

  // --- replacing; each step can be repeated

  Result<void> replace() {
    if (is_banned_) {
      const auto done = run_steps({[&] { return await_stopped(); }, [&] { return exchange(); },
                                   [&] { return write_record(); }, [&] { return lift_ban(); }});
      if (!done) return done;
    }
    say(fmt::format("  - waiting until {} is the primary; the other nodes will report that they need a new copy\n",
                    view_.self));
    const auto serves = [&](const MysqlView& view) { return is_primary(view) && view.record.epoch > journal_.epoch; };
    if (auto up = await_cluster(names_, restored_start_timeout, read_view_, serves); !up) return up;
    say("  - clients can use the restored database\n");
    const auto is_redundant = [&](const MysqlView& view) {
      return is_primary(view) && (nodes_.size() == 1 || !view.record.in_sync.empty());
    };
    if (nodes_.size() > 1) say("  - waiting until a replica has its new copy\n");
    const auto redundant = await_cluster(names_, new_copy_timeout, read_view_, is_redundant);
    if (auto gone = forget_journal(); !gone) return gone;
    say(
        fmt::format("\nThe database is restored.{} The replaced databases are kept on each node, here in: {}\n"
                    "Take a new backup now, unless the daily one is set up.\n\n{}",
                    redundant ? "" : " No replica is in sync yet.", join(old_databases(places_.datadir()), ", "),
                    status_or_error(read_view_())));
    return {};
  }

  Result<void> exchange() const {
    const auto lock = lock_instance(view_.resource);
    if (!lock) return lock.error();
    const auto is_waiting = has_restored(rebuilt_);
    if (!is_waiting) return is_waiting.error();
    if (const auto old = *is_waiting ? places_.replace(*lock, rebuilt_) : places_.adopt(*lock); !old)
      return old.error();
    const auto is_in_place = has_restored(places_.datadir());
    if (!is_in_place) return is_in_place.error();
    if (!*is_in_place) return Error{Errc::not_found, fmt::format("'{}' no longer has the restored database", rebuilt_)};
    if (auto gone = mysql::remove_tree(places_.restoring()); !gone) return gone;
    const auto logs = old_logs(server_.options);
    if (!logs) return logs.error();
    for (const std::string& log : *logs)
      if (auto moved = move_logs_aside(log, time_for_names()); !moved) return moved;
    say(fmt::format("  - the restored database is in '{}'\n", places_.datadir()));
    return {};
  }

  /// No server runs, so nothing else changes the record. It is written even if it seems to be there, because only an
  /// answer to the write shows that the cluster has stored it.
  Result<void> write_record() {
    const Time deadline = boot_time() + 3 * tool_timeout;
    const auto before = shared_.record(deadline);
    if (!before) return before.error();
    const mysql::Record next{
        .epoch = journal_.epoch, .primary = view_.self, .primary_id = journal_.identity, .rewinds = journal_.rewinds};
    if (before->epoch >= next.epoch && *before != next)
      return Error{Errc::refused,
                   fmt::format("the primary record has changed during the restore ({}). To begin from the "
                               "start, remove '{}'",
                               mysql::record_words(*before), journal_path_)};
    // The former primary keeps its score while it is stopped, and the cluster would try to promote it.
    for (const std::string& node : nodes_)
      if (auto gone = attributes_.delete_transient("master-" + view_.resource, node, deadline); !gone) return gone;
    if (auto stored = mysql::share_record(shared_, *before, next, deadline); !stored) return stored;
    const mysql::OwnCopy own(agents::paths_from(env_), view_.resource);
    if (auto gone = own.remove(); !gone) return gone;
    if (auto kept = own.keep(next); !kept) return kept;
    say(fmt::format("  - the primary record names the restored database on {}\n", view_.self));
    return forget_failures(names_, crmd_answers());
  }

  Result<void> lift_ban() {
    const auto present = query_cib(ban_path(view_.self));
    if (!present && present.error().code != Errc::not_found) return present.error();
    if (auto gone = present ? delete_from_cib(ban_path(view_.self)) : Result<void>(); !gone) return gone;
    is_banned_ = false;
    return {};
  }

  /// A damaged manifest belongs to the database that is to be replaced.
  Result<bool> has_restored(const std::string& datadir) const {
    mysql::Settings settings = server_.settings;
    settings.datadir = datadir;
    const auto identity = mysql::identity_mark(settings).text();
    if (identity) return *identity == journal_.identity;
    const Errc code = identity.error().code;
    return code == Errc::not_found || code == Errc::corrupt ? Result<bool>(false) : identity.error();
  }
  std::string ban_id(const std::string& node) const { return view_.resource + "-restore-" + safe_id(node); }
  std::string ban_path(const std::string& node) const { return fmt::format("//rsc_location[@id='{}']", ban_id(node)); }
  Result<void> forget_journal() const {
    const auto gone = mysql::remove_tree(journal_path_);
    return gone && is_folder(folder_of(journal_path_)) ? flush_folder(folder_of(journal_path_)) : gone;
  }

  const MysqlOptions& options_;
  const ViewReader& read_view_;
  const Environment env_ = process_environment();
  const agents::Attributes attributes_{env_};
  MysqlView view_;
  const mysql::ClusterManager shared_;
  const SetupNames names_{view_.resource};
  const OwnServer server_ = server_of(view_.resource);
  const Result<mysql::Backups> backups_ =
      open_backups(server_, options_.backup, view_.resource, mysql::Backups::Use::read);
  const mysql::CopyPlaces places_{server_.settings};
  const std::string rebuilt_ = mysql::database_in(places_.restoring());
  const std::string from_ = options_.backup.folder;
  const std::string journal_path_ = fmt::format("{}/restore-{}", agents::paths_from(env_).kept, view_.resource);
  std::vector<std::string> nodes_;  // that have the database
  std::optional<mysql::RestorePlan> plan_;
  RestoreJournal journal_;
  bool is_banned_ = false;   // the constraint that stops all servers exists
  bool has_banned_ = false;  // this run may have added it
};

}  // namespace

int mysql_restore(const MysqlOptions& options, const std::string& resource, const ViewReader& read_view, Log& log) {
  return RestoreRun(options, resource, read_view, log).run();
}

}  // namespace systole::tools
