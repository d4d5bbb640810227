// SPDX-License-Identifier: GPL-2.0-or-later
// Keeps secrets out of a report. Of configurations, only values that are known to be harmless stay. All others are
// remembered, and removed from the logs, too. Pure.
#pragma once

#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>
#include "common/base/result.hpp"

namespace systole::tools {

class Secrets {
 public:
  /// Returns the CIB without secret values, and without the digests from which they could be guessed. Equal values get
  /// the same placeholder, so that rules still match. Errc::invalid: it is not XML, and must be left out.
  Result<std::string> clean_cib(std::string_view cib);
  /// Also removes the comments.
  std::string clean_cluster_conf(std::string_view text);
  /// `options` are those of a server, such as "--port=3306". Returns one in each line.
  std::string clean_options(const std::vector<std::string>& options);
  /// Remembers a secret, and the parts of it that a log may repeat.
  void add(const std::string& secret);

  /// Call this after the others. Removes the remembered secrets, the values of NAME=VALUE and --NAME VALUE unless they
  /// are harmless, SQL statements in a server's errors, and what looks like a login.
  std::string clean_text(std::string text) const;

 private:
  std::string clean_value(const std::string& value, bool harmless);
  std::string without_values(const std::string& text) const;

  struct LongestFirst {
    bool operator()(const std::string& a, const std::string& b) const {
      return a.size() != b.size() ? a.size() > b.size() : a < b;
    }
  };
  std::set<std::string, LongestFirst> known_;  // one may be a part of another
  std::set<std::string> shown_;                // names and values that the report has anyway
  std::map<std::string, std::size_t> placeholders_;
};

}  // namespace systole::tools
