// SPDX-License-Identifier: GPL-2.0-or-later
// How the tools print JSON: in the order in which the code names the members, which is easier to read.
#pragma once

#include <nlohmann/json.hpp>
#include <string>

namespace systole {

using Json = nlohmann::ordered_json;

/// `print` converts one item to JSON.
template <class List, class Print>
Json array(const List& list, Print print) {
  Json all = Json::array();
  for (const auto& item : list) all.push_back(print(item));
  return all;
}

enum class Layout { lines, one_line };

/// Returns the text with a final newline. Bytes that are not valid UTF-8, which agents may have printed, are replaced.
inline std::string printed(const Json& json, Layout layout = Layout::lines) {
  return json.dump(layout == Layout::lines ? 1 : -1, ' ', false, Json::error_handler_t::replace) + "\n";
}

}  // namespace systole
