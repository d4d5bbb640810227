# SPDX-License-Identifier: GPL-2.0-or-later
"""The clusters that the applications use, each with the commands that its administrator would run."""
import os
import re
import signal
import socket
import time

from harness import work
from harness.clients.applications import SHOP_SQL
from harness.cluster import VIP, Cluster
from harness.lossless.grounds import CrmdGrounds, PacemakerGrounds, ShellGrounds
from harness.waiting import Failure, wait_until

DEADTIME = 3000  # ms, the default of Systole and of Corosync
TIMEOUT = 120  # s for each step
PREFIX = f"app{os.getpid()}"


class Shop:
    """Adds the applications' database to a Cluster."""
    address = VIP
    options = ""  # for my.cnf

    def make_databases(self):
        self.database_sql += SHOP_SQL
        for node in self.names:
            with open(self.rig.disk(node, "etc/mysql/my.cnf"), "a") as file:
                file.write("\nmax-connections = 500\n" + self.options.format(
                    node=self.rig.address(node), all=",".join(map(self.rig.address, self.names))))
        super().make_databases()

    def await_shutdown(self, node):
        wait_until(lambda: self.server(node) is None, TIMEOUT, f"the server on {node} to exit", 0.2)


class Managed(Shop):
    """A cluster manager runs the servers, and moves the address."""
    daemons = ()  # in the order in which systemd stops them

    def owner_of_address(self, primary):
        return primary

    def stop_service(self, node):
        for daemon in self.daemons:
            pid = self.at(node, "pgrep", "--oldest", "--exact", daemon).stdout.strip()
            self.at(node, "kill", pid)
            wait_until(lambda: not os.path.exists(f"/proc/{self.rig.pid(node)}/root/proc/{pid}"), TIMEOUT,
                       f"{daemon} on {node} to exit")

    def start_service(self, node):
        command = (self.rig.dir / node / "command").read_text()
        self.at(node, "sh", "-c", f"setsid --fork {command} </dev/null >>/var/log/console.log 2>&1")

    def boot(self, node):
        self.rig.poweron(node)

    def boot_all(self):
        for node in self.rig.nodes():
            self.boot(node)

    def recover_server(self, node):
        self.settle()
        self.forget_failures(node)

    def settle(self):
        """Returns the primary as soon as the cluster is redundant and idle."""
        return wait_until(lambda: self.redundant() and self.idle() and self.primary(), TIMEOUT,
                          "a primary and a replica in sync", 0.3, self.summary)


class Systole(Managed, CrmdGrounds):
    daemons = ("crmd",)

    def __init__(self, build, logs):
        super().__init__(build, PREFIX, logs, "witness", DEADTIME, 2)

    def idle(self):
        return self.at("n1", "systole", "wait", "--timeout", 10, check=False).returncode == 0

    def standby(self, node):
        self.at(node, "timeout", TIMEOUT, "systole", "standby", node)

    def end_standby(self, node):
        self.at(node, "timeout", TIMEOUT, "systole", "standby", "--off", node)


class SystoleOnMysql(Systole):
    product = "mysql"


class UnderPacemaker(Managed):
    daemons = ("pacemakerd", "corosync")

    def standby(self, node):
        self.at(node, "timeout", TIMEOUT, "crm_attribute", "--node", node, "--name", "standby", "--update", "on")

    def end_standby(self, node):
        self.at(node, "timeout", TIMEOUT, "crm_attribute", "--node", node, "--name", "standby", "--delete")


class OurAgents(UnderPacemaker, PacemakerGrounds):
    def __init__(self, build, logs):
        super().__init__(build, PREFIX, logs, DEADTIME)


class OurAgentsOnMysql(OurAgents):
    product = "mysql"


class ShellAgents(UnderPacemaker, ShellGrounds):
    def __init__(self, build, logs):
        super().__init__(build, PREFIX, logs, DEADTIME, "mariadb")

    def move_is_over(self, node):
        """Gives the new primary a promotion score. The agent does not, so the primary would move back."""
        self.settle()
        for each in self.names:
            self.at(node, "timeout", TIMEOUT, "crm_attribute", "--node", each, "--name", "master-db", "--lifetime",
                    "reboot", *(["--update", "100"] if each == node else ["--delete"]))
        super().move_is_over(node)


class Unmanaged(Shop, Cluster):
    """One server without a cluster manager."""
    tools = agents = ()
    machines = 1
    launch, run = work.Alone.launch, work.Alone.run

    def __init__(self, build, logs):
        super().__init__(build, PREFIX, logs, self.machines)

    def build_up(self):
        self.lay_out("/bin/true", "")
        for node in self.names:
            self.rig.poweron(node)
        self.names = self.names[:2]
        self.make_databases()
        self.connect()

    def connect(self):
        self.address = self.rig.address("n1")
        self.launch("n1")


