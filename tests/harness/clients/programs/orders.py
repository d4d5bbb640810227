# SPDX-License-Identifier: GPL-2.0-or-later
"""Stores orders through SQLAlchemy's pool. applications.py describes the request and the answer."""
import os
import socketserver
import time

import sqlalchemy
from guide import engine

create_engine = engine.create_engine if os.environ["SETTINGS"] == "guide" else sqlalchemy.create_engine
POOL = create_engine(f"mysql+mysqldb://app:app@{os.environ['ADDRESS']}/shop")


class Order(socketserver.StreamRequestHandler):
    step = "connect"

    def think_before(self, step):
        time.sleep((10 + self.tag % 11) / 1000)
        self.step = step

    def store(self):
        with POOL.connect() as db:
            def execute(statement):
                db.execute(sqlalchemy.text(statement), {"tag": self.tag}).close()

            with db.begin():
                self.step = "read"
                execute("SELECT sold, SLEEP(IF(id % 5, 0, 0.2)) FROM stock WHERE id = :tag % 500")
                self.think_before("insert")
                execute("INSERT INTO orders (tag) VALUES (:tag)")
                self.think_before("update")
                execute("UPDATE stock SET sold = sold + 1 WHERE id = :tag % 500")
                self.think_before("commit")
            self.think_before("confirm")
            execute("SELECT id FROM orders WHERE tag = :tag")

    def handle(self):
        self.tag = int(self.rfile.readline().split()[1].rpartition(b"=")[2])
        while self.rfile.readline().strip():
            pass
        status, text = 200, ""
        try:
            self.store()
        except sqlalchemy.exc.SQLAlchemyError as error:
            status, text = 500, f"{type(error).__name__}: {getattr(error, 'orig', error)}"
        self.wfile.write(f"HTTP/1.0 {status} \r\nX-Step: {self.step}\r\n\r\n{text}".encode())


socketserver.ThreadingTCPServer.request_queue_size = 100
socketserver.ThreadingTCPServer(("127.0.0.1", int(os.environ["PORT"])), Order).serve_forever()
