"""Repairs random histories that other engines have written, and compares the rows with a model.

    repairs.py DIRECTORY ENGINE ...

An ENGINE is pyiceberg-sql, pyiceberg, duckdb or deltalake.  The first writes the metadata of the
hosted catalog itself, and the next two go through lakefdw-rest.  Each commit is an append, a delete,
a whole or filtered overwrite, an upsert, or a transaction of several.  A repair is a revert, or a
rollback and a cherry-pick.  It names any snapshot of a commit, a ref, or a time inside a commit.

INTEROP_SEED sets the random seed, and INTEROP_REPAIRS the number of repairs for each engine.  With
REPAIRS_REST_URI, the tables are in that catalog instead, and in the bucket "lake" of the S3 server
that the variables AWS_ENDPOINT_URL, AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY describe.
"""

import collections
import contextlib
import dataclasses
import datetime
import importlib
import os
import random
import sys

import psycopg2
import psycopg2.errors

import repair_writers
import rest_scenario
from checks import check, finish
from repair_writers import Change

SEED = int(os.environ.get("INTEROP_SEED", "1"))
REPAIRS = int(os.environ.get("INTEROP_REPAIRS", "24"))
REST_URI = os.environ.get("REPAIRS_REST_URI")
COMMITS = 6
REPAIRS_PER_TABLE = 8
MILLISECOND = datetime.timedelta(milliseconds=1)

# A row's value, and the number of the commit that wrote it
Row = collections.namedtuple("Row", "v writer")


@dataclasses.dataclass
class Commit:
    rows: dict  # by id, after the commit
    snapshots: list
    time: datetime.datetime


def query(sql, *arguments):
    with connection.cursor() as cursor:
        cursor.execute(sql, arguments or None)
        return cursor.fetchall() if cursor.description else None


def values(rows):
    return sorted((key, row.v) for key, row in rows.items())


def value(rows, key):
    return rows[key].v if key in rows else None


def merge(base, incoming, current, action):
    """Returns the rows after a three-way merge, or None if it must fail."""
    result = dict(current)
    for key in base.keys() | incoming.keys():
        if value(incoming, key) in (value(base, key), value(current, key)):
            continue
        if value(current, key) != value(base, key):
            if action == "error":
                return None
            if action == "skip":
                continue
        result.pop(key, None)
        if key in incoming:
            result[key] = incoming[key]
    return values(result)


def has_conflict(base, incoming, current):
    """Have both sides written or deleted the same row?"""
    return any(incoming.get(key) != base.get(key) != current.get(key) for key in base.keys() | incoming.keys())


