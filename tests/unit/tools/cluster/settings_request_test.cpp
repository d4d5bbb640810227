// SPDX-License-Identifier: GPL-2.0-or-later
// Runs the shipped steps of a SettingsRequest against simulated members. The process is cut off before and after each
// call of its port, while members lose power, refuse edits and abort their re-execs. Every moment must be safe, and in
// the end all members must have the new settings, or all the old ones.
#include "tools/cluster/settings_request.hpp"

#include <fmt/format.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <set>
#include <tuple>

#include "common/base/dice.hpp"
#include "common/config/timing.hpp"

namespace systole::tools {
namespace {

const config::Key old_key{1}, new_key{2};
const std::string old_conf = R"(totem {
cluster_name: shop
deadtime: 3000
}
nodelist {
node {
nodeid: 1
name: n1
ring0_addr: 192.0.2.1
}
}
quorum {
mode: majority
}
)";

struct MemberSettings {
  std::string conf;
  std::vector<config::Key> keys;
  config::Timing timing = config::timing_of(config::parse_cluster_conf(conf, "").value(), true).value();

  /// The results are kept, because parsing would take nearly all of the test's time.
  const MemberSettings& with(const wire::ipc::EditSettings& edit) const {
    static std::map<std::tuple<std::string, config::Words, std::string, std::vector<config::Key>>, MemberSettings>
        known;
    if (const auto found = known.find({conf, edit.words, edit.keys, keys}); found != known.end()) return found->second;
    const MemberSettings edited{config::with_words(conf, edit.words, "").value(),
                                edit.keys.empty() ? keys : config::parse_keys(edit.keys, "").value()};
    return known.try_emplace({conf, edit.words, edit.keys, keys}, edited).first->second;
  }
  bool operator==(const MemberSettings& other) const { return conf == other.conf && keys == other.keys; }
};

struct SimulatedMember {
  wire::ipc::NodeInfo info;
  MemberSettings files, running = files;
  int starts_in = 0, votes_in = 0;  // in calls of the port
  bool is_off = false;

  bool is_ready() const { return starts_in == 0 && votes_in == 0; }
  config::Key key_towards(const SimulatedMember& other, const config::Key& key) const {
    return other.info.witness && !info.witness ? config::witness_key(key) : key;
  }
};

class SimulatedMembers final : public SettingsPort {
 public:
  SimulatedMembers(const SettingsRequest& request, std::uint64_t seed) : stored_(wire::encode(request)), dice_(seed) {
    for (const std::string name : {"n1", "witness", "n2"}) {
      const bool witness = name == "witness";
      members.push_back(
          {{0, name, true, true, witness, {}}, {old_conf, {witness ? config::witness_key(old_key) : old_key}}});
    }
  }

  /// Does what crmd does: it starts a process for as long as the request is stored.
  void run() {
    for (int processes = 0; !stored_.empty(); ++processes) {
      ASSERT_LT(processes, 500) << "the request never ends";
      try {
        static_cast<void>(carry_out(wire::decode<SettingsRequest>(stored_).value(), *this));
      } catch (const Killed&) {
        ++kills;
      }
    }
  }

  void expect_all_at(const SettingsStage& stage) const {
    for (const SimulatedMember& member : members) {
      EXPECT_TRUE(member.files == member.files.with(stage.edit_for(member.info))) << member.info.name;
      EXPECT_TRUE(member.running == member.files) << member.info.name;
    }
    EXPECT_EQ(proof_, members.front().running.keys.front());
  }

  Result<std::vector<MemberSample>> sample(const SettingsStage& stage) override {
    pass_time();
    std::vector<MemberSample> all;
    for (const SimulatedMember& member : members) {
      if (member.is_off) return Error{Errc::timeout, "offline"};
      const MemberSettings& wanted = member.files.with(stage.edit_for(member.info));
      all.push_back({member.info, wanted == member.files && wanted == member.running, member.is_ready()});
    }
    return all;
  }

