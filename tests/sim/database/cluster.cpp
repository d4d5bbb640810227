// SPDX-License-Identifier: GPL-2.0-or-later
// What the nodes know about each other, and the cluster's copy of the record. In mode majority, the record is a single
// register that only nodes with quorum can access. In the other modes, each of the two nodes has its own copy. After a
// partition one of them is kept, which is not always the newer one.
#include <fmt/format.h>

#include <algorithm>

#include "tests/sim/database/world.hpp"

namespace systole::sim_database {

bool World::link(const std::vector<std::vector<int>>& cuts, int from, int to) const {
  return node(from).up && node(to).up && cuts[static_cast<std::size_t>(from)][static_cast<std::size_t>(to)] == 0;
}

bool World::linked(int a, int b) const {
  return a == b ? node(a).up : link(cut_, a, b) && link(cut_, b, a);
}

/// Returns whether replication traffic from `a` reaches `b`.
bool World::replicates(int a, int b) const {
  return link(cut_, a, b) && link(cut_replication_, a, b);
}

bool World::member(int viewer, int other) const {
  if (viewer == other) return true;
  if (plan_.mode != Mode::majority) return together_;
  return in_[static_cast<std::size_t>(viewer)] && in_[static_cast<std::size_t>(other)];
}

bool World::quorate(int n) const {
  return leader_ >= 0 && leader_lost_ == never && in_[static_cast<std::size_t>(n)] && linked(n, leader_);
}

/// Returns whether this node's partition knows its members and may act.
bool World::decided(int n) const {
  if (plan_.mode == Mode::majority) return quorate(n);
  if (together_) return linked(0, 1);
  if (!node(n).up || now_ - unlinked_since_ < plan_.deadtime || now_ - node(n).booted < 2s) return false;
  return !plan_.waits_for_all || !node(n).seen.empty();
}

/// Returns whether the node's cluster manager may start and promote resources.
bool World::acts(int n) const {
  if (!decided(n)) return false;
  return plan_.mode != Mode::fencing || together_ || node(n).fenced.contains(-1);
}

void World::membership_tick() {
  if (plan_.mode == Mode::majority) {
    majority_tick();
  } else {
    pair_tick();
  }
  for (int n = 0; n < voters_; ++n) {
    if (!node(n).up && node(n).boots_at <= now_) boot(n);
    if (available(n)) node(n).daemon.unstored.reset();  // the leader has sent it the valid record
  }
}

void World::elect() {
  const int first = static_cast<int>(dice_.below(static_cast<std::uint64_t>(voters_)));
  for (int i = 0; i < voters_; ++i) {
    const int candidate = (first + i) % voters_;
    int votes = 0, vouching = 0;
    for (int n = 0; n < voters_; ++n) {
      if (!linked(candidate, n) || node(n).version > node(candidate).version) continue;
      ++votes;
      if (!node(n).is_blank) ++vouching;
    }
    if (vouching * 2 <= voters_ && votes < voters_) continue;
    if (node(candidate).version < version_) return fail("a leader lacks an acknowledged change of the record", false);
    leader_ = candidate;
    leader_lost_ = never;
    say(fmt::format("{} leads", node(candidate).name));
    return;
  }
}

void World::store_on_followers() {
  for (const int n : followers_) {
    node(n).version = version_;
    node(n).is_blank = false;
  }
}

void World::majority_tick() {
  const auto reached_by = [&](int from) {
    int count = 0;
    for (int n = 0; n < voters_; ++n) count += linked(from, n);
    return count;
  };
  const bool leads = leader_ >= 0 && reached_by(leader_) * 2 > voters_;
  if (leads) leader_lost_ = never;
  if (!leads && leader_lost_ == never) leader_lost_ = now_;
  if (!leads && now_ - leader_lost_ >= 300ms) elect();
  followers_.clear();
  for (int n = 0; n < voters_; ++n)
    if (leader_ >= 0 && leader_lost_ == never && linked(n, leader_)) followers_.insert(n);
  store_on_followers();
  for (int n = 0; n < voters_; ++n) {
    const auto at = static_cast<std::size_t>(n);
    const bool active = leads ? linked(n, leader_) : reached_by(n) * 2 > voters_;
    if (active) leased_[at] = now_;
    if (leads && linked(n, leader_)) contact_[at] = now_;
    if (n < databases_ && node(n).up && now_ - leased_[at] >= plan_.lease) lapse(n);
    if (leader_lost_ != never || leader_ < 0) continue;
    if (in_[at] && now_ - contact_[at] >= plan_.deadtime) {
      in_[at] = false;
      for (int other = 0; other < databases_; ++other) part(other, n);
      say(fmt::format("{} is no longer a member", node(n).name));
    } else if (!in_[at] && linked(n, leader_) && now_ - node(n).booted > 500ms) {
      in_[at] = true;
      say(fmt::format("{} is a member", node(n).name));
      for (int other = 0; other < databases_; ++other)
        if (other != n && n < databases_ && in_[static_cast<std::size_t>(other)]) join(n, other);
    }
    if (in_[at] && linked(n, leader_)) node(n).cib = register_;
  }
}

void World::pair_tick() {
  const bool link = linked(0, 1);
  if (link) {
    if (linked_since_ == never) linked_since_ = now_;
    const bool long_up = now_ - node(0).booted > 500ms && now_ - node(1).booted > 500ms;
    if (!together_ && long_up && now_ - linked_since_ >= 300ms) {
      together_ = true;
      say("both nodes are one cluster");
      merge_cib();
      join(0, 1);
    }
  } else {
    if (linked_since_ != never) unlinked_since_ = now_;
    linked_since_ = never;
    if (together_ && now_ - unlinked_since_ >= plan_.deadtime) {
      together_ = false;
      say("each node is alone");
      part(0, 1);
      part(1, 0);
    }
  }
  if (plan_.mode == Mode::fencing)
    for (int n = 0; n < 2; ++n)
      if (node(n).up && decided(n) && !together_ && !node(n).fencing && !node(n).fenced.contains(-1)) fence(n);
}

/// The guardian of a node whose lease has expired kills everything that runs there.
void World::lapse(int n) {
  Node& lost = node(n);
  if (!lost.server.alive && !lost.helper && !lost.action) return;
  say(fmt::format("{}: its lease is over, all on it is killed", lost.name));
  count("lease over");
  node(n).action.reset();
  kill_server(n);
  kill_helper(n);
  lost.rsc = Rsc::stopped;
  if (!plan_.watchdog_fencing) return;
  after(ms(100, 1000), [this, n, power = lost.power] {
    if (node(n).power != power) return;
    count("reset by the watchdog");
    power_off(n, true);
  });
}

void World::join(int a, int b) {
  // Pacemaker keeps the attributes of both sides; crmd has them published again.
  const bool keeps_attributes = dice_.chance(1, 2);
  for (const auto& [viewer, other] : {std::pair(a, b), std::pair(b, a)}) {
    Node& here = node(viewer);
    here.seen.insert(other);
    here.fenced.clear();
    if (keeps_attributes) {
      if (node(other).notice) here.notices[other] = *node(other).notice;
    } else {
      here.notices.erase(other);
      here.notices.erase(viewer);
    }
    after(ms(50, 500), [this, joins = viewer] {  // the manager probes each node that joins
      probe_stopped(joins);
    });
    if (plan_.mode == Mode::majority) continue;
    here.rsc = !here.server.alive ? Rsc::stopped : here.server.read_only ? Rsc::started : Rsc::promoted;
  }
}

void World::part(int viewer, int lost) {
  node(viewer).notices.erase(lost);
  if (viewer == lost) node(viewer).notices.clear();
}

void World::merge_cib() {
  Record &one = node(0).cib, &other = node(1).cib;
  if (plan_.keeps_changes()) {
    const Node& winner = node(node(0).version > node(1).version ? 0 : 1);
    one = other = winner.cib;
    node(0).version = node(1).version = winner.version;
    node(0).is_blank = node(1).is_blank = false;
  }
  if (one == other) return;
  const bool first_is_newer = mysql::is_newer(one, other);
  const bool keeps_older = dice_.chance(1, 4);
  count(keeps_older ? "merge: the older record is kept" : "merge: the newer record is kept");
  if (one.epoch == other.epoch && one.sequence == other.sequence) count("merge: equal versions");
  one = other = first_is_newer != keeps_older ? one : other;
  say(fmt::format("the cluster's record after the merge: {}", to_string(one)));
}

/// A node that is alone promotes nothing before fencing has succeeded.
void World::fence(int by) {
  const int other = 1 - by;
  node(by).fencing = true;
  after(ms(300, 3000), [this, by, other, power = node(by).power] {
    Node& shooter = node(by);
    if (!shooter.up || shooter.power != power) {
      if (!storming_ || !dice_.chance(1, 4)) return;
      count("both nodes are fenced");  // the device had been called already
      return power_off(other, true);
    }
    shooter.fencing = false;
    if (dice_.chance(1, 10) && storming_) return;  // it failed; the next membership_tick() retries it
    say(fmt::format("{} fences {}", shooter.name, node(other).name));
    count("fenced");
    if (node(other).up) power_off(other, true);
    if (together_ || linked_since_ != never) return;
    shooter.fenced.insert(-1);  // the cluster manager may act now
    shooter.fenced.insert(other);
  });
}

void World::power_off(int n, bool comes_back) {
  Node& lost = node(n);
  if (!lost.up) return;
  say(fmt::format("{}: power off", lost.name));
  node(n).action.reset();
  kill_server(n);
  kill_helper(n);
  lost.up = lost.standby = lost.goes_down = lost.fencing = false;
  lost.power += 1;
  lost.rsc = Rsc::stopped;
  lost.aside_until = {};
  lost.seen.clear();
  lost.fenced.clear();
  lost.operator_confirmed.reset();
  lost.notice.reset();
  lost.notices.clear();
  lost.sightings.clear();
  lost.history.clear();
  lost.score = 0;
  lost.boots_at = comes_back ? now_ + (dice_.chance(1, 5) ? ms(300, 1500) : ms(1500, 12000)) : never;
}

/// Replaces the node's disk: its database is new and empty, but the node keeps its name. This happens at most once, and
/// only if another node has every acknowledged write.
void World::replace_disk(int n) {
  Node& here = node(n);
  Record newest = register_;
  for (int each = 0; each < databases_; ++each)
    for (const Record& known : {node(each).own, node(each).cib}) newest = mysql::newer(known, newest);
  const bool is_copied = newest.primary == here.name && !newest.in_sync.empty();
  const bool has_true_one = newest.primary == here.name || newest.in_sync == here.name;
  const bool known = !newest.primary_id.empty() && (newest.in_sync.empty() || !newest.in_sync_id.empty());
  if (disks_ > voters_ || !newest.exists() || !known || (newest.primary == here.name && !is_copied)) return;
  count(has_true_one ? "disk replaced of a node that the record names" : "disk replaced");
  Server empty;
  empty.life = here.server.life + 1;
  here.server = empty;
  here.server.identity = fmt::format("d{}", ++disks_);
  if (dice_.chance(1, 2)) here.own = {};
  say(fmt::format("{}: new disk, with database {}", here.name, here.server.identity));
}

/// Empties the node's state directory; its database stays. The other voters have their files, and one of them has the
/// last change.
void World::lose_store(int n) {
  bool has_copy = false;
  for (int other = 0; other < voters_; ++other) {
    if (node(other).is_blank) return;
    has_copy = has_copy || (other != n && node(other).version == version_);
  }
  if (!has_copy) return;
  count("store lost");
  Node& here = node(n);
  say(fmt::format("{}: its state directory is empty", here.name));
  here.own = here.cib = {};
  here.daemon.unstored.reset();
  here.version = 0;
  here.is_blank = true;
  if (leader_ == n) leader_ = -1;
}

void World::boot(int n) {
  if (n < databases_ && storming_ && dice_.chance(1, 8)) replace_disk(n);
  if (plan_.loses_stores && storming_ && dice_.chance(1, 3)) lose_store(n);
  Node& comes = node(n);
  comes.up = true;
  comes.power += 1;
  comes.booted = now_;
  comes.boots_at = never;
  contact_[static_cast<std::size_t>(n)] = leased_[static_cast<std::size_t>(n)] = now_;
  say(fmt::format("{}: booted, own {}", comes.name, to_string(comes.own)));
  // The others notice that it has restarted, even if it was away for less than deadtime.
  if (plan_.mode != Mode::majority && together_) {
    together_ = false;
    linked_since_ = never;
    unlinked_since_ = now_;
    part(0, 1);
    part(1, 0);
  }
  if (in_[static_cast<std::size_t>(n)]) {
    in_[static_cast<std::size_t>(n)] = false;
    for (int other = 0; other < databases_; ++other) part(other, n);
  }
}

void World::publish(int n, const std::optional<Notice>& notice) {
  const auto show = [this, n](int viewer) {
    if (node(n).notice)
      node(viewer).notices[n] = *node(n).notice;
    else
      node(viewer).notices.erase(n);
  };
  node(n).notice = notice;
  show(n);
  after(ms(5, 100), [this, n, show, power = node(n).power] {
    for (int viewer = 0; viewer < databases_ && node(n).power == power; ++viewer)
      if (member(viewer, n)) show(viewer);
  });
}

}  // namespace systole::sim_database
