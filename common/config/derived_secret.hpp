// SPDX-License-Identifier: GPL-2.0-or-later
// Secrets that every node derives from the cluster's key, so that none must be transferred. They are keyed hashes, and
// reveal nothing about the key or each other.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "common/base/result.hpp"
#include "common/config/key_file.hpp"

namespace systole::config {

/// Returns 43 letters, digits, "-" and "_" (256 bits, base64url), the same on each node.
std::string derived_secret(std::string_view key, std::string_view purpose);

/// Returns whether one of the keys gives this secret. The time taken does not depend on the answer.
bool is_derived_secret(const std::vector<Key>& keys, std::string_view purpose, std::string_view secret);

/// Returns corosync's key, which may be any bytes. Checks owner and mode like read_key_file().
Result<std::string> read_foreign_key(const std::string& path);

}  // namespace systole::config
