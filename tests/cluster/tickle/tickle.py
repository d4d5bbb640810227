#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Clients wait for an answer when their server loses power. The next owner of the address resets their connections
immediately, because it has the list of them. Without that list they would keep waiting.

usage: tickle.py BUILD_FOLDER [unittest's arguments]"""
import pathlib
import select
import subprocess
import sys
import time
import unittest

from harness.cases import NO_FENCING, PATIENCE, ClusterTest
from harness.machines import TOOLS
from harness.programs import build_folder
from harness.waiting import wait_until

PEER = pathlib.Path(__file__).with_name("peer.py").read_text()  # as text, because nodes do not see the file
VIPS = {"10.77.0.100": 24, "fd77::100": 64}
PRIMITIVE = """<primitive id="vip{n}" class="ocf" provider="systole" type="IPaddr">
  <instance_attributes id="vip{n}-params">
    <nvpair id="vip{n}-ip" name="ip" value="{ip}"/>
    <nvpair id="vip{n}-mask" name="cidr_netmask" value="{prefix}"/>
    <nvpair id="vip{n}-nic" name="nic" value="eth0"/>
  </instance_attributes>
</primitive>"""
SOON = 4  # s after the address has moved; without a reset, a client would wait for hours


def attribute(ip):
    return f"clients-of-{ip}"


class Tickle(ClusterTest):
    build, prefix, tools = build_folder(), "ti", TOOLS

    def setUp(self):
        super().setUp()
        for number, node in enumerate(("n1", "n2"), 1):
            self.rig.at(node, "ip", "-6", "addr", "add", f"fd77::{number}/64", "dev", "eth0", "nodad", check=False)
            self.serve(node)
        self.rig.at("cl", "ip", "-6", "addr", "add", "fd77::250/64", "dev", "eth0", "nodad", check=False)
        self.set_up_cluster({"n1": ["10.77.0.1"], "n2": ["10.77.0.2"]}, quorum="mode: none")
        self.create("crm_config", NO_FENCING)
        wait_until(lambda: not self.owner(), PATIENCE, "the previous test's address to be gone")
        one_by_one = (PRIMITIVE.format(n=n, ip=ip, prefix=prefix) for n, (ip, prefix) in enumerate(VIPS.items()))
        self.create("resources", f'<group id="vips">{"".join(one_by_one)}</group>')
        self.home = wait_until(self.owner, PATIENCE, "a node to have the addresses")
        self.other = "n2" if self.home == "n1" else "n1"

    def peer(self, node, *words, **more):
        return subprocess.Popen(self.rig.enter(node, sys.executable, "-c", PEER, *words), text=True, **more)

    def serve(self, node):
        """Starts a server. It keeps running after the test, until the node ends, and also serves the next test."""
        server = self.peer(node, "serve", stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL)
        self.addCleanup(server.wait)
        self.addCleanup(server.kill)

    def client(self, how, ip):
        """Starts a client and returns it with its port."""
        client = self.peer("cl", how, ip, stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        self.processes.append(client)
        return client, int(client.stdout.readline())

    def has(self, node):
        seen = self.run_at(node, "ip", "-o", "addr", "show")[1]
        return all(f" {ip}/" in seen for ip in VIPS)

    def owner(self):
        return next((node for node in ("n1", "n2") if self.has(node)), None)

    def list_at(self, node, ip):
        return self.run_at(node, "attrd_updater", "-n", attribute(ip), "-Q")[1]

    def sitting(self):
        clients = {ip: self.client("sit", ip) for ip in VIPS}
        for ip, (_, port) in clients.items():
            wait_until(lambda ip=ip, port=port: f":{port}" in self.list_at(self.other, ip),
                       PATIENCE, f"the client of {ip} in the list", state=lambda: self.log_tail(self.home))
        return [process for process, _ in clients.values()]

    def kill_helper(self, ip):
        pid_file = f"/run/resource-agents/systole-IPaddr-{ip}.pid"
        self.machines.kill(self.home, self.run_at(self.home, "cut", "-d", " ", "-f1", pid_file)[1].strip())

    def power_goes(self):
        self.addCleanup(self.rig.poweron, self.home)
        self.rig.poweroff(self.home)
        wait_until(lambda: self.has(self.other), PATIENCE, "the other node to have the addresses",
                   state=lambda: self.log_tail(self.other))
        return time.monotonic()

    def test_waiting_clients_are_reset_promptly_after_a_power_failure(self):
        clients = self.sitting()
        since = self.power_goes()
        for client in clients:
            ready, _, _ = select.select([client.stdout], [], [], max(0.0, since + SOON - time.monotonic()))
            self.assertTrue(ready, f"still waiting {SOON} s after the address moved")
            self.assertEqual(client.stdout.readline().strip(), "reset")

    def test_without_the_list_they_would_wait(self):
        clients = self.sitting()
        for ip in VIPS:
            self.kill_helper(ip)  # it would write the list again
            self.assertEqual(self.run_at(self.other, "attrd_updater", "-n", attribute(ip), "-D", "-p")[0], 0)
        wait_until(lambda: not any(":7000=" in self.list_at(self.other, ip) for ip in VIPS), PATIENCE,
                   "the lists to be removed")
        self.power_goes()
        ready, _, _ = select.select([client.stdout for client in clients], [], [], SOON)
        self.assertEqual(ready, [])

    def test_a_client_with_a_living_connection_loses_nothing(self):
        for ip, prefix in VIPS.items():
            client, port = self.client("talk", ip)
            known = f"7000=[fd77::250]:{port}" if ":" in ip else f"7000=10.77.0.250:{port}"
            self.kill_helper(ip)  # first, because a helper that has just started would take the list
            self.run_at(self.home, "attrd_updater", "-n", attribute(ip), "-U", known, "-p")
            # The monitor starts a helper, which finds the list.
            code, said = self.run_at(
                self.home, "env", "SYSTOLE_RUNDIR=/run/systole", "OCF_ROOT=/usr/lib/ocf", f"OCF_RESKEY_ip={ip}",
                "OCF_RESKEY_nic=eth0", f"OCF_RESKEY_cidr_netmask={prefix}", "OCF_RESKEY_CRM_meta_interval=1000",
                "HA_LOGFILE=/var/log/helper.log", "/usr/lib/ocf/resource.d/systole/IPaddr", "monitor")
            self.assertEqual(code, 0, said)
            told = f"notifying 1 client that {ip} has moved"
            wait_until(lambda told=told: told in (self.file(self.home, "var/log/helper.log") or ""), PATIENCE, told)
            for word in ("one", "two"):
                client.stdin.write(word + "\n")
                client.stdin.flush()
                self.assertEqual(client.stdout.readline().strip(), word)


if __name__ == "__main__":
    unittest.main(verbosity=2)
