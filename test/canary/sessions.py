"""Runs statements as various roles for the tests of this folder."""

import collections
import contextlib
import os
import time

import psycopg2

from checks import check

SUPERUSER = "postgres"
WAREHOUSE = os.environ["LAKE_WORK"]

Outcome = collections.namedtuple("Outcome", "rows error")


class Session(contextlib.AbstractContextManager):
    """A connection in autocommit mode.  The role "a as b" logs in as a, and runs SET ROLE b."""

    def __init__(self, role, database):
        user, _, assumed = role.partition(" as ")
        self.connection = psycopg2.connect(user=user, dbname=database)
        self.connection.autocommit = True
        if assumed:
            self.run(f"SET ROLE {assumed}")

    def __exit__(self, *exception):
        self.connection.close()

    def run(self, sql, *parameters):
        """Runs SQL that must succeed, and returns its rows."""
        with self.connection.cursor() as cursor:
            cursor.execute(sql, parameters or None)
            return cursor.fetchall() if cursor.description else []

    def column(self, sql, *parameters):
        return [row[0] for row in self.run(sql, *parameters)]

    def attempt(self, sql, context=""):
        """Runs SQL that may be refused.  An internal error fails the test, and a crash raises."""
        try:
            return Outcome(self.run(sql), None)
        except psycopg2.Error as error:
            if self.connection.closed:
                raise ConnectionError(f"the server crashed in: {sql}") from error
            if error.pgcode == "XX000":
                check(f"{context}: {sql}", False, f"internal error: {error}")
            return Outcome([], error.diag.message_primary)


def wait_until(condition):
    """Returns whether the condition became true within two minutes."""
    deadline = time.monotonic() + 120
    while not condition():
        if time.monotonic() > deadline:
            return False
        time.sleep(0.2)
    return True
