// SPDX-License-Identifier: GPL-2.0-or-later
// Tests the frames of Pacemaker's protocol in both formats.
#include "compat/pacemaker/protocol/message.hpp"

#include <gtest/gtest.h>

#include "common/base/dice.hpp"

namespace systole::pacemaker {
namespace {

/// XML that is longer than a frame. `variety`: how many different letters it has; few are easy to compress.
std::string long_xml(int variety) {
  Dice dice(1);
  std::string text = "<a b=\"";
  while (text.size() < 3 * frame_bytes_max) text.push_back(static_cast<char>('a' + dice.below(variety)));
  return text + "\"/>";
}

std::string received(const std::vector<std::string>& frames) {
  Receiver receiver;
  for (std::size_t i = 0; i < frames.size(); ++i) {
    EXPECT_LE(frames[i].size(), frame_bytes_max);
    const auto message = receiver.take(frames[i]);
    EXPECT_TRUE(message) << (message ? "" : message.error().what);
    if (!message) return {};
    EXPECT_EQ(message->has_value(), i + 1 == frames.size());
    if (*message) return (*message)->xml;
  }
  return {};
}

TEST(PacemakerMessage, arrives_as_it_was_sent) {
  for (const Format format : {Format::compressed, Format::in_parts})
    for (const std::string& xml : {std::string("<a/>"), long_xml(2)}) {
      const auto frames = frames_of(xml, 7, format);
      ASSERT_TRUE(frames) << frames.error().what;
      EXPECT_EQ(received(*frames), xml);
    }
}

TEST(PacemakerMessage, is_split_only_for_clients_that_understand_it) {
  EXPECT_EQ(frames_of(long_xml(2), 7, Format::compressed)->size(), 1U);
  EXPECT_EQ(frames_of(long_xml(2), 7, Format::in_parts)->size(), 4U);
  const auto too_long = frames_of(long_xml(26), 7, Format::compressed);
  ASSERT_FALSE(too_long);
  EXPECT_EQ(too_long.error().code, Errc::too_big);
}

TEST(PacemakerMessage, with_a_missing_part_is_refused) {
  auto frames = *frames_of(long_xml(2), 7, Format::in_parts);
  frames.erase(frames.begin() + 1);
  Receiver receiver;
  ASSERT_TRUE(receiver.take(frames[0]));
  EXPECT_FALSE(receiver.take(frames[1]));
}

TEST(PacemakerMessage, that_is_cut_off_is_refused) {
  const std::string frame = frames_of("<a/>", 7, Format::compressed)->front();
  for (std::size_t size = 0; size < frame.size(); ++size) EXPECT_FALSE(Receiver().take(frame.substr(0, size))) << size;
}

}  // namespace
}  // namespace systole::pacemaker
