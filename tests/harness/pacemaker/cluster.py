# SPDX-License-Identifier: GPL-2.0-or-later
"""The demo's cluster with Corosync and Pacemaker instead of crmd: same disks, databases, clients and configuration.

Of Systole, these nodes have only the agents. The tools that the agents call are Pacemaker's."""
import pathlib
import shutil

from harness.cluster import Cluster
from harness.pacemaker.machine import members_in, view_of, write_settings
from harness.programs import find_program

HERE = pathlib.Path(__file__).resolve().parent

PROGRAMS = {"corosync": ("corosync", "corosync-cmapctl"), "pacemaker": ("pacemakerd",),
            "pacemaker-cli-utils": ("cibadmin", "crm_mon", "crm_resource", "crm_attribute", "attrd_updater")}
SYSTEM_PATH = "/usr/sbin:/usr/bin:/sbin:/bin"


def missing_packages():
    """Returns the Debian packages whose programs are not installed on this machine."""
    return [package for package, programs in PROGRAMS.items()
            if any(shutil.which(program, path=SYSTEM_PATH) is None for program in programs)]


class PacemakerCluster(Cluster):
    """`deadtime` is Corosync's token timeout. Pacemaker learns of a lost node after 2.2 times as long."""

    tools = ()  # /opt/systole/bin comes first in a node's PATH, so Systole's tools must not be there

    def prepare(self):
        self.lay_out("/opt/systole/boot", None)

    def stage_programs(self):
        super().stage_programs()
        shutil.copy2(HERE / "boot", self.stage / "boot")

    def write_settings(self, node, number, key):
        write_settings(self.rig, self.names, node, self.deadtime, wait_for_all=True)
        self.write_server_settings(node, number)

    # -- what Pacemaker reports ------------------------------------------------------------------------------------
    def view(self, node=None):
        """Returns the output of crm_mon as an XML element; None while the node's Pacemaker does not answer."""
        node = node or next(n for n in self.names if self.rig.pid(n) is not None)
        return view_of(self.at(node, "timeout", "5", "crm_mon", "-1", "-A", "--output-as=xml", check=False))

    def has_members(self, count):
        """Returns whether a controller is elected and exactly this number of nodes are members."""
        return members_in(self.view()) == count

    def promoted(self, view):
        return [n.get("name") for n in view.findall(".//clone[@id='db-clone']/resource[@role='Promoted']/node")]

    def failures(self, view):
        """Returns (operation, node, reason) of every failed action that Pacemaker remembers."""
        return [(f.get("op_key"), f.get("node"), f.get("exitreason") or f.get("exitstatus") or f.get("status"))
                for f in view.findall("./failures/failure")]

    def attribute(self, view, node, name):
        found = view.find(f"./node_attributes/node[@name='{node}']/attribute[@name='{name}']")
        return None if found is None else found.get("value")

    def idle(self):
        """Returns whether the controller has nothing left to do."""
        view = self.view()
        dc = None if view is None else view.find("./summary/current_dc")
        if dc is None or dc.get("name") is None:
            return False
        done = self.at(dc.get("name"), "timeout", "5", "crmadmin", "-S", dc.get("name"), check=False)
        return "S_IDLE" in done.stdout

    def log_tail(self, node, lines=25):
        path = self.rig.disk(node, "var/log/pacemaker/pacemaker.log")
        text = path.read_text(errors="replace").splitlines() if path.exists() else ["(no pacemaker.log)"]
        return text[-lines:]


class WithTool:
    """Installs `systole` on the nodes, too. Among the base classes, it must come before the class of the cluster."""

    endpoint_folder = "."  # not the first folder in PATH, where Systole's cibadmin would replace Pacemaker's
    systole = "/opt/systole/systole"

    def stage_programs(self):
        super().stage_programs()
        shutil.copy2(find_program(self.build, "systole"), self.stage / "systole")
