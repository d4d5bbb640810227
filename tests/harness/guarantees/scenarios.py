# SPDX-License-Identifier: GPL-2.0-or-later
"""The scenarios that break a cluster, and what Systole guarantees in each. A scenario only breaks things; trial.py
repairs the cluster, waits and measures."""
import dataclasses
import time
import typing

from harness.waiting import Failure, wait_until

FREEZE = 12.0   # s
FLAP = 0.3      # s on, s off
FLAPPING = 6.0  # s
COLD_LIMIT = 30.0


@dataclasses.dataclass(frozen=True)
class Scenario:
    name: str
    title: str
    run: typing.Callable
    needs: str = ""  # "witness" or "guardian": the scenario is skipped if there is none
    prepare: typing.Callable = None  # runs before the measurement begins


class NothingToDo(Exception):
    """The scenario does not apply to this cluster."""


def power_off_owner(field):
    owner, _ = field.pair()
    field.power_off(owner)
    field.hold()


def cut_both_ways(field):
    owner, other = field.pair()
    field.rig.block(owner, other)
    field.rig.block(other, owner)
    field.hold()


def owner_is_mute(field):
    owner, other = field.pair()
    field.rig.block(owner, other)
    field.hold()


def owner_is_deaf(field):
    owner, other = field.pair()
    field.rig.block(other, owner)
    field.hold()


def cut_that_flaps(field):
    owner, other = field.pair()
    end = time.monotonic() + FLAPPING
    while time.monotonic() < end:
        field.rig.block(owner, other)
        field.rig.block(other, owner)
        time.sleep(FLAP)
        field.rig.unblock()
        time.sleep(FLAP)


def isolate(field, node):
    """Disconnects a node from all nodes and the gateway, but not from the client, which sees whether it still
    answers."""
    for name in (*field.names, "gw"):
        if name != node:
            field.rig.block(node, name)
            field.rig.block(name, node)


def owner_isolated(field):
    isolate(field, field.pair()[0])
    field.hold()


def part_owner_and_leader(field):
    """Moves the address away from the leader, because the election of the leader cannot be controlled."""
    owner, other = field.pair()
    leader = field.driver.leader(field)
    if leader is None:
        raise NothingToDo("there is no leader")
    if leader == owner:
        field.driver.move_address(field, other)
        field.note(f"the address was moved from the leader {owner} to {other}")


def leader_isolated(field):
    owner, leader = field.owner(), field.driver.leader(field)
    if leader in (None, owner):
        raise Failure(f"the leader must not have the address: leader {leader}, owner {owner}")
    isolate(field, leader)
    field.hold()


def owner_unreachable(field):
    field.rig.cut(field.pair()[0])
    field.hold()


def witness_isolated(field):
    isolate(field, field.witness)
    field.hold()


def freeze_machine(field):
    """Simulates a paused virtual machine, which does not answer, and continues as if no time had passed."""
    owner, _ = field.pair()
    field.rig.cut(owner)
    field.rig.pause(owner)
    field.hold(FREEZE)
    field.rig.heal(owner)
    field.rig.resume(owner)


def freeze_processes(field):
    owner, _ = field.pair()
    field.rig.pause(owner)
    field.hold(FREEZE)
    field.rig.resume(owner)


def freeze_daemon(field):
    owner, _ = field.pair()
    field.driver.pause_daemon(field, owner)
    field.hold(FREEZE)
    field.rig.resume(owner)


def freeze_guardian(field):
    owner, _ = field.pair()
    field.driver.pause_guardian(field, owner)
    field.hold(FREEZE)
    field.rig.resume(owner)


def freeze_both(field):
    owner, _ = field.pair()
    field.driver.pause_guardian(field, owner)
    field.driver.pause_daemon(field, owner)
    field.hold(FREEZE)
    field.rig.resume(owner)


def kill_daemon(field):
    field.driver.kill_daemon(field, field.pair()[0])
    field.hold()


def kill_daemon_back_at_once(field):
    owner, _ = field.pair()
    field.driver.kill_daemon(field, owner)
    time.sleep(0.1)
    field.driver.start(field, owner)
    field.hold()


def kill_guardian(field):
    field.driver.kill_guardian(field, field.pair()[0])
    field.hold()


def disk_full(field):
    owner, _ = field.pair()
    field.fill_disk(owner)
    field.driver.poke(field, owner)
    field.hold(10)


