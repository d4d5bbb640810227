// SPDX-License-Identifier: GPL-2.0-or-later
// Lists the receipts that receipt_folder.hpp has saved on this node, and remembers which ones the administrator has
// seen.
#pragma once

#include <set>
#include <string>
#include <string_view>

#include "agents/kit/values.hpp"
#include "agents/mysql/protocol/report.hpp"
#include "common/base/result.hpp"

namespace systole::mysql {

/// Returns the folder of all receipts on this node.
std::string receipts_folder(const agents::Paths& paths);
/// Returns the names of the receipts below `folder`, oldest first; "" is all resources.
std::set<std::string> receipts_in(const std::string& folder, const std::string& resource);
/// Returns the name of a receipt. `start` begins with the time. `lost`: clients got an acknowledgement for its writes.
std::string receipt_name(std::string_view start, std::string_view resource, bool lost);
/// Returns the worst kind of receipt that was saved since the administrator listed them.
Receipts unread_receipts(const std::string& folder, const std::string& resource);
Result<void> mark_receipts_as_read(const std::string& folder);

}  // namespace systole::mysql
