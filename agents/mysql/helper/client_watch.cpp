// SPDX-License-Identifier: GPL-2.0-or-later
#include "agents/mysql/helper/client_watch.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <memory>

#include "agents/mysql/workers/client_census.hpp"
#include "common/base/text.hpp"
#include "common/wire/codec.hpp"

namespace systole::mysql {
namespace {

constexpr Duration census_every = 1s, census_rest_max = 10s, census_timeout = 10s, census_failure_shown_after = 30s;
constexpr Duration list_changes_every = 5s, shut_out_shown = 10s;

std::string only_bypassing(const std::string& list) {
  std::vector<Client> all = parse_clients(list);
  std::erase_if(all, [](const Client& each) { return !each.has_wrong_address(); });
  return to_string(all);
}

}  // namespace

ClientWatch::ClientWatch(LocalInstance& instance, HelperLog& log)
    : instance_(instance),
      log_(log),
      stored_(state_file(instance.call).read_or_empty().clients),
      shut_out_(stored_.shut_out),
      report_{.list = stored_.bypassing, .address = stored_.address} {}

void ClientWatch::step(ServerView& seen, const SyncCoordinator& sync) {
  if (const auto answer = worker_.answer()) collect(*answer);
  const Time now = boot_time();
  const std::uint64_t times = instance_.server.sampler().times_written_to();
  const bool was_written_to = times != times_written_to_, is_due = now >= next_census_ || was_written_to;
  if (is_due && seen.answers && !seen.at_max_connections && !worker_.is_busy()) {
    forget_changed(seen, sync);
    begun_ = now;
    times_written_to_ = times;
    // Only a new process uses this object, and keeps it for the later questions.
    const auto census =
        std::make_shared<ClientCensus>(instance_.settings, instance_.manager, parse_clients(report_.list));
    worker_.ask(wire::encode(ClientCensus::Question{was_written_to, shut_out_}), [census](const std::string& text) {
      const auto question = wire::decode<ClientCensus::Question>(text);
      return question ? wire::encode(census->take(*question, Deadline::in(census_timeout))) : std::string{};
    });
  }
  // The names are needed until their writes have been removed and reviewed.
  if (seen.archives != Archives::none || !(seen.writable || seen.streams)) troubled_ = now;
  if (now - troubled_ >= shut_out_shown) shut_out_.clear();
  seen.checks.clients = report_;
  seen.checks.clients.shut_out = named(shut_out_);
}

void ClientWatch::collect(const Result<std::string>& answer) {
  const Time now = boot_time();
  next_census_ = begun_ + std::clamp<Duration>(5 * (now - begun_), census_every, census_rest_max);
  auto outcome = wire::decode<ClientCensus::Outcome>(answer ? *answer : "")
                     .value_or(ClientCensus::Outcome{.failure = "the process that counts them has failed"});
  if (!outcome.shut_out.empty()) {
    const std::size_t known = shut_out_.size();
    for (const std::string& name : outcome.shut_out)
      if (!has(shut_out_, name) && shut_out_.size() <= named_max) shut_out_.push_back(name);
    if (shut_out_.size() > known)
      log_.report_undone(fmt::format("{} wrote to this replica, and was shut out", named(outcome.shut_out)));
    if (!outcome.done.empty()) log_.say(Level::warning, "to stop writes to this replica: " + named(outcome.done));
    troubled_ = next_census_ = now;
  }
  if (outcome.report) {
    succeeded_ = now;
    // Each change is a message to all nodes, so only a finding is published at once.
    const bool is_urgent = only_bypassing(outcome.report->list) != only_bypassing(report_.list);
    if (*outcome.report != report_ && (is_urgent || now >= next_list_)) {
      report_ = std::move(*outcome.report);
      next_list_ = now + list_changes_every;
    }
  } else if (now - succeeded_ >= census_failure_shown_after) {
    report_.unknown = outcome.failure;
    next_census_ = now + census_rest_max;
    worker_.end();  // the next process gets the present accounts
  }
  remember();
}

/// A replica cannot see that a stranded client has been changed, so it goes by the primary's report. A new primary
/// inherits no finding, because it sees the next write itself. A new helper of the same primary does.
void ClientWatch::forget_changed(const ServerView& seen, const SyncCoordinator& sync) {
  epoch_ = seen.writable ? sync.record().epoch : 0;
  if (seen.writable && begun_ == Time{} && stored_.epoch != epoch_) report_ = {};
  if (seen.writable || only_bypassing(report_.list).empty()) return;
  const std::string self = instance_.cluster.self();
  DatabaseFacts facts{sync.record(), sync.reports()};
  facts.reports[self].checks.clients = report_;
  std::vector<Client> own;
  for (const auto& [node, client] : known_clients(facts).all)
    if (node == self) own.push_back(client);
  if (only_bypassing(to_string(own)) == only_bypassing(report_.list)) return;
  report_.list = to_string(own);
  worker_.end();  // the next process begins with this list
}

void ClientWatch::remember() {
  const RememberedClients now{only_bypassing(report_.list), report_.address, shut_out_, epoch_};
  if (now != stored_ && state_file(instance_.call).change([&](State& state) { state.clients = now; })) stored_ = now;
}

}  // namespace systole::mysql
