#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""A mail server (port 2525) and a webhook (port 8080) that print each message they get, as a line of JSON."""
import http.server
import json
import socketserver
import threading

printing = threading.Lock()


def keep(kind, text):
    with printing:
        print(json.dumps({"kind": kind, "text": text}), flush=True)


def received(cluster, kind):
    """Returns the texts that the client "inbox" of the cluster has received: "mail" or "webhook"."""
    complete = (cluster.logs / "inbox.out").read_text().split("\n")[:-1]
    return [message["text"] for message in map(json.loads, complete) if message["kind"] == kind]


class Mail(socketserver.StreamRequestHandler):
    def say(self, line):
        self.wfile.write(f"{line}\r\n".encode())

    def handle(self):
        self.say("220 ready")
        for line in self.rfile:
            word = line.split()[0].upper() if line.split() else b""
            if word == b"QUIT":
                return self.say("221 bye")
            if word != b"DATA":
                self.say("250 ok")
                continue
            self.say("354 continue")
            text = b"".join(iter(self.rfile.readline, b".\r\n"))
            keep("mail", text.decode())
            self.say("250 ok")


class Webhook(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        text = self.rfile.read(int(self.headers["Content-Length"])).decode()
        if self.path != "/moved":
            keep("webhook", text)
        self.send_response(301 if self.path == "/moved" else 204)
        self.end_headers()


if __name__ == "__main__":
    mail = socketserver.ThreadingTCPServer(("", 2525), Mail)
    threading.Thread(target=mail.serve_forever, daemon=True).start()
    http.server.ThreadingHTTPServer(("", 8080), Webhook).serve_forever()
