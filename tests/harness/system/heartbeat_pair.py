# SPDX-License-Identifier: GPL-2.0-or-later
"""A pair of db1 and db2 that runs real Heartbeat, with MySQL replication, as guides of 2012 describe it."""
import time

from harness.system.shop import ADDRESS, ROUTER
from harness.system.shop_case import PATIENCE, ShopCase
from harness.waiting import wait_until

PACKAGES = ("heartbeat", "net-tools", "netbase")
FAILBACK_SECONDS = 45  # longer than a start of Heartbeat and a failback that succeeds
HA_CF = f"""debugfile /var/log/ha-debug
logfile /var/log/ha-log
logfacility     local0
keepalive 1         # seconds
deadtime 10
warntime 5
initdead 12
udpport        694
bcast   eth0
auto_failback on
node db1
node db2
ping {ROUTER}
respawn hacluster /usr/libexec/heartbeat/ipfail
apiauth ipfail gid=haclient uid=hacluster
"""
MYSQL = "[mysqld]\nlog_bin=/var/log/mysql/mysql-bin.log\nserver-id={}\nbind-address=0.0.0.0\n"
FOLLOW = """CHANGE MASTER TO master_host='10.20.0.11', master_user='backup', master_password='backup',
master_log_file='mysql-bin.000001', master_log_pos=4; START SLAVE"""


class HeartbeatPair(ShopCase):
    def owner(self):
        """Returns the machine that has the customers' address."""
        for name in ("db1", "db2"):
            machine = self.shop.machine(name)
            if machine.find_pid() and f" {ADDRESS}/" in machine.run("ip", "-o", "address", check=False).stdout:
                return name
        return None

    def until_owner(self, name):
        wait_until(lambda: self.owner() == name, PATIENCE, f"{name} to have the address", 0.2)

    def until_failed_back(self):
        """Waits until each Heartbeat holds its own resources. If requests of the two nodes cross, Heartbeat cancels
        both and does not try again. So a node that is left with nothing asks by hand, as the guide says."""
        def is_done():
            nonlocal asked
            held = {machine: machine.run("cl_status", "rscstatus", check=False).stdout.strip() for machine in pair}
            for machine in pair:
                if held[machine] == "none" and time.monotonic() > asked + FAILBACK_SECONDS:
                    machine.run("/usr/share/heartbeat/hb_takeover", "local")
                    asked = time.monotonic()
            return set(held.values()) == {"local"}

        def logs():
            return "".join(f"\n-- {machine.name}\n{machine.run('tail', '-n', '40', '/var/log/ha-log').stdout}"
                           for machine in pair)
        pair, asked = [self.shop.machine(name) for name in ("db1", "db2")], time.monotonic()
        wait_until(is_done, PATIENCE, "each Heartbeat to hold its own resources", 1, logs)

    def start_heartbeat(self):
        """The customer begins to order as soon as the address is there."""
        for number, name in ((1, "db1"), (2, "db2")):
            machine = self.shop.machine(name)
            machine.write("/etc/ha.d/ha.cf", HA_CF)
            machine.write("/etc/ha.d/haresources", f"db1    IPaddr::{ADDRESS}  # vip\n")
            machine.write("/etc/ha.d/authkeys", "auth 1\n1 crc\n")
            machine.write("/etc/mysql/mariadb.conf.d/99-replication.cnf", MYSQL.format(number))
            self.at(name, "chmod 600 /etc/ha.d/authkeys; install -d -o mysql /var/log/mysql; systemctl restart mariadb")
        self.sql("db1", "GRANT REPLICATION SLAVE ON *.* TO 'backup'@'10.20.0.12' IDENTIFIED BY 'backup'")
        self.sql("db2", FOLLOW)
        for name in ("db1", "db2"):
            self.at(name, "systemctl enable heartbeat; service heartbeat start; sync")
        self.until_owner("db1")
        self.shop.write("db1")
        self.until_ordered()
