"""Compares a table, its clones and their clones with heap twins (merges.sql).

A line has the form "clones: NUMBER STEP ARGUMENTS", and rows are identified as in merge_table.py.
The twins have the columns of ADDED from the start, and a table is compared on those that it has.
"""
import collections
import copy
import dataclasses
import itertools
import pathlib

import catalog_edits
import twins
from history_model import difference
from history_table import COMPACTIONS, REFUSED, Session, Skip, require, values_sql
from merge_table import first_reason
from twins import Failure

ADDED = {"x": "x int", "y": "y int DEFAULT 7"}
MAX_TABLES = 5

# What a clone was made from.  A merge gives the clone another UUID, which ends its role as a base.
Base = collections.namedtuple("Base", "name uuid twin")


@dataclasses.dataclass
class Member:
    name: str
    twin: int = 0
    absent: frozenset = frozenset(ADDED)
    base: Base = None
    may_lack_ids: bool = False      # may a merge have to compare values instead of row ids?
    is_dropped: bool = False
    may_be_deleted: bool = False
    has_hold: bool = True

    def project(self, row):
        return f"nullif({row}, 'null') - '{{{','.join(sorted(self.absent))}}}'::text[]"


class Family(Session):
    def __init__(self, counts):
        super().__init__(counts)
        self.members = {}       # by name, oldest first
        self.saved = None       # the members at BEGIN
        self.versions = itertools.count(1)
        self.identity = None

    def bag(self, sql):
        return collections.Counter(row[0] for row in self.query(sql) if row[0])

    def exists(self, rows):
        return bool(self.query(f"SELECT 1 FROM {rows}"))

    def read(self, table):
        return self.bag(f"SELECT to_jsonb(r) FROM {table.name} r")

    def store(self, rows):
        twin = next(self.versions)
        self.query(f"SELECT store({twin}, r) FROM ({rows}) x (r) WHERE r IS NOT NULL")
        return twin

    def try_to(self, sql):
        if not self.saved:
            return self.attempt(sql)
        self.execute("SAVEPOINT call")
        result = self.attempt(sql)
        self.execute("ROLLBACK TO call" if result.state else "RELEASE call")
        return result

    def live(self):
        return [table for table in reversed(self.members.values()) if not table.is_dropped]

    def find(self, number):
        """1 is the newest table, and -1 is its source."""
        table = self.live()[(abs(number) - 1) % len(self.live())]
        if number < 0 and table.base and not self.members[table.base.name].is_dropped:
            return self.members[table.base.name]
        return table

    def as_base(self, table):
        (uuid,), = self.query("SELECT table_uuid FROM lake_private.managed_tables "
                              f"WHERE relid = '{table.name}'::regclass")
        return Base(table.name, uuid, table.twin)

    def synchronize(self):
        for table in self.live():
            expected = self.bag(f"SELECT {table.project('r')} FROM twin_rows({table.twin})")
            if (actual := self.read(table)) != expected:
                raise Failure("wrong rows", f"in {table.name}\n{difference(expected, actual)}")

    # Tables and transactions

    def step_create(self, version, identity, mode, partitioning):
        self.format, self.identity = f"v{version}", identity
        self.query(pathlib.Path(__file__).with_name("merges.sql").read_text("utf-8"))
        self.query(f"ALTER TABLE twin ADD {', ADD '.join(ADDED.values())}; "
                   "CREATE OR REPLACE VIEW draft AS "
                   f"SELECT k, p, v, n, {', '.join(ADDED)} FROM twin WHERE version = -1")
        options = [f"format_version = {version}", '"history.expire.max-ref-age-ms" = 1',
                   *(f"\"write.{name}.mode\" = '{mode}'" for name in ("delete", "update", "merge")),
                   *[f"partition_by = {partitioning}"] * bool(partitioning)]
        self.execute("SET lakefdw.deletion_delay = 0")
        self.execute(f"CREATE TABLE t (k int {'PRIMARY KEY' * (identity == 'key')}, p int, v int, "
                     f"n int) USING iceberg WITH (server = hosted, {', '.join(options)})")
        self.members["t"] = Member("t")

    def step_clone(self, number):
        source, name = self.find(number), f"t{self.number}"
        self.execute(f"SELECT lake.clone_table('{source.name}', '{name}')")
        self.members[name] = Member(name, source.twin, source.absent, self.as_base(source))
        self.counts["cloned", "clone" if source.base else "original"] += 1
        if len(self.live()) > MAX_TABLES and not self.saved:
            self.step_drop(MAX_TABLES)

    def step_drop(self, number):
        require(len(self.live()) > 1 and not self.saved)
        self.drop(self.find(number))

    def drop(self, table):
        self.execute(f"DROP TABLE {table.name}")
        table.is_dropped, table.may_be_deleted = True, False

    def step_undrop(self):
        listed = self.bag("SELECT table_name FROM lake.dropped_tables")
        for table in self.members.values():
            if table.is_dropped and (table.name in listed or not table.may_be_deleted):
                self.execute(f"SELECT lake.undrop_table('{table.name}')")
                table.is_dropped = False
                self.counts["undropped", "after cleanup" if table.may_be_deleted else "early"] += 1

    def tagged_clone(self, number):
        """Returns a clone that has both its hold and its tag, and its UUID."""
        clone = self.find(number)
        require(clone.base and clone.has_hold and not self.saved)
        source = self.members[clone.base.name]
        require(not source.is_dropped)
        uuid = self.as_base(clone).uuid
        location = catalog_edits.metadata_location(self, source.name)
        require(uuid in catalog_edits.clone_tags(catalog_edits.read_metadata(location)))
        return clone, uuid

    def step_lose_hold(self, number):
        clone, uuid = self.tagged_clone(number)
        catalog_edits.remove_hold(self, uuid)
        clone.has_hold = False

    def step_lose_tag(self, number):
        clone, uuid = self.tagged_clone(number)
        catalog_edits.remove_tag(self, clone.base.name, uuid)

    def step_begin(self):
        require(not self.saved)
        self.execute("BEGIN")
        self.saved = copy.deepcopy(self.members)

    def step_end(self, keep):
        require(self.saved)
        self.execute("COMMIT" if keep else "ROLLBACK")
        self.members, self.saved = self.members if keep else self.saved, None

    # Writes

    def write(self, number, sql):
        table = self.find(number)
        self.query(f"DELETE FROM draft; SELECT store(-1, twin_rows({table.twin})); " +
                   sql.replace("TRUNCATE", "DELETE FROM").replace("@", "draft"))
        self.execute(sql.replace("@", table.name))
        table.twin = self.store("SELECT twin_rows(-1)")

    def step_insert(self, number, rows):
        rows = [(*row, self.number * 10 + row[0] if self.identity == "ids" else 0) for row in rows]
        self.write(number, f"INSERT INTO @ SELECT * FROM ({values_sql(rows)}) s (k)" +
                   " WHERE k NOT IN (SELECT k FROM @)" * (self.identity == "key"))

    def step_update(self, number, condition, change):
        change = "v = 2" if change[0] in self.find(number).absent else change
        self.write(number, f"UPDATE @ SET {change} WHERE {condition}")

    def step_delete(self, number, condition):
        self.write(number, f"DELETE FROM @ WHERE {condition}")

    def step_truncate(self, number):
        self.write(number, "TRUNCATE @")

    def step_add_column(self, number, column):
        table = self.find(number)
        require(column in table.absent)
        self.execute(f"ALTER TABLE {table.name} ADD {ADDED[column]}")
        table.absent -= {column}

    # Maintenance

    def step_compact(self, number, kind):
        require(not self.saved)
        name = self.find(number).name
        self.execute("SELECT lake." + COMPACTIONS[kind].replace("'t'", f"'{name}'"))

    def delete_files(self):
        """A run may free only one link of a chain of dropped clones."""
        while count := self.query("SELECT deleted FROM lake.process_deletions()", True)[0][0]:
            self.counts["files", "deleted"] += count

    def step_clean(self):
        require(not self.saved)
        for table in self.live():
            self.execute(f"SELECT lake.expire_snapshots('{table.name}', now() + '1 hour', 1)")
            self.execute(f"SELECT lake.remove_orphan_files('{table.name}', dry_run => false)")
        self.delete_files()
        for table in self.members.values():
            table.may_lack_ids = table.may_be_deleted = True
        # A query could be answered from the session's caches.
        for table in self.live():
            for path in self.bag(f"SELECT file_path FROM lake.files('{table.name}') "
                                 f"UNION SELECT path FROM lake.manifests('{table.name}') "
                                 f"UNION SELECT manifest_list FROM lake.snapshots('{table.name}')"):
                if not pathlib.Path(path).exists():
                    raise Failure("missing file", f"of {table.name}: {path}")

    def step_drop_all(self):
        require(not self.saved)
        for table in self.live():
            self.drop(table)
        self.delete_files()
        if files := [str(path) for path in (twins.WORK / "hosted").rglob("*") if path.is_file()]:
            raise Failure("files remain", "\n".join(files) + "\n" + self.notices)
        if holds := self.query("TABLE lake_private.snapshot_holds"):
            raise Failure("holds remain", str(holds))

    # Merges

    def rules(self, clone, versions, on_conflict):
        """Returns the calls of merges.sql that may apply, by the name of their rule."""
        rules = {}
        if key := {"key": "k", "ids": "n"}.get(self.identity):
            rules[self.identity] = f"merge_by_key{*versions, key, on_conflict}"
        # Only the history shows that row ids were kept, and a merge can assign new ones.
        if not key or self.identity == "ids" and clone.may_lack_ids:
            require(not self.exists(f"is_ambiguous{versions} x WHERE x"))
            rules["values"] = f"merge_by_value{versions}"
        return rules

    def conflicts(self, clone, call):
        sides = ", ".join(clone.project(f"conflict -> {side}") for side in range(3))
        return self.bag(f"SELECT jsonb_build_array({sides}) FROM {call} WHERE conflict IS NOT NULL")

    def refuse(self, result, obstacle, excuse=None):
        """Ends the step if the merge has failed.  synchronize() shows that it changed nothing."""
        if obstacle and not result.state:
            raise Failure(f"merge is not refused: {obstacle}", str(result.rows))
        if self.saved and "shares its uncommitted changes" in (result.message or ""):
            obstacle, excuse = None, "uncommitted base"
        elif result.state and (result.state != REFUSED or not (obstacle or excuse)):
            raise Failure(f"merge fails with {result.state}", result.message)
        if result.state:
            self.counts[f"{'required' if obstacle else 'permitted'} refusals",
                        obstacle or excuse] += 1
            raise Skip

    def step_merge(self, number, on_conflict, force):
        clone = self.find(number)
        require(clone.base and clone.has_hold)
        source = self.members[clone.base.name]
        base, current, incoming = versions = clone.base.twin, source.twin, clone.twin
        merge = f"SELECT conflicts FROM lake.merge_table('{clone.name}', '{on_conflict}', {force})"
        if source.is_dropped or self.as_base(source).uuid != clone.base.uuid:
            self.refuse(self.try_to(merge), "source is gone")

        rules = self.rules(clone, versions, on_conflict)
        listed = collections.Counter(row[0] for row in self.query(
            "SELECT jsonb_build_array(base, current, incoming) "
            f"FROM lake.conflicts(NULL::{clone.name})", record=True))
        expected = {rule: self.conflicts(clone, call) for rule, call in rules.items()}
        if listed not in expected.values():
            raise Failure("wrong conflicts", difference(expected[self.identity], listed))

        # Without a key, merge_table.py has the exact rules for these excuses.
        result = self.try_to(merge)
        self.refuse(result, first_reason(conflict=listed and on_conflict == "error"),
                    self.identity != "key" and first_reason(
                        possible_duplicate=listed, conditions=not force and current != base))
        self.counts["merged", "added column"] += source.absent != clone.absent
        source.absent = clone.absent = source.absent & clone.absent
        actual = self.read(source)
        rows = {rule: self.bag(f"SELECT {clone.project('result')} FROM {call}")
                for rule, call in rules.items() if expected[rule] == listed}
        rule = min(rows, key=lambda rule: rows[rule] != actual)
        if (actual, int(result.rows[0][0])) != (rows[rule], listed.total()):
            raise Failure("wrong merge", f"{result.rows}\n{difference(rows[rule], actual)}")

        source.twin = clone.twin = self.store(f"SELECT result FROM {rules[rule]}")
        clone.base = self.as_base(source)
        for table in self.members.values():
            if table is source or table.base and table.base.name == source.name:
                table.may_lack_ids = table is not clone
        if incoming != base:
            self.counts.update(("merged", what) for what in (
                self.format, rule, "into a clone" if source.base else "into the original"))
        self.counts["resolved conflicts", on_conflict] += bool(listed)
