# SPDX-License-Identifier: GPL-2.0-or-later
"""SQL sessions that stay open, for tests in which a client keeps a lock. They speak the protocol themselves, so that
they can reconnect as fast as an application does. Each account's password is its name, except for root."""
import concurrent.futures
import ctypes
import select
import socket
import threading

from harness.lossless.idle_clients import ABILITIES, challenge_of, packet, token

CLONE_NEWNET = 0x40000000


def socket_in(namespace):
    """Returns a TCP socket of another network namespace. Only a thread of its own enters it."""
    def make():
        with open(f"/run/netns/{namespace}") as file:
            if ctypes.CDLL(None).setns(file.fileno(), CLONE_NEWNET) != 0:
                raise OSError(f"cannot enter the namespace {namespace}")
        return socket.socket()

    with concurrent.futures.ThreadPoolExecutor(1) as thread:
        return thread.submit(make).result()


class Session:
    """Logs in by the node's socket, or at a TCP port, and runs statements that return no rows. Raises OSError if the
    server refuses either. The user None never logs in."""

    def __init__(self, cluster, node, user, *statements, port=None, address=None, machine="cl"):
        rig = cluster.rig
        self.channel = socket_in(rig.netns(machine)) if port else socket.socket(socket.AF_UNIX)
        try:
            self.channel.settimeout(60)
            self.channel.connect((address or rig.address(node), port) if port else
                                 f"/proc/{rig.pid(node)}/root/run/mysqld/mysqld.sock")
            greeting = self.answer()
            if user is None:
                return
            self.id = int.from_bytes(greeting[greeting.index(b"\0", 1) + 1:][:4], "little")
            proof = token(b"" if user == "root" else user.encode(), challenge_of(greeting))
            self.send(1, ABILITIES.to_bytes(4, "little") + (1 << 24).to_bytes(4, "little") + bytes([33]) + bytes(23) +
                      user.encode() + b"\0" + bytes([len(proof)]) + proof + b"mysql_native_password\0")
            if (answer := self.answer())[0] == 0xFE:  # the server names a plugin: unix_socket, or ours once more
                plugin, _, challenge = answer[1:].partition(b"\0")
                self.send(3, token(user.encode(), challenge[:20]) if plugin == b"mysql_native_password" else b"")
                self.answer()
            for statement in statements:
                self.run(statement)
        except OSError:
            self.close()
            raise

    def send(self, number, content):
        self.channel.sendall(len(content).to_bytes(3, "little") + bytes([number]) + content)

    def answer(self):
        content = packet(self.channel)[1]
        if content[0] == 0xFF:
            raise OSError(content[3:].decode(errors="replace"))
        return content

    def run(self, statement):
        self.send(0, b"\x03" + statement.encode())
        self.answer()

    def was_ended(self, seconds=0):
        return bool(select.select([self.channel], [], [], seconds)[0])

    def close(self):
        self.channel.close()


class Persistent(threading.Thread):
    """A client that opens its session again as soon as it was ended. If it `waits`, its first login may fail, too."""

    def __init__(self, *arguments, waits=False, **more):
        super().__init__()
        self.was_refused = False
        self.log_in, self.closed = lambda: Session(*arguments, **more), threading.Event()
        self.session, self.pause = (None, 0.2) if waits else (self.log_in(), 0.01)
        self.start()

    def run(self):
        while not self.closed.is_set():
            if self.session and not self.session.was_ended(0.2):
                continue
            if self.session:
                self.session.close()
            try:
                self.session = self.log_in()
            except OSError:
                self.session, self.was_refused = None, True
                self.closed.wait(self.pause)

    def close(self):
        self.closed.set()
        self.join()
        if self.session:
            self.session.close()
