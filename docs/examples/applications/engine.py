# SPDX-License-Identifier: GPL-2.0-or-later
"""SQLAlchemy with mysqlclient. The URL is mysql+mysqldb://USER:PASSWORD@ADDRESS/DATABASE."""
import sqlalchemy


def create_engine(url):
    return sqlalchemy.create_engine(
        url,
        pool_pre_ping=True,  # checks each connection before use, and replaces a closed one
        pool_timeout=10,  # seconds that a request waits if all connections are in use
        connect_args={
            "connect_timeout": 10,
            "read_timeout": 10,  # longer than your slowest statement
            "write_timeout": 10,
        })
