// SPDX-License-Identifier: GPL-2.0-or-later
#include "agents/mysql/record/helper_state.hpp"
#include <fmt/format.h>
#include <unistd.h>
#include <algorithm>
#include <array>
#include <ctime>
#include <filesystem>
#include "agents/kit/resident.hpp"
#include "common/base/text.hpp"
#include "common/os/child.hpp"
#include "common/os/files.hpp"
#include "common/os/local_time.hpp"

namespace systole::mysql {
namespace {

constexpr std::array all_states{SyncState::replica, SyncState::in_sync, SyncState::solo,    SyncState::joining,
                                SyncState::sync,    SyncState::stalled, SyncState::outdated};

/// Ignores lines that it does not understand.
HelperState parse_helper_state(std::string_view text) {
  HelperState state{.outdated = true};
  for (const std::string& line : split(text, '\n')) {
    const std::size_t equals = line.find('=');
    if (equals == std::string::npos) continue;
    const std::string key = line.substr(0, equals), value = line.substr(equals + 1);
    if (key == "version") state.outdated = value != helper_version;
    if (key == "record") state.record = parse_record(value).value_or(Record{});
    if (key == "durability") state.durability = parse_durability(value).value_or(Durability::lossless);
    if (key == "since") state.since = value;
    if (key == "complaint") state.complaint = value;
    if (key == "undone") state.undone = value;
    if (key == "replaced") state.replaced = value;
    if (key == "disk_hangs") state.disk_hangs = value == "1";
    if (key != "state") continue;
    for (const SyncState each : all_states)
      if (value == to_string(each)) state.state = each;
  }
  return state;
}

RejoinState parse_rejoin_state(std::string_view text) {
  RejoinState state;
  for (const std::string& line : split(text, '\n')) {
    const std::size_t equals = line.find('=');
    if (equals == std::string::npos) continue;
    const std::string key = line.substr(0, equals), value = line.substr(equals + 1);
    if (key == "needs_copy") state.needs_copy = value == "1";
    if (key == "wants_copy") state.wants_copy = value == "1";
    if (key == "since") state.since = value;
    if (key == "text") state.text = value;
    if (key == "obstacle") state.obstacle = value;
  }
  return state;
}

std::string read_mark(const std::string& folder) {
  return folder + "/.read";
}

}  // namespace

std::string to_text(const HelperState& state) {
  return fmt::format(
      "version={}\nstate={}\nrecord={}\ndurability={}\nsince={}\ncomplaint={}\nundone={}\nreplaced={}\n"
      "disk_hangs={:d}\n",
      helper_version, to_string(state.state), to_string(state.record), to_string(state.durability), state.since,
      state.complaint, state.undone, state.replaced, state.disk_hangs);
}

std::string local_timestamp() {
  return local_time(std::time(nullptr), "%Y-%m-%d %H:%M:%S");
}

std::string helper_file(const agents::Paths& paths, std::string_view resource, std::string_view kind) {
  return fmt::format("{}/systole-mysql-{}.helper.{}", paths.state, resource, kind);
}

std::optional<HelperState> read_helper_state(const agents::Paths& paths, std::string_view resource) {
  const auto helper = find_background(helper_file(paths, resource, "pid"));
  if (!helper || is_suspended(*helper)) return std::nullopt;
  const auto state = read_file(helper_file(paths, resource, "state"));
  return state ? parse_helper_state(*state) : HelperState{};
}

std::string rejoin_file(const agents::Paths& paths, std::string_view resource, std::string_view kind) {
  return fmt::format("{}/systole-mysql-{}.rejoin.{}", paths.state, resource, kind);
}

std::string to_text(const RejoinState& state) {
  return fmt::format("needs_copy={}\nwants_copy={}\nsince={}\ntext={}\nobstacle={}\n", state.needs_copy ? 1 : 0,
                     state.wants_copy ? 1 : 0, state.since, state.text, state.obstacle);
}

std::optional<RejoinState> rejoin_state(const agents::Paths& paths, std::string_view resource) {
  const auto text = read_file(rejoin_file(paths, resource, "state"));
  const bool running = agents::may_be_running(rejoin_file(paths, resource, "pid"));
  if (!text && !running) return std::nullopt;
  RejoinState state = text ? parse_rejoin_state(*text) : RejoinState{.text = "begins", .since = local_timestamp()};
  state.running = running;
  return state;
}

bool copy_is_asked_for(const agents::Paths& paths, std::string_view resource) {
  return ::access(rejoin_file(paths, resource, "asked").c_str(), F_OK) == 0;
}

std::string requested_replacement(const agents::Paths& paths, std::string_view resource) {
  const auto text = read_file(rejoin_file(paths, resource, "asked"));
  return text ? std::string(trim(*text)) : std::string{};
}

void forget_request(const agents::Paths& paths, std::string_view resource) {
  ::unlink(rejoin_file(paths, resource, "asked").c_str());
}

// Names of receipts begin with the time.

namespace fs = std::filesystem;

std::string receipts_folder(const agents::Paths& paths) {
  return paths.kept + "/rejoin";
}

std::set<std::string> receipts_in(const std::string& folder, const std::string& resource) {
  std::set<std::string> names;
  std::error_code none;
  for (const auto& entry : fs::directory_iterator(folder, none)) {
    const std::string name = entry.path().filename().string();
    const bool is_receipt = !name.starts_with("unfinished-") && !name.starts_with('.');
    if (is_receipt && (resource.empty() || name.ends_with("-" + resource))) names.insert(name);
  }
  return names;
}

std::string receipt_name(std::string_view start, std::string_view resource, bool lost) {
  return std::string(start) + (lost ? "-lost-" : "-") + std::string(resource);
}

Receipts unread_receipts(const std::string& folder, const std::string& resource) {
  std::set<std::string> names = receipts_in(folder, resource);
  if (names.empty()) return Receipts::none;
  if (const auto read = read_file(read_mark(folder)))
    names.erase(names.begin(), names.upper_bound(std::string(trim(*read))));
  const auto is_lost = [&](const std::string& name) { return name.ends_with(receipt_name("", resource, true)); };
  return names.empty() ? Receipts::none : std::ranges::any_of(names, is_lost) ? Receipts::lost : Receipts::errant;
}

Result<void> mark_receipts_as_read(const std::string& folder) {
  const std::set<std::string> names = receipts_in(folder, "");
  return names.empty() ? Result<void>() : write_file(read_mark(folder), *names.rbegin() + "\n", true);
}

}  // namespace systole::mysql
