#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Sets up a cluster with everything that can run in one, and compares each process's user and capabilities with the
table in docs/design/security.md. SYSTOLE_RENEW_GOLDEN=1 writes that table. On the way, strangers try the ports.

usage: privileges_test.py BUILD_FOLDER [unittest's arguments]"""
import collections
import contextlib
import json
import os
import pathlib
import re
import time
import unittest

from harness.cluster import VIP, Cluster
from harness.debian import USER_SQL, BareMachines
from harness.mariadb import MARIADB
from harness.page import Browser, PageCluster
from harness.programs import SOURCES, build_folder, logs_of
from harness.rig import run
from harness.scenarios import NEW, SPENT, Scenarios, given
from harness.sql_session import Session, socket_in
from harness.waiting import wait_until

BUILD = build_folder()
PATIENCE = 180  # s
PAGE = SOURCES / "docs/design/security.md"
IPC = "systole-pacemaker-ipc"
SHOWN = {"ann": "the one who logs in", "nobody": "user nobody"}
HEAD = "| process | user | capabilities | reads from |\n|---|---|---|---|\n"
CAPABILITIES = run("setpriv", "--list-caps").stdout.upper().split()
# A process is known by its pid file or its command, or as a fork of such a process, and by its user. The first match
# counts.
KNOWN = (
    (r"witness: crmd.*@root", "`crmd` on the witness", "UDP of any machine, up to the check of its seal; the nodes"),
    (r"crmd --confined@one", "scheduler, and queries of the CIB", "`crmd`"),
    (r"crmd@root", "`crmd`", "UDP of any machine, up to the check of its seal; the members; `haclient`"),
    (r"systole-guardian", "`systole-guardian`", "`crmd`"),
    (r"systole-pacemaker-ipc", "`systole-pacemaker-ipc`", "`haclient`"),
    (r"systole node add --serve@", "invitation", "its listener"),
    (r"systole node add --serve/fork@nobody", "invitation: listener", "**any machine**"),
    (r"systole join --witness --later", "witness that waits for the second node", "the inviting node"),
    (r"systole (join --address|mysql (join|reseed))", "commands that wait for a copy", "the nodes; the servers"),
    (r"systole-alerts@hacluster", "`systole-alerts`", "`crmd`; mail servers and webhooks"),
    (r"systole-alerts --run-programs", "runner of alert programs", "`systole-alerts`"),
    (r"sleep 601", "alert program", "`systole-alerts`"),
    (r"systole-web --.*@root", "health endpoint: supervisor and sampler", "its server; the local database"),
    (r"systole-web --.*/fork@", "health endpoint: server", "**any machine**"),
    (r"systole-web .*/fork/fork@ann", "web page: check of a password", "**a name and a password**, through PAM"),
    (r"systole-web .*/fork@systole-web", "web page: server", "**any machine**"),
    (r"systole-web .*/fork@hacluster", "web page: metrics", "its server; `crmd`"),
    (r"systole-web .*/fork@ann", "web page: session", "its server; `crmd`"),
    (r"systole-web [^/]*(/fork)?@root", "web page: supervisor, sampler, start of a session",
     "its server; the local database"),
    (r"(IPaddr|mysql|systole-database-agents) watch@", "agents' action `watch`", "the kernel; the local database"),
    (r"job IPaddr@", "helper of `IPaddr`", "**ARP and ICMP of the network**"),
    (r"mariadbd ", "database server, and side servers", "**its clients**; backups"),
    (r"job (helper|comparison)(/fork)?@root", "helper of `mysql`, its checks, and the comparison", "the servers"),
    (r"job proxy@|job (helper|comparison)/fork@mysql", "proxy, and checks of files", "the servers and their files"),
    (r"job donor@", "sender of a copy, which opens no port", "TLS of the receiver"),
    (r"\S+ copy@", "first copy", "its receiver; the servers"),
    (r"job repair@", "repair, and later copies", "its receiver; the servers"),
    (r"(\S+ copy|job repair)/fork@mysql", "receiver of a copy", "the nodes"),
    (r"job (archiver|backup)@", "archiver and backup", "their workers; the servers"),
    (r"job (archiver|backup)/fork@systole-backup", "workers of archiver and backup", "binary logs; backups"),
    (r"(mariadb-backup|mbstream|tar) .*@mysql", "`mariadb-backup`, `mbstream`, `tar`", "the server's files"),
)


class Everything(BareMachines, PageCluster):
    tools = (*PageCluster.tools, IPC)
    __init__ = Cluster.__init__

    def processes(self, node):
        """Returns {(pid, label, user, capabilities)}."""
        users = {line.split(":")[2]: line.split(":")[0] for line in self.file(node, "etc/passwd").splitlines()}
        jobs, found = {}, {}
        for path in pathlib.Path(f"/proc/{self.rig.pid(node)}/root/run/resource-agents").glob("*.pid"):
            with contextlib.suppress(OSError, IndexError):
                jobs[path.read_text().split()[0]] = "IPaddr" if "IPaddr" in path.name else path.name.split(".")[-2]
        for pid in self.rig.node_pids(node):
            with contextlib.suppress(OSError):
                status = dict(re.findall(r"(\w+):\t(.*)", pathlib.Path(f"/proc/{pid}/status").read_text()))
                command = pathlib.Path(f"/proc/{pid}/cmdline").read_text().replace("\0", " ").strip()
                found[pid] = status | {"command": re.sub(r"^\S*/", "", command)}

        def label(process):
            parent = found.get(int(process["PPid"]))
            if job := jobs.get(process["NSpid"].split()[-1]):
                return "job " + job
            if parent and parent["command"] == process["command"]:
                return label(parent) + "/fork"
            return "witness: " * (node == "n3" and process["command"].startswith("crmd")) + process["command"]

        def rights(process):
            user = ", ".join(sorted({users.get(uid, "one of its own") for uid in process["Uid"].split()}))
            names = [name for bit, name in enumerate(CAPABILITIES) if int(process["CapPrm"], 16) >> bit & 1]
            return user, "all" if process["CapPrm"] == init["CapPrm"] else " ".join(names) or "none"

        init = found[self.rig.pid(node)]
        return {(pid, label(each), *rights(each)) for pid, each in found.items()
                if each is not init and each["command"] not in ("", "sleep 86400")}  # zombies, and the rig's own


class Privileges(Scenarios):
    maxDiff = None

    @classmethod
    def setUpClass(cls):
        pair = cls.pair = Everything(BUILD, f"pv{os.getpid() % 10000}", logs_of(cls, BUILD), nodes=3)
        cls.seen = collections.defaultdict(set)
        cls.addClassCleanup(pair.stop)
        pair.lay_out("", "")
        for node in pair.names:
            pair.rig.poweron(node)
            pair.at(node, "systemd-sysusers", "-", data=(SOURCES / "system/systole.sysusers").read_text())
        pair.at_once(lambda node: node != "n3" and pair.install(node))
        pair.at("n1", *MARIADB, data=USER_SQL)

    def systole(self, node, *words):
        return self.pair.at(node, "timeout", PATIENCE, "systole", *words).stdout

    def until_status(self, fact):
        def said():
            return self.pair.at("n1", "systole", "status", check=False).stdout
        wait_until(lambda: re.search(fact, said()), PATIENCE, fact, 0.3, said)

    def observe(self, *expected):
        """Notes the processes that stay the same for a second. Waits for the expected ones, and until the unknown ones
        have ended."""
        unknown = set()

        def sample():
            return set().union(*map(self.pair.processes, self.pair.names))

        def is_complete():
            before = sample()
            time.sleep(1)
            unknown.clear()
            present = set()
            for _, label, user, capabilities in before & sample():
                name = next((name for pattern, name, _ in KNOWN if re.match(pattern, f"{label}@{user}")), None)
                present.add(name)
                if name:
                    self.seen[name].add((SHOWN.get(user, user), capabilities))
                else:
                    unknown.add(f"{label}@{user}")
            return not unknown and present >= set(expected)
        wait_until(is_complete, PATIENCE, f"{expected}, and no unknown process", 0, lambda: f"unknown: {unknown}")

    def connects(self, machine, node, port):
        with socket_in(self.pair.rig.netns(machine)) as channel, contextlib.suppress(TimeoutError):
            channel.settimeout(1)
            channel.connect((self.pair.rig.address(node), port))
            return True
        return False

    @contextlib.contextmanager
    def copy_held_up(self):
        self.pair.at("n1", "nft", "add table ip wall { chain out { type filter hook output priority 0; "
                                  "tcp dport 5409 drop; }; }")
        yield
        self.observe("receiver of a copy", "sender of a copy, which opens no port")
        self.assertFalse(self.connects("cl", "n2", 5409))
        self.pair.at("n1", "nft", "delete table ip wall")

    @given(NEW, leaves="one node")
    def test_a_key_is_recorded_before_it_leaves(self):
        init = ("init", "--database", f"{VIP}/24", "--deadtime", "5000", "--json")
        tokens = type(self).tokens = json.loads(self.systole("n1", *init))
        self.observe("invitation", "invitation: listener")
        join = ("join", "--witness", tokens["join_witness"])
        self.pair.background("thief", "n3", "strace", "-e", "fsync", "-e", "inject=fsync:signal=STOP", "systole", *join)
        wait_until(lambda: any(self.pair.rig.disk("n3", "etc/systole").glob("*authkey*")), PATIENCE, "the key")
        for node, pattern in (("n1", "node add --serve"), ("n3", "^systole join")):
            self.pair.kill(node, int(self.pair.at(node, "pgrep", "--oldest", "-f", pattern).stdout))
        self.assertIn("systole-key-sent-10.77.0.3-witness-n3", self.pair.cib())
        self.systole("n1", *init)
        self.assertIn("has been used by n3", self.pair.at("n2", "systole", *join, check=False).stderr)
        self.systole("n3", *join)
        self.observe("witness that waits for the second node")

    @given("one node", leaves="a pair")
    def test_nodes_with_other_source_addresses_are_admitted(self):
        for own, other in ((1, 2), (2, 1)):
            self.pair.at(f"n{own}", "sh", "-c", f"ip address add 10.77.0.7{own}/32 dev eth0 && "
                                                f"ip route add 10.77.0.{other} dev eth0 src 10.77.0.7{own}")
        wait_until(lambda: not self.connects("n2", "n1", 3307), PATIENCE, "the port to be closed")
        with self.copy_held_up():
            self.pair.background("join", "n2", "systole", "join", "--address", "10.77.0.2", self.tokens["join"])
        self.assertEqual(self.pair.children.pop("join").wait(PATIENCE), 0, (self.pair.logs / "join.out").read_text())
        self.until_status("(?s)mode witness.*All is well")
        wait_until(lambda: "systole-key-sent" not in self.pair.cib(), PATIENCE, "the records of the keys to go")

    @given("a pair")
    def test_a_stranger_needs_a_setting_to_reach_replication(self):
        self.assertTrue(self.connects("cl", "n1", 3306))
        for networks in (self.pair.rig.address("cl") + "/31", ""):
            self.systole("n1", "config", "set", f"db.admitted_networks={networks}", "--yes")
            for node in ("n1", "n2"):
                wait_until(lambda: self.connects("cl", node, 3307) == bool(networks), PATIENCE, f"'{networks}'")
        self.until_status("All is well")

    @given("a pair", leaves="backups")
    def test_each_process_has_the_documented_rights(self):
        pair = self.pair
        pair.add_user("n1", "ann", "-G", "haclient")
        for node in ("n1", "n2"):
            pair.at(node, "install", "/dev/stdin", "/var/tmp/alert", data="#!/bin/sh\nexec sleep 601\n")
        pair.at("n1", "cibadmin", "--modify", "--allow-create", "--scope", "configuration", "--xml-text",
                '<configuration><alerts><alert id="a" path="/var/tmp/alert"/></alerts></configuration>')
        self.systole("n1", "web", "enable")
        user, group = re.findall(r"(?m)^(?:User|Group)=(.*)", (SOURCES / f"system/{IPC}.service").read_text())
        pair.background("ipc", "n1", "setpriv", "--reuid", user, "--regid", group, "--clear-groups", IPC)
        pair.background("endpoint", "n1", "systole", "mysql", "endpoint")
        wait_until(lambda: Browser(pair, "n1").log_in("ann")[0] == 200, PATIENCE, "a login", 1)
        pair.at("n1", "sh", "-c", "rm /etc/pam.d/systole; mkfifo -m 644 /etc/pam.d/systole")  # PAM hangs
        Browser(pair, "n1").send("/api/login", {"user": "ann", "password": "?"}, options=("--max-time", "3"))
        self.observe("web page: check of a password", "web page: session", "health endpoint: server")
        with self.copy_held_up():
            pair.background("reseed", "n2", "systole", "mysql", "reseed", "--yes")
        self.assertEqual(pair.children.pop("reseed").wait(PATIENCE), 0)
        self.observe("alert program")
        with contextlib.closing(Session(pair, "n2", "root", "BACKUP STAGE START")):  # mariadb-backup waits for it
            self.systole("n1", "config", "set", "db.backup_to=/var/backups/db", "--yes")
            self.observe("workers of archiver and backup", "`mariadb-backup`, `mbstream`, `tar`")
        table = HEAD + "".join(f"| {name} | {user} | {capabilities} | {source}[^processes] |\n"
                               for _, name, source in KNOWN for user, capabilities in sorted(self.seen[name]))
        before, old, after = re.split(rf"({re.escape(HEAD)}(?:\|.*\n)*)", PAGE.read_text())
        if os.environ.get("SYSTOLE_RENEW_GOLDEN"):
            PAGE.write_text(before + table + after)
        else:
            own = int(re.search(r"CapBnd:\s*(\w+)", pathlib.Path("/proc/self/status").read_text())[1], 16)
            for bit, name in enumerate(CAPABILITIES):  # a container may lack some
                old = old if own >> bit & 1 else old.replace(f" {name} ", " ")
            self.assertEqual(old, table)

    @given("backups")
    def test_other_users_cannot_read_state_that_may_quote_data(self):
        state = "/run/resource-agents/systole-mysql-db.state"
        for path in (state, "/var/lib/mysql/systole_manifest"):
            self.assertIn("denied", self.pair.at("n1", "runuser", "-u", "nobody", "cat", path, check=False).stderr)
        wait_until(lambda: self.pair.at("n1", "runuser", "-u", "ann", "cat", state, check=False).stdout, PATIENCE,
                   "an administrator to read the state")

    @given("backups")
    def test_an_unknown_address_opens_the_port_with_a_warning(self):
        set_address = ("crm_attribute", "--node", "n2", "--name", "db_mysql_master_IP", "--update")
        self.pair.at("n1", *set_address, "nowhere.invalid")
        wait_until(lambda: self.connects("cl", "n1", 3307), PATIENCE, "the port to be open")
        self.until_status(r"port\s+3307\s+cannot\s+be\s+limited")
        self.pair.at("n1", *set_address, "10.77.0.2")
        wait_until(lambda: not self.connects("cl", "n1", 3307), PATIENCE, "the port to be closed")

    @given("backups", leaves=SPENT)
    def test_a_removed_node_is_a_stranger(self):
        self.assertTrue(self.connects("n2", "n1", 3307))
        self.pair.rig.poweroff("n2")
        self.until_status("(?i)n2 +(is )?offline")
        self.systole("n1", "node", "remove", "n2", "--yes")
        self.pair.rig.poweron("n2")
        wait_until(lambda: self.connects("n2", "n1", 3306) and not self.connects("n2", "n1", 3307), PATIENCE,
                   "the port to be closed")


if __name__ == "__main__":
    unittest.main(failfast=True, verbosity=2, warnings="ignore")
