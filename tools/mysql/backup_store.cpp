// SPDX-License-Identifier: GPL-2.0-or-later
#include "tools/mysql/backup_store.hpp"

#include <fcntl.h>
#include <fmt/format.h>
#include <openssl/evp.h>
#include <sys/file.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <ctime>
#include <filesystem>
#include <memory>

#include "agents/kit/rights.hpp"
#include "common/base/text.hpp"
#include "common/client/json.hpp"
#include "common/os/clock.hpp"
#include "common/os/files.hpp"
#include "tools/mysql/steps.hpp"

namespace systole::tools {
namespace {

constexpr int backup_format = 1;
constexpr std::size_t manifest_bytes_max = 256 << 20, block_bytes = 1 << 20, number_digits = 6;
constexpr Duration other_backup_timeout = 60s;

class Sha256 {
 public:
  Sha256() { ensure(context_ && EVP_DigestInit_ex(context_.get(), EVP_sha256(), nullptr) == 1); }
  Sha256& add(std::string_view bytes) {
    ensure(EVP_DigestUpdate(context_.get(), bytes.data(), bytes.size()) == 1);
    return *this;
  }
  std::string finish() {
    std::array<unsigned char, 32> digest{};
    ensure(EVP_DigestFinal_ex(context_.get(), digest.data(), nullptr) == 1);
    std::string text;
    for (const unsigned char each : digest) text += fmt::format("{:02x}", each);
    return text;
  }

