// SPDX-License-Identifier: GPL-2.0-or-later
// Which release of the server a node runs, and what follows if the nodes of a database differ in it. Pure.
#pragma once

#include <compare>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <tuple>
#include <vector>

namespace systole::mysql {

enum class Product { mariadb, mysql };
std::string_view to_string(Product product);

struct Version {
  unsigned major = 0, minor = 0, patch = 0;
  Product product = Product::mariadb;  // as the server says; comparisons use only the numbers
  /// From MariaDB's own notation, such as 101106.
  static Version of_number(unsigned number) { return {number / 10000, number / 100 % 100, number % 100}; }
  std::strong_ordering operator<=>(const Version& other) const {
    return std::tie(major, minor, patch) <=> std::tie(other.major, other.minor, other.patch);
  }
  bool operator==(const Version& other) const { return std::is_eq(*this <=> other); }
  /// Returns the version without its last number, to compare series.
  Version series() const { return {major, minor, 0, product}; }
};
std::string to_string(const Version& version);
/// Returns a series such as "10.11". Only servers of one series can follow each other, and use each other's files.
std::string series_of(const Version& version);
/// Returns "MySQL" or "MariaDB", for messages.
std::string product_of(const Version& version);
/// Returns whether the tests run on this series.
bool is_tested(const Version& version);

/// Parses "8.0.36-28" as 8.0.36; anything may follow the digits. MariaDB's greeting can begin with "5.5.5-".
std::optional<Version> parse_version(std::string_view text);

/// These convert a version with its product, for a report.
std::string version_as_word(const Version& version);
std::optional<Version> version_from_word(std::string_view word);

/// What a node knows about its server's release.
struct Release {
  std::optional<Version> running = {};
  bool replaced = false;                  // the server's program file was replaced after its start
  std::optional<Version> installed = {};  // of the new file, if that is known
  bool old_tables = false;                // mariadb-upgrade has not completed for the running series
  bool is_installing = false;             // the program was replaced, and the package manager may still be running
  bool operator==(const Release&) const = default;
  /// Returns the version after a restart.
  std::optional<Version> next() const { return installed ? installed : running; }
};
/// Returns how the server's variables call a replica, for messages.
std::string_view replica_word(const Release& release);
using Releases = std::map<std::string, Release>;  // by node

/// Returns "MariaDB 11.8.9", or "MariaDB 10.11.6 on n1, 11.8.9 on n2" if they differ; "" if no version is known.
/// It also says if a series is newer than those tested. That is not a warning, because there is nothing to repair.
std::string versions_in_words(const Releases& releases);
/// Returns a sentence for a mix of series, for each replaced program, and for each node that needs mariadb-upgrade.
std::vector<std::string> release_warnings(const Releases& releases, std::string_view resource);
/// Returns why the versions do not allow `joiner` to get a copy from `donor`, with advice; "" if no known version is in
/// the way. The installed versions count, too, because a copy is made and prepared by programs of the same packages.
std::string why_no_copy(const Releases& releases, const std::string& joiner, const std::string& donor);
/// Returns whether `replica` runs an older series than `primary`, so that it cannot follow it.
bool is_older(const Release& replica, const Release& primary);
bool is_older(const Releases& releases, const std::string& replica, const std::string& primary);
/// Returns why a plain restart of all servers would be, or would disturb, an upgrade; "" if it would not.
std::string why_no_restart(const Releases& releases);

}  // namespace systole::mysql