  Result<void> send(const wire::ipc::EditSettings& edit) override {
    EXPECT_TRUE(std::ranges::all_of(members, &SimulatedMember::is_ready)) << "the cluster could not bear a fault";
    if (++edits == refused_edit || (keeps_refusing && edits > refused_edit) || has_fault())
      return Error{Errc::refused, "its disk is full"};
    return perform([&] {
      auto& member = *std::ranges::find_if(members, [&](const auto& each) { return each.info.name == edit.member; });
      if (member.is_off) return;
      member.files = member.files.with(edit);
      if (member.files.conf == member.running.conf)
        member.running = member.files;
      else if (edit.member != never_restarts && !has_fault())
        member.starts_in = 3;
    });
  }

  Result<void> renew_proof() override {
    return perform([&] { proof_ = members.front().running.keys.front(); });
  }

  Result<void> renew_password(const std::string&) override {
    if (!has_primary) return Error{Errc::refused, "no primary"};
    return perform([&] { password = members.front().files.keys.front(); });
  }

  Result<void> change_cib(const std::vector<CibSetting>&) override {
    return perform([&] { is_cib_changed = true; });
  }

  Result<void> store(const std::optional<SettingsRequest>& request) override {
    return perform([&] { stored_ = request ? wire::encode(*request) : ""; });
  }

  void warn(const std::string& text) override { warning = text; }
  Duration pause() override { return has_fault() ? 1h : 0h; }

  std::vector<SimulatedMember> members;
  config::Key password = old_key;  // the key that it is derived from
  std::string warning, never_restarts;
  int cut_at = 0, refused_edit = 0, faults_left = 0, kills = 0, edits = 0;
  bool has_primary = true, keeps_refusing = false, is_cib_changed = false;

 private:
  struct Killed {};

  bool has_fault() { return dice_.chance(1, 25) && faults_left-- > 0; }

  /// A call that fails may have had its effect.
  Result<void> perform(const auto& effect) {
    pass_time();
    if (has_fault()) return Error{Errc::not_connected, "the call was lost"};
    effect();
    for (const SimulatedMember& one : members)
      for (const SimulatedMember& other : members) expect_safe(one, other);
    pass_time();
    return has_fault() ? Error{Errc::timeout, "the answer was lost"} : Result<void>();
  }

  void pass_time() {
    for (SimulatedMember& member : members) {
      member.votes_in = std::max(member.votes_in - 1, 0);
      if (member.starts_in > 0 && --member.starts_in == 0) member = {member.info, member.files, member.files, 0, 2};
    }
    if (has_fault()) {
      SimulatedMember& member = members[dice_.below(members.size())];
      member.is_off = true;
      member.starts_in = static_cast<int>(dice_.between(1, 8));
    }
    if (--cut_at == 0 || has_fault()) throw Killed{};
  }

  /// A member's files count, too, because it may restart at any time.
  void expect_safe(const SimulatedMember& one, const SimulatedMember& other) const {
    for (const MemberSettings* const mine : {&one.files, &one.running}) {
      const auto has_key = [&](const config::Key& key) { return std::ranges::count(mine->keys, key) > 0; };
      EXPECT_TRUE(one.info.witness ? !has_key(old_key) && !has_key(new_key) : has_key(proof_));
      for (const MemberSettings* const theirs : {&other.files, &other.running}) {
        EXPECT_LT(mine->timing.lease, theirs->timing.lost_after);
        const config::Key sent = one.key_towards(other, mine->keys.front());
        EXPECT_TRUE(
            std::ranges::any_of(theirs->keys, [&](const auto& key) { return other.key_towards(one, key) == sent; }));
      }
    }
  }

  std::string stored_;
  config::Key proof_ = old_key;  // of the configuration that the witness has
  Dice dice_;
};

std::vector<SettingsRequest> sample_requests() {
  std::vector<SettingsRequest> all{request_for_key({old_key}, new_key)};
  all.front().databases = {"db"};
  for (const config::Words& words : std::vector<config::Words>{{{"deadtime", "9000"}},
                                                               {{"deadtime", "1000"}, {"initdead", "40000"}},
                                                               {{"lease", "6000"}},
                                                               {{"initdead", "40000"}}})
    all.push_back(request_for_words(old_conf, words).value());
  all.back().in_cib = {{"maintenance-mode", "", "true"}};
  return all;
}

