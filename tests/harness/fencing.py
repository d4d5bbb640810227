# SPDX-License-Identifier: GPL-2.0-or-later
"""Fencing on a rig: carries out the requests of fence_systole_test. A working switch cuts a node's power at once, and
after a reboot request turns it on again. A broken one refuses."""
import pathlib
import shutil
import threading
import time
import xml.etree.ElementTree as xml

HERE = pathlib.Path(__file__).resolve().parent
POWERED_ON_AGAIN = 3.0  # s after a reboot request


class PowerSwitch(threading.Thread):
    def __init__(self, rig, folder, power_off, power_on):
        super().__init__(daemon=True)
        self.rig, self.folder = rig, folder
        self.power_off, self.power_on = power_off, power_on
        self.works, self.cut, self.ended = True, [], threading.Event()
        self.calls, self.switching_on = 0, threading.Lock()

    def run(self):
        while not self.ended.wait(0.02):
            for request in sorted(self.folder.glob("*.ask")):
                action, node = request.read_text().split()
                self.calls += 1
                request.with_suffix(".done").write_text(str(self.obey(action, node) if self.works else 1))
                request.unlink()

    def obey(self, action, node):
        """Returns the agent's exit code. A node that is already off stays off after a reboot: whatever switched it off
        must also switch it on."""
        if action == "status":
            return 0 if self.rig.pid(node) else 2
        if action == "on":
            self.switch_on(node)
        if action in ("off", "reboot") and self.rig.pid(node) is not None:
            self.cut.append((time.monotonic(), node))
            self.power_off(node)
            if action == "reboot":
                threading.Timer(POWERED_ON_AGAIN, self.switch_on, (node,)).start()
        return 0

    def switch_on(self, node):
        with self.switching_on:
            if not self.ended.is_set() and self.rig.pid(node) is None:
                self.power_on(node)

    def end(self):
        self.ended.set()
        self.join()


class Fenced:
    """Gives a Cluster the switch."""
    switch = None

    def stage_programs(self):
        super().stage_programs()
        stage(self.stage)
        self.switch = PowerSwitch(self.rig, self.stage / "power", *self.power_functions())
        self.switch.start()

    def power_functions(self):
        return self.rig.poweroff, self.rig.poweron

    def stop(self, keep=False):
        if self.switch:
            self.switch.end()
        super().stop(keep)


def stage(folder):
    """Copies what the nodes need into the folder that they see as /opt/systole."""
    (folder / "bin").mkdir(exist_ok=True)
    shutil.copy2(HERE / "fence_systole_test", folder / "bin")
    (folder / "power").mkdir(exist_ok=True)


def configure(tree, nodes, agent="fence_systole_test"):
    """Adds the switch to a configuration and enables fencing."""
    for found in tree.findall(".//nvpair[@name='stonith-enabled']"):
        found.set("value", "true")
    device = xml.SubElement(tree.find("resources"), "primitive", {"id": "power", "class": "stonith", "type": agent})
    place = xml.SubElement(device, "instance_attributes", id="power-params")
    for name, value in {"pcmk_host_list": " ".join(nodes), "pcmk_delay_base": "n1:2s"}.items():
        xml.SubElement(place, "nvpair", id=f"power-{name}", name=name, value=value)
    return tree
