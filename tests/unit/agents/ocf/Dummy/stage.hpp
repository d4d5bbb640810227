// SPDX-License-Identifier: GPL-2.0-or-later
// A temporary folder for state files, and a function that calls an agent with a small environment.
#pragma once

#include <gtest/gtest.h>
#include <unistd.h>

#include <filesystem>

#include "agents/kit/agent.hpp"
#include "common/log/log.hpp"
#include "common/os/clock.hpp"
#include "common/os/files.hpp"
#include "tests/places/capture_sink.hpp"

namespace systole::agents {

class Stage : public ::testing::Test {
 protected:
  void SetUp() override {
    folder_ = ::testing::TempDir() + "systole-dummy-" + std::to_string(::getpid());
    std::filesystem::create_directories(folder_);
    env_ = {{"PATH", folder_ + ":/usr/bin:/bin"}, {"HA_RSCTMP", folder_ + "/state"}, {"OCF_RESOURCE_INSTANCE", "r:0"}};
  }
  void TearDown() override { std::filesystem::remove_all(folder_); }

  /// Calls the agent. more: variables in addition to those of all calls.
  OcfCode call(Agent& agent, std::string action, const Environment& more = {}) {
    Environment env = env_;
    for (const auto& [name, value] : more) env[name] = value;
    Call call(agent.about(), env, std::move(action), boot_time());
    call.log().add(make_capture_sink(log_));
    ::testing::internal::CaptureStderr();
    const OcfCode code = run_call(agent, call);
    ::testing::internal::GetCapturedStderr();
    reason_ = call.reason();
    return code;
  }
  std::string file(const std::string& name) const {
    const auto text = read_file(folder_ + "/" + name);
    return text ? *text : "";
  }
  void put(const std::string& name, const std::string& text, unsigned mode = 0644) const {
    ASSERT_TRUE(write_file(folder_ + "/" + name, text, false, mode));
  }

  std::string folder_, reason_;
  std::vector<std::string> log_;
  Environment env_;
};

}  // namespace systole::agents
