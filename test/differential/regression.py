"""Runs the queries of PostgreSQL's regression tests on lake tables, with vector nodes forced.

    regression.py POSTGRES_SOURCE

Needs an empty cluster.  The scripts run on heap tables, as usual.  Each query is then
repeated on copies of its tables in the lake, with and without vectorized execution.
TESTS selects scripts.
"""
import collections
import contextlib
import io
import json
import os
import pathlib
import re
import shutil
import sys

import psycopg2

import plans
import twins

SETUP = ["test_setup", "create_index", "create_aggregate"]
SCRIPTS = """boolean char varchar text int2 int4 int8 float4 float8 numeric strings date timestamp
    timestamptz interval horology regex json jsonb arrays rowtypes tsrf select select_distinct
    select_distinct_on select_implicit select_having subselect union case join aggregates
    groupingsets window with limit incremental_sort tuplesort memoize partition_join
    partition_aggregate rangefuncs""".split()

TOKEN = re.compile(r"""--[^\n]*|/\*.*?\*/|\b[eE]'(?:\\.|''|[^'\\])*'|'[^']*'|"[^"]*"|(\$\w*\$).*?\1
                       |\\[^\n]*|(?<!:):'?[a-z_]+'?|\w+|.""", re.S | re.X)
QUERY = re.compile(r"[(\s]*(select|with|table|values)\b", re.I)
NOT_REPEATABLE = re.compile(r"\b(insert|update|delete|into|random|nextval|setseed|tableoid|ctid|xmin|"
                            r"pg_\w+|explain\w*|clock_timestamp|now|current_\w+)\b", re.I)
# If only the order of their input could explain a difference, these do not count as failures.
ORDER_DEPENDENT = re.compile(r"\b(limit|offset|fetch|distinct on|\w+_agg|over|window)\b", re.I)

FORCED = plans.EXPENSIVE_ROWS + plans.HASH_ONLY
MIN_VECTORIZED = 800

COPY_TABLE = """CREATE PROCEDURE twin.copy_table(source regclass, name text) LANGUAGE plpgsql AS $$
BEGIN
    EXECUTE format('CREATE FOREIGN TABLE twin.%I (%s) SERVER twin
                    OPTIONS ("table" %L, create_if_missing ''true'')', name,
        (SELECT string_agg(concat_ws(' ', quote_ident(attname), format_type(atttypid, atttypmod),
                                     'COLLATE ' || nullif(attcollation, 0)::regcollation), ', ' ORDER BY attnum)
         FROM pg_attribute WHERE attrelid = source AND attnum > 0 AND NOT attisdropped),
        gen_random_uuid());
    EXECUTE format('INSERT INTO twin.%I TABLE %s', name, source);
END $$"""


def statements(path, variables):
    """Yields the statements of a psql script.  Of its commands, only those that name data
    files are interpreted.  COPY FROM STDIN becomes a pair of the statement and its rows.
    """
    text, position, words, depth = path.read_text("utf-8"), 0, [], 0
    while match := TOKEN.match(text, position):
        token, position = match[0], match.end()
        if assignment := re.match(r"\\set (\w+) :abs_srcdir '(.*)'", token):
            variables[assignment[1]] = variables["abs_srcdir"] + assignment[2]
        elif token.startswith(":'") and token[2:-1] in variables:
            words.append(f"'{variables[token[2:-1]]}'")
        elif (token == ";" and depth <= 0) or token.startswith("\\g"):
            sql, words, depth = "".join(words).strip(), [], 0
            if re.match(r"copy .* from stdin", sql, re.I | re.S):
                start = text.index("\n", position) + 1
                position = text.index("\\.\n", start)
                sql = sql, text[start:position]
            if sql:
                yield sql
        elif not token.startswith(("--", "/*", "\\")):
            depth += (token == "(") - (token == ")")
            words.append(token)


