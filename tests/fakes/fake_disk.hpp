// SPDX-License-Identifier: GPL-2.0-or-later
// A simulated disk that keeps only what was synced. Every operation consists of the steps that a kernel would take. At
// each step, the operation can fail (it returns an Error) or the power can fail (it throws PowerCut). After a power
// failure, unsynced changes may or may not be on the disk; restart() lets the test choose.
#pragma once

#include <cstdint>
#include <limits>
#include <map>
#include <memory>
#include <set>
#include <string>

#include "cib/store/disk.hpp"

namespace systole::fakes {

struct PowerCut {};

class FakeDisk final : public ports::Disk {
 public:
  static constexpr std::uint64_t nowhere = std::numeric_limits<std::uint64_t>::max();

  // Faults at a numbered step, counted from 0 since the last restart.
  std::uint64_t fail_at = nowhere;
  std::uint64_t cut_at = nowhere;
  bool full = false;                // no file can be written
  std::size_t files_max = nowhere;  // there is room for so many files
  bool unreadable = false;          // neither the directory nor any file can be read
  std::uint64_t steps() const { return steps_; }

  /// Starts the machine after a power failure. lucky: unsynced changes of names are on the disk. Unsynced contents
  /// never are.
  void restart(bool lucky) {
    if (lucky) {
      on_disk_ = names_;
    } else {
      names_ = on_disk_;
    }
    for (auto& [name, file] : names_) file->bytes = file->synced;
    forget_faults();
  }
  void forget_faults() {
    fail_at = cut_at = nowhere;
    full = unreadable = false;
    steps_ = 0;
  }

  /// Changes a byte of a stored file, as a defective disk would.
  void damage(const std::string& name, std::size_t at) {
    File& file = *names_.at(name);
    file.bytes.at(at) = static_cast<char>(file.bytes.at(at) ^ 0x20);
    file.synced = file.bytes;
  }
  void cut_short(const std::string& name, std::size_t size) {
    File& file = *names_.at(name);
    file.bytes.resize(size);
    file.synced = file.bytes;
  }
  bool has(const std::string& name) const { return names_.contains(name); }

  Result<std::string> read(const std::string& name) override {
    if (unreadable) return Error{Errc::io, "reading " + name + ": Input/output error"};
    const auto found = names_.find(name);
    if (found == names_.end()) return Error{Errc::not_found, name + ": No such file or directory"};
    return found->second->bytes;
  }

  bool could_rewrite(const std::string& name, std::string_view bytes) override {
    return !full && !unreadable && count_files() < files_max && has(name) && names_.at(name)->synced == bytes;
  }

  Result<void> write_atomically(const std::string& name, std::string_view bytes) override {
    const std::string temporary = "." + name + ".new";
    auto file = std::make_shared<File>();
    if (auto ok = step("creating " + temporary); !ok) return ok;
    lacks_space_ = full || count_files() >= files_max;
    names_[temporary] = file;
    file->bytes = bytes.substr(0, bytes.size() / 2);
    if (auto ok = step("writing " + temporary); !ok || lacks_space_) {
      names_.erase(temporary);
      return lacks_space_ ? Error{Errc::io, "writing " + temporary + ": No space left on device"} : ok;
    }
    file->bytes = bytes;
    if (auto ok = step("fsync of " + temporary); !ok) return ok;
    file->synced = file->bytes;
    if (auto ok = step("renaming " + temporary); !ok) return ok;
    names_[name] = file;
    names_.erase(temporary);
    return sync_directory();
  }

  bool lacks_space() const override { return lacks_space_; }

  Result<void> write_soon(const std::string& name, std::string_view bytes) override {
    if (auto ok = step("writing " + name); !ok || full)
      return full ? Error{Errc::io, "writing " + name + ": No space left on device"} : ok;
    auto file = std::make_shared<File>();
    file->bytes = bytes;
    names_[name] = file;
    return {};
  }

  Result<void> keep_as(const std::string& name, const std::string& other) override {
    if (auto ok = step("removing " + other); !ok) return ok;
    names_.erase(other);
    if (auto ok = step("linking " + other); !ok) return ok;
    const auto found = names_.find(name);
    if (found == names_.end()) return Error{Errc::not_found, name + ": No such file or directory"};
    names_[other] = found->second;
    return {};
  }

  Result<void> rename(const std::string& from, const std::string& to) override {
    if (auto ok = step("renaming " + from); !ok) return ok;
    const auto found = names_.find(from);
    if (found == names_.end()) return Error{Errc::not_found, from + ": No such file or directory"};
    names_[to] = found->second;
    names_.erase(from);
    return sync_directory();
  }

  Result<void> remove(const std::string& name) override {
    if (auto ok = step("removing " + name); !ok) return ok;
    names_.erase(name);
    return {};
  }

  Result<std::vector<std::string>> list() override {
    if (unreadable) return Error{Errc::io, "reading the directory: Input/output error"};
    std::vector<std::string> found;
    for (const auto& [name, file] : names_) found.push_back(name);
    return found;
  }

 private:
  struct File {
    std::string bytes, synced;
  };

  /// A file with several names counts once.
  std::size_t count_files() const {
    std::set<const File*> files;
    for (const auto& [name, file] : names_) files.insert(file.get());
    return files.size();
  }
  Result<void> step(const std::string& what) {
    const std::uint64_t now = steps_++;
    if (now == cut_at) throw PowerCut{};
    if (now == fail_at) return Error{Errc::io, what + ": Input/output error"};
    return {};
  }
  Result<void> sync_directory() {
    if (auto ok = step("fsync of the directory"); !ok) return ok;
    on_disk_ = names_;
    return {};
  }

  std::map<std::string, std::shared_ptr<File>> names_, on_disk_;
  std::uint64_t steps_ = 0;
  bool lacks_space_ = false;
};

}  // namespace systole::fakes
