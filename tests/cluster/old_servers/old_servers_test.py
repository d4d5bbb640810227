#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""A server with years of settings gets a freshly installed partner. Its application must see the same server after the
setup, a power-off, a new copy, a backup and `leave`.

usage: old_servers_test.py BUILD_FOLDER SERVER_FILE"""
import os
import pathlib
import re
import sys
import tomllib
import unittest

from harness.cluster import VIP
from harness.debian import BareMachines
from harness.mariadb import MARIADB
from harness.programs import build_folder
from harness.waiting import wait_until

BUILD = build_folder()
FILE = pathlib.Path(sys.argv.pop(1))
SERVER = tomllib.loads(FILE.read_text())
PATIENCE = 180  # s
NODES = ("n1", "n2")
SHOP = """/*M! SET old_passwords = 0 */; CREATE DATABASE shop; CREATE USER app@'%' IDENTIFIED BY 'app';
GRANT ALL ON shop.* TO app@'%'; GRANT ALL ON scratch.* TO app@'%';
CREATE TABLE shop.goods (id INT PRIMARY KEY, name TEXT, FULLTEXT (name));
INSERT INTO shop.goods VALUES (1, 'tv stand'); COMMIT;
"""
# Errors belong to the view, too.
VIEW = """SELECT 'logged in', CURRENT_USER(), @shop, @@character_set_results, @@autocommit;
SELECT TIMEDIFF(NOW(), UTC_TIMESTAMP()), MONTHNAME('2020-05-01'), WEEK('2021-01-01'), 1 / 3, 'a' || 'b';
SELECT HEX(AES_ENCRYPT('a', 'key')), LENGTH(REPEAT('x', 3000000));
SELECT @@max_connections, @@wait_timeout, @@group_concat_max_len, @@tmp_table_size, @@optimizer_switch, @@sql_mode;
SHOW VARIABLES WHERE Variable_name RLIKE 'isolation|^validate_password|^connection_control|secure_file|local_infile';
SELECT MIN(id) FROM shop.GOODS;
INSERT INTO shop.goods SELECT MAX(id) + 1, 'tv set' FROM shop.goods; COMMIT;
SELECT AVG(MATCH (name) AGAINST ('tv' IN BOOLEAN MODE) > 0) FROM shop.goods;
CREATE DATABASE scratch;
CREATE TABLE scratch.keyless (a INT);
CREATE TABLE scratch.t (id INT AUTO_INCREMENT PRIMARY KEY, word VARCHAR(3), at TIMESTAMP);
INSERT INTO scratch.t (word) VALUES ('a'), ('A');
INSERT INTO scratch.t (word) VALUES ('too long');
SELECT id, word = 'a', at IS NULL FROM scratch.t;
SHOW CREATE TABLE scratch.t;
CREATE TRIGGER scratch.upper BEFORE INSERT ON scratch.t FOR EACH ROW SET NEW.word = UPPER(NEW.word);
CREATE FUNCTION scratch.one() RETURNS INT RETURN 1;
DROP DATABASE scratch;
"""


class Shop(BareMachines):
    product = SERVER["product"]


class OldServer(unittest.TestCase):
    maxDiff = None

    def setUp(self):
        self.shop = shop = Shop(BUILD, f"os{os.getpid() % 10000}", BUILD / f"old-{FILE.stem}", nodes=3, deadtime=5000)
        self.addCleanup(shop.stop)
        shop.lay_out("", "")
        shop.rig.disk("n1", "etc/mysql/mariadb.conf.d/60-shop.cnf").write_text("[mysqld]\n" + SERVER["cnf"])
        for node in shop.names:
            shop.rig.poweron(node)
            if SERVER.get("has_linked_datadir"):
                shop.at(node, "sh", "-ec", "cd /var/lib; mkdir -p mysql disk; mv mysql disk; ln -s disk/mysql")
        shop.at_once(lambda node: node in NODES and shop.install(node))
        shop.at("n1", *MARIADB, data=SHOP + SERVER.get("sql", ""))

    def systole(self, node, *words):
        done = self.shop.at(node, "timeout", PATIENCE, "systole", *words, check=False)
        self.assertEqual(done.returncode, 0, f"{node}# systole {' '.join(words)}\n{done.stdout}{done.stderr}")
        return done.stdout

    def view(self, node, address):
        done = self.shop.at(node, "mariadb", "--no-defaults", "--force", "-h", address, "-uapp", "-papp",
                            "--default-character-set=utf8mb4", data=VIEW, check=False)
        return done.stdout + done.stderr

    def until_well(self):
        def status():
            for node in NODES:  # the canary's last write may have stayed on a former primary
                self.shop.at(node, "systole", "mysql", "archives", check=False)
            return self.shop.at("n2", "systole", "status", check=False).stdout
        wait_until(lambda: "All is well." in status(), PATIENCE, "all to be well", 0.5, status)
        self.assertNotIn("differently", self.systole("n2", "mysql", "check"))

    def assert_quiet_and_lasting(self):
        logs = self.shop.at("n1", "sh", "-c", "cat /var/lib/mysql/*slow.log", check=False).stdout
        self.assertNotRegex(logs, "(?i)systole[._]|processlist|performance_schema")
        (host,), = self.shop.sql("n1", "SELECT Host FROM mysql.user WHERE User = 'systole_replication'", PATIENCE)
        account = self.shop.sql("n1", f"SHOW CREATE USER systole_replication@'{host}'", PATIENCE)
        self.assertIn("PASSWORD EXPIRE NEVER", str(account))
        self.assertNotEqual(self.shop.sql("n2", "SELECT @@binlog_expire_logs_seconds", PATIENCE), [["0"]])

    def test_the_application_always_sees_the_same_server(self):
        known = self.view("n1", "127.0.0.1")
        self.assertIn("logged in", known)

        said = self.systole("n1", "init", "--database", f"{VIP}/24", "--deadtime", "5000")
        for node, command in zip(("n2", "n3"), re.findall(r"systole (join (?:--witness )?\S+)", said)):
            said += self.systole(node, *command.split())
        print(*re.findall(r"(?m)^.*(?:gets these settings| = ).*$", said), sep="\n")
        self.until_well()
        self.assertEqual(self.view("cl", VIP), known, "after the setup")
        self.assert_quiet_and_lasting()

        self.shop.rig.poweroff("n1")
        wait_until(lambda: self.shop.primary() == "n2", PATIENCE, "a failover")
        self.assertEqual(self.view("cl", VIP), known, "after a power-off")
        self.shop.rig.poweron("n1")
        self.shop.at("n1", "/etc/init.d/systole", "start")
        self.until_well()

        self.systole("n1", "mysql", "password", "--yes")
        self.systole("n1", "mysql", "reseed", "--yes")
        self.until_well()
        self.systole("n1", "mysql", "backup", "--to", "/var/lib/backups")
        self.systole("n1", "mysql", "switch")
        self.until_well()
        self.assertEqual(self.view("cl", VIP), known, "on a new copy")

        for node in reversed(NODES):
            self.systole(node, "mysql", "leave", "--yes")
            self.assertEqual(self.view(node, "127.0.0.1"), known, f"after {node} has left")


if __name__ == "__main__":
    unittest.main(warnings="ignore")  # about open log files
