"""Checks that the files of a managed table cannot lead lakefdw to those of another table.

The role "client" creates a table, and then rewrites the table's files.  No operation may return
or change anything of the table "victim", even for a superuser whose caches hold it.  To prove that
a forgery is valid, it must succeed on a table that is not managed.
"""

import itertools
import json
import pathlib
import shutil
import subprocess

from checks import check, check_equal, finish
from sessions import SUPERUSER, WAREHOUSE, Session

DENIED = "outside the allowed directories"
PARALLEL = """SET LOCAL parallel_setup_cost = 0; SET LOCAL parallel_tuple_cost = 0;
    SET LOCAL min_parallel_table_scan_size = 0; SET LOCAL parallel_leader_participation = off;"""
OPERATIONS = [
    "TABLE @", PARALLEL + "TABLE @", "SELECT max(v) FROM @", "SELECT * FROM lake.files('@')",
    "SELECT * FROM lake.manifests('@')", "SELECT * FROM lake.changes(NULL::@)",
    "ANALYZE @; SELECT most_common_vals::text FROM pg_stats WHERE tablename = '@'",
    "SELECT lake.rewrite_manifests('@')", "UPDATE @ SET v = v RETURNING v",
    """SELECT lake.rewrite_data_files('@', options => '{"rewrite-all": true}')""",
    "INSERT INTO @ VALUES ('new')", "TABLE @", "TRUNCATE @",
    "SELECT lake.expire_snapshots('@', now(), 1)", "SELECT lake.remove_orphan_files('@', dry_run => false)",
    "SELECT lake.process_deletions()", "DROP TABLE @", "SELECT lake.process_deletions()",
]

admin = Session(SUPERUSER, "postgres")
admin.run(f"""CREATE EXTENSION lakefdw; CREATE ROLE client LOGIN; GRANT CREATE ON SCHEMA public TO client;
    CREATE SERVER lake FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse '{WAREHOUSE}', path_map '/alias={WAREHOUSE}');
    GRANT USAGE ON FOREIGN SERVER lake TO client; GRANT EXECUTE ON FUNCTION lake.rest_request TO client""")
client = Session("client", "postgres")
numbers = itertools.count()


def post(session, path, body):
    return session.attempt(f"SELECT lake.rest_request('POST', '/v1/namespaces/public/{path}', $${json.dumps(body)}$$)")


class Table:
    def __init__(self, session=client, value="public", by_rest=False, managed=True):
        self.name = f"t{next(numbers)}"
        if by_rest:
            fields = [{"id": 1, "name": "v", "type": "string", "required": False}]
            post(session, "tables", {"name": self.name, "schema": {"type": "struct", "fields": fields}})
        elif managed:
            session.run(f"CREATE TABLE {self.name} (v text) USING iceberg")
        else:
            server, = admin.column("SELECT srvname FROM pg_foreign_server")
            admin.run(f"""CREATE FOREIGN TABLE {self.name} (v text) SERVER {server}
                          OPTIONS (create_if_missing 'true'); GRANT ALL ON {self.name} TO client""")
        self.fill(session, value)

    def fill(self, session, value):
        self.root = self.metadata().parent.parent
        # The long path leaves room for another one in the manifest.
        properties = {"write.manifest.compression-codec": "uncompressed"}
        if session is client:
            properties["write.data.path"] = f"{self.root}/{'d' * 80}"
        admin.run("SELECT lake.set_properties(%s, %s)", self.name, json.dumps(properties))
        session.run(f"INSERT INTO {self.name} VALUES ('{value}'), ('{value}')")
        self.data, self.manifest, self.manifest_list = map(pathlib.Path, admin.run(
            """SELECT data_file ->> 'file_path', path, manifest_list
               FROM lake.entries(%s) e JOIN lake.snapshots(%s) s USING (snapshot_id)
               JOIN lake.manifests(%s) ON added_snapshot_id = snapshot_id
               ORDER BY e.sequence_number DESC""", *[self.name] * 3)[0])

    def metadata(self):
        return pathlib.Path(*admin.column("SELECT metadata_location FROM lake.iceberg_tables WHERE table_name = %s", self.name))

    def commit(self, session=client):
        mapping = json.dumps([{"field-id": 1, "names": ["v"]}])
        updates = [{"action": "set-properties", "updates": {"schema.name-mapping.default": mapping}}]
        return post(session, f"tables/{self.name}", {"requirements": [], "updates": updates}).error

    def contents(self):
        return {path: path.read_bytes() for path in self.root.rglob("*") if path.is_file()}

    def forge_property(self, key, value):
        replace(self.metadata(), '"properties":{', f'"properties":{{"{key}":"{value}",')

    def name_data(self, path):
        replace(self.manifest, self.data, str(path).rjust(len(str(self.data)), "/"))


