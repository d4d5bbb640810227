// SPDX-License-Identifier: GPL-2.0-or-later
// CMakeLists.txt defines the paths.
#include "tests/places/places.hpp"

namespace systole::tests {

std::string source_folder() {
  return SOURCE;
}

std::string build_folder() {
  return BUILD;
}

std::string product_folder() {
  return PRODUCT;
}

}  // namespace systole::tests
