#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Tests systemd units as cluster resources: first systole-unit alone, then a cluster that runs a unit.

usage: units_test.py BUILD_FOLDER [unittest's arguments]; exits with 77 without root."""
import os
import pathlib
import re
import secrets
import shutil
import subprocess
import sys
import tempfile
import time
import unittest

from harness.machines import cluster_conf
from harness.programs import build_folder
from harness.scenarios import NEW, SPENT, Scenarios, given
from harness.system import boot
from harness.waiting import wait_until

BUILD = build_folder()
PATIENCE = 30  # s
PROGRAM, CRMD = BUILD / "agents/systemd/systole-unit", BUILD / "crmd/main/crmd"
DROP_IN = "/run/systemd/system/{}.service.d"
UNITS = {
    "sound": "ExecStart=sleep infinity\nRestart=always\nRestartSec=10ms",
    "wanted": "ExecStart=sleep infinity\nRestart=always\nRestartSec=10ms\n[Install]\nWantedBy=multi-user.target\n"
              "Alias=alias.service",
    "broken": "ExecStartPre=sh -c 'exit 3'\nExecStart=sleep infinity",
    "late": "ExecStart=sleep infinity\n[Unit]\nAfter=multi-user.target",
    "later": "ExecStart=sleep infinity\n[Unit]\nAfter=late.service absent.service",
    "short": "Type=oneshot\nExecStart=true",
    "stubborn": "ExecStart=bash -c 'trap \"\" TERM; while :; do sleep 0.1; done'\nTimeoutStopSec=infinity",
    "slow": "Type=notify\nNotifyAccess=all\nExecStart=bash -c 'sleep 0.7; systemd-notify --ready; sleep infinity'",
}
SEEN = pathlib.Path("/run/seen")  # the path in the machine; on the host the folder outlives the machine
system = None


def boot_machine(case):
    global system
    seen = tempfile.mkdtemp(prefix="systole-units-")
    case.addClassCleanup(shutil.rmtree, seen)
    system = boot.System({seen: SEEN})
    case.addClassCleanup(system.end)
    system.boot()
    for name, text in UNITS.items():
        text = re.sub(r"=(sleep|sh|bash|true)\b", r"=/bin/\1", text)
        system.write(f"/usr/local/lib/systemd/system/{name}.service", f"[Service]\n{text}\n")
    system.run("systemctl", "daemon-reload")


def last_messages():
    return system.journal()[-4000:]


def show(unit, *properties):
    return system.run("systemctl", "show", "--value", *(f"--property={p}" for p in properties), unit).stdout.split()


def command(action, unit, seconds=10):
    """Returns the command with which crmd calls systole-unit for a recurring operation."""
    return ("env", f"OCF_RESKEY_CRM_meta_timeout={int(seconds * 1000)}", "OCF_RESKEY_CRM_meta_interval=10000",
            PROGRAM, action, unit)


class Units(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        boot_machine(cls)

    def call(self, action, unit, seconds=10):
        """Returns (exit code, exit reason)."""
        done = system.run(*command(action, unit, seconds), check=False)
        return done.returncode, done.stderr.strip().removeprefix("ocf-exit-reason:")

    def started(self, unit):
        self.addCleanup(lambda: (system.run("systemctl", "kill", "--signal=KILL", unit, check=False),
                                 self.call("stop", unit)))
        self.assertEqual(self.call("start", unit), (0, ""))

    def test_start_and_stop_are_idempotent(self):
        self.assertEqual(self.call("monitor", "sound")[0], 7)
        for _ in range(2):
            self.started("sound")
        self.assertEqual(self.call("monitor", "sound.service"), (0, ""))
        for _ in range(2):
            self.assertEqual(self.call("stop", "sound"), (0, ""))
        self.assertEqual(show("sound", "ActiveState", "Restart"), ["always", "inactive"])
        self.assertEqual(system.run("ls", "/run/systemd/system").stdout, "")

    def test_systemd_does_not_start_again_what_the_cluster_runs(self):
        self.started("sound")
        system.run("systemctl", "kill", "--signal=KILL", "sound")
        time.sleep(0.3)
        code, why = self.call("monitor", "sound")
        self.assertEqual((code, why), (7, "sound.service is failed (signal); see: systemctl status sound.service"))

    def test_the_order_at_shutdown_has_no_cycle(self):
        for unit in ("sound", "later", "late"):
            self.started(unit)
            self.assertEqual("systole.service" in show(unit, "Before"), unit == "sound")

    def test_once_monitored_a_unit_started_by_hand_is_not_restarted(self):
        system.run("systemctl", "start", "sound")
        self.assertEqual(self.call("monitor", "sound"), (0, ""))
        self.addCleanup(self.call, "stop", "sound")
        self.assertEqual(show("sound", "Restart"), ["no"])

    def test_a_unit_alias_is_resolved_and_enabled_units_cause_warnings(self):
        system.run("systemctl", "enable", "wanted")
        self.addCleanup(system.run, "systemctl", "disable", "wanted")
        self.started("alias")
        self.assertEqual(show("wanted", "ActiveState", "Restart"), ["no", "active"])
        self.assertEqual(system.run("cat", DROP_IN.format("alias") + "/systole-may-run").stdout, "wanted.service\n")
        self.assertIn("systemctl disable alias.service", system.journal())
        self.assertEqual(self.call("stop", "alias"), (0, ""))
        self.assertEqual(show("wanted", "ActiveState", "Restart"), ["always", "inactive"])

    def test_a_start_that_fails_says_why(self):
        self.assertEqual(self.call("start", "broken"),
                         (1, "broken.service did not start: one of its processes exited with an error (exit-code); "
                             "see: systemctl status broken.service"))
        self.assertEqual(self.call("stop", "broken"), (0, ""))
        self.assertIn("exited as soon as it was started", self.call("start", "short")[1])
        self.assertEqual(self.call("stop", "short"), (0, ""))
        self.assertEqual(self.call("start", "nobody"), (5, "unit nobody.service does not exist on this machine"))
        self.assertEqual(self.call("monitor", "nobody")[0], 7)
        probe = system.run("env", "OCF_RESKEY_CRM_meta_interval=0", PROGRAM, "monitor", "nobody", check=False)
        self.assertEqual(probe.returncode, 7)
        self.assertIn("unit nobody.service does not exist on this machine", probe.stderr)
        self.assertEqual(self.call("stop", "nobody"), (0, ""))

    def test_a_masked_unit_is_irrelevant_to_other_nodes(self):
        system.run("systemctl", "mask", "sound")
        self.addCleanup(system.run, "systemctl", "unmask", "sound")
        self.assertEqual(self.call("start", "sound"),
                         (5, "sound.service is masked on this machine: systemctl unmask sound.service"))

    def test_a_start_lasts_until_the_unit_is_ready(self):
        begun = time.monotonic()
        self.started("slow")
        self.assertGreater(time.monotonic() - begun, 0.6)
        self.assertEqual(show("slow", "ActiveState"), ["active"])

    def test_a_stop_that_hangs_ends_in_time_and_says_so(self):
        self.started("stubborn")
        code, why = self.call("stop", "stubborn", 2)
        self.assertEqual(code, 1)
        self.assertIn("is not stopped after 1800ms, but deactivating (stop-sigterm)", why)
        self.assertEqual(self.call("monitor", "stubborn", 1)[0], 1, "neither running nor stopped")

    def test_without_a_bus_nothing_is_said_of_the_unit(self):
        self.started("sound")
        system.run("systemctl", "stop", "dbus.socket", "dbus.service")
        try:
            code, why = self.call("monitor", "sound", 2)
            self.assertEqual(code, 1)
            self.assertIn("cannot determine whether sound.service is running: the system bus cannot be reached", why)
        finally:
            system.run("systemctl", "start", "dbus.socket", "dbus.service")
        self.assertEqual(self.call("monitor", "sound"), (0, ""))

    def test_watch_ends_with_the_unit_and_not_with_the_bus(self):
        self.started("sound")
        watch = subprocess.Popen(system.command(*command("watch", "sound")), stderr=subprocess.PIPE, text=True)
        self.addCleanup(lambda: (watch.kill(), watch.communicate()))
        wait_until(lambda: "systole-unit" in system.run("busctl", "list").stdout, PATIENCE, "the watch to connect")
        time.sleep(0.5)
        system.run("systemctl", "restart", "dbus.service")
        time.sleep(1.5)
        self.assertIsNone(watch.poll())
        system.run("systemctl", "kill", "--signal=KILL", "sound")
        self.assertIn("sound.service is failed", watch.communicate(timeout=PATIENCE)[1])


NODES = ("n1", "w1", "w2")  # two witnesses, so that n1 has a lease that can expire
CONF = cluster_conf("units", {name: [f"127.0.0.{i}"] for i, name in enumerate(NODES, 1)},
                    " keepalive: 300\n deadtime: 3000\n initdead: 3000\n key_file: /etc/systole/authkey\n",
                    logging=" to_syslog: yes\n", witnesses=NODES[1:])
DAEMON = """[Unit]
After=dbus.service
[Service]
# The sanitizer's search for leaks would take seconds, in which the other nodes wait.
Environment=ASAN_OPTIONS=detect_leaks=0
Type=notify
Delegate=yes
KillMode=process
ExecStart={} --config /etc/systole/cluster.conf --node {} --state-dir /var/lib/systole-{} --run-dir /run/systole-{}
"""
CIB = """<cib admin_epoch="0" epoch="1" num_updates="0" validate-with="pacemaker-3.9"><configuration>
  <crm_config><cluster_property_set id="options"><nvpair id="o1" name="stonith-enabled" value="false"/>
  </cluster_property_set></crm_config>
  <nodes/>
  <resources><primitive id="web" class="systemd" type="sound"><operations>
    <op id="start" name="start" interval="0" timeout="10s"/><op id="stop" name="stop" interval="0" timeout="10s"/>
    <op id="monitor" name="monitor" interval="1h" timeout="10s"/></operations></primitive></resources>
  <constraints/>
</configuration><status/></cib>
"""


class WithCluster(Scenarios):
    @classmethod
    def setUpClass(cls):
        boot_machine(cls)
        system.write("/etc/systole/cluster.conf", CONF)
        system.write("/etc/systole/authkey", secrets.token_hex(32) + "\n", "400")
        system.write("/etc/systole/first-cib.xml", CIB)
        for name in NODES:
            unit = "systole" if name == "n1" else f"systole-{name}"
            # The witnesses stand for other machines, so they stop only after the node.
            order = "" if name == "n1" else "[Unit]\nBefore=systole.service\n"
            system.write(f"/etc/systemd/system/{unit}.service", order + DAEMON.format(CRMD, name, name, name))
        system.run("systemctl", "daemon-reload")
        started = system.run("systemctl", "start", "systole", "systole-w1", "systole-w2", check=False)
        assert started.returncode == 0, system.journal("--unit=systole*")
        wait_until(cls.runs, PATIENCE, "the cluster to start the unit", state=last_messages)

    @staticmethod
    def process():
        """Returns the PID of the unit's main process; 0: it does not run."""
        return int(show("sound", "MainPID")[0])

    @classmethod
    def runs(cls):
        return show("sound", "ActiveState") == ["active"] and cls.process()

    def test_a_unit_that_dies_is_started_again_at_once(self):
        time.sleep(1)  # until the first monitor is complete and the watch has begun
        before = self.process()
        system.run("systemctl", "kill", "--signal=KILL", "sound")
        # Only the watch can notice it: the monitor interval is an hour.
        wait_until(lambda: self.runs() and self.process() != before, PATIENCE, "the cluster to restart the unit",
                   state=last_messages)

    def test_lease_expiry_stops_the_unit_and_blocks_manual_starts(self):
        daemon = show("systole", "MainPID")[0]
        system.run("kill", "-STOP", daemon)
        try:
            begun = time.monotonic()
            wait_until(lambda: not self.process(), PATIENCE, "the guardian to stop the unit", 0.02, last_messages)
            print(f"stopped {time.monotonic() - begun:.2f} s after crmd was frozen ", end="", file=sys.stderr)
            refused = system.run("systemctl", "start", "sound", check=False)
            self.assertNotEqual(refused.returncode, 0, "systemctl could start the unit without a lease")
            self.assertEqual(self.process(), 0)
        finally:
            system.run("kill", "-CONT", daemon)
        wait_until(self.runs, PATIENCE, "the cluster to start the unit again", state=last_messages)

    def test_stopping_systole_stops_the_unit_without_delay(self):
        begun = time.monotonic()
        system.run("systemctl", "stop", "systole")
        self.assertLess(time.monotonic() - begun, 9, system.journal("-u", "systole")[-2000:])
        self.assertFalse(self.process())
        system.run("systemctl", "start", "systole")
        wait_until(self.runs, PATIENCE, "the cluster to start the unit again", state=last_messages)

    @given(NEW, leaves=SPENT)
    def test_when_powering_off_the_unit_stops_before_crmd_exits(self):
        system.write("/etc/systemd/system/sound.service.d/seen.conf",
                     f"[Service]\nExecStopPost=/bin/sh -c 'systemctl is-active systole >{SEEN}/systole'\n")
        system.write("/etc/systemd/system/systole.service.d/seen.conf",
                     f"[Service]\nExecStopPost=+/bin/touch {SEEN}/stopped\n")
        system.run("systemctl", "daemon-reload")
        begun = time.time()
        # Not `systemctl poweroff`, which asks logind first.
        system.run("systemctl", "start", "--no-block", "--job-mode=replace-irreversibly", "poweroff.target",
                   check=False)
        system.holder.wait(600)  # at its end, systemd flushes all disks of the host
        here = next(pathlib.Path(here) for here, (there, _) in system.shares.items() if there == str(SEEN))
        self.assertLess((here / "stopped").stat().st_mtime - begun, 9, "two services waited for each other")
        self.assertEqual((here / "systole").read_text(), "deactivating\n", "crmd had exited before the unit stopped")


if __name__ == "__main__":
    if os.geteuid() != 0:
        sys.exit(77)
    unittest.main(verbosity=2)
