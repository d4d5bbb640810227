// SPDX-License-Identifier: GPL-2.0-or-later
#include "services/web/frame.hpp"

#include <fmt/format.h>
#include <sys/socket.h>

#include <cerrno>
#include <cstring>

#include "common/base/text.hpp"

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

std::string request_text(const std::vector<std::string>& fields) {
  return join(fields, std::string_view("\0", 1));
}

std::optional<std::vector<std::string>> read_request(int socket, std::size_t count) {
  auto frame = read_frame(socket, request_bytes_max);
  if (!frame) return std::nullopt;
  std::vector<std::string> fields = split(*frame, '\0');
  ::explicit_bzero(frame->data(), frame->size());  // it may contain a password
  return fields.size() == count ? std::optional(std::move(fields)) : std::nullopt;
}

std::string text_in(const Json& body, const char* name) {
  const auto found = body.find(name);
  return found != body.end() && found->is_string() ? found->get<std::string>() : std::string{};
}

Json parse_body(std::string_view text) {
  Json body = Json::parse(
      text, [](int depth, Json::parse_event_t, Json&) { return depth < 2; }, false);
  return body.is_object() ? body : Json();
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
  return {status, printed({{"error", why}}, Layout::one_line)};
}

}  // namespace systole::web
