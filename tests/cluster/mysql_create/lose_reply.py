# SPDX-License-Identifier: GPL-2.0-or-later
"""Runs a command whose requests reach crmd, but which gets no reply to those that match.

usage: lose_reply.py PATTERN COMMAND…"""
import os
import re
import socket
import socketserver
import subprocess
import sys
import tempfile
import threading


def frame(stream):
    size = stream.read(4)
    return size + stream.read(int.from_bytes(size, "little"))


class Proxy(socketserver.StreamRequestHandler):
    def handle(self):
        with socket.socket(socket.AF_UNIX) as daemon, daemon.makefile("rb") as replies:
            daemon.connect(os.environ.get("SYSTOLE_RUNDIR", "/run/systole") + "/crmd.sock")
            while request := frame(self.rfile):
                daemon.sendall(request)
                reply = frame(replies)
                if re.search(sys.argv[1].encode(), request):
                    return
                self.wfile.write(reply)


with tempfile.TemporaryDirectory() as folder:
    server = socketserver.ThreadingUnixStreamServer(f"{folder}/crmd.sock", Proxy)
    server.daemon_threads = True
    threading.Thread(target=server.serve_forever, daemon=True).start()
    sys.exit(subprocess.run(sys.argv[2:], env=os.environ | {"SYSTOLE_RUNDIR": folder}).returncode)
