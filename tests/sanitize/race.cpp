// SPDX-License-Identifier: GPL-2.0-or-later
// A data race on purpose, which shows that the reports of the thread sanitizer arrive.
#include <thread>

int main() {
  static volatile int shared = 0;
  const std::jthread other([] { shared = 1; });
  shared = 2;
  return shared == 0 ? 1 : 0;
}
