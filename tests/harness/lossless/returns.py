# SPDX-License-Identifier: GPL-2.0-or-later
"""Scenarios in which the replica has errant transactions or lost its data, and must become equal to the primary
again."""
import os
import pathlib
import shutil
import signal

from harness.lossless.thirds import never_promoted
from harness.lossless.trial import REDUNDANCY_LIMIT
from harness.waiting import Failure, wait_until

NOTICED_LIMIT = 40.0  # s until the replica's applier stops at an errant transaction
REMOVED_LIMIT = 30.0  # s
ARCHIVES = "/var/lib/systole/rejoin"
TABLE = ["CREATE TABLE demo.mine (a INT PRIMARY KEY) SELECT 1 AS a"]
GIVERS = ("mariadb-backup",)


def errant_rows(trial):
    """A user with all privileges writes rows to the replica. They can be rolled back."""
    before = archives(trial)
    write_to_replica(trial, ["INSERT INTO demo.ledger (writer, seq, mark) SELECT 990, seq, 0 FROM demo.ledger LIMIT 5",
                             "UPDATE demo.ledger SET seq = seq + 1000000 WHERE writer = 990",
                             "DELETE FROM demo.ledger WHERE writer <> 990 ORDER BY id LIMIT 3"])
    one_archive(trial, before)


def errant_table(trial):
    """A user creates a table on the replica. That cannot be rolled back, so the replica needs a new copy."""
    before = archives(trial)
    write_to_replica(trial, TABLE)
    copied(trial, before)


def donor_dies(trial):
    """The same, but the sender of the first copy is killed, and during the second copy its machine loses power."""
    before = archives(trial)
    trial.harm()
    trial.force(trial.replica, "; ".join(TABLE))
    if trial.cluster.is_mysql:
        trial.cluster.sql(trial.primary, f"KILL {donor_thread(trial)}")
        donor_thread(trial)
    else:
        os.kill(donor_pid(trial), signal.SIGKILL)
        os.kill(donor_pid(trial), signal.SIGSTOP)
        trial.hold(0.3)
    trial.power_off(trial.primary)
    never_promoted(trial, trial.replica, 8)
    trial.power_on(trial.primary)
    trial.healed()
    trial.await_return()
    copied(trial, before)


def donor_thread(trial):
    """Waits for the session that sends a clone, and returns its id."""
    question = "SELECT id FROM information_schema.processlist WHERE command = 'clone'"
    return wait_until(lambda: trial.cluster.sql(trial.primary, question), REDUNDANCY_LIMIT, "a clone", 0.005)[0][0]


def donor_pid(trial):
    """Waits for the program that reads the primary's database for a copy, and returns its PID."""
    def found():
        for pid in trial.cluster.rig.node_pids(trial.primary):
            try:
                if pathlib.Path(f"/proc/{pid}/comm").read_text().strip() in GIVERS:
                    return int(pid)
            except OSError:
                pass
        return None

    return wait_until(found, NOTICED_LIMIT, f"{trial.primary} to send a copy", 0.005)


def empty_disk(trial):
    """The replica's machine gets an empty disk. The node must get a new copy automatically."""
    before = trial.servers(trial.primary)
    trial.harm()
    trial.power_off(trial.replica)
    trial.hold(5)
    place = trial.cluster.rig.disk(trial.replica, "var/lib/mysql")
    for entry in place.iterdir():
        shutil.rmtree(entry) if entry.is_dir() else entry.unlink()
    trial.power_on(trial.replica)
    trial.healed()
    trial.await_return()
    trial.steady_since(before)
    nothing_beside(trial)


def copied(trial, before):
    """Checks that the replica has only the primary's tables, and one archive for its errant transactions."""
    if trial.ask(trial.replica, "SHOW TABLES IN demo LIKE 'mine'"):
        trial.wrong(f"{trial.replica} still has the table that the primary never had")
    one_archive(trial, before)
    nothing_beside(trial)


def archives(trial):
    return trial.cluster.at(trial.replica, "ls", ARCHIVES, check=False).stdout.split()


def one_archive(trial, before):
    new = sorted(set(archives(trial)) - set(before))
    trial.note(f"{trial.replica} has the archive {', '.join(new)}")
    if len(new) != 1:
        trial.wrong(f"{trial.replica} has {len(new)} new archives, not one")


def nothing_beside(trial):
    """Checks that the replaced database is removed. One of the next monitors does that."""
    def left():
        return trial.cluster.at(trial.replica, "sh", "-c", "ls -d /var/lib/mysql.systole-*", check=False).stdout.split()

    try:
        wait_until(lambda: not left(), REMOVED_LIMIT, "the replaced database to be removed", 0.5)
    except Failure:
        trial.wrong(f"{trial.replica} still has {', '.join(left())}")


def write_to_replica(trial, statements):
    before = trial.servers(trial.primary)
    trial.harm()
    trial.force(trial.replica, "; ".join(statements))
    wait_until(lambda: trial.cluster.role(trial.replica) != "replica", NOTICED_LIMIT,
               f"{trial.replica}'s applier to stop", 0.1)
    trial.healed()
    trial.await_return()
    trial.steady_since(before)
