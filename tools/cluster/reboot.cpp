// SPDX-License-Identifier: GPL-2.0-or-later
#include "tools/cluster/reboot.hpp"

#include <fmt/format.h>
#include <signal.h>
#include <sys/prctl.h>
#include <unistd.h>

#include <CLI/CLI.hpp>
#include <ctime>

#include "agents/mysql/server/data_version.hpp"
#include "common/base/text.hpp"
#include "common/os/child.hpp"
#include "common/os/clock.hpp"
#include "common/os/folders.hpp"
#include "common/os/subprocess.hpp"
#include "services/control/commands.hpp"
#include "services/control/requests.hpp"
#include "services/control/rollout.hpp"

namespace systole::tools {
namespace {

using wire::ipc::AskMachine;

constexpr const char* no_reboot_file = "/etc/systole/no-reboot";
constexpr Duration examination_timeout = 50s;  // less than the asking node waits

/// On Enterprise Linux. It runs outside of the witness's sandbox, in which dnf cannot work.
Result<bool> ask_needs_restarting(Time deadline) {
  const auto is_installed = [](const char* name) { return find_in_path(name, process_environment()).has_value(); };
  if (!is_installed("needs-restarting") && (!is_installed("dnf") || is_installed("apt-get"))) return false;
  const std::string line =
      fmt::format("systemd-run --quiet --wait --pipe --collect --property=RuntimeMaxSec=60 {} needs-restarting -r",
                  is_installed("needs-restarting") ? "" : "dnf");
  const auto ran = run_child({.argv = words(line)}, deadline);
  if (!ran) return ran.error();
  // It also exits with 1 if it fails, but then it lists no packages.
  if (ran->code == 0 || (ran->code == 1 && ran->out.contains("  * "))) return ran->code == 1;
  return Error{Errc::io, fmt::format("needs-restarting exited with {}: {}", ran->code, trim(ran->err))};
}

/// Returns the traits of AskMachine. Asking dnf takes seconds.
Result<unsigned> examine_machine(bool asks_dnf) {
  const Time deadline = boot_time() + examination_timeout;
  const auto is_installing = mysql::is_package_manager_running();
  if (!is_installing) return is_installing.error();
  unsigned traits = AskMachine::is_examined;
  if (*is_installing || may_exist("/run/systemd/shutdown/scheduled")) traits |= AskMachine::is_busy;
  if (may_exist(no_reboot_file)) traits |= AskMachine::is_left_out;
  const auto is_required = path_exists("/run/reboot-required");
  if (!is_required) return is_required.error();
  if (*is_required) traits |= AskMachine::wants_reboot;
  if (!systemd_runs()) return traits | AskMachine::would_not_return;
  const auto state = run_child({.argv = {"systemctl", "is-system-running"}}, deadline);
  const auto enabled = run_child({.argv = {"systemctl", "is-enabled", "systole", "systole-witness"}}, deadline);
  const auto shared = run_child(
      {.argv = {"systemctl", "list-units", "--no-legend", "--state=active,activating", "systole-witness@*"}}, deadline);
  if (!state || !enabled || !shared) return (!state ? state : !enabled ? enabled : shared).error();
  // The other clusters of a shared witness may need its vote.
  if (!trim(shared->out).empty() || SocketLink::default_run_directory().starts_with("/run/systole/"))
    traits |= AskMachine::is_left_out;
  if (shared->code != 0) traits |= AskMachine::is_busy;
  if (!has({"running", "degraded", "starting"}, trim(state->out))) traits |= AskMachine::is_busy;
  if (!has(words(enabled->out), "enabled")) traits |= AskMachine::would_not_return;
  if (!asks_dnf || (traits & (AskMachine::is_busy | AskMachine::is_left_out | AskMachine::wants_reboot)) != 0)
    return traits;
  const auto is_wanted = ask_needs_restarting(deadline);
  if (is_wanted) return *is_wanted ? traits | AskMachine::wants_reboot : traits;
  fmt::print(stderr, "systole: {}\n", is_wanted.error().what);
  return traits | AskMachine::need_is_unknown;
}

/// The machine decides for itself, whatever the asking node believes.
int serve_machine(const Console& console, bool reboots) {
  const auto traits = examine_machine(!reboots);
  if (!traits) return fail(console, traits.error());
  if (!reboots || (*traits & ~AskMachine::wants_reboot) != AskMachine::is_examined) return static_cast<int>(*traits);
  const auto ran = run_child({.argv = {"systemctl", "reboot"}}, boot_time() + examination_timeout);
  if (!ran) return fail(console, ran.error());
  console.err(ran->err);
  // The shutdown can take the bus away before systemctl has its answer.
  const auto after = ran->code == 0 ? Error{} : examine_machine(false);
  return after && (*after & AskMachine::is_busy) == 0 ? exit_code::error : exit_code::ok;
}

int run_rollouts(const Console& console) {
  const pid_t parent = ::getppid();
  if (const auto dropped = control::give_up_root(); !dropped) return fail(console, dropped.error());
  ::prctl(PR_SET_PDEATHSIG, SIGTERM);
  SocketLink daemon;
  control::RolloutRunner runner(daemon, [] {
    const std::int64_t now_s = std::time(nullptr);
    return cib::Clock{now_s, utc_offset(now_s)};
  });
  for (std::string last_error; ::getppid() == parent;) {
    const auto pause = runner.poll();
    const std::string error = pause ? "" : pause.error().what;
    if (std::exchange(last_error, error) != error && !pause) console.err(fmt::format("rollout: {}\n", error));
    pause_for(pause ? *pause : 2s, never);
  }
  return exit_code::ok;
}

Result<health::Rollout> begin_reboots(SocketLink& daemon, const Console& console, const health::Situation& now,
                                      const RebootOptions& options) {
  if (std::string why = why_rollout_waits(now); !why.empty()) {
    if (const auto servers = health::dispensable_servers(now); !servers.empty())
      why += fmt::format(
          ".\nTo reboot {} all the same, run 'systole standby --wait' there, reboot it, and run 'systole standby "
          "--off'",
          join(servers, " or "));
    return Error{Errc::refused, why};
  }
  const auto machines = control::ask_machines(daemon, now.cluster);
  if (!machines) return machines.error();
  for (const std::string& name : options.members)
    if (!machines->contains(name)) return Error{Errc::not_found, fmt::format("there is no node '{}'", name)};
  std::vector<std::string> members;
  for (const auto& [name, machine] : *machines) {
    if (!options.all && !has(options.members, name)) continue;
    if (machine.has(AskMachine::is_left_out))
      console.err(fmt::format("{} is left out: it has the file {}, or is a witness of several clusters.\n", name,
                              no_reboot_file));
    else
      members.push_back(name);
  }
  if (members.empty()) return Error{Errc::refused, "no machine is left"};
  return control::request_reboots(daemon, now, *machines, members, control::calling_user());
}

int follow_rollout(SocketLink& daemon, const Console& console, const health::Rollout& begun) {
  console.out(
      fmt::format("The cluster reboots {}, one at a time and the primary last.\nIt continues without this command: "
                  "'systole status' shows the progress, and 'systole reboot --cancel' stops it.\n",
                  join(begun.members, ", ")));
  const Deadline deadline = Deadline::in(std::chrono::seconds(begun.until_s - begun.begun_s) + 1h);
  for (health::RolloutStep shown; pause_for(500ms, deadline.at());) {
    const auto now = control::gather_situation(daemon);
    if (!now) continue;  // the leader may be rebooting
    const health::Rollout rollout = health::rollout_in(now->configuration);
    if (rollout.serial <= begun.serial) continue;
    if (rollout.begun_s != begun.begun_s) break;
    if (std::exchange(shown, rollout.step) != rollout.step) console.out(fmt::format("  - {}\n", in_words(shown)));
    if (rollout.is_open() && shown == health::RolloutStep{.node = now->cluster.self}) {
      console.out("This machine reboots now. 'systole events' will have the result.\n");
      return exit_code::ok;
    }
    if (rollout.is_open()) continue;
    wire::ipc::ChronicleReply chronicle;
    if (const auto known = control::update_chronicle(daemon, chronicle); !known) return fail(console, known.error());
    console.out(summary_of(rollout, chronicle.entries) + ".\n");
    return rollout.failure.empty() ? exit_code::ok : exit_code::error;
  }
  return fail(console, {Errc::timeout, "the result is not known here: see 'systole events'"});
}

}  // namespace

void describe_reboot(CLI::App& app, RebootOptions& options) {
  auto* const reboot = app.add_subcommand("reboot", "reboot machines one at a time, while clients are served");
  reboot->add_option("nodes", options.members, "the nodes or the witness to reboot");
  reboot->add_flag("--all", options.all, "reboot the witness, the replica, and after a switchover the primary");
  reboot->add_flag("--cancel", options.cancel, "begin no further step, also of the maintenance window");
  reboot->add_option("--task", options.task)->check(CLI::IsMember({"run", "examine", "reboot"}))->group("");
}

int reboot_command(const Console& console, const RebootOptions& options) {
  if (options.task == "run") return run_rollouts(console);
  if (!options.task.empty()) return serve_machine(console, options.task == "reboot");
  if (options.all + options.cancel + !options.members.empty() != 1) {
    console.err("systole reboot: name the machines, or use either --all or --cancel\n");
    return exit_code::usage;
  }
  if (::geteuid() != 0) return fail(console, {Errc::permission, "this command needs root"});
  SocketLink daemon;
  const auto now = control::gather_situation(daemon);
  if (!now) return fail(console, now.error());
  for (const wire::ipc::NodeInfo& node : now->cluster.nodes)
    if (node.witness && node.name == now->cluster.self)
      return fail(console, {Errc::permission, "this machine is a witness: run this command on a node"});
  if (options.cancel) {
    if (const auto done = control::cancel_rollout(daemon, *now, control::calling_user()); !done)
      return fail(console, done.error());
    console.out("No further step begins. A reboot, restart or switchover that has begun is completed.\n");
    return exit_code::ok;
  }
  const auto begun = begin_reboots(daemon, console, *now, options);
  if (begun) return follow_rollout(daemon, console, *begun);
  const Error& why = begun.error();
  return fail(console, {why.code, (why.code == Errc::refused ? "cannot begin: " : "") + why.what});
}

}  // namespace systole::tools
