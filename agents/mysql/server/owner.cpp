// SPDX-License-Identifier: GPL-2.0-or-later
#include "agents/mysql/server/owner.hpp"

#include <fcntl.h>
#include <fmt/format.h>
#include <grp.h>
#include <sys/stat.h>
#include <unistd.h>

#include "agents/kit/rights.hpp"
#include "agents/mysql/server/labels.hpp"
#include "common/base/handles.hpp"
#include "common/os/files.hpp"
#include "common/os/launch.hpp"

namespace systole::mysql {

Result<ProcessUser> Owner::user() const {
  auto user = user_by_name(user_);
  if (!user) return user;
  if (const group* const wanted = ::getgrnam(group_.c_str())) user->group = wanted->gr_gid;
  return user;
}

Result<agents::Rights> Owner::rights() const {
  const auto own = user();
  return own ? agents::Rights::of(*own) : own.error();
}

namespace {

/// Creates missing parents as root's, as far as the user cannot change the path.
Result<Fd> provide_parent(const std::string& path, const ProcessUser& user) {
  auto folder = agents::open_trusted_folder(path, user);
  if (folder || folder.error().code != Errc::not_found || path == "/") return folder;
  const auto parent = provide_parent(folder_of(path), user);
  if (!parent) return parent.error();
  const std::string name = last_part(path);
  if (::mkdirat(parent->get(), name.c_str(), 0755) != 0 && errno != EEXIST)
    return errno_error(fmt::format("creating '{}'", path));
  return agents::open_trusted_folder(path, user);
}

/// Creates the folder as the user, who can change its path anyway.
Result<void> provide_own(const std::string& path, mode_t mode, const ProcessUser& user) {
  const auto rights = agents::Rights::of(user);
  if (!rights) return rights.error();
  if (const auto made = make_folder(path); !made) return made;
  return ::chmod(path.c_str(), mode) == 0 ? Result<void>() : errno_error(fmt::format("setting the mode of '{}'", path));
}

}  // namespace

Result<void> Owner::provide_folder(const std::string& path, mode_t mode) const {
  const auto own = user();
  if (!own) return own.error();
  if (::geteuid() != 0) return provide_own(path, mode, *own);
  const auto parent = provide_parent(folder_of(path), *own);
  if (!parent && parent.error().code == Errc::permission) return provide_own(path, mode, *own);
  if (!parent) return parent.error();
  const std::string name = last_part(path);
  const bool is_new = ::mkdirat(parent->get(), name.c_str(), mode) == 0;
  if (!is_new && errno != EEXIST) return errno_error(fmt::format("creating '{}'", path));
  if (auto labelled = is_new ? restore_label(path) : Result<void>(); !labelled) {
    ::unlinkat(parent->get(), name.c_str(), AT_REMOVEDIR);  // the next attempt must find it missing again
    return labelled;
  }
  const Fd folder(::openat(parent->get(), name.c_str(), O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC));
  if (!folder) return errno_error(fmt::format("opening '{}'", path));
  if (::fchown(folder.get(), own->user, own->group) != 0)
    return errno_error(fmt::format("giving '{}' to {}:{}", path, user_, group_));
  if (::fchmod(folder.get(), mode) != 0) return errno_error(fmt::format("setting the mode of '{}'", path));
  return {};
}

Result<void> Owner::remove_file(const std::string& path) const {
  const auto own = user();
  if (!own) return own.error();
  const std::string name = last_part(path);
  const auto folder =
      ::geteuid() == 0 ? agents::open_trusted_folder(folder_of(path), *own) : Result<Fd>(Error{Errc::permission, {}});
  if (folder) {
    if (::unlinkat(folder->get(), name.c_str(), 0) == 0 || errno == ENOENT) return {};
    return errno_error(fmt::format("removing '{}'", path));
  }
  if (folder.error().code == Errc::not_found) return {};
  const auto rights = agents::Rights::of(*own);
  if (!rights) return rights.error();
  if (::unlink(path.c_str()) == 0 || errno == ENOENT) return {};
  return errno_error(fmt::format("removing '{}'", path));
}

Result<std::string> Owner::read_file(const std::string& path, std::size_t limit) const {
  const auto mine = rights();
  return mine ? systole::read_file(path, limit) : mine.error();
}

}  // namespace systole::mysql
