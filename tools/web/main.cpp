// SPDX-License-Identifier: GPL-2.0-or-later
// systole-web, which crmd runs while the web page is enabled. It begins as root and becomes two processes: the gate,
// which keeps root's rights only to let users log in, and the server, which has none and can see no files.
//
// usage: systole-web ADDRESS [WHY]. stdin listens on that address, or WHY says why crmd cannot listen there.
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

#include "agents/kit/paths.hpp"
#include "common/base/exit_codes.hpp"
#include "common/log/sinks.hpp"
#include "common/tls/certificate.hpp"
#include "tools/http/no_rights.hpp"
#include "tools/web/desk.hpp"
#include "tools/web/gate.hpp"
#include "tools/web/server.hpp"
#include "tools/web_commands.hpp"

namespace {

using namespace systole;
using namespace systole::web;

constexpr const char *given_certificate = tools::web_certificate_file, *empty_folder = "/run/systole/empty";

int fail(const Error& error) {
  fmt::print(stderr, "systole-web: {}\n", error.what);
  tools::SocketLink daemon;
  publish_state(daemon, error.what);
  return exit_code::error;
}

/// Returns the file with the certificate and its key: the administrator's, or one that this node has made for itself.
Result<std::string> certificate_file() {
  if (::access(given_certificate, F_OK) == 0) return std::string(given_certificate);
  const std::string own = agents::paths_from(agents::process_environment()).kept + "/web.pem";
  if (::access(own.c_str(), F_OK) == 0) return own;
  std::array<char, 256> host{};
  ::gethostname(host.data(), host.size() - 1);
  const auto made = make_certificate({host.data()});
  if (!made) return made.error();
  if (const auto kept = agents::write_file(own, made->certificate + made->key, true, 0600); !kept) return kept.error();
  return own;
}

/// Erases what it has read, because the file contains the key, and the caller becomes another user.
std::int64_t given_certificate_end() {
  auto text = agents::read_file(given_certificate);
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
    auto text = agents::read_file(fmt::format("{}/{}", folder, file));
    if (!text) return text.error();
    files[path] = {.type = type, .body = std::move(*text)};
  }
  return files;
}

int serve(const Fd& gate, pid_t parent, Fd listener) {
  const auto file = certificate_file();
  if (!file) return fail(file.error());
  auto certificate = http::ServerCertificate::read(*file, *file, [](const Result<void>&) {});
  if (!certificate) return fail(certificate.error());
  auto page = read_page();
  if (!page) return fail(page.error());
  boost::asio::io_context context(1);
  Log log;
  log.add(make_stderr_sink("systole-web"));
  Site site(context, gate.get(), std::move(*page), log);
  Server server(context, site, *certificate);
  server.accept_on(std::move(listener));
  ::mkdir(empty_folder, 0755);
  if (const auto gone = http::give_up_rights(empty_folder, parent); !gone) return fail(gone.error());
  site.begin();
  context.run();
  return exit_code::ok;
}

}  // namespace

int main(int argc, char** argv) {
  ::signal(SIGPIPE, SIG_IGN);
  ::prctl(PR_SET_PDEATHSIG, SIGKILL);
  if (::geteuid() != 0) return fail({Errc::permission, "needs root's rights to let users log in; crmd starts it"});
  if (argc > 2) return fail({Errc::io, argv[2]});
  // Only the server keeps the socket, because desks work as other users.
  Fd listener(::fcntl(STDIN_FILENO, F_DUPFD_CLOEXEC, 0));
  if (!listener || std::freopen("/dev/null", "r", stdin) == nullptr) return fail(errno_error("cannot move the socket"));
  if (::sodium_init() < 0) return fail({Errc::io, "no random numbers"});
  std::array<int, 2> ends{-1, -1};
  if (::socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends.data()) != 0) return fail(errno_error("socketpair"));
  Fd ours(ends[0]), theirs(ends[1]);
  const auto version = http::version_of_file(given_certificate);
  const pid_t gate = ::getpid(), server = ::fork();
  if (server < 0) return fail(errno_error("fork"));
  if (server == 0) {
    ours.reset();
    return serve(theirs, gate, std::move(listener));
  }
  listener.reset();
  theirs.reset();
  // The server cannot read a renewed certificate, so all processes end then, and crmd starts them again.
  run_gate(
      ours,
      [](DeskKind kind, const Fd& socket) {
        return kind == DeskKind::metrics ? serve_metrics(socket, given_certificate_end()) : serve_user(socket);
      },
      [version] { return http::version_of_file(given_certificate) == version; });
  return exit_code::ok;
}
