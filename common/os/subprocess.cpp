// SPDX-License-Identifier: GPL-2.0-or-later
// Boost.Process owns each child from its launch until it is reaped. Three of its functions can block in waitpid(2) and
// are therefore not used: terminate(), the destructor of an attached process, and async_wait(), which takes every event
// on the pidfd for the exit.
#include "common/os/subprocess.hpp"
#include <fcntl.h>
#include <fmt/format.h>
#include <signal.h>
#include <sys/ioctl.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>
#include <boost/asio/io_context.hpp>
#include <boost/asio/posix/stream_descriptor.hpp>
#include <boost/process/v2/process.hpp>
#include <optional>
#include <utility>
#include "common/base/text.hpp"
#include "common/os/clock.hpp"
#include "common/os/process.hpp"

namespace systole {
namespace {

namespace asio = boost::asio;
using boost::process::v2::process;
using boost::system::error_code;
using Descriptor = asio::posix::stream_descriptor;

constexpr std::size_t output_bytes_max = 16 << 20;
constexpr Duration check_interval = 100ms, time_to_die = 10s;

/// Collects what a program writes to a pipe. It does not wait for the end, because a grandchild may keep the pipe open.
class Collector {
 public:
  Collector(asio::io_context& context, Fd pipe, std::string& text) : pipe_(context, pipe.release()), text_(text) {
    pipe_.native_non_blocking(true);
    await();
  }

  void take_the_rest() {
    int waiting = 0;
    ::ioctl(pipe_.native_handle(), FIONREAD, &waiting);
    const std::size_t all = std::min(text_.size() + static_cast<std::size_t>(waiting), output_bytes_max);
    while (text_.size() < all && read()) continue;
  }

 private:
  bool read() { return read_available(pipe_.native_handle(), text_, output_bytes_max); }
  void await() {
    pipe_.async_wait(Descriptor::wait_read, [this](const error_code& failed) {
      if (!failed && read()) await();
    });
  }

  Descriptor pipe_;
  std::string& text_;
};

/// Gets the output so far, several times a second. An error ends the program.
using OutputCheck = std::function<Result<void>(std::string_view out)>;

/// Launches the program and collects its output. At the deadline it is killed with its process group.
Result<Ran> run_to_end(const Launch& program, Pipe& out, Pipe& err, Time deadline, const OutputCheck& check) {
  asio::io_context context;
  std::optional<Subprocess::Exit> exit;
  Subprocess child(context);
  const std::string tried = fmt::format("cannot run '{}'", program.program);
  const int error = child.start(program, [&](const Subprocess::Exit& how) {
    exit = how;
    context.stop();
  });
  if (error != 0) return errno_error(tried, error);
  out.write.reset();
  err.write.reset();
  Ran finished;
  Collector output(context, std::move(out.read), finished.out), errors(context, std::move(err.read), finished.err);
  for (;;) {
    context.run_for(Deadline(deadline).within(check_interval).left());
    if (exit) break;
    Result<void> continues = check ? check(finished.out) : Result<void>();
    if (continues && boot_time() >= deadline)
      continues = Error{Errc::timeout, fmt::format("'{}' did not finish in time and was killed", program.arguments[0])};
    if (continues) continue;
    child.kill();
    context.run_for(time_to_die);
    return continues.error();
  }
  if (exit->not_executed != 0) return errno_error(tried, exit->not_executed);
  output.take_the_rest();
  errors.take_the_rest();
  finished.code = exit_code_of_status(exit->status);
  return finished;
}

ProgramRunner subprocess_runner(Time deadline, const OutputCheck& check = {}) {
  return [=](const Launch& program, Pipe& out, Pipe& err) { return run_to_end(program, out, err, deadline, check); };
}

constexpr Duration check_for_orphans_every = 10ms, orphans_timeout = 30s;
constexpr Duration watched_time_max = 24h * 365;  // the watcher decides when it has taken too long

std::string last_complete_line(std::string_view text) {
  const std::string_view complete = trim(text.substr(0, text.rfind('\n') + 1));
  return std::string(complete.substr(complete.rfind('\n') + 1));
}

/// Orphans of the started program become children of this process, and the destructor waits for them: they must not
/// write files while a failed step is undone.
class AdoptsOrphans {
 public:
  AdoptsOrphans() { ::prctl(PR_SET_CHILD_SUBREAPER, 1); }
  ~AdoptsOrphans() {
    const Time deadline = boot_time() + orphans_timeout;
    while (::waitpid(-1, nullptr, WNOHANG) >= 0 && pause_for(check_for_orphans_every, deadline)) continue;
    ::prctl(PR_SET_CHILD_SUBREAPER, 0);
  }
  AdoptsOrphans(const AdoptsOrphans&) = delete;
  AdoptsOrphans& operator=(const AdoptsOrphans&) = delete;
};

}  // namespace

struct Subprocess::Running : std::enable_shared_from_this<Running> {
  Running(asio::io_context& context, Launched from, Fd second_handle, OnExit report)
      : launched(std::move(from)),
        child(context.get_executor(), launched.pid, launched.handle.release()),
        exited(context, second_handle.release()),
        on_exit(std::move(report)) {}
  ~Running() { child.detach(); }

