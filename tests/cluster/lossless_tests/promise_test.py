#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Shows that promise.py finds each kind of broken promise, and accepts correct results."""
import types
import unittest

from harness.lossless import catalogue, page, promise
from harness.lossless.idle_clients import token
from harness.lossless.trial import Trial

SOUND = {"lost": 0, "duplicated": 0, "extra": 0, "altered": 0}


def result(**more):
    base = {"scenario": "drain", "column": "crmd witness", "begun": True, "promised": promise.KEPT, "acknowledged": 900,
            "nodes": {"n1": SOUND, "n2": SOUND}, "stale": 0, "served": None, "redundant_s": 4.0, "gap_ms": 900,
            "gap_limit_ms": 0, "stays": False, "moved": "", "says": False, "alone": 0, "said": False, "failed": "",
            "end": "n2", "notes": []}
    return base | more


class Judge(unittest.TestCase):
    def breaks(self, words, **more):
        found = promise.broken(result(**more))
        self.assertEqual(len(found), 1, found)
        self.assertIn(words, found[0])
        self.assertEqual(promise.verdict(result(**more)), "BROKEN")
        return found

    def test_a_sound_result_breaks_nothing(self):
        self.assertEqual(promise.broken(result()), [])
        self.assertEqual(promise.verdict(result()), "kept")
        self.assertTrue(promise.clean(result()))

    def test_any_wrong_row_breaks_the_promise_and_names_its_node(self):
        for kind in promise.WRONGS:
            self.breaks(f"3 {kind} on n2", nodes={"n1": SOUND, "n2": SOUND | {kind: 3}})

    def test_a_database_that_cannot_be_asked_is_not_sound(self):
        self.breaks("n1's database", nodes={"n1": None, "n2": SOUND})
        self.assertFalse(promise.clean(result(nodes={"n1": None, "n2": SOUND})))

    def test_writes_that_were_temporarily_missing_break_the_promise(self):
        self.breaks("while 7 acknowledged writes were missing", stale=7)

    def test_wrong_reads_break_the_promise_wherever_writes_are_safe(self):
        for promised in (promise.KEPT, promise.REFUSE):
            self.breaks("stale read", reads=["stale read"], promised=promised)
        counted = result(reads=["stale read"], promised=promise.COUNTED)
        self.assertEqual(promise.broken(counted), [])
        self.assertIn("stale read", page.line(counted))

    def test_a_refusal_is_allowed_only_where_it_is_expected(self):
        self.assertEqual(promise.broken(result(served=False, promised=promise.REFUSE)), [])
        self.assertEqual(promise.verdict(result(served=False, promised=promise.REFUSE)), "refused, kept")
        self.breaks("no database accepted writes", served=False)

    def test_a_refusal_does_not_excuse_lost_rows(self):
        self.breaks("1 lost on n1", served=False, promised=promise.REFUSE,
                    nodes={"n1": SOUND | {"lost": 1}, "n2": SOUND})

    def test_redundancy_that_does_not_come_back_breaks_the_promise(self):
        self.breaks("redundancy", redundant_s=None)

    def test_a_gap_beyond_its_limit_breaks_the_promise(self):
        self.breaks("the limit is 800", gap_limit_ms=800)
        self.assertEqual(promise.broken(result(gap_limit_ms=900)), [])

    def test_a_restarted_server_breaks_the_promise_to_stay(self):
        self.breaks("unexpected change", stays=True, moved="n1's server was restarted")
        self.assertEqual(promise.broken(result(moved="n1's server was restarted")), [])

    def test_a_write_acknowledged_alone_must_be_reported(self):
        self.breaks("not reported", says=True, alone=1)
        self.assertEqual(promise.broken(result(says=True, alone=1, said=True)), [])
        self.assertEqual(promise.broken(result(says=True, alone=0)), [])

    def test_a_trial_without_writes_or_without_an_end_proves_nothing(self):
        self.breaks("no write was acknowledged", acknowledged=0)
        self.breaks("the scenario failed", failed="a node did not boot")
        self.assertEqual(promise.broken(result(begun=False)), ["the cluster did not start"])

    def test_where_nothing_is_promised_losses_are_counted(self):
        lossy = result(promised=promise.COUNTED, nodes={"n1": SOUND, "n2": SOUND | {"lost": 1200}})
        self.assertEqual(promise.broken(lossy), [])
        self.assertEqual(promise.verdict(lossy), "lost 1,200")
        self.assertEqual(promise.verdict(result(promised=promise.COUNTED)), "nothing lost")

    def test_a_detached_replica_means_no_redundancy_rather_than_lost_writes(self):
        nodes = {"n1": SOUND | {"lost": 500}, "n2": SOUND | {"lost": 3}}
        cost = dict(promised=promise.COUNTED, nodes=nodes, redundant_s=None)
        self.assertEqual(promise.verdict(result(**cost)), "lost 3, no redundancy")
        self.assertEqual(promise.verdict(result(**cost, end="nobody")), "lost 3, no redundancy")
        self.assertEqual(promise.verdict(result(**cost, stale=9)), "lost 9, no redundancy")

    def test_what_a_scenario_forbids_is_broken_though_nothing_was_lost(self):
        self.breaks("n3 was promoted", served=False, promised=promise.REFUSE, wrong=["n3 was promoted"])


