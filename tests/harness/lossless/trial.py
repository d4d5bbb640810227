# SPDX-License-Identifier: GPL-2.0-or-later
"""Runs a scenario: start clients, break something, wait for redundancy, compare all databases with the ledger, and
check what the clients have read."""
import re
import time

from harness.lists.workload import Workload
from harness.rig import RigError
from harness.waiting import Failure, wait_until

STEADY = 2.0              # s of undisturbed writing before the fault
REDUNDANCY_LIMIT = 300.0  # s for what must happen, also on a busy machine, and if a failed start is repeated
FULL_RATE = 30.0          # s in which a returning replica competes with all writers
SERVES_LIMIT = 20.0       # s in which a database must accept writes during the fault
WRITERS = 8

# Matches messages about writes that were acknowledged without a replica.
SAID = re.compile(r"acknowledged (alone|without|that no replica)|RPO *> *0|without (any )?(a )?replica's "
                  r"acknowledge?ment", re.I)


class Trial:
    """Functions for scenarios. It records observations, which promise.py judges."""

    def __init__(self, cluster, scenario, rate, full):
        self.cluster, self.scenario, self.rate, self.full = cluster, scenario, rate, full
        self.notes, self.primary, self.lists = [], None, None
        self.replica, self.third = None, None  # the replica in sync, and with three databases the other one
        self.began = self.healed_at = self.redundant_at = None
        self.served, self.stale, self.moved = None, 0, []
        self.alone, self.said_before, self.said, self.wrongs = 0, {}, False, []

    def note(self, text):
        self.notes.append(text)

    def wrong(self, text):
        """Records a fault that the scenario forbids even if no write was lost."""
        self.wrongs.append(text)

    # -- before ----------------------------------------------------------------------------------------------------
    def settle(self):
        """Waits for redundancy, empties the table and the ledger, and starts the clients."""
        self.wait_for_redundancy(REDUNDANCY_LIMIT)
        self.cluster.forget_failures(self.primary)
        self.cluster.ledger_name = f"ledger-{self.scenario.name}"
        self.cluster.empty_ledger(self.primary, REDUNDANCY_LIMIT)
        self.wait_for_redundancy(REDUNDANCY_LIMIT)
        self.cluster.start_writers(name=f"writers-{self.scenario.name}", writers=WRITERS, rate=self.rate)
        self.lists = Workload(self.cluster, f"lists-{self.scenario.name}")
        wait_until(self.cluster.acknowledged, REDUNDANCY_LIMIT, "the first acknowledged write through the address")
        time.sleep(STEADY)
        wait_until(self.lists.works, REDUNDANCY_LIMIT, "the first append and read")
        # On a busy machine, the first writes may have cost the replica its place.
        with self.cluster.paced():
            self.wait_for_redundancy(REDUNDANCY_LIMIT)
        self.said_before = {node: len(self.said_on(node)) for node in self.cluster.names}

    def wait_for_redundancy(self, seconds):
        self.primary = wait_until(self.cluster.redundant, seconds, "full redundancy", 0.2, self.cluster.summary)
        self.replica = self.cluster.in_sync(self.primary)
        self.third = next((n for n in self.cluster.others(self.primary) if n != self.replica), None)

    def await_return(self):
        """Waits for redundancy after a fault. Whether an applier outruns the writers depends on the machine, so they
        are paced after a while."""
        try:
            wait_until(self.cluster.redundant, FULL_RATE, "full redundancy", 0.3)
        except Failure:
            self.note(f"after {FULL_RATE:.0f} s without redundancy, the writers were paced by the replica's lag")
            with self.cluster.paced():
                wait_until(self.cluster.redundant, REDUNDANCY_LIMIT - FULL_RATE, "full redundancy", 0.3)

    # -- state -----------------------------------------------------------------------------------------------------
    def rows(self, node):
        found = self.cluster.sql(node, "SELECT COUNT(*) FROM demo.ledger", 3)
        return int(found[0][0]) if found else None

    def force(self, node, statement):
        """Writes to a replica. On MySQL, the agent may close the server again first."""
        wait_until(lambda: self.cluster.sql(node, self.cluster.forced(statement)) is not None, REDUNDANCY_LIMIT,
                   statement)

    def ask(self, node, statement, seconds=10):
        """Returns the rows. Raises Failure if the database does not answer."""
        found = self.cluster.sql(node, statement, seconds)
        if found is None:
            raise Failure(f"{node}'s database does not answer to: {statement}")
        return found

    def said_on(self, node):
        """Returns the messages about writes that only the primary has acknowledged."""
        if self.cluster.rig.pid(node) is None:
            return []
        text = self.cluster.log_of(node) + "\n" + self.cluster.words_of_manager(node)
        return [line for line in text.splitlines() if SAID.search(line)]

    def hear(self):
        """Notes whether there are new messages of that kind since the beginning."""
        heard = [line for n in self.cluster.names for line in self.said_on(n)[self.said_before.get(n, 0):]]
        if heard and not self.said:
            self.note(f"reported: {heard[0].strip()[-150:]}")
        self.said = self.said or bool(heard)

    def servers(self, *nodes):
        """Returns the PID of the server of each of these nodes (default: all)."""
        return {node: self.cluster.server(node) for node in nodes or self.cluster.names}

    def serves(self, nodes, since):
        """Returns the primary if it is one of the nodes and has acknowledged a write since then, otherwise None."""
        found = self.cluster.primary()
        return found if found in nodes and self.cluster.first_write_after(since) else None

    # -- faults and repair -----------------------------------------------------------------------------------------
    def harm(self):
        """Marks the beginning of the fault."""
        self.began = time.monotonic()
        return self.began

    def healed(self):
        """Marks the end of the fault. From now on, the cluster must recover by itself."""
        self.healed_at = time.monotonic()

    def hold(self, seconds):
        time.sleep(seconds)

    def stretched(self, seconds):
        """Returns a time that outlasts a failover as `seconds` does with a deadtime of 1 s. Pacemaker learns of a lost
        node after 2.2 deadtimes."""
        return seconds + 2.2 * max(0, self.cluster.deadtime / 1000 - 1)

    def someone_serves(self, nodes, seconds=SERVES_LIMIT):
        """Notes whether one of the nodes accepts writes during the fault, and which writes it lacks."""
        since = time.monotonic()
        try:
            found = wait_until(lambda: self.serves(nodes, since), seconds, "a write", 0.1)
        except Failure:
            self.served = bool(self.served)
            self.note(f"{' or '.join(nodes)} accepted no writes within {seconds:.0f} s")
            return None
        self.served = True
        self.note(f"{found} accepts writes after {time.monotonic() - since:.1f} s")
        self.look_for_stale(found)
        return found

    def look_for_stale(self, node):
        """Notes acknowledged writes that the new primary lacks. As the primary, it will not receive them any more."""
        audit = self.cluster.verify(settle=0, nodes=[node]).get(node)
        if audit and audit["lost"]:
            self.stale = max(self.stale, audit["lost"])
            self.note(f"{node} is the primary and lacks {audit['lost']:,} acknowledged writes")

    def power_off(self, *nodes):
        rig = self.cluster.rig
        running = [node for node in nodes if rig.pid(node) is not None]
        for node in running[1:] if rig.volatile else ():  # damaging a disk takes time, and they must fail together
            rig.unplug(node)
        for node in running:
            rig.poweroff(node)
        for line in self.cluster.take_damage():
            self.note(line)

    def power_on(self, *nodes):
        for node in nodes:
            if self.cluster.rig.pid(node) is None:
                self.cluster.rig.poweron(node)

    def steady_since(self, before):
        """Notes a changed primary, and which of the servers in `before` were restarted."""
        restarted = [node for node, pid in self.servers(*before).items() if pid != before[node]]
        self.moved += [f"{node}'s server was restarted" for node in restarted]
        if self.primary in restarted:
            return
        # A busy or full server refuses a client now and then, which says nothing about its role.
        role = wait_until(lambda: (said := self.cluster.role(self.primary)) != "down" and said, REDUNDANCY_LIMIT,
                          f"an answer from {self.primary}'s server")
        holders = [node for node in self.cluster.names if self.cluster.holds_address(node)]
        if role != "primary" or holders != [self.primary]:
            self.moved.append(f"the primary {self.primary} is now {role}, and the address is on {holders}")

    # -- end -------------------------------------------------------------------------------------------------------
    def undo(self):
        """Repairs everything that a failed scenario has left broken."""
        self.cluster.rig.unblock()
        for node in self.cluster.rig.nodes():
            if self.cluster.rig.pid(node) is None:
                self.power_on(node)
            else:
                self.cluster.rig.heal(node)

    def end(self):
        """Waits for redundancy and compares all databases with the ledger. Returns the results and the end time."""
        self.healed_at = self.healed_at or time.monotonic()
        try:
            self.await_return()
            self.redundant_at = time.monotonic()
            wait_until(lambda: self.cluster.first_write_after(self.redundant_at), REDUNDANCY_LIMIT, "a later write")
            wait_until(lambda: self.lists.works(self.healed_at), REDUNDANCY_LIMIT, "a later append and read")
        except Failure as error:
            self.note(f"{error}: {self.cluster.summary()}")
        self.hear()
        ended = time.monotonic()
        self.end_writers()
        audit = self.cluster.verify(settle=20 if self.cluster.healthy() else 2)
        return {node: audit.get(node) for node in self.cluster.names}, ended

    def end_writers(self):
        if self.lists:
            self.lists.stop()
        name = f"writers-{self.scenario.name}"
        if name in self.cluster.children:
            self.cluster.end_children(name)
        others = [n for n in self.cluster.children if n != "owners"]
        for other in others:
            self.cluster.end_children(other)


