# SPDX-License-Identifier: GPL-2.0-or-later
"""Scenarios with three databases, of which one replica at a time is in sync. The other replica is called the third.

A cluster of three nodes accepts no writes while two of them are off, so the first lost node returns before the next one
is lost."""
import contextlib
import time

from harness.lossless import harm
from harness.mariadb import MARIADB
from harness.rig import RigError
from harness.waiting import Failure, wait_until

MOMENT = 0.5       # s, shorter than the time after which the primary continues without its replica
SHORT = 3.0        # s for which the third receives nothing
HELD = 6.0         # s of writes that are received but not applied
NO_MAJORITY = 5.0  # s for which only the third runs
MAJORITY = 20.0    # s for which it has a majority, but no other database runs
MOVE_LIMIT = 60.0  # s until the third is brought in sync
RETURNED = 15.0    # s for which a returned replica is observed
INSTANT = 1.0      # s for which two replicas may acknowledge while the setting changes
STATUS = ("timeout", "10", "systole", "mysql", "status")


@contextlib.contextmanager
def disks_away(trial, *nodes):
    """Removes the databases of nodes that are off, and restores them at the end. A file in the place of each database
    prevents the node from creating a new one."""
    places = [trial.cluster.rig.disk(node, "var/lib/mysql") for node in nodes]
    for place in places:
        place.rename(place.with_name("mysql.away"))
        place.touch()
    try:
        yield
    finally:
        for place in places:
            place.unlink()
            place.with_name("mysql.away").rename(place)
        trial.cluster.forget_failures(trial.third)


def never_promoted(trial, node, seconds):
    """Checks for some seconds that the node is not promoted. A promotion is a fault even if no write is lost."""
    end = time.monotonic() + seconds
    while time.monotonic() < end:
        if trial.cluster.sql(node, "SELECT @@global.read_only") == [["0"]]:
            trial.wrong(f"{node} was promoted ({record_words(trial, node)})")
            return trial.look_for_stale(node)
        time.sleep(0.2)


def record_words(trial, node):
    record = trial.cluster.record(node) or {}
    return " ".join(f"{name}={value}" for name, value in record.items()) or "no record"


def says_why(trial, node):
    """Checks that `systole mysql status` explains why the node is not promoted."""
    said = trial.cluster.at(node, *STATUS, check=False).stdout
    reasons = [line.strip() for line in said.splitlines() if "authoritative data" in line or "may lack" in line]
    if reasons:
        trial.note(f"{node} says: {reasons[0]}")
    else:
        trial.wrong(f"{node} does not explain why it is not promoted: {' / '.join(said.split(chr(10)))[-300:]}")


def lacks_writes(trial, node):
    """Checks that the node lacks acknowledged writes, because otherwise the scenario would prove nothing."""
    audit = trial.cluster.verify(settle=0, nodes=[node]).get(node)
    if not audit or not audit["lost"]:
        raise Failure(f"{node} lacks no acknowledged write, or does not answer")
    trial.note(f"{node} lacks {audit['lost']:,} acknowledged writes")


def waits(trial):
    """The primary and the in-sync replica lose power, and the third lacks their last writes. Their machines return
    before their disks do, and so give the third a majority."""
    trial.harm()
    with harm.replication_cut(trial, [trial.third]):
        trial.hold(SHORT)
        trial.power_off(trial.primary, trial.replica)
    with disks_away(trial, trial.primary, trial.replica):
        never_promoted(trial, trial.third, NO_MAJORITY)
        trial.power_on(trial.primary, trial.replica)
        never_promoted(trial, trial.third, MAJORITY)
        lacks_writes(trial, trial.third)
        says_why(trial, trial.third)
    trial.served = False
    trial.healed()


def position(trial, node, name):
    """Returns the number of the last transaction that the replica has received (Gtid_IO_Pos) or applied
    (gtid_slave_pos)."""
    if name == "gtid_slave_pos":
        text = trial.ask(node, "SELECT @@global.gtid_slave_pos")[0][0]
    else:
        rows = trial.cluster.at(node, "timeout", "3", *MARIADB, "-e", "SHOW SLAVE STATUS\\G").stdout.splitlines()
        text = next((row.split(":", 1)[1] for row in rows if row.strip().startswith(f"{name}:")), "")
    return max((int(gtid.rsplit("-", 1)[1]) for gtid in text.strip().split(",") if gtid.strip()), default=0)


def ahead_of_the_in_sync(trial):
    """The third has applied more than the in-sync replica, which has received more. Then the primary loses power."""
    trial.harm()
    lock = harm.lock_table(trial, trial.replica, "READ", HELD + 60)
    harm.backlog(trial, trial.replica, HELD)
    with harm.replication_cut(trial, [trial.third]):
        trial.hold(SHORT)
        applied = [position(trial, node, "gtid_slave_pos") for node in (trial.replica, trial.third)]
        received = [position(trial, node, "Gtid_IO_Pos") for node in (trial.replica, trial.third)]
        trial.note(f"{trial.replica} in sync: received {received[0]}, applied {applied[0]}; "
                   f"{trial.third}: received {received[1]}, applied {applied[1]}")
        if not applied[0] < applied[1] <= received[1] < received[0]:
            raise Failure(f"{trial.third} has not applied more and received less than {trial.replica}")
        trial.power_off(trial.primary)
    never_promoted(trial, trial.third, HELD)
    harm.release(trial, lock)
    trial.someone_serves([trial.replica], 40)
    never_promoted(trial, trial.third, SHORT)
    trial.power_on(trial.primary)
    trial.healed()


