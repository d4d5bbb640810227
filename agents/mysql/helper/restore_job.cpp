// SPDX-License-Identifier: GPL-2.0-or-later
#include "agents/mysql/helper/restore_job.hpp"

#include <fmt/format.h>
#include <sys/stat.h>
#include <utime.h>

#include "agents/kit/manager.hpp"
#include "agents/mysql/backup/backups.hpp"
#include "agents/mysql/backup/table_copy.hpp"
#include "agents/mysql/copy/copy_places.hpp"
#include "agents/mysql/helper/watches.hpp"
#include "agents/mysql/lifecycle/next_start.hpp"
#include "agents/mysql/policy/restore.hpp"
#include "agents/mysql/protocol/lock.hpp"
#include "agents/mysql/protocol/record_access.hpp"
#include "agents/mysql/server/account.hpp"
#include "agents/mysql/server/manifest.hpp"
#include "agents/mysql/server/options.hpp"
#include "agents/mysql/server/paths.hpp"
#include "agents/mysql/server/server_config.hpp"
#include "agents/mysql/server/variables.hpp"
#include "agents/mysql/workers/worker.hpp"
#include "common/base/text.hpp"
#include "common/os/files.hpp"
#include "common/os/folders.hpp"

namespace systole::mysql {
namespace {

constexpr std::int64_t interruption_max_s = 3600;
constexpr std::size_t restore_attempts_max = 10;

/// Its time of modification says when the job was last seen running.
std::string restore_file(const agents::Call& call) {
  return fmt::format("{}/records/{}.restore", call.paths().state_dir, call.meta().resource());
}

class RestoreJob {
  using Stage = AdminRequest::Stage;

 public:
  RestoreJob(agents::Call& call, const Settings& settings) : local_(call, settings) {}

  Result<void> run() {
    const auto current = manager_.admin_request(self_, RequestSlot::current, soon());
    const auto text = read_file(file_);
    if (!current || (!text && text.error().code != Errc::not_found)) return current ? text.error() : current.error();
    const auto request = text ? parse_admin_request(*text) : *current;
    if (!request || request->kind != AdminRequest::Kind::restore || (!text && !request->is_open()))
      return remove_tree(file_);
    request_ = *request;
    const auto order = parse_restore_order(request_.subject);
    order_ = order.value_or(RestoreOrder());
    request_.restarted.push_back(self_);
    if (struct stat about{};
        text && (::stat(file_.c_str(), &about) != 0 || manager_.wall_seconds() - about.st_mtime > interruption_max_s))
      request_.why = "it was interrupted for more than an hour, so it may no longer be wanted";
    if (request_.restarted.size() > restore_attempts_max) request_.why = "it was interrupted too often";
    if (!order || request_.node != self_) request_.why = "the request is not valid";

    if (request_.is_open()) {
      const auto answer = carry_out(text.has_value());
      order_.answer = answer ? *answer : answer.error().what;
      request_.why = answer ? "" : order_.answer;
      request_.stage = answer ? Stage::done : Stage::failed;
    }
    instance_.warn_unless(enter(request_.stage), "the result of the restore");
    if (const auto shown = publish(); !shown) return shown;
    announce((request_.stage == Stage::done ? "is complete: " : "has failed: ") + order_.answer);
    if (request_.skips_checks) instance_.warn_unless(remove_tree(places_.restoring()), "the restore's workspace");
    return remove_tree(file_);
  }

 private:
  Result<std::string> carry_out(bool continues) {
    announce(continues ? "was interrupted" : "begins");
    if (order_.identity.empty()) {
      const auto begun = enter(Stage::rebuilding);
      const auto backups = begun ? open(order_.from) : begun.error();
      if (backups && !order_.table.empty()) return fetch_table(*backups);
      const auto plan = backups ? plan_with(*backups) : backups.error();
      if (!plan) return plan.error();
      if (const auto fit = check_next_start(); !fit) return fit.error();
      if (!request_.skips_checks) return plan_in_words(*plan);
      if (const auto built = build(*backups, *plan); !built) return built.error();
      archive();  // so that little is left for the time in which clients wait
      announce("closes the servers to writers");
    }
    // After an attempt to change the record, only the cluster's answer to a write shows whether it has succeeded.
    for (Time end = instance_.within(5min); request_.stage != Stage::replacing; pause_for(200ms, never)) {
      const auto decided = decide();
      if (decided && !*decided) return Error{Errc::refused, request_.why};
      if (!decided && boot_time() > end && request_.why.empty()) request_.why = decided.error().what;
    }
    for (const Time end = instance_.within(15min);;) {
      const auto serves = put_to_use();
      if (serves)
        return fmt::format("{} is the primary, and the dropped writes are kept {}{}", self_, order_.dropped,
                           note_on_cutover());
      if (serves.error().code == errc::conflict || !pause_for(200ms, end)) return serves.error();
    }
  }

