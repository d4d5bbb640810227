// SPDX-License-Identifier: GPL-2.0-or-later
// Decides how the web server answers each request: with a file of the page, or with what a desk says to the user who
// has logged in.
//
// A stranger's page cannot use a user's session: the cookie is sent to no request from elsewhere (SameSite=Strict), and
// every request to /api/ needs a header that other pages cannot send.
#pragma once

#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>

#include "common/base/time.hpp"
#include "common/log/log.hpp"
#include "tools/web/desk_link.hpp"
#include "tools/web/login_limits.hpp"

namespace systole::web {

struct Request {
  std::string method = "GET", path = {}, body = {};
  std::string token = {};    // the value of the cookie
  bool of_page = false;      // has the header that our page sends
  std::string address = {};  // of the browser
  std::string accepts = {};  // the Accept header
};
struct Response {
  unsigned status = 200;
  std::string type = "application/json", body = {};
  std::string cookie = {};  // the whole Set-Cookie header; "": none
};

/// The name of the session's cookie. Browsers accept this prefix only from the same host, over TLS.
inline constexpr std::string_view cookie_name = "__Host-systole";

class Site {
 public:
  using Receiver = std::function<void(Response)>;
  static constexpr unsigned logins_max = 8, sessions_per_user_max = 6;
  /// Of the logins that are refused without a check, so that a flood cannot make the journal drop crmd's lines.
  static constexpr unsigned lines_per_minute_max = 300;
  static constexpr Duration idle_max = 1h, session_max = 12h;

  /// `gate`: the socket to the gate. `files`: by path, such as "/app.js". `log` gets each attempt to log in.
  Site(boost::asio::io_context& context, int gate, std::map<std::string, Response> files, Log& log);

  /// Begins to collect values for the plots.
  void begin();
  void answer(const Request& request, const Receiver& receiver);

 private:
  struct Session {
    std::shared_ptr<DeskLink> desk;
    std::string user;
    Time began{}, used{};
  };
  struct Login {
    std::string user, password, address;
    Receiver receiver;
  };
  void log_in(const Request& request, const Receiver& receiver);
  void refuse_unchecked(const Login& login, unsigned status, std::string_view why);
  void check_waiting_logins();
  void check(const Login& login);
  void make_room_for(const std::string& user);
  void log_out(const std::string& token);
  void ask_metrics(const Request& request, const Receiver& receiver);
  void end_old_sessions();

  boost::asio::io_context& context_;
  const int gate_;
  const std::map<std::string, Response> files_;
  Log& log_;
  std::map<std::string, Session> sessions_;  // by token
  std::shared_ptr<DeskLink> metrics_;
  std::map<std::string, std::vector<std::pair<std::string, Receiver>>> waiting_;  // for it, by path; with content type
  unsigned checks_ = 0;                                                           // of passwords, in progress
  std::set<std::string> logins_;              // addresses that wait for the answer to a login
  std::multimap<unsigned, Login> unchecked_;  // by the failures of their address, so that guesses wait for other logins
  LoginLimits limits_;
  unsigned refusals_ = 0;  // without a check, in this minute
  boost::asio::steady_timer broom_;
};

}  // namespace systole::web
