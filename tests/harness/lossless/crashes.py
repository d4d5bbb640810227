# SPDX-License-Identifier: GPL-2.0-or-later
"""Scenarios in which servers crash and machines lose power."""
import time

from harness.lossless import harm
from harness.lossless.trial import SERVES_LIMIT
from harness.waiting import wait_until

DRAIN = 10.0     # s of writes that are received but not applied
STILL_HELD = 6.0  # s for which the replica stays blocked after the loss of its primary
AWAY = 12.0      # s


def kill_primary_server(trial):
    """The cluster manager may restart the server or promote the other one."""
    trial.harm()
    harm.kill_server(trial, trial.primary)
    trial.healed()
    trial.someone_serves(trial.cluster.names)


def power_off_primary(trial):
    trial.harm()
    trial.power_off(trial.primary)
    trial.someone_serves([trial.replica])
    trial.hold(3)
    trial.power_on(trial.primary)
    trial.healed()


def shut_down_primary(trial):
    """The second time, the node does not lead the cluster: Pacemaker then lets it go before the promotion."""
    trial.harm()
    node = trial.primary
    for _ in range(2):
        if trial.primary != node:
            trial.cluster.move(trial.primary, node)
            wait_until(lambda: trial.cluster.redundant() == node, 60, "the switchover", 0.1, trial.cluster.summary)
            trial.cluster.move_is_over(node)
            trial.wait_for_redundancy(SERVES_LIMIT)
        manager = trial.cluster.at(node, "pgrep", "-ox", "pacemakerd|crmd").stdout.strip()
        trial.cluster.at(node, "sh", "-c", f"kill {manager} && timeout 120 tail -s 0.05 --pid {manager} -f /dev/null")
        trial.power_off(node)
        if not trial.someone_serves([trial.replica]):
            trial.wrong(f"{trial.replica} did not take over after the shutdown of {node}")
        trial.power_on(node)
        trial.await_return()
        trial.wait_for_redundancy(SERVES_LIMIT)
    trial.healed()


def power_off_replica(trial):
    """Writers wait until the primary may continue alone."""
    trial.harm()
    trial.power_off(trial.replica)
    trial.hold(1)
    trial.someone_serves([trial.primary])
    trial.hold(5)
    trial.power_on(trial.replica)
    trial.healed()


def freeze_replica_server(trial):
    before = trial.servers(trial.primary)
    trial.harm()
    with harm.frozen_server(trial, trial.replica):
        trial.hold(1)
        trial.someone_serves([trial.primary], AWAY)
        trial.hold(max(0.0, trial.began + AWAY - time.monotonic()))
    trial.healed()
    trial.steady_since(before)


def flap_replica_server(trial):
    """Kills the server five times in 20 s: every 4 s, or as soon as it runs again."""
    before = trial.servers(trial.primary)
    trial.harm()
    kills, due = 0, trial.began
    while time.monotonic() < trial.began + 20:
        if time.monotonic() >= due and trial.cluster.server(trial.replica) is not None:
            harm.kill_server(trial, trial.replica)
            kills, due = kills + 1, time.monotonic() + 4
        trial.hold(0.1)
    trial.healed()
    trial.note(f"killed {kills} times")
    trial.steady_since(before)


def freeze_primary_server(trial):
    trial.harm()
    with harm.frozen_server(trial, trial.primary):
        trial.someone_serves(trial.cluster.names)  # this may be the same node with a restarted server
        trial.hold(max(0.0, trial.began + AWAY - time.monotonic()))
    trial.healed()


def kill_both_servers(trial):
    trial.harm()
    harm.kill_server(trial, trial.primary, trial.replica)
    trial.healed()


def blocked_replica(trial):
    """Lets the replica receive writes without applying them. Returns the name of the lock."""
    trial.harm()
    lock = harm.lock_table(trial, trial.replica, "READ", DRAIN + 60)
    harm.backlog(trial, trial.replica, DRAIN)
    return lock


def drain(trial):
    """The primary's machine loses power. The replica must first apply the received writes, and cannot do so yet."""
    lock = blocked_replica(trial)
    trial.power_off(trial.primary)
    trial.hold(trial.stretched(STILL_HELD))
    harm.release(trial, lock)
    trial.someone_serves([trial.replica], 2 * SERVES_LIMIT)
    trial.hold(3)
    trial.power_on(trial.primary)
    trial.healed()


def drain_restart(trial):
    """The same, and the replica's server is killed right after the power-off, before it has applied the writes."""
    lock = blocked_replica(trial)
    trial.power_off(trial.primary)
    harm.kill_server(trial, trial.replica)
    harm.release(trial, lock)
    trial.someone_serves([trial.replica], 2 * SERVES_LIMIT)
    trial.hold(3)
    trial.power_on(trial.primary)
    trial.healed()


def drain_restarted(trial):
    """The replica's server is killed and restarted. As soon as it answers, the primary's machine loses power."""
    lock = blocked_replica(trial)
    pid = trial.cluster.server(trial.replica)
    harm.kill_server(trial, trial.replica)
    harm.release(trial, lock)
    wait_until(lambda: trial.cluster.server(trial.replica) not in (None, pid) and trial.rows(trial.replica)
               is not None, 30, f"{trial.replica}'s server to be restarted", 0.02)
    trial.power_off(trial.primary)
    trial.someone_serves([trial.replica], 2 * SERVES_LIMIT)
    trial.hold(3)
    trial.power_on(trial.primary)
    trial.healed()


def broken_replica(trial):
    """The applier stops with an error while the replica still receives writes. Then the primary's machine loses
    power."""
    ahead = int(trial.ask(trial.primary, "SELECT MAX(id) FROM demo.ledger")[0][0]) + 200
    trial.force(trial.replica, f"SET sql_log_bin=0; INSERT INTO demo.ledger VALUES ({ahead}, 9000, 1, 1)")
    trial.harm()
    wait_until(lambda: trial.cluster.role(trial.replica) != "replica", 20, "the applier to stop", 0.1)
    trial.hold(3)
    trial.power_off(trial.primary)
    trial.someone_serves([trial.replica])
    trial.hold(3)
    # An administrator fixes the error before the machine returns.
    repair = f"SET sql_log_bin=0; DELETE FROM demo.ledger WHERE id={ahead} AND writer=9000"
    trial.cluster.sql(trial.replica, trial.cluster.forced(repair))
    trial.power_on(trial.primary)
    trial.healed()
