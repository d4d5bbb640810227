// SPDX-License-Identifier: GPL-2.0-or-later
// ocf:systole:mysql without the step that applies the relay log before a promotion, so that transactions that were only
// received are lost. It proves that tests and demonstrations notice lost writes.
#include "agents/ocf/mysql/mysql_agent.hpp"
#include "common/os/clock.hpp"

namespace {

class WithoutDrain : public systole::mysql::MysqlAgent {
 public:
  WithoutDrain() {
    program_.drain = [](systole::mysql::LocalServer& server, const systole::mysql::Settings&,
                        systole::Deadline deadline) { return server.applied(deadline); };
  }
};

}  // namespace

int main(int argc, char** argv) {
  WithoutDrain agent;
  return systole::agents::run_agent(argc, argv, agent);
}
