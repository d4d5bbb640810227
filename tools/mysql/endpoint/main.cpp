// SPDX-License-Identifier: GPL-2.0-or-later
// systole-mysql-endpoint, which `systole mysql endpoint` executes. It is a separate program because it needs the
// database's client library, while `systole` also runs without one. It runs in the foreground until SIGTERM or SIGINT.
#include <fmt/format.h>
#include <signal.h>
#include <unistd.h>

#include <CLI/CLI.hpp>
#include <boost/asio/signal_set.hpp>
#include <optional>

#include "agents/kit/logging.hpp"
#include "common/base/exit_codes.hpp"
#include "common/base/text.hpp"
#include "tools/http/server_certificate.hpp"
#include "tools/mysql/endpoint/node_sampler.hpp"
#include "tools/mysql/endpoint/options.hpp"
#include "tools/mysql/endpoint/service.hpp"

namespace {

using namespace systole;
using namespace systole::endpoint;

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

Result<http::ServerCertificate> read_certificate(const Options& options, Log& log) {
  const std::string& key = options.key.empty() ? options.certificate : options.key;
  return http::ServerCertificate::read(options.certificate, key, [&log](const Result<void>& read) {
    if (read) log.notice("using the new certificate");
    if (!read) log.warning("{}; the previous certificate stays in use", read.error().what);
  });
}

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
  std::optional<http::ServerCertificate> certificate;
  if (!options.certificate.empty()) {
    auto read = read_certificate(options, log);
    if (!read) return give_up(read.error(), exit_code::configuration);
    certificate = std::move(*read);
  }
  Diary diary(log);
  boost::asio::io_context context(1);
  ParameterKeeper keeper(options.resource);
  const Duration patience = std::chrono::milliseconds(options.patience_ms);
  NodeSampler node(keeper, patience);
  SharedSampler look(
      context, {.patience = patience + hand_over}, [&node] { return node.look(); },
      [&diary](const Seen& seen) { diary.note(seen); });
  Service service(context, look, certificate ? &*certificate : nullptr);
  for (const std::string& each : options.listen)
    if (const auto listens = service.listen(each); !listens) return give_up(listens.error(), exit_code::unavailable);
  log.notice("listening on {}", join(service.addresses(), ", "));
  boost::asio::signal_set signals(context, SIGTERM, SIGINT);
  signals.async_wait([&](const boost::system::error_code&, int) {
    service.stop();
    context.stop();
  });
  context.run();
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