class History:
    """A new table with random commits.  The foreign table "name"_keyed declares a primary key."""

    def __init__(self, writer, name, rng):
        self.writer, self.name, self.rng = writer, name, rng
        self.last_number = 0
        self.commits = []
        self.has_equal_reload = False
        options = writer.create(NAMESPACE, name)
        query(f"CREATE FOREIGN TABLE {name} () SERVER lake OPTIONS ({options})")
        query(f"CREATE FOREIGN TABLE {name}_keyed (id bigint NOT NULL, v bigint) SERVER lake "
              f"OPTIONS ({options}, primary_key 'id')")
        self.seen = {snapshot for snapshot, _ in self.snapshots()}
        for _ in range(COMMITS):
            self.commit()

    def snapshots(self):
        return query("SELECT snapshot_id, \"timestamp\" FROM lake.ancestors_of(%s)", self.name)[::-1]

    def number(self):
        """No id returns after its deletion, and no value is repeated by chance."""
        self.last_number += 1
        return self.last_number

    def change(self, rows, kind):
        some = self.rng.sample(sorted(rows), min(len(rows), self.rng.randint(1, 2)))
        new = [self.number() for _ in range(self.rng.randint(1, 2) if rows else 30)]
        removed, written = {"append": ([], new), "delete": (some, []), "upsert": ([], some + new[1:]),
                            "replace": (some, some[1:] + new), "overwrite": (list(rows), list(rows)[1:] + new)}[kind]
        change = Change(kind, removed, {key: self.number() for key in written})
        if kind == "overwrite" and self.rng.random() < 0.3:
            self.has_equal_reload = True
            change.rows |= {key: rows[key].v for key in written[::2] if key in rows}
        return change

    def commit(self):
        rows = dict(self.commits[-1].rows) if self.commits else {}
        changes = []
        is_transaction = rows and self.writer.has_transactions and self.rng.random() < 0.3
        for _ in range(self.rng.randint(2, 3) if is_transaction else 1):
            kinds = ["append", "delete", "replace", "upsert"] * 2 + ["overwrite"] if rows else ["append"]
            changes.append(change := self.change(rows, self.rng.choice(kinds)))
            rows = {key: row for key, row in rows.items() if key not in change.removed}
            rows |= {key: Row(v, len(self.commits)) for key, v in change.rows.items()}
        self.writer.commit(changes)
        added = [(snapshot, time) for snapshot, time in self.snapshots() if snapshot not in self.seen]
        self.seen |= dict(added).keys()
        self.commits.append(Commit(rows, [snapshot for snapshot, _ in added], added[-1][1]))

    def time_after(self, index):
        """Returns a time at which a commit was current.  The next one may have begun."""
        times = [commit.time for commit in self.commits[index:index + 2]]
        return self.rng.choice([times[0], max(times[0], times[-1] - MILLISECOND)])

    def tag(self, index, name):
        query("SELECT lake.create_tag(%s, %s, %s)", self.name, name, self.commits[index].snapshots[-1])
        return f"'{name}'"

    def choose_way(self, *more):
        return self.rng.choice(["id", "time", *more] + ["ref"] * self.writer.is_iceberg)

    def select(self, first, last):
        """Returns the arguments that select a range of commits."""
        match self.choose_way():
            case "time":
                return f"since => '{self.time_after(first - 1)}', until => '{self.time_after(last)}'"
            case "ref":
                through = f", through_ref => {self.tag(last, 'last')}" if last > first else ""
                return f"ref => {self.tag(first, 'first')}{through}"
        ids = [self.rng.choice(self.commits[index].snapshots) for index in (first, last)]
        return f"{ids[0]}, through => {ids[1]}" if last > first else str(ids[0])

    def roll_back(self, table, index):
        """Returns the call that makes a commit the current one."""
        following = self.commits[index + 1]
        match self.choose_way("timestamp"):
            case "timestamp":
                return f"lake.rollback_to_timestamp('{table}', '{following.time}')"
            case "time":
                return f"lake.rollback_to_snapshot('{table}', as_of => '{self.time_after(index)}')"
            case "ref":
                return f"lake.rollback_to_snapshot('{table}', ref => {self.tag(index, 'good')})"
        target = self.rng.choice(self.commits[index].snapshots[-1:] + following.snapshots[:-1])
        return f"lake.rollback_to_snapshot('{table}', {target})"

    def expect(self, call, table, rows):
        found = query(f"SELECT id, v FROM {table} ORDER BY id, v")
        check(f"seed {SEED}: {call}", found == rows, f"{found} instead of {rows}")
        return found == rows

    def repair(self, is_kept):
        """Undoes one or two commits, and returns the outcome."""
        table = self.name + self.rng.choice(["", "_keyed"])
        first = self.rng.randrange(1, COMMITS)
        last = min(first + self.rng.choice([0, 0, 1]), COMMITS - 1)
        before, after, head = (self.commits[index].rows for index in (first - 1, last, -1))
        action = self.rng.choice(["error", "skip", "overwrite"]) if has_conflict(after, before, head) else "error"

        # An equal row of another commit conflicts, which the model's values do not show.
        if self.has_equal_reload:
            action = "error"
        query("BEGIN")
        if self.rng.random() < 0.5:
            call = f"lake.revert_snapshot('{table}', {self.select(first, last)}, on_conflict => '{action}')"
            expected = merge(after, before, head, action)
        elif last == COMMITS - 1:
            call, expected = self.roll_back(table, first - 1), values(before)
        else:
            selection = self.select(last + 1, COMMITS - 1)
            query("SELECT " + (call := self.roll_back(table, first - 1)))
            self.expect(call, table, values(before))
            call = f"lake.cherrypick_snapshot('{table}', {selection}, on_conflict => '{action}')"
            expected = merge(after, head, before, action)
        return self.finish_repair(call, table, expected, is_kept), has_conflict(after, before, head)

    def finish_repair(self, call, table, expected, is_kept):
        try:
            query("SELECT " + call)
        except psycopg2.errors.ObjectNotInPrerequisiteState as error:
            query("ROLLBACK")
            if os.environ.get("REPAIRS_VERBOSE"):
                print(call, error.diag.message_detail)
            return "refused"
        is_right = self.expect(call, table, expected)
        query("COMMIT" if is_kept else "ROLLBACK")
        if is_kept:
            check(f"seed {SEED}: the engine's rows after {call}", self.writer.read() == expected)
        return "right" if is_right else "wrong"

    def check_times(self):
        for index, commit in enumerate(self.commits):
            version = f"lake.at(NULL::{self.name}, as_of => '{self.time_after(index)}')"
            self.expect(version, version, values(commit.rows))


