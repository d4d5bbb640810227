#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Replaces ocf:heartbeat:mysql and IPaddr2 under Pacemaker as from-shell-agents.md says, while clients write. The
pair replicates by file and position at first. At the end, its primary loses power, and no acknowledged row is lost.

usage: takeover_test.py BUILD_FOLDER [--prefix P] [--logs FOLDER]
Exit codes: 0: success; 1: failure; 77: skipped, because Pacemaker or Corosync is not installed."""
import re
import sys
import time

from harness.lossless.grounds import PacemakerGrounds, ShellGrounds
from harness.pacemaker import story


class ShellPair(ShellGrounds):
    """Systole's agents are installed, but not used yet."""
    agents = PacemakerGrounds.agents

    def __init__(self, build, prefix, logs, deadtime):
        super().__init__(build, prefix, logs, deadtime, "mysql")


class Takeover(story.Story):
    def set_maintenance(self, value):
        self.cluster.at("n1", "crm_attribute", "--type", "crm_config", "--name", "maintenance-mode", "--update", value)

    def uses_gtids(self, node):
        return "Using_Gtid: Slave_Pos" in self.cluster.at(node, "mariadb", "-e", "SHOW SLAVE STATUS\\G").stdout

    def replace_agents(self, primary):
        cluster = self.cluster
        self.set_maintenance("true")
        resources = cluster.at("n1", "cibadmin", "--query", "--scope", "resources").stdout
        resources = resources.replace('provider="heartbeat"', 'provider="systole"').replace('"IPaddr2"', '"IPaddr"')
        resources = re.sub('<nvpair [^>]*name="extra_port"[^>]*>', "", resources)  # the shell agent did not open it
        cluster.at("n1", "cibadmin", "--replace", "--scope", "resources", "--xml-pipe", data=resources)
        cluster.at("n1", "crm_resource", "--refresh")

        def is_probed():
            history = cluster.at("n1", "cibadmin", "--query", "--scope", "status").stdout
            ours = len(re.findall('<lrm_resource [^>]*provider="systole"', history))
            return ours == 4 and cluster.idle() and cluster.promoted(cluster.view()) == [primary]

        self.wait(is_probed, 120, "the probes of the new agents")
        self.set_maintenance("false")

    def run(self):
        cluster = self.cluster
        cluster.build_up()
        primary = self.wait(cluster.healthy, 240, "a pair under the shell agent")
        replica, server = cluster.other(primary), cluster.server(primary)
        self.expect(not self.uses_gtids(replica), "the shell agent uses GTIDs, so there is nothing to convert")
        cluster.start_writers(rate=100)
        self.wait(cluster.acknowledged, 60, "the first acknowledged write")
        begin = time.monotonic()
        self.replace_agents(primary)
        self.wait(lambda: (cluster.record() or {}).get("s") == replica, 180, "the replica to be in sync")
        self.expect(self.uses_gtids(replica), "the replica still follows by file and position")
        self.expect(cluster.server(primary) == server, "the primary was restarted")
        self.say(f"converted; longest time without a commit {cluster.gap(begin, time.monotonic()):.2f} s")
        self.lose_primary(primary)

    def lose_primary(self, primary):
        cluster, replica = self.cluster, self.cluster.other(primary)
        cluster.rig.poweroff(primary)
        lost_at = time.monotonic()
        self.wait(lambda: cluster.primary() == replica and cluster.first_write_after(lost_at + 1), 120, "the failover")
        found = cluster.verify(nodes=[replica])[replica]
        self.expect(found["acknowledged"] and not found["lost"] and not found["duplicated"], f"rows are wrong: {found}")
        self.say(f"{found['acknowledged']} acknowledged rows are on {replica}")


if __name__ == "__main__":
    sys.exit(story.main(__doc__, Takeover, ShellPair, "test-pcto", "takeover-logs", 2000, 840))
