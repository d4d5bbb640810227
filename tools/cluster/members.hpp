// SPDX-License-Identifier: GPL-2.0-or-later
// Changes cluster.conf and the key on all members of a running cluster, one member after the other, while the resources
// keep running (ADR 65). Each function can be called again after an interruption, and continues.
#pragma once

#include <functional>
#include <string>

#include "common/base/handles.hpp"
#include "common/client/daemon_link.hpp"
#include "common/client/tool.hpp"
#include "common/config/key_file.hpp"
#include "common/config/write_cluster_conf.hpp"
#include "common/wire/ipc.hpp"

namespace systole::tools {

class Members {
 public:
  Members(SocketLink& daemon, Console console) : daemon_(daemon), console_(std::move(console)) {}

  Result<wire::ipc::ClusterInfo> cluster();
  /// Waits until there is a leader, and all members but `except` have joined it.
  Result<wire::ipc::ClusterInfo> await_all(Duration timeout, const std::string& except = {});
  /// After a change: waits until a new leader has probed the resources. Warns if that takes too long.
  void await_probes() const;

  /// Returns whether a member lacks the edit. Fails if one is offline or could not apply it, or if another
  /// command is making a change. No other can begin while this object exists.
  Result<bool> is_needed(const wire::ipc::EditSettings& edit);
  /// Returns whether anything has changed. The member that the edit adds or removes is left out.
  Result<bool> apply(const wire::ipc::EditSettings& edit);

  /// New times take two rounds, so that no lease is ever too long for a member.
  Result<bool> set_words(config::Words words, bool dry_run);
  Result<void> rotate_key();
  Result<bool> remove(const std::string& name);

 private:
  using Edits = std::function<wire::ipc::EditSettings(const wire::ipc::NodeInfo& member)>;
  Result<bool> apply_each(const Edits& edit_for, const std::string& except, const Console& console);
  Result<void> take_turn(const wire::ipc::ClusterInfo& all, const std::string& except);
  Result<void> switch_to(const config::Key& key, const Console& console);
  Result<bool> is_in_force(wire::ipc::EditSettings edit);
  /// The same as a dry run, which is repeated while a daemon is being replaced, as after an interrupted command.
  Result<bool> inquire(wire::ipc::EditSettings question);
  Result<void> put_into_force(const wire::ipc::EditSettings& edit);

  SocketLink& daemon_;
  Console console_;
  Fd turn_;  // see change_lock.hpp
  /// After each member, until the cluster can bear a fault again: a new daemon does not vote for a deadtime, and a
  /// member that has died meanwhile still seems to be online.
  Duration pause_{};
};

/// `systole node remove`.
int remove_member(SocketLink& daemon, const Console& console, const std::string& name, bool yes);
/// `systole keygen --rotate`.
int rotate_key(SocketLink& daemon, const Console& console);

}  // namespace systole::tools
