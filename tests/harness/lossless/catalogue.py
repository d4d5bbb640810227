# SPDX-License-Identifier: GPL-2.0-or-later
"""All scenarios, and what each durability guarantees in them; promise.py explains the terms.

lossless: no acknowledged write is lost in any scenario. crash-safe: none is lost by a crash or a power failure of one
machine; losses after a cut of all links are only counted. Wherever no write may be lost, reads must have no anomaly."""
import dataclasses
import typing

from harness.lossless import cold, crashes, cuts, proofs, returns, strain, tables, thirds
from harness.lossless.promise import COUNTED, KEPT, REFUSE, Promise
from harness.mysql import SERVERS


@dataclasses.dataclass(frozen=True)
class Scenario:
    name: str
    title: str
    run: typing.Callable
    promise: Promise
    small_disk: bool = False  # needs nodes with a small file system for /var
    spoils: bool = False      # the next scenario needs a new cluster
    databases: tuple = (2,)   # the numbers of databases with which it is tested
    servers: tuple = SERVERS


ANY = (2, 3)
ALL = (
    Scenario("kill-server", "kill -9 of the primary's server", crashes.kill_primary_server, Promise(KEPT, KEPT),
             databases=ANY),
    Scenario("power-primary", "the primary's machine loses power", crashes.power_off_primary, Promise(KEPT, KEPT),
             databases=ANY),
    Scenario("shut-down-primary", "the primary's machine is shut down, twice", crashes.shut_down_primary,
             Promise(KEPT, KEPT)),
    Scenario("power-replica", "the replica's machine loses power", crashes.power_off_replica, Promise(KEPT, KEPT),
             databases=ANY),
    Scenario("stop-replica-server", "the replica's server is frozen for 12 s", crashes.freeze_replica_server,
             Promise(KEPT, KEPT, stays=True), databases=ANY),
    Scenario("flap-replica", "kill -9 of the replica's server, 5 times in 20 s", crashes.flap_replica_server,
             Promise(KEPT, KEPT, stays=True), databases=ANY),
    Scenario("drain", "the replica has not applied the last 10 s when the primary's machine loses power", crashes.drain,
             Promise(KEPT, KEPT), databases=ANY),
    Scenario("drain-restart", "the same, and then the replica's server is killed, too", crashes.drain_restart,
             Promise(REFUSE, COUNTED)),
    Scenario("drain-restarted", "the replica's server was just restarted when the primary's machine loses power",
             crashes.drain_restarted, Promise(REFUSE, REFUSE)),
    Scenario("kill-both", "kill -9 of both servers at once", crashes.kill_both_servers,
             Promise(KEPT, KEPT, gap_limit_ms=40_000), databases=ANY),
    Scenario("cut-replication-then-kill", "only replication is cut for 3 s, then the primary's machine loses power",
             cuts.cut_replication_then_power_off, Promise(REFUSE, REFUSE)),
    Scenario("waiting-commits", "clients read from a primary that is cut off from all nodes; then it loses power",
             cuts.waiting_commits, Promise(REFUSE, COUNTED)),
    Scenario("cut-all", "all links of the primary are cut for 10 s", cuts.cut_everything, Promise(REFUSE, COUNTED)),
    Scenario("isolated-returns", "the primary is cut off from all nodes, but not from clients, three times for 10 s",
             cuts.isolated_returns, Promise(REFUSE, COUNTED)),
    Scenario("cold-start-a-alone", "A is off, B is promoted, B is off, A returns alone, then B", cold.old_primary_alone,
             Promise(KEPT, KEPT)),
    Scenario("cold-start-primary-first", "both lose power; the primary returns 8 s before the replica",
             cold.primary_first, Promise(KEPT, KEPT)),
    Scenario("cold-start-replica-first", "both lose power; the replica returns 8 s before the primary",
             cold.replica_first, Promise(KEPT, KEPT)),
    Scenario("cold-start-ahead", "replication is cut, both lose power, and the primary is lost again when it serves",
             cold.primary_resumes_ahead, Promise(REFUSE, REFUSE)),
    Scenario("kill-query", "KILL QUERY of commits that wait for the replica", cuts.kill_query,
             Promise(KEPT, KEPT, says=True)),
    Scenario("switch-over", "planned switchovers", strain.switch_overs, Promise(KEPT, KEPT), databases=ANY),
    Scenario("switch-over-helpers-killed", "the same, and the agents' helpers are killed during each",
             strain.switch_overs_without_helpers, Promise(KEPT, KEPT)),
    Scenario("replica-in-standby", "the database starts while the replica's node is in standby",
             strain.replica_in_standby, Promise(KEPT, KEPT, gap_limit_ms=60_000)),
    Scenario("sigstop-primary-server", "the primary's server is frozen for 12 s", crashes.freeze_primary_server,
             Promise(KEPT, KEPT, gap_limit_ms=20_000)),
    Scenario("disk-full", "the primary's disk is full", strain.disk_full, Promise(REFUSE, REFUSE), small_disk=True,
             spoils=True),
    Scenario("disk-full-for-a-moment", "the primary's disk is full for 2 s during a large transaction",
             tables.disk_full_for_a_moment, Promise(KEPT, KEPT, gap_limit_ms=20_000), small_disk=True, spoils=True),
    Scenario("power-primary-tables", "the primary's machine loses power while tables are created and filled",
             tables.power_off_primary, Promise(KEPT, KEPT)),
    Scenario("too-many-connections", "idle clients occupy all connections for 15 s", strain.too_many_connections,
             Promise(KEPT, KEPT, stays=True)),
    Scenario("metadata-lock", "the table is locked on the primary for 15 s", strain.metadata_lock,
             Promise(KEPT, KEPT, stays=True)),
    Scenario("broken-replica", "the replica's applier has stopped when the primary's machine loses power",
             crashes.broken_replica, Promise(REFUSE, REFUSE), spoils=True),
    Scenario("errant-rows", "rows are written to the replica that the primary does not have", returns.errant_rows,
             Promise(KEPT, KEPT, stays=True), databases=ANY),
    Scenario("errant-table", "a table is created on the replica that the primary does not have", returns.errant_table,
             Promise(KEPT, KEPT, stays=True), databases=ANY),
    Scenario("donor-dies", "the same, and the primary's machine loses power while it sends a new copy",
             returns.donor_dies, Promise(REFUSE, REFUSE)),
    Scenario("empty-disk", "the replica's machine returns with an empty disk", returns.empty_disk, Promise(KEPT, KEPT),
             databases=ANY),
    Scenario("outsider-acknowledges", "an outside replica asks for semi-sync; then a cut, and the primary is lost",
             proofs.outsider_acknowledges, Promise(REFUSE, REFUSE)),
    Scenario("outsider-replaces", "the same, but it connects after the cut", proofs.outsider_replaces,
             Promise(REFUSE, REFUSE)),
    Scenario("semi-sync-times-out", "semi-sync has a short timeout for an instant of a cut; the primary is lost",
             proofs.semi_sync_times_out, Promise(REFUSE, REFUSE)),
    Scenario("reset-master", "RESET MASTER on the primary, whose machine later loses power", proofs.reset_master,
             Promise(KEPT, KEPT), spoils=True),
    Scenario("reset-master-replica", "RESET MASTER on the replica while it takes over", proofs.reset_master_on_replica,
             Promise(KEPT, KEPT), servers=("mariadb",)),
    Scenario("reset-gtids-replica", "the same on MySQL", proofs.reset_gtids_on_replica, Promise(REFUSE, REFUSE),
             servers=("mysql",)),
    Scenario("skipped", "an administrator makes the replica skip transactions", proofs.skipped, Promise(KEPT, KEPT),
             spoils=True, servers=("mariadb",)),
    Scenario("skipped-by-gtid", "the same on MySQL", proofs.skipped_by_gtid, Promise(KEPT, KEPT), spoils=True,
             servers=("mysql",)),
    Scenario("purged-logs", "the binary logs that the replica needs are purged", proofs.purged_logs,
             Promise(KEPT, KEPT), spoils=True),
    Scenario("myisam", "losses of power remove rows of a MyISAM table", proofs.myisam, Promise(KEPT, KEPT),
             spoils=True, servers=("mariadb",)),  # MySQL cannot clone such a table
    Scenario("statements-by-hand", "an administrator changes positions, replication and semi-sync",
             proofs.statements_by_hand, Promise(KEPT, KEPT, stays=True), spoils=True),
    Scenario("third-waits", "primary and in-sync replica lose power and return without their disks", thirds.waits,
             Promise(REFUSE, REFUSE), databases=(3,)),
    Scenario("ahead-of-the-in-sync", "the third applied more, the in-sync replica received more; the primary is lost",
             thirds.ahead_of_the_in_sync, Promise(KEPT, KEPT), databases=(3,)),
    Scenario("third-has-too-much", "the third has writes that the in-sync replica never received; the primary is lost",
             thirds.third_has_too_much, Promise(KEPT, KEPT), databases=(3,)),
    Scenario("lose-the-in-sync", "the in-sync replica is lost, the third takes its place, then the primary is lost",
             thirds.lose_the_in_sync, Promise(KEPT, KEPT), databases=(3,)),
    Scenario("chosen-in-sync", "a constraint and a switchover change the in-sync replica; then the primary is lost",
             thirds.chosen_in_sync, Promise(KEPT, KEPT), databases=(3,)),
    Scenario("returning-in-sync", "the in-sync replica is cut off, replaced, and returns; then the primary is lost",
             thirds.returning_in_sync, Promise(KEPT, KEPT), databases=(3,)),
    Scenario("unheard-in-sync", "the same, but only its replication is cut", thirds.unheard_in_sync,
             Promise(KEPT, KEPT), databases=(3,)),
    Scenario("waking-in-sync", "the same, but its machine is frozen and continues", thirds.waking_in_sync,
             Promise(KEPT, KEPT), databases=(3,)),
)


def chosen(names, databases=2, server="mariadb"):
    """Returns the named scenarios, or all, in the order of ALL. Raises KeyError if one does not exist for
    these databases."""
    fit = [s for s in ALL if databases in s.databases and server in s.servers]
    unknown = sorted(set(names) - {s.name for s in fit})
    if unknown:
        raise KeyError(unknown[0])
    return [s for s in fit if not names or s.name in names]
