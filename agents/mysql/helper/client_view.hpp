// SPDX-License-Identifier: GPL-2.0-or-later
// The resident helper's check of what clients see. A replica runs the canary. So does a primary without replicas;
// otherwise it checks that clients could connect to them after a failover. Replication uses a port of its own, so it
// continues when a firewall closes the clients' port.
#pragma once

#include <deque>
#include <map>
#include <optional>
#include <string>

#include "agents/mysql/helper/instance.hpp"
#include "agents/mysql/jobs/client_probe.hpp"

namespace systole::mysql {

class ClientView {
 public:
  /// `here` must outlive this object.
  explicit ClientView(LocalInstance& local);

  /// Takes what the nodes publish.
  void hear(std::map<std::string, Report> reports);
  /// Call this after each sample. It never waits for a server. `disk_fails_since`: this node's.
  void step(const SeenServer& seen, const Record& record, std::optional<Time> disk_fails_since);

  CanaryReport report() const { return canary_ ? canary_->report() : CanaryReport{}; }
  /// Returns the nodes whose port is closed, as in Report::closed_ports.
  std::string closed_ports() const;

 private:
  void run_canary(const SeenServer& seen, const Record& record, std::optional<Time> disk_fails_since);
  Canary::Seen evidence(const SeenServer& seen, const Record& record, std::optional<Time> disk_fails_since);
  void begin_attempt(const Attempt& attempt, const std::string& node, const std::string& address);
  void report_changes();
  void check_replicas();
  void note_own(bool closed);

  LocalInstance& here_;
  ClientProbe client_;
  std::map<std::string, Report> others_;
  bool has_heard_ = false;
  std::map<std::string, std::string> hosts_;  // by node; they are looked up again after a failure

  std::optional<Canary> canary_;
  std::uint64_t epoch_ = 0;             // of the primary that it probes
  std::optional<std::string> address_;  // of the clients; "": they use the node's own; nullopt: unknown
  Time next_address_{}, next_report_{};
  History received_;
  std::deque<Canary::Change> unreported_;

  std::string probed_;                        // the replica that was probed last
  std::map<std::string, unsigned> failures_;  // by replica: attempts in a row that have failed
  bool is_control_ = false;                   // the attempt uses its port for replication
  Time next_check_{};
  // Only other nodes can test this node's port. Their last result stays valid when they fail and this node takes over.
  bool own_is_closed_;
};

}  // namespace systole::mysql
