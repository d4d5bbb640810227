// SPDX-License-Identifier: GPL-2.0-or-later
#include "crmd/controller/disk_watch.hpp"

#include <fmt/format.h>
#include <algorithm>
#include "common/base/coverage_marks.hpp"
#include "common/base/message_ids.hpp"

namespace systole::controller {

void DiskWatch::on(Now now, membership::Tick /*tick*/) {
  if (!sync_.is_restamped()) return;  // nothing was to be stored in this term
  for (const auto& [id, peer] : state_.peers) {
    Disk& disk = disks_[id];
    if (sync_.kept_by(id) >= disk.behind) disk.behind_since = never;
    if (sync_.holds_head(id)) {
      disk.timed_out = false;
      if (failed_.erase(id) > 0) {
        cover("member stores again");
        out_.note(Level::notice, fmt::format("node {} stores the configuration again", state_.name_of(id).value));
      }
      check_disk(now, id, disk);
      continue;
    }
    if (disk.behind_since == never) {
      disk.behind = sync_.head().stamp.index;
      disk.behind_since = now.at;
    } else if (!disk.timed_out && now.at >= disk.behind_since + store_timeout(id)) {
      disk.timed_out = true;
      failed_.insert(id);
      does_not_store(id);
    }
    if (now.at >= blame_at(id, disk)) out_.add(DiskChecked{state_.name_of(id), false});
  }
}

void DiskWatch::does_not_store(NodeId id) {
  cover("member does not store");
  const std::string reason =
      fmt::format("has not stored the configuration for {} (is its disk full or hanging{}?)",
                  to_text(store_timeout(id)), id == state_.self() ? "" : ", or does it not hear the leader");
  if (id == state_.self()) {
    out_.note(Level::warning, fmt::format("this node {}: it gives up the lead", reason), message_id::not_stored);
    out_.add(Resign{});
    return;
  }
  if (state_.is_witness(id)) {
    out_.note(Level::warning, fmt::format("witness {} {}", state_.name_of(id).value, reason));
  } else if (state_.is_witness(state_.self())) {
    // A node that has stored a newer change, even an unacknowledged one, does not accept an older document from a
    // witness.
    out_.note(Level::notice,
              fmt::format("node {} does not accept the configuration of this witness; the witness resigns as leader",
                          state_.name_of(id).value));
    out_.add(Resign{});
    return;
  } else {
    if (state_.peers.at(id).released == never) out_.add(Expel{id, reason});
    out_.add_all(sync_.forsake(id));
  }
}

/// A node that has died does not answer either, and must be declared lost first.
Duration DiskWatch::store_timeout(NodeId id) const {
  constexpr Duration usual = 5s;
  const membership::Config& times = state_.config.membership;
  return id == state_.self() ? usual : std::max(usual, times.deadtime + times.takeover_delay + 2 * times.keepalive);
}

/// A node that no longer hears the leader is lost only after twice the time: it is heard until it has lost the leader.
Time DiskWatch::blame_at(NodeId id, const Disk& disk) const {
  const bool is_self = id == state_.self();
  const bool resigns = is_self || (state_.is_witness(state_.self()) && !state_.is_witness(id));
  const Time since = sync_.in_doubt(id) && sync_.holds_head(id) ? disk.checked
                     : disk.timed_out && !resigns               ? disk.behind_since
                                                                : never;
  if (since == never) return never;
  const membership::Config& times = state_.config.membership;
  const Duration deaf = is_self ? Duration{} : 2 * (times.deadtime + times.takeover_delay + times.keepalive);
  return since + std::max(store_timeout(id), deaf);
}

/// A check sends and reads the whole document, so a large one is checked less often.
Duration DiskWatch::check_interval() const {
  constexpr std::ptrdiff_t bytes_per_second = 16 << 10;
  const Duration by_size = 1s * (std::ssize(sync_.head().document) / bytes_per_second);
  return std::max(state_.config.disk_check_interval, std::min<Duration>(by_size, 1min));
}

void DiskWatch::check_disk(Now now, NodeId id, Disk& disk) {
  if (disk.checked == never) disk.checked = now.at;  // it has just stored something
  if (sync_.in_doubt(id)) {
    if (now.at >= blame_at(id, disk)) out_.add(DiskChecked{state_.name_of(id), false});
    return;
  }
  out_.add(DiskChecked{state_.name_of(id), true});
  if (now.at < disk.checked + check_interval()) return;
  disk.checked = now.at;
  out_.add_all(sync_.ask_again(id));
}

Time DiskWatch::next_deadline() const {
  Time soonest = never;
  for (const auto& [id, disk] : disks_) {
    if (disk.behind_since != never && !disk.timed_out)
      soonest = std::min(soonest, disk.behind_since + store_timeout(id));
    if (state_.known.attributes.find(state_.name_of(id), disk_attribute) == nullptr)
      soonest = std::min(soonest, blame_at(id, disk));
    if (disk.checked != never && sync_.holds_head(id) && !sync_.in_doubt(id))
      soonest = std::min(soonest, disk.checked + check_interval());
  }
  return soonest;
}

}  // namespace systole::controller
