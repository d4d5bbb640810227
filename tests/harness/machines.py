# SPDX-License-Identifier: GPL-2.0-or-later
"""Nodes on a rig that have the programs of a build, but no settings yet."""
import pathlib
import shutil

from harness.programs import find_program, need_programs
from harness.rig import Rig

TOOLS = ("crmd", "systole-guardian", "systole", "cibadmin", "crm_attribute", "crm_master", "attrd_updater", "crm_node")


class Machines:
    tools = TOOLS
    agents = ("IPaddr", "mysql", "mysql-replication")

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

    def at(self, node, *command, **more):
        return self.rig.at(node, *command, **more)

    def file(self, node, path):
        """Returns the text of a file on the node's disk, or None."""
        file = self.rig.disk(node, path)
        return file.read_text() if file.exists() else None
