#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Failovers under real cluster managers while something takes longer than a timeout.

usage: slow_test.py BUILD_FOLDER [unittest's arguments]"""
import os
import signal
import time
import unittest

from harness.lossless.grounds import CrmdGrounds, PacemakerGrounds
from harness.programs import build_folder
from harness.sql_session import Session
from harness.waiting import wait_until

BUILD = build_folder()
PATIENCE = 180
# It keeps a replica busy until a variable that nothing else uses is changed there.
SLOW = ("DELIMITER //\nCREATE FUNCTION demo.slow() RETURNS INT DETERMINISTIC BEGIN WHILE @@global.read_only AND "
        "@@global.max_error_count <> 77 DO DO BENCHMARK(2000, SHA2('x', 256)); END WHILE; RETURN 1; END//")
NEIGHBOUR = """<primitive id="slow" class="ocf" provider="systole" type="Slow">
<operations><op id="slow-start" name="start" interval="0" timeout="1h"/></operations></primitive>"""
AGENT = '#!/bin/sh\ncase $1 in start) touch /run/starts; exec sleep 3000;; monitor) exit 7;; esac\n'


class Slow(unittest.TestCase):
    def wait(self, condition, what):
        return wait_until(condition, PATIENCE, what, 0.3, self.pair.summary)

    def begin(self, kind, *options):
        self.pair = kind(BUILD, f"sl{os.getpid() % 10000}", BUILD / "slow" / self._testMethodName, *options)
        if self.pair.missing():
            self.skipTest(self.pair.missing())
        self.addCleanup(self.pair.stop)
        self.pair.build_up()
        self.primary = self.wait(self.pair.redundant, "a replica in sync")
        self.replica = self.pair.other(self.primary)

    def promotion_outlasts_its_timeout(self):
        self.pair.at(self.primary, "cibadmin", "--modify", "--xml-text",
                     '<op id="db-promote" name="promote" interval="0" timeout="15s"/>')
        self.assertIsNotNone(self.pair.sql(self.primary, SLOW, PATIENCE))
        write = "SET binlog_format=STATEMENT; INSERT INTO demo.ledger VALUES (1, 1, 1, demo.slow())"
        self.assertIsNotNone(self.pair.sql(self.primary, write, PATIENCE))
        server = self.pair.server(self.replica)
        self.pair.rig.poweroff(self.primary)
        notice = ("attrd_updater", "--query", "--name", "db-lineage", "--node", self.replica)
        self.wait(lambda: "is~applying" in self.pair.at(self.replica, *notice, check=False).stdout,
                  "the promotion to continue in the background")
        time.sleep(35)  # longer than the timeout, and than an attempt in the background
        self.assertIsNone(self.pair.primary())
        self.pair.sql(self.replica, "SET GLOBAL max_error_count=77", PATIENCE)
        self.wait(self.pair.primary, "the promotion to end")
        self.assertEqual(self.pair.sql(self.replica, "SELECT COUNT(*) FROM demo.ledger", PATIENCE), [["1"]])
        self.pair.rig.poweron(self.primary)
        self.assertEqual(self.wait(self.pair.redundant, "a replica in sync"), self.replica)
        self.assertEqual(self.pair.server(self.replica), server)

    def test_a_long_promotion_under_crmd(self):
        self.begin(CrmdGrounds, "witness", 3000, 2)
        self.promotion_outlasts_its_timeout()

    def test_a_long_promotion_under_pacemaker(self):
        self.begin(PacemakerGrounds, 3000)
        self.promotion_outlasts_its_timeout()

    def test_a_failover_does_not_wait_for_a_neighbour(self):
        self.begin(CrmdGrounds, "witness", 3000, 2)
        (self.pair.stage / "agents/Slow").write_text(AGENT)
        (self.pair.stage / "agents/Slow").chmod(0o755)
        self.pair.at(self.primary, "cibadmin", "--create", "--scope", "resources", "--xml-text", NEIGHBOUR)
        self.wait(lambda: any(self.pair.at(node, "test", "-e", "/run/starts", check=False).returncode == 0
                              for node in self.pair.names), "the neighbour's start")
        self.pair.signal_server(self.primary, signal.SIGKILL)
        self.assertEqual(self.wait(self.pair.redundant, "a failover and a rejoin"), self.replica)

    def test_an_abandoned_write_does_not_reach_the_next_scenario(self):
        self.begin(CrmdGrounds, "witness", 3000, 2)
        session = Session(self.pair, self.primary, "app", port=3306)
        self.pair.rig.block("cl", self.primary)
        session.send(0, b"\x03INSERT INTO demo.ledger (writer, seq, mark) VALUES (1, 1, 1)")
        session.close()
        self.pair.empty_ledger(self.primary, PATIENCE)
        self.pair.rig.unblock()
        self.wait(lambda: not self.pair.rig.at("cl", "ss", "-Ht", "state", "connected", "exclude", "time-wait").stdout,
                  "the client's kernel to send what it has kept")
        self.wait(lambda: self.pair.sessions(self.primary) == [], "the session to end")
        self.assertEqual(self.pair.sql(self.primary, "SELECT COUNT(*) FROM demo.ledger", PATIENCE), [["0"]])


if __name__ == "__main__":
    unittest.main(verbosity=2)
