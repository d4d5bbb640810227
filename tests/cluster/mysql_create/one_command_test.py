#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""One command on each of three machines makes a pair with a witness. Afterwards its members, times and key are changed
while clients write, and the primary must stay where it is.

usage: one_command_test.py BUILD_FOLDER [--mysql] [unittest's arguments]"""
import itertools
import json
import os
import re
import sys
import time
import unittest

from harness.cluster import VIP
from harness.debian import USER_SQL, BareMachines
from harness.fencing import Fenced
from harness.machines import CONF, KEY
from harness.mariadb import MARIADB
from harness.programs import build_folder, logs_of
from harness.scenarios import NEW, SPENT, Scenarios, given
from harness.waiting import wait_until

BUILD = build_folder()
ON_MYSQL = "--mysql" in sys.argv and not sys.argv.remove("--mysql")
PATIENCE = 180  # s
INVITATION = "etc/systole/invitation"
REQUEST = CONF + ".request"
CREDENTIALS = "etc/systole/mysql-db.cnf"
MEMBERS = ("n1", "n2", "n3")
INIT = ("init", "--database", f"{VIP}/24", "--deadtime", "5000")  # the nodes must not lose each other on a busy machine
AGENTS = "/usr/lib/ocf/resource.d/heartbeat"
WALL = "table inet wall { chain in { type filter hook input priority 0; udp dport 5407 drop; }; }\n"
MOODY = """#!/bin/sh
case $1 in
  meta-data) echo '<resource-agent name="Moody"><parameters><parameter name="check"/></parameters></resource-agent>' ;;
  validate-all) eval "$OCF_RESKEY_check" ;;
  monitor) exit 7 ;;
esac
"""


class FourMachines(Fenced, BareMachines):
    """n1 and n2 have a server. n3 and n4 have nothing yet."""
    product = "mysql" if ON_MYSQL else "mariadb"


class Stepped:
    """A command that stops after each line of its output, so that a test can act at an exact point."""
    trace = "var/log/stepped"

    def __init__(self, pair, node, *words):
        self.pair, self.node, self.stops = pair, node, 0
        pair.rig.disk(node, self.trace).write_text("")
        self.child = pair.background("stepped", node, "strace", "-o", f"/{self.trace}", "-s", "300", "-e", "write",
                                     "-e", "inject=write:signal=STOP", "systole", *words)

    def output(self):
        return self.pair.file(self.node, self.trace)

    def signal(self, name):
        self.pair.at(self.node, "sh", "-c", f"kill -{name} $(pgrep -P $(pidof strace))")

    def step(self):
        """Returns False if the command has ended."""
        if self.stops:
            self.signal("CONT")
        self.stops += 1
        wait_until(lambda: self.output().count("stopped by") == self.stops or self.child.poll() is not None, PATIENCE,
                   "the command's next line", 0.05, self.output)
        if self.child.poll() is not None:
            del self.pair.children["stepped"]
        return self.child.returncode is None

    def run_to(self, pattern):
        while self.step():
            if re.search(pattern, self.output(), re.DOTALL):
                return
        raise AssertionError(f"the command has ended without '{pattern}':\n{self.output()}")

    def finish(self):
        while self.step():
            pass
        return self.child.returncode


class Case(Scenarios):
    @classmethod
    def setUpClass(cls):
        cls.pair = FourMachines(BUILD, f"oc{os.getpid() % 10000}", logs_of(cls, BUILD), nodes=4,
                                deadtime=5000)
        cls.addClassCleanup(cls.pair.stop)
        cls.pair.lay_out("", "")
        for node in cls.pair.names:
            cls.pair.rig.poweron(node)
        cls.pair.at_once(lambda node: node in ("n1", "n2") and cls.pair.install(node))
        cls.pair.at("n1", *MARIADB, data=USER_SQL)

    def systole(self, node, *words, code=0, **more):
        done = self.pair.at(node, "timeout", PATIENCE, "systole", *words, check=False, **more)
        self.assertEqual(done.returncode, code, f"{node}# systole {' '.join(words)}\n{done.stdout}{done.stderr}")
        return done.stdout if code == 0 else done.stdout + done.stderr

    def result(self, node, *words):
        return json.loads(self.systole(node, *words, "--json"))["result"]

    def tokens(self, node, *words):
        answer = json.loads(self.systole(node, *words, "--json"))
        return answer["join"], answer["join_witness"]

    def until_status(self, *facts):
        def said():
            return self.pair.at("n1", "systole", "status", check=False).stdout
        wait_until(lambda: all(re.search(each, text) for text in [said()] for each in facts), PATIENCE,
                   f"a status with {facts}", 0.3, said)

    def assert_nothing_moved(self):
        self.assertEqual(self.pair.server("n1"), self.server)
        self.assertEqual(self.pair.primary(), "n1")
        self.assertEqual(self.pair.record()["e"], self.epoch)

    def until_lossless(self):
        self.until_status("All is well", "mode witness", "durability lossless", "primary on n1")


class Story(Case):
    @given(NEW, leaves="one node")
    def test_init_adopts_the_server_and_can_be_repeated(self):
        self.systole("n1", "init", "--database", "nonsense", code=64)
        self.assertIsNone(self.pair.file("n1", CONF))
        said = self.systole("n1", *INIT)
        self.assertRegex(said, rf"(?s)systole join.*APPLICATIONS.*{VIP}.*accounts:\n  app [^\n]*%\n  checker[^\n]*\n\S")
        type(self).node, type(self).witness = re.findall(r"systole join (?:--witness )?(\S+)", said)
        type(self).server, type(self).epoch = self.pair.server("n1"), self.pair.record()["e"]
        self.assertEqual(self.tokens("n1", *INIT), (self.node, self.witness))
        self.assertEqual(self.result("n1", *INIT), "unchanged")
        self.assertIn("another address", self.systole("n1", "init", "--database", "10.77.0.101/24", code=1))
        self.assertIn("db has no second server", self.systole("n1", "status"))
        self.pair.start_writers(rate=40, writers=2)

    @given("one node")
    def test_wrong_tokens_admit_no_node(self):
        other = "10.77.0.1/" + self.systole("n2", "node", "secret").strip()
        self.assertIn("does not know this token", self.systole("n2", "join", other, code=1))
        self.assertIn("--witness", self.systole("n2", "join", self.witness, code=64))
        self.systole("n2", "join", self.witness.replace("witness-", ""), code=1)
        self.assertIn("has made the token", self.systole("n1", "join", self.node, code=64))
        self.assertIsNone(self.pair.file("n2", KEY))

    @given("one node")
    def test_a_closed_port_is_named_before_anything_changes(self):
        before = self.pair.file("n1", CONF)
        for closed in ("n1", "n3"):
            self.pair.at(closed, "nft", "-f", "-", data=WALL)
            said = self.systole("n3", "join", "--witness", self.witness, code=1)
            self.assertIn(f"open UDP port 5407 in the firewall of {closed}", said)
            self.pair.at(closed, "nft", "delete", "table", "inet", "wall")
        self.assertEqual(self.pair.file("n1", CONF), before)
        self.assertIsNone(self.pair.file("n3", KEY))
        self.until_status("n3 at 10.77.0.3 has received a key")

    @given("one node", leaves="a pair and a witness")
    def test_the_witness_may_come_first(self):
        self.assertEqual(self.result("n3", "join", "--witness", self.witness), "changed")
        self.assertNotIn("n3", self.pair.file("n1", CONF), "the only node must not depend on a witness")
        for name in ("n4", "n3"):
            said = self.systole("n4", "join", "--witness", "--name", name, self.witness, code=1)
            self.assertIn("has been used by n3@10.77.0.3", said)
        said = self.systole("n2", "join", "-", data=self.node)
        for fact in ("Mode witness", VIP, "systole alert add", "systole web enable"):
            self.assertIn(fact, said)
        self.assertNotIn("WARNING", said)
        self.assertNotIn(self.pair.file("n1", KEY).split()[-1], self.pair.file("n3", KEY))
        self.until_lossless()
        self.assert_nothing_moved()

    @given("a pair and a witness")
    def test_a_second_run_changes_nothing(self):
        wait_until(lambda: self.pair.file("n1", INVITATION) is None, PATIENCE, "the invitation to end")
        self.assertEqual([self.result("n1", *INIT), self.result("n2", "join", self.node),
                          self.result("n3", "join", "--witness", self.witness)], ["unchanged"] * 3)

    @given("a pair and a witness")
    def test_times_change_on_all_members_and_back(self):
        said = self.systole("n2", "config", "set", "deadtime=7000", code=107)
        self.assertIn("+deadtime=7000", said)
        self.assertEqual(self.systole("n2", "config", "get", "deadtime"), "5000\n")
        change = Stepped(self.pair, "n2", "config", "set", "deadtime=7000", "--yes")
        change.run_to("changing the settings of n3")
        self.assertIn("another command", self.systole("n1", "config", "set", "deadtime=6000", "--yes", code=1))
        self.assertEqual(change.finish(), 0)
        self.assertEqual(self.result("n1", "config", "set", "deadtime=7000", "--yes"), "unchanged")
        for node in ("n1", "n2", "n3"):
            self.assertIn("deadtime: 7000", self.pair.file(node, CONF))
        self.assertIn("+deadtime=7000", self.systole("n2", "config", "diff", code=1))
        self.systole("n2", "config", "diff", "/no/such/file", code=3)
        self.assertEqual(self.pair.at("n2", "sh", "-c", "systole config show >/dev/full", check=False).returncode, 1)
        self.systole("n2", "config", "undo", "--yes")
        self.assertIn("deadtime: 5000", self.pair.file("n3", CONF))
        self.assert_nothing_moved()

    @given("a pair and a witness")
    def test_no_lease_ever_outlasts_another_members_patience(self):
        self.systole("n1", "config", "set", "lease=6001", "--yes")
        starts = sorted((line[:15], node, int(found[1]), int(found[2])) for node in ("n1", "n2", "n3")
                        for line in self.pair.file(node, "var/log/systole.log").splitlines()
                        if (found := re.search(r"timing check passed: lease (\d+)ms.* = (\d+)ms", line)))
        self.assertEqual(starts[-1][2], 6001)
        self.assertIn("-lease=6001", self.systole("n1", "config", "set", "deadtime=9000", code=107))
        leases, patience = {}, {}
        for _, node, leases[node], patience[node] in starts:
            self.assertLess(max(leases.values()), min(patience.values()), starts)
        self.assert_nothing_moved()

    @given("a pair and a witness")
    def test_invalid_settings_and_a_witness_change_nothing(self):
        before = self.systole("n1", "config", "show")
        for node, setting in (("n1", "deadtime=1"), ("n1", "mode=nonsense"), ("n1", "deadtme=2000"),
                              ("n1", "db.no_such=1"), ("n1", "stonith-enabled=perhaps"), ("n1", "lease=1"),
                              ("n1", "db.max_failover_time=banana"), ("n1", "db-vip.ip=10.77.0.300"),
                              ("n1", "db-vip.ip=10.77.0.1"), ("n3", "deadtime=6000"), ("n3", "maintenance-mode=true")):
            done = self.pair.at(node, "systole", "config", "set", setting, "--yes", check=False)
            self.assertNotEqual(done.returncode, 0, setting)
        self.assertEqual(self.systole("n1", "config", "show"), before)

    @given("a pair and a witness")
    def test_parameters_are_edited_without_xml(self):
        said = self.systole("n2", "config", "set", "db-vip.cidr_netmask=25", code=107)
        self.assertRegex(said, r"would do.*\n.*db-vip")
        self.pair.at("n2", "env", "EDITOR=sed -i $adb-vip.meta.priority=3", "systole", "config", "edit", "--yes")
        self.assertEqual(self.systole("n1", "config", "get", "db-vip.meta.priority"), "3\n")
        for _ in range(2):
            self.systole("n2", "config", "undo", "--yes")
            self.systole("n1", "config", "get", "db-vip.meta.priority", code=1)

    @given("a pair and a witness")
    def test_parameters_that_the_agent_fails_on_are_refused(self):
        for node in ("n1", "n2"):
            self.pair.at(node, "sh", "-c", f"mount -t tmpfs none {AGENTS} && install /dev/stdin {AGENTS}/Moody",
                         data=MOODY)
        self.pair.at("n1", "cibadmin", "--create", "--scope", "resources", "--xml-text",
                     '<primitive id="moody" class="ocf" provider="heartbeat" type="Moody"><meta_attributes id="m">'
                     '<nvpair id="off" name="target-role" value="Stopped"/></meta_attributes></primitive>')
        for check in ("exit 1", "exit 5", "kill -9 $$"):
            said = self.systole("n1", "config", "set", f"moody.check={check}", "--yes", code=64)
            self.assertIn("does not accept", said)
        self.assertNotIn("Warning", self.systole("n1", "config", "set", "moody.check=exit 0", code=107))
        self.pair.at("n1", "cibadmin", "--modify", "--xml-text", '<primitive id="moody"><instance_attributes id="i">'
                     '<nvpair id="check" name="check" value="exit 5"/></instance_attributes></primitive>')
        self.assertIn("cannot check", self.systole("n1", "config", "set", "moody.check=exit 1", code=107))
        self.pair.at("n1", "cibadmin", "--delete", "--xml-text", '<primitive id="moody"/>')
        self.until_lossless()

    @given("a pair and a witness", leaves="a new key")
    def test_the_key_is_replaced(self):
        before = {node: self.pair.file(node, KEY).split()[-1] for node in ("n1", "n2", "n3")}
        token, _ = self.tokens("n1", "node", "add")
        self.pair.at("n4", "nft", "-f", "-", data=WALL)
        self.assertIn("open UDP port", self.systole("n4", "join", token, code=1))
        self.pair.at("n4", "nft", "delete", "table", "inet", "wall")
        self.until_status("n4 at 10.77.0.4 has received a key")
        self.systole("n2", "keygen", "--rotate")
        wait_until(lambda: self.pair.file("n1", INVITATION) is None, PATIENCE, "the invitation to end")
        for node, old in before.items():
            self.assertNotIn(old, self.pair.file(node, KEY))
        self.until_lossless()
        self.assert_nothing_moved()

    @given("a new key", leaves="no witness")
    def test_without_its_witness_the_pair_is_warned_once(self):
        self.systole("n2", "node", "remove", "n3", code=107)
        self.pair.at("n3", "mkdir", f"/{CONF}.removed")  # so it refuses to leave
        self.systole("n2", "node", "remove", "n3", "--yes")
        self.pair.at("n3", "/etc/init.d/systole", "stop")
        self.until_status("mode none", "accept-split-brain", "2 usable copies")
        self.systole("n1", "config", "set", "accept-split-brain=true", "--yes")
        self.until_status("mode none", "All is well")
        self.assert_nothing_moved()

    @given("no witness", leaves="n4 is the witness")
    def test_the_witness_may_come_last(self):
        secret = self.systole("n4", "node", "secret").strip()
        self.systole("n2", "node", "add", "--secret", secret)
        self.systole("n4", "join", "--witness", f"10.77.0.2/{secret}")
        self.assertNotIn(secret, self.systole("n2", "node", "add"), "a token that was used must not return")
        self.until_lossless()
        self.assert_nothing_moved()

    @given("n4 is the witness", leaves="n2 is removed")
    def test_a_dead_server_is_removed_before_anything_else_changes(self):
        self.assertIn("mysql leave", self.systole("n1", "node", "remove", "n2", "--yes", code=1))
        self.pair.rig.poweroff("n2")
        self.until_status("n2 +(is )?(OFFLINE|offline)")
        before = self.pair.file("n1", CONF)
        self.systole("n1", "config", "set", "deadtime=6000", "--yes", code=124)
        self.assertEqual(self.pair.file("n1", CONF), before)
        self.systole("n1", "node", "remove", "n2", "--yes")
        self.assertNotIn("n2", self.pair.file("n1", CONF))
        self.assert_nothing_moved()

    @given("n2 is removed", leaves="n3 is the replica")
    def test_another_machine_takes_its_place(self):
        self.pair.at("n3", "sh", "-c", "rm -r /etc/systole/* /var/lib/systole/*")
        self.pair.install("n3")
        self.systole("n1", "mysql", "password", "--yes")  # the key has changed
        self.systole("n3", "join", self.tokens("n1", "node", "add")[0])
        self.until_lossless()
        self.assert_nothing_moved()

    @given("n3 is the replica", leaves=SPENT)
    def test_the_replica_and_the_witness_leave(self):
        self.systole("n3", "mysql", "leave", "--yes")
        for member in ("n3", "n4"):
            self.systole("n1", "node", "remove", member, "--yes")
        self.pair.rig.poweroff("n4")
        self.until_status("quorum yes, mode majority", "primary on n1")
        self.assert_nothing_moved()


class Modes(Case):
    def change_mode(self, mode, *more, verdict="All is well"):
        self.systole("n2", "config", "set", f"mode={mode}", *more, "--yes")
        self.assertNotIn("probe", self.pair.at("n1", "systole", "status", check=False).stdout)
        self.until_status(verdict, f"mode {mode}", "2 usable copies")
        self.assert_nothing_moved()

    @given(NEW, leaves="a pair")
    def test_a_pair_begins_without_a_witness(self):
        self.assertIn("accept-split-brain", self.systole("n2", "join", self.tokens("n1", *INIT)[0]))
        self.systole("n1", "config", "set", "accept-split-brain=true", "--yes")
        type(self).server, type(self).epoch = self.pair.server("n1"), self.pair.record()["e"]
        self.pair.start_writers(rate=40, writers=2)

    @given("a pair", leaves="an unreachable ping target")
    def test_what_a_mode_lacks_is_named(self):
        for mode, missing in (("ping", "ping_target"), ("witness", "witness")):
            self.assertIn(missing, self.systole("n2", "config", "set", f"mode={mode}", "--yes", code=64))
        self.change_mode("ping", "ping_target=10.77.0.99", verdict="cannot reach any ping_target")
        self.change_mode("fencing", verdict="fencing is not enabled")

    @given("an unreachable ping target", leaves="mode none again")
    def test_ping(self):
        self.change_mode("ping", f"ping_target={self.pair.rig.address('gw')}")
        self.change_mode("none", "ping_target=")

    @given("mode none again", leaves="fencing")
    def test_fencing(self):
        for node in ("n1", "n2"):
            self.systole("n1", "fence", "add", node, "fence_systole_test")
        self.assertIn("config set mode=fencing", self.systole("n1", "fence", "enable"))
        self.change_mode("fencing")
        self.until_status("durability lossless")
        self.assertEqual(self.pair.switch.cut, [])

    @given("fencing", leaves=SPENT)
    def test_a_fenced_server_is_removed(self):
        self.pair.rig.poweroff("n2")
        wait_until(lambda: self.pair.record()["s"] == "-", PATIENCE, "n1 to continue alone")
        self.until_status("REDUNDANCY IS GONE", r"(?s)\A(?!.*(OUT OF SERVICE|UNKNOWN))")
        fenced = list(self.pair.switch.cut)
        self.systole("n1", "node", "remove", "n2", "--yes")
        self.assertNotIn("n2", self.pair.file("n1", CONF))
        self.assertEqual(self.pair.server("n1"), self.server)
        self.pair.sql("n1", "CREATE DATABASE alone")
        self.assertEqual(self.pair.switch.cut, fenced)

    @given("fencing", leaves=SPENT)
    def test_majority_and_a_third_server(self):
        self.change_mode("majority", verdict="loses its quorum")
        self.pair.install("n3")
        self.systole("n3", "join", self.tokens("n2", "node", "add")[0])
        self.systole("n1", "fence", "add", "n3", "fence_systole_test")
        self.until_status("All is well", "mode majority", "durability lossless", "replica on.*n3")
        self.assertEqual(self.pair.switch.cut, [])
        self.assert_nothing_moved()


class Unattended(Case):
    """No command is repeated here: the cluster finishes or withdraws each change by itself."""

    def power_on(self, node):
        self.pair.rig.poweron(node)
        self.pair.at(node, "/etc/init.d/systole", "start")

    def until_ended(self, owner):
        wait_until(lambda: not self.pair.rig.disk(owner, REQUEST).exists(), PATIENCE, "the request to end")
        self.until_status("All is well", "2 usable copies")
        self.assertEqual(self.pair.at(owner, "pgrep", "-f", "config resume", check=False).stdout, "")

    def times(self):
        return [re.findall(r"(?m)^ *(deadtime|keepalive|lease): (\d+)", self.pair.file(node, CONF)) for node in MEMBERS]

    def keys(self):
        return [re.findall(r"(?m)^\w{64}$", self.pair.file(node, KEY)) for node in MEMBERS]

    def passwords(self):
        return {re.search(r"(?s)systole-replication].*?password *= *(\S+)", self.pair.file(node, CREDENTIALS))[1]
                for node in ("n1", "n2")}

    def make_three_members(self):
        node, witness = self.tokens("n1", *INIT)
        self.systole("n2", "join", node)
        self.systole("n3", "join", "--witness", witness)
        self.until_lossless()
        self.assertEqual(self.keys()[0], self.keys()[1])
        type(self).server, type(self).epoch = self.pair.server("n1"), self.pair.record()["e"]
        self.pair.start_writers(rate=40, writers=2)


class Interrupted(Unattended):
    @given(NEW, leaves="three members")
    def test_three_members_begin_alike(self):
        self.make_three_members()

    @given("three members")
    def test_a_change_that_a_member_refuses_is_withdrawn(self):
        before = self.times(), self.keys()
        self.pair.at("n3", "mount", "--bind", "-o", "ro", "/etc/systole", "/etc/systole")
        for words in (("config", "set", "deadtime=8000", "--yes"), ("keygen", "--rotate")):
            self.assertIn("withdrawn: n3", self.systole("n1", *words, code=1))
        self.pair.at("n3", "umount", "/etc/systole")
        self.until_ended("n1")
        self.assertEqual((self.times(), self.keys()), before)
        self.assertIn("withdrawn: n3", self.systole("n2", "events"))
        self.assert_nothing_moved()

    @given("three members")
    def test_settings_and_database_requests_exclude_each_other(self):
        change = Stepped(self.pair, "n1", "config", "set", "initdead=44000", "--yes")
        change.run_to("changing the settings of n2")
        for verb in ("switch", "restart", "leave"):
            self.assertIn("change of the settings", self.systole("n2", "mysql", verb, "--yes", code=1))
        self.assertEqual(change.finish(), 0)
        self.until_ended("n1")

        def set_request(text):
            self.pair.at("n1", "attrd_updater", "--private", "--name", "db-request", "--update", text)
        set_request(f"leave leaving root@n2:1 {self.epoch} {int(time.time())} checked n2 - -")
        self.assertIn("leave by root@n2", self.systole("n1", "keygen", "--rotate", code=1))
        self.assertIn("leave by root@n2", self.systole("n1", "mysql", "switch", "--yes", code=1))
        set_request("")
        self.assert_nothing_moved()

    @given("three members")
    def test_new_times_survive_the_command_and_the_replica(self):
        change = Stepped(self.pair, "n1", "config", "set", "deadtime=6000", "db-vip.meta.priority=3", "--yes")
        change.run_to("changing the settings of n3")
        change.signal("CONT")
        wait_until(lambda: "deadtime: 6000" in self.pair.file("n3", CONF), PATIENCE, "the witness's turn", 0.05)
        self.pair.rig.poweroff("n2")
        change.signal("KILL")
        self.until_status("n2 +(is )?(OFFLINE|offline)", "n1 is changing the settings")
        self.assertNotIn("deadtime: 6000", self.pair.file("n1", CONF), "the primary's daemon must not be replaced now")
        self.power_on("n2")
        self.until_ended("n1")
        self.assertEqual(self.times(), [[("deadtime", "6000")]] * 3)
        self.assertEqual(self.systole("n2", "config", "get", "db-vip.meta.priority"), "3\n")
        self.assert_nothing_moved()

    @given("three members", leaves="n2 is the primary")
    def test_a_rotation_survives_a_power_loss_of_its_node(self):
        old_keys, old_passwords = self.keys(), self.passwords()
        Stepped(self.pair, "n1", "keygen", "--rotate").run_to("Step 2.*changing the settings of n3")
        self.pair.rig.poweroff("n1")
        self.assertEqual(self.pair.rig.disk("n1", REQUEST).stat().st_mode & 0o777, 0o600)
        new = self.keys()[1][0]
        self.assertEqual(self.keys()[0], [*old_keys[0], new], "the nodes should use different keys now")
        wait_until(lambda: self.pair.primary() == "n2", PATIENCE, "the failover")
        self.power_on("n1")
        self.until_ended("n1")
        *of_nodes, (of_witness,) = self.keys()
        self.assertEqual(of_nodes, [[new]] * 2)
        self.assertNotIn(of_witness, (new, *old_keys[2]))
        self.assertNotIn(new, self.pair.cib())
        self.assertEqual(self.passwords() & old_passwords, set())

    @given("n2 is the primary", leaves=SPENT)
    def test_removing_a_dead_member_lets_a_change_finish(self):
        self.systole("n1", "config", "set", "accept-split-brain=true", "--yes")
        change = Stepped(self.pair, "n1", "config", "set", "initdead=45000", "--yes")
        change.run_to("changing the settings of n3")
        self.pair.rig.poweroff("n3")
        self.until_status("n3.*(OFFLINE|offline)")
        change.signal("KILL")
        self.systole("n2", "node", "remove", "n3", "--yes")
        self.until_ended("n1")
        self.assertIn("initdead: 45000", self.pair.file("n1", CONF))


class PowerLoss(Unattended):
    """Each member loses power at each edit of a request that is typed on n1."""

    @given(NEW, leaves="three members")
    def test_three_members_begin_alike(self):
        self.make_three_members()

    def cycle_power(self, node):
        """The other two members must serve, whichever stages they have."""
        self.pair.rig.poweroff(node)
        wait_until(self.pair.primary, PATIENCE, f"a primary without {node}")
        before = len(self.pair.acknowledged())
        wait_until(lambda: len(self.pair.acknowledged()) > before + 5, PATIENCE, f"writes without {node}")
        self.power_on(node)
        self.until_status("2 usable copies", r"(?is)\A(?!.*(offline|joining))")

    def lose_power_at_each_edit(self, edits, command, check):
        """command() returns the words for a new request, and check() checks its result."""
        change = Stepped(self.pair, "n1", *command())
        for number in range(1, edits + 1):
            change.run_to(f"(changing the settings.*){{{number}}}")
            for node in ("n2", "n3"):
                self.cycle_power(node)
        change.finish()
        self.until_ended("n1")
        check()
        for number in range(1, edits + 1):
            change = Stepped(self.pair, "n1", *command())
            change.run_to(f"(changing the settings.*){{{number}}}")
            change.signal("CONT")
            self.cycle_power("n1")
            self.pair.systole("n1", "archives")  # rolled-back writes are a warning until they are listed
            self.pair.children.pop("stepped").wait()
            self.until_ended("n1")
            check()
        self.pair.end_children("writers", seconds=60)
        self.assertEqual([counts["lost"] for counts in self.pair.verify(nodes=["n1", "n2"]).values()], [0, 0])

    @given("three members", leaves=SPENT)
    def test_new_times_survive_each_power_loss(self):
        values = ["5000"]

        def command():
            values.append("4000" if values[-1] == "5000" else "5000")
            return "config", "set", f"deadtime={values[-1]}", f"db-vip.meta.priority={len(values)}", "--yes"

        def check():
            self.assertEqual(self.times(), [[("deadtime", values[-1])]] * 3)
            self.assertEqual(self.systole("n2", "config", "get", "db-vip.meta.priority"), f"{len(values)}\n")
        self.lose_power_at_each_edit(6, command, check)

    @given("three members", leaves=SPENT)
    def test_a_new_key_survives_each_power_loss(self):
        used = set()

        def check():
            secrets = {*itertools.chain(*self.keys()), *self.passwords()}
            self.assertEqual(len(secrets), 3, "the nodes' key, the witness's key, and one password")
            self.assertEqual(secrets & used, set())
            used.update(secrets)
        check()
        self.lose_power_at_each_edit(9, lambda: ("keygen", "--rotate"), check)


class Killed(Case):
    def kill_at_each_step(self, node, *words):
        """Kills the command at its first, second … flush, start of a program and message, until it gets through."""
        kills = 0
        for number in itertools.count(1):
            points = ("fsync", "vfork", "clone", "clone3", "sendto")
            done = self.pair.at(node, "timeout", PATIENCE, "strace", "-o", "/dev/null", "-e", ",".join(points), "-e",
                                f"inject={','.join(points)}:signal=KILL:when={number}", "systole", *words, check=False)
            if done.returncode not in (-9, 137):
                break
            kills += 1
        self.assertEqual(done.returncode, 0, f"after {kills} kills: {done.stdout}{done.stderr}")
        self.assertGreater(kills, 3)
        print(f"{kills} kills", flush=True)

    @given(NEW, leaves=SPENT)
    def test_each_command_continues_after_a_kill(self):
        self.kill_at_each_step("n1", *INIT)
        node, witness = self.tokens("n1", *INIT)
        self.kill_at_each_step("n2", "join", node)
        self.kill_at_each_step("n3", "join", "--witness", witness)
        self.until_lossless()
        server = self.pair.server("n1")
        self.kill_at_each_step("n2", "config", "set", "deadtime=6000", "--yes")
        self.kill_at_each_step("n2", "keygen", "--rotate")
        self.until_lossless()
        self.assertEqual(self.pair.server("n1"), server)


if __name__ == "__main__":
    unittest.main(failfast=True, verbosity=2)
