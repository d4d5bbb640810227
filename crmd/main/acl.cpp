// SPDX-License-Identifier: GPL-2.0-or-later
// See acl.hpp. Attributes and failures are in the status section; to control the daemon, a user needs all rights.
#include "crmd/main/acl.hpp"

#include <fmt/format.h>

#include "common/base/exit_codes.hpp"
#include "common/base/fencing.hpp"
#include "common/base/overloaded.hpp"
#include "crmd/io/peer_identity.hpp"

namespace systole {
namespace {

namespace ipc = wire::ipc;

struct Need {
  std::string_view element;
  bool write = false;
  std::string_view also = {};  // XPath of further elements
};

/// Decisions name resources, also those of which the configuration shows nothing to this user.
constexpr Need see_all_resources{
    "/cib/configuration/resources", false,
    "/cib/configuration/resources//*[self::primitive or self::group or self::clone or self::master or self::bundle]"};

/// Agents trust private attributes and the proof of fencing, and `terminate` has a node fenced.
bool is_privileged(const ipc::SetAttribute& set) {
  return set.is_private || set.pattern || set.name == fenced_attribute || set.name == "terminate";
}

std::optional<Need> need_of(const ipc::Request& request) {
  constexpr Need nothing{}, see_status{"/cib/status"}, change_status{"/cib/status", true}, change_all{"/cib", true};
  const Need need = std::visit(
      Overloaded{
          [&](const ipc::QueryCib&) { return nothing; },     // the reply has only what the user may read
          [&](const ipc::ChangeCib&) { return nothing; },    // see below; the leader checks what it changes
          [&](const ipc::QueryRights&) { return nothing; },  // see below
          [&](const ipc::QueryCluster&) { return nothing; },
          [&](const ipc::QueryAttribute&) { return see_status; },
          [&](const ipc::Why&) { return see_all_resources; },
          [&](const ipc::QueryChronicle&) { return see_all_resources; },
          [&](const ipc::WriteChronicle&) { return change_all; },
          [&](const ipc::SetAttribute& set) { return is_privileged(set) ? change_all : change_status; },
          [&](const ipc::Cleanup&) { return change_status; },
          [&](const ipc::ReportFailure&) { return change_status; },
          [&](const ipc::ConfirmLost&) { return change_all; },
          [&](const ipc::Fence& fence) { return fence.action == "devices" ? see_all_resources : change_all; },
          [&](const ipc::Reexec&) { return change_all; },
          [&](const ipc::Reload&) { return change_all; },
          [&](const ipc::ActAs&) { return change_all; },
      },
      request);
  return need.element.empty() ? std::nullopt : std::optional(need);
}

bool is_met(const Need& need, const std::string& document, const cib::Caller& caller) {
  const std::string elements = std::string(need.element) + (need.also.empty() ? "" : " | ") + std::string(need.also);
  return cib::may_access(document, caller, elements, need.write);
}

}  // namespace

cib::Caller caller_named(const std::string& user) {
  return {user, io::groups_of_user(user)};
}

bool may_see_all_resources(const std::string& document, const cib::Caller& caller) {
  return is_met(see_all_resources, document, caller);
}

std::optional<ipc::Reply> refused_by_acl(const std::string& document, const cib::Caller& caller,
                                         const ipc::Request& request) {
  // A change is costly for the leader, so it gets none from users who can change nothing.
  const bool changes =
      std::holds_alternative<ipc::ChangeCib>(request) || std::holds_alternative<ipc::QueryRights>(request);
  if (changes && !cib::may_change_something(document, caller))
    return ipc::Reply{
        exit_code::denied_by_acl,
        fmt::format("Permission denied: the cluster's ACLs do not let user '{}' change anything", caller.user),
        {},
        {}};
  const auto need = need_of(request);
  if (!need || is_met(*need, document, caller)) return {};
  return ipc::Reply{
      exit_code::denied_by_acl,
      fmt::format(
          "Permission denied: this requires the right to {} {}, which the cluster's ACLs do not grant to user '{}'",
          need->write ? "change" : "read", need->element, caller.user),
      {},
      {}};
}

}  // namespace systole
