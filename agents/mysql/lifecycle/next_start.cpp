// SPDX-License-Identifier: GPL-2.0-or-later
#include "agents/mysql/lifecycle/next_start.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "agents/mysql/server/credentials.hpp"
#include "agents/mysql/server/options.hpp"
#include "agents/mysql/server/server.hpp"
#include "agents/mysql/server/variables.hpp"
#include "common/base/text.hpp"

namespace systole::mysql {
namespace {

/// Returns the options that load the running server's plugins, except those that `all` load already.
Result<std::vector<std::string>> loading_of_plugins(const Settings& settings, const std::vector<std::string>& all,
                                                    Deadline deadline) {
  auto server = LocalServer::connect(settings, deadline, false);
  if (!server) return server.error();
  const auto found =
      server->ask("SELECT DISTINCT PLUGIN_LIBRARY FROM information_schema.PLUGINS WHERE PLUGIN_LIBRARY > ''", deadline);
  if (!found) return found.error();
  std::vector<std::string> options;
  for (std::size_t row = 0; row < found->rows.size(); ++row) {
    const std::string library = found->text(row, "PLUGIN_LIBRARY");
    const auto loads = [stem = library.substr(0, library.rfind('.'))](const std::string& word) {
      return (sets_option({word}, "plugin-load") || sets_option({word}, "plugin-load-add")) &&
             word.find(stem) != std::string::npos;
    };
    if (std::ranges::none_of(all, loads)) options.push_back(loading_options(library).front());
  }
  return options;
}

std::string why_unreachable(const agents::Call& call, const Settings& settings, Cluster& cluster,
                            const std::vector<std::string>& all) {
  if (!settings.promotable) return {};
  if (is_switched_on(all, "skip-networking")) return "with skip-networking, no other machine could connect to it";
  if (const std::string address = loopback_address_in(all);
      !address.empty() && !lacks_setups_address(call, settings, all) && has_network_address(cluster))
    return fmt::format("with bind-address={}, no other machine could connect to it", address);
  return {};
}

}  // namespace

bool lacks_setups_address(const agents::Call& call, const Settings& settings, const std::vector<std::string>& options) {
  const bool has_file = has(options, setups_address) || has(options, "--skip-networking=0");
  return settings.promotable && is_of_setup(call.params().text("credentials")) && !has_file &&
         !sets_option(settings.additional, "bind-address") && !loopback_address_in(options).empty();
}

bool has_network_address(Cluster& cluster) {
  const auto own = cluster.own_address();
  return own && !is_loopback_host(*own);
}

Result<std::string> why_next_start_would_fail(const agents::Call& call, const Settings& settings, Cluster& cluster,
                                              const std::vector<std::string>& configured, Deadline deadline) {
  std::vector<std::string> all = configured;
  all.insert(all.end(), settings.additional.begin(), settings.additional.end());
  if (const std::vector<std::string> unsafe = unsafe_options(all); !unsafe.empty()) return join(unsafe, "; ");
  if (std::string why = why_unreachable(call, settings, cluster, all); !why.empty()) return why;
  const auto why = why_options_are_rejected(settings, configured, settings.additional, deadline);
  if (!why || why->empty()) return why;
  // An option may belong to a plugin that was installed by SQL, or that the agent loads.
  auto options = loading_of_plugins(settings, all, deadline);
  if (!options || options->empty()) return options ? why : options.error();
  options->insert(options->begin(), settings.additional.begin(), settings.additional.end());
  return why_options_are_rejected(settings, configured, *options, deadline);
}

}  // namespace systole::mysql
