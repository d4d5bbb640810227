#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Faults after which a server's data differs from what its position says, while the server reports no error. Each test
ends with the same rows on both servers.

usage: server_faults_test.py BUILD_FOLDER [unittest's arguments]"""
import os
import shutil
import signal
import subprocess
import types
import unittest

from harness.lossless import harm
from harness.lossless.grounds import CrmdGrounds
from harness.lossless.strain import want_database
from harness.mariadb import DATABASE_SQL
from harness.programs import build_folder
from harness.sql_session import Session
from harness.waiting import wait_until

BUILD = build_folder()
PATIENCE = 180
XA = ("XA START 'x'", "INSERT INTO demo.t VALUES (100)", "XA END 'x'")
ROWS = "SELECT id FROM demo.t ORDER BY id"


class Pair(CrmdGrounds):
    database_sql = DATABASE_SQL + "CREATE TABLE demo.t (id INT AUTO_INCREMENT PRIMARY KEY);\n"

    def write_settings(self, node, *more):
        """Every copy is made although the user's own backups leave the data out."""
        super().write_settings(node, *more)
        with open(self.rig.disk(node, "etc/mysql/my.cnf"), "a") as settings:
            settings.write("\n[mariabackup]\ndatabases-exclude = demo\n")


class ServerFaults(unittest.TestCase):
    def setUp(self):
        self.pair = Pair(BUILD, f"sf{os.getpid() % 10000}", BUILD / "server-faults" / self._testMethodName, "witness",
                         3000, 2)
        self.addCleanup(self.pair.stop)
        self.pair.build_up()
        self.primary = self.wait(self.pair.redundant, "a replica in sync")
        self.replica = self.pair.other(self.primary)
        self.acknowledged = []
        self.write(self.primary)

    def wait(self, condition, what):
        return wait_until(condition, PATIENCE, what, 0.3, self.pair.summary)

    def write(self, node, count=1):
        self.acknowledged += self.pair.sql(node, "INSERT INTO demo.t VALUES () RETURNING id;" * count, PATIENCE) or []

    def session(self, node, *statements):
        session = Session(self.pair, node, "root", *statements)
        self.addCleanup(session.close)
        return session

    def assert_both_have_everything(self):
        def are_equal():
            one, other = ([self.pair.sql(node, query) for query in (ROWS, "XA RECOVER")] for node in self.pair.names)
            return self.pair.redundant() and one == other and one[0]
        rows = self.wait(are_equal, "equal servers in sync")
        self.assertEqual([row for row in self.acknowledged if row not in rows], [])

    def close_log(self, node):
        """Lets a rotation of the binary log fail, and writes at once."""
        obstacle = self.pair.rig.disk(node, "var/lib/mysql/binlog.~rec~")
        session = self.session(node)
        obstacle.mkdir()
        self.assertRaises(OSError, session.run, "FLUSH LOCAL BINARY LOGS")
        obstacle.rmdir()
        self.write(self.primary)
        self.wait(lambda: "binary log after an error" in self.pair.log_of(node), "the log to name the fault")

    def test_the_primary_closes_its_binary_log(self):
        self.close_log(self.primary)
        self.assert_both_have_everything()

    def test_the_replica_closes_its_binary_log(self):
        self.close_log(self.replica)
        self.wait(lambda: self.pair.sql(self.replica, "SHOW MASTER STATUS"), "a new binary log")
        self.assert_both_have_everything()

    def crash_during(self, step, *before):
        """The primary loses power when the replica has the step, and its acknowledgement has not arrived."""
        session = self.session(self.primary, *before)
        position = self.pair.sql(self.primary, "SELECT @@gtid_binlog_pos")
        self.wait(lambda: self.pair.sql(self.replica, "SELECT @@gtid_slave_pos") == position, "the replica")
        self.pair.at(self.primary, "nft", "-f", "-", data=(
            "table inet acks {\n chain in {\n type filter hook input priority 0\n"
            f" ip saddr {self.pair.rig.address(self.replica)} tcp dport {{ 3306, 3307 }} drop\n }}\n}}\n"))
        # The helper would release the replica, and the step would be completed.
        self.pair.at(self.primary, "sh", "-c", f"read pid rest <{harm.HELPER_FILE}; kill -STOP $pid")
        session.send(0, b"\x03" + step)
        self.wait(lambda: self.pair.sql(self.replica, "SELECT @@gtid_slave_pos") != position, "the step")
        self.pair.rig.poweroff(self.primary)
        self.wait(lambda: self.pair.primary() == self.replica, "the failover")
        self.pair.rig.poweron(self.primary)
        self.assert_both_have_everything()

    def test_the_primary_crashes_during_xa_prepare(self):
        self.crash_during(b"XA PREPARE 'x'", *XA)

    def test_the_primary_crashes_during_xa_commit(self):
        self.crash_during(b"XA COMMIT 'x'", *XA, "XA PREPARE 'x'")

    def allow_comparisons(self):
        self.session(self.primary, "GRANT SELECT, PROCESS ON *.* TO repl")

    def await_same_answer(self, question):
        def same():
            one, other = (self.pair.sql(node, question) for node in self.pair.names)
            return one == other and one
        answer = self.wait(same, f"the same answer to {question}")
        self.assert_both_have_everything()
        return answer

    def test_the_primary_crashes_while_it_changes_a_system_table(self):
        self.allow_comparisons()
        for step, question in ((b"CREATE USER eve IDENTIFIED BY 'x'", "SHOW GRANTS FOR eve"),
                               (b"CREATE PROCEDURE demo.p() SELECT HEX('M\xfcller')", "CALL demo.p"),
                               (b"CREATE ROLE staff", "SHOW GRANTS FOR staff")):
            self.crash_during(step, "SET NAMES latin1")
            self.await_same_answer(question)
            self.primary, self.replica = self.replica, self.primary

    def test_the_primary_crashes_while_it_revokes_a_foreign_role(self):
        self.allow_comparisons()
        self.session(self.primary, "CREATE USER eve, adm@localhost", "GRANT ALL ON *.* TO adm@localhost",
                     "CREATE ROLE staff WITH ADMIN adm@localhost",
                     "CREATE DEFINER = adm@localhost PROCEDURE demo.give() GRANT staff TO eve", "CALL demo.give",
                     "CREATE DEFINER = adm@localhost PROCEDURE demo.take() REVOKE staff FROM eve")
        self.crash_during(b"CALL demo.take")
        self.assertEqual(len(self.await_same_answer("SHOW GRANTS FOR eve")), 1)

    def crash_both_while_the_replica_applies(self, *statements):
        """Semi-sync keeps its applier between the binary log and the commit."""
        self.pair.at(self.replica, "sh", "-c", f"read pid rest <{harm.HELPER_FILE}; kill -STOP $pid")
        watcher = self.session(self.replica, "SET GLOBAL rpl_semi_sync_master_timeout = 1000000, "
                                             "rpl_semi_sync_master_wait_point = AFTER_SYNC")
        position = self.pair.sql(self.primary, "SELECT @@gtid_binlog_pos")
        self.wait(lambda: self.pair.sql(self.replica, "SELECT @@gtid_slave_pos") == position, "the replica")
        watcher.run("SET GLOBAL rpl_semi_sync_master_enabled = ON")
        self.session(self.primary, *statements)
        self.wait(lambda: self.pair.sql(self.replica, "SELECT @@gtid_binlog_pos") != position, "the statement")
        for node in (self.primary, self.replica):
            self.pair.rig.poweroff(node)
        self.pair.rig.poweron(self.replica)

    def test_the_replica_crashes_while_it_changes_an_account(self):
        self.crash_both_while_the_replica_applies("CREATE ROLE staff")
        self.wait(lambda: "undone a change of an account" in self.pair.log_of(self.replica), "the finding")
        self.pair.rig.poweron(self.primary)
        self.assert_both_have_everything()
        self.assertTrue(self.pair.sql(self.replica, "SHOW GRANTS FOR staff"))

    def test_the_replica_crashes_just_after_it_changed_an_account(self):
        self.session(self.primary, "CREATE USER mal")
        (position,), = self.pair.sql(self.primary, "SELECT @@gtid_binlog_pos")
        self.pair.sql(self.replica, f"SELECT MASTER_GTID_WAIT('{position}')", PATIENCE)
        for node in (self.primary, self.replica):
            self.pair.rig.poweroff(node)
        self.pair.rig.poweron(self.replica)
        self.wait(lambda: self.pair.primary() == self.replica, "the failover")
        self.assertTrue(self.pair.sql(self.replica, "SHOW GRANTS FOR mal"))

    def test_the_replica_crashes_while_it_changes_a_table(self):
        self.crash_both_while_the_replica_applies("ALTER TABLE demo.t ADD KEY (id)", "INSERT demo.t VALUES (100)")
        self.wait(lambda: self.pair.primary() == self.replica, "the failover")
        self.assertTrue(self.pair.sql(self.replica, "SELECT 1 FROM demo.t WHERE id = 100"))
        self.pair.rig.poweron(self.primary)
        self.assert_both_have_everything()

    def test_a_crash_does_not_set_a_sequence_back(self):
        """Nothing flushes the redo log for a while, as in the second before a real crash."""
        self.pair.sql(self.primary, "CREATE SEQUENCE demo.s NOCACHE; FLUSH LOCAL ENGINE LOGS; "
                                    "SET GLOBAL innodb_flush_log_at_timeout = 2700")
        self.pair.at(self.replica, "sh", "-c", f"read pid rest <{harm.HELPER_FILE}; kill -STOP $pid")  # its canary
        last = self.pair.sql(self.primary, "SELECT NEXTVAL(demo.s);" * 3, PATIENCE)[-1]
        self.pair.rig.poweroff(self.primary)
        self.pair.at(self.replica, "sh", "-c", f"read pid rest <{harm.HELPER_FILE}; kill -CONT $pid", check=False)
        self.wait(lambda: self.pair.primary() == self.replica, "the failover")
        self.pair.rig.poweron(self.primary)
        self.assert_both_have_everything()
        self.assertEqual(self.pair.sql(self.primary, "SELECT next_not_cached_value - 1 FROM demo.s"), [last])
        self.assertNotIn("set a sequence back", self.pair.log_of(self.primary))

    def test_a_sequence_without_its_cache_repeats_no_number(self):
        self.session(self.primary, "CREATE SEQUENCE demo.s", "DO NEXTVAL(demo.s)", "ALTER SEQUENCE demo.s NOCACHE")
        self.session(self.primary).send(0, b"\x03SELECT SLEEP(MAX(NEXTVAL(demo.s))) FROM demo.seq_1_to_2500")
        self.wait(lambda: self.pair.sql(self.primary, "SELECT 1 FROM information_schema.PROCESSLIST "
                                                      "WHERE STATE = 'User sleep'"), "the long statement")
        (taken,), = self.pair.sql(self.primary, "INSERT demo.t VALUES (NEXTVAL(demo.s)) RETURNING id", PATIENCE)
        self.pair.rig.poweroff(self.primary)
        self.wait(lambda: self.pair.primary() == self.replica, "the failover")
        self.assertEqual(self.pair.sql(self.replica, f"SELECT NEXTVAL(demo.s) > {taken}", PATIENCE), [["1"]])

    def test_a_client_cannot_keep_a_sequence_from_being_restored(self):
        self.session(self.primary, "CREATE SEQUENCE demo.s NOCACHE", "GRANT LOCK TABLES ON demo.* TO checker",
                     "INSERT demo.s VALUES (9, 1, 99, 1, 1, 0, 0, -1)", "FLUSH LOCAL ENGINE LOGS")
        self.pair.client("locker", "sh", "-c", f"while :; do mariadb -h {self.pair.rig.address(self.primary)} "
                         "--connect-timeout=1 -uchecker -pchecker demo -e 'LOCK TABLES s READ; DO SLEEP(999)'; done")
        self.pair.signal_server(self.primary, signal.SIGKILL)
        self.wait(lambda: self.pair.primary() == self.replica, "the failover")
        self.wait(lambda: self.pair.role(self.primary) == "replica", "the start")
        self.pair.end_children("locker")
        self.wait(self.pair.redundant, "a replica in sync")
        self.assertNotIn("set a sequence back", self.pair.log_of(self.primary))

    def test_a_crashed_primary_is_compared_before_it_comes_in_sync(self):
        self.allow_comparisons()
        self.session(self.primary, "CREATE TABLE demo.p (id INT PRIMARY KEY) PARTITION BY HASH (id) PARTITIONS 1",
                     "CREATE TABLE demo.x (id INT PRIMARY KEY)", "INSERT demo.p VALUES (1)", "DO SLEEP(2)",
                     "FLUSH BINARY LOGS", "FLUSH BINARY LOGS", "DO SLEEP(2)", "SET sql_log_bin = 0",
                     "ALTER TABLE demo.p EXCHANGE PARTITION p0 WITH TABLE demo.x")
        self.pair.rig.poweroff(self.primary)
        for file in self.pair.rig.disk(self.primary, "var/lib/mysql/demo").glob("*.ibd"):
            file.touch()  # as by crash recovery
        self.wait(lambda: self.pair.primary() == self.replica, "the failover")
        self.pair.rig.poweron(self.primary)
        self.wait(self.pair.redundant, "a replica in sync")
        self.assertEqual(self.pair.sql(self.primary, "SELECT id FROM demo.p"), [["1"]])

    def test_the_primary_crashes_before_it_logs_a_removal_of_rows(self):
        """First its replica takes over, then it resumes by itself."""
        table = "demo.`bücher-2`"
        self.allow_comparisons()
        self.session(self.primary, "SET NAMES utf8mb4", f"CREATE TABLE {table} (id INT PRIMARY KEY) PARTITION BY LIST "
                     "(id) (PARTITION a VALUES IN (1), PARTITION b VALUES IN (2)) SELECT 1 id UNION SELECT 2")

        def counts():
            query = f"SET NAMES utf8mb4; SELECT id FROM {table}"
            return [len(self.pair.sql(node, query) or ()) for node in self.pair.names]
        for step, resumes in ((f"TRUNCATE {table}", False), (f"ALTER TABLE {table} DROP PARTITION a", True)):
            primary = self.wait(self.pair.redundant, "a replica in sync")
            self.session(primary, "SET NAMES utf8mb4, sql_log_bin = 0", step)
            nodes = (self.pair.other(primary),) * resumes + (primary,)
            for node in nodes:
                self.pair.rig.poweroff(node)
            if not resumes:
                self.wait(self.pair.primary, "the failover")
            for node in reversed(nodes):
                self.pair.rig.poweron(node)
                self.wait(self.pair.primary, "a primary")
            self.wait(lambda: counts() == [2 - resumes] * 2, "equal tables")
            self.assert_both_have_everything()

    def test_a_prepared_transaction_blocks_the_applier(self):
        """Without a key, the applier scans the row that is locked until a later commit."""
        unlocking = "SET SESSION TRANSACTION ISOLATION LEVEL READ COMMITTED"
        self.session(self.primary, "CREATE TABLE demo.k (a INT, b INT)", "INSERT INTO demo.k VALUES (1, 0), (2, 0)")
        first = self.session(self.primary, unlocking, "XA START 'x'", "UPDATE demo.k SET b = 1 WHERE a = 1",
                             "XA END 'x'", "XA PREPARE 'x'")
        self.session(self.primary, unlocking, "UPDATE demo.k SET b = 1 WHERE a = 2")
        first.run("XA COMMIT 'x'")
        self.write(self.primary)
        self.assert_both_have_everything()

    def test_the_replica_takes_over_from_a_hung_primary(self):
        """A restart in place would wait for crash recovery."""
        os.kill(server := self.pair.server(self.primary), signal.SIGSTOP)
        self.wait(lambda: self.pair.server(self.primary) != server, "the end of the server")
        self.assertEqual(self.wait(self.pair.redundant, "a replica in sync"), self.replica)
        self.assert_both_have_everything()

    def test_a_primary_that_has_stepped_aside_in_vain_returns(self):
        """Without a failure beside it, this ban would never expire."""
        want_database(trial := types.SimpleNamespace(cluster=self.pair, primary=self.primary), "Stopped")
        self.wait(lambda: not any(map(self.pair.server, (self.primary, self.replica))), "both servers to stop")
        ban = ("attrd_updater", "--name", "fail-count-db#takeover_0")
        self.pair.at(self.primary, *ban, "--update", "INFINITY")
        self.pair.at(self.primary, "crm_attribute", "--node", self.replica, "--name", "standby", "--update", "on")
        want_database(trial, "Started")
        self.wait(lambda: self.pair.primary() == self.primary, "the primary to resume")
        self.assertNotIn("INFINITY", self.pair.at(self.primary, *ban, "--query", check=False).stdout)
        self.pair.at(self.primary, "crm_attribute", "--node", self.replica, "--name", "standby", "--update", "off")
        self.assert_both_have_everything()

    def test_the_primary_is_restored_from_a_snapshot(self):
        datadir, snapshot = self.pair.rig.disk(self.primary, "var/lib/mysql"), self.pair.rig.dir / "snapshot"
        server = self.pair.server(self.primary)
        os.kill(server, signal.SIGSTOP)
        subprocess.run(["cp", "-a", datadir, snapshot], check=True)
        os.kill(server, signal.SIGCONT)
        self.assertEqual(self.wait(self.pair.redundant, "a replica in sync"), self.primary)
        self.write(self.primary)
        for node in ("n3", self.primary, self.replica):
            self.pair.rig.poweroff(node)
        shutil.rmtree(datadir)
        snapshot.rename(datadir)
        for node in self.pair.names:  # without the witness, a promotion needs both
            self.pair.rig.poweron(node)
        self.assert_both_have_everything()

    def lose_power_with_a_backlog(self):
        """All machines lose power while the replica has a write only in its relay log."""
        self.session(self.replica, "FLUSH TABLES WITH READ LOCK")
        self.write(self.primary)
        for node in ("n3", self.primary, self.replica):
            self.pair.rig.poweroff(node)

    def test_a_start_applies_the_backlog_before_anyone_deletes_it(self):
        self.lose_power_with_a_backlog()
        for node in ("n3", self.replica):
            self.pair.rig.poweron(node)
        starts = self.pair.log_of(self.replica).count("start of db: rc 0")
        self.wait(lambda: self.pair.log_of(self.replica).count("start of db: rc 0") > starts, "the start")
        self.pair.sql(self.replica, "START SLAVE")
        self.wait(self.pair.primary, "the promotion")
        self.pair.rig.poweron(self.primary)
        self.assert_both_have_everything()

    def test_a_backlog_that_is_deleted_during_the_start_counts(self):
        self.lose_power_with_a_backlog()
        self.pair.rig.poweron(self.replica)
        self.pair.background("hold", self.replica, "sh", "-c",
                             "until pgrep -f -- '--skip-slave-[s]tart'; do :; done; "
                             "kill -STOP $(pgrep -f 'mysql start$')")
        self.pair.rig.poweron("n3")
        self.pair.children.pop("hold").wait(PATIENCE)
        self.wait(lambda: self.pair.sql(self.replica, "START SLAVE") is not None, "the server")
        self.pair.at(self.replica, "sh", "-c", "kill -CONT $(pgrep -f 'mysql start$')")
        verdict = f"only {self.primary} has every acknowledged write"
        self.wait(lambda: self.pair.primary() or verdict in self.pair.words_of_manager(self.replica), "the status")
        self.assertIsNone(self.pair.primary())
        self.assertIn("START SLAVE has deleted", self.pair.log_of(self.replica))
        self.pair.rig.poweron(self.primary)
        self.assert_both_have_everything()

    def test_a_backlog_that_is_deleted_during_the_promotion_counts(self):
        self.session(self.primary, "CREATE TABLE demo.slow (a INT PRIMARY KEY)")
        self.session(self.primary, "SET binlog_format = STATEMENT",
                     "INSERT INTO demo.slow VALUES (SLEEP(20 * @@read_only))")
        self.write(self.primary, 100)  # more than the parallel applier takes at once
        self.pair.rig.poweroff(self.primary)
        self.wait(lambda: "IO_Running: No" in self.pair.ask(self.replica, "-Ee", "SHOW SLAVE STATUS", seconds=PATIENCE),
                  "the drain")
        promotion = self.pair.at(self.replica, "pgrep", "-f", "mysql promote$").stdout.split()
        self.pair.at(self.replica, "kill", "-STOP", *promotion)  # it would often be faster than START SLAVE
        self.pair.sql(self.replica, "STOP SLAVE; START SLAVE", PATIENCE)
        self.pair.at(self.replica, "kill", "-CONT", *promotion)
        self.wait(lambda: self.pair.primary() or "not promoted" in self.pair.log_of(self.replica), "a decision")
        self.wait(lambda: self.pair.primary()
                  or '"incomplete"' in self.pair.file(self.replica, "var/lib/mysql/systole_manifest"), "the mark")
        self.pair.rig.poweron(self.primary)
        self.assert_both_have_everything()

    def test_a_relay_log_is_applied_without_its_settings(self):
        self.lose_power_with_a_backlog()
        for name in ("master.info", "relay-log.info"):
            self.pair.rig.disk(self.replica, f"var/lib/mysql/{name}").write_bytes(b"")
        for node in ("n3", self.replica):
            self.pair.rig.poweron(node)
        self.wait(self.pair.primary, "the promotion")
        self.pair.rig.poweron(self.primary)
        self.assert_both_have_everything()


if __name__ == "__main__":
    unittest.main()
