// SPDX-License-Identifier: GPL-2.0-or-later
// Unlike other agents, this one does not exit before the manager's timeout or at SIGTERM, to test a manager's reaction.
// With op_sleep it detects two calls at the same time, which a manager must never make.
#include "agents/ocf/Dummy/dummy.hpp"

#include <fmt/format.h>
#include <signal.h>
#include <sys/random.h>
#include <unistd.h>

#include <algorithm>
#include <array>

#include "agents/kit/dummy_base.hpp"
#include "common/base/text.hpp"
#include "common/os/clock.hpp"
#include "common/os/files.hpp"

namespace systole::agents::dummy {

namespace {

std::vector<Param> params() {
  std::vector<Param> all = dummy_params();
  const std::vector<Param> own{
      {.name = "passwd", .reloadable = true, .brief = "Password", .about = "A password without effect."},
      {.name = "fake",
       .fallback = "dummy",
       .reloadable = true,
       .brief = "A value without effect",
       .about = "A value without effect; if it changes, the cluster manager calls reload-agent."},
      {.name = "op_sleep",
       .type = ParamType::integer,
       .fallback = "0",
       .reloadable = true,
       .brief = "Duration of each action in seconds",
       .about = "Start, stop and monitor sleep for this time, even beyond their timeout and despite SIGTERM.",
       .least = 0,
       .greatest = 86400},
      {.name = "fail_start_on",
       .reloadable = true,
       .brief = "Node on which start fails",
       .about = "On the machine with this name (uname -n), start, migrate_from and reload-agent fail, but the resource "
                "runs nevertheless: for tests of on-fail=ignore."},
  };
  all.insert(all.end(), own.begin(), own.end());
  return all;
}

// For the signal handler: it removes this file, which would make the next monitor fail if a SIGKILL follows.
std::array<char, 4096> busy_file{};
volatile sig_atomic_t was_terminated = 0;

void on_terminate(int) {
  was_terminated = 1;
  static_cast<void>(::unlink(busy_file.data()));
}

enum class Alone { required, assumed };

/// Sleeps for op_sleep. An Error means that another call is doing the same.
Result<void> take_time(Call& call, Alone alone) {
  const auto seconds = call.params().number("op_sleep");
  if (seconds == 0) return {};
  const std::string busy = state_file_of(call) + ".serialized";
  if (alone == Alone::required && ::access(busy.c_str(), F_OK) == 0)
    return Error{
        Errc::exists,
        fmt::format("'{}' exists: two actions of this resource are running at the same time, or one was killed", busy)};
  if (busy.size() < busy_file.size()) std::ranges::copy(busy, busy_file.begin());
  ::signal(SIGTERM, on_terminate);
  if (const auto written = write_file(busy, ""); !written) return written;
  pause_for(std::chrono::seconds(seconds), never);
  if (was_terminated != 0) call.log().info("received SIGTERM; an ordinary agent would have exited");
  static_cast<void>(::unlink(busy.c_str()));
  return {};
}

bool chance_of_one_in_five() {
  unsigned char die = 0;
  return ::getrandom(&die, sizeof die, 0) == sizeof die && die % 5 == 1;
}

/// Performs the checks of OCF_CHECK_LEVEL for a running resource.
OcfCode check_closely(Call& call, const std::string& state) {
  switch (call.meta().check_level()) {
    case 10:
      pause_for(30s, never);
      break;
    case 20:
      if (chance_of_one_in_five()) return call.explain(OcfCode::error, "check level 20 sometimes fails");
      break;
    case 30:
      return call.explain(OcfCode::error, "check level 30 always fails");
    case 40:
      if (const auto code = parse_int<int>(state); code && *code > 0 && *code < 256)
        return call.fail(static_cast<OcfCode>(*code), "the state file says {}", *code);
      break;
  }
  return degraded_if_wanted(call, OcfCode::ok);
}

OcfCode check_state(Call& call) {
  if (const auto taken = take_time(call, Alone::required); !taken)
    return call.explain(OcfCode::error, taken.error().what);
  const auto state = read_state(call);
  if (!state) return call.explain(OcfCode::error, state.error().what);
  return *state ? check_closely(call, **state) : OcfCode::not_running;
}

OcfCode begin(Call& call) {
  const OcfCode seen = check_state(call);
  const bool runs = seen == OcfCode::ok || seen == OcfCode::degraded;
  if (!runs) {
    if (const auto written = write_state(call, ""); !written)
      return call.explain(written.error().code == Errc::permission ? OcfCode::permission : OcfCode::error,
                          written.error().what);
  }
  const std::string host = host_name();
  if (!call.params().given("fail_start_on") || call.params().text("fail_start_on") != host) return OcfCode::ok;
  return call.fail(OcfCode::error, "parameter 'fail_start_on' names this machine, '{}'", host);
}

OcfCode end(Call& call) {
  const auto taken = take_time(call, Alone::assumed);
  if (!taken) call.log().warning("{}; proceeding", taken.error().what);
  const auto removed = remove_state(call);
  static_cast<void>(::unlink((state_file_of(call) + ".serialized").c_str()));
  return removed ? OcfCode::ok : call.explain(OcfCode::error, removed.error().what);
}

}  // namespace

const About& Dummy::about() const {
  static const About table{
      .name = "Dummy",
      .version = "0.1",
      .brief = "A resource that is a file",
      .about =
          "Manages nothing: it is running while its state file exists. To test a cluster manager, its actions can "
          "be made slow or made to fail. A monitor with OCF_CHECK_LEVEL 10 takes half a minute, with 20 it "
          "sometimes fails, with 30 it always fails, and with 40 it returns the number in the state file.",
      .params = params(),
      .actions = {
          {.name = "start", .timeout = "20s"},
          {.name = "stop", .timeout = "20s"},
          {.name = "status", .timeout = "20s", .interval = "10s", .depth = "0"},
          {.name = "monitor", .timeout = "20s", .interval = "10s", .depth = "0"},
          {.name = "reload", .timeout = "20s"},
          {.name = "reload-agent", .timeout = "20s"},
          {.name = "migrate_to", .timeout = "20s"},
          {.name = "migrate_from", .timeout = "20s"},
          {.name = "validate-all", .timeout = "20s"},
          {.name = "meta-data", .timeout = "5s"},
      }};
  return table;
}

OcfCode Dummy::start(Call& call) {
  return traced(call, begin(call));
}

OcfCode Dummy::stop(Call& call) {
  dump_environment(call);
  return traced(call, end(call));
}

OcfCode Dummy::monitor(Call& call) {
  return traced(call, check_state(call));
}

OcfCode Dummy::reload(Call& call) {
  return traced(call, begin(call));
}

OcfCode Dummy::extra(Call& call) {
  if (call.action() == "reload") return traced(call, OcfCode::ok);
  const bool leaves = call.action() == "migrate_to";
  call.log().info("migrating {} {}", leaves ? "to" : "from",
                  call.meta().text(leaves ? "migrate_target" : "migrate_source"));
  return traced(call, leaves ? end(call) : begin(call));
}

}  // namespace systole::agents::dummy
