"""The operations that callbacks.py runs on the tables of fixture.sql.

An operation's twin is the SQL that does the same to heap tables.  It decides which callbacks may
run as another role than their owner.  Without a twin, none may.
"""

import collections

from sessions import SUPERUSER, WAREHOUSE

Operation = collections.namedtuple("Operation", "sql twin roles")

# A session that uses SET ROLE also shows which code could leave that role.
OWNERS = ("author", f"{SUPERUSER} as author", SUPERUSER)
NEIGHBOR = (f"{SUPERUSER} as neighbor",)
EVERYONE = OWNERS + NEIGHBOR
# In PostgreSQL 17 and later, this role has MAINTAIN on the author's tables, and nothing else.
MAINTAINER = ("maintainer", f"{SUPERUSER} as maintainer")
SAME = "{sql}"
# Unlike the mirrors, the views that stand for them would block DDL.
DDL = "DROP VIEW plain_lake, keyless_lake, secured_lake, typed_lake, parted_lake, tiered_lake, " \
      "shared_lake, spanning_lake, spanning_parent_lake, spanning_child_lake; {sql}"
READ = "TABLE {t}"
WRITE = "CALL add_rows('{t}'); UPDATE {t} SET v = 1; DELETE FROM {t}"


def each(tables, statements, twin=None, roles=OWNERS):
    """Returns an operation for each table and statement, in which {t} stands for the table."""
    return [Operation(sql.replace("{t}", table),
                      twin and twin.replace("{sql}", sql).replace("{t}", table), roles)
            for table in tables.split() for sql in statements]


def once(statements, twin=None, roles=OWNERS):
    return each("-", statements, twin, roles)


def calls(*texts):
    return ["SELECT * FROM lake." + text for text in texts]


# The values of text files pass through input functions, which must not run the author's constraints.
TEXT_TABLE = f"""
    COPY (SELECT '{{"d": 1, "e": "ok", "r": "[0,1)", "a": [1], "p": {{"f": 1}}}}') TO '{WAREHOUSE}/typed.json';
    CREATE FOREIGN TABLE n (d dom, e mood, r span, a element[], p pair) SERVER lake
        OPTIONS (format 'json', location '{WAREHOUSE}/typed.json');"""

NEW_RANGE = "FOR VALUES FROM ('2011-01-01') TO ('2012-01-01')"

COMMANDS = each("plain keyless typed parted tiered lake_table", [
    "ALTER TABLE {t} ADD n int",
    "ALTER TABLE {t} ADD n int DEFAULT 1",
    "ALTER TABLE {t} ADD n dom",
    "ALTER TABLE {t} DROP g",
    "ALTER TABLE {t} RENAME id TO k",
    "ALTER TABLE {t} ALTER d TYPE bigint",
    "ALTER TABLE {t} DISABLE TRIGGER USER",
    "ALTER TABLE {t} OWNER TO heir",
    "ALTER TABLE {t} RENAME TO u; ALTER TABLE u SET SCHEMA elsewhere",
    "DROP TABLE {t} CASCADE",
], DDL) + each("parted tiered", [
    "DROP TABLE {t}_leaf",
    "DROP TABLE {t}_old",
    "TRUNCATE {t}_leaf",
    "ALTER TABLE {t} DETACH PARTITION {t}_old",
    "ALTER TABLE {t}_leaf DISABLE TRIGGER ALL",
    "ALTER TABLE {t} ENABLE ROW LEVEL SECURITY",
    "ALTER TABLE {t} ATTACH PARTITION loose " + NEW_RANGE,
    "CREATE TABLE n PARTITION OF {t} " + NEW_RANGE + " PARTITION BY RANGE ((id + hit('partition_key')))",
], DDL) + once([
    "ALTER TABLE keyless_lake DROP p, ALTER a OPTIONS (lake_type 'string')",
]) + once([
    "ALTER TABLE typed DROP g, ALTER v SET NOT NULL",
    "ALTER TABLE parted_leaf SET SCHEMA elsewhere; DROP SCHEMA elsewhere CASCADE",
], DDL) + each("lake_table lake_part", [
    "COMMENT ON TABLE {t} IS 'x'; COMMENT ON COLUMN {t}.d IS 'x'",
    "ALTER TABLE {t} ADD CHECK (id > hit('check'))",
    "ALTER TABLE {t} ALTER d SET NOT NULL",
    "ALTER TABLE {t} SET (fillfactor = 50), SET TABLESPACE pg_default, ALTER a SET COMPRESSION pglz",
    "LOCK {t}",
    "CREATE INDEX ON {t} ((id + hit('check')))",
], SAME) + each("lake_keyed lake_root", [
    "ALTER TABLE {t} ADD n float8 NOT NULL DEFAULT random()",
    "ALTER TABLE {t} ALTER at TYPE timestamp",
], SAME) + once([
    "ALTER TABLE plain ALTER id TYPE bigint",
    "ALTER TABLE plain ALTER e TYPE text",
    "ALTER TABLE plain DROP CONSTRAINT plain_pkey",
    "ALTER TABLE keyless ADD PRIMARY KEY (d, r, id)",
    "ALTER TABLE secured RENAME TO u",
    "ALTER TABLE lake_root DETACH PARTITION lake_part",
    "DROP TABLE lake_part",
    "ALTER TABLE lake_table ADD PRIMARY KEY (d, id)",
    "ALTER DOMAIN nearby_id ADD CHECK (VALUE > -1)",
    "ALTER TYPE mood ADD VALUE 'fine'",
    "ALTER TYPE pair RENAME ATTRIBUTE f TO h",
    "DROP DOMAIN nearby_id CASCADE",
    "ALTER SCHEMA app RENAME TO other",
    "DROP SCHEMA app CASCADE",
    "DROP OWNED BY author CASCADE",
    "REASSIGN OWNED BY author TO heir",
], DDL) + each("plain typed parted tiered lake_table lake_part shared", [
    "TRUNCATE {t}",
], SAME, EVERYONE) + once([
    "INSERT INTO guest_leaf VALUES (2, '2000-01-01')",
    "TRUNCATE guest_leaf",
    "DROP TABLE guest_leaf",
    "DROP TABLE guest",
    "CREATE TABLE n PARTITION OF guest FOR VALUES FROM (10000) TO (20000)",
    "ALTER TABLE guest_leaf DISABLE TRIGGER USER",
    "ALTER TABLE shared_old DETACH PARTITION guest",
    "ALTER TABLE shared ADD n int",
], SAME, EVERYONE)

