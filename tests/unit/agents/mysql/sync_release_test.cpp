// SPDX-License-Identifier: GPL-2.0-or-later
// Tests when the primary continues without its replica: only after no node can rely on that replica, and then at once.
#include "tests/unit/agents/mysql/sync_story.hpp"

namespace systole::mysql {
namespace {

using namespace test;

class ReleaseStory : public Story {};

TEST_F(ReleaseStory, writers_are_released_only_after_the_record_drops_the_replica) {
  begin("e=1 q=1 p=n1 s=n2");
  make_primary();
  server_ = {.alive = true, .answers = true, .writable = true, .source_on = true, .clients = 0, .longest_wait = 1100ms};
  cluster_.members = {"n1"};
  Effects out = look();
  while (find<WriteRecord>(out) == nullptr && now_ < Time{2h}) out = look();
  ASSERT_NE(find<WriteRecord>(out), nullptr);
  EXPECT_EQ(find<SetSource>(out), nullptr);
  EXPECT_FALSE(find<WriteRecord>(out)->own_first);
  EXPECT_EQ(coordinator_->state(), SyncState::stalled);
  const Effects done = written(*find<WriteRecord>(out));
  ASSERT_NE(find<SetSource>(done), nullptr);
  EXPECT_FALSE(find<SetSource>(done)->on);
  EXPECT_EQ(coordinator_->state(), SyncState::solo);
}

TEST_F(ReleaseStory, a_replica_stays_in_sync_only_while_more_arrives) {
  begin("e=1 q=1 p=n1 s=n2");
  replica_streams(1);
  make_primary();
  server_ = {.alive = true, .answers = true, .writable = true, .source_on = true, .clients = 1};
  for (int sample = 0; sample < 600; ++sample) {
    server_.longest_wait += 100ms;
    if (sample % 3 == 2) cluster_.reports["n2"].receiving += 1000;
    ASSERT_EQ(find<WriteRecord>(look()), nullptr);
    ASSERT_EQ(coordinator_->state(), SyncState::sync);
  }
  const Time last = now_;
  while (find<WriteRecord>(look()) == nullptr) ASSERT_LT(now_, last + 3s);
}

TEST_F(ReleaseStory, a_stopped_member_is_asked_to_leave_sync_during_stalls) {
  for (const auto kind : {Report::Kind::down, Report::Kind::replica}) {
    begin("e=1 q=1 p=n1 s=n2", Durability::crash_safe, false);
    cluster_.reports["n2"] = {.kind = kind, .epoch = 1, .sequence = 1};
    make_primary();
    server_ = {.alive = true, .answers = true, .writable = true, .source_on = true, .longest_wait = 1100ms};
    int questions = 0;
    for (int i = 0; i < 80; ++i) questions += find<AskStopped>(look()) != nullptr;
    EXPECT_EQ(questions, kind == Report::Kind::down ? 2 : 1) << "in 8 s";
  }
}

TEST_F(ReleaseStory, an_unknown_or_refused_write_releases_no_writers) {
  for (const Outcome outcome : {Outcome::unknown, Outcome::refused}) {
    begin("e=1 q=1 p=n1 s=n2");
    make_primary();
    server_ = {.alive = true, .answers = true, .writable = true, .source_on = true, .longest_wait = 1100ms};
    Effects out = look();
    for (int i = 0; i < 50 && find<WriteRecord>(out) == nullptr; ++i) out = look();
    ASSERT_NE(find<WriteRecord>(out), nullptr);
    const Effects after = notify(WriteEnded{.wanted = find<WriteRecord>(out)->wanted, .outcome = outcome});
    EXPECT_EQ(find<SetSource>(after), nullptr);
    EXPECT_EQ(coordinator_->state(), SyncState::stalled);
  }
}

/// A leader shows a change before other nodes have stored it, even after a restart. So a record that was only read may
/// still be lost.
TEST_F(ReleaseStory, a_release_that_was_only_read_must_be_rewritten_first) {
  begin("e=1 q=1 p=n1 s=n2");
  make_primary();
  server_ = {.alive = true, .answers = true, .writable = true, .source_on = true, .longest_wait = 1100ms};
  for (int i = 0; i < 50; ++i) {
    const Effects out = look();
    EXPECT_EQ(find<SetSource>(out), nullptr);
    const WriteRecord* const write = find<WriteRecord>(out);
    if (write == nullptr) continue;
    cluster_.shared = write->wanted;
    EXPECT_EQ(find<SetSource>(notify(WriteEnded{.wanted = write->wanted, .outcome = Outcome::unknown})), nullptr);
  }
  EXPECT_GT(cluster_.shared->sequence, 2U) << "what was read is written once more";
  Effects out;
  while (find<WriteRecord>(out) == nullptr) out = look();
  EXPECT_NE(find<SetSource>(written(*find<WriteRecord>(out))), nullptr);
}

TEST_F(ReleaseStory, without_evidence_writers_wait_and_an_error_is_logged) {
  begin("e=1 q=1 p=n1 s=n2", Durability::lossless, false);
  make_primary();
  server_ = {.alive = true, .answers = true, .writable = true, .source_on = true, .longest_wait = 1100ms};
  cluster_.members = {"n1"};
  bool said = false;
  for (int i = 0; i < 1000; ++i) {
    const Effects out = look();
    EXPECT_EQ(find<WriteRecord>(out), nullptr);
    EXPECT_EQ(find<SetSource>(out), nullptr);
    const Say* const say = find<Say>(out);
    said = said || (say != nullptr && say->level == Say::Level::error);
  }
  EXPECT_TRUE(said);
}

TEST_F(ReleaseStory, the_evidence_must_still_hold_once_the_release_is_written) {
  begin("e=1 q=1 p=n1 s=n2", Durability::lossless, false);
  make_primary();
  server_.source_on = true;
  cluster_.members = {"n1"};
  cluster_.fenced = {"n2"};
  server_.longest_wait = 2s;
  Effects out;
  for (int i = 0; i < 50 && find<WriteRecord>(out) == nullptr; ++i) out = look();
  ASSERT_NE(find<WriteRecord>(out), nullptr);
  const WriteRecord release = *find<WriteRecord>(out);
  // The write took long. Meanwhile n2 was back, and is gone again with an unknown record.
  cluster_.fenced.clear();
  now_ += 5s;
  EXPECT_EQ(find<SetSource>(written(release)), nullptr);
  for (int i = 0; i < 50; ++i) {
    const Effects waiting = look();
    EXPECT_EQ(find<SetSource>(waiting), nullptr);
    EXPECT_EQ(find<KeepOwn>(waiting), nullptr) << "a helper that restarts would not ask";
  }
  cluster_.fenced = {"n2"};
  Effects done;
  for (int i = 0; i < 3 && find<SetSource>(done) == nullptr; ++i) done = look();
  ASSERT_NE(find<SetSource>(done), nullptr);
  EXPECT_LT(index_of<KeepOwn>(done), index_of<SetSource>(done));
}

TEST_F(ReleaseStory, a_cleanly_stopped_replica_does_not_block_writers) {
  begin("e=1 q=1 p=n1 s=n2", Durability::lossless, false);
  make_primary();
  server_.source_on = true;
  // The replica gives up its place and reports this. Then its node leaves, so that no other evidence is possible.
  cluster_.shared = parse_record("e=1 q=2 p=n1 s=-");
  cluster_.reports["n2"] = {.kind = Report::Kind::down, .epoch = 1, .sequence = 2};
  Effects out;
  for (int i = 0; i < 20 && find<SetSource>(out) == nullptr; ++i) {
    out = look();
    if (const WriteRecord* const write = find<WriteRecord>(out)) out = written(*write);
    if (coordinator_->record().sequence >= 2) cluster_.members = {"n1"};
  }
  ASSERT_NE(find<SetSource>(out), nullptr);
  EXPECT_FALSE(find<SetSource>(out)->on);
}

TEST_F(ReleaseStory, a_replica_may_announce_late_that_it_left_sync) {
  begin("e=1 q=1 p=n1 s=n2", Durability::lossless, false);
  make_primary();
  server_.source_on = true;
  cluster_.shared = parse_record("e=1 q=2 p=n1 s=-");
  for (int i = 0; i < 20; ++i) {
    const Effects out = look();
    const WriteRecord* const write = find<WriteRecord>(out);
    EXPECT_EQ(find<SetSource>(write != nullptr ? written(*write) : out), nullptr);
  }
  EXPECT_EQ(cluster_.shared->sequence, 3U) << "the primary has written once more what it had only read";
  cluster_.reports["n2"] = {.kind = Report::Kind::down, .epoch = 1, .sequence = 2};
  Effects out;
  for (int i = 0; i < 20 && find<SetSource>(out) == nullptr; ++i) out = look();
  EXPECT_NE(find<SetSource>(out), nullptr);
}

TEST_F(ReleaseStory, a_restarted_helper_needs_evidence_for_an_existing_release) {
  begin("e=1 q=1 p=n1 s=n2", Durability::lossless, false);
  cluster_.shared = parse_record("e=1 q=2 p=n1 s=-");
  cluster_.members = {"n1"};
  server_ = {.alive = true, .answers = true, .writable = true, .source_on = true};
  for (int i = 0; i < 50; ++i) {
    const Effects out = look();
    const WriteRecord* const write = find<WriteRecord>(out);  // a record that was only read is written again
    EXPECT_EQ(find<SetSource>(write != nullptr ? written(*write) : out), nullptr);
  }
  cluster_.members = {"n1", "n2"};
  cluster_.reports["n2"] = {.kind = Report::Kind::replica, .streams = true, .epoch = 1, .sequence = 3};
  Effects done;
  for (int i = 0; i < 3 && find<SetSource>(done) == nullptr; ++i) done = look();
  ASSERT_NE(find<SetSource>(done), nullptr) << "n2 itself goes by the record that does not name it";
  EXPECT_FALSE(find<SetSource>(done)->on);
}

TEST_F(Story, silence_releases_writers_only_while_the_cluster_is_unguarded) {
  begin("e=1 q=1 p=n1 s=n2", Durability::lossless, false);
  coordinator_.emplace(SyncRules{.self = "n1", .durability = std::nullopt, .instances = 2}, own_, now_);
  cluster_.unguarded = true;
  make_primary();
  EXPECT_EQ(coordinator_->promotion_facts().durability, Durability::crash_safe);
  cluster_.unguarded = false;
  cluster_.members = {"n1"};
  server_.source_on = true;
  server_.longest_wait = 5s;
  for (int i = 0; i < 50; ++i) EXPECT_EQ(find<WriteRecord>(look()), nullptr);
  cluster_.unguarded = true;
  const Effects out = look(1s);
  EXPECT_NE(find<WriteRecord>(out), nullptr);
  ASSERT_NE(find<Publish>(out), nullptr);
  const auto& published = std::get<Publish>(out.back()).report;
  EXPECT_EQ(parse_report(to_string(published)).value().durability, Durability::crash_safe);
}

}  // namespace
}  // namespace systole::mysql
