# SPDX-License-Identifier: GPL-2.0-or-later
"""Runs one round: faults, recovery without help, and an audit against what the clients were told."""
import contextlib
import dataclasses
import itertools
import os
import threading
import time
import xml.etree.ElementTree as xml

from harness import fencing
from harness.cluster import VIP, lines_of
from harness.guarantees import account
from harness.lists.workload import LISTS_SQL, Workload
from harness.lossless.grounds import CrmdGrounds
from harness.lossless.promise import wrong_reads, wrong_rows
from harness.mariadb import COMPARISON_SQL, DATABASE_SQL
from harness.overlapping.faults import KINDS, PRIMARY, REPLICA, VOTER, numbers
from harness.programs import find_program
from harness.rig import Rig, RigError
from harness.waiting import Failure, wait_until

LIMIT = 150       # s for each recovery, on a machine that may be busy
CHANGE_EVERY = 1  # s between two changes of the configuration
LONG_GAP = 3      # deadtimes; a longer gap needs a cause
PROPERTIES = "changes"
# Restarts the daemon, as systemd does.
SUPERVISOR = "#!/bin/sh\nwhile :; do /opt/systole/bin/crmd; sleep 0.1; done\n"


class SharedRig(Rig):
    """A rig whose power several threads switch. Switching a node to the state that it has does nothing."""

    def __init__(self, prefix):
        super().__init__(prefix)
        self.power = threading.RLock()

    def poweroff(self, node):
        with self.power:
            return super().poweroff(node) if self.pid(node) is not None else None

    def poweron(self, node):
        with self.power:
            if self.pid(node) is None:
                super().poweron(node)


class Pair(CrmdGrounds):
    """Two databases and an address, and in the modes with three votes a third node."""
    database_sql = DATABASE_SQL + ("CREATE USER owner@localhost IDENTIFIED BY 'owner';\n"
                                   "GRANT ALL ON demo.* TO owner@localhost;\n") + LISTS_SQL + COMPARISON_SQL
    # A power loss can then zero a sector within one event of a log.
    database_sql += f"ALTER TABLE demo.ledger ADD filler VARCHAR(1500) DEFAULT '{'x' * 1500}';\n"
    settings = {"direct_clients": "owner@localhost"}  # its statements must not keep a switchover from overlapping them
    watch_ms = 25

    def __init__(self, build, prefix, logs, mode, deadtime):
        super().__init__(build, prefix, logs, mode, deadtime, 2)
        self.rig = SharedRig(prefix)
        self.rounds = 0
        self.changes = set()  # the names of the cluster properties whose creation was acknowledged

    def create(self, *command):
        super().create("/opt/systole/bin/supervise")
        (self.stage / "bin/supervise").write_text(SUPERVISOR)
        (self.stage / "bin/supervise").chmod(0o755)

    def configuration_tree(self, nodes):
        tree = super().configuration_tree(nodes)
        tree.find(".//nvpair[@name='failure-timeout']").set("value", "15s")
        return tree

    def processes(self, node, name):
        """Returns the host's PIDs of the node's processes that run this program."""
        found = []
        for pid in self.rig.node_pids(node):
            with contextlib.suppress(OSError):
                found += [pid] * (os.path.basename(os.readlink(f"/proc/{pid}/exe")) == name)
        return found

    def properties(self, node):
        """Returns the names of the cluster properties, or None if the node does not answer."""
        done = self.at(node, "timeout", "20", "cibadmin", "--query", "--scope", "crm_config", check=False)
        return None if done.returncode else {pair.get("name") for pair in xml.fromstring(done.stdout).iter("nvpair")}

    def all_is_well(self):
        """Returns the primary if `systole status` exits with 0 there, otherwise None."""
        node = next((n for n in self.names if self.holds_address(n)), None)
        with contextlib.suppress(RigError):
            if node and self.at(node, "timeout", "10", "systole", "status", check=False).returncode == 0:
                return node
        return None


class FencedPair(fencing.Fenced, Pair):
    def power_functions(self):
        def power_off(node):
            time.sleep(self.rounds % 3 / 2)  # a real device takes a while, and the link may return meanwhile
            self.rig.poweroff(node)
        return power_off, self.rig.poweron

    def configuration_tree(self, nodes):
        return fencing.configure(super().configuration_tree(nodes), nodes)


