// SPDX-License-Identifier: GPL-2.0-or-later
// The loop samples the server, gives the sample to the controller's Supervisor, and does the helper's other duties.
// Each of these has a time limit, so that the next check follows within seconds even if something hangs.
#include "agents/ocf/mysql/helper.hpp"
#include <fmt/format.h>
#include <linux/capability.h>
#include <unistd.h>
#include <algorithm>
#include <map>
#include "agents/kit/agent.hpp"
#include "agents/kit/manager.hpp"
#include "agents/kit/requests.hpp"
#include "agents/kit/resident.hpp"
#include "agents/mysql/controller/supervisor.hpp"
#include "agents/mysql/copy/copy_places.hpp"
#include "agents/mysql/copy/copy_stream.hpp"
#include "agents/mysql/copy/copy_taker.hpp"
#include "agents/mysql/failover/acknowledgers.hpp"
#include "agents/mysql/failover/exit_reasons.hpp"
#include "agents/mysql/record/copy_request.hpp"
#include "agents/mysql/record/own_copy.hpp"
#include "agents/mysql/record/receipts.hpp"
#include "agents/mysql/record/state_file.hpp"
#include "agents/mysql/replication/replication.hpp"
#include "agents/mysql/server/checks.hpp"
#include "agents/mysql/server/datadir_mark.hpp"
#include "agents/mysql/server/same_data.hpp"
#include "agents/mysql/sql/connection.hpp"
#include "agents/ocf/mysql/check_watch.hpp"
#include "agents/ocf/mysql/client_view.hpp"
#include "agents/ocf/mysql/cluster.hpp"
#include "agents/ocf/mysql/compare_process.hpp"
#include "agents/ocf/mysql/donor.hpp"
#include "agents/ocf/mysql/instance.hpp"
#include "agents/ocf/mysql/mysql_agent.hpp"
#include "agents/ocf/mysql/publisher.hpp"
#include "agents/ocf/mysql/rejoin_process.hpp"
#include "agents/ocf/mysql/sampler.hpp"
#include "agents/ocf/mysql/server_tls.hpp"
#include "agents/ocf/mysql/session_watch.hpp"
#include "agents/ocf/mysql/upgrade.hpp"
#include "agents/ocf/mysql/warm_up.hpp"
#include "common/base/text.hpp"
#include "common/os/capabilities.hpp"
#include "common/os/child.hpp"
#include "common/os/clock.hpp"

namespace systole::mysql {
namespace {

constexpr Duration check_interval = 100ms;
// A helper that hangs in spite of its time limits would keep writers waiting. It exits, and the monitor restarts it.
constexpr Duration longest_check = 60s;
constexpr Duration stuck_before_check = 500ms, stuck_check_again = 10s;
constexpr Duration silence_reported_after = 3s, silence_reported_again = 57s;
constexpr Duration comparison_checked_at = 5s;
// The in-sync replica can take over regardless of the reason, and must not lose time then.
constexpr Duration unheard_before_question = 500ms, unheard_in_sync = 5s, question_again = 2s;
constexpr Duration login_again = 5s, reconnect_timeout = 7s;
constexpr Duration address_check_interval = 5s, address_timeout = 30s;
// How long the helper stays after its server has ended. Then there is nothing left to report, and a start launches a
// new helper.
constexpr Duration dead_server_timeout = 5min;

/// Distinguishes the cluster's own replicas from other readers of the primary's binary log, by their addresses. If it
/// takes a replica for an outsider, that one only has to be brought in sync again after each reconnect.
class NodeReaders {
 public:
  /// `cluster` must outlive this object.
  explicit NodeReaders(Cluster& cluster) : cluster_(cluster) {}

  /// Clears `from_node` of the readers that come from none of the nodes. It looks addresses up only for a new host, or
  /// for a new connection of an unknown one.
  void check(std::vector<Reader>& readers, const std::vector<std::string>& members, const std::string& in_sync) {
    std::vector<std::string> nodes = members;
    if (!in_sync.empty() && !has(nodes, in_sync)) nodes.push_back(in_sync);
    std::erase_if(outsiders_, [&](const auto& each) {
      return each.second < nodes.size() || std::ranges::count(readers, each.first, &Reader::id) == 0;
    });
    for (Reader& reader : readers) {
      if (!reader.from_node || has(hosts_, reader.host)) continue;
      reader.from_node = !outsiders_.contains(reader.id) && is_node(reader.host, nodes);
      if (reader.from_node)
        hosts_.push_back(reader.host);
      else
        outsiders_.try_emplace(reader.id, nodes.size());
    }
  }

