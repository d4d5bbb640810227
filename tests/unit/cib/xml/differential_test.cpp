// SPDX-License-Identifier: GPL-2.0-or-later
// Compares our patches and changes with those of Pacemaker's crm_diff and cibadmin on random pairs of documents: each
// side's patch, applied by the other side, must result in the same configuration. The tests are skipped unless these
// tools are installed in version 2.1.5 (Debian package pacemaker-cli-utils). The product does not need them.
#include <fmt/format.h>
#include <gtest/gtest.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <cstdio>
#include <filesystem>
#include <fstream>

#include "cib/xml/access.hpp"
#include "common/base/exit_codes.hpp"
#include "tests/unit/cib/xml/random_cib.hpp"
#include "tests/unit/cib/xml/samples.hpp"

namespace systole::cib {
namespace {

namespace fs = std::filesystem;

struct Ran {
  int rc = -1;
  std::string output;
};

/// Runs a command through the shell, for its environment variables and redirections. It never contains foreign input.
Ran run(const std::string& command) {
  Ran ran;
  std::FILE* pipe = ::popen((command + " 2>&1").c_str(), "re");
  if (pipe == nullptr) return ran;
  std::array<char, 4'096> buffer;
  while (const std::size_t count = std::fread(buffer.data(), 1, buffer.size(), pipe)) {
    ran.output.append(buffer.data(), count);
  }
  const int state = ::pclose(pipe);
  ran.rc = WIFEXITED(state) ? WEXITSTATUS(state) : -1;
  return ran;
}

struct Case {
  const char* options;
  Change request;
};

const std::string start =
    cib_of({.nodes = R"(<node id="1" uname="n1"/><node id="2" uname="n2"/>)",
            .resources = dummy("d1", R"(<operations><op id="d1-m" name="monitor" interval="10s"/></operations>)") +
                         dummy("d2")});

Change request(ChangeKind change, std::string scope, std::string xml, bool allow_create = false) {
  Change made{.kind = change, .scope = std::move(scope), .xml = std::move(xml)};
  made.allow_create = allow_create;
  return made;
}

Change patch(const std::string& changes) {
  return request(ChangeKind::patch, "", R"(<diff format="2">)" + changes + "</diff>");
}

class BesidePacemaker : public testing::Test {
 protected:
  BesidePacemaker() {
    std::string pattern = testing::TempDir() + "/systole-differential-XXXXXX";
    folder_ = ::mkdtemp(pattern.data());
  }
  ~BesidePacemaker() override { fs::remove_all(folder_); }

  void SetUp() override {
    if (!fs::exists("/usr/sbin/cibadmin") || !fs::exists("/usr/sbin/crm_diff")) {
      GTEST_SKIP() << "no cibadmin and crm_diff here (Debian package pacemaker-cli-utils)";
    }
    if (run("/usr/sbin/cibadmin --version").output.find("2.1.5") == std::string::npos) {
      GTEST_SKIP() << "the cibadmin here is not that of Pacemaker 2.1.5, which is the reference";
    }
  }

