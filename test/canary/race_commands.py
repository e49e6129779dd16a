"""The tables and the commands that races.py combines.  {s} is the name of the schema and of the server."""

COMMON = """CREATE DOMAIN dom AS int; CREATE TYPE pair AS (x int); CREATE TYPE mood AS ENUM ('ok');
    CREATE TABLE parent (n int); CREATE TABLE loose (n int, id int NOT NULL, at date NOT NULL, d dom, c pair, m mood);
    INSERT INTO loose VALUES (0, 9, '2950-01-01');"""
CHILD = "CREATE TABLE t (LIKE loose) INHERITS (parent) {};"
PARTITIONED = """CREATE TABLE t (LIKE loose) PARTITION BY RANGE (at);
    CREATE TABLE old PARTITION OF t FOR VALUES FROM ('1990-01-01') TO ('2010-01-01');
    CREATE TABLE p PARTITION OF t FOR VALUES FROM ('2010-01-01') TO ('2900-01-01') {};"""
KEY = "ALTER TABLE t ADD PRIMARY KEY (id, at);"
DROP_KEY = "ALTER TABLE t DROP CONSTRAINT t_pkey"
# Only rows with a negative id are old enough to become cold.
ROWS = "INSERT INTO t VALUES (0, -1, '2000-01-01'), (0, 1, '2800-01-01');"
MIRROR = ["SELECT lake.mirror('t', '{s}')"]
TIER = ["SELECT lake.set_tiering('t', 'at', '1 year', '500 years', transparent => false)"]
REFRESH = ["CALL lake.refresh_mirrors()", "INSERT INTO t VALUES (0, 2, '2800-01-01')"]
AS_DUMP = "SET check_function_bodies = off; SET row_security = off; "
UNTRACK = AS_DUMP + "DROP TRIGGER lakefdw_t_queue ON t"
TRACK = AS_DUMP + """CREATE TRIGGER lakefdw_t_queue AFTER INSERT OR UPDATE OR DELETE ON t
    FOR EACH ROW EXECUTE FUNCTION lake.lakefdw_mirror_change()"""

# The first step creates the tables.  The others make t_lake a mirror.
FIXTURES = {
    "keyed": [CHILD.format("") + KEY + ROWS] + MIRROR + REFRESH,
    "partitioned": [PARTITIONED.format("") + ROWS] + MIRROR + REFRESH,
    "tiered": [CHILD.format("") + KEY + ROWS] + MIRROR + TIER + REFRESH,
    "tiered_keyless": [PARTITIONED.format("") + ROWS] + MIRROR + TIER + REFRESH,
    "restoring": [CHILD.format("") + KEY + ROWS] + MIRROR + TIER + REFRESH + [UNTRACK],
    "unmirrored": [PARTITIONED.format("") + KEY + ROWS],
    "managed": [CHILD.format("USING iceberg") + ROWS],
    "archived": [PARTITIONED.format("USING iceberg") + ROWS],
}

LOCKS = {"source": "t", "mirror": "t_lake", "partition": "p"}

