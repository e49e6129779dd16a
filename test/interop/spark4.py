"""Spark 4 and lakefdw take turns changing version 3 tables that have variants.

    spark4.py WAREHOUSE

After every step, both must return the rows of a heap twin, and agree on their lineage.  A row
must keep its _row_id, and its sequence number must change exactly if the row was updated.  In
the tables that Spark shreds, the members that we read in place must match the whole documents.
"""

import json
import os
import sys
from decimal import Decimal
from pathlib import Path

import psycopg2
from py4j.protocol import Py4JJavaError

import engines
from checks import check, check_equal, check_no_problem, finish, literal

WAREHOUSE = sys.argv[1]
SPARK, LAKEFDW = "Spark", "lakefdw"
# Both engines shred only with this property, which we set in the tables that we create.
SHREDS = {"write.parquet.shred-variants": "true"}
DOCUMENTS = [None, True, 0, -129, 70000, 2 ** 40, 10 ** 30, 1.25, "", "é" * 100, [], {},
             list(range(300)), {"b": [1, None, {"a": False}], "a": "x", "é": -0.001},
             {f"key{i}": i for i in range(300)}]
# Objects of one shape, with exceptions, which Spark can shred
DOCUMENTS += [{"n": i if i % 7 else "none", "tags": ["a", str(i)], "at": {"x": i / 4},
               "a.b": i, "N": True, "é": 1, "É": 2, "value": None}
              for i in range(25)]
# Values of types that JSON lacks, and how jsonb shows them
TYPED = {"DATE '2024-02-29'": "2024-02-29", "X'00ff'": "\\x00ff",
         "TIMESTAMP '2024-02-29 01:02:03.5Z'": "2024-02-29T01:02:03.5+00:00",
         "TIMESTAMP_NTZ '1969-12-31 23:59:59.25'": "1969-12-31T23:59:59.25",
         "CAST(1.5 AS float)": Decimal("1.5"), "CAST(0.1 AS double)": Decimal("0.1"),
         "CAST(1.50 AS decimal(20, 2))": Decimal("1.5")}


def query(sql):
    with DB.cursor() as cursor:
        cursor.execute(sql)
        return cursor.fetchall() if cursor.description else None


def parse(text):
    """Distinguishes SQL's null from JSON's, and booleans from numbers."""
    def typed(value):
        if isinstance(value, dict):
            return {key: typed(member) for key, member in value.items()}
        if isinstance(value, list):
            return [typed(element) for element in value]
        return (value,) if isinstance(value, bool) or value is None else value
    return text and typed(json.loads(text, parse_float=Decimal))


