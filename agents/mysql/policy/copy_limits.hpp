// SPDX-License-Identifier: GPL-2.0-or-later
// Limits automatic copies. An application can make a replica differ from its primary again and again, for example with
// a MEMORY table. Each copy loads the primary, and the database that it replaces takes disk space. Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>

namespace systole::mysql {

/// The copies that this node has received in a row.
struct CopySeries {
  unsigned count = 0;
  std::int64_t last_s = 0;  // when the last one was started, in seconds since boot
  std::uint64_t epoch = 0;  // of the primary record at that time; 0: there was none
};
CopySeries after_copy(const CopySeries& before, std::int64_t now_s, std::uint64_t epoch);

/// When a copy replaces a database that cannot follow (the parameter `reseed`).
enum class CopyPolicy { automatic, asked_for, never };

struct CopyFacts {
  CopySeries series = {};
  std::int64_t now_s = 0;
  std::uint64_t epoch = 0;
  std::size_t set_aside = 0;  // replaced databases that only a person may delete
  bool asked = false;         // a person wants this copy
  CopyPolicy policy = CopyPolicy::automatic;
  bool is_undecided = false;  // the database may have rows that the primary lacks
};

/// Returns why the agent must not make this copy by itself; "": it may.
std::string why_copy_needs_person(const CopyFacts& facts);

/// Returns why the next copy must wait; "": it can begin.
std::string why_copy_waits(const CopyFacts& facts);
/// Returns whether the present database need not be kept although it differs from the primary's. It was copied from
/// this very primary, which has run ever since, and an earlier database already shows the difference. Its errant
/// transactions must still be archived.
bool is_disposable(const CopyFacts& facts);

}  // namespace systole::mysql
