"""Normalizes and compares rows from different engines."""

import ctypes
import datetime as dt
import decimal
import glob
import json
import os
import re
import uuid

from checks import check, psql

EXACT = decimal.Context(prec=400)


def canonical(value):
    """Normalizes a value that came either from a Python API or from JSON."""
    if value is None or isinstance(value, bool):
        return value
    if isinstance(value, (int, decimal.Decimal)):
        return EXACT.normalize(decimal.Decimal(value)) if value else 0
    if isinstance(value, float):
        if value != value:
            return "NaN"
        if value in (float("inf"), float("-inf")):
            return "Infinity" if value > 0 else "-Infinity"
        return canonical(decimal.Decimal(repr(value)))
    if isinstance(value, dt.datetime):
        if value.tzinfo is not None:
            value = value.astimezone(dt.timezone.utc).replace(tzinfo=None)
        return value.isoformat()
    if isinstance(value, (dt.date, dt.time)):
        return value.isoformat()
    if isinstance(value, (bytes, bytearray)):
        return "\\x" + bytes(value).hex()
    if isinstance(value, uuid.UUID):
        return str(value)
    if hasattr(value, "asDict"):
        return {k: canonical(v) for k, v in value.asDict().items()}
    if isinstance(value, dict):
        if not value:
            return []
        if all(isinstance(k, str) for k in value):
            return {k: canonical(v) for k, v in value.items()}
        return canonical([{"key": k, "value": v} for k, v in value.items()])
    if isinstance(value, (list, tuple)):
        value = [canonical(v) for v in value]
        if all(isinstance(v, dict) and set(v) == {"key", "value"}
               for v in value):
            # This is a map, so the order of its entries is irrelevant.
            value.sort(key=key)
        return value
    # Ignore a timestamp's UTC offset and trailing zeros.
    match = re.fullmatch(r"(\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(?:\.\d+)?)"
                         r"(\+00:00)?", value)
    return canonical_timestamp(match[1]) if match else value


def canonical_timestamp(text):
    head, _, fraction = text.partition(".")
    fraction = fraction.rstrip("0")
    return head + ("." + fraction.ljust(6, "0") if fraction else "")


def key(row):
    return json.dumps(row, sort_keys=True, default=str)


def shortest(value):
    """Rounds a float4 to the fewest digits that preserve it, as PostgreSQL
    does.
    """
    if value is None or value != value or value in (float("inf"),
                                                    float("-inf")):
        return value
    for digits in range(1, 10):
        near = float("%.*g" % (digits, value))
        # Rounding up can exceed the range of a float4, which struct.pack would refuse.
        if ctypes.c_float(near).value == value:
            return near
    return value


def float32(frame, rows):
    """Rounds float columns, which PySpark widens to double, like float4
    output.
    """
    names = [f.name for f in frame.schema.fields
             if f.dataType.simpleString() == "float"]
    for row in rows:
        for name in names:
            row[name] = shortest(row[name])
    return rows


def spark_rows(spark, sql):
    frame = spark.session.sql(sql)
    rows = [row.asDict(recursive=False) for row in frame.collect()]
    rows = float32(frame, rows)
    return [{k: canonical(v) for k, v in row.items()} for row in rows]


def our_rows(relation, where=""):
    # Use COPY, because psql drops U+10FFFF when it prints a result.
    status, out, err = psql(
        "COPY (SELECT to_jsonb(lake_row) FROM %s lake_row %s) TO STDOUT"
        " (FORMAT csv, DELIMITER E'\\x02', QUOTE E'\\x01');"
        % (relation, where))
    if status != 0:
        return None, err
    return [canonical(json.loads(line, parse_float=decimal.Decimal))
            for line in out.split("\n") if line], ""


def same(name, ours, theirs, err=""):
    if ours is None:
        check(name, False, err)
        return
    ours, theirs = sorted(map(key, ours)), sorted(map(key, theirs))
    if ours == theirs:
        check(name, True)
        return
    check(name, False, "%d rows, %d expected; %s" % (
        len(ours), len(theirs), difference(
            [json.loads(r) for r in ours if r not in theirs],
            [json.loads(r) for r in theirs if r not in ours])))


def difference(here, there):
    """Describes how an unexpected row differs from the closest expected row."""
    if not here or not there:
        return "unexpected %s; missing %s" % (here[:3], there[:3])
    row = here[0]
    near = max(there, key=lambda other: sum(
        row.get(name) == value for name, value in other.items()))
    names = [name for name in {**row, **near}
             if row.get(name, "(absent)") != near.get(name, "(absent)")]
    return "first %s, expected %s" % (
        {name: row.get(name, "(absent)") for name in names},
        {name: near.get(name, "(absent)") for name in names})


def tables(warehouse):
    """Yields (namespace, table) for each table in a warehouse."""
    for metadata in sorted(glob.glob(warehouse + "/**/metadata",
                                     recursive=True)):
        parts = os.path.relpath(os.path.dirname(metadata),
                                warehouse).split(os.sep)
        yield ".".join(parts[:-1]), parts[-1]


def is_for_spark(warehouse, space, table):
    """Spark's HadoopCatalog finds only metadata files named vN.metadata.json.
    """
    return bool(glob.glob("%s/%s/%s/metadata/v*.metadata.json" % (
        warehouse, space.replace(".", "/"), table)))
