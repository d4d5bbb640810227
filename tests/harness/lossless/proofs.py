# SPDX-License-Identifier: GPL-2.0-or-later
"""Scenarios that break what "in sync" relies on while all servers and links work: only the cluster's replica
acknowledges, both histories are the same, and a crash leaves the tables as the binary log has them."""
import contextlib
import os
import re
import subprocess

from harness import mariadb, mysql
from harness.cluster import VIP
from harness.lossless import harm
from harness.lossless.thirds import never_promoted
from harness.lossless.trial import REDUNDANCY_LIMIT
from harness.waiting import Failure, wait_until

NOTICED_LIMIT = 40.0  # s
ALONE = 1.5           # s between the cut and the loss of power
REFUSES = 8.0         # s for which the replica must not be promoted


@contextlib.contextmanager
def outside_replica(trial):
    """Starts a server on the clients' machine, with the cluster's replication account. Returns a function that runs
    statements there. Its replication is configured, but not started."""
    folder = trial.cluster.rig.dir / f"outside-{trial.scenario.name}"
    folder.mkdir()
    is_mysql = trial.cluster.is_mysql
    (mysql if is_mysql else mariadb).create_database(folder / "data", mariadb.DATABASE_SQL,
                                                     trial.cluster.logs / "outside-install.log")
    program, *options = (mysql.prefix() / "bin/mysqld", *mysql.REPLICA) if is_mysql else \
        ("mariadbd", "--innodb-log-file-size=16M")
    trial.cluster.client("outside", program, "--no-defaults", "--user=root", f"--datadir={folder}/data",
                         f"--socket={folder}/socket", f"--tmpdir={folder}", "--skip-networking", "--server-id=99",
                         "--replicate-wild-do-table=demo.ledger", *options)

    def sql(statements):
        done = subprocess.run([*mariadb.client(folder / "socket"), "-BNe", trial.cluster.worded(statements)],
                              capture_output=True, text=True)
        return done.stdout.strip() if done.returncode == 0 else None

    try:
        wait_until(lambda: sql("SELECT 1"), 60, "the outside server", 0.3)
        position = trial.ask(trial.primary, "SELECT @@gtid_binlog_pos")[0][0]
        sql(f"SET GLOBAL gtid_slave_pos='{position}'; CHANGE MASTER TO MASTER_HOST='{VIP}', MASTER_USER='repl', "
            "MASTER_PASSWORD='repl', MASTER_USE_GTID=slave_pos, MASTER_CONNECT_RETRY=1")
        yield sql
    finally:
        trial.cluster.end_children("outside", seconds=60)


def status_names(trial, node, *facts):
    """Checks that both status commands come to name the facts."""
    for command in (("status",), ("mysql", "status")):
        def said():
            return " ".join(trial.cluster.at(node, "timeout", "10", "systole", *command, check=False).stdout.split())
        try:
            wait_until(lambda: all(fact in text for text in [said()] for fact in facts), NOTICED_LIMIT, "", 0.5)
        except Failure:
            return trial.wrong(f"'systole {' '.join(command)}' does not name {', '.join(facts)}: {said()[-400:]}")


def replica_must_not_take_over(trial):
    """Call this while replication is cut. The primary's machine loses power after it has acknowledged writes."""
    since = trial.harm()
    wait_until(lambda: trial.cluster.first_write_after(since + ALONE), NOTICED_LIMIT, "a write without the replica")
    trial.power_off(trial.primary)
    harm.heal_replication(trial)
    never_promoted(trial, trial.replica, trial.stretched(REFUSES))
    trial.served = False


def catches_up(trial):
    """Waits until the replica has applied a new write and is in sync."""
    def has_new_write():
        rows = trial.cluster.sql(trial.primary, "SELECT MAX(id) FROM demo.ledger")
        return rows and int(rows[0][0]) > newest and int(rows[0][0])
    newest = int(trial.ask(trial.primary, "SELECT MAX(id) FROM demo.ledger")[0][0])
    row = wait_until(has_new_write, REDUNDANCY_LIMIT, "a write", 0.3)
    wait_until(lambda: trial.cluster.sql(trial.replica, f"SELECT 1 FROM demo.ledger WHERE id = {row}"),
               REDUNDANCY_LIMIT, f"{trial.replica} to apply a new write", 0.3)
    trial.wait_for_redundancy(REDUNDANCY_LIMIT)


def outsider_acknowledges(trial):
    """A replica outside the cluster does no harm while it is asynchronous. Then it asks for semi-sync."""
    with outside_replica(trial) as sql:
        for _ in range(2):
            rows = sql("STOP SLAVE; SELECT COUNT(*) FROM demo.ledger; START SLAVE")
            wait_until(lambda: int(sql("SELECT COUNT(*) FROM demo.ledger")) > int(rows), 60, "rows outside", 0.3)
            catches_up(trial)
        if "outside the cluster" in trial.cluster.log_of(trial.primary).rpartition("is in sync")[2]:
            trial.wrong("an asynchronous replica was taken for a semi-synchronous one")
        sql("STOP SLAVE; SET GLOBAL rpl_semi_sync_slave_enabled=ON; START SLAVE")
        status_names(trial, trial.primary, trial.cluster.rig.address("cl"),
                     trial.cluster.worded("rpl_semi_sync_slave_enabled=OFF"))
        with harm.replication_cut(trial):
            replica_must_not_take_over(trial)
        sql("STOP SLAVE; SET GLOBAL rpl_semi_sync_slave_enabled=OFF; START SLAVE")
        trial.power_on(trial.primary)
        trial.healed()
        trial.wait_for_redundancy(REDUNDANCY_LIMIT)


