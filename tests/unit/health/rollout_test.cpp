// SPDX-License-Identifier: GPL-2.0-or-later
// tests/sim/rollout runs whole rollouts.
#include "health/rollout.hpp"

#include <gtest/gtest.h>

#include "cib/xml/cib_xml.hpp"
#include "tests/golden/facts.hpp"

namespace systole::health {
namespace {

std::int64_t minutes_left(const char* window, int day_of_january_2027, int hour, int minute = 0) {
  constexpr std::int64_t thursday_before = 1'798'675'200;
  const auto opening = MaintenanceWindow::parse(window).value().at(
      thursday_before + ((day_of_january_2027 * 24 + hour) * 60 + minute) * 60);
  return opening ? opening->left_s / 60 : 0;
}

TEST(MaintenanceWindow, is_open_from_its_beginning_until_before_its_end) {
  EXPECT_EQ(minutes_left("Sun 03:00-05:00", 3, 2, 59), 0);
  EXPECT_EQ(minutes_left("Sun 03:00-05:00", 3, 3), 120);
  EXPECT_EQ(minutes_left("Sun 03:00-05:00", 10, 4, 59), 1);
  EXPECT_EQ(minutes_left("Sun 03:00-05:00", 3, 5), 0);
  EXPECT_EQ(minutes_left("Sun 03:00-05:00", 4, 4), 0);
  EXPECT_EQ(minutes_left("03:00-05:00", 4, 4), 60);
}

TEST(MaintenanceWindow, can_cross_midnight_and_the_end_of_the_week) {
  std::string days;
  for (int day = 4; day <= 10; ++day) days += minutes_left("sat-MON,Wed 23:00-01:00", day + 1, 0) == 60 ? 'x' : '.';
  EXPECT_EQ(days, "x.x..xx");
}

TEST(MaintenanceWindow, is_another_one_if_it_opens_at_another_time) {
  const auto opened = [](const char* text, std::int64_t now_s) {
    return MaintenanceWindow::parse(text)->at(now_s)->minute;
  };
  EXPECT_EQ(opened("01:00-05:00", 3600), opened("01:00-06:00", 9001));
  EXPECT_NE(opened("01:00-05:00", 9001), opened("02:00-05:00", 9001));
}

TEST(MaintenanceWindow, refuses_other_forms) {
  for (const char* const text :
       {"", "Sun", "Sun 03:00", "Sunday 03:00-05:00", "Sun 3-5", "Sun 03:00-03:00", "Sun 03:00-24:00",
        "Sun, 03:00-05:00", "Sun- 03:00-05:00", "Sun 03:00-05:00 UTC", "03:00-04:00-05:00"})
    EXPECT_FALSE(MaintenanceWindow::parse(text)) << text;
}

class StoredRollout : public testing::Test {
 protected:
  bool store(const Rollout& rollout) {
    const auto changed = cib::apply(document_, {}, {}, to_change(rollout), 0);
    if (changed) document_ = changed->document;
    return changed.has_value();
  }
  Rollout read() const { return rollout_in(cib::parse_configuration(document_).value()); }
  std::string document_ = cib::empty_document("shop");
};

TEST_F(StoredRollout, is_read_as_it_was_written) {
  Rollout rollout{0,
                  Rollout::Stage::working,
                  "a<b",
                  {"n1", "n2"},
                  1,
                  2,
                  3,
                  {.node = "n2"},
                  "boot",
                  {{RolloutStep::Kind::switchover, "n2", "db"}},
                  "'x' & \"y\"",
                  4,
                  5,
                  6};
  ASSERT_TRUE(store(rollout));
  rollout.serial = 1;
  EXPECT_EQ(read(), rollout);
  EXPECT_TRUE(cib::parse_configuration(document_)->unsupported.empty());
}

TEST_F(StoredRollout, only_the_first_of_two_writers_succeeds) {
  for (int round = 0; round < 12; ++round) {
    const Rollout seen = read();
    EXPECT_TRUE(store(seen));
    EXPECT_FALSE(store(seen));
  }
}

TEST_F(StoredRollout, ends_if_it_is_damaged) {
  for (const std::string text : {"working", "reboot/n1/", "4711"}) {
    ASSERT_TRUE(
        store({.serial = read().serial, .stage = Rollout::Stage::working, .until_s = 4711, .step = {.node = "n1"}}));
    document_.replace(document_.find(text), text.size(), "-9999999999999999999");
    EXPECT_EQ(read().stage, Rollout::Stage::ending) << text;
  }
}

class RolloutSteps : public testing::Test {
 protected:
  RolloutSteps() {
    for (const std::string name : {"n1", "n2", "mon"}) {
      now_.cluster.nodes.push_back({.name = name, .up = true, .witness = name == "mon", .links = {}});
      machines_[name].traits = wire::ipc::AskMachine::wants_reboot;
    }
    now_.databases["db"].record.primary = "n1";
    now_.cluster.mode = "witness";
    now_.cluster.quorate = true;
  }
  std::string steps() {
    for (std::string all;;) {
      const auto step = next_step(rollout_, now_, machines_);
      if (!step || !*step) return step ? all : all + step.error().what;
      const auto& [kind, node, database] = rollout_.done.emplace_back(**step);
      all += (database.empty() ? node : database) + " ";
      if (kind == RolloutStep::Kind::switchover) now_.databases[database].record.primary = node == "n1" ? "n2" : "n1";
    }
  }
  Situation now_{};
  Machines machines_;
  Rollout rollout_;
};

TEST_F(RolloutSteps, the_witness_is_first_and_the_primary_last) {
  rollout_.due_drill = 1;
  EXPECT_EQ(steps(), "mon n2 db n1 ");
}

TEST_F(RolloutSteps, all_primaries_leave_a_machine_before_its_reboot) {
  now_.databases["other"].record.primary = "n2";
  machines_["mon"].traits |= wire::ipc::AskMachine::is_left_out;
  EXPECT_EQ(steps(), "db n1 db other n2 ");
}

TEST_F(RolloutSteps, no_reboot_ends_the_quorum) {
  now_.databases.clear();
  now_.cluster.nodes.pop_back();
  now_.cluster.mode = "majority";
  EXPECT_TRUE(tests::has_facts(steps(), {"not possible", "quorum"}));
}

TEST_F(RolloutSteps, nothing_begins_if_the_last_step_is_impossible) {
  machines_["n1"].traits |= wire::ipc::AskMachine::would_not_return;
  EXPECT_TRUE(tests::has_facts(steps(), {"n1", "not enabled"}));
  now_.configuration.locations.emplace_back().id = "db-home";
  EXPECT_TRUE(tests::has_facts(steps(), {"--home none"}));
  EXPECT_TRUE(rollout_.done.empty());
}

TEST(MinorUpdates, exclude_another_series_and_a_broken_program) {
  const auto is_minor = [](std::optional<mysql::Version> installed) {
    mysql::DatabaseFacts facts;
    facts.reports["n1"].release = {.running = mysql::Version{10, 11, 6}, .replaced = true, .installed = installed};
    return !without_minor_updates(facts).reports["n1"].release.replaced;
  };
  EXPECT_TRUE(is_minor(mysql::Version{10, 11, 9}));
  EXPECT_FALSE(is_minor(mysql::Version{11, 4, 2}));
  EXPECT_FALSE(is_minor(std::nullopt));
}

}  // namespace
}  // namespace systole::health
