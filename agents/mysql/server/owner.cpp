// SPDX-License-Identifier: GPL-2.0-or-later
#include "agents/mysql/server/owner.hpp"
#include <fcntl.h>
#include <fmt/format.h>
#include <grp.h>
#include <sys/stat.h>
#include <sys/xattr.h>
#include <unistd.h>
#include <array>
#include <cerrno>
#include <filesystem>
#include <map>
#include "agents/kit/rights.hpp"
#include "common/base/handles.hpp"
#include "common/base/text.hpp"
#include "common/os/child.hpp"
#include "common/os/clock.hpp"
#include "common/os/files.hpp"
#include "common/os/launch.hpp"

namespace systole::mysql {
namespace {

constexpr const char* label_attribute = "security.selinux";
constexpr Duration restorecon_timeout = 10s;
constexpr int label_depth_max = 8;  // a datadir has two levels

bool has_selinux() {
  return ::access("/sys/fs/selinux/enforce", F_OK) == 0;
}

/// Returns "" if the file has no label.
Result<std::string> label_of(const std::string& path) {
  std::array<char, 4096> label;
  const ssize_t size = ::getxattr(path.c_str(), label_attribute, label.data(), label.size());
  if (size >= 0) return std::string(label.data(), static_cast<std::size_t>(size));
  if (errno == ENODATA || errno == ENOTSUP) return std::string();
  return errno_error("reading the label");
}

/// `file` is a descriptor with O_PATH. Its name in /proc leads to the same file even if the owner renames something.
Result<void> set_labels(const Fd& file, const std::string& label, uid_t owner, int depth) {
  struct stat about {};
  if (::fstat(file.get(), &about) != 0) return errno_error("examining a file");
  if (about.st_uid != owner || !(S_ISREG(about.st_mode) || S_ISDIR(about.st_mode))) return {};
  const std::string path = fmt::format("/proc/self/fd/{}", file.get());
  const auto present = label_of(path);
  if (!present) return present.error();
  if (*present != label && ::setxattr(path.c_str(), label_attribute, label.data(), label.size(), 0) != 0)
    return errno_error("setting the label");
  if (!S_ISDIR(about.st_mode) || depth == label_depth_max) return {};
  std::error_code failed;
  for (std::filesystem::directory_iterator it(path, failed), end; !failed && it != end; it.increment(failed)) {
    const Fd entry(::openat(file.get(), it->path().filename().c_str(), O_PATH | O_NOFOLLOW | O_CLOEXEC));
    if (!entry && errno == ENOENT) continue;
    if (!entry) return errno_error("opening a file");
    if (auto done = set_labels(entry, label, owner, depth + 1); !done) return done;
  }
  return failed ? errno_error("reading a folder", failed.value()) : Result<void>();
}

Result<void> try_to_copy_label(const std::string& model, const std::string& folder, uid_t owner) {
  const auto label = label_of(model);
  if (!label) return label.error();
  if (label->empty()) return {};
  const Fd top(::open(folder.c_str(), O_PATH | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC));
  struct stat about {};
  if (!top || ::fstat(top.get(), &about) != 0) return errno_error("opening the folder");
  if (about.st_uid != owner) return Error{Errc::permission, "the folder belongs to another user"};
  return set_labels(top, *label, owner, 0);
}

}  // namespace

Result<ProcessUser> Owner::user() const {
  // The helper asks ten times a second, and the answer may come from a directory server. While that is down,
  // the last answer stays valid.
  thread_local std::map<std::pair<std::string, std::string>, std::pair<ProcessUser, Time>> known;
  auto& [last, valid_until] = known[{user_, group_}];
  if (boot_time() < valid_until) return last;
  auto user = user_by_name(user_);
  if (!user) return valid_until == Time{} ? user : last;
  if (const group* const wanted = ::getgrnam(group_.c_str())) user->group = wanted->gr_gid;
  valid_until = boot_time() + 1min;
  return last = *user;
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
  return rights ? systole::remove_file(path) : rights.error();
}

Result<void> Owner::flush_file(const std::string& path) const {
  const auto held = rights();
  if (!held) return Error{Errc::io, held.error().what};
  const Fd file(::open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK));
  if (!file || ::fsync(file.get()) != 0) return errno_error(fmt::format("flushing '{}'", path));
  return {};
}

Result<std::string> Owner::read_file(const std::string& path, std::size_t limit) const {
  const auto mine = rights();
  return mine ? systole::read_file(path, limit) : mine.error();
}

Result<std::string> Owner::read_tail(const std::string& path, std::uint64_t from) const {
  const auto mine = rights();
  if (!mine) return mine.error();
  const Fd file(::open(path.c_str(), O_RDONLY | O_NONBLOCK | O_CLOEXEC));
  struct stat about {};
  if (!file || ::fstat(file.get(), &about) != 0) return errno_error(fmt::format("cannot read '{}'", path));
  const auto size = static_cast<std::uint64_t>(about.st_size);
  std::string text(std::min<std::uint64_t>(size - std::min(size, from), file_bytes_max), '\0');
  const ssize_t got =
      text.empty() ? 0 : ::pread(file.get(), text.data(), text.size(), static_cast<off_t>(size - text.size()));
  if (got < 0) return errno_error(fmt::format("cannot read '{}'", path));
  text.resize(static_cast<std::size_t>(got));
  return text;
}

// A label is an extended attribute, so libselinux is not needed.

Result<void> restore_label(const std::string& path) {
  if (!has_selinux() || ::geteuid() != 0) return {};
  const auto ran = run_program({"restorecon", path}, process_environment(), Deadline::in(restorecon_timeout).at());
  // A container can see the host's SELinux, but has neither a policy nor this program.
  if (ran ? ran->code == 0 : ran.error().code == Errc::not_found) return {};
  return Error{Errc::io, fmt::format("cannot restore the SELinux label of '{}': {}", path,
                                     ran ? trim(ran->err) : std::string_view(ran.error().what))};
}

bool labels_need_admin(const std::string& folder) {
  const auto label = label_of(folder);
  const auto known = read_file("/proc/filesystems");
  return label && !label->empty() && !(known && known->contains("selinuxfs"));
}

Result<void> copy_label(const std::string& model, const std::string& folder, const Owner& owner) {
  const auto user = owner.user();
  if (!user) return user.error();
  // Labels are also kept while SELinux is disabled, because it may be enabled again.
  const auto done = try_to_copy_label(model, folder, user->user);
  if (done || !has_selinux()) return {};
  return Error{Errc::io,
               fmt::format("cannot give '{}' the SELinux label of '{}': {}", folder, model, done.error().what)};
}

}  // namespace systole::mysql
