# SPDX-License-Identifier: GPL-2.0-or-later
"""A real crmd on the loopback interface, without namespaces, and the tools that talk to it."""
import json
import os
import pathlib
import secrets
import shutil
import signal
import socket
import subprocess
import tempfile

from harness.machines import cluster_conf
from harness.rig import Rig
from harness.waiting import wait_until

PATIENCE = 180  # s; programs with sanitizers are slow on a busy machine

AGENTS = {
    "hangs": "#!/bin/sh\n[ \"$1\" = start ] && exec sleep 1000\n[ \"$1\" = monitor ] && exit 7\nexit 0\n",
    "floods": "#!/bin/sh\n[ \"$1\" = monitor ] && exit 7\n[ \"$1\" = start ] || exit 0\n"
              "head -c 30000000 /dev/zero | tr '\\0' 'x' >&2\necho >&2\necho 'ocf-exit-reason:drowned' >&2\nexit 1\n",
    "dies": "#!/bin/sh\n[ \"$1\" = start ] && kill -SEGV $$\n[ \"$1\" = monitor ] && exit 7\nexit 0\n",
}


def free_port():
    """Returns a free UDP port."""
    with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as probe:
        probe.bind(("127.0.0.1", 0))
        return probe.getsockname()[1]


class Daemon:
    """A node of a cluster, in its own folder."""

    def __init__(self, build):
        self.crmd, self.systole = build / "crmd/main/crmd", build / "sbin/systole"
        self.tools = build / "lib/systole/bin"
        self.folder = pathlib.Path(tempfile.mkdtemp(prefix="systole-bad-"))
        self.rig = Rig(self.folder.name)  # only for a cgroup, below which the daemon creates its own
        self.port, self.process = free_port(), None
        self.key = self.folder / "authkey"
        self.key.write_text(secrets.token_hex(32) + "\n")
        self.key.chmod(0o400)
        for name, script in AGENTS.items():
            path = self.folder / "ocf/resource.d/test" / name
            path.parent.mkdir(parents=True, exist_ok=True)
            path.write_text(script)
            path.chmod(0o755)
        self.configure()

    def configure(self, names=("n1",), address="127.0.0.1", interface=""):
        addresses = dict(zip(names, ([address], ["127.0.0.2"])))
        link = f"interface {{\n linknumber: 0\n interface: {interface}\n}}\n" if interface else ""
        totem = f" keepalive: 300\n deadtime: 3000\n initdead: 3000\n port: {self.port}\n key_file: {self.key}\n{link}"
        self.conf = self.folder / "cluster.conf"
        self.conf.write_text(cluster_conf("bad", addresses, totem, " mode: none\n" if len(names) == 2 else ""))

    def command(self, *more):
        return [str(self.crmd), "--config", str(self.conf), "--node", "n1", "--state-dir", str(self.folder / "state"),
                "--run-dir", str(self.folder / "run"), "--ocf-root", str(self.folder / "ocf"), *map(str, more)]

    def environment(self):
        return {**os.environ, "SYSTOLE_RUNDIR": str(self.folder / "run"), "SYSTOLE_TOOLS": str(self.tools)}

    def fails(self, *more):
        """Runs the daemon, which must refuse to start."""
        return subprocess.run([*self.rig.into_cgroup("n1"), *self.command(*more)], capture_output=True, text=True,
                              timeout=PATIENCE, env=self.environment())

    def start(self, *more):
        with open(self.folder / "log", "ab") as log:
            self.process = subprocess.Popen([*self.rig.into_cgroup("n1"), *self.command(*more)], stdout=log, stderr=log,
                                            stdin=subprocess.DEVNULL, env=self.environment())
        self.wait_for_leader()

    def wait_for_leader(self):
        wait_until(lambda: (self.status() or {}).get("leader"), PATIENCE, "a leader", state=self.log_tail)

    def log_tail(self):
        return (self.folder / "log").read_text()[-3000:]

    def program(self, name):
        return self.systole if name == "systole" else self.tools / name

    def tool(self, name, *words, data=None):
        return subprocess.run([self.program(name), *words], input=data, capture_output=True, text=True,
                              timeout=PATIENCE, env=self.environment())

    def status(self):
        done = self.tool("systole", "status", "--json")
        return json.loads(done.stdout) if done.stdout else None

    def stop(self):
        """Sends SIGTERM and returns the exit code."""
        if self.process is None:
            return None
        self.process.send_signal(signal.SIGTERM)
        try:
            return self.process.wait(PATIENCE)
        except subprocess.TimeoutExpired:
            self.process.kill()
            self.process.wait()
            return "hung"
        finally:
            self.process = None

    def remove(self):
        if self.process is not None:
            self.process.kill()
            self.process.wait()
        for lock in self.folder.glob("run/**/guardian.pid"):  # the guardian keeps running when crmd is killed
            try:
                os.kill(int(lock.read_text()), signal.SIGKILL)
            except (ProcessLookupError, ValueError):
                pass
        self.rig.remove_cgroup("n1")
        shutil.rmtree(self.folder, ignore_errors=True)
