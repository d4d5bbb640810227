// SPDX-License-Identifier: GPL-2.0-or-later
// The tools that agents call thousands of times a day, in one program without shared libraries. Each tool is the
// function of its name. This program cannot read XML: if CIB_file is set, which agents never do, tools
// that need the CIB are run by the program that is also cibadmin.
#include <fmt/format.h>
#include <unistd.h>

#include <array>
#include <climits>
#include <cstdio>
#include <string>

#include "common/client/daemon_link.hpp"
#include "common/client/tool.hpp"
#include "common/multicall/multicall.hpp"
#include "compat/pacemaker/tools/arguments.hpp"

namespace {

using namespace systole;
using namespace systole::tools;

/// Replaces this process by that program. Returns only if this fails.
int run_on_file(std::string name, char** argv) {
  std::array<char, PATH_MAX> self{};
  const ssize_t size = ::readlink("/proc/self/exe", self.data(), self.size());
  std::string path(self.data(), static_cast<std::size_t>(size < 0 ? 0 : size));
  path.replace(path.rfind('/') + 1, std::string::npos, "bin/cibadmin");
  argv[0] = name.data();
  ::execv(path.c_str(), argv);
  fmt::print(stderr, "{}: CIB_file is set, and {} cannot be run: install systole-tools\n", name, path);
  return exit_code::error;
}

int crm_attribute_anywhere(int argc, char** argv) {
  return sandbox_file().empty() ? run_main(crm_attribute, argc, argv) : run_on_file("crm_attribute", argv);
}

int crm_master_anywhere(int argc, char** argv) {
  return sandbox_file().empty() ? run_main(crm_master, argc, argv) : run_on_file("crm_master", argv);
}

}  // namespace

int main(int argc, char** argv) {
  constexpr std::array<Applet, 5> applets{{
      {"attrd_updater", run_as<attrd_updater>},
      {"crm_attribute", crm_attribute_anywhere},
      {"crm_master", crm_master_anywhere},
      {"crm_node", run_as<crm_node>},
      {"pacemakerd", run_as<pacemakerd>},
  }};
  return run_applet(applets, argc, argv);
}
