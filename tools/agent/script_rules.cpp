// SPDX-License-Identifier: GPL-2.0-or-later
// See script_rules.hpp. This reads lines and does not know the shell's grammar. It finds common mistakes; `lsb-check
// --run` finds the others.
#include "tools/agent/script_rules.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <regex>
#include <set>

#include "agents/lsb/header.hpp"
#include "common/base/text.hpp"

namespace systole::tools {
namespace {

struct Line {
  std::size_t number;
  std::string code;  // without comment lines
};

std::vector<Line> code_of(std::string_view text) {
  std::vector<Line> lines;
  std::size_t number = 0;
  for (const std::string& line : split(text, '\n')) {
    ++number;
    const std::string_view bare = trim(line);
    if (!bare.empty() && !bare.starts_with('#')) lines.push_back({number, std::string(bare)});
  }
  return lines;
}

bool any_line(const std::vector<Line>& lines, const std::regex& pattern) {
  return std::ranges::any_of(lines, [&](const Line& line) { return std::regex_search(line.code, pattern); });
}

/// Returns the words in the branches of case, as in "start"|begin), and in comparisons, as in [ "$1" = start ].
std::set<std::string> branches_of(const std::vector<Line>& lines) {
  static const std::regex branch(R"((?:^|;;|\bin\s)\s*\(?\s*((?:["']?[\w-]+["']?\s*\|\s*)*["']?[\w-]+["']?)\s*\))");
  static const std::regex comparison(R"(=\s*["']?([\w-]+))"), word(R"([\w-]+)");
  std::set<std::string> found;
  const auto each = [](const std::string& text, const std::regex& pattern, const auto& take) {
    for (std::sregex_iterator at(text.begin(), text.end(), pattern), end; at != end; ++at) take(*at);
  };
  for (const Line& line : lines) {
    each(line.code, branch, [&](const std::smatch& alternatives) {
      each(alternatives.str(1), word, [&](const std::smatch& one) { found.insert(one.str()); });
    });
    each(line.code, comparison, [&](const std::smatch& one) { found.insert(one.str(1)); });
  }
  return found;
}

/// Returns whether another program or a framework gets the arguments and contains the branches.
bool delegates(const std::vector<Line>& lines, std::string_view interpreter) {
  static const std::regex handed(R"(("\$@"|\$\*|init-d-script))");
  return interpreter.find("init-d-script") != std::string_view::npos || any_line(lines, handed);
}

std::string questions(const std::vector<Line>& lines) {
  // A `read` in a loop over a file or a pipe does not ask the user.
  static const std::regex asks(
      R"((^|[;&()]\s*|\b(then|do|else|if|!)\s+)(read(\s|$)|select\s+\w+\s+in\b|dialog\s|whiptail\s))");
  static const std::regex fed(R"((<|\||\bwhile\b))");
  static const std::regex terminal(R"(<\s*/dev/tty\b)");
  std::vector<std::string> found;
  for (const Line& line : lines)
    if (std::regex_search(line.code, terminal) ||
        (std::regex_search(line.code, asks) && !std::regex_search(line.code, fed)))
      found.push_back(fmt::format("line {}: {}", line.number, line.code));
  return join(found, "; ");
}

/// Whether some `exit` can report a failed action. Code 0 cannot, nor an exit for unknown actions or before the action
/// is checked.
class Exits {
 public:
  explicit Exits(const std::vector<Line>& lines) {
    const auto chooses = [](const Line& line) {
      return std::regex_search(line.code, std::regex(R"(\bcase\s+\S*\$\{?1)"));
    };
    chosen_ = std::ranges::none_of(lines, chooses);
    for (const Line& line : lines) read(line.code);
  }
  bool tell_failures() const { return told_; }

 private:
  struct Case {
    bool of_action = false, otherwise = false;  // the case statement tests "$1"; this is its branch *)
  };

  void read(const std::string& code) {
    static const std::regex parts(R"(\bcase\s+(\S+)\s+in\b|\besac\b|;;|\*\)|(?:^|[;&|{(\s])exit\b\s*([^\s;&|)]*))");
    for (std::sregex_iterator at(code.begin(), code.end(), parts), end; at != end; ++at) {
      const std::string word = at->str();
      if (word.starts_with("case")) {
        const std::string over = at->str(1);
        cases_.push_back({over.find("$1") != std::string::npos || over.find("${1") != std::string::npos, false});
        chosen_ = chosen_ || cases_.back().of_action;
      } else if (word == "esac") {
        if (!cases_.empty()) cases_.pop_back();
      } else if (word == ";;" || word == "*)") {
        if (!cases_.empty()) cases_.back().otherwise = word == "*)";
      } else {
        const bool unknown_action =
            std::ranges::any_of(cases_, [](const Case& each) { return each.of_action && each.otherwise; });
        told_ = told_ || (at->str(2) != "0" && !unknown_action && (chosen_ || in_function_));
      }
    }
    if (code.ends_with('{')) in_function_ = true;
    if (code.starts_with('}')) in_function_ = false;
  }

  std::vector<Case> cases_;
  bool chosen_ = false, in_function_ = false, told_ = false;
};

std::string hidden_failures(const std::vector<Line>& lines) {
  static const std::regex strict(R"(^set\s+(-\w*e|-o\s+errexit))");
  if (lines.empty()) return "it does nothing";
  const std::string& last = lines.back().code;
  if (last != "exit 0" && last != "exit 0;" && last != ":" && last != "true") return "";
  if (Exits(lines).tell_failures() || any_line(lines, strict)) return "";
  return fmt::format("line {}: the script always ends with '{}', even after a failure", lines.back().number, last);
}

std::string interpreter_of(std::string_view first) {
  if (!first.starts_with("#!")) return "";
  const auto parts = words(first.substr(2));
  return parts.empty() ? "" : parts.front();
}

}  // namespace

ScriptFindings judge_script(std::string_view text, std::string_view name) {
  ScriptFindings found;
  const auto rule = [&](std::string sentence, std::string instead) {
    found.rules.push_back({std::move(sentence), std::move(instead)});
  };
  const std::string_view first = text.substr(0, text.find('\n'));
  found.interpreter = interpreter_of(first);
  const std::string_view stem =
      name.ends_with(".sh") ? name.substr(0, name.size() - 3) : name;  // systemd removes the suffix, too
  rule("the name is valid for an init script", lsb::is_script_name(stem) ? "" : fmt::format("'{}'", name));
  rule("the first line names an interpreter",
       found.interpreter.starts_with('/') ? "" : fmt::format("it is '{}', not #!/bin/sh", trim(first)));
  rule("lines end as on Unix",
       text.find('\r') == std::string_view::npos ? "" : "there are carriage returns (see: dos2unix)");
  const lsb::ReadHeader header = lsb::read_header(text);
  rule("the LSB comment block is complete", join(header.faults, "; "));
  const auto lines = code_of(text);
  rule("it does not wait for input", questions(lines));
  rule("the last line does not hide failures", hidden_failures(lines));
  if (delegates(lines, first)) {
    found.notes.emplace_back("it passes its action on to another program: add --run to test which actions exist");
    return found;
  }
  const auto branches = branches_of(lines);
  for (const char* const action : {"start", "stop", "status"})
    rule(fmt::format("it has the action {}", action),
         branches.contains(action) ? "" : "no branch for it was found, but cluster managers need it");
  for (const char* const action : {"restart", "force-reload"})
    if (!branches.contains(action))
      found.notes.push_back(fmt::format("LSB requires the action {}, cluster managers do not", action));
  rule("unknown actions have a branch of their own",
       any_line(lines, std::regex(R"((^|;;|\bin\s)\s*\(?\*\))")) || any_line(lines, std::regex(R"(\belse\b)"))
           ? ""
           : "there is no *)");
  return found;
}

}  // namespace systole::tools
