// SPDX-License-Identifier: GPL-2.0-or-later
// Tests the command line, which one program parses and passes on to another.
#include "services/web/check_options.hpp"

#include <gtest/gtest.h>

#include <CLI/CLI.hpp>

namespace systole::endpoint {
namespace {

Options parsed(std::vector<std::string> words) {
  CLI::App app;
  Options options;
  describe(app, options);
  std::reverse(words.begin(), words.end());  // CLI11 expects the last word first
  app.parse(words);
  return options;
}

TEST(EndpointOptions, without_any_it_listens_everywhere) {
  const Options options = parsed({});
  EXPECT_EQ(options.listen, std::vector<std::string>{"*:9200"});
  EXPECT_EQ(options.resource, "");
  EXPECT_EQ(options.timeout_ms, 1000U);
}

TEST(EndpointOptions, listen_addresses_replace_the_default_and_may_be_repeated) {
  const Options options = parsed({"--listen", "127.0.0.1:1", "--listen=[::1]:2", "--resource", "db"});
  EXPECT_EQ(options.listen, (std::vector<std::string>{"127.0.0.1:1", "[::1]:2"}));
}

TEST(EndpointOptions, survive_a_round_trip_through_the_command_line) {
  for (const std::vector<std::string>& words : {std::vector<std::string>{},
                                                {"--listen=127.0.0.1:1", "--listen=[::1]:2", "--resource=-x",
                                                 "--timeout=77", "--certificate=a b", "--key=c"}}) {
    const Options once = parsed(words), again = parsed(words_of(once));
    EXPECT_EQ(again.listen, once.listen);
    EXPECT_EQ(again.resource, once.resource);
    EXPECT_EQ(again.timeout_ms, once.timeout_ms);
    EXPECT_EQ(again.certificate, once.certificate);
    EXPECT_EQ(again.key, once.key);
  }
}

TEST(EndpointOptions, a_timeout_out_of_bounds_is_refused) {
  for (const char* const word : {"--timeout=0", "--timeout=-1", "--timeout=60001", "--timeout=soon"})
    EXPECT_THROW(parsed({word}), CLI::ParseError) << word;
}

TEST(EndpointOptions, a_key_without_a_certificate_is_refused) {
  EXPECT_THROW(parsed({"--key=k.pem"}), CLI::ParseError);
}

}  // namespace
}  // namespace systole::endpoint
