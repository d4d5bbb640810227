#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""The quick start with MySQL, laid out as by Ubuntu's package, and later commands, while a customer orders.

usage: mysql_test.py FOLDER [unittest's arguments]

FOLDER has the packages or a build. The pair begins with MySQL 8.0 and ends with 8.4."""
import sys
import unittest

from harness import mysql
from harness.programs import build_folder
from harness.scenarios import NEW, SPENT, Scenarios, given
from harness.system.mysql_package import install_mysql
from harness.system.packages import INSTALL, make_packages
from harness.system.shop_case import ShopCase

FOLDER = build_folder("build/release")
EARLIER, LATER = (mysql.FETCHED / release for release in ("8.0.33", "8.4.2"))


class OnMysql(ShopCase, Scenarios):
    @classmethod
    def setUpClass(cls):
        packages = FOLDER if any(FOLDER.glob("*.deb")) else make_packages("deb", FOLDER)
        cls.open_shop(packages, shared=mysql.FETCHED)
        for name in ("db1", "db2"):
            install_mysql(cls.shop.machine(name), EARLIER)

    @given(NEW, leaves="MySQL 8.0")
    def test_two_machines_become_a_pair_without_mariadb(self):
        self.at("web", f"{INSTALL} python3-cryptography")  # for caching_sha2_password
        self.sql("db1", "SET GLOBAL event_scheduler=OFF; CREATE DATABASE jobs; "
                        "CREATE EVENT jobs.tick ON SCHEDULE EVERY 1 DAY DO DO 1")
        self.at("db1", f"{INSTALL} /packages/*.deb")
        self.assertIn("1 scheduled events will begin to run", self.at("db1", "systole mysql create 2>&1 || true"))
        self.sql("db1", "SET GLOBAL event_scheduler=ON")
        self.make_pair()
        self.at("db1", "test ! -e /usr/sbin/mariadbd")
        encrypts = "SELECT SSL_ALLOWED FROM performance_schema.replication_connection_configuration"
        self.assertEqual(self.sql("db2", encrypts), "YES")

    @given("MySQL 8.0")
    def test_the_password_is_changed(self):
        primary, other = self.until_well()
        self.at(other, "systole mysql password --yes")
        self.until_well()

    @given("MySQL 8.0")
    def test_a_switchover(self):
        primary, other = self.until_well()
        self.at(primary, "systole mysql switch")
        self.until_well(other)
        self.nothing_lost()

    @given("MySQL 8.0")
    def test_the_primary_loses_power_and_rejoins(self):
        primary, other = self.until_well()
        identity = "grep identity /var/lib/mysql/systole_manifest"
        before = self.at(primary, identity)
        self.shop.machine(primary).pull_plug()
        self.until_status(other, 1, f"primary on {other}")
        self.until_ordered()
        self.shop.plug_in([primary])
        self.until_rejoined(primary, other)
        self.assertEqual(self.at(primary, identity), before)
        self.nothing_lost()

    @given("MySQL 8.0")
    def test_the_replica_gets_a_new_copy(self):
        primary, other = self.until_well()
        self.at(other, "systole mysql reseed --yes")
        self.until_well(primary)
        self.nothing_lost()

    @given("MySQL 8.0", leaves="MySQL 8.4")
    def test_both_servers_are_upgraded(self):
        primary, other = self.until_well()
        for name in (other, primary):
            self.at(name, "systole mysql upgrade --begin --yes")
            self.at(name, f"ln -sfn {LATER} /opt/mysql")
            self.at(name, "systole mysql upgrade --yes")
        self.until_well(other)
        self.assertIn("MySQL 8.4.2", self.at(other, "systole mysql status"))

    @given("MySQL 8.4")
    def test_nothing_is_lost(self):
        self.until_ordered()
        self.nothing_lost()

    @given("MySQL 8.4", leaves=SPENT)
    def test_both_servers_leave(self):
        primary, other = self.until_well()
        for name in (other, primary):
            self.at(name, "systole mysql leave --yes")
            self.assertEqual(self.sql(name, "SHOW DATABASES LIKE 'systole'"), "")
        self.assertEqual(self.sql(primary, "SELECT STATUS FROM information_schema.EVENTS"), "ENABLED")


if __name__ == "__main__":
    if not all((each / "bin/mysqld").exists() for each in (EARLIER, LATER)):
        print("MySQL is not installed: see docs/guides/building.md")
        sys.exit(77)
    unittest.main(verbosity=2, failfast=True)