class Clone(Table):
    def __init__(self, source):
        self.name = f"t{next(numbers)}"
        admin.run(f"SELECT lake.clone_table('{source.name}', '{self.name}');"
                  f"ALTER TABLE {self.name} OWNER TO client")
        self.fill(client, "public")


def replace(file, old, new):
    data = file.read_bytes()
    file.unlink()
    file.write_bytes(data.replace(str(old).encode(), str(new).encode()))


def link(path, target):
    path.unlink(missing_ok=True)
    path.symlink_to(target)


def link_root(table):
    """Makes the table's directory an alias of the warehouse."""
    table.name_data(table.root / victim.data.relative_to(WAREHOUSE))
    pathlib.Path(WAREHOUSE, "metadata").mkdir(exist_ok=True)
    for file in (table.root / "metadata").iterdir():
        shutil.copyfile(file, pathlib.Path(WAREHOUSE, "metadata", file.name))
    shutil.rmtree(table.root)
    link(table.root, WAREHOUSE)


victim = Table(admin, "secret")
FORGERIES = {
    "data file": lambda table: table.name_data(victim.data),
    "dots": lambda table: table.name_data(table.root / ".." / victim.data.relative_to(victim.root.parent)),
    "path_map": lambda table: table.name_data("/alias" / victim.data.relative_to(WAREHOUSE)),
    "manifest list": lambda table: replace(table.metadata(), table.manifest_list, victim.manifest_list),
    "manifest": lambda table: shutil.copyfile(victim.manifest_list, table.manifest_list),
    "linked data file": lambda table: link(table.data, victim.data),
    "linked manifest list": lambda table: link(table.manifest_list, victim.manifest_list),
    "linked root": link_root,
}


def check_denied(label, sql, session=admin, message=DENIED):
    outcome = session.attempt(sql)
    check(label, message in str(outcome.error), outcome)


def check_forgery(label, forge):
    control, table = Table(managed=False), Table()
    forge(control)
    forge(table)
    check_equal(f"{label}: not managed", admin.attempt(f"TABLE {control.name}"), ([("secret",)] * 2, None))
    check_denied(label, f"TABLE {table.name}")
    for sql in OPERATIONS:
        outcome = admin.attempt(sql.replace("@", table.name))
        check(f"{label}: {sql}", "secret" not in str(outcome), outcome)
    shutil.rmtree(f"{WAREHOUSE}/metadata", ignore_errors=True)


def check_commits():
    """A commit cannot name other files, so the table is also safe for readers that are not confined."""
    def commit(forge, session=client):
        table = Table()
        snapshot = json.loads(table.metadata().read_text())["snapshots"][0]
        manifest, manifest_list = (path.with_name("z" + path.name[1:]) for path in (table.manifest, table.manifest_list))
        shutil.copyfile(table.manifest, manifest)
        shutil.copyfile(table.manifest_list, manifest_list)
        replace(manifest_list, table.manifest, manifest)
        table.manifest, table.manifest_list = manifest, manifest_list
        snapshot |= {"parent-snapshot-id": snapshot["snapshot-id"], "snapshot-id": 1, "sequence-number": 2,
                     "manifest-list": str(manifest_list)}
        table.updates = [{"action": "add-snapshot", "snapshot": snapshot}]
        forge(table)
        error = post(session, f"tables/{table.name}", {"requirements": [], "updates": table.updates}).error
        return error or client.attempt(f"SELECT * FROM lake.at(NULL::{table.name}, 1)").error

    def name_loose_file(table):
        table.name_data(shutil.copyfile(table.data, f"{WAREHOUSE}/loose.parquet"))
        del table.updates[0]["snapshot"]["parent-snapshot-id"]

    def name_missing_file(table):
        table.name_data(f"{WAREHOUSE}/missing.parquet")
        del table.updates[0]["snapshot"]["parent-snapshot-id"]

    def name_link(table):
        link(table.root / "link", victim.data)
        table.name_data(table.root / "link")

    def name_statistics(table):
        table.updates.append({"action": "set-partition-statistics", "partition-statistics": {
            "snapshot-id": 1, "statistics-path": str(victim.data), "file-size-in-bytes": 1}})

    check_equal("committing its own files", commit(lambda table: None), None)
    check("committing a loose file", DENIED in str(commit(name_loose_file)))
    for forge in name_loose_file, FORGERIES["data file"]:
        error = commit(forge, admin)
        check("even as the server's owner", "leads outside" in str(error), error)
    error = commit(name_missing_file, admin)
    check("who can name a missing file, without gaining access", "is outside" in str(error), error)
    check("committing a missing manifest", "is missing" in str(commit(lambda table: table.manifest.unlink())))
    forgeries = {label: FORGERIES[label] for label in ("data file", "dots", "path_map", "manifest")}
    for label, forge in (forgeries | {"link": name_link, "statistics": name_statistics}).items():
        error = commit(forge)
        check(f"committing {label}", DENIED in str(error), error)


