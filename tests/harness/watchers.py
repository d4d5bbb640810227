# SPDX-License-Identifier: GPL-2.0-or-later
"""Tests ocf:systole:mysql-replication in a real cluster, under crmd or Pacemaker: alone (docs/examples/watched.xml),
with servers that an init system starts, and together with ocf:systole:mysql."""
import time
import xml.etree.ElementTree as ElementTree

from harness.cluster import EXAMPLES
from harness.mariadb import MARIADB
from harness.readers import READERS, WithReaders
from harness.scenarios import NEW, SPENT, Scenarios, given
from harness.waiting import wait_until

ROW = "INSERT INTO demo.ledger (id, writer, seq, mark) VALUES ({}, 1, 1, {})"
SUMS = "CHECKSUM TABLE demo.ledger, systole.heartbeat EXTENDED"


class Watched(WithReaders):
    """A mixin for clusters of any cluster manager."""

    example = "watched.xml"
    systole = "systole"

    def begin_server(self, node):
        """Starts a server as an init system does: read-only, and with the replication that it had."""
        self.background(f"server-{node}", node, "mariadbd", "--defaults-file=/etc/mysql/my.cnf", "--user=mysql",
                        "--read-only=1", "--skip-slave-start=0", "--gtid-strict-mode=1")
        wait_until(lambda: self.sql(node, "SELECT 1"), 60, f"the server of {node}")

    def follow(self, node, primary):
        """Sets replication up, as docs/guides/readers.md tells the administrator to."""
        change = (f"CHANGE MASTER TO MASTER_HOST='{self.rig.address(primary)}', MASTER_USER='repl', "
                  "MASTER_PASSWORD='repl', MASTER_USE_GTID=slave_pos, MASTER_DEMOTE_TO_SLAVE=1")
        return self.sql(node, f"{change}; START REPLICA", 60)

    def value(self, node, name):
        """Returns the value of a node attribute, or None."""
        asked = self.at("n1", "attrd_updater", "--query", "--node", node, "--name", name, check=False).stdout
        return asked.split('value="')[1].split('"')[0] if 'value="' in asked else None

    def beats(self, node):
        """Returns the heartbeat's row in the node's database."""
        return self.sql(node, "SELECT ts FROM systole.heartbeat ORDER BY ts DESC LIMIT 1")

    def written_at(self, node):
        before = self.sql(node, "SELECT @@gtid_binlog_pos")
        time.sleep(1.5)
        return self.sql(node, "SELECT @@gtid_binlog_pos") != before

    def hold_applier(self, node, seconds):
        """Delays replication by a session that locks the row of the heartbeat."""
        hold = f"BEGIN; SELECT * FROM systole.heartbeat FOR UPDATE; SELECT SLEEP({seconds})"
        self.background(f"hold-{node}", node, *MARIADB, "-e", hold)

    def all_readers_at(self, node):
        found = self.readers()
        return found[node] == set(READERS) and not found[self.other(node)]

    def same(self):
        """Returns the checksums if they are the same on both nodes."""
        sums = [self.sql(node, SUMS) for node in self.names]
        return sums[0] if sums[0] and sums[0] == sums[1] else None


class Beside(Watched):
    """docs/examples/readers.xml, in which ocf:systole:mysql-replication sets the attribute for readers."""

    example = "readers.xml"

    def configuration(self):
        tree = ElementTree.fromstring(super().configuration())
        params = tree.find(".//instance_attributes[@id='db-params']")
        ElementTree.SubElement(params, "nvpair", id="db-reader", name="reader_attribute", value="db-readable")
        watched = ElementTree.parse(EXAMPLES / "watched.xml").getroot().find(".//clone[@id='watch-clone']")
        for pair in ("watch-repl-user", "watch-repl-passwd"):
            watched.find(f".//nvpair[@id='{pair}']").set("value", "repl")
        tree.find("resources").append(watched)
        return ElementTree.tostring(tree, encoding="unicode")


class Story(Scenarios):
    """setUpClass() must call begin()."""

    @classmethod
    def begin(cls, cluster):
        cls.cluster = cluster
        cls.addClassCleanup(cluster.stop)
        cluster.prepare()
        cluster.make_databases()
        for node in cluster.names:
            cluster.rig.poweron(node)

    def reads(self, node, wanted, patience=40):
        wait_until(lambda: self.cluster.value(node, "readable") == wanted, patience,
                   f"{node} to have readable={wanted}")

    def parted(self, patience=60):
        wait_until(self.cluster.parted, patience, "one reader address on each node", state=self.cluster.readers)

    def lag_takes_the_readers_and_gives_them_back(self, primary):
        cluster, replica = self.cluster, self.cluster.other(primary)
        self.parted()
        cluster.hold_applier(replica, 20)
        wait_until(lambda: cluster.all_readers_at(primary), 30, "the lagging replica to lose its readers")
        self.assertEqual(cluster.value(replica, "readable"), "0")
        self.assertEqual(cluster.role(replica), "replica", "the agent must not change a replica that only lags")
        self.reads(replica, "1", 60)
        self.parted()


