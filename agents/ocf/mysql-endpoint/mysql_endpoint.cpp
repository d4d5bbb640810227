// SPDX-License-Identifier: GPL-2.0-or-later
#include "agents/ocf/mysql-endpoint/mysql_endpoint.hpp"
#include <fmt/format.h>
#include <poll.h>
#include <signal.h>
#include <unistd.h>
#include <ctime>
#include "agents/kit/resident.hpp"
#include "common/base/limits.hpp"
#include "common/base/text.hpp"
#include "common/net/tcp.hpp"
#include "common/os/child.hpp"
#include "common/os/clock.hpp"
#include "common/os/files.hpp"
#include "common/os/process.hpp"

namespace systole::agents::endpoint {
namespace {

constexpr const char* program = "systole";
constexpr Duration pause = 50ms, end_timeout = 3s;

About make_about() {
  return {.name = "mysql-endpoint",
          .version = "0.1",
          .brief = "Health checks of the node's database over HTTP",
          .about =
              "Runs 'systole mysql endpoint', a small HTTP server that tells load balancers whether the database of "
              "ocf:systole:mysql on this node is the primary, or a replica that clients may read. Clone it, so that it "
              "runs on each node with a database. It needs no constraints: on a node without a running database it "
              "answers 503.",
          .params = {{.name = "listen",
                      .fallback = "*:9200",
                      .brief = "Addresses and ports to listen on",
                      .about = "One or more of ADDRESS:PORT, separated by blanks. * means all addresses."},
                     {.name = "resource",
                      .brief = "The database's resource",
                      .about = "Id of the resource of ocf:systole:mysql; only needed if there are several."},
                     {.name = "answer_timeout",
                      .type = ParamType::time,
                      .fallback = "1s",
                      .brief = "Time after which a server that does not answer counts as silent"},
                     {.name = "certificate",
                      .brief = "PEM file with a certificate, to serve HTTPS",
                      .about = "The file must be on each node. Without this parameter, the endpoint serves plain HTTP. "
                               "A renewed certificate is used without a restart. From two weeks before it expires, "
                               "monitor returns 190 (degraded)."},
                     {.name = "key",
                      .brief = "PEM file with the certificate's private key",
                      .about = "Not needed if the key is in the same file as the certificate."}},
          .actions = {{.name = "start", .timeout = "20s"},
                      {.name = "stop", .timeout = "20s"},
                      {.name = "status", .timeout = "20s"},
                      {.name = "monitor", .timeout = "20s", .interval = "10s"},
                      {.name = "validate-all", .timeout = "5s"},
                      {.name = "meta-data", .timeout = "5s"}}};
}

std::string pid_file(const Call& call) {
  return fmt::format("{}/systole-mysql-endpoint-{}.pid", call.paths().state, call.meta().resource());
}

std::vector<std::string> command_line(const Call& call) {
  std::vector<std::string> argv{program, "mysql", "endpoint", "--timeout",
                                std::to_string(to_ms(call.params().time("answer_timeout")))};
  for (const char* const name : {"resource", "certificate", "key"})
    if (call.params().given(name)) argv.push_back(fmt::format("--{}={}", name, call.params().text(name)));
  for (const std::string& each : words(call.params().text("listen"))) argv.push_back("--listen=" + each);
  return argv;
}

int become(std::vector<std::string> argv, const Environment& env) {
  std::vector<std::string> settings = assignments(env);
  if (const auto path = find_in_path(program, env))
    ::execve(path->c_str(), c_strings(argv).data(), c_strings(settings).data());
  return 127;
}

/// Asks at the first of the addresses.
Result<Greeting> probe(const Call& call, Time deadline) {
  const auto place = net::parse_endpoint(words(call.params().text("listen")).front(), default_port);
  return place ? ask(*place, deadline) : place.error();
}

bool waits_for_port(const Call& call) {
  const auto process = find_background(pid_file(call));
  if (!process) return false;
  const auto name = read_file(fmt::format("/proc/{}/comm", process->pid));
  return name && trim(*name) == waiting_name;
}

}  // namespace

const About& about_mysql_endpoint() {
  static const About about = make_about();
  return about;
}

OcfCode MysqlEndpoint::validate(Call& call) {
  const auto places = words(call.params().text("listen"));
  if (places.empty()) return call.explain(OcfCode::not_configured, "parameter 'listen' contains no address");
  for (const std::string& each : places)
    if (const auto place = net::parse_endpoint(each, default_port); !place)
      return call.fail(OcfCode::not_configured, "parameter 'listen': {}", place.error().what);
  if (const Duration timeout = call.params().time("answer_timeout"); timeout < 50ms || timeout > 60s)
    return call.explain(OcfCode::not_configured, "parameter 'answer_timeout' must be from 50ms to 60s");
  if (call.params().given("key") && !call.params().given("certificate"))
    return call.explain(OcfCode::not_configured, "parameter 'key' needs 'certificate'");
  if (call.action() == "start" && !find_in_path(program, call.environment()))
    return call.fail(OcfCode::not_installed, "program '{}' is not in PATH", program);
  return OcfCode::ok;
}

OcfCode MysqlEndpoint::start(Call& call) {
  if (!may_be_running(pid_file(call))) {
    if (const auto made = make_folder(call.paths().state); !made)
      return call.explain(OcfCode::error, made.error().what);
    const auto argv = command_line(call);
    const auto child = launch_resident(call, "endpoint", pid_file(call),
                                       [&argv](const Call& own) { return become(argv, own.environment()); });
    if (!child) return call.explain(OcfCode::error, child.error().what);
  }
  for (;;) {
    const auto answers = probe(call, std::min(call.deadline(), boot_time() + 5s));
    // Our own process must be alive, too: another program may be listening there.
    if (!may_be_running(pid_file(call)))
      return call.fail(OcfCode::error, "'{}' exited at once; its log says why. Is '{}' an address of this node?",
                       join(command_line(call), " "), call.params().text("listen"));
    // A failed start would ban the resource until a cleanup, also after the other program has gone.
    if (answers || waits_for_port(call)) return OcfCode::ok;
    if (!pause_for(pause, call.deadline())) return call.explain(OcfCode::error, answers.error().what);
  }
}

OcfCode MysqlEndpoint::stop(Call& call) {
  if (const auto process = find_background(pid_file(call))) {
    if (const auto reported = kill_process(*process, SIGTERM); !reported)
      return call.explain(OcfCode::error, reported.error().what);
    const Time end = std::min(call.deadline(), boot_time() + end_timeout);
    while (is_alive(*process) && pause_for(pause, end)) continue;
  }
  const auto ended = end_background(pid_file(call));
  return ended ? OcfCode::ok : call.explain(OcfCode::error, ended.error().what);
}

OcfCode MysqlEndpoint::monitor(Call& call) {
  if (!may_be_running(pid_file(call))) return OcfCode::not_running;
  if (waits_for_port(call))
    return call.fail(OcfCode::degraded,
                     "another program has the port of '{}' (see: ss -tlnp); waiting until it is free",
                     call.params().text("listen"));
  const auto answers = probe(call, call.deadline());
  if (!answers) return call.fail(OcfCode::error, "it is running, but {}", answers.error().what);
  const auto expires_s = answers->certificate_expires_s;
  if (!expires_s || *expires_s > std::time(nullptr) + limits::certificate_warning_s) return OcfCode::ok;
  return call.fail(OcfCode::degraded, "its TLS certificate {}: replace {}",
                   *expires_s < std::time(nullptr) ? "has expired" : "expires within two weeks",
                   call.params().text("certificate"));
}

Result<Greeting> ask(net::Address address, Time deadline) {
  constexpr std::string_view request = "OPTIONS / HTTP/1.0\r\n\r\n";
  if (address.ip.is_unspecified()) address.ip = *parse_ip("127.0.0.1");
  const auto socket = net::connect_to(address, Deadline(deadline));
  if (!socket) return socket.error();
  ::send(socket->get(), request.data(), request.size(), MSG_NOSIGNAL);
  if (const auto ready = net::wait_for(socket->get(), POLLIN, Deadline(deadline)); !ready) return ready.error();
  std::array<char, 2048> bytes{};  // the endpoint sends its answer in one piece
  const ssize_t got = ::recv(socket->get(), bytes.data(), bytes.size(), 0);
  if (const std::string_view answer(bytes.data(), got > 0 ? static_cast<std::size_t>(got) : 0);
      answer.starts_with("HTTP/"))
    return Greeting{parse_int<std::int64_t>(between(answer, "Certificate-Expires: ", "\r").value_or(""))};
  return Error{Errc::protocol, fmt::format("the program that listens on {} does not use HTTP", to_text(address))};
}

}  // namespace systole::agents::endpoint