  /// The event may be a false one: while a child has copies of our descriptors, epoll reports closed sockets, and Asio
  /// attributes that to whichever descriptor has taken their place.
  void await_exit() {
    exited.async_wait(Descriptor::wait_read, [self = shared_from_this()](const error_code& stopped) {
      if (stopped) return;
      error_code unknown;
      if (self->child.running(unknown)) return self->await_exit();
      // If it was reaped elsewhere, it counts as killed, not as successful.
      const Exit exit{self->child.id(), unknown ? SIGKILL : self->child.native_exit_code(),
                      why_not_executed(self->launched)};
      self->child.detach();
      self->exited.close(unknown);
      if (const OnExit report = std::exchange(self->on_exit, nullptr)) report(exit);
    });
  }

  Launched launched;
  process child;
  Descriptor exited;
  OnExit on_exit;
};

int Subprocess::attach(Launched launched, OnExit on_exit) {
  forget();
  if (launched.error != 0) return launched.error;
  Fd second_handle(::fcntl(launched.handle.get(), F_DUPFD_CLOEXEC, 0));
  if (!second_handle) {
    const int error = errno;
    const process killed_at_once(context_.get_executor(), launched.pid, launched.handle.release());
    return error;
  }
  running_ = std::make_shared<Running>(context_, std::move(launched), std::move(second_handle), std::move(on_exit));
  running_->await_exit();
  return 0;
}

int Subprocess::start(const Launch& program, OnExit on_exit) {
  return attach(launch(program), std::move(on_exit));
}

Result<void> Subprocess::start_apart(const std::string& program, std::vector<std::string> words, OnExit on_exit,
                                     int input) {
  const Fd null(::open("/dev/null", O_RDONLY | O_CLOEXEC));
  const int error = attach(launch_and_wait({.program = program.c_str(),
                                            .arguments = c_strings(words).data(),
                                            .environment = environ,
                                            .standard = {input >= 0 ? input : null.get(), STDOUT_FILENO, STDERR_FILENO},
                                            .group = Launch::Group::own_session}),
                           std::move(on_exit));
  if (error != 0) return errno_error(fmt::format("cannot start {}", program), error);
  return {};
}

pid_t Subprocess::pid() const {
  return running_ && running_->child.is_open() ? running_->child.id() : 0;
}

void Subprocess::kill() const {
  if (pid() == 0) return;
  ::kill(-pid(), SIGKILL);
  ::kill(pid(), SIGKILL);  // it may not have a group of its own
}

void Subprocess::forget() {
  if (const auto running = std::exchange(running_, nullptr)) running->on_exit = nullptr;
}

Result<Ran> run_child(const Command& command, Time deadline, std::string_view input) {
  return find_and_run(command, process_environment(), input, subprocess_runner(deadline));
}

Result<Ran> run_child(const std::vector<std::string>& argv, const Environment& env, Time deadline) {
  return find_and_run({.argv = argv}, env, {}, subprocess_runner(deadline));
}

Result<Ran> run_watched(const Command& command, const std::function<Result<void>(const std::string&)>& on_line) {
  const AdoptsOrphans scope;
  const auto check = [&](std::string_view out) { return on_line(last_complete_line(out)); };
  return find_and_run(command, process_environment(), {}, subprocess_runner(boot_time() + watched_time_max, check));
}

}  // namespace systole
