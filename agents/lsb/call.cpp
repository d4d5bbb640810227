// SPDX-License-Identifier: GPL-2.0-or-later
#include "agents/lsb/call.hpp"
#include <fmt/format.h>
#include <algorithm>
#include <array>
#include <cstdio>
#include "common/base/text.hpp"
#include "common/os/child.hpp"
#include "common/os/clock.hpp"
#include "common/os/files.hpp"

namespace systole::lsb {
namespace {

/// Returns the exit code for an agent that could not run. A timeout or a kernel error counts as a normal failure.
int code_of(const Error& error) {
  if (error.code == Errc::not_found) return static_cast<int>(OcfCode::not_installed);
  return static_cast<int>(error.code == Errc::permission ? OcfCode::permission : OcfCode::error);
}

struct Row {
  OcfCode code;
  std::string_view words;
  Lsb lsb;
  LsbStatus status;
};

constexpr std::array rows{
    Row{OcfCode::ok, "ok", Lsb::ok, LsbStatus::running},
    Row{OcfCode::error, "error", Lsb::generic, LsbStatus::unknown},
    Row{OcfCode::bad_arguments, "wrong arguments for this machine", Lsb::args, LsbStatus::unknown},
    Row{OcfCode::unimplemented, "action not implemented", Lsb::unimplemented, LsbStatus::unknown},
    Row{OcfCode::permission, "insufficient privileges", Lsb::permission, LsbStatus::unknown},
    Row{OcfCode::not_installed, "not installed", Lsb::installed, LsbStatus::stopped},
    Row{OcfCode::not_configured, "not configured", Lsb::configured, LsbStatus::unknown},
    Row{OcfCode::not_running, "not running", Lsb::not_running, LsbStatus::stopped},
    Row{OcfCode::promoted, "running, promoted", Lsb::ok, LsbStatus::running},
    Row{OcfCode::failed_promoted, "promoted, but failed", Lsb::generic, LsbStatus::unknown},
    Row{OcfCode::degraded, "running, degraded", Lsb::ok, LsbStatus::running},
    Row{OcfCode::degraded_promoted, "promoted, degraded", Lsb::ok, LsbStatus::running},
};

const Row* row_of(int code) {
  const auto found = std::ranges::find(rows, code, [](const Row& row) { return static_cast<int>(row.code); });
  return found == rows.end() ? nullptr : &*found;
}

constexpr int number(Lsb code) {
  return static_cast<int>(code);
}

int act(const CallAction& call, const std::string& action) {
  return number(lsb_code(call(action)));
}

/// If the service cannot be stopped, it is not started either.
int restart(const CallAction& call) {
  const int stopped = act(call, "stop");
  return stopped == 0 ? act(call, "start") : stopped;
}

bool is_stopped(const CallAction& call) {
  return lsb_status(call("monitor")) == LsbStatus::stopped;
}

int reload(const CallAction& call, bool or_restart) {
  if (is_stopped(call)) return number(Lsb::not_running);
  const int reloaded = act(call, "reload");
  return reloaded == number(Lsb::unimplemented) && or_restart ? restart(call) : reloaded;
}

}  // namespace

void say(std::string_view text) {
  print(stdout, text);
}

void complain(std::string_view text) {
  print(stderr, text);
}

Environment environment_for(const Resource& resource, const Environment& env) {
  Environment all;
  for (const auto& [name, value] : env)
    if (!name.starts_with("OCF_RESKEY_")) all[name] = value;
  all.try_emplace("PATH", "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin");
  all["LC_ALL"] = "C";
  all["OCF_ROOT"] = resource.agent.root;
  all["OCF_RA_VERSION_MAJOR"] = "1";
  all["OCF_RA_VERSION_MINOR"] = "1";
  all["OCF_RESOURCE_INSTANCE"] = resource.instance;
  all["OCF_RESOURCE_TYPE"] = resource.agent.type;
  all["OCF_RESOURCE_PROVIDER"] = resource.agent.provider;
  all["OCF_EXIT_REASON_PREFIX"] = "ocf-exit-reason:";
  for (const auto& [name, value] : resource.parameters) all["OCF_RESKEY_" + name] = value;
  if (resource.timeout) all["OCF_RESKEY_CRM_meta_timeout"] = std::to_string(to_ms(*resource.timeout));
  return all;
}

int call_agent(const Resource& resource, const std::string& action, const Environment& env) {
  const Time deadline = resource.timeout ? boot_time() + *resource.timeout : never;
  const auto ran =
      run_program({resource.agent.program, action}, environment_for(resource, env), deadline, Secrets::handed_on);
  if (!ran) {
    complain(fmt::format("{} {}: {}\n", resource.instance, action, ran.error().what));
    return code_of(ran.error());
  }
  complain(ran->out);
  complain(ran->err);
  return ran->code;
}

std::string in_words(int ocf_code) {
  const Row* const row = row_of(ocf_code);
  return std::string(row == nullptr ? "no OCF code" : row->words);
}

Lsb lsb_code(int ocf_code) {
  const Row* const row = row_of(ocf_code);
  return row == nullptr ? Lsb::generic : row->lsb;
}

LsbStatus lsb_status(int ocf_code) {
  const Row* const row = row_of(ocf_code);
  return row == nullptr ? LsbStatus::unknown : row->status;
}

std::string_view heartbeat_word(int ocf_code) {
  switch (lsb_status(ocf_code)) {
    case LsbStatus::running:
      return "running";
    case LsbStatus::stopped:
      return "stopped";
    case LsbStatus::unknown:
      break;
  }
  // The agent could not check the resource. Heartbeat then calls start, which reports the reason.
  static constexpr std::array unasked{OcfCode::bad_arguments, OcfCode::unimplemented, OcfCode::permission,
                                      OcfCode::not_configured};
  const bool asked = std::ranges::find(unasked, static_cast<OcfCode>(ocf_code)) == unasked.end();
  return asked ? "running, with a fault" : "unknown";
}

// OCF's reload is LSB's: the service reads its configuration again. reload-agent is different.

bool is_service_action(std::string_view action) {
  const auto known = split(service_actions, '|');
  return std::ranges::find(known, action) != known.end();
}

ServiceAnswer perform(std::string_view action, const CallAction& call) {
  if (action == "start" || action == "stop") return {act(call, std::string(action)), ""};
  if (action == "restart") return {restart(call), ""};
  if (action == "try-restart") return {is_stopped(call) ? number(Lsb::ok) : restart(call), ""};
  if (action == "reload") return {reload(call, false), ""};
  if (action == "force-reload") return {reload(call, true), ""};
  if (action != "status") return {number(Lsb::unimplemented), ""};
  const int seen = call("monitor");
  return {static_cast<int>(lsb_status(seen)), std::string(heartbeat_word(seen))};
}

}  // namespace systole::lsb