COLUMNS = "id, at, d, e, o, r, a, p, v"
MERGE = "MERGE INTO {t} t USING (SELECT) s ON t.id > 0 WHEN MATCHED THEN UPDATE SET v = 1"

PARALLEL = "SET parallel_setup_cost = 0; SET min_parallel_table_scan_size = 0; SET parallel_leader_participation = off; "

# The cast is parallel unsafe, so these loads fall back to one process.
READS_AND_WRITES = each("plain secured typed lake_table", [
    PARALLEL + "INSERT INTO loaded SELECT id, e::text FROM {t}",
], SAME, EVERYONE) + each("plain late keyless typed parted tiered", [
    "CALL add_rows('{t}')",
], SAME, EVERYONE) + each("plain secured typed parted", [
    "UPDATE {t} SET id = id + 5000; DELETE FROM {t}",
    "SET lakefdw.use_mirrors = on; SELECT count(*) FROM {t}",
], SAME, EVERYONE) + each("lake_table lake_keyed lake_root", [
    "CALL add_rows('{t}')",
    "UPDATE {t} SET v = 1; DELETE FROM {t} WHERE id % 2 = 0",
], SAME, EVERYONE) + each(
    "plain_lake secured_lake typed_lake graded_lake parted_lake tiered_lake shared_lake lake_table lake_root", [
    "TABLE {t}",
], READ, EVERYONE) + once([TEXT_TABLE + "SELECT d, e, r FROM n"] + [
    TEXT_TABLE + f"DO $$BEGIN {sql}; EXCEPTION WHEN feature_not_supported THEN END$$"
    for sql in ("PERFORM a FROM n", "PERFORM p FROM n", "PERFORM (p).f FROM n", "ANALYZE n")
], "CREATE TABLE n ()", [SUPERUSER]) + each("plain secured typed parted plain_lake lake_table", [
    PARALLEL + "DO $$BEGIN EXECUTE format('COPY {t} TO %L (SERVER lake)', "
    f"'{WAREHOUSE}/out/' || gen_random_uuid() || '.{extension}'); END$$"
    for extension in ("parquet", "csv.gz", "json")
] + [
    "DO $$BEGIN EXECUTE format('COPY {t} TO %L (SERVER lake, FORMAT csv, PARTITION_BY (e))', "
    f"'{WAREHOUSE}/out/' || gen_random_uuid()); END$$"
], "SELECT to_json(t) FROM {t} t", EVERYONE) + each("plain tiered lake_keyed lake_root", [
    PARALLEL + f"COPY {{t}} (id, at, d, e, o, r, a, p) FROM 'file://{WAREHOUSE}/rows.{extension}'"
    for extension in ("csv", "json", "parquet")
] + [
    PARALLEL + f"COPY {{t}} (id, at, d, e, o, r, a, p) FROM 'file://{WAREHOUSE}/{file}' ({options})"
    for file, options in (("rows.csv", "DATE_ORDER dmy, DECIMAL_SEPARATOR ',', THOUSANDS_SEPARATOR '.'"),
                          ("utf16.csv", "ENCODING 'UTF16'"))
], f"COPY {{t}} (id, at, d, e, o, r, a, p) FROM '{WAREHOUSE}/rows.csv' (FORMAT csv)", EVERYONE) + once([
    PARALLEL + f"CREATE TABLE n (d dom, e mood, p pair) USING iceberg WITH (load_from = '{WAREHOUSE}/rows.json')",
], f"COPY plain (id, at, d, e, o, r, a, p) FROM '{WAREHOUSE}/rows.csv' (FORMAT csv)", [SUPERUSER]) + each("lake_table", [
    "SELECT e::text FROM {t} WHERE e = 'ok' AND r && span(0, 9)",
    "SET enable_sort = off; SELECT o FROM {t} GROUP BY o",
], SAME, EVERYONE) + each("lake_table", calls(
    "at(NULL::{t}, ref => 't')",
    "changes(NULL::{t})",
    "conflicts(NULL::{t}, merge => 'b')",
) + ["CREATE TABLE n USING iceberg AS TABLE {t}"], READ, EVERYONE) + each("lake_table", calls(
    f"merge('{MERGE}')",
    f"merge_returning('{MERGE} RETURNING 1') r (n int)",
    f"overwrite('{{t}}', 'SELECT {COLUMNS} FROM {{t}}', 'true')",
), WRITE, EVERYONE) + each("late", [
    f"DO $$BEGIN INSERT INTO {{t}} ({COLUMNS}) SELECT {COLUMNS} FROM {{t}}_lake WHERE at < '2001-01-01';"
    " ASSERT false; EXCEPTION WHEN unique_violation THEN END$$",
], WRITE, EVERYONE) + each("typed", [
    "UPDATE {t}_lake SET v = 1 WHERE id = (SELECT min(id) FROM {t}_lake)",
], WRITE, EVERYONE)

