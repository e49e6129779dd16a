"""Checks that cleanup deletes no file that a table, its history or a clone needs.

A line has the form "cleanup: NUMBER STEP ARGUMENTS".  The model does not predict the result of a
write.  It remembers what it has read, and requires that

- a table changes only in a step that may change it;
- a snapshot and a time always have the same rows, also for a new connection after a deletion;
- a rollback, a clone, an undrop and a registration give the rows that were read before;
- only expiration and registration remove a snapshot;
- no file, hold or row of the queue remains after the last DROP.

A second connection can keep a transaction open meanwhile.  Any statement may be refused, but not
for a missing file.  Too few successes fail the suite.
"""
import dataclasses
import json
import pathlib
import time

import catalog_edits
import twins
from history_table import COMPACTIONS, Session, Skip, require
from twins import Failure

MAX_TABLES = 4
FILE_ERRORS = ("58P01", "58030")
SETTINGS = ("LOAD 'lakefdw'; SET lock_timeout = '30ms'; SET lakefdw.deletion_delay = '1h'; "
            "SET lakefdw.metadata_deletion_delay = '1h'")


@dataclasses.dataclass
class Version:
    location: str
    rows: list


@dataclasses.dataclass
class Table:
    """rows and snapshots are None until synchronize() has read them."""
    uuid: str = None
    rows: list = None
    snapshots: set = None
    times: list = dataclasses.field(default_factory=list)       # of (time, rows)
    versions: list = dataclasses.field(default_factory=list)    # since the last deletion


def choose(items, number):
    require(items)
    return sorted(items)[number % len(items)]


