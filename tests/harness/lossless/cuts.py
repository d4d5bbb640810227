# SPDX-License-Identifier: GPL-2.0-or-later
"""Scenarios in which links fail."""
import time

from harness import sabotage
from harness.lossless import harm
from harness.lossless.trial import REDUNDANCY_LIMIT, SERVES_LIMIT
from harness.waiting import wait_until

SHORT, LONG = 3.0, 10.0  # s
RETURNS = 3


def cut_replication_then_power_off(trial):
    """The replica falls behind while the cluster's own links work. Then it is the only database left."""
    trial.harm()
    with harm.replication_cut(trial):
        trial.hold(SHORT)
        trial.power_off(trial.primary)
    trial.someone_serves([trial.replica])
    trial.hold(3)
    trial.power_on(trial.primary)
    trial.healed()


def waiting_commits(trial):
    """Clients still reach a primary whose commits wait, and which cannot take its replica out of sync. They must not
    read these commits, nor anything from that node once the replica has taken over."""
    trial.harm()
    sabotaged = trial.cluster.sabotage == sabotage.AFTER_COMMIT
    if sabotaged:
        reveal_waiting_commit(trial)
    harm.isolate(trial, trial.primary)
    trial.someone_serves([trial.replica], REDUNDANCY_LIMIT if sabotaged else SERVES_LIMIT)
    trial.hold(1)
    trial.power_off(trial.primary)
    harm.heal_replication(trial)
    trial.cluster.rig.unblock()
    trial.power_on(trial.primary)
    trial.healed()


def reveal_waiting_commit(trial):
    """Cuts only replication at first, because on a busy machine the lease could expire before a client has read."""
    sabotage.commit_before_waiting(trial.cluster, trial.primary)
    harm.cut_replication(trial)
    since = time.monotonic()
    wait_until(lambda: trial.lists.has_read_append(since), REDUNDANCY_LIMIT, "a read of a commit that waits")


def cut_everything(trial):
    """The primary's machine is cut off from all nodes, clients and the gateway."""
    trial.harm()
    trial.cluster.rig.cut(trial.primary)
    trial.someone_serves([trial.replica], trial.stretched(LONG))
    trial.hold(max(0.0, trial.began + trial.stretched(LONG) - time.monotonic()))
    trial.cluster.rig.heal(trial.primary)
    trial.healed()


def isolated_returns(trial):
    """The primary is cut off from all nodes, but not from its clients, and returns; three times."""
    trial.harm()
    for turn in range(RETURNS):
        if turn > 0:
            trial.wait_for_redundancy(60)
            trial.hold(2)
        harm.isolate(trial, trial.primary)
        trial.hold(trial.stretched(LONG))
        trial.cluster.rig.unblock()
        trial.healed()


def kill_query(trial):
    """KILL QUERY on a commit that waits for the replica makes the server answer OK. The agent must report that."""
    trial.harm()
    with harm.patient_writers(trial, 4):
        trial.hold(1)
        with harm.replication_cut(trial):
            trial.hold(0.5)
            answered = harm.patient_answers(trial)
            for _ in range(3):
                kill_waiting(trial)
                trial.hold(0.1)
            count_alone(trial, harm.patient_answers(trial) - answered)
            trial.hold(3)
            trial.hear()
    trial.healed()


def count_alone(trial, answers):
    """Counts writes that were acknowledged without a replica, unless the record allows that."""
    record = trial.cluster.record()
    released = record is not None and record.get("s") == "-"
    trial.alone = 0 if released else answers
    why = "the record says that no replica is in sync" if released else "the record still names the replica as in sync"
    trial.note(f"{answers} writes were acknowledged after KILL QUERY while the replica was cut off; {why}")


def kill_waiting(trial):
    """Kills the waiting commits, as an administrator may do with a hanging statement."""
    waiting = trial.cluster.sql(trial.primary, "SELECT id FROM information_schema.processlist WHERE user='app' AND "
                                               "state LIKE '%semi-sync ACK%'")
    for row in waiting or []:
        trial.cluster.sql(trial.primary, f"KILL QUERY {row[0]}")
