// SPDX-License-Identifier: GPL-2.0-or-later
#include "crmd/io/guardian_client.hpp"

#include <fcntl.h>
#include <fmt/format.h>
#include <signal.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdlib>
#include <cstring>

#include "common/base/exit_codes.hpp"
#include "common/base/text.hpp"
#include "common/os/clock.hpp"
#include "common/os/files.hpp"
#include "common/os/process.hpp"
#include "common/os/timer.hpp"

namespace systole::io {
namespace {

using boost::system::error_code;

constexpr auto retry_interval = std::chrono::milliseconds(5);
constexpr auto retry_interval_later = std::chrono::milliseconds(100);
constexpr auto check_interval = std::chrono::milliseconds(200);
constexpr auto check_interval_idle =
    std::chrono::milliseconds(1000);  // connected, and either no resource is active or feed() does the checks
constexpr int send_buffer_bytes = 16 << 20;
constexpr Duration spawn_interval = 200ms;                   // limits the restarts of a guardian that exits at once
constexpr Duration timeout_without = 2s;                     // then an error is logged
constexpr auto time_to_die = std::chrono::milliseconds(10);  // until then its socket still accepts connections
constexpr int stale_max = 2;                                 // a single one may mean that both processes were stopped

std::vector<std::string> watchdog_arguments(const GuardianSettings& settings) {
  std::vector<std::string> words;
  if (!settings.watchdog.empty())
    words = {"--watchdog", settings.watchdog, "--watchdog-timeout", std::to_string(settings.watchdog_timeout.count())};
  if (settings.watchdog_fences) words.emplace_back("--watchdog-fencing");
  return words;
}

/// Returns those with which this guardian was started.
Result<std::vector<std::string>> watchdog_arguments(pid_t guardian) {
  const auto line = read_file(fmt::format("/proc/{}/cmdline", guardian));
  if (!line) return line.error();
  std::vector<std::string> words = split(*line, '\0');
  std::erase(words, "");
  words.erase(words.begin(), std::ranges::find(words, "--watchdog"));
  return words;
}

}  // namespace

std::string find_guardian() {
  if (const char* const said = std::getenv("SYSTOLE_GUARDIAN")) return said;
  return find_beside("systole-guardian", {".", "../../guardian/process"});
}

void GuardianClient::Unmap::operator()(guardian::LeasePage* page) const {
  ::munmap(page, guardian::lease_page_bytes);
}

GuardianClient::GuardianClient(boost::asio::io_context& context, GuardianSettings settings, Log& log,
                               Callbacks callbacks)
    : settings_(std::move(settings)),
      log_(log),
      callbacks_(std::move(callbacks)),
      socket_(context),
      retry_(context),
      check_(context),
      child_(context),
      trying_since_(boot_time()),
      buffer_(guardian::message_bytes_max + 1, '\0') {
  if (settings_.program.empty()) settings_.program = find_guardian();
  connect();
  check_soon();
}

GuardianClient::~GuardianClient() {
  error_code ignored;
  socket_.close(ignored);
}

// ---- requests of crmd

void GuardianClient::feed(Time until) {
  const Time now = boot_time();  // uses the vDSO: no system call
  until = std::min(until, now + guardian::lease_longest);
  if (until <= until_) return;
  // Check now, because the process is awake anyway. Then the check_ timer can wait longer.
  if (now - checked_by_feed_ >= check_interval) {
    checked_by_feed_ = now;
    check();
  }
  until_ = until;
  send_lease();
}

/// Writes the page before it sets the timer: the timer must never be later than the lease in the page.
void GuardianClient::send_lease() {
  if (!page_) return;
  const std::int64_t until = until_.time_since_epoch().count();
  if (until <= page_->until_ns.load(std::memory_order_acquire)) return;
  page_->until_ns.store(until, std::memory_order_release);
  if (lease_end_) set_timer(lease_end_.get(), until_);
}

std::uint64_t GuardianClient::guard(std::vector<guardian::ActiveResource> active) {
  // Until now the guardian may have looked at the page only once a second.
  if (!talk_.has_active()) fresh_at_ = boot_time();
  say(talk_.guard(std::move(active)));
  return talk_.number();
}

void GuardianClient::done() {
  ending_ = true;
  say(talk_.done());
}

// ---- connecting to a guardian

void GuardianClient::connect() {
  if (ending_ || socket_.is_open()) return;
  if (try_to_connect()) return;
  const Time now = boot_time();
  if (child_.pid() == 0 && now >= spawn_at_) spawn();
  const bool long_time = now - trying_since_ > timeout_without;
  if (long_time && !std::exchange(complained_, true))
    log_.error(
        "no guardian has answered on {}/{} for {} ms: if crmd dies now, this node's resources keep running. If the "
        "process named in {}/{} still exists, kill it",
        settings_.run_directory, guardian::socket_name, to_ms(now - trying_since_), settings_.run_directory,
        guardian::lock_name);
  connect_after(long_time ? retry_interval_later : retry_interval);
}

void GuardianClient::connect_after(std::chrono::milliseconds delay) {
  retry_.expires_after(delay);
  retry_.async_wait([this](const error_code& stopped) {
    if (stopped) return;
    if (!broken_.empty()) lost(std::exchange(broken_, ""));
    connect();
  });
}

bool GuardianClient::try_to_connect() {
  const std::string path = fmt::format("{}/{}", settings_.run_directory, guardian::socket_name);
  Fd socket(::socket(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC | SOCK_NONBLOCK, 0));
  if (!socket || connect_socket(socket, path) != 0) return false;
  ucred peer{};
  socklen_t size = sizeof peer;
  if (::getsockopt(socket.get(), SOL_SOCKET, SO_PEERCRED, &peer, &size) != 0) return false;
  // When hundreds of resources start at once, a list follows for each before the guardian has read the first.
  ::setsockopt(socket.get(), SOL_SOCKET, SO_SNDBUFFORCE, &send_buffer_bytes, sizeof send_buffer_bytes);
  pid_ = peer.pid;
  process_ = open_pidfd(pid_);
  socket_.assign(socket.release());
  fresh_at_ = boot_time();
  stale_ = 0;
  listen();
  say(talk_.connected());
  return true;
}

void GuardianClient::spawn() {
  spawn_at_ = boot_time() + spawn_interval;
  std::vector<std::string> words{settings_.program, "--rundir", settings_.run_directory};
  words.append_range(watchdog_arguments(settings_));
  const auto started =
      settings_.program.empty()
          ? Error{Errc::not_found, "systole-guardian is missing beside crmd: reinstall the package"}
          : child_.start_apart(settings_.program, words, [this](const Subprocess::Exit& exit) { child_exited(exit); });
  if (started) return;
  spawn_at_ = boot_time() + timeout_without;
  log_.error("{}; if crmd dies now, this node's resources keep running", started.error().what);
}

/// The guardian itself logs why it exits.
void GuardianClient::child_exited(const Subprocess::Exit& exit) {
  const int status = exit.status;
  if (ending_ || (WIFEXITED(status) && WEXITSTATUS(status) == exit_code::ok)) return;
  if (WIFEXITED(status))
    log_.warning("the guardian (process {}) exited with code {}", exit.pid, WEXITSTATUS(status));
  else
    log_.warning("the guardian (process {}) was killed by signal {}", exit.pid, WTERMSIG(status));
}

void GuardianClient::map_page() {
  const std::string path = fmt::format("{}/{}", settings_.run_directory, guardian::lease_name);
  const Fd file(::open(path.c_str(), O_RDWR | O_CLOEXEC | O_NOFOLLOW));
  struct stat about {};
  const bool sound =
      file && ::fstat(file.get(), &about) == 0 && about.st_size == static_cast<off_t>(guardian::lease_page_bytes);
  void* const memory =
      sound ? ::mmap(nullptr, guardian::lease_page_bytes, PROT_READ | PROT_WRITE, MAP_SHARED, file.get(), 0)
            : MAP_FAILED;
  if (memory == MAP_FAILED) return kill_it(fmt::format("cannot map its lease page {}", path));
  page_.reset(static_cast<guardian::LeasePage*>(memory));
  send_lease();
}

// ---- messages

void GuardianClient::listen() {
  socket_.async_wait(boost::asio::posix::stream_descriptor::wait_read, [this](const error_code& error) {
    if (error) return;
    receive();
  });
}

/// Receives one datagram. A descriptor that comes with it is the timer of the lease's end.
ssize_t GuardianClient::receive_datagram() {
  iovec part{buffer_.data(), buffer_.size()};
  alignas(cmsghdr) std::array<char, CMSG_SPACE(sizeof(int))> room{};
  msghdr message{};
  message.msg_iov = &part;
  message.msg_iovlen = 1;
  message.msg_control = room.data();
  message.msg_controllen = room.size();
  const ssize_t got = ::recvmsg(socket_.native_handle(), &message, MSG_DONTWAIT | MSG_CMSG_CLOEXEC);
  const cmsghdr* const header = got > 0 ? CMSG_FIRSTHDR(&message) : nullptr;
  if (header == nullptr || header->cmsg_type != SCM_RIGHTS || header->cmsg_len != CMSG_LEN(sizeof(int))) return got;
  int timer = -1;
  std::memcpy(&timer, CMSG_DATA(header), sizeof timer);
  lease_end_ = Fd(timer);
  return got;
}

void GuardianClient::receive() {
  const ssize_t got = receive_datagram();
  if (got < 0 && (errno == EAGAIN || errno == EINTR)) return listen();
  if (got <= 0) {
    lost(got == 0 ? "it exited" : std::strerror(errno));
    return connect();
  }
  const auto message = guardian::decode_from_guardian({buffer_.data(), static_cast<std::size_t>(got)});
  if (!message) return kill_it(message.error().what);
  listen();
  std::visit([this](const auto& which) { take(which); }, *message);
}

/// A guardian outlasts a re-exec, but the other nodes rely on the timeout that is configured now. Its device would
/// reset the machine unless the next guardian feeds it.
bool GuardianClient::has_other_watchdog(const guardian::State& state) const {
  if (state.pid == child_.pid()) return false;
  const auto present = watchdog_arguments(state.pid);
  if (present && present->size() > 1 && present->at(1) != settings_.watchdog) {
    log_.warning("the guardian keeps the watchdog {} until Systole is stopped on this node", present->at(1));
    return false;
  }
  return (present && *present != watchdog_arguments(settings_)) || (settings_.watchdog_fences && !state.fences);
}

void GuardianClient::take(const guardian::State& state) {
  if (state.version != guardian::protocol_version)
    kill_it(fmt::format("it belongs to another release (protocol version {}, expected {})", state.version,
                        guardian::protocol_version));
  else if (has_other_watchdog(state))
    kill_it("it was started with other settings of the watchdog; a new one takes over");
  else
    map_page();
  if (!socket_.is_open()) return;
  log_.info("connected to the guardian (process {}); guarding: {}; watchdog: {}{}", state.pid,
            guardian::names_of(state.active), state.watchdog, state.fences ? ", fences" : "");
  complained_ = false;
  const bool first = talk_.meet(state);
  if (callbacks_.on_state) callbacks_.on_state(state, first);  // may call guard()
  say(talk_.follow_up(state));
}

void GuardianClient::take(const guardian::Ack& ack) {
  talk_.accepted(ack);
  if (callbacks_.on_accepted) callbacks_.on_accepted(ack.number);
}

void GuardianClient::take(const guardian::TeardownNews& news) {
  send(guardian::HeardNews{});
  if (callbacks_.on_teardown) callbacks_.on_teardown(news.news);
}

void GuardianClient::say(const std::vector<guardian::FromCrmd>& messages) {
  for (const guardian::FromCrmd& message : messages) send(message);
}

void GuardianClient::send(const guardian::FromCrmd& message) {
  if (!socket_.is_open()) return;
  const auto bytes = guardian::encode(message);
  if (!bytes) return log_.error("cannot send the list of active resources to the guardian: {}", bytes.error().what);
  if (::send(socket_.native_handle(), bytes->data(), bytes->size(), MSG_NOSIGNAL | MSG_DONTWAIT) >= 0) return;
  // Reconnect later, because the caller may be in the middle of something. After that everything is sent again.
  broken_ = std::strerror(errno);
  connect_after(std::chrono::milliseconds(0));
}

// ---- losing the guardian

void GuardianClient::lost(const std::string& why) {
  if (!socket_.is_open()) return;
  error_code ignored;
  socket_.close(ignored);
  if (!ending_) log_.warning("lost the guardian (process {}): {}; starting another one", pid_, why);
  talk_.lost();
  broken_.clear();
  pid_ = 0;
  process_.reset();
  lease_end_.reset();
  trying_since_ = boot_time();
}

void GuardianClient::kill_it(const std::string& why) {
  log_.error("killing the guardian (process {}): {}", pid_, why);
  // Prefer the pidfd: the process number may have been reused in the moment since the socket was last read.
  const bool is_done =
      process_ && (::syscall(SYS_pidfd_send_signal, process_.get(), SIGKILL, nullptr, 0) == 0 || errno == ESRCH);
  if (!is_done && pid_ > 1) ::kill(pid_, SIGKILL);
  lost("crmd killed it");
  connect_after(time_to_die);
}

void GuardianClient::check_soon() {
  const bool idle = ready() && (!talk_.has_active() || boot_time() - checked_by_feed_ < check_interval_idle);
  check_.expires_after(idle ? check_interval_idle : check_interval);
  check_.async_wait([this](const error_code& stopped) {
    if (stopped) return;
    check();
    check_soon();
  });
}

void GuardianClient::check() {
  if (!socket_.is_open() || ending_) return;
  const bool expects_stamps = ready() && page_ && talk_.has_active();
  if (ready() && !expects_stamps) return;
  Time seen = fresh_at_;
  if (expects_stamps) seen = std::max(seen, Time{Duration{page_->guardian_seen_ns.load(std::memory_order_acquire)}});
  const Duration silent = boot_time() - seen;
  stale_ = silent > guardian::guardian_silent_max ? stale_ + 1 : 0;
  if (stale_ >= stale_max) kill_it(fmt::format("it has not responded for {} ms", to_ms(silent)));
}

}  // namespace systole::io
