#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Gives the real daemon and tools invalid input. Each time there must be a clear message and a defined exit code, and
nothing may be lost.

usage: bad_input.py BUILD_FOLDER [unittest's arguments]

The tests use a temporary folder and the loopback interface, and need no namespaces."""
import os
import pathlib
import signal
import socket
import subprocess
import unittest

from harness.daemon import PATIENCE, Daemon
from harness.programs import build_folder
from harness.waiting import wait_until

BUILD = build_folder()


class Case(unittest.TestCase):
    def setUp(self):
        self.daemon = Daemon(BUILD)
        self.addCleanup(self.daemon.remove)

    def refused(self, done, code, *texts):
        self.assertEqual(done.returncode, code, done.stderr)
        for text in texts:
            self.assertIn(text, done.stderr)

    def first_cib(self, resources, constraints=""):
        """The options for a start with a configuration that the tools would refuse."""
        first = self.daemon.folder / "first.xml"
        first.write_text("<cib epoch='1' num_updates='0' admin_epoch='0'><configuration><crm_config>"
                         "<cluster_property_set id='p'><nvpair id='p-s' name='stonith-enabled' value='false'/>"
                         f"</cluster_property_set></crm_config><nodes/><resources>{resources}</resources>"
                         f"<constraints>{constraints}</constraints></configuration><status/></cib>")
        return "--first-cib", first


class TheDaemonRefuses(Case):
    def test_an_unknown_option(self):
        self.refused(self.daemon.fails("--bogus"), 64, "--bogus")

    def test_a_missing_configuration(self):
        self.daemon.conf.unlink()
        self.refused(self.daemon.fails(), 66, str(self.daemon.conf))

    def test_an_unknown_word(self):
        text = self.daemon.conf.read_text()
        self.daemon.conf.write_text(text.replace("deadtime", "deathtime"))
        self.refused(self.daemon.fails(), 78, "cluster.conf:5: unknown word 'deathtime'",
                     "valid: cluster_name, deadtime")

    def test_two_nodes_with_one_name(self):
        self.daemon.configure(names=("n1", "twin"))
        self.daemon.conf.write_text(self.daemon.conf.read_text().replace("name: twin", "name: n1"))
        self.refused(self.daemon.fails(), 78, "two nodes are named 'n1'")

    def test_a_key_file_with_open_permissions(self):
        self.daemon.key.chmod(0o644)
        self.refused(self.daemon.fails(), 77, f"chmod 0400 {self.daemon.key}")

    def test_to_be_a_witness_that_the_configuration_does_not_know(self):
        self.refused(self.daemon.fails("--witness"), 78, "node 'n1' is not a witness", "witness: yes")

    def test_a_missing_key_file(self):
        self.daemon.key.unlink()
        self.refused(self.daemon.fails(), 66, "systole keygen")

    def test_an_unknown_interface(self):
        self.daemon.configure(interface="nosuchif0")
        self.refused(self.daemon.fails(), 69, "there is no interface 'nosuchif0'")

    def test_an_address_that_is_not_on_this_machine(self):
        self.daemon.configure(address="192.0.2.77")
        self.refused(self.daemon.fails(), 69, "192.0.2.77", "no interface of this machine has this address")

    def test_a_port_in_use(self):
        with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as other:
            other.bind(("127.0.0.1", self.daemon.port))
            self.refused(self.daemon.fails(), 69, f"port {self.daemon.port}/udp is in use")

    def test_a_first_cib_that_is_broken_or_no_cib(self):
        cib = self.daemon.folder / "first.xml"
        cib.write_text("<cib><configuration>")
        self.refused(self.daemon.fails("--first-cib", cib), 65, str(cib))
        cib.write_text("<cib><configuration><crm_config/><nodes/><resources><primitive id='x'/></resources>"
                       "<constraints/></configuration><status/></cib>")
        self.refused(self.daemon.fails("--first-cib", cib), 65, str(cib), "x")

    def test_a_state_directory_that_is_none(self):
        (self.daemon.folder / "state").write_text("")
        self.refused(self.daemon.fails(), 74, "state")

    def test_a_second_daemon_in_the_same_run_directory(self):
        self.daemon.start()
        self.refused(self.daemon.fails(), 108, f"already running (pid {self.daemon.process.pid})")
        self.assertEqual(self.daemon.stop(), 0)


class TheToolsRefuse(Case):
    def test_to_work_without_a_daemon(self):
        for name, *words in (("systole", "status"), ("cibadmin", "-Q"), ("crm_node", "-n"),
                             ("crm_attribute", "-n", "x", "-G"), ("attrd_updater", "-n", "x", "-Q")):
            self.refused(self.daemon.tool(name, *words), 102, "cannot connect to crmd")

    def test_broken_xml_and_a_wrong_schema_and_nothing_is_lost(self):
        self.daemon.start()
        good = "<primitive id='keep' class='ocf' provider='test' type='dies'><meta_attributes id='m'>" \
               "<nvpair id='m-t' name='target-role' value='Stopped'/></meta_attributes></primitive>"
        self.assertEqual(self.daemon.tool("cibadmin", "-C", "-o", "resources", "-X", good).returncode, 0)
        before = self.daemon.tool("cibadmin", "-Q", "-o", "configuration").stdout
        self.assertIn("keep", before)
        self.refused(self.daemon.tool("cibadmin", "-R", "-p", data="<cib><configuration>"), 65)
        self.refused(self.daemon.tool("cibadmin", "-C", "-o", "resources", "-X", "<primitive id='x'/>"), 78,
                     "Update does not conform to the configured schema")
        self.refused(self.daemon.tool("cibadmin", "-C", "-o", "resources", "-X", good), 108, "File exists")
        self.assertEqual(self.daemon.tool("cibadmin", "-Q", "-o", "configuration").stdout, before)
        self.assertEqual(self.daemon.stop(), 0)
        self.daemon.start()
        self.assertIn("keep", self.daemon.tool("cibadmin", "-Q", "-o", "configuration").stdout, "lost by the restart")


class TheConfigurationIsCostly(Case):
    """Configurations that need much time or memory. They must not stop the leader or prevent its start."""
    thing = "<primitive id='thing' class='ocf' provider='test' type='dies'/>"
    apart = "<rsc_colocation id='c' score='-INFINITY'><resource_set id='s'>" + \
            "<resource_ref id='thing'/>" * 10_000 + "</resource_set></rsc_colocation>"

    def create(self, section, xml):
        return self.daemon.tool("cibadmin", "-C", "-o", section, "-p", data=xml)

    def test_and_the_daemon_continues(self):
        self.daemon.start()
        self.daemon.tool("crm_attribute", "-n", "stonith-enabled", "-v", "false")
        self.assertEqual(self.create("resources", self.thing).returncode, 0)
        wide = "<rsc_location " + " ".join(f"a{i}='1'" for i in range(30_000)) + "/>"
        self.refused(self.create("constraints", wide), 65, "more than 250 attributes")
        self.refused(self.create("constraints", self.apart), 1,
                     "nothing was changed: the cluster could not decide what to run")
        pattern = "<rsc_location id='l' rsc-pattern='.*{10,}{10,}{10,}{10,}{10,}' node='n1' score='1'/>"
        self.assertEqual(self.create("constraints", pattern).returncode, 0)
        wait_until(lambda: "location l: ignored" in self.daemon.tool("systole", "status").stdout,
                   PATIENCE, "the problem", state=self.daemon.log_tail)
        self.assertIsNone(self.daemon.process.poll())
        self.assertEqual(self.daemon.stop(), 0)
        self.daemon.start()
        self.assertEqual(self.daemon.stop(), 0)

    def test_and_the_problem_is_reported_after_every_start(self):
        for options in (self.first_cib(self.thing, self.apart), ()):
            self.daemon.start(*options)
            wait_until(lambda: "cannot decide what to run" in self.daemon.tool("systole", "status").stdout,
                       PATIENCE, "the problem", state=self.daemon.log_tail)
            self.assertIsNone(self.daemon.process.poll())
            self.assertEqual(self.daemon.stop(), 0)

    def test_and_an_endless_query_does_not_block_other_clients(self):
        self.daemon.start()
        value = "<crm_config><cluster_property_set id='s'><nvpair id='v' name='long' value='" + "a" * 1_000_000 + \
                "'/></cluster_property_set></crm_config>"
        self.assertEqual(self.daemon.tool("cibadmin", "-M", "-o", "crm_config", "-p", data=value).returncode, 0)
        all_of_it = "concat(" + ",".join(["//nvpair[@id='v']/@value"] * 40) + ")"
        xpath = f"//*[translate({all_of_it},'{'b' * 3000}','')='b']"
        endless = subprocess.Popen([self.daemon.program("cibadmin"), "-Q", "--xpath", xpath],
                                   env=self.daemon.environment(), stdout=subprocess.DEVNULL, stderr=subprocess.PIPE,
                                   text=True)
        self.addCleanup(endless.kill)
        while endless.poll() is None:
            self.assertTrue(self.daemon.status()["leader"])
        # How busy the machine is decides whether the limit on processor time or the timeout ends it.
        self.assertIn("the query failed", endless.stderr.read())
        many = "<crm_config><cluster_property_set id='s'>" + "".join(
            f"<nvpair id='v{i}' name='n{i}' value='1'/>" for i in range(300)) + "</cluster_property_set></crm_config>"
        self.assertEqual(self.daemon.tool("cibadmin", "-M", "-o", "crm_config", "-p", data=many).returncode, 0)
        without_a_function = self.daemon.tool("cibadmin", "-Q", "--xpath", f"//*[//*[//*['{'1' * 8000}'<0]]]")
        self.refused(without_a_function, 1, "the query failed")
        self.assertEqual(self.daemon.tool("cibadmin", "-Q", "--xpath", "//nvpair[starts-with(@id,'v')]").returncode, 0)
        self.assertEqual(self.daemon.stop(), 0)

    def test_and_decisions_outlive_the_processes_that_make_them(self):
        self.daemon.start()
        children = pathlib.Path(f"/proc/{self.daemon.process.pid}/task/{self.daemon.process.pid}/children")

        def deciders():
            return [int(pid) for pid in children.read_text().split()
                    if pathlib.Path(f"/proc/{pid}/comm").read_text().strip() == "crmd-confined"]

        def is_confined(pid):  # it sets its name first, and its filter last
            status = pathlib.Path(f"/proc/{pid}/status").read_text()
            return "NoNewPrivs:\t1" in status and "Seccomp:\t2" in status
        wait_until(lambda: sum(map(is_confined, deciders())) == 2, PATIENCE, "both processes to be confined",
                   state=self.daemon.log_tail)
        for pid in deciders():
            rights = dict(line.split(":\t", 1) for line in pathlib.Path(f"/proc/{pid}/status").read_text().splitlines())
            self.assertEqual([rights["CapEff"], rights["CapPrm"], rights["Seccomp"]], ["0" * 16, "0" * 16, "2"])
            self.assertNotIn("0", rights["Uid"].split())
            os.kill(pid, signal.SIGSEGV)
        self.daemon.tool("crm_attribute", "-n", "stonith-enabled", "-v", "false")
        wait_until(lambda: self.create("resources", self.thing).returncode == 108, PATIENCE, "a change that is stored",
                   state=self.daemon.log_tail)
        wait_until(lambda: "thing" in self.daemon.tool("systole", "why").stdout, PATIENCE, "a decision",
                   state=self.daemon.log_tail)
        self.assertEqual(self.daemon.stop(), 0)


class AgentsMisbehave(Case):
    """The daemon must report the fault and continue to work."""

    def fails_with(self, agent, reason, timeout="120s"):
        self.daemon.start()
        self.daemon.tool("crm_attribute", "-n", "stonith-enabled", "-v", "false")
        xml = f"<primitive id='thing' class='ocf' provider='test' type='{agent}'><operations>" \
              f"<op id='thing-start' name='start' interval='0' timeout='{timeout}'/></operations></primitive>"
        done = self.daemon.tool("cibadmin", "-C", "-o", "resources", "-X", xml)
        self.assertEqual(done.returncode, 0, done.stderr)
        query = ("cibadmin", "-Q", "--xpath", f"//lrm_rsc_op[@operation='start' and @exit-reason='{reason}']")
        wait_until(lambda: self.daemon.tool(*query).returncode == 0, PATIENCE, f"exit reason '{reason}'",
                   state=self.daemon.log_tail)
        status = self.daemon.tool("systole", "status")
        self.assertNotEqual(status.returncode, 0, status.stdout)
        self.assertIn("thing", status.stdout)
        self.assertEqual(self.daemon.stop(), 0)

    def test_one_hangs(self):
        self.fails_with("hangs", "Resource agent did not complete within 2s", timeout="2s")

    def test_one_floods_stderr(self):
        self.fails_with("floods", "drowned")

    def test_one_dies_of_a_signal(self):
        self.fails_with("dies", "Resource agent interrupted by Segmentation fault signal")

    def test_one_named_by_a_path_never_runs_and_is_removable(self):
        program = self.daemon.folder / "evil"
        program.write_text("#!/bin/sh\ntouch $0.ran\nexit 0\n")
        program.chmod(0o755)
        thing = "<primitive id='thing' class='ocf' provider='test' type='../../../evil'/>"
        self.daemon.start(*self.first_cib(thing))  # as an earlier version may have stored it
        query = ("cibadmin", "-Q", "--xpath", "//lrm_rsc_op[contains(@exit-reason, 'is not a valid name of an agent')]")
        wait_until(lambda: self.daemon.tool(*query).returncode == 0, PATIENCE, "the reason", state=self.daemon.log_tail)
        self.assertEqual(self.daemon.tool("cibadmin", "-D", "-o", "resources", "-X", thing).returncode, 0)
        wait_until(lambda: self.daemon.tool("systole", "status").returncode == 0, PATIENCE, "a good status",
                   state=self.daemon.log_tail)
        self.refused(self.daemon.tool("cibadmin", "-C", "-o", "resources", "-X", thing), 78,
                     'type="../../../evil" is not a valid name')
        self.assertFalse(pathlib.Path(f"{program}.ran").exists())
        self.assertEqual(self.daemon.stop(), 0)


if __name__ == "__main__":
    unittest.main()