# A scan evaluates the literals of a widened condition a second time, and looks up the labels of enums.
WIDENED = """d + (SELECT min(id) FROM secured)::dom > 1 AND at + interval '1 month' > current_date
    AND (s < 'closed' AND e::text = 'ok' OR id - 1 > 0)"""
ENUM_JOIN = "t.s = s.s AND t.o = s.o AND t.id + 1 = s.id"
ENUM_MERGE = f"MERGE INTO {{t}} t USING {{t}} s ON {ENUM_JOIN} WHEN MATCHED THEN DELETE"
READS_AND_WRITES += each("lake_enums", [
    "CALL add_rows('{t}')",
    f"UPDATE {{t}} SET v = 1, o = 'a' WHERE {WIDENED}; DELETE FROM {{t}} WHERE s < 'closed'",
    f"DELETE FROM {{t}} t USING {{t}} s WHERE {ENUM_JOIN}",
    "SELECT * FROM {t} WHERE o < 'b' ORDER BY s, e, o LIMIT 1",
], SAME, EVERYONE) + each("lake_enums", calls(
    f"merge('{ENUM_MERGE}')",
), ENUM_MERGE, EVERYONE) + each("lake_enums", calls(
    f"overwrite('{{t}}', 'SELECT {COLUMNS} FROM {{t}} WHERE false', $$s < 'closed' AND d + 1 > 1$$)",
    f"overwrite_partitions('{{t}}', 'SELECT {COLUMNS} FROM {{t}}')",
), WRITE, EVERYONE) + each("lake_enums", calls(
    """rewrite_data_files('{t}', 'sort', options => '{"rewrite-all": "true"}', "where" => $$s < 'closed'$$)""",
    "partitions('{t}')",
)) + once(calls("""mirror('unmirrored', 'lake', '{"partition_by": "e", "sort_by": "o"}')"""))

FIRST = "(SELECT snapshot_id FROM lake.snapshots('{t}') ORDER BY committed_at LIMIT 1)"
HISTORY = calls(
    f"rollback_to_snapshot('{{t}}', {FIRST})",
    f"set_current_snapshot('{{t}}', {FIRST})",
    f"revert_snapshot('{{t}}', {FIRST})",
    f"revert_snapshot('{{t}}', {FIRST}, cascade => true)",
    "rollback_to_timestamp('{t}', (SELECT min(committed_at) + '1 ms' FROM lake.snapshots('{t}')))",
    "fast_forward('{t}', 'main', 'b')",
    "merge_branch('{t}', 'b')",
    "publish_changes('{t}', 'w')",
    "cherrypick_snapshot('{t}', (SELECT snapshot_id FROM lake.snapshots('{t}') WHERE summary ? 'wap.id'))")

# A REST client's rollback, its new snapshot with staged files, and its change of a column
REST_MAIN = """{"action": "set-snapshot-ref", "ref-name": "main", "type": "branch", "snapshot-id": %s}"""
REST_COMMITS = [f"""SELECT lake.rest_request('POST', '/v1/{path}', format('{body % updates}', {arguments}))"""
                for path, body in (
    ("namespaces/app/tables/{t}", '{"requirements": [], "updates": [%s]}'),
    ("transactions/commit", """{"table-changes": [{"identifier": {"namespace": ["app"], "name": "{t}"},
        "requirements": [], "updates": [%s]}]}"""),
) for updates, arguments in (
    (REST_MAIN, FIRST),
    ("""{"action": "add-snapshot", "snapshot": {"snapshot-id": 1, "sequence-number": 99, "timestamp-ms": %s,
        "summary": {"operation": "overwrite"}, "manifest-list": "%s"}}, """ + REST_MAIN,
     "floor(extract(epoch FROM now()) * 1000), (SELECT manifest_list FROM lake.snapshots('{t}') WHERE summary ? 'wap.id'), 1"),
    ("""{"action": "add-schema", "schema": %s}, {"action": "set-current-schema", "schema-id": -1}""",
     """jsonb_set(lake.rest_request('GET', '/v1/namespaces/app/tables/{t}')::jsonb #> '{metadata,schemas,-1}',
        '{fields,0,type}', '"long"')"""),
)]

