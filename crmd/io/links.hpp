// SPDX-License-Identifier: GPL-2.0-or-later
// Links sends and receives packets between the nodes, with one UDP socket for each link, bound to this node's address
// on it (and to the interface, if one is configured). A separate thread, the pulse, receives and stamps packets and
// sends heartbeats while the core is busy. Invalid packets are counted by kind and never reach the core.
#pragma once

#include <boost/asio/ip/udp.hpp>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <thread>
#include <vector>

#include "common/base/handles.hpp"
#include "common/base/result.hpp"
#include "common/log/log.hpp"
#include "common/wire/packet.hpp"
#include "crmd/io/beats.hpp"
#include "crmd/io/seal.hpp"
#include "crmd/io/service_manager.hpp"

namespace systole::io {

struct LinkSetup {
  std::string address;  // this node's IP address
  std::uint16_t port = 0;
  std::string interface;  // "": any
  std::string group{};    // "": packets go to each node separately; or a multicast address, or "broadcast"
};

/// Where a link's socket is attached. An interface gets a new index when it is created again, as a bond or a VLAN is.
struct LinkPlace {
  std::uint32_t device = 0;  // the index of the only interface that it uses; 0: any
  std::uint32_t scope = 0;   // that of a link-local address
  /// The address for all packets of this link; nullopt if they go to each node separately.
  std::optional<boost::asio::ip::address> group = {};
  std::uint32_t group_device = 0;
  bool operator==(const LinkPlace&) const = default;
};

struct Received {
  Time at{};  // the time at which the core must assume that it arrived
  std::size_t link = 0;
  wire::Packet packet;
};

class Links {
 public:
  /// Called by the pulse thread when there are packets to take. It is not called again before take().
  using OnReceived = std::function<void()>;

  /// Opens the sockets and starts the pulse thread. `peers` has the addresses of each node, one for each link. `kept`
  /// has sockets of an earlier run, whose ports need not be free. Errors: exists (port in use), permission; and only
  /// if no link can be used, not_found (no such interface) and refused (the address is not on this machine).
  static Result<std::unique_ptr<Links>> open(NodeId self, const std::vector<LinkSetup>& setups,
                                             const std::map<NodeId, std::vector<std::string>>& peers, Sealer sealer,
                                             BeatTimes times, Log& log, OnReceived on_received, KeptSockets kept = {});
  ~Links();

  /// Attaches each socket to its address and interface as they are now. This can wait for the kernel, so it is for one
  /// thread other than the core's.
  using Places = std::vector<Result<LinkPlace>>;
  Places attach();

  // ---- for the core's thread
  /// Takes what attach() has returned.
  void use(const Places& places);
  /// Sends the packet; it may get lost. A failing link is logged once. `good_until` is explained in beats.hpp.
  void transmit(NodeId to, std::size_t link, wire::Packet packet, Time good_until);
  /// Returns the new packets in order. A caller that reads the clock first gets everything received until then.
  std::vector<Received> take();
  /// Tells the pulse that the core is alive and has finished its work for now.
  void fed(Time now);
  RefusedDatagrams refused() const;
  /// Returns the descriptors of the sockets that a later run of this daemon can use.
  std::vector<int> sockets() const;
  /// Replaces the peers and the keys. Errors: invalid (not an IP address); then nothing has changed.
  Result<void> reconfigure(const std::map<NodeId, std::vector<std::string>>& peers, Sealer sealer);

 private:
  struct Link {
    boost::asio::ip::udp::socket socket;
    LinkSetup setup;
    std::optional<LinkPlace> attached = {};  // for attach()
    std::optional<LinkPlace> place = {};     // like peers_; nullopt until the socket is bound
    std::string fault = {};                  // of the last attach()
    int last_error = 0;                      // errno of the last send
  };
  Links(NodeId self, Sealer sealer, BeatTimes times, Log& log, OnReceived on_received);
  void pulse();
  bool wait();
  void arm(Time now);
  Result<LinkPlace> attach(Link& link);
  void refuse_strangers();
  void receive_all(std::size_t link);
  void receive(std::size_t link, std::string_view datagram);
  void count(Sealer::Refusal refusal);
  void beat();
  int send(std::size_t link, NodeId to, const wire::Packet& packet, std::size_t key);
  std::size_t key_for(NodeId to) const;
  void answer_with(std::size_t key, NodeId witness);

  const NodeId self_;
  Log& log_;  // used only by the core's thread
  OnReceived on_received_;
  boost::asio::io_context unused_;  // the sockets need one, but no asynchronous operation uses it
  std::vector<std::unique_ptr<Link>> links_;
  using Endpoints = std::map<NodeId, std::vector<boost::asio::ip::udp::endpoint>>;
  Result<Endpoints> endpoints(const std::map<NodeId, std::vector<std::string>>& peers) const;

  std::map<NodeId, std::vector<std::string>> addresses_;  // of the peers; for the core's thread
  std::string buffer_;                                    // of the pulse thread
  std::shared_ptr<const Sealer> opener_;  // the pulse thread's reference to the sealer, updated whenever it wakes up

  mutable std::mutex mutex_;  // protects the members below, which both threads use
  std::shared_ptr<const Sealer> sealer_;
  /// The key that each witness used last. It is used for the answer, because witnesses may change their keys later.
  std::map<NodeId, std::size_t> witness_keys_;
  Endpoints peers_;  // written only by the core's thread
  Beats beats_;
  Replays replays_;
  RefusedDatagrams refused_;
  std::string complaint_;  // of the pulse thread, to be logged by the core's
  std::vector<Received> received_;
  Time armed_ = never;  // the time to which alarm_ is set
  bool reported_ = false, ending_ = false;
  Fd alarm_;  // timerfd that wakes the pulse thread; reset with each change of a deadline
  std::thread thread_;
};

}  // namespace systole::io
