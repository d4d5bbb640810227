// SPDX-License-Identifier: GPL-2.0-or-later
#include "tools/cluster/settings_request.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <map>

#include "common/config/timing.hpp"

namespace systole::tools {
namespace {

/// A re-exec waits up to a minute for a moment in which no agent runs.
constexpr Duration readiness_timeout = 90s;
/// A member that has accepted an edit can still abort its re-exec.
constexpr int edits_max = 3;
/// A database without a primary, or a member with a full disk, must not block all other requests for good. crmd retries
/// every 10 s.
constexpr std::uint32_t failures_max = 30;

/// Times that are safe beside the new ones, and beside whatever is safe beside this node's present ones.
struct Bridge {
  config::Words words;
  Duration lost_after{};  // the longer of the old and the new time after which a silent member is lost
};

Result<Bridge> bridging_times(const std::string& own, const config::Words& words) {
  const std::string path(config::default_cluster_conf);
  const auto text = config::with_words(own, words, path);
  if (!text) return text.error();
  const auto before = config::parse_cluster_conf(own, path), after = config::parse_cluster_conf(*text, path);
  if (!before || !after) return before ? after.error() : before.error();
  const auto old_timing = config::timing_of(*before, true), new_timing = config::timing_of(*after, true);
  if (!old_timing || !new_timing) return old_timing ? new_timing.error() : old_timing.error();
  const auto ms = [](Duration time) {
    return std::to_string(std::chrono::ceil<std::chrono::milliseconds>(time).count());
  };
  // Without real-time priority, a lease must be shorter.
  const auto shortest_lease = [](const config::ClusterConf& conf, const config::Timing& otherwise) {
    const auto timing = config::timing_of(conf, false);
    return timing ? timing->lease : otherwise.lease;
  };
  const Duration lease = std::min(shortest_lease(*before, *old_timing), shortest_lease(*after, *new_timing));
  const Duration deadtime = std::max(old_timing->lost_after, new_timing->lost_after);
  return Bridge{{{"deadtime", ms(deadtime)},
                 {"initdead", ms(std::max({before->initdead, after->initdead, deadtime}))},
                 {"keepalive", ms(std::min(before->keepalive, after->keepalive))},
                 {"lease", ms(lease)}},
                std::max(old_timing->lost_after + before->keepalive, new_timing->lost_after + after->keepalive)};
}

/// Returns when all members have the request's stage. Errc::refused: one of them cannot get it.
Result<SettingsStep::Kind> reach_stage(const SettingsRequest& request, SettingsPort& port) {
  const SettingsStage& stage = request.stages.at(request.stage);
  for (std::map<std::string, int> edits;;) {
    const auto members = port.sample(stage);
    if (!members) return Error{Errc::timeout, members.error().what};
    const auto [kind, member] = next_step(request, *members);
    switch (kind) {
      case SettingsStep::Kind::wait:
        if (port.pause() < readiness_timeout + 2 * request.lost_after) break;  // a re-exec doubles a lease
        return Error{Errc::timeout, member.name + " is not ready for the next step"};
      case SettingsStep::Kind::edit:
        if (++edits[member.name] > edits_max)
          return Error{Errc::refused, member.name + " has not put it into force; the log of crmd there says why"};
        if (const auto sent = port.send(stage.edit_for(member)); !sent && sent.error().code == Errc::refused)
          return sent.error();
        break;
      case SettingsStep::Kind::next_stage:
      case SettingsStep::Kind::finish:
        return kind;
    }
  }
}

/// The command may be gone, so a failure also becomes an event.
Result<void> end_in_failure(SettingsPort& port, const std::string& why) {
  port.warn(why);
  const auto removed = port.store(std::nullopt);
  return removed ? Error{Errc::refused, why} : removed;
}

/// Counts a failure that a withdrawal cannot answer. The last one ends the request, with the advice.
Result<void> retry_later(SettingsRequest request, SettingsPort& port, const std::string& why,
                         const std::string& advice) {
  if (++request.failures >= failures_max) return end_in_failure(port, why + advice);
  const auto stored = port.store(request);
  return stored ? Error{Errc::refused, why} : stored;
}

Result<void> finish_request(const SettingsRequest& request, SettingsPort& port) {
  if (request.refusal) return end_in_failure(port, "the change of the settings was withdrawn: " + *request.refusal);
  if (const auto changed = request.in_cib.empty() ? Result<void>() : port.change_cib(request.in_cib); !changed)
    return retry_later(request, port,
                       "cluster.conf was changed, but the other settings were not: " + changed.error().what,
                       ". Repeat 'systole config set'");
  std::string failures;
  for (const std::string& database : request.databases)
    if (!port.renew_password(database))
      failures += fmt::format(". No server can join '{0}' before 'systole mysql password {0} --yes'", database);
  if (failures.empty()) return port.store(std::nullopt);
  return retry_later(request, port, "the key is new, but a replication password is still the old one", failures);
}

}  // namespace

Result<SettingsRequest> request_for_words(const std::string& conf, config::Words words) {
  const auto listed = config::words_in(conf, config::default_cluster_conf);
  if (!listed) return listed.error();
  std::map<std::string, std::string> present(listed->begin(), listed->end());
  const auto is_set = [&](std::string_view name) {
    return std::ranges::count(words, name, &config::Words::value_type::first) > 0;
  };
  // All members get the same three times. A new deadtime lets them compute the other two.
  const bool has_times = is_set("deadtime") || is_set("keepalive") || is_set("lease"), computes = is_set("deadtime");
  for (const char* const name : {"deadtime", "keepalive", "lease"})
    if (has_times && !is_set(name)) words.emplace_back(name, computes ? "" : present[name]);
  if (has_times && !is_set("initdead") && !present["initdead"].empty())
    words.emplace_back("initdead", present["initdead"]);
  const auto bridge = bridging_times(conf, words);
  if (!bridge) return bridge.error();

  // Each stage names the same words, so that it has the same effect in both directions.
  const auto stage_with = [&](std::map<std::string, std::string> values) {
    SettingsStage stage{words};
    for (auto& [name, value] : stage.words) value = values.contains(name) ? values[name] : present[name];
    return stage;
  };
  SettingsRequest request{.stages = {stage_with({})}, .lost_after = bridge->lost_after};
  if (has_times) request.stages.push_back(stage_with({bridge->words.begin(), bridge->words.end()}));
  request.stages.push_back({words});
  return request;
}

SettingsRequest request_for_key(const std::vector<config::Key>& present, const config::Key& key) {
  std::vector<config::Key> accepted = present, used = present;
  accepted.push_back(key);
  used.insert(used.begin(), key);
  SettingsRequest request;
  for (const std::vector<config::Key>& keys : {present, accepted, used, std::vector{key}})
    request.stages.push_back(
        {.node_keys = config::with_keys("", keys), .witness_keys = config::witness_key_text(keys)});
  return request;
}

SettingsStep next_step(const SettingsRequest& request, const std::vector<MemberSample>& members) {
  for (const MemberSample& each : members)
    if (!each.is_ready) return {SettingsStep::Kind::wait, each.member};
  for (const MemberSample& each : members)
    if (!each.has_stage) return {SettingsStep::Kind::edit, each.member};
  const bool is_last = request.stage == (request.refusal ? 0 : request.stages.size() - 1);
  return {is_last ? SettingsStep::Kind::finish : SettingsStep::Kind::next_stage};
}

Result<void> carry_out(SettingsRequest request, SettingsPort& port) {
  for (;;) {
    const auto next = reach_stage(request, port);
    if (!next) {
      if (next.error().code != Errc::refused) return next.error();
      if (request.refusal)
        return retry_later(request, port,
                           "the change of the settings can be neither finished nor withdrawn: " + next.error().what,
                           ". The members' settings differ, which is safe. Fix that member, then repeat the command");
      request.refusal = next.error().what;
    } else if (*next == SettingsStep::Kind::finish) {
      return finish_request(request, port);
    } else if (!request.stages.front().node_keys.empty()) {
      // A witness can pass on the configuration only with a proof by a key that the nodes still have.
      if (const auto renewed = port.renew_proof(); !renewed) return renewed;
    }
    request.stage = request.refusal ? request.stage - 1 : request.stage + 1;
    if (const auto stored = port.store(request); !stored) return stored;
  }
}

}  // namespace systole::tools
