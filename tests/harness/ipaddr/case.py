# SPDX-License-Identifier: GPL-2.0-or-later
"""What the tests of ocf:systole:IPaddr share: hosts on a switch, and access to the agent, its helper and its files."""
import contextlib
import glob
import json
import os
import shutil
import signal
import subprocess
import sys
import tempfile
import threading
import unittest

from harness.ipaddr.net import Net

PATIENCE = 30  # s
VIP = "10.77.0.100"


class Case(unittest.TestCase):
    """Hosts a, b and client on a switch. The agent runs on a and b."""
    AGENT = ""

    def setUp(self):
        self.folder = tempfile.mkdtemp(prefix="ipaddr-")
        self.addCleanup(shutil.rmtree, self.folder)
        self.addCleanup(self.end_helpers)
        self.net = Net(["a", "b", "client"])
        self.addCleanup(self.net.close)

    def end_helpers(self):
        """Kills all helpers, however the test ended and whichever parameters it used."""
        for file in glob.glob(f"{self.folder}/*/systole-IPaddr-*.pid"):
            with open(file) as opened, contextlib.suppress(ProcessLookupError, ValueError):
                os.kill(int(opened.read().split()[0]), signal.SIGKILL)

    def environment(self, host, meta, params):
        env = {"PATH": os.environ["PATH"], "HA_RSCTMP": f"{self.folder}/{host}", "OCF_RESOURCE_INSTANCE": "vip",
               "HA_LOGFILE": "/dev/stderr",
               "OCF_RESKEY_CRM_meta_timeout": "20000", "OCF_RESKEY_ip": VIP}
        env.update({f"OCF_RESKEY_CRM_meta_{name}": str(value) for name, value in meta.items()})
        env.update({f"OCF_RESKEY_{name}": str(value) for name, value in params.items()})
        return env

    def agent(self, host, action, meta=None, nobody=False, **params):
        command = ["setpriv", "--reuid=65534", "--regid=65534", "--clear-groups"] if nobody else []
        self.last = self.net.run(host, [*command, self.AGENT, action], env=self.environment(host, meta or {}, params))
        return self.last.returncode

    def monitor(self, host, **params):
        return self.agent(host, "monitor", meta={"interval": 10000}, **params)

    def part(self, host, *words):
        child = self.net.begin(host, *words)
        self.assertEqual(child.stdout.readline().strip(), "ready")
        return child

    def helper(self, host, ip=VIP):
        """Returns the pid of the address's resident helper, or None."""
        try:
            with open(f"{self.folder}/{host}/systole-IPaddr-{ip}.pid") as file:
                pid = int(file.read().split()[0])
        except FileNotFoundError:
            return None
        return pid if self.runs(pid) else None

    @staticmethod
    def runs(pid):
        try:
            with open(f"/proc/{pid}/stat") as file:
                return file.read().rsplit(")", 1)[1].split()[0] != "Z"
        except (FileNotFoundError, ProcessLookupError):
            return False

    def state(self, host, ip=VIP):
        """Returns what the helper last wrote; {}: nothing yet."""
        try:
            with open(f"{self.folder}/{host}/systole-IPaddr-{ip}.state") as file:
                return dict(line.split(None, 1) for line in file.read().splitlines())
        except FileNotFoundError:
            return {}

    def packets(self, sniffer, until=lambda seen: True):
        """Waits until the packets that the sniffer has seen fulfil the condition, or for PATIENCE. Then stops the
        sniffer and returns all of them."""
        seen, timer = [], threading.Timer(PATIENCE, sniffer.terminate)
        timer.start()
        while not until(seen) and (line := sniffer.stdout.readline()):
            seen.append(json.loads(line))
        timer.cancel()
        sniffer.terminate()
        return seen + [json.loads(line) for line in sniffer.stdout]

    def assert_not_early(self, packets, begin, schedule):
        """Checks that no packet came before its time, in seconds since `begin`. A busy machine can make them late, so
        only the unit tests check the exact times."""
        self.assertEqual(len(packets), len(schedule))
        for packet, due in zip(packets, schedule):
            self.assertGreaterEqual(packet["at"] - begin, due)


def may_make_namespaces():
    name = f"ipaddr-{os.getpid()}-try"
    if subprocess.run(["ip", "netns", "add", name], capture_output=True, check=False).returncode != 0:
        return False
    subprocess.run(["ip", "netns", "del", name], check=True)
    return True


def leave_orderly(number, _frame):
    raise KeyboardInterrupt(f"signal {number}")  # the only exception that ends unittest; Net cleans up at exit


def main(usage):
    if len(sys.argv) < 2:
        sys.exit(usage)
    Case.AGENT = os.path.abspath(sys.argv.pop(1))
    if shutil.which("ip") is None or not may_make_namespaces():
        print("skipped: needs ip(8) and the right to make network namespaces")
        sys.exit(77)
    signal.signal(signal.SIGTERM, leave_orderly)
    unittest.main(verbosity=2)
