# SPDX-License-Identifier: GPL-2.0-or-later
"""Two bare machines, n1 and n2, as a cluster with fencing: of Systole, or of Debian's Pacemaker and Corosync."""
import concurrent.futures
import contextlib
import fcntl
import os
import pathlib
import struct
import subprocess
import tempfile
import threading
from xml.etree import ElementTree

from harness.programs import SOURCES
from harness.system.packages import INSTALL
from harness.system.shop import EXT4_IOC_SHUTDOWN, WITHOUT_FLUSH, Shop, run
from harness.system.shop_case import DEADTIME_MS, PATIENCE
from harness.waiting import Failure, wait_until

MANAGERS = ("systole", "pacemaker")
NODES = ("n1", "n2")
POWER = "opt/systole/power"  # where fence_systole_test leaves its requests
SHARED_DISK, SHARED_BYTES = "/dev/disk/by-id/SHARED", 512 << 20
COROSYNC = f"""totem {{
    version: 2
    cluster_name: shop
    token: {DEADTIME_MS}
}}
nodelist {{
    node {{
        nodeid: 1
        name: n1
        ring0_addr: 10.20.0.11
    }}
    node {{
        nodeid: 2
        name: n2
        ring0_addr: 10.20.0.12
    }}
}}
quorum {{
    provider: corosync_votequorum
    two_node: 1
}}
"""
FENCING = """primitive fence-n1 stonith:fence_systole_test params pcmk_host_list=n1 op monitor interval=60s
primitive fence-n2 stonith:fence_systole_test params pcmk_host_list=n2 op monitor interval=60s
property stonith-enabled=true
"""


