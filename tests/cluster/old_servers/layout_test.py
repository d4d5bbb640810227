#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Both servers have folders for InnoDB, logs and temporary files in their data directories, beside foreign folders.
The data directory of n2 is a small file system.

usage: layout_test.py BUILD_FOLDER [unittest's arguments]"""
import os
import re
import unittest

from harness.cluster import VIP
from harness.debian import BareMachines
from harness.programs import build_folder
from harness.waiting import wait_until

BUILD = build_folder()
PATIENCE = 240  # s
DATA = "/var/lib/mysql"
FOLDER = "/etc/mysql/mariadb.conf.d"
LAYOUT = f"""cd {DATA}; mkdir -p $1/data $1/redo $1/undo $1/aria $1/logs tmp
mv ibdata1 $1/data; mv undo* $1/undo; mv $2 $1/redo; [ ! -e aria_log_control ] || mv aria_log* $1/aria
chown -R mysql: .
cat >{FOLDER}/60-layout.cnf <<END
[mysqld]
innodb_data_home_dir = {DATA}/$1/data
innodb_log_group_home_dir = $1/redo
innodb_undo_directory = {DATA}/$1/undo
loose_aria_log_dir_path = {DATA}/$1/aria
log_bin = {DATA}/$1/logs/bin
relay_log = $1/logs/relay
tmpdir = {DATA}/tmp
END
mkdir -p .cache/empty .old dumps; touch .old/t.frm dumps/all.sql
"""


class Cases:
    def systole(self, node, *words):
        return self.shop.at(node, "timeout", PATIENCE, "systole", *words).stdout

    def until_well(self):
        def status():
            return self.shop.at("n1", "systole", "status", check=False).stdout
        wait_until(lambda: "All is well." in status(), PATIENCE, "all to be well", 0.5, status)

    def on_both(self, query):
        return [self.shop.sql(node, query, PATIENCE)[0][0] for node in ("n1", "n2")]

    def install(self, node):
        shop = self.shop
        shop.at(node, "tee", f"{FOLDER}/55-small.cnf", data="[mysqld]\n" + self.cnf)
        shop.install(node)
        shop.at(node, shop.service, "stop")
        shop.at(node, "sh", "-ec", LAYOUT + self.more_layout, "-", self.system_folder + node, self.redo_files)
        shop.at(node, shop.service, "start")

    def setUp(self):
        machines = type("Shop", (BareMachines,), {"product": self.product})
        self.shop = shop = machines(BUILD, f"ly{os.getpid() % 10000}", BUILD / f"layout-{self.product}", nodes=3,
                                    deadtime=5000)
        self.addCleanup(shop.stop)
        shop.lay_out("", "")
        for node in shop.names:
            shop.rig.poweron(node)
        shop.at("n2", "sh", "-ec", f"mount -t tmpfs -o size=2G,mode=755 none {DATA}; chown mysql: {DATA}")
        shop.at_once(lambda node: node != "n3" and self.install(node))
        shop.sql("n1", "CREATE DATABASE shop; CREATE TABLE shop.t (a INT PRIMARY KEY) SELECT 7 AS a", PATIENCE)

    def assert_small_disk_keeps_its_redo_log(self):
        used = int(self.shop.at("n2", "df", "-m", "--output=used", DATA).stdout.split()[1])
        self.shop.at("n2", "mount", "-o", f"remount,size={used + 100}M", DATA)
        self.systole("n1", "config", "set", f"db.server.{self.redo_size}=128M", "--yes")
        is_large = f"SELECT @@{self.redo_size} > 16 << 20"
        self.assertEqual(self.on_both(is_large), ["1", "0"])
        self.systole("n1", "standby", "n2")
        wait_until(lambda: not self.shop.server("n2"), PATIENCE, "the server to stop")
        if not self.shop.is_mysql:
            self.shop.at("n2", "sh", "-c", f"! cat /dev/zero >{DATA}/{self.system_folder}n2/redo/ib_logfile101")
        self.systole("n1", "standby", "--off", "n2")
        self.until_well()
        self.assertEqual(self.on_both(is_large), ["1", "0"])
        self.shop.at("n2", "mount", "-o", "remount,size=2G", DATA)

    def test_copies_and_backups_keep_each_nodes_layout(self):
        said = self.systole("n1", "init", "--database", f"{VIP}/24", "--deadtime", "5000")
        for_node, for_witness = re.findall(r"systole join (?:--witness )?(\S+)", said)
        self.systole("n2", "join", "--discard-data", for_node)
        self.systole("n3", "join", "--witness", for_witness)
        self.until_well()
        self.assertEqual(self.shop.at("n1", "ls", "-A", f"{DATA}/.cache").stdout, "empty\n")
        self.assert_small_disk_keeps_its_redo_log()

        self.systole("n2", "mysql", "backup", "--to", "/var/lib/backups")
        self.systole("n2", "mysql", "restore", "--from", "/var/lib/backups", "--yes")
        self.until_well()
        self.assertEqual(self.on_both("SELECT a FROM shop.t"), ["7", "7"], "n1 has a new copy")
        for node in ("n1", "n2"):
            self.assertNotRegex(self.shop.at(node, "ls", DATA).stdout, "ibdata|undo|aria_log|" + self.redo_files)


class OnMariaDB(Cases, unittest.TestCase):
    product = "mariadb"
    cnf = "innodb_undo_tablespaces = 2\ninnodb_log_file_size = 16M\nignore_db_dirs = .old\n"
    system_folder, redo_files, redo_size = ".system-", "ib_logfile0", "innodb_log_file_size"
    more_layout = "mkdir -m 700 lost+found .ssh"


class OnMySQL(Cases, unittest.TestCase):
    product = "mysql"
    cnf = ""
    system_folder, redo_files, redo_size = "system-", "#innodb_redo", "innodb_redo_log_capacity"
    more_layout = "mkdir -m 700 lost+found"


if __name__ == "__main__":
    unittest.main(warnings="ignore")  # about open log files
