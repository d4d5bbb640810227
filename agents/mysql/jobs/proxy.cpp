// SPDX-License-Identifier: GPL-2.0-or-later
// Each direction of a connection has a thread, so that events keep arriving during a flush.
#include "agents/mysql/jobs/proxy.hpp"

#include <fcntl.h>
#include <fmt/format.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <sys/stat.h>
#include <unistd.h>

#include <linux/inet_diag.h>
#include <linux/netlink.h>
#include <linux/sock_diag.h>
#include <atomic>
#include <filesystem>
#include <thread>

#include "agents/mysql/jobs/runner.hpp"
#include "agents/mysql/workers/worker.hpp"
#include "common/base/text.hpp"
#include "common/net/tcp.hpp"
#include "common/os/files.hpp"
#include "common/tls/certificate.hpp"

namespace systole::mysql {
namespace {

// Only root can listen on these ports. Else any user could take the place of a proxy that has ended.
constexpr std::uint16_t first_port = 700, last_port = 799;
constexpr int connections_max = 64;
constexpr Duration primary_timeout = 10s, launch_timeout = 2s, idle_flush_every = 100ms, route_lasts = 100ms;
constexpr std::size_t piece_bytes = 64 << 10, unflushed_max = 1 << 20;

/// The files BASE.000001 and so on. The server appends to the last one, and deletes applied ones from the beginning.
class RelayLog {
 public:
  explicit RelayLog(std::filesystem::path base) : base_(std::move(base)) {}

  /// Returns true if all that the server has written so far is on the disk, or was applied.
  bool flush() {
    struct stat info {};
    if (file_ && ::access(path_of(number_ + 1).c_str(), F_OK) != 0 && errno == ENOENT &&
        ::fstat(file_.get(), &info) == 0 && info.st_nlink > 0)
      return ::fdatasync(file_.get()) == 0;
    return flush_all();
  }

 private:
  std::string path_of(std::uint64_t number) const { return fmt::format("{}.{:06}", base_.string(), number); }

  bool flush_all() {
    file_.reset();
    const std::string prefix = base_.filename().string() + ".";
    std::error_code failed;
    for (std::filesystem::directory_iterator each(base_.parent_path(), failed), end; !failed && each != end;
         each.increment(failed)) {
      const std::string name = each->path().filename();
      const auto number =
          name.starts_with(prefix) ? parse_int<std::uint64_t>(name.substr(prefix.size())) : std::nullopt;
      if (!number) continue;
      Fd file(::open(each->path().c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK));
      if (file ? ::fdatasync(file.get()) != 0 : errno != ENOENT) return false;
      if (file && (!file_ || *number > number_)) std::tie(file_, number_) = std::pair(std::move(file), *number);
    }
    return !failed && file_ && flush_folder(base_.parent_path());
  }

  std::filesystem::path base_;
  Fd file_;  // the last one
  std::uint64_t number_ = 0;
};

class Connection {
 public:
  Connection(Fd receiver, const ProxyRoutes& routes, const ProxyRoute& route, const std::string& relay_log)
      : receiver_(std::move(receiver)), routes_(routes), route_(route), log_(relay_log) {}

