# SPDX-License-Identifier: GPL-2.0-or-later
"""The tables in the schema `systole` outlast an upgrade, and are replicated to nodes with another release. So a table
that was released must keep its columns; new data needs a new table. SYSTOLE_RENEW_GOLDEN=1 only adds tables."""
import os

from harness.programs import SOURCES
from harness.waiting import Failure

GOLDEN = SOURCES / "tests/golden/formats/tables.txt"
COLUMNS = """SELECT COLUMN_NAME, DATA_TYPE, IF(COLUMN_KEY = 'PRI', 'key', '') FROM information_schema.COLUMNS
  WHERE TABLE_SCHEMA = 'systole' AND TABLE_NAME = '{}' ORDER BY ORDINAL_POSITION"""


def expect_stable_tables(sql, *names):
    """`sql` returns the rows of a query."""
    known = dict(line.split(": ") for line in GOLDEN.read_text().splitlines())
    for name in names:
        columns = ", ".join(" ".join(row).strip() for row in sql(COLUMNS.format(name)))
        if columns and name not in known and os.environ.get("SYSTOLE_RENEW_GOLDEN"):
            with open(GOLDEN, "a") as file:
                print(f"{name}: {columns}", file=file)
        elif columns != known.get(name):
            raise Failure(f"systole.{name} has the columns '{columns}', but {GOLDEN} has '{known.get(name)}'")
