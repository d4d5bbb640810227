// SPDX-License-Identifier: GPL-2.0-or-later
#include "agents/ocf/mysql/rejoin_process.hpp"

#include <fmt/format.h>
#include <signal.h>

#include <algorithm>

#include "agents/kit/attributes.hpp"
#include "agents/kit/resident.hpp"
#include "agents/mysql/controller/records.hpp"
#include "agents/mysql/copy/reseed.hpp"
#include "agents/mysql/failover/judge.hpp"
#include "agents/mysql/replication/lost_tables.hpp"
#include "agents/mysql/replication/rejoin.hpp"
#include "agents/mysql/server/same_data.hpp"
#include "agents/ocf/mysql/helper.hpp"
#include "agents/ocf/mysql/upgrade.hpp"
#include "common/os/clock.hpp"

namespace systole::mysql {

namespace {

constexpr Duration first_pause = 500ms, last_pause = 30s, poll_interval = 500ms;
constexpr Duration helper_timeout = 30s;  // it reads a request within seconds
constexpr Duration overall_timeout = 24h, server_stop_timeout = 60s;
constexpr Duration short_obstacle = 5s;
constexpr std::string_view requested = "an administrator requested it";

class RejoinRun {
 public:
  RejoinRun(agents::Call& call, const Settings& settings)
      : call_(call), settings_(settings), cluster_(call, settings) {}

  int run() {
    const auto process = ServerProcess::find(settings_.place());
    if (!process) return 0;
    if (const auto before = state_file(call_).rejoin()) obstacle_ = before->obstacle;
    if (const std::string why = why_a_copy_is_needed(settings_); !why.empty()) return replace(*process, why);
    if (const std::string gap = IncompleteMark(settings_).note(""); !gap.empty()) return replace(*process, gap);
    if (is_asked_for_copy()) return replace(*process, std::string(requested));
    Duration pause = first_pause;
    while (!process->ended_by(Deadline::in(Duration::zero()))) {
      const auto done = attempt();
      if (done && !done->needs_copy.empty()) return replace(*process, done->needs_copy);
      if (done) {
        change_state(call_, [](State& state) { state.rejoin = {}; });
        return 0;
      }
      if (is_asked_for_copy()) return replace(*process, std::string(requested));
      if (done.error().what != complaint_) {
        call_.log().warning("not rejoined yet: {}", done.error().what);
        complaint_ = done.error().what;
        complaint_since_ = boot_time();
      }
      // The first attempts fail while the new primary is being promoted.
      obstacle_ = boot_time() - complaint_since_ < short_obstacle ? std::string{} : complaint_;
      note({.text = fmt::format("waiting: {}", complaint_)});
      rest(pause);
    }
    return 0;
  }

 private:
  /// Replaces the database by a copy. Returns when this process has nothing left to do.
  int replace(const ServerProcess& process, const std::string& why) {
    call_.log().error("this node needs a new copy of the primary: {}", why);
    note({.needs_copy = true, .text = why});
    if (const auto obstacle = obstacle_to_copy(); !obstacle.empty()) {
      note({.needs_copy = true, .text = fmt::format("{} ({})", why, obstacle)});
      return 0;
    }
    Duration pause = first_pause;
    while (!process.ended_by(Deadline::in(Duration::zero()))) {
      const CopyFacts facts = copy_facts();
      if (const std::string wait = why_copy_waits(facts); !wait.empty()) {
        if (const std::string text = fmt::format("{}. The copy is needed because {}", wait, why); text != obstacle_) {
          call_.log().error("{}", obstacle_ = text);
          note({.needs_copy = true, .text = text + ". 'systole mysql reseed' starts it now"});
        }
        pause_for(poll_interval, never);
        continue;
      }
      const auto copied = fetch(is_disposable(facts));
      if (copied) return start_from_copy(process);
      call_.log().warning("no copy yet: {}", copied.error().what);
      obstacle_ = copied.error().what;
      note({.needs_copy = true, .text = fmt::format("{}; no copy yet: {}", why, copied.error().what)});
      rest(pause);
    }
    return 0;
  }

  /// Waits before the next attempt, but not longer than until an administrator asks for a copy. Doubles the pause.
  void rest(Duration& pause) {
    const Time end = boot_time() + pause;
    const bool asked = is_asked_for_copy();
    while (asked == is_asked_for_copy() && pause_for(poll_interval, end)) continue;
    pause = std::min<Duration>(pause * 2, last_pause);
  }

  bool is_asked_for_copy() { return state_file(call_).read_or_empty().reseed.is_open; }

  std::string obstacle_to_copy() {
    if (settings_.reseed == Settings::Copies::never) return "reseed=never";
    const bool asked = is_asked_for_copy();
    if (settings_.reseed == Settings::Copies::asked_for && !asked)
      return "reseed=ask: run 'systole mysql reseed' here to start it";
    if (UndecidedMark(settings_).may_be_set() && !asked)
      return "waiting for your decision: save what the primary lacks, then run 'systole mysql reseed' here";
    return {};
  }

