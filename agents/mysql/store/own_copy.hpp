// SPDX-License-Identifier: GPL-2.0-or-later
// This node's copy of the record, on its disk: all that a node knows if it starts alone. Beside it lies the operator's
// confirmation of one version of it. The nodes that were members since the last boot are in the state file.
#pragma once

#include <optional>
#include <string>

#include "agents/kit/values.hpp"
#include "agents/mysql/protocol/ports.hpp"
#include "agents/mysql/store/state_file.hpp"

namespace systole::mysql {

class OwnCopy : public NodeState {
 public:
  /// `resource` is the name without a clone's instance number.
  OwnCopy(const agents::Paths& paths, const std::string& resource);

  Result<Record> read() const override;
  Result<void> keep(const Record& record) const override;
  std::optional<Record> operator_confirmed(const std::string& identity) const override;
  void clear_override() const override;
  Result<SeenMembers> seen_members() const override;
  void keep_members(const SeenMembers& all) const override;
  Result<Repairs> repairs() const override;
  Result<void> change_repairs(const std::function<void(Repairs&)>& change) const override;

  /// Returns whether the node was the primary without a replica in sync when it last served. All of its transactions
  /// were acknowledged then, so those that a successor lacks are lost writes. True if the copy cannot be read.
  bool was_primary_alone(const std::string& node) const;
  /// Creates a spare file if there is none, with which keep() also works on a full disk. Fails if keep() would fail.
  Result<void> reserve_room() const;
  Result<void> set_override(const Record& record, const std::string& identity) const;
  /// Removes these files and the state file, when this node no longer has the database. Succeeds if there are none.
  Result<void> remove() const;

 private:
  struct Contents {
    Record present = {};
    Record deposed = {};  // a second line: the last record of a primary that was replaced alone, until it has rejoined
  };
  Result<Contents> contents() const;

  std::string path_, override_path_, spare_path_;
  StateFile state_;
};

}  // namespace systole::mysql
