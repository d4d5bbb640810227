// SPDX-License-Identifier: GPL-2.0-or-later
// tests/cluster/old_servers/dependencies_test.py does the same with servers.
#include <gtest/gtest.h>

#include <filesystem>

#include "agents/mysql/policy/init_file.hpp"
#include "agents/mysql/protocol/report.hpp"
#include "agents/mysql/server/dependency_check.hpp"
#include "agents/mysql/server/owner.hpp"
#include "common/base/text.hpp"
#include "common/tls/certificate.hpp"

namespace systole::mysql {
namespace {

std::string differing(const Dependencies& replica, const Dependencies& primary) {
  const Report report{.checks = {.dependencies = dependencies_text(replica)}};
  const auto found = compare_dependencies(parse_report(to_string(report)).value().checks.dependencies,
                                          dependencies_text(primary), "n2", "n1");
  return found ? join(found->subjects, ", ") : "";
}

class NeededFiles : public testing::Test {
 protected:
  std::string put(const std::string& name, const std::string& text) {
    const std::string path = folder_.value().path() + "/" + name;
    EXPECT_TRUE(write_file(path, text));
    return path;
  }
  Dependencies examine(const ServerNeeds& needs) { return examine_needs(needs, folder_.value().path()).value(); }
  bool differ(const std::string& variable, const std::string& one, const std::string& other) {
    return differing(examine({.files = {{variable, put("a", one)}}}),
                     examine({.files = {{variable, put("b", other)}}})) == variable;
  }

