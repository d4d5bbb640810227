// SPDX-License-Identifier: GPL-2.0-or-later
// Unit makes a systemd unit a cluster resource (class systemd). The program is called like an agent, as `systole-unit
// ACTION UNIT`, so that a bus that hangs blocks only this call.
#pragma once

#include <string>
#include <string_view>
#include "agents/kit/agent.hpp"
#include "common/base/result.hpp"

namespace systole::agents::systemd {

class Unit final : public Agent {
 public:
  const About& about() const override;
  OcfCode validate(Call& call) override;
  OcfCode start(Call& call) override;
  OcfCode stop(Call& call) override;
  OcfCode monitor(Call& call) override;
  /// Performs watch, which ends when the unit is no longer active.
  OcfCode extra(Call& call) override;
};

// DropIn is the file that tells systemd how to treat a unit that the cluster runs: only the cluster may start it, and
// stops it first at shutdown. It does not survive a reboot. The permit beside it: see common/base/names.hpp.

class DropIn {
 public:
  /// `folder` is unit_folder(unit), or a directory of a test.
  DropIn(std::string unit, std::string folder) : unit_(std::move(unit)), folder_(std::move(folder)) {}

  std::string file() const;
  /// `is_late`: the unit is ordered after the cluster, so systemd stops it first.
  std::string text(bool is_late = false) const;
  bool is_there() const;
  /// Reports whether the guardian has withdrawn the permit, because the lease of this node had expired.
  bool is_taken_back() const;
  /// `id` is the unit's real name. The permit is written first: without it, the file would prevent a start.
  Result<void> write(std::string_view id, bool is_late = false) const;
  /// Returns true if there was something to remove.
  Result<bool> remove() const;

 private:
  std::string path(std::string_view name) const;
  std::string unit_, folder_;
};

}  // namespace systole::agents::systemd
