#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""The settings in docs/examples/applications limit each driver's wait for a silent server, and the defaults do not.

usage: timeouts_test.py BUILD"""
import signal
import unittest

from harness.clients import hanging
from harness.clients.applications import DRIVERS, SETTINGS, Applications
from harness.clients.systems import TIMEOUT, Unmanaged
from harness.programs import build_folder, logs_of
from harness.waiting import wait_until

BUILD = build_folder()


class SilentServer(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.cluster = Unmanaged(BUILD, logs_of(cls, BUILD))
        cls.addClassCleanup(cls.cluster.stop)
        cls.cluster.build_up()
        cls.applications = Applications(cls.cluster)
        cls.addClassCleanup(cls.applications.stop)
        cls.applications.start()

    def setUp(self):
        wait_until(lambda: all(request.end for request in self.applications.requests), TIMEOUT, "earlier requests")
        self.applications.await_success()

    def write(self):
        """Returns a running request of each driver with the defaults, and one with the guide's settings."""
        return [[self.applications.write(driver, settings) for driver in DRIVERS] for settings in SETTINGS]

    def await_errors(self, requests):
        wait_until(lambda: all(request.end for request in requests), TIMEOUT, "the requests to end",
                   state=lambda: requests)
        for request in requests:
            print(f"{self._testMethodName}: {request.driver}/{request.settings}, step {request.step}, after "
                  f"{request.seconds:.1f} s: {request.error}", flush=True)
            self.assertTrue(request.error, request)

    def test_timeouts_end_the_wait_for_a_tcp_connection(self):
        self.cluster.rig.block("n1", "cl")
        self.addCleanup(self.cluster.rig.unblock)
        self.cluster.at("cl", "ip", "neighbour", "change", self.cluster.address, "dev", "eth0", "nud", "permanent")
        self.cluster.at("cl", "ss", "--kill", "dst", self.cluster.address)  # the pools must connect, too
        _, guided = self.write()
        self.await_errors(guided)
        for request in guided:
            self.assertEqual(request.step, "connect", request)
            self.assertLess(request.seconds, 30, request)  # the shortest of the drivers' own limits

    def test_timeouts_end_the_wait_for_a_greeting_or_ping(self):
        server = self.cluster.server("n1")
        self.cluster.rig.signal(server, signal.SIGSTOP)
        self.addCleanup(self.cluster.rig.signal, server, signal.SIGCONT)
        plain, guided = self.write()
        self.await_errors(guided)
        # By default, HikariCP has a limit for a connection that has been idle for a while.
        self.assertEqual([request for request in plain if request.end and request.driver != "hikari"], [])

    def test_only_the_defaults_hang_in_a_commit(self):
        cluster = self.cluster
        cluster.run("n1", "SET GLOBAL rpl_semi_sync_master_timeout = 1000000, rpl_semi_sync_master_enabled = ON")
        plain, guided = self.write()
        waiting = "SELECT COUNT(*) FROM information_schema.PROCESSLIST WHERE STATE LIKE '%semi-sync ACK%' AND TIME > 0"
        wait_until(lambda: int(cluster.sql("n1", waiting, TIMEOUT)[0][0]) >= len(plain + guided), TIMEOUT,
                   "all commits to wait for a replica", 0.2)
        self.assertEqual(hanging.find(cluster, "n1"), set())
        cluster.rig.poweroff("n1")
        cluster.children.pop("server-n1").wait(TIMEOUT)
        cluster.rig.poweron("n1")
        self.addCleanup(cluster.launch, "n1")
        self.await_errors(guided)
        self.assertEqual([request for request in plain if request.end], [])

        found = hanging.find(cluster, "n1")  # the idle connections of the pools must not count
        self.assertCountEqual([connection[:2] for connection in found], [(driver, "defaults") for driver in DRIVERS])
        for connection in found:
            hanging.abort(cluster, connection)
        self.await_errors(plain)
        self.assertEqual([request for request in plain + guided if not request.is_unknown], [])


if __name__ == "__main__":
    unittest.main()
