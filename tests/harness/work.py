# SPDX-License-Identifier: GPL-2.0-or-later
"""The systems that `./run bench work` compares. All have the same data and settings, and flush their logs at each
commit. n1 and n2 have servers; n3 votes, or is the third member of a group."""
import os
import pathlib
import re
import shutil
import subprocess
import time

from harness import mariadb, mysql
from harness.cluster import VIP, Cluster
from harness.delay_line import DelayLine
from harness.lossless.grounds import CrmdGrounds
from harness.programs import find_program
from harness.waiting import Failure, wait_until

DEADTIME = 1000  # ms
SETTINGS = "innodb-buffer-pool-size = 1G\nmax-connections = 2500\nmax-prepared-stmt-count = 1000000\n"
LOG_SIZE = {"mariadb": "innodb-log-file-size = 256M\n", "mysql": "innodb-redo-log-capacity = 256M\n"}
# Without the rights that `systole mysql create` grants, the comparison and the canary would not run, and cost nothing.
DATABASE_SQL = mariadb.DATABASE_SQL + """CREATE DATABASE sbtest;
GRANT ALL ON sbtest.* TO app@'%';
GRANT SELECT, PROCESS, REPLICATION CLIENT ON *.* TO repl@'%';
CREATE DATABASE systole;
CREATE TABLE systole.canary (id INT PRIMARY KEY, written DATETIME(6));
INSERT INTO systole.canary (id) VALUES (1);
GRANT UPDATE ON systole.* TO repl@'%';
"""
CPU_CGROUPS = pathlib.Path("/sys/fs/cgroup/cpu")  # version 1; with version 2, the node's own cgroup has the controller


def sysbench(tables, rows, *options, script="oltp_write_only"):
    return ["sysbench", script, "--mysql-user=app", "--mysql-password=app", "--rand-type=uniform",
            f"--tables={tables}", f"--table-size={rows}", *options]


def make_template(folder, product, tables, rows):
    """Creates a database with sysbench's tables, unless the folder has it already."""
    if folder.exists():
        return
    work = pathlib.Path("/var/tmp") / f"systole-{folder.name}"  # the path of a socket must be short
    shutil.rmtree(work, ignore_errors=True)
    work.mkdir()
    data, socket = work / "data", work / "socket"
    (mysql if product == "mysql" else mariadb).create_database(data, DATABASE_SQL, work / "log")
    program = [mysql.prefix() / "bin/mysqld", "--no-defaults", "--mysqlx=OFF"] if product == "mysql" else \
        ["mariadbd", "--no-defaults"]
    with subprocess.Popen([*program, "--user=root", f"--datadir={data}", f"--socket={socket}", "--skip-networking",
                           "--skip-log-bin", "--innodb-buffer-pool-size=1G", "--innodb-flush-log-at-trx-commit=0",
                           f"--log-error={work}/server.err"]) as server:
        try:
            wait_until(socket.exists, 120, "the server to start", 0.2)
            # With several threads, sysbench ignores that one of them has failed.
            subprocess.run(sysbench(tables, rows, f"--mysql-socket={socket}", "--mysql-user=root", "--mysql-password=",
                                    "prepare"), check=True, capture_output=True)
        finally:
            server.terminate()
    (data / "auto.cnf").unlink(missing_ok=True)
    folder.parent.mkdir(parents=True, exist_ok=True)
    shutil.move(data, folder)
    shutil.rmtree(work)


