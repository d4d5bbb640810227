// SPDX-License-Identifier: GPL-2.0-or-later
// How the commands on this machine file requests for a database (ADR 68).
#pragma once

#include <functional>
#include <map>
#include <string>

#include "agents/mysql/policy/filed_request.hpp"
#include "common/client/tool.hpp"
#include "common/wire/request_event.hpp"
#include "health/status.hpp"

namespace systole::control {

/// Returns who has typed this command, also through sudo.
std::string calling_user();

/// The part of the port that is the same under both cluster managers.
class LocalCommand : public mysql::CommandPort {
 public:
  explicit LocalCommand(std::string self) : self_(std::move(self)) {}
  std::string signature() override;
  Time time() override;
  std::int64_t wall_seconds() override;
  bool pause(Duration duration) override;

 private:
  std::string self_;
};

class CommandAtCrmd final : public LocalCommand {
 public:
  CommandAtCrmd(DaemonLink& daemon, std::string self, std::string resource)
      : LocalCommand(std::move(self)), daemon_(daemon), resource_(std::move(resource)) {}

  Result<std::optional<mysql::AdminRequest>> read(const std::string& node, mysql::RequestSlot slot) override;
  Result<void> write(const std::string& node, mysql::RequestSlot slot,
                     const std::optional<mysql::AdminRequest>& request) override;

 private:
  DaemonLink& daemon_;
  const std::string resource_;
};

/// Requests of the kinds `standby` and `move`, by resource.
using Handovers = std::map<std::string, mysql::AdminRequest>;

/// The dry run: fails with the reason if one of them could not begin now.
Result<void> check_handovers(const health::Situation& situation, const Handovers& wanted);
/// Files the requests, and calls `change` when all primaries are ready to yield. Returns its exit code. Unless that is
/// 0, the requests are withdrawn.
Result<int> hand_over(DaemonLink& daemon, const health::Situation& situation, const Handovers& wanted,
                      const std::function<int()>& change);

/// Adds a stage of a request to `systole events`. By default, it is this process's user's. Returns whether that has
/// worked; the request itself must not depend on it.
bool report_request(DaemonLink& daemon, wire::RequestEvent event, const std::string& resource = {});

}  // namespace systole::control