class Tables(Session):
    def __init__(self, counts):
        super().__init__(counts)
        self.tables = {}
        self.dropped = {}
        self.snapshot_rows = {}
        self.tag_only = set()   # UUIDs of the clones whose holds are lost
        self.other = None       # the second connection, while its transaction is open
        self.pending = None     # the table that it has changed

    def close(self):
        if self.other:
            self.other.close()
        super().close()

    def call(self, sql, connection=None):
        """Ends the step if the statement is refused."""
        result = twins.execute(connection, sql) if connection else self.attempt(sql, False)
        twins.check_internal_error(result)
        if result.state in FILE_ERRORS:
            raise Failure("missing file", f"{sql}\n{result.message}")
        if result.state:
            self.counts["refusals", result.state] += 1
            raise Skip
        return result

    def read(self, source, connection=None):
        sql = f"SELECT id, v FROM {source} ORDER BY id, v"
        result = twins.execute(connection or self.connection, sql)
        if result.state and not (result.state == "42704" and "as_of" in source):
            raise Failure("unreadable version", f"{sql}\n{result.message}")
        return None if result.state else result.rows

    def find(self, number):
        """0 is the oldest table."""
        require(self.tables)
        return list(self.tables)[number % len(self.tables)]

    def snapshot(self, name, number):
        ids = self.query(f"SELECT snapshot_id FROM lake.snapshots('{name}') ORDER BY committed_at")
        require(ids)
        return ids[number % len(ids)][0]

    def moment(self, name, number):
        require(times := self.tables[name].times)
        return times[number % len(times)]

    def ref(self, name, number, kinds="'TAG', 'BRANCH'"):
        return choose(self.query(f"SELECT name, lower(type) FROM lake.refs('{name}') "
                                 f"WHERE name ~ '^r' AND upper(type) IN ({kinds})"), number)

    def metadata(self, name):
        return catalog_edits.read_metadata(catalog_edits.metadata_location(self, name))

    def change(self, name, sql, rows=None):
        """Runs a statement after which the table has the given rows, or else any."""
        self.call(sql)
        self.tables[name].rows = rows

    def synchronize(self):
        for name, table in self.tables.items():
            location = catalog_edits.metadata_location(self, name)
            rows = self.read(name)
            if table.rows not in (None, rows):
                raise Failure("wrong rows", f"{name} has {rows} instead of {table.rows}")
            table.rows = rows
            is_new = not table.versions or table.versions[-1].location != location
            if is_new:
                table.uuid = catalog_edits.read_metadata(location)["table-uuid"]
                table.versions.append(Version(location, rows))
            if is_new or table.snapshots is None:
                self.read_history(name, table)

    def read_history(self, name, table):
        ids = {row[0] for row in self.query(f"SELECT snapshot_id FROM lake.snapshots('{name}')")}
        if table.snapshots is not None and table.snapshots - ids:
            raise Failure("lost snapshots", f"of {name}: {table.snapshots - ids}")
        table.snapshots = ids
        for id in ids - self.snapshot_rows.keys():
            self.snapshot_rows[id] = self.read(f"lake.at(NULL::{name}, {id})")
        # Commit times have milliseconds.
        time.sleep(0.002)
        table.times.append((self.query("SELECT clock_timestamp()")[0][0], table.rows))
        time.sleep(0.002)

    def read_everything(self):
        """Uses a new connection, whose caches cannot hide a deleted file."""
        reader = twins.connect("lake")
        try:
            for name, table in self.tables.items():
                versions = [(id, self.snapshot_rows[id]) for id in table.snapshots]
                versions += [(f"as_of => '{when}'", rows) for when, rows in table.times[::3]]
                for version, expected in versions:
                    rows = self.read(f"lake.at(NULL::{name}, {version})", reader)
                    if rows not in (None, expected):
                        raise Failure("wrong version", f"{name} at {version}: {rows}, {expected}")
                    self.counts["read after deletion", "versions"] += rows is not None
        finally:
            reader.close()

    # Writes

    def step_create(self, version, mode, key, limit, manifests):
        self.format = f"v{version}"
        properties = {"lakefdw.snapshot-limit": str(limit), "write.wap.enabled": "true",
                      "commit.manifest.min-count-to-merge": str(manifests),
                      "write.delete.mode": mode, "write.update.mode": mode}
        self.execute(SETTINGS)
        self.execute(f"CREATE TABLE t (id int {key}, v int) USING iceberg "
                     f"WITH (server = hosted, format_version = {version})")
        self.execute(f"SELECT lake.set_properties('t', '{json.dumps(properties)}')")
        self.execute("GRANT USAGE ON SCHEMA test TO writer; "
                     "GRANT EXECUTE ON FUNCTION lake.rest_request TO writer")
        self.tables["t"] = Table()

    def dml(self, name, number):
        first = self.number * 3
        insert = f"INSERT INTO {name} (id, v) SELECT g, 0 FROM generate_series({first}, {first + 2}) g"
        return (insert, insert, f"UPDATE {name} SET v = {self.number} WHERE id % 3 = {number % 3}",
                f"DELETE FROM {name} WHERE id % 5 = {number % 5}")[number // 15 % 4]

    def step_write(self, table, number):
        self.change(name := self.find(table), self.dml(name, number))

    def step_truncate(self, table, number):
        self.change(name := self.find(table), f"TRUNCATE {name}", [])

    def step_alter(self, table, number):
        actions = "ADD a int DEFAULT 1", "ADD a int", "DROP a", "ALTER a TYPE bigint"
        self.call(f"ALTER TABLE {self.find(table)} {actions[number % 4]}")

    def step_compact(self, table, number):
        call = COMPACTIONS[("all", "deletes", "manifests")[number % 3]]
        self.call("SELECT lake." + call.replace("'t'", f"'{self.find(table)}'"))

    def step_stage(self, table, number):
        self.call(f"SET LOCAL lakefdw.wap_id = 'w{self.number}'; {self.dml(self.find(table), number)}")

    def step_write_branch(self, table, number):
        branch, _ = self.ref(name := self.find(table), number, "'BRANCH'")
        self.call(f"SET LOCAL lakefdw.branch = '{branch}'; {self.dml(name, number)}")

    # History

    def step_rollback(self, table, number):
        id = self.snapshot(name := self.find(table), number)
        self.change(name, f"SELECT lake.set_current_snapshot('{name}', {id})", self.snapshot_rows[id])

    def step_rollback_to_time(self, table, number):
        when, rows = self.moment(name := self.find(table), number)
        self.change(name, f"SELECT lake.set_current_snapshot('{name}', as_of => '{when}', "
                    f"definition => {number % 2 == 0})", rows)

    def step_pick(self, table, number):
        id = self.snapshot(name := self.find(table), number)
        self.change(name, f"SELECT lake.cherrypick_snapshot('{name}', {id}, force => true)")

    def step_revert(self, table, number):
        id = self.snapshot(name := self.find(table), number)
        self.change(name, f"SELECT lake.revert_snapshot('{name}', {id}, on_conflict => 'skip')")

    def step_merge_branch(self, table, number):
        branch, _ = self.ref(name := self.find(table), number, "'BRANCH'")
        self.change(name, f"SELECT lake.merge_branch('{name}', '{branch}', force => true)")

    def step_set_ref(self, table, number):
        id = self.snapshot(name := self.find(table), -1 if number % 3 == 0 else number)
        kind = ("tag", "branch")[number % 2]
        self.call(f"SELECT lake.create_{kind}('{name}', 'r{self.number}', {id})")

    def step_drop_ref(self, table, number):
        ref, kind = self.ref(name := self.find(table), number)
        self.call(f"SELECT lake.drop_{kind}('{name}', '{ref}')")

    def step_open_transaction(self, table, number):
        """Brings old files back in a transaction that cleanup cannot see."""
        require(not self.other)
        id = self.snapshot(name := self.find(table), number)
        calls = (f"set_current_snapshot('{name}', {id})", f"create_tag('{name}', 'r{self.number}', {id})",
                 f"cherrypick_snapshot('{name}', {id}, force => true)")
        self.other, self.pending = twins.connect("lake"), name
        self.call(f"{SETTINGS}; BEGIN; SELECT lake.{calls[number % 3]}", self.other)

    def step_end_transaction(self, table, number):
        require(self.other)
        other, self.other = self.other, None
        try:
            require(self.call("COMMIT", other).tag == "COMMIT")
            self.tables[self.pending].rows = None
        finally:
            other.close()

    # Tables and clones

    def step_clone(self, table, number):
        require(len(self.tables) < MAX_TABLES)
        id = self.snapshot(source := self.find(table), -1 if number % 2 else number // 2)
        self.call(f"SELECT lake.clone_table('{source}', 'c{self.number}', {id})")
        self.tables[f"c{self.number}"] = Table(rows=self.snapshot_rows[id])

    def step_merge(self, table, number):
        self.call(f"SELECT lake.merge_table('{(name := self.find(number))}', 'overwrite', true)")
        for other in self.tables.values():
            other.rows = None
        self.tables[name] = Table()

    def step_drop(self, table, number):
        require(len(self.tables) > 1)
        self.call(f"DROP TABLE {(name := self.find(number))}")
        self.dropped[name] = self.tables.pop(name)

    def step_undrop(self, table, number):
        self.call(f"SELECT lake.undrop_table('{(name := choose(self.dropped, number))}')")
        self.tables[name] = self.dropped.pop(name)

    def step_rename(self, table, number):
        self.call(f"ALTER TABLE {(name := self.find(table))} RENAME TO t{self.number}")
        self.tables = {f"t{self.number}" if old == name else old: table
                       for old, table in self.tables.items()}

    # Cleanup

    def step_maintain(self, table, number):
        self.call(f"CALL lake.maintain('{(name := self.find(table))}')")
        self.counts["tables", "with segments"] += "lakefdw.history-index" in self.metadata(name)["properties"]

    def step_expire(self, table, number):
        name = self.find(table)
        when = f"'{self.moment(name, number // 4)[0]}'"
        selection = (when, when, f"now(), {1 + number // 4 % 8}",
                     f"snapshot_ids => '{{{self.snapshot(name, number // 4)}}}'")[number % 4]
        self.call(f"SELECT lake.expire_snapshots('{name}', {selection})")
        self.tables[name].snapshots = None

    def step_remove_orphans(self, table, number):
        self.call(f"SELECT lake.remove_orphan_files('{self.find(table)}', dry_run => false)")

    def step_queue_everything(self, table, number):
        """Stands for any command that is wrong about a file."""
        metadata = self.metadata(name := self.find(table))
        directory, kind = metadata["location"], ("data", "metadata", "history")[number % 3]
        paths = [str(path) for path in pathlib.Path(directory).rglob("*") if path.is_file()]
        self.execute(
            "INSERT INTO lake_private.queued_deletions (server, table_uuid, path, kind, "
            "table_location, metadata_directory, table_namespace, table_name) "
            f"SELECT 'hosted', '{metadata['table-uuid']}', unnest(ARRAY{paths}), '{kind}', "
            f"'{directory}', '{directory}/metadata', 'test', '{name}'", record=False)
        self.step_delete_files(table, number)

    def delete_files(self):
        sql = "SET LOCAL lakefdw.deletion_delay = 0; SELECT deleted FROM lake.process_deletions()"
        count = int(self.call(sql).rows[0][0])
        self.counts["files", "deleted"] += count
        return count

    def step_delete_files(self, table, number):
        require(self.delete_files())
        for table in *self.tables.values(), *self.dropped.values():
            del table.versions[:-1]
        self.read_everything()

    def step_drop_all(self):
        require(not self.other)
        for name in self.tables:
            self.execute(f"DROP TABLE {name}")
        self.tables.clear()
        # A run may free only one link of a chain of clones, or only find the orphans.
        while self.delete_files():
            pass
        if files := [str(path) for path in (twins.WORK / "hosted").rglob("*") if path.is_file()]:
            raise Failure("files remain", "\n".join(files) + "\n" + self.notices)
        for private in "snapshot_holds", "queued_deletions":
            if rows := self.query(f"TABLE lake_private.{private}"):
                raise Failure(f"{private} is not empty", str(rows))

    # Administrators who undo a mistake

    def go_back(self, name, version, uses_functions):
        """A clone needs its hold or its tag, and a tag without either would stay forever."""
        table = self.tables[name]
        tags = catalog_edits.clone_tags(catalog_edits.read_metadata(version.location))
        require(catalog_edits.clone_tags(self.metadata(name)) & self.tag_only <= tags)
        require(tags <= catalog_edits.holders(self) | self.tag_only)
        require(not self.other)
        if uses_functions:
            self.call(f"DROP FOREIGN TABLE {name}; SELECT lake.drop_table('hosted', 'test.{name}'); "
                      f"DELETE FROM lake.deletion_queue WHERE path = '{version.location}'; "
                      f"SELECT lake.register_table('hosted', 'test.{name}', '{version.location}'); "
                      f"CREATE FOREIGN TABLE {name} () SERVER hosted "
                      "OPTIONS (schema_changes 'lake', managed 'true')")
        else:
            require(catalog_edits.read_metadata(version.location)["current-schema-id"] ==
                    self.metadata(name)["current-schema-id"])
            catalog_edits.set_pointer(self, name, version.location)
        table.rows, table.snapshots, table.times = version.rows, None, []

    def step_register_earlier(self, table, number):
        require(versions := self.tables[(name := self.find(table))].versions[:-1])
        self.go_back(name, versions[number // 2 % len(versions)], number % 2)

    def step_undo_expiration(self, table, number):
        before = self.tables[(name := self.find(table))].versions[-1]
        self.call(f"SELECT lake.expire_snapshots('{name}', now())")
        self.tables[name].snapshots = None
        self.go_back(name, before, number % 2)

    # Other engines, and a writer who wants a file to be deleted

    def commit_as(self, role, name, updates):
        body = json.dumps({"requirements": [], "updates": updates})
        self.call(f"GRANT SELECT, INSERT, UPDATE, DELETE ON {name} TO writer; SET LOCAL ROLE {role}; "
                  f"SELECT lake.rest_request('POST', '/v1/namespaces/test/tables/{name}', '{body}')")

    def step_expire_by_client(self, table, number):
        """Like PyIceberg, this removes any snapshots, and neither deletes nor lists their files."""
        metadata = self.metadata(name := self.find(table))
        heads = {ref["snapshot-id"] for ref in metadata.get("refs", {}).values()}
        ids = [snapshot["snapshot-id"] for position, snapshot in enumerate(metadata["snapshots"])
               if snapshot["snapshot-id"] not in heads and (number | number >> 1) >> position % 10 & 1]
        require(ids)
        self.commit_as("postgres", name, [{"action": "remove-snapshots", "snapshot-ids": ids}])
        self.tables[name].snapshots = None

    def step_forge_statistics(self, table, number):
        metadata = self.metadata(name := self.find(table))
        require(metadata["snapshots"])
        files = sorted((path for path in pathlib.Path(metadata["location"]).rglob("*")
                        if path.is_file() and (number % 2 or path.suffix == ".parquet")),
                       key=lambda path: path.stat().st_mtime_ns)
        require(files)
        self.commit_as("writer", name, [{"action": "set-statistics", "statistics": {
            "snapshot-id": metadata["snapshots"][0]["snapshot-id"],
            "statistics-path": str(files[-1 - number // 2 % min(len(files), 20)]),
            "file-size-in-bytes": 1, "file-footer-size-in-bytes": 1, "blob-metadata": []}}])

    def step_add_old_files(self, table, number):
        """Commits a new snapshot with the manifest list of an old one, whose files may be listed."""
        id = self.snapshot(name := self.find(table), number)
        metadata = self.metadata(name)
        (manifest_list,), = self.query(f"SELECT manifest_list FROM lake.snapshots('{name}') "
                                       f"WHERE snapshot_id = {id}")
        snapshot = {
            "snapshot-id": 10 ** 12 + self.number, "manifest-list": manifest_list,
            "sequence-number": metadata["last-sequence-number"] + 1,
            "timestamp-ms": int(time.time() * 1000), "summary": {"operation": "overwrite"},
            "schema-id": metadata["current-schema-id"]}
        if metadata.get("current-snapshot-id", -1) not in (-1, None):
            snapshot["parent-snapshot-id"] = metadata["current-snapshot-id"]
        if self.format == "v3":
            snapshot |= {"first-row-id": metadata["next-row-id"], "added-rows": 0}
        self.commit_as("writer", name, [
            {"action": "add-snapshot", "snapshot": snapshot},
            {"action": "set-snapshot-ref", "ref-name": "main", "type": "branch",
             "snapshot-id": snapshot["snapshot-id"]}])
        self.tables[name].rows = self.snapshot_rows[id]

    # Lost records.  A clone always keeps one of its two.

    def clone_with_both(self, location, number):
        tags = catalog_edits.clone_tags(catalog_edits.read_metadata(location))
        clones = [table.uuid for table in self.tables.values()]
        return choose(tags & catalog_edits.holders(self) & set(clones), number)

    def step_lose_hold(self, table, number):
        sources = [*self.tables.values(), *self.dropped.values()]
        location = sources[number % len(sources)].versions[-1].location
        require(pathlib.Path(location).exists())
        catalog_edits.remove_hold(self, clone := self.clone_with_both(location, number))
        self.tag_only.add(clone)

    def step_lose_tag(self, table, number):
        location = catalog_edits.metadata_location(self, name := self.find(table))
        catalog_edits.remove_tag(self, name, self.clone_with_both(location, number))

    def step_lose_list(self, table, number):
        directory = pathlib.Path(self.metadata(self.find(table))["location"], "metadata")
        lists = sorted(directory.glob("history-*.files"), key=lambda path: path.stat().st_mtime_ns)
        require(lists)
        lists[number % len(lists)].unlink()
