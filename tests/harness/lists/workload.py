# SPDX-License-Identifier: GPL-2.0-or-later
"""Runs the clients of the lists on a cluster, beside the ledger's writers, and checks their history."""
import contextlib
import json
import secrets
import time

from harness.cluster import VIP
from harness.lists import checker, clients
from harness.programs import SOURCES
from harness.waiting import Failure, wait_until

LISTS_SQL = """CREATE TABLE demo.lists (id BIGINT PRIMARY KEY, elements TEXT NOT NULL) ENGINE=InnoDB;
GRANT UPDATE ON demo.* TO app@'%';
"""


class Workload:
    """The history is NAME.out among the cluster's logs, and all anomalies are in NAME.anomalies."""

    def __init__(self, cluster, name):
        self.cluster, self.name, self.seed = cluster, name, secrets.randbelow(10**6)
        self.first_key = int(time.monotonic() * 100)  # above the keys of all earlier clients
        self.transactions, self.offset, self.crashed = {}, 0, False
        self.pause = cluster.logs / f"{name}.pause"
        self.pin_readers()
        cluster.client(name, "env", f"PYTHONPATH={SOURCES / 'tests'}", "/usr/bin/python3", "-Bm", clients.__name__, VIP,
                       self.seed, self.first_key, self.pause, *cluster.names)

    def pin_readers(self):
        """Each node has a reader whose packets for the address always go to that node, as if it had missed every
        announcement. All other clients share an ARP cache, so they would leave a former primary together."""
        rig = self.cluster.rig
        for mark, node in enumerate(self.cluster.names, 1):
            if not rig.at("cl", "ip", "rule", "list", "fwmark", mark).stdout:
                rig.at("cl", "ip", "route", "add", VIP, "via", rig.address(node), "table", mark)
                rig.at("cl", "ip", "rule", "add", "fwmark", mark, "table", mark)

    @contextlib.contextmanager
    def only_reading(self):
        self.pause.touch()
        try:
            yield
        finally:
            self.pause.unlink()

    def history(self):
        with open(self.cluster.logs / f"{self.name}.out", "rb") as file:
            file.seek(self.offset)
            for line in file.read().split(b"\n")[:-1]:
                transaction = checker.Transaction(**json.loads(line))
                self.transactions[transaction.name] = transaction
                self.offset += len(line) + 1
        return list(self.transactions.values())

    def works(self, since=0):
        """Returns whether an append was acknowledged, and one of the nodes' own readers got an answer."""
        done = [each for each in self.history() if each.begin > since and each.outcome == checker.COMMITTED]
        return any(each.appends() for each in done) and any(each.name.startswith("reader-") for each in done)

    def has_read_append(self, since):
        """Returns whether a client has read the append of another transaction that began since then."""
        recent = [each for each in self.history() if each.begin > since]
        appends = {pair for each in recent for pair in each.appends()}
        return any((key, element) in appends for each in recent if not each.appends()
                   for _, key, elements in each.steps for element in elements)

    def stop(self):
        if self.name not in self.cluster.children:
            return
        self.crashed = self.cluster.children[self.name].poll() is not None
        if self.crashed:
            del self.cluster.children[self.name]
        else:
            self.cluster.end_children(self.name)

    def final_lists(self, seconds):
        def answer():
            primary = self.cluster.primary()
            rows = primary and self.cluster.sql(primary, clients.selection(f"id >= {self.first_key}"), 30)
            return None if rows is None else [rows]
        rows, = wait_until(answer, seconds, "the final read of the lists", 0.3)
        return clients.lists_in(text for text, in rows)

    def check(self, seconds, healed=0):
        """Stops the clients, and returns the anomalies in words, or why the history proves nothing: the clients must
        have worked after the time `healed`."""
        self.stop()
        if self.crashed or not self.works(healed):
            return [f"the clients have failed: see {self.name}.err"]
        try:
            final = self.final_lists(seconds)
        except Failure as error:
            return [str(error)]
        found = checker.check(self.history(), final)
        if found:
            lines = [f"seed {self.seed}", f"final lists: {final}", *map(": ".join, found), ""]
            (self.cluster.logs / f"{self.name}.anomalies").write_text("\n".join(lines))
        return checker.summary(found)

    def __str__(self):
        outcomes = [each.outcome for each in self.history()]
        counts = (f"{outcomes.count(kind):,} {kind}" for kind in (checker.COMMITTED, checker.ABORTED, checker.UNKNOWN))
        return f"transactions on lists: {', '.join(counts)} (seed {self.seed})"
