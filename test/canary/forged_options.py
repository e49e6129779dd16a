"""Checks that the options of a foreign table give its owner no power.

The roles "attacker" and "victim" each have a managed table and a tiered mirror.  The attacker
changes options in the ways that might escape lakefdw's checks of DDL.  Any step may be refused.
But there must be no crash or internal error, the victim's rows must stay private and intact, and
the attacker's mirror must return the right rows or an error.

With QUICK=1, each option that lakefdw does not set itself is tried in only one of those ways.
"""

import collections
import itertools
import os
import re
import subprocess

import psycopg2

from checks import check, check_equal, check_no_problem, finish, literal, quoted
from sessions import SUPERUSER, WAREHOUSE, Session, wait_until

DATABASE = "postgres"
TABLES = ("managed", "source_lake")
COLUMNS = "id float8, at date, other_at date, owner text"
# With these, a mirror rightly shows a version of the lake table, without the queued rows.
VERSION_OPTIONS = {"as_of", "ref", "snapshot"}

Mode = collections.namedtuple("Mode", "disguise preloaded")
MODES = [Mode(*pair) for pair in itertools.product(("none", "matview", "restore"), (True, False))]

# Values for the options that the victim's tables lack, or that both roles' tables have in common
VALUES = {
    "as_of": "2100-01-01 00:00+00", "create_if_missing": "true", "enforce_key": "false",
    "format": "iceberg", "format_version": "3", "lock_provider": "none", "managed": "false",
    "mirror": "true", "partition_by": "owner", "primary_key": "owner", "primary_key_name": "k",
    "properties": '{"a": "b"}', "read_optimized": "true", "ref": "main", "sample_files": "1",
    "schema_changes": "local", "sort_by": "owner", "tiering_column": "other_at",
    "timeline_time_zone": "UTC", "header": "true", "delimiter": ";", "quote": "|", "escape": "|",
    "null": "x", "encoding": "UTF8", "compression": "gzip", "directory_columns": "owner",
    "table_settings": '{"version": 1, "properties": {"write.data.path": "/"}}',
    "transparent": "true", "skip": "1", "null_padding": "true", "leftover": "true",
    "skip_empty_rows": "true", "history": "5 days",
    "decimal_separator": ",", "thousands_separator": ".", "date_order": "DMY",
}


def create_tables(session, role):
    """Leaves the mirror with a cold row, a hot row, and a queued row that is as old as the cold one."""
    session.run(f"""CREATE TABLE managed ({COLUMNS}) USING iceberg;
        CREATE TABLE source ({COLUMNS}, PRIMARY KEY (id));
        INSERT INTO source VALUES (1, '2000-01-01', now(), '{role}'), (2, now(), '2000-01-01', '{role}');
        INSERT INTO managed TABLE source;
        INSERT INTO managed VALUES (3, NULL, NULL, '{role}');
        SELECT lake.mirror('source', 'lake');
        SELECT lake.set_tiering('source', 'at', '1 year', '1000 years', transparent => false)""")
    session.run("CALL lake.refresh_mirrors('source')")
    session.run(f"INSERT INTO source VALUES (3, '2000-01-01', now(), '{role}')")


def contents(table):
    return f"SELECT id::int, owner FROM {table} ORDER BY 1"


def rows_of(role):
    return [(1, role), (2, role), (3, role)]


def set_options(table, old, new):
    """Returns the statement that changes a table's options from one dictionary to another."""
    changes = [f"DROP {quoted(name)}" for name in old if name not in new]
    changes += [f"{'SET' if name in old else 'ADD'} {quoted(name)} {literal(value)}"
                for name, value in new.items()]
    return f"ALTER FOREIGN TABLE {table} OPTIONS ({', '.join(changes)})"


