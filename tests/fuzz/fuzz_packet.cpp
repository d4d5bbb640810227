// SPDX-License-Identifier: GPL-2.0-or-later
// Fuzzes the contents of decrypted datagrams and the messages between cores. A node of another release, or an attacker
// who has the key, may send anything. Encoding an accepted packet again gives the same bytes; encoding an accepted
// message again keeps its meaning. fuzz_ipc covers the decryption itself.
#include <cstdlib>

#include "common/base/limits.hpp"
#include "common/wire/codec.hpp"
#include "common/wire/packet.hpp"
#include "crmd/controller/messages.hpp"
#include "crmd/io/beats.hpp"
#include "crmd/io/seal.hpp"
#include "tests/fakes/heartbeat.hpp"
#include "tests/fuzz/target.hpp"

namespace {

using namespace systole;
using fakes::heartbeat;

std::vector<std::string> packets() {
  wire::Packet hello = heartbeat(), voter = heartbeat(), carrier = heartbeat();
  hello.to_session = 0;
  voter.ballot = wire::Ballot{wire::Ballot::Kind::vote_reply, 9, NodeId{2}, {{8, NodeId{1}}, 40}, true};
  carrier.fragments = {{8, false, "abc"}, {9, true, std::string(300, 'x')}};
  return {wire::encode_packet(heartbeat()), wire::encode_packet(hello), wire::encode_packet(voter),
          wire::encode_packet(carrier)};
}

std::vector<std::string> messages() {
  using namespace controller;
  const Term term{9, NodeId{2}};
  Updates updates{term, {NodeChanged{NodeName{"n1"}, "1", true, true, "member", "member"}, NodeGone{NodeName{"n2"}}}};
  updates.list.emplace_back(Progress{true, {"db start"}, {"one node is missing"}});
  JoinRequest join;
  join.term = term;
  join.in_flight = {{1, ResourceId{"db"}, "start"}, {2, ResourceId{"vip"}, "probe"}};
  join.history[ResourceId{"vip"}] = {};
  Forward forward{7, wire::ipc::Request{wire::ipc::QueryCluster{}}, "root"};
  std::vector<std::string> found;
  for (const Message& message : {Message{JoinOffer{term, 3}}, Message{join}, Message{Welcome{}}, Message{updates},
                                 Message{forward}, Message{ForwardReply{}}, Message{RunOperation{}},
                                 Message{ResultOf{}}, Message{Expelled{term, "silent"}}, Message{Leaving{}}})
    found.push_back(wire::encode(message));
  return found;
}

/// Processes a decrypted packet like the shell.
void hand_on(const wire::Packet& packet) {
  io::Replays replays;
  io::Beats beats({});
  const Time now = Time{5s};
  wire::Packet own = heartbeat();
  beats.stamp(now, packet.from, own, now + 1s);
  (void)replays.admits(now, 0, packet, beats.of_session(packet));
  beats.heard(now, packet);
  (void)beats.is_news(now, packet);
  (void)beats.overdue(now + 1s);
}

}  // namespace

void fuzz_one(Dice& dice) {
  static const std::vector<std::string> words = {
      std::string(8, '\xff'), std::string(4, '\0'), "\x01", "\x03", "\x7f", std::string(7, '\0') + "\x80"};
  static const fuzz::Format packet_format(packets(), words), message_format(messages(), words);
  const std::string bytes = packet_format.input(dice);
  if (const auto packet = wire::decode_packet(bytes)) {
    if (wire::encode_packet(*packet) != bytes || bytes.size() > wire::plain_packet_bytes_max) std::abort();
    if (wire::fragment_room(*packet) + bytes.size() != wire::plain_packet_bytes_max) std::abort();
    hand_on(*packet);
  }
  if (const auto message = wire::decode<controller::Message>(message_format.input(dice))) {
    const std::string once = wire::encode(*message);  // sets and maps may have been unsorted
    const auto again = wire::decode<controller::Message>(once);
    if (!again || wire::encode(*again) != once) std::abort();
  }
}
