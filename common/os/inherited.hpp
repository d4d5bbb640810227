// SPDX-License-Identifier: GPL-2.0-or-later
// What a program inherits when root starts it as another user. That user can read all of it, and an administrator's
// shell may have secrets under any name.
#pragma once

#include <sys/stat.h>

#include "common/base/text.hpp"
#include "common/os/process.hpp"

namespace systole {

/// Returns the variables that set the paths, the language, the time zone, the loader and the modes of files.
inline Environment inherited_by_another_user(Environment env) {
  static const auto names =
      words("PATH TMPDIR TZ LANG UMASK UMASK_DIR MYSQL_HOME MARIADB_HOME OPENSSL_CONF RES_OPTIONS");
  std::erase_if(env, [](const auto& variable) {
    return !has(names, variable.first) && !variable.first.starts_with("LC_") && !variable.first.starts_with("LD_");
  });
  // With libpam-tmpdir, root has a private one.
  struct stat folder = {};
  if (env.contains("TMPDIR") && ::stat(env["TMPDIR"].c_str(), &folder) == 0 && folder.st_uid == 0 &&
      (folder.st_mode & (S_IWGRP | S_IWOTH)) == 0)
    env.erase("TMPDIR");
  return env;
}

}  // namespace systole
