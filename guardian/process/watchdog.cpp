// SPDX-License-Identifier: GPL-2.0-or-later
#include "guardian/process/watchdog.hpp"

#include <fcntl.h>
#include <fmt/format.h>
#include <linux/watchdog.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>

namespace systole::guardian {

Watchdog::Watchdog(const std::string& device, std::chrono::seconds timeout, Log& log)
    : device_(::open(device.c_str(), O_WRONLY | O_CLOEXEC | O_NONBLOCK | O_NOCTTY)), timeout_(timeout) {
  if (!device_) {
    words_ = fmt::format("{}: cannot open it: {}", device, std::strerror(errno));
    log.error(
        "watchdog {}; a hanging process or kernel will not be reset. Load the watchdog's driver (or softdog) and "
        "restart crmd",
        words_);
    return;
  }
  int seconds = static_cast<int>(timeout.count());
  if (::ioctl(device_.get(), WDIOC_SETTIMEOUT, &seconds) != 0) {
    const int reason = errno;
    if (::ioctl(device_.get(), WDIOC_GETTIMEOUT, &seconds) != 0) {
      seconds = static_cast<int>(timeout.count());
      struct stat about {};  // a FIFO leads to a program that does the work of the device
      is_confirmed_ = ::fstat(device_.get(), &about) == 0 && S_ISFIFO(about.st_mode);
    }
    words_ = fmt::format("{}, {} s, not confirmed by the device: {}", device, seconds, std::strerror(reason));
    log.warning("watchdog {}: cannot set its timeout: {}; feeding it for a timeout of {} s", device,
                std::strerror(reason), seconds);
  } else {
    words_ = fmt::format("{}, {} s", device, seconds);
    log.notice("watchdog {}: armed", words_);
  }
  if (seconds < 1) seconds = 1;
  timeout_ = std::chrono::seconds(seconds);  // as the driver has set it
}

void Watchdog::feed() {
  // A write feeds every driver; some do not support WDIOC_KEEPALIVE. Any byte works except 'V', the magic character.
  if (!armed() || ::ioctl(device_.get(), WDIOC_KEEPALIVE, 0) == 0) return;
  if (::write(device_.get(), "p", 1) < 0) return;  // then the machine is reset, as it should be
}

void Watchdog::disarm() {
  if (armed() && ::write(device_.get(), "V", 1) < 0) words_ += ": cannot be disarmed";
  device_.reset();
}

}  // namespace systole::guardian
