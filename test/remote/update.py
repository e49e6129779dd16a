"""Updates a database that the library of OLD_VERSION has written.  update.sh runs this script."""

import os
import pathlib

from pyiceberg.table import StaticTable

import s3_client
import update_clones
import update_later
import update_mirrors
import update_obstacles
import update_replication
import update_segments
import update_state
from aws_harness import AwsTest
from checks import check, check_equal, finish
from harness import LakeTest, Session, option_list, s3_credentials, server_options, unique_name
from proxy import Proxy
from update_state import OLD_VERSION, shell

ENV, WORK = os.environ, os.environ["LAKE_WORK"]
S3 = Proxy(ENV["S3_ENDPOINT"])
PYICEBERG = {"s3.endpoint": ENV["S3_ENDPOINT"], "s3.region": ENV["S3_REGION"]} | {
    "s3." + key.replace("_", "-"): value for key, value in s3_credentials().items()}

# The update from 0.8.0 converts most of the extension's state.
is_conversion = OLD_VERSION == "0.8.0"


def rows(source):
    return db.run(f"SELECT id, part, note FROM {source} ORDER BY id")


def write(table, *rounds):
    for n in rounds:
        db.run(f"INSERT INTO {table} SELECT i, i % 3, '' FROM generate_series({n}00, {n}29) i")
        db.run(f"UPDATE {table} SET note = note || {n} WHERE id % 4 = 0")
        db.run(f"DELETE FROM {table} WHERE id % 10 = {n}")


def column(sql):
    return [row[0] for row in db.run(sql)]


class Case:
    """A server, and a schema with a table.  Those on S3 belong to alice, who alone has keys."""

    def __init__(self, name, catalog, **more):
        self.name, self.t, self.namespace = name, f"{name}.t", unique_name()
        self.is_local, self.is_delta = not name.endswith("_s3"), name.startswith("delta")
        self.options = more | ({"catalog": catalog, "warehouse": f"{WORK}/{name}"} if self.is_local
                               else server_options(catalog, self.namespace) | {"endpoint": S3.url})

    def expect(self, what, found, expected):
        check_equal(f"{self.name}: {what}", found, expected)

    def head(self):
        return db.value(f"""SELECT snapshot_id FROM lake.history('{self.t}')
            WHERE snapshot_id IS NOT NULL ORDER BY made_current_at DESC LIMIT 1""")

    def create(self):
        name, t = self.name, self.t
        table = f"SERVER {name} OPTIONS (" + option_list(
            {"format": "delta", "location": self.options["warehouse"] + "/t"} if self.is_delta
            else {"namespace": self.namespace, "table": "t"})
        db.run(f"""CREATE SCHEMA {name};
            CREATE SERVER {name} FOREIGN DATA WRAPPER lakefdw
                OPTIONS ({option_list(self.options)});
            CREATE USER MAPPING FOR USER SERVER {name} OPTIONS ({option_list(s3_credentials())});
            CREATE FOREIGN TABLE {t} (id int NOT NULL, part int, note text)
                {table}, create_if_missing 'true', partition_by 'part')""")
        write(t, 1)
        if not self.is_delta:
            db.run(f"CALL lake.maintain('{t}')")
            db.run(f"SELECT lake.expire_snapshots('{t}', now())")
            db.run(f"SELECT lake.create_tag('{t}', 'old')")
        self.snapshot, time = self.head(), db.value("SELECT clock_timestamp()")
        start = self.snapshot if is_conversion else f"""'{{"start-snapshot-id": "{self.snapshot}"}}'"""
        write(t, 2)
        db.run(f"""CREATE FOREIGN TABLE {name}.by_id () {table}, snapshot '{self.snapshot}');
            CREATE FOREIGN TABLE {name}.by_time () {table}, as_of '{time}');
            CREATE VIEW {name}.by_view AS SELECT * FROM lake.at(NULL::{t}, {self.snapshot});
            SELECT lake.create_changelog_view('{t}', '{name}.changes', {start})""")
        self.changes = sorted(db.run(f"TABLE {name}.changes"))

    def read(self):
        self.expect("rows", rows(self.t), rows("heap2"))
        for relation in "by_id", "by_time", "by_view":
            self.expect(relation, rows(f"{self.name}.{relation}"), rows("heap1"))
        self.expect("changes", sorted(db.run(f"TABLE {self.name}.changes")), self.changes)

    def change(self):
        write(self.t, 3)
        self.expect("writes", rows(self.t), rows("heap3"))
        db.run(f"SELECT lake.rollback_to_snapshot('{self.t}', {self.snapshot})")
        self.expect("rollback", rows(self.t), rows("heap1"))
        write(self.t, 2)

    def clean_up(self):
        name, t = self.name, self.t
        live = column(f"SELECT file_path FROM lake.files('{t}')")
        root = live[0].removeprefix("file://").split("/part=")[0].removesuffix("/data")
        if self.is_local:
            pathlib.Path(root, "orphan.parquet").write_text("x")
            os.utime(f"{root}/orphan.parquet", (0, 0))
        else:
            root = root.split("/", 3)[3]
            s3_client.request("PUT", f"{root}/orphan.parquet", b"x")
        db.run(f"DROP FOREIGN TABLE {name}.by_id, {name}.by_time")
        db.run(f"SELECT lake.expire_snapshots('{t}', now())")
        db.run(f"SELECT lake.process_deletions('{name}')")
        orphans = column(f"SELECT lake.remove_orphan_files('{t}', dry_run => false)")
        self.expect("orphans", list(map(os.path.basename, orphans)), ["orphan.parquet"])
        self.expect("queue", db.run(f"SELECT * FROM lake.process_deletions('{name}')"), [(1, 0)])
        self.expect("rows after cleanup", rows(t), rows("heap2"))
        if not self.is_delta:
            self.expect("tag", rows(f"lake.at(NULL::{t}, ref => 'old')"), rows("heap1"))
            table = StaticTable.from_metadata(db.value(f"""SELECT metadata_location
                FROM lake.tables('{name}', '{self.namespace}')"""), PYICEBERG)
            found = sorted(tuple(row.values()) for row in table.scan().to_arrow().to_pylist())
            self.expect("PyIceberg", (found, len(table.snapshots())), (rows("heap2"), 2))
            live = [path for s in table.snapshots() for m in s.manifests(table.io)
                    for path in [s.manifest_list, m.manifest_path] +
                    [entry.data_file.file_path for entry in m.fetch_manifest_entry(table.io)]]
        files = pathlib.Path(root).rglob("*") if self.is_local else s3_client.list_keys(root + "/")
        files = [file for file in map(str, files)
                 if file.endswith((".parquet", ".avro")) and "/_delta_log/" not in file]
        self.expect("files", *(set(map(os.path.basename, paths)) for paths in (files, live)))


