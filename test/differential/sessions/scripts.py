"""Interleaves the transactions of two to four sessions.  runner.py describes the lines.

Each script has its own mix of statements, in which some kinds are frequent and others are
rare.  That reaches long chains of related statements, which an even mix would break up.
"""
import plans
from .mirror_lines import MirrorLines
from .table_lines import TableLines

STEPS = 90
LEVELS = 4 * [""] + 2 * [" ISOLATION LEVEL REPEATABLE READ"] + [" ISOLATION LEVEL SERIALIZABLE"]
SETTINGS = ["lakefdw.write_lock = 'table'", "lakefdw.use_mirrors = on; SET cpu_tuple_cost = 10",
            "lakefdw.enable_vectorized = off", "cpu_operator_cost = 10"]
PARALLEL = ["max_parallel_workers_per_gather = 2", "parallel_setup_cost = 0", "min_parallel_table_scan_size = 0",
            "parallel_leader_participation = off", plans.REPORT_WRITERS]
# part of a statement -> probability of a pause, injection points
POINTS = {"pause()": (0.8, ["statement"]),
          "AS loaded": (0.3, ["worker-written"]),
          "refresh_mirrors": (0.5, ["mirror-refresh", "mirror-evict", "mirror-evict", "mirror-drop", "before-swap"]),
          "rewrite_data_files": (0.5, ["rewrite-planned", "rewrite-written", "before-put"]),
          "lake.maintain": (0.5, ["maintenance-prepared", "maintenance-locked"]),
          "COMMIT": (0.15, ["before-put", "after-put", "before-swap"])}


class Script:
    def __init__(self, random, is_parallel):
        self.random = random
        self.is_parallel = is_parallel
        self.is_hosted = random.random() < 0.5
        has_tables, has_mirror = random.choice([(True, False), (True, False), (False, True), (True, True)])
        self.tables = tables = TableLines(random, self.is_hosted, is_parallel) if has_tables else None
        self.mirror = mirror = MirrorLines(random, self.is_hosted) if has_mirror else None
        groups = []
        if tables:
            groups += [{tables.change: 8, tables.upsert: 6, tables.query: 3, tables.heap_change: 3},
                       {tables.ddl: 2, tables.history: 3, tables.branch: 1.5, tables.maintenance: 1.5}]
            if is_parallel:
                groups[0][tables.load] = 8
        if mirror:
            groups += [{mirror.change: 8, mirror.compare: 5, mirror.refresh: 5},
                       {mirror.cold_change: 2, mirror.maintenance: 1, mirror.policy: 1,
                        mirror.alter_column: 2, mirror.alter_partition: 3, mirror.swap: 1}]
        self.weights = {}
        for group in groups:
            emphasis = random.choice([1, 3, 10])
            self.weights |= {method: weight * emphasis * random.choice([0.3, 1, 2]) for method, weight in group.items()}
        self.sessions = random.choice(["ab", "ab", "abc", "abcd"])

    def statement(self, number):
        return self.random.choices(list(self.weights), self.weights.values())[0](number)

    def session(self, number):
        """Yields the kinds and statements of one session without end."""
        random = self.random
        block_share = random.choice([0.1, 0.5, 0.9])
        if random.random() < 0.3:
            yield "", f"SET {random.choice(SETTINGS)}"
        while True:
            kind, sql = self.statement(number)
            if sql.startswith(("CALL lake.", "VACUUM")) or random.random() > block_share:
                yield kind, sql
                continue
            yield "", "BEGIN" + ("" if kind in ("ddl", "migrate") else random.choice(LEVELS))
            yield kind, sql
            for _ in range(random.randrange(4)):
                has_savepoint = random.random() < 0.2
                if has_savepoint:
                    yield "", "SAVEPOINT s"
                yield self.statement(number)
                if has_savepoint and random.random() < 0.5:
                    yield "", "ROLLBACK TO s"
            yield "", "COMMIT" if random.random() < 0.9 else "ROLLBACK"

    def point(self, sql):
        for text, (probability, points) in POINTS.items():
            if text in sql and self.random.random() < probability:
                return "@" + self.random.choice(points)
        return ""

    def commands_in_copy(self):
        """Leaves out t, because a copy may write to an external table."""
        commands = ["CALL lake.maintain()"]
        if self.tables:
            commands += ["DELETE FROM u", "DELETE FROM h"]
        if mirror := self.mirror:
            commands += [method(0)[1] for method in (mirror.change, mirror.cold_change, mirror.alter_column,
                                                     mirror.alter_partition, mirror.policy, mirror.maintenance)]
        drops = ["DROP TABLE IF EXISTS u", "DROP TABLE IF EXISTS m CASCADE"]
        return [*self.random.sample(commands, 3), "CALL lake.refresh_mirrors()", self.random.choice(drops),
                "SELECT lake.process_deletions()"]

    def administration(self):
        choice = self.random.choice
        restores = ["template", "dump"] + ["rows"] * self.is_hosted + ["source"] * bool(self.mirror)
        return choice(["check:", f"copy {choice(['template', 'dump', 'schema'])}: {' | '.join(self.commands_in_copy())}",
                       f"restore {choice(restores)}:"])

    def lines(self):
        if self.is_parallel:
            yield from (f"{name}: SET {'; SET '.join(PARALLEL)}" for name in self.sessions)
        for part in filter(None, (self.tables, self.mirror)):
            yield from part.setup()
        sessions = {name: self.session(number) for number, name in enumerate(self.sessions)}
        resume_at = -1
        for step in range(STEPS):
            name = self.random.choice(self.sessions)
            kind, sql = next(sessions[name])
            point = self.point(sql) if step > resume_at else ""
            yield " ".join(filter(None, (name, kind, point))) + f": {sql}"
            if point:
                resume_at = step + self.random.randint(2, 8)
            if step == resume_at:
                yield "resume:"
            if self.random.random() < 0.008:
                yield self.administration()
        yield "check:"
