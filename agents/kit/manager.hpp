// SPDX-License-Identifier: GPL-2.0-or-later
// Finds out which cluster manager called the agent, and reports failures to Pacemaker between two monitors. Systole's
// own manager does not need that, because it runs the action watch. Resident helpers use this.
#pragma once

#include "agents/kit/agent.hpp"
#include "common/base/result.hpp"
#include "common/wire/request_event.hpp"

namespace systole::agents {

bool pacemaker_called(const Environment& env);
/// Reports whether it was Systole's own manager.
bool crmd_called(const Environment& env);
/// Returns "crmd" or "pacemaker"; "": no cluster manager called the agent.
std::string_view manager_of(const Environment& env);

/// Adds a sentence about the resource to `systole events`. `warns`: a problem begins. Does nothing unless crmd called
/// the agent. Takes a second at most; a failure is only logged.
void report_event(Call& call, const std::string& text, bool warns);

/// The same for a stage of a request, or for what it has done to clients.
void report_request(Call& call, const wire::RequestEvent& event);

/// A change of what clients see, as the agent has measured it.
struct ServiceChange {
  std::string measurement;  // one word; each one has a state of its own
  /// An interruption began `ago`, and has just ended. `last_served` corrects the leader's estimate of an outage.
  enum class Kind { outage_began, outage_ended, interruption, last_served } kind;
  Duration ago = {};
  std::string text = {};  // a sentence for `systole events`
};
/// Reports it like an event. crmd ignores a state that the measurement has already. False: it should be tried again.
bool report_service(Call& call, const ServiceChange& change);

/// How Pacemaker manages a resource.
enum class Managed {
  managed,     // runs on this node under Pacemaker's control: report failures
  left_alone,  // unmanaged, in maintenance, not running here, or unknown
  replaced,    // its configuration now names another agent
};

struct Question {
  std::string resource;  // without the number of an instance
  std::string agent;     // ocf:PROVIDER:TYPE
  std::string node;      // empty: any node
};
/// Finds the answer in the XML output of crm_mon.
Managed standing_of(std::string_view crm_mon_xml, const Question& question);

// These run the commands that an administrator would.
/// Has the manager forget the failures of the resource on the node.
Result<void> clean_up(const Environment& env, const std::string& resource, const std::string& node, Time deadline);
/// Has the manager probe the resource on the node.
Result<void> probe_again(const Environment& env, const std::string& resource, const std::string& node, Time deadline);

/// Runs `crm_resource --fail` if Pacemaker manages the resource. Without Pacemaker, the result is left_alone.
Result<Managed> report_failure(Call& call);

}  // namespace systole::agents
