#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""The lag in milliseconds from the heartbeat, what the heartbeat must never do, and that one replica always keeps its
readers.

usage: readers_test.py BUILD_FOLDER [unittest arguments]"""
import pathlib
import time

from harness.replication import PATIENCE, Case, main
from harness.waiting import wait_until

BEAT = {"heartbeat": "true", "heartbeat_interval": "100ms"}


class Heartbeat(Case):
    def start_beats(self, **params):
        self.watch("n1", "n2", **{**BEAT, **params})
        wait_until(lambda: self.replica.client("SELECT ts FROM systole.heartbeat").stdout.strip(), PATIENCE,
                   "a heartbeat to arrive")

    def lag(self, **params):
        self.assertIn(self.monitor(**{**BEAT, **params}).code, (0, 190))
        return int(self.nodes.memory("n2")["lag_ms"])

    def test_lag_grows_in_milliseconds_while_the_applier_is_stopped(self):
        self.start_beats()
        self.assertLess(self.lag(), 2000)
        self.replica.sql("STOP SLAVE SQL_THREAD")
        before = self.lag()
        time.sleep(1.5)
        self.assertGreater(self.lag(), before + 1000)
        self.replica.sql("START SLAVE SQL_THREAD")
        wait_until(lambda: self.lag() < 2000, PATIENCE, "the lag to shrink")

    def test_lag_is_seen_where_the_server_itself_says_none(self):
        self.start_beats()
        self.primary.kill()
        self.wait_slave("Slave_IO_Running", "Connecting")
        self.assertEqual(self.replica.slave("Seconds_Behind_Master"), "NULL")
        before = self.lag()
        time.sleep(1)
        self.assertGreaterEqual(self.lag(), before + 900)

    def test_no_heartbeat_is_written_on_a_writable_replica(self):
        self.start_beats()
        self.replica.sql("SET GLOBAL read_only=0")
        time.sleep(1.5)
        self.assertEqual(self.replica.sql("SELECT COUNT(*) FROM systole.heartbeat"), "1")
        self.replica.sql("SET GLOBAL read_only=1; STOP SLAVE; RESET SLAVE ALL")
        before = self.replica.sql("SELECT @@gtid_binlog_pos")
        time.sleep(1.5)
        self.assertEqual(self.replica.sql("SELECT @@gtid_binlog_pos"), before)

    def test_heartbeats_stop_as_soon_as_the_server_becomes_read_only(self):
        self.start_beats()
        for _ in range(20):
            self.primary.sql("SET GLOBAL read_only=1")
            before = self.primary.sql("SELECT @@gtid_binlog_pos")
            time.sleep(0.25)
            self.assertEqual(self.primary.sql("SELECT @@gtid_binlog_pos"), before)
            self.primary.sql("SET GLOBAL read_only=0")
            wait_until(lambda: self.primary.sql("SELECT @@gtid_binlog_pos") != before, PATIENCE, "a heartbeat")

    def test_a_stopped_heartbeat_writer_does_not_cause_lag(self):
        self.start_beats()
        self.assertEqual(self.nodes.call("n1", "stop", **BEAT).code, 0)
        self.nodes.catch_up()
        time.sleep(2.5)
        self.assertEqual(self.lag(max_slave_lag="2s"), 0)
        self.primary.sql("INSERT INTO d.t VALUES (30, 0)")
        self.nodes.catch_up()
        self.assertEqual(self.lag(max_slave_lag="2s"), 0)

    def test_a_missed_writer_is_launched_again(self):
        self.start_beats()
        path = pathlib.Path(self.primary.home, "state.heartbeat")
        pid = int(path.read_text().split()[0])
        self.nodes.kill("n1", pid)
        self.assertEqual(self.monitor("n1", **BEAT).code, 0)
        self.assertNotEqual(int(path.read_text().split()[0]), pid)
        self.assertEqual(self.nodes.call("n1", "stop", **BEAT).code, 0)
        self.assertFalse(path.exists())

    def test_clocks_that_differ_are_measured(self):
        self.start_beats()
        self.lag()
        memory = self.nodes.memory("n2")
        self.assertGreater(int(memory["round_trip_us"]), 0)
        self.assertLess(abs(int(memory["offset_us"])), 1_000_000)  # both servers use the same clock


class Blocked(Case):
    """Commits wait forever for an acknowledgement."""

    options = ("--rpl-semi-sync-master-timeout=4294967295", "--rpl-semi-sync-master-wait-no-slave=ON",
               "--rpl-semi-sync-master-wait-point=AFTER_SYNC", "--rpl-semi-sync-slave-enabled=ON")

    def test_a_blocked_heartbeat_uses_one_connection_and_keeps_waiting(self):
        self.replica.sql("STOP SLAVE IO_THREAD; START SLAVE IO_THREAD")
        self.watch("n1", **BEAT)
        wait_until(lambda: self.replica.client("SELECT ts FROM systole.heartbeat").stdout.strip(), PATIENCE,
                   "a heartbeat to arrive")
        self.primary.sql("SET GLOBAL rpl_semi_sync_master_enabled=ON")
        self.replica.sql("STOP SLAVE IO_THREAD")
        waits = "SELECT COUNT(*) FROM information_schema.PROCESSLIST WHERE STATE LIKE 'Waiting for semi-sync ACK%'"
        wait_until(lambda: self.primary.sql(waits) == "1", PATIENCE, "the heartbeat to wait for a replica")
        # A heartbeat may have been written while semi-synchronous replication was being switched on.
        unacknowledged = self.primary.sql("SHOW STATUS LIKE 'Rpl_semi_sync_master_no_tx'")
        time.sleep(5)
        self.assertEqual(self.primary.sql(waits), "1")
        ours = "SELECT COUNT(*) FROM information_schema.PROCESSLIST WHERE USER='root'"
        wait_until(lambda: int(self.primary.sql(ours)) < 4, PATIENCE, "the sessions of earlier clients to end")
        self.assertEqual(self.primary.sql("SHOW STATUS LIKE 'Rpl_semi_sync_master_no_tx'"), unacknowledged)
        self.assertEqual(self.monitor("n1", **BEAT).code, 0)
        self.replica.sql("START SLAVE IO_THREAD")
        row = self.replica.sql("SELECT ts FROM systole.heartbeat")
        wait_until(lambda: self.replica.sql("SELECT ts FROM systole.heartbeat") != row, PATIENCE,
                   "the next heartbeat to arrive")


class Readers(Case):
    count = 3

    def test_a_server_id_that_another_replica_has_too_is_suspected(self):
        self.healthy()
        self.nodes.servers["n3"].sql("STOP SLAVE; SET GLOBAL server_id=2; START SLAVE")
        wait_until(lambda: self.monitor().code == 0 and "server_id 2" in self.nodes.memory("n2")["reason"], 40,
                   "the agent to find the conflict")
        self.assertEqual(self.nodes.attribute("n2", "readable"), "1")

    def late(self, node, seconds):
        server = self.nodes.servers[node]
        server.sql("STOP SLAVE SQL_THREAD")
        time.sleep(seconds)

    def test_one_of_two_lagging_replicas_stays_readable(self):
        params = {**BEAT, "max_slave_lag": "1s"}
        self.watch("n1", "n2", "n3", **params)
        for node in ("n2", "n3"):
            server = self.nodes.servers[node]
            wait_until(lambda s=server: s.client("SELECT ts FROM systole.heartbeat").stdout.strip(), PATIENCE,
                       f"a heartbeat on {node}")
        self.assertEqual(self.nodes.call("n1", "stop", **params).code, 0)  # the primary must have no readers here
        self.primary.kill()
        self.late("n2", 1.5)
        self.late("n3", 1.5)
        self.nodes.servers["n2"].sql("START SLAVE SQL_THREAD")
        end, seen, changes, last = time.monotonic() + 25, set(), {"n2": [], "n3": []}, {}
        while time.monotonic() < end:
            for node in ("n2", "n3"):
                self.monitor(node, **params)
                now = self.nodes.attribute(node, "readable")
                if last.get(node) not in (None, now):
                    changes[node].append(time.monotonic())
                last[node] = now
                seen.add((self.nodes.attribute("n2", "readable"), self.nodes.attribute("n3", "readable")))
            time.sleep(0.3)
        self.assertNotIn(("0", "0"), seen)
        self.assertIn(sorted((last["n2"], last["n3"])), [["0", "1"]], f"{seen} {last}")
        self.assertLessEqual(max(len(c) for c in changes.values()), 1)
        stays = "n2" if last["n2"] == "1" else "n3"
        other = "n3" if stays == "n2" else "n2"
        self.nodes.servers[stays].kill()  # this takes effect at once, and the late replica gets readers again
        self.monitor(stays, **params)
        self.assertEqual(self.nodes.attribute(stays, "readable"), "0")
        wait_until(lambda: self.monitor(other, **params) and self.nodes.attribute(other, "readable") == "1", PATIENCE,
                   f"{other} to be readable")


if __name__ == "__main__":
    main(__doc__)
