// SPDX-License-Identifier: GPL-2.0-or-later
// Prepares each line and passes it to the sinks.
#include "common/log/log.hpp"
#include <fcntl.h>
#include <fmt/format.h>
#include <sys/socket.h>
#include <unistd.h>
#include <algorithm>
#include <array>
#include <ctime>
#include <memory>
#include <utility>
#include "common/base/handles.hpp"

namespace systole {
namespace {

constexpr int log_daemon = 3 << 3;

int syslog_priority(Level level) {
  constexpr int first = 3;  // LOG_ERR; more severe levels are not used
  return first + static_cast<int>(level);
}

std::string stamp() {
  const std::time_t now = std::time(nullptr);
  std::tm parts{};
  ::localtime_r(&now, &parts);
  std::array<char, 32> text{};
  return std::string(text.data(), std::strftime(text.data(), text.size(), "%b %d %H:%M:%S", &parts));
}

/// Sends each line to the path by name, so that a restarted receiver gets it.
class Datagrams {
 public:
  explicit Datagrams(const std::string& path) : to_(socket_address(path)) {}
  void send(const std::string& bytes) noexcept {
    if (!to_) return;
    if (!socket_) socket_ = Fd(::socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0));
    static_cast<void>(::sendto(socket_.get(), bytes.data(), bytes.size(), MSG_NOSIGNAL,
                               reinterpret_cast<const sockaddr*>(&*to_), sizeof *to_));
  }

 private:
  Result<sockaddr_un> to_;
  Fd socket_;
};

void write_all(int fd, std::string_view bytes) noexcept {
  while (!bytes.empty()) {
    const ssize_t n = ::write(fd, bytes.data(), bytes.size());
    if (n < 0 && errno == EINTR) continue;
    if (n <= 0) return;  // full disk or closed pipe: the line is lost, the program continues
    bytes.remove_prefix(static_cast<std::size_t>(n));
  }
}

}  // namespace

void Log::line(Level level, std::string_view text, std::string_view message_id) {
  if (!wants(level)) return;
  std::string clean(text);
  while (!clean.empty() && clean.back() == '\n') clean.pop_back();
  std::ranges::replace_if(
      clean, [](char c) { return static_cast<unsigned char>(c) < 0x20 || c == 0x7f; }, ' ');
  for (const auto& sink : sinks_) sink(level, clean, message_id);
}

std::optional<int> syslog_facility(std::string_view name) {
  constexpr std::array<std::string_view, 12> by_number{"kern", "user", "mail", "daemon", "auth",     "syslog",
                                                       "lpr",  "news", "uucp", "cron",   "authpriv", "ftp"};
  if (const auto found = std::ranges::find(by_number, name); found != by_number.end())
    return static_cast<int>(found - by_number.begin()) << 3;
  if (name.size() == 6 && name.starts_with("local") && name[5] >= '0' && name[5] <= '7')
    return (16 + (name[5] - '0')) << 3;
  return std::nullopt;
}

// Each line is written immediately, with one system call, so that none is lost if the process dies.

LogSink make_journal_sink(const std::string& tag, std::string path, const std::vector<std::string>& fields) {
  std::string constant = fmt::format("SYSLOG_IDENTIFIER={}\n", tag);
  for (const std::string& field : fields) constant += field + "\n";
  const auto out = std::make_shared<Datagrams>(std::move(path));
  return [constant, out](Level level, std::string_view line, std::string_view message_id) {
    const std::string id = message_id.empty() ? "" : fmt::format("MESSAGE_ID={}\n", message_id);
    out->send(fmt::format("PRIORITY={}\n{}{}MESSAGE={}\n", syslog_priority(level), constant, id, line));
  };
}

LogSink make_syslog_sink(const std::string& tag, const std::string& facility, std::string path) {
  const int number = syslog_facility(facility).value_or(log_daemon);
  const auto out = std::make_shared<Datagrams>(std::move(path));
  return [tag, number, out](Level level, std::string_view line, std::string_view) {
    out->send(fmt::format("<{}>{} {}: {}", number | syslog_priority(level), stamp(), tag, line));
  };
}

LogSink make_file_sink(const std::string& tag, const std::string& path) {
  return [tag, path](Level, std::string_view line, std::string_view) {
    const Fd file(::open(path.c_str(), O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC | O_NOCTTY | O_NONBLOCK, 0640));
    if (file) write_all(file.get(), fmt::format("{} {}: {}\n", stamp(), tag, line));
  };
}

LogSink make_stderr_sink(const std::string& tag) {
  return [tag](Level, std::string_view line, std::string_view) {
    write_all(STDERR_FILENO, fmt::format("{}: {}\n", tag, line));
  };
}

}  // namespace systole
