// SPDX-License-Identifier: GPL-2.0-or-later
// Shows that this build notices memory errors, with the sanitizers or with the cheaper checks of SYSTOLE_ASSERTIONS.
#include <gtest/gtest.h>

#include <cstdlib>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

namespace systole {
namespace {

TEST(MemoryChecks, notice_an_index_beyond_the_end) {
  const std::vector<int> three(3);
  EXPECT_DEATH(std::exit(three[three.size()]), "heap-buffer-overflow|__n < this->size");
}

TEST(MemoryChecks, notice_a_view_of_a_destroyed_string) {
  auto owner = std::make_unique<std::string>(100, 'x');
  const std::string_view view = *owner;
  owner.reset();
  EXPECT_DEATH(static_cast<void>(std::string(view)), "heap-use-after-free");
}

TEST(MemoryChecks, notice_a_leak) {
  const auto leak = [] {
    for (int i = 0; i < 10; ++i) static_cast<void>(std::make_unique<int>(i).release());
    std::exit(0);
  };
  EXPECT_DEATH(leak(), "detected memory leaks");
}

}  // namespace
}  // namespace systole
