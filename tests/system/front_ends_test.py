#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""crmsh and pcs work with Systole as with Pacemaker: about 300 of their commands succeed or fail alike, change the same
elements of the configuration, and leave the resources on the same nodes. The differences are those that
docs/reference/front-ends.md lists with their reasons.

usage: front_ends_test.py BUILD_FOLDER
       front_ends_test.py --record    carries out the commands with Debian's Pacemaker, and stores the results

$SYSTOLE_RELEASE chooses the machines' Debian, and with it the versions. Exits with 77 if there is no mirror."""
import json
import pathlib
import re
import subprocess
import sys
import tempfile
import unittest

from harness.programs import SOURCES, build_folder
from harness.system.packages import INSTALL, chosen_release, make_packages
from harness.system.shop import Shop
from harness.waiting import wait_until

HERE = SOURCES / "tests/system/front_ends"
RECORD = HERE / f"{chosen_release()}.jsonl"
DOCUMENT = SOURCES / "docs/reference/front-ends.md"
HOURS = 2 * 3600
COROSYNC = """totem {
    version: 2
    cluster_name: shop
    transport: udpu
}
nodelist {
    node {
        nodeid: 1
        name: db1
        ring0_addr: 10.20.0.11
    }
    node {
        nodeid: 2
        name: db2
        ring0_addr: 10.20.0.12
    }
}
quorum {
    provider: corosync_votequorum
    two_node: 1
    wait_for_all: 0
}
"""


def both(shop, *command):
    for name in ("db1", "db2"):
        shop.machine(name).run(*command, timeout=600)


def start_pacemaker(shop):
    both(shop, "sh", "-c", f"{INSTALL} --no-install-recommends pacemaker corosync crmsh pcs")
    for name in ("db1", "db2"):
        shop.machine(name).write("/etc/corosync/corosync.conf", COROSYNC)
    both(shop, "systemctl", "restart", "corosync")
    both(shop, "systemctl", "restart", "pacemaker")


def start_systole(shop):
    both(shop, "sh", "-c", f"{INSTALL} /packages/*.deb && {INSTALL} crmsh pcs pacemaker-resource-agents")
    first, second = shop.machine("db1"), shop.machine("db2")
    first.run("systole", "init", "--name", "shop", "--address", shop.addresses["db1"])
    with subprocess.Popen(first.command("systole", "invite"), stdout=subprocess.PIPE, text=True) as invite:
        line = next(text.strip() for text in invite.stdout if "systole join " in text)
        second.run("sh", "-c", line)
        invite.stdout.read()
    second.write("/etc/systole/cluster.conf", first.run("cat", "/etc/systole/cluster.conf").stdout)
    both(shop, "systemctl", "enable", "--now", "systole")


def results(packages, start):
    """Carries out all commands in a cluster of two machines."""
    with tempfile.TemporaryDirectory(prefix="systole-front-ends-", dir="/var/tmp") as folder:
        shop = Shop(pathlib.Path(folder, "shop"))
        try:
            shop.up(["db1", "db2"], packages)
            start(shop)
            node = shop.machine("db1")
            crm_mon = lambda: node.run("crm_mon", "-1", check=False).stdout  # noqa: E731
            wait_until(lambda: "Online: [ db1 db2 ]" in crm_mon(), 300, "both nodes to be online", state=crm_mon)
            for name in ("in_machine.py", "fixture.xml", "commands.txt"):
                node.write(f"/root/{name}", (HERE / name).read_text())
            said = node.run("python3", "in_machine.py", "fixture.xml", "commands.txt", timeout=HOURS).stdout
        finally:
            shop.down()
    return [json.loads(line) for line in said.splitlines()]


def explained():
    """Returns the commands whose differences the document explains."""
    return set(re.findall(r"^\| `((?:crm|pcs) .*?)` \|", DOCUMENT.read_text(), re.M))


class FrontEnds(unittest.TestCase):
    maxDiff = None

    def test_the_commands_do_what_they_do_with_pacemaker(self):
        expected = [json.loads(line) for line in RECORD.read_text().splitlines()]
        seen = results(make_packages("deb", BUILD), start_systole)
        self.assertEqual([each["command"] for each in seen], [each["command"] for each in expected],
                         "commands.txt has changed: renew the record with --record")
        different = {}
        for ours, theirs in zip(seen, expected):
            if any(ours[part] != theirs[part] for part in ("works", "change", "places")):
                different[ours["command"]] = {"Systole": ours, "Pacemaker": theirs}
        print(f"{len(seen) - len(different)} of {len(seen)} commands have the same effect", file=sys.stderr)
        unknown = {command: each for command, each in different.items() if command not in explained()}
        self.assertFalse(unknown, "not explained in docs/reference/front-ends.md:\n" + json.dumps(unknown, indent=1))


if __name__ == "__main__":
    if sys.argv[1:] == ["--record"]:
        record = results(HERE, start_pacemaker)
        for each in record:
            del each["said"]
        RECORD.write_text("".join(json.dumps(each) + "\n" for each in record))
        sys.exit(0)
    BUILD = build_folder("build/release")
    unittest.main(verbosity=2)
