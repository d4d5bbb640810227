// SPDX-License-Identifier: GPL-2.0-or-later
// Reporter asks crmd once a second what has happened, and tells the recipients of the alerts. On each node there is
// one, but only that of the leader reports. Without a leader, each does after 20 s, because then no other would.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "cib/xml/alerts.hpp"
#include "common/client/daemon_link.hpp"
#include "services/alerts/message.hpp"
#include "services/alerts/programs.hpp"
#include "services/alerts/schedule.hpp"

namespace systole::alerts {

/// How the reporter reaches people. Tests only count.
struct Outlets {
  std::function<Result<void>(const Message&, const cib::Recipient&)> send;
  std::function<void(const std::vector<Occasion>&, const std::vector<cib::Alert>&)> run_programs;
  std::function<void(const std::string&)> log;
};

class Reporter {
 public:
  Reporter(DaemonLink& daemon, Outlets outlets) : daemon_(daemon), outlets_(std::move(outlets)) {}

  /// Call this once a second. An error means that crmd did not answer, or not as expected.
  Result<void> poll(std::int64_t now_ms);

 private:
  struct Failure {
    std::int64_t at_ms = 0;
    std::string why = {};  // "": the message was sent, but that is not in the chronicle
  };

  Result<void> report(std::int64_t now_ms);
  Result<void> publish_failure();
  Result<void> read_alerts(const wire::ipc::ClusterInfo& cluster);
  Result<void> read_chronicle(std::int64_t now_ms);
  bool reports(const wire::ipc::ClusterInfo& cluster, std::int64_t now_ms);
  std::vector<Occasion> changed_attributes(std::int64_t now_ms);
  void run_programs(const wire::ipc::ClusterInfo& cluster, std::int64_t now_ms);
  Result<void> inform(std::int64_t now_ms);
  Result<void> inform(const cib::Recipient& recipient, const health::StatusView& view, std::int64_t now_ms);
  Result<void> note(const Informed& known, wire::ChronicleEntry reported);

  DaemonLink& daemon_;
  Outlets outlets_;
  std::optional<Stamp> configuration_;  // from which the alerts were read
  std::vector<cib::Alert> programs_;
  std::vector<cib::Recipient> people_;
  AlertSchedule schedule_;
  wire::ipc::ChronicleReply chronicle_;
  std::optional<std::map<NodeName, cib::Pairs>> attributes_;    // of the nodes, while an alert selects them
  std::optional<std::map<std::uint64_t, std::uint32_t>> seen_;  // the newest entry of each daemon
  AlertSchedule::Entries news_;                                 // not yet passed to the programs
  /// When each entry with a later date was first seen, by its life and number.
  std::map<std::pair<std::uint64_t, std::uint32_t>, std::int64_t> redated_ms_;
  std::uint64_t sequence_ = 0;
  std::int64_t leaderless_ms_ = 0;           // since when; 0: there is a leader
  std::int64_t checked_ms_ = 0;              // when the status was last judged
  std::map<std::string, Failure> failures_;  // of the last attempt, by recipient
  std::optional<std::string> published_;     // as undelivered_attribute
};

/// The program that tells people itself. Other paths in the CIB are alert agents for Pacemaker.
inline constexpr std::string_view own_program = "systole-alerts";
bool is_own(const cib::Alert& alert);

}  // namespace systole::alerts
