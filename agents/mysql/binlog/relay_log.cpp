// SPDX-License-Identifier: GPL-2.0-or-later
// A transaction may begin in one file and end in the next, so the scanner keeps its state.
#include "agents/mysql/binlog/relay_log.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "common/base/text.hpp"

namespace systole::mysql {

namespace {

constexpr std::size_t listed_at_once = 1000;

/// Returns whether a sector of the event has never reached the disk, although later ones may have. Then no flush has
/// ended since it was written, so nothing from here on was acknowledged. Any other damage must stop the drain.
bool is_torn(const LogFile& file, const LogEvent& event) {
  constexpr std::size_t sector_bytes = 512;
  const auto bytes = whole_event(file, event);
  for (std::size_t at = event.offset / sector_bytes * sector_bytes; at < event.offset + bytes.size();
       at += sector_bytes) {
    const auto sector = file.bytes.subspan(at, std::min(sector_bytes, file.bytes.size() - at));
    if (std::ranges::all_of(sector, [](std::byte each) { return each == std::byte{0}; }))
      return !has_valid_checksum(bytes);
  }
  return false;
}

class Scanner {
 public:
  explicit Scanner(const GtidList& applied) : applied_(position_of(applied)) {}

  Result<void> read(const LogFile& file, const ListEvents& list) {
    const auto end = read_events(file, [&](const LogEvent& event) {
      if (event.type == event_gtid) has_checksums_ = has_valid_checksum(whole_event(file, event));
      if (open_ && has_checksums_ && !ties_files(event) && is_torn(file, event)) return false;
      take(event, {file.path, event.offset});
      return true;
    });
    if (!end && end.error().code == Errc::invalid && list) return read_encrypted(file, list);
    if (!end) return end.error();
    return {};
  }

  RelayScan finish() && {
    scan_.received = position_of(scan_.received);
    return std::move(scan_);
  }

 private:
  /// The server fails at a torn event, so it is asked only for the complete ones.
  Result<void> read_encrypted(const LogFile& file, const ListEvents& list) {
    const std::vector<std::uint64_t> offsets = event_offsets(file);
    const std::size_t complete = offsets.size() - 1;
    for (std::size_t next = 0; next < complete; next += listed_at_once) {
      const auto wanted = std::span(offsets).subspan(next, std::min(listed_at_once, complete - next));
      const auto events = list(file, wanted.front(), wanted.size());
      if (!events) return events.error();
      if (!std::ranges::equal(*events, wanted, {}, &ListedEvent::offset))
        return Error{Errc::invalid, fmt::format("the server does not list all events of '{}'", file.path)};
      for (const ListedEvent& event : *events)
        if (!take(event, {file.path, event.offset}))
          return Error{Errc::invalid, fmt::format("'{}' in '{}' is not a valid GTID", event.info, file.path)};
    }
    return {};
  }

  void take(const LogEvent& event, LogPlace place) {
    if (event.type != event_gtid)
      return go_on(event.type == event_query || event.type == event_query_compressed, ends_transaction(event));
    if (const auto begun = gtid_of(event)) open(*begun, std::move(place));
  }

  bool take(const ListedEvent& event, LogPlace place) {
    if (event.type == "Gtid") {
      const auto begun = gtid_of(event);
      if (begun) open(*begun, std::move(place));
      return begun.has_value();
    }
    const bool is_statement = event.type == "Query" || event.type == "Query_compressed";
    // The description of a statement can begin with "use `d`; " or "set foreign_key_checks=0; ".
    const auto is = [&](const std::string& word) { return event.info == word || event.info.ends_with("; " + word); };
    go_on(is_statement,
          is_statement ? is("COMMIT") || is("ROLLBACK") : event.type == "Xid" || event.type == "XA_prepare");
    return true;
  }

  void open(const GtidEvent& begun, LogPlace place) {
    open_ = begun.gtid;
    standalone_ = begun.standalone;
    opened_at_ = std::move(place);
  }

  void go_on(bool is_statement, bool ends) {
    if (open_ && (ends || (standalone_ && is_statement))) close();
  }

  void close() {
    if (!contains(applied_, {*open_})) {
      if (!follows()) scan_.gap = RelayGap{.applied = of_its_domain(applied_), .next = *open_};
      if (!scan_.resume) {
        scan_.resume = opened_at_;
        scan_.first = *open_;
      }
      ++scan_.unapplied;
    }
    scan_.received = merged(scan_.received, {*open_});
    open_.reset();
  }

  /// Received transactions are written without gaps, so only the first one of each domain can be apart from what is
  /// applied. A primary may skip numbers; that counts as a gap too, because the two cases look the same.
  bool follows() const {
    if (scan_.gap || of_its_domain(scan_.received)) return true;
    const auto applied = of_its_domain(applied_);
    return open_->sequence == (applied ? applied->sequence : 0) + 1;
  }

  std::optional<Gtid> of_its_domain(const GtidList& position) const {
    const auto found = std::ranges::find(position, open_->domain, &Gtid::domain);
    return found == position.end() ? std::nullopt : std::optional(*found);
  }

  GtidList applied_;
  RelayScan scan_;
  std::optional<Gtid> open_;  // the transaction that has begun but not ended
  LogPlace opened_at_;
  bool standalone_ = false, has_checksums_ = false;
};

}  // namespace

std::optional<GtidEvent> gtid_of(const ListedEvent& event) {
  const std::vector<std::string> all = words(event.info);
  const auto keyword = std::ranges::find(all, "GTID");
  const auto gtids = all.end() - keyword > 1 ? parse_gtids(keyword[1]) : std::nullopt;
  if (!gtids || gtids->size() != 1) return std::nullopt;
  return GtidEvent{.gtid = gtids->front(), .standalone = keyword == all.begin()};
}

Result<RelayScan> scan_relay_log(std::span<const LogFile> files, const GtidList& applied, const ListEvents& list) {
  Scanner scanner(applied);
  for (const LogFile& file : files)
    if (const Result<void> read = scanner.read(file, list); !read) return read.error();
  return std::move(scanner).finish();
}

std::optional<GtidList> position_before(const ListedEvent& event, const GtidList& later) {
  auto next = event.type == "Gtid" ? gtid_of(event) : std::nullopt;
  if (!next || later.size() != 1 || later.front().domain != next->gtid.domain || next->gtid.sequence < 2)
    return std::nullopt;
  next->gtid.sequence -= 1;
  return GtidList{next->gtid};
}

std::string relay_log_name(std::string_view info) {
  for (const std::string& line : split(info, '\n')) {
    const std::size_t dot = line.rfind('.');
    if (dot == std::string::npos || dot == 0) continue;
    if (!parse_int<std::uint64_t>(std::string_view(line).substr(dot + 1))) continue;
    return line.starts_with("./") ? line.substr(2, dot - 2) : line.substr(0, dot);
  }
  return "mysql-relay-bin";
}

}  // namespace systole::mysql
