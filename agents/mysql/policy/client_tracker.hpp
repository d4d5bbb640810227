// SPDX-License-Identifier: GPL-2.0-or-later
// Concludes who writes through which address (ADR 74). The server counts connections and writes by account, but does
// not know the addresses. The kernel knows the addresses, but no accounts. Pure.
#pragma once

#include <algorithm>
#include <cstdint>
#include <deque>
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
  struct Session {
    std::string address = {};  // "": unknown
    std::uint64_t writes = 0;  // like Activity::writes(); 0 if it was not asked
  };
  /// The server's counters.
  struct Activity {
    std::uint64_t ended = 0;                   // sessions
    std::uint64_t commits = 0;                 // steps of those that have gone to both InnoDB and the binary log
    std::uint64_t rows = 0;                    // changed in any engine, also in temporary tables
    std::uint64_t logged = 0;                  // bytes in the binary log, but only of the sessions that are open
    std::map<std::string, Session> open = {};  // by id

    std::uint64_t writes() const { return commits + rows; }
  };
  using Closed = std::map<std::string, std::map<std::string, std::uint64_t>>;

  Time at{};
  bool writable = true;
  std::map<ClientAccount, Activity> accounts = {};
  std::map<std::string, std::uint64_t> ended = {};  // sessions by host, also those of the cluster itself
  std::uint64_t aborted = 0;                        // connections that have ended without a login
  /// How many TCP connections have ended since the last sample, by host and address; nullopt: unknown.
  std::optional<Closed> closed = {};
};

struct ClientRules {
  std::string address = {};                 // follows the primary; "": none does, so clients must use those of nodes
  std::vector<std::string> managed = {};    // all addresses that the cluster moves
  std::vector<std::string> own_hosts = {};  // this machine's addresses and names
  std::vector<std::string> direct = {};     // patterns for USER@HOST of clients that find the primary by themselves

  /// Returns whether the account's writes through that address would fail after a switchover.
  bool forbids_writes(const ClientAccount& account, const std::string& through) const;
};

/// A client stays in the list for this long after its last connection, so that a job of every minute does not flap.
inline constexpr Duration client_remembered = 90s;

class ClientTracker {
 public:
  /// `known` is what the previous helper has found.
  ClientTracker(Time now, const std::vector<Client>& known);

  /// The list shows a sample only after the next one, because a connection can end in the kernel a moment later than in
  /// the server.
  void add(ClientSample sample, const ClientRules& rules);
  /// The next sample's counters are not compared with earlier ones.
  void forget_samples() { samples_.clear(); }
  /// Returns the accounts whose counter has grown in the last two intervals, as far as the server was read-only then.
  std::vector<ClientAccount> active_on_replica(std::uint64_t ClientSample::Activity::*counter) const;
  /// Returns those that bypass the address first, and then those that write.
  std::vector<Client> clients(const ClientRules& rules) const;

 private:
  struct Route {
    Time used{};
    std::optional<Time> written = {};
    bool host_used_both = false;  // at that write, the host also made short connections to the cluster's address
    Time first_written = never;
    bool is_mixed = false;  // see Client::Use::mixes
    Time write_expires{};
  };
  // The sample that is being evaluated, and the one before it.
  const ClientSample& present() const { return samples_[1]; }
  const ClientSample& previous() const { return samples_[std::min<std::size_t>(2, samples_.size() - 1)]; }
  std::set<std::string> proven_addresses(const ClientAccount& account, std::uint64_t count) const;
  std::set<std::string> addresses_of_ended(const std::string& host, std::uint64_t count) const;
  void note_activity(const ClientAccount& account, const ClientRules& rules);
  void note_cure(const ClientAccount& account, const ClientRules& rules);
  void forget_old();

  std::deque<ClientSample> samples_;                              // the last few, beginning with the newest
  std::map<ClientAccount, std::map<std::string, Route>> routes_;  // by address
};

}  // namespace systole::mysql
