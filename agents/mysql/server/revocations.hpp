// SPDX-License-Identifier: GPL-2.0-or-later
// The REVOKE statements that have shut clients out of this replica (ADR 74). A new copy has the primary's privileges,
// so it repeats them before it admits clients. Otherwise the same client would cause copy after copy.
#pragma once

#include <string>

#include "agents/mysql/server/manifest.hpp"

namespace systole::mysql {

class Revocations : public ManifestEntry {
 public:
  explicit Revocations(const Settings& settings) : Revocations(settings, settings.datadir) {}
  Revocations(const Settings& settings, const std::string& folder) : ManifestEntry(settings, folder, "revoked") {}

  Result<void> add(const std::string& statement) const;
  /// Returns lines for an init-file. They ignore errors, because an account may have been dropped.
  Result<std::string> script() const;
};

}  // namespace systole::mysql
