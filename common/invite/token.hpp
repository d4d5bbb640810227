// SPDX-License-Identifier: GPL-2.0-or-later
// The secret of one invitation, which the administrator copies from one terminal to another: 128 random bits and a
// checksum of 12 bits, as 28 letters and digits that cannot be confused (Crockford's alphabet). The checksum detects
// typing errors before anything is sent.
#pragma once

#include <array>
#include <string>
#include <string_view>

#include "common/base/result.hpp"

namespace systole::invite {

inline constexpr std::size_t token_bytes = 16;
using Token = std::array<unsigned char, token_bytes>;

Result<Token> random_token();
/// Returns a token that admits only a witness. It does not reveal the other one.
Token token_for_witness(const Token& token);

/// "XXXX-XXXX-XXXX-XXXX-XXXX-XXXX-XXXX".
std::string to_text(const Token& token);

/// Accepts any case, and ignores hyphens and blanks; O is 0, I and L are 1. The error never contains the token.
Result<Token> parse_token(std::string_view text);

}  // namespace systole::invite
