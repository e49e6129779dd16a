"""Generates statements on the heap table m and its mirror, which is usually tiered.

Methods return a kind of line and its SQL.  A command that fires no row triggers is followed
by the same change of the twin; see untiered.sql.
"""
from .preferences import Preferences
from .table_lines import maintenance_commands, short_retention
from .untiered import HOT_DAYS, KEPT_DAYS

# In days.  No age or bound is near a policy's limit, so the time of day does not matter.
AGES = [500, 250, 150, 140, 75, 45, 5, 0, -400]
BOUNDS = [300, 200, 100, 60, HOT_DAYS, -20]
KEEP_LOCAL = [30, 90, 180]


class MirrorLines:
    def __init__(self, random, is_hosted):
        self.random = random
        self.choice = Preferences(random)
        self.server = "hosted" if is_hosted else self.choice("hosted", "hosted", "file")
        self.layout = self.choice(None, "RANGE (at)", "RANGE (at)", "HASH (id)")
        self.key = self.choice(None, "id, at", *2 * ["id, at" if self.layout == "RANGE (at)" else "id"])
        self.id_type = self.choice("integer", "integer", "numeric")
        self.until = self.choice("NULL", "ago(0)", "ago(0)", "'infinity'", "'-infinity'")
        self.serial = 0
        # name -> bound, upper limit of the time, condition for its rows
        self.partitions = {}
        if self.layout == "RANGE (at)":
            for number, (old, new) in enumerate(zip(BOUNDS, BOUNDS[1:])):
                self.partitions[f"m_{number}"] = (f"FOR VALUES FROM (ago({old})) TO (ago({new}))", f"ago({new})",
                                                  f"at >= ago({old}) AND at < ago({new})")
            self.partitions["m_d"] = ("DEFAULT", "NULL", f"at NOT BETWEEN ago({BOUNDS[0]}) AND ago({BOUNDS[-1]})")
        elif self.layout:
            for number in range(2):
                self.partitions[f"m_{number}"] = (f"FOR VALUES WITH (MODULUS 2, REMAINDER {number})", "NULL",
                                                  f"satisfies_hash_partition('m'::regclass, 2, {number}, id)")

    def setup(self):
        yield "create: " + "; ".join([
            f"CREATE TABLE m (id {self.id_type}, at {self.choice('date', 'timestamp', 'timestamptz')}, v integer, "
            f"until timestamptz, c0 integer DEFAULT 1{f', PRIMARY KEY ({self.key})' if self.key else ''})" +
            (f" PARTITION BY {self.layout}" if self.layout else ""),
            *(f"CREATE TABLE {name} PARTITION OF m {bound}" for name, (bound, *_) in self.partitions.items()
              if "FROM" not in bound or self.random.random() < 0.7),
            "CALL create_twin()", f"SELECT lake.mirror('m', '{self.server}')"])
        if self.random.random() < 0.7:
            yield short_retention("m_lake")
        yield f"a source: {self.insert('m', 6)}"
        if self.server == "hosted" and self.random.random() < 0.9:
            yield f"a migrate: SELECT lake.set_tiering('m', 'at', keep_local => '{self.choice(*KEEP_LOCAL)} days', transparent => false)"
        if self.random.random() < 0.6:
            yield "a maintain: CALL lake.refresh_mirrors()"

    def time(self):
        return f"ago({self.choice(*AGES)})"

    def insert(self, table, count):
        self.serial += 10
        return f"INSERT INTO {table} AS z (id, at, v, until) VALUES " + ", ".join(
            f"({key}{self.choice('', '.0') if self.id_type == 'numeric' else ''}, {self.time()}, {self.serial}, "
            f"{self.choice('NULL', self.until)})" for key in self.random.sample(range(7), count))

    def condition(self):
        return self.choice("true", f"id = {self.random.randrange(7)}", f"id % 3 = {self.random.randrange(3)}",
                           f"at {self.choice('<', '=', '>')} {self.time()}")

    def change(self, _):
        insert, where = self.insert("m", self.choice(1, 1, 2, 3)), f"WHERE {self.condition()}"
        return "source", self.choice(
            insert, insert, f"{insert} ON CONFLICT DO NOTHING",
            f"{insert} ON CONFLICT ({self.key}) DO UPDATE SET v = z.v + 1" if self.key else insert,
            # From its third update on, a row shares its entry in the queue.
            "; ".join(3 * [f"UPDATE m SET {self.choice('v = v + 1', 'c0 = v', 'c1 = v')} {where}"]),
            f"UPDATE m SET {self.choice('at = ' + self.time(), 'id = (id + 1) % 7')} {where}", f"DELETE FROM m {where}")

    def cold_change(self, _):
        where = f"WHERE {self.condition()} AND NOT EXISTS (SELECT FROM m WHERE (m.id, m.at) = (l.id, l.at)) RETURNING *"
        return "source", self.choice(
            f"WITH c AS (DELETE FROM m_lake l {where}) SELECT record_row(-1, to_jsonb(c)) FROM c",
            f"WITH c AS (UPDATE m_lake l SET v = v + 1 {where}) SELECT record_row(1, to_jsonb(c)), "
            "record_row(-1, to_jsonb(c) || jsonb_build_object('v', v - 1)) FROM c")

    def compare(self, _):
        return "compare", self.choice("true", "true", "pause()", self.condition())

    def refresh(self, _):
        return "maintain", self.choice("CALL lake.refresh_mirrors()", "CALL lake.refresh_mirrors('m')")

    def maintenance(self, _):
        return "maintain", self.choice("VACUUM m", *3 * ["VACUUM m_lake"], *maintenance_commands(self.random, "m_lake"))

    def policy(self, _):
        if self.random.random() < 0.2:
            return "migrate", "SELECT lake.stop_tiering('m'); CALL check_all_hot()"
        unit = self.choice(*5 * [" days"], "", "m", " days ago")
        local, lake = f", keep_local => '{self.choice(*KEEP_LOCAL)}{unit}'", f", keep_lake => '{KEPT_DAYS}{unit}'"
        local_only, none = local + ", reset => '{keep_lake}'", ", reset => '{keep_local,keep_lake}'"
        return "migrate", f"SELECT lake.set_tiering('m', 'at'{self.choice(none, local, local_only, local + lake)}, transparent => false)"

    def swap(self, _):
        return "migrate", "CALL swap_source()"

    def alter_column(self, _):
        column = self.choice("c0", "c1")
        return "migrate", self.choice(
            f"ALTER TABLE m DROP {column}; CALL record_dropped_column('{column}')",
            f"UPDATE m SET {column} = v; ALTER TABLE m ALTER {column} SET DEFAULT 2, ALTER {column} SET NOT NULL; "
            f"CALL check_not_null('{column}')",
            *(f"ALTER TABLE m {action}; ALTER TABLE m_twin {action}" for action in (
                "ADD c1 integer", f"ADD {column} integer DEFAULT 3", self.choice("RENAME c0 TO c1", "RENAME c1 TO c0"),
                "ALTER v TYPE bigint" + self.choice("", " USING v * 2"))))

    def alter_partition(self, _):
        name = self.choice("m", *self.partitions)
        truncate = f"LOCK m; CALL record_removal('{name}'); TRUNCATE {name}"
        if name == "m":
            return "migrate", self.choice(truncate, "CREATE INDEX ON m (at)", "CREATE INDEX ON m (v)")
        bound, limit, condition = self.partitions[name]
        detach = f"ALTER TABLE m DETACH PARTITION {name}; CALL record_detach('{name}', {limit})"
        attach = f"ALTER TABLE m ATTACH PARTITION {name} {bound}; CALL record_table(1, '{name}')"
        create = f"CREATE TABLE {name} PARTITION OF m {bound}"
        drop = f"LOCK m; CALL record_drop('{name}'); DROP TABLE {name}"
        load = (f"CREATE TABLE {name} (LIKE m INCLUDING DEFAULTS); {self.insert(name, 5)}; "
                f"DELETE FROM {name} WHERE NOT ({condition}); {attach}")
        return "migrate", self.choice(truncate, detach, attach, create, drop, load, f"{drop}; {create}",
                                      f"{detach}; {attach}", f"{detach}; DROP TABLE {name}; {load}")
