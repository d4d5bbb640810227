// SPDX-License-Identifier: GPL-2.0-or-later
// Tests how a server is recognized. Its statements are tested on the real servers.
#include "agents/mysql/sql/dialect.hpp"

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "agents/mysql/protocol/report.hpp"
#include "tests/golden/facts.hpp"

namespace systole::mysql {
namespace {

using tests::has_facts;

Dialect dialect(std::string_view version) {
  const auto found = Dialect::of(version);
  EXPECT_TRUE(found) << version;
  return found ? *found : Dialect::usual();
}

TEST(Dialect, changes_at_the_release_that_the_manual_names) {
  EXPECT_EQ(dialect("8.1.0")[Phrase::reset_log], "RESET MASTER");
  EXPECT_EQ(dialect("8.2.0")[Phrase::reset_log], "RESET BINARY LOGS AND GTIDS");
}

TEST(Dialect, of_mariadb_is_one_from_10_5_to_the_newest) {
  for (int phrase = 0; phrase <= static_cast<int>(Phrase::last); ++phrase) {
    const auto each = static_cast<Phrase>(phrase);
    for (const char* const version : {"10.5.29-MariaDB", "10.6.20-MariaDB", "11.4.5-MariaDB-log", "12.1.2-MariaDB"}) {
      EXPECT_EQ(dialect(version)[each], Dialect::usual()[each]) << version << " " << phrase;
    }
  }
}

TEST(Dialect, of_mysql_8_4_has_no_word_that_it_refuses) {
  const Dialect newest = dialect("8.4.0");
  for (int phrase = 0; phrase <= static_cast<int>(Phrase::last); ++phrase) {
    const std::string text(newest[static_cast<Phrase>(phrase)]);
    EXPECT_EQ(text.find("SLAVE "), std::string::npos) << text;
    EXPECT_EQ(text.find("MASTER"), std::string::npos) << text;
  }
}

TEST(Dialect, knows_servers_by_what_they_say) {
  EXPECT_FALSE(dialect("10.11.19-MariaDB-0+deb12u1-log").is_mysql());
  EXPECT_FALSE(dialect("5.5.5-10.6.22-MariaDB").is_mysql()) << "as the greeting has it";
  for (const std::string maker : {"(Debian)", "Source distribution", "Percona Server (GPL), Release 1"})
    EXPECT_TRUE(Dialect::of_program("/opt/mariadb/mysqld  Ver 26.10.0-1 for Linux (" + maker + ")").value().is_mysql());
  EXPECT_EQ(to_string(dialect("8.0.36-28.1").version()), "8.0.36");
  const auto program =
      Dialect::of_program("/usr/sbin/mysqld  Ver 8.0.36 for Linux on x86_64 (MySQL Community LocalServer)\n");
  ASSERT_TRUE(program);
  EXPECT_EQ(*program, dialect("8.0.36"));
  const auto debian =
      Dialect::of_program("mariadbd  Ver 10.11.19-MariaDB-0+deb12u1 for debian-linux-gnu (Debian 12)\n");
  ASSERT_TRUE(debian);
  EXPECT_FALSE(debian->is_mysql());
  EXPECT_EQ(series_of(debian->version()), "10.11");
}

Release reported(const char* version) {
  return parse_report(to_string(Report{.release = {.running = dialect(version).version()}})).value().release;
}

TEST(Dialect, reports_carry_the_product) {
  EXPECT_TRUE(versions_in_words({{"n1", reported("26.7.0")}}).starts_with("MySQL 26.7.0"));
  EXPECT_EQ(replica_word(reported("26.7.0")), "replica");
  EXPECT_EQ(replica_word(reported("26.7.0-MariaDB")), "slave");
  EXPECT_FALSE(is_tested(dialect("11.8.0").version()));
}

TEST(Dialect, a_newer_series_is_called_untested_once_without_a_warning) {
  EXPECT_EQ(versions_in_words({{"n1", reported("9.7.99")}}), "MySQL 9.7.99");
  EXPECT_EQ(versions_in_words({{"n1", reported("11.8.99-MariaDB")}}), "MariaDB 11.8.99");
  for (const char* const version : {"10.0.0", "26.7.0", "12.3.3-MariaDB"}) {
    const Releases both{{"n1", reported(version)}, {"n2", reported(version)}};
    const std::string text = versions_in_words(both);
    EXPECT_NE(text.find("untested"), std::string::npos) << text;
    EXPECT_EQ(text.find("untested"), text.rfind("untested"));
    EXPECT_TRUE(release_warnings(both, "db").empty());
  }
}

TEST(Dialect, is_refused_for_what_is_too_old_or_no_version) {
  for (const char* const text :
       {"", "x", "8", "8.0", "8.0.", "-8.0.1", "99999999999.1.1", "10.4.34-MariaDB", "5.7.44", "8.0.29"})
    EXPECT_FALSE(Dialect::of(text)) << text;
  EXPECT_TRUE(has_facts(Dialect::of("5.7.44").error().what, {"5.7.44", "8.0.30"}));
  EXPECT_FALSE(Dialect::of_program("bash: mysqld: command not found"));
}

}  // namespace
}  // namespace systole::mysql
