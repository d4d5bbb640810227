// SPDX-License-Identifier: GPL-2.0-or-later
// Tests command lines with the syntax of Pacemaker's tools.
#include "compat/pacemaker/tools/arguments.hpp"

#include <gtest/gtest.h>

#include "tests/golden/facts.hpp"

namespace systole::tools {
namespace {

using tests::has_facts;

const std::vector<Option> known_options{
    {'G', {"query", "get-value"}, Takes::nothing, "print"},
    {'q', {"quiet"}, Takes::nothing, "less"},
    {'n', {"name"}, Takes::value, "name"},
    {'v', {"update"}, Takes::value, "value"},
    {'p', {"promotion"}, Takes::maybe, "score"},
    {'N', {"node"}, Takes::value, "node"},
};

Arguments parsed(const std::vector<std::string>& words) {
  auto arguments = Arguments::parse(known_options, words);
  EXPECT_TRUE(arguments) << arguments.error().what;
  return arguments ? *arguments : Arguments();
}

TEST(Arguments, letters_may_be_bundled) {
  const Arguments arguments = parsed({"-Gq"});
  EXPECT_TRUE(arguments.has('G'));
  EXPECT_TRUE(arguments.has('q'));
}

TEST(Arguments, a_value_may_be_separate_or_attached) {
  for (const std::vector<std::string>& words : {std::vector<std::string>{"-n", "x"},
                                                {"-nx"},
                                                {"--name", "x"},
                                                {"--name=x"},
                                                {"-qn", "x"},
                                                {"-qnx"},
                                                {"--nam=x"}})
    EXPECT_EQ(parsed(words).value('n'), "x") << words.front();
}

TEST(Arguments, a_value_may_be_negative_or_empty) {
  EXPECT_EQ(parsed({"-v", "-INFINITY"}).value('v'), "-INFINITY");
  EXPECT_EQ(parsed({"--update="}).value('v'), "");
  EXPECT_EQ(parsed({"-v", ""}).value('v'), "");
}

TEST(Arguments, an_optional_value_is_never_an_option) {
  const Arguments bare = parsed({"-p", "-v", "5"});
  EXPECT_TRUE(bare.has('p'));
  EXPECT_EQ(bare.value('p'), std::nullopt);
  EXPECT_EQ(bare.value('v'), "5");
  EXPECT_EQ(parsed({"-p", "db"}).value('p'), "db");
  EXPECT_EQ(parsed({"--promotion=db"}).value('p'), "db");
}

TEST(Arguments, the_last_of_several_actions_counts) {
  EXPECT_EQ(parsed({"-G", "-v", "5"}).last_of("Gv"), 'v');
  EXPECT_EQ(parsed({"-q"}).last_of("Gv"), 0);
}

TEST(Arguments, what_follows_two_dashes_is_not_an_option) {
  EXPECT_EQ(parsed({"a", "--", "-G"}).rest(), (std::vector<std::string>{"a", "-G"}));
}

TEST(Arguments, mistakes_are_named) {
  EXPECT_TRUE(has_facts(Arguments::parse(known_options, {"-x"}).error().what, {"-x"}));
  EXPECT_TRUE(has_facts(Arguments::parse(known_options, {"--bogus=1"}).error().what, {"--bogus"}));
  EXPECT_TRUE(has_facts(Arguments::parse(known_options, {"-n"}).error().what, {"-n", "needs"}));
  EXPECT_TRUE(has_facts(Arguments::parse(known_options, {"--n=1"}).error().what, {"--n", "ambiguous"}));
  EXPECT_TRUE(has_facts(Arguments::parse(known_options, {"--quiet=1"}).error().what, {"--quiet", "no value"}));
}

}  // namespace
}  // namespace systole::tools
