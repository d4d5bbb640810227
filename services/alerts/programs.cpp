// SPDX-License-Identifier: GPL-2.0-or-later
// The names of the variables are those in Pacemaker Explained, "Alerts".
#include "services/alerts/programs.hpp"

#include <fmt/format.h>
#include <grp.h>
#include <sys/socket.h>
#include <unistd.h>

#include "cib/model/status.hpp"
#include "common/base/text.hpp"
#include "common/os/clock.hpp"
#include "common/os/local_time.hpp"
#include "common/os/process.hpp"
#include "common/os/subprocess.hpp"
#include "health/incidents.hpp"

namespace systole::alerts {
namespace {

using wire::ChronicleEntry;
using wire::Happened;

constexpr Duration default_timeout = 30s;
constexpr const char* pacemaker_version = "2.1.5";

std::string meta(const cib::Recipient& recipient, const char* name, std::string_view otherwise) {
  const auto found = recipient.meta.find(name);
  return std::string(found == recipient.meta.end() ? otherwise : found->second);
}

/// As strftime(3), with %N for the fraction of the second: %06N has six digits.
std::string time_text(std::string form, std::int64_t at_ms) {
  for (std::size_t at = form.find('%'); at != std::string::npos && at + 1 < form.size(); at = form.find('%', at + 2)) {
    std::size_t end = at + 1;
    while (end < form.size() && form[end] >= '0' && form[end] <= '9') ++end;
    if (end == form.size() || form[end] != 'N') continue;
    const std::string_view digits = std::string_view(form).substr(at + 1, end - at - 1);
    const std::string fraction = fmt::format("{:03}000000", at_ms % 1000);
    form.replace(at, end + 1 - at, fraction.substr(0, parse_int<std::size_t>(digits).value_or(9)));
  }
  return local_time(at_ms / 1000, form.c_str());
}

std::string description(const ChronicleEntry& entry) {
  const auto status = static_cast<cib::OpStatus>(entry.status);
  if (status == cib::OpStatus::timed_out) return "Timed Out";
  return std::string(status == cib::OpStatus::done ? cib::to_words(OcfCode{entry.rc}) : cib::to_words(status));
}

/// Returns nullopt if this process cannot change its user.
Result<std::optional<ProcessUser>> user_without_rights() {
  if (::geteuid() != 0) return std::nullopt;
  std::string name = "systole-alerts";
  if (!user_by_name(name)) name = "nobody";
  const auto user = user_by_name(name), cluster_user = user_by_name("hacluster");
  if (!user) return user.error();
  const group* const clients = ::getgrnam("haclient");
  const auto gives_rights = [&](gid_t group) { return group == 0 || (clients != nullptr && group == clients->gr_gid); };
  if (user->user == 0 || (cluster_user && user->user == cluster_user->user) ||
      std::ranges::any_of(user->groups, gives_rights))
    return Error{Errc::permission,
                 fmt::format("user {} has rights in the cluster: remove it from the groups haclient and root", name)};
  return std::optional(*user);
}

/// `call` has the timeout in milliseconds, the program, and its environment.
Result<void> run_call(const std::vector<std::string>& call) {
  const auto user = user_without_rights();
  if (!user) return user.error();
  const auto timeout_ms = parse_int<std::int32_t>(call[0]);
  const auto ran = run_child({.argv = {call[1]}, .environment = {call.begin() + 2, call.end()}, .as = *user},
                             boot_time() + (timeout_ms ? std::chrono::milliseconds(*timeout_ms) : default_timeout));
  if (!ran) return ran.error();
  if (ran->code == 0) return {};
  std::string complaint(trim(ran->err).substr(0, 200));
  std::ranges::replace_if(
      complaint, [](char c) { return c < ' ' || c > '~'; }, ' ');
  return Error{Errc::io, fmt::format("it exited with code {}: {}", ran->code, complaint)};
}

}  // namespace

std::optional<Environment> alert_environment(const Occasion& occasion, const cib::Alert& alert,
                                             const cib::Recipient& recipient) {
  const ChronicleEntry& entry = occasion.entry;
  Environment about;
  if (!occasion.attribute.empty()) {
    if (!alert.attributes || !(alert.attribute_names.empty() || has(alert.attribute_names, occasion.attribute)))
      return std::nullopt;
    about = {{"kind", "attribute"},
             {"attribute_name", occasion.attribute},
             {"attribute_value", occasion.value},
             {"nodeid", std::to_string(occasion.node_id)}};
  } else if (alert.nodes && (entry.what == Happened::lost || entry.what == Happened::joined)) {
    about = {{"kind", "node"},
             {"desc", entry.what == Happened::lost ? "lost" : "member"},
             {"nodeid", std::to_string(occasion.node_id)}};
  } else if (alert.fencing && entry.what == Happened::fenced) {
    about = {{"kind", "fencing"},
             {"desc", health::fencing_text(entry)},
             {"task", "st_notify_fence"},
             {"rc", std::to_string(entry.rc)}};
  } else if (alert.resources && (entry.what == Happened::done || entry.what == Happened::failed)) {
    about = {{"kind", "resource"},
             {"desc", description(entry)},
             {"rsc", entry.resource},
             {"task", entry.operation},
             {"interval", std::to_string(entry.interval_ms)},
             {"rc", std::to_string(entry.rc)},
             {"target_rc", "0"},
             {"status", std::to_string(entry.status)},
             {"exec_time", std::to_string(entry.lasted_ms)}};
  } else {
    return std::nullopt;
  }
  about["node"] = entry.node;
  about["version"] = pacemaker_version;
  about["recipient"] = recipient.value;
  about["node_sequence"] = std::to_string(occasion.sequence);
  about["timestamp"] = time_text(meta(recipient, "timestamp-format", "%H:%M:%S.%06N"), entry.at_ms);
  about["timestamp_epoch"] = std::to_string(entry.at_ms / 1000);
  about["timestamp_usec"] = std::to_string(entry.at_ms % 1000 * 1000);
  Environment all(recipient.instance.begin(), recipient.instance.end());
  for (const auto& [name, value] : about) all["CRM_alert_" + name] = all["CRM_notify_" + name] = value;
  return all;
}

Result<void> queue_programs(int runner, const std::vector<Occasion>& occasions, const std::vector<cib::Alert>& alerts) {
  Result<void> queued;
  for (const Occasion& occasion : occasions)
    for (const cib::Alert& alert : alerts)
      for (const cib::Recipient& recipient : alert.recipients) {
        auto environment = alert_environment(occasion, alert, recipient);
        if (!environment) continue;
        environment->merge(process_environment());
        const Duration timeout = parse_duration(meta(recipient, "timeout", "")).value_or(default_timeout);
        std::string call = std::to_string(to_ms(timeout)) + '\0' + alert.path;
        for (const std::string& variable : assignments(*environment))
          (call += '\0') += variable.substr(0, variable.find('\0'));
        if (::send(runner, call.data(), call.size(), MSG_DONTWAIT | MSG_NOSIGNAL) < 0)
          queued = errno_error(fmt::format("a call of the alert program {} was dropped", alert.path));
      }
  return queued;
}

void run_queued_programs(int socket, const std::function<void(const std::string&)>& log) {
  std::string buffer(1 << 20, '\0');
  for (ssize_t size = 0; (size = ::recv(socket, buffer.data(), buffer.size(), 0)) > 0;) {
    const std::vector<std::string> call = split({buffer.data(), static_cast<std::size_t>(size)}, '\0');
    if (call.size() < 3) continue;
    if (const auto ran = run_call(call); !ran)
      log(fmt::format("the alert program {} failed: {}", call[1], ran.error().what));
  }
}

}  // namespace systole::alerts
