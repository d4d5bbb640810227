// SPDX-License-Identifier: GPL-2.0-or-later
// Looks up users and groups in the local files only. The name service can hang, and a static program crashes when it
// loads one of its modules. A file that cannot be read has no entries, and so grants no right.
#pragma once

#include <sys/types.h>

#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace systole {

struct AccountFiles {
  std::string users = "/etc/passwd", groups = "/etc/group";
};

std::optional<uid_t> local_user_id(std::string_view name, const AccountFiles& files = {});
std::optional<gid_t> local_group_id(std::string_view name, const AccountFiles& files = {});
/// Returns the number as text if no user has it.
std::string local_user_name(uid_t id, const AccountFiles& files = {});
/// Returns the names of the user's primary group and of all others.
std::vector<std::string> local_groups_of(std::string_view user, const AccountFiles& files = {});

}  // namespace systole
