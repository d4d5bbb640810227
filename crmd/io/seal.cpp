// SPDX-License-Identifier: GPL-2.0-or-later
#include "crmd/io/seal.hpp"
#include <sodium.h>
#include <algorithm>
#include <utility>
#include "common/base/limits.hpp"
#include "common/base/result.hpp"

namespace systole::io {
namespace {

constexpr unsigned char format = 0xc1;
constexpr std::size_t nonce_bytes = crypto_aead_xchacha20poly1305_ietf_NPUBBYTES;
constexpr std::size_t tag_bytes = crypto_aead_xchacha20poly1305_ietf_ABYTES;
constexpr std::size_t head_bytes = 2;
static_assert(head_bytes + nonce_bytes + tag_bytes == seal_bytes);
static_assert(config::key_bytes == crypto_aead_xchacha20poly1305_ietf_KEYBYTES);

unsigned char mark_of(const config::Key& key) {
  unsigned char hash[crypto_generichash_BYTES];
  crypto_generichash(hash, sizeof hash, key.data(), key.size(), nullptr, 0);
  return hash[0];
}

unsigned char* bytes_of(std::string& text) {
  return reinterpret_cast<unsigned char*>(text.data());
}
const unsigned char* bytes_of(std::string_view text) {
  return reinterpret_cast<const unsigned char*>(text.data());
}

constexpr std::size_t lives_max = 8;  // lives of one node that are remembered; a daemon rarely restarts more often
constexpr std::size_t senders_max = 4 * limits::nodes_max;  // includes senders of another cluster with our key
// A node that begins a session may have to send a whole configuration before the core has answered for the first time.
constexpr double strays_at_once = 512, strays_per_second = 1'000;

}  // namespace

Sealer::Sealer(std::vector<config::Key> keys, std::set<NodeId> witnesses)
    : of_nodes_(keys.size()), witnesses_(std::move(witnesses)) {
  ensure(!keys.empty());
  ensure(sodium_init() >= 0);
  for (const config::Key& key : keys) keys_.push_back({mark_of(key), key});
  if (witnesses_.empty()) return;
  for (const config::Key& key : keys) {
    const config::Key theirs = config::witness_key(key);
    keys_.push_back({mark_of(theirs), theirs});
  }
}

std::string Sealer::seal(std::string_view plain, std::size_t key) const {
  const Marked& with = keys_.at(key);
  std::string sealed(plain.size() + seal_bytes, '\0');
  unsigned char* const out = bytes_of(sealed);
  out[0] = format;
  out[1] = with.mark;
  randombytes_buf(out + head_bytes, nonce_bytes);
  crypto_aead_xchacha20poly1305_ietf_encrypt(out + head_bytes + nonce_bytes, nullptr, bytes_of(plain), plain.size(),
                                             out, head_bytes, nullptr, out + head_bytes, with.key.data());
  return sealed;
}

Sealer::Opened Sealer::open(std::string_view sealed) const {
  if (sealed.size() > limits::packet_bytes_max) return {"", Refusal::oversized};
  if (sealed.size() < seal_bytes) return {"", Refusal::truncated};
  const unsigned char* const in = bytes_of(sealed);
  if (in[0] != format) return {"", Refusal::foreign};
  Refusal refusal = Refusal::foreign;
  for (std::size_t key = 0; key < keys_.size(); ++key) {
    const Marked& candidate = keys_[key];
    if (candidate.mark != in[1]) continue;
    refusal = Refusal::tampered;
    std::string plain(sealed.size() - seal_bytes, '\0');
    if (crypto_aead_xchacha20poly1305_ietf_decrypt(bytes_of(plain), nullptr, nullptr, in + head_bytes + nonce_bytes,
                                                   sealed.size() - head_bytes - nonce_bytes, in, head_bytes,
                                                   in + head_bytes, candidate.key.data()) == 0)
      return {std::move(plain), std::nullopt, key};
  }
  return {"", refusal};
}

bool Replays::admits(Time now, std::size_t link, const wire::Packet& packet, bool of_session) {
  auto sender = senders_.find(packet.from);
  if (sender == senders_.end()) {
    if (senders_.size() >= senders_max) return false;
    sender = senders_.try_emplace(packet.from).first;
  }
  if (window_of(sender->second, packet.boot, link).take(packet.seq) == Window::Verdict::known) return false;
  return of_session || within_rate(now, sender->second);
}

Window& Replays::window_of(Sender& sender, std::uint64_t boot, std::size_t link) {
  auto life = std::ranges::find(sender.lives, boot, &Life::boot);
  if (life == sender.lives.end()) {
    if (sender.lives.size() >= lives_max) sender.lives.pop_back();
    sender.lives.push_front({boot, {}});
  } else if (life != sender.lives.begin()) {
    std::rotate(sender.lives.begin(), life, life + 1);
  }
  Life& newest = sender.lives.front();
  if (newest.links.size() <= link) newest.links.resize(link + 1);
  return newest.links[link];
}

bool Replays::within_rate(Time now, Sender& sender) {
  const std::chrono::duration<double> passed = now - sender.strays_counted;
  sender.strays_counted = now;
  sender.strays = std::max(0.0, sender.strays - passed.count() * strays_per_second);
  if (sender.strays + 1 > strays_at_once) return false;
  sender.strays += 1;
  return true;
}

}  // namespace systole::io
