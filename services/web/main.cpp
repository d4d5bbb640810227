// SPDX-License-Identifier: GPL-2.0-or-later
// systole-web serves the web page, the metrics and the health checks. It begins as root and becomes two processes: the
// supervisor, which keeps root's rights only to start workers, and the server, which has none and can see no files.
// For the page, a further process measures the load of this node's databases.
//
// usage: systole-web ADDRESS [WHY]     crmd runs it while the page is enabled. stdin listens on the address, or WHY
// says why crmd cannot listen there.
//        systole-web --OPTION...       only health checks, as `systole mysql endpoint`. That needs no crmd.
#include <fcntl.h>
#include <fmt/format.h>
#include <signal.h>
#include <sodium.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include <array>
#include <boost/asio/io_context.hpp>
#include <cstdio>
#include <filesystem>
#include <map>

#include <sys/mman.h>
#include <sys/wait.h>
#include <CLI/CLI.hpp>
#include "agents/kit/logging.hpp"
#include "agents/kit/values.hpp"
#include "agents/ocf/mysql-endpoint/mysql_endpoint.hpp"
#include "common/base/exit_codes.hpp"
#include "common/base/names.hpp"
#include "common/base/text.hpp"
#include "common/log/log.hpp"
#include "common/net/tcp.hpp"
#include "common/os/files.hpp"
#include "common/os/launch.hpp"
#include "common/os/process.hpp"
#include "common/tls/certificate.hpp"
#include "services/web/database_sampler.hpp"
#include "services/web/load.hpp"
#include "services/web/site.hpp"
#include "services/web/supervisor.hpp"
#include "services/web/workers.hpp"

namespace {

using namespace systole;
using namespace systole::web;

constexpr const char* given_certificate = web_certificate_file;
constexpr Duration hand_over = 200ms;  // extra time, so that a query that ends just in time is still answered

int fail(const Error& error) {
  fmt::print(stderr, "systole-web: {}\n", error.what);
  SocketLink daemon;
  publish_state(daemon, error.what);
  return exit_code::error;
}

/// Returns the file with the certificate and its key: the administrator's, or one that this node has made for itself.
Result<std::string> certificate_file() {
  if (::access(given_certificate, F_OK) == 0) return std::string(given_certificate);
  const std::string own = agents::paths_from(process_environment()).state_dir + "/web.pem";
  if (::access(own.c_str(), F_OK) == 0) return own;
  const auto made = make_certificate({host_name()});
  if (!made) return made.error();
  if (const auto kept = write_file(own, made->certificate + made->key, true, 0600); !kept) return kept.error();
  return own;
}

/// Erases what it has read, because the file contains the key, and the caller becomes another user.
std::int64_t given_certificate_end() {
  auto text = read_file(given_certificate);
  if (!text) return 0;
  const auto end = certificate_end(*text);
  ::sodium_memzero(text->data(), text->size());
  return end.value_or(0);
}

Result<std::map<std::string, Response>> read_page() {
  std::error_code ignored;
  const std::string folder = std::filesystem::read_symlink("/proc/self/exe", ignored).parent_path() / "web";
  std::map<std::string, Response> files;
  for (const auto& [path, file, type] : {std::tuple("/", "index.html", "text/html; charset=utf-8"),
                                         std::tuple("/app.css", "app.css", "text/css; charset=utf-8"),
                                         std::tuple("/app.js", "app.js", "text/javascript; charset=utf-8")}) {
    auto text = read_file(fmt::format("{}/{}", folder, file));
    if (!text) return text.error();
    files[path] = {.type = type, .body = std::move(*text)};
  }
  return files;
}

/// A process that parses what strangers send has no rights and sees no files.
///
/// Makes this process, which has one thread, that of the user systole-web, or else of the user nobody. `folder` becomes
/// its root directory, and must contain nothing of value. From then on, the process ends with `parent`.
Result<void> give_up_rights(const char* folder, pid_t parent) {
  if (::geteuid() == 0) {
    auto user = user_by_name("systole-web");
    if (!user) user = user_by_name("nobody");
    if (!user) return user.error();
    if (::chroot(folder) != 0 || ::chdir("/") != 0) return errno_error("cannot leave the file system");
    if (!become_user(*user)) return errno_error("cannot give up root's rights");
  }
  if (::prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) != 0) return errno_error("cannot give up the right to gain privileges");
  ::prctl(PR_SET_PDEATHSIG, SIGKILL);  // only now, because a change of the user cancels it
  if (::getppid() != parent) ::raise(SIGKILL);
  return {};
}

