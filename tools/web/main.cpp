// SPDX-License-Identifier: GPL-2.0-or-later
// systole-web, which crmd runs while the web page is enabled. It begins as root and becomes two processes: the gate,
// which keeps root's rights only to let users log in, and the server, which has none and can see no files.
#include <fmt/format.h>
#include <signal.h>
#include <sodium.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include <array>
#include <boost/asio/io_context.hpp>
#include <filesystem>
#include <map>

#include "agents/kit/paths.hpp"
#include "common/base/exit_codes.hpp"
#include "common/process/launch.hpp"
#include "common/tls/certificate.hpp"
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

/// The server works for strangers. It has no rights and sees no files.
Result<void> give_up_rights() {
  auto user = user_by_name("systole-web");
  if (!user) user = user_by_name("nobody");
  if (!user) return user.error();
  ::mkdir(empty_folder, 0755);
  if (::chroot(empty_folder) != 0 || ::chdir("/") != 0) return errno_error("cannot leave the file system");
  if (!become_user(*user) || ::prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) != 0)
    return errno_error("cannot give up root's rights");
  return {};
}

int serve(const Fd& gate, pid_t parent, const std::string& at) {
  const auto file = certificate_file();
  if (!file) return fail(file.error());
  auto certificate = http::ServerCertificate::read(*file, *file, [](const Result<void>&) {});
  if (!certificate) return fail(certificate.error());
  auto page = read_page();
  if (!page) return fail(page.error());
  boost::asio::io_context context(1);
  Site site(context, gate.get(), std::move(*page));
  Server server(context, site, *certificate);
  if (const auto listens = server.listen(at); !listens) return fail(listens.error());
  if (const auto gone = give_up_rights(); !gone) return fail(gone.error());
  ::prctl(PR_SET_PDEATHSIG, SIGKILL);  // only now, because a change of the user cancels it
  if (::getppid() != parent) return exit_code::ok;
  site.begin();
  context.run();
  return exit_code::ok;
}

}  // namespace

int main(int argc, char** argv) {
  ::signal(SIGPIPE, SIG_IGN);
  ::prctl(PR_SET_PDEATHSIG, SIGKILL);
  if (::geteuid() != 0) return fail({Errc::permission, "needs root's rights to let users log in; crmd starts it"});
  if (::sodium_init() < 0) return fail({Errc::io, "no random numbers"});
  std::array<int, 2> ends{-1, -1};
  if (::socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends.data()) != 0) return fail(errno_error("socketpair"));
  Fd ours(ends[0]), theirs(ends[1]);
  const auto version = http::version_of_file(given_certificate);
  const pid_t gate = ::getpid(), server = ::fork();
  if (server < 0) return fail(errno_error("fork"));
  if (server == 0) {
    ours.reset();
    return serve(theirs, gate, argc > 1 ? argv[1] : "*");
  }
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
