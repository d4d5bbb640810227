// SPDX-License-Identifier: GPL-2.0-or-later
#include "agents/mysql/server/variables.hpp"

#include <gtest/gtest.h>

#include "common/base/text.hpp"

namespace systole::mysql {
namespace {

TEST(MysqlVariables, survive_the_parameter) {
  const VariableValues all{{"ft_boolean_syntax", " +-><"}, {"optimizer_switch", "a=on,b=off"}, {"sql_mode", ""}};
  EXPECT_EQ(usable_variables(variables_text(all)), all);
  EXPECT_EQ(parse_variables(""), VariableValues{});
}

TEST(MysqlVariables, of_the_machine_the_agent_or_the_data_are_refused) {
  for (const std::string& name :
       words("datadir port user init_file a.init_file a.b.user a.datadir init-file INIT_FILE init_connect init_slave "
             "plugin_dir plugin_load_add general_log_file secure_file_priv mandatory_roles skip_grant_tables "
             "proxy_protocol_networks read_only tx_read_only sync_binlog binlog_format binlog_row_image "
             "replicate_do_db lower_case_table_names innodb_page_size disabled_storage_engines tls_version"))
    EXPECT_FALSE(check_settable(name, "1")) << name;
  for (const char* const value : {"a\nuser=root", "1;user=root", "\\'", "\xbf'", "../a"})
    EXPECT_FALSE(check_settable("sql_mode", value)) << value;
}

TEST(MysqlVariables, that_applications_need_are_allowed) {
  for (const auto& [name, value] :
       parse_variables("time_zone=Asia/Kolkata;binlog_row_image=FULL;validate_password.length=9;local_infile=0;"
                       "innodb_ft_min_token_size=2;block_encryption_mode=aes-256-cbc;innodb_file_per_table=1;"
                       "session_track_system_variables=tx_read_only;log_slow_filter=filesort,tmp_file"))
    EXPECT_TRUE(check_settable(name, value)) << name;
}

TEST(MysqlVariables, reach_the_command_line_only_if_usable) {
  EXPECT_EQ(with_variables({"--a"}, usable_variables("user=root;key_buffer_size=9999T;time_zone=+01:00")),
            words("--a --loose-default_time_zone=+01:00"));
}

TEST(MysqlVariables, become_statements_with_one_literal) {
  EXPECT_EQ(assignment("a.b", "2k"), "SET GLOBAL `a`.`b` = 2048");
  EXPECT_EQ(assignment("a", "0.5"), "SET GLOBAL `a` = 0.5");
  EXPECT_EQ(assignment("a", "TRUE"), "SET GLOBAL `a` = 'ON'");
  EXPECT_EQ(assignment("a", ""), "SET GLOBAL `a` = ''");
  EXPECT_EQ(assignment("a", "99999999T"), "SET GLOBAL `a` = '99999999T'");
  EXPECT_EQ(assignment("a", "1', read_only='0"), "SET GLOBAL `a` = '1'', read_only=''0'");
  EXPECT_EQ(assignment("a", std::nullopt), "SET GLOBAL `a` = DEFAULT");
}

TEST(MysqlVariables, get_the_value_that_a_start_would_give) {
  const VariableValues printed{{"a", "40"}, {"flags", "x=on"}, {"default_time_zone", "(No default value)"}};
  EXPECT_EQ(value_at_start("a", "1", {{"a", "50"}}, printed, {}), "50");
  EXPECT_EQ(value_at_start("a", "1", {}, printed, {}), "40");
  EXPECT_EQ(value_at_start("flags", "x=off,y=on", {{"flags", "x=on"}}, printed, {}), "x=on,y=off");
  EXPECT_EQ(value_at_start("time_zone", "+01:00", {}, printed, {}), "SYSTEM");
  EXPECT_EQ(value_at_start("b_c.d", "1", {}, printed, {"--loose_b_c.d=7"}), "7");
  EXPECT_EQ(value_at_start("b_c.d", "1", {}, printed, {}), std::nullopt);
}

TEST(MysqlVariables, leave_only_harmless_options_hidden) {
  EXPECT_EQ(hidden_options({"--Skip-Character-Set-Client-Handshake", "--hot.key-buffer-size=1M", "--user=root",
                            "--loose-performance-schema-instrument=a-b/%=ON", "performance_schema.init_file=a",
                            "a.key_cache_.user=root", "sysdate_is_now=1\nuser=root", "user\nsysdate_is_now"}),
            words("skip_character_set_client_handshake hot.key_buffer_size=1M performance_schema_instrument=a-b/%=ON"));
}

}  // namespace
}  // namespace systole::mysql
