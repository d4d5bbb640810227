// SPDX-License-Identifier: GPL-2.0-or-later
#include "agents/mysql/server/manifest.hpp"
#include <fmt/format.h>
#include <sys/random.h>
#include <algorithm>
#include <cstdint>
#include <map>
#include <nlohmann/json.hpp>
#include "agents/kit/shared_file.hpp"
#include "agents/mysql/server/process.hpp"
#include "common/base/text.hpp"
#include "common/os/clock.hpp"
#include "common/os/files.hpp"
#include "common/os/folders.hpp"

namespace systole::mysql {
namespace {

constexpr std::string_view mark_prefix = "systole_";

constexpr int manifest_version = 1;
constexpr Duration other_writer_timeout = 5s;

using Marks = std::map<std::string, std::string>;

/// A manifest of a later version may have a mark that forbids something, so it is never read in part.
Result<Marks> marks_in(const std::string& text, const std::string& path) {
  thread_local std::optional<std::pair<std::string, Marks>> last;  // the helper reads the same text at every sample
  if (last && last->first == text) return last->second;
  auto manifest = nlohmann::json::parse(text, nullptr, false);
  const auto is_text = [](const nlohmann::json& mark) {
    return mark.is_string() && mark.get_ref<const std::string&>().find('\0') == std::string::npos;
  };
  if (manifest.is_object() && manifest["version"] == manifest_version && manifest["marks"].is_object() &&
      std::all_of(manifest["marks"].begin(), manifest["marks"].end(), is_text))
    return last.emplace(text, manifest["marks"].get<Marks>()).second;
  return Error{
      Errc::corrupt,
      fmt::format(
          "'{}' is damaged, or was written by a later version of Systole: see recovery.md, 'A damaged manifest'",
          path)};
}

/// Stands for an empty state.
constexpr std::string_view nothing = "nothing";

ManifestEntry mark_of_copy(const Settings& settings, const std::string& folder) {
  return {settings, folder, "copied"};
}

/// The identity becomes a field of the primary record, so only these characters are allowed.
bool is_word(const std::string& text) {
  return !text.empty() && text.size() <= 32 &&
         std::ranges::all_of(text, [](char c) { return (c >= '0' && c <= '9') || (c >= 'a' && c <= 'f'); });
}

}  // namespace

ManifestEntry::ManifestEntry(const Settings& settings, const std::string& folder, std::string_view name)
    : owner_(settings), name_(name), manifest_(fmt::format("{}/{}manifest", folder, mark_prefix)) {}

bool ManifestEntry::is_set() const {
  return whole_text().has_value();
}

bool ManifestEntry::may_be_set() const {
  const auto text = whole_text();
  return text || text.error().code != Errc::not_found;
}

Result<void> ManifestEntry::enter(const std::optional<std::string>& text) const {
  const auto change = [&](std::optional<std::string> before) -> Result<std::optional<std::string>> {
    auto marks = before ? marks_in(*before, manifest_) : Marks{};
    if (!marks) return marks.error();
    marks->erase(name_);
    if (text) std::ranges::replace((*marks)[name_] = *text, '\0', ' ');
    if (marks->empty()) return std::optional<std::string>();
    const nlohmann::json manifest{{"version", manifest_version}, {"marks", *marks}};
    return std::optional(manifest.dump(1, ' ', false, nlohmann::json::error_handler_t::replace) + "\n");
  };
  const auto rights = owner_.rights();
  if (!rights) return rights.error();
  return agents::change_file(manifest_, true, boot_time() + other_writer_timeout, change);
}

Result<void> ManifestEntry::set(const std::string& text) const {
  return enter(text);
}

Result<std::string> ManifestEntry::whole_text() const {
  const Error unset{Errc::not_found, fmt::format("the database has no mark '{}'", name_)};
  if (!may_exist(manifest_)) return unset;
  const auto rights = owner_.rights();
  if (!rights) return Error{Errc::io, rights.error().what};
  const auto text = read_file(manifest_);
  const auto marks = text ? marks_in(*text, manifest_) : text.error();
  if (!marks) return marks.error();
  return marks->contains(name_) ? Result<std::string>(marks->at(name_)) : unset;
}

Result<std::string> ManifestEntry::text() const {
  const auto text = whole_text();
  return text ? Result<std::string>(std::string(trim(*text))) : text.error();
}

Result<void> ManifestEntry::remove() const {
  return may_be_set() ? enter(std::nullopt) : Result<void>();
}

Result<void> remove_marks(const Settings& settings) {
  const auto names = list_folder(settings.datadir);
  if (!names) return names.error();
  for (const std::string& name : *names) {
    const std::string path = fmt::format("{}/{}", settings.datadir, name);
    if (!name.starts_with(mark_prefix) || is_folder(path)) continue;  // a directory is a database
    if (const auto gone = Owner(settings).remove_file(path); !gone) return gone;
  }
  return {};
}

Result<void> mark_as_copied(const Settings& settings, const std::string& copy, const GtidList& state) {
  return mark_of_copy(settings, copy).set(fmt::format("{}\n", state.empty() ? std::string(nothing) : to_string(state)));
}

Result<std::optional<GtidList>> copied_at(const Settings& settings) {
  const ManifestEntry mark = mark_of_copy(settings, settings.datadir);
  const auto text = mark.text();
  if (!text && text.error().code == Errc::not_found) return std::optional<GtidList>{};
  if (!text) return text.error();
  if (trim(*text) == nothing) return std::optional<GtidList>(std::in_place);
  const auto position = parse_gtids(*text);
  if (position && !position->empty()) return position;
  return Error{Errc::corrupt,
               fmt::format("'{}' is a copy, but it is unknown at which position it continues: make a new copy",
                           settings.datadir)};
}

Result<void> forget_copied(const Settings& settings) {
  return mark_of_copy(settings, settings.datadir).remove();
}

Result<std::string> database_identity(const Settings& settings) {
  const auto text = identity_mark(settings).text();
  if (!text && text.error().code != Errc::not_found) return text;
  return text && is_word(*text) ? *text : std::string(no_database);
}

Result<std::string> give_identity(const Settings& settings) {
  const auto known = database_identity(settings);
  if (!known || *known != no_database || !may_exist(settings.datadir + "/mysql")) return known;
  std::uint64_t bits = 0;
  while (::getrandom(&bits, sizeof bits, 0) != sizeof bits) continue;
  const std::string made = fmt::format("{:016x}", bits);
  return identity_mark(settings).set(made + "\n") ? made : std::string(no_database);
}

Result<bool> restore_identity(const Settings& settings, const ServerProcess& server, const std::string& identity,
                              bool is_incomplete) {
  const auto found = identity_mark(settings).text();
  if (!found && found.error().code != Errc::not_found) return found.error();
  if (identity == no_database || (found && *found == identity)) return false;
  if (server.ended_by(Deadline::in(0s))) return false;  // last, so that it ran when the manifest was read
  auto done = is_incomplete ? IncompleteMark(settings).set_once("its manifest was removed") : Result<void>();
  if (done) done = identity_mark(settings).set(identity + "\n");
  return done ? Result<bool>(true) : done.error();
}

/// The one that was added last comes first.
Result<std::vector<std::string>> ReadOnlyIds::all() const {
  const auto found = text();
  if (!found && found.error().code != Errc::not_found) return found.error();
  return words(found ? *found : "");
}

Result<void> ReadOnlyIds::add(std::initializer_list<std::uint32_t> ids) const {
  constexpr std::size_t kept_max = 64;
  auto known = all();
  if (!known) return known.error();
  const std::vector<std::string> before = *known;
  for (const std::uint32_t id : ids) {
    std::erase(*known, std::to_string(id));
    known->insert(known->begin(), std::to_string(id));
  }
  if (*known == before) return {};
  known->resize(std::min(known->size(), kept_max));
  return set(join(*known, " "));
}

Result<std::string> RejoinMark::set_once(const std::string& archive) const {
  if (auto present = text(); present ? !present->empty() : present.error().code != Errc::not_found) return present;
  if (const auto written = set(archive + "\n"); !written) return written.error();
  return archive;
}

Result<std::string> IncompleteMark::reason() const {
  auto why = text();
  return !why && why.error().code == Errc::not_found ? Result<std::string>(std::string{}) : why;
}

Result<void> IncompleteMark::set_once(const std::string& reason) const {
  if (const auto before = text(); before && !before->empty()) return {};
  const auto written = set(reason + "\n");
  if (written) return {};
  return Error{Errc::io, fmt::format("cannot mark the database as incomplete: {}", written.error().what)};
}

std::string IncompleteMark::note(const std::string& found) const {
  if (const auto before = text(); before && !before->empty()) return *before;
  if (found.empty()) return found;
  const auto stored = set_once(found);
  return stored ? found : fmt::format("{} ({})", found, stored.error().what);
}

Result<void> MustFollow::set_target(const History& position) const {
  return may_be_set() ? set(to_string(position) + "\n") : Result<void>();
}

void MustFollow::clear_when_reached(const History& applied) const {
  const auto text = whole_text();      // "\n" is a valid position, too: the primary had no transaction yet
  if (!text || text->empty()) return;  // the mark is not set, or no primary was asked yet
  const auto position = parse_history(trim(*text));
  if (position && contains(applied, *position)) [[maybe_unused]]
    const auto gone = remove();
}

}  // namespace systole::mysql
