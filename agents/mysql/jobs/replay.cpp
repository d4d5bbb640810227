// SPDX-License-Identifier: GPL-2.0-or-later
#include "agents/mysql/jobs/replay.hpp"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/mman.h>
#include <sys/random.h>

#include "agents/mysql/protocol/errors.hpp"
#include "agents/mysql/server/owner.hpp"
#include "agents/mysql/server/private_server.hpp"
#include "common/base/text.hpp"
#include "common/os/child.hpp"
#include "common/os/clock.hpp"
#include "common/os/files.hpp"
#include "common/os/interrupt.hpp"

namespace systole::mysql {
namespace {

constexpr Duration replay_timeout = 24h;

Result<void> await_program(Child& child, const std::string& name, const Fd& messages, Deadline deadline) {
  while (!child.ended_by(deadline.within(200ms).at())) {
    if (InterruptMark::is_set()) return Error{errc::interrupted, "interrupted"};
    if (deadline.over()) return Error{Errc::timeout, fmt::format("'{}' did not finish in time", name)};
  }
  const int code = child.reap();
  if (code == 0) return {};
  const auto said = read_file(fmt::format("/proc/self/fd/{}", messages.get()), 64 << 20);
  return Error{Errc::io, fmt::format("'{}' exited with code {}: {}", name, code,
                                     said ? without_controls(utf8_prefix(last_error_line(*said), 300)) : "")};
}

/// The program that decodes the log runs as the server's user, who has written it. That user cannot open the archive.
Result<void> decode_log(const Settings& settings, const ReplayedLog& log, const Fd& into, Deadline deadline) {
  const auto user = Owner(settings).user();
  if (!user) return user.error();
  const Fd file(::open(log.path.c_str(), O_RDONLY | O_CLOEXEC)), messages(::memfd_create("messages", MFD_CLOEXEC));
  if (!file || !messages) return errno_error(fmt::format("cannot read '{}'", log.path));
  const std::string program = program_of(settings.product, Tool::binlog);
  auto part = make_pipe();
  if (!part) return part.error();
  Child reader, decoder;  // MySQL's decoder cannot stop at a position of its standard input
  const Command read{.argv = {"head", "-c", std::to_string(log.end)}, .as = *user};
  if (auto begun = reader.begin(read, {file.get(), part->write.get(), messages.get()}); !begun) return begun;
  Command decode{.argv = {program, "--no-defaults", "-"}, .as = *user};
  if (const std::string_view option = settings.traits().decoder_option; !option.empty())
    decode.argv.emplace(decode.argv.end() - 1, option);
  if (auto begun = decoder.begin(decode, {part->read.get(), into.get(), messages.get()}); !begun) return begun;
  part->read.reset();
  part->write.reset();
  const auto decoded = await_program(decoder, program, messages, deadline);
  return decoded ? await_program(reader, "head", messages, deadline) : decoded;
}

/// The client finds the end of a statement by rules that differ from the server's, so a statement could make it miss
/// the decoder's delimiter, and see code in later data. If it misses this one, the server reports a syntax error.
Result<Command> delimiter_changer(const Settings& settings) {
  const auto user = Owner(settings).user();
  if (!user) return user.error();
  std::uint64_t random = 0;
  if (::getrandom(&random, sizeof random, 0) != sizeof random) return errno_error("cannot get random bytes");
  return Command{.argv = {"env", "LC_ALL=C", "sed", fmt::format(R"(s|/\*!\*/;|?@{:012x}|g)", random >> 16)},
                 .as = *user};
}

}  // namespace

Result<void> replay_logs(const Settings& settings, const Login& login, const std::vector<ReplayedLog>& logs) {
  auto program = ClientProgram::prepare(login);
  if (!program) return program.error();
  Command& command = program->command;
  command.argv.insert(command.argv.end(), {"--comments", "--max-allowed-packet=1G"});
  auto pipe = make_pipe(), changed = make_pipe();
  if (!pipe || !changed) return (pipe ? changed : pipe).error();
  const auto change = delimiter_changer(settings);
  if (!change) return change.error();
  const Fd null(::open("/dev/null", O_WRONLY | O_CLOEXEC)), messages(::memfd_create("messages", MFD_CLOEXEC));
  if (!null || !messages) return errno_error("cannot open a file for the client's messages");
  Child client, changer;
  if (auto begun = client.begin(command, {changed->read.get(), null.get(), messages.get()}); !begun) return begun;
  if (auto begun = changer.begin(*change, {pipe->read.get(), changed->write.get(), messages.get()}); !begun)
    return begun;
  for (Fd* const end : {&pipe->read, &changed->read, &changed->write}) end->reset();
  const Deadline deadline = Deadline::in(replay_timeout);
  Result<void> decoded;
  for (auto log = logs.begin(); decoded && log != logs.end(); ++log)
    decoded = decode_log(settings, *log, pipe->write, deadline);
  pipe->write.reset();
  // If the client has failed, the decoder fails, too.
  const auto applied = await_program(client, command.argv.front(), messages, deadline);
  if (!applied) return applied;
  return decoded ? await_program(changer, "sed", messages, deadline) : decoded;
}

}  // namespace systole::mysql
