// SPDX-License-Identifier: GPL-2.0-or-later
#include "services/web/site.hpp"
#include <fmt/format.h>
#include <sodium.h>
#include <algorithm>
#include <array>
#include <utility>
#include "common/base/text.hpp"
#include "common/client/json.hpp"
#include "common/os/clock.hpp"
#include "health/readiness.hpp"
#include "services/web/metrics.hpp"
#include "services/web/supervisor.hpp"

namespace systole::web {
namespace {

constexpr const char* token_header = "x-systole";
constexpr auto refusal_delay = std::chrono::seconds(2);
constexpr auto metrics_timeout = std::chrono::minutes(1);
constexpr auto sweep_every = std::chrono::minutes(1);

std::string new_token() {
  std::array<unsigned char, 32> bytes{};
  std::array<char, 65> text{};
  randombytes_buf(bytes.data(), bytes.size());
  sodium_bin2hex(text.data(), text.size(), bytes.data(), bytes.size());
  return text.data();
}

/// Returns a stranger's text in quotes and in printable ASCII.
std::string quoted_name(const std::string& name) {
  constexpr std::size_t bytes_max = 64;
  return Json(name.substr(0, bytes_max)).dump(-1, ' ', true, Json::error_handler_t::replace);
}

/// A browser is sent to the https address. A load balancer would take that for a passed check.
Response demand_tls(const Request& request, bool is_for_page) {
  const std::string host = request.header("host");
  const bool sound = !host.empty() && std::ranges::all_of(host, [](unsigned char c) {
    return std::isalnum(c) != 0 || c == '.' || c == '-' || c == ':' || c == '[' || c == ']';
  });
  Response response{.status = 400, .type = "text/plain", .body = "This port serves HTTPS, not plain HTTP.\n"};
  if (!sound || !is_for_page) return response;
  response.status = 307;
  response.headers["Location"] = fmt::format("https://{}/", host);
  return response;
}

Response response_of(Reply reply) {
  return {.status = reply.status, .body = std::move(reply.body)};
}

}  // namespace

Site::Site(boost::asio::io_context& context, int supervisor, std::map<std::string, Response> files, Log& log,
           Duration check_timeout)
    : context_(context),
      supervisor_(supervisor),
      files_(std::move(files)),
      log_(log),
      check_timeout_(check_timeout),
      sweep_timer_(context) {}

void Site::begin() {
  end_old_sessions();
  if (files_.empty())  // the workers need some time to start
    answer_check({.target = "/health"}, [](const Response&) {});
  else
    ask_metrics({.target = "/api/history"}, [](const Response&) {});
}

void Site::answer(const Request& request, const Receiver& receiver) {
  const std::string path = request.path(), token = request.header(token_header);
  const bool is_check = files_.empty();
  if (request.lacks_tls) return receiver(demand_tls(request, !is_check));
  if (is_check) return answer_check(request, receiver);
  const bool reads = request.method == "GET";
  if (const auto file = files_.find(path); file != files_.end())
    return receiver(reads ? file->second : response_of(refusal(405, "only GET is allowed")));
  if (path == "/metrics" && reads) return ask_metrics(request, receiver);
  if (!path.starts_with("/api/")) return receiver(response_of(refusal(404, "there is no such page")));
  if (!request.headers.contains(token_header))
    return receiver(response_of(refusal(403, "the header X-Systole is missing")));
  const bool is_plot = path == "/api/history" || path == "/api/recent";
  if (reads != (path == "/api/state" || is_plot))
    return receiver(response_of(refusal(405, "this method is not allowed")));
  if (path == "/api/login") return log_in(request, receiver);
  const auto session = sessions_.find(token);
  if (session == sessions_.end() || session->second.worker->has_ended())
    return receiver(response_of(refusal(401, "you are not logged in")));
  if (path == "/api/logout") {
    log_out(token);
    return receiver({.body = "{}"});
  }
  session->second.used = boot_time();
  if (is_plot) return ask_metrics(request, receiver);
  session->second.worker->ask(request_text({path, request.body}),
                              [receiver](Reply reply) { receiver(response_of(std::move(reply))); });
}

void Site::log_in(const Request& request, const Receiver& receiver) {
  log_out(request.header(token_header));
  const Json body = parse_body(request.body);
  Login login{text_in(body, "user"), text_in(body, "password"), request.address, receiver};
  if (logins_.contains(login.address))
    return refuse_unchecked(login, 429, "another login from this address is in progress: try again");
  if (!limits_.admit(boot_time(), login.user, login.address))
    return refuse_unchecked(
        login, 429, "too many wrong passwords: try again in 10 minutes, from another address, or on another node");
  logins_.insert(login.address);
  const unsigned rank = limits_.failures_of(login.address);
  unchecked_.emplace(rank, std::move(login));
  check_waiting_logins();
}

void Site::refuse_unchecked(const Login& login, unsigned status, std::string_view why) {
  if (++refusals_ <= lines_per_minute_max)
    log_.warning("login from {} refused for user {}: {}", login.address, quoted_name(login.user), why);
  login.receiver(response_of(refusal(status, why)));
}

void Site::check_waiting_logins() {
  while (checks_ < logins_max && !unchecked_.empty()) check(unchecked_.extract(unchecked_.begin()).mapped());
}

void Site::check(const Login& login) {
  auto socket = open_worker(supervisor_, WorkerKind::user);
  if (!socket) {
    logins_.erase(login.address);
    return refuse_unchecked(login, 503, socket.error().what);
  }
  const auto link = std::make_shared<WorkerLink>(context_, std::move(*socket));
  ++checks_;
  // A refusal always takes the same time. It slows down this address, but no other.
  const auto delay = std::make_shared<boost::asio::steady_timer>(context_, refusal_delay);
  const std::string question = request_text({login.user, login.password, login.address});
  link->ask(question, [this, weak = std::weak_ptr(link), delay, receiver = login.receiver, user = login.user,
                       address = login.address](Reply reply) {
    const auto worker = weak.lock();  // it is the caller, and would never be freed if it owned itself
    --checks_;
    check_waiting_logins();
    if (reply.status != 200) {
      log_.warning("login from {} failed for user {}", address, quoted_name(user));
      worker->end();
      return delay->async_wait([this, delay, receiver, address, reply](const boost::system::error_code&) {
        logins_.erase(address);
        receiver(response_of(reply));
      });
    }
    log_.notice("login from {} accepted for user {}", address, quoted_name(user));
    limits_.succeeded(user, address);
    logins_.erase(address);
    const std::string token = new_token();
    make_room_for(user);
    sessions_[token] = {.worker = worker, .user = user, .began = boot_time(), .used = boot_time()};
    receiver({.body = Json{{"token", token}}.dump()});
  });
}

/// Ends the session that the user has not used for the longest time, so that one user cannot occupy all workers.
/// Directory services ignore the case of names.
void Site::make_room_for(const std::string& user) {
  std::multimap<Time, std::string> own;
  for (const auto& [token, session] : sessions_)
    if (lower(trim(session.user)) == lower(trim(user))) own.emplace(session.used, token);
  if (own.size() >= sessions_per_user_max) log_out(own.begin()->second);
}

void Site::log_out(const std::string& token) {
  const auto session = sessions_.find(token);
  if (session == sessions_.end()) return;
  session->second.worker->end();
  sessions_.erase(session);
}

void Site::ask_metrics(const Request& request, const Receiver& receiver) {
  const std::string type = request.path() == "/metrics" ? metrics_type(request.header("accept")) : "application/json";
  ask_shared(WorkerKind::metrics, request.path(), metrics_timeout, [type, receiver](const Reply& reply) {
    receiver(reply.status == 200 ? Response{.type = type, .body = reply.body} : response_of(reply));
  });
}

void Site::answer_check(const Request& request, const Receiver& receiver) {
  const auto send = [receiver](const endpoint::Answer& answer) {
    receiver({.status = answer.status,
              .body = answer.body,
              .headers = {{"Allow", "GET, HEAD, OPTIONS"}, {"Connection", "close"}}});
  };
  if (request.method != "GET" && request.method != "HEAD" && request.method != "OPTIONS")
    return send(endpoint::refusal(405, "only GET, HEAD and OPTIONS are allowed"));
  const auto question = endpoint::parse_question(request.target);
  if (!question)
    return send(endpoint::refusal(question.error().code == Errc::not_found ? 404 : 400, question.error().what));
  ask_shared(WorkerKind::checks, "/health", check_timeout_, [send, question = *question](const Reply& state) {
    send(endpoint::answer(question, state.status == 200 ? state.body : ""));
  });
}

void Site::ask_shared(WorkerKind kind, const std::string& path, Duration timeout, WorkerLink::Receiver receiver) {
  std::shared_ptr<WorkerLink>& worker = shared_workers_[kind];
  if (!worker || worker->has_ended()) {
    auto socket = open_worker(supervisor_, kind);
    if (!socket) return receiver(refusal(503, socket.error().what));
    worker = std::make_shared<WorkerLink>(context_, std::move(*socket));
  }
  Shared& shared = shared_.try_emplace(path, Shared{boost::asio::steady_timer(context_)}).first->second;
  const auto answer_all = [&shared](const Reply& reply) {
    shared.timeout.expires_at(boost::asio::steady_timer::time_point::max());
    for (const WorkerLink::Receiver& each : std::exchange(shared.waiting, {})) each(reply);
  };
  shared.waiting.push_back(std::move(receiver));
  if (shared.waiting.size() == 1) {
    shared.timeout.expires_after(timeout);
    shared.timeout.async_wait([&shared, answer_all](const boost::system::error_code& stopped) {
      // The request to the worker continues, and later clients wait for its result.
      if (!stopped && shared.timeout.expiry() <= std::chrono::steady_clock::now())
        answer_all(refusal(503, "no answer in time"));
    });
  }
  if (std::exchange(shared.is_asked, true)) return;
  worker->ask(path, [&shared, answer_all](const Reply& reply) {
    shared.is_asked = false;
    answer_all(reply);
  });
}

void Site::end_old_sessions() {
  if (const unsigned count = std::exchange(refusals_, 0); count > lines_per_minute_max)
    log_.warning("{} further logins were refused without a check in the last minute", count - lines_per_minute_max);
  const Time now = boot_time();
  std::erase_if(sessions_, [now](const auto& each) {
    const Session& session = each.second;
    const bool over = session.worker->has_ended() || now - session.used > idle_max || now - session.began > session_max;
    if (over) session.worker->end();
    return over;
  });
  sweep_timer_.expires_after(sweep_every);
  sweep_timer_.async_wait([this](const boost::system::error_code& stopped) {
    if (!stopped) end_old_sessions();
  });
}

/// Directory services ignore the case of names.
LoginLimits::Source LoginLimits::source_of(const std::string& user, const std::string& address) {
  constexpr std::size_t name_bytes_max = 64;
  return {lower(trim(user).substr(0, name_bytes_max)), address};
}

bool LoginLimits::admit(Time now, const std::string& user, const std::string& address) {
  while (!failures_.empty() && now - failures_.front().first >= window) failures_.pop_front();
  const Source source = source_of(user, address);
  unsigned own = 0, of_account = 0;
  for (const auto& [at, each] : failures_) {
    if (each.first != source.first) continue;
    ++of_account;
    if (each.second == address) ++own;
  }
  const bool has_room = failures_.size() < failures_max && of_account < guesses_of_account_max &&
                        failures_of(address) < guesses_of_address_max;
  const bool admitted =
      std::ranges::count(known_, source) > 0 ? own < guesses : has_room && (of_account < guesses || own == 0);
  if (admitted) failures_.emplace_back(now, source);
  return admitted;
}

void LoginLimits::succeeded(const std::string& user, const std::string& address) {
  const Source source = source_of(user, address);
  std::erase_if(failures_, [&](const auto& each) { return each.second == source; });
  std::erase(known_, source);
  known_.push_back(source);
  if (known_.size() > known_max) known_.pop_front();
}

unsigned LoginLimits::failures_of(const std::string& address) const {
  return static_cast<unsigned>(
      std::ranges::count_if(failures_, [&](const auto& each) { return each.second.second == address; }));
}

}  // namespace systole::web
