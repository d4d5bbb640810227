// SPDX-License-Identifier: GPL-2.0-or-later
// The mark of a server that was started as a replica. Crash recovery may have removed transactions that only the other
// nodes still have, so the server must not be promoted until it has caught up with a primary.
#pragma once

#include <string>

#include "agents/mysql/binlog/gtid.hpp"
#include "agents/mysql/server/datadir_mark.hpp"
#include "agents/mysql/server/settings.hpp"

namespace systole::mysql {

class MustFollow : public DatadirMark {
 public:
  explicit MustFollow(const Settings& settings) : MustFollow(settings, settings.datadir) {}
  /// The mark of a copy that the server does not use yet.
  MustFollow(const Settings& settings, const std::string& copy) : DatadirMark(settings, copy, "must_follow") {}
  /// Stores the position to reach, once a primary has reported it.
  void set_target(const GtidList& position) const;
  void clear_when_reached(const GtidList& applied) const;
};

}  // namespace systole::mysql
