#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""A server with years of settings gets a freshly installed partner. Its application must see the same server after the
setup, a power-off, a new copy, a backup and `leave`.

usage: old_servers_test.py BUILD_FOLDER SERVER_FILE; exits with 77 if there is no mirror."""
import pathlib
import re
import sys
import tomllib
import unittest

from harness import mysql
from harness.programs import build_folder
from harness.system.mysql_package import install_mysql
from harness.system.packages import INSTALL, make_packages
from harness.system.shop import ADDRESS
from harness.system.shop_case import ShopCase
from harness.waiting import wait_until

BUILD = build_folder()
FILE = pathlib.Path(sys.argv.pop(1))
SERVER = tomllib.loads(FILE.read_text())
PATIENCE = 180  # s
NODES = ("db1", "db2")
PRODUCT = SERVER["product"]
DROP_INS = f"/etc/systemd/system/{PRODUCT}.service.d"
SHOP = """/*M! SET old_passwords = 0 */; CREATE DATABASE shop; CREATE USER app@'%' IDENTIFIED BY 'app';
GRANT ALL ON shop.* TO app@'%'; GRANT ALL ON scratch.* TO app@'%';
CREATE TABLE shop.goods (id INT PRIMARY KEY, name TEXT, FULLTEXT (name));
INSERT INTO shop.goods VALUES (1, 'tv stand'); COMMIT;
"""
# Errors belong to the view, too.
VIEW = """SELECT 'logged in', CURRENT_USER(), @shop, @@character_set_results, @@autocommit, @@event_scheduler;
SELECT TIMEDIFF(NOW(), UTC_TIMESTAMP()), MONTHNAME('2020-05-01'), WEEK('2021-01-01'), 1 / 3, 'a' || 'b';
SELECT HEX(AES_ENCRYPT('a', 'key')), LENGTH(REPEAT('x', 3000000));
SELECT @@max_connections, @@wait_timeout, @@group_concat_max_len, @@tmp_table_size, @@optimizer_switch, @@sql_mode;
SHOW VARIABLES WHERE Variable_name RLIKE 'isolation|^validate_password|^connection_control|secure_file|local_infile';
SELECT MIN(id) FROM shop.GOODS;
INSERT INTO shop.visits VALUES (0, '/'); SELECT *, LAST_INSERT_ID() FROM shop.visits WHERE at = 7;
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
"""
RELOAD = """login="--no-defaults -h $1 -uapp -papp"
mariadb-dump $login --routines --no-tablespaces scratch >/run/dump.sql && mariadb $login scratch </run/dump.sql
echo "its dump loads: $?"; mariadb $login -e 'DROP DATABASE scratch'"""
# What the unit does to the server's process.
PROCESS = r"""pid=$(cat /run/mysqld/mysqld.pid); cd /proc/$pid
grep -E 'open files|locked memory|core file' limits; grep -E '^(Umask|NoNewPrivs|CapAmb|CapEff|Groups|Seccomp:)' status
cat oom_score_adj; cut -d' ' -f19 stat; grep -zE '^(SHOP_|LD_|MALLOC_)' environ | sort -z | tr '\0' '\n'
for folder in /etc /usr /home /srv /var /tmp; do
  install -m 666 /dev/null $folder/probe
  nsenter -m -t $pid -S 1 -G 1 sh -c "cat $folder/probe && echo >$folder/probe && echo $folder is open" 2>&1
