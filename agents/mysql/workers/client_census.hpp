// SPDX-License-Identifier: GPL-2.0-or-later
// Reads who uses this node's server, and shuts out the clients that write to a replica (ADR 74). It runs in a child of
// the helper, because its cost grows with the number of sessions and accounts.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "agents/mysql/policy/client_tracker.hpp"
#include "agents/mysql/server/server.hpp"
#include "agents/mysql/store/cluster_manager.hpp"
#include "common/net/sockets.hpp"

namespace systole::mysql {

class ClientCensus {
 public:
  struct Question {
    bool was_written_to = false;             // this replica has logged a transaction of its own since the last question
    std::vector<std::string> shut_out = {};  // earlier, and still to be refused

    void fields(auto& archive) { archive(was_written_to)(shut_out); }
  };
  struct Outcome {
    std::optional<ClientReport> report = {};  // without `shut_out`; nullopt: see `failure`
    std::string failure = {};
    std::vector<std::string> shut_out = {};  // just now, as USER@HOST
    std::vector<std::string> done = {};      // what that took, for the log

    void fields(auto& archive) { archive(report)(failure)(shut_out)(done); }
  };

  /// `settings` and `manager` must outlive this object. `known` is what the previous census has found.
  ClientCensus(const Settings& settings, const ClusterManager& manager, const std::vector<Client>& known)
      : settings_(settings), manager_(manager), tracker_(boot_time(), known) {}

  /// It logs in each time, so that it keeps none of the server's connections.
  Outcome take(const Question& question, Deadline deadline);

 private:
  struct OpenSession {
    std::string id;
    ClientAccount account;
    std::uint16_t port = 0;  // on the client's host; 0: it uses the socket
  };
  Result<void> count(const Question& question, Outcome& outcome, Deadline deadline);
  std::optional<ClientAccount> client_of(const std::string& user, const std::string& host) const;
  Result<void> read_counters(LocalServer& server, ClientSample& sample, Deadline deadline) const;
  Result<void> read_session_counters(LocalServer& server, ClientSample& sample, Deadline deadline) const;
  Result<std::vector<OpenSession>> read_sessions(LocalServer& server, Deadline deadline) const;
  void read_host_names(LocalServer& server, Deadline deadline);
  std::string host_of(const std::string& address) const;
  Result<void> add_addresses(const std::vector<OpenSession>& sessions, std::uint16_t port, ClientSample& sample,
                             Deadline deadline);
  Result<void> read_rules(Deadline deadline);
  std::vector<ClientAccount> find_writers(const std::function<bool(const std::string& user)>& is_privileged) const;
  Result<void> shut_out(LocalServer& server, Outcome& outcome, Deadline deadline);

  const Settings& settings_;
  const ClusterManager& manager_;
  ClientTracker tracker_;
  ClientRules rules_;
  std::optional<net::ClosedConnections> closed_;
  std::map<std::string, std::string> host_names_;  // by address, as the server has looked them up
  std::string privileged_;
  Time next_rules_{}, next_privileges_{};
  bool counts_rows_ = false, has_counters_ = false, is_id_noted_ = false;
};

}  // namespace systole::mysql
