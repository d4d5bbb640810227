// SPDX-License-Identifier: GPL-2.0-or-later
// pacemakerd, as far as agents call it.
#include <vector>

#include "compat/pacemaker/tools/arguments.hpp"

namespace systole::tools {

int pacemakerd(ToolContext& context) {
  static const std::vector<Option> options{
      {'$', {"version"}, Takes::nothing, "print the version"},
      {'?', {"help", "help-all"}, Takes::nothing, "print this help"},
  };
  return with_arguments(context, "pacemakerd", "print the version of Pacemaker that agents can expect", options,
                        [](ToolContext& inner, const Arguments&) {
                          return usage(inner, "pacemakerd",
                                       "this is Systole, so only --version works. Use 'systemctl start systole'");
                        });
}

}  // namespace systole::tools
