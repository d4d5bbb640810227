// SPDX-License-Identifier: GPL-2.0-or-later
// The operation demote. Each step has a time limit, because a dead replica or a long statement must not delay the
// cluster.
#include <fmt/format.h>

#include "agents/mysql/protocol/lock.hpp"
#include "agents/mysql/protocol/operations.hpp"
#include "agents/mysql/protocol/record_access.hpp"
#include "common/base/coverage_marks.hpp"
#include "common/base/text.hpp"

namespace systole::mysql::operations {
namespace {

constexpr Duration standstill_max = 500ms;

/// Without notifications, only the record names a replica.
std::vector<std::string> replicas_of(const Instance& instance, const Request& request) {
  if (request.is_notified) return request.live;
  const auto own = instance.state.read();
  return own && !own->in_sync.empty() && own->in_sync != instance.self() ? std::vector{own->in_sync} : request.live;
}

/// Waits until the replica says that it has applied `last`; what was sent may not have arrived. Returns why it has not,
/// or "". The in-sync replica has every acknowledged write in any case. So one that makes no progress is not waited
/// for, because a server with a full disk sends nothing more.
std::string wait_for_replica(const Instance& instance, const std::string& node, const History& last, Time deadline) {
  History reached;
  for (Time end = deadline;;) {
    const auto peer = instance.server.ask_peer(node, instance.within(1s, deadline));
    if (peer && contains(peer->position, last)) return {};
    if (peer && peer->position != reached) {
      reached = peer->position;
      end = instance.within(standstill_max, deadline);
    }
    if ((peer || peer.error().code == Errc::too_big) && instance.host.pause(5ms, end)) continue;
    return fmt::format("{}: {}", node,
                       peer ? fmt::format("{} transactions behind", missing(peer->position, last)) : peer.error().what);
  }
}

/// If a commit waits for a lost replica, any result that its client gets could be wrong. The server is killed then, and
/// its next start decides about the commit.
Reply close_for_writers(const Instance& instance, Time deadline) {
  const auto closed = instance.server.close(instance.within(instance.rules.ack_timeout + 1s, deadline));
  if (closed) return {};
  if (closed.error().code != Errc::timeout)
    return failure("the server could not be made read-only: " + closed.error().what);
  if (const auto killed = instance.server.kill(); !killed) return failure(killed.error().what);
  cover("demote: killed while commits waited");
  return failure(
      "commits are waiting for the replica or for the disk, or a large write is being rolled back: the server was "
      "killed, so that no commit is acknowledged");
}

Reply demote_server(const Instance& instance, const Request& request) {
  const Time deadline = request.deadline;
  const auto soon = [&] { return instance.within(instance.sql_timeout, deadline); };
  const auto before = instance.server.status(soon());
  if (!before) return failure(before.error().what);
  const std::vector<std::string> replicas = replicas_of(instance, request);
  instance.server.locate(replicas);  // while the server is still writable, so that no client waits for it
  const auto lock = seize_lock(instance, InstanceState::changing_role, instance.within(1s, deadline));
  if (!lock) instance.warn("closing the server without the lock: " + lock.error().what);
  instance.server.hand_over_events(soon());
  if (before->is_writable())
    if (Reply closed = close_for_writers(instance, deadline); !closed.is_ok()) return closed;
  instance.server.dismiss_clients(before->is_writable(), deadline);
  if (before->is_writable() && before->replication)
    instance.warn_unless(remove_outside_sources(instance, primary_to_follow(instance, soon()), soon()),
                         "replication from outside the cluster may continue");
  const auto last = instance.server.applied(soon());
  if (!last) return failure(last.error().what);
  const Time end = instance.within(std::min<Duration>(5s, instance.left_until(deadline) / 2));
  std::vector<std::string> unsure;
  for (const std::string& node : replicas)
    if (std::string why = wait_for_replica(instance, node, *last, end); !why.empty()) unsure.push_back(std::move(why));
  if (!unsure.empty())
    instance.warn(fmt::format("demoted{}; some transactions may not have reached a replica: {}",
                              last->empty() ? "" : " at " + to_string(*last), join(unsure, "; ")));
  return {};
}

}  // namespace

Reply demote(const Instance& instance, const Request& request) {
  const Reply reply = demote_server(instance, request);
  if (reply.is_ok()) instance.host.start_helper();
  return reply;
}

}  // namespace systole::mysql::operations
