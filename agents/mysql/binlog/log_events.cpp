// SPDX-License-Identifier: GPL-2.0-or-later
#include "agents/mysql/binlog/log_events.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <boost/crc.hpp>
#include <cctype>
#include <cstring>

#include "common/base/text.hpp"

namespace systole::mysql {

namespace {

constexpr std::size_t header_bytes = 19;
constexpr std::size_t query_fixed_bytes = 13;  // thread 4, time 4, database length 1, error 2, status length 2
constexpr std::size_t listed_gtid_bytes = 16;  // domain 4, server 4, sequence 8
constexpr std::uint32_t listed_count_mask = 0x0fffffff;

/// Reads an N at bytes[at]. The caller must check that there are enough bytes.
template <class N>
N little_endian(std::span<const std::byte> bytes, std::size_t at) {
  N value{};
  for (std::size_t i = 0; i < sizeof(N); ++i) value |= static_cast<N>(static_cast<N>(bytes[at + i]) << (8 * i));
  return value;
}

/// Returns 0 if no complete event begins at `at`, which must not be beyond the end.
std::size_t length_of_event(const LogFile& file, std::size_t at) {
  if (file.bytes.size() - at < header_bytes) return 0;
  const std::size_t length = little_endian<std::uint32_t>(file.bytes, at + 9);
  return length < header_bytes || length > file.bytes.size() - at ? 0 : length;
}

}  // namespace

std::optional<GtidEvent> gtid_of(const LogEvent& event) {
  if (event.body.size() < 13) return std::nullopt;
  return GtidEvent{.gtid = {.domain = little_endian<std::uint32_t>(event.body, 8),
                            .server = event.server,
                            .sequence = little_endian<std::uint64_t>(event.body, 0)},
                   .standalone = (std::to_integer<unsigned>(event.body[12]) & 1U) != 0};
}

std::optional<XaStep> xa_step_of(const LogEvent& event) {
  constexpr unsigned has_commit_id = 2, prepares = 64, completes = 128;
  const unsigned flags = event.body.size() < 13 ? 0 : std::to_integer<unsigned>(event.body[12]);
  const std::size_t at = (flags & has_commit_id) != 0 ? 21 : 13, data_at = at + 6;
  if ((flags & (prepares | completes)) == 0 || event.body.size() < data_at) return std::nullopt;
  const auto gtrid = std::to_integer<std::size_t>(event.body[at + 4]);
  const std::size_t length = gtrid + std::to_integer<std::size_t>(event.body[at + 5]);
  if (event.body.size() < data_at + length) return std::nullopt;
  return XaStep{.xid = {.format = little_endian<std::uint32_t>(event.body, at),
                        .gtrid_bytes = gtrid,
                        .data = {reinterpret_cast<const char*>(event.body.data()) + data_at, length}},
                .prepares = (flags & prepares) != 0};
}

std::optional<GtidList> gtid_list_of(const LogEvent& event) {
  if (event.body.size() < 4) return std::nullopt;
  const std::size_t count = little_endian<std::uint32_t>(event.body, 0) & listed_count_mask;
  if (count > (event.body.size() - 4) / listed_gtid_bytes) return std::nullopt;
  GtidList list;
  for (std::size_t i = 0; i < count; ++i) {
    const std::size_t at = 4 + i * listed_gtid_bytes;
    list.push_back({.domain = little_endian<std::uint32_t>(event.body, at),
                    .server = little_endian<std::uint32_t>(event.body, at + 4),
                    .sequence = little_endian<std::uint64_t>(event.body, at + 8)});
  }
  return list;
}

Statement statement_of(const LogEvent& event) {
  if (event.body.size() < query_fixed_bytes) return {};
  const std::size_t status = little_endian<std::uint16_t>(event.body, 11);
  const std::size_t begin = query_fixed_bytes + status + std::to_integer<std::size_t>(event.body[8]) + 1;
  if (begin > event.body.size()) return {};
  const std::span<const std::byte> rest = event.body.subspan(begin);
  return {.thread = little_endian<std::uint32_t>(event.body, 0),
          .text = {reinterpret_cast<const char*>(rest.data()), rest.size()},
          .schema = {reinterpret_cast<const char*>(event.body.data()) + query_fixed_bytes + status,
                     begin - 1 - query_fixed_bytes - status}};
}

bool may_mention(const LogEvent& event, std::string_view keywords) {
  if (event.type != event_query) return event.type == event_query_compressed;
  const std::string text = lower(statement_of(event).text);
  return std::ranges::any_of(words(keywords), [&](const std::string& word) { return text.contains(word); });
}

bool ends_transaction(const LogEvent& event) {
  if (event.type == event_xid || event.type == event_xa_prepare) return true;
  const std::string_view statement = event.type == event_query ? statement_of(event).text : "";
  return statement.starts_with("COMMIT") ||
         (statement.starts_with("ROLLBACK") && !statement.starts_with("ROLLBACK TO "));
}

bool ties_files(const LogEvent& event) {
  static constexpr std::array tying{event_stop,       event_rotate,    event_format,           event_heartbeat,
                                    event_checkpoint, event_gtid_list, event_start_encryption, event_previous_gtids};
  return std::ranges::find(tying, event.type) != tying.end();
}

std::span<const std::byte> whole_event(const LogFile& file, const LogEvent& event) {
  return file.bytes.subspan(event.offset, header_bytes + event.body.size());
}

std::vector<std::uint64_t> event_offsets(const LogFile& file) {
  std::vector<std::uint64_t> offsets{std::min(log_magic_bytes, file.bytes.size())};
  while (const std::size_t length = length_of_event(file, offsets.back())) offsets.push_back(offsets.back() + length);
  return offsets;
}

Result<std::uint64_t> read_events(const LogFile& file, const std::function<bool(const LogEvent&)>& take) {
  static constexpr std::string_view magic =
      "\xfe"
      "bin";
  constexpr std::string_view encrypted_by_mysql = "\375bin";
  if (file.bytes.size() < log_magic_bytes) return 0;  // the file was created, but not written yet
  const Error encrypted{Errc::invalid, fmt::format("'{}' is encrypted: its transactions cannot be listed", file.path)};
  if (std::memcmp(file.bytes.data(), encrypted_by_mysql.data(), magic.size()) == 0) return encrypted;
  if (std::memcmp(file.bytes.data(), magic.data(), magic.size()) != 0)
    return Error{Errc::corrupt,
                 fmt::format("'{}' is not a binary log or relay log: its magic number is missing", file.path)};
  std::size_t at = magic.size();
  while (const std::size_t length = length_of_event(file, at)) {
    const LogEvent event{.type = std::to_integer<std::uint8_t>(file.bytes[at + 4]),
                         .time_s = little_endian<std::uint32_t>(file.bytes, at),
                         .server = little_endian<std::uint32_t>(file.bytes, at + 5),
                         .offset = at,
                         .body = file.bytes.subspan(at + header_bytes, length - header_bytes)};
    if (event.type == event_start_encryption) return encrypted;
    if (!take(event)) return at;
    at += length;
  }
  return at;
}

std::size_t last_of_rows(std::span<const std::byte> bytes) {
  static constexpr std::array types{event_xid,           event_table_map,      event_write_rows,
                                    event_update_rows,   event_delete_rows,    event_rows_query,
                                    event_write_rows_v2, event_update_rows_v2, event_delete_rows_v2,
                                    event_mysql_gtid,    event_annotate_rows,  event_gtid};
  constexpr std::string_view begin = "BEGIN";
  constexpr std::size_t checksum_bytes = 4;
  const LogFile file{.path = {}, .bytes = bytes};
  std::size_t last = 0;
  for (std::size_t at = 0; const std::size_t length = length_of_event(file, at); at += length) {
    const LogEvent event{.type = std::to_integer<std::uint8_t>(bytes[at + 4]),
                         .body = bytes.subspan(at + header_bytes, length - header_bytes)};
    const std::string_view text = event.type == event_query ? statement_of(event).text : "";
    const bool begins = text.starts_with(begin) && text.size() <= begin.size() + checksum_bytes;
    if (!begins && std::ranges::find(types, event.type) == types.end()) break;
    last = at;
  }
  return last;
}

std::string four_bytes(std::uint64_t number) {
  std::string bytes;
  for (; bytes.size() < 4; number >>= 8) bytes += static_cast<char>(number);
  return bytes;
}

std::string checksum_of(std::string_view event) {
  boost::crc_32_type crc;
  crc.process_bytes(event.data(), event.size());
  return four_bytes(crc.checksum());
}

bool has_valid_checksum(std::span<const std::byte> event) {
  const std::string_view text(reinterpret_cast<const char*>(event.data()), event.size());
  return text.ends_with(checksum_of(text.substr(0, text.size() - 4)));
}

std::string with_plain_savepoint(const LogFile& file, const LogEvent& event) {
  const auto whole = whole_event(file, event);
  std::string bytes(reinterpret_cast<const char*>(whole.data()), whole.size());
  std::string_view name = event.type == event_query ? statement_of(event).text : "";
  const std::string_view verb = name.starts_with("SAVEPOINT ") ? "SAVEPOINT " : "ROLLBACK TO ";
  const std::size_t checksum = name.starts_with(verb) && has_valid_checksum(whole) ? 4 : 0;
  if (!name.starts_with(verb) || name.size() < verb.size() + checksum + 2) return bytes;
  name = name.substr(verb.size(), name.size() - verb.size() - checksum);
  const auto is_plain = [](unsigned char c) { return c < 0x80 && (std::isalnum(c) != 0 || c == '_'); };
  if (std::ranges::all_of(name.substr(1, name.size() - 2), is_plain)) return bytes;
  bytes.resize(bytes.size() - checksum - name.size());
  for (const char c : name) bytes += is_plain(c) ? c : static_cast<char>('a' + static_cast<unsigned char>(c) % 26);
  return checksum == 0 ? bytes : bytes + checksum_of(bytes);
}

std::vector<std::string> log_files(std::string_view index, std::string_view datadir) {
  std::vector<std::string> files;
  for (const std::string& line : split(index, '\n')) {
    std::string_view name = trim(line);
    if (name.empty()) continue;
    if (name.starts_with("./")) name.remove_prefix(2);
    files.push_back(name.starts_with('/') ? std::string(name) : fmt::format("{}/{}", datadir, name));
  }
  return files;
}

}  // namespace systole::mysql
