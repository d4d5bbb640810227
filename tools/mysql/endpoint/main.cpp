// SPDX-License-Identifier: GPL-2.0-or-later
// systole-mysql-endpoint, which `systole mysql endpoint` executes. It is a separate program because it needs the
// database's client library, while `systole` also runs without one. It runs in the foreground until SIGTERM or SIGINT.
//
// The first process only keeps the listening sockets, and restarts two others: the server, which speaks HTTP and TLS
// and has no rights, and the sampler, which queries the database as root.
#include <fmt/format.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include <CLI/CLI.hpp>
#include <array>
#include <boost/asio/signal_set.hpp>
#include <optional>
#include <utility>

#include "agents/kit/logging.hpp"
#include "agents/ocf/mysql-endpoint/waiting.hpp"
#include "common/base/exit_codes.hpp"
#include "common/base/text.hpp"
#include "common/listener/listener.hpp"
#include "tools/http/no_rights.hpp"
#include "tools/http/server_certificate.hpp"
#include "tools/mysql/endpoint/node_sampler.hpp"
#include "tools/mysql/endpoint/options.hpp"
#include "tools/mysql/endpoint/service.hpp"

namespace {

using namespace systole;
using namespace systole::endpoint;

constexpr std::uint16_t default_port = 9200;
constexpr Duration hand_over = 200ms;  // extra time, so that a query that ends just in time is still answered

/// Logs each change of the database's state.
class Diary {
 public:
  explicit Diary(Log& log) : log_(log) {}

  void note(const Seen& seen) {
    const std::string now = seen.silence.empty() ? words_of(seen) : fmt::format("{}: {}", seen.silence, seen.detail);
    if (now == last_) return;
    last_ = now;
    log_.line(seen.silence.empty() ? Level::notice : Level::warning, now);
  }

 private:
  static std::string words_of(const Seen& seen) {
    const std::string_view role = role_of(seen);
    return fmt::format("{}{}: {}", seen.resource, seen.node.empty() ? "" : " on " + seen.node, role);
  }
  Log& log_;
  std::string last_;
};

/// Makes a write to a closed connection fail instead of killing the process. Child processes would inherit SIG_IGN.
void survive_broken_pipes() {
  struct sigaction action {};
  action.sa_handler = [](int) {};
  action.sa_flags = SA_RESTART;
  ::sigaction(SIGPIPE, &action, nullptr);
}

/// The first process.
class Supervisor {
 public:
  Supervisor(const Options& options, Log& log) : options_(options), log_(log) {
    ::sigemptyset(&ending_);
    for (const int each : {SIGTERM, SIGINT}) ::sigaddset(&ending_, each);
    ::sigprocmask(SIG_BLOCK, &ending_, nullptr);
  }

  Result<void> read_certificate() {
    if (options_.certificate.empty()) return {};
    const std::string& key = options_.key.empty() ? options_.certificate : options_.key;
    auto read = http::ServerCertificate::read(options_.certificate, key, [this](const Result<void>& again) {
      if (::getpid() != self_) return;  // the server sees no files, and keeps what it has inherited
      if (!again) return log_.warning("{}; the previous certificate stays in use", again.error().what);
      log_.notice("using the new certificate");
      end(server_, SIGKILL);
    });
    if (!read) return read.error();
    certificate_ = std::move(*read);
    return {};
  }

  /// Waits while another program has a port.
  Result<void> listen() {
    std::array<char, 16> name{};
    ::prctl(PR_GET_NAME, name.data());
    for (const std::string& each : options_.listen) {
      auto socket = listen_on(each, default_port);
      for (bool first = true; !socket && socket.error().code == Errc::exists; first = false) {
        ::prctl(PR_SET_NAME, agents::endpoint::waiting_name);
        if (first) log_.warning("{}; waiting until the port is free", socket.error().what);
        if (!pause()) return {};
        socket = listen_on(each, default_port);
      }
      if (!socket) return socket.error();
      listeners_.push_back(std::move(*socket));
    }
    ::prctl(PR_SET_NAME, name.data());
    log_.notice("listening on {}", join(options_.listen, ", "));
    return {};
  }

  Result<void> run() {
    std::array<int, 2> ends{-1, -1};
    if (::socketpair(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0, ends.data()) != 0) return errno_error("socketpair");
    asking_.reset(ends[0]);
    answering_.reset(ends[1]);
    for (; !is_over_; pause()) {
      if (certificate_) certificate_->current();
      if (exit_of(sampler_, "sampler")) end(server_, SIGKILL);  // its questions would never be answered
      if (exit_of(server_, "server") == exit_code::permission)
        return Error{Errc::permission, "cannot give up root's rights: needs CAP_SETUID, CAP_SETGID and CAP_SYS_CHROOT"};
      if (sampler_ <= 0 && (sampler_ = ::fork()) == 0) ::_exit(sample());
      if (server_ <= 0 && (server_ = ::fork()) == 0) ::_exit(serve());
    }
    end(server_, SIGKILL);
    listeners_.clear();
    end(sampler_, SIGTERM);
    return {};
  }

