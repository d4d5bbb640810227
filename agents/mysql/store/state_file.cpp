// SPDX-License-Identifier: GPL-2.0-or-later
#include "agents/mysql/store/state_file.hpp"

#include <fcntl.h>
#include <fmt/format.h>
#include <unistd.h>

#include <cerrno>
#include <ctime>
#include <memory>
#include <nlohmann/json.hpp>

#include "agents/kit/shared_file.hpp"
#include "agents/mysql/protocol/errors.hpp"
#include "agents/mysql/store/backup_json.hpp"
#include "common/base/handles.hpp"
#include "common/os/accounts.hpp"
#include "common/os/child.hpp"
#include "common/os/clock.hpp"
#include "common/os/files.hpp"
#include "common/os/local_time.hpp"

namespace systole::mysql {
namespace {

/// A field can be added without a new version: one that is missing has its default, and an unknown one is ignored.
constexpr int state_version = 1;
constexpr Duration other_writer_timeout = 500ms;

}  // namespace

NLOHMANN_JSON_SERIALIZE_ENUM(SyncState, {{SyncState::replica, "replica"},
                                         {SyncState::in_sync, "in sync"},
                                         {SyncState::solo, "solo"},
                                         {SyncState::joining, "joining"},
                                         {SyncState::sync, "sync"},
                                         {SyncState::stalled, "stalled"},
                                         {SyncState::outdated, "outdated"}})
NLOHMANN_JSON_SERIALIZE_ENUM(Durability, {{Durability::lossless, "lossless"}, {Durability::crash_safe, "crash-safe"}})
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE_WITH_DEFAULT(Record, epoch, sequence, primary, in_sync, primary_id, in_sync_id,
                                                rewinds, forced)
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE_WITH_DEFAULT(HelperState, state, record, durability, since, complaint, undone,
                                                replaced, disk_hangs, version)
NLOHMANN_JSON_SERIALIZE_ENUM(RepairProgress::Kind, {{RepairProgress::Kind::none, "none"},
                                                    {RepairProgress::Kind::rejoining, "rejoining"},
                                                    {RepairProgress::Kind::copying, "copying"},
                                                    {RepairProgress::Kind::awaits_donor, "awaits donor"},
                                                    {RepairProgress::Kind::awaits_stop, "awaits stop"},
                                                    {RepairProgress::Kind::awaits_decision, "awaits decision"},
                                                    {RepairProgress::Kind::blocked, "blocked"},
                                                    {RepairProgress::Kind::failed, "failed"}})
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE_WITH_DEFAULT(RepairProgress, kind, text, since, obstacle)
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE_WITH_DEFAULT(RepairRequest, is_due, wants_reconnect, wants_copy, reason, refusal, by)
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE_WITH_DEFAULT(Repairs, request, progress, rewinds_before_copy, doubts)
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE_WITH_DEFAULT(CopySeries, count, last_s, epoch)
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE_WITH_DEFAULT(LastKnown, readable, published, sent_s, primary, primary_host, writable,
                                                events, parameters, variables, options, copies, login)
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE_WITH_DEFAULT(Layout, source, options)
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE_WITH_DEFAULT(NodeState::SeenMember, member_s, fenced)
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE_WITH_DEFAULT(RememberedClients, bypassing, address, shut_out, epoch)
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE_WITH_DEFAULT(BackupState, report, is_fault_certain, archived_s, retry_s, server_pid)
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE_WITH_DEFAULT(State, helper, repairs, last_known, layout, members, comparison,
                                                failure, port_is_closed, served_ms, served_epoch, copies,
                                                copies_since_s, clients, backups, problems)

std::string to_text(const State& state) {
  nlohmann::json all = state;
  all["version"] = state_version;
  return all.dump(1, ' ', false, nlohmann::json::error_handler_t::replace) + "\n";
}

State parse_state(std::string_view text) {
  try {
    const auto all = nlohmann::json::parse(text);
    return all.at("version") == state_version ? all.get<State>() : State{};
  } catch (const nlohmann::json::exception&) {
    return {};
  }
}

StateFile::StateFile(const agents::Paths& paths, std::string_view resource)
    : base_(fmt::format("{}/systole-mysql-{}.", paths.state, resource)) {}

Result<State> StateFile::read() const {
  const auto text = read_file(beside("state"));
  if (!text) return text.error().code == Errc::not_found ? Result<State>(State{}) : text.error();
  thread_local std::pair<std::string, State> last;  // the helper reads the same text many times a second
  if (last.first != *text) last = {*text, parse_state(*text)};
  return last.second;
}

State StateFile::read_or_empty() const {
  auto state = read();
  return state ? std::move(*state) : State{};
}

Result<void> StateFile::change(const std::function<void(State&)>& change) const {
  if (const auto made = is_folder(folder_of(base_)) ? Result<void>() : make_folder(folder_of(base_)); !made)
    return made;
  static const auto administrators = local_group_id("haclient");
  const auto change_text = [&](const auto& text) {
    State state = text ? parse_state(*text) : State{};
    change(state);
    return std::optional(to_text(state));
  };
  return agents::change_file(beside("state"), false, boot_time() + other_writer_timeout, change_text,
                             {.group = administrators});
}

Result<void> StateFile::remove() const {
  for (const std::string& path : {beside("state"), beside("lock")})
    if (const auto removed = remove_file(path); !removed) return removed;
  return {};
}

std::optional<HelperState> StateFile::helper() const {
  const auto process = find_background(beside("helper.pid"));
  if (!process || is_suspended(*process)) return std::nullopt;
  return read_or_empty().helper;
}

// Unlike flock(), this kind of lock is not inherited, so a proxy or a server that is started meanwhile does not keep
// it. No other user may open the file, because a reader could lock it, too.
Result<Lock> StateFile::lock_instance() const {
  const std::string folder = folder_of(base_);
  if (const auto made = is_folder(folder) ? Result<void>() : make_folder(folder); !made) return made.error();
  const std::string path = beside("lock");
  Fd file(::open(path.c_str(), O_WRONLY | O_CREAT | O_NONBLOCK | O_NOFOLLOW | O_CLOEXEC, 0600));
  if (!file) return errno_error(fmt::format("opening '{}'", path));
  struct flock whole {};
  whole.l_type = F_WRLCK;
  if (::fcntl(file.get(), F_SETLK, &whole) == 0) return Lock(std::make_shared<Fd>(std::move(file)));
  if (errno != EAGAIN && errno != EACCES) return errno_error(fmt::format("locking '{}'", path));
  const bool is_known = ::fcntl(file.get(), F_GETLK, &whole) == 0 && whole.l_type != F_UNLCK;
  return Error{errc::locked, fmt::format("{} is changing this server",
                                         is_known ? fmt::format("process {}", whole.l_pid) : "another process")};
}

std::string local_timestamp() {
  return local_time(std::time(nullptr), "%Y-%m-%d %H:%M:%S");
}

}  // namespace systole::mysql
