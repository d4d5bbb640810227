# SPDX-License-Identifier: GPL-2.0-or-later
"""Runs the everyday and hostile SQL of episodes.txt, and reads the result with the vendor's dump program."""
import os
import pathlib
import random
import re
import subprocess

from harness import mariadb, mysql
from harness.sql_session import Session
from harness.waiting import Failure

SEED = int(os.environ.get("SYSTOLE_TEST_SEED", 1))
PIECES = ("/*!*/;", "\n", "''", "\\\\", "\\0", "é😀", "-- ", "COMMIT", "DELIMITER ;", "`", "\\Z")
PROLOGUE = ["SET NAMES utf8mb4", "CREATE DATABASE $db CHARSET utf8mb4", "USE $db",
            "CREATE TABLE t (id INT AUTO_INCREMENT PRIMARY KEY, n INT, s VARCHAR(200))",
            "INSERT t (n, s) VALUES ($n, $s), ($n, $s), ($n, $s)"]
LOGIN = ["M CREATE USER $db@localhost IDENTIFIED BY '$db'",
         "Y CREATE USER $db@localhost IDENTIFIED WITH auth_socket AS 'root'",
         "GRANT ALL ON $db.* TO $db@localhost WITH GRANT OPTION"]


def output(*command, data=""):
    done = subprocess.run(command, input=data, capture_output=True, text=True, errors="surrogateescape", timeout=1800)
    if done.returncode != 0:
        raise Failure(f"{command[0]} exited with {done.returncode}: {done.stderr[-1000:]}")
    return done.stdout


class Generator:
    def __init__(self, pair):
        self.pair, self.random, self.count = pair, random.Random(SEED), 0
        self.own, self.foreign = ("Y ", "M ") if pair.is_mysql else ("M ", "Y ")

    def episodes(self, node, without=()):
        paragraphs = pathlib.Path(__file__).with_name("episodes.txt").read_text().strip().split("\n\n== ")[1:]
        return [self.episode(node, re.split(r"\n(?! )", each)[1:]) for each in paragraphs
                if not each.startswith((self.foreign, *without))]

    def episode(self, node, lines):
        """Runs one line for each item that it yields."""
        self.count += 1
        number, session = self.count, Session(self.pair, node, "root")
        session.channel.settimeout(1800)
        values = {"db": lambda: f"e{number}", "k": lambda: number, "n": lambda: self.random.randrange(1, 100000),
                  "s": lambda: "'" + "".join(self.random.choices(PIECES, k=5)) + "'"}
        for line in PROLOGUE + LOGIN * ("LOGIN" in lines) + lines:
            line = re.sub(r"\$(db|k|n|s)", lambda name: str(values[name[1]]()), line.replace("\n  ", "\n"))
            line = line.removeprefix(self.own)
            if line == "LOGIN":
                session.close()
                session = Session(self.pair, node, f"e{number}", "SET NAMES utf8mb4", f"USE e{number}")
            elif line != "BACKUP" and not line.startswith(self.foreign):
                self.send(session, line)
            yield line
        session.close()

    def send(self, session, line):
        error = None
        try:
            session.send(0, b"\x03" + line.removeprefix("! ").encode())
            for _ in range(2 if session.answer()[0] else 0):  # columns and rows
                while session.answer()[0] != 0xFE:
                    pass
        except OSError as failure:
            error = failure
        with open(self.pair.logs / "statements", "a") as log:
            print(session.id, line, f"-> {error}" if error else "", file=log)
        if bool(error) != line.startswith("! "):
            raise Failure(f"{line}: {error or 'it has succeeded'}")

    def interleave(self, episodes):
        """Runs each episode to its end, or to the line BACKUP."""
        running = list(episodes)
        while running:
            if next(each := self.random.choice(running), "BACKUP") == "BACKUP":
                running.remove(each)


class Server:
    def __init__(self, pair, socket):
        self.pair, self.socket = pair, socket

    def sql(self, text):
        said = output(*mariadb.client(self.socket), "--default-character-set=utf8mb4", "-BN", data=text)
        return [line.split("\t") for line in said.split("\n")[:-1]]

    def dump(self, *options):
        program = mysql.prefix() / "bin/mysqldump" if self.pair.is_mysql else "mariadb-dump"
        return output(program, "--no-defaults", "-uroot", "-S", self.socket, "--single-transaction", "--hex-blob",
                      "--skip-comments", *options)

    def contents(self):
        """Returns rows, definitions and privileges as lines."""
        schemas = [name for name, in self.sql("SHOW DATABASES") if re.match(r"e\d|demo", name)]
        text = self.dump("--routines", "--events", "--skip-extended-insert", "--order-by-primary",
                         "--set-gtid-purged=OFF" if self.pair.is_mysql else "--dump-history",
                         "--ignore-table=demo.seq_1_to_500", "--databases", *schemas)
        # These also differ between a primary and its replica.
        text = re.sub(r" AUTO_INCREMENT=\d+|(?<=PRESERVE) (ENABLE|DISABLE( ON \w+)?)", "", text)
        tables = ["db", "tables_priv", "columns_priv", "proxies_priv"]
        tables += ["user", "role_edges", "default_roles", "global_grants"] if self.pair.is_mysql else [
            "global_priv", "roles_mapping"]
        rows = self.sql("".join(f"SELECT '{name}', t.* FROM mysql.{name} t;" for name in tables))
        rights = (re.sub(r"\d{4}-\d\d-\d\d [\d:]{8}", "", " ".join(row)) for row in rows)
        return text.split("\n") + sorted(line for line in rights if re.search(r"\be\d", line))
