#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Backups are a setting of the cluster, and the status, the events and the metrics show them.

usage: setting_test.py BUILD_FOLDER [unittest's arguments]"""
import json
import re
import time
import unittest

from harness.debian import BareMachines
from harness.page import Browser, PageCluster
from harness.programs import build_folder
from harness.scenarios import NEW, SPENT, Scenarios, given
from harness.waiting import wait_until

BUILD = build_folder()
PATIENCE = 240  # s
NODES = ("n1", "n2")
DIR, OTHER = "/var/lib/backups", "/var/lib/other"
INVALID, DRY_RUN = 64, 107
PAIR = "a pair with backups"


class Machines(BareMachines, PageCluster):
    pass


class Setting(Scenarios):
    @classmethod
    def setUpClass(cls):
        cls.pair = Machines(BUILD, "backup-setting")
        cls.addClassCleanup(cls.pair.stop)
        cls.pair.lay_out("", "")
        for node in NODES:
            cls.pair.rig.poweron(node)
        cls.pair.at_once(cls.pair.install)

    def systole(self, *words, node="n1", codes=(0,)):
        done = self.pair.at(node, "timeout", PATIENCE, "systole", *words, check=False)
        self.assertIn(done.returncode, codes, done.stdout + done.stderr)
        return done.stdout + done.stderr

    def until(self, pattern, command="status"):
        def said():
            return self.systole(command, codes=(0, 1, 2, 3))
        return wait_until(lambda: re.search(pattern, said(), re.S), PATIENCE, pattern, 0.5, said).string

    def until_proven(self):
        said = self.until(f"last proven.*room left in {DIR}: .* on n1, .* on n2.*All is well")
        self.assertRegex(said, r"can restore \d")

    def set(self, *settings):
        return self.systole("config", "set", *settings, "--yes")

    def assert_no_restart(self):
        self.assertEqual([self.pair.server(node) for node in NODES], self.servers)

    @given(NEW, leaves=PAIR)
    def test_init_gives_backups_to_a_node_that_joins(self):
        init = ("init", "--database", "none", "--deadtime", "5000", "--backup-keep", "3", "--backup-to")
        self.assertIn("inside the datadir", self.systole(*init, "/var/lib/mysql/b", codes=(INVALID,)))
        self.assertIsNone(self.pair.file("n1", "etc/systole/cluster.conf"))
        token = re.search(r"systole join (\S+)", self.systole(*init, DIR))[1]
        self.assertIn(f"backup.to is {DIR}", self.systole("join", token, node="n2"))
        self.assertIn("Nothing had to be changed", self.systole(*init, DIR))
        self.set("accept-split-brain=true")
        self.until_proven()
        wait_until(lambda: list(self.pair.rig.disk("n2", DIR).glob("db-n2/*/backup-*")), PATIENCE, "a backup on n2")
        self.assertNotRegex(self.systole("events"), "its backup|does not archive")
        type(self).servers = [self.pair.server(node) for node in NODES]

    @given(PAIR)
    def test_json_and_metrics_have_span_proof_and_room(self):
        self.until_proven()
        self.assertRegex(self.systole("mysql", "status"), "backups +can restore .*\n +last proven")
        backups, = json.loads(self.systole("status", "--json"))["backups"]
        (span,), now = backups["spans"], time.time()
        self.assertTrue(now - 3600 < span["from_s"] <= span["to_s"] <= now, span)
        self.pair.enable_page()
        text = Browser(self.pair, "n2").send("/metrics")[2]
        metrics = {name: float(value) for name, value in re.findall(r"^systole_backup_(\w+)\S* (.*)", text, re.M)}
        self.assertEqual(metrics.pop("gaps"), 0)
        self.assertLessEqual(metrics["restorable_from_timestamp_seconds"], span["from_s"])
        self.assertEqual([value > 0 for value in metrics.values()], [True] * 5, metrics)

    @given(PAIR)
    def test_only_their_owner_can_open_the_backups(self):
        self.assertEqual(self.pair.at("n1", "stat", "-c", "%U %a", DIR, f"{DIR}/db-n1").stdout.splitlines(),
                         ["root 755", "systole-backup 700"])

    @given(PAIR)
    def test_a_switchover_causes_no_warning(self):
        def warnings():
            return len(re.findall("its backups? ha|does not archive", self.systole("events")))

        def is_archived():
            status = json.loads(self.systole("status", "--json", codes=(0, 1, 2, 3)))
            self.assertNotRegex(" ".join(each["kind"] for each in status["findings"]), "backup|archive")
            return any(span["to_s"] >= begin for each in status["backups"] for span in each["spans"])
        before, begin = warnings(), time.time()
        for node in reversed(NODES):
            self.systole("mysql", "switch", "--to", node)
            self.until_proven()
        wait_until(is_archived, PATIENCE, "the archive to continue", 0.5)
        self.assertLessEqual(warnings(), before)

    @given(PAIR)
    def test_mistakes_and_a_dry_run_change_nothing(self):
        before = self.systole("config", "show")
        self.assertIn(f"\nbackup.keep=3\nbackup.to={DIR}\n", before)
        self.pair.at("n1", "sh", "-ec", "cd /var/lib; ln -s mysql link; install -d -o mysql its; mkdir -m 700 shut; "
                                        "mkdir -m 1777 shared")
        for setting, why in {"to=b": "absolute", "to=/var/lib/link/b": "datadir", "to=/var/lib/its/b": "to write",
                             "to=/var/lib/shared": "to write", "to=/var/lib/shut/b": "o+x", "to=/etc/passwd": "folder",
                             "at=24:00": "03:00", "keep=0": "days", "keep=7d": "days", "dir=/b": "backup.to"}.items():
            self.assertIn(why, self.systole("config", "set", "backup." + setting, "--yes", codes=(INVALID, 1)))
        self.systole("config", "set", "db.backup_to=b", "--yes", codes=(INVALID,))
        self.assertIn(f"{DIR} stay", self.systole("config", "set", f"backup.to={OTHER}", codes=(DRY_RUN,)))
        self.assertEqual(self.systole("config", "show"), before)

    @given(PAIR)
    def test_no_backups_are_a_note_until_accepted(self):
        self.set("backup.to=")
        self.until("Backups of db: none.*All is well")
        self.set("db.backup.to=none")
        self.until("^(?!.*Backups).*All is well")
        self.set(f"backup.to={DIR}", "backup.at=04:30")
        self.until_proven()
        self.assert_no_restart()

    @given(PAIR)
    def test_another_nodes_unsafe_directory_is_a_finding(self):
        self.pair.at("n2", "install", "-d", "-o", "mysql", OTHER)
        self.set(f"backup.to={OTHER}")
        self.until("n2 does not archive new transactions: .*only root may")
        self.until("does not archive new transactions", "events")
        self.assertIn("n2 does not archive", self.systole("mysql", "status"))
        self.systole("config", "undo", "--yes")
        self.until_proven()
        self.assert_no_restart()

    @given(PAIR)
    def test_a_wrong_parameter_does_not_stop_the_database(self):
        nvpair = re.search(r'<nvpair[^>]*"backup_keep"[^>]*>', self.pair.cib())[0]
        self.pair.at("n1", "cibadmin", "--modify", "--xml-text", nvpair.replace('"3"', '"week"'))
        self.until("n1.*backup.keep=week is invalid.*n2.*backup.keep=week is invalid.*All resources run")
        self.set("backup.keep=3")
        self.until_proven()
        self.assert_no_restart()

    @given(PAIR, leaves=SPENT)
    def test_leave_keeps_the_backups(self):
        for node in reversed(NODES):
            self.systole("mysql", "leave", "--yes", node=node)
            self.assertTrue(list(self.pair.rig.disk(node, DIR).glob(f"db-{node}/*/backup-*/data.tar")))


if __name__ == "__main__":
    unittest.main(verbosity=2)