FUNCTIONS = each("lake_keyed", REST_COMMITS) + each("lake_part", REST_COMMITS[:1], WRITE, NEIGHBOR) + each("lake_part", calls(*(name + "('{t}')" for name in """
    ancestors_of data_files delete_files entries files history history_graph manifests
    metadata_log_entries partitions properties refs schemas snapshots table_health table_size
    lock_table rewrite_manifests rewrite_position_delete_files sync_table remove_orphan_files
    expire_snapshots""".split()),
    "lock_table('lake_table', others => ARRAY['{t}'::regclass])",
    f"preview_rollback('{{t}}', {FIRST})",
    "create_branch('{t}', 'x')", "replace_branch('{t}', 'b', ref => 'main')", "drop_branch('{t}', 'b')",
    "create_tag('{t}', 'x')", "replace_tag('{t}', 't', ref => 'main')", "drop_tag('{t}', 't')",
    """set_properties('{t}', '{"a": "b"}')""", "unset_properties('{t}', '{a}')",
    "recover_table('{t}')",
    "create_changelog_view('{t}', 'v')", "allow_directory('{t}', '" + WAREHOUSE + "/elsewhere')",
), None, EVERYONE) + each("lake_keyed lake_part", HISTORY + calls(
    """rewrite_data_files('{t}', options => '{"rewrite-all": "true"}', "where" => 'id > 0')""",
    """rewrite_data_files('{t}', 'sort', 'd', '{"rewrite-all": "true"}')""",
    "add_files('{t}', '" + WAREHOUSE + "/in.parquet')",
)) + each("lake_part", HISTORY, WRITE, NEIGHBOR) + each("plain typed parted tiered", calls(
    # The neighbor's partition keeps "shared" from writing its last changes.
    "drop_mirror('{t}')",
)) + each("plain typed parted tiered shared", calls(
    "abandon_mirror('{t}')",
    """attach_mirror('{t}', '{t}_lake', 'at', (SELECT coalesce(max(tiering_boundary), '-infinity')
                     FROM lake.mirrors WHERE source = '{t}'::regclass), transparent => false)""",
    "set_tiering('{t}', 'at', '1 day', transparent => false)",
    "stop_tiering('{t}')",
)) + once(calls(
    "mirror('unmirrored', 'lake')",
    "mirror('loose', 'lake')",
    "mirror_schema('app', 'lake')",
    "mirror_schema('app', 'lake', '{}', 'app')",
    "archive_partition('heap_part', 'lake')",
    "pins()", "process_deletions()", "resolve_commits()", "claim_catalog()", "release_catalog()",
    "tables('lake')", "check_server('lake')",
    "create_namespace('lake', 'n')", "sync_namespace('lake', 'app')",
    "rename_table('lake', 'app.lake_table', 'app.x')",
    "drop_table('lake', 'app.lake_table')",
    "register_table('lake', 'app.x', (SELECT max(file) FROM lake.metadata_log_entries('lake_table')))",
) + ["IMPORT FOREIGN SCHEMA app FROM SERVER lake INTO elsewhere"])

FIRST_TIME = "(SELECT min(committed_at) FROM lake.snapshots('{t}'))"
# A partition that is newer than that time must be empty, and a history that is newer must end.
FUNCTIONS += each("lake_keyed", [f"""TRUNCATE like_part; SELECT lake.keep_schema_history('app', '0');
                                     SELECT * FROM lake.{name}('app', {FIRST_TIME})"""
                                 for name in ("revert_schema", "rollback_schema")], "TRUNCATE like_part")

# Neither saving nor restoring a definition runs its callbacks.
FUNCTIONS += once(["""
    CREATE TABLE n (d dom, v int DEFAULT hit('default') CHECK (v > hit('check'))) USING iceberg;
    ALTER TABLE n OWNER TO author; DROP TABLE n; SELECT lake.undrop_table('n')""",
    "DROP TABLE lake_keyed CASCADE; SELECT lake.undrop_table('lake_keyed')"])

# A rollback of the definition validates as the owner.  It never gives a later owner the author's code.
PAST = "as_of => " + FIRST_TIME
MIGRATION = """ALTER TABLE {t} DROP g CASCADE, DROP CONSTRAINT lake_keyed_d_check, ALTER v DROP DEFAULT;
    ALTER TABLE {t} RENAME at TO day;"""
FUNCTIONS += each("lake_keyed", [MIGRATION + call for call in calls(
    f"rollback_to_snapshot('{{t}}', {PAST}, definition => true)",
    f"clone_table('{{t}}', 'n', {PAST})")]) + each("lake_keyed", [f"""
    ALTER TABLE {{t}} DROP g CASCADE, DROP v CASCADE, DROP d CASCADE, DISABLE TRIGGER USER, OWNER TO neighbor;
    SET LOCAL ROLE neighbor;
    DO $$ BEGIN
        PERFORM lake.set_current_snapshot('{{t}}', {PAST}, definition => true);
    EXCEPTION WHEN insufficient_privilege THEN
    END $$;
    SELECT lake.clone_table('{{t}}', 'elsewhere.n', {PAST});
    INSERT INTO {{t}} (id, at) VALUES (-1, now());
    INSERT INTO elsewhere.n (id, at, d) VALUES (-1, now(), 1)"""], None, (SUPERUSER,))


def rest(method, path, body="NULL"):
    return f"SELECT lake.rest_request('{method}', '/v1/{path}', {body});"


# A client can name the author's domain as the type of a new column.
REST_TABLE = """'{"name": "n", "stage-create": %s, "properties": {"lakefdw.type.1": "app.dom"},
    "schema": {"type": "struct", "fields": [{"id": 1, "name": "d", "type": "int", "required": false}]}}'"""

FUNCTIONS += once([
    rest("GET", "config") + rest("GET", "namespaces") + rest("GET", "namespaces/app") +
    rest("HEAD", "namespaces/app") + rest("GET", "namespaces/app/tables"),
    rest("HEAD", "namespaces/app/tables/lake_part") + rest("GET", "namespaces/app/tables/lake_part"),
    rest("GET", "namespaces/app/tables/tiered_lake"),
    rest("POST", "namespaces", """'{"namespace": ["n"]}'""") +
    rest("POST", "namespaces/n/properties", """'{"updates": {"k": "v"}}'""") + rest("DELETE", "namespaces/n"),
    rest("POST", "namespaces/app/tables", REST_TABLE % "true") +
    rest("POST", "namespaces/app/tables", REST_TABLE % "false") +
    rest("DELETE", "namespaces/app/tables/n?purgeRequested=true"),
    "DROP FOREIGN TABLE lake_table CASCADE;" +
    rest("POST", "namespaces/app/register", """json_build_object('name', 'n', 'metadata-location',
        (SELECT metadata_location FROM lake.iceberg_tables
         WHERE table_namespace = 'app' AND table_name = 'lake_table'))::text"""),
    rest("POST", "tables/rename", """'{"source": {"namespace": ["app"], "name": "lake_table"},
        "destination": {"namespace": ["elsewhere"], "name": "n"}}'"""),
    rest("DELETE", "namespaces/app/tables/lake_keyed"),
], roles=EVERYONE)

