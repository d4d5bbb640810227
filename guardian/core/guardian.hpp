// SPDX-License-Identifier: GPL-2.0-or-later
// Guardian decides what happens to a node's resources when its lease expires because crmd has not renewed it. It is a
// pure state machine in its own process, so that crmd may hang or be killed. It knows when the lease ends and what this
// node runs, and decides when to tear that down (drop the addresses, kill the processes, check that
// nothing is left) and whether to feed the watchdog. It starts nothing.
//
//   no lease known ──LeaseUntil──▶ lease valid
//   lease valid ──its end──▶ teardown; expired if nothing is active
//   teardown ──all gone──▶ expired; repeated every 100 ms while something is left
//   expired ──LeaseUntil──▶ lease valid
//   expired ──Guard──▶ teardown
#pragma once

#include <sys/types.h>

#include <cstdint>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "common/base/time.hpp"

namespace systole::guardian {

/// The parts of a resource on this node that must not outlive the lease.
struct ActiveResource {
  std::string resource;                // its name, for messages
  std::vector<std::string> addresses;  // IPv4 or IPv6, such as "10.0.0.5"; removed from every interface that has them
  std::string cgroup;                  // its directory in the cgroup2 file system; "": none
  std::vector<pid_t> groups;           // process groups
  std::vector<std::string> pid_files;  // of servers that created their own process group
  // How the resource was started. The guardian does not use this, but the next crmd does.
  std::string agent = {};
  std::vector<std::string> parameters = {};
  // The systemd unit of the resource; "": none. Its processes are in systemd's cgroup, and systemd must not restart it.
  std::string unit = {};
  bool operator==(const ActiveResource&) const = default;
};

/// The result of a teardown, for crmd and for the log.
struct TeardownReport {
  Time at{};  // when the end of the lease was noticed
  bool all_gone = false;
  std::string text;
  bool operator==(const TeardownReport&) const = default;
};

// ---- events
struct Tick {};  // time has passed
/// The lease ends then. An earlier end than the known one is ignored, because renewals may overtake each other.
struct LeaseUntil {
  Time until;
};
/// All active resources; replaces the previous list. During a teardown it is stored, and takes effect afterwards.
struct Guard {
  std::vector<ActiveResource> active;
  std::uint64_t number = 0;  // returned in Accept
};
/// What the previous guardian guarded when it was killed, and is therefore still active. Comes first, with the lease.
struct Remembered {
  std::vector<ActiveResource> active;
};
/// There is a watchdog from now on. Not during a teardown, because opening the device feeds it.
struct Armed {
  Duration timeout{};
};
struct CrmdHere {};  // crmd has introduced itself
struct CrmdGone {};  // its connection was closed
struct Heard {};     // crmd has read the report of the last teardown
struct Done {};      // crmd exits normally: no resource is active any longer
struct Asked {       // this process was asked to exit
  std::string by;    // for example "SIGTERM"
};
struct Unreachable {  // no crmd can connect to this process any more
  std::string why;    // for the log: what happened to the socket
};
struct TeardownRan {  // the result of RunTeardown
  bool all_gone = false;
  std::string what_is_left;
};
using Event = std::variant<Tick, LeaseUntil, Guard, Remembered, Armed, CrmdHere, CrmdGone, Heard, Done, Asked,
                           Unreachable, TeardownRan>;

// ---- effects
struct RunTeardown {
  std::vector<ActiveResource> active;
};
/// The list with this number is in effect, and the lease is valid. A list that comes too late is never accepted, but
/// torn down immediately. So a crmd that waits for Accept before it starts a resource starts none unguarded.
struct Accept {
  std::uint64_t number;
};
/// Everything that must be stopped at the end of the lease, to be stored for the next guardian in case this one is
/// killed. Comes before Accept, so that the death of the guardian never loses anything that crmd relies on.
struct Remember {
  std::vector<ActiveResource> active;
};
struct FeedWatchdog {};  // feed the watchdog
struct StopFeeding {};   // stop feeding it until nothing is left; otherwise it resets the machine
struct Notify {          // for the connected crmd
  TeardownReport news;
};
struct Note {  // one line for the log
  enum class Level { info, notice, warning, error } level = Level::info;
  std::string text;
};
struct Exit {};
using Effect = std::variant<RunTeardown, Accept, Remember, FeedWatchdog, StopFeeding, Notify, Note, Exit>;

struct Settings {
  Duration watchdog_timeout{};  // zero: there is no watchdog
  /// How long a teardown may leave something behind before the watchdog is no longer fed.
  Duration starve_after = 1s;
  /// Other nodes count this one as fenced when it is silent. A teardown cannot undo a mount, for example, so it is
  /// never complete: only the reset ends it.
  bool watchdog_fences = false;
};

inline constexpr Duration teardown_retry = 100ms;
inline constexpr Duration lease_longest = 1h;

class Guardian {
 public:
  explicit Guardian(Settings settings = {}) : settings_(settings) {}

  std::vector<Effect> step(Time now, const Event& event);
  /// Returns the known end of the lease if something must be stopped then; otherwise `never`.
  Time lease_end() const { return until_ && !active_.empty() && !teardown_ ? *until_ : never; }
  /// Returns when to look at the lease page and tick next, apart from the lease's end: a renewal wakes no process.
  Time checks_at(Time now) const;
  Time wake_at(Time now) const { return std::min(checks_at(now), lease_end()); }

  const std::vector<ActiveResource>& active() const { return active_; }
  std::optional<Time> until() const { return until_; }  // nullopt: no lease was ever known
  /// The result of the last teardown, until a crmd has confirmed that it knows it.
  const std::optional<TeardownReport>& unheard() const { return unheard_; }
  bool is_tearing_down() const { return teardown_.has_value(); }
  bool stopped_feeding() const { return starving_; }

 private:
  struct Teardown {
    Time began, again;
    bool running = true;    // RunTeardown was issued and has not been answered
    bool reported = false;  // it was reported that something is left
    std::string left;       // what was left after the last RunTeardown
  };

  void take(Time, const Tick&) {}
  void take(Time now, const LeaseUntil& event);
  void take(Time now, const Guard& event);
  void take(Time now, const Remembered& event);
  void take(Time now, const Armed& event);
  void take(Time now, const CrmdHere&);
  void take(Time now, const CrmdGone&);
  void take(Time now, const Heard&);
  void take(Time now, const Done&);
  void take(Time now, const Asked& event);
  void take(Time now, const Unreachable& event);
  void take(Time now, const TeardownRan& event);
  void act(Time now);
  void remember();
  Time own_deadline() const;
  bool lease_is_over(Time now) const { return until_ && *until_ <= now; }
  bool has_watchdog() const { return settings_.watchdog_timeout > Duration{} && !starving_; }
  void report(TeardownReport news);
  void note(Note::Level level, std::string text) { out_.push_back(Note{level, std::move(text)}); }

  Settings settings_;
  std::vector<ActiveResource> active_;
  std::optional<std::vector<ActiveResource>> active_meanwhile_;  // received during a teardown
  std::optional<std::uint64_t> to_accept_;                       // the newest list's number
  std::optional<Time> until_;
  std::optional<Teardown> teardown_;
  std::optional<TeardownReport> unheard_;
  Time feed_at_{};
  bool was_over_ = false;  // the lease was over when it was last checked
  bool crmd_here_ = false, leaving_ = false, starving_ = false;
  bool active_changed_ = false;  // the resources have changed since the last Remember
  std::vector<Effect> out_;
};

/// Returns the names, such as "vip, db", or "nothing" for an empty list.
std::string names_of(const std::vector<ActiveResource>& active);

}  // namespace systole::guardian