def check_backdating():
    """A writer cannot make history expire with snapshots that are each a minute older than their parent."""
    table = Table(admin)
    admin.run(f"GRANT SELECT, INSERT, UPDATE, DELETE ON {table.name} TO client")
    snapshot = json.loads(table.metadata().read_text())["snapshots"][0]
    body = {"requirements": [], "updates": []}
    for i in range(2, 70):
        snapshot = snapshot | {"parent-snapshot-id": snapshot["snapshot-id"], "snapshot-id": i, "sequence-number": i,
                               "timestamp-ms": snapshot["timestamp-ms"] - 60000}
        body["updates"].append({"action": "add-snapshot", "snapshot": snapshot})
    error = post(client, f"tables/{table.name}", body).error
    check("backdating by a writer", "older than one hour" in str(error), error)
    check_equal("backdating by the owner", post(admin, f"tables/{table.name}", body).error, None)


def check_namespace_memory():
    """Memory that is kept for each property would let one request take gigabytes."""
    used, = admin.column("""SELECT (SELECT sum(total_bytes) FROM pg_backend_memory_contexts WHERE response <> '')
        FROM (SELECT lake.rest_request('POST', '/v1/namespaces/public/properties', %s) AS response) AS request""",
                         json.dumps({"removals": ["a"] * 20000}))
    check("memory for many namespace properties", used < 32 << 20, used)


def check_record_survives():
    table = Table(by_rest=True)
    table.name_data(victim.data)
    location = table.metadata()
    check_denied("created by REST", f"TABLE {table.name}")
    check_denied("editing the record", "DELETE FROM lake.table_directories", client, "permission denied")
    for sql in (f"ALTER TABLE {table.name} RENAME TO t",
                "ALTER SERVER lake RENAME TO pond",
                f"""DROP TABLE t; DELETE FROM lake.deletion_queue;
                    SELECT lake.register_table('pond', 'other.t', 'file://{location}');
                    IMPORT FOREIGN SCHEMA other FROM SERVER pond INTO public""",
                "SELECT lake.process_deletions()",
                f"DROP FOREIGN TABLE t; CREATE FOREIGN TABLE t (v text) SERVER pond OPTIONS (metadata_location '{location}')"):
        admin.run(sql)
        check_denied(sql, "TABLE t")
    subprocess.run("createdb restored && pg_dump postgres | psql -Xq restored", shell=True, check=True, capture_output=True)
    check_denied("dump and restore", "TABLE t", Session(SUPERUSER, "restored"))


def check_writes():
    table = Table(by_rest=True)
    insert = f"INSERT INTO {table.name} VALUES ('new')"
    replace(table.metadata(), f'"{table.root}"', f'"{table.root}/moved"')
    check_denied("moving the metadata", insert, message="cannot move the metadata")
    check_denied("moving it until a rollback", f"BEGIN; SELECT lake.create_tag('{table.name}', 't')", client, "cannot move")
    client.run("ROLLBACK")
    replace(table.metadata(), f"{table.root}/moved", victim.root)
    check_denied("writing to another table", insert)


