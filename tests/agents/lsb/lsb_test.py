#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""OCF agents as init scripts and as resources in haresources.

usage: lsb_test.py SYSTOLE_LSB RESOURCE_D [unittest arguments]
Exit code 77: skipped, because namespaces cannot be created."""
import os
import subprocess
import sys
import unittest

from harness import room

SYSTOLE_LSB = RESOURCE_D = ""
IP = "192.0.2.10"


class Rooms(unittest.TestCase):
    def setUp(self):
        room.ip("addr", "flush", "dev", "eth0")
        room.ip("addr", "add", "192.0.2.1/24", "dev", "eth0")

    def addresses(self):
        return room.ip("-4", "addr", "show", "dev", "eth0")


class InitScript(Rooms):
    def install(self, name, *words):
        ended = room.run(SYSTOLE_LSB, "--install", name, *words)
        self.assertEqual(ended.returncode, 0, ended.stderr)
        self.addCleanup(room.run, SYSTOLE_LSB, "--remove", name)
        return f"/etc/init.d/{name}"

    def code(self, *words):
        self.last = room.run(*words)
        return self.last.returncode

    def test_an_agent_lives_the_life_of_an_init_script(self):
        vip = self.install("vip", "ocf:systole:IPaddr", f"ip={IP}", "nic=eth0")
        self.assertEqual(self.code(vip, "status"), 3)
        self.assertEqual(self.last.stdout, "stopped\n")
        for _ in range(2):
            self.assertEqual(self.code(vip, "start"), 0, self.last.stderr)
            self.assertEqual(self.code(vip, "status"), 0)
            self.assertEqual(self.last.stdout, "running\n")
        self.assertIn(f"{IP}/24", self.addresses())
        for action in ("restart", "try-restart", "force-reload"):
            self.assertEqual(self.code(vip, action), 0, self.last.stderr)
            self.assertIn(f"{IP}/24", self.addresses())
        self.assertEqual(self.code(vip, "reload"), 3)
        for _ in range(2):
            self.assertEqual(self.code(vip, "stop"), 0, self.last.stderr)
            self.assertEqual(self.code(vip, "status"), 3)
        self.assertNotIn(IP, self.addresses())
        self.assertEqual((self.code(vip, "try-restart"), self.code(vip, "force-reload")), (0, 7))
        self.assertEqual((self.code(vip, "dance"), self.code(vip)), (3, 2))

    def test_a_link_is_the_service_of_its_name(self):
        self.install("vip", "IPaddr", f"ip={IP}", "nic=eth0")
        os.mkdir("/mnt/rc2.d")
        for link in ("/mnt/vip", "/mnt/rc2.d/S20vip"):
            os.symlink(SYSTOLE_LSB, link)
            self.assertEqual(self.code(link, "status"), 3, self.last.stderr)
        self.assertEqual(self.code("/mnt/rc2.d/S20vip", "start"), 0)
        self.assertEqual(self.code("/mnt/vip", "status"), 0)

    def test_settings_must_be_owned_and_writable_only_by_root(self):
        vip = self.install("vip", "IPaddr", f"ip={IP}", "nic=eth0")
        settings = "/etc/default/vip"
        self.assertEqual(os.stat(settings).st_mode & 0o777, 0o600)
        self.assertEqual(self.code("setpriv", "--reuid=65534", "--regid=65534", "--clear-groups", vip, "start"), 4)
        os.chmod(settings, 0o666)
        self.assertEqual(self.code(vip, "start"), 4)
        self.assertEqual(self.code(vip, "status"), 4)
        self.assertIn("chmod 600", self.last.stderr)
        os.chmod(settings, 0o600)
        os.chown(settings, 65534, 0)
        self.assertEqual(self.code(vip, "start"), 4)

    def test_values_are_read_and_never_run(self):
        vip = self.install("vip", "IPaddr", f"ip={IP}", "nic=eth0")
        with open("/etc/default/vip", "a", encoding="utf-8") as file:
            file.write("iflabel=$(touch /run/was-run)\n")
        self.assertEqual((self.code(vip, "start"), self.code(vip, "status")), (6, 4))
        self.assertIn("/etc/default/vip:7:", self.last.stderr)
        self.assertFalse(os.path.exists("/run/was-run"))

    def test_an_agent_that_hangs_is_killed_at_its_timeout(self):
        with open("/run/Slow", "w", encoding="utf-8") as file:
            file.write("#!/bin/sh\n[ $1 = start ] && exec sleep 100\nexit 0\n")
        os.chmod("/run/Slow", 0o755)
        slow = self.install("slow", "/run/Slow")
        with open("/etc/default/slow", "a", encoding="utf-8") as file:
            file.write("OCF_TIMEOUT=300ms\n")
        self.assertEqual(self.code(slow, "start"), 1)
        self.assertIn("killed", self.last.stderr)

    def test_files_of_others_are_neither_written_over_nor_removed(self):
        with open("/etc/init.d/other", "w", encoding="utf-8") as file:
            file.write("#!/bin/sh\n")
        with open("/etc/default/third", "w", encoding="utf-8") as file:
            file.write("A=b\n")
        self.assertEqual(self.code(SYSTOLE_LSB, "--install", "other", "IPaddr"), 2)
        self.assertEqual(self.code(SYSTOLE_LSB, "--install", "third", "IPaddr"), 2)
        self.assertEqual(self.code(SYSTOLE_LSB, "--remove", "other"), 2)
        self.assertTrue(os.path.exists("/etc/init.d/other"))
        self.assertFalse(os.path.exists("/etc/init.d/third"))
        self.assertEqual(self.code(SYSTOLE_LSB, "--install", "../x", "IPaddr"), 2)
        self.assertEqual(self.code(SYSTOLE_LSB, "--install", "x", "NoSuchAgent"), 5)

    def test_what_is_installed_is_not_written_over(self):
        self.install("vip", "IPaddr", f"ip={IP}", "nic=eth0")
        self.assertEqual(self.code(SYSTOLE_LSB, "--install", "vip", "IPaddr", "ip=192.0.2.11"), 2)
        self.assertRegex(self.last.stderr, "'/etc/default/vip'.* --remove")
        with open("/etc/default/vip", encoding="utf-8") as file:
            self.assertIn(f"ip='{IP}'", file.read())

    def test_remove_deletes_both_files_and_later_calls_fail(self):
        vip = self.install("vip", "IPaddr", f"ip={IP}", "nic=eth0")
        self.assertEqual(self.code(SYSTOLE_LSB, "--remove", "vip"), 0)
        self.assertFalse(os.path.exists(vip) or os.path.exists("/etc/default/vip"))
        self.assertEqual((self.code(SYSTOLE_LSB, "vip", "status"), self.code(SYSTOLE_LSB, "vip", "stop")), (4, 6))


class Haresources(Rooms):
    """Calls like those of heartbeat's ResourceManager: through a link in resource.d, with the arguments split at "::",
    and the action last."""

    def setUp(self):
        super().setUp()
        self.folder = "/run/resource.d"
        os.makedirs(self.folder, exist_ok=True)

    def call(self, resource, action):
        name, *arguments = resource.split("::")
        link = f"{self.folder}/{name}"
        if not os.path.lexists(link):
            os.symlink(RESOURCE_D, link)
        self.last = room.run(link, *arguments, action)
        return self.last.returncode

    def test_an_address_of_haresources_starts_and_stops(self):
        for resource in (f"IPaddr::{IP}", f"IPaddr::{IP}/24/eth0", f"IPaddr2::{IP}/24/eth0:1"):
            with self.subTest(resource=resource):
                self.call(resource, "status")
                self.assertEqual(self.last.stdout, "stopped\n")
                self.assertEqual(self.call(resource, "start"), 0, self.last.stderr)
                self.assertIn(f"{IP}/24", self.addresses())
                self.call(resource, "status")
                self.assertEqual(self.last.stdout, "running\n")
                for _ in range(2):
                    self.assertEqual(self.call(resource, "stop"), 0, self.last.stderr)
                self.assertNotIn(IP, self.addresses())

    def test_nothing_but_one_word_is_on_stdout(self):
        self.call(f"IPaddr::{IP}", "start")
        self.assertEqual(self.last.stdout, "")

    def test_wrong_resources_are_never_reported_as_running(self):
        for resource in ("IPaddr::", "IPaddr::not-an-address", "IPaddr::1.2.3.4::5.6.7.8", "NoSuchAgent"):
            with self.subTest(resource=resource):
                self.assertNotEqual(self.call(resource, "start"), 0)
                self.call(resource, "status")
                self.assertNotIn("running", self.last.stdout.lower())
                self.assertNotIn("OK", self.last.stdout)

    @unittest.skipUnless(os.access("/usr/lib/ocf/resource.d/heartbeat/Dummy", os.X_OK),
                         "heartbeat:Dummy (Debian package resource-agents) is not installed")
    def test_other_agents_take_names_and_values(self):
        self.assertEqual(self.call("heartbeat.Dummy::state=/run/dummy", "start"), 0, self.last.stderr)
        self.assertTrue(os.path.exists("/run/dummy"))
        self.call("heartbeat.Dummy::state=/run/dummy", "status")
        self.assertEqual(self.last.stdout, "running\n")
        self.assertEqual(self.call("heartbeat.Dummy::state=/run/dummy", "stop"), 0, self.last.stderr)


def furnish():
    for folder in ("init.d", "default"):
        os.makedirs(f"/mnt/etc/{folder}")
        subprocess.run(["mount", "--bind", f"/mnt/etc/{folder}", f"/etc/{folder}"], check=True)


if __name__ == "__main__":
    if len(sys.argv) < 3:
        sys.exit(__doc__)
    room.enter()
    furnish()
    SYSTOLE_LSB, RESOURCE_D = (os.path.abspath(sys.argv.pop(1)) for _ in range(2))
    unittest.main(verbosity=2)
