// SPDX-License-Identifier: GPL-2.0-or-later
// Tests the store on a simulated disk that fails, or loses power, at each step of an operation; what was not synced is
// lost or survives. In every case the store loads the old or the new document, and the new one if save() succeeded.
#include "cib/store/store.hpp"

#include <gtest/gtest.h>

#include <functional>

#include "cib/store/codec.hpp"
#include "tests/fakes/fake_disk.hpp"
#include "tests/golden/facts.hpp"

namespace systole::cib {
namespace {

using tests::has_facts;

using fakes::FakeDisk;
using fakes::PowerCut;

Stamped document(std::uint64_t index) {
  return {{{1, NodeId{1}}, index}, "<cib epoch=\"" + std::to_string(index) + "\"/>\n", {{{0, NodeId{2}}, index - 1}}};
}

Stamped loaded_from(FakeDisk& disk) {
  const auto loaded = Store(disk).load("when");
  EXPECT_TRUE(loaded) << loaded.error().what;
  EXPECT_TRUE(loaded && loaded->newest) << "no document at all";
  EXPECT_TRUE(loaded && !loaded->may_have_forgotten);
  return loaded && loaded->newest ? *loaded->newest : Stamped{};
}

TEST(Store, starts_empty_and_reports_no_loss) {
  FakeDisk disk;
  Store store(disk);
  const auto loaded = store.load("when");
  ASSERT_TRUE(loaded);
  EXPECT_FALSE(loaded->newest);
  EXPECT_FALSE(loaded->may_have_forgotten);
  EXPECT_TRUE(loaded->notes.empty());
  EXPECT_EQ(*store.load_vote(), Vote{});
}

TEST(Store, keeps_the_newest_document_and_a_bounded_history) {
  FakeDisk disk;
  Store store(disk, 3);
  for (std::uint64_t i = 1; i <= 10; ++i) ASSERT_TRUE(store.save(document(i)));
  EXPECT_EQ(loaded_from(disk), document(10));
  EXPECT_EQ(*disk.list(), (std::vector<std::string>{"cib-7.xml", "cib-8.xml", "cib-9.xml", "cib.xml"}));
}

/// The leader tests each node's disk by saving the same document again.
TEST(Store, saving_the_same_document_again_leaves_the_history_unchanged) {
  FakeDisk disk;
  Store store(disk, 3);
  for (std::uint64_t i = 1; i <= 4; ++i) ASSERT_TRUE(store.save(document(i)));
  const auto before = *disk.list();
  for (int times = 0; times < 5; ++times) ASSERT_TRUE(store.save(document(4)));
  EXPECT_EQ(*disk.list(), before);
}

TEST(Store, deletes_the_oldest_documents_when_the_disk_is_full) {
  FakeDisk disk;
  Store store(disk);
  for (std::uint64_t i = 1; i <= 5; ++i) ASSERT_TRUE(store.save(document(i)));
  disk.files_max = 5;
  ASSERT_TRUE(store.save_vote({7, NodeId{1}}));
  EXPECT_FALSE(disk.has("cib-1.xml"));
  ASSERT_TRUE(store.save(document(6)));
  EXPECT_FALSE(disk.has("cib-2.xml"));
  EXPECT_TRUE(disk.has("cib-3.xml"));
  EXPECT_EQ(loaded_from(disk), document(6));
  disk.files_max = 0;
  EXPECT_FALSE(store.save(document(7)));
  EXPECT_EQ(loaded_from(disk), document(6));
  EXPECT_TRUE(disk.has("cib-6.xml")) << "deleting it would make no room";
}

TEST(Store, that_was_not_loaded_before_still_keeps_the_previous_document) {
  FakeDisk disk;
  ASSERT_TRUE(Store(disk).save(document(1)));
  ASSERT_TRUE(Store(disk).save(document(2)));
  EXPECT_TRUE(disk.has("cib-1.xml"));
}

/// Calls save() once for each of its steps, with a fault at that step, and returns the number of steps.
template <class Arrange>
std::uint64_t for_each_step(const Arrange& arrange, const std::function<void(FakeDisk&, Store&, bool saved)>& check) {
  for (std::uint64_t step = 0;; ++step) {
    FakeDisk disk;
    Store store(disk);
    EXPECT_TRUE(store.save(document(1)));
    EXPECT_TRUE(store.save(document(2)));
    disk.forget_faults();
    arrange(disk, step);
    bool saved = false;
    try {
      saved = static_cast<bool>(store.save(document(3)));
    } catch (const PowerCut&) {
    }
    const bool reached = disk.steps() > step;
    check(disk, store, saved);
    if (!reached) return step;
  }
}

TEST(Store, any_power_cut_leaves_the_old_or_the_new_document) {
  for (const bool lucky : {false, true}) {
    bool saw_old = false, saw_new = false;
    const auto steps = for_each_step([](FakeDisk& disk, std::uint64_t step) { disk.cut_at = step; },
                                     [&](FakeDisk& disk, Store&, bool saved) {
                                       disk.restart(lucky);
                                       const Stamped found = loaded_from(disk);
                                       EXPECT_TRUE(found == document(2) || found == document(3));
                                       if (saved) {
                                         EXPECT_EQ(found, document(3)) << "an acknowledged write is lost";
                                       }
                                       (found == document(2) ? saw_old : saw_new) = true;
                                     });
    EXPECT_GE(steps, 7U);
    EXPECT_TRUE(saw_old && saw_new);
  }
}

TEST(Store, recovers_from_a_failure_at_any_step_of_saving) {
  const auto steps = for_each_step([](FakeDisk& disk, std::uint64_t step) { disk.fail_at = step; },
                                   [&](FakeDisk& disk, Store& store, bool saved) {
                                     const Stamped found = loaded_from(disk);
                                     EXPECT_TRUE(found == document(2) || found == document(3));
                                     if (saved) {
                                       EXPECT_EQ(found, document(3));
                                     }
                                     disk.forget_faults();
                                     ASSERT_TRUE(store.save(document(4)));
                                     EXPECT_EQ(loaded_from(disk), document(4));
                                   });
  EXPECT_GE(steps, 7U);
}

TEST(Store, a_power_cut_after_a_failure_still_leaves_a_document) {
  for (const bool lucky : {false, true}) {
    for_each_step([](FakeDisk& disk, std::uint64_t step) { disk.fail_at = step; },
                  [&](FakeDisk& disk, Store&, bool saved) {
                    disk.restart(lucky);
                    const Stamped found = loaded_from(disk);
                    EXPECT_TRUE(found == document(2) || found == document(3));
                    if (saved) {
                      EXPECT_EQ(found, document(3));
                    }
                  });
  }
}

TEST(Store, reports_a_full_disk_and_keeps_the_old_document) {
  FakeDisk disk;
  Store store(disk);
  ASSERT_TRUE(store.save(document(1)));
  disk.full = true;
  const auto saved = store.save(document(2));
  ASSERT_FALSE(saved);
  EXPECT_NE(saved.error().what.find("No space left on device"), std::string::npos);
  EXPECT_EQ(loaded_from(disk), document(1));
  disk.full = false;
  EXPECT_TRUE(store.save(document(2)));
}

TEST(Store, an_unreadable_disk_is_an_error_not_an_empty_store) {
  FakeDisk disk;
  ASSERT_TRUE(Store(disk).save(document(1)));
  disk.unreadable = true;
  Store store(disk);
  EXPECT_FALSE(store.load("when"));
  EXPECT_FALSE(store.load_vote());
}

TEST(Store, sets_damaged_documents_aside_and_loads_the_newest_intact_one) {
  FakeDisk disk;
  Store store(disk);
  for (std::uint64_t i = 1; i <= 4; ++i) ASSERT_TRUE(store.save(document(i)));
  disk.damage("cib.xml", 3);
  disk.cut_short("cib-3.xml", 10);
  Store again(disk);
  const auto loaded = again.load("20260102-030405");
  ASSERT_TRUE(loaded);
  EXPECT_EQ(loaded->newest, document(2));
  EXPECT_TRUE(loaded->may_have_forgotten);
  EXPECT_TRUE(disk.has("cib-damaged-20260102-030405.xml"));
  ASSERT_EQ(loaded->notes.size(), 3U);
  EXPECT_TRUE(has_facts(loaded->notes[0], {"cib.xml", "digest", "cib-damaged-20260102-030405.xml"}));
  EXPECT_TRUE(has_facts(loaded->notes[2], {"cib-2.xml"}));
  ASSERT_TRUE(again.save(document(5)));
  EXPECT_EQ(loaded_from(disk), document(5));
}

TEST(Store, a_power_cut_while_damage_is_put_aside_loses_nothing) {
  for (std::uint64_t step = 0; step < 3; ++step) {
    for (const bool lucky : {false, true}) {
      FakeDisk disk;
      Store store(disk);
      for (std::uint64_t i = 1; i <= 3; ++i) ASSERT_TRUE(store.save(document(i)));
      disk.damage("cib.xml", 3);
      disk.forget_faults();
      disk.cut_at = step;
      try {
        (void)Store(disk).load("a");
      } catch (const PowerCut&) {
      }
      disk.restart(lucky);
      const auto loaded = Store(disk).load("b");
      ASSERT_TRUE(loaded);
      EXPECT_EQ(loaded->newest, document(2));
      EXPECT_TRUE(loaded->may_have_forgotten);
    }
  }
}

TEST(Store, without_an_intact_document_reports_a_possible_loss) {
  FakeDisk disk;
  ASSERT_TRUE(Store(disk).save(document(1)));
  disk.damage("cib.xml", 0);
  const auto loaded = Store(disk).load("when");
  ASSERT_TRUE(loaded);
  EXPECT_FALSE(loaded->newest);
  EXPECT_TRUE(loaded->may_have_forgotten);
}

TEST(Store, reports_a_possible_loss_until_the_next_save) {
  for (const std::uint64_t earlier : {0U, 1U}) {
    FakeDisk disk;
    Store store(disk);
    for (std::uint64_t i = 0; i <= earlier; ++i) ASSERT_TRUE(store.save(document(i + 1)));
    disk.damage("cib.xml", 0);
    for (const char* when : {"a", "b", "c"}) {
      const auto loaded = Store(disk).load(when);
      ASSERT_TRUE(loaded);
      EXPECT_TRUE(loaded->may_have_forgotten) << when;
    }
    ASSERT_TRUE(Store(disk).save(document(9)));
    EXPECT_EQ(loaded_from(disk), document(9));
  }
}

TEST(Store, loads_an_earlier_document_if_the_newest_file_is_missing) {
  FakeDisk disk;
  Store store(disk);
  ASSERT_TRUE(store.save(document(1)));
  ASSERT_TRUE(store.save(document(2)));
  ASSERT_TRUE(disk.remove("cib.xml"));
  const auto loaded = Store(disk).load("when");
  ASSERT_TRUE(loaded);
  EXPECT_EQ(loaded->newest, document(1));
  EXPECT_TRUE(loaded->may_have_forgotten);
}

TEST(Store, never_forgets_a_vote_that_it_said_it_kept) {
  for (const bool lucky : {false, true}) {
    for (std::uint64_t step = 0; step < 8; ++step) {
      FakeDisk disk;
      Store store(disk);
      ASSERT_TRUE(store.save_vote({1, NodeId{1}}));
      disk.forget_faults();
      disk.cut_at = step;
      bool kept = false;
      try {
        kept = static_cast<bool>(store.save_vote({2, NodeId{3}}));
      } catch (const PowerCut&) {
      }
      disk.restart(lucky);
      const auto vote = Store(disk).load_vote();
      ASSERT_TRUE(vote);
      if (kept) {
        EXPECT_EQ(*vote, (Vote{2, NodeId{3}}));
      }
      EXPECT_TRUE(*vote == (Vote{2, NodeId{3}}) || *vote == (Vote{1, NodeId{1}}));
    }
  }
}

TEST(Store, a_damaged_vote_is_an_error) {
  FakeDisk disk;
  ASSERT_TRUE(Store(disk).save_vote({5, NodeId{2}}));
  disk.damage("term", 6);
  const auto vote = Store(disk).load_vote();
  ASSERT_FALSE(vote);
  EXPECT_EQ(vote.error().code, Errc::corrupt);
}

TEST(Store, keeps_an_overruled_configuration_under_a_name_of_its_own) {
  FakeDisk disk;
  Store store(disk);
  const auto name = store.keep_lost(document(9), "20260102-030405");
  ASSERT_TRUE(name);
  EXPECT_EQ(*name, "cib-lost-20260102-030405.xml");
  EXPECT_EQ(*decode(*disk.read(*name)), document(9));
  EXPECT_EQ(store.lost(), std::vector<std::string>{*name});
  ASSERT_TRUE(disk.remove(*name));
  EXPECT_TRUE(store.lost().empty());
}

}  // namespace
}  // namespace systole::cib
