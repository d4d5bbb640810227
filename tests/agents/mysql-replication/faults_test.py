#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Replication failures on real servers: what the agent reports for each (condition, exit code, readable, promotion
score).

usage: faults_test.py BUILD_FOLDER [unittest arguments]"""
import pathlib
import shutil
import signal
import time
import unittest

from harness.replication import AGENT, DEGRADED, NEVER, PATIENCE, Case, main
from harness.waiting import wait_until


class Watching(Case):
    def test_a_good_pair_is_readable_and_only_the_primary_writable(self):
        self.watch("n1", "n2")
        self.expect("primary", 0, "1", "1000", "n1")
        self.expect("replicating", 0, "1", "100")
        self.assertEqual(self.nodes.attribute("n1", "writable"), "1")
        self.assertEqual(self.nodes.attribute("n2", "writable"), "0")

    def test_a_monitor_with_nothing_new_runs_no_program(self):
        self.healthy()
        before = self.nodes.tool_calls()
        for _ in range(3):
            self.assertEqual(self.monitor().code, 0)
        self.assertEqual(self.nodes.tool_calls(), before)

    def test_stop_withdraws_the_attributes_and_monitor_then_returns_7(self):
        self.healthy(heartbeat="true")
        self.assertEqual(self.nodes.call("n2", "stop", heartbeat="true").code, 0)
        self.assertEqual(self.nodes.attribute("n2", "readable"), "0")
        self.assertEqual(self.nodes.attribute("n2", "writable"), "0")
        self.assertIsNone(self.nodes.attribute("n2", "master-db"))
        self.assertEqual(self.monitor().code, 7)
        self.assertEqual(self.nodes.call("n2", "stop").code, 0)
        self.assertEqual(sorted(p.name for p in pathlib.Path(self.replica.home).glob("state*")), [])

    def test_a_damaged_state_file_is_harmless(self):
        self.healthy()
        for text in (b"", b"\0\xff=\n==", b'{"readers":{"value":99999999999999999999,"changed_ms":-5}}',
                     b'{"late":true,"fresh_ms":"x"}', b"[" * 1000):
            pathlib.Path(self.replica.home, "state").write_bytes(text)
            self.expect("replicating", 0, "1", "100")

    @unittest.skipUnless(shutil.which("strace"), "strace is not installed")
    def test_a_monitor_with_nothing_new_starts_no_process(self):
        self.healthy()
        trace = f"{self.replica.home}/trace"
        env = {**self.nodes.environment("n2", {}), "ASAN_OPTIONS": "detect_leaks=0"}
        command = ["strace", "-o", trace, "-e", "trace=process", AGENT, "monitor"]
        self.assertEqual(self.nodes.run("n2", env, *command).code, 0)
        self.assertNotRegex(pathlib.Path(trace).read_text(), r"\b(?:clone|clone3|fork|vfork)\(")

    def test_bad_parameters_are_told_before_anything_happens(self):
        secret = pathlib.Path(self.replica.home, "secret.cnf")
        secret.write_text("[systole-control]\nuser=root\npassword=QQ\n")
        secret.chmod(0o644)
        broken = pathlib.Path(self.replica.home, "broken.cnf")
        broken.touch(0o600)
        broken.write_text("[systole-control\nQQ\n")
        for code, params in ((6, {"socket": "x"}), (6, {"max_slave_lag": "soon"}), (6, {"cluster_type": "ring"}),
                             (6, {"heartbeat": "true", "heartbeat_table": "a.b;c"}), (6, {"reader_failcount": "0"}),
                             (5, {"credentials": "/nonexistent"}), (4, {"credentials": secret}),
                             (2, {"credentials": broken})):
            with self.subTest(params=params):
                for action in ("validate-all", "start"):
                    answer = self.nodes.call("n2", action, **params)
                    self.assertEqual(answer.code, code, answer.err)
                    self.assertIn("ocf-exit-reason:", answer.err)
                    self.assertNotIn("QQ", answer.err)
                self.assertEqual(self.nodes.call("n2", "stop", **params).code, 0)
        self.assertEqual(self.monitor().code, 7)


class Receiver(Case):
    def test_a_stopped_receiver_stays_stopped_and_keeps_its_readers(self):
        self.healthy()
        self.replica.sql("STOP SLAVE IO_THREAD")
        self.expect("disconnected", 0, "1", "100")
        self.assertEqual(self.replica.slave("Slave_IO_Running"), "No")
        self.replica.sql("START SLAVE IO_THREAD")
        self.wait_slave("Slave_IO_Running", "Yes")
        self.expect("replicating", 0, "1", "100")

    def test_a_dead_primary_is_not_the_fault_of_its_replica(self):
        self.healthy()
        self.primary.kill()
        self.wait_slave("Slave_IO_Running", "Connecting")
        self.expect("disconnected", 0, "1", "100")
        self.assertIn("connection", self.nodes.memory("n2")["reason"])

    def test_losing_the_primary_beyond_max_slave_lag_counts_as_lag(self):
        self.nodes.set_attribute("n1", "readable", "1")
        self.healthy(max_slave_lag="1s")
        self.primary.kill()
        self.wait_slave("Slave_IO_Running", "Connecting")
        time.sleep(1.5)
        self.expect("disconnected", 0, "1", "5", max_slave_lag="1s")  # marked as late, but still readable
        time.sleep(2.2)
        self.expect("disconnected", 0, "0", "5", max_slave_lag="1s")

    def test_a_wrong_password_is_reported_but_not_shown(self):
        self.healthy()
        self.replica.sql("STOP SLAVE; CHANGE MASTER TO MASTER_PASSWORD='wrong'; START SLAVE")
        self.wait_slave("Last_IO_Errno", "1045")
        answer = self.expect("disconnected", 0, "1", "100", replication_passwd="wrong too")
        self.assertIn("credentials", self.nodes.memory("n2")["reason"])
        self.assertNotIn("wrong", answer.err)

    def test_a_primary_without_a_free_connection_is_waited_for(self):
        self.healthy()
        self.replica.sql("STOP SLAVE IO_THREAD")
        self.fill(self.primary, "-h", self.primary.address, "-P", str(self.primary.port), "-urepl", "-pse'cret")
        self.replica.sql("START SLAVE IO_THREAD")
        self.wait_slave("Last_IO_Errno", "1040")
        self.expect("disconnected", 0, "1", "100")

    def test_purged_binary_logs_need_a_new_copy(self):
        self.healthy()
        self.replica.sql("STOP SLAVE IO_THREAD")
        for value in (3, 4):
            self.primary.sql(f"INSERT INTO d.t VALUES ({value}, 0); FLUSH BINARY LOGS")
        dumps = "SELECT ID FROM information_schema.PROCESSLIST WHERE COMMAND='Binlog Dump'"
        for thread in self.primary.sql(dumps).split():
            self.primary.client(f"KILL CONNECTION {thread}")  # unless it has just ended, it keeps its log in use
        wait_until(lambda: "repl" not in self.primary.sql("SHOW PROCESSLIST"), PATIENCE, "the connection to end")
        last = self.primary.sql("SHOW BINARY LOGS").splitlines()[-1].split()[0]

        def purged():  # the server silently keeps files that are still in use
            self.primary.sql(f"PURGE BINARY LOGS TO '{last}'")
            return len(self.primary.sql("SHOW BINARY LOGS").splitlines()) == 1
        wait_until(purged, PATIENCE, "the old binary logs to be purged")
        self.replica.sql("START SLAVE IO_THREAD")
        self.wait_slave("Last_IO_Errno", "1236")
        self.wait_slave("Slave_IO_Running", "No")
        answer = self.expect("outdated", DEGRADED, "0", NEVER)
        self.assertIn("new copy", answer.err)

    def test_a_transaction_that_the_primary_never_had_is_quarantined(self):
        self.healthy()
        self.replica.sql("STOP SLAVE; INSERT INTO d.t VALUES (77, 0); SET GLOBAL gtid_slave_pos=@@gtid_binlog_pos; "
                         "START SLAVE")
        self.wait_slave("Last_IO_Errno", "1236")
        self.wait_slave("Slave_IO_Running", "No")
        answer = self.expect("quarantined", DEGRADED, "0", NEVER)
        self.assertIn("diverged", answer.err)

    def test_an_errant_transaction_in_an_unknown_domain_is_detected(self):
        self.healthy()
        self.replica.sql("SET gtid_domain_id=9; INSERT INTO d.t VALUES (77, 0)")
        pathlib.Path(self.replica.home, "state").write_text("")  # forgets that it asked a moment ago
        self.assertEqual(self.replica.slave("Slave_IO_Running"), "Yes")
        answer = self.expect("quarantined", DEGRADED, "0", NEVER)
        self.assertIn("9-2-1", answer.err)

    def test_a_replica_with_its_primarys_server_id_is_told_so(self):
        self.healthy()
        self.replica.sql("STOP SLAVE; SET GLOBAL server_id=1; START SLAVE")
        self.wait_slave("Last_IO_Errno", "1593")
        self.expect("disconnected", 0, "1", "100")
        self.assertIn("server_id", self.nodes.memory("n2")["reason"])


class Applier(Case):
    def test_stopped_threads_stay_stopped_and_keep_their_relay_log(self):
        """A start of both threads would delete what only this replica has."""
        self.healthy()
        self.replica.sql("STOP SLAVE SQL_THREAD")
        self.primary.sql("INSERT INTO d.t VALUES (10, 0)")
        position = self.primary.sql("SELECT @@gtid_binlog_pos")
        wait_until(lambda: self.replica.slave("Gtid_IO_Pos") == position, PATIENCE, "the replica to receive everything")
        self.primary.kill()
        self.replica.sql("STOP SLAVE")
        for _ in range(2):
            self.expect("standing", 0, "1", "5", dwell="0")
        self.assertEqual([self.replica.slave(f"Slave_{thread}_Running") for thread in ("IO", "SQL")], ["No", "No"])
        self.assertIn(position, self.replica.sql(f"SHOW RELAYLOG EVENTS IN '{self.replica.slave('Relay_Log_File')}'"))

    def applier_fault(self, here, there, number, words):
        self.healthy()
        self.replica.sql(here)
        self.primary.sql(there)
        self.wait_slave("Last_SQL_Errno", number)
        answer = self.expect("quarantined", DEGRADED, "0", NEVER)
        self.assertIn(words, answer.err)

    def test_a_duplicate_row_is_quarantined(self):
        self.applier_fault("SET sql_log_bin=0; INSERT INTO d.t VALUES (9, 1)", "INSERT INTO d.t VALUES (9, 2)", "1062",
                           "duplicate row")

    def test_a_missing_row_is_quarantined(self):
        self.applier_fault("SET sql_log_bin=0; DELETE FROM d.t WHERE k=1", "UPDATE d.t SET v=2 WHERE k=1", "1032",
                           "missing row")

    def test_an_identical_duplicate_row_is_a_difference_too(self):
        self.applier_fault("SET sql_log_bin=0; INSERT INTO d.t VALUES (9, 1)", "INSERT INTO d.t VALUES (9, 1)", "1062",
                           "duplicate row")

    def test_a_missing_table_is_quarantined(self):
        self.applier_fault("SET sql_log_bin=0; DROP TABLE d.t", "INSERT INTO d.t VALUES (9, 2)", "1146", "schema")

    def test_a_write_on_the_replica_causes_an_ordering_error(self):
        self.applier_fault("INSERT INTO d.t VALUES (50, 1), (51, 1)", "INSERT INTO d.t VALUES (9, 2)", "1950",
                           "out of order")

    def test_readers_return_when_a_person_has_repaired_it(self):
        self.applier_fault("SET sql_log_bin=0; DROP TABLE d.t", "INSERT INTO d.t VALUES (9, 2)", "1146", "schema")
        self.replica.sql("SET sql_log_bin=0; CREATE TABLE d.t(k INT PRIMARY KEY, v INT); START SLAVE SQL_THREAD")
        self.wait_slave("Slave_SQL_Running", "Yes")
        time.sleep(1)
        self.expect("replicating", 0, "1", "100")

    def test_a_lock_wait_does_not_put_the_data_in_doubt(self):
        self.healthy()
        self.replica.sql("STOP SLAVE SQL_THREAD; SET GLOBAL slave_transaction_retries=0, "
                         "GLOBAL innodb_lock_wait_timeout=1; START SLAVE SQL_THREAD")
        self.hold(1, "-S", self.replica.socket, first="BEGIN; UPDATE d.t SET v=9 WHERE k=1; ")
        held = "SELECT ID FROM information_schema.PROCESSLIST WHERE INFO = 'SELECT SLEEP(60)'"
        wait_until(lambda: self.replica.sql(held), PATIENCE, "the row to be locked")
        self.primary.sql("UPDATE d.t SET v=5 WHERE k=1")
        self.wait_slave("Last_SQL_Errno", "1205")
        self.assertIn("START REPLICA", self.expect("standing", DEGRADED, "1", "5").err)

    def test_a_damaged_relay_log_leaves_the_data_readable(self):
        self.healthy()
        self.replica.sql("STOP SLAVE SQL_THREAD")
        for value in range(10, 14):
            self.primary.sql(f"INSERT INTO d.t VALUES ({value}, 0)")
        position = self.primary.sql("SELECT @@gtid_binlog_pos")
        wait_until(lambda: self.replica.slave("Gtid_IO_Pos") == position, PATIENCE, "the replica to receive everything")
        path = pathlib.Path(self.replica.home, "data", self.replica.slave("Relay_Log_File"))
        start = int(self.replica.slave("Relay_Log_Pos"))
        with open(path, "r+b") as file:
            file.seek(start + 30)
            file.write(b"\xff" * 60)
        self.replica.sql("START SLAVE SQL_THREAD")
        self.wait_slave("Slave_SQL_Running", "No")
        self.assertEqual(self.replica.slave("Last_SQL_Errno"), "1594")
        self.assertIn("relay log", self.expect("standing", DEGRADED, "1", "5").err)

    def test_reading_or_promoting_a_delayed_replica_must_be_enabled(self):
        self.replica.sql("STOP SLAVE; CHANGE MASTER TO MASTER_DELAY=3600; START SLAVE")
        self.wait_slave("Slave_IO_Running", "Yes")
        self.watch()
        self.expect("delayed", 0, "0", NEVER)
        time.sleep(1)
        self.expect("delayed", 0, "1", NEVER, read_delayed="true")
        self.expect("delayed", 0, "1", "100", read_delayed="true", promote_delayed="true")


class OwnServer(Case):
    def test_a_writable_replica_gets_no_writers(self):
        self.healthy()
        self.replica.sql("SET GLOBAL read_only=0")
        answer = self.expect("writable replica", DEGRADED, "1", "100")
        self.assertEqual(self.nodes.attribute("n2", "writable"), "0")
        self.assertIn("read_only", answer.err)

    def test_a_stopped_writable_replica_is_not_a_second_primary(self):
        self.replica.sql("STOP SLAVE; SET GLOBAL read_only=0")
        self.watch()
        self.expect("writable replica", DEGRADED, "0", NEVER)
        self.assertEqual(self.nodes.attribute("n2", "writable"), "0")
        self.primary.sql("SET GLOBAL read_only=1")  # a manual switchover that keeps the replication settings
        time.sleep(1)
        self.expect("primary", 0, "1", "1000")
        self.primary.sql("SET GLOBAL read_only=0")  # the former primary returns unchanged
        self.expect("primary", 0, "1", "1000")
        self.assertEqual(self.nodes.attribute("n2", "writable"), "1")

    def test_a_server_that_is_down_loses_readers_and_its_score(self):
        self.healthy()
        # These servers flush once per second. This one must not forget what it has applied.
        self.replica.sql("SET GLOBAL innodb_flush_log_at_trx_commit=1")
        self.primary.sql("INSERT INTO d.t VALUES (3, 3)")
        self.nodes.catch_up()
        self.replica.kill()
        self.expect("down", DEGRADED, "0", None)
        self.assertEqual(self.monitor(fault_code="ok").code, 0)
        self.assertEqual(self.monitor(fault_code="failed").code, 1)
        self.replica.start("--read-only")
        self.replica.sql("START SLAVE")
        self.wait_slave("Slave_IO_Running", "Yes")
        time.sleep(1)
        self.expect("replicating", 0, "1", "100")

    def test_a_stopped_process_is_hung(self):
        self.healthy()
        self.replica.signal(signal.SIGSTOP)
        begin = time.monotonic()
        self.expect("hung", DEGRADED, "0", None, sql_timeout="2s")
        self.assertLess(time.monotonic() - begin, 30)
        self.replica.signal(signal.SIGCONT)
        time.sleep(1)
        self.expect("replicating", 0, "1", "100")

    def test_a_refused_account_is_not_the_fault_of_the_server(self):
        self.nodes.set_attribute("n1", "readable", "0")
        self.healthy(user="watcher", password="watch")
        answer = self.expect("blind", DEGRADED, "1", "100", user="watcher", password="wrong", replication_user="")
        self.assertIn("account", answer.err)
        self.assertNotIn("wrong", answer.err)
        for _ in range(4):  # no other server is readable, so the readers stay
            time.sleep(1)
            self.expect("blind", DEGRADED, "1", "100", user="watcher", password="wrong", replication_user="")

    def test_an_account_without_the_right_to_see_replication_is_blind(self):
        self.healthy(user="watcher", password="watch")
        self.replica.sql("SET sql_log_bin=0; REVOKE SLAVE MONITOR ON *.* FROM watcher@localhost")
        answer = self.expect("blind", DEGRADED, "1", "100", user="watcher", password="watch")
        self.assertIn("1227", answer.err)

    def test_a_server_without_free_connections_keeps_its_readers_temporarily(self):
        self.healthy(user="watcher", password="watch")
        self.fill(self.replica, "-S", self.replica.socket, "-uwatcher", "-pwatch")
        self.expect("blind", 0, "1", "100", user="watcher", password="watch", dwell="10s")

    def test_a_server_without_replication_settings_is_not_readable(self):
        self.healthy()
        self.replica.sql("STOP SLAVE; RESET SLAVE ALL")
        self.expect("unconfigured", DEGRADED, "0", "10")


class FullDisk(Case):
    """The relay logs are on a disk of 3 MiB."""

    def start_server(self, server):
        server.at("mount", "--mkdir", "-t", "tmpfs", "-o", "size=3m", "none", f"{server.home}/small")
        server.start(f"--relay-log={server.home}/small/relay")

    def test_a_status_query_blocked_by_a_full_disk_is_reported(self):
        self.healthy()
        self.replica.sql("STOP SLAVE SQL_THREAD")  # otherwise, applied relay logs would be deleted and free space
        self.primary.sql("CREATE TABLE d.b(k INT PRIMARY KEY AUTO_INCREMENT, b LONGBLOB)")
        for _ in range(6):
            self.primary.sql("INSERT INTO d.b(b) VALUES (REPEAT('x', 1000000))")
        wait_until(lambda: "free space" in self.replica.sql("SHOW PROCESSLIST"), PATIENCE,
                   "the replica to wait for free space")
        answer = self.expect("no space", DEGRADED, "1", "5", sql_timeout="2s")
        self.assertIn("space", answer.err)
        hung = "SELECT COUNT(*) FROM information_schema.PROCESSLIST WHERE INFO = 'SHOW ALL SLAVES STATUS'"
        for _ in range(3):  # blocked sessions must not accumulate
            self.expect("no space", DEGRADED, "1", "5", sql_timeout="2s")
            self.assertEqual(self.replica.sql(hung), "1")


class SemiSync(Case):
    options = ("--rpl-semi-sync-master-enabled=ON", "--rpl-semi-sync-slave-enabled=ON",
               "--rpl-semi-sync-master-timeout=100")

    def test_a_replica_without_expected_semi_sync_gets_a_low_score(self):
        self.healthy(semi_sync="expected")
        self.replica.sql("SET GLOBAL rpl_semi_sync_slave_enabled=OFF; STOP SLAVE IO_THREAD; START SLAVE IO_THREAD")
        self.wait_slave("Slave_IO_Running", "Yes")
        self.expect("replicating", 0, "1", "5", semi_sync="expected")
        self.expect("replicating", 0, "1", "100")


if __name__ == "__main__":
    main(__doc__)
