# SPDX-License-Identifier: GPL-2.0-or-later
"""Delays the packets between nodes of a rig, on kernels without netem: each node reaches the others through a TUN
device, and a thread passes the packets on when they are due."""
import collections
import fcntl
import os
import select
import socket
import struct
import threading
import time

from harness.rig import run

TUNSETIFF, IFF_TUN, IFF_NO_PI = 0x400454CA, 0x0001, 0x1000
DESTINATION = slice(16, 20)  # in an IPv4 header


class DelayLine(threading.Thread):
    """Adds `round_trip` seconds between each two of the nodes, until stop()."""

    def __init__(self, rig, nodes, round_trip):
        super().__init__(daemon=True)
        self.delay, self.stopped = round_trip / 2, False
        self.devices = self.connect(rig, nodes)
        self.start()

    def connect(self, rig, nodes):
        return {socket.inet_aton(rig.address(node)): self.plug(rig, node, nodes) for node in nodes}

    @staticmethod
    def plug(rig, node, nodes):
        name = f"delay{os.getpid() % 10000}{node}"
        device = os.open("/dev/net/tun", os.O_RDWR)
        fcntl.ioctl(device, TUNSETIFF, struct.pack("16sH22x", name.encode(), IFF_TUN | IFF_NO_PI))
        run("ip", "link", "set", name, "netns", rig.netns(node))
        routes = [f"route add {rig.address(each)} dev {name} src {rig.address(node)}" for each in nodes if each != node]
        run("ip", "-n", rig.netns(node), "-batch", "-", data="\n".join([f"link set {name} up qlen 10000", *routes, ""]))
        return device

    def run(self):
        waiting = collections.deque()  # (when it is due, packet)
        while not self.stopped:
            pause = max(0, waiting[0][0] - time.monotonic()) if waiting else 0.1
            for device in select.select(set(self.devices.values()), [], [], pause)[0]:
                waiting.append((time.monotonic() + self.delay, os.read(device, 1 << 16)))
            while waiting and waiting[0][0] <= time.monotonic():
                packet = waiting.popleft()[1]
                if packet[0] >> 4 == 4 and packet[DESTINATION] in self.devices:
                    os.write(self.devices[packet[DESTINATION]], packet)

    def stop(self):
        self.stopped = True
        self.join()
        for device in set(self.devices.values()):
            os.close(device)


class LongDistance(DelayLine):
    """Only the first node is far from the others, which can lose power. Its packets get the whole delay, and reach them
    through the gateway, so rig.cut() of both breaks the link."""

    def connect(self, rig, nodes):
        self.delay *= 2
        far, near = self.plug(rig, nodes[0], nodes), self.plug(rig, "gw", [])
        for name in (nodes[0], "gw"):
            run("ip", "netns", "exec", rig.netns(name), "sh", "-c",
                "cd /proc/sys/net/ipv4; echo 1 >ip_forward; echo 0 | tee conf/*/rp_filter")
        return {socket.inet_aton(rig.address(node)): far if node == nodes[0] else near for node in nodes}
