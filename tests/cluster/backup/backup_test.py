#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Backs up a pair while clients write, through faults and attacks, and looks at what can be restored.

usage: backup_test.py BUILD_FOLDER [unittest's arguments]"""
import contextlib
import hashlib
import json
import os
import re
import secrets
import shutil
import signal
import time
import unittest

from harness import mysql
from harness.cluster import VIP
from harness.debian import USER_SQL, DebianPair
from harness.mariadb import MARIADB
from harness.programs import SOURCES, build_folder
from harness.sql_session import Session
from harness.waiting import wait_until

BUILD = build_folder()
PATIENCE = 300  # s
DIR = "/var/backups/db"
STATE = "/run/resource-agents/systole-mysql-db"
LEDGER = "CREATE TABLE IF NOT EXISTS " + USER_SQL.split("CREATE TABLE ")[1].split(";")[0]


class SmallPair(DebianPair):
    """The databases are stopped, and have small logs."""
    mounted = False  # whether the datadir of n2 is a mount point

    def write_settings(self, node, number, key):
        super().write_settings(node, number, key)
        etc = self.rig.disk(node, "etc")
        (etc / "init.d" / self.product).unlink()
        small = f"basedir = {mysql.prefix()}\n{mysql.SMALL}" if self.is_mysql else "innodb-log-file-size = 16M\n"
        (etc / "mysql/mariadb.conf.d/50-server.cnf").write_text(
            "[client]\nsocket = /run/mysqld/mysqld.sock\n"
            f"[mysqld]\npid-file = /run/mysqld/mysqld.pid\ndatadir = /var/lib/mysql\n"
            f"socket = /run/mysqld/mysqld.sock\n{small}")

    def set_up(self, statements):
        """Makes a pair with a new key, whose first database has run the statements."""
        self.database_sql = statements
        self.lay_out("/opt/systole/bin/crmd", secrets.token_hex(32))
        self.make_databases()
        for each in self.rig.disk("n2", "var/lib/mysql").iterdir():
            shutil.rmtree(each) if each.is_dir() else each.unlink()
        for node in self.names:
            self.rig.poweron(node)
        self.names = [node for node in self.names if node != self.witness]
        if self.mounted:
            self.at("n2", "mount", "--bind", "/var/lib/mysql", "/var/lib/mysql")
        wait_until(lambda: 'uname="n2"' in self.at("n1", "cibadmin", "--query", check=False).stdout, PATIENCE,
                   "both nodes")
        no_fencing = ("crm_attribute", "--type", "crm_config", "--name", "stonith-enabled", "--update", "false")
        wait_until(lambda: self.at("n1", *no_fencing, check=False).returncode == 0, PATIENCE, "a leader", 0.2)
        for node, words in (("n1", ("create", "--ip", f"{VIP}/24")), ("n2", ("join",))):
            code, said = self.systole(node, *words, "--yes")
            assert code == 0, said


class Case(unittest.TestCase):
    """The tests of a class share a pair. Each begins with n1 as the primary, an empty ledger, and no backups."""
    product, witness = "mariadb", None

    @classmethod
    def setUpClass(cls):
        cls.new_pair(USER_SQL)
        cls.addClassCleanup(lambda: cls.pair.stop())

    @classmethod
    def new_pair(cls, statements, mounted=False):
        cls.pair = SmallPair(BUILD, f"bk{os.getpid() % 10000}", BUILD / f"backup-{cls.__name__.lower()}-logs",
                             nodes=3 if cls.witness else 2, keepalive=500, deadtime=5000)
        if cls.witness:
            cls.pair.witness, cls.pair.quorum = cls.witness, "    mode: witness\n"
        cls.pair.product, cls.pair.mounted = cls.product, mounted
        try:
            cls.pair.set_up(statements)
        except BaseException:
            cls.pair.stop()
            raise

    def setUp(self):
        self.pair.end_children(*self.pair.children, seconds=60)
        if self.await_pair() != "n1":
            self.pair.switch_over("systole", "n2", "n1")
            self.await_pair()
        self.sql("n1", LEDGER)
        self.pair.empty_ledger("n1", PATIENCE, PATIENCE)
        for node in self.pair.names:
            self.pair.at(node, "rm", "-rf", DIR)

    def systole(self, node, *words, code=0):
        found, said = self.pair.systole(node, *words)
        with open(self.pair.logs / "commands", "a") as log:
            print(f"{node}# systole mysql", *words, f"\n{said}", file=log)
        self.assertEqual(found, code, said)
        return said

    def sql(self, node, statement):
        return self.pair.at(node, *MARIADB, "-BNe", statement).stdout.strip()

    def backups(self, node="n2"):
        return sorted(self.pair.rig.disk(node, DIR).glob("*/timeline-*/backup-*"))

    def await_pair(self):
        return wait_until(self.pair.redundant, PATIENCE, "a replica in sync", 0.3, self.pair.summary)

    def await_writes(self):
        begin = time.monotonic()
        wait_until(lambda: sum(at > begin for at in self.pair.acknowledged()) > 20, PATIENCE, "acknowledged writes")

    def start_writers(self):
        self.pair.start_writers(writers=2, rate=40)
        self.await_writes()

    def drop_table(self, margin=0):
        """Chooses a moment, lets the clients write for a while longer, and drops their table. Notes which writes were
        acknowledged `margin` seconds before that moment, and which began after it."""
        self.await_writes()
        second = int(time.time()) + 2 + margin
        moment = time.monotonic() + second - time.time()
        wait_until(lambda: time.monotonic() > moment, PATIENCE, "the moment")
        self.await_writes()
        primary = self.await_pair()
        self.sql(primary, "DROP TABLE demo.ledger")
        self.pair.end_children("writers")
        replica = self.pair.other(primary)
        wait_until(lambda: not self.sql(replica, "SHOW TABLES FROM demo LIKE 'ledger'"), PATIENCE, "the drop")
        lines = (line.split() for line in self.pair.ledger.read_text().splitlines())
        acknowledged = {(int(w[1]), int(w[2])): int(w[3]) / 1e9 for w in lines if w[0] == "A"}
        cls = type(self)
        cls.until = time.strftime("%Y-%m-%d %H:%M:%SZ", time.gmtime(second))
        cls.earlier = {key for key, at in acknowledged.items() if at < moment - margin}
        cls.later = {(writer, seq + 1) for (writer, seq), at in acknowledged.items() if at > moment}
        cls.written = set(acknowledged)
        self.assertTrue(self.earlier and self.later & self.written)

    def rows(self, node, *socket):
        said = self.pair.at(node, *MARIADB, *socket, "-BNe", "SELECT writer, seq FROM demo.ledger").stdout
        rows = [tuple(map(int, line.split())) for line in said.splitlines()]
        self.assertEqual(len(rows), len(set(rows)), "a write was applied twice")
        return set(rows)

    def assert_moment(self, rows):
        self.assertEqual(self.earlier - rows, set(), "earlier writes are missing")
        self.assertEqual(self.later & rows, set(), "later writes are there")

    def gtid_before(self, pattern):
        """Returns the GTID of the first transaction in `restore --list` whose statement begins with the pattern."""
        listed = self.systole("n2", "restore", "--from", DIR, "--list")
        found = re.search(rf"GTID (\S+) of [^A-Z]+[A-Z]+: {pattern.lstrip('^')}", listed)
        self.assertTrue(found, listed)
        return found[1]

    def restore_up_to(self, line, *words):
        """Starts a restore on n2, and returns its output when that has the line."""
        self.pair.background("restore", "n2", "systole", "mysql", "restore", "--from", *words)
        out, err = self.pair.logs / "restore.out", self.pair.logs / "restore.err"
        wait_until(lambda: line in out.read_text() or err.read_text(), 300, line)
        self.assertIn(line, out.read_text(), err.read_text())
        return out.read_text()


class Inspected(Case):
    @contextlib.contextmanager
    def beside(self, *words):
        """Yields the options for a client of the side server on n2."""
        said = self.restore_up_to("--socket=", *words, "--beside")
        try:
            yield "-S", said.split("--socket=")[1].split()[0]
        finally:
            self.pair.end_children("restore", seconds=60)
            wait_until(lambda: not self.pair.rig.disk("n2", f"{DIR}/db-n2.beside").exists(), PATIENCE, "its removal")

    def back_up(self, code=0):
        return self.systole("n2", "backup", "--to", DIR, code=code)

    def as_user(self, user, *command):
        return self.pair.at("n2", "setpriv", "--reuid", user, "--clear-groups", "--regid", "65534", *command,
                            check=False)

    def on_both(self, statement):
        for node in self.pair.names:
            self.sql(node, self.pair.forced(f"SET sql_log_bin=0; {statement}") if node == "n2" else
                     f"SET sql_log_bin=0; {statement}")


class Short(Inspected):
    def test_a_dropped_table_is_there_after_a_switchover(self):
        self.start_writers()
        self.back_up()
        self.systole("n1", "switch", "--yes")
        self.sql(self.await_pair(), "CREATE TABLE demo.saved AS SELECT id FROM demo.ledger")
        self.drop_table()
        self.assertIn("has succeeded", self.back_up())
        with self.beside(DIR, "--until", self.gtid_before("DROP TABLE.*ledger")) as socket:
            self.assertEqual(self.written - self.rows("n2", *socket), set())
            deleted = self.pair.at("n2", *MARIADB, *socket, "-e", "DELETE FROM demo.ledger", check=False)
            self.assertEqual(deleted.returncode, 1)

    def test_other_users_can_neither_read_nor_block_backups(self):
        self.pair.at("n2", "install", "-d", DIR)
        self.pair.background("lock", "n2", "setpriv", "--reuid", "nobody", "flock", DIR, "sleep", "600")
        self.back_up()
        for user in ("mysql", "nobody"):
            for command in (("ls", f"{DIR}/db-n2"), ("mv", f"{DIR}/db-n2", f"{DIR}/x"), ("mkdir", f"{DIR}/db-n2.work"),
                            ("flock", f"{DIR}/db-n2/lock", "true"),
                            ("flock", "/run/systole-mysql-backup-db.lock", "true")):
                self.assertIn("Permission denied", self.as_user(user, *command).stderr, command)
        self.pair.at("n2", "install", "-d", "-m775", "-g100", "/var/shared")
        for unsafe in ("/var/lib/mysql/backups", "/var/shared", "/var/shared/db"):
            self.systole("n2", "backup", "--to", unsafe, code=1)


class Defects(Inspected):
    def test_the_test_restore_finds_changes_that_were_not_logged(self):
        self.sql("n1", "CREATE TABLE demo.quiet (id INT PRIMARY KEY, x INT)")
        self.back_up()
        self.on_both("INSERT INTO demo.quiet VALUES (1, 1)")
        self.assertIn("the rows of demo.quiet", self.back_up(code=1))
        self.on_both("CREATE USER quiet@somewhere ACCOUNT LOCK")
        self.assertIn("quiet@somewhere", self.back_up(code=1))
        self.back_up()

    def test_a_refused_transaction_is_named_and_can_be_skipped(self):
        self.back_up()
        self.on_both("CREATE TABLE demo.unlogged (id INT PRIMARY KEY)")
        self.sql("n1", "DO SLEEP(2)")  # the backup alone reaches the next second
        self.sql("n1", "ALTER TABLE demo.unlogged ADD x INT COMMENT 'secret'; CREATE DATABASE afterwards")
        gtid = self.gtid_before("ALTER TABLE")
        for said in (self.systole("n2", "restore", "--from", DIR, "--beside", code=1), self.back_up(code=1)):
            refusal = said[said.index("refuses"):]
            self.assertRegex(refusal, rf"GTID {gtid} of \d{{4}}-.*ALTER TABLE demo.unlogged.*--skip {gtid}")
            self.assertNotIn("secret", said)
        reached = re.search(r'"replayed_to_s": (\d+)', (self.backups()[-1] / "manifest").read_text())[1]
        self.assertIn(self.pair.at("n2", "date", f"-d@{reached}", "+of %F %T").stdout.strip(), refusal)
        with self.beside(DIR, "--skip", gtid) as socket:
            self.pair.at("n2", *MARIADB, *socket, "-e", "USE afterwards")

    def test_a_table_whose_drop_is_skipped_is_not_replaced(self):
        self.sql("n1", "CREATE TABLE demo.twice (id INT PRIMARY KEY)")
        self.back_up()
        self.sql("n1", "DROP TABLE demo.twice; CREATE TABLE demo.twice (id INT PRIMARY KEY)")
        said = self.systole("n2", "restore", "--from", DIR, "--beside", "--skip",
                            self.gtid_before("DROP TABLE.*twice"), code=1)
        self.assertRegex(said, r"refuses.*CREATE TABLE demo.twice")

    def test_dropping_all_schemas_does_not_end_the_archive(self):
        self.back_up()
        self.start_writers()
        self.pair.end_children("writers")
        written = self.rows("n1")
        self.sql("n1", "TRUNCATE systole.record")
        self.gtid_before("TRUNCATE systole.record")
        self.sql("n1", "DROP DATABASE systole; DROP TABLE demo.ledger")
        wait_until(lambda: self.pair.sql("n1", "SELECT 1 FROM systole.record"), PATIENCE, "a new record", 0.5)
        with self.beside(DIR, "--until", self.gtid_before("DROP DATABASE")) as socket:
            self.assertEqual(self.rows("n2", *socket), written)
        self.assertIn("has succeeded", self.back_up())
        self.systole("n1", "password", "--yes")  # it creates the rest of the schema

    def test_later_settings_do_not_make_a_backup_useless(self):
        """The replica cannot create that table either, and gets a new copy."""
        self.back_up()
        self.sql("n1", "USE mysql; INSERT time_zone VALUES (1, 'N'); INSERT time_zone_name VALUES ('Shop/Town', 1);"
                       "INSERT time_zone_transition_type VALUES (1, 0, 3600, 0, 'ST'); SET innodb_strict_mode = 0;"
                       "CREATE TABLE demo.wide (id INT PRIMARY KEY{}) CHARSET utf8mb4".format(
                           "".join(f", c{i} VARCHAR(20)" for i in range(200))))
        wait_until(lambda: self.pair.sql("n2", "SHOW TABLES IN demo LIKE 'wide'"), PATIENCE, "a new copy", 0.5,
                   self.pair.summary)
        self.await_pair()
        self.pair.at("n1", "systole", "config", "set", "db.server.time_zone=Shop/Town", "--yes")
        path = self.pair.rig.disk("n2", "etc/mysql/mariadb.cnf")
        self.addCleanup(path.write_text, path.read_text())
        path.write_text(f"{path.read_text()}[mysqld]\noption_of_a_later_plugin = 1\n")
        with self.beside(DIR) as socket:
            self.pair.at("n2", *MARIADB, *socket, "-e", "SELECT * FROM demo.wide")

    def test_damaged_files_are_named_and_an_older_backup_helps(self):
        self.start_writers()
        self.back_up()
        self.back_up()
        self.drop_table()
        until = "--until", self.gtid_before("DROP TABLE.*ledger")
        older, newest = self.backups()
        for file in (max(newest.parent.glob("logs/*")), newest / "data.tar"):
            with open(file, "r+b", buffering=0) as opened:
                sound = os.pread(opened.fileno(), 1, 200)
                os.pwrite(opened.fileno(), bytes([sound[0] ^ 1]), 200)
                self.assertIn(file.name, self.systole("n2", "restore", "--from", DIR, *until, "--beside", code=1))
                if file.name != "data.tar":
                    os.pwrite(opened.fileno(), sound, 200)
        with self.beside(f"{DIR}/db-n2/{older.parent.name}/{older.name}", *until) as socket:
            self.assertEqual(self.written - self.rows("n2", *socket), set())
        for moment in ("2001-01-01 00:00:00", "2101-01-01 00:00:00", "0-7-99999999", "yesterday"):
            self.systole("n2", "restore", "--from", DIR, "--until", moment, "--beside", code=1)
        self.assertIn("data.tar", self.back_up(code=1))
        self.assertIn('"restore_s": 0', (newest / "manifest").read_text())

    def test_neither_a_deep_folder_nor_a_discarded_table_blocks(self):
        self.back_up()
        self.pair.at("n2", "mkdir", "-p", f"{DIR}/db-n2.work" + "/d" * 3000)
        self.sql("n1", "CREATE TABLE demo.gone (id INT PRIMARY KEY); ALTER TABLE demo.gone DISCARD TABLESPACE")
        self.addCleanup(self.sql, "n1", "DROP TABLE demo.gone")
        done = self.pair.at("n2", "prlimit", "-n1024", "systole", "mysql", "backup", "--to", DIR, check=False)
        self.assertIn("demo.gone cannot be read", done.stderr)
        self.assertNotIn('"restore_s": 0', (self.backups()[1] / "manifest").read_text())

    def test_a_stray_copy_of_a_tablespace_is_named(self):
        if self.product == "mysql":
            self.skipTest("this is a fault of mariadb-backup, which MySQL does not use")
        self.sql("n1", "CREATE TABLE demo.twin (id INT PRIMARY KEY)")
        self.addCleanup(self.sql, "n1", "DROP TABLE demo.twin")
        wait_until(lambda: self.pair.sql("n2", "FLUSH LOCAL TABLES demo.twin FOR EXPORT") == [], PATIENCE, "the table")
        self.pair.at("n2", "cp", "-a", "/var/lib/mysql/demo/twin.ibd", "/var/lib/mysql/demo/saved.ibd")
        self.addCleanup(self.pair.at, "n2", "rm", "/var/lib/mysql/demo/saved.ibd")
        self.assertRegex(" ".join(self.back_up(code=1).split()), "demo/saved.ibd .*move the stray copy")

    def test_an_imported_tablespace_is_not_left_out(self):
        if self.product == "mysql":
            self.skipTest("this is a fault of mariadb-backup, which MySQL does not use")
        self.sql("n1", "CREATE TABLE demo.imported (id INT PRIMARY KEY); INSERT demo.imported VALUES (1)")
        self.addCleanup(self.sql, "n1", "DROP TABLE demo.imported")
        wait_until(lambda: self.pair.sql("n2", "SELECT * FROM demo.imported"), PATIENCE, "the row")
        file, alter = "/var/lib/mysql/demo/imported.ibd", "SET sql_log_bin = 0; ALTER TABLE demo.imported"
        self.sql("n2", "FLUSH LOCAL TABLES demo.imported FOR EXPORT")
        self.pair.at("n2", "cp", "-a", file, "/var/saved.ibd")
        self.sql("n2", f"{alter} DISCARD TABLESPACE")
        self.pair.at("n2", "mv", "/var/saved.ibd", file)
        self.sql("n2", f"{alter} IMPORT TABLESPACE")
        self.back_up()  # its test restore reads each table

    def test_a_frozen_or_blocking_backup_is_ended(self):
        def back_up_with(tar):
            self.pair.at("n1", "install", "-D", "/dev/stdin", "/var/slow/tar", data=f"#!/bin/sh\n{tar}\n")
            self.pair.background("backup", "n1", "sh", "-c", f"PATH=/var/slow:$PATH systole mysql backup --to {DIR}")

        def assert_ended(why):
            self.assertEqual(self.pair.children.pop("backup").wait(PATIENCE), 1)
            wait_until(lambda: f"backup was ended, because {why}" in " ".join(
                self.pair.at("n1", "systole", "events", "--verbose").stdout.split()), PATIENCE, "the event", 0.3)
        back_up_with("kill -STOP $$")
        assert_ended("a signal")
        back_up_with("exec sleep 600")
        self.start_writers()
        with contextlib.closing(Session(self.pair, "n1", "root", "FLUSH TABLES WITH READ LOCK")):
            assert_ended("clients were waiting")
        self.systole("n1", "backup", "--to", DIR)

    def test_root_parses_no_log_and_no_table(self):
        self.back_up()
        self.sql("n1", "CREATE TABLE demo.traced (id INT PRIMARY KEY)")
        self.pair.at("n2", "strace", "-f", "-b", "execve", "-s", "2000", "-o", "/var/log/calls", "-e",
                     "trace=setuid,setresuid,sendto,openat", "systole", "mysql", "backup", "--to", DIR)

        def callers(pattern):
            return set(re.findall(rf"(?m)^(\d+) .*(?:{pattern})", self.pair.file("n2", "var/log/calls")))
        for pattern in (f"{DIR}/db-n2/", "SHOW (?:SLAVE|REPLICA) STATUS", "sendto.*traced"):
            self.assertTrue(callers(pattern), pattern)
            self.assertLessEqual(callers(pattern), callers(r"set(?:res)?uid\([1-9]"), pattern)

    def test_only_complete_backups_count(self):
        self.pair.at("n2", "strace", "-f", "-b", "execve", "-o", "/dev/null", "-P", f"{DIR}/db-n2/incoming", "-e",
                     "inject=/^rename:signal=KILL", "systole", "mysql", "backup", "--to", DIR, check=False)
        self.assertIn("no complete backup", self.systole("n2", "restore", "--from", DIR, "--list"))
        self.back_up()
        self.assertEqual(len(self.backups()), 1)

    def test_unusual_tables_block_no_backup(self):
        self.back_up()
        for node in self.pair.names:
            self.pair.at(node, "install", "-d", "-o", "mysql", "/var/outside")
        outside = "DATA DIRECTORY='/var/outside'"
        kinds = ["ENGINE=MyISAM"] if self.pair.is_mysql else [outside, f"ENGINE=MyISAM {outside}",
                                                              f"PARTITION BY HASH (id) (PARTITION p {outside})"]
        tables = {f"demo.odd{number}": kind for number, kind in enumerate(kinds)}
        for table, kind in tables.items():
            self.sql("n1", f"CREATE TABLE {table} (id INT PRIMARY KEY) {kind}; INSERT INTO {table} VALUES (7)")
            self.addCleanup(self.sql, "n1", f"DROP TABLE {table}")
        self.assertEqual("lacks the rows of demo.odd" in self.back_up(), self.pair.is_mysql)
        if not self.pair.is_mysql:  # a new replica gets the same kind of copy
            replaced = self.pair.server("n2")
            self.systole("n2", "reseed", "--yes")
            wait_until(lambda: self.pair.server("n2") not in (None, replaced), PATIENCE, "the new copy")
            self.await_pair()
        server_pid = self.pair.server("n2")
        for table in tables:
            self.sql("n1", f"UPDATE {table} SET id = 8; ALTER TABLE {table} FORCE; INSERT INTO {table} VALUES (9)")
        with self.beside(DIR) as socket:
            for table in tables:
                for server in (socket, ()):
                    wait_until(lambda: self.pair.at("n2", *MARIADB, *server, "-BNe", f"SELECT SUM(id) FROM {table}")
                               .stdout == "17\n", PATIENCE, f"the rows of {table}")
        self.assertEqual(self.pair.server("n2"), server_pid)


class Jobs(Inspected):
    """The cluster takes the backups by itself, as the guide sets it up."""
    witness = "n3"

    @staticmethod
    def recipe(title):
        section = (SOURCES / "docs/guides/backups.md").read_text().split(f"## {title}\n")[1].split("\n#")[0]
        return re.findall(r"^    (n\d)# (.*)", section, re.M)

    def setUp(self):
        super().setUp()
        self.addCleanup(self.switch_off)
        self.start_writers()
        for node, line in self.recipe("Set them up"):
            self.pair.at(node, "sh", "-c", line.replace("02:30", time.strftime("%H:%M", time.gmtime(time.time() - 60))))
        for node in self.pair.names:
            self.await_report(node, lambda report: report["proven_s"] and self.backups(node), "the first backup")

    def switch_off(self):
        self.pair.at("n1", "systole", "config", "set", "backup.to=none", "--yes")
        wait_until(lambda: not any(self.job(node, "archiver") for node in self.pair.names), PATIENCE, "their end")
        for node in self.pair.names:
            self.await_report(node, lambda report: not report["folder"], "the new helper")

    def job(self, node, name):
        return self.pair.at(node, "cut", "-d ", "-f1", f"{STATE}.{name}.pid", check=False).stdout.strip()

    def await_report(self, node, condition, what):
        def report():
            text = self.pair.at(node, "cat", f"{STATE}.state", check=False).stdout
            return json.loads(text)["backups"]["report"] if text else None
        return wait_until(lambda: (now := report()) and condition(now) and now, PATIENCE, what, 0.5,
                          lambda: str(report()))

    def await_finding(self, kinds, present=True):
        def status():
            return self.pair.at("n1", "systole", "status", "--json", check=False).stdout
        wait_until(lambda: bool(re.search(f'"({kinds})"', status())) == present, PATIENCE, kinds, 0.5, status)

    def assert_no_gap(self, since):
        now = time.time()
        for node in self.pair.names:
            report = self.await_report(node, lambda it: it["spans"] and it["spans"][-1]["to_s"] > now, "the archive")
            self.assertLessEqual(report["spans"][-1]["from_s"], since, report)

    def fail_over(self):
        primary = self.await_pair()
        self.pair.rig.poweroff(primary)
        wait_until(lambda: self.pair.primary() == self.pair.other(primary), PATIENCE, "the failover", 0.3,
                   self.pair.summary)
        self.await_writes()
        self.pair.rig.poweron(primary)
        self.await_pair()

    def test_no_gap_after_failovers_a_copy_and_a_purge(self):
        since = time.time() + 1
        self.fail_over()
        self.fail_over()
        self.systole("n2", "reseed", "--yes")
        self.await_pair()
        self.assert_no_gap(since)
        self.sql("n1", "FLUSH BINARY LOGS")

        def is_purged():
            self.sql("n1", f"PURGE BINARY LOGS TO '{self.sql('n1', 'SHOW BINARY LOGS').splitlines()[-1].split()[0]}'")
            return len(self.sql("n1", "SHOW BINARY LOGS").splitlines()) == 1
        wait_until(is_purged, PATIENCE, "the purge", 0.5)
        self.drop_table()
        self.assert_no_gap(since)
        self.assertEqual([len(self.backups(node)) for node in self.pair.names], [1, 1])
        self.await_finding("archive_behind|backup_[a-z]{2,}", present=False)
        with self.beside(DIR, "--until", self.gtid_before("DROP TABLE.*ledger")) as socket:
            self.assertEqual(self.written - self.rows("n2", *socket), set())
        for node in self.pair.names:
            self.systole(node, "backup")

    def test_until_takes_nothing_that_was_committed_later(self):
        self.sql("n1", "CREATE TABLE demo.timed (id INT PRIMARY KEY); SET timestamp = 2000000000; "
                       "INSERT INTO demo.timed VALUES (1)")
        written, folder = time.time(), self.pair.rig.disk("n2", f"{DIR}/db-n2")
        wait_until(lambda: any(each.stat().st_mtime > written + 2 for each in folder.glob("commits-*")), PATIENCE,
                   "the archiver to see it")
        second = int(time.time()) + 2
        self.sql("n1", "INSERT INTO demo.timed VALUES (2 + SLEEP(3)); SET timestamp = 1000; "
                       "INSERT INTO demo.timed VALUES (3)")
        with self.beside(DIR, "--until", time.strftime("%F %TZ", time.gmtime(second))) as socket:
            self.assertEqual(self.pair.at("n2", *MARIADB, *socket, "-BNe", "SELECT * FROM demo.timed").stdout, "1\n")
        self.drop_table()
        with self.beside(DIR, "--until", self.until) as socket:
            self.assertEqual(self.later & self.rows("n2", *socket), set())

    def test_a_full_disk_costs_a_warning_and_no_gap(self):
        since, servers = time.time() + 1, [self.pair.server(node) for node in self.pair.names]
        self.switch_off()
        self.pair.at("n2", "sh", "-c", f"cd {DIR} && mount -t tmpfs -o size=500m,mode=755 none {DIR} && cp -a . {DIR}; "
                                       f"cat /dev/zero >{DIR}/junk; true")
        self.addCleanup(self.pair.at, "n2", "umount", "-l", DIR)
        self.pair.at("n1", "systole", "config", "set", f"backup.to={DIR}", "--yes")
        self.await_finding("archive_behind")
        self.await_writes()
        self.pair.at("n2", "rm", f"{DIR}/junk")
        self.assert_no_gap(since)
        self.await_finding("archive_behind", present=False)
        self.assertEqual([self.pair.server(node) for node in self.pair.names], servers)

    def test_a_reset_log_is_reported_and_removes_no_backup(self):
        self.assert_no_gap(time.time() + 1)  # a gap needs a span before it
        before = self.backups()
        self.pair.at("n1", *MARIADB, "-e", self.pair.worded("RESET MASTER"))
        self.await_finding("backup_gap")
        self.await_report("n2", lambda report: len(report["spans"]) == 2 and not report["is_due"], "a new backup")
        self.assertEqual(self.backups()[:1], before)

    def test_backups_that_disappear_are_reported(self):
        self.assert_no_gap(time.time() + 1)
        self.pair.rig.poweroff("n2")
        shutil.rmtree(self.pair.rig.disk("n2", f"{DIR}/db-n2"))
        self.pair.rig.poweron("n2")
        self.await_report("n2", lambda report: "were lost" in report["damage"] and report["proven_s"], "a warning")
        self.await_finding("backup_damaged")

    def test_a_killed_or_frozen_archiver_is_replaced(self):
        since = time.time() + 1
        for number in (signal.SIGKILL, signal.SIGSTOP):
            pid = self.job("n2", "archiver")
            self.pair.at("n2", "kill", f"-{number}", pid)
            wait_until(lambda: self.job("n2", "archiver") not in ("", pid), PATIENCE, "another archiver")
        self.assert_no_gap(since)
        self.assertEqual({each.stat().st_uid for each in self.pair.rig.disk("n2", DIR).rglob("*")} & {0}, set())

    def test_a_backup_that_is_killed_is_reported_and_repeated(self):
        self.pair.rig.poweroff("n2")
        shutil.rmtree(self.pair.rig.disk("n2", f"{DIR}/db-n2"))
        self.pair.rig.poweron("n2")

        def kill_it():
            pid = self.job("n2", "backup")
            return pid and self.pair.at("n2", "kill", "-KILL", pid, check=False).returncode == 0
        wait_until(kill_it, PATIENCE, "a backup", 0.05)
        self.await_report("n2", lambda report: "has died" in report["backup_fault"], "the fault")
        self.await_finding("backup_failed")
        self.await_report("n2", lambda report: report["proven_s"] and not report["backup_fault"], "another backup")

    def test_the_next_day_brings_a_backup_and_removes_one(self):
        self.systole("n2", "backup")
        self.switch_off()
        first, second = self.backups()
        for folder, change in ((first, {"time_s": 86400}), (second, {"time_s": 2 * 86400}),
                               (first.parent, {"span": {"from_s": 1, "to_s": int(time.time())}})):
            body = json.dumps(json.loads((folder / "manifest").read_text().partition("\n")[2]) | change)
            (folder / "manifest").write_text(hashlib.sha256(body.encode()).hexdigest() + "\n" + body)
        now = time.time()
        self.pair.at("n1", "systole", "config", "set", f"backup.to={DIR}", "backup.keep=1", "--yes")
        self.await_report("n2", lambda report: report["proven_s"] > now, "the daily backup")
        self.assertEqual([each.name for each in self.backups()], [second.name, "backup-00000003"])

    def test_a_copy_by_restic_can_be_restored(self):
        (node, line), = self.recipe("Keep a copy elsewhere")
        before = self.rows("n2")
        self.systole("n2", "restore", "--list")
        self.pair.at(node, "sh", "-ec", "export RESTIC_PASSWORD=x RESTIC_CACHE_DIR=/var/restic-cache; restic -r "
                     f"/var/restic init; {line.replace('sftp:store:', '/var')}; restic -r /var/restic restore latest "
                     "--target /var/back; chmod -R o+X /var/back")
        with self.beside(f"/var/back{DIR}") as socket:
            self.assertEqual(before - self.rows("n2", *socket), set())


class ShortOnMysql(Short):
    product = "mysql"


class DefectsOnMysql(Defects):
    product = "mysql"

    def test_a_restore_has_the_plugins_that_were_installed_later(self):
        """The package mariadb-server-core has no plugins, so only MySQL can show this."""
        self.back_up()
        self.on_both("INSTALL COMPONENT 'file://component_query_attributes'")
        self.on_both("INSTALL PLUGIN mysql_no_login SONAME 'mysql_no_login.so'")
        with self.beside(DIR) as socket:
            self.pair.at("n2", *MARIADB, *socket, "-e", "DO mysql_query_attribute_string('a')")
            self.assertIn("mysql_no_login", self.pair.at("n2", *MARIADB, *socket, "-e", "SHOW PLUGINS").stdout)

    def test_a_log_that_is_synced_slowly_is_archived(self):
        self.sql("n1", "CREATE TABLE demo.slow (id SERIAL); SET GLOBAL binlog_group_commit_sync_delay = 200000")
        self.addCleanup(self.sql, "n1", "SET GLOBAL binlog_group_commit_sync_delay = 0")
        self.pair.background("slow", "n1", "sh", "-c", 'yes "INSERT demo.slow VALUES ();" | "$@"', "-", *MARIADB)
        self.addCleanup(self.pair.end_children, "slow")
        self.back_up()


class FederatedOnMysql(Inspected):
    product = "mysql"

    def test_only_a_real_restore_repeats_a_write_elsewhere(self):
        for node in self.pair.names:
            path = self.pair.rig.disk(node, "etc/mysql/mariadb.cnf")
            path.write_text(f"{path.read_text()}[mysqld]\nfederated\n")
        for node in ("n2", "n1"):
            self.pair.at(node, "sh", "-c", "kill -9 $(cat /run/mysqld/mysqld.pid)")
            loaded = "SELECT 1 FROM information_schema.ENGINES WHERE ENGINE = 'FEDERATED' AND SUPPORT = 'YES'"
            wait_until(lambda: self.pair.sql(node, loaded), PATIENCE, "the restart", 0.5)
            primary = self.await_pair()
        self.back_up()
        self.sql(primary, "CREATE TABLE demo.near (id INT); CREATE USER far; GRANT ALL ON demo.* TO far")
        self.assertIn("has succeeded", self.back_up())
        self.sql(primary, f"CREATE TABLE demo.far (id INT) ENGINE = FEDERATED CONNECTION 'mysql://far@{VIP}/demo/near'")
        self.assertRegex(self.back_up(code=1), "CREATE TABLE.*rows are elsewhere")
        self.sql(primary, "INSERT demo.near SELECT COUNT(*) FROM demo.far")
        self.assertIn("has succeeded", self.back_up())
        with self.beside(DIR) as socket:
            read = self.pair.at("n2", *MARIADB, *socket, "-e", "SELECT * FROM demo.far", check=False)
            self.assertIn("1286", read.stderr)
        self.sql(primary, "SET binlog_format = STATEMENT; INSERT demo.far VALUES (7)")
        count = "SELECT COUNT(*) FROM demo.near WHERE id = 7"
        wait_until(lambda: self.sql(primary, count) == "2", PATIENCE, "the replica to repeat it")
        self.assertIn("rows are elsewhere", self.systole("n2", "restore", "--from", DIR, "--beside", code=1))
        self.assertIn("rows are elsewhere", self.back_up(code=1))
        self.assertEqual(self.sql(primary, count), "2")
        self.systole(primary, "reseed", "--node", self.pair.other(primary), "--yes")
        self.await_pair()


class CopiesOnMysql(Case):
    product = "mysql"

    def test_a_new_copy_waits_for_the_clone_of_a_backup(self):
        cnf = self.pair.rig.disk("n1", "etc/mysql/conf.d/slow.cnf")
        cnf.write_text("[mysqld]\nloose-clone-max-network-bandwidth = 1\nloose-clone-max-data-bandwidth = 1\n")
        self.addCleanup(cnf.unlink)
        self.sql("n1", "CREATE TABLE demo.big (k INT PRIMARY KEY, v LONGBLOB) "
                       "SELECT seq AS k, REPEAT('x', 100000) AS v FROM demo.seq_1_to_500")
        self.pair.background("backup", "n1", "systole", "mysql", "backup", "--to", DIR)
        clones = "SELECT COUNT(*) FROM information_schema.PROCESSLIST WHERE COMMAND = 'clone'"
        wait_until(lambda: self.sql("n1", clones) != "0", PATIENCE, "the backup's clone")
        self.systole("n2", "reseed", "--yes")
        for step in ("initializing a temporary server", "waiting until n1 has ended another copy or a backup"):
            wait_until(lambda: step in self.pair.systole("n2", "status")[1], PATIENCE, step, 0.2)
        self.pair.end_children("backup")
        wait_until(lambda: self.pair.rig.disk("n2", "var/lib/mysql.systole-old").exists(), PATIENCE, "the new copy")
        self.await_pair()

    def test_an_undo_tablespace_outside_the_datadir_is_replaced_too(self):
        for node in self.pair.names:
            self.pair.at(node, "install", "-d", "-omysql", "/var/undo")
            self.pair.rig.disk(node, "etc/mysql/conf.d/u.cnf").write_text("[mysqld]\ninnodb-directories = /var/undo\n")
        self.systole("n1", "restart")
        create = "CREATE UNDO TABLESPACE u ADD DATAFILE '/var/undo/u.ibu'"  # this is not replicated
        self.sql("n2", create)
        self.systole("n2", "switch", "--yes")
        self.sql("n1", create)
        self.systole("n2", "reseed", "--yes")
        wait_until(self.pair.rig.disk("n2", "var/lib/mysql/u.ibu").exists, PATIENCE, "the new copy")
        self.await_pair()
        self.pair.at("n2", "sh", "-c", "rm -rf /var/lib/mysql.systole-old*")

    def test_aborted_connections_block_no_node(self):
        self.assertEqual(self.sql("n1", "SELECT @@skip_name_resolve"), "0", "only then does the server count them")
        greetings = self.pair.at("n2", "/usr/bin/python3", "-c", "import socket\nfor _ in range(300): print("
                                 f"socket.create_connection(('{self.pair.rig.address('n1')}', 3306)).recv(999))").stdout
        self.assertEqual((greetings.count("caching_sha2_password"), greetings.count("is blocked")), (300, 0))


class JobsOnMysql(Jobs):
    product = "mysql"


if __name__ == "__main__":
    unittest.main(verbosity=2, warnings="ignore")
