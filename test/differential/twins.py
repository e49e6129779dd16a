"""Runs a script in the databases "lake" and "heap" and compares the results.

A script is a list of lines of the form "session: SQL".

  first         the connection under test
  second        a concurrent connection; each line is one transaction
  first lake,   the same connections in the lake database only, for commands
  second lake   that must succeed and change no row
  unchecked     like "first lake", but any ordinary error is acceptable
  query         read-only statements, separated by "; ", which "first" runs on
                the heap, and on the lake with and without vectorized execution

Only one statement runs at a time.  A lock that is not free will therefore
never be granted, and lock_timeout detects blocking without a race.  The
exception is a statement that wait_on_heap() repeats.
"""
import collections
import concurrent.futures
import contextlib
import functools
import io
import os
import pathlib
import re
import shutil
import time

import psycopg2
import psycopg2.extensions

import permitted
import plans

WORK = pathlib.Path(os.environ["LAKE_WORK"])
SERIALIZATION_FAILURE = "40001"
BLOCKED = "55P03"
# Marks a query whose ORDER BY determines the order of all rows.
ORDERED = "/* ordered */"
# The files that define a database's routines.
SETUP_FILES = {name: ["common.sql", "analytics.sql", f"{name}.sql"] for name in ("heap", "lake")}

# The backend of a closed connection keeps its locks and its snapshot until it
# exits.  CREATE DATABASE waits only five seconds for that.
AWAIT_OTHER_BACKENDS = """DO $$ BEGIN
    WHILE EXISTS (SELECT FROM pg_stat_activity
                  WHERE backend_type = 'client backend' AND pid <> pg_backend_pid()) LOOP
        PERFORM pg_sleep(0.002), pg_stat_clear_snapshot();
    END LOOP;
END $$"""

# Compare values as the server prints them.
psycopg2.extensions.string_types.clear()

# "state" is the SQLSTATE, or None after success.
Result = collections.namedtuple("Result", "state message tag rows names", defaults=[()])


class Failure(Exception):
    """A crash or difference.  Minimization preserves its kind."""

    def __init__(self, kind, detail):
        super().__init__(f"{kind}\n{detail}")
        self.kind = kind
        self.detail = detail
        self.transcript = None      # lines for psql that reproduce it


def connect(database):
    """Opens a connection, waiting for crash recovery if necessary."""
    deadline = time.monotonic() + 300
    while True:
        try:
            connection = psycopg2.connect(dbname=database, client_encoding="UTF8")
            connection.autocommit = True
            # A list would keep only the last 50.
            connection.notices = collections.deque()
            return connection
        except psycopg2.OperationalError:
            if time.monotonic() > deadline:
                raise
            time.sleep(0.1)


@functools.cache
def major_version():
    connection = connect("postgres")
    try:
        return connection.server_version // 10000
    finally:
        connection.close()


def administer(database, *commands):
    """Runs commands that must succeed, and returns the rows of the last.

    All other connections must be closed.
    """
    connection = connect(database)
    try:
        cursor = connection.cursor()
        cursor.execute(AWAIT_OTHER_BACKENDS)
        for command in commands:
            cursor.execute(command)
        return cursor.fetchall() if cursor.description else None
    finally:
        connection.close()


def create_databases():
    here = pathlib.Path(__file__).parent
    administer("postgres", *(f"CREATE ROLE {name}" for name in ("reader", "writer", "job", "app")))
    for catalog in "hosted", "file", "delta", "hudi":
        (WORK / catalog).mkdir()
        shutil.chown(WORK / catalog, WORK.stat().st_uid)
    for database in "heap", "lake":
        administer("postgres", f"CREATE DATABASE {database}",
                   f"ALTER DATABASE {database} SET search_path = test, public")
        administer(database, f"SET differential.directory = '{WORK}'",
                   *((here / name).read_text("utf-8") for name in SETUP_FILES[database]))


def reset_databases():
    administer("heap", "CALL reset_schema()")
    administer("lake", "CALL reset_schema()",
               """SELECT run(format('DELETE FROM %I.%I', schemaname, tablename)) FROM pg_tables
                  WHERE schemaname IN ('lake', 'lake_private') AND tablename <> 'catalog_identity'""")
    for directory in WORK.glob("*/*"):
        shutil.rmtree(directory)


