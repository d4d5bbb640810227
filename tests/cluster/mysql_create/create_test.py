#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Turns two servers with MariaDB into a pair by `systole mysql create` and `join`. On the way it makes mistakes that an
administrator could make, interrupts the commands by Ctrl-C and kill -9, and lets clients write.

usage: create_test.py BUILD_FOLDER [unittest's arguments]"""
import os
import pathlib
import re
import signal
import tarfile
import time
import unittest

from harness.cases import PATIENCE
from harness.cluster import VIP
from harness.debian import MY_CNF, Onlooker, PairTest
from harness.programs import build_folder
from harness.scenarios import NEW, SPENT, Scenarios, given
from harness.waiting import wait_until

DROP_IN = "etc/mysql/mariadb.conf.d/90-systole.cnf"
CREDENTIALS = "etc/systole/mysql-db.cnf"
SITE_CNF = "etc/mysql/mariadb.conf.d/60-site.cnf"
DATADIR = "var/lib/mysql"
CARD = "4111-1111-1111-2222"
INCOMING = f"{DATADIR}.systole-incoming/data"
CREATE = ("create", "--ip", f"{VIP}/24", "--yes")


class CreateAndJoin(PairTest, Scenarios):
    build = build_folder()

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.pair.sql("n2", "CREATE DATABASE mine; CREATE TABLE mine.t (a INT); INSERT INTO mine.t VALUES (42)")
        cls.onlooker = Onlooker()
        cls.onlooker.start()
        cls.addClassCleanup(cls.onlooker.end)
        cls.said = ""

    def systole(self, node, *words):
        code, said = super().systole(node, *words)
        type(self).said += said
        return code, said

    def begin(self, name, node, *words):
        return self.pair.background(name, node, "systole", "mysql", *words)

    def output(self, name):
        return "".join((self.pair.logs / f"{name}.{end}").read_text() for end in ("out", "err"))

    def end(self, name, number):
        """Sends the signal to the program, which is a child of nsenter, and returns the exit code."""
        child = self.pair.children.pop(name)
        program = pathlib.Path(f"/proc/{child.pid}/task/{child.pid}/children").read_text().split()[0]
        os.kill(int(program), number)
        code = child.wait(120)
        type(self).said += self.output(name)
        return code

    def assert_untouched(self, node):
        self.assertTrue(self.pair.service_runs(node))
        self.assertTrue(self.pair.service_begins_at_boot(node))
        self.assertEqual(self.pair.sql(node, "SELECT @@read_only + @@log_bin", PATIENCE), [["0"]])
        self.assertEqual(list(self.pair.rig.disk(node, "etc/mysql").glob("*/*systole*")), [])
        self.assertIsNone(self.pair.file(node, CREDENTIALS))
        self.assertNotIn("<primitive", self.pair.cib())
        self.assertNotIn("_mysql_master_IP", self.pair.cib())

    @given(NEW, leaves="no obstacles")
    def test_obstacles_are_reported_before_anything_is_changed(self):
        code, said = self.systole("n1", *CREATE)
        self.assertEqual(code, 1, said)
        self.assertIn("stonith-enabled is true", said)
        self.assertIn("crm_attribute --type crm_config --name stonith-enabled --update false", said)
        self.assert_untouched("n1")
        self.pair.at("n1", "crm_attribute", "--type", "crm_config", "--name", "stonith-enabled", "--update", "false")
        code, said = self.systole("n1", "create", "--ip", "10.77.0.2/24", "--yes")
        self.assertEqual(code, 1, said)
        self.assertIn("already uses 10.77.0.2", said)
        code, said = self.systole("n1", "create", "0db", "--yes")
        self.assertEqual(code, 1, said)
        code, said = self.systole("n2", "join", "--yes")
        self.assertEqual(code, 1, said)
        self.assertIn("systole mysql create", said)
        self.assertIn("databases: mine", said)
        self.assert_untouched("n1")
        self.assert_untouched("n2")

    @given("no obstacles")
    def test_without_yes_it_says_what_it_would_do(self):
        code, said = self.systole("n1", *CREATE[:-1])
        self.assertEqual(code, 107, said)
        self.assertIn("mariadb: stopped and disabled", said)
        self.assertIn(f"the address {VIP}", said)
        self.assert_untouched("n1")

    @given("no obstacles")
    def test_ctrl_c_after_the_configuration_was_written_undoes_everything(self):
        self.begin("interrupted", "n1", *CREATE)
        wait_until(lambda: "the cluster has 'db-clone'" in self.output("interrupted"), PATIENCE,
                   "the configuration to be written", 0.01)
        code = self.end("interrupted", signal.SIGINT)
        self.assertEqual(code, 130, self.output("interrupted"))
        self.assertIn("Everything is as it was before", self.output("interrupted"))
        self.assert_untouched("n1")
        self.assertEqual(self.pair.sql("n1", "SELECT COUNT(*) FROM mysql.user WHERE User LIKE 'systole%'"), [["0"]])

    @given("no obstacles")
    def test_a_redo_log_outside_the_datadir_is_refused(self):
        cnf = self.pair.rig.disk("n1", "etc/mysql/conf.d/redo.cnf")
        cnf.write_text("[mysqld]\ninnodb_log_group_home_dir = /fast\n")
        self.addCleanup(cnf.unlink)
        code, said = self.systole("n1", *CREATE)
        self.assertEqual((code, "remove innodb-log-group-home-dir=/fast" in said), (1, True), said)

    def refusal(self):
        code, said = self.systole("n1", *CREATE)
        self.assertEqual(code, 1, said)
        self.assert_untouched("n1")
        return said

    @given("no obstacles")
    def test_a_second_option_file_is_refused(self):
        cnf = self.pair.rig.disk("n1", "etc/my.cnf")
        self.addCleanup(cnf.unlink)
        cnf.write_text("[mysqld]\nmax_connections = 300\n")
        self.assertIn("the server reads both", self.refusal())
        cnf.write_text("[client]\ndefault-character-set = utf8mb4\n")
        self.assertEqual(self.systole("n1", *CREATE[:-1])[0], 107)

    @given("no obstacles")
    def test_an_option_file_that_setup_would_hide_is_refused(self):
        cnf = self.pair.rig.disk("n1", "etc/my.cnf")
        self.addCleanup(cnf.unlink)
        cnf.write_text(MY_CNF + "[mysqld]\nmax_connections = 300\n")
        self.assertIn("which sets --max_connections", self.refusal())

    @given("no obstacles")
    def test_an_unreadable_option_file_is_not_a_missing_one(self):
        cnf = self.pair.rig.disk("n1", "etc/my.cnf")
        self.addCleanup(cnf.unlink)
        cnf.symlink_to("my.cnf")
        self.assertIn("'/etc/my.cnf' cannot be read", self.refusal())

    @given("no obstacles")
    def test_a_server_that_runs_with_another_datadir_is_refused(self):
        self.pair.at("n1", "cp", "-a", f"/{DATADIR}", "/var/lib/stale")
        self.addCleanup(self.pair.at, "n1", "rm", "-r", "/var/lib/stale")
        cnf = self.pair.rig.disk("n1", SITE_CNF)
        self.addCleanup(cnf.unlink)
        cnf.write_text("[mysqld]\ndatadir = /var/lib/stale\n")
        self.assertIn("no server uses '/var/lib/stale'", self.refusal())

    @given("no obstacles")
    def test_a_stopped_server_that_may_replicate_is_refused(self):
        self.pair.at("n1", self.pair.service, "stop")
        self.addCleanup(self.pair.at, "n1", self.pair.service, "start")
        self.assertEqual(self.systole("n1", *CREATE[:-1])[0], 107)
        for name in ("master.info", "old-relay-bin.000001"):  # MySQL has its settings in a table
            trace = self.pair.rig.disk("n1", f"{DATADIR}/{name}")
            trace.touch()
            code, said = self.systole("n1", *CREATE)
            trace.unlink()
            self.assertEqual((code, "may be a replica" in said), (1, True), said)

    @given("no obstacles")
    def test_a_port_that_cannot_be_checked_is_refused(self):
        done = self.pair.at("n1", "strace", "-o", "/dev/null", "-e", "inject=listen:error=EACCES", "systole", "mysql",
                            *CREATE[:-1], check=False)
        self.assertEqual((done.returncode, "TCP port 3307" in done.stderr), (1, True), done.stdout + done.stderr)

    @given("no obstacles")
    def test_an_application_at_localhost_keeps_its_host_name(self):
        """Only by its name does a client at 127.0.0.1 get this account."""
        root = "ALTER USER root@localhost IDENTIFIED VIA unix_socket"
        for name, make, undo in (
                ("blog", "CREATE USER blog@localhost IDENTIFIED BY 'secret'", "DROP USER blog@localhost"),
                ("root", root + " OR mysql_native_password USING PASSWORD('secret')", root)):
            self.pair.sql("n1", make, PATIENCE)
            try:
                self.begin(name, "n1", *CREATE)
                wait_until(lambda: "the cluster has 'db-clone'" in self.output(name), PATIENCE, "the CIB", 0.01)
                drop_in = self.pair.file("n1", DROP_IN)
                self.assertEqual(self.end(name, signal.SIGINT), 130, self.output(name))
            finally:
                self.pair.sql("n1", undo, PATIENCE)
            self.assertNotIn("skip-name-resolve", drop_in)

    @given("no obstacles")
    def test_a_busy_port_for_replicas_is_refused(self):
        self.pair.background("squatter", "n1", "/usr/bin/python3", "-c",
                             "import socket, time; s = socket.create_server(('', 3307)); time.sleep(600)")
        self.addCleanup(self.pair.end_children, "squatter")
        wait_until(lambda: ":3307" in self.pair.at("n1", "ss", "-ltn").stdout, PATIENCE, "the other program")
        self.assertIn("set extra-port", self.refusal())

    @given("no obstacles")
    def test_the_first_failed_start_undoes_everything(self):
        index = f"/{DATADIR}/mysql-bin.index"  # only the cluster's server has a binary log
        self.pair.at("n1", "sh", "-c", f"rm -f /{DATADIR}/mysql-bin.*; mkdir {index}")
        code, said = self.systole("n1", *CREATE)
        self.pair.at("n1", "rmdir", index)
        self.assertEqual(code, 1, said)
        self.assertRegex(said, "(?s)start: .*Everything is as it was before")
        self.assertNotIn("timed out", said)
        self.assert_untouched("n1")

    @given("no obstacles", leaves="one server")
    def test_killed_in_the_middle_it_continues_where_it_was(self):
        self.begin("killed", "n1", *CREATE)
        wait_until(lambda: self.pair.file("n1", DROP_IN), PATIENCE, "the drop-in", 0.002)
        self.end("killed", signal.SIGKILL)
        self.pair.at("n1", "/etc/init.d/mariadb", "stop")  # `create` must be able to prepare a stopped server
        code, said = self.systole("n1", *CREATE)
        self.assertEqual(code, 0, said)
        self.assertIn("n1 is the primary", said)
        self.assertEqual(self.pair.sql("n1", "SELECT @@skip_name_resolve", 30), [["1"]], "no account needs names")
        self.assertEqual(self.pair.sql("n1", "SELECT @@max_connect_errors"), [[str(2**32 - 1)]], "no node is blocked")
        self.assertFalse(self.pair.service_runs("n1"))
        self.assertFalse(self.pair.service_begins_at_boot("n1"))
        self.assertEqual(self.pair.systole("n1", "status")[0], 1, "there is only one copy")
        wait_until(lambda: "n2 has no copy of db" in self.cluster_status("n1")[1], PATIENCE,
                   "the status to name the missing copy", 0.3, lambda: self.cluster_status("n1")[1])
        wait_until(lambda: self.pair.holds_address("n1"), PATIENCE, "the address on n1")
        self.pair.start_writers()
        wait_until(self.pair.acknowledged, PATIENCE, "the first acknowledged write")

    @given("one server")
    def test_a_later_option_file_is_ignored(self):
        cnf = self.pair.rig.disk("n1", "etc/my.cnf")
        self.addCleanup(cnf.unlink)
        cnf.write_text("[mysqld]\ndatadir = /nowhere\nsocket = /nowhere/socket\n")
        server = self.pair.server("n1")
        self.pair.at("n1", "systole", "probe", "db", "n1")
        self.pair.at("n1", "systole", "wait", check=False)
        self.assertEqual(self.pair.server("n1"), server)

    @given("one server")
    def test_a_restart_for_new_parameters_is_not_a_failure(self):
        self.addCleanup(self.pair.at, "n1", "systole", "cleanup", "db")  # the manager counts it for a minute
        self.pair.at("n1", "systole", "config", "set", "db.additional_parameters=--net-retry-count=11", "--yes")
        self.assertEqual(self.pair.sql("n1", "SELECT @@net_retry_count", PATIENCE), [["11"]])
        self.assertNotRegex(self.cluster_status("n1")[1], "after a failure|cleanup")
        self.assertNotRegex(self.pair.at("n1", "systole", "events").stdout, "additional_parameters.*failed")

    @given("one server")
    def test_a_second_time_it_says_that_it_is_done(self):
        code, said = self.systole("n1", *CREATE)
        self.assertEqual(code, 0, said)
        self.assertIn("in the cluster already", said)
        code, said = self.systole("n1", "create", "--ip", "10.77.0.77/24", "--yes")
        self.assertNotEqual(code, 0, said)
        self.assertIn("systole add address 10.77.0.77/24", said)

    @given("one server")
    def test_a_datadir_with_user_data_is_refused(self):
        code, said = self.systole("n2", "join", "--yes")
        self.assertEqual(code, 1, said)
        self.assertIn("databases: mine", said)
        self.assertTrue(self.pair.service_runs("n2"))
        self.assertEqual(self.pair.sql("n2", "SELECT a FROM mine.t"), [["42"]])

    def join_with(self, node, program, script):
        """Runs `join` while the script replaces a program ("$REAL") on a node. `join` must fail and undo everything."""
        place = self.pair.at(node, "which", program).stdout.strip()
        self.pair.at(node, "sh", "-c", f"""set -e; mkdir -p /tmp/real; cp -L {place} /tmp/real/{program}
            cat >/tmp/fake; chmod 755 /tmp/fake; mount --bind /tmp/fake {place}""",
                     data=f"#!/bin/bash\nREAL=/tmp/real/{program}\n{script}\n")
        code, said = self.systole("n2", "join", "--discard-data", "--yes")
        self.pair.at(node, "sh", "-c", f"umount {place}; rm -r /tmp/real /tmp/fake")
        return self.expect_undone(code, said)

    def expect_undone(self, code, said):
        self.assertNotEqual(code, 0, said)
        self.assertIn("Everything is as it was before", said)
        self.assertTrue(self.pair.service_runs("n2"))
        self.assertTrue(self.pair.service_begins_at_boot("n2"))
        self.assertEqual(self.pair.sql("n2", "SELECT a FROM mine.t"), [["42"]])
        self.assertIsNone(self.pair.file("n2", DROP_IN))
        self.assertEqual(list(self.pair.rig.disk("n2", "var/lib").glob("mysql.systole-*")), [])
        self.assertNotIn("db-databases-n2", self.pair.cib())
        self.assertIn('name="clone-max" value="1"', self.pair.cib())
        return said

    @given("one server")
    def test_a_copy_that_breaks_off_is_not_a_copy(self):
        said = self.join_with("n1", "mariadb-backup", '$REAL "$@" | head -c 3000000; exit 0')
        self.assertIn("'mbstream' exited with 1", said)

    @given("one server")
    def test_an_unpacker_that_gives_up_is_quoted(self):
        self.assertIn("invalid filename", self.join_with("n2", "mbstream", 'echo "invalid filename" >&2'))

    @given("one server")
    def test_a_folder_that_prevents_a_copy_is_named(self):
        self.pair.at("n1", "mkdir", "-m", "700", f"/{DATADIR}/private")
        self.addCleanup(self.pair.at, "n1", "rmdir", f"/{DATADIR}/private")
        said = self.expect_undone(*self.systole("n2", "join", "--discard-data", "--yes"))
        self.assertIn("datadir: private", said)

    @given("one server")
    def test_a_copy_that_fails_says_why(self):
        said = self.join_with("n1", "mariadb-backup", 'echo "disk is on fire" >&2; exit 2')
        self.assertIn("'mariadb-backup' exited with 2: disk is on fire", said)

    @given("one server")
    def test_rollback_removes_a_node_added_without_a_reply(self):
        proxy = pathlib.Path(__file__).with_name("lose_reply.py").read_text()
        done = self.pair.at("n2", "/usr/bin/python3", "-c", proxy, "(?s)db-databases-n2.*uname", "systole", "mysql",
                            "join", "--discard-data", "--yes", check=False)
        said = self.expect_undone(done.returncode, done.stdout + done.stderr)
        self.assertIn("rollback: remove n2 from the nodes of the database", said)

    def begin_copy(self, name):
        """Starts `join` on n2 and waits until a part of the copy has arrived."""
        self.begin(name, "n2", "join", "--discard-data", "--yes")
        wait_until(lambda: "copying about" in self.output(name) and
                   self.pair.rig.disk("n2", f"{INCOMING}/mysql").exists(), 60, "a part of the copy", 0.01)

    @given("one server")
    def test_ctrl_c_while_it_copies_undoes_everything(self):
        self.begin_copy("stopped")
        code = self.end("stopped", signal.SIGINT)
        self.assertEqual(code, 130, self.output("stopped"))
        self.assertIn("Everything is as it was before", self.output("stopped"))
        self.assertEqual(self.pair.sql("n2", "SELECT a FROM mine.t"), [["42"]])
        asked = self.pair.at("n1", "attrd_updater", "-Q", "-A", "-n", "db-copy").stdout
        self.assertIn('host="n2" value=""', asked, "the request for a copy is still there")

    @given("one server", leaves="half a copy")
    def test_a_partial_copy_is_never_started(self):
        self.begin_copy("half")
        self.end("half", signal.SIGKILL)
        left = ("pgrep", "-x", "mysql|mbstream|mariadbd|mariadb-backup")
        wait_until(lambda: self.pair.at("n2", *left, check=False).returncode != 0, 5,
                   "the copy and its server to end when `join` is killed")
        self.assertTrue(self.pair.rig.disk("n2", INCOMING).exists())
        self.assertIn('name="clone-max" value="1"', self.pair.cib())
        # Even by hand, the agent starts only the former database.
        agent = ("env", "OCF_ROOT=/usr/lib/ocf", "OCF_RESOURCE_INSTANCE=db", f"OCF_RESKEY_credentials=/{CREDENTIALS}",
                 "OCF_RESKEY_CRM_meta_timeout=120000", "/usr/lib/ocf/resource.d/systole/mysql")
        self.pair.at("n2", *agent, "start")
        self.assertEqual(self.pair.sql("n2", "SELECT a FROM mine.t"), [["42"]])
        self.pair.at("n2", *agent, "stop")
        done = self.pair.at("n2", "env", "OCF_RESKEY_CRM_meta_interval=1000", *agent, "monitor", check=False)
        self.assertEqual((done.returncode, "ocf-exit-reason:no server" in done.stderr), (7, True), done.stderr)

    @given("half a copy")
    def test_a_failed_continuation_starts_no_service(self):
        self.begin_copy("again")
        self.assertEqual(self.end("again", signal.SIGINT), 130, self.output("again"))
        self.assertIn("An earlier run", self.output("again"))
        self.assertFalse(self.pair.service_runs("n2"))
        self.assertIsNotNone(self.pair.file("n2", DROP_IN))

    @given("half a copy", leaves="a pair")
    def test_once_more_and_both_have_every_write(self):
        self.pair.sql("n1", "CREATE TABLE demo.cards (no CHAR(19) PRIMARY KEY)")
        self.pair.sql("n1", f"INSERT INTO demo.cards VALUES ('{CARD}')")
        self.pair.background("wire", "n1", "tcpdump", "-Uni", "any", "-w", "-",
                             "tcp and host 10.77.0.1 and host 10.77.0.2")
        self.pair.rig.disk("n2", SITE_CNF).write_text("[mysqld]\nmax-connections = 77\n")
        self.begin("join", "n2", "join", "--discard-data", "--yes")
        wait_until(lambda: "copying about" in self.output("join"), 60, "the copy to begin", 0.01)
        code = self.end("join", signal.SIGHUP)  # closing the terminal must not stop `join`
        said = self.output("join")
        self.assertEqual(code, 0, said)
        self.assertIn("Every acknowledged write is on n1 and on n2", said)
        self.assertIn("max_connections = 151", said)
        self.assertEqual(self.pair.sql("n2", "SELECT @@max_connections"), [["151"]])
        dumps = [text for text in list(self.onlooker.seen) if b"mariadb-dump" in text and b"--all-databases" in text]
        self.assertEqual(dumps, [], "the copy did not come through the agents' channel")
        for node in self.pair.names:
            self.assertEqual(self.pair.systole(node, "status")[0], 0)
            self.assertFalse(self.pair.service_runs(node))
            self.assertFalse(self.pair.service_begins_at_boot(node))
            self.assertEqual(len(self.servers()[node]), 1)
        self.assertIn('name="clone-max" value="2"', self.pair.cib())
        # Pacemaker's tools and many scripts read these properties.
        wait_until(lambda: 'name="dc-version" value="2.1.5' in self.pair.cib(), PATIENCE, "the leader's version")
        self.assertIn('name="cluster-infrastructure" value="systole"', self.pair.cib())
        aside = list(self.pair.rig.disk("n2", "var/lib").glob("mysql.systole-*"))
        self.assertEqual([(folder / "mine").is_dir() for folder in aside], [True])
        code, said = self.systole("n2", "join", "--yes")
        self.assertEqual(code, 0, said)
        self.assertIn("already has a copy", said)

    @given("a pair")
    def test_an_eavesdropper_between_the_nodes_learns_nothing(self):
        self.assertEqual(self.pair.sql("n2", "SELECT no FROM demo.cards"), [[CARD]])
        self.pair.sql("n1", f"UPDATE demo.cards SET no = '{CARD[::-1]}'")
        wait_until(lambda: self.pair.sql("n2", "SELECT no FROM demo.cards") == [[CARD[::-1]]], PATIENCE, "the change")
        self.pair.end_children("wire")
        heard = (self.pair.logs / "wire.out").read_bytes()
        self.assertIn(b"mysql_native_password", heard, "no greeting of a server was recorded")
        account = self.pair.sql("n1", "SELECT authentication_string, ssl_type FROM mysql.user WHERE User = "
                                      "'systole_replication'")
        self.assertEqual(account[0][1], "ANY")
        for secret in (CARD, CARD[::-1], "systole_replication", account[0][0]):
            self.assertNotIn(secret.encode(), heard)

    @given("a pair")
    def test_create_on_the_replica_names_the_primary(self):
        code, said = self.systole("n2", "create", "--home", "none", "--yes")
        self.assertNotEqual(code, 0, said)
        self.assertIn("on its primary, n1", said)
        self.assertNotIn("RESET", said)

    @given("a pair")
    def test_another_network_is_admitted_on_both_servers(self):
        code, said = self.systole("n1", "create", "--replication-network", "192.0.2.%", "--yes")
        self.assertEqual(code, 0, said)
        wait_until(lambda: self.pair.sql("n2", "SELECT User FROM mysql.user WHERE Host = '192.0.2.%'"), PATIENCE,
                   "the account on the replica")
        self.pair.sql("n1", "DROP USER systole_replication@'192.0.2.%'")
        wait_until(lambda: self.pair.systole("n1", "status")[0] == 0, PATIENCE, "all to be well", 0.3)

    @given("a pair")
    def test_an_upgrade_takes_the_replica_out_and_back(self):
        before = self.servers()
        for node, words, wanted, fact in (("n1", ("--begin", "--yes"), 1, "on n2 first"),
                                          ("n2", ("--yes",), 0, "no upgrade is under way"),
                                          ("n2", ("--begin",), 107, "standby")):
            code, said = self.systole(node, "upgrade", *words)
            self.assertEqual((code, fact in said), (wanted, True), said)
        self.assertEqual(self.servers(), before)
        code, said = self.systole("n2", "upgrade", "--begin", "--yes")
        self.assertEqual(code, 0, said)
        self.assertEqual(self.servers()["n2"], [])
        self.assertIn("Next, on n2", self.systole("n1", "upgrade", "--yes")[1])
        code, said = self.systole("n2", "upgrade", "--yes")
        self.assertEqual(code, 0, said)
        code, said = self.systole("n1", "status")
        self.assertEqual(code, 0, said)
        self.assertRegex(said, r"version +MariaDB [\d.]+\n")
        self.assertEqual(self.servers()["n1"], before["n1"])

    @given("a pair", leaves="n2 is the primary")
    def test_rolling_restart_under_load_loses_no_write(self):
        before = self.servers()
        with self.pair.paced():
            code, said = self.systole("n2", "restart")  # on the replica, whose own server stops first
        self.assertEqual(code, 0, said)
        self.assertIn("n2 is the primary now", said)
        self.assertNotIn("fail-count", self.pair.cib())
        self.assertNotRegex(self.pair.at("n1", "systole", "events", "--json").stdout, "systole cleanup db")
        for node, server in self.servers().items():
            self.assertNotEqual(server, before[node], node)
        now = time.monotonic()
        wait_until(lambda: self.pair.first_write_after(now), PATIENCE, "a write after the switchover")
        with self.pair.paced():
            wait_until(lambda: self.pair.redundant() == "n2", PATIENCE, "n2 with n1 in sync", state=self.pair.summary)
        self.pair.end_children("writers")
        found = self.pair.verify()
        self.assertGreater(len(self.pair.acknowledged()), 100)
        for node in self.pair.names:
            wrong = {kind: found[node][kind] for kind in ("lost", "duplicated", "extra", "altered")}
            self.assertEqual(wrong, {"lost": 0, "duplicated": 0, "extra": 0, "altered": 0}, node)
        for query in ("SELECT User, Host, Priv FROM mysql.global_priv ORDER BY 1, 2", "CHECKSUM TABLE demo.ledger"):
            self.assertEqual(self.pair.sql("n1", query), self.pair.sql("n2", query), query)

    @given("n2 is the primary")
    def test_the_password_is_nowhere_but_in_its_file(self):
        text = self.pair.file("n1", CREDENTIALS)
        self.assertEqual(text, self.pair.file("n2", CREDENTIALS))
        password = text.split('password="')[1].split('"')[0]
        self.assertGreater(len(password), 40)
        self.assertEqual(self.pair.rig.disk("n1", CREDENTIALS).stat().st_mode & 0o7777, 0o600)
        self.assertNotIn(password, self.pair.cib())
        self.assertNotIn(password, self.said)
        seen = type(self).onlooker.end()
        self.assertTrue(any(b"mariadb-backup" in text for text in seen), "the onlooker did not see the copy")
        self.assertFalse([text for text in seen if password.encode() in text])
        for node in self.pair.names:
            for folder in ("var/log", "run"):
                done = self.pair.at(node, "grep", "-rlF", "-e", password, f"/{folder}", check=False)
                self.assertEqual(done.stdout, "", f"{node}: {folder}")

    @given("n2 is the primary")
    def test_a_report_has_the_log_but_no_secrets(self):
        password = self.pair.file("n1", CREDENTIALS).split('password="')[1].split('"')[0]
        log = re.search(r"--log-error=(\S+)", self.pair.at("n1", "ps", "-ww", *self.servers()["n1"]).stdout)[1]
        options = self.pair.rig.disk("n1", "etc/mysql/mariadb.conf.d/70-secret.cnf")
        options.write_text("[mysqld]\nloose-vault-login = Sesame4711\n")
        self.addCleanup(options.unlink)
        self.addCleanup(self.pair.at, "n1", "sed", "-i", "/Sesame4711/d", log)
        self.pair.at("n1", "tee", "-a", log, data=f"refused Sesame4711 and {password} today\n")
        self.pair.at("n1", "systole", "report", "/var/tmp/r.tar.gz")
        with tarfile.open(self.pair.rig.disk("n1", "var/tmp/r.tar.gz")) as archive:
            files = {each.name.partition("/")[2]: archive.extractfile(each).read().decode(errors="replace")
                     for each in archive if each.isfile()}
        self.assertIn("refused **** and **** today", files["logs/database-db.log"])
        self.assertIn("--log-bin=mysql-bin\n", files["database-db.options"])
        self.assertFalse([name for name, text in files.items() if "Sesame" in text or password in text])

    @given("n2 is the primary", leaves=SPENT)
    def test_each_goes_back_to_its_own_service(self):
        for node in ("n2", "n1"):  # the primary hands over first
            code, said = self.systole(node, "leave", "--yes")
            self.assertEqual(code, 0, said)
            for old in self.pair.at(node, "sh", "-c", f"ls -d /{DATADIR}.*-* || :").stdout.split():
                self.assertIn(old, said)
            self.assertTrue(self.pair.service_runs(node))
            self.assertTrue(self.pair.service_begins_at_boot(node))
            self.assertIsNone(self.pair.file(node, DROP_IN))
            self.assertIsNone(self.pair.file(node, CREDENTIALS))
            self.assertEqual(self.pair.sql(node, "SELECT COUNT(*) > 100, @@read_only FROM demo.ledger"), [["1", "0"]])
            self.assertEqual(self.pair.sql(node, "SHOW ALL SLAVES STATUS"), [])
            helpers = self.pair.at(node, "pgrep", "-f", "resource.d/systole/mysql", check=False).stdout
            self.assertEqual(helpers, "", "a helper still manages a server that no longer belongs to the cluster")
            self.assertNotIn("systole", self.databases(node))
            self.assertNotIn("systole", self.pair.at(node, "ls", f"/{DATADIR}").stdout)
            self.assertIsNone(self.pair.file(node, "var/lib/systole/records/db"))
        configuration = self.pair.cib().split("<status")[0]
        self.assertNotIn("db-clone", configuration)
        self.assertNotIn("db-vip", configuration)
        for name in ("systole-records-db", "db_REPL_INFO", "db_events"):
            self.assertNotIn(name, configuration)
        for node in ("n1", "n2"):
            self.assertIn("systole mysql create", self.pair.systole(node, "status")[1])


if __name__ == "__main__":
    unittest.main(failfast=True, verbosity=2, warnings="ignore")  # about open log files
