// SPDX-License-Identifier: GPL-2.0-or-later
// Applies the cures of `systole mysql check`: for `check --fix`, and at the end of `systole init`.
#pragma once

#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "agents/mysql/protocol/findings.hpp"
#include "tools/mysql/own_server.hpp"

namespace systole::tools {

struct CureDialogue {
  std::function<void(std::string_view)> say;
  std::function<bool()> agrees;  // to the cure whose cost was said last
  bool asks = false;             // the user answers for each cure, and has not accepted all of them unseen
};
struct CureCounts {
  std::size_t applied = 0, declined = 0, failed = 0, manual = 0;
};
/// Says what each cure costs, and applies it if the user agrees. One that fails does not stop the others. With a
/// `resource` of crmd, variables are set on all nodes.
CureCounts apply_cures(const OwnServer& server, const std::vector<mysql::Finding>& findings, const CureDialogue& user,
                       const std::string& resource = {});

enum class Consent { none, ask, all };  // without a terminal, `ask` is `none`
/// Checks the server and offers the cures. `resource` is "" before the setup.
CureCounts offer_cures(const OwnServer& server, const std::string& resource, Consent consent);

}  // namespace systole::tools
