// SPDX-License-Identifier: GPL-2.0-or-later
// Replaces a database, and kills the process that does it at each step.
#include "agents/mysql/copy/copy_places.hpp"

#include <gtest/gtest.h>
#include <pwd.h>
#include <sched.h>
#include <signal.h>
#include <sys/mount.h>
#include <sys/ptrace.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>
#include <functional>

#include "agents/mysql/copy/copy_stream.hpp"
#include "agents/mysql/server/archive_folder.hpp"
#include "agents/mysql/server/log_stamp.hpp"
#include "agents/mysql/server/manifest.hpp"
#include "agents/mysql/store/archives.hpp"
#include "common/os/child.hpp"
#include "common/os/clock.hpp"
#include "common/os/files.hpp"
#include "common/os/folders.hpp"

namespace systole::mysql {
namespace {

/// Runs `work` in a process that is killed before its rename or flush number `step`, counted from 0. Returns false if
/// the process has finished before.
bool dies_at(int step, const std::function<bool()>& work) {
  const pid_t child = ::fork();
  if (child == 0) ::_exit(::ptrace(PTRACE_TRACEME, 0, 0, 0) == 0 && ::raise(SIGSTOP) == 0 && work() ? 0 : 1);
  int status = 0;
  while (::waitpid(child, &status, 0) == child && WIFSTOPPED(status)) {
    ::ptrace(PTRACE_SETOPTIONS, child, 0, PTRACE_O_TRACESYSGOOD);
    __ptrace_syscall_info call{};
    ::ptrace(PTRACE_GET_SYSCALL_INFO, child, sizeof call, &call);
    const bool is_step =
        call.op == PTRACE_SYSCALL_INFO_ENTRY && (call.entry.nr == SYS_renameat || call.entry.nr == SYS_fsync);
    if (is_step && step-- == 0)
      ::kill(child, SIGKILL);
    else
      ::ptrace(PTRACE_SYSCALL, child, 0, 0);
  }
  EXPECT_TRUE(WIFSIGNALED(status) || status == 0);
  return WIFSIGNALED(status);
}

class Replacement : public testing::Test {
 protected:
  void SetUp() override {
    settings_.user = ::getpwuid(::geteuid())->pw_name;
    settings_.datadir = top_ + "/data";
    std::filesystem::remove_all(top_);
    make_database(settings_.datadir, "o");
    make_database(new_, "n");
  }
  void TearDown() override { std::filesystem::remove_all(top_); }

  static void make_database(const std::string& folder, const std::string& text) {
    std::filesystem::create_directories(folder + "/mysql");
    for (const std::string& name : {std::string("ibdata1"), std::string("mysql/db"), text})
      std::ofstream(std::filesystem::path(folder) / name) << text;
  }
  /// Returns "ooo" for the whole old database, and "nnn" for the new one.
  static std::string content(const std::string& folder) {
    std::string all;
    for (const auto& entry : std::filesystem::recursive_directory_iterator(folder))
      if (entry.is_regular_file()) all += read_file(entry.path()).value();
    return all;
  }

