// SPDX-License-Identifier: GPL-2.0-or-later
#include "agents/mysql/binlog/mysql_log.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <bit>

#include "common/base/text.hpp"

namespace systole::mysql {
namespace {

constexpr std::size_t uuid_bytes = 16, checksum_bytes = 4, event_header_bytes = 19;

/// Reads the fields of an event. Beyond its end, all values are 0, and is_whole() is false.
class Fields {
 public:
  explicit Fields(std::span<const std::byte> bytes) : rest_(bytes) {}

  std::span<const std::byte> take(std::uint64_t size) {
    is_whole_ = is_whole_ && size <= rest_.size();
    const auto taken = rest_.first(is_whole_ ? size : 0);
    rest_ = rest_.subspan(is_whole_ ? size : rest_.size());
    return taken;
  }
  /// Little-endian, at most 8 bytes.
  std::uint64_t fixed(std::size_t size) {
    std::uint64_t value = 0;
    unsigned shift = 0;
    for (const std::byte each : take(size))
      value |= std::to_integer<std::uint64_t>(each) << std::exchange(shift, shift + 8);
    return value;
  }
  std::uint64_t variable() {
    const std::uint64_t first = fixed(1);
    const auto further = static_cast<unsigned>(std::countr_one(first));
    return further == 8 ? fixed(8) : first >> (further + 1) | fixed(further) << (7 - further);
  }
  bool is_whole() const { return is_whole_; }

 private:
  std::span<const std::byte> rest_;
  bool is_whole_ = true;
};

}  // namespace

std::optional<GtidSet> gtid_in(const LogEvent& event) {
  const bool is_tagged = event.type == event_tagged_gtid;
  Fields fields(event.body);
  bool is_in_order = true;
  const auto expect_field = [&](std::uint64_t id) { is_in_order = is_in_order && fields.variable() == id; };
  if (is_tagged) {
    for (int header = 0; header < 3; ++header) fields.variable();
    expect_field(0);
    fields.variable();
    expect_field(1);
  } else {
    fields.take(1);
  }
  std::string text;
  for (std::size_t i = 0; i < uuid_bytes; ++i)
    text += fmt::format("{}{:02x}", i == 4 || i == 6 || i == 8 || i == 10 ? "-" : "",
                        is_tagged ? fields.variable() : fields.fixed(1));
  if (is_tagged) expect_field(2);
  const std::uint64_t number = is_tagged ? fields.variable() >> 1 : fields.fixed(8);  // the lowest bit is the sign
  if (is_tagged) {
    expect_field(3);
    const auto tag = fields.take(fields.variable());
    if (!tag.empty()) text += ":" + std::string(reinterpret_cast<const char*>(tag.data()), tag.size());
  }
  auto gtid = GtidSet::parse(fmt::format("{}:{}", text, number));
  return fields.is_whole() && is_in_order && gtid && gtid->count() == 1 ? gtid : std::nullopt;
}

std::optional<std::int64_t> commit_time_in(const LogEvent& event) {
  constexpr std::size_t before_times = 42, time_bytes = 7;
  constexpr std::uint64_t original_follows = 1ULL << 55;
  Fields fields(event.body);
  fields.take(before_times);
  std::uint64_t microseconds = fields.fixed(time_bytes);
  if ((microseconds & original_follows) != 0) microseconds = fields.fixed(time_bytes);
  if (event.type != event_mysql_gtid || !fields.is_whole() || microseconds == 0) return std::nullopt;
  return static_cast<std::int64_t>(microseconds / 1'000'000);
}

namespace {

/// The status variables are in ascending order, except that some of those before the XID are swapped.
bool is_atomic_ddl(const LogEvent& event) {
  enum : std::uint8_t { time_zone = 5, catalog = 6, invoker = 11, databases = 12, ddl_xid = 17 };
  constexpr std::array<std::uint8_t, ddl_xid> sizes{4, 8, 0, 4, 6, 0, 0, 2, 2, 8, 4, 0, 0, 3, 0, 0, 1};
  constexpr std::size_t before_length = 11, too_many_databases = 254;
  Fields head(event.body);
  head.take(before_length);
  Fields status(head.take(head.fixed(2)));
  for (;;) {
    const std::uint64_t code = status.fixed(1);
    if (!status.is_whole() || code >= ddl_xid) return status.is_whole() && code == ddl_xid;
    if (code == invoker) status.take(status.fixed(1));
    if (code == time_zone || code == catalog || code == invoker) {
      status.take(status.fixed(1));
    } else if (code == databases) {
      const std::uint64_t count = status.fixed(1);
      for (std::uint64_t left = count == too_many_databases ? 0 : count; left > 0;)
        left -= status.fixed(1) == 0 ? 1U : 0U;
    } else if (sizes.at(code) == 0) {
      return false;
    } else {
      status.take(sizes.at(code));
    }
  }
}

bool has_checksums(const LogEvent& format) {
  return format.body.size() > checksum_bytes && format.body[format.body.size() - checksum_bytes - 1] != std::byte{0};
}

void append_event(std::string& log, LogEventType type, std::uint32_t server, const std::string& body) {
  const std::size_t size = event_header_bytes + body.size() + checksum_bytes;
  const std::string event = four_bytes(0) + static_cast<char>(type) + four_bytes(server) + four_bytes(size) +
                            four_bytes(log.size() + size) + std::string(2, '\0') + body;
  log += event + checksum_of(event);
}

class MysqlScan {
 public:
  explicit MysqlScan(const GtidSet& primary) : primary_(primary) {}

