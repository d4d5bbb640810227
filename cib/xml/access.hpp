// SPDX-License-Identifier: GPL-2.0-or-later
// The CIB as one caller may read and change it, if ACLs are enabled. They do not apply to root and hacluster.
#pragma once

#include <string>
#include <string_view>
#include <vector>
#include "cib/model/change.hpp"

namespace systole::cib {

struct Caller {
  std::string user;
  std::vector<std::string> groups = {};
};

/// Returns false if nothing restricts this caller, so that the functions below are not needed.
bool may_be_restricted(std::string_view document, std::string_view user);

/// Returns a whole CIB without what the caller must not read. Errc::permission: nothing is left.
Result<std::string> readable(std::string_view cib, const Caller& caller);

/// Returns true if the caller may read, or change, each of these elements, apart from what other permissions say about
/// elements inside.
bool may_access(std::string_view document, const Caller& caller, std::string_view xpath, bool write);

/// Returns false if the ACLs let this caller change nothing at all.
bool may_change_something(std::string_view document, const Caller& caller);

/// Checks a request that is not XML by its effect on the status, in the same way as apply_as().
Result<void> check_status_change(std::string_view document, const Caller& caller, const Status& before,
                                 const Status& after);

/// apply() for this caller. Errc::permission names the first element that must not be changed.
Result<ChangeResult> apply_as(const Caller& caller, std::string_view document, const Header& header,
                              const Status& status, const Change& request, std::int64_t now_epoch_s);

}  // namespace systole::cib
