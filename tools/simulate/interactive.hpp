// SPDX-License-Identifier: GPL-2.0-or-later
// The questions and commands behind the buttons of the web page and the keys of `systole top`. Each command has a dry
// run, and refuses what `systole` refuses without --force.
#pragma once

#include <string>

#include "tools/daemon_link.hpp"

namespace systole::tools {

struct Interaction {
  enum class Kind {
    why,          // question: why does `resource` run where it does?
    loss,         // question: what happens if `node` fails now?
    standby,      // of `node`
    online,       // ends the standby of `node`
    switch_over,  // makes `node` the primary of the database `resource`
    move,         // keeps `resource` on `node` until the move is cleared
    cleanup,      // forgets the failures of `resource`
  };
  Kind kind = Kind::why;
  std::string resource = {}, node = {};
  bool is_question() const { return kind == Kind::why || kind == Kind::loss; }
  bool operator==(const Interaction&) const = default;
};

struct InteractionResult {
  bool ok = false;
  std::string text = {};  // for people
};

/// Changes nothing unless `confirmed`. Does not wait until the cluster has reacted.
InteractionResult interact(DaemonLink& daemon, const Interaction& interaction, bool confirmed);

}  // namespace systole::tools
