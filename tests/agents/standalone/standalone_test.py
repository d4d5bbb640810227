#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""`systole agent` with real agents, both Systole's and others.

usage: standalone_test.py SYSTOLE [unittest arguments]
Exit code 77: skipped, because namespaces cannot be created."""
import os
import sys
import unittest

from harness import room

SYSTOLE = ""
ADDRESS = ("ip=192.0.2.10", "nic=eth0", "cidr_netmask=24")


def agent(*words):
    return room.run(SYSTOLE, "agent", *words)


class Agents(unittest.TestCase):
    def test_the_shell_agents_of_debian_run(self):
        for action, code in (("monitor", 7), ("start", 0), ("monitor", 0), ("stop", 0)):
            self.assertEqual(agent("run", "heartbeat:IPaddr2", action, *ADDRESS).returncode, code, action)

    def test_run_passes_on_exit_code_and_reason(self):
        self.assertEqual(agent("run", "IPaddr", "monitor", *ADDRESS).returncode, 7)
        started = agent("run", "systole:IPaddr", "start", *ADDRESS)
        self.assertEqual(started.returncode, 0, started.stderr)
        self.assertIn("start: 0 (ok)", started.stderr)
        self.assertIn("192.0.2.10/24", room.ip("addr", "show", "eth0"))
        self.assertEqual(agent("run", "ocf:systole:IPaddr", "stop", *ADDRESS).returncode, 0)
        gone = agent("run", "IPaddr", "monitor", "--interval", "10s", *ADDRESS)
        self.assertEqual(gone.returncode, 7)
        self.assertIn("7 (not running)", gone.stderr)
        self.assertIn("reason: 192.0.2.10", gone.stderr)

    def test_run_says_what_a_manager_would_say(self):
        path = "/run/Telling"
        with open(path, "w", encoding="utf-8") as file:
            file.write("#!/bin/sh\nenv\n")
        os.chmod(path, 0o755)
        told = agent("run", path, "start", "a=b c", "--meta", "clone_max=2", "--instance", "db", "--timeout", "9s",
                     "--unchecked").stdout.splitlines()
        for line in ("OCF_RESKEY_a=b c", "OCF_RESKEY_CRM_meta_clone_max=2", "OCF_RESKEY_CRM_meta_timeout=9000",
                     "OCF_RESOURCE_INSTANCE=db", "OCF_RA_VERSION_MAJOR=1", "OCF_ROOT=/usr/lib/ocf"):
            self.assertIn(line, told)

    def test_a_slow_agent_is_killed_with_exit_code_124(self):
        path = "/run/Slow"
        with open(path, "w", encoding="utf-8") as file:
            file.write("#!/bin/sh\n[ $1 = start ] && exec sleep 100\nexit 1\n")
        os.chmod(path, 0o755)
        ended = agent("run", path, "start", "--timeout", "200ms", "--unchecked")
        self.assertEqual(ended.returncode, 124, ended.stderr)

    def test_wrong_names_are_answered_with_the_nearest_right_one(self):
        wrong = agent("run", "IPaddr", "start", "ip=192.0.2.10", "nci=eth0")
        self.assertEqual(wrong.returncode, 64)
        self.assertIn("'nic'", wrong.stderr)
        self.assertNotIn("192.0.2.10", room.ip("addr", "show", "eth0"))
        self.assertIn("ocf:systole:IPaddr", agent("info", "IPadr").stderr)

    def test_list_and_info_show_what_is_there(self):
        listed = agent("list", "systole").stdout
        self.assertIn("ocf:systole:IPaddr ", listed)
        self.assertNotIn("ocf:heartbeat:", listed)
        told = agent("info", "IPaddr").stdout
        self.assertIn("  ip (string, required", told)
        self.assertIn("  start          timeout", told)


if __name__ == "__main__":
    if len(sys.argv) < 2:
        sys.exit(__doc__)
    room.enter()
    SYSTOLE = os.path.abspath(sys.argv.pop(1))
    unittest.main(verbosity=2)
