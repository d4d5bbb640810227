// SPDX-License-Identifier: GPL-2.0-or-later
#include "agents/mysql/lifecycle/next_start.hpp"

#include <fcntl.h>
#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <filesystem>

#include "agents/mysql/protocol/dependencies.hpp"
#include "agents/mysql/server/credentials.hpp"
#include "agents/mysql/server/options.hpp"
#include "agents/mysql/server/owner.hpp"
#include "agents/mysql/server/server.hpp"
#include "agents/mysql/server/unit.hpp"
#include "agents/mysql/server/variables.hpp"
#include "common/base/text.hpp"
#include "common/os/files.hpp"

namespace systole::mysql {
namespace {

/// Returns the options that load the running server's plugins, except those that `all` load already.
Result<std::vector<std::string>> loading_of_plugins(LocalServer& server, const std::vector<std::string>& all,
                                                    Deadline deadline) {
  const auto found =
      server.ask("SELECT DISTINCT PLUGIN_LIBRARY FROM information_schema.PLUGINS WHERE PLUGIN_LIBRARY > ''", deadline);
  if (!found) return found.error();
  std::vector<std::string> options;
  for (std::size_t row = 0; row < found->rows.size(); ++row) {
    const std::string library = found->text(row, "PLUGIN_LIBRARY");
    const auto loads = [stem = library.substr(0, library.rfind('.'))](const std::string& word) {
      return (sets_option({word}, "plugin-load") || sets_option({word}, "plugin-load-add")) && word.contains(stem);
    };
    if (std::ranges::none_of(all, loads)) options.push_back(loading_options(library).front());
  }
  return options;
}

/// Replaces the host names in a bind-address by their addresses. Errc::not_connected: one of them has none.
Result<std::string> without_host_names(const std::string& bind_address, Deadline deadline) {
  std::vector<std::string> all;
  for (const std::string& each : split(bind_address, ',')) {
    const std::string host(trim(each));
    const bool is_name = !host.empty() && !host.contains('*') && !host.contains('/');  // after a slash: a namespace
    const auto resolved = is_name ? sql::resolve(host, deadline) : std::vector{host};
    if (!resolved) return resolved.error();
    all.append_range(*resolved);
  }
  return join(all, ",");
}

/// Any server may become the primary, and starts without the clients' address. If the running server does not listen
/// there either, that address may be for something else.
Result<std::string> why_clients_address_fails(const Settings& settings, const ClusterManager& manager,
                                              Result<LocalServer>& server, const std::vector<std::string>& all,
                                              const std::string& bound, Deadline deadline) {
  if (!settings.promotable || bound == "*" || !loopback_address_in(all).empty()) return std::string();
  const auto address = manager.clients_address(deadline.at());
  if (!address) return address.error();
  const auto clients = parse_ip(*address);
  if (!clients) return std::string();
  if (!listens_at(bound, *clients, settings.product)) {
    const auto now = server ? server->ask("SELECT @@global.bind_address", deadline) : sql::Failure(server.error());
    if (!now) return Error(now.error());
    const auto present = without_host_names(now->value(), deadline);
    if (!present) return present;
    if (!present->empty() && !listens_at(*present, *clients, settings.product)) return std::string();
    return fmt::format("with bind-address={}, clients could not connect to it at {}", bound, *address);
  }
  const auto is_theirs = [&](const std::string& each) { return parse_ip(trim(each)) == clients; };
  if (std::ranges::none_of(split(bound, ','), is_theirs)) return std::string();
  const std::string family = clients->is_v6() ? "ipv6" : "ipv4";
  const auto may_bind = read_file(fmt::format("/proc/sys/net/{}/ip_nonlocal_bind", family));
  if (!may_bind || trim(*may_bind) != "0") return std::string();
  return fmt::format("it could not bind to {} while another node has that address, unless net.{}.ip_nonlocal_bind is 1",
                     *address, family);
}

std::string why_unreachable(const agents::Call& call, const Settings& settings, Cluster& cluster,
                            const std::vector<std::string>& all, const std::string& bound) {
  if (!settings.promotable) return {};
  if (is_switched_on(all, "skip-networking")) return "with skip-networking, no other machine could connect to it";
  if (const std::string address = loopback_address_in(all);
      !address.empty() && !lacks_setups_address(call, settings, all) && has_network_address(cluster))
    return fmt::format("with bind-address={}, no other machine could connect to it", address);
  const auto own = loopback_address_in(all).empty() && bound != "*" ? cluster.own_address() : std::string();
  if (const auto ip = own ? parse_ip(*own) : std::nullopt; ip && !listens_at(bound, *ip, settings.product))
    return fmt::format("with bind-address={}, the other nodes could not connect to it at {}", bound, *own);
  return {};
}

/// Without an extra port, a replica looks for the primary on its own port, and any server is a replica after a restart.
/// So a new port works only if another server has it already.
Result<std::string> why_primary_would_be_lost(const agents::Call& call, const Settings& settings, Cluster& cluster,
                                              const ClusterManager& manager, Result<LocalServer>& server,
                                              const std::vector<std::string>& all, Deadline deadline) {
  if (!settings.promotable || settings.extra_port != 0 || call.params().given("replication_port")) return std::string();
  const auto now = server ? server->ask("SELECT @@global.port", deadline) : sql::Failure(server.error());
  if (!now) return Error(now.error());
  const std::string port = option_value(all, "port").value_or("3306");
  if (parse_int<unsigned>(port) == parse_int<unsigned>(now->value())) return std::string();
  auto others = manager.reports(deadline.at());
  if (!others) return others.error();
  others->erase(cluster.self());
  const auto has_it = [&](const auto& each) {
    return parse_dependencies(each.second.checks.dependencies)["port"].state == port;
  };
  if (others->empty() || std::ranges::any_of(*others, has_it)) return std::string();
  return fmt::format(
      "with port={} instead of {}, it would not find the other server (changing-a-cluster.md says how to change the "
      "port)",
      port, now->value());
}

/// The server's program opens these paths only when it really starts.
Result<std::string> why_path_is_unusable(const Settings& settings, const std::vector<std::string>& all) {
  std::vector<std::pair<std::string_view, int>> needed{
      {"tmpdir", W_OK | X_OK}, {"secure-file-priv", F_OK}, {"init-file", R_OK}};
  if (!settings.traits().starts_without_tls && !is_switched_off(all, "ssl"))
    needed.insert(needed.end(), {{"ssl-cert", R_OK}, {"ssl-key", R_OK}, {"ssl-ca", R_OK}});
  const auto context = prepare_context(settings);  // the unit may add groups and folders
  const auto rights = context ? agents::Rights::of(context->user) : context.error();
  if (!rights) return rights.error();
  for (const auto& [option, access] : needed) {
    const std::string value = option_value(all, option).value_or("");
    if (value.empty() || (option == "secure-file-priv" && lower(value) == "null")) continue;
    for (const std::string& path : option == "tmpdir" ? split(value, ':') : std::vector{value})
      if (::faccessat(AT_FDCWD, (std::filesystem::path(settings.datadir) / path).c_str(), access, AT_EACCESS) != 0)
        return errno_error(fmt::format("user '{}' cannot use {}={}", settings.user, option, path)).what;
  }
  return std::string();
}

/// Compares the options that must fit the database with the running server.
Result<std::string> why_database_does_not_fit(const Settings& settings, Result<LocalServer>& server,
                                              const std::vector<std::string>& all, NextDatabase next,
                                              Deadline deadline) {
  if (const auto zone = next == NextDatabase::same ? configured_time_zone(settings, all) : std::nullopt) {
    if (!server) return server.error();
    const auto set = server->ask("SET SESSION time_zone = " + server->quoted(*zone), deadline);
    if (!set && set.error().number == er_unknown_time_zone)
      return fmt::format("the time zone '{}' is not among those that were loaded into the database", *zone);
    if (!set) return Error(set.error());
  }
  const bool is_fixed = settings.traits().fixes_case_of_names,
             would_fold = is_switched_on(all, "lower-case-table-names");
  if (is_fixed ? next == NextDatabase::restored : !would_fold) return std::string();
  if (!server) return server.error();
  const auto folds = server->ask("SELECT @@lower_case_table_names = 1", deadline);
  if (!folds) return Error(folds.error());
  if ((folds->value() == "1") == would_fold) return std::string();
  if (is_fixed) return std::string("MySQL cannot change lower_case_table_names of an existing database");
  const auto hidden = server->ask(
      "SELECT n FROM (SELECT CONCAT(TABLE_SCHEMA, '.', TABLE_NAME) AS n FROM information_schema.TABLES WHERE "
      "TABLE_SCHEMA <> 'information_schema' UNION SELECT SCHEMA_NAME FROM information_schema.SCHEMATA) AS a WHERE "
      "BINARY n <> BINARY LOWER(n) LIMIT 1",
      deadline);
  if (!hidden) return Error(hidden.error());
  if (hidden->rows.empty()) return std::string();
  return fmt::format("with lower_case_table_names=1, it would not find names such as {}", hidden->value());
}

/// An option may belong to a plugin that was installed by SQL, or that the agent loads.
Result<std::string> why_program_refuses(const Settings& settings, Result<LocalServer>& server,
                                        const std::vector<std::string>& configured, const std::vector<std::string>& all,
                                        Deadline deadline) {
  const auto why = why_options_are_rejected(settings, configured, settings.additional, deadline);
  if (!why || why->empty()) return why;
  auto options = server ? loading_of_plugins(*server, all, deadline) : server.error();
  if (!options || options->empty()) return options ? why : options.error();
  options->insert(options->begin(), settings.additional.begin(), settings.additional.end());
  return why_options_are_rejected(settings, configured, *options, deadline);
}

}  // namespace

bool lacks_setups_address(const agents::Call& call, const Settings& settings, const std::vector<std::string>& options) {
  const bool has_file = has(options, setups_address) || has(options, "--skip-networking=0");
  return settings.promotable && is_of_setup(call.params().text("credentials")) && !has_file &&
         !sets_option(settings.additional, "bind-address") && !loopback_address_in(options).empty();
}

std::optional<std::string> configured_time_zone(const Settings& settings, const std::vector<std::string>& options) {
  return option_value(with_variables(options, usable_variables(settings.variables)), "default-time-zone");
}

bool has_network_address(Cluster& cluster) {
  const auto own = cluster.own_address();
  return own && !is_loopback_host(*own);
}

Result<std::string> why_next_start_would_fail(const agents::Call& call, const Settings& settings, Cluster& cluster,
                                              const ClusterManager& manager, const std::vector<std::string>& configured,
                                              NextDatabase next, Deadline deadline) {
  std::vector<std::string> all = configured;
  all.insert(all.end(), settings.additional.begin(), settings.additional.end());
  if (const std::vector<std::string> unsafe = unsafe_options(all); !unsafe.empty()) return join(unsafe, "; ");
  const std::string named = option_value(all, "bind-address").value_or("");
  const auto bound = without_host_names(named.empty() ? "*" : named, deadline.within(deadline.left() / 2));
  if (!bound) return bound.error().code == Errc::not_connected ? "in bind-address, " + bound.error().what : bound;
  if (std::string why = why_unreachable(call, settings, cluster, all, *bound); !why.empty()) return why;
  auto why = why_path_is_unusable(settings, all);
  if (!why || !why->empty()) return why;
  auto server = LocalServer::connect(settings, deadline.within(deadline.left() / 2), false);
  why = why_program_refuses(settings, server, configured, all, deadline);
  if (why && why->empty()) why = why_primary_would_be_lost(call, settings, cluster, manager, server, all, deadline);
  if (why && why->empty()) why = why_clients_address_fails(settings, manager, server, all, *bound, deadline);
  if (why && why->empty()) why = why_database_does_not_fit(settings, server, all, next, deadline);
  return why;
}

}  // namespace systole::mysql
