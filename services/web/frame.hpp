// SPDX-License-Identifier: GPL-2.0-or-later
// How the web server talks to its workers over a stream socket: frames with a 32-bit length in the order of this
// machine. A request is a list of fields, see request_text(). A reply begins with the three digits of the HTTP status,
// and then has the body.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "common/client/json.hpp"

namespace systole::web {

inline constexpr std::size_t request_bytes_max = 64 << 10, reply_bytes_max = 16 << 20;

/// Blocks. Returns nullopt if the other side has closed the connection, or sends more than `bytes_max`.
std::optional<std::string> read_frame(int socket, std::size_t bytes_max);
bool write_frame(int socket, std::string_view text);

/// A worker reads its first request with root's rights, so the format is as simple as possible: the fields are
/// separated by NUL bytes. A login has user, password and the browser's address; other requests have path and body.
std::string request_text(const std::vector<std::string>& fields);
/// Blocks. Returns nullopt as read_frame() does, and if the number of fields is not `count`.
std::optional<std::vector<std::string>> read_request(int socket, std::size_t count);

/// Returns a member of a JSON object; "" if there is no such text.
std::string text_in(const Json& body, const char* name);
/// Returns null for invalid JSON. Nested values are dropped: no request has any, and deep ones could overflow the
/// stack.
Json parse_body(std::string_view text);

struct Reply {
  unsigned status = 200;
  std::string body = {};
  bool operator==(const Reply&) const = default;
};
std::string reply_text(const Reply& reply);
/// Returns status 502 if the text is not a reply.
Reply parse_reply(std::string text);

/// Returns a body of JSON with a message for people.
Reply refusal(unsigned status, std::string_view why);

}  // namespace systole::web
