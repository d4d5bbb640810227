# SPDX-License-Identifier: GPL-2.0-or-later
"""Clients that append to lists and read them. They run until they are killed, and print each transaction as JSON.

usage: python3 -m harness.lists.clients ADDRESS SEED FIRST_KEY PAUSE_FILE NODE…

Writers run SERIALIZABLE transactions, because at lower levels a single server has anomalies, too. Readers take no
locks, so they continue while commits wait. On MySQL, the login needs another client to have cached the password."""
import contextlib
import itertools
import json
import os
import random
import socket
import sys
import threading
import time
import traceback

from harness.lists.checker import ABORTED, APPEND, COMMITTED, READ, UNKNOWN, Transaction
from harness.lossless.idle_clients import PORT, log_in, packet

WRITER_PAUSE, READER_PAUSE = 0.2, 0.1  # s, on average
CONNECT_TIMEOUT, TIMEOUT = 0.3, 5      # s
ACTIVE, COMMITS_PER_KEY = 4, 12        # writers use a few lists at a time and then leave them, so that they stay short
CONFLICTS = (1020, 1205, 1213)         # changed row, lock timeout, deadlock


class Conflict(OSError):
    """The transaction has failed, but the connection works."""


class Connection:
    def __init__(self, address, mark):
        self.channel = socket.socket()
        self.address, self.mark = address, mark

    def open(self, isolation):
        self.channel.setsockopt(socket.SOL_SOCKET, socket.SO_MARK, self.mark)
        self.channel.settimeout(CONNECT_TIMEOUT)
        self.channel.connect((self.address, PORT))
        self.channel.settimeout(TIMEOUT)
        log_in(self.channel)
        self.run(f"SET SESSION TRANSACTION ISOLATION LEVEL {isolation}")

    def close(self):
        self.channel.close()

    def answer(self):
        content = packet(self.channel)[1]
        if content[0] == 0xFF:
            code = int.from_bytes(content[1:3], "little")
            raise (Conflict if code in CONFLICTS else OSError)(content[3:].decode(errors="replace"))
        return content

    def until_eof(self):
        return list(itertools.takewhile(lambda content: content[0] != 0xFE, iter(self.answer, None)))

    def run(self, statement):
        """Returns the rows as texts. The statement must select at most one column."""
        self.channel.sendall((len(statement) + 1).to_bytes(3, "little") + b"\0\3" + statement.encode())
        if self.answer()[0] == 0:
            return []
        self.until_eof()
        return [row[{0xFC: 3, 0xFD: 4}.get(row[0], 1):].decode() for row in self.until_eof()]

    def read(self, *keys):
        found = lists_in(self.run(selection(f"id IN ({', '.join(map(str, keys))})")))
        return [(READ, key, found.get(key, [])) for key in keys]


def selection(condition):
    return f"SELECT CONCAT(id, elements) FROM demo.lists WHERE {condition}"


def lists_in(rows):
    return {key: elements for key, *elements in (map(int, row.split()) for row in rows)}


class Clients:
    def __init__(self, address, seed, first_key, pause_file):
        self.address, self.seed, self.first_key, self.pause_file = address, seed, first_key, pause_file
        self.numbers, self.commits, self.lock = itertools.count(1), 0, threading.Lock()

    def keys(self, earlier=0):
        first = self.first_key + self.commits // COMMITS_PER_KEY
        return range(max(self.first_key, first - earlier), first + ACTIVE)

    def begin(self, client):
        return Transaction(f"{client}/{next(self.numbers)}", time.monotonic(), 0, ABORTED, [])

    def record(self, transaction, outcome):
        """A later line replaces an earlier one with the same name."""
        transaction.end, transaction.outcome = time.monotonic(), outcome
        with self.lock:
            self.commits += outcome == COMMITTED and bool(transaction.appends())
            print(json.dumps(vars(transaction), separators=(",", ":")), flush=True)

    def read(self, client, connection, dice):
        while True:
            transaction = self.begin(client)
            transaction.steps = connection.read(*self.keys(earlier=1))
            self.record(transaction, COMMITTED)
            time.sleep(dice.uniform(0, 2 * READER_PAUSE))

    def write(self, client, connection, dice):
        # The server must not keep the locks of a client that has left behind a cut link.
        connection.run(f"SET wait_timeout={TIMEOUT}, innodb_lock_wait_timeout=2")
        while True:
            # Writers start at the same ticks, so that their transactions overlap even at this low rate.
            time.sleep(WRITER_PAUSE - time.monotonic() % WRITER_PAUSE)
            try:
                self.transact(self.begin(client), connection, dice)
            except Conflict:
                connection.run("ROLLBACK")

    def transact(self, transaction, connection, dice):
        may_append, outcome = not os.path.exists(self.pause_file), ABORTED
        try:
            connection.run("BEGIN")
            for key in dice.choices(self.keys(), k=dice.randint(1, 4)):
                if may_append and dice.random() < 0.5:
                    element = next(self.numbers)
                    transaction.steps.append((APPEND, key, element))
                    connection.run(f"INSERT INTO demo.lists VALUES ({key}, ' {element}') "
                                   f"ON DUPLICATE KEY UPDATE elements = CONCAT(elements, ' {element}')")
                else:
                    transaction.steps += connection.read(key)
            if dice.random() < 0.1:
                connection.run("ROLLBACK")
                return
            outcome = UNKNOWN  # also after an error, and if this process is killed
            self.record(transaction, outcome)
            connection.run("COMMIT")
            outcome = COMMITTED
        finally:
            self.record(transaction, outcome)

    def serve(self, client, work, isolation, mark=0):
        """Keeps each connection until it fails."""
        dice, last_error = random.Random(f"{self.seed} {client}"), ""
        while True:
            with contextlib.closing(Connection(self.address, mark)) as connection:
                try:
                    connection.open(isolation)
                    work(client, connection, dice)
                except OSError as error:
                    if str(error) != last_error:
                        sys.stderr.write(f"{time.strftime('%T')} {time.monotonic():.3f} {client}: {error}\n")
                    last_error = str(error)
            time.sleep(READER_PAUSE)


def crash(failure):
    traceback.print_exception(failure.exc_value)
    os._exit(1)


def main(address, seed, first_key, pause_file, *nodes):
    clients = Clients(address, seed, int(first_key), pause_file)
    threading.excepthook = crash
    roles = [(f"writer-{number}", clients.write, "SERIALIZABLE") for number in (1, 2, 3)]
    roles += [(f"reader-{node}", clients.read, "REPEATABLE READ", mark) for mark, node in enumerate(nodes, 1)]
    for role in roles:
        threading.Thread(target=clients.serve, args=role, daemon=True).start()
    clients.serve("reader", clients.read, "REPEATABLE READ")


if __name__ == "__main__":
    main(*sys.argv[1:])
