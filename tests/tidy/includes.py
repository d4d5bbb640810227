#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Checks that each source file of the product compiles by itself, as it must for the packages. The builds for tests
hide a missing #include, because they compile a folder as one unit and use precompiled headers.

usage: includes.py BUILD_FOLDER, which was configured for clang"""
import concurrent.futures
import functools
import json
import os
import pathlib
import re
import subprocess
import sys

from harness.programs import SOURCES


def commands(build):
    """Yields a command for each source file that checks its syntax, with the options of its unit."""
    for unit in json.loads((build / "compile_commands.json").read_text()):
        compiler = re.sub(r"-Xclang \S+|-o \S+|-c \S+", "", unit["command"])
        for file in re.findall(r'^#include "(.*\.cpp)"', pathlib.Path(unit["file"]).read_text(), re.M):
            if not file.startswith((str(SOURCES / "tests"), str(build.resolve()))):
                yield f"GLIBC_TUNABLES=glibc.malloc.hugetlb=1 {compiler} -w -fsyntax-only {file}"


def main():
    with concurrent.futures.ThreadPoolExecutor(os.cpu_count()) as pool:
        codes = list(pool.map(functools.partial(subprocess.call, shell=True), commands(pathlib.Path(sys.argv[1]))))
    print(f"includes: {codes.count(0)} of {len(codes)} files compile by themselves")
    return 0 if codes and not any(codes) else 1


if __name__ == "__main__":
    sys.exit(main())
