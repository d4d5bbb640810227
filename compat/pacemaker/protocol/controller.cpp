// SPDX-License-Identifier: GPL-2.0-or-later
// The controller (pacemaker-controld): nodes, the state of the cluster, and clearing the history of resources. First
// comes a confirmation with code 112, then the answer as an event. Also pacemakerd, which uses the same messages.
#include <fmt/format.h>

#include "compat/pacemaker/protocol/conversation.hpp"

namespace systole::pacemaker {
namespace {

namespace ipc = wire::ipc;
namespace xml = cib::xml;

constexpr int answer_follows = 112;
constexpr std::string_view feature_set = "3.16.2";

const ipc::NodeInfo* find_node(const ipc::ClusterInfo& cluster, std::string_view name) {
  for (const ipc::NodeInfo& node : cluster.nodes)
    if (node.name == name) return &node;
  return nullptr;
}

std::string_view membership(const ipc::NodeInfo& node) {
  return node.up ? "member" : "lost";
}

/// A request, as far as the reply repeats it.
struct Asked {
  std::string task, from, to, reference;

  explicit Asked(const xmlNode* request)
      : task(xml::text_of(request, "crm_task")),
        from(xml::text_of(request, "crm_sys_from")),
        to(xml::text_of(request, "crm_sys_to")),
        reference(xml::text_of(request, "reference")) {}

  std::string reply(std::string_view task_in_reply, std::string_view node, std::string_view data) const {
    const std::string head = "<reply" + attribute("t", "crmd") + attribute("version", feature_set) +
                             attribute("subt", "response") + attribute("reference", reference) +
                             attribute("crm_task", task_in_reply) + attribute("crm_sys_to", from) +
                             attribute("crm_sys_from", to) + attribute("src", node);
    return data.empty() ? head + "/>" : fmt::format("{}><crm_xml>{}</crm_xml></reply>", head, data);
  }
};

class AboutCluster final : public Conversation {
  void handle(const Message& message, xmlNode* request) override {
    const Asked asked(request);
    if (asked.task == "ping") return ping(message, asked, xml::text_of(request, "crm_host_to"));
    if (asked.task == "node-info")
      return node_info(message, asked, xml::text_of(request, "id"), xml::text_of(request, "uname"));
    if (asked.task == "list-nodes") return list_nodes(message, asked);
    if (asked.task == "lrm_delete") return act_on<ipc::Cleanup>(message, asked, request);
    if (asked.task == "lrm_fail") return act_on<ipc::ReportFailure>(message, asked, request);
    if (asked.task == "probe_again") return probe_again(message, asked, request);
    // "hello" and "rm_node_cache" have no answer. Others are unknown, and a tool that waits for one times out by
    // itself.
    acknowledge(message);
  }

  void check_cluster(const Message& message, std::function<void(const ipc::ClusterInfo&)> then) {
    acknowledge(message, answer_follows);
    ask(ipc::QueryCluster{},
        [then = std::move(then)](const Reply& reply) { then(reply.cluster ? *reply.cluster : ipc::ClusterInfo{}); });
  }

  void ping(const Message& message, const Asked& asked, const std::string& host) {
    check_cluster(message, [this, asked, host](const ipc::ClusterInfo& cluster) {
      // A node that is not connected does not answer, and neither does a leader that does not exist.
      const std::string node = asked.to == "dc" ? cluster.leader : host.empty() ? cluster.self : host;
      const ipc::NodeInfo* const known = find_node(cluster, node);
      if (known == nullptr || !known->up) return;
      const std::string_view state = cluster.leader != node ? "S_NOT_DC"
                                     : cluster.settled      ? "S_IDLE"
                                                            : "S_TRANSITION_ENGINE";
      notify(asked.reply("ping", node,
                         fmt::format("<ping_response{}{}{}/>", attribute("crm_subsystem", asked.to),
                                     attribute("crmd_state", state), attribute("result", "ok"))));
    });
  }

