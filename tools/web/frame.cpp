// SPDX-License-Identifier: GPL-2.0-or-later
// See frame.hpp.
#include "tools/web/frame.hpp"

#include <fmt/format.h>
#include <sys/socket.h>

#include <cerrno>

#include "common/base/text.hpp"
#include "tools/json.hpp"

namespace systole::web {
namespace {

bool read_exactly(int socket, char* to, std::size_t size) {
  while (size > 0) {
    const ssize_t got = ::recv(socket, to, size, 0);
    if (got < 0 && errno == EINTR) continue;
    if (got <= 0) return false;
    to += got;
    size -= static_cast<std::size_t>(got);
  }
  return true;
}

}  // namespace

std::optional<std::string> read_frame(int socket, std::size_t bytes_max) {
  std::uint32_t size = 0;
  if (!read_exactly(socket, reinterpret_cast<char*>(&size), sizeof size) || size > bytes_max) return std::nullopt;
  std::string text(size, '\0');
  if (!read_exactly(socket, text.data(), size)) return std::nullopt;
  return text;
}

bool write_frame(int socket, std::string_view text) {
  const auto size = static_cast<std::uint32_t>(text.size());
  std::string frame(reinterpret_cast<const char*>(&size), sizeof size);
  frame += text;
  for (std::string_view rest = frame; !rest.empty();) {
    const ssize_t sent = ::send(socket, rest.data(), rest.size(), MSG_NOSIGNAL);
    if (sent < 0 && errno == EINTR) continue;
    if (sent <= 0) return false;
    rest.remove_prefix(static_cast<std::size_t>(sent));
  }
  return true;
}

std::string reply_text(const Reply& reply) {
  return fmt::format("{:03}{}", reply.status, reply.body);
}

Reply parse_reply(std::string text) {
  const unsigned status = text.size() < 3 ? 0 : parse_int<unsigned>(text.substr(0, 3)).value_or(0);
  if (status < 200 || status > 599) return refusal(502, "an invalid answer");
  return {status, text.substr(3)};
}

Reply refusal(unsigned status, std::string_view why) {
  return {status, tools::printed({{"error", why}}, tools::Layout::one_line)};
}

}  // namespace systole::web