done; true"""


class OldServer(ShopCase):
    maxDiff = None

    def setUp(self):
        prefix = mysql.prefix() if PRODUCT == "mysql" else None
        self.open_shop(make_packages("deb", BUILD), shared=prefix)
        for node in NODES:
            if prefix:
                install_mysql(self.shop.machine(node), prefix)
            if SERVER.get("has_linked_datadir"):
                self.at(node, f"set -e; systemctl stop {PRODUCT}; cd /var/lib; mkdir disk; mv mysql disk; "
                              f"ln -s disk/mysql; systemctl start {PRODUCT}")
        for node in (*NODES, "mon"):
            self.at(node, f"{INSTALL} --no-install-recommends /packages/*.deb")
        self.at("db1", f"set -e; systemctl stop {PRODUCT}; mkdir -p {DROP_INS}; {SERVER.get('shell', '')}")
        self.shop.machine("db1").write(f"/etc/mysql/{PRODUCT}.conf.d/shop.cnf", "[mysqld]\n" + SERVER["cnf"])
        self.shop.machine("db1").write(f"{DROP_INS}/override.conf", "[Service]\n" + SERVER["unit"])
        if not prefix:  # some settings need a new database
            self.at("db1", "rm -r /var/lib/mysql/* && mariadb-install-db --user=mysql --skip-test-db --tmpdir=/tmp")
        self.at("db1", f"sync; systemctl daemon-reload; systemctl start {PRODUCT}")
        self.sql("db1", SHOP + SERVER.get("sql", ""))

    def view(self, node, address):
        """The server at the address runs on the node."""
        machine = self.shop.machine(node)
        done = machine.run("mariadb", "--no-defaults", "--force", "-h", address, "-uapp", "-papp",
                           "--default-character-set=utf8mb4", data=VIEW, check=False, timeout=PATIENCE)
        more = machine.run("bash", "-c", f"{RELOAD}\n{PROCESS}", "-", address, timeout=PATIENCE).stdout
        return done.stdout + done.stderr + more

    def until_equal(self):
        def status():
            for node in NODES:  # the canary's last write may have stayed on a former primary
                self.shop.machine(node).run("systole", "mysql", "archives", check=False)
            return self.shop.machine("db2").run("systole", "status", check=False).stdout
        wait_until(lambda: "All is well." in status(), PATIENCE, "all to be well", 0.5, status)
        self.assertNotRegex(self.at("db2", "systole mysql check"), "differently|units differ")

    def assert_quiet_and_lasting(self):
        logs = self.at("db1", "cat /var/lib/mysql/*slow.log; true")
        if PRODUCT == "mysql":  # the right to stay out of it would let this account make a replica skip writes
            logs = re.sub(r"(?s)# User@Host: systole_replication\[.*?(?=# Time: |\Z)", "", logs)
        self.assertNotRegex(logs, "(?i)systole[._]|processlist|performance_schema")
        if "general_log" in SERVER["cnf"]:  # MariaDB does not let the replication account turn it off
            logs = self.at("db1", "cat /var/lib/mysql/general.log").split("started with:")[-1]
            local = "|".join(re.findall(r"(\d+) Connect\troot@", logs))
            self.assertTrue(local, logs)
            self.assertNotRegex(logs, rf"(?i)\s({local}) Query\t.*(processlist|semi_sync)")
        host = self.sql("db1", "SELECT Host FROM mysql.user WHERE User = 'systole_replication'")
        self.assertIn("PASSWORD EXPIRE NEVER", self.sql("db1", f"SHOW CREATE USER systole_replication@'{host}'"))
        self.assertNotEqual(self.sql("db2", "SELECT @@binlog_expire_logs_seconds"), "0")

    def assert_edited_unit_is_named(self):
        self.shop.machine("db2").write(f"{DROP_INS}/later.conf", "[Service]\nEnvironment=ODBCINI=/etc/other.ini\n")
        self.at("db2", "systole standby db2; systole standby --off db2; true")
        self.until_status("db1", 0, "2 usable copies", "ODBCINI is '/etc/other.ini' on db2 and not set on the primary")

    def test_the_application_always_sees_the_same_server(self):
        known = self.view("db1", "127.0.0.1")
        self.assertRegex(known, "(?s)logged in.*Umask")
        if PRODUCT == "mariadb":  # this program is not made for MySQL
            self.assertIn("its dump loads: 0", known)

        said = self.at("db1", f"systole init --database {ADDRESS}/24 --deadtime 5000 --fix")
        self.assertEqual(said.count("  Done."), SERVER.get("cures", 0), said)
        for node, command in zip(("db2", "mon"), re.findall(r"systole join (?:--witness )?\S+", said)):
            said += self.at(node, command)
        print(*re.findall(r"(?m)^.*(?:gets these settings|sandbox|^ {7}\w+ ?=).*$", said), sep="\n")
        self.assertEqual(re.findall("EXCEPT for (.*)", said), re.findall("SystemCallFilter", SERVER["unit"]))
        if "lacks" in SERVER:
            self.until_status("db1", 0, "2 usable copies", *map(re.escape, SERVER["lacks"]))
            self.at("db2", f"{SERVER['shell']}; sync; systole standby db2; systole standby --off db2; true")
        self.until_equal()
        self.assertEqual(self.view("db1", ADDRESS), known, "after the setup")
        self.assert_quiet_and_lasting()

        self.shop.machine("db1").pull_plug()
        self.until_status("db2", 1, "primary on db2", "running on db2")
        self.assertEqual(self.view("db2", ADDRESS), known, "after a power-off")
        self.shop.plug_in(["db1"])
        self.until_equal()

        self.at("db1", "systole mysql password --yes && systole mysql reseed --yes")
        self.until_equal()
        self.at("db1", "systole mysql backup --to /var/lib/backups && systole mysql switch")
        self.until_equal()
        self.assertEqual(self.view("db1", ADDRESS), known, "on a new copy")
        if SERVER.get("has_edited_unit"):
            self.assert_edited_unit_is_named()

        for node in reversed(NODES):
            self.at(node, "systole mysql leave --yes")
            self.assertEqual(self.view(node, "127.0.0.1"), known, f"after {node} has left")


if __name__ == "__main__":
    unittest.main(warnings="ignore")  # about open log files
