// SPDX-License-Identifier: GPL-2.0-or-later
#include "agents/mysql/policy/upgrade_plan.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "agents/mysql/policy/requests.hpp"
#include "common/base/text.hpp"

namespace systole::mysql {
namespace {

/// Of those that run or are installed on any node.
Version newest_version(const UpgradeFacts& facts) {
  std::optional<Version> newest = facts.installed;
  for (const auto& [node, report] : facts.view.reports)
    newest = std::max({newest, report.release.running, report.release.installed});
  return newest.value_or(Version{});
}

class UpgradePlanner {
  using enum UpgradeStep;

 public:
  explicit UpgradePlanner(const UpgradeFacts& facts)
      : facts_(facts),
        view_(facts.view),
        releases_(releases_of(facts_of(facts.view))),
        newest_(newest_version(facts)) {}

  Result<UpgradePlan> plan() const {
    if (auto known = check_cluster(); !known) return known.error();
    const bool in_standby = facts_.standby.contains(view_.self);
    if (facts_.begin) return in_standby ? UpgradePlan{{enter_standby}, true} : take_out({{enter_standby}, true});
    if (!facts_.obstacle.empty()) return Error{Errc::refused, facts_.obstacle};
    if (!facts_.installed) return refusal("no database server is installed on {}, or it does not work", view_.self);
    const bool is_behind = facts_.installed->series() < newest_.series();
    // Without a primary, the database on this node may be needed, whatever its version.
    if (in_standby && is_behind && is_primary(view_)) return UpgradePlan{{}, true};
    if (in_standby || (!is_behind && !releases_.contains(view_.self))) return UpgradePlan{{leave_standby, request}};
    const AdminRequest wanted = upgrade_request(facts_);
    const bool has_work = std::ranges::any_of(
        releases_, [&](const auto& each) { return each.second.old_tables || !has(wanted.restarted, each.first); });
    if (!has_work) return is_behind ? take_out({{enter_standby}, true}) : UpgradePlan{};
    if (const auto possible = may_begin(wanted, facts_of(view_)); !possible) return with_last_resort(possible.error());
    return UpgradePlan{{request}};
  }

  std::string after(const UpgradePlan& plan) const {
    if (plan.awaits_packages) {
      const bool knows_goal = facts_.installed && facts_.installed->series() < newest_.series();
      return fmt::format(
          "{0} is in standby. Now replace its packages{1}, for example with 'apt full-upgrade'. You can reboot {0}.\n"
          "Next, on {0}: {2}\n",
          view_.self, knows_goal ? fmt::format(", so that it has {} {}", product_of(newest_), series_of(newest_)) : "",
          command(""));
    }
    if (const auto node = unfinished_replica()) return next_on(*node, "");
    for (const std::string& node : {view_.self, view_.record.primary})
      if (is_unfinished(node)) return next_on(node, "");
    const std::string versions = versions_in_words(releases_);
    if (!is_primary(view_) || view_.record.in_sync.empty())
      return fmt::format("Nothing to do on {}, but no replica is in sync: see 'systole mysql status'.\n", view_.self);
    for (const auto& [node, release] : releases_)
      if (!release.running) return fmt::format("The version on {} is unknown.\n{}", node, next_on(node, ""));
    for (const auto& [node, release] : releases_)
      if (*release.running < newest_)
        return fmt::format("The servers run {}.\n{}", versions, next_on(node, " --begin"));
    return fmt::format(
        "All servers run {}, and no upgrade is under way: nothing is left to do.\n"
        "A new upgrade would begin on {}, with 'systole mysql upgrade {} --begin'.\n",
        versions, view_.record.in_sync, view_.resource);
  }

 private:
  template <class... Args>
  static Error refusal(fmt::format_string<Args...> text, Args&&... args) {
    return {Errc::refused, fmt::format(text, std::forward<Args>(args)...)};
  }

  bool leads() const { return view_.record.primary == view_.self; }

  std::string command(std::string_view option) const {
    return fmt::format("systole mysql upgrade {}{} --yes", view_.resource, option);
  }

  std::string next_on(const std::string& node, std::string_view option) const {
    return fmt::format("Next, on {}: {}\n", node, command(option));
  }