# "landlord" owns the schema, and "author" all that is in it.
BY_ROLE = {"author": {
    "give": "ALTER TABLE t OWNER TO heir",
    "give_mirror": "ALTER TABLE t_lake OWNER TO heir",
    "give_partition": "ALTER TABLE p OWNER TO heir",
    "rename": "ALTER TABLE t RENAME TO u",
    "move": "ALTER TABLE t SET SCHEMA {s}_other",
    "drop": "DROP TABLE t",
    "drop_target": "DROP TABLE t_lake",
    "drop_partition": "DROP TABLE p",
    "attach": "ALTER TABLE t ATTACH PARTITION loose FOR VALUES FROM ('2900-01-01') TO ('3000-01-01')",
    "add_partition": "CREATE TABLE q PARTITION OF t FOR VALUES FROM ('3000-01-01') TO (MAXVALUE)",
    "detach": "ALTER TABLE t DETACH PARTITION p",
    "add_column": "ALTER TABLE t ADD k int DEFAULT 1",
    "drop_column": "ALTER TABLE t DROP d",
    "retype": "ALTER TABLE t ALTER id TYPE bigint",
    "rename_column": "ALTER TABLE t RENAME at TO day",
    "add_key": KEY,
    "drop_key": DROP_KEY,
    "disable_triggers": "ALTER TABLE t DISABLE TRIGGER USER",
    "disable_partition": "ALTER TABLE p DISABLE TRIGGER USER",
    "protect": "ALTER TABLE t ENABLE ROW LEVEL SECURITY",
    "truncate": "TRUNCATE t",
    "truncate_partition": "TRUNCATE p",
    "omit_column": "ALTER TABLE t_lake DROP d",
    "tune": "ALTER TABLE t ALTER id SET STATISTICS 10",
    "tune_parent": "ALTER TABLE parent SET (fillfactor = 90)",
    "widen_parent": "ALTER TABLE parent ADD w int",
    "constrain_domain": "ALTER DOMAIN dom ADD CHECK (VALUE > 0)",
    "restrict_domain": "ALTER DOMAIN dom ADD CHECK (VALUE > 0) NOT VALID",
    "drop_domain": "DROP DOMAIN dom CASCADE",
    "add_attribute": "ALTER TYPE pair ADD ATTRIBUTE y int",
    "comment": "COMMENT ON COLUMN pair.x IS 'x'",
    "rename_label": "ALTER TYPE mood RENAME VALUE 'ok' TO 'fine'",
    "mirror": "SELECT lake.mirror('t', '{s}', name => 'second')",
    "drop_mirror": "SELECT lake.drop_mirror('t')",
    "drop_by_target": "SELECT lake.drop_mirror('t_lake')",
    "remirror": "SELECT lake.drop_mirror('t'); SELECT lake.mirror('t', '{s}', name => 'second')",
    "tier": "SELECT lake.set_tiering('t', 'at', '2 years', transparent => false)",
    "untier": "SELECT lake.stop_tiering('t_lake')",
    "attach_mirror": "SELECT lake.attach_mirror('t', 't_lake', 'at', '2010-01-01 UTC', transparent => false)",
    "refresh": "CALL lake.refresh_mirrors('t')",
    "archive": "SELECT lake.archive_partition('old', '{s}')",
    "maintain": "CALL lake.maintain()",
    "rollback": "SELECT lake.rollback_to_snapshot('t', snapshot_id) FROM lake.snapshots('t') LIMIT 1",
    "tag": "SELECT lake.create_tag('t', 'x')",
    "compact": "SELECT lake.rewrite_data_files('t')",
    "sync": "SELECT lake.sync_table('t')",
    "untrack": UNTRACK,
    "track": TRACK,
    "clean_own": AS_DUMP + "DROP TABLE IF EXISTS t",
    "write": "INSERT INTO t VALUES (0, 3, '2800-01-01'); DELETE FROM t WHERE id = 1",
    "read": "TABLE t_lake",
}, "landlord": {
    "clean": AS_DUMP + "DROP TABLE IF EXISTS t",
    "rename_schema": "ALTER SCHEMA {s} RENAME TO {s}_renamed",
    "drop_schema": "DROP SCHEMA {s} CASCADE",
}, "postgres": {
    "give_source_only": "ALTER TABLE t OWNER TO heir; ALTER TABLE t_lake OWNER TO author",
    "reassign": "REASSIGN OWNED BY author TO heir",
    "drop_server": "DROP SERVER {s} CASCADE",
    "drop_owned": "DROP OWNED BY author CASCADE",
}}
COMMANDS = {name: (role, sql) for role, commands in BY_ROLE.items() for name, sql in commands.items()}

# On heap tables, this replaces the steps that make a mirror.
HEAP_MIRROR = ["""CREATE TABLE t_lake (LIKE t); CREATE TRIGGER lakefdw_t_queue BEFORE UPDATE ON t
    FOR EACH ROW EXECUTE FUNCTION suppress_redundant_updates_trigger()"""]

# What commands do to the heap tables that stand for lake tables, if that needs other SQL
TWINS = {"drop_server": "DROP TABLE IF EXISTS t_lake, t"}

# Like VACUUM, these skip a table that has got another owner.
SKIP_SILENTLY = {"refresh", "maintain"}


def overlooks(*commands):
    """Does one command create a table that the other's search misses, as it would a heap table?"""
    return {"mirror", "remirror", "untier", "attach_mirror", "archive"} & set(commands) and {"reassign", "drop_owned"} & set(commands)


# Races that once failed, as "fixture lock first second".  Every run includes them.
KNOWN = [
    "keyed none drop tune_parent",
    "keyed none give_source_only tune_parent",
    "restoring none drop_by_target clean_own",
    "managed none drop tune_parent",
    "managed none give sync",
    "partitioned none remirror clean",
    "tiered_keyless none tune truncate",
]
