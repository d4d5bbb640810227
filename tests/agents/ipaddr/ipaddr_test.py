#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""ocf:systole:IPaddr with the real kernel: three hosts on a switch, all of them network namespaces.

Each test of an effect on clients has a control: the same step without the agent must not have the effect. This proves
that the test can fail.

usage: ipaddr_test.py AGENT [unittest arguments]
Exit code 77: skipped, because network namespaces cannot be created."""
import os
import shutil
import signal
import subprocess
import time
import unittest

from harness.ipaddr.case import PATIENCE, VIP, Case, main
from harness.programs import WITH_DTD
from harness.waiting import wait_until

SOON = {"timeout": 3000}  # for a start that waits in vain for the network


class IPaddr(Case):
    # --- the life of an address ---

    def test_start_and_stop_are_idempotent(self):
        self.assertEqual(self.agent("a", "monitor"), 7)
        self.assertEqual(self.monitor("a"), 7)
        for _ in range(2):
            self.assertEqual(self.agent("a", "start"), 0, self.last.stderr)
            self.assertEqual(self.monitor("a"), 0)
            self.assertEqual(self.agent("a", "status"), 0)
        entry = self.net.addresses("a")[VIP]
        self.assertEqual((entry["prefixlen"], entry["broadcast"], entry["label"]), (24, "10.77.0.255", "eth0"))
        for _ in range(2):
            self.assertEqual(self.agent("a", "stop"), 0, self.last.stderr)
            self.assertEqual(self.monitor("a"), 7)
        self.assertIn(VIP, self.last.stderr)
        self.assertNotIn(VIP, self.net.addresses("a"))
        self.assertIn("10.77.0.1", self.net.addresses("a"))

    def test_parameters_shape_the_entry(self):
        params = {"nic": "eth0", "cidr_netmask": "255.255.255.128", "iflabel": "db", "broadcast": "-",
                  "noprefixroute": "yes"}
        self.assertEqual(self.agent("a", "start", **params), 0, self.last.stderr)
        entry = self.net.addresses("a")[VIP]
        self.assertEqual((entry["prefixlen"], entry["broadcast"], entry["label"]), (25, "10.77.0.0", "eth0:db"))
        self.assertTrue(entry["noprefixroute"])
        self.assertEqual(self.monitor("a", **params), 0)
        self.assertEqual(self.monitor("a", **{**params, "iflabel": "web"}), 1)
        self.assertEqual(self.agent("a", "start", **{**params, "iflabel": "web"}), 0)
        self.assertEqual(self.net.addresses("a")[VIP]["label"], "eth0:web")
        self.assertEqual(self.agent("a", "stop", **{**params, "iflabel": "web"}), 0)

    def test_a_missing_interface_has_the_code_of_each_situation(self):
        wrong = {"nic": "eth9"}
        self.assertEqual(self.agent("a", "validate-all", **wrong), 6)
        self.assertEqual(self.agent("a", "monitor", **wrong), 7)
        self.assertEqual(self.monitor("a", **wrong), 1)
        self.assertEqual(self.agent("a", "start", SOON, **wrong), 1)
        self.assertRegex(self.last.stderr, "ocf-exit-reason:.*'eth9'")
        self.assertEqual(self.agent("a", "stop", **wrong), 0)

    def test_an_address_that_no_route_covers_is_refused_with_advice(self):
        lost = {"ip": "192.0.2.7"}
        self.assertEqual(self.agent("a", "validate-all", **lost), 1)
        self.assertEqual(self.agent("a", "start", SOON, **lost), 1)
        self.assertRegex(self.last.stderr, "'nic'.*'cidr_netmask'")
        lost.update(nic="eth0", cidr_netmask="24")
        self.assertEqual(self.agent("a", "start", **lost), 0)
        self.assertEqual(self.agent("a", "stop", **lost), 0)

    def test_faulty_values_and_unknown_actions_are_told_apart(self):
        self.assertEqual(self.agent("a", "start", ip=""), 6)
        self.assertIn("'ip'", self.last.stderr)
        self.assertEqual(self.agent("a", "start", ip="10.77.0.300"), 6)
        self.assertEqual(self.agent("a", "start", arp_count="0"), 6)
        self.assertEqual(self.agent("a", "promote"), 3)
        self.assertEqual(self.net.run("a", [self.AGENT]).returncode, 2)
        self.assertEqual(self.agent("a", "usage"), 0)

    def test_unprivileged_users_can_query_but_not_start(self):
        self.assertEqual(self.agent("a", "meta-data", nobody=True), 0)
        self.assertIn('<resource-agent name="IPaddr"', self.last.stdout)
        self.assertEqual(self.agent("a", "validate-all", nobody=True), 0, self.last.stderr)
        self.assertEqual(self.agent("a", "monitor", nobody=True), 7)
        self.assertEqual(self.agent("a", "start", nobody=True), 4)
        self.assertNotIn(VIP, self.net.addresses("a"))

    def test_a_dead_link_means_not_running_and_prevents_start(self):
        self.assertEqual(self.agent("a", "start"), 0)
        self.net.cable("a", "down")
        self.assertEqual(self.monitor("a"), 7)
        self.assertRegex(self.last.stderr, "'eth0'.* down")
        self.assertEqual(self.monitor("a", check_link_status="false"), 0)
        self.assertEqual(self.agent("a", "stop"), 0)
        self.assertEqual(self.agent("a", "start", SOON), 1)
        self.assertNotIn(VIP, self.net.addresses("a"))

    def test_start_waits_for_an_interface_that_is_created_again(self):
        space, address = self.net.name("a"), {"ip": "10.99.0.100"}
        for params in (address, {**address, "nic": "eth1", "cidr_netmask": "24"}):
            with self.subTest(params=params):
                start = subprocess.Popen(["ip", "netns", "exec", space, self.AGENT, "start"], stderr=subprocess.DEVNULL,
                                         env=self.environment("a", {"timeout": 120000}, params))
                with self.assertRaises(subprocess.TimeoutExpired):
                    start.wait(1)
                subprocess.run(["ip", "-n", space, "-batch", "-"], check=True, text=True,
                               input="link add eth1 type veth peer name peer1\nlink set peer1 up\nlink set eth1 up\n"
                                     "addr add 10.99.0.1/24 dev eth1\n")
                self.assertEqual([start.wait(120), self.monitor("a", **params), self.agent("a", "stop", **params)],
                                 [0, 0, 0])
                self.net.ip(space, "link", "del", "eth1")

    def test_start_brings_up_an_interface_that_is_down(self):
        self.net.ip(self.net.name("a"), "link", "set", "eth0", "down")
        self.assertEqual(self.agent("a", "start", nic="eth0", cidr_netmask="24"), 0, self.last.stderr)
        self.assertEqual(self.monitor("a"), 0)

    def test_stop_fails_while_the_address_is_still_there(self):
        self.net.ip(self.net.name("a"), "addr", "add", VIP, "peer", "10.78.0.1", "dev", "eth0")
        self.assertEqual(self.agent("a", "stop"), 1, self.last.stderr)
        self.assertIn(VIP, self.net.addresses("a"))

    def test_a_missing_proc_is_not_a_missing_namespace(self):
        self.net.ip(self.net.name("a"), "addr", "add", f"{VIP}/24", "dev", "eth0")
        env = self.environment("a", {}, {"network_namespace": self.net.name("a")})
        for action in ("monitor", "stop"):
            hidden = ["unshare", "-m", "sh", "-c", f'mount -t tmpfs none /proc && exec "{self.AGENT}" {action}']
            done = self.net.run("client", hidden, env=env)
            self.assertEqual(done.returncode, 1, done.stderr)
            self.assertIn("/proc/self/ns/net", done.stderr)

    def test_stopping_a_primary_address_keeps_its_secondary_addresses(self):
        sysctl = "/proc/sys/net/ipv4/conf/eth0/promote_secondaries"
        self.net.run("a", ["sh", "-c", f"echo 0 >{sysctl}"])
        first, second = {"ip": "10.88.0.1"}, {"ip": "10.88.0.2"}
        for params in (first, second):
            self.assertEqual(self.agent("a", "start", nic="eth0", cidr_netmask="24", **params), 0)
        self.assertTrue(self.net.addresses("a")["10.88.0.2"].get("secondary"))
        self.assertEqual(self.agent("a", "stop", **first), 0)
        self.assertNotIn("was removed together", self.last.stderr)  # it was never removed, not even for a moment
        self.assertEqual(self.net.run("a", ["cat", sysctl]).stdout, "0\n")
        self.assertNotIn("10.88.0.1", self.net.addresses("a"))
        self.assertIn("10.88.0.2", self.net.addresses("a"))
        self.assertEqual(self.monitor("a", **second), 0)
        self.assertEqual(self.agent("a", "stop", **second), 0)

    @unittest.skipUnless(shutil.which("ocf-tester"), "ocf-tester (Debian package resource-agents) is not installed")
    def test_ocf_tester_finds_no_fault(self):
        tested = self.net.run("a", ["ocf-tester", "-n", "vip", "-o", f"ip={VIP}", self.AGENT],
                              env={"PATH": os.environ["PATH"], "HA_RSCTMP": f"{self.folder}/a", **WITH_DTD})
        self.assertEqual(tested.returncode, 0, tested.stdout)
        self.assertIn("passed all tests", tested.stdout)

    # --- what the neighbours see ---

    def test_the_neighbours_are_told_in_both_forms_on_schedule(self):
        sniffer = self.part("client", "sniff", VIP)
        begin = time.monotonic()
        self.assertEqual(self.agent("a", "start", arp_count=5), 0)
        heard = self.packets(sniffer, lambda seen: len(seen) == 10)
        mac = self.net.mac("a").replace(":", "")
        for packet in heard:
            self.assertEqual((packet["gratuitous"], packet["sender_mac"], packet["to"]), (True, mac, "f" * 12))
        self.assertEqual([p["form"] for p in heard], ["request", "reply"] * 5)
        self.assertEqual({p["target_mac"] for p in heard if p["form"] == "reply"}, {mac})
        self.assert_not_early(heard[::2], begin, (0, 0.05, 0.15, 0.5, 1.0))

    def test_start_does_not_wait_for_the_last_announcement(self):
        sniffer = self.part("client", "sniff", VIP)
        self.assertEqual(self.agent("a", "start", arp_count=2, arp_interval=60_000), 0, self.last.stderr)
        self.assertEqual([p["form"] for p in self.packets(sniffer, lambda seen: len(seen) == 2)], ["request", "reply"])

    def test_the_foreground_makes_all_announcements_before_it_returns(self):
        sniffer = self.part("client", "sniff", VIP)
        begin = time.monotonic()
        self.assertEqual(self.agent("a", "start", arp_count=3, arp_interval=100, arp_bg="no"), 0)
        heard = [p for p in self.packets(sniffer) if p["form"] == "request"]
        self.assert_not_early(heard, begin, (0, 0.1, 0.2))

    def test_a_second_start_and_a_refreshing_monitor_announce_again(self):
        self.assertEqual(self.agent("a", "start", arp_count=1), 0)
        sniffer = self.part("client", "sniff", VIP)
        self.assertEqual(self.agent("a", "start", arp_count=1), 0)
        self.assertEqual(self.monitor("a", arp_count_refresh=2), 0)
        self.assertEqual(self.monitor("a"), 0)
        heard = self.packets(sniffer, lambda seen: len(seen) == 6)
        self.assertEqual([p["form"] for p in heard], ["request", "reply"] * 3)

    def test_start_leaves_one_helper_and_stop_ends_it(self):
        for _ in range(2):
            self.assertEqual(self.agent("a", "start"), 0)
            pid = self.helper("a")
            self.assertIsNotNone(pid)
            with open(f"/proc/{pid}/task/{pid}/children") as children:
                self.assertEqual(children.read(), "")
        self.assertEqual(self.agent("a", "stop"), 0)
        wait_until(lambda: not self.runs(pid), PATIENCE, "the helper to end")
        self.assertEqual(os.listdir(f"{self.folder}/a"), [])

    def test_the_helper_keeps_two_capabilities(self):
        def status():
            with open(f"/proc/{self.helper('a')}/status") as file:
                return file.read()
        self.assertEqual(self.agent("a", "start"), 0)
        wait_until(lambda: all(f"Cap{kind}:\t{0x3000:016x}" in status() for kind in ("Prm", "Bnd")), PATIENCE,
                   "only CAP_NET_ADMIN and CAP_NET_RAW")

    def test_monitor_restarts_a_missing_helper_but_probe_does_not(self):
        self.assertEqual(self.agent("a", "start"), 0)
        os.kill(self.helper("a"), signal.SIGKILL)
        wait_until(lambda: self.helper("a") is None, PATIENCE, "the helper to end")
        self.assertEqual(self.agent("a", "monitor"), 0)
        self.assertIsNone(self.helper("a"))
        self.assertEqual(self.monitor("a"), 0)
        self.assertIsNotNone(self.helper("a"))

    def test_the_helper_never_announces_a_removed_address(self):
        self.assertEqual(self.agent("a", "start"), 0)
        self.net.ip(self.net.name("a"), "addr", "del", f"{VIP}/24", "dev", "eth0")
        sniffer = self.part("client", "sniff", VIP)
        time.sleep(1.3)  # the announcements are due in the first second
        self.assertEqual(self.packets(sniffer), [])
        self.assertNotIn(VIP, self.net.addresses("a"))  # the helper does not restore it, either

    def serve_everywhere(self):
        for host in ("a", "b"):
            self.part(host, "serve", host, "::")

    def take_over(self, begin_on_b, seconds):
        """Starts VIP on a, pulls a's cable once the client knows the address, and calls `begin_on_b`. Returns
        whether b answers the client within that many seconds."""
        self.serve_everywhere()
        self.assertEqual(self.agent("a", "start"), 0)
        self.assertEqual(self.net.begin("client", "reach", VIP, "a", PATIENCE).stdout.readline(), "reached\n")
        # Keeps the client's neighbour entry valid, so that the client does not ask again by itself during the test.
        known = ("lladdr", self.net.mac("a"), "nud", "reachable", "dev", "eth0")
        self.net.run("client", ["sh", "-c", "echo 3600000 >/proc/sys/net/ipv4/neigh/eth0/base_reachable_time_ms"])
        self.net.ip(self.net.name("client"), "neigh", "replace", VIP, *known)
        self.net.cable("a", "down")
        begin_on_b()
        return self.net.begin("client", "reach", VIP, "b", seconds).stdout.readline() == "reached\n"

    def test_clients_with_stale_neighbour_entries_reach_the_new_owner(self):
        self.assertTrue(self.take_over(lambda: self.assertEqual(self.agent("b", "start"), 0), PATIENCE))

    def test_control_without_announcement_that_client_waits(self):
        reached = self.take_over(lambda: self.net.ip(self.net.name("b"), "addr", "add", f"{VIP}/24", "dev", "eth0"), 2)
        self.assertFalse(reached)

    # --- connections ---

    def hold_while(self, server, leave, seconds):
        """Calls `leave` while a client is connected to VIP. Returns what the client saw within that many seconds."""
        service = self.part("a", "serve", "a", server)
        self.assertEqual(self.agent("a", "start"), 0)
        client = self.part("client", "hold", VIP, seconds)
        own = self.part("client", "hold", "10.77.0.1", 0.8) if server == "::" else None
        leave()
        how = client.stdout.readline().strip()
        if own:
            self.assertEqual(own.stdout.readline().strip(), "hung")  # the host's own address is not affected
        service.kill()
        service.wait()
        return how

    def test_connections_to_the_address_are_reset_when_it_stops(self):
        for server in ("0.0.0.0", "::"):
            with self.subTest(server=server):
                how = self.hold_while(server, lambda: self.assertEqual(self.agent("a", "stop"), 0), PATIENCE)
                self.assertEqual(how, "reset")

    def test_clients_that_reconnect_at_once_are_not_accepted_again(self):
        self.part("a", "serve", "a", "::")
        for ip in (VIP, "2001:db8:77::100"):
            with self.subTest(ip=ip):
                self.assertEqual(self.agent("a", "start", ip=ip), 0)
                self.part("client", "pool", ip, 50)
                # Each request to the kernel takes 10 ms, so that the clients are faster than the agent.
                slowly = ["strace", "-o", "/dev/null", "-e", "inject=sendmsg:delay_exit=10000", self.AGENT, "stop"]
                self.assertEqual(self.net.run("a", slowly, env=self.environment("a", {}, {"ip": ip})).returncode, 0)
                left = ["ss", "-Htn", "state", "established", "dst", f"[{ip}]"]
                wait_until(lambda: not self.net.run("client", left, check=True).stdout, PATIENCE, "the last reset")
                self.assertEqual(self.net.run("a", ["nft", "list", "ruleset"], check=True).stdout, "")

    def test_control_without_a_reset_the_client_hangs(self):
        leave = lambda: self.net.ip(self.net.name("a"), "addr", "del", f"{VIP}/24", "dev", "eth0")
        self.assertEqual(self.hold_while("0.0.0.0", leave, 1.5), "hung")


if __name__ == "__main__":
    main(__doc__)
