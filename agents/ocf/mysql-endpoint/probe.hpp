// SPDX-License-Identifier: GPL-2.0-or-later
// Checks whether a program answers in HTTP at an address of this machine.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "common/base/result.hpp"
#include "common/base/time.hpp"

namespace systole::agents::endpoint {

struct Place {
  std::string address, port;
  bool operator==(const Place&) const = default;
};

/// Returns where to reach a program that listens at "192.0.2.1:9200", "[2001:db8::1]:9200" or "*:9200". Error invalid:
/// the text has none of these forms.
Result<Place> place_of(std::string_view listen);

struct Greeting {
  std::optional<std::int64_t> certificate_expires_s;  // seconds since 1970; nullopt: it serves plain HTTP
};

/// Succeeds with any HTTP status, because an endpoint works even if its database is down. Errors: not_connected: no
/// program listens there; timeout: it does not answer; protocol: it does not speak HTTP.
Result<Greeting> ask(const Place& place, Time deadline);

}  // namespace systole::agents::endpoint
