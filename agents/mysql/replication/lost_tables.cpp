// SPDX-License-Identifier: GPL-2.0-or-later
// See lost_tables.hpp.
#include "agents/mysql/replication/lost_tables.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <span>

#include "agents/mysql/binlog/created_tables.hpp"
#include "agents/mysql/replication/mapped_file.hpp"
#include "agents/mysql/replication/must_follow.hpp"
#include "agents/mysql/replication/rejoin_mark.hpp"
#include "common/base/sql_identifier.hpp"
#include "common/base/text.hpp"
#include "common/clock/clock.hpp"

namespace systole::mysql {

Result<void> look_for_lost_tables(Server& server, const Settings& settings, bool replica, Deadline deadline) {
  const auto index = server.ask("SELECT @@global.log_bin_index", deadline);
  if (!index) return index.error();
  const auto logs = map_logs(index->value(), settings);
  if (!logs) return logs.error();
  // The newest log belongs to this start, and the one before it may belong to a failed start.
  const std::span<const LogFile> all(logs->files);
  const std::size_t before = all.empty() ? 0 : all.size() - 1, looked_at = std::min<std::size_t>(before, 2);
  const auto created = created_with_rows(all.subspan(before - looked_at, looked_at));
  if (!created) return created.error();
  std::vector<std::string> lost;
  for (const auto& [schema, table] : *created) {
    const auto found = server.ask(
        fmt::format("SELECT COUNT(*) FROM information_schema.TABLES WHERE TABLE_SCHEMA = {} AND TABLE_NAME = {}",
                    server.quoted(schema), server.quoted(table)),
        deadline);
    if (!found) return found.error();
    if (found->value() == "0") lost.push_back(sql_identifier(schema) + "." + sql_identifier(table));
  }
  if (lost.empty()) return {};
  if (replica)
    if (const auto marked = MustFollow(settings).set(); !marked) return marked;
  return LostTables(settings).set(join(lost, ", ") + "\n");
}

Result<void> drop_lost_tables(Server& server, const Settings& settings, Deadline deadline) {
  const LostTables mark(settings);
  if (!mark.is_set()) return {};
  const auto names = mark.text();
  if (!names) return names.error();
  if (const auto dropped = server.run("DROP TABLE IF EXISTS " + *names, deadline); !dropped) return dropped;
  return mark.remove();
}

std::string why_a_copy_is_needed(const Settings& settings) {
  if (EmptyMark(settings).is_set()) return "its database was recreated and is empty";
  const auto lost = LostTables(settings).text();
  return lost ? fmt::format("crash recovery removed tables that the primary may have: {}", *lost) : std::string{};
}

}  // namespace systole::mysql