def outsider_replaces(trial):
    """The replica's connection ends and the outsider's begins, so the primary never counts two."""
    with outside_replica(trial) as sql:
        sql("SET GLOBAL rpl_semi_sync_slave_enabled=ON")
        trial.wait_for_redundancy(REDUNDANCY_LIMIT)
        dumps = trial.ask(trial.primary, "SELECT id FROM information_schema.processlist WHERE command = 'Binlog Dump'")
        with harm.replication_cut(trial):
            trial.ask(trial.primary, ";".join(f"KILL {number}" for number, in dumps))
            sql("START SLAVE")
            status_names(trial, trial.primary, trial.cluster.rig.address("cl"))
            replica_must_not_take_over(trial)
    trial.power_on(trial.primary)
    trial.healed()


def semi_sync_times_out(trial):
    """For an instant, semi-sync has a short timeout. The server then stops waiting, although it is enabled."""
    with harm.replication_cut(trial):
        trial.ask(trial.primary, "SET GLOBAL rpl_semi_sync_master_enabled=OFF, GLOBAL rpl_semi_sync_master_timeout=1, "
                                 "GLOBAL rpl_semi_sync_master_enabled=ON; CREATE DATABASE IF NOT EXISTS demo", 60)
        replica_must_not_take_over(trial)
    trial.power_on(trial.primary)
    trial.healed()


def is_copied(trial, node, cause):
    """Runs `cause`, and waits until the node has another database and is in sync."""
    def identity():
        return trial.cluster.at(node, "grep", "-o", '"identity": "[0-9a-f]*', "/var/lib/mysql/systole_manifest",
                                check=False).stdout
    before = identity()
    cause()
    wait_until(lambda: identity() not in ("", before), REDUNDANCY_LIMIT, f"a new copy on {node}", 0.5)
    catches_up(trial)


def logged(trial, node, fact):
    if fact not in trial.cluster.log_of(node):
        trial.wrong(f"the log of {node} does not name {fact}")


def reset_master(trial):
    """RESET MASTER on a primary that has been a replica. Then its machine loses power."""
    trial.harm()
    trial.cluster.move(trial.primary, trial.replica)
    trial.wait_for_redundancy(REDUNDANCY_LIMIT)
    is_copied(trial, trial.replica, lambda: trial.ask(trial.primary, "RESET MASTER", 60))
    logged(trial, trial.primary, "RESET MASTER")
    trial.power_off(trial.primary)
    trial.someone_serves([trial.replica], NOTICED_LIMIT)
    trial.power_on(trial.primary)
    trial.healed()


def reset_master_on_replica(trial):
    """RESET MASTER on the replica just before it takes over. The former primary follows it."""
    trial.harm()
    trial.power_off(trial.primary)
    trial.ask(trial.replica, "RESET MASTER", 60)
    trial.someone_serves([trial.replica], NOTICED_LIMIT)
    trial.power_on(trial.primary)
    trial.healed()


def reset_gtids_on_replica(trial):
    """The same on MySQL, where the replica also forgets what it has applied. So it must not take over."""
    trial.harm()
    trial.power_off(trial.primary)
    trial.ask(trial.replica, "RESET MASTER", 60)
    never_promoted(trial, trial.replica, trial.stretched(REFUSES))
    trial.served = False
    trial.power_on(trial.primary)
    trial.healed()


def skipped(trial):
    """An administrator makes the replica skip transactions, in two ways that leave no error and no setting behind."""
    trial.harm()
    ahead = "CONCAT(SUBSTRING_INDEX(@@gtid_slave_pos, '-', 2), '-', SUBSTRING_INDEX(@@gtid_slave_pos, '-', -1) + 1)"
    for skip in ("STOP SLAVE SQL_THREAD; SET GLOBAL sql_slave_skip_counter=1; START SLAVE SQL_THREAD",
                 f"STOP SLAVE; SET GLOBAL gtid_slave_pos={ahead}; START SLAVE"):
        def done():  # it fails if a monitor restarts replication in between
            return trial.cluster.sql(trial.replica, skip, 60) is not None
        is_copied(trial, trial.replica, lambda: wait_until(done, NOTICED_LIMIT, skip, 1))
    trial.healed()