# Here the code is the supplier's, so running it even as the table's owner needs a twin.
VERSION_3 = "USING iceberg WITH (format_version = 3)"
OWNER_INSERTS = "SET SESSION AUTHORIZATION author; INSERT INTO {t} (id, at) VALUES (3, '2000-01-01')"
DIRECT = ("author", SUPERUSER)

SUPPLIED = [Operation(sql.format(VERSION_3), sql.format(""), DIRECT) for sql in [
    "CREATE TABLE n (d their_dom PRIMARY KEY, a their_dom[], p their_pair) {}",
    "CREATE TABLE n (LIKE template INCLUDING ALL) {}",
    "CREATE TABLE n () INHERITS (template) {}",
    "CREATE TABLE n PARTITION OF their_root DEFAULT {}",
    "CREATE TABLE n {} AS TABLE like_source",
]] + each("like_lake like_part like_source", [
    "TABLE {t}; ANALYZE {t}; DELETE FROM {t} WHERE id = 2; TRUNCATE {t}",
    "INSERT INTO {t} (id, at) VALUES (3, current_date)",
    "UPDATE {t} SET x = 1",
    "COMMENT ON TABLE {t} IS 'x'; ALTER TABLE {t} ALTER d SET DEFAULT 1; ALTER TABLE {t} RENAME TO u",
    "ALTER TABLE {t} ALTER a SET NOT NULL, ADD CHECK (id > 0)",
    "DROP TABLE {t} CASCADE",
], SAME, DIRECT) + each("like_lake like_source", [
    "ALTER TABLE {t} ADD n float8 DEFAULT random(), ALTER x TYPE text",
    "ALTER TABLE {t} ADD n their_dom",
    "ALTER TABLE {t} ALTER e TYPE text",
], SAME, DIRECT) + once([
    "ALTER DOMAIN their_dom SET DEFAULT 1 + hit('their_domain_default', 'supplier')",
    "ALTER TYPE their_pair ADD ATTRIBUTE n their_dom",
    "ANALYZE their_root",
], SAME, ("supplier", SUPERUSER)) + once(calls(
    """rewrite_data_files('like_lake', 'sort', 'd', '{"rewrite-all": "true"}')""",
    "sync_table('like_part')",
    "changes(NULL::like_part)",
    "archive_partition('like_leaf', 'lake')",
    "set_tiering('like_source', 'at', '1 day', transparent => false)",
) + ["TABLE like_source_lake; UPDATE like_source_lake SET x = 1 WHERE id = 1"], None, DIRECT) + each(
    "like_lake", calls(f"rollback_to_snapshot('{{t}}', {FIRST})"), OWNER_INSERTS, DIRECT) + each(
    "like_source", calls("stop_tiering('{t}')"), OWNER_INSERTS, DIRECT)


def as_author(sql):
    return sql and f"SELECT as_author($lent${sql}$lent$)"


# The neighbor calls a SECURITY DEFINER function of the author's, which may only run what its twin does.
LENT = [Operation(as_author(sql), as_author(twin), NEIGHBOR) for sql, twin, _ in
        each("plain typed tiered", ["ALTER TABLE {t} ADD n int", "ALTER TABLE {t} DROP g", "DROP TABLE {t} CASCADE"], DDL) +
        each("typed like_lake", ["ALTER TABLE {t} ADD n float8 DEFAULT random()"], DDL) +
        each("typed lake_table", ["ALTER TABLE {t} ALTER v SET NOT NULL"], DDL) +
        once(["ALTER TABLE typed ALTER a TYPE dom[] USING ARRAY[d]",
              "ALTER TABLE like_lake ALTER x TYPE their_dom[] USING ARRAY[d]"], DDL) +
        each("typed tiered", ["TRUNCATE {t}", "CALL add_rows('{t}')"], SAME) +
        each("typed tiered", calls("drop_mirror('{t}')", "set_tiering('{t}', 'at', '2 years', transparent => false)")) + once([
            "DROP TABLE tiered_old",
            "ALTER TABLE tiered ATTACH PARTITION loose " + NEW_RANGE,
        ], DDL) + once([
            # This is the key of a cold row.
            "DO $$BEGIN INSERT INTO typed (id, at, e, r) VALUES (9, '2000-01-01', 'ok', span(0, 1));"
            " ASSERT false; EXCEPTION WHEN unique_violation THEN END$$",
        ], "CALL add_rows('typed')")]

