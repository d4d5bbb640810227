# SPDX-License-Identifier: GPL-2.0-or-later
"""Counts what the outcomes of events contain, and compares that with the goals."""
import statistics

from harness.clients.applications import APPLICATIONS, POOLS
from harness.clients.events import EVENTS, FAULTS, SLOW_MOVES

PER_REQUEST = [application for application in APPLICATIONS if application[0] not in POOLS]
SAME_PAUSE = 0.5  # s by which two pauses may differ and still count as equal


def count(outcomes, applications=APPLICATIONS):
    pairs = [(outcome, request) for outcome in outcomes for request in outcome.requests
             if (request.driver, request.settings) in applications]
    return {"requests": len(pairs),
            "failed": sum(request.error is not None for _, request in pairs),
            "unknown": sum(request.is_unknown for _, request in pairs),
            "hanging": sum(connection[:2] in applications for outcome in outcomes for connection in outcome.hanging),
            "lost": sum(outcome.is_lost(request) for outcome, request in pairs),
            "doubled": sum((outcome.rows(request) or 0) > 1 for outcome, request in pairs),
            "longest": round(max((request.seconds for _, request in pairs), default=0), 2)}


def select(outcomes, *events):
    return [outcome for outcome in outcomes if outcome.event in events]


def median_pause(outcomes):
    return statistics.median(outcome.pause for outcome in outcomes)


def progress(outcome):
    counts = ", ".join(f"{name} {value}" for name, value in count([outcome]).items() if value or name == "longest")
    return (f"{outcome.event} of {outcome.node} in {outcome.end - outcome.begin:.1f} s: pause {outcome.pause:.2f} s, "
            f"{counts} s" + (f"; NOT RECOVERED: {outcome.failure}" if outcome.failure else ""))


def samples(outcomes):
    return [{"event": outcome.event, "pause": outcome.pause, "failure": outcome.failure,
             "audited": outcome.stored is not None,
             **{"/".join(application): count([outcome], [application]) for application in APPLICATIONS}}
            for outcome in outcomes]


def by_driver(outcomes):
    """Yields the lines of a table for each event."""
    for event in EVENTS:
        if chosen := select(outcomes, event):
            yield f"  {f'{len(chosen)} x {event}':<24}" + "".join(f"{name:>9}" for name in count([]))
            for application in APPLICATIONS:
                yield f"    {'/'.join(application):<22}" + "".join(
                    f"{value:>9}" for value in count(chosen, [application]).values())


def comparison(results):
    """Yields the lines of a table in Markdown. results: {system: outcomes}."""
    groups = [PER_REQUEST, *([(pool, settings) for pool in POOLS] for settings in ("defaults", "guide"))]
    yield ("| event | system | runs | failed: no pool | pool, defaults | pool, guide | unknown commits | hanging | "
           "lost | pause | longest request |")
    yield "|---" * 11 + "|"
    for event in EVENTS:
        for system, outcomes in results.items():
            if chosen := select(outcomes, event):
                total, failures = count(chosen), sum(outcome.failure is not None for outcome in chosen)
                cells = [event, system, f"{len(chosen)}" + f" ({failures} not recovered)" * bool(failures),
                         *(count(chosen, group)["failed"] for group in groups), total["unknown"], total["hanging"],
                         "unknown" if any(outcome.stored is None for outcome in chosen) else total["lost"],
                         f"{median_pause(chosen):.1f} s", f"{total['longest']:.1f} s"]
                yield f"| {' | '.join(map(str, cells))} |"


def goals(outcomes):
    """Yields (what, value, unit, upper limit) of each goal whose events have run."""
    yield "acknowledged writes lost", count(outcomes)["lost"], "", 0
    yield "events without recovery", sum(outcome.failure is not None for outcome in outcomes), "", 0
    if moves := [outcome for outcome in outcomes if outcome.event not in FAULTS]:
        about, total = f"{len(moves)} planned moves:", count(moves)
        yield f"{about} failed requests without a pool", count(moves, PER_REQUEST)["failed"], "", 0
        for pool in POOLS:
            failed = count(moves, [(pool, "guide")])["failed"]
            yield f"{about} failed requests of {pool}/guide", failed, "", len(moves) / 5
        yield f"{about} commits with an unknown outcome", total["unknown"], "", 0
        yield f"{about} those that left a connection hanging", sum(bool(move.hanging) for move in moves), "", 0
        yield f"{about} longest request", total["longest"], "s", 2.5
    for event in FAULTS:
        if chosen := select(outcomes, event):
            yield (f"{len(chosen)} x {event}: those that left a connection hanging",
                   sum(bool(outcome.hanging) for outcome in chosen), "", 0)
    switchovers = select(outcomes, "switchover")
    for event in SLOW_MOVES if switchovers else ():
        if chosen := select(outcomes, event):
            yield f"{event}: median pause", median_pause(chosen), "s", round(median_pause(switchovers) + SAME_PAUSE, 2)
