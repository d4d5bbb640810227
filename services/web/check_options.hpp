// SPDX-License-Identifier: GPL-2.0-or-later
// The command line of `systole mysql endpoint`, and of the program that it executes. It contains no secrets: passwords
// are parameters of the resource.
#pragma once

#include <string>
#include <vector>

namespace CLI {
class App;
}

namespace systole::endpoint {

struct Options {
  std::string resource = {};  // "" is the only database
  std::vector<std::string> listen = {"*:9200"};
  unsigned timeout_ms = 1000;
  std::string certificate = {}, key = {};  // files; without a certificate, the service is plain HTTP
};

void describe(CLI::App& app, Options& options);
/// Returns the command line for these options.
std::vector<std::string> words_of(const Options& options);

}  // namespace systole::endpoint
