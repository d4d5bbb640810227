// SPDX-License-Identifier: GPL-2.0-or-later
// Writes cluster.conf as a text for people: the first one, with explanations, and one more node in an existing file,
// whose comments and order are kept. Pure functions, which parse their result before they return it.
#pragma once

#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "common/config/cluster_conf.hpp"

namespace systole::config {

/// The settings of a new cluster and of its first node.
struct Founding {
  std::string cluster_name;
  std::string node_name;
  std::vector<std::string> addresses;  // IP literals, one for each link
  std::string mode = "none";           // majority, witness, ping or none: the mode for two or more nodes
  std::vector<std::string> ping_targets{};
  Duration deadtime = 1s;
  std::uint16_t port = default_port;
  bool operator==(const Founding&) const = default;
};

/// `path` is where the text will be, for messages and comments.
Result<std::string> first_cluster_conf(const Founding& founding, std::string_view path);

struct Newcomer {
  std::string name;
  std::vector<std::string> addresses;
  bool witness = false;
  bool operator==(const Newcomer&) const = default;
};

struct Grown {
  std::string text;          // the new cluster.conf
  NodeId id;                 // of the new node
  bool was_listed = false;   // it was listed with this name and these addresses; `text` is unchanged
  std::string mode_changed;  // "none" or "ping" if a witness changed it to 'mode: witness'
};

/// The text must be valid. Errc::exists: another node has the name or an address. Errc::refused: the cluster cannot
/// have this node as it is; the text says what to change.
Result<Grown> with_node(std::string_view text, const Newcomer& newcomer, std::string_view path);

/// Returns the text without the node; unchanged if it does not list it. Without its last witness, a pair gets mode
/// none.
Result<std::string> without_node(std::string_view text, const std::string& name, std::string_view path);

/// The words that all members must agree on, and that `systole config` can change. Times are in milliseconds.
inline constexpr std::string_view shared_words = "deadtime initdead keepalive lease mode ping_target wait_for_all";
using Words = std::vector<std::pair<std::string, std::string>>;

/// Returns the shared words that the text sets.
Result<Words> words_in(std::string_view text, std::string_view path);
/// Sets shared words, or removes those whose value is "". The result is not checked.
Result<std::string> with_words(std::string_view text, const Words& changes, std::string_view path);

}  // namespace systole::config
