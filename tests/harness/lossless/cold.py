# SPDX-License-Identifier: GPL-2.0-or-later
"""Scenarios in which both machines are off and return in different orders."""
from harness.lossless import harm
from harness.lossless.trial import REDUNDANCY_LIMIT
from harness.waiting import wait_until

ALONE = 25.0   # s for which a node runs alone
APART = 8.0    # s between the starts of the two nodes


def old_primary_alone(trial):
    """A is off, B is promoted and accepts writes, B is off, A returns alone with old data, and then B returns."""
    trial.harm()
    trial.power_off(trial.primary)
    newer = trial.someone_serves([trial.replica])
    trial.hold(3)
    if newer:
        trial.served = None  # from here on, only the next answer counts
    trial.power_off(trial.replica)
    trial.hold(1)
    trial.power_on(trial.primary)
    trial.note(f"{trial.primary} has returned alone")
    alone = trial.someone_serves([trial.primary], ALONE)
    if alone is None:
        trial.served = None if newer else False
    trial.power_on(trial.replica)
    trial.healed()


def both_off(trial):
    trial.harm()
    trial.power_off(trial.primary, trial.replica)
    trial.hold(2)


def primary_first(trial):
    both_off(trial)
    trial.power_on(trial.primary)
    trial.hold(APART)
    trial.power_on(trial.replica)
    trial.healed()


def replica_first(trial):
    both_off(trial)
    trial.power_on(trial.replica)
    trial.hold(APART)
    trial.power_on(trial.primary)
    trial.healed()


def primary_resumes_ahead(trial):
    """Crash recovery commits what the replica has never received. Once clients can read that, the replica must no
    longer take over without it."""
    cluster = trial.cluster
    trial.harm()
    harm.cut_replication(trial)
    trial.hold(0.3)
    trial.power_off(trial.primary, trial.replica)
    trial.power_on(trial.primary, trial.replica)
    harm.cut_replication(trial)
    resumed = wait_until(cluster.primary, REDUNDANCY_LIMIT, "a primary", 0.1)
    if wait_until(cluster.record, REDUNDANCY_LIMIT, "the record")["s"] != "-":
        trial.wrong(f"{resumed} serves although its replica, which it cannot reach, may still take over")
    trial.hold(0.5)
    trial.power_off(resumed)
    trial.someone_serves(cluster.others(resumed))
    harm.heal_replication(trial)
    trial.power_on(resumed)
    trial.healed()
