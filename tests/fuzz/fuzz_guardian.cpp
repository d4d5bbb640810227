// SPDX-License-Identifier: GPL-2.0-or-later
// Fuzzes the datagrams between crmd and the guardian: each is refused, or encoding it again gives the same bytes.
#include <cstdlib>

#include "guardian/core/protocol.hpp"
#include "tests/fuzz/target.hpp"

namespace {

using namespace systole;
using namespace systole::guardian;

std::vector<std::string> samples() {
  const ActiveResource vip{"vip", {"10.0.0.5", "fd00::5"}, "", {}, {}},
      db{"db", {}, "/sys/fs/cgroup/systole-n1/db", {4711, 4712}, {"/run/my\nsql %.pid"}};
  State state;
  state.pid = 99;
  state.until = Time{1234567890123ns};
  state.watchdog = "/dev/watchdog, 10 s";
  state.fences = true;
  state.teardown = TeardownReport{Time{5s}, false, "there is still: process 7"};
  state.active = {vip, db};
  return {encode(FromCrmd{Hello{}}).value(),
          encode(FromCrmd{GuardList{7, {vip, db}}}).value(),
          encode(FromCrmd{CrmdDone{}}).value(),
          encode(FromCrmd{HeardNews{}}).value(),
          encode(FromGuardian{state}).value(),
          encode(FromGuardian{Ack{7}}).value(),
          encode(FromGuardian{TeardownNews{{Time{5s}, true, "all is gone"}}}).value()};
}

}  // namespace

void fuzz_one(Dice& dice) {
  static const fuzz::Format format(samples(),
                                   {"\n", "%0A", "%", " ", "resource ", "group -1\n", "cgroup /\n", "until ", "pid ",
                                    "18446744073709551616", "laddered 1 yes ", "hello 3\n", "unit a\n"});
  const std::string bytes = format.input(dice);
  if (const auto message = decode_from_crmd(bytes); message && encode(*message).value() != bytes) std::abort();
  if (const auto message = decode_from_guardian(bytes); message && encode(*message).value() != bytes) std::abort();
}
