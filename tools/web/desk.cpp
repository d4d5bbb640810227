// SPDX-License-Identifier: GPL-2.0-or-later
// See desk.hpp.
#include "tools/web/desk.hpp"

#include <fcntl.h>
#include <fmt/format.h>
#include <poll.h>
#include <unistd.h>

#include "agents/kit/paths.hpp"
#include "common/clock/clock.hpp"
#include "tools/events.hpp"
#include "tools/http/file_version.hpp"
#include "tools/local_time.hpp"
#include "tools/status.hpp"
#include "tools/web/answers.hpp"
#include "tools/web/frame.hpp"
#include "tools/web/history.hpp"
#include "tools/web/login.hpp"
#include "tools/web/metrics.hpp"
#include "tools/web_commands.hpp"

namespace systole::web {
namespace {

using tools::epoch_ms;

constexpr Duration daemon_timeout = 10s, sample_every = 15s, account_check_every = 30s;
/// Strangers may ask for the metrics as often as they like, without keeping crmd busy.
constexpr Duration metrics_valid = 1s;
constexpr unsigned login_timeout_s = 60;

/// Returns false if the account was removed or its groups have changed since the login.
bool is_unchanged(const std::string& name, const ProcessUser& before) {
  const auto now = user_by_name(name);
  return now && now->user == before.user && now->groups == before.groups;
}

/// Collects the values for the plots and the metrics.
class Collector {
 public:
  Collector(Fd file, std::string_view saved, std::int64_t certificate_end_s)
      : file_(std::move(file)), history_(saved), state_(std::to_string(certificate_end_s)) {
    daemon_.set_patience(daemon_timeout);
  }

  void sample() {
    auto situation = tools::gather_situation(daemon_);
    if (!situation) return;
    if (situation->web[situation->cluster.self] != state_) publish_state(daemon_, state_);
    if (!history_.add(*situation, epoch_ms())) return;
    // After a crash in the middle of this, the plots start empty.
    const std::string bytes = history_.saved();
    if (::pwrite(file_.get(), bytes.data(), bytes.size(), 0) != std::ssize(bytes) ||
        ::ftruncate(file_.get(), std::ssize(bytes)) != 0)
      fmt::print(stderr, "systole-web: {}\n", errno_error("cannot save the plots").what);
  }

  Reply answer(const std::string& path) {
    if (path == "/api/history") return {200, history_.text()};
    if (boot_time() < metrics_until_) return metrics_;
    const auto situation = tools::gather_situation(daemon_);
    const auto read = situation ? tools::update_chronicle(daemon_, chronicle_) : situation.error();
    metrics_ = read ? Reply{200, metrics_text(*situation, chronicle_.entries)} : refusal(503, read.error().what);
    metrics_until_ = boot_time() + metrics_valid;
    return metrics_;
  }

 private:
  tools::SocketLink daemon_;
  Fd file_;
  History history_;
  std::string state_;
  wire::ipc::ChronicleReply chronicle_;
  Reply metrics_;
  Time metrics_until_{};
};

}  // namespace

void publish_state(tools::DaemonLink& daemon, const std::string& state) {
  wire::ipc::SetAttribute set;
  set.name = tools::web_attribute;
  set.value = state;
  set.is_private = true;
  static_cast<void>(daemon.ask(set));  // callers repeat it
}

void serve_user(const Fd& server) {
  ::alarm(login_timeout_s);  // a PAM module may hang
  auto login = read_request(server.get(), 3);
  if (!login) return;
  const std::string name = (*login)[0];
  // Without root, a desk cannot see whose account was locked or got a new password. So any such change ends it.
  const auto passwords = http::version_of_file("/etc/shadow");
  const auto user = log_in(name, (*login)[1], (*login)[2]);
  ::alarm(0);
  const auto refuse = [&](std::string_view why) { write_frame(server.get(), reply_text(refusal(403, why))); };
  if (!user) return refuse(user.error().what);
  if (!become_user(*user)) return refuse("this server cannot work as that user");
  if (!write_frame(server.get(), reply_text({200, tools::printed({{"user", name}}, tools::Layout::one_line)}))) return;
  tools::SocketLink daemon;
  daemon.set_patience(daemon_timeout);
  Answers answers(daemon, name);
  Time checked = boot_time();
  while (const auto request = read_request(server.get(), 2)) {
    const std::string& path = request->front();
    if (path != "/api/state" || boot_time() > checked + account_check_every) {
      if (!is_unchanged(name, *user) || http::version_of_file("/etc/shadow") != passwords) return;
      checked = boot_time();
    }
    if (!write_frame(server.get(), reply_text(answers.answer(path, parse_body(request->back()), epoch_ms())))) return;
  }
}

void serve_metrics(const Fd& server, std::int64_t certificate_end_s) {
  const std::string path = agents::paths_from(agents::process_environment()).kept + "/web-plots";
  Fd file(::open(path.c_str(), O_WRONLY | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0600));
  const auto saved = file ? agents::read_file(path) : std::string();
  const auto user = user_by_name("hacluster");
  if (!user || !become_user(*user)) return;
  Collector collector(std::move(file), saved ? *saved : "", certificate_end_s);
  for (Time next{};;) {
    if (boot_time() >= next) {
      collector.sample();
      next = boot_time() + sample_every;
    }
    pollfd waits{server.get(), POLLIN, 0};
    if (::poll(&waits, 1, poll_ms(next)) <= 0) continue;
    const auto request = read_request(server.get(), 1);
    if (!request || !write_frame(server.get(), reply_text(collector.answer(request->front())))) return;
  }
}

}  // namespace systole::web
