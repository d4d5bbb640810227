// SPDX-License-Identifier: GPL-2.0-or-later
// Who uses a server, as its node reports it, and the findings that follow from that (ADR 74). Pure.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace systole::mysql {

struct DatabaseFacts;

/// The connections of one user from one host through one address. They have no count, which would change all the time.
struct Client {
  enum class Use {
    connects,  // no write is known
    writes,
    mixes,     // like the next, while the same account also writes through the right address
    bypasses,  // it writes through an address that does not follow the primary; on a replica: it did so before
  };
  std::string user = {}, host = {};
  std::string address = {};  // "": unknown
  Use use = Use::connects;
  bool has_wrong_address() const { return use >= Use::mixes; }
  bool operator==(const Client&) const = default;
};
/// The host and the address of a client that uses the server's socket or a loopback address.
inline constexpr std::string_view local_client = "localhost";
inline constexpr std::size_t reported_clients_max = 20;

/// Returns "user,host,address,use;…". Clients choose their names, so these are cut, and unusual characters become '?'.
std::string to_string(const std::vector<Client>& clients);
/// Skips invalid entries, and those beyond reported_clients_max.
std::vector<Client> parse_clients(std::string_view text);
/// Returns a name as to_string() writes it.
std::string client_name(std::string_view name);

struct ClientReport {
  std::string list = {};        // see parse_clients(); those that bypass the address come first
  bool has_more = false;        // than the list can hold
  std::string address = {};     // that the clients which bypass it should use
  std::string unknown = {};     // why the list may lack clients or their writes
  std::string privileged = {};  // the accounts that read_only does not restrict
  std::string shut_out = {};    // the clients that wrote to this replica
  bool operator==(const ClientReport&) const = default;

  void fields(auto& archive) { archive(list)(has_more)(address)(unknown)(privileged)(shut_out); }
};

struct ClientOnNode {
  std::string node;
  Client client;
};
struct KnownClients {
  std::vector<ClientOnNode> all = {};   // the primary's come first
  std::vector<std::string> notes = {};  // on what the list lacks
};
KnownClients known_clients(const DatabaseFacts& facts);
/// Returns the lines for the status: "shop@192.0.2.7 on n1 through 192.0.2.100, writes".
std::vector<std::string> client_lines(const KnownClients& clients);

std::string privileged_words(std::string_view accounts);
/// Returns a sentence, with the cure, for each serious finding.
std::vector<std::string> client_findings(const DatabaseFacts& facts, std::string_view resource);
/// Names the clients that could no longer write after a switchover, in a sentence; "": none is known.
std::string why_clients_would_be_stranded(const DatabaseFacts& facts);

}  // namespace systole::mysql
