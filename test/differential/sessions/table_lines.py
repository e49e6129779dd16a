"""Generates statements on the lake tables t and u, and on the heap table h.

Methods return a kind of line and its SQL.  The model identifies rows by their values, so
every UPDATE changes v.  A session changes only its own rows of h, since PostgreSQL itself
mixes two instants when it has waited for a heap row.
"""
from .preferences import Preferences

COLUMNS = "id integer, p integer, v integer, s text, unit integer DEFAULT 1, g integer"


class TableLines:
    def __init__(self, random, is_hosted, is_parallel):
        self.random = random
        # A generated column rules out parallel writes.
        self.columns = COLUMNS + ("" if is_parallel else " GENERATED ALWAYS AS (p * 2) STORED")
        self.choice = Preferences(random)
        # A transaction can write only one table outside the hosted catalog.
        self.storage = {"t": "hosted" if is_hosted else self.choice("delta", "delta", "file"),
                        "u": self.choice("hosted", "hosted", "partitioned")}
        self.keyed = {table for table in "tu" if self.storage[table] != "partitioned" and random.random() < 0.75}
        self.sources = ["t", "u", "h"] + self.choice([], ["h_lake"])
        self.keys = self.choice(4, 8)
        self.volatile_share = self.choice(0, 0, 0.15)
        self.publication = None     # the call that would publish the latest write to a branch
        self.serial = 0

    def some(self, *options):
        return [option for option in options if self.random.random() < 0.4]

    def key(self):
        return self.random.randrange(self.keys)

    def value(self):
        self.serial += 1
        return self.serial * 10

    def table(self):
        return self.choice("t", "t", "t", "u")

    def leaf(self):
        table = self.table()
        return "t" if self.storage[table] == "partitioned" else table

    # ---- definitions ----

    def using(self, storage):
        if storage == "delta":
            return "USING delta WITH (%s)" % ", ".join(["server = 'hosted'"] + self.some(
                "partition_by = 'p'", '"delta.enableDeletionVectors" = true', '"delta.checkpointInterval" = 3',
                "\"delta.columnMapping.mode\" = 'name'", '"delta.enableChangeDataFeed" = true'))
        return "USING iceberg WITH (%s)" % ", ".join([f"server = '{storage}'", '"write.wap.enabled" = true'] + self.some(
            f"partition_by = '{self.choice('p', 'bucket(2, id)')}'", "format_version = 3",
            f"\"write.{self.choice('update', 'delete', 'merge')}.mode\" = 'copy-on-write'"))

    def setup(self):
        for table, storage in self.storage.items():
            if storage == "partitioned":
                yield (f"create: CREATE TABLE u ({self.columns}) PARTITION BY LIST (p); "
                       f"CREATE TABLE u_0 PARTITION OF u FOR VALUES IN (0) {self.using('hosted')}; "
                       f"CREATE TABLE u_1 PARTITION OF u DEFAULT {self.using('hosted')}")
            else:
                key = ", PRIMARY KEY (id)" if table in self.keyed else ""
                yield f"create: CREATE TABLE {table} ({self.columns}{key}) {self.using(storage)}"
                if storage != "delta" and self.random.random() < 0.3:
                    yield short_retention(table)
            yield f"a: INSERT INTO {table} (id, p, v, s) {self.values(3)}"
        yield (f"create: CREATE TABLE h (id integer, p integer, v integer, s text{self.choice('', ', PRIMARY KEY (id, p, v)')})" +
               ("; SELECT lake.mirror('h', 'hosted')" if "h_lake" in self.sources else ""))

    def ddl(self, _):
        table, column, unit = self.leaf(), f"c{self.random.randrange(2)}", self.value()
        if self.random.random() < 0.3:
            self.keyed ^= {table}
            return "ddl", f"ALTER TABLE {table} " + (
                "ADD PRIMARY KEY (id)" if table in self.keyed else f"DROP CONSTRAINT {table}_pkey")
        if self.random.random() < 0.3:
            return "ddl", (f"ALTER TABLE {table} ALTER unit TYPE {self.choice('integer', 'bigint')} USING {unit}, "
                           f"ALTER unit SET DEFAULT {unit}")
        return "ddl", self.choice(f"TRUNCATE {self.table()}", *(f"ALTER TABLE {table} {action}" for action in (
            f"ADD {column} integer", f"ADD {column} integer DEFAULT 7", f"DROP {column}", "RENAME c0 TO c1",
            f"ALTER {self.choice('id', 'v')} TYPE bigint", f"ALTER s {self.choice('SET', 'DROP')} NOT NULL",
            f"ADD CONSTRAINT allowed CHECK (id <> {self.key()})", "DROP CONSTRAINT IF EXISTS allowed")))

    # ---- expressions on the row z ----

    def filter(self):
        return self.choice("true", f"z.id = {self.key()}", f"z.id = {self.key()}", f"z.id IN ({self.key()}, {self.key()})",
                           f"z.id {self.choice('<', '>')} {self.key()}", f"z.p = {self.key() % 3}", f"z.v % 3 = {self.key() % 3}")

    def scalar(self):
        return (f"(SELECT {self.choice('count(*)', 'coalesce(sum(v::integer), 0) % 97')} FROM {self.choice(*self.sources)} o"
                f"{self.choice('', '', ' WHERE o.id = z.id')})")

    def condition(self):
        other = self.choice(*self.sources)
        return self.filter() + self.choice(
            "", "", "", f" AND {self.choice('', 'NOT ')}EXISTS (SELECT FROM {other} o WHERE o.id = z.id)",
            f" AND z.id % 2 = {self.scalar()} % 2", " AND (SELECT pause())")

    def values(self, count=None):
        return "VALUES " + ", ".join(
            f"({key}, {self.key() % 3}, {self.value()}, {self.choice(*map(repr, 'wxyz'), 'NULL')})"
            for key in self.random.sample(range(self.keys), count or self.choice(1, 1, 2, 3)))

    def rows(self, excluded=None):
        """A query with distinct keys."""
        other = self.choice(*(source for source in self.sources if source != excluded))
        return self.choice(self.values(), self.values(), (
            f"SELECT (id + {self.key()}) % {self.keys}, min(p), sum(v::integer) % 7 + {self.value()}, min(s) FROM {other} z "
            f"WHERE {self.filter()}{self.choice('', '', ' AND pause()')} GROUP BY 1"))

    # ---- statements ----

    def query(self, _):
        return "", self.choice(
            " UNION ALL ".join(f"SELECT {number}, id, v FROM {source}" for number, source in enumerate(self.sources)),
            f"SELECT *, {self.scalar()} FROM {self.choice(*self.sources)} z WHERE {self.condition()}",
            f"SELECT id, v, {self.scalar()} FROM {self.table()} z WHERE {self.condition()} FOR {self.choice('UPDATE', 'SHARE')}")

    def plain_change(self, table):
        assignment = self.choice("", "", ", s = 'changed'", ", g = DEFAULT", f", id = z.id + {self.value() * 100}",
                                 "" if self.storage[table] == "partitioned" else ", p = (z.p + 1) % 3")
        totals = f"(SELECT id, count(*) FROM {self.choice(*self.sources)} GROUP BY 1) j"
        return self.choice(
            f"INSERT INTO {table} AS z (id, p, v, s) {self.rows(table if table in self.keyed else None)}",
            f"UPDATE {table} z SET v = z.v + 1{assignment} WHERE {self.condition()}",
            f"UPDATE {table} z SET v = z.v + 1 + {self.scalar()} WHERE {self.condition()}",
            f"UPDATE {table} z SET v = z.v + j.count FROM {totals} WHERE j.id = z.id AND {self.filter()}",
            f"DELETE FROM {table} z WHERE {self.condition()}")

    def change(self, session):
        table = self.table()
        sql = self.plain_change(table)
        return "", self.choice(
            sql, sql, f"{sql} RETURNING z.*", f"{sql} RETURNING z.id, {self.scalar()}", f"SELECT run($${sql}$$)",
            f"DEALLOCATE ALL; PREPARE q AS {sql}; EXECUTE q",
            f"WITH c AS ({sql} RETURNING z.id) INSERT INTO h SELECT DISTINCT id, {session}, {self.value()} FROM c",
            f"WITH c AS (INSERT INTO h SELECT DISTINCT id, {session}, {self.value()} FROM {table}) {sql}",
            f"SELECT run($$MERGE INTO {table} z USING ({self.rows()}) o (id, p, v, s) ON z.id = o.id "
            f"WHEN MATCHED AND {self.filter()} THEN DELETE WHEN MATCHED THEN UPDATE SET v = z.v + o.v "
            "WHEN NOT MATCHED THEN INSERT (id, p, v, s) VALUES (o.id, o.p, o.v, o.s)$$)")

    def load(self, _):
        """An INSERT that parallel workers can run.  A small lake table by itself would not get any."""
        rows = (f"SELECT id, p, v, s FROM {self.choice(*self.sources)} UNION ALL "
                "SELECT -1, p, v, s FROM h")
        return "", (f"INSERT INTO {self.leaf()} (id, p, v, s) SELECT id + {self.keys * self.random.randint(2, 9)}, p, "
                    f"v + {self.value()}, s FROM ({rows}) AS loaded WHERE id < {self.keys}")

    def upsert(self, _):
        table = self.leaf()
        rows, action = self.rows(table), "DO NOTHING"
        if self.random.random() < self.volatile_share:
            call = f"volatile_value('SELECT {self.choice('count(*)', 'coalesce(max(id), 0) + 1')} FROM {table}')"
            rows = f"SELECT {self.choice(call, 'n')}, 0, {self.value()} + {call}, 'x' FROM generate_series(1, 3) n"
        elif table in self.keyed:
            update = "(id) DO UPDATE SET v = z.v + excluded.v"
            action = self.choice("(id) DO NOTHING", "(id) DO NOTHING", update, f"{update}, p = excluded.p",
                                 f"{update} WHERE {self.filter()}")
        return "", f"INSERT INTO {table} AS z (id, p, v, s) {rows} ON CONFLICT {action} RETURNING id, to_jsonb(z)"

    def heap_change(self, session):
        return "", self.choice(*2 * [f"INSERT INTO h VALUES ({self.key()}, {session}, {self.value()}, 'x')"],
                               f"UPDATE h z SET s = {self.scalar()} WHERE p = {session}",
                               f"DELETE FROM h z WHERE p = {session} AND {self.condition()}")

    def branch(self, session):
        table = self.leaf()
        if self.storage[table] == "delta":
            return self.change(session)
        setting, name = self.choice("branch", "branch", "wap_id"), f"load{self.value()}"
        sql = self.choice(*2 * [f"INSERT INTO {table} (id, p, v, s) {self.values()}"],
                          f"UPDATE {table} z SET v = v + 1 WHERE {self.filter()}")
        sql = f"SET lakefdw.{setting} = '{name}'; {sql}; RESET lakefdw.{setting}"
        if setting == "wap_id":
            self.publication = f"SELECT lake.publish_changes('{table}', '{name}')"
            return "branch", sql
        self.publication = self.choice(f"SELECT lake.fast_forward('{table}', 'main', '{name}')",
                                       f"SELECT lake.merge_branch('{table}', '{name}')",
                                       f"SELECT lake.cherrypick_snapshot('{table}', ref => '{name}')")
        return "branch", f"SELECT lake.create_branch('{table}', '{name}'); {sql}"

    def history(self, _):
        if self.publication and self.random.random() < 0.7:
            call, self.publication = self.publication, None
            return "history", call
        table = self.leaf()
        version = f"'{table}', snapshot('{table}', {self.random.randrange(5)})"
        calls = [f"SELECT lake.{name}_snapshot({version})" for name in ("rollback_to", "set_current", "cherrypick", "revert")]
        action = self.choice("skip", "match", "overwrite")
        calls.append(f"SELECT lake.revert_snapshot({version}, on_conflict => '{action}')")
        if self.storage[table] != "delta":
            calls += [f"CALL add_file('{table}', '{self.storage[table]}', 'SELECT id + {self.key()} AS id, p, "
                      f"v + {self.value()} AS v, s, unit, g FROM {table} ORDER BY 1, 2, 3 LIMIT 1')"]
        return "history", self.choice(*calls)

    def maintenance(self, _):
        table = self.leaf()
        commands = maintenance_commands(self.random, table) + [f"SELECT lake.lock_table('{table}')", f"VACUUM {self.table()}"]
        if self.storage[table] != "delta":
            commands += [f"SELECT lake.rewrite_manifests('{table}')", f"SELECT lake.rewrite_position_delete_files('{table}')",
                         f"ALTER TABLE {table} OPTIONS (partition_by '{self.choice('', 'p', 'bucket(3, id)')}')"]
        return "maintain", self.choice(*commands)


def short_retention(table):
    """Returns a line without which snapshots are too young for routine maintenance to expire."""
    return (f"a maintain: SELECT lake.set_properties('{table}', "
            """'{"history.expire.max-snapshot-age-ms": "1", "history.expire.min-snapshots-to-keep": "1"}')""")


def maintenance_commands(random, table):
    return [*2 * [f"SELECT lake.rewrite_data_files('{table}', options => '{{\"rewrite-all\": true}}')"],
            f"SELECT lake.expire_snapshots('{table}', older_than => now(), retain_last => {random.randint(1, 3)})",
            "SELECT lake.process_deletions()", f"CALL lake.maintain('{table}')", f"ANALYZE {table}",
            "CALL lake.refresh_mirrors()"]
