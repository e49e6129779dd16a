"""Generates scripts that load equal rows again and again, and then undo and reapply commits.

The next step depends on the model of history_table.py, so that most calls
concern a snapshot for which they are hard to get right.
"""
from history_model import values_of
from history_table import STAGED

STEPS = 50


class Generator:
    """Each action yields steps, as tuples of a name and arguments."""

    def __init__(self, random, table):
        self.random, self.table = random, table
        self.format = self.pick("v2", "v3", "delta")
        self.loads = []
        self.staged = []
        weights = {self.append: 5, self.reload: 3, self.change: 3, self.compact: 3, self.revert: 6,
                   self.cherrypick: 5, self.rollback: 3, self.transaction: 2, self.alter: 0.5}
        if self.format != "delta":
            weights |= {self.expire: 1.5, self.ref: 1.5, self.on_branch: 2, self.stage: 1.5,
                        self.publish: 1, self.fast_forward: 0.7}
        # Long chains of a few actions are likely only in scripts that lack the others.
        self.weights = {action: weight * self.pick(0, 1, 1, 3) for action, weight in weights.items()}
        self.weights[self.append] = 5

    def pick(self, *choices):
        return self.random.choice(choices)

    def chance(self, probability):
        return self.random.random() < probability

    def snapshot(self, weight, ids=None):
        """Returns the step of a snapshot, chosen by the weight of its Commit, or 0."""
        commits = [self.table.state.commits[id] for id in (self.table.retained if ids is None else ids)]
        return self.random.choices(commits, list(map(weight, commits)))[0].steps[-1] if commits else 0

    def history(self):
        return self.table.ancestors(self.table.heads[self.table.branch], visible=True)

    def rows(self):
        if self.loads and self.chance(0.4):
            return self.pick(*self.loads)
        p = self.pick(0, 1, 2)
        self.loads.append([(self.random.randrange(4), p if self.chance(0.85) else 0, self.pick(0, 0, 1))
                           for _ in range(self.pick(1, 2, 3, 4))])
        return self.loads[-1]

    def condition(self):
        return self.pick(("k", [self.random.randrange(4)]), ("k", [0, 3]), ("p", [self.pick(0, 1, 2)]), ("v", [1]))

    def append(self):
        yield "insert", self.rows()

    def overwrite(self):
        rows = self.pick(*self.loads[-3:]) + self.pick([], self.rows())
        yield self.pick(("overwrite", self.pick(None, ("p", [rows[0][1]]), ("k", [5])), rows),
                        ("overwrite", ("p", sorted({row[1] for row in rows})), rows), ("overwrite_partitions", rows))

    def reload(self):
        if self.chance(0.4):
            yield from self.overwrite()
            return
        rows = self.pick(*self.loads[-3:])
        steps = [self.pick(("truncate",), ("delete", ("p", sorted({row[1] for row in rows})))),
                 ("insert", rows + self.pick([], self.rows()))]
        yield from steps if self.table.saved or self.chance(0.5) else [("begin", "main"), *steps, ("end", "COMMIT")]

    def merge(self):
        yield ("merge", self.random.sample(range(6), self.pick(1, 1, 2)), self.pick(0, 1), self.pick(0, 1),
               self.pick("update", "update", "keep", "delete"))

    def change(self):
        yield self.pick(("delete", self.condition()), *self.merge(),
                        ("update", self.condition(), self.pick("v", "v", "p", "k"), self.pick(0, 1)))

    def compact(self):
        others = () if self.format == "delta" else ("sorted", "manifests", "deletes")
        yield "compact", self.pick(*["all"] * 5, "some", *others)

    def expire(self):
        yield "expire", self.pick(1, 1, 2, 4), self.pick(0, self.snapshot(lambda _: 1))

    def alter(self):
        others = () if self.format == "delta" else (
            ("alter", "ALTER v TYPE bigint"), ("alter", "OPTIONS (format_version '3')"),
            ("partition", self.pick("p", "k", "bucket(2, k)")))
        yield self.pick(("add_column", None), ("add_column", 7), *others)

    def ref(self):
        kind, name = self.pick(("tag", "tag1"), ("tag", "tag2"), ("branch", "branch1"))
        yield ("drop_ref", kind, name) if self.chance(0.15) else (
            "ref", kind, name, self.snapshot(lambda commit: 4 if commit.kind in ("append", "pick") else 1))

    def fast_forward(self):
        yield "fast_forward", *self.pick(*[("main", "branch1")] * 2, ("branch1", "main"), ("main", "tag1"))

    def rollback(self):
        if self.chance(0.6):
            ids = self.history()[1:4] if self.chance(0.85) else None
            yield "rollback", "rollback_to_snapshot", self.snapshot(lambda _: 1, ids)
        else:
            yield "rollback", "set_current_snapshot", self.snapshot(lambda commit: 4 if commit.kind == "pick" else 1)

    def revert(self):
        head, history = self.table.head, self.history()

        def weight(commit):
            is_reloaded = commit.written - head.rows and not values_of(commit.written) - values_of(head.rows)
            return 6 if is_reloaded else 4 if commit.kind == "revert" else 3 if commit.written & head.rows else 1

        on_conflict = self.pick("error", "error", "skip", "match")
        if len(history) > 1 and self.chance(0.25):
            last = self.random.randrange(min(len(history) - 1, 5))
            yield ("revert", self.snapshot(lambda _: 1, history[last + 1:last + 4]),
                   self.snapshot(lambda _: 1, [history[last]]), on_conflict)
        else:
            ids = self.pick(*[history[:6]] * 6, *[history] * 3, None)
            yield "revert", self.snapshot(weight, ids), None, on_conflict

    def cherrypick(self):
        commits, history = self.table.state.commits, self.history()
        others = [id for id in self.table.retained if commits[id].written and
                  (id not in history or self.format == "delta" and not commits[id].in_effect(self.table.head))]
        if others or self.chance(0.2):
            yield ("pick", self.snapshot(lambda commit: {"append": 4, "pick": 12}.get(commit.kind, 1),
                                         others if others and self.chance(0.95) else None), self.chance(0.15))
        # Leaving the new snapshot behind makes it a candidate for the next call.
        if not others or self.chance(0.35):
            yield from self.rollback()
            if self.chance(0.7):
                yield from self.pick(self.append, self.compact)()
                yield from self.cherrypick()

    def publish(self):
        if self.staged:
            yield "publish", self.pick(*self.staged[-3:]), self.chance(0.15)

    def stage(self):
        yield "begin", STAGED
        self.staged.append(self.table.number)
        for action in self.pick([self.append], [self.append], [self.merge], [self.merge], [self.overwrite],
                                [self.change], [self.change, self.append]):
            yield from action()
        yield "end", "COMMIT"
        if self.chance(0.7):
            for _ in range(self.pick(0, 1, 1, 2)):
                yield from self.pick(self.append, self.append, self.change, self.compact, self.alter)()
            yield "publish", self.staged[-1], False

    def on_branch(self):
        if "branch1" not in self.table.heads or self.chance(0.3):
            yield "ref", "branch", "branch1", self.snapshot(lambda _: 1, self.history()[:1])
        yield "begin", "branch1"
        for _ in range(self.pick(1, 1, 2)):
            yield from self.pick(self.append, self.append, self.append, self.change, self.reload, self.revert)()
        yield "end", "COMMIT"
        if self.chance(0.2):
            yield "fast_forward", "main", "branch1"

    def transaction(self):
        yield "begin", "main"
        for _ in range(self.pick(2, 3, 5)):
            if self.chance(0.3):
                yield ("savepoint",)
            yield from self.action(self.transaction, self.stage, self.on_branch)
            if len(self.table.saved) > 1 and self.chance(0.5):
                yield "release", self.chance(0.7)
        yield "end", self.pick(*["COMMIT"] * 7, "ROLLBACK")

    def action(self, *excluded):
        actions = [action for action in self.weights if action not in excluded]
        action = self.random.choices(actions, [self.weights[action] for action in actions])[0]
        yield from action()
        # Compaction and expiration destroy the evidence of what has just happened.
        if action in (self.cherrypick, self.publish, self.rollback, self.reload, self.ref) and self.chance(0.3):
            yield "compact", "all"
            if self.weights.get(self.expire) and self.chance(0.3):
                yield from self.expire()

    def steps(self):
        yield "create", self.format, self.pick("copy-on-write", "merge-on-read"), self.pick("", "p")
        yield from self.append()
        while self.table.number < STEPS:
            yield from self.action()


def script(random):
    def lines(table):
        for number, (step, *arguments) in enumerate(Generator(random, table).steps(), 1):
            yield f"history: {number} {step} {', '.join(map(repr, arguments))}".rstrip()
    return lines
