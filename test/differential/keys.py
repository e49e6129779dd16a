"""Generates transactions on the tables t and u, which have the same primary key.

There are only KEY_COUNT keys, so that conflicts are frequent.  A heap table checks
the keys of an UPDATE row by row, so no row gets a key that another row of the same
statement gives up.  No statement can fail both for a duplicate and for another reason.
"""
import datetime
import hashlib
import uuid

import transactions
import twins
from transactions import first

KEY_COUNT = 24
EPOCH = datetime.datetime(1970, 1, 1)

# type -> the spellings of its n-th value, partition transforms
TYPES = {
    "integer": (lambda n: [str(n - 3)], ["{}", "bucket(3, {})", "truncate(5, {})"]),
    "bigint": (lambda n: [str((n - 3) * 2 ** 32)], ["bucket(3, {})"]),
    "text": (lambda n: [("", "é", "z" * 40)[n % 3] + "a" * (n // 3)], ["truncate(1, {})", "bucket(2, {})"]),
    "uuid": (lambda n: [(text := str(uuid.UUID(hashlib.md5(bytes([n])).hexdigest()))), text.upper()],
             ["bucket(3, {})"]),
    # Ascending values whose first bit changes, under another name for the type
    "pg_catalog.uuid": (lambda n: [f"{2 ** 31 - 3 + n:08x}{hashlib.md5(bytes([n])).hexdigest()[:24]}"],
                        ["{}", "bucket(3, {})"]),
    "numeric(8, 2)": (lambda n: [f"{n * 1.25 - 5:.2f}", f"{n * 1.25 - 5:.4f}"], ["bucket(3, {})"]),
    "numeric(30, 1)": (lambda n: [f"{(n - 3) * 2 ** 64}", f"{(n - 3) * 2 ** 64}.0"], ["bucket(3, {})"]),
    "date": (lambda n: [f"{EPOCH + datetime.timedelta(9 * (n - 3)):%Y-%m-%d}"], ["month({})", "{}"]),
    "timestamp": (lambda n: [str(EPOCH + datetime.timedelta(n // 2 - 1, 0, n % 2))], ["day({})"]),
    "timestamptz(3)": (lambda n: [f"{EPOCH + datetime.timedelta(n // 2 - 1, 0, n % 2 * 1000)}+00"], ["day({})"]),
    "smallint": (lambda n: [str(n - 3)], ["{}", "bucket(3, {})"]),
    "label": (lambda n: ["é" * (n // 4) + " " * (n % 4)], ["truncate(1, {})", "bucket(2, {})"]),
    "char(8)": (lambda n: [(text := " " * (n % 3) + "a" * (n // 6 + 1) + "!" * (n // 3 % 2)), text + " "],
                ["{}", "truncate(2, {})", "bucket(2, {})"]),
    "letter": (lambda n: [chr(ord("a") + n)], ["{}", "bucket(2, {})"]),
}


class Generator(transactions.Generator):
    def __init__(self, random):
        super().__init__(random)
        self.types = random.choices(sorted(TYPES), k=self.pick(1, 2))
        self.columns = ["k1", "k2"][:len(self.types)]
        self.key = ", ".join(self.columns)
        self.level = None
        self.actions = [self.write] * 4 + [self.read]
        for action in (self.savepoint, self.savepoint, self.merge, self.nested, self.prepared,
                       self.trigger, self.truncate, self.ddl, self.compact, self.setting,
                       self.cursor, self.second):
            self.actions += [action] * self.pick(0, 1, 1)

    def choose_tables(self):
        return {"t": "hosted", "u": self.pick("hosted", "file")}, self.pick("t", "t", "u")

    # Parts of statements

    def table(self):
        return self.favorite if self.chance(0.8) else self.pick("t", "u")

    def texts(self, number):
        parts = [number] if len(self.types) == 1 else divmod(number, 4)
        return [self.pick(*TYPES[name][0](part)) for name, part in zip(self.types, parts)]

    def literals(self, number=None):
        texts = self.texts(self.random.randrange(KEY_COUNT) if number is None else number)
        return ", ".join(f"'{text}'::{name}" for text, name in zip(texts, self.types))

    def numbers(self):
        """Some key numbers, which are seldom repeated."""
        numbers = self.random.sample(range(KEY_COUNT), self.pick(1, 1, 2, 4, 9))
        return numbers + [self.pick(*numbers)] * self.chance(0.15)

    def key_of(self, alias):
        return ", ".join(f"{alias}.{column}" for column in self.columns)

    def values(self, numbers):
        text = "repeat(md5('{}'), 6000)" if self.wide and self.chance(0.3) else "'{}'"
        return "VALUES " + ", ".join(
            f"({self.literals(number)}, {self.random.randrange(9)}, {text.format(self.name('s'))})"
            for number in numbers)

    def condition(self, alias="x."):
        key = self.key_of(alias[:-1])
        return self.pick(f"({key}) = ({self.literals()})", f"({key}) < ({self.literals()})",
                         f"({key}) IN (({self.literals()}), ({self.literals()}))",
                         f"{alias}n % 3 = {self.random.randrange(3)}", f"{alias}n > 6")

    def returning(self):
        return self.pick("", " RETURNING x.*", " RETURNING x.n, x.b", " RETURNING md5(x::text)")

    def on_conflict(self):
        targets = [f"({self.key})", f"({', '.join(reversed(self.columns))})"]
        if self.chance(0.3):
            return f" ON CONFLICT {self.pick('', *targets)} DO NOTHING"
        assignments = self.pick(
            "n = x.n + excluded.n", "n = excluded.n, s = excluded.s, b = excluded.b", "s = DEFAULT",
            f"({self.key}, n) = ROW({self.key_of('excluded')}, 0)", "s = md5(x.s || excluded.s)",
            f"n = (SELECT count(*) FROM {self.table()} y WHERE y.n > excluded.n)")
        where = self.pick("", "", " WHERE x.n < excluded.n", f" WHERE {self.condition()}")
        return f" ON CONFLICT {self.pick(*targets)} DO UPDATE SET {assignments}{where}"

    def insert(self, relation, rows=None):
        return f"INSERT INTO {relation} AS x ({self.key}, n, s) {rows or self.values(self.numbers())}"

    def upsert(self, relation, rows=None):
        return self.insert(relation, rows) + self.on_conflict()

    def change_keys(self, relation):
        old, new = (self.random.sample(range(half, KEY_COUNT, 2), 3) for half in self.pick((0, 1), (1, 0)))
        pairs = ", ".join(f"({self.literals(a)}, {self.literals(b)})" for a, b in zip(old, new))
        names = [f"new_{column}" for column in self.columns]
        assignment = f"SET ({self.key}) = ROW({self.literals()})"
        return self.pick(
            f"UPDATE {relation} x {assignment} WHERE {self.condition()}",
            f"UPDATE {relation} x SET k1 = k1, n = n + 1 WHERE {self.condition()}",
            f"UPDATE {relation} x SET ({self.key}) = ROW({', '.join(names)}) "
            f"FROM (VALUES {pairs}) y ({self.key}, {', '.join(names)}) "
            f"WHERE ({self.key_of('x')}) = ({self.key_of('y')})",
            f"{self.insert(relation, self.values(old[:1]))} ON CONFLICT ({self.key}) DO UPDATE {assignment}")

    def change(self, relation):
        copied = f"SELECT {self.key}, n + 1, s FROM {self.relation()} y WHERE {self.condition('y.')}"
        return self.pick(
            self.insert(relation), self.upsert(relation), self.upsert(relation), self.upsert(relation),
            self.upsert(relation, copied), self.change_keys(relation),
            f"UPDATE {relation} x SET n = n + 1 WHERE {self.condition()}",
            *[f"DELETE FROM {relation} x WHERE {self.condition()}"] * 2)

    def query(self):
        return self.pick(f"SELECT * FROM {self.relation()} x WHERE {self.condition()}",
                         f"SELECT * FROM {self.relation()}", f"SELECT count(*) FROM {self.relation()}")

    # Actions

    def read(self):
        return first(self.query())

    def write(self):
        table = self.table()
        if twins.major_version() >= 19 and self.chance(0.15):
            where = self.pick("", "", " WHERE x.n < excluded.n")
            return self.guarded(f"{self.insert(self.relation())} ON CONFLICT ({self.key}) "
                                f"DO SELECT{where} RETURNING x.*, old.n")
        if self.chance(0.7):
            return self.guarded(self.change(self.relation()) + self.returning())
        lines = "|".join(",".join(f'"{text}"' for text in self.texts(number)) for number in self.numbers())
        deleted = f"WITH gone AS (DELETE FROM {table} x WHERE {self.condition()} RETURNING {self.key}, n, s)"
        return self.guarded(self.pick(
            f"COPY {table} ({self.key}) FROM STDIN (FORMAT csv) -- {lines}",
            f"{deleted} {self.pick(self.insert, self.upsert)(self.table(), 'TABLE gone')}",
            f"WITH changed AS ({self.upsert(table)} RETURNING x.*) TABLE changed UNION ALL TABLE {table}",
            f"WITH unread AS ({self.upsert('t')}) {self.upsert('u')}",
            f"INSERT INTO {table} (n) VALUES (1) {self.pick('', 'ON CONFLICT DO NOTHING')}",
            f"{self.insert(table)} ON CONFLICT (n) DO NOTHING"))

    def merge(self):
        numbers = self.numbers()
        matched = self.pick("DELETE", "DO NOTHING", "UPDATE SET n = x.n + y.n")
        if len(set(numbers)) < len(numbers):
            matched = "DO NOTHING"
        elif len(numbers) == 1 and self.chance(0.5):
            matched = f"UPDATE SET ({self.key}) = ROW({self.literals()})"
        return self.guarded(
            f"SELECT run_merge($$MERGE INTO {self.table()} x USING ({self.values(numbers)}) y ({self.key}, n, s) "
            f"ON ({self.key_of('x')}) = ({self.key_of('y')}){self.pick('', '', ' AND x.n > 2')} "
            f"WHEN MATCHED THEN {matched} WHEN NOT MATCHED THEN INSERT ({self.key}, n, s) VALUES (y.*)$$)")

    def nested(self):
        table, run = self.table(), self.pick("run", "run_and_undo")
        inner = f"{run}($${self.change(table)}$$)"
        return self.guarded(self.pick(
            f"SELECT {inner} FROM generate_series(1, 2)",
            self.pick(self.insert, self.upsert)(table, f"VALUES ({self.literals()}, {inner}, 'outer')"),
            f"DO $do$ BEGIN {self.insert(table)}; EXCEPTION WHEN unique_violation THEN "
            f"{self.upsert(table)}; END $do$"))

    def prepared(self):
        name = self.pick("insert", "upsert", "delete")
        return self.guarded(f"EXECUTE {self.favorite}_{name}({self.literals()})")

    def trigger(self):
        name, table = self.pick("one", "other"), self.table()
        events, level, function = self.pick(
            ("BEFORE INSERT OR UPDATE", "ROW", "change_row"),
            ("BEFORE INSERT OR UPDATE OR DELETE", "ROW", "audit_row"),
            ("AFTER INSERT OR UPDATE OR DELETE", "ROW", "audit_row"),
            (f"{self.pick('BEFORE', 'AFTER')} INSERT OR UPDATE", "STATEMENT", "audit_row"),
            ("AFTER UPDATE OF n", "ROW", "audit_row"),
            (f"BEFORE {self.pick('INSERT', 'UPDATE')}", "ROW WHEN (NEW.n % 3 = 1)", "skip_row"))
        if self.chance(0.3):
            return first(f"DROP TRIGGER IF EXISTS {name} ON {table}")
        return first(f"CREATE OR REPLACE TRIGGER {name} {events} ON {table} "
                     f"FOR EACH {level} EXECUTE FUNCTION {function}()")

    def truncate(self):
        table = self.table()
        return self.guarded(self.pick("TRUNCATE ", "DELETE FROM ") + table, self.insert(table))

    def ddl(self):
        table = self.table()
        alter = f"ALTER TABLE {table}"
        insert = f"INSERT INTO {table} VALUES ({self.literals()}) {self.pick('', 'ON CONFLICT DO NOTHING')}"
        return self.guarded(*self.pick(
            [f"{alter} RENAME k1 TO renamed", insert, f"{alter} RENAME renamed TO k1"],
            [f"{alter} ADD extra integer DEFAULT 7", self.upsert(table), f"TABLE {table}", f"{alter} DROP extra"],
            [f"{alter} ALTER k1 DROP NOT NULL"]))

    def compact(self):
        return [f"first lake: SELECT lake.rewrite_data_files('{self.table()}', "
                """options => '{"rewrite-all": "true"}')"""]

    def cursor(self):
        name = self.name("unordered")
        self.cursors.append(name)
        return first(f"DECLARE {name} NO SCROLL CURSOR FOR {self.query()}")

    def second(self):
        """With an older snapshot, the two databases report a duplicate differently."""
        return [f"second: {self.change(self.table())}"] if self.level in (None, "READ COMMITTED") else []

    # Scripts

    def transaction(self):
        self.level = self.pick(*["READ COMMITTED"] * 3, "REPEATABLE READ", "SERIALIZABLE")
        self.cursors = []
        lines = first(f"BEGIN ISOLATION LEVEL {self.level}") + self.block(9)
        lines += first(*(f"FETCH ALL FROM {name}" for name in self.cursors))
        self.level = None
        return lines + first(self.pick(*["COMMIT"] * 5, "ROLLBACK"), f"TABLE {self.favorite}")

    def create(self, table, server):
        column, name = self.pick(*zip(self.columns, self.types))
        options = f"format_version '{self.pick(2, 3)}', properties {self.properties()}"
        if self.chance(0.5):
            options += f", partition_by '{self.pick('b', 'bucket(2, n)', *TYPES[name][1]).format(column)}'"
        columns = "".join(f"{column} {name} NOT NULL, " for column, name in zip(self.columns, self.types))
        is_managed = server == "hosted" and self.chance(0.5)
        return [f"second: {sql}" for sql in (
            f"CALL create_keyed_table('{table}', $${columns}n integer DEFAULT 4, s text DEFAULT 'new', "
            f"b boolean DEFAULT true$$, '{self.key}', '{server}', $${options}$$, {is_managed})",
            f"CREATE VIEW {table}_view AS SELECT b, s, n, {self.key} FROM {table} WHERE n <> 1",
            self.insert(table, self.values(self.random.sample(range(KEY_COUNT), 8))))]

    def script(self):
        table, types = self.favorite, ", ".join(self.types)
        parameters = ", ".join(f"${number + 1}" for number in range(len(self.types)))
        row = f"VALUES ({parameters}, 5, 'prepared')"
        # Conflict targets and USING iceberg need the library's hooks.
        lines = [f"{session} lake: LOAD 'lakefdw'" for session in ("first", "second")]
        lines += self.create("t", self.servers["t"]) + self.create("u", self.servers["u"]) + first(
            f"PREPARE {table}_insert({types}) AS {self.insert(table, row)}",
            f"PREPARE {table}_upsert({types}) AS {self.upsert(table, row)} RETURNING x.n",
            f"PREPARE {table}_delete({types}) AS DELETE FROM {table} WHERE ({self.key}) = ({parameters})")
        if self.wide:
            lines += first(transactions.SETTINGS[0])
        for _ in range(10):
            lines += self.transaction()
            lines += self.pick([], self.second(), first(self.change(self.relation())))
        return lines + [f"second: TABLE {name}" for name in ("t", "u", "audit")]


def script(random):
    return Generator(random).script()
