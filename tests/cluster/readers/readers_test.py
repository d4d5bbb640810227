#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Tests docs/examples/readers.xml and haproxy.cfg on two nodes with MariaDB: the reader addresses are on nodes that can
be read, and `systole mysql endpoint` reports the state of each node, even if its server hangs, stops or refuses the
login.

usage: readers_test.py BUILD_FOLDER [unittest's arguments]"""
import json
import os
import re
import shutil
import signal
import subprocess
import sys
import threading
import time
import unittest

from harness.cases import PATIENCE
from harness.cluster import EXAMPLES, Cluster
from harness.programs import build_folder
from harness.readers import READERS, Asker, WithReaders
from harness.scenarios import NEW, Scenarios, given
from harness.waiting import wait_until

BUILD = build_folder()
PREFIX = os.environ.get("SYSTOLE_RIG_PREFIX", f"rd{os.getpid() % 10000}")
CAPABILITIES = "+dac_override,+dac_read_search,+setuid,+setgid,+sys_chroot,+kill"


class ReaderCluster(WithReaders, Cluster):
    """The cluster manager is crmd."""


class Readers(Scenarios):
    @classmethod
    def setUpClass(cls):
        cls.cluster = ReaderCluster(BUILD, PREFIX, BUILD / "readers-logs", keepalive=400, deadtime=3000)
        cls.addClassCleanup(cls.cluster.stop)
        cls.cluster.prepare()
        cls.cluster.make_databases()
        for node in cls.cluster.names:
            cls.cluster.rig.poweron(node)
        cls.askers = {}
        for node in cls.cluster.names:
            # On n2 the endpoint has only the privileges of the example's systemd service.
            allowed = () if node == "n1" else ("setpriv", f"--bounding-set=-all,{CAPABILITIES}", "--inh-caps=-all",
                                               "--no-new-privs")
            cls.cluster.background(f"endpoint-{node}", node, *allowed, "systole", "mysql", "endpoint")
            cls.askers[node] = Asker(cls.cluster, cls.cluster.rig.address(node))
            cls.addClassCleanup(cls.askers[node].end)

    def ask(self, node, path):
        return self.askers[node].ask(path)

    def status(self, node, path):
        return self.ask(node, path)["status"]

    def reason(self, node, path):
        return json.loads(self.ask(node, path)["body"])["reason"]

    def heals(self, patience=150, in_sync=False):
        """Waits until the cluster and the endpoints are in a good state, and returns the primary."""
        look = self.cluster.redundant if in_sync else self.cluster.healthy
        primary = wait_until(look, patience, "a primary and a replica", state=self.cluster.summary)
        replica = self.cluster.other(primary)
        wait_until(lambda: self.status(primary, "/primary") == 200 and self.status(replica, "/replica") == 200, 60,
                   "the endpoints to report the roles")
        return primary

    def test_the_endpoint_reports_unknown_before_the_cluster_exists(self):
        wait_until(lambda: self.status("n1", "/") == 503, PATIENCE, "the endpoint to listen")
        self.assertIn("unknown", self.reason("n1", "/health"))

    @given(NEW, leaves="configured")
    def test_the_example_is_sound_and_the_cluster_takes_it(self):
        example = EXAMPLES / "readers.xml"
        done = self.cluster.at("n1", "systole", "verify", "--cib", example)
        self.assertIn("ok       " + str(example), done.stdout)
        self.assertFalse([line for line in done.stdout.splitlines() if "warning" in line and str(example) in line])
        if shutil.which("crm_verify"):
            text = example.read_text()
            cib = ('<cib validate-with="pacemaker-3.9" admin_epoch="0" epoch="1" num_updates="0">' +
                   text[text.index("<configuration>"):] + "<status/></cib>")
            done = subprocess.run(["crm_verify", "--verbose", "--xml-pipe"], input=cib, text=True, capture_output=True)
            self.assertEqual((done.returncode, done.stderr), (0, ""))
        self.cluster.configure()
        self.heals()

    @given("configured")
    def test_each_node_has_one_reader_address(self):
        wait_until(self.cluster.parted, PATIENCE, "one reader address on each node", state=self.cluster.readers)
        for node in self.cluster.names:
            said = self.cluster.at("n1", "crm_attribute", "--type", "status", "--node", node, "--name", "readable",
                                   "--query").stdout
            self.assertIn("value=1", said)
        self.assertIn("readers-apart", self.cluster.at("n1", "systole", "why", "reader-2").stdout)

    @given("configured")
    def test_the_endpoints_answer_by_role(self):
        primary = self.heals(in_sync=True)
        replica = self.cluster.other(primary)
        for path, by_primary, by_replica in (("/primary", 200, 503), ("/replica", 503, 200), ("/read-only", 200, 200),
                                             ("/replica?lag_ms=5000", 503, 200), ("/read-only?lag_ms=0", 200, 200),
                                             ("/health", 200, 200), ("/", 200, 200), ("/nothing", 404, 404),
                                             ("/replica?lag_ms=soon", 400, 400)):
            self.assertEqual((self.status(primary, path), self.status(replica, path)), (by_primary, by_replica), path)
        told = self.cluster.health_with_record(self.askers)
        self.assertEqual([told[node]["node"] for node in self.cluster.names], self.cluster.names)
        self.assertEqual((told[primary]["role"], told[replica]["role"]), ("primary", "replica"))
        self.assertEqual((told[primary]["writable"], told[replica]["writable"]), (True, False))
        self.assertEqual((told[primary]["readable"], told[replica]["readable"]), (True, True))
        self.assertEqual((told[primary]["lag_ms"], told[replica]["lag_ms"]), (None, 0))
        self.assertIn(told[primary]["helper"]["state"], ("solo", "joining", "sync"))
        self.assertIn(told[replica]["helper"]["state"], ("replica", "in sync"))
        for node in self.cluster.names:
            self.assertIn(f" p={primary} ", told[node]["record"])
            self.assertRegex(told[node]["gtid"], r"^0-\d+-\d+")
        self.assertIn(f"a replica of {primary}", self.reason(replica, "/primary"))

    @given("configured")
    def test_many_checks_cost_the_database_nothing(self):
        primary = self.heals()
        counted = "SHOW GLOBAL STATUS WHERE Variable_name IN ('Connections', 'Com_select')"
        begin = time.monotonic()
        before = dict(self.cluster.sql(primary, counted))
        for _ in range(200):
            self.assertEqual(self.status(primary, "/primary"), 200)
        after = dict(self.cluster.sql(primary, counted))
        seconds = time.monotonic() - begin + 1
        per_second = {name: (int(after[name]) - int(before[name])) / seconds for name in before}
        self.assertLess(per_second["Connections"], 10, "only the agent and this test may connect")
        self.assertLess(per_second["Com_select"], 45, "only the helper and the endpoint's own samples may ask")

    def begin_haproxy(self):
        """Starts HAProxy with the example's configuration. Returns False if it is not installed."""
        text = (EXAMPLES / "haproxy.cfg").read_text()
        for number, node in enumerate(self.cluster.names, 1):
            text = text.replace(f"192.0.2.{number}:", self.cluster.rig.address(node) + ":")
        config = self.cluster.logs / "haproxy.cfg"
        config.write_text(text)
        if shutil.which("haproxy", path="/usr/sbin:/usr/bin") is None:
            return False
        self.cluster.background("haproxy", "cl", "/usr/sbin/haproxy", "-db", "-f", config)
        return True

    def haproxy_leads(self, port, node):
        done = self.cluster.at("cl", "timeout", "3", "mariadb", "--no-defaults", "-h127.0.0.1", f"-P{port}",
                               "-uapp", "-papp", "-BNe", "SELECT @@hostname", check=False)
        return done.stdout.strip() == node

    @given("configured")
    def test_a_switchover_swaps_the_answers_without_two_primaries(self):
        primary = self.heals(in_sync=True)
        replica = self.cluster.other(primary)
        balanced = self.begin_haproxy()
        if balanced:
            wait_until(lambda: self.haproxy_leads(3306, primary), PATIENCE, "HAProxy to find the primary")
            wait_until(lambda: self.haproxy_leads(3307, replica), PATIENCE, "HAProxy to find the replica")
        seen = {primary: [], replica: []}
        over = threading.Event()

        def watch(node):
            asker = Asker(self.cluster, self.cluster.rig.address(node))
            while not over.is_set():
                seen[node].append(asker.ask("/primary"))
            asker.end()

        threads = [threading.Thread(target=watch, args=(node,)) for node in seen]
        for thread in threads:
            thread.start()
        self.addCleanup(over.set)
        wait_until(lambda: any(answer["status"] == 200 for answer in seen[primary]), PATIENCE, "the primary's answer")
        done = self.cluster.at(primary, "systole", "mysql", "switch", check=False)
        # On a busy machine the command may end before the new replica is in sync, so the exit code does not matter.
        self.assertIn(f"{replica} is the primary", done.stdout + done.stderr)
        wait_until(lambda: any(answer["status"] == 200 for answer in seen[replica]), PATIENCE, "the new primary")
        time.sleep(0.5)
        over.set()
        for thread in threads:
            thread.join()
        first = next(answer for answer in seen[replica] if answer["status"] == 200)
        late = [a for a in seen[primary] if a["begin"] > first["end"] and a["status"] == 200]
        self.assertEqual(late, [])
        self.assertEqual(self.heals(in_sync=True), replica)
        self.assertEqual((self.status(primary, "/replica"), self.status(replica, "/replica")), (200, 503))
        if balanced:
            wait_until(lambda: self.haproxy_leads(3306, replica), PATIENCE, "HAProxy to follow the primary")
            wait_until(lambda: self.haproxy_leads(3307, primary), PATIENCE, "HAProxy to follow the replica")
            self.cluster.end_children("haproxy")

    @given("configured")
    def test_a_rejected_account_is_reported_without_its_name(self):
        node = self.heals()
        real = self.cluster.at(node, "which", "cibadmin").stdout.strip()
        script = (f"#!/bin/sh\nunset SYSTOLE_RUNDIR\n{real} \"$@\" | "
                  "sed -e 's#<instance_attributes id=\"db-params\">#&<nvpair id=\"x\" "
                  "name=\"test_user\" value=\"stranger\"/>#' -e 's#value=\"repl\"#value=\"nobody\"#'\n")
        for tool, text in (("cibadmin", script), ("crm_node", f"#!/bin/sh\necho {node}\n")):
            self.cluster.at(node, "install", "-D", "/dev/stdin", f"/tmp/fake/{tool}", data=text)
        self.cluster.background("refused", node, "sh", "-c",
                                "PATH=/tmp/fake:$PATH SYSTOLE_RUNDIR=/tmp/fake "  # as under Pacemaker
                                "exec systole mysql endpoint --resource db-clone --listen *:9300")
        asker = Asker(self.cluster, self.cluster.rig.address(node), 9300)
        self.addCleanup(asker.end)
        wait_until(lambda: "rejects the account" in asker.ask("/primary")["body"], PATIENCE, "the refusal")
        said = asker.ask("/health")
        self.assertEqual(said["status"], 503)
        for name in ("stranger", "nobody"):
            self.assertNotIn(name, said["body"])
        # New processes know the parameters although the cluster manager no longer answers.
        self.cluster.at(node, "sh", "-c", "printf '#!/bin/sh\\nexit 1' >/tmp/fake/cibadmin")
        holders = re.findall(r"pid=(\d+)", self.cluster.at(node, "ss", "-Hltnp", "sport = :9300").stdout)
        server, = (pid for pid in holders if self.cluster.at(node, "ps", "-o", "uid=", pid).stdout.strip() != "0")
        self.cluster.kill(node, server)
        wait_until(lambda: "rejects the account" in asker.ask("/primary")["body"], PATIENCE, "the same answer again")
        self.cluster.end_children("refused")

    @given("configured")
    def test_a_broken_replica_loses_its_readers_until_repaired(self):
        primary = self.heals(in_sync=True)
        replica = self.cluster.other(primary)
        row = "INSERT INTO demo.ledger (id, writer, seq, mark) VALUES (424242, 1, 1, {})"
        self.cluster.sql(replica, "SET sql_log_bin=0; " + row.format(1))
        self.cluster.sql(primary, row.format(2))
        wait_until(lambda: self.status(replica, "/replica") == 503, PATIENCE, "the endpoint to see the error")
        self.assertIn("error 1062", self.reason(replica, "/replica"))
        self.assertNotIn("424242", self.ask(replica, "/health")["body"])
        self.assertEqual(self.status(replica, "/read-only"), 503)
        self.assertEqual(self.status(primary, "/read-only"), 200)
        wait_until(lambda: self.cluster.readers()[primary] == set(READERS) and not self.cluster.readers()[replica],
                   30, "both reader addresses to be on the primary")
        self.cluster.sql(replica, "SET sql_log_bin=0; DELETE FROM demo.ledger WHERE id=424242; START SLAVE")
        wait_until(lambda: self.status(replica, "/replica") == 200, 60, "the endpoint to recover")
        wait_until(self.cluster.parted, PATIENCE, "the reader address to return")

    @given("configured")
    def test_a_disconnected_replica_fails_the_replica_check(self):
        primary = self.heals()
        replica = self.cluster.other(primary)
        rules = ("add table inet cut; add chain inet cut in { type filter hook input priority 0; }\n"
                 "add rule inet cut in tcp sport { 3306, 3307 } drop\n")
        self.cluster.at(replica, "nft", "-f", "-", data=rules)
        try:
            wait_until(lambda: self.status(replica, "/replica") == 503, 20, "the endpoint to notice the cut")
            # The server still reports the dead connection as connected, unless the helper is just opening another one.
            self.assertRegex(self.reason(replica, "/replica"), "received nothing|receives nothing")
            self.assertIsNone(json.loads(self.ask(replica, "/health")["body"])["lag_ms"])
        finally:
            self.cluster.at(replica, "nft", "delete", "table", "inet", "cut")
        self.heals()

    @given("configured")
    def test_a_server_that_hangs_is_503_in_bounded_time(self):
        primary = self.heals()
        replica = self.cluster.other(primary)
        pid = self.cluster.server(replica)
        os.kill(pid, signal.SIGSTOP)
        time.sleep(0.2)  # the endpoint caches the state for 0.1 s
        try:
            answers = [self.ask(replica, "/replica") for _ in range(2)]
        finally:
            os.kill(pid, signal.SIGCONT)
        for answer in answers:
            self.assertEqual(answer["status"], 503, answer)
            self.assertLess(answer["end"] - answer["begin"], 2.0)
        # The cluster may already have noticed the server and killed it.
        self.assertTrue(any("did not answer within 1000 ms" in answer["body"] for answer in answers), answers)
        self.heals()

    @given("configured")
    def test_a_node_without_a_server_loses_its_readers(self):
        primary = self.heals()
        replica = self.cluster.other(primary)
        self.cluster.at(replica, "systole", "standby", replica, "--wait")
        wait_until(lambda: "no server listens" in self.reason(replica, "/health"), PATIENCE, "the server to be gone")
        for path in ("/primary", "/replica", "/read-only", "/"):
            self.assertEqual(self.status(replica, path), 503)
        wait_until(lambda: self.cluster.readers()[primary] == set(READERS), PATIENCE, "both reader addresses")
        self.cluster.at(replica, "systole", "standby", replica, "--off")
        self.heals()
        wait_until(self.cluster.parted, PATIENCE, "the reader address to return")

    @given("configured", leaves="no endpoints")
    def test_sigterm_ends_it_at_once_and_cleanly(self):
        self.heals()
        for node in self.cluster.names:
            name = f"endpoint-{node}"
            os.kill(self.cluster.program_of(name), signal.SIGTERM)
            self.assertEqual(self.cluster.children.pop(name).wait(10), 0)
            errors = (self.cluster.logs / f"{name}.err").read_text()
            self.assertNotIn("Sanitizer", errors)

    @given("no endpoints")
    def test_the_endpoint_runs_as_a_clone_and_is_restarted(self):
        page = (EXAMPLES.parent / "guides/readers.md").read_text()
        clone = page[page.index('<clone id="endpoint-clone">'):]
        clone = clone[:clone.index("</clone>") + len("</clone>")]
        self.cluster.at("n1", "cibadmin", "--create", "--scope", "resources", "--xml-pipe", data=clone)
        for node in self.cluster.names:
            wait_until(lambda: self.status(node, "/read-only") == 200, 60, f"the endpoint of {node}")
        pid_file = "/run/resource-agents/systole-mysql-endpoint-endpoint.pid"

        def endpoint():
            return self.cluster.at("n1", "cat", pid_file, check=False).stdout.partition(" ")[0]

        before = wait_until(endpoint, 60, "the endpoint's pid file")
        self.cluster.kill("n1", before)  # its children, which answer, end a moment later
        wait_until(lambda: endpoint() not in ("", before), 60, "the endpoint to be restarted")
        wait_until(lambda: self.status("n1", "/read-only") == 200, 60, "the new endpoint to answer")
        self.cluster.at("n1", "cibadmin", "--delete", "--xpath", "//clone[@id='endpoint-clone']")
        for node in self.cluster.names:
            wait_until(lambda: self.status(node, "/") == 0, PATIENCE, f"the endpoint of {node} to be gone")


if __name__ == "__main__":
    try:
        unittest.main(failfast=True, verbosity=2, warnings="ignore")  # about open log files
    except KeyboardInterrupt:
        Readers.doClassCleanups()
        sys.exit(130)
