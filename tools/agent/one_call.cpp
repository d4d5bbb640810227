// SPDX-License-Identifier: GPL-2.0-or-later
#include "tools/agent/one_call.hpp"

#include <fmt/format.h>
#include <sys/utsname.h>
#include <sys/wait.h>
#include <unistd.h>

#include "agents/lsb/call.hpp"
#include "crmd/io/agent_call.hpp"

namespace systole::tools {
namespace {

constexpr std::size_t calls_at_once = 4;

executor::Request order_for(const AgentRequest& request) {
  utsname machine{};
  ::uname(&machine);
  executor::Request order;
  order.id = 1;
  order.resource = ResourceId{request.instance};
  order.operation = request.action;
  order.interval = request.interval;
  order.standard = "ocf";
  order.provider = request.agent.provider;
  order.type = request.agent.type;
  order.parameters = request.parameters;
  order.meta = request.meta;
  order.meta["timeout"] = std::to_string(to_ms(request.timeout));
  order.meta["name"] = request.action;
  order.meta.emplace("on_node", machine.nodename);
  if (request.interval > Duration{}) order.meta["interval"] = std::to_string(to_ms(request.interval));
  order.timeout = request.timeout;
  return order;
}

executor::RunAgent run_for(const AgentRequest& request) {
  executor::Executor one({});
  for (executor::Effect& effect : one.request({}, order_for(request)))
    if (auto* const run = std::get_if<executor::RunAgent>(&effect)) return std::move(*run);
  return {};
}

std::vector<std::string> environment_for(const AgentRequest& request, const executor::RunAgent& run) {
  const io::AgentSettings settings{
      .ocf_root = request.agent.root, .init_folder = "", .run_directory = "", .tools_folder = request.tools_folder};
  return io::call_environment(settings, run, environ);
}

class Calls {
 public:
  explicit Calls(const std::vector<AgentRequest>& requests) : requests_(requests), answers_(requests.size()) {}

  std::vector<AgentAnswer> run() {
    for (std::size_t n = 0; n < calls_at_once; ++n) begin_next();
    context_.run();
    return std::move(answers_);
  }

 private:
  void begin_next() {
    if (next_ == requests_.size()) return;
    const std::size_t at = next_++;
    const AgentRequest& request = requests_[at];
    executor::RunAgent run = run_for(request);
    io::AgentCommand command{.program = request.agent.program,
                             .arguments = {run.action},
                             .environment = environment_for(request, run),
                             .cgroup = ""};
    auto call = std::make_shared<io::AgentCall>(context_, std::move(run),
                                                [this, at](const io::AgentCall::Ended& ended) { take(at, ended); });
    calls_.push_back(call);
    call->begin(std::move(command));
  }

  void take(std::size_t at, const io::AgentCall::Ended& ended) {
    AgentAnswer& answer = answers_[at];
    answer.limit = requests_[at].timeout;
    answer.outcome = ended.outcome;
    answer.output = ended.output;
    answer.errors = ended.errors;
    if (ended.wait_status && WIFEXITED(*ended.wait_status)) answer.code = WEXITSTATUS(*ended.wait_status);
    begin_next();
  }

  boost::asio::io_context context_;
  std::vector<std::shared_ptr<io::AgentCall>> calls_;
  const std::vector<AgentRequest>& requests_;
  std::vector<AgentAnswer> answers_;
  std::size_t next_ = 0;
};

}  // namespace

std::string AgentAnswer::in_words() const {
  if (code) return fmt::format("{} ({})", *code, lsb::in_words(*code));
  if (timed_out()) return fmt::format("killed, because it did not finish within {}", to_text(limit));
  return outcome.exit_reason.empty() ? "no exit code" : outcome.exit_reason;
}

std::vector<AgentAnswer> call_agents(const std::vector<AgentRequest>& requests) {
  return Calls(requests).run();
}

std::vector<std::string> environment_of(const AgentRequest& request) {
  return environment_for(request, run_for(request));
}

AgentAnswer call_agent(const AgentRequest& request) {
  return std::move(call_agents({request}).front());
}

}  // namespace systole::tools