# Copying a definition runs no callbacks, and neither does a merge without changes.
CLONES = each("origin.changed supplied lake_part typed_lake like_lake", [
    "SELECT lake.clone_table('{t}', 'n'); SELECT lake.merge_table('n'); TABLE lake.clones",
], None, EVERYONE) + each("origin.changed lake_keyed like_lake", calls(
    f"clone_table('{{t}}', 'n', {FIRST})",
), None, EVERYONE) + once(calls(
    "clone_schema('origin', 'n')",
    "clone_schema('origin', 'n', (SELECT min(committed_at) FROM lake.snapshots('origin.changed')))",
    "merge_schema('trial', 'overwrite')",
), None, EVERYONE) + each("changed widened replaced added", calls(
    "merge_table('trial.{t}', 'skip')",
)) + each("changed widened", calls(
    "conflicts(NULL::trial.{t})",
), "TABLE lake_keyed", EVERYONE) + once(calls(
    "clone_table('lake_keyed', 'n'); ANALYZE n",
    "clone_schema('origin', 'n'); ANALYZE n.changed",
), "ANALYZE lake_keyed") + once(calls(
    "merge_table('like_clone')", "merge_table('like_widened')",
), OWNER_INSERTS.format(t="like_lake"), DIRECT) + once([
    "ALTER SCHEMA trial RENAME TO n; DROP SCHEMA origin, n CASCADE",
])

# The planner loads the CHECK constraints of each table in a UNION ALL.
AS_UNION = "{sql}; SELECT FROM (TABLE {t} UNION ALL TABLE {t}) u WHERE id > 0"

# Rows with the grade "b" are hot.  A statement without a condition recalls the others.
TRANSPARENT = each("spanning", [
    "TABLE {t}",
    "SELECT to_jsonb(s) FROM {t} s JOIN typed USING (d, e)",
    PARALLEL + "SELECT count(*) FROM {t}",
    as_author("CREATE VIEW n AS TABLE {t}") + "; TABLE n",
    as_author("SELECT FROM {t} WHERE o = 'b' FOR UPDATE"),
    "CALL add_rows('{t}'); UPDATE {t} SET v = 1 WHERE o = 'b'; DELETE FROM {t} WHERE at = current_date",
    "SELECT FROM {t} ORDER BY o DESC LIMIT 1 FOR UPDATE",
    "MERGE INTO {t} t USING (SELECT) s ON t.o = 'b' WHEN MATCHED THEN UPDATE SET v = 1",
    "DELETE FROM {t}",
], AS_UNION, EVERYONE) + each("spanning", [
    "ALTER TABLE {t} ADD n dom",
    "ALTER TABLE {t} OWNER TO heir",
    "DROP TABLE {t} CASCADE",
], DDL) + each("spanning", calls(
    "set_tiering('{t}', transparent => false)",
    "stop_tiering('{t}')",
)) + each("typed", calls("set_tiering('{t}', transparent => true)")) + each(
    "spanning spanning_parent typed", calls("tier_counts('{t}')"), AS_UNION.replace("{sql}", READ), EVERYONE)

# A recall is an insertion into the indexes, by the role that locks the row.  For a foreign key's
# check, that is the owner.
RECALLS = AS_UNION + "; CALL add_rows('spanning_parent')"
RECALLS_PARENT = AS_UNION + "; " + as_author("CALL add_rows('spanning_parent')")
# These are the columns of a new row that has the keys of a cold one.
DUPLICATE = "(id, at, o) SELECT id, at, o FROM {t} WHERE o = 'a'"
COLD_KEYS = each("spanning_parent", [
    "UPDATE {t} SET id = id + 5000",
    "DELETE FROM {t}",
    "SELECT FROM {t} FOR SHARE",
    f"INSERT INTO {{t}} {DUPLICATE} ON CONFLICT (id) DO UPDATE SET v = 1",
    f"INSERT INTO {{t}} {DUPLICATE} ON CONFLICT ON CONSTRAINT {{t}}_pkey DO NOTHING",
    f"DO $$BEGIN INSERT INTO {{t}} {DUPLICATE}; EXCEPTION WHEN unique_violation THEN END$$",
    "INSERT INTO {t} (id, at, o) VALUES (5000, '2000-01-01', 'a')",
], RECALLS, EVERYONE) + each("spanning_child", [
    "INSERT INTO {t} SELECT id + 5000, at, parent FROM {t}",
    "UPDATE {t} SET parent = (SELECT min(parent) FROM {t})",
], RECALLS_PARENT, EVERYONE) + once([
    "CREATE UNIQUE INDEX ON spanning_parent (id, (v + hit('new_index')), o) WHERE v >= hit('new_predicate')",
    "ALTER TABLE spanning_parent ADD CHECK (id > hit('new_check'))",
], DDL) + each("spanning_child", [
    "ALTER TABLE {t} ADD COLUMN n int, ADD FOREIGN KEY (n) REFERENCES secured",
], AS_UNION)

# The table "engine" stands for another engine, which knows nothing of the author's domains.  The
# author may map it once the session's superuser has allowed that.
SUPERUSER_SESSIONS = OWNERS[1:]
OTHER_ENGINE = """
    SELECT set_config('canary.role', current_setting('role'), true); SET LOCAL ROLE NONE;
    SET LOCAL session_replication_role = replica; ALTER SERVER lake OPTIONS (ADD mapping 'usage');
    SET LOCAL session_replication_role = origin;
    SELECT set_config('role', current_setting('canary.role'), true);""" + as_author("""
    CREATE TYPE bare_pair AS (f int);
    CREATE DOMAIN past AS date CHECK (VALUE <= now());
    CREATE DOMAIN known AS grade CHECK (ARRAY[VALUE] = ARRAY[VALUE] AND to_json(VALUE) IS NOT NULL);
    CREATE FOREIGN TABLE engine (id int NOT NULL, at date, d int, o text, a int[], p bare_pair, spare int)
        SERVER lake OPTIONS (namespace 'theirs', create_if_missing 'true');
    INSERT INTO engine VALUES (1, '2000-01-01', 1, 'a', '{1}', ROW(1), 1);
    CREATE FOREIGN TABLE n (id int NOT NULL, at past, d dom, o known, a element[], p pair, spare int)
        SERVER lake OPTIONS (namespace 'theirs', "table" 'engine', primary_key 'id')""") + "; "