 private:
  /// Both the server and the cluster may know a machine by a name or by an address.
  bool is_node(const std::string& host, std::vector<std::string> nodes) {
    constexpr Duration resolver_timeout = 500ms;
    std::erase(nodes, cluster_.self());
    const auto addresses = sql::resolve(host, Deadline::in(resolver_timeout));
    return addresses && std::ranges::any_of(nodes, [&](const std::string& node) {
             const auto known = sql::resolve(cluster_.address_of(node), Deadline::in(resolver_timeout));
             return known && std::ranges::find_first_of(*known, *addresses) != known->end();
           });
  }

  Cluster& cluster_;
  std::vector<std::string> hosts_;                  // known to be nodes
  std::map<std::uint64_t, std::size_t> outsiders_;  // by connection: with how many nodes it was compared
};

class Helper {
 public:
  Helper(agents::Call& call, Settings& settings, std::string identity, Record own)
      : call_(call),
        settings_(settings),
        here_(call, settings),
        supervisor_(here_.ports(), std::move(identity), std::move(own)),
        donor_(call, settings, cluster_.self()),
        faults_(here_.manager, settings, cluster_.self(), call.meta().resource()),
        clients_(here_) {}

  int run() {
    const auto process = ServerProcess::find(settings_.place());
    if (!process) return 0;
    if (!monitors_) call_.log().info("the helper answers no monitors: {}", monitors_.error().what);
    std::optional<Time> died;
    for (;;) {
      agents::end_process_after(longest_check + 20 * settings_.ack_timeout, "", 1);
      const bool alive = wait_for_next_check(*process);
      SeenServer seen = sampler_.at(alive, settings_.ack_timeout);
      if (close_if_opened(seen)) seen = sampler_.at(alive, settings_.ack_timeout);
      readers_.check(seen.readers, members_, sync_.record().in_sync);
      checks_.step(*process, seen);
      check_files(seen);
      seen.wants_copy = wants_copy_;
      seen.receipts = receipts_;
      seen.release = releases_.sample(*process, seen);
      seen.disk_nearly_full = faults_.disk_is_scarce();
      seen.closed_ports = clients_.closed_ports();
      seen.canary = clients_.report();
      seen.fault = faults_.shown();
      seen.metrics = publisher_.metrics();
      may_answer_ = seen.answers && seen.longest_wait < check_interval;
      lacks_ = seen.why_incomplete = seen.writable ? "" : IncompleteMark(settings_).note(seen.why_incomplete);
      undo_changes(seen.answers);
      handle_equality(seen);
      sessions_.step(seen, sync_.record().in_sync.empty() || (sync_.is_draining() && !seen.streams));
      report_silence(seen);
      handle_divergence(seen);
      supervise(seen);
      here_.ports().warn_unless(sampler_.slow_writers_down(seen.apply_time), "writers cannot be slowed down");
      notify();
      sessions_.handle_full_disk(*process);
      handle_address();
      clients_.step(seen, sync_.record(), faults_.disk_fails_since());
      ask_primary(seen);
      warm_up_.step(seen, sync_.record().primary);
      if (alive) handle_faults();
      publisher_.step(seen, sync_.record(), faults_.shown());
      if (alive) continue;
      if (!died) {
        died = boot_time();
        report();
      }
      if (boot_time() - *died > dead_server_timeout) return 0;
      pause_for(check_interval, boot_time() + check_interval);
    }
  }

 private:
  /// Answers monitors meanwhile. Returns false as soon as the server has ended.
  bool wait_for_next_check(const ServerProcess& process) {
    const Deadline next = Deadline::in(check_interval);
    while (!process.ended_by(next, monitors_ ? monitors_->fd() : -1)) {
      if (next.over() || !monitors_) return true;
      monitors_->answer([&](Environment env) { return may_answer_ ? routine_monitor(std::move(env)) : std::nullopt; });
    }
    // The failover begins with a monitor, which must not wait for an answer.
    if (monitors_) std::move(*monitors_).close();
    monitors_ = Error{Errc::not_found, "the server has ended"};
    return false;
  }

