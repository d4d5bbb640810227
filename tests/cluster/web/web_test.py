#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""What people and programs can see and do through the web page of a running cluster, and what they cannot."""
import json
import os
import pathlib
import sys
import unittest

sys.path.insert(0, str(pathlib.Path(__file__).parent))
from page_cluster import PORT, Browser, PageCluster

from harness.programs import build_folder
from harness.waiting import wait_until

BUILD = build_folder()
PATIENCE = 300


class WebTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        # The nodes must not lose each other on a busy machine.
        cls.cluster = PageCluster(BUILD, f"web{os.getpid() % 10000}", pathlib.Path(BUILD, "web-logs"), keepalive=500,
                                  deadtime=3000)
        cls.addClassCleanup(cls.cluster.stop)
        cls.cluster.prepare()
        cls.cluster.make_databases()
        for node in cls.cluster.names:
            cls.cluster.rig.poweron(node)
            cls.cluster.add_user(node, "ann", "-G", "haclient")
            cls.cluster.add_user(node, "eve")
        cls.cluster.configure()
        wait_until(cls.cluster.redundant, PATIENCE, "a primary and a replica in sync", 0.2)
        cls.cluster.at("n1", "systole", "wait", "--timeout", PATIENCE)
        said = cls.cluster.at("n1", "systole", "web", "enable").stdout
        assert f"port {PORT}" in said, said
        for node in cls.cluster.names:
            wait_until(lambda: Browser(cls.cluster, node).send("/")[0] == 200, PATIENCE, f"the page of {node}", 0.2)

    def browser(self, node="n1", user="ann"):
        browser = Browser(self.cluster, node)
        self.assertEqual(browser.log_in(user), (200, {"user": user}))
        return browser

    def setUp(self):
        """An earlier test may have left the cluster busy."""
        wait_until(lambda: self.cluster.redundant() and self.cluster.status("n1")["exit_code"] == 0, PATIENCE,
                   "redundancy", 0.2)
        type(self).primary = self.cluster.primary()

    def test_a_user_sees_the_same_on_every_node(self):
        for node in self.cluster.names:
            status, state = self.browser(node).ask("/api/state")
            self.assertEqual(status, 200)
            self.assertEqual(state["health"], "well")
            self.assertTrue(state["may_act"])
            self.assertEqual(state["databases"][0]["primary"], self.primary)
            self.assertEqual([each["name"] for each in state["status"]["nodes"]], self.cluster.names)
            self.assertTrue(state["stories"])

    def test_questions_are_answered(self):
        browser = self.browser()
        other = self.cluster.other(self.primary)
        status, answer = browser.ask("/api/ask", {"question": "loss", "node": self.primary})
        self.assertEqual((status, answer["ok"]), (200, True), answer)
        self.assertIn(other, answer["text"])
        status, answer = browser.ask("/api/ask", {"question": "why", "resource": "vip"})
        self.assertIn("vip", answer["text"])
        self.assertEqual(browser.ask("/api/ask", {"question": "rm -rf"})[0], 400)
        self.assertEqual(browser.ask("/api/ask", ["?"])[0], 400)

    def test_a_dry_run_changes_nothing_and_the_action_does(self):
        browser, other = self.browser(), self.cluster.other(self.primary)
        standby = {"action": "standby", "node": other, "resource": ""}
        status, answer = browser.ask("/api/act", standby | {"really": False})
        self.assertEqual((status, answer["ok"]), (200, True), answer)
        self.assertFalse(self.is_in_standby(other))
        self.assertTrue(browser.ask("/api/act", standby | {"really": True})[1]["ok"])
        self.assertTrue(self.is_in_standby(other))
        self.assertTrue(browser.ask("/api/act", standby | {"action": "online", "really": True})[1]["ok"])

    def test_the_database_gets_another_primary(self):
        other = self.cluster.other(self.primary)
        switch = {"action": "switch", "resource": "db", "node": other}
        status, answer = self.browser().ask("/api/act", switch | {"really": False})
        self.assertEqual((status, answer["ok"]), (200, True), answer)
        self.assertRegex(answer["text"], rf"promote.*{other}")
        answer = self.browser().ask("/api/act", switch | {"really": True})[1]
        self.assertTrue(answer["ok"], answer)
        wait_until(lambda: self.cluster.redundant() == other, PATIENCE, f"{other} to be the primary", 0.2)

    def is_in_standby(self, node):
        return next(each["standby"] for each in self.cluster.status("n1")["nodes"] if each["name"] == node)

    def test_strangers_see_and_change_nothing(self):
        browser = Browser(self.cluster, "n1")
        self.assertEqual(browser.ask("/api/state")[0], 401)
        self.assertEqual(browser.ask("/api/act", {"action": "standby", "node": "n1", "really": True})[0], 401)
        self.assertEqual(browser.log_in("ann", "wrong")[0], 403)
        self.assertEqual(browser.log_in("root")[0], 403)
        self.assertEqual(browser.log_in("eve")[0], 403, "she is not in haclient")
        self.assertEqual(browser.send("/api/login", "nonsense")[0], 403)
        self.assertEqual(browser.send("/../etc/passwd", options=["--path-as-is"])[0], 404)

    def test_another_page_cannot_use_the_session(self):
        browser = self.browser()
        self.assertEqual(browser.send("/api/act", {"action": "standby", "node": "n1", "really": True}, headers=())[0],
                         403)
        _, headers, _ = Browser(self.cluster, "n1").send("/api/login", {"user": "ann", "password": "correct horse"})
        for rule in ("Secure", "HttpOnly", "SameSite=Strict", "__Host-"):
            self.assertIn(rule, headers["set-cookie"])
        _, headers, _ = browser.send("/")
        self.assertIn("frame-ancestors 'none'", headers["content-security-policy"])

    def test_a_session_ends_with_the_logout(self):
        browser = self.browser()
        before = browser.cookie
        self.assertEqual(browser.log_in("ann")[0], 200)
        self.assertNotEqual(browser.cookie, before, "a login gets a new token")
        self.assertEqual(browser.send("/api/logout", {})[0], 200)
        self.assertEqual(browser.ask("/api/state")[0], 401)

    def test_http_leads_to_https(self):
        browser = Browser(self.cluster, "n1")
        status, headers, _ = browser.send("/", scheme="http")
        self.assertEqual((status, headers["location"]), (307, f"https://{browser.address}/"))

    def test_metrics(self):
        status, headers, text = Browser(self.cluster, "n1").send("/metrics", headers=())
        self.assertEqual((status, headers["content-type"].partition(";")[0]), (200, "text/plain"))
        self.assertIn("systole_health 0\n", text)
        self.assertRegex(text, r'ha_cluster_pacemaker_nodes{node="n2",type="member",status="online"} 1\n')
        self.assertRegex(text, r'systole_database_in_sync{resource="db",node="n[12]"} 1\n')

    def test_the_server_has_no_rights(self):
        mine = [pid for pid in self.cluster.rig.node_pids("n1")
                if pathlib.Path(f"/proc/{pid}/comm").read_text().strip() == "systole-web"]
        users = {pathlib.Path(f"/proc/{pid}/status").read_text().split("Uid:")[1].split()[0] for pid in mine}
        self.assertGreaterEqual(len(users), 3, "the gate, the server, and a desk")

    def test_what_is_in_the_plots(self):
        status, history = self.browser().ask("/api/history")
        self.assertEqual(status, 200)
        self.assertIn("n1 to n2, link 0: round trip", json.dumps(history))


if __name__ == "__main__":
    unittest.main(verbosity=2)
