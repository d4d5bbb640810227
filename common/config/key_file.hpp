// SPDX-License-Identifier: GPL-2.0-or-later
// The cluster's key: every node that has it is a member. The file has one key per line. The first encrypts, and all can
// decrypt, so that a key can be replaced without an interruption. A line is 64 hex digits or base64 of
// 32 bytes; "#" begins a comment. A file of exactly 32 raw bytes is also one key.
#pragma once

#include <array>
#include <string>
#include <string_view>
#include <vector>
#include "common/base/result.hpp"

namespace systole::config {

inline constexpr std::size_t key_bytes = 32;
using Key = std::array<unsigned char, key_bytes>;

/// Returns 1 to 8 keys. `file` is only for error messages, which never contain keys.
Result<std::vector<Key>> parse_keys(std::string_view content, std::string_view file);

/// Errc::permission: it is not a regular file, does not belong to root or this user, or others may access it (the mode
/// must be 0400 or 0600).
Result<std::vector<Key>> read_key_file(const std::string& path);

/// Does the same checks, but does not parse the text, which includes comments.
Result<std::string> read_key_text(const std::string& path);

/// Returns the witnesses' key, which is derived from the nodes' key, but does not reveal it.
Key witness_key(const Key& of_nodes);

/// Returns the key file for witnesses of nodes with these keys.
std::string witness_key_text(const std::vector<Key>& of_nodes);

Result<Key> random_key();

std::string first_key_text(const Key& key);

/// Adds a key at the end, which can decrypt, but does not encrypt yet. Fails if there is no room, or if `content` is
/// not a key file.
Result<std::string> with_added_key(std::string_view content, const Key& key, std::string_view file);

/// Creates the file atomically, with a random key and mode 0400. Errc::exists: an existing file is never replaced.
Result<void> generate_key_file(const std::string& path);

// Replaces the cluster's key without an interruption. Every node must load the result of a step before the next one.
// First, a new key at the end can only decrypt (with_added_key() in key_file.hpp). Moved to the top, it encrypts. When
// all nodes encrypt with it, the others are removed. Pure functions from one key file's text to the next; comments are
// kept.

/// The last key becomes the first, and encrypts from now on. Errc::refused: there is only one.
Result<std::string> with_last_key_first(std::string_view content, std::string_view file);

/// Removes all keys but the first. Errc::refused: there is only one.
Result<std::string> with_first_key_only(std::string_view content, std::string_view file);

/// Returns the text with exactly these keys. It is unchanged if it has them already.
std::string with_keys(std::string_view content, const std::vector<Key>& keys);

// Secrets that every node derives from the cluster's key, so that none must be transferred. They are keyed hashes, and
// reveal nothing about the key or each other.

/// Returns 43 letters, digits, "-" and "_" (256 bits, base64url), the same on each node.
std::string derived_secret(std::string_view key, std::string_view purpose);

/// Returns whether one of the keys gives this secret. The time taken does not depend on the answer.
bool is_derived_secret(const std::vector<Key>& keys, std::string_view purpose, std::string_view secret);

/// Returns corosync's key, which may be any bytes. Checks owner and mode like read_key_file().
Result<std::string> read_foreign_key(const std::string& path);

}  // namespace systole::config
