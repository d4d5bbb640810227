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
  EXPECT_TRUE(tests::has_facts(*cib, {"192.0.2.1", "mail.example.org", "--fast", "chat.example.org", "refused"}));
  EXPECT_EQ(secrets.clean_text("\xff Sesame&1 Sesame/2 Sesame4 /hook?sig=Sesame5"), "\xff **** **** **** ****");
  EXPECT_FALSE(secrets.clean_cib("<cib password='Sesame'"));
}

TEST(Secrets, are_recognized_by_their_form) {
  for (const char* const line : {"MASTER_PASSWORD = 'a Sesame'", "identified by 'it''s Sesame'", "x --password Sesame",
                                 "SET PASSWORD = PASSWORD('a Sesame')", "IDENTIFIED BY PASSWORD '*Sesame'",
                                 "smtp://ann:Sesame@mail", "mysql -pSesame", "curl -u bob:Sesame https://host/Sesame",
                                 "ipmitool -P Sesame", "Authorization: Basic Sesame", "{\"password\": \"Sesame\"}"})
    EXPECT_EQ(Secrets().clean_text(line).find("Sesame"), std::string::npos) << line;
  const std::string harmless = "Access denied for user 'repl'@'n2' (using password: YES)";
  EXPECT_EQ(Secrets().clean_text(harmless), harmless);
}

}  // namespace
}  // namespace systole::tools
