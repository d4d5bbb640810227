// SPDX-License-Identifier: GPL-2.0-or-later
// `systole mysql switch` performs a planned switchover of an ocf:systole:mysql database. It changes nothing unless all
// checks succeed. Then it tells the cluster manager where to promote the database, and always clears that constraint at
// the end: the database stays where it is, or returns to a node where it can be promoted. Works with Systole's manager
// and with Pacemaker.
#pragma once

#include "tools/mysql/commands.hpp"

namespace systole::tools {

/// Returns why the other nodes cannot take over. A pure function.
std::vector<mysql::Obstacle> obstacles_to_takeover(const MysqlView& view);

/// Returns the new primary's node. The error says what prevents a switchover. A pure function.
Result<std::string> switch_target(const MysqlView& view, const std::string& wanted);

/// Returns whether the target is the primary and has a replica in sync (of two databases, the former primary). A pure
/// function.
bool is_switched(const MysqlView& view, const std::string& target);

/// Returns whether this node has lost the cluster (expelled, no leader, no quorum), so that it may know only old facts
/// about others.
Result<bool> read_cut_off(const ToolContext& here);
/// The same, but true only if that is known.
bool is_cut_off(const ToolContext& here);

/// Returns why this node is the wrong one for a command about its database: it is a witness; "" if it is not.
std::string refusal_of_witness(const ToolContext& here);

/// Returns the id of the clone that contains the resource.
Result<std::string> clone_of(const std::string& resource);

/// Polls until `reached` returns true for a view that could be read. Returns false after Ctrl-C or at the deadline.
bool await(const ViewReader& read_view, Time deadline, const std::function<bool(const MysqlView&)>& reached);

/// Returns exit code 1 if the switchover failed or is not complete; the last line then says where the primary is.
int switch_over(ToolContext& here, const MysqlOptions& options, MysqlView view, const ViewReader& read_view);

/// The command: it also refuses to make the present primary a replica of a newer series.
int mysql_switch(ToolContext& here, const MysqlOptions& options, const MysqlView& view, const ViewReader& read_view);

}  // namespace systole::tools
