// SPDX-License-Identifier: GPL-2.0-or-later
// LeaseFile is the guardian's side of the lease page: it creates the file if it is missing, and maps it. The file
// outlives the guardian, so that the next one knows immediately how long the lease lasts.
#pragma once

#include <optional>
#include <string>
#include <utility>
#include <vector>
#include "common/base/result.hpp"
#include "common/base/time.hpp"
#include "guardian/core/guardian.hpp"
#include "guardian/core/protocol.hpp"

namespace systole::guardian {

/// Returns the kernel's id of this boot; "" if it cannot be read.
std::string boot_id();

class LeaseFile {
 public:
  static Result<LeaseFile> open(const std::string& path);
  LeaseFile(LeaseFile&& other) noexcept : page_(std::exchange(other.page_, nullptr)), new_(other.new_) {}
  ~LeaseFile();

  /// Reports whether no guardian has used the file since this machine booted.
  bool is_new() const { return new_; }
  /// Returns the end of the lease; nullopt if there is none.
  std::optional<Time> until() const;
  void stamp(Time now) { page_->guardian_seen_ns.store(now.time_since_epoch().count(), std::memory_order_release); }
  /// Clears the lease at a normal exit, so that the next guardian starts without one.
  void clear() { page_->until_ns.store(0, std::memory_order_release); }

 private:
  LeaseFile(LeasePage* page, bool is_new) : page_(page), new_(is_new) {}
  LeasePage* page_;
  bool new_;
};

// StateFile stores what must be stopped at the end of the lease, for the next guardian: if this one is killed together
// with crmd, no other process knows. It is in the same tmpfs as the lease page, in the format of the protocol.

class StateFile {
 public:
  explicit StateFile(std::string path) : path_(std::move(path)) {}

  /// Replaces the file atomically.
  Result<void> save(const std::vector<ActiveResource>& active) const;
  /// Returns an empty list if there is no file. Errc::protocol: the file is invalid.
  Result<std::vector<ActiveResource>> load() const;
  void remove() const;

 private:
  std::string path_;
};

}  // namespace systole::guardian
