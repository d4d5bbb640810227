// SPDX-License-Identifier: GPL-2.0-or-later
// The configuration file that prepares a packaged server for replication: Debian's listens only on 127.0.0.1 and has
// server-id 1 on every machine. The agent sets options that protect the data on the command line; this file contains
// the others, and options that make the server harmless if it is started outside the cluster.
#pragma once

#include <string>
#include <string_view>
#include <vector>
#include "agents/mysql/sql/dialect.hpp"

namespace systole::tools {

struct DropInFacts {
  std::string resource;
  unsigned server_id = 1;
  bool names_needed = false;                        // an account contains a host name
  bool log_bin_set = false, relay_log_set = false;  // set in the server's own configuration, which is kept
  std::string error_log = {}, socket = {};          // "" keeps the configured one
  std::vector<std::string> services = {};           // what started the server before, one line each; see own_server.hpp
  mysql::Product product = {};
  std::string log_lines = {};  // further options of the binary log
};

/// Returns a name that sorts after these files, so that its options win. Debian's begin with numbers, Red Hat's do not.
/// An existing file of ours keeps its name.
std::string drop_in_name(const std::vector<std::string>& files);

std::string drop_in_text(const DropInFacts& facts);
/// Returns whether we wrote this text for this database.
bool is_drop_in_of(std::string_view text, std::string_view resource);
/// Returns the lines of DropInFacts::services.
std::vector<std::string> services_noted(std::string_view text);

/// Returns the directory of the last !includedir line; "" if there is none.
std::string last_included_folder(std::string_view configuration);

/// Returns the last place at which the option file, or one that it includes, gives the option this value, as "line 7 of
/// '/etc/my.cnf'"; "" if none is found.
std::string place_of_option(const std::string& file, std::string name, std::string_view value, int depth = 0);

}  // namespace systole::tools
