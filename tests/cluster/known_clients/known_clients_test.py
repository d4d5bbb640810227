#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""The cluster knows its clients: it names those that write through a node's own address, does not strand them unasked,
and shuts out those that write to a replica.

usage: known_clients_test.py BUILD_FOLDER [unittest's arguments]"""
import contextlib
import itertools
import json
import os
import re
import threading
import unittest

from harness.cluster import VIP
from harness.lossless.grounds import CrmdGrounds
from harness.mariadb import DATABASE_SQL
from harness.programs import build_folder
from harness.sql_session import Session
from harness.waiting import wait_until

BUILD = build_folder()
PATIENCE = 80  # s; less than the time after which a client is forgotten
SOCKET = "localhost"
NUMBERS = itertools.count(1)


class Shop(CrmdGrounds):
    settings = {"direct_clients": "balancer@*"}
    database_sql = (DATABASE_SQL + "CREATE TABLE demo.t (id INT PRIMARY KEY);\n"
                    "CREATE TABLE demo.parent (id INT PRIMARY KEY);\nCREATE TABLE demo.child (id INT PRIMARY KEY, "
                    "FOREIGN KEY (id) REFERENCES demo.parent (id) ON DELETE CASCADE);\n")

    def write_server_settings(self, node, number):
        """MySQL looks up the names of its clients, as it does by default."""
        super().write_server_settings(node, number)
        if self.is_mysql:
            etc = self.rig.disk(node, "etc")
            settings = etc / "mysql/my.cnf"
            settings.write_text(settings.read_text().replace("skip-name-resolve", "loose-mysql-native-password=ON"))


class Application(threading.Thread):
    """Repeats a statement. Unless it is `pooled`, each has a connection that lives for milliseconds."""
    pause = 0.25

    def __init__(self, cluster, node, user, address, statement="INSERT INTO demo.t VALUES ({})", pooled=False):
        super().__init__()
        self.cluster, self.node, self.user, self.statement, self.pooled = cluster, node, user, statement, pooled
        self.address, self.machine = address, node if address == SOCKET else "cl"
        self.acknowledged, self.error, self.closed = [], "", threading.Event()
        self.start()

    def run(self):
        while not self.closed.wait(self.pause):
            try:
                self.use(self.address)
            except OSError as error:
                self.error = str(error)

    def use(self, address):
        where = {} if address == SOCKET else {"port": 3306, "address": address, "machine": self.machine}
        with contextlib.closing(Session(self.cluster, self.node, self.user, **where)) as session:
            while address == self.address:
                session.run(self.statement.format(number := next(NUMBERS)))
                self.acknowledged.append(number)
                self.error = ""
                if not self.pooled or self.closed.wait(self.pause):
                    break

    def close(self):
        self.closed.set()
        self.join()


class Cases:
    @classmethod
    def setUpClass(cls):
        cls.cluster = Shop(BUILD, f"kc{os.getpid() % 10000}", BUILD / f"known-{cls.product}", "witness", 5000, 2)
        cls.cluster.product = cls.product
        cls.addClassCleanup(cls.cluster.stop)
        cls.cluster.build_up()

    def setUp(self):
        self.primary = wait_until(self.cluster.redundant, 300, "a replica in sync", 0.5, self.status)
        self.replica, self.own_address = self.cluster.other(self.primary), self.cluster.rig.address(self.primary)
        self.wait_for_status(r"All is well\.")

    def systole(self, *words, node="n1"):
        done = self.cluster.at(node, "systole", *words, check=False)
        return done.returncode, done.stdout + done.stderr

    def status(self):
        return self.systole("status")[1]

    def wait(self, condition, what):
        return wait_until(condition, PATIENCE, what, 0.5, self.status)

    def wait_for_status(self, pattern):
        self.wait(lambda: re.search(pattern, self.status()), f"the status to say '{pattern}'")

    def sql(self, node, statements):
        rows = self.cluster.sql(node, statements, PATIENCE)
        self.assertIsNotNone(rows, statements)
        return rows

    def application(self, user, address, grant="ALL ON demo.*", **more):
        plugin = "WITH mysql_native_password" if self.cluster.is_mysql else ""
        self.sql(self.primary, f"CREATE USER IF NOT EXISTS `{user}` IDENTIFIED {plugin} BY '{user}'; "
                               f"GRANT {grant} TO `{user}`")
        application = Application(self.cluster, self.primary, user, address, **more)
        self.addCleanup(application.close)
        self.wait(lambda: application.acknowledged, f"a statement of {user}")
        return application

    def databases(self):
        return json.loads(self.systole("status", "--json")[1])["databases"]

    def clients(self, fact="user"):
        """Returns the user and the address of the clients of which the fact is true."""
        return {(each["user"], each["address"])
                for one in self.databases() for each in one["clients"] if each[fact]}

    def switch(self, *options):
        code, said = self.systole("mysql", "switch", *options)
        self.assertEqual(code, 0, said)

    def test_writers_with_a_wrong_address_prevent_a_switchover(self):
        own = self.own_address
        wrong = [self.application("php", own), self.application("pool", own, pooled=True),
                 self.application("<b>; local", SOCKET)]
        self.application("monitor", own, statement="SELECT COUNT(*) INTO @n FROM demo.t")
        self.application("backup", SOCKET, "RELOAD ON *.*", statement="FLUSH LOCAL ERROR LOGS")
        self.application("balancer", own)
        self.application("good", VIP, pooled=True)
        self.application("good", own, statement="DO 1", pooled=True)
        self.sql(self.primary, f"INSERT INTO demo.t VALUES ({next(NUMBERS)})")  # as root
        named = {("php", own), ("pool", own), ("?b???local", SOCKET)}
        self.wait(lambda: self.clients("writes") >= named | {("balancer", own), ("good", VIP)} and
                  self.clients() >= {("monitor", own), ("backup", SOCKET), ("good", own)}, "all clients to be listed")
        self.assertEqual(self.clients("wrong_address"), named)
        self.assertFalse({"root", "repl"} & {user for user, _ in self.clients()})
        for command in (("status",), ("mysql", "status")):
            self.assertRegex(self.systole(*command)[1], rf"php@\S+ \(through {own}\).*{VIP}")

        for command in ("mysql switch", "mysql restart", f"standby {self.primary}", f"move db {self.replica}"):
            code, said = self.systole(*command.split())
            self.assertNotEqual(code, 0, command)
            self.assertRegex(said, f"local@localhost.*{VIP}")
        self.assertEqual(self.cluster.primary(), self.primary)

        for each in wrong:
            each.address = VIP
        self.wait_for_status(r"All is well\.")
        self.switch()

    def test_writers_through_both_addresses_are_named(self):
        own = self.own_address
        for user, pooled in (("both_short", False), ("both_pooled", True)):
            right = self.application(user, VIP, pooled=pooled)
            self.wait(lambda: (user, VIP) in self.clients("writes"), "writes through the right address")
            wrong = self.application(user, own, pooled=pooled)
            self.wait_for_status(rf"{user}@\S+ \(partly through {own}\)")
            self.assertNotEqual(self.systole("mysql", "switch")[0], 0)
            for each in (right, wrong):
                each.close()
        code, said = self.systole("config", "set", "db.direct_clients=balancer@* both_*", "--yes")
        self.assertEqual(code, 0, said)
        self.wait_for_status(r"All is well\.")

    def test_a_finding_outlasts_a_new_parameter(self):
        job = self.application("hourly", self.own_address)
        self.wait(lambda: ("hourly", self.own_address) in self.clients("wrong_address"), "the finding")
        job.close()
        since_s = self.databases()[0]["since_s"]
        self.assertEqual(self.systole("config", "set", "db.max_slave_lag=3000", "--yes")[0], 0)
        self.application("later", VIP, pooled=True)
        self.wait(lambda: ("later", VIP) in self.clients("writes"), "a census after the change")
        self.assertIn(("hourly", self.own_address), self.clients("wrong_address"))
        self.assertEqual(self.databases()[0]["since_s"], since_s, "since when there are two copies")
        self.assertEqual(self.systole("config", "set", "db.direct_clients=balancer@* hourly@*", "--yes")[0], 0)
        self.wait_for_status(r"All is well\.")

    def test_a_stranded_client_is_named_until_it_is_changed(self):
        blog = self.application("blog", self.own_address)
        self.wait(lambda: ("blog", self.own_address) in self.clients("wrong_address"), "the finding")
        self.switch("--yes")
        self.wait_for_status(f"CANNOT WRITE.*{self.primary}.*blog@.*{VIP}")
        blog.address = VIP
        self.wait_for_status(r"All is well\.")
        blog.close()
        self.switch()
        self.wait_for_status(r"All is well\.")  # the former finding does not return with the primary

    def assert_lost_rows_are_archived(self, node, acknowledged, table="t"):
        self.wait_for_status(f"ACKNOWLEDGED WRITES ARE LOST: {node}")
        primary = self.wait(self.cluster.redundant, "a replica in sync")
        lost = set(acknowledged) - {int(number) for number, in self.sql(primary, f"SELECT id FROM demo.{table}")}
        archives = self.cluster.at(node, "sh", "-c", "cat /var/lib/systole/rejoin/*-lost-db/tail.sql").stdout
        archived = set(map(int, re.findall(r"@1=(\d+)", archives)))
        self.assertTrue(archived)  # `lost` is empty if the session was ended during its first commit
        self.assertEqual(lost - archived, set())
        print(f"{len(lost)} acknowledged rows were removed, and are in the archive")

    def review_archives(self, node):
        self.assertIn("ACKNOWLEDGED WRITES ARE LOST", self.systole("mysql", "archives", node=node)[1])
        self.wait_for_status(r"All is well\.")


class OnMariaDB(Cases, unittest.TestCase):
    product = "mariadb"

    def assert_shut_out_and_cure(self, replica, writer, grantee, table):
        primary = self.cluster.other(replica)
        self.wait_for_status(f"shut out: {writer.user}@")
        self.wait_for_status("ACKNOWLEDGED WRITES ARE LOST")
        self.wait(self.cluster.redundant, "a replica in sync, although the client keeps trying")
        writer.error = ""
        self.wait(lambda: "read-only" in writer.error, "its writes to be refused")
        code, said = self.systole("mysql", "check", node=primary)
        self.assertNotEqual(code, 0)
        self.sql(primary, re.search(f"REVOKE .*{grantee}.*", said)[0])
        writer.address = VIP
        self.wait(lambda: not writer.error, "a write to the primary")
        self.assert_lost_rows_are_archived(replica, list(writer.acknowledged), table)
        self.wait_for_status(f"shut out: {writer.user}@")
        self.review_archives(replica)

    def test_a_writer_to_the_former_primary_is_shut_out(self):
        writer = self.application("boss", self.own_address, "ALL ON *.*")
        self.wait_for_status("read_only does not restrict.*boss")
        writer.pause = 0.01
        self.systole("mysql", "switch", "--yes")  # it may not see a replica in sync
        self.assert_shut_out_and_cure(self.primary, writer, "boss", "t")

    def test_writers_outside_innodb_are_shut_out(self):
        self.sql(self.primary, "CREATE TABLE demo.old (id INT PRIMARY KEY) ENGINE=Aria")
        statements = {"aria": "INSERT demo.old VALUES ({})", "schema": "CREATE TABLE demo.t{} (id INT PRIMARY KEY)"}
        address = self.cluster.rig.address(self.replica)
        reader = self.application("report", address, statement="CREATE TEMPORARY TABLE demo.temp SELECT {}")
        writers = [self.application(user, address, "ALL ON *.*", statement="DO 1") for user in statements]
        self.wait(lambda: self.clients() >= {(user, address) for user in statements}, "the clients of the replica")
        for writer in writers:
            writer.statement = statements[writer.user]
        self.wait(lambda: all("read-only" in each.error for each in writers), "their writes to be refused")
        self.wait_for_status("shut out: (?=.*aria@)(?=.*schema@)(?!.*report@)")
        self.wait_for_status(f"ACKNOWLEDGED WRITES ARE LOST: {self.replica}")
        self.wait(self.cluster.redundant, "a replica in sync, although the clients keep trying")
        self.assertEqual(self.sql(self.replica, "SELECT id FROM demo.old"), [])
        for each in (reader, *writers):
            each.close()
        self.sql(self.primary, "DROP TABLE demo.old; DROP USER aria, `schema`")
        self.review_archives(self.replica)

    def test_a_reader_that_prepares_a_transaction_stays(self):
        address = self.cluster.rig.address(self.replica)
        self.application("xa", address, "SELECT ON demo.*", statement="DO 1")
        with contextlib.closing(Session(self.cluster, self.replica, "xa")) as session:
            self.wait(lambda: ("xa", SOCKET) in self.clients(), "the session to be listed")
            for each in ("XA START 'x'", "SELECT COUNT(*) INTO @n FROM demo.t", "XA END 'x'", "XA PREPARE 'x'"):
                session.run(each)
            self.application("later", address, "SELECT ON demo.*", statement="DO 1")
            self.wait(lambda: ("later", address) in self.clients(), "the next census")
            session.run("XA COMMIT 'x'")

    def test_a_caller_of_a_privileged_procedure_is_refused(self):
        self.sql(self.primary, "CREATE PROCEDURE demo.put(n INT) INSERT demo.t VALUES (n)")
        caller = self.application("caller", self.cluster.rig.address(self.replica), statement="CALL demo.put({})")
        self.wait_for_status("shut out: caller@")
        self.wait_for_status("ACKNOWLEDGED WRITES ARE LOST")
        self.wait(self.cluster.redundant, "a replica in sync, although the client keeps trying")
        count, caller.error = len(caller.acknowledged), ""
        self.wait(lambda: caller.error, "another attempt")
        caller.close()
        self.assertEqual(len(caller.acknowledged), count)
        self.assert_lost_rows_are_archived(self.replica, caller.acknowledged)
        # The refusal may be renewed during a promotion.
        refusal = self.sql(self.replica, "SELECT HEX(@@global.init_connect)")[0][0]
        self.assertTrue(refusal)
        self.addCleanup(self.sql, self.primary, "SET GLOBAL init_connect=''")
        self.sql(self.primary, f"SET GLOBAL init_connect=CONVERT(X'{refusal}' USING utf8)")
        with contextlib.closing(Session(self.cluster, self.primary, "caller")) as session:
            session.run("DO 0")
        self.review_archives(self.replica)

    def test_writes_by_a_role_are_archived_before_a_copy(self):
        self.sql(self.primary, "CREATE ROLE mighty; GRANT ALL ON *.* TO mighty; CREATE USER chief IDENTIFIED BY "
                               "'chief'; GRANT mighty TO chief; SET DEFAULT ROLE mighty FOR chief")
        writer = self.application("chief", VIP, statement="INSERT demo.parent VALUES ({})", pooled=True)
        self.wait_for_status("read_only does not restrict.*mighty")
        writer.pause, writer.address = 0.01, self.cluster.rig.address(self.replica)
        self.assert_shut_out_and_cure(self.replica, writer, "mighty", "parent")
        self.assertEqual(self.cluster.log_of(self.replica).count("the copy replaces the database"), 1)


class OnMySQL(Cases, unittest.TestCase):
    product = "mysql"

    def test_a_writer_to_an_unsealed_replica_is_shut_out(self):
        self.application("boss", VIP, "ALL ON *.*", statement="DO 1").close()
        self.wait(lambda: self.sql(self.replica, "SELECT 1 FROM mysql.user WHERE User = 'boss' AND Super_priv = 'Y'"),
                  "the account on the replica")
        session, number = Session(self.cluster, self.replica, "boss", port=3306), next(NUMBERS)
        self.addCleanup(session.close)
        self.wait_for_status(f"boss@.* on {self.replica}")

        def has_written():
            with contextlib.suppress(OSError):  # the helper may have sealed it again in between
                session.run("SET GLOBAL super_read_only=OFF")
                session.run(f"INSERT INTO demo.t VALUES ({number})")
                return True
            return session.was_ended()

        self.wait(has_written, "a write to the replica")
        self.wait_for_status("shut out: boss@")
        self.assertTrue(session.was_ended(PATIENCE))
        self.assert_lost_rows_are_archived(self.replica, [number])
        self.review_archives(self.replica)


if __name__ == "__main__":
    unittest.main()
