// SPDX-License-Identifier: GPL-2.0-or-later
#include "agents/mysql/workers/configuration_watch.hpp"

#include <algorithm>

#include "agents/mysql/policy/unproven.hpp"
#include "agents/mysql/protocol/report.hpp"
#include "agents/mysql/server/options.hpp"
#include "agents/mysql/server/server.hpp"
#include "agents/mysql/server/server_config.hpp"
#include "agents/mysql/server/variables.hpp"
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
  std::string accepted = {};  // a fingerprint of the options, if they have no fault
  std::string complaint = {};

  void fields(auto& archive) { archive(is_known)(fault)(accepted)(complaint); }
};

/// Returns the options that load the running server's plugins, except those that `all` load already.
Result<std::vector<std::string>> loading_of_plugins(const Settings& settings, const std::vector<std::string>& all,
                                                    Deadline deadline) {
  auto server = LocalServer::connect(settings, deadline, false);
  if (!server) return server.error();
  const auto found =
      server->ask("SELECT DISTINCT PLUGIN_LIBRARY FROM information_schema.PLUGINS WHERE PLUGIN_LIBRARY > ''", deadline);
  if (!found) return found.error();
  std::vector<std::string> options;
  for (std::size_t row = 0; row < found->rows.size(); ++row) {
    const std::string library = found->text(row, "PLUGIN_LIBRARY");
    const auto loads = [stem = library.substr(0, library.rfind('.'))](const std::string& word) {
      return (sets_option({word}, "plugin-load") || sets_option({word}, "plugin-load-add")) &&
             word.find(stem) != std::string::npos;
    };
    if (std::ranges::none_of(all, loads)) options.push_back(loading_options(library).front());
  }
  return options;
}

/// An option may belong to a plugin that was installed by SQL, or that the agent loads.
Result<std::string> why_start_would_fail(const Settings& settings, const std::vector<std::string>& all,
                                         Deadline deadline) {
  if (const std::vector<std::string> unsafe = unsafe_options(all); !unsafe.empty()) return join(unsafe, "; ");
  const auto why = why_options_are_rejected(settings, settings.additional, all, deadline);
  if (!why || why->empty()) return why;
  auto options = loading_of_plugins(settings, all, deadline);
  if (!options || options->empty()) return options ? why : options.error();
  options->insert(options->begin(), settings.additional.begin(), settings.additional.end());
  return why_options_are_rejected(settings, *options, all, deadline);
}

/// The server's program is too expensive to be asked again about options that it has `accepted`.
ConfigurationResult examine_configuration(const Settings& settings, const std::string& accepted) {
  const Deadline deadline = Deadline::in(configuration_timeout);
  auto read = read_configuration(settings, process_environment(), deadline);
  if (!read) return {read.error().code == Errc::invalid, words_for_report(read.error().what)};
  std::vector<std::string>& options = read->options;
  options.insert(options.end(), settings.additional.begin(), settings.additional.end());
  const std::string fingerprint = std::to_string(text_fingerprint(join(options, "\n")));
  const auto why = fingerprint == accepted ? std::string() : why_start_would_fail(settings, options, deadline);
  if (!why) return {};
  return {true, words_for_report(*why), why->empty() ? fingerprint : "", words_for_report(read->complaint)};
}

}  // namespace

const std::string& ConfigurationWatch::step() {
  if (const auto answer = worker_.answer()) {
    if (const auto result = wire::decode<ConfigurationResult>(*answer ? **answer : ""); result && result->is_known) {
      fault_ = result->fault;
      accepted_ = result->accepted;
      complaint_ = result->complaint;
    }
    next_ = boot_time() + (fault_.empty() ? configuration_every : faulty_configuration_every);
  }
  if (!worker_.is_busy() && boot_time() >= next_)
    worker_.run([this] { return wire::encode(examine_configuration(settings_, accepted_)); });
  return fault_;
}

}  // namespace systole::mysql
