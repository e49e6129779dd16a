"""Checks what other engines read after ALTER, and that Spark can take over."""

import pyarrow as pa

from checks import check_equal
from engines import run
from rows import our_rows, same
from written import Table, create_table

# Each step runs in one transaction, on the lake table and on its heap twin.
SCHEMA_STEPS = [
    """INSERT INTO %s SELECT g, nullif(g, 2), 's' || g % 2, g / 4.0, g FROM generate_series(1, 9) g;
       ALTER TABLE %s DROP s, ADD s text, ALTER id TYPE bigint, ALTER n TYPE numeric(20,2), ALTER r TYPE float8;
       INSERT INTO %s (id, v, s) VALUES (5000000000, 4, 'new'); ALTER TABLE %s RENAME v TO w""",
    "ALTER TABLE %s ADD b numeric(5,2) DEFAULT 1.5",
    """ALTER TABLE %s ADD a text NOT NULL DEFAULT 'é', ADD c real DEFAULT 2,
           ADD d date DEFAULT '2020-01-02', ADD e timestamptz DEFAULT '2020-01-02 03:04+05',
           ADD f bool DEFAULT false, ADD h timestamp DEFAULT '1960-01-01',
           ADD i uuid DEFAULT 'f79c3e09-677c-4bbd-a479-3f349cb785e7'""",
    """ALTER TABLE %s ALTER b TYPE numeric(20,2), ALTER c TYPE float8, ALTER a SET DEFAULT 'x';
       INSERT INTO %s VALUES (10, 1); DELETE FROM %s WHERE id = 3""",
    "UPDATE %s SET w = 0 WHERE w IS NULL; ALTER TABLE %s ALTER w SET NOT NULL",
    r"""ALTER TABLE %s ALTER w DROP NOT NULL, ADD l int[] DEFAULT '{1}', ADD y bytea DEFAULT '\x00ff';
        INSERT INTO %s VALUES (11); ALTER TABLE %s ADD z int DEFAULT 7""",
]
# These run on the lake table only.
LAYOUT_STEPS = [
    "ALTER TABLE %s OPTIONS (partition_by 'grp, bucket(2, id)', sort_by 'v DESC')",
    "ALTER TABLE %s OPTIONS (partition_by 'bucket(2, id)', sort_by 'id')",
]
STRING_TYPES = {"jsonb": '{"a": [1, null]}', "json": '{"b":  1}', "numeric": "1.500", "inet": "10.0.0.0/8",
                "int4range": "[1,5)", "tsvector": "'a':1", "evolved.mood": "ok", "interval": "P1DT2H"}


def evolve_schema(lake, version):
    table = create_table(lake, "evolved", f"schema_v{version}", "id int, v int, s text, n numeric(5,2), r real",
                         f"format_version '{version}', partition_by 'truncate(5, id)'")
    for number, step in enumerate(SCHEMA_STEPS):
        table.both(f"BEGIN; {step}; COMMIT")
        table.compare(f"after step {number}")
    table.hand_over_to_spark()


def evolve_layout(lake, version):
    table = create_table(lake, "evolved", f"layout_v{version}", "id int, grp text, v int",
                         f"format_version '{version}', partition_by 'grp'")
    insert = "INSERT INTO %s SELECT g, 'g' || g % 2, -g FROM generate_series(1, 9) g"
    table.both(insert)
    for step in LAYOUT_STEPS:
        run(step.replace("%s", table.local))
        table.both(insert + "; DELETE FROM %s WHERE id = 4")
        table.compare("after " + step)
    table.both("ALTER TABLE %s DROP v")
    table.compare("without a former sort column")
    # In format version 1, a dropped partition field remains in the spec.
    if version > 1:
        table.both("ALTER TABLE %s DROP grp")
        table.compare("without a former partition column")
    run(f"ALTER TABLE {table.local} OPTIONS (format_version '{version + 1}')")
    table.both("DELETE FROM %s WHERE id = 5")
    table.compare("after an upgrade")
    if version > 1:
        # Spark cannot write until the specs that use the dropped column are gone.
        run(f"SELECT lake.rewrite_data_files('{table.local}')")
        table.both("INSERT INTO %s VALUES (10)")
        run(f"SELECT lake.expire_snapshots('{table.local}', older_than => now())")
        lake.spark.run(f"CALL system.expire_snapshots(table => '{table.ident}', clean_expired_metadata => true)")
    table.hand_over_to_spark()