  std::string file(const std::string& name, const std::string& text) {
    std::ofstream(folder_ / name) << text;
    return (folder_ / name).string();
  }
  std::string slurp(const std::string& path) {
    std::ifstream in(path);
    return {std::istreambuf_iterator<char>(in), {}};
  }
  /// Returns the configuration that cibadmin makes from a document and a patch, or its error message.
  std::string applied_by_them(const std::string& cib, const std::string& patch) {
    const std::string cib_file = file("cib.xml", cib), patch_file = file("patch.xml", patch);
    const Ran ran = run(fmt::format("CIB_file={} /usr/sbin/cibadmin -P -x {}", cib_file, patch_file));
    return ran.rc == 0 ? configuration_of(slurp(cib_file)) : ran.output;
  }
  void compare(const Case& one) {
    const std::string path = file("cib.xml", start), xml = file("input.xml", one.request.xml);
    const std::string scope = one.request.scope.empty() ? "" : "-o " + one.request.scope;
    const Ran theirs = run(fmt::format("CIB_file={} /usr/sbin/cibadmin {} {} -x {}", path, one.options, scope, xml));
    const auto ours = apply(good(to_document(start)), {}, {}, one.request, 0);
    const std::string what = fmt::format("cibadmin {} {} {}\n{}", one.options, scope, one.request.xml, theirs.output);
    EXPECT_EQ(ours ? 0 : exit_code_of(ours.error()), theirs.rc) << what << (ours ? "" : ours.error().what);
    if (ours && theirs.rc == 0) {
      EXPECT_EQ(configuration_of(ours->document), configuration_of(slurp(path))) << what;
    }
  }
  /// Their cibadmin called by a user. The group "games" has only the member "news".
  Ran run_as(const std::string& user, const std::string& cib_file, const std::string& options) {
    const std::string groups = file("group", "root:x:0:\ngames:x:60:news\n");
    return run(
        fmt::format("unshare {} --mount sh -c 'mount --bind {} /etc/group && CIB_file={} CIB_user={} "
                    "exec /usr/sbin/cibadmin {}'",
                    ::geteuid() == 0 ? "" : "--map-root-user", groups, cib_file, user, options));
  }
  static std::string configuration_of(const std::string& cib) { return good(query(cib, "configuration", "", false)); }

