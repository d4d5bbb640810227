#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""A pair that runs real Heartbeat moves to Systole with its own files, while a customer orders.

usage: import_test.py FOLDER, with the packages or with a build; exits with 77 if there is no mirror."""
import sys
import time
import unittest

from harness.programs import build_folder
from harness.scenarios import NEW, SPENT, Scenarios, given
from harness.system.heartbeat_pair import PACKAGES, HeartbeatPair
from harness.system.packages import INSTALL, make_packages
from harness.system.shop import ADDRESS
from harness.system.shop_case import PATIENCE

FOLDER = build_folder("build/release")
GAP_MAX = 5  # s: a busy machine


class FromHeartbeat(HeartbeatPair, Scenarios):
    @classmethod
    def setUpClass(cls):
        packages = FOLDER if any(FOLDER.glob("*.deb")) else make_packages("deb", FOLDER)
        cls.open_shop(packages, more=PACKAGES)

    @given(NEW, leaves="under Heartbeat")
    def test_a_pair_as_guides_describe_it(self):
        self.start_heartbeat()

    @given("under Heartbeat", leaves="imported")
    def test_the_pair_moves_while_customers_order(self):
        begun = time.time()
        self.at("db2", f"service heartbeat stop; {INSTALL} /packages/*.deb")
        self.assertIn(f"the one that has {ADDRESS} now", self.at("db2", "systole import --yes 2>&1", code=64))
        self.at("db1", "systemctl kill -s KILL --kill-whom=main heartbeat")  # the address stays active
        self.at("db1", f"{INSTALL} /packages/*.deb")
        self.at("db1", "systole import", code=107)
        self.at("db1", "systole import --deadtime 1000 --yes; systemctl start systole")
        self.join_cluster("db1", ["--again", "db2"], "db2")
        self.at("db2", "systemctl start systole")
        self.at("db1", f"systole wait --timeout {PATIENCE}")
        self.assertEqual("db1", self.owner())
        self.until_ordered()
        longest = max(seconds for at, seconds in self.shop.compare().gaps if at > begun)
        print(f"\n     longest time without an order: {longest:.2f} s", file=sys.stderr)
        self.assertLess(longest, GAP_MAX)
        self.nothing_lost("db1")

    @given("imported", leaves="no orders")
    def test_heartbeats_commands_work(self):
        self.shop.stop_writing()
        self.assertEqual("local", self.at("db1", "cl_status rscstatus").strip())
        self.assertEqual("active", self.at("db1", "cl_status nodestatus db2").strip())
        self.at("db1", "service heartbeat stop")
        self.until_owner("db2")
        self.assertEqual("all", self.at("db2", f"systole wait --timeout {PATIENCE} >&2; cl_status rscstatus").strip())
        self.assertIn("stopped", self.at("db1", "cl_status hbstatus", code=1))
        self.at("db2", "until grep 'heartbeat: .* WARN: node db1: is dead' /var/log/ha-log; do sleep 1; done")
        self.at("db1", f"service heartbeat start; systole wait --timeout {PATIENCE}")
        self.at("db1", "/usr/share/heartbeat/hb_takeover")
        self.until_owner("db1")

    @given("no orders", leaves="a managed database")
    def test_the_database_becomes_safe(self):
        self.shop.write()
        self.until_ordered()
        self.at("db1", f"systole mysql create --ip {ADDRESS} --home db1 --yes")
        self.until_ordered()
        self.at("db2", "systole mysql join --discard-data --yes")
        self.at("db2", "systole config set accept-split-brain=true --yes")
        self.until_well("db1")
        self.shop.machine("db1").pull_plug()
        self.until_ordered()
        self.shop.plug_in(["db1"])
        self.until_well("db1")  # its home
        self.nothing_lost()

    @given("a managed database")
    def test_heartbeats_commands_move_the_database(self):
        self.at("db1", "/usr/share/heartbeat/hb_standby")
        self.until_well("db2")
        self.assertEqual(["none", "all"], [self.at(name, "cl_status rscstatus").strip() for name in ("db1", "db2")])
        self.at("db1", "/usr/share/heartbeat/hb_takeover")
        self.until_well("db1")
        self.assertNotIn("To forget it", self.at("db1", "systole status"))

    @given("a managed database")
    def test_an_edited_file_changes_the_cluster(self):
        self.at("db1", "echo 'db2 10.20.0.101' >>/etc/ha.d/haresources")
        self.assertIn("ip-10.20.0.101", self.at("db1", "systole import", code=107))
        self.at("db1", f"systole import --yes && systole wait --timeout {PATIENCE}")
        self.at("db2", "ip address | grep -F ' 10.20.0.101/' || { systole status; systole why; exit 1; }")
        self.assertIn("nothing to change", self.at("db1", "systole import"))

    @given("a managed database", leaves=SPENT)
    def test_the_way_back(self):
        """See docs/guides/from-heartbeat.md: the replica leaves first, and Heartbeat starts on the primary first."""
        self.until_well("db1")
        self.at("db2", "systole mysql leave --yes")
        self.at("db1", f"systole mysql leave --yes; ip address add {ADDRESS}/24 dev eth0 label eth0:0")
        self.until_ordered()
        self.at("db1", f"{INSTALL} --no-install-recommends heartbeat")
        self.at("db1", "until [ \"$(cl_status rscstatus)\" = all ]; do sleep 1; done")
        self.at("db1", f"/etc/ha.d/resource.d/IPaddr {ADDRESS} status")  # Heartbeat can release it
        self.shop.machine("db2").write("/etc/ha.d/haresources", self.at("db1", "cat /etc/ha.d/haresources"))
        self.at("db2", f"{INSTALL} --no-install-recommends heartbeat")
        self.until_failed_back()
        self.assertEqual("db1", self.owner())
        self.until_ordered()
        self.nothing_lost("db1")


if __name__ == "__main__":
    unittest.main(verbosity=2, failfast=True)
