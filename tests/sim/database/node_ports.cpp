// SPDX-License-Identifier: GPL-2.0-or-later
// The ports Manager, NodeState, Manifest and Host of a simulated process.
#include <fmt/format.h>

#include "agents/mysql/controller/records.hpp"
#include "tests/sim/database/process.hpp"

namespace systole::sim_database {

Result<Record> Process::record(Time deadline) const {
  return call(Port::manager, "record", deadline, [&]() -> Result<Record> {
    if (const auto record = world_.read_cib(n_)) return *record;
    return Error{Errc::not_connected, "the cluster does not answer"};
  });
}

Outcome Process::replace_record(const Record& from, const Record& wanted, Time deadline) const {
  const auto outcome = call(Port::manager, "replace_record", deadline, [&] {
    if (name_ == "helper" && wanted.in_sync.empty() && wanted.primary != here().name)
      world_.count("renounced by the helper");
    const auto answer = std::make_shared<std::optional<Outcome>>();
    world_.request(n_, from, wanted, [answer](Outcome given) { *answer = given; });
    in_call_ = true;
    while (!*answer && time() < deadline) sleep(10ms);
    in_call_ = false;
    return Result<Outcome>(answer->value_or(Outcome::unknown));
  });
  return outcome ? *outcome : Outcome::unknown;
}

Result<std::vector<std::string>> Process::members(Time deadline) const {
  return call(Port::manager, "members", deadline, [&] {
    std::vector<std::string> all;
    for (int other = 0; other < world_.databases_; ++other)
      if (world_.shows_member(n_, other)) all.push_back(world_.node(other).name);
    return Result<std::vector<std::string>>(all);
  });
}

Result<mysql::Safeguards> Process::safeguards(Time deadline) const {
  return call(Port::disk, "safeguards", deadline, [mode = world_.plan_.mode] {  // usually answered from memory
    return Result<mysql::Safeguards>(mysql::Safeguards{mode == Mode::majority, mode == Mode::fencing});
  });
}

Result<bool> Process::fenced(const std::string& node, std::int64_t, Time deadline) const {
  if (world_.plan_.mode != Mode::fencing) return false;
  return call(Port::manager, "fenced", deadline,
              [&] { return Result<bool>(here().fenced.contains(world_.index_of(node))); });
}

Result<std::map<std::string, Notice>> Process::notices(Time deadline) const {
  return call(Port::manager, "notices", deadline, [&] {
    std::map<std::string, Notice> all;
    for (const auto& [other, notice] : here().notices) all[world_.node(other).name] = notice;
    return Result<std::map<std::string, Notice>>(std::move(all));
  });
}

Result<std::map<std::string, mysql::Fault>> Process::faults(Time deadline) const {
  using Faults = std::map<std::string, mysql::Fault>;
  return call(Port::manager, "faults", deadline, [] { return Result<Faults>(Faults{}); });
}

Result<std::map<std::string, std::string>> Process::histories(Time deadline) const {
  return call(Port::manager, "histories", deadline, [&] {
    std::map<std::string, std::string> all;
    for (int other = 0; other < world_.databases_; ++other)
      if (world_.shows_member(n_, other)) all[world_.node(other).name] = world_.node(other).history;
    return Result<std::map<std::string, std::string>>(all);
  });
}

Result<void> Process::publish(const Notice& notice, Time deadline) const {
  return perform(Port::manager, "publish", deadline, [&] { world_.publish(n_, notice); });
}

Result<void> Process::withdraw_notice(Time deadline) const {
  return perform(Port::manager, "withdraw_notice", deadline, [&] { world_.publish(n_, std::nullopt); });
}

Result<void> Process::publish_history(const GtidList& history, Time deadline) const {
  return perform(Port::manager, "publish_history", deadline, [&] { here().history = to_string(history); });
}

Result<void> Process::set_score(std::optional<int> score, Time deadline) const {
  return perform(Port::manager, "set_score", deadline, [&] { here().score = score.value_or(0); });
}

Result<void> Process::set_score_of(const std::string& node, int score, Time deadline) const {
  return perform(Port::manager, "set_score_of", deadline, [&] {
    if (const int other = world_.index_of(node); world_.member(n_, other)) world_.node(other).score = score;
  });
}

Result<void> Process::set_banned(const std::string& node, bool banned, Time deadline) const {
  return perform(Port::manager, "set_banned", deadline, [&] {
    if (const int other = world_.index_of(node); world_.member(n_, other))
      world_.node(other).aside_until = banned ? time() + 60s : Time{};  // failure-timeout
  });
}

Result<void> Process::have_probed(const std::string& node, Time deadline) const {
  return perform(Port::manager, "have_probed", deadline, [&] {
    world_.after(world_.ms(20, 400), [&world = world_, n = n_, other = world_.index_of(node)] {
      if (world.member(n, other) && world.available(n) && world.available(other)) world.probe_stopped(other);
    });
  });
}

Result<Record> Process::read() const {
  return call(Port::disk, "read", never, [&] { return Result<Record>(here().own); });
}

Result<void> Process::keep(const Record& record) const {
  in_call_ = true;
  sleep(world_.ms(0, 2 + to_ms(here().disk)));
  return perform(Port::disk, "keep", never, [&] {
    if (is_newer(record, here().own)) here().own = record;
  });
}

Result<mysql::NodeState::Sightings> Process::seen_members() const {
  return call(Port::disk, "seen_members", never, [&] { return Result<Sightings>(here().sightings); });
}

void Process::keep_members(const Sightings& all) const {
  [[maybe_unused]] const auto kept = perform(Port::disk, "keep_members", never, [&] { here().sightings = all; });
}

Result<std::string> Process::give_identity() const {
  return call(Port::disk, "give_identity", never, [&] { return Result<std::string>(identity()); });
}

Result<std::string> Process::why_incomplete() const {
  return call(Port::disk, "why_incomplete", never, [&] { return Result<std::string>(database().why_incomplete); });
}

Result<void> Process::mark_incomplete(const std::string& why) const {
  return perform(Port::disk, "mark_incomplete", never, [&] { database().why_incomplete = why; });
}

Result<void> Process::mark_complete() const {
  return perform(Port::disk, "mark_complete", never, [&] { database().why_incomplete.clear(); });
}

Result<void> Process::require_following() const {
  return perform(Port::disk, "require_following", never, [&] {
    database().must_follow = true;
    database().target.reset();
  });
}

void Process::note_reached(const GtidList& position) const {
  if (database().target && contains(position, *database().target)) database().must_follow = false;
}

void Process::say(mysql::Say::Level, const std::string& text) {
  if (world_.trace_) world_.say(fmt::format("{}: {}: {}", here().name, name_, text));
}

void Process::start_helper() {
  [[maybe_unused]] const auto started = perform(Port::host, "start_helper", never, [&] { world_.start_helper(n_); });
}

Result<void> Process::end_helper() {
  return perform(Port::host, "end_helper", never, [&] { world_.kill_helper(n_); });
}

/// Errant transactions are never rolled back here: the database waits for a copy.
Result<std::string> Process::start_rejoin(const std::string&, const Error& cause, Time deadline) {
  if (cause.code != Errc::refused) return cause;
  if (has_authoritative_data(ports_, deadline)) return Error{Errc::not_connected, "it has the authoritative data"};
  if (const auto marked = require_following(); !marked) return marked.error();
  if (!std::exchange(database().needs_copy, true)) world_.count("errant tail: needs a new copy");
  return std::string("it needs a copy");
}

}  // namespace systole::sim_database
