// SPDX-License-Identifier: GPL-2.0-or-later
#include "services/web/check_options.hpp"

#include <CLI/CLI.hpp>

namespace systole::endpoint {

void describe(CLI::App& app, Options& options) {
  app.add_option("--resource", options.resource, "the database's resource in the cluster (default: the only one)");
  app.add_option("--listen", options.listen,
                 "listen on this ADDRESS:PORT, as in 192.0.2.1:9200 or [2001:db8::1]:9200; *:PORT for all addresses; "
                 "can be given several times")
      ->allow_extra_args(false)
      ->capture_default_str();
  app.add_option("--timeout", options.timeout_ms, "how many milliseconds to wait for an answer of the database server")
      ->check(CLI::Range(50, 60'000))
      ->capture_default_str();
  CLI::Option* const certificate =
      app.add_option("--certificate", options.certificate, "serve HTTPS with the certificate in this PEM file");
  app.add_option("--key", options.key, "PEM file with the certificate's private key (default: the certificate's file)")
      ->needs(certificate);
}

std::vector<std::string> words_of(const Options& options) {
  std::vector<std::string> words{"--timeout", std::to_string(options.timeout_ms)};
  if (!options.resource.empty()) words.push_back("--resource=" + options.resource);
  for (const std::string& each : options.listen) words.push_back("--listen=" + each);
  if (!options.certificate.empty()) words.push_back("--certificate=" + options.certificate);
  if (!options.key.empty()) words.push_back("--key=" + options.key);
  return words;
}

}  // namespace systole::endpoint