@dataclasses.dataclass
class Outcome:
    """What a round observed."""
    writes: int = 0           # acknowledged in this round
    changes: int = 0          # acknowledged in this round
    audits: dict = dataclasses.field(default_factory=dict)        # {node: counts of `ledger verify`, or None}
    lost_changes: dict = dataclasses.field(default_factory=dict)  # {node: names, or None if it did not answer}
    reads: list = dataclasses.field(default_factory=list)         # the anomalies in words
    two_owners: float = 0.0   # s
    gap: float = 0.0          # s without an acknowledged write
    stuck: str = ""           # what the cluster did not achieve without help
    notes: list = dataclasses.field(default_factory=list)

    def broken(self):
        """Returns the broken promises in words."""
        found = wrong_rows({"nodes": self.audits})
        for node, names in sorted(self.lost_changes.items()):
            if names is None:
                found.append(f"{node} does not show its configuration")
            elif names:
                found.append(f"{len(names)} changes of the configuration lost on {node}, such as {min(names)}")
        found += [f"two owners for {self.two_owners * 1000:.0f} ms"] * (self.two_owners > 0)
        found += ["no write was acknowledged"] * (self.writes == 0)
        return found + wrong_reads({"reads": self.reads}) + [self.stuck] * bool(self.stuck)


