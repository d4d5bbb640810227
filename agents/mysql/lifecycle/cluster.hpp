// SPDX-License-Identifier: GPL-2.0-or-later
// What the agent exchanges with the cluster beside the protocol: reader attribute, addresses, certificates, and the
// state of scheduled events. Each call runs a program, so the values sent last are kept in the state file. A value is
// sent again only when it changed, when it is old (the cluster may have lost it), or when the caller sets `insist` (in
// a probe, because this node has just joined).
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>
#include "agents/kit/agent.hpp"
#include "agents/kit/attributes.hpp"
#include "agents/mysql/policy/judge.hpp"
#include "agents/mysql/protocol/record.hpp"
#include "agents/mysql/server/archive_folder.hpp"
#include "agents/mysql/server/replication.hpp"
#include "agents/mysql/server/settings.hpp"
#include "agents/mysql/store/state_file.hpp"

namespace systole::mysql {

/// Returns the present time as LastKnown stores it.
std::int64_t boot_seconds();

class Cluster {
 public:
  Cluster(agents::Call& call, const Settings& settings);

  /// Returns the values as they were when this object was made, or when it last changed them.
  const LastKnown& last_known() const { return last_known_; }
  /// Applies the change to the stored value. Background processes, such as a rejoin, change it at the same time
  /// as operations do, so it is read again under a lock.
  void remember(const std::function<void(LastKnown&)>& change);
  /// Notes the role of this server process, for monitors whose account the server refuses.
  void note_role(const ServerProcess& process, bool promoted);
  /// Whether note_role() last noted this process as promoted. This is reliable, because only the agent changes a
  /// server's role.
  bool was_promoted(const ServerProcess& process) const;

  /// Whether the server is known to run with other parameters than the present ones.
  bool has_old_parameters() const {
    return !last_known_.parameters.empty() &&
           (last_known_.parameters != settings_.launch_parameters || last_known_.variables != settings_.variables);
  }

  void note_primary(const std::string& node, const std::string& host);

  void publish_readable(bool may_read, bool insist = false);
  /// Publishes this node's address as that of the primary, for the shell agents.
  void publish_primary();
  /// Publishes LastKnown::options, if there are any, for a server that joins.
  void publish_options();
  /// Withdraws the attributes of a stopped server, and clears LastKnown.
  void withdraw();
  /// Publishes how this node's server proves its identity to the others, see peer_tls.hpp.
  Result<void> publish_tls(const TlsOffer& offer);
  /// Reads how the other servers prove theirs. Fails if the server at `host` has never announced it: then every
  /// connection to it fails, too.
  Result<void> learn_tls(const std::string& host);

  const std::string& self();
  /// Whether the values were last sent so long ago that they should be sent again.
  bool is_time_to_repeat() const;
  /// Where errant transactions of this database are archived.
  ArchivePlace archives() const { return archive_place(call_); }
  /// This node's copy of the primary record; an empty record if there is none.
  Result<Record> own_copy() const;
  /// The other nodes that run an instance and are not being stopped, according to the cluster manager.
  std::vector<std::string> live_others();

  /// The node's permanent attribute <resource>_mysql_master_IP, or its name if that is not set. While the cluster does
  /// not answer, this returns the last known value, and fails if there is none.
  Result<std::string> address_of(const std::string& node);
  /// Returns where other servers reach the node's server, after learn_tls().
  Result<PrimaryAddress> server_of(const std::string& node);
  /// Like address_of(self()), but asks the cluster only once.
  Result<std::string> own_address();
  /// Whether this node's <resource>_mysql_master_IP is an address that this machine does not have.
  bool has_lost_address();
  /// Replaces it by the address that this machine uses to reach one of `others`.
  void renew_address(const std::vector<std::string>& others);
  /// The last primary's address, from <resource>_REPL_INFO; "": none.
  Result<std::string> published_primary();

  /// Whether events run on the primary: as an administrator last set it by hand (<resource>_events), or else as
  /// `configured`. An error means that this is unknown.
  Result<bool> kept_events(bool configured);
  Result<void> keep_events(bool run);

 private:
  Time tool_deadline() const;

  agents::Call& call_;
  const Settings& settings_;
  agents::Attributes attributes_;
  std::string resource_, self_;
  LastKnown last_known_;
  std::map<std::string, std::string> addresses_;  // by node, as last reported by the cluster
};

}  // namespace systole::mysql
