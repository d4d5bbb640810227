// SPDX-License-Identifier: GPL-2.0-or-later
// The single statements with which the shipped code follows a primary and drains a relay log. The world moves on
// between any two of them, and each can be harmed.
#include "agents/mysql/protocol/drain.hpp"
#include "agents/mysql/protocol/follow.hpp"
#include "tests/sim/database/port_process.hpp"

namespace systole::sim_database {

using mysql::History;

class PortProcess::Statements final : public mysql::FollowSteps, public mysql::DrainSteps {
 public:
  Statements(PortProcess& process, std::string primary, Time deadline)
      : process_(process), primary_(std::move(primary)), deadline_(deadline) {}

  Result<mysql::Variables> variables() override {
    return ask("poll", [&] {
      return mysql::Variables{.read_only = server_.read_only,
                              .server_id = server_.id,
                              .binlog_position = position_of(server_),
                              .binlog_state = sim_database::state_of(server_),
                              .replicated = position_of(server_)};
    });
  }

  /// A restarted server has its settings, but does not know what it had received.
  Result<std::optional<mysql::Replication>> replication() override {
    return ask("poll", [&] {
      auto status = process_.facts_now("").replication;
      if (status && !server_.applies_files) status->received = last_received();
      if (!status && !server_.relay.empty())
        status = {.sql_running = server_.applier, .by_gtid = !server_.applies_files};
      if (status && server_.applies_files) status->received_to.file = mysql::no_log_file;
      return status;
    });
  }

  Result<void> discard_relay_log() override { return Error{Errc::invalid, "this is not simulated"}; }

  Result<mysql::RelayScan> scan(const mysql::Variables&, const GtidList&) override {
    return ask("scan", [&] {
      if (server_.relay.empty()) return mysql::RelayScan{};
      const mysql::Gtid first = gtid_of(server_.relay.front());
      mysql::RelayScan found{
          .received = last_received(), .resume = mysql::LogPlace{}, .first = first, .unapplied = server_.relay.size()};
      if (server_.relay_damaged) found.gap = {std::nullopt, first};
      return found;
    });
  }

  Result<History> received() override { return as_history(received_by(*this)); }
  Result<bool> logged_only_maintenance(const GtidList&) override { return false; }
  bool pause() override {
    process_.end_lock();
    return process_.pause(20ms, deadline_);
  }

  Result<mysql::PeerHistory> ask_primary() override {
    return process_.call(Port::host, "ask_primary", deadline_, [&]() -> Result<mysql::PeerHistory> {
      const auto other = process_.connect_to_primary(primary_, process_.ports_.within(3s, deadline_));
      if (!other) return other.error();
      const sim_database::Server& peer = world_.node(*other).server;
      return mysql::PeerHistory{.state = sim_database::state_of(peer), .writable = true, .logged = position_of(peer)};
    });
  }

  Result<void> convert_position() override { return {}; }
  Result<void> check_fit(const mysql::PeerHistory&) override {
    if (server_.version.series() >= world_.node(world_.index_of(primary_)).server.version.series()) return {};
    return Error{Errc::protocol, "an older series cannot follow"};
  }
  Result<void> set_strict(bool) override { return {}; }
  Result<unsigned> set_workers(unsigned) override { return 0U; }
  Result<std::optional<std::string>> archive_received(const mysql::PeerHistory&) override {
    return ask("archive_received", [] { return std::optional<std::string>("an archive"); });
  }

  Result<void> stop_receiver() override {
    return run("stop_receiver", [&] { world_.stop_receiver(n_); });
  }
  Result<void> stop_replication() override {
    return run("stop_replication", [&] {
      world_.stop_receiver(n_);
      server_.applier = false;
    });
  }
  Result<void> start_applier() override {
    return run("start_applier", [&] {
      server_.applier = !server_.applier_failed;
      world_.apply_some(n_);
    });
  }
  Result<void> apply_from(const mysql::LogPlace&, bool) override {
    return run("apply_from", [&] {
      world_.count("drain from files");
      server_.applies_files = true;
    });
  }
  Result<void> return_to_gtids() override {
    return run("return_to_gtids", [&] { delete_relay_log(); });
  }

  Result<History> drain() override {
    world_.count("drain before following");
    return process_.drain_until(process_.ports_.within(process_.ports_.left_until(deadline_) / 2));
  }
  Result<void> change_primary(const mysql::Variables&) override {
    return run("change_primary", [&] {
      delete_relay_log();
      world_.check_successors();  // it would have fetched everything again before the next regular check
      server_.needs_copy = server_.delays = server_.receiver.diverged = false;
      server_.receiver.password = process_.here().password;
      server_.receiver.is_denied = false;
      server_.receiver.source = world_.index_of(primary_);
    });
  }
  Result<void> set_may_acknowledge(bool may) override {
    return run("set_may_acknowledge", [&] { server_.slave_enabled = may; });
  }
  Result<void> start_replication() override {
    return run("start_replication", [&] {
      if (server_.receiver.source >= 0) world_.start_replication(n_, server_.receiver.source);
    });
  }

  Result<void> mark_incomplete(const std::string& why) override { return process_.mark_incomplete(why); }
  Result<void> require_following() override { return process_.require_following(); }
  Result<void> end_following_at(const History& position) override {
    return process_.perform(Port::disk, "end_following_at", never, [&] { server_.target = position.list; });
  }
  void warn(const std::string& text) override { process_.ports_.warn(text); }

  static Result<History> as_history(const Result<GtidList>& list) {
    return list ? Result<History>(*list) : list.error();
  }

 private:
  template <class Answer>
  Result<std::invoke_result_t<Answer>> ask(std::string_view name, Answer answer) {
    return process_.call(Port::server, name, deadline_, [&] { return Result<std::invoke_result_t<Answer>>(answer()); });
  }
  Result<void> run(std::string_view name, const std::function<void()>& effect) {
    return process_.perform(Port::server, name, deadline_, effect);
  }
  GtidList last_received() const {
    return server_.relay.empty() ? GtidList{} : GtidList{gtid_of(server_.relay.back())};
  }
  void delete_relay_log() {
    if (!server_.relay.empty()) world_.count("relay log wiped");
    server_.relay.clear();
    server_.relay_damaged = server_.applies_files = false;
  }

  PortProcess& process_;
  World& world_ = process_.world_;
  const int n_ = process_.n_;
  sim_database::Server& server_ = process_.database();
  const std::string primary_;
  const Time deadline_;
};

Result<History> PortProcess::follow(const Lock&, const std::string& node, const mysql::MayAcknowledge& acknowledges,
                                    Time deadline) {
  end_lock();
  // Only this scenario rules out that the cluster's record is unknown here, or that this node's copy was just lost.
  if (world_.plan_.scenario == Scenario::rewind_forgotten && !here().own.exists())
    world_.fail(here().name + " follows before it has a record, which could hide a rewind", false);
  Statements statements(*this, node, deadline);
  return follow_primary(statements, node, acknowledges);
}

Result<History> PortProcess::drain(const Lock&, Time deadline) {
  return drain_until(deadline);
}

Result<History> PortProcess::drain_until(Time deadline) {
  end_lock();
  database().delays = false;
  Statements statements(*this, "", deadline);
  const auto drained = drain_received(statements, true);  // no server has a past outside the cluster
  if (!drained && drained.error().code == Errc::corrupt) world_.count("drain impossible");
  return Statements::as_history(drained);
}

}  // namespace systole::sim_database
