// SPDX-License-Identifier: GPL-2.0-or-later
// Tests how a second import changes the cluster, and that administrators' changes survive it.
#include "compat/heartbeat/merge.hpp"

#include <fmt/format.h>
#include <gtest/gtest.h>

#include "cib/xml/cib_xml.hpp"
#include "common/base/text.hpp"
#include "tools/cluster/init.hpp"

namespace systole::tools {
namespace {

HaElement dummy(const std::string& id, const std::string& state = "x") {
  return {
      id, "resources",
      fmt::format(R"(<primitive id="{0}" class="ocf" provider="systole" type="Dummy"><instance_attributes id="{0}-p">)"
                  R"(<nvpair id="{0}-s" name="state" value="{1}"/></instance_attributes></primitive>)",
                  id, state)};
}

HaElement home(const std::string& id) {
  return {id + "-home", "constraints",
          fmt::format(R"(<rsc_location id="{0}-home" rsc="{0}" node="a" score="50"/>)", id)};
}

HaMerge merged(const std::string& cib, const std::vector<HaElement>& wanted) {
  auto result = merge(cib, wanted, "n1");
  EXPECT_TRUE(result) << result.error().what;
  return result ? *result : HaMerge{};
}

std::string edited(const std::string& cib, const cib::Change& request) {
  const auto changed = cib::apply(*cib::to_document(cib), {}, {}, request, 0);
  EXPECT_TRUE(changed) << changed.error().what;
  return changed->document;
}

TEST(HeartbeatMerge, applies_only_the_difference) {
  const HaMerge first = merged(first_cib("x"), {dummy("one"), home("one"), dummy("two")});
  EXPECT_EQ(first.added, (std::vector<std::string>{"one", "one-home", "two"}));
  EXPECT_TRUE(merged(first.cib, {dummy("one"), home("one"), dummy("two")}).empty());
  const HaMerge second = merged(first.cib, {dummy("two", "y"), dummy("three")});
  EXPECT_EQ(second.added, (std::vector<std::string>{"three"}));
  EXPECT_EQ(second.changed, (std::vector<std::string>{"two"}));
  EXPECT_EQ(second.removed, (std::vector<std::string>{"one", "one-home"}));
  EXPECT_TRUE(second.conflicts.empty());
  EXPECT_EQ(second.last_node, "n1");
  EXPECT_EQ(second.cib.find(R"("one)"), std::string::npos);
  EXPECT_NE(second.cib.find(R"(value="y")"), std::string::npos);
}

TEST(HeartbeatMerge, a_resource_can_become_a_member_of_a_group) {
  const std::string cib = merged(first_cib("x"), {dummy("one"), home("one")}).cib;
  const HaElement group{"group-one", "resources",
                        R"(<group id="group-one">)" + dummy("one").xml + dummy("two").xml + "</group>"};
  const HaMerge result = merged(cib, {group, home("group-one")});
  EXPECT_TRUE(cib::check_fully(result.cib)) << result.cib;
  EXPECT_NE(result.cib.find(R"(<group id="group-one">)"), std::string::npos);
}

TEST(HeartbeatMerge, groups_can_exchange_their_members) {
  const auto group = [](const char* id, const HaElement& one, const HaElement& two) {
    return HaElement{id, "resources", fmt::format("<group id=\"{}\">{}{}</group>", id, one.xml, two.xml)};
  };
  const HaElement a = dummy("a"), b = dummy("b"), c = dummy("c"), d = dummy("d");
  std::string cib = merged(first_cib("x"), {group("g1", a, b), group("g2", c, d)}).cib;
  cib = edited(cib, {.kind = cib::ChangeKind::create,
                     .scope = "constraints",
                     .xml = R"(<rsc_location id="mine" rsc="g1" node="n" score="7"/>)"});
  const HaMerge swapped = merged(cib, {group("g1", a, d), group("g2", c, b)});
  EXPECT_EQ(swapped.changed.size(), 2U);
  EXPECT_NE(swapped.cib.find(R"(id="mine")"), std::string::npos) << "a constraint of others";
  const HaMerge single = merged(swapped.cib, {a, home("a")});
  EXPECT_EQ(single.cib.find(R"(id="mine")"), std::string::npos);
  EXPECT_EQ(single.conflicts.size(), 1U) << "it is named";
}

TEST(HeartbeatMerge, changes_of_administrators_survive) {
  const std::string imported = merged(first_cib("x"), {dummy("one"), dummy("two"), dummy("three")}).cib;
  std::string cib =
      edited(imported, {.kind = cib::ChangeKind::replace, .scope = "resources", .xml = dummy("one", "mine").xml});
  cib = edited(cib, {.kind = cib::ChangeKind::erase, .xpath = "//primitive[@id='two']"});
  EXPECT_TRUE(merged(cib, {dummy("one"), dummy("two"), dummy("three")}).conflicts.empty()) << "the files are unchanged";
  const HaMerge result = merged(cib, {dummy("one", "new"), dummy("two", "new"), dummy("three", "new")});
  EXPECT_EQ(result.changed, (std::vector<std::string>{"three"}));
  EXPECT_EQ(result.conflicts.size(), 2U) << join(result.conflicts, "\n");
  EXPECT_NE(result.cib.find("mine"), std::string::npos);
  EXPECT_EQ(result.cib.find(R"("two")"), std::string::npos);
  EXPECT_EQ(merged(result.cib, {dummy("one", "new"), dummy("two", "new"), dummy("three", "new")}).conflicts.size(), 2U)
      << "the conflict is reported until it is solved";
  EXPECT_EQ(merged(cib, {}).conflicts.size(), 1U) << "a changed resource is not removed";
}

TEST(HeartbeatMerge, what_others_created_is_not_overwritten) {
  const std::string cib =
      edited(first_cib("x"), {.kind = cib::ChangeKind::create, .scope = "resources", .xml = dummy("one").xml});
  const HaMerge result = merged(cib, {dummy("one", "new")});
  EXPECT_TRUE(result.empty());
  EXPECT_EQ(result.conflicts.size(), 1U);
}

}  // namespace
}  // namespace systole::tools
