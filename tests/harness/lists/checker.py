# SPDX-License-Identifier: GPL-2.0-or-later
"""Decides whether a history of transactions on lists is strictly serializable. Pure: no clock, no I/O.

The method is that of Elle (Kingsbury and Alvaro, VLDB 2020). Each element is appended only once, so a list shows which
transactions wrote it, and in which order. That gives a graph of which transaction must precede which. If the graph has
a cycle, no serial order explains what the clients saw.

A final read of all lists gives the order of their versions, and decides the commits whose outcome is unknown. A
transaction that did not commit counts as one that only read, because its client has seen these values."""
import bisect
import collections
import dataclasses
import graphlib
import math

APPEND, READ = "append", "read"
COMMITTED, ABORTED, UNKNOWN = "committed", "aborted", "unknown"
WW, WR, RW, REAL_TIME = "ww", "wr", "rw", "real time"
# Each kind of cycle may also have the edges of those before it. G0, G1c and G2 are Adya's names.
CYCLES = {WW: "write cycle (G0)", WR: "circular information flow (G1c)", RW: "anti-dependency cycle (G2)",
          REAL_TIME: "real-time cycle"}
EDGE_WORDS = {WW: "appended to list {} before", WR: "wrote the list {} that was read by",
              RW: "read list {} without the append of", REAL_TIME: "ended before the start of"}

Anomaly = collections.namedtuple("Anomaly", "kind explanation")


@dataclasses.dataclass(eq=False)
class Transaction:
    name: str
    begin: float  # before the first statement was sent
    end: float    # after the last answer
    outcome: str
    steps: list   # (APPEND, key, element) or (READ, key, elements)

    def __str__(self):
        return self.name

    def appends(self):
        return [(key, value) for kind, key, value in self.steps if kind == APPEND]


def check(history, final):
    """Returns the anomalies. `final` is {key: elements}, and was read after all clients had ended."""
    analysis = Analysis(history, final)
    return [*analysis.inconsistent, *analysis.wrong_versions(), *analysis.wrong_appends(), *analysis.stale_reads(),
            *analysis.lost_updates(), *cycles([*analysis.dependencies(), *analysis.real_time()])]


def summary(anomalies):
    """Returns a text for each kind: its count and its first example."""
    kinds = collections.defaultdict(list)
    for kind, explanation in anomalies:
        kinds[kind].append(explanation)
    return [f"{kind} ({len(found)}): {found[0]}" for kind, found in kinds.items()]


