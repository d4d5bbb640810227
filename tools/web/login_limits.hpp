// SPDX-License-Identifier: GPL-2.0-or-later
// Decides whose password may be checked. Guesses are limited for each account, whether it exists or not. So that a
// stranger cannot lock a user out, the limit tightens in steps, and the addresses from which the user has logged in
// keep an allowance of their own. The caller passes the time.
#pragma once

#include <deque>
#include <string>
#include <utility>

#include "common/base/time.hpp"

namespace systole::web {

class LoginLimits {
 public:
  static constexpr Duration window = 10min;  // how long a failure counts
  static constexpr unsigned guesses = 10;    // for one account; after that, each further address has one
  static constexpr unsigned guesses_of_account_max = 100, guesses_of_address_max = 30;
  static constexpr std::size_t failures_max = 20'000, known_max = 1'000;

  /// Returns whether the password may be checked. If so, the attempt counts as a failure until succeeded() is called.
  bool admit(Time now, const std::string& user, const std::string& address);
  void succeeded(const std::string& user, const std::string& address);
  unsigned failures_of(const std::string& address) const;

 private:
  using Source = std::pair<std::string, std::string>;  // account and address
  static Source source_of(const std::string& user, const std::string& address);

  std::deque<std::pair<Time, Source>> failures_;  // the oldest first
  std::deque<Source> known_;                      // have logged in
};

}  // namespace systole::web
