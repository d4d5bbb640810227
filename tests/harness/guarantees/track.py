# SPDX-License-Identifier: GPL-2.0-or-later
"""Measures failovers of an address for each cluster software that has a driver. A client asks every 2 ms who has the
address."""
import secrets
import threading
import time

from harness.cluster import lines_of
from harness.guarantees import account
from harness.guarantees.field import FencedField, Field
from harness.waiting import wait_until

ASK_EVERY = 2  # ms
CALM = 1.5     # s with a single owner before the next failure

# Runs in a node. Changes the configuration every 25 ms and prints when each call began and ended, and its exit code.
CHANGE_ALL_THE_TIME = """
import subprocess, threading, time
def change(number):
    begun = time.monotonic()
    rc = subprocess.call(["timeout", "5", "crm_attribute", "-t", "crm_config", "-n", "poke", "-v", str(number)],
                         stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
    print(begun, time.monotonic(), rc, flush=True)
number = 0
while True:
    number += 1
    threading.Thread(target=change, args=(number,), daemon=True).start()
    time.sleep(0.025)
"""

# Runs in a node, and prints how long a call of the fence agent takes without a cluster manager: the median, in seconds.
TIME_THE_DEVICE = """
import os, statistics, subprocess, timeit
def call():
    subprocess.run(["fence_systole_test"], input=f"action=status\\nport={os.uname().nodename}\\n", text=True)
print(statistics.median(timeit.repeat(call, number=1, repeat=5)))
"""


class Track(Field):
    watch_ms = ASK_EVERY

    def open(self):
        """Like Field.open(), but without small file systems for /var, because no test here fills them."""
        self.lay_out("/opt/systole/boot", secrets.token_hex(32))
        self.start_watch()
        self.guard = threading.Thread(target=self.watch_power, daemon=True)
        self.guard.start()
        for node in self.names:
            self.power_on(node)

    def settled(self):
        self.need_watch()
        owner = account.owner_for(self.seen(), time.monotonic(), CALM)
        return owner if owner and self.driver.settled(self) else None

    def settle(self, seconds=90):
        return wait_until(self.settled, seconds, "one owner and for all nodes to be members", 0.1)

    def first_answer(self, node, moment, seconds=30):
        """Returns the seconds from the moment until only this node answers."""
        def found():
            return next((at for at, owners in self.seen() if at > moment and owners == (node,)), None)
        return wait_until(found, seconds, f"{node} to answer", 0.02) - moment

    # -- measurements
    def power_off_owner(self):
        """Returns the seconds from the power-off of the owner to the first answer of the other node."""
        owner, other = self.pair()
        with self.switching:
            self.left_on.discard(owner)
            moment = self.rig.poweroff(owner)
        try:
            return self.first_answer(other, moment)
        finally:
            time.sleep(0.5)
            self.power_on(owner)

    def move(self):
        """Moves the address to the other node. Returns the seconds without an owner and with two owners."""
        owner, other = self.pair()
        begin = time.monotonic()
        self.at(owner, "systole", "move", "vip", other)
        self.first_answer(other, begin)
        time.sleep(0.5)
        seen = account.measure(self.seen(), begin, time.monotonic())
        self.at(owner, "systole", "move", "vip", "--clear")
        return seen["gap_ms"] / 1000, seen["two_owners_ms"] / 1000

    def lose_leader(self):
        """Switches off the leader, which must not own the address. Returns the seconds until a change of the
        configuration is accepted, which takes a new leader."""
        owner, leader = self.owner(), self.driver.leader(self)
        if leader == owner:
            self.move()
            owner = self.settle()
        asker = self.background("changes", owner, "/usr/bin/python3", "-c", CHANGE_ALL_THE_TIME)
        time.sleep(0.6)
        with self.switching:
            self.left_on.discard(leader)
            moment = self.rig.poweroff(leader)
        try:
            return self.first_change(moment + 0.02) + 0.02
        finally:
            asker.poll()
            self.end_children("changes")
            self.power_on(leader)

    def first_change(self, moment):
        def found():
            lines = [line.split() for line in lines_of(self.logs / "changes.out")]
            accepted = [float(words[1]) for words in lines if len(words) == 3 and words[2] == "0"]
            return min((at for at in accepted if at > moment), default=None)
        return wait_until(found, 30, "a change to be accepted", 0.05) - moment


class FencedTrack(FencedField, Track):
    def power_off_owner(self):
        """Returns the seconds without the time that the device needs for the calls that it gets."""
        other = self.pair()[1]
        each_call = float(self.at(other, "/usr/bin/python3", "-c", TIME_THE_DEVICE).stdout)
        before = self.switch.calls
        seconds = super().power_off_owner()
        calls = self.switch.calls - before
        print(f"        {seconds * 1000:.0f} ms, of which the device took {calls} x {each_call * 1000:.0f} ms")
        return seconds - calls * each_call