class Table:
    def __init__(self, spark, name, creator, properties):
        self.spark, self.name, self.lineage = spark, name, {}
        self.spark_shreds = SHREDS.items() <= properties.items()
        # See check_vectorized_reader_fails().
        spark.vectorized(creator == SPARK and not self.spark_shreds)
        query(f"CREATE TABLE {name}_twin (id int, part int, n int, v jsonb)")
        if creator == SPARK:
            listed = "".join(f", '{key}' = '{value}'" for key, value in properties.items())
            spark.run(f"""CREATE TABLE v3.{name} (id int, part int, n int, v variant)
                          PARTITIONED BY (part) TBLPROPERTIES ('format-version' = '3'{listed})""")
            query(f"IMPORT FOREIGN SCHEMA v3 LIMIT TO ({name}) FROM SERVER lake INTO public")
        else:
            query(f"""CREATE FOREIGN TABLE {name}
                      (id int, part int, n int, v jsonb OPTIONS (lake_type 'variant'))
                      SERVER lake OPTIONS (namespace 'v3', "table" '{name}', create_if_missing 'true',
                          format_version '3', properties '{json.dumps(properties)}')""")
        query(f"ALTER FOREIGN TABLE {name} ADD _row_id bigint, ADD _last_updated_sequence_number bigint")

    def spark_rows(self, columns):
        return [tuple(row) for row in self.spark.session.sql(
            f"SELECT {columns} FROM v3.{self.name}").collect()]

    def change(self, engine, sql):
        """Runs a statement, in which @ stands for the table, on the table and its twin."""
        query(sql.replace("@", f"{self.name}_twin"))
        if engine == SPARK:
            self.spark.run(sql.replace("@", f"v3.{self.name}"))
        elif sql.startswith("MERGE"):
            query(f"SELECT lake.merge({literal(sql.replace('@', self.name))})")
        else:
            query(sql.replace("@", self.name))
        self.compare(f"{sql[:50]} by {engine}")

    def insert(self, engine, first):
        # Spark does not shred a file whose documents have different types.
        documents = [value for value in DOCUMENTS if isinstance(value, dict) or not self.spark_shreds]
        rows = [f"({i}, {i % 2}, 0, parse_json({literal(json.dumps(value, ensure_ascii=False))}))"
                for i, value in enumerate(documents, first + 1)]
        self.change(engine, f"INSERT INTO @ (id, part, n, v) VALUES ({first}, 0, 0, NULL), {', '.join(rows)}")

    def compact(self, engine):
        if engine == SPARK:
            self.spark.run(f"CALL system.rewrite_data_files(table => 'v3.{self.name}', "
                           "options => map('rewrite-all', 'true'))")
        else:
            query(f"""SELECT lake.rewrite_data_files('{self.name}', options => '{{"rewrite-all": true}}')""")
        self.compare(f"compaction by {engine}")

    def compare(self, step, restores_rows=False):
        """Every update increments n, which shows whose sequence number must have changed."""
        step = f"{self.name}: {step}"
        columns = "id, part, n, %s, _row_id, _last_updated_sequence_number"
        expected = {row[0]: (*row[1:3], parse(row[3]))
                    for row in query(f"SELECT id, part, n, v::text FROM {self.name}_twin")}
        found = {LAKEFDW: query(f"SELECT {columns % 'v::text'} FROM {self.name}"),
                 SPARK: self.spark_rows(columns % "to_json(v)")}
        for reader, rows in found.items():
            wrong = [row for row in rows if expected.get(row[0]) != (*row[1:3], parse(row[3]))]
            check(f"{step}, read by {reader}", len(rows) == len(expected) and not wrong,
                  f"{len(rows)} rows of {len(expected)}, with {wrong}")
        ours, theirs = ({row[0]: (row[2], *row[4:]) for row in rows} for rows in found.values())
        check_equal(f"{step}, lineage", sorted(ours.items() - theirs.items()),
                    sorted(theirs.items() - ours.items()))
        check_equal(f"{step}, distinct row ids", len({row[1] for row in ours.values()} - {None}),
                    len(ours))
        changed = []
        for key, (n, row_id, sequence) in ours.items():
            old_n, old_id, old_sequence = self.lineage.get(key, ours[key])
            if row_id != old_id or not (restores_rows or (n == old_n) == (sequence == old_sequence)):
                changed.append((key, self.lineage[key], ours[key]))
        check(f"{step}, preserved lineage", not changed, changed)
        self.lineage |= ours
        if self.spark_shreds:
            self.compare_members(step)

    def compare_members(self, step):
        try:
            query(f"CALL compare_members('{self.name}', 'v', 16)")
            problem = None
        except psycopg2.Error as error:
            problem = str(error)
        check_no_problem(f"{step}, members", problem)

    def delete_formats(self):
        return query(f"SELECT DISTINCT upper(file_format) FROM lake.delete_files('{self.name}')")

    def head(self):
        return query(f"SELECT snapshot_id FROM lake.refs('{self.name}')")[0][0]


def take_turns(table, first, second, has_vectors):
    table.insert(first, 0)
    table.insert(second, 100)
    # Each engine has to merge the other's deletion vectors with its own.
    for engine, remainder in (first, 0), (second, 1), (first, 2):
        table.change(engine, f"DELETE FROM @ WHERE id % 11 = {remainder} AND id % 100 > 15")
        check_equal(f"{table.name}: delete files of {engine}", table.delete_formats(),
                    [("PUFFIN",)] if has_vectors else [])
    for engine, divisor in (second, 3), (first, 4):
        table.change(engine, f"UPDATE @ SET n = n + 1, part = 1 - part WHERE id % {divisor} = 0")
        table.change(engine, f"""MERGE INTO @ t
            USING (SELECT {divisor} AS id UNION ALL SELECT {200 + divisor}) s ON t.id = s.id
            WHEN MATCHED THEN UPDATE SET n = t.n + 1, v = parse_json('{{"new": [1]}}')
            WHEN NOT MATCHED THEN INSERT (id, part, n, v) VALUES (s.id, 0, 0, parse_json('2'))""")
        table.compact(engine)


