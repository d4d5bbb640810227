// SPDX-License-Identifier: GPL-2.0-or-later
// Tests links over the loopback interface: packets arrive, invalid ones are counted, and errors name their reason.
#include "crmd/io/links.hpp"

#include <sched.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <atomic>
#include <thread>

#include "common/log/log.hpp"
#include "common/os/clock.hpp"
#include "crmd/io/clock.hpp"
#include "tests/unit/crmd/io/scratch.hpp"

namespace systole::io {
namespace {

using boost::asio::ip::udp;

struct LinksTest : testing::Test {
  static config::Key key_of(unsigned char fill) {
    config::Key key;
    key.fill(fill);
    return key;
  }
  /// Each process uses a port of its own, so that tests can run at the same time.
  static std::uint16_t port() { return static_cast<std::uint16_t>(20'000 + ::getpid() % 20'000); }

  Result<std::unique_ptr<Links>> open(const std::string& address, const std::string& interface = "",
                                      BeatTimes times = {}) {
    const std::map<NodeId, std::vector<std::string>> peers{{NodeId{1}, {"127.0.0.1"}}, {NodeId{2}, {"127.0.0.2"}}};
    return Links::open(address == "127.0.0.2" ? NodeId{2} : NodeId{1}, {{address, port(), interface}}, peers,
                       Sealer({key_of(1)}), times, log, [] {});
  }
  static wire::Packet packet_to_two() {
    wire::Packet packet;
    packet.from = NodeId{1};
    packet.to = NodeId{2};
    packet.session = 77;
    return packet;
  }
  /// Waits until `count` packets have arrived, and returns all that have.
  std::vector<Received> taken(Links& links, std::size_t count = 1) {
    std::vector<Received> all;
    test::run_until(context, [&] {
      std::this_thread::sleep_for(1ms);
      for (Received& received : links.take()) all.push_back(std::move(received));
      return all.size() >= count;
    });
    return all;
  }
  /// Sends one packet of an established session, and does nothing else, as a busy core would. Returns the time.
  static Time send_last_packet(Links& links) {
    wire::Packet packet = packet_to_two();
    packet.to_session = 78;
    packet.seq = 1;
    const Time now = boot_time();
    packet.echo = now.time_since_epoch();
    links.fed(now);
    links.transmit(NodeId{2}, 0, packet, never);
    return now;
  }
  /// Sends bytes to node 2, by default from the address of node 1.
  void send_raw(const std::string& bytes, const char* from = "127.0.0.1") {
    udp::socket socket(context, udp::endpoint(boost::asio::ip::make_address(from), 0));
    socket.send_to(boost::asio::buffer(bytes), udp::endpoint(boost::asio::ip::make_address("127.0.0.2"), port()));
  }

