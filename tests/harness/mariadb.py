# SPDX-License-Identifier: GPL-2.0-or-later
"""MariaDB for tests: the client, the settings of a server, and a new database."""
import os
import re
import shutil
import subprocess

from harness.programs import SOURCES

DATABASE_SQL = """CREATE DATABASE demo;
CREATE TABLE demo.ledger (id BIGINT AUTO_INCREMENT PRIMARY KEY, writer BIGINT NOT NULL, seq BIGINT NOT NULL,
  mark BIGINT NOT NULL, KEY (writer, seq)) ENGINE=InnoDB;
FLUSH PRIVILEGES;
CREATE USER app@'%' IDENTIFIED BY 'app';
GRANT SELECT, INSERT, CREATE ON demo.* TO app@'%';
CREATE USER checker@'%' IDENTIFIED BY 'checker';
GRANT SELECT ON demo.* TO checker@'%';
CREATE USER repl@'%' IDENTIFIED BY 'repl';
GRANT REPLICATION SLAVE ON *.* TO repl@'%';
"""
# As the setup grants it. Without it, the tables that a crash leaves in doubt prevent each later switchover.
COMPARISON_SQL = "GRANT SELECT, PROCESS ON *.* TO repl@'%';\n"


def client(socket):
    """Returns the command of a client that logs in by a server's socket. With TLS it would need three times as long
    to start."""
    if not shutil.which("mariadb"):  # it conflicts with Debian's MySQL
        return ["mysql", "--no-defaults", "--commands", "-S", str(socket)]
    return ["mariadb", "--no-defaults", "--skip-ssl", "-S", str(socket)]


MARIADB = client("/run/mysqld/mysqld.sock")  # in a node


def my_cnf(server_id):
    """Returns docs/examples/my.cnf with this server_id."""
    return re.sub("(?m)^server-id = .*$", f"server-id = {server_id}", (SOURCES / "docs/examples/my.cnf").read_text())


def create_database(datadir, statements, log):
    """Creates a database, whose root logs in by the socket, and runs the statements in it."""
    options = ["--no-defaults", "--user=root", f"--datadir={datadir}"]
    size = "--innodb-log-file-size=16M"
    # A starting server deletes the temporary tables in TMPDIR, even those of other servers.
    env = os.environ | {"TMPDIR": str(datadir.parent)}
    with open(log, "wb") as out:
        subprocess.run(["mariadb-install-db", *options, "--skip-test-db", "--auth-root-authentication-method=socket",
                        size], stdin=subprocess.DEVNULL, stdout=out, stderr=out, check=True, env=env)
        subprocess.run(["mariadbd", *options, "--bootstrap", size], input=statements.encode(), stdout=out, stderr=out,
                       check=True, env=env)
