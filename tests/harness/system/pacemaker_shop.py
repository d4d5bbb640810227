# SPDX-License-Identifier: GPL-2.0-or-later
"""A shop whose database machines run Debian's Corosync and Pacemaker, without fencing."""
import re
import secrets

from harness.pacemaker.machine import COROSYNC_CONF, members_in, view_of
from harness.system.packages import INSTALL
from harness.system.shop import ADDRESS
from harness.system.shop_case import DEADTIME_MS, PATIENCE, ShopCase
from harness.waiting import wait_until

PACKAGES = ("pacemaker", "corosync", "pacemaker-cli-utils")
NODES = ("db1", "db2")


class PacemakerShopCase(ShopCase):
    @classmethod
    def open_shop(cls, packages, **options):
        super().open_shop(packages, more=PACKAGES, **options)

    def ask(self, *command):
        return self.shop.machine("db1").run(*command, check=False, timeout=PATIENCE)

    def wait(self, condition, what):
        return wait_until(condition, PATIENCE, what, 0.5,
                          lambda: self.ask("sh", "-c", "crm_mon -1A; systole mysql status 2>&1").stdout)

    def until_well(self, primary=None):
        def roles():
            status = self.ask("systole", "mysql", "status")
            found = re.search(r"Every acknowledged write is on (\w+) and on (\w+)", status.stdout)
            if status.returncode != 0 or not found or primary not in (None, found[1]):
                return None
            return "S_IDLE" in self.ask("sh", "-c", "crmadmin -S $(crmadmin -Dq)").stdout and found.groups()
        return self.wait(roles, "an idle cluster with a replica in sync")

    def until_redundant(self):
        self.until_well()

    def make_pair(self):
        nodes = "".join(f"node {{\nnodeid: {number}\nname: {name}\nring0_addr: {self.shop.addresses[name]}\n}}\n"
                        for number, name in enumerate(NODES, 1))
        settings = COROSYNC_CONF.format(name="shop", token=DEADTIME_MS, nodes=nodes, wait_for_all=True)
        key = secrets.token_hex(128)
        for name in NODES:
            self.at(name, f"{INSTALL} /packages/resource-agents-systole_*.deb /packages/systole-tools_*.deb")
            # The packages have started a cluster of one node.
            self.at(name, "systemctl stop pacemaker corosync && rm -f /var/lib/pacemaker/cib/*")
            self.shop.machine(name).write("/etc/corosync/corosync.conf", settings)
            self.shop.machine(name).write("/etc/corosync/authkey", key)
            self.at(name, "chmod 400 /etc/corosync/authkey && systemctl enable --now corosync pacemaker && sync -f /")
        self.wait(lambda: members_in(view_of(self.ask("crm_mon", "--output-as=xml"))) == 2, "two members")
        self.at("db1", "crm_attribute --name stonith-enabled --update false")
        self.at("db1", f"systole mysql create --ip {ADDRESS}/24 --yes")
        self.at("db2", "systole mysql join --yes")
        self.until_well("db1")
        self.shop.write("db1")
        self.until_ordered()