  const std::string top_ = testing::TempDir() + "systole-places-" + std::to_string(::getpid()), new_ = top_ + "/new";
  const Lock lock_{nullptr};
  Settings settings_;
};

TEST_F(Replacement, keeps_persisted_settings_or_warns) {
  int warnings = 0;
  const auto keep = [&](const std::string& text) {
    std::ofstream(settings_.datadir + "/mysqld-auto.cnf") << text;
    EXPECT_TRUE(keep_persisted(settings_, new_, [&](const std::string&) { ++warnings; }));
    return read_file(new_ + "/mysqld-auto.cnf").has_value();
  };
  EXPECT_FALSE(keep(R"({"Version":2,"mysql_dyn)"));
  EXPECT_EQ(warnings, 1);
  EXPECT_TRUE(keep(R"({"Version":2,"mysql_dynamic_variables":{"max_connections":{"Value":"7"}}})"));
  EXPECT_EQ(warnings, 1);
}

TEST_F(Replacement, of_a_lone_primary_loses_only_writes_of_clients) {
  const auto loses = [&](const ErrantTransactions& errant) {
    ArchivePlace place;
    place.was_primary_alone = [] { return true; };
    return was_acknowledged(place, {.settings = settings_, .errant = errant, .files = {}, .primary = "n2"});
  };
  const ErrantTransaction record{.gtid = {}, .tables = {{"systole", "record"}}, .is_whole = true};
  const ErrantTransaction canary{.gtid = {}, .tables = {{"systole", "canary"}}, .maintenance = true, .is_whole = true};
  const ErrantTransaction order{.gtid = {}, .tables = {{"shop", "orders"}, {"systole", "record"}}, .is_whole = true};
  EXPECT_FALSE(loses({.transactions = {record, canary}}));
  EXPECT_TRUE(loses({.transactions = {record, order, canary}}));
  EXPECT_TRUE(loses({.transactions = {record, {.gtid = {}}}})) << "the rest of the last one is unknown";
  EXPECT_TRUE(loses({.transactions = {record}, .obstacle = "an event that names a table is damaged"}));
}

TEST_F(Replacement, is_completed_after_a_kill_at_each_step) {
  int step = 0;
  for (bool died = true; died; ++step) {
    SCOPED_TRACE(step);
    SetUp();
    const CopyPlaces places(settings_);
    std::filesystem::rename(new_, places.ready());
    died = dies_at(step, [&] { return places.adopt(lock_, {}).has_value(); });
    const std::string left = content(settings_.datadir);
    EXPECT_TRUE(places.is_moving() || left == "ooo" || left == "nnn") << left;
    ASSERT_TRUE(places.adopt(lock_, {}));
    EXPECT_EQ(content(settings_.datadir), "nnn");
    ASSERT_EQ(places.replaced().size(), 1U);
    EXPECT_EQ(content(places.replaced().front().path), "ooo");
    EXPECT_FALSE(places.is_pending());
  }
  EXPECT_GT(step, 12);
}

TEST_F(Replacement, by_hand_is_noticed_by_the_stamp_of_the_log) {
  const std::vector<std::string> options{"--log-bin=" + top_ + "/logs.d/bin.log"};
  const std::string log = top_ + "/logs.d/bin", of_data = settings_.datadir + "/systole_stamp.range",
                    of_log = log + ".stamp";
  const auto is_noticed = [&] {
    return !mark_partial_restore(settings_, binary_log_of(settings_, options)).value().empty();
  };
  std::filesystem::create_directory(folder_of(log));
  for (int step = 0, died = 1; died != 0; ++step) {
    died = dies_at(step, [&] { return advance_stamp(settings_.datadir, log, 100).has_value(); }) ? 1 : 0;
    ASSERT_FALSE(is_noticed()) << step;
  }
  for (const std::string& file : {of_data, of_log})
    for (const bool is_garbled : {false, true}) {
      SCOPED_TRACE(file + (is_garbled ? ", garbled" : ""));
      ASSERT_TRUE(give_identity(settings_) && IncompleteMark(settings_).remove());
      const std::string restored = is_garbled ? "?" : read_file(file).value();
      for (int i = 0; i < 2; ++i) ASSERT_TRUE(advance_stamp(settings_.datadir, log, 5));  // the clock was set back
      for (int i = 0; i < (file == of_data ? 2 : 1); ++i) {
        ASSERT_TRUE(write_file(file, restored));
        ASSERT_TRUE(advance_stamp(settings_.datadir, log, 900));  // the server was started by hand
        EXPECT_TRUE(is_noticed());
        EXPECT_FALSE(is_noticed());
      }
      EXPECT_EQ(database_identity(settings_).value() == no_database, file == of_data || is_garbled);
      EXPECT_TRUE(IncompleteMark(settings_).is_set());
    }
  ASSERT_TRUE(advance_stamp(settings_.datadir, log, 1000));
  ASSERT_TRUE(CopyPlaces(settings_).replace(lock_, new_, options));
  EXPECT_FALSE(is_noticed()) << "a copy begins a new log";
}

TEST_F(Replacement, deletes_outside_logs_only_if_they_are_archived) {
  const std::vector<std::string> options{"--log-bin=" + top_ + "/logs/bin", "--relay-log=" + top_ + "/logs/relay"};
  for (const bool is_archived : {false, true})
    for (int step = 0, died = 1; died != 0; ++step) {
      SCOPED_TRACE(step);
      SetUp();
      std::filesystem::create_directory(top_ + "/logs");
      for (const char* const name : {"bin.000001", "bin.index", "relay.000007", "relay.index"})
        std::ofstream(top_ + "/logs/" + name) << name;
      const CopyPlaces places(settings_);
      ASSERT_TRUE(places.make_ready(lock_, new_, is_archived ? std::optional<std::string>("") : std::nullopt));
      died = dies_at(step, [&] { return places.adopt(lock_, options).has_value(); }) ? 1 : 0;
      ASSERT_TRUE(places.is_moving() ? places.settle(lock_, options).has_value()
                                     : places.adopt(lock_, options).has_value());
      EXPECT_TRUE(old_logs(settings_.datadir, options).value().empty());
      EXPECT_EQ(list_folder(top_ + "/logs").value().size(), is_archived ? 0U : 4U);
    }
}

TEST_F(Replacement, does_not_begin_if_files_cannot_be_moved) {
  if (::geteuid() != 0) GTEST_SKIP() << "only root can mount";
  ASSERT_EQ(::unshare(CLONE_NEWNS), 0);
  ASSERT_EQ(::mount(nullptr, "/", nullptr, MS_REC | MS_PRIVATE, nullptr), 0);
  const std::string schema = settings_.datadir + "/mysql";
  ASSERT_EQ(::mount(schema.c_str(), schema.c_str(), nullptr, MS_BIND, nullptr), 0);
  const CopyPlaces places(settings_);
  EXPECT_FALSE(places.replace(lock_, new_, {}));
  EXPECT_FALSE(places.is_pending());
  EXPECT_EQ(content(settings_.datadir), "ooo");
  ASSERT_EQ(::umount(schema.c_str()), 0);

  ASSERT_EQ(::mount(new_.c_str(), new_.c_str(), nullptr, MS_BIND, nullptr), 0);
  EXPECT_FALSE(places.check_movable(new_));
  ASSERT_EQ(::umount(new_.c_str()), 0);
  EXPECT_TRUE(places.check_movable(new_));
}

TEST_F(Replacement, does_not_take_unreadable_folders_for_empty_ones) {
  std::ofstream(settings_.datadir + "/mysql-bin.000001") << "not copied";
  EXPECT_EQ(size_of_database(settings_).value(), 3U);
  settings_.datadir = top_ + "/loop";
  EXPECT_TRUE(archives_in(settings_.datadir, "").value().empty());
  std::filesystem::create_symlink("loop", settings_.datadir);
  EXPECT_FALSE(size_of_database(settings_));
  EXPECT_FALSE(archives_in(settings_.datadir, ""));
  EXPECT_FALSE(remove_marks(settings_));
}

TEST_F(Replacement, removes_no_stamp_in_a_folder_of_root) {
  if (::geteuid() != 0) GTEST_SKIP() << "only root has more rights than the server's user";
  settings_.user = "nobody";
  const std::string folder = "/run/systole-stamp-" + std::to_string(::getpid());
  std::filesystem::create_directory(folder);
  std::ofstream{folder + "/other.stamp"};
  EXPECT_FALSE(remove_log_stamp(settings_, folder + "/other"));
  EXPECT_EQ(std::filesystem::remove_all(folder), 2U);
}

/// The server's user owns the parent of the datadir, and puts a link on the way: before the path is resolved, or after.
TEST_F(Replacement, leaves_the_folders_of_root_alone) {
  if (::geteuid() != 0) GTEST_SKIP() << "only root has more rights than the server's user";
  namespace fs = std::filesystem;
  settings_.user = "nobody";
  settings_.datadir = top_ + "/own/way/data";
  fs::create_directories(settings_.datadir);
  for (const std::string& folder : {top_ + "/own", top_ + "/own/way", settings_.datadir, new_})
    ASSERT_EQ(::chown(folder.c_str(), ::getpwnam("nobody")->pw_uid, ~0U), 0);
  const CopyPlaces resolved_before(settings_);
  fs::rename(top_ + "/own/way", top_ + "/own/aside");
  fs::create_directory_symlink(top_, top_ + "/own/way");
  EXPECT_FALSE(CopyPlaces(settings_).check_replaceable());
  EXPECT_EQ(CopyPlaces(settings_).datadir(), settings_.datadir);
  EXPECT_FALSE(resolved_before.fill(lock_, new_));
  EXPECT_EQ(content(top_ + "/data"), "ooo");
  fs::create_directories(top_ + "/deep/data.systole-outgoing");
  fs::create_directories(top_ + "/own/near/deep/data");
  settings_.datadir = top_ + "/own/near/deep/data";
  const CopyPlaces further_down(settings_);
  fs::rename(top_ + "/own/near", top_ + "/own/far");
  fs::create_directory_symlink(top_, top_ + "/own/near");
  EXPECT_FALSE(further_down.adopt(lock_, {})) << "root would rename in its own folder";
  for (const char* const missing : {"/new-one", "/new/one"}) {
    settings_.datadir = top_ + "/own/way/elsewhere" + missing;
    EXPECT_EQ(CopyPlaces(settings_).datadir(), settings_.datadir) << "root would create it";
  }
}

TEST_F(Replacement, follows_the_links_of_root_to_a_missing_datadir) {
  settings_.datadir = top_ + "/way/more/data";
  std::filesystem::create_directory_symlink(new_, top_ + "/way");
  EXPECT_EQ(CopyPlaces(settings_).datadir(), new_ + "/more/data");
}

/// A stranger's program whose path the kernel cannot print must not make the server's state unknown.
TEST_F(Replacement, ignores_a_program_with_a_very_long_path) {
  const std::string script = "cd " + top_ +
                             "; for i in $(seq 20); do n=$(printf %0250d 0); mkdir $n; cd -P $n; done; "
                             "cp /bin/sleep .; exec env ./sleep 600";
  Child stranger;
  ASSERT_TRUE(stranger.begin({.argv = {"bash", "-c", script}}, {0, 1, 2}));
  const std::string name = "/proc/" + std::to_string(stranger.pid()) + "/comm";
  for (const Time end = boot_time() + 1min; read_file(name).value() != "sleep\n";) ASSERT_TRUE(pause_for(10ms, end));
  const auto replaced = CopyPlaces(settings_).replace(lock_, new_, {});
  EXPECT_TRUE(replaced) << replaced.error().what;
  EXPECT_TRUE(remove_tree(top_));
}

TEST_F(Replacement, is_reverted_by_another_one) {
  const CopyPlaces places(settings_);
  const std::string old = places.replace(lock_, new_, {}).value();
  ASSERT_TRUE(places.discard(places.replace(lock_, old, {}).value()));
  EXPECT_EQ(content(settings_.datadir), "ooo");
  EXPECT_EQ(content(top_), "ooo");
}

TEST_F(Replacement, that_supersedes_another_deletes_no_database) {
  const CopyPlaces places(settings_);
  make_database(top_ + "/first", "f");
  ASSERT_TRUE(places.make_ready(lock_, top_ + "/first", "archives"));
  const std::string old = places.replace(lock_, new_, {}).value();
  ASSERT_TRUE(places.remove_replaced());
  EXPECT_EQ(content(settings_.datadir), "nnn");
  EXPECT_EQ(content(old), "ooo");
  EXPECT_EQ(content(places.replaced().front().path), "fff");
}

TEST_F(Replacement, keeps_a_database_with_a_damaged_manifest) {
  std::ofstream(settings_.datadir + "/systole_manifest") << "{";
  const CopyPlaces places(settings_);
  ASSERT_TRUE(places.replace(lock_, new_, {}));
  EXPECT_EQ(content(settings_.datadir), "nnn");
  EXPECT_FALSE(places.can_remove_replaced());
}

}  // namespace
}  // namespace systole::mysql