struct Service {
  std::vector<Fd> listeners;
  std::optional<http::ServerCertificate> certificate;
  std::map<std::string, Response> page;
  endpoint::Options checks;
  Fd checks_memory;  // only for their worker
  Log log;
};

int serve(Service& service, const Fd& supervisor, pid_t parent) {
  ::setsid();  // without the terminal of an administrator
  service.checks_memory.reset();
  // The supervisor must not read this key: workers inherit its memory, and become other users.
  if (!service.page.empty()) {
    const auto file = certificate_file();
    auto certificate = file ? http::ServerCertificate::read(*file, *file, [](const Result<void>&) {}) : file.error();
    if (!certificate) return fail(certificate.error());
    service.certificate = std::move(*certificate);
  }
  boost::asio::io_context context(1);
  Site site(context, supervisor.get(), service.page, service.log,
            std::chrono::milliseconds(service.checks.timeout_ms) + hand_over);
  HttpServer server(context, std::bind_front(&Site::answer, &site),
                    service.certificate ? &*service.certificate : nullptr);
  for (Fd& each : service.listeners) server.accept_on(std::move(each));
  // This folder exists on every system, and shows nothing but this process's own descriptors.
  if (!give_up_rights("/proc/self/fdinfo", parent)) return exit_code::permission;
  site.begin();
  context.run();
  return exit_code::ok;
}

/// Runs one server, until it ends or `continues` returns false. The workers end with it.
Result<void> run(Service& service, const std::function<bool()>& continues) {
  std::array<int, 2> ends{-1, -1};
  if (::socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends.data()) != 0) return errno_error("socketpair");
  Fd ours(ends[0]), theirs(ends[1]);
  const pid_t supervisor = ::getpid(), server = ::fork();
  if (server < 0) return errno_error("fork");
  if (server == 0) {
    ours.reset();
    ::_exit(serve(service, theirs, supervisor));
  }
  theirs.reset();
  const auto serve_worker = [&](WorkerKind kind, const Fd& socket) {
    service.listeners.clear();
    if ((kind == WorkerKind::checks) != service.page.empty()) return;
    if (kind == WorkerKind::checks) return serve_checks(socket, service.checks, service.checks_memory, service.log);
    kind == WorkerKind::metrics ? serve_metrics(socket, given_certificate_end()) : serve_user(socket);
  };
  run_supervisor(ours, serve_worker, continues);
  ::kill(server, SIGKILL);
  int status = 0;
  if (::waitpid(server, &status, 0) == server && WIFEXITED(status) && WEXITSTATUS(status) == exit_code::permission)
    return Error{Errc::permission, "cannot give up root's rights: needs CAP_SETUID, CAP_SETGID and CAP_SYS_CHROOT"};
  return {};
}

/// The supervisor starts this process by itself and gives it no socket, so that the server cannot influence it. If that
/// fails, the page shows the values as unknown.
void start_measuring(Service& service) {
  const pid_t parent = ::getpid();
  if (::fork() != 0) return;
  service.listeners.clear();
  ::prctl(PR_SET_PDEATHSIG, SIGKILL);
  if (::getppid() != parent) ::_exit(exit_code::ok);
  measure_loads();
}

int serve_page() {
  ::prctl(PR_SET_PDEATHSIG, SIGKILL);
  if (::geteuid() != 0) return fail({Errc::permission, "needs root's rights to let users log in; crmd starts it"});
  Service service;
  service.log.add(make_stderr_sink("systole-web"));
  if (!service.listeners.emplace_back(::fcntl(STDIN_FILENO, F_DUPFD_CLOEXEC, 0)) ||
      std::freopen("/dev/null", "r", stdin) == nullptr)
    return fail(errno_error("cannot move the socket"));
  const auto version = http::version_of_file(given_certificate);
  auto page = read_page();
  if (!page) return fail(page.error());
  service.page = std::move(*page);
  start_measuring(service);
  // The server cannot read a renewed certificate, so all processes end then, and crmd starts them again.
  const auto ran = run(service, [version] { return http::version_of_file(given_certificate) == version; });
  return ran ? exit_code::ok : fail(ran.error());
}

