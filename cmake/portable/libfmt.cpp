// SPDX-License-Identifier: GPL-2.0-or-later
// fmt as a static library, which Debian 12 does not have. The compiler is told to keep the inline functions of fmt's
// header-only mode, so that they are compiled once for all files.
#define FMT_HEADER_ONLY
#include <fmt/format.h>

#include <locale>

// fmt/chrono.h calls this template without seeing its definition. An optimized build would only inline it here.
template std::locale fmt::detail::locale_ref::get<std::locale>() const;
