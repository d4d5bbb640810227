// SPDX-License-Identifier: GPL-2.0-or-later
// Publishes results in the cluster, and reads those of the other nodes. Each call runs a program, so a value is
// published again only if it has changed, if it is old (the cluster may have forgotten it), or if the caller insists.
#pragma once

#include "agents/kit/attributes.hpp"
#include "agents/ocf/mysql-replication/judge.hpp"

namespace systole::mysql_replication {

class Publisher {
 public:
  Publisher(agents::Call& call, const Settings& settings, Memory& memory);

  void notify(const Verdict& verdict, bool insist);
  /// Call this when nothing watches the server any longer.
  void withdraw();

 private:
  /// Returns whether another step may follow at once.
  bool take(ReaderStep step);
  /// Returns what all other nodes have published; nullopt if that could not be read.
  std::optional<std::vector<ReaderView>> views();
  void publish(const std::string& name, const std::string& value, std::string& reported, bool insist);
  void publish_score(const Score& score, bool insist);
  Time deadline() const;
  std::string mark_name() const { return "late-" + settings_.reader_attribute; }

  agents::Call& call_;
  const Settings& settings_;
  Memory& memory_;
  agents::Attributes attributes_;
  ReaderLimits limits_;
  std::int64_t now_ms_ = 0;
};

}  // namespace systole::mysql_replication
