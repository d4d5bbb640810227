// SPDX-License-Identifier: GPL-2.0-or-later
// Sends a complete database to another node through a net::TlsChannel. mariadb-backup writes the stream on one node and
// mbstream reads it on the other; nothing is stored in between. The donor announces the
// size, and at the end it reports whether its tool succeeded. So a broken connection is never mistaken for the end of a
// small database.
//
//   "systole-copy 1 BYTES SERIES\n"  BYTES: an estimate; SERIES: the server's, such as 10.11
//   {length: 4 bytes, big-endian; that many bytes} …
//   {0} and "ok\n", or "failed: REASON\n"
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include "agents/mysql/protocol/facts.hpp"
#include "agents/mysql/server/settings.hpp"
#include "common/net/tls_channel.hpp"
#include "common/os/child.hpp"
#include "common/os/worker.hpp"

namespace systole::mysql {

struct CopyHead {
  std::uint64_t bytes = 0;
  std::string series = {};
  bool operator==(const CopyHead&) const = default;
};
std::string to_text(const CopyHead& head);
/// nullopt: the line is not valid, or from a later version.
std::optional<CopyHead> parse_copy_head(std::string_view line);

/// Returns what in the datadir makes mariadb-backup fail without a helpful message; "" if none is found. That is a
/// folder which it cannot read, and which may be a database, or a copy of a table's file. On MySQL, it is a small
/// max_allowed_packet.
Result<std::string> obstacle_to_copy(const Settings& settings);

/// Sends this server's database, in its state at the end of the transfer. `scratch` is a folder for small files of the
/// tool. It is created if needed, and then belongs to the server's user. `while_silent` is called again and again
/// while the tool sends nothing.
Result<void> send_copy(net::TlsChannel& channel, const Settings& settings, const CopyHead& head,
                       const std::string& scratch, const std::function<void()>& while_silent = {});

/// Writes this server's database into `folder` instead, which must be empty and belong to the server's user. The files
/// are like those of receive_copy().
Result<void> copy_locally(const Settings& settings, const std::string& folder, const std::string& scratch,
                          Time deadline);

/// A process of the server's user has the connection, and parses all that arrives.
struct IncomingCopy {
  std::unique_ptr<Worker> worker;
  Fd files;  // a pipe, with the stream for mbstream
};
/// Waits for a caller that knows the key, and disconnects all others. `meanwhile` is called every second.
Result<IncomingCopy> accept_copy(const Fd& listener, const Settings& settings, const net::PresharedKey& key,
                                 Deadline deadline, const std::function<void()>& meanwhile);

struct CopyWatch {
  /// Called once, before anything is written. An error refuses the copy.
  std::function<Result<void>(const CopyHead&)> begin;
  /// Called about once per second.
  std::function<void(std::uint64_t bytes)> progress;
};
/// Unpacks a copy into `folder`, and returns its size. The folder must be empty and belong to the server's user, as
/// whom the tool runs: the files could come from anyone who knows the key. No server can use them before
/// prepare_copy().
Result<std::uint64_t> receive_copy(IncomingCopy& copy, const Settings& settings, const std::string& folder,
                                   const CopyWatch& watch);

/// Reads from the received files, before prepare_copy(), where in the donor's binary log the backup was made. The GTIDs
/// in these files are gtid_current_pos, which can be older or newer than the data. See ask_position_at().
Result<Coordinates> place_of_backup(const Settings& settings, const std::string& folder);
/// Parses the tool's file about the binary log; nullopt if it names no log.
std::optional<Coordinates> parse_backup_place(std::string_view text);
/// Returns the options of a backup without those that load libraries from another folder, or lead to files outside of
/// the copy.
std::string safe_backup_options(std::string_view text);
/// Turns the received files into a datadir that a server can use.
Result<void> prepare_copy(const Settings& settings, const std::string& folder, Time deadline);

/// The size of the datadir in bytes, without binary logs and relay logs, which are not copied.
Result<std::uint64_t> size_of_database(const Settings& settings);

}  // namespace systole::mysql
