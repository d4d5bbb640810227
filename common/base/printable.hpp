// SPDX-License-Identifier: GPL-2.0-or-later
// Text from agents, databases and users is shown in terminals, where control characters could hide or forge lines.
#pragma once

#include <string>
#include <string_view>

namespace systole {

/// Replaces control characters by blanks, except those in `kept`.
inline std::string without_controls(std::string_view original, std::string_view kept = {}) {
  std::string text(original);
  for (std::size_t i = 0; i < text.size(); ++i) {
    const auto byte = static_cast<unsigned char>(text[i]);
    if ((byte < ' ' || byte == 0x7f) && kept.find(text[i]) == std::string_view::npos) text[i] = ' ';
    if (i > 0 && text[i - 1] == '\xc2' && byte < 0xa0) text[i - 1] = text[i] = ' ';  // U+0080 to U+009F
  }
  return text;
}

}  // namespace systole
