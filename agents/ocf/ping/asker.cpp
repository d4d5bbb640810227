// SPDX-License-Identifier: GPL-2.0-or-later
// Each request has a number that only this process knows, so that no host can answer in advance. The sequence number
// tells for which host and which attempt it was.
#include "agents/ocf/ping/asker.hpp"
#include <fmt/format.h>
#include <netinet/in.h>
#include <poll.h>
#include <sys/random.h>
#include <unistd.h>
#include <algorithm>
#include <cerrno>
#include <cstring>
#include <thread>
#include "common/base/exit_codes.hpp"
#include "common/base/text.hpp"
#include "common/net/icmp.hpp"
#include "common/os/child.hpp"
#include "common/os/clock.hpp"

namespace systole::agents::ping {
namespace {

Result<void> send_through(int fd, IpFamily family, const std::string& through) {
  if (const auto source = net::parse_address(through)) {
    if (source->ip.family != family) return {};
    const auto from = net::SocketAddress::of(*source);
    if (!from) return from.error();
    if (::bind(fd, from->get(), from->size) == 0) return {};
  } else if (::setsockopt(fd, SOL_SOCKET, SO_BINDTODEVICE, through.c_str(),
                          static_cast<socklen_t>(through.size() + 1)) == 0) {
    return {};
  }
  return errno_error(fmt::format("send from '{}'", through));
}

Result<void> set_ttl(int fd, IpFamily family, int ttl) {
  const bool four = family == IpFamily::v4;
  const int done =
      ::setsockopt(fd, four ? int{IPPROTO_IP} : int{IPPROTO_IPV6}, four ? IP_TTL : IPV6_UNICAST_HOPS, &ttl, sizeof ttl);
  return done == 0 ? Result<void>{} : errno_error(fmt::format("set the time to live to {}", ttl));
}

Result<net::EchoSocket> open_socket(IpFamily family, const Options& options) {
  auto opened = net::EchoSocket::open(family);
  if (opened && options.ttl)
    if (const auto set = set_ttl(opened->fd(), family, *options.ttl); !set) return set.error();
  if (opened && !options.through.empty())
    if (const auto bound = send_through(opened->fd(), family, options.through); !bound) return bound.error();
  return opened;
}

class Round {
 public:
  Round(const std::vector<Result<net::Address>>& hosts, const Manner& manner) : hosts_(hosts), manner_(manner) {
    answers_.resize(hosts.size());
    payload_.resize(std::max(manner.options.payload_bytes, cookie_bytes), '\0');
    if (::getrandom(payload_.data(), cookie_bytes, 0) != cookie_bytes) {
      const auto now = boot_time().time_since_epoch().count();  // the kernel has no entropy yet: it has just booted
      std::memcpy(payload_.data(), &now, cookie_bytes);
    }
  }

  Result<std::vector<Answer>> run() {
    if (const auto opened = open_sockets(); !opened) return opened.error();
    const Time begin = boot_time();
    for (int attempt = 0; attempt < manner_.attempts && is_any_open(); ++attempt) {
      for (std::size_t i = 0; i < hosts_.size(); ++i)
        if (is_open(i)) send(i);
      receive_until(begin + manner_.wait * (attempt + 1));
    }
    for (std::size_t i = 0; i < hosts_.size(); ++i)
      if (!answers_[i].came && answers_[i].why.empty()) answers_[i].why = "no answer";
    return std::move(answers_);
  }

 private:
  static constexpr std::size_t cookie_bytes = 8;
  static constexpr std::size_t family_count = 2;

  /// If a family does not work here, its hosts count as silent. A missing privilege is an error of this node.
  Result<void> open_sockets() {
    for (std::size_t i = 0; i < hosts_.size(); ++i) {
      if (!hosts_[i]) {
        answers_[i].why = hosts_[i].error().what;
        unreachable_.push_back(i);
        continue;
      }
      auto& socket = sockets_[index_of(hosts_[i]->ip.family)];
      if (!socket) socket = open_socket(hosts_[i]->ip.family, manner_.options);
      if (!*socket && socket->error().code == Errc::permission) return socket->error();
      if (*socket) continue;
      answers_[i].why = socket->error().what;
      unreachable_.push_back(i);
    }
    return {};
  }

