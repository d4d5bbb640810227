// SPDX-License-Identifier: GPL-2.0-or-later
// Checks whether the CIB's ACLs allow a request that is not about the text of the CIB.
#pragma once

#include <optional>
#include <string>

#include "cib/xml/access.hpp"
#include "common/wire/ipc.hpp"

namespace systole {

/// Returns the user together with the groups that this machine's files give to it.
cib::Caller caller_named(const std::string& user);

/// Returns false if the ACLs hide a resource from the user, who must then not learn its name in another way.
bool may_see_all_resources(const std::string& document, const cib::Caller& caller);

/// Returns the reply that denies the request; nullopt if the ACLs allow it. A SetAttribute must name its node.
std::optional<wire::ipc::Reply> refused_by_acl(const std::string& document, const cib::Status& status,
                                               const cib::Caller& caller, const wire::ipc::Request& request);

}  // namespace systole
