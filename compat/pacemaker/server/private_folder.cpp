// SPDX-License-Identifier: GPL-2.0-or-later
#include "compat/pacemaker/server/private_folder.hpp"

#include <endian.h>
#include <fcntl.h>
#include <fmt/format.h>
#include <linux/posix_acl.h>
#include <linux/posix_acl_xattr.h>
#include <sys/stat.h>
#include <sys/xattr.h>
#include <unistd.h>

#include <array>
#include <string>
#include <utility>

namespace {

std::string newest_folder;

}  // namespace

extern "C" [[gnu::used, gnu::visibility("default")]] int chmod(const char* path, mode_t mode) noexcept {
  const std::string_view name = path;
  constexpr std::string_view prefix = "/dev/shm/qb-";
  if (!name.starts_with(prefix) || name.find('/', prefix.size()) != std::string_view::npos)
    return ::fchmodat(AT_FDCWD, path, mode, 0);
  newest_folder = name;  // it keeps the mode 0700 of mkdtemp()
  return 0;
}

namespace systole::pacemaker {

Result<void> open_new_folder_to(uid_t user) {
  const std::string folder = std::exchange(newest_folder, {});
  if (folder.empty()) return Error{Errc::not_found, "this version of libqb makes no folder that can be kept private"};
  if (user == 0 || user == ::geteuid()) return {};
  const auto entry = [](std::uint16_t tag, std::uint16_t rights, std::uint32_t id = ~0U) {
    return posix_acl_xattr_entry{htole16(tag), htole16(rights), htole32(id)};
  };
  const struct {
    posix_acl_xattr_header header;
    std::array<posix_acl_xattr_entry, 5> entries;
  } acl{{htole32(POSIX_ACL_XATTR_VERSION)},
        {entry(ACL_USER_OBJ, ACL_READ | ACL_WRITE | ACL_EXECUTE), entry(ACL_USER, ACL_READ | ACL_EXECUTE, user),
         entry(ACL_GROUP_OBJ, 0), entry(ACL_MASK, ACL_READ | ACL_EXECUTE), entry(ACL_OTHER, 0)}};
  if (::lsetxattr(folder.c_str(), "system.posix_acl_access", &acl, sizeof acl, 0) == 0) return {};
  return errno_error(fmt::format("cannot open {} to user {} with a POSIX ACL", folder, user));
}

}  // namespace systole::pacemaker
