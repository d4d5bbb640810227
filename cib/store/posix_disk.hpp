// SPDX-License-Identifier: GPL-2.0-or-later
// The Disk port for a real directory: write to a temporary name, fsync, rename, fsync of the directory. Files have mode
// 0600, because a CIB may contain passwords.
#pragma once

#include "cib/store/disk.hpp"
#include "common/base/handles.hpp"

namespace systole::cib {

class PosixDisk final : public ports::Disk {
 public:
  /// Opens the directory, and creates it (0750) if only its last part is missing.
  static Result<PosixDisk> open(const std::string& path);

  Result<std::string> read(const std::string& name) override;
  Result<void> write_atomically(const std::string& name, std::string_view bytes) override;
  bool could_rewrite(const std::string& name, std::string_view bytes) override;
  bool lacks_space() const override { return lacks_space_; }
  Result<void> write_soon(const std::string& name, std::string_view bytes) override;
  Result<void> keep_as(const std::string& name, const std::string& other) override;
  Result<void> rename(const std::string& from, const std::string& to) override;
  Result<void> remove(const std::string& name) override;
  Result<std::vector<std::string>> list() override;

 private:
  PosixDisk(std::string path, Fd directory) : path_(std::move(path)), directory_(std::move(directory)) {}
  enum class Wait { until_synced, for_nothing };
  Result<void> replace(const std::string& name, std::string_view bytes, Wait wait);
  std::string full(const std::string& name) const { return path_ + "/" + name; }

  std::string path_;
  Fd directory_;
  bool lacks_space_ = false;
};

}  // namespace systole::cib