class Catalogue(unittest.TestCase):
    def test_scenarios_have_unique_names_and_promises_for_every_durability(self):
        names = [s.name for s in catalogue.ALL]
        self.assertEqual(len(set(names)), len(names))
        for scenario in catalogue.ALL:
            for durability in promise.DURABILITIES:
                self.assertIn(scenario.promise.of(durability), (promise.KEPT, promise.REFUSE, promise.COUNTED))

    def test_lossless_promises_something_in_every_scenario(self):
        for scenario in catalogue.ALL:
            self.assertNotEqual(scenario.promise.lossless, promise.COUNTED, scenario.name)

    def test_an_unknown_scenario_name_is_an_error(self):
        with self.assertRaises(KeyError):
            catalogue.chosen(["kill-server", "kil-server"])
        self.assertEqual([s.name for s in catalogue.chosen(["power-primary", "kill-server"])],
                         ["kill-server", "power-primary"])

    def test_scenarios_are_chosen_only_for_their_number_of_databases(self):
        for scenario in catalogue.ALL:
            for count in (2, 3):
                self.assertEqual(scenario in catalogue.chosen([], count, scenario.servers[0]),
                                 count in scenario.databases, scenario.name)
        with self.assertRaises(KeyError):
            catalogue.chosen(["third-waits"])
        with self.assertRaises(KeyError):
            catalogue.chosen(["disk-full"], 3)


class Page(unittest.TestCase):
    def test_the_page_names_losses_and_broken_promises(self):
        lossy = result(nodes={"n1": SOUND, "n2": SOUND | {"lost": 1234}}, version="v", date="d", durability="lossless")
        text = page.markdown([lossy], ["the machine was busy"])
        self.assertIn("* the machine was busy", text)
        self.assertIn("1,234", text)
        self.assertIn("BROKEN", text)

    def test_a_loss_on_a_third_database_is_named(self):
        three = result(nodes={"n1": SOUND, "n2": SOUND, "n3": SOUND | {"lost": 77}}, version="v", date="d",
                       durability="lossless")
        self.assertRegex(page.markdown([three]), "BROKEN: .*77")

    def test_a_skipped_scenario_has_its_reason(self):
        self.assertIn("no witness", page.line({"scenario": "x", "skipped": "no witness"}))


class Client(unittest.TestCase):
    def test_the_login_token_depends_on_challenge_and_password(self):
        self.assertEqual(token(b"", b"x" * 20), b"")
        answers = {token(b"app", b"x" * 20), token(b"app", b"y" * 20), token(b"apq", b"x" * 20)}
        self.assertEqual((len(answers), {len(a) for a in answers}), (3, {20}))


class Steady(unittest.TestCase):
    def moved(self, roles, holders=("n1",), pid=10):
        answers = iter(roles)
        cluster = types.SimpleNamespace(names=["n1", "n2"], server=lambda _: pid, role=lambda _: next(answers),
                                        holds_address=lambda node: node in holders)
        trial = Trial(cluster, None, 0, False)
        trial.primary = "n1"
        trial.steady_since({"n1": 10})
        return trial.moved

    def test_a_refused_question_is_asked_again(self):
        self.assertEqual(self.moved(["down", "down", "primary"]), [])
        self.assertTrue(self.moved(["down", "alone", "primary"]))

    def test_each_change_is_noted(self):
        self.assertTrue(self.moved(["replica"]))
        self.assertTrue(self.moved(["primary"], holders=()))
        self.assertTrue(self.moved(["primary"], holders=("n1", "n2")))
        self.assertEqual(self.moved([], pid=11), ["n1's server was restarted"])


if __name__ == "__main__":
    unittest.main()
