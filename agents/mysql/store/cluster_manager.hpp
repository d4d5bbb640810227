// SPDX-License-Identifier: GPL-2.0-or-later
// The port Manager for Pacemaker and for crmd, through the command-line tools that both have.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "agents/kit/attributes.hpp"
#include "agents/mysql/protocol/ports.hpp"
#include "common/log/log.hpp"
#include "common/wire/request_event.hpp"

namespace systole::mysql {

/// Returns the name of the property with the primary's address, as the shell agents have it.
std::string primary_property(std::string_view resource);
/// Whether scheduled events run on the primary: "on" or "off".
std::string events_property(std::string_view resource);

class ClusterManager : public Manager {
 public:
  /// `env` and `log` must outlive this object.
  ClusterManager(const Environment& env, Log& log, std::string resource);

  /// For a process that polls, because starting a program costs more than the request. Under crmd, the record, the
  /// members, the reports and the requests are then read from its socket. If that fails, as with the daemon of another
  /// release, the installed tools are asked.
  void prefer_socket();

  Result<Record> record(Time deadline) const override;
  Outcome replace_record(const Record& from, const Record& wanted, Time deadline) const override;
  Result<std::vector<std::string>> members(Time deadline) const override;
  /// Asking runs a program, so an answer is used for a while. That there are none makes silence count as evidence, so
  /// this answer expires sooner, and as soon as members() sees a change.
  Result<Safeguards> safeguards(Time deadline) const override;
  std::int64_t wall_seconds() const override;
  Result<bool> fenced(const std::string& node, std::int64_t last_seen_s, Time deadline) const override;
  Result<void> hand_over(const Record& record, Time deadline) const override;
  Result<Handover> handover_of(const Record& record, Time deadline) const override;
  Result<std::map<std::string, Report>> reports(Time deadline) const override;
  Result<std::map<std::string, std::string>> histories(Time deadline) const override;
  Result<void> publish(const Report& report, Time deadline) const override;
  Result<void> withdraw_report(Time deadline) const override;
  Result<void> publish_history(const History& history, Time deadline) const override;
  Result<std::string> mark(Time deadline) const override;
  Result<void> set_mark(const std::string& text, Time deadline) const override;
  Result<int> preference(const std::string& node, Time deadline) const override;
  Result<void> set_score(std::optional<int> score, Time deadline) const override;
  Result<void> set_score_of(const std::string& node, int score, Time deadline) const override;
  Result<void> set_banned(const std::string& node, bool banned, Time deadline) const override;
  Result<void> have_probed(const std::string& node, Time deadline) const override;
  Result<void> forget_failures(const std::string& node, Time deadline) const override;
  Result<bool> is_changing_settings(Time deadline) const override;
  Result<std::optional<AdminRequest>> admin_request(const std::string& node, RequestSlot slot,
                                                    Time deadline) const override;
  Result<void> store_admin_request(const std::string& node, RequestSlot slot,
                                   const std::optional<AdminRequest>& request, Time deadline) const override;

  /// Returns the address of an IPaddr or IPaddr2 resource that must run where the database is promoted; "": none.
  Result<std::string> clients_address(Time deadline) const;
  /// Returns the values of a parameter in all resources that meet an XPath condition.
  Result<std::vector<std::string>> parameter_values(std::string_view condition, std::string_view name,
                                                    Time deadline) const;
  /// Removes the preference that `systole move` or `crm_resource --move` has left for the clone, if there is one.
  Result<void> clear_moves(Time deadline) const;
  /// Removes the record and the properties above, when the cluster no longer has the database.
  Result<void> remove(Time deadline) const;

 private:
  Result<Safeguards> ask_safeguards(Time deadline) const;
  Result<std::string> ask_record(Time deadline) const;
  Result<std::vector<std::string>> ask_members(Time deadline) const;
  /// Returns an attribute's values by node; nullopt if the tools must be asked. An empty `node` means all nodes.
  std::optional<std::map<std::string, std::string>> ask_socket(const std::string& name, const std::string& node,
                                                               Time deadline) const;
  Outcome create(const Record& wanted, Time deadline) const;
  /// Returns the node's element in Pacemaker's status; "" if there is none.
  Result<std::string> node_state(const std::string& node, Time deadline) const;
  std::string report_name() const { return report_attribute(resource_); }

  const Environment& env_;
  Log& log_;
  agents::Attributes attributes_;
  std::string resource_;
  std::string run_directory_;  // of crmd's socket; "": only the tools are asked
  mutable Safeguards safeguards_;
  mutable Time safeguards_until_{};
  mutable std::vector<std::string> members_;  // the last answer
};

/// Returns what `systole events` shows of this stage. A restore's job reports for itself, and a standby or a move
/// appears as its change of the configuration.
std::optional<wire::RequestEvent> event_of(const AdminRequest& request);

}  // namespace systole::mysql