def check_reused_location():
    def move(table, location):
        updates = [{"action": "set-location", "location": str(location)}]
        return post(admin, f"tables/{table.name}", {"requirements": [], "updates": updates}).error

    first, second = Table(admin), Table(admin)
    location = pathlib.Path(WAREHOUSE, "vacated")
    check("moving to the directory of another table", "overlaps" in str(move(first, second.root)))
    check_equal("moving a table", move(first, location), None)
    check("moving to the location of a moved table", "overlaps" in str(move(second, location)))
    admin.run(f"DROP TABLE {first.name}")
    check("moving to the location of a recoverable table", "overlaps" in str(move(second, location)))
    shutil.rmtree(location)
    location.mkdir()
    (location / "notes").write_text("unrelated")
    check("moving to a directory with other files", "not empty" in str(move(second, location)))
    shutil.rmtree(location)
    check_equal("moving to a vacant location", move(second, location), None)
    check("a table owns its new location", str(location) in admin.column(
        "SELECT directory FROM lake.table_directories WHERE table_name = %s AND kind = 'owned'", second.name))
    second.name_data(first.data)
    check_denied("the files of the location's former table", f"TABLE {second.name}")


def check_staged_link():
    schema = {"type": "struct", "schema-id": 0, "fields": [{"id": 1, "name": "v", "type": "string", "required": False}]}
    response = post(client, "tables", {"name": "staged", "schema": schema, "stage-create": True})
    staged = json.loads(response.rows[0][0])["metadata"]
    commit = {"requirements": [{"type": "assert-create"}], "updates": [
        {"action": "assign-uuid", "uuid": staged["table-uuid"]}, {"action": "set-location", "location": staged["location"]},
        {"action": "add-schema", "schema": schema}, {"action": "set-current-schema", "schema-id": -1},
        {"action": "add-spec", "spec": staged["partition-specs"][0]}, {"action": "set-default-spec", "spec-id": -1},
        {"action": "add-sort-order", "sort-order": staged["sort-orders"][0]},
        {"action": "set-default-sort-order", "sort-order-id": -1}]}
    root, exports = pathlib.Path(staged["location"]), pathlib.Path(WAREHOUSE, "exports")
    exports.mkdir()
    shutil.rmtree(root)
    link(root, exports)
    check("a staged location that is a link", "symbolic link" in str(post(client, "tables/staged", commit).error))
    root.unlink()
    check_equal("a staged location", post(client, "tables/staged", commit).error, None)
    for sql in ("INSERT INTO staged VALUES ('secret')", """SELECT lake.set_properties('staged', '{"gc.enabled": "false"}')""",
                "DROP TABLE staged", "SELECT lake.process_deletions()"):
        admin.run(sql)
    check("a staged location after a purge", "dropped table" in str(post(client, "tables/staged", commit).error))


def check_planted_alias():
    """Before its first commit, the client gives its directory a second name in another of its tables."""
    for is_redirected in True, False:
        table, host = Table(managed=False), Table()
        alias = host.root / "links" / (victim if is_redirected else table).root.name
        alias.parent.mkdir()
        link(alias, table.root)
        replace(table.metadata(), table.data.parent, alias)
        check_equal("a commit with an alias", table.commit(), None)
        shutil.rmtree(alias.parent)
        if is_redirected:
            link(alias.parent, victim.root.parent)
        else:
            client.run(f"DROP TABLE {host.name}")
            admin.run("SELECT lake.process_deletions()")
        table.name_data(victim.data)
        check_denied("a redirected alias" if is_redirected else "a dropped alias", f"TABLE {table.name}", client)


def check_linked_properties():
    table, external = Table(managed=False), pathlib.Path(WAREHOUSE, "external")
    admin.run("SELECT lake.set_properties(%s, %s)", table.name, json.dumps({"write.data.path": f"{external}/data"}))
    client.run(f"INSERT INTO {table.name} VALUES ('new')")
    link(table.root / "link", external)
    replace(table.metadata(), external, table.root / "link")
    check_equal("a commit with an alias of the data directory", table.commit(), None)
    link(table.root / "link", victim.root)
    table.name_data(victim.data)
    check_denied("a redirected alias of the data directory", f"TABLE {table.name}", client)

    table, other = Table(managed=False), Table(by_rest=True)
    shutil.rmtree(other.root / "metadata")
    link(other.root / "metadata", table.root / "metadata")
    table.forge_property("write.metadata.path", other.root / "metadata")
    check("widening another table's record", "does not own" in str(table.commit()))


