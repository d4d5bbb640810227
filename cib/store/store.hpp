// SPDX-License-Identifier: GPL-2.0-or-later
// What a node must still know after a power failure: its newest configuration, and its vote. Uses a Disk port, so that
// tests can make every step fail.
//
// Files: cib.xml (the document and its stamp), cib-<index>.xml (the newest history_max earlier ones), term (the vote),
// cib-damaged-<when>.xml (damaged ones, for the administrator), cib-lost-<when>.xml (those overruled by another node's
// configuration).
//
// On a full disk, earlier documents are deleted to make room: a node that can no longer store anything has no vote.
//
// A damaged document is not like a missing one. A node that uses an older document instead may have lost a write that
// it acknowledged, and must store the leader's document before it votes or leads (Loaded::may_have_forgotten). This
// survives restarts: cib.xml is missing beside other cib-*.xml files until the next save.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <vector>

#include "cib/store/disk.hpp"
#include "common/base/ids.hpp"

namespace systole::cib {

struct Loaded {
  std::optional<Stamped> newest;    // nullopt: this node has never stored a configuration
  bool may_have_forgotten = false;  // newest (or nullopt) replaces a newer document that is damaged or missing
  std::vector<std::string> notes;   // for the administrator: which file, why, and what was done
};

class Store {
 public:
  static constexpr std::size_t history_default = 20;
  explicit Store(ports::Disk& disk, std::size_t history_max = history_default);

  /// Loads the newest valid document. when: part of the name for a damaged file that is put aside, such as
  /// "20260102-030405". An Error means that the directory cannot be read, so it is unknown whether a document is
  /// stored.
  Result<Loaded> load(const std::string& when);
  /// When this returns, the document is durable. After an Error, either the old or the new document is stored.
  /// Saving the stored document again checks the disk. To spare flash memory, most of these checks write nothing.
  Result<void> save(const Stamped& stamped);

  /// Returns a vote of term 0 if there is no file. Errc::corrupt: the node may have voted, and must not vote until its
  /// term has increased.
  Result<Vote> load_vote();
  Result<void> save_vote(const Vote& vote);

  /// Saves a configuration that was overruled, and returns the name of its file.
  Result<std::string> keep_lost(const Stamped& stamped, const std::string& when);
  /// Returns the files of all overruled configurations.
  std::vector<std::string> lost();

 private:
  /// Returns the newest one last.
  Result<std::vector<std::string>> history();
  Result<void> recover(Loaded& loaded);
  Result<void> write(const std::string& name, const std::string& bytes);
  void prune();

  ports::Disk& disk_;
  std::size_t history_max_;
  std::optional<Stamp> stored_;  // of cib.xml, once known
  unsigned checks_until_write_ = 0;
};

}  // namespace systole::cib
