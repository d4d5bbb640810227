// SPDX-License-Identifier: GPL-2.0-or-later
// Decides how the web server answers each request: with a file of the page, with what a worker says to the user who has
// logged in, or with the metrics. A server without a page answers only health checks, and only it does: they need no
// login.
//
// A login returns the session's token, and every request to /api/ has it in the header X-Systole, which other pages
// cannot send. There is no cookie, because a browser would send that to every port of this host.
#pragma once

#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>
#include <deque>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include "common/base/time.hpp"
#include "common/log/log.hpp"
#include "services/web/http_server.hpp"
#include "services/web/supervisor.hpp"
#include "services/web/worker_link.hpp"

namespace systole::web {

// Decides whose password may be checked. Guesses are limited for each account, whether it exists or not. So that a
// stranger cannot lock a user out, the limit tightens in steps, and the addresses from which the user has logged in
// keep an allowance of their own. The caller passes the time.

class LoginLimits {
 public:
  static constexpr Duration window = 10min;  // how long a failure counts
  static constexpr unsigned guesses = 10;    // for one account; after that, each further address has one
  static constexpr unsigned guesses_of_account_max = 100, guesses_of_address_max = 30;
  static constexpr std::size_t failures_max = 20'000, known_max = 1'000;

  /// Returns whether the password may be checked. If so, the attempt counts as a failure until succeeded() is called.
  bool admit(Time now, const std::string& user, const std::string& address);
  void succeeded(const std::string& user, const std::string& address);
  unsigned failures_of(const std::string& address) const;

 private:
  using Source = std::pair<std::string, std::string>;  // account and address
  static Source source_of(const std::string& user, const std::string& address);

  std::deque<std::pair<Time, Source>> failures_;  // the oldest first
  std::deque<Source> known_;                      // have logged in
};

class Site {
 public:
  using Receiver = HttpServer::Receiver;
  static constexpr unsigned logins_max = 8, sessions_per_user_max = 6;
  /// Of the logins that are refused without a check, so that a flood cannot make the journal drop crmd's lines.
  static constexpr unsigned lines_per_minute_max = 300;
  static constexpr Duration idle_max = 1h, session_max = 12h;

  /// `supervisor`: the socket to the supervisor. `files`: by path, such as "/app.js"; without any, it answers only
  /// health checks. `log` gets each attempt to log in. A health check fails after `check_timeout`.
  Site(boost::asio::io_context& context, int supervisor, std::map<std::string, Response> files, Log& log,
       Duration check_timeout = 1200ms);
  /// Begins to collect values for the plots.
  void begin();
  void answer(const Request& request, const Receiver& receiver);

 private:
  struct Session {
    std::shared_ptr<WorkerLink> worker;
    std::string user;
    Time began{}, used{};
  };
  struct Login {
    std::string user, password, address;
    Receiver receiver;
  };
  /// All clients that wait for the same thing share one request to the worker, so that none can fill its queue.
  struct Shared {
    boost::asio::steady_timer timeout;
    std::vector<WorkerLink::Receiver> waiting = {};
    bool is_asked = false;
  };
  void ask_shared(WorkerKind kind, const std::string& path, Duration timeout, WorkerLink::Receiver receiver);
  void answer_check(const Request& request, const Receiver& receiver);
  void log_in(const Request& request, const Receiver& receiver);
  void refuse_unchecked(const Login& login, unsigned status, std::string_view why);
  void check_waiting_logins();
  void check(const Login& login);
  void make_room_for(const std::string& user);
  void log_out(const std::string& token);
  void ask_metrics(const Request& request, const Receiver& receiver);
  void end_old_sessions();

  boost::asio::io_context& context_;
  const int supervisor_;
  const std::map<std::string, Response> files_;
  Log& log_;
  std::map<std::string, Session> sessions_;  // by token
  const Duration check_timeout_;
  std::map<WorkerKind, std::shared_ptr<WorkerLink>> shared_workers_;
  std::map<std::string, Shared> shared_;      // by path
  unsigned checks_ = 0;                       // of passwords, in progress
  std::set<std::string> logins_;              // addresses that wait for the answer to a login
  std::multimap<unsigned, Login> unchecked_;  // by the failures of their address, so that guesses wait for other logins
  LoginLimits limits_;
  unsigned refusals_ = 0;  // without a check, in this minute
  boost::asio::steady_timer sweep_timer_;
};

}  // namespace systole::web
