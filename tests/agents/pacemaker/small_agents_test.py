#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""ocf:systole:ping, Dummy and Stateful under Debian's Corosync and Pacemaker.

usage: small_agents_test.py BUILD_FOLDER [unittest's arguments]"""
import os
import sys
import unittest

from harness.pacemaker.cluster import PacemakerCluster, missing_packages
from harness.programs import build_folder, logs_of
from harness.waiting import wait_until

BUILD = build_folder()
PATIENCE = 180  # s
LOG, TRACE = "var/log/pacemaker/pacemaker.log", "var/log/trace"
CONFIGURATION = """<configuration><crm_config><cluster_property_set id="o">
<nvpair id="o1" name="stonith-enabled" value="false"/></cluster_property_set></crm_config>
<nodes><node id="1" uname="n1"/><node id="2" uname="n2"/></nodes><resources>
<clone id="net-clone"><primitive id="net" class="ocf" provider="systole" type="ping"><instance_attributes id="np">
<nvpair id="np1" name="host_list" value="10.79.0.1 10.79.0.2 10.79.9.9"/>
<nvpair id="np2" name="multiplier" value="1000"/><nvpair id="np3" name="dampen" value="500ms"/>
<nvpair id="np4" name="timeout" value="200ms"/><nvpair id="np5" name="attempts" value="1"/></instance_attributes>
<operations><op id="no1" name="monitor" interval="1s" timeout="20s"/></operations></primitive></clone>
<primitive id="d" class="ocf" provider="systole" type="Dummy"><instance_attributes id="dp">
<nvpair id="dp1" name="trace_file" value="/var/log/trace"/></instance_attributes>
<operations><op id="do1" name="monitor" interval="1s" timeout="20s"/></operations></primitive>
<clone id="s-clone"><meta_attributes id="sm"><nvpair id="sm1" name="promotable" value="true"/>
<nvpair id="sm2" name="notify" value="true"/></meta_attributes>
<primitive id="s" class="ocf" provider="systole" type="Stateful">
<operations><op id="so1" name="monitor" interval="1s" role="Promoted" timeout="20s"/></operations></primitive></clone>
</resources><constraints><rsc_location id="dl" rsc="d"><rule id="dr" score="-INFINITY" boolean-op="or">
<expression id="e1" attribute="pingd" operation="not_defined"/>
<expression id="e2" attribute="pingd" operation="lte" value="0" type="number"/></rule></rsc_location>
<rsc_location id="dn" rsc="d" node="n2" score="-INFINITY"/></constraints>
</configuration>"""


class Pair(PacemakerCluster):
    agents = ("ping", "Dummy", "Stateful")

    def configuration(self):
        return CONFIGURATION


class SmallAgents(unittest.TestCase):
    """Dummy may run only on n1, whose own addresses are two of the hosts that ping asks."""

    def setUp(self):
        self.pair = Pair(BUILD, f"small{os.getpid() % 10000}", logs_of(type(self), BUILD))
        self.addCleanup(self.pair.stop)
        self.pair.prepare()
        for node in self.pair.names:
            self.pair.rig.poweron(node)
        for address in ("10.79.0.1/32", "10.79.0.2/32"):
            self.pair.at("n1", "ip", "addr", "add", address, "dev", "lo")
        self.wait(lambda: self.pair.has_members(2), "both nodes")
        self.pair.configure(PATIENCE)
        self.wait(lambda: self.pingd() == "2000", "two of three hosts to answer")
        self.wait(lambda: self.roles("d") == {"Started"}, "the rule on pingd to let Dummy run")

    def wait(self, condition, what):
        wait_until(condition, PATIENCE, what, 0.2, lambda: "\n".join(self.pair.log_tail("n1")))

    def view(self):
        return wait_until(lambda: [view] if (view := self.pair.view()) is not None else [], PATIENCE, "crm_mon")[0]

    def pingd(self):
        return self.pair.attribute(self.view(), "n1", "pingd")

    def roles(self, resource):
        return {each.get("role") for each in self.view().findall(f".//resource[@id='{resource}'][@active='true']")}

    def set(self, resource, parameter, value):
        self.pair.at("n1", "crm_resource", "-r", resource, "-p", parameter, "-v", value)

    def traced(self, words):
        return self.pair.file("n1", TRACE).count(words)

    def test_stateful_is_promoted_by_its_score(self):
        self.wait(lambda: "Promoted" in self.roles("s"), "the promotion")
        self.assertEqual(self.pair.failures(self.view()), [])

    def test_ping_follows_its_hosts_and_reloads_their_list(self):
        self.pair.at("n1", "ip", "addr", "del", "10.79.0.2/32", "dev", "lo")
        self.wait(lambda: self.pingd() == "1000", "a silent host to be noticed")
        self.set("net", "host_list", "10.79.9.9")
        self.wait(lambda: self.pingd() == "0" and not self.roles("d"), "the rule to stop Dummy")
        self.assertIn("Result of reload-agent operation for net", self.pair.file("n1", LOG))
        self.assertNotIn("Requesting local execution of stop operation for net", self.pair.file("n1", LOG))
        self.set("net", "host_list", "10.79.0.1")
        self.wait(lambda: self.roles("d") == {"Started"}, "Dummy to run again")

    def test_a_degraded_dummy_is_left_alone(self):
        starts = self.traced(" d start ")
        self.set("d", "degraded", "true")
        self.wait(lambda: self.traced(" d monitor 190") >= 3, "three monitors")
        self.assertEqual((self.roles("d"), self.traced(" d start ")), ({"Started"}, starts))
        statuses = {each.get("exitstatus") for each in self.view().findall("./failures/failure")}
        self.assertLessEqual(statuses, {"OCF_DEGRADED"})


if __name__ == "__main__":
    if missing_packages():
        print(f"skipped: needs {', '.join(missing_packages())}")
        sys.exit(77)
    unittest.main(verbosity=2)
