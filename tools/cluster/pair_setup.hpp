// SPDX-License-Identifier: GPL-2.0-or-later
// One command on each machine makes a pair with a witness: `systole init --database`, `systole join TOKEN` and
// `systole join --witness TOKEN`. They run the single steps one after the other, and skip those that are done.
#pragma once

#include <string>

#include "cib/model/configuration.hpp"
#include "tools/cluster/init.hpp"
#include "tools/mysql/source.hpp"

namespace systole::tools {

struct OneCommandOptions {
  std::string database;       // init: the clients' ADDRESS[/PREFIX], or "none"
  std::string secret;         // init, node add: made in advance; "-" reads it from standard input
  bool fix = false;           // init: apply the cures without asking
  bool witness = false;       // join
  bool discard_data = false;  // join: an existing datadir may be moved aside
  bool later = false;         // join: this is the background process of a witness that has come too early
  bool json = false;          // only the result goes to standard output
  int timeout_s = 300;        // join: how long to wait for the inviting node

  cib::Pairs backup;  // init: the settings backup.KEY
  SourceOptions source;
};

int init_with_database(const Console& console, InitOptions options, const OneCommandOptions& more);
/// The token "-" is read from standard input.
int join_with_token(const Console& console, JoinOptions options, const OneCommandOptions& more);
/// `systole node add` prints the commands for one more node and witness.
int add_member(const Console& console, const OneCommandOptions& more);
/// `systole node secret`.
int print_secret(const Console& console);

}  // namespace systole::tools
