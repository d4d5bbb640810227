# SPDX-License-Identifier: GPL-2.0-or-later
"""Scenarios with statements that create tables and insert many rows at once. A crash can leave such a table without its
rows although the binary log has them."""
import contextlib

from harness import small_var
from harness.cluster import VIP, lines_of
from harness.lossless.trial import REDUNDANCY_LIMIT
from harness.mariadb import MARIADB
from harness.waiting import wait_until

ROWS = 500          # of each statement
LARGE = 200_000     # rows of the transaction that is replicated while the disk is full
CLIENT = f"{MARIADB[0]} --no-defaults --connect-timeout=2 -h {VIP} -uapp -papp demo"
SOURCE = "FROM seq_1_to_{0} AS numbers"  # the sequence engine has a table for each number
# Prints the name of each table whose creation was acknowledged, and the number of each acknowledged bulk statement.
# With the trap, the shell ends only after its current statement.
LOOP = f"""n=0
trap exit TERM
while :; do
  n=$((n + 1))
  timeout 5 {CLIENT} -e "CREATE TABLE made_$n AS SELECT seq {SOURCE.format(ROWS)}" 2>/dev/null && echo made_$n
  timeout 5 {CLIENT} -e "INSERT INTO bulk SELECT $n, seq {SOURCE.format(ROWS)}" 2>/dev/null && echo $n
  sleep 0.1
done"""


@contextlib.contextmanager
def statements(trial):
    """Runs such statements through the address and finally checks them on all nodes."""
    trial.ask(trial.primary, "CREATE OR REPLACE TABLE demo.bulk (statement BIGINT, seq BIGINT, "
                             "PRIMARY KEY (statement, seq))")
    out = trial.cluster.logs / "statements.out"
    out.unlink(missing_ok=True)
    trial.cluster.client("statements", "bash", "-c", LOOP)
    try:
        wait_until(lambda: len(lines_of(out)) > 10, REDUNDANCY_LIMIT, "acknowledged statements")
        yield
        trial.await_return()
    finally:
        trial.cluster.end_children("statements")
    check(trial, lines_of(out))


def check(trial, acknowledged):
    trial.note(f"{len(acknowledged)} statements were acknowledged")
    primary, sums = wait_until(trial.cluster.redundant, REDUNDANCY_LIMIT, "full redundancy", 0.3), {}
    written = trial.ask(primary, "SELECT @@gtid_binlog_pos")[0][0]
    for node in trial.cluster.others(primary):  # a replica in sync has received everything, but may not have applied it
        if trial.ask(node, f"SELECT MASTER_GTID_WAIT('{written}', 60)", 70)[0][0] != "0":
            trial.wrong(f"{node} has not applied {written}")
    for node in trial.cluster.names:
        wait_until(lambda: trial.cluster.role(node) in ("primary", "replica"), REDUNDANCY_LIMIT, f"{node}'s database")
        bulk = {number: int(rows) for number, rows in
                trial.ask(node, "SELECT statement, COUNT(*) FROM demo.bulk GROUP BY statement", 30)}
        tables = [name for name, in trial.ask(node, "SHOW TABLES FROM demo LIKE 'made%'")]
        made = {name: int(trial.ask(node, f"SELECT COUNT(*) FROM demo.{name}")[0][0]) for name in tables}
        for what in acknowledged:
            if (bulk | made).get(what) != ROWS:
                trial.wrong(f"{node} has {(bulk | made).get(what, 'no')} rows of the acknowledged statement {what}")
        for what, rows in (bulk | made).items():
            if rows != ROWS:
                trial.wrong(f"{node} has only {rows} rows of statement {what}")
        sums[node] = sorted(made), sorted(bulk)
    if len({str(each) for each in sums.values()}) > 1:
        trial.wrong(f"the nodes have different tables: {sums}")
    for name in sums[trial.cluster.primary()][0]:
        trial.ask(trial.cluster.primary(), f"DROP TABLE demo.{name}")


def power_off_primary(trial):
    """The primary's machine loses power in the middle of such statements."""
    with statements(trial):
        trial.harm()
        trial.power_off(trial.primary)
        trial.someone_serves([trial.replica])
        trial.hold(3)
        trial.power_on(trial.primary)
        trial.healed()


def disk_full_for_a_moment(trial):
    """The primary's disk is full for 2 s while the replica receives a large transaction."""
    trial.harm()
    trial.cluster.client("large", "bash", "-c",
                         f'{CLIENT} -e "CREATE TABLE large (PRIMARY KEY (seq)) AS SELECT seq {SOURCE.format(LARGE)}"')
    small_var.fill(trial.cluster.rig, trial.primary)
    trial.hold(2)
    small_var.free(trial.cluster.rig, trial.primary)
    trial.healed()
    trial.someone_serves(trial.cluster.names)
