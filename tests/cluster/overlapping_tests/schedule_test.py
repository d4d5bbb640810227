#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Checks the schedules of overlapping faults, and that the verdict on a round finds each kind of broken promise."""
import unittest

from harness.overlapping import faults
from harness.overlapping.rounds import Outcome

SOUND = {"lost": 0, "duplicated": 0, "extra": 0, "altered": 0}
SCHEDULES = [faults.schedule(seed, faults.ALL_NODES) for seed in range(1000)]


class Schedules(unittest.TestCase):
    def test_every_kind_of_fault_but_no_sabotage_occurs(self):
        self.assertEqual({step.kind for steps in SCHEDULES for step in steps},
                         {name for name, kind in faults.KINDS.items() if kind.group != faults.SABOTAGE})

    def test_at_most_one_disk_is_lost(self):
        self.assertEqual(max(sum(faults.KINDS[s.kind].group == faults.DISK for s in steps) for steps in SCHEDULES), 1)

    def test_a_printed_schedule_can_be_repeated(self):
        for steps in SCHEDULES:
            self.assertEqual([faults.Step.parse(str(step)) for step in steps], steps)

    def test_two_nodes_get_no_fault_of_a_voter(self):
        roles = {step.role for seed in range(300) for step in faults.schedule(seed, faults.DATABASES)}
        self.assertEqual(roles, set(faults.DATABASES))


class Verdict(unittest.TestCase):
    @staticmethod
    def broken(**more):
        return Outcome(**{"writes": 9, "audits": {"n1": SOUND}, "lost_changes": {"n1": set()}} | more).broken()

    def test_a_sound_round_breaks_nothing(self):
        self.assertEqual(self.broken(), [])

    def test_each_fault_is_found(self):
        for fault in ({"audits": {"n1": SOUND | {"lost": 1}}}, {"audits": {"n1": None}}, {"writes": 0},
                      {"lost_changes": {"n1": {"change-1-1"}}}, {"lost_changes": {"n1": None}}, {"two_owners": 0.02},
                      {"stuck": "no primary"}, {"reads": ["stale read"]}):
            with self.subTest(fault):
                self.assertEqual(len(self.broken(**fault)), 1)


if __name__ == "__main__":
    unittest.main()
