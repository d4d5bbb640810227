#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""On a kernel that is too old, nothing starts, and the message names the kernel. strace makes the calls fail.

usage: old_kernel_test.py BUILD"""
import os
import pathlib
import subprocess
import sys
import tempfile
import unittest

from harness.programs import build_folder

BUILD = build_folder("build/quick")
DUMMY = "lib/ocf/resource.d/systole/Dummy"
# As before Linux 5.3, 5.1 and 5.11, and as in containers.
OLD = ("pidfd_open:error=ENOSYS", "pidfd_send_signal:error=ENOSYS", "close_range:error=EINVAL",
       "close_range:error=EPERM", "statx:retval=0")


class OldKernel(unittest.TestCase):
    def setUp(self):
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))

    def run_with(self, injection, program, *words):
        env = os.environ | {"HA_RSCTMP": str(self.folder), "OCF_RESOURCE_INSTANCE": "old",
                            "SYSTOLE_RUNDIR": str(self.folder), "ASAN_OPTIONS": "detect_leaks=0"}
        strace = ("strace", "-qq", "-o", "/dev/null", "-e", f"inject={injection}")
        return subprocess.run([*strace, BUILD / program, *words], env=env, capture_output=True, text=True, timeout=120)

    def refuses(self, code, *command):
        for injection in OLD:
            with self.subTest(injection, command=command):
                done = self.run_with(injection, *command)
                self.assertEqual(done.returncode, code, done.stderr)
                for words in (f"Linux {os.uname().release}", injection.partition(":")[0], "5.11"):
                    self.assertIn(words, done.stdout + done.stderr)
                self.assertEqual(list(self.folder.iterdir()), [])

    def test_agents_start_nothing(self):
        for agent in ("Dummy", "mysql"):
            for action in ("start", "validate-all"):
                self.refuses(5, f"lib/ocf/resource.d/systole/{agent}", action)

    def test_a_passing_error_does_not_prevent_a_start(self):
        self.assertEqual(self.run_with("pidfd_open:error=EMFILE", DUMMY, "start").returncode, 0)

    def test_what_runs_is_still_monitored_and_stopped(self):
        self.assertEqual(self.run_with("reboot:error=EPERM", DUMMY, "start").returncode, 0)
        codes = [self.run_with("close_range:error=EINVAL", DUMMY, action).returncode
                 for action in ("monitor", "stop", "monitor")]
        self.assertEqual(codes, [0, 0, 7])

    def test_crmd_and_the_commands_refuse(self):
        config = ("--config", self.folder / "cluster.conf")
        self.refuses(78, "crmd/main/crmd", *config)
        self.refuses(78, "crmd/main/crmd", "--check", *config)
        self.refuses(64, "sbin/systole", "verify", *config)
        self.refuses(1, "sbin/systole", "init", "--name", "old", "--address", "192.0.2.1", *config)
        self.refuses(1, "sbin/systole", "join", "--files-only", "192.0.2.1/", *config)


if __name__ == "__main__":
    unittest.main(argv=sys.argv[:1])
