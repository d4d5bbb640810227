// SPDX-License-Identifier: GPL-2.0-or-later
// The cluster options (crm_config) that Pacemaker 2.1 knows, and which of them have an effect here.
#pragma once

#include <span>
#include <string_view>

namespace systole::cib {

struct ClusterOption {
  enum class Effect { yes, none };

  std::string_view name;
  Effect effect = Effect::yes;
  std::string_view type;          // as in the metadata of agents: boolean, integer, time, …
  std::string_view by_default;    // "": there is no default
  std::string_view brief;         // what it sets, for people
  std::string_view choices = {};  // of the type select, separated by spaces
  std::string_view instead = {};  // without an effect: what to do
};

std::span<const ClusterOption> cluster_options();

/// Only Systole has this option. `systole grow` uses it to hand the resources over to Pacemaker.
inline constexpr std::string_view shutdown_keeps_resources = "shutdown-keeps-resources";

}  // namespace systole::cib
