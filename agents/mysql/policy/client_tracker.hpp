// SPDX-License-Identifier: GPL-2.0-or-later
// Concludes who writes through which address (ADR 74). The server counts connections and writes by account, but does
// not know the addresses. The kernel knows the addresses, but no accounts. Pure.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "agents/mysql/protocol/clients.hpp"
#include "common/base/time.hpp"

namespace systole::mysql {

/// A user, and the host from which it has logged in.
struct ClientAccount {
  std::string user, host;
  auto operator<=>(const ClientAccount&) const = default;
};

struct ClientSample {
  struct Activity {
    std::uint64_t ended = 0, writes = 0;   // the server's counters of sessions, and of steps of commits
    std::set<std::string> addresses = {};  // of its open sessions; "": unknown
  };
  using Closed = std::map<std::string, std::map<std::string, std::uint64_t>>;

  Time at{};
  bool writable = true;
  std::map<ClientAccount, Activity> accounts = {};
  /// How many TCP connections have ended since the last sample, by host and address; nullopt: unknown.
  std::optional<Closed> closed = {};
};

struct ClientRules {
  std::string address = {};                 // follows the primary; "": none does, so clients must use those of nodes
  std::vector<std::string> managed = {};    // all addresses that the cluster moves
  std::vector<std::string> own_hosts = {};  // this machine's addresses and names
  std::vector<std::string> direct = {};     // patterns for USER@HOST of clients that find the primary by themselves
};

/// A client stays in the list for this long after its last connection, so that a job of every minute does not flap.
inline constexpr Duration client_remembered = 90s;

class ClientTracker {
 public:
  /// `known` is what the previous helper has found.
  ClientTracker(Time now, const std::vector<Client>& known);

  /// Returns the accounts that have written since the last sample. The list shows a sample only after the next one,
  /// because a connection can end in the kernel a moment later than in the server.
  std::vector<ClientAccount> add(ClientSample sample, const ClientRules& rules);
  /// The next sample's counters are not compared with earlier ones.
  void forget_samples() { present_ = next_ = std::nullopt; }
  /// Returns those that bypass the address first, and then those that write.
  std::vector<Client> clients(const ClientRules& rules) const;

 private:
  struct Route {
    Time used{};
    std::optional<Time> written = {};
    bool host_used_both = false;  // at that write, the host also made short connections to the cluster's address
    Time first_written = never;
  };
  std::set<std::string> addresses_of_ended(const std::string& host, std::uint64_t count) const;
  void note_activity(const ClientAccount& account, const ClientRules& rules);
  void note_cure(const ClientAccount& account, const ClientRules& rules);
  void forget_old();

  std::optional<ClientSample> before_, present_, next_;
  std::map<ClientAccount, std::map<std::string, Route>> routes_;  // by address
};

}  // namespace systole::mysql
