// SPDX-License-Identifier: GPL-2.0-or-later
// The ports Manager, NodeState, Manifest and Host of a simulated process. Manager sends the requests that the tools
// send for agents/mysql/store/cluster_manager.cpp.
#include <fmt/format.h>
#include <algorithm>

#include "agents/mysql/protocol/replica_ranking.hpp"
#include "common/base/names.hpp"
#include "common/base/text.hpp"
#include "tests/sim/database/port_process.hpp"

namespace systole::sim_database {

namespace ipc = wire::ipc;

namespace {

template <class T>
Result<std::map<std::string, T>> parsed(const Result<std::map<std::string, std::string>>& texts,
                                        std::optional<T> (*parse)(std::string_view)) {
  if (!texts) return texts.error();
  std::map<std::string, T> all;
  for (const auto& [node, text] : *texts)
    if (auto value = parse(text)) all[node] = std::move(*value);
  return all;
}

ipc::Request private_attribute(std::string name, std::string value) {
  return ipc::SetAttribute{std::move(name), "", std::move(value), {}, true};
}

const std::string& path_of_record() {
  static const std::string path =
      fmt::format("//crm_config/cluster_property_set[@id='{}']/nvpair[@name='{}']", mysql::record_properties, resource);
  return path;
}

cib::Change change_of_record(const Record& from, const Record& wanted) {
  const std::string element = fmt::format(R"(<nvpair id="{0}-{1}" name="{1}" value="{2}"/>)", mysql::record_properties,
                                          resource, to_string(wanted));
  if (from.exists())
    return {.kind = cib::ChangeKind::replace,
            .xpath = fmt::format("{}[@value='{}']", path_of_record(), to_string(from)),
            .xml = element};
  return {.kind = cib::ChangeKind::create,
          .scope = "crm_config",
          .xml = fmt::format(R"(<cluster_property_set id="{}">{}</cluster_property_set>)", mysql::record_properties,
                             element)};
}

}  // namespace

Result<void> PortProcess::tell(std::string_view name, ipc::Request request, Time deadline) const {
  return call(Port::manager, name, deadline, [&]() -> Result<void> {
    const auto reply = ask(std::move(request), deadline);
    if (!reply) return reply.error();
    return reply->exit_code == 0 ? Result<void>() : Error{Errc::refused, reply->text};
  });
}

Result<std::map<std::string, std::string>> PortProcess::everywhere(std::string_view name, const std::string& attribute,
                                                                   Time deadline) const {
  return call(Port::manager, name, deadline, [&]() -> Result<std::map<std::string, std::string>> {
    auto reply = ask(ipc::QueryAttribute{attribute, "", true}, deadline);
    if (!reply) return reply.error();
    std::map<std::string, std::string> all;
    for (ipc::AttributeValue& each : reply->attributes) all[each.node] = std::move(each.value);
    return all;
  });
}

Result<Record> PortProcess::record(Time deadline) const {
  return call(Port::manager, "record", deadline, [&]() -> Result<Record> {
    const auto reply = ask(ipc::QueryCib{"", path_of_record()}, deadline);
    if (!reply) return reply.error();
    if (reply->exit_code == exit_code::no_such) return Record{};
    return mysql::parse_record(between(reply->text, "value=\"", "\"").value()).value();
  });
}

Outcome PortProcess::replace_record(const Record& from, const Record& wanted, Time deadline) const {
  const auto reply = call(Port::manager, "replace_record", deadline, [&] {
    if (name_ == "helper" && wanted.in_sync.empty() && wanted.primary != here().name)
      world_.count("renounced by the helper");
    world_.say(fmt::format("{}: {} writes the cluster's record: {}", here().name, name_, to_string(wanted)));
    auto answer = ask(ipc::ChangeCib{change_of_record(from, wanted)}, deadline);
    if (answer && answer->exit_code == 0) world_.cluster_.note_stored(n_, wanted);
    return answer;
  });
  if (reply && reply->exit_code == 0) return Outcome::done;
  const bool is_refused = reply && reply->exit_code == (from.exists() ? exit_code::no_such : exit_code::exists);
  world_.count(is_refused ? "write refused"
               : reply    ? fmt::format("unknown write: exit code {}", reply->exit_code)
                          : "unknown write: " + reply.error().what);
  return is_refused ? Outcome::refused : Outcome::unknown;
}

Result<std::vector<std::string>> PortProcess::members(Time deadline) const {
  return call(Port::manager, "members", deadline, [&]() -> Result<std::vector<std::string>> {
    const auto reply = ask(ipc::QueryCluster{}, deadline);
    if (!reply) return reply.error();
    std::vector<std::string> all;
    for (const ipc::NodeInfo& each : reply->cluster.value().nodes)
      if (each.up) all.push_back(each.name);
    return all;
  });
}

Result<mysql::Safeguards> PortProcess::safeguards(Time deadline) const {
  return call(Port::disk, "safeguards", deadline, [&]() -> Result<mysql::Safeguards> {
    if (time() < here().safeguards_unknown_until) return Error{Errc::timeout, "the manager does not answer"};
    return mysql::Safeguards{world_.plan_.mode == Mode::majority, world_.plan_.mode == Mode::fencing};
  });
}

Result<bool> PortProcess::fenced(const std::string& node, std::int64_t, Time deadline) const {
  if (world_.plan_.mode != Mode::fencing) return false;
  const auto all = everywhere("fenced", std::string(fenced_attribute), deadline);
  return all ? Result<bool>(all->contains(node)) : all.error();
}

Result<std::map<std::string, Report>> PortProcess::reports(Time deadline) const {
  return parsed(everywhere("reports", mysql::report_attribute(resource), deadline), mysql::parse_report);
}

Result<std::map<std::string, std::string>> PortProcess::histories(Time deadline) const {
  return everywhere("histories", "db-history", deadline);
}

Result<void> PortProcess::publish(const Report& report, Time deadline) const {
  return tell("publish", private_attribute(mysql::report_attribute(resource), to_string(report)), deadline);
}

Result<void> PortProcess::withdraw_report(Time deadline) const {
  return tell("withdraw_report", private_attribute(mysql::report_attribute(resource), ""), deadline);
}

Result<void> PortProcess::publish_history(const mysql::History& history, Time deadline) const {
  return tell("publish_history", private_attribute("db-history", to_string(history)), deadline);
}

Result<std::string> PortProcess::mark(Time deadline) const {
  auto all = everywhere("mark", std::string(mark_attribute_prefix) + resource, deadline);
  return all ? Result<std::string>((*all)[here().name]) : all.error();
}

Result<void> PortProcess::set_mark(const std::string& text, Time deadline) const {
  return tell("set_mark", private_attribute(std::string(mark_attribute_prefix) + resource, text), deadline);
}

Result<int> PortProcess::preference(const std::string& node, Time deadline) const {
  return call(Port::manager, "preference", deadline, [&]() -> Result<int> {
    const auto reply = ask(ipc::QueryCib{"", mysql::preference_xpath(resource, node)}, deadline);
    return reply ? Result<int>(mysql::preference_in(reply->text)) : reply.error();
  });
}

Result<void> PortProcess::set_score(std::optional<int> score, Time deadline) const {
  const auto text = score ? std::optional(std::to_string(*score)) : std::nullopt;
  world_.say(fmt::format("{}: {} sets the score {}", here().name, name_, text.value_or("none")));
  return tell("set_score", ipc::SetAttribute{score_attribute, "", text, {}}, deadline);
}

Result<void> PortProcess::set_score_of(const std::string& node, int score, Time deadline) const {
  return tell("set_score_of", ipc::SetAttribute{score_attribute, node, std::to_string(score), {}}, deadline);
}

Result<void> PortProcess::set_banned(const std::string& node, bool banned, Time deadline) const {
  const auto count = banned ? std::optional("INFINITY") : std::nullopt;
  return tell("set_banned", ipc::SetAttribute{"fail-count-db#takeover_0", node, count, {}}, deadline);
}

Result<void> PortProcess::have_probed(const std::string& node, Time deadline) const {
  const std::string history = fmt::format("//node_state[@uname='{}']//lrm_resource[@id='{}']", node, resource);
  return tell("have_probed", ipc::ChangeCib{{.kind = cib::ChangeKind::erase, .xpath = history}}, deadline);
}

Result<void> PortProcess::forget_failures(const std::string& node, Time deadline) const {
  return tell("forget_failures", ipc::Cleanup{resource, node}, deadline);
}

Result<std::optional<mysql::AdminRequest>> PortProcess::admin_request(const std::string& node, mysql::RequestSlot slot,
                                                                      Time deadline) const {
  auto all = everywhere("admin_request", mysql::request_attribute(resource, slot), deadline);
  if (!all) return all.error();
  return mysql::parse_admin_request((*all)[node]);
}

Result<void> PortProcess::store_admin_request(const std::string& node, mysql::RequestSlot slot,
                                              const std::optional<mysql::AdminRequest>& request, Time deadline) const {
  if (request) world_.check_restarts(*request);
  return tell(
      "store_admin_request",
      ipc::SetAttribute{mysql::request_attribute(resource, slot), node, request ? to_string(*request) : "", {}, true},
      deadline);
}

std::optional<std::string> PortProcess::poll_check(const mysql::AdminRequest&) {
  if (world_.dice_.chance(1, 2)) return std::nullopt;
  return world_.storming_ && !world_.is_aiming_ && world_.dice_.chance(1, 8) ? "a transaction is too long" : "";
}

Result<void> PortProcess::start_upgrade(const std::string& by) {
  return perform(Port::host, "start_upgrade", never, [&] { world_.start_upgrade(n_, by); });
}

Result<void> PortProcess::clear_moves(Time deadline) {
  if (!world_.cluster_.has_constraint(move_constraint)) return {};
  return tell("clear_moves", ipc::ChangeCib{{.kind = cib::ChangeKind::erase, .xpath = "//rsc_location"}}, deadline);
}

Result<void> PortProcess::confirm(const Record& record, const std::string&) {
  return perform(Port::disk, "confirm", never, [&] { here().operator_confirmed = record; });
}

Result<Record> PortProcess::read() const {
  return call(Port::disk, "read", never, [&] { return Result<Record>(here().own); });
}

Result<void> PortProcess::keep(const Record& record) const {
  in_call_ = true;
  sleep(world_.ms(0, 2 + to_ms(here().disk)));
  return perform(Port::disk, "keep", never, [&] {
    if (is_newer(record, here().own)) here().own = record;
  });
}

Result<mysql::NodeState::SeenMembers> PortProcess::seen_members() const {
  return call(Port::disk, "seen_members", never, [&] { return Result<SeenMembers>(here().members_seen); });
}

void PortProcess::keep_members(const SeenMembers& all) const {
  [[maybe_unused]] const auto kept = perform(Port::disk, "keep_members", never, [&] { here().members_seen = all; });
}

Result<mysql::Repairs> PortProcess::repairs() const {
  return call(Port::disk, "repairs", never, [&] { return Result<mysql::Repairs>(here().repairs); });
}

Result<void> PortProcess::change_repairs(const std::function<void(mysql::Repairs&)>& change) const {
  return perform(Port::disk, "change_repairs", never, [&] { change(here().repairs); });
}

Result<std::string> PortProcess::give_identity() const {
  return call(Port::disk, "give_identity", never, [&] { return Result<std::string>(identity()); });
}

Result<std::string> PortProcess::why_incomplete() const {
  return call(Port::disk, "why_incomplete", never, [&] { return Result<std::string>(database().why_incomplete); });
}

Result<void> PortProcess::mark_incomplete(const std::string& why) const {
  return perform(Port::disk, "mark_incomplete", never, [&] {
    if (database().why_incomplete.empty()) database().why_incomplete = why;
  });
}

Result<void> PortProcess::mark_complete() const {
  return perform(Port::disk, "mark_complete", never, [&] {
    database().why_incomplete.clear();
    database().must_follow = false;
  });
}

Result<void> PortProcess::require_following() const {
  return perform(Port::disk, "require_following", never, [&] {
    database().must_follow = true;
    database().target.reset();
  });
}

void PortProcess::note_reached(const mysql::History& position) const {
  if (database().target && contains(position.list, *database().target)) database().must_follow = false;
}

bool PortProcess::pause(Duration span, Time deadline) {
  const Time until = std::min(time() + span, deadline);
  if (until > time()) sleep(until - time());
  return until < deadline;
}

void PortProcess::say(mysql::Say::Level, const std::string& text) {
  if (world_.is_traced_) world_.say(fmt::format("{}: {}: {}", here().name, name_, text));
}

void PortProcess::start_helper() {
  [[maybe_unused]] const auto started = perform(Port::host, "start_helper", never, [&] { world_.start_helper(n_); });
}

Result<mysql::Lock> PortProcess::try_lock() {
  return call(Port::disk, "try_lock", never, [&]() -> Result<Lock> {
    if (!here().lock.expired()) {
      world_.count("the lock is taken");
      return Error{mysql::errc::locked, "another process is changing this server"};
    }
    const auto holder = std::make_shared<int>();
    here().lock = holder;
    return Lock(holder);
  });
}

Result<mysql::JobStatus> PortProcess::job_status(mysql::Job job) {
  using enum mysql::JobStatus::Kind;
  if (job == mysql::Job::upgrade && here().upgrade_pid != 0) return mysql::JobStatus{runs, here().upgrade_pid};
  if (!here().repair || here().repair->name() != spec_of(job).name) return mysql::JobStatus{};
  return mysql::JobStatus{.kind = here().repair->is_frozen() ? frozen : runs, .pid = here().repair_pid};
}

Result<void> PortProcess::kill_jobs(const std::vector<mysql::Job>& jobs) {
  return perform(Port::host, "kill_jobs", never, [&] {
    if (std::ranges::count(jobs, mysql::Job::helper) > 0) world_.kill_helper(n_);
    if (std::ranges::count(jobs, mysql::Job::upgrade) > 0) here().upgrade_pid = 0;
    const auto is_repair = [&](mysql::Job job) { return here().repair && here().repair->name() == spec_of(job).name; };
    if (std::ranges::none_of(jobs, is_repair)) return;
    world_.count("repair ended by " + name_);
    here().repair.reset();
  });
}

}  // namespace systole::sim_database
