// SPDX-License-Identifier: GPL-2.0-or-later
// The settings with which a replica can have less or other data than its primary without any error. One table says
// which of them prevent a start, which are overruled, and which are set back when they are changed at run time. A
// replication filter cannot be set back without a gap; it is found in the replication status. Pure.
#pragma once

#include <functional>
#include <span>
#include <string>
#include <string_view>
#include <vector>
#include "agents/mysql/sql/dialect.hpp"

namespace systole::mysql {

enum class AtStart {
  refused,    // start and validate-all fail and name the option
  overruled,  // a server with replicas runs with `wanted`, whatever its configuration says
  fixed,      // the same for every server; see options.cpp
};

struct GuardedSetting {
  std::string_view option;  // with "-"; the system variable has "_" instead
  AtStart at_start;
  bool kept;                 // the resident helper sets it back to `wanted`
  std::string_view wanted;   // "" if the setting is refused or must be empty
  std::string_view why;      // what happens otherwise, as the end of a sentence
  bool is_optional = false;  // only some releases or plugins know it
};
std::span<const GuardedSetting> guarded_settings(Product product = Product::mariadb);
/// Returns whether either product has a guarded setting with this variable, such as sync_binlog.
bool is_guarded_variable(std::string_view name);

/// Returns the options that must follow the user's own on the server's command line.
std::vector<std::string> overruling_options(Product product = Product::mariadb);
/// Returns one sentence for each configured value that is overruled.
std::vector<std::string> overruled_options(const std::vector<std::string>& options, Product product = Product::mariadb);

/// Returns the text of a column in one row of an answer; "" if it is missing or NULL.
using Cells = std::function<std::string(std::string_view column)>;

/// Returns a part of a SELECT's list, for changes_in() and gap_in(). Each column is named like its variable.
/// `with_plugins` fails on a server that lacks one of them.
std::string kept_columns(Product product = Product::mariadb, bool with_plugins = false);
struct Change {
  std::string variable, found, wanted;
  std::string_view why;
  bool operator==(const Change&) const = default;
};
/// Returns the kept settings that have a wrong value. A missing column counts as unchanged.
std::vector<Change> changes_in(const Cells& row, Product product = Product::mariadb);
/// Returns the statement that sets the variable back.
std::string undoing(const Change& change);

/// Returns why the server does not apply everything that its primary sends, or applies what its primary never had; ""
/// if neither. `row` is from SHOW ALL SLAVES STATUS or SHOW REPLICA STATUS, or has the kept_columns().
std::string gap_in(const Cells& row);

}  // namespace systole::mysql
