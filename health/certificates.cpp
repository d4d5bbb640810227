// SPDX-License-Identifier: GPL-2.0-or-later
#include "health/certificates.hpp"

#include <fmt/format.h>

#include "common/base/limits.hpp"
#include "common/base/names.hpp"
#include "common/base/text.hpp"
#include "common/os/local_time.hpp"

namespace systole::tools {

std::vector<CertificateView> certificates_in(const Situation& now) {
  std::vector<CertificateView> all;
  for (const auto& [resource, facts] : now.databases)
    for (const auto& [node, figures] : facts.figures) all.push_back({node, resource, figures.expires_s});
  for (const auto& [node, value] : now.web) all.push_back({node, "", parse_int<std::int64_t>(value).value_or(0)});
  std::erase_if(all, [](const CertificateView& each) { return each.expires_s <= 0; });
  return all;
}

std::vector<std::string> certificate_problems(const Situation& now) {
  std::vector<std::string> all;
  for (const CertificateView& each : certificates_in(now)) {
    if (each.expires_s > now.now_s + limits::certificate_warning_s) continue;
    const bool of_page = each.resource.empty();
    all.push_back(
        fmt::format("the TLS certificate of {} on {} {} on {}: {}", of_page ? "the web page" : each.resource, each.node,
                    each.expires_s < now.now_s ? "expired" : "expires", local_time(each.expires_s, "%Y-%m-%d"),
                    of_page ? fmt::format("replace {} there", web_certificate_file)
                            : "replace the file that ssl_cert names, then run 'FLUSH LOCAL SSL' there (MySQL: "
                              "'ALTER INSTANCE RELOAD TLS')"));
  }
  return all;
}

}  // namespace systole::tools
