// SPDX-License-Identifier: GPL-2.0-or-later
// All decisions depend on the unit's state, which is read again whenever the bus reports a change. If a signal is lost
// or the bus is restarted, this causes a delay of a second at most.
#include "agents/systemd/unit.hpp"
#include <fmt/format.h>
#include <unistd.h>
#include <algorithm>
#include <cerrno>
#include "agents/systemd/bus.hpp"
#include "common/base/names.hpp"
#include "common/base/text.hpp"
#include "common/base/time.hpp"
#include "common/os/clock.hpp"
#include "common/os/files.hpp"

namespace systole::agents::systemd {
namespace {

constexpr Duration check_again_after = 1s;  // if no signal has arrived
constexpr Duration bus_pause_min = 50ms, bus_pause_max = 5s;

/// One unit during one call.
class Context {
 public:
  explicit Context(Call& call)
      : call_(call), unit_(unit_name(call.params().text("unit"))), drop_in_(unit_, unit_folder(unit_)) {}

  const std::string& unit() const { return unit_; }
  const DropIn& drop_in() const { return drop_in_; }
  Bus& bus() { return bus_; }

  /// Reads the unit's state. Retries until the deadline while the bus does not answer.
  Result<Facts> inspect() {
    for (Duration pause = bus_pause_min;; pause = std::min(pause * 2, bus_pause_max)) {
      auto facts = bus_.inspect(unit_);
      if (facts || facts.error().code != Errc::not_connected || !pause_for(pause, call_.deadline())) return facts;
    }
  }

  /// Waits until the unit's state no longer changes by itself, or until the deadline.
  Result<Facts> settled() {
    for (;;) {
      auto facts = inspect();
      if (!facts || is_settled(*facts) || call_.left() == Duration::zero()) return facts;
      bus_.wait(std::min(check_again_after, call_.left()));
    }
  }

  /// Puts the unit under the cluster's control. The file comes first, so that systemd reads it when it loads the unit.
  Result<Facts> take_over() {
    if (const auto written = drop_in_.write(unit_); !written) return written.error();
    auto facts = inspect();
    if (!facts) return facts;
    const auto follows = follows_cluster(facts->after);
    if (!follows) call_.log().warning("the order at shutdown cannot be checked: {}", follows.error().what);
    const bool is_late = !follows || *follows;
    if (facts->id != unit_ || is_late)  // the name may be an alias; the guardian needs the name of the cgroup
      if (const auto written = drop_in_.write(facts->id, is_late); !written) return written.error();
    // If the drop-in directory is new, systemd does not consider the unit stale.
    if (!is_late && !facts->stale && has(facts->drop_ins, drop_in_.file())) return facts;
    if (const auto read = bus_.reload(); !read) return read.error();
    return inspect();
  }

  /// Ends the control of the cluster, so that the unit can be started by hand.
  void release() {
    const auto removed = drop_in_.remove();
    if (!removed) call_.log().warning("{}", removed.error().what);
    if (!removed || !*removed) return;
    // systemd unloads a unit that has not failed and that nothing needs, and then loads it without the file. A reload
    // of all units takes up to a second, for which the next start would have to wait.
    bus_.forget_failure(unit_);
    const auto facts = bus_.inspect(unit_);
    if (!facts || (!facts->stale && !has(facts->drop_ins, drop_in_.file()))) return;
    if (const auto read = bus_.reload(); !read) call_.log().warning("{}", read.error().what);
  }

  OcfCode cannot_ask(const Error& error) {
    const OcfCode code = error.code == Errc::permission ? OcfCode::permission
                         : error.code == Errc::invalid  ? OcfCode::bad_arguments
                                                        : OcfCode::error;
    return call_.fail(code, "cannot determine whether {} is running: {}", unit_, error.what);
  }

  OcfCode too_slow(const Facts& facts, std::string_view wanted) {
    return call_.fail(OcfCode::error, "{0} is not {1} after {2}, but {3} ({4}); see: systemctl status {0}", unit_,
                      wanted, to_text(call_.meta().timeout(100s) - call_.reserve()), facts.active, facts.sub);
  }

