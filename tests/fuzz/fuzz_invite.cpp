// SPDX-License-Identifier: GPL-2.0-or-later
// Fuzzes the messages of an invitation, and its token. OpenSSL parses all that comes before the proof of the token.
#include "common/base/result.hpp"
#include "common/invite/conversation.hpp"
#include "common/wire/codec.hpp"
#include "tests/fuzz/target.hpp"

namespace {

using namespace systole;
using namespace systole::invite;

}  // namespace

void fuzz_one(Dice& dice) {
  static const fuzz::Format messages({wire::encode(Message{Application{"0.1.0", "n2", {"192.0.2.2", "2001:db8::2"}}}),
                                      wire::encode(Message{Offer{"n1", "totem {\n}\n", "aa\n", "<cib/>"}})},
                                     {std::string(4, '\xff')});
  static const fuzz::Format tokens({to_text(Token{7})}, {"-", " ", "o", "U"});
  const std::string bytes = messages.input(dice);
  if (const auto message = wire::decode<Message>(bytes)) ensure(wire::encode(*message) == bytes);
  if (const auto token = parse_token(tokens.input(dice))) ensure(parse_token(to_text(*token)).value() == *token);
}
