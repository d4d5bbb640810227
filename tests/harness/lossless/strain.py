# SPDX-License-Identifier: GPL-2.0-or-later
"""Scenarios in which servers are busy, full or switched over, but do not fail."""
import contextlib
import threading
import time

from harness import small_var
from harness.lossless import harm
from harness.waiting import wait_until

BUSY = 15.0  # s
STARTED = 40.0  # s
CONNECTIONS = 220  # more than the server allows
MOVES_SHORT, MOVES_FULL = 3, 50
KILL_STEP, KILL_SPAN = 0.037, 0.8  # s; each switchover is disturbed at another moment


def switch_overs(trial, beside=lambda turn: contextlib.nullcontext()):
    """Planned switchovers under load, in both directions."""
    trial.harm()
    gaps, here = [], trial.primary
    count = MOVES_FULL if trial.full else MOVES_SHORT
    for turn in range(count):
        there, begin = trial.cluster.in_sync(here), time.monotonic()
        with beside(turn):
            trial.cluster.move(here, there)
        wait_until(lambda: trial.cluster.redundant() == there, 60,
                   f"{there} to be the primary", 0.1, trial.cluster.summary)
        trial.cluster.move_is_over(there)
        trial.hold(1)
        gaps.append(round(trial.cluster.gap(begin, time.monotonic()) * 1000))
        here = there
    trial.healed()
    gaps.sort()
    median = gaps[len(gaps) // 2]
    trial.note(f"{count} switchovers, without a write for {gaps[0]} to {gaps[-1]} ms, median {median} ms")


def switch_overs_without_helpers(trial):
    """The same, and the helpers on all nodes are killed at a different moment of each switchover."""
    delays = [(turn * KILL_STEP) % KILL_SPAN for turn in range(MOVES_FULL)]
    killed = []

    @contextlib.contextmanager
    def killing(turn):
        timer = threading.Timer(delays[turn if trial.full else turn * 5], harm.kill_helpers, (trial, killed))
        timer.start()
        try:
            yield
        finally:
            timer.join()

    switch_overs(trial, killing)
    trial.note(f"{len(killed)} helpers were killed")


def replica_in_standby(trial):
    """The database is stopped on all nodes, while there is no primary. When it starts again, the replica's node is in
    standby, so that nothing of the agent runs there that could release the primary."""
    trial.harm()
    want_database(trial, "Unpromoted")
    trial.hold(3)
    want_database(trial, "Stopped")
    wait_until(lambda: not any(trial.servers().values()), 60, "the end of all servers", 0.2)
    standby = ["crm_attribute", "--node", trial.replica, "--name", "standby"]
    trial.cluster.at(trial.primary, *standby, "--update", "on")
    want_database(trial, "Started")
    trial.someone_serves([trial.primary], STARTED)
    trial.cluster.at(trial.primary, *standby, "--delete")
    trial.healed()


def want_database(trial, role):
    wanted = (f'<clone id="db-clone"><meta_attributes id="db-wanted"><nvpair id="db-wanted-role" name="target-role" '
              f'value="{role}"/></meta_attributes></clone>')
    trial.cluster.at(trial.primary, "cibadmin", "--modify", "--allow-create", "--scope", "resources", "--xml-text",
                     wanted)


def too_many_connections(trial):
    """Idle clients occupy all connections. New clients are refused, and connected ones continue."""
    before = trial.servers()
    trial.harm()
    with harm.idle_clients(trial, CONNECTIONS):
        trial.hold(BUSY)
    trial.steady_since(before)
    trial.healed()


def metadata_lock(trial):
    """A session locks the table on the primary. Writers wait, and the cluster must do nothing."""
    before = trial.servers()
    trial.harm()
    lock = harm.lock_table(trial, trial.primary, "WRITE", BUSY + 30)
    trial.hold(BUSY)
    trial.steady_since(before)
    harm.release(trial, lock)
    trial.healed()


def disk_full(trial):
    """The primary's disk is full, also for the binary log. After some time there is free space again."""
    trial.harm()
    small_var.fill(trial.cluster.rig, trial.primary)
    trial.hold(3)
    trial.someone_serves(trial.cluster.names)
    trial.hold(BUSY)
    small_var.free(trial.cluster.rig, trial.primary)
    trial.healed()
