// SPDX-License-Identifier: GPL-2.0-or-later
// The resident helper's check of what clients see. A replica runs the canary. So does a primary without replicas;
// otherwise it checks that clients could connect to them after a failover.
#pragma once

#include <deque>
#include <map>
#include <optional>
#include <string>

#include "agents/mysql/helper/instance.hpp"
#include "agents/mysql/workers/client_probe.hpp"

namespace systole::mysql {

class ClientView {
 public:
  /// `instance` must outlive this object.
  explicit ClientView(LocalInstance& local);

  /// Takes what the nodes publish.
  void hear(std::map<std::string, Report> reports);
  /// Call this after each sample. It never waits for a server. `disk_fails_since`: this node's.
  void step(const ServerView& seen, const Record& record, std::optional<Time> disk_fails_since);

  CanaryReport report() const { return canary_ ? canary_->report() : CanaryReport{}; }
  /// Returns the nodes whose port is closed, as in Report::closed_ports.
  std::string closed_ports() const;
  /// Returns Report::is_deserted.
  bool is_deserted() const;

 private:
  void run_canary(const ServerView& seen, const Record& record, std::optional<Time> disk_fails_since);
  Canary::Seen evidence(const ServerView& seen, const Record& record, std::optional<Time> disk_fails_since);
  void begin_attempt(const Attempt& attempt, const std::string& node, const std::string& address);
  void report_changes();
  void note_served(Time at);
  void report_last_served();
  void watch_writes(const ServerView& seen);
  void check_ports(const Record& record);
  void note_own(bool closed);

  LocalInstance& instance_;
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
  Time sampled_at_{}, served_at_{};
  bool was_deserted_ = false;  // as the primary has last reported

  WriteWatch writes_;
  std::optional<Time> cut_off_at_;  // since then, no replica receives from this primary
  bool own_probe_fails_ = false;

  std::string probed_;                        // the node that was probed last
  std::map<std::string, unsigned> failures_;  // by replica: attempts in a row that have failed
  bool is_control_ = false;                   // the attempt uses its port for replication
  Time next_check_{};
  // Only other nodes can test this node's port. Their last result stays valid when they fail and this node takes over.
  bool own_is_closed_;
};

}  // namespace systole::mysql
