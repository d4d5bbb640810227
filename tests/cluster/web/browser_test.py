#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""A person looks at the web page in Chromium while the primary's machine loses power, and Prometheus scrapes the
metrics. Screenshots stay beside the logs."""
import json
import pathlib
import re
import subprocess
import unittest

from harness.cluster import VIP
from harness.page import PASSWORD, PORT, PageCluster
from harness.programs import SOURCES, build_folder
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
        self.cluster = PageCluster(BUILD, "page")
        self.addCleanup(self.cluster.stop)
        self.primary = self.cluster.start_with_page()
        self.other = self.cluster.other(self.primary)
        self.start_prometheus()

    def start_prometheus(self):
        """It uses the shipped rules, but does not wait for minutes before it fires."""
        folder = self.cluster.logs
        rules = (SOURCES / "docs/examples/prometheus-alerts.yml").read_text()
        (folder / "rules.yml").write_text(re.sub(r"for: \w+", "for: 1s", rules))
        targets = [f"{self.cluster.rig.address(node)}:{PORT}" for node in self.cluster.names]
        (folder / "prometheus.yml").write_text(json.dumps({
            "global": {"scrape_interval": "2s", "evaluation_interval": "2s"}, "rule_files": ["rules.yml"],
            "scrape_configs": [{"job_name": "systole", "scheme": "https", "tls_config": {"insecure_skip_verify": True},
                                "static_configs": [{"targets": targets}]}]}))
        self.cluster.client("prometheus", "prometheus", f"--config.file={folder}/prometheus.yml",
                            f"--storage.tsdb.path={folder}/series", "--web.listen-address=127.0.0.1:9090")

    def wait_for_series(self, query):
        ask = ("promtool", "query", "instant", "http://127.0.0.1:9090", query)
        wait_until(lambda: "=>" in self.cluster.at("cl", *ask, check=False).stdout, PATIENCE, f"a result of {query}", 1)

    def test_a_failover(self):
        browser, shots = Chromium(self.cluster), self.cluster.logs
        self.addCleanup(browser.end)
        browser.do("open", f"https://{self.cluster.rig.address(self.other)}:{PORT}/")
        wait_until(lambda: "error" not in browser.do("write", "user", "ann"), PATIENCE, "the form", 0.2)
        browser.do("write", "password", PASSWORD)
        browser.do("press", "ENTER")
        browser.wait_for("All is well", f"2 usable copies ({self.primary}, {self.other})", "can write", VIP,
                         f"on {self.primary}", "in sync", "% used")
        browser.do("show", 1280, 1600, "light", shots / "well.png")

        browser.click(f"What if it fails? ({self.primary})")
        browser.wait_for("lose their connections", f"{self.other} takes over")
        browser.do("press", "ESCAPE")
        browser.click(f"Standby ({self.other})")
        browser.wait_for("Dry run: nothing has been changed yet.", "stay connected")
        browser.do("show", 1280, 900, "light", shots / "dry-run.png")
        browser.click("Cancel")
        for button, confirm, effect in (("Maintenance", "Begin it now", "no failover"),
                                        ("End maintenance", "End it now", "Nothing changes")):
            browser.click(button)
            browser.wait_for(effect)
            browser.click(confirm)
            browser.wait_for("Done.")
            browser.click("Close")
        browser.wait_for("All is well")
        self.wait_for_series("systole_health == 0")

        self.cluster.rig.poweroff(self.primary)
        browser.wait_for("Redundancy is gone", f"check {self.primary}", "Clients are not affected now.",
                         f"{self.primary} was lost", "no replication", f"Lag of {self.primary}\nunknown")
        self.assertIn("no redundancy", browser.do("look")["title"])
        browser.do("show", 1280, 1600, "dark", shots / "lost.png")
        self.assertFalse(browser.do("show", 390, 1900, "light", shots / "phone.png")["wide"], "it scrolls sideways")
        complaints = [line for line in browser.do("log")["log"] if "401" not in line]
        self.assertEqual(complaints, [], "the browser's console")
        self.wait_for_series('ALERTS{alertname="SystoleRedundancyLost",alertstate="firing"}')

        self.cluster.rig.poweron(self.primary)
        browser.wait_for("All is well")
        browser.click("Switch over (db)")
        browser.wait_for("are disconnected", f"as soon as {self.primary} is the primary")
        browser.click(f"Switch over to {self.primary}")
        browser.wait_for("Done.")
        browser.do("press", "ESCAPE")
        browser.wait_for(f"2 usable copies ({self.primary}, {self.other})")
        dashboard = json.loads((SOURCES / "docs/examples/grafana-dashboard.json").read_text())
        for panel in dashboard["panels"]:
            for target in panel["targets"]:
                self.wait_for_series(target["expr"].replace("$job", "systole"))

        self.cluster.rig.poweroff(self.other)
        browser.wait_for("This page shows the state of")


if __name__ == "__main__":
    unittest.main(verbosity=2)
