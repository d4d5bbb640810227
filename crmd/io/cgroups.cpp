// SPDX-License-Identifier: GPL-2.0-or-later
#include "crmd/io/cgroups.hpp"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <filesystem>

#include "common/os/cgroup.hpp"

namespace systole::io {
namespace {

bool makes(const std::string& path) {
  return ::mkdir(path.c_str(), 0755) == 0 || errno == EEXIST;
}

}  // namespace

std::string as_folder_name(std::string_view name) {
  std::string out;
  for (const char c : name) {
    const bool harmless =
        (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '_' || c == '-';
    if (harmless)
      out += c;
    else
      out += fmt::format("%{:02X}", static_cast<unsigned char>(c));
  }
  return out.empty() ? "%" : out;
}

Result<Cgroups> Cgroups::open(const std::string& instance) {
  const std::string own = own_cgroup();
  if (own.empty())
    return Error{Errc::not_found, "this process is in no cgroup2 file system, so resources get no cgroups"};
  const std::string folder = own + "/systole-" + as_folder_name(instance);
  if (!makes(folder)) return errno_error(fmt::format("cannot create the cgroup {}", folder));
  return Cgroups(folder);
}

std::optional<std::string> Cgroups::make(const std::string& resource) const {
  std::string path = path_of(resource);
  // Recreate an empty cgroup: after a write to cgroup.kill, Linux (observed with 6.18) kills every process that
  // clone3(2) creates in the cgroup, forever. The guardian writes to cgroup.kill when a lease expires.
  ::rmdir(path.c_str());
  // remove_empty() may have removed the parent directory with the last resource.
  if (!makes(folder_) || !makes(path)) return std::nullopt;
  return path;
}

bool Cgroups::kill(const std::string& resource) const {
  const std::string path = path_of(resource);
  if (read_kernel_file(path + "/cgroup.events").find("populated 1") == std::string::npos) return false;
  const Fd all(::open((path + "/cgroup.kill").c_str(), O_WRONLY | O_CLOEXEC));
  return all && ::write(all.get(), "1", 1) == 1;
}

void Cgroups::remove_empty() const {
  std::error_code code;
  std::filesystem::directory_iterator entries(folder_, code);
  for (; !code && entries != std::filesystem::directory_iterator(); entries.increment(code)) {
    std::error_code ignored;
    if (entries->is_directory(ignored)) ::rmdir(entries->path().c_str());  // fails if the cgroup is in use
  }
  ::rmdir(folder_.c_str());
}

Fd Cgroups::open_folder(const std::string& path) {
  return Fd(::open(path.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
}

}  // namespace systole::io
