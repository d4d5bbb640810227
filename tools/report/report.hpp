// SPDX-License-Identifier: GPL-2.0-or-later
// `systole report` packs what is needed to understand an incident into one archive: events, status, configuration, the
// inputs of the latest decisions, and this node's logs, without the configuration's secrets. It also works while crmd
// is not running.
#pragma once

#include <string>

#include "common/client/tool.hpp"

namespace systole::tools {

struct ReportOptions {
  std::string since = "yesterday";  // see parse_since()
  std::string file;                 // "": systole-report-NODE-TIME.tar.gz
};
/// Never replaces a file. What cannot be collected is named in the output and in the archive, and is not an error.
int report(ToolContext& context, const ReportOptions& options);

}  // namespace systole::tools
