#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""The status and the events say what clients have, and what the next failover lacks.

usage: verdict_test.py BUILD_FOLDER [unittest's arguments]"""
import concurrent.futures
import contextlib
import os
import re
import subprocess
import time
import unittest

from harness.cluster import VIP
from harness.debian import DebianPair
from harness.programs import build_folder
from harness.sql_session import Session
from harness.waiting import wait_until

BUILD = build_folder()
PATIENCE = 90
NOTICED = 8  # s in which the canary reports a failure
# A stranger takes each connection that becomes free, and never logs in.
FLOOD = """
import socket, sys, threading, time
def hold():
    while True:
        with socket.create_connection((sys.argv[1], 3306)) as held:
            while held.recv(4096):
                pass
        time.sleep(0.05)
for _ in range(30):
    threading.Thread(target=hold).start()
"""


class Shop(DebianPair):
    witness = "n3"

    def set_up(self):
        self.quorum = "    mode: witness\n"
        self.prepare()
        for node in self.names:
            self.rig.poweron(node)
        self.names = ["n1", "n2"]
        self.at_once(self.install)
        wait_until(lambda: 'uname="n2"' in self.cib(), PATIENCE, "both nodes to be in the configuration")
        self.at("n1", "crm_attribute", "--type", "crm_config", "--name", "stonith-enabled", "--update", "false")
        self.at("n1", "systole", "mysql", "create", "--ip", f"{VIP}/24", "--yes")
        self.at("n2", "systole", "mysql", "join", "--yes")


class Cases:
    """n1 stays the primary."""

    @classmethod
    def setUpClass(cls):
        cls.shop = Shop(BUILD, f"vd{os.getpid() % 10000}", BUILD / f"verdict-{cls.product}", 3, 500, 5000)
        cls.shop.product = cls.product
        cls.addClassCleanup(cls.shop.stop)
        cls.shop.set_up()

    def setUp(self):
        self.until("All is well")

    def status(self, node="n1"):
        return self.shop.at(node, "systole", "status", check=False).stdout

    def until(self, pattern):
        wait_until(lambda: re.search(pattern, self.status()), PATIENCE, pattern, 0.5, self.status)

    def session(self, *statements):
        return contextlib.closing(Session(self.shop, "n1", "root", *statements))

    def without_outage(self, act):
        """Watches the status on all members meanwhile."""
        def outages():
            events = self.shop.at("n1", "systole", "events").stdout
            return re.findall(r"out of service[^;\n]*", events)
        before = outages()
        with concurrent.futures.ThreadPoolExecutor(1) as thread:
            work = thread.submit(act)
            while not work.done():
                for node in ("n1", "n2", "n3"):
                    self.assertNotRegex(self.status(node), "OUT OF SERVICE|CUT OFF")
            work.result()
        self.assertEqual(outages(), before)

    @contextlib.contextmanager
    def dropped(self, node, *rules):
        self.shop.at(node, "nft", "-f", "-", data="table inet fault { chain c { type filter hook input priority 1; "
                     + "".join(f"{rule} drop; " for rule in rules) + "}; }\n")
        try:
            yield
        finally:
            self.shop.at(node, "nft", "delete", "table", "inet", "fault")

    def test_a_lock_on_the_canarys_row_is_harmless(self):
        with self.session("BEGIN", "SELECT id INTO @id FROM systole.canary LOCK IN SHARE MODE"):
            self.without_outage(lambda: time.sleep(NOTICED))

    def test_a_locked_canary_is_only_a_warning(self):
        with self.session("LOCK TABLES systole.canary READ"):
            self.without_outage(lambda: self.until("cannot check whether clients can write.*systole.canary"))
        self.until("All is well")

    def test_settings_that_stop_new_clients_are_named(self):
        for statement, undoing, words in (("TRANSACTION READ ONLY", "TRANSACTION READ WRITE", "tx_read_only is on"),
                                          ("init_connect = 'DELETE FROM no.t'", "init_connect = ''",
                                           "error 1184.*call a procedure")):
            with self.session("SET GLOBAL " + statement) as admin:
                self.until(words)
                admin.run("SET GLOBAL " + undoing)
            self.until("All is well")

    def test_an_expired_replication_password_causes_no_outage(self):
        for user, host in self.shop.sql("n1", "SELECT User, Host FROM mysql.user WHERE User LIKE 'systole_repl%'"):
            self.shop.sql("n1", f"ALTER USER '{user}'@'{host}' PASSWORD EXPIRE")
        self.without_outage(lambda: (time.sleep(NOTICED), self.until("systole mysql password")))
        self.shop.at("n1", "systole", "mysql", "password", "--yes")
        self.until("All is well")

    def test_only_a_lock_that_stops_writes_is_an_outage(self):
        self.addCleanup(self.shop.at, "n1", "systole", "standby", "n2", "--off")
        with self.session("FLUSH TABLES WITH READ LOCK"):
            self.until("OUT OF SERVICE.*lock of all tables")
        self.until("All is well")
        self.shop.at("n1", "systole", "standby", "n2", "--wait")
        with self.session(*self.backup_lock), self.session() as waiting:
            waiting.send(0, b"\x03CREATE DATABASE late")
            self.until("lock of all tables")
            self.without_outage(lambda: time.sleep(NOTICED))
        with self.session("FLUSH TABLES WITH READ LOCK"):
            self.until("OUT OF SERVICE.*lock of all tables")

    def test_refused_connections_are_an_outage(self):
        with self.session("SET GLOBAL max_connections=20") as admin, contextlib.ExitStack() as crowd:
            crowd.callback(admin.run, "SET GLOBAL max_connections=151")

            def is_noticed():
                with contextlib.suppress(OSError):
                    for _ in range(30):
                        crowd.enter_context(self.session())
                return re.search("OUT OF SERVICE.*max_connections", self.status())
            wait_until(is_noticed, PATIENCE, "an outage", 0.5, self.status)


class OnMySQL(Cases, unittest.TestCase):
    product, backup_lock = "mysql", ("LOCK INSTANCE FOR BACKUP",)


class OnMariaDB(Cases, unittest.TestCase):
    product, backup_lock = "mariadb", ("BACKUP STAGE START", "BACKUP STAGE BLOCK_DDL")

    def test_daemons_and_helpers_restart_without_an_outage(self):
        def restart():
            for node in ("n1", "n2", "n3"):
                self.shop.at(node, "systole", "daemon", "reexec")
                self.until("All is well")
            self.shop.at("n1", "systole", "config", "set", "db.max_failover_time=77", "--yes")
            for node in self.shop.names:
                self.shop.at(node, "sh", "-c", "kill -9 $(cut -d' ' -f1 /run/resource-agents/systole-*helper.pid)")
            time.sleep(3)
            self.until("All is well")
        self.without_outage(restart)

    @contextlib.contextmanager
    def flooded(self, node):
        with contextlib.closing(Session(self.shop, node, "root", "SET GLOBAL max_connections=20")) as admin:
            stranger = subprocess.Popen(["ip", "netns", "exec", self.shop.rig.netns("n3"), "python3", "-c", FLOOD,
                                         self.shop.rig.address(node)])
            try:
                yield
            finally:
                stranger.kill()
                stranger.wait()
                admin.run("SET GLOBAL max_connections=151")

    def test_a_flood_is_named_and_costs_no_copy(self):
        with self.flooded("n2"):
            self.until("n2 would refuse clients")
        self.shop.at("n1", "systole", "standby", "n2", "--wait")
        wait_until(lambda: " s=n2" not in self.shop.cib(), PATIENCE, "n2 to leave sync")
        with self.flooded("n1"):
            self.until("n1 refuses clients")
            self.shop.at("n1", "systole", "standby", "n2", "--off")
            wait_until(lambda: " s=n2" in self.shop.cib(), PATIENCE, "n2 to be in sync", 0.5, self.status)

    def test_a_new_deadtime_causes_no_outage(self):
        self.without_outage(lambda: self.shop.at("n1", "systole", "config", "set", "deadtime=4500", "--yes"))

    def test_a_hanging_replica_is_not_an_outsider(self):
        self.shop.rig.pause("n2")
        self.addCleanup(self.shop.rig.resume, "n2")
        with self.session("CREATE DATABASE released"):
            self.until("n2 is offline")
        self.shop.at("n1", "sh", "-c", "kill -9 $(cut -d' ' -f1 /run/resource-agents/systole-mysql-db.helper.pid)")
        for _ in range(NOTICED):
            time.sleep(1)
            self.assertNotIn("outside the cluster", self.status())

    def test_the_witness_must_store_and_hear_the_replica(self):
        self.shop.at("n3", "chattr", "+i", "/var/lib/systole")
        try:
            self.until("REDUNDANCY IS GONE.*n3 cannot write to its disk")
        finally:
            self.shop.at("n3", "chattr", "-i", "/var/lib/systole")
        self.until("All is well")
        with self.dropped("n2", f"ip saddr {self.shop.rig.address('n3')}"):
            self.until("REDUNDANCY IS GONE.*n2 does not hear n3")

    def test_addresses_on_another_interface_are_probed(self):
        shop, addresses = self.shop, {"four": "192.0.2.100/24", "six": "2001:db8::100/64", "mute": "198.51.100.100/24"}
        subprocess.run(["ip", "-n", shop.rig.netns("n1"), "link", "add", "front", "type", "veth", "peer", "name",
                        "front", "netns", shop.rig.netns("n2")], check=True)
        for number, node in enumerate(shop.names, 1):
            shop.at(node, "sh", "-ec", f"""sysctl net.ipv6.conf.front.disable_ipv6=0; ip link set front up
                ip address add 192.0.2.{number}/24 dev front; ip address add 198.51.100.{number}/24 dev front
                ip address add 2001:db8::{number}/64 dev front nodad""")
        for name, address in addresses.items():
            shop.at("n1", "systole", "add", "address", address, "--name", name)
            self.addCleanup(shop.at, "n1", "systole", "remove", name)
        rules = ("ip daddr 198.51.100.0/24", "ip daddr 192.0.2.100", "ip6 daddr 2001:db8::100")
        with self.dropped("n1", *rules), self.dropped("n2", *rules):
            self.until("but not 192.0.2.100")
            self.until("but not 2001:db8::100")
            self.assertNotIn("but not 198.51.100.100", self.status(), "all pings in its network are filtered")
        self.until("All is well")
        spare = shop.other(re.search(r"four +running on (\w+)", self.status())[1])
        shop.at(spare, "ip", "address", "del", f"192.0.2.{spare[1]}/24", "dev", "front")
        self.until(f"four cannot fail over: {spare} has no working interface")


if __name__ == "__main__":
    unittest.main()
