#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Other ways to fence, with real daemons: levels of devices, unfencing, SBD with a shared disk, and a watchdog alone.

The resource is a file in /run. Like a mount, it outlives a teardown by the guardian, and only a reset removes it."""
import os
import unittest

from harness.cluster import Cluster
from harness.fencing import Fenced
from harness.programs import build_folder
from harness.rig import run
from harness.waiting import wait_until

BUILD = build_folder()
PATIENCE = 300
CIB = """<configuration>
  <crm_config><cluster_property_set id="options">{options}</cluster_property_set></crm_config><nodes/>
  <resources>
    <primitive id="mount" class="ocf" provider="systole" type="Dummy">
      <instance_attributes id="params"><nvpair id="state" name="state" value="/run/mounted"/></instance_attributes>
      <meta_attributes id="meta"><nvpair id="stays" name="resource-stickiness" value="100"/></meta_attributes>
    </primitive>{devices}
  </resources><constraints/>{topology}
</configuration>"""
RESET = "printf 'action=off\\nport=%s\\n' $HOSTNAME | fence_systole_test"
# A FIFO stands in for the watchdog device.
WATCHDOG = f"""mkfifo /run/watchdog; exec 3<>/run/watchdog
{{ read -n1 -u3; while read -t3 -n1 -u3; do :; done; {RESET}; }} &"""
# sbd must not be able to reset the host. So it exits when it reads a poison pill, and the rig resets the node.
SBD = f"""[ ! -e /proc/sysrq-trigger ] || mount --bind /dev/null /proc/sysrq-trigger || exit 1
SBD_PACEMAKER=no SBD_SYNC_RESOURCE_STARTUP=no SBD_MOVE_TO_ROOT_CGROUP=no setpriv --bounding-set -sys_boot \\
  sbd -d $DISK -w /dev/null -r noflush,reboot -p /run/sbd.pid watch || exit 1
{{ while [ -e /proc/$(($(cat /run/sbd.pid))) ]; do sleep 0.1; done; {RESET}; }} &"""


def pairs(owner, **values):
    return "".join(f'<nvpair id="{owner}-{name}" name="{name}" value="{value}"/>' for name, value in values.items())


def device(name, agent, meta="", **options):
    return (f'<primitive id="{name}" class="stonith" type="{agent}"><meta_attributes id="{name}-meta">{meta}'
            f'</meta_attributes><instance_attributes id="{name}-options">'
            f'{pairs(name, pcmk_host_list="n1 n2", **options)}</instance_attributes></primitive>')


class SmallCluster(Fenced, Cluster):
    agents = ("Dummy",)
    text = ""

    def configuration(self):
        return self.text

    def owners(self):
        return [n for n in self.names if os.path.exists(f"/proc/{self.rig.pid(n)}/root/run/mounted")]


class DevicesTest(unittest.TestCase):
    def start(self, quorum, boot="", options="", devices="", topology=""):
        self.cluster = cluster = SmallCluster(BUILD, f"devs{os.getpid() % 10000}", BUILD / "devices-logs",
                                              nodes=3 if "witness" in quorum else 2, keepalive=500, deadtime=3000)
        self.addCleanup(cluster.stop)
        cluster.quorum, cluster.witness = quorum, "n3"
        cluster.text = CIB.format(options=options, devices=devices, topology=topology)
        cluster.lay_out("/opt/systole/boot", "ab" * 32)
        (cluster.stage / "boot").write_text(f"#!/bin/bash\n{boot}\ncrmd\necho Exit code $?\n")
        (cluster.stage / "boot").chmod(0o755)
        for node in cluster.names:
            cluster.rig.poweron(node)
        cluster.configure(PATIENCE)

    def command(self, node, text):
        done = self.cluster.at(node, *text.split(), check=False)
        print(f"{node}# {text}\n{done.stdout}{done.stderr}", flush=True)
        self.assertEqual(done.returncode, 0)
        return done.stdout

    def owner(self):
        def is_well():
            return all(self.cluster.at(n, "systole", "status", check=False).returncode == 0 for n in ("n1", "n2"))

        return wait_until(lambda: is_well() and self.cluster.owners(), PATIENCE, "a healthy cluster", 0.2,
                          lambda: self.cluster.at("n1", "systole", "status", check=False).stdout)[0]

    def fail_over(self, fault):
        """Returns the events on the node that has taken over."""
        owner = self.owner()
        other = "n1" if owner == "n2" else "n2"
        fault(owner)
        owners = wait_until(lambda: other in (found := self.cluster.owners()) and found, PATIENCE,
                            f"{other} to take over", 0.01, lambda: self.cluster.at(other, "systole", "events").stdout)
        self.assertEqual(owners, [other])
        self.assertEqual([node for _, node in self.cluster.switch.cut], [owner])
        return self.command(other, "systole events --verbose")

    def kill_daemon(self, node):
        self.cluster.at(node, "sh", "-c", "kill -9 $(pidof crmd)")

    def test_the_second_level_fences_if_the_first_one_fails(self):
        levels = "".join(f'<fencing-level id="{node}-{index}" target="{node}" index="{index}" devices="{devices}"/>'
                         for node in ("n1", "n2") for index, devices in ((1, "ipmi"), (2, "pdu-a,pdu-b")))
        self.start("mode: fencing\n", topology=f"<fencing-topology>{levels}</fencing-topology>",
                   devices=device("ipmi", "fence_dummy", type="fail", power_timeout=1, pcmk_reboot_retries=1,
                                  pcmk_off_retries=1) +
                   device("pdu-a", "fence_dummy", status_file="/run/pdu-a") +
                   device("pdu-b", "fence_systole_test", pcmk_on_action="monitor"))  # the node stays off
        self.assertIn("fenced by pdu-a, pdu-b", self.fail_over(self.kill_daemon))
        self.assertEqual(self.command(self.cluster.owners()[0], "cat /run/pdu-a"), "on")

    def test_each_node_is_unfenced_before_it_runs_resources(self):
        self.start("mode: fencing\n", devices=device("disk", "fence_dummy", pairs("disk-meta", provides="unfencing"),
                                                     status_file="/run/registered"))
        owner = self.owner()
        self.assertEqual([self.command(node, "cat /run/registered") for node in ("n1", "n2")], ["on", "on"])
        self.assertRegex(self.command(owner, "systole events --verbose"),
                         f"(?s){owner} was unfenced.*mount was started")

    def test_sbd_fences_through_a_shared_disk(self):
        image = BUILD / "sbd.img"
        image.write_bytes(bytes(4 << 20))
        self.addCleanup(image.unlink)
        disk = run("losetup", "--find", "--show", image).stdout.strip()
        self.addCleanup(run, "losetup", "--detach", disk)
        run("sbd", "-d", disk, "-1", "10", "-4", "20", "create")
        self.start("mode: fencing\n", f"DISK={disk}\n{SBD}", options=pairs("options", **{"stonith-enabled": "false"}))
        for node in self.cluster.names:
            self.command("n1", f"systole fence add {node} fence_sbd devices={disk} method=cycle power_timeout=40")
        self.command("n1", "systole fence enable")
        self.assertIn("was fenced by fence-n", self.fail_over(self.kill_daemon))

    def start_with_watchdog(self, boot=""):
        """A witness needs no watchdog."""
        conf = ("mode: witness\n}\nguardian {\n"
                "watchdog_device: /run/watchdog\nwatchdog_timeout: 3\nwatchdog_fencing: yes\n")
        self.start(conf, f"case $HOSTNAME in n[12]) {WATCHDOG}\nesac\n{boot}",
                   pairs("options", **{"have-watchdog": "true", "stonith-watchdog-timeout": "1s"}))

    def test_a_watchdog_alone_fences_a_node_that_is_cut_off(self):
        self.start_with_watchdog()
        self.assertIn("fenced by watchdog", self.fail_over(self.cluster.rig.cut))

    def start_with_old_setting_on_n1(self):
        self.start_with_watchdog(boot="[ $HOSTNAME != n1 ] || sed -i 's/fencing: yes/fencing: no/' /etc/systole/*.conf")
        self.assertEqual(wait_until(self.cluster.owners, PATIENCE, "the resource to start"), ["n1"])
        status = self.cluster.at("n2", "systole", "status", check=False).stdout
        self.assertIn("does not apply to n1", status)

    def test_watchdog_fencing_fails_for_a_node_without_the_setting(self):
        self.start_with_old_setting_on_n1()
        self.cluster.rig.cut("n1")
        wait_until(lambda: "n1 cannot be fenced" in self.cluster.at("n2", "systole", "status", check=False).stdout,
                   PATIENCE, "fencing to fail", 0.5)
        wait_until(lambda: "n1" not in self.cluster.owners(), PATIENCE, "n1 to stop the resource")
        self.assertEqual(self.cluster.owners(), [], "n2 has no evidence of that stop")

    def test_a_reexec_with_the_setting_replaces_the_guardian(self):
        self.start_with_old_setting_on_n1()
        self.cluster.at("n1", "sed", "-i", "s/fencing: no/fencing: yes/", "/etc/systole/cluster.conf")
        self.command("n1", "systole daemon reexec")
        self.assertIn("fenced by watchdog", self.fail_over(self.cluster.rig.cut))

    def test_a_reexec_gives_the_watchdog_its_new_timeout(self):
        self.start_with_watchdog(boot="[ $HOSTNAME != n1 ] || sed -i '/^watchdog_t/s/3/4/' /etc/systole/*.conf")
        self.owner()
        self.cluster.at("n1", "sed", "-i", "s/g_timeout: 4/g_timeout: 3/", "/etc/systole/cluster.conf")
        self.command("n1", "systole daemon reexec")
        wait_until(lambda: "--watchdog-timeout 3" in self.command("n1", "ps ax"), PATIENCE, "another guardian")
        self.assertIn("fenced by watchdog", self.fail_over(self.cluster.rig.cut))

    def test_a_node_without_its_watchdog_leaves_the_cluster(self):
        self.start_with_watchdog(boot="[ ! -e /etc/no-watchdog ] || rm /run/watchdog")
        self.owner()  # the first election needs all nodes
        self.cluster.rig.poweroff("n2")
        self.cluster.rig.disk("n2", "etc/no-watchdog").touch()
        self.cluster.rig.poweron("n2")
        wait_until(lambda: "Exit code 78" in self.cluster.file("n2", "var/log/console.log"), PATIENCE, "crmd to exit")
        self.assertIn("no working watchdog", self.cluster.file("n2", "var/log/systole.log"))
        self.assertEqual(wait_until(self.cluster.owners, PATIENCE, "the resource to start"), ["n1"])


if __name__ == "__main__":
    unittest.main()
