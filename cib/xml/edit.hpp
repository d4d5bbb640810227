// SPDX-License-Identifier: GPL-2.0-or-later
// Makes the changes of cibadmin in the tree of a whole CIB. After an Error, the tree may be partly changed, so the
// caller must discard it.
#pragma once

#include "cib/model/change.hpp"
#include "cib/xml/tree.hpp"

namespace systole::cib::xml {

Result<void> edit(Tree& tree, const Change& request);

}  // namespace systole::cib::xml