 private:
  std::unique_ptr<EVP_MD_CTX, Release<EVP_MD_CTX_free>> context_{EVP_MD_CTX_new()};
};

std::string_view as_text(std::span<const std::byte> bytes) {
  return {reinterpret_cast<const char*>(bytes.data()), bytes.size()};
}

Error damaged(const std::string& path, std::string_view how) {
  return {Errc::corrupt, fmt::format("the backup is damaged: '{}' {}", path, how)};
}

/// A FIFO must not block the caller.
Result<Fd> open_regular(const std::string& path, int flags) {
  Fd file(::open(path.c_str(), flags | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC, 0600));
  struct stat about {};
  if (!file || ::fstat(file.get(), &about) != 0) return errno_error(fmt::format("cannot open '{}'", path));
  if (!S_ISREG(about.st_mode)) return Error{Errc::invalid, fmt::format("'{}' is not a regular file", path)};
  return file;
}

Result<void> make_private(const std::string& folder) {
  if (::mkdir(folder.c_str(), 0700) == 0) return {};
  return errno_error(fmt::format("cannot create '{}'", folder));
}

template <class Act>
std::invoke_result_t<Act> as_owner(const mysql::Owner& owner, Act act) {
  const auto rights = owner.rights();
  if (!rights) return rights.error();
  return act();
}

/// Reads the file to its end, and writes it to `to` unless that is null.
Result<StoredFile> pass_file(const std::string& name, const Fd& from, const Fd* to) {
  StoredFile seen{.name = name};
  Sha256 digest;
  for (std::string block(block_bytes, '\0');;) {
    if (const auto allowed = not_interrupted(); !allowed) return allowed.error();
    const ssize_t got = ::read(from.get(), block.data(), block.size());
    if (got < 0 && errno == EINTR) continue;
    if (got < 0) return errno_error(fmt::format("cannot read '{}'", name));
    if (got == 0) break;
    const std::string_view piece(block.data(), static_cast<std::size_t>(got));
    digest.add(piece);
    seen.bytes += piece.size();
    if (const auto written = to ? write_all(to->get(), name, piece) : Result<void>(); !written) return written.error();
  }
  if (to && ::fsync(to->get()) != 0) return errno_error(fmt::format("cannot write '{}'", name));
  seen.digest = digest.finish();
  return seen;
}

Result<void> pass_stored(const Backup& backup, const StoredFile& file, const Fd* to) {
  const std::string path = backup.path + "/data/" + file.name;
  const auto from = open_regular(path, O_RDONLY);
  if (!from) return from.error().code == Errc::not_found ? damaged(path, "is missing") : from.error();
  const auto seen = pass_file(file.name, *from, to);
  if (!seen) return seen.error();
  return seen->digest == file.digest ? Result<void>() : damaged(path, "does not match its checksum");
}

Result<void> flush_folders(const std::string& top, const std::vector<std::string>& below) {
  for (const std::string& folder : below)
    if (auto flushed = flush_folder(top + "/" + folder); !flushed) return flushed;
  return flush_folder(top);
}

/// Lists parents before their contents.
Result<void> list_data(const std::string& from, Backup& backup) {
  std::error_code problem;
  for (std::filesystem::recursive_directory_iterator it(from, problem), end; !problem && it != end;
       it.increment(problem)) {
    const std::string name = it->path().lexically_relative(from);
    if (std::filesystem::is_directory(it->symlink_status(problem)))
      backup.folders.push_back(name);
    else
      backup.files.push_back({.name = name});
  }
  return problem ? errno_error(fmt::format("cannot read '{}'", from), problem.value()) : Result<void>();
}

Json to_json(const std::vector<StoredFile>& files) {
  return array(files, [](const StoredFile& each) { return Json::array({each.name, each.bytes, each.digest}); });
}

/// Throws Json::exception.
std::optional<Backup> backup_from(const Json& json) {
  const auto position = mysql::parse_history(json.at("position").get<std::string>());
  const auto archived = mysql::parse_history(json.at("archived").get<std::string>());
  const auto state = mysql::parse_gtids(json.at("state").get<std::string>());
  if (json.at("format") != backup_format || !position || !archived || !state) return std::nullopt;
  Backup backup{.resource = json.at("resource").get<std::string>(),
                .series = json.at("series").get<std::string>(),
                .time_s = json.at("time").get<std::int64_t>(),
                .keep_days = json.at("keep_days").get<unsigned>(),
                .rewinds = json.at("rewinds").get<std::uint64_t>(),
                .position = *position,
                .archived = *archived,
                .state = *state,
                .folders = json.at("folders").get<std::vector<std::string>>()};
  for (const auto& [key, list] : {std::pair{"files", &backup.files}, std::pair{"logs", &backup.logs}})
    for (const Json& each : json.at(key))
      list->push_back({each.at(0).get<std::string>(), each.at(1).get<std::uint64_t>(), each.at(2).get<std::string>()});
  return backup;
}

}  // namespace

std::uint64_t Backup::bytes() const {
  std::uint64_t all = 0;
  for (const StoredFile& file : files) all += file.bytes;
  return all;
}

Result<Backup> read_backup(const std::string& path) {
  const std::string file = path + "/manifest";
  const auto text = read_file(file, manifest_bytes_max);
  if (!text) return text.error().code == Errc::not_found ? damaged(file, "is missing") : text.error();
  const std::size_t line_end = text->find('\n');
  const std::string_view body = std::string_view(*text).substr(line_end + 1);
  if (text->substr(0, line_end) != Sha256().add(body).finish()) return damaged(file, "does not match its checksum");
  std::optional<Backup> backup;
  try {
    backup = backup_from(Json::parse(body));
  } catch (const Json::exception&) {
    backup.reset();
  }
  if (!backup) return Error{Errc::invalid, fmt::format("'{}' was written by a later version of Systole", file)};
  backup->path = path;
  return *backup;
}

Result<void> write_manifest(const Backup& backup) {
  const std::string body = printed({{"format", backup_format},
                                    {"resource", backup.resource},
                                    {"series", backup.series},
                                    {"time", backup.time_s},
                                    {"keep_days", backup.keep_days},
                                    {"rewinds", backup.rewinds},
                                    {"position", to_string(backup.position)},
                                    {"archived", to_string(backup.archived)},
                                    {"state", mysql::to_string(backup.state)},
                                    {"folders", backup.folders},
                                    {"files", to_json(backup.files)},
                                    {"logs", to_json(backup.logs)}});
  return write_file(backup.path + "/manifest", Sha256().add(body).finish() + "\n" + body, true, 0600);
}

Result<std::vector<std::string>> expired_backups(const std::vector<std::string>& all, unsigned days,
                                                 std::int64_t now_s) {
  const std::int64_t oldest_moment_s = now_s - std::int64_t{days} * 24 * 3600;
  auto first_kept = all.begin();
  for (auto each = all.begin(); all.end() - each >= std::max<std::ptrdiff_t>(days, 1); ++each) {
    const auto backup = read_backup(*each);
    if (!backup && backup.error().code != Errc::corrupt) return backup.error();
    if (!backup || backup->time_s > now_s) continue;  // one clock was wrong, so its age is unknown
    if (backup->time_s > oldest_moment_s) break;
    first_kept = each;
  }
  return std::vector(all.begin(), first_kept);
}

bool is_backup_name(std::string_view name) {
  return name.size() > number_digits && name[number_digits] == '-' && name.ends_with('Z') &&
         parse_int<unsigned>(name.substr(0, number_digits));
}

Result<std::vector<std::string>> backups_in(const std::string& folder) {
  std::vector<std::string> all;
  std::error_code problem;
  for (std::filesystem::directory_iterator it(folder, problem), end; !problem && it != end; it.increment(problem))
    if (is_backup_name(it->path().filename().string())) all.push_back(it->path());
  if (problem) return errno_error(fmt::format("cannot read '{}'", folder), problem.value());
  std::ranges::sort(all);
  return all;
}

std::string next_backup_name(const std::vector<std::string>& all, std::int64_t time_s) {
  const unsigned last =
      all.empty() ? 0 : parse_int<unsigned>(last_part(all.back()).substr(0, number_digits)).value_or(0);
  const std::time_t time = time_s;
  std::tm utc{};
  ::gmtime_r(&time, &utc);
  return fmt::format("{:06}-{}{:02}{:02}T{:02}{:02}{:02}Z", last + 1, utc.tm_year + 1900, utc.tm_mon + 1, utc.tm_mday,
                     utc.tm_hour, utc.tm_min, utc.tm_sec);
}

Result<Fd> lock_backups(const std::string& folder, const mysql::Owner& owner) {
  const auto user = owner.user();
  if (!user) return user.error();
  const auto trusted = agents::open_trusted_folder(folder, *user);
  if (!trusted && trusted.error().code == Errc::permission)
    return Error{Errc::permission, fmt::format("the server's user could change the backups in '{}': use a directory "
                                               "that only root can write to, like the directories above it",
                                               folder)};
  if (!trusted) return trusted.error();
  Fd opened(::openat(trusted->get(), ".", O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (!opened) return errno_error(fmt::format("cannot open '{}'", folder));
  for (const Time end = boot_time() + other_backup_timeout; ::flock(opened.get(), LOCK_EX | LOCK_NB) != 0;) {
    if (errno != EWOULDBLOCK) return errno_error(fmt::format("cannot lock '{}'", folder));
    if (!pause_for(100ms, end))
      return Error{Errc::timeout,
                   fmt::format("another backup or restore is using '{}': wait for it, or stop it", folder)};
  }
  return opened;
}

std::string whole_path(const std::string& path) {
  std::error_code none;
  std::string whole = std::filesystem::weakly_canonical(std::filesystem::absolute(path, none), none);
  while (whole.size() > 1 && whole.back() == '/') whole.pop_back();
  return whole.empty() ? path : whole;
}

Result<void> store_data(const std::string& from, const mysql::Owner& owner, Backup& backup) {
  if (auto listed = as_owner(owner, [&] { return list_data(from, backup); }); !listed) return listed;
  const std::string data = backup.path + "/data";
  for (const std::string& folder : {backup.path, data})
    if (auto made = make_private(folder); !made) return made;
  for (const std::string& folder : backup.folders)
    if (auto made = make_private(data + "/" + folder); !made) return made;
  for (StoredFile& file : backup.files) {
    const std::string path = from + "/" + file.name;
    const auto source = as_owner(owner, [&] { return open_regular(path, O_RDONLY); });
    if (!source) return source.error();
    const auto target = open_regular(data + "/" + file.name, O_WRONLY | O_CREAT | O_EXCL);
    const auto stored = target ? pass_file(file.name, *source, &*target) : target.error();
    if (!stored) return stored.error();
    file = *stored;
    if (auto gone = owner.remove_file(path); !gone) return gone;
  }
  return flush_folders(data, backup.folders);
}

Result<void> unpack_data(const Backup& backup, const mysql::Owner& owner, const std::string& to) {
  for (const std::string& folder : backup.folders)
    if (auto made = as_owner(owner, [&] { return make_private(to + "/" + folder); }); !made) return made;
  for (const StoredFile& file : backup.files) {
    const auto target =
        as_owner(owner, [&] { return open_regular(to + "/" + file.name, O_WRONLY | O_CREAT | O_EXCL); });
    if (!target) return target.error();
    if (auto copied = pass_stored(backup, file, &*target); !copied) return copied;
  }
  return as_owner(owner, [&] { return flush_folders(to, backup.folders); });
}

Result<void> check_data_of(const Backup& backup) {
  for (const StoredFile& file : backup.files)
    if (auto read = pass_stored(backup, file, nullptr); !read) return read;
  return {};
}

Result<MappedFile> MappedFile::of(const std::string& path) {
  const auto file = open_regular(path, O_RDONLY);
  if (!file) return file.error();
  const off_t end = ::lseek(file->get(), 0, SEEK_END);
  if (end == 0) return MappedFile({});
  const auto size = static_cast<std::size_t>(end);
  const void* const begin = end < 0 ? MAP_FAILED : ::mmap(nullptr, size, PROT_READ, MAP_PRIVATE, file->get(), 0);
  if (begin == MAP_FAILED) return errno_error(fmt::format("cannot read '{}'", path));
  return MappedFile({static_cast<const std::byte*>(begin), size});
}

MappedFile::~MappedFile() {
  if (!bytes_.empty()) ::munmap(const_cast<std::byte*>(bytes_.data()), bytes_.size());
}

Result<void> store_log(const std::vector<std::span<const std::byte>>& pieces, Backup& backup) {
  const std::string folder = backup.path + "/logs";
  if (auto made = is_folder(folder) ? Result<void>() : make_private(folder); !made) return made;
  StoredFile log{.name = fmt::format("log.{:06}", backup.logs.size() + 1)};
  const std::string path = backup.path_of_log(log);
  const auto file = open_regular(path, O_WRONLY | O_CREAT | O_TRUNC);
  if (!file) return file.error();
  Sha256 digest;
  for (const auto& piece : pieces) {
    if (auto written = write_all(file->get(), path, as_text(piece)); !written) return written;
    digest.add(as_text(piece));
    log.bytes += piece.size();
  }
  if (::fsync(file->get()) != 0) return errno_error(fmt::format("cannot write '{}'", path));
  log.digest = digest.finish();
  backup.logs.push_back(log);
  return flush_folder(folder);
}

Result<MappedFile> map_log(const Backup& backup, const StoredFile& log) {
  const std::string path = backup.path_of_log(log);
  auto file = MappedFile::of(path);
  if (!file) return file.error().code == Errc::not_found ? damaged(path, "is missing") : file.error();
  if (Sha256().add(as_text(file->bytes())).finish() != log.digest) return damaged(path, "does not match its checksum");
  return file;
}

}  // namespace systole::tools
