# SPDX-License-Identifier: GPL-2.0-or-later
"""What the tests with a whole shop have in common: an administrator who types commands, and a customer who orders."""
import pathlib
import re
import subprocess
import sys
import tempfile
import time
import unittest

from harness.programs import SOURCES
from harness.system import shop_ledger
from harness.system.packages import INSTALL
from harness.system.shop import ADDRESS, Shop
from harness.waiting import wait_until

PATIENCE = 600  # s for each state: the machine may be busy
DEADTIME_MS = 3000  # so that a busy machine is not mistaken for a failure
MEMBERS = ("db1", "db2", "mon")


def commands_in(page, heading):
    """Returns (machine, line) for each command below the heading, with the shop's address."""
    section = (SOURCES / page).read_text().split(f"\n## {heading}\n")[1].split("\n## ")[0]
    return re.findall(r"^    (\w+)# (.+?)(?:\s+# .*)?$", section.replace("192.0.2.100", ADDRESS), flags=re.M)


class ShopCase(unittest.TestCase):
    @classmethod
    def open_shop(cls, packages, release=None, more=(), shared=None):
        """Boots db1, db2, mon and web. Call this in setUpClass."""
        folder = cls.enterClassContext(tempfile.TemporaryDirectory(prefix="systole-shop-", dir="/var/tmp"))
        cls.shop = Shop(pathlib.Path(folder, "shop"))
        cls.addClassCleanup(cls.shop.down)
        cls.shop.up(["db1", "db2", "mon", "web"], packages, release, more, shared)

    # -- what the administrator types ------------------------------------------------------------------------------
    def at(self, name, line, code=0):
        """Runs a line of shell on a machine and returns its output."""
        print(f"\n     {name}# {line}", end="", file=sys.stderr, flush=True)
        done = self.shop.machine(name).run("bash", "-c", line, check=False, timeout=PATIENCE)
        self.assertEqual(done.returncode, code, f"{name}# {line}\n{done.stdout}{done.stderr}")
        return done.stdout

    def sql(self, name, statement):
        machine = self.shop.machine(name)
        return machine.run(machine.client, "-BN", data=statement, timeout=PATIENCE).stdout.strip()

    def join_cluster(self, inviting, options, name):
        """Runs `systole invite` on one machine, and what it prints on another one."""
        invite = subprocess.Popen(self.shop.machine(inviting).command("systole", "invite", *options),
                                  stdout=subprocess.PIPE, text=True)
        with invite:
            line = next((text.strip() for text in invite.stdout if "systole join " in text), "exit 1")
            joined = self.at(name, line)
            invite.stdout.read()
        self.assertEqual(invite.returncode, 0)
        return joined

    # -- expected results ------------------------------------------------------------------------------------------
    def until_status(self, name, code, *patterns):
        """Waits until `systole status` exits with the code and prints all patterns."""
        def found():
            done = self.shop.machine(name).run("systole", "status", check=False, timeout=PATIENCE)
            seen[:] = [done.returncode, done.stdout + done.stderr]
            return done.returncode == code and all(re.search(each, done.stdout) for each in patterns)

        def state():
            logs = "".join(f"\n-- {each.name}\n{each.journal('-u', 'systole*', '-n', 60)}"
                           for each in self.shop.machines.values() if each.find_pid())
            return f"it exited with {seen[0]}:\n{seen[1]}{logs}"
        seen = []
        wait_until(found, PATIENCE, f"'systole status' on {name} to exit with {code} and print {patterns}", state=state)
        return seen[1]

    def until_well(self, primary=None):
        """Waits until the cluster can lose its primary, and returns the primary's name and the replica's."""
        text = self.until_status("db1", 0, r"All is well\.", rf"primary on {primary or ''}")
        primary = re.search(r"primary on (\w+)", text)[1]
        return primary, "db1" if primary == "db2" else "db2"

    def until_rejoined(self, former, primary):
        """The last writes may have stayed on the former primary. They were never acknowledged, and are removed."""
        removed = f"writes on {former} that the primary never had"
        if removed in self.until_status(primary, 0, rf"All is well\.|{removed}"):
            self.at(former, "systole mysql archives")
        self.until_well(primary)

    def until_redundant(self):
        """Waits until all is well after a fault that may have moved the primary."""
        primary = re.search(r"primary on (\w+)", self.until_status("db1", 0, "2 usable copies", "primary on"))[1]
        self.until_rejoined("db1" if primary == "db2" else "db2", primary)

    def until_ordered(self):
        """Waits until an order is acknowledged that begins now."""
        begun = time.time()
        ledger = self.shop.client / "ledger"

        def ordered():
            last = [at for what, _, at in shop_ledger.Account(ledger).lines if what == "acknowledged"][-1:]
            return last > [begun + shop_ledger.READ_SECONDS]
        wait_until(ordered, PATIENCE, "an acknowledged order")

    def nothing_lost(self, machine=None):
        found = self.shop.compare(machine)
        print(f"\n     {found}", end=" ", file=sys.stderr)
        self.assertGreater(found.acknowledged, 0)
        self.assertTrue(found.sound(), str(found))

    # -- the beginning of every story ------------------------------------------------------------------------------
    def install(self):
        for name in MEMBERS:
            self.at(name, f"{INSTALL} {'--no-install-recommends' * (name == 'mon')} /packages/*.deb")

    def three_commands(self):
        """Types the commands of the README, and returns what they print."""
        said = ""
        for name, line in commands_in("README.md", "Install it"):
            if line.startswith("systole init"):
                said += self.at(name, f"{line} --deadtime {DEADTIME_MS}")
            elif line.startswith("systole join"):
                said += self.at(name, re.search(re.escape(line).replace("TOKEN", r"\d\S+"), said)[0])
        return said

    def make_pair(self):
        """Two machines become a pair, and the customer begins to order."""
        for name in ("db1", "db2"):
            self.at(name, f"{INSTALL} /packages/*.deb")
        said = self.at("db1", f"systole init --name shop --database {ADDRESS}/24 --deadtime {DEADTIME_MS}")
        self.until_status("db1", 0, "db has no second server", "primary on db1")
        self.at("db2", re.search(r"systole join \S+", said)[0])
        self.at("db2", "systole config set accept-split-brain=true --yes")
        self.until_well("db1")
        self.shop.write("db1")
        self.until_ordered()

    def add_witness(self):
        self.at("mon", f"{INSTALL} --no-install-recommends /packages/*.deb")
        self.at("mon", re.search(r"systole join --witness \S+", self.at("db1", "systole node add"))[0])
        self.assertIn("mode witness", self.until_status("db1", 0, "mon +online"))
