// SPDX-License-Identifier: GPL-2.0-or-later
// `systole alert`: who is told what happens in the cluster.
#pragma once

#include <string>
#include <vector>

#include "cib/xml/alerts.hpp"
#include "common/base/result.hpp"
#include "tools/daemon_link.hpp"
#include "tools/program.hpp"

namespace systole::tools {

/// Returns the alerts in the CIB: those of `systole alert`, and those for other programs.
Result<std::vector<cib::Alert>> configured_alerts(DaemonLink& daemon);

struct AlertOptions {
  std::string recipient;   // a mail address, or the URL of a webhook
  std::string smtp, from;  // "": this machine's sendmail; systole@HOST
};

int add_recipient(ToolContext& here, const AlertOptions& options);
int remove_recipient(ToolContext& here, const std::string& recipient);
int list_recipients(ToolContext& here);
/// Sends a test message to all recipients, from this node.
int test_alerts(ToolContext& here);

/// Returns the host in the URL of a webhook, without login and port; nullopt if the recipient is not a webhook.
std::optional<std::string> webhook_host(const std::string& recipient);

}  // namespace systole::tools
