// SPDX-License-Identifier: GPL-2.0-or-later
// The daemon's side of a confined process. A question or an answer is sent as a 64-bit length and that many bytes.
#include "crmd/io/confined.hpp"
#include <fmt/format.h>
#include <linux/audit.h>
#include <linux/capability.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <signal.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <sys/time.h>
#include <sys/wait.h>
#include <unistd.h>
#include <array>
#include <boost/asio/read.hpp>
#include <boost/asio/write.hpp>
#include <cerrno>
#include <cstddef>
#include <cstdio>
#include <cstring>
#include <fstream>
#include <vector>
#include "common/base/handles.hpp"
#include "common/base/limits.hpp"

namespace systole::io {
namespace {

namespace asio = boost::asio;
using boost::system::error_code;

int nice_value(Urgency urgency) {
  switch (urgency) {
    case Urgency::failover:
      return -20;
    case Urgency::normal:
      return 0;
    case Urgency::spare:
      return 19;
  }
  return 0;
}

std::string how_it_ended(int status) {
  if (!WIFSIGNALED(status)) return fmt::format("the process ended with exit code {}", WEXITSTATUS(status));
  if (WTERMSIG(status) == SIGPROF) return "the process exceeded its CPU time limit";
  return fmt::format("the process crashed ({})", ::strsignal(WTERMSIG(status)));
}

constexpr int conversation = STDIN_FILENO;  // the connection to the daemon
constexpr std::size_t memory_max = std::size_t{1} << 30;
constexpr itimerval processor_time{.it_interval = {}, .it_value = {.tv_sec = 3, .tv_usec = 0}};  // for one question
/// No account has this id, so no other process may send signals to this one or inspect it.
constexpr unsigned own_user = 4'000'054'070;

bool limit(int resource, rlim_t most) {
  const rlimit both{most, most};
  return ::setrlimit(static_cast<__rlimit_resource_t>(resource), &both) == 0;
}

/// Limits the memory to memory_max in addition to what the program has mapped already.
void limit_memory() {
  rlim_t pages = 0;
  std::ifstream("/proc/self/statm") >> pages;
  if (pages != 0) limit(RLIMIT_AS, pages * static_cast<rlim_t>(::sysconf(_SC_PAGESIZE)) + memory_max);
}

/// Makes the OOM killer choose this process before any server, and before the daemon, whose score it inherited.
void be_the_first_to_end() {
  if (std::FILE* const file = std::fopen("/proc/self/oom_score_adj", "we")) {
    std::fputs("500", file);
    std::fclose(file);
  }
}

void give_up_capabilities() {
  __user_cap_header_struct header{_LINUX_CAPABILITY_VERSION_3, 0};
  const __user_cap_data_struct none[2]{};
  ::syscall(SYS_capset, &header, none);
}

/// Allows only the system calls for memory, for the connection and for the exit; all others fail with EPERM.
void allow_little() {
#if defined(__x86_64__)
  constexpr unsigned architecture = AUDIT_ARCH_X86_64;
#elif defined(__aarch64__)
  constexpr unsigned architecture = AUDIT_ARCH_AARCH64;
#else
  constexpr unsigned architecture = 0;
  return;
#endif
  constexpr std::array allowed = {SYS_read,         SYS_write,       SYS_brk,           SYS_mmap,
                                  SYS_munmap,       SYS_mremap,      SYS_mprotect,      SYS_madvise,
                                  SYS_futex,        SYS_setitimer,   SYS_rt_sigaction,  SYS_rt_sigprocmask,
                                  SYS_rt_sigreturn, SYS_sigaltstack, SYS_clock_gettime, SYS_getrandom,
                                  SYS_sched_yield,  SYS_getpid,      SYS_gettid,        SYS_exit_group};
  std::vector<sock_filter> program{
      BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(seccomp_data, arch)),
      BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, architecture, 1, 0),
      BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_KILL_PROCESS),
      BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(seccomp_data, nr)),
  };
  for (const long call : allowed) {
    program.push_back(BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, static_cast<unsigned>(call), 0, 1));
    program.push_back(BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW));
  }
  program.push_back(BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ERRNO | EPERM));
  const sock_fprog filter{static_cast<unsigned short>(program.size()), program.data()};
  ::prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, &filter);
}

/// Gives up every right. Failures are ignored: they mean that the daemon itself has few rights.
void confine() {
  ::prctl(PR_SET_NAME, "crmd-confined");
  // Only without a limit: with one, as in many containers, allocations would fail once the capabilities are gone.
  if (limit(RLIMIT_MEMLOCK, RLIM_INFINITY)) ::mlockall(MCL_CURRENT | MCL_FUTURE | MCL_ONFAULT);
  limit_memory();
  be_the_first_to_end();
  limit(RLIMIT_CORE, 0);
  ::syscall(SYS_setgroups, 0, nullptr);
  ::syscall(SYS_setresgid, own_user, own_user, own_user);
  ::syscall(SYS_setresuid, own_user, own_user, own_user);
  give_up_capabilities();
  limit(RLIMIT_NPROC, 0);
  limit(RLIMIT_NOFILE, 0);
  ::signal(SIGTERM, SIG_IGN);  // a service manager may send it to all processes, but the daemon still has to leave
  ::prctl(PR_SET_PDEATHSIG, SIGKILL);
  ::prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0);
  allow_little();
}

