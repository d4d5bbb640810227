#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""docs/guides/automatic-updates.md and docs/guides/binary-log-readers.md on booted machines, while PHP stores orders.

usage: updates_test.py FOLDER [unittest's arguments]

FOLDER has the packages or a build. With SYSTOLE_RELEASE=sid, the server is MySQL."""
import re
import shutil
import sys
import unittest

from harness.programs import SOURCES, build_folder
from harness.scenarios import NEW, Scenarios, given
from harness.server_process import SERVER_PIDS
from harness.system.packages import INSTALL, chosen_release, make_packages
from harness.system.shop import ADDRESS, ShopError
from harness.system.shop_case import MEMBERS, PATIENCE, ShopCase, commands_in
from harness.system.shop_ledger import TABLE_SQL
from harness.waiting import wait_until

FOLDER = build_folder("build/release")
IS_MYSQL = chosen_release() == "sid"
PRODUCT = "MySQL" if IS_MYSQL else "MariaDB"
SERVER = f"{PRODUCT.lower()}-server"
NODES = ("db1", "db2")
SENDMAIL = r"""printf '#!/bin/sh\ncat >>/var/mail/all\n' >/usr/sbin/sendmail; chmod +x /usr/sbin/sendmail
install -m 666 /dev/null /var/mail/all"""
PACKAGES = "mysql-{server,client}{,-core}" if IS_MYSQL else "mariadb-{{server,client}{,-core},backup}"
OLDEST = f"$(apt-cache madison {SERVER} | awk 'END {{print $3}}')"
UNATTENDED = """APT::Periodic::Enable "1"; APT::Periodic::Unattended-Upgrade "always";
Unattended-Upgrade::Automatic-Reboot "true"; Unattended-Upgrade::OnlyOnACPower "false";"""


class Updates(ShopCase, Scenarios):
    @classmethod
    def setUpClass(cls):
        cls.open_shop(FOLDER if any(FOLDER.glob("*.deb")) else make_packages("deb", FOLDER), chosen_release())

    def quietly(self, name, line):
        """Returns "" while the machine is off."""
        try:
            return self.shop.machine(name).run("sh", "-c", line, check=False, timeout=PATIENCE).stdout
        except ShopError:
            return ""

    def boots(self):
        return {name: int(self.quietly(name, "journalctl -q --list-boots | wc -l")) for name in MEMBERS}

    def mails(self):
        texts = "".join(self.quietly(name, "cat /var/mail/all") for name in NODES)
        return set(re.split(r"(?m)^From: ", texts)[1:])

    def rollout(self):
        text = "".join(self.quietly(name, "cat /var/lib/systole/cib.xml") + "\0" for name in NODES)
        states = [dict(re.findall(r'name="systole-rollout-(\S+)" value="(.*?)"', each)) for each in text.split("\0")]
        return max(states, key=lambda state: int(state.get("serial", 0)))

    def until_rollout(self, stage):
        def reached():
            state = self.rollout()
            return int(state.get("serial", 0)) > self.serial and re.match(stage, state["stage"]) and state
        return wait_until(reached, PATIENCE, f"the rollout to be {stage}", every=0.5,
                          state=lambda: self.quietly("db1", "systole status; systole events"))

    def begin(self):
        self.primary, self.replica = self.until_well()
        self.serial, self.booted, self.mailed = int(self.rollout().get("serial", 0)), self.boots(), self.mails()
        self.requested = len(self.requests())

    def requests(self):
        return (self.shop.client / "requests").read_text().split("\n")[:-1]

    def open_window(self, more=""):
        """The cluster forgets this month's drill first."""
        self.at("db1", "/usr/lib/systole/bin/cibadmin --delete --xpath \"//*[@id='systole-rollout']\"")
        wait_until(lambda: not self.rollout(), PATIENCE, "both nodes to store that")
        self.serial = 0
        self.at("db1", "systole config set --yes maintenance-window=\"$(date '+%a %R')-$(date -d 2hours +%R)\" " + more)
        self.addCleanup(self.at, "db1", "systole config set --yes maintenance-window= maintenance-drill=")

    def expect_smooth(self, rebooted):
        state = self.until_rollout("ended")
        self.assertEqual((state["failure"], state["done"].count("switchover")), ("", 1), state)
        self.assertCountEqual(re.findall(r"reboot/(\w+)", state["done"]), rebooted)
        self.until_well(self.replica)
        self.assertEqual(self.boots(), {name: count + (name in rebooted) for name, count in self.booted.items()})
        self.until_mailed()
        mails, requests = self.mails() - self.mailed, self.requests()[self.requested:]
        print("", *mails, f"{len(requests)} requests, the longest {max(float(each.split()[1]) for each in requests)} s",
              sep="\n", file=sys.stderr)
        self.assertEqual([each for each in requests if not each.endswith(" stored")], [])
        self.assertEqual(len(mails), 1)
        self.assertIn("Clients waited", mails.pop())
        self.expect_all_orders(self.replica)
        return state

    def until_mailed(self):
        wait_until(lambda: "Done: " in "".join(self.mails() - self.mailed), PATIENCE, "the message", every=2)

    def expect_all_orders(self, name):
        stored = {each.split()[0] for each in self.requests() if each.endswith(" stored")}
        self.assertTrue(stored)
        self.assertEqual(stored - set(self.sql(name, "SELECT number FROM shop.orders").split()), set())

    @given(NEW, leaves="a cluster")
    def test_a_cluster_is_set_up(self):
        self.install()
        for name in NODES:
            self.at(name, f"{INSTALL} --allow-downgrades {PACKAGES}={OLDEST}")
            self.at(name, SENDMAIL)
        self.at("web", f"{INSTALL} php-cli php-mysql")
        self.three_commands()
        self.until_well()
        self.sql("db1", TABLE_SQL)
        self.at("db1", "systole alert add ann@example.org")
        shutil.copy(SOURCES / "tests/harness/system/visitor.php", self.shop.client)
        self.at("web", f"touch /shop/requests; systemd-run php /shop/visitor.php {ADDRESS} /shop/requests")
        for name in MEMBERS:
            self.at(name, "sync -f /etc")

    @given("a cluster")
    def test_an_update_and_reboots_are_unattended(self):
        self.at("db1", "systole config set --yes maintenance-window='Sun 3-5' 2>&1 | grep 03:00")
        self.at("db1", "systole config set --yes maintenance-window=\"$(date -d 3days +%a) 03:00-05:00\"")
        self.begin()
        for name in MEMBERS:
            self.at(name, f"{INSTALL} --no-install-recommends unattended-upgrades")
            self.at(name, f"echo '{UNATTENDED}' >/etc/apt/apt.conf.d/99shop")
            self.at(name, "/etc/kernel/postinst.d/unattended-upgrades && systemctl start apt-daily-upgrade")
            self.at(name, "grep -h -i 'upgraded' /var/log/unattended-upgrades/unattended-upgrades.log")
        for name in NODES:  # the mirror may have only one version
            self.at(name, f"readlink /proc/$({SERVER_PIDS})/exe | grep deleted || "
                          f"{{ {INSTALL} --reinstall {SERVER} {SERVER}-core; }}")
        print(self.until_status("db1", 0, "db1 restarts with", "db2 restarts with", "All is well"), file=sys.stderr)
        self.assertEqual(self.boots(), self.booted)
        self.open_window()
        self.expect_smooth(MEMBERS)
        self.assertNotIn("restarts with", self.at("db1", "systole status"))

    @given("a cluster")
    def test_replaced_servers_are_restarted_without_a_reboot(self):
        self.at("db1", "systole config set --yes maintenance-window=\"$(date -d 3days +%a) 03:00-05:00\"")
        self.begin()
        for name in NODES:
            self.at(name, f"{INSTALL} --reinstall {SERVER} {SERVER}-core")
        self.until_status("db1", 0, "db1 restarts with", "db2 restarts with")
        self.open_window(more="maintenance-drill=true")
        self.expect_smooth([])

    @given("a cluster")
    def test_a_drill_spares_a_machine_that_is_left_out(self):
        self.begin()
        self.at("mon", "touch /etc/systole/no-reboot /run/reboot-required")
        self.addCleanup(self.at, "mon", "rm /etc/systole/no-reboot /run/reboot-required")
        self.at("db1", "systole reboot mon 2>&1 | grep 'left out'")
        self.open_window(more="maintenance-drill=true")
        self.expect_smooth([])

    @given("a cluster")
    def test_the_first_cluster_of_a_shared_witness_leaves_it_out(self):
        self.at("mon", r"printf '[Service]\nExecStart=sleep 999\n' >/run/systemd/system/systole-witness@other.service;"
                       "systemctl daemon-reload; systemctl start systole-witness@other")
        self.addCleanup(self.at, "mon", "systemctl stop systole-witness@other")
        self.at("db1", "systole reboot mon 2>&1 | grep 'left out'")

    @given("a cluster")
    def test_the_systems_tools_only_ask_for_a_reboot(self):
        self.at("db1", "systole config set --yes maintenance-window=\"$(date -d 3days +%a) 03:00-05:00\"")
        self.begin()
        self.at(self.primary, f"{INSTALL} --no-install-recommends needrestart")
        pid = self.at(self.primary, f"pidof crmd && {SERVER_PIDS}")
        self.at(self.primary, "f=$(readlink -f /lib/*/libm.so.6); cp -a $f $f.new; mv $f.new $f; needrestart -r a -l")
        self.assertEqual(self.at(self.primary, f"test -e /run/reboot-required && pidof crmd && {SERVER_PIDS}"), pid)
        self.at(self.primary, "apt-get purge -y needrestart")
        # Stand-ins for the two programs of Enterprise Linux.
        self.at(self.replica, "systemd-run --wait --unit dnf-automatic sh -c 'shutdown -r +5 updates'")
        self.at("mon", r"printf '#!/bin/sh\n! cat /run/kernel\n' >/usr/bin/needs-restarting;"
                       "chmod +x /usr/bin/needs-restarting; echo '  * kernel' >/run/kernel")
        self.open_window()
        self.expect_smooth(MEMBERS)

    @given("a cluster")
    def test_power_is_lost_at_each_step(self):
        self.begin()
        self.at("mon", "systemctl disable systole systole-witness")
        self.at("db1", "systole reboot --all 2>&1 | grep 'not enabled'")
        self.at("mon", "systemctl enable systole-witness; sync -f /etc")
        self.at(self.primary, "systemd-run systole reboot --all")
        struck = []
        while (state := self.until_rollout("working|ended"))["stage"] == "working":
            self.serial = int(state["serial"])
            kind, node, _ = state["step"].split("/")
            if state["step"] in struck:
                continue
            struck.append(state["step"])
            if kind == "reboot":
                started = "." + state["boot"].split(".")[-1] + "\n"
                wait_until(lambda: "." + self.quietly(node, "cut -d' ' -f22 /proc/1/stat") != started, PATIENCE,
                           "the shutdown")
            # The primary, all machines, the primary during its switchover, and its successor.
            names = {1: [self.primary], 2: MEMBERS, 3: [node]}.get(len(struck), list(set(NODES) - {node}))
            self.shop.pull_plugs(names)
            self.shop.plug_in(names)
            self.until_redundant()
        print(struck, state, self.at("db1", "systole events"), file=sys.stderr)
        self.assertEqual((state["failure"], state["done"].count("reboot")), ("", 3))
        self.expect_all_orders(self.until_well()[0])
        self.until_mailed()

    @given("a cluster")
    def test_a_reader_follows_through_reboots_and_a_new_password(self):
        self.begin()
        self.at("mon", f"{INSTALL} {SERVER}")
        self.assertNotIn("binary-log-readers.md", self.at(self.primary, "systole mysql check"))
        for name, line in commands_in("docs/guides/binary-log-readers.md", f"Attach a {PRODUCT} replica"):
            self.at(self.primary if name == "n1" else "mon", f"set -o pipefail; {line}")
        wait_until(lambda: "reports@" in self.quietly(self.primary, "systole mysql check"), PATIENCE, "the note")
        self.at("db1", "systole mysql password --yes")
        self.begin()
        self.assertIn("reboots now", self.at(self.primary, "systole reboot --all"))
        steps = f"reboot/mon/ reboot/{self.replica}/ switchover/{self.primary}/db reboot/{self.primary}/"
        self.assertEqual(self.expect_smooth(MEMBERS)["done"], steps)
        orders = f"SELECT COUNT(*) FROM shop.orders WHERE number < {len(self.requests())}"
        wait_until(lambda: self.quietly("mon", f"mysql -BNe '{orders}'").strip() == self.sql(self.replica, orders),
                   PATIENCE, "the reader", state=lambda: self.quietly("mon", "mysql -Ee 'SHOW REPLICA STATUS'"))


if __name__ == "__main__":
    unittest.main(verbosity=2)
