// SPDX-License-Identifier: GPL-2.0-or-later
// Converts a CIB between XML text and plain values, and makes cibadmin's changes. Documents are edited as a libxml2
// tree, so unknown elements and attributes, their order and comments survive. All functions depend on their arguments
// only: no file, no clock, no network (external entities are refused). Depth and size are limited.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "cib/model/change.hpp"
#include "cib/model/configuration.hpp"
#include "cib/model/status.hpp"
#include "common/base/result.hpp"

namespace systole::cib {

/// Parses and checks the document that nodes replicate: <cib …><configuration>…</configuration><status/></cib>, with an
/// empty status. It must be well-formed (errors have line and column), with the root <cib>, the required sections,
/// unique ids, and valid names, scores and references (errors name the element). Errc::schema: XML, but not a valid
/// CIB.
Result<Configuration> parse_configuration(std::string_view document);

/// Checks what parse_configuration() does not check, because a stored CIB must remain readable: the content of sets,
/// ACLs, tickets, alerts and the like. Errc::schema names the problem.
Result<void> check_fully(std::string_view cib);

/// Returns an empty CIB for a new cluster: validate-with pacemaker-3.9, crm_feature_set 3.16.1, epoch 0.
std::string empty_document(std::string_view cluster_name);

/// Converts any CIB (a file, a backup) to the replicated document: removes the status and the attributes of the header,
/// checks the rest like parse_configuration(), and formats it.
Result<std::string> to_document(std::string_view cib);

/// Returns the status section of a whole CIB. Unknown parts are ignored.
Result<Status> parse_status(std::string_view cib);

/// A whole CIB that was parsed once. With many nodes, most of it is status, and parsing takes longer than a decision.
struct Whole {
  Configuration configuration;
  Status status;
  /// The nodes of the status section, each with the resources in its history, in the order of the document.
  StatusOrder order;
  Header header;
};
/// Combines parse_configuration() and parse_status().
Result<Whole> parse_whole(std::string_view cib);

/// Returns the whole CIB as cibadmin -Q prints it: the document with the attributes of the header and the status
/// section.
Result<std::string> render(std::string_view document, const Header& header, const Status& status);

/// Like render(), but marked as the input of a decision by crmd, which differs from Pacemaker's in the ways that
/// ADR 41 lists.
Result<std::string> render_decision(std::string_view document, const Header& header, const Status& status);
bool is_decision_of_crmd(std::string_view cib);

/// Applies a request to the document and the status. Versions follow Pacemaker's rules: a change of the configuration
/// increments epoch and resets num_updates; a replacement or patch that is based on an older version returns
/// Errc::old_version. The result is checked like in parse_configuration(). now_epoch_s: the time for cib-last-written.
Result<ChangeResult> apply(std::string_view document, const Header& header, const Status& status, const Change& request,
                           std::int64_t now_epoch_s);

/// cibadmin -Q for a whole CIB: returns the section `scope` or, if set, the matches of xpath (several in
/// <xpath-query>). no_children: only the elements themselves. Errc::not_found: nothing matches.
Result<std::string> query(std::string_view cib, std::string_view scope, std::string_view xpath, bool no_children);
/// cibadmin -e: returns the paths of all matches, in the form used in patches. Errc::not_found: nothing matches.
Result<std::vector<std::string>> query_paths(std::string_view cib, std::string_view xpath);

/// Returns the difference of two CIBs in Pacemaker's patch format 2, or "" if they are equal. with_versions: include
/// <version>.
Result<std::string> diff(std::string_view from, std::string_view to, bool with_versions);

/// Returns whether two documents differ at most in what nodes write by themselves: the attributes of the header, and
/// the properties in which database agents keep their state. Returns false if one of them cannot be parsed.
bool has_same_settings(std::string_view one, std::string_view other);

/// Returns the attributes of each element that matches. `xml` is what a cluster manager has printed: a CIB, or any
/// number of its elements. Nothing matches in a text that is not XML.
std::vector<Pairs> select(std::string_view xml, std::string_view xpath);
/// Returns one attribute of each such element; "" if it has none.
std::vector<std::string> select(std::string_view xml, std::string_view xpath, const std::string& attribute);
/// Returns it of the first one; nullopt if nothing matches.
std::optional<std::string> select_first(std::string_view xml, std::string_view xpath, const std::string& attribute);

}  // namespace systole::cib
