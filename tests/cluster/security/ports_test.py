#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Tests that another local user cannot take a port or a socket's name while its server restarts, and that a server
recovers when such an intruder has gone. Also tests the rights of the health endpoint.

usage: ports_test.py BUILD_FOLDER [unittest's arguments]"""
import contextlib
import os
import pathlib
import re
import shutil
import signal
import socket
import ssl
import subprocess
import threading
import unittest
import urllib.error
import urllib.request

from ipc_users_test import BUILD, HACLIENT, HACLUSTER, NOBODY, PYTHON, Case

from harness.daemon import PATIENCE
from harness.programs import find_program
from harness.waiting import wait_until

WEB, ENDPOINT = 7630, 9200

# Tries without a pause to take a port or an abstract name, until its input ends.
INTRUDER = """import select, socket, sys
port = sys.argv[1].isdigit()
print("trying", flush=True)
while not select.select([sys.stdin], [], [], 0.002)[0]:
    one = socket.socket(socket.AF_INET if port else socket.AF_UNIX)
    for option in (socket.SO_REUSEADDR, socket.SO_REUSEPORT) if port else ():
        one.setsockopt(socket.SOL_SOCKET, option, 1)
    try:
        one.bind(("", int(sys.argv[1])) if port else f"\\0{sys.argv[1]}".ljust(108, "\\0"))
        one.listen()
    except OSError:
        continue
    print("taken", flush=True)
    sys.stdin.read()
"""


def status_of(url):
    try:
        with urllib.request.urlopen(url, timeout=5, context=ssl._create_unverified_context()) as response:
            return response.status
    except urllib.error.HTTPError as error:
        return error.code
    except OSError:
        return None


def holders_of(port):
    """Returns the processes that have a socket at this port."""
    shown = subprocess.run(["ss", "-Hltnp", f"sport = :{port}"], capture_output=True, text=True).stdout
    return set(map(int, re.findall(r"pid=(\d+)", shown)))


def kill(pid):
    """Waits for the end, so that the next answer comes from a new process."""
    os.kill(pid, signal.SIGKILL)
    wait_until(lambda: not os.path.exists(f"/proc/{pid}"), PATIENCE, f"the end of process {pid}")


class Store:
    """Keeps descriptors for the next run of a service, as systemd does: see FDSTORE in sd_notify(3)."""

    def __init__(self, name):
        self.name, self.kept = name, {}
        self.socket = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
        self.socket.bind(f"\0{name}")
        threading.Thread(target=self.serve, daemon=True).start()

    def serve(self):
        while True:
            text, descriptors, *_ = socket.recv_fds(self.socket, 4096, 1)
            said = dict(line.split("=", 1) for line in text.decode().splitlines())
            if "FDNAME" in said and said["FDNAME"] in self.kept:
                os.close(self.kept.pop(said["FDNAME"]))
            if descriptors:
                self.kept[said["FDNAME"]] = descriptors[0]

    def start(self, command, environment, **options):
        kept = list(self.kept.values())
        more = {"NOTIFY_SOCKET": f"@{self.name}", "SYSTOLE_SOCKETS": " ".join(map(str, kept))}
        return subprocess.Popen(command, env=environment | more, pass_fds=kept, **options)

    def clear(self):
        while self.kept:
            os.close(self.kept.popitem()[1])


class Ports(Case):
    @classmethod
    def setUpClass(cls):
        subprocess.run(["mount", "-t", "tmpfs", "tmpfs", "/run"], check=True)
        os.mkdir("/run/systole")
        os.environ["SYSTOLE_STATEDIR"] = os.environ["HA_RSCTMP"] = "/run/systole"
        super().setUpClass()

    @contextlib.contextmanager
    def intruder(self, name, succeeds):
        with subprocess.Popen([PYTHON, "-c", INTRUDER, str(name)], stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                              text=True, cwd="/", user=NOBODY, group=NOBODY, extra_groups=[]) as process:
            self.assertEqual(process.stdout.readline(), "trying\n")
            if succeeds:
                self.assertEqual(process.stdout.readline(), "taken\n")
            yield lambda: process.poll() is None and process.pid in holders_of(name)
            self.assertEqual(process.communicate()[0], "", f"another user has taken {name}")

    def test_the_web_port_is_never_free_while_enabled(self):
        def wait_for_page():
            wait_until(lambda: has_port() or status_of(f"https://127.0.0.1:{WEB}/") == 200, PATIENCE, "the page", 0.2,
                       self.daemon.log_tail)
            self.assertFalse(has_port())

        def restart_daemon():
            self.daemon.process.kill()
            self.daemon.process.wait()
            with open(self.daemon.folder / "log", "ab") as log:
                self.daemon.process = store.start([*self.daemon.rig.into_cgroup("n1"), *self.daemon.command()],
                                                  self.daemon.environment(), stdout=log, stderr=log)
            self.daemon.wait_for_leader()

        store = Store("crmd-store")
        restart_daemon()
        with self.intruder(WEB, succeeds=True):
            self.root("systole", "web", "enable")
            wait_until(lambda: str(WEB) in str(self.daemon.status()["problems"]), PATIENCE, "a problem", 0.2)
        wait_until(lambda: status_of(f"https://127.0.0.1:{WEB}/") == 200, PATIENCE, "the page", 0.2)
        with self.intruder(WEB, succeeds=False) as has_port:
            old = holders_of(WEB) - {self.daemon.process.pid, os.getpid()}
            self.root("systole", "daemon", "reexec")
            wait_until(lambda: not old & holders_of(WEB), PATIENCE, "the old server to end")
            wait_for_page()
            kill(max(holders_of(WEB) - {self.daemon.process.pid, os.getpid()}))
            wait_for_page()
            restart_daemon()
            wait_for_page()
            self.root("systole", "web", "enable", "--listen", "127.0.0.1")
            wait_for_page()
        self.root("systole", "web", "disable")
        wait_until(lambda: not holders_of(WEB), PATIENCE, "the port to be released")

    def test_pacemakers_names_are_awaited_and_then_never_free(self):
        def start():
            process = store.start([program], self.daemon.environment(), cwd="/", stderr=subprocess.PIPE, text=True,
                                  user=HACLUSTER, group=HACLIENT, extra_groups=[])
            self.addCleanup(process.communicate)
            self.addCleanup(process.kill)
            return process

        def wait_for_answer():
            wait_until(lambda: subprocess.run(["/usr/sbin/cibadmin", "-Q"], capture_output=True,
                                              timeout=PATIENCE).returncode == 0, PATIENCE, "an answer", 0.2)

        store = Store("gateway-store")
        self.addCleanup(store.clear)
        program = shutil.copy2(find_program(BUILD, "systole-pacemaker-ipc"), self.bin)
        with self.intruder("cib_rw", succeeds=True):
            gateway = start()
            self.assertRegex(gateway.stderr.readline(), "nobody.*cib_rw")
        wait_for_answer()
        wait_until(lambda: "cib_rw" in store.kept, PATIENCE, "the socket to be stored")
        with self.intruder("cib_rw", succeeds=False):
            for ending in (signal.SIGTERM, signal.SIGKILL):
                gateway.send_signal(ending)
                gateway.wait()
                gateway = start()
                wait_for_answer()
        second = subprocess.run([program], capture_output=True, timeout=PATIENCE)
        self.assertEqual(second.returncode, 108, "a server of the cluster, such as Pacemaker, is not waited for")

    def endpoint(self, action, **parameters):
        """Calls the agent."""
        path = f"{BUILD / 'sbin'}:{self.daemon.tools}:/usr/bin:/bin"
        environment = self.daemon.environment() | {"PATH": path, "OCF_RESOURCE_INSTANCE": "e"}
        environment |= {f"OCF_RESKEY_{name}": value for name, value in parameters.items()}
        return subprocess.run([find_program(BUILD, "mysql-endpoint"), action], env=environment, capture_output=True,
                              text=True, timeout=PATIENCE)

    def endpoints_server(self):
        """Returns the PID of the process that has a client's connection."""
        def accepted():
            shown = subprocess.check_output(["ss", "-Htnp", f"dport = :{client.getsockname()[1]}"], text=True)
            return re.search(r"pid=(\d+)", shown)

        with socket.create_connection(("127.0.0.1", ENDPOINT)) as client:
            return int(wait_until(accepted, PATIENCE, "the endpoint to accept")[1])

    def test_the_endpoints_port_is_awaited_and_then_never_free(self):
        def wait_for_answer():
            wait_until(lambda: status_of(f"http://127.0.0.1:{ENDPOINT}/") == 503, PATIENCE, "an answer", 0.2)

        self.addCleanup(self.endpoint, "stop")
        with self.intruder(ENDPOINT, succeeds=True):
            self.assertEqual(self.endpoint("start").returncode, 0)
            monitor = self.endpoint("monitor")
            self.assertEqual((monitor.returncode, str(ENDPOINT) in monitor.stderr), (190, True), monitor.stderr)
        wait_for_answer()
        self.assertEqual(self.endpoint("monitor").returncode, 0)
        first = pathlib.Path("/run/systole/systole-mysql-endpoint-e.pid").read_text().split()[0]
        with self.intruder(ENDPOINT, succeeds=False):
            for which in (0, 1):
                children = pathlib.Path(f"/proc/{first}/task/{first}/children").read_text().split()
                kill(int(children[which]))
                wait_for_answer()

    def test_the_endpoint_speaks_http_and_tls_without_rights(self):
        def renew():
            made = subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256",
                                   "-nodes", "-subj", "/CN=n1", "-keyout", "-"], capture_output=True, text=True).stdout
            pathlib.Path(certificate).write_text(made)
            return made

        def shows(made):
            with contextlib.suppress(OSError):
                return ssl.get_server_certificate(("127.0.0.1", ENDPOINT), timeout=5) in made

        certificate = "/run/systole/endpoint.pem"
        renew()
        self.addCleanup(self.endpoint, "stop")
        self.assertEqual(self.endpoint("start", certificate=certificate).returncode, 0)
        wait_until(lambda: status_of(f"https://127.0.0.1:{ENDPOINT}/") == 503, PATIENCE, "an answer", 0.2)
        server = pathlib.Path(f"/proc/{self.endpoints_server()}")
        for fact in (rf"Uid:(\s+{NOBODY}){{4}}", r"CapPrm:\s+0+\n", r"NoNewPrivs:\s+1"):
            self.assertRegex((server / "status").read_text(), fact)
        self.assertFalse((server / "root/etc").exists())
        made = renew()
        wait_until(lambda: shows(made), PATIENCE, "the renewed certificate", 0.2)


if __name__ == "__main__":
    unittest.main(verbosity=2)
