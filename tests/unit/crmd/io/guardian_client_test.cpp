// SPDX-License-Identifier: GPL-2.0-or-later
// Tests crmd's connection to the guardian with a real guardian process, which is started, replaced, and carries out
// teardowns.
#include "crmd/io/guardian_client.hpp"

#include <signal.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <set>

#include "common/log/log.hpp"
#include "common/os/clock.hpp"
#include "crmd/io/clock.hpp"
#include "tests/places/capture_sink.hpp"
#include "tests/places/places.hpp"
#include "tests/unit/crmd/io/scratch.hpp"

namespace systole::io {
namespace {

const std::string program = tests::build_folder() + "/guardian/process/systole-guardian";

struct GuardianClientTest : test::Scratch {
  struct Crmd {
    explicit Crmd(GuardianClientTest& test)
        : client(test.context, {.run_directory = test.folder, .program = program}, test.log,
                 {.on_state =
                      [this, &test](const guardian::State& state, bool) {
                        states.push_back(state);
                        test.pids.insert(state.pid);
                      },
                  .on_teardown = [this](const guardian::TeardownReport& news) { teardowns.push_back(news); },
                  .on_accepted = [this](std::uint64_t number) { active = number; }}) {}
    std::vector<guardian::State> states;
    std::vector<guardian::TeardownReport> teardowns;
    std::uint64_t active = 0;
    GuardianClient client;
  };

  GuardianClientTest() { log.add(make_capture_sink(lines)); }
  ~GuardianClientTest() override {
    for (const pid_t pid : pids) {
      ::kill(pid, SIGKILL);
      ::waitpid(pid, nullptr, 0);
    }
    if (victim > 0) {
      ::kill(victim, SIGKILL);
      ::waitpid(victim, nullptr, 0);
    }
  }
  bool run_until(const std::function<bool()>& happened) { return test::run_until(context, happened); }
  /// Starts a process in its own process group, for a teardown to kill.
  void make_victim() {
    victim = ::fork();
    if (victim == 0) {
      ::setpgid(0, 0);
      ::execlp("sleep", "sleep", "60", nullptr);
      ::_exit(1);
    }
    ::setpgid(victim, victim);
  }
  bool was_logged(const std::string& words) const {
    return std::ranges::any_of(lines, [&words](const std::string& line) { return line.find(words) != line.npos; });
  }

  /// Keeps renewing the lease, and returns its end, which is `last` or later. If a busy
  /// machine delays a renewal for too long, this returns the end that it has missed instead.
  Time renew_until(Crmd& crmd, Duration lease, Time last) {
    for (Time end = never;;) {
      const Time next = boot_time() + lease;
      crmd.client.feed(next);
      if (boot_time() >= end) return end;
      end = next;
      if (end >= last) return end;
      run_until([pause_ends = boot_time() + 10ms] { return boot_time() > pause_ends; });
    }
  }
  void guard_without_lease(Crmd& crmd, const guardian::ActiveResource& resource) {
    const auto number = crmd.client.guard({resource});
    ASSERT_TRUE(run_until([&] { return crmd.active == number; })) << ::testing::PrintToString(lines);
  }

  /// Returns the time that is left on each timer of the process, in whole seconds.
  static std::vector<Duration> timers_of(pid_t pid) {
    std::vector<Duration> timers;
    const std::string wanted = "it_value: (";
    for (const auto& file : std::filesystem::directory_iterator("/proc/" + std::to_string(pid) + "/fdinfo")) {
      std::ifstream info(file.path());
      for (std::string line; std::getline(info, line);)
        if (line.starts_with(wanted)) timers.push_back(std::chrono::seconds(std::stoll(line.substr(wanted.size()))));
    }
    return timers;
  }

