// SPDX-License-Identifier: GPL-2.0-or-later
// Prints scores. Scripts search for these lines; therefore each begins with the name of the function that prints it in
// Pacemaker 2.1.5.
#include <fmt/format.h>

#include "common/base/text.hpp"
#include "tests/conformance/crm_simulate/show.hpp"

namespace systole::tools {

using scheduler::ShownScore;

std::string show_score(const ShownScore& score) {
  const std::string node = score.node.empty() ? "none" : score.node.value;
  if (score.what == ShownScore::For::promotion)
    return fmt::format("{} promotion score on {}: {}", score.resource, node, to_string(score.score));
  const std::string_view function = score.what == ShownScore::For::clone   ? "pcmk__clone_allocate"
                                    : score.what == ShownScore::For::group ? "pcmk__group_assign"
                                                                           : "pcmk__primitive_assign";
  return fmt::format("{}: {} allocation score on {}: {}", function, score.resource, node, to_string(score.score));
}

std::string show_scores(const scheduler::PlanSnapshot& snapshot) {
  std::string text;
  for (const ShownScore& score : snapshot.scores) text += show_score(score) + "\n";
  return text;
}

std::string without_headings(const std::string& text) {
  std::vector<std::string> kept;
  for (const std::string& line : split(text, '\n')) {
    const bool amounts =
        line.find(" capacity:") != std::string::npos || line.find(" utilization on ") != std::string::npos;
    if (line.ends_with(':') && !amounts) continue;
    std::string item = line;
    if (const std::size_t begin = line.find_first_not_of(' '); begin != std::string::npos)
      item = line.substr(begin, 2) == "* " ? line.substr(begin + 2) : line;
    for (const std::string_view state : {"Online: ", "OFFLINE: "})
      if (item.starts_with(state)) item.erase(0, state.size());
    kept.push_back(std::move(item));
  }
  return join(kept, "\n");
}

}  // namespace systole::tools
