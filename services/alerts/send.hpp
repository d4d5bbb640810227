// SPDX-License-Identifier: GPL-2.0-or-later
// Sends a message by mail or to a webhook.
#pragma once

#include "cib/xml/alerts.hpp"
#include "common/base/result.hpp"
#include "services/alerts/message.hpp"

namespace systole::alerts {

/// The recipient's value is a mail address, or the URL of a webhook (http or https). Mail goes to the server in the
/// attribute `smtp`, such as smtp://mail.example.org:587 or smtps://USER:PASSWORD@mail.example.org, and without one to
/// this machine's sendmail. The attribute `from` is the sender's address. May take half a minute.
Result<void> send(const Message& message, const cib::Recipient& recipient, std::int64_t now_s);

}  // namespace systole::alerts
