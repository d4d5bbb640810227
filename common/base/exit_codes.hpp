// SPDX-License-Identifier: GPL-2.0-or-later
// The exit codes of our programs and of the daemon's replies. They are Pacemaker's; those up to 78 are from
// sysexits(3). The conversion from errors is here too, so that an error has the same code whether the leader, another
// daemon or the tool detected it.
#pragma once

#include <cstdint>
#include "common/base/result.hpp"

namespace systole {

namespace exit_code {

inline constexpr int ok = 0;
inline constexpr int error = 1;
inline constexpr int denied_by_acl = 4;    // the CIB's ACLs do not allow this
inline constexpr int usage = 64;           // unknown or malformed option
inline constexpr int data = 65;            // invalid or too much input
inline constexpr int no_input = 66;        // a named file does not exist
inline constexpr int no_host = 68;         // there is no node with this name
inline constexpr int unavailable = 69;     // the port is in use, or this node's address is on no interface
inline constexpr int system = 71;          // unexpected error of the operating system
inline constexpr int io = 74;              // a file or directory cannot be read or written
inline constexpr int protocol = 76;        // the tool and the daemon speak different protocols
inline constexpr int permission = 77;      // file mode, privileges, or not a member of group haclient
inline constexpr int configuration = 78;   // invalid CIB or cluster.conf
inline constexpr int not_connected = 102;  // the daemon does not answer
inline constexpr int old_version = 103;    // the write is based on an older configuration
inline constexpr int digest = 104;         // stored data is corrupt
inline constexpr int no_such = 105;        // no such object
inline constexpr int no_quorum = 106;      // no quorum, so that no decision is possible now
inline constexpr int needs_force = 107;    // dangerous; requires --force
inline constexpr int exists = 108;         // the object exists already, or another crmd uses this run directory
inline constexpr int multiple = 109;       // several objects match, but only one is allowed
inline constexpr int timeout = 124;

}  // namespace exit_code

int exit_code_of(const Error& error);

// The exit codes of resource agents: OCF resource agent API 1.1, and Pacemaker's 190, 191 and 193.

enum class OcfCode : std::int32_t {
  ok = 0,
  error = 1,           // soft: the resource is restarted, and moved at its migration-threshold
  bad_arguments = 2,   // hard: the values are invalid on this machine, but perhaps not on another
  unimplemented = 3,   // no such action
  permission = 4,      // hard
  not_installed = 5,   // hard: a program or kernel feature is missing on this machine
  not_configured = 6,  // fatal: the values are invalid on every machine
  not_running = 7,     // cleanly stopped
  promoted = 8,
  failed_promoted = 9,
  degraded = 190,
  degraded_promoted = 191,
  pending = 193,  // only in histories: the operation has not ended
};

}  // namespace systole
