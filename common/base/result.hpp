// SPDX-License-Identifier: GPL-2.0-or-later
// Errors are values. An Error has a code and a text for the user: what was tried, on what, and why it failed. Only
// main() and the daemon's shell log errors; all other code returns them.
#pragma once

#include <boost/system/result.hpp>
#include <stdexcept>
#include <string>

namespace systole {

enum class Errc {
  invalid,      // the input is malformed or exceeds a limit
  not_found,    // the named object does not exist
  exists,       // the object exists already
  refused,      // valid, but not allowed now (no quorum, not leader, old version)
  schema,       // well-formed XML that is not a valid CIB
  old_version,  // the change is based on an older version than the stored one
  permission,   // file mode or privileges
  io,           // an error of the operating system; the text says which
  corrupt,      // stored data does not match its digest
  timeout,
  not_connected,  // no daemon or no leader answers
  too_big,        // exceeds a limit of limits.hpp
  protocol,       // the peer uses another protocol or protocol version
};

struct Error {
  Errc code{};
  std::string what;
  bool operator==(const Error&) const = default;
};

/// Throws an exception. This happens only if a Result is used without a check, which is a bug.
[[noreturn]] void throw_exception_from_error(const Error& error, const boost::source_location& where);

template <class T>
using Result = boost::system::result<T, Error>;

/// Returns "<tried>: <strerror(errno)>", as Errc::permission (EACCES, EPERM), not_found (ENOENT), or else io.
Error errno_error(std::string tried);
Error errno_error(std::string tried, int errno_value);

// Checks the program's own invariants, in production too. A process with a broken one must end, so that other nodes can
// take over. Never used for input: an invalid packet or CIB is an Error, not a crash.

[[noreturn]] void ensure_failed(const char* condition, const char* file, int line);

}  // namespace systole

#define ensure(condition) \
  ((condition) ? static_cast<void>(0) : ::systole::ensure_failed(#condition, __FILE__, __LINE__))
