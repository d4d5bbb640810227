// SPDX-License-Identifier: GPL-2.0-or-later
// A request to change the CIB, and its result, as plain values. cib/xml applies them; the daemon's core and the tools
// pass them on.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "cib/model/status.hpp"

namespace systole::cib {

/// What a whole CIB has and the replicated document does not.
struct Header {
  bool have_quorum = false;
  std::string dc_uuid;                            // node id of the leader; "" = none
  std::int64_t num_updates = 0;                   // status changes since the last configuration change
  std::optional<std::int64_t> decided_at_s = {};  // of a saved decision: when it was made, seconds since 1970
  template <class Archive>
  void fields(Archive& a) {
    a(have_quorum)(dc_uuid)(num_updates)(decided_at_s);
  }
  bool operator==(const Header&) const = default;
};

/// As cibadmin -C -M -R -D -P -B --upgrade.
enum class ChangeKind { create, modify, replace, erase, patch, bump, upgrade };

struct Change {
  ChangeKind kind = ChangeKind::modify;
  /// -o: "" or a section's name (configuration, resources, constraints, nodes, crm_config, status, …)
  std::string scope = {};
  std::string xpath = {};                           // -A/--xpath: the element to change
  std::string xml = {};                             // -X/-x/-p: the fragment or the patch
  bool allow_create = false;                        // -c
  bool force = false;                               // -f
  bool all_matches = false;                         // -d: all matches of xpath, not only the first
  bool dry_run = false;                             // only checks whether the change is possible
  std::string origin = {}, client = {}, user = {};  // update-origin, update-client, update-user
  template <class Archive>
  void fields(Archive& a) {
    a(kind)(scope)(xpath)(xml)(allow_create)(force)(all_matches)(dry_run)(origin)(client)(user);
  }
};

/// These users have all rights, whatever the ACLs say.
inline bool is_privileged(std::string_view user) {
  return user == "root" || user == "hacluster";
}

struct ChangeResult {
  std::string document;          // the new document; unchanged if only the status has changed
  bool configuration = false;    // the configuration has changed: epoch was incremented, num_updates is 0
  std::optional<Status> status;  // the new status, if the change affects it
  std::string output;            // XML to print, if the request asks for it
  template <class Archive>
  void fields(Archive& a) {
    a(document)(configuration)(status)(output);
  }
};

}  // namespace systole::cib
