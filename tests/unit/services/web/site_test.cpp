// SPDX-License-Identifier: GPL-2.0-or-later
// Tests what the server answers, with workers that only repeat the requests.
#include "services/web/site.hpp"

#include <fmt/format.h>
#include <gtest/gtest.h>

#include "common/log/log.hpp"
#include "tests/golden/facts.hpp"
#include "tests/places/capture_sink.hpp"
#include "tests/unit/services/web/supervisor_process.hpp"

namespace systole::web {
namespace {

/// Accepts every password but "wrong", and repeats each request.
void serve(WorkerKind kind, const Fd& socket) {
  const auto login = kind == WorkerKind::user ? read_frame(socket.get(), request_bytes_max) : std::string();
  if (!login) return;
  const bool wrong = login->find("wrong") != std::string::npos;
  if (kind == WorkerKind::user) write_frame(socket.get(), reply_text(wrong ? refusal(403, "no") : Reply{200, "{}"}));
  while (const auto request = read_frame(socket.get(), request_bytes_max)) {
    if (request->find("die") != std::string::npos) return;
    write_frame(socket.get(), reply_text({200, *request}));
  }
}

class SiteTest : public testing::Test {
 protected:
  SiteTest() {
    site_.emplace(context_, supervisor_.socket(), std::map<std::string, Response>{{"/", {.body = "the page"}}}, log_);
    log_.add(make_capture_sink(lines_));
  }
  Response ask(Request request) {
    std::optional<Response> got;
    site_->answer(request, [&](Response response) { got = std::move(response); });
    context_.restart();
    while (!got && context_.run_one() > 0) continue;
    return got.value_or(Response{.status = 0});
  }
  std::string log_in(const std::string& password = "right", const std::string& user = "ann") {
    Response response = ask({.method = "POST",
                             .target = "/api/login",
                             .body = Json{{"user", user}, {"password", password}}.dump(),
                             .headers = {{"x-systole", ""}}});
    return response.status == 200 ? text_in(parse_body(response.body), "token") : "";
  }
  unsigned status(const std::string& token, const std::string& method = "GET", const std::string& path = "/api/state",
                  bool of_page = true, const std::string& body = "") {
    return ask({method, path, body, {{of_page ? "x-systole" : "cookie", token}}}).status;
  }

