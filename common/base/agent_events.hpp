// SPDX-License-Identifier: GPL-2.0-or-later
// How an agent adds a line to `systole events`: it sets a private node attribute whose name is one of these prefixes
// followed by the resource's id. crmd writes the value into the chronicle instead of storing it.
#pragma once

#include <string_view>

namespace systole {

inline constexpr std::string_view event_attribute_prefix = "systole-event-";
/// For the beginning of a problem. It starts a new story if nothing else is going on.
inline constexpr std::string_view warning_attribute_prefix = "systole-warning-";

}  // namespace systole
