# SPDX-License-Identifier: GPL-2.0-or-later
"""Runs events on a cluster while visitors use the applications, and records what each event did to them."""
import dataclasses
import datetime
import itertools
import time

from harness.clients import hanging
from harness.clients.applications import Applications
from harness.clients.events import EVENTS
from harness.clients.systems import TIMEOUT
from harness.rig import RigError
from harness.waiting import Failure, wait_until

HANG = 5  # s for which a connection may still wait after the database is back


@dataclasses.dataclass
class Outcome:
    event: str
    node: str
    begin: float
    end: float = None
    requests: list = dataclasses.field(default_factory=list)
    hanging: list = dataclasses.field(default_factory=list)
    stored: dict = None  # {tag: rows}; None if no database could be read
    failure: str = None  # why the cluster or an application has not recovered

    @property
    def pause(self):
        """The longest time in which no application completed a write."""
        ends = [request.end for request in self.requests if request.is_acknowledged and request.end]
        return max(b - a for a, b in itertools.pairwise(sorted([self.begin, *ends, self.end])))

    def rows(self, request):
        return None if self.stored is None else self.stored[request.tag]

    def is_lost(self, request):
        return request.is_acknowledged and self.rows(request) == 0

    def audit(self, stored):
        """Records how often each write is stored. A write that was lost remains so, even if it reappears."""
        self.stored = {request.tag: 0 if self.is_lost(request) else stored[request.tag] for request in self.requests}


def wall_clock(moment):
    return datetime.datetime.fromtimestamp(time.time() - time.monotonic() + moment).strftime("%H:%M:%S.%f")[:-3]


def log_lines(outcome):
    yield f"{wall_clock(outcome.begin)} EVENT {outcome.event} of {outcome.node}"
    for request in outcome.requests:
        verdict = "LOST" if outcome.is_lost(request) else "FAILED" if request.error else "ok"
        yield (f"{wall_clock(request.begin)} {verdict} {request.driver}/{request.settings} {request.seconds:.3f} s, "
               f"until {wall_clock(request.end)} step={request.step} tag={request.tag} rows={outcome.rows(request)} "
               f"{request.error or ''}")
    for connection in outcome.hanging:
        yield (f"{wall_clock(outcome.end)} HUNG {connection.driver}/{connection.settings} from {connection.source}, "
               f"waiting for {'an answer' if connection.was_greeted else 'the greeting'}")
    if outcome.failure:
        yield f"{wall_clock(outcome.end)} UNRECOVERED {outcome.failure}"


class Trial:
    """A context manager that builds and removes the cluster. Each request is in requests.log among its logs."""

    def __init__(self, cluster, seed):
        self.cluster, self.seed, self.applications = cluster, seed, Applications(cluster)
        self.outcomes, self.primary = [], None
        self.taken, self.pending = 0, []  # how many requests were seen, and those of them that belong to no outcome yet

    def __enter__(self):
        try:
            self.cluster.build_up()
            self.cluster.settle()
            self.applications.start()
            self.applications.admit_visitors(self.seed)
            time.sleep(2)  # the pools fill up
            self.primary = self.cluster.settle()
            if failed := [request for request in self.applications.requests if request.error]:
                raise Failure(f"requests fail before the first event: {failed[:3]}")
        except BaseException:
            self.__exit__()
            raise
        self.taken = len(self.applications.requests)
        return self

    def __exit__(self, *_):
        try:
            self.applications.stop()
        finally:
            self.cluster.stop()

    def abort_hanging(self, outcome):
        """Counts the connections that hang, and aborts them, so that they do not affect the next event."""
        owner, deadline = self.cluster.owner_of_address(self.primary), time.monotonic() + HANG
        found = hanging.find(self.cluster, owner)
        while found and time.monotonic() < deadline:
            time.sleep(0.3)
            found &= hanging.find(self.cluster, owner)
        for connection in found:
            hanging.abort(self.cluster, connection)
        outcome.hanging += found

    def unassigned(self):
        new = self.applications.requests[self.taken:]
        self.taken += len(new)
        self.pending += new
        return list(self.pending)

    def await_recovery(self, outcome):
        self.primary = self.cluster.settle()
        requests = self.unassigned()

        def all_are_answered():
            self.abort_hanging(outcome)
            return all(request.end for request in requests)

        wait_until(all_are_answered, TIMEOUT, "the answers to all requests", 0.2)
        self.applications.await_success()

    def run(self, event):
        """Returns the outcome. If that has a failure, the cluster is not fit for another event."""
        cluster, outcome = self.cluster, Outcome(event, self.primary, time.monotonic())
        try:
            with EVENTS[event](cluster, self.primary):
                self.primary = wait_until(cluster.primary, TIMEOUT, "a primary", 0.2, cluster.summary)
                self.abort_hanging(outcome)
            self.await_recovery(outcome)
        except (Failure, RigError) as error:
            outcome.failure, self.primary = str(error), cluster.primary()
        requests, self.pending, outcome.end = self.unassigned(), [], time.monotonic()
        for request in requests:
            if request.end:
                outcome.requests.append(request)
            elif outcome.failure and request.seconds > HANG:
                outcome.requests.append(dataclasses.replace(request, end=outcome.end, error="no answer"))
            else:
                self.pending.append(request)
        self.outcomes.append(outcome)
        self.audit([outcome])
        self.write_log([outcome], "a")
        return outcome

    def audit(self, outcomes):
        if self.primary:
            first_tag = min((request.tag for outcome in outcomes for request in outcome.requests), default=0)
            stored = self.applications.stored(self.primary, first_tag)
            for outcome in outcomes:
                outcome.audit(stored)

    def write_log(self, outcomes, mode):
        with open(self.cluster.logs / "requests.log", mode) as log:
            log.writelines(f"{line}\n" for outcome in outcomes for line in log_lines(outcome))

    def finish(self):
        """Checks all writes again, because an event can lose those of an earlier one. Returns the outcomes."""
        self.audit(self.outcomes)
        self.write_log(self.outcomes, "w")
        return self.outcomes
