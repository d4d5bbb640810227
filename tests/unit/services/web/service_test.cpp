// SPDX-License-Identifier: GPL-2.0-or-later
// Tests the HTTP service over real sockets, with a simulated database, and with correct and faulty clients.

#include "common/os/clock.hpp"
#include "tests/unit/services/web/running_service.hpp"

namespace systole::endpoint {
namespace {

TEST_F(EndpointService, get_options_and_head_agree_and_head_has_no_body) {
  const std::string got = said("GET /primary HTTP/1.1\r\nHost: x\r\n\r\n");
  EXPECT_TRUE(is(got, 200)) << got;
  EXPECT_NE(got.find("Connection: close\r\n"), std::string::npos) << got;
  EXPECT_NE(got.find("\r\n\r\n{\"status\":200"), std::string::npos) << got;
  EXPECT_TRUE(is(said("OPTIONS /primary HTTP/1.0\r\n\r\n"), 200));
  const std::string head = said("HEAD /primary HTTP/1.1\r\nHost: x\r\n\r\n");
  EXPECT_TRUE(is(head, 200));
  EXPECT_TRUE(head.ends_with("\r\n\r\n")) << head;
  const std::size_t body = got.size() - got.find("\r\n\r\n") - 4;
  EXPECT_NE(head.find(fmt::format("Content-Length: {}\r\n", body)), std::string::npos) << head;
}

TEST_F(EndpointService, the_other_role_hears_503) {
  EXPECT_TRUE(is(said("GET /replica HTTP/1.0\r\n\r\n"), 503));
}

TEST_F(EndpointService, what_is_not_understood_has_its_own_status) {
  EXPECT_TRUE(is(said("GET /nothing HTTP/1.1\r\n\r\n"), 404));
  EXPECT_TRUE(is(said("GET /replica?lag_ms=soon HTTP/1.1\r\n\r\n"), 400));
  for (const char* const method : {"POST", "PUT", "DELETE", "TRACE", "CONNECT", "BREW"}) {
    const std::string answer = said(fmt::format("{} /primary HTTP/1.1\r\n\r\n", method));
    EXPECT_TRUE(is(answer, 405)) << answer;
    EXPECT_NE(answer.find("Allow: GET, HEAD, OPTIONS"), std::string::npos);
  }
}

class ImpatientService : public EndpointService {
 protected:
  ImpatientService() : EndpointService(nullptr, 400ms) {}
};

TEST_F(ImpatientService, what_is_not_http_is_refused) {
  for (const char* const bytes :
       {"\r\n\r\n\r\n", "GET\r\n\r\n", "GET /primary\r\n\r\n", "GET /primary HTTP/9.9\r\n\r\n",
        "GET / x HTTP/1.1\r\n\r\n", "\x16\x03\x01\x02\x01\x01\xfc\x03\x03", "GET /primary HTTP/1.1\r\nno colon\r\n\r\n",
        "GET /primary HTTP/1.1\r\nHost: x\r\n: y\r\n\r\n", "GET /pri\tmary HTTP/1.1\r\n\r\n"}) {
    const std::string answer = said(bytes);
    EXPECT_TRUE(answer.empty() || is(answer, 400)) << bytes << answer;
  }
}

TEST_F(EndpointService, a_head_without_end_is_refused) {
  EXPECT_TRUE(is(said("GET /" + std::string(20'000, 'a') + " HTTP/1.1\r\n\r\n"), 431));
  EXPECT_TRUE(is(said("GET /primary HTTP/1.1\r\nX: " + std::string(20'000, 'a') + "\r\n\r\n"), 431));
  std::string many = "GET /primary HTTP/1.1\r\n";
  for (int i = 0; i < 5000; ++i) many += fmt::format("x{}: y\r\n", i);
  EXPECT_TRUE(is(said(many + "\r\n"), 431));
}

TEST_F(EndpointService, of_what_is_piped_behind_a_request_nothing_is_answered) {
  const std::string one = "GET /primary HTTP/1.1\r\n\r\n";
  const std::string answer = said(one + one + one);
  EXPECT_TRUE(is(answer, 200));
  EXPECT_EQ(answer.find("HTTP/1.1", 1), std::string::npos) << answer;
}

TEST_F(EndpointService, a_request_body_is_ignored) {
  EXPECT_TRUE(is(said("GET /primary HTTP/1.1\r\nContent-Length: 30000\r\n\r\n" + std::string(30'000, 'x')), 200));
  EXPECT_TRUE(is(said("GET /primary HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\nzz\r\n"), 200));
}

TEST_F(EndpointService, a_request_sent_byte_by_byte_is_answered) {
  Client slow = client();
  for (const char byte : std::string_view("GET /primary HTTP/1.0\r\n\r\n")) {
    slow.send({&byte, 1});
    std::this_thread::sleep_for(std::chrono::milliseconds(2));
  }
  EXPECT_TRUE(is(slow.all(), 200));
}

TEST_F(EndpointService, a_half_closed_client_gets_its_answer) {
  Client polite = client();
  polite.send("GET /primary HTTP/1.0\r\n\r\n");
  polite.say_no_more();
  EXPECT_TRUE(is(polite.all(), 200));
}

TEST_F(ImpatientService, silent_and_endlessly_sending_clients_are_disconnected) {
  Client mute = client(), endless = client();
  const Time begin = boot_time();
  while (endless.send("x") && boot_time() - begin < 20s) std::this_thread::sleep_for(std::chrono::milliseconds(20));
  EXPECT_LT(boot_time() - begin, 20s) << "occasional bytes must not extend the timeout";
  mute.all(20s);
  EXPECT_TRUE(mute.closed());
}

TEST_F(EndpointService, many_silent_clients_do_not_block_checks) {
  std::vector<Client> mutes;
  for (int i = 0; i < 400; ++i) mutes.push_back(client());
  for (int i = 0; i < 20; ++i) EXPECT_TRUE(is(said("GET /primary HTTP/1.0\r\n\r\n"), 200));
}

TEST_F(EndpointService, a_database_that_hangs_is_a_503_in_bounded_time) {
  *hangs_ = true;
  std::vector<Client> all;
  for (int i = 0; i < 50; ++i) {
    all.push_back(client());
    all.back().send("GET /primary HTTP/1.0\r\n\r\n");
  }
  for (Client& each : all) EXPECT_TRUE(is(each.all(), 503));
  *hangs_ = false;
  std::string answer;
  for (int i = 0; i < 100 && !is(answer, 200); ++i) answer = said("GET /primary HTTP/1.0\r\n\r\n");
  EXPECT_TRUE(is(answer, 200)) << answer;
}

}  // namespace
}  // namespace systole::endpoint
