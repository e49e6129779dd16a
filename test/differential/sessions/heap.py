"""Tells what a statement does to given rows, by running it alone on heap tables.

The tables of the database "heap" have the committed definitions, and no committed rows.
A row is a pair of its table's name and its JSON text, and a set of rows is a Counter.
"""
import collections
import pathlib
import re

import twins

HERE = pathlib.Path(__file__).parent

Effect = collections.namedtuple("Effect", "result removed added")


def tables_in(sql):
    """The modeled tables that a statement names, directly or as in h_lake."""
    return set(re.findall(r"\b([tuh])(?:_\w+)?\b", sql))


def contents_query(tables):
    return " UNION ALL ".join(f"SELECT '{table}', to_jsonb(r) FROM {table} r" for table in sorted(tables))


class Violation(Exception):
    """The rows do not satisfy the keys, constraints or types of their tables."""


class Heap:
    def __init__(self):
        self.connection = twins.connect("heap")
        self.connection.cursor().execute("DROP SCHEMA public CASCADE; CREATE SCHEMA public;" +
                                         (HERE / "routines.sql").read_text("utf-8"))

    def define(self, sql):
        sql = re.sub(r" USING (iceberg|delta) WITH [^;]*", "", sql)
        sql = re.sub(r"SELECT lake.mirror\('(\w+)'[^;]*", r"CREATE VIEW \1_lake AS TABLE \1", sql)
        self.connection.cursor().execute(sql)

    def evaluate(self, ddl, rows, sql):
        """Returns the Effect of a statement on rows, after the uncommitted commands in ddl."""
        tables = tables_in(sql)
        loads = [f"CALL load_rows('{table}', $$[{', '.join(row for name, row in rows.elements() if name == table)}]$$)"
                 for table in tables]
        try:
            loaded = twins.execute(self.connection, "; ".join(["BEGIN", *ddl, *loads]))
            if loaded.state:
                raise Violation(loaded.message)
            result = twins.execute(self.connection, sql)
            after = rows if result.state else collections.Counter(
                twins.execute(self.connection, contents_query(tables)).rows)
            return Effect(result, rows - after, after - rows)
        finally:
            twins.execute(self.connection, "ROLLBACK")
