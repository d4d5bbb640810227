#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Changes the definition of an active resource. A new parameter restarts the resource, which is stopped with its old
parameters. A new timeout only schedules the monitor again. After several quick changes the last one counts. A resource
that was changed or deleted while the daemon of its node was dead is stopped with its old parameters, too.

usage: resource_changes.py BUILD_FOLDER [unittest's arguments]"""
import json
import time
import unittest

from harness.cases import NO_FENCING, PATIENCE, ClusterTest
from harness.programs import build_folder
from harness.waiting import wait_until

FIRST, SECOND = "10.77.0.100", "10.77.0.101"
CIB = f"""<primitive id="vip" class="ocf" provider="systole" type="IPaddr">
  <instance_attributes id="vip-params">
    <nvpair id="vip-ip" name="ip" value="{FIRST}"/>
    <nvpair id="vip-mask" name="cidr_netmask" value="24"/>
    <nvpair id="vip-nic" name="nic" value="eth0"/>
  </instance_attributes>
  <operations><op id="vip-monitor" name="monitor" interval="60s" timeout="20s"/></operations>
</primitive>"""


class WithAddress(ClusterTest):
    build, prefix = build_folder(), "de"
    mode = ""

    def setUp(self):
        super().setUp()
        # A long deadtime: without quorum, a node that stalls is replaced, which would be an additional start.
        self.set_up_cluster({node: [f"10.77.{ring}.{node[1:]}" for ring in (0, 1)] for node in self.rig.nodes()},
                            quorum=f"mode: {self.mode}", totem="  deadtime: 10000\n")
        # A clean stop removes the address. Otherwise the guardian would keep it until the lease expires.
        for node in reversed(self.rig.nodes()):
            self.addCleanup(self.stop_crmd, node)
        self.create("crm_config", NO_FENCING)
        self.create("resources", CIB)
        wait_until(lambda: self.addresses() == {FIRST}, PATIENCE, "a node to have the address", state=self.log)
        self.home = next(node for node in self.rig.nodes() if FIRST in self.shown(node))
        wait_until(lambda: "monitor_60000" in self.history(), PATIENCE, "the address's monitor", state=self.log)

    def modify(self, element):
        code, said = self.run_at("n1", "cibadmin", "--modify", "--xml-pipe", data=element)
        self.assertEqual(code, 0, said)

    def shown(self, node):
        return self.run_at(node, "ip", "-o", "addr", "show")[1]

    def addresses(self):
        return {one for one in (FIRST, SECOND) for node in self.rig.nodes() if f"{one}/" in self.shown(node)}

    def history(self):
        return self.run_at("n1", "cibadmin", "--query", "--scope", "status")[1]

    def log(self):
        return "".join(f"\n{node}:\n" + self.file(node, "var/log/crmd.log")[-6000:] for node in self.rig.nodes())

    def starts(self):
        return sum(self.file(node, "var/log/crmd.log").count("start of vip: rc 0") for node in self.rig.nodes())


class Changed(WithAddress):
    mode = "none"

    def test_a_changed_parameter_restarts_it_and_the_old_address_goes(self):
        old = self.history()
        self.modify(f'<nvpair id="vip-ip" name="ip" value="{SECOND}"/>')
        wait_until(lambda: self.addresses() == {SECOND}, PATIENCE, "only the new address to be active", state=self.log)
        self.assertIn("its definition has changed", self.log())
        self.assertIn(f"{SECOND}/", self.shown(self.home), "the address has moved")
        wait_until(lambda: self.digest(self.history()) not in ("", self.digest(old)), PATIENCE, "the new monitor",
                   state=self.log)
        time.sleep(2)
        self.assertEqual(self.starts(), 2, f"it must be started once more and only once\n{self.log()}")

    def test_a_changed_timeout_reschedules_the_monitor_without_a_restart(self):
        before, old = self.starts(), self.history()
        self.modify('<op id="vip-monitor" name="monitor" interval="60s" timeout="25s"/>')
        wait_until(lambda: self.digest(self.history()) not in ("", self.digest(old)), PATIENCE,
                   "the monitor's new digest", state=self.log)
        self.assertEqual(self.starts(), before)
        self.assertEqual(self.addresses(), {FIRST})

    def test_changed_to_and_fro_it_ends_as_it_is_configured(self):
        for address in (SECOND, FIRST, SECOND, FIRST):
            self.modify(f'<nvpair id="vip-ip" name="ip" value="{address}"/>')
        time.sleep(1)
        wait_until(lambda: self.addresses() == {FIRST}, PATIENCE, "only the first address to be active", state=self.log)

    @staticmethod
    def digest(status):
        """Returns the digest of the monitor's parameters, or an empty text if there is no monitor."""
        line = next((line for line in status.splitlines() if "vip_monitor_60000" in line), 'op-digest=""')
        return line.split('op-digest="')[1].split('"')[0]


class ChangedMeanwhile(WithAddress):
    """Two of three nodes accept changes while the third node's daemon is dead and its guardian keeps the address."""
    count, mode = 3, "majority"

    def setUp(self):
        super().setUp()
        self.led_by = json.loads(self.run_at("n1", "systole", "status", "--json")[1])["leader"]
        if self.home == self.led_by:
            self.home = next(node for node in self.rig.nodes() if node != self.led_by)
            self.at_leader("systole", "move", "vip", self.home)
            wait_until(lambda: FIRST in self.shown(self.home), PATIENCE, "the address to move from the leader",
                       state=self.log)
        self.run_at(self.home, "sh", "-c", "kill -9 $(cat /run/systole/crmd.pid)")

    def at_leader(self, *words):
        code, said = self.run_at(self.led_by, *words)
        self.assertEqual(code, 0, said)

    def test_the_old_address_goes_where_the_new_one_comes(self):
        self.at_leader("cibadmin", "--modify", "--xml-text", f'<nvpair id="vip-ip" name="ip" value="{SECOND}"/>')
        self.start_crmd(self.home)
        wait_until(lambda: self.addresses() == {SECOND}, PATIENCE, "only the new address to be active", state=self.log)

    def test_what_was_deleted_is_stopped(self):
        self.at_leader("cibadmin", "--delete", "--xpath", "//constraints/*")
        self.at_leader("cibadmin", "--delete", "--xml-text", '<primitive id="vip"/>')
        self.start_crmd(self.home)
        wait_until(lambda: self.addresses() == set(), PATIENCE, "the address to be removed", state=self.log)


if __name__ == "__main__":
    unittest.main(verbosity=2)
