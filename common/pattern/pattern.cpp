// SPDX-License-Identifier: GPL-2.0-or-later
#include "common/pattern/pattern.hpp"

#include <fmt/format.h>
#include <re2/re2.h>

namespace systole {

namespace {

constexpr std::int64_t memory_max = 1 << 20;  // for one compiled expression

/// Like regcomp() with REG_EXTENDED in the C locale: matches bytes, and line feeds are not special.
re2::RE2::Options options() {
  re2::RE2::Options like_posix(re2::RE2::Latin1);
  like_posix.set_posix_syntax(true);
  like_posix.set_perl_classes(true);   // \w and \s, which the C library supports, too
  like_posix.set_word_boundary(true);  // \b
  like_posix.set_one_line(true);
  like_posix.set_dot_nl(true);
  like_posix.set_never_capture(true);
  like_posix.set_log_errors(false);
  like_posix.set_max_mem(memory_max);
  return like_posix;
}

}  // namespace

Result<Pattern> Pattern::parse(const std::string& text) {
  auto expression = std::make_shared<const re2::RE2>(text, options());
  if (!expression->ok())
    return Error{Errc::invalid,
                 fmt::format("'{}' is not a valid regular expression: {}", text.substr(0, 100), expression->error())};
  return Pattern(std::move(expression));
}

bool Pattern::matches(const std::string& text) const {
  return re2::RE2::PartialMatch(text, *expression_);
}

}  // namespace systole
