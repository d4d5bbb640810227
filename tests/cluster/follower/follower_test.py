#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""moving-in.md and remote-copy.md, while clients write. n1 and n2 are the pair, n3 is its witness, and n4 is
the old server or the remote copy.

usage: follower_test.py BUILD_FOLDER [--mysql] [unittest's arguments]"""
import os
import pathlib
import random
import re
import shlex
import sys
import threading
import time
import unittest

from harness import mysql
from harness.clients.applications import SHOP_SQL, Applications
from harness.cluster import VIP
from harness.debian import USER_SQL, BareMachines
from harness.delay_line import LongDistance
from harness.episodes import SEED, Generator, Server
from harness.own_tables import expect_stable_tables
from harness.programs import build_folder, logs_of
from harness.scenarios import NEW, SPENT, Scenarios, given
from harness.waiting import Failure, wait_until
from harness.work import Galera

BUILD = build_folder()
ON_MYSQL = "--mysql" in sys.argv and not sys.argv.remove("--mysql")
PATIENCE = int(os.environ.get("SYSTOLE_TEST_PATIENCE", 300))  # s
INIT = ("init", "--database", f"{VIP}/24", "--deadtime", "3000")
OLD_SHOP = pathlib.Path(__file__).with_name("old_shop.sql").read_text()
ADMIN = "CREATE USER mover IDENTIFIED BY 'it''s me'; GRANT ALL ON *.* TO mover WITH GRANT OPTION;"
PASSWORD = "it's me\n"
NOT_FOLLOWED = ("statement format", "XA", "tables without transactions", "compressed events")
OLD_ROWS = """USE `old-shop`; SELECT id, f * 1e0, d, n, b + 0, e + 0, s, day, at, y, HEX(l), u, COLLATION(u),
  SHA2(x, 256), HEX(g), twice FROM kinds; SELECT f * 1e0, page FROM visits; SELECT * FROM sessions;
  SELECT gross(1), sorted(''); SELECT * FROM sales;
  /*M! SELECT id, n, hidden, row_start, row_end FROM bills FOR SYSTEM_TIME ALL */;
  SELECT TRIGGER_NAME FROM information_schema.TRIGGERS WHERE TRIGGER_SCHEMA = SCHEMA()
  ORDER BY EVENT_OBJECT_TABLE, ACTION_ORDER"""
ZONE = """USE mysql; INSERT time_zone VALUES (1, 'N'); INSERT time_zone_name VALUES ('Shop/Town', 1);
  INSERT time_zone_transition_type VALUES (1, 0, 3600, 0, 'ST'); SET GLOBAL time_zone = 'Shop/Town'"""
LEDGER = "SELECT COUNT(*), SUM(CRC32(CONCAT_WS(' ', id, writer, seq, mark))) FROM demo.ledger"


class Sites(BareMachines):
    product = "mysql" if ON_MYSQL else "mariadb"


class Case(Scenarios):
    maxDiff = 5000
    servers = ("n1", "n2", "n4")

    @classmethod
    def setUpClass(cls):
        print(f"SYSTOLE_TEST_SEED={SEED}", file=sys.stderr)
        cls.pair = pair = Sites(BUILD, f"fo{os.getpid() % 10000}", logs_of(cls, BUILD), nodes=5)
        cls.addClassCleanup(pair.stop)
        pair.lay_out("", "")
        cls.configure()
        for node in pair.names:
            pair.rig.poweron(node)
        pair.at_once(lambda node: node in cls.servers and pair.install(node))
        pair.names = ["n1", "n2"]

    @classmethod
    def configure(cls):
        """Changes the disks of the machines before they run."""

    def systole(self, node, *words, code=0, data=PASSWORD):
        done = self.pair.at(node, "timeout", PATIENCE, "systole", *words, check=False, data=data)
        with open(self.pair.logs / "commands", "a") as log:
            print(f"{node}# systole {shlex.join(words)}\n{done.stdout}{done.stderr}", file=log)
        self.assertEqual(min(done.returncode, 1), code, f"{node}# systole {words}\n{done.stdout}{done.stderr}")
        return done.stdout + done.stderr

    def server(self, node):
        return Server(self.pair, f"/proc/{self.pair.rig.pid(node)}/root/run/mysqld/mysqld.sock")

    def sql(self, node, text):
        return self.server(node).sql(text)

    def as_client(self, node, user, text):
        """Returns the error, or ""."""
        return self.pair.at("cl", "mariadb", "--no-defaults", "-h", self.pair.rig.address(node), f"-u{user}",
                            f"-p{user}", "-e", text, check=False).stderr

    def until(self, what, condition):
        def state():
            return "".join(self.pair.at(node, "systole", "status", check=False).stdout for node in self.servers
                           if self.pair.rig.pid(node))
        return wait_until(condition, PATIENCE, what, 0.3, state)

    def copy(self, node):
        return ((self.pair.status(node, PATIENCE) or {}).get("following") or [{"summary": "", "as_of_s": 0}])[0]

    def until_said(self, node, words):
        self.until(f"'{words}' in the status on {node}", lambda: words in self.copy(node)["summary"])

    def until_current(self, node):
        now = time.time()
        self.until(f"the copy on {node} to be current",
                   lambda: (copy := self.copy(node))["as_of_s"] > now and copy["stage"] == "following")

    def primary(self):
        with self.pair.paced():
            return self.until("a primary and a replica in sync", self.pair.redundant)

    def complete_pair(self, said):
        for node, line in zip(("n2", "n3"), re.findall(r"systole (join .*)", said)):
            self.systole(node, *line.split())

    def boot(self, node):
        self.pair.rig.poweron(node)
        self.pair.at(node, "/etc/init.d/systole", "start")

    def fail_over(self):
        self.pair.rig.poweroff(former := self.primary())
        self.until("a failover", self.pair.primary)
        self.boot(former)

    def expect_read_only(self, node):
        for user in ("clerk", "boss"):
            self.assertEqual(self.as_client(node, user, "SELECT COUNT(*) FROM `old-shop`.child"), "")
            self.assertIn("denied", self.as_client(node, user, "DELETE FROM `old-shop`.child"))

    def expect_nothing_lost(self, *nodes):
        self.assertTrue(self.pair.acknowledged())
        found = self.pair.verify(PATIENCE, nodes)
        self.assertEqual({node: counts["lost"] for node, counts in found.items()}, dict.fromkeys(nodes, 0))

    def run_episodes(self, node):
        """The old server has no GTIDs."""
        for episode in Generator(self.pair).episodes(node, NOT_FOLLOWED + ("Y chosen",) * (node == "n4")):
            list(episode)

    def expect_same_dump(self, source, copy):
        """By the vendor's program, and so independently of the follower's own comparison."""
        dumps = [[re.sub(r"CHARACTER SET \w+ (?=COLLATE)", "", line) for line in self.server(node).contents()
                  if not re.match(r"[a-z_]+ ", line)] for node in (source, copy)]
        self.assertEqual(*dumps)


class MovingIn(Case):
    old_servers = ("n4",)
    old_options = "bind-address = 0.0.0.0\nevent-scheduler = ON\ngroup-concat-max-len = 4321\n"

    @classmethod
    def configure(cls):
        cls.set_options("n4", "skip-log-bin\n")

    @classmethod
    def set_options(cls, node, lines):
        cls.pair.rig.disk(node, "etc/mysql/mariadb.conf.d/99-old.cnf").write_text(f"[mysqld]\n{cls.old_options}{lines}")

    def restart_source(self):
        self.pair.at("n4", self.pair.service, "stop")
        self.set_options("n4", "log-bin = old\nserver-id = 1\nbinlog-format = ROW\n")
        self.pair.at("n4", self.pair.service, "start")

    def stop_source(self):
        self.pair.at("n4", self.pair.service, "stop")

    def start_clients(self):
        self.pair.start_writers(self.pair.rig.address(self.old_servers[-1]), rate=40)

    def cut_over(self, *words, **more):
        return self.systole(self.primary(), "mysql", "cutover", *words, **more)

    @given(NEW, leaves="following")
    def test_a_pair_is_filled_while_the_source_serves(self):
        self.sql("n4", USER_SQL + SHOP_SQL + ADMIN + OLD_SHOP)
        init = (*INIT, "--from", "mover@" + self.pair.rig.address("n4"))
        self.assertIn("--from-ca none", self.systole("n1", *init, code=1))
        self.pair.at("n1", "sh", "-c", "openssl req -x509 -newkey ed25519 -nodes -subj /CN=x -keyout /dev/null "
                                       "-out /run/old.pem")
        self.assertRegex(self.systole("n1", *init, "--from-ca", "/run/old.pem", code=1), "TLS|SSL")
        certificate = self.pair.rig.disk("n4", "var/lib/mysql/server-cert.pem")  # MySQL 8 generates it
        if certificate.exists():
            self.pair.at("n1", "tee", "/run/old.pem", data=certificate.read_text())
        init += ("--from-ca", "/run/old.pem" if certificate.exists() else "none")
        self.assertIn("Access denied", self.systole("n1", *init, code=1, data="wrong\n"))
        self.sql("n4", "XA START 'x'; DELETE FROM `old-shop`.child; XA END 'x'; XA PREPARE 'x'; XA ROLLBACK 'x'")
        self.assertRegex(self.systole("n1", *init, code=1), r"(?s)add log_bin.*XA\s+transactions")
        self.restart_source()
        self.sql("n1", "CREATE DATABASE mine; CREATE TABLE mine.t (id INT)")
        self.assertIn("'mine'", self.systole("n1", *init, code=1))
        self.sql("n1", "DROP DATABASE mine")
        self.sql("n4", ZONE + "; SET time_zone = DEFAULT; INSERT `old-shop`.sales (at) VALUES ('2026-06-02 00:30:00')")
        self.start_clients()
        self.sql("n4", "CREATE EVENT mysql.tidy ON SCHEDULE EVERY 1 YEAR DO DO 0;"
                       "INSERT mysql.db (Host, Db, User, Select_priv) VALUES ('10.%', 'old-shop', 'teller', 'Y');"
                       "/*M! INSERT mysql.global_priv VALUES ('%', 'unloaded', '{}') */")
        said = self.systole("n1", *init)
        self.assertEqual(re.findall(r"NOT\s+COPIED:\s+(.*)\.", said), ["mysql.tidy", "teller@10.%"])
        self.until_current("n1")
        self.complete_pair(said)
        self.assertIn("Nothing had to be changed", self.systole("n1", *init))
        self.expect_read_only("n1")
        self.assertEqual(self.sql("n2", "SELECT @@group_concat_max_len, @@time_zone"), [["4321", "Shop/Town"]])
        self.assertEqual(self.sql("n2", OLD_ROWS), self.sql("n4", OLD_ROWS))
        expect_stable_tables(self.server("n2").sql, "canary", "record", "source", "source_state", "source_steps")

    @given("following")
    def test_everyday_and_hostile_statements_are_followed(self):
        self.sql("n4", "USE `old-shop`; UPDATE kinds SET x = REVERSE(x); DELETE FROM visits LIMIT 1; DROP VIEW broken;"
                       "INSERT sessions VALUES (2); CREATE TABLE late (id INT PRIMARY KEY) ENGINE = MyISAM;"
                       "CREATE TABLE saved ENGINE = InnoDB COMMENT 'START TRANSACTION' SELECT id FROM kinds;"
                       "INSERT sales (at) VALUES ('2026-07-02 00:30:00');"
                       "INSERT late VALUES (1); FLUSH BINARY LOGS; CREATE TEMPORARY TABLE x (id INT);"
                       "/*M! RENAME TABLE x TO y */; SET GLOBAL div_precision_increment = 7; FLUSH PRIVILEGES")
        self.run_episodes("n4")
        self.until_current(primary := self.primary())
        self.assertEqual(self.sql(primary, OLD_ROWS), self.sql("n4", OLD_ROWS))
        self.assertEqual(self.sql(primary, "SHOW TABLE STATUS IN `old-shop` WHERE Engine <> 'InnoDB'"), [])
        self.until("a note", lambda: "db.server.div_precision_increment='7'" in self.cut_over(code=1))

    @given("following")
    def test_no_definition_runs_twice_after_kills_and_a_failover(self):
        self.sql("n4", "USE demo; CREATE TABLE a (id INT PRIMARY KEY); CREATE TABLE b LIKE a")
        primary, ended = self.primary(), threading.Event()

        def swap():
            for number in range(PATIENCE * 10):
                self.sql("n4", f"USE demo; RENAME TABLE a TO c, b TO a, c TO b; INSERT a VALUES ({number})")
                if ended.wait(0.2):
                    break
        swapper = threading.Thread(target=swap)
        self.until_current(primary)
        holder = self.pair.background("holder", primary, "mariadb", "-e", "LOCK TABLE demo.a READ; DO SLEEP(9999)")
        running = "SELECT ID FROM information_schema.PROCESSLIST WHERE INFO LIKE '{}%'"
        (session,), = self.until("the lock", lambda: self.sql(primary, running.format("DO SLEEP")))
        swapper.start()
        self.addCleanup(ended.set)
        self.until("the follower to wait", lambda: self.sql(primary, running.format("RENAME")))
        pid = self.pair.at(primary, "sh", "-c", "cat /run/resource-agents/*follower.pid").stdout.split()[0]
        self.assertEqual(self.pair.at(primary, "ps", "-o", "user=", pid).stdout.strip(), "mysql")
        self.pair.at(primary, "sh", "-c", f"kill -STOP {pid}; mariadb -e 'KILL {session}'")
        holder.wait()
        del self.pair.children["holder"]
        self.until_current(primary)
        self.fail_over()
        ended.set()
        swapper.join()
        self.until_current(primary := self.primary())
        self.assertEqual(*(self.sql(node, "SELECT * FROM demo.a") for node in ("n4", primary)))
        self.expect_read_only(primary)

    @given("following")
    def test_a_source_that_loses_the_end_of_its_log(self):
        file, size, *_ = self.sql("n4", "SHOW BINARY LOGS")[-1]
        self.until_current(primary := self.primary())
        self.stop_source()
        os.truncate(self.pair.rig.disk("n4", f"var/lib/mysql/{file}"), int(size))
        self.pair.at("n4", self.pair.service, "start")
        self.sql("n4", "SET GLOBAL time_zone = 'Shop/Town'")
        self.until_current(primary)

    @given("following")
    def test_a_source_whose_log_is_reset(self):
        self.sql("n4", "FLUSH BINARY LOGS; CREATE TABLE demo.reset (id INT PRIMARY KEY)")
        self.until_current(primary := self.primary())
        self.sql("n4", "RESET MASTER; INSERT demo.reset VALUES (1)")
        self.until_said(primary, "log was reset")
        self.systole(primary, "mysql", "reseed", "--source", "--yes")
        self.until_current(primary)

    @given("following")
    def test_a_write_that_a_restart_hides_is_noticed(self):
        self.sql("n4", "CREATE TABLE demo.hidden (id SERIAL); SET sql_log_bin = 0; INSERT demo.hidden VALUES (1)")
        self.stop_source()
        self.pair.at("n4", self.pair.service, "start")
        self.sql("n4", "SET GLOBAL time_zone = 'Shop/Town'")
        self.until_said(primary := self.primary(), "differs from the source in `demo`.`hidden`")
        self.systole(primary, "mysql", "reseed", "--source", "--yes")
        self.until_current(primary)

    @given("following")
    def test_a_stuck_copy_is_a_problem_at_once(self):
        self.sql(primary := self.primary(), "CREATE TABLE demo.twice (id INT PRIMARY KEY)")
        self.sql("n4", "CREATE TABLE demo.twice (id INT PRIMARY KEY)")
        self.until_said(primary, "cannot be applied")
        self.assertRegex(self.systole(primary, "status"), "(?s)reseed --source.*there are problems")
        self.sql(primary, "DROP TABLE demo.twice")
        self.until_current(primary)
        self.assertNotIn("cannot be applied", self.copy(primary)["summary"])

    @given("following")
    def test_a_reader_in_the_way_is_named_and_ended(self):
        self.sql("n4", "CREATE TABLE demo.held (id INT PRIMARY KEY)")
        self.until_current(primary := self.primary())
        reader = threading.Thread(target=self.as_client, daemon=True,
                                  args=(primary, "boss", "BEGIN; SELECT * FROM demo.held; DO SLEEP(999)"))
        reader.start()
        self.until("the reader", lambda: "SLEEP(999)" in str(self.sql(primary, "SHOW PROCESSLIST")))
        self.sql("n4", "DROP TABLE demo.held")
        self.until_said(primary, "(boss@")
        self.until_current(primary)

    @given("following")
    def test_a_copy_that_differs_does_not_take_over(self):
        self.sql("n4", "CREATE TABLE demo.prices (id SERIAL, j JSON); INSERT demo.prices VALUES (1, '[1.05]')")
        self.until_current(self.primary())
        self.sql(self.primary(), "DELETE FROM `old-shop`.child; UPDATE demo.prices SET j = '[15]'")
        self.assertIn("differs from the source in `demo`.`prices`, `old-shop`.`child`", self.cut_over("--yes", code=1))
        self.assertEqual(self.as_client("n4", "clerk", "INSERT `old-shop`.child VALUES (1)"), "")
        self.systole(self.primary(), "mysql", "reseed", "--source", "--yes")
        self.until_current(self.primary())

    @given("following")
    def test_grants_with_another_meaning_prevent_the_cutover(self):
        if not self.sql("n4", "SHOW VARIABLES LIKE 'partial_revokes'"):
            return
        self.sql("n4", "SET PERSIST partial_revokes = ON; REVOKE UPDATE ON mysql.* FROM boss")
        self.until_said(primary := self.primary(), "partial_revokes")
        self.assertIn("partial_revokes", self.cut_over("--yes", code=1))
        self.systole(primary, "config", "set", "db.server.partial_revokes=ON", "--yes")
        self.until("the accounts", lambda: "partial_revokes" not in self.copy(primary)["summary"])
        self.sql("n4", "GRANT UPDATE ON mysql.* TO boss")
        self.until_current(primary)

    @given("following")
    def test_a_missing_view_or_unique_key_is_a_difference(self):
        self.sql("n4", "USE demo; CREATE TABLE keyed (id INT PRIMARY KEY, n INT UNIQUE); CREATE VIEW shown AS SELECT 1")
        self.sql("n4", "CREATE DATABASE archived; /*!80022 ALTER DATABASE archived READ ONLY = 1 */")
        self.addCleanup(self.sql, "n4", "/*!80022 ALTER DATABASE archived READ ONLY = 0 */; DROP DATABASE archived")
        self.until_current(primary := self.primary())
        self.sql(primary, "DROP VIEW demo.shown; ALTER TABLE demo.keyed DROP KEY n")
        self.assertIn("VIEW `demo`.`shown`, `demo`.`keyed`", self.cut_over("--yes", code=1))
        self.systole(primary, "mysql", "reseed", "--source", "--yes")
        self.until_current(primary)

    @given("following")
    def test_constraints_that_only_the_copy_has_are_noticed(self):
        self.sql("n4", "USE demo; CREATE TABLE loose (id INT PRIMARY KEY) ENGINE = MyISAM; INSERT loose VALUES (0);"
                       "ALTER TABLE loose ADD FOREIGN KEY (id) REFERENCES `old-shop`.kinds (id) ON DELETE CASCADE")
        self.until_said(primary := self.primary(), "`demo`.`loose`")
        self.sql("n4", "DROP TABLE demo.loose")
        self.systole(primary, "mysql", "reseed", "--source", "--yes")
        self.until_current(primary)

    @given("following")
    def test_later_time_zones_and_accounts_with_host_names_work(self):
        for node in ("n1", "n2"):
            self.assertEqual(self.sql(node, "SELECT @@skip_name_resolve"), [["0"]])
        self.sql("n4", "INSERT mysql.time_zone_name VALUES ('Shop/Village', 1)")
        self.until("the zone", lambda: self.sql("n2", "SELECT 1 FROM mysql.time_zone_name WHERE Name LIKE '%Village'"))
        self.assertEqual(self.sql("n2", "SELECT HOUR(CONVERT_TZ('2020-01-01', '+00:00', 'Shop/Village'))"), [["1"]])

    @given("following")
    def test_stored_steps_cannot_misuse_the_administrators_password(self):
        self.sql("n4", "ALTER USER boss ACCOUNT LOCK")
        plant = "UPDATE systole.source_state SET stage = 'closing', serial = serial + 1; INSERT systole.source_steps " \
                "SET list = 4, text = 'boss@%\\0a`; CREATE USER planted; -- @%', context = 'general_log', " \
                "db = '{}:3306'"
        self.sql(primary := self.primary(), plant.format(self.pair.rig.address("n3")))
        self.assertIn("name it with --nodes", self.cut_over("--cancel", code=1))
        self.sql(primary, "DELETE FROM systole.source_steps WHERE list = 4")
        self.sql(primary, plant.format(self.pair.rig.address("n4")))
        self.cut_over("--cancel")
        self.assertEqual(self.as_client("n4", "boss", "DO 1"), "")
        self.assertEqual(self.sql("n4", "SELECT 1 FROM mysql.user WHERE User = 'planted' OR @@general_log"), [])

    @given("following")
    def test_no_session_stays_read_only_after_a_cancelled_cutover(self):
        if not self.sql("n4", "SELECT 1 FROM DUAL WHERE 0 /*M! + 1 */"):
            return
        self.sql("n4", "SET GLOBAL tx_read_only = ON")
        reader = threading.Thread(target=self.as_client, args=("n4", "boss", "DO SLEEP(999)"), daemon=True)
        reader.start()
        self.until("the session", lambda: "SLEEP(999)" in str(self.sql("n4", "SHOW PROCESSLIST")))
        self.sql(self.primary(), "UPDATE systole.source_state SET stage = 'closing', serial = serial + 1; INSERT "
                                 "systole.source_steps SET list = 4, text = '', context = 'tx_read_only', "
                                 f"db = '{self.pair.rig.address('n4')}:3306'")
        self.cut_over("--cancel")
        self.assertNotIn("SLEEP(999)", str(self.sql("n4", "SHOW PROCESSLIST")))

    @given("following")
    def test_a_source_that_is_open_again_is_not_taken_over(self):
        self.until_current(primary := self.primary())
        self.sql(primary, "UPDATE systole.source_state SET stage = 'draining', serial = serial + 1")
        self.until_said(primary, "opened again")
        self.expect_read_only(primary)
        self.assertIn("cancelled", self.cut_over("--yes", code=1))
        self.until_current(primary)

    @given("following", leaves=SPENT)
    def test_a_resumed_cutover_notices_writes_on_the_old_server(self):
        self.pair.end_children("writers")
        self.sql("n4", "SET GLOBAL event_scheduler = OFF; SET GLOBAL read_only = 1")
        self.until_current(primary := self.primary())
        self.sql(primary, "UPDATE systole.source_state SET stage = 'opening', serial = serial + 1")
        for by_hand in ("SET GLOBAL read_only = 0", "CREATE DATABASE later; SET GLOBAL read_only = 1"):
            self.sql("n4", by_hand)
            for option in ("--yes", "--cancel"):
                self.assertRegex(self.cut_over(option, code=1), r"(?s)MAY LACK WRITES.*opened\s+again")
        self.stop_source()
        self.assertRegex(self.cut_over("--yes", code=1), r"cannot\s+be\s+asked")
        self.assertIn("accepts writes", self.cut_over("--force", "--yes"))

    @given("following", leaves=SPENT)
    def test_the_cutover_loses_nothing_and_closes_the_source(self):
        self.assertIn("dry run", self.cut_over(code=1))
        self.sql(primary := self.primary(), "UPDATE systole.source_state SET stage = 'comparing', serial = serial + 1")
        self.until_said(primary, "(closing)")  # as if the command had been killed
        self.sql("n4", "CREATE USER late IDENTIFIED BY 'late'; REVOKE SELECT ON *.* FROM boss")
        print(re.search("pause of .*? s", self.cut_over("--yes"))[0], end=" ", file=sys.stderr)
        primary = self.primary()
        for node in self.old_servers:
            self.assertIn("locked", self.as_client(node, "boss", "DO 1"))
            self.assertRaises(Failure, self.sql, node, "DELETE FROM demo.ledger")
        self.pair.end_children("writers")
        self.expect_nothing_lost("n1", "n2")
        self.expect_same_dump("n4", primary)
        self.assertEqual(self.as_client(primary, "clerk", "USE `old-shop`; SELECT * FROM a; DELETE FROM child"), "")
        self.assertEqual(self.as_client(primary, "teller", "USE `old-shop`; INSERT narrowed VALUES (1);"
                                                           "SELECT id FROM narrowed"), "")
        self.assertIn("locked", self.as_client(primary, "former", "DO 1"))
        self.assertEqual(self.sql(primary, "SELECT authentication_string FROM mysql.user WHERE User LIKE 'debian%' "
                                           "AND authentication_string <> ''"), [])
        self.assertEqual(self.as_client(primary, "late", "DO 1"), "")
        self.assertIn("denied", self.as_client(primary, "boss", "SELECT * FROM demo.ledger"))
        face = "USE `old-shop`; INSERT moods (id) VALUES (1); SELECT face, size * 1e0 FROM moods WHERE id = 1"
        self.assertEqual(self.sql(primary, face), [["😀?", "1234567.75"]])
        ticks = "SELECT MAX(at) FROM `old-shop`.ticks"
        self.until("the scheduled event", lambda: self.sql(primary, ticks) > self.sql("n4", ticks))
        self.until("the source to be forgotten", lambda: not self.copy(primary)["summary"])


class FromOldMysql(MovingIn):
    """The oldest release on conda-forge."""

    @classmethod
    def configure(cls):
        old = mysql.FETCHED / "5.7.20"
        if not old.exists():
            raise Failure("MySQL is not installed in the release 5.7")
        super().configure()
        (cls.pair.rig.dir / "n4/mysql").unlink()
        (cls.pair.rig.dir / "n4/mysql").symlink_to(old)
        settings = cls.pair.rig.disk("n4", "etc/mysql/mariadb.conf.d/50-server.cnf")
        settings.write_text(settings.read_text().replace(mysql.SMALL, "").replace(str(mysql.prefix()), str(old)))
        cls.pair.rig.disk("n4", "etc/mysql/conf.d/old.cnf").write_text(
            f"[mysqld]\nplugin-dir = {old}/lib/plugin\nplugin-load = auth_socket.so\n"
            f"lc-messages-dir = {old}/share/mysql\n")
        for node in ("n1", "n2"):
            cls.pair.rig.disk(node, "etc/mysql/conf.d/old.cnf").write_text("[mysqld]\nloose-mysql-native-password\n")

    def run_episodes(self, node):
        """They need MySQL 8."""
        self.sql(node, "USE demo; CREATE TABLE saved CHARSET utf8mb4 SELECT u, j FROM `old-shop`.kinds;"
                       "ALTER TABLE saved ADD id SERIAL, ADD at TIMESTAMP;"
                       "GRANT SELECT ON saved TO new IDENTIFIED BY 'new'")

    def expect_same_dump(self, source, copy):
        question = "SELECT TABLE_NAME, TABLE_COLLATION FROM information_schema.TABLES WHERE TABLE_SCHEMA IN ('demo', " \
                   f"'old-shop') AND TABLE_NAME <> 'broken' ORDER BY 1, 2; {LEDGER}"
        self.assertEqual(self.sql(source, question), self.sql(copy, question))


class WithWordPress(MovingIn):
    def start_clients(self):
        super().start_clients()
        self.pair.address = self.pair.rig.address(self.old_servers[-1])
        type(self).site = Applications(self.pair, [("wordpress", "defaults"), ("hikari", "defaults")])
        self.addClassCleanup(self.site.stop)
        self.site.start()
        self.site.admit_visitors(SEED)

    def expect_nothing_lost(self, *nodes):
        super().expect_nothing_lost(*nodes)
        self.pair.at("cl", "nft", "add table ip moved { chain out { type nat hook output priority 0; "
                                  f"ip daddr {self.pair.address} dnat to {VIP}; }}; }}")
        self.site.await_success()
        acknowledged = {request.tag for request in list(self.site.requests) if request.is_acknowledged}
        self.assertEqual(acknowledged - set(self.site.stored(self.primary())), set())
        print(len(acknowledged), "comments and orders", end=" ", file=sys.stderr)


class FromGalera(WithWordPress):
    """The clients write to the node that is not followed."""
    old_servers = ("n4", "n5")

    def restart_source(self):
        self.pair.at("n4", self.pair.service, "stop")
        for node, others in (("n4", ""), ("n5", self.pair.rig.address("n4"))):
            self.set_options(node, "wsrep-on\nwsrep-provider = /usr/lib/galera/libgalera_smm.so\nbinlog-format = ROW\n"
                                   "wsrep-auto-increment-control = OFF\n"  # the visitors comment on post 1
                                   f"wsrep-cluster-address = gcomm://{others}\ninnodb-autoinc-lock-mode = 2\n"
                                   f"wsrep-node-address = {self.pair.rig.address(node)}\nwsrep-sst-method = same\n" +
                                   ("event-scheduler = OFF\n" if others else "log-bin = old\nlog-slave-updates\n"))
        for action in ("start", "stop"):
            self.pair.at("n4", self.pair.service, action)
        Galera.copy_state(self.pair, self.old_servers)
        for node in self.old_servers:
            self.pair.at(node, self.pair.service, "start", check=False)
            self.until(f"Galera on {node}", lambda: self.pair.sql(node, "SELECT COUNT(*) FROM demo.ledger"))
        with open(self.pair.rig.disk("n4", "etc/mysql/mariadb.conf.d/99-old.cnf"), "a") as settings:  # for a restart
            print(f"wsrep-cluster-address = gcomm://{self.pair.rig.address('n5')}", file=settings)

    def stop_source(self):
        super().stop_source()
        Galera.note_position(self.pair, self.pair.rig.disk("n4", "var/lib/mysql"))

    def run_episodes(self, node):
        """Galera refuses many of them."""
        self.sql("n5", "USE demo; CREATE TABLE saved (PRIMARY KEY (id)) SELECT id FROM ledger;"
                       "ALTER TABLE saved ADD n INT")

    def cut_over(self, *words, **more):
        return super().cut_over("--nodes", self.pair.rig.address("n5"), *words, **more)

    @given("following")
    def test_a_node_that_has_left_does_not_prevent_a_cancellation(self):
        steps = (f"INSERT systole.source_steps SET list = 4, text = '', context = '', db = '{address}:3306'"
                 for address in map(self.pair.rig.address, ("n3", "n4", "n5")))
        self.sql(self.primary(), ";".join(["UPDATE systole.source_state SET stage = 'closing', serial = serial + 1",
                                           *steps]))
        self.assertIn("is not among the connected nodes", self.cut_over("--cancel"))

    @given("following")
    def test_an_event_of_another_node_is_named(self):
        self.sql("n5", "CREATE EVENT demo.aside ON SCHEDULE EVERY 1 DAY DO DO 0; SET GLOBAL event_scheduler = ON")
        self.addCleanup(self.sql, "n5", "SET GLOBAL event_scheduler = OFF; DROP EVENT demo.aside")
        self.assertRegex(self.cut_over(code=1), r"event\s+demo.aside\s+runs\s+on\s+" + self.pair.rig.address("n5"))


class Remote(Case):
    failovers, options = 2, ()

    def link(self, works):
        for name in ("n4", "gw"):
            self.pair.rig.heal(name) if works else self.pair.rig.cut(name)

    def expect_equal(self):
        self.pair.end_children("writers")
        self.until_current("n4")
        expected = self.sql(self.primary(), f"{LEDGER}; {OLD_ROWS}")
        self.until("equal data", lambda: self.sql("n4", f"{LEDGER}; {OLD_ROWS}") == expected)

    def start_writers(self):
        type(self).first_writer = getattr(self, "first_writer", 0) + 100
        self.pair.start_writers(rate=40, first=self.first_writer)

    def set_up_copy(self):
        self.sql("n1", USER_SQL + re.sub("ENGINE = M.*", ";", OLD_SHOP))
        self.complete_pair(self.systole("n1", *INIT))
        line = LongDistance(self.pair.rig, ["n4", "n1", "n2"], 0.05)
        self.addClassCleanup(line.stop)
        self.start_writers()
        said = self.systole("n1", "node", "add", "--remote", "far", *self.options)
        command, password = re.search(r"systole (init .*)", said)[1], said.split()[-1]
        self.assertNotIn(password, command)
        self.pair.background("sleeper", "n1", "mariadb", "-e", "SELECT SLEEP(9999)")  # it holds up no snapshot
        forged = re.sub(r"\b[0-9a-f]{40}\b", "0" * 40, command)
        self.assertIn("ingerprint", self.systole("n4", *forged.split(), code=1, data=password))
        self.systole("n4", *command.split(), "--backup-to", "/var/backups/db", data=password)
        self.assertIn("Access denied", self.pair.at("cl", "mariadb", "--no-defaults", "-h", VIP, "-usystole_copy_far",
                                                    "-p" + password, check=False).stderr)
        self.until_current("n1")
        self.pair.end_children("sleeper")
        self.expect_read_only("n4")
        self.expect_equal()

    def expect_closed_pair(self):
        self.until_said("n1", "db is closed")
        self.until("locked accounts", lambda: "locked" in self.as_client(self.primary(), "boss", "DO 1"))
        self.assertEqual(self.pair.at("n1", "systole", "status", check=False).returncode, 2)
        self.assertEqual(self.as_client("n4", "clerk", "DELETE FROM `old-shop`.child"), "")


class LostSite(Remote):
    @given(NEW, leaves="a copy")
    def test_one_command_makes_a_copy(self):
        self.set_up_copy()
        self.until("a backup there", lambda: self.pair.status("n4", PATIENCE)["backups"][0]["spans"])
        self.assertNotIn("second server", self.systole("n4", "status"))

    def invite(self, primary, name):
        """Returns a command that runs a statement with the new account."""
        password = self.systole(primary, "node", "add", "--remote", name).split()[-1]
        self.assertEqual(self.pair.at(primary, "sh", "-c", f"grep -l {password} /var/lib/mysql/*.0*", check=False)
                         .returncode, 1)
        return ("mariadb", "--no-defaults", "--ssl", "--skip-ssl-verify-server-cert", "-h", VIP,
                f"-usystole_copy_{name}", "-p" + password, "-e")

    @given("a copy")
    def test_a_copy_can_neither_hide_nor_resist_its_removal(self):
        login = self.invite(primary := self.primary(), "evil")
        self.pair.at("cl", *login, "UPDATE systole.remote_evil SET stage = 'done', fault = 'hidden'")
        self.until("the copy", lambda: "hidden" in self.pair.at(primary, "systole", "status", check=False).stdout)
        on_replica = ("timeout", PATIENCE, *login, "DO SLEEP(9999)",
                      "-h", self.pair.rig.address(self.pair.other(primary)))
        self.until("the replica to end its session", lambda: re.search(
            "ERROR (2013|2006|2026|1927)", self.pair.at("cl", *on_replica, check=False).stderr))
        self.pair.at("cl", *login, "XA START 'e'; UPDATE systole.remote_evil SET serial = 1;"
                                   "XA END 'e'; XA PREPARE 'e'")
        self.pair.background("locker", "cl", *login, "LOCK TABLES mysql.db READ; DO SLEEP(8888)")
        self.until("the lock", lambda: "8888" in str(self.sql(primary, "SHOW PROCESSLIST")))
        self.assertIn("XA ROLLBACK", self.systole(primary, "node", "remove", "evil", "--yes", code=1))
        self.sql(primary, "XA ROLLBACK 'e'")
        self.systole(primary, "node", "remove", "evil", "--yes")
        self.pair.end_children("locker")
        self.systole("n4", "mysql", "reseed", "--source", "--yes")  # it cannot follow XA
        self.until_current("n4")

    @given("a copy")
    def test_a_copy_says_that_another_one_takes_over(self):
        login = self.invite(primary := self.primary(), "rival")
        self.pair.at("cl", *login, "UPDATE systole.remote_rival SET stage = 'closing', serial = 1")
        self.until_said("n4", "its source is closed")
        self.systole(primary, "node", "remove", "rival", "--yes")
        self.until("the warning to end", lambda: "closed" not in self.copy("n4")["summary"])
        self.until_current("n4")
        self.assertIn("its remote copy rival takes over", self.systole(primary, "events"))

    @given("a copy")
    def test_a_cutover_without_its_command_leaves_the_pair_open(self):
        self.until_current("n4")
        self.link(False)
        self.until("the copy to notice", lambda: self.sql("n4", "SELECT 1 FROM systole.source_state WHERE fault <> ''"))
        self.sql("n4", "UPDATE systole.source_state SET stage = 'closing', serial = serial + 1")
        self.sql(primary := self.primary(), "CREATE USER meanwhile")
        self.link(True)
        self.until_current("n4")
        self.until("open accounts", lambda: self.as_client(primary, "boss", "DO 1") == "")
        self.expect_read_only("n4")

    @given("a copy")
    def test_a_copy_can_change_only_its_own_row(self):
        login = self.invite(primary := self.primary(), "other")
        self.pair.at("cl", *login, "UPDATE systole.remote_other SET fault = 'forged'")
        self.assertEqual(self.sql(primary, "SELECT name FROM systole.remotes WHERE fault = 'forged'"), [["other"]])
        expect_stable_tables(self.server(primary).sql, "remotes")
        for table in ("remotes", "remote_far"):
            refused = self.pair.at("cl", *login, f"UPDATE systole.{table} SET stage = ''", check=False)
            self.assertIn("UPDATE command denied", refused.stderr)
        self.sql(primary, "SET GLOBAL log_bin_trust_function_creators = ON")
        for statement in ("CREATE TRIGGER systole.t BEFORE INSERT ON systole.record FOR EACH ROW DO 0",
                          "CREATE EVENT demo.e ON SCHEDULE EVERY 1 DAY DO DO 0", "DROP PROCEDURE systole.catalog"):
            self.assertIn("denied", self.pair.at("cl", *login, statement, check=False).stderr)
        self.sql(primary, "UPDATE systole.remotes SET expires_s = expires_s - 24 * 3600")
        self.until("the invitation to expire", lambda: "expired" in self.pair.at(primary, "systole", "status",
                                                                                 check=False).stdout)
        self.assertEqual(self.sql(primary, "SELECT User FROM mysql.user WHERE User LIKE 'systole_copy%'"),
                         [["systole_copy_far"]])
        self.until_current("n4")
        self.systole(primary, "node", "remove", "other", "--yes")

    @given("a copy")
    def test_a_server_that_the_copy_would_refuse_is_named(self):
        replica = self.pair.other(primary := self.primary())
        self.systole(primary, "standby", replica, "--force", "--wait")
        self.pair.at(replica, "rm", "/var/lib/systole/mysql-db.pem")
        self.systole(primary, "standby", replica, "--off")
        self.until_said(primary, f"could not follow {replica}")
        self.assertIn("node add --remote far", self.pair.at(primary, "systole", "status", check=False).stdout)
        said = self.systole(primary, "node", "add", "--remote", "far")
        self.systole("n4", *re.search(r"systole (init .*)", said)[1].split(), data=said.split()[-1])
        self.until("the warning to end", lambda: "could not follow" not in self.copy(primary)["summary"])
        self.fail_over()
        self.until_current("n4")

    @given("a copy")
    def test_it_follows_through_failovers_and_breaks(self):
        chance, ended = random.Random(SEED), threading.Event()

        def break_link():
            while not ended.wait(chance.uniform(2, 15)):
                self.link(False)
                ended.wait(chance.choice([0.5, 3, 12]))
                self.link(True)
        breaker = threading.Thread(target=break_link)
        breaker.start()
        self.addCleanup(ended.set)
        self.start_writers()
        for _ in range(self.failovers):
            self.fail_over()
        ended.set()
        breaker.join()
        self.expect_equal()
        self.expect_nothing_lost("n4")

    @given("a copy")
    def test_a_definition_with_another_result_is_noticed(self):
        self.sql(self.primary(), "USE demo; CREATE TABLE u (id INT PRIMARY KEY); INSERT u VALUES (1)")
        self.until_current("n4")
        self.sql("n4", "DELETE FROM demo.u")
        self.sql(self.primary(), "ALTER TABLE demo.u ADD at DATETIME DEFAULT NOW()")
        self.until_said("n1", "differs from the source in `demo`.`u`")
        self.systole("n4", "mysql", "reseed", "--source", "--yes")
        self.until_current("n4")

    @given("a copy")
    def test_a_gap_in_the_log_is_repaired(self):
        primary = self.primary()
        self.link(False)
        self.until_said("n4", "connecting to")
        self.start_writers()

        def purge():
            for session, in self.sql(primary, "SELECT ID FROM information_schema.PROCESSLIST WHERE USER LIKE '%far'"):
                self.pair.sql(primary, f"KILL {session}")
            return len(self.sql(primary, f"PURGE BINARY LOGS TO '{last}'; SHOW BINARY LOGS")) == 1
        last = self.sql(primary, "UPDATE `old-shop`.kinds SET d = 7; FLUSH BINARY LOGS; SHOW BINARY LOGS")[-1][0]
        self.until("the logs to be purged", purge)
        self.sql(primary, "CREATE TABLE demo.merged (id INT) ENGINE = MERGE")
        self.link(True)
        self.until_said("n4", "cannot be copied")
        self.assertIn("cannot be copied", self.systole("n4", "mysql", "reseed", "--source", "--yes", code=1))
        self.assertEqual(self.copy("n4")["stage"], "following")
        self.sql(primary, "DROP TABLE demo.merged")
        self.until_said("n4", "being filled")
        self.expect_equal()

    @given("a copy", leaves=SPENT)
    def test_it_takes_over_with_the_loss_that_it_announces(self):
        self.start_writers()
        self.until_current("n4")
        primary = self.primary()
        self.sql(primary, "CREATE TABLE demo.clock (at DOUBLE PRIMARY KEY)")
        acknowledged = {}

        def write():
            self.sql(primary, f"INSERT demo.clock VALUES ({len(acknowledged)})")
            acknowledged[len(acknowledged)] = time.time()
        self.until("some writes to arrive", lambda: write() or self.copy("n4")["as_of_s"] > acknowledged[0] + 1)
        self.link(False)
        write()
        for node in ("n1", "n2", "n3"):
            self.pair.rig.poweroff(node)
        self.pair.end_children("writers")
        self.until_said("n4", "connecting to")
        self.assertIn("add --force", self.systole("n4", "mysql", "cutover", "--yes", code=1))
        said = self.systole("n4", "mysql", "cutover", "--force", code=1)
        moment = re.search(r"every write up to (\S+ \S+)", said)[1]
        before, forced = self.sql("n4", LEDGER), time.time()
        self.assertIn(moment, self.systole("n4", "mysql", "cutover", "--force", "--yes"))
        self.assertEqual(self.sql("n4", LEDGER), before)
        lost = set(acknowledged) - {int(at) for at, in self.sql("n4", "SELECT at FROM demo.clock")}
        self.assertGreater(acknowledged[min(lost)], time.mktime(time.strptime(moment, "%Y-%m-%d %H:%M:%S")))
        self.link(True)
        for node in ("n1", "n2", "n3"):
            self.boot(node)
        self.expect_closed_pair()
        self.fail_over()
        self.expect_closed_pair()
        self.until("the archive", lambda: self.pair.status("n4", PATIENCE)["backups"][0]["spans"][-1]["to_s"] > forced)
        before_cutover = time.strftime("%F %T", time.localtime(forced - 1))
        self.assertIn("CANNOT WRITE", self.systole("n4", "mysql", "restore", "--until", before_cutover, "--yes"))
        self.until_said("n4", "restored to a moment before its cutover")
        self.systole("n4", "mysql", "cutover", "--force", "--yes")
        self.assertEqual(self.sql("n4", LEDGER), before)
        self.expect_closed_pair()
        self.systole(self.primary(), "node", "remove", "far", "--yes")
        self.assertEqual(self.as_client(self.primary(), "boss", "DO 1"), "")
        self.assertIn("locked", self.as_client(self.primary(), "former", "DO 1"))


class TwentyFailovers(LostSite):
    failovers = 20


class Delayed(Remote):
    options = ("--delay", "1h")
    servers = ("n1", "n2", "n4", "n5")

    def expect_equal(self):
        """It is an hour behind."""
        self.pair.end_children("writers")

    def test_a_mistake_is_left_out_and_the_data_returns(self):
        self.set_up_copy()
        said = self.systole("n1", "node", "add", "--remote", "far")  # the command that it prints keeps the delay
        self.systole("n4", *re.search(r"systole (init .*)", said)[1].split(), data=said.split()[-1])
        self.run_episodes("n1")
        self.until_current("n4")
        moment = time.strftime("%Y-%m-%d %H:%M:%S", time.localtime(time.time() + 1))
        self.until("that moment", lambda: time.strftime("%Y-%m-%d %H:%M:%S") > moment)
        self.sql("n1", "DROP TABLE `old-shop`.visits")
        self.until_current("n4")
        self.assertEqual(self.sql("n4", "SHOW DATABASES LIKE 'e1'"), [])
        self.systole("n4", "mysql", "cutover", "--force", "--until", moment, "--yes")
        self.expect_closed_pair()
        self.expect_same_dump("n1", "n4")

        # The way back, to a new machine.
        self.pair.start_writers(self.pair.rig.address("n4"), rate=40, first=1000)
        said = self.systole("n4", "node", "add", "--remote")
        self.systole("n5", *re.search(r"systole (init .*)", said)[1].split(), data=said.split()[-1])
        self.until_current("n5")
        print(re.search("pause of .*? s", self.systole("n5", "mysql", "cutover", "--yes"))[0], end=" ", file=sys.stderr)
        self.assertIn("locked", self.as_client("n4", "app", "DO 1"))
        self.pair.end_children("writers")
        self.expect_nothing_lost("n5")
        self.assertEqual(self.sql("n5", "SELECT COUNT(*) FROM `old-shop`.visits"), [["2"]])
        events = "SELECT EVENT_NAME, EVENT_DEFINITION FROM information_schema.EVENTS ORDER BY 1"
        self.assertEqual(self.sql("n5", events), self.sql("n1", events))


if __name__ == "__main__":
    unittest.main(verbosity=2)
