// SPDX-License-Identifier: GPL-2.0-or-later
// Finds TLS certificates that expire soon. Pure.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "health/continuity.hpp"

namespace systole::tools {

struct CertificateView {
  std::string node;
  std::string resource;        // a database; "": the web page
  std::int64_t expires_s = 0;  // seconds since 1970
};
/// Returns the certificates that the administrator has installed. Those that Systole makes never expire.
std::vector<CertificateView> certificates_in(const Situation& now);

/// Returns a sentence with advice for each problem.
std::vector<std::string> certificate_problems(const Situation& now);

}  // namespace systole::tools