CALLBACKS = as_author("ALTER TABLE n ADD CHECK (d > hit('check')), ALTER spare SET DEFAULT hit('default')") + "; "
SYNC = "SELECT * FROM lake.sync_namespace('lake', 'theirs', 'app')"
LEFTOVER = as_author("""
    CREATE TYPE doomed.state AS ENUM ('new');
    CREATE TABLE doomed.t (id int PRIMARY KEY, s doomed.state, d dom, a element[], p pair);
    INSERT INTO doomed.t VALUES (1, 'new', 1, '{1}', ROW(1));
    SELECT lake.mirror('doomed.t', 'lake'); DROP TABLE doomed.t""") + "; "

FOLLOWING = once([OTHER_ENGINE + sql for sql in (
    "SELECT at FROM n",
    "SELECT o FROM n",
    "SELECT d, a, p FROM n",
    "SELECT (p).f FROM n",
)], None, SUPERUSER_SESSIONS + NEIGHBOR) + once([OTHER_ENGINE + CALLBACKS + sql for sql in (
    "ALTER TABLE engine ADD more int; " + SYNC,
    "ALTER TABLE engine DROP spare; " + SYNC,
    "ALTER TABLE engine RENAME spare TO other; ALTER TABLE engine ALTER d TYPE bigint; " + SYNC,
)], None, SUPERUSER_SESSIONS) + once(["CREATE SCHEMA doomed AUTHORIZATION author; " + LEFTOVER + sql for sql in (
    "DROP TYPE doomed.state",
    "DROP TYPE doomed.state; DROP SCHEMA doomed",
)], None, [SUPERUSER])

JOBS = "lake.transactions('app') WHERE message = 'job'"
BEFORE_JOBS = f"(SELECT min(committed_at) - interval '1 us' FROM {JOBS})"
# A revert writes as its caller, and checks foreign keys as their owner.
REWRITES = """CALL add_rows('logged'); UPDATE logged SET v = 1;
    INSERT INTO logged_typed (id, at, e, r) SELECT id, at, e, span(0, 9) FROM logged;
    DELETE FROM logged_typed; DELETE FROM logged"""

ORDINARY_HISTORY = each("logged logged_typed", calls(
    f"at(NULL::{{t}}, as_of => {BEFORE_JOBS})",
    "changes(NULL::{t})",
    f"conflicts(NULL::{{t}}, revert => (SELECT max(id) FROM {JOBS}))",
), "TABLE logged; TABLE logged_typed", EVERYONE) + once(calls(
    f"revert_transactions(ARRAY(SELECT id FROM {JOBS}))",
    f"revert_snapshot('logged', (SELECT min(id) FROM {JOBS}))",
), REWRITES, EVERYONE) + once(calls(
    "transactions('app')",
    "keep_history('typed', '0')",
    "keep_history('spanning_parent', '1 day')",
    "keep_history('logged', '0')",
    "keep_schema_history('app', '0')",
), None, EVERYONE) + once([REWRITES, "TRUNCATE logged, logged_typed"], SAME, EVERYONE) + each("logged_typed", [
    "ALTER TABLE {t} ADD n dom",
    "ALTER TABLE {t} DROP g",
    "ALTER TABLE {t} OWNER TO heir",
    "DROP TABLE {t}",
], SAME)

ROLLED_BACK = COMMANDS + READS_AND_WRITES + FUNCTIONS + SUPPLIED + LENT + CLONES + TRANSPARENT + \
    COLD_KEYS + FOLLOWING + ORDINARY_HISTORY

# These must use parallel workers, as each of their roles.
WITH_WORKERS = once([
    PARALLEL + "INSERT INTO loaded TABLE staged",
    PARALLEL + "INSERT INTO loaded SELECT id FROM lake_table WHERE in_worker(id) UNION ALL TABLE staged",
], SAME, EVERYONE) + once([
    PARALLEL + as_author("INSERT INTO loaded TABLE staged"),
], SAME, NEIGHBOR) + once([
    PARALLEL + "CREATE TABLE created USING iceberg AS SELECT id FROM staged WHERE in_worker(id)",
], "SELECT in_worker(0)") + once([
    PARALLEL + """SELECT lake.rewrite_data_files('loaded', options => '{"rewrite-all": "true"}')""",
]) + once([
    PARALLEL + f"COPY staged TO '{WAREHOUSE}/staged'; COPY loaded (id) FROM '{WAREHOUSE}/staged'",
], SAME, [SUPERUSER])

# A prefetched subquery is planned and run during the execution of its statement, if it has enough keys.
SUBQUERY = """SELECT (SELECT max(i.e::text) FROM {t} i WHERE i.id = n AND i.o <= o.o AND i.e = 'ok')
    FROM secured o, generate_series(1, 99) n"""
LATERAL = """SELECT x.* FROM generate_series(1, 99) n, LATERAL (SELECT i.id::dom, i.a, i.p
    FROM {t} i JOIN secured s USING (v) WHERE i.id = n ORDER BY i.o, s.id LIMIT 2) x"""