def undo(table):
    """Reverts a commit of Spark, then rolls back, after which Spark must not reuse row ids."""
    start = table.head()
    query(f"CREATE TABLE {table.name}_saved AS TABLE {table.name}_twin")
    restore = f"TRUNCATE {table.name}_twin; INSERT INTO {table.name}_twin TABLE {table.name}_saved"
    table.change(SPARK, "DELETE FROM @ WHERE id % 5 = 0")
    query(f"SELECT lake.revert_snapshot('{table.name}', {table.head()}); {restore}")
    table.compare("revert", restores_rows=True)
    table.insert(LAKEFDW, 300)
    query(f"SELECT lake.rollback_to_snapshot('{table.name}', {start}); {restore}")
    table.compare("rollback", restores_rows=True)
    table.insert(SPARK, 400)
    check_equal(f"{table.name}: row ids of all versions",
                len({row[1] for row in table.lineage.values()}), len(table.lineage))


def keep_types(table):
    """Our rewrites must keep the types that jsonb cannot represent."""
    table.spark.run(f"INSERT INTO v3.{table.name} VALUES " + ", ".join(
        f"({i}, 0, 0, CAST({value} AS variant))" for i, value in enumerate(TYPED)))
    members = ", ".join(f"'k{i}', {value}" for i, value in enumerate(TYPED))
    table.spark.run(f"""INSERT INTO v3.{table.name}
        SELECT {len(TYPED)} + id, 0, 0, to_variant_object(named_struct({members})) FROM range(3)""")
    check_equal("types that JSON lacks",
                [parse(text) for text, in query(f"SELECT v::text FROM {table.name} ORDER BY id")],
                [*TYPED.values()] + 3 * [{f"k{i}": value for i, value in enumerate(TYPED.values())}])
    check_equal(f"{table.name}: shredded by Spark", is_shredded(table), table.spark_shreds)
    table.compare_members(f"{table.name}: written by Spark")
    columns = "id, schema_of_variant(v), to_json(v)"
    before = sorted(table.spark_rows(columns))
    for sql in (f"UPDATE {table.name} SET n = 1",
                f"""SELECT lake.rewrite_data_files('{table.name}', 'sort', 'id DESC',
                                                   '{{"rewrite-all": true}}')"""):
        query(sql)
        check_equal(f"types after {sql[:30]}", sorted(table.spark_rows(columns)), before)
        check_equal(f"shredded by {sql[:30]}", is_shredded(table), table.spark_shreds)
        table.compare_members(f"{table.name}: {sql[:30]}")


def is_shredded(table):
    for path, in query(f"SELECT file_path FROM lake.data_files('{table.name}')"):
        with open(path.removeprefix("file:"), "rb") as file:
            if b"typed_value" in file.read():
                return True
    return False


def check_vectorized_reader_fails(table):
    """Iceberg 1.12's vectorized reader fails even on Spark's own shredded files, if a query omits the variant."""
    table.spark.vectorized(True)
    failure = ""
    try:
        table.spark_rows("id")
    except Py4JJavaError as error:
        failure = str(error)
    check("the vectorized reader fails", "Unsupported variant: shredded" in failure, failure)
    table.spark.vectorized(False)


def modes(mode):
    return {f"write.{kind}.mode": mode for kind in ("update", "delete", "merge")}


def main():
    query("CREATE FUNCTION parse_json(text) RETURNS jsonb RETURN $1::jsonb")
    query(Path(__file__).parents[1].joinpath("support/compare_members.sql").read_text("utf-8"))
    spark = engines.Spark(WAREHOUSE, os.environ["SPARK4_JARS"])
    # For so few rows, compiling a query takes longer than running it.
    spark.run("SET spark.sql.codegen.wholeStage = false")
    spark.run("SET spark.sql.codegen.factoryMode = NO_CODEGEN")
    spark.run("CREATE NAMESPACE v3")
    for name, first, second, mode in (("vectors", SPARK, LAKEFDW, "merge-on-read"),
                                      ("our_vectors", LAKEFDW, SPARK, "merge-on-read"),
                                      ("copies", LAKEFDW, SPARK, "copy-on-write")):
        table = Table(spark, name, first, modes(mode))
        take_turns(table, first, second, mode == "merge-on-read")
        undo(table)

    table = Table(spark, "shredded", SPARK, SHREDS)
    table.insert(SPARK, 0)
    check("Spark shreds variants", is_shredded(table))
    check_vectorized_reader_fails(table)
    take_turns(Table(spark, "both_shred", SPARK, SHREDS | modes("copy-on-write")), LAKEFDW, SPARK, False)
    table.change(LAKEFDW, "UPDATE @ SET n = n + 1 WHERE id % 3 = 0")
    keep_types(Table(spark, "typed", SPARK, {}))
    keep_types(Table(spark, "typed_shredded", SPARK, SHREDS))
    spark.session.stop()
    finish()


if __name__ == "__main__":
    os.umask(0)
    engines.set_up(WAREHOUSE)
    DB = engines.connect()
    DB.autocommit = True
    main()
