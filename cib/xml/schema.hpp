// SPDX-License-Identifier: GPL-2.0-or-later
// Defines a valid CIB: the elements and attributes of schema pacemaker-3.9, their types, ids and references. Parts
// without effect in this product (bundles, some kinds of rules) are checked, too; the
// reader lists them as unsupported.
//
// validate-with determines how strict the check is, because old documents must remain readable: pacemaker-3.0 and
// later, and documents without it, are checked completely; older schemas and "none" only as far as the reader needs it.
// A newer schema does not make a document invalid: 3.10 and 4.0 only remove from 3.9, and the check refuses any
// element, attribute or value that a later one adds.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "cib/xml/tree.hpp"

namespace systole::cib::xml {

enum class Strictness {
  lenient,
  full,
  change,  // like full, and also the parts that do not keep a CIB from being read
};
/// Returns lenient or full, according to cib/@validate-with. Errc::schema: not the name of a schema.
Result<Strictness> strictness_of(const xmlNode* cib);

constexpr std::string_view own_schema = "pacemaker-3.9";
/// Returns whether cib/@validate-with is newer than own_schema.
bool names_newer_schema(const xmlNode* cib);

/// Elements by their XML ids. Nodes are not included, because their ids are independent of these.
using Ids = std::map<std::string, xmlNode*>;

struct Checked {
  Ids ids;
  std::vector<std::string> problems;  // one sentence each, with element and line
};
/// Checks structure, types, unique ids and references of a whole cib element.
Checked check(xmlNode* cib, Strictness strictness);

/// Finds names that a program could take for a path, an option or several words. It ignores validate-with. The names of
/// resources are checked only with_ids, because check() does it otherwise.
std::vector<std::string> name_problems(const xmlNode* cib, bool with_ids);

/// Returns one Error with the first few problems.
Error schema_error(const std::vector<std::string>& problems);

}  // namespace systole::cib::xml
