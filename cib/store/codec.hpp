// SPDX-License-Identifier: GPL-2.0-or-later
// The format of the two durable records. A document and its stamp are in one file, so that one rename replaces both.
// The text is followed by a last line that is an XML comment:
//
//   <!-- systole term=7 node=1 index=42 history=5.2.38,6.1.40 digest=<64 hex digits> -->
//
// The BLAKE2b-256 digest covers the text and the stamp. history lists earlier stamps as term.node.index, if there are
// any. Every XML tool can read such a file. Editing it by hand breaks the digest on purpose, because changes must go
// through the cluster (cibadmin). The vote is one similar line.
#pragma once

#include <string>
#include <string_view>

#include "common/base/ids.hpp"
#include "common/base/result.hpp"

namespace systole::cib {

std::string encode(const Stamped& stamped);
/// Errc::corrupt says what is wrong: cut short, no stamp, or a wrong digest.
Result<Stamped> decode(std::string_view bytes);

std::string encode(const Vote& vote);
Result<Vote> decode_vote(std::string_view bytes);

}  // namespace systole::cib
