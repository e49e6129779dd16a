"""Generates scripts that change the same rows on several lines of history, and then join those.

merge_table.py runs them.
"""
import itertools

STEPS = 45
KEYS = range(8)
KINDS = [("v1", "key"), ("v1", "values"), ("v2", "key"), ("v2", "values"), ("v3", "key"),
         ("v3", "ids"), ("delta", "key"), ("delta", "values")]
# The kinds take turns, since a short run would miss some if they were chosen at random.
turns = itertools.cycle(KINDS)


class Generator:
    """Each action yields steps, as tuples of a name and arguments."""

    def __init__(self, random, kind):
        self.random = random
        self.format, self.identity = kind
        weights = {self.compact: 3, self.revert: 2, self.alter: 3,
                   self.cherrypick: 1}
        if self.format != "delta":
            weights |= {self.expire: 2, self.fork: 0.5, self.merge: 1}
        # Long chains of a few actions are likely only in scripts that lack the others.
        self.weights = {action: weight * self.pick(0, 1, 1, 3)
                        for action, weight in weights.items()} | {self.write: 4}

    def pick(self, *choices):
        return self.random.choice(choices)

    def branch(self):
        return "main" if self.format == "delta" else self.pick("main", "main", "a", "b")

    def rows(self, count):
        return [(k, k % 2, self.pick(0, 0, 1)) for k in self.random.sample(KEYS, count)]

    def condition(self):
        k = self.pick(*KEYS)
        return self.pick(f"k = {k}", f"k IN ({k}, {self.pick(*KEYS)})", f"k >= {k} AND k < {k + 3}",
                         f"p = {k % 2} AND k < 5")

    def options(self):
        return self.pick("error", "skip", "overwrite"), self.pick(False, False, True)

    def write(self, branch=None):
        branch = branch or self.branch()
        change = self.pick("v = 1", "v = 2", "v = v + 1", "v = NULL", "p = 1 - p", "k = 7 - k")
        yield self.pick(*[("insert", branch, self.rows(self.pick(1, 2, 4)))] * 2,
                        *[("update", branch, self.condition(), change)] * 3,
                        ("delete", branch, self.condition()), ("upsert", branch, self.rows(2)))

    def compact(self):
        others = () if self.format == "delta" else ("sorted", "manifests", "deletes")
        yield "compact", self.pick("all", "all", "all", "some", *others)

    def revert(self):
        yield "revert", self.branch(), self.pick(0, 0, 1, 2)

    def alter(self):
        others = () if self.format == "delta" else [("partition", self.pick("", "bucket(2, k)"))]
        yield self.pick(("add_column", None), *[("add_column", 7)] * 2, ("rename",), *others)

    def expire(self):
        yield "expire", self.random.randrange(8), self.pick(False, False, True)

    def fork(self):
        yield "fork", *self.pick(("a", "main"), ("b", "main"), ("b", "a"))

    def cherrypick(self):
        yield ("pick", self.random.randrange(4), self.pick(1, 1, 1, 2, 3),
               self.random.random() < 0.15, *self.options())

    def merge(self):
        yield ("merge", *self.pick(*[("a", "main")] * 3, ("b", "main"), ("a", "b"), ("b", "a")),
               *self.options())

    def interlude(self):
        for action in self.random.choices(*zip(*self.weights.items()), k=self.pick(0, 1, 2, 3)):
            yield from action()

    def calls(self, action):
        if self.random.random() < 0.7:
            yield from (*action(), *action())
            return
        yield ("begin",)
        for _ in range(2):
            yield from self.pick((), self.write("main"))
            yield from (("begin",), *action(), ("end", self.pick(True, False)))
        yield from self.pick((), self.write("main"))
        yield "end", self.random.random() < 0.85

    def recover(self):
        count = self.pick(2, 3, 4)
        for _ in range(count):
            yield from self.write("main")
        yield "rollback", count - self.pick(0, 1)
        yield from self.interlude()
        yield from self.calls(self.cherrypick)

    def diverge(self):
        yield from self.pick((), self.fork())
        for branch in "a", "main", self.branch():
            yield from self.write(branch)
        yield from self.interlude()
        yield from self.calls(self.merge)

    def steps(self):
        mode = "copy-on-write" if self.format == "v1" else self.pick("copy-on-write",
                                                                     "merge-on-read")
        yield "create", self.format, self.identity, mode, self.pick("", "p")
        yield "insert", "main", self.rows(6)
        if self.format != "delta":
            yield from (("fork", "a", "main"), ("fork", "b", "main"))
        while True:
            yield from self.pick(self.recover, *[self.diverge] * 2 * (self.format != "delta"))()


def script(random, kind=None):
    steps = itertools.islice(Generator(random, kind or next(turns)).steps(), STEPS)
    return [f"merges: {number} {step} {', '.join(map(repr, arguments))}".rstrip()
            for number, (step, *arguments) in enumerate(steps, 1)]
