// SPDX-License-Identifier: GPL-2.0-or-later
// Takes and gives up this node's share of a cloned address. share_rules.hpp decides; this is done with nft(8) and with
// the interface's list of group addresses. Both outlive this process, and record what is running here.
#pragma once

#include <functional>

#include "agents/ocf/IPaddr/helper.hpp"
#include "agents/ocf/IPaddr/share_rules.hpp"
#include "common/base/lock_file.hpp"

namespace systole::agents::ipaddr {

/// A lock for what the instances of a clone on one node share: a manager may start one while it stops another. It is
/// the same for all addresses, because it is held only briefly.
class ShareLock {
 public:
  /// Does nothing for an ordinary address. Errc::timeout: another call held the lock until the deadline.
  static Result<ShareLock> take(const Place& at);

 private:
  std::optional<LockFile> lock_;
};

/// Returns `installed`, and reports the reason, if nft is missing.
OcfCode can_share(const Place& at);

/// Creates the rules and adds the group address before the address itself is added. Can be repeated; a failure leaves
/// nothing new behind. For ordinary addresses, there is no share to take or give up, here and below.
OcfCode take_share(const Place& at, const Interface& nic);
/// Undoes take_share() if a later step of start has failed.
void undo_share(const Place& at, const Interface& nic);

/// Gives up this instance's share. After the last one on this node, runs `stop_address` and then removes the rules.
OcfCode give_up_share(const Place& at, const std::function<OcfCode()>& stop_address);

/// Returns the verdict of monitor, from that of look() and that of the share.
Result<Verdict> judge_with_share(const Place& at, const Observation& seen, Time deadline);

}  // namespace systole::agents::ipaddr
