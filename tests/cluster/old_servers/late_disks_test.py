#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""A machine boots without the disks of its data and logs. Nothing is written to their mount points, the status names
them, and the server starts when they are mounted.

usage: late_disks_test.py BUILD_FOLDER"""
import os
import re
import unittest

from harness.cluster import VIP
from harness.debian import BareMachines
from harness.programs import build_folder
from harness.waiting import wait_until

BUILD = build_folder()
PATIENCE = 180  # s
DATA, LOGS = "/var/lib/mysql", "/var/lib/disk"
DISKS = f"""for point in {DATA} {LOGS}; do
  install -d -o mysql -g mysql $point $point.device
  echo $point.device $point none bind,nofail >>/etc/fstab; mount $point
done
install -d -o mysql {LOGS}/logs; ln -s {LOGS}/logs /var/lib/logs
{{ echo [mysqld]; for log in log-bin relay-log log-error; do echo $log=/var/lib/logs/$log; done; }} \\
  >/etc/mysql/conf.d/logs.cnf
"""


class LateDisks(unittest.TestCase):
    def until_status(self, pattern):
        def status():
            self.shop.systole("n1", "archives")  # the canary's last write may have stayed there
            return self.shop.at("n2", "systole", "status", check=False).stdout
        wait_until(lambda: re.search(pattern, status(), re.S), PATIENCE, f"a status with '{pattern}'", 0.5, status)

    def test_the_server_waits_for_its_disks(self):
        self.shop = shop = BareMachines(BUILD, f"ld{os.getpid() % 10000}", BUILD / "late-disks", nodes=3, deadtime=5000)
        self.addCleanup(shop.stop)
        shop.lay_out("", "")
        for node in shop.names:
            shop.rig.poweron(node)
            shop.at(node, "sh", "-ec", DISKS)
        shop.at_once(lambda node: node != "n3" and shop.install(node))
        said = shop.at("n1", "systole", "init", "--database", f"{VIP}/24", "--deadtime", "5000").stdout
        for_node, for_witness = re.findall(r"systole join (?:--witness )?(\S+)", said)
        shop.at("n2", "systole", "join", "--discard-data", for_node)
        shop.at("n3", "systole", "join", "--witness", for_witness)
        self.until_status("All is well")

        shop.rig.poweroff("n1")
        wait_until(lambda: shop.primary() == "n2", PATIENCE, "a failover")
        shop.rig.poweron("n1")
        shop.at("n1", "/etc/init.d/systole", "start")
        self.until_status(f"'{DATA}' is not mounted.*on n1, mount the disk")
        for command in ("join", "reseed"):
            self.assertIn("is not mounted", shop.systole("n1", command, "--yes")[1])
        for point, then in ((DATA, f"leads to '{LOGS}/logs'.*mount the disk"), (LOGS, "All is well")):
            self.assertEqual(shop.at("n1", "ls", "-A", point).stdout, "")
            shop.at("n1", "mount", point)
            self.until_status(then)


if __name__ == "__main__":
    unittest.main(warnings="ignore")  # about open log files
