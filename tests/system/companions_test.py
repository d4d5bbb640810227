#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Debian's packages that depend on Pacemaker or Corosync install beside a running Systole on a bare machine, and crmsh,
pcs and Pacemaker's tools work afterwards.

usage: companions_test.py BUILD_FOLDER; $SYSTOLE_RELEASE chooses the Debian. Exits with 77 if there is no mirror."""
import unittest

from harness.programs import build_folder
from harness.scenarios import NEW, SPENT, Scenarios, given
from harness.system import boot
from harness.system.packages import INSTALL, bare_debian, chosen_release, make_packages
from harness.waiting import wait_until

BUILD = build_folder("build/release")
PATIENCE = 900
FENCING = "fencing-enabled" if chosen_release() == "sid" else "stonith-enabled"  # else crm_verify warns
TOOLS = ("crm_mon -1", "crm_resource --list", "crm_verify --live-check", "crm_simulate -LS", "crm_node --list",
         "cibadmin --query", "crm_attribute --query --name stonith-enabled", "crm_resource --locate --resource probe",
         "crm status", "crm configure show", "crm configure verify", "crm ra info ocf:systole:mysql",
         "pcs status", "pcs config", "pcs resource describe ocf:systole:IPaddr",
         "pcs resource create second ocf:systole:Dummy", "crm --wait resource stop second",
         "crm configure delete second")
# What `apt-cache rdepends pacemaker corosync` lists, except managers, and packages that only work with them.
OTHERS = ("resource-agents", "pacemaker-resource-agents", "resource-agents-paf", "booth-pacemaker", "drbd-utils",
          "corosync-qdevice", "corosync-notifyd", "dlm-controld")


class Companions(Scenarios):
    @classmethod
    def setUpClass(cls):
        tree = bare_debian(chosen_release())
        cls.node = cls.enterClassContext(boot.System({make_packages("deb", BUILD): "/dist"}, tree=tree, name="n1"))

    def sh(self, line):
        done = self.node.run("bash", "-e", "-o", "pipefail", "-c", line, check=False, timeout=PATIENCE)
        self.assertEqual(done.returncode, 0, f"{line}\n{(done.stdout + done.stderr)[-3000:]}")
        self.assertNotIn("assertion", done.stderr)
        return done.stdout

    def install(self, *words):
        """The manager keeps running, and no other one gets onto the machine."""
        before = self.sh("systemctl show --property InvocationID systole")
        self.sh(f"{INSTALL} {' '.join(words)}")
        self.assertEqual(self.sh("systemctl show --property InvocationID systole"), before)
        self.sh("systemctl is-active systole; test ! -e /usr/sbin/pacemakerd; test ! -e /usr/sbin/corosync")

    def until_started(self):
        crm_mon = lambda: self.node.run("crm_mon", "-1", check=False).stdout  # noqa: E731
        wait_until(lambda: "Started n1" in crm_mon(), PATIENCE, "crm_mon to show the resource", state=crm_mon)

    @given(NEW, leaves="a cluster")
    def test_a_cluster_runs(self):
        self.sh(f"""{INSTALL} --no-install-recommends /dist/*.deb
            ip link add eth0 up type veth peer name peer; ip link set peer up; ip address add 192.0.2.1/24 dev eth0
            systole init --name shop --address 192.0.2.1 --deadtime 3000; systemctl start systole; systole wait
            PATH=/usr/lib/systole/bin:$PATH
            crm_attribute --type crm_config --name {FENCING} --update false
            cibadmin --create --scope resources --xml-text '<primitive id="probe" class="ocf" provider="systole"
                type="Dummy"/>'""")

    @given("a cluster", leaves="with crmsh and pcs")
    def test_the_tools_of_the_guide_work(self):
        self.install("crmsh", "pcs")
        self.until_started()
        for line in TOOLS:
            with self.subTest(line):
                self.sh(line)

    @given("with crmsh and pcs")
    def test_ocf_tester_finds_the_dtd(self):
        self.install("libxml2-utils")
        self.assertIn("passed all tests", self.sh("ocf-tester -n x /usr/lib/ocf/resource.d/systole/Dummy"))

    @given("with crmsh and pcs")
    def test_a_cib_that_pacemaker_has_upgraded_is_accepted(self):
        newest = self.sh("cd /usr/share/pacemaker; ls pacemaker-[0-9]*.rng | sort -V | tail -1").removesuffix(".rng\n")
        self.sh("""cibadmin --query >/run/cib.xml; CIB_file=/run/cib.xml cibadmin --upgrade --force
            systole simulate --apply /run/cib.xml; cibadmin --replace --xml-file /run/cib.xml""")
        self.assertIn(f'validate-with="{newest}"', self.sh("cibadmin --query"))
        self.sh("; ".join(TOOLS))

    @given("with crmsh and pcs")
    def test_other_packages_do_not_disturb_the_manager(self):
        self.install("--no-install-recommends", *OTHERS)
        self.sh("systemctl stop systole; systemctl start multi-user.target; systemctl is-active systole")
        self.until_started()
        self.assertNotRegex(self.sh("systemctl --failed --plain"), "systole|corosync|pacemaker|dlm")
        self.assertNotIn("Remv", self.sh("apt-get --simulate autoremove"))

    @given("with crmsh and pcs", leaves=SPENT)
    def test_the_manager_does_not_start_without_an_enabled_sbd(self):
        """A node without its sbd would ignore a request to reset itself, and still count as fenced."""
        self.install("--no-install-recommends", "sbd")
        self.sh("systemctl daemon-reload; systemctl stop systole")
        self.assertNotEqual(self.node.run("systemctl", "start", "systole", check=False, timeout=PATIENCE).returncode, 0)
        self.sh("systemctl is-failed sbd; systemctl disable sbd; systemctl start systole")
        self.until_started()


if __name__ == "__main__":
    unittest.main(verbosity=2)