CASES = [Case("hosted", "hosted"), Case("hosted_s3", "hosted", catalog_name="s3"),
         Case("jdbc", "hosted", catalog_schema="public"), Case("rest_s3", "rest"),
         Case("file", "file"), Case("file_s3", "file"),
         Case("delta", "file"), Case("delta_s3", "file"),
         Case("glue_s3", "glue", glue_endpoint=ENV["MOTO_ENDPOINT"]),
         Case("dynamodb_s3", "dynamodb", dynamodb_endpoint=ENV["MOTO_ENDPOINT"])]


def for_each_case(step):
    for case in CASES:
        db.run("RESET ROLE" if case.is_local else "SET ROLE alice")
        try:
            step(case)
        except Exception as error:
            check(f"{case.name}: {step.__name__}", False, repr(error))
    db.run("RESET ROLE")


def other_rows():
    return {name: sorted(db.run(f"TABLE {name}"), key=str) for name in
            """hudi parquet by_metadata app.iceberg app.delta readings lake.maintenance_log
            lake.deletion_queue""".split()}


aws = AwsTest()
aws.catalog, aws.account = "dynamodb", "123456789012"
if not aws.call("ListTables")["TableNames"]:
    aws.create_catalog_table()
db = Session(options="-c lakefdw.deletion_delay=3d")
db.run(pathlib.Path(__file__).with_suffix(".sql").read_text().replace("WORK", WORK))
for count in 1, 2, 3:
    db.run(f"CREATE TABLE heap{count} (id int, part int, note text)")
    db.run(f"GRANT SELECT ON heap{count} TO alice")
    write(f"heap{count}", *range(1, count + 1))
for_each_case(Case.create)
location = db.value("SELECT metadata_location FROM lake.tables('other', 'public')")
db.run(f"CREATE FOREIGN TABLE by_metadata () SERVER other OPTIONS (metadata_location '{location}')")
before = other_rows()
check("the other tables and the logs have rows", all(before.values()), before)

if is_conversion:
    PARTS = update_clones, update_mirrors, update_replication, update_obstacles, update_state
else:
    PARTS = update_segments, update_state
for part in PARTS:
    part.create()

shell("install_this_version")
update_state.update_before_restart()
shell("restart")
for part in PARTS:
    part.update()
db = Session()
check("tables wait for the update", "ALTER EXTENSION" in str(db.error("TABLE hosted.t")))
db.run("ALTER EXTENSION lakefdw UPDATE")
check_equal("messages of the update", db.connection.notices, [])
shell("createdb restored; pg_dump -Fc | pg_restore --exit-on-error -d restored")
for database in "restored", "shop":
    db = Session(dbname=database)
    for name, found in other_rows().items():
        is_omitted = (database, name) == ("restored", "lake.maintenance_log")
        check_equal(f"{database}: {name}", found, [] if is_omitted else before[name])
    for_each_case(Case.read)
for_each_case(Case.change)
S3.inject("GET .*list-type=2", LakeTest.age_listing, times=None)
for_each_case(Case.clean_up)
check_equal("warnings", [text for text in db.connection.notices if "WARNING" in text], [])

update_later.next_release()
update_later.upgrade_server()
finish()
