// SPDX-License-Identifier: GPL-2.0-or-later
// See shared_record.hpp. The record is one nvpair. To change it, cibadmin replaces the element that has the old value,
// which compares and writes in one step. The nvpair's id contains the resource's name, so that several databases can
// each have a record.
#include "agents/mysql/record/shared_record.hpp"

#include <fmt/format.h>

#include <nlohmann/json.hpp>
#include <set>

#include "agents/kit/manager.hpp"
#include "agents/kit/process.hpp"
#include "common/base/fencing.hpp"
#include "common/base/text.hpp"
#include "common/clock/clock.hpp"

namespace systole::mysql {

namespace {

constexpr std::string_view property_set = "systole-lineage";
constexpr int no_such = 105, exists = 108;
constexpr Duration majority_again = 60s;

std::string element(const std::string& resource, const Record& record) {
  return fmt::format("<nvpair id=\"{}-{}\" name=\"{}\" value=\"{}\"/>", property_set, resource, resource,
                     to_string(record));
}

std::string path_of_set() {
  return fmt::format("//crm_config/cluster_property_set[@id='{}']", property_set);
}

bool needs_majority(std::string_view mode) {
  return mode == "majority" || mode == "witness";
}

}  // namespace

std::string primary_property(std::string_view resource) {
  return fmt::format("{}_REPL_INFO", resource);
}

std::string events_property(std::string_view resource) {
  return fmt::format("{}_events", resource);
}

SharedRecord::SharedRecord(const agents::Environment& env, Log& log, std::string resource)
    : env_(env), log_(log), attributes_(env), resource_(std::move(resource)) {}

Result<Record> SharedRecord::read(Time deadline) const {
  const auto text = attributes_.property(resource_, std::string(property_set), deadline);
  if (!text) return text.error().code == Errc::not_found ? Result<Record>(Record{}) : text.error();
  const auto record = parse_record(*text);
  if (record) return *record;
  return Error{Errc::invalid, fmt::format("the property {} of {} is not a valid primary record: '{}'", resource_,
                                          property_set, *text)};
}

Outcome SharedRecord::swap(const Record& from, const Record& wanted, Time deadline) const {
  if (!from.exists()) return create(wanted, deadline);
  const std::string old = fmt::format("{}/nvpair[@name='{}'][@value='{}']", path_of_set(), resource_, to_string(from));
  const auto ran = agents::run_program(
      {"cibadmin", "--replace", "--xpath", old, "--xml-text", element(resource_, wanted)}, env_, deadline);
  if (ran && ran->code == 0) return Outcome::done;
  if (ran && ran->code == no_such) return Outcome::refused;
  log_.warning("the primary record could not be written: {}", ran ? trim(ran->err) : ran.error().what);
  return Outcome::unknown;
}

Result<void> SharedRecord::remove(Time deadline) const {
  for (const std::string& name : {primary_property(resource_), events_property(resource_)})
    if (const auto gone = attributes_.delete_property(name, std::string(replication_properties), deadline); !gone)
      return gone;
  return attributes_.delete_property(resource_, std::string(property_set), deadline);
}

/// Writes the first record. Creating the whole set fails if the set exists, perhaps with records of other databases.
Outcome SharedRecord::create(const Record& wanted, Time deadline) const {
  const std::string whole = fmt::format("<cluster_property_set id=\"{}\">{}</cluster_property_set>", property_set,
                                        element(resource_, wanted));
  auto ran =
      agents::run_program({"cibadmin", "--create", "--scope", "crm_config", "--xml-text", whole}, env_, deadline);
  if (ran && ran->code == 0) return Outcome::done;
  if (ran && ran->code == exists) {
    if (const auto present = read(deadline); present && present->exists()) return Outcome::refused;
    ran = agents::run_program({"cibadmin", "--modify", "--allow-create", "--scope", "crm_config", "--xml-text", whole},
                              env_, deadline);
    if (ran && ran->code == 0) return Outcome::done;
  }
  log_.warning("the first primary record could not be written: {}", ran ? trim(ran->err) : ran.error().what);
  return Outcome::unknown;
}

Result<std::vector<std::string>> SharedRecord::members(Time deadline) const {
  const auto ran = agents::run_program({"crm_node", "-p"}, env_, deadline);
  if (!ran) return ran.error();
  if (ran->code != 0) return Error{Errc::not_connected, fmt::format("crm_node -p: {}", trim(ran->err))};
  return words(ran->out);
}

std::map<std::string, Notice> SharedRecord::notices(Time deadline) const {
  std::map<std::string, Notice> all;
  const auto told = attributes_.everywhere(notice_name(), deadline);
  if (!told) return all;
  for (const auto& [host, value] : *told)
    if (const auto notice = parse_notice(value)) all[host] = *notice;
  return all;
}

Result<void> SharedRecord::have_probed(const std::string& node, Time deadline) const {
  const std::string history = fmt::format("//node_state[@uname='{}']//lrm_resource[@id='{}']", node, resource_);
  const auto ran = agents::run_program({"cibadmin", "--delete", "--xpath", history}, env_, deadline);
  if (!ran) return ran.error();
  if (ran->code == 0) return {};
  return Error{Errc::io, fmt::format("cibadmin --delete --xpath \"{}\": {}", history, trim(ran->err))};
}

std::map<std::string, Trouble> SharedRecord::troubles(Time deadline) const {
  std::map<std::string, Trouble> all;
  const auto told = attributes_.everywhere(trouble_attribute(resource_), deadline);
  if (!told) return all;
  for (const auto& [host, value] : *told)
    if (const auto trouble = parse_trouble(value)) all[host] = *trouble;
  return all;
}

Result<void> SharedRecord::publish(const std::optional<Trouble>& trouble, Time deadline) const {
  return attributes_.set_private(trouble_attribute(resource_), to_string(trouble), {}, deadline);
}

Result<void> SharedRecord::publish(const Notice& notice, Time deadline) const {
  return attributes_.set_private(notice_name(), to_string(notice), {}, deadline);
}

bool SharedRecord::fencing(Time deadline) const {
  if (agents::crmd_called(env_)) return mode(deadline) == "fencing";
  const auto text = attributes_.property("stonith-enabled", {}, deadline);
  if (!text) return text.error().code == Errc::not_found;  // not set: Pacemaker's default is true
  return parse_bool(*text).value_or(false);
}

bool SharedRecord::fenced(const std::string& node, std::int64_t last_seen_s, Time deadline) const {
  if (!fencing(deadline) || node.find('\'') != std::string::npos) return false;
  if (agents::crmd_called(env_)) {
    const auto fenced = attributes_.everywhere(fenced_attribute, deadline);
    return fenced && fenced->contains(node);
  }
  const auto state = agents::run_program(
      {"cibadmin", "--query", "--no-children", "--xpath", fmt::format("//node_state[@uname='{}']", node)}, env_,
      deadline);
  if (!state || state->code != 0 || !is_down(state->out)) return false;
  agents::Environment utc = env_;
  utc["TZ"] = "UTC0";
  // Without --verbose Pacemaker 2.1.5 shows the oldest of several successes as the last one.
  const auto history =
      agents::run_program({"stonith_admin", "--history", node, "--verbose", "--output-as=xml"}, utc, deadline);
  return history && history->code == 0 && was_fenced(history->out, last_seen_s);
}

bool SharedRecord::majority(Time deadline) const {
  return agents::crmd_called(env_) && needs_majority(mode(deadline));
}

/// Returns the mode of crmd's cluster; "" if it is unknown.
std::string SharedRecord::mode(Time deadline) const {
  if (const auto given = agents::value_or(env_, "SYSTOLE_MODE", ""); !given.empty()) return std::string(given);
  const Time now = boot_time();
  if (mode_ && now - mode_at_ < majority_again) return *mode_;
  const auto ran = agents::run_program({"systole", "status", "--json"}, env_, deadline);
  if (!ran) return "";
  const auto status = nlohmann::json::parse(ran->out, nullptr, false);
  if (!status.is_object() || !status.contains("mode")) return "";
  mode_at_ = now;
  mode_ = status["mode"].is_string() ? status["mode"].get<std::string>() : "";
  return *mode_;
}

namespace {

/// A member counts as seen only once it has published that it knows no newer record: after a partition it may.
std::vector<std::string> heard_members(const SeenCluster& seen) {
  const Record& record = seen.shared ? newer(*seen.shared, seen.own) : seen.own;
  std::vector<std::string> heard;
  for (const std::string& node : seen.members)
    if (const auto told = seen.notices.find(node); told != seen.notices.end() && agrees_with(told->second, record))
      heard.push_back(node);
  return heard;
}

}  // namespace

SeenCluster look_at_cluster(const SharedRecord& shared, const OwnCopy& own, Time deadline) {
  SeenCluster seen;
  if (const auto copy = own.read()) seen.own = *copy;
  if (const auto record = shared.read(deadline)) seen.shared = *record;
  seen.notices = shared.notices(deadline);
  seen.majority = shared.majority(deadline);
  const auto members = shared.members(deadline);
  if (!members) {  // a failed tool must not look like a silent node, nor as if no node had ever been seen
    seen.shared.reset();
    return seen;
  }
  seen.members = *members;
  own.note_members(heard_members(seen), seen.members);
  const auto last_seen = own.seen_members();
  for (const auto& [node, time] : last_seen) seen.seen.push_back(node);
  // Only nodes that one of the copies names matter. During a promotion the copies differ.
  const Record& shared_one = seen.shared ? *seen.shared : seen.own;
  for (const std::string& node : std::set{shared_one.primary, shared_one.in_sync, seen.own.primary, seen.own.in_sync})
    if (const auto found = last_seen.find(node); found != last_seen.end() && !has(seen.members, node))
      if (shared.fenced(node, found->second, deadline)) seen.fenced.push_back(node);
  return seen;
}

}  // namespace systole::mysql