  boost::asio::io_context context;
  Log log;
};

TEST_F(LinksTest, another_run_takes_over_the_bound_port_without_old_packets) {
  auto first = open("127.0.0.2");
  ASSERT_TRUE(first) << first.error().what;
  const int socket = ::dup((*first)->sockets().front());  // systemd keeps the socket open like this
  first->reset();
  send_raw("old");
  EXPECT_FALSE(open("127.0.0.2")) << "the port is taken";
  hand_over({socket});
  KeptSockets kept = KeptSockets::from_environment();
  EXPECT_EQ(::getenv("SYSTOLE_SOCKETS"), nullptr);
  EXPECT_FALSE(kept.take(udp::endpoint(boost::asio::ip::make_address("127.0.0.3"), port())));
  const std::map<NodeId, std::vector<std::string>> peers{{NodeId{1}, {"127.0.0.1"}}};
  const auto second = Links::open(
      NodeId{2}, {{"127.0.0.2", port(), ""}}, peers, Sealer({key_of(1)}), BeatTimes{}, log, [] {}, std::move(kept));
  ASSERT_TRUE(second) << second.error().what;
  EXPECT_EQ((*second)->sockets().front(), socket);
  send_raw("new");
  test::run_until(context, [&] { return (*second)->refused().truncated > 0; });
  EXPECT_EQ((*second)->refused().truncated, 1U) << "the old one was discarded";
}

TEST_F(LinksTest, a_packet_goes_from_one_node_to_the_other) {
  const auto one = open("127.0.0.1"), two = open("127.0.0.2");
  ASSERT_TRUE(one) << one.error().what;
  ASSERT_TRUE(two) << two.error().what;
  wire::Packet packet;
  packet.cluster = "shop";
  packet.from = NodeId{1};
  packet.to = NodeId{2};
  packet.session = 77;
  const Time before = boot_time();
  (*one)->transmit(NodeId{2}, 0, packet, never);
  const auto received = taken(**two);
  ASSERT_EQ(received.size(), 1u);
  EXPECT_EQ(received[0].packet.cluster, "shop");
  EXPECT_EQ(received[0].packet.session, 77u);
  EXPECT_GE(received[0].packet.sent, before.time_since_epoch()) << "it is stamped when it leaves";
  EXPECT_GE(received[0].at.time_since_epoch(), received[0].packet.sent) << "and when it comes";
}

TEST_F(LinksTest, the_core_is_told_once_until_it_takes) {
  std::atomic<int> reported = 0;
  const std::map<NodeId, std::vector<std::string>> peers{{NodeId{1}, {"127.0.0.1"}}};
  const auto two = Links::open(NodeId{2}, {{"127.0.0.2", port(), ""}}, peers, Sealer({key_of(1)}), BeatTimes{}, log,
                               [&] { ++reported; });
  ASSERT_TRUE(two);
  const auto one = open("127.0.0.1");
  ASSERT_TRUE(one);
  wire::Packet packet = packet_to_two();
  for (int n = 1; n <= 3; ++n) {
    packet.seq = static_cast<std::uint64_t>(n);
    (*one)->transmit(NodeId{2}, 0, packet, never);
  }
  ASSERT_TRUE(test::run_until(context, [&] { return reported > 0; }));
  std::this_thread::sleep_for(20ms);
  EXPECT_EQ(reported, 1);
  ASSERT_EQ(taken(**two, 3).size(), 3u);
  const int before = reported;
  packet.seq = 4;
  (*one)->transmit(NodeId{2}, 0, packet, never);
  ASSERT_TRUE(test::run_until(context, [&] { return reported > before; }));
  EXPECT_EQ(taken(**two).size(), 1u);
}

TEST_F(LinksTest, heartbeats_continue_for_a_busy_core) {
  const auto one = open("127.0.0.1", "", {.lost_after = 1h, .silent_after = 1h}), two = open("127.0.0.2");
  ASSERT_TRUE(one);
  ASSERT_TRUE(two);
  send_last_packet(**one);
  const auto all = taken(**two, 2);
  ASSERT_GE(all.size(), 2u);
  EXPECT_GT(all[1].packet.seq, all[0].packet.seq);
  EXPECT_EQ(all[1].packet.session, 77u);
}

TEST_F(LinksTest, heartbeats_end_when_the_core_hangs) {
  const auto one = open("127.0.0.1"), two = open("127.0.0.2");
  ASSERT_TRUE(one);
  ASSERT_TRUE(two);
  const Time begin = send_last_packet(**one);  // keepalive 200 ms; the heartbeats end after 500 ms
  std::this_thread::sleep_for(1'200ms);
  const auto all = taken(**two);
  ASSERT_FALSE(all.empty());
  EXPECT_LE(all.size(), 3u);
  for (std::size_t n = 1; n < all.size(); ++n) EXPECT_LT(all[n].packet.sent, (begin + 500ms).time_since_epoch());
}

TEST_F(LinksTest, invalid_datagrams_are_counted_by_kind_and_dropped) {
  const auto two = open("127.0.0.2");
  ASSERT_TRUE(two);
  const Sealer ours({key_of(1)}), theirs({key_of(9)});
  std::string tampered = ours.seal("x");
  tampered.back() = static_cast<char>(tampered.back() ^ 1);
  for (const std::string& bytes :
       {std::string("short"), std::string(3'000, 'x'), theirs.seal("x"), tampered, ours.seal("no packet")})
    send_raw(bytes);
  RefusedDatagrams refused;
  ASSERT_TRUE(test::run_until(context, [&] {
    refused = (*two)->refused();
    return refused.truncated + refused.oversized + refused.foreign + refused.tampered + refused.unreadable == 5;
  }));
  EXPECT_EQ(refused.truncated, 1u);
  EXPECT_EQ(refused.oversized, 1u);
  EXPECT_EQ(refused.foreign, 1u);
  EXPECT_EQ(refused.tampered, 1u);
  EXPECT_EQ(refused.unreadable, 1u);
  EXPECT_TRUE((*two)->take().empty());
}

TEST_F(LinksTest, another_nodes_packet_does_not_make_ours_a_replay) {
  const auto two = open("127.0.0.2");
  ASSERT_TRUE(two);
  wire::Packet packet;
  packet.from = NodeId{1};
  packet.session = 77;
  packet.seq = 9;
  for (const NodeId to : {NodeId{3}, NodeId{2}}) {
    packet.to = to;
    send_raw(Sealer({key_of(1)}).seal(wire::encode_packet(packet)));
  }
  const auto received = taken(**two);
  ASSERT_EQ(received.size(), 1u);
  EXPECT_EQ(received[0].packet.to, NodeId{2});
  EXPECT_EQ((*two)->refused().replayed, 0u);
}

TEST_F(LinksTest, keys_and_peers_are_changed_while_packets_pass) {
  const auto one = open("127.0.0.1"), two = open("127.0.0.2");
  ASSERT_TRUE(one);
  ASSERT_TRUE(two);
  wire::Packet packet = packet_to_two();
  const auto arrives = [&] {
    ++packet.seq;
    (*one)->transmit(NodeId{2}, 0, packet, never);
    return taken(**two).size() == 1;
  };
  const std::map<NodeId, std::vector<std::string>> both{{NodeId{1}, {"127.0.0.1"}}, {NodeId{2}, {"127.0.0.2"}}};
  EXPECT_TRUE(arrives());
  for (const auto& keys : {std::vector{key_of(1), key_of(2)}, {key_of(2), key_of(1)}, {key_of(2)}})
    for (const auto& links : {&*one, &*two}) {
      ASSERT_TRUE((*links)->reconfigure(both, Sealer(keys)));
      std::this_thread::sleep_for(10ms);
      EXPECT_TRUE(arrives());
    }
  EXPECT_EQ((*two)->refused().foreign, 0u);
  ASSERT_TRUE((*one)->reconfigure({}, Sealer({key_of(2)})));
  (*one)->transmit(NodeId{2}, 0, packet, never);
  std::this_thread::sleep_for(50ms);
  EXPECT_TRUE((*two)->take().empty()) << "the node is no longer a peer";
  EXPECT_EQ((*one)->reconfigure({{NodeId{2}, {"nowhere"}}}, Sealer({key_of(2)})).error().code, Errc::invalid);
}

TEST_F(LinksTest, a_packet_goes_by_ipv6) {
  const std::map<NodeId, std::vector<std::string>> self{{NodeId{1}, {"::1"}}};
  const auto links = Links::open(NodeId{2}, {{"::1", port(), ""}}, self, Sealer({key_of(1)}), BeatTimes{}, log, [] {});
  if (!links && links.error().code == Errc::refused) GTEST_SKIP() << links.error().what;
  ASSERT_TRUE(links) << links.error().what;
  wire::Packet packet = packet_to_two();
  packet.seq = 1;
  (*links)->transmit(NodeId{1}, 0, packet, never);
  EXPECT_EQ(taken(**links).size(), 1u);
}

TEST_F(LinksTest, a_link_local_address_needs_its_interface) {
  for (const char* const address : {"fe80::1", "fe80::1%nosuchif0"}) {
    const auto links = open(address);
    ASSERT_FALSE(links) << address;
    EXPECT_EQ(links.error().code, Errc::not_found);
    EXPECT_NE(links.error().what.find("fe80::1%eth0"), std::string::npos) << links.error().what;
  }
}

TEST_F(LinksTest, a_packet_that_is_played_back_never_arrives_again) {
  const auto two = open("127.0.0.2");
  ASSERT_TRUE(two);
  wire::Packet packet = packet_to_two();
  packet.boot = 5;
  packet.seq = 9;
  const std::string sealed = Sealer({key_of(1)}).seal(wire::encode_packet(packet));
  for (int i = 0; i < 100; ++i) send_raw(sealed);
  ASSERT_TRUE(test::run_until(context, [&] { return (*two)->refused().replayed == 99; }));
  EXPECT_EQ((*two)->take().size(), 1u);
}

TEST_F(LinksTest, the_kernel_drops_packets_from_unknown_addresses) {
  const auto two = open("127.0.0.2");
  ASSERT_TRUE(two);
  for (int i = 0; i < 50; ++i) send_raw("garbage", "127.0.0.99");
  send_raw("garbage");
  ASSERT_TRUE(test::run_until(context, [&] { return (*two)->refused().truncated == 1; }));
  EXPECT_EQ((*two)->refused().by_kernel, 50u);
}

TEST_F(LinksTest, the_kernel_filter_passes_a_known_ipv6_address) {
  const std::map<NodeId, std::vector<std::string>> peers{{NodeId{1}, {"::1"}}, {NodeId{2}, {"::2"}}};
  const auto open_v6 = [&] {
    return Links::open(NodeId{2}, {{"::1", port(), ""}}, peers, Sealer({key_of(1)}), BeatTimes{}, log, [] {});
  };
  const auto known = open_v6();
  if (!known) GTEST_SKIP() << "no IPv6 here: " << known.error().what;
  udp::socket socket(context, udp::v6());
  const udp::endpoint to(boost::asio::ip::make_address("::1"), port());
  socket.send_to(boost::asio::buffer("garbage", 7), to);
  EXPECT_TRUE(test::run_until(context, [&] { return (*known)->refused().truncated == 1; }));
  EXPECT_EQ((*known)->refused().by_kernel, 0u);
}

TEST_F(LinksTest, a_port_in_use_is_reported_with_an_ss_hint) {
  const auto first = open("127.0.0.1");
  ASSERT_TRUE(first);
  const auto second = open("127.0.0.1");
  ASSERT_FALSE(second);
  EXPECT_EQ(second.error().code, Errc::exists);
  EXPECT_NE(second.error().what.find("ss -ulpn"), std::string::npos) << second.error().what;
}

TEST_F(LinksTest, follow_a_new_interface_even_without_rights) {
  if (::geteuid() != 0) GTEST_SKIP() << "needs root, to create a network namespace and its interfaces";
  std::thread([this] {
    ASSERT_EQ(::unshare(CLONE_NEWNET), 0);
    const char* const create = "ip link add ring type veth && ip link set ring up && ip addr add 10.9.0.1/24 dev ring";
    ASSERT_EQ(std::system("ip link set lo up") + std::system(create), 0);
    const auto links = Links::open(NodeId{2}, {{"10.9.0.1", port(), "ring"}}, {{NodeId{1}, {"10.9.0.1"}}},
                                   Sealer({key_of(1)}), BeatTimes{}, log, [] {});
    ASSERT_TRUE(links) << links.error().what;
    ASSERT_EQ(std::system("ip link delete ring"), 0);
    ASSERT_EQ(std::system(create), 0);
    ASSERT_EQ(::syscall(SYS_setresuid, -1, 65534, -1), 0);  // of this thread alone
    (*links)->use((*links)->attach());
    wire::Packet packet = packet_to_two();
    packet.seq = 1;
    (*links)->transmit(NodeId{1}, 0, packet, never);
    EXPECT_EQ(taken(**links).size(), 1U);
  }).join();
}

TEST_F(LinksTest, an_unknown_interface_and_a_foreign_address_are_told_apart) {
  const auto unknown = open("127.0.0.1", "nosuchif0");
  ASSERT_FALSE(unknown);
  EXPECT_EQ(unknown.error().code, Errc::not_found);
  EXPECT_NE(unknown.error().what.find("'nosuchif0'"), std::string::npos);
  const auto foreign = open("192.0.2.77");
  ASSERT_FALSE(foreign);
  EXPECT_EQ(foreign.error().code, Errc::refused);
}

}  // namespace
}  // namespace systole::io