 private:
  /// Returns false after a signal to end.
  bool pause() {
    const timespec second{.tv_sec = 1, .tv_nsec = 0};
    is_over_ = is_over_ || ::sigtimedwait(&ending_, nullptr, &second) > 0;
    return !is_over_;
  }

  /// Returns the exit code, or -1 for a signal, if the child has just ended.
  std::optional<int> exit_of(pid_t& child, std::string_view name) {
    int status = 0;
    if (child <= 0 || ::waitpid(child, &status, WNOHANG) != child) return {};
    child = 0;
    log_.warning("the endpoint's {} has ended", name);
    return WIFEXITED(status) ? WEXITSTATUS(status) : -1;
  }

  static void end(pid_t& child, int signal) {
    if (const pid_t pid = std::exchange(child, 0); pid > 0 && ::kill(pid, signal) == 0) ::waitpid(pid, nullptr, 0);
  }

  int serve() {
    answering_.reset();
    ::setsid();  // without the terminal of an administrator
    // This folder exists on every system, and shows nothing but this process's own descriptors.
    if (!http::give_up_rights("/proc/self/fdinfo", self_)) return exit_code::permission;
    boost::asio::io_context context(1);
    AskingEnd channel(context, std::move(asking_));
    Service service(
        context, [&channel](const Question& question, OnAnswer then) { channel.ask(question, std::move(then)); },
        certificate_ ? &*certificate_ : nullptr);
    for (Fd& each : listeners_) service.accept_on(std::move(each));
    context.run();
    return exit_code::ok;
  }

  int sample() {
    asking_.reset();
    listeners_.clear();
    ::prctl(PR_SET_PDEATHSIG, SIGKILL);
    if (::getppid() != self_) return exit_code::ok;
    boost::asio::io_context context(1);
    boost::asio::signal_set signals(context, SIGTERM, SIGINT);
    signals.async_wait([&](const boost::system::error_code&, int) { context.stop(); });
    ::sigprocmask(SIG_UNBLOCK, &ending_, nullptr);
    Diary diary(log_);
    ParameterKeeper keeper(options_.resource);
    const Duration patience = std::chrono::milliseconds(options_.patience_ms);
    NodeSampler node(keeper, patience);
    SharedSampler shared(
        context, {.patience = patience + hand_over}, [&node] { return node.look(); },
        [&diary](const Seen& seen) { diary.note(seen); });
    AnsweringEnd channel(context, std::move(answering_), answers_of(shared));
    context.run();
    return exit_code::ok;
  }

  const Options& options_;
  Log& log_;
  const pid_t self_ = ::getpid();
  sigset_t ending_{};
  bool is_over_ = false;
  std::optional<http::ServerCertificate> certificate_;
  std::vector<Fd> listeners_;
  Fd asking_, answering_;
  pid_t server_ = 0, sampler_ = 0;  // not positive: none
};

int serve(const Options& options) {
  survive_broken_pipes();
  agents::Environment env = agents::process_environment();
  env["OCF_RESOURCE_INSTANCE"] = options.resource.empty() ? "database" : options.resource;
  Log log;
  const bool terminal = ::isatty(STDERR_FILENO) == 1;
  agents::open_log(log, env, "mysql-endpoint", {.stderr_is_terminal = terminal});
  const auto give_up = [&](const Error& error, int code) {
    if (!terminal) fmt::print(stderr, "systole mysql endpoint: {}\n", error.what);
    log.error("{}", error.what);
    return code;
  };
  Supervisor supervisor(options, log);
  if (const auto read = supervisor.read_certificate(); !read) return give_up(read.error(), exit_code::configuration);
  if (const auto listens = supervisor.listen(); !listens) return give_up(listens.error(), exit_code::unavailable);
  if (const auto ran = supervisor.run(); !ran) return give_up(ran.error(), exit_code_of(ran.error()));
  log.notice("ends");
  return exit_code::ok;
}

}  // namespace

int main(int argc, char** argv) {
  CLI::App app("answer health checks of this node's database over HTTP; run it as: systole mysql endpoint",
               "systole-mysql-endpoint");
  Options options;
  describe(app, options);
  try {
    app.parse(argc, argv);
  } catch (const CLI::ParseError& problem) {
    return app.exit(problem) == 0 ? 0 : exit_code::usage;
  }
  return serve(options);
}
