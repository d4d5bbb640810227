// SPDX-License-Identifier: GPL-2.0-or-later
// The program crm_simulate of the conformance tests.
#include "tests/conformance/crm_simulate/crm_simulate.hpp"

int main(int argc, char** argv) {
  return systole::run_as<systole::tools::crm_simulate>(argc, argv);
}
