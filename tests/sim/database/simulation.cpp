// SPDX-License-Identifier: GPL-2.0-or-later
#include "tests/sim/database/simulation.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cstdio>
#include <deque>

#include "common/base/text.hpp"

namespace systole::sim_database {
namespace {

constexpr const char* usage =
    "usage: {0} [--seeds A..B] [CLUSTER] [--no-rare] [--until-failure] [--counters]\n"
    "       {0} --sweep [--seeds A..B] [--trace]\n"
    "       {0} --seed N [--trace] [CLUSTER]\n"
    "CLUSTER: --mode majority|pair|fencing, or --scenario NAME (see plan.hpp); --server mariadb|mysql\n";

struct Options {
  Simulator simulator;
  std::uint64_t first = 1, last = 2000;
  bool trace = false, rare = true, until_failure = false, counters = false, sweep = false, is_mysql = false;
  std::optional<Mode> mode = {};
  std::optional<Scenario> scenario = {};
  std::string cluster = {};  // the options that have set the server and these two
};

bool take_value(Options& options, std::string_view name, std::string_view value) {
  if (name == "--mode" || name == "--scenario" || name == "--server")
    options.cluster += fmt::format(" {} {}", name, value);
  if (name == "--server")
    return (options.is_mysql = value == "mysql" && options.simulator.has_mysql) || value == "mariadb";
  if (name == "--scenario") {
    const auto* const found = std::ranges::find(scenario_names, value);
    options.scenario = static_cast<Scenario>(found - scenario_names.begin());
    return found != scenario_names.end();
  }
  if (name == "--mode") {
    for (const Mode each : {Mode::majority, Mode::pair, Mode::fencing})
      if (value == to_string(each)) options.mode = each;
    return options.mode.has_value();
  }
  if (name == "--seed") {
    const auto number = parse_int<std::uint64_t>(value);
    options.first = options.last = number.value_or(0);
    options.rare = false;
    return number.has_value();
  }
  const std::size_t dots = value.find("..");
  if (name != "--seeds" || dots == std::string_view::npos) return false;
  const auto first = parse_int<std::uint64_t>(value.substr(0, dots));
  const auto last = parse_int<std::uint64_t>(value.substr(dots + 2));
  if (!first || !last || *first > *last) return false;
  std::tie(options.first, options.last) = std::pair(*first, *last);
  return true;
}

std::optional<Options> parse_options(int argc, char** argv, const Simulator& simulator) {
  Options options{simulator};
  for (int i = 1; i < argc; ++i) {
    const std::string_view name = argv[i];
    if (name == "--trace") {
      options.trace = true;
    } else if (name == "--no-rare") {
      options.rare = false;
    } else if (name == "--until-failure") {
      options.until_failure = true;
    } else if (name == "--sweep") {
      options.sweep = true;
    } else if (name == "--counters") {
      options.counters = true;
    } else if (i + 1 >= argc || !take_value(options, name, argv[++i])) {
      fmt::print(stderr, "{}: cannot use '{}'\n{}", simulator.name, name, fmt::format(usage, simulator.name));
      return std::nullopt;
    }
  }
  return options;
}

struct Total {
  std::map<std::string, std::uint64_t> rare;
  std::set<std::string> swept;
  std::size_t events = 0, writes = 0, acknowledged = 0, promotions = 0, failures = 0;
};

bool is_packet(const std::string& line) {
  return line.find(" link 0: ") != std::string::npos;
}

void story_of(const Options& options, const Plan& plan, std::size_t lines) {
  std::deque<std::string> end;
  options.simulator.run(plan, [&](const std::string& line) {
    if (is_packet(line)) return;
    end.push_back(line);
    if (end.size() > lines) end.pop_front();
  });
  for (const std::string& line : end) fmt::print("{}\n", line);
}

RunResult run_one(const Options& options, const Plan& plan, Total& total) {
  std::function<void(const std::string&)> trace;
  if (options.trace)
    trace = [](const std::string& line) {
      if (!is_packet(line)) fmt::print("{}\n", line);
    };
  RunResult report = options.simulator.run(plan, trace);
  for (const auto& [what, times] : report.rare) total.rare[what] += times;
  total.events += report.events;
  total.writes += report.writes;
  total.acknowledged += report.acknowledged;
  total.promotions += report.promotions;
  if (!report.verdict) return report;
  if (!options.trace && total.failures == 0) story_of(options, plan, 60);
  ++total.failures;
  const std::string replay =
      plan.is_sweep ? fmt::format("--sweep --seeds {0}..{0}", plan.seed) : fmt::format("--seed {} --trace", plan.seed);
  fmt::print("FAILED at {:.4f} s: {}\n  {}{}\n  replay: {} {}{}\n",
             std::chrono::duration<double>(report.at.time_since_epoch()).count(), *report.verdict, plan.text(),
             plan.call.empty() ? "" : fmt::format("; {} {}", plan.call, plan.harm.text()), options.simulator.name,
             replay, options.cluster);
  std::fflush(stdout);
  return report;
}

/// Runs a storm in which no call of a port is harmed. For each call that no earlier storm has made, it repeats the
/// storm with each kind of harm to only that call.
void sweep(const Options& options, Plan plan, Total& total) {
  using enum Harm::Kind;
  plan.is_sweep = true;
  for (const RunResult unharmed = run_one(options, plan, total); const std::string& call : unharmed.calls) {
    if (!total.swept.insert(call).second) continue;
    if (options.counters) fmt::print("seed {}: {}\n", plan.seed, call);
    plan.call = call;
    for (const Harm::Kind kind : {fails, hangs, is_cut_off})
      for (const bool is_late : {false, true}) {
        plan.harm = {kind, is_late};
        run_one(options, plan, total);
      }
  }
}

bool all_rare_taken(const Simulator& simulator, const Total& total) {
  bool all = true;
  for (const char* const name : simulator.rare_branches) {
    std::uint64_t times = 0;
    for (const auto& [what, count] : total.rare)
      if (what.find(name) != std::string::npos) times += count;
    fmt::print("{:>10}  {}\n", times, name);
    all = all && times > 0;
  }
  if (!all) fmt::print("FAILED: a branch above was never taken: the simulation is too weak\n");
  return all;
}

}  // namespace

int simulate(int argc, char** argv, const Simulator& simulator) {
  const auto options = parse_options(argc, argv, simulator);
  if (!options) return 2;
  Total total;
  for (std::uint64_t seed = options->first; seed <= options->last; ++seed) {
    Plan plan = draw_plan(seed, options->mode, options->scenario);
    plan.is_mysql = options->is_mysql;
    if (options->sweep)
      sweep(*options, plan, total);
    else
      run_one(*options, plan, total);
    if (options->until_failure && total.failures > 0) break;
  }
  if (options->counters)
    for (const auto& [what, times] : total.rare) fmt::print("{:>10}  {}\n", times, what);
  const bool rare = !options->rare || !options->cluster.empty() || options->sweep || all_rare_taken(simulator, total);
  if (options->sweep) fmt::print("{} calls of ports have failed, hung, and been cut off\n", total.swept.size());
  fmt::print("{} seeds, {} events, {} promotions, {} of {} writes acknowledged, {} failed\n",
             options->last - options->first + 1, total.events, total.promotions, total.acknowledged, total.writes,
             total.failures);
  return total.failures == 0 && rare ? 0 : 1;
}

}  // namespace systole::sim_database