class Analysis:
    def __init__(self, history, final):
        self.order = collections.defaultdict(tuple, {key: tuple(elements) for key, elements in final.items()})
        self.writers = collections.defaultdict(dict)  # {key: {element: transaction}}
        self.readers = collections.defaultdict(list)  # {(key, version): transactions}
        self.inconsistent = []
        self.history = [*history, Transaction("the final read", math.inf, math.inf, COMMITTED,
                                              [(READ, *pair) for pair in final.items()])]
        for each in self.history:
            self.enter(each)
        self.committed = {each for each in self.history if each.outcome == COMMITTED or (
            each.outcome == UNKNOWN and any(element in self.order[key] for key, element in each.appends()))}

    def enter(self, transaction):
        """Notes what it appended, and which version of each list it found, without its own appends."""
        own, found, appends = collections.defaultdict(tuple), {}, transaction.appends()
        for kind, key, value in transaction.steps:
            if kind == APPEND:
                own[key] += (value,)
                self.writers[key][value] = transaction
                continue
            others = tuple(element for element in value if (key, element) not in appends)
            expected = found.setdefault(key, others) + own[key]
            if tuple(value) != expected:
                self.inconsistent.append(Anomaly("internal inconsistency", f"{transaction} read {list(value)} from "
                                                 f"list {key}, but its own steps imply {list(expected)}"))
        for pair in found.items():
            self.readers[pair].append(transaction)

    def is_in_order(self, key, version):
        return self.order[key][:len(version)] == version

    def wrong_versions(self):
        for (key, version), (reader, *_) in self.readers.items():
            for kind, element, why in self.wrong_elements(key, version):
                yield Anomaly(kind, f"{reader} read {element} in list {key}, {why}")
            if set(version) <= set(self.order[key]) and not self.is_in_order(key, version):
                yield Anomaly("incompatible order", f"{reader} read {list(version)} from list {key}, which is not the "
                                                    f"beginning of the final {list(self.order[key])}")

    def wrong_elements(self, key, version):
        for place, element in enumerate(version):
            writer = self.writers[key].get(element)
            if element in version[:place]:
                yield "duplicate", element, "more than once"
            elif writer is None:
                yield "unwritten element", element, "which no client has tried to commit"
            elif writer.outcome == ABORTED:
                yield "aborted read (G1a)", element, f"although {writer} was rolled back"
            elif element not in self.order[key]:
                yield "vanished read", element, f"from {writer} ({writer.outcome}), but the final list lacks it"
            elif place == len(version) - 1 and dict(writer.appends())[key] != element:
                yield "intermediate read (G1b)", element, f"as the last element, although {writer} appended more"

    def wrong_appends(self):
        for each in filter(self.committed.__contains__, self.history):
            for key, element in each.appends():
                if element not in self.order[key]:
                    yield Anomaly("lost append" if each.outcome == COMMITTED else "partial commit",
                                  f"{each} has committed, but the final list {key} lacks its {element}")
            for key in dict(each.appends()):
                own = [element for to, element in each.appends() if to == key and element in self.order[key]]
                if own != sorted(own, key=self.order[key].index):
                    yield Anomaly("incompatible order", f"the final list {key} has {own} of {each} in another order")

    def stale_reads(self):
        for (key, version), readers in self.readers.items():
            missed = [writer for element, writer in self.writers[key].items()
                      if writer.outcome == COMMITTED and element not in version]
            first = min(missed, key=lambda writer: writer.end, default=None)
            for reader in readers if first else ():
                if first.end < reader.begin < math.inf:
                    yield Anomaly("stale read", f"{reader} read list {key} without the append of {first}, which was "
                                                f"acknowledged {reader.begin - first.end:.3f} s earlier")

    def lost_updates(self):
        for (key, _), readers in self.readers.items():
            rivals = [each for each in readers if each in self.committed and key in dict(each.appends())]
            if len(rivals) > 1:
                yield Anomaly("lost update", f"{rivals[0]} and {rivals[1]} found the same version of list {key}, and "
                                             "both committed an append to it")

    def writer_at(self, key, place):
        writer = self.writers[key].get(self.order[key][place]) if 0 <= place < len(self.order[key]) else None
        return writer if writer in self.committed else None

    def dependencies(self):
        """Returns edges: (earlier transaction, later transaction, kind, key)."""
        edges = [(self.writer_at(key, place - 1), self.writer_at(key, place), WW, key)
                 for key, elements in self.order.items() for place in range(len(elements))]
        for (key, version), readers in self.readers.items():
            if self.is_in_order(key, version):
                last, following = self.writer_at(key, len(version) - 1), self.writer_at(key, len(version))
                edges += [edge for each in readers for edge in ((last, each, WR, key), (each, following, RW, key))]
        return [edge for edge in edges if edge[0] and edge[1] and edge[0] is not edge[1]]

    def real_time(self):
        """Yields edges through a chain of numbered moments, because there are too many pairs of transactions. A commit
        without an answer may take effect at any later time."""
        ended = sorted((each for each in self.history if each.outcome != UNKNOWN or each not in self.committed),
                       key=lambda each: each.end)
        ends = [each.end for each in ended]
        for moment, each in enumerate(ended, 1):
            yield each, moment, REAL_TIME, None
            yield moment - 1, moment, REAL_TIME, None
        for each in self.history:
            yield bisect.bisect_left(ends, each.begin), each, REAL_TIME, None


def cycles(edges):
    """Returns one cycle of the first kind that the graph has, or none."""
    graph = collections.defaultdict(dict)  # {earlier: {later: (kind, key)}}
    for wanted, name in CYCLES.items():
        for earlier, later, kind, key in edges:
            if kind == wanted:
                graph[earlier].setdefault(later, (kind, key))
        try:
            graphlib.TopologicalSorter(graph).prepare()
        except graphlib.CycleError as error:
            start = next(node for node in error.args[1] if isinstance(node, Transaction))
            return [Anomaly(name, shortest_cycle(graph, start))]
    return []


def shortest_cycle(graph, start):
    """Describes the cycle through `start` that has the fewest transactions."""
    queue, seen = collections.deque([(start, ())]), set()
    while True:
        node, words = queue.popleft()
        if node is start and words:
            return f"{start} {', which '.join(words)}"
        if node in seen:
            continue
        seen.add(node)
        for later, (kind, key) in graph[node].items():
            if isinstance(later, Transaction):
                queue.append((later, (*words, f"{EDGE_WORDS[kind].format(key)} {later}")))
            else:
                queue.appendleft((later, words))
