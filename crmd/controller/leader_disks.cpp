// SPDX-License-Identifier: GPL-2.0-or-later
// The leader watches whether each member can store the configuration.
#include <fmt/format.h>

#include "common/base/message_ids.hpp"
#include "common/base/probe.hpp"
#include "crmd/controller/leader.hpp"

namespace systole::controller {

/// A member that must store the configuration and does not would block all changes.
void Leader::look_at_stores(Now now) {
  if (!replica_.is_restamped()) return;  // nothing was to be stored in this term
  for (auto& [id, peer] : peers_) {
    if (replica_.kept_by(id) >= peer.behind) peer.behind_since = never;
    if (replica_.holds_head(id)) {
      if (std::exchange(peer.store_timed_out, false)) {
        probe("member stores again");
        note(membership::Note::Level::notice, fmt::format("node {} stores the configuration again", name_of(id).value));
      }
      look_at_disk(now, id, peer);
      continue;
    }
    if (peer.behind_since == never) {
      peer.behind = replica_.head().stamp.index;
      peer.behind_since = now.at;
    } else if (!peer.store_timed_out && now.at >= peer.behind_since + store_timeout) {
      peer.store_timed_out = true;
      does_not_store(now, id, peer);
    }
  }
}

void Leader::does_not_store(Now now, NodeId id, Peer& peer) {
  probe("member does not store");
  const std::string reason =
      fmt::format("has not stored the configuration for {} (is its disk full or hanging?)", to_text(store_timeout));
  if (id == config_.membership.self) {
    note(membership::Note::Level::warning, fmt::format("this node {}: it gives up the lead", reason),
         message_id::not_stored);
    out_.push_back(Resign{});
    return;
  }
  if (runs_nothing(id)) {
    note(membership::Note::Level::warning, fmt::format("witness {} {}", name_of(id).value, reason));
  } else if (runs_nothing(config_.membership.self)) {
    // A node that has stored a newer change, even an unacknowledged one, does not accept an older document from a
    // witness.
    note(membership::Note::Level::notice,
         fmt::format("node {} does not accept the configuration of this witness; the witness resigns as leader",
                     name_of(id).value));
    out_.push_back(Resign{});
    return;
  } else {
    if (peer.released == never) expel(now, id, reason);
    pass_on(replica_.forsake(id));
  }
  tell_disk(name_of(id), false);
}

/// A node with a full disk cannot vote, which would otherwise be noticed only when its vote is needed.
void Leader::look_at_disk(Now now, NodeId id, Peer& peer) {
  if (peer.disk_checked == never) peer.disk_checked = now.at;  // it has just stored something
  if (replica_.in_doubt(id)) {
    if (now.at >= peer.disk_checked + store_timeout) tell_disk(name_of(id), false);
    return;
  }
  tell_disk(name_of(id), true);
  if (now.at < peer.disk_checked + config_.disk_check_interval) return;
  peer.disk_checked = now.at;
  pass_on(replica_.ask_again(id));
}

Time Leader::disk_deadline(NodeId id, const Peer& peer) const {
  if (peer.disk_checked == never || !replica_.holds_head(id)) return never;
  if (!replica_.in_doubt(id)) return peer.disk_checked + config_.disk_check_interval;
  return known_.attributes.find(name_of(id), disk_attribute) != nullptr ? never : peer.disk_checked + store_timeout;
}

void Leader::tell_disk(const NodeName& node, bool works) {
  const bool told = known_.attributes.find(node, disk_attribute) != nullptr;
  if (told != works) return;
  tell({.what = works ? wire::Happened::trouble_over : wire::Happened::trouble,
        .why = fmt::format("{} cannot write to its disk", node.value)});
  probe(works ? "disk works again" : "disk does not work");
  note(works ? membership::Note::Level::notice : membership::Note::Level::warning,
       works ? fmt::format("{} can write to its disk again", node.value)
             : fmt::format("{} cannot write to its disk (is it full or hanging?), so it has no vote", node.value));
  std::optional<std::string> value;
  if (!works) value = "failed";
  publish(AttributeChanged{{node, disk_attribute, value, std::nullopt, true}});
}

}  // namespace systole::controller
