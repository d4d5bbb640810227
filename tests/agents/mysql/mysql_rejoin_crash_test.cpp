// SPDX-License-Identifier: GPL-2.0-or-later
// The rejoin, its server or the primary is killed between any two steps. Afterwards, both databases must be equal
// again.
#include <fmt/format.h>
#include <gtest/gtest.h>
#include <sys/wait.h>
#include <unistd.h>

#include <thread>

#include <cstdlib>
#include "agents/mysql/server/rejoin.hpp"
#include "common/os/clock.hpp"
#include "tests/agents/mysql/rejoin_rig.hpp"

namespace systole::mysql {
namespace {

/// Provides everything that Rejoin needs, without a cluster.
class Bench {
 public:
  explicit Bench(Rig& rig)
      : rig_(rig),
        env_(rig.environment("n2", "start")),
        call_(about_mysql(), env_, "rejoin", boot_time()),
        settings_(settings_of(call_)) {}

  /// Runs the rejoin in a process of its own and returns the exit code; 2: it needs a copy; 128: it was killed. The
  /// process calls `at_step` with the number of each step, and `told` with each progress message.
  int run(const std::function<void(int)>& at_step, const std::function<void(const std::string&)>& reported = {}) {
    const pid_t child = ::fork();
    if (child == 0) {
      int step = 0;
      Log log;
      Rejoin rejoin(settings_,
                    {.place = {.folder = rig_.folder("n2") + "/kept/rejoin",
                               .resource = "db",
                               .node = [] { return std::string("n2"); },
                               .env = env_,
                               .between_steps = [&] { at_step(++step); }},
                     .notify = [&](const std::string& text) { return reported ? reported(text) : void(); }},
                    log);
      const auto done = rejoin.run({.host = rig_.address("n1"), .port = rig_.port()}, Deadline::in(wait_timeout));
      if (!done) fmt::print(stderr, "rejoin: {}\n", done.error().what);
      ::_exit(!done ? 1 : done->needs_copy.empty() ? 0 : 2);
    }
    int status = 0;
    ::waitpid(child, &status, 0);
    return WIFEXITED(status) ? WEXITSTATUS(status) : 128;
  }

