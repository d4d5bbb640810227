// SPDX-License-Identifier: GPL-2.0-or-later
// Tests what the server answers, with a gate that is a thread of the test.
#include "tools/web/site.hpp"

#include <gtest/gtest.h>
#include <sys/socket.h>

#include <array>
#include <thread>

#include "tools/web/gate.hpp"

namespace systole::web {
namespace {

/// Accepts every password but "wrong", and repeats each request.
void serve(DeskKind kind, const Fd& socket) {
  const auto login = kind == DeskKind::user ? read_frame(socket.get(), request_bytes_max) : std::string();
  if (!login) return;
  const bool wrong = login->find("wrong") != std::string::npos;
  if (kind == DeskKind::user) write_frame(socket.get(), reply_text(wrong ? refusal(403, "no") : Reply{200, "{}"}));
  while (const auto request = read_frame(socket.get(), request_bytes_max)) {
    if (request->find("die") != std::string::npos) return;
    write_frame(socket.get(), reply_text({200, *request}));
  }
}

class SiteTest : public testing::Test {
 protected:
  SiteTest() {
    std::array<int, 2> ends{};
    EXPECT_EQ(::socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends.data()), 0);
    theirs_.reset(ends[0]);
    gate_ = std::thread([ours = Fd(ends[1])]() mutable { run_gate(ours, serve, [] { return true; }); });
    site_.emplace(context_, theirs_.get(), std::map<std::string, Response>{{"/", {.body = "the page"}}});
  }
  ~SiteTest() override {
    site_.reset();
    ::shutdown(theirs_.get(), SHUT_RDWR);  // the desks have inherited it
    gate_.join();
  }
  Response ask(Request request) {
    std::optional<Response> got;
    site_->answer(request, [&](Response response) { got = std::move(response); });
    context_.restart();
    while (!got && context_.run_one() > 0) continue;
    return got.value_or(Response{.status = 0});
  }
  std::string log_in(const std::string& password = "right") {
    const Response response = ask({.method = "POST",
                                   .path = "/api/login",
                                   .body = tools::Json{{"user", "ann"}, {"password", password}}.dump(),
                                   .of_page = true});
    const std::size_t begin = response.cookie.find('=') + 1;
    return response.status == 200 ? response.cookie.substr(begin, response.cookie.find(';') - begin) : "";
  }
  unsigned status(const std::string& token, const std::string& method = "GET", const std::string& path = "/api/state",
                  bool of_page = true, const std::string& body = "") {
    return ask({.method = method, .path = path, .body = body, .token = token, .of_page = of_page}).status;
  }

  boost::asio::io_context context_;
  Fd theirs_;
  std::thread gate_;
  std::optional<Site> site_;
};

TEST_F(SiteTest, answers_only_those_who_have_logged_in) {
  EXPECT_EQ(ask({.path = "/"}).body, "the page");
  EXPECT_EQ(status(""), 401U);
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
  const Response again = ask({.method = "POST", .path = "/api/login", .body = "{}", .token = token, .of_page = true});
  EXPECT_EQ(again.cookie.find(token), std::string::npos);
  EXPECT_EQ(status(token), 401U);
}

TEST_F(SiteTest, ends_a_session_whose_desk_has_ended) {
  const std::string token = log_in();
  EXPECT_EQ(status(token, "POST", "/api/act", true, "\"die\""), 502U);
  EXPECT_EQ(status(token), 401U);
  EXPECT_NE(log_in(), "");
}

TEST_F(SiteTest, has_metrics_for_everybody) {
  EXPECT_EQ(ask({.path = "/metrics"}).type, "text/plain; version=0.0.4; charset=utf-8");
  EXPECT_EQ(status("", "GET", "/api/history"), 401U);
}

TEST_F(SiteTest, checks_one_password_at_a_time_for_each_address) {
  Request login{.method = "POST", .path = "/api/login", .of_page = true, .address = "192.0.2.66"};
  site_->answer(login, [](const Response&) {});
  EXPECT_EQ(ask(login).status, 429U);
  EXPECT_NE(log_in(), "");
}

TEST_F(SiteTest, ends_the_oldest_of_too_many_sessions) {
  const std::string first = log_in();
  for (unsigned i = 0; i < Site::sessions_per_user_max; ++i) EXPECT_NE(log_in(), "");
  EXPECT_EQ(status(first), 401U);
}

TEST(Body, may_be_nested_to_any_depth) {
  EXPECT_EQ(
      text_in(parse_body(R"({"user":"ann","x":)" + std::string(30'000, '[') + std::string(30'000, ']') + "}"), "user"),
      "ann");
}

TEST_F(SiteTest, answers_prometheus_while_a_stranger_asks_all_the_time) {
  for (int i = 0; i < 100; ++i) site_->answer({.path = "/metrics"}, [](const Response&) {});
  const Response response = ask({.path = "/metrics", .accepts = "application/openmetrics-text;version=1.0.0"});
  EXPECT_EQ(response.status, 200U);
  EXPECT_TRUE(response.type.starts_with("application/openmetrics-text"));
}

}  // namespace
}  // namespace systole::web
