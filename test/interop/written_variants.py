"""Reads our variants with Iceberg's Java library, since neither Spark 3.5 nor
PyIceberg supports the type.
"""

import json

from engines import run
from checks import literal
from rows import canonical, same
from written import create_table

DOCUMENTS = [None, True, 0, -129, 70000, 2 ** 40, 10 ** 30, 1.25, "", "é" * 100, [], {}, list(range(300)),
             {"b": [1, None, {"a": False}], "a": "x", "é": -0.001}, {f"key{i}": i for i in range(300)}]


def elements(iterable):
    """py4j's own iteration would treat an exception as the end."""
    iterator = iterable.iterator()
    while iterator.hasNext():
        yield iterator.next()


def decode(value):
    kind = value.type().name()
    if kind == "OBJECT":
        return {name: decode(value.get(name)) for name in elements(value.fieldNames())}
    if kind == "ARRAY":
        return [decode(value.get(i)) for i in range(value.numElements())]
    return value.get()


def compare(table, name):
    spark = table.lake.spark
    records = spark.jvm.org.apache.iceberg.data.IcebergGenerics.read(spark.table(table.spark_name)).build()
    rows = [canonical({"id": record.get(0), "v": record.get(1) and decode(record.get(1).value())})
            for record in elements(records)]
    same(f"{table.ident} {name} by Java", rows, table.expected())


def compare_variants(lake, _seed):
    lake.namespace("variants")
    table = create_table(lake, "variants", "t", "id int, v jsonb OPTIONS (lake_type 'variant')",
                         "format_version '3'")
    table.both("INSERT INTO %s VALUES (-1, NULL), " +
               ", ".join(f"({i}, {literal(json.dumps(value))})" for i, value in enumerate(DOCUMENTS)))
    compare(table, "as written")
    table.both("UPDATE %s SET id = id + 100 WHERE id % 2 = 1")
    run("""SELECT lake.rewrite_data_files('variants.t', options => '{"rewrite-all": true}')""")
    compare(table, "after compaction")