  Result<ScratchFolder> folder_ = ScratchFolder::in("/tmp", "systole-needs");
};

TEST(Dependency, counts_on_one_side_only_if_nodes_configure_it) {
  const Dependencies some{{"init_file", {"present", "/a b~", true}}, {"the library new.so", {"present"}}};
  EXPECT_EQ(differing(some, some), "");
  EXPECT_EQ(differing({}, some), "init_file");
  EXPECT_EQ(differing(some, {}), "init_file");
  EXPECT_FALSE(compare_dependencies("", dependencies_text(some), "n2", "n1"));
}

TEST(Dependency, a_long_list_is_cut_but_still_compared) {
  Dependencies one, other;
  for (int i = 1000; i < 3000; ++i) {
    one[std::to_string(i)] = {"present", std::string(200, 'a')};
    other[std::to_string(i)] = {"present", "/b"};
  }
  EXPECT_LT(dependencies_text(one).size(), 11'000U);
  EXPECT_EQ(differing(one, other), "");
  other["2999"].state = "missing";
  EXPECT_EQ(differing(one, other), "the rest of the files and libraries");
}

TEST(Dependency, is_any_path_but_no_password_or_output) {
  EXPECT_EQ(files_in({.variables = {{"datadir", "/d/"},
                                    {"ssl_ca", "ca.pem"},
                                    {"ssl_cipher", "A"},
                                    {"new_plugin_map", "/m"},
                                    {"ft_stopword_file", "(built-in)"},
                                    {"general_log_file", "/l"},
                                    {"a_filekey", "/secret"},
                                    {"b_filekey", "FILE:/k"},
                                    {"ldap_bind_root_pwd", "/secret"}}}),
            (Profile::Values{{"ssl_ca", "/d/ca.pem"}, {"new_plugin_map", "/m"}, {"b_filekey", "/k"}}));
}

TEST_F(NeededFiles, contents_count_unless_they_can_be_secret) {
  EXPECT_TRUE(differ("ft_stopword_file", "a", "b"));
  EXPECT_TRUE(differ("init_file", "DO 1;", "DO 2;"));
  EXPECT_FALSE(differ("init_file", "SET PASSWORD = 'a';", "# new\nSET PASSWORD='b';"));
  EXPECT_FALSE(differ("file_key_management_filekey", "a", "b"));
  EXPECT_FALSE(differ("ssl_key", "a", "b"));
}

TEST_F(NeededFiles, of_a_huge_file_the_size_counts) {
  const std::string path = put("words", "");
  std::filesystem::resize_file(path, 100'000'000);
  EXPECT_EQ(examine({.files = {{"ft_stopword_file", path}}}).at("ft_stopword_file").state,
            "present with 100000000 bytes");
}

TEST_F(NeededFiles, self_signed_certificates_must_be_the_same) {
  EXPECT_EQ(differing(examine({.lacks_tls = true}), examine({})), "TLS");
  const std::string one = make_certificate({"db"}).value().certificate;
  EXPECT_FALSE(differ("ssl_cert", one, one));
  EXPECT_TRUE(differ("ssl_cert", one, make_certificate({"db"}).value().certificate));
}

TEST_F(NeededFiles, both_or_neither_listen_at_every_address) {
  const auto bound = [&](const char* addresses) { return examine({.binds_all = binds_all_addresses(addresses)}); };
  for (const char* const all : {"", "0.0.0.0", "::", "127.0.0.1,*"}) EXPECT_EQ(differing(bound(all), bound("*")), "");
  for (const char* const some : {"192.0.2.1", "127.0.0.1,192.0.2.1", "db1"})
    EXPECT_EQ(differing(bound(some), bound("*")), "bind_address");
  EXPECT_EQ(differing(bound("192.0.2.1"), bound("192.0.2.2")), "") << "as without an address that moves";
}

TEST_F(NeededFiles, the_x_protocol_is_open_on_both_or_neither) {
  const auto bound = [&](const char* address, const char* port = "33060") {
    return examine(
        {.x_protocol = x_protocol_state({.variables = {{"mysqlx_bind_address", address}, {"mysqlx_port", port}}})});
  };
  EXPECT_NE(differing(bound("127.0.0.1"), bound("*")), "");
  EXPECT_NE(differing(bound("*", "33070"), bound("*")), "");
  EXPECT_EQ(differing(bound("0.0.0.0"), bound("*")), "");
  EXPECT_EQ(differing(bound("127.0.0.1"), examine({.x_protocol = x_protocol_state({})})), "");
}

TEST_F(NeededFiles, a_library_must_be_loaded) {
  ServerNeeds needs{.libraries = {put("udf.so", "")}, .preloaded = {"libm.so.4"}, .mapped = "/udf.so\n/libm.so.4.1\n"};
  const Dependencies loaded = examine(needs);
  needs.mapped = "";
  EXPECT_EQ(differing(examine(needs), loaded), "the library libm.so.4 of LD_PRELOAD, the library udf.so");
}

TEST_F(NeededFiles, pam_needs_services_modules_and_users) {
  const ServerNeeds needs{.pam_accounts = {{"root", "db"}, {"", "db"}, {"no-such-user", "none"}}};
  put("db", "@include common\n");
  put("common", "auth\trequired pam_none.so passwd=a\nauth include db\n");
  const Dependencies before = examine(needs);
  EXPECT_EQ(before.at("the PAM service none").state, "missing");
  EXPECT_EQ(before.at("the PAM module pam_none.so").state, "missing");
  EXPECT_EQ(before.at("the list of Unix users for PAM").state, "without 1 user (no-such-user)");
  put("common", "auth required pam_none.so passwd=b # note\nauth include db\n");
  EXPECT_EQ(differing(examine(needs), before), "");
  put("common", "auth required pam_deny.so\n");
  EXPECT_EQ(differing(examine(needs), before), "the PAM service common");
}

TEST(InitScript, asks_for_the_engine_of_each_written_table) {
  for (const char* const statement :
       {"INSERT IGNORE INTO a.`b` VALUES (';\n');", "-- it's\ntruncate a . b", "DROP TABLE IF EXISTS a.b;",
        "DELETE FROM a.b; # all", "UPDATE a.b SET c = 1;\r\n"})
    EXPECT_EQ(between(confined_script(statement), "WHERE ", " AND IFNULL"),
              "TABLE_SCHEMA = _utf8mb4 x'61' AND TABLE_NAME = _utf8mb4 x'62'")
        << statement;
}

TEST(InitScript, keeps_other_statements_and_rolls_calls_back) {
  EXPECT_EQ(confined_script(
                "delimiter $$\nCREATE PROCEDURE p() BEGIN DO 1;\nDELETE FROM t;\nEND$$\nDELIMITER ;\nCALL p();\n#"),
            "SET SESSION sql_log_bin=0;\nDELIMITER $$\nCREATE PROCEDURE p() BEGIN DO 1;\nDELETE FROM "
            "t;\nEND\n$$\nDELIMITER ;\nSTART TRANSACTION\n;\nCALL p()\n;\nROLLBACK\n;\n");
}

}  // namespace
}  // namespace systole::mysql
