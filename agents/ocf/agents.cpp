// SPDX-License-Identifier: GPL-2.0-or-later
// The agents that need no shared library, in one program.
#include <array>

#include "agents/kit/agent.hpp"
#include "agents/kit/requests.hpp"
#include "agents/ocf/Dummy/dummy.hpp"
#include "agents/ocf/IPaddr/ipaddr.hpp"
#include "agents/ocf/Stateful/stateful.hpp"
#include "agents/ocf/mysql-endpoint/mysql_endpoint.hpp"
#include "agents/ocf/ping/ping.hpp"
#include "common/multicall/multicall.hpp"

int main(int argc, char** argv) {
  using namespace systole;
  using agents::run_as;
  constexpr std::array<Applet, 6> applets{{
      {"Dummy", run_as<agents::dummy::Dummy>},
      {"IPaddr", run_as<agents::ipaddr::IPaddr>},
      {"Stateful", run_as<agents::stateful::Stateful>},
      {"mysql",
       [](int count, char** words) {
         return agents::run_through_resident(count, words, "mysql", "systole-database-agents");
       }},
      {"mysql-endpoint", run_as<agents::endpoint::MysqlEndpoint>},
      {"ping", run_as<agents::ping::Ping>},
  }};
  return run_applet(applets, argc, argv);
}
