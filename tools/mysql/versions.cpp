// SPDX-License-Identifier: GPL-2.0-or-later
#include "tools/mysql/versions.hpp"

#include <fmt/format.h>

#include "tools/agent/verbs.hpp"
#include "tools/mysql/setup.hpp"

namespace systole::tools {
OwnServer server_of(const std::string& resource) {
  const auto request = request_for_resource("ocf:systole:mysql", resource, "validate-all");
  if (!request) return {.settings = {}, .faults = {request.error().what}};
  Environment parameters;
  for (const auto& [name, value] : request->parameters) parameters["OCF_RESKEY_" + name] = value;
  return check_server(SetupNames{resource}.credentials_file(), parameters);
}

std::string why_versions_forbid_switch(const MysqlView& view, const std::string& wanted) {
  mysql::Releases releases = mysql::releases_of(facts_of(view));
  const std::string &from = view.record.primary, &to = wanted.empty() ? view.record.in_sync : wanted;
  const auto present = releases[from].running, next = releases[to].running;
  if (!is_older(releases, from, to)) return {};
  return fmt::format(
      "{0} runs {4} {1}, and could not follow {2}, which runs {3}. Run 'systole mysql upgrade' on "
      "{0} instead, which includes the switchover",
      from, series_of(*present), to, series_of(*next), product_of(*present));
}

std::string why_versions_forbid_reseed(const MysqlView& view, const std::optional<mysql::Version>& installed_here) {
  mysql::Releases releases = mysql::releases_of(facts_of(view));
  if (installed_here) releases[view.self].installed = installed_here;
  for (const std::string& node : {view.self, view.record.primary})
    if (!releases[node].next())
      return fmt::format("the server's version on {} is unknown, and a copy needs the same series on both nodes", node);
  return mysql::why_no_copy(releases, view.self, view.record.primary);
}

}  // namespace systole::tools