def cold_start_alone(field):
    """Starts each node alone. Whether it may then own the address depends on the mode, so that is only noted."""
    field.power_off("n1", "n2")
    for node in ("n1", "n2"):
        time.sleep(1)
        field.power_on(node)
        begun = time.monotonic()
        try:
            wait_until(lambda: field.owners_now() == (node,), COLD_LIMIT, "the address", 0.02)
            field.note(f"{node} alone answers after {time.monotonic() - begun:.1f} s")
        except Failure:
            field.note(f"{node} alone does not answer within {COLD_LIMIT:.0f} s")
        time.sleep(1)
        field.power_off(node)


def rolling_restart(field):
    for node in field.names:
        field.driver.stop(field, node)
        time.sleep(1)
        field.driver.start(field, node)
        field.settle()


def upgrade_in_place(field):
    owner, _ = field.pair()
    for node in field.names:
        if not field.driver.reexec(field, node):
            raise NothingToDo("the software has no re-exec")
        field.settle()
    if field.owners_now() != (owner,):
        raise Failure(f"the address moved from {owner} to {field.owners_now()}")


ALL = (
    Scenario("power-off", "the owner loses power", power_off_owner),
    Scenario("cut", "the two nodes are disconnected from each other", cut_both_ways),
    Scenario("owner-mute", "the other node does not receive the owner's packets", owner_is_mute),
    Scenario("owner-deaf", "the owner does not receive the other node's packets", owner_is_deaf),
    Scenario("flapping", "the link between the nodes fails and recovers every 0.3 s for 6 s", cut_that_flaps),
    Scenario("owner-isolated", "the owner is disconnected from all nodes and the gateway", owner_isolated),
    Scenario("leader-isolated", "the leader (not the owner) is disconnected from all others", leader_isolated,
             prepare=part_owner_and_leader),
    Scenario("owner-unreachable", "the owner is disconnected from everything, also from the client", owner_unreachable),
    Scenario("witness-isolated", "the witness is disconnected from all others", witness_isolated, "witness"),
    Scenario("freeze-machine", "the owner's machine is frozen for 12 s", freeze_machine),
    Scenario("freeze-processes", "all processes on the owner are frozen for 12 s", freeze_processes),
    Scenario("freeze-daemon", "the owner's daemon is frozen for 12 s", freeze_daemon),
    Scenario("freeze-guardian", "the owner's guardian is frozen for 12 s", freeze_guardian, "guardian"),
    Scenario("freeze-both", "the owner's daemon and guardian are frozen for 12 s", freeze_both, "guardian"),
    Scenario("kill-daemon", "the owner's daemon is killed and not restarted", kill_daemon),
    Scenario("kill-daemon-back", "the owner's daemon is killed and restarted after 0.1 s", kill_daemon_back_at_once),
    Scenario("kill-guardian", "the owner's guardian is killed", kill_guardian, "guardian"),
    Scenario("disk-full", "the owner's /var is full", disk_full),
    Scenario("cold-start", "both nodes lose power, then each is started alone", cold_start_alone),
    Scenario("rolling-restart", "the daemons are restarted one after the other", rolling_restart),
    Scenario("reexec", "the daemons are re-executed one after the other", upgrade_in_place),
)

CUTS = {"cut", "owner-mute", "owner-deaf", "owner-isolated", "leader-isolated", "owner-unreachable"}
BETWEEN = {"cut", "owner-mute", "owner-deaf"}  # both nodes still reach all others
PAUSED = {"freeze-machine"}  # no clock runs in a paused virtual machine, so only a hardware watchdog helps
GUARDIAN_GONE = {"freeze-processes", "freeze-both"}  # the kernel stops the address by rules that the guardian has set
DAEMON_GONE = {"freeze-daemon", "kill-daemon"}  # the guardian removes the address


def possible(mode, guarded):
    """Returns the scenarios in which this mode of Systole does not guarantee a single owner."""
    if mode == "fencing":
        return set()
    found = PAUSED | (set() if guarded else GUARDIAN_GONE | DAEMON_GONE)
    if mode == "none":
        return found | CUTS | GUARDIAN_GONE | DAEMON_GONE
    return found | BETWEEN if mode == "ping" else found


def expectation(driver, mode, scenario, guarded):
    if driver != "systole":
        return "measured"
    return "possible" if scenario in possible(mode, guarded) else "never two"


def gap_limit_ms(driver, scenario, deadtime_ms):
    """Returns the guaranteed limit for a failover, or None. Leases can take as long as the deadtime, so twice that."""
    return 2 * deadtime_ms + 200 if driver == "systole" and scenario == "power-off" else None
