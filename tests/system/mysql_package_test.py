#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""A pair on the package mysql-server of Debian unstable, with its own unit and configuration, while a customer orders.
Meanwhile strace records what the servers access, for a comparison with the package's AppArmor profile.

usage: mysql_package_test.py BUILD_FOLDER [unittest's arguments]; exits with 77 if there is no mirror."""
import pathlib
import re
import tempfile
import unittest

from harness.programs import build_folder
from harness.scenarios import NEW, SPENT, Scenarios, given
from harness.system import accesses
from harness.system.packages import INSTALL, make_packages, need_portable
from harness.system.policies import AppArmor, unpack_from_sid
from harness.system.shop import ADDRESS
from harness.system.shop_case import DEADTIME_MS, PATIENCE, ShopCase
from harness.waiting import wait_until

BUILD = build_folder("build/release")
NODES = ("db1", "db2")
SETTINGS = "[mysqld]\\nplugin-load-add = thread_pool.so\\nterminology-use-previous = BEFORE_8_0_26\\n"
UPDATE = f"{INSTALL} --reinstall mysql-server mysql-server-core"
IDENTITY = "grep identity /var/lib/mysql/systole_manifest; stat -c '%i %W' /var/lib/mysql/shop/orders.ibd"


class OnDebiansMysql(ShopCase, Scenarios):
    maxDiff = None

    @classmethod
    def setUpClass(cls):
        cls.stock, cls.used = set(), set()  # accesses under mysql.service; under Systole
        cls.open_shop(make_packages("deb", BUILD), "sid")

    def accesses_of(self, name):
        return accesses.take(self.shop.machine(name))[1]

    @given(NEW, leaves="installed")
    def test_the_packages_are_installed_beside_the_server(self):
        self.install()
        self.at("web", f"{INSTALL} python3-cryptography")  # for caching_sha2_password
        self.at("db1", f"printf '{SETTINGS}' >/etc/mysql/conf.d/shop.cnf && sync -f /etc/mysql")
        for name in NODES:
            self.at(name, "systemctl is-active mysql && test ! -e /usr/sbin/mariadbd")
            self.at(name, f"{INSTALL} strace")
            accesses.begin(self.shop.machine(name), accesses.MYSQL)
            self.at(name, "systemctl restart mysql")
            self.stock |= self.accesses_of(name)

    @given("installed")
    def test_the_systems_client_library_is_preferred(self):
        loaded = "ldd /usr/lib/systole/systole-database-agents | grep libmariadb"
        self.assertIn("/spare/", self.at("db1", loaded))
        self.assertIn("-linux-gnu/", self.at("mon", loaded))

    @given("installed")
    def test_a_setting_that_prevents_a_start_is_rolled_back(self):
        self.sql("db1", "USE mysql; INSERT INTO time_zone VALUES (9, 'N');"
                        "INSERT INTO time_zone_name VALUES ('Gone', 9);"
                        "INSERT INTO time_zone_transition_type VALUES (9, 0, 0, 0, 'G'); SET GLOBAL time_zone = 'Gone';"
                        "DELETE FROM time_zone_name")
        said = self.at("db1", f"systole init --database {ADDRESS}/24 --deadtime {DEADTIME_MS} 2>&1", code=1)
        self.assertRegex(said, "(?s)trying without them.*Everything is as it was before")
        self.at("db1", "systemctl is-active mysql")

    @given("installed", leaves="a pair")
    def test_three_commands_make_a_lossless_pair(self):
        self.assertNotIn("WARNING", self.three_commands())
        self.until_status("db1", 0, "All is well", "mode witness", "durability lossless")
        self.shop.write("db1")
        self.until_ordered()

    @given("a pair")
    def test_logs_are_rotated(self):
        """The package's rule has the server reopen its logs only if mysql.service is active."""
        writes_to_it = ("sh", "-c", "test /var/log/mysql/error.log -ef /proc/$(cat /run/mysql/mysqld.pid)/fd/2")
        for name in self.until_well():
            self.at(name, "logrotate --force /etc/logrotate.d/mysql-server && test -s /var/log/mysql/error.log.1.gz")
            wait_until(lambda: self.shop.machine(name).run(*writes_to_it, check=False).returncode == 0, PATIENCE,
                       "the server to open the new log", every=1)
        self.until_well()

    @given("a pair")
    def test_a_disabled_redo_log_is_enabled_again(self):
        for name in self.until_well():
            self.sql(name, "ALTER INSTANCE DISABLE INNODB REDO_LOG")
            wait_until(lambda: self.sql(name, "SHOW STATUS LIKE 'innodb_redo_log_enabled'").endswith("ON"), PATIENCE,
                       "the redo log", every=1)

    @given("a pair")
    def test_a_limit_of_the_thread_pool_is_removed(self):
        for name in self.until_well():
            self.sql(name, "SET GLOBAL thread_pool_max_transactions_limit = 32")
            wait_until(lambda: self.sql(name, "SELECT @@thread_pool_max_transactions_limit") == "0", PATIENCE,
                       "the removal of the limit", every=1)

    @given("a pair", leaves="failed over")
    def test_a_primary_with_waiting_commits_rejoins_without_a_copy(self):
        primary, other = self.until_well()
        before = self.at(primary, IDENTITY)
        for name in ("mon", other):
            self.shop.cut(primary, name)
        self.until_status(other, 1, f"primary on {other}")
        self.used |= self.accesses_of(primary)
        self.shop.machine(primary).pull_plug()
        self.until_ordered()
        self.shop.join(primary)
        self.shop.plug_in([primary])
        self.until_rejoined(primary, other)
        self.at(primary, "ls /var/lib/systole/rejoin/*/*")  # the archive of the commits that waited
        self.assertEqual(self.at(primary, IDENTITY), before)
        self.nothing_lost()

    @given("failed over", leaves="restarted")
    def test_a_variable_is_changed_that_needs_a_restart(self):
        self.at("db1", "systole config set db.server.max_digest_length=2048 --yes")
        for name in self.until_well():
            self.assertEqual(self.sql(name, "SELECT @@max_digest_length"), "2048")
        self.nothing_lost()

    @given("restarted", leaves="restored")
    def test_a_backup_is_restored(self):
        """Deletes rows by mistake, and gets them back: first as another table, and then with the whole database."""
        primary, other = self.until_well()
        self.sql(primary, "CREATE TABLE shop.prices (id INT PRIMARY KEY); INSERT INTO shop.prices VALUES (1)")
        self.at(primary, "systole config set backup.to=/var/backups/db --yes")
        self.until_status(primary, 0, "last proven")
        backup = ("systole", "mysql", "backup")  # refused while the node takes its first one
        wait_until(lambda: self.shop.machine(other).run(*backup, check=False, timeout=PATIENCE).returncode == 0,
                   PATIENCE, "a second backup", every=5)
        self.shop.stop_writing()
        self.sql(primary, "INSERT INTO shop.prices VALUES (2); TRUNCATE shop.prices")

        def archived():
            listed = self.shop.machine(other).run("systole", "mysql", "restore", "--list", timeout=PATIENCE).stdout
            return re.search(r"(\S{36}:\d+).*TRUNCATE", listed)
        mistake = wait_until(archived, PATIENCE, "the mistake to be archived", every=2)[1]
        self.at(other, f"systole mysql restore --until {mistake} --table shop.prices --as shop.earlier")
        self.assertEqual(self.sql(primary, "SELECT SUM(id) FROM shop.earlier"), "3")
        self.at(other, f"systole mysql restore --until {mistake} --yes")
        for name in self.until_well():
            self.assertEqual(self.sql(name, "SELECT SUM(id) FROM shop.prices"), "3")
            self.nothing_lost(name)
        for name in NODES:
            self.used |= self.accesses_of(name)

    @given("restored")
    def test_apparmor_allows_what_the_server_does(self):
        def forbidden(rules):
            return accesses.forbidden(self.used - self.stock, "mysqld", AppArmor(root, "mysql-server", rules).allows)
        scratch = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(dir="/var/tmp")))
        root = unpack_from_sid(scratch, "mysql-server", *AppArmor.PACKAGES)
        without_ours = " ".join(forbidden(""))
        for part in (".systole-incoming/", ".systole-restore/", "/var/backups/", "/run/systole-mysql"):
            self.assertIn(part, without_ours)
        self.assertEqual(forbidden(self.at("db1", f"cat /{AppArmor.DROP_IN}")), [])

    @given("restored", leaves="updated")
    def test_the_package_is_updated_in_standby_and_in_service(self):
        """This also ends the recording."""
        other = self.until_well()[1]
        before = [self.at(name, IDENTITY) for name in NODES]
        self.at(other, f"systole mysql upgrade --begin --yes && {UPDATE} && systole mysql upgrade --yes")
        self.until_well()
        self.at(other, f"systole mysql switch && {UPDATE} && runuser -u nobody -- test -S /run/mysqld/mysqld.sock")
        wait_until(lambda: "replaced" in self.at(other, "systole status || true"), PATIENCE, "the hint", every=2)
        self.at(other, "systole mysql upgrade --yes")
        self.assertEqual(self.until_well()[1], other)
        self.assertEqual([self.at(name, IDENTITY) for name in NODES], before)

    @given("updated", leaves=SPENT)
    def test_both_servers_return_to_their_unit(self):
        for name in reversed(self.until_well()):
            self.at(name, "systole mysql leave --yes && systemctl is-active mysql")
            self.nothing_lost(name)


if __name__ == "__main__":
    need_portable(BUILD)
    unittest.main(verbosity=2, failfast=True)
