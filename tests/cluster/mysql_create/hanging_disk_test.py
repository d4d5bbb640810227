#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""The disk of the primary's database stops answering, for a moment and then for good, while clients write.

usage: hanging_disk_test.py BUILD_FOLDER [unittest's arguments]"""
import contextlib
import time
import unittest

from harness.cluster import VIP
from harness.debian import PairTest
from harness.programs import build_folder
from harness.waiting import wait_until

DATADIR = "/var/lib/mysql"
DEVICE = "/var/lib/device"  # has the image of that file system. While it is frozen, the journal hangs, too
PAST_FAILOVER = 17  # seconds


class HangingDisk(PairTest):
    build, primary = build_folder(), "n1"
    faults = ((DEVICE, "crash"), (DATADIR, "crash"), (DATADIR, "switchover"))  # the replica's folder, and what follows

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.pair.at("n1", "crm_attribute", "--type", "crm_config", "--name", "stonith-enabled", "--update", "false")
        cls.pair.at("n1", "systole", "mysql", "create", "--ip", f"{VIP}/24", "--yes")
        cls.pair.at("n2", "systole", "mysql", "join", "--yes")
        # MySQL's default place. A stop must not touch it.
        cls.pair.at("n1", "systole", "config", "set", f"db.pid={DATADIR}/server.pid", "--yes")

    def setUp(self):
        for node in ("n2", "n1"):
            if not self.pair.rig.disk(node, "var/lib/disk.img").exists():
                self.give_own_disk(node)
        self.pair.empty_ledger(wait_until(self.pair.redundant, 60, "two copies"), 60)
        self.pair.start_writers()

    def give_own_disk(self, node):
        self.pair.at(node, "systole", "standby", node, "--wait")
        self.pair.at(node, "sh", "-c", f"""set -e
            mkdir {DEVICE}; mkfs.ext4 -q /var/lib/disk.img 2G; mount -o loop /var/lib/disk.img {DEVICE}
            mkfs.ext4 -q -d {DATADIR} {DEVICE}/data.img 1G; mount -o loop {DEVICE}/data.img {DATADIR}
            rmdir {DATADIR}/lost+found; chown mysql: {DATADIR}""")
        self.pair.at(node, "systole", "standby", node, "--off", "--wait")
        self.wait_for_cluster(0, "All is well.", 60)

    @contextlib.contextmanager
    def frozen(self, node, folder=DATADIR):
        self.pair.at(node, "fsfreeze", "--freeze", folder)
        try:
            yield time.monotonic()
        finally:
            self.pair.at(node, "fsfreeze", "--unfreeze", folder)

    def set_failure_timeout(self, value):
        self.pair.at("n1", "cibadmin", "--modify", "--xml-text",
                     f'<nvpair id="db-clone-meta-failure-timeout" value="{value}"/>')

    def wait_for_writes(self):
        before = len(self.pair.acknowledged())
        wait_until(lambda: len(self.pair.acknowledged()) > before + 20, 60, "writes", 0.1,
                   lambda: self.cluster_status()[1])

    def test_the_primary_survives_maintenance_and_two_hanging_disks(self):
        primary, servers = wait_until(self.pair.redundant, 60, "two copies"), self.servers()
        maintenance = ("n1", "crm_attribute", "--type", "crm_config", "--name", "maintenance-mode", "--update")
        self.pair.at(*maintenance, "true")
        with self.frozen(primary):
            time.sleep(PAST_FAILOVER)
        self.wait_for_writes()
        wait_until(lambda: 'value="-INFINITY"' not in self.pair.cib(), 60, "the primary to get its score back")
        self.pair.at(*maintenance, "false")
        self.wait_for_cluster(0, "All is well.", 60)
        with self.frozen("n1"), self.frozen("n2"):
            time.sleep(PAST_FAILOVER)
        self.wait_for_writes()
        self.assertEqual(self.servers()[primary], servers[primary])  # the replica may fail its monitor
        self.wait_for_cluster(0, "All is well.", 60)
        self.pair.end_children("writers")

    def test_the_replica_takes_over_from_either_node(self):
        for folder in (DEVICE, DEVICE, DATADIR, DATADIR):  # one of the nodes leads the cluster
            wait_until(self.pair.redundant, 60, "two copies")
            primary = self.pair.redundant()
            replica = "n2" if primary == "n1" else "n1"
            self.wait_for_writes()
            with self.frozen(primary):
                time.sleep(2)  # as for a snapshot
            self.wait_for_writes()
            self.assertEqual(self.pair.role(primary), "primary")
            with self.frozen(primary, folder) as since:
                wait_until(lambda: self.pair.role(replica) == "primary", 60, "the replica to take over", 0.2,
                           lambda: self.cluster_status()[1])
                self.wait_for_writes()
                print(f"clients write again {time.monotonic() - since:.1f} s after the disk of {primary} has stopped")
                self.wait_for_cluster(1, "REDUNDANCY IS GONE")
            self.pair.at(primary, "systole", "cleanup", "db")
            self.wait_for_cluster(0, "All is well.", 180)
        self.pair.end_children("writers")
        found = self.pair.verify(nodes=[replica])[replica]
        self.assertEqual((found["lost"], found["duplicated"]), (0, 0), found)

    def test_the_primary_resumes_if_its_successors_disk_hangs(self):
        # An expired failure would bring the primary back, too, but a minute later.
        self.set_failure_timeout("1h")
        self.addCleanup(self.set_failure_timeout, "60s")
        for folder, how in self.faults:
            primary = wait_until(self.pair.redundant, 60, "two copies")
            replica = "n2" if primary == "n1" else "n1"
            self.wait_for_writes()
            with self.frozen(replica, folder) as since:
                if how == "crash":
                    self.pair.at(primary, "sh", "-c", "kill -KILL $(cat /var/lib/mysql/server.pid)")
                else:
                    said = self.pair.at(primary, "sh", "-c", "systole mysql switch --yes 2>&1 || true").stdout
                    # It gets as far as the promotion only if the replica has not yet held up a commit.
                    self.assertRegex(said, "the disk hangs|nothing was changed: no replica is in sync")
                wait_until(lambda: self.pair.role(primary) == "primary", 120, "the primary to resume", 0.2,
                           lambda: self.cluster_status()[1])
                self.wait_for_writes()
                print(f"{how}: clients write again after {time.monotonic() - since:.1f} s")
            self.wait_for_cluster(0, "All is well.", 180)
        self.pair.end_children("writers")
        found = self.pair.verify(nodes=[primary])[primary]
        self.assertEqual((found["lost"], found["duplicated"]), (0, 0), found)


class HangingLogDisk(HangingDisk):
    """Only the disk with the replica's logs hangs."""
    test_the_primary_survives_maintenance_and_two_hanging_disks = test_the_replica_takes_over_from_either_node = None
    faults = ((DEVICE, "crash"),)

    def give_own_disk(self, node):
        self.pair.at(node, "systole", "standby", node, "--wait")
        self.pair.at(node, "sh", "-c", f"""set -e
            mkdir {DEVICE}; mkfs.ext4 -q /var/lib/disk.img 2G; mount -o loop /var/lib/disk.img {DEVICE}
            chown mysql: {DEVICE}; cd {DATADIR}; name=$(basename -s .index $(ls *.index | grep -v relay))
            mv $name.* {DEVICE}; sed -i "s|^[.]/|{DEVICE}/|" {DEVICE}/$name.index
            printf '[mysqld]\\nlog-bin=%s\\n' {DEVICE}/$name > /etc/mysql/mariadb.conf.d/zzz-logs.cnf""")
        self.pair.at(node, "systole", "standby", node, "--off", "--wait")
        self.wait_for_cluster(0, "All is well.", 60)
        wait_until(lambda: ".stamp" in self.pair.at(node, "ls", DEVICE).stdout, 60, "a stamp beside the log")


if __name__ == "__main__":
    unittest.main(failfast=True, verbosity=2, warnings="ignore")  # about open log files
