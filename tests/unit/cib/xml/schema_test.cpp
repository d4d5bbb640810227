// SPDX-License-Identifier: GPL-2.0-or-later
// Tests invalid input: it is refused with a message that names the element, the line and the reason.
#include <fmt/format.h>
#include <gtest/gtest.h>

#include "common/base/limits.hpp"
#include "tests/golden/facts.hpp"
#include "tests/unit/cib/xml/samples.hpp"

namespace systole::cib {
namespace {

using tests::has_facts;

Error refused(const std::string& text) {
  const auto result = parse_configuration(text);
  EXPECT_FALSE(result) << "was accepted: " << text;
  return result ? Error{} : result.error();
}

Error refused_with(const Parts& parts) {
  return refused(cib_of(parts));
}

TEST(BrokenXml, is_named_with_line_and_column) {
  const Error error = refused("<cib>\n<configuration>\n</cib>");
  EXPECT_EQ(error.code, Errc::invalid);
  EXPECT_TRUE(has_facts(error.what, {"line 3, column 7"}));
}

TEST(BrokenXml, of_every_kind_is_refused) {
  for (const std::string text :
       {"", "   \n", "hello", "<", "<cib", "<cib/><cib/>", "<cib a='1' a='2'/>", "<cib>&lt</cib>",
        "<cib>&nothing;</cib>", "\xff\xfe<cib/>", "<cib a=\"\x01\"/>", "<?xml version='1.0'?>"}) {
    EXPECT_EQ(refused(text).code, Errc::invalid) << text;
  }
}

TEST(BrokenXml, with_a_doctype_is_refused_before_entities_are_read) {
  const std::string bomb =
      "<?xml version=\"1.0\"?><!DOCTYPE cib [<!ENTITY a \"aaaaaaaaaa\"><!ENTITY b \"&a;&a;&a;&a;\">]>"
      "<cib>&b;</cib>";
  EXPECT_TRUE(has_facts(refused(bomb).what, {"<!DOCTYPE"}));
  EXPECT_EQ(refused("<!DOCTYPE cib SYSTEM \"file:///etc/passwd\"><cib/>").code, Errc::invalid);
}

TEST(BrokenXml, that_is_too_deep_or_too_long_is_refused) {
  std::string deep;
  for (int i = 0; i < 100; ++i) deep += "<a>";
  for (int i = 0; i < 100; ++i) deep += "</a>";
  EXPECT_TRUE(has_facts(refused(deep).what, {"64 elements"}));
  EXPECT_EQ(refused("<cib>" + std::string(limits::cib_bytes_max, ' ') + "</cib>").code, Errc::too_big);
  std::string deeper;
  for (int i = 0; i < 100'000; ++i) deeper += "<a>";
  EXPECT_FALSE(parse_configuration(deeper));
}

/// libxml2 compares each attribute and namespace with all others, so their number must be limited.
TEST(Schema, refuses_what_takes_the_parser_long) {
  std::string attributes, namespaces;
  for (int i = 0; i < 30'000; ++i) attributes += " a" + std::to_string(i) + "='1'";
  for (int i = 0; i < 200; ++i) namespaces += "<a xmlns:n" + std::to_string(i % 100) + "='u'/>";
  const std::string wide = "<cib><!-- \" > --><a b=\">\"" + attributes + "/></cib>";
  EXPECT_TRUE(has_facts(refused(wide).what, {"250 attributes"}));
  EXPECT_TRUE(has_facts(refused("<cib>" + namespaces + "</cib>").what, {"100 namespaces"}));
  EXPECT_TRUE(
      has_facts(refused("<?xml version='1.0' encoding='UTF-16'?>" + std::string("<\0a\0/\0>\0", 8)).what, {"UTF-8"}));
}

TEST(Schema, counts_what_is_referred_to_each_time) {
  std::string rules;
  for (int i = 0; i < 20; ++i) {
    rules += fmt::format("<rsc_location id='l{0}' rsc='a'><rule id='r{0}' score='1'>", i);
    for (int j = 0; j < 10; ++j) rules += fmt::format("<rule id-ref='r{}'/>", i + 1);
    rules += "</rule></rsc_location>";
  }
  rules +=
      "<rsc_location id='last' rsc='a'><rule id='r20'><expression id='e' attribute='x' operation='defined'/></rule>"
      "</rsc_location>";
  const Error error = refused(cib_of({.resources = dummy("a"), .constraints = rules}));
  EXPECT_TRUE(has_facts(error.what, {"id-ref", "300000 elements"}));
}

TEST(Schema, refuses_new_unknown_set_attributes_but_reads_stored_ones) {
  const std::string set =
      "<rsc_order id='o'><resource_set id='s' sequental='false'><resource_ref id='a'/></resource_set></rsc_order>";
  const Change add{.kind = ChangeKind::create, .scope = "constraints", .xml = set};
  const Change bump{.kind = ChangeKind::bump};
  const std::string sound = cib_of({.resources = dummy("a")});
  EXPECT_TRUE(
      has_facts(apply(sound, {}, {}, add, 0).error().what, {"<resource_set id=\"s\">", "line 1", "'sequental'"}));
  const std::string stored = cib_of({.resources = dummy("a"), .constraints = set});
  EXPECT_TRUE(parse_configuration(stored));
  EXPECT_FALSE(check_fully(stored));
  EXPECT_TRUE(apply(stored, {}, {}, bump, 0));
}

TEST(Schema, refuses_names_that_are_paths_options_or_several_words) {
  const auto added = [](const std::string& resource, const std::string& header) {
    return apply(cib_of({}, header), {}, {}, {.kind = ChangeKind::create, .scope = "resources", .xml = resource}, 0);
  };
  const std::string primitive =
      R"(<primitive id="{}" class="{}" provider="{}" type="{}"><operations><op id="o" name="{}"
      interval="0"/></operations></primitive>)";
  const auto with = [&](auto... values) { return fmt::format(fmt::runtime(primitive), values...); };
  const auto without_provider = [&](auto... values) {
    const std::string text = with(values...), none = " provider=\"\"";
    return std::string(text).erase(text.find(none), none.size());
  };
  for (const std::string header : {"validate-with=\"pacemaker-3.9\"", "validate-with=\"none\""}) {
    EXPECT_TRUE(added(without_provider("a", "systemd", "", "getty@tty1:a\\x2db.c+d", "meta-data"), header));
    EXPECT_TRUE(added(without_provider("a", "stonith", "", "external/ipmi", "start"), header));
    for (const std::string wrong : {"../../bin/sh", "..", "a/b", "a b", "-x", "a\nb", "a;b"}) {
      EXPECT_FALSE(added(with(wrong, "ocf", "p", "t", "start"), header)) << wrong;
      EXPECT_FALSE(added(with("a", wrong, "p", "t", "start"), header)) << wrong;
      EXPECT_FALSE(added(with("a", "ocf", wrong, "t", "start"), header)) << wrong;
      EXPECT_FALSE(added(with("a", "ocf", "p", wrong, "start"), header)) << wrong;
      EXPECT_FALSE(added(with("a", "ocf", "p", "t", wrong), header)) << wrong;
    }
  }
  EXPECT_TRUE(has_facts(added(with("a", "ocf", "p", "../sh", "start"), "").error().what,
                        {"<primitive id=\"a\">", "line 1", "type=\"../sh\""}));
  const std::string stored = cib_of({.resources = with("a", "ocf", "p", "../sh", "start")});
  EXPECT_TRUE(parse_configuration(stored));
  EXPECT_FALSE(check_fully(stored));
  EXPECT_TRUE(apply(stored, {}, {}, {.kind = ChangeKind::bump}, 0));
}

TEST(Schema, refuses_in_changes_what_an_earlier_version_ignored) {
  const std::string set = "<resource_set id='s'><resource_ref id='a'/></resource_set>";
  const std::string lifetime =
      "<lifetime><rule id='r'><expression id='e' attribute='x' operation='defined'/></rule>"
      "</lifetime>";
  const std::tuple<const char*, std::string, tests::Facts> cases[] = {
      {"crm_config",
       "<cluster_property_set id='p'><nvpair id='n' name='stonith_enabled' value='1'/></cluster_property_set>",
       {"<nvpair id=\"n\">", "'stonith_enabled'"}},
      {"resources",
       "<primitive id='b' class='lsb' provider='p' type='t'/>",
       {"<primitive id=\"b\">", "class=\"ocf\"", "'provider'"}},
      {"resources",
       "<primitive id='b' class='lsb' type='t'><operations/><operations/></primitive>",
       {"<primitive id=\"b\">", "<operations>"}},
      {"constraints",
       "<rsc_order id='o' first='a' then='a'>" + set + "</rsc_order>",
       {"<rsc_order id=\"o\">", "<resource_set>", "'first'"}},
      {"constraints", "<rsc_order id='o'>" + set + lifetime + "</rsc_order>", {"<lifetime>", "<resource_set>"}}};
  const std::string sound = cib_of({.resources = dummy("a")});
  for (const auto& [section, xml, facts] : cases) {
    const auto changed = apply(sound, {}, {}, {.kind = ChangeKind::create, .scope = section, .xml = xml}, 0);
    EXPECT_TRUE(has_facts(changed ? "" : changed.error().what, facts));
    std::string stored = sound;
    stored.insert(stored.find(fmt::format("</{}>", section)), xml);
    EXPECT_TRUE(apply(stored, {}, {}, {.kind = ChangeKind::bump}, 0)) << xml;
  }
}

TEST(Schema, names_the_first_problems_of_many) {
  std::string nodes;
  for (int i = 0; i < 100'000; ++i) nodes += "<node odd='1'/>";
  EXPECT_TRUE(refused(cib_of({.nodes = nodes})).what.ends_with("95 more"));
}

TEST(WrongSchema, names_a_wrong_root_missing_sections_and_misplaced_elements) {
  EXPECT_TRUE(has_facts(refused("<nodes/>").what, {"<nodes>", "<cib>"}));
  EXPECT_TRUE(has_facts(refused("<cib epoch='1' num_updates='0' admin_epoch='0'/>").what,
                        {"<cib>", "<configuration>", "found 0"}));
  const Error error = refused(
      "<cib epoch='1' num_updates='0' admin_epoch='0'><configuration><crm_config/><nodes/>"
      "<resources/></configuration></cib>");
  EXPECT_EQ(error.code, Errc::schema);
  EXPECT_TRUE(has_facts(error.what, {"<configuration>", "<constraints>", "found 0"}));
  EXPECT_TRUE(has_facts(refused_with({.resources = "\n<rsc_order id=\"x\"/>"}).what,
                        {"<rsc_order id=\"x\">", "line 4", "<resources>"}));
}

TEST(WrongSchema, names_unknown_missing_and_wrong_attributes) {
  EXPECT_TRUE(has_facts(
      refused_with({.resources = "<primitive id=\"a\" class=\"ocf\" provider=\"p\" type=\"t\" blah=\"7\"/>"}).what,
      {"<primitive id=\"a\">", "line 3", "'blah'"}));
  EXPECT_TRUE(has_facts(refused_with({.resources = "<primitive id=\"a\" class=\"ocf\" type=\"t\"/>"}).what,
                        {"<primitive id=\"a\">", "ocf", "'provider'"}));
  EXPECT_TRUE(has_facts(refused_with({.resources = "<primitive id=\"a\" class=\"sysv\" type=\"t\"/>"}).what,
                        {"<primitive id=\"a\">", "class=\"sysv\"", "lsb"}));
  EXPECT_TRUE(
      has_facts(refused_with({.resources = dummy("a", "<operations><op id=\"o\" interval=\"1\"/></operations>")}).what,
                {"<op id=\"o\">", "'name'"}));
  EXPECT_TRUE(has_facts(
      refused_with(
          {.resources = dummy("a", "<operations><op id=\"o\" name=\"monitor\" interval=\"soon\"/></operations>")})
          .what,
      {"<op id=\"o\">", "interval=\"soon\"", "PT10S"}));
  EXPECT_TRUE(has_facts(
      refused_with({.resources = dummy("a",
                                       "<operations><op id=\"o\" name=\"monitor\" interval=\"1\" enabled=\"maybe\"/>"
                                       "</operations>")})
          .what,
      {"<op id=\"o\">", "enabled=\"maybe\"", "true", "false"}));
  EXPECT_TRUE(has_facts(refused_with({.resources = "<group id=\"g\"/>"}).what, {"<group id=\"g\">", "members"}));
  EXPECT_TRUE(has_facts(refused_with({.resources = "<clone id=\"c\">" + dummy("a") + dummy("b") + "</clone>"}).what,
                        {"<clone id=\"c\">", "<primitive>", "<group>", "found 2"}));
}

TEST(WrongSchema, names_duplicate_and_invalid_ids) {
  EXPECT_TRUE(has_facts(refused_with({.resources = dummy("a"),
                                      .constraints = "<rsc_location id=\"a\" rsc=\"a\" node=\"n\" score=\"1\"/>"})
                            .what,
                        {"<rsc_location id=\"a\">", "line 4", "<primitive id=\"a\">", "line 3"}));
  EXPECT_TRUE(has_facts(refused_with({.resources = dummy("1a")}).what, {"<primitive id=\"1a\">", "'1a'"}));
  EXPECT_TRUE(has_facts(refused_with({.nodes = "<node id=\"1\" uname=\"n\"/><node id=\"2\" uname=\"n\"/>"}).what,
                        {"<node id=\"2\">", "two nodes"}));
}

TEST(WrongSchema, names_dangling_references_and_invalid_values_in_constraints) {
  const auto constraint = [](const std::string& xml) {
    return refused_with({.resources = dummy("a"), .constraints = xml}).what;
  };
  EXPECT_TRUE(has_facts(constraint("<rsc_location id=\"l\" rsc=\"b\" node=\"n\" score=\"1\"/>"),
                        {"<rsc_location id=\"l\">", "rsc=\"b\""}));
  EXPECT_TRUE(has_facts(constraint("<rsc_colocation id=\"l\" rsc=\"a\" with-rsc=\"l\" score=\"1\"/>"),
                        {"<rsc_colocation id=\"l\">", "with-rsc=\"l\""}));
  EXPECT_TRUE(
      has_facts(constraint("<rsc_order id=\"l\" first=\"zz\" then=\"a\"/>"), {"<rsc_order id=\"l\">", "first=\"zz\""}));
  EXPECT_TRUE(has_facts(constraint("<rsc_location id=\"l\" rsc=\"a\" node=\"n\" score=\"lots\"/>"),
                        {"<rsc_location id=\"l\">", "score=\"lots\"", "INFINITY"}));
  EXPECT_TRUE(
      has_facts(constraint("<rsc_location id=\"l\" rsc=\"a\"/>"), {"<rsc_location id=\"l\">", "'node'", "<rule>"}));
  EXPECT_TRUE(has_facts(constraint("<rsc_order id=\"l\" first=\"a\" then=\"a\" kind=\"Sometimes\"/>"),
                        {"<rsc_order id=\"l\">", "kind=\"Sometimes\"", "Serialize"}));
  EXPECT_TRUE(has_facts(refused_with({.resources = dummy("a", "<meta_attributes id-ref=\"zz\"/>")}).what,
                        {"<meta_attributes id-ref=\"zz\">", ": id-ref=\"zz\""}));
}

TEST(WrongSchema, lists_several_problems_but_not_all_of_very_many) {
  std::string many;
  for (int i = 0; i < 8; ++i) many += "<rsc_order id=\"o" + std::to_string(i) + "\" first=\"x\" then=\"a\"/>";
  const Error error = refused_with({.resources = dummy("a"), .constraints = many});
  EXPECT_NE(error.what.find("o4"), std::string::npos);
  EXPECT_EQ(error.what.find("o5"), std::string::npos);
  EXPECT_TRUE(error.what.ends_with("3 more")) << error.what;
}

TEST(Schema, a_newer_one_is_judged_by_the_content) {
  for (const char* name : {"pacemaker-3.10", "pacemaker-4.0", "pacemaker-5.2"}) {
    const std::string header = std::string("validate-with=\"") + name + "\"";
    EXPECT_TRUE(parse_configuration(cib_of({.resources = dummy("a")}, header))) << name;
    EXPECT_TRUE(has_facts(refused(cib_of({.resources = "<fleet id=\"f\"/>"}, header)).what, {"fleet", "not allowed"}));
  }
}

TEST(WrongSchema, that_is_not_a_schema_is_refused) {
  EXPECT_EQ(refused(cib_of({}, "validate-with=\"sausage\"")).code, Errc::schema);
  EXPECT_EQ(refused(cib_of({}, "validate-with=\"pacemaker-x.y\"")).code, Errc::schema);
  for (const char* good_one : {"pacemaker-3.0", "pacemaker-2.10", "pacemaker-1.2", "none", "pacemaker-next"}) {
    EXPECT_TRUE(parse_configuration(cib_of({}, std::string("validate-with=\"") + good_one + "\""))) << good_one;
  }
}

TEST(WrongSchema, too_many_nodes_are_refused_with_the_limit) {
  std::string nodes;
  for (std::size_t i = 1; i <= limits::cib_nodes_max + 1; ++i) {
    nodes += "<node id=\"" + std::to_string(i) + "\" uname=\"n" + std::to_string(i) + "\"/>";
  }
  const Error error = refused_with({.nodes = nodes});
  EXPECT_EQ(error.code, Errc::too_big);
  EXPECT_TRUE(has_facts(error.what, {"257 nodes", "256"}));
}

}  // namespace
}  // namespace systole::cib
