"""A Hudi table that Spark and lakefdw share, and ways to pause either in the middle of a write."""

import concurrent.futures
import contextlib
import glob
import json
import os
import re
import subprocess
import threading
import time

import psycopg2

from checks import check, check_equal, literal
from hudi_spark import SHARED, HudiTable, hudi_version

THOROUGH = os.environ.get("HUDI_THOROUGH") == "1"

# Seconds after which a wait fails.  No passing test waits this long.
TIMEOUT = 300

# Makes a write compact the metadata table, roll back dead writers, clean and archive
MAINTAIN = {"metadata.compact.max.delta.commits": "1", "clean.automatic": "true",
            "cleaner.commits.retained": "1", "clean.commits.retained": "1",
            "keep.min.commits": "2", "keep.max.commits": "3", "commits.archival.batch": "1"}

PYTHON_READER = """import hudi, json, sys
batches = hudi.HudiTableBuilder.from_base_uri(sys.argv[1]).build().read(hudi.HudiReadOptions())
print(json.dumps(sorted([row['id'], row['n']] for batch in batches for row in batch.to_pylist())))"""


def wait_for(condition):
    deadline = time.monotonic() + TIMEOUT
    while not (result := condition()):
        if time.monotonic() > deadline:
            raise TimeoutError
        time.sleep(0.05)
    return result


def in_background(function, *arguments):
    """Returns a Future.  Unlike an executor's thread, this one cannot keep a failed test from exiting."""
    future = concurrent.futures.Future()

    def call():
        try:
            future.set_result(function(*arguments))
        except Exception as error:
            future.set_exception(error)

    threading.Thread(target=call, daemon=True).start()
    return future


class Session:
    """An autocommit connection, which does not wait for the row locks of others."""

    def __init__(self):
        self.connection = psycopg2.connect(options="-c lakefdw.write_lock=off")
        self.connection.autocommit = True
        self.pid = self.connection.get_backend_pid()

    def run(self, sql):
        with self.connection.cursor() as cursor:
            cursor.execute(sql)
            return cursor.fetchall() if cursor.description is not None else None

    def outcome(self, sql):
        """Returns "ok", or the SQLSTATE and the messages."""
        try:
            self.run(sql)
        except psycopg2.Error as error:
            return f"{error.pgcode} {error}"
        return "ok"


class Paused(Session):
    """Runs SQL until its files are written, or until it has created the file "COUNT PATTERN"."""

    holder = None

    def __init__(self, sql, file=None):
        super().__init__()
        point = "after-put" if file is None else "link"
        Paused.holder = Paused.holder or Session()
        self.holder.run(f"SELECT pg_advisory_lock(hashtext('{point}'))")
        self.run(f"SET lakefdw.injection_point = '{point}'; SET lakefdw.injection_fault = '{file and 'link WAIT ' + file}'")
        self.result = in_background(self.outcome, sql)
        wait_for(lambda: self.result.done() or
                 self.holder.run(f"SELECT FROM pg_locks WHERE pid = {self.pid} AND NOT granted"))
        assert not self.result.done(), self.result.result()

    def resume(self):
        """Lets all paused sessions continue, and returns the Future of this one's outcome."""
        if Paused.holder:
            Paused.holder.connection.close()
        Paused.holder = None
        return self.result


