// SPDX-License-Identifier: GPL-2.0-or-later
#include "agents/mysql/protocol/server_version.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <set>

#include "common/base/text.hpp"

namespace systole::mysql {

namespace {

constexpr const char* mysql_suffix = "-MySQL";
constexpr std::array tested_series{Version{10, 11, 0, Product::mariadb}, Version{11, 8, 0, Product::mariadb},
                                   Version{8, 0, 0, Product::mysql},     Version{8, 4, 0, Product::mysql},
                                   Version{9, 6, 0, Product::mysql},     Version{9, 7, 0, Product::mysql}};

std::set<Version> running_versions(const Releases& releases) {
  std::set<Version> all;
  for (const auto& [node, release] : releases)
    if (release.running) all.insert(*release.running);
  return all;
}

std::string replaced_in_words(const std::string& node, const Release& release) {
  return fmt::format(
      "the server on {} still runs {}a program that was replaced{}", node,
      release.running ? fmt::format("{} {}, ", product_of(*release.running), to_string(*release.running)) : "",
      release.installed ? " by " + to_string(*release.installed) : "");
}

std::string running_in_words(const Releases& releases) {
  const std::set<Version> versions = running_versions(releases);
  if (versions.empty()) return {};
  std::vector<std::string> each;
  bool all_known = true;
  for (const auto& [node, release] : releases) {
    all_known = all_known && release.running;
    each.push_back(fmt::format("{} on {}", release.running ? to_string(*release.running) : "(unknown)", node));
  }
  return product_of(*versions.begin()) + " " +
         (all_known && versions.size() == 1 ? to_string(*versions.begin()) : join(each, ", "));
}

}  // namespace

std::string_view to_string(Product product) {
  return product == Product::mysql ? "MySQL" : "MariaDB";
}

std::string product_of(const Version& version) {
  return std::string(to_string(version.product));
}

bool is_tested(const Version& version) {
  return std::ranges::any_of(
      tested_series, [&](const Version& each) { return each.product == version.product && each == version.series(); });
}

std::string_view replica_word(const Release& release) {
  return release.running && release.running->product == Product::mysql ? "replica" : "slave";
}

std::string series_of(const Version& version) {
  return fmt::format("{}.{}", version.major, version.minor);
}

std::string to_string(const Version& version) {
  return fmt::format("{}.{}.{}", version.major, version.minor, version.patch);
}

std::optional<Version> parse_version(std::string_view text) {
  if (text.starts_with("5.5.5-") && text.size() > 6) text.remove_prefix(6);
  Version version;
  unsigned* const parts[] = {&version.major, &version.minor, &version.patch};
  for (unsigned* const part : parts) {
    const std::size_t digits = std::min(text.find_first_not_of("0123456789"), text.size());
    const auto number = parse_int<unsigned>(text.substr(0, digits));
    if (!number) return std::nullopt;
    *part = *number;
    text.remove_prefix(digits);
    if (part == parts[2]) break;
    if (!text.starts_with('.')) return std::nullopt;
    text.remove_prefix(1);
  }
  return version;
}

std::string version_as_word(const Version& version) {
  return to_string(version) + (version.product == Product::mysql ? mysql_suffix : "");
}

std::optional<Version> version_from_word(std::string_view word) {
  auto version = parse_version(word);
  if (version && word.ends_with(mysql_suffix)) version->product = Product::mysql;
  return version;
}

std::string versions_in_words(const Releases& releases) {
  const std::set<Version> versions = running_versions(releases);
  if (versions.empty()) return {};
  const Version newest = versions.rbegin()->series();
  Version tested;
  for (const Version& each : tested_series)
    if (each.product == newest.product) tested = std::max(tested, each);
  if (newest <= tested) return running_in_words(releases);
  return fmt::format("{} (untested: Systole was tested up to {})", running_in_words(releases), series_of(tested));
}

std::vector<std::string> release_warnings(const Releases& releases, std::string_view resource) {
  std::vector<std::string> all;
  const std::string command = fmt::format("'systole mysql upgrade {}'", resource);
  const std::set<Version> versions = running_versions(releases);
  if (!versions.empty() && versions.begin()->series() != versions.rbegin()->series()) {
    const auto oldest =
        std::ranges::find(releases, *versions.begin(), [](const auto& each) { return each.second.running; });
    all.push_back(
        fmt::format("the servers run different release series ({}), so a new copy is impossible, and the "
                    "older one cannot follow the newer one: run {} on {}",
                    running_in_words(releases), command, oldest->first));
  }
  for (const auto& [node, release] : releases) {
    if (release.replaced) all.push_back(fmt::format("{}: run {}", replaced_in_words(node, release), command));
    if (release.old_tables)
      all.push_back(fmt::format("the tables on {} may be from an older release, and need mariadb-upgrade: run {}", node,
                                command));
  }
  return all;
}

std::string why_no_copy(const Releases& releases, const std::string& joiner, const std::string& donor) {
  // The upgrade cannot continue by itself then: the primary has no replica to hand over to.
  const std::string joiner_is_ahead = "see upgrading.md, 'The upgraded replica needs a new copy'";
  const bool is_stopped = !joiner.empty() && !(releases.contains(joiner) && releases.at(joiner).running);
  for (const std::string& node : {joiner, donor}) {
    const auto found = releases.find(node);
    if (found == releases.end() || !found->second.running) continue;
    if (found->second.next()->series() != found->second.running->series())
      return fmt::format(
          "{}: {}", replaced_in_words(node, found->second),
          is_stopped || is_older(releases, donor, joiner) ? joiner_is_ahead : "run 'systole mysql upgrade' first");
  }
  if (!releases.contains(joiner) || !releases.contains(donor)) return {};
  const auto ours = releases.at(joiner).next(), theirs = releases.at(donor).next();
  if (!ours || !theirs || ours->series() == theirs->series()) return {};
  return fmt::format(
      "{} runs {} {} and {} has {}, but a copy needs the same series: {}", donor, product_of(*theirs),
      series_of(*theirs), joiner, series_of(*ours),
      *ours < *theirs ? fmt::format("run 'systole mysql upgrade' on {} first", joiner) : joiner_is_ahead);
}

bool is_older(const Release& replica, const Release& primary) {
  return replica.running && primary.running && replica.running->series() < primary.running->series();
}

bool is_older(const Releases& releases, const std::string& replica, const std::string& primary) {
  return releases.contains(replica) && releases.contains(primary) &&
         is_older(releases.at(replica), releases.at(primary));
}

std::string why_no_restart(const Releases& releases) {
  std::set<Version> series;
  for (const auto& [node, release] : releases)
    for (const auto& version : {release.running, release.installed})
      if (version) series.insert(version->series());
  if (series.size() < 2) return {};
  return fmt::format("an upgrade from {} {} to {} has begun: continue it with 'systole mysql upgrade'",
                     product_of(*series.begin()), series_of(*series.begin()), series_of(*series.rbegin()));
}

}  // namespace systole::mysql
