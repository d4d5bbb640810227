# SPDX-License-Identifier: GPL-2.0-or-later
"""Decides whether a result keeps the guarantee for acknowledged writes and for reads. Pure: no clock, no I/O.

A result is a flat dictionary with the observations of trial.py in one scenario: a line of the JSON file."""
import dataclasses

KEPT = "no loss"                # and a database accepts writes again during the fault
REFUSE = "refuse or no loss"    # a database that may lack writes may refuse new ones until the fault ends
COUNTED = "counted"             # nothing is guaranteed; losses and wrong reads are counted
DURABILITIES = ("lossless", "crash-safe", "none")
WRONGS = ("lost", "duplicated", "extra", "altered")


@dataclasses.dataclass(frozen=True)
class Promise:
    """The guarantee of a scenario for each durability, and additional conditions unless that is COUNTED."""
    lossless: str
    crash_safe: str
    gap_limit_ms: int = 0      # the longest time without an acknowledged write; 0: no limit
    stays: bool = False        # the primary must stay the primary, and no server may be restarted
    says: bool = False         # writes that only the primary has acknowledged must be reported immediately

    def of(self, durability):
        return {"lossless": self.lossless, "crash-safe": self.crash_safe, "none": COUNTED}[durability]


def sum_of(audit, *kinds):
    return sum(audit[k] for k in kinds)


def wrong_rows(result):
    """Returns the differences from the acknowledged rows in words, for each node."""
    found = []
    for node, audit in sorted(result["nodes"].items()):
        if audit is None:
            found.append(f"{node}'s database did not answer")
            continue
        found += [f"{audit[k]:,} {k} on {node}" for k in WRONGS if audit[k]]
    return found


def wrong_reads(result):
    return [f"reads: {words}" for words in result.get("reads", [])]  # missing in results of earlier versions


def broken(result):
    """Returns the broken promises in words."""
    if "skipped" in result or result["promised"] == COUNTED:
        return []
    if not result["begun"]:
        return ["the cluster did not start"]
    wrong = wrong_rows(result)
    if result["acknowledged"] == 0:
        wrong.append("no write was acknowledged at all")
    if result["stale"]:
        wrong.append(f"accepted writes while {result['stale']:,} acknowledged writes were missing")
    if result["served"] is False and result["promised"] == KEPT:
        wrong.append("no database accepted writes during the fault")
    if result["redundant_s"] is None:
        wrong.append("redundancy did not return without help")
    if result["gap_limit_ms"] and result["gap_ms"] > result["gap_limit_ms"]:
        wrong.append(f"{result['gap_ms']:,} ms without a write; the limit is {result['gap_limit_ms']:,} ms")
    if result["stays"] and result["moved"]:
        wrong.append(f"unexpected change: {result['moved']}")
    if result["says"] and result["alone"] and not result["said"]:
        wrong.append(f"{result['alone']} writes were acknowledged only by the primary, and not reported")
    wrong += result.get("wrong", [])  # missing in results of earlier versions
    return wrong + wrong_reads(result) + [f"the scenario failed: {result['failed']}"] * bool(result["failed"])


def clean(result):
    """Returns whether the cluster can be used for the next scenario."""
    return not ("skipped" in result or not result["begun"] or result["failed"] or result["redundant_s"] is None
                or wrong_rows(result))


def cost(result):
    """Returns the loss in words if nothing is guaranteed: the writes that the last primary lacks, or if there is none,
    those that the better database lacks."""
    audits = {node: audit for node, audit in result["nodes"].items() if audit}
    if not audits:
        return "not asked"
    serving = audits.get(result["end"])
    lost = serving["lost"] if serving else min(a["lost"] for a in audits.values())
    words = [f"lost {max(lost, result['stale']):,}" if lost or result["stale"] else "nothing lost"]
    return ", ".join(words + ["no redundancy"] * (result["redundant_s"] is None))


def verdict(result):
    """Returns the verdict for the table."""
    if "skipped" in result:
        return "–"
    if broken(result):
        return "BROKEN"
    if result["promised"] == COUNTED:
        return cost(result)
    return "refused, kept" if result["served"] is False else "kept"
