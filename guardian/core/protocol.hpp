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

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>
#include "common/base/result.hpp"
#include "common/base/time.hpp"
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

// The memory page that crmd and the guardian share: both map <run directory>/lease. crmd renews its lease many times a
// second, from a thread that must never wait. A store into this page cannot block, and it reaches the guardian even if
// crmd dies immediately afterwards. After the store, crmd also sets the guardian's timer for the end of the lease,
// which may therefore fire too early but never too late. The guardian stamps each of its wake-ups, so that crmd sees
// that it is alive. The file is in a tmpfs, because on a disk a store could wait for that disk.

inline constexpr std::size_t lease_page_bytes = 4096;
inline constexpr std::uint64_t lease_magic = 0x6573'6165'4c73'7953;  // "SysLease"
inline constexpr std::uint32_t lease_version = 1;

struct LeasePage {
  std::uint64_t magic;
  std::uint32_t version;
  char boot[44];                       // the kernel's boot_id, terminated by NUL; times of another boot are invalid
  std::atomic<std::int64_t> until_ns;  // CLOCK_BOOTTIME; 0: no lease. Written by crmd, cleared at a normal exit
  std::atomic<std::int64_t> guardian_seen_ns;  // CLOCK_BOOTTIME of the guardian's last wake-up
};
static_assert(sizeof(LeasePage) <= lease_page_bytes);
static_assert(std::atomic<std::int64_t>::is_always_lock_free, "two processes share no lock");

inline bool belongs_to(const LeasePage& page, std::string_view boot) {
  return page.magic == lease_magic && page.version == lease_version && page.boot[sizeof page.boot - 1] == '\0' &&
         boot == std::string_view(page.boot);
}

/// How often the guardian looks at the page while resources are active, and while none is.
inline constexpr Duration check_while_active = 400ms;
inline constexpr Duration check_while_idle = 1s;
/// While resources are active, crmd considers the guardian stuck if its stamp is older than this.
inline constexpr Duration guardian_silent_max = 1s;

// Conversation is crmd's side of the exchange with the guardian: which messages to send when, and whether agents must
// wait for an answer. It is pure; crmd/io/guardian_client has the socket, the process and the clock.

/// Functions that return messages return what must be sent now, in this order.
class Conversation {
 public:
  std::vector<FromCrmd> connected() const { return {Hello{}}; }
  void lost() { ready_ = false; }

  /// Sets the list of all active resources. Without a guardian, it is sent as soon as there is one.
  std::vector<FromCrmd> guard(std::vector<ActiveResource> active);
  /// Tells the guardian that crmd exits normally and that no resource is active.
  std::vector<FromCrmd> done();

  /// Takes the answer to Hello. Returns true for this crmd's first guardian, whose resources must be adopted.
  bool meet(const State& state);
  std::vector<FromCrmd> follow_up(const State& state);
  void accepted(const Ack& ack) { accepted_ = ack.number; }

  /// Reports whether agents may run: the guardian has accepted the newest list, so that it can stop what they start. It
  /// must also have answered once: a probe would miss what an earlier crmd left but is no longer configured.
  bool all_accepted() const { return met_ && accepted_ >= number_; }
  bool ready() const { return ready_; }
  bool has_active() const { return active_ && !active_->empty(); }
  /// Returns the number of the newest list; 0 if there was none.
  std::uint64_t number() const { return number_; }

 private:
  std::optional<std::vector<ActiveResource>> active_;
  std::uint64_t number_ = 0, accepted_ = 0, reported_at_meeting_ = 0;
  bool ready_ = false, met_ = false;
};

/// Returns the guardian's answer to Hello.
State state_of(const Guardian& guardian, pid_t pid, std::string watchdog);

}  // namespace systole::guardian
