// SPDX-License-Identifier: GPL-2.0-or-later
// A directory whose files survive power failures: what the configuration's store needs of a file system. Names are
// plain file names in it. Calls block; the daemon makes them on its worker thread. The implementation is
// cib/store/posix_disk; tests/fakes/fake_disk simulates failures.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "common/base/result.hpp"

namespace systole::ports {

class Disk {
 public:
  virtual ~Disk() = default;
  /// Returns the whole file; Errc::not_found if there is none.
  virtual Result<std::string> read(const std::string& name) = 0;
  /// After success, the new content survives a power failure. Until then, and after an error, the file has either its
  /// old or its new content.
  virtual Result<void> write_atomically(const std::string& name, std::string_view bytes) = 0;
  /// Returns whether the device has this content, and nothing is known that would prevent its replacement. It writes
  /// nothing, but hangs if the device or the file system does.
  virtual bool could_rewrite(const std::string& name, std::string_view bytes) = 0;
  /// Returns whether the last atomic write failed because the disk or a quota is full.
  virtual bool lacks_space() const = 0;
  /// Does not wait for the disk. After a power failure, the file may have its old content or be empty.
  virtual Result<void> write_soon(const std::string& name, std::string_view bytes) = 0;
  /// Gives the same content a second name, replacing an existing file. Durable after the next atomic write.
  virtual Result<void> keep_as(const std::string& name, const std::string& other) = 0;
  /// Replaces an existing file. Durable on return.
  virtual Result<void> rename(const std::string& from, const std::string& to) = 0;
  /// Removing a missing file succeeds. Durable after the next atomic write.
  virtual Result<void> remove(const std::string& name) = 0;
  /// Returns all plain files, in any order.
  virtual Result<std::vector<std::string>> list() = 0;
};

}  // namespace systole::ports