def check_encoded_move():
    table, other = Table(by_rest=True), Table(by_rest=True)
    table.forge_property("write.metadata.path", f"file://{table.root}/a%2Fb%2Fc/../../{other.root.name}/metadata")
    for sql in f"SELECT lake.create_tag('{table.name}', 't')", f"INSERT INTO {table.name} VALUES ('new')":
        check_denied(f"moving to another table's record: {sql}", sql, client, "cannot move")


def check_other_server():
    """The database's owner can leave such a row in a server that a superuser takes over."""
    table = Table(by_rest=True)
    table.name_data(victim.data)
    check_denied("another server's record", f"""BEGIN; CREATE SERVER taken FOREIGN DATA WRAPPER lakefdw;
        INSERT INTO lake_private.table_directories VALUES ('taken', '.', '{table.root}/metadata', '{victim.root}', 'confined');
        TABLE {table.name}""", message="allowed")
    admin.run("ROLLBACK")


def link_directory(clone, source):
    link(clone.root / "alias", source.manifest_list.parent)
    replace(clone.metadata(), clone.manifest_list, clone.root / "alias" / source.manifest_list.name)


LATER_FILES = {
    "data file": lambda clone, source: clone.name_data(source.data),
    "path_map": lambda clone, source: clone.name_data("/alias" / source.data.relative_to(WAREHOUSE)),
    "manifest list": lambda clone, source: replace(clone.metadata(), clone.manifest_list, source.manifest_list),
    "manifest": lambda clone, source: shutil.copyfile(source.manifest_list, clone.manifest_list),
    "linked data file": lambda clone, source: link(clone.data, source.data),
    "linked list": lambda clone, source: link(clone.manifest_list, source.manifest_list),
    "linked metadata": lambda clone, source: link(clone.metadata(), source.metadata()),
    "linked directory": link_directory,
}


def check_later_files(label, forge):
    """Neither a forged clone nor a clone of that reads what the source has gained since."""
    source = Table(admin)
    clone = Clone(source)
    inner = Clone(clone)
    source.fill(admin, "secret")
    admin.run(f"TABLE {source.name}")
    forge(clone, source)
    outcome = admin.attempt(f"TABLE {clone.name}")
    check(f"later {label}", any(text in str(outcome.error) for text in (DENIED, "cloned snapshot")), outcome)
    for table, sql in itertools.product((inner, clone), OPERATIONS):
        outcome = admin.attempt(sql.replace("@", table.name))
        check(f"later {label}: {sql}", "secret" not in str(outcome), outcome)


def check_clones():
    """A clone may read the directory of its source, but neither of them leads to a third table."""
    source = Table()
    client.run(f"SELECT lake.clone_table('{source.name}', 'copy'); INSERT INTO copy VALUES ('new')")
    data, = admin.column("SELECT file_path FROM lake.files('copy') WHERE file_path ~ '/copy-'")
    link(pathlib.Path(data), victim.data)
    for sql in "TABLE copy", "SELECT lake.merge_table('copy')":
        check_denied(f"forged clone: {sql}", sql)
    source = Table()
    source.name_data(victim.data)
    check_denied("forged source", f"SELECT lake.clone_table('{source.name}', 'n'); TABLE n")
    for name in "lake_private.snapshot_holds", "lake_private.schema_origins":
        for sql in f"TABLE {name}", f"DELETE FROM {name}", f"INSERT INTO {name} DEFAULT VALUES":
            check_denied(sql, sql, client, "permission denied")
    admin.run(f"SELECT lake.clone_table('{Table(admin).name}', 'hidden')")
    check_equal("visible clones", client.column("SELECT clone FROM lake.clones"), ["public.copy"])
    admin.run("DROP TABLE copy, hidden")