def third_has_too_much(trial):
    """The in-sync replica receives nothing for a moment, so nothing is acknowledged. The third still receives and
    applies the writes. Then the primary's machine loses power."""
    trial.harm()
    with harm.replication_cut(trial, [trial.replica]):
        trial.hold(MOMENT)
        trial.power_off(trial.primary)
        received = position(trial, trial.replica, "Gtid_IO_Pos")
        applied = position(trial, trial.third, "gtid_slave_pos")
    trial.note(f"{trial.replica} in sync received {received}, {trial.third} applied {applied}")
    if applied <= received:
        raise Failure(f"{trial.third} has no writes that {trial.replica} lacks")
    trial.someone_serves([trial.replica], 40)
    trial.hold(3)
    trial.power_on(trial.primary)
    trial.healed()


def third_is_brought_in_sync(trial, since):
    """Waits until the primary record and the third's own state say that it is in sync."""
    def done():
        record = trial.cluster.record(trial.primary)
        return (record is not None and (record["p"], record["s"]) == (trial.primary, trial.third)
                and trial.cluster.acknowledges(trial.third))

    def state():
        clients = trial.cluster.semi_sync_clients(trial.primary)
        return f"{record_words(trial, trial.primary)}, {clients} acknowledge"
    wait_until(done, MOVE_LIMIT, f"{trial.third} to be brought in sync", 0.1, state)
    trial.note(f"{trial.third} in sync {time.monotonic() - since:.1f} s later ({record_words(trial, trial.primary)})")


def third_takes_over(trial):
    """Waits until the first lost replica has returned, and then powers off the primary."""
    wait_until(lambda: trial.cluster.role(trial.replica) == "replica", MOVE_LIMIT,
               f"{trial.replica} to replicate again", 0.1)
    trial.power_off(trial.primary)
    trial.someone_serves([trial.third])
    trial.hold(3)
    trial.power_on(trial.primary)
    trial.healed()


def lose_the_in_sync(trial):
    """The in-sync replica loses power, the third takes its place, and then the primary loses power."""
    trial.harm()
    trial.power_off(trial.replica)
    trial.someone_serves([trial.primary])
    third_is_brought_in_sync(trial, trial.began)
    trial.power_on(trial.replica)
    third_takes_over(trial)


def chosen_in_sync(trial):
    """A constraint has the third brought in sync. A switchover then goes to the other replica, which loses power."""
    def constrain(verb):
        trial.cluster.at(trial.third, "cibadmin", verb, "--scope", "constraints", "--xml-text",
                         f'<rsc_location id="chosen" rsc="db-clone" role="Promoted" node="{trial.replica}" '
                         'score="-INFINITY"/>')

    def switch():
        return trial.cluster.at(trial.third, "systole", "mysql", "switch", "--to", trial.replica, check=False)

    trial.harm()
    constrain("--create")
    try:
        third_is_brought_in_sync(trial, trial.began)
        before = trial.cluster.record(trial.primary)
        if switch().returncode == 0 or trial.cluster.record(trial.primary) != before:
            trial.wrong(f"a switchover to {trial.replica} has begun, although a constraint forbids it")
    finally:
        constrain("--delete")
    if (done := switch()).returncode != 0:
        raise Failure(f"no switchover to {trial.replica}: {done.stderr}")
    trial.note(done.stdout.splitlines()[0])
    wait_until(lambda: trial.cluster.redundant() == trial.replica, MOVE_LIMIT, f"both to follow {trial.replica}", 0.1)
    trial.power_off(trial.replica)
    trial.someone_serves([trial.primary, trial.third])
    trial.power_on(trial.replica)
    trial.healed()


def one_acknowledges(trial, seconds):
    """Checks that only one of the two replicas acknowledges after the other one has returned."""
    begin = time.monotonic()
    both_since, longest = None, 0.0
    while time.monotonic() < begin + seconds:
        both = all(trial.cluster.acknowledges(node) for node in (trial.replica, trial.third))
        now = time.monotonic()
        both_since = (both_since or now) if both else None
        longest = max(longest, now - both_since if both_since else 0.0)
        time.sleep(0.05)
    clients = trial.cluster.semi_sync_clients(trial.primary)
    trial.note(f"{trial.replica} has returned: both acknowledged for {longest:.1f} s, in the end {clients}")
    if longest > INSTANT:
        trial.wrong(f"{trial.replica} and {trial.third} acknowledged for {longest:.1f} s")
    if clients != 1:
        trial.wrong(f"{trial.primary} counts {clients} replicas that acknowledge")


def returning_in_sync(trial):
    """The in-sync replica is cut off from everything until the third has taken its place. Then it returns."""
    trial.harm()
    trial.cluster.rig.cut(trial.replica)
    trial.someone_serves([trial.primary])
    third_is_brought_in_sync(trial, trial.began)
    trial.cluster.rig.heal(trial.replica)
    one_acknowledges(trial, RETURNED)
    third_takes_over(trial)


def unheard_in_sync(trial):
    """The same, but only replication is cut: the node stays a member, and its server keeps running."""
    trial.harm()
    with harm.replication_cut(trial, [trial.replica]):
        trial.someone_serves([trial.primary])
        third_is_brought_in_sync(trial, trial.began)
    one_acknowledges(trial, RETURNED)
    third_takes_over(trial)


def waking_in_sync(trial):
    """The same, but its machine is frozen, and continues with its old connections."""
    trial.harm()
    trial.cluster.rig.pause(trial.replica)
    try:
        trial.someone_serves([trial.primary])
        third_is_brought_in_sync(trial, trial.began)
    finally:
        with contextlib.suppress(RigError):
            trial.cluster.rig.resume(trial.replica)
    one_acknowledges(trial, RETURNED)
    third_takes_over(trial)
