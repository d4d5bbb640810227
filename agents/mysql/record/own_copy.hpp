// SPDX-License-Identifier: GPL-2.0-or-later
// This node's copy of the record, on its disk: all that a node knows if it starts alone. Two small files lie beside it:
// the operator's confirmation that the other node is out, and the nodes that were members since the last boot (on /run,
// so that a boot deletes it).
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "agents/kit/values.hpp"
#include "agents/mysql/failover/record.hpp"

namespace systole::mysql {

class OwnCopy {
 public:
  /// `resource` is the name without a clone's instance number.
  OwnCopy(const agents::Paths& paths, const std::string& resource);

  /// Returns a record that does not exist() if there is no file. Error corrupt: the file holds no valid record. That
  /// must not count as "no record", because the node would forget which database is the true one.
  Result<Record> read() const;
  /// Returns whether the node was the primary without a replica in sync when it last served. All of its transactions
  /// were acknowledged then, so those that a successor lacks are lost writes. True if the copy cannot be read.
  bool was_primary_alone(const std::string& node) const;
  /// Atomic even if the power fails. A record that is older than the present one is not written. A damaged file is
  /// replaced, but one that cannot be read is not.
  Result<void> keep(const Record& record) const;
  /// Removes all files of this class, when this node no longer has the database. Succeeds if there are none.
  Result<void> remove() const;

  /// Returns the record for which the operator confirmed that the other node is out. That is valid only for the
  /// database of that time: after a disk was replaced, it does not apply to the new one.
  std::optional<Record> operator_confirmed(const std::string& identity) const;
  Result<void> set_override(const Record& record, const std::string& identity) const;
  void clear_override() const;

  struct Sighting {
    std::int64_t member_s = 0;  // when the node was last a member, in seconds since 1970
    bool fenced = false;        // since then, and it has published nothing since
    bool operator==(const Sighting&) const = default;
  };
  using Sightings = std::map<std::string, Sighting>;  // by node
  /// Returns the nodes that were members since this node booted.
  Result<Sightings> seen_members() const;
  /// If this fails, nodes count as never seen, which proves nothing.
  void keep_members(const Sightings& all) const;

 private:
  struct Contents {
    Record present = {};
    Record deposed = {};  // a second line: the last record of a primary that was replaced alone, until it has rejoined
  };
  Result<Contents> contents() const;

  std::string path_, override_path_, seen_path_;
};

}  // namespace systole::mysql
