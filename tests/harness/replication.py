# SPDX-License-Identifier: GPL-2.0-or-later
"""MariaDB servers that no resource manages, each with its own datadir, socket and loopback address, and a test case for
them. The agent is called as a cluster would call it. Rig.close() kills the servers and deletes all files."""
import os
import pathlib
import shutil
import signal
import subprocess
import sys
import tempfile
import unittest

from harness import mariadb
from harness.programs import SOURCES
from harness.waiting import Failure, wait_until

TOOLS = SOURCES / "tests/agents/mysql/tools"
PASSWORD = "se'cret"
SYSTEM = "/usr/sbin:/usr/bin:/sbin:/bin"
PATIENCE = 120  # s
NEVER = "-INFINITY"
DEGRADED = 190


class Answer:
    def __init__(self, done):
        self.code, self.out, self.err = done.returncode, done.stdout, done.stderr


class Server:
    """A mariadbd process."""

    def __init__(self, home, address, port, server_id):
        self.home, self.address, self.port, self.id = home, address, port, server_id
        self.process = None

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
        with open(f"{self.home}/error.log", "a") as log:
            self.process = subprocess.Popen([*base, *options], stdout=log, stderr=log, cwd=self.home)
        wait_until(lambda: self.answers() or self.process.poll() is not None, 60, "mariadbd to start",
                   state=self.error_log)
        if self.process.poll() is not None:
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

    def signal(self, number):
        os.kill(self.process.pid, number)

    def kill(self):
        if self.process is None:
            return
        self.process.send_signal(signal.SIGKILL)
        self.process.wait()
        self.process = None

    def end(self):
        self.process.send_signal(signal.SIGTERM)
        self.process.wait()
        self.process = None


