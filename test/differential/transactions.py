"""Generates scripts of random transactions; twins.py describes the format.

The tables are t (hosted catalog), u (hosted or file catalog), p (partitioned,
with two lake partitions and a heap partition) and w (created and dropped by
transactions).  Dependent objects are named after their table, as in t_view.

No statement's result may depend on the plan or on the order of rows.  The
generator does not track what was rolled back: a statement that has become
invalid must fail alike in both databases.
"""
import json

import plans

COLUMNS = "id, n, m, s, d, f, ts, b, a, c, pad, e, j, span, q"
LITERALS = {
    "id": [str(value) for value in range(0, 40, 3)],
    "n": ["-2", "0", "1", "4", "NULL"],
    "m": ["0", "2", "3", "2.5"],
    "s": ["''", "'a'", "'ab'", "'é/%'", "repeat('z', 40)", "NULL"],
    "d": ["-5", "0", "2.5", "1.255", "12.5"],
    "f": ["0", "1.5", "'NaN'", "'Infinity'", "'-Infinity'"],
    "ts": ["'1970-01-01'", "'1969-12-31 09:00'", "date '1970-01-02'"],
    "b": ["true", "false"],
    # These are stored as strings, which compare differently from the values.
    "e": ["'low'", "'medium'", "'high'"],
    "j": ["'9'", "'10.0'", "'null'", "NULL"],
    "span": ["'1 day'", "'36 hours'", "'-1 mon'"],
    "q": ["9", "10", "10.00", "'NaN'"],
}
PARTITIONING = ["m", "s", "b, bucket(2, id)", "truncate(10, id)", "day(ts)", "truncate(1, s)",
                "bucket(3, d)", "truncate(3, n)", "month(ts)", "c.x", "f"]
SETTINGS = [
    "SET lakefdw.write_memory = '1MB'", "RESET lakefdw.write_memory",
    "SET lakefdw.metadata_cache = 0", "SET plan_cache_mode = force_generic_plan",
    "SET enable_hashjoin = off; SET enable_mergejoin = off; SET enable_material = off",
    "SET enable_nestloop = off", "SET enable_partitionwise_aggregate = on",
    "SET LOCAL parallel_setup_cost = 0; SET LOCAL parallel_tuple_cost = 0; "
    "SET LOCAL min_parallel_table_scan_size = 0",
    "SET LOCAL lakefdw.write_lock = 'table'", "DISCARD PLANS",
]
FAVOR_VECTORS = "; ".join(f"SET {setting}" for setting in
                          [*plans.EXPENSIVE_ROWS, *plans.HASH_ONLY, plans.REPORT, plans.NESTED])


def first(*statements):
    return [f"first: {sql}" for sql in statements]