  void supervise(const SeenServer& seen) {
    const Supervisor::Outcomes found = supervisor_.step(seen);
    if (!found.complaint.empty()) state_.complaint = found.complaint;
    if (!found.undone.empty()) report_undone(found.undone);
    if (!found.cluster) return;
    members_ = found.cluster->members;
    clients_.hear(found.cluster->notices);
    for (const auto& [node, notice] : found.cluster->notices)
      if (notice.wants_copy && node != cluster_.self()) donor_.see(node);
  }

  void say(Level level, const std::string& text) {
    call_.log().line(level, text);
    if (level == Level::error) state_.complaint = text;
  }

  /// Reports to Pacemaker that the server has failed. An operation that stops it on purpose ends the helper first.
  void report() {
    if (!settings_.report_faults || !agents::pacemaker_called(call_.environment())) return;
    operations::step_aside(here_.ports(), never);
    if (const auto reported = agents::report_failure(call_); !reported)
      call_.log().warning("{}; the next monitor will report it", reported.error().what);
  }

  /// Finds a replaced database that an administrator should look at. One whose errant transactions are all archived is
  /// deleted automatically.
  void check_for_replaced() {
    state_.replaced.clear();
    for (const CopyPlaces::Replaced& each : CopyPlaces(settings_).replaced())
      if (!each.kept) state_.replaced = each.path;
  }

  void handle_divergence(const SeenServer& seen) {
    const Time now = boot_time();
    const bool replica = seen.alive && seen.answers && !seen.writable && sync_.record().primary != cluster_.self();
    if (replica && sampler_.take_was_written_to()) check_for_divergence(call_, settings_, true);
    const bool flows = seen.streams && !seen.applier_failed && seen.why_incomplete.empty();
    if (!replica || flows) return stuck_since_.reset();
    if (!stuck_since_) stuck_since_ = now;
    if (now - *stuck_since_ < stuck_before_check || now < next_check_) return;
    next_check_ = now + stuck_check_again;
    check_for_divergence(call_, settings_);
  }

  /// Starts the comparison with the primary if this replica follows it and no comparison is running.
  void handle_equality(SeenServer& seen) {
    const Time now = boot_time();
    const bool follows = seen.answers && !seen.writable && seen.streams && seen.why_incomplete.empty();
    if (now >= next_comparison_ && !seen.writable) {
      next_comparison_ = now + comparison_checked_at;
      const ComparisonState state = ComparedMark(settings_).state();
      if (state.finished != compared_) omitted_ = named(state.left_out);  // a round adds to this list until its end
      compared_ = state.finished;
      check_for_replaced();
      if (follows)
        if (const auto launched = handle_comparison(call_, settings_); !launched)
          call_.log().warning("the comparison with the primary: {}", launched.error().what);
    }
    seen.compared = compared_;
    seen.omitted = omitted_;
  }

  /// Closes a replica that was opened for writers. If that fails, sync_ takes it for a replaced primary and
  /// has it killed, because two servers must not accept writes.
  bool close_if_opened(const SeenServer& seen) {
    const Record& record = sync_.record();
    const bool suspicious = seen.answers && seen.writable && !seen.source_on;
    if (!suspicious || !record.exists() || record.primary == cluster_.self()) return false;
    const auto closed = sampler_.close_opened(settings_.ack_timeout);
    if (!closed) call_.log().warning("a writable replica cannot be made read-only: {}", closed.error().what);
    if (!closed || !*closed) return false;
    report_undone(std::string(opened_replica_closed));
    check_for_divergence(call_, settings_, true);
    return true;
  }

  /// Logs that a change by hand was undone, and shows it in the status.
  void report_undone(const std::string& text) {
    say(Level::warning, text);
    agents::report_event(call_, text, true);
    state_.undone = fmt::format("{}: {}", local_timestamp(), text);
  }

  /// Sets changed settings back. Failures are logged only now and then, because every check tries again. A setting that
  /// was never right was not changed at run time: another program has started the server.
  void undo_changes(bool answered) {
    const Time now = boot_time();
    std::vector<std::string> adapted;
    for (const Change& change : sampler_.changes()) {
      const auto undone = sampler_.run(undoing(change), settings_.ack_timeout);
      const std::string what = fmt::format("{} {} '{}' while the server runs", change.variable,
                                           settings_seen_right_ ? "was set to" : "is", change.found);
      if (undone && !settings_seen_right_) {
        adapted.push_back(fmt::format("{}={}", change.variable, change.wanted));
      } else if (undone) {
        report_undone(fmt::format("{}, and is '{}' again: {}", what, change.wanted, change.why));
      } else if (now >= next_change_reported_) {
        next_change_reported_ = now + silence_reported_again;
        say(Level::error, fmt::format("{}: {}. It cannot be set back to '{}': {}", what, change.why, change.wanted,
                                      undone.error().what));
      }
    }
    if (!adapted.empty())
      say(Level::notice,
          fmt::format("the server was started with settings that are not safe for the cluster; changed: {}",
                      join(adapted, ", ")));
    if (answered && sampler_.changes().empty()) settings_seen_right_ = true;
  }

