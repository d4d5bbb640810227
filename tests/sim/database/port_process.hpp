// SPDX-License-Identifier: GPL-2.0-or-later
// A process that runs the controller's shipped decisions, and is all of their ports.
#pragma once

#include "agents/mysql/policy/requests.hpp"
#include "agents/mysql/protocol/operations.hpp"
#include "tests/sim/database/process.hpp"

namespace systole::sim_database {

class PortProcess final : public Process,
                          mysql::Server,
                          mysql::Manager,
                          mysql::NodeState,
                          mysql::Manifest,
                          mysql::Host,
                          mysql::RepairPort,
                          mysql::PasswordPort,
                          mysql::RequestPort {
 public:
  using GtidList = mysql::GtidList;
  using Lock = mysql::Lock;
  using Reply = mysql::Reply;

  PortProcess(World& world, int n, std::string name);
  ~PortProcess() override { unwind(); }

  Reply act(const executor::RunAgent& run) override;
  bool blocks_writers() const override { return blocks_writers_; }
  /// The loop of the resident helper.
  void supervise();
  /// The job `repair`.
  void repair(mysql::RepairCause cause) { mysql::repair(ports_, *this, cause); }
  /// Without begin(), a call of this port runs on the caller's stack, and moves the world on until it returns.
  mysql::Server& server() { return *this; }

 private:
  class Statements;
  Result<void> tell(std::string_view name, wire::ipc::Request request, Time deadline) const;
  Result<std::map<std::string, std::string>> everywhere(std::string_view name, const std::string& attribute,
                                                        Time deadline) const;
  Reply monitor(Time deadline);
  mysql::Facts facts_now(const std::string& primary) const;
  Result<int> connect_to_primary(const std::string& node, Time deadline) const;
  bool close_opened();
  void end_lock();
  Result<mysql::History> drain_until(Time deadline);
  Result<int> connect_to(const std::string& node, Time deadline) const;

  // mysql::Server; server_port.cpp
  Result<bool> is_running() override;
  bool is_working(Time deadline) override;
  bool must_create_database() override { return false; }
  Reply prepare(const Lock& lock, const Record& record, Time deadline) override;
  Result<std::string> check_last_exit() override;
  Result<void> launch(const Lock& lock, const mysql::Launch& launch, Time deadline) override;
  Result<void> check_recovery(bool is_replica, Time deadline) override;
  Reply make_ready(const Lock& lock, Time deadline) override;
  Result<void> abandon_copy(const Lock&) override { return {}; }  // a simulated copy has no files
  Result<void> shut_down(bool kills, Time deadline) override;
  bool acknowledges_at_shutdown() const override { return world_.plan_.is_mysql; }
  Result<void> kill() override;
  Result<mysql::Sample> status(Time deadline) override;
  mysql::ServerView sample(Time deadline) override;
  Result<mysql::History> applied(Time deadline) override;
  Result<mysql::History> history(Time deadline) override;
  Result<Record> stored_record(Time deadline) override;
  void locate(const std::vector<std::string>&) override {}
  Result<mysql::PeerHistory> ask_peer(const std::string& node, Time deadline) override;
  Result<mysql::Relation> relation_to(const std::string& node, Time deadline) override;
  Result<mysql::History> follow(const Lock& lock, const std::string& node, const mysql::MayAcknowledge& acknowledges,
                                Time deadline) override;
  Result<void> start_receiver(const Lock& lock, Time deadline) override;
  Result<void> start_applier(const Lock& lock, Time deadline) override;
  bool catch_up(const mysql::History& position, Time deadline) override;
  Result<mysql::History> drain(const Lock& lock, Time deadline) override;
  Result<void> acknowledge(const Lock& lock, bool on, Time deadline) override;
  Result<void> revoke_acknowledgement_on_reconnect(const Lock& lock, Time deadline) override;
  Result<void> flush_lazily(const Lock& lock, bool on, Time deadline) override;
  Result<void> flush_relay_log(const Lock& lock, bool on, Time deadline) override;
  Result<Abandoned> abandon_received(const Lock& lock, Time deadline) override;
  Result<void> end_replication(const Lock& lock, Time deadline) override;
  Result<void> renew_server_id(const Lock& lock, Time deadline) override;
  Result<void> drop_lost_tables(const Lock& lock, Time deadline) override;
  Result<void> begin_epoch(const Lock& lock, const Record& record, Time deadline) override;
  Result<void> set_semi_sync(const Lock& lock, bool on, Time deadline) override;
  Result<mysql::History> commit_barrier(const Record& record, Time deadline) override;
  Result<void> hold_writes(bool on, Time deadline) override;
  Result<void> end_streams(Time deadline) override;
  Result<void> repair_history(const Lock& lock, const mysql::RepairHistory& repair, const Record& record,
                              Time deadline) override;
  Result<void> open(const Lock& lock, Time deadline) override;
  Result<void> close(Time deadline) override;
  Result<bool> close_if_replica(Time deadline) override;
  void dismiss_clients(bool, Time) override {}
  Result<void> remove_outside_sources(bool, const Result<std::string>&, Time) override { return {}; }
  void take_over_events(Time) override {}
  void hand_over_events(Time) override {}

  // mysql::Manager; node_ports.cpp, as are the others
  Result<Record> record(Time deadline) const override;
  Outcome replace_record(const Record& from, const Record& wanted, Time deadline) const override;
  Result<std::vector<std::string>> members(Time deadline) const override;
  Result<mysql::Safeguards> safeguards(Time deadline) const override;
  std::int64_t wall_seconds() const override { return to_ms(time().time_since_epoch()) / 1000; }
  Result<bool> fenced(const std::string& node, std::int64_t last_seen_s, Time deadline) const override;
  // Only Pacemaker needs these.
  Result<void> hand_over(const mysql::Record&, Time) const override { return {}; }
  Result<Handover> handover_of(const mysql::Record&, Time) const override { return Handover::none; }
  Result<std::map<std::string, Report>> reports(Time deadline) const override;
  Result<std::map<std::string, std::string>> histories(Time deadline) const override;
  Result<void> publish(const Report& report, Time deadline) const override;
  Result<void> withdraw_report(Time deadline) const override;
  Result<void> publish_history(const mysql::History& history, Time deadline) const override;
  Result<std::string> mark(Time deadline) const override;
  Result<void> set_mark(const std::string& text, Time deadline) const override;
  Result<int> preference(const std::string& node, Time deadline) const override;
  Result<void> set_score(std::optional<int> score, Time deadline) const override;
  Result<void> set_score_of(const std::string& node, int score, Time deadline) const override;
  Result<void> set_banned(const std::string& node, bool banned, Time deadline) const override;
  Result<void> have_probed(const std::string& node, Time deadline) const override;
  Result<void> forget_failures(const std::string& node, Time deadline) const override;
  Result<bool> is_changing_settings(Time) const override { return false; }
  Result<std::optional<mysql::AdminRequest>> admin_request(const std::string& node, mysql::RequestSlot slot,
                                                           Time deadline) const override;
  Result<void> store_admin_request(const std::string& node, mysql::RequestSlot slot,
                                   const std::optional<mysql::AdminRequest>& request, Time deadline) const override;

  // mysql::NodeState
  Result<Record> read() const override;
  Result<void> keep(const Record& record) const override;
  std::optional<Record> operator_confirmed(const std::string&) const override { return here().operator_confirmed; }
  void clear_override() const override { here().operator_confirmed.reset(); }
  Result<SeenMembers> seen_members() const override;
  void keep_members(const SeenMembers& all) const override;
  Result<mysql::Repairs> repairs() const override;
  Result<void> change_repairs(const std::function<void(mysql::Repairs&)>& change) const override;

  // mysql::Manifest
  Result<std::string> identity() const override { return database().identity; }
  Result<std::string> give_identity() const override;
  Result<bool> has_been_used() const override { return !database().is_unused; }
  Result<std::string> why_incomplete() const override;
  Result<void> mark_incomplete(const std::string& why) const override;
  Result<void> mark_complete() const override;
  std::string why_copy_is_needed() const override { return {}; }
  bool has_ready_copy() const override { return database().ready_copy.has_value(); }
  bool is_rejoining() const override { return false; }
  bool must_follow() const override { return database().must_follow; }
  Result<void> require_following() const override;
  void note_reached(const mysql::History& position) const override;

  // mysql::Host
  Time time() const override { return world_.now_; }
  bool pause(Duration span, Time deadline) override;
  void say(mysql::Say::Level level, const std::string& text) override;
  void report_loss(const std::string& text) override { say(mysql::Say::Level::error, text); }
  void start_helper() override;
  Result<Lock> try_lock() override;
  Result<mysql::JobStatus> job_status(mysql::Job job) override;
  Result<void> kill_jobs(const std::vector<mysql::Job>& jobs) override;

  // mysql::RequestPort
  std::optional<std::string> poll_check(const mysql::AdminRequest& request) override;
  void cancel_check() override {}
  Result<void> start_upgrade(const std::string& by) override;
  Result<void> clear_moves(Time deadline) override;
  Result<void> confirm(const Record& record, const std::string& identity) override;

  // mysql::RepairPort; repair_port.cpp
  Result<void> start_job(mysql::RepairCause cause) override;
  mysql::Facts facts(const std::string& primary, Time deadline) override;
  Result<std::string> roll_back(const Lock& lock, const std::string& primary, const Progress& progress) override;
  mysql::CopyFacts copy_facts() override { return {}; }
  Result<void> check_room() override { return {}; }
  Result<void> fetch_copy(const std::string& donor, const Progress& progress,
                          const std::function<void()>& begins) override;
  Result<void> adopt_copy(const Lock& lock, const mysql::Record& record, bool disposable) override;

  // mysql::PasswordPort; repair_port.cpp
  mysql::PasswordRound own_round() override { return here().password; }
  Result<void> adopt(const mysql::PasswordRound& round) override;
  Result<void> log_in(const std::string& node, const mysql::PasswordRound& round, Time deadline) override;
  Result<mysql::AccountState> account(Time deadline) override;
  Result<void> set_account(const mysql::AccountState& state, Time deadline) override;

  mysql::Instance ports_;
  std::optional<sim_database::Server::Copy> fetched_;
  bool blocks_writers_ = false;
};

}  // namespace systole::sim_database
