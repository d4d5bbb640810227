#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Idle clients that occupy all connections of a server.

usage: idle_clients.py ADDRESS COUNT     runs until it is killed; prints the number of connections whenever it
changes"""
import hashlib
import socket
import sys
import time

PORT, USER, PASSWORD = 3306, b"app", b"app"
# LONG_PASSWORD, PROTOCOL_41, TRANSACTIONS, SECURE_CONNECTION, PLUGIN_AUTH
ABILITIES = 0x1 | 0x200 | 0x2000 | 0x8000 | 0x80000
KNOWN_PASSWORD = b"\1\3"  # caching_sha2_password sends this before its OK


def token(password, challenge):
    """Returns the answer to a challenge of mysql_native_password."""
    if not password:
        return b""
    once = hashlib.sha1(password).digest()
    mask = hashlib.sha1(challenge + hashlib.sha1(once).digest()).digest()
    return bytes(a ^ b for a, b in zip(once, mask))


def login(greeting):
    """Returns the length of the answer to the server's challenge, the answer, and the name of the plugin."""
    if b"caching_sha2_password" not in greeting:
        return b"\x14" + token(PASSWORD, challenge_of(greeting)) + b"mysql_native_password\0"
    once = hashlib.sha256(PASSWORD).digest()
    mask = hashlib.sha256(hashlib.sha256(once).digest() + challenge_of(greeting)).digest()
    return b"\x20" + bytes(a ^ b for a, b in zip(once, mask)) + b"caching_sha2_password\0"


def packet(channel):
    """Returns (number, content) of the next packet."""
    head = exactly(channel, 4)
    return head[3], exactly(channel, int.from_bytes(head[:3], "little"))


def exactly(channel, count):
    data = b""
    while len(data) < count:
        part = channel.recv(count - len(data))
        if not part:
            raise OSError("the server closed the connection")
        data += part
    return data


def challenge_of(greeting):
    """Returns the challenge from a server's greeting: 8 bytes, and 12 bytes at another position."""
    rest = greeting[greeting.index(b"\0", 1) + 1:]
    return rest[4:12] + rest[31:43]


def log_in(channel):
    """Raises OSError if the server refuses the login."""
    number, greeting = packet(channel)
    if greeting[0] == 0xFF:
        raise OSError("refused")
    answer = (ABILITIES.to_bytes(4, "little") + (1 << 24).to_bytes(4, "little") + bytes([33]) + bytes(23) + USER +
              b"\0" + login(greeting))
    channel.sendall(len(answer).to_bytes(3, "little") + bytes([number + 1]) + answer)
    said = packet(channel)[1]
    if said == KNOWN_PASSWORD:
        said = packet(channel)[1]
    if said[0] == 0xFF:  # a full server may also refuse after the greeting
        raise OSError(f"refused: {int.from_bytes(said[1:3], 'little')}")
    if said[0] != 0:
        raise OSError("not logged in")


def session(address):
    """Returns a connection that is logged in. Raises OSError if the server refuses it."""
    channel = socket.create_connection((address, PORT), timeout=2)
    try:
        log_in(channel)
        return channel
    except OSError:
        channel.close()
        raise


def main():
    address, count = sys.argv[1], int(sys.argv[2])
    held, said = [], -1
    while True:
        try:
            while len(held) < count:
                held.append(session(address))
        except OSError as error:
            reason = str(error)
        else:
            reason = "all"
        if len(held) != said:
            said = len(held)
            print(f"{said} held: {reason}", flush=True)
        time.sleep(0.2)


if __name__ == "__main__":
    main()
