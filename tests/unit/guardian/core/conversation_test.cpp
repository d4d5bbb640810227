// SPDX-License-Identifier: GPL-2.0-or-later
// Tests what crmd sends to its guardian, and when.
#include "guardian/core/protocol.hpp"

#include <gtest/gtest.h>

#include "tests/unit/guardian/core/active_resources.hpp"

namespace systole::guardian {
namespace {

template <class M>
const M* only(const std::vector<FromCrmd>& messages) {
  return messages.size() == 1 ? std::get_if<M>(&messages.front()) : nullptr;
}

TEST(Conversation, begins_with_hello) {
  EXPECT_NE(only<Hello>(Conversation().connected()), nullptr);
}

TEST(Conversation, active_resources_are_sent_once_a_guardian_connects) {
  Conversation talk;
  EXPECT_TRUE(talk.guard({vip}).empty());
  EXPECT_FALSE(talk.all_accepted());
  EXPECT_TRUE(talk.meet({}));
  const auto said = talk.follow_up({});
  ASSERT_NE(only<GuardList>(said), nullptr);
  EXPECT_EQ(only<GuardList>(said)->active, std::vector{vip});
}

TEST(Conversation, the_first_list_includes_an_earlier_crmds_resources) {
  Conversation talk;
  talk.guard({vip});
  State state;
  state.active = {db};
  talk.meet(state);
  const auto said = talk.follow_up(state);
  ASSERT_NE(only<GuardList>(said), nullptr);
  EXPECT_EQ(only<GuardList>(said)->active, (std::vector{vip, db}));
}

TEST(Conversation, agents_wait_until_the_newest_list_is_accepted) {
  Conversation talk;
  EXPECT_FALSE(talk.all_accepted()) << "the guardian has not yet reported what an earlier crmd left";
  talk.meet({});
  EXPECT_TRUE(talk.all_accepted());
  talk.guard({vip});
  talk.guard({vip, db});
  talk.accepted({1});
  EXPECT_FALSE(talk.all_accepted());
  talk.accepted({2});
  EXPECT_TRUE(talk.all_accepted());
}

TEST(Conversation, a_replacement_guardian_gets_the_current_list) {
  Conversation talk;
  talk.meet({});
  talk.guard({vip});
  talk.lost();
  EXPECT_TRUE(talk.guard({vip, db}).empty());
  EXPECT_FALSE(talk.meet({}));
  const auto said = talk.follow_up({});
  ASSERT_NE(only<GuardList>(said), nullptr);
  EXPECT_EQ(only<GuardList>(said)->number, 2u);
}

TEST(Conversation, a_teardown_is_acknowledged_before_a_new_list_is_sent) {
  Conversation talk;
  talk.guard({vip});
  State state;
  state.teardown = TeardownReport{Time{1s}, true, "all is gone"};
  talk.meet(state);
  const auto said = talk.follow_up(state);
  ASSERT_EQ(said.size(), 2u);
  EXPECT_TRUE(std::holds_alternative<HeardNews>(said[0]));
  EXPECT_TRUE(std::holds_alternative<GuardList>(said[1]));
}

TEST(Conversation, a_list_sent_during_the_handshake_is_not_repeated) {
  Conversation talk;
  talk.meet({});
  talk.guard({vip});
  EXPECT_TRUE(talk.follow_up({}).empty());
}

}  // namespace
}  // namespace systole::guardian
