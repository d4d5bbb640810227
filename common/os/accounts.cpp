// SPDX-License-Identifier: GPL-2.0-or-later
#include "common/os/accounts.hpp"

#include <grp.h>
#include <pwd.h>

#include <cstdio>
#include <memory>

#include "common/base/handles.hpp"

namespace systole {
namespace {

/// Returns the first entry that matches. It is valid until the next call.
template <class Entry>
const Entry* find_account(const std::string& path, Entry* (*next)(std::FILE*), const auto& matches) {
  const std::unique_ptr<std::FILE, Release<std::fclose>> file(std::fopen(path.c_str(), "re"));
  while (const Entry* const entry = file ? next(file.get()) : nullptr)
    if (matches(*entry)) return entry;
  return nullptr;
}

const passwd* user_named(std::string_view name, const AccountFiles& files) {
  return find_account(files.users, ::fgetpwent, [&](const passwd& each) { return each.pw_name == name; });
}

}  // namespace

std::optional<uid_t> local_user_id(std::string_view name, const AccountFiles& files) {
  const passwd* const found = user_named(name, files);
  return found != nullptr ? std::optional(found->pw_uid) : std::nullopt;
}

std::optional<gid_t> local_group_id(std::string_view name, const AccountFiles& files) {
  const group* const found =
      find_account(files.groups, ::fgetgrent, [&](const group& each) { return each.gr_name == name; });
  return found != nullptr ? std::optional(found->gr_gid) : std::nullopt;
}

std::string local_user_name(uid_t id, const AccountFiles& files) {
  if (id == 0) return "root";
  const passwd* const found =
      find_account(files.users, ::fgetpwent, [&](const passwd& each) { return each.pw_uid == id; });
  return found != nullptr ? found->pw_name : std::to_string(id);
}

std::vector<std::string> local_groups_of(std::string_view user, const AccountFiles& files) {
  const passwd* const account = user_named(user, files);
  const std::optional<gid_t> primary = account != nullptr ? std::optional(account->pw_gid) : std::nullopt;
  std::vector<std::string> names;
  find_account(files.groups, ::fgetgrent, [&](const group& each) {
    bool is_member = primary == each.gr_gid;
    for (char** member = each.gr_mem; *member != nullptr && !is_member; ++member) is_member = *member == user;
    if (is_member) names.emplace_back(each.gr_name);
    return false;
  });
  return names;
}

}  // namespace systole
