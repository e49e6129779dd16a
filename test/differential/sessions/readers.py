"""Reads every lake table of a database with PyIceberg or deltalake."""
import json
from collections import Counter

import pyarrow
from pyiceberg.table import StaticTable

import delta_rows
import twins
from .databases import require

# The conversion of other types is the subject of test/interop.
TABLES = """
    SELECT ftrelid::regclass, json_object_agg(option_name, option_value),
        (SELECT string_agg(attname, ' ') FROM pg_attribute WHERE attrelid = ftrelid AND attnum > 0
            AND atttypid = ANY ('{integer, bigint, numeric, text}'::regtype[])), srvname
    FROM pg_foreign_table JOIN pg_foreign_server s ON s.oid = ftserver, pg_options_to_table(ftoptions)
    GROUP BY ftrelid, srvname"""


def read_table(connection, table, options, server):
    if options.get("format") == "delta":
        return delta_rows.read_deltalake(options["location"])
    locations = require(connection, f"""SELECT metadata_location FROM lake.tables('{server}')
                                        WHERE table_name = '{options.get("table", table)}'""")
    # After a schema-only restore, the first write creates the lake table.
    return StaticTable.from_metadata(locations[0][0]).scan().to_arrow() if locations else pyarrow.table({})


def read_all(connection):
    """Returns the rows that other engines see, by the query that should return them."""
    contents = {}
    for table, options, columns, server in require(connection, TABLES):
        try:
            data = read_table(connection, table, json.loads(options), server)
        except twins.Failure:
            raise
        except Exception as error:
            raise twins.Failure(f"another engine raises {type(error).__name__}", f"{table}: {error}") from None
        # A mirror's lake table can lack a new column until the next refresh.
        rows = zip(*(data[column].to_pylist() if column in data.column_names else ["no such column"] * len(data)
                     for column in columns.split()))
        contents[f"SELECT {', '.join(columns.split())} FROM {table}"] = Counter(
            tuple(None if value is None else str(value) for value in row) for row in rows)
    return contents


def check(connection):
    """Mirrors must have been refreshed.  Returns the number of tables."""
    contents = read_all(connection)
    for query, theirs in contents.items():
        ours = Counter(require(connection, query))
        if ours != theirs:
            raise twins.Failure("another engine reads other rows",
                                f"{query}\nonly ours: {list(ours - theirs)}\nonly theirs: {list(theirs - ours)}")
    return len(contents)
