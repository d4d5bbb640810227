// SPDX-License-Identifier: GPL-2.0-or-later
// See must_follow.hpp.
#include "agents/mysql/replication/must_follow.hpp"

#include "common/base/text.hpp"

namespace systole::mysql {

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