  static std::size_t index_of(IpFamily family) { return family == IpFamily::v4 ? 0 : 1; }
  bool is_unreachable(std::size_t i) const { return std::ranges::find(unreachable_, i) != unreachable_.end(); }
  bool is_open(std::size_t i) const { return !answers_[i].came && !is_unreachable(i); }
  bool is_any_open() const {
    for (std::size_t i = 0; i < hosts_.size(); ++i)
      if (is_open(i)) return true;
    return false;
  }

  void send(std::size_t i) {
    const auto sequence = static_cast<std::uint16_t>(sent_.size());
    sent_.push_back({.host = i, .at = boot_time()});
    const auto sent = (**sockets_[index_of(hosts_[i]->ip.family)]).send(*hosts_[i], sequence, payload_);
    answers_[i].why = sent ? "" : sent.error().what;  // the next attempt may succeed
  }

  /// Looks at least once: on a busy machine, this process may run again only after the end, when all replies are there.
  void receive_until(Time end) {
    std::array<pollfd, family_count> wait{};
    for (std::size_t f = 0; f < family_count; ++f)
      wait[f] = {.fd = sockets_[f] && *sockets_[f] ? (**sockets_[f]).fd() : -1, .events = POLLIN, .revents = 0};
    do {
      if (::poll(wait.data(), wait.size(), poll_ms(end)) <= 0) continue;
      for (std::size_t f = 0; f < family_count; ++f)
        if (wait[f].revents != 0) receive(**sockets_[f]);
    } while (boot_time() < end && is_any_open());
  }

  void receive(const net::EchoSocket& socket) {
    socket.receive([this](const net::EchoReply& reply) {
      if (reply.payload != payload_ || reply.sequence >= sent_.size()) return;
      const Sent& request = sent_[reply.sequence];
      answers_[request.host] = {.came = true, .round_trip = boot_time() - request.at, .why = {}};
    });
  }

  struct Sent {
    std::size_t host = 0;
    Time at{};
  };
  const std::vector<Result<net::Address>>& hosts_;
  const Manner& manner_;
  std::string payload_;
  std::array<std::optional<Result<net::EchoSocket>>, family_count> sockets_;
  std::vector<std::size_t> unreachable_;  // hosts without an address, or of a family that does not work here
  std::vector<Sent> sent_;                // indexed by sequence number
  std::vector<Answer> answers_;
};

std::string database(std::optional<IpFamily> only) {
  if (!only) return "ahosts";
  return *only == IpFamily::v4 ? "ahostsv4" : "ahostsv6";
}

Result<net::Address> resolve(const std::string& name, std::optional<IpFamily> only, const Environment& env,
                             Time deadline) {
  const auto ran = run_program({"getent", database(only), name}, env, deadline);
  if (!ran && ran.error().code == Errc::timeout)
    return Error{Errc::timeout, "its name could not be resolved in time; give its address instead"};
  if (!ran) return Error{ran.error().code, fmt::format("its name could not be resolved: {}", ran.error().what)};
  if (const auto address = first_address(ran->out)) return *address;
  return Error{Errc::not_found, "its name has no address"};
}

}  // namespace

Result<std::vector<Answer>> ask(const std::vector<Result<net::Address>>& hosts, const Manner& manner) {
  return Round(hosts, manner).run();
}

std::optional<net::Address> first_address(std::string_view lines) {
  const std::vector<std::string> first = words(lines.substr(0, lines.find('\n')));
  return first.empty() ? std::nullopt : net::parse_address(first.front());
}

std::vector<Result<net::Address>> addresses_of(const std::vector<std::string>& hosts, std::optional<IpFamily> only,
                                               const Environment& env, Time deadline) {
  std::vector<Result<net::Address>> all;
  for (const std::string& host : hosts) {
    const auto address = net::parse_address(host);
    all.push_back(address ? Result<net::Address>(*address) : Error{Errc::not_found, {}});
  }
  std::vector<std::thread> askers;
  for (std::size_t i = 0; i < hosts.size(); ++i) {
    if (all[i]) continue;
    askers.emplace_back([&, i] { all[i] = resolve(hosts[i], only, env, deadline); });  // its own element
  }
  for (std::thread& asker : askers) asker.join();
  return all;
}

}  // namespace systole::agents::ping
