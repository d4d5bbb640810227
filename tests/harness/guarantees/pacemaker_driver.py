# SPDX-License-Identifier: GPL-2.0-or-later
"""Debian's Pacemaker and Corosync with two nodes, with or without fencing, and with ocf:heartbeat:IPaddr2."""
import shutil
import signal
import subprocess
import xml.etree.ElementTree as ElementTree

from harness import fencing
from harness.guarantees.driver import Driver
from harness.guarantees.systole_driver import configuration
from harness.pacemaker.machine import members_in, view_of, write_settings
from harness.waiting import wait_until

PACKAGES = {"corosync": "corosync", "pacemakerd": "pacemaker", "cibadmin": "pacemaker-cli-utils",
            "crm_mon": "pacemaker-cli-utils"}
AGENT = "/usr/lib/ocf/resource.d/heartbeat/IPaddr2"

# Starts Corosync, then Pacemaker, as systemd does. If Corosync has ended, first waits until Pacemaker has ended, too.
START = """#!/bin/bash
agent=/opt/systole/bin/fence_systole_test
[ -e $agent ] && mount --bind $agent /usr/sbin/fence_legacy
install -d -m 750 -o hacluster -g haclient /run/crm
export PCMK_logfile=/var/log/pacemaker/pacemaker.log PCMK_logfacility=none
for i in {1..100}; do pidof corosync || ! pidof pacemakerd || sleep 0.1; done >/dev/null
pidof corosync >/dev/null || setsid corosync -f &
until corosync-cmapctl runtime.config.totem.token >/dev/null 2>&1; do sleep 0.1; ((++tries < 100)) || exit 1; done
pidof pacemakerd >/dev/null || exec pacemakerd
"""


def versions(*packages):
    ask = ["dpkg-query", "-W", "-f", "${Package} ${Version} ", *packages]
    return subprocess.run(ask, capture_output=True, text=True).stdout.strip()


class Pacemaker(Driver):
    """The daemon is Corosync, because it sends the heartbeats."""
    name, daemon = "pacemaker", "corosync"

    def __init__(self, token, mode):
        self.token, self.mode = token, mode

    def missing(self):
        absent = sorted({package for program, package in PACKAGES.items() if not shutil.which(program)})
        if not shutil.os.path.exists(AGENT):
            absent.append("resource-agents")
        return f"not installed: apt-get install --no-install-recommends {' '.join(absent)}" if absent else None

    def version(self):
        return f"{versions('pacemaker', 'corosync')}, token {self.token} ms"

    def start_script(self):
        return START

    def write_settings(self, field, node, number, key):
        write_settings(field.rig, field.names, node, self.token, wait_for_all=self.mode == "fencing")

    def configure(self, field):
        text = configuration([], None, "ignore", "heartbeat", "IPaddr2").replace("<nodes></nodes>", "")
        parts, last = ElementTree.fromstring(text), ["its nodes do not see each other"]
        if self.mode == "fencing":
            fencing.configure(parts, field.names, "fence_legacy")

        def taken():
            if not self.members(field, "n1") == 2:
                return False
            for section in ("rsc_defaults", "crm_config", "resources"):
                part = ElementTree.tostring(parts.find(section), encoding="unicode")
                done = field.at("n1", "timeout", "10", "cibadmin", "--modify", "--allow-create", "--xml-pipe",
                                data=f"<configuration>{part}</configuration>", check=False)
                if done.returncode != 0:
                    last[0] = done.stderr.strip()
                    return False
            return True

        wait_until(taken, 90, "Pacemaker to start and to accept the configuration", 0.5, lambda: last[0])

    def stop(self, field, node):
        self.signal(field, node, "pacemakerd", signal.SIGTERM)
        wait_until(lambda: not self.pids(field, node, "pacemakerd"), 60, f"Pacemaker to end on {node}")
        super().stop(field, node)

    def runs(self, field, node):
        return bool(self.pids(field, node, "corosync") and self.pids(field, node, "pacemakerd"))

    @staticmethod
    def view(field, node):
        return view_of(field.at(node, "timeout", "5", "crm_mon", "-1", "--output-as=xml", check=False))

    def leader(self, field):
        view = self.view(field, "n1")
        found = None if view is None else view.find("./summary/current_dc")
        return None if found is None else found.get("name")

    def members(self, field, node):
        """Returns how many members the node sees, or 0 if there is no DC or the node does not answer."""
        return members_in(self.view(field, node))

    def settled(self, field):
        return all(self.members(field, n) == 2 for n in ("n1", "n2"))

    def move_address(self, field, node):
        field.at("n1", "timeout", "20", "crm_resource", "--move", "-r", "vip", "-N", node)
        wait_until(lambda: field.owners_now() == (node,), 20, f"the address to be on {node}")
        field.at("n1", "timeout", "20", "crm_resource", "--clear", "-r", "vip")

    def poke(self, field, node):
        field.at(node, "timeout", "10", "crm_attribute", "-t", "crm_config", "-n", "poke", "-v", "1", check=False)
