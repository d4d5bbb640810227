// SPDX-License-Identifier: GPL-2.0-or-later
// Lists the archives that archive_folder.hpp has saved on this node, and remembers which ones the administrator has
// seen.
#pragma once

#include <set>
#include <string>
#include <string_view>

#include "agents/kit/values.hpp"
#include "agents/mysql/protocol/report.hpp"
#include "common/base/result.hpp"

namespace systole::mysql {

/// Returns the folder of all archives on this node.
std::string archives_folder(const agents::Paths& paths);
/// Returns whether an archive of the resource can have this name; "" is any resource.
bool is_archive_name(const std::string& name, const std::string& resource);
/// Returns the names of the archives below `folder`; "" is all resources.
Result<std::set<std::string>> archives_in(const std::string& folder, const std::string& resource);
/// Returns the name of an archive. `start` begins with the time.
std::string archive_name(std::string_view start, std::string_view resource, Archives kind);
/// Returns the worst kind of archive that was saved since the administrator listed them.
Result<Archives> unread_archives(const std::string& folder, const std::string& resource);
/// `names` are all that were listed.
Result<void> mark_archives_as_read(const std::string& folder, const std::set<std::string>& names);

}  // namespace systole::mysql
