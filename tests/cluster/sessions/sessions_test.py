#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""SQL accounts as attackers: no session holds up a promotion, a rejoin or the way into sync, no application causes copy
after copy, and scheduled events keep their states. The sessions keep their locks until the cluster ends them, so no
test depends on a time limit.

usage: sessions_test.py BUILD_FOLDER [unittest's arguments]"""
import contextlib
import json
import os
import time
import types
import unittest

from harness.lossless import harm
from harness.lossless.grounds import CrmdGrounds
from harness.mariadb import DATABASE_SQL, MARIADB
from harness.own_tables import expect_stable_tables
from harness.programs import build_folder
from harness.sql_session import Persistent, Session, socket_in
from harness.waiting import wait_until

BUILD = build_folder()
PATIENCE = 90
ACCOUNTS = {"reader": "SELECT ON demo.*", "owner": "ALL ON demo.*", "guest": "USAGE ON *.*", "auditor": "SELECT ON *.*"}
ROW_LOCK = ("BEGIN", "SELECT v INTO @v FROM demo.t WHERE id = 1 LOCK IN SHARE MODE")
SNAPSHOT = ("BEGIN", "SELECT v INTO @v FROM demo.t WHERE id = 1")
DUMP = ("LOCK TABLES demo.t READ LOCAL",)  # as mariadb-dump does by default
WRITE, ALTER = "UPDATE demo.t SET v = v + 1", "ALTER TABLE demo.t COMMENT 'altered'"


class Shop(CrmdGrounds):
    database_sql = (DATABASE_SQL + "CREATE TABLE demo.t (id INT PRIMARY KEY, v INT);\n"
                    "INSERT INTO demo.t VALUES (1, 0);\n" +
                    "".join(f"CREATE USER {user} IDENTIFIED BY '{user}';\nGRANT {rights} TO {user};\n"
                            for user, rights in ACCOUNTS.items()))


class Case(unittest.TestCase):
    product = "mariadb"

    @classmethod
    def setUpClass(cls):
        cls.cluster = Shop(BUILD, f"sq{os.getpid() % 10000}", BUILD / f"sessions-{cls.__name__}", "witness", 3000, 2)
        cls.cluster.product = cls.product
        cls.addClassCleanup(cls.cluster.stop)
        cls.cluster.build_up()

    def setUp(self):
        for node in self.cluster.names:
            if self.cluster.rig.pid(node) is None:
                self.cluster.rig.poweron(node)
        self.wait_for_redundancy()

    def wait(self, condition, what):
        return wait_until(condition, PATIENCE, what, 0.3, lambda: self.status() + self.cluster.summary())

    def wait_for_redundancy(self):
        self.primary = self.wait(self.cluster.redundant, "a replica in sync")
        self.replica = self.cluster.other(self.primary)
        self.wait(lambda: self.value(self.replica) == self.value(self.primary), "the replica to apply everything")

    def status(self):
        return self.cluster.words_of_manager("n3")

    def sql(self, node, statements):
        rows = self.cluster.sql(node, statements, PATIENCE)
        self.assertIsNotNone(rows, statements)
        return rows

    def as_owner(self, node, statements):
        self.cluster.at(node, *MARIADB, "-uowner", "-powner", "-e", statements)

    def value(self, node):
        return self.cluster.sql(node, "SELECT v FROM demo.t WHERE id = 1")

    def session(self, node, user, *statements, kind=Session, **more):
        session = kind(self.cluster, node, user, *statements, **more)
        self.addCleanup(session.close)
        return session

    def assert_ended(self, node, session, user):
        self.assertTrue(session.was_ended(PATIENCE))
        self.wait(lambda: f"ended session {session.id} ({user}@" in self.cluster.log_of(node), "the log to name it")

    def take_over(self, cause):
        """Checks that the replica becomes the primary with every write, and with the same server process."""
        successor, value, server = self.replica, self.value(self.primary), self.cluster.server(self.replica)
        cause()
        self.wait(lambda: self.cluster.primary() == successor, f"{successor} to be promoted")
        self.assertEqual(self.cluster.server(successor), server, "the promotion failed, and the server was restarted")
        self.assertEqual(self.value(successor), value)
        self.sql(successor, WRITE)

    def fail_over(self):
        self.take_over(lambda: self.cluster.rig.poweroff(self.primary))

    def switch_over(self):
        self.cluster.at(self.primary, "systole", "wait", "--timeout", PATIENCE)
        self.take_over(lambda: self.cluster.at(self.primary, "systole", "mysql", "switch", "--yes"))
        self.wait_for_redundancy()

    @contextlib.contextmanager
    def out_of_sync(self):
        """Cuts replication, and lets the primary continue alone."""
        with harm.replication_cut(types.SimpleNamespace(cluster=self.cluster)):
            self.sql(self.primary, WRITE)
            self.assertEqual(self.cluster.record(self.primary)["s"], "-")
            yield

    def copies(self, node):
        return self.cluster.log_of(node).count("the copy replaces the database")


class Failover(Case):
    def test_a_reader_is_named_and_ended_only_by_a_failover(self):
        reader = self.session(self.replica, "reader", *ROW_LOCK)
        self.sql(self.primary, WRITE)
        self.wait(lambda: f"session {reader.id} (reader@" in self.status(), "the status to name the session")
        self.assertNotIn("ALTER TABLE", self.status())
        self.assertFalse(reader.was_ended(3))
        self.fail_over()
        self.assert_ended(self.replica, reader, "reader")


class Promotion(Case):
    def test_no_kind_of_lock_holds_up_a_promotion(self):
        for user, statements, write in (
                ("owner", DUMP, WRITE),
                ("reader", SNAPSHOT, ALTER),
                ("reader", ("HANDLER demo.t OPEN",), ALTER),
                ("root", ("FLUSH TABLES WITH READ LOCK",), WRITE),
                ("root", ("BACKUP STAGE START", "BACKUP STAGE BLOCK_COMMIT"), "DO 0"),
                ("auditor", ("BEGIN", "SELECT id INTO @i FROM systole.record LOCK IN SHARE MODE"), "DO 0"),
                ("root", ("LOCK TABLES mysql.gtid_slave_pos READ",), WRITE),
                ("reader", ("XA START 'x'", ROW_LOCK[1], "XA END 'x'", "XA PREPARE 'x'"), WRITE)):
            with self.subTest(statements):
                node, session = self.replica, self.session(self.replica, user, *statements)
                self.sql(self.primary, write)
                self.switch_over()
                self.assert_ended(node, session, user)

    def test_a_replicated_prepared_transaction_is_bypassed_and_kept(self):
        self.session(self.primary, "root", "XA START 'r'", "UPDATE systole.record SET barrier = barrier + 1",
                     "XA END 'r'", "XA PREPARE 'r'").close()
        self.wait(lambda: self.cluster.sql(self.replica, "XA RECOVER"), "the replica to prepare it")
        self.fail_over()
        self.sql(self.replica, "XA COMMIT 'r'")
        self.setUp()
        self.assertIn(f"p={self.primary}", self.sql(self.primary, "SELECT record FROM systole.record")[0][0])

    def test_locks_against_writers_are_ended_but_snapshots_stay(self):
        node, dump = self.replica, self.session(self.replica, "owner", *DUMP)
        snapshot = self.session(self.replica, "reader", *SNAPSHOT)
        self.switch_over()
        self.assert_ended(node, dump, "owner")
        snapshot.run("COMMIT")

    def test_clients_that_lock_again_at_once_lose(self):
        node = self.replica
        self.sql(node, "SET GLOBAL init_connect = 'SET @own = 1'")
        for user, statements in (("reader", ROW_LOCK), ("reader", ROW_LOCK), ("owner", DUMP), ("root", DUMP)):
            self.session(node, user, *statements, kind=Persistent)
        self.sql(self.primary, f"{WRITE};" * 300)
        value = self.value(self.primary)
        self.cluster.rig.poweroff(self.primary)
        self.wait(lambda: self.cluster.primary() == node, "the promotion")
        self.assertEqual(self.value(node), value)
        self.assertIn("refusing the logins of", self.cluster.log_of(node))
        self.assertEqual(self.sql(node, "SELECT @@init_connect"), [["SET @own = 1"]])

    def test_works_without_a_free_connection_or_reports_of_locks(self):
        self.sql(self.replica, "UPDATE performance_schema.setup_instruments SET ENABLED = 'NO'")
        node, dump = self.replica, self.session(self.replica, "owner", *DUMP)
        self.sql(self.primary, WRITE)
        for _ in range(9):
            self.session(node, "guest")
        # This takes the reserved connection. The limit is lowered last, so that no other session's end makes room.
        self.session(node, "root", "SET GLOBAL max_connections = 10")
        self.wait(lambda: "taking their connections" in self.cluster.log_of(node), "a session to be ended")
        self.wait(lambda: self.cluster.sql(node, "SELECT 1"), "a free connection")
        self.fail_over()
        self.assert_ended(node, dump, "owner")
        self.assertEqual(self.sql(node, "SELECT @@max_connections"), [["10"]])

    def test_analyze_on_a_blocked_replica_loses_no_write(self):
        self.session(self.replica, "reader", *ROW_LOCK)
        self.sql(self.primary, f"{WRITE};" * 3)
        self.as_owner(self.replica, "ANALYZE TABLE demo.missing;" * 5)
        self.fail_over()
        self.setUp()


class IntoSync(Case):
    def test_a_lock_on_the_replica_is_ended(self):
        for user, statements in (("reader", ROW_LOCK), ("root", ("FLUSH TABLES WITH READ LOCK",))):
            with self.subTest(statements):
                snapshot = self.session(self.replica, "reader", *SNAPSHOT)
                with self.out_of_sync():
                    session = self.session(self.replica, user, *statements)
                self.wait_for_redundancy()
                self.assert_ended(self.replica, session, user)
                snapshot.run("COMMIT")

    def test_a_reader_that_locks_again_at_once_loses(self):
        with self.out_of_sync():
            for _ in range(3):
                self.session(self.replica, "reader", *ROW_LOCK, kind=Persistent)
            self.sql(self.primary, f"{WRITE};" * 300)
        self.wait(self.cluster.redundant, "a replica in sync")

    def test_a_lock_on_the_primary_is_ended(self):
        for user, statements in (("auditor", ("BEGIN", "SELECT id INTO @i FROM systole.record LOCK IN SHARE MODE")),
                                 ("root", ("FLUSH TABLES WITH READ LOCK",))):
            with self.subTest(statements):
                with self.out_of_sync():
                    innocent = self.session(self.primary, "owner", "BEGIN", "INSERT INTO demo.t VALUES (2, 0)")
                    session = self.session(self.primary, user, *statements)
                self.wait_for_redundancy()
                self.assert_ended(self.primary, session, user)
                innocent.run("ROLLBACK")

    def test_a_prepared_transaction_is_bypassed_and_kept(self):
        with self.out_of_sync():
            self.session(self.primary, "root", "XA START 'p'", "INSERT INTO demo.t VALUES (3, 0)",
                         "SELECT id INTO @i FROM systole.record FOR UPDATE", "XA END 'p'", "XA PREPARE 'p'").close()
        self.wait_for_redundancy()
        self.sql(self.primary, "XA COMMIT 'p'")

    def test_sessions_that_fill_the_extra_port_are_ended(self):
        guests = []
        with self.out_of_sync():
            self.sql(self.primary, "KILL USER repl")
            with contextlib.suppress(OSError):
                while True:
                    guests.append(self.session(self.primary, "guest", port=3307, machine=self.primary))
        self.wait_for_redundancy()
        self.assert_ended(self.primary, guests[0], "guest")

    def test_silent_callers_at_the_extra_port_cause_no_alarm(self):
        rig, refusals = self.cluster.rig, 0
        with contextlib.ExitStack() as silent:
            while refusals < 10:
                channel = silent.enter_context(socket_in(rig.netns(self.replica)))
                channel.settimeout(PATIENCE)
                channel.connect((rig.address(self.primary), 3307))
                if b"Too many" in channel.recv(200):
                    refusals += 1
                    time.sleep(0.3)
                    self.assertNotRegex(self.status(), "OUT OF SERVICE|max_connections")

    def test_the_name_of_the_rejoins_lock_gives_no_power(self):
        before = self.copies(self.replica)
        guest = self.session(self.replica, "guest", "DO GET_LOCK('systole.rejoin', 0)")
        self.sql(self.replica, "INSERT INTO demo.t VALUES (9, 0)")
        reader = self.session(self.replica, "reader", "BEGIN", ROW_LOCK[1].replace("id = 1", "id = 9"))
        self.sql(self.primary, WRITE)
        self.wait(lambda: self.cluster.sql(self.replica, "SELECT v FROM demo.t WHERE id = 9") == [], "the rollback")
        self.wait_for_redundancy()
        self.assert_ended(self.replica, guest, "guest")
        self.assert_ended(self.replica, reader, "reader")
        self.assertEqual(self.copies(self.replica), before)

    def test_a_table_lock_does_not_hold_up_a_copy(self):
        before = self.copies(self.replica)
        session = self.session(self.primary, "owner", "LOCK TABLES demo.ledger WRITE")
        self.cluster.at(self.replica, "systole", "mysql", "reseed", "--yes")
        self.wait(lambda: self.copies(self.replica) > before, "the copy")
        self.assert_ended(self.primary, session, "owner")


class LongReads(Case):
    def test_only_a_remote_copy_gives_way_to_an_alter(self):
        self.sql(self.primary, "CREATE USER systole_copy_far; GRANT SELECT ON demo.* TO systole_copy_far; "
                               "CREATE TABLE demo.big (id INT PRIMARY KEY); INSERT demo.big VALUES (1)")
        readers = "SELECT USER FROM information_schema.PROCESSLIST WHERE STATE = 'User sleep'"
        for user, login in (("systole_copy_far", ()), ("reader", ("-preader",))):
            self.cluster.background(user, self.primary, *MARIADB, f"-u{user}", *login, "-e",
                                    "SELECT SLEEP(3600) FROM demo.big")
        self.wait(lambda: len(self.sql(self.primary, readers)) == 2, "both to read")
        self.cluster.background("alter", self.primary, *MARIADB, "-e", "ALTER TABLE demo.big ADD v INT")
        self.wait(lambda: self.sql(self.primary, readers) == [["reader"]], "the copy's session to end")
        self.sql(self.primary, "KILL " + self.sql(self.primary, readers.replace("USER", "ID"))[0][0])
        self.assertEqual(self.cluster.children.pop("alter").wait(PATIENCE), 0)


class LongReadsOnMySQL(LongReads):
    product = "mysql"

    def test_no_write_is_ended_for_a_dumps_flush(self):
        def seconds_in(state):
            rows = self.sql(self.primary, f"SELECT TIME FROM performance_schema.processlist WHERE STATE = '{state}'")
            return sorted(int(seconds) for seconds, in rows)

        def run(name, statement):
            self.cluster.background(name, self.primary, *MARIADB, "-e", statement)
        self.sql(self.primary, "CREATE TABLE demo.slow (id INT PRIMARY KEY, v INT); INSERT demo.slow VALUES (1, 1)")
        run("write", "UPDATE demo.slow SET v = SLEEP(3600)")
        self.wait(lambda: seconds_in("User sleep") >= [2], "the write to run")
        self.cluster.at(self.primary, "systole", "config", "set", "db.max_slave_lag=3000", "--yes")  # a new helper
        run("dump", "FLUSH LOCAL TABLES")
        self.wait(lambda: seconds_in("Waiting for table flush"), "the flush to wait")
        run("client", "SELECT * FROM demo.slow")
        self.wait(lambda: seconds_in("Waiting for table flush") >= [5] or not seconds_in("User sleep"), "a long wait")
        (session,), = self.sql(self.primary, "SELECT ID FROM performance_schema.processlist WHERE STATE = 'User sleep'")
        self.sql(self.primary, f"KILL {session}")

    def test_a_report_does_not_block_writers_after_the_replicas_loss(self):
        self.sql(self.primary, "CREATE TABLE demo.quiet (id INT PRIMARY KEY); INSERT demo.quiet VALUES (1)")
        reports = "SELECT INFO FROM performance_schema.processlist WHERE STATE = 'User sleep'"
        batch = "BEGIN; INSERT demo.t VALUES (2, 0);"  # its query reuses the lock of that write
        for name, before, table in (("report", "", "t"), ("batch", batch, "t"), ("quiet", "", "quiet")):
            self.cluster.background(name, self.primary, *MARIADB, "-e",
                                    f"{before} SELECT SLEEP(3600) FROM demo.{table}")
        self.wait(lambda: len(self.sql(self.primary, reports)) == 3, "the reports to run")
        self.cluster.rig.poweroff(self.replica)
        self.sql(self.primary, f"BEGIN; {WRITE} WHERE id = 1; COMMIT")  # a waiting COMMIT does not delay the flush
        self.assertEqual(self.cluster.record(self.primary)["s"], "-")
        self.sql(self.primary, WRITE)
        self.assertEqual(self.sql(self.primary, reports), [["SELECT SLEEP(3600) FROM demo.quiet"]],
                         "only a statement that others wait for is ended")
        self.wait(lambda: "(root@localhost), which held up other clients" in self.cluster.at(
            self.primary, "systole", "events", "--verbose").stdout, "an event")
        self.sql(self.primary, "KILL " + self.sql(self.primary, reports.replace("INFO", "ID"))[0][0])


class Defaults(Case):
    """The global settings of the servers are made for the application, and the agent's sessions inherit them."""
    HOSTILE = {"autocommit": 0, "completion_type": 2, "sql_select_limit": 1, "sql_safe_updates": 1, "wait_timeout": 2,
               "idle_transaction_timeout": 2,
               "sql_mode": "'ORACLE,EMPTY_STRING_IS_NULL,NO_BACKSLASH_ESCAPES,ONLY_FULL_GROUP_BY'"}

    def setUp(self):
        ask = self.cluster.ask
        own = ("--init-command=SET autocommit = 1, completion_type = 0, sql_select_limit = 1000, "
               "sql_safe_updates = 0, sql_mode = ''")
        self.cluster.ask = lambda node, *words, **more: ask(node, own, *words, **more)
        super().setUp()

    def set_defaults(self):
        for node in (self.primary, self.replica):
            self.sql(node, "".join(f"SET GLOBAL {name} = {value};" for name, value in self.HOSTILE.items()))

    def test_global_settings_do_not_change_the_agents_sessions(self):
        self.set_defaults()
        with self.out_of_sync():
            pass
        self.wait_for_redundancy()
        self.switch_over()
        self.set_defaults()
        self.fail_over()
        self.setUp()


class SurvivorsOnMySQL(Case):
    """MariaDB's crash recovery removes such a commit without an archive."""
    product = "mysql"

    def test_a_former_readers_waiting_commit_is_not_called_lost(self):
        session = self.session(self.replica, "root")
        self.switch_over()
        node = self.primary
        self.cluster.rig.cut(node)
        session.send(0, b"\x03" + WRITE.encode())
        waiting = "SELECT 1 FROM performance_schema.processlist WHERE STATE LIKE '%semi-sync ACK%' AND INFO LIKE 'UP%'"
        self.wait(lambda: self.cluster.sql(node, waiting) or self.cluster.role(self.replica) == "primary", "the commit")
        self.cluster.rig.poweroff(node)
        self.wait(lambda: self.cluster.primary() == self.replica, "a failover")
        self.setUp()
        self.assertNotIn("-lost-", self.cluster.at(node, "systole", "mysql", "archives", check=False).stdout)


class FullOnMySQL(Case):
    """MySQL's replicas have no port of their own."""
    product = "mysql"

    def test_a_pool_does_not_keep_the_replica_out(self):
        self.sql(self.primary, "CREATE USER pool; SET GLOBAL max_connections = 40")
        for _ in range(10):  # as power failures leave them behind
            self.session(self.primary, "root")
        pool = [self.session(self.primary, "pool", "DO 0", kind=Persistent, waits=True) for _ in range(50)]
        self.wait(lambda: "max_connections are open" in self.status(), "the server to be full")
        self.cluster.rig.poweroff(self.replica)
        self.wait(lambda: self.cluster.sql(self.primary, WRITE) is not None, "a write without the replica")
        self.wait(lambda: sum(1 for each in pool if each.session) >= 25, "the pool to take the replica's connections")
        youngest = max((each for each in pool if each.session), key=lambda each: each.session.id)
        pool.remove(youngest)
        youngest.closed.set()  # its thread would take our answer for the end of the session
        youngest.join()
        (leader := youngest.session).run("DO GET_LOCK('leader', 0)")
        self.cluster.rig.poweron(self.replica)
        self.wait(lambda: self.cluster.record(self.primary)["s"] == self.replica, "the replica to be in sync")
        self.assertEqual(self.wait(lambda: self.cluster.sql(self.primary, "SELECT IS_USED_LOCK('leader')"), "a login"),
                         [[str(leader.id)]])
        self.wait(lambda: self.cluster.sql(self.primary, "SELECT LENGTH(@@init_connect)") == [["0"]], "the limit's end")
        self.cluster.at(self.primary, "systole", "config", "set", "db.server.max_connections=200", "--yes")
        self.wait(lambda: all(each.session for each in pool), "the whole pool to get in")
        server = self.cluster.server(primary := self.primary)
        lowering = ("systole", "config", "set", "db.server.max_connections=40", "--yes")
        self.cluster.background("lower", primary, *lowering)
        self.wait(lambda: self.cluster.server(primary) not in (server, None), "a restart, as more connections are open")
        self.wait(lambda: self.cluster.redundant() == self.replica, "the full replica to be in sync")
        for each in pool:
            each.close()
        self.wait_for_redundancy()
        self.wait(lambda: self.cluster.at(self.primary, "systole", "config", "set", "db.server.max_connections=",
                                          "--yes", check=False).returncode == 0, "the restart to end")

    def test_a_privileged_pool_does_not_lock_the_helper_out(self):
        """A change of the parameters replaces the helper, and the pool takes its connection."""
        primary, server = self.primary, self.cluster.server(self.primary)
        self.sql(primary, "CREATE USER mighty; GRANT CONNECTION_ADMIN ON *.* TO mighty")
        self.sql(primary, "SET GLOBAL max_connections = 30")
        writer = self.session(primary, "root")
        pool = [self.session(primary, "mighty", kind=Persistent, waits=True, port=3306) for _ in range(50)]
        self.wait(lambda: "max_connections are open" in self.status(), "the server to be full")
        self.cluster.at(self.replica, "systole", "config", "set", "db.server.max_connections=33", "--yes",
                        check=False)  # it says that the server is still full
        self.wait(lambda: "max_connections = 33" in self.cluster.log_of(primary).replace("`", ""), "the new limit")
        self.assertIn("so that the cluster can log in", self.cluster.log_of(primary))
        harm.kill_helpers(self, [])
        self.cluster.rig.poweroff(self.replica)
        writer.run(WRITE)
        self.assertEqual(self.cluster.server(primary), server)
        for each in pool:
            each.close()
        self.cluster.rig.poweron(self.replica)
        self.wait_for_redundancy()
        self.cluster.at(primary, "systole", "config", "set", "db.server.max_connections=", "--yes")

    def flood(self, node):
        """Returns connections that never log in, and take the place of each one that ends."""
        strangers = [Persistent(self.cluster, node, None, waits=True, port=3306) for _ in range(50)]
        for each in strangers:
            self.addCleanup(each.close)
        self.wait(lambda: any(each.was_refused for each in strangers), "the server to be full")
        return strangers

    def test_strangers_cost_no_session_and_no_failover(self):
        self.sql(self.replica, "SET GLOBAL max_connections = 30, GLOBAL connect_timeout = 600")
        self.sql(self.primary, "CREATE USER few")
        self.wait(lambda: self.cluster.sql(self.replica, "SHOW GRANTS FOR few"), "the account")
        clients = [self.session(self.replica, "few", "DO 0") for _ in range(20)]
        strangers, successor, server = self.flood(self.replica), self.replica, self.cluster.server(self.replica)
        self.wait(lambda: "logins of the cluster" in self.cluster.log_of(successor), "the helper to end sessions")
        self.assertEqual([each.id for each in clients if each.was_ended()], [])
        self.cluster.rig.poweroff(self.primary)
        self.wait(lambda: self.cluster.record(successor)["p"] == successor, "the promotion")
        for each in strangers:
            each.close()
        self.wait(lambda: self.cluster.sql(successor, WRITE) is not None, "a write")
        self.assertEqual(self.cluster.server(successor), server)
        self.sql(successor, "SET GLOBAL max_connections = DEFAULT, GLOBAL connect_timeout = DEFAULT")

    def test_a_write_to_the_replica_is_not_forgotten(self):
        self.sql(self.primary, "CREATE USER crowd; SET GLOBAL max_connections = 30")
        pool = [self.session(self.primary, "crowd", "DO 0", kind=Persistent, waits=True) for _ in range(50)]
        self.wait(lambda: "max_connections are open" in self.status(), "the server to be full")
        self.sql(self.replica, "SET GLOBAL read_only = 0; INSERT demo.t VALUES (77, 0)")
        self.wait(lambda: self.cluster.log_of(self.replica).count("this replica was writable"), "it to be noticed")
        self.wait(lambda: "may have written to this replica" in self.status(), "the status to show the doubt")
        for each in pool:
            each.close()
        self.wait(lambda: self.cluster.sql(self.replica, "SELECT v FROM demo.t WHERE id = 77") == [], "its removal")
        state = ("cat", "/run/resource-agents/systole-mysql-db.state")
        self.wait(lambda: json.loads(self.cluster.at(self.replica, *state).stdout)["repairs"]["doubts"] == 0,
                  "the doubt to end")
        self.sql(self.primary, "SET GLOBAL max_connections = DEFAULT")


class FullSystemDisk(Case):
    def fill(self, node):
        """Moves the records to a small file system, which has no room once the helper has reserved its own."""
        folder = "/var/lib/systole/records"
        self.cluster.at(node, "sh", "-ec", f"mkdir /tmp/small; mount -t tmpfs -o size=64k,mode=755 small /tmp/small; "
                                           f"cp -a {folder}/db /tmp/small; mount --bind /tmp/small {folder}")
        self.addCleanup(self.cluster.rig.poweroff, node)
        self.addCleanup(self.cluster.at, node, "sh", "-ec", f"umount -l {folder}; cp -a /tmp/small/db {folder}")
        self.wait(lambda: self.cluster.at(node, "test", "-e", f"{folder}/db.spare", check=False).returncode == 0,
                  "the spare file")
        self.cluster.background(f"fill-{node}", node, "sh", "-c",
                                "while :; do cat /dev/zero >>/tmp/small/log 2>/dev/null; sleep 0.1; done")
        self.wait(lambda: self.cluster.at(node, "stat", "-fc%a", folder).stdout.split() == ["0"], "a full disk")

    def test_full_disks_delay_no_change_of_roles(self):
        for node in self.cluster.names:
            self.fill(node)
        self.switch_over()
        primary, server = self.primary, self.cluster.server(self.primary)
        with self.out_of_sync():
            harm.kill_server(self, primary)
            self.wait(lambda: self.cluster.server(primary) not in (server, None) and
                      self.cluster.primary() == primary, "the primary to resume")
        self.wait_for_redundancy()
        self.sql(self.primary, WRITE)

    def test_a_replica_that_cannot_keep_the_record_is_not_promoted(self):
        primary, folder = self.primary, "/var/lib/systole/records"
        self.cluster.at(self.replica, "mount", "-o", "bind,ro", folder, folder)
        self.wait(lambda: f"{folder} is full or read-only" in self.status(), "the status to name the folder")
        server = self.cluster.server(primary)
        harm.kill_server(self, primary)
        self.wait(lambda: self.cluster.server(primary) not in (server, None) and self.cluster.primary() == primary and
                  self.cluster.sql(primary, WRITE) is not None, "the primary to serve again")
        self.cluster.at(self.replica, "umount", folder)
        self.wait_for_redundancy()
        self.cluster.at(primary, "mount", "-o", "bind,ro", folder, folder)
        self.wait(lambda: "could not be promoted again" in self.status(), "a warning about the primary")
        self.fail_over()


class Copies(Case):
    def test_a_write_while_no_helper_runs_is_removed(self):
        """In a domain of its own, it is in the way of no later transaction."""
        self.cluster.at(self.replica, "sh", "-ec", f"""kill -9 $(cut -d' ' -f1 {harm.HELPER_FILE}); "$@" """, "-",
                        *MARIADB, "-e", "SET gtid_domain_id = 7; INSERT demo.t VALUES (78, 0)")
        self.wait(lambda: self.cluster.sql(self.replica, "SELECT v FROM demo.t WHERE id = 78") == [], "its removal")

    def test_analyze_on_the_replica_needs_no_copy(self):
        before = self.copies(self.replica)
        for statements in ("ANALYZE TABLE demo.t PERSISTENT FOR ALL",
                           "CREATE TEMPORARY TABLE demo.x (a INT); OPTIMIZE TABLE demo.x; /*!REPAIR*/ TABLE demo.x"):
            self.as_owner(self.replica, statements)
            self.sql(self.primary, WRITE)
            self.wait(lambda: self.value(self.replica) == self.value(self.primary), "replication to continue")
            self.wait_for_redundancy()
        self.assertEqual(self.copies(self.replica), before)

    def test_reading_a_memory_table_needs_no_copy(self):
        before, server = self.copies(self.replica), self.cluster.server(self.replica)
        self.as_owner(self.primary, f"CREATE TABLE demo.cache (a INT) ENGINE=MEMORY; {WRITE}")
        self.wait_for_redundancy()
        self.sql(self.replica, "SHUTDOWN")
        self.wait(lambda: self.cluster.server(self.replica) not in (server, None), "a restart")
        self.wait(lambda: self.cluster.sql(self.replica, "SELECT * FROM demo.cache") == [], "the table")
        self.sql(self.primary, f"DROP TABLE demo.cache; {WRITE}")
        self.wait(lambda: self.value(self.replica) == self.value(self.primary), "replication to continue")
        self.wait_for_redundancy()
        self.assertEqual(self.copies(self.replica), before)

    def test_applying_a_reference_to_a_memory_table_needs_no_copy(self):
        before, server = self.copies(self.replica), self.cluster.server(self.replica)
        self.as_owner(self.primary, f"CREATE TABLE demo.model (a INT) ENGINE=MEMORY; {WRITE}")
        self.wait(lambda: self.value(self.replica) == self.value(self.primary), "the table")
        self.sql(self.replica, "SHUTDOWN")
        self.wait(lambda: self.cluster.server(self.replica) not in (server, None), "a restart")
        self.as_owner(self.primary, f"CREATE TABLE demo.two LIKE demo.model; DROP TABLE demo.two, demo.model; {WRITE}")
        self.wait_for_redundancy()
        self.wait(lambda: self.value(self.replica) == self.value(self.primary), "replication to continue")
        self.assertEqual(self.copies(self.replica), before)

    def test_repeated_copies_wait_and_keep_one_old_database(self):
        def make_them_differ(number):
            table = f"demo.random{number}"  # each server draws other values, so the replica does not find the row
            self.session(self.primary, "owner", f"CREATE TABLE {table} (a INT)", f"INSERT INTO {table} VALUES (1)",
                         f"ALTER TABLE {table} ADD u CHAR(36) DEFAULT (UUID())", f"UPDATE {table} SET a = 2")

        def set_aside():
            return self.cluster.at(self.replica, "sh", "-c", "ls -d /var/lib/mysql.systole-old*").stdout.split()

        for number in range(3):
            make_them_differ(number)
            self.wait(lambda: self.copies(self.replica) > number, "a copy")
            self.wait_for_redundancy()
        make_them_differ(3)
        self.wait(lambda: "3 copies in a row" in self.status() or self.copies(self.replica) > 3, "the pause")
        self.assertIn("3 copies in a row", self.cluster.log_of(self.replica))
        self.assertIn("random3", self.status())
        self.wait(lambda: len(set_aside()) == 1, "only the first database to be left")
        self.cluster.at(self.replica, "systole", "mysql", "reseed", "--yes")
        self.wait_for_redundancy()


class MemoryTables(Case):
    def test_a_new_primary_logs_that_its_table_is_empty(self):
        tables = "SELECT (SELECT COUNT(*) FROM demo.hits), (SELECT COUNT(*) FROM demo.kept)"
        self.as_owner(self.primary, "CREATE TABLE demo.hits (id INT PRIMARY KEY) ENGINE=MEMORY; "
                                    f"CREATE TABLE demo.kept LIKE demo.hits; INSERT demo.hits VALUES (1); {WRITE}")
        self.wait_for_redundancy()
        server = self.cluster.server(self.replica)
        self.sql(self.replica, "SHUTDOWN")
        self.wait(lambda: self.cluster.server(self.replica) not in (server, None), "a restart")
        self.as_owner(self.primary, f"INSERT demo.kept VALUES (1); {WRITE}")
        self.wait_for_redundancy()
        self.switch_over()
        self.sql(self.primary, WRITE)
        self.wait_for_redundancy()
        self.assertEqual([self.sql(node, tables) for node in self.cluster.names], [[["0", "1"]]] * 2)
        self.as_owner(self.primary, "DROP TABLE demo.hits, demo.kept")

    def test_an_empty_queue_keeps_its_counter(self):
        self.as_owner(self.primary, "CREATE TABLE demo.queue (id INT PRIMARY KEY AUTO_INCREMENT) ENGINE=MEMORY; "
                                    f"INSERT demo.queue VALUES (), (); DELETE FROM demo.queue WHERE id > 0; {WRITE}")
        self.wait_for_redundancy()
        self.switch_over()
        self.assertEqual(self.sql(self.primary, "INSERT demo.queue VALUES (); SELECT id FROM demo.queue"), [["3"]])
        self.as_owner(self.primary, "DROP TABLE demo.queue")

    def test_tables_are_found_by_their_files(self):
        tables = {"`a-b.c`": "", "aux": "", "parts": "PARTITION BY KEY (id) PARTITIONS 2"}
        for name, more in tables.items():
            self.as_owner(self.primary, f"CREATE TABLE demo.{name} (id INT PRIMARY KEY) ENGINE=MEMORY {more}; "
                                        f"INSERT demo.{name} VALUES (1); {WRITE}")
        self.as_owner(self.primary, f"CREATE TABLE demo.void (id INT) ENGINE=Aria; {WRITE}")
        self.wait_for_redundancy()
        self.sql(self.replica, "SET sql_log_bin = 0; " + "".join(f"DELETE FROM demo.{name};" for name in tables))
        self.switch_over()
        self.sql(self.primary, WRITE)
        self.wait_for_redundancy()
        for name in tables:
            self.assertEqual(self.sql(self.replica, f"SELECT COUNT(*) FROM demo.{name}"), [["0"]], name)
        self.assertNotIn("`void` /*", str(self.sql(self.primary, "SHOW BINLOG EVENTS IN '%s'" % self.sql(
            self.primary, "SHOW MASTER STATUS")[0][0])))
        self.as_owner(self.primary, "DROP TABLE demo.void" + "".join(f", demo.{name}" for name in tables))

    def test_the_named_cure_is_enough(self):
        self.as_owner(self.primary, "CREATE TABLE demo.cache (a INT) ENGINE=MEMORY; INSERT demo.cache VALUES (1)")
        self.wait(lambda: self.cluster.sql(self.replica, "SELECT * FROM demo.cache"), "the row")
        self.sql(self.replica, "SHUTDOWN")

        def is_named():
            self.as_owner(self.primary, "UPDATE demo.cache SET a = a + 1")
            return self.copies(self.replica) > 0 and "demo.cache (MEMORY, updates stop" in self.status()
        self.wait(is_named, "the finding")
        self.as_owner(self.primary, "ALTER TABLE demo.cache ENGINE=InnoDB")
        self.wait(lambda: "demo.cache" not in self.status(), "a copy with the converted table")
        self.wait_for_redundancy()


class Events(Case):
    STATES = "SELECT HEX(name), status, definer, character_set_client FROM mysql.event ORDER BY 1"

    def wait_for_notes(self):
        stale = ("SELECT COUNT(*) FROM mysql.event e LEFT JOIN systole.events n ON n.name = BINARY e.name AND "
                 "n.status = BINARY e.status AND n.altered = UNIX_TIMESTAMP(e.modified) WHERE n.name IS NULL")
        self.wait(lambda: self.cluster.sql(self.primary, stale) == [["0"]], "the states to be noted")
        expect_stable_tables(lambda text: self.cluster.sql(self.primary, text), "events")

    def test_events_keep_their_states_on_each_new_primary(self):
        self.session(self.primary, "owner", *(
            f"CREATE EVENT demo.`{name}` ON SCHEDULE EVERY 1 HOUR {state} DO DO 1" for name, state in (
                ("on 'é'", "ENABLE"), ("off", "DISABLE"), ("later", "ENABLE"), ("aside", "DISABLE ON SLAVE"))))
        self.sql(self.primary, "SET GLOBAL event_scheduler = ON")
        for change, move in (("later DISABLE", self.switch_over), ("off ENABLE", self.fail_over),
                             ("off DISABLE", self.copy_and_switch_over)):
            with self.subTest(change):
                self.session(self.primary, "owner", f"ALTER EVENT demo.{change}")
                states = self.sql(self.primary, self.STATES)
                if move == self.fail_over:
                    self.wait_for_notes()
                move()
                self.setUp()
                self.wait(lambda: self.sql(self.primary, "SELECT @@event_scheduler") == [["ON"]], "the scheduler")
                self.assertEqual(self.sql(self.primary, self.STATES), states)
                self.assertNotIn("ALTER EVENT", self.status())

    def test_a_replaced_event_does_not_get_the_earlier_definer(self):
        """The owner of a schema tries to run its own text as root, as soon as the first event has been enabled."""
        names = [f"a{number}" for number in range(8)] + ["z"]
        self.addCleanup(lambda: [self.cluster.sql(self.cluster.primary(), f"DROP EVENT demo.{each}") for each in names])
        self.sql(self.primary, "".join(f"CREATE EVENT demo.{each} ON SCHEDULE EVERY 1 HOUR DO DO 1;" for each in names))
        self.wait_for_notes()
        attack = ("WHILE NOT EXISTS (SELECT 1 FROM information_schema.EVENTS WHERE STATUS = 'ENABLED') DO "
                  "DO SLEEP(0.001); END WHILE// ALTER EVENT demo.z DO DO 2")
        again = ("sh", "-c", 'until "$@"; do sleep 0.01; done', "-")  # the promotion may end its session
        self.cluster.background("attack", self.replica, *again, *MARIADB, "-uowner", "-powner", "-Ddemo",
                                "--delimiter=//", "-e", attack)
        self.switch_over()
        self.assertEqual(self.cluster.children.pop("attack").wait(PATIENCE), 0)
        self.setUp()
        self.assertNotIn("root", self.sql(self.primary, "SELECT definer FROM mysql.event WHERE body = 'DO 2'")[0][0])

    def test_an_event_whose_time_has_come_is_not_repeated(self):
        self.sql(self.primary, "SET GLOBAL event_scheduler = OFF")  # so that the note stays as it is before a run
        self.session(self.primary, "owner", "SET time_zone = '+13:00'", *(
            f"CREATE EVENT demo.{name} ON SCHEDULE AT NOW() + INTERVAL {delay} ON COMPLETION PRESERVE DO DO 1"
            for name, delay in (("due", "3 SECOND"), ("coming", "1 HOUR"))))
        self.wait_for_notes()
        self.wait(lambda: self.cluster.sql(self.primary, "SELECT 1 FROM mysql.event WHERE execute_at < UTC_TIMESTAMP"),
                  "the time of the event")
        self.fail_over()
        self.wait(lambda: "demo.due" in self.status(), "the status to name the event")
        self.assertEqual(self.sql(self.replica, "SELECT status FROM mysql.event WHERE execute_at ORDER BY name"),
                         [["ENABLED"], ["SLAVESIDE_DISABLED"]])
        self.setUp()
        self.switch_over()  # back to the node on which it is still enabled
        self.assertEqual(self.sql(self.primary, "SELECT status FROM mysql.event WHERE execute_at ORDER BY name"),
                         [["ENABLED"], ["SLAVESIDE_DISABLED"]])
        self.sql(self.primary, "DROP EVENT demo.due; DROP EVENT demo.coming")

    def copy_and_switch_over(self):
        before = self.copies(self.replica)
        self.cluster.at(self.replica, "systole", "mysql", "reseed", "--yes")
        self.wait(lambda: self.copies(self.replica) > before, "the copy")
        self.wait_for_redundancy()
        self.switch_over()

    def test_an_unknown_state_stays_off_and_is_named(self):
        self.sql(self.primary, "CREATE EVENT demo.purge_all ON SCHEDULE EVERY 1 HOUR DO DO 1")
        self.wait_for_notes()
        self.session(self.primary, "root", "LOCK TABLES systole.events READ")  # so that the change is not noted
        self.sql(self.primary, "DO SLEEP(1); ALTER EVENT demo.purge_all DISABLE")
        self.fail_over()
        self.wait(lambda: "demo.purge_all" in self.status(), "the status to name the event")
        self.assertEqual(self.sql(self.replica, "SELECT status FROM mysql.event"), [["SLAVESIDE_DISABLED"]])
        self.sql(self.replica, "ALTER EVENT demo.purge_all DISABLE")
        self.wait(lambda: "demo.purge_all" not in self.status(), "the warning to end")


if __name__ == "__main__":
    unittest.main(verbosity=2, warnings="ignore")  # about open log files