 private:
  Rig& rig_;
  Environment env_;
  agents::Call call_;
  Settings settings_;
};

/// Makes n2 diverge by writing to it while it does not replicate.
void diverge(Rig& rig) {
  ASSERT_NO_FATAL_FAILURE(stop_replication(rig, "n2"));
  for (const std::string& change : changes) ASSERT_EQ(rig.sql("n2", change), "") << change;
}

void expect_equal_again(Rig& rig, const std::string& what) {
  ASSERT_TRUE(eventually([&] { return rig.call("n2", "monitor").code == 0 && flows(rig, "n2"); })) << what;
  ASSERT_TRUE(eventually([&] { return checksums(rig, "n1") == checksums(rig, "n2"); })) << what;
  ASSERT_EQ(rig.sql("n2", "SHOW TABLES IN systole LIKE 'rejoin'"), "") << what;
}

TEST(MysqlRejoinCrash, may_die_between_any_two_steps) {
  Rig rig({"n1", "n2"});
  ASSERT_NO_FATAL_FAILURE(make_pair_with_tables(rig));
  Bench bench(rig);
  int died_at = 0;
  for (int code = 9; code == 9;) {
    ++died_at;
    ASSERT_NO_FATAL_FAILURE(diverge(rig));
    code = bench.run([&](int step) {
      if (step == died_at) ::_exit(9);
    });
    if (code == 9) {
      ASSERT_EQ(bench.run([](int) {}), 0) << "after step " << died_at;
    }
    ASSERT_NO_FATAL_FAILURE(expect_equal_again(rig, fmt::format("died at step {}", died_at)));
  }
  EXPECT_GT(died_at, 15) << "steps there are";
}

TEST(MysqlRejoinCrash, never_replaces_the_archive_of_a_completed_rollback) {
  Rig rig({"n1", "n2"});
  ASSERT_NO_FATAL_FAILURE(make_pair_with_tables(rig));
  ASSERT_NO_FATAL_FAILURE(diverge(rig));
  bool is_undone = false;
  const auto die_at_the_end = [&](int) {
    if (is_undone && rig.sql("n2", "SHOW TABLES IN systole LIKE 'rejoin'").empty()) ::_exit(9);
  };
  ASSERT_EQ(Bench(rig).run(die_at_the_end, [&](const std::string& text) { is_undone = text == "setting positions"; }),
            9);
  ASSERT_EQ(rig.sql("n2", "INSERT INTO d.t VALUES (4711)"), "");
  ASSERT_EQ(Bench(rig).run([](int) {}), 0);
  EXPECT_EQ(archives(rig, "n2").size(), 2U);
}

/// When the positions are set, the server forgets the transactions in its log. A row that was deleted just before would
/// stay missing forever.
TEST(MysqlRejoinCrash, does_not_follow_after_a_write_during_the_rollback) {
  Rig rig({"n1", "n2"});
  ASSERT_NO_FATAL_FAILURE(make_pair_with_tables(rig));
  Bench bench(rig);
  ASSERT_NO_FATAL_FAILURE(diverge(rig));
  const auto meddle = [&](const std::string& text) {
    if (text == "setting positions") rig.sql("n2", "DELETE FROM d.t WHERE k = 2");
  };
  EXPECT_NE(bench.run([](int) {}, meddle), 0);
  EXPECT_NE(rig.sql("n2", "SELECT COUNT(*) FROM systole.rejoin"), "0") << "it no longer knows that it is incomplete";
  EXPECT_NE(bench.run([](int) {}), 0) << "the second time it follows";
}

TEST(MysqlRejoinCrash, is_completed_by_a_forced_promotion) {
  Rig rig({"n1", "n2"});
  ASSERT_NO_FATAL_FAILURE(make_pair_with_tables(rig));
  const std::string before = checksums(rig, "n2");
  ASSERT_NO_FATAL_FAILURE(diverge(rig));
  const auto die = [](const std::string& text) {
    if (text == "setting positions") ::_exit(9);
  };
  ASSERT_EQ(Bench(rig).run([](int) {}, die), 9);
  ASSERT_NO_FATAL_FAILURE(promote_by_force(rig, "n2", "n1"));
  EXPECT_EQ(rig.sql("n2", "SHOW TABLES IN systole LIKE 'rejoin'"), "");
  EXPECT_EQ(checksums(rig, "n2"), before);
  EXPECT_EQ(rig.sql("n2", "SHOW BINLOG EVENTS").find("d.keyless"), std::string::npos) << "they would be undone again";
}

TEST(MysqlRejoinCrash, needs_a_copy_if_stored_columns_were_not_logged) {
  Rig rig({"n1", "n2"});
  ASSERT_NO_FATAL_FAILURE(make_pair_with_tables(rig));
  ASSERT_NO_FATAL_FAILURE(stop_replication(rig, "n2"));
  ASSERT_EQ(rig.sql("n2", "SET STATEMENT binlog_row_image=MINIMAL FOR DELETE FROM d.wide"), "");
  EXPECT_EQ(Bench(rig).run([](int) {}), 2);
  EXPECT_EQ(rig.sql("n2", "SELECT COUNT(*) FROM d.wide"), "0") << "no incomplete row was restored";
}

/// A client may write several statements to a replica. The first one can stop replication, but the rejoin must wait for
/// the last.
TEST(MysqlRejoinCrash, waits_until_local_writes_have_stopped) {
  Rig rig({"n1", "n2"});
  ASSERT_NO_FATAL_FAILURE(make_pair_with_tables(rig));
  Bench bench(rig);
  ASSERT_NO_FATAL_FAILURE(stop_replication(rig, "n2"));
  std::thread writer([&] {
    for (const std::string& change : changes) {
      EXPECT_EQ(rig.sql("n2", change), "") << change;
      std::this_thread::sleep_for(300ms);
    }
  });
  std::this_thread::sleep_for(500ms);
  const int code = bench.run([](int) {});
  writer.join();
  EXPECT_EQ(code, 0);
  ASSERT_NO_FATAL_FAILURE(expect_equal_again(rig, "written to meanwhile"));
}

/// Makes n2 diverge, and kills the victim's server at that step of the rejoin. Returns the exit code of the rejoin.
int rejoin_with_death(Rig& rig, Bench& bench, const std::string& victim, int at) {
  diverge(rig);
  return bench.run([&](int step) {
    if (step == at) rig.kill_server(victim);
  });
}

TEST(MysqlRejoinCrash, outlives_the_death_of_its_server_between_any_two_steps) {
  Rig rig({"n1", "n2"});
  ASSERT_NO_FATAL_FAILURE(make_pair_with_tables(rig));
  Bench bench(rig);
  int died_at = 0;
  for (bool died = true; died;) {
    const int code = rejoin_with_death(rig, bench, "n2", ++died_at);
    ASSERT_FALSE(HasFatalFailure());
    died = !rig.server("n2");
    if (died) {
      ASSERT_EQ(rig.call("n2", "start", joining("n1")).code, 0) << "at step " << died_at;
    } else {
      ASSERT_EQ(code, 0);
    }
    ASSERT_TRUE(eventually([&] { return rig.call("n2", "monitor").code == 0; })) << "at step " << died_at;
    ASSERT_NO_FATAL_FAILURE(expect_equal_again(rig, fmt::format("server died at step {}", died_at)));
  }
  EXPECT_GT(died_at, 15) << "steps there are";
}

void bring_primary_back(Rig& rig) {
  ASSERT_EQ(rig.call("n1", "start").code, 0);
  ASSERT_EQ(rig.call("n1", "promote", Rig::promotion("n1", "n1")).code, 0);
}

TEST(MysqlRejoinCrash, outlives_the_death_of_the_primary_between_any_two_steps) {
  Rig rig({"n1", "n2"});
  ASSERT_NO_FATAL_FAILURE(make_pair_with_tables(rig));
  Bench bench(rig);
  int died_at = 0;
  for (bool died = true; died;) {
    const int code = rejoin_with_death(rig, bench, "n1", ++died_at);
    ASSERT_FALSE(HasFatalFailure());
    died = !rig.server("n1");
    if (died) {
      ASSERT_NO_FATAL_FAILURE(bring_primary_back(rig)) << "at step " << died_at;
    }
    if (code != 0) {
      ASSERT_EQ(bench.run([](int) {}), 0) << "after the primary's death at step " << died_at;
    }
    ASSERT_NO_FATAL_FAILURE(expect_equal_again(rig, fmt::format("the primary died at step {}", died_at)));
  }
  EXPECT_GT(died_at, 15) << "steps there are";
}

}  // namespace
}  // namespace systole::mysql
