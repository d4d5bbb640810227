#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Tests what a mail server that offers no TLS learns from an alert. usage: mail_test.py BUILD_FOLDER"""
import socket
import threading
import unittest

from ipc_users_test import Case


class Mail(Case):
    def test_a_mail_server_without_tls_gets_no_password(self):
        def serve():
            connection, _ = listener.accept()
            with connection, connection.makefile() as lines:
                connection.sendall(b"220 mail\r\n")
                for line in lines:
                    heard.append(line.split()[0])
                    connection.sendall(b"250-mail\r\n250 AUTH PLAIN\r\n" if heard[-1] == "EHLO" else b"500 no\r\n")

        heard = []
        with socket.create_server(("127.0.0.1", 2525)) as listener:
            threading.Thread(target=serve, daemon=True).start()
            self.root("systole", "alert", "add", "ann@example.org", "--smtp", "smtp://ann:secret@127.0.0.1:2525")
            self.assertNotEqual(self.daemon.tool("systole", "alert", "test").returncode, 0)
        self.assertIn("EHLO", heard)
        self.assertNotIn("AUTH", heard)


if __name__ == "__main__":
    unittest.main()