  /// Publishes another address if this machine has lost its own. It waits first, because an interface can be down for a
  /// moment.
  void handle_address() {
    const Time now = boot_time();
    if (now < next_address_check_) return;
    next_address_check_ = now + address_check_interval;
    if (!cluster_.has_lost_address()) return address_lost_at_.reset();
    if (!address_lost_at_) address_lost_at_ = now;
    if (now - *address_lost_at_ < address_timeout) return;
    cluster_.renew_address(members_);
    const Deadline deadline = Deadline::in(tool_timeout);
    auto own = LocalServer::connect(settings_, deadline);
    here_.ports().warn_unless(own ? announce_tls(settings_, *own, cluster_, deadline) : own.error(),
                              "the server's certificate");
  }

  /// Reads the accounts, requests, the state of a rejoin, and the receipts from their files, once per second.
  void check_files(const SeenServer& seen) {
    const Time now = boot_time();
    if (now - files_seen_at_ < 1s) return;
    files_seen_at_ = now;
    refresh_accounts(settings_, call_.params());
    if (seen.alive) {
      const auto checked = check_manifest();
      manifest_error_ = checked ? std::string{} : checked.error().what;
    }
    const auto rejoin = state_file(call_).rejoin();
    is_rejoining_ = rejoin && rejoin->running;
    wants_copy_ = is_rejoining_ && rejoin->wants_copy;
    rejoin_obstacle_ = rejoin ? rejoin->obstacle : std::string{};
    if (const auto stored = state_file(call_).read()) {
      written_ = stored->helper;  // the file may have been removed or damaged
      if (seen.answers) handle_request(stored->reseed, seen.writable);
    }
    if (seen.answers && seen.longest_wait < check_interval) handle_deleted_logs();  // else it would wait, too
    receipts_ = unread_receipts(cluster_.receipts().folder, call_.meta().resource());
  }

  /// The notice must name the identity that a promotion will find. If the manifest has lost it, it has lost its marks,
  /// too. A primary and a replica in sync have none that matters; any other replica needs a new copy.
  Result<void> check_manifest() {
    const std::string identity = sync_.promotion_facts().identity;
    const auto found = identity_mark(settings_).text();
    if (!found && found.error().code != Errc::not_found) return found.error();
    if (identity == no_database || (found && *found == identity)) return {};
    if (sync_.state() == SyncState::replica || !lacks_.empty())
      if (const auto marked = IncompleteMark(settings_).set_once("its manifest was removed"); !marked) return marked;
    if (const auto restored = identity_mark(settings_).set(identity + "\n"); !restored) return restored;
    report_undone("the manifest in the data directory was removed or replaced, and is written again");
    return {};
  }

  /// Makes the server forget deleted binary logs. A replica that needs one then gets an error, and so a new copy. A log
  /// must be missing twice, because the server may just have purged it.
  void handle_deleted_logs() {
    const auto before = std::exchange(deleted_logs_, sampler_.deleted_logs());
    if (!deleted_logs_) deletion_reported_ = false;
    if (!deleted_logs_ || deleted_logs_ != before) return;
    const auto forgotten = sampler_.forget(*deleted_logs_, settings_.ack_timeout);
    if (!forgotten) sampler_.disconnect();
    if (std::exchange(deletion_reported_, true)) return;
    report_undone(
        fmt::format("the binary log '{}' was deleted while the server runs; use PURGE BINARY LOGS instead. {}",
                    deleted_logs_->path, forgotten ? "The server continues without it" : forgotten.error().what));
  }

  /// If an administrator wants a new copy of a replica, it counts as incomplete from now on. On a primary the request
  /// is void.
  void handle_request(const ReseedRequest& request, bool writable) {
    if (!request.is_open) return;
    if (!writable) {
      if (request.reason.empty() || IncompleteMark(settings_).is_set()) return;
      // It is as large as the primary's. Without room for both, a good replica would be lost for nothing.
      auto taken = check_room(size_of_database(settings_), settings_.datadir);
      if (taken) taken = IncompleteMark(settings_).set_once(request.reason);
      if (taken) return;
      report_undone(fmt::format("{}, which was refused: {}", request.reason, taken.error().what));
    }
    change_state(call_, [&](State& state) {
      state.reseed = {};
      state.helper.undone = state_.undone;  // the command that has asked reads the reason there
    });
  }

