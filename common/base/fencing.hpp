// SPDX-License-Identifier: GPL-2.0-or-later
// What crmd tells agents about fencing.
#pragma once

namespace systole {

/// A private node attribute. It is set while a node that was a member is known to be fenced, and ends when the node is
/// heard again. A node that was fenced without having been seen does not get it: what it did before is unknown.
inline constexpr const char* fenced_attribute = "systole-fenced";

}  // namespace systole