  fs::path folder_;
};

/// Compares which users may see and change what.
TEST_F(BesidePacemaker, acls_give_the_same_rights) {
  const std::string resources =
      dummy("db", R"(<instance_attributes id="db-i"><nvpair id="db-p" name="password" value="secret"/>)"
                  R"(<nvpair id="db-x" name="x" value="1"/></instance_attributes>)") +
      dummy("web") + R"(<primitive id="old" description="a" class="ocf" provider="pacemaker" type="Dummy"/>)";
  const std::string acls = R"(<acls>
    <acl_role id="viewer"><acl_permission id="v1" kind="read" xpath="/cib"/>
      <acl_permission id="v2" kind="deny" xpath="//nvpair[@name='password']"/></acl_role>
    <acl_role id="weber"><acl_permission id="w1" kind="write" reference="web"/>
      <acl_permission id="w2" kind="read" object-type="nodes"/></acl_role>
    <acl_role id="cook"><acl_permission id="c1" kind="write" object-type="resources"/>
      <acl_permission id="c2" kind="deny" xpath="//primitive[@id='db']"/></acl_role>
    <acl_role id="all"><acl_permission id="a1" kind="write" xpath="/cib"/></acl_role>
    <acl_role id="editor"><acl_permission id="e1" kind="write" object-type="primitive" attribute="description"/>
      <acl_permission id="e2" kind="read" object-type="resources"/></acl_role>
    <acl_group id="games"><role id="editor"/></acl_group>
    <acl_target id="nobody"><role id="viewer"/></acl_target><acl_target id="daemon"><role id="weber"/></acl_target>
    <acl_target id="sys"><role id="cook"/></acl_target><acl_target id="bin"><role id="all"/></acl_target></acls>)";
  const std::string enabled = R"(<cluster_property_set id="o"><nvpair id="o-a" name="enable-acl" value="true"/>)"
                              "</cluster_property_set>";
  const std::string cib =
      cib_of({.properties = enabled, .nodes = R"(<node id="1" uname="n1"/>)", .resources = resources, .more = acls});
  const std::vector<Case> changes = {
      {"-M -c", request(ChangeKind::modify, "resources", R"(<primitive id="web" description="a"/>)", true)},
      {"-M -c", request(ChangeKind::modify, "resources", R"(<primitive id="db" description="a"/>)", true)},
      {"-M -c", request(ChangeKind::modify, "resources", R"(<primitive id="old" description="b"/>)", true)},
      {"-M -c", request(ChangeKind::modify, "resources",
                        R"(<primitive id="web"><meta_attributes id="m"><nvpair id="n" name="a" value="b"/>)"
                        R"(</meta_attributes></primitive>)",
                        true)},
      {"-C", request(ChangeKind::create, "resources", dummy("new"))},
      {"-C", request(ChangeKind::create, "constraints", R"(<rsc_location id="l" rsc="web" node="n1" score="1"/>)")},
      {"-C", request(ChangeKind::create, "acls", R"(<acl_target id="games"><role id="all"/></acl_target>)")},
      {"-D", request(ChangeKind::erase, "resources", R"(<nvpair id="db-x"/>)")},
      {"-D", request(ChangeKind::erase, "resources", R"(<primitive id="db"/>)")},
      {"-M -c", request(ChangeKind::modify, "nodes", R"(<node id="1" uname="n1" description="a"/>)", true)}};
  for (const std::string user : {"nobody", "daemon", "sys", "bin", "mail", "news", "root"}) {
    const Caller caller{user, user == "news" ? std::vector<std::string>{"games"} : std::vector<std::string>{}};
    const auto ours = readable(cib, caller);
    const Ran theirs = run_as(user, file("cib.xml", cib), "-Q");
    EXPECT_EQ(ours ? 0 : 4, theirs.rc) << user << theirs.output;
    if (ours && theirs.rc == 0) {
      EXPECT_EQ(good(query(*ours, "", "", false)), good(query(theirs.output, "", "", false))) << user;
    }
    for (const Case& one : changes) {
      const std::string changed = file("cib.xml", cib), xml = file("input.xml", one.request.xml);
      const Ran they = run_as(user, changed, fmt::format("{} -o {} -x {}", one.options, one.request.scope, xml));
      const auto we = apply_as(caller, cib, {}, {}, one.request, 0);
      EXPECT_EQ(we                                    ? 0
                : we.error().code == Errc::permission ? 4
                                                      : exit_code_of(we.error()),
                they.rc)
          << user << ": cibadmin " << one.options << " " << one.request.xml << "\n"
          << they.output << (we ? "" : we.error().what);
    }
  }
}

TEST_F(BesidePacemaker, each_sides_patches_lead_the_other_to_the_same_configuration) {
  int ours_compared = 0, theirs_compared = 0;
  for (std::uint64_t seed = 1; seed <= 30; ++seed) {
    Dice dice(seed);
    const std::string from = random_cib(dice), to = random_cib(dice);
    const std::string ours = good(diff(from, to, false));
    const std::string from_file = file("from.xml", from), to_file = file("to.xml", to);
    const Ran theirs = run(fmt::format("/usr/sbin/crm_diff -u -o {} -n {}", from_file, to_file));
    EXPECT_EQ(theirs.rc, ours.empty() ? 0 : 1) << "seed " << seed;
    if (ours.empty()) continue;
    if (applied_by_them(from, theirs.output) == configuration_of(to)) {  // crm_diff sometimes omits a moved comment
      const auto by_us = apply(from, {}, {}, {.kind = ChangeKind::patch, .xml = theirs.output}, 0);
      ASSERT_TRUE(by_us) << "seed " << seed << ": " << by_us.error().what << theirs.output;
      EXPECT_EQ(configuration_of(by_us->document), configuration_of(to)) << "seed " << seed << theirs.output;
      ++theirs_compared;
    }
    EXPECT_EQ(applied_by_them(from, ours), configuration_of(to)) << "seed " << seed << ours;
    ++ours_compared;
  }
  EXPECT_GT(ours_compared, 20);
  EXPECT_GT(theirs_compared, 15);
}

TEST_F(BesidePacemaker, edits_give_the_same_configuration_and_exit_code) {
  const Case cases[] = {
      {"-C", request(ChangeKind::create, "resources", dummy("d3"))},
      {"-C", request(ChangeKind::create, "resources", dummy("d1"))},
      {"-C", request(ChangeKind::create, "resources", "<resources>" + dummy("x") + dummy("y") + "</resources>")},
      {"-C", request(ChangeKind::create, "constraints", R"(<rsc_location id="l" rsc="no" node="n1" score="1"/>)")},
      {"-C", request(ChangeKind::create, "constraints", R"(<rsc_location id="d1" rsc="d1" node="n1" score="1"/>)")},
      {"-C", request(ChangeKind::create, "constraints", R"(<rsc_location id="l" rsc="d1" node="n1" score="x"/>)")},
      {"-C", request(ChangeKind::create, "configuration", R"(<rsc_defaults><meta_attributes id="m"/></rsc_defaults>)")},
      {"-M", request(ChangeKind::modify, "resources",
                     R"(<primitive id="d1" provider="heartbeat"><meta_attributes id="m"/></primitive>)")},
      {"-M", request(ChangeKind::modify, "", R"(<op id="d1-m" interval="5s"/>)")},
      {"-M", request(ChangeKind::modify, "resources", dummy("d7"))},
      {"-M -c", request(ChangeKind::modify, "resources", dummy("d7"), true)},
      {"-R", request(ChangeKind::replace, "resources", R"(<primitive id="d1" class="lsb" type="q"/>)")},
      {"-R", request(ChangeKind::replace, "resources", "<resources>" + dummy("d9") + "</resources>")},
      {"-R", request(ChangeKind::replace, "resources", dummy("zz"))},
      {"-R", request(ChangeKind::replace, "",
                     "<configuration><crm_config/><nodes/><resources/><constraints/></configuration>")},
      {"-R",
       request(ChangeKind::replace, "", R"(<cib epoch="4" num_updates="0" admin_epoch="0" validate-with="pacemaker-3.9">
        <configuration><crm_config/><nodes/><resources/><constraints/></configuration></cib>)")},
      {"-D", request(ChangeKind::erase, "", R"(<primitive id="d2"/>)")},
      {"-D", request(ChangeKind::erase, "", R"(<primitive id="d2" class="lsb"/>)")},
      {"-D", request(ChangeKind::erase, "nodes", R"(<node uname="n1"/>)")},
      {"-D",
       request(ChangeKind::erase, "resources", R"(<resources><primitive id="d9"/><primitive id="d2"/></resources>)")},
      {"-D", request(ChangeKind::erase, "", R"(<primitive id="d9"/>)")},
      {"-C", request(ChangeKind::create, "nosuch", dummy("d3"))},
      {"-M", request(ChangeKind::modify, "nosuch", dummy("d3"))},
      {"-M", request(ChangeKind::modify, "nosuch", R"(<op id="d1-m" interval="5s"/>)")},
      {"-M -c", request(ChangeKind::modify, "nosuch", dummy("d3"), true)},
      {"-M -c", request(ChangeKind::modify, "nosuch", R"(<op id="d1-m" interval="5s"/>)", true)},
      {"-R", request(ChangeKind::replace, "nosuch", dummy("d1"))},
      {"-D", request(ChangeKind::erase, "nosuch", dummy("d1"))},
      {"-R",
       request(ChangeKind::replace, "", R"(<cib epoch="3" num_updates="0" admin_epoch="0" validate-with="pacemaker-3.9">
        <configuration><crm_config/><nodes/><resources/><constraints/></configuration></cib>)")},
  };
  for (const Case& one : cases) compare(one);
}

TEST_F(BesidePacemaker, patches_give_the_same_configuration_and_exit_code) {
  const std::string resources = "/cib/configuration/resources";
  const auto change = [&](const char* operation, const std::string& path, const std::string& inside = "") {
    return fmt::format(R"(<change operation="{}" path="{}{}" position="0">{}</change>)", operation, resources, path,
                       inside);
  };
  const auto versions = [](int source, int target) {
    return fmt::format(R"(<version><source admin_epoch="0" epoch="{}" num_updates="0"/>
        <target admin_epoch="0" epoch="{}" num_updates="0"/></version>)",
                       source, target);
  };
  const Case cases[] = {
      {"-P", patch(change("delete", "/primitive[@id='d2']"))},
      {"-P", patch(change("delete", "/primitive[@id='d9']"))},
      {"-P", patch(change("move", "/primitive[@id='d9']"))},
      {"-P", patch(change("frobnicate", "/primitive[@id='d1']"))},
      {"-P", patch(change("create", "/group[@id='g']", dummy("d3")))},
      {"-P", patch(change("create", "", R"(<foo id="f"/>)"))},
      {"-P", patch(versions(4, 5))},
      {"-P", patch(versions(7, 8))},
  };
  for (const Case& one : cases) compare(one);
}

/// Misspells each attribute of a CIB in turn. Our check must refuse exactly what Pacemaker's schema refuses.
TEST_F(BesidePacemaker, a_misspelled_attribute_is_refused_wherever_their_schema_refuses_it) {
  const std::string rule =
      R"(<rule id="{0}" score="1" boolean-op="or" role="Started"><expression id="{0}-e" attribute="a" operation="eq"
      value="1" type="string"/><date_expression id="{0}-d" operation="in_range" start="2026-01-01"><duration id="{0}-u"
      days="1"/></date_expression><date_expression id="{0}-s" operation="date_spec"><date_spec id="{0}-p" hours="1"/>
      </date_expression><rsc_expression id="{0}-r" class="ocf" type="Dummy"/></rule>)";
  const std::string whole = cib_of(
      {.properties = R"(<cluster_property_set id="o" score="1"><nvpair id="o-1" name="x" value="1"/>
          </cluster_property_set>)",
       .nodes = R"(<node id="1" uname="n1" type="member"/>)",
       .resources = dummy("a", R"(<operations><op id="a-m" name="monitor" interval="1s" timeout="1s" on-fail="ignore"/>
          </operations>)") +
                    dummy("b") +
                    R"(<template id="t" class="ocf" provider="pacemaker" type="Dummy"/><bundle id="u"><podman image="i"
          replicas="1"/><network ip-range-start="10.0.0.1"><port-mapping id="u-p" port="80"/></network><storage>
          <storage-mapping id="u-s" source-dir="/a" target-dir="/b"/></storage></bundle>)",
       .constraints = R"(<rsc_order id="q" kind="Optional"><resource_set id="q-s" sequential="false" action="start"
          require-all="false"><resource_ref id="a"/></resource_set></rsc_order><rsc_ticket id="k" rsc="a" ticket="x"
          loss-policy="stop"/><rsc_location id="l" rsc="a">)" +
                      fmt::format(fmt::runtime(rule), "l-r") + "</rsc_location>",
       .more = R"(<fencing-topology><fencing-level id="f" target="n1" index="1" devices="a"/></fencing-topology><acls>
          <acl_target id="w"><role id="r"/></acl_target><acl_role id="r"><acl_permission id="r-p" kind="read"
          xpath="/cib"/></acl_role></acls><tags><tag id="g"><obj_ref id="a"/></tag></tags><alerts><alert id="e"
          path="/x"><select><select_attributes><attribute id="e-a" name="x"/></select_attributes></select><recipient
          id="e-r" value="y"/></alert></alerts>)"});
  std::vector<std::string> documents{whole};
  for (std::size_t at = whole.find("=\""); at != std::string::npos; at = whole.find("=\"", at + 1))
    documents.push_back(std::string(whole).insert(at, "x"));
  std::string files;
  for (std::size_t i = 0; i < documents.size(); ++i) files += " " + file(fmt::format("{}.xml", i), documents[i]);
  const Ran theirs = run("xmllint --noout --relaxng /usr/share/pacemaker/pacemaker-3.9.rng" + files);
  ASSERT_NE(theirs.output.find("/0.xml validates"), std::string::npos) << theirs.output;
  for (std::size_t i = 0; i < documents.size(); ++i) {
    const bool valid = theirs.output.find(fmt::format("/{}.xml validates", i)) != std::string::npos;
    const bool ours = parse_configuration(documents[i]) && check_fully(documents[i]);
    EXPECT_EQ(ours, valid) << documents[i];
  }
}

}  // namespace
}  // namespace systole::cib
