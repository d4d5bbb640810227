#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Both database machines lose power together with all that they have not flushed, and only the replica returns.

usage: unflushed_test.py BUILD_FOLDER [unittest's arguments]"""
import contextlib
import fcntl
import json
import os
import pathlib
import shutil
import signal
import struct
import subprocess
import unittest

from harness import mysql
from harness.lossless.grounds import CrmdGrounds
from harness.lossless.harm import HELPER_FILE
from harness.programs import build_folder
from harness.waiting import wait_until

BUILD = build_folder()
PATIENCE = 180
EXT4_IOC_SHUTDOWN, WITHOUT_FLUSHING_THE_JOURNAL = 0x8004587D, 2
LOCK = "(echo 'LOCK TABLES demo.ledger READ;'; exec sleep 600) | mariadb --no-defaults -S /run/mysqld/mysqld.sock -n"
LARGE_FILES = "find /var/lib/mysql -name '*relay*.0*' -size +200k | wc -l"
FLUSH_MIDWAY = (f"(until [ $({LARGE_FILES}) -gt $0 ]; do :; done; echo 'FLUSH LOCAL RELAY LOGS;') | "
                "mariadb --no-defaults -S /run/mysqld/mysqld.sock")
LAZY, STRICT, BACKLOG = [["1000", "2"]], [["1", "1"]], 14_000
# On MySQL, a SLEEP() that a stop interrupts returns 1.
SLOW_ON_REPLICA = "INSERT INTO demo.slow (n) VALUES (0 * SLEEP(@@read_only AND @@global.max_error_count <> 77));"
HURRY = "SET GLOBAL max_error_count = 77"
WRITE_BACKLOG = (f"for n in $(seq 56); do (echo 'SET binlog_format = STATEMENT;'; yes '{SLOW_ON_REPLICA}' | "
                 f"head -n {BACKLOG // 56}) | mariadb --no-defaults -S /run/mysqld/mysqld.sock & done; wait")
DIAGNOSIS = """systole mysql status; ls -l /var/lib/mysql/*relay*; mariadb --no-defaults -S /run/mysqld/mysqld.sock \\
    -Ee 'SHOW PROCESSLIST; SHOW REPLICA STATUS; XA RECOVER; SELECT * FROM information_schema.INNODB_TRX'"""


class EncryptedPair(CrmdGrounds):
    """MySQL loads a keyring only by a manifest beside its program, so the nodes get a tree of links to its files."""

    def write_server_settings(self, node, number):
        super().write_server_settings(node, number)
        own = self.stage / "mysql"
        if not own.exists():
            subprocess.run(["cp", "-as", mysql.prefix(), own], check=True)
            (own / "bin/mysqld.my").write_text(json.dumps({"components": "file://component_keyring_file"}))
            (own / "lib/plugin/component_keyring_file.cnf").write_text(
                json.dumps({"path": "/etc/mysql/keys/ring", "read_only": False}))
        (self.rig.dir / node / "mysql").unlink()
        (self.rig.dir / node / "mysql").symlink_to("/opt/systole/mysql")
        etc = self.rig.disk(node, "etc")
        (etc / "mysql/keys").mkdir()
        shutil.chown(etc / "mysql/keys", *self.rig.mysql_account(etc))
        with open(etc / "mysql/my.cnf", "a") as settings:
            settings.write("plugin-dir = /opt/systole/mysql/lib/plugin\nbinlog-encryption = ON\n")


class OnMariadb(unittest.TestCase):
    product, kind = "mariadb", CrmdGrounds

    def wait(self, condition, what):
        return wait_until(condition, PATIENCE, what, 0.2, self.pair.summary)

    def build(self, **settings):
        self.pair = self.kind(BUILD, f"uf{os.getpid() % 10000}", BUILD / "unflushed" / self.id(), "witness", 3000, 2)
        self.pair.product, self.pair.small_disk = self.product, True
        self.pair.settings = {"ack_timeout": "20s", "apply_lag_max": "0", **settings}
        self.addCleanup(self.pair.stop)
        self.pair.build_up()

    def begin(self, **settings):
        self.build(**settings)
        self.await_sync()
        self.pair.start_writers()

    def await_sync(self):
        self.primary = self.wait(self.pair.redundant, "a replica in sync")
        self.replica = self.pair.other(self.primary)
        state = ("sh", "-c", "cat /run/resource-agents/*.state")
        self.wait(lambda: "in sync" in self.pair.at(self.replica, *state).stdout,
                  "the replica to know that")

    def write(self, count):
        wanted = len(self.pair.acknowledged()) + count
        self.wait(lambda: len(self.pair.acknowledged()) >= wanted, "acknowledged writes")

    def lost_by_power_failure(self, files=3):
        """The applier is held up, so that only the relay log has the last writes. It begins new files meanwhile."""
        self.pair.background("lock", self.replica, "sh", "-c", LOCK)
        for _ in range(files):
            self.write(200)
            self.pair.sql(self.replica, "FLUSH LOCAL RELAY LOGS", PATIENCE)
        self.write(200)
        return self.cut_power()

    def drop_unflushed(self):
        disk = os.open(f"/proc/{self.pair.rig.pid(self.replica)}/root/var", os.O_RDONLY)
        # A flush that overlaps ext4's shutdown can report success without being stored, so no process may see it end.
        # Cutting the cable first would take so long that even a flush after the acknowledgement would complete.
        freezer = self.pair.rig.cgroup(self.replica) / "cgroup.freeze"
        freezer.write_text("1")
        fcntl.ioctl(disk, EXT4_IOC_SHUTDOWN, struct.pack("I", WITHOUT_FLUSHING_THE_JOURNAL))
        self.pair.rig.cut(self.replica)
        freezer.write_text("0")
        os.close(disk)

    def cut_power(self):
        """Returns how many acknowledged writes the replica lacks when it has taken over."""
        logs = "\n".join(self.pair.log_of(node)[-3000:] for node in (self.primary, self.replica))  # they are lost, too
        self.drop_unflushed()
        for node in (self.primary, self.replica):
            self.pair.rig.poweroff(node)
        if "writers" in self.pair.children:
            self.pair.end_children("writers", seconds=PATIENCE)
        self.pair.rig.poweron(self.replica)
        wait_until(self.pair.primary, PATIENCE, "the replica to take over", 0.2,
                   lambda: logs + self.pair.at(self.replica, "sh", "-c", DIAGNOSIS, check=False).stdout)
        return self.pair.verify(nodes=[self.replica])[self.replica]["lost"]

    def proxy(self):
        """Returns the host's PID of the replica's proxy."""
        inside = self.pair.at(self.replica, "sh", "-c", "cat /run/resource-agents/*.proxy.pid").stdout.split()[0]
        for pid in self.pair.rig.node_pids(self.replica):
            with contextlib.suppress(OSError):  # it has ended
                if f"\t{inside}\nNSpgid" in pathlib.Path(f"/proc/{pid}/status").read_text():
                    return pid
        return self.fail("the proxy does not run")

    def test_no_write_is_lost(self):
        self.begin()
        self.assertNotEqual(self.pair.sql(self.replica, "SELECT @@sync_relay_log"), [["1"]])
        self.assertEqual(self.lost_by_power_failure(), 0)

    def split_transaction(self):
        """Returns the number of rows in a table, which the replica has only in its relay log."""
        self.begin()
        self.pair.sql(self.primary, "CREATE TABLE demo.big (id SERIAL, filler TEXT)")
        self.pair.background("lock", self.replica, "sh", "-c", LOCK)
        self.write(200)
        self.pair.end_children("writers", seconds=PATIENCE)

        def large_files():
            return int(self.pair.at(self.replica, "sh", "-c", LARGE_FILES).stdout)

        def is_split():
            self.pair.sql(self.replica, "FLUSH LOCAL RELAY LOGS", PATIENCE)
            before = large_files()
            self.pair.background("flush", self.replica, "sh", "-c", FLUSH_MIDWAY, str(before))
            self.pair.sql(self.primary, "DO SLEEP(0.5); INSERT INTO demo.big SELECT NULL, REPEAT('x', 20000) "
                                        "FROM demo.ledger LIMIT 200", PATIENCE)
            self.pair.children.pop("flush").wait(PATIENCE)
            return large_files() > before + 1
        self.wait(is_split, "a transaction in two files")
        self.pair.sql(self.primary, "INSERT INTO demo.big VALUES ()")
        return self.pair.sql(self.primary, "SELECT COUNT(*) FROM demo.big")

    def test_transactions_that_span_relay_logs_are_not_lost(self):
        rows = self.split_transaction()
        self.assertEqual(self.cut_power(), 0)
        self.assertEqual(self.pair.sql(self.replica, "SELECT COUNT(*) FROM demo.big"), rows)

    def test_a_new_replica_flushes_before_it_reads_the_record(self):
        self.build()
        self.pair.start_writers()
        self.replica = wait_until(lambda: next(filter(self.pair.acknowledges, self.pair.names), None), PATIENCE,
                                  "a replica that acknowledges")
        freeze = f"kill -STOP $(cut -d' ' -f1 {HELPER_FILE}); cat /run/resource-agents/systole-proxy-700"
        self.assertIn(" flushes ", self.pair.at(self.replica, "sh", "-c", freeze).stdout)
        self.primary = self.wait(self.pair.redundant, "a replica in sync")
        self.assertEqual(self.lost_by_power_failure(files=0), 0)

    def test_no_write_is_lost_after_the_proxy_was_killed(self):
        self.begin()
        first = self.proxy()
        self.assertNotIn("Uid:\t0", pathlib.Path(f"/proc/{first}/status").read_text())
        greeting = "exec 3<>/dev/tcp/127.83.0.1/700; head -c 40 <&3 | wc -c"
        self.assertEqual([self.pair.at(self.replica, "setpriv", f"--reuid={user}", "bash", "-c", greeting).stdout
                          for user in ("root", "nobody")], ["40\n", "0\n"])
        os.kill(first, signal.SIGKILL)
        self.wait(lambda: self.pair.log_of(self.replica).count("replicating from") > 1, "a new proxy")
        # A primary that counts the dead connection beside the new one holds writes until it has ended the sync.
        self.write(50)
        self.wait(lambda: self.pair.semi_sync_clients(self.primary) == 1, "the end of the dead connection")
        self.write(200)
        self.await_sync()
        self.assertEqual(self.lost_by_power_failure(), 0)

    def fall_behind(self, before="true"):
        """Leaves a replica that applies slowly until catch_up(). It has run the command `before`."""
        self.build(apply_lag_max="2s", ack_timeout="1s")
        self.await_sync()
        self.pair.at(self.replica, "sh", "-ec", before)
        self.pair.rig.poweroff(self.replica)
        self.assertIsNotNone(self.pair.sql(self.primary, "CREATE TABLE demo.slow (id SERIAL, n INT)", PATIENCE))
        self.pair.background("backlog", self.primary, "sh", "-c", WRITE_BACKLOG)
        self.pair.children.pop("backlog").wait(PATIENCE)
        self.pair.rig.poweron(self.replica)

    def await_lazy_flushing(self):
        self.wait(lambda: self.flushing() == LAZY, "lazy flushing")

    def flushing(self):
        return self.pair.sql(self.replica, "SELECT @@sync_binlog, @@innodb_flush_log_at_trx_commit")

    def identity(self):
        manifest = self.pair.at(self.replica, "cat", "/var/lib/mysql/systole_manifest").stdout
        return json.loads(manifest)["marks"]["identity"]

    def catch_up(self):
        self.wait(lambda: self.pair.sql(self.replica, HURRY) is not None and self.pair.redundant(), "a replica in sync")
        self.assertEqual(self.flushing(), STRICT)
        self.assertEqual(self.pair.sql(self.replica, "SELECT COUNT(*) FROM demo.slow"), [[str(BACKLOG)]])

    def test_lazy_flushing_survives_a_stop_and_ends_before_sync(self):
        self.fall_behind()
        self.await_lazy_flushing()
        identity = self.identity()
        self.pair.at(self.primary, "crm_standby", "--node", self.replica, "--update", "on")
        self.wait(lambda: not self.pair.server(self.replica), "the stop")
        self.pair.at(self.primary, "crm_standby", "--node", self.replica, "--update", "off")
        self.await_lazy_flushing()
        self.catch_up()
        self.await_sync()
        self.pair.start_writers()
        self.assertEqual(self.lost_by_power_failure(files=0), 0)
        self.assertEqual(self.pair.sql(self.replica, "SELECT COUNT(*) FROM demo.slow"), [[str(BACKLOG)]])
        self.assertEqual(self.identity(), identity)

    def test_lazy_flushing_ends_although_a_log_was_deleted(self):
        self.fall_behind()
        self.await_lazy_flushing()
        index = self.pair.sql(self.replica, "FLUSH LOCAL BINARY LOGS; " * 3 + "SELECT @@log_bin_index", PATIENCE)[0][0]
        self.pair.at(self.replica, "sh", "-ec", f"cd /var/lib/mysql; rm $(tail -n3 {index} | head -n1)")
        self.catch_up()

    def test_a_lazy_replica_flushes_after_a_forced_promotion(self):
        self.fall_behind()
        self.await_lazy_flushing()
        self.pair.rig.poweroff(self.primary)
        force = ("systole", "mysql", "force", "--yes")
        self.pair.sql(self.replica, HURRY, PATIENCE)
        self.wait(lambda: self.pair.at(self.replica, *force, check=False).returncode == 0, "the command to be accepted")
        self.wait(lambda: self.pair.primary() == self.replica, "the promotion")
        self.assertEqual(self.flushing(), STRICT)
        self.assertNotIn("unflushed", self.pair.at(self.replica, "cat", "/var/lib/mysql/systole_manifest").stdout)

    def test_no_lazy_flushing_if_a_copy_needs_the_administrator(self):
        self.fall_behind(before="for old in old old-2 old-3; do mkdir /var/lib/mysql.systole-$old; done; sync -f /var")
        self.wait(lambda: "keeps flushing each commit" in self.pair.log_of(self.replica), "the refusal")
        self.assertEqual(self.flushing(), STRICT)

    def test_power_loss_during_lazy_flushing_leads_to_a_copy(self):
        self.fall_behind()
        self.await_lazy_flushing()
        identity = self.identity()
        count = "SELECT COUNT(*) FROM demo.slow"
        before = self.wait(lambda: self.pair.sql(self.replica, count), "the table")
        self.wait(lambda: (self.pair.sql(self.replica, count) or before) != before, "commits without a flush")
        self.drop_unflushed()
        self.pair.rig.poweroff(self.replica)
        self.pair.rig.poweron(self.replica)
        self.catch_up()
        self.assertNotEqual(self.identity(), identity)

    def test_writes_are_lost_without_the_flush(self):
        self.begin(durability="crash-safe")
        self.assertGreater(self.lost_by_power_failure(), 0)


class OnMysql(OnMariadb):
    product = "mysql"

    def test_an_encrypted_relay_log_may_be_split_and_torn(self):
        self.kind = EncryptedPair
        rows = self.split_transaction()
        self.pair.sql(self.primary, "INSERT INTO demo.big VALUES (NULL, REPEAT('x', 60000))")
        self.pair.signal_server(self.primary, signal.SIGSTOP)
        self.pair.signal_server(self.replica, signal.SIGSTOP)
        tear = "cd /var/lib/mysql; f=$(tail -n1 *relay*.index); truncate -s -30000 $f; sync $f; od -An -N1 -tx1 $f"
        self.assertEqual(self.pair.at(self.replica, "sh", "-ec", tear).stdout, " fd\n")
        self.assertEqual(self.cut_power(), 0)
        self.assertEqual(self.pair.sql(self.replica, "SELECT COUNT(*) FROM demo.big"), rows)


if __name__ == "__main__":
    unittest.main(verbosity=2)
