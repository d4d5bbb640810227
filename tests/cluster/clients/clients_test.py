#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Applications with real drivers keep working when the primary moves. usage: clients_test.py BUILD [CLASS]

These are the goals of `./run bench clients` that do not depend on the speed of the machine."""
import copy
import random
import unittest

from harness.clients import report, systems
from harness.clients.applications import POOLS
from harness.clients.events import EVENTS, FAULTS, MOVES
from harness.clients.trial import Trial
from harness.programs import build_folder, logs_of

BUILD = build_folder()
BRIEF = 0.5  # s; a move may end a request that a busy machine has made longer


class Short(unittest.TestCase):
    system, events = systems.Systole, ["switchover", "reboot"]
    maxDiff = None

    @classmethod
    def setUpClass(cls):
        seed = random.randrange(1_000_000)
        cls.trial = cls.enterClassContext(Trial(cls.system(BUILD, logs_of(cls, BUILD)), seed))
        print(f"seed {seed}, logs in {cls.trial.cluster.logs}", flush=True)
        for event in cls.events:
            outcome = cls.trial.run(event)
            print(report.progress(outcome), flush=True)
            assert not outcome.failure, outcome.failure
        cls.trial.applications.stop()
        cls.outcomes = cls.trial.finish()
        cls.failed = [request for outcome in cls.outcomes if outcome.event not in FAULTS
                      for request in outcome.requests if request.error and request.seconds < BRIEF]

    def test_no_acknowledged_write_is_lost(self):
        self.assertEqual(report.count(self.outcomes)["lost"], 0)

    def test_no_connection_hangs(self):
        self.assertEqual([(outcome.event, outcome.hanging) for outcome in self.outcomes if outcome.hanging], [])

    def test_planned_moves_fail_no_request_without_a_pool(self):
        self.assertEqual([request for request in self.failed if request.driver not in POOLS], [])

    def test_planned_moves_leave_no_commit_unknown(self):
        self.assertEqual([request for request in self.failed if request.is_unknown], [])

    def test_the_audit_notices_lost_and_doubled_writes(self):
        outcome, cluster = copy.copy(self.outcomes[0]), self.trial.cluster
        written = {request.driver: request.tag for request in outcome.requests if request.is_acknowledged}
        cluster.sql(self.trial.primary,
                    f"DELETE FROM shop.orders WHERE tag = {written['pdo']}; "
                    f"DELETE FROM shop.wp_comments WHERE comment_content = '{written['wordpress']}';"
                    f"INSERT INTO shop.orders (tag) VALUES ({written['hikari']})", 60)
        before = report.count([outcome])
        self.trial.audit([outcome])
        self.assertEqual(report.count([outcome]), before | {"lost": 2, "doubled": before["doubled"] + 1})


class Long(Short):
    events = [*MOVES] * 4 + [*EVENTS]


class LongOnMysql(Long):
    system = systems.SystoleOnMysql


if __name__ == "__main__":
    unittest.main()
