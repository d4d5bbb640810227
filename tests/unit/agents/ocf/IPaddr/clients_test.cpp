// SPDX-License-Identifier: GPL-2.0-or-later
// Tests the list of an address's clients: its text, when it is copied to the other nodes, and the packet that makes a
// client respond.
#include "agents/ocf/IPaddr/clients.hpp"

#include <gtest/gtest.h>

#include <algorithm>
#include <span>

#include "common/base/bytes.hpp"
#include "common/base/dice.hpp"

namespace systole::agents::ipaddr {
namespace {

using namespace std::chrono_literals;

const Ip address4 = *parse_ip("10.0.0.9");
const Ip address6 = *parse_ip("fd00::9");

Client client(std::uint16_t service, const char* ip, std::uint16_t port) {
  return {.service = service, .ip = *parse_ip(ip), .port = port};
}

const std::vector<Client> three{client(22, "10.0.0.7", 5), client(3306, "10.0.0.7", 40112),
                                client(3306, "10.0.0.8", 35500)};

TEST(ClientList, names_each_service_once_and_its_clients_in_order) {
  auto shuffled = three;
  std::ranges::reverse(shuffled);
  EXPECT_EQ(to_text(shuffled, 1000).text, "22=10.0.0.7:5 3306=10.0.0.7:40112,10.0.0.8:35500");
  EXPECT_EQ(to_text({client(3306, "fd00::1", 7)}, 1000).text, "3306=[fd00::1]:7");
  EXPECT_EQ(to_text({}, 1000).text, "");
}

TEST(ClientList, comes_back_from_its_text) {
  EXPECT_EQ(parse_clients(to_text(three, 1000).text, IpFamily::v4), three);
  const std::vector<Client> six{client(1, "fd00::1", 2), client(3306, "fd00::1", 7), client(3306, "fd00::2", 65535)};
  EXPECT_EQ(parse_clients(to_text(six, 1000).text, IpFamily::v6), six);
}

TEST(ClientList, omits_and_counts_clients_that_do_not_fit) {
  for (std::size_t room = 0; room < 60; ++room) {
    const ClientList list = to_text(three, room);
    EXPECT_LE(list.text.size(), room);
    EXPECT_EQ(parse_clients(list.text, IpFamily::v4).size() + list.left_out, three.size()) << list.text;
  }
}

TEST(ClientList, skips_invalid_entries_and_the_other_address_family) {
  for (const char* const text :
       {"", " ", "=", "3306", "3306=", "3306=10.0.0.7", "0=10.0.0.7:5", "70000=10.0.0.7:5", "x=10.0.0.7:5",
        "3306=10.0.0.7:0", "3306=10.0.0.7:65536", "3306=[]:5", "3306=[fd00::1]:7", "3306=10.0.0:5", "3306=224.0.0.1:5",
        "3306=0.0.0.0:5", "3306=:5", "3306==10.0.0.7:5"})
    EXPECT_TRUE(parse_clients(text, IpFamily::v4).empty()) << text;
  EXPECT_EQ(parse_clients("rubbish 3306=x,10.0.0.7:5, 22=", IpFamily::v4).size(), 1U);
}

TEST(ClientList, any_bytes_are_read_without_harm) {
  Dice dice(20261124);
  for (int turn = 0; turn < 20'000; ++turn) {
    std::string text = to_text(three, 1000).text;
    for (int i = 0; i < 3; ++i) text[dice.below(text.size())] = static_cast<char>(dice.below(256));
    for (const Client& one : parse_clients(text, IpFamily::v4)) EXPECT_FALSE(one.ip.is_v6());
  }
}

std::uint16_t u16_at(const Packet& packet, std::size_t at) {
  return static_cast<std::uint16_t>(packet[at] << 8 | packet[at + 1]);
}

/// Computes the checksum as a receiver does. It is 0 for a valid packet.
std::uint16_t tcp_sum(const Packet& packet, std::size_t addresses) {
  return internet_checksum(std::as_bytes(std::span(packet)).subspan(addresses), 6 + 20);
}

TEST(Tickle, is_a_bare_ACK_from_the_address_to_the_client) {
  const Packet packet = tickle(address4, three[1]);
  ASSERT_EQ(packet.size(), 40U);
  EXPECT_EQ(packet[0], 0x45);
  EXPECT_EQ(packet[9], 6);
  EXPECT_TRUE(std::equal(packet.begin() + 12, packet.begin() + 16, address4.bytes.begin()));
  EXPECT_TRUE(std::equal(packet.begin() + 16, packet.begin() + 20, three[1].ip.bytes.begin()));
  EXPECT_EQ(u16_at(packet, 20), 3306);
  EXPECT_EQ(u16_at(packet, 22), 40112);
  EXPECT_EQ(packet[33], 0x10);
  EXPECT_EQ(tcp_sum(packet, 12), 0);
}

TEST(Tickle, over_IPv6_has_a_valid_header_and_checksum) {
  const Packet packet = tickle(address6, client(3306, "fd00::1", 7));
  ASSERT_EQ(packet.size(), 60U);
  EXPECT_EQ(packet[0], 0x60);
  EXPECT_EQ(u16_at(packet, 4), 20);
  EXPECT_EQ(packet[6], 6);
  EXPECT_TRUE(std::equal(packet.begin() + 8, packet.begin() + 24, address6.bytes.begin()));
  EXPECT_EQ(u16_at(packet, 42), 7);
  EXPECT_EQ(tcp_sum(packet, 8), 0);
}

TEST(Tickle, of_each_kind_has_its_flags_and_a_valid_checksum) {
  for (const auto& [kind, flags] : {std::pair(TickleKind::syn_ack, 0x12), {TickleKind::fin_ack, 0x11}}) {
    const Packet packet = tickle(address4, three[1], kind);
    EXPECT_EQ(packet[33], flags);
    EXPECT_EQ(tcp_sum(packet, 12), 0);
  }
}

std::string text_of(const ClientHosts& hosts) {
  return to_text(hosts.all(), 1000).text;
}

TEST(ClientHosts, do_not_change_with_new_connections) {
  ClientHosts hosts;
  hosts.note(Time{}, {client(3306, "10.0.0.7", 40112), client(3306, "10.0.0.8", 2000)}, {});
  hosts.note(Time{} + 1s, {client(3306, "10.0.0.7", 50000), client(3306, "10.0.0.8", 50000)}, {});
  EXPECT_EQ(text_of(hosts), "3306=10.0.0.7:32768,10.0.0.8:1024");
}

TEST(ClientHosts, include_no_strangers) {
  ClientHosts hosts;
  hosts.note(Time{}, {client(3306, "198.51.100.7", 40000), client(3306, "192.0.2.7", 40000)},
             {{.address = {.ip = *parse_ip("192.0.2.1")}, .prefix = 24}});
  EXPECT_EQ(text_of(hosts), "3306=192.0.2.7:32768");
}

TEST(ClientHosts, are_limited_and_expire) {
  ClientHosts hosts;
  for (int i = 1; i < 100; ++i) hosts.note(Time{}, {client(3306, ("10.0.0." + std::to_string(i)).c_str(), 40000)}, {});
  EXPECT_EQ(hosts.all().size(), 32U);
  hosts.note(Time{} + 59min, {client(3306, "10.0.0.1", 40000)}, {});
  hosts.note(Time{} + 61min, {client(3306, "10.0.0.99", 40000)}, {});
  EXPECT_EQ(text_of(hosts), "3306=10.0.0.1:32768,10.0.0.99:32768");
}

TEST(CopyPlan, copies_changes_immediately_and_unchanged_lists_periodically) {
  const Time begin = Time{} + 100s;
  CopyPlan plan;
  EXPECT_TRUE(plan.due(begin, ""));  // a previous owner may have left its list
  plan.copied(begin, "");
  EXPECT_FALSE(plan.due(begin + 1s, ""));
  EXPECT_FALSE(plan.due(begin + 100s, ""));  // an empty list is not copied again
  EXPECT_TRUE(plan.due(begin + 1s, "22=10.0.0.7:5"));
  plan.copied(begin + 1s, "22=10.0.0.7:5");
  EXPECT_FALSE(plan.due(begin + 10s, "22=10.0.0.7:5"));
  EXPECT_TRUE(plan.due(begin + 11s, "22=10.0.0.7:5"));  // a node may have restarted, and lost its copy
}

TEST(CopyPlan, tries_again_what_failed) {
  const Time begin = Time{} + 100s;
  CopyPlan plan;
  plan.copied(begin, "22=10.0.0.7:5");
  plan.failed();
  EXPECT_TRUE(plan.due(begin + 1s, "22=10.0.0.7:5"));
}

}  // namespace
}  // namespace systole::agents::ipaddr