  /// Returns when either side has closed its end.
  void run() {
    if (!connect()) return;
    for (const Fd* const each : {&receiver_, &primary_}) {
      const int on = 1;
      ::fcntl(each->get(), F_SETFL, 0);
      ::setsockopt(each->get(), IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
    }
    const std::jthread events([this] {
      pass_events();
      ::shutdown(receiver_.get(), SHUT_RDWR);
    });
    pass_acknowledgements();
    for (const Fd* const each : {&receiver_, &primary_}) ::shutdown(each->get(), SHUT_RDWR);
  }

 private:
  bool connect() {
    const Deadline deadline = Deadline::in(primary_timeout);
    const auto hosts = sql::resolve(route_.host, deadline);
    for (const std::string& host : hosts ? *hosts : std::vector<std::string>{}) {
      auto address = net::parse_address(host).value_or(net::Address{});
      address.port = static_cast<std::uint16_t>(route_.port);
      if (auto socket = net::connect_to(address, deadline.within(primary_timeout / hosts->size()))) {
        primary_ = std::move(*socket);
        return true;
      }
    }
    return false;
  }

  static bool send(const Fd& to, const char* bytes, ssize_t size) {
    return ::send(to.get(), bytes, static_cast<std::size_t>(size), MSG_NOSIGNAL) == size;
  }

  void pass_events() {
    std::vector<char> piece(piece_bytes);
    for (;;) {
      const ssize_t size = ::recv(primary_.get(), piece.data(), piece.size(), 0);
      if (size <= 0 || !send(receiver_, piece.data(), size)) return;
      unflushed_ += static_cast<std::size_t>(size);
    }
  }

  /// It also flushes while a large transaction arrives, so that its end is acknowledged without a long silence.
  void pass_acknowledgements() {
    std::vector<char> piece(piece_bytes);
    ProxyRoute route;
    for (Time route_expires{};;) {
      const bool has_sent = net::wait_for(receiver_.get(), POLLIN, Deadline::in(idle_flush_every)).has_value();
      if (!has_sent && unflushed_ < unflushed_max) continue;
      if (!route.flushes || boot_time() >= route_expires) {  // an old route must never save a flush
        route = routes_.at(route_.own_port).value_or(ProxyRoute{});
        route_expires = boot_time() + route_lasts;
      }
      if (boot_time() < route.delay_until) pause_for(route.delay, never);
      // In this order, because the flush covers only what was written before it began.
      const ssize_t size = has_sent ? ::recv(receiver_.get(), piece.data(), piece.size(), 0) : 0;
      if (has_sent && size <= 0) return;
      unflushed_ = 0;
      // The kernel reports a failure only once, so the next connection could not rely on this relay log either.
      if (route.flushes && !log_.flush()) ::_exit(1);
      if (has_sent && !send(primary_, piece.data(), size)) return;
    }
  }

  Fd receiver_, primary_;
  const ProxyRoutes& routes_;
  const ProxyRoute& route_;
  RelayLog log_;
  std::atomic<std::size_t> unflushed_ = 0;  // bytes
};

/// Returns the owner of the socket on this machine that has the address `other` and is connected to `own`, or listens
/// if that is empty. nullopt: the kernel does not tell.
std::optional<uid_t> owner_of_socket(const sockaddr_in& other, const sockaddr_in& own) {
  struct {
    nlmsghdr head;
    inet_diag_req_v2 body;
  } question{};
  question.head.nlmsg_len = sizeof question;
  question.head.nlmsg_type = SOCK_DIAG_BY_FAMILY;
  question.head.nlmsg_flags = NLM_F_REQUEST;
  question.body.sdiag_family = AF_INET;
  question.body.sdiag_protocol = IPPROTO_TCP;
  question.body.id = {other.sin_port,
                      own.sin_port,
                      {other.sin_addr.s_addr},
                      {own.sin_addr.s_addr},
                      0,
                      {INET_DIAG_NOCOOKIE, INET_DIAG_NOCOOKIE}};
  struct {
    nlmsghdr head;
    inet_diag_msg body;
  } answer{};
  const Fd kernel(::socket(AF_NETLINK, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, NETLINK_SOCK_DIAG));
  if (!kernel || ::send(kernel.get(), &question, sizeof question, 0) <= 0 ||
      ::recv(kernel.get(), &answer, sizeof answer, 0) != sizeof answer || answer.head.nlmsg_type != SOCK_DIAG_BY_FAMILY)
    return std::nullopt;
  return answer.body.idiag_uid;
}

/// Returns whether the other end of a loopback connection belongs to our user or to root. Other users could take all
/// connections. For a listening socket, it returns whether the kernel can tell.
bool is_trusted(const Fd& socket) {
  sockaddr_in own{}, other{};
  socklen_t size = sizeof own;
  if (::getsockname(socket.get(), reinterpret_cast<sockaddr*>(&own), &size) != 0) return false;
  if (::getpeername(socket.get(), reinterpret_cast<sockaddr*>(&other), &size) != 0) std::swap(own, other);
  const auto owner = owner_of_socket(other, own);
  return owner == 0U || owner == ::geteuid();
}

Result<Fd> take_port(const ProxyRoutes& routes, ProxyRoute& route) {
  net::Address address = net::parse_address(proxy_host).value();
  for (address.port = first_port;; ++address.port) {
    route.own_port = address.port;
    auto listener = net::listen_on(address);
    if (listener && !is_trusted(*listener)) return Error{Errc::io, "the kernel does not tell who owns a socket"};
    const auto added = listener ? routes.add(route) : listener.error();
    if (added) return listener;
    if (added.error().code != Errc::exists || address.port == last_port) return added.error();
  }
}

[[noreturn]] void serve(agents::Call& call, const Settings& settings, ProxyRoute route, const std::string& relay_log) {
  const ProxyRoutes routes(settings.state_folder);
  const auto server = ServerProcess::find(settings.place());
  const auto user = unprivileged_user(settings);
  route.process = identify(::getpid()).value_or(ProcessId{});
  const auto listener = server ? take_port(routes, route) : server.error();
  if (!listener) call.log().warning("the receiver's proxy: {}", listener.error().what);
  if (!listener || (::geteuid() == 0 && (!user || !become_user(*user)))) ::_exit(1);
  std::atomic<int> connections = 0;
  while (!server->ended_by(Deadline::in(1h), listener->get())) {
    Fd receiver(::accept4(listener->get(), nullptr, nullptr, SOCK_CLOEXEC));
    if (!receiver || connections >= connections_max || !is_trusted(receiver)) continue;
    connections += 1;
    std::thread([&, socket = std::move(receiver)]() mutable {
      Connection(std::move(socket), routes, route, relay_log).run();
      connections -= 1;
    }).detach();
  }
  ::_exit(0);  // the threads use these variables
}

/// Returns the proxy's port.
Result<unsigned> launch(agents::Call& call, const Settings& settings, const ProxyRoute& route,
                        const std::string& relay_log, Deadline deadline) {
  const sql::Tls tls = settings.tls_towards(route.host);
  if (const auto pem = read_file(tls.ca); tls.verifies_host && (!pem || !certifies(*pem, proxy_host)))
    return Error{Errc::refused, fmt::format("the primary's certificate is not valid for {}", proxy_host)};
  if (!relay_log.starts_with('/')) return Error{Errc::refused, "the server does not say where its relay log is"};
  const auto child = JobRunner(call).start(
      Job::proxy, settings, [=](agents::Call& own, Settings& copy) -> int { serve(own, copy, route, relay_log); });
  if (!child) return child.error();
  do {
    const auto added = ProxyRoutes(settings.state_folder).of(route.resource);
    if (added && added->process == *child) return added->own_port;
  } while (is_alive(*child) && pause_for(1ms, deadline.at()));
  const auto ended = end_proxy(call);
  return ended ? Error{Errc::io, "it has not started"} : ended.error();
}

}  // namespace

Result<PrimaryAddress> route_to(const PrimaryAddress& primary, LocalServer& server, agents::Call& call,
                                const Settings& settings, Deadline deadline) {
  const auto answer =
      server.ask("SELECT @@global.sync_relay_log AS flush, @@global.relay_log_basename AS log", deadline);
  if (!answer) return answer.error();
  const std::string resource = call.meta().resource();
  const auto before = ProxyRoutes(settings.state_folder).of(resource);
  const bool flushes =
      answer->text(0, "flush") == "1" || (before ? before->flushes : before.error().code != Errc::not_found);
  // The server remembers it in between, in case this process is killed.
  if (flushes)
    if (const auto set = server.run("SET GLOBAL sync_relay_log=1", deadline); !set) return set.error();
  if (const auto ended = end_proxy(call); !ended) return ended.error();
  const ProxyRoute route{.resource = resource, .host = primary.host, .port = primary.port, .flushes = flushes};
  std::string relay_log = answer->text(0, "log");
  if (!relay_log.empty()) relay_log = std::filesystem::path(settings.datadir) / relay_log;
  const auto port = launch(call, settings, route, relay_log, deadline.within(launch_timeout));
  if (!port) {
    call.log().notice(
        "replicating without a proxy, so writers are not slowed down for this replica, and each event "
        "costs a flush if sync_relay_log is on: {}",
        port.error().what);
    return primary;
  }
  if (flushes)
    if (const auto set = server.run("SET GLOBAL sync_relay_log=DEFAULT", deadline); !set) return set.error();
  return PrimaryAddress{.host = proxy_host, .port = *port};
}

Result<void> end_proxy(const agents::Call& call) {
  if (const auto ended = JobRunner(call).kill(Job::proxy); !ended) return ended;
  const ProxyRoutes routes(call.paths().state);
  const auto route = routes.of(call.meta().resource());
  return route ? routes.remove(route->own_port) : Result<void>();
}

}  // namespace systole::mysql