def begin(trial):
    try:
        trial.settle()
        return ""
    except (Failure, RigError) as error:
        return str(error)


def harmed(trial):
    """Runs the scenario and always repairs the cluster. Returns an error message or an empty text."""
    try:
        trial.scenario.run(trial)
        return ""
    except (Failure, RigError) as error:
        return str(error)
    finally:
        trial.undo()


def run(cluster, scenario, promised, rate, full):
    """Runs a scenario and returns the result as a flat dictionary, which becomes a line of the JSON file."""
    trial = Trial(cluster, scenario, rate, full)
    promise = scenario.promise
    result = {"at": time.strftime("%H:%M:%S"), "scenario": scenario.name, "promised": promised,
              "gap_limit_ms": promise.gap_limit_ms, "stays": promise.stays, "says": promise.says,
              "deadtime_ms": cluster.deadtime}
    why_not = begin(trial)
    if why_not:
        trial.end_writers()
        return result | {"begun": False, "failed": why_not, "notes": [why_not], "nodes": {}}
    failed = harmed(trial)
    nodes, ended = trial.end()
    reads = trial.lists.check(REDUNDANCY_LIMIT, trial.healed_at) if trial.redundant_at else trial.lists.check(2)
    trial.note(str(trial.lists))
    began = trial.began or ended
    return result | {
        "begun": True, "failed": failed, "before": trial.primary, "end": cluster.primary() or "nobody",
        "acknowledged": len(cluster.acknowledged()), "nodes": nodes, "stale": trial.stale, "served": trial.served,
        "gap_ms": round(cluster.gap(began, ended) * 1000), "moved": "; ".join(trial.moved), "alone": trial.alone,
        "said": trial.said, "wrong": trial.wrongs, "seconds": round(ended - began, 1), "notes": trial.notes,
        "reads": reads,
        "redundant_s": round(trial.redundant_at - trial.healed_at, 1) if trial.redundant_at else None}
