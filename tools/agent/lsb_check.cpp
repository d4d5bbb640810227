// SPDX-License-Identifier: GPL-2.0-or-later
// `systole lsb-check` tests whether an init script is fit for a cluster. By default, it only reads the script; with
// --run, it first says what will happen, and then runs it.
#include <fmt/format.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cstdio>
#include <filesystem>

#include "agents/kit/agent.hpp"
#include "agents/kit/paths.hpp"
#include "agents/kit/process.hpp"
#include "agents/lsb/header.hpp"
#include "common/clock/clock.hpp"
#include "tools/agent/interrupt.hpp"
#include "tools/agent/leaks.hpp"
#include "tools/agent/one_call.hpp"
#include "tools/agent/rule_report.hpp"
#include "tools/agent/script_rules.hpp"
#include "tools/agent/verbs.hpp"
#include "tools/child/child.hpp"

namespace systole::tools {
namespace {

namespace fs = std::filesystem;

constexpr std::string_view check_tool = "systole lsb-check";

/// A bare name is in /etc/init.d.
std::string path_of(const std::string& script) {
  if (script.find('/') == std::string::npos) return "/etc/init.d/" + script;
  std::error_code ignored;
  const fs::path path = fs::absolute(script, ignored);
  return path.empty() ? script : path.string();
}

void check_file(const std::string& path, RuleReport& report) {
  struct stat about {};
  static_cast<void>(::stat(path.c_str(), &about));
  const auto mode = fmt::format("mode {:o}", about.st_mode & 07777U);
  report.rule(S_ISREG(about.st_mode) && (about.st_mode & 0111) != 0, "it is an executable file", mode);
  report.rule((about.st_mode & 0022) == 0, "only its owner can change it, because root runs it", mode);
}

/// With -n, the shell checks the syntax and executes nothing.
void check_syntax(const std::string& path, const std::string& interpreter, RuleReport& report) {
  const bool there = !interpreter.empty() && ::access(interpreter.c_str(), X_OK) == 0;
  report.rule(there, "the interpreter exists", fmt::format("'{}' is not on this machine", interpreter));
  const std::string shell = agents::last_part(interpreter);
  if (!there || (shell != "sh" && shell != "bash" && shell != "dash")) return;
  const auto ran = run_child({interpreter, "-n", path}, {}, boot_time() + 10s);
  report.rule(ran && ran->code == 0, "the shell accepts the syntax", ran ? ran->err : ran.error().what);
}

class Runner {
 public:
  Runner(const std::string& path, Duration timeout, RuleReport& report) : report_(report) {
    request_.agent = {.root = "", .provider = "", .type = agents::last_part(path), .program = path};
    request_.timeout = timeout;
    request_.init_script = request_.adopted = true;
  }

  void run() {
    const AgentAnswer first = call("status");
    if (first.code == 0)
      return void(report_.rule(false, "the service is stopped", "it is running: stop it, then repeat the test"));
    stopped(first, "status of the stopped service");
    done("stop", "stop of the stopped service");
    done("start", "start");
    running("status right after start");
    done("start", "start of the running service");
    running("status after the second start");
    const AgentAnswer unknown = call("no-such-action");
    report_.rule(unknown.code.value_or(0) != 0, "an unknown action is refused", words_of(unknown));
    running("status after the unknown action");
    done("stop", "stop");
    stopped(call("status"), "status right after stop");
    const auto left = descendants_after(exit_grace);
    report_.rule(left.empty(), "no process is left after stop", in_words(left));
    end_descendants();
    done("stop", "a second stop");
    stopped(call("status"), "status after the second stop");
    if (call("status").code == 0 || InterruptMark::is_set()) static_cast<void>(call("stop"));
    report_.rule(late_.empty(), fmt::format("each action finished within {}", to_text(request_.timeout)), late_);
  }

 private:
  AgentAnswer call(const std::string& action) {
    AgentRequest request = request_;
    request.action = action;
    if (InterruptMark::is_set()) {
      report_.mute();
      if (action != "stop" || !started_) return {};  // a service that this test did not start must not be stopped
    }
    started_ = started_ || action == "start";
    AgentAnswer answer = call_agent(request);
    if (answer.timed_out()) late_ += (late_.empty() ? "" : ", ") + action;
    return answer;
  }

  static std::string words_of(const AgentAnswer& answer) {
    return answer.code ? fmt::format("exit code {}", *answer.code) : answer.outcome.exit_reason;
  }

  void done(const std::string& action, std::string_view rule) {
    const AgentAnswer answer = call(action);
    report_.rule(answer.code == 0, fmt::format("{} succeeds", rule), words_of(answer));
  }
  void running(std::string_view rule) {
    const AgentAnswer answer = call("status");
    report_.rule(answer.code == 0, fmt::format("{}: 0 (running)", rule), words_of(answer));
  }
  void stopped(const AgentAnswer& answer, std::string_view rule) {
    report_.rule(answer.code == 3, fmt::format("{}: 3 (not running)", rule), words_of(answer));
  }

  RuleReport& report_;
  AgentRequest request_;
  std::string late_;
  bool started_ = false;  // at least once, by this test
};

void run_script(const std::string& path, Duration timeout, RuleReport& report) {
  // Print this immediately, so that the user can still press Ctrl-C.
  fmt::print(stderr,
             "{}: running {} as this user with status, stop, start, start, no-such-action, stop, stop: this starts and "
             "stops the service\n",
             check_tool, path);
  adopt_orphans();
  const WorkFolder folder;
  if (!folder.made()) return void(report.rule(false, "there is a working directory", folder.made().error().what));
  Runner(path, timeout, report).run();
  end_descendants();
}

}  // namespace

int lsb_check(ToolContext& here, const LsbCheckOptions& options) {
  const std::string path = path_of(options.script);
  const auto text = agents::read_file(path, lsb::script_bytes_max);
  if (!text) return fail(here, check_tool, text.error());
  const auto timeout = parse_duration(options.timeout);
  if (!timeout || *timeout <= Duration{})
    return usage(here, check_tool, fmt::format("--timeout '{}' is not a duration such as 20s", options.timeout));
  here.out += fmt::format("{}\n", path);
  RuleReport report(here.out, false);
  check_file(path, report);
  const InterruptMark interrupt;
  const ScriptFindings found = judge_script(*text, agents::last_part(path));
  for (const RuleResult& result : found.rules) report.rule(result.instead.empty(), result.rule, result.instead);
  check_syntax(path, found.interpreter, report);
  for (const std::string& note : found.notes) report.note(note);
  if (options.run)
    run_script(path, *timeout, report);
  else
    report.note("the script was only read; add --run to test it by starting and stopping the service");
  if (InterruptMark::is_set()) {
    here.err += fmt::format("{}: interrupted; a service that the test had started was told to stop\n", check_tool);
    return interrupted_exit_code;
  }
  here.out += report.summary();
  return report.broken() == 0 ? 0 : 1;
}

}  // namespace systole::tools
