#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Shows that the checker of lists finds each kind of anomaly, and accepts valid histories."""
import itertools
import random
import unittest

from harness.lists import checker
from harness.lists.checker import ABORTED, APPEND, COMMITTED, READ, UNKNOWN, Transaction


def steps(text):
    """x+1 appends 1 to the list x, and x=12 reads [1, 2] from it."""
    return [(APPEND, word[0], int(word[2:])) if word[1] == "+" else (READ, word[0], list(map(int, word[2:])))
            for word in text.split()]


def t(text, outcome=COMMITTED, at=None):
    """Returns a transaction. Without a time, it overlaps all others."""
    return Transaction(f"<{text}>", *((0, 100) if at is None else (at, at + 0.5)), outcome, steps(text))


def check(final, *history):
    return checker.check(history, {key: elements for _, key, elements in steps(final)})


class Anomalies(unittest.TestCase):
    def finds(self, kind, final, *history):
        """Each transaction of these histories takes part in the anomaly."""
        found = dict(reversed(check(final, *history)))
        self.assertIn(kind, found)
        for each in history:
            self.assertIn(each.name, found[kind])

    def test_a_read_of_a_commit_that_is_lost_later(self):
        self.finds("vanished read", "", t("x+1", UNKNOWN), t("x=1"))

    def test_reads_count_even_if_their_transaction_fails(self):
        for outcome in (ABORTED, UNKNOWN):
            self.finds("vanished read", "", t("x+1", UNKNOWN), t("x+2 x=12", outcome))

    def test_a_read_that_misses_an_acknowledged_append(self):
        self.finds("stale read", "x=1", t("x+1", at=1), t("x=", at=2))

    def test_an_element_that_vanishes_for_a_while(self):
        self.finds("real-time cycle", "x=1", t("x+1", UNKNOWN), t("x=1", at=1), t("x=", at=2))

    def test_appends_against_the_order_of_time(self):
        self.finds("real-time cycle", "x=21", t("x+1", at=1), t("x+2", at=2))

    def test_an_acknowledged_append_that_is_lost(self):
        self.finds("lost append", "", t("x+1"))

    def test_half_of_an_unknown_commit(self):
        self.finds("partial commit", "x=1", t("x+1 y+2", UNKNOWN))

    def test_two_updates_of_the_same_version(self):
        self.finds("lost update", "x=2", t("x= x+1"), t("x= x+2", UNKNOWN))

    def test_a_read_of_an_aborted_append(self):
        self.finds("aborted read (G1a)", "", t("x+1", ABORTED), t("x=1"))
        self.finds("aborted read (G1a)", "x=1", t("x+1", ABORTED))

    def test_a_read_between_two_appends_of_a_transaction(self):
        self.finds("intermediate read (G1b)", "x=12", t("x+1 x+2"), t("x=1"))

    def test_an_append_that_was_applied_twice(self):
        self.assertEqual(list(dict(check("x=11", t("x+1")))), ["duplicate"])

    def test_an_element_without_a_writer(self):
        self.finds("unwritten element", "x=1", t("x=1"))

    def test_two_orders_of_the_same_elements(self):
        self.assertEqual(list(dict(check("x=12", t("x+1"), t("x+2"), t("x=21")))), ["incompatible order"])
        self.finds("incompatible order", "x=213", t("x+1 x+2 x+3"))

    def test_a_transaction_that_contradicts_itself(self):
        for text in ("x+1 x=", "x=1 x+1", "x= x=1"):
            self.finds("internal inconsistency", "x=1", t(text))

    def test_two_lists_in_opposite_orders(self):
        self.finds("write cycle (G0)", "x=12 y=43", t("x+1 y+3"), t("x+2 y+4"))

    def test_transactions_that_read_from_each_other(self):
        self.finds("circular information flow (G1c)", "x=1 y=2", t("x+1 y=2"), t("y+2 x=1"))

    def test_read_skew_write_skew_and_a_long_fork(self):
        for texts in (("x+1 y+2", "x= y=2"), ("y= x+1", "x= y+2"), ("x+1", "y+2", "x=1 y=", "x= y=2")):
            self.finds("anti-dependency cycle (G2)", "x=1 y=2", *map(t, texts))

    def test_a_long_history_has_a_short_explanation(self):
        found = dict(check("x=1", t("x+1", at=0), *(t("x=1", at=n) for n in range(1, 5000)), t("x=", at=5000)))
        self.assertLessEqual(found["real-time cycle"].count("<"), 4)


class Valid(unittest.TestCase):
    def test_a_concurrent_read_may_see_either_version(self):
        self.assertEqual(check("x=1", t("x+1"), t("x=", at=1), t("x=1", at=2)), [])

    def test_an_unknown_commit_may_happen_late_or_never(self):
        for final in ("x=1", ""):
            self.assertEqual(check(final, t("x+1 x=1", UNKNOWN, at=1), t("x=", at=2)), [])

    def test_an_aborted_update_is_not_a_lost_one(self):
        self.assertEqual(check("x=2", t("x= x+1 x=1", ABORTED), t("x= x+2")), [])


def execute(plan, state):
    """Returns the steps as a server with these lists would answer them, and the lists afterwards."""
    state, done = dict(state), []
    for kind, key, value in plan:
        if kind == APPEND:
            state[key] = [*state[key], value]
        done.append((kind, key, value if kind == APPEND else state[key]))
    return done, state


def random_history(dice):
    """Returns the history and the final lists of a server that sometimes uses an old state."""
    states, history, elements = [{"x": [], "y": []}], [], itertools.count()
    for number in range(4):
        plan = [(dice.choice((APPEND, READ)), dice.choice("xy"), next(elements)) for _ in range(dice.randint(1, 3))]
        read_from, write_to = (dice.choice(states) if dice.random() < odds else states[-1] for odds in (0.4, 0.1))
        outcome, at = dice.choice((COMMITTED, COMMITTED, ABORTED, UNKNOWN)), number + dice.randint(-1, 1)
        history.append(Transaction(str(number), at, at + dice.randint(0, 3), outcome, execute(plan, read_from)[0]))
        if dice.random() < {COMMITTED: 0.98, UNKNOWN: 0.5, ABORTED: 0.02}[outcome]:
            states.append(execute(plan, write_to)[1])
    return history, states[-1]


def has_serial_order(left, state, final, begun=-9):
    """Tries every order and every outcome of unknown commits. `begun` is the latest start so far."""
    for each in left:
        done, after = execute(each.steps, state)
        for commits in {COMMITTED: (True,), ABORTED: (False,), UNKNOWN: (True, False)}[each.outcome]:
            in_time = each.end >= begun or (each.outcome == UNKNOWN and commits and each.appends())
            if done == each.steps and in_time and has_serial_order(left - {each}, after if commits else state, final,
                                                                   max(begun, each.begin)):
                return True
    return not left and state == final


class Search(unittest.TestCase):
    def test_the_checker_agrees_with_an_exhaustive_search(self):
        verdicts = []
        for seed in range(3000):
            history, final = random_history(random.Random(seed))
            verdicts.append(has_serial_order(set(history), {"x": [], "y": []}, final))
            self.assertEqual(not checker.check(history, final), verdicts[-1], f"seed {seed}")
        self.assertGreater(min(verdicts.count(True), verdicts.count(False)), 500)


if __name__ == "__main__":
    unittest.main()
