// SPDX-License-Identifier: GPL-2.0-or-later
// The payload of an echo request has the cookie, the time of sending, and the kind of target.
#include "crmd/io/pinger.hpp"

#include <fmt/format.h>
#include <netinet/in.h>
#include <sys/socket.h>

#include <boost/asio/ip/address.hpp>
#include <cstring>

#include "common/os/clock.hpp"

namespace systole::io {
namespace {

namespace asio = boost::asio;

struct Payload {
  std::uint64_t cookie = 0;
  std::int64_t sent_ns = 0;
  std::uint64_t of_peer = 0;
};

}  // namespace

Result<std::unique_ptr<Pinger>> Pinger::open(asio::io_context& context, const std::vector<std::string>& targets,
                                             std::uint64_t cookie, Log& log, OnAnswer on_answer) {
  std::unique_ptr<Pinger> pinger(new Pinger(cookie, log, std::move(on_answer)));
  pinger->context_ = &context;
  if (const auto done = pinger->set_targets(targets); !done) return done.error();
  return pinger;
}

Result<void> Pinger::set_targets(const std::vector<std::string>& targets) {
  for (const std::string& target : targets) {
    const auto address = net::parse_address(target);
    if (!address) return Error{Errc::invalid, fmt::format("ping target '{}' is not a valid IP address", target)};
    if (const auto made = family_of(*address); !made) return made.error();
  }
  targets_ = targets;
  return {};
}

Result<Pinger::Family*> Pinger::family_of(const net::Address& address) {
  std::unique_ptr<Family>& family = address.ip.is_v6() ? six_ : four_;
  if (family) return family.get();
  auto socket = net::EchoSocket::open(address.ip.family);
  if (!socket) return socket.error();
  const int fd = socket->fd();
  family.reset(new Family{std::move(*socket), {*context_, fd}});
  listen(*family);
  return family.get();
}

void Pinger::ask_targets() {
  for (const std::string& target : targets_) ask(target, false);
}

void Pinger::ask_peer_at(const std::vector<std::string>& addresses) {
  for (const std::string& address : addresses) ask(address, true);
}

void Pinger::ask(const std::string& text, bool of_peer) {
  const auto address = net::parse_address(text);
  if (!address) return;
  const auto through = family_of(*address);
  if (!through) return;
  const Payload payload{cookie_, boot_time().time_since_epoch().count(), of_peer ? 1U : 0U};
  const auto sent =
      (*through)->socket.send(*address, ++next_, {reinterpret_cast<const char*>(&payload), sizeof payload});
  const std::string why = sent ? "" : sent.error().what;
  if (of_peer || std::exchange(last_error_, why) == why) return;
  if (sent)
    log_.notice("ping target {}: pings can be sent again", text);
  else
    log_.warning("ping target {}: cannot send a ping: {}; retrying with every heartbeat", text, why);
}

void Pinger::listen(Family& family) {
  family.events.async_wait(asio::posix::stream_descriptor::wait_read, [this, &family](const auto& error) {
    if (error) return;
    family.socket.receive([this](const net::EchoReply& reply) {
      Payload payload;
      if (reply.payload.size() < sizeof payload) return;
      std::memcpy(&payload, reply.payload.data(), sizeof payload);
      const Time sent{Duration(payload.sent_ns)};
      if (payload.cookie == cookie_ && sent <= boot_time()) on_answer_(sent, payload.of_peer != 0);
    });
    listen(family);
  });
}

}  // namespace systole::io
