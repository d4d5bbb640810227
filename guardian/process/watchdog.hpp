// SPDX-License-Identifier: GPL-2.0-or-later
// The watchdog device (Linux: Documentation/watchdog/watchdog-api.rst) resets the machine if it is not fed within its
// timeout. Without the magic character it continues after a close, so that the guardian's death has the same effect.
#pragma once

#include <string>

#include "common/base/handles.hpp"
#include "common/base/time.hpp"
#include "common/log/log.hpp"

namespace systole::guardian {

class Watchdog {
 public:
  /// No watchdog.
  Watchdog() = default;
  /// Opens and arms the device, and logs the result. If it cannot be opened, there is no watchdog.
  Watchdog(const std::string& device, std::chrono::seconds timeout, Log& log);

  bool armed() const { return static_cast<bool>(device_); }
  /// Returns the time after which the machine is reset; zero without a watchdog.
  Duration timeout() const { return armed() ? timeout_ : Duration{}; }
  /// Returns false if the device has not told its timeout. It may not be a watchdog at all.
  bool is_confirmed() const { return is_confirmed_; }
  /// Describes the state, such as "none", "/dev/watchdog, 10 s" or "/dev/watchdog: cannot be opened: …".
  const std::string& in_words() const { return words_; }
  void feed();
  /// Disarms the device. This is only for a normal exit.
  void disarm();

 private:
  Fd device_;
  Duration timeout_{};
  bool is_confirmed_ = true;
  std::string words_ = "none";
};

}  // namespace systole::guardian
