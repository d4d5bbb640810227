# SPDX-License-Identifier: GPL-2.0-or-later
"""Nodes with MariaDB servers that no resource manages, and a test case for them. There is no crmd: the tests call the
agent as a cluster would call it."""
import json
import os
import pathlib
import shutil
import signal
import subprocess
import sys
import tempfile
import unittest

from harness import mariadb
from harness.machines import Machines
from harness.programs import SOURCES, build_folder
from harness.waiting import Failure, wait_until

AGENT = "/usr/lib/ocf/resource.d/systole/mysql-replication"
TOOLS = SOURCES / "tests/agents/mysql/tools"
PASSWORD = "se'cret"
SYSTEM = "/usr/sbin:/usr/bin:/sbin:/bin"
PATIENCE = 120  # s
NEVER = "-INFINITY"
DEGRADED = 190
DATABASE_SQL = """FLUSH PRIVILEGES;
CREATE USER repl@'10.77.%' IDENTIFIED BY 'se''cret';
GRANT REPLICATION SLAVE ON *.* TO repl@'10.77.%';
CREATE DATABASE d;
CREATE TABLE d.t(k INT PRIMARY KEY, v INT) ENGINE=InnoDB;
CREATE USER watcher@localhost IDENTIFIED BY 'watch';
GRANT SLAVE MONITOR, BINLOG MONITOR, PROCESS, SELECT ON *.* TO watcher@localhost;
"""


class Answer:
    def __init__(self, done):
        self.code, self.out, self.err = done.returncode, done.stdout, done.stderr


class Server:
    """The mariadbd of a node."""
    port = 3306

    def __init__(self, rig, node, home):
        self.rig, self.node, self.home = rig, node, home
        self.address, self.id = rig.address(node), rig.octet(node)
        self.pid = None  # in the node

    def at(self, *command, **more):
        return self.rig.at(self.node, *command, **more)

    @property
    def socket(self):
        return f"{self.home}/socket"

    def start(self, *options):
        base = ["mariadbd", "--no-defaults", "--user=root", f"--datadir={self.home}/data",
                f"--socket={self.socket}", f"--port={self.port}", f"--bind-address={self.address}",
                f"--pid-file={self.home}/pid", f"--log-error={self.home}/error.log", f"--server-id={self.id}",
                f"--tmpdir={self.home}/tmp", "--log-bin=bin", "--relay-log=relay", "--log-slave-updates",
                "--binlog-format=ROW", "--gtid-strict-mode=ON", "--skip-name-resolve", "--skip-slave-start",
                "--innodb-buffer-pool-size=32M", "--innodb-log-file-size=16M", "--innodb-flush-log-at-trx-commit=0",
                "--slave-net-timeout=10", "--sync-binlog=0"]
        in_background = ("sh", "-c", f'"$@" </dev/null >>{self.home}/error.log 2>&1 & echo $!', "sh")
        self.pid = int(self.at(*in_background, *base, *options).stdout)
        wait_until(lambda: self.answers() or not self.runs(), 60, "mariadbd to start", state=self.error_log)
        if not self.runs():
            raise Failure(f"mariadbd did not start: {self.error_log()}")
        return self

    def error_log(self):
        return pathlib.Path(self.home, "error.log").read_text()[-2000:]

    def answers(self):
        return self.client("SELECT 1").returncode == 0

    def client(self, statement, *options):
        return subprocess.run([*mariadb.client(self.socket), "-N", "-B", *options, "-e", statement], text=True,
                              capture_output=True, timeout=60)

    def sql(self, statement):
        done = self.client(statement)
        if done.returncode != 0:
            raise Failure(f"{statement}: {done.stderr}")
        return done.stdout.strip()

    def slave(self, column):
        done = subprocess.run([*mariadb.client(self.socket), "-e", "SHOW SLAVE STATUS\\G"], text=True,
                              capture_output=True, timeout=60)
        for line in done.stdout.splitlines():
            name, _, value = line.strip().partition(":")
            if name == column:
                return value.strip()
        return ""

    def runs(self):
        return os.path.exists(f"/proc/{self.rig.pid(self.node)}/root/proc/{self.pid}")

    def signal(self, number):
        self.at("kill", f"-{int(number)}", self.pid)

    def end(self):
        self.end_by(signal.SIGTERM)

    def kill(self):
        self.end_by(signal.SIGKILL)

    def end_by(self, number):
        self.signal(number)
        wait_until(lambda: not self.runs(), 60, "mariadbd to end", 0.01)


