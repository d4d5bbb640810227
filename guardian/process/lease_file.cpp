// SPDX-License-Identifier: GPL-2.0-or-later
#include "guardian/process/lease_file.hpp"
#include <fcntl.h>
#include <fmt/format.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>
#include <cerrno>
#include <cstdio>
#include <new>
#include "common/base/handles.hpp"
#include "common/base/text.hpp"
#include "guardian/core/protocol.hpp"

namespace systole::guardian {

std::string boot_id() {
  const Fd file(::open("/proc/sys/kernel/random/boot_id", O_RDONLY | O_CLOEXEC));
  char text[64] = {};
  const ssize_t got = file ? ::read(file.get(), text, sizeof text - 1) : 0;
  return std::string(trim(std::string_view(text, got > 0 ? static_cast<std::size_t>(got) : 0)));
}

Result<LeaseFile> LeaseFile::open(const std::string& path) {
  // Without the id, the page of this boot would be taken for an old one, and its lease and resources be forgotten.
  const std::string boot = boot_id();
  if (boot.empty()) return errno_error("cannot read /proc/sys/kernel/random/boot_id");
  const Fd file(::open(path.c_str(), O_RDWR | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0600));
  struct stat about {};
  if (!file || ::fstat(file.get(), &about) != 0) return errno_error(fmt::format("cannot open {}", path));
  if (about.st_size != static_cast<off_t>(lease_page_bytes)) {
    // Write the page, not only extend the file: without room for it on a full disk, the first store would be fatal.
    const std::string zeros(lease_page_bytes, '\0');
    if (::ftruncate(file.get(), 0) != 0 ||
        ::pwrite(file.get(), zeros.data(), zeros.size(), 0) != static_cast<ssize_t>(zeros.size()))
      return errno_error(fmt::format("cannot write {}", path));
  }
  void* const memory = ::mmap(nullptr, lease_page_bytes, PROT_READ | PROT_WRITE, MAP_SHARED, file.get(), 0);
  if (memory == MAP_FAILED) return errno_error(fmt::format("cannot map {}", path));
  auto* page = static_cast<LeasePage*>(memory);
  const bool is_new = !belongs_to(*page, boot);
  if (is_new) {
    page = new (memory) LeasePage{};
    boot.copy(page->boot, sizeof page->boot - 1);
    page->version = lease_version;
    page->magic = lease_magic;
  }
  return LeaseFile(page, is_new);
}

LeaseFile::~LeaseFile() {
  if (page_ != nullptr) ::munmap(page_, lease_page_bytes);
}

std::optional<Time> LeaseFile::until() const {
  const std::int64_t until = page_->until_ns.load(std::memory_order_acquire);
  if (until <= 0) return std::nullopt;
  return Time{Duration{until}};
}

Result<void> StateFile::save(const std::vector<ActiveResource>& active) const {
  if (active.empty()) {
    remove();
    return {};
  }
  const auto bytes = encode(FromCrmd{GuardList{0, active}});
  if (!bytes) return bytes.error();
  const std::string fresh = path_ + ".new";
  const Fd file(::open(fresh.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC | O_NOFOLLOW, 0600));
  if (!file || ::write(file.get(), bytes->data(), bytes->size()) != static_cast<ssize_t>(bytes->size()) ||
      std::rename(fresh.c_str(), path_.c_str()) != 0)
    return errno_error(fmt::format("cannot write {}", path_));
  return {};
}

Result<std::vector<ActiveResource>> StateFile::load() const {
  const Fd file(::open(path_.c_str(), O_RDONLY | O_CLOEXEC | O_NOFOLLOW));
  if (!file && errno == ENOENT) return std::vector<ActiveResource>{};
  std::string bytes(message_bytes_max + 1, '\0');
  const ssize_t got = file ? ::read(file.get(), bytes.data(), bytes.size()) : -1;
  if (got < 0) return errno_error(fmt::format("cannot read {}", path_));
  const auto message = decode_from_crmd(std::string_view(bytes).substr(0, static_cast<std::size_t>(got)));
  if (!message) return message.error();
  const auto* const list = std::get_if<GuardList>(&*message);
  if (list == nullptr) return Error{Errc::protocol, fmt::format("{} is damaged", path_)};
  return list->active;
}

void StateFile::remove() const {
  ::unlink(path_.c_str());
}

}  // namespace systole::guardian
