#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""The shop's ledger reports lost and doubled writes, and nothing else."""
import pathlib
import tempfile
import unittest

from harness.system.shop_ledger import Account

START = 1_000_000_000  # s since 1970


def account(text):
    """Parses lines like those of a ledger file, with times in s after START."""
    lines = [(*line.split()[:2], START + float(line.split()[2])) for line in text.strip().splitlines()]
    with tempfile.NamedTemporaryFile("w") as file:
        file.write("".join(f"{what} {number} {int(at * 1e9)}\n" for what, number, at in lines))
        file.write("acknowledged 99")  # being written
        file.flush()
        return Account(pathlib.Path(file.name))


class Ledger(unittest.TestCase):
    WRITTEN = """begin - 0\nacknowledged 1 0.5\nunknown 2 4\nacknowledged 3 5.5\nend - 6
                 begin - 90\nend - 90.5"""

    def test_an_acknowledged_write_without_a_row_is_lost(self):
        self.assertTrue(account(self.WRITTEN).compare({1: 1, 3: 1}).sound())
        found = account(self.WRITTEN).compare({1: 1})
        self.assertFalse(found.sound())
        self.assertEqual(found.lost, [3])
        self.assertIn("1 lost", str(found))

    def test_a_write_without_an_answer_may_have_one_row(self):
        self.assertTrue(account(self.WRITTEN).compare({1: 1, 2: 1, 3: 1}).sound())
        found = account(self.WRITTEN).compare({1: 1, 2: 2, 3: 1})
        self.assertFalse(found.sound())
        self.assertEqual(found.doubled, [2])

    def test_a_pause_of_the_writer_is_not_a_gap(self):
        begun, seconds = account(self.WRITTEN).gaps()[0]
        self.assertAlmostEqual(begun, START + 0.5, places=3)
        self.assertAlmostEqual(seconds, 5, places=3)

    def test_the_last_gap_lasts_until_now(self):
        running = account("begin - 0 \n acknowledged 1 1 \n unknown 2 6")
        self.assertAlmostEqual(running.gaps(now=START + 31)[0][1], 30, places=3)

    def test_a_restarted_writer_continues_after_the_last_number(self):
        self.assertEqual(account("begin - 0 \n acknowledged 1 1 \n unknown 2 6").last_number(), 2)


if __name__ == "__main__":
    unittest.main()
