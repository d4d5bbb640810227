// SPDX-License-Identifier: GPL-2.0-or-later
// The port Server for a real server: its process, and statements over one connection that stays open. launch.cpp has
// all that concerns the process. What depends on the product is behind Flavor and Dialect.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "agents/kit/agent.hpp"
#include "agents/mysql/lifecycle/cluster.hpp"
#include "agents/mysql/protocol/ports.hpp"
#include "agents/mysql/server/flavor.hpp"
#include "agents/mysql/server/log_place.hpp"
#include "agents/mysql/server/sampler.hpp"
#include "agents/mysql/server/sessions.hpp"
#include "common/base/handles.hpp"

namespace systole::mysql {

/// What an action has found out about the server's program and its configuration.
struct Program {
  /// All options for actions that prepare a server; for others perhaps only additional_parameters.
  std::vector<std::string> options = {};
  bool wants_events = false;             // the configuration turns the event scheduler on
  std::string configuration_fault = {};  // why the server cannot read its configuration
  bool knows_datadir = true;             // from a parameter or from that configuration
  /// If set, it replaces Flavor::drain(). A test program applies nothing, and shows that the loss is detected.
  Result<History> (*drain)(LocalServer&, const Settings&, Deadline) = nullptr;
  /// The agent's own check, with which the helper answers monitors; see routine_monitor().
  std::optional<OcfCode> (*routine_monitor)(Environment) = nullptr;
};

/// Returns whether `systole mysql join` has not prepared this machine, and its datadir has never been the cluster's.
/// The machine has replaced another one of the same name. A server on it is not the resource's, and is left alone.
bool is_new_machine(const Settings& settings);

/// Like ServerProcess::find(), but if the datadir is unknown, every server on this machine may be the right one.
Result<ServerProcess> find_server(const Settings& settings, const Program& program);

/// Provides what a server needs before it can start: folders that its user can write to, and a database.
/// Returns `permission` if a folder cannot be created or the server's user cannot write to it, and `generic` if no
/// database could be created. `record` is the newest known record.
Reply prepare_machine(const Lock& lock, const Settings& settings, agents::Call& call, Cluster& cluster,
                      const Record& record, Deadline deadline);

/// Opens the error log for the server's first messages. In a folder of root's, root creates the file and gives it to
/// the server's user; any other file is opened with that user's rights.
Result<Fd> open_error_log(const Settings& settings);

class SqlServer : public Server {
 public:
  /// The references must outlive this object.
  SqlServer(agents::Call& call, const Settings& settings, Cluster& cluster, Program program)
      : call_(call), settings_(settings), cluster_(cluster), program_(std::move(program)) {}

  const Program& program() const { return program_; }
  Sampler& sampler() { return sampler_; }
  /// Whether prepare() has failed because the disk did not answer.
  bool has_disk_hung() const { return disk_hung_; }
  /// The version of the system tables that prepare() has found outdated, and that make_ready() upgrades.
  std::optional<Version>& old_tables() { return old_tables_; }
  /// Returns the connection, which is opened if necessary.
  Result<LocalServer*> connection(Time deadline) { return sampler_.connect(Deadline(deadline)); }
  /// From now on, no session can hold up a statement or the applier for longer than `grace`.
  Result<void> take_precedence(std::string work, Duration grace, Time deadline);
  void give_up_precedence() { precedence_.reset(); }

  Result<bool> is_running() override;
  bool is_working(Time deadline) override;
  bool must_create_database() override;
  Reply prepare(const Lock& lock, const Record& record, Time deadline) override;
  Result<std::string> check_last_exit() override;
  /// Errc::permission: the server runs, but refuses the agent's login.
  Result<void> launch(const Lock& lock, const Launch& launch, Time deadline) override;
  Result<void> check_recovery(bool is_replica, Time deadline) override;
  Reply make_ready(const Lock& lock, Time deadline) override;
  Result<void> abandon_copy(const Lock& lock) override;
  Result<void> shut_down(bool kills, Time deadline) override;
  bool acknowledges_at_shutdown() const override { return flavor_.acknowledges_at_shutdown(); }
  Result<void> kill() override;