  CopyFacts copy_facts() {
    const std::vector<CopyPlaces::Replaced> replaced = CopyPlaces(settings_).replaced();
    const auto own = cluster_.own_copy();
    return {.series = cluster_.memo().copies,
            .now_s = boot_seconds(),
            .epoch = own ? own->epoch : 0,  // without an epoch, no database is disposable
            .set_aside = static_cast<std::size_t>(std::ranges::count(replaced, false, &CopyPlaces::Replaced::kept)),
            .asked = is_asked_for_copy()};
  }

  Result<void> fetch(bool disposable) {
    LocalInstance here(call_, settings_);
    const std::string donor = operations::primary_to_follow(here.ports(), boot_time() + tool_timeout);
    if (donor.empty()) return Error{Errc::not_connected, "no primary is known"};
    const PrimaryAddress primary = reach(here, donor);
    const sql::Endpoint there = settings_.peer(primary.host, primary.port);
    if (std::string why = why_versions_forbid_copy(call_, settings_, cluster_.self(), donor, there); !why.empty())
      return Error{Errc::refused, std::move(why)};
    const agents::Attributes attributes(call_.environment());
    const std::string name = copy_request_name(call_.meta().resource());
    const CopySource source{
        .donor = donor,
        .timeout = helper_timeout,
        .primary = primary,
        .address = cluster_.address_of(cluster_.self()),
        .port = settings_.copy_port,
        .notify = [this](const std::string& text) { note({.needs_copy = true, .wants_copy = true, .text = text}); },
        .begins = [this] { obstacle_.clear(); },
        .publish =
            [&](const std::string& text) { return attributes.set_private(name, text, {}, boot_time() + tool_timeout); },
        .answers = [&] { return published_answers(attributes, call_.meta().resource()); }};
    return Reseed(settings_, source, receipt_place(call_), call_.log()).run(Deadline::in(overall_timeout), disposable);
  }

  /// Ends the server, so that the manager starts it again: only the start action launches servers.
  int start_from_copy(const ServerProcess& process) {
    change_state(call_, [](State& state) { state.reseed = {}; });
    call_.log().notice("the copy is ready: stopping the server, which will be restarted with it");
    note({.needs_copy = true, .text = "the copy is ready; the server will be started with it"});
    if (const auto reported = process.signal(SIGTERM); !reported) call_.log().warning("{}", reported.error().what);
    if (!process.ended_by(Deadline::in(server_stop_timeout)))
      if (const auto killed = process.signal(SIGKILL); !killed) call_.log().warning("{}", killed.error().what);
    return 0;
  }

  Result<RejoinOutcome> attempt() {
    LocalInstance here(call_, settings_);
    // The primary may have changed since the process was launched.
    const std::string node = operations::primary_to_follow(here.ports(), boot_time() + tool_timeout);
    if (node.empty()) return Error{Errc::not_connected, "no primary is known"};
    const PrimaryAddress primary = reach(here, node);
    const Rejoin::Outputs outputs{.place = receipt_place(call_),
                                  .notify = [this](const std::string& text) { note({.text = text}); }};
    const Deadline deadline = Deadline::in(overall_timeout);
    if (auto done = flavor_of(settings_.product).rejoin(settings_, primary, outputs, deadline, call_.log());
        !done || !done->needs_copy.empty())
      return done;
    const auto followed = operations::follow(here.ports(), node, 2s, boot_time() + 30s);
    if (!followed) return followed.error();
    return RejoinOutcome{};
  }

  static PrimaryAddress reach(LocalInstance& here, const std::string& node) {
    PrimaryAddress primary = here.address_of(node);
    here.cluster.learn_missing_tls({primary.host});
    return primary;
  }

  void note(RejoinState rejoin) {
    rejoin.since = local_timestamp();
    rejoin.obstacle = obstacle_;
    change_state(call_, [&](State& state) { state.rejoin = rejoin; });
  }

