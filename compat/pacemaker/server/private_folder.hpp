// SPDX-License-Identifier: GPL-2.0-or-later
// Makes the folder with a connection's shared memory private. libqb opens it to the server's whole group before it asks
// whether to accept the client, and has no option against that: any member could replace a file by a link, which the
// client would follow. So this program defines chmod(), and leaves out that one call.
#pragma once

#include <sys/types.h>

#include "common/base/result.hpp"

namespace systole::pacemaker {

/// Lets this user, and no other, open the files in the folder that libqb has just made. Only the server can create,
/// rename or remove files there. Fails if libqb has made the folder in an unknown way.
Result<void> open_new_folder_to(uid_t user);

}  // namespace systole::pacemaker
