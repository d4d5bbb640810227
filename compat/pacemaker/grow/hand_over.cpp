// SPDX-License-Identifier: GPL-2.0-or-later
#include "compat/pacemaker/grow/hand_over.hpp"
#include <fmt/format.h>
#include <sys/stat.h>
#include <set>
#include "cib/model/options.hpp"
#include "cib/xml/cib_xml.hpp"
#include "cib/xml/schema.hpp"
#include "common/base/text.hpp"
#include "common/config/key_file.hpp"
#include "common/os/files.hpp"
#include "health/simulated_cluster.hpp"

namespace systole::tools {

std::string corosync_conf(const config::ClusterConf& conf) {
  std::string nodes;
  int count = 0;
  for (const config::NodeConf& node : conf.nodes) {
    if (node.witness) continue;
    ++count;
    nodes += fmt::format("    node {{\n        nodeid: {}\n        name: {}\n", node.id.value, node.name);
    for (std::size_t link = 0; link < node.addresses.size(); ++link)
      nodes += fmt::format("        ring{}_addr: {}\n", link, node.addresses[link]);
    nodes += "    }\n";
  }
  return fmt::format(
      "# Written by 'systole grow', from {}.\n"
      "totem {{\n    version: 2\n    cluster_name: {}\n    transport: knet\n    crypto_cipher: aes256\n"
      "    crypto_hash: sha256\n}}\n"
      "nodelist {{\n{}}}\n"
      "quorum {{\n    provider: corosync_votequorum\n{}}}\n"
      "logging {{\n    to_syslog: yes\n}}\n",
      config::default_cluster_conf, conf.cluster_name, nodes, count == 2 ? "    two_node: 1\n" : "");
}

std::string corosync_key(const config::Key& key) {
  // Corosync needs at least 128 bytes.
  std::string all;
  for (int part = 1; part <= 3; ++part)
    all += config::derived_secret({reinterpret_cast<const char*>(key.data()), key.size()},
                                  fmt::format("corosync {}", part));
  return all;
}

std::string without_option(std::string xml, std::string_view name) {
  const std::string mark = fmt::format(" name=\"{}\"", name);
  for (std::size_t at = xml.find(mark); at != std::string::npos; at = xml.find(mark)) {
    const std::size_t begin = xml.rfind('<', at), end = xml.find('>', at);
    if (begin == std::string::npos || end == std::string::npos) break;
    xml.erase(begin, end + 1 - begin);
  }
  return xml;
}

Result<std::string> for_the_next_manager(std::string_view cib) {
  namespace xml = cib::xml;
  const auto tree = xml::parse(cib, cib.size(), "the CIB");
  if (!tree) return tree.error();
  xmlNode* const root = xml::root_of(*tree);
  for (xmlNode* const status : xml::elements(root, "status")) xml::remove_node(status);
  xml::add_child(root, "status");
  // Pacemaker refuses a feature set or a schema that is newer than its own, and Pacemaker 3 requires a schema.
  xml::remove_attribute(root, "crm_feature_set");
  if (xml::names_newer_schema(root) || !xml::attribute(root, "validate-with"))
    xml::set_attribute(root, "validate-with", xml::own_schema);
  return without_option(xml::print(root), cib::shutdown_keeps_resources);
}

Result<void> check_for_systole(std::string_view cib) {
  const auto next = for_the_next_manager(cib);
  if (!next) return next.error();
  if (const auto read = cib::parse_configuration(*next); !read) return read.error();
  return cib::check_fully(*next);
}

Result<Prediction> predict_for_crmd(std::string_view cib, std::int64_t now_s) {
  const auto cluster = health::SimulatedCluster::of(cib, now_s);
  if (!cluster) return cluster.error();
  std::multiset<std::string> runs;  // the managers number the instances of a clone differently
  for (const scheduler::Active& active : scheduler::observe_active(cluster->view()))
    runs.insert(fmt::format("  {}: {} on {}{}\n", health::without_number(active.resource.value), to_words(active.role),
                            active.node.value, active.failed ? ", failed" : ""));
  Prediction prediction;
  for (const std::string& line : runs) prediction.runs += line;
  for (const scheduler::Action& action : scheduler::schedule(cluster->view()).actions)
    if (const auto words = health::in_words(action, true); words && action.kind != scheduler::ActionKind::clear_failure)
      prediction.changes += fmt::format("  {}\n", *words);
  return prediction;
}

std::string changes_in(std::string_view output) {
  std::string found;
  bool inside = false;
  for (const std::string& line : split(output, '\n')) {
    if (line.starts_with("Executing Cluster Transition:")) break;
    if (inside && !trim(line).empty()) found += line + "\n";
    inside = inside || line.starts_with("Transition Summary:");
  }
  return found;
}

std::vector<std::string> parse_removed(std::string_view output) {
  std::vector<std::string> removed;
  for (const std::string& line : split(output, '\n'))
    if (const auto parts = words(line); parts.size() > 1 && parts[0] == "Remv") removed.push_back(parts[1]);
  return removed;
}

}  // namespace systole::tools
