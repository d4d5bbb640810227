#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""The commands of recipe-*.md work on bare machines, and have the same outcome with Systole and with Pacemaker.

While a client writes, the service is switched over to n2, n2 loses its power and returns, the service is switched over
to it again, and n2 is shut down. The test prints the longest time without an acknowledged write in each step.

usage: recipes_test.py BUILD_FOLDER [Recipes.test_NAME…]
$SYSTOLE_MANAGERS can name only one of the managers. Exits with 77 if there is no mirror."""
import collections
import contextlib
import os
import re
import shutil
import sys
import time
import unittest

from harness.programs import SOURCES, build_folder
from harness.system import guest, recipe_client, shop_ledger
from harness.system.packages import INSTALL, make_packages
from harness.system.pair import MANAGERS, NODES, Pair
from harness.system.shop import ADDRESS
from harness.system.shop_case import PATIENCE
from harness.waiting import Failure, wait_until

CLIENT = "/usr/bin/python3 /shop/recipe_client.py"
LAG_SECONDS = 5  # how far an asynchronous replica may be behind on a busy machine
WRITES = 20  # so many must be acknowledged after each step


def commands(page, section):
    """Returns (nodes, script) for each block of commands in the section. The text before a block names its nodes."""
    text = (SOURCES / f"docs/tutorials/recipe-{page}.md").read_text()
    text = re.sub(r"192\.0\.2\.([12])\b", r"192.0.2.1\1", text).replace("192.0.2.", "10.20.0.")
    found = re.search(rf"^## {section}\n(.*?)(?=^## |\Z)", text, re.M | re.S)
    blocks = []
    for before, script in re.findall(r"(.*?)^```sh\n(.*?)^```\n", found[1] if found else "", re.M | re.S):
        node = re.findall(r"\b[Oo]n\s+(?:both\s+nodes|`(n[12])`)", before)[-1]
        blocks.append(([node] if node else NODES, script))
    return blocks


class Recipe:
    """One run of a page. The subclasses add what the page requires of the machines."""
    page = kind = None
    together = ()  # the resources that run, or are promoted, where the service is
    replicated = None  # the resource that has an asynchronous replica on the other node
    mount = None  # of the shared disk

    def __init__(self, pair):
        self.pair, self.times, self.lost, self.failed = pair, {}, set(), set()

    def prepare(self):
        """Runs before the cluster exists."""

    def type(self, section):
        for nodes, script in commands(self.page, section):
            self.pair.at_all(nodes, re.sub(r"(systemctl \w+) systole", rf"\1 {self.pair.manager}", script))

    # -- what the cluster and the client see -----------------------------------------------------------------------
    def places(self):
        return {(each.get("id"), each.get("role"), node.get("name"))
                for each in self.pair.status().iterfind("resources//resource") for node in each.iterfind("node")
                if not each.get("id").startswith("fence-") and not each.get("pending")}

    def until_at(self, node, replica=None):
        expected = {(name, "Started", node) for name in self.together}
        if self.replicated:
            expected.add((self.replicated, "Promoted", node))
        if self.replicated and replica:
            expected.add((self.replicated, "Unpromoted", replica))
        wait_until(lambda: self.places() == expected, PATIENCE, sorted(expected), every=1, state=self.pair.state)

    def account(self):
        return shop_ledger.Account(self.pair.shop.client / "ledger")

    def until_written(self):
        enough = len(self.account().lines) + WRITES
        wait_until(lambda: len(self.account().lines) >= enough, PATIENCE, "acknowledged writes", every=0.5,
                   state=lambda: self.pair.shop.machine("web").journal("-n", 5) + self.pair.state())

    def stored(self):
        return self.pair.at("web", f"{CLIENT} read {self.kind} {ADDRESS}").split()

    def check_data(self, crash=None):
        """An asynchronous replica may lack the last writes before a crash. No other write may be lost."""
        account = self.account()
        found = account.compare(collections.Counter(map(int, self.stored())))
        if crash and self.replicated:
            self.lost |= {int(number) for _, number, at in account.lines
                          if 0 <= crash - at < LAG_SECONDS} & set(found.lost)
        if set(found.lost) - self.lost or found.doubled:
            raise Failure(f"{found}\n{self.pair.state()}")

    def measure(self, step, begun):
        self.until_written()
        self.times[step] = max(seconds for at, seconds in self.account().gaps() if at + seconds > begun)
        self.failed |= {(each.get("op_key"), each.get("node"), each.get("exitreason"))
                        for each in self.pair.status().iterfind("failures/failure")}

    # -- the steps -------------------------------------------------------------------------------------------------
    def set_up(self):
        self.pair.boot()
        shutil.copy(recipe_client.__file__, self.pair.shop.client)
        self.prepare()
        self.pair.start_cluster()
        self.type("Set it up")
        self.until_at("n1", "n2")
        self.pair.at_all(NODES, "sync")
        self.pair.at("web", f"systemd-run {CLIENT} write {self.kind} {ADDRESS} /shop/ledger")
        self.until_written()

    def switch_over(self, step):
        begun = time.time()
        self.type("Switch over")
        self.pair.at("n1", "crm_resource --wait")
        self.until_at("n2", "n1")
        self.measure(step, begun)
        self.check_data()

    def power_off(self):
        self.until_redundant()
        begun = time.time()
        self.pair.power_off("n2", self.mount)
        crash = time.time()
        self.until_at("n1")
        self.measure("power-off", begun)
        self.check_data(crash)

    def power_on(self):
        begun = time.time()
        self.pair.shop.plug_in(["n2"])
        self.type("After a node has failed")
        self.pair.until_online()
        self.pair.at("n1", "crm_resource --wait")
        self.until_at("n1", "n2")
        self.until_redundant()
        self.measure("return", begun)

    def shut_down(self):
        self.until_redundant()
        begun = time.time()
        self.pair.shop.machine("n2").run("systemctl", "poweroff", check=False)
        wait_until(lambda: not self.pair.shop.machine("n2").is_on(), PATIENCE, "n2 to be off", state=self.pair.state)
        self.until_at("n1")
        self.measure("shutdown", begun)
        self.check_data()
        self.pair.shop.plug_in(["n2"])
        self.pair.at("n2", f"systemctl start {self.pair.manager}")
        self.pair.until_online()
        self.until_at("n1", "n2")
        self.until_redundant()

    def until_redundant(self):
        """Waits until the other node could take over."""

    def more_faults(self):
        """Tries what only this page promises. The service is on n1."""

    def run(self):
        """Returns the outcome, which must not depend on the manager."""
        self.set_up()
        self.switch_over("switchover")
        self.power_off()
        self.power_on()
        self.switch_over("second switchover")
        self.shut_down()
        self.more_faults()
        times = ", ".join(f"{step} {seconds:.1f} s" for step, seconds in self.times.items())
        print(f"\n  {self.page}, {self.pair.manager}: {times}; {len(self.lost)} of {len(self.account().lines)} writes "
              "lost", file=sys.stderr, flush=True)
        return {"fenced": self.pair.fenced, "failed": sorted(self.failed)}


class WebServer(Recipe):
    page, kind, together, mount = "web-server", "files", ("www-disk", "www-address", "www-server"), "/srv/www"

    def prepare(self):
        self.pair.add_shared_disk()


class PostgreSQL(Recipe):
    page, kind, together, replicated = "postgresql", "postgresql", ("pg-address",), "pg"

    def prepare(self):
        self.pair.at("web", f"{INSTALL} python3-psycopg2")

    def until_redundant(self):
        def scores():
            found = self.pair.status().iterfind("node_attributes/node/attribute[@name='master-pg']")
            return sorted(each.get("value") for each in found)
        wait_until(lambda: scores() == ["1000", "1001"], PATIENCE, "a standby", every=1, state=self.pair.state)


class Redis(Recipe):
    page, kind, together, replicated = "redis", "redis", ("redis-address",), "redis"

    def prepare(self):
        self.pair.at("web", f"{INSTALL} python3-redis")

    def until_redundant(self):
        ask = f"REDISCLI_AUTH={recipe_client.PASSWORD} redis-cli info replication"
        wait_until(lambda: "master_link_status:up" in "".join(self.pair.at_all(NODES, ask)), PATIENCE, "a replica",
                   every=1, state=self.pair.state)

    def more_faults(self):
        self.pair.at("n1", "kill -9 $(cat /run/redis/redis-server.pid)")
        crash = time.time()
        self.until_at("n2")
        self.until_written()
        self.check_data(crash)
        self.type("After Redis has crashed")
        self.until_at("n2", "n1")


class HAProxy(Recipe):
    page, kind, together = "haproxy", "files", ("proxy-address", "proxy-server")
    backends = ("10.20.0.21", "10.20.0.22")

    def prepare(self):
        for address in self.backends:
            self.pair.at("web", f"ip address add {address}/24 dev eth0\n"
                                f"systemd-run {CLIENT} backend /srv/{address} {address}")

    def stored(self):
        shares = [self.pair.at("web", f"ls /srv/{address}/files").split() for address in self.backends]
        if not all(shares):
            raise Failure("a backend has received no request")
        return sum(shares, [])


class VirtualMachine(Recipe):
    page, kind, together = "virtual-machine", "guest", ("guest",)

    def prepare(self):
        guest.prepare(self.pair)

    def switch_over(self, step):
        with self.same_boot():
            super().switch_over(step)

    def shut_down(self):
        with self.same_boot():
            super().shut_down()

    @contextlib.contextmanager
    def same_boot(self):
        ask = f"curl --silent --fail http://{ADDRESS}/boot"
        before = self.pair.at("web", ask)
        yield
        if self.pair.at("web", ask) != before:
            raise Failure(f"the guest was restarted instead of migrated\n{self.pair.state()}")


class Recipes(unittest.TestCase):
    def follow(self, recipe):
        for manager in os.environ.get("SYSTOLE_MANAGERS", "").split() or MANAGERS:
            with self.subTest(manager), Pair(manager, PACKAGES, ["web"]) as pair:
                self.assertEqual(recipe(pair).run(), {"fenced": ["n2"], "failed": []}, pair.state())

    def test_web_server(self):
        self.follow(WebServer)

    def test_postgresql(self):
        self.follow(PostgreSQL)

    def test_redis(self):
        self.follow(Redis)

    def test_haproxy(self):
        self.follow(HAProxy)

    @unittest.skipUnless(os.uname().machine == "x86_64", "the guest needs the kernel for amd64")
    def test_virtual_machine(self):
        self.follow(VirtualMachine)


if __name__ == "__main__":
    PACKAGES = make_packages("deb", build_folder("build/release"))
    unittest.main(verbosity=2)
