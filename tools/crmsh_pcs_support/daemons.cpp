// SPDX-License-Identifier: GPL-2.0-or-later
// Pacemaker's daemons print metadata of the cluster options, in the format of agents. crmsh and pcs read it before they
// set an option.
#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "cib/model/cluster_options.hpp"
#include "common/base/text.hpp"
#include "tools/crmsh_pcs_support/front_ends.hpp"

namespace systole::tools {
namespace {

using cib::ClusterOption;

/// Parameters that every fencing device has, beside those of its agent.
constexpr std::array fencing_parameters{
    ClusterOption{"pcmk_host_argument", {}, "string", "port", "name of the agent's parameter for the node"},
    ClusterOption{"pcmk_host_map", {}, "string", "", "what the device calls each node, such as n1:1;n2:2"},
    ClusterOption{"pcmk_host_list", {}, "string", "", "the nodes that the device can fence"},
    ClusterOption{"pcmk_host_check", {}, "string", "", "how to find these nodes: dynamic-list, static-list or status"},
    ClusterOption{"pcmk_delay_max", {}, "time", "0s", "upper limit of a random delay before fencing"},
    ClusterOption{"pcmk_delay_base", {}, "string", "0s", "fixed delay before fencing"},
    ClusterOption{"pcmk_action_limit", {}, "integer", "1", "how many actions the device can do at once"},
};
constexpr std::array fencing_actions{"reboot", "off", "on", "list", "monitor", "status"};

std::string parameter(std::string_view name, std::string_view type, std::string_view value, std::string_view brief,
                      std::string_view choices = {}) {
  std::string content = fmt::format("<content type=\"{}\"", type);
  if (!value.empty()) content += fmt::format(" default=\"{}\"", value);
  const auto all = words(choices);
  content += all.empty() ? "/>" : ">";
  for (const std::string& choice : all) content += fmt::format("<option value=\"{}\"/>", choice);
  if (!all.empty()) content += "</content>";
  return fmt::format(
      "    <parameter name=\"{0}\">\n      <longdesc lang=\"en\">{1}</longdesc>\n      <shortdesc "
      "lang=\"en\">{1}</shortdesc>\n      {2}\n    </parameter>\n",
      name, brief, content);
}

std::string of_cluster() {
  std::string all;
  for (const ClusterOption& each : cib::cluster_options()) {
    const bool works = each.effect == ClusterOption::Effect::yes;
    all += parameter(each.name, each.type, each.by_default,
                     fmt::format("{}{}", each.brief, works ? "" : " (has no effect in Systole)"), each.choices);
  }
  return all;
}

std::string of_fencing_devices() {
  std::string all;
  for (const ClusterOption& each : fencing_parameters)
    all += parameter(each.name, each.type, each.by_default, each.brief);
  for (const std::string_view action : fencing_actions) {
    all += parameter(fmt::format("pcmk_{}_action", action), "string", action,
                     fmt::format("what to run instead of '{}'", action));
    all += parameter(fmt::format("pcmk_{}_timeout", action), "time", "60s", fmt::format("timeout of '{}'", action));
    all +=
        parameter(fmt::format("pcmk_{}_retries", action), "integer", "2", fmt::format("how often to try '{}'", action));
  }
  return all;
}

int answer(ToolContext& here, std::string_view daemon, const std::string& parameters) {
  const std::string word = here.words.size() == 1 ? here.words.front() : std::string{};
  if (word == "version" || word == "--version") {
    here.out += "CRM Version: 2.1.5 (Systole " SYSTOLE_VERSION ")\n";
    return 0;
  }
  if (word != "metadata") {
    here.err += fmt::format(
        "{}: this is Systole, which has no such daemon; only 'metadata' and 'version' work. See 'systole status'\n",
        daemon);
    return exit_code::usage;
  }
  here.out += fmt::format(
      "<?xml version=\"1.0\"?>\n<resource-agent name=\"{0}\" version=\"2.1.5\">\n  <version>1.1</version>\n"
      "  <longdesc lang=\"en\">Options of Systole's cluster manager</longdesc>\n"
      "  <shortdesc lang=\"en\">Options of Systole</shortdesc>\n  <parameters>\n{1}  "
      "</parameters>\n</resource-agent>\n",
      daemon, parameters);
  return 0;
}

}  // namespace

// Front ends merge the options of all daemons, so one prints those of the cluster.
int pacemaker_based(ToolContext& here) {
  return answer(here, "pacemaker-based", "");
}

int pacemaker_controld(ToolContext& here) {
  return answer(here, "pacemaker-controld", "");
}

int pacemaker_schedulerd(ToolContext& here) {
  return answer(here, "pacemaker-schedulerd", of_cluster());
}

int pacemaker_fenced(ToolContext& here) {
  return answer(here, "pacemaker-fenced", of_fencing_devices());
}

}  // namespace systole::tools
