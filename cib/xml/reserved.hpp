// SPDX-License-Identifier: GPL-2.0-or-later
// Reserved attributes and cluster properties give orders to crmd or to an agent, which carry them out as root. They are
// stored among the ordinary ones, so a permission for their section is not enough to change them: see ADR 49.
#pragma once

#include <optional>
#include <string>

#include "cib/xml/tree.hpp"

namespace systole::cib::xml {

/// Compares two whole CIBs as crmd reads them, with references resolved. Returns the name of a reserved attribute or
/// property that differs in its value or in the conditions of its set; nullopt if none does.
Result<std::optional<std::string>> reserved_difference(const Tree& before, const Tree& after);

}  // namespace systole::cib::xml
