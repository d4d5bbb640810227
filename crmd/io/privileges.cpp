// SPDX-License-Identifier: GPL-2.0-or-later
// Without MCL_ONFAULT, libxml2 and its libraries alone would lock 40 MB.
#include "crmd/io/privileges.hpp"
#include <fcntl.h>
#include <fmt/format.h>
#include <linux/capability.h>
#include <sched.h>
#include <signal.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>
#include <cstdint>
#include <cstring>
#include <string>

#include "common/os/capabilities.hpp"

namespace systole::io {
namespace {

constexpr rlim_t descriptors_wanted = 4096;
/// The capabilities that the daemon keeps. Agents need more, and get them because root executes their programs.
constexpr int capabilities_needed[] = {
    CAP_NET_RAW,           // ping the targets
    CAP_NET_ADMIN,         // enlarge the receive buffers of the links
    CAP_NET_BIND_SERVICE,  // use Heartbeat's port, 694, which many firewalls let through
    CAP_SYS_NICE,          // real-time priority for threads that are started later
    CAP_IPC_LOCK,          // lock memory that is mapped later
    CAP_KILL,              // kill agents' processes that run as other users
    CAP_CHOWN,             // give the tools' socket to group haclient
    CAP_DAC_OVERRIDE,      // use directories and cgroups that belong to other users
    CAP_SYS_RESOURCE,      // reset an agent's limits and OOM score
};

constexpr const char* oom_score_file = "/proc/self/oom_score_adj";

ExecContext agents_context;

bool write_oom_score(const char* score) {
  const int fd = ::open(oom_score_file, O_WRONLY | O_CLOEXEC);
  if (fd < 0) return false;
  const bool done = ::write(fd, score, std::strlen(score)) > 0;
  ::close(fd);
  return done;
}

std::string granted(bool yes) {
  return yes ? "yes" : std::string("no (") + std::strerror(errno) + ")";
}

}  // namespace

bool ask_for_realtime() {
  sched_param parameters{};
  parameters.sched_priority = ::sched_get_priority_min(SCHED_RR);
  return ::sched_setscheduler(0, SCHED_RR | SCHED_RESET_ON_FORK, &parameters) == 0;
}

bool ask_for_privileges(Log& log) {
  const bool is_realtime = ask_for_realtime();
  const std::string realtime = granted(is_realtime);
  const std::string memory = granted(::mlockall(MCL_CURRENT | MCL_FUTURE | MCL_ONFAULT) == 0);
  if (rlimit first{}; ::getrlimit(RLIMIT_NOFILE, &first) == 0 && first.rlim_cur < descriptors_wanted) {
    const rlimit more{std::min(descriptors_wanted, first.rlim_max), first.rlim_max};
    if (::setrlimit(RLIMIT_NOFILE, &more) == 0) agents_context.limits[RLIMIT_NOFILE] = first;
  }
  const bool is_spared = write_oom_score("-1000");
  const std::string spared = granted(is_spared);
  if (is_spared) agents_context.oom_score_adjust = "0";
  log.info("granted: real-time scheduling {}, locked memory {}, protection from the OOM killer {}", realtime, memory,
           spared);
  return is_realtime;
}

void drop_capabilities(Log& log) {
  if (const auto dropped = keep_capabilities(capabilities_needed, false); !dropped)
    log.warning("{}", dropped.error().what);
}

const ExecContext& context_for_agents() {
  return agents_context;
}

Result<void> make_directory(const std::string& path, unsigned mode) {
  for (std::size_t at = path.find('/', 1);; at = path.find('/', at + 1)) {
    const bool last = at == std::string::npos;
    const std::string part = path.substr(0, at);
    if (::mkdir(part.c_str(), last ? mode : 0755) != 0 && errno != EEXIST)
      return errno_error(fmt::format("cannot create the directory {}", part));
    if (last) break;
  }
  struct stat about {};
  if (::stat(path.c_str(), &about) != 0) return errno_error(fmt::format("cannot access {}", path));
  if (!S_ISDIR(about.st_mode)) return Error{Errc::invalid, fmt::format("{} is not a directory", path)};
  return {};
}

}  // namespace systole::io
