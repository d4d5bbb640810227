// SPDX-License-Identifier: GPL-2.0-or-later
// The messages between crmd and the guardian on <run directory>/guardian.sock (SOCK_SEQPACKET, mode 0600). Each
// datagram is one message and consists of lines of plain text, so that strace shows it. Within a value, '%', control
// characters and non-ASCII bytes are written as %XX.
//
//   crmd → guardian   hello VERSION              the first message; sent only once
//                     hold NUMBER                all active resources; followed by the lines of each
//                     heard                      crmd has read the report of the last teardown
//                     done                       no resource is active; the guardian may exit
//   guardian → crmd   state VERSION              the answer to hello; comes with the timer of the lease's end
//                                                (SCM_RIGHTS) and is followed by these lines:
//                       pid N | until NS (if a lease is known) | watchdog WORDS | fences (see State) |
//                       laddered NS yes/no WORDS | resources
//                     ack NUMBER                 this list is in effect, and the lease is valid
//                     laddered NS yes/no WORDS   the result of a teardown; yes: nothing is left
//   a resource        resource NAME | agent CLASS:PROVIDER:TYPE | parameter NAME=VALUE | address IP | cgroup PATH |
//                     unit NAME | group PID | pidfile PATH
// If a message would be too long, parameters are left out, and so are agents, except those of systemd units.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "common/base/result.hpp"
#include "guardian/core/guardian.hpp"

namespace systole::guardian {

inline constexpr std::uint32_t protocol_version = 3;
/// The maximum size of a datagram. It is below the kernel's default for a socket buffer (212,992 including overhead).
inline constexpr std::size_t message_bytes_max = 160 << 10;
inline constexpr std::string_view socket_name = "guardian.sock", lease_name = "lease", active_name = "held",
                                  lock_name = "guardian.pid";

struct Hello {
  std::uint32_t version = protocol_version;
  bool operator==(const Hello&) const = default;
};
struct GuardList {
  std::uint64_t number = 0;  // returned in Ack
  std::vector<ActiveResource> active;
  bool operator==(const GuardList&) const = default;
};
struct HeardNews {
  bool operator==(const HeardNews&) const = default;
};
struct CrmdDone {
  bool operator==(const CrmdDone&) const = default;
};
using FromCrmd = std::variant<Hello, GuardList, HeardNews, CrmdDone>;

struct State {
  std::uint32_t version = protocol_version;
  pid_t pid = 0;              // the guardian's
  std::optional<Time> until;  // the end of the lease, as the guardian knows it
  std::string watchdog;       // its state, such as "none", "/dev/watchdog, 10 s" or "…: cannot be opened: …"
  bool fences = false;        // Settings::watchdog_fences is set, and the watchdog has the configured timeout
  std::optional<TeardownReport> teardown;  // a teardown that no crmd has confirmed yet
  std::vector<ActiveResource> active;      // for a new crmd, this is what its predecessor left running
  bool operator==(const State&) const = default;
};
struct Ack {
  std::uint64_t number = 0;
  bool operator==(const Ack&) const = default;
};
struct TeardownNews {
  TeardownReport news;
  bool operator==(const TeardownNews&) const = default;
};
using FromGuardian = std::variant<State, Ack, TeardownNews>;

/// Encodes a message. Errc::too_big: it would be longer than message_bytes_max.
Result<std::string> encode(const FromCrmd& message);
Result<std::string> encode(const FromGuardian& message);

/// Decodes any bytes. Errc::protocol names the invalid line. hello and state may have any version, to report a
/// mismatch.
Result<FromCrmd> decode_from_crmd(std::string_view bytes);
Result<FromGuardian> decode_from_guardian(std::string_view bytes);

}  // namespace systole::guardian
