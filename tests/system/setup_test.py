#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Three ways to set up bare machines: by the README, by Ansible from a signed release, and in a cloud.

usage: setup_test.py BUILD_FOLDER [unittest's arguments]; exits with 77 if there is no mirror."""
import json
import os
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile
import time
import unittest

from harness.programs import SOURCES, build_folder
from harness.scenarios import NEW, Scenarios, given
from harness.system.packages import INSTALL, make_packages
from harness.system.shop import ADDRESS, ROUTER
from harness.system.shop_case import DEADTIME_MS, MEMBERS, PATIENCE, ShopCase, commands_in

BUILD = build_folder("build/release")


class Case(ShopCase):
    def survives_a_power_off(self):
        primary, other = self.until_well()
        self.until_ordered()
        self.shop.machine(primary).pull_plug()
        self.until_status(other, 1, f"primary on {other}")
        self.until_ordered()
        self.shop.plug_in([primary])
        self.until_well(other)
        self.nothing_lost()


class Readme(Case):
    def test_three_commands_make_a_lossless_pair(self):
        self.open_shop(make_packages("deb", BUILD))
        self.install()
        begun = time.monotonic()
        said = self.three_commands()
        self.until_status("db1", 0, "All is well", "mode witness", "durability lossless")
        print(f"\n{said}\n     lossless after {time.monotonic() - begun:.0f} s", file=sys.stderr)
        self.assertNotIn("WARNING", said)
        self.shop.write("db1")
        self.at("db2", "systole keygen --rotate")  # the witness's unit must let it write
        key, request = self.at("db1", "cat /etc/systole/authkey"), "/etc/systole/cluster.conf.request"
        self.at("db2", f"systole keygen --rotate & until [ -e {request} ]; do sleep 0.01; done; kill -9 $!")
        self.at("db2", f"while [ -e {request} ]; do sleep 0.2; done")  # the unit of crmd must let it finish
        self.assertNotEqual(self.at("db1", "cat /etc/systole/authkey"), key)
        self.assertNotIn("still the old one", self.at("db2", "systole events"))
        self.shop.pull_plugs(MEMBERS)
        self.shop.plug_in(MEMBERS)
        self.survives_a_power_off()


class Released(Case):
    @classmethod
    def setUpClass(cls):
        cls.folder = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory(dir="/var/tmp")))
        cls.release, both, keyring = (cls.folder / name for name in ("release", "packages", "keyring"))
        for kind in ("deb", "rpm"):
            shutil.copytree(make_packages(kind, BUILD), both, dirs_exist_ok=True)
        keyring.mkdir(0o700)
        env = os.environ | {"GNUPGHOME": str(keyring)}
        try:
            subprocess.run(["gpg", "--quiet", "--batch", "--passphrase", "", "--quick-generate-key", "test@example.org",
                            "rsa3072", "sign"], env=env, check=True)
            subprocess.run([SOURCES / "system/make_release", "test@example.org", cls.release, both], env=env,
                           check=True)
        finally:
            subprocess.run(["gpgconf", "--kill", "all"], env=env)

    def dnf_downloads(self, release):
        root = tempfile.mkdtemp(dir=self.folder)
        options = (f"--setopt=systole.{each}" for each in ("repo_gpgcheck=1", f"gpgkey=file://{release}/systole.asc"))
        return subprocess.run(["dnf", "-y", f"--installroot={root}", "--releasever=9", *options,
                               f"--repofrompath=systole,{release}/dnf", "--setopt=skip_if_unavailable=0", "info",
                               "systole"], capture_output=True).returncode == 0

    def test_dnf_and_rpm_accept_only_what_was_signed(self):
        self.assertTrue(self.dnf_downloads(self.release))
        forged = shutil.copytree(self.release, self.folder / "forged")
        with open(forged / "dnf/repodata/repomd.xml", "a") as index:
            index.write("\n")
        self.assertFalse(self.dnf_downloads(forged))
        rpmkeys = ["rpmkeys", "--dbpath", self.folder / "rpm"]
        subprocess.run([*rpmkeys, "--import", self.release / "systole.asc"], check=True)
        for package in (self.release / "dnf").glob("*.rpm"):
            self.assertIn("signatures OK", subprocess.check_output([*rpmkeys, "--checksig", package], text=True))
        subprocess.run(["sha256sum", "--quiet", "--check", "SHA256SUMS"], cwd=self.release, check=True)
        self.assertTrue((self.release / "docs/tutorials/quick-start.html").exists())

    def play(self):
        """Returns how many tasks have changed each machine."""
        ssh = self.folder / "ssh"
        ssh.write_text(f'#!/bin/bash\nexec {SOURCES}/tests/system/shop --folder {self.shop.folder} on "${{@: -2:1}}" '
                       'sh -c "${@: -1}"\n')
        ssh.chmod(0o755)
        variables = {"systole_database": f"{ADDRESS}/24", "systole_repository": "file:///packages",
                     "systole_settings": {"deadtime": DEADTIME_MS}, "ansible_become": False,
                     "ansible_ssh_executable": str(ssh), "ansible_ssh_transfer_method": "piped",
                     "ansible_pipelining": True, "ansible_python_interpreter": "/usr/bin/python3"}
        done = subprocess.run(["ansible-playbook", "--inventory", "inventory.ini", "site.yml", "--extra-vars",
                               json.dumps(variables)], cwd=SOURCES / "docs/examples/ansible", stdin=subprocess.DEVNULL,
                              env=os.environ | {"LC_ALL": "C.UTF-8", "HOME": str(self.folder)}, capture_output=True,
                              text=True, timeout=3 * PATIENCE)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        return {name: int(count) for name, count in re.findall(r"^(\w+) +: ok=\d+ +changed=(\d+)", done.stdout, re.M)}

    def test_the_second_run_of_ansible_changes_nothing(self):
        self.open_shop(self.release)
        for name in MEMBERS:
            self.at(name, f"{INSTALL} --no-install-recommends python3 python3-apt")
        self.assertTrue(all(self.play().values()))
        self.until_status("db1", 0, "All is well", "mode witness", "durability lossless")
        self.assertEqual(self.play(), dict.fromkeys(MEMBERS, 0))


