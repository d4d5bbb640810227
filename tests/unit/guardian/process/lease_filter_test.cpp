// SPDX-License-Identifier: GPL-2.0-or-later
// Tests, with the real kernel in a separate network namespace, that an address stops answering when its lease expires.
#include "guardian/process/lease_filter.hpp"

#include <arpa/inet.h>
#include <gtest/gtest.h>
#include <sched.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <atomic>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <functional>
#include <string>
#include <thread>

#include "common/os/clock.hpp"
#include "guardian/process/lease_file.hpp"

namespace systole::guardian {
namespace {

constexpr Duration timeout = 20s;

/// Returns true if a datagram from the loopback interface arrives at this address.
bool answers(const Ip& ip) {
  const int family = ip.is_v6() ? AF_INET6 : AF_INET;
  const Fd server(::socket(family, SOCK_DGRAM | SOCK_CLOEXEC, 0)),
      client(::socket(family, SOCK_DGRAM | SOCK_CLOEXEC, 0));
  sockaddr_storage at{};
  socklen_t size = sizeof at;
  at.ss_family = static_cast<sa_family_t>(family);
  if (::bind(server.get(), reinterpret_cast<sockaddr*>(&at), size) != 0) return false;
  ::getsockname(server.get(), reinterpret_cast<sockaddr*>(&at), &size);
  void* const address = ip.is_v6() ? static_cast<void*>(&reinterpret_cast<sockaddr_in6&>(at).sin6_addr)
                                   : &reinterpret_cast<sockaddr_in&>(at).sin_addr;
  std::memcpy(address, ip.bytes.data(), ip.size());
  ::sendto(client.get(), "?", 1, 0, reinterpret_cast<const sockaddr*>(&at), size);
  char got = 0;
  return ::recv(server.get(), &got, 1, MSG_DONTWAIT) == 1;  // over lo, it arrives before sendto returns
}

template <class Condition>
bool becomes_true(const Condition& condition) {
  for (const Time end = boot_time() + timeout; boot_time() < end; ::usleep(5'000))
    if (condition()) return true;
  return false;
}

std::string output_of(const char* command) {
  std::string all;
  FILE* const pipe = ::popen(command, "r");
  for (int c = std::fgetc(pipe); c != EOF; c = std::fgetc(pipe)) all += static_cast<char>(c);
  ::pclose(pipe);
  return all;
}

struct LeaseFilterTest : testing::Test {
  void SetUp() override {
    if (::geteuid() != 0) GTEST_SKIP() << "only root may make a network";
  }
  /// Runs the story in a thread that has its own network namespace.
  template <class Incident>
  static void in_own_network(const Incident& story) {
    std::thread([&story] {
      ASSERT_EQ(::unshare(CLONE_NEWNET), 0);
      ASSERT_EQ(std::system("ip link set lo up && ip address add 10.99.0.5/32 dev lo && "
                            "ip address add 10.99.0.6/32 dev lo && ip address add fd99::5/128 dev lo nodad"),
                0);
      story();
    }).join();
  }

  const Ip vip = *parse_ip("10.99.0.5"), other = *parse_ip("10.99.0.6"), vip6 = *parse_ip("fd99::5");
  std::atomic<std::int64_t> until{0};  // in the format of the lease page
  std::atomic<bool> renewed{true};
  std::function<std::optional<Time>()> lease = [this]() -> std::optional<Time> {
    if (renewed) until = (boot_time() + 400ms).time_since_epoch().count();
    return until == 0 ? std::nullopt : std::optional(Time{Duration{until}});
  };
};

TEST_F(LeaseFilterTest, an_active_address_answers_only_while_the_lease_is_valid) {
  in_own_network([this] {
    const auto set_lease = [this](Duration span) { until = (boot_time() + span).time_since_epoch().count(); };
    ASSERT_TRUE(becomes_true([this] { return answers(vip6); })) << "the kernel adds its route a moment later";
    renewed = false;
    set_lease(1s);
    LeaseFilter filter(lease);
    filter.guard({vip, vip6});
    EXPECT_TRUE(becomes_true([this] { return !answers(vip) || !answers(vip6); })) << filter.take_complaint();
    EXPECT_GE(boot_time().time_since_epoch().count(), until - 20'000'000) << "not before the end";
    EXPECT_TRUE(becomes_true([this] { return !answers(vip) && !answers(vip6); }));
    EXPECT_TRUE(answers(other)) << "this address belongs to no active resource";
    set_lease(1h);
    EXPECT_TRUE(becomes_true([this] { return answers(vip) && answers(vip6); }));
    EXPECT_NE(output_of("nft list ruleset"), "");
    filter.guard({});
    EXPECT_TRUE(becomes_true([] { return output_of("nft list ruleset").empty(); }));
    EXPECT_EQ(filter.take_complaint(), "");
  });
}

TEST_F(LeaseFilterTest, a_renewal_during_an_update_is_not_missed) {
  in_own_network([this] {
    for (int expired_reads = 1; expired_reads <= 8; ++expired_reads) {
      std::atomic<int> reads{0};
      LeaseFilter filter([&] { return std::optional(boot_time() + (++reads > expired_reads ? 1h : 0h)); });
      filter.guard({vip});
      ASSERT_TRUE(becomes_true([&] { return reads > expired_reads && answers(vip); })) << expired_reads;
    }
  });
}

TEST_F(LeaseFilterTest, a_firewall_that_is_loaded_again_does_not_end_it) {
  in_own_network([this] {
    LeaseFilter filter(lease);
    filter.guard({vip});
    const auto is_there = [] {
      const std::string rules = output_of("nft list ruleset");
      return rules.find("ip daddr @held ip daddr != @leased") != std::string::npos &&
             rules.find("ip saddr @held ip saddr != @leased") != std::string::npos &&
             rules.find("arp saddr ip @held arp saddr ip != @leased") != std::string::npos;
    };
    ASSERT_TRUE(becomes_true(is_there)) << output_of("nft list ruleset");
    ASSERT_EQ(std::system("nft flush ruleset"), 0);
    EXPECT_TRUE(becomes_true([&] { return is_there() && answers(vip); }));
  });
}

TEST_F(LeaseFilterTest, a_failed_renewal_is_repeated_soon) {
  in_own_network([this] {
    std::atomic<bool> fails{false};
    LeaseFilter filter([&] {
      ::syscall(SYS_setresuid, -1, fails ? 65534 : 0, -1);  // of the filter's thread alone
      return lease();
    });
    filter.guard({vip});
    ASSERT_TRUE(becomes_true([] { return output_of("nft list ruleset").contains("ip daddr @held"); }));
    fails = true;
    ASSERT_TRUE(becomes_true([this] { return !answers(vip); }));
    fails = false;
    EXPECT_TRUE(becomes_true([this] { return answers(vip); }));
  });
}

TEST_F(LeaseFilterTest, what_a_killed_guardian_left_is_replaced_or_removed) {
  in_own_network([this] {
    ASSERT_EQ(std::system("nft add table ip systole_lease"), 0);
    LeaseFilter filter(lease);
    filter.guard({}, true);
    EXPECT_TRUE(becomes_true([] { return output_of("nft list ruleset").empty(); }));
    filter.guard({vip});
    EXPECT_TRUE(becomes_true([] { return !output_of("nft list ruleset").empty(); }));
  });
}

TEST_F(LeaseFilterTest, without_a_lease_nothing_is_dropped) {
  in_own_network([this] {
    renewed = false;
    {
      LeaseFilter filter(lease);
      filter.guard({vip});
      ::usleep(50'000);
      EXPECT_TRUE(answers(vip));
      renewed = true;
      EXPECT_TRUE(becomes_true([] { return !output_of("nft list ruleset").empty(); }));
    }
    EXPECT_EQ(output_of("nft list ruleset"), "") << "an orderly end leaves nothing";
  });
}

}  // namespace
}  // namespace systole::guardian
