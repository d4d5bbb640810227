// SPDX-License-Identifier: GPL-2.0-or-later
// See packages.hpp.
#include "tools/pacemaker_migration/packages.hpp"

#include <sys/stat.h>
#include <unistd.h>

#include <fstream>

#include "agents/kit/paths.hpp"
#include "common/base/text.hpp"
#include "tools/agent/manager.hpp"

namespace systole::tools {
namespace {

constexpr Duration patience = 15min;

Result<std::string> apt_get(const std::vector<std::string>& options, const std::vector<std::string>& wanted) {
  // Another apt-get may be running, such as the nightly upgrade.
  std::vector<std::string> command{"env",
                                   "DEBIAN_FRONTEND=noninteractive",
                                   "apt-get",
                                   "--quiet",
                                   "--yes",
                                   "--no-install-recommends",
                                   "--option=DPkg::Lock::Timeout=300",
                                   "--option=Dpkg::Options::=--force-confold"};
  command.insert(command.end(), options.begin(), options.end());
  command.emplace_back("install");
  command.insert(command.end(), wanted.begin(), wanted.end());
  return run_tool(command, patience);
}

/// While this object exists, packages start no services (see invoke-rc.d(8)). An administrator's own rule stays.
class NoServiceStarts {
 public:
  NoServiceStarts() {
    constexpr std::string_view ours = "#!/bin/sh\n# Written by 'systole grow' while it installs packages.\nexit 101\n";
    if (const auto present = agents::read_file(path); present && *present != ours) return;
    std::ofstream(path) << ours;
    made_ = ::chmod(path, 0755) == 0;
  }
  ~NoServiceStarts() {
    if (made_) ::unlink(path);
  }
  NoServiceStarts(const NoServiceStarts&) = delete;
  NoServiceStarts& operator=(const NoServiceStarts&) = delete;

 private:
  static constexpr const char* path = "/usr/sbin/policy-rc.d";
  bool made_ = false;
};

}  // namespace

bool is_installed(const std::string& package) {
  const auto status = run_tool({"dpkg-query", "--show", "--showformat=${db:Status-Status}", package});
  return status && trim(*status) == "installed";
}

std::vector<std::string> parse_removed(std::string_view output) {
  std::vector<std::string> removed;
  for (const std::string& line : split(output, '\n'))
    if (const auto parts = words(line); parts.size() > 1 && parts[0] == "Remv") removed.push_back(parts[1]);
  return removed;
}

Result<std::vector<std::string>> removed_by(const std::vector<std::string>& wanted) {
  const auto output = apt_get({"--simulate"}, wanted);
  if (!output) return output.error();
  return parse_removed(*output);
}

Result<void> download_packages(const std::vector<std::string>& wanted) {
  const auto done = apt_get({"--download-only"}, wanted);
  return done ? Result<void>() : done.error();
}

Result<void> install_packages(const std::vector<std::string>& wanted) {
  const NoServiceStarts none;
  const auto done = apt_get({}, wanted);
  return done ? Result<void>() : done.error();
}

}  // namespace systole::tools
