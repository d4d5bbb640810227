// SPDX-License-Identifier: GPL-2.0-or-later
// `systole alert`: who is told what happens in the cluster.
#pragma once

#include <string>
#include "common/base/result.hpp"
#include "common/client/tool.hpp"

namespace systole::tools {

struct AlertOptions {
  std::string recipient;   // a mail address, or the URL of a webhook
  std::string smtp, from;  // "": this machine's sendmail; systole@HOST
};

int add_recipient(ToolContext& context, const AlertOptions& options);
int remove_recipient(ToolContext& context, const std::string& recipient);
int list_recipients(ToolContext& context);
/// Sends a test message to all recipients, from this node.
int test_alerts(ToolContext& context);

// `systole web`: turns the web page on and off, on all nodes.

/// `listen`: an address with or without a port, as in "192.0.2.1:7630"; "*" for all.
int enable_web(ToolContext& context, const std::string& listen);
int disable_web(ToolContext& context);

}  // namespace systole::tools