  std::string note_on_cutover() const {
    const Deadline deadline = Deadline::in(settings_.sql_timeout);
    auto server = LocalServer::connect(settings_, deadline);
    const auto follows = server ? server->follows_source(deadline) : server.error();
    if (!follows) return ". See whether 'systole status' has anything to add";
    return *follows ? ". CLIENTS CANNOT WRITE: at that moment it was a read-only copy; 'systole status' says what to do"
                    : "";
  }

  /// The archive has grown since the dry run, and may have more backups.
  Result<RestorePlan> plan_with(const Backups& backups) {
    if (!request_.why.empty()) return Error{Errc::refused, request_.why};
    if (order_.state.empty()) archive();
    auto target = parse_target(order_.until, words(order_.skipped));
    if (!target) return target.error();
    if (order_.until.empty() && !order_.state.empty()) {
      target->up_to = position_of(parse_history(order_.state).value_or(History()));
      for (const History& each : target->skipped) target->up_to = merged(target->up_to, each);
    }
    const auto plan = backups.plan(*target, !request_.skips_checks);
    if (!plan) return plan;
    if (!order_.state.empty() && order_.state != to_string(plan->state))
      return Error{Errc::refused, "the backups no longer lead to what the plan has shown"};
    std::tie(order_.from, order_.state) = std::pair(plan->backup.path, to_string(plan->state));
    return plan;
  }

  /// A restore restarts this node's server. While no primary serves, there is nothing to lose by trying.
  Result<void> check_next_start() {
    const auto reports = manager_.reports(soon());
    const auto serves = [](const auto& each) { return each.second.kind == Report::Kind::primary; };
    if (reports && std::ranges::none_of(*reports, serves)) return {};
    const Deadline deadline = Deadline::in(1min);
    const auto options = configured_options(settings_, process_environment(), deadline);
    if (!options) return options.error();
    const auto why = why_next_start_would_fail(local_.call, settings_, local_.cluster, local_.manager, *options,
                                               NextDatabase::restored, deadline);
    if (!why) instance_.warn("the server's configuration was not checked: " + why.error().what);
    if (!why || why->empty()) return {};
    return Error{Errc::refused, start_fault_words(self_, {.start_fault = *why})};
  }

  /// Returns the zones that the restored tables must have. Without the configured one the server would not start, and
  /// without that of SET PERSIST, which only a running server shows, it would silently use the system's.
  std::vector<std::string> time_zones(const std::vector<std::string>& options) {
    std::vector<std::string> zones;
    if (auto zone = configured_time_zone(settings_, options)) zones.push_back(std::move(*zone));
    if (!settings_.traits().has_set_persist) return zones;
    const Deadline deadline = Deadline::in(settings_.sql_timeout);
    auto live = LocalServer::connect(settings_, deadline);
    const auto used = live ? live->ask("SELECT @@global.time_zone", deadline) : sql::Failure(live.error());
    if (used)
      zones.emplace_back(used->value());
    else
      instance_.warn("a time zone of SET PERSIST is not tried on the restored database: " + used.error().what);
    return zones;
  }

  Result<std::string> fetch_table(const Backups& backups) {
    const auto possible = check_table_copy(settings_, order_.table, order_.copy);
    const auto plan = possible ? plan_with(backups) : possible.error();
    return plan ? backups.fetch_table(*plan, order_.table, order_.copy) : plan.error();
  }

