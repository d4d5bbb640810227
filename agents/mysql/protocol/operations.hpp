// SPDX-License-Identifier: GPL-2.0-or-later
// The operations that the cluster manager requests of a promotable database. Each can be repeated, and can be cut off
// after any call of a port. The manager runs one at a time on a node.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "agents/mysql/protocol/ports.hpp"

namespace systole::mysql {

/// What the manager says about the other nodes in the present transition. All is empty without notifications.
struct Request {
  Time deadline;
  bool is_notified = false;
  std::vector<std::string> live = {};      // they run an instance that is not being stopped
  std::vector<std::string> promoted = {};  // their instance is promoted, and is neither being demoted nor stopped
  std::string primary = {};                // it is promoted and not being demoted, or this transition promotes it
  bool continues = false;                  // the last call of start() has returned Reply::continues
  bool needs_restart = false;  // promote(): something else has started the server, without the agent's options
};

/// What makes a server that may have diverged follow its primary.
enum class Remedy {
  none,    // the agent has none, and the server may continue as it is
  rejoin,  // a rollback or a new copy
  person,  // the server must not run as it is, and the agent is not allowed to change it
};

namespace operations {

/// Starts the server read-only. Then it follows a primary, or applies what it had received before.
Reply start(const Instance& instance, const Request& request);
/// Never reports a running server as stopped, and acknowledges no commit that waits.
Reply stop(const Instance& instance, const Request& request);
/// Makes the server writable, if the record and the evidence allow it, and after it has applied all that it received.
/// It succeeds only if the server is writable, because the manager then starts the clients' address.
Reply promote(const Instance& instance, const Request& request);
/// Returns the failure of a promotion that only needs more time, and withdraws the promotion score. The helper
/// publishes it again when the server is ready, so the manager neither repeats the promotion nor disturbs the work.
Reply postpone_promotion(const Instance& instance, std::string_view why, Time deadline);
/// Stops writes, and gives the replicas some seconds to apply the last one, so that a switchover is short.
Reply demote(const Instance& instance, const Request& request);

/// Adds to this node's report how far a start is that continues in the background.
void publish_progress(const Instance& instance, const std::string& text);

/// Runs on every node before the promotion of any, and after the fencing that the promotion needs.
void prepare_promotion(const Instance& instance, const Request& request);
/// Publishes this server's history for the election.
void announce_history(const Instance& instance, const Request& request);

/// Returns the node that the newest known record names as the primary; "" if that is this one, or none, or unknown.
std::string primary_to_follow(const Instance& instance, Time deadline);
/// Makes the server a replica of the node. The result and the errors are those of Server::follow().
Result<History> follow(const Instance& instance, const Lock& lock, const std::string& node, Time deadline);
/// Waits until the position that follow() has returned is applied, which ends Manifest::must_follow().
void catch_up(const Instance& instance, const History& position, Time deadline);
/// Compares the server with the node's, unless the manifest or `wants_copy` decides. After Remedy::rejoin, the database
/// is not promoted before it has followed.
Result<Remedy> find_remedy(const Instance& instance, const std::string& node, bool wants_copy, Time deadline);

/// Returns whether the server answers, but does not show its replication within `timeout`. A thread of replication
/// hangs so for a minute after its disk was full, and every operation would wait for it, so the caller kills the
/// server.
bool is_replication_stuck(const Instance& instance, Duration timeout, Time deadline);
/// What a probe does where no server runs: it publishes this node's version of the record, and leaves
/// sync if commits wait for it.
void probe_stopped(const Instance& instance, Time deadline);
/// Call this when the server has exited by itself. If it was the primary and the in-sync replica can take over at once,
/// the instance stays away from this node until then: the manager would wait for its restart, which can take minutes.
void step_aside(const Instance& instance, Time deadline);
/// Withdraws the promotion score of a server that is not running.
void withdraw_score(const Instance& instance, Time deadline);

}  // namespace operations

/// What the log and the status say about a replica that clients could write to.
inline constexpr std::string_view opened_replica_closed =
    "this replica was writable (read_only=0), and is read-only again: the primary would never get what clients write "
    "here";

}  // namespace systole::mysql