class Cloud(Case, Scenarios):
    """The switch passes the clients' address only for the machine to which the provider's API has assigned it."""

    @classmethod
    def setUpClass(cls):
        cls.open_shop(make_packages("deb", BUILD), more=("resource-agents", "curl"))
        api = subprocess.Popen(["nsenter", "--net", "--target", str(cls.shop.switch()), sys.executable,
                                SOURCES / "tests/harness/system/provider.py", ADDRESS,
                                *(f"{address}={name}" for name, address in cls.shop.addresses.items())],
                               stdout=subprocess.PIPE)
        cls.enterClassContext(api)
        cls.addClassCleanup(api.kill)
        api.stdout.readline()

    def type_section(self, heading):
        for name, line in commands_in("docs/guides/clouds.md", heading):
            for each in ("db1", "db2") if name == "both" else [name]:
                self.at(each, line)

    @given(NEW, leaves="a pair")
    def test_setup_notices_that_arp_moves_nothing(self):
        self.install()
        self.assertIn("clouds.md", self.three_commands())

    @given("a pair", leaves="orders")
    def test_the_providers_agent_moves_the_address(self):
        for name in ("db1", "db2"):
            self.shop.machine(name).write("/usr/bin/aws", f'#!/bin/sh\nexec curl -sf http://{ROUTER}/aws -d "$*"\n')
            self.at(name, "chmod +x /usr/bin/aws && sync")
        self.type_section("A cloud agent")
        self.shop.write("db1")
        self.survives_a_power_off()
        self.at("db1", "systole remove awsvip")

    @given("orders", leaves="a command moves the address")
    def test_a_command_moves_the_address(self):
        unit = re.search(r"^    \[Unit\]\n(    .*\n|\n)+", (SOURCES / "docs/guides/clouds.md").read_text(),
                         flags=re.M)[0]
        for name in ("db1", "db2"):
            self.shop.machine(name).write("/etc/systemd/system/take-address.service", unit)
            self.shop.machine(name).write("/usr/local/sbin/take-address", "#!/bin/sh\nexec aws assign-private-ip\n")
            self.at(name, "chmod +x /usr/local/sbin/take-address && sync")
        self.type_section("A command of your own")
        self.survives_a_power_off()

    @given("a command moves the address")
    def test_health_checks_name_the_primary(self):
        self.type_section("A load balancer")
        primary, replica = self.until_well()
        for name, status in ((primary, "200"), (replica, "503")):
            self.assertEqual(self.at("web", f"curl -so /dev/null -w '%{{http_code}}' http://{name}:9200/primary"),
                             status)


if __name__ == "__main__":
    unittest.main(failfast=True, verbosity=2)
