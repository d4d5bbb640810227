#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Restores a dropped table with `systole mysql restore`, while processes are killed and machines lose power.

usage: restore_test.py BUILD_FOLDER [unittest's arguments]"""
import fcntl
import json
import os
import re
import shlex
import signal
import subprocess
import time
import unittest

from backup_test import DIR, MARIADB, PATIENCE, Case
from harness.programs import SOURCES
from harness.scenarios import NEW, SPENT, Scenarios, given
from harness.waiting import wait_until

RECORD = "/var/lib/systole/records/db"
PID = "$(cut -d' ' -f1 /run/resource-agents/systole-mysql-db.{}.pid)"


class RestoreCase(Case):
    def guide(self, title):
        """Returns the node and the words of each command in that section of the guide."""
        section = (SOURCES / "docs/guides/backups.md").read_text().split(f"## {title}\n")[1].split("\n#")[0]
        return [(node, *shlex.split(line.replace("2027-01-31 14:05:00", self.until)))
                for node, line in re.findall(r"^ +(n\d)# (.*)", section, re.MULTILINE)]

    def stage(self, node="n2"):
        try:
            return self.pair.rig.disk(node, RECORD + ".restore").read_text().split()[1]
        except FileNotFoundError:
            return None

    def events(self):
        return " ".join(self.pair.at("n2", "systole", "events", "--verbose", check=False).stdout.split())

    def status(self):
        return " ".join(self.pair.at("n1", "systole", "status", check=False).stdout.split())

    def await_stage(self, stage):
        wait_until(lambda: self.stage() == stage, PATIENCE, f"the stage {stage}", 0.02, self.events)

    def begin(self, *words):
        command = self.pair.background("restore", "n2", "systole", "mysql", "restore", *words, "--yes")
        self.await_stage("rebuilding")
        return command

    def kill(self, *jobs):
        self.pair.at("n2", "sh", "-c", "kill -9 " + " ".join(map(PID.format, jobs)))

    def archive_locked(self):
        """Keeps the job from its next stage until the file is closed."""
        lock = open(self.pair.rig.disk("n2", f"{DIR}/db-n2/lock"))
        fcntl.flock(lock, fcntl.LOCK_EX)
        return lock

    def power_cycle(self, *nodes):
        for step in (self.pair.rig.poweroff, self.pair.rig.poweron):
            for node in nodes:
                step(node)

    def drop_table(self):
        """On a busy machine, MariaDB's commits may count for up to five seconds later."""
        super().drop_table(margin=0 if self.pair.is_mysql else 6)

    def await_restored(self, primary):
        wait_until(lambda: not self.stage(primary), PATIENCE, "the end of the restore", 0.1, self.events)
        self.assertEqual(self.await_pair(), primary, self.events())
        for node in self.pair.names:
            self.assert_moment(self.rows(node))
        self.assertFalse(list(self.pair.rig.disk(primary, "var/lib").glob("**/*.systole-restore")))
        self.assertNotIn("WRITES ARE LOST", self.pair.at(primary, "systole", "status", check=False).stdout)

    def remove_replaced(self):
        for node in self.pair.names:
            self.pair.at(node, "sh", "-c", "rm -rf /var/lib/mysql.systole-old*")


class Short(RestoreCase):
    def test_a_database_that_shuts_the_agent_out_is_refused(self):
        self.systole("n2", "backup", "--to", DIR)
        self.sql("n1", "ALTER USER root@localhost ACCOUNT LOCK; CREATE DATABASE locked; "
                       "ALTER USER root@localhost ACCOUNT UNLOCK")
        until = self.gtid_before("CREATE DATABASE locked")
        said = self.systole("n2", "restore", "--from", DIR, "--until", until, "--yes", code=1)
        self.assertIn("agent's account", said)
        self.assertEqual(self.await_pair(), "n1")

    def test_no_restore_into_a_server_that_clients_could_not_reach(self):
        self.systole("n2", "backup", "--to", DIR)
        path = self.pair.rig.disk("n2", "etc/mysql/mariadb.conf.d/99-local.cnf")
        self.addCleanup(path.unlink)
        for address, words in (("127.0.0.1", "bind-address=127.0.0.1"), ("gone.invalid", "'gone.invalid'")):
            path.write_text(f"[mysqld]\nbind-address = {address}\n")
            self.assertIn(words, self.systole("n2", "restore", "--from", DIR, "--yes", code=1))
        self.assertEqual(self.await_pair(), "n1")

    def test_dropped_table_is_back_after_a_switchover(self):
        """Only n2 has backups, and the command is typed on n1."""
        self.start_writers()
        self.systole("n2", "backup", "--to", DIR)
        self.systole("n1", "switch", "--yes")
        self.drop_table()
        until = self.until
        if not self.pair.is_mysql:  # no archiver has watched the commits
            said = self.systole("n1", "restore", "--from", DIR, "--until", until, "--yes", code=1)
            until = re.search(r"with --until ([-\d]+)", said)[1]
        said = self.systole("n1", "restore", "--from", DIR, "--until", until, "--yes")
        self.await_restored("n2")
        self.assertIn("left out    GTID", said)
        self.assertIn("kept on n2 in /var/lib/mysql.systole-old", said)


class WithoutRecord(RestoreCase):
    def test_a_moment_without_the_record_can_be_restored(self):
        self.systole("n2", "backup", "--to", DIR)
        self.sql("n1", "DROP TABLE systole.record; CREATE DATABASE kept; CREATE DATABASE unwanted")
        wait_until(lambda: self.pair.sql("n1", "SELECT 1 FROM systole.record"), PATIENCE, "a new record", 0.5)
        self.systole("n2", "restore", "--from", DIR, "--until", self.gtid_before("CREATE DATABASE unwanted"), "--yes")
        self.assertEqual(self.await_pair(), "n2")
        for node in self.pair.names:
            self.assertEqual({"kept", "unwanted"} & set(self.sql(node, "SHOW DATABASES").split()), {"kept"})
            self.assertIn("p=n2", self.sql(node, "SELECT record FROM systole.record"))


class TemporaryTable(RestoreCase):
    def test_the_backup_before_has_a_temporary_table(self):
        """Without the canary, the replica's log ends before the statements on that table."""
        self.pair.at("n1", "systole", "config", "set", "db.canary=false", "--yes")
        self.await_pair()
        self.systole("n2", "backup", "--to", DIR)
        self.sql("n1", "CREATE TABLE demo.kept (id INT PRIMARY KEY)")
        session = self.pair.background(
            "session", "n1", *MARIADB, "--force", "demo", "-e",
            "SET binlog_format = STATEMENT; CREATE TEMPORARY TABLE tmp (n INT); INSERT tmp VALUES (7);"
            f"DO SLEEP({PATIENCE}); INSERT kept SELECT n FROM tmp")
        sleeper = "SELECT ID FROM information_schema.PROCESSLIST WHERE INFO LIKE 'DO SLEEP%'"
        thread = wait_until(lambda: self.sql("n1", sleeper), PATIENCE, "the temporary table")
        self.systole("n2", "backup", "--to", DIR)
        self.sql("n1", f"KILL QUERY {thread}")
        session.wait()
        del self.pair.children["session"]
        self.assertIn("restore is complete", self.systole("n2", "restore", "--from", DIR, "--yes"))
        self.assertEqual(self.sql("n2", "SELECT id FROM demo.kept"), "7")


class TimeZone(RestoreCase):
    def test_a_time_zone_must_only_be_in_the_backup(self):
        self.sql("n1", "USE mysql; INSERT time_zone VALUES (7, 'N'); INSERT time_zone_name VALUES ('Old/Town', 7);"
                       "INSERT time_zone_transition_type VALUES (7, 0, 3600, 0, 'OT')")
        self.systole("n2", "backup", "--to", DIR)
        self.sql("n1", "CREATE DATABASE zoneless; DELETE FROM mysql.time_zone_name WHERE Time_zone_id = 7")
        wait_until(lambda: self.sql("n2", "SELECT COUNT(*) FROM mysql.time_zone_name WHERE Time_zone_id = 7") == "0",
                   PATIENCE, "the replica")
        path = self.pair.rig.disk("n2", "etc/mysql/mariadb.conf.d/99-local.cnf")
        path.write_text("[mysqld]\ndefault-time-zone = Old/Town\n")
        self.addCleanup(path.unlink)
        until = self.gtid_before("CREATE DATABASE zoneless")
        self.systole("n2", "restore", "--from", DIR, "--until", until, "--yes")
        self.assertEqual(self.sql("n2", "SELECT @@time_zone, @@read_only").split(), ["Old/Town", "0"])


class FailedStart(RestoreCase):
    def test_the_command_names_a_start_that_fails(self):
        self.systole("n2", "backup", "--to", DIR)
        path = self.pair.rig.disk("n2", "etc/mysql/mariadb.conf.d/99-local.cnf")
        path.write_text("[mysqld]\ninnodb_buffer_pool_size = 900T\n")  # a side server has its own size
        command = self.begin("--from", DIR)
        said = lambda: "".join((self.pair.logs / f"restore.{end}").read_text() for end in ("out", "err"))
        wait_until(lambda: "systole cleanup db" in said(), PATIENCE, "the advice", 0.2, said)
        path.unlink()
        self.pair.at("n2", "systole", "cleanup", "db")
        self.assertEqual(command.wait(PATIENCE), 0, said())
        del self.pair.children["restore"]
        self.assertEqual(self.await_pair(), "n2")


class Survivor(RestoreCase):
    def test_a_damaged_survivor_is_restored_without_its_partner(self):
        self.sql("n1", "CREATE TABLE demo.kept SELECT 7 AS a")
        wait_until(lambda: self.pair.sql("n2", "SELECT a FROM demo.kept"), PATIENCE, "the table")
        self.systole("n2", "backup", "--to", DIR)
        self.pair.at("n2", "systole", "standby", "n2", "--wait")
        self.pair.rig.poweroff("n1")
        self.pair.rig.disk("n2", "var/lib/mysql/ibdata1").write_bytes(os.urandom(100000))
        wait_until(lambda: self.pair.at("n2", "systole", "standby", "--off", check=False).returncode == 0, PATIENCE,
                   "n2 to lead")
        wait_until(lambda: "ended while starting" in self.events(), PATIENCE, "the failed start", 0.5, self.events)
        self.assertIn("add --force", " ".join(self.systole("n2", "restore", "--from", DIR, "--yes", code=1).split()))
        self.systole("n2", "restore", "--from", DIR, "--force", "--yes")
        self.assertEqual(self.sql("n2", "SELECT a, @@read_only FROM demo.kept"), "7\t0")
        self.sql("n2", "UPDATE demo.kept SET a = 8")
        self.pair.rig.poweron("n1")  # against the promise: it must follow all the same
        self.assertEqual(self.await_pair(), "n2", self.events())
        self.assertEqual(self.sql("n1", "SELECT a FROM demo.kept"), "8")


class Story(Scenarios, RestoreCase):
    witness = "n3"

    @given(NEW, leaves="dropped")
    def test_without_yes_it_only_shows_the_plan(self):
        self.systole("n1", "password", "--yes")  # each restore resets what this stores
        self.pair.at("n1", "systole", "config", "set", f"backup.to={DIR}", "--yes")
        self.start_writers()
        for node in self.pair.names:
            wait_until(lambda: list(self.pair.rig.disk(node, DIR).glob("*/timeline-*/backup-*")), PATIENCE, "a backup")
        self.drop_table()
        node, _, _, *words = self.guide("Go back to a moment")[0]
        self.assertIn(f"{DIR}/db-n2/", self.systole(node, *words, code=107))
        self.assertIn(f"{DIR}/db-n1/", self.systole(node, *words, "--node", "n1", code=107))
        for until in ("2001-01-01 00:00:00", "yesterday"):
            self.systole(node, "restore", "--until", until, "--yes", code=1)
        self.assertIn("primary's backups", self.systole(node, "restore", "--node", "n2", "--table", "demo.ledger",
                                                        "--as", "demo.old", code=1))
        self.pair.at("n1", "cibadmin", "--create", "--scope", "constraints", "--xml-text",
                     '<rsc_location id="cli-ban-db-clone-on-n2" rsc="db-clone" role="Promoted" node="n2" '
                     'score="-INFINITY"/>')
        self.assertIn("move --clear", self.systole(node, *words, "--node", "n2", "--yes", code=1))
        self.pair.at("n1", "systole", "move", "--clear")
        self.assertNotIn("the restore", self.events())

    @given("dropped")
    def test_ctrl_c_withdraws_it(self):
        os.killpg(self.begin("--until", self.until).pid, signal.SIGINT)
        self.await_stage(None)
        self.assertIn("has failed: it was withdrawn", self.events())
        self.assertEqual(self.await_pair(), "n1")
        self.assertEqual(self.sql("n1", "SHOW TABLES FROM demo LIKE 'ledger'"), "")
        self.assertFalse(self.pair.rig.disk("n2", "var/lib/mysql.systole-restore").exists())

    @given("dropped")
    def test_a_node_that_stays_off_holds_nothing_up(self):
        self.begin("--until", self.until)
        self.await_stage("closing")
        with self.archive_locked():
            wait_until(lambda: self.pair.role("n1") != "primary", PATIENCE, "the demotion")
            self.pair.rig.poweroff("n2")
        wait_until(lambda: self.pair.primary() == "n1", PATIENCE, "the old database", 0.3, self.pair.summary)
        os.utime(self.pair.rig.disk("n2", RECORD + ".restore"), (0, time.time() - 7200))
        self.pair.rig.poweron("n2")
        self.await_stage(None)
        self.assertIn("more than an hour", self.events())
        self.assertEqual(self.await_pair(), "n1")

    @given("dropped", leaves="restored")
    def test_it_says_where_the_dropped_writes_are(self):
        self.sql("n1", "CREATE DATABASE dropped; CREATE TABLE dropped.t (k SERIAL); "
                       "CREATE USER last@localhost; GRANT INSERT ON dropped.* TO last@localhost")
        self.pair.background("last", "n1", "sh", "-c", f"while {shlex.join(MARIADB)} -u last -e "
                             "'INSERT INTO dropped.t VALUES ()'; do echo; sleep 0.05; done")
        node, _, _, *words = self.guide("Go back to a moment")[1]
        said = self.systole(node, *words)
        self.sql("n2", "CREATE DATABASE soon_after")
        self.sql("n2", "CREATE DATABASE later")
        self.await_restored("n2")
        node, folder = re.search(r"kept on (\S+) in [^/]*(\S+)\.$", said).groups()
        self.assertTrue(self.pair.rig.disk(node, folder + "/dropped").exists())
        self.assertRegex(self.events(), f"restore by root@n2 until {self.until} is complete: .* on n1 in .*{folder}")
        until = self.gtid_before("CREATE DATABASE later")
        self.systole("n1", "restore", "--until", until, "--table", "demo.ledger", "--as", "soon_after.ledger")
        self.assertEqual(int(self.sql("n2", "SELECT COUNT(*) FROM soon_after.ledger")), len(self.rows("n2")))
        self.pair.children.pop("last").wait(PATIENCE)
        former = sorted(self.pair.rig.disk("n2", DIR).glob("db-n2/timeline-*/manifest"))[-2].read_text()
        span = json.loads(former.split("\n", 1)[1])["span"]
        end = time.strftime("%Y-%m-%d %H:%M:%SZ", time.gmtime(span["to_s"]))
        self.systole("n2", "restore", "--until", end, "--table", "dropped.t", "--as", "soon_after.t")
        self.assertGreaterEqual(int(self.sql("n2", "SELECT COUNT(*) FROM soon_after.t")),
                                (self.pair.logs / "last.out").read_text().count("\n"), "the last writes are missing")
        self.assertNotIn(", and from", self.systole("n2", "restore", "--list"), "the archive has a gap")
        wait_until(lambda: self.sql("n2", "SHOW TABLES FROM systole LIKE 'password'"), PATIENCE, "the password's round")
        first = min(max(self.pair.rig.disk("n2", DIR).glob("db-n2/timeline-*")).glob("backup-*"))
        self.systole("n2", "restore", "--from", f"{DIR}/db-n2/{first.parent.name}/{first.name}", "--table",
                     "demo.ledger", "--as", "soon_after.again")

    @given("restored")
    def test_an_archive_that_hangs_delays_it_only_briefly(self):
        self.remove_replaced()
        self.begin("--until", self.until)
        self.await_stage("closing")
        with self.archive_locked():
            def has_decided():
                shown.append(self.status())
                return self.stage() != "closing"
            shown = []
            wait_until(has_decided, PATIENCE, "the decision", 1, self.events)
        self.await_restored("n2")
        self.assertIn("is closed while n2 restores it", " ".join(shown))
        self.assertFalse([each for each in shown[:-1] if "firewall" in each])

    @given("restored")
    def test_a_stuck_archive_is_reported_and_passed_over(self):
        def is_reported():
            self.kill("helper")
            time.sleep(15)
            return "n2 does not archive" in self.status()
        wait_until(lambda: self.pair.systole("n1", "restore", "--node", "n1")[0] == 107, PATIENCE, "its backup", 2)
        with self.archive_locked():
            wait_until(is_reported, PATIENCE, "the warning", 0, self.status)
            self.assertIn(f"{DIR}/db-n1/", self.systole("n2", "restore", code=107))
        wait_until(lambda: "does not archive" not in self.status(), PATIENCE, "the archiver", 1)

    @given("restored")
    def test_it_survives_a_kill_at_each_step(self):
        """Without --until, it must still apply no more than its plan has shown."""
        self.remove_replaced()
        os.killpg(self.begin().pid, signal.SIGKILL)
        self.sql("n2", "CREATE DATABASE unplanned")
        self.systole("n2", "restore", "--list")  # archives that
        self.kill("restore")
        self.await_stage("closing")
        with self.archive_locked():
            self.sql("n2", "CREATE DATABASE last_write")
            self.kill("restore", "helper")
        self.await_stage("replacing")
        self.kill("restore")
        self.await_restored("n2")
        self.assertNotIn("unplanned", self.sql("n2", "SHOW DATABASES"))
        self.assertIn("last_write", self.systole("n2", "restore", "--list"))

    @given("restored")
    def test_it_survives_a_power_loss_at_each_step(self):
        self.remove_replaced()
        self.sql("n2", "DROP TABLE demo.ledger")
        self.begin("--until", self.until)
        self.power_cycle("n2")
        self.await_stage("closing")
        self.power_cycle("n1", "n2", "n3")
        # The cluster has the new record, and nothing on this node's disk says so yet.
        job = wait_until(lambda: self.pair.at("n2", "sh", "-c", "echo " + PID.format("restore")).stdout.strip(),
                         PATIENCE, "the job", 0.05)
        traced = self.pair.at("n2", "strace", "-p", job, "-P", f"{RECORD}.{job}.new", "-e", "inject=openat:signal=KILL",
                              check=False)
        self.power_cycle("n2", "n1", "n3")
        self.assertIn("SIGKILL", traced.stderr)
        wait_until(self.pair.rig.disk("n2", "var/lib/mysql.systole-copy").exists, PATIENCE, "the decision", 0.02)
        self.power_cycle("n2")
        self.await_restored("n2")

    @given("restored")
    def test_it_works_when_no_server_starts(self):
        self.remove_replaced()
        for node in self.pair.names:
            self.pair.rig.poweroff(node)
        self.pair.rig.disk("n1", "var/lib/mysql/ibdata1").write_bytes(os.urandom(100000))
        subprocess.run(["rm", "-r", self.pair.rig.disk("n2", "var/lib/mysql")], check=True)
        for node in self.pair.names:
            self.pair.rig.poweron(node)
        wait_until(lambda: self.pair.systole("n2", "restore")[0] == 107, PATIENCE, "the cluster", 1)
        said = self.systole("n1", "restore", "--node", "n2", "--until", self.until, "--yes")
        self.pair.at("n1", *re.search(r"run '(systole mysql reseed.*)'", said)[1].split())
        self.await_restored("n2")

    @given("restored", leaves=SPENT)
    def test_new_machines_get_the_database(self):
        saved = subprocess.run(["tar", "-cC", self.pair.rig.disk("n2", "var"), "--owner=0", "--exclude=commits-*",
                                "--transform=s/db-n2/db-old1/", "backups/db/db-n2"], capture_output=True).stdout
        self.pair.stop()
        self.new_pair("CREATE DATABASE demo;\n", mounted=True)
        subprocess.run(["tar", "-xpC", self.pair.rig.disk("n2", "var")], input=saved, check=True)
        self.pair.at("n2", "sh", "-c", "install -d -o mysql /var/binlog && cp -p /var/lib/mysql/*bin*.0* /var/binlog "
                     "&& ls /var/binlog/* >/var/binlog/old.index "
                     "&& sed -i /^log.bin.=/d /etc/mysql/*/*.cnf "
                     "&& echo log-bin=/var/binlog/old >>/etc/mysql/mariadb.conf.d/50-server.cnf")
        for command in self.guide("Restore on new machines"):
            self.pair.at(*command)
        self.await_restored("n2")
        self.assertTrue(list(self.pair.rig.disk("n2", "var/binlog").glob("before-systole-*.old.index")))
        self.systole("n2", "switch", "--yes")
        self.assertEqual(self.await_pair(), "n1")


class ShortOnMysql(Short):
    product = "mysql"

    def test_no_restore_loses_a_persisted_time_zone(self):
        self.systole("n2", "backup", "--to", DIR)
        self.sql("n1", "CREATE DATABASE zones; USE mysql; INSERT time_zone VALUES (1, 'N');"
                       "INSERT time_zone_transition_type VALUES (1, 0, 3600, 0, 'ST');"
                       "INSERT time_zone_name VALUES ('Shop/Town', 1)")
        wait_until(lambda: self.pair.sql("n2", "SET PERSIST time_zone = 'Shop/Town'") is not None, PATIENCE, "the zone")
        self.addCleanup(self.sql, "n2", "RESET PERSIST time_zone; SET GLOBAL time_zone = SYSTEM")
        until = self.gtid_before("CREATE DATABASE zones")
        self.assertIn("Shop/Town", self.systole("n2", "restore", "--from", DIR, "--until", until, "--yes", code=1))

    def test_a_sound_replica_is_not_given_up(self):
        self.sql("n1", "SET GLOBAL max_allowed_packet = 1 << 20")
        self.assertIn("max_allowed_packet", self.systole("n2", "reseed", "--yes", code=1))
        self.sql("n1", "SET GLOBAL max_allowed_packet = DEFAULT")
        for node in ("n2", "n1"):
            path = self.pair.rig.disk(node, "etc/mysql/mariadb.conf.d/99-local.cnf")
            path.write_text("[mysqld]\nport = 3310\n")
            try:
                self.assertRegex(" ".join(self.systole("n1", "restart", code=1).split()),
                                 f"on {node} would not work.*port=3310")
            finally:
                path.unlink()
            self.assertEqual(self.pair.sql(node, "SELECT @@port"), [["3306"]])
            self.assertEqual(self.await_pair(), "n1")


class StoryOnMysql(Story):
    product = "mysql"


if __name__ == "__main__":
    unittest.main(verbosity=2, warnings="ignore")