  /// Logs in to the primary as the receiver does. If this replica receives nothing, that shows why: its server reports
  /// the cause only after up to a minute, and never if replication could not be set up. Otherwise it shows whether the
  /// next reconnect would succeed.
  void ask_primary(const SeenServer& seen) {
    const std::string& primary = sync_.record().primary;
    const bool follows = seen.answers && !seen.writable && !primary.empty() && primary != cluster_.self();
    if (!follows || seen.streams) {
      unheard_since_.reset();
      stalled_since_.reset();
    }
    if (sync_.leads()) return;
    if (!follows) return supervisor_.forget_question();
    const Time now = boot_time();
    if (seen.streams) {
      // Only a primary that was alive a moment ago is asked, so that this does not delay a takeover.
      if (now >= next_login_ && sampler_.has_just_heard()) {
        [[maybe_unused]] const auto answer = supervisor_.ask(primary);
        next_login_ = boot_time() + login_again;
      }
      const auto& fault = supervisor_.not_asked();
      if (fault && fault->kind != Fault::Kind::login) supervisor_.forget_question();
      return;
    }
    if (!unheard_since_) unheard_since_ = now;
    const bool in_sync = sync_.state() == SyncState::in_sync;
    const Duration timeout = in_sync ? unheard_in_sync : unheard_before_question;
    if (now - *unheard_since_ < timeout || now < next_question_) return;
    const bool answers = supervisor_.ask(primary).has_value();
    stalled_since_ = answers && !is_rejoining_ ? std::optional(stalled_since_.value_or(now)) : std::nullopt;
    next_question_ = boot_time() + question_again;
  }

  void handle_faults() {
    const bool leads = sync_.leads();
    if (sync_.state() == SyncState::sync) supervisor_.forget_question();
    std::optional<Fault> fault = leads || !sampler_.fault() ? supervisor_.not_asked() : sampler_.fault();
    if (!leads && !fault && settings_.credentials_fault)
      fault = settings_.awaits_join ? Fault{.kind = Fault::Kind::awaits_join, .text = std::string(not_joined)}
                                    : Fault{.kind = Fault::Kind::login, .text = settings_.credentials_fault->what};
    const bool is_specific = fault && fault->kind != Fault::Kind::applier;
    if (!leads && !is_specific && !rejoin_obstacle_.empty())
      fault = Fault{.kind = Fault::Kind::rejoin, .text = rejoin_obstacle_};
    if (!leads && !fault && stalled_since_ && boot_time() - *stalled_since_ >= reconnect_timeout)
      fault = Fault{.kind = Fault::Kind::stalled, .text = "the primary answers, but nothing arrives from it"};
    if (!manifest_error_.empty()) fault = Fault{.kind = Fault::Kind::manifest, .text = manifest_error_};
    faults_.step({.replication = std::move(fault),
                  .log_folder = sampler_.log_folder(),
                  .record = sync_.record(),
                  .leads = leads});
    state_.disk_hangs = faults_.disk_hangs();
  }

  /// Logs that the server does not answer: its helper cannot release waiting writers then.
  void report_silence(const SeenServer& seen) {
    const Time now = boot_time();
    if (seen.answers || !seen.alive) return silent_since_.reset();
    if (!silent_since_) silent_since_ = now;
    if (now - *silent_since_ < silence_reported_after) return;
    silent_since_ = now + silence_reported_again;
    say(Level::warning, fmt::format("the server does not answer its helper: {}", sampler_.why_not()));
  }

  /// Publishes the promotion score and writes the state file, if they have changed.
  void notify() {
    const PromotionFacts promotion_facts = sync_.promotion_facts();
    if (!promotion_facts.shared) return;  // the cluster's record is not known yet
    if (const auto gives_way = faults_.gives_way()) supervisor_.publish_score(lacks_, *gives_way);
    state_.durability = promotion_facts.durability;
    if (state_.state != sync_.state()) state_.complaint.clear();
    if (state_.state != sync_.state() || state_.record != sync_.record() || state_.since.empty())
      state_.since = local_timestamp();
    state_.state = sync_.state();
    state_.record = sync_.record();
    if (written_ != state_ && state_file(call_).change([&](State& state) { state.helper = state_; })) written_ = state_;
  }

