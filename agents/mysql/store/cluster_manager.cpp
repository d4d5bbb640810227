// SPDX-License-Identifier: GPL-2.0-or-later
// The record is one nvpair. To change it, cibadmin replaces the element that has the old value, which compares and
// writes in one step. The nvpair's id contains the resource's name, so that several databases can each have a record.
#include "agents/mysql/store/cluster_manager.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <ctime>
#include <nlohmann/json.hpp>
#include <utility>

#include "agents/kit/manager.hpp"
#include "agents/mysql/protocol/replica_ranking.hpp"
#include "cib/model/agent_ban.hpp"
#include "common/base/names.hpp"
#include "common/base/text.hpp"
#include "common/client/stored_attribute.hpp"
#include "common/os/child.hpp"
#include "common/os/clock.hpp"
#include "common/wire/request_event.hpp"

namespace systole::mysql {

namespace {

constexpr int no_such = 105, exists = 108;
constexpr Duration guarded_for = 60s, unguarded_for = 10s;

std::string element(const std::string& resource, const Record& record) {
  return fmt::format("<nvpair id=\"{}-{}\" name=\"{}\" value=\"{}\"/>", record_properties, resource, resource,
                     to_string(record));
}

std::string path_of_set() {
  return fmt::format("//crm_config/cluster_property_set[@id='{}']", record_properties);
}

Result<Safeguards> safeguards_of_mode(std::string_view mode) {
  const Safeguards found{.majority = mode == "majority" || mode == "witness", .fencing = mode == "fencing"};
  if (found.any() || mode == "none" || mode == "ping") return found;
  return Error{Errc::invalid, "the cluster manager did not say in which mode it runs"};
}

/// No connection is kept, because the helper's children would inherit it.
SocketLink link_until(const std::string& run_directory, Time deadline) {
  SocketLink link(run_directory);
  link.set_timeout(Deadline(deadline).left());
  return link;
}

}  // namespace

std::string primary_property(std::string_view resource) {
  return fmt::format("{}_REPL_INFO", resource);
}

std::string events_property(std::string_view resource) {
  return fmt::format("{}_events", resource);
}

ClusterManager::ClusterManager(const Environment& env, Log& log, std::string resource)
    : env_(env), log_(log), attributes_(env), resource_(std::move(resource)) {}

void ClusterManager::prefer_socket() {
  run_directory_ = value_or(env_, "SYSTOLE_RUNDIR", "");
}

Result<std::string> ClusterManager::ask_record(Time deadline) const {
  const std::string set(record_properties);
  if (!run_directory_.empty()) {
    SocketLink link = link_until(run_directory_, deadline);
    const auto found = find_stored(link, {StoredAttribute::Where::crm_config, resource_, "", set, ""});
    if (found && !found->empty()) return std::string(trim(found->front().value));
  }
  return attributes_.property(resource_, set, deadline);
}

Result<std::vector<std::string>> ClusterManager::ask_members(Time deadline) const {
  if (!run_directory_.empty())
    if (const auto reply = link_until(run_directory_, deadline).ask(wire::ipc::QueryCluster{});
        reply && reply->cluster) {
      std::vector<std::string> names;
      for (const wire::ipc::NodeInfo& node : reply->cluster->nodes)
        if (node.up) names.push_back(node.name);
      std::ranges::sort(names);
      return names;
    }
  const auto ran = run_program({"crm_node", "-p"}, env_, deadline);
  if (!ran) return ran.error();
  if (ran->code != 0) return Error{Errc::not_connected, fmt::format("crm_node -p: {}", trim(ran->err))};
  return words(ran->out);
}

std::optional<std::map<std::string, std::string>> ClusterManager::ask_socket(const std::string& name,
                                                                             const std::string& node,
                                                                             Time deadline) const {
  if (run_directory_.empty()) return std::nullopt;
  const auto reply = link_until(run_directory_, deadline).ask(wire::ipc::QueryAttribute{name, node, node.empty()});
  if (!reply || (reply->exit_code != 0 && reply->exit_code != no_such)) return std::nullopt;
  std::map<std::string, std::string> values;
  for (const wire::ipc::AttributeValue& each : reply->attributes) values[each.node] = each.value;
  return values;
}

Result<Record> ClusterManager::record(Time deadline) const {
  const auto text = ask_record(deadline);
  if (!text) return text.error().code == Errc::not_found ? Result<Record>(Record{}) : text.error();
  if (const auto parsed = parse_record(*text)) return *parsed;
  return Error{Errc::invalid, fmt::format("the property {} of {} is not a valid primary record: '{}'", resource_,
                                          record_properties, *text)};
}

Outcome ClusterManager::replace_record(const Record& from, const Record& wanted, Time deadline) const {
  if (!from.exists()) return create(wanted, deadline);
  const std::string old = fmt::format("{}/nvpair[@name='{}'][@value='{}']", path_of_set(), resource_, to_string(from));
  const auto ran =
      run_program({"cibadmin", "--replace", "--xpath", old, "--xml-text", element(resource_, wanted)}, env_, deadline);
  if (ran && ran->code == 0) return Outcome::done;
  if (ran && ran->code == no_such) return Outcome::refused;
  log_.warning("the primary record could not be written: {}", ran ? trim(ran->err) : ran.error().what);
  return Outcome::unknown;
}

Result<std::string> ClusterManager::clients_address(Time deadline) const {
  const std::string followers = fmt::format(
      "//rsc_colocation[@with-rsc=//primitive[@id='{}']/ancestor::*/@id][@with-rsc-role='Promoted' or "
      "@with-rsc-role='Master'][@score='INFINITY' or @score='+INFINITY']/@rsc",
      resource_);
  const std::string path = fmt::format(
      "(//primitive[@type='IPaddr' or @type='IPaddr2'][ancestor-or-self::*/@id={}][not(ancestor-or-self::*/"
      "meta_attributes/nvpair[@name='target-role'][@value='Stopped' or @value='stopped'])][not(instance_attributes/"
      "nvpair[@name='network_namespace'])]/instance_attributes/nvpair[@name='ip'])[1]",
      followers);
  const auto ran = run_program({"cibadmin", "--query", "--xpath", path}, env_, deadline);
  if (!ran) return ran.error();
  if (ran->code == no_such) return std::string{};
  const auto value = ran->code == 0 ? between(ran->out, " value=\"", "\"") : std::nullopt;
  if (!value) return Error{Errc::io, fmt::format("cibadmin exited with {}: {}", ran->code, trim(ran->err))};
  return value->substr(0, value->find('/'));
}

Result<std::vector<std::string>> ClusterManager::parameter_values(std::string_view condition, std::string_view name,
                                                                  Time deadline) const {
  const std::string path = fmt::format("//primitive[{}]/instance_attributes/nvpair[@name='{}']", condition, name);
  const auto ran = run_program({"cibadmin", "--query", "--xpath", path}, env_, deadline);
  if (!ran) return ran.error();
  if (ran->code != 0 && ran->code != no_such)
    return Error{Errc::io, fmt::format("cibadmin exited with {}: {}", ran->code, trim(ran->err))};
  std::vector<std::string> all;
  for (const std::string& element : split(ran->out, '<'))
    if (auto value = between(element, " value=\"", "\"")) all.push_back(std::move(*value));
  return all;
}

Result<void> ClusterManager::clear_moves(Time deadline) const {
  const std::string path =
      fmt::format("//rsc_location[@id=concat('cli-prefer-',//primitive[@id='{}']/ancestor::clone/@id)]", resource_);
  for (const char* const verb : {"--query", "--delete"}) {  // a change needs the leader, and is rarely necessary
    const auto ran = run_program({"cibadmin", verb, "--xpath", path}, env_, deadline);
    if (!ran) return ran.error();
    if (ran->code == no_such) break;
    if (ran->code != 0) return Error{Errc::io, fmt::format("cibadmin exited with {}: {}", ran->code, trim(ran->err))};
  }
  return {};
}

Result<void> ClusterManager::remove(Time deadline) const {
  for (const std::string& name : {primary_property(resource_), events_property(resource_)})
    if (const auto gone = attributes_.delete_property(name, std::string(replication_properties), deadline); !gone)
      return gone;
  return attributes_.delete_property(resource_, std::string(record_properties), deadline);
}

/// Writes the first record. Creating the whole set fails if the set exists, perhaps with records of other databases.
Outcome ClusterManager::create(const Record& wanted, Time deadline) const {
  const std::string whole = fmt::format("<cluster_property_set id=\"{}\">{}</cluster_property_set>", record_properties,
                                        element(resource_, wanted));
  auto ran = run_program({"cibadmin", "--create", "--scope", "crm_config", "--xml-text", whole}, env_, deadline);
  if (ran && ran->code == 0) return Outcome::done;
  if (ran && ran->code == exists) {
    const auto present = record(deadline);
    if (present && present->exists()) return Outcome::refused;
    if (!present && present.error().code != Errc::invalid) return Outcome::unknown;  // a damaged one is replaced
    const std::string if_absent = present ? fmt::format("[not(nvpair[@name='{}'][@value!=''])]", resource_) : "";
    ran = run_program({"cibadmin", "--modify", "--xpath", path_of_set() + if_absent, "--xml-text", whole}, env_,
                      deadline);
    if (ran && ran->code == 0) return Outcome::done;
    if (ran && ran->code == no_such) return Outcome::refused;
  }
  log_.warning("the first primary record could not be written: {}", ran ? trim(ran->err) : ran.error().what);
  return Outcome::unknown;
}

Result<std::vector<std::string>> ClusterManager::members(Time deadline) const {
  const auto now = ask_members(deadline);
  if (now && std::exchange(members_, *now) != *now && !safeguards_.any()) safeguards_until_ = {};
  return now;
}

Result<std::map<std::string, Report>> ClusterManager::reports(Time deadline) const {
  std::map<std::string, Report> all;
  const auto answer = ask_socket(report_name(), "", deadline);
  const auto reported = answer ? *answer : attributes_.everywhere(report_name(), deadline);
  if (!reported && reported.error().code == Errc::not_found) return all;
  if (!reported) return reported.error();
  for (const auto& [node, text] : *reported)
    if (auto report = parse_report(text)) all[node] = std::move(*report);
  return all;
}

Result<void> ClusterManager::have_probed(const std::string& node, Time deadline) const {
  return agents::probe_again(env_, resource_, node, deadline);
}

Result<void> ClusterManager::forget_failures(const std::string& node, Time deadline) const {
  return agents::clean_up(env_, resource_, node, deadline);
}

Result<bool> ClusterManager::is_changing_settings(Time deadline) const {
  const auto nodes = attributes_.everywhere(settings_request_attribute, deadline);
  if (!nodes && nodes.error().code != Errc::not_found) return nodes.error();
  return nodes && std::ranges::any_of(*nodes, [](const auto& each) { return !each.second.empty(); });
}

Result<std::optional<AdminRequest>> ClusterManager::admin_request(const std::string& node, RequestSlot slot,
                                                                  Time deadline) const {
  const std::string name = request_attribute(resource_, slot);
  if (auto values = ask_socket(name, node, deadline)) return parse_admin_request((*values)[node]);
  const auto text = attributes_.transient(name, node, deadline);
  if (!text && text.error().code != Errc::not_found) return text.error();
  return text ? parse_admin_request(*text) : std::nullopt;
}

Result<void> ClusterManager::store_admin_request(const std::string& node, RequestSlot slot,
                                                 const std::optional<AdminRequest>& request, Time deadline) const {
  const auto stored =
      attributes_.set_private(request_attribute(resource_, slot), request ? to_string(*request) : "", node, deadline);
  const auto event = stored && request && agents::crmd_called(env_) ? event_of(*request) : std::nullopt;
  const std::string name = std::string(wire::request_attribute_prefix) + resource_;
  if (const auto sent = event ? attributes_.set_private(name, to_string(*event), {}, deadline) : Result<void>(); !sent)
    log_.info("cannot report an event: {}", sent.error().what);
  return stored;
}

std::optional<wire::RequestEvent> event_of(const AdminRequest& request) {
  using enum AdminRequest::Stage;
  using Reported = wire::RequestEvent::Stage;
  const bool changes_nothing =
      request.stage == filed || request.stage == waiting || request.stage == syncing || request.stage == checking;
  if (changes_nothing || request.yields() || request.kind == AdminRequest::Kind::restore) return std::nullopt;
  const Reported stage = request.is_open()       ? Reported::running
                         : request.stage == done ? Reported::done
                                                 : Reported::failed;
  return wire::RequestEvent{stage, words(to_string(request)).front(), request.by, request.node,
                            request.stage == done ? "" : request_words(request)};
}

Result<void> ClusterManager::publish(const Report& report, Time deadline) const {
  return attributes_.set_private(report_name(), to_string(report), {}, deadline);
}

Result<void> ClusterManager::withdraw_report(Time deadline) const {
  return attributes_.set_private(report_name(), "", {}, deadline);
}

Result<Safeguards> ClusterManager::safeguards(Time deadline) const {
  if (boot_time() < safeguards_until_) return safeguards_;
  const auto asked = ask_safeguards(deadline);
  if (!asked) return asked;
  safeguards_ = *asked;
  safeguards_until_ = boot_time() + (asked->any() ? guarded_for : unguarded_for);
  return asked;
}

Result<Safeguards> ClusterManager::ask_safeguards(Time deadline) const {
  if (!agents::crmd_called(env_)) {
    for (const char* const name : {"fencing-enabled", "stonith-enabled"}) {  // the name of Pacemaker 3.0.3 wins
      const auto text = attributes_.property(name, {}, deadline);
      if (!text && text.error().code != Errc::not_found) return text.error();
      if (text) return Safeguards{.fencing = parse_bool(*text).value_or(true)};
    }
    return Safeguards{.fencing = true};  // Pacemaker's default
  }
  if (const auto given = value_or(env_, "SYSTOLE_MODE", ""); !given.empty()) return safeguards_of_mode(given);
  const auto ran = run_program({"systole", "status", "--json"}, env_, deadline);
  if (!ran) return ran.error();
  const auto status = nlohmann::json::parse(ran->out, nullptr, false);
  const bool has_mode = status.is_object() && status.contains("mode") && status["mode"].is_string();
  return safeguards_of_mode(has_mode ? status["mode"].get<std::string>() : "");
}

Result<bool> ClusterManager::fenced(const std::string& node, std::int64_t last_seen_s, Time deadline) const {
  const auto guards = safeguards(deadline);
  if (!guards) return guards.error();
  if (!guards->fencing || node.contains('\'')) return false;
  if (agents::crmd_called(env_)) {
    const auto fenced = attributes_.everywhere(fenced_attribute, deadline);
    if (!fenced && fenced.error().code != Errc::not_found) return fenced.error();
    return fenced && fenced->contains(node);
  }
  const Error silent{Errc::not_connected, fmt::format("the cluster did not say whether {} was fenced", node)};
  const auto state = node_state(node, deadline);
  if (!state) return silent;
  if (!is_down(*state)) return false;
  Environment utc = env_;
  utc["TZ"] = "UTC0";
  // Without --verbose Pacemaker 2.1.5 shows the oldest of several successes as the last one.
  const auto history = run_program({"stonith_admin", "--history", node, "--verbose", "--output-as=xml"}, utc, deadline);
  if (!history || history->code != 0) return silent;
  return was_fenced(history->out, last_seen_s);
}

Result<std::string> ClusterManager::node_state(const std::string& node, Time deadline) const {
  const auto state =
      run_program({"cibadmin", "--query", "--no-children", "--xpath", fmt::format("//node_state[@uname='{}']", node)},
                  env_, deadline);
  if (state && (state->code == 0 || state->code == no_such)) return state->out;
  return Error{Errc::not_connected, fmt::format("the cluster did not report the state of {}", node)};
}

Result<void> ClusterManager::hand_over(const Record& record, Time deadline) const {
  if (agents::crmd_called(env_)) return {};
  const auto shutdown = attributes_.transient("shutdown", record.primary, deadline);
  if (!shutdown) return shutdown.error().code == Errc::not_found ? Result<void>() : shutdown.error();
  if (shutdown->empty() || *shutdown == "0") return {};
  return attributes_.set_permanent(handover_attribute(resource_), to_string(record), record.primary, deadline);
}

Result<Manager::Handover> ClusterManager::handover_of(const Record& record, Time deadline) const {
  if (agents::crmd_called(env_) || record.primary.contains('\'')) return Handover::none;
  const auto stored = attributes_.permanent(handover_attribute(resource_), record.primary, deadline);
  if (!stored && stored.error().code != Errc::not_found) return stored.error();
  if (!stored || parse_record(*stored) != record) return Handover::none;
  const auto state = node_state(record.primary, deadline);
  if (!state) return state.error();
  return has_left(*state) ? Handover::stands : Handover::node_is_back;
}

std::int64_t ClusterManager::wall_seconds() const {
  return std::time(nullptr);
}

Result<std::map<std::string, std::string>> ClusterManager::histories(Time deadline) const {
  auto all = attributes_.everywhere(resource_ + "-history", deadline);
  if (!all && all.error().code == Errc::not_found) return std::map<std::string, std::string>{};
  return all;
}

/// The attribute is private: a value in the CIB would make the manager recompute the transition that is running.
Result<void> ClusterManager::publish_history(const History& history, Time deadline) const {
  return attributes_.set_private(resource_ + "-history", to_string(history), {}, deadline);
}

Result<std::string> ClusterManager::mark(Time deadline) const {
  if (!agents::crmd_called(env_)) return std::string{};
  const auto text = attributes_.transient(std::string(mark_attribute_prefix) + resource_, {}, deadline);
  return !text && text.error().code == Errc::not_found ? std::string{} : text;
}

Result<void> ClusterManager::set_mark(const std::string& text, Time deadline) const {
  if (!agents::crmd_called(env_)) return {};
  const std::string name = std::string(mark_attribute_prefix) + resource_;
  if (!run_directory_.empty())
    if (const auto reply = link_until(run_directory_, deadline).ask(wire::ipc::SetAttribute{name, "", text, {}, true});
        reply && reply->exit_code == 0)
      return {};
  return attributes_.set_private(name, text, {}, deadline);
}

Result<int> ClusterManager::preference(const std::string& node, Time deadline) const {
  const auto ran = run_program({"cibadmin", "--query", "--xpath", preference_xpath(resource_, node)}, env_, deadline);
  if (!ran) return ran.error();
  if (ran->code != 0 && ran->code != no_such)
    return Error{Errc::io, fmt::format("cibadmin exited with {}: {}", ran->code, trim(ran->err))};
  return preference_in(ran->out);
}

Result<void> ClusterManager::set_score(std::optional<int> score, Time deadline) const {
  return score ? attributes_.set_promotion(Score{*score}, deadline) : attributes_.delete_promotion(deadline);
}

Result<void> ClusterManager::set_score_of(const std::string& node, int score, Time deadline) const {
  return attributes_.set_transient("master-" + resource_, std::to_string(score), node, deadline);
}

/// The manager adds up the fail counts of all operations. This one belongs to none, so no other result changes it. It
/// expires with the others unless it is removed.
Result<void> ClusterManager::set_banned(const std::string& node, bool banned, Time deadline) const {
  const std::string name = cib::agent_ban_name(resource_);
  if (banned) return attributes_.set_transient(name, "INFINITY", node, deadline);
  const auto deleted = attributes_.delete_transient(name, node, deadline);
  return !deleted && deleted.error().code == Errc::not_found ? Result<void>() : deleted;
}

}  // namespace systole::mysql
