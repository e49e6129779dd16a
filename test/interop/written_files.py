"""Writes to file-catalog tables alternately from lakefdw and Spark.

Every statement is valid in both, and is also applied to a heap table.  The
writes are not concurrent, because on a local file system Spark's HadoopCatalog
can overwrite a metadata file that another writer has just created.
"""

import glob
import os
import random

from engines import run
from checks import check, literal, psql
from rows import our_rows, same, spark_rows
from written import arrow_rows

STATEMENTS = 9


def open_catalog(lake):
    """Creates a Spark catalog and a foreign server that share one directory."""
    directory = lake.warehouse + "/files"
    catalog = "spark.sql.catalog.files"
    os.makedirs(directory, exist_ok=True)
    for key, value in {"": "org.apache.iceberg.spark.SparkCatalog",
                       ".type": "hadoop", ".warehouse": directory,
                       ".cache-enabled": "false"}.items():
        lake.spark.session.conf.set(catalog + key, value)
    run("CREATE SCHEMA files; CREATE SERVER files FOREIGN DATA WRAPPER lakefdw"
        " OPTIONS (catalog 'file', warehouse %s);" % literal(directory))
    return directory


def by_pyiceberg(directory, name):
    """PyIceberg has no HadoopCatalog, so open the newest metadata file."""
    from pyiceberg.table import StaticTable

    versions = glob.glob("%s/db/%s/metadata/v*.metadata.json"
                         % (directory, name))
    return StaticTable.from_metadata(max(
        versions, key=lambda path: int(path.rsplit("/v")[-1].split(".")[0])))


def statement(rng, number):
    if number == 0 or rng.random() < 0.5:
        rows = ", ".join("(%d, '%s', %d)" % (number * 100 + i, rng.choice("abc"),
                                             rng.randrange(50))
                         for i in range(rng.randrange(1, 20)))
        return "INSERT INTO %s VALUES " + rows
    if rng.random() < 0.5:
        return "DELETE FROM %%s WHERE v < %d" % rng.randrange(20)
    return "UPDATE %%s SET v = v + 1, t = 'u' WHERE id %% 3 = %d" \
        % rng.randrange(3)


def compare(lake, directory, name, step):
    expected, err = our_rows("files.heap_" + name)
    ours, err = our_rows("files." + name)
    same(step + " by us", ours, expected, err)
    same(step + " by Spark",
         spark_rows(lake.spark, "SELECT * FROM files.db." + name), expected)
    table = by_pyiceberg(directory, name)
    same(step + " by PyIceberg", arrow_rows(table.scan().to_arrow()), expected)
    tasks = list(table.scan().plan_files())
    if tasks and not any(task.delete_files for task in tasks):
        paths = [task.file.file_path.removeprefix("file:") for task in tasks]
        found = lake.duckdb.sql(
            "SELECT id, t, v FROM read_parquet($files, union_by_name => true)",
            params={"files": paths}).to_arrow_table()
        same(step + " by DuckDB", arrow_rows(found), expected)


def write_in_turn(lake, directory, name, rng):
    for number in range(STATEMENTS):
        text = statement(rng, number)
        is_ours = rng.random() < 0.5
        step = "%s, %d (%s): %s" % (name, number, "ours" if is_ours else "Spark's",
                                    text[:40])
        if is_ours:
            status, _, err = psql(text.replace("%s", "files." + name) + ";")
            check(step, status == 0, err)
        else:
            lake.spark.run(text.replace("%s", "files.db." + name))
        run(text.replace("%s", "files.heap_" + name) + ";")
        compare(lake, directory, name, step)


def compare_files(lake, seed):
    directory = open_catalog(lake)
    rng = random.Random(seed)
    for version in (2, 3):
        for mode in ("copy-on-write", "merge-on-read"):
            theirs = "theirs_%d_%s" % (version, mode[:4])
            ours = "ours_%d_%s" % (version, mode[:4])
            lake.spark.run("""
                CREATE TABLE files.db.%s (id int, t string, v int)
                USING iceberg PARTITIONED BY (bucket(2, id))
                TBLPROPERTIES ('format-version' = '%d',
                    'write.delete.mode' = '%s', 'write.update.mode' = '%s')"""
                           % (theirs, version, mode, mode))
            run("""CREATE FOREIGN TABLE files.%s (id int, t text, v int)
                SERVER files OPTIONS (namespace 'db', "table" '%s',
                    create_if_missing 'true', partition_by 'truncate(1, t)',
                    format_version '%d', properties
                    '{"write.delete.mode": "%s", "write.update.mode": "%s"}');
                """ % (ours, ours, version, mode, mode))
            run("IMPORT FOREIGN SCHEMA db LIMIT TO (%s) FROM SERVER files"
                " INTO files;" % theirs)
            for name in (theirs, ours):
                run("CREATE TABLE files.heap_%s (id int, t text, v int);"
                    % name)
                write_in_turn(lake, directory, name, rng)
