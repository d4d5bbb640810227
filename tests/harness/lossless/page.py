# SPDX-License-Identifier: GPL-2.0-or-later
"""Formats the results: a line for each scenario, and the page for docs."""
import json
import re

from harness.lossless import catalogue, promise

HEAD = (f"  {'scenario':<26}{'lost / dup / extra / altered':^36}{'acknowledged':>13}{'gap':>11}{'redundant':>11}  "
        f"{'end':<7}{'promised':<18}verdict")


def rows_of(audit):
    return "not asked" if audit is None else "/".join(f"{audit[k]:,}" for k in promise.WRONGS)


def seconds(value):
    return "never" if value is None else f"{value:.1f} s"


def line(result):
    name = f"  {result['scenario']:<26}"
    if "skipped" in result:
        return f"{name}skipped: {result['skipped']}"
    words = [f"BROKEN: {w}" for w in promise.broken(result)] + result["notes"]
    words += promise.wrong_reads(result) if result["promised"] == promise.COUNTED else []
    below = "".join(f"\n  {'':<26}· {w}" for w in words)
    if not result["begun"]:
        return f"{name}not started{below}"
    audits = "  ".join(f"{node} {rows_of(audit)}" for node, audit in sorted(result["nodes"].items()))
    return (f"{name}{audits:<36}{result['acknowledged']:>13,}{result['gap_ms']:>8,} ms"
            f"{seconds(result['redundant_s']):>11}  {result['end']:<7}{result['promised']:<18}"
            f"{promise.verdict(result)}{below}")


def load(paths):
    return [json.loads(text) for path in paths for text in path.read_text().splitlines() if text.strip()]


def latest(results):
    """Returns the last result for each cluster and scenario."""
    return list({(r["column"], r["scenario"]): r for r in results}.values())


PAGE = """# Is an acknowledged write ever lost?

Clients write through the address to real MariaDB servers on two or three nodes, and record which writes were
acknowledged. Each test waits until the cluster has settled, breaks something, and then leaves the cluster alone until
it has recovered. After that, all databases are compared with the records, row by row. `tests/cluster/lossless` runs the
tests and writes this page; `--help` explains its options, and `--list` shows what is guaranteed in each scenario.

Each cell shows the longest time without an acknowledged write, measured by a new connection every 20 ms. Unless the
cell names a loss, no acknowledged write was lost. *Refused* means that writes were refused until the fault ended,
because that was the only way to lose none. An empty cell was not tested.

`kill -9` and the simulated power failures keep the data in the kernel's cache. So these tests do not show whether a
disk keeps data that it has confirmed. Each scenario was run once.
"""


def cell(result):
    if "skipped" in result:
        return "skipped"
    if not result["begun"]:
        return "did not start"
    return cell_of(result["gap_ms"], promise.verdict(result))


def cell_of(gap_ms, verdict):
    words = ", ".join(part for part in verdict.split(", ") if part not in ("kept", "nothing lost"))
    words = f"**{words}**" if re.search(r"BROKEN|lost \d", words) else words
    return ", ".join(filter(None, [f"{gap_ms / 1000:.1f} s", words]))


def render(cells, tested, remarks):
    """cells: {(column, scenario): text}. tested: {column: (durability, date, versions)}."""
    names = [s.name for s in catalogue.ALL if any((column, s.name) in cells for column in tested)]
    lines = [PAGE, f"| scenario | {' | '.join(tested)} |", "|---" * (len(tested) + 1) + "|"]
    lines += [f"| {name} | {' | '.join(cells.get((column, name), '') for column in tested)} |" for name in names]
    lines += ["", "| cluster | durability | date | versions |", "|---|---|---|---|"]
    lines += [f"| {column} | {' | '.join(facts)} |" for column, facts in tested.items()]
    return "\n".join([*lines, *([""] if remarks else []), *(f"* {text}" for text in remarks), ""])


def markdown(results, remarks=()):
    results = latest(results)
    broken = [f"BROKEN: {r['column']}, {r['scenario']}: {words}" for r in results for words in promise.broken(r)]
    return render({(r["column"], r["scenario"]): cell(r) for r in results},
                  {r["column"]: (r["durability"], r["date"], r["version"]) for r in results}, [*broken, *remarks])
