"""Cherry-picks and merges the changes of Spark and PyIceberg.

Those engines then expire all other snapshots, which must not delete a file of the result.
"""

import json

import pyarrow as pa

from checks import check
from engines import run
from written import create_table, snapshots

CHANGES = [
    "UPDATE %s SET v = 'updated' WHERE id IN (1, 2)",
    "DELETE FROM %s WHERE id IN (3, 4)",
    """MERGE INTO %s t USING (SELECT 5 AS id UNION ALL SELECT 6 UNION ALL SELECT 30) s
       ON t.id = s.id WHEN MATCHED AND s.id = 5 THEN DELETE
       WHEN MATCHED THEN UPDATE SET v = 'merged'
       WHEN NOT MATCHED THEN INSERT (id, p, v) VALUES (s.id, 0, 'merged')""",
    "INSERT INTO %s VALUES (31, 1, 'appended')"]


def call(table, function, arguments):
    run(f"SELECT lake.{function}('{table.ident}', {arguments})")


def create_damaged(lake, name, version, mode, options=""):
    """The second snapshot is a mistake, which later copies of the files contain too."""
    properties = {f"write.{command}.mode": mode for command in ("delete", "update", "merge")}
    table = create_table(lake, "picks", name, "id int NOT NULL, p int, v text",
                         f"format_version '{version}', partition_by 'p', "
                         f"properties '{json.dumps(properties)}'{options}")
    table.both("INSERT INTO %s SELECT i, i % 2, 'old' FROM generate_series(1, 20) i")
    run(f"UPDATE {table.local} SET v = 'bad' WHERE id > 18")
    return table


def roll_back(table):
    """Also creates branch b, and moves all rows of main.  Returns the good snapshots."""
    base, _, *good = snapshots(table)
    call(table, "rollback_to_snapshot", base)
    call(table, "create_branch", "'b'")
    call(table, "rewrite_data_files", """options => '{"rewrite-all": true}'""")
    return good


def merge_and_expire(table, expire):
    call(table, "merge_branch", "'b'")
    call(table, "drop_branch", "'b'")
    expire(table)
    check(table.ident + ": one snapshot remains", len(snapshots(table)) == 1)
    table.compare("after picks, a merge and expiration")


def expire_by_procedure(table):
    table.lake.spark.run(f"CALL system.expire_snapshots('{table.ident}', TIMESTAMP '2999-01-01')")


def expire_by_library(table):
    """Unlike the procedure, Iceberg's Java library chooses the files to delete itself."""
    table.lake.spark.table(table.spark_name).expireSnapshots().expireOlderThan(2 ** 62).commit()


def expire_by_pyiceberg(table):
    table.pyiceberg().maintenance.expire_snapshots().by_ids(snapshots(table)[:-1]).commit()


def with_spark(table, expire):
    def change(statement, suffix=""):
        table.lake.spark.run(statement % (table.spark_name + suffix))
        run(statement % table.heap)

    for statement in CHANGES:
        change(statement)
    for snapshot in roll_back(table):
        call(table, "cherrypick_snapshot", snapshot)
    change("INSERT INTO %s VALUES (32, 0, 'branch')", ".branch_b")
    change("UPDATE %s SET v = 'branch' WHERE id = 7", ".branch_b")
    merge_and_expire(table, expire)


def with_pyiceberg(table):
    def upsert(old, new, branch):
        theirs = table.pyiceberg()
        rows = [{"id": id, "p": 0, "v": branch} for id in (old, new)]
        theirs.upsert(pa.Table.from_pylist(rows, theirs.schema().as_arrow()), ["id"], branch=branch)
        run(f"""DELETE FROM {table.heap} WHERE id = {old};
                INSERT INTO {table.heap} VALUES ({old}, 0, '{branch}'), ({new}, 0, '{branch}')""")

    upsert(2, 30, "main")
    first, *_, last = roll_back(table)
    call(table, "cherrypick_snapshot", f"{first}, through => {last}")
    upsert(4, 32, "b")
    merge_and_expire(table, expire_by_pyiceberg)


def compare_picks(lake, _):
    key = ", primary_key 'id'"
    lake.namespace("picks")
    with_spark(create_damaged(lake, "copied", 2, "copy-on-write"), expire_by_library)
    with_spark(create_damaged(lake, "keyed", 2, "merge-on-read", key), expire_by_procedure)
    with_spark(create_damaged(lake, "row_ids", 3, "merge-on-read"), expire_by_library)
    with_pyiceberg(create_damaged(lake, "upserted", 2, "copy-on-write"))
    with_pyiceberg(create_damaged(lake, "upserted_keyed", 2, "copy-on-write", key))
