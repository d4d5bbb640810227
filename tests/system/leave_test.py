#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""`systole mysql leave` is finished or withdrawn without a person, if it is killed or its machine loses power.

usage: leave_test.py FOLDER [--mysql | --pacemaker] [unittest's arguments]

FOLDER has the packages or a build. Exits with 77 if there is no mirror."""
import sys
import unittest

from harness import mysql
from harness.programs import build_folder
from harness.scenarios import NEW, SPENT, Scenarios, given
from harness.system.mysql_package import install_mysql
from harness.system.pacemaker_shop import PacemakerShopCase
from harness.system.packages import INSTALL, make_packages
from harness.system.shop_case import PATIENCE, ShopCase
from harness.waiting import wait_until

FOLDER = build_folder("build/release")
KIND = [word for word in ("--pacemaker", "--mysql") if word in sys.argv and not sys.argv.remove(word)]
SERVICE, REPLICA = ("mysql", "REPLICA") if "--mysql" in KIND else ("mariadb", "SLAVE")
ENABLE, START = f"enable {SERVICE}", f"start {SERVICE}"
UNIT = "/etc/systemd/system/systole-leave-db.service"
WITH_TOOLS = "PATH=$PATH:/usr/lib/systole/bin"
REQUESTS = f"{WITH_TOOLS} attrd_updater --query --all --name db-request"
# Stands in for systemctl, and stops its caller after one kind of call.
TRAP = """#!/bin/sh
/bin/systemctl "$@" || exit
case "$*" in "{}"*) kill -STOP $PPID; touch /run/trapped ;; esac
"""


class Leave(PacemakerShopCase if "--pacemaker" in KIND else ShopCase, Scenarios):
    @classmethod
    def setUpClass(cls):
        server = mysql.prefix() if "--mysql" in KIND else None
        cls.open_shop(FOLDER if any(FOLDER.glob("*.deb")) else make_packages("deb", FOLDER), shared=server)
        if server:
            for name in ("db1", "db2"):
                install_mysql(cls.shop.machine(name), server)
            # The client needs it for caching_sha2_password.
            cls.shop.machine("web").run("sh", "-c", f"{INSTALL} python3-cryptography", timeout=PATIENCE)

    def holds(self, line):
        return self.shop.machine("db2").run("sh", "-c", line, check=False).returncode == 0

    def leave_until(self, call, condition="false"):
        """Stops the command after that call of systemctl, or earlier when the condition is true."""
        self.at("db2", "mkdir -p /root/trap; rm -f /run/trapped")
        self.shop.machine("db2").write("/root/trap/systemctl", TRAP.format(call))
        self.at("db2", "chmod +x /root/trap/*; PATH=/root/trap:$PATH setsid systole mysql leave --yes &>/run/said & "
                       f"echo $! >/run/command; until [ -e /run/trapped ] || {condition}; do kill -0 $! || break; "
                       "sleep 0.01; done; cat /run/said; kill -STOP $!")

    def lose_power(self, name="db2"):
        self.shop.machine(name).pull_plug()
        self.shop.plug_in([name])

    def until_ended(self):
        wait_until(lambda: self.holds(f"! test -e {UNIT}"), PATIENCE, "the command to be finished or withdrawn",
                   state=lambda: self.shop.machine("db2").journal("-u", "systole-leave-db", "-n", 30))

    def assert_left_and_join(self):
        self.until_ended()
        self.at("db2", f"systemctl is-enabled {SERVICE} && systemctl is-active {SERVICE}")
        self.assertEqual(self.sql("db2", "SELECT @@read_only, 1 FROM shop.orders LIMIT 1"), "0\t1")
        self.assertEqual(self.sql("db2", f"SHOW {REPLICA} STATUS"), "")
        self.assertEqual(self.at("db2", "find /etc -name '*systole.cnf' -o -name 'mysql-db*' -o -name '*-leave-*'"), "")
        self.assertIn('name="clone-max" value="1"', self.at("db1", f"{WITH_TOOLS} cibadmin --query"))
        self.at("db2", "rm -rf /var/lib/mysql.*; systole mysql join --discard-data --yes")
        self.until_well("db1")
        self.nothing_lost()

    @given(NEW, leaves="a pair")
    def test_two_machines_become_a_pair(self):
        self.make_pair()
        if "--pacemaker" not in KIND:
            self.add_witness()
        self.until_well("db1")

    @given("a pair")
    def test_it_leaves_nothing_behind(self):
        self.at("db2", f"systole mysql leave --yes && ! test -e {UNIT}")
        self.assert_left_and_join()

    @given("a pair")
    def test_it_is_withdrawn_before_the_node_is_out(self):
        self.leave_until("start systole-leave")
        self.lose_power()
        self.until_ended()
        self.until_well("db1")
        self.at("db2", f"systemctl is-enabled {SERVICE}", code=1)

    @given("a pair")
    def test_it_is_finished_if_killed_while_the_server_stops(self):
        self.leave_until(ENABLE, "! systole mysql status | grep -q 'db2 *replica'")
        self.at("db2", "kill -KILL $(cat /run/command)")
        self.assert_left_and_join()

    @given("a pair")
    def test_it_is_finished_after_a_power_loss(self):
        for step in ((ENABLE, "grep -q 'runs .* without db2' /run/said"), (ENABLE,), (START,)):
            self.leave_until(*step)
            self.lose_power()
            self.assert_left_and_join()

    @given("a pair")
    def test_a_replica_stopped_without_a_primary_blocks_no_writes(self):
        """The test makes the command's change of the configuration itself, so that no primary serves at that moment."""
        if "--pacemaker" not in KIND:
            self.skipTest("it needs Pacemaker's crm_resource")
        role = "crm_resource --resource db-clone --meta"
        self.leave_until("start systole-leave")
        self.at("db1", f"{role} --set-parameter target-role --parameter-value Unpromoted")
        wait_until(lambda: self.holds(f"{WITH_TOOLS} attrd_updater -Q -N db1 -n db-report | grep -q '=.replica'"),
                   PATIENCE, "the demotion")
        self.at("db2", f"{WITH_TOOLS} cibadmin --delete --xpath \"//expression[@id='db-databases-db2']\"")
        self.at("db2", "kill -KILL $(cat /run/command)")
        wait_until(lambda: self.holds("journalctl -u systole-leave-db -n 3 | grep -q 'waiting: .* may be needed'"),
                   PATIENCE, "the unit to wait for a primary")
        self.at("db1", f"{role} --delete-parameter target-role")
        self.until_ordered()
        self.assert_left_and_join()

    def lose_power_while_the_primary_leaves(self, victim, *step):
        """Whether the node leaves depends on the moment, but it must be wholly in or wholly out."""
        wait_until(lambda: self.holds("systole mysql switch --to db2 --yes"), PATIENCE, "db2 to be the primary")
        self.until_well("db2")
        self.leave_until(*step)
        self.lose_power(victim)
        if victim == "db1":
            wait_until(lambda: not self.holds("kill -CONT $(cat /run/command)"), PATIENCE, "the end of the command")
        self.until_ended()
        self.until_ordered()
        if self.holds(f"systemctl is-enabled {SERVICE}"):
            return self.assert_left_and_join()
        self.until_redundant()
        self.nothing_lost()

    @given("a pair", leaves=SPENT)
    def test_power_fails_at_each_step_while_the_primary_leaves(self):
        def has_request(words):
            return ENABLE, f"{REQUESTS} | grep -Eq '{words}'"
        for step in (has_request("switch (switching|done).* db1 "), ("start systole-leave",),
                     has_request("leave (leaving|done)"), (ENABLE,)):
            for victim in ("db2", "db1"):
                self.lose_power_while_the_primary_leaves(victim, *step)


if __name__ == "__main__":
    unittest.main(failfast=True, verbosity=2)
