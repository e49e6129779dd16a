"""Helpers for reading tables written by lakefdw in each engine.

A Lake holds the engines that are connected to the hosted catalog.  A Table
pairs a lake table with a heap table.  Both receive the same statements, so
every engine must return the rows of the heap table.
"""

import re

import duckdb

import engines
from engines import run
from checks import check, psql, quoted
from rows import canonical, our_rows, same, shortest, spark_rows

# Row lineage columns, which v3 data files can have in addition to the schema.
LINEAGE = ["_row_id", "_last_updated_sequence_number"]


class Lake:
    def __init__(self, warehouse, jars):
        self.warehouse = warehouse
        self.spark = engines.Spark(warehouse, jars)
        self.catalog = engines.pyiceberg_catalog(warehouse)
        self.duckdb = duckdb.connect()
        self.duckdb.execute("SET TimeZone = 'UTC'")

    def namespace(self, name):
        self.catalog.create_namespace(name)
        run("CREATE SCHEMA %s; CREATE SCHEMA %s;"
            % (quoted(name), quoted(name + "_heap")))


class Table:
    """Maps an existing lake table, and creates a matching heap table."""

    def __init__(self, lake, space, name, for_spark=True, is_mapped=False):
        self.lake, self.space, self.name = lake, space, name
        self.ident = "%s.%s" % (space, name)
        self.local = "%s.%s" % (quoted(space), quoted(name))
        self.heap = "%s.%s" % (quoted(space + "_heap"), quoted(name))
        self.spark_name = "lake.%s.`%s`" % (space, name)
        self.for_spark = for_spark
        if not is_mapped:
            run("IMPORT FOREIGN SCHEMA %s LIMIT TO (%s) FROM SERVER lake INTO %s"
                % (quoted(space), quoted(name), quoted(space)))
        run("CREATE TABLE %s (LIKE %s)" % (self.heap, self.local))

    def both(self, statement):
        """Runs a statement on both tables; %s is replaced with the table name.
        """
        for relation in (self.local, self.heap):
            status, _, err = psql(statement.replace("%s", relation))
            if status != 0:
                check("%s: %s" % (self.ident, statement[:200]), False, err)
                return False
        return True

    def pyiceberg(self):
        return self.lake.catalog.load_table(self.ident)

    def maintain_with_spark(self):
        """Has Spark change rows, compact the table and expire its history."""
        changes = ["INSERT INTO %s SELECT * FROM %s WHERE id % 5 = 1",
                   "DELETE FROM %s WHERE id % 7 = 2"]
        for statement in changes:
            run(statement.replace("%s", self.heap))
        try:
            for statement in changes + [
                    "CALL system.rewrite_data_files(table => '%s',"
                    " options => map('rewrite-all', 'true'))",
                    "CALL system.expire_snapshots('%s', TIMESTAMP '2999-01-01')"]:
                self.lake.spark.run(statement.replace("%s", self.spark_name))
        except Exception as error:
            check("%s: Spark runs %s" % (self.ident, statement), False, error)
        else:
            check(self.ident + ": one snapshot remains", len(snapshots(self)) == 1)

    def hand_over_to_spark(self):
        self.maintain_with_spark()
        self.compare("after Spark's changes")

    # ---- reading the table in each engine ----

    def expected(self):
        rows, err = our_rows(self.heap)
        if rows is None:
            check(self.heap, False, err)
        return rows or []

    def by_spark(self, version="", vectorized=True):
        self.lake.spark.vectorized(vectorized)
        try:
            return spark_rows(self.lake.spark, "SELECT * FROM %s %s"
                              % (self.spark_name, version)), ""
        except Exception as error:
            return None, error
        finally:
            self.lake.spark.vectorized(True)

    def by_pyiceberg(self, snapshot=None):
        try:
            rows = self.pyiceberg().scan(snapshot_id=snapshot).to_arrow()
            return list(map(empty_as_null, arrow_rows(rows))), ""
        except Exception as error:
            return None, error

    def compare(self, name):
        """Compares the current rows in lakefdw, Spark and PyIceberg with the
        heap.
        """
        name = "%s %s" % (self.ident, name)
        expected = self.expected()
        ours, err = our_rows(self.local)
        same(name + " by us", ours, expected, err)
        if self.for_spark:
            for vectorized in (True, False):
                rows, err = self.by_spark(vectorized=vectorized)
                same("%s by Spark, %svectorized" % (
                    name, "" if vectorized else "not "), rows, expected, err)
        rows, err = self.by_pyiceberg()
        same(name + " by PyIceberg", rows, list(map(empty_as_null, expected)), err)

    def compare_versions(self):
        """Compares lake.at with Spark and PyIceberg for every snapshot."""
        for number in snapshots(self):
            name = "%s at %d" % (self.ident, number)
            ours, err = our_rows("lake.at(NULL::%s, snapshot => %d)"
                                 % (self.local, number))
            if ours is None:
                check(name, False, err)
                continue
            if self.for_spark:
                rows, err = self.by_spark("VERSION AS OF %d" % number)
                same(name + " by Spark", rows, ours, err)
            rows, err = self.by_pyiceberg(number)
            same(name + " by PyIceberg", rows,
                 list(map(empty_as_null, ours)), err)

    def compare_duckdb(self, name):
        """Reads the data files in DuckDB.  The table must have no delete
        files.
        """
        files = [task.file.file_path.removeprefix("file://")
                 for task in self.pyiceberg().scan().plan_files()]
        expected = self.expected()
        try:
            rows = arrow_rows(self.lake.duckdb.sql(
                "SELECT * FROM read_parquet($files, union_by_name => true,"
                " hive_partitioning => false)",
                params={"files": files}).to_arrow_table()) if files else []
            rows = [{k: v for k, v in row.items() if k not in LINEAGE}
                    for row in renamed(rows)]
            err = ""
        except Exception as error:
            rows, err = None, error
        same("%s %s by DuckDB" % (self.ident, name), rows, expected, err)


def create_table(lake, space, name, columns, options):
    """Creates a table through lakefdw, which gives it our default properties."""
    run(f"""CREATE FOREIGN TABLE {space}.{name} ({columns}) SERVER lake OPTIONS
            (namespace '{space}', table '{name}', create_if_missing 'true', {options})""")
    return Table(lake, space, name, is_mapped=True)


def snapshots(table):
    return [int(line) for line in run(
        "SELECT snapshot_id FROM lake.snapshots('%s');"
        % table.local.replace("'", "''")).split()]


def arrow_rows(table):
    import pyarrow as pa

    found = table.to_pylist(maps_as_pydicts="strict")
    for field in table.schema:
        if pa.types.is_float32(field.type):
            for row in found:
                row[field.name] = shortest(row[field.name])
    return [{k: canonical(v) for k, v in row.items()} for row in found]


def empty_as_null(value):
    """PyIceberg 0.12.0 reads a NULL list or map of structs as an empty one."""
    if isinstance(value, dict):
        return {k: empty_as_null(v) for k, v in value.items()}
    if isinstance(value, list) and value:
        return [empty_as_null(v) for v in value]
    return None if value == [] else value


def renamed(value):
    """Decodes the _xHH escapes in Parquet column names."""
    if isinstance(value, dict):
        return {original(k): renamed(v) for k, v in value.items()}
    if isinstance(value, list):
        return [renamed(v) for v in value]
    return value


def original(name):
    units = re.sub("_x([0-9A-F]+)", lambda match: chr(int(match[1], 16)), name)
    return units.encode("utf-16", "surrogatepass").decode("utf-16")
