// SPDX-License-Identifier: GPL-2.0-or-later
// Every option of Pacemaker 2.1's CIB, and whether Systole supports it. `systole verify`, the status, the meta-data for
// front ends and docs/reference/cib-options.md are made from this one table.
#pragma once

#include <span>
#include <string_view>

#include "cib/model/configuration.hpp"

namespace systole::cib {

struct Option {
  enum class Scope {
    cluster,    // in crm_config
    resource,   // a meta attribute, also in rsc_defaults
    agent,      // class and agent of a primitive
    operation,  // an attribute or meta attribute of an <op>, also in op_defaults
    device,     // a parameter of each fencing device; * stands for one of fencing_actions
    element,    // `name` lists elements of the schema, and `choices` their attributes
  };
  /// ignored: it is accepted, but has no effect. refused: a resource that has it does not run.
  enum class Support { yes, ignored, refused };

  Scope scope = Scope::cluster;
  std::string_view name;  // "NAME=VALUE": the row applies only to this value
  Support support = Support::yes;
  std::string_view type;          // as in the meta-data of agents: boolean, integer, time, …
  std::string_view by_default;    // "": there is no default
  std::string_view brief;         // what it sets, for people
  std::string_view choices = {};  // of the type select, separated by spaces
  std::string_view instead = {};  // unless it is supported: what to do
};

std::span<const Option> all_options();

inline constexpr std::string_view fencing_actions = "reboot off on list monitor status";

/// Only Systole has this option. `systole grow` uses it to hand the resources over to Pacemaker.
inline constexpr std::string_view shutdown_keeps_resources = "shutdown-keeps-resources";

inline constexpr std::string_view split_brain_accepted = "accept-split-brain";
inline constexpr std::string_view maintenance_window = "maintenance-window", maintenance_drill = "maintenance-drill";
/// The set of cluster properties with the state of a rollout, and its property "…-stage" when none is under way.
inline constexpr std::string_view rollout_properties = "systole-rollout", rollout_has_ended = "ended";

/// Adds to `unsupported` and `refused` the options that are not supported, unless they have their default value, and
/// cluster options that are probably misspelled. Unsupported elements are not in the model, so their reader adds them.
void note_unsupported_options(Configuration& configuration);

}  // namespace systole::cib