  Result<void> build(const Backups& backups, RestorePlan plan) {
    Settings restored = settings_;
    restored.datadir = rebuilt_;
    auto options = configured_options(settings_, process_environment(), Deadline::in(1min));
    auto done = options ? places_.check_replaceable() : options.error();
    if (done && !may_exist(places_.datadir())) done = Owner(settings_).provide_folder(places_.datadir(), 0700);
    auto side = done ? backups.rebuild(plan, places_.restoring(), "restore-" + resource_, Backups::Restore::real)
                     : done.error();
    if (!side) return side.error();
    options->insert(options->end(), settings_.additional.begin(), settings_.additional.end());
    // The accident may have begun with the removal of that row. The promotion writes a new one.
    const auto record = side->session.stored_record("at that moment: restore to an earlier one", Deadline::in(1min));
    if (!record) return record.error();
    done = renew_account(side->session, !configures_tls(*options));
    if (done) done = side->check_login(settings_);
    const char* const advice =
        ". Unset the server's time zone on every node, or set it to SYSTEM, until you have loaded the time zones into "
        "the restored database";
    for (const std::string& zone : done ? time_zones(*options) : std::vector<std::string>{})
      if (const auto set = side->session.ask("SET time_zone = " + sql_literal(zone), Deadline::in(1min)); !set)
        return Error{set.error().code, set.error().what + (set.error().number == er_unknown_time_zone ? advice : "")};
    if (done) done = side->stop();
    if (done) done = keep_persisted(settings_, rebuilt_, [&](const std::string& text) { instance_.warn(text); });
    if (done) done = arrange_copy(settings_, *options, rebuilt_);
    if (done) done = mark_as_copied(restored, rebuilt_, plan.state.list);
    if (done) done = flush_file_system(rebuilt_);
    const auto identity = done ? give_identity(restored) : done.error();
    if (!identity) return identity.error();
    if (*identity == no_database) return Error{Errc::io, fmt::format("cannot write to '{}'", rebuilt_)};
    instance_.warn_unless(backups.branch(plan, *identity), "the archive will have a gap until the next backup");
    order_.identity = *identity;
    order_.epoch = std::to_string(std::max(record->epoch, plan.state.set.last_of(epoch_uuid)));
    return enter(Stage::rebuilding);
  }

  /// The replicas must be able to log in from today's network, and with today's password.
  Result<void> renew_account(LocalServer& side, bool requires_tls) {
    const Deadline deadline = Deadline::in(5min);
    const sql::Account& login = settings_.replication;
    if (login.password.empty()) return Error{Errc::not_found, "this node has no replication password"};
    const auto read_row = [&](const std::string& query) -> Result<std::vector<std::string>> {
      const auto row = side.ask(query, deadline);
      if (!row) return Error(row.error());
      return std::vector{row->value()};
    };
    auto present = LocalServer::connect(settings_, deadline.within(30s));
    if (const auto runs = local_.server.is_running();
        !present && local_.jobs.may_be_alive(Job::helper) && (!runs || *runs))
      return present.error();
    for (LocalServer* const server : {&side, present ? &*present : &side}) {
      const auto hosts = server->ask(
          fmt::format("SELECT Host FROM {} WHERE User = {}", side.dialect()[Phrase::accounts], sql_literal(login.user)),
          deadline);
      if (!hosts) return Error(hosts.error());
      for (const auto& host : hosts->rows) {
        const auto script = account_script({login.user, host.at(0).value_or(""), {login.password}, true, requires_tls},
                                           side.dialect(), read_row);
        if (!script) return script.error();
        if (const auto ran = side.connection().script("SET sql_mode='';" + *script, deadline); !ran)
          return Error(ran.error());
      }
    }
    return {};
  }

