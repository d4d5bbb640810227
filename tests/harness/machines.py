# SPDX-License-Identifier: GPL-2.0-or-later
"""Machines made of namespaces that have the programs of a build, and what makes them a cluster of crmd. All tests
with such machines use this class; harness.system has the machines that boot."""
import json
import pathlib
import shutil

from harness.programs import find_program, need_programs
from harness.rig import Rig
from harness.waiting import wait_until

TOOLS = ("crmd", "systole-guardian", "systole", "cibadmin", "crm_attribute", "crm_master", "attrd_updater", "crm_node")
CONF, KEY = "etc/systole/cluster.conf", "etc/systole/authkey"
TO_STDERR = "    to_syslog: no\n    to_stderr: yes\n"
TO_FILE = "    to_syslog: no\n    to_logfile: yes\n    logfile: /var/log/systole.log\n"


def cluster_conf(name, addresses, totem="", quorum="", logging=TO_STDERR, witnesses=()):
    """Returns the text of a cluster.conf. addresses: {member: the addresses of its links}. totem, quorum and logging
    are lines of those sections."""
    nodes = ""
    for number, (member, own) in enumerate(addresses.items(), 1):
        links = "".join(f"        ring{k}_addr: {address}\n" for k, address in enumerate(own))
        role = "        witness: yes\n" if member in witnesses else ""
        nodes += f"    node {{\n        nodeid: {number}\n        name: {member}\n{links}{role}    }}\n"
    sections = {"totem": f"    version: 2\n    cluster_name: {name}\n{totem}", "nodelist": nodes, "quorum": quorum,
                "logging": logging}
    return "".join(f"{section} {{\n{lines}}}\n" for section, lines in sections.items() if lines)


class Machines:
    tools = TOOLS
    agents = ("IPaddr", "mysql", "mysql-replication")
    witness = None  # the name of a node that only votes

    def __init__(self, build, prefix, nodes=2, links=1):
        self.build, self.rig, self.links = pathlib.Path(build).resolve(), Rig(prefix), links
        self.names = [f"n{i}" for i in range(1, nodes + 1)]
        self.stage = self.rig.dir / "opt"  # the nodes see it as /opt/systole
        self.wrappers = {}  # {agent: script that replaces it}; the agent's own program is then NAME-real

    def create(self, *command):
        """Creates the nodes. They are off, and will run the command."""
        self.rig.build_wiring(self.links)
        self.stage_programs()
        shares = [(self.stage, "/opt/systole"), (self.stage / "agents", "/usr/lib/ocf/resource.d/systole")]
        for node in self.names:
            self.rig.make_disk(node, len(self.names), shares, command)

    def stage_programs(self):
        """Copies the programs, so that a build does not change running nodes."""
        agents = self.build / "lib/ocf/resource.d/systole"
        for folder, names, where in (("bin", self.tools, self.build), ("agents", self.agents, agents)):
            (self.stage / folder).mkdir(parents=True)
            for name in names:
                need_programs(where, name)
                shutil.copy2(find_program(where, name), self.stage / folder / name)
        if "mysql" in self.agents:  # that program executes this one
            shutil.copy2(self.build / "lib/systole/systole-database-agents", self.stage / "agents")
        for agent, script in self.wrappers.items():
            (self.stage / "agents" / agent).rename(self.stage / "agents" / f"{agent}-real")
            (self.stage / "agents" / agent).write_text(script)
            (self.stage / "agents" / agent).chmod(0o755)

    def write_cluster_conf(self, node, key, totem, quorum, addresses=None, logging=TO_FILE):
        """Writes the node's key, and its cluster_conf(). By default, that has all nodes with all links."""
        addresses = addresses or {name: [self.rig.address(name, k) for k in range(self.links)] for name in self.names}
        text = cluster_conf(self.rig.prefix, addresses, totem, quorum, logging, [self.witness])
        self.rig.disk(node, CONF).write_text(text)
        self.rig.disk(node, KEY).write_text(key + "\n")
        self.rig.disk(node, KEY).chmod(0o400)

    def status(self, node, seconds=3):
        """Returns the output of `systole status --json`, or None."""
        done = self.at(node, "timeout", str(seconds), "systole", "status", "--json", check=False)
        try:
            return json.loads(done.stdout)
        except ValueError:
            return None

    def at(self, node, *command, **more):
        return self.rig.at(node, *command, **more)

    def kill(self, node, pid):
        """Kills a process, given by its number on the node, and waits for its end. Until then it can still answer."""
        self.at(node, "kill", "-KILL", pid)
        wait_until(lambda: self.at(node, "test", "-e", f"/proc/{pid}", check=False).returncode, 60,
                   f"the end of process {pid} on {node}")

    def file(self, node, path):
        """Returns the text of a file on the node's disk, or None."""
        try:
            return self.rig.disk(node, path).read_text()
        except FileNotFoundError:
            return None
