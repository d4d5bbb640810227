// SPDX-License-Identifier: GPL-2.0-or-later
// Creates the self-signed certificate of a server, and reads when a certificate expires.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "common/base/result.hpp"

namespace systole {

struct Certificate {
  std::string certificate, key;  // PEM
};

enum class KeyType { p256, rsa_2048 };

/// Returns a certificate for a server that other nodes reach at `hosts`, which are names or addresses (see is_host()).
/// The certificate never expires, because a wrong clock must not stop replication.
Result<Certificate> make_certificate(const std::vector<std::string>& hosts, KeyType type = KeyType::p256);

/// Returns when the first certificate in a PEM text expires, in seconds since 1970; nullopt if there is none.
std::optional<std::int64_t> certificate_end(std::string_view pem);

/// Returns what a client must trust to accept the chain in a PEM text: the name of the last issuer. A server's
/// self-signed certificate is its own authority, so the beginning of its key's digest follows.
std::string certificate_authority(std::string_view pem);

/// Returns whether the first certificate in a PEM text is valid for this host.
bool certifies(std::string_view pem, const std::string& host);

}  // namespace systole
