// SPDX-License-Identifier: GPL-2.0-or-later
// The operation copy gets the first copy of the primary's database, on a node where no instance runs yet. `systole
// mysql join` calls it and shows its output. It leaves a tested copy in CopyPlaces::incoming(), and does not change
// the present database.
#include <fmt/format.h>

#include <cstdio>

#include "agents/mysql/copy/copy_places.hpp"
#include "agents/mysql/copy/joiner.hpp"
#include "agents/mysql/jobs/runner.hpp"
#include "agents/mysql/server/paths.hpp"
#include "agents/mysql/server/private_server.hpp"
#include "agents/mysql/server/server_config.hpp"
#include "agents/mysql/store/cluster_manager.hpp"
#include "agents/mysql/store/copy_request.hpp"
#include "agents/mysql/store/state_file.hpp"
#include "agents/mysql/workers/port_filter.hpp"
#include "agents/ocf/mysql/mysql_agent.hpp"
#include "common/base/text.hpp"
#include "common/os/clock.hpp"

namespace systole::mysql {

using agents::Call;

namespace {

constexpr Duration start_timeout = 10min, stop_timeout = 30min;

/// Returns the primary's node according to the record, and the address of its server.
Result<std::pair<std::string, PrimaryAddress>> find_primary(Call& call, Cluster& cluster) {
  const ClusterManager shared(call.environment(), call.log(), call.meta().resource());
  const auto record = shared.record(boot_time() + tool_timeout);
  if (!record) return record.error();
  if (record->primary.empty() || record->primary == cluster.self())
    return Error{Errc::refused, "the cluster's record names no other node as the primary"};
  const auto primary = cluster.server_of(record->primary);
  if (!primary) return primary.error();
  return std::pair(record->primary, *primary);
}

/// Tests the copy: a server must start with it and with this node's configuration, and the agent must be able to log in
/// with the primary's accounts.
Result<void> try_copy(const Settings& settings, const std::string& copy, const std::string& scratch) {
  const auto answers = [&](const std::string& socket) -> Result<void> {
    Settings own = settings;
    own.socket = socket;
    const auto server = LocalServer::connect(own, Deadline::in(settings.sql_timeout));
    if (!server) return server.error();
    return server->refusal().empty() ? Result<void>() : Error{Errc::permission, server->refusal()};
  };
  auto server = PrivateServer::start(settings, {.folder = scratch,
                                                .datadir = copy,
                                                .options = {"--skip-log-bin"},
                                                .answers = answers,
                                                .timeout = start_timeout});
  if (server) return server->stop(stop_timeout);
  if (server.error().code != Errc::permission)
    return Error{server.error().code, fmt::format("no server can start with the copy: {}", server.error().what)};
  return Error{Errc::permission,
               fmt::format("with the primary's accounts, which are in the copy, the agent cannot log in here: {}. Copy "
                           "the file of credentials from the primary's node; its [systole-control] names the account",
                           server.error().what)};
}

/// A copy can be completed only if the primary's server answers on the port for replicas, so check that first.
Result<void> check_replication_port(const Settings& settings, const std::string& node, const PrimaryAddress& primary) {
  const Deadline until = Deadline::in(settings.sql_timeout * 2);
  auto peer = ask_peer(settings, primary, Deadline::in(settings.sql_timeout));
  while (!peer && pause_for(1s, until.at())) peer = ask_peer(settings, primary, Deadline::in(settings.sql_timeout));
  if (peer) return {};
  if (peer.error().code != Errc::timeout && peer.error().code != Errc::not_connected) return peer.error();
  return Error{peer.error().code,
               fmt::format("{}. Check that the server listens on TCP port {} of {}, and that this node reaches it",
                           peer.error().what, primary.port, node)};
}

Result<void> fetch_first_copy(Call& call, const Settings& settings, const std::string& series) {
  Cluster cluster(call, settings);
  const auto found = find_primary(call, cluster);
  if (!found) return found.error();
  const auto& [node, primary] = *found;
  if (const auto known = settings.extra_port == 0 ? Result<void>() : announce_sources(call, {node}); !known)
    return known;
  if (auto open = check_replication_port(settings, node, primary); !open) return open;
  const auto address = cluster.own_address();
  if (!address) return address.error();
  const auto print = [](const std::string& text) {
    fmt::print("{}\n", text);
    std::fflush(stdout);
  };
  CopySource source = source_in_cluster(call, settings, node, primary, *address, print);
  source.publish = [&](const std::string& text) {
    return publish_first_request(agents::Attributes(call.environment()), call.meta().resource(), text,
                                 boot_time() + tool_timeout);
  };
  const std::string workspace = CopyPlaces(settings).incoming();
  if (auto copied = Joiner(settings, source, series, call.log()).fetch(workspace, Deadline(call.deadline())); !copied)
    return copied;
  print("starting a server with the copy, to test it");
  return try_copy(settings, database_in(workspace), state_file(call).beside("rejoin.server"));
}

}  // namespace

OcfCode MysqlAgent::copy(Call& call) {
  const Settings settings = settings_of(call);
  if (const auto found = find_server(settings, program_); !is_absent(found))
    return call.explain(OcfCode::error, found ? "a server is running on this node" : found.error().what);
  const auto installed = ask_program(settings, call.environment(), Deadline(call.deadline()));
  if (!installed) return call.explain(OcfCode::error, installed.error().what);
  auto done = fetch_first_copy(call, settings, series_of(installed->version()));
  if (done) done = arrange_copy(settings, program_.options, database_in(CopyPlaces(settings).incoming()));
  return done ? OcfCode::ok : call.explain(OcfCode::error, done.error().what);
}

}  // namespace systole::mysql
