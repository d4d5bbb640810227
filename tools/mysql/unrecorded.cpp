// SPDX-License-Identifier: GPL-2.0-or-later
// See unrecorded.hpp.
#include "tools/mysql/unrecorded.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "agents/kit/attributes.hpp"
#include "agents/mysql/failover/scores.hpp"
#include "common/base/text.hpp"
#include "common/clock/clock.hpp"
#include "tools/agent/manager.hpp"
#include "tools/mysql/switch.hpp"
#include "tools/xml_bits.hpp"

namespace systole::tools {

Result<std::vector<std::string>> configured_databases() {
  const auto found = run_tool({"cibadmin", "--query", "--xpath",
                               "//resources/*/primitive[@provider='systole'][@type='mysql'][not(parent::group)]"});
  if (found) return find_attributes(*found, "primitive", "id");
  if (found.error().code == Errc::not_found) return std::vector<std::string>{};
  return found.error();
}

std::optional<int> show_unrecorded(ToolContext& here, const std::string& resource, const agents::Environment& env) {
  const auto id = xpath_literal(resource);
  if (!id) return std::nullopt;
  const auto xml =
      run_tool({"cibadmin", "--query", "--xpath", fmt::format("//primitive[@id={}]/instance_attributes", *id)});
  if (!xml) return std::nullopt;  // the usual status says what is unknown
  const std::vector<Nvpair> parameters = find_nvpairs(*xml);
  const auto parameter = [&](std::string_view name, std::string_view otherwise = "") {
    const auto found = std::ranges::find(parameters, name, &Nvpair::name);
    return found == parameters.end() ? std::string(otherwise) : found->value;
  };
  if (mysql::keeps_record(parameter("durability"), parameter("semi_sync"))) return std::nullopt;

  const agents::Attributes attributes(env);
  const auto scores = attributes.everywhere("master-" + resource, boot_time() + tool_patience);
  const auto readable = attributes.everywhere(parameter("reader_attribute", "readable"), boot_time() + tool_patience);
  here.out += fmt::format("Database {}\n\n  {:<12} available: there is no primary record\n", resource, "durability");
  if (!scores || !readable || is_cut_off(here)) {
    here.out += "\nUNKNOWN: no monitor has reported a server, or the cluster does not answer. See 'systole status'.\n";
    return 2;
  }
  std::vector<std::string> primaries, replicas;
  for (const auto& [node, value] : *readable) {
    const bool leads = scores->contains(node) && parse_int<int>(scores->at(node)) == mysql::score_promoted;
    if (value == "1") (leads ? primaries : replicas).push_back(node);
    here.out += fmt::format("  {:<12} {}\n", node,
                            value != "1" ? "not readable"
                            : leads      ? "primary"
                                         : "replica, replication runs");
  }
  if (primaries.empty()) {
    here.out += "\nNO PRIMARY: 'systole status' says why.\n";
    return 2;
  }
  here.out +=
      replicas.empty()
          ? fmt::format("\nONLY ONE COPY: new writes are stored only on {}.\n", primaries.front())
          : fmt::format(
                "\nWrites on {0} are replicated to {1}. If {0} fails, those that no replica has received are lost.\n",
                primaries.front(), join(replicas, " and "));
  return replicas.empty() ? 1 : 0;
}

}  // namespace systole::tools
