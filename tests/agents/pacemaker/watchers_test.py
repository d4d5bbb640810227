#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""ocf:systole:mysql-replication under Pacemaker; see tests/harness/watchers.py.

usage: watchers_test.py BUILD_FOLDER [unittest's arguments]
Exit code 77: skipped, because Pacemaker or Corosync is not installed."""
import os
import sys
import unittest

from harness import watchers as story
from harness.pacemaker.cluster import PacemakerCluster, WithTool, missing_packages
from harness.programs import build_folder
from harness.waiting import wait_until

BUILD = build_folder()
PREFIX = os.environ.get("SYSTOLE_RIG_PREFIX", f"wp{os.getpid() % 10000}")


class WatchedCluster(WithTool, story.Watched, PacemakerCluster):
    """Servers that no resource manages."""


class BesideCluster(WithTool, story.Beside, PacemakerCluster):
    """Servers that ocf:systole:mysql manages."""


class PacemakersStory:
    @classmethod
    def start(cls, cluster):
        cls.begin(cluster)
        wait_until(lambda: cluster.has_members(2), 90, "both nodes to be members")


class OnItsOwn(PacemakersStory, story.OnItsOwn):
    @classmethod
    def setUpClass(cls):
        cls.start(WatchedCluster(BUILD, PREFIX, BUILD / "watchers-pacemaker-logs", deadtime=4000))


class BesideTheDatabase(PacemakersStory, story.BesideTheDatabase):
    @classmethod
    def setUpClass(cls):
        cls.start(BesideCluster(BUILD, PREFIX, BUILD / "watchers-beside-pacemaker-logs", deadtime=4000))


if __name__ == "__main__":
    if missing := missing_packages():
        print(f"skipped: install {' '.join(missing)}")
        sys.exit(77)
    unittest.main(failfast=True, verbosity=2, warnings="ignore")  # log files stay open until the end
