#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Requests on a pair with writing clients: they are typed on any node, outlive their command, and leave nothing behind
when either machine loses power at one of their steps.

usage: requests_test.py BUILD_FOLDER [--pacemaker] [--mysql] [unittest's arguments]"""
import contextlib
import itertools
import os
import re
import signal
import sys
import threading
import time
import unittest

from harness.cases import PATIENCE
from harness.lossless.grounds import CrmdGrounds, PacemakerGrounds
from harness.mariadb import COMPARISON_SQL
from harness.programs import build_folder
from harness.waiting import wait_until

BUILD = build_folder()
KIND = [word for word in ("--pacemaker", "--mysql") if word in sys.argv and not sys.argv.remove(word)]
CREDENTIALS, PASSWORDS = "/etc/systole/mysql-db.cnf", "/etc/systole/passwords"
PACKAGE, PROGRAM = "/var/lib/server-package", "mysqld" if "--mysql" in KIND else "mariadbd"
SERVER, TABLES_VERSION = f"{PACKAGE}/bin/{PROGRAM}", "/var/lib/mysql/mysql_upgrade_info"
INSTALL = f"""program=$(realpath /usr/sbin/{PROGRAM}); mkdir -p {PACKAGE}/bin
ln -sf ${{program%/*/*}}/lib ${{program%/*/*}}/share {PACKAGE}; cp $program {SERVER}.new; mv {SERVER}.new {SERVER}"""
numbers = itertools.count(1)
only_with_crmd = unittest.skipIf("--pacemaker" in KIND, "the command is not for Pacemaker")


class Case(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        place = (BUILD, f"req{os.getpid() % 10000}", BUILD / f"{cls.__name__.lower()}{''.join(KIND)}-logs")
        cls.pair = PacemakerGrounds(*place, 3000) if "--pacemaker" in KIND else CrmdGrounds(*place, "none", 3000, 2)
        if cls.pair.missing():
            raise unittest.SkipTest(cls.pair.missing())
        cls.pair.product = "mysql" if "--mysql" in KIND else "mariadb"
        cls.pair.settings = {"credentials": CREDENTIALS, "binary": SERVER}
        cls.pair.database_sql += COMPARISON_SQL
        cls.addClassCleanup(cls.pair.stop)
        cls.pair.prepare()
        cls.pair.make_databases()
        for node in cls.pair.names:
            cls.write(node, CREDENTIALS, "[systole-replication]\nuser=repl\npassword=repl\n")
            cls.pair.rig.poweron(node)
            cls.pair.at(node, "sh", "-ec", INSTALL)
        cls.pair.load_configuration()

    @classmethod
    def write(cls, node, path, text):
        file = cls.pair.rig.disk(node, path.lstrip("/"))
        file.parent.mkdir(parents=True, exist_ok=True)
        file.write_text(text)
        file.chmod(0o600)

    def setUp(self):
        self.restore()
        self.pair.empty_ledger(self.primary, PATIENCE, truncate_seconds=60)
        self.pair.start_writers(writers=2, rate=10)
        self.addCleanup(self.end_writers)
        self.wait(self.pair.acknowledged, "a write")

    def end_writers(self):
        if "writers" in self.pair.children:
            self.pair.end_children("writers", seconds=60)

    def wait(self, condition, what, every=0.3):
        return wait_until(condition, PATIENCE, what, every, self.state)

    def state(self):
        node = next(node for node in self.pair.names if self.pair.rig.pid(node))
        return self.pair.words_of_manager(node) + self.said(node, self.pair.tool, "mysql", "status")

    def said(self, node, *command):
        done = self.pair.at(node, *command, check=False)
        return done.stdout + done.stderr

    def requests(self, node, attribute="db-request"):
        return self.said(node, "attrd_updater", "--query", "--all", "--name", attribute)

    def is_at_rest(self):
        is_open = re.search(r'value="\w+ (?!done|failed)', self.requests("n1"))
        return not is_open and self.is_idle()

    def is_idle(self):
        if self.pair.at("n1", self.pair.tool, "mysql", "status", check=False).returncode != 0:
            return False
        if "--pacemaker" in KIND:
            return self.pair.idle()
        return self.pair.at("n1", "systole", "status", check=False).returncode == 0

    def servers(self):
        return {node: self.pair.server(node) for node in self.pair.names}

    def set_parameter(self, name, value):
        self.pair.at(self.primary, "cibadmin", "--modify", "--xml-text",
                     f'<instance_attributes id="db-params"><nvpair id="db-set-{name}" name="{name}" '
                     f'value="{value}"/>'
                     "</instance_attributes>")

    def offer_password(self):
        """Returns the command that makes it the replication password."""
        number = next(numbers)
        for node in self.pair.names:
            self.write(node, f"{PASSWORDS}/{number}", f"New-password-{number}\n")
        return "password", "--yes", "--password-file", f"{PASSWORDS}/{number}"

    def reports(self):
        return self.said(self.primary, "attrd_updater", "--query", "--all", "--name", "db-report")

    def offer_upgrade(self):
        """Replaces both programs, and makes MariaDB's tables look old. Returns the command that completes this."""
        for node in self.pair.names:
            self.pair.at(node, "sh", "-ec", INSTALL)
            if not self.pair.is_mysql:
                self.pair.at(node, "sh", "-ec", f"echo 10.6.1-MariaDB >{TABLES_VERSION}; chown mysql {TABLES_VERSION}")
        self.wait(lambda: self.reports().count(" installed=") == 2, "the reports of the new programs")
        return "upgrade", "--yes"

    def assert_upgraded(self):
        self.assert_nothing_lost_or_left()
        self.assertNotRegex(self.reports(), " replaced| old-tables")

    def assert_one_password(self):
        """Both nodes have the same password, and the account has no other one."""
        second = ("mysql.user WHERE User_attributes LIKE '%additional_password%'" if self.pair.is_mysql else
                  "mysql.global_priv WHERE JSON_LENGTH(Priv, '$.auth_or') > 1")

        def is_complete():
            files = {self.said(node, "grep", "password=", CREDENTIALS) for node in self.pair.names}
            return len(files) == 1 and self.pair.sql(self.primary, f"SELECT User FROM {second} AND User = 'repl'") == []
        self.wait(is_complete, "one password")

    def restore(self):
        for node in self.pair.names:
            if self.pair.rig.pid(node) is None:
                self.pair.rig.poweron(node)
        self.primary = self.wait(lambda: self.is_at_rest() and self.pair.redundant(), "a pair without a request")
        self.replica = self.pair.other(self.primary)

    def assert_nothing_lost_or_left(self):
        self.restore()
        self.end_writers()
        self.assertEqual(self.pair.verify(nodes=[self.primary])[self.primary]["lost"], 0)
        left = r'<rsc_location|#takeover|name="master-db" value="\+?(INFINITY|1000000)'
        self.wait(lambda: not re.search(left, self.said("n1", "cibadmin", "--query")), "no constraint, ban or score")


class Requests(Case):
    def reach(self, step, *command):
        """Types the command on the replica, and kills it when the request has come at least as far as the step."""
        stages = ["switching", "following", f"restarting .* {self.primary} \\d+ ", "copying", "renewing", "done"]
        if command[0] == "restart":
            stages.insert(0, f"restarting .* {self.replica} \\d+ ")
        if command[0] == "upgrade":
            replica, primary = ([f"{stage} .* {node} \\d+ " for stage in ("restarting", "upgrading")]
                                for node in (self.replica, self.primary))
            stages = [*replica, "switching", *primary, "done"]
        for node in self.pair.names:  # the result of an earlier request would count as this one's
            self.pair.at(node, "attrd_updater", "--private", "--name", "db-request", "--update", "")
        self.wait(lambda: " done " not in self.requests(self.primary), "no earlier result")
        child = self.pair.background("command", self.replica, self.pair.tool, "mysql", *command)
        reached = rf'value="{command[0]} ({"|".join(stages[step:])})'
        self.wait(lambda: re.search(reached, self.requests(self.primary)), reached, 0.05)
        os.killpg(child.pid, 9)
        self.pair.children.pop("command").wait()

    def reach_refusal(self, command):
        def refusals():
            return self.pair.log_of(self.replica).count("new password is not that of")
        before = refusals()
        self.reach(0, *command)
        self.wait(lambda: refusals() > before, "the refusal of the password")

    def lose_power_at(self, step, *command):
        """Without a command, the password is changed."""
        for victim in ("primary", "replica"):
            self.reach(step, *(command or self.offer_password()))
            self.pair.rig.poweroff(getattr(self, victim))
            self.restore()
        self.assert_nothing_lost_or_left()

    def test_a_switchover_is_checked_when_typed_on_the_replica(self):
        replica = self.replica
        self.pair.switch_over(self.pair.tool, replica, replica)
        self.assert_nothing_lost_or_left()
        self.assertEqual(self.primary, replica)

    def test_a_restart_outlives_its_command_and_excludes_others(self):
        before, replica = self.servers(), self.replica
        self.reach(0, "restart", "--yes")
        shown = re.compile(f"request +restart by .*@{replica}")  # the helper reports a stage after it has stored it
        self.wait(lambda: shown.search(self.said(replica, self.pair.tool, "mysql", "status")), "its line in the status")
        self.assertIn("nothing was changed", self.said(replica, self.pair.tool, "mysql", "switch", "--yes"))
        self.assert_nothing_lost_or_left()
        self.assertEqual(self.primary, replica)
        for node, server in before.items():
            self.assertNotEqual(self.pair.server(node), server, node)

    def test_a_command_that_files_late_overwrites_nothing(self):
        before, epoch = self.servers(), self.pair.record(self.primary)["e"]
        self.reach(0, "restart", "--yes")
        self.pair.at(self.replica, "attrd_updater", "--private", "--node", self.primary, "--name", "db-inbox",
                     "--update", f"switch filed late@n1:1 {epoch} {int(time.time())} unchecked - - -")
        self.assert_nothing_lost_or_left()
        self.assertNotIn("late@", self.requests("n1") + self.requests("n1", "db-inbox"))
        self.assertEqual(before.items() & self.servers().items(), set())

    def test_one_of_two_simultaneous_commands_is_refused(self):
        epoch = int(self.pair.record(self.primary)["e"])
        for node in self.pair.names:
            self.pair.background(f"restart-{node}", node, self.pair.tool, "mysql", "restart", "--yes")
        codes = [self.pair.children.pop(f"restart-{node}").wait(PATIENCE) for node in self.pair.names]
        self.assertEqual(sorted(codes), [0, 1])
        self.assert_nothing_lost_or_left()
        self.assertEqual(int(self.pair.record(self.primary)["e"]), epoch + 1)

    def test_an_upgrade_is_typed_once_and_outlives_its_command(self):
        replica = self.replica
        self.reach(0, *self.offer_upgrade())
        self.assert_upgraded()
        self.assertEqual(self.primary, replica)

    def test_power_fails_at_each_step_of_an_upgrade(self):
        for step, victim in itertools.product(range(5), ("primary", "replica")):
            self.reach(step, *self.offer_upgrade())
            self.pair.rig.poweroff(getattr(self, victim))
            self.restore()
        self.pair.at(self.replica, self.pair.tool, "mysql", "upgrade", "--yes")
        self.assert_upgraded()

    def test_a_new_copy_is_not_a_failure(self):
        self.pair.forget_failures(self.replica)
        self.restore()
        before = self.pair.server(self.replica)
        self.pair.at(self.primary, self.pair.tool, "mysql", "reseed", "--yes", "--node", self.replica)
        self.wait(lambda: self.pair.server(self.replica) not in (before, None), "the server of the new copy")
        self.assert_nothing_lost_or_left()
        self.assertNotIn("fail-count-db", self.said("n1", "cibadmin", "--query"))

    def remove_old_databases(self, node):
        """Returns their names."""
        return self.said(node, "sh", "-c",
                         "find /var/lib -maxdepth 2 -name '*.systole-old*' -print -prune -exec rm -r {} +")

    def damage_replica(self, how="dd if=/dev/urandom of=/var/lib/mysql/ibdata1 bs=16k count=400 conv=notrunc,fsync"):
        os.kill(server := self.pair.server(self.replica), signal.SIGSTOP)
        self.pair.at(self.replica, "sh", "-c", how)
        with contextlib.suppress(ProcessLookupError):
            os.kill(server, signal.SIGKILL)
        self.wait(lambda: "fail-count-db#start" in self.said(self.primary, "cibadmin", "--query"), "a failed start")

    def test_a_damaged_replica_is_reseeded_from_the_primary(self):
        """The power fails when the copy has been accepted, so the request is typed again."""
        command = (self.pair.tool, "mysql", "reseed", "--node", replica := self.replica)
        self.damage_replica()
        self.pair.at(self.primary, *command)
        self.pair.rig.poweroff(replica)
        self.pair.rig.poweron(replica)

        def is_replaced():
            if "fail-count-db#start" in self.said(self.primary, "cibadmin", "--query"):
                self.said(self.primary, *command)
            return self.pair.redundant()
        self.wait(is_replaced, "the new copy", 5)
        self.assert_nothing_lost_or_left()
        self.assertIn(".systole-old", self.remove_old_databases(replica))

    def test_a_start_that_fails_late_keeps_the_copy(self):
        unrelated_history = (
            "RESET BINARY LOGS AND GTIDS; SET GLOBAL gtid_purged = '77777777-7777-7777-7777-777777777777:1-5'"
            if "--mysql" in KIND else "RESET MASTER; SET GLOBAL gtid_slave_pos = '0-777-5'")
        self.pair.sql(replica := self.replica, f"STOP REPLICA; {unrelated_history}; SHUTDOWN")
        self.wait(lambda: "fail-count-db#start" in self.said(self.primary, "cibadmin", "--query"), "a failed start")
        self.pair.at(self.primary, self.pair.tool, "mysql", "reseed", "--node", replica, "--yes")
        self.pair.forget_failures(replica)  # another attempt, while the copy is being made
        self.assert_nothing_lost_or_left()
        self.remove_old_databases(replica)

    def test_an_emptied_data_directory_gets_a_copy(self):
        self.set_parameter("enable_creation", "false")
        self.addCleanup(lambda: self.set_parameter("enable_creation", "true"))
        self.restore()
        self.damage_replica("find /var/lib/mysql -mindepth 1 -delete; echo { >/var/lib/mysql/mysqld-auto.cnf")
        self.pair.at(self.primary, self.pair.tool, "mysql", "reseed", "--node", replica := self.replica)
        self.assert_nothing_lost_or_left()
        self.remove_old_databases(replica)

    @only_with_crmd
    def test_config_set_reports_an_option_that_prevents_the_start(self):
        option = "--default-tmp-storage-engine=NoSuch"  # only a start finds that out
        said = self.said(self.primary, "systole", "config", "set", f"db.additional_parameters={option}", "--yes")
        self.assertIn(f"does not start on {self.replica}", said)
        self.assertIn("systole config undo", said)
        self.pair.at(self.primary, "systole", "config", "undo", "--yes", check=False)
        self.pair.forget_failures(self.replica)
        self.assert_nothing_lost_or_left()

    def test_a_write_to_a_replica_stays_during_maintenance(self):
        def has_write():
            return self.pair.sql(self.replica, "SHOW DATABASES LIKE 'by_hand'") == [["by_hand"]]
        maintenance, server = ("crm_attribute", "--name", "maintenance-mode"), self.pair.server(self.replica)
        self.pair.at(self.primary, *maintenance, "--update", "true")
        self.addCleanup(self.said, self.primary, *maintenance, "--delete")
        self.pair.at(self.primary, *(("crm_resource", "--wait") if "--pacemaker" in KIND else ("systole", "wait")),
                     check=False)
        self.pair.sql(self.replica, "SET GLOBAL read_only=0; CREATE DATABASE by_hand")
        self.wait(lambda: "rejoins" in self.said(self.replica, self.pair.tool, "mysql", "status"), "the finding")
        time.sleep(10)  # a copy and its restart would fit into this time
        self.assertEqual((has_write(), self.pair.server(self.replica)), (True, server))
        self.pair.at(self.primary, *maintenance, "--delete")
        self.wait(lambda: self.pair.sql(self.replica, "SHOW DATABASES LIKE 'by_hand'") == [], "the repair")
        self.assert_nothing_lost_or_left()

    def test_a_new_password_is_typed_once_and_restarts_nothing(self):
        before, command = self.servers(), self.offer_password()
        self.pair.at(self.replica, self.pair.tool, "mysql", *command)
        self.assert_one_password()
        self.assertIn(f"New-password-{os.path.basename(command[-1])}", self.said(self.replica, "cat", CREDENTIALS))
        self.assertEqual(self.servers(), before)
        self.pair.switch_over(self.pair.tool, self.replica, self.replica)  # the former primary logs in
        self.assert_nothing_lost_or_left()

    def test_a_replica_takes_no_password_that_is_refused(self):
        command = self.offer_password()
        right, before = self.said(self.replica, "cat", command[-1]), self.said(self.replica, "cat", CREDENTIALS)
        self.write(self.replica, command[-1], "Mistyped-password-1\n")
        self.reach_refusal(command)
        self.assertEqual(self.said(self.replica, "cat", CREDENTIALS), before)
        self.write(self.replica, command[-1], right)
        self.assert_one_password()
        self.assert_nothing_lost_or_left()

    def test_a_password_that_no_replica_takes_is_withdrawn(self):
        command, before = self.offer_password(), self.said(self.primary, "cat", CREDENTIALS)
        self.write(self.replica, command[-1], "Mistyped-password-2\n")
        self.reach_refusal(command)
        self.pair.rig.poweroff(self.primary)
        self.wait(lambda: self.pair.sql(self.replica, "SELECT @@read_only") == [["0"]], "the failover")
        self.assert_nothing_lost_or_left()
        self.assert_one_password()
        self.assertEqual(self.said(self.primary, "cat", CREDENTIALS), before)

    def test_a_request_is_refused_during_maintenance(self):
        self.pair.at(self.primary, "crm_attribute", "--name", "maintenance-mode", "--update", "true")
        said = [self.said(self.primary, self.pair.tool, "mysql", *command.split(), "--yes")
                for command in (f"reseed --node {self.replica}", "restart", "switch")]
        self.pair.at(self.primary, "crm_attribute", "--name", "maintenance-mode", "--delete")
        for each in said:
            self.assertIn("maintenance", each)
        self.assert_nothing_lost_or_left()

    def test_a_request_is_refused_for_a_node_in_maintenance(self):
        attribute = ("crm_attribute", "--node", self.replica, "--name", "maintenance")
        self.pair.at(self.primary, *attribute, "--update", "true")
        said = self.said(self.primary, self.pair.tool, "mysql", "reseed", "--node", self.replica, "--yes")
        self.pair.at(self.primary, *attribute, "--delete")
        self.assertIn(f"{self.replica} is in maintenance", said)

    def test_a_request_is_refused_for_an_unmanaged_database(self):
        self.pair.at(self.primary, "cibadmin", "--modify", "--xml-text", '<meta_attributes id="db-clone-meta">'
                     '<nvpair id="unmanaged" name="is-managed" value="false"/></meta_attributes>')
        said = self.said(self.primary, self.pair.tool, "mysql", "reseed", "--node", self.replica, "--yes")
        self.pair.at(self.primary, "cibadmin", "--delete", "--xpath", "//nvpair[@id='unmanaged']")
        self.assertIn("is-managed=false", said)

    def test_a_restart_clears_a_move_without_its_command(self):
        replica = self.replica
        self.pair.at(self.primary, "cibadmin", "--create", "--scope", "constraints", "--xml-text",
                     f'<rsc_location id="cli-prefer-db-clone" rsc="db-clone" role="Promoted" node="{self.primary}" '
                     'score="INFINITY"/>')
        self.reach(0, "restart", "--yes")
        self.assert_nothing_lost_or_left()
        self.assertEqual(self.primary, replica)

    @only_with_crmd
    def test_config_set_returns_when_both_servers_have_the_option(self):
        self.pair.at(self.replica, "systole", "config", "set", "db.additional_parameters=--net-retry-count=18", "--yes")
        self.assertEqual([self.pair.sql(node, "SELECT @@net_retry_count") for node in self.pair.names], [[["18"]]] * 2)
        self.assert_nothing_lost_or_left()

    def test_a_single_server_is_restarted_for_an_option(self):
        def set_instances(count):
            self.pair.at(self.primary, "cibadmin", "--modify", "--xml-text", '<meta_attributes id="db-clone-meta">'
                         f'<nvpair id="db-clone-max" name="clone-max" value="{count}"/></meta_attributes>')
        set_instances(1)
        self.primary = self.wait(lambda: None in self.servers().values() and self.pair.primary(), "a single server")
        self.set_parameter("additional_parameters", "--net-retry-count=16")
        self.wait(lambda: self.pair.sql(self.primary, "SELECT @@net_retry_count, @@read_only") == [["16", "0"]],
                  "the option")
        self.assertNotRegex(self.said("n1", "cibadmin", "--query"), r"fail-count-db#start")
        set_instances(2)
        self.pair.forget_failures(self.primary)
        self.assert_nothing_lost_or_left()

    def test_a_node_that_was_off_gets_the_new_password(self):
        self.pair.rig.poweroff(self.replica)
        self.wait(lambda: f'"{self.replica}"' not in self.said(
            self.primary, "attrd_updater", "--query", "--all", "--name", "db-report"), "the loss of the replica")
        self.wait(lambda: self.pair.record(self.primary)["s"] == "-", "the release of the replica")
        self.pair.at(self.primary, self.pair.tool, "mysql", *self.offer_password())
        self.assert_nothing_lost_or_left()
        self.assert_one_password()

    def test_a_parameter_that_needs_no_restart_causes_none(self):
        before, primary = self.servers(), self.primary
        setups = self.pair.log_of(self.replica).count("replicating from")
        self.set_parameter("max_failover_time", str(100 + next(numbers)))
        self.wait(lambda: all("reload-agent" in self.pair.log_of(node) for node in self.pair.names), "the reloads")
        self.assert_nothing_lost_or_left()
        self.assertEqual((self.servers(), self.primary), (before, primary))
        self.assertEqual(self.pair.log_of(self.replica).count("replicating from"), setups)

    def test_an_option_of_the_server_is_applied_in_turn(self):
        def values():
            servers = self.servers()
            self.assertTrue(any(servers.values()), "both servers are stopped")
            return [self.pair.sql(node, "SELECT @@net_retry_count") for node in servers]
        self.set_parameter("additional_parameters", "--net-retry-count=17")
        self.wait(lambda: values() == [[["17"]]] * 2, "the option on both servers")
        self.assert_nothing_lost_or_left()

    def test_a_waiting_account_statement_is_released(self):
        """It keeps the lock of the privileges meanwhile: MariaDB needs that to list its status, MySQL for a login."""
        server = self.pair.server(self.primary)
        for statement in ("CREATE USER late", "GRANT SELECT ON *.* TO late"):
            self.pair.rig.poweroff(self.replica)
            self.assertEqual(self.pair.sql(self.primary, statement, PATIENCE), [], self.state())
            self.restore()
        self.assert_nothing_lost_or_left()
        self.assertEqual(self.pair.server(self.primary), server)

    def test_power_fails_during_a_change_of_the_password(self):
        self.lose_power_at(0)
        self.assert_one_password()

    def test_power_fails_when_a_copy_is_requested(self):
        self.lose_power_at(0, "reseed", "--yes")

    def test_power_fails_during_a_switchover(self):
        self.lose_power_at(0, "switch", "--yes")

    def test_power_fails_while_the_replica_is_restarted(self):
        self.lose_power_at(0, "restart", "--yes")

    def test_power_fails_during_the_switchover_of_a_restart(self):
        self.lose_power_at(1, "restart", "--yes")

    def test_power_fails_while_the_former_primary_is_restarted(self):
        self.lose_power_at(3, "restart", "--yes")


class Overrides(Case):
    """`standby`, `move` and `force` end in one write each. The cluster must complete what follows from it."""

    def set_standby(self, node, value):
        command = ("crm_attribute", "--node", node, "--name", "standby", "--update", value)
        self.wait(lambda: self.pair.at(node, *command, check=False).returncode == 0, f"standby {value}")

    def is_recorded(self, node):
        return (self.pair.record(node) or {}).get("p") == node

    def cycle_power(self, node):
        self.pair.rig.poweroff(node)
        self.pair.rig.poweron(node)

    def lose_power_while_the_primary_moves(self, command, stored, undo):
        steps = (lambda: re.search(stored, self.said(self.replica, "cibadmin", "--query")),
                 lambda: self.pair.role(self.primary) != "primary", lambda: self.is_recorded(self.replica))
        for step, victim in itertools.product(steps, ("primary", "replica")):
            child = self.pair.background("command", self.primary, *command())
            self.wait(step, "the step", 0.02)
            self.cycle_power(getattr(self, victim))
            with contextlib.suppress(ProcessLookupError):
                os.killpg(child.pid, 9)
            self.pair.children.pop("command").wait()
            self.wait(lambda: self.pair.primary() == self.replica or self.is_held_back(), "the new primary")
            undo()
            self.restore()
        self.assert_nothing_lost_or_left()

    def is_held_back(self):
        """A replica that has lost power may lack writes, and is rightly not promoted."""
        record = self.pair.record(self.replica) or {}
        return (record.get("p"), record.get("s")) == (self.primary, "-")

    def assert_handovers_are_refused(self, why):
        for command in (("standby", self.primary), ("move", "db-clone", self.replica)):
            self.assertIn(why, self.said(self.replica, "systole", *command))
        self.assertNotRegex(self.said(self.replica, "cibadmin", "--query"), '<rsc_location|"standby" value="on')

    def file(self, kind):
        """As a command that is killed before its next step."""
        self.pair.at(self.replica, "attrd_updater", "--private", "--node", self.primary, "--name", "db-inbox",
                     "--update", f"{kind} filed gone@n1:{next(numbers)} {self.pair.record(self.primary)['e']} "
                     f"{int(time.time())} unchecked - - -")
        self.wait(lambda: f"{kind} yielding gone@" in self.requests(self.replica), "the request")

    @only_with_crmd
    def test_standby_and_move_spare_a_long_transaction(self):
        long = ("SELECT trx_mysql_thread_id FROM information_schema.INNODB_TRX "
                "WHERE trx_started < NOW() - INTERVAL 4 SECOND")
        client = threading.Thread(target=self.pair.sql, args=(
            self.primary, f"START TRANSACTION WITH CONSISTENT SNAPSHOT; DO SLEEP({PATIENCE})", PATIENCE))
        client.start()
        session = self.wait(lambda: self.pair.sql(self.primary, long), "a long transaction")[0][0]
        self.addCleanup(client.join)
        self.addCleanup(self.pair.sql, self.primary, f"KILL {session}")
        self.assert_handovers_are_refused("long transactions")

    @only_with_crmd
    def test_power_fails_before_the_configuration_is_changed(self):
        for kind, victim in (("standby", "primary"), ("move", "replica")):
            self.file(kind)
            self.assert_handovers_are_refused("another request is under way")
            self.cycle_power(getattr(self, victim))
            self.restore()
        self.assert_nothing_lost_or_left()

    def test_force_is_typed_on_another_node(self):
        self.end_writers()
        self.set_standby(forced := self.replica, "on")
        self.wait(lambda: self.is_held_back() and not self.pair.server(forced), "an outdated replica")
        self.set_standby(self.primary, "on")
        self.wait(lambda: not self.pair.server(self.primary), "the stop of the primary")
        self.set_standby(forced, "off")
        command = (self.pair.tool, "mysql", "force", "--node", forced)
        self.wait(lambda: f"{forced} MAY LACK" in self.said(self.primary, *command), "the replica to run alone")
        self.assertIsNone(self.pair.primary())
        self.pair.at(self.primary, *command, "--yes")
        self.cycle_power(forced)
        self.wait(lambda: self.pair.primary() == forced, "the promotion")
        self.set_standby(self.primary, "off")
        self.assert_nothing_lost_or_left()

    def test_power_fails_at_each_step_of_a_standby(self):
        command = ("crm_standby", "-v", "on", "-N") if "--pacemaker" in KIND else ("systole", "standby")
        self.lose_power_while_the_primary_moves(lambda: (*command, self.primary), r'"standby" value="(on|true)',
                                                lambda: self.set_standby(self.primary, "off"))

    def test_power_fails_at_each_step_of_a_move(self):
        command = (("crm_resource", "--move", "--promoted", "-r", "db-clone", "-N") if "--pacemaker" in KIND else
                   ("systole", "move", "db-clone"))

        def is_cleared():
            self.said(self.replica, "cibadmin", "--delete", "--xpath", "//rsc_location")
            return all(re.search("<rsc_order", cib) and "<rsc_location" not in cib
                       for cib in (self.said(node, "cibadmin", "--query") for node in self.pair.names))
        self.lose_power_while_the_primary_moves(lambda: (*command, self.replica), "<rsc_location",
                                                lambda: self.wait(is_cleared, "the end of the move"))

    def test_power_fails_at_each_step_of_a_forced_promotion(self):
        """The other machine is off all the time. It has no write that the replica lacks, but cannot say so."""
        steps = (lambda: True, lambda: self.is_recorded(self.replica), lambda: self.pair.primary() == self.replica)
        for number, step in enumerate(steps, 1):
            self.end_writers()
            self.set_standby(self.replica, "on")
            self.wait(lambda: self.is_held_back() and not self.pair.server(self.replica), "an outdated replica")
            self.pair.rig.poweroff(self.primary)
            self.set_standby(self.replica, "off")
            self.wait(lambda: self.pair.role(self.replica) and "MAY LACK" in self.said(
                self.replica, self.pair.tool, "mysql", "force"), "the replica to run alone")
            self.assertIsNone(self.pair.primary())
            self.pair.at(self.replica, self.pair.tool, "mysql", "force", "--yes")
            self.wait(step, "the step", 0.02)
            self.cycle_power(forced := self.replica)
            self.wait(lambda: self.pair.primary() == forced, "the promotion, without a second command")
            before = len(self.pair.acknowledged())
            self.pair.start_writers(writers=2, rate=10, first=2 * number)
            self.wait(lambda: len(self.pair.acknowledged()) > before, "a write")
            self.restore()
            self.assertEqual(self.primary, forced)
        self.assert_nothing_lost_or_left()


if __name__ == "__main__":
    unittest.main(verbosity=2, warnings="ignore")  # about open log files
