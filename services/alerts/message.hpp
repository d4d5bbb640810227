// SPDX-License-Identifier: GPL-2.0-or-later
// The message about an incident: what happened, what the cluster did, and what people must do. Pure.
#pragma once

#include <string>
#include <vector>

#include "common/wire/chronicle_entry.hpp"
#include "health/status.hpp"
#include "services/alerts/schedule.hpp"

namespace systole::alerts {

struct Message {
  std::string cluster, subject, text;  // text: several lines
  health::Health health = health::Health::well;
};

/// The subject has the verdict, and then a single reason.
Message message_about(const health::StatusView& now, const std::vector<wire::ChronicleEntry>& entries,
                      const Informed& known);
/// What `systole alert test` sends.
Message test_message(const health::StatusView& now);

/// The mail with its header. Lines end with a line feed.
std::string mail_text(const Message& message, const std::string& from, const std::string& to, std::int64_t now_s);
/// JSON for webhooks. Slack, Mattermost, Teams and others show the member "text".
/// Slack and Teams, recognized by the webhook's `host`, get their own formats.
std::string webhook_json(const Message& message, std::string_view host = {});

}  // namespace systole::alerts
