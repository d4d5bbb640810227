#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""An administrator sets up fencing as docs/guides/fencing.md says, and then things fail while clients write."""
import os
import unittest

from harness.cluster import Cluster
from harness.fencing import Fenced
from harness.programs import build_folder
from harness.rig import RigError
from harness.waiting import wait_until

BUILD = build_folder()
PATIENCE = 300


class FencedCluster(Fenced, Cluster):
    tools = (*Cluster.tools, "systole-pacemaker-ipc")


class FencingTest(unittest.TestCase):
    def setUp(self):
        self.cluster = FencedCluster(BUILD, f"fence{os.getpid() % 10000}", BUILD / "fencing-logs", keepalive=500,
                                     deadtime=3000)
        self.addCleanup(self.cluster.stop)
        self.cluster.quorum = "    mode: fencing\n"
        self.cluster.prepare()
        self.cluster.make_databases()
        for node in self.cluster.names:
            self.cluster.rig.poweron(node)
        self.cluster.configure(PATIENCE)
        self.redundant()

    def redundant(self):
        return wait_until(self.cluster.redundant, PATIENCE, "a primary and a replica in sync", 0.5)

    def run_at(self, node, command, code=0):
        done = self.cluster.at(node, *command.split(), check=False)
        print(f"{node}# {command}\n{done.stdout}{done.stderr}", flush=True)
        self.assertEqual(done.returncode, code)
        return done.stdout + done.stderr

    def wait_for_status(self, node, fact):
        def status():
            try:
                return self.cluster.at(node, "systole", "status", check=False).stdout
            except RigError:  # the node is off
                return ""

        wait_until(lambda: fact in status(), PATIENCE, f"the status of {node} to say '{fact}'", 0.5, status)
        print(status(), flush=True)

    def start_gateway(self, node):
        self.cluster.background(f"gateway{len(self.cluster.children)}", node, "setpriv", "--reuid", "hacluster",
                                "--regid", "haclient", "--clear-groups", "systole-pacemaker-ipc")
        wait_until(lambda: self.cluster.at(node, "stonith_admin", "-L", check=False).returncode == 0, PATIENCE,
                   "stonith_admin to be answered", 0.5)

    def set_up_devices(self):
        """fence_dummy, from Debian, keeps the power state in a file, and so controls no machine."""
        self.assertIn("systole fence add", self.run_at("n1", "systole status", 1))
        self.run_at("n1", "systole fence enable", 1)
        self.assertIn("fence_typo", self.run_at("n1", "systole fence add n2 fence_typo", 1))
        self.assertIn("off", self.run_at("n1", "systole fence add n2 fence_dummy status_file=/run/power", 1))
        self.run_at("n1", "systole fence on n2")
        self.assertEqual(self.run_at("n1", "cat /run/power"), "on")
        self.assertIn("heartbeats", self.run_at("n1", "systole fence off n2 --yes", 1))
        for node in self.cluster.names:
            self.run_at("n1", f"systole fence add {node} fence_systole_test")
        self.run_at("n1", "systole fence enable")
        self.wait_for_status("n1", "All is well")
        self.assertRegex(self.run_at("n1", "systole fence test"), "(?s)n1.*n2")

    def cut_the_network(self):
        """The fenced node boots while the network is still down, and must not fence the survivor."""
        self.cluster.rig.block("n1", "n2")
        self.cluster.rig.block("n2", "n1")
        wait_until(lambda: self.cluster.switch.cut and self.cluster.primary() == "n1", PATIENCE, "n1 to win", 0.5)
        self.wait_for_status("n2", "confirm-lost")
        self.cluster.rig.unblock()
        self.assertEqual(self.redundant(), "n1")
        self.assertEqual([node for _, node in self.cluster.switch.cut], ["n2"])

    def lose_the_primary_with_its_device(self):
        self.start_gateway("n2")
        self.cluster.switch.works = False
        self.cluster.rig.poweroff("n1")
        self.wait_for_status("n2", "n1 cannot be fenced")
        self.assertIn("systole confirm-lost n1", self.run_at("n2", "systole status", 2))
        self.assertIsNone(self.cluster.primary())
        self.run_at("n2", "stonith_admin --confirm n1")
        wait_until(lambda: self.cluster.primary() == "n2", PATIENCE, "n2 to take over", 0.5)
        self.cluster.switch.works = True
        self.run_at("n2", "stonith_admin --unfence n1")
        self.redundant()

    def use_stonith_admin(self):
        self.assertEqual(self.run_at("n2", "stonith_admin --list n1").split()[0], "fence-n1")
        self.run_at("n2", "stonith_admin --query fence-n1")
        self.run_at("n2", "stonith_admin --reboot n1")
        self.assertEqual([node for _, node in self.cluster.switch.cut], ["n2", "n1"])
        history = self.run_at("n2", "stonith_admin --history n1 --verbose")
        self.assertRegex(history, "reboot of n1 failed")
        self.assertRegex(history, "reboot of n1 successful")
        self.redundant()

    def fence_by_hand(self):
        before = len(self.cluster.switch.cut)
        self.assertIn("nothing was changed", self.run_at("n2", "systole fence reboot n1", 107))
        self.run_at("n2", "systole fence reboot n1 --yes")
        self.assertEqual([node for _, node in self.cluster.switch.cut[before:]], ["n1"])
        self.redundant()

    def test_a_cluster_with_fencing(self):
        self.set_up_devices()
        self.cluster.start_writers(writers=2, rate=20)
        self.cut_the_network()
        self.lose_the_primary_with_its_device()
        self.use_stonith_admin()
        self.fence_by_hand()
        self.run_at("n2", "systole events")
        self.cluster.end_children("writers", seconds=PATIENCE)
        self.assertTrue(self.cluster.acknowledged())
        self.assertEqual({node: counts["lost"] for node, counts in self.cluster.verify().items()}, {"n1": 0, "n2": 0})


if __name__ == "__main__":
    unittest.main()
