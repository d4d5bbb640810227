// SPDX-License-Identifier: GPL-2.0-or-later
// The checks of `systole mysql check` on a real pair of each product. Each printed statement is run by the client
// program, as an administrator would, and its finding must disappear.
#include <fmt/format.h>
#include <gtest/gtest.h>

#include <cstdlib>

#include "agents/mysql/server/manifest.hpp"
#include "agents/mysql/server/server.hpp"
#include "common/base/text.hpp"
#include "common/os/files.hpp"
#include "tests/agents/mysql/rig.hpp"
#include "tests/golden/facts.hpp"
#include "tools/mysql/check.hpp"
#include "tools/mysql/fix.hpp"

namespace systole::mysql {
namespace {

using tests::has_facts;

// A backslash, a backtick, a command of the client, a line feed, and a letter that is not in ASCII.
const std::string odd_name = "o\\`; \\! false\n'ä";

class Cures : public testing::TestWithParam<Product> {
 protected:
  void SetUp() override {
    if (is_mysql() && mysql_prefix().empty()) GTEST_SKIP() << no_mysql;
    if (is_mysql()) ::setenv("PATH", (mysql_prefix() + "/bin:" + path_).c_str(), 1);
    rig_.emplace(std::vector<std::string>{"n1", "n2"}, GetParam());
    ASSERT_NO_FATAL_FAILURE(rig_->make_pair_of("n1", "n2"));
  }
  void TearDown() override { ::setenv("PATH", path_.c_str(), 1); }
  static bool is_mysql() { return GetParam() == Product::mysql; }

  tools::OwnServer server(const std::string& node) {
    tools::OwnServer own{.settings = {}};
    own.settings.product = GetParam();
    own.settings.datadir = rig_->folder(node);
    own.settings.socket = rig_->folder(node) + "/run/socket";
    own.settings.control.user = rig_->environment(node, "").at("OCF_RESKEY_test_user");
    own.settings.user = rig_->environment(node, "").at("OCF_RESKEY_user");
    own.settings.replication.user = "repl";
    own.dialect = Dialect::of(rig_->sql(node, "SELECT VERSION()")).value();
    return own;
  }
  void run(const std::string& node, const std::string& statements) {
    const auto done = tools::MysqlClient(control_login(server(node))).run("SET NAMES utf8mb4;\n" + statements, 5min);
    EXPECT_TRUE(done) << statements << ": " << done.error().what;
  }
  std::vector<Finding> check() { return tools::check_own_server(server("n1"), Checks::all); }
  void cure(const std::string& node, const std::vector<Finding>& findings) {
    for (const Finding& finding : findings) run(node, join(finding.statements, ";\n"));
  }
  DatabaseFacts facts() {
    DatabaseFacts all{.record = rig_->record()};
    for (const char* const node : {"n1", "n2"})
      all.reports[node] = parse_report(rig_->attribute(node, "db-report")).value_or(Report{});
    return all;
  }
  /// The helper rests longer after a check that was slow.
  bool comes_true(const std::function<bool()>& condition) {
    for (int round = 0; round < 10; ++round)
      if (eventually(condition)) return true;
    return false;
  }
  std::string status() { return join(serious_findings(facts(), "db"), "\n"); }

