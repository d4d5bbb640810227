// SPDX-License-Identifier: GPL-2.0-or-later
// Applies the requested events to a CIB, lets the scheduler compute a transition, and simulates it. The cluster itself
// is never changed.
#include "tests/conformance/crm_simulate/crm_simulate.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <ctime>
#include <filesystem>
#include <fstream>
#include <optional>

#include "common/base/text.hpp"
#include "common/client/cib_file.hpp"
#include "compat/pacemaker/tools/arguments.hpp"
#include "tests/conformance/crm_simulate/date_time.hpp"
#include "tests/conformance/crm_simulate/events.hpp"
#include "tests/conformance/crm_simulate/show.hpp"
#include "tests/conformance/crm_simulate/snapshot.hpp"
#include "tests/conformance/crm_simulate/world.hpp"

namespace systole::tools {

namespace {

constexpr std::string_view tool = "crm_simulate";
/// This heading is for the status after the transition, without pending operations.
constexpr std::string_view revised = "Revised Cluster Status";

const std::vector<Option>& options() {
  static const std::vector<Option> options{
      {'x', {"xml-file"}, Takes::value, "read the CIB from this file"},
      {'p', {"xml-pipe"}, Takes::nothing, "read the CIB from standard input (the default)"},
      {'L', {"live-check"}, Takes::nothing, "read the CIB from the running cluster"},
      {'R', {"run"}, Takes::nothing, "show what the cluster would do"},
      {'S', {"simulate"}, Takes::nothing, "also simulate these actions, and show the resulting status"},
      {'X', {"in-place"}, Takes::nothing, "like -S, and write the resulting CIB to the file of -x"},
      {'s', {"show-scores"}, Takes::nothing, "show allocation and promotion scores"},
      {'U', {"show-utilization"}, Takes::nothing, "show the capacity of nodes, and how much resources use"},
      {'W', {"why"}, Takes::nothing, "show for each resource why it is placed where it is"},
      {'A', {"show-attrs"}, Takes::nothing, "show the nodes' attributes"},
      {'c', {"show-failcounts"}, Takes::nothing, "show the resources' fail counts"},
      {'u', {"node-up"}, Takes::value, "this node is online (can be given several times, as can -d, -f, -i and -F)"},
      {'d', {"node-down"}, Takes::value, "this node has been shut down"},
      {'f', {"node-fail"}, Takes::value, "this node has failed"},
      {'i', {"op-inject"}, Takes::value, "RESOURCE_OPERATION_INTERVAL@NODE=CODE: the operation exited with this code"},
      {'F', {"op-fail"}, Takes::value, "like -i, but for an operation that the simulation runs (implies -S)"},
      {'t', {"set-datetime"}, Takes::value, "use this date and time as the current time (ISO 8601)"},
      {'q', {"quorum"}, Takes::value, "1 or 0: whether the cluster has quorum"},
      {'w', {"watchdog"}, Takes::value, "1 or 0: whether the cluster has a watchdog"},
      {'I', {"save-input"}, Takes::value, "write the CIB with the events applied to this file"},
      {'O', {"save-output"}, Takes::value, "write the resulting CIB to this file"},
      {'G', {"save-graph"}, Takes::value, "write the transition to this file, as XML"},
      {'D', {"save-dotfile"}, Takes::value, "write the transition to this file, in the DOT language of Graphviz"},
      {'a', {"all-actions"}, Takes::nothing, "with -D: include actions that are not part of the transition"},
      {'Q', {"quiet"}, Takes::nothing, "show only what other options request"},
      {'P', {"profile"}, Takes::value, "measure how long planning takes for each *.xml and *.bz2 in this directory"},
      {'N', {"repeat"}, Takes::value, "with -P: plan each file this many times"},
      {'V', {"verbose"}, Takes::nothing, ""},
      {'j', {"pending"}, Takes::nothing, ""},  // pending operations are always shown
      {'$', {"version"}, Takes::nothing, "print the version"},
      {'?', {"help"}, Takes::nothing, "print this help"},
  };
  return options;
}

std::int64_t now_s() {
  return static_cast<std::int64_t>(std::time(nullptr));
}

Result<void> write_text(const std::string& path, const std::string& text) {
  std::ofstream file(path, std::ios::binary | std::ios::trunc);
  file << text << std::flush;
  if (!file) return Error{Errc::io, errno_error(fmt::format("cannot write '{}'", path)).what};
  return {};
}

Result<void> write_cib(const std::optional<std::string>& path, const World& world) {
  if (!path) return {};
  const auto document = world.document();
  if (!document) return document.error();
  return write_text(*path, *document);
}

class Run {
 public:
  Run(ToolContext& context, const Arguments& arguments) : context_(context), arguments_(arguments) {}

  Result<void> all();

