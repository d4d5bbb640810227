# SPDX-License-Identifier: GPL-2.0-or-later
"""The results of all tests that tests/suites/suite has run in this clone, one line of JSON each, oldest first."""
import contextlib
import json
import typing

from harness.programs import SOURCES

FILE = "build/test-history.jsonl"


class Result(typing.NamedTuple):
    test: str
    outcome: str  # passed, failed or skipped
    seconds: float
    build: str    # the name of the build folder
    sources: str  # a digest of all source files
    commit: str
    date: str


def append(result, root=SOURCES):
    with open(root / FILE, "a") as file:
        file.write("\n" + json.dumps(result._asdict()))  # ends a line that a power failure has cut off


def read(root=SOURCES):
    results = []
    with contextlib.suppress(FileNotFoundError):
        for line in (root / FILE).read_text().splitlines():
            with contextlib.suppress(json.JSONDecodeError):
                results.append(Result(**json.loads(line)))
    return results


def latest(results, like):
    """Returns the last result of each test, among those with the build and the sources of `like`."""
    return {each.test: each for each in results if (each.build, each.sources) == (like.build, like.sources)}


def last_run():
    """Returns the last result, and latest() for it."""
    if not (results := read()):
        raise SystemExit(f"{SOURCES / FILE} has no results; run './run test --all' first")
    return results[-1], latest(results, results[-1])
