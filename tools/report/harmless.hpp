// SPDX-License-Identifier: GPL-2.0-or-later
// The lists of what a report may show. Everything else counts as a secret. Pure.
#pragma once

#include <string_view>

namespace systole::tools {

/// Returns whether the name is known, and the value has the form that belongs to it. The name is that of a parameter,
/// a property, a node attribute, a server's option or a word of cluster.conf.
bool is_harmless(std::string_view name, std::string_view value);

/// Returns whether every value of this XML attribute of the CIB may be shown. They are names, numbers and fixed words.
bool is_harmless_attribute(std::string_view name);

/// Returns whether it is a number, perhaps with a unit.
bool is_quantity(std::string_view value);

}  // namespace systole::tools