  /// Returns whether the record names the restored database. After false, it never will. An error means "not yet".
  Result<bool> decide() {
    if (!request_.why.empty() && order_.dropped.empty()) return false;
    const ClusterView seen = check_cluster(manager_, instance_.state, soon(), Asker::command);
    auto done = check_accounted_for(seen, order_);
    if (!seen.shared) return done.error();
    const Record& before = newer(*seen.shared, seen.own);
    Result<Record> next = *seen.shared;
    if (next->primary_id != order_.identity && request_.why.empty()) {
      if (std::to_string(before.rewinds) != order_.rewinds)
        request_.why = "the database has got another history meanwhile, as by another restore";
      if (!may_exist(rebuilt_)) request_.why = fmt::format("'{}' has disappeared", rebuilt_);
      if (!request_.why.empty()) return decide();
      if (done) done = check_in_service();
      if (const auto shown = enter(done ? Stage::closing : Stage::waiting); done) done = shown;
      if (next = done ? restored_record(seen, request_, order_) : done.error(); !next) return next.error();
      archive_briefly();
      std::string folder =
          seen.reports.contains(before.primary) ? seen.reports.at(before.primary).tasks.old_folder : "";
      if (const auto own = places_.free_name(); own && before.primary == self_) folder = *own;
      if (before.primary != self_ || folder.empty())
        folder = "its datadir, which a new copy moves " + (folder.empty() ? "aside" : "to " + folder);
      order_.dropped = fmt::format("on {} in {}", before.primary, folder);
      if (done = enter(Stage::closing); !done) return done.error();
      if (!request_.why.empty()) return decide();
    }
    done = share_record(manager_, *seen.shared, *next, soon());
    if (done && next->primary_id != order_.identity) return false;
    if (done) done = instance_.state.keep(*next);
    if (done) done = enter(Stage::replacing);
    return done ? Result<bool>(true) : done.error();
  }

  Result<void> check_in_service() const {
    const auto standby = attributes_.permanent("standby", self_, soon());
    if (!standby && standby.error().code != Errc::not_found) return standby.error();
    return standby && parse_bool(*standby) == true ? Error{Errc::refused, self_ + " is in standby"} : Result<void>();
  }

  /// Has the server restarted as for a new copy. Fails until it is the primary.
  Result<void> put_to_use() {
    auto done = enter(Stage::replacing);
    const auto record = done ? manager_.record(soon()) : done.error();
    const auto reports = record ? manager_.reports(soon()) : record.error();
    const auto own = reports ? instance_.state.read() : reports.error();
    if (!own) return own.error();
    if (const Record& now = newer(*record, *own); now.primary_id != order_.identity)
      return Error{errc::conflict, now.primary + " was promoted meanwhile: see 'systole mysql status'"};
    if (reports->contains(self_) && reports->at(self_).kind == Report::Kind::primary &&
        reports->at(self_).identity == order_.identity)
      return {};
    if (may_exist(rebuilt_) || places_.is_pending()) {
      done = end_jobs(instance_, {Job::repair, Job::replacement});
      const auto lock = done ? instance_.host.try_lock() : done.error();
      const auto runs = lock ? local_.server.is_running() : lock.error();
      if (!runs) return runs.error();
      if (is_folder(rebuilt_)) done = places_.make_ready(*lock, rebuilt_);
      if (done && places_.is_pending() && restart_.is_due()) {
        for (const auto& [node, report] : *reports)  // a former primary keeps its score while it is stopped
          if (done) done = manager_.set_score_of(node, score_never, soon());
        if (done) done = *runs ? manager_.set_banned(self_, true, soon()) : manager_.forget_failures(self_, soon());
      }
    }
    return done ? Error{Errc::timeout, "the restored database has not been promoted: see 'systole status'"} : done;
  }

  Result<Backups> open(const std::string& folder) const {
    Settings settings = settings_;
    if (!folder.empty()) settings.backup.folder = folder;
    if (settings.backup.folder.empty()) return Error{Errc::not_found, "the cluster takes no backups"};
    return Backups::open(settings, resource_, self_, Backups::Use::read,
                         [this](const auto& step) { instance_.note(step); });
  }

  void archive(bool has_closed = false) const {  // then it runs in a worker, which has no log
    for (const std::string& folder : {order_.from, std::string()}) {
      const auto backups = open(folder);
      const auto record = backups ? manager_.record(soon()) : backups.error();
      if (const auto added = record ? backups->archive(*record, attributes_, has_closed) : record.error();
          !has_closed && backups && !added)
        instance_.inform("nothing was added to the archive: " + added.error().what);
    }
  }

  /// Clients are waiting, and the disk of the backups may hang.
  void archive_briefly() const {
    Worker worker(30s);
    worker.run([this] {
      archive(true);
      // A restore leaves out the second that it names, so the archive must reach one more than its last write.
      await_next_second();
      archive(true);
      return "done";
    });
    while (!worker.answer()) pause_for(20ms, never);
  }

