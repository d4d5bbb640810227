#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""What people and programs can see and do through the web page of a running cluster, and what they cannot. The same
cluster serves for `systole top` and `systole report`."""
import contextlib
import json
import os
import pathlib
import re
import subprocess
import tarfile
import unittest

from harness.page import PORT, Browser, PageCluster
from harness.programs import build_folder
from harness.waiting import wait_until

BUILD = build_folder()
PATIENCE = 300
READERS = """<acls><acl_role id="look"><acl_permission id="look-all" kind="read" xpath="/cib"/></acl_role>
<acl_group id="watchers"><role id="look"/></acl_group></acls>"""
SLOW_CLIENTS = """import socket, sys, time
all = [socket.create_connection((sys.argv[1], int(sys.argv[2]))) for _ in range(500)]
print("connected", flush=True)
time.sleep(3000)"""


def traces_of_key(pem):
    """Returns pieces of a P-256 key's secret: as in PEM, as in DER, and as OpenSSL's number on a little-endian CPU."""
    text = subprocess.run(["openssl", "pkey", "-noout", "-text"], input=pem, capture_output=True, text=True,
                          check=True).stdout
    secret = int(re.sub(r"[\s:]", "", re.search(r"priv:(.*)pub:", text, re.S)[1]), 16)
    numbers = [secret.to_bytes(32, order) for order in ("big", "little")]
    lines = pem.partition("PRIVATE KEY-----")[2].encode().split()[:2]
    # Halves, because free() overwrites the beginning of a block.
    return lines + [half for number in numbers for half in (number[:16], number[16:])]


def regions_with(pid, traces):
    """Returns the lines of /proc/PID/maps for the writable memory that contains one of the traces."""
    found = []
    with open(f"/proc/{pid}/mem", "rb", buffering=0) as memory:
        for line in pathlib.Path(f"/proc/{pid}/maps").read_text().splitlines():
            span, rights = line.split()[:2]
            begin, end = (int(each, 16) for each in span.split("-"))
            if rights.startswith("rw") and end - begin < 1 << 28:  # larger ones are a sanitizer's shadow
                with contextlib.suppress(OSError):  # it was unmapped meanwhile
                    data = os.pread(memory.fileno(), end - begin, begin)
                    if any(trace in data for trace in traces):
                        found.append(line)
    return found


class WebTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.cluster = PageCluster(BUILD, "web")
        cls.addClassCleanup(cls.cluster.stop)
        cls.cluster.start_with_page()
        cls.cluster.add_user("n1", "eve")

    def browser(self, node="n1", user="ann"):
        browser = Browser(self.cluster, node)
        self.assertEqual(browser.log_in(user)[0], 200)
        return browser

    def setUp(self):
        """An earlier test may have left the cluster busy."""
        def is_at_rest():
            status = self.cluster.status("n1")
            return status and status["settled"] and status["health"] == "well" and self.cluster.redundant()

        wait_until(is_at_rest, PATIENCE, "redundancy", 0.2)
        type(self).primary = self.cluster.primary()

    def test_a_user_sees_the_same_on_every_node(self):
        for node in self.cluster.names:
            status, state = self.browser(node).ask("/api/state")
            self.assertEqual(status, 200)
            self.assertEqual(state["health"], "well")
            self.assertTrue(state["may_act"])
            self.assertEqual(state["databases"][0]["primary"], self.primary)
            self.assertEqual([each["name"] for each in state["status"]["nodes"]], self.cluster.names)
            self.assertTrue(state["incidents"])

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
        refused = browser.ask("/api/act", standby | {"node": self.primary, "really": True})[1]
        self.assertFalse(refused["ok"], "the last node must not go to standby")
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
        self.cluster.at("n1", "systole", "move", "--clear")

    def is_in_standby(self, node):
        return next(each["standby"] for each in self.cluster.status("n1")["nodes"] if each["name"] == node)

    def test_strangers_see_and_change_nothing(self):
        browser = Browser(self.cluster, "n1")
        self.assertEqual(browser.ask("/api/state")[0], 401)
        self.assertEqual(browser.ask("/api/act", {"action": "standby", "node": "n1", "really": True})[0], 401)
        self.assertEqual(browser.ask("/api/act", {"action": "maintenance", "really": True})[0], 401)
        self.assertEqual(browser.ask("/api/recent")[0], 401)
        self.assertEqual(browser.log_in("ann", "wrong")[0], 403)
        self.assertEqual(browser.log_in("root")[0], 403)
        self.assertEqual(browser.log_in("eve")[0], 403, "she is not in haclient")
        self.assertEqual(browser.send("/api/login", "nonsense")[0], 403)
        self.assertEqual(browser.send("/../etc/passwd", options=["--path-as-is"])[0], 404)
        self.browser()
        log = self.cluster.rig.disk("n1", "var/log/console.log").read_text(errors="replace")
        for attempt in ('failed for user "root"', 'failed for user "eve"', 'accepted for user "ann"'):
            self.assertIn(attempt, log)

    def test_another_page_cannot_use_the_session(self):
        browser = self.browser()
        self.assertEqual(browser.send("/api/act", {"action": "standby", "node": "n1", "really": True}, headers=())[0],
                         403)
        _, headers, _ = Browser(self.cluster, "n1").send("/api/login", {"user": "ann", "password": "correct horse"})
        self.assertNotIn("set-cookie", headers, "every other port of the host would receive it")
        _, headers, _ = browser.send("/")
        self.assertIn("frame-ancestors 'none'", headers["content-security-policy"])

    def test_a_session_ends_with_the_logout(self):
        browser = self.browser()
        before = browser.token
        self.assertEqual(browser.log_in("ann")[0], 200)
        self.assertNotEqual(browser.token, before, "a login gets a new token")
        self.assertEqual(browser.send("/api/logout", {})[0], 200)
        self.assertEqual(browser.ask("/api/state")[0], 401)

    def test_a_user_with_many_groups_logs_in(self):
        groups = [f"team{i}" for i in range(70)]
        self.cluster.at("n1", "sh", "-c", "for each in $0; do groupadd $each; done", " ".join(groups))
        self.cluster.add_user("n1", "joiner", "-G", ",".join([*groups, "haclient"]))
        self.assertEqual(self.browser(user="joiner").ask("/api/state")[0], 200)

    def test_http_leads_to_https(self):
        browser = Browser(self.cluster, "n1")
        status, headers, _ = browser.send("/", scheme="http")
        self.assertEqual((status, headers["location"]), (307, f"https://{browser.address}/"))

    def test_metrics(self):
        status, headers, text = Browser(self.cluster, "n1").send("/metrics", headers=())
        self.assertEqual((status, headers["content-type"].partition(";")[0]), (200, "text/plain"))
        self.assertIn("systole_health 0\n", text)
        checked = subprocess.run(["promtool", "check", "metrics"], input=text, capture_output=True, text=True)
        # The one name that promtool dislikes is that of ha_cluster_exporter.
        self.assertEqual([line for line in checked.stderr.splitlines() if "pacemaker_fail_count" not in line], [])
        self.assertRegex(text, r'ha_cluster_pacemaker_nodes{node="n2",type="member",status="online"} 1\n')
        self.assertRegex(text, r'systole_database_in_sync{resource="db",node="n[12]"} 1\n')

    def test_the_server_has_no_rights(self):
        self.cluster.background("caller", "n1", "bash", "-c",
                                f"while :; do exec 3<>/dev/tcp/127.0.0.1/{PORT}; sleep 1; done")
        self.addCleanup(self.cluster.end_children, "caller")
        sockets = ("ss", "-Htnp", "state", "established", f"sport = :{PORT}")
        pid, = wait_until(lambda: set(re.findall(r"pid=(\d+)", self.cluster.at("n1", *sockets).stdout)), 60,
                          "the server to accept a connection")
        status = self.cluster.at("n1", "cat", f"/proc/{pid}/status").stdout
        self.assertRegex(status, r"Uid:\s+[1-9]")
        self.assertRegex(status, r"CapPrm:\s+0+\n")
        self.assertRegex(self.cluster.at("n1", "readlink", f"/proc/{pid}/root").stdout, r"^/proc/\d+/fdinfo$")

    def test_a_users_worker_lacks_the_private_key(self):
        node = "n2"  # another test replaces the certificate of n1
        traces = traces_of_key(self.cluster.file(node, "var/lib/systole/web.pem"))
        self.cluster.add_user(node, "dora", "-G", "haclient")
        uid = self.cluster.at(node, "id", "-u", "dora").stdout.strip()
        self.assertEqual(self.browser(node, "dora").ask("/api/state")[0], 200)
        servers, workers = [], []
        for pid in self.cluster.pids_of(node, "systole-web"):
            with contextlib.suppress(FileNotFoundError, ProcessLookupError):  # the worker of an earlier test has ended
                if "/fdinfo" in os.readlink(f"/proc/{pid}/root"):
                    servers.append(pid)
                if re.search(rf"Uid:\s+{uid}\s", pathlib.Path(f"/proc/{pid}/status").read_text()):
                    workers.append(pid)
        (server,), (worker,) = servers, workers
        self.assertTrue(regions_with(server, traces), "the search must find the key where it is needed")
        self.assertTrue(regions_with(worker, [b"dora"]), "the search must be able to read the worker's memory")
        self.assertEqual(regions_with(worker, traces), [])
        self.assertNotIn("web.pem", pathlib.Path(f"/proc/{worker}/maps").read_text())
        for descriptor in pathlib.Path(f"/proc/{worker}/fd").iterdir():
            target = os.readlink(descriptor)
            self.assertNotIn("web.pem", target)
            if descriptor.is_file():
                data = descriptor.read_bytes()
                self.assertFalse(any(trace in data for trace in traces), target)

    def test_the_port_of_the_page_answers_no_health_checks(self):
        url = f"https://127.0.0.1:{PORT}/health"
        code = self.cluster.at("n1", "curl", "-sko", "/dev/null", "-w", "%{http_code}", url)
        self.assertEqual(code.stdout, "404")

    def test_what_is_in_the_plots(self):
        status, history = self.browser().ask("/api/history")
        self.assertEqual(status, 200)
        self.assertIn("n1 to n2, link 0: round trip", json.dumps(history))

    def test_every_node_shows_the_writes_and_disks_of_all(self):
        browser = self.browser(self.cluster.other(self.primary))
        self.cluster.start_writers(writers=1, rate=30)
        self.addCleanup(self.cluster.end_children, "writers")

        def nodes():
            return {each["node"]: each for each in browser.ask("/api/state")[1]["databases"][0]["nodes"]}
        wait_until(lambda: (nodes()[self.primary]["writes_per_s"] or 0) > 5, PATIENCE, "the writes", 0.5, nodes)
        wait_until(lambda: all(each["disk"] for each in nodes().values()), PATIENCE, "the disks", 0.5, nodes)
        used, free = map(int, self.cluster.at("n1", "df", "-B1", "--output=used,avail", "/var/lib/mysql").stdout
                         .split()[-2:])
        self.assertAlmostEqual(nodes()["n1"]["disk"]["size_bytes"] / (used + free), 1, delta=0.05)
        self.assertIsNone(nodes()[self.cluster.other(self.primary)]["writes_per_s"])
        wait_until(lambda: "db: writes" in browser.send("/api/recent")[2], PATIENCE, "their plot", 0.5)

    def test_a_reader_cannot_act_and_loses_access_with_the_group(self):
        self.cluster.at("n1", "groupadd", "watchers")
        self.cluster.add_user("n1", "bob", "-G", "haclient,watchers")
        self.cluster.at("n1", "cibadmin", "--modify", "--allow-create", "--scope", "acls", "--xml-pipe", data=READERS)
        self.cluster.at("n1", "crm_attribute", "-n", "enable-acl", "-v", "true")
        self.addCleanup(self.cluster.at, "n1", "crm_attribute", "-n", "enable-acl", "-D")
        browser, other = self.browser(user="bob"), self.cluster.other(self.primary)
        self.assertFalse(browser.ask("/api/state")[1]["may_act"])
        for action in ("standby", "switch", "cleanup", "maintenance"):
            answer = browser.ask("/api/act", {"action": action, "node": other, "resource": "db", "really": True})[1]
            self.assertEqual((answer["ok"], "ACL" in answer["text"]), (False, True), answer)
        self.cluster.at("n1", "systole", "maintenance")
        self.addCleanup(self.cluster.at, "n1", "systole", "maintenance", "--off")
        answer = browser.ask("/api/act", {"action": "end-maintenance", "really": True})[1]
        self.assertEqual((answer["ok"], self.cluster.status("n1")["maintenance"]), (False, True), answer)
        self.cluster.at("n1", "gpasswd", "-d", "bob", "haclient")
        self.assertNotEqual(browser.ask("/api/ask", {"question": "why", "resource": "db"})[0], 200)
        self.assertEqual(browser.ask("/api/state")[0], 401)

    def test_a_session_ends_when_its_account_is_locked(self):
        self.cluster.add_user("n1", "carl", "-G", "haclient")
        browser = self.browser(user="carl")
        self.cluster.at("n1", "usermod", "-L", "carl")
        self.assertNotEqual(browser.ask("/api/act", {"action": "cleanup", "resource": "db", "really": True})[0], 200)

    def test_a_locked_account_loses_the_plots_too(self):
        self.cluster.add_user("n1", "dora", "-G", "haclient")
        browser = self.browser(user="dora")
        self.assertEqual(browser.ask("/api/recent")[0], 200)
        self.cluster.at("n1", "usermod", "-L", "dora")
        wait_until(lambda: browser.ask("/api/recent")[0] == 401, 120, "the session to end", 1)

    def test_slow_clients_do_not_block_others(self):
        self.cluster.background("slow", "gw", "/usr/bin/python3", "-c", SLOW_CLIENTS, self.cluster.rig.address("n1"),
                                PORT)
        self.addCleanup(self.cluster.end_children, "slow")
        wait_until((self.cluster.logs / "slow.out").read_text, PATIENCE, "500 connections")
        self.assertEqual(self.browser().ask("/api/state")[0], 200)

    def test_nothing_runs_when_disabled_and_status_reports_bad_certificates(self):
        def wait_for_problem(*facts):
            wait_until(lambda: all(fact in str(self.cluster.status("n2")["problems"]) for fact in facts), PATIENCE,
                       f"a problem with {facts}", 0.5)

        self.browser()
        self.cluster.at("n1", "systole", "web", "disable")
        wait_until(lambda: not self.cluster.pids_of("n1", "systole-web"), PATIENCE, "all its processes to end")
        self.cluster.rig.disk("n1", "etc/systole/web.pem").write_text("nonsense")
        self.cluster.at("n1", "systole", "web", "enable")
        wait_for_problem("n1", "web.pem", "PEM")
        self.cluster.make_certificate("n1", "/etc/systole/web.pem", days=3)
        wait_for_problem("n1", "certificate", "expires")
        self.cluster.make_certificate("n1", "/etc/systole/web.pem", days=90)
        self.setUp()

    def test_top_in_a_terminal(self):
        def tmux(*words):
            return self.cluster.at("n1", "tmux", *words).stdout

        def press(keys, fact):
            tmux("send-keys", *keys)
            wait_until(lambda: fact in " ".join(tmux("capture-pane", "-p").split()), PATIENCE, f"top to show '{fact}'",
                       0.2, lambda: tmux("capture-pane", "-p"))
            screens.write(tmux("capture-pane", "-p"))

        other = self.cluster.other(self.primary)
        tmux("new-session", "-d", "-x", 80, "-y", 24, "systole top; echo exit code $?; cat")
        self.addCleanup(tmux, "kill-server")
        with open(self.cluster.logs / "top.txt", "w") as screens:
            press([""], "All is well")
            press(["Down" if other == "n2" else "Up", "s"], f"stop db on {other}")
            self.assertFalse(self.is_in_standby(other))
            press(["y", "Enter"], f"root put {other} into standby")
            press([""], "REDUNDANCY IS GONE")
            press(["s", "y", "Enter"], "All is well")
            press(["q"], "exit code 0")

    def test_a_report_has_no_secrets(self):
        self.cluster.at("n1", "systole", "alert", "add", "https://chat.invalid/services/Sesame4711")
        self.addCleanup(self.cluster.at, "n1", "systole", "alert", "remove", "https://chat.invalid/services/Sesame4711")
        node = self.cluster.status("n1")["leader"]
        self.cluster.at(node, "sh", "-c", "echo \"CREATE USER x IDENTIFIED BY 'Sesame4711'\" >>/var/log/mysql.log")
        self.cluster.at(node, "crm_attribute", "--name", "unknown", "--update", "app:Sesame4712@tcp(db)")
        self.cluster.at(node, "sh", "-c", "echo 'the login Sesame4712 was refused' >>/var/log/mysql.log")
        self.cluster.at(node, "systole", "report", "/var/tmp/r.tar.gz")
        self.assertNotEqual(self.cluster.at(node, "systole", "report", "/var/tmp/r.tar.gz", check=False).returncode, 0)
        path = self.cluster.rig.disk(node, "var/tmp/r.tar.gz")
        self.assertEqual(path.stat().st_mode & 0o777, 0o600)
        with tarfile.open(path) as archive:
            files = {each.name.partition("/")[2]: archive.extractfile(each).read().decode()
                     for each in archive if each.isfile()}
        self.assertLessEqual({"cib.xml", "cluster.conf", "events.txt", "logs/systole.log", "logs/database-db.log"},
                             set(files))
        key = self.cluster.file(node, "etc/systole/authkey").strip()
        for name, text in files.items():
            self.assertNotRegex(text, f'Sesame471|{key}|passwd" value="repl', name)
        decision = files[max(name for name in files if name.startswith("decisions/"))]
        self.cluster.rig.disk(node, "var/tmp/decision.xml").write_text(decision)
        self.assertIn("Promoted", self.cluster.at(node, "systole", "simulate", "--cib", "/var/tmp/decision.xml").stdout)


if __name__ == "__main__":
    unittest.main(verbosity=2)
