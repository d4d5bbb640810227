#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""A database returns from a snapshot while the other one is off. Each power loss also damages unflushed data.

usage: snapshot_test.py BUILD_FOLDER [unittest's arguments]"""
import json
import os
import shutil
import signal
import unittest

from harness.lossless.grounds import CrmdGrounds
from harness.programs import build_folder
from harness.rig import run
from harness.waiting import wait_until

BUILD = build_folder()
PATIENCE = 180
WITNESS = "n3"


class OnMariadb(unittest.TestCase):
    product = "mariadb"

    def setUp(self):
        self.pair = CrmdGrounds(BUILD, f"sn{os.getpid() % 10000}", BUILD / "snapshot" / self.id(), "witness", 3000, 2)
        self.pair.product, self.pair.damage_seed, self.pair.settings = self.product, 1, {"ack_timeout": "10s"}
        self.rig, self.rows = self.pair.rig, 0
        self.addCleanup(self.pair.stop)
        self.pair.build_up()
        self.assert_both_have_all_rows()

    def wait(self, condition, what):
        return wait_until(condition, PATIENCE, what, 0.3, self.pair.summary)

    def said(self, node, command):
        return " ".join(self.pair.at(node, *command.split(), check=False).stdout.split())

    def assert_both_have_all_rows(self):
        self.primary = self.wait(self.pair.redundant, "a replica in sync")
        self.replica = self.pair.other(self.primary)
        for node in self.pair.names:
            self.assertEqual(self.pair.sql(node, "SELECT COUNT(*) FROM demo.ledger", PATIENCE), [[str(self.rows)]])

    def await_mark(self, node):
        """Returns the node's mark when the witness knows that it has all of the primary's transactions."""
        def current():
            (position,), = self.pair.sql(self.primary, "SELECT @@gtid_binlog_pos", PATIENCE)
            mark = self.said(WITNESS, f"attrd_updater -Q -n systole-mark-db -N {node}").partition('value="')[2][:-1]
            return mark.endswith(f" {position}") and mark
        return self.wait(current, f"the mark of {node}")

    def restore(self, node, folders, emptied=(), reboots_witness=False):
        """The snapshot lacks a single row. Afterwards, only that node and the witness are on."""
        self.await_mark(node)
        server = self.pair.signal_server(node, signal.SIGSTOP)
        for folder in folders:
            self.wait(lambda: run("cp", "-aT", self.rig.disk(node, f"var/lib/{folder}"), self.rig.dir / folder,
                                  check=False).returncode == 0, "a snapshot")
        self.rig.signal(server, signal.SIGCONT)
        self.assertIsNotNone(self.pair.sql(self.primary, "INSERT INTO demo.ledger VALUES (NULL, 1, 1, 1)", PATIENCE))
        self.rows += 1
        mark = self.await_mark(node)
        running = list(filter(self.rig.pid, self.pair.names))
        for step in (self.rig.unplug, self.rig.poweroff):
            for each in running:
                step(each)
        if reboots_witness:
            saved = self.rig.disk(WITNESS, "var/lib/systole/marks")
            self.wait(lambda: saved.exists() and mark.encode() in saved.read_bytes(), "the witness to save the mark")
            self.rig.volatile[WITNESS].flush()
            self.rig.poweroff(WITNESS)
            self.rig.poweron(WITNESS)
        for folder in (*folders, *emptied):
            shutil.rmtree(self.rig.disk(node, f"var/lib/{folder}"))
        for folder in folders:
            run("mv", self.rig.dir / folder, self.rig.disk(node, "var/lib"))
        self.rig.poweron(node)

    def assert_refused(self, node, advice):
        for command in ("systole status", "systole mysql status"):
            def verdict():
                self.assertIsNone(self.pair.primary())
                text = self.said(node, command)
                return f"the database on {node} lacks writes that it had before" in text and text
            self.assertRegex(self.wait(verdict, f"'{command}' to name the snapshot"), f"{advice}.*systole mysql force")
        score = self.pair.at(node, "crm_attribute", "-N", node, "-l", "reboot", "-n", "master-db", "-G", "-q").stdout
        self.assertEqual(score.strip(), "-INFINITY")
        self.pair.at(node, "systole", "wait", "--timeout", "5", check=False)
        self.assertIsNone(self.pair.primary())

    def assert_waits_for_the_other(self, node):
        self.assert_refused(node, f"switch {self.pair.other(node)} on")
        self.rig.poweron(self.pair.other(node))
        self.assert_both_have_all_rows()

    def test_a_restored_machine_waits_for_the_other_one(self):
        self.restore(self.replica, ("mysql", "systole"), reboots_witness=True)
        self.assert_waits_for_the_other(self.replica)
        self.restore(self.primary, ("mysql", "systole"))
        self.assert_waits_for_the_other(self.primary)

    def test_a_restored_data_directory_is_promoted_only_by_force(self):
        self.restore(self.replica, ("mysql",))
        self.assert_waits_for_the_other(self.replica)
        self.restore(self.primary, ("mysql",), emptied=("systole/records",))
        self.assert_waits_for_the_other(self.primary)
        self.rig.poweroff(self.replica)
        self.pair.sql(self.primary, "CREATE TABLE demo.alone (id INT PRIMARY KEY)", PATIENCE)
        self.wait(lambda: "ONLY ONE COPY" in self.said(self.primary, "systole mysql status"), "the release")
        self.restore(self.primary, ("mysql",))
        self.assert_refused(self.primary, "put the newer data back")
        self.assertIn("they are lost", self.said(self.primary, "systole mysql force --yes"))
        self.rows -= 1
        self.wait(self.pair.primary, "the promotion")
        self.assertIn(" r=1 f=1", self.said(self.primary, "cat /var/lib/systole/records/db"), "no rollback may follow")
        self.rig.poweron(self.replica)
        self.assert_both_have_all_rows()

    def test_what_force_gives_up_is_archived_and_reported(self):
        self.restore(self.primary, ("mysql",))
        self.assert_refused(self.primary, f"switch {self.replica} on")
        self.assert_force_reports_one_lost_write()

    def test_an_earlier_reason_for_a_copy_hides_no_loss(self):
        self.restore(self.primary, ("mysql",))
        self.assert_refused(self.primary, f"switch {self.replica} on")
        path = self.rig.disk(self.replica, "var/lib/mysql/systole_manifest")
        manifest = json.loads(path.read_text())
        manifest["marks"]["incomplete"] = "it has crashed with MyISAM tables"
        path.write_text(json.dumps(manifest))
        self.assert_force_reports_one_lost_write()

    def assert_force_reports_one_lost_write(self):
        self.said(self.primary, "systole mysql force --yes")
        self.rows -= 1
        self.wait(self.pair.primary, "the promotion")
        self.rig.poweron(self.replica)
        self.assert_both_have_all_rows()
        self.wait(lambda: "systole mysql archives" in self.said(self.primary, "systole status"), "a report of the loss")
        self.assertEqual(self.said(self.replica, "systole mysql archives").count("1 transaction"), 1)

    def test_a_loss_is_reported_although_its_database_is_damaged(self):
        self.restore(self.primary, ("mysql",))
        self.assert_refused(self.primary, f"switch {self.replica} on")
        self.said(self.primary, "systole mysql force --yes")
        self.rows -= 1
        self.wait(self.pair.primary, "the promotion")
        with self.rig.disk(self.replica, "var/lib/mysql/ibdata1").open("r+b") as file:
            file.write(b"\xa5" * (1 << 20))
        self.rig.poweron(self.replica)
        self.wait(lambda: "reseed" in self.said(self.primary, "systole status"), "the advice")
        self.said(self.primary, f"systole mysql reseed --node {self.replica}")
        self.assert_both_have_all_rows()
        self.wait(lambda: "WRITES MAY BE LOST" in self.said(self.primary, "systole status"), "a report of the loss")

    def test_a_loss_is_reported_although_no_log_shows_it(self):
        self.restore(self.primary, ("mysql",))
        self.assert_refused(self.primary, f"switch {self.replica} on")
        self.said(self.primary, "systole mysql force --yes")
        self.rows -= 1
        self.wait(self.pair.primary, "the promotion")
        self.wait(lambda: "ONLY ONE COPY" in self.said(self.primary, "systole mysql status"), "the helper")
        self.pair.sql(self.primary, "RESET MASTER" if self.product == "mariadb" else "RESET BINARY LOGS AND GTIDS")
        self.wait(lambda: " r=2 " in self.said(self.primary, "cat /var/lib/systole/records/db"), "the rewind")
        self.rig.poweron(self.replica)
        self.assert_both_have_all_rows()
        self.wait(lambda: "WRITES MAY BE LOST" in self.said(self.primary, "systole status"), "a report of the loss")
        self.assertIn("mysql.systole-old", self.said(self.replica, "systole mysql archives"))
        self.wait(lambda: "LOST" not in self.said(self.primary, "systole status"), "the end of the report")


class OnMysql(OnMariadb):
    product = "mysql"


if __name__ == "__main__":
    unittest.main(verbosity=2)
