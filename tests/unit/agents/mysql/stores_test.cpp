// SPDX-License-Identifier: GPL-2.0-or-later
// The state file and the manifest, which several processes change at the same time.
#include <pwd.h>
#include <sys/wait.h>

#include <filesystem>

#include "agents/mysql/server/manifest.hpp"
#include "agents/mysql/store/state_file.hpp"
#include "tests/unit/agents/mysql/fake_cluster.hpp"

namespace systole::mysql {
namespace {

class Stores : public InTheCluster {
 protected:
  void SetUp() override {
    InTheCluster::SetUp();
    settings_.datadir = folder_;
    settings_.user = ::getpwuid(::geteuid())->pw_name;
  }
  StateFile state() const { return {agents::paths_from(env_), "db"}; }
  std::string manifest() const { return folder_ + "/systole_manifest"; }

  Settings settings_;
};

TEST_F(Stores, lose_no_change_of_concurrent_writers) {
  std::vector<pid_t> writers;
  for (int writer = 0; writer < 4; ++writer) {
    writers.push_back(::fork());
    if (writers.back() != 0) continue;
    for (int i = 0; i < 50; ++i)
      while (!state().change([](State& all) { all.last_known.sent_s += 1; })) continue;
    ::_exit(0);
  }
  for (const pid_t writer : writers) ::waitpid(writer, nullptr, 0);
  EXPECT_EQ(state().read().value().last_known.sent_s, 200);
}

TEST_F(Stores, give_up_on_a_writer_that_hangs) {
  Result<void> inner;
  ASSERT_TRUE(state().change([&](State& all) {
    inner = state().change([](State& other) { other.port_is_closed = true; });
    all.comparison = "kept";
  }));
  EXPECT_EQ(inner.error().code, Errc::timeout);
  EXPECT_EQ(state().read().value().comparison, "kept");
}

TEST_F(Stores, ignore_what_a_killed_writer_has_left) {
  ASSERT_TRUE(write_file(manifest() + ".new", std::string(1000, 'x')));
  ASSERT_TRUE(MustFollow(settings_).set());
  EXPECT_TRUE(MustFollow(settings_).is_set());
  ASSERT_TRUE(MustFollow(settings_).remove());
  EXPECT_FALSE(std::filesystem::exists(manifest()) || std::filesystem::exists(manifest() + ".new"));
}

TEST_F(Stores, take_an_invalid_state_for_an_empty_one) {
  const State all{.helper = {.state = SyncState::stalled, .complaint = "two\nlines"}, .members = {{"n2", {7, true}}}};
  EXPECT_EQ(parse_state(to_text(all)).helper, all.helper);
  EXPECT_EQ(parse_state(to_text(all)).members, all.members);
  EXPECT_TRUE(parse_state(R"({"version": 1, "port_is_closed": true, "new": 2})").port_is_closed);
  for (const char* const text :
       {"", "[]", R"({"version": 1, "last_known": 3})", R"({"version": 2, "port_is_closed": true})"})
    EXPECT_EQ(to_text(parse_state(text)), to_text(State{})) << text;
}

TEST_F(Stores, never_take_an_invalid_manifest_for_an_empty_one) {
  for (const char* const text : {"", "{}", R"({"version": 1, "marks": {"a": 1}})", R"({"version": 2, "marks": {}})",
                                 R"({"version": 1, "marks": {"a": "/etc/passwd\u0000"}})"}) {
    ASSERT_TRUE(write_file(manifest(), text));
    EXPECT_TRUE(MustFollow(settings_).may_be_set()) << text;
    EXPECT_FALSE(IncompleteMark(settings_).is_set()) << "that would have the database replaced";
    EXPECT_EQ(give_identity(settings_).error().code, Errc::corrupt);
    EXPECT_FALSE(MustFollow(settings_).remove());
    EXPECT_EQ(read_file(manifest()).value(), text);
  }
}

}  // namespace
}  // namespace systole::mysql
