#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""A group of a mounted file system and an address, in a cluster of three nodes without fencing. The guardian cannot
unmount, so the file system must not be mounted on a second node just because a lease has expired.

usage: lasting.py BUILD_FOLDER [unittest's arguments]"""
import pathlib
import unittest

from harness.cases import NO_FENCING, PATIENCE, ClusterTest
from harness.programs import build_folder
from harness.waiting import wait_until

AGENT = """#!/bin/sh
at=$OCF_RESKEY_directory
case $1 in
start) mkdir -p $at && mount -t tmpfs shared $at;;
stop) ! mountpoint -q $at || umount $at || exit 1;;
monitor) ! rm /run/fail-once 2>/dev/null || exit 1; mountpoint -q $at || exit 7;;
esac
"""
GROUP = """<group id="www">
<primitive id="fs" class="ocf" provider="systole" type="mount">
  <instance_attributes id="fs-params"><nvpair id="fs-at" name="directory" value="/run/www"/></instance_attributes>
  <operations><op id="fs-monitor" name="monitor" interval="2s" timeout="60s" on-fail="standby"/></operations>
</primitive>
<primitive id="below" class="ocf" provider="systole" type="mount">
  <instance_attributes id="b-params"><nvpair id="b-at" name="directory" value="/run/www/below"/></instance_attributes>
</primitive>
<primitive id="vip" class="ocf" provider="systole" type="IPaddr">
  <instance_attributes id="vip-params"><nvpair id="vip-ip" name="ip" value="10.77.0.100"/></instance_attributes>
</primitive>
</group>"""


class WithMount(ClusterTest):
    build, prefix, count = build_folder(), "la", 3

    def setUp(self):
        super().setUp()
        agent = self.machines.stage / "agents/mount"
        agent.write_text(AGENT)
        agent.chmod(0o755)
        for node in self.rig.nodes():  # the machines outlast a test, and its daemons end without stopping anything
            self.run_at(node, "sh", "-c", "while umount --recursive /run/www; do :; done")
        self.set_up_cluster({node: [f"10.77.{ring}.{node[1:]}" for ring in (0, 1)] for node in self.rig.nodes()},
                            totem="  keepalive: 300\n  deadtime: 3000\n")
        self.create("crm_config", NO_FENCING)
        self.create("resources", GROUP)
        self.owner = self.wait_for_service()

    def mounted(self):
        return [node for node in self.rig.nodes() if self.rig.pid(node) and
                " /run/www " in pathlib.Path(f"/proc/{self.rig.pid(node)}/mounts").read_text()]

    def log(self):
        return "".join(f"\n{node}:\n{self.log_tail(node)}" for node in self.rig.nodes())

    def wait(self, condition, what):
        def checked():
            self.assertLessEqual(len(self.mounted()), 1, self.log())
            return condition()

        return wait_until(checked, PATIENCE, what, 0.2, self.log)

    def wait_for_service(self, but=None):
        def serving():
            return next((node for node in self.mounted() if node != but and
                         "10.77.0.100/" in self.run_at(node, "ip", "-o", "addr")[1]), None)

        return self.wait(serving, "a node with the file system and the address")

    def wait_for_status(self, node, fact):
        self.wait(lambda: fact in self.run_at(node, "systole", "status")[1], f"the status of {node} to say '{fact}'")

    def other(self):
        return next(node for node in self.rig.nodes() if node != self.owner)

    def signal(self, name):
        self.run_at(self.owner, "sh", "-c", f"kill -{name} $(cat /run/systole/crmd.pid)")

    def wait_until_held_back(self):
        self.wait_for_status(self.other(), f"confirm-lost {self.owner}")


class Mounted(WithMount):
    def test_it_moves_only_when_it_is_known_to_be_unmounted(self):
        self.signal("STOP")
        self.addCleanup(self.signal, "CONT")
        self.wait_until_held_back()
        self.assertEqual(self.mounted(), [self.owner])
        self.signal("CONT")
        self.owner = self.wait_for_service()
        self.wait_for_status(self.owner, "fs cannot fail over")
        self.assertIn("fs: the guardian cannot stop it", self.run_at(self.owner, "systole", "verify")[1])

        self.rig.cut(self.owner)
        self.wait(lambda: not self.mounted(), "the node that is cut off to unmount")
        self.wait_until_held_back()
        self.assertNotIn("stop of fs: rc 1", self.log(), "the mount below it comes first")
        code, said = self.run_at(self.other(), "systole", "confirm-lost", self.owner)
        self.assertEqual(code, 0, said)
        self.wait_for_service(but=self.owner)


class Failures(WithMount):
    def test_a_killed_daemon_leaves_it_mounted_until_its_successor_reports(self):
        self.signal("KILL")
        self.wait_until_held_back()
        self.assertEqual(self.mounted(), [self.owner])
        self.start_crmd(self.owner)
        self.wait_for_service()
        self.assertNotIn("all resources on this node are stopped", self.file(self.owner, "var/log/crmd.log"))

    def test_a_node_stays_in_standby_after_a_failure(self):
        self.create("constraints", f'<rsc_location id="home" rsc="www" node="{self.owner}" score="10"/>')
        self.run_at(self.owner, "touch", "/run/fail-once")
        moved_to = self.wait_for_service(but=self.owner)
        self.run_at(moved_to, "systole", "wait", "--timeout", PATIENCE)
        self.assertEqual(self.file(self.owner, "var/log/crmd.log").count("start of fs: rc 0"), 1, self.log())
        self.wait_for_status(moved_to, "systole cleanup fs")
        self.assertEqual(self.mounted(), [moved_to])
        self.run_at(moved_to, "systole", "cleanup", "fs")
        self.assertEqual(self.wait_for_service(but=moved_to), self.owner)


if __name__ == "__main__":
    unittest.main(verbosity=2)
