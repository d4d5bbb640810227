#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Tests the operation `watch` under crmd: it reports faults immediately, long before the next monitor.

usage: watch_operation.py BUILD_FOLDER [unittest's arguments]"""
import time
import unittest

from harness.cases import NO_FENCING, PATIENCE, ClusterTest
from harness.cluster import VIP
from harness.programs import build_folder
from harness.waiting import wait_until

# Monitors are so rare that only the watch can notice a fault in time.
CIB = """<primitive id="vip" class="ocf" provider="systole" type="IPaddr">
  <instance_attributes id="vip-params">
    <nvpair id="vip-ip" name="ip" value="10.77.0.100"/>
    <nvpair id="vip-mask" name="cidr_netmask" value="24"/>
    <nvpair id="vip-nic" name="nic" value="eth0"/>
  </instance_attributes>
  <operations><op id="vip-monitor" name="monitor" interval="1h" timeout="20s"/></operations>
</primitive>"""


class Watching(ClusterTest):
    build, prefix = build_folder(), "wa"

    def setUp(self):
        super().setUp()
        self.set_up_cluster({"n1": ["10.77.0.1", "10.77.1.1"], "n2": ["10.77.0.2", "10.77.1.2"]}, quorum="mode: none")
        self.create("crm_config", NO_FENCING)
        wait_until(lambda: not self.owner(), PATIENCE, "the previous test's address to be gone")
        self.create("resources", CIB)
        self.home = wait_until(self.owner, PATIENCE, "a node to have the address")
        wait_until(self.watch, PATIENCE, "the watch process", state=lambda: self.log_tail(self.home))
        time.sleep(1.2)  # if a watch ends in its first second, the next one starts with a delay

    def owner(self):
        return next((node for node in ("n1", "n2") if VIP in self.run_at(node, "ip", "-o", "addr", "show")[1]), None)

    def watch(self):
        """Returns the PID of the watch process on the node that has the address, or None."""
        lines = self.run_at(self.home, "pgrep", "-f", "resource.d/systole/IPaddr watch")[1].split()
        return int(lines[0]) if lines else None

    def test_an_address_that_is_deleted_is_restored_promptly(self):
        before = self.watch()
        self.run_at(self.home, "ip", "addr", "del", f"{VIP}/24", "dev", "eth0")
        wait_until(self.owner, PATIENCE, "the address to return", state=lambda: self.log_tail(self.home))
        self.home = self.owner()
        wait_until(lambda: self.watch() not in (None, before), PATIENCE, "a new watch process")

    def test_a_node_whose_link_is_dead_gives_the_address_away(self):
        # Only the link of the address; the heartbeats also use the other one.
        self.rig.unplug(self.home, 0)
        self.addCleanup(self.rig.heal, self.home, 0)
        other = "n2" if self.home == "n1" else "n1"
        wait_until(lambda: self.owner() == other, PATIENCE, "the other node to have the address",
                   state=lambda: self.log_tail(self.home))

    def test_a_watch_ends_with_its_resource_and_with_its_daemon(self):
        code, said = self.run_at("n1", "cibadmin", "--delete", "--xml-text", '<primitive id="vip"/>')
        self.assertEqual(code, 0, said)
        wait_until(lambda: self.owner() is None, PATIENCE, "the address to be removed")
        self.assertIsNone(self.watch())


if __name__ == "__main__":
    unittest.main(verbosity=2)
