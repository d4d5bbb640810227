// SPDX-License-Identifier: GPL-2.0-or-later
#include "compat/pacemaker/front_ends/front_ends.hpp"

#include <array>

#include "common/multicall/multicall.hpp"

int main(int argc, char** argv) {
  using namespace systole;
  using namespace systole::tools;
  constexpr std::array<Applet, 7> applets{{
      {"pacemaker-based", run_as<pacemaker_based>},
      {"pacemaker-controld", run_as<pacemaker_controld>},
      {"pacemaker-fenced", run_as<pacemaker_fenced>},
      {"pacemaker-schedulerd", run_as<pacemaker_schedulerd>},
      {"corosync-cfgtool", run_as<corosync_cfgtool>},
      {"corosync-cmapctl", run_as<corosync_cmapctl>},
      {"corosync-quorumtool", run_as<corosync_quorumtool>},
  }};
  return run_applet(applets, argc, argv);
}
