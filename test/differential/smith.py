"""Generates scripts of sqlsmith queries and of calls to the lake.* functions."""
import collections
import re
import subprocess

import twins
from transactions import FAVOR_VECTORS, LITERALS, Generator, first

# Without LIMIT, the work grows exponentially with the number of tables.
MAX_TABLES = 5

# Conditions on pg_proc.  The first selects functions that neither fail nor
# depend on the order of rows.
DETERMINISTIC = """
    proname IN ('min', 'max', 'count', 'bool_and', 'bool_or', 'bit_or', 'abs', 'length', 'upper', 'md5',
                'reverse', 'textcat', 'strpos', 'starts_with', 'int4xor', 'isfinite', 'timestamp_smaller')
    AND proargtypes::oid[] <@ '{int4, int8, text, float8, timestamp, bool}'::regtype[]::oid[]"""
LAKE_FUNCTIONS = "pronamespace = to_regnamespace('lake') OR proname = 'count'"

SNAPSHOTS = ["0", "-1", "9223372036854775807"] + [
    f"(SELECT snapshot_id FROM lake.snapshots('t') OFFSET {n} LIMIT 1)" for n in (0, 0, 1, 1, 2, 3)]
# Candidate argument values, by type.
ARGUMENTS = {
    "regclass": ["'t'"] * 12 + ["'u'", "'u'", "'p'", "'p_low'", "'p_heap'", "'t_view'", "'pair'", "0"],
    "regclass[]": ["'{t, u}'", "'{}'", "'{t, NULL}'", "'{{t}, {p}}'"],
    "anyelement": ["NULL::t"] * 6 + ["NULL::u", "NULL::p", "NULL::t_view", "NULL::pair", "1", "ROW(1)"],
    "name": ["'hosted'", "'hosted'", "'file'", "''"],
    "text": ["'main'", "'tag'", "'branch'", "'branch'", "'test'", "'test.p_high'", "'dot'",
             "''", "'.'", "'../%s%n'", "repeat('é', 5000)"],
    "text[]": ["'{id}'", "'{}'", "'{NULL}'", "'{c, a}'", "'{{id}, {id}}'", "'{write.update.mode}'"],
    "bigint": SNAPSHOTS,
    "bigint[]": ["'{}'", "'{NULL}'", "'{{1}, {2}}'", f"ARRAY[{SNAPSHOTS[3]}]"],
    "integer": ["0", "1", "2", "-1", "2147483647"],
    "boolean": ["true", "false"],
    "timestamp with time zone": ["now()", "now()", "'epoch'", "'infinity'", "'-infinity'", "'294276-01-01'"],
    "interval": ["'1 day'", "'0'", "'-1 day'", "'178000000 years'"],
    "jsonb": ["'{}'", "'[]'", "'1'", """'{"a": null}'""", """'{"": "b"}'""", """'{"a": {}}'"""],
}


def sqlsmith(random, database, functions, count):
    """Returns statements, one line each, that call the given functions."""
    # sqlsmith picks among all operators.  Show it a copy of the database in
    # which only those for our columns and its catalog queries have a result.
    twins.administer("postgres", "DROP DATABASE IF EXISTS sqlsmith",
                     f"CREATE DATABASE sqlsmith TEMPLATE {database}")
    # It reads pg_proc without a schema, so a view can take that table's place.
    twins.administer("sqlsmith", f"""
        CREATE VIEW information_schema.pg_proc AS SELECT * FROM pg_proc WHERE {functions} ORDER BY oid""", """
        UPDATE pg_operator SET oprresult = 0 WHERE oprname !~ '^([<=>]+|!~)$' OR
            NOT ARRAY[oprleft, oprright]::regtype[] <@
                '{int4, int8, text, numeric, float8, date, timestamp, bool, name, oid}'
            AND oprleft <> '"char"'::regtype""")
    output = subprocess.run(
        ["sqlsmith", "--dry-run", "--exclude-catalog", f"--max-queries={count}",
         f"--seed={random.randrange(2 ** 31)}",
         "--target=dbname=sqlsmith options=-csearch_path=information_schema,pg_catalog"],
        capture_output=True, encoding="utf-8", check=True).stdout
    statements = (" ".join(sql.split()) for sql in output.split(";\n"))
    # PostgreSQL does not support MERGE into a foreign table.
    return [sql for sql in statements
            if 0 < len(re.findall(r"\w\.\w+ as (?:ref|sample|target)_|^(?:insert|update|delete)", sql))
            <= MAX_TABLES and not sql.startswith("MERGE")]


def make_deterministic(sql):
    """Removes whatever lets a result depend on the plan or the order of rows.

    Window functions need no change: their default frame includes all peers.
    """
    sql = re.sub(r" limit \d+\b(?! offset)", "", sql)
    sql = sql.replace(" limit 1 offset", " order by 1 limit 1 offset")
    # Keep some of the clauses that reach a lake table through its parent.
    sql = re.sub(r"(test\.p as \w+ tablesample \w+) \([0-2][\d.]*\)", r"\1(100)", sql)
    return re.sub(r" tablesample \w+ \([\d.]+\)", "", sql)