def await_restart(witness):
    """Waits until the postmaster has reacted to a crash by ending a session."""
    try:
        witness.cursor().execute("SELECT pg_sleep(30)")
    except psycopg2.Error:
        pass


def execute(connection, sql):
    """Returns a Result.  The rows of COPY FROM STDIN follow it in a comment."""
    cursor = connection.cursor()
    try:
        if " FROM STDIN " in sql:
            cursor.copy_expert(sql, io.StringIO(sql.split(" -- ")[1].replace("|", "\n")))
            return Result(None, "", f"COPY {cursor.rowcount}", [])
        cursor.execute(sql)
        return Result(None, "", cursor.statusmessage,
                      cursor.fetchall() if cursor.description else [],
                      [column.name for column in cursor.description or []])
    except psycopg2.Error as error:
        if connection.closed or not error.pgcode:
            raise Failure("crash", str(error)) from None
        return Result(error.pgcode, str(error).strip(), None, [])


def check_internal_error(result):
    if result.state and result.state.startswith("XX"):
        raise Failure(f"internal error {result.state}", result.message)
    if result.state == "57014":
        raise Failure("timeout", result.message)


def check_warnings(connection):
    for notice in connection.notices:
        if re.match(r"WARNING:.*(leak|not closed|still (active|referenced)|"
                    r"problem in alloc|past chunk end|while in|non-empty SPI|SQLSTATE XX)", notice):
            raise Failure("internal warning", notice)


def different_states(lake, heap):
    return Failure(f"lake: {lake.state or 'success'}, heap: {heap.state or 'success'}",
                   f"lake: {lake.message or lake.tag}\nheap: {heap.message or heap.tag}")


def compare_rows(lake, heap):
    lake, heap = collections.Counter(lake), collections.Counter(heap)
    if lake != heap:
        raise Failure("different rows", "\n".join(
            f"only in {name}, {count} times: {[value and value[:40] for value in row]}"
            for name, rows in (("lake", lake - heap), ("heap", heap - lake))
            for row, count in rows.most_common(3)))


def compare_order(lake, heap):
    for number, (lake_row, heap_row) in enumerate(zip(lake, heap), 1):
        if lake_row != heap_row:
            raise Failure("different order", f"row {number}\nlake: {lake_row}\nheap: {heap_row}")


def tables_in(sql):
    """The tables that a statement names, directly or as in t_view or p_low."""
    return set(re.findall(r"\b([tupw])(?:_\w+)?\b", sql))


