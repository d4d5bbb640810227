#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""A person looks at the web page in Chromium while the primary's machine loses power. Screenshots stay beside the
logs."""
import json
import os
import pathlib
import subprocess
import sys
import unittest

sys.path.insert(0, str(pathlib.Path(__file__).parent))
from page_cluster import PASSWORD, PORT, Browser, PageCluster

from harness.programs import build_folder
from harness.waiting import wait_until

BUILD = build_folder()
PATIENCE = 300


class Chromium:
    def __init__(self, cluster):
        program = pathlib.Path(__file__).with_name("browse.py")
        self.errors = open(cluster.logs / "chromium.err", "wb")
        self.process = subprocess.Popen(cluster.rig.enter("cl", "/usr/bin/python3", program), stdin=subprocess.PIPE,
                                        stdout=subprocess.PIPE, stderr=self.errors, text=True)

    def do(self, *words):
        print(json.dumps([str(word) if isinstance(word, pathlib.Path) else word for word in words]),
              file=self.process.stdin, flush=True)
        return json.loads(self.process.stdout.readline())

    def text(self):
        return self.do("look").get("text", "")

    def click(self, name):
        """Clicks as soon as there is such a button."""
        wait_until(lambda: "error" not in self.do("click", name), PATIENCE, f"the button '{name}'", 0.2)

    def wait_for(self, *words):
        wait_until(lambda: all(word in self.text() for word in words), PATIENCE, f"the page to say: {words}", 0.2,
                   self.text)

    def end(self):
        self.process.stdin.close()
        self.process.wait(60)
        self.process.stdout.close()
        self.errors.close()


class BrowserTest(unittest.TestCase):
    def setUp(self):
        # The nodes must not lose each other on a busy machine.
        self.cluster = PageCluster(BUILD, f"page{os.getpid() % 10000}", pathlib.Path(BUILD, "page-logs"),
                                   keepalive=500, deadtime=3000)
        self.addCleanup(self.cluster.stop)
        self.cluster.prepare()
        self.cluster.make_databases()
        for node in self.cluster.names:
            self.cluster.rig.poweron(node)
            self.cluster.add_user(node, "ann", "-G", "haclient")
        self.cluster.configure()
        self.primary = wait_until(self.cluster.redundant, PATIENCE, "a primary and a replica in sync", 0.2)
        self.other = self.cluster.other(self.primary)
        self.cluster.at("n1", "systole", "wait", "--timeout", PATIENCE)
        self.cluster.at("n1", "systole", "web", "enable")
        wait_until(lambda: Browser(self.cluster, self.other).send("/")[0] == 200, PATIENCE, "the page", 0.2)

    def test_a_failover(self):
        browser, shots = Chromium(self.cluster), self.cluster.logs
        self.addCleanup(browser.end)
        browser.do("open", f"https://{self.cluster.rig.address(self.other)}:{PORT}/")
        wait_until(lambda: "error" not in browser.do("write", "user", "ann"), PATIENCE, "the form", 0.2)
        browser.do("write", "password", PASSWORD)
        browser.do("press", "ENTER")
        browser.wait_for("All is well", f"Every acknowledged write is on {self.primary} and on {self.other}.")
        browser.do("show", 1280, 1600, "light", shots / "well.png")

        browser.click(f"What if it fails? ({self.primary})")
        browser.wait_for(f"node {self.primary} dies", "promote")
        browser.do("press", "ESCAPE")
        browser.click(f"Standby ({self.other})")
        browser.wait_for("Dry run: nothing has been changed yet.")
        browser.click("Cancel")

        self.cluster.rig.poweroff(self.primary)
        browser.wait_for("Redundancy is gone", f"check {self.primary}", "Clients are not affected now.",
                         f"{self.primary} was lost")
        self.assertIn("no redundancy", browser.do("look")["title"])
        browser.do("show", 1280, 1600, "dark", shots / "lost.png")
        self.assertFalse(browser.do("show", 500, 900, "light", shots / "phone.png")["wide"], "it scrolls sideways")
        complaints = [line for line in browser.do("log")["log"] if "401" not in line]
        self.assertEqual(complaints, [], "the browser's console")


if __name__ == "__main__":
    unittest.main(verbosity=2)
