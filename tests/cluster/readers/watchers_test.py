#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Tests ocf:systole:mysql-replication under crmd; see tests/harness/watchers.py.

usage: watchers_test.py BUILD_FOLDER [unittest's arguments]"""
import os
import unittest

from harness import watchers as story
from harness.cluster import Cluster
from harness.programs import build_folder

BUILD = build_folder()
PREFIX = os.environ.get("SYSTOLE_RIG_PREFIX", f"wt{os.getpid() % 10000}")
TIMES = {"keepalive": 400, "deadtime": 3000}


class WatchedCluster(story.Watched, Cluster):
    """No other resource manages the servers."""


class BesideCluster(story.Beside, Cluster):
    """ocf:systole:mysql manages the servers."""


class OnItsOwn(story.OnItsOwn):
    @classmethod
    def setUpClass(cls):
        cls.begin(WatchedCluster(BUILD, PREFIX, BUILD / "watchers-logs", **TIMES))


class BesideTheDatabase(story.BesideTheDatabase):
    @classmethod
    def setUpClass(cls):
        cls.begin(BesideCluster(BUILD, PREFIX, BUILD / "watchers-beside-logs", **TIMES))


if __name__ == "__main__":
    unittest.main(failfast=True, verbosity=2, warnings="ignore")  # about open log files