class Contender:
    """What the benchmark needs of each system, in addition to Cluster."""
    fails_over = False
    options = ""  # for my.cnf
    flush_ms = 0  # the least that a flush takes on its nodes

    def fill(self, template):
        if self.flush_ms:
            shutil.copy(find_program(self.build, f"flush_{self.flush_ms}ms.so"), self.stage / "slow_flush.so")
        for node in self.names:
            if self.flush_ms:
                self.rig.disk(node, "etc/ld.so.preload").write_text("/opt/systole/slow_flush.so\n")
            with open(self.rig.disk(node, "etc/mysql/my.cnf"), "a") as file:
                file.write("\n" + SETTINGS + LOG_SIZE[self.product] + self.options.format(
                    node=self.rig.address(node), all=",".join(self.rig.address(each) for each in self.names)))
            datadir = self.rig.disk(node, "var/lib/mysql")
            subprocess.run(["cp", "-a", f"{template}/.", datadir], check=True)
            user, group = self.rig.mysql_account(self.rig.disk(node, "etc"))
            subprocess.run(["chown", "-R", f"{user}:{group}", datadir], check=True)
        subprocess.run(["sync"], check=True)

    def run(self, node, statement, seconds=600):
        if self.sql(node, statement, seconds) is None:
            raise Failure(f"'{statement}' has failed on {node}")

    def await_second(self):
        """Waits until the second server has applied all that was written so far."""
        mark = time.monotonic_ns() // 10**6 % 2**31
        self.run(self.first, f"REPLACE INTO sbtest.sbtest1 (id, k) VALUES (-1, {mark})")
        question = "SELECT k FROM sbtest.sbtest1 WHERE id = -1"
        wait_until(lambda: self.sql(self.second or self.first, question) == [[str(mark)]], 3600, "the last write", 0.1)

    def processor_times(self):
        """Returns seconds: what each server has used, and how long this machine's processors were idle or stolen."""
        machine = [int(each) for each in pathlib.Path("/proc/stat").read_text().split()[1:9]]
        ticks = {"idle": machine[3] + machine[4], "stolen": machine[7]}
        for name, node in (("first", self.first), ("second", self.second)):
            if node:
                fields = pathlib.Path(f"/proc/{self.server(node)}/stat").read_text().rpartition(")")[2].split()
                ticks[name] = int(fields[11]) + int(fields[12])
        ticks["others"] = sum(machine) - sum(ticks.values())
        return {name: value / os.sysconf("SC_CLK_TCK") for name, value in ticks.items()}

    def limit_processor(self, node, share):
        """Gives the node's server this share of one processor."""
        if not CPU_CGROUPS.is_dir():
            return (self.rig.cgroup(node) / "cpu.max").write_text(f"{round(share * 20000)} 20000")
        self.limited = CPU_CGROUPS / f"systole-{self.rig.prefix}"
        self.limited.mkdir(exist_ok=True)
        (self.limited / "cpu.cfs_period_us").write_text("20000")
        (self.limited / "cpu.cfs_quota_us").write_text(str(round(share * 20000)))
        return (self.limited / "cgroup.procs").write_text(str(self.server(node)))

    def delay_network(self, round_trip):
        self.delay_line = DelayLine(self.rig, self.names, round_trip)

    def stop(self, keep=False):
        if hasattr(self, "delay_line"):
            self.delay_line.stop()
        super().stop(keep)
        if hasattr(self, "limited"):
            self.limited.rmdir()


class Systole(Contender, CrmdGrounds):
    """Two servers and a witness, with the default durability, lossless."""
    fails_over = True
    address = address_after_failover = VIP

    def __init__(self, build, logs):
        super().__init__(build, "work", logs, "witness", DEADTIME, 2)

    def begin(self, template):
        self.prepare()
        self.fill(template)
        for node in (*self.names, self.voter):
            self.rig.poweron(node)
        self.load_configuration()
        self.first = wait_until(self.redundant, 180, "a primary and a replica in sync", 0.2, self.summary)
        self.second = self.other(self.first)
        self.at(self.first, "systole", "wait", "--timeout", 60)


class SystoleOnMysql(Systole):
    product = "mysql"


class Alone(Contender, Cluster):
    servers, first, second = 1, "n1", None

    def __init__(self, build, logs):
        super().__init__(build, "work", logs, 3)
        self.address, self.address_after_failover = self.rig.address("n1"), self.rig.address("n2")

    def begin(self, template):
        self.lay_out("/bin/true", "")
        for node in self.names:
            self.rig.poweron(node)
        self.names = self.names[:self.servers]
        self.fill(template)
        self.connect()

    def launch(self, node, *options):
        self.at(node, "install", "-d", "-o", "mysql", "/run/mysqld")
        self.background(f"server-{node}", node, "mysqld" if self.is_mysql else "mariadbd",
                        "--defaults-file=/etc/mysql/my.cnf", "--user=mysql", *options)
        wait_until(lambda: self.sql(node, "SELECT 1"), 120, f"the server on {node}", 0.2)

    def connect(self):
        self.launch("n1")


class AloneOnMysql(Alone):
    product = "mysql"


class Asynchronous(Alone):
    """A plain pair, with as many appliers as Systole has. No commit waits for the replica."""
    servers, second = 2, "n2"
    options = "slave-parallel-threads = 16\nslave-parallel-mode = optimistic\n"

    def connect(self, *options):
        self.launch("n1", *options)
        self.launch("n2")
        self.run("n2", f"CHANGE MASTER TO MASTER_HOST='{self.address}', MASTER_USER='repl', MASTER_PASSWORD='repl', "
                       "MASTER_USE_GTID=slave_pos; START SLAVE")


class AsynchronousOnMysql(Asynchronous):
    product = "mysql"
    options = "gtid-mode = ON\nenforce-gtid-consistency\nreplica-parallel-workers = 16\n"