  void make_table(const std::string& name, const std::string& definition, unsigned rows = large_table_rows) {
    const std::string table = "d." + sql_identifier(name);
    run("n1", fmt::format("CREATE TABLE {0} {1}; SELECT TABLE_ROWS FROM information_schema.TABLES WHERE TABLE_SCHEMA = "
                          "'d'; INSERT INTO {0} (a) SELECT 1 + p.k + 100 * q.k FROM d.t AS p, d.t AS q LIMIT {2}",
                          table, definition, rows));
  }
  void make_tables() {
    for (int tens = 0; tens < 100; tens += 10)
      run("n1", fmt::format("INSERT INTO d.t VALUES ({0}), ({0} + 1), ({0} + 2), ({0} + 3), ({0} + 4), ({0} + 5), "
                            "({0} + 6), ({0} + 7), ({0} + 8), ({0} + 9)",
                            tens));
    make_table("small", "(a INT)", large_table_rows - 1);
    make_table("unique", "(a INT NOT NULL, UNIQUE (a))");
    make_table("LOG", "(a INT PRIMARY KEY)");
    make_table("log", "(a INT, Systole_id TEXT, j JSON, v INT AS (a + 1)) STATS_AUTO_RECALC=0");
    make_table("nullable", "(a INT, UNIQUE (a))");
    make_table("counter", "(a INT AUTO_INCREMENT, KEY (a))");
    make_table("parts", "(a INT) PARTITION BY HASH (a) PARTITIONS 2");
    make_table(odd_name, "(a INT, `b``c` INT)");
    make_table("old", "(a INT) ENGINE=MyISAM ROW_FORMAT=FIXED", 3);
  }
  /// The primary stores these rows in the order of their inserts, and the replica in that of their commits. They sort
  /// as equal.
  void insert_in_different_orders() {
    auto first = sql::Connection::open({.socket = rig_->folder("n1") + "/run/socket", .host = {}, .port = 0, .tls = {}},
                                       {.user = "app", .password = {}}, Deadline::in(1min));
    ASSERT_TRUE(first && first->query("BEGIN", Deadline::in(1min)));
    ASSERT_TRUE(first->query("INSERT INTO d.log (a, Systole_id) VALUES (-1, 'x')", Deadline::in(1min)));
    run("n1", "INSERT INTO d.log (a, Systole_id) VALUES (-1, 'X')");
    ASSERT_TRUE(comes_true([&] { return rig_->sql("n2", "SELECT Systole_id FROM d.log WHERE a < 0") == "X"; }));
    ASSERT_TRUE(first->query("COMMIT", Deadline::in(1min)));
    const std::string stored = "SELECT Systole_id FROM d.log WHERE a < 0";
    EXPECT_EQ(rig_->sql("n1", stored), "x X");
    EXPECT_TRUE(comes_true([&] { return rig_->sql("n2", stored) == "X x"; }));
  }

