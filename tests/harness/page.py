# SPDX-License-Identifier: GPL-2.0-or-later
"""A cluster whose nodes have the web page, and users with passwords. Requests come from the client machine."""
import json
import os
import shutil
import subprocess

from harness.cluster import Cluster
from harness.programs import SOURCES
from harness.rig import run
from harness.waiting import wait_until

PORT = 7630
PASSWORD = "correct horse"


class PageCluster(Cluster):
    tools = (*Cluster.tools, "systole-alerts", "systole-top", "systole-web")

    def __init__(self, build, name):
        # The nodes must not lose each other on a busy machine.
        super().__init__(build, f"{name[:6]}{os.getpid() % 10000}", build / f"{name}-logs", keepalive=500,
                         deadtime=3000)

    def start_with_page(self):
        """Returns the primary. The user ann can log in."""
        self.prepare()
        self.make_databases()
        primary = self.start()
        for node in self.names:
            self.add_user(node, "ann", "-G", "haclient")
        self.enable_page()
        return primary

    def enable_page(self):
        self.at("n1", "systole", "web", "enable")
        for node in self.names:
            wait_until(lambda: Browser(self, node).send("/")[0] == 200, 300, f"the page of {node}", 0.2)

    def pids_of(self, node, program):
        """Returns the host's PIDs."""
        found = subprocess.run(["pgrep", "-x", program], capture_output=True, text=True).stdout.split()
        return sorted(set(map(int, found)) & set(self.rig.node_pids(node)))

    def make_certificate(self, node, path, days):
        """Writes a certificate and its key into one file."""
        made = run("openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-subj",
                   "/CN=bought", "-days", days, "-keyout", "-")
        self.rig.disk(node, path).write_text(made.stdout)

    def stage_programs(self):
        super().stage_programs()
        shutil.copytree(self.build / "lib/systole/web", self.stage / "bin/web")

    def write_settings(self, node, number, key):
        super().write_settings(node, number, key)
        rules = self.rig.disk(node, "etc") / "pam.d"
        shutil.copytree("/etc/pam.d", rules, dirs_exist_ok=True)
        shutil.copy(SOURCES / "system/systole.pam", rules / "systole")
        os.chown(rules.with_name("shadow"), 0, os.stat("/etc/shadow").st_gid)  # for unix_chkpwd

    def add_user(self, node, name, *options):
        self.at(node, "useradd", *options, name)
        self.at(node, "chpasswd", data=f"{name}:{PASSWORD}\n")


class Browser:
    """Sends requests to one node, and keeps the token."""

    def __init__(self, cluster, node):
        self.cluster, self.address = cluster, f"{cluster.rig.address(node)}:{PORT}"
        self.token = "none"

    def send(self, path, body=None, headers=None, scheme="https", options=()):
        """Returns the status, the headers (in lower case) and the text."""
        words = ["curl", "-sk", "-i", "--max-time", "60", *options]
        for header in [f"X-Systole: {self.token}"] if headers is None else headers:
            words += ["-H", header]
        if body is not None:
            words += ["-H", "Content-Type: application/json", "--data-binary", json.dumps(body)]
        done = subprocess.run(self.cluster.rig.enter("cl", *words, f"{scheme}://{self.address}{path}"),
                              capture_output=True, text=True)
        head, _, text = done.stdout.partition("\n\n")
        first, *lines = head.split("\n")
        found = {name.lower(): value for name, _, value in (line.partition(": ") for line in lines)}
        return int(first.split()[1]) if first else 0, found, text

    def log_in(self, user, password=PASSWORD):
        status, _, text = self.send("/api/login", {"user": user, "password": password})
        if status == 200:
            self.token = json.loads(text)["token"]
        return status, json.loads(text) if text else {}

    def ask(self, path, body=None):
        status, _, text = self.send(path, body)
        return status, json.loads(text)
