// SPDX-License-Identifier: GPL-2.0-or-later
// The log has one line for each decision. Pure code has no Log: it returns Errors and effects. Control characters in
// external text are replaced, so that it cannot forge lines.
#pragma once

#include <fmt/format.h>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace systole {

/// From most to least severe, for Log::limit().
enum class Level { error, warning, notice, info, debug };

/// Writes a line, which contains no line feed. `message_id` is the journal's id for an explanation; "" if there is
/// none. A sink never throws and never blocks for long: a log that cannot be written must not stop a failover.
using LogSink = std::function<void(Level level, std::string_view line, std::string_view message_id)>;

class Log {
 public:
  Log() = default;
  void add(LogSink sink) { sinks_.push_back(std::move(sink)); }
  bool has_sinks() const { return !sinks_.empty(); }
  /// Discards lines that are less severe than this level. The default is `info`.
  void limit(Level least) { least_ = least; }
  bool wants(Level level) const { return level <= least_; }

  /// `message_id` is one of common/base/message_ids.hpp.
  void line(Level level, std::string_view text, std::string_view message_id = {});
  template <class... A>
  void error(fmt::format_string<A...> text, A&&... values) {
    say(Level::error, text, std::forward<A>(values)...);
  }
  template <class... A>
  void warning(fmt::format_string<A...> text, A&&... values) {
    say(Level::warning, text, std::forward<A>(values)...);
  }
  template <class... A>
  void notice(fmt::format_string<A...> text, A&&... values) {
    say(Level::notice, text, std::forward<A>(values)...);
  }
  template <class... A>
  void info(fmt::format_string<A...> text, A&&... values) {
    say(Level::info, text, std::forward<A>(values)...);
  }
  template <class... A>
  void debug(fmt::format_string<A...> text, A&&... values) {
    say(Level::debug, text, std::forward<A>(values)...);
  }

 private:
  template <class... A>
  void say(Level level, fmt::format_string<A...> text, A&&... values) {
    if (wants(level)) line(level, fmt::format(text, std::forward<A>(values)...));
  }

  std::vector<LogSink> sinks_;
  Level least_ = Level::info;
};

// The destinations of the log. The journal and syslog are reached by their datagram protocols
// (systemd.io/JOURNAL_NATIVE_PROTOCOL and RFC 3164), because linking libsystemd would triple the start-up time of each
// agent. If the socket or file is missing, the line is discarded; the next one tries again, because journald may be
// restarted.

inline constexpr std::string_view journal_socket = "/run/systemd/journal/socket";
inline constexpr std::string_view syslog_socket = "/dev/log";

/// `tag` becomes SYSLOG_IDENTIFIER. `fields` are added to each line: "NAME=value", without line feeds.
LogSink make_journal_sink(const std::string& tag, std::string path = std::string(journal_socket),
                          const std::vector<std::string>& fields = {});

/// `facility` is a name from syslog(3) ("daemon", "local0"); an unknown one counts as "daemon".
LogSink make_syslog_sink(const std::string& tag, const std::string& facility,
                         std::string path = std::string(syslog_socket));

/// Appends "Nov 23 02:45:01 TAG: line", as shell agents do. Opens the file for each line, so that logrotate needs no
/// signal.
LogSink make_file_sink(const std::string& tag, const std::string& path);

/// Writes "TAG: line" to standard error.
LogSink make_stderr_sink(const std::string& tag);

/// Returns the facility's number times 8; nullopt if the name is unknown.
std::optional<int> syslog_facility(std::string_view name);

}  // namespace systole
