// SPDX-License-Identifier: GPL-2.0-or-later
// Shows a cluster and a plan in the format of Pacemaker's crm_simulate, which people and scripts read.
#pragma once

#include <string>
#include <string_view>

#include "tests/conformance/crm_simulate/snapshot.hpp"

namespace systole::tools {

/// Returns the lists of nodes and resources below "Current cluster status:".
std::string show_status(const scheduler::PlanSnapshot& snapshot);
/// Returns one line for each resource that changes; "" if none does.
std::string show_changes(const scheduler::PlanSnapshot& snapshot);
/// Returns the graph in Graphviz's language, as Pacemaker draws it. `all` includes actions that are not needed or not
/// managed.
std::string show_graph(const scheduler::PlanSnapshot& snapshot, bool all = false);
std::string show_score(const scheduler::ShownScore& score);
/// Returns the allocation and promotion scores, one per line.
std::string show_scores(const scheduler::PlanSnapshot& snapshot);
/// Returns the capacity of the nodes, what each placed resource uses, and what remains; `with_scores`, also the lines
/// of show_scores().
std::string show_utilization(const scheduler::PlanSnapshot& snapshot, const cib::Configuration& configuration,
                             bool with_scores);
/// Returns the transition in the XML of Pacemaker's controller.
std::string show_transition(const scheduler::Transition& transition);
/// Return the "Node Attributes" and the "Migration Summary" (fail counts), which follow the lists of show_status().
std::string show_attributes(const scheduler::PlanSnapshot& snapshot);
std::string show_fail_counts(const scheduler::PlanSnapshot& snapshot);
/// Removes headings, bullets and indentation, as Pacemaker does if it shows scores or utilization.
std::string without_headings(const std::string& text);
/// Returns the line "1 of 2 resource instances DISABLED …", and a warning if the cluster manages no resources; "" if
/// neither applies.
std::string show_counts(const scheduler::PlanSnapshot& snapshot);

}  // namespace systole::tools
