#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Failovers under real cluster managers while something takes longer than a timeout.

usage: slow_test.py BUILD_FOLDER [unittest's arguments]"""
import os
import signal
import time
import unittest

from harness import small_var
from harness.cluster import VIP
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


class Case(unittest.TestCase):
    def wait(self, condition, what):
        return wait_until(condition, PATIENCE, what, 0.3, self.pair.summary)

    def begin(self, kind, *options, small_disk=False):
        self.pair = kind(BUILD, f"sl{os.getpid() % 10000}", BUILD / "slow" / self._testMethodName, *options)
        if self.pair.missing():
            self.skipTest(self.pair.missing())
        self.addCleanup(self.pair.stop)
        self.pair.small_disk = small_disk
        self.pair.build_up()
        self.primary = self.wait(self.pair.redundant, "a replica in sync")
        self.replica = self.pair.other(self.primary)


class Slow(Case):
    def lose_primary_after_slow_write(self, on_fail="demote"):
        """Returns when the promotion has run out of time."""
        self.pair.at(self.primary, "cibadmin", "--modify", "--xml-text",
                     f'<op id="db-promote" name="promote" interval="0" timeout="15s" on-fail="{on_fail}"/>')
        write = "SET binlog_format=STATEMENT; INSERT INTO demo.ledger VALUES (1, 1, 1, demo.slow())"
        for statements in ("GRANT ALL ON *.* TO app@'%'", SLOW, write):
            self.assertIsNotNone(self.pair.sql(self.primary, statements, PATIENCE))
        self.pair.rig.poweroff(self.primary)
        notice = ("attrd_updater", "--query", "--name", "db-report", "--node", self.replica)
        self.wait(lambda: "is~applying" in self.pair.at(self.replica, *notice, check=False).stdout,
                  "the promotion to be postponed")

    def through_address(self, statement):
        return self.pair.at("cl", "mariadb", "--no-defaults", "--skip-ssl", "--connect-timeout=2", "-h", VIP, "-uapp",
                            "-papp", "-BNe", statement, check=False)

    def let_go(self):
        self.assertIsNotNone(self.pair.sql(self.replica, "SET GLOBAL max_error_count=77", PATIENCE))

    def promotion_outlasts_its_timeout(self, on_fail="demote"):
        server = self.pair.server(self.replica)
        self.lose_primary_after_slow_write(on_fail)
        if on_fail == "restart":
            self.wait(lambda: self.pair.server(self.replica) not in (server, None), "the restart")
            server = self.pair.server(self.replica)
        end = time.monotonic() + 30  # longer than the timeout, and than the helper takes to notice an idle server
        while time.monotonic() < end:
            self.assertNotEqual(self.through_address("SELECT 1").returncode, 0, "a client has reached the replica")
            self.assertFalse(self.pair.holds_address(self.replica))
        if self.pair.manager == "crmd":
            self.wait(lambda: any(words in self.pair.words_of_manager(self.replica)
                                  for words in ("has no primary yet", "is becoming the primary")), "the status")
        self.let_go()
        self.wait(self.pair.primary, "the promotion")
        self.assertEqual(self.through_address("SELECT COUNT(*) FROM demo.ledger").stdout, "1\n")
        self.pair.rig.poweron(self.primary)
        self.assertEqual(self.wait(self.pair.redundant, "a replica in sync"), self.replica)
        self.assertEqual(self.pair.server(self.replica), server)

    def test_a_long_promotion_under_crmd(self):
        self.begin(CrmdGrounds, "witness", 3000, 2)
        self.promotion_outlasts_its_timeout()

    def test_a_long_promotion_under_pacemaker(self):
        self.begin(PacemakerGrounds, 3000)
        self.promotion_outlasts_its_timeout()

    def test_a_long_promotion_needs_one_restart_without_on_fail(self):
        self.begin(PacemakerGrounds, 3000)
        self.promotion_outlasts_its_timeout("restart")

    def test_force_promotes_a_replica_that_a_client_has_changed(self):
        self.begin(CrmdGrounds, "witness", 3000, 2)
        self.lose_primary_after_slow_write()
        self.assertIsNotNone(self.pair.sql(self.replica, "INSERT INTO demo.ledger VALUES (1, 2, 2, 2)", PATIENCE))
        self.let_go()
        self.wait(lambda: "systole mysql force" in self.pair.words_of_manager(self.replica), "the advice")
        self.pair.at(self.replica, "systole", "mysql", "force", "--yes")
        self.wait(self.pair.primary, "the promotion")
        self.assertEqual(self.through_address("INSERT INTO demo.ledger VALUES (2, 2, 3, 3)").returncode, 0)
        self.assertIn("-lost-", self.pair.at(self.replica, "systole", "mysql", "archives", check=False).stdout)
        self.pair.rig.poweron(self.primary)
        self.assertEqual(self.wait(self.pair.redundant, "a replica in sync"), self.replica)

    def test_a_failover_does_not_wait_for_a_neighbour(self):
        self.begin(CrmdGrounds, "witness", 3000, 2)
        (self.pair.stage / "agents/Slow").write_text(AGENT)
        (self.pair.stage / "agents/Slow").chmod(0o755)
        self.pair.at(self.primary, "cibadmin", "--create", "--scope", "resources", "--xml-text", NEIGHBOUR)
        self.wait(lambda: any(self.pair.at(node, "test", "-e", "/run/starts", check=False).returncode == 0
                              for node in self.pair.names), "the neighbour's start")
        self.pair.signal_server(self.primary, signal.SIGKILL)
        self.assertEqual(self.wait(self.pair.redundant, "a failover and a rejoin"), self.replica)

    def test_a_restart_does_not_wait_for_the_replicas_start(self):
        self.begin(CrmdGrounds, "witness", 3000, 2)
        self.pair.at(self.primary, "cibadmin", "--modify", "--xml-text",
                     '<op id="db-start" name="start" interval="0" timeout="1h"/>')
        self.pair.rig.poweroff(self.replica)
        self.assertIsNotNone(self.pair.sql(self.primary, "INSERT INTO demo.ledger VALUES (1, 1, 1, 1)", PATIENCE))
        settings = self.pair.rig.disk(self.replica, "etc/mysql")
        (settings / "slow.sql").write_text("DO BENCHMARK(1e15, SHA2('x', 256));\n")
        with open(settings / "my.cnf", "a") as file:
            file.write("[mysqld]\ninit-file = /etc/mysql/slow.sql\n")
        self.pair.rig.poweron(self.replica)
        self.wait(lambda: self.pair.server(self.replica), "the replica's start")
        self.pair.signal_server(self.primary, signal.SIGKILL)
        self.wait(lambda: self.through_address("INSERT INTO demo.ledger VALUES (2, 2, 2, 2)").returncode == 0,
                  "the primary to resume")
        self.assertIn("continues in the background", self.pair.log_of(self.replica))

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


class FullDisk(Case):
    def test_a_replica_does_not_wait_for_its_sleeping_receiver(self):
        """MariaDB's receiver checks only once a minute whether the disk has free space again."""
        self.begin(CrmdGrounds, "witness", 3000, 2, small_disk=True)
        session = Session(self.pair, self.primary, "root", "CREATE TABLE demo.large (id SERIAL, filler LONGBLOB)")
        self.addCleanup(session.close)
        rows = "SELECT COUNT(*) FROM demo.large"
        self.wait(lambda: self.pair.sql(self.replica, rows), "the table")
        small_var.fill(self.pair.rig, self.replica)
        session.send(0, b"\x03INSERT INTO demo.large VALUES (1, REPEAT('x', 4 << 20))")
        asleep = "SELECT ID FROM information_schema.PROCESSLIST WHERE COMMAND = 'Slave_IO' AND STATE LIKE '%free space'"
        self.wait(lambda: self.pair.sql(self.replica, asleep), "the receiver to sleep")
        small_var.free(self.pair.rig, self.replica)
        self.wait(lambda: self.pair.sql(self.replica, rows) == [["1"]], "the row")
        self.assertEqual(self.wait(self.pair.redundant, "a replica in sync"), self.primary)
        self.assertIn("killing the server, because its replication hangs", self.pair.log_of(self.replica))


if __name__ == "__main__":
    unittest.main(verbosity=2)