/// Waits while another program has a port.
Result<void> listen(Service& service) {
  std::array<char, 16> name{};
  ::prctl(PR_GET_NAME, name.data());
  for (const std::string& each : service.checks.listen) {
    const auto address = net::parse_endpoint(each, agents::endpoint::default_port);
    auto socket = address ? net::listen_on(*address) : address.error();
    if (!socket && socket.error().code == Errc::exists)
      service.log.warning("{}; waiting until the port is free", socket.error().what);
    for (; !socket && socket.error().code == Errc::exists; socket = net::listen_on(*address)) {
      ::prctl(PR_SET_NAME, agents::endpoint::waiting_name);
      ::sleep(1);
    }
    if (!socket) return socket.error();
    service.listeners.push_back(std::move(*socket));
  }
  ::prctl(PR_SET_NAME, name.data());
  service.log.notice("listening on {}", join(service.checks.listen, ", "));
  return {};
}

/// Runs until a signal ends it. This process keeps the ports while it restarts the server.
int serve_only_checks(const endpoint::Options& options) {
  Service service;
  service.checks = options;
  Environment env = process_environment();
  env["OCF_RESOURCE_INSTANCE"] = options.resource.empty() ? "database" : options.resource;
  const bool terminal = ::isatty(STDERR_FILENO) == 1;
  agents::open_log(service.log, env, "mysql-endpoint", {.stderr_is_terminal = terminal});
  service.checks_memory = Fd(::memfd_create("parameters", MFD_CLOEXEC));
  if (!service.checks_memory)
    service.log.warning("{}; {}", errno_error("cannot create the cache of the resource's parameters").what,
                        endpoint::without_cache);
  const auto give_up = [&](const Error& error, int code) {
    if (!terminal) fmt::print(stderr, "systole mysql endpoint: {}\n", error.what);
    service.log.error("{}", error.what);
    return code;
  };
  bool is_renewed = false;
  const auto on_change = [&, self = ::getpid()](const Result<void>& read) {
    if (::getpid() != self) return;  // the server sees no files, and keeps what it has inherited
    if (!read) return service.log.warning("{}; the previous certificate stays in use", read.error().what);
    service.log.notice("using the new certificate");
    is_renewed = true;
  };
  if (!options.certificate.empty()) {
    auto read = http::ServerCertificate::read(options.certificate,
                                              options.key.empty() ? options.certificate : options.key, on_change);
    if (!read) return give_up(read.error(), exit_code::configuration);
    service.certificate = std::move(*read);
  }
  for (const int signal : {SIGTERM, SIGINT}) std::signal(signal, [](int) { ::_exit(exit_code::ok); });
  if (const auto listens = listen(service); !listens) return give_up(listens.error(), exit_code::unavailable);
  for (;;) {
    const auto ran = run(service, [&] {
      if (service.certificate) service.certificate->current();
      return !is_renewed;
    });
    if (!ran) return give_up(ran.error(), exit_code_of(ran.error()));
    if (std::exchange(is_renewed, false)) continue;
    service.log.warning("the endpoint's server has ended");
    ::sleep(1);
  }
}

}  // namespace

int main(int argc, char** argv) {
  std::signal(SIGPIPE, SIG_IGN);
  if (::sodium_init() < 0) return fail({Errc::io, "no random numbers"});
  if (argc > 1 && argv[1][0] != '-') return argc > 2 ? fail({Errc::io, argv[2]}) : serve_page();
  CLI::App app("answer health checks of this node's database over HTTP; run it as: systole mysql endpoint",
               "systole-web");
  endpoint::Options options;
  describe(app, options);
  try {
    app.parse(argc, argv);
  } catch (const CLI::ParseError& problem) {
    return app.exit(problem) == 0 ? 0 : exit_code::usage;
  }
  return serve_only_checks(options);
}
