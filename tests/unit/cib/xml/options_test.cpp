// SPDX-License-Identifier: GPL-2.0-or-later
// Compares the table of options with Pacemaker's schema and meta-data, and with what the reader reports.
#include "cib/model/options.hpp"

#include <fmt/format.h>
#include <gtest/gtest.h>

#include <filesystem>
#include <regex>
#include <set>

#include "common/base/text.hpp"
#include "tests/golden/golden.hpp"
#include "tests/unit/cib/xml/samples.hpp"

namespace systole::cib {
namespace {

using Names = std::set<std::string>;
using Scope = Option::Scope;
using Support = Option::Support;

Names matches_in(const std::string& text, const char* pattern) {
  const std::regex expression(pattern);
  return {std::sregex_token_iterator(text.begin(), text.end(), expression, 1), {}};
}

std::string output_of(const std::string& command) {
  std::string text;
  FILE* const pipe = ::popen(command.c_str(), "r");
  for (int c = 0; (c = std::fgetc(pipe)) != EOF;) text += char(c);
  EXPECT_EQ(::pclose(pipe), 0) << command;
  return text;
}

/// Returns the file and all that it includes, without the open schema of the status section.
std::string schema_text(const std::string& file) {
  std::string text = file.starts_with("status") ? "" : output_of("cat /usr/share/pacemaker/" + file);
  for (const std::string& other : matches_in(text, R"re(href="([^"]+)")re")) text += schema_text(other);
  return text;
}

Names listed(Scope scope, std::string_view Option::*column = &Option::name) {
  Names names;
  for (const Option& option : all_options())
    for (const std::string& name : option.scope == scope ? words(option.*column) : std::vector<std::string>{})
      for (const std::string& action : words(fencing_actions)) names.insert(join(split(name, '*'), action));
  return names;
}

Names without(Names names, const Names& others) {
  std::erase_if(names, [&](const std::string& name) { return others.contains(name); });
  return names;
}

class OptionsOfPacemaker : public testing::Test {
  void SetUp() override {
    if (!std::filesystem::exists("/usr/lib/pacemaker/pacemaker-schedulerd")) GTEST_SKIP() << "Pacemaker is missing";
    if (!output_of("/usr/sbin/pacemakerd --version").starts_with("Pacemaker 2.1.5")) GTEST_SKIP() << "another release";
  }
};

TEST_F(OptionsOfPacemaker, the_table_has_each_name_of_the_schema) {
  const std::string schema = schema_text("pacemaker-3.9.rng");
  const Names elements = matches_in(schema, R"re(<element name="([^"]+)")re");
  EXPECT_EQ(listed(Scope::element), elements);
  const Names attributes = matches_in(schema, R"re(<attribute name="([^"]+)")re");
  EXPECT_EQ(without(without(attributes, listed(Scope::element, &Option::choices)), listed(Scope::operation)), Names{});
}

TEST_F(OptionsOfPacemaker, the_table_has_each_parameter_of_the_daemons) {
  const auto parameters_of = [](std::string_view daemons) {
    const std::string command = fmt::format("for d in {}; do /usr/lib/pacemaker/pacemaker-$d metadata; done", daemons);
    return matches_in(output_of(command), R"re(<parameter name="([^"]+)")re");
  };
  EXPECT_EQ(listed(Scope::device), parameters_of("fenced"));
  const Names theirs = parameters_of("based controld schedulerd");
  EXPECT_EQ(without(theirs, listed(Scope::cluster)), Names{});
  EXPECT_EQ(without(listed(Scope::cluster), theirs),
            (Names{"accept-split-brain", "default-action-timeout", "default-resource-stickiness", "last-lrm-refresh",
                   "maintenance-drill", "maintenance-window", "shutdown-keeps-resources"}));
}

/// Returns a configuration in which the resource "a" has the option, with another value than its default.
Configuration with(const Option& option) {
  const std::vector<std::string> setting = split(std::string(option.name) + "=7", '=');
  const std::string pair = fmt::format(R"(<nvpair id="p" name="{}" value="{}"/>)", setting[0], setting[1]);
  const auto set = [&](Scope scope, std::string_view tag) {
    return option.scope == scope ? fmt::format(R"(<{0} id="s">{1}</{0}>)", tag, pair) : "";
  };
  const std::string agent = option.scope == Scope::device  ? R"(class="stonith" type="fence_x")"
                            : option.scope != Scope::agent ? R"(class="lsb" type="x")"
                            : setting[0] == "class"        ? fmt::format(R"(class="{}" type="x")", setting[1])
                                                           : R"(class="ocf" provider="pacemaker" type="remote")";
  return good(parse_configuration(
      cib_of({.properties = set(Scope::cluster, "cluster_property_set"),
              .resources =
                  fmt::format(R"(<primitive id="a" {}>{}{})"
                              R"(<operations><op id="o" name="start" interval="0">{}</op></operations></primitive>)",
                              agent, set(Scope::resource, "meta_attributes"), set(Scope::device, "instance_attributes"),
                              set(Scope::operation, "meta_attributes"))})));
}

TEST(Options, each_one_is_treated_as_the_table_says) {
  for (const Option& option : all_options()) {
    if (option.scope == Scope::element || option.name == "class") continue;
    const Configuration read = with(option);
    EXPECT_EQ(read.unsupported.size(), option.support == Support::ignored ? 1U : 0U) << option.name;
    EXPECT_EQ(read.refused.size(), option.support == Support::refused ? 1U : 0U) << option.name;
  }
}

TEST(Options, defaults_count_for_all_resources) {
  const Configuration read = good(parse_configuration(
      cib_of({.resources = dummy("a") + dummy("b"),
              .more = R"(<rsc_defaults><meta_attributes id="m"><nvpair id="r" name="requires" value="unfencing"/>)"
                      R"(</meta_attributes></rsc_defaults>)"})));
  EXPECT_EQ(read.refused.size(), 2U);
}

std::string row_of(const Option& option) {
  const std::string support = option.support == Support::yes       ? "supported"
                              : option.support == Support::ignored ? "**no effect**"
                                                                   : "**refused**";
  const std::string values = join(words(option.choices), ", ");
  if (option.scope == Scope::element)
    return fmt::format("| {} | {} | {} | {} |\n", join(words(option.name), ", "), support, values, option.brief);
  const auto action_in = [](std::string_view text) { return join(split(text, '*'), "ACTION"); };
  return fmt::format("| `{}` | {} | {} | {}{}{} |\n", action_in(option.name), support, action_in(option.by_default),
                     action_in(option.brief), values.empty() ? "" : ": " + values,
                     option.instead.empty() ? "" : fmt::format(". Instead: {}", option.instead));
}

TEST(Options, the_manual_is_made_from_the_table) {
  std::string page =
      "# Options of the CIB\n\n"
      "These are the options of Pacemaker 2.1. One with **no effect** is accepted, and `systole status` and\n"
      "`systole verify` list it unless it has its default value. A resource with one that is **refused** does not "
      "run,\n"
      "and both commands say why. This page is made from `cib/model/options.cpp`.\n"
      "The new names of Pacemaker 3.0.3, such as `fencing-enabled`, work too, and win over the old ones.\n";
  for (const auto& [scope, title] :
       {std::pair{Scope::cluster, "Cluster options"}, std::pair{Scope::resource, "Meta attributes of resources"},
        std::pair{Scope::agent, "Agents"}, std::pair{Scope::operation, "Operations"},
        std::pair{Scope::device, "Parameters of all fencing devices"}, std::pair{Scope::element, "Elements"}}) {
    page += fmt::format("\n## {}\n\n| name | in Systole | {} | meaning |\n|---|---|---|---|\n", title,
                        scope == Scope::element ? "attributes not listed before" : "default");
    for (const Option& option : all_options())
      if (option.scope == scope) page += row_of(option);
  }
  tests::expect_golden("docs/reference/cib-options.md", page);
}

}  // namespace
}  // namespace systole::cib
