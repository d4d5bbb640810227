// SPDX-License-Identifier: GPL-2.0-or-later
// The operation copy gets the first copy of the primary's database, on a node where no instance runs yet. `systole
// mysql join` calls it and shows its output. The datadir must be empty except for the mark of an unfinished database,
// which stays until the copy is complete and a server has started with it. Until then, `start` refuses the datadir.
#include <fmt/format.h>
#include <unistd.h>

#include <cstdio>

#include "agents/mysql/jobs/copy_places.hpp"
#include "agents/mysql/jobs/copy_taker.hpp"
#include "agents/mysql/jobs/runner.hpp"
#include "agents/mysql/server/datadir_mark.hpp"
#include "agents/mysql/server/private_server.hpp"
#include "agents/mysql/server/server_config.hpp"
#include "agents/mysql/store/cluster_manager.hpp"
#include "agents/mysql/store/copy_request.hpp"
#include "agents/mysql/store/state_file.hpp"
#include "agents/ocf/mysql/mysql_agent.hpp"
#include "common/base/text.hpp"
#include "common/os/clock.hpp"

namespace systole::mysql {

using agents::Call;

namespace {

constexpr Duration donor_timeout = 30s, start_timeout = 10min, stop_timeout = 30min, peer_timeout = 1min;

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
Result<void> try_copy(const Settings& settings, const std::string& scratch) {
  const auto answers = [&](const std::string& socket) -> Result<void> {
    Settings own = settings;
    own.socket = socket;
    const auto server = LocalServer::connect(own, Deadline::in(settings.sql_timeout));
    if (!server) return server.error();
    return server->refusal().empty() ? Result<void>() : Error{Errc::permission, server->refusal()};
  };
  auto server = PrivateServer::start(
      settings, {.folder = scratch, .options = {"--skip-log-bin"}, .answers = answers, .timeout = start_timeout});
  if (server) return server->stop(stop_timeout);
  if (server.error().code != Errc::permission)
    return Error{server.error().code, fmt::format("no server can start with the copy: {}", server.error().what)};
  return Error{Errc::permission,
               fmt::format("with the primary's accounts, which are in the copy, the agent cannot log in here: {}. Copy "
                           "the file of credentials from the primary's node; its [systole-control] names the account",
                           server.error().what)};
}

Result<PeerHistory> ask_with_retries(const Settings& settings, const PrimaryAddress& primary, Duration timeout) {
  const Deadline until = Deadline::in(timeout);
  for (;;) {
    auto peer = ask_peer(settings, primary, Deadline::in(settings.sql_timeout));
    if (peer || !pause_for(1s, until.at())) return peer;
  }
}

/// A copy can be completed only if the primary's server answers on the port for replicas, so check that first.
Result<void> check_replication_port(const Settings& settings, const std::string& node, const PrimaryAddress& primary) {
  const auto peer = ask_with_retries(settings, primary, settings.sql_timeout * 2);
  if (peer) return {};
  if (peer.error().code != Errc::timeout && peer.error().code != Errc::not_connected) return peer.error();
  return Error{peer.error().code, fmt::format("{}. Open TCP port {} for this node in the firewall of {}",
                                              peer.error().what, primary.port, node)};
}

Result<void> take_first_copy(Call& call, const Settings& settings, const std::string& series) {
  Cluster cluster(call, settings);
  const auto found = find_primary(call, cluster);
  if (!found) return found.error();
  const auto& [node, primary] = *found;
  if (auto open = check_replication_port(settings, node, primary); !open) return open;
  const agents::Attributes attributes(call.environment());
  const auto address = cluster.own_address();
  if (!address) return address.error();
  const CopySource source{.donor = node,
                          .timeout = donor_timeout,
                          .primary = primary,
                          .address = *address,
                          // As for later copies, so that a closed port is found now and not after a failure.
                          .port = settings.copy_port,
                          .notify =
                              [](const std::string& text) {
                                fmt::print("{}\n", text);
                                std::fflush(stdout);
                              },
                          .publish =
                              [&](const std::string& text) {
                                return publish_first_request(attributes, call.meta().resource(), text,
                                                             boot_time() + tool_timeout);
                              },
                          .answers = [&] { return published_answers(attributes, call.meta().resource()); }};
  const auto copied =
      CopyTaker(settings, source, series, call.log()).take_into(settings.datadir, Deadline(call.deadline()));
  if (!copied) return copied.error();
  const auto peer = ask_with_retries(settings, primary, peer_timeout);
  if (!peer) return peer.error();
  source.notify("starting a server with the copy, to test it");
  if (auto good = try_copy(settings, state_file(call).beside("rejoin.server")); !good) return good;
  if (auto marked = mark_copy(settings, settings.datadir, copied->position, peer->state.list); !marked) return marked;
  if (auto flushed = flush_file_system(settings.datadir); !flushed)
    return flushed;  // before the mark says it is complete
  const std::string note = fmt::format("{} from {}{}\n", size_in_words(copied->bytes), node,
                                       copied->position.empty() ? "" : ", as of GTID " + to_string(copied->position));
  if (auto marked = DatadirMark(settings, "seeded").set(note); !marked) return marked;
  return DatadirMark(settings, "unfinished").remove();
}

}  // namespace

OcfCode MysqlAgent::copy(Call& call) {
  const Settings settings = settings_of(call);
  if (const auto found = find_server(settings, program_); !is_absent(found))
    return call.explain(OcfCode::error, found ? "a server is running on this node" : found.error().what);
  if (!DatadirMark(settings, "unfinished").is_set() || is_folder(settings.datadir + "/mysql"))
    return call.fail(OcfCode::bad_arguments, "'{}' is not prepared for a copy: run 'systole mysql join'",
                     settings.datadir);
  const auto installed = ask_program(settings, call.environment(), Deadline(call.deadline()));
  if (!installed) return call.explain(OcfCode::error, installed.error().what);
  const auto done = take_first_copy(call, settings, series_of(installed->version()));
  return done ? OcfCode::ok : call.explain(OcfCode::error, done.error().what);
}

}  // namespace systole::mysql