class Unmanaged(Machines):
    """n1 is the primary, and the others replicate from it."""
    tools, agents = (), ("mysql-replication",)

    def __init__(self, build, nodes):
        super().__init__(build, f"um{os.getpid()}", nodes)
        self.root = self.stage / "files"  # has the same path on this machine and in all nodes
        self.servers = {node: Server(self.rig, node, f"{self.root}/{node}") for node in self.names}
        self.primary, self.replica = self.servers["n1"], self.servers["n2"]

    def boot(self, datadir):
        """Switches the nodes on. Each has a copy of the datadir."""
        self.create()
        for node, server in self.servers.items():
            os.makedirs(f"{server.home}/tmp")
            shutil.copytree(datadir, f"{server.home}/data")
            self.rig.poweron(node)
            self.at(node, "mount", "--bind", "--mkdir", "/opt/systole/files", self.root)

    def follow(self, node, more="MASTER_USE_GTID=slave_pos", read_only=True):
        server = self.servers[node]
        server.sql(f"SET GLOBAL read_only={1 if read_only else 0}; "
                   f"CHANGE MASTER TO MASTER_HOST='{self.primary.address}', MASTER_PORT={self.primary.port}, "
                   f"MASTER_USER='repl', MASTER_PASSWORD='se''cret', "
                   f"MASTER_CONNECT_RETRY=1, MASTER_HEARTBEAT_PERIOD=1, {more}; START SLAVE")
        wait_until(lambda: server.slave("Slave_IO_Running") == "Yes", PATIENCE, f"{node} to connect to the primary",
                   state=lambda: server.slave("Last_IO_Error"))

    def catch_up(self, node="n2"):
        """Waits until the node has applied all transactions of the primary."""
        position = self.primary.sql("SELECT @@gtid_binlog_pos")
        wait_until(lambda: self.servers[node].sql("SELECT @@gtid_slave_pos") == position, PATIENCE,
                   f"{node} to apply everything")

    def environment(self, node, params):
        home = self.servers[node].home
        base = {"state": f"{home}/state", "socket": self.servers[node].socket, "user": "root",
                "replication_user": "repl", "replication_passwd": PASSWORD,
                "promotion_score_of": "db", "dwell": "1s", "sql_timeout": "10s"}
        reskeys = {f"OCF_RESKEY_{name}": str(value) for name, value in {**base, **params}.items()}
        return {"PATH": f"{TOOLS}:{SYSTEM}", "FAKE_CLUSTER": f"{self.root}/cluster", "FAKE_NODE": node,
                "HA_RSCTMP": f"{home}/tmp", "HA_LOGFILE": f"{home}/agent.log", "OCF_ROOT": "/usr/lib/ocf",
                "OCF_RESOURCE_INSTANCE": "watch:0", "OCF_RESKEY_crm_feature_set": "3.16.1",
                "OCF_RESKEY_CRM_meta_on_node": node, "OCF_RESKEY_CRM_meta_timeout": "60000",
                "OCF_RESKEY_CRM_meta_interval": "2000", **reskeys}

    def call(self, node, action, **params):
        return self.run(node, self.environment(node, params), AGENT, action)

    def run(self, node, environment, *command):
        variables = (f"{name}={value}" for name, value in environment.items())
        return Answer(subprocess.run(self.rig.enter(node, "env", "-i", *variables, *command), text=True,
                                     capture_output=True, timeout=60))

    def attribute(self, node, name):
        path = pathlib.Path(self.root, "cluster", node, name)
        return path.read_text() if path.exists() else None

    def set_attribute(self, node, name, value):
        path = pathlib.Path(self.root, "cluster", node, name)
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(value)

    def tool_calls(self):
        path = pathlib.Path(self.root, "cluster/calls")
        return len(path.read_text().splitlines()) if path.exists() else 0

    def memory(self, node):
        path = pathlib.Path(self.servers[node].home, "state")
        return json.loads(path.read_text() or "{}")

    def log(self, node):
        path = pathlib.Path(self.servers[node].home, "agent.log")
        return path.read_text() if path.exists() else ""


