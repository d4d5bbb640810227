// SPDX-License-Identifier: GPL-2.0-or-later
#include "common/net/address.hpp"

#include <gtest/gtest.h>

#include "common/net/tcp.hpp"

namespace systole::net {
namespace {

TEST(Address, is_of_either_family_or_none) {
  const auto four = parse_address("192.0.2.7");
  ASSERT_TRUE(four);
  EXPECT_EQ(four->ip.family, IpFamily::v4);
  EXPECT_EQ(four->ip.bytes[3], 7);
  const auto six = parse_address("2001:db8::7");
  ASSERT_TRUE(six);
  EXPECT_EQ(six->ip.family, IpFamily::v6);
  EXPECT_EQ(six->ip.bytes[15], 7);
  for (const char* const text :
       {"", "router", "192.0.2", "192.0.2.256", "192.0.2.7%eth0", "fe80::1%", "::g", "fe80::1%a-name-that-is-too-long"})
    EXPECT_FALSE(parse_address(text)) << text;
}

TEST(Address, of_a_link_keeps_its_zone) {
  const auto local = parse_address("fe80::1%lo");
  ASSERT_TRUE(local);
  EXPECT_EQ(local->zone, "lo");
  EXPECT_TRUE(SocketAddress::of(*local));
  const auto elsewhere = SocketAddress::of(*parse_address("fe80::1%nosuch"));
  EXPECT_NE(elsewhere.error().what.find("'nosuch'"), std::string::npos);
}

TEST(Endpoint, is_read_with_and_without_a_port) {
  for (const auto& [text, meant] : {std::pair("192.0.2.1:99", "192.0.2.1:99"),
                                    {"192.0.2.1", "192.0.2.1:5"},
                                    {"*", "*:5"},
                                    {"2001:db8::1", "[2001:db8::1]:5"},
                                    {"[2001:db8::1]:99", "[2001:db8::1]:99"},
                                    {"[fe80::1%lo]", "[fe80::1%lo]:5"}})
    EXPECT_EQ(to_text(parse_endpoint(text, 5).value()), meant);
  for (const char* const wrong :
       {"", "n1", "n1:5", "192.0.2.1:", "192.0.2.1:0", "192.0.2.1:65536", "[::1", "[::1]x", ":5"})
    EXPECT_FALSE(parse_endpoint(wrong, 5)) << wrong;
}

TEST(Tcp, a_port_in_use_differs_from_a_missing_address) {
  const Fd first = listen_on(*parse_address("127.0.0.1")).value();
  EXPECT_EQ(listen_on(own_address(first.get())).error().code, Errc::exists);
  EXPECT_EQ(listen_on(*parse_address("192.0.2.77")).error().code, Errc::io);
}

TEST(Tcp, connects_only_while_a_program_listens) {
  Fd listener = listen_on(*parse_address("::")).value();
  const Address address{*parse_ip("127.0.0.1"), {}, own_address(listener.get()).port};
  EXPECT_TRUE(connect_to(address, Deadline::in(60s)));
  listener.reset();
  EXPECT_EQ(connect_to(address, Deadline::in(60s)).error().code, Errc::not_connected);
}

}  // namespace
}  // namespace systole::net