  SupervisorProcess supervisor_{serve};
  std::vector<std::string> lines_;
  Log log_;
  boost::asio::io_context context_;
  std::optional<Site> site_;
};

TEST_F(SiteTest, answers_only_those_who_have_logged_in) {
  EXPECT_EQ(ask({.target = "/"}).body, "the page");
  EXPECT_EQ(status(""), 401U);
  EXPECT_EQ(status("", "GET", "/api/recent"), 401U);
  EXPECT_EQ(log_in("wrong"), "");
  const std::string token = log_in();
  EXPECT_EQ(token.size(), 64U);
  EXPECT_EQ(status(token), 200U);
  EXPECT_EQ(status(token.substr(1)), 401U);
}

TEST_F(SiteTest, refuses_requests_that_another_page_could_send) {
  const std::string token = log_in();
  EXPECT_EQ(status(token, "GET", "/api/state", false), 403U);
  EXPECT_EQ(status(token, "GET", "/api/act"), 405U);
  EXPECT_EQ(status(token, "POST", "/api/state"), 405U);
}

TEST_F(SiteTest, a_new_login_replaces_the_old_session) {
  const std::string token = log_in();
  Response again = ask({.method = "POST", .target = "/api/login", .body = "{}", .headers = {{"x-systole", token}}});
  EXPECT_EQ(again.body.find(token), std::string::npos);
  EXPECT_EQ(status(token), 401U);
}

TEST_F(SiteTest, ends_a_session_whose_desk_has_ended) {
  const std::string token = log_in();
  EXPECT_EQ(status(token, "POST", "/api/act", true, "\"die\""), 502U);
  EXPECT_EQ(status(token), 401U);
  EXPECT_NE(log_in(), "");
}

TEST_F(SiteTest, has_metrics_for_everybody) {
  EXPECT_EQ(ask({.target = "/metrics"}).type, "text/plain; version=0.0.4; charset=utf-8");
  EXPECT_EQ(status("", "GET", "/api/history"), 401U);
}

TEST_F(SiteTest, checks_one_password_at_a_time_for_each_address) {
  Request login{.method = "POST", .target = "/api/login", .headers = {{"x-systole", ""}}, .address = "192.0.2.66"};
  site_->answer(login, [](const Response&) {});
  EXPECT_EQ(ask(login).status, 429U);
  EXPECT_NE(log_in(), "");
}

Request login_of(const std::string& user, const std::string& password, const std::string& address) {
  return {.method = "POST",
          .target = "/api/login",
          .body = Json{{"user", user}, {"password", password}}.dump(),
          .headers = {{"x-systole", ""}},
          .address = address};
}

TEST_F(SiteTest, a_user_logs_in_while_strangers_guess_the_password) {
  for (int i = 0; i < 30; ++i)
    site_->answer(login_of("ann", "wrong", fmt::format("192.0.2.{}", i)), [](const Response&) {});
  EXPECT_EQ(ask(login_of("ann", "right", "198.51.100.1")).status, 200U);
}

TEST_F(SiteTest, stops_checking_the_guesses_for_an_account) {
  unsigned refused = 0;
  for (unsigned i = 0; i < LoginLimits::guesses; ++i)
    site_->answer(login_of("ann", "wrong", fmt::format("192.0.2.{}", i)), [&](const Response&) { ++refused; });
  while (refused < LoginLimits::guesses && context_.run_one() > 0) continue;
  EXPECT_EQ(ask(login_of("ann", "right", "192.0.2.0")).status, 429U);
  EXPECT_EQ(ask(login_of("bob", "right", "192.0.2.0")).status, 200U);
}

TEST_F(SiteTest, logs_each_attempt_without_passwords_or_control_characters) {
  ask(login_of("ann", "right", "192.0.2.1"));
  const Request guess = login_of("ro\"ot\n\033\u009b", "wrong", "192.0.2.2");
  site_->answer(guess, [](const Response&) {});
  ask(guess);
  while (lines_.size() < 3 && context_.run_one() > 0) continue;
  ASSERT_EQ(lines_.size(), 3U);
  EXPECT_TRUE(tests::has_facts(lines_[0], {"192.0.2.1", "accepted", "\"ann\""}));
  EXPECT_TRUE(tests::has_facts(lines_[1], {"192.0.2.2", "refused", R"("ro\"ot\n\u001b\u009b")"}));
  EXPECT_TRUE(tests::has_facts(lines_[2], {"192.0.2.2", "failed", R"("ro\"ot\n\u001b\u009b")"}));
  for (const std::string& line : lines_)
    EXPECT_TRUE(line.find("right") == line.npos && line.find("wrong") == line.npos);
}

TEST(LoginLimits, bound_the_guesses_for_an_account_from_all_addresses) {
  LoginLimits limits;
  const Time now{};
  ASSERT_TRUE(limits.admit(now, "ann", "home"));
  limits.succeeded("ann", "home");
  unsigned checked = 0;
  for (int i = 0; i < 1000; ++i)
    checked += limits.admit(now, i % 2 == 0 ? "ann" : "Ann", std::to_string(i / 3)) ? 1U : 0U;
  EXPECT_EQ(checked, LoginLimits::guesses_of_account_max);
  EXPECT_TRUE(limits.admit(now, "ann", "home"));
  EXPECT_TRUE(limits.admit(now, "bob", "elsewhere"));
  EXPECT_FALSE(limits.admit(now, "ann", "elsewhere"));
  EXPECT_TRUE(limits.admit(now + LoginLimits::window, "ann", "elsewhere"));
}

TEST(LoginLimits, bound_the_guesses_of_an_address_for_all_accounts) {
  LoginLimits limits;
  unsigned checked = 0;
  for (int i = 0; i < 100; ++i) {
    checked += limits.admit({}, std::to_string(i), "stranger") ? 1U : 0U;
    limits.succeeded("own", "stranger");  // an account of the stranger's own resets nothing
  }
  EXPECT_EQ(checked, LoginLimits::guesses_of_address_max);
}

TEST_F(SiteTest, ends_the_oldest_of_too_many_sessions) {
  const std::string first = log_in();
  for (unsigned i = 0; i < Site::sessions_per_user_max; ++i) EXPECT_NE(log_in(), "");
  EXPECT_EQ(status(first), 401U);
}

TEST_F(SiteTest, counts_the_sessions_of_all_spellings_together) {
  const std::string first = log_in();
  for (unsigned i = 0; i < Site::sessions_per_user_max; ++i) EXPECT_NE(log_in("right", "Ann"), "");
  EXPECT_EQ(status(first), 401U);
}

TEST(Body, may_be_nested_to_any_depth) {
  EXPECT_EQ(
      text_in(parse_body(R"({"user":"ann","x":)" + std::string(30'000, '[') + std::string(30'000, ']') + "}"), "user"),
      "ann");
}

TEST_F(SiteTest, answers_prometheus_while_a_stranger_asks_all_the_time) {
  for (int i = 0; i < 100; ++i) site_->answer({.target = "/metrics"}, [](const Response&) {});
  const Response response =
      ask({.target = "/metrics", .headers = {{"accept", "application/openmetrics-text;version=1.0.0"}}});
  EXPECT_EQ(response.status, 200U);
  EXPECT_TRUE(response.type.starts_with("application/openmetrics-text"));
}

}  // namespace
}  // namespace systole::web