class Case(unittest.TestCase):
    """Starts fresh servers for each test. The agent runs only where a test calls watch()."""

    build = None
    count, options = 2, ()

    @classmethod
    def setUpClass(cls):
        folder = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory(dir="/dev/shm")))
        cls.datadir = folder / "data"
        mariadb.create_database(cls.datadir, DATABASE_SQL, folder / "log")

    def start_server(self, server):
        server.start(*self.options)

    def setUp(self):
        self.nodes = Unmanaged(self.build, self.count)
        self.addCleanup(self.close)
        self.nodes.boot(self.datadir)
        self.primary, self.replica = self.nodes.primary, self.nodes.replica
        for server in self.nodes.servers.values():
            self.start_server(server)
        for node in self.nodes.names[1:]:
            self.nodes.follow(node)
        self.primary.sql("INSERT INTO d.t VALUES (1, 1), (2, 2)")
        self.nodes.catch_up()

    def close(self):
        outcome = self._outcome
        failed = any(problem for _, problem in getattr(outcome, "errors", [])) or \
            any(test is self for test, _ in outcome.result.failures + outcome.result.errors)
        if failed:
            for node in self.nodes.servers:
                print(f"--- {node}\n{self.nodes.log(node)}", file=sys.stderr)
        self.nodes.rig.down()

    def watch(self, *nodes, **params):
        for node in nodes or ("n2",):
            answer = self.nodes.call(node, "start", **params)
            self.assertEqual(answer.code, 0, answer.err)

    def monitor(self, node="n2", **params):
        return self.nodes.call(node, "monitor", **params)

    def expect(self, condition, code, readable, score, node="n2", **params):
        answer = self.monitor(node, **params)
        memory = self.nodes.memory(node)
        seen = (memory.get("condition"), answer.code, self.nodes.attribute(node, "readable"),
                self.nodes.attribute(node, "master-db"))
        self.assertEqual(seen, (condition, code, readable, score), f"{answer.err}\n{memory}")
        return answer

    def healthy(self, **params):
        wait_until(lambda: self.replica.slave("Slave_IO_Running") == "Yes", PATIENCE, "the replica to connect")
        self.watch("n2", **params)
        self.expect("replicating", 0, "1", "100", **params)

    def hold(self, count, *options, first=""):
        """Opens this many connections that only sleep."""
        client = self.nodes.rig.enter("cl", "mariadb", "--no-defaults", *options, "-e", first + "SELECT SLEEP(60)")
        holders = [subprocess.Popen(client, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL) for _ in range(count)]
        self.addCleanup(lambda: [(holder.kill(), holder.wait()) for holder in holders])

    def fill(self, server, *options):
        """Occupies the server's connections, so that no other client can connect."""
        self.hold(14, *options)
        held = "SELECT COUNT(*) FROM information_schema.PROCESSLIST WHERE INFO = 'SELECT SLEEP(60)'"
        wait_until(lambda: server.sql(held) == "14", PATIENCE, "all clients to be connected")
        server.sql("SET GLOBAL max_connections=10")

    def wait_slave(self, column, value):
        wait_until(lambda: self.replica.slave(column) == value, PATIENCE, f"{column} to be {value!r}",
                   state=lambda: repr(self.replica.slave(column)))


def main(usage):
    if len(sys.argv) < 2:
        sys.exit(usage)
    if shutil.which("mariadbd", path="/usr/sbin:/usr/bin") is None or os.geteuid() != 0:
        print("skipped: needs root and mariadbd (Debian package mariadb-server-core)")
        sys.exit(77)
    Case.build = build_folder()
    unittest.main(verbosity=2)
