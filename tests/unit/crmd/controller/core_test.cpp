// SPDX-License-Identifier: GPL-2.0-or-later
// Tests the complete core in a cluster of one node, as its shell sees it, where the simulator does not check it.
#include "crmd/controller/core.hpp"

#include <gtest/gtest.h>

#include <deque>

#include "common/base/exit_codes.hpp"
#include "common/base/limits.hpp"

namespace systole::controller {
namespace {

/// A core with a disk that always works. It does not parse its documents, and each change of them fails with
/// `refusal_`.
class OneNode : public testing::Test {
 protected:
  static Config config() {
    Config made;
    made.membership.cluster = "shop";
    made.membership.self = NodeId{1};
    made.membership.nodes = {{NodeId{1}, "n1", 1}};
    return made;
  }

  DocumentRules rules() {
    DocumentRules made;
    made.parse = [](const std::string&) -> Result<cib::Configuration> {
      cib::Configuration configuration;
      configuration.nodes.push_back({"1", NodeName{"n1"}, "", {}});
      return configuration;
    };
    made.apply = [this](const std::string&, const cib::Header&, const cib::Status&, const cib::Change&,
                        std::int64_t) -> Result<cib::ChangeResult> { return refusal_; };
    return made;
  }

  void feed(const Event& event) {
    std::deque<Event> inbox{event};
    for (; !inbox.empty(); inbox.pop_front())
      for (Effect& effect : core_.step(now_, inbox.front())) {
        if (const auto* vote = std::get_if<membership::StoreVote>(&effect))
          inbox.emplace_back(membership::VoteStored{vote->vote});
        if (const auto* store = std::get_if<StoreDocument>(&effect))
          inbox.emplace_back(DocumentStored{store->document.stamp});
        if (auto* decision = std::get_if<KeepDecision>(&effect)) decisions_.push_back(std::move(*decision));
        if (auto* reply = std::get_if<Reply>(&effect)) replies_.push_back(std::move(*reply));
      }
  }

  void pass(Duration time) {
    for (const Time end = now_.at + time; now_.at < end; now_.at += 50ms) feed(membership::Tick{});
  }

  Now now_;
  Error refusal_;
  std::vector<Reply> replies_;
  std::vector<KeepDecision> decisions_;
  Core core_{config(), 7, {}, {}, "<cib/>", rules(), Dice(1), now_};
};

TEST_F(OneNode, saves_decisions_but_not_rechecks_that_find_nothing) {
  pass(15s);
  ASSERT_FALSE(decisions_.empty());
  const KeepDecision& last = decisions_.back();
  EXPECT_EQ(last.document, core_.sync().head().document);
  EXPECT_EQ(last.status, core_.status());
  EXPECT_TRUE(last.header.have_quorum);
  EXPECT_EQ(last.header.dc_uuid, "1");
  EXPECT_EQ(last.header.decided_at_s, now_.epoch_s());
  EXPECT_EQ(last.transition, 0U) << "there is nothing to do";
  const std::size_t before = decisions_.size();
  pass(20min);
  EXPECT_EQ(decisions_.size(), before) << "the cluster was looked at again and nothing was found";
}

/// Otherwise, such a request, or the reply that quotes it, would be too long for a message between nodes.
TEST_F(OneNode, requests_of_excessive_length_are_refused) {
  pass(15s);
  const std::string name(limits::other_request_bytes_max, 'x'), document(limits::change_bytes_max, 'x');
  wire::ipc::ChangeCib change;
  change.request.xml = document;
  for (const wire::ipc::Request& request : std::initializer_list<wire::ipc::Request>{
           wire::ipc::Why{name}, wire::ipc::Cleanup{name, ""}, wire::ipc::QueryAttribute{name, ""}, change}) {
    replies_.clear();
    feed(ClientRequest{1, request, "root"});
    ASSERT_EQ(replies_.size(), 1U);
    EXPECT_EQ(replies_.front().reply.exit_code, exit_code::data);
    EXPECT_LT(replies_.front().reply.text.size(), 200U);
  }
}

TEST_F(OneNode, what_the_leader_refuses_has_the_exit_code_of_cibadmin) {
  pass(15s);
  ASSERT_TRUE(core_.sync().ready());
  const std::pair<Errc, int> cases[] = {{Errc::refused, 1},  // a patch that cannot be applied
                                        {Errc::invalid, 65},    {Errc::too_big, 65},      {Errc::schema, 78},
                                        {Errc::not_found, 105}, {Errc::old_version, 103}, {Errc::exists, 108}};
  for (const auto& [kind, code] : cases) {
    refusal_ = {kind, "words"};
    replies_.clear();
    feed(ClientRequest{1, wire::ipc::ChangeCib{}, "root"});
    ASSERT_EQ(replies_.size(), 1U);
    EXPECT_EQ(replies_.front().reply.exit_code, code);
    EXPECT_EQ(replies_.front().reply.text, "words");
  }
}

}  // namespace
}  // namespace systole::controller