class Twins:
    """The connections and the state of one run of a script."""

    def __init__(self, counts):
        reset_databases()
        self.counts = counts
        self.lake = {name: connect("lake") for name in ("first", "second")}
        self.heap = {name: connect("heap") for name in ("first", "second")}
        for side in self.lake, self.heap:
            execute(side["second"], "SET lock_timeout = 1")
        self.lake["first"].cursor().execute(plans.START_REPORTS)
        self.heap["first"].cursor().execute("SET max_parallel_workers_per_gather = 0")
        self.used = set()       # tables that the open transaction has used
        self.changed = set()    # tables that "second" has changed meanwhile
        self.failed_cursors = set()     # cursors that raised a conflict
        self.fetched = {}       # unordered cursor -> (lake rows, heap rows)

    def close(self):
        for connection in *self.lake.values(), *self.heap.values():
            connection.close()

    def in_transaction(self):
        return (self.lake["first"].info.transaction_status !=
                psycopg2.extensions.TRANSACTION_STATUS_IDLE)

    def permit(self, name):
        self.counts["permitted", name] += 1

    def on_lake(self, session, sql):
        connection = self.lake[session]
        connection.notices.clear()
        # With this option, lakefdw runs the COPY instead of the server.
        if len(sql) % 2:
            sql = sql.replace(" FROM STDIN (", " FROM STDIN (COMPRESSION none, ")
        result = execute(connection, sql)
        check_warnings(connection)
        return result

    def run(self, line):
        session, sql = line.split(": ", 1)
        if not self.in_transaction():
            self.used.clear()
            self.changed.clear()
            self.failed_cursors.clear()
        if session == "unchecked":
            result = self.on_lake("first", sql)
            check_internal_error(result)
            if "lake." in sql:
                self.counts["lake function calls", "failed" if result.state else "succeeded"] += 1
        elif session == "query":
            self.run_query(sql)
        elif session.startswith("first"):
            self.run_first(sql, session.endswith("lake"))
        else:
            self.run_second(sql, session.endswith("lake"))

    def run_first(self, sql, lake_only):
        self.used |= tables_in(sql)
        lake = self.on_lake("first", sql)
        self.counts.update(plans.features(self.lake["first"].notices))
        if plans.has_parallel_writers(self.lake["first"].notices):
            self.counts["parallel writes", "COPY" if "copy_rows" in sql else sql.split()[0]] += 1
        cursors = set(re.findall(r"^(?:FETCH|MOVE) .* (\w+)$", sql))
        if lake.state == SERIALIZATION_FAILURE and self.used & self.changed:
            limitation = "conflict"
            self.failed_cursors |= cursors
        elif lake.state == "55000" and cursors & self.failed_cursors:
            # PostgreSQL does not run a cursor again after an error.
            limitation = "conflict"
        else:
            limitation = permitted.limitation(sql, lake)
        if limitation:
            self.permit(limitation)
            self.fail_on_heap()
            return
        if lake_only:
            self.compare_states(lake, execute(self.heap["first"], "SELECT"))
            return
        heap = execute(self.heap["first"], sql)
        if heap.state == SERIALIZATION_FAILURE:
            check_internal_error(lake)
            if "run_and_undo" in heap.message:
                self.permit("undone conflict")
                self.on_lake("first", "SELECT 1 / 0")
                return
            if self.end_transaction():
                raise Failure("missed conflict", heap.message)
            self.permit("late conflict")
        else:
            self.compare(sql, lake, heap)

    def run_second(self, sql, lake_only):
        lake = self.on_lake("second", sql)
        if lake.state == BLOCKED and self.used & tables_in(sql):
            self.permit("table lock")
            return
        if not lake.state and not sql.startswith(("SELECT *", "TABLE")):
            self.changed |= tables_in(sql)
            self.counts["compared", "concurrent changes"] += self.in_transaction()
        if lake_only:
            self.compare_states(lake, Result(None, "", None, []))
            return
        heap = execute(self.heap["second"], sql)
        if heap.state == BLOCKED:
            self.permit("no lock")
            if lake.state:
                check_internal_error(lake)
                return
            heap = self.wait_on_heap(sql)
        self.compare(sql, lake, heap)

    def wait_on_heap(self, sql):
        """Runs a statement of "second" that needs a lock of "first", and ends that transaction.

        The statement must really wait.  If it began after the commit, it would see the new rows.
        """
        second = self.heap["second"]
        is_blocked = f"SELECT unnest(pg_blocking_pids({second.info.backend_pid}))"
        execute(second, "SET lock_timeout = '5min'")
        with contextlib.closing(connect("heap")) as observer, concurrent.futures.ThreadPoolExecutor() as pool:
            waiting = pool.submit(execute, second, sql)
            while not waiting.done() and not execute(observer, is_blocked).rows:
                time.sleep(0.002)
            try:
                self.end_transaction()
            except Failure:
                execute(self.heap["first"], "ROLLBACK")
                raise
        execute(second, "SET lock_timeout = 1")
        return waiting.result()

    def run_and_undo(self, run, statements):
        """Returns the first error, or a Result with the rows of all statements."""
        nested = self.in_transaction()
        if not nested and all(statement.startswith("SET") for statement in statements[:-1]):
            return run("; ".join(statements))
        batch, rows = ["SAVEPOINT query" if nested else "BEGIN"], []
        for statement in statements:
            # Only the last statement of a batch can return rows.
            batch.append(statement)
            if not statement.startswith(("SET", "PREPARE", "DECLARE")):
                result = run("; ".join(batch))
                if result.state:
                    break
                batch = []
                rows += result.rows
        run(("ROLLBACK TO query; RELEASE query" if nested else "ROLLBACK") + "; DEALLOCATE ALL")
        return result._replace(rows=rows)

    def run_on_lake(self, statements, vectorized):
        """Also counts the features of a vectorized plan."""
        settings, features = [f"lakefdw.enable_vectorized = {vectorized}"], set()
        if vectorized == "on":
            settings.append(plans.REPORT)

        def run(sql):
            result = self.on_lake("first", sql)
            features.update(plans.features(self.lake["first"].notices))
            return result

        result = self.run_and_undo(run, [f"SET LOCAL {setting}" for setting in settings] + statements)
        self.counts.update(features)
        return result

    def run_query(self, sql):
        statements = sql.split("; ")
        self.counts["queries", "run"] += 1
        heap = self.run_and_undo(lambda text: execute(self.heap["first"], text), statements)
        if heap.state:
            self.counts["query errors", heap.state] += 1
        for vectorized in "off", "on":
            try:
                self.compare_query(sql, self.run_on_lake(statements, vectorized), heap)
            except Failure as failure:
                raise Failure(failure.kind, f"with lakefdw.enable_vectorized = {vectorized}\n"
                              f"{failure.detail}") from None
        self.counts["queries", "succeeded"] += not heap.state
        self.counts["queries", "returned rows"] += bool(heap.rows)

    def compare_query(self, sql, lake, heap):
        if lake.message != heap.message:
            check_internal_error(lake)
        if lake.state != heap.state:
            if (permitted.UNGUARDED not in sql or
                    {lake.state, heap.state} - {None} - permitted.UNGUARDED_ERRORS):
                raise different_states(lake, heap)
            self.permit("evaluation order")
        elif not lake.state:
            if lake.names != heap.names:
                raise Failure("different columns", f"lake: {lake.names}\nheap: {heap.names}")
            compare_rows(lake.rows, heap.rows)
            if ORDERED in sql:
                compare_order(lake.rows, heap.rows)

    def fail_on_heap(self):
        """Puts the heap connection into the state that an error left on the lake."""
        if self.in_transaction():
            execute(self.heap["first"], "SELECT 1 / 0")
        else:
            # PostgreSQL keeps WITH HOLD cursors when COMMIT fails at a late stage.
            execute(self.heap["first"], "ROLLBACK; CLOSE ALL")
            execute(self.lake["first"], "CLOSE ALL")

    def end_transaction(self):
        """Tries to commit on the lake, ends the heap transaction the same way,
        and returns whether they committed.
        """
        lake = self.on_lake("first", "COMMIT")
        if lake.state not in (None, SERIALIZATION_FAILURE):
            raise Failure(f"{lake.state} at COMMIT", lake.message)
        if lake.state:
            self.fail_on_heap()
        else:
            execute(self.heap["first"], "COMMIT")
        return lake.tag == "COMMIT"

    def compare_states(self, lake, heap):
        # An internal error that the heap raises too is PostgreSQL's own.
        if lake.message != heap.message:
            check_internal_error(lake)
        if lake.state == heap.state:
            return
        if {lake.state, heap.state} <= permitted.ROW_ERRORS:
            self.permit("row order")
        else:
            raise different_states(lake, heap)

    def compare(self, sql, lake, heap):
        self.compare_states(lake, heap)
        if lake.state:
            self.counts["equal errors", lake.state] += 1
            return
        if match := re.match(r"DECLARE (unordered\w*)", sql):
            self.fetched[match[1]] = [], []
        if match := re.match(r"FETCH (\w+) FROM (unordered\w*)", sql):
            # The rows are comparable only when the cursor is exhausted.
            lake_rows, heap_rows = self.fetched[match[2]]
            lake_rows += lake.rows
            heap_rows += heap.rows
            if match[1] == "ALL":
                compare_rows(lake_rows, heap_rows)
        else:
            compare_rows(lake.rows, heap.rows)
        if lake.tag != heap.tag:
            raise Failure("different command tags", f"lake: {lake.tag}\nheap: {heap.tag}")
        self.counts["compared", "rows"] += len(lake.rows)
        if "run_merge" in sql and lake.rows != [("0",)]:
            self.counts["compared", "lake.merge"] += 1
        if not lake.tag.endswith(" 0"):
            self.counts["compared", lake.tag.split()[0]] += 1
            if " ON CONFLICT " in sql and sql.startswith("INSERT"):
                self.counts["compared", "ON CONFLICT"] += 1


def run_script(script, counts):
    """Returns None, or a Failure and the lines up to the one that caused it."""
    twins = Twins(counts)
    try:
        for number, line in enumerate(script, 1):
            try:
                twins.run(line)
            except Failure as failure:
                if failure.kind == "crash":
                    await_restart(twins.heap["second"])
                return failure, script[:number]
        return None
    finally:
        twins.close()