 private:
  /// Returns whether these units are ordered after the cluster, also through other ones. With the opposite order,
  /// systemd would break the cycle at shutdown, perhaps by not stopping the cluster.
  Result<bool> follows_cluster(std::vector<std::string> units) {
    for (std::size_t i = 0; i < units.size(); ++i) {
      const std::string name = units[i];
      if (has({"multi-user.target", "graphical.target", "systole.service", "pacemaker.service"}, name)) return true;
      const bool is_early = name.starts_with("systemd-") || has({"sysinit.target", "basic.target"}, name);
      if (is_early || !(name.ends_with(".service") || name.ends_with(".target"))) continue;
      const auto facts = bus_.inspect(name);
      if (!facts) return facts.error();
      for (const std::string& each : facts->after)
        if (!has(units, each)) units.push_back(each);
    }
    return false;
  }

  Call& call_;
  std::string unit_;
  DropIn drop_in_;
  Bus bus_;
};

/// Returns the result of a start after its job has ended.
OcfCode judge_start(Call& call, Context& context, const Facts& facts, const std::string& job) {
  const Phase phase = is_settled(facts) ? phase_of(facts.active) : Phase::changing;
  if (phase == Phase::on) return OcfCode::ok;
  if (phase != Phase::off) return context.too_slow(facts, "active");
  return call.explain(OcfCode::error, why_not_started(context.unit(), facts, context.bus().end_of(job),
                                                      context.bus().result_of(context.unit())));
}

/// Returns the mode for stopping the unit. The drop-in file makes systemd stop the unit after systole.service. If the
/// cluster stops the unit while it is being stopped itself, the job must not wait for that.
const char* mode_of_stop(Context& context) {
  return context.bus().cluster_is_stopping() ? "ignore-dependencies" : "replace";
}

/// The last name wins, and `systemctl edit` uses override.conf.
constexpr std::string_view file_name = "zz-systole-resource.conf";

}  // namespace

const About& Unit::about() const {
  static const About table{
      .name = "systole-unit",
      .version = "0.1",
      .brief = "A systemd unit as a cluster resource",
      .about =
          "Starts, stops and monitors a systemd unit for the cluster. Resources of class systemd use this program. "
          "From the command line: systole-unit ACTION UNIT.",
      .params = {{.name = "unit",
                  .required = true,
                  .unique = true,
                  .brief = "The unit",
                  .about = "Its name, as for systemctl.",
                  .example = "nginx.service"}},
      .actions = {
          {.name = "start", .timeout = "100s"},
          {.name = "stop", .timeout = "100s"},
          {.name = "monitor", .timeout = "100s", .interval = "60s"},
          {.name = "watch", .timeout = "100s"},
          {.name = "validate-all", .timeout = "20s"},
          {.name = "meta-data", .timeout = "5s"},
      }};
  return table;
}

OcfCode Unit::validate(Call& call) {
  const std::string& unit = call.params().text("unit");
  if (unit.contains('/') || unit.size() > 255)
    return call.fail(OcfCode::not_configured, "'{}' is not a valid unit name", unit);
  if (call.action() != "validate-all") return OcfCode::ok;
  Context context(call);
  const auto facts = context.inspect();
  if (!facts) return context.cannot_ask(facts.error());
  const auto obstacle = obstacle_to(context.unit(), *facts);
  return obstacle ? call.explain(obstacle->code, obstacle->reason) : OcfCode::ok;
}

OcfCode Unit::start(Call& call) {
  Context context(call);
  const auto before = context.take_over();
  if (!before) return context.cannot_ask(before.error());
  if (const auto obstacle = obstacle_to(context.unit(), *before)) {
    context.release();
    return call.explain(obstacle->code, obstacle->reason);
  }
  if (const std::string words = warning_about_boot(context.unit(), *before); !words.empty())
    call.log().warning("{}", words);
  if (is_settled(*before) && phase_of(before->active) == Phase::on) return OcfCode::ok;
  context.bus().forget_failure(context.unit());
  context.bus().keep_loaded(context.unit());
  const auto job = context.bus().queue_job("StartUnit", context.unit(), "replace");
  if (!job && job.error().code != Errc::not_connected)
    return call.fail(OcfCode::error, "{} cannot be started: {}", context.unit(), job.error().what);
  const auto after = context.settled();
  return after ? judge_start(call, context, *after, job ? *job : "") : context.cannot_ask(after.error());
}

OcfCode Unit::stop(Call& call) {
  Context context(call);
  auto facts = context.inspect();
  while (facts && phase_of(*facts) != Phase::off) {
    const auto job = context.bus().queue_job("StopUnit", context.unit(), mode_of_stop(context));
    if (!job && job.error().code != Errc::not_connected)
      return call.fail(OcfCode::error, "{} cannot be stopped: {}", context.unit(), job.error().what);
    facts = context.settled();
    if (facts && call.left() == Duration::zero()) return context.too_slow(*facts, "stopped");
  }
  if (!facts) return context.cannot_ask(facts.error());
  context.release();
  return OcfCode::ok;
}

OcfCode Unit::monitor(Call& call) {
  Context context(call);
  const auto facts = context.settled();
  if (!facts) return context.cannot_ask(facts.error());
  switch (phase_of(*facts)) {
    case Phase::on:
      // Others have started the unit. systemd must not restart it when the cluster or its guardian stops it.
      if (!context.drop_in().is_there())
        if (const auto taken = context.take_over(); !taken) call.log().warning("{}", taken.error().what);
      return OcfCode::ok;
    case Phase::off:
      // The lease had expired, and the unit is off: the withdrawn permit has served its purpose.
      if (context.drop_in().is_taken_back()) context.release();
      // "Not installed" would ban this node, although the unit may come with another resource's file system.
      if (const auto obstacle = obstacle_to(context.unit(), *facts); obstacle && call.is_probe())
        return call.explain(OcfCode::not_running, obstacle->reason);
      if (call.is_probe()) return OcfCode::not_running;
      return call.fail(OcfCode::not_running, "{0} is {1}{2}; see: systemctl status {0}", context.unit(), facts->active,
                       facts->active == "failed" ? " (" + context.bus().result_of(context.unit()) + ")" : "");
    case Phase::changing:
    case Phase::unknown:
      return context.too_slow(*facts, "settled");
  }
  return OcfCode::error;
}

OcfCode Unit::extra(Call& call) {
  Context context(call);
  for (Duration pause = bus_pause_min;;) {
    const auto facts = context.bus().inspect(context.unit());
    if (facts && phase_of(facts->active) != Phase::on)
      return call.fail(OcfCode::not_running, "{} is {}", context.unit(), facts->active);
    if (!facts && facts.error().code != Errc::not_connected) return context.cannot_ask(facts.error());
    if (facts) {
      pause = bus_pause_min;
      context.bus().wait(60s);
    } else {  // a missing bus says nothing about the unit
      pause_for(pause, never);
      pause = std::min(pause * 2, bus_pause_max);
    }
  }
}

// See systemd.unit(5).

std::string DropIn::path(std::string_view name) const {
  return fmt::format("{}/{}", folder_, name);
}

std::string DropIn::file() const {
  return path(file_name);
}

std::string DropIn::text(bool is_late) const {
  std::string text = fmt::format(
      "# {0} is a cluster resource. Systole wrote this when it started or found it, and removes it when it stops it.\n"
      "# Left over? rm -r {1}; systemctl daemon-reload\n"
      "[Unit]\n{3}"
      "# That file is there while this node may run it.\n"
      "AssertPathExists={2}\n",
      unit_, folder_, path(unit_permit),
      is_late
          ? ""
          : "# The order of starts, and the other way round at shutdown: the cluster stops it before systemd does.\n"
            "Before=systole.service\n");
  if (unit_.ends_with(".service"))
    text +=
        "\n[Service]\n"
        "# What has ended is started again by the cluster, here or elsewhere.\n"
        "Restart=no\n";
  return text;
}

bool DropIn::is_there() const {
  const auto there = read_file(file());
  return there && (*there == text() || *there == text(true));
}

bool DropIn::is_taken_back() const {
  return ::access(path(unit_permit_taken_back).c_str(), F_OK) == 0;
}

Result<void> DropIn::write(std::string_view id, bool is_late) const {
  if (const auto made = make_folder(folder_); !made) return made;
  if (const auto allowed = write_file(path(unit_permit), fmt::format("{}\n", id)); !allowed) return allowed;
  static_cast<void>(::unlink(path(unit_permit_taken_back).c_str()));
  return is_there() && !is_late ? Result<void>{} : write_file(file(), text(is_late));
}

Result<bool> DropIn::remove() const {
  bool found = false;
  for (const std::string_view name : {file_name, unit_permit, unit_permit_taken_back}) {
    if (::unlink(path(name).c_str()) == 0)
      found = true;
    else if (errno != ENOENT && errno != ENOTDIR)
      return errno_error(fmt::format("cannot remove {}", path(name)));
  }
  static_cast<void>(::rmdir(folder_.c_str()));  // fails if it contains other drop-in files
  return found;
}

}  // namespace systole::agents::systemd
