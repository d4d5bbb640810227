// SPDX-License-Identifier: GPL-2.0-or-later
#include "compat/pacemaker/protocol/message.hpp"

#include <fmt/format.h>

#include <cstring>

#include "common/base/limits.hpp"
#include "common/bzip2/bzip2.hpp"

namespace systole::pacemaker {
namespace {

constexpr std::uint32_t is_compressed = 1U << 0, client_waits = 1U << 9, is_event = 1U << 16;
constexpr std::uint32_t is_part = 1U << 19, is_last_part = 1U << 20;
constexpr std::uint8_t version = 1;  // of both headers
constexpr std::size_t message_bytes_max = limits::cib_bytes_max;

// The headers have no padding, so that no byte of this process's memory is sent.

/// What libqb puts at the front of responses, and Pacemaker at the front of everything.
struct QbHeader {
  std::int32_t id = 0, unused_1 = 0;
  std::int32_t size = 0, unused_2 = 0;  // of the whole frame
  std::int32_t error = 0, unused_3 = 0;
};

struct CompressedHeader {
  QbHeader qb = {};
  std::uint32_t plain_size = 0, compressed_size = 0;  // of the XML with its zero byte; 0: not compressed
  std::uint32_t flags = 0;
  std::uint8_t version = 0, unused[3] = {};
};

struct PartHeader {
  QbHeader qb = {};
  std::uint32_t size = 0;  // of the XML in this part, with its zero byte
  std::uint32_t flags = 0;
  std::uint8_t version = 0, unused_1 = 0;
  std::uint16_t part = 0;
  std::uint32_t unused_2 = 0;
};

constexpr std::size_t header_bytes = sizeof(CompressedHeader);
static_assert(header_bytes == 40 && sizeof(PartHeader) == header_bytes);

template <class Header>
Header header_of(std::string_view frame) {
  Header header;
  std::memcpy(&header, frame.data(), sizeof header);
  return header;
}

template <class Header>
std::string frame_of(Header header, std::int32_t id, std::string_view content) {
  header.qb.id = id;
  header.qb.size = static_cast<std::int32_t>(header_bytes + content.size());
  header.version = version;
  std::string frame(header_bytes, '\0');
  std::memcpy(frame.data(), &header, sizeof header);
  return frame.append(content);
}

std::string with_zero(std::string_view text) {
  std::string bytes(text);
  bytes.push_back('\0');
  return bytes;
}

/// Removes the zero byte at the end.
Result<std::string> text_of(std::string bytes) {
  if (bytes.empty() || bytes.back() != '\0') return Error{Errc::corrupt, "the message does not end with a zero byte"};
  bytes.pop_back();
  return bytes;
}

Result<std::string> text_in(const CompressedHeader& header, std::string_view content) {
  if (header.compressed_size == 0) return text_of(std::string(content.substr(0, header.plain_size)));
  if (header.compressed_size > content.size()) return Error{Errc::corrupt, "the message is shorter than it says"};
  auto plain = bzip2::decompress(content.substr(0, header.compressed_size), message_bytes_max);
  return plain ? text_of(std::move(*plain)) : plain;
}

}  // namespace

Result<std::optional<Message>> Receiver::take(std::string_view frame) {
  if (frame.size() < header_bytes) return Error{Errc::corrupt, "the message has no header"};
  const std::string_view content = frame.substr(header_bytes);
  const auto old = header_of<CompressedHeader>(frame);
  Message message{.id = old.qb.id};
  // The version is at different places. In the newer header, the older one's is padding.
  if (old.version == version) {
    format_ = Format::compressed;
    message.wants_reply = (old.flags & client_waits) != 0;
    auto text = text_in(old, content);
    if (!text) return text.error();
    message.xml = std::move(*text);
    return std::optional(std::move(message));
  }
  const auto header = header_of<PartHeader>(frame);
  if (header.version != version) return Error{Errc::protocol, "unknown version of Pacemaker's IPC protocol"};
  format_ = Format::in_parts;
  message.wants_reply = (header.flags & client_waits) != 0;
  auto text = text_of(std::string(content.substr(0, header.size)));
  if (!text) return text.error();
  if ((header.flags & is_part) != 0) {
    if (header.part != next_part_) return Error{Errc::corrupt, "a part of the message is missing"};
    if (parts_.size() + text->size() > message_bytes_max)
      return Error{Errc::too_big, fmt::format("the message is longer than {} bytes", message_bytes_max)};
    parts_ += *text;
    ++next_part_;
    if ((header.flags & is_last_part) == 0) return std::optional<Message>();
    text = std::exchange(parts_, {});
  } else if (next_part_ != 0) {
    return Error{Errc::corrupt, "the rest of a message is missing"};
  }
  next_part_ = 0;
  message.xml = std::move(*text);
  return std::optional(std::move(message));
}

Result<std::vector<std::string>> frames_of(std::string_view xml, std::int32_t request, Format format) {
  const std::int32_t id = request == 0 ? 1 : request;
  const std::uint32_t kind = request == 0 ? is_event : 0;
  std::vector<std::string> frames;
  if (format == Format::compressed) {
    CompressedHeader header;
    header.flags = kind;
    std::string content = with_zero(xml);
    header.plain_size = static_cast<std::uint32_t>(content.size());
    if (header_bytes + content.size() >= frame_bytes_max) {
      auto packed = bzip2::compress(content);
      if (!packed) return packed.error();
      if (header_bytes + packed->size() >= frame_bytes_max)
        return Error{Errc::too_big, fmt::format("the answer has {} bytes, {} when compressed: too many for these tools",
                                                content.size(), packed->size())};
      content = std::move(*packed);
      header.compressed_size = static_cast<std::uint32_t>(content.size());
      header.flags |= is_compressed;
    }
    frames.push_back(frame_of(header, id, content));
    return frames;
  }
  constexpr std::size_t part_bytes = frame_bytes_max - header_bytes - 1;
  const bool several = xml.size() >= part_bytes;
  do {
    PartHeader header;
    const std::string part = with_zero(xml.substr(0, part_bytes));
    xml.remove_prefix(part.size() - 1);
    header.size = static_cast<std::uint32_t>(part.size());
    header.part = static_cast<std::uint16_t>(frames.size());
    header.flags = kind | (several ? is_part : 0) | (several && xml.empty() ? is_last_part : 0);
    frames.push_back(frame_of(header, id, part));
  } while (!xml.empty());
  return frames;
}

}  // namespace systole::pacemaker
