// SPDX-License-Identifier: GPL-2.0-or-later
// The certificate and the private key for HTTPS. Certificates are renewed every few weeks, so the files are read again
// when they change, without a restart.
#pragma once

#include <sys/stat.h>
#include <array>
#include <boost/asio/ssl/context.hpp>
#include <cstdint>
#include <functional>
#include <string>
#include "common/base/result.hpp"

namespace systole::http {

// Notices that a file has changed, without reading it.

/// The inode, the size, and the time of the last change. A missing file has zeros.
using FileVersion = std::array<std::int64_t, 3>;

inline FileVersion version_of_file(const std::string& path) {
  struct stat file {};
  static_cast<void>(::stat(path.c_str(), &file));
  return {static_cast<std::int64_t>(file.st_ino), file.st_size,
          file.st_ctim.tv_sec * 1'000'000'000 + file.st_ctim.tv_nsec};
}

class ServerCertificate {
 public:
  /// Gets the result whenever the files are read again.
  using Receiver = std::function<void(const Result<void>&)>;

  /// Both files are in PEM format. They may be the same file.
  static Result<ServerCertificate> read(std::string certificate, std::string key, Receiver reported);

  /// Returns the context for a new connection. If the files have changed but cannot be used, for example because only
  /// one of them has been replaced so far, the previous certificate stays in use.
  boost::asio::ssl::context& current();

  /// Returns when the current certificate expires, in seconds since 1970.
  std::int64_t expires_s();

 private:
  using Version = std::array<FileVersion, 2>;

  ServerCertificate(std::string certificate, std::string key, Receiver reported);
  Version version() const;
  Result<void> load();

  std::string certificate_, key_;
  Receiver reported_;
  Version version_{};
  std::int64_t expires_s_ = 0;
  boost::asio::ssl::context context_;
};

}  // namespace systole::http
