# SPDX-License-Identifier: GPL-2.0-or-later
"""A switch with hosts, made of network namespaces on this machine, for tests that check packets.

All names contain the id of this process, and everything is removed however the test ends. The machine's own network is
not touched. As a program, this file is the part of a test that must run inside a namespace:
    net.py sniff IP                prints one JSON line per ARP packet from IP, or per neighbour advertisement of it
    net.py forge WHAT MAC IP COUNT sends a packet (see packet_of) in the name of MAC, COUNT times, every 0.1 s
    net.py interrupt WHAT MAC IP   sends it once, as soon as another machine probes for IP
    net.py serve NAME ADDRESS      answers each TCP connection to port 7000 with NAME and keeps it open
    net.py reach IP WANTED LIMIT   connects again and again until WANTED answers; prints "reached" or "never"
    net.py hold IP LIMIT           connects, prints "ready", and then how the connection ended
    net.py pool IP COUNT           keeps COUNT connections, and replaces each at once; prints "ready"; see pool()"""
import atexit
import json
import os
import select
import signal
import socket
import struct
import subprocess
import sys
import time

from harness.waiting import wait_until

PREFIX = f"ipaddr-{os.getpid()}"  # of the namespaces


class Net:
    def __init__(self, hosts):
        self.prefix = PREFIX
        self.namespaces = []
        self.children = []
        atexit.register(self.close)
        self.switch = self._namespace("switch")
        self.ip(self.switch, "link", "add", "br0", "type", "bridge")
        self.ip(self.switch, "link", "set", "br0", "up")
        for number, host in enumerate(hosts, 1):
            self.room(host, f"10.77.0.{number}/24", f"2001:db8:77::{number}/64")

    def name(self, host):
        return f"{self.prefix}-{host}"

    def _namespace(self, host):
        name = self.name(host)
        subprocess.run(["ip", "netns", "add", name], check=True)
        self.namespaces.append(name)
        self.ip(name, "link", "set", "lo", "up")
        return name

    def room(self, host, *addresses):
        """Creates a namespace with these addresses on eth0, which is connected to the switch. Returns its full name."""
        name = self._namespace(host)
        self.ip(self.switch, "link", "add", f"to-{host}", "type", "veth", "peer", "name", "eth0", "netns", name)
        self.ip(self.switch, "link", "set", f"to-{host}", "master", "br0", "up")
        for address in addresses:
            self.ip(name, "addr", "add", address, "dev", "eth0", *(["nodad"] if ":" in address else []))
        self.ip(name, "link", "set", "eth0", "up")
        return name

    def ip(self, namespace, *words):
        return subprocess.run(["ip", "-n", namespace, *words], check=True, capture_output=True, text=True).stdout

    def cable(self, host, state):
        """Waits until the host sees the change, which the kernel reports a moment later."""
        def is_up():
            return json.loads(self.ip(self.name(host), "-j", "link", "show", "eth0"))[0]["operstate"] == "UP"

        self.ip(self.switch, "link", "set", f"to-{host}", state)
        wait_until(lambda: is_up() == (state == "up"), 30, f"{host} to see that its link is {state}", 0.005)

    def mac(self, host):
        return json.loads(self.ip(self.name(host), "-j", "link", "show", "eth0"))[0]["address"]

    def addresses(self, host, interface="eth0"):
        listed = json.loads(self.ip(self.name(host), "-j", "addr", "show", "dev", interface))
        return {info["local"]: info for info in listed[0]["addr_info"]}

    def run(self, host, command, **more):
        return subprocess.run(["ip", "netns", "exec", self.name(host), *command], text=True, capture_output=True,
                              timeout=60, **more)

    def begin(self, host, *words):
        """Starts a part of this file inside the host's namespace. Its output is read line by line."""
        command = ["ip", "netns", "exec", self.name(host), sys.executable, "-u", __file__, *map(str, words)]
        child = subprocess.Popen(command, text=True, stdout=subprocess.PIPE, stdin=subprocess.DEVNULL)
        self.children.append(child)
        return child

    def end_parts(self):
        for child in self.children:
            child.kill()
            child.wait()
            child.stdout.close()
        self.children = []

    def close(self):
        self.end_parts()
        for name in reversed(self.namespaces):
            subprocess.run(["ip", "netns", "del", name], check=False)
        self.namespaces = []
        atexit.unregister(self.close)


def arp_of(frame):
    operation = struct.unpack("!H", frame[20:22])[0]
    sender, target = frame[28:32], frame[38:42]
    return socket.inet_ntoa(sender), {"form": {1: "request", 2: "reply"}.get(operation, operation),
                                      "gratuitous": sender == target, "sender_mac": frame[22:28].hex(),
                                      "target_mac": frame[32:38].hex()}


def advertisement_of(frame):
    if len(frame) < 86 or frame[20] != 58 or frame[54] != 136:
        return None, {}
    said = {"form": "advertisement", "override": bool(frame[58] & 0x20), "target_mac": frame[80:86].hex()}
    return socket.inet_ntop(socket.AF_INET6, frame[62:78]), said