class Round:
    def __init__(self, cluster):
        self.cluster, self.rig, self.outcome = cluster, cluster.rig, Outcome()
        self.nodes = {}       # {role: node}
        self.clients = []     # the names of the programs that faults have started
        self.afterwards = []  # commands that undo an administrator's orders
        self.lists = None
        self.over = threading.Event()
        cluster.rounds += 1

    def note(self, text):
        self.outcome.notes.append(text)
        self.log(text)

    def log(self, text):
        with open(self.cluster.logs / "faults.log", "a") as file:
            file.write(f"{time.strftime('%H:%M:%S')}.{int(time.time() * 1000) % 1000:03} {text}\n")

    def start(self, node, *command):
        name = f"client-{next(numbers)}"
        self.cluster.background(name, node, *command)
        self.clients.append(name)
        return name

    def end_clients(self):
        self.cluster.end_children(*(name for name in self.clients if name in self.cluster.children))

    def wait(self, condition, what):
        return wait_until(condition, LIMIT, what, 0.4, self.cluster.summary)

    def wait_for_a_write(self, what):
        since = time.monotonic()
        self.wait(lambda: self.cluster.first_write_after(since), what)

    def wait_for_health(self):
        return self.wait(lambda: self.cluster.all_is_well() and self.cluster.redundant(), "redundancy")

    def change_configuration(self):
        """Creates cluster properties, on the nodes in turn, and notes those that were acknowledged."""
        for number, node in enumerate(itertools.cycle(self.cluster.names)):
            name = f"change-{self.cluster.rounds}-{number}"
            with contextlib.suppress(RigError):
                self.rig.at(node, "timeout", "3", "crm_attribute", "--type", "crm_config", "--set-name", PROPERTIES,
                            "--name", name, "--update", "1")
                self.cluster.changes.add(name)
                self.outcome.changes += 1
                self.log(f"{node} acknowledged {name}")
            if self.over.wait(CHANGE_EVERY):
                return

    def inflict(self, step):
        unit, node = self.cluster.deadtime / 1000, self.nodes[step.role]
        time.sleep(step.start * unit)
        self.log(f"begin {step.kind} on {node}")
        try:
            with KINDS[step.kind].fault(self, node):
                time.sleep(step.length * unit)
        except (RigError, FileNotFoundError) as error:  # another fault has switched the node off
            self.note(f"{step.kind} on {node} was cut short: {str(error)[-80:]}")
        self.log(f"end {step.kind} on {node}")

    def recover(self):
        for node in self.rig.nodes():
            self.rig.poweron(node)
        for words in self.afterwards:
            self.wait(lambda: any(self.succeeds(node, words) for node in self.cluster.names), " ".join(words))
        self.wait(self.cluster.primary, "a primary")
        self.end_clients()
        self.wait_for_a_write("a write")

    def succeeds(self, node, words):
        with contextlib.suppress(RigError):
            return self.rig.at(node, "timeout", "60", *words)

    def dare(self):
        """Takes the status at its word: as soon as it exits with 0, the primary loses power."""
        primary = self.wait(self.cluster.all_is_well, "exit code 0 of the status")
        self.log(f"the status exits with 0: power-off of {primary}")
        self.rig.poweroff(primary)
        try:
            self.wait_for_a_write(f"a failover, although the status on {primary} had exited with 0")
        finally:
            self.rig.poweron(primary)

    def harm(self, steps, dare):
        self.wait_for_a_write("the first write")
        self.wait(self.lists.works, "the first append and read")
        primary = self.wait_for_health()
        self.nodes = {PRIMARY: primary, REPLICA: self.cluster.other(primary), VOTER: self.cluster.voter}
        threads = [threading.Thread(target=self.inflict, args=(step,), daemon=True) for step in steps]
        for thread in threads:
            thread.start()
        for thread in threads:
            thread.join()
        self.recover()
        if dare:
            self.dare()
        recovered = time.monotonic()
        self.wait_for_health()
        self.wait_for_a_write("a write after the recovery")
        self.wait(lambda: self.lists.works(recovered), "an append and a read after the recovery")

    def run(self, steps, dare):
        cluster, outcome = self.cluster, self.outcome
        self.log(f"round {cluster.rounds}: {' '.join(map(str, steps))}")
        began, before = time.monotonic(), len(cluster.acknowledged())
        # Each round has writers with new numbers, so that all rounds of a cluster share a ledger and a table.
        cluster.client("writers", find_program(cluster.build, "ledger"), "write", "--ledger", cluster.ledger, "--host",
                       VIP, "--writers", 4, "--rate", 20, "--probe-ms", 0, "--limit-ms", 2000, "--first-writer",
                       1000 * cluster.rounds)
        self.lists = Workload(cluster, f"lists-{cluster.rounds}")
        changer = threading.Thread(target=self.change_configuration, daemon=True)
        changer.start()
        try:
            self.harm(steps, dare)
        except Failure as error:
            outcome.stuck = str(error)
            self.save_status()
        finally:
            self.over.set()
        ended = time.monotonic()
        changer.join()
        self.end_clients()
        cluster.end_children("writers")
        outcome.reads = self.lists.check(5 if outcome.stuck else LIMIT)
        for line in (*cluster.take_damage(), str(self.lists)):
            self.note(line)
        times = cluster.acknowledged()[before:]
        outcome.writes, outcome.gap = len(times), cluster.gap(min(times, default=began), ended)
        owners = account.stretches(account.changes(lines_of(cluster.logs / "owners.out")), began, ended)
        outcome.two_owners = sum(seconds for nodes, seconds in owners if len(nodes) > 1)
        if outcome.gap > LONG_GAP * cluster.deadtime / 1000 and times:
            self.explain(*max(zip(times, times[1:] + [ended]), key=lambda pair: pair[1] - pair[0]))
        self.audit()
        return outcome

    def explain(self, begin, end):
        """Saves the faults and all that the nodes have logged during a gap. Times are those of time.monotonic()."""
        first, last = (time.strftime("%T", time.localtime(time.time() - time.monotonic() + at)) for at in (begin, end))
        lines = [line for line in lines_of(self.cluster.logs / "faults.log") if "acknowledged" not in line]
        for node in self.rig.nodes():
            lines += [f"{line[7:15]} {node}{line[15:]}" for line in self.cluster.log_of(node).splitlines()]
        during = sorted((line.rstrip() for line in lines if first <= line[:8] <= last), key=lambda line: line[:8])
        path = self.cluster.logs.with_name(f"{self.cluster.logs.name}-gap-{self.cluster.rounds}.log")
        path.write_text("\n".join(during) + "\n")
        self.note(f"a long gap from {first} to {last}: see {path}")

    def save_status(self):
        for node in self.cluster.names:
            with contextlib.suppress(RigError):
                done = self.rig.at(node, "timeout", "20", "sh", "-c", "systole status; systole mysql status",
                                   check=False)
                self.log(f"{node} says:\n{done.stdout}{done.stderr}")

    def audit(self):
        cluster = self.cluster
        found = cluster.verify(settle=5 if self.outcome.stuck else 30)
        for node in cluster.names:
            self.outcome.audits[node] = found.get(node)

            def lacks():
                names = cluster.properties(node) if self.rig.pid(node) is not None else None
                self.outcome.lost_changes[node] = None if names is None else cluster.changes - names
                return self.outcome.lost_changes[node] != set()
            # A change is acknowledged when a majority has it, so this node may receive the last one a moment later.
            with contextlib.suppress(Failure):
                wait_until(lambda: not lacks(), 10, "the changes", 0.5)
