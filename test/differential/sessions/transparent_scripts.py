"""Interleaves an application on the transparent table m with the work of tiering.

The sessions "owner" and "tenant" are the application, and row-level security limits the latter.
"reporter" keeps old snapshots, "racer" changes rows during their eviction, "mover" refreshes the
mirror, and "admin" runs DDL.  transparent.py describes the lines.
"""
import itertools

from .mirror_lines import AGES, BOUNDS
from .preferences import Preferences
from .untiered import HOT_DAYS

STEPS = 120
LEVELS = ["", " ISOLATION LEVEL REPEATABLE READ", " ISOLATION LEVEL SERIALIZABLE"]
KEEP_LOCAL = [200, 130, 90, 30]     # in days; a script goes from left to right
RECENT = f"at > ago({HOT_DAYS})"    # No cold row satisfies this,
FOREIGN = "tenant = 2"              # and the tenant sees no row that satisfies this.
CONSTRAINTS = ["CHECK (v < 2)", "UNIQUE (tenant, v, at)", "UNIQUE (id, v, at)", "FOREIGN KEY (v) REFERENCES versions"]
REFRESH = "CALL lake.refresh_mirrors()"
# kind of line -> probability of a pause, injection points
POINTS = {"change": (0.3, ["cold-rows-checked"]),
          "lock": (0.3, ["cold-rows-checked"]),
          "maintain": (0.3, ["mirror-refresh", "mirror-evict", "mirror-drop", "before-swap"])}


def with_twin(rows, condition):
    """One statement that returns some rows of m, and those of the twin that they should equal."""
    return (f"SELECT 'm', to_jsonb(r) FROM ({rows}) r "
            f"UNION ALL SELECT 'twin', to_jsonb(twin) FROM twin WHERE {condition}")


def first_rows(joined, condition, order):
    """Likewise, for the first rows in some order.  "@" stands for the table."""
    rows = f"SELECT e.* FROM {joined} WHERE {condition} ORDER BY {order}"
    return " UNION ALL ".join(f"SELECT '{table}', to_jsonb(r) FROM ({rows.replace('@', table)}) r" for table in ("m", "twin"))


ALL_ROWS = with_twin("TABLE m", "true")


