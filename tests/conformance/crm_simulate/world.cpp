// SPDX-License-Identifier: GPL-2.0-or-later
// Simulates actions. Each pass executes those whose predecessors are complete, even if they were completed in the same
// pass.
#include "tests/conformance/crm_simulate/world.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "cib/xml/cib_xml.hpp"
#include "common/base/text.hpp"
#include "common/base/time.hpp"
#include "crmd/fencer/devices.hpp"
#include "crmd/scheduler/outcome.hpp"

namespace systole::tools {

using namespace health;
namespace {

using scheduler::Action;
using scheduler::ActionKind;
using scheduler::Transition;

std::string header_value(std::string_view cib, std::string_view name) {
  const std::size_t begin = cib.find("<cib"), end = cib.find('>', begin);
  if (begin == std::string_view::npos || end == std::string_view::npos) return {};
  return between(cib.substr(begin, end - begin), fmt::format(" {}=\"", name), "\"").value_or("");
}

/// Returns the user's result for this action; nullptr if there is none.
const ImaginedResult* named_in(const std::vector<ImaginedResult>& failing, const Action& action,
                               const std::string& shown) {
  const auto meant = [&](const ImaginedResult& each) {
    return (each.resource == action.resource || each.resource.value == shown) && each.operation == action.operation &&
           each.interval == action.interval && each.node == action.node;
  };
  const auto found = std::ranges::find_if(failing, meant);
  return found == failing.end() ? nullptr : &*found;
}

}  // namespace

Result<World> World::of(std::string text, std::int64_t now_s) {
  World world;
  world.source_ = std::move(text);
  const std::string_view cib = world.source_;
  auto whole = cib::parse_whole(cib);
  if (!whole) return whole.error();
  world.as_pacemaker_ = !cib::is_decision_of_crmd(cib);
  world.configuration_ = std::move(whole->configuration);
  world.status_ = std::move(whole->status);
  world.order_ = std::move(whole->order);
  world.quorate_ = whole->header.have_quorum;
  world.panics_ = parse_int<int>(header_value(cib, "no-quorum-panic")).value_or(0) != 0;
  world.unchecked_ = header_value(cib, "validate-with") == "none";
  for (const cib::Node& node : world.configuration_.nodes)
    if (node.id == whole->header.dc_uuid) world.dc_ = node.uname;
  world.said_time_ = whole->header.decided_at_s;
  world.now_s_ = world.said_time_.value_or(now_s);
  world.read_history();
  return world;
}

void World::read_history() {
  for (const auto& [name, node] : status_.nodes)
    for (const auto& [id, history] : node.history)
      for (const auto& [key, entry] : history.entries) call_id_ = std::max(call_id_, entry.call_id);
  learn_names();
}

/// Without fencing, the histories of offline nodes do not count.
void World::learn_names() {
  const bool fences = fencer::is_enabled(configuration_);
  known_.clear();
  for (const auto& [name, node] : status_.nodes)
    for (const auto& [id, history] : node.history)
      if (fences || (node.member && node.online)) known_.insert(id.value);
}

scheduler::View World::view() const {
  return {.configuration = &configuration_,
          .status = &status_,
          .quorate = quorate_,
          .dc = dc_,
          .epoch_s = now_s_,
          .can = as_pacemaker_ ? scheduler::Capabilities::of_pacemaker() : scheduler::Capabilities{},
          .order = order_,
          .had_quorum = quorate_ || panics_,
          .utc_offset_s = utc_offset(now_s_)};
}

/// Adds the number of the instance, unless there is a history without it.
std::string World::shown_name(const Action& action) const {
  if (action.instance < 0) return action.resource.value;
  const std::string& id = action.resource.value;
  const bool numbered = without_number(id) != id;
  return numbered || known_.contains(id) ? id : fmt::format("{}:{}", id, action.instance);
}

std::string World::line_of(const Action& action) const {
  if (action.kind == ActionKind::pseudo) return fmt::format("  * Pseudo action:   {}", action.operation);
  if (action.kind == ActionKind::fence) return fmt::format("  * Fencing {} ({})", action.node.value, action.operation);
  if (action.kind == ActionKind::shutdown)
    return fmt::format("  * Cluster action:  {} on {}", action.operation, action.node.value);
  const std::string resource = shown_name(action);
  if (action.kind == ActionKind::forget && !status_.nodes.at(action.node).online)
    return fmt::format("  * Cluster action:  lrm_delete for {} on {}", action.resource.value, action.node.value);
  if (action.kind == ActionKind::forget)
    return fmt::format("  * Resource action: {:<15} delete on {}", action.resource.value, action.node.value);
  if (action.kind == ActionKind::clear_failure)
    return fmt::format("  * Cluster action:  clear_failcount for {} on {}",
                       action.instance < 0 ? action.resource.value : without_number(action.resource.value),
                       action.node.value);
  if (action.kind == ActionKind::cancel)
    return fmt::format("  * Resource action: {:<15} cancel={} on {}", resource, to_ms(action.interval),
                       action.node.value);
  const std::string every = action.interval == Duration{} ? "" : fmt::format("={}", to_ms(action.interval));
  return fmt::format("  * Resource action: {:<15} {}{} on {}", resource, action.operation, every, action.node.value);
}

/// Returns whether the original CIB has two histories of this resource on its node.
bool World::stands_twice(const Action& action) const {
  const auto found = std::ranges::find(order_, action.node, &cib::HistoryOrder::node);
  return found != order_.end() && std::ranges::find(found->repeated, action.resource) != found->repeated.end();
}

/// Returns whether it failed.
bool World::do_action(const Action& action, const std::vector<ImaginedResult>& failing,
                      std::vector<std::string>& lines) {
  lines.push_back(line_of(action));
  // Like Pacemaker's tool, ignore actions that only change the cluster's own data.
  if (as_pacemaker_ && (action.kind == ActionKind::clear_failure || action.kind == ActionKind::forget)) return false;
  const bool call = action.kind == ActionKind::operation;
  const ImaginedResult* imagined = call ? named_in(failing, action, shown_name(action)) : nullptr;
  ++call_id_;
  if (imagined == nullptr) {
    // If the history exists twice, Pacemaker's tool cannot record a stop, and the resource stays active.
    if (as_pacemaker_ && action.operation == "stop" && stands_twice(action)) return false;
    scheduler::succeed(status_, action, call_id_, now_s_);
  } else {
    const cib::NodeState& state = status_.nodes[action.node];
    const cib::Pairs before = state.transient;
    scheduler::fail(status_, action, imagined->rc, call_id_, now_s_);
    lines.push_back(fmt::format("Pretending action {} failed with rc={}", action.id + 1, imagined->rc));
    report_attributes(before, state, lines);
  }
  if (call) mention(action.node, action.resource);
  return imagined != nullptr;
}

std::vector<std::string> World::play(const Transition& transition, const std::vector<ImaginedResult>& failing) {
  std::vector<std::string> lines;
  std::vector<bool> done(transition.actions.size());
  const auto all_done = [&](const std::vector<int>& ids) {
    return std::ranges::all_of(ids, [&](int id) { return done[std::size_t(id)]; });
  };
  // After a failure, only pseudo actions of clones are executed, as in Pacemaker's tool.
  const auto comes = [&](const Action& action) {
    if (action.kind != ActionKind::pseudo || !all_done(action.after) || !all_done(action.after_any)) return false;
    const cib::Resource* top = cib::find_top(configuration_, action.resource);
    return top != nullptr && std::holds_alternative<cib::Clone>(*top);
  };
  bool failed = false;
  std::vector<const Action*> listed;
  for (const Action& action : transition.actions) listed.push_back(&action);
  std::ranges::sort(listed, {}, &Action::rank);
  for (const Action* action : in_execution_order(listed)) {
    if (failed && !comes(*action)) continue;
    done[std::size_t(action->id)] = true;
    failed = do_action(*action, failing, lines) || failed;
  }
  return lines;
}

}  // namespace systole::tools
