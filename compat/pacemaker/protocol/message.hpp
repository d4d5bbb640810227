// SPDX-License-Identifier: GPL-2.0-or-later
// Frames of Pacemaker's local IPC: a header, which begins with libqb's, then XML that ends with a zero byte. Releases
// 2.0.5 to 3.0.0 compress large messages; later ones split them into parts. A client gets answers in its own format.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "common/base/result.hpp"

namespace systole::pacemaker {

/// The size of a connection's buffers, and so of the longest frame. It is what Pacemaker uses by default.
inline constexpr std::size_t frame_bytes_max = 128 << 10;

enum class Format { compressed, in_parts };

struct Message {
  std::int32_t id = 0;       // of a request and of the response to it
  bool wants_reply = false;  // the client waits for a response
  std::string xml = {};
  std::int64_t received_s = 0;  // wall clock, in seconds since 1970
};

/// Puts a client's frames together. It remembers the client's format.
class Receiver {
 public:
  /// Returns the message that this frame completes, if any. After an error, the client must be disconnected.
  Result<std::optional<Message>> take(std::string_view frame);
  Format format() const { return format_; }

 private:
  Format format_ = Format::compressed;
  std::string parts_;
  std::uint16_t next_part_ = 0;
};

/// `request`: the id of the request to which this is the response; 0 for an event. Errc::too_big: even compressed, the
/// message is longer than a frame.
Result<std::vector<std::string>> frames_of(std::string_view xml, std::int32_t request, Format format);

}  // namespace systole::pacemaker