  Result<Sample> status(Time deadline) override;
  ServerView sample(Time deadline) override;
  Result<History> applied(Time deadline) override;
  Result<History> history(Time deadline) override;
  Result<Record> stored_record(Time deadline) override;
  void locate(const std::vector<std::string>& nodes) override;
  Result<PeerHistory> ask_peer(const std::string& node, Time deadline) override;
  Result<Relation> relation_to(const std::string& node, Time deadline) override;

  Result<History> follow(const Lock& lock, const std::string& node, const MayAcknowledge& acknowledges,
                         Time deadline) override;
  Result<void> start_receiver(const Lock& lock, Time deadline) override;
  Result<void> start_applier(const Lock& lock, Time deadline) override;
  bool catch_up(const History& position, Time deadline) override;
  Result<History> drain(const Lock& lock, Time deadline) override;
  Result<Abandoned> abandon_received(const Lock& lock, Time deadline) override;
  Result<void> acknowledge(const Lock& lock, bool on, Time deadline) override;
  Result<void> revoke_acknowledgement_on_reconnect(const Lock& lock, Time deadline) override;
  Result<void> flush_lazily(const Lock& lock, bool on, Time deadline) override;
  Result<void> flush_relay_log(const Lock& lock, bool on, Time deadline) override;
  Result<void> end_replication(const Lock& lock, Time deadline) override;

  Result<void> renew_server_id(const Lock& lock, Time deadline) override;
  Result<void> drop_lost_tables(const Lock& lock, Time deadline) override;
  Result<void> begin_epoch(const Lock& lock, const Record& record, Time deadline) override;
  Result<void> set_semi_sync(const Lock& lock, bool on, Time deadline) override;
  Result<History> commit_barrier(const Record& record, Time deadline) override;
  Result<void> hold_writes(bool on, Time deadline) override;
  Result<void> end_streams(Time deadline) override;
  Result<void> repair_history(const Lock& lock, const RepairHistory& repair, const Record& record,
                              Time deadline) override;

  Result<void> open(const Lock& lock, Time deadline) override;
  Result<void> close(Time deadline) override;
  Result<bool> close_if_replica(Time deadline) override;
  void dismiss_clients(bool was_writable, Time deadline) override;
  Result<void> remove_outside_sources(bool was_primary, const Result<std::string>& successor, Time deadline) override;
  void take_over_events(Time deadline) override;
  void hand_over_events(Time deadline) override;

 private:
  Result<void> end_lazy_flushing(Time deadline);
  /// Calls `work` with the connection and the deadline.
  template <class Work>
  std::invoke_result_t<Work, LocalServer&, Deadline> with_connection(Time deadline, Work work) {
    const auto server = connection(deadline);
    if (!server) return server.error();
    return work(**server, Deadline(deadline));
  }
  void note_role(bool promoted);

  agents::Call& call_;
  const Settings& settings_;
  Cluster& cluster_;
  Program program_;
  LogKeeping log_keeping_;  // from prepare()
  const Flavor& flavor_ = flavor_of(settings_.product);
  Sampler sampler_{settings_};
  SessionGuard barrier_guard_{settings_, call_.log(), "the way of a replica into sync"};
  std::optional<SessionGuard> guard_;
  std::optional<BlockerKiller> precedence_;
  std::map<std::string, Result<std::string>> hosts_;  // by node, since locate()
  Time next_lazy_attempt_{};
  bool disk_hung_ = false;
  bool was_refused_ = false;           // by a peer, which may have a new certificate
  std::optional<Version> old_tables_;  // the system tables that the launched server must upgrade
};

}  // namespace systole::mysql
