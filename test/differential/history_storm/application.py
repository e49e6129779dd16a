"""Generates the statements of the storm, for the tables of tables.sql."""

TABLES = ("account", "note", "event", "visit")
KEYS = 20
# Every column that DDL adds has this default.
DEFAULT = "7"

# Expressions of a random number {n}.  The bodies are short, compressed and out of line.
BODIES = ["NULL", "''", "'é{n}'", "'é{n}'", "repeat('{n}', 3000)",
          "(SELECT string_agg(md5((g + {n})::text), '') FROM generate_series(1, 400) g)"]
COMMON = {"n": ["{n}", "-{n}", "NULL"], "body": BODIES}
VALUES = {
    "account": {
        **COMMON, "email": ["'e' || {n} % 60", "NULL"], "token": ["md5('{n}')::uuid"],
        "seen": ["to_timestamp({n}.000001)", "'infinity'"], "raw": ["""'{{"b":  {n}, "b": 1}}'"""],
        "settings": ["'[{n}.50]'", "'null'", "(SELECT jsonb_agg(md5((g + {n})::text)) FROM generate_series(1, 200) g)"],
        "price": ["{n}.10", "1.0", "1.00", "'NaN'"], "state": ["'new'", "'paid'", "'closed'"],
        "tags": ["'{{}}'", "ARRAY['{n}', NULL]"], "home": ["ROW('{n}', NULL)", "NULL"],
        "period": ["tstzrange(to_timestamp({n}), NULL)", "'empty'"], "host": ["inet '192.0.2.0' + {n} % 256"],
        "wait": ["'1 day'", "'24 hours'", "'{n} ms'"], "ratio": ["0", "'-0'", "'NaN'", "{n} / 7.0"],
        "picture": ["''", "sha256('{n}')"], "code": ["'a'", "({n} % 1000)::text"]},
    "note": {**COMMON, "account": ["(SELECT min(id) FROM account WHERE id >= {n} % 20)"]},
    "event": COMMON,
    "visit": {**COMMON, "at": ["date '2000-01-01' + {n} % 9"] * 3 + ["date '2900-01-01'"]},
}

REMOVALS = [
    "TRUNCATE note", "TRUNCATE account CASCADE", "TRUNCATE event", "TRUNCATE event_low", "TRUNCATE visit",
    "DROP TABLE event_low; CREATE TABLE event_low PARTITION OF event FOR VALUES FROM (0) TO (10)",
    """ALTER TABLE event DETACH PARTITION event_high; UPDATE event_high SET n = n + 1 WHERE id % 2 = 0;
       INSERT INTO test.writes (rel, id) SELECT 'event', id FROM event_high;
       ALTER TABLE event ATTACH PARTITION event_high FOR VALUES FROM (10) TO (100)"""]


class Application:
    def __init__(self, random):
        self.random = random

    def value(self, table, column):
        return self.random.choice(VALUES[table][column]).format(n=self.random.randrange(10 ** 6))

    def condition(self):
        key = self.random.randrange(KEYS)
        return self.random.choice([f"id = {key}"] * 3 + [f"id BETWEEN {key} AND {key + 3}"])

    def assignments(self, table):
        columns = self.random.sample(list(VALUES[table]), self.random.randint(1, 2))
        return ", ".join(f"{column} = {self.value(table, column)}" for column in columns)

    def insert(self, table):
        rows = ", ".join(f"({key}, {', '.join(self.value(table, column) for column in VALUES[table])})"
                         for key in self.random.sample(range(KEYS), self.random.randint(1, 3)))
        action = self.random.choice(["DO NOTHING", f"(id) DO UPDATE SET {self.assignments(table)}"])
        return f"INSERT INTO {table} (id, {', '.join(VALUES[table])}) VALUES {rows} ON CONFLICT {action}"

    def update(self, table):
        return f"UPDATE {table} SET {self.assignments(table)} WHERE {self.condition()}"

    def delete(self, table):
        return f"DELETE FROM {table} WHERE {self.condition()}"

    def change_key(self, table):
        old, new = self.random.sample(range(KEYS), 2)
        return f"UPDATE {table} SET id = {new} WHERE id = {old} AND NOT EXISTS (SELECT FROM {table} WHERE id = {new})"

    def fill(self, table):
        """Updates the newest column that DDL has added, if there is one."""
        return f"""DO $$ BEGIN EXECUTE coalesce((
            SELECT format('UPDATE {table} SET %I = {self.random.randrange(999)} WHERE %s',
                          attname, '{self.condition()}')
            FROM pg_attribute WHERE attrelid = '{table}'::regclass AND attname ~ '^extra'
            ORDER BY attnum DESC LIMIT 1), 'SELECT');
            EXCEPTION WHEN undefined_column THEN END $$"""

    def change(self, table):
        kinds = [self.insert] * 4 + [self.update] * 5 + [self.delete, self.change_key, self.fill]
        return self.random.choice(kinds)(table)

    def changes(self):
        """Returns the body of a transaction."""
        forms = ["{}"] * 3 + ["SAVEPOINT s; {}; ROLLBACK TO s", "SAVEPOINT s; {}; RELEASE s", "SAVEPOINT s; {}"]
        # A fixed order of the tables avoids most deadlocks.
        tables = sorted(self.random.choices(TABLES, k=self.random.randint(1, 4)), key=TABLES.index)
        return [self.random.choice(forms).format(self.change(table)) for table in tables]

    def removal(self):
        """Returns the body of a transaction that removes rows without firing their triggers."""
        undone = self.random.random() < 0.15
        removal = self.random.choice(REMOVALS)
        if undone:
            removal = f"SAVEPOINT r; {removal}; ROLLBACK TO r"
        return [*self.changes()[1:], removal, *self.changes()[1:]]

    def alteration(self, table, extras):
        """Returns an ALTER TABLE, given the names of the columns that earlier ones have added."""
        name = f"extra_{self.random.randrange(10 ** 9)}"
        actions = [f"ADD {name} integer DEFAULT {DEFAULT}"] * 2 + ["ALTER id TYPE bigint"] * (table != "event")
        # A generated column prevents this.
        actions += ["ALTER n TYPE bigint"] * (table != "account")
        for column in extras:
            actions += [f"DROP {column}", f"RENAME {column} TO {name}", f"ALTER {column} TYPE bigint"]
        return f"ALTER TABLE {table} {self.random.choice(actions)}"
