// SPDX-License-Identifier: GPL-2.0-or-later
// Parses command lines as Pacemaker's tools do, which mixes the rules of GLib and getopt: bundled letters (-Gq, -Ql), a
// value in the next word, after "=" or right after its letter, several long names for an option, and optional values
// (-p). It is small because agents start these tools thousands of times a day.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>
#include "common/base/result.hpp"
#include "common/client/tool.hpp"

namespace systole::tools {

enum class Takes { nothing, value, maybe };

struct Option {
  char letter;
  std::vector<std::string_view> names;  // --help shows the first one
  Takes takes = Takes::nothing;
  std::string_view help;  // "" hides the option from --help
};

class Arguments {
 public:
  /// Long names may be abbreviated while they are unique. The text of Errc::invalid is for the user.
  static Result<Arguments> parse(const std::vector<Option>& options, const std::vector<std::string>& words);

  bool has(char letter) const;
  /// Returns the value of the last use; nullopt if the option was not given, or without a value.
  std::optional<std::string> value(char letter) const;
  /// Returns the values of all uses of the option, in order.
  std::vector<std::string> values(char letter) const;
  /// Returns the one of these letters that was given last; 0 if none was given.
  char last_of(std::string_view letters) const;
  const std::vector<std::string>& rest() const { return rest_; }

 private:
  struct Given {
    char letter;
    std::optional<std::string> value;
  };
  std::vector<Given> given_;
  std::vector<std::string> rest_;
};

std::string help_text(std::string_view usage, const std::vector<Option>& options);

/// Parses the tool's command line, answers --help and --version, and otherwise calls `tool_main`.
int with_arguments(ToolContext& context, std::string_view tool, std::string_view summary,
                   const std::vector<Option>& options, int (*tool_main)(ToolContext&, const Arguments&));

/// This tool is in a library of its own, because it needs libxml2.
int cibadmin(ToolContext& context);
int crm_attribute(ToolContext& context);
int crm_master(ToolContext& context);
int attrd_updater(ToolContext& context);
int crm_node(ToolContext& context);
/// This tool only prints the version. Without it, shell agents take the host's name for that of the node.
int pacemakerd(ToolContext& context);

}  // namespace systole::tools
