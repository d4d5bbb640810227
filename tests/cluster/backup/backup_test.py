#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Backs up a pair while clients write, drops their table, and restores it with `systole mysql restore`.

usage: backup_test.py BUILD_FOLDER [unittest's arguments]"""
import hashlib
import json
import os
import secrets
import shutil
import signal
import subprocess
import time
import unittest

from harness import mysql
from harness.cluster import VIP
from harness.debian import USER_SQL, DebianPair
from harness.mariadb import MARIADB
from harness.programs import SOURCES, build_folder
from harness.scenarios import NEW, SPENT, Scenarios, given
from harness.waiting import wait_until

BUILD = build_folder()
PATIENCE = 300  # s
DIR = "/var/backups/db"
LEDGER = "CREATE TABLE IF NOT EXISTS " + USER_SQL.split("CREATE TABLE ")[1].split(";")[0]
JOURNAL = "/var/lib/systole/restore-db"
SYSTEMCTL = """#!/bin/sh
[ "$1" = enable ] || exit 0
mkdir -p /etc/systemd/system/timers.target.wants && ln -sf ../$3 /etc/systemd/system/timers.target.wants
"""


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

    def backups(self):
        return sorted(self.pair.rig.disk("n2", DIR).glob("0*"))

    def await_pair(self):
        return wait_until(self.pair.redundant, PATIENCE, "a replica in sync", 0.3, self.pair.summary)

    def await_writes(self):
        begin = time.monotonic()
        wait_until(lambda: sum(at > begin for at in self.pair.acknowledged()) > 20, PATIENCE, "acknowledged writes")

    def start_writers(self):
        self.pair.start_writers(writers=2, rate=40)
        self.await_writes()

    def drop_table(self):
        """Chooses a moment, lets the clients write for a while longer, and drops their table. Notes which writes were
        acknowledged before that moment, and which began after it."""
        self.await_writes()
        second = int(time.time()) + 2
        moment = time.monotonic() + second - time.time()
        wait_until(lambda: time.monotonic() > moment, 5, "the moment")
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
        cls.earlier = {key for key, at in acknowledged.items() if at < moment}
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

    def assert_restored(self, primary):
        self.assertEqual(self.await_pair(), primary)
        for node in self.pair.names:
            self.assert_moment(self.rows(node))
            self.assertTrue(list(self.pair.rig.disk(node, "var/lib").glob("**/*.systole-old*/demo")), node)
            self.systole(node, "status")
        self.assertNotIn("db-restore", self.pair.cib())
        self.assertIsNone(self.pair.file(primary, JOURNAL))
        name = "after" + secrets.token_hex(4)
        self.sql(primary, f"CREATE DATABASE {name}")
        wait_until(lambda: name in self.sql(self.pair.other(primary), "SHOW DATABASES"), PATIENCE, "replication")

    def gtid_before(self, pattern):
        """Returns the GTID of the first transaction in the newest archive that has a line with this pattern."""
        logs = f"{DIR}/{self.backups()[-1].name}/logs"
        decoder = "mysqlbinlog" if self.pair.is_mysql else "mariadb-binlog"
        found = self.pair.at("n2", "sh", "-c", f"for log in {logs}/*; do {decoder} --no-defaults $log; done | grep -aE "
                             f"'GTID [0-9]+-|GTID_NEXT= .[0-9a-f]|{pattern}' | grep -B1 -E '{pattern}'").stdout
        return found.split("'")[1] if self.pair.is_mysql else found.split("GTID ")[1].split()[0]

    def restore_up_to(self, line, *words):
        """Starts a restore on n2, and returns its output when that has the line."""
        self.pair.background("restore", "n2", "systole", "mysql", "restore", "--from", *words)
        out, err = self.pair.logs / "restore.out", self.pair.logs / "restore.err"
        wait_until(lambda: line in out.read_text() or err.read_text(), 300, line)
        self.assertIn(line, out.read_text(), err.read_text())
        return out.read_text()


class Short(Case):
    def test_dropped_table_is_back_after_a_switchover(self):
        self.start_writers()
        self.systole("n2", "backup", "--to", DIR)
        self.systole("n1", "switch", "--yes")
        self.drop_table()
        self.systole("n2", "restore", "--from", DIR, "--until", self.until, "--yes")
        self.assert_restored("n2")

    def test_no_statement_can_hide_its_end_from_the_client(self):
        """Only the server takes the quotes for comments. Between them, the client would see code in data."""
        self.systole("n1", "backup", "--to", DIR)
        for table in ("a", "b"):
            self.sql("n1", f"EXECUTE IMMEDIATE CONCAT('CREATE TABLE demo.{table} (x INT) --', CHAR(1, 39))")
        self.assertIn("No database was changed", self.systole("n1", "restore", "--from", DIR, "--yes", code=1))


class Rows(Case):
    def recipe(self):
        """Returns the node and the command of the lines in the guide's section that follow the restore."""
        section = (SOURCES / "docs/backups.md").read_text().split("## Fetch a few rows")[1].split("\n## ")[0]
        lines = [line.strip().split("# ", 1) for line in section.splitlines() if line.startswith("    n")][1:]
        if self.pair.is_mysql:
            return [(node, line.replace("mariadb-dump", "mysqldump --set-gtid-purged=OFF").replace("mariadb", "mysql"))
                    for node, line in lines]
        return lines

    def test_fetching_rows_keeps_the_newer_ones(self):
        self.sql("n1", "CREATE DATABASE shop; CREATE TABLE shop.orders LIKE demo.ledger; DROP TABLE demo.ledger; "
                       "CREATE VIEW demo.ledger AS SELECT * FROM shop.orders")
        self.addCleanup(self.sql, "n1", "DROP VIEW demo.ledger; DROP DATABASE shop")
        self.start_writers()
        self.systole("n2", "backup", "--to", DIR)
        self.sql("n1", "DELETE FROM shop.orders ORDER BY id LIMIT 10")
        oldest = "SELECT MIN(id) FROM shop.orders"
        wait_until(lambda: self.sql("n2", oldest) == self.sql("n1", oldest), PATIENCE, "n2 to apply the delete")
        self.await_writes()
        self.restore_up_to("--socket=", DIR, "--until", self.first_delete(), "--beside")
        for node, line in self.recipe():
            self.pair.at(node, "sh", "-c", f"cd /var/log && {line}")
            shutil.copy(self.pair.rig.disk("n2", "var/log/orders.sql"), self.pair.rig.disk("n1", "var/log"))
        self.await_writes()
        self.pair.end_children("writers")
        counts = self.pair.verify(PATIENCE)
        self.assertEqual({node: (each["lost"], each["duplicated"]) for node, each in counts.items()},
                         {"n1": (0, 0), "n2": (0, 0)})

    def first_delete(self):
        self.pair.at("n2", "systole", "mysql", "restore", "--from", DIR, check=False)  # archives the newest writes
        return self.gtid_before("Delete_rows")


class Age(Case):
    def make_older(self, backup, days):
        manifest = json.loads((backup / "manifest").read_text().partition("\n")[2])
        body = json.dumps(manifest | {"time": manifest["time"] - days * 86400})
        (backup / "manifest").write_text(hashlib.sha256(body.encode()).hexdigest() + "\n" + body)

    def test_only_their_age_removes_backups(self):
        self.systole("n2", "backup", "--to", DIR, "--keep", "10")
        first, = self.backups()
        for number in range(2, 14):  # one for each of the last 13 days
            subprocess.run(["cp", "-a", first, first.with_name(f"{number:06}{first.name[6:]}")], check=True)
        for days, backup in enumerate(reversed(self.backups())):
            self.make_older(backup, days)
        before = self.backups()
        self.systole("n2", "backup", "--to", DIR)
        self.assertEqual(self.backups()[:-1], before)
        self.systole("n2", "backup", "--to", DIR, "--daily")
        self.assertEqual(self.backups()[:-1], before[2:], "the directory must remember the 10 days")
        # An account that may only insert makes the replica rejoin, which ends the archive.
        self.pair.at("n2", *MARIADB, "-uapp", "-papp", "-e", "ANALYZE TABLE demo.ledger PERSISTENT FOR ALL")

        def has_taken_another():
            self.pair.systole("n2", "backup", "--to", DIR, "--daily")
            return len(self.backups()) != len(before[2:]) + 1
        wait_until(has_taken_another, PATIENCE, "an unplanned backup", 1)
        self.assertEqual(self.backups()[:-2], before[2:])


class Directory(Case):
    def test_only_complete_backups_count_and_only_root_reads_them(self):
        killed = self.pair.at("n2", "strace", "-o", "/dev/null", "-P", f"{DIR}/next/backup", "-e",
                              "inject=/^rename:signal=KILL", "systole", "mysql", "backup", "--to", DIR, check=False)
        self.assertIn("a server starts on the copy", killed.stdout)
        self.systole("n2", "restore", "--from", DIR, code=1)
        self.assertIn("a server starts on the copy", self.systole("n2", "backup", "--to", DIR))
        self.assertEqual([each.name[:6] for each in self.backups()], ["000001"])
        for user in ("mysql", "nobody"):
            for path in (DIR, f"{DIR}/{self.backups()[0].name}"):
                done = self.pair.at("n2", "setpriv", "--reuid", user, "--clear-groups", "--regid", "65534", "ls", path,
                                    check=False)
                self.assertEqual(done.returncode, 2, f"{user} can read {path}")
        self.systole("n2", "backup", "--to", "/var/lib/mysql/backups", code=1)

    def test_tables_outside_the_datadir_are_refused(self):
        if self.pair.is_mysql:
            outside = "ENGINE=MyISAM"
        else:
            outside = "DATA DIRECTORY='/var/outside'"
            self.pair.at("n1", "install", "-d", "-o", "mysql", "/var/outside")
        self.sql("n1", f"SET sql_log_bin=0; CREATE TABLE demo.odd (id INT PRIMARY KEY) {outside}")
        self.assertIn("odd", self.systole("n1", "backup", "--to", DIR, code=1))
        self.sql("n1", "SET sql_log_bin=0; DROP TABLE demo.odd")

    def test_daily_installs_a_timer_and_watches_the_age(self):
        (self.pair.stage / "bin/systemctl").write_text(SYSTEMCTL)
        (self.pair.stage / "bin/systemctl").chmod(0o755)
        self.pair.at("n2", "mkdir", "-p", "/run/systemd/system", "/etc/systemd/system")
        self.assertIn("systole-backup-db.timer", self.systole("n2", "backup", "--to", DIR, "--daily"))
        unit = "/etc/systemd/system/systole-backup-db"
        if shutil.which("systemd-analyze"):
            self.pair.at("n2", "systemd-analyze", "verify", "--recursive-errors=no", f"{unit}.timer", f"{unit}.service")
        command = self.pair.file("n2", f"{unit}.service").split("ExecStart=")[1].split()
        self.pair.at("n1", "crm_attribute", "--type", "crm_config", "--set-name", "systole-backups", "--name",
                     "last-backup-db", "--update", int(time.time()) - 2 * 86400)

        def warns():
            return "backup_too_old" in self.pair.at("n2", "systole", "status", "--json", check=False).stdout
        wait_until(warns, PATIENCE, "the warning")
        self.assertNotIn("timer", self.pair.at("n2", *command).stdout)
        wait_until(lambda: not warns(), PATIENCE, "the end of the warning")
        self.assertEqual(len(self.backups()), 1)
        self.pair.at("n2", "rm", "-r", "/run/systemd")


class Story(Scenarios, Case):
    """A dropped table is restored in every way. Each test begins where its state was left."""
    witness = "n3"

    @given(NEW, leaves="dropped")
    def test_the_archive_continues_across_power_failures(self):
        Case.setUp(self)
        self.start_writers()
        for _ in range(2):
            self.systole("n2", "backup", "--to", DIR)
        self.pair.rig.poweroff("n1")
        wait_until(lambda: self.pair.primary() == "n2", PATIENCE, "the failover", 0.3, self.pair.summary)
        self.await_writes()
        self.assertIn("archived", self.systole("n2", "backup", "--to", DIR, "--daily"))
        self.assertEqual(len(self.backups()), 2)
        self.pair.rig.poweron("n1")
        self.await_pair()
        self.pair.rig.poweroff("n2")
        wait_until(lambda: self.pair.primary() == "n1", PATIENCE, "the failover", 0.3, self.pair.summary)
        self.await_writes()
        self.pair.rig.poweron("n2")
        self.await_pair()
        self.drop_table()

    @given("dropped")
    def test_without_yes_it_only_shows_the_plan(self):
        said = self.systole("n2", "restore", "--from", DIR, "--until", self.until, code=107)
        self.assertIn(self.backups()[-1].name, said)
        for until in ("2001-01-01 00:00:00", "2101-01-01 00:00:00", "0-7-99999999", "yesterday"):
            self.systole("n2", "restore", "--from", DIR, "--until", until, "--yes", code=1)

    @given("dropped")
    def test_damaged_or_incomplete_backups_are_refused(self):
        servers = [self.pair.server(node) for node in self.pair.names]
        newest = self.backups()[-1]
        for file in (newest / "manifest", newest / "data/demo/ledger.ibd", newest / "logs/log.000001"):
            sound = file.read_bytes()
            middle = len(sound) // 2
            for harm in (lambda: file.write_bytes(sound[:middle] + bytes([sound[middle] ^ 1]) + sound[middle + 1:]),
                         file.unlink):
                harm()
                said = self.systole("n2", "restore", "--from", DIR, "--until", self.until, "--yes", code=1)
                self.assertIn(file.name, said)
            file.write_bytes(sound)
        self.assertEqual([self.pair.server(node) for node in self.pair.names], servers)
        self.assertFalse(self.pair.rig.disk("n2", "var/lib/mysql.systole-restore").exists())

    @given("dropped")
    def test_beside_serves_an_older_backup_up_to_a_gtid(self):
        gtid = self.gtid_before("^DROP TABLE.*ledger")
        said = self.restore_up_to("--socket=", f"{DIR}/{self.backups()[0].name}", "--until", gtid, "--beside")
        self.assertIn("DROP TABLE", said)
        socket = ("-S", said.split("--socket=")[1].split()[0])
        self.assertEqual(self.written - self.rows("n2", *socket), set())
        deleted = self.pair.at("n2", *MARIADB, *socket, "-e", "DELETE FROM demo.ledger", check=False)
        self.assertEqual(deleted.returncode, 1)
        if not self.pair.is_mysql:
            self.assertIn("INSERT INTO", self.pair.at("n2", "mariadb-dump", *socket, "demo", "ledger").stdout)
        self.pair.end_children("restore", seconds=60)
        wait_until(lambda: not self.pair.rig.disk("n2", f"{DIR}/beside").exists(), PATIENCE, "its files to be removed")
        self.await_pair()

    def kill_at(self, node, calls, path, number=1):
        """Runs the restore, and kills it just before one of these system calls on the path."""
        done = self.pair.at(node, "sh", "-c", 'exec "$@" >/var/log/restore 2>&1', "-", "strace", "-o", "/dev/null",
                            *(("-P", path) if path else ()), "-e", f"inject={calls}:signal=KILL:when={number}",
                            "systole", "mysql", "restore", "--from", DIR, "--until", self.until, "--yes", check=False)
        said = self.pair.file(node, "var/log/restore")
        self.assertIn(done.returncode, (-signal.SIGKILL, 128 + signal.SIGKILL), f"{calls} {path}: {said}")
        return said

    @given("dropped", leaves="restored")
    def test_restore_survives_a_kill_at_each_step(self):
        renames, staged = "/^rename", "/var/lib/mysql.systole-restore"
        self.kill_at("n2", "fsync", f"{staged}/data/demo/ledger.ibd")
        self.kill_at("n2", "syncfs", None)
        self.assertEqual(self.pair.redundant(), "n1", "clients must not notice the first steps")
        self.assertIn("stopping", self.kill_at("n2", "mkdir,mkdirat", os.path.dirname(JOURNAL)))
        self.assertIsNone(self.pair.file("n2", JOURNAL))
        self.kill_at("n2", renames, staged)
        for folder in ("outgoing", "entering"):
            self.assertIn("continues", self.kill_at("n2", renames, f"/var/lib/mysql.systole-{folder}", 3))
        self.assertIn("is in", self.kill_at("n2", "unlink,unlinkat", "/var/lib/systole/records/db"))
        self.systole("n2", "restore", "--from", DIR, "--yes", code=1)
        self.kill_at("n2", "unlink,unlinkat", "/var/lib/systole/records/db.forced")
        self.kill_at("n2", "write", "/var/log/restore", 3)
        self.assertEqual([self.pair.server(node) for node in self.pair.names], [None, None])
        self.kill_at("n2", "write", "/var/log/restore", 4)
        wait_until(lambda: self.pair.primary() == "n2", PATIENCE, "the primary", 0.3, self.pair.summary)
        self.sql("n2", "CREATE DATABASE meanwhile")
        self.systole("n2", "restore", "--from", DIR, "--until", self.until, "--yes")
        self.assert_restored("n2")
        self.assertIn("meanwhile", self.sql("n2", "SHOW DATABASES"), "the last run has restored the backup again")

    @given("restored", leaves="backed up again")
    def test_after_a_restore_daily_takes_a_new_backup(self):
        self.systole("n2", "backup", "--to", DIR, "--daily")
        self.assertEqual(len(self.backups()), 3)

    @given("backed up again")
    def test_it_works_when_no_server_starts(self):
        for node in self.pair.names:
            self.pair.at(node, "sh", "-c", "head -c 100000 /dev/urandom >/var/lib/mysql/x; mv /var/lib/mysql/x "
                         "/var/lib/mysql/ibdata1")
        for server in [self.pair.server(node) for node in self.pair.names]:
            os.kill(server, signal.SIGKILL)
        wait_until(lambda: not any(map(self.pair.holds_address, self.pair.names)), PATIENCE, "the end of the service")
        self.restore_up_to("clients can use", DIR, "--until", self.until, "--yes")
        self.systole("n1", "reseed")
        self.assertEqual(self.pair.children.pop("restore").wait(300), 0, (self.pair.logs / "restore.err").read_text())
        self.assert_restored("n2")

    @given("backed up again", leaves=SPENT)
    def test_new_machines_get_the_database(self):
        saved = subprocess.run(["tar", "-cC", self.pair.rig.disk("n2", "var"), "backups/db"], capture_output=True,
                               check=True).stdout
        self.pair.stop()
        self.new_pair("CREATE DATABASE demo;\n", mounted=True)
        subprocess.run(["tar", "-xpC", self.pair.rig.disk("n2", "var")], input=saved, check=True)
        self.kill_at("n2", "/^rename", "/var/lib/mysql/.systole-entering")  # the datadir is empty at this moment
        self.assertIn("continues", self.systole("n2", "restore", "--from", DIR, "--until", self.until, "--yes"))
        self.assert_restored("n2")
        self.systole("n2", "switch", "--yes")
        self.assertEqual(self.await_pair(), "n1")


class DirectoryOnMysql(Directory):
    product = "mysql"


class RowsOnMysql(Rows):
    product = "mysql"


class StoryOnMysql(Story):
    product = "mysql"


if __name__ == "__main__":
    unittest.main(verbosity=2, warnings="ignore")
