#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""A large table without a primary key is named by `systole mysql check`, by `create` and by the status, until
`check --fix` has cured it.

usage: check_test.py BUILD_FOLDER [unittest's arguments]"""
import json
import unittest

from harness.debian import PairTest
from harness.programs import build_folder


class Check(PairTest):
    build = build_folder()

    def test_a_keyless_table_is_named_until_it_is_cured(self):
        self.pair.sql("n1", "CREATE TABLE demo.log AS SELECT seq AS a, 0 AS b FROM demo.seq_1_to_30000", 60)
        self.pair.at("n1", "crm_attribute", "--type", "crm_config", "--name", "stonith-enabled", "--update", "false")
        for words, expected in ((("check",), 1), (("create", "--yes"), 0)):
            code, said = self.systole("n1", *words)
            self.assertEqual(code, expected, said)
            self.assertIn("ALTER TABLE `demo`.`log` ADD COLUMN", said)
        self.pair.at("n2", "systole", "mysql", "join", "--yes")
        self.wait_for_cluster(0, "demo.log", 120)
        code, said = self.systole("n2", "check", "--json")
        self.assertEqual(code, 1, said)
        finding, = json.loads(said)["findings"]
        self.assertEqual([finding[key] for key in ("check", "severity", "subjects")],
                         ["primary_keys", "serious", ["demo.log"]])
        self.assertRegex(self.systole("n1", "check", "--fix")[1], "(?s)give demo.log a key.*has about.*dry run")
        self.assertIn("run the command on the primary", self.systole("n2", "check", "--fix", "--yes")[1])
        for answer, outcome in (("n", "Not applied"), ("y", "Done.")):
            self.assertIn(outcome, self.pair.at("n1", "script", "-qc", "systole mysql check --fix", "/dev/null",
                                                data=answer + "\n").stdout)
        self.wait_for_cluster(0, "All is well.", 120)
        self.assertEqual(self.systole("n1", "check"), (0, "No findings.\n"))
        for command in ("check", "status", "switch", "reseed", "force", "backup"):
            code, said = self.systole("n1", command, "n2")
            self.assertEqual(code, 64, said)
            self.assertIn("'n2' is not a database resource; this cluster has db", said)

        self.pair.at("n1", "mariadb", data="SET GLOBAL binlog_expire_logs_seconds = 3600; "
                     "GRANT ALL ON *.* TO boss IDENTIFIED BY 'boss'")
        said = self.systole("n1", "check", "--fix", "--yes")[1]
        self.assertRegex(said, "(?s)for a week.*Done.*boss.*Done.*No findings")
        self.assertEqual(self.pair.sql("n2", "SELECT @@binlog_expire_logs_seconds", 60), [["604800"]])


if __name__ == "__main__":
    unittest.main(verbosity=2, warnings="ignore")  # about open log files