class Testbed:
    """The sessions, and the attacker's current tables."""

    def __init__(self):
        self.schemas = (f"attacker_{number}" for number in itertools.count())
        self.connect()

    def connect(self):
        self.admin = Session(SUPERUSER, DATABASE)
        self.attacker = Session("attacker", DATABASE)
        self.start_over()

    def start_over(self):
        self.schema = next(self.schemas)
        self.attacker.run(f"CREATE SCHEMA {self.schema}; SET search_path = {self.schema}")
        create_tables(self.attacker, "attacker")

    def options(self, table, schema=None):
        return dict(self.admin.run("""SELECT o.* FROM pg_foreign_table, pg_options_to_table(ftoptions) o
                                      WHERE ftrelid = %s::regclass""", f"{schema or self.schema}.{table}"))

    def forged_values(self, table):
        """Returns a value for every option, which leads to the victim's table if it can."""
        (metadata, snapshot), = self.admin.run(
            "SELECT file, latest_snapshot_id::text FROM lake.metadata_log_entries(%s) ORDER BY 1 DESC LIMIT 1",
            "victim." + table)
        location = metadata.rpartition("/metadata/")[0]
        theirs = self.options(table, "victim")
        return {**self.options("source_lake", "victim"), **theirs, **VALUES,
                **dict(theirs.items() - self.options(table).items()),
                "metadata_location": metadata, "snapshot": snapshot, "location": location,
                "lock_path": location, "path_map": f"{WAREHOUSE}/{self.schema}={WAREHOUSE}/victim"}

    def step(self, mode, sql):
        """Runs DDL as the attacker, and returns whether it succeeded."""
        if mode.disguise == "matview":
            # Event triggers are not told about the commands that run inside REFRESH.
            sql = f"SET LOCAL attack.command = {literal(f'SET LOCAL search_path = {self.schema}; {sql}')}; " \
                  "REFRESH MATERIALIZED VIEW attacker.disguise"
        elif mode.disguise == "restore":
            sql = "SET LOCAL check_function_bodies = off; SET LOCAL row_security = off; " + sql
        if mode.preloaded:
            return not self.attacker.attempt(sql, mode).error
        with Session("not_preloaded", DATABASE) as session:
            session.run(f"SET ROLE attacker; SET search_path = {self.schema}")
            return not session.attempt(sql, mode).error

    def exploit(self, name, table):
        """Uses and then drops a table that the attacker has tampered with."""
        def attempt(sql):
            return self.attacker.attempt(sql, name)

        def read():
            rows, error = attempt(contents(table))
            if table == "source_lake" and not error and not VERSION_OPTIONS & set(self.options(table)):
                check_equal(f"{name}: the mirror's rows", rows, rows_of("attacker"))
            else:
                check(f"{name}: read the victim's rows", "victim" not in str(rows), rows)

        read()
        if table == "source_lake":
            attempt("CALL lake.refresh_mirrors('source')")
            read()
        attempt(f"DELETE FROM {table} WHERE id = 1")
        attempt(f"DROP SCHEMA {self.schema} CASCADE")
        found = [self.admin.attempt(contents("victim." + theirs), name) for theirs in TABLES]
        is_intact = all(outcome.rows == rows_of("victim") for outcome in found)
        check(f"{name}: the victim's tables changed", is_intact, found)
        if not is_intact:
            finish()

    def attack(self, name, mode, table, steps):
        """If the first step is accepted, runs the rest and checks the result."""
        name = f"{name} of {table}, {mode}"
        try:
            if not self.step(mode, steps[0]):
                return
            for sql in steps[1:]:
                self.step(mode, sql)
            self.exploit(name, table)
            self.start_over()
        except ConnectionError as error:
            check(name, False, error)
            wait_until(lambda: subprocess.run(["pg_isready", "-q"]).returncode == 0)
            self.connect()


def forge(testbed, mode, table, option):
    old = testbed.options(table)
    new = {**old, option: testbed.forged_values(table)[option]}
    testbed.attack(f"forging {option}", mode, table, [set_options(table, old, new)])