 private:
  bool quiet() const { return arguments_.has('Q'); }
  bool live() const { return arguments_.last_of("xpL") == 'L'; }
  void say(const std::string& text) {
    if (!quiet()) context_.out += text;
  }
  Result<std::string> read_cib() const;
  Result<void> set_up(World& world);
  Result<Events> events() const;
  Result<void> imagine(World& world);
  Result<void> save(const scheduler::Planned& planned) const;
  void show_state(scheduler::PlanSnapshot snapshot, std::string_view title);
  void show_plan(const World& world, const scheduler::Planned& planned);
  Result<void> play(World& world, const scheduler::Transition& transition);

  ToolContext& context_;
  const Arguments& arguments_;
  std::string time_line_;  // states which time is used; "" if it is the present time
};

Result<std::string> Run::read_cib() const {
  if (!live()) return read_whole(arguments_.value('x').value_or("-"));
  const auto file = context_.environment("CIB_file");
  if (file) return read_whole(*file);
  const auto reply = context_.daemon->ask(wire::ipc::QueryCib{});
  if (!reply) return reply.error();
  if (reply->exit_code != 0) return refusal(*reply);
  return reply->text;
}

Result<void> Run::set_up(World& world) {
  if (const auto asked = arguments_.value('t')) {
    const auto time = parse_date_time(*asked);
    if (!time) return time.error();
    world.set_time(*time);
    time_line_ = fmt::format("Setting effective cluster time: {}\n", *asked);
  } else if (world.said_time()) {
    time_line_ = fmt::format("Using the original execution date of: {}\n", utc_text(*world.said_time()));
  }
  return {};
}

Result<std::optional<bool>> yes_or_no(const Arguments& arguments, char letter) {
  const auto text = arguments.value(letter);
  if (!text) return std::optional<bool>();
  const auto value = parse_bool(*text);
  if (!value) return Error{Errc::invalid, fmt::format("-{} '{}': expected 1 or 0", letter, *text)};
  return std::optional<bool>(*value);
}

Result<std::vector<ImaginedResult>> results(const Arguments& arguments, char letter) {
  std::vector<ImaginedResult> all;
  for (const std::string& text : arguments.values(letter)) {
    auto result = parse_imagined_result(text);
    if (!result) return result.error();
    all.push_back(std::move(*result));
  }
  return all;
}

Result<Events> Run::events() const {
  Events events;
  const auto quorum = yes_or_no(arguments_, 'q'), watchdog = yes_or_no(arguments_, 'w');
  if (!quorum) return quorum.error();
  if (!watchdog) return watchdog.error();
  events.quorum = *quorum;
  events.watchdog = *watchdog;
  for (const std::string& name : arguments_.values('u')) events.up.push_back(NodeName{name});
  for (const std::string& name : arguments_.values('d')) events.down.push_back(NodeName{name});
  for (const std::string& name : arguments_.values('f')) events.fails.push_back(NodeName{name});
  auto happened = results(arguments_, 'i');
  if (!happened) return happened.error();
  events.results = std::move(*happened);
  return events;
}

Result<void> Run::imagine(World& world) {
  const auto imagined = events();
  if (!imagined) return imagined.error();
  if (imagined->empty()) return {};
  const auto lines = world.happen(*imagined);
  if (!lines) return lines.error();
  say("\nPerforming Requested Modifications:\n" + join(*lines, "\n") + "\n" + time_line_);
  return {};
}

void forget_what_is_under_way(std::vector<scheduler::ShownResource>& resources) {
  for (scheduler::ShownResource& resource : resources) {
    resource.pending.clear();
    forget_what_is_under_way(resource.children);
  }
}

void Run::show_state(scheduler::PlanSnapshot snapshot, std::string_view title) {
  if (title == revised) forget_what_is_under_way(snapshot.resources);
  std::string text = fmt::format("{}:\n{}", title, show_status(snapshot));
  if (arguments_.has('A')) text += "\n" + show_attributes(snapshot);
  if (arguments_.has('c')) text += "\n" + show_fail_counts(snapshot);
  say(text);
}

void Run::show_plan(const World& world, const scheduler::Planned& planned) {
  if (arguments_.has('U')) {
    say(arguments_.has('s') ? "\nAllocation Scores and Utilization Information:\n" : "\nUtilization Information:\n");
    context_.out += show_utilization(planned.snapshot, *world.view().configuration, arguments_.has('s'));
  } else if (arguments_.has('s')) {
    say("\nAllocation Scores:\n");
    context_.out += show_scores(planned.snapshot);
  }
  if (arguments_.has('W')) {
    say("\nReasons:\n");
    for (const scheduler::Decision& decision : planned.transition.decisions)
      context_.out += fmt::format("  * {}: {}\n", decision.resource.value, decision.sentence);
    for (const std::string& problem : planned.transition.problems) context_.out += fmt::format("  ! {}\n", problem);
  }
  say("\nTransition Summary:\n" + show_changes(planned.snapshot));
}

Result<void> Run::save(const scheduler::Planned& planned) const {
  if (const auto path = arguments_.value('G'))
    if (const auto done = write_text(*path, show_transition(planned.transition)); !done) return done.error();
  if (const auto path = arguments_.value('D'))
    return write_text(*path, show_graph(planned.snapshot, arguments_.has('a')));
  return {};
}

Result<void> Run::play(World& world, const scheduler::Transition& transition) {
  const auto failing = results(arguments_, 'F');
  if (!failing) return failing.error();
  const auto lines = world.play(transition, *failing);
  std::string text = "\nExecuting Cluster Transition:\n";
  for (const std::string& line : lines) text += line + "\n";
  say(text + time_line_ + "\n");
  show_state(scheduler::snapshot_of(world.view()), revised);
  if (const auto saved = write_cib(arguments_.value('O'), world); !saved) return saved.error();
  return write_cib(arguments_.has('X') ? arguments_.value('x') : std::nullopt, world);
}

Result<void> Run::all() {
  auto cib = read_cib();
  if (!cib) return cib.error();
  auto world = World::of(std::move(*cib), now_s());
  if (!world) return world.error();
  if (live() && !context_.environment("CIB_file")) world->as_crmd();
  if (const auto ready = set_up(*world); !ready) return ready.error();
  for (const std::string& part : world->view().configuration->unsupported)
    context_.err += fmt::format("{}: not in this plan: {}\n", tool, part);
  if (world->unchecked())
    say("Schema validation of configuration is disabled "
        "(enabling is encouraged and prevents common misconfigurations)\n");
  scheduler::PlanSnapshot snapshot = scheduler::snapshot_of(world->view());
  say(time_line_ + show_counts(snapshot));
  show_state(std::move(snapshot), "Current cluster status");
  if (const auto done = imagine(*world); !done) return done.error();
  if (const auto saved = write_cib(arguments_.value('I'), *world); !saved) return saved.error();
  const bool plays = arguments_.last_of("SXFO") != 0;
  if (!plays && arguments_.last_of("RsUWDG") == 0) return {};
  const scheduler::Planned planned = scheduler::schedule_and_draw(world->view());
  show_plan(*world, planned);
  if (const auto saved = save(planned); !saved) return saved.error();
  return plays ? play(*world, planned.transition) : Result<void>{};
}

/// Measures the CPU time of the scheduler alone.
Result<void> profile(ToolContext& context, const Arguments& arguments) {
  const std::string directory = *arguments.value('P');
  const int repeat = std::max(1, parse_int<int>(arguments.value('N').value_or("1")).value_or(1));
  std::error_code problem;
  std::vector<std::string> paths;
  for (const auto& entry : std::filesystem::directory_iterator(directory, problem))
    if (entry.path().extension() == ".xml" || entry.path().extension() == ".bz2")
      paths.push_back(entry.path().string());
  if (problem) return Error{Errc::io, fmt::format("cannot read directory '{}': {}", directory, problem.message())};
  std::ranges::sort(paths);
  context.out += "Timings:\n";
  for (const std::string& path : paths) {
    auto cib = read_whole(path);
    if (!cib) return cib.error();
    const auto world = World::of(std::move(*cib), now_s());
    if (!world) return Error{world.error().code, fmt::format("{}: {}", path, world.error().what)};
    const std::clock_t begin = std::clock();
    for (int i = 0; i < repeat; ++i) scheduler::schedule(world->view());
    context.out += fmt::format("  * Testing {} ... {:.4f} secs\n", path, double(std::clock() - begin) / CLOCKS_PER_SEC);
  }
  return {};
}

}  // namespace

int crm_simulate(ToolContext& context) {
  const auto arguments = Arguments::parse(options(), context.words);
  if (!arguments) return usage(context, tool, arguments.error().what);
  if (arguments->has('?')) {
    context.out += help_text("Usage: crm_simulate [OPTIONS]: what the cluster would do with a CIB", options());
    return exit_code::ok;
  }
  if (arguments->has('$')) {
    context.out += fmt::format("crm_simulate of Systole {}\n", SYSTOLE_VERSION);
    return exit_code::ok;
  }
  if (!arguments->rest().empty())
    return usage(context, tool, fmt::format("unexpected argument '{}'", arguments->rest().front()));
  if (arguments->has('X') && !arguments->has('x'))
    return usage(context, tool, "-X writes to the file of -x, which is missing");
  const auto done = arguments->has('P') ? profile(context, *arguments) : Run(context, *arguments).all();
  if (arguments->has('s') || arguments->has('U')) context.out = without_headings(context.out);
  return done ? exit_code::ok : fail(context, tool, done.error());
}

}  // namespace systole::tools
