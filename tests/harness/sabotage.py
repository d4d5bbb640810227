# SPDX-License-Identifier: GPL-2.0-or-later
"""Ways to lose data on purpose, to show that the tests detect it. They change the cluster from outside, as a careless
person could. The product itself has no such functions."""
from harness.mariadb import MARIADB
from harness.waiting import wait_until

# Replaces the agent on every node. Before the real agent promotes, the wrapper drops the writes that were received but
# not yet applied. The agent's helper would notice that, and prevent the promotion.
NO_DRAIN_WRAPPER = """#!/bin/sh
if [ "$1" = promote ]; then
  read -r helper _ </run/resource-agents/systole-mysql-db.helper.pid; kill -STOP "$helper"
  sql() { timeout 30 mariadb --no-defaults -S /run/mysqld/mysqld.sock -Ne "$1"; }
  sql 'STOP SLAVE; RESET SLAVE ALL' &  # it waits for the applier, which ends one transaction when its lock is gone
  until sql "SELECT info FROM information_schema.processlist" | grep -qx 'STOP SLAVE' || ! kill -0 $!; do :; done
  sql "KILL $(sql "SELECT id FROM information_schema.processlist WHERE info LIKE 'DO SLEEP%'")"
  wait
fi
exec "$0-real" "${0##*/}" "$@"  # the program works as the agent whose name is its first argument
"""

# The monitor of a sabotaged primary freezes the helper, which would set the wait point back, and only reports its role.
# The real monitor would replace that helper.
AFTER_COMMIT = "after-commit"
AFTER_COMMIT_WRAPPER = """#!/bin/sh
if [ "$1" = monitor ] && [ -e /run/after-commit ]; then
  read -r helper _ </run/resource-agents/systole-mysql-db.helper.pid
  kill -STOP "$helper" && echo frozen >/run/after-commit
  exit 8
fi
exec "$0-real" "${0##*/}" "$@"
"""
WRAPPERS = {"no-drain": NO_DRAIN_WRAPPER, AFTER_COMMIT: AFTER_COMMIT_WRAPPER}

# The agent's helper is stopped, because it would hold the writes and take the replica out of sync.
KEEP_ASYNC = """while :; do
  read -r helper _ </run/resource-agents/systole-mysql-db.helper.pid; kill -STOP "$helper"
  mariadb --no-defaults -S /run/mysqld/mysqld.sock -e 'SET GLOBAL rpl_semi_sync_master_enabled=OFF'
  sleep 0.05
done"""

KEEP_WRITABLE = """while :; do
  mariadb --no-defaults -S /run/mysqld/mysqld.sock -e 'SET GLOBAL read_only=OFF'
  ip addr add {vip}/24 dev eth0
  sleep 0.05
done"""

ABOUT = {
    "async": "the primary no longer waits for its replica, and the last second of writes is lost with it",
    "no-drain": "the replica is promoted without applying what it has received",
    "two-writers": "the replica becomes writable and gets the address, too, like the primary",
}


def wrappers(kind):
    return {"mysql": WRAPPERS[kind]} if kind in WRAPPERS else {}


def commit_before_waiting(cluster, primary):
    """Lets clients read a commit that still waits for the replica. No acknowledged write is lost by that."""
    cluster.at(primary, "touch", "/run/after-commit")
    wait_until(lambda: cluster.at(primary, "cat", "/run/after-commit").stdout, 120, "the helper to be frozen", 0.2)
    cluster.at(primary, "timeout", "60", *MARIADB, "-e",
               cluster.worded("SET GLOBAL rpl_semi_sync_master_wait_point=AFTER_COMMIT"))


def drop_replication(cluster, replica, primary):
    """Drops the replication traffic to the replica, but not the cluster's own packets."""
    rules = (f"table inet sabotage {{\n chain input {{\n  type filter hook input priority 0;\n"
             f"  ip saddr {cluster.rig.address(primary)} tcp sport {{ 3306, 3307 }} drop\n }}\n}}\n")
    cluster.at(replica, "nft", "-f", "-", data=rules)


def hold_applier(cluster, replica, seconds):
    """Keeps the replica from applying received writes for some seconds."""
    cluster.background(f"hold-{replica}", replica, *MARIADB, "-e",
                       f"LOCK TABLES demo.ledger WRITE; DO SLEEP({seconds})")

