// SPDX-License-Identifier: GPL-2.0-or-later
// A message is sent with its length in four bytes, little-endian.
#include "common/invite/conversation.hpp"

#include "common/wire/codec.hpp"

namespace systole::invite {
namespace {

constexpr std::uint32_t message_bytes_max = 4 << 20;

Error lost(const Error& error) {
  return {error.code == Errc::timeout ? Errc::timeout : Errc::not_connected, error.what};
}

}  // namespace

net::PresharedKey key_of(const Token& token) {
  return net::PresharedKey::derive("systole-join", std::string(token.begin(), token.end()), "systole invitation");
}

net::PresharedKey witness_key_of(const Token& token) {
  return net::PresharedKey::derive("systole-witness", std::string(token.begin(), token.end()), "systole invitation");
}

Result<void> Conversation::send(const Message& message) {
  const std::string body = wire::encode(message), frame = wire::encode(static_cast<std::uint32_t>(body.size())) + body;
  const auto sent = channel_.send(std::as_bytes(std::span(frame)), Deadline::in(timeout_));
  return sent ? sent : lost(sent.error());
}

Result<Message> Conversation::receive_any() {
  const Deadline deadline = Deadline::in(timeout_);
  const Error invalid{Errc::protocol,
                      "the other side sent an invalid message: install the same version of Systole on both"};
  std::string bytes(sizeof(std::uint32_t), '\0');
  const auto fill = [&] { return channel_.receive_all(std::as_writable_bytes(std::span(bytes)), deadline); };
  if (const auto got = fill(); !got) return lost(got.error());
  const auto size = wire::decode<std::uint32_t>(bytes);
  if (!size || *size > message_bytes_max) return invalid;
  bytes.resize(*size);
  if (const auto got = fill(); !got) return lost(got.error());
  auto message = wire::decode<Message>(bytes);
  if (!message) return invalid;
  return std::move(*message);
}

}  // namespace systole::invite