  /// Stores the request, and publishes it again, because the cluster forgets it when this node leaves.
  Result<void> enter(Stage stage) {
    request_.stage = stage;
    if (const auto current = manager_.admin_request(self_, RequestSlot::current, soon());
        current && *current && (*current)->stage == Stage::withdrawing)
      request_.why = "it was withdrawn";
    request_.subject = to_string(order_);
    if (request_ != stored_) {
      request_.since_s = manager_.wall_seconds();
      auto done = make_folder(folder_of(file_));
      if (done) done = write_file(file_, to_string(request_), true, 0600);
      if (!done) return done;
      stored_ = request_;
    }
    instance_.warn_unless(publish(), "the state of the restore");
    return {};
  }

  /// Without a server, no helper puts the request into this node's report.
  Result<void> publish() {
    auto done = manager_.store_admin_request(self_, RequestSlot::current, request_, soon());
    if (!done || local_.jobs.may_be_alive(Job::helper)) return done;
    const auto lock = instance_.host.try_lock();
    auto reports = lock ? manager_.reports(soon()) : lock.error();
    if (!reports || !reports->contains(self_) || reports->at(self_).kind != Report::Kind::down) return {};
    reports->at(self_).tasks.request = request_.is_open() ? std::optional(request_) : std::nullopt;
    return manager_.publish(reports->at(self_), soon());
  }

  void announce(const std::string& what) {
    if (!request_.skips_checks) return;
    const std::string text = fmt::format("the restore by {} until {} {}", request_.by.substr(0, request_.by.rfind(':')),
                                         order_.until.empty() ? "the end of the archive" : order_.until, what);
    instance_.note(text);
    using enum wire::RequestEvent::Stage;
    const auto stage = request_.is_open() ? running : request_.stage == Stage::done ? done : failed;
    agents::report_request(local_.call,
                           {stage, order_.table.empty() ? "restore" : "fetch", request_.by, order_.table, text});
  }

  Time soon() const { return instance_.within(2 * tool_timeout); }

  LocalInstance local_;
  const Instance& instance_ = local_.ports();
  const Settings& settings_ = local_.settings;
  const Manager& manager_ = local_.manager;
  const agents::Attributes attributes_{local_.call.environment()};
  const CopyPlaces places_{settings_};
  const std::string self_ = instance_.self(), resource_ = local_.call.meta().resource(),
                    file_ = restore_file(local_.call), rebuilt_ = database_in(places_.restoring());
  AdminRequest request_, stored_;  // `why` ends it unless it is decided, and `restarted` counts the attempts
  RestoreOrder order_;
  Interval restart_{10s};
};

}  // namespace

bool supervise_restore(LocalInstance& local, const std::optional<AdminRequest>& current) {
  const bool is_asked = current && current->kind == AdminRequest::Kind::restore && current->is_open();
  const std::string file = restore_file(local.call);
  if (!is_asked && !may_exist(file)) return false;
  const auto status = local.jobs.status(Job::restore);
  if (!status ||
      (status->kind == JobStatus::Kind::runs && !(is_asked && current->stage == AdminRequest::Stage::withdrawing))) {
    if (is_asked) ::utime(file.c_str(), nullptr);
    return true;
  }
  const auto child = local.jobs.start(Job::restore, local.settings, [](agents::Call& own, Settings& settings) {
    const auto done = RestoreJob(own, settings).run();
    if (!done) own.log().warning("the restore: {}", done.error().what);
    return done ? 0 : 1;
  });
  if (!child) local.call.log().warning("the restore: {}", child.error().what);
  return true;
}

void admit_restore(LocalInstance& local) {
  const std::string self = local.cluster.self();
  const Time deadline = boot_time() + tool_timeout;
  const auto filed = local.manager.admin_request(self, RequestSlot::inbox, deadline);
  auto current = filed ? local.manager.admin_request(self, RequestSlot::current, deadline) : filed;
  if (!current || supervise_restore(local, *current) || !*filed || (*filed)->kind != AdminRequest::Kind::restore)
    return;
  const bool is_new = !*current || (*current)->by != (*filed)->by;
  if (is_new && !local.manager.store_admin_request(self, RequestSlot::current, *filed, deadline)) return;
  if (local.manager.store_admin_request(self, RequestSlot::inbox, std::nullopt, deadline))
    supervise_restore(local, *filed);
}

}  // namespace systole::mysql