def restore_old_rows(lake):
    """All engines see the values that a rollback gives to rows from before a column was added."""
    table = create_table(lake, "evolved", "restored", "id int", "format_version '2'")
    table.both("INSERT INTO %s VALUES (1), (2)")
    run(f"SELECT lake.create_tag('{table.local}', 'old'); INSERT INTO {table.local} VALUES (3)")
    table.both("ALTER TABLE %s ADD a text NOT NULL DEFAULT 'old', ADD l int[] DEFAULT '{1}'")
    table.both("ALTER TABLE %s ALTER a DROP NOT NULL")
    run(f"SELECT lake.set_current_snapshot('{table.local}', ref => 'old'), lake.drop_tag('{table.local}', 'old')")
    table.compare("after a rollback")
    table.both("UPDATE %s SET a = DEFAULT")
    table.hand_over_to_spark()


def undo_migration(lake, version, is_widened):
    """All engines read and write the fields that a rollback of the definition has brought back."""
    name = f"undone_v{version}" + "_widened" * is_widened
    run(f"""LOAD 'lakefdw';
            CREATE TABLE evolved.{name} (id int, amount numeric(8,2), note text NOT NULL, v int, grp text)
            USING iceberg WITH (server = 'lake', format_version = {version}, partition_by = 'grp', sort_by = 'amount')""")
    table = Table(lake, "evolved", name, is_mapped=True)
    table.both("INSERT INTO %s SELECT g, g / 4.0, 'n' || g, g, 'g' || g % 2 FROM generate_series(1, 9) g")
    table.both("DELETE FROM %s WHERE id = 4")
    before = run("SELECT clock_timestamp() FROM pg_sleep(0.01)").strip()
    run(f"""ALTER TABLE {table.local} DROP note, ALTER amount TYPE int, ADD note bool NOT NULL DEFAULT true;
            ALTER TABLE {table.local} RENAME id TO k;
            ALTER TABLE {table.local} ALTER v TYPE {"bigint" if is_widened else "int"};
            INSERT INTO {table.local} (k, v) VALUES (10, {5000000000 if is_widened else 0})""")
    last_id = table.pyiceberg().metadata.last_column_id
    run(f"SELECT lake.rollback_to_snapshot('{table.local}', as_of => '{before}', definition => true)")
    table.compare("after a rollback of its definition")
    theirs = table.pyiceberg()
    check_equal(name + ": the last column id", theirs.metadata.last_column_id, last_id + is_widened)
    check_equal(name + ": the columns", [f"{field.name} {field.field_type}" for field in theirs.schema().fields],
                ["id int", "amount decimal(8, 2)", "note string", "v int", "grp string"])
    # PyIceberg cannot write format version 3.
    if version == 2:
        theirs.append(pa.Table.from_pylist([{"id": 11, "note": "py", "grp": "g1"}], theirs.schema().as_arrow()))
        run(f"INSERT INTO {table.heap} (id, note, grp) VALUES (11, 'py', 'g1')")
        table.compare("after PyIceberg's changes")
    table.hand_over_to_spark()


def evolve_struct(lake):
    run("CREATE TYPE evolved.pair AS (x int, y int)")
    table = create_table(lake, "evolved", "nested", "id int, p evolved.pair, m int[][]", "format_version '2'")
    table.both("INSERT INTO %s VALUES (1, (1, 2), '{{1,2},{3,NULL}}'), (2, NULL, NULL)")
    run("""ALTER TYPE evolved.pair DROP ATTRIBUTE x, ADD ATTRIBUTE x text;
           ALTER TYPE evolved.pair RENAME ATTRIBUTE y TO z""")
    table.both("INSERT INTO %s VALUES (3, (4, 'new'))")
    table.compare("after ALTER TYPE")
    table.hand_over_to_spark()


def add_string_types(lake):
    """Other engines see the text of each value."""
    run("CREATE TYPE evolved.mood AS ENUM ('ok')")
    table = create_table(lake, "evolved", "strings", "id int", "format_version '3'")
    table.both("INSERT INTO %s VALUES (1)")
    table.both("ALTER TABLE %s " + ", ".join(f"ADD c{i} {kind} DEFAULT $${text}$$"
                                             for i, (kind, text) in enumerate(STRING_TYPES.items())))
    table.both("INSERT INTO %s VALUES (2)")
    expected = [row | {f"c{i}": text for i, text in enumerate(STRING_TYPES.values())} for row in table.expected()]
    for engine, (rows, err) in ("Spark", table.by_spark()), ("PyIceberg", table.by_pyiceberg()):
        same(f"{table.ident} by {engine}", rows, expected, err)
    table.maintain_with_spark()
    rows, err = our_rows(table.local)
    same(table.ident + " after Spark's changes", rows, table.expected(), err)


def compare_evolution(lake, _seed):
    lake.namespace("evolved")
    for version in 2, 1:
        evolve_layout(lake, version)
    for version in 3, 2:
        evolve_schema(lake, version)
    restore_old_rows(lake)
    for version, is_widened in (2, False), (2, True), (3, False):
        undo_migration(lake, version, is_widened)
    evolve_struct(lake)
    add_string_types(lake)
