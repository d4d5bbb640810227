// SPDX-License-Identifier: GPL-2.0-or-later
// How a node asks another one for a copy of its database. The joiner publishes a request as a private node attribute,
// and the donor publishes its answer in another one. They do not reveal the key of the transfer, see EphemeralKey.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "agents/kit/attributes.hpp"
#include "common/base/exit_codes.hpp"

namespace systole::mysql {

struct CopyRequest {
  std::string donor;  // the donor's name
  std::string host;   // where the joiner listens
  unsigned port = 0;
  std::string half;  // the joiner's half of the key
  bool operator==(const CopyRequest&) const = default;
};
std::string to_text(const CopyRequest& request);
/// nullopt: the text is not a valid request. Length and characters of each part are checked, because another node wrote
/// it.
std::optional<CopyRequest> parse_copy_request(std::string_view text);

/// Names of the two attributes.
std::string copy_request_name(std::string_view resource);
std::string copy_answer_name(std::string_view resource);

/// Publishes the request of a node on which no instance runs yet, and the report that makes the donor look for it.
/// `request` comes from to_text(); "" withdraws both.
Result<void> publish_first_request(const agents::Attributes& attributes, std::string_view resource,
                                   const std::string& request, Time deadline);

/// Returns the answer with the donor's half of the key, `donor`, to the joiner whose half is `joiner`.
std::string answer_text(std::string_view joiner, std::string_view donor);
/// Returns the donor's half; nullopt if the answer is for another joiner.
std::optional<std::string> half_in_answer(std::string_view text, std::string_view joiner);

}  // namespace systole::mysql
