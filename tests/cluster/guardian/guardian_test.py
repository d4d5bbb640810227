#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Tests the real guardian with a fake crmd, in separate network and mount namespaces, with addresses on a veth and
processes in a cgroup. The fake crmd is a process that the tests kill or stop. The times at which addresses and
processes disappear come from the kernel (netlink, pidfd), not from the guardian. There is no lease until a test sets
one, so none can expire while the machine is busy.

usage: guardian_test.py GUARDIAN [--measure N] [unittest arguments]; exits with 77 if it cannot create namespaces.
--measure N: kills N crmds and prints how long after the end of the lease the address and the process were gone."""
import mmap
import os
import pathlib
import select
import shutil
import signal
import socket
import statistics
import struct
import subprocess
import sys
import time
import unittest

from harness.waiting import wait_until

GUARDIAN = ""
RUN = "/run/systole"
VIP, VIP6 = "198.51.100.7", "fd00:77::7"
PATIENCE = 30  # s
LEASE, LASTING_LEASE = 1, 3600  # s; the guardian reads the lease page at least twice in the shorter one
UNTIL = 56  # offset in the lease page


def boot_now():
    return time.clock_gettime_ns(time.CLOCK_BOOTTIME)


def call(*command, check=True):
    return subprocess.run(command, check=check, capture_output=True, text=True)


def connect():
    """Connects to the guardian as soon as it listens."""
    end = time.monotonic() + PATIENCE
    while True:
        link = socket.socket(socket.AF_UNIX, socket.SOCK_SEQPACKET)
        try:
            link.connect(f"{RUN}/guardian.sock")
            return link
        except OSError:
            link.close()
            if time.monotonic() > end:
                raise
            time.sleep(0.005)


def set_lease(seconds):
    """Writes the lease page as crmd does, and returns the end of the lease."""
    until = boot_now() + seconds * 1_000_000_000
    with open(f"{RUN}/lease", "r+b") as file, mmap.mmap(file.fileno(), 4096) as page:
        page[UNTIL:UNTIL + 8] = struct.pack("q", until)
    return until


# ---- The fake crmd, a separate process. It reads commands from standard input: "hold LINES" ('|' for line ends) and
# "done". It prints the guardian's messages, with '|' for line ends.

def fake_crmd():
    link = connect()
    link.send(b"hello 3\n")
    number = 0
    asked = b""  # not sys.stdin.readline(), which could buffer a second line that select() does not report
    while True:
        ready, _, _ = select.select([link, 0], [], [])
        if link in ready:
            said = link.recv(1 << 18).decode()
            if not said:
                return
            print(said.replace("\n", "|"), flush=True)
            if "laddered " in said:
                link.send(b"heard\n")
        if 0 in ready:
            more = os.read(0, 1 << 16)
            asked += more
            if not more:
                return
        while b"\n" in asked:
            line, asked = asked.split(b"\n", 1)
            word, _, rest = line.decode().partition(" ")
            if word == "hold":
                number += 1
                link.send(f"hold {number}\n{rest.replace('|', chr(10))}".encode())
            if word == "done":
                link.send(b"done\n")


class Crmd:
    def __init__(self):
        self.process = subprocess.Popen([sys.executable, __file__, "--fake-crmd"], stdin=subprocess.PIPE,
                                        stdout=subprocess.PIPE, bufsize=0)  # select() does not report a buffered line
        self.state = self.hear()

    def hear(self, seconds=30):
        ready, _, _ = select.select([self.process.stdout], [], [], seconds)
        return self.process.stdout.readline().decode().strip() if ready else ""

    def outcome(self, news):
        """Skips the report that a teardown is not complete yet: a killed process may be slow to end."""
        return self.hear() if news.startswith("laddered ") and news.split()[2] == "no" else news

    def say(self, words):
        self.process.stdin.write(f"{words}\n".encode())

    def hold(self, *lines):
        self.say("hold " + "".join(line + "|" for line in lines))
        return self.hear()

    def freeze(self, lease=LEASE):
        """Stops the process, and returns the end of its last lease."""
        self.process.send_signal(signal.SIGSTOP)
        os.waitid(os.P_PID, self.process.pid, os.WSTOPPED)
        return set_lease(lease)

    def crash(self, lease=LEASE):
        """Kills the process, and returns the end of its last lease."""
        until = self.freeze(lease)
        self.end()
        return until

    def end(self):
        self.process.kill()
        self.process.wait()
        self.process.stdin.close()
        self.process.stdout.close()


class Guarded(unittest.TestCase):
    wrapper = options = ()

    def setUp(self):
        shutil.rmtree(RUN, ignore_errors=True)
        os.makedirs(RUN)
        self.log = open("/run/guardian.log", "w+")
        self.addCleanup(self.log.close)
        self.address(VIP)
        self.guardian = self.start_guardian()
        self.cgroup = self.make_cgroup()
        self.crmd = None

    def start_guardian(self):
        child = subprocess.Popen([*self.wrapper, GUARDIAN, "--rundir", RUN, *self.options], stderr=self.log)
        self.addCleanup(self.end, child)
        return child

    def begin_crmd(self):
        crmd = Crmd()
        self.addCleanup(crmd.end)
        return crmd

    def end(self, child):
        child.kill()
        child.wait()

    def make_cgroup(self):
        mounts = [line.split() for line in pathlib.Path("/proc/mounts").read_text().splitlines()]
        mount = next((fields[1] for fields in mounts if fields[2] == "cgroup2"), None)
        if mount is None:
            self.skipTest("no cgroup2 is mounted here")
        folder = pathlib.Path(mount, f"systole-test-{os.getpid()}")
        folder.mkdir(exist_ok=True)
        self.addCleanup(self.remove_cgroup, folder)
        return folder

    def remove_cgroup(self, folder):
        (folder / "cgroup.kill").write_text("1")
        wait_until(lambda: "populated 0" in (folder / "cgroup.events").read_text(), PATIENCE, "the cgroup to be empty")
        folder.rmdir()

    def address(self, ip):
        call("ip", "address", "replace", ip, "dev", "guard0", *(["nodad"] if ":" in ip else []))

    def has(self, ip):
        return f" {ip}/" in call("ip", "address", "show", "dev", "guard0").stdout

    def victim(self, *command, cgroup=True):
        door = str(self.cgroup / "cgroup.procs")

        def enter():
            os.setsid()
            if cgroup:
                with open(door, "w") as procs:
                    procs.write("0")
        child = subprocess.Popen(command or ("sleep", "60"), preexec_fn=enter)
        self.addCleanup(self.end, child)
        return child

    def logged(self):
        self.log.flush()
        return pathlib.Path("/run/guardian.log").read_text()

    def wait_for_log(self, fact):
        wait_until(lambda: fact in self.logged(), PATIENCE, f"the guardian to log '{fact}'", state=self.logged)

    def hold_all(self, crmd):
        self.assertEqual(crmd.hold("resource vip", f"address {VIP}", "resource db", f"cgroup {self.cgroup}"), "ack 1|")


def gone_times(crmd, child):
    """Kills crmd. Returns the end of its lease, and when the address and the process were gone."""
    with socket.socket(socket.AF_NETLINK, socket.SOCK_RAW, socket.NETLINK_ROUTE) as news:
        news.bind((0, 0x10 | 0x100))  # RTMGRP_IPV4_IFADDR, RTMGRP_IPV6_IFADDR
        handle = os.pidfd_open(child.pid)
        until, address, process = crmd.crash(), 0, 0
        end = boot_now() + PATIENCE * 1_000_000_000
        while not (address and process) and boot_now() < end:
            ready, _, _ = select.select([news] * (not address) + [handle] * (not process), [], [], 1)
            now = boot_now()
            if handle in ready:
                process = now
            if news in ready and struct.unpack_from("H", news.recv(1 << 16), 4)[0] == 21:  # RTM_DELADDR
                address = now
        os.close(handle)
    return until, address, process


class WhenTheLeaseEnds(Guarded):
    def test_resources_of_a_killed_crmd_stop_when_the_lease_expires(self):
        crmd, child = self.begin_crmd(), self.victim()
        self.hold_all(crmd)
        until, address, process = gone_times(crmd, child)
        for gone in (address, process):
            self.assertGreaterEqual(gone, until, "gone before the lease ended")
            self.assertLess((gone - until) / 1e6, 2000, self.logged())
        self.assertFalse(self.has(VIP))

    def test_a_new_crmd_that_renews_in_time_inherits_active_resources(self):
        crmd, child = self.begin_crmd(), self.victim()
        self.hold_all(crmd)
        until = crmd.crash(lease=PATIENCE)
        second = self.begin_crmd()
        set_lease(LASTING_LEASE)
        self.assertIn(f"resource vip|address {VIP}|resource db|cgroup {self.cgroup}|", second.state)
        self.assertNotIn("laddered", second.state)
        time.sleep((until - boot_now()) / 1e9 + LEASE)
        self.assertTrue(self.has(VIP), self.logged())
        self.assertIsNone(child.poll())

    def test_a_stopped_crmd_hears_of_it_when_it_wakes_up(self):
        crmd, child = self.begin_crmd(), self.victim()
        self.hold_all(crmd)
        crmd.freeze()
        wait_until(lambda: not self.has(VIP), PATIENCE, "the address to be removed", state=self.logged)
        self.assertEqual(child.wait(PATIENCE), -signal.SIGKILL)
        crmd.process.send_signal(signal.SIGCONT)
        news = crmd.outcome(crmd.hear())
        self.assertRegex(news, r"^laddered \d+ yes .*vip, db")

    def test_a_teardown_is_reported_to_the_next_crmd_once(self):
        crmd, _ = self.begin_crmd(), self.victim()
        self.hold_all(crmd)
        crmd.crash()
        self.wait_for_log("these are gone after")
        second = self.begin_crmd()
        self.assertRegex(second.state, r"laddered \d+ yes ")
        self.assertNotIn("resource", second.state)
        second.hold()  # the answer shows that the guardian has read the confirmation
        second.end()
        self.assertNotIn("laddered", self.begin_crmd().state)

    def test_a_resource_registered_after_lease_expiry_is_torn_down(self):
        crmd, child = self.begin_crmd(), self.victim()
        set_lease(-1)
        self.assertRegex(crmd.outcome(crmd.hold("resource db", f"cgroup {self.cgroup}")), r"^laddered \d+ yes ")
        self.assertEqual(child.wait(PATIENCE), -signal.SIGKILL)
        set_lease(LASTING_LEASE)
        self.assertEqual(crmd.hold("resource db", f"cgroup {self.cgroup}"), "ack 2|")

    def test_an_ipv6_address_goes_too_and_others_stay(self):
        self.address(VIP6)
        self.address("198.51.100.8")
        self.address("fd00:77::8")
        crmd = self.begin_crmd()
        crmd.hold("resource vip", f"address {VIP}", f"address {VIP6}")
        crmd.crash()
        wait_until(lambda: not self.has(VIP) and not self.has(VIP6), PATIENCE, "both addresses to be removed",
                   state=self.logged)
        time.sleep(0.2)
        self.assertTrue(self.has("198.51.100.8") and self.has("fd00:77::8"))

    def test_the_other_addresses_of_the_subnet_stay(self):
        call("sysctl", "-qw", *(f"net.ipv4.conf.{each}.promote_secondaries=0" for each in ("all", "guard0")))
        for each in ("203.0.113.1/24", "203.0.113.2/24"):
            self.address(each)
        crmd = self.begin_crmd()
        crmd.hold("resource vip", "address 203.0.113.1")
        crmd.crash()
        wait_until(lambda: not self.has("203.0.113.1"), PATIENCE, "the address to be removed", state=self.logged)
        self.assertTrue(self.has("203.0.113.2"))

    def test_teardown_defeats_an_agent_that_keeps_adding_the_address(self):
        again = f"while :; do ip address replace {VIP}/32 dev guard0; done"
        crmd, child = self.begin_crmd(), self.victim("sh", "-c", again)
        self.hold_all(crmd)
        crmd.crash()
        self.assertEqual(child.wait(PATIENCE), -signal.SIGKILL)
        self.wait_for_log("these are gone after")
        time.sleep(0.2)
        self.assertFalse(self.has(VIP))

    def test_without_a_cgroup_teardown_uses_process_groups_and_pid_files(self):
        group = self.victim(cgroup=False)
        server = self.victim("sh", "-c", "sleep 60 & sleep 61", cgroup=False)
        pathlib.Path("/run/server.pid").write_text(f" {server.pid}\n")
        for name, words in (("one", "1\n"), ("none", "abc\n"), ("self", f"{self.guardian.pid}\n"), ("huge", "9" * 30)):
            pathlib.Path(f"/run/{name}.pid").write_text(words)
        crmd = self.begin_crmd()
        crmd.hold("resource db", f"group {group.pid}", "pidfile /run/server.pid", "pidfile /run/one.pid",
                  "pidfile /run/none.pid", "pidfile /run/self.pid", "pidfile /run/huge.pid", "pidfile /run/not.there")
        crmd.crash()
        self.assertEqual(group.wait(PATIENCE), -signal.SIGKILL)
        self.assertEqual(server.wait(PATIENCE), -signal.SIGKILL)
        self.wait_for_log("these are gone after")
        self.assertIsNone(self.guardian.poll())

    def test_a_full_disk_does_not_matter(self):
        crmd, child = self.begin_crmd(), self.victim()
        self.hold_all(crmd)
        with open("/run/filler", "wb") as filler:
            try:
                while True:
                    filler.write(b"x" * 65536)
                    filler.flush()
            except OSError:
                pass
        self.addCleanup(os.unlink, "/run/filler")
        crmd.crash()
        self.assertEqual(child.wait(PATIENCE), -signal.SIGKILL)
        wait_until(lambda: not self.has(VIP), PATIENCE, "the address to be removed")


class WhoMayDisturbIt(Guarded):
    def test_garbage_on_the_socket_is_refused_and_changes_nothing(self):
        crmd, child = self.begin_crmd(), self.victim()
        self.hold_all(crmd)
        for bytes_ in (b"\0" * 100, b"hold 9\n", b"done\n", b"hello x\n", b"x" * 180_000, b"hello 3\nhold 1\n"):
            with connect() as stranger:
                stranger.send(bytes_)
                self.assertEqual(stranger.recv(100), b"", bytes_[:20])
        self.assertIsNone(self.guardian.poll())
        crmd.crash()
        self.assertEqual(child.wait(PATIENCE), -signal.SIGKILL)
        self.wait_for_log(": not a valid message between crmd and the guardian")

    def test_many_idle_connections_do_not_keep_crmd_out(self):
        for stranger in [connect() for _ in range(20)]:
            self.addCleanup(stranger.close)
        self.assertTrue(self.begin_crmd().state.startswith("state 3|"))

    def test_signals_end_it_only_without_active_resources(self):
        crmd = self.begin_crmd()
        self.hold_all(crmd)
        set_lease(LASTING_LEASE)
        for number in (signal.SIGTERM, signal.SIGINT, signal.SIGHUP):
            self.guardian.send_signal(number)
        wait_until(lambda: self.logged().count("must stay to end vip, db") == 3, PATIENCE, "three refusals",
                   state=self.logged)
        self.assertIsNone(self.guardian.poll())
        self.assertEqual(crmd.hold(), "ack 2|")
        self.guardian.send_signal(signal.SIGTERM)
        self.assertEqual(self.guardian.wait(PATIENCE), 0)

    def test_a_second_guardian_is_refused(self):
        self.begin_crmd()
        second = subprocess.run([GUARDIAN, "--rundir", RUN], stderr=subprocess.PIPE, text=True)
        self.assertEqual(second.returncode, 108, second.stderr)
        self.assertIn("already running", second.stderr)

    def test_without_its_folder_it_still_guards_active_resources(self):
        crmd, child = self.begin_crmd(), self.victim()
        self.hold_all(crmd)
        set_lease(LASTING_LEASE)
        shutil.rmtree(RUN)
        time.sleep(1.5)
        crmd.end()
        time.sleep(1.5)
        self.assertIsNone(self.guardian.poll(), "it must keep running while it holds resources")
        self.assertTrue(self.has(VIP) and child.poll() is None)

    def test_without_its_folder_it_exits_once_it_guards_nothing(self):
        crmd = self.begin_crmd()
        shutil.rmtree(RUN)
        time.sleep(1.5)
        self.assertIsNone(self.guardian.poll(), "it must keep running while its crmd runs")
        crmd.end()
        self.assertEqual(self.guardian.wait(PATIENCE), 0)
        self.wait_for_log("crmd can no longer reach this guardian, which guards nothing")

    def test_it_does_not_remove_its_successors_socket(self):
        self.begin_crmd().end()
        shutil.rmtree(RUN)
        os.makedirs(RUN)
        successor = self.start_guardian()
        connect().close()
        self.assertEqual(self.guardian.wait(PATIENCE), 0)
        time.sleep(1.5)
        self.assertIsNone(successor.poll())
        self.assertTrue(self.begin_crmd().state.startswith("state 3|"))

    def test_its_successor_tears_down_what_a_killed_guardian_left(self):
        crmd, child = self.begin_crmd(), self.victim()
        self.hold_all(crmd)
        self.guardian.send_signal(signal.SIGSTOP)
        crmd.crash()
        self.end(self.guardian)
        self.assertEqual(os.stat(f"{RUN}/held").st_mode & 0o777, 0o600)
        self.guardian = self.start_guardian()
        self.assertEqual(child.wait(PATIENCE), -signal.SIGKILL)
        self.wait_for_log("these are gone after")
        self.assertFalse(self.has(VIP))
        wait_until(lambda: not os.path.exists(f"{RUN}/held"), PATIENCE, "the list of resources to be removed")

    def test_only_root_gets_at_socket_and_page(self):
        self.begin_crmd()
        for name in ("guardian.sock", "lease"):
            self.assertEqual(os.stat(f"{RUN}/{name}").st_mode & 0o777, 0o600, name)

    def test_a_blocked_log_pipe_does_not_stop_it(self):
        self.guardian.kill()
        self.guardian.wait()
        read, write = os.pipe()
        self.guardian = subprocess.Popen([GUARDIAN, "--rundir", RUN], stderr=write)
        self.addCleanup(self.end, self.guardian)
        os.set_blocking(write, False)
        try:
            while True:
                os.write(write, b"x" * 4096)
        except BlockingIOError:
            pass
        os.set_blocking(write, True)  # the guardian shares this open file
        crmd, child = self.begin_crmd(), self.victim()
        self.hold_all(crmd)
        crmd.crash()
        self.assertEqual(child.wait(PATIENCE), -signal.SIGKILL)
        os.close(read)
        os.close(write)


class TheWatchdog(Guarded):
    """A FIFO stands in for the device, so that the test can read what is written to it. This guardian must not kill
    processes of other users, so that there is a process that it cannot end."""
    wrapper = ("setpriv", "--bounding-set=-kill", "--inh-caps=-kill")
    options = ("--watchdog", "/run/fake-watchdog", "--watchdog-timeout", "3")

    def setUp(self):
        if not os.path.exists("/run/fake-watchdog"):
            os.mkfifo("/run/fake-watchdog")
        self.device = os.open("/run/fake-watchdog", os.O_RDONLY | os.O_NONBLOCK)
        self.addCleanup(os.close, self.device)
        super().setUp()

    def written(self):
        try:
            return os.read(self.device, 1000)
        except BlockingIOError:
            return b""

    def test_it_is_fed_and_disarmed_at_an_orderly_end(self):
        crmd = self.begin_crmd()
        self.assertIn("watchdog /run/fake-watchdog, 3 s, not confirmed by the device", crmd.state)
        self.wait_for_log("cannot set its timeout")
        fed = bytearray()
        wait_until(lambda: fed.extend(self.written()) or len(fed) >= 3, PATIENCE, "the watchdog to be fed three times")
        self.assertEqual(set(fed), set(b"p"))
        crmd.say("done")
        self.assertEqual(self.guardian.wait(PATIENCE), 0)
        self.assertTrue(self.written().endswith(b"V"))

    def test_it_is_still_fed_where_the_folder_is_gone(self):
        self.begin_crmd().end()
        shutil.rmtree(RUN)
        time.sleep(2.5)
        self.written()
        wait_until(lambda: b"p" in self.written(), PATIENCE, "the watchdog to be fed")
        self.assertIsNone(self.guardian.poll())

    def test_a_killed_guardian_leaves_it_armed(self):
        self.begin_crmd()
        self.guardian.kill()
        self.guardian.wait()
        self.assertNotIn(b"V", self.written())

    def test_it_is_not_fed_while_something_cannot_be_ended(self):
        crmd = self.begin_crmd()
        stubborn = subprocess.Popen(["sleep", "60"], user=65534, start_new_session=True)
        self.addCleanup(self.end, stubborn)
        crmd.hold("resource db", f"group {stubborn.pid}")
        crmd.crash()
        self.wait_for_log("no longer feeding the watchdog")
        self.wait_for_log(f"this is left: process group {stubborn.pid}; retrying")
        self.written()
        time.sleep(1.5)
        self.assertEqual(self.written(), b"")
        stubborn.kill()
        self.wait_for_log("these are gone after")
        wait_until(lambda: b"p" in self.written(), PATIENCE, "the watchdog to be fed again")


def measure(runs):
    class Measure(Guarded):  # defined here, so that unittest does not run it as a test
        def runTest(self):
            crmd, child = self.begin_crmd(), self.victim()
            self.hold_all(crmd)
            self.times = gone_times(crmd, child)

    # High priority, so that this process is not late itself on a busy machine.
    os.sched_setscheduler(0, os.SCHED_RR | os.SCHED_RESET_ON_FORK, os.sched_param(50))
    samples = []
    for _ in range(runs):
        case = Measure()
        result = case.run()
        if not result.wasSuccessful():
            sys.exit("".join(text for _, text in result.errors + result.failures))
        until, address, process = case.times
        samples.append(((address - until) / 1e6, (process - until) / 1e6))
    for name, column in (("address gone", 0), ("process dead", 1)):
        values = sorted(sample[column] for sample in samples)
        print(f"{name} after the end of the lease, ms, {runs} runs: median {statistics.median(values):.2f}, "
              f"min {values[0]:.2f}, max {values[-1]:.2f}")


def main():
    global GUARDIAN
    if sys.argv[1] == "--fake-crmd":
        return fake_crmd()
    if os.environ.get("SYSTOLE_GUARDIAN_TEST") != "inside":
        if call("unshare", "-nm", "true", check=False).returncode != 0:
            print("cannot create namespaces")
            sys.exit(77)
        os.environ["SYSTOLE_GUARDIAN_TEST"] = "inside"
        os.execvp("unshare", ["unshare", "-nm", "--propagation", "private", sys.executable, *sys.argv])
    call("mount", "-t", "tmpfs", "-o", "size=4m", "tmpfs", "/run")  # without the host's journal and files
    call("ip", "link", "add", "guard0", "type", "veth", "peer", "name", "guard1")
    for end in ("guard0", "guard1"):
        call("ip", "link", "set", end, "up")
    call("sysctl", "-qw", "net.ipv4.conf.all.promote_secondaries=1", check=False)
    GUARDIAN = os.path.abspath(sys.argv.pop(1))
    if "--measure" in sys.argv:
        return measure(int(sys.argv[sys.argv.index("--measure") + 1]))
    unittest.main()


if __name__ == "__main__":
    main()