  std::optional<Rig> rig_;
  const std::string path_ = std::getenv("PATH");
};

TEST_P(Cures, remove_their_findings) {
  run("n1", "GRANT SELECT ON *.* TO repl@'127.%'");  // as the setup does; the cured tables must be compared
  EXPECT_EQ(tools::findings_text(check()), "No findings.\n");
  make_tables();
  insert_in_different_orders();
  run("n1", "SET GLOBAL binlog_expire_logs_seconds = 7200, GLOBAL binlog_row_image = 'NOBLOB'");
  run("n1", "CREATE USER `b'oss`@'%' IDENTIFIED BY 'x'; GRANT ALL ON *.* TO `b'oss`@'%'; CREATE ROLE reader");
  if (!is_mysql()) run("n1", "CREATE SEQUENCE d.cached; CREATE SEQUENCE d.plain NOCACHE");

  const std::vector<Finding> findings = check();
  std::map<Check, std::string> subjects;
  for (const Finding& each : findings) subjects[each.check] = join(each.subjects, ", ");
  std::map<Check, std::string> expected{
      {Check::row_images, ""},
      {Check::log_expiry, ""},
      {Check::engines, "d.old (MyISAM)"},
      {Check::keys, fmt::format("d.counter, d.log, d.nullable, d.{}, d.parts", without_controls(odd_name))}};
  if (!is_mysql()) expected[Check::privileged_accounts] = "'b'oss'@'%'";
  if (!is_mysql()) expected[Check::sequences] = "d.cached";
  ASSERT_EQ(subjects, expected) << tools::findings_text(findings);
  EXPECT_EQ(tools::findings_code(findings), 1);
  EXPECT_TRUE(comes_true([&] { return has_facts(status(), {"d.log", "d.parts", "d.old (MyISAM)"}); })) << status();

  cure("n1", findings);
  EXPECT_EQ(tools::findings_text(check()), "No findings.\n");
  EXPECT_TRUE(comes_true([&] { return status().empty(); })) << status();
  const std::string numbers = "SELECT CONCAT(Systole_id, systole_id_2) FROM d.log WHERE a < 0 ORDER BY systole_id_2";
  EXPECT_EQ(rig_->sql("n2", numbers), rig_->sql("n1", numbers)) << "both servers give a row the same key";
  run("n1", "INSERT INTO d.nullable VALUES (0)");  // the new column is invisible

  if (!is_mysql()) {
    run("n1", "CREATE SEQUENCE d.few MAXVALUE 900; DO NEXTVAL(d.few)");
    EXPECT_TRUE(check().at(0).cures.empty()) << "skipping its cache would exhaust it";
    run("n1", "DROP SEQUENCE d.few");
  }

  run("n1", "SET GLOBAL innodb_buffer_pool_size = 268435456");
  ASSERT_TRUE(comes_true([&] { return has_facts(status(), {"n2 is much weaker", "256 MiB"}); })) << status();
  EXPECT_GT(facts().reports.at("n2").checks.capacity.disk_gib, 0U);
  cure("n2", check_replicas(facts()));
  EXPECT_TRUE(comes_true([&] { return check_replicas(facts()).empty(); })) << status();
}

TEST_P(Cures, are_applied_one_by_one_and_only_with_consent) {
  make_tables();
  make_table("both", "(a INT, b TEXT) ENGINE=MyISAM");
  make_table("search", "(a INT, b TEXT, FULLTEXT (b)) ENGINE=MyISAM", 1);
  make_table("void", "(a INT NOT NULL) ENGINE=CSV", 1);
  make_table("clash", "(a INT, b TEXT, KEY systole_id (a))");  // its second statement fails
  make_table("groups", "(a INT, b INT AUTO_INCREMENT, PRIMARY KEY (a, b)) ENGINE=MyISAM", 1);
  const std::vector<Finding> findings = check();
  std::string said;
  const auto apply = [&](const std::string& node, bool agrees, bool asks = true) {
    said.clear();
    const auto counts =
        tools::apply_cures(server(node), findings,
                           {[&](std::string_view text) { said += text; },
                            [&] {
                              EXPECT_TRUE(has_facts(said.substr(said.rfind("Cure: ")), {"wait while", "has about"}));
                              return agrees;
                            },
                            asks});
    return std::vector{counts.applied, counts.declined, counts.failed, counts.manual};
  };
  using Counts = std::vector<std::size_t>;
  EXPECT_EQ(apply("n1", false), (Counts{0, 9, 0, 3})) << said;
  EXPECT_EQ(apply("n1", false, false), (is_mysql() ? Counts{0, 3, 0, 9} : Counts{0, 9, 0, 3})) << said;
  EXPECT_EQ(tools::findings_text(check()), tools::findings_text(findings));
  ASSERT_TRUE(comes_true([&] { return rig_->sql("n2", "SELECT MIN(a) FROM d.clash") == "1"; }));
  EXPECT_EQ(apply("n2", true), (Counts{0, 0, 9, 3})) << said;
  EXPECT_EQ(apply("n1", true), (Counts{8, 0, 1, 3})) << said;
  EXPECT_TRUE(has_facts(said, {"FAILED: error 1061", "within groups"}));
  EXPECT_EQ(check().back().subjects, std::vector<std::string>{"d.clash"});
  run("n1", "ALTER TABLE d.clash DROP b");  // no generated column is left that depends on it

  run("n1",
      "INSERT INTO d.both VALUES (0, ''), (0, ''); INSERT INTO d.both SELECT * FROM d.both WHERE a = 0; "
      "PREPARE p FROM 'REPLACE INTO d.both VALUES (0, 0)'; EXECUTE p; EXECUTE p");
  const auto id = tools::MysqlClient(control_login(server("n1")))
                      .value("INSERT INTO d.both VALUES (0, ''); SELECT LAST_INSERT_ID()", 1min);
  EXPECT_EQ(id.value() != "0", is_mysql());
  EXPECT_EQ(said.find("LAST_INSERT_ID") != std::string::npos, is_mysql());
  EXPECT_TRUE(comes_true([&] { return rig_->sql("n2", "SELECT COUNT(*) FROM d.both WHERE a = 0") == "7"; }));
  const std::string sum = "SELECT SUM(CRC32(CONCAT(a, ' ', systole_id))) FROM d.both";
  EXPECT_EQ(rig_->sql("n2", sum), rig_->sql("n1", sum));

  run("n1", "ALTER TABLE d.nullable ADD PRIMARY KEY (a); ALTER TABLE d.counter ADD PRIMARY KEY (a)");
  if (!is_mysql()) run("n1", "ALTER TABLE d.both ADD id INT AUTO_INCREMENT PRIMARY KEY");
  run("n1", "CREATE TABLE d.merged (a INT) ENGINE=MERGE");
  const std::string advice = tools::findings_text(check());
  EXPECT_TRUE(has_facts(advice, {"d.merged", "elsewhere"}));
  EXPECT_EQ(advice.find("`merged`"), std::string::npos) << advice;
}

TEST_P(Cures, what_cannot_be_read_is_unknown) {
  make_tables();
  tools::OwnServer as_app = server("n1");
  as_app.settings.control.user = "app";
  EXPECT_TRUE(has_facts(tools::findings_text(tools::check_own_server(as_app, Checks::serious)),
                        {"engines of tables could not be checked", "keys of tables could not be checked"}));
  auto locker = sql::Connection::open({.socket = as_app.settings.socket, .host = {}, .port = 0, .tls = {}},
                                      {.user = "app", .password = {}}, Deadline::in(1min));
  ASSERT_TRUE(locker && locker->query("LOCK TABLES d.log WRITE", Deadline::in(1min)));
  const std::vector<Finding> findings = check();
  EXPECT_TRUE(has_facts(tools::findings_text(findings), {"keys of tables could not be checked", "1205", "d.nullable"}));
  EXPECT_EQ(tools::findings_code(findings), 3);
}

TEST_P(Cures, an_option_that_the_server_rejects_is_reported) {
  const std::string path = rig_->folder("n2") + "/my.cnf", sound = read_file(path).value();
  const std::string of_plugin = is_mysql() ? "clone_max_concurrency=3\n" : "";  // only the agent loads it
  const auto reports = [&](const std::string& lines, const std::string& words) {
    EXPECT_TRUE(write_file(path, fmt::format("{}[mysqld]\n{}{}\n", sound, of_plugin, lines), false, 0644));
    return eventually([&] {
      const std::string fault = facts().reports["n2"].checks.start_fault;
      return words.empty() ? fault.empty() : fault.find(words) != std::string::npos;
    });
  };
  EXPECT_TRUE(reports("max_conections=5", "max_conections"));
  EXPECT_TRUE(reports("sql_mode=STRICTISH", "STRICTISH"));
  EXPECT_TRUE(reports("innodb_bufer_pool_size=1G", "innodb_bufer_pool_size"));
  const std::string dotted = is_mysql() ? "validate_password.length=9\n" : "hot.key_buffer_size=1M\n";
  EXPECT_TRUE(reports(dotted + "thread_cash_size=5", "thread_cash_size"));
  EXPECT_TRUE(reports("skip_networking", "no other machine could connect"));
  ASSERT_TRUE(write_file(path + ".open.cnf", "[mysqld]\n"));
  std::filesystem::permissions(path + ".open.cnf", std::filesystem::perms::all);
  const std::string harmless = "loose_no_such_option=1\nlower_case_table_names=0\n!include " + path + ".open.cnf";
  EXPECT_TRUE(reports(dotted + harmless, ""));
  EXPECT_TRUE(has_facts(facts().reports["n2"].checks.unchecked, {"cannot be checked", ".open.cnf"}));
  EXPECT_TRUE(reports(harmless, "")) << "this server lacks the component";
  EXPECT_EQ(rig_->call("n2", "stop").code, 0);
  EXPECT_EQ(rig_->call("n2", "start").code, 0) << "what was not reported must not prevent a start";
}

TEST_P(Cures, an_unsafe_option_that_only_the_server_reads_is_refused) {
  const std::string real = is_mysql() ? mysql_prefix() + "/bin/mysqld" : "/usr/sbin/mariadbd";
  const std::string program = rig_->folder("n2") + "/" + last_part(real);
  ASSERT_TRUE(write_file(program,
                         fmt::format("#!/bin/sh\ncase $* in *--pid-file*) set -- \"$@\" --innodb-flush-method=nosync;; "
                                     "esac\nexec {} \"$@\"\n",
                                     real),
                         false, 0755));
  ASSERT_EQ(rig_->call("n2", "stop").code, 0);
  const Answer started = rig_->call("n2", "start", {{"OCF_RESKEY_binary", program}});
  EXPECT_EQ(started.code, 2) << started.err;
  EXPECT_TRUE(has_facts(started.err, {"innodb-flush-method"}));
}

TEST_P(Cures, a_new_name_does_not_cost_the_binary_log) {
  const auto present_log = [&] { return rig_->sql("n1", "SELECT @@log_bin_basename"); };
  const std::string log = present_log(), home = rig_->folder("n1"), sound = read_file(home + "/my.cnf").value();
  const auto restart_with = [&](const std::string& line) {
    ASSERT_TRUE(write_file(home + "/my.cnf", sound + line + "\n", false, 0644));
    const Answer started = rig_->call("n1", "start");
    ASSERT_EQ(started.code, 0) << started.err;
    const Answer promoted = rig_->call("n1", "promote", Rig::promotion("n1", "n1"));
    ASSERT_EQ(promoted.code, 0) << promoted.err;
  };
  ASSERT_EQ(rig_->call("n2", "stop").code, 0);
  ASSERT_TRUE(rig_->has_in_sync(""));
  ASSERT_TRUE(eventually([&] { return ManifestEntry(settings_on(*rig_, "n1"), "binary_log").is_set(); }));
  std::filesystem::create_directory(home + "/logs");
  give_to_server(home + "/logs");
  const std::string elsewhere = "log-bin=" + home + "/logs/" + last_part(log);
  int rows = 0;
  for (const std::string& line :
       std::vector<std::string>{"log-bin=new.log", "log-bin-index=new", "log-bin", elsewhere}) {
    SCOPED_TRACE(line);
    run("n1", fmt::format("INSERT INTO d.t VALUES ({})", ++rows));
    rig_->kill_server("n1");
    ASSERT_EQ(rig_->call("n1", "stop").code, 0);
    ASSERT_NO_FATAL_FAILURE(restart_with(line));
    EXPECT_EQ(present_log(), log);
  }
  EXPECT_NE(rig_->log("n1").find("its binary log stays at"), std::string::npos);

  ASSERT_EQ(rig_->call("n1", "stop").code, 0);
  const std::string move = fmt::format("sed -i 's|.*/|{1}/logs/|' {0}.index; mv {0}.* {1}/logs", log, home);
  ASSERT_EQ(std::system(move.c_str()), 0);
  ASSERT_NO_FATAL_FAILURE(restart_with(elsewhere));
  EXPECT_EQ("log-bin=" + present_log(), elsewhere);
  ASSERT_EQ(rig_->call("n2", "start", Rig::after_promotion("n1", "n1 n2")).code, 0);
  EXPECT_TRUE(eventually([&] { return rig_->call("n2", "monitor").code == 0 && rig_->record().in_sync == "n2"; }));
  EXPECT_EQ(rig_->sql("n2", "SELECT COUNT(*) FROM d.t"), std::to_string(rows));
  EXPECT_EQ(rig_->log("n2").find("new copy"), std::string::npos);
}

TEST_P(Cures, an_account_without_rights_stops_no_replica) {
  const std::string user = settings_on(*rig_, "n1").control.user;
  run("n1", "CREATE USER spare@localhost; GRANT ALL ON *.* TO spare@localhost WITH GRANT OPTION");
  auto spare = sql::Connection::open({.socket = rig_->folder("n1") + "/run/socket", .host = {}, .port = 0, .tls = {}},
                                     {.user = "spare", .password = {}}, Deadline::in(1min));
  const auto change = [&](const std::string& sql) { return spare && spare->script(sql, Deadline::in(1min)); };
  const auto replica_says = [&](int wanted) {
    return eventually([&] {
      const int code = rig_->call("n2", "monitor").code;
      EXPECT_TRUE(code == 0 || code == 190) << code;
      return code == wanted || HasFailure();
    });
  };
  Settings limited = settings_on(*rig_, "n1");
  limited.control = {.user = "app", .password = {}};
  EXPECT_TRUE(gather(limited, Deadline::in(1min)).is_writable()) << "a probe must still find the primary";
  for (const std::string& other : {user, std::string()}) {
    ASSERT_TRUE(change(fmt::format("DROP USER {}@localhost; CREATE USER '{}'@localhost", user, other)));
    EXPECT_TRUE(eventually([&] { return rig_->sql("n2", "SELECT CURRENT_USER()") == other + "@localhost"; }));
    EXPECT_TRUE(replica_says(190));
    ASSERT_TRUE(
        change(fmt::format("CREATE USER IF NOT EXISTS {0}@localhost; GRANT ALL ON *.* TO {0}@localhost", user)));
    EXPECT_TRUE(replica_says(0));
  }
}

INSTANTIATE_TEST_SUITE_P(On, Cures, testing::Values(Product::mariadb, Product::mysql),
                         [](const auto& each) { return std::string(to_string(each.param)); });

}  // namespace
}  // namespace systole::mysql
