// SPDX-License-Identifier: GPL-2.0-or-later
#include "guardian/process/teardown.hpp"

#include <fmt/format.h>
#include <unistd.h>

#include "common/base/text.hpp"
#include "guardian/process/processes.hpp"

namespace systole::guardian {
namespace {

constexpr int checks_max = 80;   // at intervals of 1 ms plus the time for the check
constexpr int clean_checks = 2;  // consecutive ones, because a process that we do not kill may add an address again
constexpr useconds_t between_checks_us = 1'000;

std::string left_of(const std::vector<Processes>& all) {
  std::vector<std::string> left;
  for (const Processes& processes : all)
    if (std::string text = processes.left(); !text.empty()) left.push_back(std::move(text));
  return join(left, ", ");
}

}  // namespace

std::vector<Ip> addresses_of(const std::vector<ActiveResource>& active) {
  std::vector<Ip> addresses;
  for (const ActiveResource& resource : active)
    for (const std::string& address : resource.addresses)
      if (const auto ip = parse_active_ip(address)) addresses.push_back(*ip);
  return addresses;
}

TeardownRan Teardown::run(const std::vector<ActiveResource>& active, const std::vector<pid_t>& spared) {
  const std::vector<Ip> unwanted = addresses_of(active);
  auto dropped = addresses_.drop(unwanted);
  std::vector<Processes> all;
  for (const ActiveResource& resource : active) all.emplace_back(resource, spared);
  for (const Processes& processes : all) processes.kill();
  std::string left;
  for (int look = 0, clean = 0; look < checks_max; ++look) {
    left = left_of(all);
    dropped = addresses_.drop(unwanted);  // when all processes are dead, none of them can add one again
    clean = left.empty() && dropped && *dropped == 0 ? clean + 1 : 0;
    if (clean == clean_checks) return {true, ""};
    ::usleep(between_checks_us);
  }
  if (!dropped)
    left += fmt::format("{}possibly addresses ({})", left.empty() ? "" : ", ", dropped.error().what);
  else if (*dropped > 0)
    left += fmt::format("{}addresses that another program keeps adding", left.empty() ? "" : ", ");
  return {false, left};
}

}  // namespace systole::guardian