def attempt(call, table):
    """Returns the rows after a call, or None if it is refused, and rolls back."""
    query("BEGIN")
    try:
        query("SELECT " + call)
        return query(f"SELECT id, v FROM {table} ORDER BY id, v")
    except psycopg2.errors.ObjectNotInPrerequisiteState:
        return None
    finally:
        query("ROLLBACK")


def check_reload(writer, name, change, expected):
    """Rolls back the deletion of item 3, and picks a later change.  expected is None if that has item 3."""
    query(f"CREATE FOREIGN TABLE {name} () SERVER lake OPTIONS ({writer.create(NAMESPACE, name)})")
    heads = []
    for step in Change("append", [], {1: 0, 2: 0, 3: 0}), Change("delete", [3], {}), change:
        writer.commit([step])
        heads += query("SELECT snapshot_id FROM lake.refs(%s) WHERE name = 'main'", name)[0]
    query("SELECT lake.rollback_to_snapshot(%s, %s)", name, heads[0])
    found = attempt(f"lake.cherrypick_snapshot('{name}', {heads[2]})", name)
    check(f"{name}: picking {change}", found == expected, found)
    if expected is None:
        found = attempt(f"lake.cherrypick_snapshot('{name}', {heads[2]}, force => true)", name)
        check(f"{name}: force keeps both versions", {(3, 0), (3, 1)} <= set(found), found)


def check_first_load(writer, name):
    """The table was empty at the start of a schema's repair, which its short metadata log does not show."""
    query(f"CREATE SCHEMA {name}")
    query(f"CREATE FOREIGN TABLE {name}.t () SERVER lake OPTIONS ({writer.create(NAMESPACE, name)})")
    query("SELECT lake.set_properties(%s, %s)", f"{name}.t", '{"write.metadata.previous-versions-max": "1"}')
    writer.table.refresh()
    call = f"lake.revert_schema('{name}', '{query('SELECT clock_timestamp() FROM pg_sleep(0.01)')[0][0]}')"
    for key in range(3):
        writer.commit([Change("append", [], {key: 0})])
    check(f"{name}: the first load is not kept", attempt(call, f"{name}.t") is None)
    query(f"TRUNCATE {name}.t")
    check(f"{name}: the repair works after TRUNCATE", attempt(call, f"{name}.t") == [])