class Session:
    """A connection that runs one script."""

    def __init__(self, counts):
        self.connection = twins.connect("postgres")
        self.counts = counts
        self.copies = {}        # table name -> whether it has a current copy

    def run(self, sql):
        return twins.execute(self.connection, sql)

    def attempt(self, sql, undo):
        """Runs statements without harm to the script's own transaction."""
        nested = self.connection.info.transaction_status != 0
        self.run("SAVEPOINT attempt" if nested else "BEGIN")
        result = self.run(sql)
        if undo or result.state:
            self.run("ROLLBACK TO attempt; RELEASE attempt" if nested else "ROLLBACK")
        else:
            self.run("RELEASE attempt" if nested else "COMMIT")
        return result

    def copy_tables(self, sql):
        """Returns whether any table that the query names has a copy."""
        words = ",".join(set(re.findall(r"[a-z_]\w*", sql.lower(), re.A)))
        names = self.attempt(f"""SELECT relname, oid FROM pg_class WHERE relname = ANY ('{{{words}}}')
            AND relkind IN ('r', 'p') AND pg_table_is_visible(oid)""", True).rows
        for name, oid in names:
            if name not in self.copies:
                self.attempt(f'DROP FOREIGN TABLE IF EXISTS twin."{name}"', False)
                self.copies[name] = not self.attempt(f"CALL twin.copy_table({oid}, '{name}')", False).state
        return any(self.copies[name] for name, _ in names)

    def on_lake(self, sql, *settings):
        settings = "search_path = twin, public, pg_temp", *settings
        return self.attempt("".join(f"SET LOCAL {setting}; " for setting in settings) + sql, True)

    def compare(self, sql):
        if NOT_REPEATABLE.search(sql) or not self.copy_tables(sql):
            return
        rows = self.on_lake(sql, "lakefdw.enable_vectorized = off", "statement_timeout = '2s'")
        if rows.state == "57014":
            self.counts["too slow by rows"] += 1
            return
        for settings in FORCED, plans.EXPENSIVE_ROWS + ["work_mem = '64kB'"]:
            batches = self.on_lake(sql, *settings)
            self.counts["compared"] += 1
            self.counts["vectorized"] += "LakeVector" in json.dumps(self.on_lake(f"EXPLAIN {sql}", *settings).rows)
            if is_same(rows, batches):
                continue
            others = (self.on_lake(sql, "lakefdw.enable_vectorized = off", *settings), self.attempt(sql, True))
            if any(is_same(other, batches) for other in others):
                self.counts["same as another plan by rows"] += 1
            elif (ORDER_DEPENDENT.search(sql) and not rows.state and not batches.state and
                  len(rows.rows) == len(batches.rows)):
                self.counts["order dependent"] += 1
                print(f"order dependent: {' '.join(sql.split())}")
            else:
                raise twins.Failure("different result", f"by rows: {str(rows)[:600]}\nin batches: {str(batches)[:600]}")

    def advance(self, sql):
        """Runs a statement that is not a query, and forgets the copies that it may outdate."""
        if isinstance(sql, tuple):
            sql, rows = sql
            with contextlib.suppress(psycopg2.DatabaseError):
                self.connection.cursor().copy_expert(sql, io.StringIO(rows))
        elif not re.match(r"explain|copy .* to stdout", sql, re.I | re.S):
            self.run(sql)
        words = set(re.findall(r"\w+", sql.lower()))
        if words & {"rollback", "abort", "do"}:
            self.copies.clear()
        elif "explain" not in words:
            self.copies = {name: exists for name, exists in self.copies.items() if name not in words}


def is_same(one, other):
    return (one.state, one.message.split("\n")[0], collections.Counter(one.rows)) == (
        other.state, other.message.split("\n")[0], collections.Counter(other.rows))


def run_script(path, variables, counts):
    session = Session(counts)
    for sql in statements(path, variables):
        try:
            if isinstance(sql, tuple) or not QUERY.match(sql) or NOT_REPEATABLE.search(sql):
                session.advance(sql)
            elif path.stem not in SETUP and session.connection.info.transaction_status != 3:
                session.compare(sql)
        except twins.Failure as failure:
            counts["failed"] += 1
            print(f"FAILED {path.stem}: {sql}\n{failure}\n", flush=True)
            if failure.kind == "crash":
                return
    session.connection.close()


def main():
    source, counts = pathlib.Path(sys.argv[1], "src/test/regress"), collections.Counter()
    shutil.copytree(source / "data", twins.WORK / "data")
    twins.administer("postgres", "CREATE EXTENSION lakefdw", "CREATE SCHEMA twin", COPY_TABLE,
                     f"CREATE SERVER twin FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse '{twins.WORK}')")
    selected = os.environ.get("TESTS", "").split()
    for name in SETUP + (selected or SCRIPTS):
        run_script(source / "sql" / f"{name}.sql", {"abs_srcdir": str(twins.WORK)}, counts)
    print(", ".join(f"{name}: {count}" for name, count in counts.items()))
    if not selected and counts["vectorized"] < MIN_VECTORIZED:
        print("FAILED: too few queries were vectorized")
        counts["failed"] += 1
    print(f"{counts['compared']} passed, {counts['failed']} failed")
    return 1 if counts["failed"] else 0


if __name__ == "__main__":
    sys.exit(main())
