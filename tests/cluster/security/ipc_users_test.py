#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Tests which users may connect to crmd: root, the user hacluster and members of the group haclient. Other users get a
clear message, and can neither disturb the daemon nor read its files.

usage: ipc_users_test.py BUILD_FOLDER [unittest's arguments]

The test runs in separate mount and network namespaces with its own /etc/passwd and /etc/group, so that the accounts of
this machine do not matter, and no other test sees a socket with the name of Pacemaker's."""
import contextlib
import os
import pathlib
import shutil
import socket
import stat
import subprocess
import sys
import tempfile
import unittest

from harness.daemon import PATIENCE, Daemon
from harness.programs import build_folder
from harness.waiting import wait_until

INSIDE = "SYSTOLE_TEST_HAS_ITS_OWN_ACCOUNTS"

if INSIDE not in os.environ:  # also for a test that imports this one
    if os.geteuid() != 0:
        sys.exit(f"{sys.argv[0]}: needs root: it becomes other users")
    os.execvpe("unshare", ["unshare", "--mount", "--propagation", "private", "--net", sys.executable, *sys.argv],
               {**os.environ, INSIDE: "yes"})

BUILD = build_folder()
HACLIENT, NOBODY = 4711, 65534
ANN, HACLUSTER = 4702, 4701
PASSWD = f"""root:x:0:0:root:/root:/bin/bash
hacluster:x:{HACLUSTER}:{NOBODY}::/nonexistent:/usr/sbin/nologin
ann:x:{ANN}:{NOBODY}::/nonexistent:/bin/sh
nobody:x:{NOBODY}:{NOBODY}:nobody:/nonexistent:/usr/sbin/nologin
"""
GROUP = f"root:x:0:\nnogroup:x:{NOBODY}:\n"
WITH_HACLIENT = GROUP + f"haclient:x:{HACLIENT}:\n"
QUESTIONS = (("systole", "status"), ("cibadmin", "-Q"), ("crm_node", "-n"))
HIDDEN = 'id="hidden"'
CONNECTIONS = 400  # more than the daemon accepts
PYTHON = "/usr/bin/python3"  # other users can run this one, too

# Opens the given number of connections, prints "held", and keeps them until its input ends.
HOG = """import socket, sys
held = []
for _ in range(int(sys.argv[2])):
    one = socket.socket(socket.AF_UNIX)
    one.connect(sys.argv[1])
    held.append(one)
print("held", flush=True)
sys.stdin.read()
"""

# Binds the name of Pacemaker's socket, with and without libqb's padding, prints "held", and keeps it until its input
# ends.
SQUATTER = """import socket, sys
held = []
for name in (b"\\0pacemakerd", b"\\0pacemakerd".ljust(108, b"\\0")):
    held.append(socket.socket(socket.AF_UNIX))
    held[-1].bind(name)
    held[-1].listen()
print("held", flush=True)
sys.stdin.read()
"""

# Connects as Pacemaker's tools do, prints whether that worked, and stays until its input ends.
QB_CLIENT = """import ctypes, sys
print(ctypes.CDLL("libqb.so.100").qb_ipcc_connect(b"cib_rw", ctypes.c_size_t(1 << 17)) != 0, flush=True)
sys.stdin.read()
"""

# Waits for the lock of a file, and holds it until its input ends.
LOCKER = """import fcntl, sys
file = open(sys.argv[1])
print("held", flush=True)
fcntl.flock(file, fcntl.LOCK_EX)
sys.stdin.read()
"""


class Accounts:
    """Replaces the machine's accounts by bind mounts in this process's mount namespace."""

    def __init__(self):
        self.folder = pathlib.Path(tempfile.mkdtemp(prefix="systole-accounts-"))
        for name, text in (("passwd", PASSWD), ("group", WITH_HACLIENT)):
            (self.folder / name).write_text(text)
            subprocess.run(["mount", "--bind", self.folder / name, f"/etc/{name}"], check=True)

    def know_haclient(self, known):
        (self.folder / "group").write_text(WITH_HACLIENT if known else GROUP)

    def remove(self):
        for name in ("passwd", "group"):
            subprocess.run(["umount", f"/etc/{name}"], check=True)
        shutil.rmtree(self.folder)


class Case(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
        subprocess.run(["mount", "-t", "tmpfs", "tmpfs", "/dev/shm"], check=True)
        cls.addClassCleanup(subprocess.run, ["umount", "--lazy", "/dev/shm"], check=True)
        cls.accounts = Accounts()
        cls.addClassCleanup(cls.accounts.remove)
        cls.before = os.umask(0o077)  # a strict umask, which must not affect the daemon's files
        cls.addClassCleanup(os.umask, cls.before)
        cls.daemon = Daemon(BUILD)
        cls.addClassCleanup(cls.daemon.remove)
        cls.daemon.folder.chmod(0o755)
        cls.bin = cls.daemon.folder / "bin"  # other users may have no access to the build folder
        cls.bin.mkdir()
        cls.bin.chmod(0o755)
        for name in {"attrd_updater", "crm_attribute", *(name for name, *_ in QUESTIONS)}:
            shutil.copy2(cls.daemon.program(name), cls.bin / name)
            (cls.bin / name).chmod(0o755)
        cls.daemon.start()

    def setUp(self):
        self.accounts.know_haclient(True)

    def ask_as(self, user, group, more, name, *words):
        return subprocess.run([self.bin / name, *words], capture_output=True, text=True, timeout=PATIENCE,
                              env=self.daemon.environment(), cwd="/", user=user, group=group, extra_groups=more)

    def root(self, *words):
        done = self.daemon.tool(*words)
        self.assertEqual(done.returncode, 0, done.stderr)
        return done.stdout

    def answers(self, user, group, more=()):
        for question in QUESTIONS:
            done = self.ask_as(user, group, list(more), *question)
            self.assertEqual(done.returncode, 0, f"{question}: {done.stdout}{done.stderr}")
            self.assertTrue(done.stdout)

    def refuses(self, user, group, *texts, more=()):
        for question in QUESTIONS:
            done = self.ask_as(user, group, list(more), *question)
            self.assertEqual(done.returncode, 77, f"{question}: {done.stdout}{done.stderr}")
            self.assertEqual(done.stdout, "")
            for text in ("is not allowed to control the cluster", *texts):
                self.assertIn(text, done.stderr)


class WhoMayAsk(Case):
    def test_root_may(self):
        self.answers(0, 0)

    def test_members_of_haclient_may_by_primary_or_supplementary_group(self):
        self.answers(ANN, HACLIENT)
        self.answers(ANN, NOBODY, more=[1, HACLIENT])

    def test_the_user_hacluster_may(self):
        self.answers(HACLUSTER, NOBODY)

    def test_other_users_are_refused_with_advice(self):
        self.refuses(NOBODY, NOBODY, "user 'nobody'", "root", "usermod --append --groups haclient nobody")
        self.refuses(ANN, NOBODY, "user 'ann'", more=[1, 2])
        self.refuses(4999, 4999, "user '4999'")

    def reexec(self):
        self.root("systole", "daemon", "reexec")
        wait_until(lambda: self.daemon.tool("systole", "status").returncode == 0, PATIENCE,
                   "the new process to lead and join", state=self.daemon.log_tail)

    def test_without_the_haclient_group_only_root_may(self):
        self.accounts.know_haclient(False)
        self.reexec()
        self.refuses(ANN, HACLIENT, "groupadd --system haclient", "systole daemon reexec")
        self.answers(0, 0)
        self.accounts.know_haclient(True)
        self.reexec()
        self.answers(ANN, HACLIENT)

    def test_a_member_cannot_take_all_connections(self):
        socket_path = self.daemon.folder / "run/crmd.sock"
        hog = subprocess.Popen([PYTHON, "-c", HOG, socket_path, str(CONNECTIONS)], text=True, cwd="/",
                               stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.PIPE,
                               user=ANN, group=HACLIENT, extra_groups=[])
        try:
            self.assertEqual(hog.stdout.readline(), "held\n", "the member could not open all connections")
            self.answers(0, 0)
            self.answers(HACLUSTER, NOBODY)
        finally:
            complaint = hog.communicate()[1]
        self.assertEqual(hog.returncode, 0, complaint)
        log = (self.daemon.folder / "log").read_text()
        self.assertNotIn("refusing the connection", log, "other users can fill the log")

    def test_a_half_sent_request_times_out(self):
        with socket.socket(socket.AF_UNIX) as half:
            half.connect(str(self.daemon.folder / "run/crmd.sock"))
            half.settimeout(PATIENCE)
            half.sendall(b"\x03")
            self.assertEqual(half.recv(1), b"")


class WhoMayChange(Case):
    """Tests Pacemaker's ACLs. tests/unit/cib/xml compares their details with Pacemaker's own tool."""

    def test_acls_make_a_reader_of_a_member(self):
        for text in ('<acl_role id="viewer"><acl_permission id="viewer-all" kind="read" xpath="/cib"/></acl_role>',
                     '<acl_target id="ann"><role id="viewer"/></acl_target>'):
            self.root("cibadmin", "--create", "--scope", "acls", "--xml-text", text)
        self.root("crm_attribute", "--name", "enable-acl", "--update", "true")
        self.answers(ANN, HACLIENT)
        self.answers(HACLUSTER, NOBODY)
        evil = '<primitive id="evil" class="ocf" provider="test" type="dies"/>'
        for words in (("cibadmin", "--create", "--scope", "resources", "--xml-text", evil), ("systole", "cleanup"),
                      ("systole", "reload"), ("systole", "daemon", "reexec")):
            done = self.ask_as(ANN, HACLIENT, [], *words)
            self.assertEqual(done.returncode, 77 if words[0] == "systole" else 4,
                             f"{words}: {done.stdout}{done.stderr}")
            self.assertIn("Permission denied", done.stderr)
        # crmd must refuse this before the leader evaluates the expensive expression.
        slow = "//*[" * 6 + "1=2" + "]" * 6
        done = self.ask_as(ANN, HACLIENT, [], "cibadmin", "--delete", "--xpath", slow)
        self.assertEqual(done.returncode, 4, f"{done.stdout}{done.stderr}")
        self.assertIn("change anything", done.stderr)
        # A user who may write the status may clean up, but must not change private attributes of agents.
        self.root("cibadmin", "--modify", "--scope", "acls", "--xml-text", '<acl_role id="viewer">'
                  '<acl_permission id="viewer-status" kind="write" xpath="/cib/status"/></acl_role>')
        self.root("attrd_updater", "--name", "of-agents", "--update", "1", "--private")
        self.assertEqual(self.ask_as(ANN, HACLIENT, [], "attrd_updater", "-n", "seen", "-U", "1").returncode, 0)
        for name, *private in (("of-agents",), ("of-agents", "-p"), ("new", "-p"), ("systole-fenced",), ("terminate",)):
            done = self.ask_as(ANN, HACLIENT, [], "attrd_updater", "-n", name, "-U", "2", *private)
            self.assertEqual(done.returncode, 4, (name, private))
        self.assertEqual(self.ask_as(ANN, HACLIENT, [], "systole", "confirm-lost", "n1").returncode, 77)
        self.hides_a_resource()
        for words in (("cibadmin", "-Q"), ("attrd_updater", "-n", "seen", "-Q")):
            without = self.ask_as(4799, HACLIENT, [], *words)
            self.assertEqual((without.returncode, without.stdout), (4, ""), without.stderr)

    def hides_a_resource(self):
        """Decisions and problems contain names of resources, so a user who must not see all resources gets neither."""
        self.root("cibadmin", "--modify", "--scope", "acls", "--xml-text",
                  '<acl_permission id="viewer-all" kind="read" xpath="/cib"/>')
        why = ("systole", "why")
        self.assertEqual(self.ask_as(ANN, HACLIENT, [], *why).returncode, 0)
        self.root("cibadmin", "--create", "--scope", "resources", "--xml-text",
                  '<primitive id="hidden" class="ocf" provider="test" type="missing"/>')
        wait_until(lambda: "hidden" in self.ask_as(ANN, HACLIENT, [], *why).stdout, PATIENCE,
                   "a decision about the new resource", state=self.daemon.log_tail)
        self.root("cibadmin", "--modify", "--scope", "acls", "--xml-text", '<acl_role id="viewer">'
                  """<acl_permission id="viewer-not" kind="deny" xpath="//primitive[@id='hidden']"/></acl_role>""")
        wait_until(lambda: "hidden" in self.daemon.tool("systole", "status").stdout, PATIENCE,
                   "the failure in the status", state=self.daemon.log_tail)
        for words in (why, ("systole", "why", "hidden"), ("systole", "status"), ("systole", "status", "--json")):
            done = self.ask_as(ANN, HACLIENT, [], *words)
            self.assertNotIn("hidden", (done.stdout + done.stderr).replace("resource 'hidden'", ""), words)


class SideDoors(Case):
    """A user whom ACLs restrict gets no further by one way to write than by another."""

    def allow(self, *permissions):
        """Each permission is a kind and an XPath."""
        role = "".join(f'<acl_permission id="p{i}" kind="{kind}" xpath="{xpath}"/>'
                       for i, (kind, xpath) in enumerate(permissions))
        self.root("cibadmin", "--modify", "--allow-create", "--scope", "acls", "--xml-text", "<acls/>")
        self.root("cibadmin", "--replace", "--scope", "acls", "--xml-text",
                  f'<acls><acl_role id="r">{role}</acl_role><acl_target id="ann"><role id="r"/></acl_target></acls>')
        self.root("crm_attribute", "--name", "enable-acl", "--update", "true")
        self.root("cibadmin", "--modify", "--allow-create", "--scope", "resources", "--xml-text",
                  '<primitive id="db" class="ocf" provider="test" type="missing"/>')

    def ann(self, *words):
        return self.ask_as(ANN, HACLIENT, [], *words).returncode

    def ways_to_set(self, name):
        """Returns the exit codes."""
        edit = (f'<node_state id="1"><transient_attributes id="1"><instance_attributes id="status-1"><nvpair '
                f'id="status-1-{name}" name="{name}" value="0"/></instance_attributes></transient_attributes>'
                '</node_state>')
        return {self.ann("attrd_updater", "-n", name, "-U", "0"),
                self.ann("cibadmin", "--modify", "--allow-create", "--scope", "status", "--xml-text", edit)}

    def test_attributes_that_agents_trust_need_all_rights(self):
        self.allow(("read", "/cib"), ("write", "/cib/status"), ("write", "//nodes"), ("write", "//crm_config"))
        self.root("attrd_updater", "--name", "of-agents", "--update", "1", "--private")
        for name in ("of-agents", "db-certificate", "master-db", "systole-disk", "terminate", "shutdown"):
            self.assertEqual(self.ways_to_set(name), {4}, name)
        self.assertIn('value="1"', self.root("attrd_updater", "--name", "of-agents", "--query"))
        self.assertEqual(self.ways_to_set("rack"), {0})
        self.assertEqual(self.ann("crm_attribute", "-N", "n1", "-n", "db_mysql_master_IP", "-v", "192.0.2.66"), 4)
        self.assertEqual(self.ann("crm_attribute", "-n", "enable-acl", "-v", "false"), 4)
        self.assertEqual(self.ann("systole", "cleanup"), 0)

    def test_a_denial_inside_the_status_applies_to_every_request(self):
        self.allow(("read", "/cib"), ("write", "/cib/status"), ("deny", "//nvpair[@name='vault']"),
                   ("deny", "//lrm_resource[@id='db']"))
        self.root("attrd_updater", "--name", "vault", "--update", "1")
        wait_until(lambda: '<lrm_resource id="db"' in self.root("cibadmin", "-Q"), PATIENCE, "the probe")
        self.assertEqual(self.ways_to_set("vault"), {4})
        for words in (("attrd_updater", "-n", "vault", "-Q"), ("attrd_updater", "-n", "vault", "-D"),
                      ("systole", "cleanup"), ("systole", "cleanup", "db")):
            self.assertEqual(self.ann(*words), 77 if words[0] == "systole" else 4, words)

    def test_only_its_own_setting_enables_the_web_page(self):
        self.allow(("read", "/cib"), ("write", "//nodes"), ("write", "//crm_config"))
        self.assertEqual(self.ann("systole", "web", "enable"), 77)
        node = ('<node id="1" uname="n1"><instance_attributes id="trick"><!-- made by a node: n1 -->'
                '<nvpair id="systole-web-listen" name="a" value="*:7630"/></instance_attributes></node>')
        self.assertEqual(self.ann("cibadmin", "--modify", "--allow-create", "--scope", "nodes", "--xml-text", node), 0)
        self.assertIn("</cib>", self.root("cibadmin", "-Q"), "the comment does not end the document")
        self.assertEqual(self.ann("cibadmin", "-Q"), 0)  # crmd answers this after it has read the new settings
        with socket.socket() as probe:
            self.assertNotEqual(probe.connect_ex(("127.0.0.1", 7630)), 0)
        children = subprocess.run(["ps", "-o", "comm=", "--ppid", str(self.daemon.process.pid)], capture_output=True)
        self.assertNotIn(b"systole-web", children.stdout)
        self.root("cibadmin", "--delete", "--xpath", "//*[@id='trick']")

    def test_web_disable_fails_if_acls_hide_the_setting(self):
        self.allow(("write", "//nodes"))
        self.root("cibadmin", "--create", "--scope", "crm_config", "--xml-text",
                  '<cluster_property_set id="systole-web"/>')
        self.assertEqual(self.ann("systole", "web", "disable"), 77)
        self.root("systole", "web", "disable")
        self.assertNotIn('id="systole-web"', self.root("cibadmin", "-Q"))


class ThroughPacemakersTools(Case):
    """The same rules apply to Pacemaker's own tools: their server tells crmd who asks."""

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        gateway = shutil.copy2(BUILD / "compat/pacemaker/server/systole-pacemaker-ipc", cls.bin)
        os.chmod(gateway, 0o755)
        process = subprocess.Popen([gateway], env=cls.daemon.environment(), cwd="/", stderr=subprocess.DEVNULL,
                                   user=HACLUSTER, group=HACLIENT, extra_groups=[])
        cls.addClassCleanup(process.wait)
        cls.addClassCleanup(process.kill)
        wait_until(lambda: cls.tool(0, "--query").returncode == 0, PATIENCE, "the gateway to answer")

    @staticmethod
    def tool(user, *words, group=HACLIENT):
        return subprocess.run(["/usr/sbin/cibadmin", *words], capture_output=True, text=True, timeout=PATIENCE, cwd="/",
                              user=user, group=0 if user == 0 else group, extra_groups=[])

    def test_acls_apply(self):
        evil = '<primitive id="evil" class="ocf" provider="test" type="dies"/>'
        for scope, text in (("resources", '<primitive id="hidden" class="ocf" provider="test" type="missing"/>'),
                            ("acls", '<acl_role id="viewer"><acl_permission id="all" kind="read" xpath="/cib"/>'
                                     """<acl_permission id="not" kind="deny" xpath="//*[@id='hidden']"/></acl_role>"""),
                            ("acls", '<acl_target id="ann"><role id="viewer"/></acl_target>'),
                            ("crm_config", '<cluster_property_set id="acl">'
                                           '<nvpair id="on" name="enable-acl" value="true"/></cluster_property_set>')):
            done = self.tool(0, "--create", "--scope", scope, "--xml-text", text)
            self.assertEqual(done.returncode, 0, done.stderr)
        self.assertIn(HIDDEN, self.tool(HACLUSTER, "--query").stdout)
        self.assertNotEqual(self.tool(NOBODY, "--query").returncode, 0, "a member without a role")
        seen = self.tool(ANN, "--query")
        self.assertEqual((seen.returncode, "enable-acl" in seen.stdout, HIDDEN in seen.stdout), (0, True, False), seen)
        for words in (("--create", "--scope", "resources", "--xml-text", evil), ("--erase", "--force")):
            self.assertNotEqual(self.tool(ANN, *words).returncode, 0)
        self.assertNotIn("evil", self.tool(0, "--query").stdout)
        self.assertIn(HIDDEN, self.tool(0, "--query").stdout)

    def test_no_member_can_reach_the_memory_of_another_connection(self):
        def may(user, *test):
            return subprocess.run(["test", *test], user=user, group=HACLIENT, extra_groups=[]).returncode == 0

        for user in (0, HACLUSTER, ANN):
            with subprocess.Popen([PYTHON, "-c", QB_CLIENT], stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True,
                                  cwd="/", user=user, group=HACLIENT, extra_groups=[]) as client:
                self.assertEqual(client.stdout.readline(), "True\n")
                folder, = pathlib.Path("/dev/shm").glob(f"qb-*-{client.pid}-*")
                self.assertFalse(may(4799, "-x", folder) or may(4799, "-w", folder) or may(ANN, "-w", folder), user)
                self.assertEqual({may(4799, "-r", file) for file in folder.iterdir()}, {False})

    def test_other_users_are_refused(self):
        self.assertNotEqual(self.tool(NOBODY, "--query", group=NOBODY).returncode, 0)


class WhatLiesAround(Case):
    def about(self, path):
        found = (self.daemon.folder / path).stat()
        return stat.S_IMODE(found.st_mode), found.st_uid, found.st_gid

    def test_folder_and_socket_permissions_do_not_depend_on_the_umask(self):
        for path, mode in (("run", 0o755), ("run/guardian.sock", 0o600), ("state", 0o750),
                           ("run/crmd.pid", 0o600), ("run/guardian.pid", 0o600)):
            self.assertEqual(self.about(path), (mode, 0, 0), path)
        self.assertEqual(self.about("run/crmd.sock"), (0o660, HACLUSTER, HACLIENT))

    def test_others_can_change_nothing_and_read_no_configuration(self):
        folders = [self.daemon.folder / name for name in ("run", "state")]
        for path in [p for folder in folders for p in (folder, *folder.rglob("*"))]:
            mode = path.stat().st_mode
            self.assertTrue(mode & 0o022 == 0 or path.name == "crmd.sock", f"{path} has mode {stat.filemode(mode)}")
        done = subprocess.run(["cat", *(self.daemon.folder / "state").glob("*")], capture_output=True, text=True,
                              user=NOBODY, group=NOBODY, extra_groups=[])
        self.assertEqual((done.returncode, done.stdout), (1, ""))

    def test_the_guardian_listens_to_root_alone(self):
        path = str(self.daemon.folder / "run/guardian.sock")
        for user, group in ((NOBODY, NOBODY), (ANN, HACLIENT)):
            script = f"import socket; socket.socket(socket.AF_UNIX, socket.SOCK_SEQPACKET).connect({path!r})"
            done = subprocess.run([PYTHON, "-c", script], capture_output=True, text=True, cwd="/",
                                  user=user, group=group, extra_groups=[])
            self.assertIn("PermissionError", done.stderr)
        with socket.socket(socket.AF_UNIX, socket.SOCK_SEQPACKET) as own:
            own.connect(path)

    @contextlib.contextmanager
    def stranger(self, script, *words):
        process = subprocess.Popen([PYTHON, "-c", script, *words], text=True, cwd="/", stdin=subprocess.PIPE,
                                   stdout=subprocess.PIPE, user=NOBODY, group=NOBODY, extra_groups=[])
        try:
            self.assertEqual(process.stdout.readline(), "held\n")
            yield
        finally:
            process.kill()
            process.communicate()

    def reexec(self):
        done = self.daemon.tool("systole", "daemon", "reexec")
        self.assertEqual(done.returncode, 0, done.stderr)
        self.daemon.wait_for_leader()

    def test_a_stranger_who_takes_pacemakers_socket_name_cannot_prevent_starts(self):
        with self.stranger(SQUATTER):
            self.reexec()
            self.assertEqual(self.daemon.stop(), 0)
            self.daemon.start()

    def test_beside_pacemaker_there_is_no_start(self):
        self.assertEqual(self.daemon.stop(), 0)
        with socket.socket(socket.AF_UNIX) as pacemaker:
            pacemaker.bind(b"\0pacemakerd".ljust(108, b"\0"))
            pacemaker.listen()
            done = self.daemon.fails()
        self.assertEqual(done.returncode, 108, done.stderr)
        self.assertIn("Pacemaker is running on this node", done.stderr)
        self.daemon.start()

    def test_a_stranger_cannot_lock_the_pid_file(self):
        done = subprocess.run([PYTHON, "-c", LOCKER, self.daemon.folder / "run/crmd.pid"], capture_output=True,
                              text=True, stdin=subprocess.DEVNULL, cwd="/", user=NOBODY, group=NOBODY, extra_groups=[])
        self.assertIn("PermissionError", done.stderr)
        self.assertEqual(self.about("run/crmd.pid"), (0o600, 0, 0))

    def test_a_folder_without_access_is_named_as_the_cause(self):
        run = self.daemon.folder / "run"
        run.chmod(0o700)
        try:
            for question in QUESTIONS:
                done = self.ask_as(NOBODY, NOBODY, [], *question)
                self.assertEqual(done.returncode, 77, f"{question}: {done.stdout}{done.stderr}")
                self.assertIn("has no access to the directory", done.stderr)
        finally:
            run.chmod(0o755)


if __name__ == "__main__":
    unittest.main()
