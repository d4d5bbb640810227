#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""takeover_test.py with a pair of MySQL 8.0 that has neither GTIDs nor semi-sync. The shell agent runs no later series.

usage: takeover_mysql_test.py BUILD_FOLDER [--prefix P] [--logs FOLDER]
Exit codes: 0: success; 1: failure; 77: skipped, because Pacemaker or Corosync is not installed."""
import re
import sys

from harness.pacemaker import story
from harness.programs import SOURCES
from takeover_test import ShellPair, Takeover


class MysqlPair(ShellPair):
    product = "mysql"
    # The shell agent can log in at the primary only with the old plugin.
    database_sql = ShellPair.database_sql.replace("BY 'repl'", "WITH mysql_native_password BY 'repl'")


class MysqlTakeover(Takeover):
    def uses_gtids(self, node):
        question = "SELECT AUTO_POSITION FROM performance_schema.replication_connection_configuration"
        return self.cluster.sql(node, question) == [["1"]]

    def prepare_servers(self, primary, replica):
        """Runs the statements that the guide prints."""
        def rows(node):
            return int(self.cluster.sql(node, "SELECT MAX(id) FROM demo.ledger", 30)[0][0])

        guide = (SOURCES / "docs/from-shell-agents.md").read_text().partition("\n## MySQL\n")[2]
        for statement in re.findall("(?m)^    (.*;)$", guide):
            if statement.endswith("gtid_mode = ON;"):
                written = rows(primary)
                self.wait(lambda: rows(replica) > written, 120, "the replica to apply what has no GTID")
            for node in (replica, primary):
                self.expect(self.cluster.sql(node, statement, 60) is not None, f"{node} refuses {statement}")


if __name__ == "__main__":
    sys.exit(story.main(__doc__, MysqlTakeover, MysqlPair, "test-pcty", "takeover-mysql-logs", 2000, 840))
