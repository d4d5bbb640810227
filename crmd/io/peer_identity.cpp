// SPDX-License-Identifier: GPL-2.0-or-later
#include "crmd/io/peer_identity.hpp"

#include <fmt/format.h>
#include <grp.h>
#include <pwd.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cstdio>
#include <memory>
#include <string_view>

#include "common/base/handles.hpp"

namespace systole::io {
namespace {

constexpr std::string_view privileged_user = "hacluster", privileged_group = "haclient";

using File = std::unique_ptr<std::FILE, Release<std::fclose>>;

uid_t number_of_user(std::string_view name, const std::string& path) {
  const File file(std::fopen(path.c_str(), "re"));
  while (const passwd* const entry = file ? ::fgetpwent(file.get()) : nullptr)
    if (entry->pw_name == name) return entry->pw_uid;
  return 0;
}

gid_t number_of_group(std::string_view name, const std::string& path) {
  const File file(std::fopen(path.c_str(), "re"));
  while (const group* const entry = file ? ::fgetgrent(file.get()) : nullptr)
    if (entry->gr_name == name) return entry->gr_gid;
  return 0;
}

}  // namespace

Result<void> admit_tools(const std::string& path, const AccountFiles& files) {
  const std::string tried = fmt::format("cannot change the owner of the socket {} to user {} and group {}", path,
                                        privileged_user, privileged_group);
  // Changing the mode of another user's file, as after a re-exec, would need one more capability.
  if (::chown(path.c_str(), ::geteuid(), static_cast<gid_t>(-1)) != 0) return errno_error(tried);
  if (::chmod(path.c_str(), 0660) != 0) return errno_error(tried);
  if (::geteuid() != 0) return {};
  if (::chown(path.c_str(), number_of_user(privileged_user, files.users),
              number_of_group(privileged_group, files.groups)) != 0)
    return errno_error(tried);
  return {};
}

std::optional<std::uint32_t> user_of_peer(int socket) {
  ucred peer{};
  socklen_t size = sizeof peer;
  if (::getsockopt(socket, SOL_SOCKET, SO_PEERCRED, &peer, &size) != 0) return {};
  return peer.uid;
}

std::string name_of_user(std::uint32_t uid, const AccountFiles& files) {
  if (uid == 0) return "root";
  const File file(std::fopen(files.users.c_str(), "re"));
  while (const passwd* const entry = file ? ::fgetpwent(file.get()) : nullptr)
    if (entry->pw_uid == uid) return entry->pw_name;
  return std::to_string(uid);
}

std::vector<std::string> groups_of_user(const std::string& name, const AccountFiles& files) {
  std::optional<gid_t> first;
  if (const File file(std::fopen(files.users.c_str(), "re")); file)
    while (const passwd* const entry = ::fgetpwent(file.get()))
      if (entry->pw_name == name) first = entry->pw_gid;
  std::vector<std::string> groups;
  const File file(std::fopen(files.groups.c_str(), "re"));
  while (const group* const entry = file ? ::fgetgrent(file.get()) : nullptr) {
    bool member = first == entry->gr_gid;
    for (char** one = entry->gr_mem; *one != nullptr && !member; ++one) member = *one == name;
    if (member) groups.emplace_back(entry->gr_name);
  }
  return groups;
}

}  // namespace systole::io
