#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""`systole mysql leave` is finished or withdrawn without a person, if it is killed or its machine loses power.

usage: leave_test.py FOLDER, with the packages or with a build; exits with 77 if there is no mirror."""
import re
import unittest

from harness.programs import build_folder
from harness.scenarios import NEW, SPENT, Scenarios, given
from harness.system.packages import make_packages
from harness.system.shop_case import PATIENCE, ShopCase
from harness.waiting import wait_until

FOLDER = build_folder("build/release")
UNIT = "/etc/systemd/system/systole-leave-db.service"
REQUESTS = "PATH=/usr/lib/systole/bin:$PATH attrd_updater --query --all --name db-request"
# Stands in for systemctl, and stops its caller after one kind of call.
TRAP = """#!/bin/sh
/bin/systemctl "$@" || exit
case "$*" in "{}"*) kill -STOP $PPID; touch /run/trapped ;; esac
"""


class Leave(ShopCase, Scenarios):
    @classmethod
    def setUpClass(cls):
        cls.open_shop(FOLDER if any(FOLDER.glob("*.deb")) else make_packages("deb", FOLDER))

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
        self.at("db2", "systemctl is-enabled mariadb && systemctl is-active mariadb")
        self.assertEqual(self.sql("db2", "SELECT @@read_only, 1 FROM shop.orders LIMIT 1; SHOW SLAVE STATUS"), "0\t1")
        self.assertEqual(self.at("db2", "find /etc -name '*systole.cnf' -o -name 'mysql-db*' -o -name '*-leave-*'"), "")
        self.assertEqual(self.at("db1", "systole config get db-clone.meta.clone-max"), "1\n")
        self.at("db2", "rm -rf /var/lib/mysql.*; systole mysql join --discard-data --yes")
        self.until_well("db1")
        self.nothing_lost()

    @given(NEW, leaves="a pair")
    def test_two_machines_become_a_pair(self):
        self.make_pair()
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
        self.at("db2", "systemctl is-enabled mariadb", code=1)

    @given("a pair")
    def test_it_is_finished_if_killed_while_the_server_stops(self):
        self.leave_until("enable mariadb", "! systole mysql status | grep -q 'db2 *replica'")
        self.at("db2", "kill -KILL $(cat /run/command)")
        self.assert_left_and_join()

    @given("a pair")
    def test_it_is_finished_after_a_power_loss(self):
        for step in (("enable mariadb", "grep -q 'runs .* without db2' /run/said"), ("enable mariadb",),
                     ("start mariadb",)):
            self.leave_until(*step)
            self.lose_power()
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
        if self.holds("systemctl is-enabled mariadb"):
            return self.assert_left_and_join()
        primary = re.search(r"Promoted (\w+)", self.until_status("db1", 0, "2 usable copies", "Promoted"))[1]
        self.until_rejoined("db1" if primary == "db2" else "db2", primary)
        self.nothing_lost()

    @given("a pair", leaves=SPENT)
    def test_power_fails_at_each_step_while_the_primary_leaves(self):
        def has_request(words):
            return "enable mariadb", f"{REQUESTS} | grep -Eq '{words}'"
        for step in (has_request("switch (switching|done).* db1 "), ("start systole-leave",),
                     has_request("leave (leaving|done)"), ("enable mariadb",)):
            for victim in ("db2", "db1"):
                self.lose_power_while_the_primary_leaves(victim, *step)


if __name__ == "__main__":
    unittest.main(failfast=True, verbosity=2)
