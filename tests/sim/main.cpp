// SPDX-License-Identifier: GPL-2.0-or-later
// sim: runs simulated clusters, by default with 1000 seeds. For a failure it prints the seed, the command that replays
// it, and for the first one also the end of its log. Exit codes: 0: success; 1: an invariant was violated, or a rare
// branch was never taken; 2: usage error.
#include <fmt/format.h>

#include <atomic>
#include <chrono>
#include <deque>
#include <mutex>
#include <span>
#include <thread>

#include "common/base/coverage_marks.hpp"
#include "common/base/text.hpp"
#include "tests/sim/availability.hpp"
#include "tests/sim/features.hpp"
#include "tests/sim/settings.hpp"
#include "tests/sim/world.hpp"

namespace {

using namespace systole;
using namespace systole::sim;

constexpr const char* usage =
    "usage: sim [KIND] [--seeds A..B] [--nodes N] [--mode majority|ping|none] [--jobs N] [--no-rare]\n"
    "           [--until-failure]\n"
    "       sim [KIND] --seed N [--trace] [--nodes N] [--mode majority|ping|none]\n"
    "KIND is one of these:\n"
    "--core: nodes run the whole core of crmd with agents; without it membership and CibSync under a toy controller\n"
    "--edits: the same, and resources are edited while they run\n"
    "--fencing: the same as --core, with fencing devices or watchdog_fencing\n"
    "--liar: the same as --core, with a witness that lies\n"
    "--settings: the same as --core, while requests change the times and the key\n"
    "--availability: the same as --core, with faults that must cost the clients no time, or a bounded time\n"
    "--features: the same as --fencing, with live migrations, a ticket and shutdown locks\n";

struct Options {
  std::uint64_t first = 1, last = 1000;
  std::string_view kind;  // the option; "": the small machine
  bool trace = false, rare = true, until_failure = false;
  std::optional<std::size_t> nodes;
  std::optional<membership::Mode> mode;
  unsigned jobs = std::max(1U, std::thread::hardware_concurrency());
};

/// Branches that a run of 1000 seeds must have taken: probes in the sources (common/base/coverage_marks.hpp), and what
/// the simulator itself counts.
constexpr const char* rare_branches_of_edits[] = {
    "edit: state changed",
    "edit: parameter changed",
    "edit: deleted",
    "edit: created again",
    "edit: another agent",
    "edit: an agent that is not installed",
    "edit: a corrected agent",
    "edit: into the group",
    "edit: out of the group",
    "edit: into a clone",
    "edit: out of its clone",
    "edit: promotable",
    "edit: not promotable",
    "edit: target-role Stopped",
    "edit: target-role Unpromoted",
    "edit: target-role removed",
    "edit: parameter of the start alone",
    "edit: monitor changed",
    "edit: managed",
    "edit: not managed",
    "edit: cleanup",
    "agent failed: start",
    "agent failed: stop",
    "agent failed: promote",
    "agent failed: demote",
    "agent failed: monitor",
    "edits: all as configured without a cleanup",
    "edits: something failed and waits for a cleanup",
};
constexpr const char* rare_branches_of_fencing[] = {
    "fencing: a node is down",
    "fencing: a call failed",
    "fencing: a call timed out",
    "fencing: failed",
    "fencing: no longer necessary",
    "fencing: the node returned before the result",
    "fencing: the leader steps aside",
    "fencing: no delay for a node that is off",
    "fencing: a node without a network waits",
    "fencing: both nodes are switched off",
    "lost: the disk",
    "re-exec",
    "two owners: a device lied",
};
constexpr const char* rare_branches_of_liar[] = {
    "witness sends an implausible term",
    "witness is ahead of the nodes",
    "node stops following a witness",
};
constexpr const char* rare_branches_of_settings[] = {
    "settings: new times",
    "settings: new key",
    "settings: withdrawn",
    "settings: the process is cut off",
    "re-exec",
    "teardown",
};
constexpr const char* rare_branches_of_availability[] = {
    "available: the leader fails",
    "available: a follower fails",
    "fencing: the node returned before the result",
    "fencing: no longer necessary",
    "re-exec",
};
constexpr const char* rare_branches_of_features[] = {
    "migration: succeeded",
    "migration: failed",
    "migration: failed after the move",
    "ticket: revoked during faults",
};
constexpr const char* rare_branches_of_core[] = {
    "leader hears too few nodes",
    "leader hears of a later term",
    "leads alone",
    "daemon did not run for a while",
    "document kept aside",
    "configuration not stored",
    "crash that lost an unsynced write",
    "vote refused",
    "packet of an old session",
    "replayed packet",
    "a resource died by itself",
    "a monitor denied what is there",
    "a watch ended",
    "an agent without watch",
    "change in doubt: leader lost",
    "write refused",
    "change in doubt: leadership lost",
    "leader hears another leader of its term",
    "link dead",
    "peer had lost this node",
    "transition aborted",
    "transition begins beside an earlier one",
    "slow neighbour: a monitor fails",
    "slow neighbour: a follower is lost",
    "slow neighbour: the leader is lost",
    "left: all resources have left this node",
    "agent call cancelled",
    "teardown",
    "a resource outlasted a teardown",
    "lease not renewed in time",
    "leader is not confirmed in time",
    "leader has no evidence that the other node is dead",
    "resources inherited by the next daemon",
    "member does not join",
    "member does not store",
    "expelled by the leader",
    "member stores again",
    "disk does not work",
    "disk works again",
    "witness resigns in favour of a node",
    "re-exec",
    "guardian killed",
    "the teardown left something",
    "the guardian stops feeding the watchdog",
    "watchdog fired",
    "node list changed",
    "node list refused: too many changes at once",
    "node list refused: a member would be removed",
    "node list refused: no leader",
    "node list refused: configuration not stored yet",
    "the process that decides died",
    "no decision",
    "two owners: one of them was frozen",
    "two owners: mode ping",
    "two owners: mode none",
};
constexpr const char* rare_branches[] = {
    "peer silent",
    "peer restarted",
    "peer had lost this node",
    "leader hears too few nodes",
    "leader hears a leader with a later term",
    "leader hears of a later term",
    "leads alone",
    "daemon did not run for a while",
    "link dead",
    "link recovered",
    "document kept aside",
    "proposal dropped with the leadership",
    "order of another term refused",
    "crash that lost an unsynced write",
    "crash that kept an unconfirmed write",
    "document could not be stored",
    "all nodes crashed at once",
    "asked to resign",
    "vote refused",
    "pre-vote refused",
    "packet of an old session",
    "replayed packet",
    "leader ready",
    "lost: the vote",
    "lost: the document",
    "lost: the disk",
};

/// Returns nothing for an unknown kind.
std::span<const char* const> rare_branches_of(std::string_view kind) {
  if (kind.empty()) return rare_branches;
  if (kind == "--core") return rare_branches_of_core;
  if (kind == "--edits") return rare_branches_of_edits;
  if (kind == "--fencing") return rare_branches_of_fencing;
  if (kind == "--liar") return rare_branches_of_liar;
  if (kind == "--settings") return rare_branches_of_settings;
  if (kind == "--availability") return rare_branches_of_availability;
  if (kind == "--features") return rare_branches_of_features;
  return {};
}

std::optional<std::pair<std::uint64_t, std::uint64_t>> parse_range(std::string_view text) {
  const std::size_t dots = text.find("..");
  if (dots == std::string_view::npos) return std::nullopt;
  const auto first = parse_int<std::uint64_t>(text.substr(0, dots));
  const auto last = parse_int<std::uint64_t>(text.substr(dots + 2));
  if (!first || !last || *first > *last) return std::nullopt;
  return std::pair(*first, *last);
}

bool take_value(Options& options, std::string_view name, std::string_view value) {
  if (name == "--seeds") {
    const auto range = parse_range(value);
    if (!range) return false;
    std::tie(options.first, options.last) = *range;
    return true;
  }
  if (name == "--mode") {
    if (value == "none") options.mode = membership::Mode::none;
    if (value == "ping") options.mode = membership::Mode::ping;
    if (value == "majority") options.mode = membership::Mode::majority;
    return options.mode.has_value();
  }
  const auto number = parse_int<std::uint64_t>(value);
  if (!number) return false;
  if (name == "--seed") {
    options.first = options.last = *number;
    options.jobs = 1;
    options.rare = false;
    return true;
  }
  if (name == "--nodes" && *number >= 1 && *number <= 7) {
    options.nodes = *number;
    return true;
  }
  if (name == "--jobs" && *number >= 1 && *number <= 64) {
    options.jobs = static_cast<unsigned>(*number);
    return true;
  }
  return false;
}

std::optional<Options> parse_options(int argc, char** argv) {
  Options options;
  for (int i = 1; i < argc; ++i) {
    const std::string_view name = argv[i];
    if (name == "--trace") {
      options.trace = true;
    } else if (name == "--no-rare") {
      options.rare = false;
    } else if (name == "--until-failure") {
      options.until_failure = true;
    } else if (!rare_branches_of(name).empty()) {
      options.kind = name;
    } else {
      if (i + 1 >= argc || !take_value(options, name, argv[i + 1])) {
        fmt::print(stderr, "sim: cannot use '{}{}{}'\n{}", name, i + 1 < argc ? " " : "",
                   i + 1 < argc ? argv[i + 1] : "", usage);
        return std::nullopt;
      }
      ++i;
    }
  }
  return options;
}

struct Total {
  std::mutex mutex;
  CoverCounts rare;
  std::size_t steps = 0, writes = 0, acknowledged = 0;
  std::atomic<std::size_t> failures = 0;
  Duration slowest{};
  std::uint64_t slowest_seed = 0;
};

/// Draws a cluster that safely survives the loss of a node: mode majority, or mode fencing.
Plan draw_safe_plan(const Options& options, std::uint64_t seed) {
  const auto mode = options.mode.value_or(seed % 4 == 0 ? membership::Mode::none : membership::Mode::majority);
  return draw_plan(seed, mode != membership::Mode::majority ? 2 : options.nodes.value_or(seed % 5 == 0 ? 5 : 3), mode);
}

Plan plan_of(const Options& options, std::uint64_t seed) {
  const std::string_view kind = options.kind;
  const bool lies = kind == "--liar", is_safe = kind == "--availability" || kind == "--features";
  Plan plan = lies      ? draw_plan(seed, options.nodes.value_or(seed % 5 == 0 ? 5 : 3), membership::Mode::majority)
              : is_safe ? draw_safe_plan(options, seed)
                        : draw_plan(seed, options.nodes, options.mode);
  plan.witness_lies = lies;
  if (lies) plan.witness = NodeId{static_cast<std::uint32_t>(1 + seed % 3)};
  if (kind.empty()) return plan;
  plan.resources = core_resources();
  plan.extra_time = 20s;
  plan.edits = kind == "--edits";
  plan.fencing = kind == "--fencing" || kind == "--features" || (is_safe && plan.mode == membership::Mode::none);
  if (kind != "--settings" && kind != "--features") draw_rest(plan);
  if (kind == "--settings" && plan.mode == membership::Mode::ping) plan.mode = membership::Mode::none;
  if (is_safe) plan.changes_nodes = plan.loses_disks = false;
  return plan;
}

Factory factory_of(const Options& options, const Plan& plan) {
  if (options.kind.empty()) return small_machine;
  const Fencing fencing = plan.watchdog_fencing ? Fencing::watchdogs : plan.fencing ? Fencing::devices : Fencing::none;
  return core_machine(core_configuration(!plan.edits || plan.fencing), fencing);
}

Report run_plan(const Options& options, const Plan& plan, const std::function<void(const std::string&)>& trace) {
  const Factory factory = factory_of(options, plan);
  if (options.kind == "--settings") return run_with_settings(plan, factory, trace);
  if (options.kind == "--availability") return run_for_availability(plan, factory, trace);
  if (options.kind == "--features") return run_with_features(plan, factory, trace);
  return World(plan, factory, trace).run();
}

void story_of(const Options& options, const Plan& plan, std::size_t lines) {
  std::deque<std::string> end;
  run_plan(options, plan, [&](const std::string& line) {
    end.push_back(line);
    if (end.size() > lines) end.pop_front();
  });
  for (const std::string& line : end) fmt::print("{}\n", line);
}

void run_one(const Options& options, std::uint64_t seed, Total& total) {
  const Plan plan = plan_of(options, seed);
  std::function<void(const std::string&)> trace;
  if (options.trace) trace = [](const std::string& line) { fmt::print("{}\n", line); };
  const Report report = run_plan(options, plan, trace);
  const std::lock_guard lock(total.mutex);
  for (const auto& [what, times] : report.rare) total.rare[what] += times;
  total.steps += report.steps;
  total.writes += report.writes;
  total.acknowledged += report.acknowledged;
  if (report.settled_after > total.slowest) {
    total.slowest = report.settled_after;
    total.slowest_seed = seed;
  }
  if (!report.verdict) return;
  ++total.failures;
  if (!options.trace && total.failures == 1) story_of(options, plan, 60);
  fmt::print("FAILED at {:.4f} s: {}\n  {}\n  replay: sim {} --seed {} --trace{}{}\n",
             std::chrono::duration<double>(report.at.time_since_epoch()).count(), *report.verdict, plan.text(),
             options.kind, seed, options.nodes ? fmt::format(" --nodes {}", *options.nodes) : "",
             options.mode ? fmt::format(" --mode {}", *options.mode == membership::Mode::none   ? "none"
                                                      : *options.mode == membership::Mode::ping ? "ping"
                                                                                                : "majority")
                          : "");
}

bool all_rare_taken(const Total& total, std::span<const char* const> names) {
  bool all = true;
  for (const char* name : names) {
    std::uint64_t times = 0;
    if (const auto found = total.rare.find(name); found != total.rare.end()) times = found->second;
    fmt::print("{:>10}  {}\n", times, name);
    all = all && times > 0;
  }
  if (!all) fmt::print("FAILED: a branch above was never taken: the simulation is too weak\n");
  return all;
}

}  // namespace

int main(int argc, char** argv) {
  const auto options = parse_options(argc, argv);
  if (!options) return 2;
  Total total;
  std::atomic<std::uint64_t> next = options->first;
  const auto begun = std::chrono::steady_clock::now();
  const auto work = [&] {
    for (std::uint64_t seed = next++; seed <= options->last; seed = next++) {
      run_one(*options, seed, total);
      if (options->until_failure && total.failures > 0) break;
    }
  };
  std::vector<std::thread> threads;
  for (unsigned i = 1; i < options->jobs; ++i) threads.emplace_back(work);
  work();
  for (std::thread& thread : threads) thread.join();
  const std::chrono::duration<double> took = std::chrono::steady_clock::now() - begun;
  const bool rare = !options->rare || all_rare_taken(total, rare_branches_of(options->kind));
  fmt::print("{} seeds, {} steps, {} of {} writes acknowledged, slowest to settle {} (seed {}), {} failed, {:.1f} s\n",
             options->last - options->first + 1, total.steps, total.acknowledged, total.writes, to_text(total.slowest),
             total.slowest_seed, total.failures.load(), took.count());
  return total.failures == 0 && rare ? 0 : 1;
}
