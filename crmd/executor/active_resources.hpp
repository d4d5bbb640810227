// SPDX-License-Identifier: GPL-2.0-or-later
// What may be active on this node: every resource that an agent may have started and that no stop or probe has shown to
// be off since. (A recurring monitor is not enough.) The guardian must know the list before an agent runs, because it
// drops and kills these resources when the lease expires.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "common/base/ids.hpp"

namespace systole::executor {

struct Request;
struct Outcome;

/// Returns true if the agent, or the software that it manages, is not installed on this node.
bool says_not_installed(const Outcome& outcome);
/// Returns true if the resource may run after this monitor, even if the monitor failed to find out.
bool shows_that_it_is_on(const Request& request, const Outcome& outcome);
/// Returns true if this result proves that the resource is off. A call that failed to find out proves nothing.
bool shows_that_it_is_off(const Request& request, const Outcome& outcome);

/// How a resource was started. Its configuration may have been changed or deleted since.
struct Definition {
  std::string agent;                    // "ocf:heartbeat:IPaddr2", "lsb::nfsd"; "": unknown
  std::vector<std::string> parameters;  // "ip=10.0.0.5"
  bool operator==(const Definition&) const = default;
};

/// Returns true if the resource runs with the request's definition afterwards.
bool defines(const Request& request);
/// Leaves out the parameters that belong to the operation only.
Definition definition_of(const Request& request);
void set_definition(Request& request, const Definition& to);

struct ActiveResource {
  ResourceId resource;
  std::vector<std::string> addresses;  // IP addresses that its agent puts on an interface
  Definition as = {};
  bool operator==(const ActiveResource&) const = default;
};

class ActiveResources {
 public:
  /// Must be called before an agent runs.
  void begins(const Request& request);
  void ended(const Request& request, const Outcome& outcome);
  /// Adds what the previous process may have left running.
  void inherit(const std::vector<ActiveResource>& active);
  void clear();

  bool empty() const { return active_.empty(); }
  bool contains(const ResourceId& resource) const { return active_.contains(resource); }
  /// Returns how the resource was started; nullopt: it is not on the list, or that is unknown.
  std::optional<Definition> definition(const ResourceId& resource) const;
  /// Returns them in the order in which they became active.
  std::vector<ActiveResource> list() const;
  /// Returns the resources that their agents have shown to be off. clear() adds none.
  const std::set<ResourceId>& off() const { return off_; }
  bool take_changed() { return std::exchange(changed_, false); }

 private:
  void add(const Request& request);
  struct Entry {
    ActiveResource what;
    std::uint64_t number = 0;  // increases with each new entry
  };
  std::map<ResourceId, Entry> active_;
  std::uint64_t entries_ = 0;
  std::set<ResourceId> off_;
  bool changed_ = false;
};

}  // namespace systole::executor