def check_forged_uuid():
    """No operation on a table that poses as another role's clone ends the hold of that clone."""
    admin.run(f"SELECT lake.clone_table('{Table(admin).name}', 'genuine')")
    held = """SELECT holder_uuid FROM lake_private.snapshot_holds
        WHERE holder_name = 'public.genuine' AND kept_until IS DISTINCT FROM '-infinity'"""
    uuid, = admin.column(held)
    admin.run("DROP FOREIGN TABLE genuine")
    for table in Table(), Table(managed=False):
        own = json.loads(table.metadata().read_text())["table-uuid"]
        for file in table.root.glob("metadata/*.json"):
            replace(file, own, uuid)
        for sql in *OPERATIONS, "SELECT lake.drop_table('lake', 'public.@', true)", OPERATIONS[-1]:
            admin.attempt(sql.replace("@", table.name))
        check_equal("a hold after a forged UUID", admin.column(held), [uuid])
    admin.run("SELECT lake.drop_table('lake', 'public.genuine', true)")
    admin.run(OPERATIONS[-1])
    check_equal("a hold after a purge", admin.column(held), [])


def check_older_transaction():
    table = Table(managed=False)
    admin.run(f"BEGIN; INSERT INTO {table.name} VALUES ('new')")
    table.commit()
    FORGERIES["manifest list"](table)
    check_denied("a transaction that began earlier", "COMMIT")


def check_borrowed_files():
    table = Table(managed=False)
    loose = pathlib.Path(WAREHOUSE, "loose")
    loose.mkdir()
    shutil.copyfile(table.data, loose / "a.parquet")
    admin.run(f"SELECT lake.add_files('{table.name}', '{loose}')")
    admin.run("SELECT lake.unset_properties(%s, '{schema.name-mapping.default}')", table.name)
    check("borrowed files prevent a commit", "does not own" in str(table.commit()))
    check_equal("except by the server's owner", table.commit(admin), None)
    check_equal("and stay readable", len(client.run(f"TABLE {table.name}")), 4)


def check_widening():
    """The server's owner can add directories, and imported ones are only readable."""
    table, imports = Table(), pathlib.Path(WAREHOUSE, "imports")
    insert = f"INSERT INTO {table.name} VALUES ('new')"
    imports.mkdir()
    imports.chmod(0o777)
    for path in imports / "a.parquet", imports.with_name("top.parquet"):
        shutil.copyfile(table.data, path)
    add = f"SELECT lake.add_files('{table.name}', '%s')"
    check_denied("importing as the table's owner", add % imports, client, "must be owner")
    admin.run(f"BEGIN; {insert}; {add % imports}; {add % (WAREHOUSE + '/top*.parquet')}; COMMIT")
    for key in "write.data.path", "write.metadata.path":
        admin.run("SELECT lake.set_properties(%s, %s)", table.name, json.dumps({key: f"{WAREHOUSE}/{key}"}))
        client.run(insert)
    admin.run("SELECT lake.unset_properties(%s, '{write.metadata.path}')", table.name)
    check_equal("rows in added directories", len(client.run(f"TABLE {table.name}")), 9)
    check_denied("a new table among imported files",
                 "CREATE SCHEMA imports; CREATE TABLE imports.t (v text) USING iceberg", message="overlaps")
    other, empty = Table(), pathlib.Path(WAREHOUSE, "empty")
    check_denied("a data path among imported files", message="overlaps",
                 sql=f"""SELECT lake.set_properties('{other.name}', '{{"write.data.path": "{imports}/d"}}')""")
    empty.mkdir()
    link(other.root / "in", imports)
    link(other.root / "out", empty)
    for sql in (f"SELECT lake.add_files('{other.name}', '{other.root}/in/*.parquet')",
                f"""SELECT lake.set_properties('{other.name}', '{{"write.data.path": "{other.root}/out"}}')"""):
        check_denied(sql, sql, message="symbolic link")
    replace(table.metadata(), f"{WAREHOUSE}/write.data.path", imports)
    check_denied("writing beside imported files", insert, client)
    link(table.root / "link", imports)
    replace(table.metadata(), imports, table.root / "link")
    check_denied("writing there through a link", insert, client)
    table.name_data(victim.data)
    check_denied("a table beside an imported file", f"TABLE {table.name}", client)


