// SPDX-License-Identifier: GPL-2.0-or-later
// A replica's receiver reaches its primary through a proxy on the same node, which flushes the relay log before it
// passes acknowledgements on (ADR 63). A file for each proxy's port says where it leads and what it does. Only root
// writes these files.
#pragma once

#include <functional>
#include <optional>
#include <string>

#include "common/base/result.hpp"
#include "common/base/time.hpp"
#include "common/os/child.hpp"

namespace systole::mysql {

/// Not 127.0.0.1, where some client libraries do not verify certificates.
inline constexpr const char* proxy_host = "127.83.0.1";

struct ProxyRoute {
  unsigned own_port = 0;
  ProcessId process = {};
  std::string resource = {};
  std::string host = {};  // of the primary
  unsigned port = 0;
  bool flushes = true;
  Duration delay = {};    // of each group of acknowledgements, which slows the primary's writers down
  Time delay_until = {};  // by boot_time(), so that it ends if the helper does
};

class ProxyRoutes {
 public:
  /// `folder` is Paths::state.
  explicit ProxyRoutes(std::string folder) : folder_(std::move(folder)) {}

  /// Returns nullopt if there is no such route, or if it cannot be read.
  std::optional<ProxyRoute> at(unsigned own_port) const;
  /// Returns the resource's route, whose process may have ended. Errc::not_found: it certainly has none.
  Result<ProxyRoute> of(const std::string& resource) const;
  /// Errc::exists: another resource has this port.
  Result<void> add(const ProxyRoute& route) const;
  Result<void> change(unsigned own_port, const std::function<void(ProxyRoute&)>& change) const;
  Result<void> remove(unsigned own_port) const;

 private:
  std::string path_of(unsigned own_port) const;
  std::string folder_;
};

}  // namespace systole::mysql
