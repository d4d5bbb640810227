// SPDX-License-Identifier: GPL-2.0-or-later
// How the database servers of one resource authenticate each other. The agent makes a certificate for each server, and
// its node announces it in a private node attribute, which all nodes can read, but only root and the cluster's
// administrators can write. The other nodes store the certificates in files, one for each host, because a server needs
// a file when it connects to its primary. What was announced is kept over a reboot. No login is ever sent to a server
// of which nothing was announced: another machine could have its address. See docs/adr/0027.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "agents/kit/attributes.hpp"
#include "agents/kit/values.hpp"
#include "agents/mysql/sql/connection.hpp"
#include "common/base/result.hpp"
#include "common/os/child.hpp"

namespace systole::mysql {

/// What a node announces about its server.
struct TlsOffer {
  enum class Kind {
    none,         // the server has no TLS
    own,          // the server has the administrator's certificate, which only the administrator's parameters can
                  // verify
    certificate,  // the server has the certificate that the agent made
  };
  std::string host;  // where the other nodes reach the server
  Kind kind = Kind::none;
  std::string certificate = {};  // PEM
  bool operator==(const TlsOffer&) const = default;
};
std::string to_text(const TlsOffer& offer);
std::optional<TlsOffer> parse_tls_offer(std::string_view text);

/// Returns whether the text can be the name of a file and a name in a certificate.
bool is_host(std::string_view text);

class PeerTls {
 public:
  PeerTls(const agents::Paths& paths, std::string_view resource);
  /// Belongs to no resource; connections follow the parameters alone.
  PeerTls() = default;

  /// Returns the name of the private attribute that holds a node's offer.
  const std::string& attribute() const { return attribute_; }
  /// Returns the file with this node's certificate and key. It survives a reboot.
  const std::string& own_file() const { return own_file_; }
  /// Returns the file with the other nodes' offers. It survives a reboot, too.
  const std::string& kept_file() const { return kept_file_; }
  /// Returns the copy of own_file() that the server reads.
  std::string server_file() const { return folder_ + "/server"; }
  /// Creates the folder of the files that the server reads.
  Result<void> provide_folder() const;

  /// Returns the offers by node, without the nodes that have announced nothing.
  Result<std::map<std::string, TlsOffer>> offers(const agents::Attributes& attributes, Time deadline) const;
  /// Stores the nodes' offers in files. The last offer of a node that is absent stays valid.
  Result<void> learn(const agents::Attributes& attributes, Time deadline) const;
  /// Returns whether an offer for the server at this host is known.
  bool knows(const std::string& host) const;
  /// Returns how to connect to the server at this host. Without an offer, every connection fails before the login.
  sql::Tls towards(const std::string& host) const;

 private:
  std::string file_for(const std::string& host) const;
  std::map<std::string, TlsOffer> kept() const;
  std::string folder_, attribute_, own_file_, kept_file_;
};

/// Returns the options for CHANGE MASTER TO, whose names begin with `prefix`. All are set, because the server would
/// keep the values of an earlier primary otherwise.
std::string tls_options(const sql::Tls& tls, std::string_view prefix,
                        const std::function<std::string(std::string_view)>& quoted);

}  // namespace systole::mysql
