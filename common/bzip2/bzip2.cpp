// SPDX-License-Identifier: GPL-2.0-or-later
// The text is decompressed piece by piece, because a small file may expand enormously.
#include "common/bzip2/bzip2.hpp"

#include <bzlib.h>
#include <fmt/format.h>

#include <limits>
#include <memory>

#include "common/base/handles.hpp"
#include "common/base/result.hpp"

namespace systole::bzip2 {

namespace {

constexpr int level = 9;  // blocks of 900 kB, enough for most CIBs
constexpr std::size_t piece_bytes = 64 << 10;

/// libbz2 does not modify its input, but takes it as non-const.
char* as_input(std::string_view bytes) {
  return const_cast<char*>(bytes.data());
}

}  // namespace

bool is_compressed(std::string_view bytes) {
  return bytes.starts_with("BZh");
}

Result<std::string> compress(std::string_view text) {
  ensure(text.size() < std::numeric_limits<unsigned>::max() / 2);
  // The manual's maximum: one percent and 600 bytes more than the text.
  auto size = static_cast<unsigned>(text.size() + text.size() / 100 + 601);
  std::string bytes(size, '\0');
  const int code =
      ::BZ2_bzBuffToBuffCompress(bytes.data(), &size, as_input(text), static_cast<unsigned>(text.size()), level, 0, 0);
  if (code != BZ_OK) return Error{Errc::io, fmt::format("cannot compress {} bytes: libbz2 says {}", text.size(), code)};
  bytes.resize(size);
  return bytes;
}

Result<std::string> decompress(std::string_view bytes, std::size_t bytes_max) {
  ensure(bytes.size() < std::numeric_limits<unsigned>::max());
  bz_stream stream{};
  if (const int code = ::BZ2_bzDecompressInit(&stream, 0, 0); code != BZ_OK)
    return Error{Errc::io, fmt::format("cannot decompress: libbz2 says {}", code)};
  const std::unique_ptr<bz_stream, Release<::BZ2_bzDecompressEnd>> end(&stream);
  stream.next_in = as_input(bytes);
  stream.avail_in = static_cast<unsigned>(bytes.size());
  std::string text;
  for (;;) {
    const std::size_t before = text.size();
    text.resize(before + piece_bytes);
    stream.next_out = text.data() + before;
    stream.avail_out = piece_bytes;
    const int code = ::BZ2_bzDecompress(&stream);
    text.resize(text.size() - stream.avail_out);
    if (text.size() > bytes_max)
      return Error{Errc::too_big, fmt::format("its decompressed text has more than {} bytes", bytes_max)};
    if (code == BZ_STREAM_END) return text;
    if (code != BZ_OK) return Error{Errc::corrupt, "it is damaged or not a .bz2 file"};
    if (stream.avail_in == 0 && text.size() == before) return Error{Errc::corrupt, "it is truncated"};
  }
}

}  // namespace systole::bzip2
