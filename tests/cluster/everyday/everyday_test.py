#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Runs each command of docs/guides/everyday-commands.md, in its order, on a cluster with a database and an address."""
import os
import re
import unittest

from harness.cluster import VIP, Cluster
from harness.programs import SOURCES, build_folder
from harness.waiting import wait_until

BUILD = build_folder()
PATIENCE = 300
# The commands that need a terminal or programs that this cluster lacks, and the tests that run them instead.
ELSEWHERE = {"systole top": "tests/unit/tools/top", "systole alert add": "tests/cluster/alerts",
             "systole web enable": "tests/cluster/web"}
REFUSED = ("systole confirm-lost n2",)  # because n2 is up


class Everyday(unittest.TestCase):
    def setUp(self):
        self.cluster = Cluster(BUILD, f"daily{os.getpid() % 10000}", BUILD / "everyday-logs", keepalive=500,
                               deadtime=3000)
        self.addCleanup(self.cluster.stop)
        self.cluster.prepare()
        self.cluster.make_databases()
        self.cluster.start(PATIENCE)

    def run_at(self, node, line):
        """The guide's address for readers and its number of a decision are examples."""
        line = line.replace("192.0.2.101", VIP.rpartition(".")[0] + ".101")
        line = re.sub(r"\S+/pe-input-12.bz2", "$(ls -t /var/lib/systole/pengine/pe-input-*.bz2 | head -n 1)", line)
        done = self.cluster.at(node, "sh", "-c", f"cd /tmp && cibadmin --query >new.xml && {line}", check=False)
        print(f"{node}# {line}\n{done.stdout}{done.stderr}", flush=True)
        return done

    def settled_primary(self):
        primary = wait_until(self.cluster.redundant, PATIENCE, "a primary and a replica in sync", 0.2)
        wait_until(lambda: self.cluster.at(primary, "systole", "wait", check=False).returncode == 0, PATIENCE, "rest")
        return primary

    def test_each_command_of_the_guide_works(self):
        guide = (SOURCES / "docs/guides/everyday-commands.md").read_text()
        lines = re.findall(r"^(?:\| `| {4})(systole [^`\n]+)", guide, re.M)
        self.assertGreater(len(lines), 15)
        for line in (each for each in lines if not each.startswith(tuple(ELSEWHERE))):
            node = self.settled_primary()
            if "pengine" in line:  # only a node that has been the leader has decisions
                node = next(each for each in self.cluster.names
                            if any(self.cluster.rig.disk(each, "var/lib/systole/pengine").glob("pe-input-*")))
            done = self.run_at("n1" if line in REFUSED else node, line)
            self.assertEqual(done.returncode != 0, line in REFUSED, line)
            if line.startswith("systole standby"):
                self.cluster.at("n2", *line.split(), "--off")


if __name__ == "__main__":
    unittest.main()
