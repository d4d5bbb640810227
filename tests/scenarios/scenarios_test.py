#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Shows that Scenarios gives each test the state that it needs, in any order."""
import contextlib
import io
import itertools
import os
import unittest
from unittest import mock

from harness.scenarios import NEW, SPENT, Scenarios, given

NAMES = ("test_look", "test_create", "test_ask", "test_remove")


def make_class(events):
    class Life(Scenarios):
        fails = False

        @classmethod
        def setUpClass(cls):
            events.append("new")
            cls.machine = "empty"
            cls.addClassCleanup(events.append, "down")

        def change(self, name, before, after):
            events.append(name)
            self.assertEqual(self.machine, before)
            type(self).machine = after

        def test_look(self):
            self.change("look", "empty", "broken" if self.fails else "empty")
            with self.subTest():
                self.assertFalse(self.fails)

        @given(NEW, leaves="created")
        def test_create(self):
            self.change("create", "empty", "created")

        @given("created")
        def test_ask(self):
            self.change("ask", "created", "created")

        @given("created", leaves=SPENT)
        def test_remove(self):
            self.change("remove", "created", "removed")

    return Life


def run(names=None, order="", fails=False):
    """Returns what has happened, and the number of failures."""
    events, result = [], unittest.TestResult()
    case = make_class(events)
    case.fails = fails
    with mock.patch.dict(os.environ, SYSTOLE_TEST_ORDER=order), contextlib.redirect_stderr(io.StringIO()):
        suite = unittest.TestSuite(map(case, names)) if names else unittest.TestLoader().loadTestsFromTestCase(case)
        suite.run(result)
    return " ".join(events), len(result.errors + result.failures)


class Order(unittest.TestCase):
    def test_the_order_of_the_definitions_repeats_nothing(self):
        self.assertEqual(run(), ("new look create ask remove down", 0))

    def test_alone_a_test_gets_only_what_it_needs(self):
        self.assertEqual(run(["test_remove"]), ("new create remove down", 0))

    def test_every_order_passes(self):
        for names in itertools.permutations(NAMES):
            self.assertEqual(run(names)[1], 0, names)

    def test_the_order_can_be_reversed(self):
        self.assertEqual(run(order="reverse"),
                         ("new create remove down new create ask down new create down new look down", 0))

    def test_seeds_give_different_orders(self):
        self.assertGreater(len({run(order=str(seed)) for seed in range(10)}), 3)

    def test_machines_are_replaced_after_a_failure(self):
        self.assertEqual(run(fails=True), ("new look down new create ask remove down", 1))


if __name__ == "__main__":
    unittest.main()