def sniff(ip):
    """Prints the packets about the address that arrive before SIGTERM does."""
    protocol, about = (0x86dd, advertisement_of) if ":" in ip else (0x0806, arp_of)
    raw = socket.socket(socket.AF_PACKET, socket.SOCK_RAW, socket.htons(protocol))
    raw.settimeout(0.05)
    signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGTERM])
    print("ready")
    while True:
        is_stopped = signal.SIGTERM in signal.sigpending()
        try:
            frame, came = raw.recvfrom(2048)
        except TimeoutError:
            if is_stopped:
                return
            continue
        of, packet = about(frame)
        if of == ip and came[2] != socket.PACKET_OUTGOING:
            print(json.dumps({"at": time.monotonic(), "to": frame[0:6].hex(), **packet}))


def packet_of(what, mac, ip):
    """A packet in which a machine announces the address, answers a probe for it, or probes for it."""
    mac = bytes.fromhex(mac.replace(":", ""))
    if ":" in ip:
        return discovery_of(what, mac, socket.inet_pton(socket.AF_INET6, ip))
    address, unspecified = socket.inet_aton(ip), bytes(4)
    operation, sender, target = {"announcement": (1, address, address), "answer": (2, address, unspecified),
                                 "probe": (1, unspecified, address)}[what]
    head = b"\xff" * 6 + mac + bytes.fromhex("0806" "000108000604")
    return head + struct.pack("!H", operation) + mac + sender + bytes(6) + target


def discovery_of(what, mac, address):
    """The same for IPv6, where an answer looks like an announcement."""
    if what == "probe":
        group, source = bytes.fromhex("ff02" + "0" * 18 + "01ff") + address[13:], bytes(16)
        message = bytes([135, 0, 0, 0, 0, 0, 0, 0]) + address
    else:
        group, source = socket.inet_pton(socket.AF_INET6, "ff02::1"), address
        message = bytes([136, 0, 0, 0, 0x20, 0, 0, 0]) + address + bytes([2, 1]) + mac
    summed = source + group + struct.pack("!II", len(message), 58) + message
    total = sum(struct.unpack(f"!{len(summed) // 2}H", summed))
    while total > 0xffff:
        total = (total & 0xffff) + (total >> 16)
    message = message[:2] + struct.pack("!H", total ^ 0xffff) + message[4:]
    ethernet = b"\x33\x33" + group[12:] + mac + bytes.fromhex("86dd")
    return ethernet + struct.pack("!IHBB", 6 << 28, len(message), 58, 255) + source + group + message


def forge(what, mac, ip, count):
    with socket.socket(socket.AF_PACKET, socket.SOCK_RAW) as link:
        link.bind(("eth0", 0))
        print("ready", flush=True)
        for _ in range(int(count)):
            link.send(packet_of(what, mac, ip))
            time.sleep(0.1)


def interrupt(what, mac, ip):
    with socket.socket(socket.AF_PACKET, socket.SOCK_RAW, socket.htons(3)) as link:  # all protocols
        link.bind(("eth0", 3))
        print("ready", flush=True)
        while True:
            frame = link.recv(2048)
            probe = packet_of("probe", frame[6:12].hex(), ip)
            if frame[6:len(probe)] == probe[6:]:
                link.send(packet_of(what, mac, ip))
                return


def serve(name, address):
    family = socket.AF_INET6 if ":" in address else socket.AF_INET
    server = socket.socket(family, socket.SOCK_STREAM)
    server.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
    server.bind((address, 7000))
    server.listen(100)
    print("ready")
    kept = []
    while True:
        connection, _ = server.accept()
        connection.sendall(name.encode() + b"\n")
        kept.append(connection)


def reach(ip, wanted, limit):
    begin = time.monotonic()
    while time.monotonic() - begin < float(limit):
        try:
            with socket.create_connection((ip, 7000), timeout=0.5) as connection:
                if connection.recv(100).decode().strip() == wanted:
                    print("reached")
                    return
        except OSError:
            pass
    print("never")


def hold(ip, limit):
    connection = socket.create_connection((ip, 7000), timeout=float(limit))
    connection.recv(100)
    print("ready")
    try:
        how = "closed" if connection.recv(1) == b"" else "data"
    except ConnectionResetError:
        how = "reset"
    except TimeoutError:
        how = "hung"
    print(how)


def pool(ip, count):
    """Connects again the moment that a connection ends, and never sends anything, like a driver's pool."""
    def connect():
        client = socket.socket(socket.AF_INET6 if ":" in ip else socket.AF_INET)
        client.setblocking(False)
        client.connect_ex((ip, 7000))
        return client

    clients, greeted = {connect() for _ in range(int(count))}, 0
    while True:
        for client in select.select(clients, [], [])[0]:
            try:
                client.recv(100)
                greeted += 1
                if greeted == int(count):
                    print("ready")
            except OSError:
                clients ^= {client, connect()}
                client.close()


if __name__ == "__main__":
    parts = {part.__name__: part for part in (sniff, forge, interrupt, serve, reach, hold, pool)}
    parts[sys.argv[1]](*sys.argv[2:])