class Generator:
    """Each script gets a different mix of features, so that rare ones combine.
    """

    def __init__(self, random):
        self.random = random
        self.servers, self.favorite = self.choose_tables()
        self.wide = self.chance(0.3)
        self.concurrent = self.chance(0.6)
        self.cursors = []
        self.serial = 0
        self.depth = 0
        self.actions = [self.write] * 3 + [self.read, self.merge]
        for action in (self.savepoint, self.savepoint, self.cursor, self.cursor, self.nested,
                       self.failing, self.prepared, self.ddl, self.trigger, self.role,
                       self.setting, self.new_table, self.metadata, self.truncate):
            self.actions += [action] * self.pick(0, 0, 0, 1, 2)
        if self.concurrent:
            self.actions += [self.second] * self.pick(2, 5)
        elif self.ddl not in self.actions:
            self.actions += [self.history] * self.pick(1, 2)

    def choose_tables(self):
        """Returns the server of each lake table, and the table to use most."""
        return ({"t": "hosted", "u": self.pick("hosted", "file"), "p_low": "hosted", "p_high": "hosted"},
                self.pick("t", "t", "u", "p"))

    def external_tables(self):
        """Their catalogs have no snapshots, so they are pinned when first read."""
        return [table for table, server in self.servers.items() if server != "hosted"]

    def pick(self, *choices):
        return self.random.choice(choices)

    def chance(self, probability):
        return self.random.random() < probability

    def name(self, prefix):
        self.serial += 1
        return f"{prefix}{self.serial}"

    # Parts of statements

    def table(self):
        return self.favorite if self.chance(0.7) else self.pick("t", "u", "p")

    def lake_table(self):
        table = self.table()
        return self.pick("p_low", "p_high") if table == "p" else table

    def relation(self):
        return self.table() + ("_view" if self.chance(0.15) else "")

    def properties(self):
        properties = {}
        for command in "update", "delete", "merge":
            properties[f"write.{command}.mode"] = self.pick("copy-on-write", "merge-on-read")
            properties[f"write.{command}.isolation-level"] = self.pick("serializable", "snapshot")
        if self.chance(0.2):
            properties["commit.manifest.min-count-to-merge"] = "2"
        if self.chance(0.2):
            properties["write.metadata.metrics.default"] = self.pick("none", "truncate(1)")
        # With many plain pages, copy-on-write copies those that keep their rows.
        if properties["write.update.mode"] == properties["write.delete.mode"] == "copy-on-write":
            properties |= {"write.parquet.page-row-limit": "2", "write.parquet.dict-size-bytes": "0"}
        return f"'{json.dumps(properties)}'"

    def options(self):
        options = f"format_version '{self.pick(2, 3)}', properties {self.properties()}"
        if self.chance(0.5):
            options += f", partition_by '{self.pick(*PARTITIONING)}'"
        return f"$${options}$$"

    def condition(self, alias=""):
        if self.chance(0.25):
            return (f"{self.pick('', '', 'NOT ')}({self.condition(alias)} "
                    f"{self.pick('AND', 'OR')} {self.condition(alias)})")
        column = self.pick("id", *LITERALS)
        one, other = self.random.sample(LITERALS[column], 2)
        return alias + self.pick(
            f"{column} = {one}", f"{column} {self.pick('<', '<=', '>', '>=', '<>')} {one}",
            f"{column} {self.pick('IN', 'IN', 'NOT IN')} ({one}, {other})",
            f"id % 5 = {self.random.randrange(5)}", f"id = {self.random.randrange(40)}",
            self.pick(f"{column.replace('id', 'n')} IS NULL", "s LIKE 'a%'", "a[1] > 20", "c IS NULL"))

    def assignments(self, relation):
        column = self.pick("s", "d", "f", "ts", "b", "e", "j", "span", "q")
        choices = ["n = x.n + 1", self.pick("m = x.n", "m = DEFAULT"),
                   f"{column} = {self.pick(*LITERALS[column])}",
                   self.pick("c.x = x.id", "c = NULL", "a[1] = x.m", "a = x.a || x.id")]
        if self.wide:
            choices.append("pad = repeat(md5(x.id::text), 1500)")
        # PostgreSQL cannot move a row out of a foreign partition.
        if not relation.startswith("p"):
            choices.append("id = (x.id + 7) % 40")
        return ", ".join(self.random.sample(choices, self.pick(1, 1, 2)))

    def returning(self):
        return self.pick("", "", " RETURNING x.*", " RETURNING x.id, x.d", " RETURNING md5(x::text)")

    def insert(self, relation):
        low = self.random.randrange(200)
        rows = f"sample({low}, {low + self.pick(0, 3, 12)})"
        if self.wide and self.chance(0.4):
            rows = f"sample({low}, {low + 6}, {self.pick(60000, 200000)})"
        elif self.chance(0.2):
            rows = f"{self.relation()} WHERE id % 10 = {low % 10}"
        return f"INSERT INTO {relation} AS x ({COLUMNS}) SELECT {COLUMNS} FROM {rows}"

    def change(self, relation):
        """An INSERT, UPDATE or DELETE whose target has the alias x."""
        update = f"UPDATE {relation} x SET {self.assignments(relation)}"
        delete = f"DELETE FROM {relation} x"
        where = f"WHERE {self.condition('x.')}"
        join = f"{self.relation()} y WHERE x.id = y.{self.pick('id', 'm')} AND {self.condition('y.')}"
        return self.pick(
            self.insert(relation), self.insert(relation), f"{update} {where}", f"{update} {where}",
            f"{delete} {where}", self.pick(f"{update} FROM {join}", update),
            self.pick(f"{update} FROM {join}", f"{delete} USING {join}",
                      f"{delete} WHERE EXISTS (SELECT FROM {join})",
                      f"{delete} {where} AND NOT EXISTS (SELECT FROM {join})"))

    def query(self):
        one, other, where = self.relation(), self.relation(), self.condition("x.")
        return self.pick(
            f"SELECT * FROM {one}", f"SELECT id, n, s FROM {one}",
            f"SELECT * FROM {one} x WHERE {where}", f"SELECT count(*) FROM {one}",
            f"SELECT m, count(*), sum(d), max(s) FROM {one} x WHERE {where} GROUP BY 1",
            f"SELECT x.id, y.c FROM {one} x {self.pick('', 'LEFT ', 'FULL ')}JOIN {other} y "
            f"ON x.n = y.id WHERE {where}",
            f"SELECT g, (SELECT sum(n) FROM {one} WHERE m = g) FROM generate_series(0, 4) g",
            f"SELECT g, stable_value('SELECT sum(id + n) FROM {one}') FROM generate_series(0, 3) g",
            f"SELECT g, (SELECT count(s) FROM {one} x WHERE {where} AND "
            f"id NOT IN (SELECT id FROM {other} WHERE m = g)) FROM generate_series(0, 2) g",
            f"SELECT id, n FROM {one} UNION ALL SELECT id, m FROM {other}")

    # Actions, which return lines of the script

    def guarded(self, *statements):
        """Lets the transaction continue whether or not the statements fail."""
        return first("SAVEPOINT guard", *statements, "SAVEPOINT guard", "ROLLBACK TO guard")

    def read(self):
        if self.chance(0.1):
            return self.guarded(self.pick(
                "SELECT id FROM p TABLESAMPLE BERNOULLI (100)",
                "SELECT tableoid::regclass, id FROM p",
                f"SELECT * FROM {self.table()} WHERE {self.condition()} FOR UPDATE"))
        return first(self.query())

    def write(self):
        table = self.table()
        if self.chance(0.75):
            return first(self.change(self.relation()) + self.returning())
        rows = "|".join(f"{self.random.randrange(40)},{n},copied" for n in range(3))
        return first(self.pick(
            f"COPY {table} (id, n, s) FROM STDIN (FORMAT csv) -- {rows}",
            f"WITH moved AS (DELETE FROM {table} WHERE {self.condition()} RETURNING {COLUMNS}) "
            f"INSERT INTO {self.table()} ({COLUMNS}) TABLE moved",
            f"WITH changed AS ({self.change(table)} RETURNING x.id, x.n) "
            f"TABLE changed UNION ALL SELECT id, n FROM {table}",
            f"MERGE INTO audit USING {table} x ON false WHEN NOT MATCHED AND {self.condition('x.')} "
            "THEN INSERT VALUES ('MERGE', NULL, md5(x::text))",
            f"UPDATE p x SET id = CASE WHEN id BETWEEN 15 AND 19 THEN id + {self.pick(-9, 9)} ELSE id END "
            f"WHERE {self.condition()}{self.returning()}",
            f"WITH added AS ({self.insert(table)}) {self.change(table)}"))

    def merge(self):
        table, low = self.lake_table(), self.random.randrange(200)
        width = 200000 if self.wide and self.chance(0.4) else 0
        rows = self.pick(f"sample({low}, {low + self.pick(0, 3, 12)}, {width})",
                         f"(SELECT z.* FROM (SELECT DISTINCT id FROM {self.relation()}) k, "
                         f"sample(k.id + 3, k.id + 3) z)")
        if self.chance(0.2):
            rows = self.table()
        if table.startswith("p"):
            rows = f"(SELECT * FROM {rows} r WHERE id {'< 15' if table == 'p_low' else '>= 20'})"
        column = self.pick(*LITERALS)
        join = self.pick("x.id = y.id", f"y.id = x.id AND x.{column} = y.{column}",
                         f"x.id = y.id AND {self.condition(self.pick('x.', 'y.'))}",
                         self.pick(f"x.{column} = y.{column}", "x.id + 1 = y.id"))
        clauses = [
            f"MATCHED AND {self.condition('x.')} THEN {self.pick('DELETE', 'DO NOTHING')}",
            f"MATCHED AND {self.condition('y.')} THEN UPDATE SET {self.assignments(table)}",
            f"MATCHED THEN {self.pick('DELETE', 'UPDATE SET s = y.s, c = y.c, pad = y.pad')}",
            f"NOT MATCHED AND {self.condition('y.')} THEN INSERT (id, a[1]) VALUES (y.id, y.n)",
            f"NOT MATCHED THEN INSERT ({COLUMNS}) VALUES (y.*)"]
        clauses = [clause for clause in clauses if self.chance(0.6)] or clauses
        # Before PostgreSQL 17, this is a syntax error in both databases.
        if self.chance(0.15):
            clauses.append(f"NOT MATCHED BY SOURCE AND {self.condition('x.')} THEN " +
                           self.pick("DELETE", f"UPDATE SET {self.assignments(table)}"))
        return self.guarded(f"SELECT run_merge($$MERGE INTO {table} x USING {rows} y ON {join} "
                            f"WHEN {' WHEN '.join(clauses)}$$)")

    def truncate(self):
        table = self.table()
        return self.guarded(self.pick(f"TRUNCATE {table}", f"TRUNCATE {self.lake_table()}",
                                      f"DELETE FROM {table}"), self.insert(table))

    def nested(self):
        table, run = self.table(), self.pick("run", "run", "run_and_undo")
        total = f"'SELECT sum(id + n) % 100 FROM {table}'"
        few = f"id = {self.random.randrange(20)}"
        return self.guarded(self.pick(
            f"SELECT g, {run}($${self.change(table)}$$), stable_value({total}), "
            f"volatile_value({total}) FROM generate_series(1, 2) g",
            f"SELECT id, n, {run}($${self.change(table)}$$) FROM {table} WHERE {few}",
            f"UPDATE {table} SET n = stable_value({total}) WHERE {few} OR id = 30",
            f"UPDATE {table} SET n = {run}('UPDATE {table} SET m = m + 1 WHERE "
            f"{self.pick(few, 'id > 30')}') WHERE {few}",
            f"DELETE FROM {table} WHERE CASE WHEN {few} THEN "
            f"{run}('UPDATE {table} SET m = 1 WHERE {few}') >= 0 END",
            f"INSERT INTO {table} (id, n) SELECT g, {run}($${self.change(table)}$$) + "
            f"volatile_value({total}) FROM generate_series(1, 2) g",
            f"DO $$ DECLARE r record; BEGIN FOR r IN SELECT id FROM {table} WHERE id % 6 = 0 LOOP "
            f"PERFORM {run}('UPDATE {table} SET n = n + 1 WHERE id = ' || r.id); END LOOP; END $$"))

    def failing(self):
        table = self.table()
        return self.guarded(self.pick(
            f"UPDATE {table} SET n = 10 / (id % 9 - 8)",
            f"DELETE FROM {table} WHERE id > 20 RETURNING 1 / m",
            f"INSERT INTO {table} (id) VALUES (1), (30), (NULL)",
            f"COPY {table} (id) FROM STDIN (FORMAT csv) -- 1|30|x",
            f"ALTER VIEW {table}_view SET (check_option = local); {self.change(table + '_view')}; "
            f"ALTER VIEW {table}_view RESET (check_option)",
            "INSERT INTO p_low (id) VALUES (1), (39)", "UPDATE p_low SET id = id + 5"))

    def savepoint(self):
        if self.depth > 2:
            return []
        name, outer = self.name("s"), list(self.cursors)
        self.depth += 1
        lines = first(f"SAVEPOINT {name}") + self.block(3)
        self.depth -= 1
        if self.chance(0.3):
            return lines + first(f"RELEASE {name}")
        self.cursors = outer
        return lines + first(f"ROLLBACK TO {name}")

    def cursor(self):
        name = self.name(self.pick("unordered", "unordered", "ordered"))
        self.cursors.append(name)
        if name.startswith("ordered"):
            return first(f"DECLARE {name} SCROLL CURSOR FOR "
                         f"SELECT id, n, s FROM {self.relation()} ORDER BY 1, 2, 3")
        query = self.query()
        # DECLARE does not open a table that is read only through a function.  So
        # it neither pins a file catalog's table, nor prevents a heap table's
        # TRUNCATE and rewrite, which are not MVCC-safe.
        while "stable_value" in query and ({self.truncate, self.ddl} & set(self.actions) or
                                           self.concurrent and self.external_tables()):
            query = self.query()
        return first(f"DECLARE {name} NO SCROLL CURSOR FOR {query}")

    def fetch(self):
        name = self.pick(*self.cursors)
        count = self.pick(5, "BACKWARD 2", "FIRST") if name.startswith("ordered") else self.pick(1, 2)
        fetch = f"FETCH {count} FROM {name}"
        return self.pick(first(fetch), first("SAVEPOINT fetching", fetch, "ROLLBACK TO fetching"))

    def prepared(self):
        return first(f"EXECUTE {self.favorite}_{self.pick('select', 'insert', 'update', 'delete')}"
                     f"({self.random.randrange(40)})")

    def ddl(self):
        table = self.table()
        alter = f"ALTER TABLE {table}"
        statements = self.pick(
            [f"{alter} RENAME n TO swap; {alter} RENAME m TO n; {alter} RENAME swap TO m"],
            [f"{alter} RENAME spare TO renamed", f"{alter} ADD COLUMN spare integer",
             f"UPDATE {table} SET spare = id"],
            [f"UPDATE {table} SET spare = id", f"{alter} DROP COLUMN spare"],
            [f"{alter} ADD COLUMN {self.pick('spare', 'extra')} integer"],
            [f"{alter} ALTER spare TYPE {self.pick('bigint', 'text', 'smallint')}"],
            [f"{alter} ALTER n SET NOT NULL", f"{alter} ALTER n DROP NOT NULL"],
            [f"{alter} ALTER m SET DEFAULT {self.pick(1, 9)}"],
            [f"{alter} ADD CONSTRAINT small CHECK (n < 4) NOT VALID", self.change(table),
             f"{alter} DROP CONSTRAINT small"],
            [f"{alter} RENAME TO {table}_renamed", f"UPDATE {table}_renamed SET n = 0 WHERE b",
             f"{alter}_renamed RENAME TO {table}"],
            ["ALTER TABLE p DETACH PARTITION p_low", "TABLE p", "DELETE FROM p_low WHERE b",
             "ALTER TABLE p ATTACH PARTITION p_low FOR VALUES FROM (0) TO (15)"],
            [f"CREATE TABLE copied AS TABLE {table}", "TABLE copied", "DROP TABLE copied"],
            [f"ANALYZE {table}"])
        # Whether a cursor keeps a partitioned table in use depends on its plan.
        if self.cursors and any(sql.startswith("ALTER TABLE p ") for sql in statements):
            return []
        return self.guarded(*statements)

    def trigger(self):
        table, when = self.table(), self.pick("BEFORE", "AFTER")
        choices = [("change_row", "BEFORE INSERT OR UPDATE", ""),
                   ("audit_row", f"{when} INSERT OR UPDATE OR DELETE", ""),
                   ("insert_row", f"{when} DELETE", "WHEN (OLD.id % 4 = 0)"),
                   ("insert_row", f"{when} UPDATE", "WHEN (OLD.id % 9 = 0 AND OLD.b)")]
        # The heap locks even the rows that a trigger skips.
        if not self.concurrent:
            choices.append(("skip_row", "BEFORE UPDATE OR DELETE", "WHEN (OLD.id % 3 = 1)"))
        function, events, condition = self.pick(*choices)
        if self.chance(0.3):
            return first(f"DROP TRIGGER IF EXISTS {function} ON {table}")
        return first(f"CREATE OR REPLACE TRIGGER {function} {events} ON {table} "
                     f"FOR EACH ROW {condition} EXECUTE FUNCTION {function}()")

    def role(self):
        privilege = self.pick("SELECT", "SELECT (id, n, s)", "UPDATE (n, m)", "INSERT, DELETE")
        grant = self.pick("GRANT {} ON {} TO reader", "GRANT {} ON {} TO reader",
                          "REVOKE {} ON {} FROM reader").format(privilege, self.relation())
        return first(grant) + self.guarded(
            f"SET LOCAL ROLE {self.pick('reader', 'writer')}", self.query(),
            self.change(self.relation()) + self.returning(), "RESET ROLE")

    def setting(self):
        return first(self.pick(*SETTINGS))

    def new_table(self):
        lines = self.guarded("CALL drop_table('w')") + first("SAVEPOINT creating") + self.guarded(
            f"CALL create_table('w', {self.pick(2, 4)}, 'hosted', {self.options()})",
            self.pick("TRUNCATE w", self.change("w")), self.insert("w"), self.change("w"), "TABLE w")
        return lines + first(self.pick("RELEASE creating", "ROLLBACK TO creating"))

    def metadata_change(self):
        table = self.lake_table()
        return self.pick(
            f"SELECT lake.set_properties('{table}', {self.properties()})",
            f"SELECT lake.create_{self.pick('tag', 'branch')}('{table}', '{self.name('ref')}') "
            f"FROM lake.refs('{table}') WHERE name = 'main'")

    def metadata(self):
        return [f"first lake: {self.metadata_change()}"]

    def history(self):
        table = self.lake_table()
        lines = self.guarded(f"CALL create_tag('{table}')") + self.write()
        use = self.pick(f"TABLE {table}_tag", f"CALL restore_tag('{table}')")
        # A partition may have got rows from the heap, which a rollback refuses to discard.
        if table.startswith("p_"):
            use = f"TABLE {table}_tag"
        return lines + self.guarded(use)

    def second(self):
        table = self.lake_table()
        if self.chance(0.25) and self.servers[table] == "hosted":
            return ["second lake: " + self.pick(
                f"CALL recreate_table('{table}', {self.random.randrange(9)}, {self.options()})",
                f"CALL upgrade_table('{table}')", self.metadata_change())]
        if self.chance(0.15):
            return [f"second: TABLE {table}"]
        # Another foreign table does not share the locks, triggers or defaults.
        if table in ("t", "u") and not {self.ddl, self.trigger} & set(self.actions) and self.chance(0.5):
            # A DELETE can be serialized before an open TRUNCATE; on the heap it waits.
            change = self.insert if self.truncate in self.actions else self.change
            return [f"second: {change(table + '_alias')}{self.returning()}"]
        return [f"second: {self.change(self.table())}{self.returning()}"]

    # Scripts

    def block(self, most):
        lines = []
        for _ in range(self.random.randint(1, most)):
            if self.cursors and self.chance(0.4):
                lines += self.fetch()
            lines += self.pick(*self.actions)()
        return lines

    def transaction(self):
        level = self.pick(*["READ COMMITTED"] * 3, "REPEATABLE READ", "SERIALIZABLE")
        begin = f"BEGIN ISOLATION LEVEL {level}"
        if level != "READ COMMITTED":
            begin += "".join(f"; SELECT count(*) FROM {table}" for table in self.external_tables())
        self.cursors = []
        lines = first(begin) + self.block(9)
        lines += first(*(f"FETCH ALL FROM {name}" for name in self.cursors))
        end = first(self.pick(*["COMMIT"] * 5, "ROLLBACK"))
        if self.chance(0.1):
            end = (first(f"DECLARE unordered NO SCROLL CURSOR WITH HOLD FOR {self.query()}",
                         "FETCH 1 FROM unordered") + self.write() + end +
                   first("FETCH ALL FROM unordered", "CLOSE ALL"))
        return lines + end + first(f"TABLE {self.favorite}")

    def cleanup(self):
        """Deletes every file that lakefdw considers unused."""
        table = self.lake_table()
        return [f"first lake: SELECT lake.expire_snapshots('{table}', now())",
                "first lake: SELECT lake.process_deletions()"]

    def create(self, table, server):
        lines = [f"second: CALL create_table('{table}', 2, '{server}', {self.options()})"]
        if self.chance(0.3):
            lines.append(f"second lake: CALL import_table('{table}', '{server}')")
        return lines

    def schema(self, rows=40):
        """Uses the second connection, so that the first starts without the library."""
        lines = []
        for table, server in self.servers.items():
            lines += self.create(table, server)
        statements = [
            "CREATE TABLE p (LIKE p_low) PARTITION BY RANGE (id)",
            "ALTER TABLE p ATTACH PARTITION p_low FOR VALUES FROM (0) TO (15)",
            "ALTER TABLE p ATTACH PARTITION p_high FOR VALUES FROM (20) TO (40)",
            "CREATE TABLE p_heap PARTITION OF p FOR VALUES FROM (15) TO (20)",
            "ALTER TABLE p ENABLE ROW LEVEL SECURITY; "
            "CREATE POLICY visible ON p USING (id % 4 > 0)"]
        for table in "t", "u", "p":
            low = self.random.randrange(10, 20)
            statements += [
                f"INSERT INTO {table} SELECT * FROM sample({low}, {low + rows - 1})",
                f"CREATE VIEW {table}_view WITH (security_{self.pick('barrier', 'invoker')} = "
                f"{self.pick('on', 'off')}) AS SELECT {COLUMNS} FROM {table} WHERE m <> 1"]
        return lines + [f"second: {sql}" for sql in statements]

    def script(self):
        table = self.favorite
        lines = self.schema() + first(
            f"PREPARE {table}_select(int) AS SELECT id, n, d FROM {table} WHERE id >= $1",
            f"PREPARE {table}_insert(int) AS INSERT INTO {table} (id, n, d) VALUES ($1, 1, 12.5)",
            f"PREPARE {table}_update(int) AS UPDATE {table} SET n = m WHERE id = $1 RETURNING s",
            f"PREPARE {table}_delete(int) AS DELETE FROM {table} WHERE id = $1")
        lines += [f"second: CALL create_alias('{name}', '{self.servers[name]}')"
                  for name in ("t", "u") if self.ddl not in self.actions]
        if self.wide:
            lines += first(SETTINGS[0])
        if self.chance(0.5):
            lines += first(FAVOR_VECTORS)
        for _ in range(10):
            lines += self.transaction()
            if self.chance(0.3):
                lines += self.pick(self.write, self.cleanup)()
        return lines + [f"second: TABLE {name}" for name in ("t", "u", "p", "w", "audit")]


def script(random):
    return Generator(random).script()
