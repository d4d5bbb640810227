// SPDX-License-Identifier: GPL-2.0-or-later
// Finds the administrators' requests in the chronicle, puts them into words, and knows what each one announces. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "common/wire/request_event.hpp"

namespace systole::health {

struct RequestKind {
  enum Trait : unsigned {
    takes_node_out = 1,  // redundancy is missing afterwards
    copies = 2,          // a replica reports that it needs a new copy
    is_part = 4,         // larger requests include it
    is_minor = 8,        // a headline names it only if there is no other request
    is_rollout = 16,     // it consists of other requests, and people are told of its end
  };
  std::string_view name;
  std::string_view to_do, done;  // {0} is the subject, and {1} the resource. Without `to_do`, `done` names no user
  std::int64_t pause_ms = 0;     // for how long clients may have to wait
  unsigned traits = 0;
};

struct Request {
  wire::RequestEvent event;
  std::string resource;
  const RequestKind* kind = nullptr;

  bool has(RequestKind::Trait trait) const { return (kind->traits & trait) != 0; }
  bool is_running() const { return event.stage == wire::RequestEvent::Stage::running; }
  bool has_failed() const { return event.stage == wire::RequestEvent::Stage::failed; }
  /// Returns whether this is a later stage of the other one.
  bool continues(const Request& earlier) const;
};

/// A request that consists of a change of the configuration. It travels as the change's `client`, so that the leader
/// records both at once, with the user that crmd has authenticated.
struct Command {
  std::string kind;  // RequestKind::name
  std::string subject = {}, resource = {};
};
/// "systole request=move resource=db subject=n2". These words are stored.
std::string to_client(const Command& command);

/// A shutdown counts as a request, and so does a change of the configuration by a command that names itself.
std::optional<Request> request_in(const wire::ChronicleEntry& entry);
/// "root switched the primary to n2".
std::string request_text(const Request& request);
/// Returns how many connections were still in use when an address stopped, if that is what the entry says.
std::optional<unsigned> connections_cut(const wire::ChronicleEntry& entry);

}  // namespace systole::health