class Pair(contextlib.ExitStack):
    """The machines exist inside a `with` block. others: the names of more machines."""

    def __init__(self, manager, packages, others=()):
        super().__init__()
        self.manager, self.packages, self.others = manager, packages, others
        self.fenced = []  # the names of the nodes, in the order of the requests

    def boot(self):
        self.folder = pathlib.Path(self.enter_context(tempfile.TemporaryDirectory(prefix="systole-", dir="/var/tmp")))
        self.disks = self.enter_context(contextlib.ExitStack())  # detached after the machines have ended
        self.shop = Shop(self.folder / "shop")
        self.callback(self.shop.down)
        self.shop.up([*NODES, *self.others], self.packages)
        for machine in self.shop.machines.values():
            machine.write("/etc/apt/apt.conf.d/yes", 'APT::Get::Assume-Yes "true";\n')
            machine.write("/etc/dpkg/dpkg.cfg.d/fast", "force-unsafe-io\n")

    def at(self, name, script):
        """Runs a script on a machine and returns its output. Each of its commands must succeed."""
        done = self.shop.machine(name).run("env", "DEBIAN_FRONTEND=noninteractive", "bash", "-ec", script, data="",
                                           check=False, timeout=PATIENCE)
        if done.returncode != 0:
            raise Failure(f"{name}# {script}\nexited with {done.returncode}: {(done.stdout + done.stderr)[-3000:]}"
                          f"\n{self.state()}")
        return done.stdout

    def at_all(self, names, script):
        with concurrent.futures.ThreadPoolExecutor() as pool:
            return list(pool.map(lambda name: self.at(name, script), names))

    # -- the cluster -----------------------------------------------------------------------------------------------
    def start_cluster(self):
        manager = "/packages/systole{,-tools}_*.deb /packages/resource-agents-systole_*.deb" \
            if self.manager == "systole" else "pacemaker corosync"
        self.at_all(NODES, f"{INSTALL} --no-install-recommends {manager} crmsh; mkdir -p /{POWER}")
        for name in NODES:
            self.shop.machine(name).write("/usr/sbin/fence_systole_test",
                                          (SOURCES / "tests/harness/fence_systole_test").read_text(), "755")
        ended = threading.Event()
        switch = threading.Thread(target=self.serve_fencing, args=[ended])
        switch.start()
        self.callback(switch.join)
        self.callback(ended.set)
        if self.manager == "systole":
            self.start_systole()
        else:
            self.start_pacemaker()
        self.until_online()
        self.at("n1", f"crm configure load update - <<END\n{FENCING}END")

    def start_systole(self):
        self.at("n1", f"systole init --name shop --address 10.20.0.11 --mode fencing --deadtime {DEADTIME_MS}")
        command = self.shop.machine("n1").command("systole", "invite")
        with subprocess.Popen(command, stdout=subprocess.PIPE, text=True) as invite:
            self.at("n2", next((text for text in invite.stdout if "systole join " in text), "exit 1"))
            invite.stdout.read()
        self.at_all(NODES, "systemctl start systole")

    def start_pacemaker(self):
        """The packages have started a cluster of one node, which must be forgotten."""
        self.at_all(NODES, f"""systemctl kill --signal KILL pacemaker || true
            systemctl stop pacemaker corosync
            rm -f /var/lib/pacemaker/cib/*
            echo '{COROSYNC}' >/etc/corosync/corosync.conf""")
        self.at_all(NODES, "systemctl start pacemaker")

    def status(self):
        """Returns the XML of crm_mon on n1, which is empty while the cluster does not answer."""
        done = self.shop.machine("n1").run("crm_mon", "--output-as=xml", check=False, timeout=PATIENCE)
        return ElementTree.fromstring(done.stdout if done.returncode == 0 else "<none/>")

    def until_online(self):
        wait_until(lambda: len(self.status().findall("nodes/node[@online='true']")) == len(NODES), PATIENCE,
                   "both nodes to be online", every=1, state=self.state)

    def state(self):
        script = "crm_mon -1rfA; journalctl --no-pager -o short-precise -n 80 -u pacemaker"
        return "".join(f"\n-- {name}\n{self.shop.machine(name).run('sh', '-c', script, check=False).stdout}"
                       for name in NODES if self.shop.machine(name).find_pid())

    # -- power and disks -------------------------------------------------------------------------------------------
    def serve_fencing(self, ended):
        """Acts as the fencing device. A fenced node stays off until the test switches it on."""
        while not ended.wait(0.05):
            for name in NODES:
                folder = pathlib.Path(f"/proc/{self.shop.machine(name).find_pid()}/root", POWER)
                with contextlib.suppress(OSError):  # the machine may be switched off at any moment
                    for request in folder.glob("*.ask"):
                        target = request.read_text().split()[1]
                        request.unlink()
                        self.fenced.append(target)
                        if self.shop.machine(target).find_pid():
                            self.shop.machine(target).pull_plug()
                        request.with_suffix(".done").write_text("0")

    def add_shared_disk(self):
        """Each node gets its own loop device of one file, so that the nodes share no cache, as on a SAN."""
        image = self.folder / "shared.img"
        run("truncate", "--size", SHARED_BYTES, image)
        for name in NODES:
            device = run("losetup", "--find", "--show", image).stdout.strip()
            self.disks.callback(run, "losetup", "--detach", device)
            number = os.stat(device).st_rdev
            self.at(name, f"""echo 'b {SHARED_DISK} 0660 root disk - {os.major(number)}:{os.minor(number)}' \\
                >/etc/tmpfiles.d/shared.conf; systemd-tmpfiles --create shared.conf""")

    def power_off(self, name, mount=None):
        """mount: where the node has mounted the shared disk. The kernel must not flush it when the machine ends."""
        machine = self.shop.machine(name)
        machine.unplug_port()
        if mount:
            self.at(name, f"mountpoint {mount}")  # the next call must not stop any other file system
            folder = os.open(f"/proc/{machine.find_pid()}/root{mount}", os.O_RDONLY | os.O_DIRECTORY)
            fcntl.ioctl(folder, EXT4_IOC_SHUTDOWN, struct.pack("I", WITHOUT_FLUSH))
            os.close(folder)
        machine.pull_plug()
