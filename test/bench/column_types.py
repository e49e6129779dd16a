"""Measures what the column types that applications declare cost, relative to text and timestamptz.

measure_skipping() counts the ordinary conditions that skip files, and measure() times the statements
that depend on skipping.  The suites of analytics.py that end in "-typed" cover analytical queries.
"""

import sys

from analytics import STOCK_SETTINGS, ParallelServer
from measure import Server, equal, medians, show
from primary_keys import create_server

STATES = ["new", "paid", "packed", "shipped", "delivered", "returned"]
TYPES = f"""CREATE TYPE state AS ENUM ({', '.join(map(repr, STATES))});
    CREATE DOMAIN label AS varchar(255) CHECK (VALUE <> '');
    CREATE DOMAIN instant AS timestamptz(3);
    CREATE DOMAIN quantity AS smallint CHECK (VALUE >= 0)"""

# The table of measure_skipping() has a file for each state.  In the expressions, "age" is the
# number of weeks since the file's rows were made, and "file" rises from 0.  Only the newest file
# matches a condition.
NEWEST = len(STATES) - 1
LAST_STATE = repr(STATES[NEWEST])
# The types of a family of columns, their value, and the conditions on such a column "@".
# A condition with a parameter is followed by the parameter's type and value.
FAMILIES = [
    (["timestamptz", "timestamptz(3)", "timestamptz(0)", "timestamp", "timestamp(3)", "timestamp(0)", "date", "instant"],
     "current_date - 7 * age",
     ["@ > now() - interval '3 days'", "@ > localtimestamp - interval '3 days'", "@ >= current_date - 3",
      "@ BETWEEN current_date - 3 AND now()", "@::date > current_date - 3",
      "date_trunc('day', @) > now() - interval '3 days'", "@ + interval '3 days' >= now()",
      *(("@ >= $1", kind, "current_date - 3") for kind in ("date", "timestamp", "timestamptz")),
      "true ORDER BY @ DESC LIMIT 1"]),
    (["smallint", "integer", "bigint", "numeric(10,2)", "real", "double precision", "quantity"],
     "100 - 10 * age",
     ["@ = 100", "@ >= 99.5", "@ IN (100, 101)", "@ BETWEEN 95 AND 105", "@ - 1 > 95",
      *(("@ >= $1", kind, "100") for kind in ("smallint", "bigint", "numeric", "double precision")),
      "true ORDER BY @ DESC LIMIT 1"]),
    (["text", "varchar", "varchar(255)", "char(12)", "label", "state"],
     f"(ARRAY{STATES})[file + 1]",
     [f"@ = {LAST_STATE}", f"@ IN ({LAST_STATE}, NULL)", f"@ = ANY ('{{{STATES[NEWEST]}}}')",
      "@ = (SELECT @ FROM heap WHERE age = 0)", ("@ = $1", "unknown", LAST_STATE)]),
    (["text", "varchar", "varchar(255)", "label"],
     "'week ' || file",
     [f"@ LIKE 'week {NEWEST}%'", f"""@ >= 'week {NEWEST}' COLLATE "C" """,
      *(("@ = $1", kind, f"'week {NEWEST}'") for kind in ("text", "varchar"))]),
    (["time", "time(0)"], "make_time(12 - age, 0, 0)", ["@ > '11:30'", "true ORDER BY @ DESC LIMIT 1"]),
    (["uuid"], "repeat(file::text, 32)",
     [f"@ = '{str(NEWEST) * 32}'", ("@ = $1", "uuid", f"'{str(NEWEST) * 32}'"), "true ORDER BY @ DESC LIMIT 1"])]

ROWS, DAYS, PROBES, OUTER_ROWS = 2_000_000, 93, 40, 2000
KEY = "'order-' || lpad(({})::text, 8, '0')"
# table -> the types of id, at, status and items.  The first table is the yardstick.
TABLES = {"plain": ("text", "timestamptz", "text", "integer"),
          "modifiers": ("varchar(255)", "timestamptz(3)", "state", "smallint"),
          "local_time": ("varchar(255)", "timestamp(3)", "varchar(255)", "smallint"),
          "domains": ("label", "instant", "label", "quantity")}
# name -> a statement, and how many of them make one measurement
STATEMENTS = {
    "lookup by key": ("SELECT id, status, items, at::date FROM {table} WHERE id = '{key}'", PROBES),
    "last three days": ("""SELECT status::text, count(*), sum(items) FROM {table} WHERE at >= {since}
                           GROUP BY status ORDER BY 1""", PROBES),
    "newest 10 rows": ("SELECT id, status, items FROM {table} ORDER BY at DESC LIMIT 10", PROBES),
    "UPDATE by key": ("UPDATE {table} SET status = 'paid' WHERE id = '{key}' RETURNING id, items", PROBES),
    "subquery in UPDATE": ("""UPDATE {table}_notes n SET items = (SELECT items FROM {table} t WHERE t.id = n.id)
                              RETURNING id, items""", 1)}


