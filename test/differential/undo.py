"""Generates scripts in which a job and an application change the same rows, and one is undone.

undo_tables.py runs them.
"""
STEPS = 40
KEYS = [*range(6), None]


class Generator:
    """Each action yields steps, as tuples of a name and arguments."""

    def __init__(self, random):
        self.random = random
        self.format = self.pick("v2", "v3", "delta")
        # Two Delta tables cannot commit together.
        self.names = "t" if self.format == "delta" else self.pick("t", "tu")
        self.number = 0     # of the last step

    def pick(self, *choices):
        return self.random.choice(choices)

    def keys(self):
        return self.random.sample(KEYS, self.pick(1, 2, 3, 5))

    def write(self, role):
        own = "a" if role == "job" else "b"
        changes = {column: self.pick(0, 1, 2) for column in (own, self.pick(own, "a", "b", "c"))}
        yield "write", role, self.pick(self.names, self.names, *self.names), *self.pick(
            *[("update", self.keys(), changes)] * 5, *[("delete", self.keys())] * 2,
            *[("insert", self.keys(), self.pick(0, 0, 1), self.pick(False, True))] * 4,
            ("reload", self.keys()), ("key", self.keys()))

    def work(self, count):
        for _ in range(count):
            yield from self.write(self.pick("job", "app"))
            name = self.pick(*self.names)
            if self.random.random() < 0.2:
                yield self.pick(*[("compact", name)] * 3, ("add_column", name, self.pick(*"cch")))

    def alternate(self, count):
        """The roles take turns at one column, so one often writes a value that the other had."""
        for role in ("job", "app") * count:
            keys, value = self.random.sample(KEYS, 4), self.pick(0, 1, 2)
            yield "write", role, self.names, *self.pick(
                *[("update", keys, {"a": value})] * 2, ("delete", keys),
                ("insert", KEYS, value, False))

    def calls(self, *step):
        """A call that has succeeded is sometimes repeated."""
        for action in self.pick(["error"], ["skip"], ["overwrite"], ["error", "skip"],
                                ["error", "overwrite"], ["skip", "overwrite"]):
            yield *step, action

    def incident(self):
        since = self.pick(*[self.number] * 4, self.random.randint(1, self.number))
        # No role is recorded for another engine's commit.
        role = self.pick(*["job"] * 5, None)
        if not role:
            yield "replace", self.pick(*self.names), self.keys(), self.pick(0, 1)
        yield from self.pick(*map(self.work, (1, 4, 8, 12)), *map(self.alternate, (2, 4)))
        until = self.number
        if self.random.random() < 0.3:
            yield "rollback", since
            yield from self.work(self.pick(0, 1, 2))
            for name in self.names:
                yield from self.calls("pick", name, min(since + self.pick(0, 0, 1), until),
                                      self.pick(until, None), self.pick("app", "app", None))
        else:
            yield from self.work(self.pick(0, 1, 3))
            if change := self.pick(None, None, ("reload", KEYS), ("update", KEYS, {"b": 3})):
                yield "write", "app", self.names, *change
            yield from self.calls("revert", self.pick(None, None, *self.names), since, *self.pick(
                *[(until, None), (until, role), (None, role)] * 3, (None, None)))
        while self.random.random() < 0.3:
            yield from self.work(self.pick(0, 0, 1))
            yield from self.calls("revert_ids", self.pick(*self.names), self.pick(0, 0, 1, 2, 4),
                                  self.pick(1, 1, 3))

    def steps(self):
        identities = ["key"] * 3 + ["lax", "none"] + ["nullable"] * (self.format != "delta")
        yield "create", self.format, {
            name: (self.pick(*identities), self.pick("copy-on-write", "merge-on-read"),
                   self.pick("", "", "b")) for name in self.names}
        if self.format != "delta" and self.pick(False, True):
            yield "limit_snapshots", self.pick(1, 2, 4)
        yield "write", "app", self.names, "insert", self.random.sample(KEYS, 4), 0, False
        while self.number < STEPS:
            yield from self.incident()


def script(random):
    generator, lines = Generator(random), []
    for step, *arguments in generator.steps():
        generator.number += 1
        lines.append(f"undo: {generator.number} {step} {', '.join(map(repr, arguments))}")
    return lines
