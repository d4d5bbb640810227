#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Types the commands of from-mysql-8.0.md while clients write: a pair of MySQL 8.0 under the shell agent gets our
agents, then 8.4, then 9. The administrator overlooks an account and an option. At the end, the primary loses power.

usage: takeover_mysql_test.py BUILD_FOLDER [--prefix P] [--logs FOLDER]
Exit codes: 0: success; 1: failure; 77: skipped, because Pacemaker or Corosync is not installed."""
import re
import sys
import time

from harness import mysql
from harness.lossless.grounds import parameters
from harness.mariadb import DATABASE_SQL
from harness.pacemaker import story
from harness.pacemaker.cluster import WithTool
from harness.programs import SOURCES
from harness.waiting import wait_until
from takeover_test import ShellPair, Takeover

RELEASES = {"8.4": "8.4.2", "9": "9.6.0"}
MY_CNF = "etc/mysql/my.cnf"
OLD_OPTIONS = """default_authentication_plugin = mysql_native_password
expire_logs_days = 10
master_info_repository = TABLE
relay_log_info_repository = TABLE
relay_log_recovery = ON
innodb_log_file_size = 16M
innodb_log_files_in_group = 2
sync_binlog = 0
plugin-load = "semisync_master.so;semisync_slave.so"
rpl_semi_sync_master_enabled = 1
rpl_semi_sync_slave_enabled = 1
"""
OVERLOOKED_OPTION = "transaction_write_set_extraction"
# The replication account has the rights that the shell agent's manual asks for.
OLD_ACCOUNTS = "DROP USER app, repl;\n" + "".join(
    f"CREATE USER {user}@'{host}' IDENTIFIED WITH mysql_native_password BY '{user}';\n"
    f"GRANT {rights} TO {user}@'{host}';\n" for user, host, rights in (
        ("app", "%", "SELECT, INSERT, CREATE ON demo.*"), ("overlooked", "%", "SELECT ON demo.*"),
        ("monitor", "localhost", "SELECT ON mysql.user"),
        *(("repl", host, "REPLICATION SLAVE, SUPER, REPLICATION CLIENT, PROCESS, RELOAD ON *.*")
          for host in ("%", "localhost"))))


class MysqlPair(WithTool, ShellPair):
    product = "mysql"
    database_sql = DATABASE_SQL + OLD_ACCOUNTS

    def write_server_settings(self, node, number):
        super().write_server_settings(node, number)
        self.edit_options(node, r"\Z", f"{OLD_OPTIONS}{OVERLOOKED_OPTION} = XXHASH64\n")
        key = self.rig.disk(node, "etc/corosync/authkey")
        key.write_bytes(bytes(range(256)))
        key.chmod(0o400)

    def configuration_tree(self, nodes):
        tree = super().configuration_tree(nodes)
        parameters(tree, {"binary": str(mysql.prefix() / "bin/mysqld_safe"), "enable_creation": "false",
                          "test_user": "monitor", "test_passwd": "monitor"})
        return tree

    def edit_options(self, node, pattern, text):
        self.rig.disk(node, MY_CNF).write_text(re.sub(pattern, text, self.file(node, MY_CNF)))

    def install(self, node, release):
        """Replaces the programs of a running node."""
        link, new = self.rig.dir / node / "mysql", mysql.FETCHED / release
        self.at(node, "find", "/usr/sbin", "-lname", f"{link.readlink()}/*", "-execdir", "ln", "-sf",
                f"{new}/bin/{{}}", "{}", ";")
        self.edit_options(node, "basedir = .*", f"basedir = {new}")
        link.unlink()
        link.symlink_to(new)


class Guide(Takeover):
    def enter(self, node, command):
        """Returns the exit code and the output, with single blanks."""
        done = self.cluster.at(node, "bash", "-o", "pipefail", "-c", "cd /tmp; PATH=$PATH:/opt/systole; "
                               f"export MYSQL_UNIX_PORT=/run/mysqld/mysqld.sock; {command}", check=False)
        self.output = done.stdout + done.stderr
        with open(self.cluster.logs / "terminal.log", "a") as log:
            print(f"{time.strftime('%T')} {node}# {command}\n{self.output}", end="", file=log)
        self.expect("mysql reseed" not in self.output, f"a copy is advised without need: {self.output}")
        return done.returncode, " ".join(self.output.split())

    def expect_refusal(self, node, name):
        code, said = self.enter(node, "systole mysql upgrade --yes")
        self.expect(code == 1 and name in said, f"the upgrade does not stop for {name}: {said}")

    def correct_oversights(self, node, series):
        cluster = self.cluster
        is_first = self.release(cluster.other(node)) != RELEASES[series]
        if is_first:
            self.expect_refusal(node, "overlooked@%")
            self.expect(cluster.server(node) is None, "a server runs that would lock an account out")
        if series == "8.4":
            cluster.edit_options(node, r"\Z", "mysql_native_password = ON\n")
            if is_first:
                self.expect_refusal(node, OVERLOOKED_OPTION)
            cluster.edit_options(node, f"{OVERLOOKED_OPTION}.*", "")
        elif is_first:
            cluster.sql(cluster.other(node), "ALTER USER overlooked IDENTIFIED WITH caching_sha2_password BY 'new'", 60)

    def release(self, node):
        return self.wait(lambda: self.cluster.sql(node, "SELECT @@version"), 60, f"the version on {node}")[0][0]

    def follow(self, part, primary):
        cluster, begin = self.cluster, time.monotonic()
        names = {"n1": primary, "n2": cluster.other(primary)}
        part = re.sub(r"\bn[12]\b", lambda name: names[name[0]], part)
        for where, command, answer in re.findall(r"(?m)^    (\w+)# (.*(?:\n     .*)*)(?:\n    (?!\w+#)(.*))?", part):
            for node in cluster.names if where == "both" else [where]:
                if package := re.match(r"apt install ./mysql-(.*)/", command):
                    cluster.install(node, RELEASES[package[1]])
                    self.correct_oversights(node, package[1])
                elif answer:
                    wait_until(lambda: answer in self.enter(node, command)[1], 180, answer, 2, lambda: self.output)
                elif not command.startswith("apt "):
                    self.expect(self.enter(node, command)[0] == 0, f"{node}# {command}\n{self.output}")
        end = time.monotonic()
        self.wait(lambda: cluster.first_write_after(end), 60, "a write of a new session")
        self.say(f"{part.splitlines()[0]}: longest time without a commit {cluster.gap(begin, end):.2f} s")
        return self.wait(cluster.redundant, 120, "a replica in sync")

    def has_wrapper(self, node):
        return self.cluster.at(node, "pgrep", "-x", "mysqld_safe", check=False).returncode == 0

    def run(self):
        cluster = self.cluster
        for release in RELEASES.values():
            self.expect((mysql.FETCHED / release).exists(), f"MySQL is not installed in release {release}")
        takeover, *later = re.split(r"\n## (?=\d)", (SOURCES / "docs/guides/from-mysql-8.0.md").read_text())[1:]
        cluster.build_up()
        primary = self.wait(cluster.healthy, 240, "a pair under the shell agent")
        server = cluster.server(primary)
        self.expect(self.has_wrapper(primary), "the shell agent does not use mysqld_safe")
        by_gtid = "SELECT AUTO_POSITION FROM performance_schema.replication_connection_configuration"
        self.expect(cluster.sql(cluster.other(primary), by_gtid, 60) == [["0"]], "the shell agent uses GTIDs")
        cluster.start_writers(rate=50)
        self.wait(cluster.acknowledged, 60, "the first acknowledged write")
        self.follow(takeover, primary)
        self.expect(cluster.server(primary) == server, "the primary was restarted")
        self.expect(not self.has_wrapper(primary), "mysqld_safe would restart a failed primary, and as a writable one")
        with cluster.paced():
            for part in later:
                primary = self.follow(part, primary)
        for node in cluster.names:
            self.expect(self.release(node) == RELEASES["9"], f"{node} was not upgraded")
            copies = cluster.sql(node, "SELECT COUNT(*) FROM performance_schema.clone_status", 60)
            self.expect(copies == [["0"]], f"{node} has needed a new copy")
        self.lose_primary(primary)


if __name__ == "__main__":
    sys.exit(story.main(__doc__, Guide, MysqlPair, "test-pcty", "takeover-mysql-logs", 5000, 2400))
