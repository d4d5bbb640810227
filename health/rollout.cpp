// SPDX-License-Identifier: GPL-2.0-or-later
#include "health/rollout.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <chrono>

#include "agents/mysql/policy/requests.hpp"
#include "cib/model/options.hpp"
#include "common/base/enumeration.hpp"
#include "common/base/text.hpp"
#include "common/base/time.hpp"
#include "health/outages.hpp"
#include "health/requests.hpp"

namespace systole::health {
namespace {

using Trait = wire::ipc::AskMachine::Trait;
using StepKind = RolloutStep::Kind;

constexpr std::int64_t seconds_per_day = 86'400, failure_shown_s = 7 * seconds_per_day;
constexpr std::array<std::string_view, 7> weekday_names{"sun", "mon", "tue", "wed", "thu", "fri", "sat"};
// These words are stored. They are in the order of the enumerations.
constexpr std::array<std::string_view, 4> rollout_stages{"waiting", "working", "ending", cib::rollout_has_ended};
constexpr std::array<std::string_view, 3> step_kinds{"reboot", "restart", "switchover"};
constexpr std::array rollout_numbers{
    std::pair("serial", &Rollout::serial),           std::pair("begun", &Rollout::begun_s),
    std::pair("since", &Rollout::since_s),           std::pair("until", &Rollout::until_s),
    std::pair("last-window", &Rollout::last_window), std::pair("due-drill", &Rollout::due_drill),
    std::pair("last-drill", &Rollout::last_drill)};
constexpr std::array rollout_texts{std::pair("by", &Rollout::by), std::pair("boot", &Rollout::boot),
                                   std::pair("failure", &Rollout::failure)};

/// Returns 0 if the text is invalid.
unsigned parse_weekdays(const std::string& text) {
  unsigned days = 0;
  for (const std::string& range : split(lower(text), ',')) {
    const std::size_t dash = range.find('-');
    const auto first = value_named<unsigned>(weekday_names, range.substr(0, dash));
    const auto last = dash == std::string::npos ? first : value_named<unsigned>(weekday_names, range.substr(dash + 1));
    if (!first || !last) return 0;
    for (unsigned later = 0; later <= (*last + 7 - *first) % 7; ++later) days |= 1U << (*first + later) % 7;
  }
  return days;
}

std::string step_as_word(const RolloutStep& step) {
  return fmt::format("{}/{}/{}", step_kinds.at(static_cast<std::size_t>(step.kind)), step.node, step.database);
}

std::optional<RolloutStep> step_from_word(const std::string& word) {
  const std::vector<std::string> parts = split(word, '/');
  const auto kind = parts.size() == 3 ? value_named<StepKind>(step_kinds, parts[0]) : std::nullopt;
  return kind ? std::optional(RolloutStep{*kind, parts[1], parts[2]}) : std::nullopt;
}

bool has_minor_update(const mysql::Release& release) {
  return release.replaced && release.running && release.installed &&
         release.installed->series() == release.running->series();
}

bool is_step_done(const Rollout& rollout, const RolloutStep& step) {
  return std::ranges::count(rollout.done, step) > 0;
}

bool awaits_reboot(const Rollout& rollout, const Machines& machines, const std::string& member) {
  const auto machine = machines.find(member);
  if (machine == machines.end() || machine->second.has(Trait::is_left_out)) return false;
  return !is_step_done(rollout, {StepKind::reboot, member}) &&
         (rollout.by.empty() ? machine->second.has(Trait::wants_reboot) || machine->second.has(Trait::need_is_unknown)
                             : has(rollout.members, member));
}

bool has_promoted_resource(const StatusView& view, const std::string& node) {
  for (const ResourceView& resource : view.resources)
    for (const InstanceView& instance : resource.instances)
      if (instance.node == node && instance.role == "Promoted") return true;
  return false;
}

bool has_home(const cib::Configuration& configuration, const std::string& database) {
  return std::ranges::count(configuration.locations, mysql::home_constraint(database), &cib::Location::id) > 0;
}

/// Returns the steps that are left, as far as they are known now. In this order, one switchover is enough.
std::vector<RolloutStep> steps_left(const Rollout& rollout, const Situation& now, const Machines& machines) {
  std::vector<RolloutStep> steps, switchovers;
  const StatusView view = make_status(now);
  for (const wire::ipc::NodeInfo& member : now.cluster.nodes) {
    if (!awaits_reboot(rollout, machines, member.name)) continue;
    const std::size_t before = switchovers.size();
    for (const auto& [id, facts] : now.databases)
      if (facts.record.primary == member.name) switchovers.push_back({StepKind::switchover, member.name, id});
    std::vector<RolloutStep>& list =
        switchovers.size() == before && !has_promoted_resource(view, member.name) ? steps : switchovers;
    list.insert(member.witness ? list.begin() : list.end(), {StepKind::reboot, member.name});
  }
  for (const auto& [id, facts] : now.databases) {
    if (!rollout.by.empty()) break;
    if (spared_servers(rollout, facts, machines).size() < facts.reports.size())
      steps.push_back({StepKind::restart, facts.record.primary, id});
    const auto has_moved = [&id = id](const RolloutStep& step) {
      return step.kind == StepKind::switchover && step.database == id;
    };
    if (rollout.due_drill != rollout.last_drill && !has_home(now.configuration, id) &&
        std::ranges::none_of(rollout.done, has_moved))
      switchovers.push_back({StepKind::switchover, facts.record.primary, id});
  }
  steps.insert(steps.end(), switchovers.begin(), switchovers.end());
  return steps;
}

std::string why_impossible(const RolloutStep& step, const Rollout& rollout, const Situation& now,
                           const Machines& machines) {
  if (step.kind != StepKind::reboot) {
    const bool keeps_primary = step.kind == StepKind::restart &&
                               has(spared_servers(rollout, now.databases.at(step.database), machines), step.node);
    if (keeps_primary || !has_home(now.configuration, step.database)) return {};
    return fmt::format("its primary would return to its home: run 'systole mysql create {} --home none --yes'",
                       step.database);
  }
  if (rollout.by.empty() && machines.at(step.node).has(Trait::need_is_unknown))
    return "'dnf needs-restarting -r' fails there, so it is unknown whether one is needed";
  if (machines.at(step.node).has(Trait::would_not_return)) return "Systole is not enabled in systemd there";
  if (const auto endings = endings_in_standby(now, step.node); !endings.empty())
    return fmt::format("{} would stop: {}", endings.front().resource, endings.front().why);
  return without_node(now, step.node).cluster.quorate ? "" : "the others would lose their quorum";
}

}  // namespace

Result<MaintenanceWindow> MaintenanceWindow::parse(std::string_view text) {
  const Error invalid{Errc::invalid,
                      fmt::format("{}={} is invalid; expected days and times such as 'Sun 03:00-05:00' or "
                                  "'Mon-Fri 23:30-01:00'",
                                  cib::maintenance_window, without_controls(text))};
  const std::vector<std::string> parts = words(text);
  if (parts.empty() || parts.size() > 2) return invalid;
  const std::vector<std::string> times = split(parts.back(), '-');
  if (times.size() != 2) return invalid;
  const auto from = parse_time_of_day(times[0]), to = parse_time_of_day(times[1]);
  MaintenanceWindow window;
  window.days_ = parse_weekdays(parts.size() == 2 ? parts[0] : "sun-sat");
  if (!from || !to || from == to || window.days_ == 0) return invalid;
  window.from_s_ = *from * 60L;
  window.length_s_ = (*to * 60L - window.from_s_ + seconds_per_day) % seconds_per_day;
  return window;
}

Result<MaintenanceWindow> MaintenanceWindow::of(const cib::Configuration& configuration) {
  const std::string text = cib::property(configuration, cib::maintenance_window).value_or("");
  return text.empty() ? Error{Errc::not_found, "no maintenance window is set"} : parse(text);
}

std::optional<MaintenanceWindow::Opening> MaintenanceWindow::at(std::int64_t local_s) const {
  namespace chrono = std::chrono;
  const chrono::sys_seconds shifted{chrono::seconds(local_s - from_s_)};
  const auto day = chrono::floor<chrono::days>(shifted);
  const std::int64_t left_s = length_s_ - (shifted - day).count();
  if (left_s <= 0 || (days_ & 1U << chrono::weekday(day).c_encoding()) == 0) return std::nullopt;
  const chrono::year_month_day date(day);
  return Opening{(local_s + left_s - length_s_) / 60, 12L * int{date.year()} + unsigned{date.month()}, left_s};
}

std::string in_words(const RolloutStep& step) {
  if (step.kind == StepKind::reboot) return "the reboot of " + step.node;
  if (step.kind == StepKind::restart) return "the restart of the updated servers of " + step.database;
  return fmt::format("the switchover of {} away from {}", step.database, step.node);
}

Rollout rollout_in(const cib::Configuration& configuration) {
  const auto set = std::ranges::find(configuration.cluster_properties, cib::rollout_properties, &cib::AttributeSet::id);
  if (set == configuration.cluster_properties.end()) return {};
  const auto value = [&](std::string_view name) {
    const auto found = set->pairs.find(fmt::format("{}-{}", set->id, name));
    return found == set->pairs.end() ? "" : without_controls(found->second);
  };
  bool is_valid = true;
  const auto required = [&]<class T>(const std::optional<T>& parsed) {
    is_valid = is_valid && parsed;
    return parsed.value_or(T{});
  };
  Rollout rollout{.stage = required(value_named<Rollout::Stage>(rollout_stages, value("stage"))),
                  .members = words(value("members")),
                  .step = required(step_from_word(value("step")))};
  for (const auto& [name, field] : rollout_numbers) rollout.*field = required(parse_int<std::uint32_t>(value(name)));
  for (const auto& [name, field] : rollout_texts) rollout.*field = value(name);
  for (const std::string& word : words(value("done"))) rollout.done.push_back(required(step_from_word(word)));
  rollout.serial = std::max<std::int64_t>(rollout.serial, 1);
  if (is_valid || !rollout.is_open()) return rollout;
  rollout.stage = Rollout::Stage::ending;
  rollout.failure = "its state in the CIB is damaged";
  return rollout;
}

cib::Change to_change(Rollout rollout) {
  const std::int64_t known = rollout.serial++;
  std::string pairs;
  const auto add = [&](std::string_view name, std::string_view value) {
    pairs += fmt::format(R"(<nvpair id="{0}-{1}" name="{0}-{1}" value="{2}"/>)", cib::rollout_properties, name,
                         escape_xml(without_controls(value)));
  };
  std::vector<std::string> done;
  for (const RolloutStep& step : rollout.done) done.push_back(step_as_word(step));
  add("stage", rollout_stages.at(static_cast<std::size_t>(rollout.stage)));
  add("step", step_as_word(rollout.step));
  add("done", join(done, " "));
  add("members", join(rollout.members, " "));
  for (const auto& [name, field] : rollout_numbers) add(name, std::to_string(rollout.*field));
  for (const auto& [name, field] : rollout_texts) add(name, rollout.*field);
  const std::string xml =
      fmt::format(R"(<cluster_property_set id="{}">{}</cluster_property_set>)", cib::rollout_properties, pairs);
  if (known == 0) return {.kind = cib::ChangeKind::create, .scope = "crm_config", .xml = xml, .client = "systole"};
  return {.kind = cib::ChangeKind::replace,
          .xpath = fmt::format("//cluster_property_set[@id='{0}' and not(nvpair[@name='{0}-serial' and @value > {1}])]",
                               cib::rollout_properties, known),
          .xml = xml,
          .client = "systole"};
}

std::string why_unwell(const Situation& now) {
  Situation updated = now;
  for (auto& [id, facts] : updated.databases) facts = without_minor_updates(facts);
  StatusView view = make_status(updated);
  view.findings.remove(Kind::copy_behind);
  view.findings.remove(Kind::backup_gap);  // nothing can close it
  return view.health() == Health::well ? "" : view.findings.of(view.health()).front().text;
}

std::string why_rollout_waits(const Situation& now) {
  if (std::string why = why_unwell(now); !why.empty()) return why;
  for (const auto& [id, facts] : now.databases) {
    if (const auto turn = mysql::check_turn({}, facts); !turn) return turn.error().what;
    for (const auto& [node, report] : facts.reports)
      if (report.checks.backups.is_due) return fmt::format("{} is taking a backup of {}", node, id);
  }
  return {};
}

std::vector<std::string> dispensable_servers(const Situation& now) {
  std::vector<std::string> names;
  for (const wire::ipc::NodeInfo& node : now.cluster.nodes)
    if (node.up && !node.witness && without_node(now, node.name).cluster.quorate &&
        endings_in_standby(now, node.name).empty())
      names.push_back(node.name);
  return names;
}

Result<std::optional<RolloutStep>> next_step(const Rollout& rollout, const Situation& now, const Machines& machines) {
  const std::vector<RolloutStep> steps = steps_left(rollout, now, machines);
  if (steps.empty()) return std::optional<RolloutStep>();
  for (const RolloutStep& step : steps)
    if (const std::string why = why_impossible(step, rollout, now, machines); !why.empty())
      return Error{Errc::refused, fmt::format("{} is not possible, because {}", in_words(step), why)};
  if (is_step_done(rollout, steps.front()))
    return Error{Errc::refused, fmt::format("{} would be needed a second time", in_words(steps.front()))};
  return std::optional(steps.front());
}

std::vector<std::string> spared_servers(const Rollout& rollout, const mysql::DatabaseFacts& database,
                                        const Machines& machines) {
  std::vector<std::string> nodes;
  for (const auto& [node, report] : database.reports)
    if (!has_minor_update(report.release) || awaits_reboot(rollout, machines, node)) nodes.push_back(node);
  return nodes;
}

mysql::DatabaseFacts without_minor_updates(mysql::DatabaseFacts facts) {
  for (auto& [node, report] : facts.reports)
    if (has_minor_update(report.release)) report.release.replaced = false;
  return facts;
}

bool expects_rollout(const cib::Configuration& configuration, const std::string& database) {
  return !has_home(configuration, database) &&
         (MaintenanceWindow::of(configuration) || rollout_in(configuration).is_open());
}

void judge_rollout(const Situation& now, StatusView& view) {
  const auto window = MaintenanceWindow::of(now.configuration);
  if (!window && window.error().code != Errc::not_found)
    view.findings.add({Kind::configuration_problem, "", "", window.error().what});
  const Rollout rollout = rollout_in(now.configuration);
  const std::string name = rollout.by.empty() ? "the maintenance window's rollout" : rollout.by + "'s rollout";
  if (rollout.stage == Rollout::Stage::waiting || rollout.stage == Rollout::Stage::working)
    view.updates.push_back(
        fmt::format("{} is under way, and waits for the cluster to be well {}. To stop it: systole reboot --cancel",
                    name, rollout.stage == Rollout::Stage::working ? "after " + in_words(rollout.step) : "and idle"));
  else if (!rollout.failure.empty() && now.now_s - rollout.since_s < failure_shown_s)
    view.updates.push_back(fmt::format("{} has stopped: {}", name, rollout.failure));
  for (const auto& [id, facts] : now.databases)
    for (const auto& [node, report] : facts.reports)
      if (window && !has_home(now.configuration, id) && has_minor_update(report.release))
        view.updates.push_back(fmt::format("{} on {} restarts with {} in the maintenance window, {}", id, node,
                                           to_string(*report.release.installed),
                                           *cib::property(now.configuration, cib::maintenance_window)));
}

std::string summary_of(const Rollout& rollout, const std::vector<wire::ChronicleEntry>& entries) {
  const std::string stop = rollout.failure.empty() ? "" : fmt::format("Stopped: {}. ", rollout.failure);
  if (rollout.done.empty()) return stop + "No step was completed";
  const std::int64_t from_ms = rollout.begun_s * 1000;
  std::int64_t longest_ms = 0;
  bool lasts = false;
  for (const Outage& each : outages_of(entries)) {
    lasts = lasts || (!each.to_ms && each.from_ms >= from_ms);
    if (each.to_ms >= from_ms) longest_ms = std::max(longest_ms, *each.to_ms - each.from_ms);
  }
  unsigned cut = 0;
  for (const wire::ChronicleEntry& entry : entries)
    if (entry.at_ms >= from_ms) cut += connections_cut(entry).value_or(0);
  std::vector<std::string> steps;
  for (const RolloutStep& step : rollout.done) steps.push_back(in_words(step));
  const std::string noticed = lasts ? "A resource is out of service"
                              : longest_ms == 0
                                  ? "No pause for clients was measured"
                                  : fmt::format("Clients waited {:.1f} s at most. Planned switchovers cut {} in use",
                                                static_cast<double>(longest_ms) / 1000, plural(cut, "connection"));
  return fmt::format("{}{}. Done: {}", stop, noticed, join(steps, ", "));
}

}  // namespace systole::health
