// SPDX-License-Identifier: GPL-2.0-or-later
// A transaction reaches from its GTID event to the next one. It is complete if its last event ends it: a crash can
// leave a part of a transaction at the end of a file, whose number the server then uses again.
#include "agents/mysql/binlog/transactions.hpp"

#include <fmt/format.h>
#include <sodium.h>

#include <algorithm>
#include <optional>
#include <utility>

#include "agents/mysql/binlog/mysql_log.hpp"

namespace systole::mysql {
namespace {

/// After 8 bytes, a table map has the names of the schema and the table, each with its length and a final zero.
std::string mapped_table(const LogEvent& event) {
  const std::string_view body(reinterpret_cast<const char*>(event.body.data()), event.body.size());
  std::string table;
  for (std::size_t at = 8, name = 0; name < 2 && at < body.size(); ++name) {
    const std::size_t length = static_cast<unsigned char>(body[at]);
    table.append(name, '.').append(body.substr(at + 1, length));
    at += length + 2;
  }
  return table;
}

/// Corrects the length afterwards, and the checksum if there is one.
std::string changed_gtid_event(const LoggedTransaction& transaction, const std::function<void(std::string&)>& change) {
  std::string event(reinterpret_cast<const char*>(transaction.bytes.data()), transaction.gtid_bytes);
  const std::size_t sum_bytes = has_valid_checksum(std::as_bytes(std::span(event))) ? 4 : 0;
  event.resize(event.size() - sum_bytes);
  change(event);
  event.replace(9, 4, four_bytes(event.size() + sum_bytes));
  return event + checksum_of(event).substr(0, sum_bytes);
}

class Splitter {
 public:
  Splitter(const LogFile& file, const std::function<bool(const LoggedTransaction&)>& take) : file_(file), take_(take) {}

  Result<LogHead> run(const std::function<void(const LogEvent&)>& see) {
    const auto end = read_events(file_, [&](const LogEvent& event) {
      if (see) see(event);
      return read(event);
    });
    if (!end) return end.error();
    close();
    return head_;
  }

 private:
  static constexpr std::uint8_t event_incident = 26;
  static constexpr std::size_t sum_bytes = 4;

  bool read(const LogEvent& event) {
    const bool begins = event.type == event_gtid || event.type == event_mysql_gtid || event.type == event_tagged_gtid;
    const bool is_loss = event.type == event_incident || event.type == event_anonymous_gtid;
    if ((begins || is_loss || ties_files(event)) && !close()) return false;
    if (open_)
      add(event);
    else if (is_loss || !(begins ? begin(event) : read_head(event)))
      head_.ends_with_loss = true;
    return true;
  }

  bool read_head(const LogEvent& event) {
    if (event.type == event_format) {
      format_ = whole_event(file_, event);
      head_.begun_s = event.time_s;
      if (head_.bytes.empty()) head_.bytes = file_.bytes.first(event.offset + format_.size());
      has_sums_ = event.body.size() > sum_bytes && event.body[event.body.size() - sum_bytes - 1] != std::byte{0};
    }
    if (event.type != event_gtid_list) return true;
    const auto list = gtid_list_of(event);
    if (list) head_.before = *list;
    return list.has_value();
  }

  bool begin(const LogEvent& event) {
    const std::size_t bytes = whole_event(file_, event).size();
    begin_ = event.offset;
    is_complete_ = false;
    if (event.type == event_gtid) {
      const auto begun = gtid_of(event);
      if (!begun) return false;
      open_ = LoggedTransaction{.gtid = GtidList{begun->gtid}, .time_s = event.time_s, .gtid_bytes = bytes};
      is_single_ = begun->standalone;
      return true;
    }
    const auto gtid = gtid_in(event);
    if (!gtid) return false;
    open_ = LoggedTransaction{
        .gtid = *gtid, .time_s = event.time_s, .committed_s = commit_time_in(event), .gtid_bytes = bytes};
    is_single_ = true;
    return true;
  }

  void add(const LogEvent& event) {
    std::string_view text;
    if (event.type == event_query) text = statement_of(event).text;
    if (event.type == event_annotate_rows) text = {reinterpret_cast<const char*>(event.body.data()), event.body.size()};
    if (has_sums_) text.remove_suffix(std::min(text.size(), sum_bytes));
    // MySQL's GTID event does not say whether more than one statement follows. It leaves no incomplete transaction.
    const bool opens = text == "BEGIN" || text.starts_with("XA START");
    if (opens) is_single_ = false;
    if (!opens && open_->statement.empty() && open_->table.empty()) open_->statement = text;
    const bool is_statement = event.type == event_query || event.type == event_query_compressed;
    is_complete_ = ends_transaction(event) || event.type == event_payload || (is_single_ && is_statement);
    if (event.type == event_table_map && open_->table.empty()) open_->table = mapped_table(event);
    if (is_statement && ((is_single_ && !text.starts_with("XA ")) || text.starts_with("CREATE ")))
      open_->is_definition = true;
    open_->format = format_;
    open_->bytes = file_.bytes.subspan(begin_, event.offset + whole_event(file_, event).size() - begin_);
  }

  /// Returns whether to continue.
  bool close() {
    auto ended = std::exchange(open_, std::nullopt);
    if (ended && head_.first.empty()) head_.first = ended->gtid;
    if (!ended || !is_complete_) return true;
    ended->follows_loss = std::exchange(head_.ends_with_loss, false);
    return take_(*ended);
  }

  const LogFile& file_;
  const std::function<bool(const LoggedTransaction&)>& take_;
  LogHead head_;
  std::span<const std::byte> format_;
  std::optional<LoggedTransaction> open_;
  std::uint64_t begin_ = 0;
  bool has_sums_ = false, is_single_ = false, is_complete_ = false;
};

}  // namespace

std::string dated_gtid_event(const LoggedTransaction& transaction, std::int64_t time_s) {
  return changed_gtid_event(
      transaction, [&](std::string& event) { event.replace(0, 4, four_bytes(static_cast<std::uint64_t>(time_s))); });
}

std::string event_before_first(const LoggedTransaction& transaction) {
  if (transaction.gtid.set.empty()) return {};
  return changed_gtid_event(transaction, [](std::string& event) {
    event.replace(19, std::string::npos, 8, '\0');  // the number of UUIDs
    event[4] = event_previous_gtids;
  });
}

std::string binlog_statement(std::string events, std::size_t last, bool has_sum) {
  if (has_sum) {
    events.resize(events.size() - 4);
    events += checksum_of(std::string_view(events).substr(last));
  }
  std::string text(sodium_base64_encoded_len(events.size(), sodium_base64_VARIANT_ORIGINAL), '\0');
  return fmt::format("BINLOG '{}'",
                     sodium_bin2base64(text.data(), text.size(), reinterpret_cast<const unsigned char*>(events.data()),
                                       events.size(), sodium_base64_VARIANT_ORIGINAL));
}

std::optional<std::string> format_statement(std::string_view event) {
  constexpr std::size_t flags_at = 17;
  if (event.size() < format_start_time_at + 10) return std::nullopt;
  std::string format(event);
  format[flags_at] = 0;
  format.replace(format_start_time_at, 4, 4, '\0');  // else it would end the session's transaction
  return binlog_statement(std::move(format), 0, true);
}

Result<LogHead> read_transactions(const LogFile& file, const std::function<bool(const LoggedTransaction&)>& take,
                                  const std::function<void(const LogEvent&)>& see) {
  return Splitter(file, take).run(see);
}

}  // namespace systole::mysql
