#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Requests on a pair with writing clients: they are typed on any node, outlive their command, and leave nothing behind
when either machine loses power at one of their steps.

usage: requests_test.py BUILD_FOLDER [unittest's arguments]"""
import os
import re
import unittest

from harness.cases import PATIENCE
from harness.cluster import Cluster
from harness.programs import build_folder
from harness.waiting import wait_until

BUILD = build_folder()


class Requests(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.pair = Cluster(BUILD, f"req{os.getpid() % 10000}", BUILD / "requests-logs")
        cls.addClassCleanup(cls.pair.stop)
        cls.pair.prepare()
        cls.pair.make_databases()
        cls.pair.start(PATIENCE)

    def setUp(self):
        self.restore()
        self.pair.empty_ledger(self.primary, PATIENCE, truncate_seconds=60)
        self.pair.start_writers(writers=2, rate=10)
        self.addCleanup(self.end_writers)
        self.wait(self.pair.acknowledged, "a write")

    def end_writers(self):
        if "writers" in self.pair.children:
            self.pair.end_children("writers", seconds=60)

    def wait(self, condition, what, every=0.3):
        return wait_until(condition, PATIENCE, what, every, lambda: self.said("n1", "systole", "status"))

    def said(self, node, *command):
        done = self.pair.at(node, *command, check=False)
        return done.stdout + done.stderr

    def requests(self, node):
        return self.said(node, "attrd_updater", "--query", "--all", "--name", "db-request")

    def is_at_rest(self):
        is_open = re.search(r'value="\w+ (?!done|failed)', self.requests("n1"))
        return not is_open and self.pair.at("n1", "systole", "status", check=False).returncode == 0

    def restore(self):
        for node in self.pair.names:
            if self.pair.rig.pid(node) is None:
                self.pair.rig.poweron(node)
        self.primary = self.wait(lambda: self.is_at_rest() and self.pair.redundant(), "a pair without a request")
        self.replica = self.pair.other(self.primary)

    def assert_nothing_lost_or_left(self):
        self.restore()
        self.end_writers()
        self.assertEqual(self.pair.verify(nodes=[self.primary])[self.primary]["lost"], 0)
        left = r'<rsc_location|#takeover|name="master-db" value="\+?(INFINITY|1000000)'
        self.wait(lambda: not re.search(left, self.said("n1", "cibadmin", "--query")), "no constraint, ban or score")

    def reach(self, step, *command):
        """Types the command on the replica, and kills it when the request has come at least as far as the step."""
        stages = ["switching", "following", f"restarting .* {self.primary} \\d+ ", "done"]
        if command[0] == "restart":
            stages.insert(0, f"restarting .* {self.replica} \\d+ ")
        child = self.pair.background("command", self.replica, "systole", "mysql", *command)
        reached = rf'value="{command[0]} ({"|".join(stages[step:])})'
        self.wait(lambda: re.search(reached, self.requests(self.primary)), reached, 0.05)
        os.killpg(child.pid, 9)
        self.pair.children.pop("command").wait()

    def lose_power_at(self, step, *command):
        for victim in ("primary", "replica"):
            self.pair.at(self.primary, "attrd_updater", "--private", "--name", "db-request", "--update", "")
            self.reach(step, *command)
            self.pair.rig.poweroff(getattr(self, victim))
            self.restore()
        self.assert_nothing_lost_or_left()

    def test_a_switchover_is_checked_when_typed_on_the_replica(self):
        replica = self.replica
        self.pair.switch_over("systole", replica, replica)
        self.assert_nothing_lost_or_left()
        self.assertEqual(self.primary, replica)

    def test_a_restart_outlives_its_command_and_excludes_others(self):
        before, replica = {node: self.pair.server(node) for node in self.pair.names}, self.replica
        self.reach(0, "restart", "--yes")
        self.assertRegex(self.said(replica, "systole", "mysql", "status"), f"request +restart by .*@{replica}")
        self.assertIn("nothing was changed", self.said(replica, "systole", "mysql", "switch", "--yes"))
        self.assert_nothing_lost_or_left()
        self.assertEqual(self.primary, replica)
        for node, server in before.items():
            self.assertNotEqual(self.pair.server(node), server, node)

    def test_a_new_copy_is_not_a_failure(self):
        self.pair.at(self.replica, "systole", "cleanup", "db")
        self.restore()
        before = self.pair.server(self.replica)
        self.pair.at(self.replica, "systole", "mysql", "reseed", "--yes")
        self.wait(lambda: self.pair.server(self.replica) not in (before, None), "the server of the new copy")
        self.assert_nothing_lost_or_left()
        self.assertNotIn("fail-count-db", self.said("n1", "cibadmin", "--query"))

    def test_power_fails_during_a_switchover(self):
        self.lose_power_at(0, "switch", "--yes")

    def test_power_fails_while_the_replica_is_restarted(self):
        self.lose_power_at(0, "restart", "--yes")

    def test_power_fails_during_the_switchover_of_a_restart(self):
        self.lose_power_at(1, "restart", "--yes")

    def test_power_fails_while_the_former_primary_is_restarted(self):
        self.lose_power_at(3, "restart", "--yes")


if __name__ == "__main__":
    unittest.main(verbosity=2, warnings="ignore")  # about open log files
