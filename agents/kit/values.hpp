// SPDX-License-Identifier: GPL-2.0-or-later
// The environment of an agent's call, as typed values. An agent never calls getenv, so that its logic can be tested
// with a map. The values are checked against the table once, before any action runs.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>
#include "agents/kit/table.hpp"
#include "common/base/result.hpp"
#include "common/base/time.hpp"
#include "common/os/process.hpp"

namespace systole::agents {

/// Values for parameters that were not given, by name, as the agent found them on the machine.
using Fallbacks = std::map<std::string, std::string, std::less<>>;

/// The typed parameters. Every name must be in the table; otherwise the program ends, because that is a bug.
class Values {
 public:
  /// Returns a sentence for each wrong or missing value, such as "parameter 'ip' is required and missing: …".
  static std::vector<std::string> faults(const About& about, const Environment& env);
  /// Returns whether a required parameter has no value.
  static bool lacks_required(const About& about, const Environment& env);
  /// Returns a sentence for each older name in use, and for each unknown one, which has no effect. Not errors.
  static std::vector<std::string> notices(const About& about, const Environment& env);
  /// An invalid value counts as not given, and so does one under an older name if the newer one has a value.
  Values(const About& about, const Environment& env);

  /// Uses these instead of the table's fallbacks. Values that the table does not allow are ignored.
  void fall_back(const About& about, const Fallbacks& fallbacks);

  /// Reports whether the parameter has a valid value. An empty one does not count, because people use it for "none".
  bool given(std::string_view name) const;
  const std::string& text(std::string_view name) const;  // the given value, or the fallback
  std::int64_t number(std::string_view name) const;      // 0 if there is neither
  bool flag(std::string_view name) const;                // false if there is neither
  Duration time(std::string_view name) const;            // 0 if there is neither

 private:
  struct Value {
    std::string text;
    bool given = false;
  };
  const Value& value(std::string_view name) const;
  std::map<std::string, Value, std::less<>> values_;
};

/// What the cluster manager says about the call, in OCF_RESKEY_CRM_meta_* and similar variables.
class Meta {
 public:
  explicit Meta(const Environment& env) : env_(env) {}

  /// Returns CRM_meta_NAME as text; empty if it is not set.
  std::string text(std::string_view name) const;
  /// Returns a list of names, which are separated by blanks in the environment. An empty list is one blank there.
  std::vector<std::string> list(std::string_view name) const;

  Duration timeout(Duration otherwise) const;  // of this action
  Duration interval() const;                   // 0: not recurring
  std::optional<int> clone_number() const;
  int clone_max() const;       // 0 if this is not a clone
  bool is_promotable() const;  // according to promoted_max or master_max
  bool has_notify() const;
  std::string on_node() const;      // empty if the manager does not say it
  std::string instance() const;     // OCF_RESOURCE_INSTANCE, or "default" in a manual call
  std::string resource() const;     // the same without the number of a clone's instance
  int check_level() const;          // OCF_CHECK_LEVEL, 0 if it is not set
  std::string feature_set() const;  // OCF_RESKEY_crm_feature_set

  /// "pre" or "post"; empty outside notify.
  std::string notify_type() const { return text("notify_type"); }
  /// "start", "stop", "promote", "demote".
  std::string notify_operation() const { return text("notify_operation"); }
  /// Returns the names of nodes. `what` is start, stop, promote, demote, active, promoted, unpromoted, available or
  /// all. If the variables are missing, those of OCF 1.0 are used (master and slave).
  std::vector<std::string> notify_nodes(std::string_view what) const;

 private:
  const Environment& env_;
};

struct Paths {
  std::string state;      // HA_RSCTMP, default /run/resource-agents: pid files and the like; emptied at boot
  std::string rundir;     // SYSTOLE_RUNDIR, default /run/systole: has the manager's socket
  std::string state_dir;  // SYSTOLE_STATEDIR, default /var/lib/systole: files that survive a reboot
};

Paths paths_from(const Environment& env);

}  // namespace systole::agents
