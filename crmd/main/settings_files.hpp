// SPDX-License-Identifier: GPL-2.0-or-later
// The texts of this machine's cluster.conf and key file, and how an ipc::EditSettings changes them. Everything else in
// the files stays as it is, so that they can differ in what concerns only one machine.
#pragma once

#include <string>

#include "common/base/result.hpp"
#include "common/wire/ipc.hpp"
#include "crmd/main/startup.hpp"

namespace systole {

struct SettingsFiles {
  std::string conf_path, conf, keys_path, keys;

  static Result<SettingsFiles> read(const std::string& conf_path);
  /// Fails if the result would be invalid, or if the edit names a word that the members do not share.
  Result<SettingsFiles> edited(const wire::ipc::EditSettings& edit) const;
  bool are_in_force(const Setting& running) const;
  Result<void> write() const;
  bool operator==(const SettingsFiles&) const = default;
};

/// Returns false only if this node is known to have no request to change the settings.
bool may_have_request(const std::string& conf_path);
/// Stores that request, which only the tools understand. "" removes it.
Result<void> write_request(const std::string& conf_path, const std::string& bytes);

/// Renames cluster.conf, so that crmd does not start again.
Result<void> set_settings_aside(const std::string& conf_path);

}  // namespace systole