  boost::asio::io_context context;
  Log log;
  std::vector<std::string> lines;
  std::set<pid_t> pids;
  pid_t victim = 0;
};

const guardian::ActiveResource nothing_real{"vip", {"198.51.100.77"}, "", {}, {}};

TEST_F(GuardianClientTest, starts_a_guardian_and_sends_it_the_active_resources) {
  Crmd crmd(*this);
  crmd.client.feed(never);
  const auto number = crmd.client.guard({nothing_real});
  ASSERT_TRUE(run_until([&] { return crmd.active == number; })) << ::testing::PrintToString(lines);
  EXPECT_TRUE(crmd.states.at(0).active.empty());
  EXPECT_FALSE(crmd.states.at(0).teardown);
  EXPECT_EQ(::getsid(crmd.client.pid()), crmd.client.pid()) << "a session of its own";
}

TEST_F(GuardianClientTest, the_next_crmd_learns_its_predecessors_active_resources) {
  pid_t first = 0;
  {
    Crmd crmd(*this);
    crmd.client.feed(never);
    crmd.client.guard({nothing_real});
    ASSERT_TRUE(run_until([&] { return crmd.active == 1; }));
    first = crmd.client.pid();
  }
  Crmd next(*this);
  ASSERT_TRUE(run_until([&] { return !next.states.empty(); }));
  EXPECT_EQ(next.client.pid(), first);
  EXPECT_EQ(next.states[0].active, std::vector{nothing_real});
  EXPECT_TRUE(next.states[0].until);
}

TEST_F(GuardianClientTest, a_killed_guardian_is_replaced_and_gets_the_list_again) {
  Crmd crmd(*this);
  crmd.client.feed(never);
  crmd.client.guard({nothing_real});
  ASSERT_TRUE(run_until([&] { return crmd.active == 1; }));
  crmd.active = 0;
  const pid_t first = crmd.client.pid();
  const Time killed = boot_time();
  ::kill(first, SIGKILL);
  ASSERT_TRUE(run_until([&] { return crmd.active == 1; })) << ::testing::PrintToString(lines);
  RecordProperty("replaced_after_ms", static_cast<int>(to_ms(boot_time() - killed)));
  EXPECT_NE(crmd.client.pid(), first);
  EXPECT_TRUE(was_logged("exited")) << ::testing::PrintToString(lines);
  // The second guardian knows the lease from the lease file, which outlived the first one.
  EXPECT_TRUE(crmd.states.at(1).until);
}

TEST_F(GuardianClientTest, a_hung_guardian_is_killed_and_replaced) {
  Crmd crmd(*this);
  crmd.client.feed(never);
  crmd.client.guard({nothing_real});
  ASSERT_TRUE(run_until([&] { return crmd.active == 1; }));
  crmd.active = 0;
  const pid_t first = crmd.client.pid();
  ::kill(first, SIGSTOP);
  ASSERT_TRUE(run_until([&] { return crmd.active == 1; })) << ::testing::PrintToString(lines);
  EXPECT_NE(crmd.client.pid(), first);
  EXPECT_TRUE(was_logged("responded")) << ::testing::PrintToString(lines);
}

TEST_F(GuardianClientTest, a_guardian_that_is_idle_is_not_taken_for_stuck) {
  Crmd crmd(*this);
  ASSERT_TRUE(run_until([&] { return crmd.client.ready(); }));
  const auto end = std::chrono::steady_clock::now() + std::chrono::milliseconds(1500);
  run_until([&] { return std::chrono::steady_clock::now() > end; });
  crmd.client.feed(never);
  crmd.client.guard({nothing_real});
  const auto later = std::chrono::steady_clock::now() + std::chrono::milliseconds(1500);
  run_until([&] { return std::chrono::steady_clock::now() > later; });
  EXPECT_EQ(crmd.states.size(), 1u) << ::testing::PrintToString(lines);
  EXPECT_EQ(crmd.active, 1u);
}

TEST_F(GuardianClientTest, lease_expiry_kills_active_resources_and_notifies_crmd) {
  make_victim();
  Crmd crmd(*this);
  const Time end = boot_time() + 300ms;
  crmd.client.feed(end);
  crmd.client.guard({{"db", {}, "", {victim}, {}}});
  ASSERT_TRUE(run_until([&] { return !crmd.teardowns.empty(); })) << ::testing::PrintToString(lines);
  EXPECT_TRUE(crmd.teardowns[0].all_gone) << crmd.teardowns[0].text;
  EXPECT_GE(crmd.teardowns[0].at, end);
  int status = 0;
  ASSERT_EQ(::waitpid(victim, &status, WNOHANG), victim);
  victim = 0;
  EXPECT_EQ(WTERMSIG(status), SIGKILL);
}

TEST_F(GuardianClientTest, a_lease_renewed_in_time_causes_no_teardown) {
  make_victim();
  Crmd crmd(*this);
  ASSERT_NO_FATAL_FAILURE(guard_without_lease(crmd, {"db", {}, "", {victim}, {}}));
  const Time end = renew_until(crmd, 300ms, boot_time() + 1500ms);
  ASSERT_TRUE(run_until([&] { return ::waitpid(victim, nullptr, WNOHANG) == victim; }));
  victim = 0;
  EXPECT_GE(boot_time(), end);
  ASSERT_TRUE(run_until([&] { return !crmd.teardowns.empty(); })) << ::testing::PrintToString(lines);
  EXPECT_GE(crmd.teardowns[0].at, end);
}

/// Otherwise the guardian would wake up at the end of each lease that it has seen.
TEST_F(GuardianClientTest, a_renewal_moves_the_timer_of_a_sleeping_guardian) {
  Crmd crmd(*this);
  ASSERT_NO_FATAL_FAILURE(guard_without_lease(crmd, nothing_real));
  const pid_t pid = crmd.client.pid();
  ::kill(pid, SIGSTOP);
  ASSERT_EQ(::waitpid(pid, nullptr, WUNTRACED), pid);
  const auto ends_with_lease = [](Duration left) { return left > 30min && left <= 1h; };
  EXPECT_EQ(std::ranges::count_if(timers_of(pid), ends_with_lease), 0);
  crmd.client.feed(boot_time() + 1h);
  EXPECT_EQ(std::ranges::count_if(timers_of(pid), ends_with_lease), 1);
}

TEST_F(GuardianClientTest, a_returning_crmd_learns_of_the_teardown_it_missed) {
  make_victim();
  {
    Crmd crmd(*this);
    ASSERT_NO_FATAL_FAILURE(guard_without_lease(crmd, {"db", {}, "", {victim}, {}}));
    crmd.client.feed(boot_time() + 200ms);
  }
  int status = 0;
  ASSERT_TRUE(run_until([&] { return ::waitpid(victim, &status, WNOHANG) == victim; }));
  victim = 0;
  // The guardian checks once more that the process has ended, and keeps the resource in its list until then.
  guardian::State reported;
  for (const Time until = boot_time() + 10s; boot_time() < until && !(reported.teardown && reported.active.empty());) {
    Crmd next(*this);
    ASSERT_TRUE(run_until([&] { return !next.states.empty(); }));
    reported = next.states[0];
  }
  EXPECT_TRUE(reported.active.empty());
  ASSERT_TRUE(reported.teardown);
  EXPECT_NE(reported.teardown->text.find("db"), std::string::npos);
}

TEST_F(GuardianClientTest, an_orderly_end_ends_the_guardian_too) {
  Crmd crmd(*this);
  crmd.client.feed(never);
  crmd.client.guard({nothing_real});
  ASSERT_TRUE(run_until([&] { return crmd.active == 1; }));
  const pid_t pid = crmd.client.pid();
  crmd.client.done();
  EXPECT_TRUE(run_until([&] { return ::kill(pid, 0) != 0 && errno == ESRCH; })) << "it lives, or was not reaped";
}

TEST_F(GuardianClientTest, logs_a_missing_guardian_program_and_continues) {
  GuardianClient client(context, {.run_directory = folder, .program = "/nowhere/systole-guardian"}, log, {});
  EXPECT_TRUE(was_logged("/nowhere/systole-guardian")) << ::testing::PrintToString(lines);
  client.feed(boot_time() + 1s);
  client.guard({nothing_real});
  EXPECT_FALSE(client.ready());
}

}  // namespace
}  // namespace systole::io
