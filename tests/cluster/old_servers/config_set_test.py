#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""`join` and `systole config set` give all servers the same settings.

usage: config_set_test.py BUILD_FOLDER [unittest's arguments]"""
import os
import re
import unittest

from harness.cluster import VIP
from harness.debian import BareMachines
from harness.programs import build_folder
from harness.scenarios import NEW, SPENT, Scenarios, given
from harness.waiting import wait_until

BUILD = build_folder()
PATIENCE = 240  # s
NODES = ("n1", "n2")
DRY_RUN = 107
REPLACED = "one server was installed again"
FOLDER = "etc/mysql/mariadb.conf.d"
CNF = """[mysqld]
max_connections = 90
optimizer_switch = derived_merge=off
lower_case_table_names = 1
myisam_sort_buffer_size = 100T
sysdate-is-now
hot.key_buffer_size = 1M
performance_schema = ON
performance_schema_digests_size = 77
performance-schema-instrument = 'stage/%=ON'
"""


class Cases:
    maxDiff = None

    @classmethod
    def setUpClass(cls):
        machines = type("Shop", (BareMachines,), {"product": cls.product})
        cls.shop = shop = machines(BUILD, f"cs{os.getpid() % 10000}", BUILD / f"config-set-{cls.product}", nodes=3,
                                   deadtime=5000)
        cls.addClassCleanup(shop.stop)
        shop.lay_out("", "")
        shop.rig.disk("n1", f"{FOLDER}/60-shop.cnf").write_text(CNF + cls.cnf)
        for node in shop.names:
            shop.rig.poweron(node)
        shop.at_once(lambda node: node in NODES and shop.install(node))
        assert shop.sql("n1", cls.sql, PATIENCE) is not None
        cls.setup = shop.at("n1", "systole", "init", "--database", f"{VIP}/24", "--deadtime", "5000").stdout
        for node, command in zip(("n2", "n3"), re.findall(r"systole (join (?:--witness )?\S+)", cls.setup)):
            cls.setup += shop.at(node, "systole", *command.split()).stdout

    def setUp(self):
        super().setUp()
        self.until_well()

    def until_well(self):
        def status():
            return self.shop.at("n1", "systole", "status", check=False).stdout
        wait_until(lambda: "All is well." in status(), PATIENCE, "all to be well", 0.5, status)
        self.primary = wait_until(self.shop.primary, PATIENCE, "a primary")
        self.replica, = set(NODES) - {self.primary}

    def systole(self, *words, node=None, codes=(0,)):
        done = self.shop.at(node or self.primary, "timeout", PATIENCE, "systole", *words, check=False)
        self.assertIn(done.returncode, codes, f"systole {' '.join(words)}\n{done.stdout}{done.stderr}")
        return done.stdout + done.stderr

    def set(self, *settings, words=("--yes",), **more):
        return self.systole("config", "set", *(f"db.server.{each}" for each in settings), *words, **more)

    def refusal(self, setting):
        return self.set(setting, codes=set(range(1, 124)) - {DRY_RUN})

    def assert_on_both(self, columns, *expected):
        self.assertEqual([self.shop.sql(node, "SELECT " + columns, PATIENCE) for node in NODES], [[list(expected)]] * 2)

    def state(self):
        """Returns the process and the variables of each server."""
        query = "SHOW GLOBAL VARIABLES WHERE Variable_name NOT RLIKE 'gtid|^rpl_|sync_relay_log'"
        return {(node, *row) for node in NODES
                for row in [[self.shop.server(node)], *self.shop.sql(node, query, PATIENCE)]}

    def test_join_takes_options_that_no_variable_shows(self):
        self.assert_on_both("SLEEP(0.01) + (SYSDATE(6) = NOW(6)), @@hot.key_buffer_size, "
                            "@@performance_schema_digests_size", "1", "1048576", "77")
        self.assert_on_both("DISTINCT ENABLED FROM performance_schema.setup_instruments WHERE NAME LIKE 'stage/sql/%'",
                            "YES")
        self.assertRegex(self.setup, r"myisam_sort_buffer_size = \d+ is left out")
        self.assert_options_of_the_product()

    def test_mistakes_and_dangers_are_refused(self):
        before, settings = self.state(), self.systole("config", "show")
        for setting, why in {
                "max_conections=5": "did you mean max_connections?", "default_time_zone=+01:00": "mean time_zone?",
                "use=root": "has no variable", "loose_user=root": "has no variable", "init_file=/a": "run code",
                "max_connections=many": "does not accept", "max_connections=0": "does not accept",
                "time_zone=Mars/Olympus": "does not accept", "lc_time_names=xx_XX": "does not accept",
                "sql_mode=ANSI', GLOBAL time_zone='+01:00": "does not accept", "sql_mode=ANSI;user=root": "without ;",
                "innodb_ft_min_token_size=99": "it would use 16", "innodb_ft_min_token_size=x": "would not start",
                "innodb_rollback_on_timeout=maybe": "it would use", "innodb_buffer_pool_size=900T": "memory",
                "innodb_log_file_size=900T": "are free",
                "foreign_key_checks=0": "no option", "collation_server=latin2_bin": "together",
                "sync_binlog=0": "the cluster controls", "port=1": "one machine",
                "lower_case_table_names=0": "existing data", **self.refused}.items():
            with self.subTest(setting):
                self.assertIn(why, self.refusal(setting))
        self.assertEqual(self.systole("config", "show"), settings)
        self.assertEqual(self.state(), before)
        self.assertEqual(list(self.shop.rig.disk(self.primary, "var/tmp").glob("systole*")), [])

    def test_dynamic_variables_change_at_once_and_back(self):
        before = self.state()
        settings = ("max_connections=200", "time_zone=+05:45", "sql_mode=''", "tmp_table_size=3M", "local_infile=true",
                    "long_query_time=0.5", "optimizer_switch=index_merge=off", "optimizer_trace=enabled=on",
                    "character_set_server=latin2", "collation_server=latin2_bin", "lc_time_names=de_DE", self.dynamic)
        self.assertNotIn("by a restart", self.set(*settings, words=(), codes=(DRY_RUN,)))
        self.assertEqual(self.state(), before)
        self.set(*settings, node=self.replica)
        self.assert_on_both("@@max_connections, @@time_zone, LENGTH(@@sql_mode), @@tmp_table_size, @@collation_server, "
                            "@@optimizer_switch RLIKE 'index_merge=off.*derived_merge=off'",
                            "200", "+05:45", "0", "3145728", "latin2_bin", "1")
        self.assert_on_both(*("@@global." + self.dynamic).split("="))
        self.assertIn("\ndb.server.sql_mode=''\n", self.systole("config", "show"))
        self.systole("config", "undo", "--yes", node=self.replica)
        self.assertEqual(self.state(), before)

    def test_other_variables_restart_the_servers_in_turn(self):
        replica = self.replica
        said = self.set("innodb_ft_min_token_size=2", "max_connections=120", "max_user_connections=99", self.dynamic)
        self.systole("mysql", "leave", codes=(DRY_RUN,))  # it is refused until the restart has ended
        self.assertRegex(said, r"at once.* max_connections.*\n.*with one switchover: innodb_ft_min_token_size")
        self.assert_on_both("@@innodb_ft_min_token_size, @@max_connections, @@max_user_connections", "2", "120", "99")
        self.assert_on_both(*("@@global." + self.dynamic).split("="))
        self.until_well()
        self.assertEqual(self.primary, replica)
        self.assertIn("by a restart", self.set("innodb_ft_min_token_size=", words=(), codes=(DRY_RUN,)))
        self.set("max_connections=")
        self.assert_on_both("@@innodb_ft_min_token_size, @@max_connections", "2", "90")

    def test_a_node_that_was_off_gets_them(self):
        if self.shop.is_mysql:
            self.assertEqual(self.shop.sql(self.replica, "SET PERSIST wait_timeout = 500", PATIENCE), [])
        self.shop.at(self.replica, "sync", "-f", "/var/lib/mysql")
        self.shop.rig.poweroff(self.replica)
        wait_until(lambda: f'"{self.replica}"' not in self.shop.at(
            self.primary, "attrd_updater", "--query", "--all", "--name", "db-report").stdout, PATIENCE, "its loss")
        self.set("wait_timeout=777")
        self.shop.rig.poweron(self.replica)
        self.shop.at(self.replica, "/etc/init.d/systole", "start")
        self.until_well()
        self.assert_on_both("@@global.wait_timeout", "777")

    @given(NEW, leaves=REPLACED)
    def test_a_new_machine_gets_them_or_is_refused(self):
        node = self.replica
        self.set("time_zone=-03:00")
        self.systole("mysql", "leave", "--yes", node=node)
        self.shop.at(node, self.shop.service, "stop")
        self.shop.at(node, "sh", "-c", f"rm -f /{FOLDER}/[69]0-*; find /var/lib/mysql -mindepth 1 -delete")
        self.shop.install(node)
        cnf = self.shop.rig.disk(node, "etc/mysql/mariadb.cnf")
        usual = cnf.read_text()
        for line, why in {"lower_case_table_names = 0": "lower_case_table_names=0 instead of 1", **self.unfit}.items():
            cnf.write_text(f"{usual}[mysqld]\n{line}\n")
            self.assertIn(why, self.systole("mysql", "join", "--yes", node=node, codes=range(1, 124)))
        cnf.write_text(usual)
        self.assertNotIn("time_zone", self.systole("mysql", "join", "--yes", node=node))
        self.assert_on_both("@@time_zone, @@hot.key_buffer_size", "-03:00", "1048576")

    @given(REPLACED, leaves=SPENT)
    def test_the_servers_keep_them_when_they_leave(self):
        self.set("group_concat_max_len=7K")
        self.systole("mysql", "leave", "--yes", node=self.replica)
        server = self.shop.server(self.primary)
        self.set("net_read_timeout=44")
        self.assertEqual(self.shop.sql(self.primary, "SELECT @@net_read_timeout", PATIENCE), [["44"]])
        self.assertEqual(self.shop.server(self.primary), server, "a single server needs no restart either")
        self.systole("mysql", "leave", "--yes")
        self.assert_on_both("@@group_concat_max_len", "7168")


class OnMariaDB(Cases, Scenarios):
    product = "mariadb"
    cnf = "skip-character-set-client-handshake\n"
    sql = "DO 1"
    dynamic = "tx_isolation=READ-COMMITTED"
    refused = {"innodb_buffer_pool_size=2M": "a trial server does not start"}
    unfit = {"skip-partition": "partition=OFF instead of ON"}

    def assert_options_of_the_product(self):
        self.assertEqual(self.shop.at("n2", "mariadb", "--default-character-set=latin1", "-Ne",
                                      "SELECT @@character_set_client").stdout, "utf8mb4\n")


class OnMySQL(Cases, Scenarios):
    product = "mysql"
    cnf = "plugin-load-add = connection_control.so\nloose-connection-control = FORCE_PLUS_PERMANENT\n"
    sql = """INSTALL COMPONENT 'file://component_validate_password'; SET PERSIST net_retry_count = 11;
             SET GLOBAL net_retry_count = 12; SET PERSIST_ONLY performance_schema_hosts_size = 55"""
    dynamic = "validate_password.length=12"
    refused = {"net_retry_count=13": "RESET PERSIST"}
    unfit = {"skip-archive": "archive=OFF instead of ON", "plugin_dir = /tmp": "component_validate_password.so"}

    def assert_options_of_the_product(self):
        self.assert_on_both("LOAD_OPTION, @@net_retry_count, @@performance_schema_hosts_size FROM "
                            "information_schema.PLUGINS WHERE PLUGIN_NAME = 'CONNECTION_CONTROL'",
                            "FORCE_PLUS_PERMANENT", "11", "55")
        self.assertIn("net_retry_count changes from 12 to 11", self.setup)


if __name__ == "__main__":
    unittest.main(warnings="ignore")  # about open log files
