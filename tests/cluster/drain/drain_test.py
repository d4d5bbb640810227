#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""What single connections see of a planned move and of a failure, and what may delay a failover. The drain is slowed
down, and the tests follow its stages by the rules of the packet filter.

usage: drain_test.py BUILD_FOLDER [--pacemaker] [--mysql] [unittest's arguments]"""
import concurrent.futures
import itertools
import os
import select
import signal
import ssl
import sys
import unittest
from xml.etree import ElementTree

import pymysql

from harness.cluster import VIP
from harness.lossless.grounds import CrmdGrounds, PacemakerGrounds
from harness.programs import build_folder
from harness.sql_session import socket_in
from harness.waiting import wait_until

BUILD = build_folder()
PACEMAKER, MYSQL = "--pacemaker" in sys.argv, "--mysql" in sys.argv
PATIENCE = 120
NUMBERS = itertools.count(1)
WORKER = """#!/bin/sh
case $1 in
  meta-data) echo '<resource-agent name="Worker"><version>1.1</version><parameters/><actions/></resource-agent>' ;;
  monitor) test -e /run/worker || exit 7 ;;
  start | stop)
    while test -e /run/hold-$1; do touch /run/in-$1; sleep 0.2; done
    rm -f /run/in-$1 /run/worker
    test $1 = stop || touch /run/worker ;;
esac
"""
FIREWALL = "add table ip own; add chain ip own in { type filter hook input priority 0; }; " \
           "add rule ip own in tcp sport 3306 ct state != established drop"


class Shop(PacemakerGrounds if PACEMAKER else CrmdGrounds):
    product = "mysql" if MYSQL else "mariadb"

    def configuration_tree(self, nodes):
        tree = super().configuration_tree(nodes)
        address = tree.find(".//primitive[@id='vip']")
        ElementTree.SubElement(address.find("instance_attributes"), "nvpair", id="drain", name="drain_timeout",
                               value="30s")
        operations = address.find("operations")
        operations[:] = [each for each in operations if each.get("name") != "stop"]
        ElementTree.SubElement(operations, "op", id="long-stop", name="stop", interval="0", timeout="120s")
        return tree


class Link:
    """A connection to the address, without any timeout."""

    def __init__(self, cluster, tls=False):
        channel = socket_in(cluster.rig.netns("cl"))
        channel.connect((VIP, 3306))
        self.channel = channel.dup()
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
        self.driver = pymysql.connect(user="app", password="app", autocommit=True, defer_connect=True,
                                      ssl=context if tls else None)
        self.driver.connect(channel)

    def run(self, statement):
        with self.driver.cursor() as cursor:
            cursor.execute(statement)
            return cursor.fetchall()

    def begin(self):
        """Begins a transaction, and returns the number of the row that it has inserted."""
        number = next(NUMBERS)
        self.run("BEGIN")
        self.run(f"INSERT INTO demo.ledger (writer, seq, mark) VALUES (0, {number}, 0)")
        return number

    def has(self, number):
        return bool(self.run(f"SELECT 1 FROM demo.ledger WHERE seq = {number}"))

    def was_ended(self, seconds=0):
        """Sends nothing, like a client that waits for an answer."""
        return bool(select.select([self.channel], [], [], seconds)[0])

    def close(self):
        if self.driver.open:
            self.driver.close()
        self.channel.close()


class Clients(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        prefix = f"dr{os.getpid() % 10000}"
        cls.cluster = Shop(BUILD, prefix, BUILD / "drain-logs", *((3000,) if PACEMAKER else ("witness", 3000, 2)))
        cls.addClassCleanup(cls.cluster.stop)
        cls.cluster.build_up()
        cls.rig = cls.cluster.rig
        cls.threads = concurrent.futures.ThreadPoolExecutor()

    def setUp(self):
        for node in self.rig.nodes():
            if self.rig.pid(node) is None:
                self.rig.poweron(node)
        self.wait_for_redundancy()

    def wait_for_redundancy(self):
        self.primary = self.wait(self.cluster.redundant, "a replica in sync")
        self.replica = self.cluster.other(self.primary)
        self.wait(lambda: self.works(self.primary, self.cluster.tool, "mysql", "status"), "both reports")

    def wait(self, condition, what):
        return wait_until(condition, PATIENCE, what, 0.1, self.cluster.summary)

    def works(self, node, *command):
        return self.cluster.at(node, *command, check=False).returncode == 0

    def link(self, **more):
        link = Link(self.cluster, **more)
        self.addCleanup(link.close)
        return link

    def wait_for_takeover(self):
        self.wait(lambda: self.cluster.primary() == self.replica, f"{self.replica} to take over")

    # -- planned moves -----------------------------------------------------------------------------------------------
    def switch(self):
        return self.works(self.primary, self.cluster.tool, "mysql", "switch", "--yes")

    def wait_for_drain(self):
        """Returns when pings are refused."""
        self.wait(lambda: "reject" in self.cluster.at(self.primary, "nft", "list", "ruleset").stdout, "the drain")

    def begin_switchover(self):
        command = self.threads.submit(self.switch)
        self.addCleanup(lambda: self.assertTrue(command.result(PATIENCE)))
        self.wait_for_drain()

    def test_a_drain_loses_no_request(self):
        writer, page, pooled, unused = self.link(), self.link(), [self.link(), self.link(tls=True)], self.link()
        self.assertEqual(pooled[1].run("SHOW STATUS LIKE 'Ssl_version'")[0][1], "TLSv1.3")
        row = writer.begin()
        self.begin_switchover()
        newcomer = self.threads.submit(self.link)
        for each in pooled:
            self.assertRaises(pymysql.OperationalError, each.driver.ping, reconnect=False)
        self.assertFalse(page.has(row))
        self.assertFalse(newcomer.done())
        writer.run("COMMIT")
        writer.close()
        page.close()
        self.assertTrue(newcomer.result(PATIENCE).has(row))
        self.assertEqual(self.cluster.primary(), self.replica)
        self.assertTrue(unused.was_ended())

    def test_a_drain_ends_busy_connections_between_their_transactions(self):
        busy, endless, locker, workers = self.link(), self.link(), self.link(), [self.link(), self.link(tls=True)]
        rows = [each.begin() for each in (*workers, endless)]
        locker.run("SELECT GET_LOCK('job', 0)")
        beginner = self.link()
        beginner.run("BEGIN")  # it has no lock yet
        self.begin_switchover()
        self.assertTrue(busy.was_ended(PATIENCE))
        beginner.run("DO 1")
        beginner.run("COMMIT")
        locker.run("SELECT RELEASE_LOCK('job')")
        for each in workers:
            each.run("COMMIT")
            self.assertRaises(pymysql.OperationalError, each.run, "BEGIN")
        self.assertTrue(locker.was_ended(PATIENCE))
        self.assertTrue(endless.has(rows[-1]))
        self.assertTrue(endless.was_ended(PATIENCE))
        self.wait_for_takeover()
        self.assertEqual([self.link().has(row) for row in rows], [True, True, False])

    def test_a_drain_releases_the_locks_of_a_refused_client(self):
        owner, waiter = self.link(), self.link()
        owner.run("SELECT GET_LOCK('job', 0)")
        self.begin_switchover()
        self.assertRaises(pymysql.OperationalError, owner.driver.ping, reconnect=False)
        self.assertEqual(waiter.run(f"SELECT GET_LOCK('job', {PATIENCE})"), ((1,),))
        waiter.close()

    def test_a_server_that_dies_in_a_drain_is_replaced(self):
        self.link().begin()
        self.addCleanup(self.threads.submit(self.switch).result)
        self.wait_for_drain()
        self.cluster.signal_server(self.primary, signal.SIGKILL)
        self.wait_for_takeover()

    def test_a_frozen_server_is_not_drained_to_the_end(self):
        self.link().begin()
        self.addCleanup(self.threads.submit(self.switch).result)
        self.wait_for_drain()
        self.cluster.signal_server(self.primary, signal.SIGSTOP)
        self.wait(lambda: "no longer offers a drain" in self.cluster.log_of(self.primary), "the drain to end early")

    # -- failures ----------------------------------------------------------------------------------------------------
    def wait_until_listed(self, name, text):
        query = ("attrd_updater", "-Q", "-n", f"{name}-of-{VIP}", "-N", self.replica)
        self.wait(lambda: text in self.cluster.at(self.replica, *query, check=False).stdout, f"{text} in {name}")

    def link_of_known_host(self):
        link, host = self.link(), self.rig.address("cl")
        self.wait_until_listed("client-hosts", host)
        self.wait(lambda: host in (self.cluster.file(self.primary, f"var/lib/systole/client-hosts-of-{VIP}") or ""),
                  "the host on the disk")
        return link

    def test_a_connection_of_the_last_moment_is_reset(self):
        self.link_of_known_host()
        self.cluster.at(self.primary, "sh", "-c",
                        f"kill -STOP $(cut -d' ' -f1 /run/resource-agents/systole-IPaddr-{VIP}.pid)")
        unlisted = self.link()
        self.rig.poweroff(self.primary)
        self.assertTrue(unlisted.was_ended(PATIENCE))

    def test_a_connection_is_reset_through_the_clients_firewall(self):
        self.cluster.at("cl", "nft", FIREWALL)
        self.addCleanup(self.cluster.at, "cl", "nft", "delete table ip own")
        link = self.link()
        self.wait_until_listed("clients", f":{link.channel.getsockname()[1]}")
        self.rig.poweroff(self.primary)
        self.assertTrue(link.was_ended(PATIENCE))

    def test_a_client_that_was_unreachable_is_reset_later(self):
        link = self.link()
        self.wait_until_listed("clients", f":{link.channel.getsockname()[1]}")
        self.cluster.at("cl", "nft", FIREWALL.replace("ct state != established", ""))
        self.rig.poweroff(self.primary)
        self.wait_for_takeover()
        was_reached = link.was_ended(7)  # the first notifications are over by then
        self.cluster.at("cl", "nft", "delete table ip own")
        self.assertEqual((was_reached, link.was_ended(PATIENCE)), (False, True))

    def lose_all_power(self):
        for node in (self.primary, self.replica, self.cluster.witness):
            self.rig.poweroff(node)

    def test_a_connection_is_reset_after_all_nodes_were_off(self):
        link = self.link_of_known_host()
        self.lose_all_power()
        self.assertFalse(link.was_ended())
        self.setUp()
        self.assertTrue(link.was_ended(PATIENCE))

    def test_a_former_owner_that_boots_last_hands_its_clients_over(self):
        link = self.link_of_known_host()
        self.lose_all_power()
        self.rig.disk(self.replica, f"var/lib/systole/client-hosts-of-{VIP}").unlink(missing_ok=True)
        for node in (self.replica, self.cluster.witness):
            self.rig.poweron(node)
        self.wait_for_takeover()
        survivor = self.link()
        self.assertFalse(link.was_ended())
        self.rig.poweron(self.primary)
        self.assertTrue(link.was_ended(PATIENCE))
        survivor.run("SELECT 1")

    # -- services beside the database ----------------------------------------------------------------------------------
    def add_worker(self, leader):
        (agent := self.cluster.stage / "agents/Worker").write_text(WORKER)
        agent.chmod(0o755)
        self.cluster.at("n1", "systole", "add", "agent", "ocf:systole:Worker", "--with", leader, "--guardian-can-stop")
        self.addCleanup(self.works, "n1", "systole", "remove", "Worker")

    def hold(self, node, action):
        self.cluster.at(node, "touch", f"/run/hold-{action}")
        self.addCleanup(self.cluster.at, node, "rm", "-f", f"/run/hold-{action}")

    def fail_over_during(self, action):
        self.cluster.signal_server(self.primary, signal.SIGKILL)
        self.wait_for_takeover()
        self.wait(lambda: self.works(self.primary, "test", "-e", f"/run/in-{action}"), f"the worker's {action}")
        self.assertNotRegex(self.cluster.log_of(self.primary), f"{action} of Worker: (?!rc 0)")
        self.assertFalse(self.works(self.replica, "test", "-e", "/run/worker"))

    def test_a_slow_service_delays_neither_the_promotion_nor_the_rejoin(self):
        self.add_worker("db")
        self.assertNotIn("must wait for", self.cluster.words_of_manager("n1"))
        self.hold(self.primary, "stop")
        self.fail_over_during("stop")
        self.wait_for_redundancy()
        self.cluster.at(self.replica, "rm", "/run/hold-stop")
        self.wait(lambda: self.works(self.primary, "test", "-e", "/run/worker"), "the worker beside the new primary")

    def test_a_starting_service_does_not_delay_a_failover(self):
        self.add_worker("vip")
        self.hold(self.primary, "start")
        self.cluster.at(self.primary, "rm", "/run/worker")
        self.wait(lambda: self.works(self.primary, "test", "-e", "/run/in-start"), "the worker's restart")
        self.fail_over_during("start")

    def test_the_removal_of_a_service_does_not_delay_a_failover(self):
        self.add_worker("db")
        self.hold(self.primary, "stop")
        removal = self.threads.submit(self.works, "n1", "systole", "remove", "Worker")
        self.wait(lambda: self.works(self.primary, "test", "-e", "/run/in-stop"), "the worker's stop")
        self.fail_over_during("stop")
        self.cluster.at(self.primary, "rm", "/run/hold-stop")
        self.assertTrue(removal.result(PATIENCE))

    def test_the_estimate_counts_a_service_that_must_stop_first(self):
        self.add_worker("db")
        self.cluster.at("n1", "cibadmin", "--modify", "--xml-text",
                        '<rsc_order id="db-clone-before-Worker" symmetrical="true"/>')
        self.wait(lambda: "must wait for the stop of Worker" in self.cluster.words_of_manager("n1"), "the estimate")
        self.assertGreater(self.cluster.status("n1", PATIENCE)["databases"][0]["failover_s"], 100)


if __name__ == "__main__":
    unittest.main(argv=[word for word in sys.argv if word not in ("--pacemaker", "--mysql")], verbosity=2)
