// SPDX-License-Identifier: GPL-2.0-or-later
// The exit reason is the only channel from an agent to the status, also under Pacemaker. So an agent classifies a
// failure where it arises, and begins the reason with one of these prefixes; health::cause_of() compares only them.
// They are a protocol between nodes, which may run different versions: do not reword them. Any other reason is generic.
#pragma once

#include <string_view>

namespace systole::mysql {

/// A monitor finds no server while a new copy takes the place of the database.
inline constexpr std::string_view planned_restart = "it restarts with its new copy";
/// A single server has no replica that could take over, so its monitor asks for the restart.
inline constexpr std::string_view restart_for_parameters = "it restarts with its new parameters";
/// A promotion has failed only because it needs more time. It is repeated when the server is ready.
inline constexpr std::string_view promotion_postponed = "the promotion is postponed";
/// `systole mysql join` has not prepared this machine, which may have been replaced.
inline constexpr std::string_view not_joined = "this node has not joined the database yet";
/// The file system of the database has no free space.
inline constexpr std::string_view server_disk_full = "the disk of the server is full";
/// The agent mysql-replication reports the same with this condition, which begins its reason.
inline constexpr std::string_view no_space_condition = "no space";
/// A file system with the server's data or logs is not mounted.
inline constexpr std::string_view server_disk_missing = "a disk of the server is missing";
/// The server exited by itself, for example because of an invalid option or a damaged file. Its log has no error
/// numbers that would tell these apart.
inline constexpr std::string_view ended_while_starting = "the server ended while starting";

}  // namespace systole::mysql
