"""Round-trip tests with random schemas, rows and file layouts.

After lakefdw writes and then changes a table, every engine must return the
same rows as a heap table.  INTEROP_TABLES sets the number of tables.
"""

import os
import random

from pyiceberg.transforms import (BucketTransform, IdentityTransform,
                                  TruncateTransform)

import values
from written_types import create, insert

TABLES = int(os.environ.get("INTEROP_TABLES", "16"))
TRUNCATED = [values.INT, values.LONG, values.STRING, values.BINARY]
NOT_IN_BUCKETS = [values.BOOLEAN, values.FLOAT, values.DOUBLE, values.FIXED]


def has_time(kind):
    """Returns whether a type contains time, which Spark does not support."""
    parts = [getattr(kind, name) for name in ("element", "key")
             if hasattr(kind, name)]
    parts += getattr(kind, "fields", {}).values()
    return kind is values.TIME or any(map(has_time, parts))


def properties(rng):
    mode = rng.choice(["copy-on-write", "merge-on-read"])
    return {
        "write.update.mode": mode, "write.delete.mode": mode,
        "write.parquet.compression-codec":
            rng.choice(["zstd", "snappy", "gzip", "uncompressed"]),
        "write.parquet.page-size-bytes": rng.choice(["200", "1048576"]),
        "write.parquet.dict-size-bytes": rng.choice(["100", "2097152"]),
        "write.parquet.row-group-size-bytes":
            rng.choice(["2000", "134217728"]),
    }


def partition(rng, table, columns):
    """Partitions the table by a random column, if a transform suits its type.
    """
    column, kind = rng.choice(list(columns.items()))
    if not isinstance(kind, values.Scalar):
        return
    transforms = [IdentityTransform()] if kind is values.BOOLEAN else []
    if kind in TRUNCATED:
        transforms.append(TruncateTransform(5))
    if kind not in NOT_IN_BUCKETS:
        transforms.append(BucketTransform(3))
    if transforms:
        with table.pyiceberg().update_spec() as spec:
            spec.add_field(column, rng.choice(transforms))


def change(rng, table, columns):
    name, kind = rng.choice(list(columns.items()))
    table.both('UPDATE %%s SET "%s" = %s WHERE id > 0;' % (
        name, values.sql_of(kind, values.maybe(rng, kind))
        .replace("%", "%%")))
    table.both("DELETE FROM %s WHERE id < -1000;")


def compare_random(lake, seed):
    lake.namespace("random")
    for number in range(TABLES):
        rng = random.Random(seed * 1000 + number)
        columns = {"id": values.LONG}
        for i in range(rng.randrange(1, 9)):
            columns["c%d" % i] = values.random_kind(rng)
        asked = properties(rng)
        table = create(lake, "random", "t%d" % number, columns, 2,
                       not any(map(has_time, columns.values())), **asked)
        if rng.random() < 0.6:
            partition(rng, table, columns)
        if table.for_spark and rng.random() < 0.3:
            lake.spark.run("ALTER TABLE %s SET TBLPROPERTIES"
                           " ('format-version'='3')" % table.spark_name)
        for _ in range(rng.randrange(1, 4)):
            insert(table, columns, rng, rng.choice([1, 10, 100]))
        table.compare("written")
        table.compare_duckdb("written")
        change(rng, table, columns)
        table.compare("changed")
        if asked["write.update.mode"] == "copy-on-write":
            table.compare_duckdb("changed")