def add_constants(random, sql):
    """Replaces NULL, which is sqlsmith's only constant of most types."""
    columns = {"int8": "id", "text": "s", "numeric": "d", "float8": "f", "date": "ts", "timestamp": "ts"}
    return re.sub(rf'cast\(null as "?({"|".join(columns)})"?\)',
                  lambda match: f"cast({random.choice(LITERALS[columns[match[1]]])} as {match[1]})", sql)


def moves_rows(sql):
    """PostgreSQL cannot move a row out of a foreign partition."""
    return re.match(r"update test\.p(_view)? set (.*, )?id = ", sql)


def query_script(random):
    """Compares queries, first on committed rows and then with pending changes."""
    generator = Generator(random)
    lines = generator.schema(rows=8) + [
        "second: DROP TABLE audit", "second: CALL create_tag('t')",
        "second: UPDATE t SET n = 5 WHERE m = 2", "second: DELETE FROM u WHERE m = 3"]
    if twins.run_script(lines, collections.Counter()):
        return lines
    statements = [add_constants(random, make_deterministic(sql))
                  for sql in sqlsmith(random, "heap", DETERMINISTIC, 800)
                  if not moves_rows(sql) and not re.match(r"\w+ (\w+ )?test\.t_tag", sql)]
    lines += first("BEGIN", "SAVEPOINT s")
    for number, sql in enumerate(statements):
        if number == len(statements) // 2:
            for table in "t", "u", "p":
                lines += first(f"UPDATE {table} SET s = 'new' WHERE b", f"DELETE FROM {table} WHERE m = 0",
                               f"INSERT INTO {table} SELECT * FROM sample(1, 2)", "SAVEPOINT s")
        # ROLLBACK TO undoes the settings.
        lines += first(*[FAVOR_VECTORS] * generator.chance(0.6), sql)
        if match := re.match(r"(?:insert into|update|delete from) (\S+)", sql):
            lines += first(f"TABLE {match[1]}")
        lines += first("ROLLBACK TO s")
    return lines


def random_call(random, name, types, names, defaults):
    """sqlsmith calls no set-returning functions and passes mostly NULL."""
    arguments = []
    types = types.split(", ") if types else []
    for number, type_name in enumerate(types):
        value = random.choice(ARGUMENTS.get(type_name, ["NULL"])) if random.random() < 0.93 else "NULL"
        if number < len(types) - int(defaults):
            arguments.append(value)
        elif random.random() < 0.35:
            arguments.append(f'"{names.split()[number]}" => {value}')
    form = random.choice(["SELECT * FROM {}"] * 3 + [
        "SELECT {} FROM generate_series(1, 2)", "SELECT {} FROM t LIMIT 2",
        "UPDATE t SET n = (SELECT count(*) FROM {})", "EXPLAIN (ANALYZE, VERBOSE) SELECT * FROM {}"])
    return form.format(f"lake.{name}({', '.join(arguments)})")


def function_script(random):
    """Looks only for crashes and internal errors."""
    generator = Generator(random)
    generator.favorite = "t"
    lines = generator.schema(rows=8) + [
        "second: CALL create_tag('t')", "second lake: SELECT lake.create_branch('t', 'branch')",
        "second: CREATE TABLE arguments AS SELECT 't'::regclass, 'hosted'::name, 'main'::text, "
        "1::bigint, '{}'::jsonb, 'epoch'::timestamptz"]
    if twins.run_script(lines, collections.Counter()):
        return lines
    # A release would keep all later scripts from writing.
    functions = twins.administer("lake", """
        SELECT proname, oidvectortypes(proargtypes), array_to_string(proargnames, ' '), pronargdefaults
        FROM pg_proc WHERE pronamespace = 'lake'::regnamespace AND proname <> 'release_catalog'
        ORDER BY 1, 2""")
    statements = []
    for sql in sqlsmith(random, "lake", LAKE_FUNCTIONS, 100):
        # Writing to the extension's own tables is like editing a system catalog.
        if not re.match(r"(insert into|update|delete from) lake(_private)?\.", sql):
            statements += ["BEGIN", sql, "ROLLBACK"]
    for _ in range(30):
        statements.append("BEGIN")
        for _ in range(12):
            sql = random_call(random, *random.choice(functions))
            if generator.chance(0.2):
                sql = generator.pick(generator.change("t"), generator.change("t"), generator.query(),
                                     "SET LOCAL lakefdw.branch = 'branch'")
            statements += [f"SAVEPOINT s; {sql}" + generator.pick("", "; SAVEPOINT s", "; SAVEPOINT s"),
                           "ROLLBACK TO s"]
        statements.append(generator.pick("COMMIT", "COMMIT", "ROLLBACK"))
    return lines + [f"unchecked: {sql}" for sql in statements]