  Result<void> read(const LogFile& file) {
    bool is_damaged = false;
    const auto read = read_events(file, [&](const LogEvent& event) {
      if (event.type == event_format) has_checksums_ = has_checksums(event);
      if (event.type == event_mysql_gtid || event.type == event_tagged_gtid)
        is_damaged = !begin(file, event);
      else if (event.type == event_anonymous_gtid)
        follow_with_other();
      else if (is_errant_ && !ties_files(event))
        add(event);
      return !is_damaged;
    });
    if (!read) return read.error();
    if (is_damaged) return Error{Errc::corrupt, fmt::format("'{}' has a damaged GTID at {}", file.path, *read)};
    return {};
  }

  ErrantTransactions result() && { return std::move(errant_); }

 private:
  bool begin(const LogFile& file, const LogEvent& event) {
    const auto gtid = gtid_in(event);
    if (!gtid) return false;
    if (primary_.contains(*gtid)) {
      follow_with_other();
      return true;
    }
    is_errant_ = true;
    has_begun_ = false;
    if (!errant_.begin) errant_.begin = LogPlace{file.path, event.offset};
    errant_.transactions.push_back(
        {.gtid = {.server = event.server}, .time_s = event.time_s, .maintenance = true, .mysql_gtid = *gtid});
    errant_.gtids = errant_.gtids.with(*gtid);
    return true;
  }

  void follow_with_other() {
    if (errant_.begin) object("a transaction that the primary has follows one that it lacks");
    is_errant_ = false;
  }

  void add(const LogEvent& event) {
    ErrantTransaction& last = errant_.transactions.back();
    if (event.type == event_table_map) {
      const auto table = table_of(event);
      if (table) last.tables.insert(*table);
      if (table != TableName{"systole", "canary"}) last.maintenance = false;
    }
    if (event.type == event_payload) last.is_compressed = true;
    if (event.type == event_payload || event.type == event_xa_prepare) last.maintenance = false;
    const auto ends = [&] {
      last.is_whole = true;
      errant_.whole = errant_.whole.with(last.mysql_gtid);
    };
    if (event.type == event_xid || event.type == event_payload || event.type == event_xa_prepare) ends();
    if (event.type != event_query) return;
    auto [thread, text, schema] = statement_of(event);
    if (has_checksums_) text.remove_suffix(std::min(checksum_bytes, text.size()));
    last.thread = thread;
    last.schema = schema;
    if (text == "BEGIN" || text.starts_with("XA START") || text.starts_with("XA END")) {
      has_begun_ = true;
      return;
    }
    // A transaction of InnoDB ends with an Xid event instead.
    const bool is_end = text == "COMMIT" || text == "ROLLBACK";
    if (is_end || (!has_begun_ && !text.ends_with("START TRANSACTION"))) ends();  // as CREATE TABLE … SELECT does
    if (is_end) return object("it has changed a table of an engine that cannot roll back");
    constexpr std::size_t shown_bytes = 200;
    last.sql.push_back(without_controls(text.substr(0, shown_bytes)));
    last.maintenance = last.maintenance && is_maintenance(text);
    if (!has_begun_ && !is_atomic_ddl(event))
      object(fmt::format("the statement '{}' cannot be rolled back",
                         words(last.sql.back()).empty() ? "" : words(last.sql.back()).front()));
  }

  void object(std::string why) {
    if (errant_.obstacle.empty()) errant_.obstacle = std::move(why);
  }

  const GtidSet& primary_;
  ErrantTransactions errant_;
  bool is_errant_ = false, has_begun_ = false, has_checksums_ = true;
};

}  // namespace

Result<ErrantTransactions> find_errant(std::span<const LogFile> files, const GtidSet& primary) {
  MysqlScan scan(primary);
  for (const LogFile& file : files)
    if (const auto read = scan.read(file); !read) return read.error();
  return std::move(scan).result();
}

bool may_begin_within_transaction(const LogFile& file) {
  LogEvent last{.type = event_format, .body = {}};
  const auto read = read_events(file, [&](const LogEvent& event) { return ties_files(last = event); });
  return !read || (!ties_files(last) && last.type != event_mysql_gtid && last.type != event_tagged_gtid);
}

std::string closing_relay_log(std::uint32_t server_id) {
  constexpr std::size_t release_at = 2, lengths_at = 56;
  constexpr std::string_view release = "8.0.30";
  constexpr char version = 4, with_crc32 = 1;
  const std::string position = four_bytes(log_magic_bytes) + four_bytes(0);
  std::string format(lengths_at + event_tagged_gtid, '\0'), log = "\376bin";
  format[0] = version;
  format.replace(release_at, release.size(), release);
  format[lengths_at] = event_header_bytes;
  format[lengths_at + event_rotate] = static_cast<char>(position.size());
  format[lengths_at + event_format] = static_cast<char>(format.size());
  append_event(log, event_format, server_id, format + with_crc32);
  append_event(log, event_rotate, server_id, position + "systole.000001");
  return log;
}

bool is_in_use(const LogFile& file) {
  constexpr std::size_t flags_at = log_magic_bytes + 17;  // in the header of the first event
  return file.bytes.size() > flags_at && (file.bytes[flags_at] & std::byte{1}) != std::byte{0};
}

}  // namespace systole::mysql
