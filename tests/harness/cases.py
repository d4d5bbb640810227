# SPDX-License-Identifier: GPL-2.0-or-later
"""Test cases for clusters that the tests found and configure themselves, without databases."""
import os
import secrets
import shlex
import shutil
import subprocess
import unittest

from harness.machines import TO_STDERR, TOOLS, Machines
from harness.waiting import wait_until

PATIENCE = 120  # s: sanitized programs on a busy machine
PATIENT_TOTEM = "  deadtime: 3000\n"  # so that a busy machine is not mistaken for a failure
GATEWAY = ("setpriv", "--reuid", "hacluster", "--regid", "haclient", "--clear-groups", "systole-pacemaker-ipc")
NO_FENCING = """<cluster_property_set id="options">
  <nvpair id="options-stonith" name="stonith-enabled" value="false"/>
</cluster_property_set>"""


class Invitation:
    """Runs `systole invite` in the background. `line` is the command that an administrator would copy."""

    def __init__(self, test, node, *more):
        self.process = subprocess.Popen(test.rig.enter(node, "systole", "invite", *more), stdin=subprocess.DEVNULL,
                                        stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True)
        test.processes.append(self.process)
        words = shlex.split(self.process.stdout.readline())  # echo TOKEN | systole join OPTIONS -; empty if it fails
        self.line = words[3:-1] + words[1:2]

    def end(self):
        """Waits for the end and returns the exit code and the output."""
        out, err = self.process.communicate(timeout=PATIENCE)
        return self.process.returncode, out + err


class MachineTest(unittest.TestCase):
    """Machines with the programs but without any configuration. Each test begins with clean ones."""
    build, prefix = None, None  # the build folder, and the first letters of the rig's prefix
    count, links = 2, 1
    tools = TOOLS[:4]

    @classmethod
    def setUpClass(cls):
        cls.machines = Machines(cls.build, f"{cls.prefix}{os.getpid() % 10000}", cls.count, cls.links)
        cls.machines.tools, cls.machines.agents = cls.tools, ("IPaddr",)
        cls.rig = cls.machines.rig
        cls.addClassCleanup(cls.rig.down)
        cls.machines.create()
        for node in cls.machines.names:
            cls.rig.poweron(node)

    def setUp(self):
        self.processes = []
        self.addCleanup(self.end_processes)
        for node in self.rig.nodes():
            for folder in ("etc/systole", "var/lib/systole"):
                for left in self.rig.disk(node, folder).iterdir():
                    shutil.rmtree(left) if left.is_dir() else left.unlink()

    def end_processes(self):
        self.end_daemons()
        for node in self.rig.nodes():  # killing nsenter would leave an invitation behind, which keeps its port
            self.run_at(node, "sh", "-c", "kill -KILL $(pidof systole)")
        for process in self.processes:
            process.kill()  # a client of another program would wait forever
            process.communicate()

    def run_at(self, node, *command, data=None):
        done = self.rig.at(node, *command, check=False, data=data)
        return done.returncode, done.stdout + done.stderr

    def file(self, node, path):
        return self.machines.file(node, path)

    def log_tail(self, node):
        return self.file(node, "var/log/crmd.log")[-2000:]

    def start_crmd(self, node):
        log = open(self.rig.disk(node, "var/log/crmd.log"), "ab")
        self.addCleanup(log.close)
        self.processes.append(subprocess.Popen(self.rig.enter(node, "crmd"), stdin=subprocess.DEVNULL, stdout=log,
                                               stderr=log))

    def wait_for_end(self, node):
        wait_until(lambda: self.run_at(node, "pidof", "crmd")[0] != 0, PATIENCE, f"crmd to end on {node}", 0.1)

    def stop_crmd(self, node):
        self.run_at(node, "sh", "-c", "kill $(cat /run/systole/crmd.pid)")
        self.wait_for_end(node)

    def end_daemons(self):
        """Ends all daemons without waiting for their resources, by a second signal."""
        end = "test -f /run/systole/crmd.pid && p=$(cat /run/systole/crmd.pid) && kill $p && sleep 0.2 && kill $p"
        for node in self.rig.nodes():
            self.run_at(node, "sh", "-c", end)
        for node in self.rig.nodes():
            self.wait_for_end(node)

    def sees_all(self, node, names):
        listed = (self.machines.status(node, PATIENCE) or {}).get("nodes", [])
        nodes = {one["name"]: one["up"] and (one["joined"] or one["witness"]) for one in listed}
        return nodes == {name: True for name in names}

    def wait_to_see(self, node, names):
        wait_until(lambda: self.sees_all(node, names), PATIENCE, f"{node} to see {names}", 0.1,
                   lambda: self.run_at(node, "systole", "status")[1] + self.log_tail(node))


class ClusterTest(MachineTest):
    """Machines with two links. set_up_cluster() starts their daemons."""
    links = 2

    def setUp(self):
        super().setUp()
        self.addCleanup(self.end_daemons)

    def set_up_cluster(self, addresses, totem=PATIENT_TOTEM, quorum="mode: majority"):
        """addresses: {node: the addresses of its links}."""
        key = secrets.token_hex(32)
        for node in addresses:
            self.machines.write_cluster_conf(node, key, totem, quorum + "\n", addresses, TO_STDERR)
            self.rig.disk(node, "var/log/crmd.log").write_text("")
            self.start_crmd(node)
        for node in addresses:
            self.wait_to_see(node, tuple(addresses))

    def create(self, scope, text):
        """Adds an element to a section of the configuration."""
        code, said = self.run_at("n1", "cibadmin", "--create", "--scope", scope, "--xml-pipe", data=text)
        self.assertEqual(code, 0, said)


class GatewayTest(ClusterTest):
    """Two nodes without fencing, which Pacemaker's own tools can reach."""
    tools = (*TOOLS, "systole-pacemaker-ipc")

    def setUp(self):
        super().setUp()
        self.set_up_cluster({"n1": ["10.77.0.1"], "n2": ["10.77.0.2"]}, quorum="mode: none")
        for node in ("n1", "n2"):
            log = open(self.rig.disk(node, "var/log/gateway.log"), "ab")
            self.addCleanup(log.close)
            self.processes.append(subprocess.Popen(self.rig.enter(node, *GATEWAY), stdin=subprocess.DEVNULL, stdout=log,
                                                   stderr=log))
        wait_until(lambda: self.tool("crm_mon", "-1")[0] == 0, PATIENCE, "the gateway to answer", 0.5,
                   lambda: self.file("n1", "var/log/gateway.log") + self.tool("crm_mon", "-1")[1])
        self.create("crm_config", NO_FENCING)

    def tool(self, name, *words, node="n1", data=None):
        """Runs Pacemaker's own tool, not Systole's of the same name."""
        return self.run_at(node, "timeout", "30", f"/usr/sbin/{name}", *words, data=data)

    def works(self, name, *words, **more):
        code, said = self.tool(name, *words, **more)
        self.assertEqual(code, 0, f"{name} {' '.join(words)}: {said}")
        return said
