// SPDX-License-Identifier: GPL-2.0-or-later
// See endpoint.hpp.
#include "tools/mysql/endpoint.hpp"

#include "tools/helper_program.hpp"

namespace systole::tools {

int become_endpoint(ToolContext& here, const endpoint::Options& options) {
  return become_program(here, "systole mysql endpoint", "systole-mysql-endpoint", endpoint::words_of(options));
}

}  // namespace systole::tools
