"""Runs the scripts of test/differential/merges.py, with half of the writes by another engine.

    shared_merges.py pyiceberg|deltalake

That engine also reads the table after each cherry-pick and merge.  INTEROP_SEED sets the
random seed, and INTEROP_SCRIPTS the number of scripts.
"""

import collections
import os
import random
import re
import sys

import pyarrow as pa

import history_table
import merge_table
import merges
import twins
from checks import check, finish


class SharedTable(merge_table.Table):
    def new_rows(self, branch, schema):
        """Returns the rows that the statement has inserted into the twin."""
        rows = self.query(f"SELECT x.* FROM gained({self.head(branch).twin}, -1), "
                          "jsonb_populate_record(NULL::twin, r) x")
        return pa.Table.from_pylist([dict(zip(schema.names, row[1:])) for row in rows], schema)

    def write_outside(self, branch, kind, sql, condition):
        if self.saved or self.number % 2 or kind not in self.statements:
            return False
        self.change(branch, kind, sql, condition)
        self.counts["outside", kind] += 1
        return True

    def apply(self, *arguments):
        super().apply(*arguments)
        if not self.saved:
            theirs = [tuple(row.values()) for row in self.read_outside().to_pylist()]
            if collections.Counter(theirs) != collections.Counter(self.query("TABLE t")):
                raise twins.Failure("another engine reads other rows", str(theirs))


class PyIcebergTable(SharedTable):
    formats, statements = ("v1", "v2"), ("insert", "delete")

    def load(self):
        from pyiceberg.catalog import load_catalog

        catalog = load_catalog("lake", init_catalog_tables="false",
                               uri="postgresql+psycopg2:///lake?options=-csearch_path%3Dlake")
        self.engines.append(catalog.engine)
        return catalog.load_table("test.t")

    def run(self, line):
        # The next script waits for all connections to end.
        self.engines = []
        try:
            super().run(line)
        finally:
            for engine in self.engines:
                engine.dispose()

    def read_outside(self):
        return self.load().scan().to_arrow()

    def change(self, branch, kind, sql, condition):
        table = self.load()
        if kind == "insert":
            table.append(self.new_rows(branch, table.schema().as_arrow()), branch=branch)
        else:
            table.delete(condition, branch=branch)
        # A DELETE may drop whole files in one snapshot, and rewrite others in a second.
        for snapshot in table.snapshots()[len(self.retained):-1]:
            self.add(branch, kind,
                     f"SELECT to_jsonb(x) FROM lake.at(NULL::t, {snapshot.snapshot_id}) x")


class DeltalakeTable(SharedTable):
    formats, statements = ("delta",), ("insert", "delete", "update")
    # deltalake writes neither mapped columns nor deletion vectors.
    maps_columns = False
    path = str(twins.WORK / "delta/t")

    def step_create(self, format, identity, mode, partitioning):
        super().step_create(format, identity, "copy-on-write", partitioning)

    def read_outside(self):
        from delta_rows import read_deltalake

        return read_deltalake(self.path)

    def change(self, branch, kind, sql, condition):
        from deltalake import DeltaTable, write_deltalake

        table = DeltaTable(self.path)
        if kind == "insert":
            rows = self.new_rows(branch, pa.schema(table.schema().to_arrow()))
            write_deltalake(table, rows, mode="append")
        elif kind == "delete":
            table.delete(condition)
        else:
            table.update(dict(re.findall(r"SET (\w) = (.*) WHERE", sql)), predicate=condition)


def main():
    table_class = {"pyiceberg": PyIcebergTable, "deltalake": DeltalakeTable}[sys.argv[1]]
    kinds = [kind for kind in merges.KINDS if kind[0] in table_class.formats]
    counts = collections.Counter()
    # The server may run as another user, and writes to the engine's directories.
    os.umask(0)
    if not twins.administer("postgres", "SELECT 1 FROM pg_database WHERE datname = 'lake'"):
        twins.create_databases()
    for number in range(int(os.environ.get("INTEROP_SCRIPTS", 4))):
        name = f"{sys.argv[1]}-{os.environ.get('INTEROP_SEED', 1)}-{number}"
        script = merges.script(random.Random(name), kinds[number % len(kinds)])
        failure, lines = history_table.run_script(script, counts, table_class) or (None, [])
        check(name, not failure, "\n".join([str(failure), *lines]))
    for key in (*(("outside", kind) for kind in table_class.statements),
                ("succeeded", "key"), ("succeeded", "values")):
        check(" ".join(key), counts[key] > 0)
    finish()


if __name__ == "__main__":
    main()
