#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Twelve incidents, each in a new cluster. `systole events` must tell the facts, and no mail may be repeated.

usage: incidents.py BUILD [NAME…]. The texts stay in BUILD/incidents, for people to read."""
import concurrent.futures
import re
import sys
import time

from harness import inbox, mariadb, small_var
from harness.cluster import VIP
from harness.page import PageCluster
from harness.programs import build_folder
from harness.waiting import Failure, wait_until

BUILD = build_folder()
PATIENCE = 600
INCIDENTS = []


def incident(*facts):
    """facts: regular expressions, in which {primary} and {replica} are the nodes before the incident."""
    return lambda cause: INCIDENTS.append((cause, facts))


def kill_server(cluster, node):
    cluster.rig.signal(cluster.server(node), 9)


def add_option(cluster, node, line):
    with open(cluster.rig.disk(node, "etc/mysql/my.cnf"), "a") as file:
        print(line, file=file)


@incident("{primary} was lost", "db became the primary on {replica}", r"out of service for \d", "check {primary}")
def primary_loses_power(cluster, primary, _):
    cluster.rig.poweroff(primary)


@incident("{replica} was lost", r"could not write for \d", "check {replica}")
def replica_loses_power(cluster, _, replica):
    cluster.rig.poweroff(replica)


@incident("db failed on {primary}", r"out of service for \d", "is in sync", "All is well")
def server_is_killed(cluster, primary, _):
    kill_server(cluster, primary)


@incident("db on {replica}.*(1146|demo.ledger)")
def replica_error(cluster, _, replica):
    cluster.sql(replica, "SET sql_log_bin=0; DROP TABLE demo.ledger", 60)


@incident("{primary}.*(cannot write to its disk|is full|error 28)", "db became the primary on {replica}", "df -h")
def full_disk(cluster, primary, _):
    small_var.fill(cluster.rig, primary)


@incident("{replica}.*nearly full", "make room")
def filling_disk(cluster, _, replica):
    cluster.at(replica, "sh", "-c", "fallocate -l $(($(df -m --output=avail /var | tail -1) - 10))M /var/filler")


@incident(r"n\d: link 1 to n\d is dead", "cable")
def cut_link(cluster, _, replica):
    cluster.rig.cut(replica, 1)


@incident("db failed on {replica}.*max_conections", "systole cleanup db")
def bad_configuration(cluster, _, replica):
    add_option(cluster, replica, "max_conections = 300")
    kill_server(cluster, replica)


@incident("certificate of db on {replica} expires", "FLUSH LOCAL SSL")
def certificate_expires(cluster, _, replica):
    cluster.at(replica, "sh", "-ec", "cd /etc/mysql; openssl pkey -in server.pem >new.pem;"
               "openssl x509 -in server.pem -key server.pem -days 5 >>new.pem; cp new.pem server.pem")
    cluster.sql(replica, "FLUSH LOCAL SSL", 60)


@incident(r"\d\d  n\d: .*ping", "router")
def silent_ping_target(cluster, *_):
    cluster.at("gw", "sysctl", "net.ipv4.icmp_echo_ignore_all=1")


@incident("db on {primary}: .*lock of all tables", "SHOW PROCESSLIST")
def backup_locks_tables(cluster, primary, _):
    cluster.background("backup", primary, *mariadb.MARIADB, "-e", "FLUSH TABLES WITH READ LOCK; DO SLEEP(3000)")


@incident("db on {primary}: .*helper.*restarted", "vip.* on {primary}.*" + VIP, "All is well")
def helper_stops_and_address_vanishes(cluster, primary, _):
    cluster.at(primary, "sh", "-c", "kill -STOP $(cut -d' ' -f1 /run/resource-agents/*db*helper*pid)")
    cluster.at(primary, "ip", "address", "del", f"{VIP}/24", "dev", "eth0")


def start(cluster, name):
    """Returns the primary of a cluster that sends mails, and whose clients write."""
    cluster.links = 2
    if "ping" in name:
        cluster.quorum = f"    mode: ping\n    ping_target: {cluster.rig.address('gw')}\n"
    cluster.prepare()
    cluster.make_databases()
    for node in cluster.names:
        if "disk" in name:
            small_var.give(cluster.rig, node, 300)
        if "certificate" in name:
            # Self-signed certificates with different keys would be a problem of their own.
            if node == "n1":
                cluster.make_certificate(node, "/etc/mysql/server.pem", days=90)
            cluster.rig.disk(node, "etc/mysql/server.pem").write_text(cluster.file("n1", "etc/mysql/server.pem"))
            add_option(cluster, node, "ssl-cert = /etc/mysql/server.pem\nssl-key = /etc/mysql/server.pem")
    cluster.client("inbox", inbox.__file__)
    primary = cluster.start()
    cluster.start_writers(writers=1, rate=5)
    cluster.at("n1", "systole", "alert", "add", "ann@example.org", "--smtp", f"smtp://{cluster.rig.address('cl')}:2525")
    wait_until(lambda: all('"reported"' in cluster.at(n, "systole", "events", "--json").stdout for n in cluster.names),
               PATIENCE, "systole-alerts to know its recipient", 0.5)
    time.sleep(4)  # a pause separates the incident from the story of the start
    return primary


def play(number, cause, facts):
    cluster = PageCluster(BUILD, f"inc{number}x")
    try:
        primary = start(cluster, cause.__name__)
        replica, since = cluster.other(primary), time.strftime("%F %T")
        cause(cluster, primary, replica)

        def missing():
            node = replica if cluster.rig.pid(replica) else primary
            text = cluster.at(node, "systole", "events", "--verbose", "--since", since).stdout
            (BUILD / f"incidents/{number:02}.txt").write_text(text)
            return [fact for fact in facts if not re.search(fact.format(primary=primary, replica=replica), text)]

        wait_until(lambda: not missing(), PATIENCE, "the facts in the events", 1, missing)
        wait_until(lambda: inbox.received(cluster, "mail"), PATIENCE, "a mail", 1)
        time.sleep(75)  # longer than the pause after a mail
        missing()
        mails = inbox.received(cluster, "mail")
        (BUILD / f"incidents/{number:02}.mail").write_text("\n".join(mails))
        # At most: the outage, its end, and the return of the redundancy.
        subjects = re.findall("^Subject: (.*)", "\n".join(mails), re.MULTILINE)
        mails_max = 3 if any("SERVICE" in subject for subject in subjects) else 1
        if len(mails) > mails_max or len(set(subjects)) < len(mails):
            raise Failure(f"too many mails: {subjects}")
    finally:
        cluster.stop()


def main():
    (BUILD / "incidents").mkdir(exist_ok=True)
    with concurrent.futures.ThreadPoolExecutor(4) as pool:
        runs = {cause.__name__: pool.submit(play, number, cause, facts)
                for number, (cause, facts) in enumerate(INCIDENTS, 1) if cause.__name__ in sys.argv or not sys.argv[1:]}
        for name, run in runs.items():
            print(f"{name}: {run.exception() or 'ok'}", flush=True)
    return 0 if runs and not any(run.exception() for run in runs.values()) else 1


sys.exit(main())
