#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Turns Heartbeat's files into a cluster, on two machines that are namespaces, and then edits them.
tests/system/import_test.py does this with real Heartbeat.

usage: import.py BUILD_FOLDER [unittest's arguments]"""
import time
import unittest

from harness.cases import NO_FENCING, PATIENCE, ClusterTest, Invitation, MachineTest
from harness.machines import CONF, KEY
from harness.programs import build_folder
from harness.waiting import wait_until

FOLDER = "etc/systole/ha.d"
HA_CF = """keepalive 1
deadtime 10
udpport 694
ucast eth0 10.77.0.1
ucast eth0 10.77.0.2
auto_failback on
node n1 n2
"""
SCRIPT = """#!/bin/sh
pid=/var/log/$1
case $2 in
  start) setsid sleep 1000 >/dev/null 2>&1 & echo $! >$pid ;;
  stop) kill $(cat $pid) 2>/dev/null; rm -f $pid ;;
  status) if kill -0 $(cat $pid) 2>/dev/null; then echo running; else echo stopped; fi ;;
esac
exit 0
"""
RESOURCE = """<primitive id="service" class="heartbeat" type="service">
  <instance_attributes id="service-params"><nvpair id="service-1" name="1" value="service.pid"/></instance_attributes>
  <operations><op id="service-monitor" name="monitor" interval="1s" timeout="20s"/></operations>
</primitive>"""

BUILD = build_folder()


class FromHeartbeat(MachineTest):
    build, prefix = BUILD, "fh"
    tools = (*MachineTest.tools, "systole-migrate")

    def setUp(self):
        super().setUp()
        for node in self.rig.nodes():  # the previous test has ended the daemons without waiting for their resources
            self.run_at(node, "ip", "address", "del", "10.77.0.100/24", "dev", "eth0")

    def import_files(self, node, haresources, *more):
        (self.rig.disk(node, FOLDER) / "haresources").write_text(haresources + "\n")
        return self.run_at(node, "systole", "import", "/" + FOLDER, *more)

    def has(self, node, address):
        return f" {address}/" in self.run_at(node, "ip", "-o", "address")[1]

    def write_files(self, more=""):
        for node in ("n1", "n2"):
            folder = self.rig.disk(node, FOLDER)
            (folder / "resource.d").mkdir(parents=True)
            (folder / "ha.cf").write_text(HA_CF + more)
            (folder / "authkeys").write_text("auth 1\n1 sha1 9f1e2d3c4b5a69788796a5b4c3d2e1f0\n")
            (folder / "authkeys").chmod(0o600)

    def join_and_start(self):
        invitation = Invitation(self, "n1", "--again", "n2")
        code, said = self.run_at("n2", *invitation.line)
        self.assertEqual((code, invitation.end()[0]), (0, 0), said)
        for path in (CONF, KEY):
            self.assertEqual(self.file("n1", path), self.file("n2", path), path)
        for node in ("n1", "n2"):
            self.start_crmd(node)

    def test_the_same_secret_gives_another_key_each_time(self):
        self.write_files()
        keys = set()
        for _ in range(2):
            code, said = self.import_files("n1", "n1 10.77.0.100/24/eth0", "--yes")
            self.assertEqual(code, 0, said)
            keys.add(self.file("n1", KEY))
            self.run_at("n1", "sh", "-c", "rm /etc/systole/*.* /etc/systole/authkey")
        self.assertEqual(len(keys), 2)

    def test_a_fenced_pair_does_not_fail_over_without_fencing(self):
        self.write_files("stonith_host * external/ipmi n2 192.0.2.92 admin Sesame lan\n")
        code, said = self.import_files("n1", "n1 10.77.0.100/24/eth0", "--deadtime", "3000")
        self.assertEqual(code, 107, said)
        self.assertIn("Mode fencing", said)
        self.assertNotIn("Sesame", said)
        code, said = self.import_files("n1", "n1 10.77.0.100/24/eth0", "--deadtime", "3000", "--yes")
        self.assertIn("systole fence enable", said)
        self.join_and_start()
        wait_until(lambda: self.has("n1", "10.77.0.100"), PATIENCE, "the address", 0.1, lambda: self.log_tail("n1"))
        self.wait_to_see("n2", ["n1", "n2"])
        self.rig.cut("n1", 0)
        self.addCleanup(self.rig.heal, "n1", 0)
        wait_until(lambda: not self.sees_all("n2", ["n1", "n2"]), PATIENCE, "n2 to notice the cut", 0.1)
        time.sleep(5)
        self.assertFalse(self.has("n2", "10.77.0.100"))

    def test_the_files_make_a_cluster_and_change_it(self):
        groups = "n1 IPaddr::10.77.0.100/24/eth0"
        self.write_files()
        code, said = self.import_files("n2", groups, "--yes")
        self.assertEqual(code, 64, said)  # it would have another key
        code, said = self.import_files("n1", groups)
        self.assertEqual(code, 107, said)
        self.assertIn("Mode none", said)
        code, said = self.import_files("n1", groups, "--yes")
        self.assertEqual(code, 0, said)
        self.assertIn("deadtime: 10000\n", self.file("n1", CONF))
        self.join_and_start()
        wait_until(lambda: self.has("n1", "10.77.0.100"), PATIENCE, "the address", 0.1, lambda: self.log_tail("n1"))
        code, said = self.import_files("n2", groups + "\nn2 10.77.0.101/24/eth0", "--yes")
        self.assertEqual(code, 0, said)
        wait_until(lambda: self.has("n2", "10.77.0.101"), PATIENCE, "the new address", 0.1, lambda: self.log_tail("n2"))
        code, said = self.import_files("n1", groups, "--yes")
        self.assertEqual(code, 0, said)
        wait_until(lambda: not self.has("n2", "10.77.0.101"), PATIENCE, "the new address to be removed", 0.1)
        self.assertTrue(self.has("n1", "10.77.0.100"))


class Scripts(ClusterTest):
    build, prefix = BUILD, "fs"

    def running(self):
        """Returns the node and the process of the service; None if it is stopped."""
        for node in ("n1", "n2"):
            pid = (self.file(node, "var/log/service.pid") or "").strip()
            if pid and self.run_at(node, "kill", "-0", pid)[0] == 0:
                return node, pid
        return None

    def test_a_script_is_monitored_and_killed_by_the_guardian(self):
        self.set_up_cluster({"n1": ["10.77.0.1"], "n2": ["10.77.0.2"]}, quorum="mode: none")
        for node in ("n1", "n2"):
            install = "mkdir -p /etc/ha.d/resource.d; cd /etc/ha.d/resource.d; cat >service; chmod 755 service"
            self.assertEqual(self.run_at(node, "sh", "-c", install, data=SCRIPT)[0], 0)
        self.create("crm_config", NO_FENCING)
        self.create("resources", RESOURCE)
        wait_until(self.running, PATIENCE, "the service to start", 0.1,
                   lambda: self.log_tail("n1") + self.run_at("n1", "systole", "why")[1])
        first = self.running()
        self.run_at(first[0], "kill", "-9", first[1])
        wait_until(lambda: self.running() not in (None, first), PATIENCE, "the service to be restarted", 0.1)
        node, pid = self.running()
        self.run_at(node, "sh", "-c", "kill -9 $(pidof crmd)")
        wait_until(lambda: self.run_at(node, "kill", "-0", pid)[0] != 0, PATIENCE, "the guardian to end it", 0.1)


if __name__ == "__main__":
    unittest.main(verbosity=2)
