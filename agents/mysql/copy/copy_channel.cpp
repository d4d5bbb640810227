// SPDX-License-Identifier: GPL-2.0-or-later
#include "agents/mysql/copy/copy_channel.hpp"

#include <fmt/format.h>
#include <netdb.h>
#include <openssl/evp.h>

#include <algorithm>
#include <charconv>

namespace systole::mysql {
namespace {

constexpr std::size_t half_bytes = 32;

Result<net::Address> resolve(const std::string& host, unsigned port) {
  addrinfo* found = nullptr;
  if (const int failed = ::getaddrinfo(host.c_str(), std::to_string(port).c_str(), nullptr, &found); failed != 0)
    return Error{Errc::not_found, fmt::format("the address '{}': {}", host, ::gai_strerror(failed))};
  const std::unique_ptr<addrinfo, systole::Release<::freeaddrinfo>> owner(found);
  return net::address_in(found->ai_addr).value_or(net::Address{});
}

/// Returns whether the text has the format of EphemeralKey::shown().
bool is_key_half(std::string_view text) {
  return text.size() == 2 * half_bytes &&
         std::ranges::all_of(text, [](char c) { return (c >= '0' && c <= '9') || (c >= 'a' && c <= 'f'); });
}

}  // namespace

net::PresharedKey copy_key(std::string_view secret, std::string_view context) {
  return net::PresharedKey::derive("systole-copy", secret, fmt::format("systole copy of a database {}", context));
}

void EphemeralKey::Free::operator()(evp_pkey_st* key) const noexcept {
  EVP_PKEY_free(key);
}

Result<EphemeralKey> EphemeralKey::generate() {
  const std::unique_ptr<EVP_PKEY_CTX, decltype(&EVP_PKEY_CTX_free)> maker(EVP_PKEY_CTX_new_id(EVP_PKEY_X25519, nullptr),
                                                                          &EVP_PKEY_CTX_free);
  EVP_PKEY* made = nullptr;
  if (!maker || EVP_PKEY_keygen_init(maker.get()) != 1 || EVP_PKEY_keygen(maker.get(), &made) != 1)
    return Error{Errc::io, "OpenSSL cannot agree on a key"};
  EphemeralKey half;
  half.key_.reset(made);
  std::array<unsigned char, half_bytes> bytes{};
  std::size_t size = bytes.size();
  if (EVP_PKEY_get_raw_public_key(made, bytes.data(), &size) != 1)
    return Error{Errc::io, "OpenSSL cannot agree on a key"};
  for (const unsigned char each : bytes) half.shown_ += fmt::format("{:02x}", each);
  return half;
}

Result<net::PresharedKey> EphemeralKey::derive(std::string_view other, std::string_view secret) const {
  if (!is_key_half(other)) return Error{Errc::invalid, fmt::format("'{}' is not a valid half of a key", other)};
  std::array<unsigned char, half_bytes> bytes{};
  for (std::size_t i = 0; i < bytes.size(); ++i)
    std::from_chars(other.data() + 2 * i, other.data() + 2 * i + 2, bytes[i], 16);
  const std::unique_ptr<EVP_PKEY, Free> peer(
      EVP_PKEY_new_raw_public_key(EVP_PKEY_X25519, nullptr, bytes.data(), bytes.size()));
  const std::unique_ptr<EVP_PKEY_CTX, decltype(&EVP_PKEY_CTX_free)> agreement(EVP_PKEY_CTX_new(key_.get(), nullptr),
                                                                              &EVP_PKEY_CTX_free);
  std::string shared(half_bytes, '\0');
  std::size_t size = shared.size();
  if (!peer || !agreement || EVP_PKEY_derive_init(agreement.get()) != 1 ||
      EVP_PKEY_derive_set_peer(agreement.get(), peer.get()) != 1 ||
      EVP_PKEY_derive(agreement.get(), reinterpret_cast<unsigned char*>(shared.data()), &size) != 1)
    return Error{Errc::io, "OpenSSL cannot agree on a key"};
  const std::string theirs(other);
  return copy_key(shared + std::string(secret), shown_ < theirs ? shown_ + theirs : theirs + shown_);
}

Result<CopyListener> listen_for_copy(const std::string& address, unsigned port) {
  const auto at = resolve(address, port);
  auto socket = at ? net::listen_on(*at) : at.error();
  if (!socket) return socket.error();
  const unsigned bound = net::own_address(socket->get()).port;
  return CopyListener{std::move(*socket), bound};
}

Result<net::TlsChannel> connect_for_copy(const std::string& host, unsigned port, const net::PresharedKey& key,
                                         Deadline deadline) {
  const auto to = resolve(host, port);
  return to ? net::TlsChannel::connect(*to, key, deadline) : to.error();
}

}  // namespace systole::mysql
