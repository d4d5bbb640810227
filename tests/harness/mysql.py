# SPDX-License-Identifier: GPL-2.0-or-later
"""MySQL instead of MariaDB in a test cluster. The tests are written in MariaDB's words, and this translates them."""
import os
import pathlib
import re
import subprocess

from harness.waiting import Failure

SERVERS = ("mariadb", "mysql")
FETCHED = pathlib.Path("/opt/systole-mysql")  # by `./run`, a folder for each release
SMALL = "innodb-redo-log-capacity = 16M\nmysqlx = OFF\n"
REPLICA = ("--innodb-redo-log-capacity=16M", "--mysqlx=OFF", "--gtid-mode=ON", "--enforce-gtid-consistency=ON",
           "--plugin-load-add=semisync_replica.so")
# As Ubuntu's package does it.
ROOT_SQL = """INSERT INTO mysql.plugin VALUES ('auth_socket', 'auth_socket.so');
UPDATE mysql.user SET plugin = 'auth_socket' WHERE User = 'root';
"""
WORDS = ((r"\bSLAVE\b(?! ON)", "REPLICA"), (r"(?<=_)slave(?=_)", "replica"), (r"(?<=sync_)master", "source"),
         ("CHANGE MASTER", "CHANGE REPLICATION SOURCE"), (r"\bMASTER_GTID_WAIT", "WAIT_FOR_EXECUTED_GTID_SET"),
         ("MASTER_USE_GTID=slave_pos", "SOURCE_AUTO_POSITION=1, GET_SOURCE_PUBLIC_KEY=1"), (r"\bMASTER_", "SOURCE_"),
         ("@@gtid_binlog_pos", "REPLACE(@@gtid_executed, '\\\\n', '')"), ("'Binlog Dump'", "'Binlog Dump GTID'"),
         ("SET GLOBAL gtid_replica_pos", "RESET MASTER; SET GLOBAL gtid_purged"),
         (r"CREATE OR REPLACE TABLE (\S+)", r"DROP TABLE IF EXISTS \1; CREATE TABLE \1"),
         ("BACKUP STAGE START; BACKUP STAGE BLOCK_COMMIT", "LOCK INSTANCE FOR BACKUP"))
# MariaDB's sequence engine has a table for each number.
SEQUENCES = "CREATE TABLE demo.seq_1_to_500 (seq INT PRIMARY KEY);\nINSERT INTO demo.seq_1_to_500 VALUES " + \
    ", ".join(f"({n})" for n in range(1, 501)) + """;
CREATE VIEW demo.seq_1_to_200000 AS SELECT (a.seq - 1) * 500 + b.seq AS seq
  FROM demo.seq_1_to_500 a, demo.seq_1_to_500 b WHERE a.seq <= 400;
"""


def prefix():
    """Returns the folder with bin/mysqld: the one in SYSTOLE_TEST_MYSQL, or the one that `./run` fetches."""
    folder = pathlib.Path(os.environ.get("SYSTOLE_TEST_MYSQL", FETCHED / "8.4.2"))
    if not (folder / "bin/mysqld").exists():
        raise Failure("MySQL is not installed: see docs/guides/building.md")
    return folder


def statement(text):
    for pattern, word in WORDS:
        text = re.sub(pattern, word, text)
    if "RESET MASTER" in text and " 8.0." not in version():
        text = text.replace("RESET MASTER", "RESET BINARY LOGS AND GTIDS")
    return text


def answer(text):
    """Gives the names in an answer MariaDB's words."""
    for word, other in (("Replica_", "Slave_"), ("sync_source", "sync_master"), ("sync_replica", "sync_slave")):
        text = text.replace(word, other)
    return text


def version():
    return subprocess.run([prefix() / "bin/mysqld", "--version"], capture_output=True, text=True, check=True).stdout


def my_cnf(mariadbs):
    kept = [line for line in mariadbs.splitlines() if not line.startswith(("innodb-log-file-size", "log-slave"))]
    return "\n".join([*kept, f"basedir = {prefix()}", SMALL])


def create_database(datadir, statements, log):
    """Creates a database, whose root logs in by the socket, and runs the statements in it."""
    first = datadir.with_suffix(".sql")
    statements = statements.replace("REPLICATION SLAVE ON", "REPLICATION SLAVE, SELECT, BACKUP_ADMIN ON")
    first.write_text(statements + SEQUENCES + ROOT_SQL)
    options = [prefix() / "bin/mysqld", "--no-defaults", "--user=root", f"--datadir={datadir}",
               "--innodb-redo-log-capacity=16M", f"--init-file={first}"]
    with open(log, "wb") as out:
        subprocess.run([*options, "--initialize-insecure"], stdout=out, stderr=out, check=True)
    first.unlink()
    (datadir / "auto.cnf").unlink()  # each copy needs a UUID of its own
