// SPDX-License-Identifier: GPL-2.0-or-later
#include "common/os/local_time.hpp"

#include <array>
#include <chrono>
#include <ctime>

namespace systole {

std::int64_t epoch_ms() {
  using namespace std::chrono;
  return duration_cast<milliseconds>(system_clock::now().time_since_epoch()).count();
}

std::string local_time(std::int64_t epoch_s, const char* form) {
  const std::time_t time = epoch_s;
  std::tm parts{};
  std::array<char, 256> text{};
  ::localtime_r(&time, &parts);
  return {text.data(), std::strftime(text.data(), text.size(), form, &parts)};
}

}  // namespace systole