bool read_all(void* to, std::size_t size) {
  for (std::size_t done = 0; done < size;) {
    const ssize_t got = ::read(conversation, static_cast<char*>(to) + done, size - done);
    if (got == 0 || (got < 0 && errno != EINTR)) return false;
    if (got > 0) done += static_cast<std::size_t>(got);
  }
  return true;
}

bool write_all(std::string_view bytes) {
  while (!bytes.empty()) {
    const ssize_t put = ::write(conversation, bytes.data(), bytes.size());
    if (put < 0 && errno != EINTR) return false;
    if (put > 0) bytes.remove_prefix(static_cast<std::size_t>(put));
  }
  return true;
}

}  // namespace

struct Confined::Exchange {
  OnAnswer on_answer;
  std::string question, answer;
  std::uint64_t size = 0;
  bool again = false;
  bool awaits_exit = false;  // the connection is closed
};

Confined::Confined(asio::io_context& context, Urgency urgency, Duration timeout)
    : socket_(context), timer_(context), urgency_(urgency), timeout_(timeout), process_(context) {}

Confined::~Confined() {
  end();
}

void Confined::end() {
  exchange_.reset();
  timer_.cancel();
  kill_process();
}

Result<void> Confined::start() {
  if (socket_.is_open()) return {};
  int ends[2];
  if (::socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends) != 0)
    return errno_error("cannot create a socket pair");
  Fd ours(ends[0]);
  const Fd its(ends[1]);
  const auto exited = [this](const Subprocess::Exit& exit) {
    exit_status_ = exit.status;
    if (exchange_ && exchange_->awaits_exit) broken();
  };
  const auto started =
      process_.start_apart("/proc/self/exe", {"crmd", std::string(confined_option)}, exited, its.get());
  if (!started) return started.error();
  ::setpriority(PRIO_PROCESS, static_cast<id_t>(process_.pid()), nice_value(urgency_));
  socket_.assign(asio::local::stream_protocol(), ours.release());
  return {};
}

Result<void> Confined::ask(std::string_view question, OnAnswer on_answer) {
  if (exchange_) kill_process();
  if (const auto started = start(); !started) return started.error();
  exchange_ = std::make_shared<Exchange>();
  exchange_->on_answer = std::move(on_answer);
  const std::uint64_t size = question.size();
  exchange_->question.assign(reinterpret_cast<const char*>(&size), sizeof size);
  exchange_->question += question;
  timer_.expires_after(timeout_);
  timer_.async_wait([this, exchange = exchange_](const error_code& stopped) {
    if (stopped || exchange != exchange_) return;
    kill_process();
    answered(Error{Errc::timeout, "the process did not answer in time"});
  });
  converse(exchange_);
  return {};
}

void Confined::converse(const std::shared_ptr<Exchange>& exchange) {
  const auto until_broken = [this, exchange](auto next) {
    return [this, exchange, next](const error_code& error, std::size_t) {
      if (exchange != exchange_) return;
      error ? broken() : next();
    };
  };
  // Write errors are noticed when the answer is read.
  asio::async_write(socket_, asio::buffer(exchange->question), [exchange](const error_code&, std::size_t) {});
  asio::async_read(socket_, asio::buffer(&exchange->size, sizeof exchange->size), until_broken([=, this] {
                     exchange->answer.resize(std::min<std::uint64_t>(exchange->size, limits::ipc_frame_bytes_max));
                     asio::async_read(socket_, asio::buffer(exchange->answer),
                                      until_broken([=, this] { answered(std::move(exchange->answer)); }));
                   }));
}

/// Handles a closed connection. The process may have exited before it got the question, so a new one gets it again.
void Confined::broken() {
  exchange_->awaits_exit = process_.pid() != 0;
  if (exchange_->awaits_exit) return;
  const int status = exit_status_;
  kill_process();
  const bool too_long = WIFSIGNALED(status) && WTERMSIG(status) == SIGPROF;
  if (!too_long && !std::exchange(exchange_->again, true) && start()) return converse(exchange_);
  answered(Error{Errc::refused, how_it_ended(status)});
}

void Confined::answered(Result<std::string> answer) {
  timer_.cancel();
  const auto exchange = std::exchange(exchange_, nullptr);
  exchange->on_answer(std::move(answer));
}

void Confined::kill_process() {
  error_code ignored;
  socket_.close(ignored);
  process_.kill();
  process_.forget();
}

// The confined process itself. It gives up its rights before it reads anything.

int run_confined(const std::function<std::string(std::string_view question)>& answer) {
  confine();
  std::uint64_t size = 0;
  while (read_all(&size, sizeof size) && size <= limits::ipc_frame_bytes_max) {
    std::string question(size, '\0');
    if (!read_all(question.data(), size)) break;
    ::setitimer(ITIMER_PROF, &processor_time, nullptr);
    const std::string bytes = answer(question);
    constexpr itimerval off{};
    ::setitimer(ITIMER_PROF, &off, nullptr);
    size = bytes.size();
    if (!write_all({reinterpret_cast<const char*>(&size), sizeof size}) || !write_all(bytes)) break;
  }
  ::_exit(0);
}

}  // namespace systole::io
