// SPDX-License-Identifier: GPL-2.0-or-later
#include "agents/mysql/server/flavor.hpp"

#include "agents/mysql/server/manifest.hpp"
#include "agents/mysql/server/owner.hpp"
#include "agents/mysql/server/replication.hpp"
#include "common/os/folders.hpp"

namespace systole::mysql {

Result<void> note_missing_relay_log(const Preparation& what) {
  const std::string index = what.relay_log_index();
  if (index.ends_with("/.index")) return {};  // the server chooses the name
  const auto listed = indexed_logs(index, what.settings);
  if (!listed && listed.error().code != Errc::not_found) return listed.error();
  if (const auto rights = Owner(what.settings).rights(); !rights)
    return rights.error();
  else if (listed && !listed->empty() && may_exist(listed->back()))
    return {};
  return IncompleteMark(what.settings).set_once("its relay log is gone");
}

}  // namespace systole::mysql