  void node_info(const Message& message, const Asked& asked, const std::string& id, const std::string& name) {
    check_cluster(message, [this, asked, id, name](const ipc::ClusterInfo& cluster) {
      const ipc::NodeInfo* node = nullptr;
      for (const ipc::NodeInfo& each : cluster.nodes)
        if (id.empty() || id == "0" ? each.name == (name.empty() ? cluster.self : name) : std::to_string(each.id) == id)
          node = &each;
      std::string data =
          "<node" + attribute("crm_subsystem", "crmd") + attribute("have-quorum", cluster.quorate ? "true" : "false");
      if (node != nullptr)
        data += attribute("id", node->id) + attribute("uuid", node->id) + attribute("uname", node->name) +
                attribute("crmd", membership(*node)) + attribute("remote_node", "false");
      notify(asked.reply("node-info", cluster.self, data + "/>"));
    });
  }

  void list_nodes(const Message& message, const Asked& asked) {
    check_cluster(message, [this, asked](const ipc::ClusterInfo& cluster) {
      std::string nodes;
      for (const ipc::NodeInfo& each : cluster.nodes)
        if (!each.witness)
          nodes += fmt::format("<node{}{}{}/>", attribute("id", each.id), attribute("uname", each.name),
                               attribute("in_ccm", membership(each)));
      notify(asked.reply("list-nodes", cluster.self, fmt::format("<nodes>{}</nodes>", nodes)));
    });
  }

  template <class Wanted>
  void act_on(const Message& message, const Asked& asked, const xmlNode* request) {
    const xmlNode* const data = xml::child(request, "crm_xml");
    const xmlNode* const operation = data == nullptr ? nullptr : xml::child(data, "rsc_op");
    const xmlNode* const resource = operation == nullptr ? nullptr : xml::child(operation, "primitive");
    if (resource == nullptr) return acknowledge(message);
    acknowledge(message, answer_follows);
    const std::string node = xml::text_of(operation, "on_node");
    ask(Wanted{xml::text_of(resource, "id"), node}, [this, asked, node](const Reply&) {
      notify(asked.reply("lrm_invoke", node,
                         fmt::format("<node_state{}{}/>", attribute("id", node), attribute("uname", node))));
    });
  }

  void probe_again(const Message& message, const Asked& asked, const xmlNode* request) {
    const xmlNode* const data = xml::child(request, "crm_xml");
    const std::vector<xmlNode*> inside = data == nullptr ? std::vector<xmlNode*>{} : xml::elements(data);
    const std::string node = inside.empty() ? std::string{} : xml::text_of(inside.front(), "on_node");
    acknowledge(message, answer_follows);
    ask(ipc::Cleanup{"", node}, [this, asked, node](const Reply&) { notify(asked.reply("probe_again", node, "")); });
  }
};

class AboutDaemon final : public Conversation {
  void handle(const Message& message, xmlNode* request) override {
    const Asked asked(request);
    if (asked.task != "ping") return acknowledge(message);
    acknowledge(message, answer_follows);
    ask(ipc::QueryCluster{}, [this, asked, now = message.received_s](const Reply& reply) {
      const bool runs = reply.cluster.has_value();
      notify(asked.reply("ping", runs ? reply.cluster->self : "",
                         fmt::format("<ping_response{}{}{}{}/>", attribute("crm_subsystem", asked.to),
                                     attribute("pacemakerd_state", runs ? "running" : "shutdown_complete"),
                                     attribute("crm-timestamp", now), attribute("result", "ok"))));
    });
  }
};

}  // namespace

std::unique_ptr<Conversation> converse_with_controller() {
  return std::make_unique<AboutCluster>();
}

std::unique_ptr<Conversation> converse_with_launcher() {
  return std::make_unique<AboutDaemon>();
}

}  // namespace systole::pacemaker
