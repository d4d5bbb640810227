// SPDX-License-Identifier: GPL-2.0-or-later
// Removes passwords and other secrets from the files of a report. Pure.
#pragma once

#include <set>
#include <string>
#include <string_view>

#include "common/base/result.hpp"

namespace systole::tools {

class Secrets {
 public:
  /// Returns the CIB without secret values, and without the digests from which they could be guessed. Remembers the
  /// values for clean_text(). Errc::invalid: it is not XML, and must be left out.
  Result<std::string> clean_cib(std::string_view cib);
  /// Removes the remembered secrets, and whatever looks like one: password=…, IDENTIFIED BY '…', and logins in URLs.
  std::string clean_text(std::string text) const;

 private:
  void add(std::string_view secret);
  std::string clean_value(std::string_view name, const std::string& value);

  struct LongestFirst {
    bool operator()(const std::string& a, const std::string& b) const {
      return a.size() != b.size() ? a.size() > b.size() : a < b;
    }
  };
  std::set<std::string, LongestFirst> known_;  // one may be a part of another
};

}  // namespace systole::tools
