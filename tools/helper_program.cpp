// SPDX-License-Identifier: GPL-2.0-or-later
// See helper_program.hpp.
#include "tools/helper_program.hpp"

#include <fmt/format.h>
#include <unistd.h>

#include <cerrno>

#include "common/process/beside.hpp"
#include "common/process/process.hpp"

namespace systole::tools {
int become_program(ToolContext& here, std::string_view tool, const std::string& program,
                   std::vector<std::string> words) {
  const std::string path = find_beside(program, {".", "../lib/systole"});
  if (path.empty())
    return fail(here, tool, {Errc::not_found, fmt::format("'{}' is not in /usr/lib/systole: install it", program)});
  words.insert(words.begin(), program);
  ::execv(path.c_str(), c_strings(words).data());
  return fail(here, tool, errno_error(fmt::format("cannot run '{}'", path)));
}

}  // namespace systole::tools
