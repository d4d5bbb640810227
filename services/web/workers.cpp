// SPDX-License-Identifier: GPL-2.0-or-later
#include "services/web/workers.hpp"
#include <fcntl.h>
#include <fmt/format.h>
#include <grp.h>
#include <poll.h>
#include <security/pam_appl.h>
#include <unistd.h>
#include <algorithm>
#include <cstdlib>
#include <cstring>
#include <mutex>
#include <string>
#include "agents/kit/values.hpp"
#include "common/base/names.hpp"
#include "common/base/text.hpp"
#include "common/os/clock.hpp"
#include "common/os/files.hpp"
#include "common/os/launch.hpp"
#include "common/os/local_time.hpp"
#include "common/os/worker.hpp"
#include "health/readiness.hpp"
#include "services/control/commands.hpp"
#include "services/web/answers.hpp"
#include "services/web/database_sampler.hpp"
#include "services/web/frame.hpp"
#include "services/web/history.hpp"
#include "services/web/load.hpp"
#include "services/web/metrics.hpp"
#include "services/web/server_certificate.hpp"

namespace systole::web {
namespace {

constexpr unsigned login_timeout_s = 60;

// Checks a user's password with PAM, by the rules in /etc/pam.d/systole.

/// Answers every question that hides the input with the password. PAM frees the answers.
int converse(int count, const pam_message** questions, pam_response** answers, void* password) {
  auto* const all = static_cast<pam_response*>(std::calloc(static_cast<std::size_t>(count), sizeof(pam_response)));
  if (all == nullptr) return PAM_BUF_ERR;
  for (int i = 0; i < count; ++i)
    if (questions[i]->msg_style == PAM_PROMPT_ECHO_OFF) all[i].resp = ::strdup(static_cast<const char*>(password));
  *answers = all;
  return PAM_SUCCESS;
}

bool may_log_in(const ProcessUser& account) {
  const group* const clients = ::getgrnam("haclient");
  return account.user != 0 && clients != nullptr &&
         (account.group == clients->gr_gid || std::ranges::count(account.groups, clients->gr_gid) > 0);
}

bool is_accepted(const std::string& user, std::string& password, const std::string& address) {
  const pam_conv conversation{converse, password.data()};
  pam_handle_t* pam = nullptr;
  if (::pam_start("systole", user.c_str(), &conversation, &pam) != PAM_SUCCESS) return false;
  void (*const no_delay)(int, unsigned, void*) = [](int, unsigned, void*) {};  // the server delays refusals
  ::pam_set_item(pam, PAM_FAIL_DELAY, reinterpret_cast<const void*>(no_delay));
  int result = ::pam_set_item(pam, PAM_RHOST, address.c_str());
  if (result == PAM_SUCCESS) result = ::pam_authenticate(pam, PAM_DISALLOW_NULL_AUTHTOK);
  if (result == PAM_SUCCESS) result = ::pam_acct_mgmt(pam, PAM_DISALLOW_NULL_AUTHTOK);
  ::pam_end(pam, result);
  return result == PAM_SUCCESS;
}

/// PAM lets users check their own password, as for a screen locker. The process lacks the user's groups, and so the
/// access to the cluster.
bool is_accepted_as(uid_t id, const std::string& user, std::string& password, const std::string& address) {
  Worker check(std::nullopt, ProcessUser{id, nobody_id, {}});
  check.start([&](const std::string&) {
    return is_accepted(user, password, address) ? Result<std::string>() : Error{Errc::permission, ""};
  });
  return check.call("", std::chrono::seconds(login_timeout_s)).has_value();
}

/// Root looks the name up, so it must be short and without control characters.
bool is_bounded(const std::string& user, const std::string& password, const std::string& address) {
  constexpr std::size_t name_bytes_max = 256;
  return user.size() <= name_bytes_max && user == without_controls(user) && password.size() <= PAM_MAX_RESP_SIZE &&
         address.size() <= name_bytes_max;
}

/// Needs root's rights, and erases the password. `address` is the browser's, for PAM's rules and log. Errc::permission:
/// wrong name or password, an expired account, root, or a user outside the group haclient. All of these look the same,
/// so that the page does not help to guess the passwords of other accounts.
Result<ProcessUser> log_in(const std::string& user, std::string& password, const std::string& address) {
  auto account = is_bounded(user, password, address) ? user_by_name(user) : Error{};
  const bool accepted = account && may_log_in(*account) && is_accepted_as(account->user, user, password, address);
  ::explicit_bzero(password.data(), password.size());
  if (accepted) return account;
  return Error{Errc::permission, "the user name or the password is wrong, or the user is not in the group haclient"};
}

constexpr Duration daemon_timeout = 10s, sample_every = 5s, account_check_every = 30s;
/// Strangers may ask for the metrics as often as they like, without keeping crmd busy.
constexpr Duration metrics_valid = 1s;

/// Returns false if the account was removed or its groups have changed since the login.
bool is_unchanged(const std::string& name, const ProcessUser& before) {
  const auto now = user_by_name(name);
  return now && now->user == before.user && now->groups == before.groups;
}

/// Collects the values for the plots and the metrics.
class Collector {
 public:
  Collector(Fd file, std::string_view saved, std::int64_t certificate_end_s)
      : file_(std::move(file)), history_(MetricHistory::week, saved), state_(std::to_string(certificate_end_s)) {
    daemon_.set_timeout(daemon_timeout);
  }