class SemiSync(Asynchronous):
    """The replica acknowledges without flushing its relay log."""
    options = Asynchronous.options + ("rpl-semi-sync-slave-enabled\nrpl-semi-sync-master-wait-point = AFTER_SYNC\n"
                                      "rpl-semi-sync-master-timeout = 1000000\n")

    def connect(self):
        super().connect("--rpl-semi-sync-master-enabled")
        wait_until(lambda: self.semi_sync_clients("n1"), 30, "the replica to acknowledge", 0.2)


class Galera(Alone):
    """Two servers and an arbitrator, with the default timeouts."""
    servers, second, fails_over = 2, "n2", True
    timeouts = ""
    # The second server begins with a copy of the first, so the script for a state transfer only reports the position.
    NO_TRANSFER = ('#!/bin/sh\ncase "$*" in *joiner*) echo ready $(hostname -i):1; sleep 3; echo {0} 0;; '
                   '*) echo done {0};; esac\n')

    @property
    def options(self):
        return ("wsrep-on\nwsrep-provider = /usr/lib/galera/libgalera_smm.so\nwsrep-cluster-name = work\n"
                "wsrep-cluster-address = gcomm://{all}\nwsrep-node-address = {node}\nwsrep-slave-threads = 16\n"
                f"wsrep-sst-method = same\ninnodb-autoinc-lock-mode = 2\nwsrep-provider-options = '{self.timeouts}'\n")

    @classmethod
    def copy_state(cls, cluster, nodes):
        first, second = (cluster.rig.disk(node, "var/lib/mysql") for node in nodes)
        subprocess.run(["cp", "-a", f"{first}/.", second], check=True)
        cls.note_position(cluster, first)

    @classmethod
    def note_position(cls, cluster, datadir):
        script = cluster.stage / "bin/wsrep_sst_same"
        position = re.findall(r"(?m)^(?:uuid|seqno): +(\S+)", (datadir / "grastate.dat").read_text())
        script.write_text(cls.NO_TRANSFER.format(":".join(position)))
        script.chmod(0o755)

    def await_members(self, count):
        size = "SHOW STATUS LIKE 'wsrep_cluster_size'"
        wait_until(lambda: self.sql("n2", size) == [["wsrep_cluster_size", str(count)]], 60, f"{count} members", 0.2)

    def connect(self):
        self.launch("n1", "--wsrep-new-cluster")
        self.run("n1", "SHUTDOWN")
        self.children.pop("server-n1").wait(120)
        self.copy_state(self, self.names)
        self.launch("n1", "--wsrep-new-cluster")
        self.launch("n2")
        self.await_members(2)
        self.background("arbitrator", "n3", "env", "-C", "/tmp", "garbd", "--group", "work", "--address",
                        f"gcomm://{self.address}", *(["--options", self.timeouts] if self.timeouts else []))
        self.await_members(3)
        time.sleep(1)


class TunedGalera(Galera):
    """It suspects a node after Systole's deadtime."""
    timeouts = ("evs.keepalive_period=PT0.2S;evs.inactive_check_period=PT0.1S;evs.suspect_timeout=PT1S;"
                "evs.join_retrans_period=PT0.2S;evs.inactive_timeout=PT3S;gmcast.peer_timeout=PT1S")


class GroupReplication(Alone):
    """Three MySQL servers, because it has no arbitrator. Clients would need a router to follow a failover."""
    product, servers, second = "mysql", 3, "n2"
    options = ("gtid-mode = ON\nenforce-gtid-consistency\nplugin-load-add = group_replication.so\n"
               "report-host = {node}\ngroup-replication-group-name = 5157013e-0000-4000-8000-000000000002\n"
               "group-replication-start-on-boot = OFF\ngroup-replication-local-address = {node}:33061\n"
               "group-replication-group-seeds = 10.77.0.1:33061\ngroup-replication-recovery-get-public-key\n")

    def connect(self):
        for node in self.names:
            self.launch(node)
            self.run(node, f"SET GLOBAL group_replication_bootstrap_group={int(node == 'n1')}; "
                           "START GROUP_REPLICATION USER='repl', PASSWORD='repl'")
        online = "SELECT COUNT(*) FROM performance_schema.replication_group_members WHERE MEMBER_STATE = 'ONLINE'"
        wait_until(lambda: self.sql("n1", online) == [["3"]], 120, "three members", 0.5)


SYSTEMS = {"alone": Alone, "async": Asynchronous, "semi-sync": SemiSync, "galera": Galera, "galera-tuned": TunedGalera,
           "systole": Systole, "mysql-alone": AloneOnMysql, "mysql-async": AsynchronousOnMysql,
           "mysql-group": GroupReplication, "systole-mysql": SystoleOnMysql}
