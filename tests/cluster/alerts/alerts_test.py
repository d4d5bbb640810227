#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""The primary's machine loses power while unattended: one mail, one message to the chat, and the calls that an
alert agent of Pacemaker expects."""
import json
import os
import pathlib
import re
import sys
import time
import unittest

from harness import inbox
from harness.cluster import Cluster
from harness.programs import build_folder
from harness.waiting import wait_until

BUILD = build_folder()
SAMPLE = "/usr/share/pacemaker/alerts/alert_file.sh.sample"
LOG = "/var/log/alerts.log"
PROGRAM = f"""<alerts><alert id="file" path="{SAMPLE}">
<select><select_nodes/><select_resources/><select_attributes/></select>
<recipient id="file-1" value="{LOG}"/></alert></alerts>"""
PATIENCE = 300


class ClusterWithAlerts(Cluster):
    tools = (*Cluster.tools, "systole-alerts")


class AlertsTest(unittest.TestCase):
    def setUp(self):
        logs = pathlib.Path(BUILD, "alerts-logs")
        # The nodes must not lose each other on a busy machine.
        self.cluster = ClusterWithAlerts(BUILD, f"alert{os.getpid() % 10000}", logs, keepalive=500, deadtime=3000)
        self.addCleanup(self.cluster.stop)
        self.cluster.prepare()
        self.cluster.make_databases()
        self.cluster.client("inbox", inbox.__file__)
        self.primary = self.cluster.start()
        for node in self.cluster.names:
            self.cluster.at(node, "install", "-o", "hacluster", "/dev/null", LOG)

    def inbox(self, kind):
        return inbox.received(self.cluster, kind)

    def tell(self, recipient, *options):
        self.cluster.at(self.primary, "systole", "alert", "add", recipient, *options)

    def told(self, node, recipients):
        said = json.loads(self.cluster.at(node, "systole", "events", "--json").stdout)
        return recipients <= {event["resource"] for event in said if event["event"] == "told"}

    def test_a_power_failure(self):
        server = self.cluster.rig.address("cl")
        self.tell("ann@example.org", "--smtp", f"smtp://{server}:2525")
        self.tell(f"http://{server}:8080/hook")
        self.cluster.at(self.primary, "cibadmin", "--modify", "--allow-create", "--scope", "alerts", "--xml-pipe",
                        data=PROGRAM)
        self.cluster.at(self.primary, "systole", "alert", "test")
        self.assertIn("Subject: ", self.inbox("mail")[0])
        self.assertIn("this is a test", json.loads(self.inbox("webhook")[0])["subject"])
        other = self.cluster.other(self.primary)
        # From now on, they know what happened before.
        people = {"tell-ann.example.org", f"tell-{server}"}
        wait_until(lambda: self.told(other, people), PATIENCE, "systole-alerts to know its recipients")

        begun = time.monotonic()
        self.cluster.rig.poweroff(self.primary)
        for kind in ("mail", "webhook"):
            wait_until(lambda: len(self.inbox(kind)) > 1, PATIENCE, f"a message about the failure ({kind})")
        print(f"told after {time.monotonic() - begun:.0f} s", file=sys.stderr)
        mail = self.inbox("mail")[1]
        # If the cluster has only just started, that is part of the same story.
        self.assertRegex(mail, rf"Subject: .* {self.primary} was lost; db .*out of service for .* s\r\n")
        self.assertIn(f"REDUNDANCY IS GONE: node {self.primary} is offline", mail)
        self.assertIn(f"db was promoted on {other}", mail)
        self.assertEqual(json.loads(self.inbox("webhook")[1])["health"], "no redundancy")

        agents_log = self.cluster.file(other, LOG.lstrip("/"))
        self.assertRegex(agents_log, rf"\d\d:\d\d:\d\d\.\d{{6}}: Node '{self.primary}' is now 'lost'")
        self.assertRegex(agents_log, rf"Resource operation 'promote' for 'db' on '{other}': ok")
        self.cluster.at(other, "attrd_updater", "-n", "colour", "-U", "red")
        wait_until(lambda: re.search(f"'colour'.*'{other}'.*'red'", self.cluster.file(other, LOG.lstrip("/"))),
                   PATIENCE, "the agent to be called for an attribute")
        time.sleep(15)
        self.assertEqual([len(self.inbox(kind)) for kind in ("mail", "webhook")], [2, 2], "one message for an incident")

        for recipient in (r"ann@example.org", f"http://{server}:8080/hook"):
            self.cluster.at(other, "systole", "alert", "remove", recipient)
        self.cluster.at(other, "cibadmin", "--delete", "--xpath", "//alert[@id='file']")
        pid = self.cluster.at(other, "pgrep", "systole-alerts", check=False)
        wait_until(lambda: self.cluster.at(other, "pgrep", "systole-alerts", check=False).returncode == 1, PATIENCE,
                   f"systole-alerts ({pid.stdout.strip()}) to end, because no recipient is left")
        self.assertIsNone(re.search("ERROR", self.cluster.file(other, "var/log/systole.log")))


if __name__ == "__main__":
    unittest.main()
