// SPDX-License-Identifier: GPL-2.0-or-later
// The commands that file a SettingsRequest with this node's crmd, and carry it out. If a command dies or times out,
// crmd has the request finished (ADR 65).
#pragma once

#include <vector>

#include "common/client/daemon_link.hpp"
#include "common/client/tool.hpp"
#include "common/config/write_cluster_conf.hpp"
#include "tools/cluster/settings_request.hpp"

namespace systole::tools {

/// Sets shared words of cluster.conf. Returns whether a member lacked them; only then is `in_cib` changed, too.
Result<bool> set_words(SocketLink& daemon, const Console& console, const config::Words& words,
                       const std::vector<CibSetting>& in_cib, bool dry_run);
/// `systole keygen --rotate`.
int rotate_key(SocketLink& daemon, const Console& console);
/// `systole config resume`, which crmd runs while this node has a request.
int resume_request(SocketLink& daemon, const Console& console);

}  // namespace systole::tools