  void sample() {
    auto situation = control::gather_situation(daemon_);
    if (!situation) return;
    if (situation->web[situation->cluster.self] != state_) publish_state(daemon_, state_);
    const Loads loads = read_loads(daemon_, *situation);
    recent_.add(*situation, loads, epoch_ms());
    if (!history_.add(*situation, loads, epoch_ms())) return;
    // After a crash in the middle of this, the plots start empty.
    const std::string bytes = history_.saved();
    if (::pwrite(file_.get(), bytes.data(), bytes.size(), 0) != std::ssize(bytes) ||
        ::ftruncate(file_.get(), std::ssize(bytes)) != 0)
      fmt::print(stderr, "systole-web: {}\n", errno_error("cannot save the plots").what);
  }

  Reply answer(const std::string& path) {
    if (path == "/api/history") return {200, history_.text()};
    if (path == "/api/recent") return {200, recent_.text()};
    if (boot_time() < metrics_until_) return metrics_;
    const auto situation = control::gather_situation(daemon_);
    const auto read = situation ? control::update_chronicle(daemon_, chronicle_) : situation.error();
    metrics_ = read ? Reply{200, metrics_text(*situation, chronicle_.entries)} : refusal(503, read.error().what);
    metrics_until_ = boot_time() + metrics_valid;
    return metrics_;
  }

 private:
  SocketLink daemon_;
  Fd file_;
  MetricHistory history_, recent_{MetricHistory::hour};
  std::string state_;
  wire::ipc::ChronicleReply chronicle_;
  Reply metrics_;
  Time metrics_until_{};
};

}  // namespace

void publish_state(DaemonLink& daemon, const std::string& state) {
  wire::ipc::SetAttribute set;
  set.name = web_attribute;
  set.value = state;
  set.is_private = true;
  static_cast<void>(daemon.ask(set));  // callers repeat it
}

void serve_user(const Fd& server) {
  ::alarm(login_timeout_s);  // a directory service may hang
  auto login = read_request(server.get(), 3);
  if (!login) return;
  const std::string name = (*login)[0];
  // Without root, a worker cannot see whose account was locked or got a new password. So any such change ends it.
  const auto passwords = http::version_of_file("/etc/shadow");
  const auto user = log_in(name, (*login)[1], (*login)[2]);
  ::alarm(0);
  const auto refuse = [&](std::string_view why) { write_frame(server.get(), reply_text(refusal(403, why))); };
  if (!user) return refuse(user.error().what);
  if (!become_user(*user)) return refuse("this server cannot work as that user");
  if (!write_frame(server.get(), reply_text({200, "{}"}))) return;
  SocketLink daemon;
  daemon.set_timeout(daemon_timeout);
  Answers answers(daemon, name);
  const auto is_revoked = [&] {
    return !is_unchanged(name, *user) || http::version_of_file("/etc/shadow") != passwords;
  };
  // The plots do not pass through this worker, so it also checks while it gets no request.
  for (Time next_check = boot_time() + account_check_every;;) {
    if (boot_time() >= next_check) {
      if (is_revoked()) return;
      next_check = boot_time() + account_check_every;
    }
    pollfd waits{server.get(), POLLIN, 0};
    if (::poll(&waits, 1, poll_ms(next_check)) <= 0) continue;
    const auto request = read_request(server.get(), 2);
    if (!request) return;
    const std::string& path = request->front();
    if (path != "/api/state" && is_revoked()) return;
    if (!write_frame(server.get(), reply_text(answers.answer(path, parse_body(request->back()), epoch_ms())))) return;
  }
}

void serve_metrics(const Fd& server, std::int64_t certificate_end_s) {
  const std::string path = agents::paths_from(process_environment()).state_dir + "/web-plots";
  Fd file(::open(path.c_str(), O_WRONLY | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0600));
  const auto saved = file ? read_file(path) : std::string();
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

void serve_checks(const Fd& server, const endpoint::Options& options, const Fd& memory, Log& log) {
  constexpr Duration sample_valid = 100ms;
  std::mutex log_guard;  // the keeper logs from its own thread
  const auto log_line = [&](Level level, const std::string& text) {
    const std::scoped_lock lock(log_guard);
    log.line(level, text);
  };
  endpoint::ParameterKeeper keeper(options.resource, memory.get(),
                                   [&](const std::string& text) { log_line(Level::warning, text); });
  endpoint::NodeSampler sampler(keeper, std::chrono::milliseconds(options.timeout_ms));
  std::string state, logged;
  for (Time valid_until{}; read_request(server.get(), 1);) {
    if (boot_time() >= valid_until) {
      valid_until = boot_time() + sample_valid;
      const endpoint::Seen seen = sampler.sample();
      state = public_state(seen);
      const std::string line = seen.silence.empty()
                                   ? fmt::format("{} on {}: {}", seen.resource, seen.node, role_of(seen))
                                   : fmt::format("{}: {}", seen.silence, seen.detail);
      if (std::exchange(logged, line) != line) log_line(seen.silence.empty() ? Level::notice : Level::warning, line);
    }
    if (!write_frame(server.get(), reply_text({200, state}))) return;
  }
}

}  // namespace systole::web
