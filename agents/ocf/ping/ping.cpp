// SPDX-License-Identifier: GPL-2.0-or-later
// The state file exists from start to stop, and has the hosts that were silent last time, so that a change is logged
// only once. Every monitor sets the attribute, because the manager may have lost it.
#include "agents/ocf/ping/ping.hpp"
#include <fcntl.h>
#include <fmt/format.h>
#include <unistd.h>
#include <algorithm>
#include <cerrno>
#include "agents/kit/attributes.hpp"
#include "agents/ocf/ping/asker.hpp"
#include "agents/ocf/ping/settings.hpp"
#include "common/base/text.hpp"
#include "common/os/clock.hpp"
#include "common/os/files.hpp"

namespace systole::agents::ping {
namespace {

Result<Settings> settings_of(const Call& call) {
  return settings_from(call.params(), call.meta(), call.paths());
}

Result<std::vector<Answer>> ask_hosts(Call& call, const Settings& settings) {
  const Time end = boot_time() + call.left() * 3 / 4;  // the rest is for setting the attribute
  const Duration timeout = std::min(settings.timeout * settings.attempts, (end - boot_time()) / 2);
  const auto addresses = addresses_of(settings.hosts, settings.options.only, call.environment(), boot_time() + timeout);
  const Duration wait = wait_of_attempt(settings, end - boot_time());
  return ask(addresses, {.attempts = settings.attempts, .wait = wait, .options = settings.options});
}

std::vector<std::string> silent_before(const Settings& settings) {
  const auto text = read_file(settings.place.pid_file);
  return text ? words(*text) : std::vector<std::string>{};
}

void notify(Call& call, const Settings& settings, const std::vector<Answer>& answers,
            const std::vector<std::string>& before) {
  for (std::size_t i = 0; i < answers.size(); ++i) {
    const std::string& host = settings.hosts[i];
    const Answer& answer = answers[i];
    const bool was_silent = std::ranges::find(before, host) != before.end();
    if (answer.came && was_silent) call.log().notice("host '{}' answers again", host);
    if (answer.came && !was_silent && settings.verbosity == Verbosity::everything)
      call.log().info("host '{}' answered after {}", host,
                      systole::to_text(std::chrono::floor<std::chrono::microseconds>(answer.round_trip)));
    if (!answer.came && (!was_silent || settings.verbosity != Verbosity::changes))
      call.log().warning("host '{}' does not answer: {}", host, answer.why);
  }
}

void remember_silent(Call& call, const Settings& settings, const std::vector<Answer>& answers,
                     const std::vector<std::string>& before) {
  std::vector<std::string> silent;
  for (std::size_t i = 0; i < answers.size(); ++i)
    if (!answers[i].came) silent.push_back(settings.hosts[i]);
  if (silent == before) return;
  if (const auto written = write_file(settings.place.pid_file, join(silent, "\n") + "\n"); !written)
    call.log().warning("{}; proceeding, but the next monitor will log the same again", written.error().what);
}

OcfCode code_of(const Error& error) {
  if (error.code == Errc::permission) return OcfCode::permission;
  return error.code == Errc::not_found ? OcfCode::not_installed : OcfCode::error;
}

/// Pings the hosts, sets the attribute, and logs the changes.
OcfCode update(Call& call, const Settings& settings) {
  const auto before = silent_before(settings);
  const auto answers = ask_hosts(call, settings);
  if (!answers) return call.explain(code_of(answers.error()), answers.error().what);
  notify(call, settings, *answers, before);
  remember_silent(call, settings, *answers, before);
  const Verdict verdict = judge(settings, static_cast<std::size_t>(std::ranges::count_if(*answers, &Answer::came)));
  const auto set = Attributes(call.environment())
                       .set_dampened(settings.place.attribute, std::to_string(verdict.score), settings.place.dampening,
                                     call.deadline());
  if (!set)
    return call.fail(code_of(set.error()), "attribute '{}' could not be set to {}: {}", settings.place.attribute,
                     verdict.score, set.error().what);
  call.log().debug("set attribute '{}' to {}", settings.place.attribute, verdict.score);
  return verdict.code == OcfCode::ok ? OcfCode::ok : call.explain(verdict.code, verdict.why);
}

bool is_running(const Settings& settings) {
  return ::access(settings.place.pid_file.c_str(), F_OK) == 0;
}

OcfCode check_folder(Call& call, const Settings& settings) {
  const std::string folder = folder_of(settings.place.pid_file);
  if (is_writable_folder(folder)) return OcfCode::ok;
  const bool is_ours = !call.params().given("pidfile");
  if (is_ours && ::access(folder.c_str(), F_OK) != 0) return OcfCode::ok;  // start creates it
  return call.fail(OcfCode::bad_arguments, "the folder '{}' of parameter 'pidfile' cannot be written to", folder);
}

}  // namespace

OcfCode Ping::validate(Call& call) {
  const auto settings = settings_of(call);
  if (!settings) return call.explain(OcfCode::not_configured, settings.error().what);
  if (call.action() == "start" || call.action() == "validate-all" || call.action() == "reload-agent")
    for (const std::string& notice : settings->notices) call.log().warning("{}", notice);
  const bool thorough = call.action() == "validate-all" && call.meta().check_level() >= 10;
  return thorough ? check_folder(call, *settings) : OcfCode::ok;
}

OcfCode Ping::start(Call& call) {
  const auto settings = settings_of(call);
  if (!settings) return call.explain(OcfCode::not_configured, settings.error().what);
  if (!is_running(*settings)) {
    Result<void> ready = call.params().given("pidfile") ? Result<void>{} : make_folder(call.paths().state);
    if (ready) ready = write_file(settings->place.pid_file, "");
    if (!ready) return call.explain(code_of(ready.error()), ready.error().what);
  }
  return update(call, *settings);
}

OcfCode Ping::stop(Call& call) {
  const Place place = place_from(call.params(), call.meta(), call.paths());
  if (const auto removed = remove_file(place.pid_file); !removed)
    return call.explain(OcfCode::error, removed.error().what);
  const auto gone = Attributes(call.environment()).delete_dampened(place.attribute, place.dampening, call.deadline());
  if (!gone)
    call.log().warning("{}; the attribute '{}' may stay for a while, proceeding", gone.error().what, place.attribute);
  return OcfCode::ok;
}

OcfCode Ping::monitor(Call& call) {
  const auto settings = settings_of(call);
  if (!settings) return call.explain(OcfCode::not_configured, settings.error().what);
  if (!is_running(*settings)) {
    if (!call.is_probe()) call.log().info("'{}' does not exist: not running", settings->place.pid_file);
    return OcfCode::not_running;
  }
  return update(call, *settings);
}

OcfCode Ping::reload(Call& call) {
  const auto settings = settings_of(call);
  if (!settings) return call.explain(OcfCode::not_configured, settings.error().what);
  if (!is_running(*settings)) return OcfCode::ok;
  return update(call, *settings);
}

// The agent's table. Its parameters have the names of ocf:pacemaker:ping, so that configurations can be moved over.

const About about{
    .name = "ping",
    .version = "0.1",
    .brief = "Counts the hosts that this node can reach",
    .about =
        "Pings hosts and sets a node attribute to the number of those that answer, for location rules that prefer "
        "nodes with a connection to the outside. It is best run as a clone. The agent pings all hosts at the same "
        "time, over IPv4 and IPv6, and needs neither ping(8) nor fping(8). It logs what has changed since the last "
        "monitor.",
    .params =
        {
            {.name = "pidfile",
             .unique = true,
             .brief = "State file",
             .about = "Exists while the resource runs, and contains the hosts that did not answer last. Default: "
                      "ping-NAME in /run/resource-agents, with the resource's name in globally unique clones."},
            {.name = "dampen",
             .type = ParamType::time,
             .fallback = "5s",
             .reloadable = true,
             .brief = "Dampening interval",
             .about =
                 "How long the cluster manager waits for further changes of the attribute before it acts on them."},
            {.name = "name",
             .fallback = "pingd",
             .unique = true,
             .brief = "Attribute name",
             .about = "The node attribute to set; rules refer to it."},
            {.name = "multiplier",
             .type = ParamType::integer,
             .fallback = "1",
             .reloadable = true,
             .brief = "Value multiplier",
             .about = "The attribute's value is the number of hosts that answer, multiplied by this.",
             .least = -1'000'000,
             .greatest = 1'000'000},
            {.name = "host_list",
             .required = true,
             .reloadable = true,
             .brief = "Host list",
             .about = "Hosts to ping, separated by blanks: IPv4 and IPv6 addresses (also fe80::1%eth0) and names. "
                      "Prefer addresses: a name that cannot be resolved within attempts x timeout counts as a host "
                      "that does not answer.",
             .example = "192.0.2.1 2001:db8::1"},
            {.name = "attempts",
             .type = ParamType::integer,
             .fallback = "3",
             .reloadable = true,
             .brief = "Number of attempts",
             .about = "How often a host is pinged before it counts as silent.",
             .least = 1,
             .greatest = 100},
            {.name = "timeout",
             .type = ParamType::time,
             .fallback = "2",
             .reloadable = true,
             .brief = "Wait for an answer",
             .about =
                 "How long each attempt waits for an answer, in seconds or with a unit (500ms). Silent hosts are known "
                 "after attempts x timeout; this is shortened if the monitor's own timeout does not allow it."},
            {.name = "options",
             .reloadable = true,
             .brief = "Options of ping(8)",
             .about =
                 "Supported are -I (interface or source address), -c (attempts), -W (timeout, seconds), -s (payload, "
                 "bytes), -t (time to live), -4 and -6. Other options have no effect and are logged at start."},
            {.name = "failure_score",
             .type = ParamType::integer,
             .reloadable = true,
             .brief = "Failure score",
             .about = "The resource fails if the attribute's value is less than this. Default: never."},
            {.name = "use_fping",
             .type = ParamType::boolean,
             .fallback = "1",
             .brief = "Without effect",
             .about = "Accepted for configurations of ocf:pacemaker:ping. This agent uses neither fping nor ping."},
            {.name = "debug",
             .fallback = "false",
             .reloadable = true,
             .brief = "Verbose logging",
             .about = "false: only changes are logged. true: every silent host at every monitor. verbose: every host."},
        },
    .actions =
        {
            {.name = "start", .timeout = "60s"},
            {.name = "stop", .timeout = "20s"},
            {.name = "reload-agent", .timeout = "60s"},
            {.name = "status", .timeout = "60s", .interval = "10s", .depth = "0"},
            {.name = "monitor", .timeout = "60s", .interval = "10s", .depth = "0"},
            {.name = "validate-all", .timeout = "30s"},
            {.name = "meta-data", .timeout = "5s"},
        },
};

}  // namespace systole::agents::ping
