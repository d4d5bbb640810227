#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Tests the links of a running cluster: changing the key without refused packets, IPv6, multicast and broadcast, other
addresses, and the output of `systole link status` while a cable is unplugged and plugged in again.

usage: links.py BUILD_FOLDER [unittest's arguments]"""
import json
import shutil
import time
import unittest

from harness.cases import PATIENCE, PATIENT_TOTEM, ClusterTest
from harness.machines import CONF, KEY
from harness.programs import build_folder
from harness.waiting import wait_until


class Links(ClusterTest):
    build, prefix = build_folder(), "li"

    def dropped(self, node):
        return json.loads(self.run_at(node, "systole", "status", "--json")[1])["dropped_packets"]

    def links_of(self, node):
        return json.loads(self.run_at(node, "systole", "link", "status", "--json")[1])["peers"][0]["links"]

    def reload_everywhere(self):
        self.rig.disk("n2", KEY).unlink()
        shutil.copy2(self.rig.disk("n1", KEY), self.rig.disk("n2", KEY))
        for node in ("n1", "n2"):
            code, said = self.run_at(node, "systole", "reload")
            self.assertEqual(code, 0, said)
            time.sleep(0.5)  # traffic must also work while only one node has reloaded

    def assert_undisturbed(self):
        for node in ("n1", "n2"):
            dropped = self.dropped(node)
            for kind in ("foreign_key", "tampered", "unreadable", "unknown_node"):
                self.assertEqual(dropped[kind], 0, f"{node}: {dropped}")
            self.assertNotRegex(self.file(node, "var/log/crmd.log"), r"node n\d is lost")

    def test_a_key_rotation_loses_no_packet_and_no_node(self):
        # A long deadtime: a busy machine must not cause a lost node here.
        self.set_up_cluster({"n1": ["10.77.0.1"], "n2": ["10.77.0.2"]}, totem="  deadtime: 5000\n")
        first = self.rig.disk("n1", KEY).read_text()
        for step in ("--add", "--use-new", "--drop-old"):
            code, said = self.run_at("n1", "systole", "keygen", step, "/" + KEY)
            self.assertEqual(code, 0, said)
            self.reload_everywhere()
            self.assert_undisturbed()
        time.sleep(2)
        self.assert_undisturbed()
        self.assertNotEqual(self.rig.disk("n1", KEY).read_text(), first)
        self.assertIn("sealing with another one", self.file("n2", "var/log/crmd.log"))
        # The old key must be useless now: packets of a node that has only the old key are refused.
        self.rig.disk("n2", KEY).unlink()
        self.rig.disk("n2", KEY).write_text(first)
        self.rig.disk("n2", KEY).chmod(0o400)
        self.assertEqual(self.run_at("n2", "systole", "reload")[0], 0)
        # One pair of keys in 256 has the same mark, and then the packets count as tampered.
        wait_until(lambda: self.dropped("n1")["foreign_key"] + self.dropped("n1")["tampered"] > 0, PATIENCE,
                   "n1 to refuse the old key")

    def test_two_nodes_communicate_over_ipv6_and_link_local_addresses(self):
        local = {}
        for number, node in enumerate(("n1", "n2"), 1):
            self.rig.at(node, "ip", "-6", "addr", "add", f"fd77::{number}/64", "dev", "eth0", "nodad", check=False)
            self.rig.at(node, "ip", "-6", "addr", "add", f"fe80::77:{number}/64", "dev", "eth0", "nodad", check=False)
            local[node] = f"fe80::77:{number}%eth0"
        self.set_up_cluster({node: [f"fd77::{number}", local[node]] for number, node in enumerate(local, 1)})
        wait_until(lambda: [link["state"] for link in self.links_of("n1")] == ["up", "up"], PATIENCE,
                   "both links to be up",
                   state=lambda: str(self.links_of("n1")) + self.file("n1", "var/log/crmd.log"))
        self.assertEqual(self.links_of("n1")[1]["address"], local["n2"])
        self.assert_undisturbed()

    def test_packets_travel_by_multicast_and_broadcast(self):
        interface = "  interface {\n linknumber: %d\n %s\n }\n"
        for number in (1, 2):
            self.rig.at(f"n{number}", "ip", "-6", "addr", "add", f"fd77::{number}/64", "dev", "eth0", "nodad",
                        check=False)
        self.set_up_cluster({f"n{n}": [f"10.77.0.{n}", f"10.77.1.{n}", f"fd77::{n}"] for n in (1, 2)},
                            totem=PATIENT_TOTEM + "  transport: multicast\n" +
                            interface % (0, "mcastaddr: 239.192.7.1") + interface % (1, "broadcast: yes") +
                            interface % (2, "mcastaddr: ff15::7"))
        wait_until(lambda: [link["state"] for link in self.links_of("n1")] == ["up"] * 3, PATIENCE,
                   "all links to be up",
                   state=lambda: str(self.links_of("n1")) + self.file("n1", "var/log/crmd.log"))
        listens = self.run_at("n1", "ss", "-uln")[1]
        self.assertIn("239.192.7.1:5407", listens)
        self.assertIn("10.77.1.255:5407", listens)
        self.assert_undisturbed()

    def follow_an_interface(self, addresses, totem):
        """Each link but the first is on the interface ring, which does not exist when the nodes start."""
        self.set_up_cluster({f"n{n}": [f"10.77.0.{n}", *(each.format(n) for each in addresses)] for n in (1, 2)},
                            totem=PATIENT_TOTEM + totem)

        def await_links(state):
            wait_until(lambda: all((link["state"] == "up") == (state == "up") for link in self.links_of("n1")[1:]),
                       PATIENCE, f"the links to be {state}",
                       state=lambda: str(self.links_of("n1")) + self.file("n2", "var/log/crmd.log"))

        def create(number):
            self.rig.at(f"n{number}", "sh", "-ec", f"""ip link add ring link eth1 type macvlan mode bridge
                ip link set ring up; ip addr add 10.78.0.{number}/24 brd + dev ring
                for each in fe80::78:{number} fd78::{number}; do ip addr add $each/64 dev ring nodad; done""")

        for number in (1, 2):
            create(number)
            self.addCleanup(self.rig.at, f"n{number}", "ip", "link", "delete", "ring", check=False)
        await_links("up")
        self.rig.at("n2", "ip", "link", "delete", "ring")
        await_links("down")
        create(2)
        await_links("up")
        self.assert_undisturbed()

    def test_links_follow_an_interface_that_is_created_again(self):
        self.follow_an_interface(["10.78.0.{}", "fe80::78:{}%ring", "fd78::{}"],
                                 "  interface {\n linknumber: 1\n interface: ring\n }\n")

    def test_groups_follow_an_interface_that_is_created_again(self):
        interface = "  interface {\n linknumber: %d\n mcastaddr: %s\n }\n"
        self.follow_an_interface(["10.78.0.{}", "fd78::{}"], "  transport: multicast\n" + "".join(
            interface % each for each in enumerate(("239.192.7.1", "239.192.7.2", "ff12::7"))))

    def test_new_ping_targets_and_peer_addresses_apply_on_reload(self):
        self.set_up_cluster({"n1": ["10.77.0.1"], "n2": ["10.77.0.2"]},
                            quorum="mode: ping\nping_target: 10.77.0.254")
        for node in ("n1", "n2"):
            conf = self.rig.disk(node, CONF)
            conf.write_text(conf.read_text().replace("ping_target: 10.77.0.254", "ping_target: 10.77.0.250"))
            code, said = self.run_at(node, "systole", "reload")
            self.assertEqual(code, 0, said)
            self.assertIn("ping_target is 10.77.0.250", said)
        conf = self.rig.disk("n1", CONF)
        conf.write_text(conf.read_text().replace("10.77.0.2\n", "10.77.0.3\n"))
        code, said = self.run_at("n1", "systole", "reload")
        self.assertEqual(code, 0, said)
        self.assertIn("node 'n2' (nodeid 2) has the address 10.77.0.3", said)
        wait_until(lambda: not self.sees_all("n2", ("n1", "n2")), PATIENCE, "n2 to lose n1")
        self.assertEqual(self.links_of("n1")[0]["address"], "10.77.0.3")
        conf.write_text(conf.read_text().replace("10.77.0.3\n", "10.77.0.2\n"))
        self.assertEqual(self.run_at("n1", "systole", "reload")[0], 0)
        for node in ("n1", "n2"):
            self.wait_to_see(node, ("n1", "n2"))

    def test_a_link_is_measured_and_reported_when_it_flaps(self):
        self.set_up_cluster({"n1": ["10.77.0.1", "10.77.1.1"], "n2": ["10.77.0.2", "10.77.1.2"]},
                            totem=PATIENT_TOTEM + "  keepalive: 100\n")
        wait_until(lambda: self.links_of("n1")[0]["expected"] >= 50, PATIENCE, "packets to be counted")
        for link in self.links_of("n1"):
            self.assertLessEqual(link["lost"], 2)  # the first packets of the session
            self.assertLess(link["round_trip"]["avg_us"], 50_000)
        code, said = self.run_at("n1", "systole", "link", "status")
        self.assertEqual(code, 0, said)
        self.assertIn("All links of n1 ", said)
        flaps = 0

        def is_on_probation():
            said = self.run_at("n1", "systole", "status")[1]
            return (f"link 1 to n2 (10.77.1.2): unstable, recovered {flaps} times" in said
                    and not self.links_of("n1")[1]["carries_messages"])

        # Probation takes seconds, longer after each flap. A busy machine may be too slow to see the first ones.
        while flaps < 4 or not is_on_probation():
            self.assertLess(flaps, 10, "the link is never on probation")
            self.rig.cut("n2", 1)
            wait_until(lambda: self.links_of("n1")[1]["state"] == "dead", PATIENCE, "the cut to be noticed")
            self.assertEqual(self.run_at("n1", "systole", "link", "status")[0], 1)
            self.assertGreater(self.links_of("n1")[1]["loss_percent"], 3)
            self.rig.heal("n2", 1)
            wait_until(lambda: self.links_of("n1")[1]["state"] == "up", PATIENCE, "the link to be back")
            flaps += 1
            self.assertEqual(self.links_of("n1")[1]["flaps"], flaps)
        wait_until(lambda: self.links_of("n1")[1]["carries_messages"], PATIENCE, "the link to be used again")
        self.assertEqual([link["flaps"] for link in self.links_of("n1")], [0, flaps])
        self.assertIn("it will be used for messages after", self.file("n1", "var/log/crmd.log"))
        self.assert_undisturbed()


if __name__ == "__main__":
    unittest.main(verbosity=2)
