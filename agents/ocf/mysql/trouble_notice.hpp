// SPDX-License-Identifier: GPL-2.0-or-later
// Publishes the problems of the resident helper's server, and decides whether a disk that cannot be written requires
// another primary.
#pragma once

#include "agents/mysql/record/shared_record.hpp"
#include "agents/mysql/server/settings.hpp"
#include "agents/ocf/mysql/disk_check.hpp"

namespace systole::mysql {

class TroubleNotice {
 public:
  /// `shared` must outlive this object.
  TroubleNotice(const SharedRecord& shared, const Settings& settings, std::string self, std::string resource);

  struct Seen {
    std::optional<Trouble> replication = {};  // of this server, or of the one that is to be brought in sync
    std::string log_folder = {};
    Record record = {};
    bool leads = false;
  };
  /// Call this after each check of the server.
  void step(const Seen& seen);

  /// Returns whether the replica in sync should be promoted, because this server cannot write and that one can.
  /// nullopt: not known yet; what was published before stays valid, because a demotion for lack of space restarts the
  /// helper.
  std::optional<bool> gives_way() const { return gives_way_; }
  /// Returns the problem that the other nodes know about.
  std::optional<Trouble> published() const { return parse_trouble(reported_.value_or("")); }
  /// Returns whether the server's disk is nearly full.
  bool disk_is_scarce() const { return disk_.is_scarce(); }

 private:
  void notify(const std::optional<Trouble>& trouble, Time now);
  bool can_give_way(const Seen& seen) const;

  const SharedRecord& shared_;
  std::string self_, resource_;
  DiskCheck disk_;
  std::optional<bool> gives_way_;
  std::string present_;  // the present problem, as text
  std::optional<std::string>
      reported_;  // what was published last; nullopt: unknown, an earlier helper may have done so
  Time since_{}, next_telling_{}, next_question_{};
};

}  // namespace systole::mysql
