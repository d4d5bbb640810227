// SPDX-License-Identifier: GPL-2.0-or-later
#include "agents/mysql/backup/as_user.hpp"

#include <fmt/format.h>
#include <signal.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

#include "agents/mysql/binlog/transactions.hpp"
#include "agents/mysql/protocol/errors.hpp"
#include "common/os/child.hpp"
#include "common/os/clock.hpp"
#include "common/os/files.hpp"
#include "common/os/interrupt.hpp"
#include "common/os/worker.hpp"

namespace systole::mysql {

Result<std::string> run_as(const ProcessUser& user, const std::function<nlohmann::json()>& work,
                           std::vector<int> kept) {
  const Fd answer(::memfd_create("answer", MFD_CLOEXEC));
  kept.push_back(answer.get());
  const pid_t child = answer ? fork_as(user, kept) : -1;
  if (child < 0) return errno_error("cannot start a process");
  if (child == 0) {
    const auto bytes = nlohmann::json::to_cbor(work());
    ::_exit(write_all(answer.get(), "", chars_of(std::as_bytes(std::span(bytes)))) ? 0 : 1);
  }
  int status = SIGKILL;
  const Deadline end = Deadline::in(backup_timeout);
  for (const auto process = identify(child); ::waitpid(child, &status, WNOHANG) == 0; pause_for(20ms, never)) {
    const bool is_interrupted = InterruptMark::is_set();
    if (is_interrupted || end.over() || (process && is_suspended(*process))) ::kill(child, SIGKILL);
    if (is_interrupted) break;  // a job waits for one that hangs in the kernel, so that no others pile up
  }
  if (InterruptMark::is_set()) return Error{errc::interrupted, "interrupted"};
  if (status == 0) return read_file(fmt::format("/proc/self/fd/{}", answer.get()), 256 << 20);
  return Error{Errc::io,
               fmt::format("a process of user {} has exited with {}", user.user, exit_code_of_status(status))};
}

}  // namespace systole::mysql
