// SPDX-License-Identifier: GPL-2.0-or-later
// An invitation that a background process keeps open for an hour, for one node and one witness (ADR 65). The guest
// becomes a member of the running cluster, and no file is copied by hand. `systole invite` keeps one open in the
// foreground, for one guest that only fetches the files, so that no daemon has to run.
#pragma once

#include <optional>
#include <string>

#include "common/invite/token.hpp"
#include "tools/cluster/init.hpp"

namespace systole::tools {

/// The arguments of `systole join`: "ADDRESS[:PORT]/SECRET".
struct JoinTokens {
  std::string for_node, for_witness;
};

struct InvitationWanted {
  std::optional<invite::Token> secret = {};  // made in advance
  bool for_node = true, for_witness = true;
  bool continues = false;  // guests that have begun to use the open invitation keep their tokens
};
/// Renews the open invitation if it still admits what is wanted, or has that secret. Otherwise replaces it.
Result<JoinTokens> open_invitation(const InvitationWanted& wanted);
/// The background process. Returns its exit code.
int serve_invitation(const Console& console);
/// `systole invite`. Returns its exit code.
int invite(const Console& console, InviteOptions options);

/// `systole join --files-only`. Returns its exit code.
int fetch_files(const Console& console, JoinOptions options, bool as_witness);

enum class Joined {
  before,
  now,
  later  // a single node would stop without its witness, so a background process waits for the second node
};
/// Makes this machine a member, and starts its daemon. `timeout` applies to each wait.
Result<Joined> become_member(const Console& console, const JoinOptions& options, bool as_witness, Duration timeout);
/// That background process. Returns its exit code.
int join_later(const Console& console, JoinOptions options);

/// Starts this machine's crmd, now and at boot, and waits until it answers. Returns false if it was running.
Result<bool> start_daemon(bool witness);

}  // namespace systole::tools
