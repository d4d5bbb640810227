#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""The status names what only one machine has of the files that the server needs, and an init_file costs no copy.

usage: dependencies_test.py BUILD_FOLDER [unittest's arguments]"""
import os
import re
import shutil
import subprocess
import unittest

from harness import mysql
from harness.cluster import VIP
from harness.debian import BareMachines
from harness.programs import build_folder
from harness.waiting import wait_until

BUILD = build_folder()
PATIENCE = 180  # s
NODES = ("n1", "n2")
FOLDER = "etc/mysql/mariadb.conf.d"
FUNCTION = "long long answer(void) { return 42; } char answer_init(void) { return 0; }"
SHOP = """CREATE DATABASE shop; USE shop; CREATE FUNCTION answer RETURNS INTEGER SONAME 'answer.so';
CREATE TABLE goods (id INT PRIMARY KEY); INSERT INTO goods VALUES (1), (2), (3);
CREATE TABLE cache (id INT PRIMARY KEY, word CHAR(9) CHARSET utf8mb4) ENGINE=MEMORY;
CREATE PROCEDURE clean() DELETE FROM goods"""
INIT = """-- The shop's cache
SET NAMES utf8mb4;
SET sql_log_bin = 1;
USE shop;
CREATE USER IF NOT EXISTS monitor@localhost IDENTIFIED BY 'secret';
CREATE TABLE IF NOT EXISTS goods (id INT PRIMARY KEY);
# Isn't filled by the application
INSERT INTO cache
  SELECT id, 'ä;' FROM goods;
TRUNCATE shop.goods;
INSERT INTO goods VALUES (1);
CALL clean();
SET GLOBAL innodb_io_capacity = 123;
"""
CNF = """[mysqld]
init-file = /etc/systole-shop/init.sql
ssl-ca = /etc/systole-shop/ca.pem
ssl-cert = /etc/systole-shop/{0}.pem
ssl-key = /etc/systole-shop/{0}.key
"""
CERTIFICATES = """new='openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes'
$new -subj /CN=Shop -keyout ca.key -out ca.pem
for n in n1 n2; do $new -subj /CN=$n -keyout $n.key -out $n.pem -CA ca.pem -CAkey ca.key; done; chmod 644 *"""


class Cases:
    def setUp(self):
        machines = type("Shop", (BareMachines,), {"product": self.product})
        self.shop = shop = machines(BUILD, f"dp{os.getpid() % 10000}", BUILD / f"dependencies-{self.product}", nodes=3,
                                    deadtime=5000)
        self.addCleanup(shop.stop)
        shop.lay_out("", "")
        for node in NODES:
            shop.rig.disk(node, "etc/plugins").mkdir()
            for library in mysql.prefix().glob("lib/plugin/*.so") if shop.is_mysql else ():
                shop.rig.disk(node, f"etc/plugins/{library.name}").symlink_to(library)
            shop.rig.disk(node, f"{FOLDER}/60-plugins.cnf").write_text("[mysqld]\nplugin_dir = /etc/plugins\n")
        for node in shop.names:
            shop.rig.poweron(node)
        shop.at_once(lambda node: node in NODES and shop.install(node))
        self.install_library("n1")
        self.assertEqual(shop.sql("n1", SHOP + "; CREATE USER monitor@localhost IDENTIFIED BY 'secret'", PATIENCE), [])
        self.files = shop.rig.disk("n1", "etc/systole-shop")
        self.files.mkdir()
        subprocess.run(["sh", "-ec", CERTIFICATES], cwd=self.files, check=True, capture_output=True)
        (self.files / "init.sql").write_text(INIT)
        shop.rig.disk("n1", f"{FOLDER}/60-shop.cnf").write_text(CNF.format("n1"))

    def install_library(self, node):
        subprocess.run(["cc", "-shared", "-xc", "-", "-o", self.shop.rig.disk(node, "etc/plugins/answer.so")],
                       input=FUNCTION, text=True, check=True)

    def systole(self, node, words, check=True):
        done = self.shop.at(node, "timeout", PATIENCE, "systole", *words.split(), check=check)
        return done.stdout + done.stderr

    def until_status(self, pattern):
        def status():
            return self.systole("n1", "status", check=False)
        wait_until(lambda: re.search(pattern, status()), PATIENCE, f"a status with '{pattern}'", 0.5, status)

    def test_differences_are_named_until_the_files_are_copied(self):
        shop = self.shop
        said = self.systole("n1", f"init --database {VIP}/24 --deadtime 5000")
        self.assertIn("no longer changes your tables on disk", said)
        join, witness = re.findall(r"systole (join (?:--witness )?\S+)", said)
        self.assertRegex(self.systole("n2", join, check=False), "missing here.*/etc/plugins/answer.so")
        self.systole("n3", witness)
        self.install_library("n2")
        self.assertIn("ssl_ca = /etc/systole-shop/ca.pem is NOT copied", self.systole("n2", "mysql join --yes"))
        self.until_status(r"init_file \(/etc/systole-shop/init.sql\).*ssl_ca.*by /CN=Shop on n1, but not set on n2")

        shutil.copytree(self.files, shop.rig.disk("n2", "etc/systole-shop"))
        shop.rig.disk("n2", f"{FOLDER}/60-shop.cnf").write_text(CNF.format("n2"))
        for node in NODES:  # a new copy would lack this file
            shop.rig.disk(node, "var/lib/mysql/" + node).touch()
        self.systole("n1", "mysql restart --yes")
        for node in NODES:
            self.assertEqual(shop.sql(node, "SELECT COUNT(*), MIN(HEX(word)), answer(), @@innodb_io_capacity FROM "
                                      "shop.goods JOIN shop.cache USING (id)", PATIENCE),
                             [["3", "C3A43B", "42", "123"]])
        self.assertEqual(shop.sql("n2", "DROP TABLE shop.cache", PATIENCE), [])  # such a table is a finding, too
        self.until_status(r"All is well\.")
        self.assertTrue(all(shop.rig.disk(node, "var/lib/mysql/" + node).exists() for node in NODES))

        shop.rig.disk("n2", "etc/systole-shop/n2.key").chmod(0o600)
        self.until_status("not readable for the server on n2")  # the primary notices that by itself
        shop.rig.disk("n1", "etc/plugins/answer.so").unlink()
        self.until_status("answer.so.* is present on n2, but missing on n1")


class OnMariaDB(Cases, unittest.TestCase):
    product = "mariadb"


class OnMySQL(Cases, unittest.TestCase):
    product = "mysql"


if __name__ == "__main__":
    unittest.main(warnings="ignore")  # about open log files
