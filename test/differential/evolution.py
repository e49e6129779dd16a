"""Generates transactions that alter tables between their other statements.

The first letter of an added column's name determines its family of types, so
every ALTER has a cast, whatever has been rolled back.
"""
import transactions
from transactions import first

# letter -> initial type, wider type, constants
FAMILIES = {
    "i": ("integer", "bigint", ["0", "-7"]),
    "r": ("real", "float8", ["0.1", "2", "'NaN'"]),
    "n": ("numeric(6, 2)", "numeric(24, 2)", ["1.005", "-3"]),
    "v": ("varchar(5)", "text", ["''", "'é\"'"]),
    "t": ("timestamp(0)", "timestamp", ["'1969-12-31 23:59:59'", "'0044-03-15 BC'"]),
    "l": ("integer[]", "bigint[]", ["'{}'", "'{1, NULL}'"]),
}


class Generator(transactions.Generator):
    def __init__(self, random):
        super().__init__(random)
        self.letters = random.sample(sorted(FAMILIES), 2)
        self.actions = [self.ddl] * 6 + [
            self.use_column, self.use_column, self.attribute, self.layout, self.write,
            self.write, self.read, self.savepoint, self.prepared,
            self.pick(self.truncate, self.trigger, self.metadata, self.setting)]

    def column(self):
        letter = self.pick(*self.letters)
        narrow, wide, constants = FAMILIES[letter]
        return letter + self.pick("1", "2"), narrow, wide, self.pick(*constants)

    def retype(self):
        name, narrow, wide, value = self.column()
        target = self.pick(narrow, wide)
        other = name[0] + str(3 - int(name[1]))
        return f"ALTER {name} TYPE {target}" + self.pick(
            "", f" USING {name}::{target}", f" USING {other}", f" USING {name}::text::{target}",
            f" USING CASE WHEN b THEN {value} ELSE {name} END")

    def ddl(self):
        table = self.favorite
        name, narrow, wide, value = self.column()
        alter = f"ALTER TABLE {table}"
        add = f"ADD {name} {narrow} " + self.pick(
            "", "", "NOT NULL", f"DEFAULT {value}", f"NOT NULL DEFAULT {value}",
            f", ALTER {name} SET DEFAULT {value}")
        return self.guarded(*self.pick(
            [f"{alter} {add}"], *[[f"{alter} DROP IF EXISTS {name}, {add}"]] * 3,
            [f"{alter} DROP {name}"], [f"{alter} RENAME {name} TO {name[0]}{3 - int(name[1])}"],
            [f"{alter} ALTER {name} TYPE {wide}"], *[[f"{alter} {self.retype()}"]] * 2,
            [f"{alter} {self.retype()}, {self.pick(self.retype(), add, f'DROP {name}')}"],
            [f"{alter} ALTER {self.pick('n TYPE bigint USING m', 'm TYPE integer USING m + 1')}"],
            [f"{alter} ALTER {name} {self.pick('SET', 'DROP')} NOT NULL"],
            [f"UPDATE {table} SET {name} = {value} WHERE {name} IS NULL",
             f"{alter} ALTER {name} SET NOT NULL, ALTER {name} SET DEFAULT {value}"],
            [f"COMMENT ON COLUMN {table}.{name} IS '{self.name('comment')}'"]))

    def use_column(self):
        table = self.favorite
        name, _, _, value = self.column()
        return self.guarded(self.pick(
            f"UPDATE {table} SET {name} = {self.pick(value, 'NULL')} WHERE {self.condition()}",
            f"SELECT * FROM {table} WHERE {name} {self.pick('= ' + value, 'IS NULL')}",
            f"DELETE FROM {table} WHERE {name} = {value} AND m = 1"))

    def attribute(self):
        one, other = self.random.sample(["x", "y", "z"], 2)
        return self.guarded(self.pick(
            f"ALTER TYPE part ADD ATTRIBUTE {one} integer", f"ALTER TYPE part DROP ATTRIBUTE {one}",
            f"ALTER TYPE part RENAME ATTRIBUTE {one} TO {other}",
            f"UPDATE {self.favorite} SET part.{one} = id, parts = ARRAY[part] WHERE b"))

    def layout(self):
        fields = self.pick(*transactions.PARTITIONING)
        option = self.pick(f"partition_by '{fields}'", f"partition_by '{fields}'",
                           f"sort_by '{fields}'", "format_version '3'")
        return [f"first lake: ALTER TABLE {self.lake_table()} OPTIONS ({option})"]

    def schema(self, rows=40):
        return super().schema(rows) + first(
            "CREATE TYPE part AS (kept integer, x integer)",
            f"ALTER TABLE {self.favorite} ADD part part, ADD parts part[]",
            f"UPDATE {self.favorite} SET part = (n, m) WHERE m > 0",
            *(f"ALTER TABLE {self.favorite} ADD {letter}{number} {FAMILIES[letter][0]}"
              for letter in self.letters for number in (1, 2)))


def script(random):
    return Generator(random).script()