def check_feigned_drop():
    """A table stays confined if its files pose as those of a purged table."""
    table = Table()
    client.run(f"TRUNCATE {table.name}")
    current = table.metadata()
    metadata = json.loads(current.read_text())
    bait = current.with_name("00099" + current.name[5:])
    shutil.copyfile(current, bait)
    current.write_text(json.dumps(metadata | {"statistics": [{
        "snapshot-id": metadata["snapshots"][0]["snapshot-id"], "statistics-path": str(bait),
        "file-size-in-bytes": 9, "file-footer-size-in-bytes": 4, "blob-metadata": []}]}))
    admin.run(f"SELECT lake.expire_snapshots('{table.name}', now(), 1)")
    for path in current.parent.glob("*.json"):
        path.unlink()
    del metadata["table-uuid"]
    for path in table.metadata(), bait:
        path.write_text(json.dumps(metadata | {"format-version": 1}))
    admin.run("SELECT lake.process_deletions()")
    check("the bait stays while the catalog has an entry in its directory", bait.exists())
    check("the record of a live table", "confined" in admin.column(
        "SELECT kind FROM lake.table_directories WHERE directory = %s", str(table.root)))


def check_inherited_name():
    """If another engine renames a table, its rows stay under the old name."""
    for is_renamed, path_map in itertools.product((True, False), (None, "/a=/b")):
        name = f"t{next(numbers) + 1}" + "_new" * is_renamed
        admin.run("INSERT INTO lake_private.table_directories VALUES ('lake', 'public', %s, %s, 'owned', %s)",
                  name, str(victim.root), path_map)
        table = Table()
        if is_renamed:
            client.run(f"ALTER TABLE {table.name} RENAME TO {name}")
        table.name_data(victim.data)
        check_denied(f"inheriting a name: {is_renamed}, {path_map}", f"TABLE {name}", client)


def check_nested_directories():
    """The parent of one of a table's directories can be inside another, where it can become a link."""
    table, outer = Table(), pathlib.Path(WAREHOUSE, "outer")
    for path in outer / "v1/data", outer:
        admin.run("SELECT lake.set_properties(%s, %s)", table.name, json.dumps({"write.data.path": str(path)}))
    outer.mkdir(exist_ok=True)
    link(outer / "v1", victim.root)
    table.name_data(victim.data)
    check_denied("a link above a nested directory", f"TABLE {table.name}", client)


def check_linked_recovery():
    table = Table()
    (table.root / "copy").mkdir()
    copy = shutil.copyfile(table.metadata(), table.root / "copy" / table.metadata().name)
    client.run(f"DROP TABLE {table.name}")
    table.name_data(victim.data)
    check_denied("recovering from a subdirectory", f"""SELECT lake.register_table('lake', 'public.back', '{copy}');
        CREATE FOREIGN TABLE back () SERVER lake; TABLE back""")
    link(table.root / "x", victim.root.parent)
    bait = table.root / "x" / victim.metadata().relative_to(victim.root.parent)
    check_denied("recovering through a link", f"SELECT lake.register_table('lake', 'public.back', '{bait}')",
                 message="leads out")


def check_reused_directory():
    """A table that is restored does not regain a directory that another one has been given."""
    table, reused = Table(), pathlib.Path(WAREHOUSE, "reused")
    admin.run("SELECT lake.set_properties(%s, %s)", table.name, json.dumps({"write.data.path": str(reused)}))
    admin.run("SELECT lake.unset_properties(%s, '{write.data.path}')", table.name)
    last = table.metadata()
    client.run(f"DROP TABLE {table.name}")
    admin.run("DELETE FROM lake.deletion_queue WHERE table_name = %s", table.name)
    admin.run(f"CREATE TABLE heir USING iceberg WITH (location = '{reused}') AS SELECT 'secret' AS v")
    table.name_data(next(reused.rglob("*.parquet")))
    check_denied("a former directory", f"""SELECT lake.register_table('lake', 'public.back', '{last}');
        CREATE FOREIGN TABLE back () SERVER lake; TABLE back""")


def check_without_record():
    """An earlier release has left no record, and a restore of the schema no directories at all."""
    table = Table()
    table.name_data(victim.data)
    for kind in "confined", "owned":
        admin.run("DELETE FROM lake.table_directories WHERE directory = %s AND kind = %s", str(table.root), kind)
        check_denied(f"no row of kind {kind}", f"TABLE {table.name}", client)
    check_equal("its own files", client.attempt(f"INSERT INTO {table.name} VALUES ('new')").error, None)


