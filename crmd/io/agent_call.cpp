// SPDX-License-Identifier: GPL-2.0-or-later
#include "crmd/io/agent_call.hpp"

#include <fcntl.h>
#include <signal.h>
#include <sys/mman.h>
#include <unistd.h>

#include <boost/asio/post.hpp>

#include "common/base/handles.hpp"
#include "common/base/limits.hpp"
#include "common/base/result.hpp"
#include "common/os/clock.hpp"
#include "common/os/process.hpp"
#include "crmd/io/cgroups.hpp"
#include "crmd/io/privileges.hpp"

namespace systole::io {
namespace {

namespace asio = boost::asio;

constexpr Duration default_timeout = 20s;    // Pacemaker's default for operations without a timeout
constexpr Duration timeout_after_kill = 1s;  // a process in D state cannot die yet, but the call must end
constexpr int reads_of_last_words = 256;     // of 16 KiB each, in case a grandchild floods the pipe

/// A file in memory, because writing to a pipe could block.
Fd input_with(const std::string& text) {
  if (text.empty()) return Fd(::open("/dev/null", O_RDONLY | O_CLOEXEC));
  Fd file(::memfd_create("input", MFD_CLOEXEC));
  if (file && ::pwrite(file.get(), text.data(), text.size(), 0) != std::ssize(text)) file.reset();
  return file;
}

}  // namespace

AgentCall::AgentCall(asio::io_context& context, executor::RunAgent run, OnEnd on_end)
    : context_(context),
      run_(std::move(run)),
      on_end_(std::move(on_end)),
      timeout_(run_.timeout > Duration{} ? run_.timeout : default_timeout),
      output_{asio::posix::stream_descriptor(context), {}, {}},
      errors_{asio::posix::stream_descriptor(context), {}, {}},
      process_(context),
      timer_(context) {}

void AgentCall::begin(AgentCommand command) {
  started_ = boot_time();
  auto output = make_pipe();
  auto errors = make_pipe();
  const Fd input = input_with(command.input);
  const Fd cgroup = command.cgroup.empty() ? Fd() : Cgroups::open_folder(command.cgroup);
  // ENOENT would mean that the agent is not installed, and so that its resource is off.
  if (!command.cgroup.empty() && !cgroup)
    return post_ending(cannot_run(command.program, errno == ENOENT ? EIO : errno));
  if (!output || !errors || !input) return post_ending(cannot_run(command.program, errno));
  for (const auto* pipe : {&*output, &*errors}) ::fcntl(pipe->read.get(), F_SETFL, O_NONBLOCK);
  std::vector<std::string> words{command.program};
  words.insert(words.end(), command.arguments.begin(), command.arguments.end());
  // The agent dies with the daemon: it must not start what the daemon's successor has just found stopped.
  const int error =
      process_.start({.program = command.program.c_str(),
                      .arguments = c_strings(words).data(),
                      .environment = c_strings(command.environment).data(),
                      .standard = {input.get(), output->write.get(), errors->write.get()},
                      .cgroup = cgroup.get(),
                      .dies_with_caller = true,
                      .context = &context_for_agents()},
                     [self = shared_from_this()](const Subprocess::Exit& exit) { self->child_ended(exit); });
  if (error != 0) return post_ending(cannot_run(command.program, error));
  output_.end.assign(output->read.release());
  errors_.end.assign(errors->read.release());
  read(output_);
  read(errors_);
  program_ = command.program;
  timer_.expires_after(timeout_);
  timer_.async_wait([self = shared_from_this()](const boost::system::error_code& stopped) {
    if (!stopped) self->force(Forced::timed_out);
  });
}

/// Waits with Asio but reads directly: Asio's reads could be queued behind the exit and lose the last lines.
void AgentCall::read(Pipe& pipe) {
  pipe.end.async_wait(asio::posix::stream_descriptor::wait_read,
                      [self = shared_from_this(), &pipe](const boost::system::error_code& error) {
                        if (error || self->finished_) return;
                        const ssize_t got = ::read(pipe.end.native_handle(), pipe.buffer.data(), pipe.buffer.size());
                        if (got == 0 || (got < 0 && errno != EAGAIN && errno != EINTR)) return;
                        if (got > 0) pipe.output.add({pipe.buffer.data(), static_cast<std::size_t>(got)});
                        self->read(pipe);
                      });
}

void AgentCall::drain(Pipe& pipe) {
  for (int n = 0; n < reads_of_last_words && pipe.end.is_open(); ++n) {
    const ssize_t got = ::read(pipe.end.native_handle(), pipe.buffer.data(), pipe.buffer.size());
    if (got <= 0) break;
    pipe.output.add({pipe.buffer.data(), static_cast<std::size_t>(got)});
  }
  boost::system::error_code ignored;
  pipe.end.close(ignored);
}

void AgentCall::kill() {
  force(Forced::cancelled);
}

void AgentCall::force(Forced why) {
  if (finished_ || process_.pid() == 0 || forced_ != Forced::no) return;
  forced_ = why;
  process_.kill();
  timer_.expires_after(timeout_after_kill);
  timer_.async_wait([self = shared_from_this()](const boost::system::error_code& stopped) {
    if (!stopped) self->child_ended({.status = SIGKILL});  // report it as killed: it dies as soon as the kernel lets it
  });
}

void AgentCall::child_ended(const Subprocess::Exit& exit) {
  if (finished_) return;
  drain(output_);
  drain(errors_);
  switch (forced_) {
    case Forced::no:
      if (exit.not_executed != 0) return finish(cannot_run(program_, exit.not_executed));
      wait_status_ = exit.status;
      return finish(
          judge_ending(run_.standard, run_.action, {exit.status, output_.output.text(), errors_.output.text()}));
    case Forced::timed_out:
      return finish(judge_timeout(timeout_));
    case Forced::cancelled:
      return finish({static_cast<std::int32_t>(OcfCode::error), cib::OpStatus::cancelled, ""});
  }
}

void AgentCall::finish(executor::Outcome outcome) {
  abandon();
  outcome.ran = boot_time() - started_;
  on_end_({std::move(outcome), output_.output.text(), errors_.output.text(),
           output_.output.dropped() + errors_.output.dropped(), wait_status_});
}

void AgentCall::post_ending(executor::Outcome outcome) {
  asio::post(context_,
             [self = shared_from_this(), outcome = std::move(outcome)]() mutable { self->finish(std::move(outcome)); });
}

void AgentCall::abandon() {
  finished_ = true;
  timer_.cancel();
  process_.forget();
}

}  // namespace systole::io
