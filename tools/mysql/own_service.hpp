// SPDX-License-Identifier: GPL-2.0-or-later
// The services that start a database server at boot and must be disabled in a cluster: systemd units, or init scripts
// if systemd is not running.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "common/base/result.hpp"

namespace systole::tools {

struct OwnService {
  enum class Kind { unit, script } kind = Kind::unit;
  std::string name;  // "mariadb.service", or "mariadb" for /etc/init.d/mariadb
  bool active = false, enabled = false;
  bool operator==(const OwnService&) const = default;
};

/// "unit mariadb.service active enabled".
std::string describe(const OwnService& service);
std::optional<OwnService> parse_service(std::string_view text);

/// Parses the output of `systemctl show --property=Id,LoadState,ActiveState,UnitFileState UNIT…`. A unit with several
/// names counts once; masked ones and those that are not installed are omitted.
std::vector<OwnService> parse_units(std::string_view shown);

Result<std::vector<OwnService>> find_services();

/// These functions wait until the operation is complete, and succeed if nothing is to be done.
Result<void> stop_service(const OwnService& service);
Result<void> start_service(const OwnService& service);
Result<void> disable_service(const OwnService& service);
Result<void> enable_service(const OwnService& service);

}  // namespace systole::tools
