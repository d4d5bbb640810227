// SPDX-License-Identifier: GPL-2.0-or-later
// Reads the alerts section of a CIB: who is told what happens in the cluster. Names follow Pacemaker Explained.
#pragma once

#include <string>
#include <string_view>
#include <vector>
#include "cib/model/configuration.hpp"
#include "common/base/result.hpp"

namespace systole::cib {

struct Recipient {
  std::string id, value;  // value: an address, a file, or whatever the alert's program expects
  Pairs instance, meta;   // those of the alert included
  bool operator==(const Recipient&) const = default;
};

struct Alert {
  std::string id, path;               // path: the program to run
  std::vector<Recipient> recipients;  // without any, the program is run once, with an empty value
  bool nodes = true, resources = true, fencing = true, attributes = false;  // what is selected
  std::vector<std::string> attribute_names = {};                            // empty: all
  bool operator==(const Alert&) const = default;
};

/// `section` is what a query of the section returns: <alerts>…</alerts>. Rules in attribute sets are not supported;
/// such sets are ignored.
Result<std::vector<Alert>> parse_alerts(std::string_view section);

/// Returns the host in the URL of a webhook, without login and port; nullopt if the recipient is not a webhook.
std::optional<std::string> webhook_host(const std::string& recipient);

}  // namespace systole::cib