def skipped_by_gtid(trial):
    """An administrator commits an empty transaction with a GTID that is yet to come. Only the comparison finds that."""
    def cause():
        uuid, executed = trial.ask(trial.primary, "SELECT @@server_uuid, @@gtid_binlog_pos")[0]
        later = int(re.search(f"{uuid}:1-(\\d+)", executed)[1]) + 500
        trial.ask(trial.replica, f"SET gtid_next='{uuid}:{later}'; BEGIN; COMMIT", 60)
        wait_until(lambda: "demo.ledger differs" in trial.cluster.log_of(trial.replica), 2 * REDUNDANCY_LIMIT,
                   "the comparison", 1)
        trial.cluster.at(trial.replica, "systole", "mysql", "reseed", "--yes", check=False)  # it may have begun already
    trial.harm()
    with trial.lists.only_reading():  # the next append would repair a list whose update was skipped
        is_copied(trial, trial.replica, cause)
    trial.healed()


def purged_logs(trial):
    """The primary's binary logs are purged while the replica is off."""
    def purged():  # the server silently keeps files that are still in use
        logs = trial.ask(trial.primary, "SHOW BINARY LOGS", 60)
        trial.ask(trial.primary, f"PURGE BINARY LOGS TO '{logs[-1][0]}'", 60)
        return len(logs) == 1

    def cause():
        since = trial.harm()
        trial.power_off(trial.replica)
        wait_until(lambda: trial.cluster.first_write_after(since + ALONE), NOTICED_LIMIT, "a write")
        for number, in trial.ask(trial.primary, "SELECT id FROM information_schema.processlist WHERE user = 'repl'"):
            trial.cluster.sql(trial.primary, f"KILL {number}", 60)
        trial.ask(trial.primary, "FLUSH BINARY LOGS", 60)
        wait_until(purged, NOTICED_LIMIT, "the binary logs to be purged", 0.5)
        trial.power_on(trial.replica)
    is_copied(trial, trial.replica, cause)
    trial.healed()


def statements_by_hand(trial):
    """Statements of an administrator after which the cluster must recover without a new copy or a restart."""
    before = trial.servers()
    trial.harm()
    positions = ("SET gtid_next='aaaaaaaa-0000-0000-0000-000000000000:1000000'; CREATE DATABASE IF NOT EXISTS demo",
                 "SET GLOBAL server_id=78") if trial.cluster.is_mysql else (
        "SET gtid_seq_no=1000000; CREATE DATABASE IF NOT EXISTS demo",
        "SET gtid_domain_id=5, server_id=77; CREATE DATABASE IF NOT EXISTS demo",
        "SET GLOBAL server_id=78; SET GLOBAL gtid_slave_pos='0-9-2000000,8-9-5'")
    for node, statements in (
            *((trial.primary, each) for each in positions),
            (trial.primary, "SET GLOBAL rpl_semi_sync_master_enabled=OFF"),
            (trial.replica, "SET GLOBAL rpl_semi_sync_master_enabled=ON"),
            (trial.replica, "STOP SLAVE; START SLAVE"),
            (trial.replica, "STOP SLAVE; CHANGE MASTER TO MASTER_DELAY=3600; START SLAVE"),
            (trial.replica, "STOP SLAVE; CHANGE MASTER TO MASTER_HOST='127.0.0.1', MASTER_PORT=9; START SLAVE"),
            (trial.replica, "STOP SLAVE; RESET SLAVE ALL")):
        trial.ask(node, statements, 60)
        catches_up(trial)
    if trial.cluster.sql(trial.primary, "SELECT 1 FROM DUAL WHERE @@gtid_slave_pos LIKE '%8-9-5%'"):
        trial.wrong("the primary still has the position of a dump")
    trial.steady_since(before)
    trial.healed()


def myisam(trial):
    """A loss of power removes rows of a MyISAM table: on the replica, on the primary, and on both."""
    def rows():
        return [trial.cluster.sql(node, "SELECT COUNT(a) FROM demo.posts") for node in trial.cluster.names]

    def crash(*nodes):
        trial.power_off(*nodes)
        for node in nodes:  # these machines keep their page cache, so the files are put back by hand
            for name, content in flushed.items():
                trial.cluster.rig.disk(node, f"var/lib/mysql/demo/{name}").write_bytes(content)
        trial.power_on(*nodes)

    trial.harm()
    trial.ask(trial.primary, "CREATE TABLE demo.posts (a INT) ENGINE=MyISAM; INSERT INTO demo.posts VALUES (1); "
                             "FLUSH TABLES demo.posts", 60)
    folder = trial.cluster.rig.disk(trial.primary, "var/lib/mysql/demo")
    flushed = {name: (folder / name).read_bytes() for name in os.listdir(folder) if name.startswith("posts.MY")}
    trial.ask(trial.primary, "INSERT INTO demo.posts VALUES (2), (3)", 60)
    status_names(trial, trial.primary, "demo.posts (MyISAM)", "ENGINE=InnoDB")
    for role in ("replica", "primary"):
        catches_up(trial)
        node = getattr(trial, role)

        def cause():
            crash(node)
            trial.wait_for_redundancy(2 * REDUNDANCY_LIMIT)
        is_copied(trial, node, cause)
        if rows() != [[["3"]]] * 2:
            trial.wrong(f"after a crash of the {role}, the nodes have {rows()} of 3 rows")
    is_copied(trial, trial.replica, lambda: crash(trial.primary, trial.replica))
    trial.ask(trial.primary, "DROP TABLE demo.posts", 60)
    trial.healed()
