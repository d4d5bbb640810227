// SPDX-License-Identifier: GPL-2.0-or-later
#include "agents/mysql/workers/configuration_watch.hpp"

#include "agents/mysql/protocol/report.hpp"
#include "agents/mysql/server/options.hpp"
#include "agents/mysql/server/server_config.hpp"
#include "common/base/text.hpp"
#include "common/os/child.hpp"
#include "common/os/clock.hpp"
#include "common/wire/codec.hpp"

namespace systole::mysql {
namespace {

// A correction must show soon, because a restart follows it.
constexpr Duration configuration_every = 15s, faulty_configuration_every = 2s, configuration_timeout = 10s;

struct ConfigurationResult {
  bool is_known = false;
  std::string fault = {};

  void fields(auto& archive) { archive(is_known)(fault); }
};

ConfigurationResult examine_configuration(const Settings& settings) {
  auto options = configured_options(settings, process_environment(), Deadline::in(configuration_timeout));
  if (!options) return {options.error().code == Errc::invalid, words_for_report(options.error().what)};
  options->insert(options->end(), settings.additional.begin(), settings.additional.end());
  return {true, words_for_report(join(unsafe_options(*options), "; "))};
}

}  // namespace

const std::string& ConfigurationWatch::step() {
  if (const auto answer = worker_.answer()) {
    const auto result = wire::decode<ConfigurationResult>(*answer ? **answer : "");
    if (result && result->is_known) fault_ = result->fault;
    next_ = boot_time() + (fault_.empty() ? configuration_every : faulty_configuration_every);
  }
  if (!worker_.is_busy() && boot_time() >= next_)
    worker_.run([this] { return wire::encode(examine_configuration(settings_)); });
  return fault_;
}

}  // namespace systole::mysql
