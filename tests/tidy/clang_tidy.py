#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Checks the product with clang-tidy and the rules in .clang-tidy. A folder is checked as one unit, so that the
headers of the libraries are read only once for it.

usage: clang_tidy.py BUILD_FOLDER [NAME…]

The build has the preset sanitized. A NAME is a part of a folder's path, such as crmd/controller (default: all)."""
import concurrent.futures
import json
import os
import pathlib
import re
import shlex
import subprocess
import sys

from harness.programs import SOURCES


def units(build, names):
    for unit in json.loads((build / "compile_commands.json").read_text()):
        place = pathlib.Path(unit["file"]).relative_to(build)
        if place.parts[0] not in ("tests", "CMakeFiles") and any(name in str(place) for name in names):
            yield unit


def check(unit):
    """Returns what is wrong; nothing if the unit passes."""
    options = shlex.split(re.sub(r"^\S+|-Xclang \S+|-o \S+|-c \S+", "", unit["command"]))
    command = ["clang-tidy", "--quiet", f"--config-file={SOURCES}/.clang-tidy", unit["file"], "--", *options]
    ran = subprocess.run(command, capture_output=True, text=True,
                         env=os.environ | {"GLIBC_TUNABLES": "glibc.malloc.hugetlb=1"})
    return "" if ran.returncode == 0 else f"{unit['file']}:\n{ran.stdout}{ran.stderr}"


def main():
    results = []
    with concurrent.futures.ThreadPoolExecutor(os.cpu_count()) as pool:
        for result in pool.map(check, units(pathlib.Path(sys.argv[1]).resolve(), sys.argv[2:] or [""])):
            print(result, end="", flush=True)
            results.append(result)
    print(f"clang-tidy: {results.count('')} of {len(results)} units pass")
    return 0 if results and not any(results) else 1


if __name__ == "__main__":
    sys.exit(main())