class TransparentScript:
    def __init__(self, random, layout):
        self.random = random
        self.choice = Preferences(random)
        self.layout = layout
        self.rows = 0           # the number of ids that have been used
        self.step = 0

    def setup(self):
        definition = f"CREATE TABLE m (id integer, at {self.choice('date', 'timestamptz')}, tenant integer, v integer"
        if self.layout == "plain":
            tables = [f"{definition}, PRIMARY KEY (id))"]
        else:
            tables = [f"{definition}, PRIMARY KEY (id, at)) PARTITION BY RANGE (at)",
                      "CREATE TABLE m_d PARTITION OF m DEFAULT", *map(self.partition, range(len(BOUNDS) - 1))]
        yield "create: " + "; ".join([*tables, "CALL create_twin()", "SELECT lake.mirror('m', 'hosted')"])
        yield f"owner source: {self.insert('owner', 16)}"
        yield f"admin migrate: {self.policy(self.random.random() < 0.8)}"
        yield "tenant: SET ROLE tenant"
        for name in "owner", "tenant", "reporter":
            yield f"{name}: SET plan_cache_mode = force_generic_plan; PREPARE all_rows AS {ALL_ROWS}"

    @staticmethod
    def partition(number):
        old, new = BOUNDS[number:number + 2]
        return f"CREATE TABLE m_{number} PARTITION OF m FOR VALUES FROM (ago({old})) TO (ago({new}))"

    # ---- the application ----

    def insert(self, name, count):
        """Most of the rows are late.  No key is used twice; storm.py tests that."""
        rows = []
        for _ in range(count):
            age = self.random.choice(AGES + ["NULL"] * (self.layout == "plain"))
            tenant = 1 if name == "tenant" else self.random.choice([1, 1, 2])
            rows.append(f"({self.rows}, ago({age}), {tenant}, 0)")
            self.rows += 1
        return f"INSERT INTO m (id, at, tenant, v) VALUES {', '.join(rows)}"

    def condition(self):
        """Favors the latest rows, which are hot until the next eviction."""
        latest = self.rows - 1 - self.random.randrange(3)
        return self.random.choice([
            f"id = {latest}", f"id >= {latest}", f"id = {self.random.randrange(self.rows)}", RECENT, FOREIGN, "true",
            f"at {self.choice('<', '=', '>=')} ago({self.random.choice(AGES)})"])

    def table(self):
        """Returns a name for some rows of m, and the condition that those rows satisfy."""
        if self.layout == "plain":
            return "ONLY m", "true"
        number = self.random.randrange(len(BOUNDS) - 1)
        old, new = BOUNDS[number:number + 2]
        return f"{self.random.choice(['', 'ONLY '])}m_{number}", f"at >= ago({old}) AND at < ago({new})"

    def other_name(self, _):
        """The tenant has no privileges on partitions, so only the owner does this."""
        table, bounds = self.table()
        condition = self.condition()
        rows, expected = f"{table} WHERE {condition}", f"{bounds} AND {condition}"
        return self.random.choice([
            ("read", with_twin(f"SELECT * FROM {rows}", expected)),
            ("lock", with_twin(f"SELECT * FROM {rows} FOR UPDATE", expected) + f" -- {expected}"),
            ("change", f"UPDATE {table} SET v = v + 1 WHERE {condition} -- {expected}"),
            ("change", f"DELETE FROM {rows} -- {expected}")])

    def read(self, _):
        condition = self.condition()
        joined = self.random.choice(["@ e", "@ e JOIN versions USING (v)", "@ e LEFT JOIN versions w ON w.v = e.tenant AND w.v > 1"])
        order = f"id {self.random.choice(['', 'DESC', 'DESC'])} LIMIT {self.random.randint(1, 4)}"
        return "read", self.choice(
            first_rows(joined, condition, order),
            "EXECUTE all_rows", with_twin("SELECT * FROM m WHERE pause()", "true"),
            with_twin(f"SELECT * FROM m WHERE {condition}", condition),
            with_twin(f"SELECT m.* FROM (SELECT id FROM m WHERE {condition}) keys JOIN m USING (id)", condition))

    def lock(self, _, condition=None):
        condition = condition or self.condition()
        strength = self.choice("UPDATE", "NO KEY UPDATE", "SHARE", "KEY SHARE")
        return "lock", with_twin(f"SELECT * FROM m WHERE {condition} FOR {strength}", condition) + f" -- {condition}"

    def change(self, _, condition=None):
        condition = condition or self.condition()
        # Unless MERGE reads a column, its join also matches the rows of other tenants.
        merge = f"MERGE INTO m USING (SELECT) s ON v >= 0 AND {condition} WHEN MATCHED THEN"
        return "change", self.random.choice([
            f"UPDATE m SET v = v + 1 WHERE {condition}",
            f"UPDATE m SET v = v + 1, at = ago({self.random.choice(AGES)}) WHERE {condition}",
            f"UPDATE m SET v = v + 1 WHERE id IN (SELECT id FROM m WHERE {condition})",
            f"DELETE FROM m WHERE {condition}",
            f"{merge} {self.choice('UPDATE SET v = v + 1', 'DELETE')}"]) + f" -- {condition}"

    def add(self, name):
        return "source", self.insert(name, self.choice(1, 2, 3))

    def erase(self, _):
        return "source", (f"WITH c AS (DELETE FROM m_lake WHERE id % 7 = {self.random.randrange(7)} RETURNING *) "
                          "SELECT record_row(-1, to_jsonb(c)) FROM c")

    def application(self, name):
        """Yields the kinds and statements of one session without end."""
        weights = {self.read: 4, self.change: 4, self.lock: 1.5, self.add: 3}
        if name == "owner":
            weights |= {self.erase: 0.4, self.other_name: 4}
        while True:
            length = self.random.choice([0, 1, 2, 3])
            if length:
                # The snapshot is taken before the table is locked.
                yield "", f"BEGIN{self.random.choice(LEVELS)}"
                yield "source", "SELECT"
            for method in self.random.choices(list(weights), weights.values(), k=length or 1):
                yield method(name)
            if length:
                yield "", "COMMIT"

    def reporter(self):
        while True:
            yield "", f"BEGIN{self.random.choice(LEVELS[1:])}"
            yield "source", "SELECT"
            yield self.read("reporter")
            yield "", "COMMIT"

    def race(self):
        """Yields lines that evict late rows after a statement has found them hot."""
        condition = f"id BETWEEN {self.rows} AND {self.rows + 2}"
        yield f"racer source: {self.insert('racer', 3)}"
        kind, sql = self.choice(self.change, self.change, self.lock)("racer", condition)
        yield from (f"racer {kind} @cold-rows-checked: {sql}", f"mover maintain: {REFRESH}", "resume:")

    # ---- tiering ----

    def policy(self, is_transparent):
        days = KEEP_LOCAL[self.step * len(KEEP_LOCAL) // STEPS]
        return f"SELECT lake.set_tiering('m', 'at', '{days} days', transparent => {str(is_transparent).lower()})"

    def migrations(self):
        """Returns the commands of a few transactions, after which the table is transparent."""
        number = self.random.randrange(len(BOUNDS) - 2)
        table, bounds = self.table()
        constraint = self.random.choice(CONSTRAINTS)
        options = [[self.policy(True), f"LOCK m; CALL truncate_with_twin('{table}', '{bounds}')"],
                   [self.policy(True), f"LOCK m; CALL check_constraint('{constraint}'); CALL check_keys()"],
                   [self.policy(True)],
                   ["SELECT lake.stop_tiering('m')", self.policy(True)],
                   ["SELECT lake.set_tiering('m', transparent => false)", self.policy(True)],
                   ["ALTER TABLE m ADD c0 integer DEFAULT 3", self.choice("ALTER TABLE m DROP c0", self.policy(True))],
                   [self.choice("CREATE INDEX ON m (v)", "ALTER POLICY own ON m USING (1 = tenant)"), self.policy(True)]]
        if self.layout != "plain":
            options.append([f"DROP TABLE m_{number}; CALL require_tiering()",
                            f"{self.partition(number)}; CALL report_changes('m_{number}')"])
        return self.random.choice(options)

    def administrator(self):
        while True:
            for sql in self.migrations():
                if self.random.random() < 0.3:
                    yield from (("", "BEGIN"), ("migrate", sql), ("", "COMMIT"))
                else:
                    yield "migrate", sql

    def point(self, kind, sql):
        probability, points = (0.8, ["statement"]) if "pause()" in sql else POINTS.get(kind, (0, []))
        return "@" + self.random.choice(points) if self.random.random() < probability else ""

    def lines(self):
        yield from self.setup()
        sessions = {"owner": self.application("owner"), "tenant": self.application("tenant"),
                    "reporter": self.reporter(), "mover": itertools.repeat(("maintain", REFRESH)),
                    "admin": self.administrator()}
        resume_at = -1
        for self.step in range(STEPS):
            if self.step > resume_at and self.random.random() < 0.03:
                yield from self.race()
            name, = self.random.choices(list(sessions), [4, 4, 1.5, 4 if self.step <= resume_at else 1, 1.5])
            kind, sql = next(sessions[name])
            point = self.point(kind, sql) if self.step > resume_at else ""
            yield " ".join(filter(None, (name, kind, point))) + f": {sql}"
            if point:
                resume_at = self.step + self.random.randint(1, 4)
            if self.step == resume_at:
                yield "resume:"
        yield "check:"
