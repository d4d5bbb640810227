// SPDX-License-Identifier: GPL-2.0-or-later
// SO_REUSEADDR is not set, because two daemons on one port must be an error.
#include "crmd/io/links.hpp"
#include <fcntl.h>
#include <fmt/format.h>
#include <linux/filter.h>
#include <linux/sock_diag.h>
#include <poll.h>
#include <sched.h>
#include <signal.h>
#include <sys/socket.h>
#include <unistd.h>
#include <array>
#include <boost/asio/ip/address.hpp>
#include <boost/asio/ip/v6_only.hpp>
#include <cstdint>
#include <cstring>
#include <vector>
#include "common/base/limits.hpp"
#include "common/os/clock.hpp"
#include "common/os/timer.hpp"
#include "crmd/io/clock.hpp"
#include "crmd/io/multicast.hpp"

namespace systole::io {
namespace {

// Makes the kernel drop datagrams that come from no node's address, before they wake a process or fill the socket's
// buffer. This does not authenticate them, because addresses can be forged, but it makes a simple flood cheap.
// A classic BPF program compares the source address in the IP header.

constexpr std::uint32_t network_header = static_cast<std::uint32_t>(SKF_NET_OFF);
constexpr std::uint32_t source_in_v4 = 12, source_in_v6 = 8;
constexpr std::uint32_t whole_packet = 0xffffffff, nothing = 0;

constexpr sock_filter load_word(std::uint32_t offset) {
  return {BPF_LD | BPF_W | BPF_ABS, 0, 0, network_header + offset};
}
/// Continues if the values are equal; otherwise skips that many instructions.
constexpr sock_filter unless_equal_skip(std::uint32_t value, std::uint8_t skip) {
  return {BPF_JMP | BPF_JEQ | BPF_K, 0, skip, value};
}
constexpr sock_filter take(std::uint32_t bytes) {
  return {BPF_RET | BPF_K, 0, 0, bytes};
}

std::uint32_t word_at(const boost::asio::ip::address_v6::bytes_type& bytes, std::size_t at) {
  return std::uint32_t{bytes[at]} << 24 | std::uint32_t{bytes[at + 1]} << 16 | std::uint32_t{bytes[at + 2]} << 8 |
         bytes[at + 3];
}

void compare_v6(std::vector<sock_filter>& program, const boost::asio::ip::address_v6& address) {
  const auto bytes = address.to_bytes();
  for (std::uint8_t word = 0; word < 4; ++word) {
    program.push_back(load_word(source_in_v6 + 4u * word));
    program.push_back(unless_equal_skip(word_at(bytes, 4u * word), static_cast<std::uint8_t>(2 * (3 - word) + 1)));
  }
  program.push_back(take(whole_packet));
}

/// Installs the filter on a UDP socket, in place of an earlier one. Addresses of the other family are ignored. Returns
/// false if the kernel refused the filter; then all datagrams are still received.
bool accept_only_from(int socket, bool v6, const std::vector<boost::asio::ip::address>& sources) {
  std::vector<sock_filter> program;
  if (!v6) program.push_back(load_word(source_in_v4));
  for (const auto& source : sources) {
    if (source.is_v6() != v6) continue;
    if (v6) {
      compare_v6(program, source.to_v6());
    } else {
      program.push_back(unless_equal_skip(source.to_v4().to_uint(), 1));
      program.push_back(take(whole_packet));
    }
  }
  program.push_back(take(nothing));
  const sock_fprog filter{static_cast<unsigned short>(program.size()), program.data()};
  return ::setsockopt(socket, SOL_SOCKET, SO_ATTACH_FILTER, &filter, sizeof filter) == 0;
}

/// Returns how many datagrams the kernel has dropped at this socket, by the filter or because its buffer was full.
std::uint64_t dropped_by_kernel(int socket) {
  std::array<std::uint32_t, SK_MEMINFO_VARS> numbers{};
  socklen_t length = sizeof numbers;
  if (::getsockopt(socket, SOL_SOCKET, SO_MEMINFO, numbers.data(), &length) != 0) return 0;
  return numbers[SK_MEMINFO_DROPS];
}

namespace asio = boost::asio;
using asio::ip::udp;

constexpr int receive_buffer_bytes = 4 << 20;      // enough for 80 ms at 100,000 packets per second
constexpr int datagrams_per_turn = 64;             // then the next link is served
constexpr std::size_t packets_waiting_max = 8192;  // if the core does not take them, further packets are dropped

Error bind_error(const LinkSetup& setup, int why) {
  const std::string place = fmt::format("{} port {}/udp", setup.address, setup.port);
  switch (why) {
    case EADDRINUSE:
      return {Errc::exists,
              fmt::format("{} is in use by another program (find it with: ss -ulpn 'sport = :{}'). Stop it, or choose "
                          "another 'port' in the totem section of every node's cluster.conf",
                          place, setup.port)};
    case EADDRNOTAVAIL:
      return {Errc::refused,
              fmt::format("{} cannot be used: no interface of this machine has this address now (see: ip "
                          "addr). Is the network up, and is this the right node?",
                          place)};
    case EACCES:
      return {Errc::permission, fmt::format("{} cannot be used: {}", place, std::strerror(why))};
    default:
      return errno_error(fmt::format("cannot listen on {}", place), why);
  }
}

/// Returns a socket of an earlier run, or one that is not bound yet.
Result<udp::socket> open_socket(asio::io_context& context, const LinkSetup& setup, KeptSockets& kept) {
  boost::system::error_code code;
  const auto address = asio::ip::make_address(setup.address, code);
  if (code) return Error{Errc::invalid, fmt::format("'{}' is not a valid IP address", setup.address)};
  const udp protocol = address.is_v6() ? udp::v6() : udp::v4();
  udp::socket socket(context);
  Fd bound = setup.group.empty() ? kept.take({address, setup.port}) : Fd();
  const bool is_bound = static_cast<bool>(bound);
  if (is_bound)
    socket.assign(protocol, bound.release(), code);
  else
    socket.open(protocol, code);
  if (code) return errno_error(fmt::format("cannot open a socket for {}", setup.address), code.value());
  const int fd = socket.native_handle();
  if (address.is_v6() && !is_bound) socket.set_option(asio::ip::v6_only(true), code);
  // Errors are ignored: without these options the link has less room for bursts, and normal priority.
  if (::setsockopt(fd, SOL_SOCKET, SO_RCVBUFFORCE, &receive_buffer_bytes, sizeof receive_buffer_bytes) != 0)
    ::setsockopt(fd, SOL_SOCKET, SO_RCVBUF, &receive_buffer_bytes, sizeof receive_buffer_bytes);
  const int priority = 6;
  ::setsockopt(fd, SOL_SOCKET, SO_PRIORITY, &priority, sizeof priority);
  socket.non_blocking(true, code);
  return socket;
}

Result<void> bind_to_device(int socket, std::uint32_t device) {
  std::uint32_t present = 0;
  socklen_t size = sizeof present;
  if (::getsockopt(socket, SOL_SOCKET, SO_BINDTOIFINDEX, &present, &size) == 0 && present == device) return {};
  if (::setsockopt(socket, SOL_SOCKET, SO_BINDTOIFINDEX, &device, sizeof device) == 0) return {};
  return errno_error("cannot bind a link to its interface");
}

Result<void> attach_socket(udp::socket& socket, const LinkSetup& setup, const LinkPlace& place) {
  if (const auto bound = bind_to_device(socket.native_handle(), place.device); !bound) return bound;
  boost::system::error_code code;
  if (socket.local_endpoint(code).port() == 0)
    socket.bind({place.group.value_or(asio::ip::make_address(setup.address, code)), setup.port}, code);
  if (code) return bind_error(setup, code.value());
  return place.group ? join_group(socket, setup, *place.group) : Result<void>();
}

}  // namespace

/// The descriptor stays the same, because the pulse uses it.
Result<LinkPlace> Links::attach(Link& link) {
  const auto place = place_of(link.setup);
  if (!place || link.attached == *place) return place;
  if (const auto before = std::exchange(link.attached, std::nullopt)) leave_group(link.socket, *before);
  auto done = attach_socket(link.socket, link.setup, *place);
  if (!done && done.error().code == Errc::permission) {  // a witness may choose a socket's interface only once
    forget_socket(link.socket.native_handle());
    KeptSockets none;
    auto next = open_socket(unused_, link.setup, none);
    done = next ? attach_socket(*next, link.setup, *place) : next.error();
    if (done && ::dup3(next->native_handle(), link.socket.native_handle(), O_CLOEXEC) < 0)
      done = errno_error("cannot replace the socket of a link");
  }
  if (!done) return done.error();
  link.attached = *place;
  return place;
}

Links::Places Links::attach() {
  Places all;
  for (const auto& link : links_) all.push_back(attach(*link));
  return all;
}

Links::Links(NodeId self, Sealer sealer, BeatTimes times, Log& log, OnReceived on_received)
    : self_(self),
      log_(log),
      on_received_(std::move(on_received)),
      buffer_(limits::packet_bytes_max + 1, '\0'),
      opener_(std::make_shared<const Sealer>(std::move(sealer))),
      sealer_(opener_),
      beats_(times),
      alarm_(make_timer()) {}

Links::~Links() {
  if (!thread_.joinable()) return;
  {
    const std::lock_guard lock(mutex_);
    ending_ = true;
    arm({});
  }
  thread_.join();
}

Result<std::unique_ptr<Links>> Links::open(NodeId self, const std::vector<LinkSetup>& setups,
                                           const std::map<NodeId, std::vector<std::string>>& peers, Sealer sealer,
                                           BeatTimes times, Log& log, OnReceived on_received, KeptSockets kept) {
  std::unique_ptr<Links> links(new Links(self, std::move(sealer), times, log, std::move(on_received)));
  if (!links->alarm_) return errno_error("cannot create a timer");
  std::vector<Error> absent;  // the network may provide them later
  for (const LinkSetup& setup : setups) {
    auto socket = open_socket(links->unused_, setup, kept);
    if (!socket) return socket.error();
    Link& link = *links->links_.emplace_back(std::make_unique<Link>(Link{std::move(*socket), setup}));
    const auto attached = links->attach(link);
    link.place = link.attached;
    if (attached) continue;
    if (attached.error().code != Errc::not_found && attached.error().code != Errc::refused) return attached.error();
    absent.push_back(attached.error());
  }
  if (!absent.empty() && absent.size() == setups.size()) return absent.front();
  kept.release_rest();
  for (const int socket : links->sockets()) keep_socket(socket);
  auto endpoints = links->endpoints(peers);
  if (!endpoints) return endpoints.error();
  links->peers_ = std::move(*endpoints);
  links->addresses_ = peers;
  links->refuse_strangers();
  // Block all signals in the new thread: the main thread handles them.
  sigset_t all, before;
  sigfillset(&all);
  pthread_sigmask(SIG_SETMASK, &all, &before);
  links->thread_ = std::thread([pulse = links.get()] { pulse->pulse(); });
  pthread_sigmask(SIG_SETMASK, &before, nullptr);
  return links;
}

/// Leaves out multicast sockets, which would have to leave their group first.
std::vector<int> Links::sockets() const {
  std::vector<int> all;
  for (const auto& link : links_)
    if (link->place && !link->place->group) all.push_back(link->socket.native_handle());
  return all;
}

Result<Links::Endpoints> Links::endpoints(const std::map<NodeId, std::vector<std::string>>& peers) const {
  Endpoints found;
  for (const auto& [id, addresses] : peers)
    for (std::size_t i = 0; i < addresses.size() && i < links_.size(); ++i) {
      boost::system::error_code code;
      auto address = asio::ip::make_address(addresses[i], code);
      if (code) return Error{Errc::invalid, fmt::format("'{}' is not a valid IP address", addresses[i])};
      const LinkPlace place = links_[i]->place.value_or(LinkPlace{});
      if (place.group) {
        found[id].emplace_back(*place.group, links_[i]->setup.port);
        continue;
      }
      // Use this node's own interface: the peer's name for its interface has no meaning here.
      if (address.is_v6() && address.to_v6().is_link_local()) {
        asio::ip::address_v6 from_here = address.to_v6();
        from_here.scope_id(place.scope);
        address = from_here;
      }
      found[id].emplace_back(address, links_[i]->setup.port);
    }
  return found;
}

/// Asks the kernel to drop packets from unknown addresses. An error is ignored, because such packets fail
/// authentication anyway. Groups are left out, because a node may send to a group from another of its addresses.
void Links::refuse_strangers() {
  for (std::size_t link = 0; link < links_.size(); ++link) {
    if (!links_[link]->setup.group.empty()) continue;
    std::vector<asio::ip::address> sources;
    for (const auto& [id, addresses] : addresses_) {
      boost::system::error_code code;
      if (link < addresses.size()) sources.push_back(asio::ip::make_address(addresses[link], code));
    }
    udp::socket& socket = links_[link]->socket;
    accept_only_from(socket.native_handle(), socket.local_endpoint().address().is_v6(), sources);
  }
}

// ---- called by the core's thread

Result<void> Links::reconfigure(const std::map<NodeId, std::vector<std::string>>& peers, Sealer sealer) {
  auto wanted = endpoints(peers);
  if (!wanted) return wanted.error();
  auto shared = std::make_shared<const Sealer>(std::move(sealer));
  {
    const std::lock_guard lock(mutex_);
    for (const auto& [id, before] : peers_)
      if (!wanted->contains(id)) beats_.forget(id);
    peers_ = std::move(*wanted);
    sealer_ = std::move(shared);
    witness_keys_.clear();
  }
  addresses_ = peers;
  refuse_strangers();
  return {};
}

void Links::use(const Places& places) {
  for (std::size_t link = 0; link < links_.size(); ++link) {
    const std::string fault = places[link] ? "" : places[link].error().what;
    if (std::exchange(links_[link]->fault, fault) != fault && !fault.empty())
      log_.warning("link {} is down: {}", link, fault);
    if (!places[link] || *places[link] == links_[link]->place) continue;
    {
      const std::lock_guard lock(mutex_);
      links_[link]->place = *places[link];
      if (auto wanted = endpoints(addresses_)) peers_ = std::move(*wanted);
      set_timer(alarm_.get(), armed_ = Time{});  // the pulse may wait for a socket that was replaced
    }
    refuse_strangers();
    if (!places[link]->group) keep_socket(links_[link]->socket.native_handle());
    log_.notice("link {} ({}): its interface is there now", link, links_[link]->setup.address);
  }
}

void Links::transmit(NodeId to, std::size_t link, wire::Packet packet, Time good_until) {
  const auto peer = peers_.find(to);
  if (peer == peers_.end() || link >= peer->second.size() || link >= links_.size()) return;
  Link& through = *links_[link];
  std::string complaint;
  std::size_t key = 0;
  {
    const std::lock_guard lock(mutex_);
    key = key_for(to);
    const Time now = boot_time();
    beats_.stamp(now, to, packet, good_until);
    if (beats_.next_deadline(now) < armed_) arm(now);  // a later deadline is set when the core calls fed()
    complaint.swap(complaint_);
  }
  // Send without the lock: the answer may arrive before this call returns, and then the pulse need not wait.
  const int why = send(link, to, packet, key);
  if (!complaint.empty()) log_.warning("{}", complaint);
  if (why == through.last_error) return;
  through.last_error = why;
  if (why != 0)
    log_.warning("link {} ({}): cannot send: {}; retrying with every heartbeat", link, through.setup.address,
                 std::strerror(why));
  else
    log_.notice("link {} ({}): can send again", link, through.setup.address);
}

/// Called with the lock, or by the core's thread, which alone changes peers and sealer.
int Links::send(std::size_t link, NodeId to, const wire::Packet& packet, std::size_t key) {
  if (!links_[link]->place) return EADDRNOTAVAIL;  // the kernel would bind the socket to any port
  const std::string sealed = sealer_->seal(wire::encode_packet(packet), key);
  boost::system::error_code code;
  links_[link]->socket.send_to(asio::buffer(sealed), peers_.at(to)[link], 0, code);
  return code.value();
}

/// This function and the next one are called with the lock.
std::size_t Links::key_for(NodeId to) const {
  const auto known = witness_keys_.find(to);
  return known != witness_keys_.end() ? known->second : sealer_->key_for(to);
}

void Links::answer_with(std::size_t key, NodeId witness) {
  if (opener_ != sealer_ || !sealer_->is_witness(witness)) return;
  const auto known = witness_keys_.find(witness);
  if (known != witness_keys_.end() && known->second == key) return;
  witness_keys_[witness] = key;
  if (sealer_->is_key_of_nodes(key))
    complaint_ = fmt::format(
        "the witness (nodeid {}) uses the key of the nodes, so that an attacker on the witness could control them: "
        "give it a key of its own, see systole-authkey(5)",
        witness.value);
}

std::vector<Received> Links::take() {
  const std::lock_guard lock(mutex_);
  reported_ = false;
  return std::exchange(received_, {});
}

void Links::fed(Time now) {
  const std::lock_guard lock(mutex_);
  beats_.fed(now);
  arm(now);
}

/// Sets the alarm to the next deadline; called with the lock. Usually the core's heartbeats postpone it in time.
void Links::arm(Time now) {
  const Time due = ending_ ? Time{} : beats_.next_deadline(now);
  if (due == armed_) return;
  armed_ = due;
  set_timer(alarm_.get(), due);
}

RefusedDatagrams Links::refused() const {
  const std::lock_guard lock(mutex_);
  RefusedDatagrams refused = refused_;
  for (const auto& link : links_) refused.by_kernel += dropped_by_kernel(link->socket.native_handle());
  return refused;
}

// ---- the pulse thread

void Links::pulse() {
  sched_param parameters{};
  parameters.sched_priority = ::sched_get_priority_min(SCHED_RR) + 1;  // higher than the core's
  ::sched_setscheduler(0, SCHED_RR | SCHED_RESET_ON_FORK, &parameters);
  while (true) {
    const bool rang = wait();
    for (std::size_t link = 0; link < links_.size(); ++link) receive_all(link);
    const std::lock_guard lock(mutex_);
    if (ending_) return;
    if (rang) armed_ = never;
    beat();
  }
}

/// Waits for packets or the alarm. Returns true if the alarm has fired; it must then be set again in any case.
bool Links::wait() {
  std::vector<pollfd> waiting{{alarm_.get(), POLLIN, 0}};
  for (const auto& link : links_) waiting.push_back({link->socket.native_handle(), POLLIN, 0});
  ::poll(waiting.data(), waiting.size(), -1);
  {
    const std::lock_guard lock(mutex_);
    opener_ = sealer_;  // before packets that are sealed with a new key are opened
  }
  if (waiting[0].revents == 0) return false;
  std::uint64_t rings = 0;
  return ::read(alarm_.get(), &rings, sizeof rings) == sizeof rings;
}

/// Sends overdue heartbeats; called with the lock.
void Links::beat() {
  const Time now = boot_time();
  for (const auto& [to, packet] : beats_.overdue(now))
    for (std::size_t link = 0; link < links_.size() && link < peers_.at(to).size(); ++link)
      send(link, to, packet, key_for(to));
  arm(now);
}

void Links::receive_all(std::size_t link) {
  for (int n = 0; n < datagrams_per_turn; ++n) {
    // MSG_TRUNC returns the real length, so that an oversized datagram is recognized.
    const ssize_t got =
        ::recv(links_[link]->socket.native_handle(), buffer_.data(), buffer_.size(), MSG_DONTWAIT | MSG_TRUNC);
    if (got < 0) return;
    if (static_cast<std::size_t>(got) > limits::packet_bytes_max)
      count(Sealer::Refusal::oversized);
    else
      receive(link, std::string_view(buffer_).substr(0, static_cast<std::size_t>(got)));
  }
}

void Links::count(Sealer::Refusal refusal) {
  const std::lock_guard lock(mutex_);
  switch (refusal) {
    case Sealer::Refusal::truncated:
      ++refused_.truncated;
      return;
    case Sealer::Refusal::oversized:
      ++refused_.oversized;
      return;
    case Sealer::Refusal::foreign:
      ++refused_.foreign;
      return;
    case Sealer::Refusal::tampered:
      ++refused_.tampered;
      return;
  }
}

void Links::receive(std::size_t link, std::string_view datagram) {
  const Sealer::Opened opened = opener_->open(datagram);
  if (opened.refusal) return count(*opened.refusal);
  auto packet = wire::decode_packet(opened.plain);
  bool notify = false;
  {
    const std::lock_guard lock(mutex_);
    if (!packet) {
      // The sender has our key: most likely it is a node with another version of Systole. Report this only once.
      if (refused_.unreadable++ == 0)
        complaint_ = fmt::format("link {}: cannot decode a packet that was sealed with the cluster's key: {}", link,
                                 packet.error().what);
      return;
    }
    // In a group every node receives every packet, and the packets for each receiver are numbered separately.
    if (packet->to && packet->to != self_) return;
    if (!opener_->may_seal(opened.key, packet->from)) {
      ++refused_.tampered;
      return;
    }
    const Time now = boot_time();
    if (!replays_.admits(now, link, *packet, beats_.of_session(*packet))) {
      ++refused_.replayed;
      return;
    }
    // A flood from a witness must leave room for the packets of the nodes, and must not delay them for long.
    if (received_.size() >= packets_waiting_max / (opener_->is_witness(packet->from) ? 16 : 1)) return;
    answer_with(opened.key, packet->from);
    // One lock for both: a thread that reads the clock and then takes the queue must get every older packet.
    beats_.heard(now, *packet);
    received_.push_back({now, link, std::move(*packet)});
    notify = beats_.is_news(now, received_.back().packet) && !std::exchange(reported_, true);
  }
  if (notify) on_received_();
}

}  // namespace systole::io
