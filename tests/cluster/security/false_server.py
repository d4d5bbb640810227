#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Takes the place of a database server at its socket, and tries to make the client send a file.

It answers the first statement with a request for the file. It prints "asked", and then what it has received.

usage: false_server.py SOCKET FILE"""
import os
import socket
import struct
import sys

OK = b"\0\0\0\2\0\0\0"
GREETING = (b"\x0a5.5.5-10.11.19-MariaDB\0\7\0\0\0" + b"12345678\0" + struct.pack("<HBHHB", 0xf7fe, 45, 2, 0x80ff, 21) +
            bytes(10) + b"123456789012\0mysql_native_password\0")
COM_QUERY = b"\3"


def talk(client, wanted):
    stream = client.makefile("rb")

    def send(number, *packets):
        for i, packet in enumerate(packets):
            client.sendall(len(packet).to_bytes(3, "little") + bytes([number + i]) + packet)

    def read():
        head = stream.read(4)
        return (head[3], stream.read(int.from_bytes(head[:3], "little"))) if len(head) == 4 else (0, b"")

    send(0, GREETING)
    send(read()[0] + 1, OK)
    if read()[1].startswith(COM_QUERY):
        print("asked", flush=True)
        send(1, b"\xfb" + wanted.encode())
        while (packet := read())[1]:
            print(packet[1].decode(errors="replace"), flush=True)
        send(packet[0] + 1, OK)


def serve(path, wanted):
    os.unlink(path)
    with socket.socket(socket.AF_UNIX) as listener:
        listener.bind(path)
        listener.listen()
        print("ready", flush=True)
        while True:
            with listener.accept()[0] as client:
                try:
                    talk(client, wanted)
                except OSError:
                    pass  # the client has given up


if __name__ == "__main__":
    serve(*sys.argv[1:])
