// SPDX-License-Identifier: GPL-2.0-or-later
// The descriptor's number of expirations is read only to reset it.
#include "crmd/io/clock.hpp"

#include <unistd.h>

#include <chrono>
#include <system_error>
#include <utility>

#include "common/os/clock.hpp"
#include "common/os/timer.hpp"

namespace systole::io {
namespace {

int need_timer() {
  const int fd = make_timer();
  if (fd < 0) throw std::system_error(errno, std::generic_category(), "timerfd_create");
  return fd;
}

}  // namespace

Now present() {
  const auto since_1970 = std::chrono::system_clock::now().time_since_epoch();
  return {boot_time(), std::chrono::duration_cast<std::chrono::milliseconds>(since_1970).count()};
}

Alarm::Alarm(boost::asio::io_context& context, std::function<void()> ring)
    : timer_(context, need_timer()), ring_(std::move(ring)) {
  listen();
}

void Alarm::set(Time at) {
  if (at == set_) return;
  set_ = at;
  set_timer(timer_.native_handle(), at);
}

void Alarm::listen() {
  timer_.async_wait(boost::asio::posix::stream_descriptor::wait_read, [this](const boost::system::error_code& error) {
    if (error) return;  // the io_context is shutting down
    std::uint64_t expirations = 0;
    const bool rang = ::read(timer_.native_handle(), &expirations, sizeof expirations) > 0;
    listen();
    if (!rang) return;  // the alarm was set again in the meantime
    set_ = never;
    ring_();
  });
}

}  // namespace systole::io
