// SPDX-License-Identifier: GPL-2.0-or-later
// Copies the definitions and rows of a source by SQL, so that its release does not matter. Unlike the vendors' dump
// programs, it keeps all digits of a FLOAT, and passes nothing of the source to a client that can run commands.
#pragma once

#include "agents/mysql/follower/follower.hpp"
#include "agents/mysql/follower_sql/dialogue.hpp"
#include "agents/mysql/policy/comparison.hpp"

namespace systole::mysql {

struct DumpedTable {
  ComparedTable name;
  std::string type = {};    // TABLE_TYPE
  bool needs_lock = false;  // it has no transactions
};
/// Returns the users' tables and sequences, first those that need a lock. Errc::refused: an engine cannot be copied.
std::vector<DumpedTable> list_tables(Dialogue& server);

/// A cluster shows its triggers and events only through a procedure, because the privileges that show them also create
/// them.
enum class ReadFrom { own_server, old_server, cluster };
/// Creates that procedure, unless it exists.
void provide_catalog(Dialogue& own);

struct Snapshot {
  Dialogue& session;
  ReadFrom from = ReadFrom::own_server;
  std::optional<Dialogue> locked = {};  // holds the tables that need a lock
  std::string release = "DO 0";         // lets others alter the tables that `session` has read
  /// Ask in the order of list_tables(), because this also ends the locks.
  Dialogue& session_for(const DumpedTable& table);
};

void drop_schemas(Dialogue& own);
/// Copies the schemas of the source's users, without scheduled events. `copy_accounts` is called before
/// anything is created that has a definer.
void copy_snapshot(Snapshot& source, const Version& version, Dialogue& own, const std::function<void()>& copy_accounts);
/// Covers all rows, the number of unique keys, and the names of the columns, views, routines and triggers. It does not
/// depend on the release.
Checksums checksums_of(Snapshot& snapshot);
/// Converts all tables to InnoDB, because only their rows are committed together with the follower's progress.
void make_transactional(Dialogue& own);

/// Returns repeatable steps that create the source's scheduled events.
ReplaySteps event_steps(Dialogue& source, ReadFrom from, Product product);

/// Does nothing if the source has no named time zones, or the same ones.
void copy_time_zones(Dialogue& source, Dialogue& own);
using ServerVariables = std::map<std::string, std::string>;
ServerVariables variables_of(Dialogue& server);
/// Returns the source's values of the settings that applications rely on most, as far as ours differ.
ServerVariables missing_settings(ServerVariables its, ServerVariables ours, Product product);

}  // namespace systole::mysql
