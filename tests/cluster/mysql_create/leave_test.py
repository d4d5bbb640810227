#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""`systole mysql leave` does not take a node that is switched off for one without a copy.

usage: leave_test.py BUILD_FOLDER [unittest's arguments]"""
import unittest

from harness.debian import PairTest
from harness.programs import build_folder
from harness.waiting import wait_until

PATIENCE = 300  # s


class Leave(PairTest):
    build = build_folder()

    def wait(self, condition, what):
        wait_until(condition, PATIENCE, what, 0.3, self.pair.summary)

    def assert_refused(self, node, silent):
        code, said = self.systole(node, "leave", "--yes")
        self.assertEqual(code, 1, said)
        self.assertIn(f"systole node remove {silent}", said)
        self.assertIn('id="db-clone"', self.pair.cib(node))

    def assert_primary_stays(self, node):
        """As if the node had been promoted just before an interrupted command changed the configuration."""
        self.pair.at(node, "cibadmin", "--delete", "--xpath", f"//rsc_location//expression[@value='{node}']")
        self.wait(lambda: not self.pair.server(node), "the stop")
        self.assertIn("stays in the cluster", self.systole(node, "leave", "--yes")[1])
        self.wait(lambda: self.pair.role(node) == "primary", "the return of the primary")

    def has_lost(self, node, other):
        """Returns whether the node leads the cluster without the other one, and has started its server."""
        asked = ("attrd_updater", "--query", "--all", "--name", "db-report")
        reports = self.pair.at(node, *asked, check=False).stdout
        return f'"{node}"' in reports and f'"{other}"' not in reports and self.pair.server(node)

    def test_only_a_removed_node_counts_as_gone(self):
        self.pair.at("n1", "crm_attribute", "--type", "crm_config", "--name", "stonith-enabled", "--update", "false")
        for node, verb in (("n1", "create"), ("n2", "join")):
            code, said = self.systole(node, verb, "--yes")
            self.assertEqual(code, 0, said)
        self.wait(lambda: self.pair.record("n1")["s"] == "n2", "a replica in sync")

        self.pair.at("n1", "systole", "standby", "n2")
        self.wait(lambda: self.pair.record("n2")["s"] == "-" and not self.pair.server("n2"), "n2 to be outdated")
        refused = self.pair.at("n1", "systole", "node", "remove", "n2", "--yes", check=False)
        self.assertIn("systole mysql leave", refused.stderr)
        self.assert_primary_stays("n1")
        self.pair.rig.poweroff("n1")
        self.wait(lambda: self.pair.at("n2", "systole", "standby", "--off", "n2", check=False).returncode == 0,
                  "n2 to lead")
        self.wait(lambda: self.has_lost("n2", "n1"), "the outdated replica to run alone")
        self.assert_refused("n2", "n1")

        self.pair.rig.poweron("n1")
        self.wait(lambda: self.pair.role("n1") == "primary" and self.pair.record("n1")["s"] == "n2", "the pair")
        self.pair.rig.poweroff("n2")
        self.wait(lambda: self.has_lost("n1", "n2"), "the primary to be alone")
        self.assert_refused("n1", "n2")

        self.pair.at("n1", "systole", "node", "remove", "n2", "--yes")
        code, said = self.systole("n1", "leave", "--yes")
        self.assertEqual(code, 0, said)
        self.assertNotIn('id="db-clone"', self.pair.cib("n1"))
        self.assertTrue(self.pair.service_runs("n1"))


if __name__ == "__main__":
    unittest.main(verbosity=2, warnings="ignore")  # about open log files
