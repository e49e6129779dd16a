"""Checks what other engines read after lakefdw compacts a table, reverts a
snapshot, merges, overwrites or adds files, and that Spark can take over.
"""

import contextlib

import engines
from engines import run
from checks import check, literal
from rows import same, spark_rows
from write_races import write_row_delta
from written import create_table

COLUMNS = "id bigint, grp text, val bigint"
ALL = """options => '{"rewrite-all": true}'"""
BINPACK = f"rewrite_data_files('%s', {ALL})"
REWRITES = {
    "position deletes": f"rewrite_position_delete_files('%s', {ALL})",
    "manifests": "rewrite_manifests('%s')",
    "binpack": BINPACK,
    "sort": f"rewrite_data_files('%s', 'sort', 'val DESC, id', {ALL})",
    "z-order": f"rewrite_data_files('%s', 'sort', 'zorder(id, val)', {ALL})",
}
MERGE = """MERGE INTO %s t USING generate_series(1, 200, 3) g ON id = g
    WHEN MATCHED AND g % 4 = 0 THEN DELETE
    WHEN MATCHED THEN UPDATE SET val = val + 1, grp = 'b'
    WHEN NOT MATCHED THEN INSERT VALUES (g, 'c', 0)"""


def new_rows(first, group="(ARRAY['a', 'b', NULL])[g % 3 + 1]"):
    return f"SELECT g, {group}, g * 7 % 11 FROM generate_series({first}, {first + 59}) g"


def create(lake, name, version):
    table = create_table(lake, "rewrites", f"{name}_v{version}", COLUMNS,
                         f"partition_by 'grp', format_version '{version}'")
    for first in 0, 100:
        table.both("INSERT INTO %s " + new_rows(first))
    return table


def call(table, function):
    run("SELECT lake." + function.replace("%s", table.local))


def head(table):
    return table.pyiceberg().current_snapshot()


def lineage(table):
    if table.pyiceberg().format_version < 3:
        return []
    return spark_rows(table.lake.spark, "SELECT id, _row_id, _last_updated_sequence_number"
                      " FROM " + table.spark_name)


@contextlib.contextmanager
def rewriting(table, name, function):
    """Runs the block between a rewrite and its commit, which must keep the row lineage."""
    with contextlib.closing(engines.connect()) as connection:
        connection.cursor().execute("SELECT lake." + function.replace("%s", table.local))
        yield
        before, parent = lineage(table), head(table).snapshot_id
        connection.commit()
    snapshot = head(table)
    check(f"{table.ident} {name} adds a replace snapshot",
          (snapshot.parent_snapshot_id, snapshot.summary.operation.value) == (parent, "replace"), snapshot)
    if before:
        same(f"{table.ident} lineage after {name}", lineage(table), before)


def rewrite(table, name, function):
    with rewriting(table, name, function):
        pass
    table.compare("after " + name)


def equality_delete(table, key):
    """The key must be in partition a."""
    write_row_delta(table.lake.spark, table.spark_name, [key], [])
    run(f"DELETE FROM {table.heap} WHERE id = {key}")


def compact(table, version):
    for number, (name, function) in enumerate(REWRITES.items()):
        if version > 1:
            table.both(f"DELETE FROM %s WHERE id % 50 = {number};"
                       f" UPDATE %s SET val = -val WHERE id % 50 = {number + 10}")
        if version == 2 or name != "position deletes":
            rewrite(table, name, function)


def compact_beside_deletes(table):
    with rewriting(table, "a concurrent delete", BINPACK):
        table.both("DELETE FROM %s WHERE id IN (20, 21, 122)")
    check(table.ident + ": the replace snapshot adds deletes",
          head(table).summary["added-position-deletes"] == "3", head(table))
    table.compare("after a concurrent delete")

    equality_delete(table, 30)
    with rewriting(table, "a concurrent equality delete", BINPACK):
        equality_delete(table, 33)
    # PyIceberg reads the table only once its equality deletes are gone.
    rows, err = table.by_spark()
    same(table.ident + " after a concurrent equality delete", rows, table.expected(), err)
    rewrite(table, "equality deletes", BINPACK)


def compact_after_upgrade(table):
    table.both("DELETE FROM %s WHERE id % 10 = 0")
    run(f"ALTER TABLE {table.local} OPTIONS (format_version '3')")
    table.both("INSERT INTO %s " + new_rows(200))
    for name in "position deletes", "manifests", "binpack":
        rewrite(table, name, REWRITES[name])


def revert(table):
    mistakes = [("INSERT INTO %s " + new_rows(200), False), ("DELETE FROM %s WHERE id < 9", False),
                ("DELETE FROM %s WHERE grp = 'a'", False), ("UPDATE %s SET val = -1 WHERE id < 20", True)]
    for number, (statement, is_compacted) in enumerate(mistakes):
        run(statement.replace("%s", table.local))
        snapshot = head(table).snapshot_id
        table.both(f"INSERT INTO %s VALUES ({300 + number}, 'b', 0)")
        if is_compacted:
            call(table, BINPACK)
        call(table, f"revert_snapshot('%s', {snapshot})")
        table.compare("after reverting " + statement[:30])


def merge_and_overwrite(table):
    for mode in "copy-on-write", "merge-on-read":
        call(table, f"""set_properties('%s', '{{"write.merge.mode": "{mode}"}}')""")
        call(table, f"merge({literal(MERGE)})")
        run(MERGE.replace("%s", table.heap))
        table.compare(f"after a {mode} merge")
    for function, query, condition in (
            ("overwrite('%s', {}, 'id < 30')", new_rows(400), "id < 30"),
            ("overwrite_partitions('%s', {})", new_rows(500, "'a'"), "grp = 'a'")):
        call(table, function.format(literal(query)))
        run(f"DELETE FROM {table.heap} WHERE {condition}; INSERT INTO {table.heap} {query}")
        table.compare("after " + function.split("(")[0])


def add_files(table):
    """The files have neither field ids nor the partition column."""
    directory = f"{table.lake.warehouse}/hive_{table.name}"
    query = "SELECT g + 600 AS id, (ARRAY['a', 'x/y z', NULL])[g % 3 + 1] AS grp, g AS val" \
            " FROM generate_series(1, 30) s(g)"
    rows = table.lake.spark.session.sql(
        "SELECT g + 600 AS id, array('a', 'x/y z', NULL)[g % 3] AS grp, g AS val FROM range(1, 31) s(g)")
    rows.write.partitionBy("grp").parquet(directory)
    call(table, f"add_files('%s', '{directory}')")
    run(f"INSERT INTO {table.heap} {query}")
    table.both("DELETE FROM %s WHERE id IN (601, 602)")
    table.compare("after add_files")


def compare_rewrites(lake, _seed):
    lake.namespace("rewrites")
    for version in 1, 2, 3:
        table = create(lake, "compacted", version)
        compact(table, version)
        if version > 1:
            compact_beside_deletes(table)
        table.hand_over_to_spark()
    table = create(lake, "upgraded", 2)
    compact_after_upgrade(table)
    table.hand_over_to_spark()
    for version in 2, 3:
        table = create(lake, "changed", version)
        revert(table)
        merge_and_overwrite(table)
        add_files(table)
        table.hand_over_to_spark()
