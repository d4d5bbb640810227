// SPDX-License-Identifier: GPL-2.0-or-later
// Tests cibadmin's changes: where new elements are inserted, which version results, and that a refused change has no
// effect.
#include <fmt/format.h>
#include <gtest/gtest.h>

#include "cib/xml/access.hpp"
#include "common/base/exit_codes.hpp"
#include "tests/golden/facts.hpp"
#include "tests/unit/cib/xml/samples.hpp"

namespace systole::cib {
namespace {

using tests::has_facts;

constexpr std::int64_t sunday = 1'795'348'800;  // 2026-11-22 12:00:00 UTC

class CibChange : public testing::Test {
 protected:
  CibChange() {
    NodeState node;
    node.id = "1";
    node.uname.value = "n1";
    node.member = node.online = true;
    node.join = node.expected = "member";
    node.transient = {{"pingd", "100"}, {"fail-count-d1#monitor_10000", "2"}};
    status_.nodes[node.uname] = node;
  }

  Result<ChangeResult> change(Change request) { return apply(document_, header_, status_, request, sunday); }
  ChangeResult done(Change request) {
    const auto result = change(std::move(request));
    EXPECT_TRUE(result) << result.error().what;
    return result ? *result : ChangeResult{};
  }
  Configuration now(const ChangeResult& changed) { return good(parse_configuration(changed.document)); }
  Errc failure(Change request) {
    const auto result = change(std::move(request));
    EXPECT_FALSE(result);
    return result ? Errc{} : result.error().code;
  }

