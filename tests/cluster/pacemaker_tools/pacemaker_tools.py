#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Debian's unmodified Pacemaker tools control a cluster of crmd: they see it as it is, and their changes take effect.

usage: pacemaker_tools.py BUILD_FOLDER [unittest's arguments]"""
import concurrent.futures
import pathlib
import re
import subprocess
import sys
import time
import unittest
import xml.etree.ElementTree as ElementTree

from harness.cases import PATIENCE, GatewayTest
from harness.programs import build_folder
from harness.waiting import wait_until

FLOOD = pathlib.Path(__file__).with_name("flood.py")
EDITS = 15  # by each administrator
FLOOD_SECONDS, MEMORY_MIB_MAX = 5, 300
VIP = """<primitive id="vip" class="ocf" provider="systole" type="IPaddr">
  <instance_attributes id="vip-params">
    <nvpair id="vip-ip" name="ip" value="10.77.0.100"/>
    <nvpair id="vip-mask" name="cidr_netmask" value="24"/>
    <nvpair id="vip-nic" name="nic" value="eth0"/>
  </instance_attributes>
  <operations><op id="vip-monitor" name="monitor" interval="10s"/></operations>
</primitive>"""


class PacemakerTools(GatewayTest):
    build, prefix = build_folder(), "pt"

    def setUp(self):
        super().setUp()
        wait_until(lambda: not self.owner(), PATIENCE, "the previous test's address to be gone")
        self.create("resources", VIP)
        wait_until(lambda: f"Started {self.owner()}" in self.works("crm_mon", "-1"), PATIENCE,
                   "the start of the address to be recorded")

    def owner(self):
        return next((node for node in ("n1", "n2")
                     if " 10.77.0.100/" in self.run_at(node, "ip", "-o", "addr", "show")[1]), None)

    def other(self, node):
        return "n2" if node == "n1" else "n1"

    def test_the_cluster_is_shown_as_it_is(self):
        owner = self.owner()
        view = ElementTree.fromstring(self.works("crm_mon", "--output-as=xml", node="n2"))
        self.assertEqual({"n1": "true", "n2": "true"},
                         {node.get("name"): node.get("online") for node in view.findall("./nodes/node")})
        self.assertIn(owner, self.works("crm_resource", "--locate", "--resource", "vip"))
        self.assertIn("ok", self.works("crmadmin", "--status", "n2"))
        self.assertIn("n1", self.works("crmadmin", "--nodes"))

    def test_a_reported_failure_is_recovered(self):
        owner = self.owner()
        self.works("crm_resource", "--resource", "vip", "--fail", "--node", owner)
        wait_until(lambda: "value=1" in self.works("crm_failcount", "--query", "--resource", "vip", "--node", owner),
                   PATIENCE, "the failure to be counted")
        wait_until(lambda: f"Started {owner}" in self.works("crm_mon", "-1"), PATIENCE, "the address to run again")
        self.works("crm_resource", "--resource", "vip", "--cleanup")

    def test_three_administrators_lose_nothing(self):
        """One sets options, one sets node attributes, and one edits the whole CIB, as crmsh and pcs do."""
        def edit(number):
            option = f'<nvpair id="edited-{number}" name="edited-{number}" value="1"/></cluster_property_set>'
            while True:  # the CIB may have changed since the query
                cib = self.works("cibadmin", "--query", node="n2")
                changed = cib.replace("</cluster_property_set>", option, 1)
                if self.tool("cibadmin", "--replace", "--xml-pipe", node="n2", data=changed)[0] == 0:
                    return
        tasks = (lambda number: self.works("crm_attribute", "--name", f"option-{number}", "--update", "1"),
                 lambda number: self.works("crm_attribute", "--node", "n1", "--name", f"of-node-{number}", "--update",
                                           "1"),
                 edit)
        with concurrent.futures.ThreadPoolExecutor() as pool:
            for done in [pool.submit(lambda task=task: [task(number) for number in range(EDITS)]) for task in tasks]:
                done.result()
        cib = self.works("cibadmin", "--query")
        missing = [f"{kind}-{number}" for kind in ("option", "of-node", "edited") for number in range(EDITS)
                   if f'name="{kind}-{number}"' not in cib]
        self.assertEqual(missing, [])

    def test_the_exporter_for_prometheus_finds_its_metrics(self):
        exporter = subprocess.Popen(self.rig.enter("n1", "ha_cluster_exporter"), stderr=subprocess.DEVNULL)
        self.processes.append(exporter)
        ask = "import urllib.request as r; print(r.urlopen('http://127.0.0.1:9664/metrics').read().decode())"
        metrics = lambda: self.run_at("n1", "/usr/bin/python3", "-c", ask)[1]  # noqa: E731
        wait_until(lambda: "ha_cluster_pacemaker_resources{" in metrics(), PATIENCE, "metrics of the resource",
                   state=metrics)
        seen = metrics()
        self.assertRegex(seen, rf'ha_cluster_pacemaker_resources{{[^}}]*node="{self.owner()}",resource="vip"[^}}]*}} 1')
        self.assertRegex(seen, r'ha_cluster_pacemaker_nodes{node="n2",status="online"[^}]*} 1')
        self.assertIn("ha_cluster_pacemaker_stonith_enabled 0", seen)

    def test_a_flood_neither_delays_other_clients_nor_exhausts_memory(self):
        flood = [subprocess.Popen(self.rig.enter("n1", "/usr/bin/python3", FLOOD, str(FLOOD_SECONDS)),
                                  stdout=subprocess.PIPE, text=True) for _ in range(2)]
        slowest = 0
        while any(each.poll() is None for each in flood):
            begun = time.monotonic()
            self.works("crm_mon", "-1")
            self.assertEqual(0, self.run_at("n1", "cibadmin", "--query")[0])
            slowest = max(slowest, time.monotonic() - begun)
        said = [each.communicate()[0].strip() for each in flood]
        status = self.run_at("n1", "sh", "-c", "cat /proc/$(pidof systole-pacemaker-ipc)/status")[1]
        memory = int(re.search(r"VmHWM:\s+(\d+) kB", status)[1]) >> 10
        print(f"\n{said}; slowest answer {slowest:.2f} s; {memory} MiB", file=sys.stderr)
        self.assertTrue(all(int(each.split()[1]) > 100 for each in said), said)
        self.assertLess(slowest, PATIENCE)
        self.assertLess(memory, MEMORY_MIB_MAX)

    def test_changes_take_effect(self):
        first = self.owner()
        self.works("crm_standby", "--node", first, "--update", "on")
        wait_until(lambda: self.owner() == self.other(first), PATIENCE, "the address to move")
        self.works("crm_standby", "--node", first, "--delete")
        self.works("crm_resource", "--resource", "vip", "--move", "--node", first)
        wait_until(lambda: self.owner() == first, PATIENCE, "the address to move back")
        self.works("crm_resource", "--resource", "vip", "--clear")
        self.works("crm_resource", "--resource", "vip", "--meta", "--set-parameter", "target-role",
                   "--parameter-value", "Stopped")
        wait_until(lambda: self.owner() is None, PATIENCE, "the address to be stopped")
        self.works("cibadmin", "--delete", "--xpath", "//nvpair[@name='target-role']")
        wait_until(self.owner, PATIENCE, "the address to be started")

    def test_crmsh_and_pcs_work(self):
        """A sample: tests/system/front_ends_test.py compares 317 of their commands with Pacemaker."""
        self.rig.disk("n1", "var/log/crmsh").mkdir(exist_ok=True)
        first = self.owner()
        second = self.other(first)
        for command, owners in ((f"crm node standby {first}", {second}),
                                (f"pcs node unstandby {first}", {first, second}),
                                ("pcs resource disable vip", {None}),
                                ("crm resource start vip", {first, second}),
                                (f"crm configure location home vip inf: {first}", {first}),
                                (f"pcs resource ban vip {first}", {second}),
                                ("pcs resource delete vip", {None})):
            self.works(*command.split())
            wait_until(lambda owners=owners: self.owner() in owners, PATIENCE, f"the effect of '{command}'", 0.1,
                       lambda: self.works("crm", "configure", "show"))
        for command in ("crm status", "pcs status nodes"):
            self.assertRegex(self.works(*command.split()), r"Online:[ \[]+n1 n2")

    def test_attributes_are_set_and_read(self):
        self.works("crm_attribute", "--node", "n2", "--name", "site", "--update", "east")
        self.assertIn("value=east", self.works("crm_attribute", "--node", "n2", "--name", "site", "--query", node="n2"))
        self.works("attrd_updater", "--name", "load", "--update", "7", "--node", "n2")
        wait_until(lambda: 'value="7"' in self.works("attrd_updater", "--name", "load", "--query", "--all"), PATIENCE,
                   "the attribute to be set")
        self.works("crm_attribute", "--name", "cluster-delay", "--update", "61s")
        self.assertIn("61s", self.works("crm_attribute", "--name", "cluster-delay", "--query"))

    def test_a_live_view_shows_changes(self):
        self.works("crm_mon", "--daemonize", "--output-as=html", "--output-to=/tmp/live.html", "--interval=1",
                   "--pid-file=/tmp/live.pid")
        self.addCleanup(self.run_at, "n1", "sh", "-c", "kill $(cat /tmp/live.pid)")
        page = lambda: self.run_at("n1", "cat", "/tmp/live.html")[1]  # noqa: E731
        first = self.owner()
        wait_until(lambda: f"Started</span> on {first}" in page() or f"Started {first}" in page(), PATIENCE,
                   "the page to show the resource", 0.5, page)
        self.works("crm_resource", "--resource", "vip", "--ban", "--node", first)
        wait_until(lambda: f"Started {self.other(first)}" in page(), PATIENCE, "the page to show the change", 0.5, page)


if __name__ == "__main__":
    unittest.main(verbosity=2)
