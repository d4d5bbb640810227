// SPDX-License-Identifier: GPL-2.0-or-later
// Tests ocf:systole:mysql-endpoint: its meta-data, invalid parameters, and how it checks that the endpoint answers.
// tests/cluster/readers runs it in a cluster.
#include <arpa/inet.h>
#include <gtest/gtest.h>
#include <sys/socket.h>

#include "agents/kit/table.hpp"
#include "agents/ocf/mysql-endpoint/mysql_endpoint.hpp"
#include "common/base/handles.hpp"
#include "common/net/tcp.hpp"
#include "common/os/clock.hpp"
#include "tests/golden/golden.hpp"

namespace systole::agents::endpoint {
namespace {

OcfCode validate(std::string_view action, const Environment& env) {
  MysqlEndpoint agent;
  Call call(agent.about(), env, std::string(action), boot_time());
  return agent.validate(call);
}

TEST(EndpointAgent, the_table_gives_the_meta_data_that_is_written_down) {
  systole::tests::expect_golden("tests/golden/meta-data/mysql-endpoint.xml", meta_data(about_mysql_endpoint()));
}

TEST(EndpointAgent, invalid_parameters_are_a_configuration_error) {
  for (const char* const listen : {"9200", "n1:http", "*:0", "*:70000", "*:9200 x", ":"})
    EXPECT_EQ(validate("start", {{"OCF_RESKEY_listen", listen}}), OcfCode::not_configured) << listen;
  for (const char* const timeout : {"10ms", "2m"})
    EXPECT_EQ(validate("start", {{"OCF_RESKEY_answer_timeout", timeout}}), OcfCode::not_configured) << timeout;
  EXPECT_EQ(validate("start", {{"OCF_RESKEY_key", "/k.pem"}}), OcfCode::not_configured);
}

TEST(EndpointAgent, a_missing_program_fails_validation_for_start_but_not_monitor) {
  const Environment env{{"PATH", "/nowhere"}};
  EXPECT_EQ(validate("start", env), OcfCode::not_installed);
  EXPECT_EQ(validate("monitor", env), OcfCode::ok);
}

/// Listens on a free port of the loopback interface and returns its address.
net::Address listen_somewhere(Fd& socket) {
  socket = net::listen_on(*net::parse_address("127.0.0.1")).value();
  return net::own_address(socket.get());
}

TEST(EndpointAgent, a_silent_listener_makes_the_request_time_out) {
  Fd socket;
  const net::Address place = listen_somewhere(socket);
  const Time begin = boot_time();
  const auto answers = ask(place, begin + 200ms);
  ASSERT_FALSE(answers);
  EXPECT_EQ(answers.error().code, Errc::timeout);
  EXPECT_LT(boot_time() - begin, 2s);
}

TEST(EndpointAgent, a_closed_port_gives_a_connection_error) {
  Fd socket;
  const net::Address place = listen_somewhere(socket);
  socket.reset();
  const auto answers = ask(place, boot_time() + 2s);
  ASSERT_FALSE(answers);
  EXPECT_EQ(answers.error().code, Errc::not_connected);
}

}  // namespace
}  // namespace systole::agents::endpoint
