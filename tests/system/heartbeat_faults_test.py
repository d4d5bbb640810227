#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""The same faults with real Heartbeat and with Systole: how long customers cannot order, and how many orders are
lost. Systole must be at least as good in every row, and lose nothing.

usage: heartbeat_faults_test.py FOLDER, with the packages or with a build; exits with 77 without a Debian."""
import sys
import time
import unittest

from harness.programs import build_folder
from harness.server_process import SERVER_PIDS
from harness.system.heartbeat_pair import PACKAGES, HeartbeatPair
from harness.system.packages import INSTALL, make_packages
from harness.system.shop import ADDRESS, ROUTER
from harness.system.shop_case import PATIENCE

FOLDER = build_folder("build/release")
NOISE = 2  # s: a busy machine
# Packets to the gateway are lost, but not those to the other node and to customers.
WITHOUT_GATEWAY = f"ip neigh replace {ROUTER} lladdr 02:de:ad:00:00:01 dev eth0 nud permanent"


class Faults(HeartbeatPair):
    """Each test prepares its own pair, because Heartbeat leaves different data on the servers."""
    packages, table = None, {}

    @classmethod
    def setUpClass(cls):
        cls.packages = FOLDER if any(FOLDER.glob("*.deb")) else make_packages("deb", FOLDER)

    @classmethod
    def tearDownClass(cls):
        print("\n| fault | Heartbeat: no orders for | lost | Systole: no orders for | lost |", file=sys.stderr)
        print("|---|---:|---:|---:|---:|", file=sys.stderr)
        for what, ((old_gap, old_lost), (gap, lost)) in cls.table.items():
            print(f"| {what} | {old_gap:.1f} s | {old_lost} | {gap:.1f} s | {lost} |", file=sys.stderr)

    def prepare(self, systole):
        self.open_shop(self.packages, more=PACKAGES)
        self.start_heartbeat()
        if not systole:
            return
        for name in ("db2", "db1"):
            self.at(name, f"service heartbeat stop; {INSTALL} /packages/*.deb")
        self.at("db1", f"ip address add {ADDRESS}/24 dev eth0")
        self.at("db1", "systole import --deadtime 1000 --yes && systemctl start systole")
        self.join_cluster("db1", ["--again", "db2"], "db2")
        self.at("db2", "systemctl start systole")
        self.at("db1", f"systole wait --timeout {PATIENCE}; systole mysql create --ip {ADDRESS} --home db1 --yes")
        self.at("db2", "systole mysql join --discard-data --yes")
        self.at("db2", "systole config set accept-split-brain=true --yes")
        self.until_well("db1")
        self.until_ordered()

    def rests(self, systole):
        """Waits until db1 serves again and is not about to change that."""
        if systole:
            self.until_owner("db1")
            self.until_well("db1")
        else:
            self.until_failed_back()
            self.until_owner("db1")
        self.until_ordered()

    def outcome(self, systole, fault):
        self.prepare(systole)
        try:
            begun = time.time()
            fault()
            self.rests(systole)
            found = self.shop.compare()
            return max(seconds for at, seconds in found.gaps if at + seconds > begun), len(found.lost)
        finally:
            self.shop.down()

    def compare(self, what, fault):
        old, new = self.outcome(False, fault), self.outcome(True, fault)
        self.table[what] = old, new
        self.assertEqual(new[1], 0)
        self.assertLessEqual(new[0], old[0] + NOISE)

    def fail_over(self):
        """The power of db1 fails, and returns when customers have ordered at db2 for a while."""
        self.shop.machine("db1").pull_plug()
        self.until_owner("db2")
        self.until_ordered()
        time.sleep(3)
        self.shop.plug_in(["db1"])

    def test_power_of_the_primary(self):
        self.compare("the primary's power fails, and returns", self.fail_over)

    def test_power_of_both(self):
        def both():
            self.shop.pull_plugs(["db1", "db2"])
            self.shop.plug_in(["db1", "db2"])
        self.compare("the power of both fails, and returns", both)

    def test_killed_server(self):
        self.compare("the database server is killed", lambda: self.at("db1", f"kill -9 $({SERVER_PIDS})"))

    def test_gateway(self):
        def cut():
            self.at("db1", WITHOUT_GATEWAY)
            self.until_owner("db2")
            self.until_ordered()
            self.at("db1", f"ip neigh del {ROUTER} dev eth0")
        self.compare("the primary cannot reach the gateway", cut)

    def test_maintenance(self):
        def stop_and_start():
            self.at("db1", "service heartbeat stop")
            self.until_owner("db2")
            self.until_ordered()
            self.at("db1", "service heartbeat start")
        self.compare("`service heartbeat stop`, then `start`", stop_and_start)


if __name__ == "__main__":
    unittest.main(verbosity=2)
