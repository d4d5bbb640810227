#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""A pair is created, joined and reseeded behind firewalls that open only the ports of the shipped definitions.
Meanwhile strace records what MariaDB accesses. The AppArmor profile of Debian unstable and Debian's SELinux policy
must allow that with Systole's rules, and must forbid some of it without them. The kernel enforces neither.

usage: confined_test.py FOLDER, with the packages or with a build; exits with 77 if no Debian can be installed."""
import configparser
import pathlib
import re
import subprocess
import tempfile
import unittest
from xml.etree import ElementTree

from harness.programs import build_folder
from harness.scenarios import NEW, Scenarios, given
from harness.system import accesses
from harness.system.packages import INSTALL, host_release, make_packages
from harness.system.policies import AppArmor, SELinux, unpack_from_sid
from harness.system.shop import ADDRESS
from harness.system.shop_case import DEADTIME_MS, PATIENCE, ShopCase
from harness.waiting import wait_until

FOLDER = build_folder("build/release")
NODES = ("db1", "db2")
# For whom each service is opened, as in docs/guides/firewalls-and-selinux.md.
SERVICES = {"systole": NODES, "systole-mysql-replication": NODES, "systole-mysql": ("web",), "systole-web": ("web",),
            "systole-mysql-endpoint": ("web",)}
# If UDP had a state, too, each node's heartbeats would open the port for those of the other one.
FIREWALL = """table inet test
delete table inet test
table inet test {{
  chain input {{
    type filter hook input priority 0; policy drop;
    iif lo accept
    meta l4proto != udp ct state established,related accept
    {}
  }}
}}"""
LABEL = "system_u:object_r:mysqld_db_t:s0"
# The agent takes SELinux for enabled, and its calls of restorecon are recorded.
PRETEND_SELINUX = """mkdir /run/fs && mount -t tmpfs tmpfs /run/fs && mkdir /run/fs/cgroup /run/fs/selinux &&
touch /run/fs/selinux/enforce && mount --rbind /sys/fs/cgroup /run/fs/cgroup && mount --rbind /run/fs /sys/fs"""
RESTORECON = '#!/bin/sh\ntest -e "$1" && echo "$1" >>/var/restored\n'


class Confined(ShopCase, Scenarios):
    @classmethod
    def setUpClass(cls):
        cls.stock, cls.used, cls.starts = set(), set(), []  # accesses under mariadb.service; under Systole
        cls.open_shop(FOLDER if any(FOLDER.glob("*.deb")) else make_packages("deb", FOLDER))
        cls.scratch = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory(dir="/var/tmp")))

    def ports(self, service):
        text = self.shop.machine("db1").run("cat", f"/usr/lib/firewalld/services/{service}.xml").stdout
        return {(each.get("port"), each.get("protocol")) for each in ElementTree.fromstring(text).iter("port")}

    def firewalls(self, closed=None):
        rules = [f"ip saddr {self.shop.addresses[name]} {protocol} dport {port} accept"
                 for service, names in SERVICES.items() for port, protocol in self.ports(service) for name in names
                 if port != closed]
        for name in NODES:
            self.shop.machine(name).run("nft", "-f", "-", data=FIREWALL.format("\n".join(rules)))

    def fails(self, name, line, words):
        self.assertIn(words, self.at(name, f"! {line} 2>&1"))

    def all_are_labelled(self, name):
        """Files inherit no label here, so only those that the copy has brought are checked."""
        for path in ("", "/mysql", "/mysql/db.frm", "/ibdata1"):
            self.assertEqual(self.at(name, f"getfattr --only-values -n security.selinux /var/lib/mysql{path}"), LABEL)

    def reseed(self, name):
        inode = ("stat", "-c", "%i", "/var/lib/mysql/mysql")  # it is missing while the databases are swapped
        before = self.shop.machine(name).run(*inode).stdout
        self.at(name, "systole mysql reseed --yes")
        wait_until(lambda: self.shop.machine(name).run(*inode, check=False).stdout not in ("", before),
                   PATIENCE, "the copy to replace the database",
                   state=lambda: self.shop.machine(name).journal("-n", 40))
        self.until_well()
        self.all_are_labelled(name)

    # -- firewalls -------------------------------------------------------------------------------------------------
    @given(NEW, leaves="installed")
    def test_the_packages_are_installed(self):
        for name in NODES:
            machine = self.shop.machine(name)
            self.at(name, f"{INSTALL} --no-install-recommends strace attr /packages/*.deb")
            accesses.begin(machine, accesses.MARIADB)
            self.at(name, "systemctl restart mariadb && systemctl stop mariadb")
            starts, used = accesses.take(machine)
            self.stock |= used
            type(self).unit_capabilities = next(start.capabilities for start in starts if not start.arguments)
            self.at(name, f"{PRETEND_SELINUX} && setfattr -n security.selinux -v {LABEL} /var/lib/mysql")
            machine.write("/usr/sbin/restorecon", RESTORECON, "755")

    @given("installed", leaves="a cluster")
    def test_closed_ports_of_the_cluster_are_named(self):
        self.at("db1", f"systole init --name shop --address 10.20.0.11 --deadtime {DEADTIME_MS}")
        self.firewalls(closed="5408")
        with subprocess.Popen(self.shop.machine("db1").command("systole", "invite"), stdout=subprocess.PIPE,
                              text=True) as invite:
            line = next(text.strip() for text in invite.stdout if "systole join " in text)
            try:
                self.fails("db2", line, "TCP port 5408")
            finally:
                self.firewalls(closed="5407")
                self.at("db2", line)
            invite.stdout.read()
        for name in NODES:
            self.at(name, "systemctl start systole")
        self.until_status("db1", 3, "UDP port 5407")
        self.firewalls()
        self.at("db1", f"systole wait --timeout {PATIENCE}")

    @given("a cluster", leaves="one server")
    def test_closed_ports_of_the_database_are_named(self):
        self.at("db1", f"systole mysql create --ip {ADDRESS}/24 --yes")
        self.until_status("db1", 1, "primary on db1")
        for port in ("3307", "5409"):
            self.firewalls(closed=port)
            self.fails("db2", "systole mysql join --yes", f"TCP port {port}")

    @given("one server", leaves="a pair")
    def test_the_pair_works_behind_the_firewalls(self):
        self.firewalls()
        self.at("db2", "systole mysql join --yes")
        self.at("db2", "systole config set accept-split-brain=true --yes")
        self.until_well("db1")
        self.all_are_labelled("db2")
        self.shop.write("db1")
        self.until_ordered()
        self.reseed("db2")
        self.at("db1", "systole mysql switch")
        self.until_well("db2")
        self.reseed("db1")
        self.until_ordered()
        self.shop.stop_writing()
        for name in NODES:
            self.at(name, "! grep 'got signal' /var/log/mysql/error.log")
        self.nothing_lost()

    @given("a pair")
    def test_the_web_page_and_the_endpoint_answer(self):
        self.at("db2", "systole web enable --listen '*' && systemd-run systole mysql endpoint")
        for url in ("https://db2:7630/metrics", "http://db2:9200/primary"):
            wait_until(lambda: self.shop.machine("web").run("curl", "-fksm5", url, check=False).returncode == 0,
                       PATIENCE, url)

    @given("a pair")
    def test_firewalld_and_ufw_read_the_same_ports(self):
        self.shop.machine("db1").write("/usr/sbin/policy-rc.d", "#!/bin/sh\nexit 101\n", "755")
        self.at("db1", f"{INSTALL} --no-install-recommends firewalld ufw")
        self.at("db1", "firewall-offline-cmd --check-config")
        for service in SERVICES:
            for command in ("firewall-offline-cmd --info-service", "ufw app info"):
                found = re.findall(r"(\d+)/(tcp|udp)", self.at("db1", f"{command} {service}"))
                self.assertEqual(set(found), self.ports(service))
        ufw = configparser.ConfigParser()
        ufw.read_string(self.at("db1", "cat /etc/ufw/applications.d/systole*"))
        self.assertEqual(set(ufw.sections()), set(SERVICES))

    # -- security policies -----------------------------------------------------------------------------------------
    @given("a pair", leaves="accesses are recorded")
    def test_servers_start_without_privileges_and_can_change_domain(self):
        for name in NODES:
            starts, used = accesses.take(self.shop.machine(name))
            self.starts += [start for start in starts if start.arguments]  # mariadb.service passes none
            self.used |= used
        self.used -= self.stock  # what the server does anyway is not Systole's concern
        for words in ("--extra-port", "/run/systole-mysql/", ".rejoin.server/", "--backup", "--prepare"):
            self.assertTrue(any(words in start.arguments for start in self.starts), f"no start with {words}")
        for start in self.starts:
            self.assertFalse(start.no_new_privileges, start)
            if not re.search("--print-defaults|--version|--help", start.arguments):
                granted = self.unit_capabilities if "--extra-port" in start.arguments else 0
                self.assertEqual((start.user != 0, start.capabilities), (True, granted), start)

    def forbidden(self, allows):
        return accesses.forbidden(self.used, "mariadbd", allows)

    def accesses_of_backups(self):
        """SELinux needs a rule of the administrator for these, so they are not among the others."""
        primary = self.until_well()[0]
        self.at(primary, "mariadb -e 'CREATE TABLE shop.prices (id INT PRIMARY KEY)'")
        self.at(primary, "systole config set backup.to=/var/backups/db --yes")
        self.until_status(primary, 0, "last proven")
        self.at(primary, "mariadb -e 'INSERT INTO shop.prices VALUES (1); TRUNCATE shop.prices'")

        def archived():
            for name in NODES:
                listed = self.shop.machine(name).run("systole", "mysql", "restore", "--list", check=False).stdout
                if found := re.search(r"\b(0-\d+-\d+).*TRUNCATE", listed):
                    return name, found[1]
            return None
        node, mistake = wait_until(archived, PATIENCE, "the mistake to be archived", every=2)
        self.at(node, f"systole mysql restore --until {mistake} --table shop.prices --as shop.earlier")
        self.at(node, f"systole mysql restore --until {mistake} --yes")
        self.until_well()
        return set().union(*(accesses.take(self.shop.machine(name))[1] for name in NODES)) - self.stock

    @given("accesses are recorded")
    def test_apparmor_allows_what_the_server_does(self):
        root = unpack_from_sid(self.scratch / "sid", "mariadb-server", *AppArmor.PACKAGES)
        stock = AppArmor(root, "mariadb-server")
        self.assertIn("/run/resource-agents/systole-mysql-db.tls/server", self.forbidden(stock.allows))
        profile = AppArmor(root, "mariadb-server", self.at("db1", f"cat /{AppArmor.DROP_IN}"))
        self.assertEqual(self.forbidden(profile.allows), [])
        backups = self.accesses_of_backups()
        self.assertIn("/var/backups/", " ".join(accesses.forbidden(backups, "mariadbd", stock.allows)))
        self.assertEqual(accesses.forbidden(backups, "mariadbd", profile.allows), [])

    def selinux_of(self, name, state):
        folder = self.scratch / state
        folder.mkdir()
        pack = self.shop.machine(name).command("tar", "-C", "/etc/selinux/default", "-c", "policy", "contexts/files")
        subprocess.run(["tar", "-C", folder, "-x"], input=subprocess.check_output(pack), check=True)
        return SELinux(next(folder.glob("policy/policy.*")), folder / "contexts/files/file_contexts")

    @given("accesses are recorded")
    def test_selinux_allows_what_the_server_does(self):
        if self.at("mon", ". /etc/os-release; echo $VERSION_CODENAME").strip() != host_release():
            self.skipTest("the host's setools and matchpathcon are only known to read its own release's policy")
        self.at("mon", f"{INSTALL} --no-install-recommends selinux-policy-default")
        stock = self.selinux_of("mon", "stock")
        self.at("mon", f"{INSTALL} --no-install-recommends /packages/resource-agents-systole_*.deb")
        policy = self.selinux_of("mon", "extended")
        self.assertIn("tcp:3307", self.forbidden(stock.allows))
        self.assertEqual(self.forbidden(policy.allows), [])
        domain = "init_t"
        for program in ("/usr/lib/systole/crmd", "/usr/lib/systole/systole-database-agents"):
            domain = policy.domain(domain, program)
            self.assertEqual(domain, "initrc_t")
        self.assertEqual(policy.domain(domain, "/usr/sbin/mariadbd"), "mysqld_t")
        self.assertTrue(policy.may("init_t", "initrc_t", "process2", "nnp_transition"), "for the witness")
        # A label in the policy helps only if the file gets it. Those of copies were checked before.
        restored = tuple(line + "/" for name in NODES for line in self.at(name, "cat /var/restored").split())
        self.assertEqual([what for what in self.forbidden(stock.allows)
                          if not what.removeprefix("unix:").startswith(("tcp:", "/var/lib/mysql.", *restored))], [])
        self.at("mon", "apt-get remove -y resource-agents-systole && ! semodule -l | grep systole")


if __name__ == "__main__":
    unittest.main(verbosity=2, failfast=True)
