// SPDX-License-Identifier: GPL-2.0-or-later
// Finds out whether the server can continue after its disk was full. A commit that finds no space for the binary log
// waits, and all others wait behind it. The server retries only once per minute, but immediately if the connection is
// killed: then the commit is written as usual, and only its client gets no answer. If the space were still
// insufficient, part of a transaction would remain in the log, and no replica could read on. So there must be space for
// everything that the server may still want to write.
#pragma once

#include <sys/types.h>

#include <cstdint>
#include <string>

namespace systole::mysql {

/// The size of the server's temporary files in bytes. They contain the transactions that are not in its binary log yet.
std::uint64_t unwritten_bytes(pid_t server);

/// Whether the file system of the binary log has enough space for these bytes. `log` is the log's base name.
bool has_room_again(pid_t server, const std::string& log);

}  // namespace systole::mysql
