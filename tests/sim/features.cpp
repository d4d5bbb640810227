// SPDX-License-Identifier: GPL-2.0-or-later
// Beside the usual resources, "guest" migrates and "web" needs a ticket. Whatever fails, the guest never runs twice,
// and a ticket that was revoked on all nodes does not come back. Without faults, the guest moves without a restart,
// and it waits for a node that shuts down.
#include "tests/sim/features.hpp"

#include <fmt/format.h>

#include <map>
#include <utility>

#include "common/base/text.hpp"

namespace systole::sim {
namespace {

class FeaturesWorld final : private World {
 public:
  using World::World;

  Report use_features() {
    const CountCovers counting(report_.rare);
    notify(plan_.text());
    storming_ = plan_.devices_may_lie = false;
    for (Node& node : nodes_) start(node);
    using Step = void (FeaturesWorld::*)();
    for (const Step stage : {&FeaturesWorld::configure, &FeaturesWorld::migrate, &FeaturesWorld::shut_down_host,
                             &FeaturesWorld::endure_faults, &FeaturesWorld::check_ticket}) {
      rest();
      if (!judge_.verdict()) (this->*stage)();
    }
    report_.verdict = judge_.verdict();
    report_.at = now_;
    return report_;
  }

 private:
  void rest() {
    run_until(now_ + 1s);
    wait_for_rest();
  }
  Node& any_host() {
    Node& node = any_node();
    return node.id == plan_.witness ? any_host() : node;
  }

  // ---- the administrator's commands

  void change(const char* scope, const std::string& xml, std::uint64_t client = 0) {
    notify("the administrator sets " + xml);
    const cib::Change wanted{.scope = scope, .xml = fmt::format("<{0}>{1}</{0}>", scope, xml), .allow_create = true};
    feed(any_host(), ToolAsks{wire::ipc::ChangeCib{wanted}, client});
  }
  void move_to(const Node& node) {
    change("constraints",
           fmt::format(R"(<rsc_location id="move" rsc="guest" node="node{}" score="9"/>)", node.id.value));
  }
  void set_ticket(bool is_granted) {
    change("status", fmt::format(R"(<tickets><ticket_state id="site" granted="{}"/></tickets>)", is_granted),
           is_granted ? 0 : 1);
  }
  /// Tickets are not stored, so only a revocation that has reached all nodes is final.
  void answer_tool(ToolAnswer& answer) override {
    if (answer.reply.exit_code != 0 || !one_leads()) return;
    at(now_ + 3 * plan_.lost_after(), [this, term = nodes_.front().machine->membership().term()] {
      is_revoked_ = is_revoked_ || (one_leads() && nodes_.front().machine->membership().term() == term);
    });
  }

  // ---- the stages

  void configure() {
    change("resources",
           R"(<primitive id="web" class="ocf" provider="sim" type="plain"/>)"
           R"(<primitive id="guest" class="ocf" provider="sim" type="plain"><meta_attributes id="guest-meta">)"
           R"(<nvpair id="guest-moves" name="allow-migrate" value="true"/></meta_attributes><operations>)"
           R"(<op id="guest-mon" name="monitor" interval="1s" timeout="5s"/></operations></primitive>)");
    plan_.resources.push_back({"guest"});
    rest();
    change("constraints", R"(<rsc_ticket id="needs" rsc="web" ticket="site" loss-policy="stop"/>)");
    change("crm_config", R"(<cluster_property_set id="locks"><nvpair id="lock" name="shutdown-lock" value="true"/>)"
                         R"(</cluster_property_set>)");
    rest();
    if (owner_of("web", 1) != nullptr) judge_.broken("web runs without its ticket");
    set_ticket(true);
    rest();
    if (owner_of("web", 1) == nullptr) judge_.broken("web does not run although it has its ticket");
  }

  void migrate() {
    const Node& target = any_host();
    starts_ = 0;
    move_to(target);
    rest();
    if (starts_ > 0 || owner_of("guest", 1) != &target) judge_.broken("the guest has not moved by a migration");
  }

  /// The lock must also outlast the daemon of another member, if enough are left that know of it.
  void shut_down_host() {
    Node& host = *owner_of("guest", 1);
    notify(fmt::format("node {} is asked to leave", host.id.value));
    feed(host, Leave{});
    host.in_service = false;
    if (!run_until(plan_.extra_time, [&] { return !host.machine; })) return judge_.broken("the host does not leave");
    run_until(now_ + 3 * plan_.lost_after());
    if (nodes_.size() > 3) feed(any_node(), Reexec{});
    run_until(now_ + 3 * plan_.lost_after());
    if (owner_of("guest", 1) != nullptr) judge_.broken("a locked resource has moved: " + where_resources_are());
    host.in_service = true;
    start(host);
  }

  void endure_faults() {
    storming_ = true;
    const Time calm = now_ + plan_.deadtime * 20;
    const Time revoke_at = now_ + some({}, calm - now_);
    while (now_ < calm && !judge_.verdict()) {
      move_to(any_host());
      if (now_ >= revoke_at && !is_revoked_) set_ticket(false);
      run_until(now_ + some({}, 50ms));
      misfortune();
      run_until(now_ + some({}, plan_.deadtime * 3));
    }
    end_faults();
    run_until(now_ + 15s);  // slow disks and devices
  }

  void check_ticket() {
    if (!is_revoked_) return;
    count("ticket: revoked during faults");
    if (owner_of("web", 1) != nullptr) judge_.broken("web runs although its ticket was revoked");
  }

  // ---- the guest's agent

  void run_agent(Node& node, const executor::RunAgent& run) override {
    if (run.resource == "guest" && run.action == "start") ++starts_;
    if (run.action == "migrate_to") {
      const std::string& name = run.environment.at("OCF_RESKEY_CRM_meta_migrate_target");
      Node& target = nodes_.at(parse_int<std::size_t>(name.substr(4)).value() - 1);
      targets_[node.id] = {&target, target.power};
    }
    World::run_agent(node, run);
  }

  /// As with libvirt, migrate_to moves the guest, even if the target's daemon does not run, and migrate_from checks it.
  int act(Node& node, const std::string& resource, const Agent& agent) override {
    if (agent.action == "migrate_from") return node.active[resource] == 1 ? 0 : 1;
    if (agent.action != "migrate_to") return World::act(node, resource, agent);
    const auto [target, power] = targets_.at(node.id);
    const bool works = node.active[resource] == 1 && target->power == power && target->clock != Time{};
    if (works) {
      node.active[resource] = 0;
      World::act(*target, resource, {"start", 0, agent.definition});
    }
    const bool succeeds = works && !(storming_ && dice_.chance(1, 6));
    count(succeeds ? "migration: succeeded" : works ? "migration: failed after the move" : "migration: failed");
    return succeeds ? 0 : 1;
  }

  std::map<NodeId, std::pair<Node*, std::uint64_t>> targets_;  // by source, with the target's boot
  int starts_ = 0;                                             // of the guest
  bool is_revoked_ = false;                                    // on all nodes
};

}  // namespace

Report run_with_features(const Plan& plan, Factory factory, std::function<void(const std::string&)> trace) {
  return FeaturesWorld(plan, std::move(factory), std::move(trace)).use_features();
}

}  // namespace systole::sim
