# SPDX-License-Identifier: GPL-2.0-or-later
"""Tests that share machines, and still pass alone and in any order.

SYSTOLE_TEST_ORDER changes the order of the classes and tests of every program that uses the harness: `reverse`,
`random`, which prints its seed, or such a seed."""
import functools
import os
import random
import sys
import unittest

NEW = "as setUpClass() leaves them"
SPENT = "of no use to another test"


def given(state, leaves=None):
    """Declares the state of the machines that a test needs, and the one that it leaves if that is another."""
    def declare(test):
        test.states = state, leaves or state
        return test
    return declare


def states_of(test):
    return getattr(test, "states", (NEW, NEW))


class Scenarios(unittest.TestCase):
    """setUpClass() makes machines, and setUp() brings them into the state that the test needs: NEW, unless given()
    names another. It reaches a state by running the test that leaves it, and NEW by replacing the machines.

    The tests run in the order of their definitions, so write them in the order that repeats least."""

    def setUp(self):
        needs, leaves = states_of(self.function())
        self.reach(needs)
        self.note(leaves)

    @classmethod
    def note(cls, state):
        cls.reached = state
        cls.addClassCleanup(setattr, cls, "reached", NEW)

    def function(self):
        return getattr(type(self), self._testMethodName)

    @classmethod
    def reach(cls, state):
        if vars(cls).get("reached", NEW) == state:
            return
        if state == NEW:
            print("\n  first: new machines ... ", end="", file=sys.stderr, flush=True)
            cls.doClassCleanups()
            cls.setUpClass()
            return
        test = cls(cls.leading_to(state))
        cls.reach(states_of(test.function())[0])
        print(f"\n  first: {test.function().__name__} ... ", end="", file=sys.stderr, flush=True)
        test.debug()

    @classmethod
    def leading_to(cls, state):
        """Returns the name of the test that leaves this state."""
        names = [name for name in dir(cls) if name.startswith("test")
                 for needs, leaves in [states_of(getattr(cls, name))] if needs != leaves == state]
        if len(names) != 1:
            raise LookupError(f"one test of {cls.__name__} must lead to the state '{state}', but these do: {names}")
        return names[0]

    def run(self, result=None):
        result = result or self.defaultTestResult()
        before = len(result.errors) + len(result.failures)
        super().run(result)
        if len(result.errors) + len(result.failures) > before:
            self.note(SPENT)
        return result


@functools.cache
def dice(order):
    seed = random.randrange(1 << 31) if order == "random" else int(order)
    print(f"SYSTOLE_TEST_ORDER={seed} repeats this order", file=sys.stderr)
    return random.Random(seed)


class OrderedSuite(unittest.TestSuite):
    """The tests of a class, or the classes of a program."""

    def __init__(self, tests=()):
        tests = list(tests)
        if all(isinstance(test, Scenarios) for test in tests):
            tests.sort(key=lambda test: test.function().__code__.co_firstlineno)
        if (order := os.environ.get("SYSTOLE_TEST_ORDER")) == "reverse":
            tests.reverse()
        elif order:
            dice(order).shuffle(tests)
        super().__init__(tests)
