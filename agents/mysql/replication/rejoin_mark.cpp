// SPDX-License-Identifier: GPL-2.0-or-later
#include "agents/mysql/replication/rejoin_mark.hpp"
#include <fmt/format.h>
#include "common/base/text.hpp"

namespace systole::mysql {

Result<std::string> RejoinMark::set_once(const std::string& receipt) const {
  if (auto present = text(); present && !present->empty()) return *present;
  if (const auto written = set(receipt + "\n"); !written) return written.error();
  return receipt;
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

void MustFollow::set_target(const GtidList& position) const {
  if (is_set()) [[maybe_unused]]
    const auto kept = set(to_string(position) + "\n");
}

void MustFollow::clear_when_reached(const GtidList& applied) const {
  const auto text = whole_text();      // "\n" is a valid position, too: the primary had no transaction yet
  if (!text || text->empty()) return;  // the mark is not set, or no primary was asked yet
  const auto position = parse_gtids(trim(*text));
  if (position && contains(applied, *position)) [[maybe_unused]]
    const auto gone = remove();
}

}  // namespace systole::mysql
