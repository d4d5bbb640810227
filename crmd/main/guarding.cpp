// SPDX-License-Identifier: GPL-2.0-or-later
// The daemon's side of the guardian: it passes on the lease and the active resources, and starts agents only when the
// guardian has accepted their resources.
#include "common/base/exit_codes.hpp"
#include "crmd/main/daemon.hpp"

namespace systole {

void Daemon::find_guardian() {
  io::GuardianSettings settings;
  settings.run_directory = options_.run_directory;
  if (!setting_.conf.nodes[setting_.self].witness) {  // a witness runs nothing that a reset would have to end
    settings.watchdog = setting_.conf.guardian.watchdog_device;
    settings.watchdog_fences = setting_.conf.guardian.watchdog_fencing;
  }
  settings.watchdog_timeout = std::chrono::ceil<std::chrono::seconds>(config::watchdog_timeout(setting_.conf));
  io::GuardianClient::Callbacks callbacks;
  callbacks.on_state = [this, fences = settings.watchdog_fences](const guardian::State& state, bool first) {
    // The first guardian knows what an earlier crmd has started. Later ones know only what this daemon has told them.
    if (first) {
      controller::Inherited inherited;
      inherited.until = state.until.value_or(Time{});
      for (const guardian::ActiveResource& active : state.active)
        inherited.active.push_back({ResourceId{active.resource}, active.addresses, {active.agent, active.parameters}});
      put(std::move(inherited));
    }
    if (state.teardown && state.teardown->all_gone) put(controller::Dropped{state.teardown->text});
    if (fences && !state.fences) leave_without_watchdog(state.watchdog);
    run_accepted();
  };
  callbacks.on_teardown = [this](const guardian::TeardownReport& news) {
    if (news.all_gone) return put(controller::Dropped{news.text});
    log_.error("{}", news.text);
  };
  callbacks.on_accepted = [this](std::uint64_t) { run_accepted(); };
  guardian_ = std::make_unique<io::GuardianClient>(context_, settings, log_, std::move(callbacks));
}

/// The other nodes would count this one as fenced although nothing resets it, so it leaves the cluster.
void Daemon::leave_without_watchdog(const std::string& watchdog) {
  if (leaving_) return;
  log_.error(
      "watchdog_fencing is set, but the guardian has no working watchdog ({}): load its driver, stop other watchdog "
      "daemons, set a watchdog_timeout that the device supports, and start systole again",
      watchdog);
  leaving_ = true;
  exit_code_ = exit_code::configuration;
  put(controller::Shutdown{});
}

void Daemon::run_accepted() {
  if (!guardian_->all_accepted()) return;
  for (const executor::RunAgent& run : std::exchange(not_yet_guarded_, {})) agents_->run(run);
}

void Daemon::perform(const controller::Guard& effect) {
  active_ = effect.active;
  std::vector<guardian::ActiveResource> guarded;
  for (const executor::ActiveResource& active : effect.active) {
    guardian::ActiveResource one;
    one.resource = active.resource.value;
    one.addresses = active.addresses;
    one.cgroup = agents_->cgroup_of(active.resource.value);
    one.agent = active.as.agent;
    one.parameters = active.as.parameters;
    one.unit = agents_->unit_of(active.as.agent);
    guarded.push_back(std::move(one));
  }
  guardian_->guard(std::move(guarded));
}

void Daemon::perform(const controller::RenewLease& effect) {
  guardian_->feed(effect.until);
}

}  // namespace systole
