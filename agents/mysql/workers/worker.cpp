// SPDX-License-Identifier: GPL-2.0-or-later
#include "agents/mysql/workers/worker.hpp"

#include <unistd.h>

namespace systole::mysql {

std::optional<ProcessUser> unprivileged_user(const Settings& settings) {
  if (::geteuid() != 0) return std::nullopt;
  const auto user = user_by_name(settings.user);
  return user ? std::optional(*user) : std::nullopt;
}

}  // namespace systole::mysql
