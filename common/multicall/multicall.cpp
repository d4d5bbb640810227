// SPDX-License-Identifier: GPL-2.0-or-later
// Finds the applet by the name of the program and by symbolic links.
#include "common/multicall/multicall.hpp"

#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <climits>
#include <cstdio>
#include <string>

#include "common/base/exit_codes.hpp"

namespace systole {
namespace {

constexpr int links_max = 40;  // the kernel's own limit

const Applet* find(std::span<const Applet> applets, std::string_view path) {
  const auto found = std::ranges::find(applets, path.substr(path.rfind('/') + 1), &Applet::name);
  return found == applets.end() ? nullptr : &*found;
}

const Applet* called_by(std::span<const Applet> applets, std::string path) {
  const Applet* nearest = nullptr;
  std::array<char, PATH_MAX> target{};
  for (int links = 0; links < links_max; ++links) {
    const Applet* const applet = find(applets, path);
    const ssize_t size = ::readlink(path.c_str(), target.data(), target.size());
    if (size <= 0) return nearest != nullptr ? nearest : applet;  // the name of the file itself has the lowest priority
    if (applet != nullptr) nearest = applet;
    if (target[0] == '/') path.clear();
    path.resize(path.rfind('/') + 1);
    path.append(target.data(), static_cast<std::size_t>(size));
  }
  return nullptr;
}

}  // namespace

int run_applet(std::span<const Applet> applets, int argc, char** argv) {
  if (const Applet* const applet = argc > 0 ? called_by(applets, argv[0]) : nullptr) return applet->main(argc, argv);
  if (const Applet* const applet = argc > 1 ? find(applets, argv[1]) : nullptr) return applet->main(argc - 1, argv + 1);
  std::string names;
  for (const Applet& applet : applets) names += fmt::format(" {}", applet.name);
  fmt::print(stderr, "usage: {} NAME [ARGUMENT…], or call it through a link of that name. Available names:{}\n",
             argc > 0 ? argv[0] : "PROGRAM", names);
  return exit_code::usage;
}

}  // namespace systole