  agents::Call& call_;
  Settings& settings_;  // the accounts can change while the helper runs
  LocalInstance here_;
  Cluster& cluster_ = here_.cluster;
  Sampler& sampler_ = here_.server.sampler();
  Supervisor supervisor_;
  const SyncCoordinator& sync_ = supervisor_.sync();
  std::string lacks_;  // from the last check
  Donor donor_;
  FaultNotice faults_;
  ClientView clients_;
  NodeReaders readers_{cluster_};
  Publisher publisher_{call_, sampler_};
  ReleaseWatch releases_{settings_, sampler_};
  CheckWatch checks_{settings_, sampler_};
  WarmUp warm_up_{call_, settings_};
  SessionWatch sessions_{settings_, sampler_, call_.log()};
  std::optional<Time> silent_since_, unheard_since_;
  std::optional<Time> stalled_since_;  // the primary has answered since then, but has sent nothing
  Time next_question_{}, next_login_{};
  std::optional<DeletedLogs> deleted_logs_;
  bool deletion_reported_ = false;
  std::optional<Time> stuck_since_;
  Time next_check_{};
  Time next_change_reported_{}, next_comparison_{};
  std::int64_t compared_ = 0;
  std::string omitted_;
  std::vector<std::string> members_;  // of the cluster
  std::optional<Time> address_lost_at_;
  Time next_address_check_{};
  Time files_seen_at_{};
  bool is_rejoining_ = false, wants_copy_ = false;
  Receipts receipts_ = Receipts::none;
  std::string rejoin_obstacle_, manifest_error_;
  bool settings_seen_right_ = false;  // at an earlier check
  HelperState state_{.version = helper_version}, written_;
  Result<agents::MonitorRequests> monitors_ = agents::MonitorRequests::open(call_.agent_name(), call_.environment());
  bool may_answer_ = false;  // nothing urgent is to be done
};

}  // namespace

void drop_capabilities(agents::Call& call, const Settings& settings) {
  // They end the server, use its files and run its tools as its user, and make the directory for a copy.
  std::vector<int> kept{CAP_KILL,   CAP_SETUID, CAP_SETGID,       CAP_CHOWN,
                        CAP_FOWNER, CAP_FSETID, CAP_DAC_OVERRIDE, CAP_DAC_READ_SEARCH};
  kept.push_back(CAP_SYS_PTRACE);        // to recognize its process, and to end the connection of a receiver that hangs
  kept.push_back(CAP_NET_BIND_SERVICE);  // copy_port may be any port
  if (labels_need_admin(settings.datadir)) kept.push_back(CAP_SYS_ADMIN);
  if (const auto dropped = keep_capabilities(kept, true); !dropped) call.log().warning("{}", dropped.error().what);
}

void change_state(agents::Call& call, const std::function<void(State&)>& change) {
  if (const auto changed = state_file(call).change(change); !changed) call.log().warning("{}", changed.error().what);
}

Result<void> launch_helper(agents::Call& call, const Settings& settings) {
  if (auto made = make_folder(call.paths().state); !made) return made;
  if (auto ended = end_helper(call); !ended) return ended;
  // The helper keeps both for life, so it does not begin with a guess.
  const auto identity = give_identity(settings);
  if (!identity) return identity.error();
  const auto record = OwnCopy(call.paths(), call.meta().resource()).read();
  if (!record) return record.error();
  change_state(call, [](State& state) { state.helper = {.version = helper_version}; });
  const auto child = agents::launch_resident(call, "helper", pid_file_of(call, "helper"), [&](agents::Call& own) {
    drop_capabilities(own, settings);
    Settings changeable = settings;
    return Helper(own, changeable, *identity, *record).run();
  });
  if (!child) return child.error();
  return {};
}

void bring_helper_back(agents::Call& call, const Settings& settings) {
  if (const auto launched = launch_helper(call, settings); !launched)
    call.log().error("the resident helper: {}; the monitor will restart it", launched.error().what);
}

Result<void> end_helper(const agents::Call& call) {
  // The helper comes first, because it would launch the others again.
  for (const char* const process : {"helper", "helper.compare"})
    if (auto ended = end_background(pid_file_of(call, process)); !ended) return ended;
  return {};
}

}  // namespace systole::mysql