def check_delta():
    client.run("CREATE TABLE delta USING delta AS SELECT 'public' AS v")
    root, = pathlib.Path(WAREHOUSE, "public").glob("delta-*")
    for log in root.glob("_delta_log/*.json"):
        replace(log, next(root.rglob("*.parquet")).relative_to(root), f"file://{victim.data}")
    check_denied("a Delta table", "TABLE delta")
    for location in root, f"{root}/", f"file://{root}":
        check_denied(f"mapping it as {location}", f"""CREATE FOREIGN TABLE again (v text) SERVER lake
            OPTIONS (format 'delta', location '{location}'); TABLE again""")
    client.run("DROP TABLE delta")
    check_denied("mapping it after DROP", f"""CREATE FOREIGN TABLE again (v text) SERVER lake
        OPTIONS (format 'delta', location '{root}'); TABLE again""")


def check_cleanup():
    """Maintenance works, and DROP deletes the files, even if the name is in use again."""
    table = Table(by_rest=True)
    for sql in OPERATIONS[:-1]:
        check_equal(sql, admin.attempt(sql.replace("@", table.name)).error, None)
    client.run(f"CREATE TABLE {table.name} (v text) USING iceberg")
    table.commit()
    admin.run(OPERATIONS[-1])
    check_equal("files after DROP", list(table.contents()), [])
    check_equal("record after DROP", admin.run(f"SELECT kind FROM lake.table_directories WHERE directory = '{table.root}'"),
                [("confined",)])


def check_moved_warehouse():
    """A confined table works behind a symbolic link, and after path_map has redirected it."""
    real, alias, moved = (pathlib.Path(WAREHOUSE, name) for name in ("real", "link", "moved"))
    real.mkdir()
    real.chmod(0o777)
    link(alias, real)
    admin.run(f"ALTER SERVER pond OPTIONS (SET warehouse '{alias}', DROP path_map)")
    table = Table(by_rest=True)
    real.rename(moved)
    admin.run(f"ALTER SERVER pond OPTIONS (SET warehouse '{moved}', ADD path_map '{alias}={moved}')")
    for sql in OPERATIONS:
        check_equal(f"moved: {sql}", admin.attempt(sql.replace("@", table.name)).error, None)


def check_event_trigger():
    """A commit fails cleanly if an event trigger renames the table while its columns follow."""
    client.run("CREATE TABLE evolving (v text) USING iceberg")
    admin.run("""CREATE FUNCTION rename_table() RETURNS event_trigger LANGUAGE plpgsql AS $$ BEGIN
                     IF to_regclass('public.evolving') IS NOT NULL THEN ALTER TABLE public.evolving RENAME TO evolved; END IF;
                 END $$;
                 CREATE EVENT TRIGGER rename_table ON ddl_command_end EXECUTE FUNCTION rename_table()""")
    schema = {"type": "struct", "fields": [{"id": 1, "name": "w", "type": "string", "required": False}]}
    updates = [{"action": "add-schema", "schema": schema}, {"action": "set-current-schema", "schema-id": -1}]
    error = post(client, "tables/evolving", {"requirements": [], "updates": updates}).error
    check("a rename during a commit is refused", "during a commit" in str(error))
    admin.run("DROP EVENT TRIGGER rename_table")


def main():
    before = victim.contents()
    check_cleanup()
    check_borrowed_files()
    check_widening()
    check_feigned_drop()
    check_inherited_name()
    check_nested_directories()
    check_linked_recovery()
    check_reused_directory()
    check_without_record()
    check_delta()
    check_older_transaction()
    check_commits()
    check_backdating()
    check_event_trigger()
    check_namespace_memory()
    check_writes()
    check_reused_location()
    check_staged_link()
    check_planted_alias()
    check_linked_properties()
    check_encoded_move()
    check_other_server()
    check_clones()
    check_forged_uuid()
    for label, forge in LATER_FILES.items():
        check_later_files(label, forge)
    check_record_survives()
    for label, forge in FORGERIES.items():
        check_forgery(label, forge)
    check_moved_warehouse()
    check("the victim's files are unchanged", victim.contents() == before)
    finish()


main()