# These costs make vector nodes the cheapest choice even for small tables.
EXPLAIN = "SET cpu_tuple_cost = 100; SET cpu_operator_cost = 25; EXPLAIN ANALYZE "
# Casts of members to the author's types must not be taken for those that a scan computes itself.
MEMBERS = """SELECT (doc ->> 'n')::dom, (doc ->> 'e')::mood::text, (doc -> 'l')::document, count(doc)
    FROM {t}, jsonb_array_elements(doc -> 'l')
    WHERE doc @> '{"e": "ok"}' AND (doc ->> 'n')::dom > 1 AND (doc ->> 'e')::mood = 'ok' GROUP BY 1, 2, 3"""

# As each of their roles, these must show a plan that matches the regular expression.
WITH_PLAN = {
    "Prefetched Keys: [1-9]": each("lake_table", [
        EXPLAIN + SUBQUERY,
        EXPLAIN + LATERAL,
        as_author("CREATE VIEW n AS " + SUBQUERY) + "; " + EXPLAIN + "TABLE n",
        as_author("CREATE VIEW n WITH (security_barrier) AS " + LATERAL) + "; " + EXPLAIN + "TABLE n",
    ], SAME, EVERYONE),
    "Widened Filter": each("lake_enums", [
        f"EXPLAIN ANALYZE SELECT * FROM {{t}} WHERE {WIDENED}",
        as_author(f"CREATE VIEW n AS SELECT * FROM {{t}} WHERE {WIDENED}") + "; EXPLAIN ANALYZE TABLE n",
    ], SAME, EVERYONE),
    "Document Filter": each("lake_strings lake_shredded", [
        EXPLAIN + MEMBERS,
        EXPLAIN + "UPDATE {t} SET doc = doc - 'l' WHERE doc ? 'l' AND (doc ->> 'n')::int > hit('check')",
        EXPLAIN + "SELECT x.doc ->> 'e' FROM {t} x JOIN secured y ON (x.doc ->> 'n')::dom = y.d WHERE x.doc ? 'e'",
        as_author("CREATE VIEW n (a, b, c, d) AS " + MEMBERS) + "; " + EXPLAIN + "TABLE n",
        as_author("CREATE VIEW n WITH (security_barrier) AS SELECT * FROM {t} WHERE doc ? 'e'") + "; " +
        EXPLAIN + "SELECT id FROM n WHERE (doc ->> 'n')::dom > 1",
    ], SAME, EVERYONE),
    "Search Cond: .* = ANY": each("lake_table", [
        EXPLAIN + "SELECT count(*) FROM {t} x JOIN lake_keyed y ON x.d = ANY (y.a)",
        EXPLAIN + "SELECT count(*) FROM {t} x JOIN secured y ON x.id = ANY (y.a)",
    ], SAME, EVERYONE),
    "(?s)LakeVectorHashJoin.* ~~ ": each("lake_table", [
        EXPLAIN + "SELECT count(*) FROM {t} x JOIN secured y ON x.e::text || x.id LIKE y.e::text || y.d::int::dom || '%'",
    ], SAME, EVERYONE),
}

# These cannot run in a transaction block, or do much of their work at commit.  Without a table
# name, ANALYZE and VACUUM also reach the queues.
COMMITTED = once(["ANALYZE", "VACUUM (FULL, ANALYZE)"], SAME, [SUPERUSER]) + once([
    "ANALYZE lake_table, lake_root, plain_lake, typed_lake",
    "VACUUM ANALYZE lake_keyed, lake_part",
], SAME) + once([
    "CALL add_rows('lake_table', 'lake_keyed', 'lake_part')",
], SAME, EVERYONE) + once([
    "CALL lake.refresh_mirrors()",
], None, EVERYONE) + once([
    "CALL lake.maintain('lake_keyed')",
    "CALL lake.maintain()",
])

# On a heap table, MAINTAIN never runs the owner's code as its holder, so these have no twins.
MAINTENANCE = each("lake_enums", calls(
    """rewrite_data_files('{t}', options => '{"rewrite-all": "true"}')""",
), None, MAINTAINER) + each("lake_keyed lake_part", calls(
    """rewrite_data_files('{t}', options => '{"rewrite-all": "true"}')""",
    "rewrite_position_delete_files('{t}')", "rewrite_manifests('{t}')",
    "expire_snapshots('{t}')", "remove_orphan_files('{t}')",
    "create_branch('{t}', 'x')", "drop_branch('{t}', 'b')",
    "create_tag('{t}', 'x')", "replace_tag('{t}', 't', ref => 'main')", "drop_tag('{t}', 't')",
) + ["LOCK {t}"], None, MAINTAINER) + each("lake_table lake_keyed lake_part", calls(
    # The maintainer should be refused.  The author shows that the calls are valid.
    "replace_branch('{t}', 'b', ref => 'main')",
    """rewrite_data_files('{t}', 'sort', 'd', '{"rewrite-all": "true"}')""",
), None, MAINTAINER + ("author",)) + each("lake_keyed typed_lake", [
    "ANALYZE {t}",
], None, MAINTAINER)

COMMITTED_MAINTENANCE = each("lake_keyed lake_part typed_lake", [
    "VACUUM {t}",
    "CALL lake.maintain('{t}')",
], None, MAINTAINER) + once([
    "ANALYZE lake_table, lake_root, plain_lake",
    "VACUUM (FULL, ANALYZE) typed, tiered",
    "REINDEX TABLE typed",
    "CALL lake.maintain()",
], None, MAINTAINER)
