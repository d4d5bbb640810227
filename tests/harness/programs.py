# SPDX-License-Identifier: GPL-2.0-or-later
"""Finds the source tree, the build folder and the programs in it."""
import os
import pathlib
import sys

from harness.waiting import Failure

SOURCES = pathlib.Path(__file__).resolve().parents[2]
WITH_DTD = {"XML_CATALOG_FILES": str(SOURCES / "tests/agents/catalog.xml")}  # the environment for xmllint, ocf-tester


def build_folder(default="build/quick"):
    """Removes the build folder from the command line of a test program and returns it."""
    return pathlib.Path(sys.argv.pop(1)).resolve() if len(sys.argv) > 1 else SOURCES / default


def logs_of(test_class, build):
    """Returns a folder that is named after the script and the class."""
    script = pathlib.Path(sys.argv[0]).resolve()
    return build / f"{script.parent.name}-{script.stem}-{test_class.__name__.lower()}-logs"


def find_program(build, name):
    for folder, folders, files in os.walk(build):
        folders[:] = [f for f in folders if f not in ("CMakeFiles", "_deps", ".cmake", "Testing")]
        path = pathlib.Path(folder, name)
        if name in files and os.access(path, os.X_OK) and path.is_file():
            return path
    return None


def need_programs(build, *names):
    """Raises Failure if a program is missing, so that no test is skipped because of an incomplete build."""
    for name in names:
        if find_program(build, name) is None:
            raise Failure(f"there is no program '{name}' in {build}; build it first: cmake --build {build}")
