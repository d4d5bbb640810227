#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""The client of the recipes. It runs on a machine of the shop, and stores one number after the other in a service.

usage: recipe_client.py write KIND ADDRESS LEDGER    runs until it is killed; LEDGER is as in shop_ledger.py
       recipe_client.py read KIND ADDRESS            prints the numbers that the service has
       recipe_client.py backend FOLDER ADDRESS       is a web server that stores numbers as the kind `files` expects"""
import http.server
import itertools
import pathlib
import re
import signal
import socket
import sys
import time
import urllib.request

PAUSE = 0.05  # s between two writes
TIMEOUT = 1  # s for a write; it limits how exactly the end of an outage is measured
PASSWORD = "SECRET"


def fetch(url, data=None, method="GET"):
    with urllib.request.urlopen(urllib.request.Request(url, data, method=method)) as answer:
        return answer.read().decode()


class Files:
    """Each number is a file on a web server."""

    def __init__(self, address):
        self.url = f"http://{address}/files/"

    def write(self, number):
        fetch(f"{self.url}{number}", str(number).encode(), "PUT")

    def read(self):
        return [fetch(self.url + name) for name in re.findall(r'href="(\d+)"', fetch(self.url))]


class Guest:
    """The guest's web server appends each number to a file on its disk."""

    def __init__(self, address):
        self.url = f"http://{address}/cgi-bin/numbers"

    def write(self, number):
        if fetch(f"{self.url}?{number}").strip() != "stored":
            raise OSError("the guest did not store the number")

    def read(self):
        return fetch(self.url).split()


class Redis:
    def __init__(self, address):
        import redis  # installed only for this recipe
        self.server = redis.Redis(address, password=PASSWORD, decode_responses=True)

    def write(self, number):
        self.server.rpush("numbers", number)

    def read(self):
        return self.server.lrange("numbers", 0, -1)


class PostgreSQL:
    def __init__(self, address):
        import psycopg2  # installed only for this recipe
        connection = psycopg2.connect(host=address, user="shop", password=PASSWORD, dbname="shop")
        connection.autocommit = True
        self.cursor = connection.cursor()
        self.cursor.execute("CREATE TABLE IF NOT EXISTS numbers (number int)")

    def write(self, number):
        self.cursor.execute("INSERT INTO numbers VALUES (%s)", [number])

    def read(self):
        self.cursor.execute("SELECT number FROM numbers")
        return [row[0] for row in self.cursor]


KINDS = {"files": Files, "guest": Guest, "redis": Redis, "postgresql": PostgreSQL}


def time_out(*_):
    raise TimeoutError


def write(kind, address, path):
    if kind == "postgresql":  # without this, libpq would not return to Python for the alarm
        import psycopg2.extras
        psycopg2.extensions.set_wait_callback(psycopg2.extras.wait_select)
    signal.signal(signal.SIGALRM, time_out)
    service = None
    with open(path, "a", buffering=1) as ledger:
        for number in itertools.count(1):
            time.sleep(PAUSE)
            try:
                try:
                    signal.alarm(TIMEOUT)
                    service = service or KINDS[kind](address)
                    service.write(number)
                finally:
                    signal.alarm(0)
                ledger.write(f"acknowledged {number} {time.time_ns()}\n")
            except Exception as error:  # each library has its own errors
                print(number, repr(error), flush=True)
                service = None


def backend(folder, address):
    class Handler(http.server.SimpleHTTPRequestHandler):
        def do_PUT(self):
            content = self.rfile.read(int(self.headers["Content-Length"]))
            pathlib.Path(self.translate_path(self.path)).write_bytes(content)
            self.send_response(204)
            self.end_headers()

    pathlib.Path(folder, "files").mkdir(parents=True)
    http.server.ThreadingHTTPServer((address, 80), lambda *given: Handler(*given, directory=folder)).serve_forever()


def read(kind, address):
    socket.setdefaulttimeout(60)
    print(*KINDS[kind](address).read())


if __name__ == "__main__":
    {"write": write, "read": read, "backend": backend}[sys.argv[1]](*sys.argv[2:])
