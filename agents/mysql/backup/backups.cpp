// SPDX-License-Identifier: GPL-2.0-or-later
#include "agents/mysql/backup/backups.hpp"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>

#include <ctime>

#include "agents/mysql/backup/as_user.hpp"
#include "agents/mysql/backup/table_copy.hpp"
#include "agents/mysql/copy/clone.hpp"
#include "agents/mysql/copy/copy.hpp"
#include "agents/mysql/copy/copy_places.hpp"
#include "agents/mysql/copy/copy_stream.hpp"
#include "agents/mysql/server/backup_settings.hpp"
#include "agents/mysql/server/manifest.hpp"
#include "agents/mysql/server/paths.hpp"
#include "agents/mysql/server/server_config.hpp"
#include "common/base/lock_file.hpp"
#include "common/base/text.hpp"
#include "common/os/folders.hpp"

namespace systole::mysql {

NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE(SideServer::Applied, position, refusal, lacks_table, lacks_engine)
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE(RefusedTransaction, text, time_s)

namespace {

constexpr const char* backup_user = "systole-backup";
constexpr Duration question_timeout = 15s, catch_up_timeout = 1h;

std::string run_path(const std::string& resource) {
  return "/run/systole-mysql-backup-" + resource;
}

/// Passes all that can be read from the descriptor to `take`, until that returns false.
Result<void> read_blocks(int from, const std::function<bool(std::string_view)>& take) {
  for (std::string block(1 << 20, '\0');;) {
    const ssize_t got = ::read(from, block.data(), block.size());
    if (got < 0) return errno_error("cannot read the backup");
    if (got == 0 || !take({block.data(), static_cast<std::size_t>(got)})) return {};
  }
}

Result<Backup> store_data(Backup backup, int from) {
  if (const auto made = renew_folder(backup.path); !made) return made.error();
  FileWriter writer(backup.path + "/data.tar");
  const auto read = read_blocks(from, [&](std::string_view block) {
    backup.bytes += block.size();
    return writer.add(block);
  });
  const auto digest = read ? writer.finish() : read.error();
  if (!digest) return digest.error();
  backup.digest = *digest;
  return backup;
}

/// It reads to the end even if the receiver has failed, because damage may be the cause. The receiver reports the rest.
Result<Backup> send_data(const Backup& backup, int to) {
  const std::string path = backup.path + "/data.tar";
  const Fd file(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
  if (!file) return errno_error(fmt::format("cannot open '{}'", path));
  Digest digest;
  const auto read = read_blocks(file.get(), [&](std::string_view block) {
    digest.add(block);
    static_cast<void>(write_all(to, path, block));
    return true;
  });
  if (!read) return read.error();
  if (digest.finish() == backup.digest) return backup;
  return damaged_file(path, "does not match its checksum; --from can name an older backup");
}

/// Returns the product and its release series, or why this server cannot be backed up.
Result<std::string> check_installation(const Settings& settings, const std::vector<std::string>& options) {
  const auto whole = check_self_contained(settings.datadir, options);
  const auto dialect =
      whole ? ask_program(settings, process_environment(), Deadline::in(question_timeout)) : whole.error();
  if (!dialect) return dialect.error();
  return fmt::format("{} {}", to_string(dialect->product()), series_of(dialect->version()));
}

}  // namespace

Result<std::optional<ProcessId>> find_running_backup(const std::string& resource) {
  const auto text = read_file(run_path(resource) + ".pid");
  if (!text && text.error().code != Errc::not_found) return text.error();
  const auto process = text ? parse_process_id(*text) : std::nullopt;
  if (text && !process) return Error{Errc::corrupt, "its pid file is not valid"};
  return process && is_alive(*process) ? process : std::nullopt;
}

Result<Backups> Backups::open(const Settings& settings, const std::string& resource, const std::string& node, Use use,
                              Progress progress) {
  Settings keeper = settings;
  keeper.user = keeper.group = backup_user;
  const auto owner = Owner(keeper).user(), server_user = Owner(settings).user();
  if (!owner || !server_user) return (owner ? server_user : owner).error();
  const auto options = configured_options(settings, process_environment(), Deadline::in(question_timeout));
  const auto series = options ? check_installation(settings, *options) : options.error();
  if (!series) return series.error();
  Backups made;
  made.settings_ = settings;
  made.resource_ = resource;
  made.use_ = use;
  made.node_ = node;
  made.series_ = *series;
  made.owner_ = *owner;
  made.server_user_ = *server_user;
  made.progress_ = std::move(progress);

  std::string top = settings.backup.folder;
  while (top.size() > 1 && top.ends_with('/')) top.pop_back();
  if (use == Use::read && last_part(folder_of(top)).starts_with("timeline-"))
    top = folder_of(folder_of(made.first_ = top));
  const std::string name = resource + "-" + safe_id(node);
  made.folder_ = use == Use::write || is_folder(top + "/" + name) ? top + "/" + name : top;
  made.is_own_ = last_part(made.folder_) == name;
  if (const auto mounted = check_mounted(top); !mounted) return mounted.error();
  const auto safe = use == Use::read ? check_backup_folder(settings, folder_of(made.folder_))
                                     : check_backup_setting(settings, *options, "to", folder_of(made.folder_));
  if (!safe) return safe.error();
  if (struct stat about{}; use == Use::read) {
    if (::stat(made.folder_.c_str(), &about) != 0)
      return errno_error(fmt::format("cannot open '{}' on {}", made.folder_, node));
    if (about.st_uid == owner->user) return made;
    return Error{
        Errc::permission,
        fmt::format(
            "'{0}' is not a node's folder that belongs to {1}: name one such as '{2}', and run 'chown -R {1}:' on it",
            made.folder_, backup_user, name)};
  }
  if (const auto provided = Owner(keeper).provide_folder(made.folder_, 0700); !provided) return provided.error();
  return made;
}

Result<std::map<std::string, Connector>> Backups::servers(const agents::Attributes& attributes) const {
  const Time deadline = boot_time() + question_timeout;
  const auto learned = settings_.peers.learn(attributes, deadline);
  const auto offers = learned ? settings_.peers.offers(attributes, deadline) : learned.error();
  if (!offers) return offers.error();
  std::map<std::string, Connector> all;
  for (const auto& [node, offer] : *offers) {
    const sql::Endpoint endpoint = settings_.peer(offer.host, settings_.peer_port());
    std::vector<std::pair<std::string sql::Tls::*, std::string>> files;  // only the server's user may read them
    for (const auto field : {&sql::Tls::ca, &sql::Tls::cert, &sql::Tls::key}) {
      if ((endpoint.tls.*field).empty()) continue;
      const auto text = Owner(settings_).read_file(endpoint.tls.*field);
      if (!text) return text.error();
      files.emplace_back(field, *text);
    }
    all[node] = [files, endpoint, account = settings_.replication]() -> Result<sql::Connection> {
      sql::Endpoint own = endpoint;
      std::vector<SecretText> secrets;
      for (const auto& [field, text] : files) {
        auto secret = SecretText::of(text);
        if (!secret) return secret.error();
        own.tls.*field = secrets.emplace_back(std::move(*secret)).path();
      }
      return sql::Connection::open(own, account, Deadline::in(question_timeout));
    };
  }
  return all;
}

Result<Timeline> Backups::archive(const Record& record, const agents::Attributes& attributes, bool has_closed) const {
  if (!is_own_) return Error{Errc::refused, "these are the backups of another node"};
  const auto all = servers(attributes);
  if (!all) return all.error();
  if (!all->contains(record.primary)) return Error{Errc::not_connected, "no primary runs"};
  LogSource primary;
  std::vector<LogSource> others;
  for (const auto& each : *all)
    (each.first == record.primary ? primary : others.emplace_back()) = [&each, has_closed] {
      auto log = ask_server_log(each.first, each.second);
      if (log && has_closed) log->is_current = true;
      return log;
    };
  return as_user(owner_, [&] { return continue_archive(folder_, record, primary, others, use_ == Use::write); });
}

/// Returns when the time of day for backups has last come.
std::int64_t Backups::due_s() const {
  const std::time_t now = std::time(nullptr);
  for (int days = 0;; ++days) {
    std::tm day{};
    ::localtime_r(&now, &day);
    day.tm_mday -= days;
    day.tm_hour = settings_.backup.minute / 60;
    day.tm_min = settings_.backup.minute % 60;
    day.tm_sec = 0;
    day.tm_isdst = -1;
    if (const std::time_t due = std::mktime(&day); due <= now) return due;
  }
}

Result<BackupReport> Backups::survey() const {
  return as_user(owner_, [&]() -> Result<BackupReport> {
    const auto lock = lock_backups(folder_);
    auto all = lock ? read_timelines(folder_) : lock.error();
    const auto removed = all ? remove_expired(*all, settings_.backup.keep_days, std::time(nullptr)) : all.error();
    if (all = read_timelines(folder_); !all) return all.error();
    BackupReport report = summary_of(*all, series_, due_s());
    if (!all->empty() && !report.is_due) report.is_due = all->back().backups.back().tested_s == 0;
    if (const auto room = room_in(folder_)) report.room_bytes = *room;
    if (!removed) report.damage = removed.error().what;
    return report;
  });
}

Result<void> Backups::back_up(bool only_if_due, const std::function<Result<Timeline>()>& catch_up) const {
  const auto alone = LockFile::take(run_path(resource_) + ".lock");
  const std::string self = to_text(identify(::getpid()).value_or(ProcessId()));
  if (auto named = alone ? write_file(run_path(resource_) + ".pid", self, false) : alone.error(); !named) return named;
  // If memory runs out, the kernel must choose the side server, and not the real one.
  static_cast<void>(write_all(Fd(::open("/proc/self/oom_score_adj", O_WRONLY | O_CLOEXEC)).get(), "", "1000"));
  for (const std::string purpose : {"table", "beside"})  // after a power failure
    if (may_exist(folder_ + "." + purpose))
      if (const auto unused = LockFile::take(lock_file_of(purpose)))
        if (const auto gone = remove_tree(folder_ + "." + purpose); !gone) progress_(gone.error().what);
  const std::string workspace = folder_ + ".work";
  const auto clean = [&] {
    const auto gone = remove_tree(workspace);
    return gone ? as_user(owner_, [&] { return remove_tree(folder_ + "/incoming"); }) : gone;
  };
  const auto is_due = as_user(owner_, [&]() -> Result<bool> {
    const auto all = read_timelines(folder_);
    return all ? Result<bool>(all->empty() || summary_of(*all, series_, due_s()).is_due) : all.error();
  });
  auto done = is_due ? clean() : is_due.error();
  if (done && (*is_due || !only_if_due)) done = take(catch_up, workspace);
  if (!done && done.error().code == Errc::corrupt) done = Error{Errc::io, done.error().what};
  if (done) done = prove(workspace);
  const auto gone = clean();
  return done ? gone : done;
}

Result<Backup> Backups::copy_database(const Timeline& timeline, const std::string& workspace) const {
  const Deadline deadline = Deadline::in(backup_timeout);
  auto server = LocalServer::connect(settings_, deadline.within(question_timeout));
  if (!server) return server.error();
  // The copy must not be older than the logs that follow it.
  for (const Time end = boot_time() + catch_up_timeout;;) {
    const auto applied = server->applied(deadline.within(question_timeout));
    if (!applied) return applied.error();
    if (contains(*applied, position_of(timeline.state))) break;
    if (!pause_for(100ms, end)) return Error{Errc::timeout, "this node's server does not catch up with the primary"};
  }
  const auto bytes = size_of_database(settings_);
  if (const auto room = bytes ? room_in(folder_of(folder_), 2 * *bytes) : bytes; !room) return room.error();

  // With CLONE LOCAL, the live server itself would write to a disk that may hang.
  const auto clone = [&](const std::string& folder) -> Result<void> {
    const Environment env = process_environment();
    auto offers = settings_.peers.offers(agents::Attributes(env), boot_time() + question_timeout);
    if (!offers) return offers.error();
    CopySource source;
    source.donor = node_;
    source.primary = {(*offers)[node_].host, settings_.peer_port()};
    source.notify = [](const std::string&) {};
    source.may_lack_rows = true;
    return clone_into(folder, settings_, source, deadline);
  };
  const auto copy = [&](const std::string& folder) {
    const std::string scratch = run_path(resource_);
    const auto gone = remove_tree(scratch);
    return gone ? copy_locally(settings_, folder, scratch, deadline.at()) : gone;
  };
  const auto locate = [&](const Coordinates& place) -> Result<CopyPosition> {
    server = LocalServer::connect(settings_, deadline.within(question_timeout));  // hours may have passed
    const auto state = server ? state_at(server->connection(), place, deadline) : server.error();
    return state ? Result<CopyPosition>(CopyPosition{position_of(state->list), state->list}) : state.error();
  };
  const auto copied = make_copy(settings_, workspace, {clone, copy, locate}, deadline);
  if (!copied) return copied.error();
  return Backup{.path = folder_ + "/incoming",
                .series = series_,
                .time_s = std::time(nullptr),
                .state = copied->state,
                .first_log = timeline.last_log + 1};
}

Result<void> Backups::take(const std::function<Result<Timeline>()>& catch_up, const std::string& workspace) const {
  const Deadline deadline = Deadline::in(backup_timeout);
  progress_("copying the database");
  const auto before = catch_up();
  auto backup = before ? copy_database(*before, workspace) : before.error();
  if (!backup) return backup.error();

  // The copy forgets which server it came from.
  Settings copy = settings_;
  copy.datadir = database_in(workspace);
  auto side = SideServer::start(settings_, copy.datadir, "backup-" + resource_);
  if (auto done = side ? side->session.run(Phrase::forget_replication, deadline) : side.error(); !done) return done;
  const auto state = settings_.traits().clones ? side->session.applied(deadline) : backup->state;
  const auto emptied = side->session.ask(std::string(side->session.dialect()[Phrase::uncloned_tables]), deadline);
  if (!state || !emptied) return state ? Error(emptied.error()) : state.error();
  backup->state = *state;
  for (const auto& row : emptied->rows) backup->emptied.push_back(without_controls(row.at(0).value_or("")));
  backup->only_memory = emptied->text(0, "ENGINE") == "MEMORY";
  auto done = side->stop();
  if (done) done = remove_marks(copy);
  if (done) done = run_tar(copy.datadir, *backup, true);
  // The first moment that the backup can restore is the next second, so the archive must reach that one.
  if (std::time(nullptr) <= backup->time_s) await_next_second();
  const auto after = done ? catch_up() : done.error();
  if (!after) return after.error();
  if (after->path != before->path || diverged(position_of(backup->state), after->state))
    return Error{Errc::refused,
                 "the archive has got a gap meanwhile, as by RESET MASTER, or because binary logs were purged before "
                 "they were archived"};
  const auto path = as_user(owner_, [&] {
    const auto written = write_manifest(*backup);
    return written ? publish_folder(backup->path, after->path, "backup") : written.error();
  });
  if (!path) return path.error();
  if (!backup->emptied.empty()) progress_("the backup lacks the rows of " + join(backup->emptied, ", "));
  progress_(fmt::format("the backup '{}' is complete: {} as of {}", *path, size_in_words(backup->bytes),
                        time_in_words(backup->time_s)));
  return {};
}

Result<void> Backups::prove(const std::string& workspace) const {
  ::setpriority(PRIO_PROCESS, 0, 19);  // that of the disk follows from it
  auto all = as_user(owner_, [&]() -> Result<std::vector<Backup>> {
    const auto timelines = read_timelines(folder_);
    if (!timelines) return timelines.error();
    return timelines->empty() ? std::vector<Backup>() : timelines->back().backups;
  });
  if (!all) return all.error();
  std::erase_if(*all, [&](const Backup& each) { return each.series != series_; });
  if (all->empty() || all->back().tested_s != 0) return {};
  Backup& newest = all->back();
  Backup& previous = all->rbegin()[all->size() > 1 ? 1 : 0];
  auto equal = compare(previous, newest, workspace);
  if (!equal) equal = Error{equal.error().code, "the test restore has failed: " + equal.error().what};
  if (!equal && equal.error().code != Errc::corrupt) {  // it is repeated, but perhaps not before the next backup
    const auto noted =
        newest.replayed_to_s == 0 ? Result<void>() : as_user(owner_, [&] { return write_manifest(newest); });
    return noted ? equal : noted;
  }
  newest.tested_s = std::time(nullptr);
  if (!equal) newest.failure = equal.error().what;
  const auto written = as_user(owner_, [&]() -> Result<void> {
    // Neither a restore nor the expiry may rely on a previous backup that has been damaged since its own test.
    if (const auto sound = equal || &previous == &newest ? previous : send_data(previous, -1); !sound) {
      if (sound.error().code != Errc::corrupt && sound.error().code != Errc::not_found) return sound.error();
      std::tie(previous.tested_s, previous.restore_s, previous.failure) =
          std::tuple(newest.tested_s, 0, sound.error().what);
      newest.replayed_to_s = 0;  // the archive was not tried
      if (const auto noted = write_manifest(previous); !noted) return noted;
    }
    return write_manifest(newest);
  });
  if (equal) progress_(fmt::format("the test restore has succeeded, and took {} s", newest.restore_s));
  return written ? equal : written;
}

Result<void> Backups::compare(const Backup& previous, Backup& newest, const std::string& workspace) const {
  RestorePlan last;
  const auto restore = [&](const Backup& from) {
    const Time begin = boot_time();
    const RestoreTarget target{.up_to = position_of(newest.state)};
    auto planned = as_user(owner_, [&] { return plan_restore(folder_, target, from.path); });
    auto side = planned ? rebuild(*planned, workspace, "backup-" + resource_, Restore::test) : planned.error();
    newest.restore_s = (boot_time() - begin) / 1s + 1;
    last = planned ? *planned : RestorePlan{};
    const auto sum_up = [&] { return side->checksums(settings_); };
    return side ? as_user(server_user_, sum_up, {side->session.connection().descriptor()}) : side.error();
  };
  newest.replayed_to_s = 0;
  auto expected = restore(newest);
  if (!expected) newest.restore_s = 0;
  auto found = expected && &previous != &newest ? restore(previous) : expected;
  if (expected && !found && !last.needs_engine) newest.replayed_to_s = std::max(last.refused_s, previous.time_s + 1);
  if (!found) return found.error();
  newest.began_earlier = last.backup.path != previous.path;
  std::vector<std::string> names;
  std::string unreadable;
  for (const auto& [name, sum] : *found) expected->try_emplace(name);
  for (const auto& [name, sum] : *expected) {
    const auto is_it = [&its = name](const std::string& table) { return its == "the rows of " + table; };
    if (std::ranges::any_of(newest.emptied, is_it) || std::ranges::any_of(previous.emptied, is_it)) continue;
    if (sum == SideServer::unreadable && (*found)[name] != sum) newest.restore_s = 0;
    if (sum == SideServer::unreadable) unreadable = without_controls(name);
    if ((*found)[name] != sum && names.size() < 5) names.push_back(without_controls(name));
  }
  if (names.empty()) return unreadable.empty() ? Result<void>() : Error{Errc::corrupt, unreadable + " cannot be read"};
  return Error{Errc::corrupt, fmt::format("the backup of {} and its archive differ from the next backup in {}",
                                          time_in_words(previous.time_s), join(names, ", "))};
}

/// The server's user gets only a pipe, and never a file of the backup.
Result<void> Backups::run_tar(const std::string& datadir, Backup& backup, bool packs) const {
  auto pipe = make_pipe();
  if (!pipe) return pipe.error();
  ::fcntl(pipe->read.get(), F_SETPIPE_SZ, 1 << 20);
  Fd &its = packs ? pipe->write : pipe->read, &ours = packs ? pipe->read : pipe->write;
  const Fd messages(::memfd_create("messages", MFD_CLOEXEC));
  Command command{.argv = {"tar", packs ? "-cf-" : "-xf-", "-b1024", "-C", datadir},
                  .environment = {"LC_ALL=C"},
                  .as = server_user_};
  if (packs) command.argv.insert(command.argv.end(), {"--exclude=./auto.cnf", "--exclude=./systole-restore.*", "."});
  Child tar;
  if (auto begun = tar.begin(command, {its.get(), its.get(), messages.get()}); !begun) return begun;
  its.reset();
  const auto passed = as_user(
      owner_, [&] { return packs ? store_data(backup, ours.get()) : send_data(backup, ours.get()); }, {ours.get()});
  if (!passed) return passed.error();
  ours.reset();
  backup = *passed;
  if (tar.ended_by(boot_time() + catch_up_timeout) && tar.reap() == 0) return {};
  const auto said = read_file(fmt::format("/proc/self/fd/{}", messages.get()));
  return Error{Errc::io, "tar has failed: " + without_controls(utf8_prefix(said ? *said : "", 200))};
}

Result<std::string> Backups::list() const {
  return as_user(owner_, [&] { return list_archive(folder_); });
}

Result<RestorePlan> Backups::plan(const RestoreTarget& target, bool reads_data) const {
  const auto planned = as_user(owner_, [&] { return plan_restore(folder_, target, first_); });
  if (!planned) return planned;
  if (planned->backup.series != series_)
    return Error{Errc::refused, fmt::format("'{}' is a backup of {}, but this node has {}: install the same series",
                                            planned->backup.path, planned->backup.series, series_)};
  const auto sound = reads_data ? as_user(owner_, [&] { return send_data(planned->backup, -1); }) : planned->backup;
  return sound ? planned : sound.error();
}

namespace {

std::vector<std::string> options_for_replay(const RestorePlan& plan, const Settings& settings) {
  const char* const lenient =
      settings.traits().clones ? "--replica-exec-mode=IDEMPOTENT" : "--slave-exec-mode=IDEMPOTENT";
  auto options = words(plan.backup.emptied.empty() ? "" : lenient);
  // Otherwise MariaDB would replace a table whose DROP is skipped, at its next CREATE. It also logs a DROP of
  // tables of which some were missing (1051).
  if (!plan.skipped.empty() && !settings.traits().clones)
    options.insert(options.end(), {"--slave-ddl-exec-mode=STRICT", "--slave-skip-errors=1051"});
  return options;
}

}  // namespace

Result<void> Backups::write_relay_log(const RestorePlan& plan, const std::string& datadir) const {
  const std::string log = fmt::format("{}/{}", datadir, SideServer::relay_log);
  Result<void> done;
  Fd file;
  if (const auto rights = Owner(settings_).rights()) {
    done = write_file(fmt::format("{}/{}", datadir, SideServer::relay_index), "./" + last_part(log) + "\n");
    file.reset(::open(log.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600));
  }
  const auto write_log = [&] {
    FileWriter writer(log, std::move(file));
    return write_planned_log(plan, writer);
  };
  if (done)
    done = file ? as_user(owner_, write_log, {file.get()}) : errno_error(fmt::format("cannot create '{}'", log));
  return done;
}

Result<SideServer> Backups::rebuild(RestorePlan& plan, const std::string& workspace, const std::string& purpose,
                                    Restore kind) const {
  const bool is_real = kind == Restore::real;
  const auto may_continue = [&](std::uint64_t needed) -> Result<void> {
    if (is_real) return check_room(needed, workspace);  // it may use the reserve
    const auto room = room_in(workspace, needed);
    return room ? Result<void>() : room.error();
  };
  progress_(fmt::format("restoring the backup of {} ({}) and {}", time_in_words(plan.backup.time_s),
                        size_in_words(plan.backup.bytes), plural(plan.transactions, "transaction")));
  const std::string datadir = database_in(workspace);
  Backup backup = plan.backup;
  auto done = create_workspace(settings_, workspace);
  if (done) done = may_continue(backup.bytes + plan.log_bytes);
  if (done) done = run_tar(datadir, backup, false);
  if (!done) return done.error();
  const auto start = [&](const std::vector<std::string>& options) -> Result<SideServer> {
    using enum SideServer::RemoteEngines;
    auto started = SideServer::start(settings_, datadir, purpose, options, is_real ? as_configured : off);
    if (const auto same = started ? started->install_live_plugins(settings_) : Result<void>(); !same)
      progress_("plugins that were installed after this backup may be missing: " + same.error().what);
    const auto harmless = started && !is_real ? started->check_no_remote_engine() : Result<void>();
    return harmless ? std::move(started) : harmless.error();
  };
  if (plan.transactions == 0) return start({});

  done = write_relay_log(plan, datadir);
  auto side = done ? start(options_for_replay(plan, settings_)) : done.error();
  if (!side) return side;
  const auto apply = [&] {
    return side->apply_log(position_of(backup.state), position_of(plan.state), [&] { return may_continue(0); });
  };
  const auto applied = as_user(server_user_, apply, {side->session.connection().descriptor()});
  if (!applied) return applied.error();
  if (applied->refusal.empty()) return side;
  // No backup has the temporary tables of open sessions. The archive before it may create them. A replica does not log
  // their statements, so these can lie between a backup's state and its first log: count the whole way again.
  RestoreTarget before{.up_to = position_of(plan.state), .skipped = plan.skipped, .older_than = backup.path};
  for (const History& each : plan.skipped) before.up_to = merged(before.up_to, each);
  plan.needs_engine = applied->lacks_engine && !is_real;
  if (applied->lacks_table && !has_begun_earlier_) {
    Backups once = *this;
    once.first_.clear();
    once.has_begun_earlier_ = true;
    if (const auto longer = once.plan(before); longer && side->stop()) {
      RestorePlan whole = plan;
      whole.backup = longer->backup;
      whole.transactions = longer->transactions;
      whole.log_bytes = longer->log_bytes;
      auto again = once.rebuild(whole, workspace, purpose, kind);
      if (again || !whole.needs_engine) {  // otherwise the table is missing because its engine is
        plan = whole;
        return again;
      }
      plan.needs_engine = true;
    }
  }
  const std::string why =
      applied->refusal + (plan.needs_engine ? "; only a real restore uses tables whose rows are elsewhere" : "");
  const auto named = as_user(owner_, [&] { return name_refused(plan, applied->position, why); });
  if (named) plan.refused_s = named->time_s;
  return Error{Errc::corrupt, without_controls(named ? named->text : why + "; " + named.error().what)};
}

Result<std::string> Backups::fetch_table(RestorePlan plan, const std::string& table, const std::string& copy) const {
  const auto alone = LockFile::take(lock_file_of("table"));
  if (!alone) return alone.error();
  const auto copied = [&]() -> Result<std::string> {
    auto side = rebuild(plan, folder_ + ".table", "table", Restore::test);
    if (side && has(plan.backup.emptied, table))
      return Error{Errc::refused, fmt::format("the backup lacks the rows of {}, because of its engine", table)};
    return side ? copy_table(*side, settings_, table, copy) : side.error();
  }();
  if (const auto gone = remove_tree(folder_ + ".table"); !gone) progress_(gone.error().what);
  return copied;
}

Result<void> Backups::branch(const RestorePlan& plan, const std::string& identity) const {
  if (!is_own_) return {};
  return as_user(owner_, [&] { return branch_timeline(plan, identity, std::time(nullptr)); });
}

}  // namespace systole::mysql