def set_up(server, schema):
    """Creates a server, and a schema with the types.  Returns the settings that select both."""
    create_server(server, schema)
    server.run(f"BEGIN; CREATE SCHEMA {schema}; SET LOCAL search_path = {schema}; {TYPES}; COMMIT")
    return f"SET search_path = {schema}; SET lakefdw.default_server = {schema}"


def files_read(node):
    skipped = sum(value for key, value in node.items() if key.startswith("Files Skipped"))
    return node.get("Files Total", 0) - skipped + sum(files_read(child) for child in node.get("Plans", []))


def skips_files(session, column, condition):
    """Checks the answer of a generic plan, and returns whether it reads only the newest file."""
    text, kind, value = (condition, "integer", "0") if isinstance(condition, str) else condition
    session.run(f"DEALLOCATE ALL; PREPARE probe ({kind}) AS SELECT age FROM lake WHERE {text.replace('@', column)}")
    equal(session.run(f"EXECUTE probe ({value})")[1], [(0,)])
    plan = session.run(f"EXPLAIN (ANALYZE, FORMAT json) EXECUTE probe ({value})")[1][0][0][0]["Plan"]
    return files_read(plan) == 1


def measure_skipping(server):
    session = Server()
    session.run(set_up(server, "skipping"))
    session.run("SET timezone = 'America/New_York'; SET plan_cache_mode = force_generic_plan")
    columns = [(f"c{number}_{position}", kind, value, conditions)
               for number, (kinds, value, conditions) in enumerate(FAMILIES) for position, kind in enumerate(kinds)]
    values = ", ".join(f"({value})::{kind} AS {name}" for name, kind, value, _ in columns)
    session.run(f"""CREATE TABLE heap AS SELECT age, {values}
        FROM generate_series(0, {NEWEST}) file, LATERAL (SELECT {NEWEST} - file) a (age);
        CREATE TABLE lake (LIKE heap) USING iceberg""")
    for age in range(NEWEST, -1, -1):
        session.run(f"INSERT INTO lake SELECT * FROM heap WHERE age = {age}")
    cases = [(name, kind, condition) for name, kind, _, conditions in columns for condition in conditions]
    missed = [(kind, condition) for name, kind, condition in cases if not skips_files(session, name, condition)]
    for kind, condition in missed:
        print(f"reads other files too: {kind}, {condition}")
    print(f"{'conditions that skip files':34} {len(cases) - len(missed):9} of {len(cases)}  goal all", flush=True)


def create_tables(session):
    """Gives each table the same rows, which end today, and a heap table with some of its keys."""
    session.run(f"""CREATE UNLOGGED TABLE source AS SELECT {KEY.format('g')} AS id,
            date_trunc('milliseconds', current_date - {DAYS - 1} + g * interval '{DAYS * 86400 / ROWS} s') AS at,
            (ARRAY{STATES})[1 + g % {len(STATES)}] AS status, hashint4(g) & 127 AS items, md5(g::text) AS note
        FROM generate_series(0, {ROWS - 1}) g""")
    for table, (key, time, status, items) in TABLES.items():
        session.run(f"""CREATE TABLE {table} (id {key} PRIMARY KEY, at {time}, status {status}, items {items}, note text)
            USING iceberg WITH (partition_by = 'day(at)')""")
        session.run(f"INSERT INTO {table} SELECT id, at, status::{status}, items, note FROM source")
        session.run(f"""CREATE TABLE {table}_notes (id {key}, items {items});
            INSERT INTO {table}_notes SELECT {KEY.format(f'g * 1236067::bigint % {ROWS}')}
            FROM generate_series(1, {OUTER_ROWS}) g; ANALYZE {table}_notes""")
    session.run("DROP TABLE source")


def measure_statement(session, name, keys):
    template, count = STATEMENTS[name]
    answers = {}

    def mean_time(table):
        # Only the yardstick's constant has the type of its column.
        since = "(current_date - 2)::timestamptz" if table == "plain" else "current_date - 2"
        answers[table] = []
        before = session.cpu()
        for key in keys[:count]:
            session.cursor.execute(template.format(table=table, key=key, since=since))
            answers[table] += session.cursor.fetchall()
            session.connection.rollback()
        return (session.cpu() - before) / count

    yardstick, *others = medians(*[lambda table=table: mean_time(table) for table in TABLES])
    for table, took in zip(list(TABLES)[1:], others):
        equal(sorted(answers[table]), sorted(answers["plain"]))
        show(f"{name}, {table}", took, "plain", yardstick, "<= 1.3x")
    if not answers["plain"]:
        sys.exit(f"{name} found no rows")


def measure(server):
    session = ParallelServer()
    session.run(set_up(server, "column_types"))
    # Workers would write several files a day, but only for the tables without domains.
    session.run("SET timezone = 'UTC'; SET max_parallel_workers_per_gather = 0")
    create_tables(session)
    for setting in STOCK_SETTINGS:
        session.run(f"SET {setting}")
    keys = [key for key, in session.run(f"SELECT id FROM plain_notes LIMIT {PROBES}")[1]]
    # Each statement is rolled back, so that all find the same table.
    session.connection.autocommit = False
    for name in STATEMENTS:
        measure_statement(session, name, keys)
