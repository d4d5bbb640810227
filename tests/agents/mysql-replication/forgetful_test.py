#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""After a crash, a replica may have forgotten what it had applied. It must not apply anything beyond that gap.

usage: forgetful_test.py BUILD_FOLDER [unittest arguments]"""
import os
import pathlib
import shutil
import time

from harness.replication import PATIENCE, Case, main
from harness.waiting import wait_until


class Forgetful(Case):
    """The replica flushes its commits late. A crash undoes the last transactions that it had applied, together with its
    position, while its logs keep everything. The relay log with these transactions is already deleted."""

    LOGS = ("relay*", "bin*", "master.info", "relay-log.info")

    def crash(self):
        """Makes the replica forget rows 3 and 4. It has also received row 100, but not applied it."""
        self.healthy()
        before = self.replica.sql("SELECT @@gtid_slave_pos")
        data, tables = f"{self.replica.home}/data", f"{self.replica.home}/tables"
        self.replica.end()
        shutil.copytree(data, tables, ignore=shutil.ignore_patterns(*self.LOGS))
        self.replica.start("--read-only")
        self.replica.sql("START SLAVE")
        self.primary.sql("INSERT INTO d.t VALUES (3, 3)")
        self.nodes.catch_up()
        self.replica.sql("FLUSH RELAY LOGS")
        self.primary.sql("INSERT INTO d.t VALUES (4, 4)")
        self.nodes.catch_up()
        self.replica.sql("STOP SLAVE SQL_THREAD")
        self.primary.sql("INSERT INTO d.t VALUES (100, 0)")
        position = self.primary.sql("SELECT @@gtid_binlog_pos")
        wait_until(lambda: self.replica.slave("Gtid_IO_Pos") == position, PATIENCE, "the replica to receive everything")
        self.primary.kill()
        self.replica.kill()
        for pattern in self.LOGS:
            for file in pathlib.Path(data).glob(pattern):
                shutil.copy2(file, tables)
        shutil.rmtree(data)
        os.rename(tables, data)
        self.replica.start("--read-only")
        self.assertEqual(self.replica.sql("SELECT @@gtid_slave_pos"), before)

    def test_what_was_received_is_not_applied_over_a_gap(self):
        self.crash()
        self.expect("standing", 0, "1", "5")
        time.sleep(1.1)
        answer = self.expect("standing", 0, "1", "5", repair="reconnect")
        self.assertIn("innodb_flush_log_at_trx_commit", answer.err + self.nodes.log("n2"))
        self.assertEqual(self.replica.sql("SELECT GROUP_CONCAT(k ORDER BY k) FROM d.t"), "1,2")
        self.assertEqual(self.replica.slave("Slave_IO_Running"), "No")

    def test_missing_transactions_are_fetched_again_from_the_primary(self):
        self.crash()
        self.primary.start()
        self.expect("standing", 0, "1", "5")
        time.sleep(1.1)
        self.expect("standing", 0, "1", "5", repair="reconnect")
        self.nodes.catch_up()
        self.assertEqual(self.replica.sql("SELECT GROUP_CONCAT(k ORDER BY k) FROM d.t"), "1,2,3,4,100")


if __name__ == "__main__":
    main(__doc__)
