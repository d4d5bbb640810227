// SPDX-License-Identifier: GPL-2.0-or-later
// Tests the confined process with real processes. This program runs itself as the confined one, which does what the
// question says.
#include "crmd/io/confined.hpp"

#include <fcntl.h>
#include <gtest/gtest.h>
#include <signal.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>

namespace systole::io {
namespace {

int depth_of(volatile char* above, int depth) {
  volatile char here[4096];
  here[0] = *above;
  return depth == 0 ? here[0] : depth_of(here, depth - 1) + 1;
}

const char* result_of(long result) {
  return result >= 0 ? "allowed" : std::strerror(errno);
}

std::string obey(std::string_view question) {
  if (question == "crash") __builtin_trap();
  if (question == "run on")
    for (volatile bool on = true; on;) continue;
  if (char byte = 0; question == "hang") return result_of(::read(STDIN_FILENO, &byte, 1));
  if (question == "recurse") {
    volatile char top = 1;
    return std::to_string(depth_of(&top, 100'000'000));
  }
  if (question == "grow")
    return ::mmap(nullptr, std::size_t{2} << 30, PROT_READ, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0) == MAP_FAILED
               ? std::strerror(errno)
               : "allowed";
  if (question == "open") return result_of(::open("/etc/passwd", O_RDONLY));
  if (question == "connect") return result_of(::socket(AF_INET, SOCK_DGRAM, 0));
  if (question == "fork") return result_of(::fork());
  if (question == "kill") return result_of(::kill(::getppid(), 0));
  return std::string(question);
}

std::string ask(Confined& process, boost::asio::io_context& context, std::string_view question) {
  std::string answer = "none";
  const auto asked = process.ask(
      question, [&](const Result<std::string>& said) { answer = said ? *said : "error: " + said.error().what; });
  if (!asked) return asked.error().what;
  context.restart();
  while (answer == "none" && context.run_one() > 0) continue;
  return answer;
}

TEST(Confined, answers_short_and_long_questions) {
  boost::asio::io_context context;
  Confined process(context);
  EXPECT_EQ(ask(process, context, ""), "");
  const std::string whole(10'000'000, 'a');
  EXPECT_EQ(ask(process, context, whole), whole);
}

TEST(Confined, has_no_rights) {
  boost::asio::io_context context;
  Confined process(context);
  for (const char* const what : {"open", "connect", "fork", "kill"})
    EXPECT_EQ(ask(process, context, what), "Operation not permitted") << what;
  EXPECT_EQ(ask(process, context, "grow"), "Cannot allocate memory");
}

TEST(Confined, answers_again_after_a_crash_endless_loop_or_endless_recursion) {
  boost::asio::io_context context;
  Confined process(context, Urgency::normal, 1h);
  EXPECT_NE(ask(process, context, "crash").find("crashed"), std::string::npos);
  EXPECT_EQ(ask(process, context, "hello"), "hello");
  EXPECT_NE(ask(process, context, "run on").find("CPU time"), std::string::npos);
  EXPECT_TRUE(ask(process, context, "recurse").starts_with("error: "));
  EXPECT_EQ(ask(process, context, "hello"), "hello");
}

TEST(Confined, times_out_if_the_process_hangs) {
  boost::asio::io_context context;
  Confined process(context, Urgency::normal, 50ms);
  EXPECT_NE(ask(process, context, "hang").find("in time"), std::string::npos);
}

TEST(Confined, a_new_question_cancels_the_pending_one) {
  boost::asio::io_context context;
  Confined process(context);
  const auto cancelled = [](const Result<std::string>&) { ADD_FAILURE() << "a cancelled question was answered"; };
  ASSERT_TRUE(process.ask("run on", cancelled));
  EXPECT_EQ(ask(process, context, "hello"), "hello");
}

}  // namespace
}  // namespace systole::io

int main(int argc, char** argv) {
  if (argc == 2 && argv[1] == systole::io::confined_option) return systole::io::run_confined(systole::io::obey);
  testing::InitGoogleTest(&argc, argv);
  return RUN_ALL_TESTS();
}
