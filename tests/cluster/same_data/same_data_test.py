#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""A replica that has the whole log can still have other rows or definitions. The cluster finds that at once and repairs
it, but never copies a database that is equal.

usage: same_data_test.py BUILD_FOLDER [unittest's arguments]"""
import contextlib
import json
import os
import re
import unittest

from harness.cluster import VIP
from harness.debian import BareMachines
from harness.mariadb import MARIADB
from harness.programs import build_folder
from harness.sql_session import Session
from harness.waiting import wait_until

BUILD = build_folder()
PATIENCE = 120  # s; a fourth copy in a row waits for a minute
NODES = ("n1", "n2")
MIGRATION = """CREATE TABLE parent (id INT AUTO_INCREMENT PRIMARY KEY, name VARCHAR(20) DEFAULT 'grün',
  at TIMESTAMP NULL, price FLOAT DEFAULT 1.1, doc JSON, twice FLOAT AS (price * 2),
  KEY (name), FULLTEXT (name), CHECK (price > 0));
CREATE TABLE child (id INT NOT NULL UNIQUE, a INT, FOREIGN KEY (id) REFERENCES parent (id) ON DELETE CASCADE);
CREATE TABLE raw (id BINARY(2) PRIMARY KEY); INSERT INTO raw VALUES (0xFFFE); ALTER TABLE raw MODIFY id BINARY(3);
CREATE TABLE parts (id INT PRIMARY KEY) PARTITION BY HASH (id) PARTITIONS 2;
INSERT INTO parent (id) VALUES (1), (2); INSERT INTO child VALUES (1, 1);
BEGIN; INSERT INTO parent () VALUES (); ROLLBACK;
CREATE TABLE saved SELECT *, NOW() AS n, 1.5 AS d, 'x' AS s, NULL AS z, 1e0 AS f, price > 1 AS b, DATE(at) AS day
  FROM parent;
CREATE TEMPORARY TABLE scratch (a INT DEFAULT 1, b TEXT, KEY (a)); CREATE TABLE alike LIKE scratch;
CREATE VIEW names AS SELECT *, 1 / 3, CONCAT(name, 'ü') AS c FROM parent;
ALTER VIEW names AS SELECT name, 'ü' FROM parent;
CREATE TRIGGER stamp BEFORE INSERT ON parent FOR EACH ROW SET NEW.at = /* when */ NOW() /*!99998 + 1 */ + 0;
CREATE USER clerk IDENTIFIED BY 'clerk'; CREATE ROLE sales; GRANT sales TO clerk;
GRANT SELECT (name) ON parent TO clerk;
CREATE USER boss IDENTIFIED BY 'boss'; GRANT ALL ON *.* TO boss; ALTER USER clerk IDENTIFIED BY 'other';
CREATE DEFINER = clerk PROCEDURE tidy(IN a VARCHAR(3) /* ü */ ) SELECT /*!40001 SQL_NO_CACHE */ 'ü' /*!99998 , 1 */ , 2;
CREATE FUNCTION one() RETURNS VARCHAR(3) DETERMINISTIC RETURN 1; GRANT EXECUTE ON PROCEDURE tidy TO clerk;
CREATE DEFINER = clerk EVENT nightly ON SCHEDULE EVERY 1 DAY DO DO 'ü'; ALTER EVENT nightly COMMENT 'altered';
CREATE EVENT once ON SCHEDULE AT NOW() + INTERVAL 1 SECOND DO DO 1;
ALTER TABLE child MODIFY a BIGINT, ADD made DATETIME DEFAULT CURRENT_TIMESTAMP;
"""
# {what the status names: (statements for both servers, others for only one)}
DEFINITIONS = {
    "database other": ("CREATE DATABASE other", "ALTER DATABASE other COLLATE latin2_bin"),
    "table shop.d1": ("CREATE TABLE d1 (a CHAR(1) COLLATE latin1_bin)",
                      "ALTER TABLE d1 MODIFY a CHAR(1) CHARSET latin1"),
    "the indexes of shop.d2": ("CREATE TABLE d2 (a INT UNIQUE)", "DROP INDEX a ON d2"),
    "the foreign keys of shop.d3": ("CREATE TABLE d0 (a INT KEY);"
                                    "CREATE TABLE d3 (a INT KEY, CONSTRAINT f FOREIGN KEY (a) REFERENCES d0 (a))",
                                    "ALTER TABLE d3 DROP FOREIGN KEY f"),
    "view shop.d4": ("CREATE VIEW d4 AS SELECT 1 AS a", "ALTER VIEW d4 AS SELECT 2 AS a"),
    "routine shop.d5": ("CREATE PROCEDURE d5() DO 1", "DROP PROCEDURE d5; CREATE PROCEDURE d5() DO 2"),
    "trigger shop.d6": ("CREATE TRIGGER d6 BEFORE INSERT ON d1 FOR EACH ROW DO 1", "DROP TRIGGER d6"),
    "event shop.d7": ("CREATE EVENT d7 ON SCHEDULE EVERY 1 DAY DO DO 1", "ALTER EVENT d7 DO DO 2"),
    "account d8@%": ("CREATE USER d8 IDENTIFIED BY 'one'", "ALTER USER d8 IDENTIFIED BY 'two'"),
    "account d9@%": ("CREATE USER d9 IDENTIFIED BY 'one'", "GRANT SELECT ON shop.* TO d9"),
}


class Fixture:
    @classmethod
    def setUpClass(cls):
        machines = type("Shop", (BareMachines,), {"product": cls.product})
        cls.shop = shop = machines(BUILD, f"sd{os.getpid() % 10000}", BUILD / f"same-{cls.product}",
                                   nodes=3, deadtime=5000)
        cls.addClassCleanup(shop.stop)
        shop.lay_out("", "")
        shop.rig.disk("n1", "etc/mysql/mariadb.conf.d/60-shop.cnf").write_text("[mysqld]\n" + cls.settings)
        for node in shop.names:
            shop.rig.poweron(node)
        shop.at_once(lambda node: node in NODES and shop.install(node))
        shop.at("n1", *MARIADB, data="CREATE DATABASE shop")
        said = shop.at("n1", "systole", "init", "--database", f"{VIP}/24", "--deadtime", "5000").stdout
        for node, command in zip(("n2", "n3"), re.findall(r"systole (join (?:--witness )?\S+)", said)):
            shop.at(node, "systole", *command.split())

    def setUp(self):
        self.until_well()
        self.wait(lambda: any(map(self.evidence().get, ("matched_release", "unread_definitions"))), "the definitions")
        self.wait(lambda: self.comparison().get("confirmed"), "a whole round")
        self.assertEqual(self.evidence()["unread_definitions"], "")
        for node in NODES:
            self.shop.at(node, "sh", "-c", "rm -rf /var/lib/mysql.systole-old*")
        self.logged = {node: len(self.shop.file(node, "var/log/systole.log")) for node in NODES}

    def status(self):
        return self.shop.at("n3", "systole", "status", check=False).stdout

    def wait(self, condition, what):
        return wait_until(condition, PATIENCE, what, 0.3, lambda: f"{self.status()}{self.evidence()}")

    def until_well(self):
        def is_well():
            for node in NODES if "archives" in (status := self.status()) else ():  # the canary's last write
                self.shop.at(node, "systole", "mysql", "archives", check=False)
            return "All is well." in status and self.shop.primary()
        self.primary = wait_until(is_well, PATIENCE, "all to be well", 0.5, self.status)
        self.replica, = set(NODES) - {self.primary}

    def evidence(self):
        return self.comparison().get("evidence", {})

    def comparison(self):
        marks = json.loads(self.shop.file(self.replica, "var/lib/mysql/systole_manifest") or "{}").get("marks", {})
        return json.loads(marks.get("compared", "{}"))

    def sql(self, node, statements):
        return self.shop.at(node, *MARIADB, "-BNc", "--default-character-set=utf8mb4", "shop", data=statements).stdout

    def replicate(self, statements):
        self.sql(self.primary, statements)
        (position,), = self.shop.sql(self.primary, "SELECT @@gtid_binlog_pos", PATIENCE)
        self.assertEqual(self.shop.sql(self.replica, f"SELECT MASTER_GTID_WAIT('{position}')", PATIENCE), [["0"]])

    def log(self, node):
        return self.shop.file(node, "var/log/systole.log")[self.logged[node]:]

    def kill(self, *jobs):
        for job in jobs:
            self.shop.at(self.replica, "sh", "-c",
                         f"kill -9 $(cut -d ' ' -f 1 /run/resource-agents/systole-mysql-db.{job}.pid)", check=False)

    def boot(self, node):
        self.shop.rig.poweron(node)
        self.shop.at(node, "/etc/init.d/systole", "start")

    def until_copied(self, node, why):
        self.wait(lambda: "the copy replaces the database" in self.log(node), "a new copy")
        self.assertIn(why, self.log(node))
        self.until_well()

    def create(self, table):
        self.replicate(f"CREATE TABLE {table} (id INT PRIMARY KEY, a CHAR(36));"
                       f"INSERT INTO {table} (id) VALUES (1), (2)")

    @contextlib.contextmanager
    def unreadable(self, table):
        """Keeps the comparison from reading the table on the primary. Yields the session that can."""
        plugin = "WITH mysql_native_password" if self.product == "mysql" else ""
        self.sql(self.primary, f"CREATE USER IF NOT EXISTS app IDENTIFIED {plugin} BY 'app';"
                               "GRANT ALL ON shop.* TO app;"
                               "GRANT /*M! BINLOG ADMIN */ /*!80000 SESSION_VARIABLES_ADMIN */ ON *.* TO app")
        through_address = {"port": 3306, "address": VIP, "machine": "cl"}
        with contextlib.closing(Session(self.shop, self.primary, "app", **through_address)) as session:
            for statement in ("USE shop", "SET binlog_format = STATEMENT", f"LOCK TABLES {table} WRITE"):
                session.run(statement)
            yield session

    def until_unproven(self, table):
        self.wait(lambda: re.search(f"other rows on {self.replica} .* shop.{table}", self.status()), "the finding")
        self.assertNotIn("All is well", self.status())

    def edit_comparison(self, script):
        self.kill("comparison")
        self.shop.at(self.replica, "sed", "-Ei", script, "/var/lib/mysql/systole_manifest")
        self.kill("comparison")

    def end_rest(self):
        """The rest between two rounds grows with the time that the last one took."""
        self.edit_comparison(r"s/(rest_until..:)[0-9]*/\10/")

    def until_compared_again(self):
        """Returns when a new process has found equal definitions."""
        self.edit_comparison(r"s/_definitions..:../&stale/g")
        self.wait(lambda: "stale" not in str(now := self.evidence()) and not now.get("unproven"), "the comparison")
        self.assertEqual(self.evidence()["unread_definitions"], "")
        for node in NODES:
            self.assertNotIn("differ", self.log(node))


class Cases(Fixture):
    def test_a_harmless_migration_costs_no_copy(self):
        self.replicate(MIGRATION + "CREATE TABLE brief (a INT); ALTER TABLE brief MODIFY a TEXT; DO SLEEP(0.03); "
                                   "DROP TABLE brief; CREATE USER brief; DO SLEEP(0.03); DROP USER brief;" * 40)
        if self.product == "mariadb":  # as for a client that has written to the replica
            self.sql(self.replica, "SET sql_log_bin = 0; REVOKE READ_ONLY ADMIN, SUPER ON *.* FROM boss")
            self.shop.at(self.replica, "install", "-d", "-o", "mysql", "/var/lib/mysql/dumps")
        self.until_compared_again()
        self.replicate("DROP USER boss; DROP EVENT IF EXISTS once")
        self.until_well()
        self.shop.at("n1", "systole", "mysql", "switch")
        self.until_well()
        self.until_compared_again()
        self.assertNotIn("?", self.evidence()["inherited"], "a part of the binary log was not read")

    def test_a_table_with_invalid_dates_is_compared(self):
        self.replicate("SET sql_mode = ALLOW_INVALID_DATES; CREATE TABLE days (at DATETIME PRIMARY KEY);"
                       "INSERT days VALUES " + ",".join(f"('2020-02-31 {at // 3600}:{at // 60 % 60}:{at % 60}')"
                                                        for at in range(9000)) +
                       "; ALTER TABLE days ENGINE = InnoDB")
        self.until_compared_again()

    def test_rows_too_many_to_hash_are_missed(self):
        """The primary cannot read them within the time limit, and the replica has no row that would end the range."""
        columns = [f"c{i}" for i in range(100)]
        self.replicate(f"CREATE TABLE bulk (id INT PRIMARY KEY, {' TEXT, '.join(columns)} TEXT)")
        self.until_compared_again()
        doubling = "".join(f"INSERT bulk SELECT id + {1 << i}, {', '.join(columns)} FROM bulk;" for i in range(18))
        self.sql(self.primary, "SET sql_log_bin = 0; INSERT bulk VALUES (0" + ", ''" * len(columns) + ");" + doubling)
        self.end_rest()
        self.until_copied(self.replica, "shop.bulk differs")
        self.replicate("DROP TABLE bulk")

    def test_a_value_near_the_packet_limit_hides_nothing(self):
        line = "ST_GeomFromText(CONCAT('LINESTRING(', REPEAT('1 1,', 50000), '2 {})'))"
        self.replicate("CREATE TABLE maps (id INT PRIMARY KEY, line GEOMETRY, doc JSON, flags BIT(3));"
                       f"INSERT maps VALUES (1, {line.format(2)}, JSON_ARRAY(REPEAT('x', 800000)), 5)")
        limit = self.sql(self.primary, "SELECT @@global.max_allowed_packet")
        for node in NODES:
            self.sql(node, "SET GLOBAL max_allowed_packet = 1048576")
        self.until_compared_again()
        self.sql(self.primary, f"SET sql_log_bin = 0; UPDATE maps SET line = {line.format(3)}")
        self.end_rest()
        self.wait(lambda: "shop.maps differs" in self.log(self.replica), "the difference")
        for node in NODES:
            self.shop.at(node, *MARIADB, "-e", f"SET GLOBAL max_allowed_packet = {limit}", check=False)
        self.until_copied(self.replica, "shop.maps differs")
        self.replicate("DROP TABLE maps")

    def test_a_long_statement_does_not_hide_a_missing_table(self):
        """It is of a kind that could have created the table."""
        self.until_compared_again()
        sleeper = self.shop.background("sleeper", self.primary, *MARIADB, "-e",
                                       "CREATE TEMPORARY TABLE shop.pause AS SELECT SLEEP(9999)")
        question = "SELECT ID FROM information_schema.PROCESSLIST WHERE STATE = 'User sleep'"
        self.wait(lambda: self.sql(self.primary, question), "the statement")
        self.sql(self.primary, "SET sql_log_bin = 0; CREATE TABLE unseen (id INT PRIMARY KEY)")
        self.kill("comparison")
        self.wait(lambda: "still runs" in self.evidence().get("unread_definitions", ""), "the doubt")
        self.sql(self.primary, f"SET sql_log_bin = 0; DROP TABLE unseen; KILL {self.sql(self.primary, question)}")
        sleeper.wait()
        del self.shop.children["sleeper"]
        self.until_compared_again()

    def test_an_unproven_table_outlasts_a_power_loss(self):
        self.create("tokens")
        self.sql(self.primary, "FLUSH BINARY LOGS")
        self.replicate("INSERT INTO tokens (id) VALUES (3); BEGIN;" + "UPDATE tokens SET a = RAND();" * 300 + "COMMIT")
        self.sql(self.replica, "FLUSH BINARY LOGS")
        with self.unreadable("tokens") as session:
            session.run(self.randomize.format("tokens"))
            self.until_unproven("tokens")
            self.shop.rig.poweroff(self.replica)
            self.boot(self.replica)
            self.wait(lambda: self.shop.sql(self.replica, "SELECT 1"), "the replica's server")
            self.until_unproven("tokens")
        rows = self.sql(self.primary, "SELECT * FROM tokens")
        self.until_copied(self.replica, "table shop.tokens differs after a statement")
        self.assertEqual(self.sql(self.replica, "SELECT * FROM tokens"), rows)

    def test_the_new_primary_wins_if_a_failover_comes_first(self):
        self.create("orders")
        former = self.primary
        with self.unreadable("orders") as session:
            if self.product == "mariadb":  # DDL is found after the promotion, too
                self.kill("comparison")
            session.run(self.randomize.format("orders"))
            if self.product == "mysql":
                self.until_unproven("orders")
            self.shop.rig.poweroff(former)
        self.wait(lambda: self.shop.primary() == self.replica, "a failover")
        rows = self.sql(self.replica, "SELECT * FROM orders")
        self.boot(former)
        self.until_copied(former, "table shop.orders differs after a statement")
        self.assertEqual(self.sql(former, "SELECT * FROM orders"), rows)

    def test_a_statement_is_followed_through_a_trigger(self):
        self.create("goods")
        self.create("audit")
        self.replicate("CREATE TRIGGER audited AFTER DELETE ON goods FOR EACH ROW UPDATE audit SET a = UUID()")
        self.until_compared_again()
        self.kill("helper", "comparison")
        self.sql(self.primary, "SET binlog_format = STATEMENT; DELETE FROM goods")
        self.until_copied(self.replica, "table shop.audit differs after a statement")

    def test_myisam_is_compared_while_another_table_is_written(self):
        self.create("busy")
        self.replicate("SET default_storage_engine = MyISAM; CREATE TABLE old (id INT PRIMARY KEY, a CHAR(36));"
                       "INSERT INTO old (id) VALUES (1), (2)")
        self.wait(lambda: "the engine of shop.old (convert" in self.status(), "the finding")
        self.replicate("ALTER TABLE old ENGINE=MyISAM;\nDELIMITER //\nCREATE PROCEDURE writer() WHILE "
                       "(SELECT COUNT(*) FROM busy) DO UPDATE busy SET a = UUID(); DO SLEEP(0.005); END WHILE//")
        self.shop.background("writer", self.primary, *MARIADB, "-e", "CALL shop.writer()")
        self.wait(lambda: self.sql(self.replica, "SELECT a FROM busy WHERE a IS NOT NULL"), "the writer")
        # The queries of a range take longer than the pause between two writes.
        self.replicate("ALTER TABLE old ADD b LONGTEXT; UPDATE old SET b = REPEAT('x', 3000000);"
                       "ALTER TABLE old MODIFY a TEXT")
        self.assertNotIn("not a complete copy", self.log(self.replica))
        self.logged[self.replica] += len(self.log(self.replica))
        self.until_compared_again()
        self.sql(self.primary, "SET binlog_format = STATEMENT; UPDATE old SET a = UUID()")
        self.wait(lambda: "table shop.old differs" in self.log(self.replica), "the difference")
        self.sql(self.primary, "DELETE FROM busy; DROP TABLE old")  # MySQL cannot copy that table
        self.shop.at(self.replica, "systole", "mysql", "reseed", "--yes", check=False)  # unless a copy has begun

    def test_a_table_that_cannot_be_read_is_named(self):
        self.create("lost")
        self.create("next")
        self.replicate("ALTER TABLE lost DISCARD TABLESPACE; ALTER TABLE next MODIFY a TEXT")
        self.wait(lambda: "cannot be compared: shop.lost (error 1814" in self.status(), "the finding")
        self.wait(lambda: self.evidence()["unproven"] == ["shop.lost"], "the other table")
        for node in NODES:
            self.assertIn(f"{node} cannot open shop.lost", self.status())
        refused = self.shop.at(self.primary, "systole", "mysql", "switch", check=False)
        self.assertRegex(refused.stderr, "not switched.* --yes.* shop.lost")
        self.replicate("DROP TABLE lost")
        self.until_well()

    def test_a_missing_privilege_is_named_with_its_cure(self):
        self.create("secret")
        account = self.sql(self.primary, "SELECT CONCAT(User, '@', QUOTE(Host)) FROM mysql.db WHERE Db = 'systole'")
        self.replicate(f"REVOKE SELECT ON *.* FROM {account}")
        self.kill("comparison")
        self.replicate("ALTER TABLE secret MODIFY a TEXT")
        self.replicate(self.wait(lambda: re.search("(GRANT .*) on the primary", self.status()), "the cure")[1])
        self.until_well()

    def test_each_kind_of_definition_is_compared(self):
        self.replicate(";".join(both for both, _ in DEFINITIONS.values()))
        # The primary, because MySQL's replica refuses every write.
        self.sql(self.primary, "SET sql_log_bin = 0;" + ";".join(one for _, one in DEFINITIONS.values()) +
                 "; SET sql_log_bin = 1; DROP TABLE IF EXISTS nothing")
        self.until_copied(self.replica, "these definitions differ")
        for name in DEFINITIONS:
            self.assertIn(name, self.log(self.replica))


class OnMariaDB(Cases, unittest.TestCase):
    product, settings = "mariadb", "log-bin-compress = ON\nlog-bin-compress-min-len = 10\nevent-scheduler = ON\n"
    randomize = "ALTER TABLE {} ADD token CHAR(36) NOT NULL DEFAULT (UUID())"

    def test_what_only_the_former_primary_has_is_kept(self):
        former = self.primary
        self.sql(former, "SET sql_log_bin = 0; CREATE TABLE imported (id INT PRIMARY KEY)")
        self.shop.rig.poweroff(former)
        self.wait(lambda: self.shop.primary() == self.replica, "a failover")
        self.boot(former)
        self.wait(lambda: re.search("not a complete copy.*imported", self.log(former)), "the difference")
        self.assertIn("may be right", self.log(former))
        self.sql(former, "SELECT * FROM imported")
        self.shop.at(former, "systole", "mysql", "reseed", "--yes")

    def test_a_sequence_differs_only_behind_what_was_logged(self):
        self.replicate("CREATE SEQUENCE up; CREATE SEQUENCE down INCREMENT -1 NOCACHE; DO NEXTVAL(up), NEXTVAL(down)")
        self.sql(self.replica, "SET sql_log_bin = 0; DO SETVAL(up, 5000)")
        self.shop.background("slow", self.primary, *MARIADB, "-e", "DO NEXTVAL(shop.down), SLEEP(99)")
        self.wait(lambda: "User sleep" in self.sql(self.primary, "SHOW PROCESSLIST"), "the statement")
        self.end_rest()
        self.wait(lambda: self.comparison().get("table", {}).get("table") == "down", "the sequence's turn")
        finished = self.comparison()["finished"]
        self.sql(self.primary, "DO SLEEP(5); SELECT ID INTO @id FROM information_schema.PROCESSLIST "
                               "WHERE INFO LIKE 'DO NEXTVAL%'; KILL QUERY @id")
        self.wait(lambda: self.comparison().get("finished") != finished, "the end of the round")
        self.assertEqual(self.comparison()["left_out"], [])
        self.assertNotIn("differs", self.log(self.replica))
        self.sql(self.primary, "SET sql_log_bin = 0; DO NEXTVAL(down)")
        self.end_rest()
        self.until_copied(self.replica, "shop.down differs")

    def test_reading_a_memory_tables_definition_logs_nothing(self):
        self.replicate("CREATE TABLE cache (id INT PRIMARY KEY) ENGINE=MEMORY")
        self.shop.at("n1", "systole", "standby", self.replica, check=False)
        self.wait(lambda: not self.shop.sql(self.replica, "SELECT 1"), "the replica to stop")
        self.shop.at("n1", "systole", "standby", "--off", self.replica, check=False)
        self.wait(lambda: "2 usable copies" in self.status(), "the replica")
        self.until_compared_again()
        self.assertNotIn("TRUNCATE", self.log(self.replica))
        self.replicate("DROP TABLE cache")

    def test_a_collation_that_a_power_loss_has_removed_returns(self):
        self.replicate("CREATE DATABASE app COLLATE utf8mb4_unicode_ci")
        former = self.primary
        self.shop.at(former, "truncate", "--size=0", "/var/lib/mysql/app/db.opt")
        self.shop.rig.poweroff(former)
        self.wait(lambda: self.shop.primary() == self.replica, "a failover")
        self.boot(former)
        self.until_copied(former, "emptied the definitions in app/db.opt")
        self.assertIn("utf8mb4_unicode_ci", self.sql(former, "SHOW CREATE DATABASE app"))
        self.replicate("DROP DATABASE app")

    def test_a_collation_that_both_servers_lose_is_named(self):
        self.replicate("CREATE DATABASE bare COLLATE latin2_bin; CREATE TABLE bare.t (id INT KEY)")
        for node in NODES:
            self.shop.at(node, "truncate", "--size=0", "/var/lib/mysql/bare/db.opt")
        self.wait(lambda: "collation: bare" in self.status(), "the finding")
        self.replicate("ALTER DATABASE bare COLLATE latin2_bin")
        self.wait(lambda: "db.opt" not in self.status(), "its end")

    def test_files_copied_into_the_primary_cost_no_redundancy(self):
        self.replicate("CREATE DATABASE app; CREATE TABLE app.t (id INT KEY, a INT CHECK (a));"
                       "INSERT app.t VALUES (1, 1); CREATE VIEW app.v AS SELECT 1;"
                       "CREATE TABLE app.old (id INT KEY) ENGINE=MyISAM; FLUSH TABLES app.old;"
                       "CREATE TRIGGER app.g BEFORE INSERT ON app.t FOR EACH ROW SET @a = 1")
        self.shop.at(self.primary, "sh", "-ec", "cd /var/lib/mysql; cp -a app app_bak; cp -a app/t.frm app/t_old.frm")
        self.replicate("CREATE TABLE app.later (id INT KEY)")
        named = f"{self.primary} cannot open app.t_old (error 1932), app_bak.t (error 1932)"
        self.wait(lambda: named in self.status() or "not a complete copy" in self.log(self.replica), "the finding")
        self.assertNotIn("not a complete copy", self.log(self.replica))
        self.sql(self.replica, "SET sql_log_bin = 0; CREATE VIEW app.mark AS SELECT 1")
        self.replicate("DROP TABLE app.later")
        self.wait(lambda: self.evidence()["other_definitions"] == "view app.mark", "no difference but this one")
        self.replicate("CREATE OR REPLACE VIEW app.mark AS SELECT 1")
        self.wait(lambda: self.evidence()["other_definitions"] == "", "its end")
        self.shop.at(self.primary, "sh", "-ec", "cd /var/lib/mysql; rm -r app_bak app/t_old.frm")
        self.replicate("DROP TABLE app.old")
        self.until_well()
        self.replicate("DROP DATABASE app")
        self.assertNotIn("not a complete copy", self.log(self.replica))

    def test_the_replica_keeps_tables_that_the_primary_loses(self):
        self.replicate("CREATE DATABASE pay; CREATE TABLE pay.p (id INT KEY); INSERT pay.p VALUES (7)")
        damaged, intact = self.primary, self.replica
        self.shop.at(damaged, "mv", "/var/lib/mysql/pay", "/var/tmp/pay")
        self.sql(damaged, "FLUSH LOCAL TABLES")

        def is_replaced():
            return "not a complete copy" in self.log(intact)
        self.wait(lambda: "table pay.p" in self.status() or is_replaced(), "the finding")
        finished = self.comparison()["finished"]
        self.wait(lambda: self.comparison().get("finished") != finished or is_replaced(), "a round")
        self.assertFalse(is_replaced())
        self.shop.at(damaged, "systole", "mysql", "switch")
        self.assertEqual(self.sql(intact, "SELECT id FROM pay.p"), "7\n")
        self.shop.at(damaged, "systole", "mysql", "reseed", "--yes")
        self.until_well()
        self.replicate("DROP DATABASE pay")

    def test_a_primary_with_lost_definitions_does_not_win(self):
        self.replicate("CREATE DATABASE torn COLLATE latin2_bin;"
                       "CREATE TABLE torn.t (id INT KEY) PARTITION BY HASH (id); INSERT INTO torn.t VALUES (7)")
        damaged, intact = self.primary, self.replica
        self.shop.rig.poweroff(intact)
        self.sql(damaged, "INSERT INTO torn.t VALUES (8)")
        self.shop.rig.poweroff(damaged)
        for name in ("db.opt", "t.par"):
            os.truncate(self.shop.rig.disk(damaged, f"var/lib/mysql/torn/{name}"), 0)
        self.boot(damaged)
        self.wait(lambda: f"{damaged} cannot open torn.t (error 1696)" in self.status(), "the finding")
        self.assertIn("torn/db.opt", self.shop.at(damaged, "systole", "events").stdout)
        self.boot(intact)
        self.wait(lambda: "database torn" in self.status(), "the difference")
        self.wait(lambda: (now := self.comparison())["confirmed"] and "torn.t" in str(now["left_out"]), "a round")
        self.shop.at(damaged, "systole", "mysql", "switch")
        self.assertEqual(self.sql(intact, "SELECT SUM(id) FROM torn.t"), "15\n")
        self.shop.at(damaged, "systole", "mysql", "reseed", "--yes")
        self.until_well()
        self.assertIn("latin2_bin", self.sql(damaged, "SHOW CREATE DATABASE torn"))

    def test_definitions_reach_the_disk_at_once(self):
        """Without a journal, the image of a file system has only what was flushed, until the kernel writes the rest."""
        for node in NODES:
            self.shop.at(node, "sh", "-ec", "cd /var/tmp; mkfs.ext4 -q -O ^has_journal image 16M; mkdir disk;"
                         "mount -o loop,noauto_da_alloc image disk; install -d -o mysql disk/db;"
                         "ln -s /var/tmp/disk/db /var/lib/mysql/flushed")
            self.addCleanup(self.shop.at, node, "sh", "-c", "rm -f /var/lib/mysql/flushed; umount -l /var/tmp/disk")
        self.replicate("ALTER DATABASE flushed COLLATE latin2_bin; CREATE TABLE flushed.t (id INT KEY) "
                       "PARTITION BY HASH (id); ALTER TABLE flushed.t PARTITION BY KEY (id) (PARTITION only)")

        def is_flushed():
            return all(text in self.shop.at(node, "sh", "-c", f"debugfs -c -R 'cat db/{name}' /var/tmp/image |"
                                            "tr -cd '[:print:]'").stdout
                       for node in NODES for name, text in (("db.opt", "latin2_bin"), ("t.par", "only")))
        wait_until(is_flushed, 20, "the files to be flushed before the kernel does it")
        self.replicate("DROP TABLE flushed.t")


class OnMySQL(Cases, unittest.TestCase):
    product, settings = "mysql", "binlog-transaction-compression = ON\nloose-mysql-native-password = ON\n"
    randomize = "UPDATE {} SET a = UUID()"  # it refuses such a default


class Files(Fixture):
    """The replica lacks a file of the primary. These tests have their own cluster, because repeated copies wait."""
    settings = ""

    def import_on_primary(self, table, is_logged, why):
        self.create(table)
        file = f"/var/lib/mysql/shop/{table}.ibd"
        self.sql(self.primary, f"FLUSH LOCAL TABLES {table} FOR EXPORT")
        self.shop.at(self.primary, "cp", "-a", file, "/var/saved.ibd")
        self.replicate(f"ALTER TABLE {table} DISCARD TABLESPACE")
        self.shop.at(self.primary, "mv", "/var/saved.ibd", file)
        self.sql(self.primary, f"SET sql_log_bin = {is_logged}; ALTER TABLE {table} IMPORT TABLESPACE")
        self.wait(lambda: "needs a new copy" in self.log(self.replica), "the verdict")
        self.until_copied(self.replica, why)
        self.assertEqual(self.sql(self.replica, f"SELECT SUM(id) FROM {table}"), "3\n")

    def test_an_applier_is_not_retried_for_good(self):
        self.import_on_primary("logged", True, "replication stopped")

    def test_a_table_that_only_the_primary_opens_is_copied(self):
        self.import_on_primary("unlogged", False, "shop.unlogged")


class FilesOnMariaDB(Files, unittest.TestCase):
    product = "mariadb"

    def test_a_write_in_another_domain_causes_a_comparison(self):
        """The replica may have applied it before an earlier write to the same row."""
        self.create("accounts")
        self.create("locked")
        self.until_compared_again()
        with self.unreadable("locked"):  # so that the comparison cannot end unnoticed
            self.assertNotIn("?", self.evidence()["unproven"])
            self.replicate("SET gtid_domain_id = 6; UPDATE accounts SET a = 'other'")
            self.wait(lambda: "?" in self.evidence()["unproven"], "all tables to be in doubt")
        self.until_well()

    def test_a_corrupt_page_on_the_replica_causes_a_copy(self):
        """The table can still be opened."""
        self.replicate("CREATE TABLE big (id INT PRIMARY KEY) SELECT seq id, SHA2(seq, 512) FROM seq_1_to_5000")
        damaged = self.replica
        self.shop.at("n1", "systole", "standby", damaged, check=False)
        self.wait(lambda: not self.shop.server(damaged), "the replica to stop")
        with open(self.shop.rig.disk(damaged, "var/lib/mysql/shop/big.ibd"), "r+b") as file:
            os.pwrite(file.fileno(), b"?" * 200, 20 * 16384 + 5000)
        self.shop.at("n1", "systole", "standby", "--off", damaged, check=False)
        self.wait(lambda: "big" in str(self.evidence().get("damaged")), "the damage to be found")
        self.kill("comparison")  # its successor must not be content with the first row
        self.until_copied(damaged, "only the primary can read table shop.big")
        self.assertEqual(self.sql(damaged, "SELECT COUNT(*) FROM big"), "5000\n")


class FilesOnMySQL(Files, unittest.TestCase):
    product = "mysql"


if __name__ == "__main__":
    unittest.main(warnings="ignore")  # about open log files
