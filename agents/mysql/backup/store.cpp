// SPDX-License-Identifier: GPL-2.0-or-later
#include "agents/mysql/backup/store.hpp"

#include <fcntl.h>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <sys/file.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "agents/mysql/backup/encoding.hpp"
#include "agents/mysql/copy/copy_places.hpp"
#include "common/base/text.hpp"
#include "common/os/files.hpp"
#include "common/os/folders.hpp"

namespace systole::mysql {
namespace {

constexpr std::size_t number_digits = 8, buffer_bytes = 1 << 20;

/// Returns the paths of the entries whose names begin with the prefix and a number.
Result<std::map<std::uint64_t, std::string>> numbered_in(const std::string& folder, const std::string& prefix) {
  std::map<std::uint64_t, std::string> all;
  const auto names = list_folder(folder);
  if (!names) return names.error();
  for (const std::string& name : *names)
    if (name.starts_with(prefix))
      if (const auto number = parse_int<std::uint64_t>(name.substr(prefix.size(), number_digits)))
        all[*number] = folder + "/" + name;
  return all;
}

template <class Manifest>
Result<Manifest> read_manifest(const std::string& folder) {
  const std::string path = folder + "/manifest";
  const auto text = read_file(path);
  if (!text && text.error().code == Errc::too_big) return damaged_file(path, "is too large");
  if (!text) return text.error().code == Errc::not_found ? damaged_file(path, "is missing") : text.error();
  const std::string body = text->substr(text->find('\n') + 1);
  if (!text->starts_with(Digest().add(body).finish())) return damaged_file(path);
  try {
    auto manifest = nlohmann::json::parse(body).get<Manifest>();
    manifest.path = folder;  // it may have been moved
    return manifest;
  } catch (const std::exception&) {
    return Error{Errc::invalid, fmt::format("'{}' was written by another version of Systole", path)};
  }
}

Result<void> write_json(const std::string& folder, const nlohmann::json& json) {
  const std::string body = json.dump(1, ' ', false, nlohmann::json::error_handler_t::replace) + "\n";
  const std::string text = Digest().add(body).finish() + "\n" + body;
  if (text.size() > file_bytes_max)
    return Error{Errc::too_big, fmt::format("the manifest of '{}' would become too large", folder)};
  return write_file(folder + "/manifest", text, true, 0600);
}

/// A damaged part does not hide the others.
Result<Timeline> read_timeline(const std::string& path) {
  const auto manifest = read_manifest<Timeline>(path);
  if (!manifest && manifest.error().code != Errc::corrupt) return manifest;
  Timeline timeline = manifest ? *manifest : Timeline{.path = path, .damage = manifest.error().what};
  const auto logs = numbered_in(path + "/logs", ""), backups = numbered_in(path, "backup-");
  if (!logs || !backups) return (logs ? backups : logs).error();
  timeline.logs = *logs;
  if (!manifest && !logs->empty()) timeline.last_log = logs->rbegin()->first;
  for (const auto& [number, folder] : *backups) {
    auto backup = read_manifest<Backup>(folder);
    const std::string data = folder + "/data.tar";
    if (struct stat is{}; backup && (::stat(data.c_str(), &is) != 0 || std::cmp_not_equal(is.st_size, backup->bytes)))
      backup = damaged_file(data, "is missing or incomplete");
    if (!backup && backup.error().code != Errc::corrupt) return backup.error();
    if (backup) timeline.backups.push_back(*backup);
    if (!backup) timeline.damage = backup.error().what + "; remove its folder";
  }
  return timeline;
}

/// Removes the backups and logs that come before this backup, whether they are readable or not.
Result<void> remove_before(const Timeline& timeline, const Backup& kept) {
  const auto backups = numbered_in(timeline.path, "backup-");
  if (!backups) return backups.error();
  for (const auto& [number, path] : *backups)
    if (auto gone = path < kept.path ? remove_tree(path) : Result<void>(); !gone) return gone;
  for (const auto& [number, path] : timeline.logs)
    if (auto gone = number < kept.first_log ? remove_tree(path) : Result<void>(); !gone) return gone;
  return {};
}

}  // namespace

Result<Fd> lock_backups(const std::string& folder) {
  Fd lock(::open((folder + "/lock").c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, 0600));
  if (!lock || ::flock(lock.get(), LOCK_EX) != 0) return errno_error(fmt::format("cannot lock '{}'", folder));
  return lock;
}

Result<std::vector<Timeline>> read_timelines(const std::string& folder) {
  const auto paths = numbered_in(folder, "timeline-");
  if (!paths) return paths.error();
  std::vector<Timeline> all;
  for (const auto& [number, path] : *paths) {
    auto timeline = read_timeline(path);
    if (!timeline) return timeline.error();
    all.push_back(std::move(*timeline));
  }
  return all;
}

Result<void> write_manifest(const Timeline& timeline) {
  return write_json(timeline.path, timeline);
}

Result<void> write_manifest(const Backup& backup) {
  return write_json(backup.path, backup);
}

Result<void> renew_folder(const std::string& path) {
  const auto gone = remove_tree(path);
  return gone ? make_folder(path) : gone;
}

Result<std::string> publish_folder(const std::string& path, const std::string& parent, std::string_view kind) {
  const auto all = numbered_in(parent, fmt::format("{}-", kind));
  if (!all) return all.error();
  const std::string name = fmt::format("{}/{}-{:08}", parent, kind, all->empty() ? 1 : all->rbegin()->first + 1);
  if (::rename(path.c_str(), name.c_str()) != 0) return errno_error(fmt::format("cannot create '{}'", name));
  if (const auto flushed = flush_folder(parent); !flushed) return flushed.error();
  return name;
}

Result<void> remove_expired(const std::vector<Timeline>& all, unsigned days, std::int64_t now_s) {
  std::vector<std::pair<const Timeline*, const Backup*>> backups;
  for (const Timeline& timeline : all)
    for (const Backup& backup : timeline.backups) backups.emplace_back(&timeline, &backup);
  std::optional<std::size_t> kept;  // the newest one that is old enough
  for (std::size_t i = 0; i + std::max(days, 1U) <= backups.size(); ++i) {
    const auto [timeline, backup] = backups[i];
    const std::int64_t age_s = now_s - std::max(backup->time_s, timeline->span.from_s);
    if (age_s < 0) continue;  // one clock was wrong
    if (age_s < std::int64_t{days} * 24 * 3600) break;
    if (backup->restore_s != 0) kept = i;
  }
  if (kept > 0U && *kept + 1 < backups.size() && backups[*kept + 1].second->began_earlier) --*kept;
  for (const Timeline& each : all) {
    const bool is_useless = each.backups.empty() && each.damage.empty() && &each != &all.back();
    if (is_useless || (kept && &each < backups[*kept].first))
      if (auto gone = remove_tree(each.path); !gone) return gone;
  }
  return kept ? remove_before(*backups[*kept].first, *backups[*kept].second) : Result<void>();
}

BackupReport summary_of(const std::vector<Timeline>& all, const std::string& series, std::int64_t due_s) {
  BackupReport report;
  std::string failure;
  for (const Timeline& timeline : all) {
    report.is_due = true;
    report.gap = timeline.cause;
    if (!timeline.damage.empty()) report.damage = timeline.damage;
    std::uint64_t lacks = 0;  // the first log after the backup that is not there
    const std::size_t first_span = report.spans.size();
    for (auto each = timeline.backups.begin(); each != timeline.backups.end(); ++each) {
      for (lacks = std::max(lacks, each->first_log); timeline.logs.contains(lacks);) ++lacks;
      const bool is_whole = lacks > timeline.last_log;
      const auto next = std::next(each);
      const std::int64_t next_s = next != timeline.backups.end() && lacks >= next->first_log ? next->time_s : 0;
      const bool fits = series.empty() || each->series == series;
      if (each->replayed_to_s != 0)
        for (TimeSpan& earlier : std::span(report.spans).subspan(first_span))
          earlier.to_s = std::min(earlier.to_s, std::max(each->replayed_to_s, timeline.span.from_s + 1));
      if (fits && !each->is_unusable())
        report.spans.push_back(
            {std::max(each->time_s, timeline.span.from_s) + 1, is_whole ? timeline.span.to_s : next_s});
      if (!is_whole)
        report.damage =
            fmt::format("'{}' lacks the log number {}; remove that backup to end this warning", each->path, lacks);
      report.backup_s = each->time_s;
      report.is_due = !is_whole || each->series != series || each->time_s < std::max(due_s, timeline.span.from_s) ||
                      each->time_s > timeline.span.to_s + 3600;  // the clock was set back
      if (each->tested_s != 0) failure = each->failure;
      if (!each->emptied.empty() && failure.empty())
        failure = fmt::format("the backup lacks the rows of {}; use ENGINE=InnoDB", join(each->emptied, ", "));
      if (!fits || each->tested_s == 0 || !each->failure.empty()) continue;
      report.proven_s = each->tested_s;
      report.restore_s = each->restore_s;
    }
  }
  report.spans = united(report.spans);
  if (!failure.empty()) report.damage += (report.damage.empty() ? "" : "; ") + failure;
  return report;
}

Result<std::uint64_t> room_in(const std::string& folder, std::uint64_t needed) {
  struct statvfs disk {};
  if (::statvfs(folder.c_str(), &disk) != 0) return errno_error(fmt::format("cannot examine '{}'", folder));
  const std::uint64_t free = std::uint64_t{disk.f_bavail} * disk.f_frsize;
  const std::uint64_t reserve = std::min(std::uint64_t{disk.f_blocks} * disk.f_frsize / 10, std::uint64_t{20} << 30);
  if (free > reserve + needed) return free - reserve;
  return Error{Errc::refused,
               fmt::format("the disk of the backups is too full; {} of it must stay free", size_in_words(reserve))};
}

Error damaged_file(const std::string& path, std::string_view how) {
  return {Errc::corrupt, fmt::format("'{}' {}", path, how)};
}

Digest::Digest() {
  ensure(context_ && EVP_DigestInit_ex(context_.get(), EVP_sha256(), nullptr) == 1);
}

Digest& Digest::add(std::string_view bytes) {
  ensure(EVP_DigestUpdate(context_.get(), bytes.data(), bytes.size()) == 1);
  return *this;
}

std::string Digest::finish() {
  std::array<unsigned char, 32> digest{};
  ensure(EVP_DigestFinal_ex(context_.get(), digest.data(), nullptr) == 1);
  return fmt::format("{:02x}", fmt::join(digest, ""));
}

FileWriter::FileWriter(std::string path, Fd file) : path_(std::move(path)), is_own_(!file), file_(std::move(file)) {
  if (is_own_) file_.reset(::open(path_.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600));
  if (!file_) status_ = errno_error(fmt::format("cannot create '{}'", path_));
}

bool FileWriter::add(std::string_view bytes) {
  for (; status_ && !bytes.empty(); bytes.remove_prefix(std::min(bytes.size(), buffer_bytes)))
    if (buffer_.append(bytes.substr(0, buffer_bytes)).size() >= buffer_bytes) status_ = flush();
  return status_.has_value();
}

Result<void> FileWriter::flush() {
  if (!status_) return status_;
  if (const auto room = is_own_ ? room_in(folder_of(path_), buffer_.size()) : 0U; !room) return room.error();
  if (is_own_) digest_.add(buffer_);
  status_ = write_all(file_.get(), path_, buffer_);
  buffer_.clear();
  return status_;
}

Result<std::string> FileWriter::finish() {
  if (const auto flushed = flush(); !flushed) return flushed.error();
  if (::fsync(file_.get()) != 0) return errno_error(fmt::format("cannot write '{}'", path_));
  return digest_.finish();
}

Result<void> FileWriter::finish_log(Timeline& timeline) {
  const std::string folder = timeline.path + "/logs";
  const auto digest = finish();
  if (auto made = digest ? make_folder(folder) : digest.error(); !made) return made;
  std::string& log = timeline.logs[++timeline.last_log];
  if (auto gone = log.empty() ? Result<void>() : remove_tree(log); !gone) return gone;  // it has never counted
  log = fmt::format("{}/{:08}-{}", folder, timeline.last_log, *digest);
  if (::rename(path_.c_str(), log.c_str()) != 0) return errno_error(fmt::format("cannot create '{}'", log));
  const auto flushed = flush_folder(folder);
  return flushed ? write_manifest(timeline) : flushed;
}

Result<MappedFile> MappedFile::of(const std::string& path) {
  const Fd file(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
  const off_t end = file ? ::lseek(file.get(), 0, SEEK_END) : -1;
  const auto size = static_cast<std::size_t>(end);
  const void* const begin = end > 0 ? ::mmap(nullptr, size, PROT_READ, MAP_PRIVATE, file.get(), 0) : nullptr;
  if (end < 0 || begin == MAP_FAILED) return errno_error(fmt::format("cannot read '{}'", path));
  MappedFile mapped;
  mapped.bytes = {static_cast<const std::byte*>(begin), size};
  return mapped;
}

MappedFile::~MappedFile() {
  if (!bytes.empty()) ::munmap(const_cast<std::byte*>(bytes.data()), bytes.size());
}

}  // namespace systole::mysql
