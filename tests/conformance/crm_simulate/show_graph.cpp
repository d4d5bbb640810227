// SPDX-License-Identifier: GPL-2.0-or-later
// Draws the transition graph. Actions to be executed are green, needed ones that cannot run are red, and others are
// blue. Pseudo actions have orange names, and actions of unmanaged resources purple ones.
#include <fmt/format.h>

#include "tests/conformance/crm_simulate/show.hpp"

namespace systole::tools {

namespace {

using scheduler::ShownPoint;

bool belongs(const ShownPoint& point, bool all) {
  return all || point.done || (!point.optional && point.managed);
}

std::string line_of(const ShownPoint& point) {
  const std::string_view color = point.done ? "green" : point.managed && point.optional ? "blue" : "red";
  const std::string_view font = !point.done && !point.managed ? "purple" : point.pseudo ? "orange" : "black";
  return fmt::format("\"{}\" [ style={} color=\"{}\" fontcolor=\"{}\"]\n", point.name, point.done ? "bold" : "dashed",
                     color, font);
}

}  // namespace

std::string show_graph(const scheduler::PlanSnapshot& snapshot, bool all) {
  std::string text = " digraph \"g\" {\n";
  for (const ShownPoint& point : snapshot.points)
    if (belongs(point, all)) text += line_of(point);
  for (const auto& [first, then] : snapshot.arrows) {
    const auto &before = snapshot.points[first], &after = snapshot.points[then];
    if (!belongs(before, all) || !belongs(after, all)) continue;
    text += fmt::format("\"{}\" -> \"{}\" [ style = {}]\n", before.name, after.name,
                        before.done && after.done ? "bold" : "dashed");
  }
  return text + "}\n";
}

}  // namespace systole::tools