# The checks have the intervals of docs/examples/haproxy.cfg. The map names the backend, and so the preferred server.
HAPROXY = """global
    stats socket {folder}/haproxy.sock level admin
defaults
    mode tcp
    timeout connect 2s
    timeout client 8h
    timeout server 8h
    timeout check 2s
    option redispatch
    option mysql-check user haproxy
    default-server check inter 1s fastinter 100ms downinter 200ms fall 2 rise 1 on-marked-down shutdown-sessions
frontend writer
    bind :3306
    use_backend %[str(primary),map({folder}/haproxy.map)]
backend n1
    server n1 {n1}:3306
    server n2 {n2}:3306 backup
backend n2
    server n2 {n2}:3306
    server n1 {n1}:3306 backup
"""
# The package with Galera's scripts would start a server on this machine. This one allows only incremental transfers.
INCREMENTAL_TRANSFER = """#!/bin/sh
case "$*" in
  *joiner*) echo ready $(hostname -i):1; sleep 1; echo {0} 0;;
  *--bypass*) echo done {0};;
  *) exit 1;;
esac
"""


class Galera(Unmanaged):
    """Two servers and an arbitrator. HAProxy runs on the gateway, which never fails, and uses one server at a time."""
    machines, timeouts, preferred = 3, "", "n1"
    options, await_members = work.Galera.options, work.Galera.await_members
    NO_TRANSFER = work.Galera.NO_TRANSFER
    database_sql = Cluster.database_sql + "CREATE USER haproxy@'%';\n"
    DRAIN = 1.5  # s

    def connect(self):
        self.address = self.rig.address("n1")
        work.Galera.connect(self)
        self.address, folder = self.rig.address("gw"), self.rig.dir
        (folder / "haproxy.map").write_text("primary n1\n")
        (folder / "haproxy.cfg").write_text(
            HAPROXY.format(folder=folder, **{node: self.rig.address(node) for node in self.names}))
        self.background("haproxy", "gw", "haproxy", "-f", folder / "haproxy.cfg")
        wait_until((folder / "haproxy.sock").exists, TIMEOUT, "HAProxy to start")

    def haproxy(self, command):
        with socket.socket(socket.AF_UNIX) as link, link.makefile() as answer:
            link.settimeout(TIMEOUT)
            link.connect(str(self.rig.dir / "haproxy.sock"))
            link.sendall(f"{command}\n".encode())
            return answer.read()

    def prefer(self, node):
        self.haproxy(f"set map {self.rig.dir}/haproxy.map primary {node}")
        self.preferred = node

    def is_synced(self, node):
        return self.sql(node, "SHOW STATUS LIKE 'wsrep_local_state'") == [["wsrep_local_state", "4"]]

    def primary(self):
        return next(filter(self.is_synced, (self.preferred, self.other(self.preferred))), None)

    def owner_of_address(self, primary):
        return "gw"

    def settle(self):
        wait_until(lambda: all(map(self.is_synced, self.names)) and ",DOWN" not in self.haproxy("show stat"), TIMEOUT,
                   "both servers to be in sync", 0.3)
        self.await_members(3)
        return self.preferred

    def move(self, source, target):
        """Sends new connections to the target, and closes the others after a while, because pools would keep them."""
        self.prefer(target)
        time.sleep(self.DRAIN)
        for backend in self.names:
            self.haproxy(f"shutdown sessions server {backend}/{source}")

    def move_is_over(self, node):
        """Does nothing, because a move leaves no constraint behind."""

    def standby(self, node):
        self.move(node, self.other(node))
        self.stop_service(node)

    def stop_service(self, node):
        self.rig.signal(self.server(node), signal.SIGTERM)
        self.await_shutdown(node)

    def position(self, node):
        """Returns the position of a server that is not running, as its systemd unit does before each start."""
        self.children.pop(f"server-{node}").wait(TIMEOUT)
        self.at(node, "timeout", TIMEOUT, "mariadbd", "--defaults-file=/etc/mysql/my.cnf", "--user=mysql",
                "--wsrep-recover")
        found = re.findall(r"Recovered position: ([-\w]+:\d+)", self.file(node, "var/log/mysql.log"))
        if not found:
            raise Failure(f"the server on {node} has not logged its position")
        return found[-1]

    def start_service(self, node, position=None):
        position = position or self.position(node)
        self.prefer(self.other(node))
        (self.stage / "bin/wsrep_sst_same").write_text(INCREMENTAL_TRANSFER.format(position))
        self.launch(node, f"--wsrep-start-position={position}")

    end_standby = recover_server = start_service

    def boot(self, node):
        self.rig.poweron(node)
        self.start_service(node)

    def boot_all(self):
        """Founds the cluster again on the server that is ahead, like an administrator who reacts at once."""
        for node in self.rig.nodes():
            self.rig.poweron(node)
            self.rig.disk(node, "var/lib/mysql/gvwstate.dat").unlink(missing_ok=True)
        positions = {node: self.position(node) for node in self.names}
        behind, ahead = sorted(self.names, key=lambda node: int(positions[node].split(":")[1]))
        self.at(ahead, "sed", "-i", "/safe_to_bootstrap/s/0/1/", "/var/lib/mysql/grastate.dat")
        self.prefer(ahead)
        self.launch(ahead, "--wsrep-new-cluster", f"--wsrep-start-position={positions[ahead]}")
        self.start_service(behind, positions[behind])
        self.children.pop("arbitrator").wait(TIMEOUT)
        self.background("arbitrator", "n3", "env", "-C", "/tmp", "garbd", "--group", "work", "--address",
                        f"gcomm://{self.rig.address(ahead)}")


SYSTEMS = {"systole": Systole, "systole-mysql": SystoleOnMysql, "pacemaker": OurAgents,
           "pacemaker-mysql": OurAgentsOnMysql, "pacemaker-shell": ShellAgents, "galera": Galera}
