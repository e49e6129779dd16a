"""Generates scripts that clone, change, clean up, drop and merge a family of tables.

clone_family.py runs them.
"""
import itertools

import merges

STEPS = 60
KINDS = [(version, identity, mode)
         for version, identity in ((2, "key"), (2, "values"), (3, "key"), (3, "ids"))
         for mode in ("copy-on-write", "merge-on-read")]
turns = itertools.cycle(KINDS)


class Generator(merges.Generator):
    """A step names a table by a number, and the source of that table by the negated number."""

    def __init__(self, random):
        self.random = random
        weights = {self.compact: 2, self.alter: 2, self.expire: 3, self.drop: 2, self.lose: 2}
        self.weights = {action: weight * self.pick(0, 1, 1, 3)
                        for action, weight in weights.items()} | {self.write: 2, self.clone: 2}
        self.focus = 1

    def table(self):
        return self.pick(self.focus, -self.focus, self.random.randint(1, 12))

    def write(self, table=None):
        table = table or self.table()
        change = self.pick("v = 1", "v = v + 1", "v = NULL", "p = 1 - p", "x = k", "y = y + 1")
        yield self.pick(*[("insert", table, self.rows(self.pick(2, 4)))] * 3,
                        *[("update", table, self.condition(), change)] * 6,
                        *[("delete", table, self.condition())] * 2, ("truncate", table))

    def compact(self):
        yield "compact", self.table(), self.pick("all", "some", "sorted", "manifests", "deletes")

    def alter(self):
        column = self.pick("x", "y")
        for table in self.pick([self.focus], [self.focus, -self.focus], [self.table()]):
            yield "add_column", table, column

    def expire(self):
        yield ("clean",)

    def clone(self):
        yield "clone", self.table()

    def drop(self):
        yield "drop", self.table()
        yield from self.pick((), self.expire())
        yield from self.pick((), [("undrop",)], [("undrop",)])

    def lose(self):
        yield self.pick("lose_hold", "lose_tag"), self.random.randint(1, 12)

    def diverge(self):
        for table in [self.focus, -self.focus] * self.pick(1, 1, 2):
            yield from self.write(table)
        yield from self.interlude()
        for _ in range(2):
            yield "merge", self.focus, *self.options()

    def steps(self):
        yield "create", *next(turns), self.pick("", "p")
        yield from [("insert", 1, self.rows(6))] * self.pick(0, 1, 1, 1, 1)
        while True:
            yield from self.clone()
            self.focus = self.pick(1, 1, 1, 2, 3)
            if self.random.random() < 0.2:
                yield from (("begin",), *self.diverge(), ("end", self.pick(True, True, False)))
            else:
                yield from self.diverge()
            yield from self.pick((), self.expire())


def script(random):
    steps = [*itertools.islice(Generator(random).steps(), STEPS), ("end", True)]
    # The remaining tables must survive the loss of their relatives, in any order, and with either
    # the hold or the tag as the only record of a clone.
    steps += [(random.choice(("lose_hold", "lose_tag")), random.randint(1, 12)) for _ in range(2)]
    for _ in range(3):
        steps += [("drop", random.randint(1, 12)), ("clean",)]
    return [f"clones: {number} {step} {', '.join(map(repr, arguments))}".rstrip()
            for number, (step, *arguments) in enumerate([*steps, ("drop_all",)], 1)]