  std::string document_ = good(to_document(
      cib_of({.properties =
                  R"(<cluster_property_set id="cib-bootstrap-options"><nvpair id="cib-bootstrap-options-stonith-enabled"
                        name="stonith-enabled" value="false"/></cluster_property_set>)",
              .nodes = R"(<node id="1" uname="n1"/><node id="2" uname="n2"/>)",
              .resources = "<!-- ours -->" +
                           dummy("d1", R"(<operations><op id="d1-mon" name="monitor" interval="10s"/></operations>)") +
                           dummy("d2")})));
  Header header_{true, "1", 3};
  Status status_;
};

TEST_F(CibChange, create_adds_to_a_section_and_raises_the_epoch) {
  const ChangeResult changed = done({.kind = ChangeKind::create,
                                     .scope = "resources",
                                     .xml = dummy("d3"),
                                     .origin = "n1",
                                     .client = "cibadmin",
                                     .user = "root"});
  EXPECT_TRUE(changed.configuration);
  EXPECT_FALSE(changed.status);
  EXPECT_EQ(now(changed).version, (Version{0, 6, 0}));
  EXPECT_NE(find_primitive(now(changed), ResourceId{"d3"}), nullptr);
  EXPECT_EQ(
      changed.document.substr(0, changed.document.find('\n')),
      "<cib crm_feature_set=\"3.16.1\" validate-with=\"pacemaker-3.9\" epoch=\"6\" num_updates=\"0\" admin_epoch=\"0\" "
      "cib-last-written=\"Sun Nov 22 12:00:00 2026\" update-origin=\"n1\" update-client=\"cibadmin\" "
      "update-user=\"root\">");
  EXPECT_NE(changed.document.find("<!-- ours -->"), std::string::npos);
  EXPECT_NE(changed.document.find("<status/>"), std::string::npos);
}

TEST_F(CibChange, create_takes_a_section_with_several_children) {
  const ChangeResult changed = done({.kind = ChangeKind::create,
                                     .scope = "resources",
                                     .xml = "<resources>" + dummy("x") + dummy("y") + "</resources>"});
  EXPECT_EQ(primitives_of(now(changed)).size(), 4U);
}

TEST_F(CibChange, create_makes_a_section_that_the_schema_lets_be_absent) {
  const std::string set =
      R"(<meta_attributes id="rd"><nvpair id="rd1" name="resource-stickiness" value="1"/></meta_attributes>)";
  EXPECT_EQ(now(done({.kind = ChangeKind::create, .scope = "rsc_defaults", .xml = set})).resource_defaults.size(), 1U);
  EXPECT_EQ(now(done({.kind = ChangeKind::create,
                      .scope = "configuration",
                      .xml = "<rsc_defaults>" + set + "</rsc_defaults>"}))
                .resource_defaults.size(),
            1U);
}

TEST_F(CibChange, create_puts_a_child_into_the_element_of_an_xpath) {
  const ChangeResult changed =
      done({.kind = ChangeKind::create, .xpath = "//primitive[@id='d2']", .xml = "<meta_attributes id=\"d2-m\"/>"});
  EXPECT_EQ(find_primitive(now(changed), ResourceId{"d2"})->meta.size(), 1U);
  EXPECT_EQ(
      failure({.kind = ChangeKind::create, .xpath = "//primitive[@id='zz']", .xml = "<meta_attributes id=\"m\"/>"}),
      Errc::not_found);
}

TEST_F(CibChange, create_of_what_exists_is_refused) {
  const auto result = change({.kind = ChangeKind::create, .scope = "resources", .xml = dummy("d1")});
  ASSERT_FALSE(result);
  EXPECT_TRUE(
      has_facts(result.error().what, {"<primitive id=\"d1\">", "/cib/configuration/resources/primitive[@id='d1']"}));
  EXPECT_EQ(exit_code_of(result.error()), 108);
}

TEST_F(CibChange, create_needs_a_known_scope_and_well_formed_xml) {
  EXPECT_EQ(failure({.kind = ChangeKind::create, .xml = dummy("d3")}), Errc::not_found);
  EXPECT_EQ(failure({.kind = ChangeKind::create, .scope = "nosuch", .xml = dummy("d3")}), Errc::schema);
  EXPECT_EQ(failure({.kind = ChangeKind::create, .scope = "resources", .xml = "<primitive id="}), Errc::invalid);
}

TEST_F(CibChange, create_whose_result_is_not_a_valid_cib_is_refused) {
  const auto result = change({.kind = ChangeKind::create,
                              .scope = "constraints",
                              .xml = R"(<rsc_location id="l" rsc="nope" node="n1" score="1"/>)"});
  ASSERT_FALSE(result);
  EXPECT_EQ(exit_code_of(result.error()), 78);
  EXPECT_NE(result.error().what.find("rsc=\"nope\""), std::string::npos);
}

TEST_F(CibChange, modify_merges_attributes_and_children) {
  const ChangeResult changed =
      done({.kind = ChangeKind::modify,
            .scope = "resources",
            .xml = R"(<primitive id="d1" provider="heartbeat"><operations><op id="d1-mon" interval="5s"/>
                                <op id="d1-start" name="start" interval="0"/></operations></primitive>)"});
  const Configuration after = now(changed);
  const Primitive* d1 = find_primitive(after, ResourceId{"d1"});
  EXPECT_EQ(d1->provider, "heartbeat");
  EXPECT_EQ(d1->type, "Dummy");
  ASSERT_EQ(d1->operations.size(), 2U);
  EXPECT_EQ(d1->operations[0].name, "monitor");
  EXPECT_EQ(d1->operations[0].interval, Duration(5s));
}

TEST_F(CibChange, modify_finds_an_element_by_its_id_wherever_it_is) {
  const ChangeResult changed =
      done({.kind = ChangeKind::modify, .xml = R"(<nvpair id="cib-bootstrap-options-stonith-enabled" value="true"/>)"});
  EXPECT_EQ(property(now(changed), "stonith-enabled"), "true");
}

TEST_F(CibChange, modify_of_what_is_missing_fails_unless_it_may_create) {
  EXPECT_EQ(failure({.kind = ChangeKind::modify, .scope = "resources", .xml = dummy("d7")}), Errc::not_found);
  const ChangeResult changed =
      done({.kind = ChangeKind::modify, .scope = "resources", .xml = dummy("d7"), .allow_create = true});
  EXPECT_NE(find_primitive(now(changed), ResourceId{"d7"}), nullptr);
}

TEST_F(CibChange, modify_can_count_upwards) {
  const ChangeResult changed =
      done({.kind = ChangeKind::modify, .xml = R"(<nvpair id="status-1-pingd" value="value++"/>)"});
  ASSERT_TRUE(changed.status);
  EXPECT_FALSE(changed.configuration);
  EXPECT_EQ(changed.document, document_);
  EXPECT_EQ(changed.status->nodes.at(NodeName{"n1"}).transient.at("pingd"), "101");
  const ChangeResult more =
      done({.kind = ChangeKind::modify, .xml = R"(<nvpair id="status-1-pingd" value="value+=INFINITY"/>)"});
  EXPECT_EQ(more.status->nodes.at(NodeName{"n1"}).transient.at("pingd"), "INFINITY");
}

TEST_F(CibChange, that_changes_nothing_raises_no_version) {
  const ChangeResult changed = done({.kind = ChangeKind::modify, .scope = "resources", .xml = dummy("d2")});
  EXPECT_FALSE(changed.configuration);
  EXPECT_FALSE(changed.status);
  EXPECT_EQ(changed.document, document_);
}

TEST_F(CibChange, replace_puts_the_new_element_into_the_old_ones_place) {
  const ChangeResult changed =
      done({.kind = ChangeKind::replace, .scope = "resources", .xml = R"(<primitive id="d1" class="lsb" type="x"/>)"});
  const Configuration after = now(changed);
  EXPECT_EQ(id_of(after.resources.at(0)).value, "d1");
  EXPECT_EQ(std::get<Primitive>(after.resources[0]).standard, "lsb");
  EXPECT_TRUE(std::get<Primitive>(after.resources[0]).operations.empty());
  EXPECT_EQ(failure({.kind = ChangeKind::replace, .scope = "resources", .xml = dummy("zz")}), Errc::not_found);
}

TEST_F(CibChange, replace_of_the_configuration_keeps_the_status) {
  const ChangeResult changed =
      done({.kind = ChangeKind::replace,
            .xml = "<configuration><crm_config/><nodes/><resources/><constraints/></configuration>"});
  EXPECT_TRUE(now(changed).resources.empty());
  EXPECT_FALSE(changed.status);
}

TEST_F(CibChange, replace_of_everything_never_brings_an_old_status_back) {
  const std::string saved =
      R"(<cib epoch="5" num_updates="3" admin_epoch="0"><configuration><crm_config/><nodes/><resources/>
      <constraints/></configuration><status><node_state id="9" uname="ghost" crmd="online"/></status></cib>)";
  const ChangeResult changed = done({.kind = ChangeKind::replace, .xml = saved});
  EXPECT_EQ(now(changed).version, (Version{0, 6, 0}));
  EXPECT_FALSE(changed.status);
  EXPECT_NE(changed.document.find("validate-with=\"pacemaker-3.9\""), std::string::npos);
}

TEST_F(CibChange, replace_refuses_an_older_version_and_increments_a_newer_one) {
  const auto whole = [](const std::string& version) {
    return "<cib validate-with=\"pacemaker-3.9\" " + version +
           "><configuration><crm_config/><nodes/><resources/><constraints/></configuration></cib>";
  };
  for (const char* older :
       {R"(epoch="4" num_updates="9" admin_epoch="0")", R"(epoch="5" num_updates="2" admin_epoch="0")"}) {
    const auto result = change({.kind = ChangeKind::replace, .xml = whole(older)});
    ASSERT_FALSE(result);
    EXPECT_EQ(exit_code_of(result.error()), 103);
  }
  EXPECT_EQ(
      now(done({.kind = ChangeKind::replace, .xml = whole(R"(epoch="9" num_updates="0" admin_epoch="0")")})).version,
      (Version{0, 10, 0}));
  EXPECT_EQ(
      now(done({.kind = ChangeKind::replace, .xml = whole(R"(epoch="0" num_updates="0" admin_epoch="1")")})).version,
      (Version{1, 1, 0}));
}

TEST_F(CibChange, erase_takes_the_first_element_whose_attributes_all_match) {
  EXPECT_EQ(primitives_of(now(done({.kind = ChangeKind::erase, .xml = "<primitive id=\"d2\"/>"}))).size(), 1U);
  EXPECT_EQ(now(done({.kind = ChangeKind::erase, .scope = "nodes", .xml = "<node uname=\"n1\"/>"})).nodes.size(), 1U);
  EXPECT_EQ(now(done({.kind = ChangeKind::erase,
                      .scope = "nodes",
                      .xml = "<nodes><node id=\"9\"/><node uname=\"n1\"/></nodes>"}))
                .nodes.size(),
            1U);
  EXPECT_FALSE(done({.kind = ChangeKind::erase, .xml = "<primitive id=\"d2\" class=\"lsb\"/>"}).configuration);
  EXPECT_FALSE(done({.kind = ChangeKind::erase, .xml = "<primitive id=\"d9\"/>"}).configuration);
}

TEST_F(CibChange, erase_by_xpath_takes_one_match_or_all) {
  EXPECT_EQ(primitives_of(now(done({.kind = ChangeKind::erase, .xpath = "//primitive"}))).size(), 1U);
  EXPECT_TRUE(
      now(done({.kind = ChangeKind::erase, .xpath = "//primitive | //op", .all_matches = true})).resources.empty());
  EXPECT_FALSE(done({.kind = ChangeKind::erase, .xpath = "//nothing"}).configuration);
  EXPECT_EQ(failure({.kind = ChangeKind::erase, .xpath = "/cib"}), Errc::invalid);
  EXPECT_EQ(failure({.kind = ChangeKind::erase, .xpath = "//resources"}), Errc::schema);
  EXPECT_EQ(failure({.kind = ChangeKind::erase, .xpath = "///["}), Errc::invalid);
}

TEST_F(CibChange, erase_of_a_node_state_touches_the_status_alone) {
  const ChangeResult changed =
      done({.kind = ChangeKind::erase, .scope = "status", .xml = "<node_state uname=\"n1\"/>"});
  ASSERT_TRUE(changed.status);
  EXPECT_TRUE(changed.status->nodes.empty());
  EXPECT_FALSE(changed.configuration);
  EXPECT_EQ(changed.document, document_);
}

TEST_F(CibChange, patch_of_a_transient_attribute_reaches_the_status) {
  const ChangeResult changed = done({.kind = ChangeKind::patch, .xml = R"(<diff format="2"><change operation="create"
      path="/cib/status/node_state[@id='1']/transient_attributes[@id='1']/instance_attributes[@id='status-1']"
      position="0">
      <nvpair id="status-1-standby" name="standby" value="on"/></change></diff>)"});
  ASSERT_TRUE(changed.status);
  EXPECT_EQ(changed.status->nodes.at(NodeName{"n1"}).transient.at("standby"), "on");
  EXPECT_EQ(changed.status->nodes.at(NodeName{"n1"}).transient.at("fail-count-d1#monitor_10000"), "2");
}

TEST_F(CibChange, a_versioned_patch_applies_only_to_its_source_version) {
  const auto patch = [](const char* source, const char* target) {
    return fmt::format(R"(<diff format="2"><version><source admin_epoch="0" {}/><target admin_epoch="0" {}/></version>
        <change operation="modify" path="/cib"><change-list><change-attr name="epoch" operation="set"
      value="8"/></change-list>
        <change-result/></change><change operation="delete"
        path="/cib/configuration/resources/primitive[@id='d2']"/></diff>)",
                       source, target);
  };
  const char* const current = R"(epoch="5" num_updates="3")";
  const ChangeResult changed = done({.kind = ChangeKind::patch, .xml = patch(current, R"(epoch="8" num_updates="0")")});
  EXPECT_EQ(now(changed).version, (Version{0, 8, 0}));
  EXPECT_EQ(primitives_of(now(changed)).size(), 1U);
  EXPECT_EQ(failure({.kind = ChangeKind::patch,
                     .xml = patch(R"(epoch="4" num_updates="3")", R"(epoch="8" num_updates="0")")}),
            Errc::old_version);
  EXPECT_EQ(failure({.kind = ChangeKind::patch, .xml = patch(current, current)}), Errc::old_version);
  EXPECT_EQ(failure({.kind = ChangeKind::patch,
                     .xml = patch(R"(epoch="7" num_updates="0")", R"(epoch="8" num_updates="0")")}),
            Errc::refused);
}

TEST_F(CibChange, an_inapplicable_patch_is_refused_and_names_the_change) {
  const auto result = change({.kind = ChangeKind::patch, .xml = R"(<diff format="2">
      <change operation="delete" path="/cib/configuration/resources/primitive[@id='d1']"/>
      <change operation="create" path="/cib/configuration/nope" position="0"><x/></change></diff>)"});
  ASSERT_FALSE(result);
  EXPECT_TRUE(has_facts(result.error().what, {"create", "'/cib/configuration/nope'"}));
  EXPECT_EQ(exit_code_of(result.error()), 1);
  for (const char* bad : {"<foo/>", "<diff/>", "<diff format=\"1\"/>"}) {
    EXPECT_EQ(failure({.kind = ChangeKind::patch, .xml = bad}), Errc::invalid) << bad;
  }
  for (const char* bad :
       {"<change operation=\"frob\" path=\"/cib\"/>", "<change operation=\"delete\" path=\"/cib\"/>",
        "<change operation=\"move\" path=\"/cib\" position=\"1\"/>", "<change operation=\"modify\" path=\"/cib\"/>",
        "<change operation=\"create\" path=\"/cib\"/>"}) {
    EXPECT_EQ(failure({.kind = ChangeKind::patch, .xml = std::string("<diff format=\"2\">") + bad + "</diff>"}),
              Errc::refused)
        << bad;
  }
}

TEST_F(CibChange, bump_raises_the_epoch_alone) {
  const ChangeResult changed = done({.kind = ChangeKind::bump});
  EXPECT_TRUE(changed.configuration);
  EXPECT_EQ(now(changed).version, (Version{0, 6, 0}));
}

TEST_F(CibChange, of_the_version_itself_may_only_rise) {
  EXPECT_EQ(now(done({.kind = ChangeKind::modify, .xml = "<cib admin_epoch=\"3\"/>"})).version, (Version{3, 5, 0}));
  EXPECT_EQ(failure({.kind = ChangeKind::modify, .xml = "<cib epoch=\"3\"/>"}), Errc::old_version);
}

TEST_F(CibChange, upgrade_moves_to_the_newest_schema) {
  document_ = good(to_document(cib_of({.resources = dummy("a")}, "validate-with=\"pacemaker-3.4\"")));
  const ChangeResult changed = done({.kind = ChangeKind::upgrade});
  EXPECT_NE(changed.document.find("validate-with=\"pacemaker-3.9\""), std::string::npos);
  document_ = changed.document;
  EXPECT_FALSE(done({.kind = ChangeKind::upgrade}).configuration);
}

TEST_F(CibChange, an_upgrade_keeps_a_newer_schema) {
  document_ = done({.kind = ChangeKind::modify, .xml = R"(<cib validate-with="pacemaker-4.0"/>)"}).document;
  EXPECT_NE(done({.kind = ChangeKind::upgrade}).document.find("pacemaker-4.0"), std::string::npos);
}

TEST_F(CibChange, may_delete_the_status_but_not_the_configuration) {
  EXPECT_EQ(failure({.kind = ChangeKind::patch,
                     .xml = R"(<diff format="2"><change operation="delete" path="/cib/configuration"/></diff>)"}),
            Errc::schema);
  const ChangeResult changed = done(
      {.kind = ChangeKind::patch, .xml = R"(<diff format="2"><change operation="delete" path="/cib/status"/></diff>)"});
  ASSERT_TRUE(changed.status);
  EXPECT_TRUE(changed.status->nodes.empty());
}

/// Otherwise, users could find out a hidden value by asking for its first letter, then its second…
TEST(CibAccess, an_xpath_does_not_leak_hidden_values) {
  const std::string cib = good(to_document(cib_of(
      {.properties = R"(<cluster_property_set id="o"><nvpair id="o-a" name="enable-acl" value="true"/>)"
                     "</cluster_property_set>",
       .resources = R"(<primitive id="db" class="ocf" provider="p" type="t"><instance_attributes id="i">)"
                    R"(<nvpair id="secret" name="password" value="swordfish"/></instance_attributes></primitive>)",
       .more = R"(<acls><acl_target id="ann"><role id="r"/></acl_target><acl_role id="r">)"
               R"(<acl_permission id="p" kind="write" xpath="//nodes"/></acl_role></acls>)"})));
  for (const ChangeKind change : {ChangeKind::erase, ChangeKind::modify}) {
    std::vector<std::string> answers;
    for (const std::string guess : {"s", "x"}) {
      Change request;
      request.kind = change;
      request.xpath = "//nvpair[@id='secret' and starts-with(@value,'" + guess + "')]";
      request.xml = change == ChangeKind::erase ? "" : R"(<nvpair id="secret" name="password"/>)";
      const auto done = apply_as({"ann"}, cib, {}, {}, request, sunday);
      answers.push_back(done ? "ok" : std::to_string(exit_code_of(done.error())));
      EXPECT_TRUE(!done || done->document == cib);
    }
    EXPECT_EQ(answers.front(), answers.back());
  }
  for (const char* const guess : {"s", "x"}) {
    const std::string patch =
        fmt::format(R"(<diff format="2"><change operation="modify" path="/cib[//nvpair[starts-with(@value,'{}')]]">)"
                    "<change-list/></change></diff>",
                    guess);
    EXPECT_FALSE(apply_as({"ann"}, cib, {}, {}, {.kind = ChangeKind::patch, .xml = patch}, sunday)) << guess;
  }
}

TEST_F(CibChange, cannot_hide_an_element_from_xpath) {
  for (const char* const xml :
       {R"(<node xmlns="urn:x" id="9" uname="n9"/>)", R"(<node id="9" uname="n9"><?x y?></node>)",
        R"(<node xmlns:a="urn:x" id="9" a:uname="n9"/>)"})
    EXPECT_EQ(failure({.kind = ChangeKind::create, .scope = "nodes", .xml = xml}), Errc::schema) << xml;
  failure({.kind = ChangeKind::patch,
           .xml = R"(<diff format="2"><change operation="modify" path="/cib"><change-list>)"
                  R"(<change-attr name="xmlns" operation="set" value="urn:x"/></change-list></change></diff>)"});
}

TEST_F(CibChange, takes_only_the_named_section_from_a_whole_cib) {
  const Configuration before = good(parse_configuration(document_));
  const Configuration after =
      now(done({.kind = ChangeKind::replace,
                .scope = "constraints",
                .xml = R"(<cib admin_epoch="9" epoch="1" num_updates="0"><configuration>)"
                       "<crm_config/><nodes/><resources/><constraints/></configuration></cib>"}));
  EXPECT_EQ(after.resources.size(), before.resources.size());
  EXPECT_FALSE(after.resources.empty());
}

std::string with_acl(std::string_view permissions, const std::string& more = {}) {
  return good(to_document(
      cib_of({.properties = R"(<cluster_property_set id="o"><nvpair id="o-a" name="enable-acl" value="true"/>)"
                            "</cluster_property_set>",
              .resources = dummy("seen") + dummy("hidden"),
              .more = fmt::format(
                  R"({}<acls><acl_target id="ann"><role id="r"/></acl_target><acl_role id="r">{}</acl_role></acls>)",
                  more, permissions)})));
}

TEST(CibAccess, an_error_does_not_name_hidden_elements) {
  const std::string cib = with_acl(R"(<acl_permission id="p" kind="write" xpath="//constraints"/>)");
  for (const Change& request :
       {Change{.kind = ChangeKind::erase, .scope = "resources", .xml = R"(<primitive type="Dummy"/>)"},
        Change{.kind = ChangeKind::replace, .scope = "resources", .xml = "<resources/>"},
        Change{.kind = ChangeKind::modify, .scope = "resources", .xml = R"(<primitive id="hidden" class="x"/>)"}}) {
    const auto done = apply_as({"ann"}, cib, {}, {}, request, sunday);
    ASSERT_FALSE(done) << request.xml;
    EXPECT_EQ(done.error().what.find("hidden"), std::string::npos) << done.error().what;
  }
}

/// An element with only an id needs no permission, because it does nothing. These do something.
TEST(CibAccess, references_and_text_need_permission) {
  const std::string cib = with_acl(R"(<acl_permission id="p" kind="write" xpath="//nodes"/>)",
                                   R"(<tags><tag id="t"><obj_ref id="seen"/></tag></tags>)");
  const auto add = [&](std::string scope, std::string xml) {
    return apply_as(
        {"ann"}, cib, {}, {},
        {.kind = ChangeKind::modify, .scope = std::move(scope), .xml = std::move(xml), .allow_create = true}, sunday);
  };
  const auto tagged = add("tags", R"(<tag id="t"><obj_ref id="hidden"/></tag>)");
  ASSERT_FALSE(tagged);
  EXPECT_EQ(tagged.error().code, Errc::permission);
  const auto said = add("resources", "<resources>words</resources>");
  EXPECT_TRUE(!said || said->document.find("words") == std::string::npos);
}

Result<ChangeResult> modify_as_ann(const std::string& cib, std::string scope, std::string xml,
                                   const Status& status = {}) {
  return apply_as({"ann"}, cib, {}, status,
                  {.kind = ChangeKind::modify, .scope = std::move(scope), .xml = std::move(xml), .allow_create = true},
                  sunday);
}

template <class T>
bool is_denied(const Result<T>& result) {
  return !result && result.error().code == Errc::permission;
}

Status status_with(Pairs attributes) {
  NodeState node;
  node.id = "1";
  node.uname = NodeName{"n1"};
  node.transient = std::move(attributes);
  node.history[ResourceId{"hidden"}].entries["last_0"].digests = {"d1gest", "d1gest", " a ", "d1gest", " b "};
  return {{{node.uname, node}}};
}

TEST(CibAccess, reserved_names_need_all_rights_in_every_section) {
  const std::string parts =
                        with_acl(R"(<acl_permission id="p" kind="write" xpath="//nodes | //crm_config | //status"/>)"),
                    all = with_acl(R"(<acl_permission id="p" kind="write" xpath="/cib"/>)");
  for (const std::string name :
       {"terminate", "shutdown", "systole-fenced", "systole-web-listen", "master-seen", "seen", "seen-certificate",
        "seen_mysql_master_IP", "unstopped-seen", "standby", "seenery", "fail-count-seen"}) {
    const bool reserved = name != "standby" && name != "seenery" && name != "fail-count-seen";
    const std::string pair = fmt::format(R"(<nvpair id="new" name="{}" value="1"/>)", name),
                      set = R"(<instance_attributes id="status-1">)" + pair + "</instance_attributes>";
    for (const auto& [scope, xml] :
         {std::pair{"crm_config", R"(<cluster_property_set id="s">)" + pair + "</cluster_property_set>"},
          {"nodes", R"(<node id="1" uname="n1">)" + set + "</node>"},
          {"status",
           R"(<node_state id="1"><transient_attributes id="1">)" + set + "</transient_attributes></node_state>"}}) {
      EXPECT_EQ(is_denied(modify_as_ann(parts, scope, xml, status_with({}))), reserved) << xml;
      EXPECT_TRUE(modify_as_ann(all, scope, xml, status_with({}))) << xml;
    }
    const Status without = status_with({}), with = status_with({{name, "1"}});
    EXPECT_EQ(is_denied(check_status_change(parts, {"ann"}, without, with)), reserved) << name;
    EXPECT_EQ(is_denied(check_status_change(parts, {"ann"}, with, without)), reserved) << name;
  }
}

TEST(CibAccess, no_pair_that_crmd_ignores_has_a_reserved_name) {
  const std::string pair = R"(<nvpair id="old" name="seen" value="true"/>)";
  const auto set = [](const std::string& pairs) {
    return R"(<cluster_property_set id="records">)" + pairs + "</cluster_property_set>";
  };
  std::string cib = with_acl(R"(<acl_permission id="p" kind="write" xpath="//crm_config | //nodes"/>)");
  cib.insert(cib.find("</crm_config>"), set(pair));
  const auto replace = [&](const std::string& pairs) {
    return apply_as({"ann"}, cib, {}, {}, {.kind = ChangeKind::replace, .scope = "crm_config", .xml = set(pairs)},
                    sunday);
  };
  EXPECT_TRUE(replace(R"(<nvpair id="x" name="other" value="1"/>)" + pair));
  EXPECT_TRUE(is_denied(replace(R"(<nvpair id-ref="old"/><nvpair id="x" name="seen" value="false"/>)" + pair)));
  EXPECT_TRUE(is_denied(replace(R"(<nvpair id="x" name="seen"/>)" + pair)));
  EXPECT_FALSE(replace(fmt::format(R"(<nvpair id="{:x<600}" name="other" value="1"/>{})", "", pair)));
  EXPECT_TRUE(is_denied(modify_as_ann(cib, "nodes",
                                      R"(<node id="1" uname="n1"><utilization id="u">)"
                                      R"(<nvpair id="x" name="seen_source_IPs" value="1"/></utilization></node>)")));
}

TEST(CibAccess, no_reference_leads_to_a_hidden_value) {
  const std::string cib = with_acl(R"(<acl_permission id="p" kind="write" xpath="//crm_config | //rsc_defaults"/>)"
                                   R"(<acl_permission id="q" kind="deny" reference="secret"/>)",
                                   R"(<rsc_defaults><meta_attributes id="d"><nvpair id="secret" name="a" value="1"/>)"
                                   R"(<nvpair id="plain" name="b" value="2"/></meta_attributes></rsc_defaults>)");
  for (const std::string target : {"secret", "plain"})
    EXPECT_EQ(is_denied(modify_as_ann(cib, "crm_config",
                                      R"(<cluster_property_set id="s"><nvpair name="other" id-ref=")" + target +
                                          R"("/></cluster_property_set>)")),
              target == "secret");
}

TEST(CibAccess, a_writer_of_properties_cannot_switch_acls_off) {
  const std::string cib = with_acl(R"(<acl_permission id="p" kind="write" xpath="//crm_config"/>)");
  for (const char* const xml : {R"(<nvpair id="o-a" value="false"/>)", R"(<nvpair id="o-a" name="other"/>)"})
    EXPECT_TRUE(is_denied(modify_as_ann(cib, "crm_config", xml))) << xml;
  for (const auto& [change, xml] :
       {std::pair{ChangeKind::erase, R"(<cluster_property_set id="o"/>)"},
        {ChangeKind::replace, "<crm_config/>"},
        {ChangeKind::replace, R"(<cluster_property_set id="o"><nvpair id="f" name="enable-acl" value="false"/>)"
                              R"(<nvpair id="o-a" name="enable-acl" value="true"/></cluster_property_set>)"},
        {ChangeKind::replace,
         R"(<crm_config><cluster_property_set id="x"><nvpair id="f" name="enable-acl"/></cluster_property_set>)"
         R"(<cluster_property_set id="o"><nvpair id="o-a" name="enable-acl" value="true"/>)"
         "</cluster_property_set></crm_config>"},
        {ChangeKind::patch, R"(<diff format="2"><change operation="delete" path="/cib/configuration/crm_config/)"
                            R"(cluster_property_set[@id='o']"/></diff>)"}})
    EXPECT_TRUE(is_denied(apply_as({"ann"}, cib, {}, {}, {.kind = change, .scope = "crm_config", .xml = xml}, sunday)))
        << xml;
  EXPECT_TRUE(modify_as_ann(cib, "crm_config",
                            R"(<cluster_property_set id="o"><nvpair id="m" )"
                            R"(name="maintenance-mode" value="true"/></cluster_property_set>)"));
}

TEST(CibAccess, an_empty_element_or_a_comment_needs_permission) {
  const std::string cib = with_acl(R"(<acl_permission id="p" kind="write" xpath="//nodes"/>)",
                                   R"(<alerts><alert id="mail" path="/bin/true"/></alerts>)");
  EXPECT_TRUE(is_denied(modify_as_ann(cib, "alerts", R"(<alert id="mail"><select/></alert>)")));
  EXPECT_TRUE(
      is_denied(modify_as_ann(cib, "crm_config", R"(<cluster_property_set id="s"><!-- c --></cluster_property_set>)")));
}

TEST(CibAccess, removing_status_needs_permission_for_all_of_it) {
  const std::string cib = with_acl(R"(<acl_permission id="p" kind="write" xpath="/cib/status"/>)"
                                   R"(<acl_permission id="d" kind="deny" xpath="//lrm_resource[@id='hidden']"/>)");
  EXPECT_TRUE(
      is_denied(apply_as({"ann"}, cib, {}, status_with({}),
                         {.kind = ChangeKind::erase, .scope = "status", .xml = R"(<node_state id="1"/>)"}, sunday)));
}

TEST(CibAccess, digests_are_hidden_together_with_any_parameter) {
  const auto sees_digests = [](const std::string& permissions) {
    const std::string cib = good(render(with_acl(permissions), {}, status_with({})));
    return good(readable(cib, {"ann"})).find("d1gest") != std::string::npos;
  };
  const std::string all = R"(<acl_permission id="p" kind="read" xpath="/cib"/>)";
  EXPECT_TRUE(sees_digests(all));
  EXPECT_FALSE(sees_digests(all + R"(<acl_permission id="d" kind="deny" xpath="//primitive[@id='hidden']"/>)"));
  EXPECT_FALSE(sees_digests(R"(<acl_permission id="p" kind="read" xpath="/cib/status"/>)"));
}

TEST(CibAccess, requires_permission_for_every_matching_element) {
  const auto cib = [](std::string_view permissions) {
    return good(to_document(
        cib_of({.properties = R"(<cluster_property_set id="o"><nvpair id="o-a" name="enable-acl" value="true"/>)"
                              "</cluster_property_set>",
                .resources = dummy("seen") + dummy("hidden"),
                .more = fmt::format(
                    R"(<acls><acl_target id="ann"><role id="r"/></acl_target><acl_role id="r">{}</acl_role></acls>)",
                    permissions)})));
  };
  const std::string all = R"(<acl_permission id="p" kind="read" xpath="/cib"/>)";
  const std::string but_one = all + R"(<acl_permission id="d" kind="deny" xpath="//primitive[@id='hidden']"/>)";
  EXPECT_TRUE(may_access(cib(all), {"ann"}, "//primitive", false));
  EXPECT_FALSE(may_access(cib(but_one), {"ann"}, "//primitive", false));
  EXPECT_TRUE(may_access(cib(but_one), {"ann"}, "//primitive[@id='seen']", false));
  EXPECT_FALSE(may_change_something(cib(but_one), {"ann"}));
  EXPECT_TRUE(may_change_something(cib(but_one), {"root"}));
  EXPECT_TRUE(may_change_something(cib(R"(<acl_permission id="p" kind="write" xpath="//nodes"/>)"), {"ann"}));
}

TEST(SameSettings, ignore_the_version_and_the_state_of_database_agents) {
  const auto document = [](std::string_view epoch, std::string_view state, std::string_view threshold) {
    return fmt::format(
        R"(<cib epoch="{}"><configuration><crm_config><cluster_property_set id="b"><nvpair id="t" )"
        R"(name="stop-all-resources" value="{}"/></cluster_property_set><cluster_property_set )"
        R"(id="systole-records"><nvpair id="l" name="db" value="{}"/></cluster_property_set></crm_config>)"
        R"(<nodes/><resources/><constraints/></configuration><status/></cib>)",
        epoch, threshold, state);
  };
  EXPECT_TRUE(has_same_settings(document("1", "e=1", "false"), document("9", "e=2", "false")));
  EXPECT_FALSE(has_same_settings(document("1", "e=1", "false"), document("1", "e=1", "true")));
  EXPECT_FALSE(has_same_settings("no XML", "no XML"));
}

}  // namespace
}  // namespace systole::cib
