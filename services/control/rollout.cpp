// SPDX-License-Identifier: GPL-2.0-or-later
#include "services/control/rollout.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cstdlib>

#include "cib/model/options.hpp"
#include "common/base/text.hpp"
#include "services/control/commands.hpp"
#include "services/control/requests.hpp"

namespace systole::control {
namespace {

using health::Rollout;
using health::RolloutStep;
using wire::ipc::AskMachine;

constexpr Duration rollout_poll = 1s, window_poll = 10s;
constexpr std::int64_t steady_s = 15;          // all has been well for so long before a step
constexpr std::int64_t step_timeout_s = 1800;  // until all is well again
constexpr std::int64_t examine_again_s = 300;  // in a window with nothing to do
constexpr std::int64_t pickup_timeout_s = 30;  // until a helper has taken a request up
constexpr std::string_view window_user = "Systole";

Result<void> store_rollout(DaemonLink& daemon, const Rollout& rollout) {
  const auto reply = daemon.ask(wire::ipc::ChangeCib{to_change(rollout)});
  if (!reply) return reply.error();
  if (reply->exit_code == exit_code::no_such || reply->exit_code == exit_code::exists)
    return Error{Errc::old_version, "the rollout has changed meanwhile: try again"};
  return reply->exit_code == exit_code::ok ? Result<void>() : refusal(*reply);
}

Rollout successor_of(const Rollout& last, std::int64_t now_s, std::int64_t length_s) {
  return {.serial = last.serial,
          .stage = Rollout::Stage::waiting,
          .begun_s = now_s,
          .since_s = now_s,
          .until_s = now_s + length_s,
          .last_window = last.last_window,
          .due_drill = last.last_drill,
          .last_drill = last.last_drill};
}

std::string user_of(const Rollout& rollout) {
  return rollout.by.empty() ? std::string(window_user) : rollout.by;
}

bool report_rollout(DaemonLink& daemon, const Rollout& rollout, wire::RequestEvent::Stage stage,
                    const std::string& text) {
  return report_request(
      daemon, {stage, rollout.by.empty() ? "window" : "reboot", user_of(rollout), join(rollout.members, ","), text});
}

Result<void> check_idle(const health::Machines& machines) {
  for (const auto& [member, machine] : machines)
    if (machine.has(AskMachine::is_busy))
      return Error{Errc::refused, member + " is installing packages, or is about to shut down"};
  return {};
}

}  // namespace

Result<health::Machines> ask_machines(DaemonLink& daemon, const wire::ipc::ClusterInfo& cluster) {
  health::Machines all;
  for (const wire::ipc::NodeInfo& member : cluster.nodes) {
    const auto reply = daemon.ask(AskMachine{member.name});
    const auto code = static_cast<unsigned>(reply ? reply->exit_code : 0);
    // The witness is not trusted, and its words must not reach the CIB.
    if (code / AskMachine::is_examined != 1 || reply->text.empty())
      return Error{Errc::not_connected,
                   fmt::format("{} does not say whether it needs a reboot: see the log there", member.name)};
    all[member.name] = {safe_id(reply->text.substr(0, 64)), code};
  }
  return all;
}

Result<Rollout> request_reboots(DaemonLink& daemon, const health::Situation& now, const health::Machines& machines,
                                const std::vector<std::string>& members, const std::string& user) {
  const Rollout last = health::rollout_in(now.configuration);
  if (last.is_open()) return Error{Errc::refused, "another rollout is under way: see 'systole status'"};
  if (const std::string why = why_rollout_waits(now); !why.empty()) return Error{Errc::refused, why};
  if (const auto idle = check_idle(machines); !idle) return idle.error();
  Rollout rollout = successor_of(last, now.now_s, (std::ssize(members) + 1) * step_timeout_s);
  rollout.by = user;
  rollout.members = members;
  const auto first = next_step(rollout, now, machines);
  const auto stored = first ? store_rollout(daemon, rollout) : first.error();
  if (!stored) return stored.error();
  return rollout;
}

Result<void> cancel_rollout(DaemonLink& daemon, const health::Situation& now, const std::string& user) {
  Rollout rollout = health::rollout_in(now.configuration);
  if (rollout.stage >= Rollout::Stage::ending) return Error{Errc::not_found, "no rollout is under way"};
  rollout.failure = user + " has cancelled it";
  if (rollout.stage == Rollout::Stage::working) rollout.failure += " during " + in_words(rollout.step);
  rollout.stage = Rollout::Stage::ending;
  return store_rollout(daemon, rollout);
}

Result<Duration> RolloutRunner::poll() {
  const auto leads = read();
  if (!leads || !*leads || !rollout_.is_open()) well_since_s_.reset();
  if (!leads) return leads.error();
  if (!*leads) return window_poll;
  const auto done = rollout_.is_open() ? advance() : watch_window();
  if (!done) return done.error();
  return rollout_.is_open() ? rollout_poll : window_poll;
}

/// Returns false, and reads nothing, unless this node is the leader and may have work.
Result<bool> RolloutRunner::read() {
  const auto reply = daemon_.ask(wire::ipc::QueryCluster{});
  if (!reply || !reply->cluster) return reply ? refusal(*reply) : reply.error();
  if (reply->cluster->leader != reply->cluster->self) return false;
  if (stamp_ == reply->cluster->configuration && !rollout_.is_open() && !unused_opening()) return false;
  auto situation = gather_situation(daemon_, clock_().epoch_s);
  if (!situation) return situation.error();
  stamp_ = reply->cluster->configuration;
  now_ = std::move(*situation);
  rollout_ = health::rollout_in(now_.configuration);
  return true;
}

/// A window has at most one rollout, so a machine that always asks for a reboot gets only one.
std::optional<health::MaintenanceWindow::Opening> RolloutRunner::unused_opening() const {
  const auto window = health::MaintenanceWindow::of(now_.configuration);
  const cib::Clock clock = clock_();
  const auto opening = window ? window->at(clock.epoch_s + clock.utc_offset_s) : std::nullopt;
  return opening && opening->minute != rollout_.last_window ? opening : std::nullopt;
}

Result<void> RolloutRunner::watch_window() {
  const auto opening = unused_opening();
  if (!opening) return {};
  if (asked_s_ && std::abs(now_.now_s - *asked_s_) < examine_again_s) return {};
  Rollout rollout = successor_of(rollout_, now_.now_s, opening->left_s);
  rollout.last_window = opening->minute;
  if (parse_bool(cib::property(now_.configuration, cib::maintenance_drill).value_or("")) == true)
    rollout.due_drill = opening->month;
  // If there may be work, a rollout begins, so that people learn why it was not done.
  const auto machines = ask_machines(daemon_, now_.cluster);
  if (const auto first = machines ? next_step(rollout, now_, *machines) : machines.error(); first && !*first) {
    asked_s_ = now_.now_s;
    return {};
  }
  rollout_ = rollout;
  return enter(Rollout::Stage::waiting);
}

Result<void> RolloutRunner::advance() {
  if (rollout_.stage == Rollout::Stage::ending) return conclude();
  if (rollout_.stage == Rollout::Stage::waiting) return begin_step();
  return rollout_.step.kind == RolloutStep::Kind::reboot ? await_reboot() : await_request();
}

/// Succeeds if all has been well for a while, and still is after the machines have answered. Errc::timeout: it is
/// too early to say.
Result<health::Machines> RolloutRunner::examine() {
  const auto check_cluster = [this]() -> Result<void> {
    const std::string why = why_rollout_waits(now_);
    return why.empty() ? Result<void>() : Error{Errc::refused, why};
  };
  Result<void> well = check_cluster();
  if (!well_since_s_ || *well_since_s_ > now_.now_s) well_since_s_ = now_.now_s;
  if (well && now_.now_s - *well_since_s_ < steady_s) return Error{Errc::timeout, ""};
  auto machines = well ? ask_machines(daemon_, now_.cluster) : well.error();
  well = machines ? check_idle(*machines) : machines.error();
  if (well) {
    const std::int64_t serial = rollout_.serial;
    const auto leads = read();
    if (!leads) return Error{Errc::not_connected, "the state of the cluster is unknown: " + leads.error().what};
    if (!*leads || rollout_.serial != serial) return Error{Errc::timeout, ""};
    well = now_.cluster.settled ? check_cluster() : Error{Errc::refused, "the cluster is still working"};
  }
  if (well) return machines;
  well_since_s_.reset();
  return well.error();
}

Result<void> RolloutRunner::begin_step() {
  if (rollout_.by.empty() && !health::MaintenanceWindow::of(now_.configuration))
    return fail("the maintenance window was removed");
  const auto machines = examine();
  const bool is_over = now_.now_s > rollout_.until_s;
  if (!machines) {
    if (machines.error().code == Errc::timeout) return {};
    if (rollout_.done.empty())
      return is_over ? fail("it could not begin, because " + machines.error().what) : Result<void>();
    if (!has_waited_enough()) return {};
    return fail(fmt::format("after {}, {}", in_words(rollout_.done.back()), machines.error().what));
  }
  const auto step = next_step(rollout_, now_, *machines);
  if (!step) return fail(step.error().what);
  if (!*step) {
    rollout_.last_drill = rollout_.due_drill;
    return enter(Rollout::Stage::ending);
  }
  if (is_over) return fail("no time was left for " + in_words(**step));
  const auto& [kind, node, database] = rollout_.step = **step;
  if (kind == RolloutStep::Kind::reboot) rollout_.boot = machines->at(node).boot;
  if (const auto stored = enter(Rollout::Stage::working); !stored) return stored;
  report_rollout(daemon_, rollout_, wire::RequestEvent::Stage::running, in_words(**step) + " begins");
  if (kind == RolloutStep::Kind::reboot) return {};
  const mysql::DatabaseFacts& facts = now_.databases.at(database);
  mysql::AdminRequest request{.by = signature(), .epoch = facts.record.epoch, .since_s = now_.now_s};
  if (kind == RolloutStep::Kind::restart) {
    request.kind = mysql::AdminRequest::Kind::upgrade;
    request.restarted = spared_servers(rollout_, facts, *machines);
  }
  return CommandAtCrmd(daemon_, now_.cluster.self, database).write(node, mysql::RequestSlot::inbox, request);
}

/// Only another boot id proves a reboot. Until then the order is repeated, if it is still the right step.
Result<void> RolloutRunner::await_reboot() {
  const std::string member = rollout_.step.node;
  const auto machines = examine();
  if (!machines) {
    if (machines.error().code == Errc::timeout || !has_waited_enough()) return {};
    return fail(fmt::format("{} min after {} began, {}", age_s() / 60, in_words(rollout_.step), machines.error().what));
  }
  if (machines->contains(member) && machines->at(member).boot != rollout_.boot) {
    rollout_.done.push_back(rollout_.step);
    return enter(Rollout::Stage::waiting);
  }
  if (age_s() > step_timeout_s) return fail(member + " has not rebooted");
  if (const auto step = next_step(rollout_, now_, *machines); !step || *step != rollout_.step)
    return enter(Rollout::Stage::waiting);
  well_since_s_.reset();
  const auto reply = daemon_.ask(AskMachine{member, rollout_.boot, stamp_});
  // systemd also refuses a repeated order while it prepares for the first one.
  if (reply && reply->exit_code == exit_code::error && age_s() < steady_s)
    return fail(member + " refuses to reboot: see the log there");
  return {};
}

/// A request disappears with its node, and its result after a while. The facts then show whether it is still needed.
Result<void> RolloutRunner::await_request() {
  well_since_s_.reset();
  const RolloutStep& step = rollout_.step;
  const auto database = now_.databases.find(step.database);
  if (database == now_.databases.end()) return enter(Rollout::Stage::waiting);
  const auto found =
      CommandAtCrmd(daemon_, now_.cluster.self, step.database).read(step.node, mysql::RequestSlot::current);
  const auto request = found && *found && (*found)->by == signature() ? *found : std::nullopt;
  if (request && request->stage == mysql::AdminRequest::Stage::failed)
    return fail(fmt::format("{} has failed: {}", in_words(step), request->why));
  const bool is_done = request && !request->is_open();
  if (!is_done && age_s() > step_timeout_s) return fail(in_words(step) + " has not ended: see 'systole mysql status'");
  if (!found) return found.error();
  if (request ? !is_done : age_s() <= pickup_timeout_s) return {};
  if (is_done) rollout_.done.push_back(step);
  if (is_done && step.kind == RolloutStep::Kind::restart && database->second.record.primary != step.node)
    rollout_.done.push_back({RolloutStep::Kind::switchover, step.node, step.database});
  return enter(Rollout::Stage::waiting);
}

Result<void> RolloutRunner::conclude() {
  using enum wire::RequestEvent::Stage;
  if (rollout_.by.empty() && rollout_.failure.empty() && rollout_.done.empty()) {
    rollout_.last_window = 0;  // there was no work after all, but some may come
  } else if (reported_ != rollout_.serial) {
    wire::ipc::ChronicleReply chronicle;
    if (const auto known = update_chronicle(daemon_, chronicle); !known) return known.error();
    if (!report_rollout(daemon_, rollout_, rollout_.failure.empty() ? done : failed,
                        summary_of(rollout_, chronicle.entries)) &&
        age_s() <= step_timeout_s)
      return Error{Errc::not_connected, "its result cannot be added to the events"};
    reported_ = rollout_.serial;
  }
  return enter(Rollout::Stage::ended);
}

Result<void> RolloutRunner::enter(Rollout::Stage stage) {
  rollout_.stage = stage;
  stamp_ = {};  // whether it is stored or not, it must be read again
  rollout_.since_s = now_.now_s;
  return store_rollout(daemon_, rollout_);
}

Result<void> RolloutRunner::fail(const std::string& why) {
  rollout_.failure = why;
  return enter(Rollout::Stage::ending);
}

/// Returns AdminRequest::by for the present step.
std::string RolloutRunner::signature() const {
  return fmt::format("{}@rollout:{}", safe_id(user_of(rollout_)), rollout_.since_s);
}

/// A cluster that is well, but busy with a backup for example, has until the end of the rollout's time.
bool RolloutRunner::has_waited_enough() const {
  return age_s() > step_timeout_s && (now_.now_s > rollout_.until_s || !why_unwell(now_).empty());
}

/// The previous leader's clock may have been ahead.
std::int64_t RolloutRunner::age_s() const {
  return std::abs(now_.now_s - rollout_.since_s);
}

}  // namespace systole::control
