// SPDX-License-Identifier: GPL-2.0-or-later
// The encrypted connection for copying a database between two nodes. Its key is used only once. Only the lookup of a
// host name can outlast a call's deadline.
#pragma once

#include <memory>
#include <string>

#include "common/net/tls_channel.hpp"

struct evp_pkey_st;

namespace systole::mysql {

/// `context` may be public, but it must be new each time.
net::PresharedKey copy_key(std::string_view secret, std::string_view context);

/// One side's part of the key exchange (X25519). Both nodes publish their half through the cluster, where everyone can
/// read it and only the cluster's nodes can write it. The published halves are not enough to compute the key.
class EphemeralKey {
 public:
  static Result<EphemeralKey> generate();
  /// The published half: 64 hexadecimal digits.
  const std::string& shown() const { return shown_; }
  /// Computes the common key. `secret` is what both nodes know beforehand: the password of the replication account.
  Result<net::PresharedKey> derive(std::string_view other, std::string_view secret) const;

 private:
  struct Free {
    void operator()(evp_pkey_st* key) const noexcept;
  };
  EphemeralKey() = default;
  std::unique_ptr<evp_pkey_st, Free> key_;
  std::string shown_;
};

/// A socket that waits for one connection.
struct CopyListener {
  Fd socket;
  unsigned port = 0;
};
/// Port 0 selects any free port. Errc::exists: the port is in use.
Result<CopyListener> listen_for_copy(const std::string& address, unsigned port);

Result<net::TlsChannel> connect_for_copy(const std::string& host, unsigned port, const net::PresharedKey& key,
                                         Deadline deadline);

}  // namespace systole::mysql
