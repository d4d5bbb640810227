#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Tests the witness's own unit, which has very few privileges, and the init script of a node. A node and its witness
have the packages installed, as in docs/tutorials/quick-start.md.

usage: witness_test.py BUILD_FOLDER; exits with 77 if there is no mirror."""
import json
import pathlib
import re
import subprocess
import tempfile
import unittest

from harness.programs import build_folder
from harness.scenarios import NEW, SPENT, Scenarios, given
from harness.system import boot
from harness.system.packages import INSTALL, bare_debian, chosen_release, make_packages, newer
from harness.waiting import wait_until

BUILD = build_folder("build/release")
WITHOUT_SYSTEMD = "SYSTEMCTL_SKIP_REDIRECT=1"  # otherwise Debian's init functions call systemctl instead


class Witness(Scenarios):
    @classmethod
    def setUpClass(cls):
        dist, tree = make_packages("deb", BUILD), bare_debian(chosen_release())
        cls.packages = sorted(dist.glob("*.deb"))
        folder = tempfile.TemporaryDirectory(prefix="systole-witness-", dir="/var/tmp")
        cls.folder = pathlib.Path(cls.enterClassContext(folder))
        shares = {dist.resolve(): "/dist", cls.folder: "/newer"}
        cls.node, cls.witness = (cls.enterClassContext(boot.System(shares, tree=tree, name=name))
                                 for name in ("n1", "w1"))
        subprocess.run(["ip", "link", "add", "eth0", "netns", str(cls.node.pid), "type", "veth", "peer", "name", "eth0",
                        "netns", str(cls.witness.pid)], check=True)
        for machine, address in ((cls.node, "192.0.2.1/24"), (cls.witness, "192.0.2.3/24")):
            machine.run("ip", "address", "add", address, "dev", "eth0")
            machine.run("ip", "link", "set", "eth0", "up")
            machine.run("sh", "-c", f"{INSTALL} --no-install-recommends /dist/*.deb", timeout=600)
        # In a build with sanitizers, the search for leaks needs system calls that the unit forbids.
        cls.witness.write("/etc/systemd/system/systole-witness.service.d/leaks.conf",
                          "[Service]\nEnvironment=ASAN_OPTIONS=detect_leaks=0\n")
        cls.witness.run("systemctl", "daemon-reload")

    def process(self):
        return self.witness.run("pgrep", "-o", "-x", "crmd", check=False).stdout.strip()

    def expect_both(self):
        """Waits until the node's status is good. Without its witness the node has no majority."""
        wait_until(lambda: self.node.run("systole", "status", check=False).returncode == 0, 20, "a good status",
                   state=lambda: self.node.run("systole", "status", check=False).stdout
                   + self.witness.journal("-u", "systole*")[-3000:])

    @given(NEW, leaves="joined")
    def test_it_joins_and_starts_with_the_printed_commands(self):
        self.node.run("systole", "init", "--name", "shop", "--address", "192.0.2.1")
        inviting = subprocess.Popen(self.node.command("systole", "invite", "--witness"), stdout=subprocess.PIPE,
                                    text=True)
        line = next(text for text in inviting.stdout if "systole join " in text)
        joined = self.witness.run("sh", "-c", line).stdout
        self.assertEqual(inviting.wait(30), 0)
        inviting.stdout.close()
        start = re.search(r"start systole here: *(.+)", joined)[1]
        self.assertIn("systole-witness", start)
        self.node.run("systemctl", "start", "systole")
        self.witness.run("sh", "-c", start)
        self.expect_both()

    @given("joined")
    def test_it_has_no_more_rights_than_it_needs(self):
        status = self.witness.run("cat", f"/proc/{self.process()}/status").stdout
        self.assertRegex(status, r"NoNewPrivs:\s+1")
        self.assertNotRegex(status, r"CapBnd:\s+0*1ffffffffff")
        refused = self.witness.run("nsenter", "--target", self.process(), "--mount", "touch", "/etc/mine", check=False)
        self.assertNotEqual(refused.returncode, 0, "it can write to /etc")

    @given("joined")
    def test_it_can_serve_another_cluster_too(self):
        self.witness.run("sh", "-c", "mkdir /etc/systole/other && cp -p /etc/systole/authkey /etc/systole/other && sed "
                         "'s/cluster_name: shop/cluster_name: other\\n port: 5417/' /etc/systole/cluster.conf "
                         ">/etc/systole/other/cluster.conf")
        self.witness.write("/etc/systemd/system/systole-witness@.service.d/leaks.conf",
                           "[Service]\nEnvironment=ASAN_OPTIONS=detect_leaks=0\n")
        self.witness.run("systemctl", "daemon-reload")
        self.witness.run("systemctl", "start", "systole-witness@other")
        status = self.witness.run("env", "SYSTOLE_RUNDIR=/run/systole/other", "systole", "status", "--json",
                                  check=False).stdout
        self.assertEqual(json.loads(status)["cluster"], "other")
        self.witness.run("systemctl", "stop", "systole-witness@other")
        self.expect_both()

    @given("joined")
    def test_it_comes_back_after_a_crash(self):
        before = self.process()
        self.witness.run("kill", "-KILL", before)
        wait_until(lambda: self.process() not in ("", before), 20, "the witness to be restarted")
        self.expect_both()

    @given("joined")
    def test_it_stays_while_its_packages_are_replaced(self):
        before = self.process()
        for package in self.packages:
            newer(package, self.folder)
        self.witness.run("sh", "-c", "dpkg --install /newer/*.deb", timeout=120)
        self.expect_both()
        self.assertEqual(self.process(), before, "it was restarted")
        running = self.witness.run("readlink", f"/proc/{before}/exe").stdout.strip()
        self.assertEqual(running, "/usr/lib/systole/crmd", "it still runs the old program")

    @given("joined")
    def test_it_starts_with_its_machine(self):
        enabled = self.witness.run("systemctl", "is-enabled", "systole", "systole-witness", check=False).stdout.split()
        self.assertEqual(enabled, ["enabled", "enabled"], "as the packages and the command after join leave them")
        self.witness.run("systemctl", "stop", "systole-witness")
        self.assertEqual(self.process(), "")
        self.witness.run("systemctl", "start", "multi-user.target")
        self.expect_both()
        self.assertNotEqual(self.witness.run("systemctl", "is-active", "systole", check=False).returncode, 0)

    @given("joined")
    def test_the_init_script_is_fit_for_a_cluster(self):
        self.node.run("systemctl", "stop", "systole")
        for action, code in (("status", 3), ("stop", 0), ("start", 0), ("status", 0), ("start", 0), ("stop", 0),
                             ("status", 3)):
            done = self.node.run("env", WITHOUT_SYSTEMD, "/etc/init.d/systole", action, check=False)
            self.assertEqual(done.returncode, code, f"{action}: {done.stdout}{done.stderr}")
        self.node.run("env", WITHOUT_SYSTEMD, "/etc/init.d/systole", "start")
        self.expect_both()
        self.assertNotEqual(self.node.run("systemctl", "is-active", "systole", check=False).returncode, 0)
        self.node.run("env", WITHOUT_SYSTEMD, "/etc/init.d/systole", "stop")
        self.node.run("systemctl", "start", "systole")
        self.expect_both()

    @given("joined", leaves=SPENT)
    def test_it_ends_when_its_packages_are_removed(self):
        self.assertNotEqual(self.process(), "")
        self.witness.run("apt-get", "purge", "-y", "systole")
        self.assertEqual(self.witness.run("pgrep", "crmd|systole-guardian", check=False).stdout, "")


if __name__ == "__main__":
    unittest.main(failfast=True, verbosity=2)
