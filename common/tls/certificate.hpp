// SPDX-License-Identifier: GPL-2.0-or-later
// Creates the self-signed certificate of a server. Random numbers from the TLS library are the only input
// besides the arguments.
#pragma once

#include <string>
#include <vector>

#include "common/base/result.hpp"

namespace systole {

struct Certificate {
  std::string certificate, key;  // PEM
};

/// Returns a certificate for a server that other nodes reach at `hosts`, which are names or addresses (see is_host()).
/// The certificate never expires, because a wrong clock must not stop replication.
Result<Certificate> make_certificate(const std::vector<std::string>& hosts);

}  // namespace systole