  agents::Call& call_;
  const Settings& settings_;
  Cluster cluster_;
  std::string complaint_, obstacle_;  // why the last attempt failed; and the same once it has lasted
  Time complaint_since_{};
};

/// Returns whether the primary cannot send what this replica needs next. The same error also ends a connection when the
/// primary's disk is full, or after its crash, so the receiver gets another attempt.
bool is_refused_again(LocalServer& server, const Replication& before, Deadline deadline) {
  if (!cannot_be_served(before) || !before.sql_running || !server.run(Phrase::start_receiver, deadline)) return false;
  const Deadline answered = deadline.within(2s);
  while (pause_for(50ms, answered.at())) {
    const auto now = server.replication(deadline);
    if (!now || !*now || (*now)->all_received() != before.all_received()) return false;
    if (cannot_be_served(**now)) return true;
  }
  return false;
}

Result<void> launch_rejoin(agents::Call& call, const Settings& settings) {
  if (auto made = make_folder(call.paths().state); !made) return made;
  if (const auto state = state_file(call).rejoin(); state && state->running) return {};
  const auto child = agents::launch_resident(call, "rejoin", pid_file_of(call, "rejoin"),
                                             [&](agents::Call& own) { return RejoinRun(own, settings).run(); });
  if (!child) return child.error();
  return {};
}

}  // namespace

Result<std::string> rejoin_instead(LocalInstance& here, LocalServer& server, const PrimaryAddress& primary,
                                   const Error& cause, Deadline deadline) {
  if (cause.code != Errc::refused) return cause;
  agents::Call& call = here.call;
  const Settings& settings = here.settings;
  if (has_authoritative_data(here.ports(), deadline.within(3s).at()))
    return Error{Errc::not_connected, "this node has the authoritative data and is waiting to be promoted again"};
  const auto before = state_file(call).rejoin();
  const bool asked = state_file(call).read_or_empty().reseed.is_open;
  if (before && before->running) return fmt::format("rejoining since {}: {}", before->since, before->text);
  if (before && before->needs_copy && !asked)
    return fmt::format("this node needs a new copy of the primary: {}", before->text);
  if (!asked && !RejoinMark(settings).is_set() && why_a_copy_is_needed(settings).empty() &&
      !IncompleteMark(settings).is_set()) {
    const auto relation = flavor_of(server).relation_to(server, settings, primary, deadline.within(3s));
    if (!relation) return relation.error();
    if (*relation == Relation::unrelated) return cause;
    if (*relation == Relation::subset) {
      const auto status = server.replication(deadline);
      const bool is_stuck =
          status && *status && (says_other_data((*status)->sql_errno) || is_refused_again(server, **status, deadline));
      if (!is_stuck) return Error{Errc::not_found, cause.what};
      // Remember the difference: if the transaction is skipped, replication runs again and no longer shows it.
      if (const auto marked = IncompleteMark(settings).set_once(cause.what); !marked) return marked.error();
    }
  }
  // An incomplete database continues to follow, and only a person can replace it.
  if (!settings.rejoin) return IncompleteMark(settings).is_set() ? Error{Errc::not_found, cause.what} : cause;
  // It must not be promoted before it has followed; an incomplete one needs the operator's confirmation anyway.
  if (!IncompleteMark(settings).is_set())
    if (const auto marked = MustFollow(settings).set(); !marked) return marked.error();
  if (const auto launched = launch_rejoin(call, settings); !launched) return launched.error();
  if (UndecidedMark(settings).is_set() && !asked)
    return fmt::format("you must decide which database is right before this one is replaced: {}", cause.what);
  // The rest is advice for the case that the agent is not allowed to do this itself.
  return fmt::format("rejoining, which repairs this automatically: {}", cause.what.substr(0, cause.what.find(". ")));
}

void check_for_divergence(agents::Call& call, const Settings& settings, bool written_to) {
  const std::string pid_file = pid_file_of(call, "rejoin.look");
  if (!settings.rejoin || agents::may_be_running(pid_file)) return;
  const auto child = agents::launch_resident(call, "rejoin", pid_file, [&](agents::Call& own) {
    const Deadline deadline = Deadline::in(settings.sql_timeout);
    std::optional<LocalServer> server;
    Facts facts = gather(settings, deadline, true, &server);
    facts.why_incomplete = IncompleteMark(settings).note(facts.replication ? facts.replication->gap : "");
    const Verdict verdict = judge(facts, {});
    if (!server || !(verdict.may_have_diverged || written_to) || !facts.replication) return 0;
    const PrimaryAddress primary{.host = facts.replication->host, .port = facts.replication->port};
    const std::string why = verdict.reason.empty() ? "clients wrote to this replica" : verdict.reason;
    LocalInstance here(own, settings);
    const auto said = rejoin_instead(here, *server, primary, {Errc::refused, why}, deadline);
    if (said) own.log().notice("{}", *said);
    return 0;
  });
  if (!child) call.log().warning("{}", child.error().what);
}

void handle_replaced(agents::Call& call, const Settings& settings) {
  const std::string pid_file = pid_file_of(call, "rejoin.removal");
  if (!CopyPlaces(settings).can_remove_replaced() || agents::may_be_running(pid_file)) return;
  call.log().notice("removed the old database, because the copy that replaced it follows the primary");
  const auto child = agents::launch_resident(call, "removal", pid_file, [&](agents::Call& own) {
    const auto removed = CopyPlaces(settings).remove_replaced();
    if (!removed) own.log().warning("{}", removed.error().what);
    return removed ? 0 : 1;
  });
  if (!child) call.log().warning("{}", child.error().what);
}

std::string follow_pid_file(const agents::Call& call) {
  return pid_file_of(call, "rejoin.follow");
}

Result<void> end_rejoin(agents::Call& call) {
  for (const char* const process : {"rejoin.follow", "rejoin.look", "rejoin.removal", "rejoin"})
    if (auto ended = end_background(pid_file_of(call, process)); !ended) return ended;
  if (state_file(call).rejoin()) change_state(call, [](State& state) { state.rejoin = {}; });
  return {};
}

}  // namespace systole::mysql
