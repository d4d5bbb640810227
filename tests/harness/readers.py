# SPDX-License-Identifier: GPL-2.0-or-later
"""A cluster with docs/examples/readers.xml, under crmd or Pacemaker, and an HTTP client for its endpoints."""
import json
import pathlib
import shutil
import subprocess
import sys

from harness.programs import find_program, need_programs
from harness.waiting import wait_until

READERS = ("10.77.0.101", "10.77.0.102")
PORT = 9200

# Runs on the client machine. It reads a URL path from each input line and prints the response as a line of JSON.
ASKER = """
import http.client, json, sys, time
host, port = sys.argv[1], int(sys.argv[2])
for line in sys.stdin:
    begin = time.monotonic()
    try:
        link = http.client.HTTPConnection(host, port, timeout=8)
        link.request("GET", line.strip())
        answer = link.getresponse()
        said = {"status": answer.status, "body": answer.read().decode()}
        link.close()
    except OSError as error:
        said = {"status": 0, "body": str(error)}
    print(json.dumps(said | {"begin": begin, "end": time.monotonic()}), flush=True)
"""


class WithReaders:
    """A mixin for clusters of any cluster manager."""

    example = "readers.xml"
    endpoint_folder = "bin"

    def stage_programs(self):
        super().stage_programs()
        for folder, name in ((self.endpoint_folder, "systole-web"), ("agents", "mysql-endpoint")):
            need_programs(self.build, name)
            shutil.copy2(find_program(self.build, name), self.stage / folder / name)

    def configuration(self):
        text = super().configuration()
        for number, address in enumerate(READERS, 1):
            text = text.replace(f'value="192.0.2.10{number}"', f'value="{address}"')
        return text

    def readers(self):
        """Returns {node: its reader addresses}."""
        found = {}
        for node in self.names:
            shown = self.at(node, "ip", "-4", "-o", "addr", "show", "dev", "eth0", check=False).stdout
            found[node] = {address for address in READERS if f" {address}/" in shown}
        return found

    def parted(self):
        """Returns whether each node has exactly one of the reader addresses."""
        found = self.readers()
        return all(len(held) == 1 for held in found.values()) and set().union(*found.values()) == set(READERS)

    def health_with_record(self, askers):
        """Returns {node: response of /health} as soon as all helpers have read the primary record."""
        def told():
            said = {node: json.loads(askers[node].ask("/health")["body"]) for node in self.names}
            return said if all(each["record"] for each in said.values()) else None

        return wait_until(told, 20, "each helper to have read the record")

    def program_of(self, name):
        """Returns the host's PID of a program in the node. It is the child of nsenter."""
        child = self.children[name]
        return int(pathlib.Path(f"/proc/{child.pid}/task/{child.pid}/children").read_text().split()[0])


class Asker:
    """A client for one endpoint."""

    def __init__(self, cluster, host, port=PORT):
        self.child = subprocess.Popen(cluster.rig.enter("cl", sys.executable, "-c", ASKER, host, port),
                                      stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)

    def ask(self, path):
        self.child.stdin.write(path + "\n")
        self.child.stdin.flush()
        return json.loads(self.child.stdout.readline())

    def end(self):
        self.child.stdin.close()
        self.child.stdout.close()
        self.child.wait()
