// SPDX-License-Identifier: GPL-2.0-or-later
// The rules are those of systemd.unit(5).
#include "common/base/names.hpp"

#include <algorithm>

namespace systole {

std::string unit_name(std::string_view type) {
  static constexpr std::string_view kinds[] = {".service", ".socket",    ".timer", ".mount", ".target", ".path",
                                               ".swap",    ".automount", ".slice", ".scope", ".device"};
  const bool whole = std::ranges::any_of(
      kinds, [type](std::string_view kind) { return type.size() > kind.size() && type.ends_with(kind); });
  return std::string(type) + (whole ? "" : ".service");
}

std::string unit_folder(std::string_view unit) {
  return "/run/systemd/system/" + std::string(unit) + ".d";
}

}  // namespace systole