class Rig:
    """Nodes n1, n2, …: n1 is the primary, and the others replicate from it."""

    template = None

    def __init__(self, agent, count=2, options=(), replica_options=(), before_start=None):
        self.agent = agent
        self.root = tempfile.mkdtemp(prefix="systole-replication-test-")
        port = 30000 + os.getpid() % 10000
        self.servers = {}
        try:
            for number in range(1, count + 1):
                home = f"{self.root}/n{number}"
                os.makedirs(f"{home}/tmp")
                shutil.copytree(f"{self.fresh_database()}/data", f"{home}/data")
                server = Server(home, f"127.0.{1 + os.getpid() % 200}.{number}", port, number)
                self.servers[f"n{number}"] = server
                if before_start is not None:
                    before_start(server)
                server.start(*options, *(replica_options if number > 1 else ()))
            self.primary, self.replica = self.servers["n1"], self.servers.get("n2")
            for node in list(self.servers)[1:]:
                self.follow(node)
        except BaseException:
            self.close()
            raise

    @classmethod
    def fresh_database(cls):
        """Creates the template of all datadirs, once per program. forget_database() deletes it."""
        if cls.template is None:
            folder = tempfile.mkdtemp(prefix="systole-replication-template-")
            cls.template = folder
            setup = "FLUSH PRIVILEGES;\nCREATE USER repl@'127.%' IDENTIFIED BY 'se''cret';\n" \
                    "GRANT REPLICATION SLAVE ON *.* TO repl@'127.%';\nCREATE DATABASE d;\n" \
                    "CREATE TABLE d.t(k INT PRIMARY KEY, v INT) ENGINE=InnoDB;\n" \
                    "CREATE USER watcher@localhost IDENTIFIED BY 'watch';\n" \
                    "GRANT SLAVE MONITOR, BINLOG MONITOR, PROCESS, SELECT ON *.* TO watcher@localhost;\n"
            mariadb.create_database(pathlib.Path(folder, "data"), setup, pathlib.Path(folder, "log"))
        return cls.template

    @classmethod
    def forget_database(cls):
        if cls.template is not None:
            shutil.rmtree(cls.template, ignore_errors=True)
            cls.template = None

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
                "replication_port": str(self.primary.port), "promotion_score_of": "db", "dwell": "1s",
                "sql_timeout": "10s", "repair": "none"}
        reskeys = {f"OCF_RESKEY_{name}": str(value) for name, value in {**base, **params}.items()}
        return {"PATH": f"{TOOLS}:{SYSTEM}", "FAKE_CLUSTER": f"{self.root}/cluster", "FAKE_NODE": node,
                "HA_RSCTMP": f"{home}/tmp", "HA_LOGFILE": f"{home}/agent.log", "OCF_ROOT": "/usr/lib/ocf",
                "OCF_RESOURCE_INSTANCE": "watch:0", "OCF_RESKEY_crm_feature_set": "3.16.1",
                "OCF_RESKEY_CRM_meta_on_node": node, "OCF_RESKEY_CRM_meta_timeout": "60000",
                "OCF_RESKEY_CRM_meta_interval": "2000", **reskeys}

    def call(self, node, action, **params):
        return Answer(subprocess.run([self.agent, action], env=self.environment(node, params), text=True,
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
        return dict(line.split("=", 1) for line in path.read_text().splitlines() if "=" in line)

    def log(self, node):
        path = pathlib.Path(self.servers[node].home, "agent.log")
        return path.read_text() if path.exists() else ""

    def close(self):
        for node, server in self.servers.items():
            beat = pathlib.Path(server.home, "state.heartbeat")
            if beat.exists():  # the heartbeat's writer, if a test failed before it stopped the agent
                try:
                    os.kill(int(beat.read_text().split()[0]), signal.SIGKILL)
                except (OSError, ValueError, IndexError):
                    pass
            if server.process is not None:
                server.process.send_signal(signal.SIGCONT)
                server.kill()
        for server in self.servers.values():
            if os.path.ismount(f"{server.home}/small"):
                subprocess.run(["umount", "-l", f"{server.home}/small"], check=False)
        shutil.rmtree(self.root, ignore_errors=True)


class Case(unittest.TestCase):
    """Starts fresh servers for each test. The agent runs only where a test calls watch()."""

    agent = ""
    count, options, replica_options = 2, (), ()
    before_start = None

    def setUp(self):
        self.rig = Rig(self.agent, self.count, self.options, self.replica_options, self.before_start)
        self.addCleanup(self.close)
        self.primary, self.replica = self.rig.primary, self.rig.replica
        self.primary.sql("INSERT INTO d.t VALUES (1, 1), (2, 2)")
        self.rig.catch_up()

    def close(self):
        outcome = self._outcome
        failed = any(problem for _, problem in getattr(outcome, "errors", [])) or \
            any(test is self for test, _ in outcome.result.failures + outcome.result.errors)
        if failed:
            for node in self.rig.servers:
                print(f"--- {node}\n{self.rig.log(node)}", file=sys.stderr)
        self.rig.close()

    def watch(self, *nodes, **params):
        for node in nodes or ("n2",):
            answer = self.rig.call(node, "start", **params)
            self.assertEqual(answer.code, 0, answer.err)

    def monitor(self, node="n2", **params):
        return self.rig.call(node, "monitor", **params)

    def expect(self, condition, code, readable, score, node="n2", **params):
        answer = self.monitor(node, **params)
        memory = self.rig.memory(node)
        seen = (memory.get("condition"), answer.code, self.rig.attribute(node, "readable"),
                self.rig.attribute(node, "master-db"))
        self.assertEqual(seen, (condition, code, readable, score), f"{answer.err}\n{memory}")
        return answer

    def healthy(self, **params):
        wait_until(lambda: self.replica.slave("Slave_IO_Running") == "Yes", PATIENCE, "the replica to connect")
        self.watch("n2", **params)
        self.expect("replicating", 0, "1", "100", **params)

    def hold(self, count, *options, first=""):
        """Opens this many connections that only sleep."""
        holders = [subprocess.Popen(["mariadb", "--no-defaults", *options, "-e", first + "SELECT SLEEP(60)"],
                                    stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL) for _ in range(count)]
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
    Case.agent = os.path.abspath(sys.argv.pop(1))
    try:
        unittest.main(verbosity=2)
    finally:
        Rig.forget_database()
