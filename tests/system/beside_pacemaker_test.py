#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Tests the package of the agents on a machine with Debian's Pacemaker: crmsh shows an agent's parameters, Pacemaker
runs an agent, and dpkg refuses to install crmd's package beside Pacemaker.

usage: beside_pacemaker_test.py BUILD_FOLDER; $SYSTOLE_RELEASE chooses the Debian. Exits with 77 if there is no
mirror."""
import unittest

from harness.programs import build_folder
from harness.scenarios import NEW, SPENT, Scenarios, given
from harness.system import boot
from harness.system.packages import INSTALL, bare_debian, chosen_release, make_packages
from harness.waiting import wait_until

BUILD = build_folder("build/release")
COROSYNC = """totem {
    version: 2
    cluster_name: alone
    transport: knet
}
nodelist {
    node {
        ring0_addr: 127.0.0.1
        name: n1
        nodeid: 1
    }
}
quorum {
    provider: corosync_votequorum
}
"""


class BesidePacemaker(Scenarios):
    @classmethod
    def setUpClass(cls):
        tree = bare_debian(chosen_release(), ("pacemaker", "corosync", "crmsh"))
        cls.system = boot.System({make_packages("deb", BUILD): "/dist"}, tree=tree, name="n1")
        cls.addClassCleanup(cls.system.end)
        cls.system.boot()
        cls.system.write("/etc/corosync/corosync.conf", COROSYNC)

    @given(NEW, leaves="the agents are installed")
    def test_pacemakers_shell_knows_the_agent(self):
        self.system.run("sh", "-c", f"{INSTALL} /dist/resource-agents-systole_*.deb", timeout=600)
        said = self.system.run("crm", "ra", "info", "ocf:systole:mysql").stdout
        self.assertIn("durability", said)
        self.assertIn("mysql", self.system.run("crm", "ra", "list", "ocf", "systole").stdout)

    @given("the agents are installed")
    def test_pacemaker_runs_one(self):
        self.system.run("systemctl", "restart", "corosync", "pacemaker")
        crm_mon = lambda: self.system.run("crm_mon", "-1", check=False).stdout  # noqa: E731
        wait_until(lambda: "Online: [ n1 ]" in crm_mon(), 60, "Pacemaker to be online", state=crm_mon)
        self.system.run("crm", "configure", "property", "stonith-enabled=false")
        self.system.run("crm", "configure", "primitive", "probe", "ocf:systole:Dummy")
        wait_until(lambda: "Started n1" in crm_mon(), 30, "the agent to be started", state=crm_mon)
        self.assertNotIn("assertion", self.system.run("cat", "/var/log/pacemaker/pacemaker.log").stdout)

    @given("the agents are installed", leaves=SPENT)
    def test_two_managers_do_not_come_together(self):
        done = self.system.run("sh", "-c", "dpkg --install /dist/*.deb", check=False)
        self.assertNotEqual(done.returncode, 0)
        self.assertIn("conflicting packages", done.stdout + done.stderr)


if __name__ == "__main__":
    unittest.main(failfast=True, verbosity=2)
