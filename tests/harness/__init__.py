# SPDX-License-Identifier: GPL-2.0-or-later
"""What the Python tests and benchmarks below tests/ share.

ctest finds this package by PYTHONPATH (tests/CMakeLists.txt). Folders with programs that people start by hand have a
link to it, because Python searches the folder of the program first."""
import unittest

from harness.scenarios import OrderedSuite

unittest.TestLoader.suiteClass = OrderedSuite
