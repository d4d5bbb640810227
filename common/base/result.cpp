// SPDX-License-Identifier: GPL-2.0-or-later
// The exception for an unchecked Result, and errors made from errno.
#include "common/base/result.hpp"
#include <cerrno>
#include <cstdio>
#include <cstdlib>
#include <cstring>

namespace systole {

void throw_exception_from_error(const Error& error, const boost::source_location& where) {
  throw std::runtime_error(std::string(where.file_name()) + ": unchecked error: " + error.what);
}

Error errno_error(std::string tried, int errno_value) {
  const Errc code = errno_value == EACCES || errno_value == EPERM ? Errc::permission
                    : errno_value == ENOENT                       ? Errc::not_found
                                                                  : Errc::io;
  return {code, std::move(tried) + ": " + std::strerror(errno_value)};
}

Error errno_error(std::string tried) {
  return errno_error(std::move(tried), errno);
}

// Prints the last message of a process with a broken invariant, and aborts it.

void ensure_failed(const char* condition, const char* file, int line) {
  std::fprintf(stderr, "systole: internal error: %s (%s:%d); this process exits\n", condition, file, line);
  std::abort();
}

}  // namespace systole
