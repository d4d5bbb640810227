# SPDX-License-Identifier: GPL-2.0-or-later
"""Finds connections that hang: a thread waits for an answer, the owner of the address does not know the connection, and
the client's kernel has nothing to retransmit, so that it will not find out. This includes the threads with which pools
open connections, and excludes idle connections, which fail at their next use."""
import collections
import os
import pathlib
import re
import sys

from harness.waiting import Failure

Connection = collections.namedtuple("Connection", "driver settings source was_greeted")


def is_awaited(pid, descriptor):
    """Returns whether a thread of the process is blocked in read(descriptor, …), or in poll() for it alone."""
    for thread in os.listdir(f"/proc/{pid}/task"):
        try:
            call = pathlib.Path(f"/proc/{pid}/task/{thread}/syscall").read_text().split()
        except (FileNotFoundError, ProcessLookupError):  # the thread has ended
            continue
        if len(call) < 7:  # it is not in a system call
            continue
        first, second = int(call[1], 16), int(call[2], 16)
        if second == 1 and first > 0xffff:
            with open(f"/proc/{pid}/mem", "rb") as memory:
                first = int.from_bytes(os.pread(memory.fileno(), 4, first), sys.byteorder)
        if first == descriptor:
            return True
    return False


def sockets(cluster, machine, *words):
    return cluster.at("sw", "ss", "-N", cluster.rig.netns(machine), "-HOtn", *words).stdout


def find(cluster, owner):
    """Returns the connections that hang now. The result can include one that is just being closed."""
    to_database = ("state", "established", "dst", f"{cluster.address}:3306")
    opened = [line.split() for line in sockets(cluster, "cl", *to_database).splitlines()]
    known = sockets(cluster, owner, "state", "connected", "sport", "3306").split()
    orphans = {source for unread, unsent, source, _ in opened if unread == unsent == "0" and source not in known}
    names, found = {child.pid: name for name, child in cluster.children.items()}, set()
    for line in sockets(cluster, "cl", "-pi", *to_database).splitlines() if orphans else ():
        source, user = line.split()[2], re.search(r"pid=(\d+),fd=(\d+)", line)
        if source in orphans and user and is_awaited(int(user[1]), int(user[2])):
            found.add(Connection(*names[os.getpgid(int(user[1]))].split("-"), source, "bytes_received" in line))
    return found


def abort(cluster, connection):
    """Makes the waiting thread get an error."""
    selection = ("state", "established", "src", connection.source)
    sockets(cluster, "cl", "--kill", *selection)
    if sockets(cluster, "cl", *selection):
        raise Failure(f"cannot abort the connection from {connection.source}: the kernel lacks INET_DIAG_DESTROY")
