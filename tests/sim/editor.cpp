// SPDX-License-Identifier: GPL-2.0-or-later
// The editor and the checks of its work: the cluster comes to rest; then only configured resources run, with their
// configured definition; and what could not be stopped is reported and can be cleaned up.
#include "tests/sim/editor.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "cib/xml/cib_xml.hpp"
#include "tests/sim/world.hpp"

namespace systole::sim {

// ---- the edits

std::string Editor::edit() {
  Resource& one = any();
  const bool is_db = one.id == "db";  // only db may be cloned; the others must run on one node at a time
  switch (dice_.below(12)) {
    case 0:
    case 1:
      ++one.state;
      return "state changed";
    case 2:
      ++one.look;
      return "parameter changed";
    case 3:
      one.exists = !one.exists;
      return one.exists ? "created again" : "deleted";
    case 4:
      one.type = one.type == "other" ? (is_db ? "stateful" : "plain") : "other";
      return "another agent";
    case 5:
      one.type = one.type == "missing" ? (is_db ? "stateful" : "plain") : "missing";
      return one.type == "missing" ? "an agent that is not installed" : "a corrected agent";
    case 6:
      if (!is_db) {
        one.grouped = !one.grouped;
        return one.grouped ? "into the group" : "out of the group";
      }
      one.cloned = !one.cloned;
      return one.cloned ? "into a clone" : "out of its clone";
    case 7:
      if (!is_db) return ++one.state, "state changed";
      one.promotable = !one.promotable;
      return one.promotable ? "promotable" : "not promotable";
    case 8:
      one.target_role =
          one.target_role.empty() ? (is_db && one.promotable && dice_.chance(2, 3) ? "Unpromoted" : "Stopped") : "";
      if (dice_.chance(1, 3)) ++one.state;
      return one.target_role.empty() ? "target-role removed" : "target-role " + one.target_role;
    case 9:
      ++one.timeout;
      return "parameter of the start alone";
    case 10:
      ++one.depth;
      one.interval_ms = one.interval_ms == 1000 ? 1300 : 1000;
      return "monitor changed";
    default:
      one.managed = !one.managed;
      return one.managed ? "managed" : "not managed";
  }
}

void Editor::finish() {
  for (Resource& each : resources_) each.managed = true;
}

std::string Editor::text_of(const Resource& each) {
  const auto pair = [&](const char* name, const auto& value) {
    return fmt::format(R"(<nvpair id="{0}-{1}" name="{1}" value="{2}"/>)", each.id, name, value);
  };
  const auto monitor = [&](const char* role, unsigned longer) {
    return fmt::format(
        R"(<op id="{0}-mon{2}" name="monitor" interval="{1}ms" timeout="5s"{3}><instance_attributes id="{0}-mon{2}-p">)"
        R"(<nvpair id="{0}-mon{2}-depth" name="depth" value="{4}"/></instance_attributes></op>)",
        each.id, each.interval_ms + longer, longer, role, each.depth);
  };
  std::string text =
      fmt::format(R"(<primitive id="{0}" class="ocf" provider="sim" type="{1}"><meta_attributes id="{0}-meta">)",
                  each.id, each.type);
  if (!each.managed) text += pair("is-managed", "false");
  if (!each.target_role.empty() && (each.target_role != "Unpromoted" || (each.cloned && each.promotable)))
    text += pair("target-role", each.target_role);
  text += fmt::format(R"(</meta_attributes><instance_attributes id="{}-par">)", each.id) + pair("state", each.state) +
          pair("look", each.look) + "</instance_attributes><operations>";
  text += each.cloned && each.promotable ? monitor(R"( role="Promoted")", 0) + monitor(R"( role="Unpromoted")", 100)
                                         : monitor("", 0);
  if (each.timeout > 0)
    text += fmt::format(
                R"(<op id="{0}-start" name="start" interval="0" timeout="5s"><instance_attributes id="{0}-start-p">)",
                each.id) +
            pair("patience", each.timeout) + "</instance_attributes></op>";
  return text + "</operations></primitive>";
}

std::string Editor::resources() const {
  std::string group, others;
  for (const Resource& each : resources_) {
    if (!each.exists) continue;
    if (each.grouped) {
      group += text_of(each);
    } else if (each.cloned) {
      others += fmt::format(
          R"(<clone id="{0}-clone"><meta_attributes id="{0}-clone-meta"><nvpair id="{0}-promotable" name="promotable" )"
          R"(value="{1}"/><nvpair id="{0}-notify" name="notify" value="true"/></meta_attributes>{2}</clone>)",
          each.id, each.promotable, text_of(each));
    } else {
      others += text_of(each);
    }
  }
  if (!group.empty()) group = fmt::format(R"(<group id="grp">{}</group>)", group);
  return fmt::format("<resources>{}{}</resources>", group, others);
}

std::string Editor::constraints() const {
  const Resource &vip = resources_.front(), &db = resources_.back();
  if (!vip.exists || vip.grouped || !db.exists || !db.cloned || !db.promotable) return "<constraints/>";
  return R"(<constraints><rsc_colocation id="vip-with-db" score="INFINITY" rsc="vip" with-rsc="db-clone" )"
         R"(with-rsc-role="Promoted"/><rsc_order id="db-then-vip" kind="Mandatory" first="db-clone" )"
         R"(first-action="promote" then="vip" then-action="start"/></constraints>)";
}

// ---- the simulated administrator and the checks

void World::edit() {
  if (!storming_) return;
  at(now_ + some(plan_.deadtime / 10, plan_.deadtime), [this] { edit(); });
  Node& node = any_node();
  if (dice_.chance(1, 8)) {
    count("edit: cleanup");
    return feed(node, ToolAsks{wire::ipc::Cleanup{dice_.chance(1, 2) ? "" : editor_->any_id(), ""}});
  }
  std::string what = editor_->edit();
  count("edit: " + what);
  while (dice_.chance(1, 3)) what += ", " + editor_->edit();  // several changes in one edit
  notify(fmt::format("resources are edited at node {}: {}", node.id.value, what));
  feed(node, Edit{editor_->resources(), editor_->constraints()});
}

/// After the faults, monitors no longer fail. Otherwise, the cluster would never come to rest.
bool World::agent_fails(const std::string& action) {
  if (!editor_ || !editor_->agents_fail || action == "notify" || (action == "monitor" && !storming_)) return false;
  return dice_.chance(1, action == "monitor" ? 25 : 10);
}

std::string World::definition_of(const executor::RunAgent& run) {
  const auto parameter = [&](const char* name) {
    const auto found = run.environment.find(std::string("OCF_RESKEY_") + name);
    return found == run.environment.end() ? "" : found->second;
  };
  return fmt::format("{} {}/{}", run.type, parameter("state"), parameter("look"));
}

/// Reports whether the agent would find the resource in its present state: it does not recognize one that was started
/// by another agent or with another `state`.
bool World::finds(const Node& node, const std::string& resource, const std::string& definition) const {
  const auto state = node.active.find(resource);
  const auto as = node.started_as.find(resource);
  if (state == node.active.end() || state->second == 0 || as == node.started_as.end()) return true;
  return as->second.substr(0, as->second.find('/')) == definition.substr(0, definition.find('/'));
}

namespace {

struct Wanted {
  std::string definition;
  bool nowhere = false, everywhere = false, promoted = false;
};

std::string value_of(const std::vector<cib::AttributeSet>& sets, const char* name) {
  return cib::value_of(sets, name).value_or("");
}

Wanted wanted_of(const cib::Primitive& each) {
  return {.definition =
              fmt::format("{} {}/{}", each.type, value_of(each.instance, "state"), value_of(each.instance, "look")),
          .nowhere = each.type == "missing" || value_of(each.meta, "target-role") == "Stopped"};
}

std::map<std::string, Wanted> all_wanted(const cib::Configuration& configuration) {
  std::map<std::string, Wanted> wanted;
  for (const cib::Resource& resource : configuration.resources) {
    if (const auto* one = std::get_if<cib::Primitive>(&resource)) wanted[one->id.value] = wanted_of(*one);
    if (const auto* group = std::get_if<cib::Group>(&resource)) {
      bool held_up = false;  // by an earlier member
      for (const cib::Primitive& member : group->members) {
        Wanted& each = wanted[member.id.value] = wanted_of(member);
        held_up = each.nowhere = each.nowhere || held_up;
      }
    }
    if (const auto* clone = std::get_if<cib::Clone>(&resource)) {
      const auto& one = std::get<cib::Primitive>(clone->child);
      Wanted& each = wanted[one.id.value] = wanted_of(one);
      each.everywhere = true;
      each.promoted = cib::is_promotable(*clone) && value_of(one.meta, "target-role") != "Unpromoted";
    }
  }
  for (const cib::Colocation& each : configuration.colocations)
    if (const Wanted& db = wanted["db"]; !db.promoted || db.nowhere) wanted[each.resource.value].nowhere = true;
  return wanted;
}

}  // namespace

std::string World::not_as_configured() const {
  const auto leader =
      std::ranges::find_if(nodes_, [](const Node& each) { return each.machine && each.machine->membership().leads(); });
  if (leader == nodes_.end()) return "there is no leader";
  const auto configuration = cib::parse_configuration(leader->machine->sync().head().document);
  if (!configuration) return "the configuration cannot be read: " + configuration.error().what;
  const auto wanted = all_wanted(*configuration);
  std::map<std::string, std::size_t> active, promoted;
  for (const Node& node : nodes_)
    for (const auto& [resource, state] : node.active) {
      if (state == 0) continue;
      const auto found = wanted.find(resource);
      if (found == wanted.end())
        return fmt::format("{} runs on node {} and is not configured", resource, node.id.value);
      if (node.started_as.at(resource) != found->second.definition)
        return fmt::format("{} runs on node {} as '{}' and is configured as '{}'", resource, node.id.value,
                           node.started_as.at(resource), found->second.definition);
      ++active[resource];
      if (state == 2) ++promoted[resource];
    }
  const std::size_t all = in_service() - (plan_.witness ? 1 : 0);
  for (const auto& [id, each] : wanted) {
    const std::size_t expected = each.nowhere ? 0 : each.everywhere ? all : 1;
    const std::size_t expected_promoted = each.promoted && !each.nowhere ? 1 : 0;
    if (active[id] != expected || promoted[id] != expected_promoted)
      return fmt::format("{} runs on {} nodes and is promoted on {}, where {} and {} are configured", id, active[id],
                         promoted[id], expected, expected_promoted);
  }
  return "";
}

/// An unmanaged resource, or one that could not be stopped, keeps running when its node leaves. All nodes'
/// configurations count, because this node may not have the newest one yet.
bool World::may_stay(const Node& node, const std::string& resource) const {
  const auto unmanaged = [&](const Node& each) {
    const auto configuration = cib::parse_configuration(each.disk.document.document);
    if (!configuration) return false;
    const auto all = cib::primitives_of(*configuration);
    const auto found = std::ranges::find(all, ResourceId{resource}, &cib::Primitive::id);
    return found != all.end() && value_of((*found)->meta, "is-managed") == "false";
  };
  return editor_ && (node.unstoppable.contains(resource) || std::ranges::any_of(nodes_, unmanaged));
}

/// Applies the last edits. Then the cluster must come to rest whatever has failed, and a cleanup repairs the rest.
void World::finish_edits() {
  editor_->finish();
  const auto leader = [this]() -> Node* {
    for (Node& node : nodes_)
      if (node.machine && node.machine->membership().leads() && node.machine->sync().ready()) return &node;
    return nullptr;
  };
  const Time timeout = now_ + plan_.deadtime * 8 + plan_.extra_time;
  run_until(now_ + 5s);  // an earlier edit may wait for a leader until then
  while (!judge_.verdict() && leader() == nullptr && now_ < timeout) run_until(now_ + plan_.keepalive);
  for (int i = 0; i < 3; ++i) {
    if (Node* node = leader()) feed(*node, Edit{editor_->resources(), editor_->constraints()});
    run_until(now_ + plan_.deadtime + 1s);
  }
  const Time bound = now_ + plan_.deadtime * 8 + plan_.extra_time;
  while (!judge_.verdict() && !at_rest() && now_ < bound) run_until(now_ + plan_.keepalive / 4);
  if (judge_.verdict()) return;
  if (!at_rest()) return judge_.broken("the edited cluster does not come to rest: " + why_not_settled());
  const std::string difference = not_as_configured();
  count(difference.empty() ? "edits: all as configured without a cleanup"
                           : "edits: something failed and waits for a cleanup");
  notify("--- at rest, " + (difference.empty() ? "as configured" : difference));
  editor_->agents_fail = false;
  Node* node = leader();
  if (node == nullptr) return judge_.broken("the edited cluster has no leader");
  // A resource that still runs but should not, or with an old definition, could not be stopped or waits for another
  // member of its group. The leader must report that.
  const std::string problems = node->machine->problems({local(*node), 1'000'000});
  if (difference.find(" runs on node ") != std::string::npos && problems.find(" is blocked") == std::string::npos)
    return judge_.broken(fmt::format("{}, and nothing says so but '{}'", difference, problems));
  feed(*node, ToolAsks{wire::ipc::Cleanup{}});
}

}  // namespace systole::sim
