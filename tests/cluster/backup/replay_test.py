#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Runs everyday and hostile SQL (episodes.txt) in random order on a pair with failovers. A restore to a random GTID
must equal an ordinary replica that was stopped there, according to the vendor's dump program.

usage: [SYSTOLE_TEST_SEED=NUMBER] replay_test.py BUILD_FOLDER [unittest's arguments]"""
import difflib
import os
import random
import re
import unittest
import unittest.mock

import backup_test
from backup_test import DIR, PATIENCE, Case
from harness import mariadb, mysql
from harness.cluster import VIP
from harness.episodes import SEED, Generator, Server, output
from harness.waiting import Failure, wait_until
from table_test import start_backups

# Each update logs 3 rows of 1 MB twice.
LARGE = ["ALTER TABLE t ADD b LONGBLOB", "UPDATE t SET b = REPEAT('b', 1000000)", "BEGIN",
         *["UPDATE t SET n = n + 1"] * 185, "COMMIT", "ALTER TABLE t DROP b"]
# Only the test restore checks these. No backup has the rows of the two tables, and a MariaDB replica fails if it
# reconnects while the checksums change.
VOLATILE = (["SET GLOBAL binlog_checksum = NONE", "UPDATE t SET s = $s", "SET GLOBAL binlog_checksum = CRC32"],
            ["CREATE TABLE m (id INT PRIMARY KEY) ENGINE = MEMORY", "INSERT m VALUES (1)", "BACKUP",
             "UPDATE m SET id = 2", "DROP TABLE m"],
            ["SET binlog_format = STATEMENT", "CREATE TEMPORARY TABLE tmp (n INT)", "INSERT tmp VALUES ($n)", "BACKUP",
             "INSERT t (n) SELECT n FROM tmp"])
OUTSIDE = ["CREATE TABLE o (id INT PRIMARY KEY) DATA DIRECTORY '/var/outside'", "INSERT o VALUES (1)", "DROP TABLE o",
           "CREATE TABLE o (id INT PRIMARY KEY) PARTITION BY HASH (id) (PARTITION p DATA DIRECTORY '/var/outside')",
           "M CREATE TABLE m (id INT PRIMARY KEY) ENGINE = MyISAM DATA DIRECTORY '/var/outside'",
           "M SET STATEMENT sql_mode = '' FOR CREATE TABLE s (id INT PRIMARY KEY) DATA DIRECTORY '/var/outside'",
           "INSERT o VALUES ($n)"]


class Replica(Server):
    """It runs on the clients' machine, begins with a dump, and follows the clients' address only when it is told to."""

    def __init__(self, pair, primary):
        home = pair.rig.dir / "replica"
        super().__init__(pair, home / "socket")
        home.mkdir()
        (mysql if pair.is_mysql else mariadb).create_database(home / "data", "CREATE DATABASE demo;\n", home / "log")
        program = [mysql.prefix() / "bin/mysqld", "--no-defaults", *mysql.REPLICA, "--replica-parallel-workers=0"
                   ] if pair.is_mysql else ["mariadbd", "--no-defaults", "--innodb-log-file-size=16M"]
        pair.client("replica", *program, "--user=root", f"--datadir={home}/data", f"--socket={self.socket}",
                    f"--tmpdir={home}", "--skip-networking", "--skip-log-bin", "--server-id=99", "--secure-file-priv=",
                    "--event-scheduler=OFF", "--innodb-flush-log-at-trx-commit=0")
        wait_until(self.socket.exists, PATIENCE, "the independent replica")
        primary.sql("CREATE USER follower IDENTIFIED BY 'follower'; GRANT REPLICATION SLAVE ON *.* TO follower")
        self.sql(primary.dump("--all-databases", *(() if pair.is_mysql else ("--gtid", "--master-data"))))
        self.sql(pair.worded(f"FLUSH PRIVILEGES; CHANGE MASTER TO MASTER_HOST='{VIP}', MASTER_USER='follower', "
                             "MASTER_PASSWORD='follower', MASTER_USE_GTID=slave_pos"))

    def position(self):
        """MariaDB: returns the last GTID of each domain."""
        return {gtid.split("-")[0]: gtid for gtid in self.sql("SELECT @@gtid_slave_pos")[0][0].split(",")}

    def missing(self, primary):
        """Returns the GTIDs that it has not applied, in the order of the primary's log."""
        events = primary.sql("".join(f"SHOW BINLOG EVENTS IN '{log[0]}';" for log in primary.sql("SHOW BINARY LOGS")))
        gtids = [re.search(r"GTID(?: |_NEXT= ')([-\w:]+)", event[5])[1] for event in events
                 if event[2].startswith("Gtid") and event[2] != "Gtid_list"]
        if self.pair.is_mysql:
            known = self.sql("".join(f"SELECT GTID_SUBSET('{gtid}', @@gtid_executed);" for gtid in gtids))
            return [gtid for gtid, has in zip(gtids, known) if has == ["0"]]
        last = {domain: int(gtid.split("-")[2]) for domain, gtid in self.position().items()}
        return [gtid for gtid in gtids if int(gtid.split("-")[2]) > last.get(gtid.split("-")[0], 0)]

    def apply(self, gtids):
        """Stops before the last one."""
        *gtids, last = gtids
        if self.pair.is_mysql:  # 8.4.2 can crash with SQL_AFTER_GTIDS
            goal, until = gtids[-1], f"SQL_BEFORE_GTIDS = '{last}'"
        else:
            goal = ",".join((self.position() | {gtid.split("-")[0]: gtid for gtid in gtids}).values())
            until = f"master_gtid_pos = '{goal}'"
        self.sql(self.pair.worded(f"START SLAVE UNTIL {until}"))

        def has_arrived():
            if self.sql(self.pair.worded(f"SELECT MASTER_GTID_WAIT('{goal}', 2)")) == [["0"]]:
                return True
            status = output(*mariadb.client(self.socket), "-Ee", self.pair.worded("SHOW SLAVE STATUS"))
            if error := re.search(r"Last_\w+_Error: .+", status):
                raise Failure(f"the independent replica has failed: {error[0]}")
            return False
        wait_until(has_arrived, 1800, f"the independent replica to reach {goal}")
        self.sql(self.pair.worded("STOP SLAVE"))


class PairWithFiles(backup_test.SmallPair):
    def write_settings(self, node, number, key):
        super().write_settings(node, number, key)
        self.rig.disk(node, "var/outside").mkdir()
        self.rig.disk(node, "var/outside").chmod(0o777)
        self.rig.disk(node, "etc/mysql/conf.d/files.cnf").write_text(
            "[mysqld]\nsecure-file-priv = ''\n" + "innodb-directories = /var/outside\n" * self.is_mysql)


class Few(Case):
    witness = "n3"
    rounds, moments_per_round, is_large = 1, 4, False

    @classmethod
    def setUpClass(cls):
        with unittest.mock.patch.object(backup_test, "SmallPair", PairWithFiles):
            super().setUpClass()

    def setUp(self):
        start_backups(self.pair)
        self.primary = self.await_pair()
        self.generator, self.random = Generator(self.pair), random.Random(SEED)
        self.replica = Replica(self.pair, self.server(self.primary))
        self.expected = {}  # what precedes each of the chosen GTIDs
        self.follow(0)

    def server(self, node, socket="/run/mysqld/mysqld.sock"):
        return Server(self.pair, f"/proc/{self.pair.rig.pid(node)}/root{socket}")

    def mark(self):
        """Commits a transaction that no other one depends on, and returns its GTID."""
        write = "INSERT demo.ledger (writer, seq, mark) VALUES (0, 0, 0)"
        if not self.pair.is_mysql:
            return self.sql(self.primary, f"{write}; SELECT @@last_gtid")
        gtid = f"bbbbbbbb-0000-0000-0000-000000000000:{self.random.randrange(1, 1 << 40)}"
        self.sql(self.primary, f"SET gtid_next = '{gtid}'; {write}")
        return gtid

    def follow(self, count, *chosen):
        """Lets the replica catch up. It stops before the chosen GTIDs, and before this many random ones."""
        for _ in range(2):
            self.mark()
        gtids = self.replica.missing(self.server(self.primary))
        stops = self.random.sample([gtid for gtid in gtids[1:-1] if gtid not in chosen], count) + list(chosen)
        for index in sorted(map(gtids.index, stops)):
            self.replica.apply(gtids[:index + 1])
            self.expected[gtids[index]] = self.replica.contents()
        self.replica.apply(gtids)

    def back_up(self, node):
        with self.subTest("the test restore", node=node):
            self.assertIn("test restore has succeeded", self.systole(node, "backup"))

    def fail_over(self):
        self.assertEqual(self.await_pair(), self.primary)
        self.follow(0)
        old, self.primary = self.primary, self.pair.other(self.primary)
        self.pair.rig.poweroff(old)
        wait_until(lambda: self.pair.primary() == self.primary, PATIENCE, "the failover", 0.3, self.pair.summary)
        self.mark()
        self.pair.rig.poweron(old)
        self.await_pair()

    def restored(self, node, *options):
        child = self.pair.background("restore", node, "systole", "mysql", "restore", "--beside", *options)
        out, err = self.pair.logs / "restore.out", self.pair.logs / "restore.err"
        try:
            wait_until(lambda: "--socket=" in out.read_text() or child.poll() is not None, 1800, "the restore", 0.1)
            self.assertIsNone(child.poll(), out.read_text() + err.read_text())
            return self.server(node, re.search(r"--socket=(\S+)", out.read_text())[1]).contents()
        finally:
            self.pair.end_children("restore", seconds=60) if child.poll() is None else self.pair.children.pop("restore")
            wait_until(lambda: not any(self.pair.rig.disk(node, DIR).glob("*.beside")), PATIENCE, "its end")

    def difference(self, node, gtid, *options):
        lines = difflib.unified_diff(self.expected[gtid], self.restored(node, "--until", gtid, *options), "replica",
                                     "restore", n=0)
        return "\n".join(ascii(line[:400]) for line in list(lines)[:30])

    def check_outside_tables(self):
        """A restore has the rows of tables with a DATA DIRECTORY, and leaves the live server's files alone."""
        def files():
            return {path: (path.stat().st_ino, path.is_dir() and path.stat().st_mtime_ns)
                    for path in self.pair.rig.disk(self.primary, "var").glob("outside/**/*")}

        def rows(lines):
            return [line for line in lines if re.match(r"INSERT INTO `o`|CREATE TABLE", line)]
        self.generator.interleave([self.generator.episode(self.primary, OUTSIDE)])
        before = files()
        self.assertTrue(before)
        try:
            self.assertEqual(rows(self.restored(self.primary)), rows(self.server(self.primary).contents()))
        finally:
            self.assertEqual(files(), before)

    def test_restores_equal_a_replica_at_the_same_gtid(self):
        for _ in range(self.rounds):
            episodes = self.generator.episodes(self.primary)
            self.generator.interleave(episodes)
            self.back_up("n2")  # which is the replica and the primary in turn
            # The log of a MariaDB replica lacks some statements that failed half-way, so n1 must archive them now.
            self.systole("n1", "restore", "--list")
            middle = self.mark()
            self.generator.interleave(episodes)
            self.follow(self.moments_per_round, middle)
            self.fail_over()
        skipped, end = self.mark(), self.mark()
        self.follow(0, end)
        with self.subTest("a missing transaction is noticed"):
            self.assertIn("-INSERT INTO `ledger`", self.difference("n1", end, "--skip", skipped))
        for number, gtid in enumerate(reversed(self.expected)):
            node = "n1" if number % 3 == 2 else "n2"  # n1 has only its first backup
            with self.subTest(seed=SEED, node=node, until=gtid):
                if found := self.difference(node, gtid):
                    self.fail("\n" + found)
        if self.is_large:
            self.generator.interleave([self.generator.episode(self.primary, LARGE)])
            self.follow(0, end := self.mark())
            self.assertFalse(self.difference("n2", end))
            logs = self.pair.rig.disk("n2", DIR).glob("*/*/logs/*")
            self.assertGreater(max(log.stat().st_size for log in logs), 1 << 30)
        episodes = [self.generator.episode(self.primary, lines) for lines in VOLATILE]
        for _ in range(2):
            for each in episodes:
                self.generator.interleave([each])
            self.back_up("n2")
        self.check_outside_tables()


class Hundred(Few):
    rounds, moments_per_round, is_large = 2, 50, True

    @classmethod
    def setUpClass(cls):
        os.environ.pop("SYSTOLE_RIG_IN_MEMORY", None)  # there are ten copies of the large transaction
        super().setUpClass()


class FewOnMysql(Few):
    product = "mysql"


class HundredOnMysql(Hundred):
    product = "mysql"


if __name__ == "__main__":
    unittest.main(verbosity=2, warnings="ignore")
