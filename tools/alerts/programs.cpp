// SPDX-License-Identifier: GPL-2.0-or-later
// See programs.hpp. The names of the variables are those in Pacemaker Explained, "Alerts".
#include "tools/alerts/programs.hpp"

#include <fmt/format.h>
#include <unistd.h>

#include "agents/kit/process.hpp"
#include "cib/model/status.hpp"
#include "common/base/text.hpp"
#include "common/clock/clock.hpp"
#include "tools/child/child.hpp"
#include "tools/local_time.hpp"
#include "tools/story.hpp"

namespace systole::tools {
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

}  // namespace

std::optional<agents::Environment> alert_environment(const Occasion& occasion, const cib::Alert& alert,
                                                     const cib::Recipient& recipient) {
  const ChronicleEntry& entry = occasion.entry;
  agents::Environment about;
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
             {"desc", fencing_text(entry)},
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
  agents::Environment all(recipient.instance.begin(), recipient.instance.end());
  for (const auto& [name, value] : about) all["CRM_alert_" + name] = all["CRM_notify_" + name] = value;
  return all;
}

void run_programs(const std::vector<Occasion>& occasions, const std::vector<cib::Alert>& alerts) {
  struct Call {
    std::string program;
    agents::Environment environment;
    Duration patience;
  };
  std::vector<Call> calls;
  for (const Occasion& occasion : occasions)
    for (const cib::Alert& alert : alerts)
      for (const cib::Recipient& recipient : alert.recipients)
        if (auto environment = alert_environment(occasion, alert, recipient)) {
          environment->merge(agents::process_environment());
          calls.push_back({alert.path, std::move(*environment),
                           parse_duration(meta(recipient, "timeout", "")).value_or(default_timeout)});
        }
  for (const Call& call : calls)
    if (const auto ran = run_child({call.program}, call.environment, boot_time() + call.patience); !ran)
      fmt::print(stderr, "systole-alerts: {}\n", ran.error().what);
}

}  // namespace systole::tools
