"""What every engine must be able to do through lakefdw-rest, as an ordinary role.

The database is that of libpq's environment variables.
"""

import concurrent.futures
import contextlib
import os
import time

import psycopg2
import psycopg2.errors

from gateway import Gateway, require_passwords

ROLE, PASSWORD = "etl", "secret"
ROUNDS = 4


class Conflict(Exception):
    """An engine has reported that its commit lost a race."""


def run(sql, user="postgres"):
    with contextlib.closing(psycopg2.connect(user=user, password=PASSWORD)) as connection:
        connection.autocommit = True
        cursor = connection.cursor()
        cursor.execute(sql)
        return cursor.fetchall() if cursor.description else None


@contextlib.contextmanager
def serve(server):
    """Runs lakefdw-rest, with a foreign server for new tables, and yields its URI."""
    database = os.environ["PGDATABASE"]
    if not run(f"SELECT 1 FROM pg_roles WHERE rolname = '{ROLE}'"):
        require_passwords(ROLE)
        run(f"CREATE ROLE {ROLE} LOGIN PASSWORD '{PASSWORD}'")
    run(f"GRANT CREATE ON DATABASE {database} TO {ROLE}; GRANT USAGE ON FOREIGN SERVER {server} TO {ROLE}")
    run(f"GRANT EXECUTE ON FUNCTION lake.rest_request TO {ROLE}")
    with Gateway(f"--server={server}") as gateway:
        yield gateway.uri


class SqlEngine:
    """The steps of play(), for a subclass whose run(sql) returns tuples or raises Conflict."""

    def create_schema(self, schema):
        self.run(f"CREATE SCHEMA {schema}")

    def create(self, table):
        self.run(f"CREATE TABLE {table} (id int, n int)")

    def create_as(self, table, id):
        self.run(f"CREATE TABLE {table} AS SELECT {id} AS id, 0 AS n")

    def replace(self, table):
        self.run(f"CREATE OR REPLACE TABLE {table} AS SELECT 9 AS id, 0 AS other")

    def insert(self, table, id):
        self.run(f"INSERT INTO {table} VALUES ({id}, 0)")

    def increment(self, table):
        self.run(f"UPDATE {table} SET n = n + 1 WHERE id = 0")

    def delete(self, table, id):
        self.run(f"DELETE FROM {table} WHERE id = {id}")

    def alter(self, table):
        self.run(f"ALTER TABLE {table} ADD COLUMN note varchar(9)")
        self.run(f"ALTER TABLE {table} RENAME COLUMN n TO total")

    def rename(self, table, name):
        self.run(f"ALTER TABLE {table} RENAME TO {name}")

    def drop(self, table):
        self.run(f"DROP TABLE {table}")

    def rows(self, table):
        return self.run(f"SELECT * FROM {table}")


def succeeds(function, *arguments):
    try:
        function(*arguments)
    except (Conflict, psycopg2.errors.SerializationFailure):
        return False
    return True


def race(table, step, *arguments):
    """Runs an engine's step while SQL increments the counter, and returns how often it did."""
    def increment():
        count = 0
        for delay in 0.01, 0.03, 0.1, 0.2:
            time.sleep(delay)
            count += succeeds(run, f"UPDATE {table} SET n = n + 1 WHERE id = 0", ROLE)
        return count

    with concurrent.futures.ThreadPoolExecutor(1) as pool:
        increments = pool.submit(increment)
        if not succeeds(step, table, *arguments):
            increments.result()
            step(table, *arguments)
        return increments.result()


def play(engine, schema, check_equal):
    """Shares tables in a new schema.  check_equal takes a name, a result and the expected one."""
    table, copy, renamed = (f"{schema}.{name}" for name in ("counters", "copy", "renamed"))

    def expect(step, name, *rows, columns="*"):
        check_equal(f"{name} in SQL after {step}", sorted(run(f"SELECT {columns} FROM {name}", ROLE)), list(rows))
        check_equal(f"{name} in the engine after {step}", sorted(engine.rows(name)), list(rows))

    engine.create_schema(schema)
    engine.create(table)
    engine.insert(table, 0)
    [[saved]] = run(f"SELECT snapshot_id FROM lake.refs('{table}')")
    ids = range(1, ROUNDS + 1)
    total = ROUNDS + sum(race(table, engine.increment) + race(table, engine.insert, id) for id in ids)
    expect("concurrent writes", table, (0, total), *((id, 0) for id in ids))
    run(f"SELECT lake.rollback_to_snapshot('{table}', {saved})", ROLE)
    expect("a rollback", table, (0, 0))
    engine.increment(table)
    expect("another write", table, (0, 1))

    engine.create_as(copy, 7)
    engine.alter(copy)
    run(f"ALTER TABLE {copy} ADD extra int; INSERT INTO {copy} VALUES (8, 1, 'a', 2)", ROLE)
    engine.rename(copy, renamed)
    expect("ALTER TABLE", renamed, (7, 0, None, None), (8, 1, "a", 2), columns="id, total, note, extra")
    if isinstance(engine, SqlEngine):
        engine.replace(renamed)
        expect("REPLACE", renamed, (9, 0), columns="id, other")
        engine.run(f"CREATE OR REPLACE TABLE {renamed} AS SELECT 10 AS id, 1 AS other")
        run(f"SELECT lake.revert_snapshot('{renamed}', ref => 'main')", ROLE)
        expect("reverting REPLACE", renamed, (9, 0), columns="id, other")
    engine.drop(renamed)
    check_equal(f"{renamed} is dropped", run(f"SELECT to_regclass('{renamed}')"), [(None,)])


def play_without_keys(engine, schema, assert_same_rows):
    """Uses each kind of vended credential: for a new table, a staged one, a load and a clone."""
    table, copy, clone = (f"{schema}.{name}" for name in ("t", "copy", "clone"))
    engine.create_schema(schema)
    engine.create(table)
    engine.insert(table, 0)
    run(f"INSERT INTO {table} VALUES (1, 0), (2, 0)", ROLE)
    engine.increment(table)
    engine.delete(table, 1)
    engine.create_as(copy, 7)
    run(f"SELECT lake.clone_table('{table}', '{clone}')", ROLE)
    engine.insert(clone, 3)
    for name, rows in (table, [(0, 1), (2, 0)]), (copy, [(7, 0)]), (clone, [(0, 1), (2, 0), (3, 0)]):
        assert_same_rows(engine.rows(name), rows)
        assert_same_rows(run(f"TABLE {name}", ROLE), rows)
