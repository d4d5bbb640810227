#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""The user `mysql` as an attacker: it controls the server's socket while root runs `systole mysql`.

usage: server_user_test.py BUILD_FOLDER [unittest's arguments]"""
import os
import pathlib
import shutil
import unittest

from harness.debian import DebianPair
from harness.programs import build_folder, logs_of
from harness.waiting import wait_until

BUILD = build_folder()
SOCKET, KEY = "/run/mysqld/mysqld.sock", "/etc/systole/authkey"
AS_MYSQL = ("setpriv", "--reuid", "mysql", "--regid", "mysql", "--clear-groups")


class ServerUser(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.pair = DebianPair(BUILD, f"su{os.getpid() % 10000}", logs_of(cls, BUILD), keepalive=500, deadtime=5000)
        cls.addClassCleanup(cls.pair.stop)
        cls.pair.prepare()
        cls.pair.rig.poweron("n1")
        cls.pair.install("n1")
        cls.pair.at("n1", "ln", SOCKET, SOCKET + ".real")
        shutil.copy(pathlib.Path(__file__).with_name("false_server.py"), cls.pair.stage)

    def setUp(self):
        self.pair.at("n1", "sh", "-c", f"rm -f {SOCKET}; ln {SOCKET}.real {SOCKET}")

    def impersonate(self, user, file):
        """Starts the false server, runs the command, and returns what the server has printed."""
        self.pair.background("false", "n1", *user, "/usr/bin/python3", "/opt/systole/false_server.py", SOCKET, file)
        out = self.pair.logs / "false.out"
        wait_until(out.read_text, 60, "the false server")
        self.pair.systole("n1", "check")
        self.pair.end_children("false")
        return out.read_text()

    def test_a_false_server_gets_no_file(self):
        for file in (KEY, "/etc/passwd"):
            self.assertEqual(set(self.impersonate(AS_MYSQL, file).split()), {"ready", "asked"}, file)

    def test_the_socket_of_another_user_gets_nothing_from_root(self):
        self.assertEqual(self.impersonate((), KEY).split(), ["ready"])


if __name__ == "__main__":
    unittest.main(verbosity=2, warnings="ignore")  # about open log files