/// Returns whether the request was finished, and not withdrawn.
bool run_to_the_end(SimulatedMembers& cluster, const SettingsRequest& request) {
  cluster.run();
  const bool is_finished = cluster.warning.empty();
  cluster.expect_all_at(is_finished ? request.stages.back() : request.stages.front());
  EXPECT_EQ(std::vector{cluster.password}, cluster.members.front().files.keys);
  EXPECT_EQ(cluster.is_cib_changed, is_finished && !request.in_cib.empty());
  if (!is_finished) {
    EXPECT_EQ(config::words_in(cluster.members.front().files.conf, "").value(), config::words_in(old_conf, "").value());
    EXPECT_EQ(cluster.password, old_key);
  }
  return is_finished;
}

TEST(SettingsRequest, has_only_valid_stages_if_initdead_is_set) {
  const std::string conf = config::with_words(old_conf, {{"initdead", "3000"}}, "").value();
  for (const config::Words& words :
       std::vector<config::Words>{{{"deadtime", "20000"}, {"initdead", "30000"}}, {{"deadtime", "1000"}}})
    for (const SettingsStage& stage : request_for_words(conf, words).value().stages) {
      const auto text = config::with_words(conf, stage.words, "");
      const auto parsed = text ? config::parse_cluster_conf(*text, "") : text.error();
      EXPECT_TRUE(parsed) << parsed.error().what;
    }
}

TEST(SettingsRequest, ends_wherever_it_is_cut_off_or_refused) {
  for (const SettingsRequest& request : sample_requests())
    for (int refused = 0; refused <= 3 * (std::ssize(request.stages) - 1); ++refused)
      for (int cut = 1; !HasFailure(); ++cut) {
        SCOPED_TRACE(fmt::format("edit {} is refused, cut at {}", refused, cut));
        SimulatedMembers cluster(request, 1);
        cluster.cut_at = cut;
        cluster.refused_edit = refused;
        const bool is_finished = run_to_the_end(cluster, request);
        EXPECT_TRUE(is_finished || refused > 0);
        if (cluster.kills > 0) continue;
        EXPECT_EQ(is_finished, refused == 0);
        break;
      }
}

TEST(SettingsRequest, ends_after_storms_of_faults) {
  for (const SettingsRequest& request : sample_requests()) {
    std::set<bool> outcomes;
    for (std::uint64_t seed = 1; seed <= 100 && !HasFailure(); ++seed) {
      SCOPED_TRACE(fmt::format("seed {}", seed));
      SimulatedMembers cluster(request, seed);
      cluster.faults_left = 20;
      outcomes.insert(run_to_the_end(cluster, request));
    }
    EXPECT_EQ(outcomes.size(), 2U);
  }
}

TEST(SettingsRequest, is_withdrawn_if_a_member_never_restarts) {
  const SettingsRequest request = sample_requests().at(1);
  SimulatedMembers cluster(request, 1);
  cluster.never_restarts = "n2";
  EXPECT_FALSE(run_to_the_end(cluster, request));
  EXPECT_NE(cluster.warning.find("n2"), std::string::npos);
}

TEST(SettingsRequest, ends_with_a_warning_if_its_withdrawal_is_refused) {
  SimulatedMembers cluster(sample_requests().at(1), 1);
  cluster.refused_edit = 2;
  cluster.keeps_refusing = true;
  cluster.run();
  EXPECT_NE(cluster.warning.find("its disk is full"), std::string::npos);
}

TEST(SettingsRequest, ends_with_advice_if_no_password_can_be_changed) {
  const SettingsRequest request = sample_requests().front();
  SimulatedMembers cluster(request, 1);
  cluster.has_primary = false;
  cluster.run();
  cluster.expect_all_at(request.stages.back());
  EXPECT_NE(cluster.warning.find("systole mysql password db"), std::string::npos);
}

}  // namespace
}  // namespace systole::tools
