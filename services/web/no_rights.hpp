// SPDX-License-Identifier: GPL-2.0-or-later
// A process that parses what strangers send has no rights and sees no files.
#pragma once

#include <sys/types.h>

#include "common/base/result.hpp"

namespace systole::http {

/// Makes this process, which has one thread, that of the user systole-web, or else of the user nobody. `folder` becomes
/// its root directory, and must contain nothing of value. From then on, the process ends with `parent`.
Result<void> give_up_rights(const char* folder, pid_t parent);

}  // namespace systole::http
