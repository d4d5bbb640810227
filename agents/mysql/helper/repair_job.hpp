// SPDX-License-Identifier: GPL-2.0-or-later
// The RepairPort of this machine.
#pragma once

#include <optional>
#include <string>

#include "agents/mysql/copy/reseed.hpp"
#include "agents/mysql/helper/instance.hpp"
#include "agents/mysql/policy/repair.hpp"

namespace systole::mysql {

class LocalRepairPort final : public RepairPort {
 public:
  /// `instance` must use `settings`, and both must outlive this object.
  LocalRepairPort(LocalInstance& instance, Settings& settings) : instance_(instance), settings_(settings) {}

  Result<void> start_job(RepairCause cause) override;
  Facts facts(const std::string& primary, Time deadline) override;
  Result<std::string> roll_back(const Lock& lock, const std::string& primary, const Progress& progress) override;
  CopyFacts copy_facts() override;
  Result<void> check_room() override;
  Result<void> fetch_copy(const std::string& donor, const Progress& progress,
                          const std::function<void()>& begins) override;
  Result<void> adopt_copy(const Lock& lock, const Record& own, bool disposable) override;

 private:
  LocalInstance& instance_;
  Settings& settings_;
  std::optional<Reseed> reseed_;  // of the last fetch_copy()
};

}  // namespace systole::mysql