class SharedTable(HudiTable):
    """Row i is in partition i / 10, and each partition begins as one file group.

    "expected" maps each id to its n.  If is_early is set, the files do not show Spark's
    time zone, so that our instants lag behind the clock.
    """

    def __init__(self, spark, directory, kind, is_early=False):
        self.name = f"{os.path.basename(directory)}_{kind}{'_early' * is_early}".lower()
        super().__init__(spark, f"{directory}/{self.name}", {
            **SHARED, "datasource.write.table.type": kind, "datasource.write.partitionpath.field": "part",
            "metadata.index.column.stats.enable": "true", "metadata.index.column.stats.column.list": "n",
            "compact.inline": "false"})
        self.is_early = is_early
        self.timeline = self.path + "/.hoodie" + "/timeline" * (hudi_version(spark) >= (1, 0))
        self.lock = self.path + "/.hoodie/lock"
        self.expected = {}
        self.last_n = 0
        self.upsert([10, 11, 20, 21, 30, 40])
        Session().run(f"""CREATE FOREIGN TABLE {self.name} (id int, ts int, part text, n int) SERVER lake
            OPTIONS (format 'hudi', location {literal(self.path)}, lock_provider 'filesystem')""")

    def new_values(self, ids):
        self.last_n += 1
        return dict.fromkeys(ids, self.last_n)

    def upsert(self, ids, options=None, operation="upsert", command=None):
        """Spark writes rows.  They pass through the shell command after its instant has begun."""
        values = self.new_values(ids)
        rows = ", ".join(f"({id}, 1, 'p{id // 10}', {n})" for id, n in values.items())
        columns = f"TRANSFORM(*) USING '{command}' AS (id int, ts int, part string, n int)" if command else "*"
        self.write(f"SELECT {columns} FROM (SELECT /*+ COALESCE(1) */ * FROM VALUES {rows} t(id, ts, part, n))",
                   operation, options)
        self.expected.update(values)

    @contextlib.contextmanager
    def paused_upsert(self, ids):
        """Runs the block while Spark's instant is pending.  Yields the Future of its write."""
        gate = self.path + ".gate"
        os.mkfifo(gate)
        before = self.pending()
        result = in_background(self.upsert, ids, None, "upsert", f"cat {gate} 2>/dev/null; cat")

        def open_gate():
            assert not result.done(), result.exception()
            with contextlib.suppress(OSError):
                return os.open(gate, os.O_WRONLY | os.O_NONBLOCK)

        with os.fdopen(wait_for(open_gate), "w"):
            os.unlink(gate)
            assert self.pending() - before
            yield result
        result.exception()

    def statement(self, *ids):
        """Returns the SQL that writes rows, and the values that it gives them."""
        values = self.new_values(ids)
        for path in glob.glob(self.timeline + "/*commit") if self.is_early else []:
            os.utime(path, (0, 0))
        return "; ".join(f"UPDATE {self.name} SET n = {n} WHERE id = {id}" if id in self.expected else
                         f"INSERT INTO {self.name} VALUES ({id}, 1, 'p{id // 10}', {n})"
                         for id, n in values.items()), values

    def expect(self, step, outcome, values, pattern="ok"):
        check(f"{self.name}: {step}", re.match(pattern, outcome, re.DOTALL), outcome)
        if outcome == "ok":
            self.expected.update(values)

    def change(self, step, ids, pattern="ok"):
        sql, values = self.statement(*ids)
        self.expect(step, Session().outcome(sql), values, pattern)

    def pending(self):
        """Returns the instants of the writes that have not completed."""
        names = os.listdir(self.timeline)
        return {name[:17] for name in names if name.endswith("commit.requested")} - \
            {name[:17] for name in names if name.endswith("commit")}

    def expire_heartbeats(self):
        for path in glob.glob(self.path + "/.hoodie/.heartbeat/*"):
            os.utime(path, (0, 0))

    def check_our_rows(self, step):
        check_equal(f"{self.name}: we read {step}", Session().run(f"SELECT id, n FROM {self.name} ORDER BY id"),
                    sorted(self.expected.items()))

    def check_rows(self, step, skip_to=None):
        """With skip_to, Spark also looks for that row by its statistics."""
        self.check_our_rows(step)
        frame = self.read().select("id", "n")
        check_equal(f"{self.name}: Spark reads {step}", sorted(map(tuple, frame.collect())), sorted(self.expected.items()))
        if skip_to is not None:
            rows = frame.where(f"n = {self.expected[skip_to]}").collect()
            check(f"{self.name}: Spark skips to row {skip_to} {step}", skip_to in (row.id for row in rows), rows)

    def check_python_rows(self):
        result = subprocess.run([os.environ["HUDI_PYTHON"], "-c", PYTHON_READER, self.path], capture_output=True, text=True)
        check_equal(f"{self.name}: the hudi package reads", result.stderr or json.loads(result.stdout),
                    sorted(map(list, self.expected.items())))