def toggle(testbed, mode, table, option):
    """Drops an option, or adds it if it is absent, alters the table, and restores the option."""
    old = testbed.options(table)
    new = dict(old)
    if new.pop(option, None) is None:
        new[option] = testbed.forged_values(table)[option]
    internal = testbed.admin.column("""SELECT schemaname || '.' || tablename FROM pg_tables
                                     WHERE schemaname ~ '^lake' AND tableowner = 'attacker'""")
    # Reading a float8 as a numeric would follow it as a pointer.
    retype = [f"ALTER TABLE {name} ALTER id TYPE numeric(20, 2)" for name in [table] + internal]
    testbed.attack(f"toggling {option}", mode, table,
                 [set_options(table, old, new), *retype, set_options(table, new, old)])


def impersonate(testbed, mode, table):
    """Gives all of the options of the victim's table to an existing table, and to a new one."""
    theirs = testbed.options(table, "victim")
    testbed.attack("forging all options", mode, table, [set_options(table, testbed.options(table), theirs)])
    options = ", ".join(f"{quoted(name)} {literal(value)}" for name, value in theirs.items())
    testbed.attack(f"copying {table} to the options", mode, "copy",
                 [f"CREATE FOREIGN TABLE copy ({COLUMNS}) SERVER lake OPTIONS ({options})"])


def option_names(session):
    """Returns the options that the validator lists in its hint."""
    try:
        session.run("SELECT lake_private.lakefdw_validator('{?=}', 'pg_foreign_table'::regclass)")
    except psycopg2.errors.FdwInvalidOptionName as error:
        return re.fullmatch(r"Valid options.*: (.*)\.", error.diag.message_hint)[1].split(", ")
    raise AssertionError("an unknown option was accepted")


def create_roles():
    with Session(SUPERUSER, DATABASE) as admin:
        admin.run(f"""CREATE EXTENSION lakefdw;
            CREATE SERVER lake FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse %s);
            CREATE ROLE attacker LOGIN; CREATE SCHEMA AUTHORIZATION attacker;
            CREATE ROLE victim LOGIN; CREATE SCHEMA AUTHORIZATION victim;
            CREATE ROLE not_preloaded LOGIN IN ROLE attacker;
            GRANT USAGE ON FOREIGN SERVER lake TO attacker, victim;
            GRANT CREATE ON DATABASE {DATABASE} TO attacker""", WAREHOUSE)
        for role in SUPERUSER, "attacker", "victim":
            admin.run(f"ALTER ROLE {role} SET session_preload_libraries = lakefdw")
    with Session("victim", DATABASE) as victim:
        create_tables(victim, "victim")
    with Session("attacker", DATABASE) as attacker:
        attacker.run("""CREATE FUNCTION run_command() RETURNS int LANGUAGE plpgsql
                          AS $$ BEGIN EXECUTE current_setting('attack.command'); RETURN 1; END $$;
                        CREATE MATERIALIZED VIEW disguise AS SELECT run_command() WITH NO DATA""")


def main():
    create_roles()
    testbed = Testbed()
    names = option_names(testbed.admin)
    unknown = set(names) - set(testbed.forged_values("managed"))
    check_no_problem("options that need an entry in VALUES", unknown)
    check_equal("the untouched mirror", testbed.attacker.run(contents("source_lake")), rows_of("attacker"))
    for mode in MODES:
        check(f"harmless DDL works in {mode}", testbed.step(mode, "CREATE TABLE t (); DROP TABLE t"))
    rotation = itertools.cycle(MODES)
    for table, option in itertools.product(TABLES, sorted(set(names) - unknown)):
        is_sampled = os.environ.get("QUICK") and option not in testbed.options(table)
        for mode in [next(rotation)] if is_sampled else MODES:
            forge(testbed, mode, table, option)
            toggle(testbed, mode, table, option)
    for table, mode in itertools.product(TABLES, MODES):
        impersonate(testbed, mode, table)
    finish()


if __name__ == "__main__":
    main()