def check_cases(prefix, writer):
    check_reload(writer, f"{prefix}_whole", Change("overwrite", [1, 2], {1: 1, 3: 1}), None)
    check_reload(writer, f"{prefix}_filtered", Change("replace", [3], {3: 1}), None)
    check_reload(writer, f"{prefix}_upsert", Change("upsert", [], {3: 1}), None)
    check_reload(writer, f"{prefix}_other", Change("upsert", [], {2: 1, 4: 0}), [(1, 0), (2, 1), (3, 0), (4, 0)])
    if isinstance(writer, repair_writers.PyIceberg):
        check_first_load(writer, f"{prefix}_first")


def run(engine, writer):
    check_cases(engine.replace("-", "_"), writer)
    counts = collections.Counter()
    for number in range(-(-REPAIRS // REPAIRS_PER_TABLE)):
        history = History(writer, f"{engine.replace('-', '_')}_{number}", random.Random(f"{SEED} {engine} {number}"))
        history.check_times()
        for remaining in reversed(range(REPAIRS_PER_TABLE)):
            counts[history.repair(is_kept=remaining == 0)] += 1
    for is_conflict in False, True:
        outcomes = ", ".join(f"{counts[outcome, is_conflict]} {outcome}" for outcome in ("right", "refused", "wrong"))
        print(f"  {engine} {'with' if is_conflict else 'without'} a conflict: {outcomes}")
    check(f"{engine}: nine in ten repairs without a conflict succeed",
          counts["right", False] >= 9 * counts["refused", False], counts)


def open_writer(stack, engine, directory):
    if engine == "deltalake":
        return repair_writers.Deltalake("s3://lake/delta" if REST_URI else directory)
    load_catalog = importlib.import_module("pyiceberg.catalog").load_catalog
    if engine == "pyiceberg-sql":
        catalog = load_catalog("lake", uri="postgresql+psycopg2:///?options=-csearch_path%3Dlake",
                               init_catalog_tables="false")
        return repair_writers.PyIceberg(catalog, "file://" + directory)
    uri = REST_URI or stack.enter_context(rest_scenario.serve("lake"))
    login = None if REST_URI else (rest_scenario.ROLE, rest_scenario.PASSWORD)
    options = {"credential": ":".join(login)} if login else {
        "s3.endpoint": os.environ["AWS_ENDPOINT_URL"], "s3.region": "us-east-1"}
    catalog = load_catalog("lake", uri=uri, **options)
    catalog.create_namespace_if_not_exists(NAMESPACE)
    if engine == "pyiceberg":
        return repair_writers.PyIceberg(catalog)
    return stack.enter_context(repair_writers.attach_duckdb(uri, login, directory))


def create_server(directory):
    query("CREATE EXTENSION lakefdw")
    if not REST_URI:
        query("CREATE SERVER lake FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse %s)", directory)
        return
    query("CREATE SERVER lake FOREIGN DATA WRAPPER lakefdw OPTIONS (catalog 'rest', uri %s, endpoint %s, "
          "region 'us-east-1', allowed_locations 's3://lake')", REST_URI, os.environ["AWS_ENDPOINT_URL"])
    query("CREATE USER MAPPING FOR PUBLIC SERVER lake OPTIONS (access_key_id %s, secret_access_key %s)",
          os.environ["AWS_ACCESS_KEY_ID"], os.environ["AWS_SECRET_ACCESS_KEY"])


def main():
    directory = f"{sys.argv[1]}/repairs{os.getpid()}"
    os.umask(0)
    os.mkdir(directory)
    create_server(directory)
    for engine in sys.argv[2:]:
        with contextlib.ExitStack() as stack:
            writer = open_writer(stack, engine, directory)
            if engine == "pyiceberg-sql":
                writer.catalog.create_namespace_if_not_exists(NAMESPACE)
            run(engine, writer)
    finish()


NAMESPACE = f"repairs{os.getpid()}"
connection = psycopg2.connect("")
connection.autocommit = True
main()
