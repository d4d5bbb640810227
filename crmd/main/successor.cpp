// SPDX-License-Identifier: GPL-2.0-or-later
// See successor.hpp. All descriptors except the sockets that keep a port are closed on exec; the successor opens
// others.
#include "crmd/main/successor.hpp"

#include <fcntl.h>
#include <fmt/format.h>
#include <linux/close_range.h>
#include <unistd.h>

#include "common/base/text.hpp"
#include "common/clock/clock.hpp"
#include "common/process/process.hpp"
#include "common/subprocess/subprocess.hpp"
#include "crmd/io/kept_sockets.hpp"

namespace systole {

Result<void> try_successor(std::vector<std::string> command_line) {
  command_line.emplace_back("--check");
  const Fd null(::open("/dev/null", O_RDONLY | O_CLOEXEC));
  const auto ran = run_to_end({.program = command_line.front().c_str(),
                               .arguments = c_strings(command_line).data(),
                               .environment = environ,
                               .standard = {null.get(), -1, -1}},
                              boot_time() + 10s);
  if (!ran) return ran.error();
  const std::string output = ran->err + ran->out;
  if (ran->code != 0)
    return Error{Errc::invalid, fmt::format("{} --check exited with code {}: {}", command_line.front(), ran->code,
                                            output.empty() ? "no output" : trim(output))};
  return {};
}

Error become_successor(const std::vector<std::string>& command_line, const std::vector<int>& sockets) {
  std::vector<char*> words;
  for (const std::string& word : command_line) words.push_back(const_cast<char*>(word.c_str()));
  words.push_back(nullptr);
  // Asio creates sockets without close-on-exec.
  if (::close_range(STDERR_FILENO + 1, ~0U, CLOSE_RANGE_CLOEXEC) != 0)
    return errno_error("cannot mark the open files of this process as close-on-exec");
  io::hand_over(sockets);
  ::execv(command_line.front().c_str(), words.data());
  const int why = errno;
  io::keep_for_ourselves(sockets);
  return errno_error(fmt::format("cannot run {}", command_line.front()), why);
}

}  // namespace systole
