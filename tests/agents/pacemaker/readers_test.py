#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""docs/examples/readers.xml and `systole mysql endpoint` under Pacemaker: the endpoint learns everything from
Pacemaker's tools, and Pacemaker's scheduler moves the reader addresses like Systole's.

usage: readers_test.py BUILD_FOLDER [unittest's arguments]
Exit code 77: skipped, because Pacemaker or Corosync is not installed."""
import os
import sys
import unittest

from harness.pacemaker.cluster import PacemakerCluster, WithTool, missing_packages
from harness.programs import build_folder
from harness.readers import READERS, Asker, WithReaders
from harness.scenarios import NEW, Scenarios, given
from harness.waiting import wait_until

BUILD = build_folder()
PREFIX = os.environ.get("SYSTOLE_RIG_PREFIX", f"rp{os.getpid() % 10000}")


class ReaderCluster(WithTool, WithReaders, PacemakerCluster):
    """The readers' cluster under Pacemaker."""


class UnderPacemaker(Scenarios):
    @classmethod
    def setUpClass(cls):
        cls.cluster = ReaderCluster(BUILD, PREFIX, BUILD / "readers-pacemaker-logs", deadtime=4000)
        cls.addClassCleanup(cls.cluster.stop)
        cls.cluster.prepare()
        cls.cluster.make_databases()
        cls.askers = {}
        for node in cls.cluster.names:
            cls.cluster.rig.poweron(node)
            cls.cluster.background(f"endpoint-{node}", node, cls.cluster.systole, "mysql", "endpoint")
            cls.askers[node] = Asker(cls.cluster, cls.cluster.rig.address(node))
            cls.addClassCleanup(cls.askers[node].end)
        wait_until(lambda: cls.cluster.has_members(2), 90, "both nodes to be members")

    def status(self, node, path):
        return self.askers[node].ask(path)["status"]

    def heals(self):
        primary = wait_until(self.cluster.healthy, 150, "a primary and a replica")
        replica = self.cluster.other(primary)
        wait_until(lambda: self.status(primary, "/primary") == 200 and self.status(replica, "/replica") == 200, 60,
                   "the endpoints to say so")
        return primary

    @given(NEW, leaves="configured")
    def test_answers_by_role(self):
        self.cluster.configure(60)
        primary = self.heals()
        replica = self.cluster.other(primary)
        self.assertEqual((self.status(primary, "/replica"), self.status(replica, "/primary")), (503, 503))
        for node, told in self.cluster.health_with_record(self.askers).items():
            self.assertEqual((told["node"], told["resource"], told["readable"]), (node, "db", True))
            self.assertIn(f" p={primary} ", told["record"])

    @given("configured")
    def test_a_switch_over_turns_the_answers_round(self):
        primary = wait_until(self.cluster.redundant, 150, "a replica in sync")
        replica = self.cluster.other(primary)
        done = self.cluster.at(primary, self.cluster.systole, "mysql", "switch", check=False)
        self.assertIn(f"{replica} is the primary", done.stdout + done.stderr)
        self.assertEqual(self.heals(), replica)

    @given("configured")
    def test_a_reader_address_leaves_an_unreadable_node_and_returns(self):
        primary = self.heals()
        replica = self.cluster.other(primary)
        wait_until(self.cluster.parted, 60, "one reader address on each node")
        row = "INSERT INTO demo.ledger (id, writer, seq, mark) VALUES (424242, 1, 1, {})"
        self.cluster.sql(replica, "SET sql_log_bin=0; " + row.format(1))
        self.cluster.sql(primary, row.format(2))
        wait_until(lambda: self.status(replica, "/replica") == 503, 30, "the endpoint to see the error")
        wait_until(lambda: self.cluster.readers()[primary] == set(READERS) and not self.cluster.readers()[replica],
                   60, "both reader addresses to be on the primary")
        self.cluster.sql(replica, "SET sql_log_bin=0; DELETE FROM demo.ledger WHERE id=424242; START SLAVE")
        wait_until(lambda: self.status(replica, "/replica") == 200, 30, "the endpoint to see it repaired")
        wait_until(self.cluster.parted, 60, "the reader address to come back")


if __name__ == "__main__":
    if missing := missing_packages():
        print(f"skipped: install {' '.join(missing)}")
        sys.exit(77)
    try:
        unittest.main(failfast=True, verbosity=2, warnings="ignore")  # log files stay open until the end
    except KeyboardInterrupt:
        UnderPacemaker.doClassCleanups()
        sys.exit(130)