  Result<void> check_cluster() const {
    if (view_.cut_off) return refusal("{} is cut off from the cluster: 'systole status' says what to do", view_.self);
    if (view_.maintenance) return refusal("the cluster is in maintenance: end it with 'systole maintenance --off'");
    if (!view_.record.exists())
      return refusal("{} has no primary record: see upgrading.md, 'Without a primary record'", view_.resource);
    if (!view_.reports.contains(view_.self) && !facts_.standby.contains(view_.self))
      return refusal("{} has no copy of {}, or has only just joined the cluster", view_.self, view_.resource);
    return {};
  }

  bool is_unfinished(const std::string& node) const {
    if (facts_.standby.contains(node)) return true;
    const auto found = releases_.find(node);
    if (found == releases_.end()) return false;
    const Release& release = found->second;
    return release.replaced || release.old_tables || (release.running && release.running->series() < newest_.series());
  }

  std::optional<std::string> unfinished_replica() const {
    for (const auto& [node, report] : view_.reports)
      if (node != view_.self && node != view_.record.primary && is_unfinished(node)) return node;
    return std::nullopt;
  }

  /// A replica may be unable to get in sync before the upgrade.
  Error with_last_resort(Error refused) const {
    if (is_primary(view_) && view_.record.in_sync.empty())
      refused.what += fmt::format(
          ". To upgrade {0} without a replica, with an outage, run 'systole standby --force --wait' there, replace its "
          "packages if necessary, and run '{1}'",
          view_.record.primary, command(""));
    return refused;
  }

  Error replicas_first(const std::string& node, std::string_view option = "") const {
    return refusal("{} is the primary, and is upgraded last. Run this on {} first: {}", view_.self, node,
                   command(option));
  }

  /// Returns the plan if the clients can do without this node's server, with a switchover first if it is the primary.
  Result<UpgradePlan> take_out(UpgradePlan plan) const {
    if (!leads()) {
      if (!is_primary(view_) || is_stalled(view_) || fault_of_primary(facts_of(view_)))
        return refusal("the primary does not work now, so {} may be needed: see 'systole mysql status'", view_.self);
      if (facts_.begin && !view_.why_incomplete(view_.self).empty() &&
          why_no_copy(releases_, view_.self, view_.record.primary).empty())
        return refusal("{} needs a new copy, which it cannot get after an upgrade: see 'systole mysql status'",
                       view_.self);
      return plan;
    }
    if (const auto first = unfinished_replica()) return replicas_first(*first);
    const auto target = switch_target(view_, "");
    if (!target) return with_last_resort(target.error());
    const auto theirs = releases_.at(*target).running;
    if (!theirs) return refusal("the server's version on {} is unknown: see 'systole mysql status' there", *target);
    // The first node with new packages must be a replica, so that the clients stay on a release that is known to work.
    if (facts_.begin && theirs <= releases_.at(view_.self).running) {
      Error error = replicas_first(*target, " --begin");
      error.what += fmt::format(". If {} has its new packages already, run 'systole mysql switch' here first", *target);
      return error;
    }
    plan.steps.insert(plan.steps.begin(), switch_over);
    return plan;
  }

  const UpgradeFacts& facts_;
  const Overview& view_;
  Releases releases_;
  Version newest_;
};

}  // namespace

Result<UpgradePlan> plan_upgrade(const UpgradeFacts& facts) {
  return UpgradePlanner(facts).plan();
}

AdminRequest upgrade_request(const UpgradeFacts& facts) {
  AdminRequest request{.kind = AdminRequest::Kind::upgrade};
  const Version series = newest_version(facts).series();
  for (auto [node, report] : facts.view.reports) {
    Release& release = report.release;
    if (node == facts.view.self && facts.installed) release.installed = facts.installed;
    const bool is_replaced = release.replaced || (release.running && release.running != release.next());
    const bool awaits_packages = release.installed && release.installed->series() < series;
    if (!is_replaced || awaits_packages) request.restarted.push_back(node);
  }
  return request;
}

std::string after_upgrade_steps(const UpgradeFacts& facts, const UpgradePlan& plan) {
  return UpgradePlanner(facts).after(plan);
}

}  // namespace systole::mysql