class OnItsOwn(Story):
    @given(NEW, leaves="n2 follows n1")
    def test_the_example_is_accepted_and_finds_the_roles(self):
        cluster = self.cluster
        for node in cluster.names:
            cluster.begin_server(node)
        cluster.sql("n1", "SET GLOBAL read_only=0")
        cluster.sql("n1", ROW.format(1, 1))
        self.assertIsNotNone(cluster.follow("n2", "n1"))
        cluster.configure(60)
        wait_until(lambda: cluster.healthy() == "n1", 60, "n2 to follow n1", state=cluster.summary)
        for node, writable in (("n1", "1"), ("n2", "0")):
            self.reads(node, "1")
            self.assertEqual(cluster.value(node, "writable"), writable)
        self.parted()

    @given("n2 follows n1")
    def test_only_the_primary_writes_the_heartbeat(self):
        cluster = self.cluster
        wait_until(lambda: cluster.beats("n2"), 30, "a heartbeat to arrive")
        self.assertTrue(cluster.written_at("n1"))
        own = cluster.sql("n2", "SELECT @@server_id")[0][0]
        states = dict(part.rsplit("-", 1) for part in cluster.sql("n2", "SELECT @@gtid_binlog_state")[0][0].split(","))
        self.assertNotIn(f"0-{own}", states, "the replica must not write a heartbeat")

    @given("n2 follows n1")
    def test_lag_takes_the_readers_and_gives_them_back(self):
        self.lag_takes_the_readers_and_gives_them_back("n1")

    @given("n2 follows n1")
    def test_an_error_removes_the_readers_until_it_is_repaired(self):
        cluster = self.cluster
        cluster.sql("n2", "SET sql_log_bin=0; " + ROW.format(424242, 1))
        cluster.sql("n1", ROW.format(424242, 2))
        wait_until(lambda: cluster.all_readers_at("n1"), 30, "the broken replica to lose its readers")
        time.sleep(3)
        self.assertEqual(cluster.sql("n2", "SELECT mark FROM demo.ledger WHERE id=424242"), [["1"]],
                         "the agent must not change a different row")
        cluster.sql("n2", "SET sql_log_bin=0; DELETE FROM demo.ledger WHERE id=424242")
        cluster.sql("n2", "START SLAVE")
        self.reads("n2", "1")
        self.parted()

    @given("n2 follows n1")
    def test_a_crashed_replica_serves_again_after_its_restart(self):
        cluster = self.cluster
        cluster.at("n2", "kill", "-9", cluster.at("n2", "cat", "/run/mysqld/mysqld.pid").stdout.strip())
        cluster.children.pop("server-n2").wait(20)
        wait_until(lambda: cluster.all_readers_at("n1"), 30, "both reader addresses to be on n1")
        cluster.sql("n1", ROW.format(2, 2))
        cluster.begin_server("n2")
        wait_until(lambda: cluster.healthy() == "n1", 60, "n2 to follow again")
        self.reads("n2", "1")
        self.parted()

    @given("n2 follows n1", leaves="n1 follows n2")
    def test_a_person_promotes_and_everything_follows(self):
        cluster = self.cluster
        cluster.sql("n1", "SET GLOBAL read_only=1")
        wait_until(lambda: not cluster.holds_address("n1"), 30, "the writers' address to be removed")
        last = cluster.sql("n1", "SELECT @@gtid_binlog_pos")
        wait_until(lambda: cluster.sql("n2", "SELECT @@gtid_slave_pos") == last, 30, "n2 to apply all writes")
        for statement in ("STOP SLAVE", "RESET SLAVE ALL", "SET GLOBAL read_only=0"):
            self.assertIsNotNone(cluster.sql("n2", statement))
        self.assertIsNotNone(cluster.follow("n1", "n2"))
        wait_until(lambda: cluster.healthy() == "n2", 60, "n1 to follow n2", state=cluster.summary)
        self.assertIsNotNone(cluster.sql("n2", ROW.format(3, 3)))
        self.assertTrue(cluster.written_at("n2"))
        for node in cluster.names:
            self.reads(node, "1")
        self.parted()

    @given("n1 follows n2", leaves=SPENT)
    def test_both_databases_are_one(self):
        cluster = self.cluster
        cluster.sql("n2", "SET GLOBAL read_only=1")  # stops the heartbeat
        wait_until(cluster.same, 30, "equal tables", state=lambda: [cluster.sql(n, SUMS) for n in cluster.names])


class BesideTheDatabase(Story):
    def primary(self):
        return wait_until(self.cluster.redundant, 150, "a replica in sync", state=self.cluster.summary)

    @given(NEW, leaves="configured")
    def test_the_watcher_says_who_may_be_read(self):
        self.cluster.configure(60)
        self.primary()
        for node in self.cluster.names:
            self.reads(node, "1")
            self.assertEqual(self.cluster.value(node, "db-readable"), "1")
        self.parted()

    @given("configured")
    def test_lag_takes_the_readers_and_gives_them_back(self):
        self.lag_takes_the_readers_and_gives_them_back(self.primary())

    @given("configured")
    def test_the_heartbeat_writer_follows_the_primary(self):
        cluster = self.cluster
        for _ in range(2):
            primary = self.primary()
            done = cluster.at(primary, cluster.systole, "mysql", "switch", check=False)
            self.assertIn(f"{cluster.other(primary)} is the primary", done.stdout + done.stderr)
            self.assertEqual(self.primary(), cluster.other(primary))
            self.assertTrue(cluster.written_at(cluster.other(primary)))
            self.assertEqual(cluster.value(primary, "writable"), "0")
            self.parted()
