#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""`systole grow` moves a cluster to Debian's Pacemaker and back, while a customer orders. The servers keep running, and
no acknowledged order is lost.

usage: grow_test.py BUILD_FOLDER; $SYSTOLE_RELEASE chooses the Debian. Exits with 77 if there is no mirror."""
import concurrent.futures
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile
import time
import unittest

from harness.programs import build_folder
from harness.scenarios import NEW, SPENT, Scenarios, given
from harness.server_process import SERVER_PIDS
from harness.system.packages import make_packages
from harness.system.shop_case import PATIENCE, ShopCase
from harness.waiting import wait_until

BUILD = build_folder("build/release")
GAP_MAX = 5  # s without an acknowledged order; usually 0.1 s
NODES = ("db1", "db2")


def repository(folder):
    """A folder from which apt-get can install Systole."""
    for package in make_packages("deb", BUILD).glob("*.deb"):
        shutil.copy(package, folder)
    index = subprocess.run(["dpkg-scanpackages", "."], cwd=folder, check=True, capture_output=True)
    (folder / "Packages").write_bytes(index.stdout)


class Grow(ShopCase, Scenarios):
    @classmethod
    def setUpClass(cls):
        packages = tempfile.TemporaryDirectory(prefix="systole-grow-", dir="/var/tmp")
        folder = pathlib.Path(cls.enterClassContext(packages))
        repository(folder)
        cls.open_shop(folder)
        for name in NODES:
            cls.shop.machine(name).write("/etc/apt/sources.list.d/systole.list",
                                         "deb [trusted=yes] file:/packages ./\n")

    def servers(self):
        return {name: int(self.at(name, SERVER_PIDS)) for name in NODES}

    def grow(self, to):
        """Runs the command on both nodes at once. The servers must keep running, and customers must notice nothing."""
        servers, begun = self.servers(), time.time()
        with concurrent.futures.ThreadPoolExecutor() as pool:
            for said in pool.map(lambda name: self.at(name, f"systole grow --to {to} --yes"), NODES):
                self.assertRegex(said, "manages the resources now")
        self.until_ordered()
        self.assertEqual(self.servers(), servers)
        longest = max(seconds for at, seconds in self.shop.compare().gaps if at > begun - 1)
        print(f"\n     longest time without an order: {longest:.2f} s", file=sys.stderr)
        self.assertLess(longest, GAP_MAX)

    def until_pacemaker_has(self, primary, replica):
        text = lambda: self.shop.machine("db1").run("crm_mon", "-1", check=False).stdout  # noqa: E731
        places = (rf"Promoted: \[ {primary} \]", rf"Unpromoted: \[ {replica} \]", rf"Started {primary}")
        wait_until(lambda: all(re.search(each, text()) for each in places), PATIENCE, f"crm_mon to show {places}",
                   state=text)

    @given(NEW, leaves="under Systole")
    def test_a_cluster_runs(self):
        self.make_pair()
        self.add_witness()

    @given("under Systole")
    def test_nothing_changes_without_the_other_node(self):
        self.at("db1", "systole grow --to pacemaker", code=107)
        self.at("db1", "timeout --signal INT 20 systole grow --to pacemaker --yes", code=124)
        self.until_well()
        self.assertNotIn("maintenance", self.at("db1", "/usr/lib/systole/bin/cibadmin --query --scope crm_config"))

    @given("under Systole", leaves="under Pacemaker")
    def test_it_moves_to_pacemaker(self):
        primary, replica = self.until_well()
        self.grow("pacemaker")
        self.until_pacemaker_has(primary, replica)
        for name in NODES:
            log = self.at(name, "cat /var/log/pacemaker/pacemaker.log")
            self.assertNotIn("assertion", log)
            self.assertIn("the resident helper belongs to another cluster manager: restarting it", log)

    @given("under Pacemaker")
    def test_pacemaker_starts_a_killed_server(self):
        replica = re.search(r"Unpromoted: \[ (\w+) \]", self.at("db1", "crm_mon -1"))[1]
        before = self.servers()[replica]
        self.at(replica, f"kill -9 {before}")
        wait_until(lambda: self.at(replica, SERVER_PIDS).strip() not in ("", str(before)), PATIENCE,
                   f"another server on {replica}")
        wait_until(lambda: self.shop.machine(replica).run("systole", "mysql", "status", check=False).returncode == 0,
                   PATIENCE, "the replica to be in sync")
        # Once for the agent's report, and perhaps once for the monitor.
        self.assertRegex(self.at(replica, f"crm_failcount --query --resource db --node {replica}"), r"value=[12]\n")
        self.at(replica, "crm_resource --cleanup; crm_resource --wait")

    @given("under Pacemaker", leaves="back under Systole")
    def test_it_moves_back_with_pacemakers_newest_schema(self):
        self.at("db1", "cibadmin --upgrade --force && crm_resource --wait")
        self.grow("systole")
        self.until_well()

    @given("back under Systole")
    def test_the_guardian_can_end_what_pacemaker_has_started(self):
        for name in NODES:
            self.assertRegex(self.at(name, f"cat /proc/$({SERVER_PIDS})/cgroup"),
                             rf"0::/system.slice/systole.service/systole-shop-{name}/db\n")

    @given("back under Systole", leaves=SPENT)
    def test_a_killed_move_continues(self):
        """On db2, the command fails after the nodes have agreed. Then it is killed while it installs Pacemaker."""
        primary, replica = self.until_well()
        servers = self.servers()
        with subprocess.Popen(self.shop.machine("db1").command("systole", "grow", "--to", "pacemaker", "--yes"),
                              stdout=subprocess.PIPE, text=True) as first:
            self.at("db2", "touch /var/lib/systole/grow; systole grow --to pacemaker --yes 2>&1 |"
                           "grep 'may have continued' && rm /var/lib/systole/grow")
            self.at("db2", "systole grow --to pacemaker --yes & grow=$!\n"
                           "until test -e /var/lib/systole/grow/cib.xml && ! systemctl is-active --quiet systole\n"
                           "do sleep 0.1; done\n"
                           "kill -9 $grow; wait $grow; true")
            self.at("db2", "systole grow --to pacemaker --yes")
            self.assertIn("manages the resources now", first.stdout.read())
        self.assertEqual(self.servers(), servers)
        self.until_pacemaker_has(primary, replica)
        self.until_ordered()
        self.nothing_lost()


if __name__ == "__main__":
    unittest.main(failfast=True, verbosity=2)
