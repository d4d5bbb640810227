// SPDX-License-Identifier: GPL-2.0-or-later
// A label is an extended attribute, so libselinux is not needed.
#include "agents/mysql/server/labels.hpp"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/stat.h>
#include <sys/xattr.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <filesystem>

#include "common/base/handles.hpp"
#include "common/base/text.hpp"
#include "common/os/child.hpp"
#include "common/os/clock.hpp"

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

Result<void> try_to_copy_label(const std::string& model, const std::string& folder) {
  const auto label = label_of(model);
  if (!label) return label.error();
  if (label->empty()) return {};
  const Fd top(::open(folder.c_str(), O_PATH | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC));
  struct stat about {};
  if (!top || ::fstat(top.get(), &about) != 0) return errno_error("opening the folder");
  return set_labels(top, *label, about.st_uid, 0);
}

}  // namespace

Result<void> restore_label(const std::string& path) {
  if (!has_selinux() || ::geteuid() != 0) return {};
  const auto ran = run_program({"restorecon", path}, process_environment(), Deadline::in(restorecon_timeout).at());
  // A container can see the host's SELinux, but has neither a policy nor this program.
  if (ran ? ran->code == 0 : ran.error().code == Errc::not_found) return {};
  return Error{Errc::io, fmt::format("cannot restore the SELinux label of '{}': {}", path,
                                     ran ? trim(ran->err) : std::string_view(ran.error().what))};
}

Result<void> copy_label(const std::string& model, const std::string& folder) {
  // Labels are also kept while SELinux is disabled, because it may be enabled again.
  const auto done = try_to_copy_label(model, folder);
  if (done || !has_selinux()) return {};
  return Error{Errc::io,
               fmt::format("cannot give '{}' the SELinux label of '{}': {}", folder, model, done.error().what)};
}

}  // namespace systole::mysql
