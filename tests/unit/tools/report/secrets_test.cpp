// SPDX-License-Identifier: GPL-2.0-or-later
// Tests that a report has no secrets, and still has what explains an incident.
#include "tools/report/secrets.hpp"

#include "tests/golden/facts.hpp"

namespace systole::tools {
namespace {

TEST(Secrets, leave_the_cib_and_every_log_that_repeats_them) {
  Secrets secrets;
  const auto cib = secrets.clean_cib(R"(<cib><!-- was Sesame0 -->
    <op exit-reason="Sesame&amp;1 was refused" op-digest="Sesame"/>
    <nvpair value="Sesame&amp;1" name="replication_passwd"/><nvpair name="ip" value="192.0.2.1"/>
    <nvpair name="smtp" value="smtps://ann:Sesame/2@mail.example.org"/>
    <nvpair name="options" value="--password=Sesame3 --fast"/><nvpair name="API_KEY" value="Sesame4"/>
    <recipient value="https://chat.example.org/hook?sig=Sesame5"/></cib>)");
  EXPECT_EQ(cib.value().find("Sesame"), std::string::npos) << *cib;
  EXPECT_TRUE(tests::has_facts(*cib, {"192.0.2.1", "refused"}));
  EXPECT_EQ(secrets.clean_text("\xff Sesame&1 Sesame/2 Sesame4 Sesame5"), "\xff **** **** **** ****");
  EXPECT_FALSE(secrets.clean_cib("<cib password='Sesame'"));
}

TEST(Secrets, of_any_name_leave_the_cib_and_the_logs) {
  Secrets secrets;
  const auto cib = secrets.clean_cib(R"x(<cib><primitive id="db" description="it is Sesame0"><instance_attributes>
    <nvpair name="hexadecimal_kg" value="Sesame1"/><nvpair name="dsn" value="app:Sesame2@tcp(db:3306)/x"/>
    <nvpair name="additional_parameters" value="--wsrep-sst-auth=root:Sesame3"/><nvpair name="pin" value="471108"/>
    <nvpair name="ping" value="hc.example.org/Sesame4"/><nvpair name="user" value="ann%Sesame5"/>
    <nvpair name="device" value="//ann:Sesame6@host/share"/><nvpair name="ip" value="ann:Sesame7@host"/>
    <nvpair name="timeout" value="Sesame8"/></instance_attributes></primitive><docker options="-e X=Sesame9"/>
    <expression attribute="vault" operation="eq" value="SesameA"/><acl_permission xpath="//*[@value='SesameB']"/></cib>)x");
  EXPECT_EQ(cib.value().find("Sesame"), std::string::npos) << *cib;
  EXPECT_EQ(cib->find("471108"), std::string::npos);
  for (const char last : std::string_view("123456789AB"))
    EXPECT_EQ(secrets.clean_text(std::string("db refused Sesame") + last), "db refused ****");
  EXPECT_EQ(secrets.clean_text("db refused 471108"), "db refused ****");
}

TEST(Secrets, do_not_include_what_explains_a_decision) {
  Secrets secrets;
  const auto cib = secrets.clean_cib(R"(<cib><node uname="node-one"><nvpair name="site" value="north"/></node>
    <expression attribute="site" value="north"/><expression attribute="#uname" value="node-one"/>
    <nvpair name="master-db" value="-INFINITY"/><nvpair name="fail-count-db#monitor_2000" value="17"/>
    <nvpair name="target-role" value="Stopped"/><nvpair name="datadir" value="/var/lib/mysql"/>
    <nvpair name="ip" value="2001:db8::7"/><nvpair name="vm" value="node-one"/>
    <cluster_property_set id="systole-records"><nvpair name="db" value="e=3 q=7 p=n1 s="/></cluster_property_set></cib>)");
  EXPECT_TRUE(
      tests::has_facts(cib.value(), {R"(name="site" value="****1")", R"(attribute="site" value="****1")", "-INFINITY",
                                     "17", "Stopped", "/var/lib/mysql", "2001:db8::7", "e=3 q=7"}));
  const std::string line = "node-one: start with --datadir=/srv/db failed (errno=28); add --yes to apply";
  EXPECT_EQ(secrets.clean_text(line), line);
}

TEST(Secrets, leave_cluster_conf_and_the_options_of_servers) {
  Secrets secrets;
  const std::string text =
      secrets.clean_cluster_conf("totem { # Sesame1\n  token: 3000\n  key: Sesame2\n  Sesame3\n  name: n1\n}") +
      secrets.clean_options({"--port=3306", "--skip-ssl", "--file-key-management-filekey=Sesame4", "Sesame5"});
  EXPECT_EQ(text.find("Sesame"), std::string::npos) << text;
  EXPECT_TRUE(tests::has_facts(text, {"token: 3000", "name: n1", "--port=3306", "--skip-ssl"}));
  EXPECT_EQ(secrets.clean_text("wrong key Sesame4"), "wrong key ****");
}

TEST(Secrets, are_recognized_by_their_form) {
  for (const char* const line :
       {"MASTER_PASSWORD = 'a Sesame'", "identified by 'it''s Sesame'", "x --password Sesame",
        "SET PASSWORD = PASSWORD('a Sesame')", "IDENTIFIED BY PASSWORD '*Sesame'", "smtp://ann:Sesame@mail",
        "mysql -pSesame", "curl -u bob:Sesame https://host/Sesame", "ipmitool -P Sesame", "Authorization: Basic Sesame",
        "{\"password\": \"Sesame\"}", "ran x --wsrep-sst-auth=root:Sesame", "x --hexadecimal-kg Sesame",
        "env KG='a Sesame' x", "app:Sesame@tcp(db:3306)/x", "Error 1062. Query: 'INSERT INTO t VALUES (\"Sesame\")'"})
    EXPECT_EQ(Secrets().clean_text(line).find("Sesame"), std::string::npos) << line;
  const std::string harmless = "Access denied for user 'repl'@'n2' (using password: YES)";
  EXPECT_EQ(Secrets().clean_text(harmless), harmless);
}

}  // namespace
}  // namespace systole::tools
