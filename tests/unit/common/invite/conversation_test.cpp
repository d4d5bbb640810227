// SPDX-License-Identifier: GPL-2.0-or-later
// Tests both sides of an invitation without a network: the tests pass the bytes on, cut, duplicate, swap or damage
// them.
#include <gtest/gtest.h>

#include "common/invite/guest.hpp"
#include "common/invite/host.hpp"
#include "tests/golden/facts.hpp"

namespace systole::invite {
namespace {

using tests::has_facts;

Token token_of(unsigned char byte) {
  Token token{};
  token.fill(byte);
  return token;
}

Random random_of(unsigned char byte) {
  Random random{};
  random.fill(byte);
  return random;
}

const Request request{"0.1.0", "n2", {"192.0.2.2"}};
const Offer offer{"n1", "totem {\n}\n", "aa\n", "<cib/>"};

struct Pair {
  Host host{token_of(1), random_of(10)};
  Guest guest{token_of(1), random_of(20), request};

  /// Runs the exchange until the host has received the request, and returns the host's reaction.
  Host::Heard ask() {
    const auto greeted = host.hear(guest.hello());
    return host.hear(guest.hear(greeted.reply).reply);
  }
};

TEST(Invitation, completes_when_both_sides_have_the_token) {
  Pair pair;
  const auto asked = pair.ask();
  ASSERT_TRUE(asked.event);
  EXPECT_EQ(asked.event->what, Host::What::asked);
  EXPECT_EQ(asked.event->request, request);
  const auto offered = pair.guest.hear(pair.host.offer(offer));
  ASSERT_TRUE(offered.event);
  EXPECT_EQ(offered.event->what, Guest::What::offered);
  EXPECT_EQ(offered.event->offer, offer);
  EXPECT_EQ(pair.host.hear(pair.guest.prepared()).event->what, Host::What::prepared);
  EXPECT_EQ(pair.guest.hear(pair.host.commit()).event->what, Guest::What::committed);
  EXPECT_EQ(pair.host.hear(pair.guest.arrived()).event->what, Host::What::arrived);
}

TEST(Invitation, bytes_may_come_one_by_one) {
  Pair pair;
  std::string to_guest, to_host;
  for (const char c : pair.guest.hello()) to_guest += pair.host.hear(std::string(1, c)).reply;
  for (const char c : to_guest) to_host += pair.guest.hear(std::string(1, c)).reply;
  std::optional<Host::Event> event;
  for (const char c : to_host) {
    EXPECT_FALSE(event);
    event = pair.host.hear(std::string(1, c)).event;
  }
  ASSERT_TRUE(event);
  EXPECT_EQ(event->request, request);
}

TEST(Invitation, a_wrong_token_fails_on_both_sides) {
  Pair pair;
  Guest stranger(token_of(2), random_of(20), request);
  const auto greeted = pair.host.hear(stranger.hello());
  const auto tried = pair.host.hear(stranger.hear(greeted.reply).reply);
  ASSERT_TRUE(tried.event);
  EXPECT_EQ(tried.event->what, Host::What::failed);
  EXPECT_TRUE(has_facts(tried.event->why, {"token"}));
  const auto told = stranger.hear(tried.reply);
  ASSERT_TRUE(told.event);
  EXPECT_EQ(told.event->what, Guest::What::failed);
  EXPECT_NE(told.event->why.find("'systole invite'"), std::string::npos);
}

TEST(Invitation, a_false_host_cannot_hand_out_files) {
  Guest guest(token_of(1), random_of(20), request);
  Host impostor(token_of(2), random_of(30));
  (void)guest.hear(impostor.hear(guest.hello()).reply);
  Channel forger(Side::host, token_of(2), random_of(30));
  (void)forger.hear(guest.hello());
  const auto heard = guest.hear(forger.seal(offer));
  ASSERT_TRUE(heard.event);
  EXPECT_EQ(heard.event->what, Guest::What::failed);
}

TEST(Invitation, a_replayed_request_is_refused) {
  Pair once;
  const std::string hello = once.guest.hello();
  const std::string asked = once.guest.hear(once.host.hear(hello).reply).reply;
  Host again(token_of(1), random_of(11));
  (void)again.hear(hello);
  EXPECT_TRUE(has_facts(again.hear(asked).event->why, {"token"}));
}

TEST(Invitation, the_token_does_not_open_a_recording) {
  Pair pair;
  const std::string guest_hello = pair.guest.hello(), host_hello = pair.host.hear(guest_hello).reply;
  (void)pair.host.hear(pair.guest.hear(host_hello).reply);
  const std::string sealed = pair.host.offer(offer);
  Random recorded{};
  std::copy(guest_hello.end() - random_bytes, guest_hello.end(), recorded.begin());
  for (const Random& guess : {recorded, random_of(30)}) {
    Channel thief(Side::guest, token_of(1), guess);
    (void)thief.hear(host_hello);
    EXPECT_FALSE(thief.hear(sealed).message);
  }
}

TEST(Invitation, a_key_that_makes_every_secret_the_same_is_refused) {
  Pair pair;
  const auto heard = pair.host.hear(pair.guest.hello().substr(0, hello_bytes - public_key_bytes) +
                                    std::string(public_key_bytes, '\0'));
  ASSERT_TRUE(heard.event);
  EXPECT_EQ(heard.event->what, Host::What::failed);
}

TEST(Invitation, nothing_of_a_secret_is_readable_on_the_way) {
  Pair pair;
  (void)pair.ask();
  EXPECT_EQ(pair.host.offer(offer).find("totem"), std::string::npos);
}

TEST(Invitation, a_tampered_offer_is_never_accepted) {
  const std::size_t size = [] {
    Pair pair;
    (void)pair.ask();
    return pair.host.offer(offer).size();
  }();
  for (std::size_t at = 0; at < size; ++at) {
    Pair pair;
    (void)pair.ask();
    std::string bytes = pair.host.offer(offer);
    bytes[at] = static_cast<char>(bytes[at] ^ 4);
    const auto heard = pair.guest.hear(bytes);
    EXPECT_TRUE(!heard.event || heard.event->what == Guest::What::failed) << at;
  }
}

TEST(Invitation, a_version_mismatch_names_both_versions) {
  Pair pair;
  std::string hello = pair.guest.hello();
  hello[7] = 9;
  const auto heard = pair.host.hear(hello);
  ASSERT_TRUE(heard.event);
  EXPECT_TRUE(has_facts(heard.event->why, {"version 9", "version 2"}));
  EXPECT_EQ(heard.reply.size(), hello_bytes) << "so that the other side can say the same";
  hello = heard.reply;
  hello[7] = 9;
  EXPECT_NE(pair.guest.hear(hello).event->why.find("version 9"), std::string::npos);
}

TEST(Invitation, traffic_of_another_protocol_fails_without_a_reply) {
  for (const std::string noise : {"GET / HTTP/1.1\r\n\r\n", "SYSJOIM", "\x16\x03\x01"}) {
    Pair pair;
    const auto heard = pair.host.hear(noise);
    ASSERT_TRUE(heard.event) << noise;
    EXPECT_EQ(heard.event->what, Host::What::failed);
    EXPECT_EQ(heard.reply, "");
  }
}

TEST(Invitation, an_unexpected_message_ends_the_conversation) {
  Pair pair;
  (void)pair.ask();
  Channel guest(Side::guest, token_of(1), random_of(20));
  (void)guest.hear(Channel(Side::host, token_of(1), random_of(10)).hello());
  (void)guest.seal(request);
  (void)pair.host.offer(offer);
  EXPECT_TRUE(has_facts(pair.host.hear(guest.seal(Arrived{})).event->why, {"unexpected"}));
  EXPECT_FALSE(pair.host.hear(guest.seal(Prepared{})).event) << "nothing is heard after that";
}

TEST(Invitation, a_message_too_large_is_refused_by_its_length_alone) {
  Pair pair;
  (void)pair.host.hear(pair.guest.hello());
  EXPECT_EQ(pair.host.hear(std::string("\xff\xff\xff\x7f", 4)).event->what, Host::What::failed);
}

TEST(Invitation, either_side_may_refuse_and_the_other_learns_why) {
  Pair pair;
  (void)pair.ask();
  EXPECT_EQ(pair.guest.hear(pair.host.refuse("name taken")).event->why, "name taken");
  Pair other;
  (void)other.ask();
  (void)other.guest.hear(other.host.offer(offer));
  EXPECT_EQ(other.host.hear(other.guest.refuse("/etc/systole/cluster.conf exists")).event->why,
            "/etc/systole/cluster.conf exists");
}

}  // namespace
}  // namespace systole::invite
