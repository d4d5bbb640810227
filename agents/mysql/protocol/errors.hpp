// SPDX-License-Identifier: GPL-2.0-or-later
// The error codes of the database code on which callers act, beside those of Errc. No caller acts on
// Errc::refused: it only means that a person must read the text.
#pragma once

#include "common/base/result.hpp"

namespace systole::mysql::errc {

/// The database cannot follow the primary as it is. It needs a rollback or a new copy.
inline constexpr Errc diverged{100};
/// Received transactions were not applied, because the applier has stopped or replication was restarted.
inline constexpr Errc not_applied{101};
/// Another node has changed the primary record.
inline constexpr Errc conflict{102};
/// Another process holds a lock, such as the instance's.
inline constexpr Errc locked{103};
/// The user has pressed Ctrl-C.
inline constexpr Errc interrupted{104};
/// An operation that a command waits for has failed.
inline constexpr Errc operation_failed{105};
/// The binary log does not continue a backup's archive, and never will.
inline constexpr Errc archive_ended{106};

}  // namespace systole::mysql::errc
